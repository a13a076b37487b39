/*
 * The catalog lease lets a router use descriptors that no shard fences without a call for each
 * statement: views, lists of partitions, routines and privileges.
 *
 * Before such a descriptor changes, every router is told: by a lock on its table (table_users.h), or
 * by an announcement in the job of the transaction (schema_announce()). A router that has seen the
 * lock waits for its end. One that has seen the announcement asks the metadata leader before each
 * use, until the job is decided. So a router can miss a change only if the change did not wait for
 * it, which happens after ROUTER_SILENCE_MS without a heartbeat.
 *
 * The lease covers that case. It runs from the sending of a heartbeat that a confirmed leader has
 * answered, is shorter than that silence, and needs the revision that the answer named. With
 * raft.quorum_reads it never holds, and always counts as having run out.
 *
 * Thread rule: the node's loop.
 */
#ifndef ROUTER_SCHEMA_CATALOG_LEASE_H
#define ROUTER_SCHEMA_CATALOG_LEASE_H

#include "router/env.h"

/* False before cluster version 5, when other routers may announce nothing. */
bool catalog_lease_is_possible(const struct router *r);
/* Whether no change can have been made without waiting for this router to see it. */
bool catalog_lease_holds(const struct router *r);
/* Afterwards the router's catalog has every locked or announced change that was committed before
 * the call, or shows its lock. It asks the metadata leader only if the lease does not hold. */
struct status *catalog_lease_renew(struct fiber *f, struct router *r) STATUS_MUST_CHECK;
/* How often the lease has run out. While this stays the same, nobody takes the router for dead. */
uint64_t catalog_lease_gaps(const struct router *r);

#endif
