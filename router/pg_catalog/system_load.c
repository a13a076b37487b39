/* See router/load.h. The view sherd_shard_load shows the same, from the metadata leader's status. */
#include "router/load.h"

#include "system_internal.h"

#include "api/pb.h"
#include "base/scoped.h"
#include "catalog/catalog_names.h"
#include "catalog/objects.h"
#include "catalog/placement/key_access.h"
#include "catalog/table.h"
#include "exec/write/exclusion.h"
#include "schema/branches.h"
#include "session/identity.h"
#include "sql/codec.h"

#include <inttypes.h>
#include <stdlib.h>

enum { INDEX_HEAD_BYTES = 8, BUCKET_BYTES = 2 }; /* sql/codec.h */
enum { ROLE_LEADER_READY = 3 };                  /* ReplicaStatus.role */

static char *table_name(const struct catalog *c, struct arena *a, const Sherd__V1__TableDesc *t)
{
    const Sherd__V1__DatabaseDesc *database = catalog_database_by_id(c, t->database_id);
    return arena_printf(a, "%s.%s.%s", database != NULL ? database->name : "",
                        schema_name(c, t->schema_id), t->name);
}

/* ---- the tables of shards ---- */

static struct slice start_of(const Sherd__V1__ShardDesc *d)
{
    return d->range != NULL ? slice_make(d->range->start.data, d->range->start.len)
                            : slice_make(NULL, 0);
}

/* The position of the shard that has the key. */
static size_t find_shard(const Sherd__V1__MetaStatusReply *status, struct slice key)
{
    size_t low = 0, high = status->n_shards;
    while (high - low > 1) {
        size_t middle = low + (high - low) / 2;
        if (slice_cmp(start_of(status->shards[middle]), key) <= 0) {
            low = middle;
        } else {
            high = middle;
        }
    }
    return low;
}

static void add_name(struct arena *a, Sherd__V1__ShardTables *x, char *name, size_t names_max)
{
    size_t count = x->n_names;
    x->count++;
    if (count == names_max) {
        return;
    }
    if ((count & (count - 1)) == 0) { /* the array is full at each power of two */
        x->names = arena_grow(a, x->names, count * sizeof(name),
                              (count > 0 ? 2 * count : 1) * sizeof(name));
    }
    x->names[x->n_names++] = name;
}

struct naming {
    struct arena *a;
    size_t names_max;
    Sherd__V1__MetaStatusReply *status;
    char **last_name; /* of each shard */
};

static void name_in_shards(const struct naming *x, char *name, const struct key_span *ranges,
                           int count)
{
    Sherd__V1__MetaStatusReply *status = x->status;
    for (int k = 0; k < count; k++) {
        for (size_t at = find_shard(status, ranges[k].start);
             at < status->n_shards && slice_cmp(start_of(status->shards[at]), ranges[k].end) < 0;
             at++) {
            if (x->last_name[at] != name) {
                x->last_name[at] = name;
                add_name(x->a, status->tables[at], name, x->names_max);
            }
        }
    }
}

void load_list_tables(struct meta_client *meta, const struct catalog *c, struct arena *a,
                      size_t names_max, Sherd__V1__MetaStatusReply *status)
{
    status->n_tables = status->n_shards;
    status->tables = ARENA_ARRAY(a, Sherd__V1__ShardTables *, status->n_shards + 1);
    for (size_t i = 0; i < status->n_shards; i++) {
        status->tables[i] = ARENA_NEW(a, Sherd__V1__ShardTables);
        sherd__v1__shard_tables__init(status->tables[i]);
        status->tables[i]->shard_id = status->shards[i]->shard_id;
    }
    struct naming x = {a, names_max, status, ARENA_ARRAY(a, char *, status->n_shards + 1)};
    struct table_list tables = tables_of(c, 0, a);
    for (int i = 0; i < tables.n; i++) {
        const Sherd__V1__TableDesc *t = tables.v[i];
        if (table_is_view(t)) {
            continue;
        }
        SCOPED_ARENA(scratch);
        int count = 0;
        const struct key_span *ranges = table_used_ranges(scratch, t, &count);
        name_in_shards(&x, table_name(c, a, t), ranges, count);
    }
    struct kept_tables kept = branches_kept_tables(meta, c, a);
    for (const struct kept_table *t = kept.v; t < kept.v + kept.n; t++) {
        char *name = arena_printf(a, "(dropped data that branch %s keeps)",
                                  catalog_database_by_id(c, t->reader_id)->name);
        name_in_shards(&x, name, t->spans, t->span_count);
    }
}

void load_explain_kept(struct meta_client *meta, const struct catalog *c, struct arena *a,
                       Sherd__V1__MetaStatusReply *status)
{
    struct kept_tables kept = branches_kept_tables(meta, c, a);
    if (kept.n > 0) {
        status->kept_by_branches = arena_printf(
            a, "The sizes include dropped data of %d table%s, which branches such as \"%s\" keep.",
            kept.n, kept.n == 1 ? "" : "s", catalog_database_by_id(c, kept.v[0].reader_id)->name);
    }
}

