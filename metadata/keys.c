/*
 * Keys of the metadata space. Ids are big-endian, so that byte order is numeric order; shard keys
 * carry the range's start as it is, so that the shard map is ordered like the data.
 */
#include "keys.h"

#include "base/scoped.h"
#include "metadata/client.h"
#include "metadata/catalog.h"

void meta_key(struct buf *out, const char *prefix, uint64_t id, int id_bytes)
{
    buf_put(out, prefix, strlen(prefix));
    if (id_bytes == 4) {
        buf_put_u32(out, (uint32_t)id);
    } else if (id_bytes == 8) {
        buf_put_u64(out, id);
    }
}

bool meta_key_has(struct slice key, const char *prefix)
{
    return slice_has_prefix(key, slice_str(prefix));
}

uint64_t meta_key_id(struct slice key, const char *prefix)
{
    size_t n = strlen(prefix);
    if (!meta_key_has(key, prefix)) {
        return 0;
    }
    if (key.len == n + 8) {
        return get_u64(key.data + n);
    }
    return key.len == n + 4 ? get_u32(key.data + n) : 0;
}

void meta_key_shard(struct buf *out, struct slice start)
{
    meta_key_text(out, META_PREFIX_SHARD, start);
}

void meta_key_text(struct buf *out, const char *prefix, struct slice name)
{
    buf_put(out, prefix, strlen(prefix));
    buf_put_slice(out, name);
}

const char *meta_counter_name(unsigned kind)
{
    switch (kind) {
    case META_ID_OBJECT:
        return META_PREFIX_COUNTER "object";
    case META_ID_SHARD:
        return META_PREFIX_COUNTER "shard";
    case META_ID_NODE:
        return META_PREFIX_COUNTER "node";
    case META_ID_INCARNATION:
        return META_PREFIX_COUNTER "incarnation";
    default:
        return NULL;
    }
}

struct slice meta_key_in(struct arena *a, const char *prefix, uint64_t id, int id_bytes)
{
    SCOPED_BUF(key);
    meta_key(&key, prefix, id, id_bytes);
    return arena_copy(a, buf_slice(&key));
}

static void *message_of(const struct omap_entry *e, const ProtobufCMessageDescriptor *d,
                        struct arena *a)
{
    void *message = NULL;
    return e == NULL || status_consume(pb_unpack(d, a, omap_entry_value(e), &message)) ? NULL
                                                                                       : message;
}

void *meta_read(const struct omap *map, struct slice key, const ProtobufCMessageDescriptor *d,
                struct arena *a)
{
    return message_of(omap_get(map, key), d, a);
}

static bool count_one(void *ctx, struct omap_entry *e)
{
    (void)e;
    ++*(size_t *)ctx;
    return true;
}

size_t meta_count(const struct omap *map, const char *prefix)
{
    size_t count = 0;
    omap_scan_prefix(map, slice_str(prefix), count_one, &count);
    return count;
}

struct reading {
    const ProtobufCMessageDescriptor *descriptor;
    struct arena *arena;
    void **messages;
    size_t count;
};

static bool read_one(void *ctx, struct omap_entry *e)
{
    struct reading *r = ctx;
    r->messages[r->count] = message_of(e, r->descriptor, r->arena);
    r->count += r->messages[r->count] != NULL;
    return true;
}

size_t meta_read_all(const struct omap *map, const char *prefix,
                     const ProtobufCMessageDescriptor *d, struct arena *a, void *out_messages)
{
    struct reading r = {d, a, ARENA_ARRAY(a, void *, meta_count(map, prefix) + 1), 0};
    omap_scan_prefix(map, slice_str(prefix), read_one, &r);
    memcpy(out_messages, &r.messages, sizeof(r.messages));
    return r.count;
}

uint32_t meta_replication_factor(const struct omap *map)
{
    enum { FACTOR_DEFAULT = 3 };
    const struct omap_entry *e = omap_get(map, slice_str(META_PREFIX_SETTING "replication_factor"));
    uint8_t digit = e != NULL && e->value_len == 1 ? omap_entry_value(e).data[0] : 0;
    return digit >= '1' && digit <= '9' ? (uint32_t)(digit - '0') : FACTOR_DEFAULT;
}

void catalog_extension_key(struct buf *out, uint32_t database_id, const char *name)
{
    meta_key(out, META_PREFIX_EXTENSION, database_id, 4);
    buf_put_slice(out, slice_str(name));
}

void catalog_comment_key(struct buf *out, uint32_t class_id, uint32_t object_id, uint32_t sub_id)
{
    meta_key(out, META_PREFIX_COMMENT, class_id, 4);
    buf_put_u32(out, object_id);
    buf_put_u32(out, sub_id);
}

void catalog_access_key(struct buf *out, struct access_id id)
{
    meta_key(out, META_PREFIX_ACCESS, id.kind, 4);
    buf_put_u32(out, id.object);
    buf_put_u32(out, id.sub);
    buf_put_u32(out, id.database);
}
