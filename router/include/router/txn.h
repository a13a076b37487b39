/*
 * The transaction coordinator: one struct txn per transaction, on the router that the client is
 * connected to. Keeps to PROTOCOL's rules (docs/internals/protocol.md): snapshot at the first statement,
 * writes go to the shards' workspaces at once, commit of one shard in one entry, of several by
 * parallel prepares.
 *
 * Reads and writes take spans and keys of the whole key space; this layer cuts them by the shard
 * map, sends them to leaders, follows NOT_LEADER and MOVED, and keeps handles and sequence numbers.
 */
#ifndef ROUTER_TXN_H
#define ROUTER_TXN_H

#include "base/fiber.h"
#include "metadata/client.h"
#include "sql/fragment.h"
#include "sql/operator.h"

#include "sherd/v1/shard.pb-c.h"

struct router;
struct txn;
struct txn_calls;
struct txn_loan;
struct txn_runs;
struct xid;

enum txn_isolation { TXN_SERIALIZABLE, TXN_REPEATABLE_READ, TXN_READ_COMMITTED };

/* A read that another transaction's commit has made invalid. */
struct txn_lost_read {
    uint64_t shape; /* of its statement; 0: there is no such read, or nothing is to be learned */
    uint32_t table_id;
    bool was_reserved;
    bool has_expired;     /* The transaction has lost a reservation because it was too slow. */
    uint64_t first_shape; /* the earliest access at which a gate may help */
    uint32_t first_table;
};

/* The last conflict that a shard has explained. It begins zeroed; the owner frees the key. */
struct txn_conflict {
    struct buf key;    /* empty: there is none */
    uint32_t table_id; /* 0 if it is not known */
    bool was_read;     /* else the transaction tried to write or lock the key */
    uint64_t commit;
    uint64_t winner_incarnation, winner_counter, winner_node; /* 0 if they are not known */
    struct txn_lost_read lost;
    uint64_t wait_us, gate_us; /* spent on reserving, and of that at gates; the owner resets them */
};

/* What shards have read for a session. Its owner resets it. */
struct txn_reading {
    uint64_t rows, bytes;  /* rows and index entries that they looked at; bytes that they sent */
    uint64_t cpu_ns;       /* their time on their loops */
    uint64_t of_try, most; /* A read fails with 53400 if of_try exceeds `most`, unless that is 0. */
    uint32_t *lag_ms;      /* gets the lag that each reply reports of its event loop; or NULL */
    bool allows_parallel;  /* the switch parallel_scans */
};

/* Is asked before each write that may add data, and may refuse it or park. `bytes` is the size of this
 * write, and `inserted` that of all rows that the transaction has inserted, these included. */
struct txn_quota {
    struct status *(*check)(struct fiber *f, struct txn_quota *q, uint32_t table_id, uint64_t bytes,
                            uint64_t inserted);
};

struct txn_options {
    enum txn_isolation isolation;
    bool read_only;
    bool deferrable;
    bool implicit;  /* one statement: ends with it; a single-shard read needs no timestamp (R2), a
                     * single-shard  write commits in the same call */
    uint64_t as_of; /* read at this past timestamp; 0 = now */
    uint64_t snapshot;   /* not 0: that of a transaction that was lost, and is run again */
    bool keeps_snapshot; /* it never moves (W4), as when `snapshot` is another transaction's */
    bool may_follow;     /* as_of: replicas on this node may serve it that do not lead */
    bool reserves;       /* statements reserve what they read, as far as it has been learned */
    bool is_cautious;    /* so do statements that are not known yet */
    bool uses_leases;    /* replicas on this node may serve its reads under a read lease */
    bool trusts_locks;   /* W13 */
    bool logs_rows_twice; /* It is not prepared in place (P7). */
    bool defers_reads;    /* R7 */
    bool checks_rows;     /* R8 */
    bool passes_commits;  /* R9 */
    uint64_t lock_timeout_ms;
    uint32_t deadlock_timeout_ms;  /* 0: the session has not set it */
    uint32_t pid;                  /* of the session, or 0 */
    struct txn_conflict *conflict; /* is kept up to date until the transaction ends; or NULL */
    struct txn_reading *reading;   /* the same */
    struct txn_calls *calls;       /* the same; txn/calls.h */
    struct txn_quota *quota;       /* or NULL */
    struct xid *xid;               /* the id that its client has asked for (txn/xids.h); or NULL */
    struct txn_loan *loan;         /* of another router's transaction (txn/loan.h); or NULL */
    struct txn_runs *runs;         /* that it is one of (txn/runs.h); or NULL */
    /* implicit: it is called as soon as a write has carried the commit. Or NULL. */
    void (*on_commit)(void *ctx);
    void *on_commit_ctx;
};

