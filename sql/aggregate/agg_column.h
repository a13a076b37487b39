/* Counts, sums and averages that take a column at a time. agg.c has the rest of them. */
#ifndef SQL_AGG_COLUMN_H
#define SQL_AGG_COLUMN_H

#include "sql/expr.h"
#include "sql/numeric.h"

struct int_sum {
    __int128 sum;
    int64_t n;
};

struct num_sum {
    struct numeric_acc acc;
    int64_t n;
};

/* As ops->add() of values[k] to states[k], in order. For aggregates of one argument, or of none with
 * values NULL. */
struct status *agg_add_column(struct arena *a, const struct agg_ops *ops, void *const *states,
                              type_oid type, const struct datum *values, int n) STATUS_MUST_CHECK;

#endif
