/*
 * See ttl.h. The stored expression has names (catalog/row_ttl.h). To carry it from one search path or
 * catalog to another, it is bound to ids in the first, as any definition is, and printed in the second.
 */
#include "ttl.h"

#include "alter.h"
#include "analyze/analyze.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "catalog/catalog_names.h"
#include "catalog/extensions/cron_pattern.h"
#include "catalog/inherit.h"
#include "catalog/mentions.h"
#include "catalog/names.h"
#include "ddl/access/calls.h"
#include "ddl/literals.h"
#include "ddl/routine/routine.h"
#include "metadata/catalog_reads.h"
#include "print/print.h"
#include "sql/datetime.h"

/* ---- the expression ---- */

struct renaming {
    struct arena *arena;
    const char *table;
    const char *from, *to; /* a column or the whole row, and its new name; or NULL */
};

static struct status *rename_in_node(ProtobufCMessage *m, void *ctx)
{
    const struct renaming *r = ctx;
    if (m->descriptor != &pg_query__column_ref__descriptor) {
        return NULL;
    }
    PgQuery__ColumnRef *c = (PgQuery__ColumnRef *)m;
    bool is_row = c->fields[c->n_fields - 1]->node_case == PG_QUERY__NODE__NODE_A_STAR;
    if (c->n_fields > 1 && !is_row && strcmp(node_str(c->fields[c->n_fields - 2]), r->table) == 0) {
        c->fields += c->n_fields - 1;
        c->n_fields = 1;
    }
    if (r->from != NULL && strcmp(node_str(c->fields[0]), r->from) == 0) {
        c->fields[0]->string->sval = arena_strdup(r->arena, r->to);
    }
    return NULL;
}

static struct status *rewrite(struct ddl *d, struct renaming renaming, const char *sql, char **out)
{
    struct parsed *p = NULL;
    struct status *st = parse_sql(d->f, slice_str(arena_printf(d->a, "SELECT (%s\n)", sql)), &p);
    if (st != NULL) {
        st->position = 0;
        return status_wrap(st, TTL_EXPRESSION);
    }
    const PgQuery__SelectStmt *s = ((const PgQuery__Node *)parsed_node(p, 0))->select_stmt;
    if (parsed_count(p) != 1 || s->n_target_list != 1 || s->n_from_clause > 0 ||
        s->where_clause != NULL) {
        st = status_sql(INVALID, "42601", TTL_EXPRESSION " must be one expression");
    } else {
        PgQuery__Node *e = s->target_list[0]->res_target->val;
        st = tree_each(&e->base, rename_in_node, &renaming);
        st = st != NULL ? st : deparse_expr(d, e, out);
    }
    parsed_free(p);
    return st;
}

/* The environment in which a stored expression is read. */
static struct plan_env stored_env(const struct ddl *d, struct catalog *c)
{
    struct plan_env env = d->x->env;
    struct type_io *io = ARENA_NEW(d->a, struct type_io);
    *io = catalog_io(&env);
    if (c != d->catalog) { /* The session knows only the enum labels of its own catalog. */
        io->names = &catalog_names;
        io->names_ctx = c;
    }
    env.io = io;
    env.catalog = c;
    env.search_path_count = 0;
    env.is_definition = true;
    return env;
}

/* Whether the status says that the analysis was stopped, and so nothing about the expression. */
static bool is_interruption(const struct status *st)
{
    return status_is(st, STATUS_CANCELLED) || status_is(st, STATUS_TIMEOUT) ||
           status_is(st, STATUS_LIMIT) || status_is(st, STATUS_CONFLICT);
}

/* *out is NULL if the text has to stay as it is: it uses a user's operator without writing it, or has a
 * constant of regclass or its kind, which only a session can print. The uses that binding notes go into a
 * change of their own, which is discarded. */
static struct status *bind_text(struct ddl *d, struct plan_env env, const Sherd__V1__TableDesc *t,
                                const char *sql, char **out)
{
    SCOPED_CHANGE(scratch, d->f, d->router);
    struct exec x = {.env = env, .arena = scratch.a, .txn = d->x->txn, .schema = d->schema};
    char *bound = NULL;
    catalog_unref(scratch.catalog);
    scratch.catalog = catalog_ref(env.catalog);
    scratch.schema = d->schema;
    scratch.x = &x;
    struct status *st = expr_text_renamed(&scratch, t->name, sql, NULL, NULL, &bound);
    st = st != NULL ? st : literals_fix(&scratch, t, TYPE_TIMESTAMPTZ, &bound);
    *out = st == NULL && strstr(bound, "'::reg") == NULL ? arena_strdup(d->a, bound) : NULL;
    if (is_interruption(st)) {
        return st;
    }
    status_free(st);
    return NULL;
}

