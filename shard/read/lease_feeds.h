/*
 * A *feed* is the sequence of updates that a leader sends to one holder of read leases: grants, revocations,
 * invalidations and their releases. They travel in numbered batches, of which one is under way at a time.
 * No batch is sent twice, so the holder may take the first one for the beginning.
 *
 * Invariant: a feed ends only when its holder cannot read under it any more. After a batch has failed, the feed takes
 * no updates and is not renewed, so whoever waits for the holder waits for the end of the lease.
 */
#ifndef SHARD_READ_LEASE_FEEDS_H
#define SHARD_READ_LEASE_FEEDS_H

#include "leases.h"

constexpr unsigned FEEDS_ALL = (1U << (unsigned)GROUP_REPLICAS_MAX) - 1;

struct lease_feed { /* It belongs to one node, also while no feed runs. */
    struct replica *replica;
    uint64_t node_id, asked_ns;
    uint64_t shunned_until_ns; /* The node has answered late, so writers shall not depend on it. */
    uint64_t id;               /* 0: no feed runs. */
    uint64_t until_ns;         /* The lease ends then. */
    uint64_t told, heard;    /* The number of its last update; it knows of all up to that number. */
    uint64_t batch, sent_ns; /* the last one */
    struct arena *arena;     /* of the queue */
    Sherd__V1__LeaseUpdate **queue;
    size_t queued;
    uint64_t queued_from; /* the number of its first update */
    bool is_urgent;       /* A commit waits for the queue. */
    bool is_sending, has_failed;
    bool has_answered;    /* Unless a batch is under way: the last one was answered. */
    struct fiber *sender; /* during its call */
    struct timer flush, expiry;
};

struct lease_feeds {
    struct lease_feed at[GROUP_REPLICAS_MAX];
    uint64_t told; /* numbers the updates of all feeds */
    struct cond heard;
};

struct lease_feeds *feeds_create(struct replica *r);
/* When the leader serves no more. Returns the time at which the last lease ends. */
uint64_t feeds_abandon(struct lease_feeds *all);
/* The place of a node that has just asked, or NULL if none is free. */
struct lease_feed *feeds_place_of(struct lease_feeds *all, uint64_t node_id);

/* Begins a feed unless one runs, and extends its lease if the holder answers promptly. Returns how long the lease
 * runs from now, which is at most `duration_ns`. */
uint64_t feed_renew(struct lease_feed *h, uint64_t duration_ns);
/* Queues an update, which the caller completes in this turn with memory of h->arena. */
Sherd__V1__LeaseUpdate *feed_tell(struct lease_feed *h, Sherd__V1__LeaseUpdateKind kind);
static inline bool feed_has_heard(const struct lease_feed *h, uint64_t number)
{
    return h->id == 0 || h->heard >= number || h->heard >= h->told;
}
/* Until each of these feeds has ended, or its holder knows of the updates up to that number. `which` has a bit
 * for each place. */
struct status *feeds_await(struct fiber *f, struct lease_feeds *all, unsigned which,
                           uint64_t number) STATUS_MUST_CHECK;

/* How long a table must go unwritten before it counts as quiet. */
static inline uint64_t leases_quiet_ns(const struct replica *r)
{
    enum { QUIET_MS = 2000 };
    uint32_t ms = r->server->o.lease_quiet_ms;
    return ms_to_ns(ms != 0 ? ms : QUIET_MS);
}

#endif
