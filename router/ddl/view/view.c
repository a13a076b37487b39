/*
 * CREATE VIEW. A view is kept as the text of its SELECT, in which every table is written with its
 * schema, and with its sources (analyze/view.h).
 */
#include "view.h"

#include "ddl/package/members.h"
#include "ddl/table/temporary.h"
#include "ddl/type/row_type.h"
#include "ddl/type/type.h"

#include "analyze/expr/type_call.h"
#include "analyze/view.h"

#include "base/check.h"
#include "catalog/system.h"
#include "ddl/binding.h"
#include "ddl/extension.h"
#include "ddl/type/collations.h"

static bool is_a(const ProtobufCMessage *m, const ProtobufCMessageDescriptor *desc)
{
    return m->descriptor == desc;
}

/* ---- CREATE VIEW ---- */

struct qualify {
    struct ddl *d;
    const char **ctes; /* names of WITH queries anywhere in the statement: a table of such a name is
                          left alone */
    int nctes, cap;
};

static struct status *note_cte(ProtobufCMessage *m, void *ctx)
{
    struct qualify *q = ctx;
    if (!is_a(m, &pg_query__common_table_expr__descriptor)) {
        return NULL;
    }
    if (q->nctes == q->cap) {
        int cap = q->cap == 0 ? 8 : q->cap * 2;
        const char **wider = ARENA_ARRAY(q->d->a, const char *, cap);
        if (q->nctes > 0) {
            memcpy(wider, q->ctes, sizeof(*wider) * (size_t)q->nctes);
        }
        q->ctes = wider;
        q->cap = cap;
    }
    q->ctes[q->nctes++] = ((PgQuery__CommonTableExpr *)m)->ctename;
    return NULL;
}

/* A result that is named after a user's type keeps that name when the type's becomes a number. */
static void keep_name(PgQuery__ResTarget *t, struct ddl *d)
{
    bool is_array;
    if (t->name[0] == '\0' && t->val != NULL &&
        t->val->node_case == PG_QUERY__NODE__NODE_TYPE_CAST) {
        const PgQuery__TypeName *type = t->val->type_cast->type_name;
        struct type_ref r = type_ref_of(type->names, type->n_names);
        if (type_desc_named(&d->x->env, r.schema, r.name, &is_array) != NULL) {
            t->name = arena_strdup(d->a, column_name(t->val));
        }
    } else if (t->name[0] == '\0' && t->val != NULL &&
               t->val->node_case == PG_QUERY__NODE__NODE_FUNC_CALL &&
               type_called(&d->x->env, t->val->func_call) != NULL) {
        t->name = arena_strdup(d->a, column_name(t->val));
    }
}

static struct status *qualify_table(ProtobufCMessage *m, void *ctx)
{
    struct qualify *q = ctx;
    PgQuery__RangeVar *rv = (PgQuery__RangeVar *)m;
    extension_settle(q->d, m);
    if (is_a(m, &pg_query__res_target__descriptor)) {
        keep_name((PgQuery__ResTarget *)m, q->d);
    }
    if (is_a(m, &pg_query__type_name__descriptor)) {
        return type_settle(q->d, (PgQuery__TypeName *)m);
    }
    TRY(type_settle_other(q->d, m));
    if (!is_a(m, &pg_query__range_var__descriptor) || rv->schemaname[0] != '\0') {
        return NULL;
    }
    for (int i = 0; i < q->nctes; i++) {
        if (strcmp(q->ctes[i], rv->relname) == 0) {
            return NULL;
        }
    }
    const struct plan_env *env = &q->d->x->env;
    const struct system_table *sys = system_table_unqualified(env, slice_str(rv->relname));
    if (sys != NULL && sys->is_late) { /* A table that gets this name later must not take its place. */
        rv->schemaname = arena_strdup(q->d->a, "pg_catalog");
        return NULL;
    }
    if (sys != NULL && sys->since != 0) {
        return NULL; /* A user's table of this name is hidden. */
    }
    for (int i = 0; i < env->search_path_count; i++) {
        uint32_t schema = env->search_path[i];
        if (schema == SCHEMA_OID_INFORMATION_SCHEMA &&
            system_table_find(slice_str("information_schema"), slice_str(rv->relname)) != NULL) {
            rv->schemaname = arena_strdup(q->d->a, "information_schema");
            return NULL;
        }
        bool is_there = catalog_table(q->d->catalog, schema, slice_str(rv->relname)) != NULL ||
                        catalog_sequence(q->d->catalog, schema, slice_str(rv->relname)) != NULL;
        const Sherd__V1__SchemaDesc *s =
            is_there ? catalog_schema_by_id(q->d->catalog, schema) : NULL;
        if (s != NULL) {
            rv->schemaname = s->name;
            return NULL;
        }
    }
    return NULL;
}

