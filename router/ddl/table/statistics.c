/*
 * CREATE, ALTER, DROP and COMMENT ON STATISTICS. The objects are kept in their tables' descriptors.
 * The next analysis of the table describes their columns together (stats/analyze.c).
 */
#include "statistics.h"

#include "alter.h"
#include "analyze/analyze.h"
#include "catalog/mentions.h"
#include "catalog/names.h"
#include "ddl/literals.h"
#include "print/print.h"
#include "router_internal.h"
#include "sql/array.h"
#include "temporary.h"
#include "tuning.h"
#include "virtual.h"

#define STATISTICS PG_QUERY__OBJECT_TYPE__OBJECT_STATISTIC_EXT

enum { COLUMNS_MAX = 8, TARGET_MAX = 10000, KINDS = 3 };
static const char kind_letters[] = "dfm";
static const char *const kind_names[KINDS] = {"ndistinct", "dependencies", "mcv"};

struct found {
    const Sherd__V1__TableDesc *table; /* NULL: there is none */
    size_t at;
};

static bool is_there(const struct catalog *c, const Sherd__V1__TableDesc *t,
                     const Sherd__V1__StatisticsDesc *s)
{
    for (size_t i = 0; i < s->n_ordinals; i++) {
        if (s->ordinals[i] >= t->n_columns || t->columns[s->ordinals[i]]->dropped) {
            return false;
        }
    }
    return catalog_schema_by_id(c, s->schema_id) != NULL;
}

/* id: its schema's, or without a name its own. */
static struct found find_in(const struct plan_env *env, const Sherd__V1__TableDesc *t, uint32_t id,
                            const char *name)
{
    for (size_t k = 0; t != NULL && t->database_id == env->database_id && k < t->n_statistics;
         k++) {
        const Sherd__V1__StatisticsDesc *s = t->statistics[k];
        if ((name == NULL ? s->oid == id : s->schema_id == id && strcmp(s->name, name) == 0) &&
            is_there(env->catalog, t, s)) {
            return (struct found){t, k};
        }
    }
    return (struct found){0};
}

static struct found find(const struct plan_env *env, struct arena *a, uint32_t id, const char *name)
{
    if (name == NULL) {
        return find_in(env, catalog_table_with(env->catalog, id), id, NULL);
    }
    struct mentioners all = objects_named(env->catalog, a, name);
    struct found x = {0};
    for (int i = 0; i < all.n && x.table == NULL; i++) {
        x = find_in(env, hit_table(&all.v[i]), id, name);
    }
    return x;
}

static struct found find_named(struct ddl *d, size_t n, PgQuery__Node *const *names)
{
    const struct plan_env *env = &d->x->env;
    struct found x = {0};
    if (n > 1) {
        const Sherd__V1__SchemaDesc *s = plan_env_find(env, slice_str(node_str(names[n - 2])));
        return s != NULL ? find(env, d->a, s->id, name_last(names, n)) : x;
    }
    for (int i = 0; i < env->search_path_count && x.table == NULL; i++) {
        x = find(env, d->a, env->search_path[i], name_last(names, n));
    }
    return x;
}

void statistics_tell_of_drop(struct ddl *d, const struct catalog *before, uint32_t schema)
{
    struct mentioners all = mentioners_of(d->catalog, d->a, &schema, 1, false);
    for (int i = 0; i < all.n; i++) {
        const Sherd__V1__TableDesc *t = hit_table(&all.v[i]);
        for (size_t k = 0; t != NULL && k < t->n_statistics; k++) {
            const Sherd__V1__StatisticsDesc *s = t->statistics[k];
            if (t->database_id == d->x->env.database_id && s->schema_id == schema &&
                is_there(before, t, s)) {
                ddl_notice(d, "drop cascades to statistics object %s.%s",
                           quote_name(d->a, schema_name(before, schema)),
                           quote_name(d->a, s->name));
            }
        }
    }
}

/* ---- CREATE ---- */

