/* Parts of CREATE INDEX: expressions, WHERE and INCLUDE. An expression becomes a virtual column of
 * the table (plan/index_use.h). */
#include "ddl/table/alter.h"

#include "analyze/analyze.h"
#include "analyze/execute_right.h"
#include "ddl/literals.h"
#include "ddl/type/collations.h"
#include "ddl/type/type.h"
#include "index_routines.h"
#include "router_internal.h"
#include "sql/sql_json.h"

static struct status *analyze_part(struct ddl *d, const Sherd__V1__TableDesc *t, PgQuery__Node *n,
                                   const char *what, char **out_sql, struct expr **out)
{
    TRY(analyze_table_node(d->f, &d->x->env, t, n, what, d->a, out));
    json_make_immutable(out);
    bool is_immutable = false;
    TRY(key_is_immutable(d, t, n, *out, &is_immutable));
    if (!is_immutable) {
        return status_sql(INVALID, "42P17", "functions in %s must be marked IMMUTABLE", what);
    }
    TRY(execute_check_constants(&d->x->env, *out));
    TRY(key_bind_casts(d, t, &n));
    TRY(expr_text(d, t->name, n, out_sql));
    TRY(literals_fix(d, t, (*out)->type, out_sql));
    return index_routines_check(d, t, n, *out_sql);
}

static bool is_same_text(const char *a, const char *b)
{
    return a != NULL && b != NULL && strcmp(a, b) == 0;
}

struct status *index_expression(struct ddl *d, Sherd__V1__TableDesc *t, PgQuery__Node *n,
                                const Sherd__V1__ColumnDesc **out)
{
    struct expr *e;
    char *sql;
    const char *name = column_name(n); /* before the names of types in n become ids */
    TRY(analyze_part(d, t, n, "index expression", &sql, &e));
    if (e->type == TYPE_UNKNOWN || e->type == TYPE_RECORD) {
        return status_sql(INVALID, "42P16", "column \"%s\" has pseudo-type %s",
                          n->node_case == PG_QUERY__NODE__NODE_ROW_EXPR ? "row" : "expr",
                          type_find(e->type)->name);
    }
    Sherd__V1__ColumnDesc *c = NULL;
    for (size_t i = 0; i < t->n_columns; i++) { /* that expression, or one that no index has now */
        Sherd__V1__ColumnDesc *old = t->columns[i];
        bool is_same =
            is_same_text(old->generated_sql, sql) && old->unicode_text && old->compares_by_operator;
        if (old->is_virtual && (is_same || !index_has_expr(t, (uint32_t)i))) {
            c = old;
            break;
        }
    }
    c = c != NULL ? c : add_column(d, t);
    c->name = arena_strdup(d->a, strcmp(name, "?column?") != 0 ? name : "expr");
    c->generated_sql = sql;
    c->unicode_text = true;
    c->compares_by_operator = true;
    c->type = e->type;
    c->typmod = e->typmod;
    c->collation = collation_over(d, t, e);
    c->is_virtual = true;
    c->dropped = true; /* for everybody who does not ask for virtual ones */
    c->attnum = 0;
    *out = c;
    return NULL;
}

char *index_names(struct ddl *d, const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix)
{
    size_t n = ix->n_columns + ix->n_included;
    const char **names = ARENA_ARRAY(d->a, const char *, n + 1);
    struct buf b = {0};
    for (size_t i = 0; i < n; i++) {
        uint32_t o = i < ix->n_columns ? ix->columns[i]->ordinal : ix->included[i - ix->n_columns];
        const char *base = t->columns[o]->name;
        names[i] = base;
        for (size_t k = 0, number = 0; k < i; k++) { /* another one of that name: "expr1" */
            if (strcmp(names[k], names[i]) == 0) {
                names[i] = arena_printf(d->a, "%s%zu", base, ++number);
                k = (size_t)-1;
            }
        }
        buf_printf(&b, "%s%s", i > 0 ? "_" : "", names[i]);
    }
    char *text = arena_strndup(d->a, b.data, b.len);
    buf_deinit(&b);
    return text;
}

struct status *index_predicate(struct ddl *d, const Sherd__V1__TableDesc *t, PgQuery__Node *n,
                               Sherd__V1__IndexDesc *ix)
{
    struct expr *e;
    char *sql;
    if (n == NULL) {
        return NULL;
    }
    TRY(analyze_part(d, t, n, "index predicate", &sql, &e));
    if (e->type != TYPE_BOOL) {
        return status_sql(INVALID, "42804", "argument of WHERE must be type boolean, not type %s",
                          type_shown(d->a, d->x->env.io, e->type, -1));
    }
    ix->where_sql = sql;
    ix->unicode_text = true;
    ix->compares_by_operator = true;
    return NULL;
}

struct status *index_including(struct ddl *d, const Sherd__V1__TableDesc *t, size_t n,
                               PgQuery__Node **columns, Sherd__V1__IndexDesc *ix)
{
    uint32_t *ordinals = ARENA_ARRAY(d->a, uint32_t, n + 1);
    for (size_t i = 0; i < n; i++) {
        const PgQuery__Node *c = columns[i];
        bool is_elem = c->node_case == PG_QUERY__NODE__NODE_INDEX_ELEM;
        const char *name = is_elem ? c->index_elem->name : node_str(c);
        if (is_elem && c->index_elem->expr != NULL) {
            return status_new(UNSUPPORTED, "expressions are not supported in included columns");
        }
        const Sherd__V1__ColumnDesc *col = find_column(t, name);
        if (col == NULL) {
            return status_sql(NOT_FOUND, "42703", "column \"%s\" does not exist", name);
        }
        ordinals[i] = col->ordinal;
    }
    ix->included = ordinals;
    ix->n_included = n;
    return NULL;
}
