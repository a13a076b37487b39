/* What the statements do. None of them is part of a transaction; all are for superusers, since a
 * backup holds every row and a restore can make any object. */
#include "health.h"
#include "ownership.h"
#include "plan.h"
#include "restore.h"
#include "role_match.h"
#include "trial.h"

#include "catalog/names.h"
#include "catalog/site.h"
#include "jobs/progress.h"
#include "schema/catalog_lease.h"
#include "session/identity.h"

#include "base/catalog_memory.h"
#include "metadata/cluster_time.h"
#include "router/rules.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#define DIGITS "0123456789"

struct statement {
    struct command c;
    struct plan_env env;
    struct active_job *run; /* a job that has just been started */
    bool is_claimed;
    char time[40]; /* of a restore's moment, by the clock log of its backups */
};

/* ---- options ---- */

static struct status *set_option(Sherd__V1__ArchiveDesc *x, const struct command_option *o)
{
    const char *v = o->value, *hint;
    unsigned long n = strtoul(v, NULL, 10);
    uint64_t *ms = strcmp(o->name, "changes") == 0  ? &x->changes_ms
                   : strcmp(o->name, "full") == 0   ? &x->full_ms
                   : strcmp(o->name, "keep") == 0   ? &x->keep_ms
                   : strcmp(o->name, "hold") == 0   ? &x->hold_ms
                   : strcmp(o->name, "verify") == 0 ? &x->verify_ms
                                                    : NULL;
    bool is_good, has_schedule = x->name[0] != '\0';
    if (ms != NULL && has_schedule) {
        *ms = archive_duration_ms(v);
        is_good = *ms > 0;
        hint = "Give a number above zero with one of the units ms, s, m, h and d.";
    } else if (strcmp(o->name, "trial") == 0 && has_schedule) {
        x->trial_ms = archive_duration_ms(v);
        is_good = x->trial_ms > 0 || strcasecmp(v, "off") == 0;
        x->trial_error = x->trial_ms > 0 ? x->trial_error : NULL;
        hint = "Give a number above zero with one of the units ms, s, m, h and d, or 'off'.";
    } else if (strcmp(o->name, "at") == 0 && has_schedule) {
        is_good = strlen(v) == 5 && strspn(v, DIGITS) == 2 && n < 24 && v[2] == ':' &&
                  strspn(v + 3, DIGITS) == 2 && v[3] < '6';
        x->at_minute = is_good ? (uint32_t)(n * 60 + strtoul(v + 3, NULL, 10) + 1) : 0;
        is_good |= v[0] == '\0';
        hint = "Give a time of day in UTC, as '02:00', or '' for none.";
    } else if (strcmp(o->name, "rate_mb") == 0) {
        is_good = v[strspn(v, DIGITS)] == '\0' && n >= 1 && n <= 1000000;
        x->rate_mb = (uint32_t)n;
        hint = "Give megabytes a second, from 1 to 1000000.";
    } else {
        return status_new(INVALID, "unrecognized parameter \"%s\"", o->name);
    }
    return is_good ? NULL
                   : status_hint(status_new(INVALID, "invalid value for parameter \"%s\": \"%s\"",
                                            o->name, v),
                                 "%s", hint);
}

static struct status *set_options(struct router *r, Sherd__V1__ArchiveDesc *x,
                                  const struct command *c)
{
    uint64_t trial_ms = x->trial_ms;
    for (int i = 0; i < c->options.n; i++) {
        TRY(set_option(x, &c->options.v[i]));
    }
    if (x->trial_ms != trial_ms) {
        x->trial_since_ms = loop_wall_ms(r->loop);
    }
    return x->at_minute == 0 || x->full_ms % DAY_MS == 0
               ? NULL
               : status_new(INVALID, "with parameter \"at\", \"full\" must be whole days");
}

/* ---- scopes ---- */

static struct status *find_target(struct ddl *d, const struct statement *s, struct path path,
                                  Sherd__V1__ArchiveObject **out)
{
    struct relation r;
    if (s->c.level == LEVEL_DATABASE) {
        const Sherd__V1__DatabaseDesc *db = catalog_database(d->catalog, slice_str(path.name));
        if (db == NULL) {
            return status_sql(NOT_FOUND, "3D000", "database \"%s\" does not exist", path.name);
        }
        *out = scope_object(d->a, db->id, "", db->name);
        return NULL;
    }
    if (!relation_by_name(&s->env, path.schema, path.name, &r)) {
        return status_sql(NOT_FOUND, "42P01", "relation \"%s\" does not exist", path.name);
    }
    const Sherd__V1__SchemaDesc *in = catalog_schema_by_id(d->catalog, relation_schema(&r));
    if (r.table == NULL || r.index != NULL || r.table->view_sql[0] != '\0' || in == NULL ||
        in->temp_node != 0) {
        return status_sql(INVALID, "42809", "\"%s\" is not a permanent table", path.name);
    }
    *out = scope_object(d->a, r.table->id, in->name, path.name);
    return NULL;
}

