/*
 * The lock table of a leader's term: row locks in PostgreSQL's four modes, fair queues, and what
 * readers and validation need to know about the locks in a span.
 *
 * An owner is a transaction's workspace. Its locks are all in one state: open (pending == 0), or
 * pending at the commit timestamp `pending` (an entry with it is in flight, or it is prepared). A
 * hold with is_write has a write in the workspace: only those are "write locks" in the sense of
 * PROTOCOL.
 *
 * Fairness: as in PostgreSQL, a request that conflicts with no holder does not wait. But a waiter is
 * passed only so often, so that sharers cannot starve it. A release hands the lock to exactly those
 * at the head of the queue that can have it, and wakes only them. An owner that already has a weaker
 * lock on the key goes first (it would deadlock with itself behind another).
 *
 * Waits end by grant, by the owner's deadline or cancel, by lock_timeout (55P03), by being the
 * victim of a deadlock (40P01), or when the owner is dropped.
 *
 * Reservations are locks in a second map of keys, with their own rules (reservations.h).
 */
#ifndef SHARD_LOCKS_H
#define SHARD_LOCKS_H

#include "base/fiber.h"
#include "base/list.h"
#include "keymap.h"
#include "sql/fragment.h"
#include "storage/entry.h"

struct lock;

struct lock_owner {
    struct txn_id id;
    uint64_t start; /* snapshot: the younger one is a deadlock's victim; 0 = none, youngest */
    uint32_t deadlock_timeout_ms; /* of its session; 0: not set */
    uint32_t pid;                 /* of its session, for those who wait for it; or 0 */
    uint64_t pending;             /* lowest timestamp its writes may commit at; 0 = open */
    uint64_t validated;           /* the commit timestamp at which its locks were validated; or 0 */
    bool is_closing;              /* P6: refused once; new reads wait for its next attempt */
    bool is_known_committed;      /* prepared, and Finalize(commit) has come */
    uint64_t first_run;           /* kept.h: the counter of its transaction's first id; or 0 */
    uint64_t place;               /* of a wait that was interrupted, for its next one; or 0 */
    bool is_keeper;               /* its locks do not block owners with the same first run */
    bool is_gone;                 /* what it holds counts for nothing, see lock_leave() */
    bool has_left;                /* lock_leave() has been called, so it may reserve no more */
    struct list holds;            /* struct lock_hold.of_owner, in the order of their last change */
    struct list waits;            /* struct lock_wait.of_owner */
    struct list reservations;     /* struct lock_hold.of_owner; they do not count as holds */
    uint64_t guard_until_ns;      /* its guards (guard.h) expire then; 0 if it has none */
    size_t hold_count;
    size_t reserved_count; /* its reservations with is_taken */
    uint32_t newest_since; /* the highest `since` that any of its holds has had */
    struct cond changed;   /* pending, closing or existence changed */
    uint64_t mark;         /* private: deadlock search */
};

/* The end of a range that is reserved by a hold on its first key. */
struct lock_range {
    struct list link; /* lock_table.ranges */
    struct lock_hold *hold;
    size_t end_len; /* 0: it has no end */
    uint8_t end[];
};

struct lock_hold {
    struct list of_lock;
    struct list of_owner;
    struct lock *lock;
    struct lock_owner *owner;
    enum lock_mode mode;
    uint32_t
        since[LOCK_UPDATE + 1]; /* by mode: the request (W1) that asked for it first; 0 = none */
    uint32_t changed_at;        /* the owner's newest_since at its last change */
    bool is_write;
    bool is_taken;      /* a reservation that is more than a place in the queue */
    bool is_kept_write; /* of a keeper: its workspace had written the key */
    bool is_private; /* M6: no client can tell this lock from another that a replay takes instead */
    bool is_imposed; /* lock_impose(): others may hold the key in a mode that conflicts */
    bool is_buried;  /* the newest version is in the history, under a void piece */
    bool is_judged;  /* newest_* are filled: the state of the key under the lock */
    bool newest_live;    /* there is a version and it is no tombstone */
    bool newest_moved;   /* MVCC_MOVED */
    uint8_t weaker_mode; /* M7: the mode that it had before `raised_at` */
    uint64_t raised_at;  /* M7: the snapshot of the request that last strengthened it; or 0 */
    uint64_t newest_ts;  /* 0 = never written; it may be live as a base row */
    uint64_t first_ts;   /* 1 + newest_ts when its transaction first locked the key; 0 = not yet */
    union {
        uint8_t
            *row; /* its bytes when live and small: a commit need not read them again; or NULL */
        struct lock_range *range; /* of a reservation; or NULL */
    };
    uint32_t row_len;
    uint32_t newest_len; /* as stored: what a write displaces */
};