/* A column in parentheses is a column. Returns NULL for an expression. */
static const char *column_named(const PgQuery__StatsElem *e)
{
    if (e->expr == NULL) {
        return e->name;
    }
    bool is_name = e->expr->node_case == PG_QUERY__NODE__NODE_COLUMN_REF;
    return is_name ? name_last(e->expr->column_ref->fields, e->expr->column_ref->n_fields) : NULL;
}

static struct status *refuse_virtual(void)
{
    return status_new(UNSUPPORTED,
                      "statistics creation on virtual generated columns is not supported");
}

static struct status *read_expression(struct ddl *d, const Sherd__V1__TableDesc *t,
                                      PgQuery__Node *n, bool is_alone, Sherd__V1__StatisticsDesc *s)
{
    struct expr *e = NULL;
    char *sql = NULL;
    TRY(analyze_table_node(d->f, &d->x->env, t, n, "statistics expression", d->a, &e));
    if (!is_alone && !type_has_order(e->type)) {
        return status_new(
            UNSUPPORTED,
            "expression cannot be used in multivariate statistics because its type %s "
            "has no default btree operator class",
            type_shown(d->a, d->x->env.io, e->type, -1));
    }
    TRY(expr_text(d, t->name, n, &sql));
    TRY(literals_fix(d, t, e->type, &sql));
    bool is_virtual = false;
    TRY(virtual_is_read(d, t, sql, &is_virtual));
    TRY(is_virtual ? refuse_virtual() : NULL);
    for (size_t i = 0; i < s->n_expression_sql; i++) {
        if (strcmp(s->expression_sql[i], sql) == 0) {
            return status_sql(INVALID, "42701", "duplicate expression in statistics definition");
        }
    }
    s->expression_sql[s->n_expression_sql++] = sql;
    return NULL;
}

static struct status *read_columns(struct ddl *d, const Sherd__V1__TableDesc *t,
                                   const PgQuery__CreateStatsStmt *c, Sherd__V1__StatisticsDesc *s)
{
    bool *is_named = ARENA_ARRAY(d->a, bool, t->n_columns + 1);
    if (c->n_exprs > COLUMNS_MAX) {
        return status_sql(LIMIT, "54011", "cannot have more than %d columns in statistics",
                          COLUMNS_MAX);
    }
    s->expression_sql = ARENA_ARRAY(d->a, char *, COLUMNS_MAX);
    for (size_t i = 0; i < c->n_exprs; i++) {
        const char *name = column_named(c->exprs[i]->stats_elem);
        if (name == NULL) {
            TRY(read_expression(d, t, c->exprs[i]->stats_elem->expr, c->n_exprs == 1, s));
            continue;
        }
        const Sherd__V1__ColumnDesc *column = find_column(t, name);
        if (column == NULL || !column_is_visible(t, column)) {
            return status_sql(NOT_FOUND, "42703", "column \"%s\" does not exist", name);
        }
        TRY(column->is_declared_virtual ? refuse_virtual() : NULL);
        if (is_named[column->ordinal]) {
            return status_sql(INVALID, "42701", "duplicate column name in statistics definition");
        }
        is_named[column->ordinal] = true;
    }
    s->ordinals = ARENA_ARRAY(d->a, uint32_t, COLUMNS_MAX);
    for (uint32_t i = 0; i < t->n_columns; i++) {
        if (is_named[i]) {
            s->ordinals[s->n_ordinals++] = i;
        }
    }
    return s->n_ordinals > 1 || s->n_expression_sql > 0
               ? NULL
               : status_sql(INVALID, "42P17", "extended statistics require at least 2 columns");
}

static struct status *read_kinds(struct ddl *d, const PgQuery__CreateStatsStmt *c, char **out)
{
    bool is_named[KINDS] = {false};
    if (c->n_exprs == 1 && c->n_stat_types > 0) {
        return status_new(UNSUPPORTED,
                          "when building statistics on a single expression, statistics "
                          "kinds may not be specified");
    }
    for (size_t i = 0; i < c->n_stat_types; i++) {
        int k = 0;
        while (k < KINDS && strcmp(kind_names[k], node_str(c->stat_types[i])) != 0) {
            k++;
        }
        if (k == KINDS) {
            return status_sql(INVALID, "42601", "unrecognized statistics kind \"%s\"",
                              node_str(c->stat_types[i]));
        }
        is_named[k] = true;
    }
    char *next = *out = ARENA_ARRAY(d->a, char, KINDS + 1);
    for (int k = 0; k < KINDS; k++) {
        if (is_named[k] || (c->n_stat_types == 0 && c->n_exprs > 1)) {
            *next++ = kind_letters[k];
        }
    }
    return NULL;
}