static struct status *find_scope(struct ddl *d, const struct statement *s,
                                 Sherd__V1__ArchiveScope **out)
{
    SCOPED_BUF(names);
    size_t n = (size_t)s->c.targets.n;
    bool is_table = s->c.level == LEVEL_TABLE;
    Sherd__V1__ArchiveObject **v = ARENA_ARRAY(d->a, Sherd__V1__ArchiveObject *, n + 1);
    for (size_t i = 0; i < n; i++) {
        TRY(find_target(d, s, s->c.targets.v[i].is, &v[i]));
        buf_printf(&names, "%s%s%s%s", i > 0 ? ", " : "", v[i]->schema, is_table ? "." : "",
                   v[i]->name);
    }
    buf_put_u8(&names, 0);
    Sherd__V1__ArchiveScope *scope = *out =
        scope_of(d->a, is_table ? catalog_database_by_id(d->catalog, s->env.database_id) : NULL);
    if (is_table) {
        scope->text = arena_printf(d->a, "table %s of %s", (char *)names.data, scope->text);
        scope->tables = v;
        scope->n_tables = n;
    } else if (n > 0) {
        scope->text = arena_printf(d->a, "database %s", (char *)names.data);
        scope->databases = v;
        scope->n_databases = n;
    }
    return NULL;
}

/* ---- archives ---- */

static struct status *create_archive(struct ddl *d, struct statement *s)
{
    Sherd__V1__ArchiveDesc *old, x = SHERD__V1__ARCHIVE_DESC__INIT;
    x.name = s->c.archive;
    TRY(check_name(x.name));
    if (strpbrk(x.name, "\"\\\n/") != NULL) { /* it labels metrics, and is a part of keys */
        return status_sql(INVALID, "42602", "invalid name of an archive: \"%s\"", x.name);
    }
    TRY(record_read(d, archive_key(d, x.name), x.base.descriptor, &old));
    if (old != NULL) {
        return status_new(ALREADY_EXISTS, "archive \"%s\" already exists", x.name);
    }
    x.url = s->c.url;
    x.changes_ms = archive_duration_ms("5m");
    x.full_ms = archive_duration_ms("1d");
    x.keep_ms = archive_duration_ms("14d");
    x.hold_ms = archive_duration_ms("6h");
    x.rate_mb = RATE_MB_DEFAULT;
    TRY(set_options(d->router, &x, &s->c));
    TRY(find_scope(d, s, &x.scope));
    TRY(meta_timestamp(d->f, d->router->meta, &x.id));
    TRY(place_claim(d->f, d->router, x.url, x.scope->text, x.id));
    return backup_begin(d, &x, true, &s->run);
}

static struct status *alter_archive(struct ddl *d, const struct statement *s)
{
    Sherd__V1__ArchiveDesc *x;
    TRY(archive_read(d, s->c.archive, &x));
    TRY(set_options(d->router, x, &s->c));
    x->is_paused = s->c.pauses || (x->is_paused && !s->c.resumes);
    ddl_put(d, archive_key(d, x->name), x);
    return ddl_commit(d);
}

