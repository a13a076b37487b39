/*
 * What the hosts of one node share (replication/homes.h): the directory, the knowledge of other
 * nodes, and an inbox for each host.
 *
 * Each host sends envelopes over its own link. An envelope may arrive on any loop. The host there
 * admits it for the node, delivers the items of its own groups, and passes the others to the inbox
 * of their group's home. An item that arrives at the wrong host, because its group has just moved,
 * is dropped like a lost message.
 *
 * To other nodes the hosts are one node: they have one incarnation, and an envelope of any of them
 * counts as a beat. So that a beat does not speak for a loop that hangs, the other loops name such a
 * loop in a STILL item, and the sleeping followers of its leaders wake up.
 *
 * A loop that stalls holds back the envelopes that it reads for the others. For a limited time, they
 * therefore do not take the silence of a peer for its failure.
 *
 * Thread rule: each function runs on the loop of the host that it is given.
 */
#ifndef REPLICATION_SIBLINGS_H
#define REPLICATION_SIBLINGS_H

#include "replication/homes.h"
#include "wire.h"

struct directory;
struct peer;
struct siblings;

/* What all hosts know of another node. */
struct shared_peer {
    _Atomic uint64_t heard_ns, sent_ns; /* the last envelope of any host */
    _Atomic uint64_t incarnation;
};

/* Reads the homes from the log store. */
struct status *siblings_load(struct store *log, struct siblings **out) STATUS_MUST_CHECK;
/* After all hosts have left. */
void siblings_destroy(struct siblings *all);
void siblings_join(struct siblings *all, struct group_host *h);
/* Nothing is passed to this host any more. */
void siblings_leave(struct group_host *h);

struct directory *siblings_directory(const struct group_host *h);
/* Valid as long as the host. */
struct shared_peer *siblings_peer(struct group_host *h, uint64_t node_id);
/* The next leftover record of this host's store that was there at the start; false: there is none. */
bool siblings_take_leftover(struct group_host *h, uint64_t *out_group_id, struct buf *out_ranges);

/* Passes on and skips the next items of the envelope, up to one that this host has to read. */
void siblings_pass_on(struct group_host *h, uint64_t from_node, struct wire_reader *envelope);
/* At the end of each tick: takes over what other hosts have heard, names the loops that stand
 * still, and adds the sizes of the other hosts' logs to those of this one. */
void siblings_tick(struct group_host *h);

enum { STALL_EXCUSED_TIMEOUTS = 3 }; /* After so many election timeouts, a loop is taken to hang. */
/* Whether another loop of this node is stalling, or has not yet caught up after a stall. */
bool siblings_are_late(const struct group_host *h);

#endif
