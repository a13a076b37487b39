/*
 * System relations: the registry. What there is stands in
 * system_tables.h; the functions that fill them are in system_class.c (what pg_class and its kin
 * show), system_types.c, system_cluster.c and system_info.c (information_schema).
 *
 * A scan shows the session's database as of the statement's catalog snapshot. Hidden things stay
 * hidden: the key column of a table without a primary key, and its index.
 */
#include "system.h"

#include "objects.h"
#include "system_late_views.h"
#include "system_tables.h"

#include "base/check.h"
#include "sql/array.h"

#define C(name, type) {#name, TYPE_##type},
#define COLUMNS(schema, name, oid, kind, fill, ...)                                                \
    static const struct system_column columns_##schema##_##name[] = {__VA_ARGS__};
SYSTEM_TABLES(COLUMNS)
#define X(name, type, value) C(name, type)
#define VIEW(schema, name, oid, from, ...) COLUMNS(schema, name, oid, 'v', , __VA_ARGS__)
SYSTEM_VIEWS(VIEW)
SYSTEM_LATE_VIEWS(VIEW)
#undef VIEW
#undef X
#undef COLUMNS
#undef C

#define HEAD(schema, name, oid)                                                                    \
#schema, #name, oid, sizeof(columns_##schema##_##name) / sizeof(struct system_column),         \
        columns_##schema##_##name
#define ROW(schema, name, oid, kind, fill, ...)                                                    \
    {HEAD(schema, name, oid), .is_empty = __builtin_strcmp(#fill, "nothing") == 0,                 \
     .is_late = IS_LATE_TABLE(name)},
#define X(name, type, value) "(" value ")::pg_catalog." #type " AS " #name ", "
#define VIEW(schema, name, oid, from, columns)                                                     \
    {HEAD(schema, name, oid), .query = "SELECT " columns "1 FROM " from},
#define LATE_VIEW(schema, name, oid, from, columns)                                                \
    {HEAD(schema, name, oid), .query = "SELECT " columns "1 FROM " from, .is_late = true},
#define EMPTY_COPY(name, oid, other)                                                               \
    {"pg_catalog", #name, oid, sizeof(columns_pg_catalog_##other) / sizeof(struct system_column),  \
     columns_pg_catalog_##other, .query = "SELECT *, 1 FROM pg_catalog." #other " WHERE false",    \
     .is_late = true},
static const struct system_table tables[] = {
    SYSTEM_TABLES(ROW) SYSTEM_VIEWS(VIEW) SYSTEM_LATE_VIEWS(LATE_VIEW) SYSTEM_EMPTY_COPIES(EMPTY_COPY)};

static const char kinds[] = {
#define KIND(schema, name, oid, kind, fill, ...) kind,
    SYSTEM_TABLES(KIND)
#undef KIND
};

#define TABLE_COUNT ((int)(sizeof(tables) / sizeof(tables[0])))

bool system_table_shows_catalog(const struct system_table *t)
{
    static const char *const others[] = {
        "pg_opfamily",
        "pg_am",

        "pg_language",
        "pg_opclass",
        "pg_settings",
        "pg_hba_file_rules",
        "pg_stat_activity",
        "pg_stat_replication",
        "sherd_nodes",
        "sherd_shards",
        "sherd_lock_waits",
        "pg_tablespace",
        "sherd_session_memory",

        "character_sets",
        "pg_locks",
        "pg_cursors",
        "pg_prepared_statements",
        "pg_timezone_names",
        "pg_stat_statements",
    };
    bool is_other = t->is_empty;
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]) && !is_other; i++) {
        is_other = strcmp(t->name, others[i]) == 0;
    }
    return !is_other;
}

