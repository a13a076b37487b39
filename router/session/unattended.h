/* Sessions that the server opens for work of its own. */
#ifndef ROUTER_SESSION_UNATTENDED_H
#define ROUTER_SESSION_UNATTENDED_H

#include "router/session.h"

/* As session_open(), but the role needs neither LOGIN nor CONNECT, and its connection limit and that
 * of the database do not apply. */
struct status *session_open_unattended(struct fiber *f, struct router *r,
                                       const struct session_options *o,
                                       struct session **out) STATUS_MUST_CHECK;

#endif
