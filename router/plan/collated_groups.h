/*
 * Grouping under nondeterministic collations.
 *
 * The operators compare values by their types alone. So before a statement is optimized, each node
 * that groups such texts gets other columns to compare: their sort keys, or values of TYPE_COLLATED
 * if the text has to come out of the node again (sql/collator.h).
 */
#ifndef ROUTER_PLAN_COLLATED_GROUPS_H
#define ROUTER_PLAN_COLLATED_GROUPS_H

#include "analyze/analyze.h"

/* Rewrites GROUP BY, DISTINCT, windows and set operations in place. */
struct status *collate_groups(struct analyzer *z) STATUS_MUST_CHECK;

#endif