/* FOR UPDATE OF names items of FROM, not tables. */
static struct status *unqualify_locked(ProtobufCMessage *m, void *ctx)
{
    const PgQuery__LockingClause *c = (PgQuery__LockingClause *)m;
    for (size_t i = 0; is_a(m, &pg_query__locking_clause__descriptor) && i < c->n_locked_rels;
         i++) {
        c->locked_rels[i]->range_var->schemaname = arena_strdup(ctx, "");
    }
    return NULL;
}

struct status *view_text_of(struct ddl *d, PgQuery__Node *query, char **out)
{
    struct qualify q = {.d = d};
    TRY(tree_each(&query->base, note_cte, &q));
    TRY(tree_each(&query->base, qualify_table, &q));
    TRY(tree_each(&query->base, unqualify_locked, d->a));
    return deparse_statement(d, query, out);
}

struct status *view_bind(struct ddl *d, enum text_origin origin, Sherd__V1__TableDesc *view,
                         bool *out_temporary)
{
    struct definition query = {
        .sql = &view->view_sql, .sources = &view->sources, .n_sources = &view->n_sources};
    return query_bind(d, origin, &query, out_temporary);
}

static struct status *view_columns(struct ddl *d, const PgQuery__ViewStmt *s, const char *sql,
                                   Sherd__V1__TableDesc *t)
{
    struct parsed *p;
    TRY(parse_sql(d->f, slice_str(sql), &p));
    struct plan *plan = NULL;
    struct plan_env env = d->x->env;
    env.is_definition = env.is_new_definition = true;
    struct status *st = plan_statement(d->f, &env, p, 0, NULL, 0, &plan);
    parsed_free(p);
    TRY(st);
    const struct plan_column *cols;
    int n = plan_columns(plan, &cols);
    if (plan_writes(plan)) {
        st = status_sql(UNSUPPORTED, "0A000",
                        "views must not contain data-modifying statements in WITH");
    } else if (s->n_aliases > (size_t)n) {
        st = status_sql(INVALID, "42601", "CREATE VIEW specifies more column names than columns");
    }
    for (int i = 0; i < n && st == NULL; i++) {
        const char *name = (size_t)i < s->n_aliases ? node_str(s->aliases[i]) : cols[i].name;
        if (find_column(t, name) != NULL) {
            st =
                status_sql(ALREADY_EXISTS, "42701", "column \"%s\" specified more than once", name);
            break;
        }
        if (cols[i].type == TYPE_RECORD || cols[i].type == TYPE_RECORD_ARRAY) {
            st = status_sql(INVALID, "42P16", "column \"%s\" has pseudo-type %s", name,
                            type_format(d->a, cols[i].type, -1));
            break;
        }
        st = row_type_use(d, cols[i].type);
        Sherd__V1__ColumnDesc *c = add_column(d, t);
        c->name = arena_strdup(d->a, name);
        c->type = cols[i].type == TYPE_UNKNOWN ? TYPE_TEXT : cols[i].type;
        c->typmod = cols[i].typmod;
        c->domain = cols[i].domain;
        st = st != NULL ? st : collation_derived(d, &cols[i], &c->collation);
        type_note_use(d, c->domain != 0 ? c->domain : c->type);
    }
    plan_unref(plan);
    return st;
}

/* Whether the query of the view gives that column's collation. Up to release 0.6.0, the descriptor
 * did not get those of fields and of functions' results. */
static bool derives_collation(struct ddl *d, const Sherd__V1__TableDesc *view,
                              const Sherd__V1__ColumnDesc *column)
{
    struct query q = {.arena = d->a};
    struct plan_env env = d->x->env;
    struct analyzer z = {.q = &q, .a = d->a, .f = d->f, .env = &env, .params_fixed = true};
    struct scope *sc = scope_new(&z, NULL);
    PgQuery__RangeVar name = PG_QUERY__RANGE_VAR__INIT;
    struct rel *rows = NULL;
    name.relname = view->name;
    env.is_definition = true;
    return !status_consume(from_view(&z, sc, &name, view, &rows)) &&
           (q.vars[sc->items[0]->vars[column->ordinal]].collation & ~EXPR_COLLATE_EXPLICIT) ==
               column->collation;
}

