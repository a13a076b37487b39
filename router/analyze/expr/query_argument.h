/* Functions that take the text of a query: ts_stat() and ts_rewrite(). */
#ifndef ROUTER_ANALYZE_QUERY_ARGUMENT_H
#define ROUTER_ANALYZE_QUERY_ARGUMENT_H

#include "analyze/analyze.h"

/* Puts an array of the query's rows in the place of its text; nothing for other functions. */
struct status *query_argument(struct analyzer *z, struct scope *sc, const struct func_def *f,
                              struct expr **args) STATUS_MUST_CHECK;

#endif
