/*
 * Materialized views: tables whose rows are those of a query, as of their last REFRESH.
 *
 * The descriptor has the query's text in view_sql, as a view has, and `materialized`; everybody but
 * from.c's look at it takes it for a table (table_has_view()). While rows come in it is an ordinary
 * table for the transaction that brings them, and locked for all others. REFRESH CONCURRENTLY
 * lets readers pass, who see the old rows until the commit.
 */
#include "ddl/table/alter.h"

#include "ddl/table/ttl.h"
#include "router_internal.h"
#include "view.h"

#define NOT_FILLED 1
#define FILLED 2

static struct status *put_form(struct ddl *d, uint32_t id, enum text_origin origin, char *sql,
                               uint32_t materialized)
{
    Sherd__V1__TableDesc *t;
    TRY(copy_table(d, catalog_table_by_id(d->catalog, id), &t));
    t->view_sql = sql;
    t->materialized = materialized;
    TRY(materialized != 0 ? ttl_take_options(d, t) : NULL);
    bool is_temporary = false;
    TRY(materialized != 0 && t->n_sources == 0 ? view_bind(d, origin, t, &is_temporary) : NULL);
    if (is_temporary) {
        return status_new(UNSUPPORTED, "materialized views must not use temporary tables or views");
    }
    return commit_table(d, t);
}

struct status *materialized_create(struct ddl *d, const char *schema, const char *name, char *sql,
                                   bool with_data)
{
    const Sherd__V1__TableDesc *t = peek_table(d, schema, name);
    uint64_t n = 0;
    uint32_t id = t->id;
    d->x->env.is_new_definition = true;
    struct status *st = with_data ? fill_from_query(d, table_ref(d, t), sql, &n) : NULL;
    d->x->env.is_new_definition = false;
    TRY(st);
    TRY(put_form(d, id, TEXT_OF_STATEMENT, sql, with_data ? FILLED : NOT_FILLED));
    d->tag = with_data ? "SELECT" : "CREATE MATERIALIZED VIEW";
    d->x->rows_affected = n;
    return NULL;
}

/* Its query is its owner's, whoever asks. */
static struct status *fill_as_owner(struct ddl *d, const Sherd__V1__TableDesc *t, const char *sql,
                                    uint64_t *out_n)
{
    struct plan_env *env = &d->x->env;
    struct authority user = env->authority;
    SCOPED_ROLE(owner);
    ddl_switch_to_owner(d, OWNER_OF(d->catalog, t), &owner);
    env->authority = authority_exempt(owner.inner, EXEMPT_SCHEMA_CHANGE);
    env->view = t;
    struct status *st = fill_from_query(d, table_ref(d, t), sql, out_n);
    env->view = NULL;
    env->authority = user;
    return st;
}

struct status *ddl_refresh(struct ddl *d, const PgQuery__RefreshMatViewStmt *s)
{
    d->tag = "REFRESH MATERIALIZED VIEW";
    const PgQuery__RangeVar *rv = s->relation;
    const Sherd__V1__TableDesc *t = NULL;
    TRY(open_table(d, rv->schemaname, rv->relname, NEED_MAINTAIN, &t));
    if (t == NULL) {
        return missing_relation(d, rv->relname, false);
    }
    if (t->materialized == 0) {
        return status_new(UNSUPPORTED, "\"%s\" is not a materialized view", t->name);
    }
    bool has_key = false;
    for (size_t i = 0; i < t->n_indexes; i++) {
        has_key |= t->indexes[i]->unique && !t->indexes[i]->primary;
    }
    if (s->concurrent && t->materialized == NOT_FILLED) {
        return status_new(UNSUPPORTED,
                          "CONCURRENTLY cannot be used when the materialized view is not populated");
    }
    if (s->concurrent && s->skip_data) {
        return status_sql(INVALID, "42601",
                          "REFRESH options CONCURRENTLY and WITH NO DATA cannot be used together");
    }
    if (s->concurrent && !has_key) {
        return status_hint(
            status_sql(INVALID, "55000", "cannot refresh materialized view \"%s.%s\" concurrently",
                       catalog_schema_by_id(d->catalog, t->schema_id)->name, t->name),
            "Create a unique index with no WHERE clause on one or more columns of the materialized "
            "view.");
    }
    char *sql = arena_strdup(d->a, t->view_sql);
    uint32_t id = t->id;
    uint64_t n;
    TRY(put_form(d, id, TEXT_OF_CATALOG, arena_strdup(d->a, ""), 0));
    d->has_rows = true;
    t = catalog_table_by_id(d->catalog, id);
    TRY(delete_all_rows(d, t, d->x->txn));
    TRY(s->skip_data ? NULL : fill_as_owner(d, t, sql, &n));
    d->x->env.view = t; /* A query that is bound again reads the system relations as it did. */
    struct status *st = put_form(d, id, TEXT_OF_CATALOG, sql, s->skip_data ? NOT_FILLED : FILLED);
    d->x->env.view = NULL;
    return st;
}
