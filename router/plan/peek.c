/* See peek.h. */
#include "peek.h"

#include "analyze/analyze_limits.h"
#include "catalog/permitted.h"
#include "estimate.h"

/* The session functions that only read the session's own memory. */
static bool tells_of_session(const struct func_def *f)
{
    static const char *const names[] = {"current_setting", "current_user", "current_role",
                                        "session_user",    "user",         "current_database"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (strcmp(f->name, names[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* is_run: the parameters and the session of an execution are at hand. */
static bool is_computable(const struct expr *e, bool is_run)
{
    if (e->kind == EXPR_COLUMN || e->kind == EXPR_SUBPLAN || e->kind == EXPR_DOMAIN ||
        e->kind == EXPR_VALUE || e->kind == EXPR_ONCE || (e->kind == EXPR_PARAM && !is_run)) {
        return false;
    }
    const struct func_def *f = e->func;
    if (f != NULL &&
        (f->class != FUNC_SCALAR || f->routine_id != 0 || f->volatility == FUNC_VOLATILE ||
         (f->needs_session && !(is_run && tells_of_session(f))))) {
        return false;
    }
    for (int i = 0; i < e->nargs; i++) {
        if (!is_computable(e->args[i], is_run)) {
            return false;
        }
    }
    return true;
}

/* Leaves out the checks of a domain, and the SELECT of `(SELECT current_setting('a'))`. */
static struct expr *unwrapped(void *planner, const struct expr *e)
{
    struct planner *p = planner;
    struct expr *inner = e->kind == EXPR_DOMAIN ? e->args[0] : NULL;
    if (e->kind == EXPR_SUBPLAN && e->subkind == SUBPLAN_SCALAR && e->nargs == 0) {
        const struct subplan *sub = p->q->subplans[e->index];
        const struct rel *r = sub->rel;
        bool is_value = r->kind == REL_PROJECT && r->left->kind == REL_ONE && r->nexprs == 1 &&
                        r->vars[0] == sub->outs[0];
        inner = is_value ? r->exprs[0] : NULL;
    }
    if (inner == NULL || inner->type != e->type || expr_has_kind(inner, EXPR_COLUMN)) {
        return NULL;
    }
    return expr_map(p->estimates->a, inner, unwrapped, p);
}

static struct status *ask_session(void *env, const struct func_def *f, const struct datum *args,
                                  int nargs, struct arena *a, struct datum *out)
{
    return env_call(env, f, args, nargs, a, out);
}

/* The value is in the estimates' arena. */
static bool compute(struct planner *p, const struct expr *e, struct datum *out)
{
    if (e->kind == EXPR_PARAM && p->values != NULL && e->index < p->nvalues) {
        *out = p->values[e->index];
        return true;
    }
    if (p->env->io == NULL) {
        return false;
    }
    struct type_io io = *p->env->io;
    io.reads_now = NULL; /* The plan will not hold that time. */
    io.notice = NULL;    /* The execution sends those. */
    struct eval_ctx ctx = {.arena = arena_create(FOLDED_BYTES_MAX),
                           .io = &io,
                           .params = p->values,
                           .nparams = p->nvalues,
                           .txn_now_us = io.now_us,
                           .stmt_now_us = io.now_us,
                           .session_call = ask_session,
                           .ctx = (void *)(uintptr_t)p->env};
    bool is_known = !status_consume(expr_compute(p->env, &ctx, e, out));
    if (is_known && !out->is_null) {
        *out = datum_copy(p->estimates->a, e->type, out);
    }
    arena_destroy(ctx.arena);
    return is_known;
}

static struct expr *as_constant(void *planner, const struct expr *e)
{
    struct planner *p = planner;
    struct datum value;
    if (e->kind == EXPR_CONST || !is_computable(e, p->values != NULL)) {
        return NULL;
    }
    if (!compute(p, e, &value)) {
        return (struct expr *)e;
    }
    estimate_classify(p, value.is_null); /* A NULL takes whole conditions out of a custom plan. */
    return expr_const(p->estimates->a, e->type, value);
}

struct expr *peek(struct planner *p, struct expr *e)
{
    struct arena *a = p->estimates->a;
    return needs_bind(e) ? expr_map(a, expr_map(a, e, unwrapped, p), as_constant, p) : e;
}

static bool has_varying_part(const struct expr *e)
{
    if (is_computable(e, true)) {
        return needs_bind(e);
    }
    for (int i = 0; i < e->nargs; i++) {
        if (has_varying_part(e->args[i])) {
            return true;
        }
    }
    return false;
}

bool peek_may_vary(struct planner *p, struct expr *e)
{
    return needs_bind(e) && has_varying_part(expr_map(p->estimates->a, e, unwrapped, p));
}
