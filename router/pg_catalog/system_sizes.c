/* See system_sizes.h. */
#include "system_sizes.h"

#include "api/disk_text.h"
#include "archive/branch_space.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "ddl/copy/branch_spans.h"
#include "metadata/bases.h"
#include "metadata/table_ids.h"
#include "metadata/uncataloged.h"
#include "router_internal.h"
#include "schema/branches.h"
#include "stats/live_size.h"
#include "stats/stats.h"
#include "system_internal.h"

#include <math.h>
#include <stdlib.h>

enum { KEPT_MS = 100, LOOK_MS = 5000, REST_MS = 30000 };
enum { LARGE_SHARD_BYTES = 64 << 20 }; /* Beyond this, the rows in memtables hardly count. */

/* The measured sizes of databases are kept for so many times as long as it took to measure them all. */
enum { MEASURED_KEPT_FACTOR = 50, MEASURED_KEPT_MAX_MS = 30000 };

struct table_size {
    uint32_t id, database_id;
    bool is_heir; /* It has the id of a dropped temporary table, whose bytes may still be there. */
    bool has_shared_shard;
};

struct shard_size {
    uint64_t id;
    double on_disk, logical;
    uint32_t only_table; /* 0: it has the bytes of several */
    bool is_shared;      /* by several databases */
};

struct database_size {
    uint64_t id;
    double unshared; /* the bytes of the shards that it has alone */
    double measured; /* with those in shared shards; negative if they are not known */
};

struct measurements {
    uint64_t first_ns, spent_ns;
};

struct table_sizes {
    uint64_t revision, until_ns;
    uint64_t rest_ns; /* after a shard has not answered, no shard is asked until then */
    struct measurements measurements;
    double on_disk; /* of all shards with tables */
    size_t n, nshards, ndatabases;
    struct table_size *v;
    struct database_size *databases; /* by id */
    struct shard_size shards[];      /* by id; the other two arrays lie behind them */
};

struct survey {
    const Sherd__V1__MetaStatusReply *status;
    struct key_span **ranges; /* of each table */
    int *nranges;             /* 0: a view */
    size_t *here;             /* room for the tables of one shard */
    struct table_sizes *sizes;
    const struct base_map *bases;
    struct kept_tables kept;
    bool has_dropped_database; /* whose rows are still kept */
};

/* For the structures that begin with such an id. */
static int by_id(const void *x, const void *y)
{
    uint64_t a = *(const uint64_t *)x, b = *(const uint64_t *)y;
    return (a > b) - (a < b);
}

static struct database_size *database_in(const struct table_sizes *s, uint64_t id)
{
    return bsearch(&id, s->databases, s->ndatabases, sizeof(*s->databases), by_id);
}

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

static bool lies_in_one_table(const struct shard_info *s)
{
    return s->start.len >= sizeof(uint32_t) && s->end.len >= sizeof(uint32_t) &&
           get_u32(s->start.data) == get_u32(s->end.data);
}

/* Dropped tables that branches keep are in a shard too. A branch's table with a base does not count as
 * an owner of a shard with layers, since the rows there are mostly the layers'. */
static bool add_shard(void *ctx, const struct shard_info *s)
{
    struct survey *z = ctx;
    struct table_size *tables = z->sizes->v;
    struct shard_size *size = &z->sizes->shards[z->sizes->nshards++];
    *size = (struct shard_size){.id = s->shard_id,
                                .on_disk = shard_bytes(z->status, s->shard_id, false),
                                .logical = shard_bytes(z->status, s->shard_id, true),
                                .is_shared = z->has_dropped_database && !lies_in_one_table(s)};
    size_t count = 0, owners = 0;
    bool has_layers = base_map_names(z->bases, s->start, s->end);
    for (size_t i = 0; i < z->sizes->n; i++) {
        if (!has_keys_of(s, z->ranges[i], z->nranges[i])) {
            continue;
        }
        z->here[count++] = i;
        size->is_shared |= tables[i].database_id != tables[z->here[0]].database_id;
        if (has_layers && base_map_owner(z->bases, tables[i].id) != 0) {
            size->is_shared = true;
        } else {
            owners++;
            size->only_table = tables[i].is_heir ? 0 : tables[i].id;
        }
    }
    for (int i = 0; has_layers && i < z->kept.n; i++) {
        bool is_here = has_keys_of(s, z->kept.v[i].spans, z->kept.v[i].span_count);
        owners += is_here;
        size->is_shared |= is_here;
    }
    size->only_table = owners == 1 ? size->only_table : 0;
    for (size_t i = 0; i < count; i++) {
        tables[z->here[i]].has_shared_shard |= size->is_shared;
    }
    if (count > 0) {
        struct database_size *db = database_in(z->sizes, tables[z->here[0]].database_id);
        z->sizes->on_disk += size->on_disk;
        if (db != NULL && !size->is_shared) {
            db->unshared += size->on_disk;
        }
    }
    return true;
}

