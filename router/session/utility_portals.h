/*
 * Portals of statements without a plan, such as COMMIT, SHOW, FETCH and EXECUTE.
 *
 * Such a statement runs to its end at the first Execute, as in PostgreSQL. The rows beyond the row limit
 * wait in the portal's spool for further Executes.
 */
#ifndef ROUTER_SESSION_UTILITY_PORTALS_H
#define ROUTER_SESSION_UTILITY_PORTALS_H

#include "router/session.h"

/* As session_execute(). The statement may close and free its portal. */
struct status *utility_portal_execute(struct fiber *f, struct portal *p, int64_t max_rows,
                                      struct sink *sink, bool *out_suspended) STATUS_MUST_CHECK;

#endif
