/* See key_element.h. */
#include "key_element.h"

struct status *key_element_column(struct fiber *f, const struct plan_env *env, struct arena *a,
                                  const Sherd__V1__TableDesc *t, const PgQuery__Node *expr,
                                  const char *what, struct plain_element *out)
{
    const PgQuery__Node *bare = expr;
    *out = (struct plain_element){0};
    while (bare->node_case == PG_QUERY__NODE__NODE_COLLATE_CLAUSE) {
        bare = bare->collate_clause->arg;
    }
    bool is_cast = bare->node_case == PG_QUERY__NODE__NODE_TYPE_CAST;
    if (!is_cast && bare->node_case != PG_QUERY__NODE__NODE_COLUMN_REF) {
        return NULL;
    }
    struct expr *e = NULL;
    TRY(analyze_table_node(f, env, t, bare, what, a, &e));
    const Sherd__V1__ColumnDesc *c = e->kind == EXPR_COLUMN ? t->columns[e->index] : NULL;
    /* A cast to the column's own type does nothing, unless it drops a length or a domain. */
    if (c == NULL || table_is_hidden(t, c) ||
        (is_cast && (c->typmod >= 0 || c->domain != 0 || e->domain != 0))) {
        return NULL;
    }
    out->column = c;
    if (bare != expr) {
        out->collation = expr->collate_clause->collname;
        out->ncollation = expr->collate_clause->n_collname;
    }
    return NULL;
}
