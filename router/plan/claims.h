/*
 * A *claim* is a query with SKIP LOCKED. It validates only what it has read for the rows that it
 * returns (docs/internals/protocol.md, R6).
 *
 * A scan with LOCK_SKIP records no span, whether it locks or not. Where a P_LOCK node locks the rows,
 * the scans below it are of that kind and only find *candidates*. For each row that the node claims,
 * it then reads again, with validation, whatever made the row a candidate:
 *
 *   - the row itself, and the rows that inner joins have added to it, by their primary keys
 *   - the correlated subqueries of WHERE, of which the search for candidates runs a copy
 *
 * All other reads are ordinary ones, such as those of outer joins, functions and other subqueries.
 */
#ifndef ROUTER_PLAN_CLAIMS_H
#define ROUTER_PLAN_CLAIMS_H

#include "pnode.h"

/* Replaces the filter's conditions that have correlated subqueries by copies that only find
 * candidates. Returns the conjunction of the originals, or NULL if there are none. */
struct expr *claims_copy_tests(struct planner *p, struct rel *filter);
/* Whether the rows of r come from a claim below it. */
bool claims_are_below(const struct rel *r);
bool query_has_claims(const struct query *q);
/* Marks the REL_LOCK of each sub-select for whose missing rows an outer join returns NULLs. Such a
 * claim is validated in full. One with a LIMIT is not, because the workers of a queue would then run
 * one after another. */
struct status *claims_find_nullable(struct query *q) STATUS_MUST_CHECK;

#endif
