/*
 * A workspace: what one transaction has done at one leader, until its commit or its end.
 *
 * Writes are kept by key, each with the chain of values it had, so that a savepoint can be rolled
 * back to (W6) and own reads see own writes. Read spans and locks are what validation looks at
 * (P4). A workspace has a handle (group, term, number), dies with the term (L3), and may be dropped
 * at any time while nothing of it is in flight (W5): from then on the answer for its handle is
 * Never.
 *
 *            first contact
 *                 |
 *              OPEN <------- refused (min_attempt = a + 1) ---.
 *               |  \                                          |
 *               |   `-> IN_FLIGHT (checked, proposed) --------'
 *               |            |  applied: Prepare        applied: CommitOne
 *             drop           v                                |
 *               |        PREPARED --> IN_FLIGHT (next attempt)|
 *               |            |                                |
 *               |        FINISHING (Finalize proposed)        |
 *               v            v  applied                       v
 *              GONE <------------------------------------------
 *
 * A commit that was prepared in place has no locks any more while it is FINISHING (decisions.h).
 * A PREPARED record found by a new leader becomes a workspace too, with a dead handle.
 * WORK_KEPT is the state of a keeper, which has only the locks of a workspace that is gone (kept.h).
 * Reference counted: fibers hold one while they are at work in it.
 */
#ifndef SHARD_WORK_H
#define SHARD_WORK_H

#include "locks.h"
#include "storage/mvcc.h"

#include <uthash.h>

struct part;

enum work_state { WORK_OPEN, WORK_IN_FLIGHT, WORK_PREPARED, WORK_FINISHING, WORK_GONE, WORK_KEPT };

struct work_value {            /* one state of a written key */
    struct work_value *before; /* what a savepoint goes back to; NULL = not written by us */
    struct work_write *write;
    struct list link; /* work.log, oldest first */
    uint64_t seq;
    bool is_delete;
    bool is_moved; /* the row that others see here has another key now (MVCC_MOVED) */
    uint32_t len;
    uint8_t row[];
};

struct work_write {          /* one written key */
    struct keymap_node node; /* work.writes */
    struct work_value *value;
    struct lock_hold *hold;
    uint8_t key[];
};

/* The columns that reads of a table's rows have looked at (R5). They last as long as the workspace. */
struct work_columns {
    struct work_columns *next;
    uint32_t table_id;
    int nrow_columns, ncolumns;
    int *columns;
    struct row_column row_columns[]; /* only the types are filled */
};

/* What a read has looked at in its span. */
struct work_reading {
    uint32_t table_id;                  /* 0 if it is not known */
    const struct work_columns *columns; /* NULL: every new version counts as a change */
    bool has_entries;                   /* of a secondary index, and not rows */
};

struct work_span {           /* something read */
    struct slice start, end; /* own memory; end as in key_span */
    bool is_point;
    bool is_always; /* validated at every level: foreign key checks */
    uint64_t from;  /* the timestamp it was read at */
    uint32_t statement;
    struct work_reading what;
    uint32_t watch; /* B12: 0, or one of the following and above */
};
enum { WORK_WATCH_TRIED = 1, WORK_WATCH_FIRST };

struct work_table {
    uint32_t table_id;
    uint64_t version; /* smallest one used */
};

struct work_participant {
    uint64_t shard_id;
    uint64_t term;
    uint64_t number;
};

struct work_answer { /* to the last Write, for a repeated one */
    bool failed, conflict;
    bool is_deleted; /* conflict: with a tombstone */
    bool is_error;   /* it ended with an error and did nothing: may come again */
    uint32_t conflict_op;
    uint64_t newest;
    uint32_t *skipped;
    size_t skipped_count;
    struct buf change; /* ReadReply, packed */
};

struct work_base { /* base rows that the running request has: branch/overlay_work.h */
    struct overlay batch, single;
    const struct base_row *seen; /* by a locking read, which is about to lock it; or NULL */
};

struct work_announced { /* what the holders of read leases have been told: read/lease_grants.c */
    uint64_t id;        /* in their invalidations; 0: there are none */
    uint64_t awaited;   /* the last update that they must know of before its commit; or 0 */
    unsigned holders;   /* a bit for each */
    size_t bytes;       /* of its keys */
};

struct work {
    struct lock_owner owner;
    struct part *part;
    struct loop *loop;
    UT_hash_handle by_number;
    UT_hash_handle by_id;
    struct list link; /* part.works */
    int refs;
    const struct fiber *visitor; /* the last that has taken a reference */
    uint64_t visitors;           /* rises when that changes, and when the spans are joined */

    struct txn_id id;
    uint64_t term, number; /* handle */
    bool is_handle_dead;   /* rebuilt from the log, or poisoned */
    int isolation;         /* Sherd__V1__Isolation */
    uint64_t start;
    uint64_t coordinator_node;
    uint64_t began_ns, last_used_ns;
    bool is_announced; /* A reply has carried its handle. */
    bool is_waited_on; /* others have waited long for its locks */
    bool cannot_rerun; /* its end would reach a client: part_spare() */
    uint64_t replays;  /* as the last request's TxnRef has said, like the next one */
    bool repeats_claims;
    uint64_t
        request_start; /* That request's snapshot, which in a replay may be older than `start`. */
    bool is_whole;     /* of a keeper: it has all locks of its workspace */
    uint64_t history_restarts; /* of one that has not: the lock history that began with it; or 0 */

