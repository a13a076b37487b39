/* Built-in functions that run queries: those that a query defines (sql/func_query.h), and
 * query_to_xml() with its kin. */
#ifndef ROUTER_SESSION_QUERY_FUNCTIONS_H
#define ROUTER_SESSION_QUERY_FUNCTIONS_H

#include "session/session_internal.h"

bool is_query_function(const struct func_def *func);
struct status *query_function(struct session *s, const struct func_def *func,
                              const struct datum *args, struct arena *a,
                              struct datum *out) STATUS_MUST_CHECK;

#endif
