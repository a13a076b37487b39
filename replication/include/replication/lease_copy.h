/* A copy of a leader's lease that other threads can read. */
#ifndef REPLICATION_LEASE_COPY_H
#define REPLICATION_LEASE_COPY_H

#include <stdint.h>

struct group;

/*
 * Stores atomically in *until_ns the time of loop_clock_ns() before which the lease holds, or 0 if
 * there is none. The group keeps the pointer, and stores 0 there before it hands its leadership to
 * another replica. It does not extend the copy: call this again for that. The pointer must stay
 * valid until the group is closed.
 */
void group_lease_copy(struct group *g, uint64_t *until_ns);

#endif
