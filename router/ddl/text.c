/*
 * Expressions of descriptors (DEFAULT, CHECK, GENERATED) are kept as text. What others may rename
 * is not in it: a column stands without its table, a type by its oid. A column's name is, so
 * who renames one writes the text anew.
 */
#include "ddl.h"

#include "analyze/refused.h"
#include "analyze/routine/triggers.h"
#include "binding.h"
#include "catalog/definition.h"
#include "catalog/names.h"
#include "ddl/table/alter.h"
#include "ddl/type/type.h"
#include "extension.h"
#include "router_internal.h"

struct settle {
    struct ddl *d;
    const char *table;     /* columns may be written with it before them */
    const char *from, *to; /* a column and its new name, or NULL */
    const Sherd__V1__TableDesc *row; /* whose whole row is written as row_name; or NULL */
    const char *row_name;
    bool needs_star; /* a column has that name too */
    bool is_trigger; /* columns are written as old.x and new.x */
    bool is_stored;  /* The text is not new, so nothing in it is refused. */
};

static void name_row(const struct settle *s, PgQuery__ColumnRef *c)
{
    PgQuery__Node **fields = ARENA_ARRAY(s->d->a, PgQuery__Node *, 2);
    fields[0] = name_node(s->d, s->row_name);
    fields[1] = ARENA_NEW(s->d->a, PgQuery__Node);
    pg_query__node__init(fields[1]);
    fields[1]->node_case = PG_QUERY__NODE__NODE_A_STAR;
    fields[1]->a_star = ARENA_NEW(s->d->a, PgQuery__AStar);
    pg_query__a__star__init(fields[1]->a_star);
    c->fields = fields;
    c->n_fields = s->needs_star ? 2 : 1;
}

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
    if (s->is_trigger) {
        if (n > 1 && s->from != NULL && strcmp(node_str(c->fields[1]), s->from) == 0) {
            c->fields[1]->string->sval = arena_strdup(s->d->a, s->to);
        }
        return NULL;
    }
    if (n > 1 && c->fields[n - 1]->node_case == PG_QUERY__NODE__NODE_A_STAR) {
        if (s->row != NULL) {
            c->fields[n - 2]->string->sval = arena_strdup(s->d->a, s->row_name);
        }
        return NULL;
    }
    if (n > 1 && strcmp(node_str(c->fields[n - 2]), s->table) == 0) {
        c->fields += n - 1;
        c->n_fields = 1;
    }
    if (n == 1 && s->row != NULL && strcmp(node_str(c->fields[0]), s->table) == 0 &&
        find_column(s->row, s->table) == NULL) {
        name_row(s, c);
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

static struct status *rewrite_text(struct settle s, struct status *(*rewrite)(ProtobufCMessage *, void *),
                                   const char *sql, char **out)
{
    struct ddl *d = s.d;
    struct parsed *p;
    TRY(parse_sql(d->f, slice_str(arena_printf(d->a, "SELECT %s", sql)), &p));
    PgQuery__Node *n = (PgQuery__Node *)(uintptr_t)parsed_node(p, 0);
    struct status *st = tree_each(&n->base, rewrite, &s);
    if (st == NULL) {
        st = deparse_expr(d, n->select_stmt->target_list[0]->res_target->val, out);
    }
    parsed_free(p);
    return st;
}

static struct status *settle_text(struct settle s, const char *sql, char **out)
{
    return rewrite_text(s, settle_node, sql, out);
}

struct status *expr_text_renamed(struct ddl *d, const char *table, const char *sql,
                                 const char *from, const char *to, char **out)
{
    return settle_text((struct settle){.d = d, .table = table, .from = from, .to = to}, sql, out);
}

/* ---- stars in ROW() ---- */

static PgQuery__Node *column_node(const struct settle *s, PgQuery__Node *row, const char *name)
{
    PgQuery__Node *n = ARENA_NEW(s->d->a, PgQuery__Node);
    pg_query__node__init(n);
    n->node_case = PG_QUERY__NODE__NODE_COLUMN_REF;
    PgQuery__ColumnRef *c = n->column_ref = ARENA_NEW(s->d->a, PgQuery__ColumnRef);
    pg_query__column_ref__init(c);
    c->fields = ARENA_ARRAY(s->d->a, PgQuery__Node *, 2);
    if (s->is_trigger) {
        c->fields[c->n_fields++] = row;
    }
    c->fields[c->n_fields++] = name_node(s->d, name);
    return n;
}

/* The name in t.*, (t).* or (t.*).*, if it is that of the table's row; otherwise NULL. */
static PgQuery__Node *starred_row(const struct settle *s, const PgQuery__Node *star)
{
    if (star->node_case == PG_QUERY__NODE__NODE_A_INDIRECTION &&
        star->a_indirection->n_indirection == 1) {
        star = star->a_indirection->arg;
    }
    if (star->node_case != PG_QUERY__NODE__NODE_COLUMN_REF) {
        return NULL;
    }
    const PgQuery__ColumnRef *c = star->column_ref;
    bool is_qualified = node_is_star(star);
    if (is_qualified != (c->n_fields > 1)) {
        return NULL;
    }
    PgQuery__Node *row = c->fields[is_qualified ? c->n_fields - 2 : 0];
    const char *name = node_str(row);
    bool is_row = s->is_trigger ? strcmp(name, "old") == 0 || strcmp(name, "new") == 0
                                : strcmp(name, s->row->name) == 0;
    return is_row && (is_qualified || find_column(s->row, name) == NULL) ? row : NULL;
}

static struct status *expand_row(ProtobufCMessage *m, void *ctx)
{
    const struct settle *s = ctx;
    if (m->descriptor != &pg_query__row_expr__descriptor) {
        return NULL;
    }
    PgQuery__RowExpr *r = (PgQuery__RowExpr *)m;
    const Sherd__V1__TableDesc *t = s->row;
    PgQuery__Node **args = ARENA_ARRAY(s->d->a, PgQuery__Node *, r->n_args * (t->n_columns + 1) + 1);
    size_t n = 0;
    for (size_t i = 0; i < r->n_args; i++) {
        PgQuery__Node *arg = r->args[i];
        PgQuery__Node *row = node_is_star(arg) ? starred_row(s, arg) : NULL;
        for (size_t k = 0; row != NULL && k < t->n_columns; k++) {
            if (column_is_visible(t, t->columns[k])) {
                args[n++] = column_node(s, row, t->columns[k]->name);
            }
        }
        if (row != NULL) {
            continue;
        }
        if (!s->is_stored && node_is_star(arg) && arg->node_case != PG_QUERY__NODE__NODE_COLUMN_REF) {
            return status_hint(
                status_new(UNSUPPORTED, "ROW((value).*) is not supported in a definition"),
                "List the fields by their names.");
        }
        args[n++] = arg;
    }
    r->args = args;
    r->n_args = n;
    return NULL;
}

static struct status *expand_text(struct settle s, char **io_sql)
{
    return strstr(*io_sql, ".*") != NULL ? rewrite_text(s, expand_row, *io_sql, io_sql) : NULL;
}

struct status *expr_expand_stars(struct ddl *d, const Sherd__V1__TableDesc *t, bool is_trigger,
                                 char **io_sql)
{
    return expand_text((struct settle){.d = d, .row = t, .is_trigger = is_trigger}, io_sql);
}

static struct status *expand_definition(void *ctx, const struct definition *def)
{
    struct settle s = *(struct settle *)ctx;
    s.is_trigger = def->owner.class == OBJECT_TRIGGER;
    s.is_stored = true;
    char *sql = *def->sql;
    TRY(def->sources != NULL || def->is_repeated ? NULL : expand_text(s, &sql));
    if (sql == *def->sql) {
        return NULL;
    }
    /* Rows with a star could be compared although a column has no operator =. That star stays. */
    struct ddl *d = s.d;
    struct expr *e = NULL;
    struct status *st = s.is_trigger ? analyze_stored_when(d->f, &d->x->env, s.row, sql, d->a, &e)
                                     : inspect_table_expr(d->f, &d->x->env, s.row, sql, d->a, &e);
    if (error_is_of_data(st)) {
        status_free(st);
        return NULL;
    }
    TRY(st);
    *def->sql = sql;
    return NULL;
}

struct status *exprs_expand_stars(struct ddl *d, const Sherd__V1__TableDesc *old,
                                  Sherd__V1__TableDesc *t)
{
    return definitions_each(&t->base, expand_definition, &(struct settle){.d = d, .row = old});
}

/* ---- new names ---- */

/* Defaults have no columns, and queries have their sources. */
static struct status *settle_definition(void *ctx, const struct definition *def)
{
    bool is_default = def->owner.class == OBJECT_DEFAULT &&
                      !column_is_generated(def->table->columns[def->owner.part]);
    struct settle s = *(struct settle *)ctx;
    s.is_trigger = def->owner.class == OBJECT_TRIGGER;
    return def->sources != NULL || def->is_repeated || is_default
               ? NULL
               : settle_text(s, *def->sql, def->sql);
}

struct status *exprs_rename_table(struct ddl *d, Sherd__V1__TableDesc *t, const char *name)
{
    struct settle s = {.d = d, .table = t->name, .row = t, .row_name = name};
    s.needs_star = find_column(t, name) != NULL;
    return definitions_each(&t->base, settle_definition, &s);
}

struct status *expr_for_partition(struct ddl *d, const Sherd__V1__TableDesc *parent,
                                  const char *partition, char **io_sql)
{
    struct settle s = {.d = d, .table = parent->name, .row = parent, .row_name = partition};
    s.needs_star = find_column(parent, partition) != NULL;
    return settle_text(s, *io_sql, io_sql);
}

struct status *exprs_expect_column(struct ddl *d, Sherd__V1__TableDesc *t, const char *name)
{
    struct settle s = {.d = d, .table = t->name, .row = t, .row_name = name, .needs_star = true};
    return strcmp(name, t->name) == 0 ? definitions_each(&t->base, settle_definition, &s) : NULL;
}

struct status *exprs_rename_column(struct ddl *d, Sherd__V1__TableDesc *t, const char *from,
                                   const char *to)
{
    struct settle s = {.d = d, .table = t->name, .from = from, .to = to};
    TRY(exprs_expect_column(d, t, to));
    return definitions_each(&t->base, settle_definition, &s);
}
