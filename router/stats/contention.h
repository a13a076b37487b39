/* The statements that wait for reservations or cause serialization failures, for a view and the console. */
#ifndef ROUTER_STATS_CONTENTION_H
#define ROUTER_STATS_CONTENTION_H

#include "sherd/v1/observe.pb-c.h"

#include <stddef.h>

/* Sums the entries by shape, role and database, in place, and leaves out the sums without waits and
 * failures. The worst come first. Returns how many are left. */
size_t contention_sum(Sherd__V1__StatementUsage *v, size_t count);
/* What a user can do about the statement, in whole sentences. */
const char *contention_remedy(const Sherd__V1__StatementUsage *sum);

#endif
