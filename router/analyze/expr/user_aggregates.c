/* Users' aggregates: their functions become the expressions of a struct agg_steps. */
#include "user_operators.h"

#include "analyze/parse/trace.h"
#include "analyze/view.h"
#include "catalog/collation.h"
#include "catalog/routine_uses.h"
#include "collate.h"
#include "row_address_order.h"
#include "sql/agg_steps.h"

static struct status *bind_state_type(const struct analyzer *z, const struct routine *r,
                                      type_oid *io_type)
{
    type_oid declared[AGG_STEPS_ARGS_MAX];
    type_oid bound[AGG_STEPS_ARGS_MAX];
    if (!type_is_polymorphic(*io_type)) {
        return NULL;
    }
    for (int i = 0; i < r->ninputs; i++) {
        declared[i] = r->desc->params[r->inputs[i]]->type;
        bound[i] = r->params[r->inputs[i]].type;
    }
    return signature_bind(z->env->io, &(struct signature){declared, r->ninputs}, bound, *io_type,
                          io_type);
}

/* A state of a domain is held as the domain's base type. */
static type_oid base_type(const struct catalog *c, type_oid type)
{
    const Sherd__V1__TypeDesc *t = type_is_user(type) && type_user_kind(type) == USER_DOMAIN
                                       ? catalog_type_by_id(c, type_user_id(type))
                                       : NULL;
    return t != NULL ? t->base_type : type;
}

static bool is_strict(const struct catalog *c, uint32_t function)
{
    const Sherd__V1__RoutineDesc *d = catalog_routine_by_id(c, function);
    return d != NULL ? d->is_strict : func_by_id(function)->is_strict;
}

/* The call of the function with the first `nargs` columns, which are the vars of a query of their
 * own. They have the collation of the aggregate's input. Without a function it is the state itself. */
static struct status *call_over_columns(const struct analyzer *around, uint32_t collation,
                                        const struct agg_steps *steps, uint32_t function, int nargs,
                                        type_oid type, const struct expr **out)
{
    struct plan_env env = *around->env;
    struct analyzer z = {.q = ARENA_NEW(around->a, struct query),
                         .a = around->a,
                         .f = around->f,
                         .env = &env,
                         .params_fixed = true};
    struct expr **args = ARENA_ARRAY(z.a, struct expr *, nargs);
    env.trace = NULL;
    env.literals = NULL;
    z.q->arena = z.a;
    for (int i = 0; i < nargs; i++) {
        int var = query_var(z.q, "?", steps->types[i], -1);
        if (collation != 0 && type_collation(steps->types[i]) != 0) {
            z.q->vars[var].collation = collation;
        }
        args[i] = query_column(z.q, var);
    }
    /* In PostgreSQL the input's collation overrules that of a parameter's domain. */
    const Sherd__V1__RoutineDesc *code = catalog_routine_by_id(env.catalog, function);
    for (size_t i = 0; code != NULL && collation != 0 && i < code->n_params; i++) {
        TRY(collation_may_enter(&z, collation | EXPR_COLLATE_EXPLICIT, code->params[i]->domain));
    }
    struct expr *e = args[0];
    if (function != 0) {
        TRY(function_apply(&z, function, nargs, args, -1, &e));
    }
    TRY(coerce(&z, e, type, -1, CAST_IMPLICIT, &e));
    *out = e;
    return NULL;
}

/* The moving-aggregate functions are an optimization, and are not used: a frame whose start moves is
 * aggregated anew. */
static struct status *bind_steps(struct analyzer *z, struct routine *r, struct expr *const *args)
{
    const Sherd__V1__AggregateStage *stage = r->desc->aggregate->plain;
    struct agg_steps *steps = agg_steps_create(z->a);
    int all = 1 + r->ninputs;
    uint32_t collation = 0;
    steps->nargs = r->ninputs;
    steps->types[0] = base_type(z->env->catalog, stage->state_type);
    TRY(bind_state_type(z, r, &steps->types[0]));
    for (int i = 0; i < r->ninputs; i++) {
        steps->types[1 + i] = r->params[r->inputs[i]].type;
        collation = collation_stronger(collation, collation_of(z->q, args[i]));
    }
    TRY(collation_outside_key(z, collation, "a user's aggregate"));
    TRY(call_over_columns(z, collation, steps, stage->step_id, all, steps->types[0], &steps->step));
    TRY(call_over_columns(z, collation, steps, stage->final_id, stage->final_extra ? all : 1,
                          r->result.type, &steps->final));
    steps->is_strict = is_strict(z->env->catalog, stage->step_id);
    steps->initial = DATUM_NULL;
    if (stage->has_initial) {
        TRY(type_input(z->a, stored_literal_io(z->env, z->a, z->env->io, steps->types[0]),
                       steps->types[0], -1, arena_copy(z->a, slice_str(stage->initial)),
                       &steps->initial));
    }
    routine_uses_call(z->env, r->desc);
    r->func.class = FUNC_AGGREGATE;
    r->func.agg = &steps->ops;
    return NULL;
}

struct status *analyze_user_aggregate(struct analyzer *z, struct scope *sc,
                                      const PgQuery__FuncCall *fc, const struct call_args *c,
                                      const struct routine_match *m, const int *outer,
                                      struct expr **out)
{
    struct routine *r = NULL;
    struct expr **args = NULL;
    if (fc->agg_within_group) {
        return at(z,
                  status_sql(INVALID, "42809",
                             "%s is not an ordered-set aggregate, so it cannot have WITHIN GROUP",
                             c->name),
                  fc->location);
    }
    if (c->n == 0 && !fc->agg_star) {
        return at(z,
                  status_sql(INVALID, "42809",
                             "%s(*) must be used to call a parameterless aggregate function",
                             c->name),
                  fc->location);
    }
    if (c->has_names) {
        return unsupported(z, fc->location, "named arguments of an aggregate");
    }
    TRY(routine_arguments(z, c, m, &r, &args));
    TRY(bind_steps(z, r, args));
    const struct func_def *step = func_by_id(r->desc->aggregate->plain->step_id);
    for (int i = 0; step != NULL && i < r->ninputs; i++) {
        args[i] = ctid_ordered_argument(z, args[i], step);
    }
    trace_call(z, fc, &r->func, c->n, c->args, m->is_packed ? c->args : args);
    if (routine_token(c->schema) == 0) {
        note_binding(z, (struct literal){.location = fc->location, .routine = m->desc->id});
    }
    return fc->over != NULL
               ? window_call(z, sc, fc, &r->func, r->result.type, r->ninputs, args, out)
               : aggregate_call(z, sc, fc, &r->func, r->result.type, r->ninputs, args,
                                m->is_packed ? args : c->args, outer, out);
}
