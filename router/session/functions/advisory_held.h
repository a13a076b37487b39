/* What a front end tells its client about the session's advisory locks (advisory.h). */
#ifndef ROUTER_SESSION_FUNCTIONS_ADVISORY_HELD_H
#define ROUTER_SESSION_FUNCTIONS_ADVISORY_HELD_H

#include <stdbool.h>

struct session;

/* Whether the client must assume that the session holds session-level locks. was_held is the last
 * answer: a session that was ended may have lost its locks, which is not an unlock. */
bool advisory_is_held(const struct session *s, bool was_held);

#endif
