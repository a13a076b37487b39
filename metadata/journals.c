/* See metadata/journals.h. */
#include "metadata/journals.h"

#include "base/scoped.h"
#include "journals_impl.h"

#define PREFIX_LIST "journal/list/"
#define PREFIX_FLOOR "journal/floor/"

enum { LIST_KEY_BYTES = sizeof(PREFIX_LIST) - 1 + 4 + 8 };

static void listing_key(struct buf *out, uint32_t database_id, uint64_t shard_id)
{
    meta_key(out, PREFIX_LIST, database_id, 4);
    buf_put_u64(out, shard_id);
}

static uint64_t shard_of(struct slice key)
{
    return key.len == LIST_KEY_BYTES ? get_u64(key.data + LIST_KEY_BYTES - 8) : 0;
}

/* A damaged one counts as open, so that its shard is asked. */
static void read_listing(struct slice value, struct journal_listing *out)
{
    struct reader r;
    reader_init(&r, value);
    out->is_open = read_u8(&r) != 0;
    out->last = read_u64(&r);
    out->bytes = read_u64(&r);
    out->is_open |= !reader_ok(&r);
}

struct journal_listing journals_find(struct meta_client *c, uint32_t database_id, uint64_t shard_id)
{
    SCOPED_BUF(key);
    struct journal_listing l = {.database_id = database_id, .shard_id = shard_id};
    struct slice value;
    uint64_t revision;
    listing_key(&key, database_id, shard_id);
    if (meta_get(c, buf_slice(&key), &value, &revision)) {
        l.revision = revision;
        read_listing(value, &l);
    }
    return l;
}

static bool add_listing(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    if (key.len == LIST_KEY_BYTES) {
        struct journal_listing l = {.database_id = get_u32(key.data + sizeof(PREFIX_LIST) - 1),
                                    .shard_id = shard_of(key),
                                    .revision = revision};
        read_listing(value, &l);
        buf_put(ctx, &l, sizeof(l));
    }
    return true;
}

size_t journals_list(struct meta_client *c, struct arena *a, uint32_t database_id,
                     struct journal_listing **out)
{
    SCOPED_BUF(prefix);
    SCOPED_BUF(all);
    meta_key(&prefix, PREFIX_LIST, database_id, 4);
    meta_scan(c, database_id != 0 ? buf_slice(&prefix) : slice_str(PREFIX_LIST), add_listing, &all);
    size_t count = all.len / sizeof(**out);
    *out = ARENA_ARRAY(a, struct journal_listing, count + 1);
    if (count != 0) {
        memcpy(*out, all.data, all.len);
    }
    return count;
}

bool journals_have_shard(struct meta_client *c, uint64_t shard_id)
{
    SCOPED_ARENA(a);
    struct journal_listing *all;
    for (size_t i = journals_list(c, a, 0, &all); i > 0; i--) {
        if (all[i - 1].shard_id == shard_id) {
            return true;
        }
    }
    return false;
}

/* An empty value deletes the key. *io_revision becomes 0 if the key has another revision. */
static struct status *replace(struct fiber *f, struct meta_client *c, const struct buf *key,
                              const struct buf *value, uint64_t *io_revision)
{
    Sherd__V1__MetaTxnRequest q = SHERD__V1__META_TXN_REQUEST__INIT;
    Sherd__V1__MetaCompare compare = SHERD__V1__META_COMPARE__INIT, *compares = &compare;
    Sherd__V1__MetaPut put = SHERD__V1__META_PUT__INIT, *puts = &put;
    compare.key = put.key = (ProtobufCBinaryData){key->len, key->data};
    compare.mod_revision = *io_revision;
    put.value = (ProtobufCBinaryData){value->len, value->data};
    q.n_compares = 1;
    q.compares = &compares;
    q.n_puts = value->len != 0;
    q.puts = &puts;
    q.n_deletes = value->len == 0;
    q.deletes = &put.key;
    bool is_done = false;
    uint64_t revision = 0;
    TRY(meta_txn(f, c, &q, &is_done, &revision));
    *io_revision = is_done ? revision : 0;
    return is_done ? meta_wait_revision(f, c, revision) : NULL;
}

struct status *journals_put(struct fiber *f, struct meta_client *c, struct journal_listing *l,
                            bool *out_done)
{
    SCOPED_BUF(key);
    SCOPED_BUF(value);
    listing_key(&key, l->database_id, l->shard_id);
    buf_put_u8(&value, l->is_open);
    buf_put_u64(&value, l->last);
    buf_put_u64(&value, l->bytes);
    TRY(replace(f, c, &key, &value, &l->revision));
    *out_done = l->revision != 0;
    return NULL;
}

struct status *journals_remove(struct fiber *f, struct meta_client *c,
                               const struct journal_listing *l)
{
    SCOPED_BUF(key);
    uint64_t revision = l->revision;
    listing_key(&key, l->database_id, l->shard_id);
    return replace(f, c, &key, &(struct buf){0}, &revision);
}

/* ---- floors ---- */

static uint64_t own_floor(struct meta_client *c, uint32_t database_id, uint64_t *out_revision)
{
    SCOPED_BUF(key);
    struct slice value;
    meta_key(&key, PREFIX_FLOOR, database_id, 4);
    if (!meta_get(c, buf_slice(&key), &value, out_revision)) {
        *out_revision = 0;
        return 0;
    }
    return value.len == 8 ? get_u64(value.data) : UINT64_MAX;
}

uint64_t journals_floor(struct meta_client *c, uint32_t database_id)
{
    uint64_t revision;
    uint64_t own = own_floor(c, database_id, &revision), all = own_floor(c, 0, &revision);
    return own > all ? own : all;
}

struct status *journals_raise_floor(struct fiber *f, struct meta_client *c, uint32_t database_id,
                                    uint64_t floor)
{
    SCOPED_BUF(key);
    SCOPED_BUF(value);
    uint64_t revision;
    meta_key(&key, PREFIX_FLOOR, database_id, 4);
    buf_put_u64(&value, floor);
    while (own_floor(c, database_id, &revision) < floor) {
        TRY(replace(f, c, &key, &value, &revision));
    }
    return NULL;
}

struct status *journals_remove_floor(struct fiber *f, struct meta_client *c, uint32_t database_id)
{
    SCOPED_BUF(key);
    SCOPED_BUF(database);
    uint64_t revision = 0;
    meta_key(&key, PREFIX_FLOOR, database_id, 4);
    meta_key(&database, "db/", database_id, 4);
    if (meta_get(c, buf_slice(&database), NULL, NULL) ||
        !meta_get(c, buf_slice(&key), NULL, &revision)) {
        return NULL;
    }
    return replace(f, c, &key, &(struct buf){0}, &revision);
}

/* ---- on the leader ---- */

static bool lacks_shard(void *ctx, struct omap_entry *e)
{
    uint64_t *shard_id = ctx;
    *shard_id = shard_of(omap_entry_key(e)) != *shard_id ? *shard_id : 0;
    return *shard_id != 0;
}

bool journals_in_map(const struct omap *map, uint64_t shard_id)
{
    omap_scan_prefix(map, slice_str(PREFIX_LIST), lacks_shard, &shard_id);
    return shard_id == 0;
}

void journals_give_up(struct meta_batch *b, uint64_t ts)
{
    SCOPED_BUF(key);
    SCOPED_BUF(value);
    meta_key(&key, PREFIX_FLOOR, 0, 4);
    buf_put_u64(&value, ts);
    meta_batch_put(b, buf_slice(&key), buf_slice(&value));
}