static struct status *drop_archive(struct ddl *d, struct statement *s)
{
    Sherd__V1__ArchiveDesc *x;
    struct place *p = NULL;
    bool is_found;
    struct status *st = archive_read(d, s->c.archive, &x);
    if (status_is(st, STATUS_NOT_FOUND) && s->c.if_exists) {
        archive_notice(s->env.session, "%s, skipping", st->message);
        status_free(st);
        return NULL;
    }
    TRY(st);
    const Sherd__V1__ArchiveJob *trial = trial_running(d->router, d->a);
    uint64_t trial_id = trial != NULL && strcmp(trial->archive, x->name) == 0 ? trial->id : 0;
    if (s->c.with_files && place_is_restored_from(d->router, x->url, trial_id)) {
        return status_sql(INVALID, "55006", "a restore is reading archive \"%s\"", x->name);
    }
    uint64_t job = x->full_job != 0 ? x->full_job : x->job != 0 ? x->job : trial_id;
    if (job != 0 && !x->is_paused) { /* or the next one would begin as this one ends */
        x->is_paused = true;
        ddl_put(d, archive_key(d, x->name), x);
        TRY(ddl_commit(d));
    }
    if (job != 0) {
        s->c.if_exists = true; /* it goes with its first backup */
        TRY(registry_cancel(d->f, d->router, job, &is_found));
        return job_await_end(d, job);
    }
    TRY(s->c.with_files ? place_open_own(d->f, d->router, d->a, x->url, &p) : NULL);
    TRY(p != NULL ? place_need_archive(d->f, p, x->url, x->id) : NULL);
    TRY(p != NULL ? place_need_history(d->f, d->router, p, x->name) : NULL);
    ddl_delete(d, archive_key(d, x->name));
    hold_release(d, x->id);
    archive_expect(d, arena_printf(d->a, "archive \"%s\" was dropped", x->name));
    TRY(ddl_commit(d));
    return p == NULL
               ? NULL
               : status_wrap(backups_remove(d->f, p), "the archive is dropped, but files stay");
}

/* A restore does not depend on the location's identity, which may be damaged or have a retired key. */
static struct status *need_own_backups(struct ddl *d, const Sherd__V1__ArchiveDesc *x)
{
    struct place *p = NULL;
    TRY(place_open(d->f, d->a, x->url, &d->router->config->backup, &p));
    struct status *st = place_need_archive(d->f, p, x->url, x->id);
    if (st == NULL || archive_is_damage(st) || status_is(st, STATUS_DENIED)) {
        status_free(st);
        st = place_need_history(d->f, d->router, p, x->name);
    }
    return st != NULL && strcmp(st->sqlstate, "55000") == 0
               ? status_hint(st, "Check what is mounted there. If you do want those backups, give "
                                 "the URL in place of the name.")
               : st;
}

/* The change does not rest on it. */
static struct status *find_url(struct ddl *d, const struct command *c, const char **out)
{
    Sherd__V1__ArchiveDesc *x = NULL;
    TRY(c->archive != NULL ? archive_read(d, c->archive, &x) : NULL);
    TRY(x != NULL ? need_own_backups(d, x) : NULL);
    *out = x != NULL ? x->url : c->url;
    ddl_change_init(d);
    return NULL;
}

static struct status *verify(struct ddl *d, const struct statement *s)
{
    const char *url;
    struct verification v = {.is_quick = s->c.is_quick};
    TRY(find_url(d, &s->c, &url));
    TRY(health_verify(d->f, d->router, url, &v, s->env.session));
    archive_notice(s->env.session, "backups: %d; their %" PRIu64 " bytes of rows are %s", v.count,
                   v.bytes, s->c.is_quick ? "there" : "whole");
    return NULL;
}

static struct status *verify_by_trial(struct ddl *d, struct statement *s)
{
    if (s->c.archive == NULL) {
        return status_hint(status_new(UNSUPPORTED, "a trial restore needs the name of an archive"),
                           "It compares the backup with this cluster. To try other backups, run "
                           "RESTORE and \"sherd check\".");
    }
    Sherd__V1__ArchiveDesc *x;
    TRY(site_need_writable(d->router, "a trial restore"));
    TRY(archive_read(d, s->c.archive, &x));
    TRY(need_own_backups(d, x));
    const Sherd__V1__ArchiveJob *other = trial_running(d->router, d->a);
    return other != NULL ? job_await_end(d, other->id) : trial_begin(d, x, &s->run);
}

static struct status *expect_no_archive(struct ddl *d)
{
    if (archives_list(d->router, d->a).n > 0) {
        return status_hint(status_sql(INVALID, "55000", "this cluster still has an archive"),
                           "Drop its archives first.");
    }
    ddl_delete(d, slice_str(META_KEY_ARCHIVE_EXPECTED));
    return ddl_commit(d);
}

/* ---- backups and restores ---- */

/* A backup that fails here has no job yet that would count its failure. */
static struct status *claim_for_backup(struct ddl *d, const char *url, char *scope, uint64_t id)
{
    struct status *st = place_claim(d->f, d->router, url, scope, id);
    metric_add(d->router->archiver->m_failures, st != NULL && strncmp(st->sqlstate, "58", 2) == 0);
    return st;
}

