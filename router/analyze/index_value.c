/* See index_value.h. */
#include "index_value.h"

#include "catalog/table.h"
#include "query.h"

struct status *inspect_index_value(struct fiber *f, const struct plan_env *env,
                                   const Sherd__V1__TableDesc *t, uint32_t ordinal, struct arena *a,
                                   struct expr **out)
{
    TRY(inspect_table_expr(f, env, t, t->columns[ordinal]->generated_sql, a, out));
    struct expr **predicates = ARENA_ARRAY(a, struct expr *, t->n_indexes);
    int n = 0;
    for (size_t i = 0; i < t->n_indexes; i++) { /* Indexes with one expression share its column. */
        const Sherd__V1__IndexDesc *ix = t->indexes[i];
        if (!index_has_column(ix, ordinal)) {
            continue;
        }
        if (!index_is_partial(ix)) {
            return NULL;
        }
        TRY(inspect_table_expr(f, env, t, ix->where_sql, a, &predicates[n++]));
    }
    struct expr *guarded = ARENA_NEW(a, struct expr);
    *guarded = (struct expr){.kind = EXPR_CASE,
                             .type = (*out)->type,
                             .typmod = (*out)->typmod,
                             .nargs = 2,
                             .args = ARENA_ARRAY(a, struct expr *, 2),
                             .location = -1};
    guarded->args[0] = n == 1 ? predicates[0] : expr_bool(a, EXPR_OR, n, predicates);
    guarded->args[1] = *out;
    *out = guarded;
    return NULL;
}