/* The name that PostgreSQL gives: the table, the columns and "stat", with a number if it is taken. */
static char *name_after(struct ddl *d, const Sherd__V1__TableDesc *t, const char *columns)
{
    char *name = choose_name(d, t->schema_id, t->name, columns, "stat");
    for (int i = 1; find(&d->x->env, d->a, t->schema_id, name).table != NULL; i++) {
        name = choose_name(d, t->schema_id, t->name, columns, arena_printf(d->a, "stat%d", i));
    }
    return name;
}

static char *default_name(struct ddl *d, const Sherd__V1__TableDesc *t,
                          const PgQuery__CreateStatsStmt *c)
{
    const char *columns = "";
    for (size_t i = 0; i < c->n_exprs; i++) {
        const PgQuery__StatsElem *e = c->exprs[i]->stats_elem;
        columns = arena_printf(d->a, "%s%s%s", columns, i > 0 ? "_" : "",
                               e->expr != NULL ? "expr" : e->name);
    }
    return name_after(d, t, columns);
}

static struct status *add(struct ddl *d, const Sherd__V1__TableDesc *old,
                          Sherd__V1__StatisticsDesc *s)
{
    Sherd__V1__TableDesc *t;
    TRY(allocate_in_schema(d, old->schema_id, TEMPORARY_PART, &s->oid));
    TRY(copy_table(d, old, &t));
    size_t size = sizeof(Sherd__V1__StatisticsDesc *) * t->n_statistics;
    t->statistics =
        arena_grow(d->a, t->statistics, size, size + sizeof(Sherd__V1__StatisticsDesc *));
    t->statistics[t->n_statistics++] = s;
    return commit_table(d, t);
}

static struct status *create(struct ddl *d, const PgQuery__CreateStatsStmt *c)
{
    if (c->n_relations != 1 || c->relations[0]->node_case != PG_QUERY__NODE__NODE_RANGE_VAR) {
        return status_new(UNSUPPORTED, "only a single relation is allowed in CREATE STATISTICS");
    }
    const PgQuery__RangeVar *from = c->relations[0]->range_var;
    const Sherd__V1__TableDesc *old;
    Sherd__V1__StatisticsDesc *s = ARENA_NEW(d->a, Sherd__V1__StatisticsDesc);
    PgQuery__RangeVar name = PG_QUERY__RANGE_VAR__INIT;
    sherd__v1__statistics_desc__init(s);
    s->target = -1;
    s->name = name.relname = arena_strdup(d->a, name_last(c->defnames, c->n_defnames));
    name.schemaname =
        arena_strdup(d->a, c->n_defnames > 1 ? node_str(c->defnames[c->n_defnames - 2]) : "");
    TRY(c->n_defnames > 0 ? find_creation_schema(d, &name, &s->schema_id) : NULL);
    TRY(find_table(d, from->schemaname, from->relname, NEED_OWNER, false, &old));
    if (c->n_defnames == 0) {
        s->schema_id = old->schema_id;
        s->name = default_name(d, old, c);
    }
    if (find(&d->x->env, d->a, s->schema_id, s->name).table != NULL) {
        if (c->if_not_exists) {
            ddl_notice(d, "statistics object \"%s\" already exists, skipping", s->name);
            return NULL;
        }
        return status_sql(ALREADY_EXISTS, "42710", "statistics object \"%s\" already exists",
                          s->name);
    }
    TRY(read_columns(d, old, c, s));
    TRY(read_kinds(d, c, &s->kinds));
    return add(d, old, s);
}