static bool note_any(void *ctx, struct slice, struct slice, uint64_t)
{
    *(bool *)ctx = true;
    return false;
}

static bool count_shard(void *ctx, const struct shard_info *)
{
    ++*(size_t *)ctx;
    return true;
}

static struct table_sizes *sizes_create(size_t n, size_t nshards, struct database_list databases)
{
    size_t ndatabases = (size_t)databases.n;
    struct table_sizes *s = mem_alloc(sizeof(*s) + sizeof(*s->shards) * nshards +
                                      sizeof(*s->databases) * ndatabases + sizeof(*s->v) * n);
    *s = (struct table_sizes){
        .n = n, .ndatabases = ndatabases, .databases = (void *)(s->shards + nshards)};
    s->v = (void *)(s->databases + ndatabases);
    for (size_t i = 0; i < ndatabases; i++) {
        s->databases[i] = (struct database_size){.id = databases.v[i]->id, .measured = -1};
    }
    qsort(s->databases, ndatabases, sizeof(*s->databases), by_id);
    return s;
}

static void keep_measurements(struct table_sizes *s, const struct table_sizes *old, uint64_t now_ns)
{
    uint64_t age_ns = now_ns - old->measurements.first_ns;
    if (age_ns >= old->measurements.spent_ns * MEASURED_KEPT_FACTOR ||
        age_ns >= ms_to_ns(MEASURED_KEPT_MAX_MS)) {
        return;
    }
    s->measurements = old->measurements;
    for (size_t i = 0; i < s->ndatabases; i++) {
        const struct database_size *was = database_in(old, s->databases[i].id);
        s->databases[i].measured = was != NULL ? was->measured : -1;
    }
}

static struct status *renew(struct fiber *f, const struct plan_env *env)
{
    SCOPED_ARENA(a);
    struct router *r = env->router;
    Sherd__V1__MetaStatusReply *status = NULL;
    TRY(meta_status(f, r->meta, a, &status));
    struct table_list tables = tables_of(env->catalog, 0, a);
    size_t n = (size_t)tables.n, nshards = 0;
    shard_map_scan(r->meta, slice_make(NULL, 0), slice_make(NULL, 0), count_shard, &nshards);
    struct survey z = {.status = status,
                       .ranges = ARENA_ARRAY(a, struct key_span *, n + 1),
                       .nranges = ARENA_ARRAY(a, int, n + 1),
                       .here = ARENA_ARRAY(a, size_t, n + 1),
                       .sizes = sizes_create(n, nshards, databases_of(env->catalog, a))};
    meta_scan(r->meta, slice_str(META_PREFIX_KEPT_DATABASE), note_any, &z.has_dropped_database);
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
    qsort(z.sizes->shards, z.sizes->nshards, sizeof(*z.sizes->shards), by_id);
    z.sizes->revision = catalog_revision(env->catalog);
    z.sizes->until_ns = loop_clock_ns(r->loop) + ms_to_ns(KEPT_MS);
    if (r->table_sizes != NULL) {
        z.sizes->rest_ns = r->table_sizes->rest_ns;
        keep_measurements(z.sizes, r->table_sizes, loop_clock_ns(r->loop));
    }
    mem_free(r->table_sizes);
    r->table_sizes = z.sizes;
    return NULL;
}

static struct status *need_sizes(struct fiber *f, const struct plan_env *env)
{
    const struct table_sizes *s = env->router->table_sizes;
    bool is_kept = s != NULL && !env->avoids_catalog_shortcuts &&
                   s->revision == catalog_revision(env->catalog) &&
                   loop_clock_ns(env->router->loop) <= s->until_ns;
    return is_kept ? NULL : renew(f, env);
}

