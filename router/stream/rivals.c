/* See rivals.h. */
#include "rivals.h"

#include "analyze/analyze.h"
#include "catalog/permitted.h"
#include "sql/operator_impl.h"

struct rivals {
    const Sherd__V1__IndexDesc *ix;
    const struct permitted *conflicts;
    struct batch *pair; /* the columns of the index, of one row and then of the other */
    struct arena *scratch;
};

struct status *rivals_prepare(struct fiber *f, const struct plan_env *env,
                              const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                              struct arena *a, struct rivals **out)
{
    struct query q = {.arena = a};
    struct analyzer z = {.q = &q, .a = a, .f = f, .env = env};
    int n = (int)ix->n_columns;
    uint32_t *types = ARENA_ARRAY(a, uint32_t, 2 * ix->n_columns);
    struct rivals *r = ARENA_NEW(a, struct rivals);
    *r = (struct rivals){.ix = ix, .scratch = op_arena(a)};
    for (int i = 0; i < 2 * n; i++) {
        types[i] = t->columns[ix->columns[i % n]->ordinal]->type;
        query_var(&q, "key", types[i], -1);
    }
    struct expr *conflicts = NULL;
    for (int i = 0; i < n; i++) {
        const char *op = ix->columns[i]->exclude_op;
        if (strcmp(op, "=") != 0) {
            struct expr *test = NULL;
            TRY(make_op(&z, op, query_column(&q, i), query_column(&q, n + i), -1, &test));
            conflicts = expr_and(a, conflicts, test);
        }
    }
    TRY(expr_permit(env, conflicts, &r->conflicts));
    r->pair = batch_create(a, 2 * n, types, 1);
    r->pair->nrows = 1;
    *out = r;
    return NULL;
}

struct status *rivals_conflict(struct rivals *r, struct datum *row, struct datum *other, bool *out)
{
    struct eval_ctx ctx = {.arena = r->scratch};
    struct datum result;
    for (size_t i = 0; i < r->ix->n_columns; i++) {
        r->pair->cols[i] = &row[r->ix->columns[i]->ordinal];
        r->pair->cols[r->ix->n_columns + i] = &other[r->ix->columns[i]->ordinal];
    }
    arena_reset(r->scratch);
    TRY(permitted_eval(&ctx, r->conflicts, r->pair, NULL, 1, &result));
    *out = !result.is_null && result.i != 0;
    return NULL;
}
