/* See change_list.h. An item of a run is: varint length | key | u8 deleted | value. */
#include "change_list.h"

#include "analyze/analyze.h"
#include "api/pb.h"
#include "base/catalog_memory.h"
#include "base/check.h"
#include "base/turn.h"

static struct slice key_at(struct paged_list *run, uint32_t i)
{
    struct reader r;
    reader_init(&r, paged_list_get(run, i));
    return read_bytes(&r);
}

struct status *change_list_add(struct change_list *l, const Sherd__V1__MetaChange *change)
{
    SCOPED_BUF(item);
    struct paged_list *run = l->runs.n > 0 ? l->runs.v[l->runs.n - 1] : NULL;
    if (run == NULL ||
        slice_cmp(pb_slice(change->key), key_at(run, paged_list_count(run) - 1)) <= 0) {
        TRY(ARENA_ROOM(l->a, &l->runs));
        run = l->runs.v[l->runs.n++] = paged_list_create(l->a);
    }
    buf_put_varint(&item, change->key.len);
    buf_put_slice(&item, pb_slice(change->key));
    buf_put_u8(&item, change->deleted != 0);
    buf_put_slice(&item, pb_slice(change->value));
    (void)paged_list_add(run, buf_slice(&item));
    return arena_reserve(l->a, 0);
}

struct status *change_list_add_all(struct fiber *f, struct change_list *l,
                                   const Sherd__V1__StandbyCatalog *later)
{
    for (size_t i = 0; i < later->n_changes; i++) {
        TRY(change_list_add(l, later->changes[i]));
        TRY(turn_share(f));
    }
    for (size_t i = 0; i < later->n_wipes; i++) {
        TRY(ARENA_ROOM(l->a, &l->wipes));
        TRY(pb_copy(later->wipes[i], l->a, (void **)&l->wipes.v[l->wipes.n++]));
    }
    return NULL;
}

struct status *change_list_join(struct change_list *l, const struct change_list *later)
{
    for (int i = 0; i < later->runs.n; i++) {
        TRY(ARENA_ROOM(l->a, &l->runs));
        l->runs.v[l->runs.n++] = later->runs.v[i];
    }
    for (int i = 0; i < later->wipes.n; i++) {
        TRY(ARENA_ROOM(l->a, &l->wipes));
        l->wipes.v[l->wipes.n++] = later->wipes.v[i];
    }
    return NULL;
}

/* A run that has ended comes last. */
static int compare_heads(struct paged_list *x, uint32_t i, struct paged_list *y, uint32_t k)
{
    if (i == paged_list_count(x)) {
        return 1;
    }
    return k == paged_list_count(y) ? -1 : slice_cmp(key_at(x, i), key_at(y, k));
}

static struct status *merge_runs(struct fiber *f, struct paged_list *const *runs, int count,
                                 struct arena *a, struct paged_list **out)
{
    if (count == 1) {
        *out = runs[0];
        return NULL;
    }
    SCOPED_CATALOG_ARENA(scratch);
    struct paged_list *older = NULL;
    struct paged_list *newer = NULL;
    TRY(merge_runs(f, runs, count / 2, scratch, &older));
    TRY(merge_runs(f, runs + (count / 2), count - (count / 2), scratch, &newer));
    *out = paged_list_create(a);
    for (uint32_t i = 0, k = 0; i < paged_list_count(older) || k < paged_list_count(newer);) {
        int order = compare_heads(older, i, newer, k);
        (void)paged_list_add(*out, order < 0 ? paged_list_get(older, i) : paged_list_get(newer, k));
        i += order <= 0;
        k += order >= 0;
        TRY(turn_share(f));
    }
    return arena_reserve(a, 0);
}

struct status *change_list_condense(struct fiber *f, struct change_list *l)
{
    if (l->runs.n > 1) {
        struct paged_list *merged = NULL;
        TRY(merge_runs(f, l->runs.v, l->runs.n, l->a, &merged));
        l->runs.v[0] = merged;
        l->runs.n = 1;
    }
    return NULL;
}

uint32_t change_list_count(const struct change_list *l)
{
    ASSERT(l->runs.n <= 1);
    return l->runs.n == 0 ? 0 : paged_list_count(l->runs.v[0]);
}

Sherd__V1__MetaChange change_list_at(const struct change_list *l, uint32_t i)
{
    Sherd__V1__MetaChange change = SHERD__V1__META_CHANGE__INIT;
    struct reader r;
    ASSERT(l->runs.n == 1);
    reader_init(&r, paged_list_get(l->runs.v[0], i));
    change.key = pb_bytes(read_bytes(&r));
    change.deleted = read_u8(&r);
    change.value = pb_bytes(read_raw(&r, reader_left(&r)));
    return change;
}
