/*
 * The FunctionCall message. It runs as the SELECT that calls the function, so it is planned once,
 * watched, tried again and replayed like any statement.
 */
#include "session/session_internal.h"

#include "base/scoped.h"
#include "session/bound_portals.h"

struct function_call {
    struct portal portal;
    const struct func_def *func;
    struct slice sql;
};

static struct status *call_plan(struct fiber *f, struct portal *p)
{
    const struct function_call *c = CONTAINER_OF(p, struct function_call, portal);
    struct parsed *parsed = NULL;
    struct plan *plan = NULL;
    struct status *st =
        session_plan(f, p->run.s, c->sql, &parsed, 0, c->func->args, c->func->nargs, &plan);
    parsed_free(parsed);
    TRY(st);
    plan_unref(p->plan);
    p->plan = plan;
    return NULL;
}

static struct status *call_run(struct fiber *f, struct session *s, struct function_call *c,
                               struct sink *sink)
{
    TRY(advisory_check(f, s));
    session_statement_comes(s, MOVE_ONE);
    if (session_is_failed(s)) {
        return execute_failed_block();
    }
    TRY(bound_portals_open(f, s, NULL));
    struct watch w;
    watch_begin(s, &w, c->sql);
    struct status *st = call_plan(f, &c->portal);
    /* A position is not one in a text of the client. */
    TRY(watch_end(s, st != NULL ? status_at(st, 0)
                                                      : portal_run_all(f, &c->portal, sink)));
    return session_end_implicit(f, s);
}

struct status *session_call_function(struct fiber *f, struct session *s,
                                     const struct func_def *func, const struct datum *args,
                                     struct sink *sink)
{
    SCOPED_BUF(sql);
    buf_printf(&sql, "SELECT pg_catalog.\"%s\"(", func->name);
    for (int i = 0; i < func->nargs; i++) {
        buf_printf(&sql, "%s$%d", i > 0 ? ", " : "", i + 1);
    }
    buf_printf(&sql, ")");
    struct function_call c = {.func = func, .sql = buf_slice(&sql)};
    portal_init(&c.portal, s, NULL, args, func->nargs);
    c.portal.replan = call_plan;
    meta_catch_up(s->router->meta);
    execute_enter(f, s, sink);
    execute_shows(s, sql.data, sql.len);
    struct status *st = execute_leave(f, s, call_run(f, s, &c, sink));
    s->text = slice_make(NULL, 0);
    return st;
}
