/* What the files of a schema transaction share with each other and with the switch of a move. */
#ifndef ROUTER_DDL_SCHEMA_TXN_IMPL_H
#define ROUTER_DDL_SCHEMA_TXN_IMPL_H

#include "jobs/registry.h"
#include "schema_txn.h"

struct schema_lock {
    uint32_t table_id;
    uint64_t version;  /* F */
    uint64_t revision; /* of the descriptor since it was locked */
    enum lock_state {
        LOCK_MARKED, /* in the catalog; its shards may be fenced: an abort raises its version */
        LOCK_HELD,
    } state;
    enum table_mode mode;        /* the strongest under which the descriptor was changed */
    bool had_readers;            /* under version F: it commits as F + 1 */
    Sherd__V1__SchemaWipe ahead; /* indexes that the job names before they are filled; or zero */
};

/* A lock that the transaction has in the queue (lock_queue.h). */
struct lock_request {
    uint32_t table_id;
    enum table_mode mode;
    uint64_t since; /* TableLock.since */
    int mark;       /* schema_mark() before it was requested */
};

struct schema_txn {
    struct router *router;
    struct txn *txn; /* NULL: its rows are committed before the catalog (commit_rows_first) */
    uint64_t txn_counter;
    struct arena *arena;
    uint64_t lock_timeout_ms;
    uint32_t pid;
    struct schema_op *ops;
    int nops, cap;
    struct logged_key *keys;
    struct catalog *base, *overlay;
    int overlay_ops;   /* how many of ops the overlay has */
    int overlay_built; /* how many of `built` it has */
    bool may_hide_change; /* schema_check_rights() has to look at the log */
    struct held_job held;
    uint64_t job_revision; /* 0: there is no job yet */
    uint64_t own_move;     /* the move whose switch this is (moves.h); or 0 */
    uint64_t deadlocked_move; /* see move_of_deadlock() */
    struct schema_lock *locks;
    int nlocks;
    struct lock_request *requests; /* oldest first; the first ngranted are held */
    int nrequests, ngranted;
    int nasked; /* nrequests at the last request; those that were withdrawn are still in the array */
    struct locked_table *tables; /* table_locks.c: what it has of each table, by id */
    bool wants_announcement, is_announced;
    bool awaits_splits;      /* schema_await_splits_later() */
    uint32_t detached_table; /* schema_await_users_later(); or 0 */
    bool never_waits;        /* schema_set_nowait() */
    schema_lock_fn on_lock;  /* schema_report_locks() */
    void *on_lock_ctx;
    bool has_weak_lock;      /* LOCK TABLE in a mode that only this router knows of */
    bool has_skipped_router; /* one may not have seen its sequence locks */
    bool hides_indexes; /* schema_hide_indexes() was called */
    uint32_t *schemas;
    uint64_t *schema_revisions;
    int nschemas;
    uint64_t *sequences; /* that it has locked: sequence_locks.h */
    int nsequences;
    Sherd__V1__SchemaWipe *built;
    int nbuilt;
    struct outside_effect *outside_effect; /* NULL unless one statement is alone in it */
    const char *what;
    bool has_readers;      /* schema_admit_readers() is in force */
    bool has_old_snapshot; /* REPEATABLE READ, older than a lock */
    bool restarts;         /* a sequence that others use */
    bool keeps_rows;       /* schema_keep_wiped() was called */
    bool has_cleanup;      /* its job outlives the commit */
    bool may_have_decided; /* The metadata has not answered its commit. */
    bool has_decided;      /* committed: */
    uint64_t decided_revision;
    struct buf temporary_ids;         /* that it has taken, as u32 (temporary_ids.h) */
    struct running_script *script;    /* running_script.h; or NULL */
    struct role_use *role_uses;       /* role_uses.h; newest first */
    uint64_t first_revision;          /* Its statements have seen all changes up to here. */
    struct bound_constant *constants; /* see references_note_constant() */
};

/* Appends an entry without effect to the log, so that a later savepoint has a later mark. */
void schema_log_lock(struct schema_txn *s);
/* The transaction itself has changed the key's revision, as by a lock, which is no conflict at the commit. */
void schema_follow_write(struct schema_txn *s, struct slice key, uint64_t revision_before,
                         uint64_t revision);

/* Each wipe that the job may run, after a commit or an abort. */
void schema_each_wipe(const struct schema_txn *s,
                      void (*fn)(void *ctx, const Sherd__V1__SchemaWipe *w), void *ctx);

/* ---- table_locks.c ---- */

/* NULL if the transaction has not marked the table's descriptor. */
struct schema_lock *schema_lock_of(const struct schema_txn *s, uint32_t table_id);
/* Locks, marks and fences the tables that the change compares. modes is as for schema_add(). */
struct status *schema_lock_compared(struct fiber *f, struct schema_txn *s,
                                    const Sherd__V1__MetaTxnRequest *change,
                                    const enum table_mode *modes) STATUS_MUST_CHECK;
/* Releases the locks that were requested from the mark on, except those of marked tables. */
void schema_unlock_from(struct fiber *f, struct schema_txn *s, int mark);
void schema_locks_deinit(struct schema_txn *s);

/* ---- schema_readers.c ---- */

/* Before the commit. */
struct status *schema_fence_readers(struct fiber *f, struct schema_txn *s) STATUS_MUST_CHECK;

/* Adds a new table to what the job wipes after an abort. The result is valid until the next such addition. */
Sherd__V1__SchemaWipe *schema_wipe_on_abort(struct schema_txn *s, const Sherd__V1__TableDesc *t);

#endif
