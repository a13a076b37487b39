/*
 * The participant: what a leader holds in memory for one term of its shard, and the transaction
 * protocol over it (PROTOCOL sections 2 to 5 and 8; rules are cited by number where they are kept).
 *
 * A part begins when its group is leader and ready (L1) and ends with the term. First it has the
 * locks of the PREPARED records only and answers Query and Finalize; once it has fetched `low` it
 * serves everything. It knows nothing of Raft or of RPC, and only fences and journals ask the
 * metadata: those are behind `part_env`, so tests run it with fakes.
 *
 * Everything here runs on the node's loop. Functions that take a fiber may park; after a park they
 * look at part->is_dead and at the workspace's state again.
 */
#ifndef SHARD_PART_H
#define SHARD_PART_H

#include "base/metrics.h"
#include "conflicts.h"
#include "decisions.h"
#include "lock_history.h"
#include "recent.h"
#include "replication/group.h"
#include "rtc.h"
#include "storage/state.h"
#include "work.h"

#include "sherd/v1/shard.pb-c.h"

struct meta_client;
struct part;

/* What the holders of read leases must learn of a workspace (section 16). */
struct part_holders {
    /* Before and after a request writes to the table. `is_first`: no earlier one has. */
    struct status *(*before_write)(struct fiber *f, void *ctx, uint32_t table_id, bool is_first,
                                   uint64_t lock_timeout_ms);
    void (*after_write)(void *ctx, struct work *w, uint32_t table_id, uint64_t seq);
    /* Until they know of all its writes. Then work_is_unheard() is false. */
    struct status *(*await)(struct fiber *f, void *ctx, struct work *w);
    /* Its outcome has been applied. */
    void (*release)(void *ctx, struct work *w);
};

struct part_env {
    struct loop *loop;
    /* group_propose(): done comes later, never from inside. Only decisions.c calls it. */
    struct status *(*propose)(void *ctx, struct slice data, struct group_proposal *p);
    bool (*lease_valid)(void *ctx);                        /* L2, at this moment */
    struct status *(*confirm)(struct fiber *f, void *ctx); /* a quorum round instead of the lease */
    struct status *(*timestamp)(struct fiber *f, void *ctx, uint64_t *out); /* T2 */
    struct status *(*not_leader)(void *ctx);
    /* Somebody waits for this prepared transaction, or it is old: recover it (section 5). */
    void (*orphan)(void *ctx, struct work *w);
    /* An open workspace has been silent for a while: ask its coordinator, drop it when it is gone.
     */
    void (*idle)(void *ctx, struct work *w);
    /* The locks' queue has got a wait: for the search across shards. May be NULL. */
    void (*waiting)(void *ctx);
    /* Q4: asks the coordinator how many more ms the workspace is to be waited for. May be NULL. */
    uint32_t (*ask_holder)(struct fiber *f, void *ctx, const struct work *w,
                           Sherd__V1__CoordinatorQuery *q);
    /* Each may be NULL. group_pace(); group_check_space(); undo_pass() is due. */
    struct status *(*pace)(struct fiber *f, void *ctx);
    struct status *(*check_space)(void *ctx, bool adds_rows, uint64_t stored_bytes);
    void (*tidy)(void *ctx);
    const struct part_holders *holders; /* may be NULL */
    /* Only for a shadow part, whose reads under a lease use these in place of the write locks (E7). */
    struct status *(*admit_span)(void *ctx, uint32_t table_id, const struct key_span *span);
    bool (*has_writers)(void *ctx, uint32_t table_id);
    void *ctx;
    struct fmutex *undo_queue; /* shared by the shards of a loop (undo.c); or NULL */
    uint64_t shard_id;
    size_t workspace_max;
    size_t locks_max;
    int turn_rows;              /* shard_server_options */
    size_t piece_bytes;         /* 0 = SHARD_PIECE_BYTES */
    struct part_gauges *gauges; /* of the node; NULL: not counted */
    struct meta_client *meta;   /* may be NULL if no fence is ever deleted */
    struct ahead_pool *ahead;   /* NULL: scans do not read ahead */
    struct column_cache *cache; /* NULL: reads use none */
};

