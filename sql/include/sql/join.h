/* What can be said to an op_join() of sql/operator.h before its first batch. */
#ifndef SQL_JOIN_H
#define SQL_JOIN_H

#include "sql/operator_impl.h"

/* The left side is kept in memory and the right one streams past it. Only the order of the rows
 * changes. */
void op_join_keep_left(struct op *join);

/* Called with the rows of the kept side, if all are in memory, before any of the other side is asked
 * for. They live as long as the join. */
typedef void (*join_watcher)(void *ctx, struct row *const *rows, size_t n);
void op_join_watch(struct op *join, join_watcher fn, void *ctx);

/* Reads the kept side. Tells whether the result will have the order of the left rows, which holds if
 * the right side is kept and fits into memory. Not for RIGHT and FULL. */
struct status *op_join_load(struct fiber *f, struct op *join, bool *out_is_in_order) STATUS_MUST_CHECK;

/* An op_join() whose left rows have their number as a further column. */
struct op *op_join_numbered(struct arena *a, struct eval_ctx *ctx, enum join_kind kind,
                            struct op *left, struct op *right, int nkeys, const int *left_keys,
                            const int *right_keys, struct expr *residual);
/* The rows of such a join in the order of that column, and without it. They are sorted only if the
 * join itself does not keep the order. */
struct op *op_join_in_order(struct arena *a, struct op *join, int number_column);

/* Whether rows of that side that find no partner show in the result. */
static inline bool join_gives_unmatched(enum join_kind kind, bool is_left)
{
    return kind == JOIN_FULL ||
           (is_left ? kind == JOIN_LEFT || kind == JOIN_ANTI : kind == JOIN_RIGHT);
}

/* Else the result has only the left side's columns. */
static inline bool join_gives_pairs(enum join_kind kind)
{
    return kind != JOIN_SEMI && kind != JOIN_ANTI;
}

#endif
