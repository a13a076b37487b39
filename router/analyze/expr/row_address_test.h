/*
 * Operators on ctid (row_address.h). A comparison with addresses tests the address of each row. It is
 * given further terms about the key, which follow from that test and let the primary index find the rows.
 */
#ifndef ROUTER_ANALYZE_ROW_ADDRESS_TEST_H
#define ROUTER_ANALYZE_ROW_ADDRESS_TEST_H

#include "analyze/query.h"

/* These leave *out NULL where the operator is to be applied to the keys. */
struct status *ctid_op(struct analyzer *z, const char *op, struct expr *left, struct expr *right,
                       int location, struct expr **out) STATUS_MUST_CHECK;
struct status *ctid_any(struct analyzer *z, const char *op, struct expr *left, struct expr *array,
                        bool is_all, int location, struct expr **out) STATUS_MUST_CHECK;
/* args[0] [NOT] IN (args[1], ...) */
struct status *ctid_in(struct analyzer *z, int n, struct expr **args, bool negate, int location,
                       struct expr **out) STATUS_MUST_CHECK;

/* Whether the condition looks for addresses whose keys the session may not know. */
bool ctid_may_scan(const struct expr *cond);

#endif
