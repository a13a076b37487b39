/*
 * The witnesses of a node's leases, other than its own clock.
 *
 * A lease runs from the moment at which its holder asked for it, by loop_clock_ns(). A hypervisor can stop
 * that clock, so the holder also asks the guard before it relies on a lease. The guard *voids* all leases
 * that were asked for until now, and their holders renew them, when
 *
 *  1 a *notice* has come. Whoever goes on because a lease must have ended, such as a new leader, first sends
 *    one to the holder. Notices have connections of their own, the *lines*, which are idle otherwise. So one
 *    system call tells from any thread whether a notice is waiting, and no lease holds until it has been read.
 *  2 the wall clock has moved against the loop's clock, as it does when it is set right after a pause.
 *  3 the hypervisor's clock has gained on the loop's clock.
 *
 * None of this ends a promise, so a false witness costs a renewal and nothing else. A node whose clock was
 * seen to stop, by the hypervisor's clock or a peer's, relies on no lease for an hour.
 *
 * The *subject* of a lease is a Raft group's id, lease_of_sequence(), or LEASES_ALL for the rest.
 *
 * Thread rule: the loops of a node share one guard, and each calls these functions with itself.
 */
#ifndef BASE_LOOP_LEASE_GUARD_H
#define BASE_LOOP_LEASE_GUARD_H

#include "base/status.h"

#include <stdint.h>

struct loop;

constexpr uint64_t LEASES_ALL = 0; /* A notice of this subject voids every lease of its receiver. */
constexpr uint64_t LEASE_HOLDERS_ALL = 0;
constexpr unsigned LEASE_DISTRUST_MINUTES = 60;

static inline uint64_t lease_of_sequence(uint64_t id)
{
    return id | (UINT64_C(1) << 63U);
}

/* ---- for holders ---- */

/* A lease that was asked for before the returned time is void. The witnesses have been consulted since the
 * loop last took any input, so after the arrival of the request: fibers that run in a row share that cost. */
uint64_t lease_guard_check(struct loop *l, uint64_t subject);
/* For a fiber that has taken input from another thread by itself, such as a timestamp. */
void lease_guard_note_input(struct loop *l);
/* Whether the node has to behave as with raft.quorum_reads. Call lease_guard_check() first. */
bool lease_guard_distrusts_clock(struct loop *l);

/* ---- for those who wait for the end of a lease ---- */

/* Opens the line to that node ahead of need, because a paused node cannot accept it. Call it regularly. */
void lease_guard_prepare(struct loop *l, uint64_t node_id);
/* Sends a notice in this turn, to a node or to LEASE_HOLDERS_ALL. It is lost if there is no line. */
void lease_guard_tell(struct loop *l, uint64_t node_id, uint64_t subject);

/* ---- for witnesses ---- */

void lease_guard_void(struct loop *l, uint64_t subject);
void lease_guard_clock_has_stopped(struct loop *l);
/* Witnesses 2 and 3. Call it before the first lease, and then regularly, so that drift does not add up. */
void lease_guard_compare_clocks(struct loop *l);

/* Before the node has further loops. `read` runs on any of them, and returns false if it fails. */
void lease_guard_use_hypervisor(struct loop *l, bool (*read)(void *ctx, int64_t *out_us),
                                void *ctx);
/* Uses the PTP clock of KVM, Hyper-V or VMware if the machine has one, and logs what it has found. */
void lease_guard_find_hypervisor(struct loop *l);

/* ---- for the transport ---- */

struct lease_courier {
    void (*prepare)(void *ctx, uint64_t node_id); /* may be NULL */
    void (*tell)(void *ctx, uint64_t node_id, uint64_t subject);
    void *ctx;
};

/* For this loop only. A zeroed courier sends nothing. */
void lease_guard_use_courier(struct loop *l, struct lease_courier courier);
/* The socket of an incoming line. It must be removed before it is closed. */
struct status *lease_guard_add_line(struct loop *l, int fd) STATUS_MUST_CHECK;
void lease_guard_remove_line(struct loop *l, int fd);
/* These enclose the time from before a line is read until its notices have gone to lease_guard_void(). */
void lease_guard_read_begins(struct loop *l);
void lease_guard_read_ends(struct loop *l);

#endif
