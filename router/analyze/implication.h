/* Proves that conditions imply another one, for partial indexes and partition bounds. */
#ifndef ROUTER_ANALYZE_IMPLICATION_H
#define ROUTER_ANALYZE_IMPLICATION_H

#include "sql/expr.h"

/* Whether rows for which all of the conditions are true must fulfil `wanted` (NULL: nothing). All
 * over the same columns. *out_may (may be NULL): another value of a parameter might prove it. */
bool conditions_imply(int n, struct expr *const *conds, const struct expr *wanted, bool *out_may);
/* The same but for parameters in `e` that stand where `pattern` has a constant. */
bool expr_fits(const struct expr *e, const struct expr *pattern);

#endif