/* ---- keys that a role may not see ---- */

static void hide_in_key(const struct catalog *c, uint32_t role, ProtobufCBinaryData *key)
{
    key->len = key_shown_to(c, role, pb_slice(*key)).len;
}

static void hide_in_shard(const struct catalog *c, uint32_t role, Sherd__V1__ShardDesc *d)
{
    if (d != NULL && d->range != NULL) {
        hide_in_key(c, role, &d->range->start);
        hide_in_key(c, role, &d->range->end);
    }
}

void load_hide_values(const struct catalog *c, uint32_t role, Sherd__V1__MetaStatusReply *status)
{
    for (size_t i = 0; i < status->n_shards; i++) {
        hide_in_shard(c, role, status->shards[i]);
    }
    for (size_t i = 0; i < status->n_merges; i++) {
        hide_in_key(c, role, &status->merges[i]->split_key);
        hide_in_key(c, role, &status->merges[i]->empty_until);
        hide_in_shard(c, role, status->merges[i]->right);
    }
    for (size_t i = 0; i < status->n_hot_spots; i++) {
        hide_in_key(c, role, &status->hot_spots[i]->key);
    }
}

/* ---- hot spots ---- */

/* "the row (id)=(1)", or "one row" if its key has no values that mean something to a user. */
static const char *row_text(const struct catalog *c, struct arena *a, const struct key_parts *x)
{
    const Sherd__V1__IndexDesc *ix = x->index;
    if (x->columns.len == 0 || ix->inverted || index_is_exclusion(ix) ||
        (ix->primary && x->table->hidden_primary_key)) {
        return "one row";
    }
    struct reader r;
    reader_init(&r, x->columns);
    struct datum *row = ARENA_ARRAY(a, struct datum, x->table->n_columns);
    for (size_t i = 0; i < ix->n_columns; i++) {
        struct key_column column = index_key_column(x->table, ix->columns[i]);
        if (column.locale != NULL ||
            status_consume(key_get_datum(&r, a, &column, &row[ix->columns[i]->ordinal]))) {
            return "one row";
        }
    }
    SCOPED_BUF(text);
    const struct type_io io = {.names = &catalog_names, .names_ctx = (void *)(uintptr_t)c};
    index_put_key(&text, &io, x->table, ix, row);
    return arena_printf(a, "the row %.*s", (int)text.len, (const char *)text.data);
}

static const char *rising_key_hint(const struct key_parts *x)
{
    if (index_has_bucket(x->table, x->index)) {
        return x->index->hash_buckets == 0
                   ? "Give the table more buckets: ALTER TABLE ... SET (shards = n)."
                   : "Create the index again with more buckets: WITH (sharding = 'hash', shards = "
                     "n).";
    }
    if (!x->index->primary) {
        return "Create the index again with CREATE INDEX ... WITH (sharding = 'hash').";
    }
    return x->table->hidden_primary_key
               ? "Give the table a primary key, and then run ALTER TABLE ... SET (sharding = "
                 "'hash')."
               : "Spread the rows with ALTER TABLE ... SET (sharding = 'hash').";
}

static void explain(const struct catalog *c, struct arena *a, Sherd__V1__HotSpot *spot)
{
    struct key_parts x = key_parts_of(c, slice_make(spot->key.data, spot->key.len));
    const char *hint = "";
    if (x.index == NULL) {
        spot->message = arena_strdup(a, "its load is on a table that no longer exists");
    } else if (spot->kind == SHERD__V1__HOT_SPOT_KIND__HOT_SPOT_ROW) {
        spot->message = arena_printf(a, "most of its load is on %s of table %s", row_text(c, a, &x),
                                     table_name(c, a, x.table));
        hint = "One row can use only one core. Spread a counter over several rows, or cache a row "
               "that is only read.";
    } else if (spot->kind == SHERD__V1__HOT_SPOT_KIND__HOT_SPOT_RISING_KEY) {
        spot->message =
            arena_printf(a, "most of its load writes rising keys to index %s of table %s",
                         x.index->name, table_name(c, a, x.table));
        hint = rising_key_hint(&x);
    } else {
        spot->message = arena_printf(
            a, "it is a bucket that table %s shares with co-located tables, and cannot be split",
            table_name(c, a, x.table));
        hint =
            "Give the tables more buckets: ALTER TABLE ... SET (shards = n) on the first of them.";
    }
    spot->hint = arena_strdup(a, hint);
}

