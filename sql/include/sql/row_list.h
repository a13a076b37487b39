/*
 * Rows that are read again, by their numbers or in order. The first are in memory; those beyond an
 * operator's share are on a tape (sql/spill.h).
 */
#ifndef SQL_ROW_LIST_H
#define SQL_ROW_LIST_H

#include "sql/spill.h"

struct row_list {
    struct spill spill;
    int64_t count;
    struct row **v; /* those in memory; the first row always is */
    int n, cap;
    struct tape *tape; /* the others; or NULL */
};

/* Where somebody reads. Zeroed, it is ready for any one list. */
struct row_cursor {
    struct tape_reader *reader;
    struct datum *values;
};

/* The list and its cursors end with the arena, all of which counts towards its share. */
void row_list_init(struct row_list *l, struct arena *a);
struct status *row_list_add(struct fiber *f, struct row_list *l, const struct batch *in,
                            int r) STATUS_MUST_CHECK;
/* The values of a row. Those from the tape are valid until the cursor is used again. */
struct status *row_list_get(struct fiber *f, struct row_list *l, struct row_cursor *c, int64_t at,
                            const struct datum **out) STATUS_MUST_CHECK;
/* All rows. After its end it may be asked for those that were added since. */
struct op *op_row_list(struct arena *a, struct row_list *l, int ncols, const uint32_t *types);

/* The rows of `first`, then those of next() over the rows that came last, until none come: WITH
 * RECURSIVE. is_distinct: UNION, so rows that were there before are dropped. Keeps two steps, and of
 * UNION one copy of each row. */
typedef struct status *(*op_step)(void *ctx, struct arena *a, struct row_list *rows,
                                  struct op **out);
struct op *op_recurse(struct arena *a, struct op *first, bool is_distinct, op_step next, void *ctx);

#endif
