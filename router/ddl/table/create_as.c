/*
 * Tables with the rows of a query: CREATE TABLE AS, SELECT INTO.
 *
 * The table is made from the query's columns, as a statement of its own would make it; then an
 * INSERT ... SELECT of the same transaction fills it.
 */
#include "create_as.h"

#include "alter.h"
#include "analyze/rights.h"
#include "catalog/collation.h"
#include "ddl/access/access.h"
#include "ddl/access/calls.h"
#include "ddl/package/members.h"
#include "ddl/publication/publication.h"
#include "ddl/rows.h"
#include "ddl/type/type.h"
#include "fill_snapshot.h"
#include "router_internal.h"

#include "base/check.h"
#include "ddl/type/collations.h"
#include "plan/pnode.h"

/* A plan records no privilege for a schema that was found on the search path. */
static struct status *check_schema_is_kept(struct ddl *d, const struct catalog *now, uint32_t id)
{
    struct actor was = ddl_actor(d), is = was;
    is.catalog = now;
    return status_consume(acl_need_on(was, ACL_SCHEMA, id, RIGHT_USAGE))
               ? NULL
               : acl_need_on(is, ACL_SCHEMA, id, RIGHT_USAGE);
}

struct status *fill_by_insert(struct ddl *d, const struct query_source *insert, uint64_t *out_n)
{
    struct plan *plan = NULL;
    struct op *none = NULL;
    struct exec x = *d->x;
    x.env.authority = authority_without_exemptions(x.env.authority); /* the query is the user's */
    x.env.old_snapshot = has_fixed_snapshot(d) ? txn_start(x.txn) : x.env.old_snapshot;
    struct status *st = plan_source(d->f, &x.env, insert, &plan);
    st = st == NULL ? rights_check(plan_rights(plan), d->catalog) : st;
    const struct plan_dep *deps = NULL;
    int n = st == NULL ? plan_deps(plan, &deps) : 0, ntables = 0;
    const Sherd__V1__TableDesc **tables = ARENA_ARRAY(d->a, const Sherd__V1__TableDesc *, n + 1);
    for (int i = 0; i < n; i++) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, deps[i].id);
        if (t != NULL && !schema_owns(d->schema, t->id)) {
            tables[ntables++] = t;
        }
    }
    if (st == NULL) {
        st = ddl_use_tables(d, tables, ntables);
    }
    if (st == NULL) { /* A privilege may have been revoked during a wait for those locks. */
        struct catalog *now = schema_catalog(d->schema);
        st = rights_check(plan_rights(plan), now);
        for (int i = 0; i < ntables && st == NULL; i++) {
            st = check_schema_is_kept(d, now, tables[i]->schema_id);
        }
        catalog_unref(now);
    }
    st = st == NULL ? fill_snapshot_check(d, plan) : st;
    if (st == NULL) {
        d->has_rows = true;
        x.is_last = false;
        x.params = insert->params;
        x.nparams = insert->nparams;
        x.rows_affected = 0;
        x.checked_rights = plan_rights(plan);
        st = plan_open(d->f, plan, &x, &none);
        *out_n = x.rows_affected;
    }
    ASSERT(none == NULL); /* no RETURNING: it is done */
    plan_unref(plan);
    return st;
}

struct status *fill_from_query(struct ddl *d, const char *table, const char *sql, uint64_t *out_n)
{
    struct parsed *p;
    TRY(parse_sql(d->f, slice_str(arena_printf(d->a, "INSERT INTO %s %s", table, sql)), &p));
    struct status *st = fill_by_insert(d, &(struct query_source){.node = parsed_node(p, 0)}, out_n);
    parsed_free(p);
    return st;
}

