/* See template.h. */
#include "template.h"

#include "catalog/acl.h"
#include "catalog/extensions/cron_members.h"
#include "catalog/objects.h"
#include "ddl/branch_life.h"
#include "metadata/bases.h"
#include "metadata/key_kinds.h"
#include "txn/txn_quota.h"

#include <strings.h>

struct contents_search {
    const struct catalog *c;
    uint32_t public_id;
    enum database_contents found;
};

static enum database_contents contents_in_schema(const struct contents_search *x, uint32_t id)
{
    const Sherd__V1__SchemaDesc *s = catalog_schema_by_id(x->c, id);
    return s != NULL && s->temp_node != 0 ? CONTENTS_NONE : CONTENTS_OBJECTS;
}

/* A kind that is not named here counts as an object. */
static enum database_contents contents_of(const struct contents_search *x, struct slice key,
                                          const void *descriptor)
{
    const Sherd__V1__DatabaseDesc *db = descriptor;
    const Sherd__V1__SchemaDesc *schema = descriptor;
    const Sherd__V1__CommentDesc *comment = descriptor;
    const Sherd__V1__AccessDesc *access = descriptor;
    SCOPED_BUF(packed);
    switch (key_info_of(key)->kind) {
    case KEY_KIND_DATABASE:
        return db->n_publications > 0 ? CONTENTS_PUBLICATIONS : CONTENTS_NONE;
    case KEY_KIND_SCHEMA:
        return schema->id == x->public_id ? CONTENTS_NONE : contents_in_schema(x, schema->id);
    case KEY_KIND_COMMENT:
    case KEY_KIND_PLAN_PIN:
        return comment->class_id == CLASS_PG_NAMESPACE && comment->object_id == x->public_id
                   ? CONTENTS_NONE
                   : CONTENTS_ATTRIBUTES;
    case KEY_KIND_ACCESS:
        return access->kind == ACL_SETTINGS ? CONTENTS_NONE : CONTENTS_ATTRIBUTES;
    default:
        pb_pack(descriptor, &packed);
        return contents_in_schema(x, key_ids_of(key, buf_slice(&packed)).schema);
    }
}

static bool see_contents(void *ctx, struct slice key, const void *descriptor)
{
    struct contents_search *x = ctx;
    enum database_contents contents = contents_of(x, key, descriptor);
    x->found = contents > x->found ? contents : x->found;
    return x->found != CONTENTS_OBJECTS;
}

enum database_contents database_contents(const struct catalog *c, uint32_t id)
{
    const Sherd__V1__SchemaDesc *s = catalog_schema(c, id, slice_str("public"));
    struct contents_search x = {c, s != NULL ? s->id : 0, CONTENTS_NONE};
    const char *comment = catalog_comment(c, CLASS_PG_NAMESPACE, x.public_id, 0);
    if (s == NULL || OWNER_OF(c, s) != ROLE_DATABASE_OWNER || comment == NULL ||
        strcmp(comment, PUBLIC_SCHEMA_COMMENT) != 0) {
        x.found = CONTENTS_ATTRIBUTES;
    }
    catalog_each_in_database(c, id, see_contents, &x);
    return x.found;
}

struct status *pause_jobs_read(struct arena *a, const char *value, bool *out)
{
    struct datum v = DATUM_NULL;
    if (status_consume(type_input(a, NULL, TYPE_BOOL, -1, slice_str(value), &v))) {
        return status_sql(INVALID, "42601", "pause_jobs requires a Boolean value");
    }
    *out = v.i != 0;
    return NULL;
}

static struct status *read_number(struct ddl *d, const PgQuery__DefElem *e, uint32_t most,
                                  uint32_t *out)
{
    struct datum v = DATUM_NULL;
    if (status_consume(type_input(d->a, NULL, TYPE_INT8, -1, slice_str(option_text(d, e)), &v)) ||
        v.i < 0 || v.i > most) {
        return status_sql(INVALID, "22023", "%s requires an integer from 0 to %u", e->defname,
                          most);
    }
    *out = (uint32_t)v.i;
    return NULL;
}

static struct status *read_branch_option(struct ddl *d, const PgQuery__DefElem *e,
                                         struct template_options *io)
{
    const char *value = option_text(d, e);
    if (strcmp(e->defname, "as_of") == 0) {
        struct status *st = ddl_hooks(d)->session.moment_of(d->x->env.session, value, &io->as_of);
        return status_consume(st) || io->as_of == 0
                   ? status_hint(
                         status_sql(INVALID, "22023", "invalid value for as_of: \"%s\"", value),
                         "Give a time, an age as '-5s', or a timestamp of sherd_snapshot().")
                   : NULL;
    }
    bool is_of_access = strcmp(e->defname, "copy_access") == 0;
    if (is_of_access || strcmp(e->defname, "schema_only") == 0) {
        struct datum v = DATUM_NULL;
        if (status_consume(type_input(d->a, NULL, TYPE_BOOL, -1, slice_str(value), &v))) {
            return status_sql(INVALID, "42601", "%s requires a Boolean value", e->defname);
        }
        *(is_of_access ? &io->copies_access : &io->is_schema_only) = v.i != 0;
        return NULL;
    }
    io->tunes_layers = true;
    return strcmp(e->defname, "max_layers") == 0
               ? read_number(d, e, BRANCH_LAYERS_MAX, &io->layers_max)
               : read_number(d, e, BRANCH_COPY_BYTES_MAX, &io->copy_bytes_max);
}