bool system_table_shows_definitions(const struct system_table *t)
{
    static const char *const views[] = {
        "pg_group", "pg_indexes",   "pg_matviews", "pg_policies", "pg_publication_tables",
        "pg_roles", "pg_seclabels", "pg_shadow",   "pg_user",     "pg_views"};
    t = t->base != NULL ? t->base : t;
    if (t->source != SYSTEM_SOURCE_REGISTRY) {
        return false;
    }
    bool does = system_table_kind(t) == 'r' || strcmp(t->schema, "information_schema") == 0;
    for (size_t i = 0; !does && i < sizeof(views) / sizeof(views[0]); i++) {
        does = strcmp(t->name, views[i]) == 0;
    }
    return does && !slice_has_prefix(slice_str(t->name), slice_str("pg_largeobject"));
}

bool system_table_is_of_snapshot(const struct system_table *t)
{
    static const char *const names[] = {
        "pg_attrdef",  "pg_attribute", "pg_cast",    "pg_class",    "pg_collation", "pg_constraint",
        "pg_depend",   "pg_enum",      "pg_index",   "pg_inherits", "pg_namespace", "pg_opclass",
        "pg_operator", "pg_policy",    "pg_proc",    "pg_rewrite",  "pg_sequence",
        "pg_trigger",  "pg_type",      "columns",    "tables"};
    bool is = false;
    for (size_t i = 0; !is && i < sizeof(names) / sizeof(names[0]); i++) {
        is = strcmp(t->name, names[i]) == 0;
    }
    return is && t->source == SYSTEM_SOURCE_REGISTRY;
}

const struct system_table *system_table_find(struct slice schema, struct slice name)
{
    bool is_pg = slice_eq(schema, slice_str("pg_catalog"));
    if (!is_pg && !slice_eq(schema, slice_str("information_schema"))) {
        return NULL;
    }
    /* Users' own tables are looked for here first: most names are told by their first letters. */
    if (is_pg && !slice_has_prefix(name, slice_str("pg_")) &&
        !slice_has_prefix(name, slice_str("sherd_"))) {
        return NULL;
    }
    for (int i = 0; i < TABLE_COUNT; i++) {
        if (slice_eq(name, slice_str(tables[i].name)) &&
            slice_eq(schema, slice_str(tables[i].schema))) {
            return &tables[i];
        }
    }
    return NULL;
}

const struct system_table *system_table_unqualified(const struct plan_env *env, struct slice name)
{
    const struct system_table *t = system_table_in(env, slice_str("pg_catalog"), name);
    for (int i = 0; t != NULL && t->is_late && i < env->search_path_count; i++) {
        if (catalog_table(env->catalog, env->search_path[i], name) != NULL ||
            catalog_sequence(env->catalog, env->search_path[i], name) != NULL ||
            catalog_index(env->catalog, env->search_path[i], name, NULL) != NULL) {
            return NULL;
        }
    }
    return t;
}

int system_table_count(void)
{
    return TABLE_COUNT;
}

const struct system_table *system_table_at(int i)
{
    ASSERT(i >= 0 && i < TABLE_COUNT);
    return &tables[i];
}

char system_table_kind(const struct system_table *t)
{
    return t->query != NULL ? 'v' : kinds[(t->base != NULL ? t->base : t) - tables];
}

uint32_t system_schema_oid(const struct system_table *t)
{
    return t->schema[0] == 'p' ? SCHEMA_OID_PG_CATALOG : SCHEMA_OID_INFORMATION_SCHEMA;
}

const struct system_table *system_table_by_oid(uint32_t oid)
{
    for (int i = 0; i < TABLE_COUNT; i++) {
        if (tables[i].oid == oid) {
            return &tables[i];
        }
    }
    return system_table_newer_by_oid(oid);
}