struct part_gauges {
    struct metric *works, *locks, *bytes, *fences, *prepared;
};

struct poisoned {
    UT_hash_handle hh;
    struct txn_id id;
};

struct part_fences {          /* fences.c */
    struct listed_id *in_use; /* table ids that the metadata has vouched for */
    uint64_t in_use_at;       /* the state's horizon_revision for which that holds */
    size_t left;              /* by the last fences_reclaim() */
    int64_t shown;            /* this part's share of the gauge */
    bool is_reclaiming;       /* in the background */
};

struct part_kept {       /* kept.h */
    struct list keepers; /* struct work.link */
    struct timer review;
    struct lock_history history;
    uint64_t previous_term; /* no leader has served between that term and this one; 0: not known */
    uint64_t broken_term;   /* M4 */
    bool has_record;        /* The hand-over record may exist. */
    bool is_handing_over;
};

struct part {
    const struct part_env *env;
    struct shard_state *state;
    uint64_t term;
    int refs;
    bool is_dead;
    bool is_serving;
    struct gate serving;
    struct lock_table locks;
    struct rtc rtc;
    struct recent recent;
    struct conflicts conflicts;
    struct part_fences fences;
    struct part_kept kept;
    uint64_t high;         /* H: highest timestamp of any version or pending lock, or low */
    uint64_t newest_write; /* the same without reads: nothing above it has been written, or is on
                              its way; from low on */
    uint64_t written_ns;   /* when the last write was noted, by the loop's clock */
    uint64_t newest_move;  /* no version above it is marked MVCC_MOVED; from low on */
    uint64_t next_number;
    struct work *by_number, *by_id;
    struct list works;
    struct poisoned *poisoned;
    bool is_frozen; /* a split is under way: new requests wait */
    struct cond thawed;
    uint32_t prepared_count;
    struct mvcc_scratch scratch; /* for one turn */
    struct buf entry;            /* for one turn */
    struct txn_id *forgets;
    size_t forget_count, forget_cap;
    struct timer tick;
    int64_t shown_works, shown_locks, shown_bytes; /* this part's share of the gauges */
    int64_t shown_prepared;
    struct timer forget_timer;
    struct decisions decisions;
    struct list undecided;      /* struct mvcc_undecided.link: in_place.h */
    uint64_t spare_asked_ns;    /* part_spare(): the last time */
    uint64_t spare_number;      /* next_number at the first time, or 0 */
    uint64_t keeps_out_from_ns; /* it does not keep transactions out again before that */
    int keeping_out;            /* operations that part_admit() waits for */
    int keeping_out_all;        /* those of them that wait for a large workspace */
    struct list large;          /* struct pieces.link of live owners: piece.h */
    struct list flights;        /* their entries under way, and those of undo.c */
    struct cond landed;
    struct cond unreferenced;  /* part_unref() was called, as at the end of each request */
    struct list journals;      /* journal/journal.h */
    struct mvcc_cursor cursor; /* part_walk_view() */
    size_t cursor_applied;     /* state.bytes_applied that it shows */
    struct task cursor_end;
    bool is_undoing, is_undo_due;
    uint64_t grown_epoch; /* No merge has added keys to the shard after this epoch. */
};

/* The versions as a workspace sees them, or with NULL as everybody does; for this turn. */
static inline struct mvcc_view part_view(const struct part *p, const struct work *w)
{
    return (struct mvcc_view){.store = p->state->store,
                              .records = p->state->pieces,
                              .own = w != NULL ? w->pieces : NULL,
                              .live = &p->large,
                              .based = p->state->bases != NULL ? p->state : NULL,
                              .undecided = list_is_empty(&p->undecided) ? NULL : &p->undecided};
}
/* The same for who looks at many keys in their order. */
struct mvcc_view part_walk_view(struct part *p, const struct work *w);
/* The same for who does not look into rows. */
static inline struct mvcc_view part_bare_view(const struct part *p, const struct work *w)
{
    struct mvcc_view view = part_view(p, w);
    view.is_bare = true;
    return view;
}

