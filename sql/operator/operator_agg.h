/*
 * Aggregates that see their rows in an order: ORDER BY in the call, WITHIN GROUP, and DISTINCT where
 * the order shows. Private to operator_agg.c and operator_agg_order.c.
 */
#ifndef SQL_OPERATOR_AGG_H
#define SQL_OPERATOR_AGG_H

#include "sql/row_list.h"

/* What is the same for all groups. */
struct agg_sorter {
    const struct agg_call *call;
    int nkeys;
    struct sort_key *keys; /* over the kept columns: arguments, then ORDER BY's */
    bool merges;           /* the rows are partial states */
    /* Rows that came when there was no more room, each with the number of its group behind it: */
    struct op *late; /* by group, then by the keys; or NULL */
    struct batch *batch;
    int at;
};

/* The rows of one group. */
struct agg_rows {
    struct row *first;
    int64_t n;
};

/* NULL: the order makes no difference. */
struct agg_sorter *agg_sorter(struct arena *a, const struct agg_call *call);
/* Whether the result is made of all rows, in their order, and so the state grows with them. */
bool agg_gathers(const struct agg_call *call);
/* False for NULL in percentiles and modes, which are those of values. */
bool agg_sorter_takes(const struct agg_sorter *s, const struct batch *args, int r);
struct status *agg_rows_add(struct arena *store, struct agg_rows *l, const struct batch *args,
                            int r) STATUS_MUST_CHECK;
/* Once the input has ended. Groups are then finished in the order of their numbers. */
void agg_sorter_read_late(struct arena *a, struct agg_sorter *s, struct tape *late);

struct agg_group {
    int64_t number;
    struct agg_rows rows;
    const struct row_table *seen; /* of a DISTINCT aggregate, instead of `rows` */
    void *state;
    const struct datum *direct; /* the values in front of WITHIN GROUP */
};
/* Sorts the rows and gives them to the aggregate. The state grows in `a`, where the result is. */
struct status *agg_sorted_result(struct fiber *f, struct agg_sorter *s, const struct agg_group *g,
                                 struct arena *a, struct datum *out) STATUS_MUST_CHECK;

/* ordered_set.c: the ordered-set aggregates over their sorted rows. */
struct status *ordered_set(struct fiber *f, struct arena *a, const struct agg_sorter *s,
                           struct row_list *rows, const struct datum *direct,
                           struct datum *out) STATUS_MUST_CHECK;

#endif