struct txn *txn_begin(struct router *r, const struct txn_options *options);
/* Ends and frees. After an error only txn_rollback() is allowed; it never fails for the caller. */
struct status *txn_commit(struct fiber *f, struct txn *t) STATUS_MUST_CHECK;
void txn_rollback(struct fiber *f, struct txn *t);
/* Something that may have committed it has been sent. */
bool txn_commit_is_sent(const struct txn *t);
/* The same, and waits for the participants. True: one of them had lost its workspace before;
 * nothing else need have been in the transaction's way. */
bool txn_rollback_lost(struct fiber *f, struct txn *t);
/* Changes these two options for the waits that begin from now on. */
void txn_set_timeouts(struct txn *t, uint64_t lock_timeout_ms, uint32_t deadlock_timeout_ms);
enum txn_isolation txn_isolation(const struct txn *t);
bool txn_has_writes(const struct txn *t);
struct status *txn_may_write(const struct txn *t) STATUS_MUST_CHECK;
uint64_t txn_as_of(const struct txn *t); /* 0 = reads at the present */
/* Whether it has written rows of the table, committed or not. */
bool txn_has_written(const struct txn *t, uint32_t table_id);
int txn_written(const struct txn *t, const uint32_t **out_tables); /* all of them */
/* The id: with the router's incarnation. */
uint64_t txn_counter(const struct txn *t);
/* Its snapshot; 0 = not taken yet. */
uint64_t txn_start(const struct txn *t);
/* Shards with writes of it; valid until the next write. */
int txn_write_shards(const struct txn *t, uint64_t *out, int cap);

/* The transaction changes the schema too: once every shard has prepared, `decide` commits it in the
 * metadata group, in one change with the descriptors. NULL: committed. CONFLICT: sure that it is
 * not. Any other error: unknown, whoever finds prepared rows asks job_id. */
struct txn_decision {
    uint64_t job_id; /* 0: only without writes */
    struct status *(*decide)(struct fiber *f, void *ctx, uint32_t attempt, uint64_t commit);
    void *ctx;
};
void txn_decide_by(struct txn *t, const struct txn_decision *d);
/* The session cannot run the transaction again, or soon will not be able to. Shards that know this
 * wait for its end before they split, merge or change their leader on purpose (part_spare()). */
void txn_cannot_rerun(struct txn *t);
/* It has used a random or clock value, so a replay might not give what the client has seen. Its further
 * requests are flagged as after txn_cannot_rerun(), but no request is sent only for that. */
void txn_may_not_repeat(struct txn *t);
/* Tells all participants that do not know it yet. The next read or write does this too. CONFLICT: one
 * of them has lost its workspace already. */
struct status *txn_protect(struct fiber *f, struct txn *t) STATUS_MUST_CHECK;
/* From *until_ns on (loop_clock_ns(), looked at each time) it writes and commits nothing: 57P01. NULL:
 * no such end. */
void txn_valid_until(struct txn *t, const uint64_t *until_ns);
/* No commit is tried after that time: 40001. */
void txn_commit_by(struct txn *t, uint64_t ns);
/* READ COMMITTED: what is read until the next call is read in this snapshot, of a statement that
 * began earlier (a cursor). Returns what was in force; 0 = not taken yet. */
uint64_t txn_use_snapshot(struct txn *t, uint64_t snapshot);

/* ---- statements, savepoints and read views (V1 to V3) ---- */

/* Begins a statement, or begins the innermost one again. Its undo goes back to this point. At READ
 * COMMITTED it gets a new snapshot. */
struct status *txn_statement_begin(struct fiber *f, struct txn *t) STATUS_MUST_CHECK;
/* After txn_statement_begin() of a client's statement: the fingerprint of its text, or 0. */
void txn_statement_shape(struct txn *t, uint64_t shape);
/* A client's statement has ended, and the transaction waits for the next one. */
void txn_statement_end(struct txn *t);
/* The lost read has caused a 40001 for a client. Its statement reserves from now on (section 13). */
void txn_learn_from(struct router *r, struct txn_lost_read lost);
/* Begins a statement inside the running one. It sees all writes so far, has no view in force, and
 * at READ COMMITTED gets a new snapshot. Until txn_inner_end(), which must follow also after an
 * error, txn_statement_begin(), txn_undo_statement() and txn_refresh() act on the inner statement
 * only. Afterwards the outer statement has its undo point, snapshot and view back, and the inner
 * writes count as its own. Neither call sends anything. */
