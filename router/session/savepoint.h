/* Savepoints of a session's transaction, for SAVEPOINT and for blocks with EXCEPTION. They are
 * counted from 0, the oldest. */
#ifndef ROUTER_SESSION_SAVEPOINT_H
#define ROUTER_SESSION_SAVEPOINT_H

#include "router/session.h"

struct status *savepoint_take(struct session *s, const char *name) STATUS_MUST_CHECK;
/* Undoes all that came after it; it stays. */
struct status *savepoint_return(struct fiber *f, struct session *s, int at) STATUS_MUST_CHECK;
void savepoints_drop(struct session *s, int keep);

#endif
