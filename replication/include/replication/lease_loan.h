/* A leader's promise to others that no other replica will lead for a while. Read leases rest on it. */
#ifndef REPLICATION_LEASE_LOAN_H
#define REPLICATION_LEASE_LOAN_H

#include <stdint.h>

struct group;

/* Returns for how many nanoseconds from now no other leader can be elected, or 0. The group keeps
 * that promise by delaying a transfer of its leadership, and its own vote after it has stepped down. */
uint64_t group_lend_lease(struct group *g);
/* When the last of these promises ends, by loop_clock_ns(). */
uint64_t group_lent_until_ns(const struct group *g);

#endif
