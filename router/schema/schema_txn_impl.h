/* What schema_txn.c shares with schema_readers.c and with the switch of a move. */
#ifndef ROUTER_DDL_SCHEMA_TXN_IMPL_H
#define ROUTER_DDL_SCHEMA_TXN_IMPL_H

#include "schema_txn.h"

struct schema_lock {
    uint32_t table_id;
    uint64_t version;  /* F */
    uint64_t revision; /* of the descriptor since it was locked */
    enum lock_state {
        LOCK_MARKED, /* in the catalog; its shards may be fenced: an abort raises its version */
        LOCK_WAITS,  /* for its users, nothing is fenced (SchemaLock.waits) */
        LOCK_HELD,
    } state;
    bool had_readers;            /* under version F: it commits as F + 1 */
    Sherd__V1__SchemaWipe ahead; /* indexes that the job names before they are filled; or zero */
};

struct schema_txn {
    struct router *router;
    struct txn *txn; /* NULL: its rows are committed before the catalog (commit_rows_first) */
    uint64_t txn_counter;
    struct arena *arena;
    uint64_t lock_timeout_ms;
    struct schema_op *ops;
    int nops, cap;
    struct logged_key *keys;
    struct catalog *base, *overlay;
    int overlay_ops;   /* how many of ops the overlay has */
    int overlay_built; /* how many of `built` it has */
    struct schema_held held;
    uint64_t job_revision; /* 0: there is no job yet */
    struct schema_lock *locks;
    int nlocks;
    uint32_t *schemas;
    uint64_t *schema_revisions;
    int nschemas;
    uint64_t *sequences; /* that it has locked: sequence_locks.h */
    int nsequences;
    Sherd__V1__SchemaWipe *built;
    int nbuilt;
    const char *what;
    bool is_lenient;       /* SchemaChange.is_lenient */
    bool has_readers;      /* schema_admit_readers() is in force */
    bool has_old_snapshot; /* REPEATABLE READ, older than a lock */
    bool restarts;         /* a sequence that others use */
    bool keeps_rows;       /* schema_keep_wiped() was called */
    bool has_decided;      /* committed: */
    uint64_t decided_revision;
};

/* Before the commit. */
struct status *schema_fence_readers(struct fiber *f, struct schema_txn *s) STATUS_MUST_CHECK;

#endif
