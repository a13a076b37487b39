/*
 * Expressions of descriptors (DEFAULT, CHECK, GENERATED) are kept as text. What others may rename
 * is not in it: a column stands without its table, a type by its oid. A column's name is, so
 * who renames one writes the text anew.
 */
#include "ddl.h"

#include "catalog/names.h"
#include "ddl/type/type.h"
#include "extension.h"
#include "router_internal.h"

struct settle {
    struct ddl *d;
    const char *table;     /* columns may be written with it before them */
    const char *from, *to; /* a column and its new name, or NULL */
};

static struct status *settle_node(ProtobufCMessage *m, void *ctx)
{
    struct settle *s = ctx;
    extension_settle(s->d, m);
    if (m->descriptor == &pg_query__type_name__descriptor) {
        return type_settle(s->d, (PgQuery__TypeName *)m);
    }
    TRY(type_settle_other(s->d, m));
    if (m->descriptor != &pg_query__column_ref__descriptor) {
        return NULL;
    }
    PgQuery__ColumnRef *c = (PgQuery__ColumnRef *)m;
    size_t n = c->n_fields;
    if (n > 1 && c->fields[n - 1]->node_case == PG_QUERY__NODE__NODE_A_STAR) {
        if (s->from != NULL && strcmp(s->from, s->table) == 0) { /* the table is renamed */
            c->fields[n - 2]->string->sval = arena_strdup(s->d->a, s->to);
        }
        return NULL;
    }
    if (n > 1 && strcmp(node_str(c->fields[n - 2]), s->table) == 0) {
        c->fields += n - 1;
        c->n_fields = 1;
    }
    if (c->n_fields == 1 && s->from != NULL && strcmp(node_str(c->fields[0]), s->from) == 0) {
        c->fields[0]->string->sval = arena_strdup(s->d->a, s->to);
    }
    return NULL;
}

struct status *expr_text(struct ddl *d, const char *table, PgQuery__Node *expr, char **out)
{
    struct settle s = {.d = d, .table = table};
    TRY(tree_each(&expr->base, settle_node, &s));
    return deparse_expr(d, expr, out);
}

struct status *expr_text_renamed(struct ddl *d, const char *table, const char *sql,
                                 const char *from, const char *to, char **out)
{
    struct parsed *p;
    struct settle s = {.d = d, .table = table, .from = from, .to = to};
    TRY(parse_sql(d->f, slice_str(arena_printf(d->a, "SELECT %s", sql)), &p));
    PgQuery__Node *n = (PgQuery__Node *)(uintptr_t)parsed_node(p, 0);
    struct status *st = tree_each(&n->base, settle_node, &s);
    if (st == NULL) {
        st = deparse_expr(d, n->select_stmt->target_list[0]->res_target->val, out);
    }
    parsed_free(p);
    return st;
}