struct status *statistics_copy(struct ddl *d, const Sherd__V1__TableDesc *t,
                               const Sherd__V1__TableDesc *source, size_t at)
{
    const Sherd__V1__StatisticsDesc *from = source->statistics[at];
    if (!is_there(d->catalog, source, from)) {
        return NULL;
    }
    Sherd__V1__StatisticsDesc *s =
        memcpy(ARENA_NEW(d->a, Sherd__V1__StatisticsDesc), from, sizeof(*s));
    s->ordinals = ARENA_ARRAY(d->a, uint32_t, COLUMNS_MAX);
    const char *columns = "";
    for (size_t i = 0; i < s->n_ordinals + s->n_expression_sql; i++) {
        const char *name = "expr";
        if (i < s->n_ordinals) {
            name = source->columns[from->ordinals[i]]->name;
            s->ordinals[i] = find_column(t, name)->ordinal;
        }
        columns = arena_printf(d->a, "%s%s%s", columns, i > 0 ? "_" : "", name);
    }
    s->schema_id = t->schema_id;
    s->name = name_after(d, t, columns);
    s->target = -1;
    return add(d, t, s);
}

/* ---- ALTER, DROP, COMMENT ---- */

static struct status *move(struct ddl *d, Sherd__V1__StatisticsDesc *s, const char *schema,
                           char *name)
{
    PgQuery__RangeVar to = PG_QUERY__RANGE_VAR__INIT;
    to.schemaname = arena_strdup(d->a, schema);
    s->name = to.relname = name;
    TRY(find_creation_schema(d, &to, &s->schema_id));
    struct found x = find(&d->x->env, d->a, s->schema_id, name);
    return x.table == NULL || x.table->statistics[x.at]->oid == s->oid
               ? NULL
               : status_sql(ALREADY_EXISTS, "42710",
                            "statistics object \"%s\" already exists in schema \"%s\"", name,
                            schema);
}

void statistics_remove(struct ddl *d, Sherd__V1__TableDesc *t, uint32_t oid)
{
    for (size_t i = 0; i < t->n_statistics; i++) {
        if (t->statistics[i]->oid == oid) {
            t->statistics[i] = t->statistics[--t->n_statistics];
        }
    }
    comments_forget(d, CLASS_PG_STATISTIC_EXT, oid, 0);
}

static struct status *change(struct ddl *d, const PgQuery__Node *n, Sherd__V1__TableDesc *t,
                             size_t at)
{
    Sherd__V1__StatisticsDesc *s = t->statistics[at];
    uint32_t owner;
    switch (n->node_case) {
    case PG_QUERY__NODE__NODE_RENAME_STMT:
        return move(d, s, schema_name(d->catalog, s->schema_id), n->rename_stmt->newname);
    case PG_QUERY__NODE__NODE_ALTER_OBJECT_SCHEMA_STMT:
        return move(d, s, n->alter_object_schema_stmt->newschema, s->name);
    case PG_QUERY__NODE__NODE_ALTER_OWNER_STMT:
        TRY(role_named(d, n->alter_owner_stmt->newowner, &owner));
        return owner == OWNER_OF(d->catalog, t)
                   ? NULL
                   : status_hint(
                         status_new(UNSUPPORTED,
                                    "a statistics object belongs to the owner of its table"),
                         "Change the owner of the table.");
    case PG_QUERY__NODE__NODE_ALTER_STATS_STMT:
        s->target = tuning_target(n->alter_stats_stmt->stxstattarget);
        s->target = s->target < TARGET_MAX ? s->target : TARGET_MAX;
        return s->target >= -1
                   ? NULL
                   : status_sql(INVALID, "22023", "statistics target %d is too low", s->target);
    case PG_QUERY__NODE__NODE_COMMENT_STMT:
        if (n->comment_stmt->comment[0] != '\0') {
            comment_put(d, t->database_id, CLASS_PG_STATISTIC_EXT, s->oid,
                        n->comment_stmt->comment);
            return NULL;
        }
        comments_forget(d, CLASS_PG_STATISTIC_EXT, s->oid, 0);
        return NULL;
    default:
        statistics_remove(d, t, s->oid);
        return NULL;
    }
}

