/*
 * An aggregate that is given by expressions, as CREATE AGGREGATE defines one: a step that makes the
 * next state of the state and a row's arguments, and a last one that makes the result of the state.
 *
 * The expressions may call users' functions, so such an aggregate runs on the router only. It has no
 * partial states.
 */
#ifndef SQL_AGG_STEPS_H
#define SQL_AGG_STEPS_H

#include "sql/expr.h"

enum { AGG_STEPS_ARGS_MAX = 8 };

struct agg_steps {
    struct agg_ops ops; /* what func_def.agg points at */
    /* Column 0 is the state, and the arguments follow. The last expression sees them as NULL. */
    const struct expr *step, *final;
    int nargs;
    type_oid types[1 + AGG_STEPS_ARGS_MAX];
    struct datum initial;
    /* The step function is STRICT. Rows with a NULL argument are skipped, and without an initial value
     * the first argument of the first other row becomes the state. */
    bool is_strict;
};

/* Sets `ops`, and leaves the rest to the caller. */
struct agg_steps *agg_steps_create(struct arena *a);

/* agg_state() for any aggregate. The state keeps a pointer to `ctx`, which may be NULL for a built-in
 * aggregate. */
void *agg_state_in(struct arena *a, const struct eval_ctx *ctx, const struct agg_call *call);

#endif
