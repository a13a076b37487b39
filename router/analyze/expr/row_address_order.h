/* A ctid sorts by its key. Once it has become an address, it is a hash, whose order would mislead. */
#ifndef ROUTER_ANALYZE_ROW_ADDRESS_ORDER_H
#define ROUTER_ANALYZE_ROW_ADDRESS_ORDER_H

#include "analyze/query.h"

/* For a value that is sorted, or compared by its order. If it can hold a tid, the result fails when that
 * is an address. Any other value is returned as it is. */
struct expr *ctid_ordered(struct analyzer *z, struct expr *e);
/* The same for an argument, if the function or its operator compares by order. */
struct expr *ctid_ordered_argument(struct analyzer *z, struct expr *e, const struct func_def *f);
/* The same for an aggregate's sort key, as a condition that is true. NULL if none is needed. */
struct expr *ctid_order_test(struct analyzer *z, struct expr *key);
/* After the analysis of a stored query. Refuses it at once if it reads a ctid and sorts tids. */
struct status *ctid_check_definition(const struct analyzer *z) STATUS_MUST_CHECK;
struct status *ctid_refuse_order() STATUS_MUST_CHECK;

#endif
