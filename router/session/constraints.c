/*
 * Deferrable constraints of the session's transaction (exec/write/deferred.h): SET CONSTRAINTS, and the
 * judgement before the commit, which a replay repeats.
 */
#include "session_internal.h"

#include "ddl/table/constraints.h"
#include "session/routine/triggers.h"
#include "session/services.h"

#include "base/check.h"

#include <pg_query/pg_query.pb-c.h>

#define TRIES_MAX 30 /* while others change the schema beside it */

struct status *session_judge(struct fiber *f, struct session *s, enum deferred_when when)
{
    struct status *st = NULL;
    if (s->txn != NULL && when != JUDGE_STATEMENT) {
        TRY(session_fire_deferred(f, s, when));
    }
    if (s->txn == NULL || s->deferred.n == 0) {
        return NULL;
    }
    for (int i = 0; i < TRIES_MAX; i++) {
        struct catalog *c = session_catalog(s);
        struct exec x = {.txn = s->txn,
                         .arena = arena_create(0),
                         .deferred = &s->deferred,
                         .txn_now_us = s->txn_now_us,
                         .stmt_now_us = session_wall_us(s)};
        session_env(s, c, &x.env);
        st = deferred_judge(f, &x, when);
        arena_destroy(x.arena);
        catalog_unref(c);
        if (!status_is(st, STATUS_MOVED)) {
            return st;
        }
        status_free(st); /* an index was made beside it, or the like */
        TRY(meta_refresh(f, s->router->meta));
        st = status_new(CONFLICT, "could not serialize access: a table is being changed");
    }
    return st;
}

/* ---- SET CONSTRAINTS ---- */

struct setting {
    struct attempt run;
    const struct deferred_mode *modes;
    int n;
    struct replay_step *step; /* or NULL */
};

static struct status *set_modes(struct fiber *f, struct session *s,
                                const struct deferred_mode *modes, int n)
{
    for (int i = 0; i < n; i++) {
        deferred_set(&s->deferred, modes[i]);
    }
    return n > 0 && !modes[0].is_deferred ? session_judge(f, s, JUDGE_SET) : NULL;
}

static struct status *set_step(struct fiber *f, struct attempt *a)
{
    const struct setting *x = CONTAINER_OF(a, struct setting, run);
    TRY(session_need_txn(a->s, false, false));
    attempt_try(a, x->step);
    struct deferred_mark before = deferred_mark(&a->s->deferred);
    struct status *st = set_modes(f, a->s, x->modes, x->n);
    if (st != NULL) { /* what it has said does not hold */
        a->s->deferred.nmodes = before.modes;
    }
    return st;
}

struct status *constraints_statement(struct fiber *f, struct session *s, const void *node,
                                     struct sink *sink)
{
    const PgQuery__ConstraintsSetStmt *c = ((const PgQuery__Node *)node)->constraints_set_stmt;
    bool is_inner = s->inner.depth > 0;
    if (!session_in_txn(s) && !is_inner) {
        session_warn(s, "25P01", "SET CONSTRAINTS can only be used in transaction blocks");
    }
    struct arena *a = arena_create(0);
    struct catalog *catalog = session_catalog(s);
    struct plan_env env;
    session_env(s, catalog, &env);
    struct setting x = {.run = {.s = s, .step = set_step, .rungs = 1U << AGAIN_REPLAY}};
    struct deferred_mode *modes = NULL;
    struct status *st = constraints_named(&env, a, c, &modes, &x.n);
    catalog_unref(catalog);
    x.modes = modes;
    if (st == NULL && (s->state != STATE_ONE || is_inner)) {
        x.step = replay_constraints(s, modes, x.n);
        s->replay.under_way = is_inner ? s->replay.under_way : x.step;
        st = again_run(f, &x.run);
        s->replay.under_way = is_inner ? s->replay.under_way : NULL;
        if (st != NULL && x.step != NULL) {
            replay_failed(s, x.step, st);
        }
    }
    arena_destroy(a);
    TRY(st);
    return sink->complete(f, sink, "SET CONSTRAINTS");
}

/* ---- in a replay ---- */

struct status *constraints_again(struct fiber *f, struct session *s, struct replay_step *x)
{
    ASSERT(x->kind == REPLAY_CONSTRAINTS);
    struct setting again = {{.s = s, .step = set_step}, x->deferrals, x->ndeferrals, x};
    return again_run(f, &again.run);
}

void session_defer_keys(struct session *s)
{
    deferred_set(&s->deferred, (struct deferred_mode){.is_deferred = true, .spares_triggers = true});
}

bool session_has_deferred_triggers(const struct session *s)
{
    return s->deferred.events.n > 0;
}
