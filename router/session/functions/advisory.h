/*
 * Advisory locks of this router's sessions: docs/internals/protocol.md, section 11. Thread rule: the node's
 * loop.
 */
#ifndef ROUTER_SESSION_ADVISORY_H
#define ROUTER_SESSION_ADVISORY_H

#include "base/fiber.h"
#include "sql/expr.h"

#include "sherd/v1/metadata.pb-c.h"
#include "sherd/v1/shard.pb-c.h"

#include <uthash.h>

struct router;
struct session;

struct advisory_name { /* hashed as bytes: no padding */
    uint64_t key;      /* of the form with two ints the first is the upper half */
    uint64_t is_pair;
};

/* What a session has of one lock. By mode: exclusive, shared. */
struct advisory_hold {
    struct advisory_name name;
    uint32_t session[2]; /* until it is unlocked, so many times */
    uint32_t txn[2];     /* until the transaction ends */
    uint32_t before[2];  /* session[] before the client's running statement, if is_noted */
    bool is_noted;
    bool is_granted[2]; /* The leader has it. Only in a second run can this differ from the counts. */
    bool is_kept[2];    /* A failed try has taken it. It is not released before the statement ends. */
    UT_hash_handle hh;
};

struct advisory_undo { /* a lock of the transaction, in the order of coming */
    struct advisory_name name;
    int mode;
};

struct session_advisory {
    struct advisory_hold *holds;
    struct advisory_undo *undo;
    int undo_count, undo_cap;
    uint64_t takes;    /* locks and unlocks of the session, so far */
    uint64_t accesses; /* the transaction's reads and writes when the running try began */
    bool has_notes;    /* Some hold has is_noted or is_kept. */
};

struct router_advisory {
    uint64_t term;     /* of the leader that has this router's claim; 0 = none has */
    uint64_t doubts;   /* times at which it was not known what the leader has */
    uint64_t until_ns; /* the lease */
    uint64_t holds;    /* of all sessions */
    uint64_t used_ns;  /* when there was one last */
    struct fmutex claiming;
    struct cond woken;
    bool is_running; /* the fiber that renews */
};

void advisory_start(struct router *r);
void advisory_stop(struct router *r); /* no session is left */

/* pg_advisory_lock() and its like. False: no function of this file. */
struct status *advisory_function(struct session *s, const struct func_def *f,
                                 const struct datum *args, int nargs, struct datum *out,
                                 bool *out_known) STATUS_MUST_CHECK;

/* Before each try of a statement, and after the last: what only earlier tries have taken is given
 * back. */
void advisory_try(struct session *s);
void advisory_tried(struct fiber *f, struct session *s);
/* For a second run: puts back the locks of the transaction, as they were when there were so many,
 * and those of the session, as they were before the client's statement. Neither sends anything. */
void advisory_restore_txn(struct session *s, int undo_count);
void advisory_restore_session(struct session *s);
/* After a replay: whether it has got all the locks that the transaction still needs. */
bool advisory_has_all(const struct session *s);
/* The transaction has ended, or goes back to where so many locks had come. */
void advisory_undo_to(struct fiber *f, struct session *s, int undo_count);
void advisory_unlock_all(struct fiber *f, struct session *s); /* those of the session */
void advisory_close(struct fiber *f, struct session *s);

/* A2: the session may go on, or what its client has to hear: it has ended. It parks only with
 * quorum reads or a void lease, to ask the leader whether the locks still hold. */
struct status *advisory_check(struct fiber *f, struct session *s) STATUS_MUST_CHECK;

/* What the leader knows of all routers; in the arena. */
struct status *advisory_list(struct fiber *f, struct router *r, struct arena *a,
                             const Sherd__V1__MetaAdvisoryReply **out) STATUS_MUST_CHECK;

/* The search for deadlocks (ddl/schema_waits.c): sessions stand for their locks. */
size_t advisory_edge_count(const struct router *r);
void advisory_edges(const struct router *r, struct arena *a, Sherd__V1__WaitsReply *out);
/* Which session a waits-for edge names in place of a transaction; 0: none of them. */
uint32_t advisory_session(const Sherd__V1__TxnId *id, uint64_t *out_incarnation);

#endif
