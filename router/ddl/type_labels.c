/*
 * ALTER TYPE ... RENAME VALUE in the texts of the catalog: defaults, checks, generated columns and
 * views say a label by its name.
 *
 * Which literals mean the type is told by analysing the text once more, with the old names: each
 * literal that becomes a value of a user's type is noted (plan_env.literals). Those of the type are
 * written anew with the new name.
 */
#include "type.h"

#include "alter.h"
#include "literals.h"
#include "router_internal.h"
#include "system_internal.h"

struct labels {
    struct ddl *d;
    const Sherd__V1__TypeDesc *old, *fresh;
    type_oid oid;
};

static bool put_fresh(void *ctx, type_oid type, int64_t id, struct buf *out)
{
    const Sherd__V1__TypeDesc *t = ((const struct labels *)ctx)->fresh;
    (void)type;
    for (size_t i = 0; i < t->n_labels; i++) {
        if (t->labels[i]->number == id) {
            buf_put_slice(out, slice_str(t->labels[i]->name));
            return true;
        }
    }
    return false;
}

/* The literal's text with the new name; NULL: it stays. */
static struct status *renamed(void *ctx, const struct literal *x, const char **out)
{
    struct labels *l = ctx;
    static const struct type_names names = {.put = put_fresh};
    struct ddl *d = l->d;
    struct datum v;
    *out = NULL;
    if (x->type != l->oid && type_element(x->type) != l->oid) {
        return NULL;
    }
    TRY(type_input(d->a, d->x->env.io, x->type, -1, x->text, &v));
    struct type_io io = {.names = &names, .names_ctx = l};
    struct buf b = {0};
    type_output(&io, x->type, &v, &b);
    if (!slice_eq(buf_slice(&b), x->text)) {
        *out = quote_literal(d->a, arena_strndup(d->a, b.data, b.len));
    }
    buf_deinit(&b);
    return NULL;
}

static struct status *rename_in_expr(struct labels *l, const Sherd__V1__TableDesc *t, type_oid type,
                                     char **io_sql)
{
    struct ddl *d = l->d;
    struct literals found = {.a = d->a};
    struct expr *e;
    if (*io_sql == NULL || (*io_sql)[0] == '\0') {
        return NULL;
    }
    struct plan_env env = d->x->env;
    env.literals = &found;
    TRY(analyze_table_expr(d->f, &env, t, *io_sql, d->a, &e));
    if (e->kind == EXPR_CONST && e->type == TYPE_UNKNOWN && !e->value.is_null) {
        literal_note(&found, e, type); /* a default that is a literal alone */
    }
    return literals_rewrite(d, &found, (int)strlen("SELECT "), renamed, l, io_sql);
}

static struct status *rename_in_view(struct labels *l, Sherd__V1__TableDesc *t)
{
    struct ddl *d = l->d;
    struct literals found = {.a = d->a};
    struct plan_env env = d->x->env;
    struct parsed *p;
    struct plan *plan = NULL;
    env.literals = &found;
    env.view = t;
    env.is_definition = true;
    TRY(parse_sql(d->f, slice_str(t->view_sql), &p));
    struct status *st = plan_statement(d->f, &env, p, 0, NULL, 0, &plan);
    parsed_free(p);
    plan_unref(plan);
    TRY(st);
    return literals_rewrite(d, &found, 0, renamed, l, &t->view_sql);
}

struct status *type_rename_label(struct ddl *d, const Sherd__V1__TypeDesc *old,
                                 const Sherd__V1__TypeDesc *fresh)
{
    struct labels l = {d, old, fresh, type_desc_oid(old)};
    int n;
    const Sherd__V1__TableDesc **tables = type_tables(d, old, false, &n);
    for (int i = 0; i < n; i++) {
        Sherd__V1__TableDesc *t;
        TRY(copy_table(d, tables[i], &t));
        if (t->view_sql[0] != '\0') {
            TRY(rename_in_view(&l, t));
        }
        for (size_t k = 0; k < t->n_columns; k++) {
            Sherd__V1__ColumnDesc *c = t->columns[k];
            if (!c->dropped || index_has_expr(t, c->ordinal)) {
                TRY(rename_in_expr(&l, tables[i], c->type, &c->default_sql));
                TRY(rename_in_expr(&l, tables[i], c->type, &c->generated_sql));
            }
        }
        for (size_t k = 0; k < t->n_constraints; k++) {
            TRY(rename_in_expr(&l, tables[i], TYPE_BOOL, &t->constraints[k]->check_sql));
        }
        for (size_t k = 0; k < t->n_indexes; k++) {
            TRY(rename_in_expr(&l, tables[i], TYPE_BOOL, &t->indexes[k]->where_sql));
        }
        ddl_raise_version(d, t);
        ddl_compare(d, key_id4(d, "table/", t->id));
        ddl_put(d, key_id4(d, "table/", t->id), t);
    }
    return NULL;
}
