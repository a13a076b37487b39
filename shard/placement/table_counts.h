/*
 * The requests of one shard by table, for the console's heat map. Only the tables that had a request in
 * the period take memory. Counting is one look-up in a small hash table.
 */
#ifndef SHARD_TABLE_COUNTS_H
#define SHARD_TABLE_COUNTS_H

#include <stdbool.h>
#include <stdint.h>

struct table_counts { /* begins zeroed */
    struct table_count {
        uint32_t table_id; /* 0: a free slot */
        uint32_t requests, writes;
    } *slots;
    uint32_t used, cap; /* cap is 0 or a power of two */
};

/* Table 0 is not counted. */
void table_counts_add(struct table_counts *all, uint32_t table_id, bool is_write);
void table_counts_clear(struct table_counts *all);

#endif