static struct status *backup_archive(struct ddl *d, struct statement *s)
{
    Sherd__V1__ArchiveDesc *x;
    TRY(archive_read(d, s->c.archive, &x));
    bool is_full = s->c.is_full || x->last[0] == '\0' || archive_needs_full(x) ||
                   archive_may_have_wrong_rows(d->router, x);
    uint64_t job = is_full ? x->full_job : x->job;
    if (job != 0) {
        return job_await_end(d, job);
    }
    if (s->c.is_full && !s->is_claimed) { /* once, however often the statement starts over */
        TRY(claim_for_backup(d, x->url, x->scope->text, x->id));
        s->is_claimed = true;
    }
    return backup_begin(d, x, is_full, &s->run);
}

static struct status *backup_once(struct ddl *d, struct statement *s)
{
    Sherd__V1__ArchiveDesc x = SHERD__V1__ARCHIVE_DESC__INIT;
    Sherd__V1__ArchiveJob *job;
    x.rate_mb = RATE_MB_DEFAULT;
    TRY(set_options(d->router, &x, &s->c));
    TRY(find_scope(d, s, &x.scope));
    TRY(claim_for_backup(d, s->c.url, x.scope->text, 0));
    TRY(job_new(d, arena_printf(d->a, "BACKUP %s", x.scope->text), s->c.url, &job));
    job->scope = x.scope;
    job->rate_mb = x.rate_mb;
    hold_put(d, job->id, job->id);
    TRY(job_create(d, job, &s->run));
    registry_start(s->run);
    return NULL;
}

static struct status *find_moment(struct ddl *d, const struct statement *s, struct moment *out)
{
    const char *text = s->c.moment;
    struct datum time;
    bool is_before = text != NULL && strncasecmp(text, MOMENT_BEFORE, strlen(MOMENT_BEFORE)) == 0;
    text = is_before ? text + strlen(MOMENT_BEFORE) : text;
    if (text == NULL) {
        *out = MOMENT_NEWEST;
    } else if (text[0] != '\0' && text[strspn(text, DIGITS)] == '\0') {
        uint64_t ts = strtoull(text, NULL, 10);
        *out = (struct moment){.first = ts, .last = ts};
    } else {
        TRY(type_input(d->a, s->env.io, TYPE_TIMESTAMPTZ, -1, slice_str(text), &time));
        *out = MOMENT_AT(time.i / 1000 + EPOCH_2000_MS, loop_wall_ms(d->router->loop));
        struct datum utc;
        struct type_io in_utc = *s->env.io;
        in_utc.zone = NULL;
        TRY(type_input(d->a, &in_utc, TYPE_TIMESTAMPTZ, -1, slice_str(text), &utc));
        if (utc.i != time.i) {
            archive_notice(s->env.session, "the time \"%s\" is read in the session's time zone, not in UTC", text);
        }
    }
    out->is_rescue = is_before;
    return NULL;
}

/* So that the second of two restores is refused now, and not when all its rows are written. */
static struct status *claim(struct ddl *d, const struct statement *s, Sherd__V1__ArchiveJob *job,
                            struct target t)
{
    static const char *const nouns[] = {"CLUSTER", "DATABASE ", "TABLE ", "ROLES"};
    const char *name = t.as.name != NULL ? t.as.name : t.is.name != NULL ? t.is.name : "";
    const char *schema = t.as.schema != NULL ? t.as.schema : t.is.schema;
    schema = schema != NULL ? schema : s->c.level == LEVEL_ROLE ? "" : "public";
    /* With a slash in it, only the length of the schema's name tells where that ends. */
    const char *len = strchr(schema, '/') != NULL ? arena_printf(d->a, ".%zu", strlen(schema)) : "";
    char *key = arena_printf(d->a, "archive/claim/%u%s/%s/%s",
                             s->c.level == LEVEL_TABLE ? s->env.database_id : 0, len, schema, name);
    char *what = arena_printf(d->a, "RESTORE %s%s", nouns[s->c.level], name);
    struct slice value;
    uint64_t revision;
    TRY(t.as.name != NULL ? check_name(name) : NULL);
    if (meta_get(d->router->meta, slice_str(key), &value, &revision)) {
        return status_hint(status_sql(INVALID, "55006", "%s is already in progress", what),
                           "See pg_catalog.sherd_jobs.");
    }
    for (size_t i = 0; i < job->n_claims; i++) {
        if (strcmp(job->claims[i], key) == 0) {
            return status_sql(INVALID, "42710", "\"%s\" is named twice", name);
        }
    }
    ddl_must_not_exist(d, slice_str(key));
    ddl_put_bytes(d, slice_str(key), slice_str(what));
    job->what = job->n_claims == 0 ? what : job->what;
    job->claims[job->n_claims++] = key;
    return NULL;
}