struct status *template_option(struct ddl *d, const PgQuery__DefElem *e,
                               struct template_options *io, bool *out_is_known)
{
    const char *name = e->defname;
    bool is_of_branches = strcmp(name, "as_of") == 0 || strcmp(name, "schema_only") == 0 ||
                          strcmp(name, "max_copy_bytes") == 0 || strcmp(name, "max_layers") == 0 ||
                          strcmp(name, "copy_access") == 0;
    bool is_strategy = strcmp(name, "strategy") == 0;
    *out_is_known = is_of_branches || is_strategy || strcmp(name, "pause_jobs") == 0;
    if (!*out_is_known || e->arg == NULL) {
        return NULL; /* DEFAULT */
    }
    if (is_strategy) {
        io->is_full_copy = strcasecmp(option_text(d, e), "wal_log") == 0;
        return NULL;
    }
    io->names_pause |= !is_of_branches;
    return is_of_branches ? read_branch_option(d, e, io)
                          : pause_jobs_read(d->a, option_text(d, e), &io->pauses_jobs);
}

/* ---- a branch or a copy ---- */

struct branch_count {
    struct router *router;
    int count;
};

/* The records of dropped databases stay for a while. */
static bool count_branch(void *ctx, const Sherd__V1__DatabaseDesc *db)
{
    struct branch_count *x = ctx;
    SCOPED_BUF(key);
    meta_key(&key, META_PREFIX_BASE, db->id, 4);
    x->count += meta_get(x->router->meta, buf_slice(&key), NULL, NULL);
    return true;
}

/* D6 */
static struct status *check_branch_limits(struct ddl *d)
{
    struct branch_count x = {.router = d->router};
    catalog_each_database(d->catalog, count_branch, &x);
    return x.count < BRANCHES_MAX
               ? NULL
               : status_hint(status_sql(LIMIT, "54000",
                                        "the cluster has %d branches, which is the limit", x.count),
                             "Drop some of them, or make a full copy with STRATEGY wal_log.");
}

bool template_may_copy_instead(const struct template_request *x)
{
    return x->options.as_of == 0 && !x->options.is_schema_only && !x->options.tunes_layers &&
           !x->options.copies_access && x->fresh->expires_at_us == 0;
}

struct status *template_copies_instead(const struct template_request *x, struct status *reason)
{
    struct status *notice =
        status_detail(status_sql(INVALID, "00000", "database \"%s\" is a full copy, not a branch",
                                 x->fresh->name),
                      "The reason is: %s.", reason->message);
    status_free(reason);
    return notice;
}

/* This is the only place that decides it. */
static struct status *choose_branch(struct ddl *d, struct template_request *x)
{
    if (x->options.is_full_copy ||
        (strcmp(x->from->name, "template1") == 0 && !x->options.copies_access)) {
        return x->options.tunes_layers
                   ? status_sql(INVALID, "22023",
                                "max_copy_bytes and max_layers do not apply to a full copy")
                   : NULL;
    }
    struct status *st = check_branch_limits(d);
    x->is_branch = st == NULL;
    if (st == NULL || !template_may_copy_instead(x)) {
        return st;
    }
    env_notice(&d->x->env, template_copies_instead(x, st), "NOTICE");
    return NULL;
}

/* Without AS_OF, the job draws its moment once it has the hold. */
static struct status *take_hold(struct ddl *d, uint64_t job_id, const struct template_request *x)
{
    if (x->options.as_of == 0) {
        hold_put(d, job_id, job_id);
        return NULL;
    }
    return x->options.as_of <= job_id
               ? hold_take(d, job_id, x->options.as_of, x->from->id)
               : status_sql(INVALID, "22023", "the time of as_of is in the future");
}

struct status *database_copy(struct ddl *d, const Sherd__V1__DatabaseDesc *from,
                             const Sherd__V1__DatabaseDesc *fresh,
                             const struct template_options *options)
{
    SCOPED_CHANGE(own, d->f, d->router);
    Sherd__V1__ArchiveJob *record;
    struct active_job *job;
    bool is_running, is_found;
    struct template_request request = {.options = *options};
    if (!options->names_pause) {
        request.options.pauses_jobs = database_has_paused_jobs(d, from->id);
    }
    TRY(pb_copy(from, own.a, (void **)&request.from));
    TRY(pb_copy(fresh, own.a, (void **)&request.fresh));
    TRY(choose_branch(d, &request));
    TRY(options->is_schema_only ? NULL : txn_may_copy(d->f, d->x->txn, from->id));
    TRY(job_new(&own, arena_printf(own.a, "CREATE DATABASE %s", fresh->name), "", &record));
    record->is_restore = true;
    record->scope = scope_of(own.a, request.from);
    TRY(take_hold(&own, record->id, &request));
    TRY(job_create(&own, record, &job));
    struct template_request *x = job->state = ARENA_NEW(job->arena, struct template_request);
    *x = request;
    x->env.user = arena_copy(job->arena, d->x->env.user);
    x->env.database_id = d->x->env.database_id;
    keep_first(&job->failure, pb_copy(from, job->arena, (void **)&x->from));
    keep_first(&job->failure, pb_copy(fresh, job->arena, (void **)&x->fresh));
    registry_start(job);
    struct status *st = registry_await(d->f, job, &is_running);
    for (int i = 0; !is_running && i < job->notices.n; i++) {
        env_notice(&d->x->env, status_copy(job->notices.v[i]), notice_severity(job->notices.v[i]));
    }
    registry_unref(job);
    if (st == NULL) {
        return NULL;
    }
    /* Unlike a restore, it ends with its statement. */
    bool goes_on =
        status_consume(registry_cancel(d->f, d->router, record->id, &is_found)) || !is_found;
    SCOPED_CATALOG(now, d->router); /* A job that has published the database is not cancelled. */
    goes_on |= catalog_database(now, slice_str(fresh->name)) != NULL;
    return is_running && goes_on ? job_left_running(record->id, st) : st;
}
