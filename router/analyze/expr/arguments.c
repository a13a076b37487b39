/* What EXECUTE gives and PREPARE declares: expressions without columns, and names of types. */
#include "analyze/analyze.h"
#include "analyze/execute_right.h"

static struct status *not_coercible(struct analyzer *z, int i, const struct expr *e, type_oid to)
{
    return at(z,
              status_hint(status_sql(INVALID, "42804",
                                     "parameter $%d of type %s cannot be coerced to the expected "
                                     "type %s",
                                     i + 1, type_text(z, e->type, -1), type_text(z, to, -1)),
                          "You will need to rewrite or cast the expression."),
              e->location);
}

struct caller {
    const struct exec *x;
    struct fiber *f;
};

static struct status *call(void *ctx, const struct func_def *fn, const struct datum *args,
                           int nargs, struct arena *a, struct datum *out)
{
    const struct exec *x = ((struct caller *)ctx)->x;
    return env_call(&x->env, fn, args, nargs, a, out);
}

static uint64_t draw(void *ctx)
{
    return loop_random(fiber_loop(((struct caller *)ctx)->f));
}

struct status *plan_constant(struct fiber *f, const struct exec *x, const struct expr *e,
                             struct datum *out)
{
    struct caller who = {x, f};
    struct eval_ctx ctx = {.arena = x->arena,
                           .txn_now_us = x->txn_now_us,
                           .stmt_now_us = x->stmt_now_us,
                           .io = x->env.io,
                           .random = draw,
                           .session_call = call,
                           .ctx = &who};
    return expr_compute(&x->env, &ctx, e, out);
}

/* By the domain that PREPARE (or NULL) declares for the k-th parameter, if it does. */
static struct status *judge(struct analyzer *z, const PgQuery__Node *prepare, size_t k,
                            struct expr **io)
{
    type_oid type = 0, domain = 0;
    int32_t typmod = -1;
    if (prepare != NULL && k < prepare->prepare_stmt->n_argtypes) {
        PgQuery__TypeName name = *prepare->prepare_stmt->argtypes[k]->type_name;
        name.location = -1; /* it is in another text */
        TRY(typename_declared(z, &name, &type, &typmod, &domain));
    }
    if (domain == 0 || type != (*io)->type) {
        return NULL;
    }
    TRY(coerce(z, *io, type, typmod, CAST_ASSIGNMENT, io));
    return domain_coerce(z, *io, domain, io);
}

struct status *plan_arguments(struct fiber *f, const struct exec *x, const struct parsed *p,
                              const void *execute, const void *prepare, const type_oid *types,
                              struct datum *out)
{
    const PgQuery__ExecuteStmt *s = ((const PgQuery__Node *)execute)->execute_stmt;
    struct query *q = ARENA_NEW(x->arena, struct query);
    q->arena = x->arena;
    struct analyzer z = {.q = q,
                         .a = x->arena,
                         .f = f,
                         .env = &x->env,
                         .sql = (const char *)parsed_sql(p).data,
                         .params_fixed = true};
    for (size_t k = 0; k < s->n_params; k++) {
        struct scope *sc = scope_new(&z, NULL);
        sc->place = sc->srf_place = "EXECUTE parameters";
        struct expr *e, *cast;
        TRY(analyze_expr(&z, sc, s->params[k], &e));
        if (q->nsubplans > 0) {
            return status_sql(UNSUPPORTED, "0A000", "cannot use subquery in EXECUTE parameter");
        }
        struct status *st = coerce(&z, e, types[k], -1, CAST_ASSIGNMENT, &cast);
        if (st != NULL && e->type != TYPE_UNKNOWN) {
            status_free(st);
            st = not_coercible(&z, (int)k, e, types[k]);
        }
        TRY(st);
        TRY(judge(&z, prepare, k, &cast));
        TRY(plan_constant(f, x, cast, &out[k]));
    }
    return NULL;
}

struct status *plan_declared(struct fiber *f, const struct plan_env *env, const struct parsed *p,
                             int i, struct arena *a, const type_oid **out, int *out_n)
{
    const PgQuery__PrepareStmt *s = ((const PgQuery__Node *)parsed_node(p, i))->prepare_stmt;
    struct query *q = ARENA_NEW(a, struct query);
    q->arena = a;
    struct analyzer z = {
        .q = q, .a = a, .f = f, .env = env, .sql = (const char *)parsed_sql(p).data};
    type_oid *types = ARENA_ARRAY(a, type_oid, s->n_argtypes + 1);
    for (size_t k = 0; k < s->n_argtypes; k++) {
        int32_t typmod;
        TRY(typename_resolve(&z, s->argtypes[k]->type_name, &types[k], &typmod));
        if (types[k] == TYPE_UNKNOWN) {
            types[k] = 0; /* its uses tell */
        }
    }
    *out = types;
    *out_n = (int)s->n_argtypes;
    return NULL;
}
