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

/* In PostgreSQL an update gives a row a new ctid, and so takes it out of a write by the old one. This
 * looks at the WHERE of an UPDATE or DELETE, which may be NULL. It has the session warn if that relies on
 * addresses alone, and returns the rows that WHERE is to filter. */
struct rel *ctid_guard_change(struct analyzer *z, const struct rel *target, struct expr *where,
                              struct rel *rows);
/* The same warning for the ON of a MERGE, whose WHEN clauses may look at the row too. */
void ctid_guard_merge(struct analyzer *z, const struct rel *target, struct expr *on,
                      const struct dml *d);

/* Whether the condition looks for addresses whose keys the session may not know. */
bool ctid_may_scan(const struct expr *cond);

#endif
