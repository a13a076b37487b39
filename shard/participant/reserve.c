/*
 * The Reserve request (docs/PROTOCOL.md, section 13). It queues the transaction for keys that it is
 * about to read, waits for the transactions that are writing them, and says whether they may have
 * changed since its snapshot. It records nothing that a commit looks at.
 */
#include "bounds.h"
#include "guard.h"

static struct status *reserve_key(struct fiber *f, struct part *p, struct work *w, struct slice key,
                                  uint64_t timeout_ms, bool *out_waited)
{
    const struct lock_hold *own = lock_hold_of(&p->locks, &w->owner, key);
    if (own != NULL && own->mode >= LOCK_SHARE) {
        return NULL;
    }
    if (lock_is_reserved(&p->locks, &w->owner, key) || lock_is_wanted(&p->locks, key)) {
        part_note_waiting(p);
    }
    TRY(lock_reserve(f, &p->locks, &w->owner, key, timeout_ms, out_waited));
    TRY(part_check_open(p, w));
    TRY(lock_await_writers(f, &p->locks, &w->owner, key, timeout_ms, out_waited));
    return part_check_open(p, w);
}

static struct status *reserve_all(struct fiber *f, struct part *p, struct work *w,
                                  const Sherd__V1__ReserveRequest *req,
                                  Sherd__V1__ReserveReply *reply)
{
    bool waited = false;
    TRY(part_check_open(p, w));
    TRY(guard_take(f, w, req));
    TRY(guard_enter(f, w, req->table_id, req->txn->lock_timeout_ms));
    for (size_t i = 0; i < req->n_spans; i++) {
        const Sherd__V1__ReservedSpan *s = req->spans[i];
        struct key_span span = {.start = slice_make(s->key.data, s->key.len),
                                .end = slice_make(s->end.data, s->end.len),
                                .is_point = s->end.len == 0};
        if (span.start.len == 0 || span.start.len > SHARD_KEY_BYTES_MAX) {
            continue; /* no row has such a key */
        }
        TRY(reserve_key(f, p, w, span.start, req->txn->lock_timeout_ms, &waited));
        reply->is_newer |=
            req->txn->start != 0 && req->txn->start < p->newest_write &&
            recent_may_hold(&p->recent, &span, req->txn->start, w->number, RECENT_NOTES_MIN);
    }
    reply->waited = waited;
    return NULL;
}

struct status *part_reserve(struct fiber *f, struct part *p, struct arena *a,
                            const Sherd__V1__ReserveRequest *req, Sherd__V1__ReserveReply *reply)
{
    if (req->txn == NULL) {
        return status_new(INVALID, "a reserve request without a transaction");
    }
    struct work *w = NULL;
    TRY(part_workspace(p, req->txn, false, &w));
    work_ref(w);
    struct status *st = reserve_all(f, p, w, req, reply);
    if (st == NULL) {
        w->last_used_ns = loop_now_ns(p->env->loop);
        part_handle(p, w, a, &reply->handle);
    }
    work_unref(w);
    return st;
}
