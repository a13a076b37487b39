/*
 * What the clauses WITH, TABLESPACE and USING of tables and indexes may say. None of it changes an
 * answer here: rows lie in shards, whatever their table wishes for its pages. So a right value is
 * taken, and a wrong one told, as PostgreSQL does.
 */
#include "alter.h"
#include "analyze/option_rows.h"
#include "catalog/row_ttl.h"
#include "ddl/ddl.h"

#include <stdlib.h>
#include <strings.h>

enum kind { BOOLEAN, NUMBER, OTHER };

struct parameter {
    const char *name;
    enum kind kind;
    double min, max;
};

static const struct parameter of_tables[] = {
    {"gc_ttl", NUMBER, 5, 31536000}, /* ours, and it has an effect: metadata/cache/history.h */
    {"past_reads", BOOLEAN, 0, 0},   /* likewise: session/past.c */
    {"replicas", OTHER, 0, 0},       /* these three are checked by placement.c */
    {"regions", OTHER, 0, 0},
    {"leader_region", OTHER, 0, 0},
    {TTL_EXPRESSION, OTHER, 0, 0},   /* ttl.c checks these */
    {TTL_COLUMN, OTHER, 0, 0},
    {TTL_AFTER, OTHER, 0, 0},
    {TTL_SCHEDULE, OTHER, 0, 0},
    {TTL_BATCH, NUMBER, 1, 10000},
    {TTL_PAUSE, BOOLEAN, 0, 0},
    {"fillfactor", NUMBER, 10, 100},
    {"toast_tuple_target", NUMBER, 128, 8160},
    {"parallel_workers", NUMBER, 0, 1024},
    {"user_catalog_table", BOOLEAN, 0, 0},
    {"vacuum_index_cleanup", OTHER, 0, 0},
    {"vacuum_truncate", BOOLEAN, 0, 0},
    {"autovacuum_enabled", BOOLEAN, 0, 0},
    {"autovacuum_vacuum_threshold", NUMBER, 0, INT32_MAX},
    {"autovacuum_vacuum_insert_threshold", NUMBER, -1, INT32_MAX},
    {"autovacuum_analyze_threshold", NUMBER, 0, INT32_MAX},
    {"autovacuum_vacuum_scale_factor", NUMBER, 0, 100},
    {"autovacuum_vacuum_insert_scale_factor", NUMBER, 0, 100},
    {"autovacuum_analyze_scale_factor", NUMBER, 0, 100},
    {"autovacuum_vacuum_cost_delay", NUMBER, 0, 100},
    {"autovacuum_vacuum_cost_limit", NUMBER, 1, 10000},
    {"autovacuum_freeze_min_age", NUMBER, 0, 1000000000},
    {"autovacuum_freeze_max_age", NUMBER, 100000, 2000000000},
    {"autovacuum_freeze_table_age", NUMBER, 0, 2000000000},
    {"autovacuum_multixact_freeze_min_age", NUMBER, 0, 1000000000},
    {"autovacuum_multixact_freeze_max_age", NUMBER, 10000, 2000000000},
    {"autovacuum_multixact_freeze_table_age", NUMBER, 0, 2000000000},
    {"log_autovacuum_min_duration", NUMBER, -1, INT32_MAX},
    {NULL, OTHER, 0, 0},
};

static const struct parameter of_indexes[] = {
    {"fillfactor", NUMBER, 10, 100},  {"deduplicate_items", BOOLEAN, 0, 0},
    {"fastupdate", BOOLEAN, 0, 0},    {"gin_pending_list_limit", NUMBER, 64, INT32_MAX},
    {"buffering", OTHER, 0, 0},       {"pages_per_range", NUMBER, 1, 131072},
    {"autosummarize", BOOLEAN, 0, 0}, {"sharding", OTHER, 0, 0}, /* index/index_sharding.c */
    {"shards", OTHER, 0, 0},          {"hash_columns", OTHER, 0, 0},
    {NULL, OTHER, 0, 0},
};

static const struct parameter of_hnsw[] = {
    {"m", NUMBER, 2, 100}, {"ef_construction", NUMBER, 4, 1000}, {NULL, OTHER, 0, 0}};
static const struct parameter of_ivfflat[] = {{"lists", NUMBER, 1, 32768}, {NULL, OTHER, 0, 0}};

static const struct parameter of_views[] = {
    {"check_option", OTHER, 0, 0},
    {"security_barrier", BOOLEAN, 0, 0},
    {"security_invoker", BOOLEAN, 0, 0},
    {NULL, OTHER, 0, 0},
};