enum lock_wait_state { LOCK_WAITING, LOCK_GRANTED, LOCK_DEADLOCK, LOCK_DROPPED };

/* In a deadlock, the optional wait with the highest value gives way. A sharer that does can still commit,
 * ahead of the writer that it has waited for. A reader that is going to write could not. */
enum lock_yield { YIELDS_LAST, YIELDS_AS_WRITER, YIELDS_AS_SHARER, YIELDS_AT_GATE };

struct lock_wait_item {
    struct list of_lock;
    struct list of_owner;
    struct lock *lock;
    struct lock_owner *owner;
    enum lock_mode mode;
    enum lock_wait_state state;
    uint64_t number; /* names this wait in the search across shards */
    uint64_t place;  /* Queues are in this order: its number, that of an earlier wait, or 0. */
    uint64_t since_ns;
    struct fiber *fiber;
    struct lock_hold *hold; /* when granted */
    int passed;             /* by so many later requests */
    bool is_optional;       /* an optional wait for a row lock ends without taking it */
    enum lock_yield yields; /* of an optional wait */
};

struct lock {
    struct keymap_node node;
    struct list holds;
    struct list queue;
    uint64_t awaited_ns; /* since when optional waits have been waiting for its holder; or 0 */
    uint32_t keep_ms;    /* how long after that the holder is reviewed next; 0 = not yet known */
    bool is_overdue;     /* optional waits no longer wait for this row lock's holder */
    bool is_reservation;
    uint8_t key[];
};

struct lock_table {
    struct keymap locks;
    struct keymap reservations;
    struct list ranges; /* struct lock_range.link */
    size_t range_count;
    size_t write_count;   /* holds with is_write */
    size_t pending_count; /* owners pending or closing */
    size_t wait_count;
    uint64_t next_wait;
    uint64_t mark;
};

/* The id that its transaction has had first, and that all of its runs have in common. */
static inline struct txn_id lock_owner_txn(const struct lock_owner *o)
{
    return (struct txn_id){o->id.incarnation, o->first_run != 0 ? o->first_run : o->id.counter};
}
static inline bool lock_keeps_for(const struct lock_owner *holder, const struct lock_owner *o)
{
    return holder->is_keeper && txn_id_eq(lock_owner_txn(holder), lock_owner_txn(o));
}
bool lock_conflicts(enum lock_mode a, enum lock_mode b);
/* Whether the hold keeps the owner from having the lock in that mode. */
static inline bool lock_blocks(const struct lock_hold *h, const struct lock_owner *o,
                               enum lock_mode mode)
{
    return h->owner != o && !h->owner->is_gone && lock_conflicts(h->mode, mode) &&
           !lock_keeps_for(h->owner, o);
}

void lock_table_init(struct lock_table *t);
void lock_table_deinit(struct lock_table *t); /* all owners are gone */
void lock_owner_init(struct lock_owner *o, struct txn_id id, uint64_t start);

/* Takes the lock, parking while others conflict. *out_hold NULL with no error: skipped (LOCK_SKIP).
 */
struct status *lock_acquire(struct fiber *f, struct lock_table *t, struct lock_owner *o,
                            struct slice key, enum lock_mode mode, enum lock_wait wait,
                            uint64_t timeout_ms, struct lock_hold **out_hold) STATUS_MUST_CHECK;
/* Without waiting and without queueing: NULL when it cannot be had now. */
struct lock_hold *lock_try(struct lock_table *t, struct lock_owner *o, struct slice key,
                           enum lock_mode mode);
