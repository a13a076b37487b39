/*
 * The rows of a table whose hidden key differs from the column that becomes its primary key (adopt_key.c).
 * The schema change's own transaction moves them, so a rollback puts them back.
 */
#ifndef ROUTER_DDL_TABLE_MISPLACED_ROWS_H
#define ROUTER_DDL_TABLE_MISPLACED_ROWS_H

#include "ddl/ddl.h"

struct misplaced {
    uint64_t seen, count; /* of all rows, and of the misplaced ones */
    uint64_t seen_at_last;
    struct misplaced_range { /* of hidden keys; it may also have rows that are in place */
        int64_t first, last;
    } *v;
    int n, cap;
};

/* For each row, in the order of the hidden keys. */
struct status *misplaced_count(struct arena *a, struct misplaced *m, int64_t hidden_key,
                               bool is_in_place) STATUS_MUST_CHECK;
/* False if the table is better rewritten. is_complete: no further row is in place. */
bool misplaced_can_move(const struct misplaced *m, const Sherd__V1__TableDesc *t, bool is_complete);
/* The table is locked and unchanged since the count, and the transaction has put `fresh`. */
struct status *misplaced_move(struct ddl *d, const struct misplaced *m,
                              const Sherd__V1__TableDesc *old,
                              const Sherd__V1__TableDesc *fresh) STATUS_MUST_CHECK;

#endif
