/* See system_sizes.h. */
#include "system_sizes.h"

#include "api/disk_text.h"
#include "base/check.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "catalog/vector_index.h"
#include "metadata/bases.h"
#include "metadata/table_ids.h"
#include "router_internal.h"
#include "schema/branches.h"
#include "stats/live_size.h"
#include "stats/stats.h"
#include "system_internal.h"

#include <math.h>
#include <stdlib.h>

enum { KEPT_MS = 100, LOOK_MS = 1000, REST_MS = 30000 };
enum { EMPTY_BYTES = 8192 }; /* Monitoring queries divide by a table's size. */

struct table_size {
    uint32_t id, database_id;
    double on_disk, logical;
    bool has_own_shard;
    bool is_heir; /* It has the id of a dropped temporary table, whose bytes may still be there. */
};

struct table_sizes {
    uint64_t revision, until_ns;
    uint64_t rest_ns; /* after a shard has not answered, no shard is asked for rows until then */
    size_t n;
    struct table_size v[]; /* by id */
};

struct survey {
    const Sherd__V1__MetaStatusReply *status;
    struct key_span **ranges; /* of each table */
    int *nranges;             /* 0: a view */
    size_t *here;             /* room for the tables of one shard */
    struct table_sizes *sizes;
    const struct base_map *bases;
    struct kept_tables kept;
};

static double shard_bytes(const Sherd__V1__MetaStatusReply *s, uint64_t shard_id, bool is_logical)
{
    uint64_t most = 0;
    for (size_t n = 0; n < s->n_nodes; n++) {
        for (size_t i = 0; i < s->nodes[n]->n_replicas; i++) {
            const Sherd__V1__ReplicaStatus *r = s->nodes[n]->replicas[i];
            uint64_t bytes = is_logical ? r->bytes : disk_bytes_of(r);
            if (r->shard_id == shard_id && bytes > most) {
                most = bytes;
            }
        }
    }
    return (double)most;
}

static bool has_keys_of(const struct shard_info *s, const struct key_span *ranges, int count)
{
    for (const struct key_span *r = ranges; count > 0 && r < ranges + count; r++) {
        if (slice_cmp(s->start, r->end) < 0 &&
            (s->end.len == 0 || slice_cmp(s->end, r->start) > 0)) {
            return true;
        }
    }
    return false;
}

/* Dropped tables that branches keep take their shares too. A branch's table with a base takes none in
 * a shard with layers, since the rows there are mostly the layers'. */
static bool add_shard(void *ctx, const struct shard_info *s)
{
    struct survey *z = ctx;
    size_t count = 0;
    bool has_layers = base_map_names(z->bases, s->start, s->end);
    for (size_t i = 0; i < z->sizes->n; i++) {
        if (has_keys_of(s, z->ranges[i], z->nranges[i]) &&
            !(has_layers && base_map_owner(z->bases, z->sizes->v[i].id) != 0)) {
            z->here[count++] = i;
        }
    }
    size_t shares = count;
    for (int i = 0; has_layers && i < z->kept.n; i++) {
        shares += has_keys_of(s, z->kept.v[i].spans, z->kept.v[i].span_count);
    }
    double on_disk = shard_bytes(z->status, s->shard_id, false);
    double logical = shard_bytes(z->status, s->shard_id, true);
    for (size_t i = 0; i < count; i++) {
        z->sizes->v[z->here[i]].on_disk += on_disk / (double)shares;
        z->sizes->v[z->here[i]].logical += logical / (double)shares;
        z->sizes->v[z->here[i]].has_own_shard |= shares == 1 && !z->sizes->v[z->here[i]].is_heir;
    }
    return true;
}

static int by_id(const void *x, const void *y)
{
    uint32_t a = ((const struct table_size *)x)->id, b = ((const struct table_size *)y)->id;
    return (a > b) - (a < b);
}

