/*
 * The query of REFRESH MATERIALIZED VIEW runs as the view's owner, but in the session of whoever asks,
 * who may have more privileges. So its functions must leave nothing in the session that could run, or
 * change what a name means, after the statement: no temporary object, prepared statement, held cursor,
 * deferred trigger or setting. PostgreSQL calls this a security-restricted operation.
 */
#ifndef ROUTER_SESSION_RESTRICTED_H
#define ROUTER_SESSION_RESTRICTED_H

#include "session/session_internal.h"

static inline bool session_is_restricted(const struct session *s)
{
    return authority_switch(s->identity.authority) == SWITCH_RESTRICTED;
}

/* 42501 if such code may not run the statement. */
struct status *restricted_check_statement(const struct parsed *p, int i) STATUS_MUST_CHECK;
/* The error for such code that has queued a deferred trigger. */
struct status *restricted_deferred_trigger(void) STATUS_MUST_CHECK;

#endif
