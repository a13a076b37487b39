/*
 * See job_roles.h. Until the commit, the notes are the transaction's own value of CRON_KEY_CHANGED,
 * so savepoints and retries undo them. A note is:  oid u32 | is the caller u8 | name | NUL
 */
#include "job_roles.h"

#include "catalog/acl.h"
#include "catalog/extensions/cron_members.h"
#include "catalog/objects.h"
#include "ddl/cron_keys.h"
#include "internal.h"
#include "schema/change.h"
#include "schema/schema_log.h"
#include "session/routine/routine_frame.h"
#include "session_internal.h"

#include "base/scoped.h"

enum { NAME_OFFSET = 5, BINDING_WAIT_MS = 60000, BINDING_POLL_MS = 50 };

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

static struct status *find_unbound_job(struct fiber *f, struct router *r, const char *name,
                                       bool *out_is_found)
{
    TRY(meta_refresh(f, r->meta));
    SCOPED_ARENA(a);
    SCOPED_CATALOG(c, r);
    const Sherd__V1__TableDesc *jobs = cron_job_table(c);
    struct slice stamp = slice_str("");
    uint64_t changed = 0, synced = 0;
    *out_is_found = false;
    (void)meta_get(r->meta, slice_str(CRON_KEY_CHANGED), NULL, &changed);
    (void)meta_get(r->meta, slice_str(CRON_KEY_SYNCED), &stamp, &synced);
    if (jobs == NULL || (synced >= changed && !slice_eq(stamp, slice_str(CRON_UNFINISHED)))) {
        return NULL;
    }
    struct internal *own = NULL;
    struct internal_result found = {0};
    struct internal_login login = {OWNER_OF(c, jobs), cron_database(c)->name, CRON_SCHEDULER, true};
    TRY(internal_open(f, r, login, &own));
    struct status *st =
        internal_run(f, own,
                     INTERNAL_SQL("SELECT 1 FROM cron.job WHERE active AND username = $1 LIMIT 1",
                                  internal_text(name)),
                     a, &found);
    internal_close(f, own);
    *out_is_found = found.row_count > 0;
    return st;
}

/* The wait is bounded, because the scheduler may itself be waiting for a lock of this transaction. */
static struct status *await_binding(struct fiber *f, struct router *r, const char *name)
{
    for (int waited_ms = 0; waited_ms < BINDING_WAIT_MS; waited_ms += BINDING_POLL_MS) {
        bool is_unbound = false;
        TRY(find_unbound_job(f, r, name, &is_unbound));
        if (!is_unbound) {
            return NULL;
        }
        TRY(fiber_sleep(f, ms_to_ns(BINDING_POLL_MS)));
    }
    return status_hint(
        status_sql(INVALID, "55006", "a former role \"%s\" still has pg_cron jobs", name),
        "Unschedule them in a transaction of their own, and try again.");
}

#define IS_OF_NAME " WHERE active AND username = $1"

/* The timeout ends a wait for a lock of the transaction that gives the name. */
static struct status *deactivate_in(struct fiber *f, struct internal *own, const char *name)
{
    static const char deactivate[] =
        "WITH j AS (UPDATE cron.job SET active = false" IS_OF_NAME " RETURNING *) "
        "INSERT INTO cron.job_run_details (jobid, database, username, command, status, "
        "return_message, start_time, end_time) SELECT jobid, database, username, command, "
        "'failed', "
        "'the job was deactivated because its role no longer exists', now(), now() FROM j "
        "ON CONFLICT DO NOTHING";
    SCOPED_ARENA(a);
    struct internal_result found = {0};
    TRY(internal_script(f, own, arena_printf(a, "SET lock_timeout = %d", BINDING_WAIT_MS)));
    TRY(internal_run(f, own, INTERNAL_SQL("SELECT 1 FROM cron.job" IS_OF_NAME, internal_text(name)),
                     a, &found));
    if (found.row_count == 0) {
        return NULL;
    }
    return internal_run(f, own, INTERNAL_SQL(deactivate, internal_text(name)), a, &found);
}

/* Rule 3, for one database. */
static struct status *deactivate_dormant(struct fiber *f, struct router *r, const struct catalog *c,
                                         const Sherd__V1__TableDesc *jobs, const char *name)
{
    const char *database = catalog_database_by_id(c, jobs->database_id)->name;
    struct internal_login login = {OWNER_OF(c, jobs), database, CRON_SCHEDULER, true};
    struct internal *own = NULL;
    struct status *st = internal_open(f, r, login, &own);
    st = st != NULL ? st : deactivate_in(f, own, name);
    internal_close(f, own);
    SCOPED_CATALOG(now, r);
    if (st == NULL || catalog_table_by_id(now, jobs->id) == NULL) {
        status_free(st);
        return NULL;
    }
    return status_wrap(st, "could not check the pg_cron jobs of database \"%s\"", database);
}

/* is_taken: another role has the name, and can schedule jobs until this commit. */
static struct status *clear_name(struct fiber *f, struct session *s,
                                 const struct catalog *committed, const char *name, bool is_taken,
                                 struct change *change)
{
    struct database_list all = databases_of(committed, change->a);
    const Sherd__V1__TableDesc *in_force = cron_job_table(committed);
    uint64_t changed = 0;
    bool has_any = false;
    if (is_taken) {
        TRY(meta_refresh(f, s->router->meta));
        (void)meta_get(s->router->meta, slice_str(CRON_KEY_CHANGED), NULL, &changed);
    }
    for (int i = 0; i < all.n; i++) {
        const Sherd__V1__TableDesc *jobs = cron_job_table_in(committed, all.v[i]);
        if (jobs != NULL && !schema_owns(s->schema, jobs->id)) {
            has_any = true;
            TRY(in_force != NULL && jobs->id == in_force->id
                    ? await_binding(f, s->router, name)
                    : deactivate_dormant(f, s->router, committed, jobs, name));
        }
    }
    if (has_any && is_taken) {
        change_compare(change, slice_str(CRON_KEY_CHANGED), changed);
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
            TRY(clear_name(f, s, committed, role->name, former != NULL, change));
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