/* ---- asking shards ---- */

struct look {
    uint64_t outer_ns, limit_ns; /* deadlines: the caller's, and that for the shards */
};

/* Unless it fails, look_end() must follow. */
static struct status *look_begin(struct fiber *f, struct router *r, struct look *out)
{
    uint64_t outer = fiber_deadline(f), limit = loop_clock_ns(r->loop) + ms_to_ns(LOOK_MS);
    *out = (struct look){outer, limit};
    if (loop_clock_ns(r->loop) < r->table_sizes->rest_ns) {
        return status_new(UNAVAILABLE, "a shard has not answered lately");
    }
    fiber_set_deadline(f, outer != 0 && outer < limit ? outer : limit);
    return NULL;
}

static struct status *look_end(struct fiber *f, struct router *r, struct look l, struct status *st)
{
    fiber_set_deadline(f, l.outer_ns);
    if (st != NULL && loop_clock_ns(r->loop) >= l.limit_ns) {
        r->table_sizes->rest_ns = loop_clock_ns(r->loop) + ms_to_ns(REST_MS);
    }
    return st;
}

/* A shard that does not answer is no error. Consumes st. */
static struct status *forgive_silence(struct fiber *f, struct status *st)
{
    if (status_is(st, STATUS_TIMEOUT) || status_is(st, STATUS_UNAVAILABLE)) {
        status_free(st);
        return fiber_check(f); /* The statement's own time may be over. */
    }
    return st;
}

/* ---- the parts of a table ---- */

/* Bytes of the formats in sql/codec.h. */
enum { KEY_PREFIX_BYTES = 8, ROW_OVERHEAD = 7 };
enum { PAGE_BYTES = 8192 };
enum { VALUE_BYTES_GUESS = 32 }; /* if statistics do not tell */

static double value_bytes(const struct table_stats *s, const Sherd__V1__ColumnDesc *c)
{
    const struct column_stats *known = table_stats_column(s, c->ordinal, c->type);
    if (known != NULL) {
        return (1.0 - known->stored->nulls) * known->stored->width;
    }
    int fixed = type_find(c->type)->len;
    return fixed > 0 ? fixed : VALUE_BYTES_GUESS;
}

double index_key_bytes(const struct table_stats *s, const Sherd__V1__TableDesc *t,
                       const Sherd__V1__IndexDesc *ix)
{
    double bytes = 0;
    for (size_t i = 0; i < ix->n_columns; i++) {
        bytes += value_bytes(s, t->columns[ix->columns[i]->ordinal]);
    }
    return bytes;
}

/* What one shard has of one index. */
struct piece {
    struct shard_size shard;
    size_t index;
    struct key_span span;
    double keys, bytes; /* of live entries, before compression */
};

struct measure {
    struct arena *arena;
    struct router *router;
    const Sherd__V1__TableDesc *table;
    struct stored_choice choice;
    struct {
        struct piece *v;
        int n, cap;
    } pieces;
    struct piece next; /* the index and the span that are being cut */
    struct status *status;
    double *bytes;              /* of each index */
    double row_keys, row_bytes; /* of the rows that were sampled */
};

static bool add_piece(void *ctx, const struct shard_info *s)
{
    struct measure *m = ctx;
    const struct table_sizes *z = m->router->table_sizes;
    struct piece p = m->next;
    p.shard.id = s->shard_id;
    const struct shard_size *known =
        bsearch(&p.shard, z->shards, z->nshards, sizeof(*known), by_id);
    p.shard = known != NULL ? *known : p.shard;
    if (slice_cmp(s->start, p.span.start) > 0) {
        p.span.start = arena_copy(m->arena, s->start);
    }
    if (s->end.len > 0 && slice_cmp(s->end, p.span.end) < 0) {
        p.span.end = arena_copy(m->arena, s->end);
    }
    m->status = ARENA_ROOM(m->arena, &m->pieces);
    if (m->status == NULL) {
        m->pieces.v[m->pieces.n++] = p;
    }
    return m->status == NULL;
}

static int by_shard(const void *x, const void *y)
{
    const struct piece *a = x, *b = y;
    int order = by_id(&a->shard, &b->shard);
    return order != 0 ? order : (a->index > b->index) - (a->index < b->index);
}

