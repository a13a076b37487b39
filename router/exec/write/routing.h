/*
 * Writes to a partitioned table (plan/partition.h) or a family (plan/inherit.h). A statement
 * computes rows in the layout of the table that it names; here they find their leaves and are put into
 * the layouts of those. All leaves share the statement's one writer, so its phases hold across them.
 */
#ifndef ROUTER_EXEC_ROUTING_H
#define ROUTER_EXEC_ROUTING_H

#include "catalog/partition.h"
#include "writer.h"

/* Those rows of a batch that one leaf stores, in the layout of the leaf. */
struct leaf_rows {
    const struct table_write *t;
    struct batch *rows;
};

struct row_place {
    int leaf; /* index into routed_rows.leaves */
    int row;  /* in the batch of that leaf */
};

struct routed_rows {
    int nleaves;
    struct leaf_rows *leaves;
    struct row_place *places; /* by row of the whole batch */
};

/* Finds the leaf of each new row, and fills in tableoid and the hidden key. 23514 if there is none. */
struct status *rows_route(struct run *r, const struct table_write *t, struct arena *a,
                          struct batch *rows, struct routed_rows *out) STATUS_MUST_CHECK;
/* Copies the generated columns that the leaves have computed back into the whole batch. */
void rows_take_generated(const struct table_write *t, const struct routed_rows *routed,
                         struct batch *rows);

/* A row of one leaf in the layout of another. */
struct datum *row_in_leaf(const struct table_write *t, struct arena *a, struct stored_row row,
                          const struct table_write *leaf);
/* A row of t in the layout of one of its leaves; the row itself where t is not partitioned. */
struct datum *row_for_leaf(const struct table_write *t, struct arena *a, struct datum *row,
                           const struct table_write *leaf);
/* Of a row that was read or completed. Where t is not partitioned, t and the row themselves. */
struct status *row_stored(struct run *r, const struct table_write *t, struct arena *a,
                          struct datum *row, struct stored_row *out) STATUS_MUST_CHECK;
/* The way back. */
struct datum *row_of_stored(const struct table_write *t, struct arena *a, struct stored_row row);
/* Appends the key that it is stored under. */
struct status *row_key(const struct table_write *t, struct arena *a, const struct datum *row,
                       struct buf *out) STATUS_MUST_CHECK;

/* Within each phase, brings the operations of a leaf together: a request is about one table. */
struct status *writer_group(struct writer *w) STATUS_MUST_CHECK;

#endif