static void explain_crossing(const struct catalog *c, struct arena *a, Sherd__V1__Crossing *x)
{
    const Sherd__V1__TableDesc *first = catalog_table_by_id(c, x->first);
    const Sherd__V1__TableDesc *second = catalog_table_by_id(c, x->second);
    if (first == NULL || second == NULL ||
        first->sharding == SHERD__V1__SHARDING__SHARDING_REFERENCE ||
        second->sharding == SHERD__V1__SHARDING__SHARDING_REFERENCE) {
        return;
    }
    x->hint =
        arena_printf(a,
                     "Most transactions of a node write to both %s and %s, in different shards. If "
                     "their primary keys can begin with the same columns, hash-shard one table and "
                     "run ALTER TABLE ... SET (colocate_with = ...) on the other.",
                     table_name(c, a, first), table_name(c, a, second));
}

void load_explain_hot_spots(const struct catalog *c, struct arena *a,
                            Sherd__V1__MetaStatusReply *status)
{
    for (size_t i = 0; i < status->n_hot_spots; i++) {
        explain(c, a, status->hot_spots[i]);
    }
    for (size_t i = 0; i < status->n_crossings; i++) {
        explain_crossing(c, a, status->crossings[i]);
    }
}

/* ---- the view ---- */

struct shard_figures {
    uint64_t shard_id;
    uint64_t leader_node;
    const Sherd__V1__ReplicaStatus *leader; /* NULL: none is known */
    uint64_t cpu_us;                        /* of all replicas */
    const Sherd__V1__HotSpot *hot_spot;
};

static int compare_figures(const void *x, const void *y)
{
    uint64_t a = ((const struct shard_figures *)x)->shard_id;
    uint64_t b = ((const struct shard_figures *)y)->shard_id;
    return (a > b) - (a < b);
}

static struct shard_figures *figures_of(struct shard_figures *sorted, size_t count,
                                        uint64_t shard_id)
{
    struct shard_figures key = {.shard_id = shard_id};
    return bsearch(&key, sorted, count, sizeof(key), compare_figures);
}

static void add_node(struct shard_figures *sorted, size_t count, const Sherd__V1__NodeStatus *n)
{
    for (size_t i = 0; n->alive && i < n->n_replicas; i++) {
        const Sherd__V1__ReplicaStatus *r = n->replicas[i];
        struct shard_figures *x = figures_of(sorted, count, r->shard_id);
        if (x == NULL) {
            continue;
        }
        x->cpu_us += r->cpu_us;
        if (r->role == ROLE_LEADER_READY && (x->leader == NULL || r->term > x->leader->term)) {
            x->leader = r;
            x->leader_node = n->node->address->node_id;
        }
    }
}

static double percent_of(uint64_t cpu_us)
{
    uint64_t hundredths = (cpu_us + 50) / 100;
    return (double)hundredths / 100;
}

static void put_figures(struct row_maker *m, const struct shard_figures *x)
{
    if (x->leader == NULL) {
        put_nulls(m, 7);
        return;
    }
    put_int(m, (int64_t)x->leader_node);
    put_int(m, x->leader->loop);
    put_int(m, x->leader->request_rate);
    put_int(m, x->leader->write_rate);
    put_float(m, percent_of(x->leader->cpu_us));
    put_float(m, percent_of(x->cpu_us - x->leader->cpu_us));
    put_int(m, (int64_t)x->leader->bytes);
}

FILL(sherd_shard_load)
{
    struct row_maker m;
    Sherd__V1__MetaStatusReply *status = NULL;
    TRY(meta_status(f, router_meta(x->env.router), x->arena, &status));
    rows_begin(&m, x, rows, "pg_catalog", "sherd_shard_load");
    load_list_tables(router_meta(x->env.router), m.c, x->arena, SIZE_MAX, status);
    load_hide_values(m.c, identity_actor(x->env.session, m.c).role, status);
    load_explain_hot_spots(m.c, x->arena, status);
    size_t count = status->n_shards;
    struct shard_figures *sorted = ARENA_ARRAY(x->arena, struct shard_figures, count + 1);
    for (size_t i = 0; i < count; i++) {
        sorted[i].shard_id = status->shards[i]->shard_id;
    }
    qsort(sorted, count, sizeof(*sorted), compare_figures);
    for (size_t i = 0; i < status->n_nodes; i++) {
        add_node(sorted, count, status->nodes[i]);
    }
    for (size_t i = 0; i < status->n_hot_spots; i++) {
        struct shard_figures *hot = figures_of(sorted, count, status->hot_spots[i]->shard_id);
        if (hot != NULL) {
            hot->hot_spot = status->hot_spots[i];
        }
    }
    for (size_t i = 0; i < count; i++) {
        const struct shard_figures *figures =
            figures_of(sorted, count, status->shards[i]->shard_id);
        put_int(&m, (int64_t)figures->shard_id);
        put_figures(&m, figures);
        put_texts(&m, (const char *const *)status->tables[i]->names,
                  (int)status->tables[i]->n_names);
        if (figures->hot_spot != NULL) {
            put_text(&m, figures->hot_spot->message);
            put_text(&m, figures->hot_spot->hint);
        } else {
            put_nulls(&m, 2);
        }
        row_end(&m);
    }
    return NULL;
}