/* A bare view for who asks only about stored versions, and not about base rows. */
static inline struct mvcc_view part_stored_view(const struct part *p, const struct work *w)
{
    return mvcc_own_only(part_bare_view(p, w));
}

/* env and state are borrowed until the last reference is gone. One reference. */
struct status *part_begin(const struct part_env *env, struct shard_state *state, uint64_t term,
                          struct part **out) STATUS_MUST_CHECK;
/* A part that only reads in the past, of a replica that does not lead: env gives lease_valid (the
 * state is whole), confirm and not_leader. It has no locks, its term is 0. */
struct part *part_shadow(const struct part_env *env, struct shard_state *state);
/* L1: low has been fetched from the oracle after part_begin(). */
void part_serve(struct part *p, uint64_t low);
/* The term is over: all workspaces go, all waits end. */
void part_end(struct part *p);
struct part *part_ref(struct part *p);
void part_unref(struct part *p);

/* Waits until the part serves (and no split is under way). NOT_LEADER when the term ends. */
struct status *part_enter(struct fiber *f, struct part *p) STATUS_MUST_CHECK;
/* L2: leadership at this moment, by lease or by a quorum round. May park. */
struct status *part_confirm(struct fiber *f, struct part *p) STATUS_MUST_CHECK;
/* R1 (3): until no other transaction's lock in the span is pending at or below ts, or closing, as
 * far as it matters to who asks. */
struct status *part_wait_pending(struct fiber *f, struct part *p, const struct key_span *span,
                                 uint64_t ts, const struct work *self,
                                 enum pending_for who) STATUS_MUST_CHECK;
/* Until nothing is in flight or prepared at or below ts: all that was committed there is applied,
 * and so is its decision. New ones are the caller's to keep out. */
struct status *part_wait_settled(struct fiber *f, struct part *p, uint64_t ts) STATUS_MUST_CHECK;
void part_raise(struct part *p, const struct key_span *span, uint64_t ts);
void part_raise_high(struct part *p, uint64_t ts);
/* A write at ts is on its way, or may be there (newest_write). */
void part_raise_written(struct part *p, uint64_t ts);
/* The same, of this workspace's keys only. */
void part_note_written(struct part *p, const struct work *w, uint64_t ts);

/* ---- workspaces ---- */

/* Before a split or a transfer, which end open workspaces (W5, L3): waits for those whose
 * transaction its router cannot run again, of those that have touched something at or behind `from`
 * (empty: of all), limit_ms at most. CONFLICT: some are left, come again. NULL: none is. Large
 * ones are waited for too (B17). */
struct status *part_spare(struct fiber *f, struct part *p, struct slice from,
                          uint64_t limit_ms) STATUS_MUST_CHECK;
/* Whether a transfer waits for this workspace or keeper. */
bool part_is_irreplaceable(const struct work *w);
/* The first one that part_spare() would wait for, or NULL. */
struct work *part_find_irreplaceable(struct part *p, struct slice from);
/* Before a request. While a split or a transfer needs the shard to be free of them, this delays a
 * transaction that cannot be run again and has no workspace here yet, for a few seconds at most. */
struct status *part_admit(struct fiber *f, struct part *p,
                          const Sherd__V1__TxnRef *ref) STATUS_MUST_CHECK;
/* Whether it has locked, waits for, or has read something at or behind the key. */
bool part_touches(const struct work *w, struct slice key);

struct txn_id txn_id_from(const Sherd__V1__TxnId *id);
/* L3: by handle. *out NULL: Never. NOT_LEADER when the handle is from a later term. */
struct status *part_find(struct part *p, struct txn_id id, const Sherd__V1__Handle *handle,
                         struct work **out) STATUS_MUST_CHECK;
struct work *part_find_by_id(struct part *p, struct txn_id id);
/* The workspace of a request: by its handle, or made at first contact. 40001 when it is gone. */
struct status *part_workspace(struct part *p, const Sherd__V1__TxnRef *ref, bool is_write,
                              struct work **out) STATUS_MUST_CHECK;
