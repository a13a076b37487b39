/*
 * Where the keys of co-located tables lie (sql/codec.h has their form).
 *
 * The buckets of a hash-sharded table are named by its id and the id of the primary index that they were made
 * for. Other tables lie in them, and so do secondary indexes that begin with the hashed columns. If the table is
 * rewritten while it shares them, the buckets stay, and its new primary index lies in them like another table's.
 *
 * Invariants
 *  1 A key follows from its row and its table's descriptor alone.
 *  2 The place of an index id never changes. Another place needs another id.
 *  3 No reader relies on two keys being in one shard.
 */
#ifndef ROUTER_CATALOG_COLOCATION_H
#define ROUTER_CATALOG_COLOCATION_H

#include "router/env.h"
#include "sql/fragment.h"

/* The table that t is co-located with, or will be once both have a primary key. 0 means none. */
static inline uint32_t table_host_id(const Sherd__V1__TableDesc *t)
{
    return t->colocate_with != 0 ? t->colocate_with : t->colocate_later_id;
}

/* The ids that begin the shared buckets in which t has keys. It is 0 if all keys begin with their own ids. */
static inline uint64_t table_home(const Sherd__V1__TableDesc *t)
{
    if (t->colocate_with != 0) {
        return (uint64_t)t->colocate_with << 32U | (t->colocate_index != 0 ? t->colocate_index : 1);
    }
    return t->colocate_index != 0 ? (uint64_t)t->id << 32U | t->colocate_index : 0;
}

/* The ids that the keys of t's rows begin with. */
static inline uint64_t table_row_head(const Sherd__V1__TableDesc *t)
{
    return table_home(t) != 0 ? table_home(t) : (uint64_t)t->id << 32U | t->indexes[0]->index_id;
}

/* Whether the keys of the index begin with table_home(), and have their own ids behind the bucket. A read in
 * the past may bring a primary index that is older than the buckets. */
static inline bool index_is_colocated(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix)
{
    return table_home(t) != 0 &&
           (ix->primary ? t->colocate_with != 0 || ix->index_id > t->colocate_index
                        : ix->is_colocated);
}

static inline enum rows_place index_row_place(const Sherd__V1__TableDesc *t,
                                              const Sherd__V1__IndexDesc *ix)
{
    if (index_is_colocated(t, ix)) {
        return ROWS_IN_BUCKET;
    }
    return t->colocate_with != 0 ? ROWS_APART : ROWS_UNDER_TABLE;
}

/* Where keys of the table may lie, under any index id. The last range is what begins with the table's id. */
struct key_span *table_ranges(struct arena *a, const Sherd__V1__TableDesc *t, int *out_n);
/* The same without that last range, if none of the present indexes lies in it. */
struct key_span *table_used_ranges(struct arena *a, const Sherd__V1__TableDesc *t, int *out_n);
/* Where the keys of the index ids [from, to) may lie. The ranges hold no other keys, except that those of a
 * table without table_home() include whatever lies in the buckets of these indexes. */
struct key_span *table_index_ranges(struct arena *a, const Sherd__V1__TableDesc *t, uint32_t from,
                                    uint32_t to, int *out_n);

struct key_parts {
    const Sherd__V1__TableDesc *table; /* It is NULL if the table has been dropped. */
    const Sherd__V1__IndexDesc
        *index;           /* Likewise. The start of a bucket belongs to the primary index. */
    int bucket;           /* -1 if the key has none */
    struct slice columns; /* It is empty if the key ends before them. */
};
/* Also accepts the beginning of a key, such as the border of a shard. */
struct key_parts key_parts_of(const struct catalog *c, struct slice key);

#endif
