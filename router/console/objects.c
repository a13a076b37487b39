/* Tables, jobs, archives and stored settings, as this node's cache of the metadata has them. */
#include "console_internal.h"

#include "api/timestamps.h"
#include "archive/branch_space.h"
#include "archive/jobs.h"
#include "base/scoped.h"
#include "catalog/objects.h"
#include "catalog/table.h"
#include "metadata/bases.h"
#include "metadata/cluster_time.h"
#include "session/identity.h"
#include "session/peers.h"
#include "stats/stats.h"

#include "sherd/v1/console.pb-c.h"

/* ---- where tables are ---- */

static bool add_shard(void *ctx, const struct shard_info *s)
{
    struct buf *ids = ctx;
    size_t size = sizeof(s->shard_id);
    if (ids->len == 0 || memcmp(ids->data + ids->len - size, &s->shard_id, size) != 0) {
        buf_put(ids, &s->shard_id, size);
    }
    return true;
}

static void locate(struct router *r, const struct base_map *bases, struct console_table *t,
                   struct arena *a)
{
    SCOPED_BUF(ids);
    SCOPED_ARENA(scratch);
    int count = 0;
    const struct key_span *ranges = table_used_ranges(scratch, t->desc, &count);
    for (int i = 0; i < count; i++) {
        shard_map_scan(r->meta, ranges[i].start, ranges[i].end, add_shard, &ids);
    }
    t->shard_count = ids.len / sizeof(uint64_t);
    t->shards = ARENA_ARRAY(a, uint64_t, t->shard_count + 1);
    slice_copy((uint8_t *)t->shards, buf_slice(&ids));
    struct stats_view known = stats_of(r, t->desc, scratch);
    t->rows = known.stats != NULL ? known.rows : -1;
    /* The rows of a base take no space in the table's own shards. */
    bool has_base = base_map_owner(bases, t->desc->id) != 0;
    t->row_bytes = known.stats != NULL && !has_base ? known.stats->stored->row_bytes : 0;
}

struct console_tables console_tables(struct router *r, struct arena *a)
{
    struct catalog *c = console_catalog(r, a);
    struct table_list all = tables_of(c, 0, a);
    struct console_tables out = {c, ARENA_ARRAY(a, struct console_table, all.n + 1), 0};
    const struct base_map *bases = meta_base_map(r->meta);
    for (int i = 0; i < all.n; i++) {
        const Sherd__V1__TableDesc *desc = all.v[i];
        const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(c, desc->database_id);
        if (db != NULL && !table_is_view(desc) && desc->partition_key == NULL) {
            struct console_table *t = &out.v[out.count++];
            *t = (struct console_table){
                .desc = desc, .database = db->name, .schema = schema_name(c, desc->schema_id)};
            locate(r, bases, t, a);
        }
    }
    return out;
}

/* ---- the page "data" ---- */

static void put_table(const struct console_table *t, const struct console_relations *use,
                      struct json_writer *w)
{
    const Sherd__V1__TableDesc *desc = t->desc;
    Sherd__V1__RelationUsage own = console_relation(use, desc->id);
    jw_object(w, NULL);
    jw_text(w, "schema", t->schema);
    jw_text(w, "name", desc->name);
    jw_real(w, "rows", t->rows);
    jw_uint(w, "bytes", t->bytes);
    jw_uint(w, "disk_bytes", t->disk_bytes);
    jw_uint(w, "shards", t->shard_count);
    jw_uint(w, "full_scans", own.scans);
    jw_uint(w, "written", own.inserted + own.updated + own.deleted);
    jw_array(w, "indexes");
    for (size_t i = 0; i < desc->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = desc->indexes[i];
        if (index_is_visible(desc, ix)) {
            jw_object(w, NULL);
            jw_text(w, "name", ix->name);
            jw_bool(w, "enforces",
                    ix->primary || ix->unique || ix->constraint || ix->exclude_method[0] != '\0');
            jw_uint(w, "scans", console_relation(use, ix->oid).scans);
            jw_object_end(w);
        }
    }
    jw_array_end(w);
    jw_object_end(w);
}

