/*
 * The begin of a statement. Its tables are noted before it does anything: a schema change waits for
 * the transactions that have used its tables, and a statement for a change that was first
 * (ddl/table_users.h).
 */
#include "session/routine/sealed.h"
#include "session_internal.h"

#include "base/scoped.h"
#include "identity.h"
#include "schema/change.h"
#include "schema/schema_waits.h"
#include "schema/table_users.h"
#include "session/forward/guest.h"
#include "session/forward/local_settings.h"

#define LOOK_AGAIN_MS 100 /* The end of a lock wakes the statement earlier. */

uint64_t session_lock_timeout_ms(struct session *s)
{
    uint64_t all = settings_values(s)->lock_timeout_ms;
    uint64_t spent = s->attempt != NULL ? s->attempt->lock_waited_ms : 0;
    return all == 0 ? 0 : all > spent ? all - spent : 1;
}

/* ---- while a statement is analyzed ---- */

static bool only_reads(const struct plan_dep *deps, int ndeps)
{
    bool does = true;
    for (int i = 0; i < ndeps; i++) {
        does &= deps[i].mode == TABLE_ACCESS_SHARE;
    }
    return does;
}

/* Reads of the past take no locks, and a guest declines a statement whose tables have changed. */
static bool takes_locks(struct session *s, const struct plan_dep *deps, int ndeps)
{
    const struct session_values *v = settings_values(s);
    if (ndeps == 0 || session_is_guest(s) || s->seal != NULL || s->router->site.local != 0) {
        return false;
    }
    if (s->txn != NULL) {
        return txn_as_of(s->txn) == 0;
    }
    return !v->is_past && (v->staleness_ms == 0 || !only_reads(deps, ndeps));
}

/* A change that admits readers admits only transactions that cannot write. Whether the statement is likely
 * to get such a one. */
static bool will_only_read(struct session *s, struct lock_wish wish)
{
    return only_reads(wish.deps, wish.ndeps) && (wish.is_lone_query || settings_modes(s).read_only);
}

static bool has_admitting_change(const struct catalog *c, struct lock_wish wish)
{
    bool has = false;
    for (int i = 0; i < wish.ndeps; i++) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(c, wish.deps[i].id);
        has |= t != NULL && t->readable_job != 0;
    }
    return has;
}

/* Takes the locks unless it sets out->njobs. It does not park. */
static void look_ahead(struct session *s, const struct schema_wait *w, struct lock_wish wish,
                       struct lock_blockers *out)
{
    struct catalog *c SCOPED(scoped_catalog_end) = session_catalog(s);
    if (s->txn == NULL && !lock_queue_is_empty(s->router)) {
        s->early_locks.passes_rewrite |= has_admitting_change(c, wish) && will_only_read(s, wish);
    }
    table_users_blockers(s->router, s->txn, w, c, wish.deps, wish.ndeps, out);
    if (out->njobs == 0 && s->txn != NULL) {
        table_users_note(s->txn, s->schema, c, wish.deps, wish.ndeps);
    }
    for (int i = 0; out->njobs == 0 && s->txn == NULL && i < wish.ndeps; i++) {
        early_locks_add(&s->early_locks, wish.deps[i]);
    }
}

/* The session has the locks afterwards, also if the tables have changed during the wait. */
static struct status *await_locks(struct fiber *f, struct session *s, struct lock_wish wish)
{
    struct lock_blockers blockers;
    struct schema_wait w;
    schema_wait_begin(&w, s->router, s->txn, session_lock_timeout_ms(s));
    w.early = s->txn == NULL ? &s->early_locks : NULL;
    w.session = s->id;
    table_users_queue(&w, wish.deps, wish.ndeps);
    struct status *st = NULL;
    while (st == NULL) {
        look_ahead(s, &w, wish, &blockers);
        if (blockers.njobs == 0) {
            break;
        }
        schema_wait_behind(&w, &blockers);
        st = schema_wait_pause(f, &w, LOOK_AGAIN_MS);
    }
    schema_wait_end(&w);
    return st;
}

struct status *session_lock_ahead(struct fiber *f, struct session *s, struct lock_wish wish)
{
    struct lock_blockers blockers;
    if (!takes_locks(s, wish.deps, wish.ndeps)) {
        return NULL;
    }
    if (s->txn == NULL) {
        if (s->early_locks.passes_rewrite && !will_only_read(s, wish)) {
            early_locks_release(&s->early_locks);
        }
        early_locks_begin(&s->early_locks, s->router, &s->txn, s->id);
    }
    look_ahead(s, NULL, wish, &blockers);
    if (blockers.njobs == 0) {
        return NULL;
    }
    return await_locks(f, s, wish);
}

