/* See look_ahead.h. */
#include "look_ahead.h"

#include "bounds.h"
#include "storage/lookups.h"
#include "storage/warm.h"

enum { ABSENT_ENTRIES = 16 }; /* for each range that is expected to have only tombstones */

void look_ahead_keys(struct part *p, const struct work *w, const struct slice *keys, size_t count)
{
    struct mvcc_cursor *c = count >= LOOKUPS_MIN ? part_walk_view(p, w).cursor : NULL;
    if (c != NULL && store_has_lookup_shortcuts()) {
        STORE_READS_FOR(STORE_FOR_WRITE);
        lookups_destroy(c->lookups);
        c->lookups = lookups_create(p->state->store, keys, count);
    }
}

/* A workspace with few locks has no cursor, so its first group ends where it gets one. */
static size_t group_size(const struct work *w)
{
    bool is_small = w->pieces == NULL && w->owner.hold_count < SHARD_WALK_LOCKS;
    return is_small ? SHARD_WALK_LOCKS : LOOKUPS_MAX;
}

/* A key is looked up when it is first locked. */
static bool is_unseen(struct part *p, const struct work *w, struct slice key)
{
    return w->owner.hold_count == 0 || lock_hold_of(&p->locks, &w->owner, key) == NULL;
}

int look_ahead_rows(struct part *p, const struct work *w, const struct slice *keys,
                    const int *selected, int count)
{
    if (count < LOOKUPS_MIN) {
        return count;
    }
    struct slice unseen[LOOKUPS_MAX];
    size_t n = 0;
    int covered = 0;
    for (; covered < count && n < group_size(w); covered++) {
        unseen[n] = keys[selected[covered]];
        n += is_unseen(p, w, unseen[n]);
    }
    look_ahead_keys(p, w, unseen, n);
    return covered;
}

struct status *look_ahead_ops(struct fiber *f, struct part *p, const struct work *w,
                              const Sherd__V1__WriteRequest *req, const bool *is_done,
                              size_t *io_next)
{
    bool is_cold = store_is_cold(p->state->store);
    if (!is_cold && req->n_ops - *io_next < LOOKUPS_MIN) {
        *io_next = req->n_ops;
        return NULL;
    }
    struct slice keys[LOOKUPS_MAX];
    struct warming warming = {0};
    size_t count = 0;
    for (; *io_next < req->n_ops && count + warming.range_count < group_size(w); ++*io_next) {
        const Sherd__V1__KeyOp *op = req->ops[*io_next];
        struct slice key = slice_make(op->key.data, op->key.len);
        if (op->kind != SHERD__V1__OP_KIND__OP_ABSENT) {
            keys[count] = key;
            count += (is_done == NULL || !is_done[*io_next]) && is_unseen(p, w, key);
        } else if (is_cold) {
            warming_add_range(&warming, 'd', key, slice_make(op->value.data, op->value.len));
            warming.entries += ABSENT_ENTRIES;
        }
    }
    if (is_cold) {
        for (size_t i = 0; i < count; i++) {
            warming_add_key(&warming, 'd', keys[i]);
        }
        TRY(warming_run(f, p->state->store, &warming, NULL));
        TRY(part_check_open(p, w));
    }
    look_ahead_keys(p, w, keys, count);
    return NULL;
}
