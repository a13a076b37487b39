/*
 * Read leases (docs/internals/protocol.md, section 16): a follower serves present reads of a table that nobody
 * writes, without asking the leader. lease_grants.c is the leader's side, and lease_reads.c the follower's.
 *
 * Invariant: while a follower's lease of a table runs, no workspace in the shard has written to that
 * table, and no other replica leads. Each later commit therefore draws its timestamp after the lease.
 */
#ifndef SHARD_READ_LEASES_H
#define SHARD_READ_LEASES_H

#include "server_impl.h"

#include "sherd/v1/lease.pb-c.h"

/* ---- the leader ---- */

/* When the replica begins to lead, and when it is freed. */
void leases_begin_term(struct replica *r);
void leases_free_grants(struct replica *r);
struct status *leases_grant(struct fiber *f, struct replica *r, struct part *p,
                            struct rpc_context *ctx, const Sherd__V1__LeaseRequest *q,
                            Sherd__V1__LeaseReply *reply) STATUS_MUST_CHECK;
/* part_env.before_write, where ctx is the replica. */
struct status *leases_before_write(struct fiber *f, void *ctx, uint32_t table_id,
                                   uint64_t lock_timeout_ms) STATUS_MUST_CHECK;
/* Returns when no lease that was granted before the call runs any more. Table 0 means all tables. */
struct status *leases_revoke(struct fiber *f, struct replica *r,
                             uint32_t table_id) STATUS_MUST_CHECK;

/* ---- the follower ---- */

void leases_free_held(struct replica *r);
/* NOT_LEADER unless all tables of the request are leased. *out_ts is the timestamp to read at. */
struct status *leases_admit_read(struct replica *r, const Sherd__V1__ReadRequest *q,
                                 uint64_t *out_ts) STATUS_MUST_CHECK;
struct status *leases_check(const struct replica *r,
                            const Sherd__V1__LeaseRequest *q) STATUS_MUST_CHECK;
void leases_give_up(struct replica *r, const Sherd__V1__LeaseRequest *q);

#endif
