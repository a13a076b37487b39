/* See colocation.h. */
#include "colocation.h"

#include "base/buggify.h"
#include "base/scoped.h"
#include "catalog/table.h"

struct range_list {
    struct arena *a;
    struct key_span *v;
    int n;
};

static struct range_list list_for(struct arena *a, const Sherd__V1__TableDesc *t)
{
    size_t buckets = table_home(t) != 0 ? t->hash_buckets : 0;
    return (struct range_list){a, ARENA_ARRAY(a, struct key_span, (2 * buckets) + 2), 0};
}

/* Adds the keys that begin with `head` and go on with a number of `width` bytes in [from, to). */
static void add_range(struct range_list *l, struct slice head, size_t width, uint64_t from,
                      uint64_t to)
{
    if (from >= to) {
        return;
    }
    SCOPED_BUF(key);
    struct slice bounds[2];
    for (int i = 0; i < 2; i++) {
        uint8_t number[sizeof(uint64_t)];
        set_u64(number, i == 0 ? from : to);
        buf_put_slice(&key, head);
        buf_put(&key, number + sizeof(number) - width, width);
        bounds[i] = arena_drain(l->a, &key);
    }
    l->v[l->n++] = (struct key_span){.start = bounds[0], .end = bounds[1]};
}

/* add_range() behind the mark of each shared bucket. With `has_first_rows`, also what lies before the mark. */
static void add_buckets(struct range_list *l, const Sherd__V1__TableDesc *t, bool has_first_rows,
                        size_t width, uint64_t from, uint64_t to)
{
    uint8_t head[KEY_COLOCATED_IDS_AT];
    set_u64(head, table_home(t));
    head[KEY_BUCKET_END] = KEY_COLOCATED;
    for (uint32_t bucket = 0; bucket < t->hash_buckets; bucket++) {
        set_u16(head + KEY_IDS_BYTES, (uint16_t)bucket);
        if (has_first_rows) {
            struct slice mark = arena_copy(l->a, slice_make(head, sizeof(head)));
            l->v[l->n++] =
                (struct key_span){.start = slice_make(mark.data, KEY_BUCKET_END), .end = mark};
        }
        add_range(l, slice_make(head, sizeof(head)), width, from, to);
    }
}

struct key_span *table_ranges(struct arena *a, const Sherd__V1__TableDesc *t, int *out_n)
{
    struct range_list l = list_for(a, t);
    if (t->colocate_with != 0 && !bug_on(BUG_BUCKET_UNFENCED)) {
        add_buckets(&l, t, false, sizeof(t->id), t->id, t->id + 1);
    }
    add_range(&l, slice_str(""), sizeof(t->id), t->id, t->id + 1);
    *out_n = l.n;
    return l.v;
}

struct key_span *table_used_ranges(struct arena *a, const Sherd__V1__TableDesc *t, int *out_n)
{
    bool has_own_keys = t->colocate_with == 0;
    for (size_t i = 0; i < t->n_indexes; i++) {
        has_own_keys |= !index_is_colocated(t, t->indexes[i]);
    }
    struct key_span *ranges = table_ranges(a, t, out_n);
    *out_n -= !has_own_keys;
    return ranges;
}

struct key_span *table_index_ranges(struct arena *a, const Sherd__V1__TableDesc *t, uint32_t from,
                                    uint32_t to, int *out_n)
{
    struct range_list l = list_for(a, t);
    uint64_t low = (uint64_t)t->id << 32U | from;
    uint64_t high = (uint64_t)t->id << 32U | to;
    uint64_t home = table_home(t);
    bool spans_home = low <= home && home < high && !bug_on(BUG_WIPE_NEIGHBORS);
    add_range(&l, slice_str(""), KEY_IDS_BYTES, low, spans_home ? home : high);
    if (home != 0) {
        add_buckets(&l, t, spans_home, KEY_IDS_BYTES, low, high);
    }
    if (spans_home) {
        add_range(&l, slice_str(""), KEY_IDS_BYTES, home + 1, high);
    }
    *out_n = l.n;
    return l.v;
}

struct key_parts key_parts_of(const struct catalog *c, struct slice key)
{
    struct key_parts x = {.bucket = -1};
    x.table = key.len >= sizeof(uint32_t) ? catalog_table_by_id(c, get_u32(key.data)) : NULL;
    if (x.table == NULL || x.table->n_indexes == 0 || key.len < KEY_IDS_BYTES) {
        return x;
    }
    uint64_t head = get_u64(key.data);
    x.index = head == table_row_head(x.table) ? x.table->indexes[0]
                                              : table_index(x.table, (uint32_t)head);
    if (x.index == NULL) {
        return x;
    }
    size_t at = KEY_IDS_BYTES;
    if (index_has_bucket(x.table, x.index) && key.len >= KEY_BUCKET_END) {
        uint64_t ids = key_ids(key, head);
        x.bucket = get_u16(key.data + KEY_IDS_BYTES);
        at = key.len > KEY_BUCKET_END && key.data[KEY_BUCKET_END] == KEY_COLOCATED
                 ? KEY_COLOCATED_END
                 : KEY_BUCKET_END;
        if (ids != head) {
            x.table = catalog_table_by_id(c, (uint32_t)(ids >> 32U));
            x.index = x.table != NULL ? table_index(x.table, (uint32_t)ids) : NULL;
        }
    }
    x.columns = key.len > at ? slice_make(key.data + at, key.len - at) : slice_make(NULL, 0);
    return x;
}
