/*
 * See vector_index.h. IndexDesc.vector_tree is
 *   table id u32 | index id u32 | type u32 | dimensions u32 | metric u8 | hash u64 | lists u32
 *   | rows u64 | crowding u64
 */
#include "vector_index.h"

#include "centroid_cache.h"
#include "router_internal.h"

#include "base/check.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "txn/exempt_reads.h"

#include <stdlib.h>
#include <xxhash.h>

enum {
    CHUNK_BYTES = 16 << 10,
    CHUNKS_A_WRITE = 16,
};

bool index_is_ivfflat(const Sherd__V1__IndexDesc *ix)
{
    return strcmp(ix->method, "ivfflat") == 0;
}

bool index_is_vector(const Sherd__V1__IndexDesc *ix)
{
    return ix->inverted && (index_is_ivfflat(ix) || strcmp(ix->method, "hnsw") == 0);
}

struct vector_space vector_index_space(const Sherd__V1__TableDesc *t,
                                       const Sherd__V1__IndexDesc *ix)
{
    static const char *const endings[] = {
        [METRIC_L2] = "_l2_ops",           [METRIC_INNER_PRODUCT] = "_ip_ops",
        [METRIC_COSINE] = "_cosine_ops",   [METRIC_L1] = "_l1_ops",
        [METRIC_HAMMING] = "_hamming_ops", [METRIC_JACCARD] = "_jaccard_ops"};
    const Sherd__V1__ColumnDesc *column = t->columns[ix->columns[0]->ordinal];
    const struct opclass *c = index_opclass(t, ix, 0);
    struct vector_space s = {.type = column->type, .dims = column->typmod};
    for (int metric = METRIC_L2; c != NULL && metric <= METRIC_JACCARD; metric++) {
        if (strcmp(strchr(c->name, '_'), endings[metric]) == 0) {
            s.metric = (enum vector_metric)metric;
        }
    }
    return s;
}

int vector_index_option(const Sherd__V1__IndexDesc *ix, const char *name, int otherwise)
{
    size_t len = strlen(name);
    for (size_t i = 0; i < ix->n_options; i++) {
        if (strncmp(ix->options[i], name, len) == 0 && ix->options[i][len] == '=') {
            return (int)strtod(ix->options[i] + len + 1, NULL);
        }
    }
    return otherwise;
}

/* ---- the descriptor ---- */

bool vector_index_facts(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                        struct tree_facts *out)
{
    if (ix->vector_tree.len == 0) {
        return false;
    }
    const Sherd__V1__ColumnDesc *column = t->columns[ix->columns[0]->ordinal];
    struct reader r;
    reader_init(&r, slice_make(ix->vector_tree.data, ix->vector_tree.len));
    uint32_t table_id = read_u32(&r);
    uint32_t index_id = read_u32(&r);
    out->space.type = read_u32(&r);
    out->space.dims = (int32_t)read_u32(&r);
    out->space.metric = (enum vector_metric)read_u8(&r);
    out->hash = read_u64(&r);
    out->lists = (int)read_u32(&r);
    out->rows = (double)read_u64(&r);
    out->crowding = (double)read_u64(&r);
    return reader_ok(&r) && table_id == t->id && index_id == ix->index_id &&
           out->space.type == column->type && out->space.dims == column->typmod;
}

void vector_index_set_facts(struct arena *a, const Sherd__V1__TableDesc *t,
                            Sherd__V1__IndexDesc *ix, const struct tree_facts *facts)
{
    SCOPED_BUF(b);
    buf_put_u32(&b, t->id);
    buf_put_u32(&b, ix->index_id);
    buf_put_u32(&b, facts->space.type);
    buf_put_u32(&b, (uint32_t)facts->space.dims);
    buf_put_u8(&b, (uint8_t)facts->space.metric);
    buf_put_u64(&b, facts->hash);
    buf_put_u32(&b, (uint32_t)facts->lists);
    buf_put_u64(&b, (uint64_t)facts->rows);
    buf_put_u64(&b, (uint64_t)facts->crowding + 1);
    ix->vector_tree = (ProtobufCBinaryData){b.len, memcpy(arena_alloc(a, b.len), b.data, b.len)};
}

/* ---- keys ---- */

/* List -1 has the tree. */
static void set_head(uint8_t *key, const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                     int list)
{
    set_u32(key, t->id);
    set_u32(key + 4, ix->index_id);
    set_u16(key + 8, (uint16_t)(list + 1));
}