static const struct {
    const char *relation, *column;
    enum system_key key;
} keys[] = {
    {"pg_attrdef", "adrelid", SYSTEM_KEY_OID},
    {"pg_attribute", "attrelid", SYSTEM_KEY_OID},
    {"pg_class", "oid", SYSTEM_KEY_OID},
    {"pg_class", "relname", SYSTEM_KEY_NAME},
    {"pg_collation", "oid", SYSTEM_KEY_OID},
    {"pg_constraint", "confrelid", SYSTEM_KEY_REFERRED},
    {"pg_constraint", "conindid", SYSTEM_KEY_REFERRED},
    {"pg_constraint", "conname", SYSTEM_KEY_NAME},
    {"pg_constraint", "conrelid", SYSTEM_KEY_OID},
    {"pg_constraint", "contypid", SYSTEM_KEY_OID},
    {"pg_constraint", "oid", SYSTEM_KEY_OID},
    {"pg_depend", "objid", SYSTEM_KEY_OID},
    {"pg_depend", "refobjid", SYSTEM_KEY_REFERRED},
    {"pg_description", "objoid", SYSTEM_KEY_OID},
    {"pg_enum", "enumtypid", SYSTEM_KEY_OID},
    {"pg_index", "indexrelid", SYSTEM_KEY_OID},
    {"pg_index", "indrelid", SYSTEM_KEY_OID},
    {"pg_stat_all_indexes", "indexrelid", SYSTEM_KEY_OID},
    {"pg_stat_all_tables", "relid", SYSTEM_KEY_OID},
    {"pg_statistic_ext", "stxrelid", SYSTEM_KEY_OID},
    {"pg_indexes", "indexname", SYSTEM_KEY_NAME},
    {"pg_indexes", "tablename", SYSTEM_KEY_NAME},
    {"pg_inherits", "inhparent", SYSTEM_KEY_OID},
    {"pg_inherits", "inhrelid", SYSTEM_KEY_OID},
    {"pg_largeobject", "loid", SYSTEM_KEY_OID},
    {"pg_largeobject_metadata", "oid", SYSTEM_KEY_OID},
    {"pg_partitioned_table", "partrelid", SYSTEM_KEY_OID},
    {"pg_policies", "tablename", SYSTEM_KEY_NAME},
    {"pg_policy", "polrelid", SYSTEM_KEY_OID},
    {"pg_proc", "oid", SYSTEM_KEY_OID},
    {"pg_proc", "proname", SYSTEM_KEY_NAME},
    {"pg_trigger", "tgrelid", SYSTEM_KEY_OID},
    {"pg_matviews", "matviewname", SYSTEM_KEY_NAME},
    {"pg_rewrite", "ev_class", SYSTEM_KEY_OID},
    {"pg_rewrite", "oid", SYSTEM_KEY_OID},
    {"pg_sequence", "seqrelid", SYSTEM_KEY_OID},
    {"pg_type", "oid", SYSTEM_KEY_OID},
    {"pg_type", "typname", SYSTEM_KEY_NAME},
    {"pg_type", "typtype", SYSTEM_KEY_TYPE_KIND},
    {"pg_views", "viewname", SYSTEM_KEY_NAME},
    {"columns", "table_name", SYSTEM_KEY_NAME},
    {"tables", "table_name", SYSTEM_KEY_NAME},
    {"views", "table_name", SYSTEM_KEY_NAME},
    {"key_column_usage", "constraint_name", SYSTEM_KEY_NAME},
    {"key_column_usage", "table_name", SYSTEM_KEY_NAME},
    {"table_constraints", "constraint_name", SYSTEM_KEY_NAME},
    {"table_constraints", "table_name", SYSTEM_KEY_NAME},
};

enum system_key system_key(const struct system_table *t, int column)
{
    for (size_t i = 0; column < t->ncols && i < sizeof(keys) / sizeof(keys[0]); i++) {
        if (strcmp(t->name, keys[i].relation) == 0 &&
            strcmp(t->cols[column].name, keys[i].column) == 0) {
            return keys[i].key;
        }
    }
    return SYSTEM_KEY_NONE;
}

static const struct system_column sequence_columns[] = {
    {"last_value", TYPE_INT8}, {"log_cnt", TYPE_INT8}, {"is_called", TYPE_BOOL}};

const struct system_table *system_sequence(struct arena *a, const char *schema,
                                           const Sherd__V1__SequenceDesc *q)
{
    struct system_table *t = ARENA_NEW(a, struct system_table);
    *t = (struct system_table){.schema = arena_strdup(a, schema),
                               .name = arena_strdup(a, q->name),
                               .oid = (uint32_t)q->id,
                               .ncols = 3,
                               .cols = sequence_columns,
                               .source = SYSTEM_SOURCE_SEQUENCE};
    return t;
}