/* A restore does not need the identity file. NULL if that cannot be read. */
static const Sherd__V1__ArchiveIdentity *identity_if_readable(struct ddl *d, struct place *p)
{
    Sherd__V1__ArchiveIdentity *id = NULL;
    return status_consume(place_identity(d->f, p, d->a, &id)) ? NULL : id;
}

/* If the newest backups are lost, only the descriptor of their archive shows it. */
static struct status *find_chain(struct ddl *d, const struct statement *s, struct place *p,
                                 const char *url, struct moment at, struct chain *out)
{
    struct records archives = archives_list(d->router, d->a); /* before another backup can end */
    TRY(chain_find(d->f, p, s->c.archive != NULL ? s->c.archive : url, at, d->a, out));
    for (int i = 0; s->c.moment == NULL && i < archives.n; i++) {
        const Sherd__V1__ArchiveDesc *x = archives.v[i];
        if (strcmp(x->url, url) == 0 && out->moment < x->end) {
            struct status *st = status_sql(INVALID, "55000", "the newest backup, of %s, is missing",
                                           meta_time_text(d->router->meta, d->a, x->end));
            return status_hint(st, "Run VERIFY ARCHIVE. To restore the data of %s, add AT '%llu'.",
                               meta_time_text(d->router->meta, d->a, out->moment),
                               (unsigned long long)out->moment);
        }
    }
    return NULL;
}

static struct status *restore(struct ddl *d, struct statement *s)
{
    const struct command *c = &s->c;
    const char *url;
    struct moment at;
    struct place *p;
    struct chain chain;
    Sherd__V1__ArchiveJob *job;
    Sherd__V1__ArchiveDesc options = SHERD__V1__ARCHIVE_DESC__INIT;
    options.rate_mb = RATE_MB_DEFAULT;
    /* Jobs and TTLs would delete rows that the restore is to recover, or repeat the original's work. */
    bool pauses_by_default = true;
    bool pauses_jobs = false, is_own = true;
    enum role_rule role_rule = ROLES_BY_EVIDENCE;
    for (int i = 0; i < c->options.n; i++) {
        const struct command_option *o = &c->options.v[i];
        if (strcmp(o->name, "roles") == 0) {
            TRY(role_rule_read(o->value, &role_rule));
            continue;
        }
        pauses_by_default &= strcmp(o->name, "pause_jobs") != 0;
        TRY(strcmp(o->name, "pause_jobs") == 0 ? pause_jobs_read(d->a, o->value, &pauses_jobs)
                                               : set_option(&options, o));
    }
    TRY(find_moment(d, s, &at));
    TRY(find_url(d, c, &url));
    TRY(place_open(d->f, d->a, url, &d->router->config->backup, &p));
    place_page_tables(p, d->router->meta, d->a);
    TRY(find_chain(d, s, p, url, at, &chain));
    (void)snprintf(s->time, sizeof(s->time), "%s",
                   clock_log_text(d->a, pb_slice(chain.v[0]->clock_log), chain.moment));
    struct status *st = place_is_own(d->f, d->router, p, &is_own);
    /* A restore does not depend on that file, which may be damaged or have a retired key. */
    TRY(archive_is_damage(st) || status_is(st, STATUS_DENIED) ? NULL : st);
    is_own &= !status_consume(st);
    TRY(job_new(d, "", url, &job));
    job->is_restore = true;
    const Sherd__V1__ArchiveIdentity *identity = identity_if_readable(d, p);
    if (c->level == LEVEL_CLUSTER || c->level == LEVEL_DATABASE) {
        job->is_from_archive = identity == NULL || identity->archive_id != 0;
    }
    job->rate_mb = options.rate_mb;
    job->claims = ARENA_ARRAY(d->a, char *, c->targets.n + 1);
    bool claims_all = c->level == LEVEL_CLUSTER || c->level == LEVEL_ROLE;
    TRY(claims_all ? claim(d, s, job, (struct target){0}) : NULL);
    for (int i = 0; !claims_all && i < c->targets.n; i++) {
        TRY(claim(d, s, job, c->targets.v[i]));
    }
    TRY(job_create(d, job, &s->run));
    struct restore_wish wish = {.env = &s->env,
                                .level = c->level,
                                .targets = c->targets.v,
                                .ntargets = c->targets.n,
                                .manifest = chain.v[0],
                                .manifest_name = chain.name,
                                .moment = chain.moment,
                                .pauses_jobs = pauses_jobs,
                                .pauses_by_default = pauses_by_default,
                                .is_of_other_cluster = !is_own,
                                .role_rule = role_rule,
                                .origin = role_origin_of(d, identity, is_own)};
    s->run->failure = restore_plan(d->f, &(struct job_run){.router = d->router, .job = s->run->record}, &wish);
    if (s->run->failure == NULL) {
        /* The job outlives its statement, whose wait will notice a cancel too. */
        status_free(progress_go_on(d->f, restore_check_room(d->f, s->env.session, job->id, &chain)));
    }
    registry_start(s->run);
    return NULL;
}

