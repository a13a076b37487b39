/* What a second run of a statement or a transaction may do: see the lists in declared.c. */
#ifndef ROUTER_SESSION_RETRY_DECLARED_H
#define ROUTER_SESSION_RETRY_DECLARED_H

#include "router/parse.h"

struct session;

/* Before a built-in function that needs the session is called, and before a statement runs.
 * Both return a conflict if a replay has come to something that may run only once. */
struct status *declared_function(struct session *s, const char *name) STATUS_MUST_CHECK;
struct status *declared_statement(struct session *s, const struct parsed *p,
                                  int i) STATUS_MUST_CHECK;

#endif
