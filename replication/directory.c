/*
 * See directory.h. The table is a hash table with linear probing. Every call to a shard reads it, so
 * readers take no lock: a slot never changes its id, and a table that has been outgrown stays
 * allocated for those who still read it. A removed group keeps its slot until the next start.
 */
#include "directory.h"

#include "base/check.h"
#include "base/loops.h"
#include "base/mem.h"
#include "base/order.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

enum { FIRST_CAPACITY = 256 };

struct directory_slot {
    _Atomic uint64_t group_id; /* 0: the slot is free */
    _Atomic unsigned home;
    unsigned creators; /* creations that are under way, all on the loop `home` */
    bool exists, is_open;
};

struct directory_table {
    struct directory_table *outgrown;
    size_t capacity; /* a power of two */
    struct directory_slot slots[];
};

struct directory {
    _Atomic(struct directory_table *) table;
    _Atomic size_t counts[LOOPS_MAX];
    pthread_mutex_t mutex; /* guards all changes */
    size_t used;
};

static struct directory_table *table_create(size_t capacity)
{
    struct directory_table *t = mem_zalloc(sizeof(*t) + capacity * sizeof(t->slots[0]));
    t->capacity = capacity;
    return t;
}

struct directory *directory_create(void)
{
    struct directory *d = MEM_NEW(struct directory);
    d->table = table_create(FIRST_CAPACITY);
    pthread_mutex_init(&d->mutex, NULL);
    return d;
}

void directory_destroy(struct directory *d)
{
    for (struct directory_table *t = d->table; t != NULL;) {
        struct directory_table *outgrown = t->outgrown;
        mem_free(t);
        t = outgrown;
    }
    pthread_mutex_destroy(&d->mutex);
    mem_free(d);
}

/* Returns whether the group has a slot. If not, *out is the free slot that it would get. */
static bool probe(struct directory_table *t, uint64_t group_id, struct directory_slot **out)
{
    for (size_t at = (size_t)((group_id * UINT64_C(0x9E3779B97F4A7C15)) >> 32);; at++) {
        *out = &t->slots[at & (t->capacity - 1)];
        uint64_t found = (*out)->group_id;
        if (found == 0 || found == group_id) {
            return found != 0;
        }
    }
}

unsigned directory_find(const struct directory *d, uint64_t group_id)
{
    struct directory_slot *slot = NULL;
    return probe(d->table, group_id, &slot) ? slot->home : GROUP_NO_HOME;
}

size_t directory_count(const struct directory *d, unsigned home)
{
    return d->counts[home];
}

size_t directory_list(struct directory *d, unsigned home, uint64_t *out_ids, size_t max)
{
    size_t count = 0;
    pthread_mutex_lock(&d->mutex);
    const struct directory_table *t = d->table;
    uint64_t *ids = mem_alloc((d->used + 1) * sizeof(*ids));
    for (size_t i = 0; i < t->capacity; i++) {
        if (t->slots[i].exists && t->slots[i].home == home) {
            ids[count++] = t->slots[i].group_id;
        }
    }
    pthread_mutex_unlock(&d->mutex);
    qsort(ids, count, sizeof(*ids), compare_u64);
    for (size_t i = 0; i < count && i < max; i++) {
        out_ids[i] = ids[i];
    }
    mem_free(ids);
    return count;
}

static void grow(struct directory *d)
{
    struct directory_table *old = d->table;
    struct directory_table *t = table_create(old->capacity * 2);
    t->outgrown = old;
    for (size_t i = 0; i < old->capacity; i++) {
        struct directory_slot *slot = NULL;
        if (old->slots[i].group_id != 0 && !probe(t, old->slots[i].group_id, &slot)) {
            *slot = old->slots[i];
        }
    }
    d->table = t;
}

static struct directory_slot *lock_slot(struct directory *d, uint64_t group_id)
{
    ASSERT(group_id != 0);
    pthread_mutex_lock(&d->mutex);
    if (2 * d->used >= d->table->capacity) {
        grow(d);
    }
    struct directory_slot *slot = NULL;
    if (!probe(d->table, group_id, &slot)) {
        slot->home = GROUP_NO_HOME; /* before the id, by which readers find the slot */
        slot->group_id = group_id;
        d->used++;
    }
    return slot;
}

/* The slot gets this home, or none if the group neither exists nor is being created. */
static void unlock_slot(struct directory *d, struct directory_slot *slot, unsigned home)
{
    if (!slot->exists && slot->creators == 0) {
        home = GROUP_NO_HOME;
    }
    if (home != slot->home) {
        ASSERT_MSG(!slot->is_open, "an open group changes its home");
        if (slot->home != GROUP_NO_HOME) {
            d->counts[slot->home]--;
        }
        if (home != GROUP_NO_HOME) {
            d->counts[home]++;
        }
        slot->home = home;
    }
    pthread_mutex_unlock(&d->mutex);
}

void directory_set(struct directory *d, uint64_t group_id, unsigned home)
{
    struct directory_slot *slot = lock_slot(d, group_id);
    slot->exists = home != GROUP_NO_HOME;
    unlock_slot(d, slot, slot->exists ? home : slot->home);
}

bool directory_create_begin(struct directory *d, uint64_t group_id, unsigned home)
{
    struct directory_slot *slot = lock_slot(d, group_id);
    bool is_allowed = slot->home == GROUP_NO_HOME || slot->home == home;
    slot->creators += is_allowed;
    unlock_slot(d, slot, is_allowed ? home : slot->home);
    return is_allowed;
}

void directory_create_end(struct directory *d, uint64_t group_id, bool is_created)
{
    struct directory_slot *slot = lock_slot(d, group_id);
    ASSERT(slot->creators > 0);
    slot->creators--;
    slot->exists |= is_created;
    unlock_slot(d, slot, slot->home);
}

void directory_note_open(struct directory *d, uint64_t group_id, unsigned home, bool is_open)
{
    struct directory_slot *slot = lock_slot(d, group_id);
    ASSERT_MSG(slot->is_open != is_open, "a group is open on two loops");
    ASSERT_MSG(slot->home == home, "a group is open outside of its home");
    slot->is_open = is_open;
    unlock_slot(d, slot, home);
}
