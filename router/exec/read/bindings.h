/*
 * A *binding* is one assignment of an outer row's values to slots, or one step of a recursion. Each
 * has a higher number than all before it. A shared result (plan/shared_results.h) is valid as long as
 * the highest number among the bindings that it uses stays the same. Two outer rows with equal values
 * are two bindings, and get a result each, as in PostgreSQL.
 */
#ifndef ROUTER_EXEC_BINDINGS_H
#define ROUTER_EXEC_BINDINGS_H

#include "exec/exec.h"

static inline uint64_t binding_new(struct run *r)
{
    return ++r->last_binding;
}

static inline void slot_bind(struct run *r, int slot, struct datum value, uint64_t binding)
{
    r->params[r->plan->q->nparams + slot] = value;
    r->bindings[slot] = binding;
}

/* The highest binding of these vars, which must have slots. 0 if there are none. */
static inline uint64_t binding_of_vars(const struct run *r, int n, const int *vars)
{
    uint64_t highest = 0;
    for (int i = 0; i < n; i++) {
        uint64_t binding = r->bindings[r->plan->q->vars[vars[i]].slot];
        highest = binding > highest ? binding : highest;
    }
    return highest;
}

/* The highest binding of the slots that e reads. 0 if there are none. */
static inline uint64_t binding_of_expr(const struct run *r, const struct expr *e)
{
    int slot = e->kind == EXPR_PARAM ? e->index - r->plan->q->nparams : -1;
    uint64_t highest = slot >= 0 ? r->bindings[slot] : 0;
    for (int i = 0; i < e->nargs; i++) {
        uint64_t binding = binding_of_expr(r, e->args[i]);
        highest = binding > highest ? binding : highest;
    }
    return highest;
}

static inline uint64_t *binding_of_work(const struct run *r, int work)
{
    return &r->bindings[r->plan->q->nslots + work];
}

#endif
