/*
 * See job_roles.h. Until the commit, the notes are the transaction's own value of CRON_KEY_CHANGED,
 * so savepoints and retries undo them. A note is:  oid u32 | is the caller u8 | name | NUL
 */
#include "job_roles.h"

#include "catalog/acl.h"
#include "catalog/extensions/cron_members.h"
#include "catalog/objects.h"
#include "ddl/cron_keys.h"
#include "ddl/cron_log.h"
#include "internal.h"
#include "schema/change.h"
#include "schema/schema_log.h"
#include "session/routine/routine_frame.h"
#include "session_internal.h"

#include "base/scoped.h"

enum { NAME_OFFSET = 5, LOCK_WAIT_MS = 60000 };

/* ---- transactions that change jobs ---- */

/* A superuser may name any role, and so may a direct write, which has no caller. */
static struct slice make_notes(const struct catalog *c, const Sherd__V1__RoleDesc *caller,
                               struct arena *a)
{
    SCOPED_BUF(notes);
    struct role_list all = roles_of(c, a);
    for (int i = 0; i < all.n; i++) {
        bool is_caller = caller != NULL && all.v[i]->oid == caller->oid;
        if (is_caller || caller == NULL || role_is_super(caller)) {
            buf_put_u32(&notes, all.v[i]->oid);
            buf_put_u8(&notes, is_caller);
            buf_put_cstr(&notes, all.v[i]->name);
        }
    }
    return arena_copy(a, buf_slice(&notes));
}

void job_roles_note_caller(struct session *s, const struct catalog *c, const char *caller)
{
    struct routine_frame *frame = s->frame;
    if (frame != NULL && frame->job_roles.len == 0) {
        frame->arena = frame->arena != NULL ? frame->arena : arena_create(0);
        frame->job_roles = make_notes(c, catalog_role(c, slice_str(caller)), frame->arena);
    }
}

struct status *job_roles_announce(struct fiber *f, struct session *s, const struct catalog *c)
{
    if (internal_purpose(s) != NULL && strcmp(internal_purpose(s), CRON_SCHEDULER) == 0) {
        return NULL; /* It only deactivates jobs, and reads them all afterwards. */
    }
    SCOPED_ARENA(a);
    SCOPED_BUF(all);
    const struct routine_frame *frame = routine_innermost(s);
    while (frame != NULL && frame->job_roles.len == 0) {
        frame = frame->outer;
    }
    struct slice notes = frame != NULL ? frame->job_roles : make_notes(c, NULL, a);
    struct slice key = slice_str(CRON_KEY_CHANGED), earlier = {0};
    if (schema_logged_value(session_schema(s), key, &earlier) &&
        memmem(earlier.data, earlier.len, notes.data, notes.len) != NULL) {
        return NULL;
    }
    buf_put_slice(&all, earlier);
    buf_put_slice(&all, notes);
    struct change change;
    change_init(&change, a);
    change_put(&change, key, buf_slice(&all));
    return schema_add(f, session_schema(s), &change.txn, NULL, "cron.job");
}

static struct status *check_notes(struct session *s, struct slice notes, struct change *change)
{
    SCOPED_CATALOG(committed, s->router);
    for (size_t at = 0; at + NAME_OFFSET < notes.len;) {
        uint32_t oid = get_u32(notes.data + at);
        bool is_caller = notes.data[at + sizeof(oid)] != 0;
        const char *name = (const char *)notes.data + at + NAME_OFFSET;
        struct slice key = slice_str(arena_printf(change->a, "role/%s", name)), own;
        at += NAME_OFFSET + strlen(name) + 1;
        if (schema_logged_value(s->schema, key, &own)) {
            continue;
        }
        const Sherd__V1__RoleDesc *role = catalog_role(committed, slice_str(name));
        if (role != NULL ? role->oid != oid : is_caller) {
            return status_new(CONFLICT,
                              "could not serialize access: role \"%s\" was dropped or renamed "
                              "while pg_cron jobs were being changed",
                              name);
        }
        change_compare(change, key, catalog_mod_revision(committed, key));
    }
    change_put(change, slice_str(CRON_KEY_CHANGED), slice_str("1"));
    return NULL;
}

/* ---- transactions that give names to roles ---- */

/* The jobs of one table that are about to lose their role. */
struct clearing {
    const char *name; /* of the role; NULL: all jobs */
    const char *why; /* for the log of those that are deactivated; NULL: they are refused instead */
};

#define IS_CLEARED " WHERE active AND username = coalesce($2, username)"

