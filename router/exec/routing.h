/*
 * Writes to a partitioned table (plan/partition.h) or a family (plan/inherit.h). A statement
 * computes rows in the layout of the table that it names; here they find their leaves, are checked by
 * them, and become their key operations. All leaves share the statement's one writer, so its phases
 * hold across them.
 */
#ifndef ROUTER_EXEC_ROUTING_H
#define ROUTER_EXEC_ROUTING_H

#include "exec.h"
#include "catalog/partition.h"

/* The leaves' part of rows_complete(): fills tableoid, the hidden key and generated columns. */
struct status *rows_route(struct run *r, const struct table_write *t, struct arena *a,
                          struct batch *rows) STATUS_MUST_CHECK;

/* A row as the table has it that stores it. */
struct stored_row {
    const struct table_write *t;
    struct datum *values;
};
/* Of a row that was read or completed. Where t is not partitioned, t and the row themselves. */
struct status *row_stored(struct run *r, const struct table_write *t, struct arena *a,
                          struct datum *row, struct stored_row *out) STATUS_MUST_CHECK;
/* The way back. */
struct datum *row_of_stored(const struct table_write *t, struct arena *a, struct stored_row row);
/* Appends the key that it is stored under. */
struct status *row_key(const struct table_write *t, struct arena *a, const struct datum *row,
                       struct buf *out) STATUS_MUST_CHECK;

/* write_insert() (old is NULL), write_delete() (new_row is NULL) and write_update(). */
struct status *write_routed(struct writer *w, struct datum *old,
                            struct datum *new_row) STATUS_MUST_CHECK;
/* Within each phase, brings the operations of a leaf together: a request is about one table. */
struct status *writer_group(struct writer *w) STATUS_MUST_CHECK;

#endif
