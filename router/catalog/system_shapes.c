/*
 * The system relations as the versions of PostgreSQL after 15 have them.
 *
 * system_tables.h and system_views.h declare 15's columns, and all rows are made in that shape. This
 * file lists what each later version has changed, and derives one more `struct system_table` for each
 * version that changes a relation. Its `origins` say where each column comes from, which is all
 * that exec/read/system_scan.c and analyze/system_view.c need to convert a row.
 */
#include "system.h"

#include "base/check.h"
#include "sql/array.h"

#include <pthread.h>

enum change_kind {
    CHANGE_ADD,
    CHANGE_DROP,
    CHANGE_RENAME,
    CHANGE_MOVE, /* may also change the type to another integer type */
};

struct change {
    const char *relation; /* a pattern: `*` stands for any text */
    const char *column;
    const char *other; /* the new name; or the column that it follows, with "" for none */
    enum change_kind kind;
    type_oid type;
    enum system_value value;
};

/* clang-format off */
#define ADD(relation, column, type, after, value) \
    {relation, #column, after, CHANGE_ADD, TYPE_##type, SYSTEM_VALUE_##value}
#define MOVE(relation, column, type, after, value) \
    {relation, #column, after, CHANGE_MOVE, TYPE_##type, SYSTEM_VALUE_##value}
#define DROP(relation, column) {relation, #column, NULL, CHANGE_DROP, 0, SYSTEM_VALUE_SAME}
#define RENAME(relation, column, to) {relation, #column, #to, CHANGE_RENAME, 0, SYSTEM_VALUE_SAME}

/* They are applied in this order. */
static const struct change changes_17[] = {
    DROP("element_types", domain_default),
    MOVE("pg_attribute", attndims, INT2, "atttypmod", SAME),
    MOVE("pg_attribute", attinhcount, INT2, "attislocal", SAME),
    MOVE("pg_attribute", attstattarget, INT2, "attcollation", UNLESS_NEGATIVE),
    ADD("pg_auth_members", oid, OID, "", NULL),
    ADD("pg_auth_members", inherit_option, BOOL, "admin_option", TRUE),
    ADD("pg_auth_members", set_option, BOOL, "inherit_option", TRUE),
    RENAME("pg_collation", colliculocale, colllocale),
    ADD("pg_collation", collicurules, TEXT, "colllocale", NULL),
    MOVE("pg_constraint", coninhcount, INT2, "conislocal", SAME),
    ADD("pg_database", dathasloginevt, BOOL, "datallowconn", FALSE),
    RENAME("pg_database", daticulocale, datlocale),
    ADD("pg_database", daticurules, TEXT, "datlocale", NULL),
    ADD("pg_hba_file_rules", rule_number, INT4, "", NULL),
    ADD("pg_hba_file_rules", file_name, TEXT, "rule_number", NULL),
    ADD("pg_ident_file_mappings", map_number, INT4, "", NULL),
    ADD("pg_ident_file_mappings", file_name, TEXT, "map_number", NULL),
    ADD("pg_prepared_statements", result_types, REGTYPE_ARRAY, "parameter_types", NULL),
    ADD("pg_replication_slots", inactive_since, TIMESTAMPTZ, "two_phase", NULL),
    ADD("pg_replication_slots", conflicting, BOOL, "inactive_since", NULL),
    ADD("pg_replication_slots", invalidation_reason, TEXT, "conflicting", NULL),
    ADD("pg_replication_slots", failover, BOOL, "invalidation_reason", NULL),
    ADD("pg_replication_slots", synced, BOOL, "failover", NULL),
    ADD("pg_stat_*_indexes", last_idx_scan, TIMESTAMPTZ, "idx_scan", NULL),
    ADD("pg_stat_*_tables", n_tup_newpage_upd, INT8, "n_tup_hot_upd", ZERO),
    ADD("pg_stat_*_tables", last_seq_scan, TIMESTAMPTZ, "seq_scan", NULL),
    ADD("pg_stat_*_tables", last_idx_scan, TIMESTAMPTZ, "idx_scan", NULL),
    DROP("pg_stat_xact_*_tables", last_seq_scan),
    DROP("pg_stat_xact_*_tables", last_idx_scan),
    DROP("pg_stat_bgwriter", checkpoints_timed),
    DROP("pg_stat_bgwriter", checkpoints_req),
    DROP("pg_stat_bgwriter", checkpoint_write_time),
    DROP("pg_stat_bgwriter", checkpoint_sync_time),
    DROP("pg_stat_bgwriter", buffers_checkpoint),
    DROP("pg_stat_bgwriter", buffers_backend),
    DROP("pg_stat_bgwriter", buffers_backend_fsync),
    ADD("pg_stat_database_conflicts", confl_active_logicalslot, INT8, "confl_deadlock", ZERO),
    ADD("pg_stat_gssapi", credentials_delegated, BOOL, "encrypted", FALSE),
    ADD("pg_stat_progress_copy", tuples_skipped, INT8, "tuples_excluded", NULL),
    RENAME("pg_stat_progress_vacuum", max_dead_tuples, max_dead_tuple_bytes),
    RENAME("pg_stat_progress_vacuum", num_dead_tuples, num_dead_item_ids),
    ADD("pg_stat_progress_vacuum", dead_tuple_bytes, INT8, "max_dead_tuple_bytes", NULL),
    ADD("pg_stat_progress_vacuum", indexes_total, INT8, "num_dead_item_ids", NULL),
    ADD("pg_stat_progress_vacuum", indexes_processed, INT8, "indexes_total", NULL),
    RENAME("pg_stat_statements", blk_read_time, shared_blk_read_time),
    RENAME("pg_stat_statements", blk_write_time, shared_blk_write_time),
    ADD("pg_stat_statements", local_blk_read_time, FLOAT8, "shared_blk_write_time", ZERO),
    ADD("pg_stat_statements", local_blk_write_time, FLOAT8, "local_blk_read_time", ZERO),
    ADD("pg_stat_statements", jit_deform_count, INT8, "jit_emission_time", ZERO),
    ADD("pg_stat_statements", jit_deform_time, FLOAT8, "jit_deform_count", ZERO),
    ADD("pg_stat_statements", stats_since, TIMESTAMPTZ, "jit_deform_time", NULL),
    ADD("pg_stat_statements", minmax_stats_since, TIMESTAMPTZ, "stats_since", NULL),
    ADD("pg_stat_subscription", worker_type, TEXT, "subname", NULL),
    ADD("pg_stat_subscription", leader_pid, INT4, "pid", NULL),
    MOVE("pg_statistic_ext", stxstattarget, INT2, "stxkeys", UNLESS_NEGATIVE),
    ADD("pg_stats", range_length_histogram, TEXT, "elem_count_histogram", NULL),
    ADD("pg_stats", range_empty_frac, FLOAT4, "range_length_histogram", NULL),
    ADD("pg_stats", range_bounds_histogram, TEXT, "range_empty_frac", NULL),
    DROP("pg_subscription", substream),
    ADD("pg_subscription", substream, CHAR, "subbinary", NULL),
    ADD("pg_subscription", subpasswordrequired, BOOL, "subdisableonerr", NULL),
    ADD("pg_subscription", subrunasowner, BOOL, "subpasswordrequired", NULL),
    ADD("pg_subscription", subfailover, BOOL, "subrunasowner", NULL),
    ADD("pg_subscription", suborigin, TEXT, "subpublications", NULL),
};

static const struct change changes_18[] = {
    DROP("pg_attribute", attcacheoff),
    ADD("pg_class", relallfrozen, INT4, "relallvisible", ZERO),
    ADD("pg_constraint", conenforced, BOOL, "condeferred", TRUE),
    ADD("pg_constraint", conperiod, BOOL, "connoinherit", FALSE),
    ADD("pg_publication", pubgencols, CHAR, "pubviaroot", LETTER_N),
    ADD("pg_replication_slots", two_phase_at, PG_LSN, "two_phase", NULL),
    ADD("pg_stat_all_tables", total_vacuum_time, FLOAT8, "autoanalyze_count", ZERO),
    ADD("pg_stat_all_tables", total_autovacuum_time, FLOAT8, "total_vacuum_time", ZERO),
    ADD("pg_stat_all_tables", total_analyze_time, FLOAT8, "total_autovacuum_time", NULL),
    ADD("pg_stat_all_tables", total_autoanalyze_time, FLOAT8, "total_analyze_time", NULL),
    ADD("pg_stat_sys_tables", total_vacuum_time, FLOAT8, "autoanalyze_count", ZERO),
    ADD("pg_stat_sys_tables", total_autovacuum_time, FLOAT8, "total_vacuum_time", ZERO),
    ADD("pg_stat_sys_tables", total_analyze_time, FLOAT8, "total_autovacuum_time", NULL),
    ADD("pg_stat_sys_tables", total_autoanalyze_time, FLOAT8, "total_analyze_time", NULL),
    ADD("pg_stat_user_tables", total_vacuum_time, FLOAT8, "autoanalyze_count", ZERO),
    ADD("pg_stat_user_tables", total_autovacuum_time, FLOAT8, "total_vacuum_time", ZERO),
    ADD("pg_stat_user_tables", total_analyze_time, FLOAT8, "total_autovacuum_time", NULL),
    ADD("pg_stat_user_tables", total_autoanalyze_time, FLOAT8, "total_analyze_time", NULL),
    ADD("pg_stat_checkpointer", num_done, INT8, "num_requested", ZERO),
    ADD("pg_stat_checkpointer", slru_written, INT8, "buffers_written", ZERO),
    ADD("pg_stat_database", parallel_workers_to_launch, INT8, "sessions_killed", ZERO),
    ADD("pg_stat_database", parallel_workers_launched, INT8, "parallel_workers_to_launch", ZERO),
    ADD("pg_stat_io", read_bytes, NUMERIC, "reads", NULL),
    ADD("pg_stat_io", write_bytes, NUMERIC, "writes", NULL),
    ADD("pg_stat_io", extend_bytes, NUMERIC, "extends", NULL),
    DROP("pg_stat_io", op_bytes),
    ADD("pg_stat_progress_analyze", delay_time, FLOAT8, "current_child_table_relid", ZERO),
    ADD("pg_stat_progress_vacuum", delay_time, FLOAT8, "indexes_processed", ZERO),
    ADD("pg_stat_statements", wal_buffers_full, INT8, "wal_bytes", ZERO),
    ADD("pg_stat_statements", parallel_workers_to_launch, INT8, "jit_deform_time", ZERO),
    ADD("pg_stat_statements", parallel_workers_launched, INT8, "parallel_workers_to_launch", ZERO),
    ADD("pg_stat_subscription_stats", confl_insert_exists, INT8, "sync_error_count", ZERO),
    ADD("pg_stat_subscription_stats", confl_update_origin_differs, INT8, "confl_insert_exists", ZERO),
    ADD("pg_stat_subscription_stats", confl_update_exists, INT8, "confl_update_origin_differs", ZERO),
    ADD("pg_stat_subscription_stats", confl_update_missing, INT8, "confl_update_exists", ZERO),
    ADD("pg_stat_subscription_stats", confl_delete_origin_differs, INT8, "confl_update_missing", ZERO),
    ADD("pg_stat_subscription_stats", confl_delete_missing, INT8, "confl_delete_origin_differs", ZERO),
    ADD("pg_stat_subscription_stats", confl_multiple_unique_conflicts, INT8, "confl_delete_missing", ZERO),
    DROP("pg_stat_wal", wal_write),
    DROP("pg_stat_wal", wal_sync),
    DROP("pg_stat_wal", wal_write_time),
    DROP("pg_stat_wal", wal_sync_time),
};

#define STEP(version) {version, changes_##version, sizeof(changes_##version) / sizeof(struct change)}
static const struct step {
    int version;
    const struct change *changes;
    size_t count;
} steps[] = {STEP(17), STEP(18)};

/* The relations that 15 lacks, oldest first. Their queries read the others as 15 has them. */
#define X(name, type, value) {#name, TYPE_##type},
#define NONE(name, type) X(name, type, "NULL")
#define NEW_VIEWS(V) \
    V(pg_stat_checkpointer, 12293, 17, "pg_catalog.pg_stat_bgwriter", \
      X(num_timed, INT8, "checkpoints_timed") X(num_requested, INT8, "checkpoints_req") \
      X(restartpoints_timed, INT8, "0") X(restartpoints_req, INT8, "0") \
      X(restartpoints_done, INT8, "0") X(write_time, FLOAT8, "checkpoint_write_time") \
      X(sync_time, FLOAT8, "checkpoint_sync_time") X(buffers_written, INT8, "buffers_checkpoint") \
      X(stats_reset, TIMESTAMPTZ, "stats_reset")) \
    V(pg_stat_io, 12301, 17, "(SELECT) one WHERE false", \
      NONE(backend_type, TEXT) NONE(object, TEXT) NONE(context, TEXT) NONE(reads, INT8) \
      NONE(read_time, FLOAT8) NONE(writes, INT8) NONE(write_time, FLOAT8) NONE(writebacks, INT8) \
      NONE(writeback_time, FLOAT8) NONE(extends, INT8) NONE(extend_time, FLOAT8) \
      NONE(op_bytes, INT8) NONE(hits, INT8) NONE(evictions, INT8) NONE(reuses, INT8) \
      NONE(fsyncs, INT8) NONE(fsync_time, FLOAT8) NONE(stats_reset, TIMESTAMPTZ)) \
    V(pg_wait_events, 12351, 17, "pg_catalog.pg_get_wait_events()", \
      X(type, TEXT, "type") X(name, TEXT, "name") X(description, TEXT, "description")) \
    V(pg_aios, 12355, 18, "(SELECT) one WHERE false", \
      NONE(pid, INT4) NONE(io_id, INT4) NONE(io_generation, INT8) NONE(state, TEXT) \
      NONE(operation, TEXT) NONE(off, INT8) NONE(length, INT8) NONE(target, TEXT) \
      NONE(handle_data_len, INT2) NONE(raw_result, INT4) NONE(result, TEXT) NONE(target_desc, TEXT) \
      NONE(f_sync, BOOL) NONE(f_localmem, BOOL) NONE(f_buffered, BOOL)) \
    V(pg_shmem_allocations_numa, 12363, 18, "(SELECT) one WHERE false", \
      NONE(name, TEXT) NONE(numa_node, INT4) NONE(size, INT8))

#define COLUMNS(name, oid, version, from, columns) static const struct system_column name##_columns[] = {columns};
NEW_VIEWS(COLUMNS)
#undef X
#define X(name, type, value) "(" value ")::pg_catalog." #type " AS " #name ", "
#define VIEW(view, id, version, from, columns) \
    {.schema = "pg_catalog", .name = #view, .oid = (id), .cols = view##_columns, \
     .ncols = sizeof(view##_columns) / sizeof(struct system_column), \
     .query = "SELECT " columns "1 FROM " from, .since = (version)},
static const struct system_table new_views[] = {NEW_VIEWS(VIEW)};
/* clang-format on */

enum {
    NEW_VIEW_COUNT = sizeof(new_views) / sizeof(*new_views),
    SHAPES_MAX = 60,
    SHAPE_COLUMNS_MAX = 56,
};

struct shape {
    struct system_table table;
    struct system_column columns[SHAPE_COLUMNS_MAX];
    struct system_origin origins[SHAPE_COLUMNS_MAX];
};

/* Written once, by derive_shapes(). */
static struct {
    struct shape v[SHAPES_MAX];
    int n;
} shapes;

static bool matches(const char *pattern, const char *name)
{
    const char *star = strchr(pattern, '*');
    if (star == NULL) {
        return strcmp(pattern, name) == 0;
    }
    size_t head = (size_t)(star - pattern);
    size_t tail = strlen(star + 1);
    size_t len = strlen(name);
    return len >= head + tail && strncmp(pattern, name, head) == 0 &&
           strcmp(star + 1, name + len - tail) == 0;
}

static int column_index(const struct system_table *t, const char *name)
{
    for (int i = 0; i < t->ncols; i++) {
        if (strcmp(t->cols[i].name, name) == 0) {
            return i;
        }
    }
    return -1;
}

static void remove_column(struct shape *s, int at)
{
    s->table.ncols--;
    for (int i = at; i < s->table.ncols; i++) {
        s->columns[i] = s->columns[i + 1];
        s->origins[i] = s->origins[i + 1];
    }
}

static void insert_column(struct shape *s, const struct change *c, int from)
{
    int at = column_index(&s->table, c->other) + 1;
    ASSERT(at > 0 || c->other[0] == '\0');
    ASSERT(s->table.ncols < SHAPE_COLUMNS_MAX);
    for (int i = s->table.ncols++; i > at; i--) {
        s->columns[i] = s->columns[i - 1];
        s->origins[i] = s->origins[i - 1];
    }
    s->columns[at] = (struct system_column){c->column, c->type};
    s->origins[at] = (struct system_origin){from, c->value};
}

static void apply(struct shape *s, const struct change *c)
{
    int at = column_index(&s->table, c->column);
    ASSERT((at < 0) == (c->kind == CHANGE_ADD));
    int from = at < 0 ? -1 : s->origins[at].column;
    if (c->kind == CHANGE_RENAME) {
        s->columns[at].name = c->other;
    }
    if (c->kind == CHANGE_DROP || c->kind == CHANGE_MOVE) {
        remove_column(s, at);
    }
    if (c->kind == CHANGE_ADD || c->kind == CHANGE_MOVE) {
        insert_column(s, c, from);
    }
}

/* `before` is the relation's shape in the version before, or NULL if that is its first. */
static struct shape *shape_new(const struct system_table *base, const struct shape *before,
                               int version)
{
    ASSERT(shapes.n < SHAPES_MAX);
    ASSERT(base->ncols <= SHAPE_COLUMNS_MAX);
    struct shape *s = &shapes.v[shapes.n++];
    s->table = before != NULL ? before->table : *base;
    for (int i = 0; i < s->table.ncols; i++) {
        s->columns[i] = s->table.cols[i];
        s->origins[i] =
            before != NULL ? before->origins[i] : (struct system_origin){i, SYSTEM_VALUE_SAME};
    }
    s->table.since = version;
    s->table.base = base;
    s->table.cols = s->columns;
    s->table.origins = s->origins;
    return s;
}

static void derive_shapes_of(const struct system_table *base)
{
    struct shape *s = NULL;
    for (const struct step *v = steps; v < steps + (sizeof(steps) / sizeof(*steps)); v++) {
        for (size_t k = 0; k < v->count; k++) {
            if (matches(v->changes[k].relation, base->name)) {
                s = s != NULL && s->table.since == v->version ? s : shape_new(base, s, v->version);
                apply(s, &v->changes[k]);
            }
        }
    }
}

static void derive_shapes(void)
{
    for (int i = 0; i < system_table_count(); i++) {
        derive_shapes_of(system_table_at(i));
    }
    for (int i = 0; i < NEW_VIEW_COUNT; i++) {
        derive_shapes_of(&new_views[i]);
    }
}

/* A stored query reads the relations as they were when it was created. 0 stands for 15. */
static int version_read(const struct plan_env *env)
{
    if (env->view == NULL) {
        return env->postgres_version;
    }
    for (size_t i = 0; i < env->view->n_sources; i++) {
        if (env->view->sources[i]->postgres_version != 0) {
            return (int)env->view->sources[i]->postgres_version;
        }
    }
    return 0;
}

const struct system_table *system_table_shaped(const struct plan_env *env,
                                               const struct system_table *t)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    int version = version_read(env);
    if (t == NULL || version < steps[0].version) {
        return t;
    }
    pthread_once(&once, derive_shapes);
    for (int i = shapes.n - 1; i >= 0; i--) {
        if (shapes.v[i].table.base == t && shapes.v[i].table.since <= version) {
            return &shapes.v[i].table;
        }
    }
    return t;
}

const struct system_table *system_table_in(const struct plan_env *env, struct slice schema,
                                           struct slice name)
{
    const struct system_table *t = system_table_find(schema, name);
    for (int i = 0; t == NULL && i < NEW_VIEW_COUNT && new_views[i].since <= version_read(env);
         i++) {
        if (slice_eq(name, slice_str(new_views[i].name)) &&
            slice_eq(schema, slice_str(new_views[i].schema))) {
            t = &new_views[i];
        }
    }
    return system_table_shaped(env, t);
}

const struct system_table *system_table_listed(const struct plan_env *env, int i)
{
    int beyond = i - system_table_count();
    if (beyond < 0) {
        return system_table_shaped(env, system_table_at(i));
    }
    bool exists = beyond < NEW_VIEW_COUNT && new_views[beyond].since <= version_read(env);
    return exists ? system_table_shaped(env, &new_views[beyond]) : NULL;
}

const struct system_table *system_table_newer_by_oid(uint32_t oid)
{
    for (int i = 0; i < NEW_VIEW_COUNT; i++) {
        if (new_views[i].oid == oid) {
            return &new_views[i];
        }
    }
    return NULL;
}

struct datum system_origin_value(struct system_origin origin, const struct datum *base_row)
{
    switch (origin.value) {
    case SYSTEM_VALUE_SAME:
        return base_row[origin.column];
    case SYSTEM_VALUE_UNLESS_NEGATIVE:
        return base_row[origin.column].i < 0 ? DATUM_NULL : base_row[origin.column];
    case SYSTEM_VALUE_ZERO: /* The integer and the floating-point zero have the same bits. */
        return datum_int(0);
    case SYSTEM_VALUE_FALSE:
    case SYSTEM_VALUE_TRUE:
        return datum_bool(origin.value == SYSTEM_VALUE_TRUE);
    case SYSTEM_VALUE_LETTER_N:
        return datum_int('n');
    case SYSTEM_VALUE_NULL:
        break;
    }
    return DATUM_NULL;
}

const char *system_view_query(struct arena *a, const struct system_table *view)
{
    static const char *const constants[] = {[SYSTEM_VALUE_NULL] = "NULL",
                                            [SYSTEM_VALUE_ZERO] = "0",
                                            [SYSTEM_VALUE_FALSE] = "false",
                                            [SYSTEM_VALUE_TRUE] = "true",
                                            [SYSTEM_VALUE_LETTER_N] = "'n'"};
    if (view->base == NULL) {
        return view->query;
    }
    const char *targets = "";
    for (int i = 0; i < view->ncols; i++) {
        struct system_origin origin = view->origins[i];
        ASSERT(origin.value != SYSTEM_VALUE_UNLESS_NEGATIVE);
        const char *value = origin.value == SYSTEM_VALUE_SAME
                                ? view->base->cols[origin.column].name
                                : arena_printf(a, "%s::pg_catalog.\"%s\"", constants[origin.value],
                                               type_find(view->cols[i].type)->name);
        targets = arena_printf(a, "%s%s AS %s, ", targets, value, view->cols[i].name);
    }
    return arena_printf(a, "SELECT %s1 FROM (%s) v", targets, view->query);
}
