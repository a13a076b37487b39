/*
 * Expressions of descriptors (DEFAULT, CHECK, GENERATED) are kept as text. What others may rename
 * is not in it: a column stands without its table, a sequence by its oid. A column's name is, so
 * who renames one writes the text anew.
 */
#include "ddl.h"

#include "catalog/names.h"
#include "ddl/type/type.h"
#include "ddl/view/view.h"
#include "extension.h"
#include "router_internal.h"

#include <inttypes.h>
#include <stdlib.h>

struct settle {
    struct ddl *d;
    const char *table;     /* columns may be written with it before them */
    const char *from, *to; /* a column and its new name, or NULL */
};

static bool is_sequence_call(const PgQuery__FuncCall *f)
{
    const char *name = f->n_funcname > 0 ? node_str(f->funcname[f->n_funcname - 1]) : "";
    return f->n_args > 0 && (strcmp(name, "nextval") == 0 || strcmp(name, "currval") == 0 ||
                             strcmp(name, "setval") == 0);
}

/* 's' and 's'::regclass become '<oid>'::regclass. */
static struct status *settle_sequence(struct ddl *d, PgQuery__FuncCall *f)
{
    PgQuery__Node *arg = f->args[0];
    if (arg->node_case == PG_QUERY__NODE__NODE_TYPE_CAST) {
        arg = arg->type_cast->arg;
    }
    if (arg->node_case != PG_QUERY__NODE__NODE_A_CONST ||
        arg->a_const->val_case != PG_QUERY__A__CONST__VAL_SVAL) {
        return NULL;
    }
    const char *schema, *name, *text = arg->a_const->sval->sval;
    struct relation r;
    if (text[0] >= '0' && text[0] <= '9') {
        return NULL;
    }
    TRY(name_split(d->a, slice_str(text), &schema, &name));
    if (!relation_by_name(&d->x->env, schema, name, &r)) {
        return status_sql(NOT_FOUND, "42P01", "relation \"%s\" does not exist", name);
    }
    if (r.sequence == NULL) {
        return status_sql(INVALID, "42809", "\"%s\" is not a sequence", name);
    }
    arg->a_const->sval->sval = arena_printf(d->a, "%" PRIu64, r.sequence->id);
    if (f->args[0] != arg) {
        return NULL;
    }
    PgQuery__Node *part = ARENA_NEW(d->a, PgQuery__Node), *cast = ARENA_NEW(d->a, PgQuery__Node);
    pg_query__node__init(part);
    pg_query__node__init(cast);
    part->node_case = PG_QUERY__NODE__NODE_STRING;
    part->string = ARENA_NEW(d->a, PgQuery__String);
    pg_query__string__init(part->string);
    part->string->sval = arena_strdup(d->a, "regclass");
    cast->node_case = PG_QUERY__NODE__NODE_TYPE_CAST;
    cast->type_cast = ARENA_NEW(d->a, PgQuery__TypeCast);
    pg_query__type_cast__init(cast->type_cast);
    cast->type_cast->arg = arg;
    cast->type_cast->type_name = ARENA_NEW(d->a, PgQuery__TypeName);
    pg_query__type_name__init(cast->type_cast->type_name);
    cast->type_cast->type_name->n_names = 1;
    cast->type_cast->type_name->names = ARENA_ARRAY(d->a, PgQuery__Node *, 1);
    cast->type_cast->type_name->names[0] = part;
    cast->type_cast->type_name->typemod = -1;
    f->args[0] = cast;
    return NULL;
}

/* 'name'::regclass becomes '<oid>'::regclass. */
static struct status *settle_relation(struct ddl *d, const PgQuery__TypeCast *c)
{
    const PgQuery__TypeName *t = c->type_name;
    if (c->arg->node_case != PG_QUERY__NODE__NODE_A_CONST ||
        c->arg->a_const->val_case != PG_QUERY__A__CONST__VAL_SVAL || t->n_array_bounds > 0 ||
        strcmp(name_last(t->names, t->n_names), "regclass") != 0) {
        return NULL;
    }
    const char *schema, *name;
    struct relation r;
    TRY(name_split(d->a, slice_str(c->arg->a_const->sval->sval), &schema, &name));
    if (relation_by_name(&d->x->env, schema, name, &r) && r.system == NULL) {
        c->arg->a_const->sval->sval = arena_printf(d->a, "%u", relation_oid(&r));
    }
    return NULL;
}

struct status *sequence_settle(struct ddl *d, ProtobufCMessage *m)
{
    PgQuery__FuncCall *f = (PgQuery__FuncCall *)m;
    if (m->descriptor == &pg_query__type_cast__descriptor) {
        return settle_relation(d, (PgQuery__TypeCast *)m);
    }
    return m->descriptor == &pg_query__func_call__descriptor && is_sequence_call(f)
               ? settle_sequence(d, f)
               : NULL;
}

static struct status *settle_node(ProtobufCMessage *m, void *ctx)
{
    struct settle *s = ctx;
    extension_settle(s->d, m);
    TRY(sequence_settle(s->d, m));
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
