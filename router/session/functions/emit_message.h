/* pg_logical_emit_message(): a message for the consumers of the database's change streams. */
#ifndef ROUTER_SESSION_EMIT_MESSAGE_H
#define ROUTER_SESSION_EMIT_MESSAGE_H

#include "session/session_internal.h"

/* The arguments are: transactional, prefix, content. */
struct status *emit_message(struct session *s, const struct datum *args, struct arena *a,
                            struct datum *out) STATUS_MUST_CHECK;

#endif