void txn_inner_begin(struct txn *t);
void txn_inner_end(struct txn *t);

/* Returns the savepoint's number, which is above all earlier ones. Sends nothing. */
uint64_t txn_savepoint(struct txn *t);
/* Undoes later writes and locks, at the shards that have some. Later savepoints are gone. */
struct status *txn_rollback_to(struct fiber *f, struct txn *t,
                               uint64_t savepoint) STATUS_MUST_CHECK;
/* Forgets the savepoint and all later ones. */
void txn_release(struct txn *t, uint64_t savepoint);

/* A read view shows the transaction's own writes up to one point and hides all later ones. At READ
 * COMMITTED it also keeps the snapshot of the statement that opened it. */
struct txn_view;
enum txn_view_flags {
    TXN_VIEW_NOW = 0,
    TXN_VIEW_STATEMENT = 1,      /* the point is the begin of the innermost statement */
    TXN_VIEW_SKIPS_REWRITTEN = 2 /* locking scans leave out rows that were written later */
};
/* The view lasts until the arena is reset or destroyed, which may be after the transaction's end.
 * At READ COMMITTED this takes the statement's snapshot if it has none yet. */
struct status *txn_view_open(struct fiber *f, struct txn *t, struct arena *a, unsigned flags,
                             struct txn_view **out) STATUS_MUST_CHECK;
/* The same view, for as long as this arena lasts. */
struct txn_view *txn_view_copy(struct txn *t, struct arena *a, const struct txn_view *view);
/* Puts a view in force and returns the previous one, which the caller must put back. With NULL,
 * as at the begin of a statement, all own writes are seen. txn_scan() and txn_change() keep the
 * view that is in force when they are called; txn_scan_current() and txn_scan_exempt() have none. */
struct txn_view *txn_use_view(struct txn *t, struct txn_view *view);

/* The timestamp that the transaction reads at (the statement, at READ COMMITTED); takes it when
 * there is none yet. */
struct status *txn_read_timestamp(struct fiber *f, struct txn *t, uint64_t *out) STATUS_MUST_CHECK;

/* The statement makes exactly one txn_scan() and no write: an implicit transaction then needs no
 * timestamp for a read of one shard (R2). Called by plan_open() before it opens the scan; in a
 * block it changes nothing. */
void txn_hint_single_scan(struct txn *t);

/* At the past time that the transaction reads, this index had another id. */
struct txn_old_index {
    uint32_t table_id, index_id;
    uint32_t old_id;
    uint64_t usable_from; /* at that time */
    bool is_colocated, was_colocated; /* whether its keys have their ids behind a shared bucket */
};
/* From here on, scans of the index read the keys of the old one. */
void txn_read_old_index(struct txn *t, const struct txn_old_index *index);

/* IndexDesc.usable_from while the transaction that makes the index is open: its own snapshot will
 * do; the commit puts its timestamp there. */
#define INDEX_USABLE_BY_MAKER UINT64_MAX
/* Asks the transaction's quota before a write of `bytes`, of which `inserted` are new rows. The
 * functions here that write do that by themselves. */
struct status *txn_may_grow(struct fiber *f, struct txn *t, uint32_t table_id, uint64_t bytes,
                            uint64_t inserted) STATUS_MUST_CHECK;
bool txn_has_quota(const struct txn *t);
/* Undoes what the statement has written so far, at all shards. A write that
 * was refused by one shard may have been done by another. */
struct status *txn_undo_statement(struct fiber *f, struct txn *t) STATUS_MUST_CHECK;

/* J3: how writes of a table's rows get into the shards' journals of changes (txn/journal.h). Zeroed,
 * they do not. All logged writes of a transaction are of one database. */
struct txn_log {
    uint32_t database_id;
    uint8_t key_head; /* the bytes of a row's key that precede its columns: index_head() */
    bool keeps_old;   /* J2: an update keeps the old row too, as a delete always does */
};
/* J5: a logged write that changes no row. It has a command number to itself, is undone like any other
 * write, and reaches a reader as JOURNAL_NOTE. It needs no lock and is not checked against fences. */
struct status *txn_log_note(struct fiber *f, struct txn *t, uint32_t database_id,
                            struct slice content) STATUS_MUST_CHECK;
/* Whether it has sent a logged write, which may have been undone since. */
bool txn_has_logged(const struct txn *t);
/* The subscription whose changes it applies. Must be set before the first logged write. */
void txn_set_origin(struct txn *t, uint32_t origin);