struct lock_hold *lock_hold_of(struct lock_table *t, const struct lock_owner *o, struct slice key);
const struct lock *lock_find(const struct lock_table *t, struct slice key); /* or NULL */
/* Gives a keeper a lock that it takes over, whoever holds the key. */
struct lock_hold *lock_keep(struct lock_table *t, struct lock_owner *o, struct slice key,
                            enum lock_mode mode, bool is_write);
/* Sets first_ts of a hold that has been judged, unless it is set. */
void lock_note_version(struct lock_hold *h);
/* The strongest mode in which the owner's transaction has the lock, in this run or an earlier one. */
enum lock_mode lock_mode_of_txn(const struct lock *l, const struct lock_owner *o);
/* B9: enters a lock that the owner has had since request `seq` without the table, whoever holds
 * the key. Those who have just got it step back. */
void lock_impose(struct lock_table *t, struct lock_owner *o, struct slice key, enum lock_mode mode,
                 uint64_t seq);
/* Request `seq` has asked for the mode, which the hold has. Sets `since` unless it is set. */
void lock_note(struct lock_hold *h, enum lock_mode mode, uint64_t seq);
/* The strongest mode that has its `since`. */
enum lock_mode lock_noted_mode(const struct lock_hold *h);
/* Back to that mode; the hold goes if there is none. */
void lock_step_back(struct lock_table *t, struct lock_hold *h);
struct status *lock_not_available(void); /* 55P03 */
/* Whether anybody holds or waits for it. */
bool lock_is_wanted(const struct lock_table *t, struct slice key);
/* Some holder of the key has written it, or will do so again in a replay. The transaction of `self`,
 * which may be NULL, does not count. */
bool lock_has_writer(const struct lock_table *t, struct slice key, const struct lock_owner *self);
void lock_set_write(struct lock_table *t, struct lock_hold *h, bool is_write);
/* pending 0 = open again. Wakes who waits for the owner. */
void lock_set_pending(struct lock_table *t, struct lock_owner *o, uint64_t pending,
                      bool is_closing);
/* Gives one lock back; it has no write. */
void lock_release(struct lock_table *t, struct lock_hold *h);
/* W6: what was locked only by requests after to_seq is given back, or back to the weaker mode that
 * it had. Keys that are written stay. */
void lock_undo(struct lock_table *t, struct lock_owner *o, uint64_t to_seq);
/* Only the end of o->holds has changed after the request to_seq. Returns where that part begins. */
struct list *lock_changed_since(struct lock_owner *o, uint64_t to_seq);
void lock_undo_one(struct lock_table *t, struct lock_hold *h, uint64_t to_seq);
/* Ends the owner: fails its waits, hands its locks on, wakes who waits for it. */
void lock_release_all(struct lock_table *t, struct lock_owner *o);
/* The same for one with very many locks. They count for nothing from the first call on; who has
 * queued for one gets it when lock_release_some() comes to it. That is true when none is left. */
void lock_leave(struct lock_table *t, struct lock_owner *o);
bool lock_release_some(struct lock_table *t, struct lock_owner *o, size_t max);

/* Whether another owner has reserved the key. */
bool lock_is_reserved(const struct lock_table *t, const struct lock_owner *o, struct slice key);
/* Reserves the key of a guard (guard.h). It waits until the holder ends or its guards expire,
 * and at most until until_ns unless that is 0. In a deadlock, owners without guards give way first. */
struct status *lock_reserve_guard(struct fiber *f, struct lock_table *t, struct lock_owner *o,
                                  struct slice key, uint64_t until_ns) STATUS_MUST_CHECK;
void lock_unreserve(struct lock_table *t, const struct lock_owner *o, struct slice key);

/* ---- for reservations.c ---- */

struct lock_hold *lock_hold_in(const struct lock *l, const struct lock_owner *o);
/* Whoever else holds it. */
struct lock_hold *lock_grant_reservation(struct lock_table *t, struct lock_owner *o,
                                         struct slice key, enum lock_mode mode);