static void put_databases(const struct console_viewer *v, const struct console_tables *t,
                          struct arena *a, struct json_writer *w)
{
    struct database_list all = databases_of(t->catalog, a);
    const Sherd__V1__RoleDesc *role = catalog_role_by_id(t->catalog, v->role);
    jw_array(w, "databases");
    for (int i = 0; role != NULL && i < all.n; i++) {
        const Sherd__V1__DatabaseDesc *db = all.v[i];
        if (db->no_connections || status_consume(identity_may_connect(t->catalog, role, db))) {
            continue;
        }
        uint64_t tables = 0, bytes = 0;
        for (size_t k = 0; k < t->count; k++) {
            if (t->v[k].desc->database_id == db->id) {
                tables++;
                bytes += t->v[k].bytes;
            }
        }
        jw_object(w, NULL);
        jw_text(w, "name", db->name);
        jw_uint(w, "tables", tables);
        jw_uint(w, "bytes", bytes);
        jw_object_end(w);
    }
    jw_array_end(w);
}

static void put_cached(const struct catalog *c, const Sherd__V1__NodeReport *report,
                       uint32_t database, struct json_writer *w)
{
    for (size_t i = 0; i < report->n_column_cache; i++) {
        const Sherd__V1__CachedIndex *x = report->column_cache[i];
        const Sherd__V1__TableDesc *t = catalog_table_by_id(c, x->table_id);
        const Sherd__V1__IndexDesc *ix = t != NULL ? table_index(t, x->index_id) : NULL;
        if (ix == NULL || t->database_id != database) {
            continue;
        }
        jw_object(w, NULL);
        jw_uint(w, "node", report->node_id);
        jw_text(w, "schema", schema_name(c, t->schema_id));
        jw_text(w, "name", t->name);
        jw_text(w, "index", ix->primary ? "" : ix->name);
        jw_uint(w, "keys", x->keys);
        jw_uint(w, "changed_keys", x->changed_keys);
        jw_uint(w, "keys_served", x->keys_served);
        jw_uint(w, "bytes", x->bytes);
        jw_uint(w, "limit_bytes", report->column_cache_limit);
        jw_object_end(w);
    }
}

static void put_column_cache(struct fiber *f, struct router *r, const struct catalog *c,
                             uint32_t database, struct arena *a, struct json_writer *w)
{
    uint64_t *nodes = ARENA_ARRAY(a, uint64_t, NODE_LIST_MAX);
    size_t count = shard_map_nodes(r->meta, nodes, NODE_LIST_MAX);
    Sherd__V1__NodeReportRequest q = SHERD__V1__NODE_REPORT_REQUEST__INIT;
    q.column_cache = true;
    struct console_answers all = console_ask(f, r->rpc, nodes, count, RPC_NODE_REPORT, &q, a);
    jw_object(w, "column_cache");
    console_put_missing(w, &all);
    jw_array(w, "indexes");
    for (size_t i = 0; i < count; i++) {
        if (all.replies[i] != NULL) {
            put_cached(c, all.replies[i], database, w);
        }
    }
    jw_array_end(w);
    jw_object_end(w);
}

void console_put_data(struct fiber *f, const struct console_viewer *v,
                      const struct console_tables *t, struct arena *a, struct json_writer *w)
{
    const Sherd__V1__DatabaseDesc *db = catalog_database(t->catalog, slice_str(v->database));
    uint32_t id = db != NULL ? db->id : UINT32_MAX;
    struct console_answers all =
        console_observe(f, v->router, SHERD__V1__OBSERVE__OBSERVE_RELATIONS, id, a);
    struct console_relations use = console_relations(&all, a);
    console_put_missing(w, &all);
    put_databases(v, t, a, w);
    jw_array(w, "tables");
    for (size_t i = 0; i < t->count; i++) {
        if (t->v[i].desc->database_id == id) {
            put_table(&t->v[i], &use, w);
        }
    }
    jw_array_end(w);
    put_column_cache(f, v->router, t->catalog, id, a, w);
}

/* ---- branches ---- */