static struct status *cut_pieces(struct measure *m)
{
    for (size_t k = 0; k < m->table->n_indexes; k++) {
        int n = 0;
        const struct key_span *spans = index_spans(m->arena, m->table, m->table->indexes[k], &n);
        for (int i = 0; i < n; i++) {
            m->next = (struct piece){.index = k, .span = spans[i]};
            shard_map_scan(m->router->meta, spans[i].start, spans[i].end, add_piece, m);
            TRY(m->status);
        }
    }
    if (m->pieces.n > 0) {
        qsort(m->pieces.v, (size_t)m->pieces.n, sizeof(*m->pieces.v), by_shard);
    }
    return NULL;
}

/* An index that pg_index does not list counts with the rows. */
static bool is_chosen(const struct measure *m, size_t index)
{
    const Sherd__V1__IndexDesc *ix = m->table->indexes[index];
    if (m->choice.index_oid != 0) {
        return ix->oid == m->choice.index_oid;
    }
    return index_is_visible(m->table, ix) ? m->choice.has_indexes : m->choice.has_rows;
}

static bool is_needed(const struct measure *m, size_t index)
{
    return is_chosen(m, index) || (index == 0 && m->choice.has_rows);
}

static struct status *sample_piece(struct fiber *f, struct measure *m, struct piece *p)
{
    struct router *r = m->router;
    struct look look;
    TRY(look_begin(f, r, &look));
    struct status *st = live_size_of_span(f, r, m->table->id, &p->span, &p->keys, &p->bytes);
    m->row_keys += p->index == 0 ? p->keys : 0;
    m->row_bytes += p->index == 0 ? p->bytes : 0;
    return look_end(f, r, look, st);
}

/* The n pieces of one shard. If it has no other table, they also share its old row versions. */
static struct status *measure_shard(struct fiber *f, struct measure *m, struct piece *v, int n)
{
    const struct shard_size *s = &v->shard;
    bool is_own = s->only_table == m->table->id, is_wanted = false;
    bool is_whole = is_own && v->index == v[n - 1].index && s->logical >= LARGE_SHARD_BYTES;
    double live = 0;
    for (int i = 0; i < n; i++) {
        is_wanted |= is_needed(m, v[i].index);
    }
    for (int i = 0; is_wanted && !is_whole && i < n; i++) {
        TRY(is_own || is_needed(m, v[i].index) ? sample_piece(f, m, &v[i]) : NULL);
        live += v[i].bytes;
    }
    double total = is_own ? fmax(live, s->logical) : live;
    total *= m->choice.is_logical || s->logical == 0 ? 1 : s->on_disk / s->logical;
    for (int i = 0; i < n; i++) {
        m->bytes[v[i].index] += total * (live > 0 ? v[i].bytes / live : i == 0);
    }
    return NULL;
}

static struct status *measure_table(struct fiber *f, struct measure *m)
{
    TRY(cut_pieces(m));
    struct piece *v = m->pieces.v;
    for (int from = 0, to = 0; from < m->pieces.n; from = to) {
        while (to < m->pieces.n && v[to].shard.id == v[from].shard.id) {
            to++;
        }
        TRY(measure_shard(f, m, v + from, to - from));
    }
    return NULL;
}

/* The entries of the primary index are the keys of the rows. */
static double primary_key_share(const struct measure *m)
{
    const Sherd__V1__TableDesc *t = m->table;
    const struct table_stats *stats = stats_of(m->router, t, m->arena).stats;
    double key = KEY_PREFIX_BYTES + index_key_bytes(stats, t, t->indexes[0]);
    double row = key + ROW_OVERHEAD;
    for (size_t i = 0; i < t->n_columns; i++) {
        row += column_is_visible(t, t->columns[i]) ? value_bytes(stats, t->columns[i]) : 0;
    }
    return fmin(key / (m->row_keys > 0 ? m->row_bytes / m->row_keys : row), 0.5);
}

/* At least one, because monitoring queries divide by a table's size. */
static int64_t whole_pages(double bytes)
{
    return (int64_t)fmax(ceil(bytes / PAGE_BYTES), 1) * PAGE_BYTES;
}

