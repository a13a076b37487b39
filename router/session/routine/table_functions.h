/* The functions of the extension tablefunc that run queries: crosstab() and connectby(). */
#ifndef ROUTER_SESSION_TABLE_FUNCTIONS_H
#define ROUTER_SESSION_TABLE_FUNCTIONS_H

#include "session/session_internal.h"

/* The last argument is a record of NULLs with the columns of the result. Gives an array of records. */
struct status *table_function(struct session *s, const struct func_def *func,
                              const struct datum *args, int nargs, struct arena *a,
                              struct datum *out) STATUS_MUST_CHECK;

#endif
