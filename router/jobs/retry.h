/* Which errors background work outlasts, and how long it pauses before it tries again. */
#ifndef ROUTER_JOBS_RETRY_H
#define ROUTER_JOBS_RETRY_H

#include "base/fiber.h"

struct router;

/* Whether the error comes from the state of the cluster, such as an election or a conflict, and will
 * pass. The failed step may have taken effect, so only a step that can be repeated may be retried.
 * NULL is not transient. */
bool error_is_transient(const struct status *st);

/* A series of failures. It is zeroed at the start and after each success. */
struct retry {
    uint64_t since_ns; /* the time of the first failure */
};

/* Counts a failure, and returns for how long the series has lasted. */
uint64_t retry_elapsed_ms(struct fiber *f, struct retry *x);
/* Pauses for as long as the series has lasted, but for 10 ms at least and for a second at most. */
struct status *retry_pause(struct fiber *f, struct retry *x) STATUS_MUST_CHECK;
/* If *io is transient and the router is not closing, frees it, pauses and returns true. Otherwise *io
 * is the final result. */
bool retry_transient(struct fiber *f, const struct router *r, struct retry *x, struct status **io);

#endif