/* The query's WITH becomes that of the INSERT: only at the top may it write. */
static struct status *fill_from_tree(struct ddl *d, uint32_t schema, const PgQuery__RangeVar *name,
                                     struct query_source query, uint64_t *out_n)
{
    PgQuery__Node rows = *(const PgQuery__Node *)query.node, top = PG_QUERY__NODE__INIT;
    PgQuery__SelectStmt select = *rows.select_stmt;
    PgQuery__InsertStmt insert = PG_QUERY__INSERT_STMT__INIT;
    PgQuery__RangeVar table = *name;
    table.schemaname = catalog_schema_by_id(d->catalog, schema)->name;
    insert.relation = &table;
    insert.with_clause = select.with_clause;
    insert.select_stmt = &rows;
    insert.override = PG_QUERY__OVERRIDING_KIND__OVERRIDING_NOT_SET;
    select.with_clause = NULL;
    rows.select_stmt = &select;
    top.node_case = PG_QUERY__NODE__NODE_INSERT_STMT;
    top.insert_stmt = &insert;
    query.node = &top;
    /* Names mean what they did before the table was there: CREATE TEMP TABLE t AS TABLE t. */
    d->x->env.unseen_table = catalog_table(d->catalog, schema, slice_str(name->relname))->id;
    struct status *st = fill_by_insert(d, &query, out_n);
    d->x->env.unseen_table = 0;
    return st;
}

static bool has_lost_domain(const struct query *q, int column)
{
    return q != NULL && q->dml == NULL && column < q->block.nouts &&
           q->vars[q->block.outs[column]].has_lost_domain;
}

/* Column definitions for what the query gives, and for each whether PostgreSQL may give it a domain instead. */
static struct status *columns_of_query(struct ddl *d, const struct query_source *query,
                                       bool is_view, const PgQuery__IntoClause *into, char **out,
                                       bool **out_lost)
{
    size_t nnames = into->n_col_names;
    PgQuery__Node *const *names = into->col_names;
    struct plan *plan = NULL;
    struct buf b = {0};
    struct plan_env env = d->x->env;
    env.is_definition = true;
    env.is_new_definition |= is_view;
    struct status *st = plan_source(d->f, &env, query, &plan);
    const struct plan_column *cols = NULL;
    int n = st == NULL ? plan_columns(plan, &cols) : 0;
    *out_lost = ARENA_ARRAY(d->a, bool, n + 1);
    if (st == NULL && nnames > (size_t)n) {
        st = status_sql(INVALID, "42601", "too many column names were specified");
    }
    for (int i = 0; i < n && st == NULL; i++) {
        const char *name = (size_t)i < nnames ? node_str(names[i]) : cols[i].name;
        /* An outer join gives NULLs also of a domain that has none. */
        bool keeps_domain = cols[i].domain != 0 && !domain_refuses_null(d->catalog, cols[i].domain);
        type_oid type = cols[i].type == TYPE_UNKNOWN ? TYPE_TEXT : cols[i].type;
        buf_printf(
            &b, "%s%s %s", i > 0 ? ", " : "", quoted(d, name),
            type_shown(d->a, d->x->env.io, keeps_domain ? cols[i].domain : type, cols[i].typmod));
        uint32_t collation = 0;
        st = collation_derived(d, &cols[i], &collation);
        st = st != NULL ? st : permit_column_type(d, type, cols[i].domain);
        (*out_lost)[i] = !keeps_domain && (cols[i].domain != 0 || has_lost_domain(plan->q, i));
        if (collation != 0) {
            buf_printf(&b, " COLLATE %s", collation_shown(&d->x->env, d->a, collation));
        }
    }
    *out = arena_strndup(d->a, b.data, b.len);
    buf_deinit(&b);
    plan_unref(plan);
    return st;
}

static struct status *mark_lost_domains(struct ddl *d, uint32_t schema, const char *name,
                                        const bool *is_lost, size_t count)
{
    if (memchr(is_lost, true, count) == NULL) {
        return NULL;
    }
    Sherd__V1__TableDesc *t = NULL;
    TRY(copy_table(d, catalog_table(d->catalog, schema, slice_str(name)), &t));
    for (size_t i = 0; i < count; i++) {
        t->columns[i]->has_lost_domain = is_lost[i];
    }
    return commit_table(d, t);
}

