/*
 * See ttl.h. The expression is not stored bound, because dumps show it as an option. It is checked
 * with an empty search path instead, so it names every object of a user with its schema. The
 * dependency walker does not see those names, so ttl_check_names() guards them.
 */
#include "ttl.h"

#include "alter.h"
#include "analyze/analyze.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "catalog/catalog_names.h"
#include "catalog/cron_pattern.h"
#include "catalog/inherit.h"
#include "catalog/mentions.h"
#include "catalog/names.h"
#include "ddl/routine/routine.h"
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

/* Analyzes the time of expiry in that catalog. *out gets the calls of routines, in its arena. */
static struct status *check_expiry(struct ddl *d, struct catalog *catalog,
                                   const Sherd__V1__TableDesc *t, const struct row_ttl *ttl,
                                   struct literals *out)
{
    const char *name = ttl->expression != NULL ? TTL_EXPRESSION : TTL_COLUMN;
    const char *sql = ttl->expression != NULL ? ttl->expression : quoted(d, ttl->column);
    struct plan_env env = d->x->env;
    struct type_io io;
    struct expr *e = NULL;
    env.catalog = catalog;
    env.search_path_count = 0;
    env.is_definition = true;
    env.literals = out;
    out->binds_calls = true;
    if (catalog != d->catalog) { /* The session knows only the enum labels of its own catalog. */
        io = *env.io;
        io.names = &catalog_names;
        io.names_ctx = catalog;
        env.io = &io;
    }
    struct status *st = analyze_table_expr(d->f, &env, t, sql, out->a, &e);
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

/* A transaction that drops one of the routines meanwhile conflicts with this one. */
static struct status *use_routines(struct ddl *d, const struct literals *found)
{
    for (int i = 0; i < found->n; i++) {
        const Sherd__V1__RoutineDesc *r = catalog_routine_by_id(d->catalog, found->v[i].routine);
        if (r == NULL) {
            continue;
        }
        if (catalog_schema_by_id(d->catalog, r->schema_id) != NULL &&
            catalog_schema_by_id(d->catalog, r->schema_id)->temp_node != 0) {
            return status_new(UNSUPPORTED, TTL_EXPRESSION " cannot call a temporary function");
        }
        routine_note_use(d, r->id);
    }
    return NULL;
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
    struct literals found = {.a = d->a};
    TRY(check_expiry(d, d->catalog, t, &ttl, &found));
    return use_routines(d, &found);
}

/* Whether the status says that the analysis was stopped, and so nothing about the expression. */
static bool is_interruption(const struct status *st)
{
    return status_is(st, STATUS_CANCELLED) || status_is(st, STATUS_TIMEOUT) ||
           status_is(st, STATUS_LIMIT);
}

/* Takes cause, the error that the TTL would have from now on. */
static struct status *refuse_change(const Sherd__V1__TableDesc *t, const char *reason,
                                    struct status *cause)
{
    if (is_interruption(cause)) {
        return cause;
    }
    struct status *st =
        status_sql(INVALID, "2BP01", "the row TTL of table \"%s\" %s", t->name, reason);
    st = status_detail(st, "After the change: %s.", cause->message);
    status_free(cause);
    return status_hint(st, "Change the TTL first, or remove it with ALTER TABLE ... RESET (ttl).");
}

static struct status *check_columns(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    struct row_ttl ttl;
    struct literals found = {.a = d->a};
    struct status *cause =
        row_ttl_of(t, &ttl) ? check_expiry(d, d->catalog, t, &ttl, &found) : NULL;
    if (cause == NULL) {
        return NULL;
    }
    return refuse_change(t, "needs this column", cause);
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

/* The id of the first routine from position *io_at on, or 0. */
static uint32_t next_call(const struct literals *l, int *io_at)
{
    uint32_t id = 0;
    while (id == 0 && *io_at < l->n) {
        id = l->v[(*io_at)++].routine;
    }
    return id;
}

static bool calls_the_same(const struct literals *x, const struct literals *y)
{
    for (int i = 0, k = 0; i < x->n || k < y->n;) {
        if (next_call(x, &i) != next_call(y, &k)) {
            return false;
        }
    }
    return true;
}

static struct status *check_names(struct ddl *d, struct catalog *before,
                                  const Sherd__V1__TableDesc *t)
{
    SCOPED_ARENA(a);
    struct literals was = {.a = a}, is = {.a = a};
    struct row_ttl ttl;
    (void)row_ttl_of(t, &ttl);
    struct status *st = check_expiry(d, before, t, &ttl, &was);
    if (is_interruption(st)) {
        return st;
    }
    if (status_consume(st)) {
        return NULL; /* A TTL that was broken already must not block other statements. */
    }
    st = check_expiry(d, d->catalog, t, &ttl, &is);
    if (st == NULL && !calls_the_same(&was, &is)) {
        st = status_new(INVALID, TTL_EXPRESSION " would call another function");
    }
    return st != NULL ? refuse_change(t, "depends on an object that this statement changes", st)
                      : NULL;
}

/* Statements about tables and their parts are frequent, and need not check any TTL here. */
static bool is_table_or_part(PgQuery__ObjectType type)
{
    switch ((int)type) {
    case PG_QUERY__OBJECT_TYPE__OBJECT_TABLE:
    case PG_QUERY__OBJECT_TYPE__OBJECT_VIEW:
    case PG_QUERY__OBJECT_TYPE__OBJECT_MATVIEW:
    case PG_QUERY__OBJECT_TYPE__OBJECT_SEQUENCE:
    case PG_QUERY__OBJECT_TYPE__OBJECT_INDEX:
    case PG_QUERY__OBJECT_TYPE__OBJECT_COLUMN:
    case PG_QUERY__OBJECT_TYPE__OBJECT_TABCONSTRAINT:
    case PG_QUERY__OBJECT_TYPE__OBJECT_TRIGGER:
    case PG_QUERY__OBJECT_TYPE__OBJECT_POLICY:
        return true;
    default:
        return false;
    }
}

/* Whether it can take a name from a schema, a type or the like. */
static bool may_remove_names(const PgQuery__Node *n)
{
    switch ((int)n->node_case) {
    case PG_QUERY__NODE__NODE_DROP_STMT:
        return !is_table_or_part(n->drop_stmt->remove_type);
    case PG_QUERY__NODE__NODE_RENAME_STMT:
        return !is_table_or_part(n->rename_stmt->rename_type);
    case PG_QUERY__NODE__NODE_ALTER_OBJECT_SCHEMA_STMT:
        return !is_table_or_part(n->alter_object_schema_stmt->object_type);
    case PG_QUERY__NODE__NODE_ALTER_TABLE_STMT:
        return !is_table_or_part(n->alter_table_stmt->objtype);
    case PG_QUERY__NODE__NODE_ALTER_ENUM_STMT:
    case PG_QUERY__NODE__NODE_DROP_OWNED_STMT:
        return true;
    default:
        return false;
    }
}

static bool list_if_has_expression(void *ids, const Sherd__V1__TableDesc *t)
{
    struct row_ttl ttl;
    if (row_ttl_of(t, &ttl) && ttl.expression != NULL) {
        buf_put_u32(ids, t->id);
    }
    return true;
}

struct status *ttl_check_names(struct ddl *d, struct catalog *before,
                               const PgQuery__Node *statement)
{
    SCOPED_BUF(ids);
    if (d->x->env.io == NULL) {
        return NULL; /* The server is removing the temporary objects of a session that has ended. */
    }
    if (catalog_routines_stamp(before) != catalog_routines_stamp(d->catalog) ||
        may_remove_names(statement)) {
        each_table_mentioning(d->catalog, CATALOG_MENTIONS_BY_NAME, false, list_if_has_expression,
                              &ids);
    }
    for (size_t at = 0; at < ids.len; at += sizeof(uint32_t)) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, get_u32(ids.data + at));
        if (t->database_id == d->x->env.database_id) {
            TRY(check_names(d, before, t));
            TRY(turn_share(d->f));
        }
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