void lock_drop_range(struct lock_table *t, struct lock_hold *h);
/* Begins a wait that has its owner and mode. It may end at once, as the victim of a deadlock. */
void lock_enqueue(struct fiber *f, struct lock_table *t, struct lock *l, struct lock_wait_item *w);
/* Parks until a wake, until `until_ns`, or until the fiber's own deadline, which is an error. */
struct status *lock_park_until(struct fiber *f, const struct lock_wait_item *w,
                               uint64_t until_ns) STATUS_MUST_CHECK;
void lock_count_wait(struct fiber *f, const struct lock_wait_item *w);

/* Who asks for pending locks, and what it waits for. */
enum pending_for {
    PENDING_VALIDATE, /* what is pending */
    PENDING_READ,     /* closing ones too (P6) */
};
static inline bool lock_is_pending(const struct lock_owner *o, uint64_t ts, enum pending_for who)
{
    return (o->pending != 0 && o->pending <= ts) || (who != PENDING_VALIDATE && o->is_closing);
}
/* Another owner with a write lock in the span that is pending at or below ts, or closing. */
struct lock_owner *lock_find_pending(const struct lock_table *t, const struct key_span *span,
                                     uint64_t ts, enum pending_for who,
                                     const struct lock_owner *self);
/* That owner's hold. It is the first such hold in the span. */
struct lock_hold *lock_find_pending_write(const struct lock_table *t, const struct key_span *span,
                                          uint64_t ts, enum pending_for who,
                                          const struct lock_owner *self);
/* Another holder of the key, with or without a write, that is pending or validated at or below ts, or is
 * known to be committed; or NULL. */
struct lock_owner *lock_find_ending(const struct lock_table *t, struct slice key, uint64_t ts,
                                    const struct lock_owner *self);
/* Whether another owner has a write lock in the span, in any state (R2, R3). */
bool lock_has_foreign_write(const struct lock_table *t, const struct key_span *span,
                            const struct lock_owner *self);

/* ---- deadlocks ---- */

/* Looks for a cycle through a wait that has just begun, and ends the youngest wait on it. */
void deadlock_check(struct lock_table *t, struct lock_wait_item *w);
/* Waits older than min_age_ns as edges: fn(waiter, holder, wait number). */
void deadlock_edges(struct lock_table *t, uint64_t now_ns, uint64_t min_age_ns,
                    void (*fn)(void *ctx, const struct lock_wait_item *w,
                               const struct lock_owner *holder),
                    void *ctx);
/* Ends that wait with 40P01 when it is still there. */
bool deadlock_kill(struct lock_table *t, struct txn_id waiter, uint64_t number);
/* Ends a wait without a grant: DROPPED or DEADLOCK. */
void lock_wait_fail(struct lock_table *t, struct lock_wait_item *w, enum lock_wait_state state);
/* The `start` by which a victim is chosen. An optional wait goes before all others. */
#define DEADLOCK_START_OPTIONAL (UINT64_MAX - YIELDS_AT_GATE)
static inline uint64_t deadlock_start(const struct lock_wait_item *w)
{
    return w->is_optional ? DEADLOCK_START_OPTIONAL + w->yields : w->owner->start;
}
/* Of two waits on a cycle, the victim has the lower rank, or else is the younger. The rank is
 * deadlock_timeout, since in PostgreSQL the wait that checks first is the victim. An optional wait
 * always gives way, and the start 1 belongs to an edge that is no wait. */
static inline uint64_t deadlock_rank(uint64_t start, uint32_t timeout_ms)
{
    enum { DEFAULT_TIMEOUT_MS = 1000 };
    if (start >= DEADLOCK_START_OPTIONAL || start == 1) {
        return start == 1 ? UINT64_MAX : 0;
    }
    return timeout_ms != 0 ? timeout_ms : DEFAULT_TIMEOUT_MS;
}
/* A victim whose session has set deadlock_timeout is spared until it has waited for so long. */
static inline bool deadlock_is_due(uint64_t start, uint32_t timeout_ms, uint64_t waited_ms)
{
    return start >= DEADLOCK_START_OPTIONAL || waited_ms >= timeout_ms;
}
bool deadlock_younger(uint64_t start_a, struct txn_id a, uint64_t start_b, struct txn_id b);

#endif
