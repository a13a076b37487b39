/* What ties a session to its node or to its loop: the conditions of declared_state.h. */
#ifndef ROUTER_SESSION_TIES_H
#define ROUTER_SESSION_TIES_H

#include "session_internal.h"

/* X1: whether it has state that cannot pass between a home and a guest. `own` is the portal of the
 * statement that is to be forwarded, or NULL. */
bool session_is_tied_to_node(struct session *s, const struct portal *own);
bool session_is_tied_to_loop(const struct session *s);

#endif