void console_put_branches(struct fiber *f, const struct console_viewer *v, struct arena *a,
                          struct json_writer *w)
{
    const struct catalog *c = console_catalog(v->router, a);
    struct branch_tree tree = branch_tree_for(v->router, (struct actor){c, 0, v->role}, a);
    uint64_t outer =
        fiber_set_deadline(f, loop_clock_ns(v->router->loop) + ms_to_ns(CONSOLE_PATIENCE_MS));
    bool can_measure = !v->is_cut_off;
    jw_array(w, "branches");
    for (const struct branch_entry *e = tree.v; e < tree.v + tree.n; e++) {
        struct branch_space space;
        can_measure = can_measure && !status_consume(branch_measure(f, v->router, c, e, &space));
        jw_object(w, NULL);
        jw_text(w, "name", e->db != NULL ? e->db->name : "");
        jw_text(w, "state", e->state);
        jw_text(w, "parent", e->parent != NULL ? e->parent->name : e->branch->parent_name);
        jw_bool(w, "has_parent", e->parent != NULL);
        jw_uint(w, "depth", (uint64_t)e->depth);
        jw_uint(w, "layers", (uint64_t)e->layers);
        jw_uint(w, "moment_ms", (uint64_t)meta_time_ms(v->router->meta, e->branch->moment));
        jw_uint(w, "expires_ms", e->db != NULL ? (uint64_t)e->db->expires_at_us / 1000 : 0);
        if (can_measure) {
            jw_uint(w, "own_bytes", space.own_bytes);
            jw_uint(w, "pinned_bytes", space.pinned_bytes);
        }
        jw_object_end(w);
    }
    jw_array_end(w);
    fiber_set_deadline(f, outer);
}

/* ---- jobs and archives ---- */

/* The console's word for a kind or a state of sherd_jobs. */
static const char *job_label(const char *name, const char *otherwise)
{
    static const char *const labels[][2] = {{"presplit", "split"},
                                            {"reference", "split"},
                                            {"fence", "recovery"},
                                            {"schema", "schema change"},
                                            {"archive", "next backup"},
                                            {"wipe", "deletion of dropped rows"},
                                            {"cron", "pg_cron"},
                                            {"row_ttl", "row TTL"},
                                            {"vector_training", "vector index training"},
                                            {"pending", "waiting for its transaction"},
                                            {"switching", "running"}};
    for (size_t i = 0; name != NULL && i < sizeof(labels) / sizeof(*labels); i++) {
        if (strcmp(name, labels[i][0]) == 0) {
            return labels[i][1];
        }
    }
    return name != NULL ? name : otherwise;
}

static const char *job_subject(const struct catalog *c, struct arena *a, const char *kind,
                               const struct job_info *job)
{
    const Sherd__V1__TableDesc *t = catalog_table_by_id(c, job->table_id);
    const char *table = t != NULL ? t->name : "";
    if (strcmp(kind, "recovery") == 0) {
        return "Settling the transactions that a node left open when it stopped";
    }
    if (strcmp(kind, "pg_cron") == 0) {
        return arena_printf(a, "job %" PRId64 " (%s)", (int64_t)job->id, job->statement);
    }
    if (job->has_rows && !job->may_have_step) {
        return arena_printf(a, "%s: %" PRIu64 " rows deleted", table, job->rows);
    }
    if (job->statement != NULL) {
        return job->kind_id == JOB_COPY || t == NULL
                   ? job->statement
                   : arena_printf(a, "%s %s", job->statement, table);
    }
    return job->shard_id != 0 ? arena_printf(a, "shard %" PRIu64, job->shard_id) : table;
}