/* CREATE OR REPLACE may only add columns at the end. The others keep their defaults. */
static struct status *check_replacement(struct ddl *d, const Sherd__V1__TableDesc *old,
                                        const Sherd__V1__TableDesc *t)
{
    if (t->n_columns < old->n_columns) {
        return status_sql(INVALID, "42P16", "cannot drop columns from view");
    }
    for (size_t i = 0; i < old->n_columns; i++) {
        const Sherd__V1__ColumnDesc *x = old->columns[i], *y = t->columns[i];
        t->columns[i]->has_default = x->has_default;
        t->columns[i]->default_sql = x->default_sql;
        if (strcmp(x->name, y->name) != 0) {
            return status_hint(
                status_sql(INVALID, "42P16", "cannot change name of view column \"%s\" to \"%s\"",
                           x->name, y->name),
                "Use ALTER VIEW ... RENAME COLUMN ... to change name of view column instead.");
        }
        if (x->type != y->type || x->typmod != y->typmod) {
            return status_sql(INVALID, "42P16",
                              "cannot change data type of view column \"%s\" from %s to %s",
                              x->name, type_shown(d->a, d->x->env.io, x->type, x->typmod),
                              type_shown(d->a, d->x->env.io, y->type, y->typmod));
        }
        /* Older views have not kept it. */
        if (x->collation != y->collation && old->n_sources > 0 && !derives_collation(d, old, y)) {
            return status_sql(INVALID, "42P16", "cannot change collation of view column \"%s\"",
                              x->name);
        }
    }
    return NULL;
}

/* Text, columns, sources and options, and the schema: a view of something temporary is so too. */
static struct status *define(struct ddl *d, const PgQuery__ViewStmt *s, Sherd__V1__TableDesc *t)
{
    PgQuery__RangeVar where = *s->view;
    bool is_temporary = false;
    if (s->query->select_stmt->into_clause != NULL) {
        return status_new(UNSUPPORTED, "views must not contain SELECT INTO");
    }
    if (where.relpersistence[0] == 'u') {
        return status_sql(INVALID, "42601",
                          "views cannot be unlogged because they do not have storage");
    }
    TRY(check_name(where.relname));
    t->name = arena_strdup(d->a, where.relname);
    OWNER_SET(t, d->user);
    TRY(view_text_of(d, s->query, &t->view_sql));
    TRY(view_columns(d, s, t->view_sql, t));
    TRY(view_bind(d, TEXT_OF_STATEMENT, t, &is_temporary));
    TRY(view_options(d, t, s));
    if (is_temporary && where.relpersistence[0] != 't') {
        ddl_notice(d, "view \"%s\" will be a temporary view", t->name);
        where.relpersistence = arena_strdup(d->a, "t");
    }
    return find_creation_schema(d, &where, &t->schema_id);
}

struct status *ddl_create_view(struct ddl *d, const PgQuery__ViewStmt *s)
{
    d->tag = "CREATE VIEW";
    Sherd__V1__TableDesc *t = ARENA_NEW(d->a, Sherd__V1__TableDesc);
    sherd__v1__table_desc__init(t);
    TRY(define(d, s, t));
    uint32_t schema = t->schema_id;
    const Sherd__V1__TableDesc *old =
        catalog_table(d->catalog, schema, slice_str(s->view->relname));
    bool is_view = old != NULL && table_has_view(old);
    TRY(s->replace && old != NULL ? open_object(d, ACL_TABLE, old->id, NEED_OWNER) : NULL);
    if (relation_exists(d, schema, s->view->relname) && !(s->replace && is_view)) {
        return s->replace && old != NULL
                   ? status_sql(INVALID, "42809", "\"%s\" is not a view", s->view->relname)
                   : status_sql(ALREADY_EXISTS, "42P07", "relation \"%s\" already exists",
                                s->view->relname);
    }
    TRY(type_refuse_taken(d, schema, t->name));
    if (is_view) {
        TRY(member_check_relation(d, schema, old->name));
        TRY(check_replacement(d, old, t));
        t->id = old->id;
        t->version = old->version;
    } else {
        TRY(allocate_table(d, t));
    }
    uint32_t id = t->id;
    t->database_id = d->x->env.database_id;
    OWNER_SET(t, OWNER_OF(d->catalog, is_view ? old : t));
    if (is_view) {
        t->n_triggers = old->n_triggers;
        t->triggers = old->triggers;
        ddl_raise_version(d, t);
    }
    struct slice key = key_rel_name(d, t->database_id, schema, t->name);
    if (is_view) {
        ddl_compare(d, key_id4(d, "table/", id));
    } else {
        ddl_must_not_exist(d, key);
        ddl_put_bytes(d, key, rel_value(d, 'v', id));
    }
    ddl_put(d, key_id4(d, "table/", id), t);
    ddl_compare(d, key_id4(d, "schema/", schema));
    return ddl_apply(d);
}
