/*
 * A policy's text names tables and columns. After a statement that may have renamed or dropped
 * some, each text is read by the catalog from before it, and what it meant there is looked for in
 * the new one: so no statement needs to know of policies, and none can leave one meaning something
 * else.
 */
#include "access.h"

#include "ddl/table/alter.h"

#define N(x) PG_QUERY__NODE__NODE_##x

struct binding { /* what a name of a column means */
    struct binding *next;
    PgQuery__ColumnRef *ref;
    const Sherd__V1__TableDesc *table;
    const Sherd__V1__ColumnDesc *column;
    char *alias;
    bool is_meant; /* no table further in has the name */
};

struct following {
    struct ddl *d;
    const struct catalog *before;
    struct binding from;      /* the table whose columns are being looked for */
    struct binding *bindings; /* those of inner queries first */
    bool is_changed;
    const char *lost; /* "table t"; NULL: nothing */
};

static const Sherd__V1__TableDesc *table_before(const struct following *w,
                                                const PgQuery__RangeVar *rv)
{
    const Sherd__V1__SchemaDesc *s =
        catalog_schema(w->before, w->d->x->env.database_id, slice_str(rv->schemaname));
    return s != NULL ? catalog_table(w->before, s->id, slice_str(rv->relname)) : NULL;
}

static struct status *bind_column(ProtobufCMessage *m, void *ctx)
{
    struct following *w = ctx;
    if (m->descriptor != &pg_query__column_ref__descriptor) {
        return NULL;
    }
    struct binding b = w->from;
    b.ref = (PgQuery__ColumnRef *)m;
    size_t n = b.ref->n_fields;
    b.column = find_column(b.table, node_str(b.ref->fields[n - 1]));
    if (b.column != NULL && (n == 1 || strcmp(node_str(b.ref->fields[n - 2]), b.alias) == 0)) {
        b.next = w->bindings;
        w->bindings = ARENA_NEW(w->d->a, struct binding);
        *w->bindings = b;
    }
    return NULL;
}

static struct status *bind_from(struct following *w, ProtobufCMessage *select,
                                const PgQuery__Node *item)
{
    for (; item->node_case == N(JOIN_EXPR); item = item->join_expr->larg) {
        TRY(bind_from(w, select, item->join_expr->rarg));
    }
    w->from.table = item->node_case == N(RANGE_VAR) ? table_before(w, item->range_var) : NULL;
    if (w->from.table == NULL) {
        return NULL;
    }
    const PgQuery__RangeVar *rv = item->range_var;
    w->from.alias = rv->alias != NULL ? rv->alias->aliasname : rv->relname;
    return tree_each(select, bind_column, w);
}

static struct status *bind_select(ProtobufCMessage *m, void *ctx)
{
    const PgQuery__SelectStmt *s =
        m->descriptor == &pg_query__select_stmt__descriptor ? (PgQuery__SelectStmt *)m : NULL;
    for (size_t i = 0; s != NULL && i < s->n_from_clause; i++) {
        TRY(bind_from(ctx, m, s->from_clause[i]));
    }
    return NULL;
}

static PgQuery__Node *string_node(struct arena *a, char *text)
{
    PgQuery__Node *n = ARENA_NEW(a, PgQuery__Node);
    pg_query__node__init(n);
    n->node_case = N(STRING);
    n->string = ARENA_NEW(a, PgQuery__String);
    pg_query__string__init(n->string);
    n->string->sval = text;
    return n;
}

static struct status *follow_column(struct following *w, const struct binding *b)
{
    struct arena *a = w->d->a;
    const Sherd__V1__TableDesc *t = catalog_table_by_id(w->d->catalog, b->table->id);
    const Sherd__V1__ColumnDesc *now = NULL;
    for (size_t i = 0; t != NULL && i < t->n_columns; i++) {
        now = t->columns[i]->attnum == b->column->attnum && column_is_visible(t, t->columns[i])
                  ? t->columns[i]
                  : now;
    }
    if (now == NULL) {
        w->lost = arena_printf(a, "column %s of table %s", b->column->name, b->table->name);
    } else if (now->type != b->column->type) {
        return status_new(UNSUPPORTED, "cannot alter type of a column used in a policy definition");
    } else if (strcmp(now->name, b->column->name) != 0) { /* another table may have the new name */
        b->ref->n_fields = 2;
        b->ref->fields = ARENA_ARRAY(a, PgQuery__Node *, 2);
        b->ref->fields[0] = string_node(a, b->alias);
        b->ref->fields[1] = string_node(a, now->name);
        w->is_changed = true;
    }
    return NULL;
}

static struct status *follow_table(ProtobufCMessage *m, void *ctx)
{
    struct following *w = ctx;
    PgQuery__RangeVar *rv = (PgQuery__RangeVar *)m;
    const Sherd__V1__TableDesc *was =
        m->descriptor == &pg_query__range_var__descriptor ? table_before(w, rv) : NULL;
    if (was == NULL) {
        return NULL;
    }
    const Sherd__V1__TableDesc *is = catalog_table_by_id(w->d->catalog, was->id);
    if (is == NULL) {
        w->lost = arena_printf(w->d->a, "%s %s", acl_of_table(w->before, was).noun, was->name);
        return NULL;
    }
    const char *schema = schema_name(w->d->catalog, is->schema_id);
    bool is_renamed = strcmp(is->name, was->name) != 0;
    if (is_renamed && rv->alias == NULL) {
        rv->alias = ARENA_NEW(w->d->a, PgQuery__Alias);
        pg_query__alias__init(rv->alias);
        rv->alias->aliasname = rv->relname;
    }
    w->is_changed |= is_renamed || strcmp(schema, rv->schemaname) != 0;
    rv->relname = is->name;
    rv->schemaname = arena_strdup(w->d->a, schema);
    return NULL;
}