static struct status *renew(struct fiber *f, const struct plan_env *env)
{
    SCOPED_ARENA(a);
    struct router *r = env->router;
    Sherd__V1__MetaStatusReply *status = NULL;
    TRY(meta_status(f, r->meta, a, &status));
    struct table_list tables = tables_of(env->catalog, 0, a);
    size_t n = (size_t)tables.n;
    struct survey z = {.status = status,
                       .ranges = ARENA_ARRAY(a, struct key_span *, n + 1),
                       .nranges = ARENA_ARRAY(a, int, n + 1),
                       .here = ARENA_ARRAY(a, size_t, n + 1),
                       .sizes = mem_alloc(sizeof(*z.sizes) + sizeof(*z.sizes->v) * n)};
    z.sizes->n = n;
    z.bases = meta_base_map(r->meta);
    z.kept = branches_kept_tables(r->meta, env->catalog, a);
    for (size_t i = 0; i < n; i++) {
        const Sherd__V1__TableDesc *t = tables.v[i];
        z.sizes->v[i] = (struct table_size){.id = t->id,
                                            .database_id = t->database_id,
                                            .is_heir = table_generation(t->version) != 0};
        if (!table_is_view(t)) {
            z.ranges[i] = table_ranges(a, t, &z.nranges[i]);
        }
    }
    shard_map_scan(r->meta, slice_make(NULL, 0), slice_make(NULL, 0), add_shard, &z);
    qsort(z.sizes->v, n, sizeof(*z.sizes->v), by_id);
    z.sizes->revision = catalog_revision(env->catalog);
    z.sizes->until_ns = loop_clock_ns(r->loop) + ms_to_ns(KEPT_MS);
    z.sizes->rest_ns = r->table_sizes != NULL ? r->table_sizes->rest_ns : 0;
    mem_free(r->table_sizes);
    r->table_sizes = z.sizes;
    return NULL;
}

static double bytes_of(const struct table_size *t, bool is_logical)
{
    return is_logical ? t->logical : t->on_disk;
}

/* False if the shards do not answer soon, so that sizes can be listed during an outage. */
static bool is_known_empty(struct fiber *f, const struct plan_env *env, uint32_t table_id)
{
    struct router *r = env->router;
    const Sherd__V1__TableDesc *t = catalog_table_by_id(env->catalog, table_id);
    if (t == NULL || loop_clock_ns(r->loop) < r->table_sizes->rest_ns) {
        return false;
    }
    bool is_empty = false;
    uint64_t outer = fiber_deadline(f), limit = loop_clock_ns(r->loop) + ms_to_ns(LOOK_MS);
    fiber_set_deadline(f, outer != 0 && outer < limit ? outer : limit);
    bool has_failed = status_consume(live_size_is_zero(f, r, t, &is_empty));
    fiber_set_deadline(f, outer);
    if (has_failed && loop_clock_ns(r->loop) >= limit) {
        r->table_sizes->rest_ns = loop_clock_ns(r->loop) + ms_to_ns(REST_MS);
    }
    return is_empty;
}

struct status *stored_bytes(struct fiber *f, const struct plan_env *env, uint32_t table_id,
                            uint32_t database_id, bool is_logical, int64_t *out)
{
    const struct table_sizes *s = env->router->table_sizes;
    if (s == NULL || env->avoids_catalog_shortcuts ||
        s->revision != catalog_revision(env->catalog) ||
        loop_clock_ns(env->router->loop) > s->until_ns) {
        TRY(renew(f, env));
        s = env->router->table_sizes;
        ASSERT(s != NULL);
    }
    const struct table_size *one =
        bsearch(&(struct table_size){.id = table_id}, s->v, s->n, sizeof(*s->v), by_id);
    double bytes = one != NULL ? bytes_of(one, is_logical) : 0;
    for (size_t i = 0; table_id == 0 && i < s->n; i++) {
        bytes += database_id == 0 || s->v[i].database_id == database_id
                     ? bytes_of(&s->v[i], is_logical)
                     : 0;
    }
    bool is_guess = one != NULL && (bytes == 0 || !one->has_own_shard);
    *out = is_guess && is_known_empty(f, env, table_id) ? EMPTY_BYTES : llround(bytes);
    return fiber_check(f);
}

/* ---- the parts of a table ---- */

