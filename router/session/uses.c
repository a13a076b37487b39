/*
 * The begin of a statement. Its tables are noted before it does anything: a schema change waits for
 * the transactions that have used its tables, and a statement for a change that was first
 * (ddl/table_users.h).
 */
#include "session/routine/sealed.h"
#include "session_internal.h"

#include "base/scoped.h"
#include "identity.h"
#include "schema/schema_waits.h"
#include "schema/table_users.h"
#include "session/forward/guest.h"
#include "session/forward/local_settings.h"

#define LOOK_AGAIN_MS 100 /* The end of a lock wakes the statement earlier. */

/* One look, which does not park. It sets out->njobs if there are locks to wait for. */
static struct status *look(struct session *s, const struct plan *p, const struct schema_wait *w,
                           struct lock_blockers *out)
{
    const struct plan_dep *deps;
    int n = plan_deps(p, &deps);
    struct catalog *c = session_catalog(s);
    struct status *st = table_users_check(s->txn, s->schema, c, deps, n);
    out->njobs = 0;
    if (st == NULL) {
        table_users_blockers(s->router, s->txn, w, c, deps, n, out);
    }
    if (st == NULL && out->njobs == 0) {
        if (plan_is_same(p, c)) {
            table_users_note(s->txn, s->schema, c, deps, n);
        } else {
            st = status_hint(status_new(MOVED, "a table of the statement has been changed"),
                             "It is planned again.");
        }
    }
    catalog_unref(c);
    return st;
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
    struct status *st = look(s, p, NULL, &blockers);
    if (blockers.njobs == 0) {
        return st;
    }
    TRY(guest_decline(s)); /* Its waits have to be known at its own router. */
    SCOPED_BUF(before);
    SCOPED_BUF(after);
    put_role_and_path(s, &before);
    struct schema_wait w;
    schema_wait_begin(&w, s->router, s->txn, settings_values(s)->lock_timeout_ms);
    w.session = s->id;
    const struct plan_dep *deps;
    int ndeps = plan_deps(p, &deps);
    table_users_queue(&w, deps, ndeps);
    while (st == NULL && blockers.njobs > 0) {
        schema_wait_behind(&w, &blockers);
        st = schema_wait_pause(f, &w, LOOK_AGAIN_MS);
        if (st == NULL) {
            st = look(s, p, &w, &blockers);
        }
    }
    schema_wait_end(&w);
    TRY(st);
    TRY(identity_renew(f, s, p)); /* a privilege may have been revoked during the wait */
    put_role_and_path(s, &after);
    if (!slice_eq(buf_slice(&before), buf_slice(&after))) {
        return status_new(MOVED, "the role or the search path of the statement has been changed");
    }
    struct catalog *c = session_catalog(s); /* The functions of keys see the plan's own catalog. */
    bool is_old = plan_is_valid(p, c) && !plan_is_reusable(p, c);
    catalog_unref(c);
    return is_old ? status_new(MOVED, "a table of the statement has been changed")
                  : identity_may_run(f, s, p);
}