/* A scan of the fragment's spans (which may cross shards). The fragment's bytes are borrowed until
 * close. Ordered: batches come in key order (or reverse), else shards are read side by side. table
 * is for messages. */
struct op *txn_scan(struct arena *a, struct txn *t, const struct fragment *fragment, bool ordered);
/* What is committed now (and own writes), whatever the snapshot, and must be so at the commit, at
 * every level: for constraints. Unordered. Reads that are not validated: txn/exempt_reads.h. */
struct op *txn_scan_current(struct arena *a, struct txn *t, const struct fragment *fragment);
/* An UPDATE or DELETE that runs where the rows are: a scan of a fragment with a change. It gives
 * the changed rows, or batches without columns that only count them. is_last as in txn_write(): one
 * row by its key then commits in the same call. The rows are read to the end before anything else.
 */
struct op *txn_change(struct arena *a, struct txn *t, const struct fragment *fragment,
                      bool is_last);
/* Before its first row is asked for: the change is logged. */
void txn_change_log(struct op *op, struct txn_log log);
/* After the end: a row would break a constraint, or was written after the view. What was changed is to be undone
 * (txn_undo_statement()) and the statement run row by row, which tells what is wrong. */
bool txn_change_refused(const struct op *op);

struct txn_write {
    Sherd__V1__OpKind kind;
    struct slice key;
    struct slice value;
    enum lock_mode lock;
    bool skip_conflict;
    bool skips_locked; /* OP_LOCK: it is skipped if it would wait; the same for all ops of a call */
    bool is_moved; /* OP_DELETE: the row has got another key */
    bool is_sure;  /* nobody else can have the key, so the shard need not be asked now (W8) */
    /* V3, for OP_PUT, OP_DELETE and OP_LOCK. The op's condition is that the transaction has not
     * written the key after the view in force, or without one since the statement began. */
    bool if_unchanged;
    bool skips_quota; /* It adds no data, or the caller has called txn_may_grow() for what it adds. */
    /* Of an OP_INSERT, OP_PUT or OP_DELETE of a row, not of an index entry. The logged ops of a call
     * have the same database_id and key_head. */
    struct txn_log log;
};
struct txn_write_result {
    bool failed;     /* an op's condition was not met; nothing of the call was done */
    int conflict_op; /* index into ops */
    int nskipped;
    int *skipped; /* indexes into ops, in the arena */
};
/* Applies the ops (any shards) as one step of the statement. is_last: nothing follows in this
 * transaction; an implicit one then commits within the call when one shard has all its writes
 * (txn_commit() afterwards is free). */
struct status *txn_write(struct fiber *f, struct txn *t, struct arena *a,
                         const struct txn_write *ops, int nops, uint32_t table_id,
                         uint64_t schema_version, bool is_last,
                         struct txn_write_result *out) STATUS_MUST_CHECK;

/* After a CONFLICT in a statement: undoes the statement and moves the snapshot forward if nothing
 * read before has changed (W4); at READ COMMITTED, where each statement has a snapshot for itself,
 * whatever has changed. Its locks stay. NULL: run the statement again. CONFLICT: only a new
 * transaction helps. */
struct status *txn_refresh(struct fiber *f, struct txn *t) STATUS_MUST_CHECK;

/* The transaction's id in the whole cluster. */
void txn_id(const struct txn *t, uint64_t *out_incarnation, uint64_t *out_counter);
/* What became of a transaction, anybody's: *out "committed", "aborted", "in progress", or NULL when
 * nobody knows (any more). An error when a shard that may know could not be asked. */
struct status *txn_outcome(struct fiber *f, struct router *r, uint64_t incarnation,
                           uint64_t counter, const char **out) STATUS_MUST_CHECK;

/* Why a read went to another node although this one has a replica of its shard. */
enum remote_reason : uint8_t {
    REMOTE_NO_LEASE,
    REMOTE_WRITTEN,   /* Another transaction is writing its rows. */
    REMOTE_LOCKING,   /* It locks or reserves rows, or checks a constraint. */
    REMOTE_OWN_WORK,  /* Its transaction has written, or has a workspace in that shard. */
    REMOTE_OTHER,
    REMOTE_REASONS
};

/* For EXPLAIN ANALYZE and the slow log. */
struct txn_stats {
    uint64_t reads, writes, rpcs, rows, bytes, refreshes, retries;
    uint64_t scanned; /* rows and index entries that shards have looked at */
    uint64_t local_reads; /* those of `reads` that a replica on this node has served */
    uint64_t remote_reads[REMOTE_REASONS];
};
const struct txn_stats *txn_stats(const struct txn *t);

#endif