static int64_t chosen_bytes(const struct measure *m)
{
    const Sherd__V1__TableDesc *t = m->table;
    double rows = 0;
    int64_t indexes = 0;
    for (size_t k = 0; k < t->n_indexes; k++) {
        bool is_apart = index_is_visible(t, t->indexes[k]) || m->choice.index_oid != 0;
        double own = !is_apart ? 0 : m->bytes[k] * (k == 0 ? primary_key_share(m) : 1);
        rows += m->bytes[k] - own;
        indexes += is_apart && is_chosen(m, k) ? whole_pages(own) : 0;
    }
    return indexes + (m->choice.has_rows ? whole_pages(rows) : 0);
}

struct status *relation_bytes(struct fiber *f, const struct plan_env *env,
                              const Sherd__V1__TableDesc *t, struct stored_choice choice,
                              struct datum *out)
{
    SCOPED_ARENA(a);
    TRY(need_sizes(f, env));
    struct measure m = {.arena = a,
                        .router = env->router,
                        .table = t,
                        .choice = choice,
                        .bytes = ARENA_ARRAY(a, double, t->n_indexes + 1)};
    struct status *st = measure_table(f, &m);
    *out = st == NULL ? datum_int(chosen_bytes(&m)) : DATUM_NULL;
    return forgive_silence(f, st);
}

/* ---- databases ---- */

/* The parts of the database's indexes that lie in shared shards. */
static struct status *find_shared_spans(const struct plan_env *env, uint32_t database_id,
                                        struct span_set *out)
{
    const struct table_sizes *s = env->router->table_sizes;
    struct measure m = {.arena = out->a, .router = env->router};
    for (const struct table_size *t = s->v; t < s->v + s->n; t++) {
        bool is_wanted = t->database_id == database_id && t->has_shared_shard;
        m.table = is_wanted ? catalog_table_by_id(env->catalog, t->id) : NULL;
        if (m.table == NULL) {
            continue;
        }
        m.pieces.n = 0;
        TRY(cut_pieces(&m));
        for (const struct piece *p = m.pieces.v; p < m.pieces.v + m.pieces.n; p++) {
            if (p->shard.is_shared) {
                TRY(ARENA_ROOM(out->a, out));
                out->v[out->n++] = (struct owned_span){.start = p->span.start, .end = p->span.end};
            }
        }
    }
    return NULL;
}

static struct status *add_shared_bytes(struct fiber *f, const struct plan_env *env,
                                       uint32_t database_id, double *io_bytes)
{
    SCOPED_ARENA(a);
    struct router *r = env->router;
    struct span_set spans = {.a = a};
    uint64_t began_ns = loop_clock_ns(r->loop), bytes = 0;
    TRY(find_shared_spans(env, database_id, &spans));
    if (spans.n == 0) {
        return NULL;
    }
    struct look look;
    TRY(look_begin(f, r, &look));
    TRY(look_end(f, r, look, spans_add_own_bytes(f, r, &spans, &bytes)));
    *io_bytes += (double)bytes;
    struct table_sizes *s = r->table_sizes; /* Another fiber may have renewed them meanwhile. */
    struct database_size *db = database_in(s, database_id);
    if (db != NULL) {
        db->measured = *io_bytes;
        s->measurements.first_ns =
            s->measurements.first_ns != 0 ? s->measurements.first_ns : began_ns;
        s->measurements.spent_ns += loop_clock_ns(r->loop) - began_ns;
    }
    return NULL;
}

struct status *database_bytes(struct fiber *f, const struct plan_env *env, uint32_t database_id,
                              struct datum *out)
{
    TRY(need_sizes(f, env));
    const struct table_sizes *s = env->router->table_sizes;
    const struct database_size *db = database_in(s, database_id);
    double bytes = database_id == 0 ? s->on_disk : 0;
    struct status *st = NULL;
    if (db != NULL && db->measured >= 0 && !env->avoids_catalog_shortcuts) {
        bytes = db->measured;
    } else if (db != NULL) {
        bytes = db->unshared;
        st = add_shared_bytes(f, env, database_id, &bytes);
    }
    *out = st == NULL ? datum_int(llround(bytes)) : DATUM_NULL;
    return st == NULL ? fiber_check(f) : forgive_silence(f, st);
}