/* W5, P4: from now on Never. A PREPARED record stays, with a dead handle. The locks are kept (M1). */
void part_drop(struct part *p, struct work *w);
/* The same for a workspace whose locks nobody needs any more. */
void part_finish(struct part *p, struct work *w);
/* The entry that ends its PREPARED record has been applied. */
void part_end_prepared(struct part *p, struct work *w);
/* For a workspace or a keeper that is gone, or has committed (F3). Takes a reference. */
void part_release_locks(struct part *p, struct work *w);
void part_handle(const struct part *p, struct work *w, struct arena *a, Sherd__V1__Handle **out);
/* 40001: what a Read or Write hears whose workspace is gone. */
struct status *part_gone(void);
/* After a park: that error, or NOT_LEADER, unless the workspace is still open. */
struct status *part_check_open(const struct part *p, const struct work *w) STATUS_MUST_CHECK;
/* Pieces may have died, or their records be needed no more. */
void part_tidy(struct part *p);

/* Somebody waits for this holder. If it is idle, its coordinator is asked whether it still runs. */
void part_note_awaited(struct part *p, const struct lock_owner *holder);
/* A wait for a lock may begin: the search for deadlocks across shards has to know. */
void part_note_waiting(struct part *p);
/* Locks a key for w and looks at its newest version. *out NULL: skipped. */
struct status *part_lock(struct fiber *f, struct part *p, struct work *w, uint64_t seq,
                         struct slice key, enum lock_mode mode, enum lock_wait wait,
                         uint64_t timeout_ms, struct lock_hold **out) STATUS_MUST_CHECK;
/* What a write under this lock goes over, ready to be written again (mvcc_as_stored()). A base
 * row is not found. */
struct status *part_displaced(struct part *p, const struct work *w, const struct lock_hold *h,
                              struct mvcc_top *out) STATUS_MUST_CHECK;
/* W2: the version under the lock is newer than the snapshot, at a level where that is a conflict.
 */
bool part_is_conflict(const struct work *w, const struct lock_hold *h);

/* V3: whether request `from` or a later one of w has written the key, which w has locked. */
struct status *part_is_rewritten(struct part *p, const struct work *w, struct slice key,
                                 uint64_t from, bool *out) STATUS_MUST_CHECK;

/* ---- requests ---- */

struct status *part_write(struct fiber *f, struct part *p, struct arena *a,
                          const Sherd__V1__WriteRequest *req,
                          Sherd__V1__WriteReply *reply) STATUS_MUST_CHECK;
struct status *part_reserve(struct fiber *f, struct part *p, struct arena *a,
                            const Sherd__V1__ReserveRequest *req,
                            Sherd__V1__ReserveReply *reply) STATUS_MUST_CHECK;
/* Whether the read would give something else now. It promises nothing about later writes. */
struct status *part_is_stale(struct fiber *f, struct work *w, const struct work_span *s,
                             bool *out) STATUS_MUST_CHECK;
struct status *part_refresh(struct fiber *f, struct part *p, const Sherd__V1__RefreshRequest *req,
                            Sherd__V1__OutcomeReply *reply) STATUS_MUST_CHECK;
struct status *part_validate(struct fiber *f, struct part *p, const Sherd__V1__ValidateRequest *req,
                             Sherd__V1__OutcomeReply *reply) STATUS_MUST_CHECK;
/* part_enter(), except that a further attempt does not wait for a split, which may be waiting for the earlier
 * attempt. It will be answered with Never. */
struct status *part_enter_to_prepare(struct fiber *f, struct part *p,
                                     const Sherd__V1__PrepareRequest *req) STATUS_MUST_CHECK;
struct status *part_prepare(struct fiber *f, struct part *p, const Sherd__V1__PrepareRequest *req,
                            bool is_one, Sherd__V1__OutcomeReply *reply) STATUS_MUST_CHECK;
struct status *part_query(struct fiber *f, struct part *p, const Sherd__V1__QueryRequest *req,
                          Sherd__V1__OutcomeReply *reply) STATUS_MUST_CHECK;
/* What is here of a transaction, for who only wants to know: COMMITTED, PREPARED, BUSY (a workspace
 * or an entry in flight), UNKNOWN. */
struct status *part_lookup(struct fiber *f, struct part *p, const Sherd__V1__QueryRequest *req,
                           Sherd__V1__OutcomeReply *reply) STATUS_MUST_CHECK;
