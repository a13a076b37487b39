/*
 * The transaction ids that a node has given to its clients (docs/internals/protocol.md, section 19). A transaction
 * that never asks for an id never comes here. xid_snapshot.h has the side of those who ask about them.
 *
 * An id is a timestamp of the oracle. The node lists it from before it is drawn until its SQL transaction
 * has ended, with all retries and replays, and then remembers it for a while with its commit timestamp.
 *
 * Others must be able to go on without a node that does not answer. So the node has a *lease* in the
 * metadata, which ends at a timestamp and not at a time of any clock. It neither gives out an id nor
 * commits one beyond that timestamp, and extends the lease when it needs to. Once others have *revoked*
 * the lease, the node begins a new *term*, and the ids of earlier terms cannot commit.
 *
 * Thread rule: router_shared.lock guards the table and the ids in it. A session may read its own id.
 */
#ifndef ROUTER_TXN_XIDS_H
#define ROUTER_TXN_XIDS_H

#include "base/list.h"
#include "router/txn.h"

struct xid {
    struct list link; /* xid_table.running */
    struct router_shared *shared;
    uint64_t id;               /* 0 until it has been drawn */
    uint64_t term;             /* in which it was drawn */
    uint64_t commit;           /* the one timestamp at which it may have committed so far; or 0 */
    Sherd__V1__Answer outcome; /* of its last run */
};

struct xid_table {
    struct list running;
    struct ended_xid *ended; /* a ring; NULL until the first id has ended */
    uint64_t ended_count;
    uint64_t forgotten;   /* the newest commit that has left the ring */
    uint64_t asked;       /* the newest snapshot that has been asked about */
    uint64_t term, until; /* of the lease; both are 0 before the first one */
};

/* The value of the key "xids/" with the node's id as a u64: these four u64, and then a u8. */
struct xid_lease {
    uint64_t incarnation, term;
    uint64_t since; /* Ids that the node no longer knows may have committed up to this timestamp. */
    uint64_t until;
    bool is_revoked;

    uint64_t node_id, revision; /* of the key */
};

void xids_register(struct router *r);

/* ---- the life of an id ---- */

/* Creates *io_xid if it is NULL, and gives it a new id if it has none that can commit. It then belongs
 * to the transaction, and later runs get it in their options. */
struct status *xid_assign(struct fiber *f, struct txn *t, struct xid **io_xid) STATUS_MUST_CHECK;
/* The timestamp for an attempt to commit. After a CONFLICT the transaction is aborted. */
struct status *xid_commit_timestamp(struct fiber *f, struct txn *t,
                                    uint64_t *out) STATUS_MUST_CHECK;
/* One run has ended. The transaction need not have an id. */
void xid_txn_ends(struct txn *t);
/* No further run follows. x may be NULL. */
void xid_release(struct xid *x);

/* ---- leases ---- */

/* Sets *out to the leases of all nodes, as the cache has them. */
struct status *xid_leases(struct router *r, struct arena *a, struct xid_lease **out,
                          size_t *out_count) STATUS_MUST_CHECK;
/* Stores the lease unless its key has changed since its revision. */
struct status *xid_lease_put(struct fiber *f, struct router *r, const struct xid_lease *lease,
                             bool *out_is_put) STATUS_MUST_CHECK;

#endif