static const struct system_column keyword_columns[] = {{"word", TYPE_TEXT},
                                                       {"catcode", TYPE_CHAR},
                                                       {"barelabel", TYPE_BOOL},
                                                       {"catdesc", TYPE_TEXT},
                                                       {"baredesc", TYPE_TEXT}};

static const struct system_column check_columns[] = {
    {"table_name", TYPE_TEXT}, {"object_name", TYPE_TEXT}, {"problem", TYPE_TEXT},
    {"row_key", TYPE_TEXT},    {"detail", TYPE_TEXT},      {"remedy", TYPE_TEXT}};

static const struct system_column refused_columns[] = {
    {"object", TYPE_TEXT}, {"error", TYPE_TEXT}, {"remedy", TYPE_TEXT}};

static const struct system_column command_columns[] = {
    {"classid", TYPE_OID},          {"objid", TYPE_OID},         {"objsubid", TYPE_INT4},
    {"command_tag", TYPE_TEXT},     {"object_type", TYPE_TEXT},  {"schema_name", TYPE_TEXT},
    {"object_identity", TYPE_TEXT}, {"in_extension", TYPE_BOOL}, {"command", TYPE_TEXT}};

static const struct system_column dropped_columns[] = {
    {"classid", TYPE_OID},
    {"objid", TYPE_OID},
    {"objsubid", TYPE_INT4},
    {"original", TYPE_BOOL},
    {"normal", TYPE_BOOL},
    {"is_temporary", TYPE_BOOL},
    {"object_type", TYPE_TEXT},
    {"schema_name", TYPE_TEXT},
    {"object_name", TYPE_TEXT},
    {"object_identity", TYPE_TEXT},
    {"address_names", TYPE_TEXT_ARRAY},
    {"address_args", TYPE_TEXT_ARRAY}};

static const struct system_column change_columns[] = {
    {"relation", TYPE_REGCLASS}, {"change", TYPE_TEXT}, {"before", TYPE_TEXT}, {"after", TYPE_TEXT},
    {"committed", TYPE_TIMESTAMPTZ}};
static const struct system_column object_columns[] = {
    {"kind", TYPE_TEXT}, {"name", TYPE_TEXT}, {"change", TYPE_TEXT}, {"before", TYPE_TEXT}, {"after", TYPE_TEXT}};
static const struct system_column recent_columns[] = {
    {"userid", TYPE_OID}, {"calls", TYPE_INT8}, {"query", TYPE_TEXT}, {"types", TYPE_REGTYPE_ARRAY},
    {"search_path", TYPE_TEXT}, {"indexes", TYPE_TEXT_ARRAY}};
static const struct system_column fact_columns[] = {{"kind", TYPE_TEXT}, {"fact", TYPE_TEXT}};
static const struct system_table branch_functions[] = {
    {.schema = "pg_catalog", .name = "sherd_changes", .ncols = 4, .cols = change_columns,
     .source = SYSTEM_SOURCE_CHANGES, .argument_type = TYPE_REGCLASS},
    {.schema = "pg_catalog", .name = "sherd_schema_changes", .ncols = 5, .cols = object_columns,
     .source = SYSTEM_SOURCE_OBJECTS},
    {.schema = "pg_catalog", .name = "sherd_lost_rows", .ncols = 5, .cols = change_columns,
     .source = SYSTEM_SOURCE_CHANGES, .argument_type = TYPE_REGCLASS},
    {.schema = "pg_catalog", .name = "sherd_lost_definitions", .ncols = 5, .cols = object_columns,
     .source = SYSTEM_SOURCE_OBJECTS},
    {.schema = "pg_catalog", .name = "sherd_recent_statements", .ncols = 6, .cols = recent_columns,
     .source = SYSTEM_SOURCE_RECENT},
    {.schema = "pg_catalog", .name = "sherd_statement_facts", .ncols = 2, .cols = fact_columns,
     .source = SYSTEM_SOURCE_FACTS, .argument_type = TYPE_REGTYPE_ARRAY}};

