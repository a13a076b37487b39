/* See inner_snapshots.h. */
#include "inner_snapshots.h"

/* No more are listed beyond this size of the replay's arena, so that the lists never rule a replay out. */
#define BYTES_MAX ((size_t)1 << 20)

struct inner_snapshot {
    uint64_t shape, rows;
    uint64_t snapshot; /* 0 if the statement has taken none */
};

/* The step that lists the inner statements that run now, or NULL. */
static struct replay_step *listing_step(const struct session *s)
{
    struct replay_step *x = s->replay.drawing;
    bool has_own = s->txn != NULL && txn_isolation(s->txn) == TXN_READ_COMMITTED;
    if (!has_own || x == NULL) {
        return NULL;
    }
    /* A portal that writes does all its work at the first fetch. */
    return x->cursor == NULL || (x->kind == REPLAY_PLAN && plan_writes(x->plan)) ? x : NULL;
}

static bool has_room(struct replay_step *x)
{
    if (x->inner_count == x->inner_cap && arena_used(x->arena) < BYTES_MAX) {
        int cap = (x->inner_cap * 2) + 4;
        x->inner = arena_grow(x->arena, x->inner, sizeof(*x->inner) * (size_t)x->inner_cap,
                              sizeof(*x->inner) * (size_t)cap);
        x->inner_cap = cap;
    }
    return x->inner_count < x->inner_cap;
}

void inner_snapshot_begin(struct portal *p)
{
    struct session *s = p->run.s;
    struct replay_step *x = listing_step(s);
    if (x == NULL) {
        return;
    }
    const struct replay *r = &s->replay;
    bool is_retry = p->inner_number != 0;
    int at = is_retry ? p->inner_number - 1 : x->inner_at;
    uint64_t shape = plan_shape(p->plan);
    if (r->is_running && r->is_lost && !r->may_differ && !is_retry && at < x->inner_count &&
        x->inner[at].shape == shape) {
        if (x->inner[at].snapshot != 0) {
            txn_use_snapshot(s->txn, x->inner[at].snapshot);
        }
    } else {
        x->inner_count = at;
        if (!has_room(x)) {
            return;
        }
        x->inner[x->inner_count++] = (struct inner_snapshot){.shape = shape};
    }
    x->inner_at = p->inner_number = at + 1;
}

void inner_snapshot_end(const struct portal *p, const struct status *st)
{
    struct replay_step *x = listing_step(p->run.s);
    if (x == NULL || p->inner_number == 0 || status_is(st, STATUS_CONFLICT)) {
        return;
    }
    struct inner_snapshot *own = &x->inner[p->inner_number - 1];
    uint64_t rows = p->run.told.rows + p->exec.rows_affected;
    if (rows != own->rows) {
        x->inner_count = x->inner_at;
    }
    own->rows = rows;
    own->snapshot = txn_start(p->run.s->txn);
}