/* Bytes of the formats in sql/codec.h. */
enum { KEY_PREFIX_BYTES = 8, KEY_NUMBER_BYTES = 9, KEY_TEXT_OVERHEAD = 2, ROW_OVERHEAD = 7 };
enum { PAGE_BYTES = 8192 };
/* What statistics do not tell. A partial index is taken to have one row in three. */
enum { VALUE_BYTES_GUESS = 32, TERM_BYTES_GUESS = 8, PARTIAL_ROWS_GUESS = 3 };

static double value_bytes(const struct table_stats *s, const Sherd__V1__ColumnDesc *c)
{
    const struct column_stats *known = table_stats_column(s, c->ordinal, c->type);
    if (known != NULL) {
        return (1.0 - known->stored->nulls) * known->stored->width;
    }
    int fixed = type_find(c->type)->len;
    return fixed > 0 ? fixed : VALUE_BYTES_GUESS;
}

static double key_bytes(const struct table_stats *s, const Sherd__V1__TableDesc *t,
                        const Sherd__V1__IndexDesc *ix)
{
    double bytes = 0;
    for (size_t i = 0; i < ix->n_columns; i++) {
        bytes += fmax(KEY_NUMBER_BYTES,
                      value_bytes(s, t->columns[ix->columns[i]->ordinal]) + KEY_TEXT_OVERHEAD);
    }
    return bytes;
}

/* For an index with one entry for each row. The entries of the primary index are the rows' keys. */
static double entry_bytes(const struct table_stats *s, const Sherd__V1__TableDesc *t,
                          const Sherd__V1__IndexDesc *ix)
{
    double primary = key_bytes(s, t, t->indexes[0]);
    double bytes = KEY_PREFIX_BYTES + primary;
    if (ix == t->indexes[0]) {
        return bytes;
    }
    bytes += KEY_PREFIX_BYTES + key_bytes(s, t, ix) + (ix->unique ? 0 : primary);
    for (size_t i = 0; ix->is_covering && i < ix->n_columns + ix->n_included; i++) {
        size_t n = ix->n_columns;
        bytes += value_bytes(s, t->columns[i < n ? ix->columns[i]->ordinal : ix->included[i - n]]);
    }
    return bytes;
}

/* The index's bytes for each row of the table. It reads no rows, since it runs for each index of a list, and
 * for roles that may not see them. */
static double index_weight(const struct table_stats *s, const Sherd__V1__TableDesc *t,
                           const Sherd__V1__IndexDesc *ix)
{
    double bytes = entry_bytes(s, t, ix);
    if (ix->inverted && !index_is_vector(ix)) { /* Each term repeats the rest of the entry. */
        double terms = key_bytes(s, t, ix);
        bytes = terms + (bytes - terms) * terms / TERM_BYTES_GUESS;
    }
    return index_is_partial(ix) ? bytes / PARTIAL_ROWS_GUESS : bytes;
}

static int64_t whole_pages(double bytes)
{
    return (int64_t)ceil(bytes / PAGE_BYTES) * PAGE_BYTES;
}

struct status *stored_parts(struct fiber *f, const struct plan_env *env,
                            const Sherd__V1__TableDesc *t, uint32_t index_oid, bool is_logical,
                            struct stored_parts *out)
{
    SCOPED_ARENA(a);
    *out = (struct stored_parts){};
    int64_t total = 0;
    TRY(stored_bytes(f, env, t->id, 0, is_logical, &total));
    const struct table_stats *stats = stats_of(env->router, t, a).stats;
    double rows = ROW_OVERHEAD, indexes = 0;
    for (size_t i = 0; i < t->n_columns; i++) {
        rows += column_is_visible(t, t->columns[i]) ? value_bytes(stats, t->columns[i]) : 0;
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        *(index_is_visible(t, t->indexes[i]) ? &indexes : &rows) +=
            index_weight(stats, t, t->indexes[i]);
    }
    double sum = rows + indexes;
    for (size_t i = 0; i < t->n_indexes; i++) {
        int64_t bytes = whole_pages((double)total * (index_weight(stats, t, t->indexes[i]) / sum));
        out->indexes += index_is_visible(t, t->indexes[i]) ? bytes : 0;
        out->one_index += t->indexes[i]->oid == index_oid ? bytes : 0;
    }
    out->rows = whole_pages((double)total * (rows / sum));
    return NULL;
}