static const struct system_table event_functions[] = {{.schema = "pg_catalog",
                                                       .name = "pg_event_trigger_ddl_commands",
                                                       .ncols = 9,
                                                       .cols = command_columns,
                                                       .source = SYSTEM_SOURCE_COMMANDS},
                                                      {.schema = "pg_catalog",
                                                       .name = "pg_event_trigger_dropped_objects",
                                                       .ncols = 12,
                                                       .cols = dropped_columns,
                                                       .source = SYSTEM_SOURCE_DROPPED}};

/* Monitoring tools call these. There are no WAL segments, and no command reports its progress. */
static const struct system_column wal_columns[] = {
    {"name", TYPE_TEXT}, {"size", TYPE_INT8}, {"modification", TYPE_TIMESTAMPTZ}};
#define PARAM(n) {"param" #n, TYPE_INT8}
static const struct system_column progress_columns[] = {
    {"pid", TYPE_INT4}, {"datid", TYPE_OID}, {"relid", TYPE_OID},
    PARAM(1), PARAM(2), PARAM(3), PARAM(4), PARAM(5), PARAM(6), PARAM(7), PARAM(8), PARAM(9), PARAM(10),
    PARAM(11), PARAM(12), PARAM(13), PARAM(14), PARAM(15), PARAM(16), PARAM(17), PARAM(18), PARAM(19),
    PARAM(20)};
#undef PARAM
static const struct system_table empty_functions[] = {
    {.schema = "pg_catalog",
     .name = "pg_ls_waldir",
     .ncols = sizeof(wal_columns) / sizeof(*wal_columns),
     .cols = wal_columns,
     .source = SYSTEM_SOURCE_EMPTY},
    {.schema = "pg_catalog",
     .name = "pg_stat_get_progress_info",
     .ncols = sizeof(progress_columns) / sizeof(*progress_columns),
     .cols = progress_columns,
     .source = SYSTEM_SOURCE_EMPTY,
     .argument_type = TYPE_TEXT}};

const struct system_table *system_set_function(struct slice name)
{
    static const struct system_table check = {.schema = "pg_catalog",
                                              .name = "sherd_check",
                                              .ncols = 6,
                                              .cols = check_columns,
                                              .source = SYSTEM_SOURCE_CHECK,
                                              .argument_type = TYPE_REGCLASS};
    static const struct system_table refused = {.schema = "pg_catalog",
                                                .name = "sherd_refused_definitions",
                                                .ncols = 3,
                                                .cols = refused_columns,
                                                .source = SYSTEM_SOURCE_CHECK};
    static const struct system_table keywords = {.schema = "pg_catalog",
                                                 .name = "pg_get_keywords",
                                                 .ncols = 5,
                                                 .cols = keyword_columns,
                                                 .source = SYSTEM_SOURCE_KEYWORDS};
    for (size_t i = 0; i < sizeof(event_functions) / sizeof(event_functions[0]); i++) {
        if (slice_eq(name, slice_str(event_functions[i].name))) {
            return &event_functions[i];
        }
    }
    for (size_t i = 0; i < sizeof(branch_functions) / sizeof(branch_functions[0]); i++) {
        if (slice_eq(name, slice_str(branch_functions[i].name))) {
            return &branch_functions[i];
        }
    }
    for (size_t i = 0; i < sizeof(empty_functions) / sizeof(empty_functions[0]); i++) {
        if (slice_eq(name, slice_str(empty_functions[i].name))) {
            return &empty_functions[i];
        }
    }
    if (slice_eq(name, slice_str(check.name))) {
        return &check;
    }
    if (slice_eq(name, slice_str(refused.name))) {
        return &refused;
    }
    if (slice_eq(name, slice_str("pg_show_all_settings"))) {
        return system_table_find(slice_str("pg_catalog"), slice_str("pg_settings"));
    }
    if (slice_has_prefix(name, slice_str("pg_available_extension"))) {
        return system_table_find(slice_str("pg_catalog"), name);
    }
    return slice_eq(name, slice_str(keywords.name)) ? &keywords : NULL;
}