/* The timeout ends a wait for a lock of the transaction that gives the name. */
static struct status *clear_in(struct fiber *f, struct internal *own, struct clearing x,
                               bool *out_is_refused)
{
    SCOPED_ARENA(a);
    struct internal_result found = {0};
    struct internal_value params[] = {
        internal_text(x.why != NULL ? x.why : ""),
        x.name != NULL ? internal_text(x.name) : (struct internal_value){TYPE_TEXT, DATUM_NULL}};
    struct internal_statement statement = {
        .sql = "SELECT $1 FROM cron.job" IS_CLEARED " LIMIT 1", .params = params, .param_count = 2};
    TRY(internal_script(f, own, arena_printf(a, "SET lock_timeout = %d", LOCK_WAIT_MS)));
    TRY(internal_run(f, own, statement, a, &found));
    *out_is_refused = found.row_count > 0 && x.why == NULL;
    if (found.row_count == 0 || *out_is_refused) {
        return NULL;
    }
    statement.sql = DEACTIVATE(IS_CLEARED);
    return internal_run(f, own, statement, a, &found);
}

static struct status *clear_jobs(struct fiber *f, struct router *r, const struct catalog *c,
                                 const Sherd__V1__TableDesc *jobs, struct clearing x)
{
    const char *database = catalog_database_by_id(c, jobs->database_id)->name;
    struct internal_login login = {OWNER_OF(c, jobs), database, CRON_SCHEDULER, true};
    struct internal *own = NULL;
    bool is_refused = false;
    struct status *st = internal_open(f, r, login, &own);
    st = st != NULL ? st : clear_in(f, own, x, &is_refused);
    internal_close(f, own);
    if (is_refused) {
        return status_hint(
            status_sql(INVALID, "55006",
                       "the name of role \"%s\" cannot pass to another role, because it has active "
                       "pg_cron jobs in database \"%s\"",
                       x.name, database),
            "Commit the DROP ROLE or the rename first. Its jobs are then deactivated.");
    }
    SCOPED_CATALOG(now, r);
    if (st == NULL || catalog_table_by_id(now, jobs->id) == NULL) {
        status_free(st);
        return NULL;
    }
    return status_wrap(st, "could not check the pg_cron jobs of database \"%s\"", database);
}

struct status *job_roles_deactivate_all(struct fiber *f, struct router *r, const struct catalog *c,
                                        const Sherd__V1__TableDesc *jobs, const char *why)
{
    return clear_jobs(f, r, c, jobs, (struct clearing){.why = why});
}

/* The comparison fails if a job or a copy of cron.job is committed after the names have been cleared. */
static struct status *guard_names(struct fiber *f, struct router *r, struct change *change)
{
    struct slice key = slice_str(CRON_KEY_CHANGED);
    for (size_t i = 0; i < change->txn.n_compares; i++) {
        if (slice_eq(pb_slice(change->txn.compares[i]->key), key)) {
            return NULL;
        }
    }
    uint64_t changed = 0;
    TRY(meta_refresh(f, r->meta));
    (void)meta_get(r->meta, key, NULL, &changed);
    change_compare(change, key, changed);
    return NULL;
}

struct status *job_roles_clear_name(struct fiber *f, struct router *r, struct schema_txn *own,
                                    const char *name, struct change *change)
{
    TRY(guard_names(f, r, change));
    SCOPED_CATALOG(c, r);
    bool is_free = catalog_role(c, slice_str(name)) == NULL;
    struct clearing x = {.name = name, .why = is_free ? ROLE_IS_GONE_MESSAGE : NULL};
    struct database_list all = databases_of(c, change->a);
    for (int i = 0; i < all.n; i++) {
        const Sherd__V1__TableDesc *jobs = cron_job_table_in(c, all.v[i]);
        if (jobs != NULL && (own == NULL || !schema_owns(own, jobs->id))) {
            TRY(clear_jobs(f, r, c, jobs, x));
        }
    }
    return NULL;
}

static struct status *check_new_names(struct fiber *f, struct session *s, struct change *change)
{
    SCOPED_CATALOG(committed, s->router);
    struct slice value;
    for (int at = 0; schema_next_logged(s->schema, slice_str("role/"), &at, &value);) {
        Sherd__V1__RoleDesc *role = NULL;
        TRY(pb_unpack(&sherd__v1__role_desc__descriptor, change->a, value, (void **)&role));
        const Sherd__V1__RoleDesc *former = catalog_role(committed, slice_str(role->name));
        if (former == NULL || former->oid != role->oid) {
            TRY(job_roles_clear_name(f, s->router, s->schema, role->name, change));
        }
    }
    return NULL;
}

struct status *job_roles_before_commit(struct fiber *f, struct session *s)
{
    if (s->schema == NULL) {
        return NULL;
    }
    SCOPED_ARENA(a);
    struct change change;
    struct slice notes;
    change_init(&change, a);
    TRY(check_new_names(f, s, &change));
    if (schema_logged_value(s->schema, slice_str(CRON_KEY_CHANGED), &notes)) {
        TRY(meta_refresh(f, s->router->meta));
        TRY(check_notes(s, notes, &change));
    }
    if (change.txn.n_compares + change.txn.n_puts == 0) {
        return NULL;
    }
    return schema_add(f, s->schema, &change.txn, NULL, "cron.job");
}
