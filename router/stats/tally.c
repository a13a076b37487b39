/* See tally.h. */
#include "tally.h"

#include "base/mem.h"
#include "router_shared.h"

struct tally *tally_get(struct router *r, uint32_t table)
{
    struct router_shared *all = r->shared;
    struct tally *t = NULL;
    pthread_mutex_lock(&all->lock);
    HASH_FIND(hh, all->tallies, &table, sizeof(table), t);
    if (t == NULL) {
        t = MEM_NEW(struct tally);
        t->table = table;
        HASH_ADD(hh, all->tallies, table, sizeof(t->table), t);
    }
    t->refs++;
    pthread_mutex_unlock(&all->lock);
    return t;
}

void tally_put(struct router *r, struct tally *t)
{
    struct router_shared *all = r->shared;
    pthread_mutex_lock(&all->lock);
    if (--t->refs == 0) {
        HASH_DEL(all->tallies, t);
        mem_free(t);
    }
    pthread_mutex_unlock(&all->lock);
}

void tally_settle(struct tally *t, uint64_t changes)
{
    uint64_t now = t->changes;
    while (!atomic_compare_exchange_weak(&t->changes, &now, now > changes ? now - changes : 0)) {
    }
    t->samples++;
}
