/*
 * Read leases (docs/internals/protocol.md, section 16): a follower serves present reads without asking the leader.
 *
 *   lease_grants.c   at the leader: which tables a follower gets, and what it is told of their writers
 *   lease_feeds.c    at the leader: sends that to each holder in order, and waits for it
 *   lease_asks.c     at a follower: notes which tables are read, and asks for them
 *   lease_reads.c    at a follower: takes in the feed, and admits reads
 *   invalidations.c  at a follower: the keys that are being written
 *
 * Invariant: while a follower's lease of a table runs, no other replica leads. And for each commit to that table whose
 * timestamp has been drawn, the follower has applied the outcome or has an invalidation of the keys.
 */
#ifndef SHARD_READ_LEASES_H
#define SHARD_READ_LEASES_H

#include "server_impl.h"

#include "sherd/v1/lease.pb-c.h"

/* ---- the leader ---- */

void leases_begin_term(struct replica *r);
void leases_end_term(struct replica *r);
void leases_free_grants(struct replica *r);
struct status *leases_grant(struct fiber *f, struct replica *r, struct part *p,
                            struct rpc_context *ctx, const Sherd__V1__LeaseRequest *q,
                            Sherd__V1__LeaseReply *reply) STATUS_MUST_CHECK;
/* Returns when no lease that was granted before the call runs any more. Table 0 means all tables. */
struct status *leases_revoke(struct fiber *f, struct replica *r,
                             uint32_t table_id) STATUS_MUST_CHECK;
/* For part_env.holders, where the context is the replica. */
extern const struct part_holders leases_holders;

/* ---- the follower ---- */

void leases_free_held(struct replica *r);
void leases_take_updates(struct replica *r, const Sherd__V1__LeaseRequest *q,
                         Sherd__V1__LeaseReply *reply);
/* NOT_LEADER unless all tables of the request are leased. CONFLICT if the read has met an invalidation. */
struct status *leases_read(struct fiber *f, struct replica *r, struct arena *a,
                           const Sherd__V1__ReadRequest *q,
                           Sherd__V1__ReadReply *reply) STATUS_MUST_CHECK;
struct status *leases_probe(struct replica *r, const Sherd__V1__LeaseRequest *q) STATUS_MUST_CHECK;
struct status *leases_check(struct replica *r, const Sherd__V1__LeaseRequest *q) STATUS_MUST_CHECK;
/* For the environment of the shadow part, where the context is the replica. */
struct status *leases_admit_span(void *ctx, uint32_t table_id,
                                 const struct key_span *span) STATUS_MUST_CHECK;
bool leases_have_writers(void *ctx, uint32_t table_id);

#endif
