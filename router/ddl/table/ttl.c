/*
 * See ttl.h. The expression is not stored bound, because dumps show it as an option. It is checked
 * with an empty search path instead, so it names every object of a user with its schema.
 */
#include "ttl.h"

#include "alter.h"
#include "analyze/analyze.h"
#include "catalog/cron_pattern.h"
#include "catalog/inherit.h"
#include "catalog/names.h"
#include "sql/datetime.h"

static void set_option(struct ddl *d, Sherd__V1__TableDesc *t, const char *name, const char *value)
{
    const char *prefix = arena_printf(d->a, "%s=", name);
    for (size_t i = 0; i < t->n_options; i++) {
        if (strncmp(t->options[i], prefix, strlen(prefix)) == 0) {
            t->options[i] = arena_printf(d->a, "%s%s", prefix, value);
        }
    }
}

struct renaming {
    struct arena *arena;
    const char *table;
    const char *from, *to; /* a column and its new name; or NULL */
};

static struct status *rename_in_node(ProtobufCMessage *m, void *ctx)
{
    const struct renaming *r = ctx;
    if (m->descriptor != &pg_query__column_ref__descriptor) {
        return NULL;
    }
    PgQuery__ColumnRef *c = (PgQuery__ColumnRef *)m;
    if (c->n_fields > 1 && strcmp(node_str(c->fields[c->n_fields - 2]), r->table) == 0) {
        c->fields += c->n_fields - 1;
        c->n_fields = 1;
    }
    if (r->from != NULL && strcmp(node_str(c->fields[0]), r->from) == 0) {
        c->fields[0]->string->sval = arena_strdup(r->arena, r->to);
    }
    return NULL;
}

static struct status *rewrite_expression(struct ddl *d, Sherd__V1__TableDesc *t, const char *sql,
                                         const char *from, const char *to)
{
    struct parsed *p = NULL;
    struct status *st = parse_sql(d->f, slice_str(arena_printf(d->a, "SELECT (%s\n)", sql)), &p);
    if (st != NULL) {
        st->position = 0;
        return status_wrap(st, TTL_EXPRESSION);
    }
    const PgQuery__SelectStmt *s = ((const PgQuery__Node *)parsed_node(p, 0))->select_stmt;
    char *text = NULL;
    if (parsed_count(p) != 1 || s->n_target_list != 1 || s->n_from_clause > 0 ||
        s->where_clause != NULL) {
        st = status_sql(INVALID, "42601", TTL_EXPRESSION " must be one expression");
    } else {
        PgQuery__Node *e = s->target_list[0]->res_target->val;
        st = tree_each(&e->base, rename_in_node, &(struct renaming){d->a, t->name, from, to});
        st = st != NULL ? st : deparse_expr(d, e, &text);
    }
    parsed_free(p);
    TRY(st);
    set_option(d, t, TTL_EXPRESSION, text);
    return NULL;
}

static struct status *check_expiry(struct ddl *d, const Sherd__V1__TableDesc *t,
                                   const struct row_ttl *ttl)
{
    const char *name = ttl->expression != NULL ? TTL_EXPRESSION : TTL_COLUMN;
    const char *sql = ttl->expression != NULL ? ttl->expression : quoted(d, ttl->column);
    struct plan_env env = d->x->env;
    struct expr *e = NULL;
    env.search_path_count = 0;
    struct status *st = analyze_table_expr(d->f, &env, t, sql, d->a, &e);
    if (st != NULL) {
        st->position = 0;
        return status_wrap(st, "%s", name);
    }
    if (e->type != TYPE_TIMESTAMPTZ && e->type != TYPE_TIMESTAMP && e->type != TYPE_DATE) {
        return status_sql(INVALID, "42804", "%s must be a timestamp or a date, not of type %s",
                          name, type_shown(d->a, env.io, e->type, -1));
    }
    return expr_is_volatile(e) ? status_sql(INVALID, "42P17", "%s must not be volatile", name)
                               : NULL;
}

static struct status *check_interval(struct ddl *d, const char *text)
{
    struct datum value, zero;
    TRY(type_input(d->a, d->x->env.io, TYPE_INTERVAL, -1, slice_str(text), &value));
    TRY(type_input(d->a, d->x->env.io, TYPE_INTERVAL, -1, slice_str("0"), &zero));
    return type_compare(TYPE_INTERVAL, &value, &zero) < 0
               ? status_sql(INVALID, "22023", TTL_AFTER " must not be negative")
               : NULL;
}

struct status *ttl_take_options(struct ddl *d, Sherd__V1__TableDesc *t)
{
    struct row_ttl ttl;
    struct cron_pattern pattern;
    if (!row_ttl_of(t, &ttl)) {
        return NULL;
    }
    TRY(version_need(meta_version(d->router->meta), FEATURE_SCHEDULES));
    if (table_is_temporary(d, t) || t->materialized != 0) {
        return status_new(UNSUPPORTED,
                          "a temporary table or a materialized view cannot have a row TTL");
    }
    if ((ttl.expression != NULL) == (ttl.column != NULL) ||
        (ttl.after != NULL) != (ttl.column != NULL)) {
        return status_hint(status_sql(INVALID, "22023",
                                      "a row TTL needs either " TTL_EXPRESSION ", or " TTL_COLUMN
                                      " and " TTL_AFTER),
                           "ALTER TABLE ... RESET (ttl) removes all options of the TTL.");
    }
    TRY(cron_pattern_parse(ttl.schedule, &pattern));
    TRY(ttl.expression != NULL ? rewrite_expression(d, t, ttl.expression, NULL, NULL)
                               : check_interval(d, ttl.after));
    (void)row_ttl_of(t, &ttl);
    return check_expiry(d, t, &ttl);
}

static struct status *check_columns(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    struct row_ttl ttl;
    struct status *cause = row_ttl_of(t, &ttl) ? check_expiry(d, t, &ttl) : NULL;
    if (cause == NULL) {
        return NULL;
    }
    struct status *st =
        status_sql(INVALID, "2BP01", "the row TTL of table \"%s\" needs this column", t->name);
    st = status_detail(st, "After the change: %s.", cause->message);
    status_free(cause);
    return status_hint(st, "Change the TTL first, or remove it with ALTER TABLE ... RESET (ttl).");
}

struct status *ttl_check_columns(struct ddl *d, uint32_t table_id)
{
    const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, table_id);
    int count = 0;
    const Sherd__V1__TableDesc **all =
        t != NULL ? table_and_below(d->catalog, d->a, t, &count) : NULL;
    for (int i = 0; i < count; i++) {
        TRY(check_columns(d, all[i]));
    }
    return NULL;
}

struct status *ttl_rename_column(struct ddl *d, Sherd__V1__TableDesc *t, const char *from,
                                 const char *to)
{
    struct row_ttl ttl;
    if (!row_ttl_of(t, &ttl)) {
        return NULL;
    }
    if (ttl.column != NULL && strcmp(ttl.column, from) == 0) {
        set_option(d, t, TTL_COLUMN, to);
    }
    return ttl.expression != NULL ? rewrite_expression(d, t, ttl.expression, from, to) : NULL;
}
