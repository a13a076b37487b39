/*
 * How often a sub-select or a WITH query runs if it calls a volatile function or locks rows.
 *
 * PostgreSQL runs it once for each row of the outer queries whose values it uses, and once in all if
 * it uses none. Whatever runs again in between *shares* that result: an inner sub-select, the right
 * side of a lateral join, or a step of a recursion. The executor keeps the result, and notices when
 * the outer row changes (exec/read/bindings.h).
 */
#ifndef ROUTER_PLAN_SHARED_RESULTS_H
#define ROUTER_PLAN_SHARED_RESULTS_H

#include "analyze/query.h"

/* Call it between the analysis and the rewrites. It sets `may_differ` and `reads_work` of each
 * sub-select. Such a WITH query is materialized, unless its only reader runs exactly as often as the
 * query itself should. */
struct status *shared_results_decide(struct query *q) STATUS_MUST_CHECK;

#endif