static void put_job(const struct catalog *c, const struct job_info *job, struct arena *a,
                    struct json_writer *w)
{
    const char *kind = job_label(job->kind, "other");
    jw_object(w, NULL);
    jw_text(w, "kind", kind);
    jw_text(w, "what", job_subject(c, a, kind, job));
    const char *state = job_label(job->state, "running");
    bool has_stopped =
        strcmp(kind, "subscription") == 0 && strcmp(state, "paused") == 0 && job->error != NULL;
    jw_text(w, "state", has_stopped ? "stopped" : state);
    jw_uint(w, "node", job->node_id);
    jw_text(w, "error", job->error != NULL ? job->error : "");
    if (job->started_ms != 0) {
        jw_uint(w, "started_ms", (uint64_t)job->started_ms);
    }
    if (job->due_ms != 0) {
        jw_uint(w, "next_run_ms", (uint64_t)job->due_ms);
    }
    if (job->has_percent) {
        jw_uint(w, "percent", job->percent);
        jw_uint(w, "bytes", job->bytes);
    }
    if (job->left_ms >= 0) {
        jw_uint(w, "left_ms", (uint64_t)job->left_ms);
    }
    jw_object_end(w);
}

static void put_archive(struct router *r, const Sherd__V1__ArchiveDesc *x, struct json_writer *w)
{
    const char *error;
    jw_object(w, NULL);
    jw_text(w, "name", x->name);
    jw_text(w, "scope", x->scope != NULL ? x->scope->text : "");
    jw_text(w, "url", x->url);
    jw_text(w, "state", archive_state(r, x, &error));
    jw_text(w, "error", error);
    jw_uint(w, "window_start_ms", (uint64_t)meta_time_ms(r->meta, x->begin));
    jw_uint(w, "window_end_ms", (uint64_t)meta_time_ms(r->meta, x->end));
    jw_uint(w, "lag_ms", (uint64_t)archive_lag_ms(r, x));
    jw_uint(w, "full_ms", (uint64_t)x->last_full_ms);
    jw_uint(w, "verified_ms", (uint64_t)x->verified_ms);
    jw_uint(w, "keep_ms", x->keep_ms);
    jw_uint(w, "gap_start_ms", (uint64_t)meta_time_ms(r->meta, x->gap_from));
    jw_uint(w, "gap_end_ms", (uint64_t)meta_time_ms(r->meta, x->gap_to));
    jw_bool(w, "is_damaged", x->damage[0] != '\0');
    jw_uint(w, "trial_every_ms", x->trial_ms);
    jw_uint(w, "trial_passed_ms", (uint64_t)x->trial_passed_ms);
    jw_text(w, "trial_error", x->trial_error);
    jw_uint(w, "restore_ms", x->restore_ms);
    jw_object_end(w);
}

struct status *console_put_jobs(struct fiber *f, struct router *r, struct arena *a,
                                struct json_writer *w)
{
    struct job_list jobs;
    struct status *st = peers_list_jobs(f, r, a, true, &jobs);
    const struct catalog *c = console_catalog(r, a);
    struct records archives = archives_list(r, a);
    jw_array(w, "jobs");
    for (int i = 0; i < jobs.n; i++) {
        put_job(c, &jobs.v[i], a, w);
    }
    jw_array_end(w);
    jw_array(w, "archives");
    for (int i = 0; i < archives.n; i++) {
        put_archive(r, archives.v[i], w);
    }
    jw_array_end(w);
    return st;
}

/* ---- stored settings ---- */

struct settings_walk {
    const struct catalog *catalog;
    struct json_writer *w;
};

static bool put_settings(void *ctx, const Sherd__V1__AccessDesc *d)
{
    const struct settings_walk *x = ctx;
    if (d->kind == ACL_SETTINGS && d->n_settings > 0) {
        const Sherd__V1__RoleDesc *role = catalog_role_by_id(x->catalog, d->object_id);
        const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(x->catalog, d->database_id);
        jw_object(x->w, NULL);
        jw_text(x->w, "role", role != NULL ? role->name : NULL);
        jw_text(x->w, "database", db != NULL ? db->name : NULL);
        jw_texts(x->w, "values", d->settings, d->n_settings);
        jw_object_end(x->w);
    }
    return true;
}

void console_put_stored_settings(struct router *r, struct json_writer *w)
{
    struct catalog *c = catalog_current(r->catalog);
    jw_array(w, "stored");
    catalog_each_access(c, put_settings, &(struct settings_walk){c, w});
    jw_array_end(w);
    catalog_unref(c);
}