/* ---- the way in ---- */

static struct status *attempt(struct fiber *f, struct session *session, struct statement *s)
{
    SCOPED_CHANGE(d, f, session_router(session));
    TRY(fiber_check(f));
    session_env(session, d.catalog, &s->env);
    switch (s->c.verb) {
    case VERB_CREATE:
        return create_archive(&d, s);
    case VERB_ALTER:
        return alter_archive(&d, s);
    case VERB_DROP:
        return drop_archive(&d, s);
    case VERB_VERIFY:
        return s->c.is_trial ? verify_by_trial(&d, s) : verify(&d, s);
    case VERB_BACKUP:
        if (s->c.is_not_needed) {
            return expect_no_archive(&d);
        }
        return s->c.archive != NULL ? backup_archive(&d, s) : backup_once(&d, s);
    default:
        return restore(&d, s);
    }
}

static struct status *see_end(struct fiber *f, struct session *s, struct active_job *job,
                              const char *time)
{
    SCOPED_ARENA(a);
    const Sherd__V1__ArchiveJob *record = job->record;
    uint64_t id = record->id;
    const char *what = record->is_trial     ? "the trial restore matches the data"
                       : record->is_restore ? "restored"
                                            : "backed up";
    bool has_failed = job->failure != NULL, goes_on;
    struct status *st = registry_await(f, job, &goes_on);
    uint64_t moment = st == NULL ? job->result : 0;
    for (int i = 0; !goes_on && i < job->notices.n; i++) {
        session_notice(s, status_copy(job->notices.v[i]), notice_severity(job->notices.v[i]));
    }
    registry_unref(job);
    if (st == NULL) {
        archive_notice(s, "%s as of %s (%" PRIu64 ")", what,
                       time[0] != '\0' ? time : meta_time_text(session_router(s)->meta, a, moment),
                       moment);
    } else if (goes_on && !has_failed) {
        archive_notice(s, "the job continues; SELECT sherd_cancel_job(%" PRIu64 ") cancels it", id);
        return job_left_running(id, st);
    }
    return st;
}

static struct status *permit(struct fiber *f, struct session *s, const char *what)
{
    TRY(meta_refresh(f, session_router(s)->meta));
    return identity_is_super(s) ? NULL : status_new(DENIED, "must be superuser to run %s", what);
}

struct status *archive_statement(struct fiber *f, struct session *s, const char *text,
                                 struct sink *sink)
{
    SCOPED_CATALOG_MEMORY(f);
    SCOPED_ARENA(a);
    struct statement x = {0};
    struct status *st = NULL;
    TRY(command_parse(a, text, &x.c));
    if (session_is_in_transaction(s)) {
        return status_sql(INVALID, "25001", "%s cannot run inside a transaction block", x.c.tag);
    }
    TRY(permit(f, s, x.c.tag));
    TRY(x.c.verb == VERB_VERIFY ? NULL : site_need_writable(session_router(s), x.c.tag));
    TRY(x.c.verb == VERB_BACKUP || x.c.verb == VERB_VERIFY ? NULL : session_may_write(s, x.c.tag));
    while (status_is(st = attempt(f, s, &x), STATUS_CONFLICT)) { /* It may have waited for a job. */
        status_free(st);
        TRY(permit(f, s, x.c.tag));
    }
    TRY(st);
    TRY(x.run != NULL ? see_end(f, s, x.run, x.time) : NULL);
    if (x.c.verb == VERB_RESTORE) { /* A timeout cannot undo it, and ends only the wait. */
        status_free(catalog_lease_spread(f, session_router(s)));
        rules_resume(session_router(s));
    }
    return sink->complete(f, sink, x.c.tag);
}
