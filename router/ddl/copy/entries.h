/* What a stored row becomes under a table's descriptor: its key, and its entries in all indexes. */
#ifndef ROUTER_DDL_COPY_ENTRIES_H
#define ROUTER_DDL_COPY_ENTRIES_H

#include "ddl/rows.h"

struct index_entry {
    struct slice key, value;
    const Sherd__V1__IndexDesc *index;
};

struct entries {
    const Sherd__V1__TableDesc *t;
    struct row_column *layout; /* that rows are decoded by; at first the table's own */
    /* Of the last row, until the next entries_decode(): */
    struct arena *a;
    struct datum *row;
    struct slice key;      /* in the primary index */
    struct index_entry *v; /* in the other indexes */
    int n, cap;
    /* Private: */
    int *ordinals;
    struct index_rows *expressions;
    struct buf scratch;
};

/* Lives as long as the arena. */
struct status *entries_open(struct ddl *d, struct arena *a, const Sherd__V1__TableDesc *t,
                            struct entries **out) STATUS_MUST_CHECK;
struct status *entries_decode(struct entries *e, struct slice stored) STATUS_MUST_CHECK;
/* Of e->row. */
struct status *entries_make(struct entries *e) STATUS_MUST_CHECK;

#endif
