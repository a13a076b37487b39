/*
 * A page of the versions in (from, to], for a backup.
 *
 * `to` is closed first, as for a follower (follower.c): nothing is added at or below it any more.
 * Nothing is taken away while the watermark is at or below `from`. So the answer depends on keys
 * and time alone, and the next page may come from another leader or the other half of a split.
 */
#include "export.h"

#include "base/buggify.h"
#include "base/scoped.h"

enum { PAGE_BYTES = 256 << 10, TURN_STEPS = 256 };

struct page {
    const Sherd__V1__ExportRequest *q;
    struct slice end;
    struct buf *key; /* where to go on */
    uint64_t below;
    bool is_end;
    struct buf *versions;
    uint64_t bytes_read;
    int steps_left; /* in this turn */
};

static bool has_room(const struct page *x)
{
    return x->steps_left > 0 && x->versions->len < PAGE_BYTES;
}

/* False: the key's older versions are not wanted. */
static bool take(struct page *x, const struct row_version *v)
{
    bool is_change = v->ts > x->q->from;
    x->steps_left--;
    x->bytes_read += v->key.len + v->row.len;
    x->below = v->ts;
    if (is_change || (x->q->with_base && !v->is_deleted)) {
        row_version_put(x->versions, v);
    }
    return is_change;
}

/* Those of x->key below x->below. False: there is no room for all. */
static bool take_history(struct page *x, struct store_iter *it, struct buf *seek)
{
    mvcc_history_key(seek, buf_slice(x->key), x->below - 1);
    struct slice prefix = slice_make(seek->data, seek->len - 8);
    for (store_iter_seek(it, buf_slice(seek)); store_iter_valid(it); store_iter_next(it)) {
        struct mvcc_version m;
        if (!mvcc_parse_history(store_iter_key(it), store_iter_value(it), prefix, &m)) {
            break;
        }
        if (!has_room(x)) {
            return false;
        }
        if (!take(x, &(struct row_version){buf_slice(x->key), m.row, m.ts, m.is_tombstone})) {
            break;
        }
    }
    return true;
}

static struct status *read_turn(struct page *x, struct store *store)
{
    SCOPED_BUF(seek);
    struct mvcc_iter it;
    struct store_iter *history = store_iter_create(store, NULL);
    struct status *st = NULL;
    mvcc_iter_init(&it, store, buf_slice(x->key), x->end, UINT64_MAX, false, true);
    for (x->steps_left = TURN_STEPS;;) {
        bool is_paused;
        st = mvcc_iter_next(&it, UINT64_MAX, &is_paused);
        x->is_end = !it.is_valid;
        if (st != NULL || x->is_end) {
            break;
        }
        if (x->below == 0 || !slice_eq(it.key, buf_slice(x->key))) {
            buf_clear(x->key);
            buf_put_slice(x->key, it.key);
            x->below = x->q->to + 1;
        }
        if (!has_room(x)) {
            break;
        }
        const struct mvcc_version *m = &it.version;
        bool is_later = m->ts >= x->below;
        x->steps_left -= is_later;
        if ((is_later || take(x, &(struct row_version){it.key, m->row, m->ts, m->is_tombstone})) &&
            !take_history(x, history, &seek)) {
            break;
        }
    }
    return mvcc_iter_close(&it, store_iter_close(history, st));
}

static struct status *read_page(struct fiber *f, struct part *p, struct page *x)
{
    for (int turn = 0; turn < SHARD_SCAN_PAGE / TURN_STEPS; turn++) {
        if (p->is_dead) {
            return p->env->not_leader(p->env->ctx);
        }
        if (!state_holds_range(p->state, buf_slice(x->key), x->end)) {
            return status_new(MOVED, "the shard was split");
        }
        if (x->q->from < p->state->watermark && !bug_on(BUG_BACKUP_NO_HOLD)) {
            return status_sql(INVALID, "72000", "versions that the backup needs are collected");
        }
        TRY(read_turn(x, p->state->store));
        if (x->is_end || x->versions->len >= PAGE_BYTES) {
            break;
        }
        TRY(fiber_yield(f));
    }
    return NULL;
}

struct status *part_export(struct fiber *f, struct part *p, struct arena *a,
                           const Sherd__V1__ExportRequest *q, Sherd__V1__ExportReply *r)
{
    if (q->range == NULL || q->from > q->to || q->to > INT64_MAX) {
        return status_new(INVALID, "an export needs a range of keys and one of time");
    }
    if (!bug_on(BUG_BACKUP_NO_CLOSE)) {
        rtc_raise_floor(&p->rtc, q->to);
        TRY(part_wait_settled(f, p, q->to));
    }
    TRY(part_confirm(f, p));
    struct slice start = archive_slice(q->range->start), end = archive_slice(q->range->end);
    if (!state_holds(p->state, start)) {
        return status_new(MOVED, "keys of another shard");
    }
    SCOPED_BUF(key);
    SCOPED_BUF(versions);
    bool is_cut = !state_holds_range(p->state, start, end);
    struct page x = {.q = q,
                     .end = is_cut ? arena_copy(a, buf_slice(&p->state->end)) : end,
                     .key = &key,
                     .below = q->range->start_below,
                     .versions = &versions};
    buf_put_slice(&key, start);
    bool is_unchanged = p->newest_write <= q->from;
    x.is_end = q->close_only || (is_unchanged && !q->with_base);
    TRY(x.is_end ? NULL : read_page(f, p, &x));
    r->versions = archive_bytes(arena_copy(a, buf_slice(&versions)));
    r->bytes_read = x.bytes_read;
    if (!x.is_end || is_cut) {
        r->left = ARENA_NEW(a, Sherd__V1__ExportRange);
        sherd__v1__export_range__init(r->left);
        r->left->start = archive_bytes(x.is_end ? x.end : arena_copy(a, buf_slice(&key)));
        r->left->start_below = x.is_end ? 0 : x.below;
        r->left->end = archive_bytes(arena_copy(a, end));
    }
    return NULL;
}