static struct status *change_named(struct ddl *d, const PgQuery__Node *n, size_t nnames,
                                   PgQuery__Node *const *names, bool missing_ok)
{
    TRY(open_qualifier(d, nnames > 1 ? node_str(names[nnames - 2]) : NULL));
    struct found x = find_named(d, nnames, names);
    Sherd__V1__TableDesc *t;
    if (x.table == NULL && missing_ok) {
        ddl_notice(d, "statistics object \"%s\" does not exist, skipping",
                   name_last(names, nnames));
        return NULL;
    }
    if (x.table == NULL) {
        return status_sql(NOT_FOUND, "42704", "statistics object \"%s\" does not exist",
                          name_last(names, nnames));
    }
    /* It has its table's owner, but a schema of its own, whose owner may drop it. */
    if (n->node_case != PG_QUERY__NODE__NODE_DROP_STMT ||
        status_consume(
            open_object(d, ACL_SCHEMA, x.table->statistics[x.at]->schema_id, NEED_OWNER))) {
        TRY(open_object(d, ACL_TABLE, x.table->id, NEED_OWNER));
    }
    TRY(copy_table(d, x.table, &t));
    TRY(change(d, n, t, x.at));
    return commit_table(d, t);
}

/* The (first) statistics object that a statement for any kind of object names; else NULL. */
static const PgQuery__Node *object_of(const PgQuery__Node *n)
{
    switch (n->node_case) {
    case PG_QUERY__NODE__NODE_RENAME_STMT:
        return n->rename_stmt->rename_type == STATISTICS ? n->rename_stmt->object : NULL;
    case PG_QUERY__NODE__NODE_ALTER_OBJECT_SCHEMA_STMT:
        return n->alter_object_schema_stmt->object_type == STATISTICS
                   ? n->alter_object_schema_stmt->object
                   : NULL;
    case PG_QUERY__NODE__NODE_ALTER_OWNER_STMT:
        return n->alter_owner_stmt->object_type == STATISTICS ? n->alter_owner_stmt->object : NULL;
    case PG_QUERY__NODE__NODE_COMMENT_STMT:
        return n->comment_stmt->objtype == STATISTICS ? n->comment_stmt->object : NULL;
    case PG_QUERY__NODE__NODE_DROP_STMT:
        return n->drop_stmt->remove_type == STATISTICS ? n->drop_stmt->objects[0] : NULL;
    default:
        return NULL;
    }
}

bool is_about_statistics(const PgQuery__Node *n)
{
    return n->node_case == PG_QUERY__NODE__NODE_CREATE_STATS_STMT ||
           n->node_case == PG_QUERY__NODE__NODE_ALTER_STATS_STMT || object_of(n) != NULL;
}

struct status *ddl_statistics(struct ddl *d, const PgQuery__Node *n)
{
    d->tag = n->node_case == PG_QUERY__NODE__NODE_COMMENT_STMT ? "COMMENT" : "ALTER STATISTICS";
    switch (n->node_case) {
    case PG_QUERY__NODE__NODE_CREATE_STATS_STMT:
        d->tag = "CREATE STATISTICS";
        return create(d, n->create_stats_stmt);
    case PG_QUERY__NODE__NODE_ALTER_STATS_STMT:
        return change_named(d, n, n->alter_stats_stmt->n_defnames, n->alter_stats_stmt->defnames,
                            n->alter_stats_stmt->missing_ok);
    case PG_QUERY__NODE__NODE_DROP_STMT:
        d->tag = "DROP STATISTICS";
        for (size_t i = 0; i < n->drop_stmt->n_objects; i++) {
            const PgQuery__List *name = n->drop_stmt->objects[i]->list;
            TRY(change_named(d, n, name->n_items, name->items, n->drop_stmt->missing_ok));
        }
        return NULL;
    default:
        return change_named(d, n, object_of(n)->list->n_items, object_of(n)->list->items, false);
    }
}

/* ---- the catalogs ---- */