struct key_span vector_index_span(struct arena *a, const Sherd__V1__TableDesc *t,
                                  const Sherd__V1__IndexDesc *ix, int first, int end)
{
    uint8_t *keys = arena_alloc(a, (size_t)2 * VECTOR_KEY_HEAD);
    set_head(keys, t, ix, first);
    set_head(keys + VECTOR_KEY_HEAD, t, ix, end);
    return (struct key_span){slice_make(keys, VECTOR_KEY_HEAD),
                             slice_make(keys + VECTOR_KEY_HEAD, VECTOR_KEY_HEAD), false};
}

/* The hash keeps apart the trees of two attempts to build the index. */
static struct slice chunk_key(struct arena *a, const Sherd__V1__TableDesc *t,
                              const Sherd__V1__IndexDesc *ix, uint64_t hash, uint32_t number)
{
    enum { SIZE = VECTOR_KEY_HEAD + 8 + 4 };
    uint8_t *key = arena_alloc(a, SIZE);
    set_head(key, t, ix, -1);
    set_u64(key + VECTOR_KEY_HEAD, hash);
    set_u32(key + VECTOR_KEY_HEAD + 8, number);
    return slice_make(key, SIZE);
}

struct status *index_entry_keys(const struct tree_reader *by, const Sherd__V1__TableDesc *t,
                                const Sherd__V1__IndexDesc *ix, const struct datum *row,
                                struct slice row_key, struct terms *out)
{
    if (!index_is_vector(ix)) {
        return index_term_keys(t, ix, row, row_key, out);
    }
    uint32_t ordinal = ix->columns[0]->ordinal;
    struct tree_facts facts;
    TRY(vector_check_indexable(t->columns[ordinal]->type, &row[ordinal]));
    if (!vector_index_facts(t, ix, &facts) || !vector_is_comparable(&facts.space, &row[ordinal])) {
        return NULL;
    }
    const struct vector_tree *tree;
    TRY(vector_tree_get(by, t, ix, out->arena, &tree));
    SCOPED_BUF(key);
    buf_extend(&key, VECTOR_KEY_HEAD);
    buf_put_slice(&key, row_key);
    int list = vector_encode(tree, &row[ordinal], &key);
    set_head(key.data, t, ix, list);
    TRY(arena_reserve(out->arena, key.len));
    out->v = ARENA_NEW(out->arena, struct slice);
    out->v[0] = arena_copy(out->arena, buf_slice(&key));
    out->n = out->cap = 1;
    return turn_share_here();
}

/* ---- stored trees ---- */

static uint64_t hash_of(const struct vector_space *s, struct slice tree)
{
    uint64_t seed = (uint64_t)s->dims << 32 | (uint64_t)s->type << 8 | s->metric;
    return XXH3_64bits_withSeed(tree.data, tree.len, seed);
}

static struct status *write_chunks(const struct tree_reader *by, const Sherd__V1__TableDesc *t,
                                   const struct txn_write *ops, int n)
{
    SCOPED_ARENA(a);
    struct txn_write_result result;
    if (by->txn != NULL) {
        return txn_write(by->f, by->txn, a, ops, n, t->id, t->version, false, &result);
    }
    struct txn *txn = txn_begin(by->router, &(struct txn_options){.isolation = TXN_READ_COMMITTED});
    struct status *st = txn_statement_begin(by->f, txn);
    st = st == NULL ? txn_write(by->f, txn, a, ops, n, t->id, t->version, false, &result) : st;
    if (st != NULL) {
        txn_rollback(by->f, txn);
        return st;
    }
    return txn_commit(by->f, txn);
}

struct status *vector_tree_store(const struct tree_reader *by, const Sherd__V1__TableDesc *t,
                                 const Sherd__V1__IndexDesc *ix, struct slice tree,
                                 uint64_t *out_hash)
{
    SCOPED_ARENA(a);
    struct vector_space space = vector_index_space(t, ix);
    struct txn_write ops[CHUNKS_A_WRITE];
    int n = 0;
    *out_hash = hash_of(&space, tree);
    for (size_t at = 0; at < tree.len; at += CHUNK_BYTES) {
        size_t size = tree.len - at < CHUNK_BYTES ? tree.len - at : CHUNK_BYTES;
        ops[n++] =
            (struct txn_write){.kind = SHERD__V1__OP_KIND__OP_PUT,
                               .key = chunk_key(a, t, ix, *out_hash, (uint32_t)(at / CHUNK_BYTES)),
                               .value = slice_make(tree.data + at, size),
                               .lock = LOCK_UPDATE};
        if (n == CHUNKS_A_WRITE || at + size == tree.len) {
            TRY(write_chunks(by, t, ops, n));
            n = 0;
        }
    }
    return NULL;
}

