/*
 * Compares the rows of a shard's replicas at one log index. Any node can coordinate such a check.
 *
 *   1. PREPARE: each replica is told to expect a marker with the check's id in its log.
 *   2. MARK: the leader appends the marker. A replica that applies it takes a snapshot of its store,
 *      and computes checksums of the shard's keys in the background (shard/storage/checksum.c).
 *   3. COLLECT: the coordinator asks for the checksums and compares them.
 *   4. CONFIRM: if all are equal, each replica that is no witness becomes one.
 *
 * Garbage collection goes through the log like any other write, so healthy replicas are equal byte
 * for byte at the marker.
 *
 * A snapshot copies the leader's wrong rows too, so it proves nothing that the two agree. A replica is
 * a *witness* if it has got its rows only from the log, since the shard was empty or since a check
 * found all replicas equal. Its store says so ('I' in shard/storage/state.h).
 *
 * If more than half of the voters agree, and two witnesses with them, each replica that differs has
 * *diverged*. The coordinator records that in the metadata, and all else follows from the record: the
 * replica's node stops it and keeps a copy (shard/storage/quarantine.c), and the scheduler replaces it
 * (metadata/scheduler/place.c). Any other difference gets a record with the replica id 0. That is
 * reported, and keeps balancing and merges from moving the replicas, since any of them may be the right one.
 *
 * The shard id META_GROUP_ID stands for the metadata group (metadata/members/checksum.h). Its replicas are
 * never witnesses, so a difference is reported but not repaired.
 *
 *   diverged/<u64 shard id><u64 replica id>    Divergence
 */
#ifndef METADATA_REPLICA_CHECK_H
#define METADATA_REPLICA_CHECK_H

#include "metadata/client.h"
#include "sherd/v1/repair.pb-c.h"

#define META_PREFIX_DIVERGED "diverged/"

/* The kinds of keys that have a checksum each. The order is part of the wire format. */
enum checksum_part {
    CHECKSUM_ROWS,
    CHECKSUM_HISTORY,
    CHECKSUM_LONG_VALUES,
    CHECKSUM_TRANSACTIONS,
    CHECKSUM_PARTS,
};

/* A replica forgets a check about which nobody has asked for so long. */
#define CHECKSUM_ABANDONED_MS 60000U

/*
 * Runs one check, and returns when every replica has read its rows or has failed to answer. With
 * is_paced the replicas read slowly. The reply is in the arena. CONFLICT means that the shard has
 * changed during the check, or that a replica has forgotten the check, which should then be repeated.
 */
struct status *replica_check_run(struct fiber *f, struct meta_client *meta, uint64_t shard_id,
                                 bool is_paced, struct arena *a,
                                 Sherd__V1__CheckReplicasReply **out) STATUS_MUST_CHECK;

/* Replaces the content of `out` with the key of a record. */
void replica_diverged_key(struct buf *out, uint64_t shard_id, uint64_t replica_id);

#endif