struct status *session_lock_plan(struct fiber *f, struct session *s, const struct plan *p,
                                 bool is_lone_query, bool *out_is_same)
{
    struct lock_wish wish = {.is_lone_query = is_lone_query};
    wish.ndeps = plan_deps(p, &wish.deps);
    TRY(session_lock_ahead(f, s, wish));
    struct catalog *c SCOPED(scoped_catalog_end) = session_catalog(s);
    *out_is_same = plan_is_valid(p, c) || plan_is_same(p, c);
    return NULL;
}

/* ---- when it begins to run ---- */

static struct status *check_form(const struct plan *p, const struct catalog *c)
{
    return plan_is_same(p, c)
               ? NULL
               : status_hint(status_new(MOVED, "a table of the statement has been changed"),
                             "It is planned again.");
}

/* One look, which does not park. It sets out->njobs if there are locks to wait for. */
static struct status *look(struct session *s, const struct plan *p, struct lock_blockers *out)
{
    const struct plan_dep *deps;
    int n = plan_deps(p, &deps);
    struct catalog *c SCOPED(scoped_catalog_end) = session_catalog(s);
    out->njobs = 0;
    TRY(table_users_check(s->txn, s->schema, c, deps, n));
    table_users_blockers(s->router, s->txn, NULL, c, deps, n, out);
    if (out->njobs == 0) {
        TRY(check_form(p, c));
        table_users_note(s->txn, s->schema, c, deps, n);
    }
    return NULL;
}

/* For a statement that has its locks. */
static struct status *check_tables(struct session *s, const struct plan *p)
{
    const struct plan_dep *deps;
    int n = plan_deps(p, &deps);
    struct catalog *c SCOPED(scoped_catalog_end) = session_catalog(s);
    TRY(table_users_check(s->txn, s->schema, c, deps, n));
    return check_form(p, c);
}

/* A plan depends on both. That of a superuser checks no privileges, and the path has only the schemas that
 * exist and that the role may use. */
static void put_role_and_path(struct session *s, struct buf *out)
{
    struct catalog *c = session_catalog(s);
    struct plan_env env;
    session_env(s, c, &env);
    buf_put_u64(out, authority_key(env.authority));
    buf_put(out, env.search_path, sizeof(*env.search_path) * (size_t)env.search_path_count);
    catalog_unref(c);
}

/* MOVED: the statement has to be planned again. `before` is from put_role_and_path(). */
static struct status *confirm_after_wait(struct fiber *f, struct session *s, const struct plan *p,
                                         struct slice before)
{
    TRY(check_tables(s, p));
    TRY(identity_renew(f, s, p)); /* a privilege may have been revoked during the wait */
    SCOPED_BUF(after);
    put_role_and_path(s, &after);
    if (!slice_eq(before, buf_slice(&after))) {
        return status_new(MOVED, "the role or the search path of the statement has been changed");
    }
    struct catalog *c = session_catalog(s); /* The functions of keys see the plan's own catalog. */
    bool is_old = plan_is_valid(p, c) && !plan_is_reusable(p, c);
    catalog_unref(c);
    return is_old ? status_new(MOVED, "a table of the statement has been changed")
                  : identity_may_run(f, s, p);
}

struct status *session_statement_begin(struct fiber *f, struct session *s, const struct plan *p)
{
    TRY(txn_statement_begin(f, s->txn)); /* first: who is turned away here undoes nothing else */
    if (session_is_guest(s) && local_settings_reach_home(s)) { /* as by a routine's SET clause */
        return guest_decline(s);
    }
    TRY(watch_tables(s, p));
    TRY(identity_renew(f, s, p));
    struct status *denied = identity_may_run(f, s, p);
    if (denied == NULL) {
        denied = past_may_read(s, p);
    }
    if (denied != NULL || txn_as_of(s->txn) != 0) { /* the past does not change, but policies do */
        struct catalog *c = session_catalog(s);
        /* On a standby no shard refuses an old plan, whose indexes a newer mark may lack. */
        bool is_old = (plan_rights(p) != NULL || s->router->site.local != 0) && !plan_is_same(p, c);
        catalog_unref(c);
        status_free(is_old ? denied : NULL);
        return is_old ? status_new(MOVED, "a table of the statement has been changed") : denied;
    }
    struct lock_blockers blockers;
    struct status *st = look(s, p, &blockers);
    if (blockers.njobs == 0) {
        return st;
    }
    TRY(guest_decline(s)); /* Its waits have to be known at its own router. */
    SCOPED_BUF(before);
    put_role_and_path(s, &before);
    struct lock_wish wish = {};
    wish.ndeps = plan_deps(p, &wish.deps);
    TRY(await_locks(f, s, wish));
    st = confirm_after_wait(f, s, p, buf_slice(&before));
    if (status_is(st, STATUS_MOVED) && s->attempt != NULL && s->attempt->is_alone) {
        /* Its next try has a new transaction, which must not lose the turn to a later change. */
        early_locks_begin(&s->early_locks, s->router, &s->txn, s->id);
        for (int i = 0; i < wish.ndeps; i++) {
            early_locks_add(&s->early_locks, wish.deps[i]);
        }
    }
    return st;
}
