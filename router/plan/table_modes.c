/* The table lock modes of a plan: what it writes, and what its foreign keys check or change. */
#include "pnode.h"

#include "catalog/inherit.h"

#include <stdlib.h>

struct stronger_lock {
    struct stronger_lock *next;
    uint32_t table_id;
    enum table_mode mode;
};

static void lock_table(struct plan *p, uint32_t table_id, enum table_mode mode)
{
    struct stronger_lock *l = ARENA_NEW(p->arena, struct stronger_lock);
    *l = (struct stronger_lock){p->stronger, table_id, mode};
    p->stronger = l;
}

static void lock_members(struct plan *p, const Sherd__V1__TableDesc *t, enum table_mode mode)
{
    const struct family *f = family_of(t);
    if (f != NULL) {
        for (int i = 0; i < f->nmembers; i++) {
            lock_table(p, f->members[i].table->id, mode);
        }
        return;
    }
    lock_table(p, t->id, mode);
    for (size_t i = 0; i < t->n_partitions; i++) {
        lock_members(p, catalog_table_by_id(p->catalog, t->partitions[i]), mode);
    }
}

void plan_locks_family(struct plan *p, const Sherd__V1__TableDesc *t, enum table_mode mode)
{
    for (const struct stronger_lock *l = p->stronger; l != NULL && t->n_partitions > 0;
         l = l->next) {
        if (l->table_id == t->id && l->mode >= mode) {
            return; /* Each partition of a child table names the same parent. */
        }
    }
    query_depends_on_family(p->q, p->catalog, t);
    lock_members(p, t, mode);
}

static int compare_ids(const void *left, const void *right)
{
    uint32_t x = (*(struct plan_dep *const *)left)->id, y = (*(struct plan_dep *const *)right)->id;
    return (x > y) - (x < y);
}

void plan_set_lock_modes(struct plan *p)
{
    if (p->stronger == NULL) {
        return;
    }
    size_t n = (size_t)p->ndeps;
    struct plan_dep **by_id = ARENA_ARRAY(p->arena, struct plan_dep *, n + 1);
    for (size_t i = 0; i < n; i++) {
        by_id[i] = &p->deps[i];
    }
    qsort(by_id, n, sizeof(void *), compare_ids);
    for (const struct stronger_lock *l = p->stronger; l != NULL; l = l->next) {
        struct plan_dep key = {.id = l->table_id}, *wanted = &key;
        struct plan_dep **found = bsearch(&wanted, by_id, n, sizeof(void *), compare_ids);
        if (found != NULL && (*found)->mode < l->mode) {
            (*found)->mode = l->mode;
        }
    }
}
