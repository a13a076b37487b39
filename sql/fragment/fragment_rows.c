/* See sql/fragment_rows.h. A column is decoded when the first term of the filter needs it. */
#include "sql/fragment_rows.h"

#include "expr/kernel.h"
#include "row_walk.h"
#include "sql/sieve.h"
#include "types/value.h"

enum { WALK_ROWS_MIN = 4 }; /* fewer are decoded faster one by one */

struct selecting {
    const struct fragment *fr;
    struct row_walk *walk; /* NULL: all is decoded */
    struct batch *b;
    int *sel;
    int n;
};

static struct status *decode_rows(struct arena *a, const struct fragment *fr,
                                  const struct slice *rows, struct batch *b)
{
    struct datum *row = arena_alloc(a, sizeof(*row) * (size_t)fr->ncolumns);
    for (int r = 0; r < b->nrows; r++) {
        TRY(row_decode(rows[r], fr->row_columns, fr->nrow_columns, fr->columns, fr->ncolumns, row));
        for (int c = 0; c < fr->ncolumns; c++) {
            b->cols[c][r] = row[c];
        }
    }
    return NULL;
}

static struct status *need_column(struct selecting *s, int c)
{
    bool is_there = s->walk == NULL || c >= s->fr->ncolumns;
    return is_there ? NULL : row_walk_column(s->walk, c, s->sel, s->n, s->b->cols[c]);
}

static struct status *need_columns_of(struct selecting *s, const struct expr *e)
{
    for (int i = 0; s->walk != NULL && i < e->nargs; i++) {
        TRY(need_columns_of(s, e->args[i]));
    }
    return e->kind == EXPR_COLUMN ? need_column(s, e->index) : NULL;
}

static struct status *narrow(struct eval_ctx *ctx, struct selecting *s, const struct expr *filter)
{
    bool is_list = filter->kind == EXPR_AND;
    struct datum *values = arena_alloc(ctx->arena, sizeof(*values) * (size_t)s->n);
    for (int i = 0; i < (is_list ? filter->nargs : 1) && s->n > 0; i++) {
        const struct expr *term = is_list ? filter->args[i] : filter;
        TRY(need_columns_of(s, term));
        TRY(expr_narrow(ctx, term, s->b, values, s->sel, &s->n));
    }
    return NULL;
}

struct status *fragment_select(struct eval_ctx *ctx, const struct fragment *fr,
                               const struct slice *rows, struct batch *b, int *out_sel, int *out_n)
{
    struct selecting s = {.fr = fr, .b = b, .sel = out_sel, .n = b->nrows};
    for (int r = 0, n = s.n; r < n; r++) {
        out_sel[r] = r;
    }
    if (fr->ncolumns > 0) {
        TRY(s.n < WALK_ROWS_MIN ? decode_rows(ctx->arena, fr, rows, b)
                                : row_walk_begin(ctx->arena, fr, rows, s.n, &s.walk));
    }
    TRY(fr->filter != NULL ? narrow(ctx, &s, fr->filter) : NULL);
    for (const struct sieve *v = fr->sieves; v != NULL; v = v->next) {
        TRY(need_column(&s, v->column));
        s.n = sieve_narrow(v, b, s.sel, s.n);
    }
    for (int c = 0; s.walk != NULL && c < fr->ncolumns; c++) {
        TRY(need_column(&s, c));
    }
    *out_n = s.n;
    return NULL;
}

/* ---- results ---- */

static size_t column_bytes(const struct batch *b, int c)
{
    size_t size = 0;
    int n = value_class_has_bytes(value_class_of(b->types[c])) ? b->nrows : 0;
    for (int r = 0; r < n; r++) {
        size += b->cols[c][r].is_null ? 0 : b->cols[c][r].len;
    }
    return size;
}

size_t batch_reply_bytes(const struct batch *b)
{
    size_t size = 0;
    for (int c = 0; c < b->ncols; c++) {
        size_t bytes = column_bytes(b, c);
        size += bytes + (size_t)b->nrows * (bytes > 0 ? 4 : 8);
    }
    return size;
}

static void copy_column(struct arena *a, const struct batch *from, int c, struct datum *to)
{
    memcpy(to, from->cols[c], sizeof(*to) * (size_t)from->nrows);
    size_t size = column_bytes(from, c);
    uint8_t *bytes = size > 0 ? arena_alloc(a, size) : NULL;
    for (int r = 0; bytes != NULL && r < from->nrows; r++) {
        if (!to[r].is_null && to[r].len > 0) {
            to[r].p = memcpy(bytes, to[r].p, to[r].len);
            bytes += to[r].len;
        }
    }
}

void batch_append(struct arena *a, struct batch **io_all, const struct batch *rows)
{
    struct batch *all = *io_all;
    int have = all != NULL ? all->nrows : 0;
    if (all == NULL || have + rows->nrows > all->cap) {
        all = batch_create(a, rows->ncols, rows->types, (have + rows->nrows) * (have > 0 ? 2 : 1));
        for (int c = 0; have > 0 && c < all->ncols; c++) {
            memcpy(all->cols[c], (*io_all)->cols[c], sizeof(struct datum) * (size_t)have);
        }
    }
    for (int c = 0; rows->nrows > 0 && c < all->ncols; c++) {
        copy_column(a, rows, c, all->cols[c] + have);
    }
    all->nrows = have + rows->nrows;
    *io_all = all;
}

struct batch *batch_concat(struct arena *a, const struct batch *x, const struct batch *y)
{
    struct batch *both = batch_create(a, y->ncols, y->types, x->nrows + y->nrows);
    both->nrows = both->cap;
    for (int c = 0; c < both->ncols; c++) {
        for (int r = 0; r < both->nrows; r++) {
            both->cols[c][r] = r < x->nrows ? x->cols[c][r] : y->cols[c][r - x->nrows];
        }
    }
    return both;
}

struct batch *batch_take(struct batch **io_rest, int n)
{
    struct batch *rest = *io_rest;
    if (rest->nrows <= n) {
        *io_rest = NULL;
        return rest;
    }
    struct batch *front = batch_shell(rest->arena, rest->ncols, rest->types, n);
    for (int c = 0; c < rest->ncols; c++) {
        front->cols[c] = rest->cols[c];
        rest->cols[c] += n;
    }
    rest->cap = rest->nrows -= n;
    return front;
}