const char *statistics_text(const struct plan_env *env, struct arena *a, uint32_t oid,
                            bool is_whole)
{
    struct found x = find(env, a, oid, NULL);
    if (x.table == NULL) {
        return NULL;
    }
    const Sherd__V1__StatisticsDesc *s = x.table->statistics[x.at];
    const char *columns = "", *kinds = "";
    for (size_t i = 0; i < s->n_ordinals; i++) {
        columns = arena_printf(a, "%s%s%s", columns, i > 0 ? ", " : "",
                               quote_name_in(env, a, x.table->columns[s->ordinals[i]]->name));
    }
    for (size_t i = 0; i < s->n_expression_sql; i++) {
        struct print_form form = {.is_key = true, .is_pretty = true};
        columns = arena_printf(a, "%s%s%s", columns, columns[0] != '\0' ? ", " : "",
                               print_expr(env, a, x.table, s->expression_sql[i], form));
    }
    for (int k = 0; k < KINDS && strlen(s->kinds) < KINDS; k++) {
        if (strchr(s->kinds, kind_letters[k]) != NULL) {
            kinds = arena_printf(a, "%s%s%s", kinds, kinds[0] != '\0' ? ", " : " (", kind_names[k]);
        }
    }
    return !is_whole
               ? columns
               : arena_printf(a, "CREATE STATISTICS %s.%s%s%s ON %s FROM %s",
                              quote_name_in(env, a, schema_name(env->catalog, s->schema_id)),
                              quote_name_in(env, a, s->name), kinds, kinds[0] != '\0' ? ")" : "",
                              columns, relation_text(env, a, &(struct relation){.table = x.table}));
}

struct datum statistics_expressions(const struct plan_env *env, struct arena *a, uint32_t oid)
{
    struct found x = find(env, a, oid, NULL);
    const Sherd__V1__StatisticsDesc *s = x.table != NULL ? x.table->statistics[x.at] : NULL;
    struct datum texts[COLUMNS_MAX];
    int n = 0;
    for (; s != NULL && n < COLUMNS_MAX && (size_t)n < s->n_expression_sql; n++) {
        texts[n] = datum_bytes(
            slice_str(print_expr(env, a, x.table, s->expression_sql[n], (struct print_form){0})));
    }
    return n > 0 ? array_build(a, TYPE_TEXT, texts, n) : DATUM_NULL;
}

static void put_statistics(struct row_maker *m, const Sherd__V1__TableDesc *t,
                           const Sherd__V1__StatisticsDesc *s)
{
    int64_t values[COLUMNS_MAX] = {0};
    int n = 0;
    put_oid(m, s->oid);
    put_oid(m, t->id);
    put_text(m, s->name);
    put_oid(m, s->schema_id);
    put_oid(m, OWNER_OF(m->c, t));
    put_int(m, s->target);
    for (; n < COLUMNS_MAX && (size_t)n < s->n_ordinals; n++) {
        values[n] = t->columns[s->ordinals[n]]->attnum;
    }
    put_ints(m, values, n);
    for (n = 0; n < KINDS && s->kinds[n] != '\0'; n++) {
        values[n] = (uint8_t)s->kinds[n];
    }
    if (s->n_expression_sql > 0) {
        values[n++] = 'e';
    }
    put_ints(m, values, n);
    const char *expressions = NULL;
    for (size_t i = 0; i < s->n_expression_sql; i++) {
        const char *one =
            print_expr(&m->x->env, m->a, t, s->expression_sql[i], (struct print_form){0});
        expressions = i > 0 ? arena_printf(m->a, "%s, %s", expressions, one) : one;
    }
    put_text(m, expressions);
    row_end(m);
}

FILL(pg_statistic_ext)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_statistic_ext");
    struct table_list all = tables_wanted(&m);
    for (int i = 0; i < all.n; i++) {
        for (size_t k = 0; k < all.v[i]->n_statistics; k++) {
            if (is_there(m.c, all.v[i], all.v[i]->statistics[k])) {
                put_statistics(&m, all.v[i], all.v[i]->statistics[k]);
            }
        }
    }
    return NULL;
}