static struct status *store_text(struct ddl *d, Sherd__V1__TableDesc *t, struct renaming renaming,
                                 const char *sql)
{
    char *text = NULL;
    TRY(rewrite(d, renaming, sql, &text));
    row_ttl_set(t, d->a, TTL_EXPRESSION, text);
    return NULL;
}

static struct status *store_bound(struct ddl *d, Sherd__V1__TableDesc *t, const char *bound)
{
    struct plan_env env = stored_env(d, d->catalog);
    return store_text(d, t, (struct renaming){.table = t->name},
                      print_expr(&env, d->a, t, bound, (struct print_form){0}));
}

/* Analyzes the time of expiry in that catalog. `calls` gets the calls of routines, unless it is NULL. */
static struct status *check_expiry(struct ddl *d, struct catalog *c, const Sherd__V1__TableDesc *t,
                                   struct literals *calls)
{
    struct row_ttl ttl;
    if (!row_ttl_of(t, &ttl)) {
        return NULL;
    }
    const char *name = ttl.expression != NULL ? TTL_EXPRESSION : TTL_COLUMN;
    const char *sql = ttl.expression != NULL ? ttl.expression : quoted(d, ttl.column);
    struct plan_env env = stored_env(d, c);
    struct literals ignored = {.a = d->a};
    struct expr *e = NULL;
    env.literals = calls != NULL ? calls : &ignored;
    env.literals->binds_calls = true;
    struct status *st = inspect_table_expr(d->f, &env, t, sql, d->a, &e);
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

/* ---- CREATE TABLE and ALTER TABLE ---- */

static const char *expression_of(const Sherd__V1__TableDesc *t)
{
    struct row_ttl ttl;
    return t != NULL && row_ttl_of(t, &ttl) ? ttl.expression : NULL;
}

static bool had_expression(const struct catalog *c, const Sherd__V1__TableDesc *t)
{
    const char *old = expression_of(catalog_table_by_id(c, t->id));
    return old != NULL && strcmp(old, expression_of(t)) == 0;
}

/* The search path counts only for an expression that makes no sense without it, so that a user's
 * function cannot take the place of a built-in one. */
static struct status *take_expression(struct ddl *d, Sherd__V1__TableDesc *t)
{
    struct plan_env env = d->x->env;
    char *bound = NULL;
    TRY(store_text(d, t, (struct renaming){.table = t->name}, expression_of(t)));
    if (!status_consume(check_expiry(d, d->catalog, t, NULL))) {
        env.search_path_count = 0;
    }
    TRY(bind_text(d, env, t, expression_of(t), &bound));
    return bound != NULL ? store_bound(d, t, bound) : NULL;
}

/* A run reads the text with the default IntervalStyle. */
static struct status *check_interval(struct ddl *d, const char *text)
{
    struct datum value, zero;
    TRY(type_input(d->a, NULL, TYPE_INTERVAL, -1, slice_str(text), &value));
    TRY(type_input(d->a, NULL, TYPE_INTERVAL, -1, slice_str("0"), &zero));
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
    struct literals calls = {.a = d->a};
    if (!row_ttl_of(t, &ttl)) {
        return NULL;
    }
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
    if (ttl.expression == NULL) {
        TRY(check_interval(d, ttl.after));
    } else if (!had_expression(d->catalog, t)) {
        TRY(take_expression(d, t));
    }
    TRY(check_expiry(d, d->catalog, t, &calls));
    for (int i = 0; ttl.expression != NULL && !had_expression(d->catalog, t) && i < calls.n; i++) {
        TRY(permit_routine_schema(d, calls.v[i].routine));
    }
    return use_routines(d, &calls);
}

struct status *ttl_remove(struct ddl *d, Sherd__V1__TableDesc *t)
{
    size_t kept = 0;
    for (size_t i = 0; i < t->n_options; i++) {
        if (!row_ttl_is_option(t->options[i])) {
            t->options[kept++] = t->options[i];
        }
    }
    t->n_options = kept;
    return commit_table(d, t);
}

struct status *ttl_rename_column(struct ddl *d, Sherd__V1__TableDesc *t, const char *from,
                                 const char *to)
{
    struct row_ttl ttl;
    if (!row_ttl_of(t, &ttl)) {
        return NULL;
    }
    if (ttl.expression != NULL) {
        return store_text(d, t, (struct renaming){d->a, t->name, from, to}, ttl.expression);
    }
    if (strcmp(ttl.column, from) == 0) {
        row_ttl_set(t, d->a, TTL_COLUMN, to);
    }
    return NULL;
}

/* ---- changes of what a TTL uses ---- */

/* Takes cause, the error that the TTL would have from now on, or NULL. */
static struct status *refuse_if(const Sherd__V1__TableDesc *t, struct status *cause)
{
    if (cause == NULL || is_interruption(cause)) {
        return cause;
    }
    struct status *st =
        status_sql(INVALID, "2BP01",
                   "the row TTL of table \"%s\" depends on what this statement changes", t->name);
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
        TRY(refuse_if(all[i], check_expiry(d, d->catalog, all[i], NULL)));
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

/* Even a call with all its casts can go to a new function, if the old one is polymorphic. */
static struct status *check_same_calls(struct ddl *d, const Sherd__V1__TableDesc *t,
                                       const struct literals *was)
{
    struct literals is = {.a = d->a};
    TRY(check_expiry(d, d->catalog, t, &is));
    for (int i = 0, k = 0; i < was->n || k < is.n;) {
        if (next_call(was, &i) != next_call(&is, &k)) {
            return status_new(INVALID, TTL_EXPRESSION " would call another function");
        }
    }
    return NULL;
}

/* Whether the statement has changed the number of overloads of a routine that is called. */
static bool changes_overloads(struct ddl *d, struct catalog *before, const struct literals *calls)
{
    struct plan_env then = stored_env(d, before), now = stored_env(d, d->catalog);
    bool changes = false;
    for (int i = 0; i < calls->n && !changes; i++) {
        const Sherd__V1__RoutineDesc *r = catalog_routine_by_id(before, calls->v[i].routine);
        changes = r != NULL && routines_named(&then, d->a, r->schema_id, r->name).n !=
                                   routines_named(&now, d->a, r->schema_id, r->name).n;
    }
    return changes;
}

/* Most expressions have nothing to do with the statement, so it does not rely on what they refer to. */
static bool is_unrelated(struct ddl *d, struct catalog *before, const Sherd__V1__TableDesc *t)
{
    struct literals calls = {.a = d->a};
    bool was_recording = catalog_reads_record(d->catalog, false);
    bool is =
        !status_consume(check_expiry(d, before, catalog_table_by_id(before, t->id), &calls)) &&
        !status_consume(check_same_calls(d, t, &calls)) && !changes_overloads(d, before, &calls);
    (void)catalog_reads_record(d->catalog, was_recording);
    return is;
}

static struct status *follow(struct ddl *d, struct catalog *before, const Sherd__V1__TableDesc *t)
{
    const Sherd__V1__TableDesc *old = catalog_table_by_id(before, t->id);
    struct literals calls = {.a = d->a};
    struct status *st = check_expiry(d, before, old, &calls);
    if (is_interruption(st)) {
        return st;
    }
    if (status_consume(st) || !status_consume(check_same_calls(d, t, &calls))) {
        return NULL; /* It was broken already, or its names still lead to the same objects. */
    }
    Sherd__V1__TableDesc *copy = NULL;
    char *bound = NULL;
    TRY(copy_table(d, t, &copy));
    TRY(bind_text(d, stored_env(d, before), old, expression_of(old), &bound));
    if (bound != NULL && find_column(old, old->name) == NULL) {
        TRY(rewrite(d, (struct renaming){d->a, old->name, old->name, t->name}, bound, &bound));
    }
    if (bound != NULL) {
        TRY(store_bound(d, copy, bound));
    }
    TRY(refuse_if(t, check_same_calls(d, copy, &calls)));
    return commit_table(d, copy);
}

/* A statement that has changed an expression has done all that is needed. */
struct status *ttls_follow(struct ddl *d, struct catalog *before, const PgQuery__Node *statement)
{
    bool may_change_names = statement->node_case == PG_QUERY__NODE__NODE_RENAME_STMT ||
                            statement->node_case == PG_QUERY__NODE__NODE_ALTER_OBJECT_SCHEMA_STMT ||
                            catalog_routines_stamp(before) != catalog_routines_stamp(d->catalog);
    /* Without formats, the server is removing the temporary objects of a session that has ended. */
    if (!may_change_names || d->x->env.io == NULL) {
        return NULL;
    }
    uint32_t by_name = CATALOG_MENTIONS_BY_NAME;
    struct mentioners all = mentioners_of(d->catalog, d->a, &by_name, 1, false);
    for (int i = 0; i < all.n; i++) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, all.v[i].id);
        if (expression_of(t) != NULL && t->database_id == d->x->env.database_id &&
            had_expression(before, t)) {
            TRY(is_unrelated(d, before, t) ? NULL : follow(d, before, t));
            TRY(turn_share(d->f));
        }
    }
    return NULL;
}