struct status *part_finalize(struct fiber *f, struct part *p, const Sherd__V1__FinalizeRequest *req,
                             Sherd__V1__OutcomeReply *reply) STATUS_MUST_CHECK;
void part_forget(struct part *p, const Sherd__V1__ForgetRequest *req);
struct status *part_rollback(struct fiber *f, struct part *p, const Sherd__V1__RollbackRequest *req,
                             Sherd__V1__OutcomeReply *reply) STATUS_MUST_CHECK;
/* Removes a prepared transaction's record by decision: what part_finalize() does after its checks.
 */
struct status *part_decide(struct fiber *f, struct part *p, struct work *w, uint32_t attempt,
                           uint64_t commit, bool is_abort) STATUS_MUST_CHECK;

/* E2: a commit timestamp may be drawn only after this. The caller has a reference. */
static inline struct status *part_await_holders(struct fiber *f, struct work *w)
{
    const struct part_env *env = w->part->env;
    return work_is_unheard(w) ? env->holders->await(f, env->ctx, w) : NULL;
}

/* Parks until the workspace changes, for a moment at most. False: it has not. The caller has a reference. */
bool part_await_briefly(struct fiber *f, struct work *w);

/* Section 9: a split since the workspace began has not taken anything that it has touched. */
bool part_is_inside(const struct part *p, const struct work *w);
/* P2: inside, and at snapshot and table versions that are still allowed. */
bool part_is_current(const struct part *p, const struct work *w);

/* Within commit.c, validate.c and write.c. */
static inline void part_answer(Sherd__V1__OutcomeReply *r, Sherd__V1__Answer a, uint32_t attempt,
                               uint64_t commit)
{
    r->answer = a;
    r->attempt = attempt;
    r->commit = commit;
}
struct status *part_commit_one(struct fiber *f, struct part *p, struct work *w, uint32_t attempt,
                               uint64_t commit, Sherd__V1__OutcomeReply *reply) STATUS_MUST_CHECK;
/* Proposes and waits until applied; for entries that carry no transaction. */
struct status *part_propose(struct fiber *f, struct part *p, struct slice entry) STATUS_MUST_CHECK;
/* Whether the workspace's reads still hold at ts (P4): raises the cache, waits, looks.
 * newest_write: the part's in this turn, before the workspace's own commit raised it. */
struct status *part_check_reads(struct fiber *f, struct part *p, struct work *w, uint64_t ts,
                                uint64_t newest_write, bool *out_ok) STATUS_MUST_CHECK;
/* W4 within the shard: the snapshot may move forward to `to`, a timestamp that the oracle has given,
 * if nothing that the workspace has read changed in between. Everything that the transaction has
 * read is in this workspace. Its `start` follows only with the router's next request. */
struct status *part_move(struct fiber *f, struct part *p, struct work *w, uint64_t to,
                         bool *out_ok) STATUS_MUST_CHECK;
/* Records a write of a change under its lock, within the bounds of a row and of a workspace (54000). */
struct status *part_put(struct fiber *f, struct work *w, struct lock_hold *h, uint64_t seq,
                        enum work_kind kind, struct slice row) STATUS_MUST_CHECK;
/* Whether a version of another in (from, to] is in the span. */
struct status *part_span_changed(struct fiber *f, struct part *p, const struct key_span *span,
                                 uint64_t from, uint64_t to, bool *out_changed) STATUS_MUST_CHECK;

/* ---- PREPARED records (prepared.c) ---- */

/* It has no rows if the workspace's versions are undecided (P7). */
void prepared_encode(struct buf *out, const struct work *w, uint32_t attempt, uint64_t commit);
struct status *prepared_load(struct part *p) STATUS_MUST_CHECK;
/* What a record begins with; the participants come next. False: damaged. */
struct prepared_head {
    uint32_t attempt;
    uint64_t commit_ts, coordinator_node, start, term, number, decision_job;
    size_t participant_count;
    bool is_in_place, is_logged;
};
bool prepared_read_head(struct reader *r, struct prepared_head *out);

#endif
