/*
 * Reservations in the lock table (docs/internals/protocol.md, section 13).
 *
 * A reservation is a shared or exclusive lock in a second map of keys. That of a range is held on the
 * range's first key, and is listed with its end in lock_table.ranges. Reservations guarantee nothing.
 *
 * Every wait here is *optional*: where another wait would fail, it ends without an error. The holder's
 * router decides how long it is waited for. A request that has to wait holds no more than its place in
 * one queue, and takes all of its spans at once when they are free, so two requests do not deadlock.
 */
#ifndef SHARD_RESERVATIONS_H
#define SHARD_RESERVATIONS_H

#include "locks.h"

#include "sherd/v1/shard.pb-c.h"

/* A key of this length is the id of a table or a database, which no row has as its key. */
enum { GATE_KEY_BYTES = 4 };

/* The waits of one request. It begins zeroed but for the first three fields. */
struct optional_wait {
    uint64_t timeout_ms; /* for all of them; 0 stands for SHARD_RESERVE_QUEUE_MS */
    /* Returns how much longer the holder is to be waited for, in ms. It may park, and must not use
     * `holder` afterwards. If it is NULL, each holder gets SHARD_RESERVE_HOLDER_MS. */
    uint32_t (*ask)(struct fiber *f, void *ctx, const struct lock_owner *holder,
                    Sherd__V1__CoordinatorQuery *q);
    void *ctx;
    uint64_t until_ns;
    bool waited, timed_out;
};

/* Whether a reservation of the span would have to wait. `mode` is LOCK_SHARE, LOCK_UPDATE, or
 * LOCK_KEY_SHARE for a row that a claim has joined (Q6). */
bool reservation_is_blocked(const struct lock_table *t, const struct lock_owner *o,
                            const struct key_span *span, enum lock_mode mode);
/* Reserves those of the spans that no other reservation is in the way of, until the owner ends. */
void reservation_take_free(struct lock_table *t, struct lock_owner *o, const struct key_span *spans,
                           size_t n, enum lock_mode mode);
/* The same after waiting for the reservations and the writers in the spans. The waiting functions fail
 * only if the fiber is cancelled or its deadline passes. */
struct status *reservation_take(struct fiber *f, struct lock_table *t, struct lock_owner *o,
                                const struct key_span *spans, size_t n, enum lock_mode mode,
                                struct optional_wait *wait) STATUS_MUST_CHECK;

/* The mode in which the owner writes the key or reserves it exclusively. Q6: if its own claim has joined
 * that row, this is LOCK_NO_KEY_UPDATE, which does not conflict with other claims. */
enum lock_mode reservation_exclusive(const struct lock_table *t, const struct lock_owner *o,
                                     struct slice key);
/* Whether the owner has to let others go first before it locks the key for a write. */
bool reservation_stops_writer(const struct lock_table *t, const struct lock_owner *o,
                              struct slice key);
/* Waits for them. The next in line runs only after the caller's next park. */
struct status *reservation_pass(struct fiber *f, struct lock_table *t, struct lock_owner *o,
                                struct slice key, struct optional_wait *wait) STATUS_MUST_CHECK;

#endif