struct status *ddl_create_table_as(struct ddl *d, const PgQuery__CreateTableAsStmt *s)
{
    const PgQuery__IntoClause *into = s->into;
    bool is_view = s->objtype == PG_QUERY__OBJECT_TYPE__OBJECT_MATVIEW;
    d->tag = is_view ? "CREATE MATERIALIZED VIEW" : "CREATE TABLE AS";
    struct query_source query = d->x->source != NULL ? *d->x->source : (struct query_source){0};
    query.node = query.node != NULL ? query.node : s->query;
    if (((const PgQuery__Node *)query.node)->node_case != PG_QUERY__NODE__NODE_SELECT_STMT) {
        return status_sql(INVALID, "42809", "prepared statement is not a SELECT");
    }
    if (is_view && query.nparams > 0) {
        return status_new(UNSUPPORTED,
                          "materialized views may not be defined using bound parameters");
    }
    uint32_t schema;
    TRY(find_creation_schema(d, into->rel, &schema));
    if (s->if_not_exists && relation_exists(d, schema, into->rel->relname)) {
        TRY(member_check_relation(d, schema, into->rel->relname));
        ddl_notice(d, "relation \"%s\" already exists, skipping", into->rel->relname);
        return NULL;
    }
    char *sql = NULL, *columns;
    bool *is_lost = NULL;
    TRY(columns_of_query(d, &query, is_view, into, &columns, &is_lost));
    TRY(is_view ? view_text_of(d, s->query, &sql) : NULL);
    struct parsed *p;
    TRY(parse_sql(d->f, slice_str(arena_printf(d->a, "CREATE TABLE t (%s)", columns)), &p));
    PgQuery__CreateStmt create = *((const PgQuery__Node *)parsed_node(p, 0))->create_stmt;
    create.relation = into->rel;
    create.n_options = into->n_options;
    create.options = into->options;
    create.oncommit = into->on_commit;
    create.tablespacename = into->table_space_name;
    create.access_method = into->access_method;
    const struct catalog *before = d->catalog;
    int mark = schema_mark(d->schema);
    struct status *st = ddl_create_table(d, &create);
    parsed_free(p);
    TRY(st);
    TRY(mark_lost_domains(d, schema, into->rel->relname, is_lost, create.n_table_elts));
    if (is_view) {
        const Sherd__V1__SchemaDesc *in = catalog_schema_by_id(d->catalog, schema);
        return materialized_create(d, in->name, into->rel->relname, sql, !into->skip_data);
    }
    d->tag = "CREATE TABLE AS";
    if (into->skip_data) {
        return NULL;
    }
    TRY(logging_follow(d, before, mark, true));
    uint64_t n = 0;
    TRY(fill_from_tree(d, schema, into->rel, query, &n));
    d->tag = "SELECT";
    d->x->rows_affected = n;
    return NULL;
}

/* The first SELECT of a UNION and its like has the INTO. */
static PgQuery__SelectStmt *select_with_into(PgQuery__SelectStmt *s)
{
    while (s->op > PG_QUERY__SET_OPERATION__SETOP_NONE && s->larg != NULL) {
        s = s->larg;
    }
    return s->into_clause != NULL ? s : NULL;
}

struct status *ddl_select_into(struct ddl *d, PgQuery__Node *n)
{
    PgQuery__SelectStmt *first = select_with_into(n->select_stmt);
    PgQuery__CreateTableAsStmt as = PG_QUERY__CREATE_TABLE_AS_STMT__INIT;
    as.query = n;
    as.into = first->into_clause;
    as.objtype = PG_QUERY__OBJECT_TYPE__OBJECT_TABLE;
    first->into_clause = NULL; /* the tree is given back as it was */
    struct status *st = ddl_create_table_as(d, &as);
    first->into_clause = as.into;
    return st;
}
