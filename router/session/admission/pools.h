/* Changes of sherd.max_active_statements, for the statements that are in the queue already. */
#ifndef ROUTER_SESSION_ADMISSION_POOLS_H
#define ROUTER_SESSION_ADMISSION_POOLS_H

#include "admission.h"

/* Returns the maximum of a pool, or 0 if it has none any more. It runs under the queue's mutex. */
typedef uint32_t (*pool_most_fn)(void *ctx, uint32_t role, uint32_t database);

/* Gives each pool in use its current maximum, and admits the waiters for which that makes room. */
void admission_renew_pools(struct admission *q, pool_most_fn most_of, void *ctx);

#endif
