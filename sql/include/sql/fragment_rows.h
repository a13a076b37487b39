/* The first steps of a fragment (sql/fragment.h): from stored rows to those that pass. */
#ifndef SQL_FRAGMENT_ROWS_H
#define SQL_FRAGMENT_ROWS_H

#include "sql/fragment.h"

/* Tells which of b->nrows stored rows pass the filter and the sieves, and sets their values in the
 * first fr->ncolumns columns of b. Those of other rows stay undefined. Values borrow from the rows:
 * nothing in ctx->arena is needed afterwards. */
struct status *fragment_select(struct eval_ctx *ctx, const struct fragment *fr,
                               const struct slice *rows, struct batch *b, int *out_sel,
                               int *out_n) STATUS_MUST_CHECK;

/* Appends the rows to *io_all (NULL: none yet), with copies of their bytes. */
void batch_append(struct arena *a, struct batch **io_all, const struct batch *rows);
/* The rows of both, whose bytes it borrows. */
struct batch *batch_concat(struct arena *a, const struct batch *x, const struct batch *y);
/* Takes up to n rows off the front of *io_rest, which is NULL when none are left. Copies nothing. */
struct batch *batch_take(struct batch **io_rest, int n);
/* About what the rows take in a reply. */
size_t batch_reply_bytes(const struct batch *b);

#endif
