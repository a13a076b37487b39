/* See table_counts.h. */
#include "table_counts.h"

#include "base/mem.h"

#include <string.h>

enum { FIRST_CAP = 8 };

/* The table's slot, or the free one where it belongs. At least half of the slots are free. */
static struct table_count *slot_of(const struct table_counts *all, uint32_t table_id)
{
    uint32_t at = (table_id * 0x9E3779B1U) >> 12; /* Ids are often evenly spaced. */
    for (;; at++) {
        struct table_count *slot = &all->slots[at & (all->cap - 1)];
        if (slot->table_id == table_id || slot->table_id == 0) {
            return slot;
        }
    }
}

static void grow(struct table_counts *all)
{
    struct table_counts old = *all;
    all->cap = old.cap > 0 ? 2 * old.cap : FIRST_CAP;
    all->slots = mem_alloc(all->cap * sizeof(*all->slots));
    memset(all->slots, 0, all->cap * sizeof(*all->slots));
    for (uint32_t i = 0; i < old.cap; i++) {
        if (old.slots[i].table_id != 0) {
            *slot_of(all, old.slots[i].table_id) = old.slots[i];
        }
    }
    mem_free(old.slots);
}

void table_counts_add(struct table_counts *all, uint32_t table_id, bool is_write)
{
    if (table_id == 0) {
        return;
    }
    if (2 * all->used >= all->cap) {
        grow(all);
    }
    struct table_count *slot = slot_of(all, table_id);
    all->used += slot->table_id == 0;
    slot->table_id = table_id;
    slot->requests++;
    slot->writes += is_write;
}

void table_counts_clear(struct table_counts *all)
{
    mem_free(all->slots);
    *all = (struct table_counts){0};
}