    uint64_t seq; /* last one done (W1) */
    struct fmutex busy;
    struct work_answer answer;
    struct work_base base;

    struct keymap writes;
    struct list log; /* struct work_value.link */
    size_t bytes;
    size_t unshed_bytes;   /* written and displaced since the last piece */
    struct buf room;       /* for the next long value */
    struct pieces *pieces; /* of a large transaction (piece.h), or NULL */
    struct logged *logged; /* its writes for a journal (journal/logged.h), or NULL */
    uint64_t watermark;    /* the shard's when it began */
    uint64_t newest_seen;  /* the highest timestamp of a version under one of its locks */
    struct work_span *spans;
    size_t span_count, span_cap;
    size_t locked_spans; /* W13: so many of the first ones are keys that it has written */
    struct work_columns *columns;
    uint64_t checked_to; /* W12: all spans are known to hold up to this timestamp; or 0 */
    uint32_t statement;
    uint64_t
        epoch; /* the shard's when it began: a split since then may have taken what it touched */
    struct work_table *tables;
    size_t table_count;
    uint32_t *entered; /* guard.h: the tables in which it may have locks or reservations */
    size_t entered_count;
    struct work_announced announced;
    bool may_write_any_table; /* `tables` does not name all that it has written to. */

    enum work_state state;
    uint32_t attempt; /* prepared: this attempt at this timestamp */
    uint64_t commit_ts;
    uint64_t flying_ts;
    uint32_t flying_attempt;
    uint32_t min_attempt;
    uint64_t prepared_ns;
    uint64_t closing_ns;   /* P6: since when */
    uint64_t decision_job; /* prepared: not the prepares but this job tells the outcome; 0 = none */
    struct work_participant *participants;
    size_t participant_count;
    bool is_recovering;
    struct mvcc_undecided undecided; /* in_place.h */
    struct list decision_link;       /* decisions.h */
    uint64_t home_shard; /* of a keeper: its workspace's shard; 0 if a split may have taken keys */
};

/* Not in any table of the part yet; one reference. */
struct work *work_create(struct part *p, struct txn_id id, uint64_t start);
struct work *work_ref(struct work *w);
void work_unref(struct work *w);

/* Own value of a key: NULL = not written. */
const struct work_value *work_find(const struct work *w, struct slice key);
/* V2: the newest of these values that a request before `hidden_from` wrote; 0 hides nothing. */
const struct work_value *work_seen(const struct work_value *newest, uint64_t hidden_from);
enum work_kind {
    WORK_PUT,
    WORK_DELETE,
    WORK_MOVE, /* deletes a row that has got another key; what is written later to this key keeps
                  the mark */
};
/* Before a row of about `size` bytes, LONG_BYTES or more, is put. Fails unless w is still open. */
struct status *work_reserve(struct fiber *f, struct work *w, size_t size) STATUS_MUST_CHECK;
/* Records a write under its lock. */
void work_write_put(struct work *w, struct lock_table *t, struct lock_hold *h, uint64_t seq,
                    enum work_kind kind, struct slice row);
/* The write is in a piece now. Its lock stays. */
void work_forget_write(struct work *w, struct lock_table *t, struct work_write *ww);
/* Undoes writes with seq > to_seq. The locks stay. */
void work_undo(struct work *w, struct lock_table *t, uint64_t to_seq);
void work_read_span(struct work *w, const struct key_span *span, uint64_t from, bool is_always);
/* The same for a read by a fragment. */
void work_read_rows(struct work *w, const struct key_span *span, uint64_t from, bool is_always,
                    struct work_reading what);
/* The columns that the fragment decodes, or NULL if whole rows are to be validated. */
const struct work_columns *work_columns_of(struct work *w, const struct fragment *fr);
/* Forgets spans recorded by statements >= statement (0 = keeps all). */
void work_forget_spans(struct work *w, uint32_t statement);
/* Back to the first `count` spans: those of a try that is repeated. */
void work_truncate_spans(struct work *w, size_t count);
/* W13: whether all that it has read are single keys which it has written, and so cannot change. */
bool work_reads_are_locked(struct work *w);
void work_use_table(struct work *w, uint32_t table_id, uint64_t version);
bool work_uses_table(const struct work *w, uint32_t table_id);
/* Whether the holder of a read lease may not know of one of its writes yet. */
static inline bool work_is_unheard(const struct work *w)
{
    return w->announced.awaited != 0;
}
static inline bool work_has_writes(const struct work *w)
{
    return w->writes.count != 0;
}
static inline struct key_span work_span_key(const struct work_span *s)
{
    return (struct key_span){.start = s->start, .end = s->end, .is_point = s->is_point};
}
static inline struct work_write *work_write_of(struct keymap_node *n)
{
    return n == NULL ? NULL : CONTAINER_OF(n, struct work_write, node);
}

#endif