static struct status *append_values(struct fiber *f, struct op *scan, struct buf *out)
{
    struct batch *b;
    struct status *st;
    while ((st = op_next(f, scan, &b)) == NULL && b != NULL) {
        for (int i = 0; i < b->nrows; i++) {
            buf_put_slice(out, datum_slice(&b->cols[0][i]));
        }
    }
    op_close(scan);
    return st;
}

/* A tree is there or not, whatever the snapshot, so this read is no part of any transaction. */
static struct status *read_chunks(const struct tree_reader *by, const Sherd__V1__TableDesc *t,
                                  const Sherd__V1__IndexDesc *ix, uint64_t hash, struct buf *out)
{
    SCOPED_ARENA(a);
    struct key_span span = {chunk_key(a, t, ix, hash, 0), chunk_key(a, t, ix, hash, UINT32_MAX),
                            false};
    struct fragment fr = {.table_id = t->id,
                          .index_id = ix->index_id,
                          .schema_version = t->version,
                          .nspans = 1,
                          .spans = &span,
                          .is_keys_only = true,
                          .with_key = true,
                          .limit = -1};
    if (by->txn != NULL && ix->usable_from == INDEX_USABLE_BY_MAKER) {
        return append_values(by->f, txn_scan_exempt(a, by->txn, &fr, READ_INDEX_TREE), out);
    }
    struct txn_options o = {.isolation = TXN_REPEATABLE_READ, .read_only = true};
    struct txn *txn = txn_begin_apart(by->router, READ_INDEX_TREE, &o);
    struct status *st = append_values(by->f, txn_scan(a, txn, &fr, true), out);
    txn_rollback(by->f, txn);
    return st;
}

/* Why the tree is not there. */
static struct status *missing_tree(const struct tree_reader *by, const Sherd__V1__TableDesc *t,
                                   const Sherd__V1__IndexDesc *ix)
{
    TRY(meta_refresh(by->f, by->router->meta));
    struct catalog *c = catalog_current(by->router->catalog);
    const Sherd__V1__TableDesc *now = catalog_table_by_id(c, t->id);
    bool is_changed = now == NULL || now->version > t->version;
    catalog_unref(c);
    if (is_changed) {
        return status_new(CONFLICT, "the schema was changed by another session");
    }
    return status_hint(status_new(CORRUPT, "the centroids of index \"%s\" are damaged", ix->name),
                       "Build the index again with REINDEX.");
}

static struct status *read_tree(const struct tree_reader *by, const Sherd__V1__TableDesc *t,
                                const Sherd__V1__IndexDesc *ix, const struct tree_facts *facts,
                                struct buf *out)
{
    TRY(read_chunks(by, t, ix, facts->hash, out));
    return hash_of(&facts->space, buf_slice(out)) == facts->hash ? NULL : missing_tree(by, t, ix);
}

struct status *vector_tree_verify(const struct tree_reader *by, const Sherd__V1__TableDesc *t,
                                  const Sherd__V1__IndexDesc *ix)
{
    SCOPED_BUF(bytes);
    struct tree_facts facts;
    return vector_index_facts(t, ix, &facts) ? read_tree(by, t, ix, &facts, &bytes) : NULL;
}

/* ---- the cache ---- */

static struct status *add_to_cache(struct router *r, const struct tree_facts *facts,
                                   struct slice bytes)
{
    struct arena *memory = arena_create(0);
    const struct vector_tree *tree = NULL;
    arena_set_account(memory, NULL);
    struct status *st = vector_tree_decode(memory, &facts->space, bytes, &tree);
    if (st != NULL) {
        arena_destroy(memory);
        return st;
    }
    centroid_cache_add(&r->vector_trees, r->loop, centroid_cache_limit(r->loop), facts->hash,
                       memory, tree);
    return NULL;
}

struct status *vector_tree_get(const struct tree_reader *by, const Sherd__V1__TableDesc *t,
                               const Sherd__V1__IndexDesc *ix, struct arena *a,
                               const struct vector_tree **out)
{
    struct router *r = by->router;
    struct tree_facts facts = {0};
    bool is_trained = vector_index_facts(t, ix, &facts);
    ASSERT(is_trained);
    *out = centroid_cache_find(&r->vector_trees, facts.hash, a);
    if (*out != NULL) {
        return NULL;
    }
    SCOPED_BUF(bytes);
    TRY(read_tree(by, t, ix, &facts, &bytes));
    *out = centroid_cache_find(&r->vector_trees, facts.hash, a);
    if (*out == NULL) { /* Otherwise another fiber has read it meanwhile. */
        TRY(add_to_cache(r, &facts, buf_slice(&bytes)));
        *out = centroid_cache_find(&r->vector_trees, facts.hash, a);
    }
    return NULL;
}
