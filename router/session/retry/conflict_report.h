/* What a client is told about a serialization failure, and what the router learns from it. */
#ifndef ROUTER_SESSION_CONFLICT_REPORT_H
#define ROUTER_SESSION_CONFLICT_REPORT_H

#include "base/status.h"

struct session;

/* Forgets the conflicts so far. A client's statement begins. */
void conflict_forget(struct session *s);
/* The same when the statement runs again. The conflict is counted for its table. */
void conflict_resolved(struct session *s);
/* Takes the error with which a client's statement ends, or NULL, and returns it. If it is a 40001 that
 * another transaction has caused, it then names the table, the key, that transaction and remedies. */
struct status *conflict_report(struct session *s, struct status *st) STATUS_MUST_CHECK;

#endif