/* The policy's own table is shown without an alias, so its columns take its new name: unless a table
 * of a sub-select is called so. */
static void drop_own_alias(struct following *w, PgQuery__RangeVar *own)
{
    if (own->alias == NULL) {
        return;
    }
    for (const struct binding *b = w->bindings; b != NULL; b = b->next) {
        if (b->alias != own->alias->aliasname && strcmp(b->alias, own->relname) == 0) {
            return;
        }
    }
    for (const struct binding *b = w->bindings; b != NULL; b = b->next) {
        if (b->is_meant && b->alias == own->alias->aliasname && b->ref->n_fields > 1) {
            b->ref->fields[b->ref->n_fields - 2] = string_node(w->d->a, own->relname);
        }
    }
    own->alias = NULL;
}

static struct status *follow_tree(struct following *w, PgQuery__Node *n, char **io_sql)
{
    w->bindings = NULL;
    TRY(tree_each(&n->base, bind_select, w));
    for (struct binding *b = w->bindings; b != NULL; b = b->next) {
        b->is_meant = b->ref->location >= 0;
        TRY(b->is_meant ? follow_column(w, b) : NULL);
        b->ref->location = -1; /* the innermost table has it */
    }
    TRY(tree_each(&n->base, follow_table, w));
    drop_own_alias(w, n->select_stmt->from_clause[0]->range_var);
    TRY(w->is_changed ? deparse_statement(w->d, n, io_sql) : NULL);
    struct status *st = w->lost == NULL ? policy_try(w->d, *io_sql) : NULL;
    if (status_is(st, STATUS_INVALID) || status_is(st, STATUS_NOT_FOUND)) { /* a type, a label */
        w->lost = "or change the object";
        status_free(st);
        return NULL;
    }
    return st;
}

static struct status *follow_text(struct following *w, char **io_sql)
{
    struct parsed *p;
    if ((*io_sql)[0] == '\0') {
        return NULL;
    }
    TRY(parse_sql(w->d->f, slice_str(*io_sql), &p));
    struct status *st = follow_tree(w, (PgQuery__Node *)(uintptr_t)parsed_node(p, 0), io_sql);
    parsed_free(p);
    return st;
}

static struct status *follow_policies(struct following *w, const Sherd__V1__TableDesc *old,
                                      bool cascade)
{
    Sherd__V1__TableDesc *t;
    TRY(copy_table(w->d, old, &t));
    for (size_t i = t->n_policies; i-- > 0; w->lost = NULL) {
        Sherd__V1__PolicyDesc *p = t->policies[i];
        TRY(follow_text(w, &p->using_sql));
        TRY(follow_text(w, &p->check_sql));
        if (w->lost != NULL && !cascade) {
            return status_hint(
                status_detail(status_sql(CONSTRAINT, "2BP01",
                                         "cannot drop %s because other objects depend on it",
                                         w->lost),
                              "policy %s on table %s depends on it", p->name, t->name),
                "Use DROP ... CASCADE to drop the dependent objects too.");
        }
        if (w->lost != NULL) {
            ddl_notice(w->d, "drop cascades to policy %s on table %s", p->name, t->name);
            policy_remove(w->d, t, i);
            w->is_changed = true;
        }
    }
    return w->is_changed ? commit_table(w->d, t) : NULL;
}

/* Whether the statement can take away a name. */
static bool may_disturb(const PgQuery__Node *n, bool *out_cascade)
{
    const PgQuery__DropBehavior cascade = PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE;
    bool may = false;
    switch (n->node_case) {
    case N(DROP_STMT):
        *out_cascade = n->drop_stmt->behavior == cascade;
        return n->drop_stmt->remove_type != PG_QUERY__OBJECT_TYPE__OBJECT_POLICY &&
               n->drop_stmt->remove_type != PG_QUERY__OBJECT_TYPE__OBJECT_INDEX;
    case N(DROP_OWNED_STMT):
        *out_cascade = n->drop_owned_stmt->behavior == cascade;
        return true;
    case N(ALTER_TABLE_STMT):
        for (size_t i = 0; i < n->alter_table_stmt->n_cmds; i++) {
            const PgQuery__AlterTableCmd *c = n->alter_table_stmt->cmds[i]->alter_table_cmd;
            may |= c->subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_DropColumn ||
                   c->subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_AlterColumnType;
            *out_cascade |= c->behavior == cascade;
        }
        return may;
    default:
        return n->node_case == N(RENAME_STMT) || n->node_case == N(ALTER_OBJECT_SCHEMA_STMT) ||
               n->node_case == N(ALTER_ENUM_STMT);
    }
}

struct status *policies_follow(struct ddl *d, const struct catalog *before, const PgQuery__Node *n)
{
    bool cascade = false;
    if (d->catalog == before || !may_disturb(n, &cascade)) {
        return NULL;
    }
    struct table_list l = tables_of(d->catalog, d->x->env.database_id, d->a);
    for (int i = 0; i < l.n; i++) {
        struct following w = {.d = d, .before = before};
        TRY(l.v[i]->n_policies > 0 ? follow_policies(&w, l.v[i], cascade) : NULL);
    }
    return NULL;
}