const char *option_text(struct ddl *d, const PgQuery__DefElem *e)
{
    const PgQuery__Node *arg = e->arg;
    if (arg == NULL) {
        return "true";
    }
    switch (arg->node_case) {
    case PG_QUERY__NODE__NODE_STRING:
        return arg->string->sval;
    case PG_QUERY__NODE__NODE_INTEGER:
        return arena_printf(d->a, "%d", arg->integer->ival);
    case PG_QUERY__NODE__NODE_FLOAT:
        return arg->float_->fval;
    case PG_QUERY__NODE__NODE_BOOLEAN:
        return arg->boolean->boolval ? "true" : "false";
    case PG_QUERY__NODE__NODE_TYPE_NAME: { /* a name without quotes */
        const PgQuery__TypeName *tn = arg->type_name;
        return tn->n_names > 0 ? node_str(tn->names[tn->n_names - 1]) : "";
    }
    default:
        return "";
    }
}

static bool is_boolean(const char *s)
{
    static const char *const words[] = {"true", "false", "on", "off", "yes", "no",
                                        "1",    "0",     "t",  "f",   "y",   "n"};
    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
        if (strcasecmp(s, words[i]) == 0) {
            return true;
        }
    }
    return false;
}

static struct status *check_value(const struct parameter *p, const char *text)
{
    if (p->kind == BOOLEAN && !is_boolean(text)) {
        return status_new(INVALID, "invalid value for boolean option \"%s\": %s", p->name, text);
    }
    if (p->kind != NUMBER) {
        return NULL;
    }
    char *end;
    double v = strtod(text, &end);
    if (end == text || *end != '\0') {
        return status_new(INVALID, "invalid value for integer option \"%s\": %s", p->name, text);
    }
    return v >= p->min && v <= p->max
               ? NULL
               : status_detail(
                     status_new(INVALID, "value %s out of bounds for option \"%s\"", text, p->name),
                     "Valid values are between \"%g\" and \"%g\".", p->min, p->max);
}

static struct status *check_options(struct ddl *d, const struct parameter *known, size_t n,
                                    PgQuery__Node **options)
{
    for (size_t i = 0; i < n; i++) {
        const PgQuery__DefElem *e = options[i]->def_elem;
        const struct parameter *p = known;
        while (p->name != NULL && strcmp(p->name, e->defname) != 0) {
            p++;
        }
        if (p->name == NULL) {
            return status_new(INVALID, "unrecognized parameter \"%s\"", e->defname);
        }
        TRY(check_value(p, option_text(d, e)));
    }
    return NULL;
}

bool table_option_has_effect(const PgQuery__DefElem *e)
{
    const struct effect *effect = option_effect(OPTIONS_OF_STORAGE, e->defname);
    bool is_toast = e->defnamespace != NULL && e->defnamespace[0] != '\0';
    return !is_toast && effect != NULL && effect->kind == EFFECT_WORKS;
}

bool table_option_is_known(const PgQuery__DefElem *e)
{
    for (const struct parameter *p = of_tables; p->name != NULL; p++) {
        if (strcmp(p->name, e->defname) == 0) {
            return true;
        }
    }
    return false;
}

struct status *check_table_options(struct ddl *d, size_t n, PgQuery__Node **options)
{
    return check_options(d, of_tables, n, options);
}

struct status *check_column_options(struct ddl *d, size_t n, PgQuery__Node **options)
{
    static const struct parameter of_columns[] = {{"n_distinct", NUMBER, -1, 1e308},
                                                  {"n_distinct_inherited", NUMBER, -1, 1e308},
                                                  {NULL, OTHER, 0, 0}};
    return check_options(d, of_columns, n, options);
}

struct status *check_index_options(struct ddl *d, const char *method, size_t n,
                                   PgQuery__Node **options)
{
    const struct parameter *known = strcmp(method, "hnsw") == 0      ? of_hnsw
                                    : strcmp(method, "ivfflat") == 0 ? of_ivfflat
                                                                     : of_indexes;
    return check_options(d, known, n, options);
}

struct status *check_view_options(struct ddl *d, size_t n, PgQuery__Node **options)
{
    return check_options(d, of_views, n, options);
}

struct status *check_tablespace(const char *name)
{
    if (name == NULL || name[0] == '\0' || strcmp(name, "pg_default") == 0) {
        return NULL;
    }
    if (strcmp(name, "pg_global") == 0) {
        return status_new(INVALID, "only shared relations can be placed in pg_global tablespace");
    }
    return status_hint(status_sql(NOT_FOUND, "42704", "tablespace \"%s\" does not exist", name),
                       "All data lies in the nodes' data directories: leave TABLESPACE out.");
}

struct status *check_table_method(const char *name)
{
    return name == NULL || name[0] == '\0' || strcmp(name, "heap") == 0
               ? NULL
               : status_sql(NOT_FOUND, "42704", "access method \"%s\" does not exist", name);
}
