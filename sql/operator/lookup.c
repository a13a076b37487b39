/* See sql/lookup.h. */
#include "sql/lookup.h"

#include "base/scoped.h"
#include "sql/join.h"

#include <stdlib.h>

/* ---- spans ---- */

/* False: it has a NULL. */
static bool make_key(const struct key_form *form, struct datum *const *values, int r,
                     struct buf *key)
{
    key->len = form->head.len;
    for (int c = 0; c < form->ncolumns; c++) {
        if (values[c][r].is_null) {
            return false;
        }
        key_put_datum(key, &form->columns[c], &values[c][r]);
        if (c + 1 == form->nhashed) {
            struct slice hashed = slice_make(key->data + form->head.len, key->len - form->head.len);
            set_u16(key->data + KEY_BUCKET_AT, key_hash_bucket(hashed, form->nbuckets));
        }
    }
    return true;
}

/* Changes the key's columns. */
static struct key_span span_of(struct arena *a, struct buf *key, bool is_point)
{
    struct key_span s = {.start = arena_copy(a, buf_slice(key)), .is_point = is_point};
    if (is_point) {
        buf_put_u8(key, 0);
    } else {
        (void)key_prefix_end(key); /* there is one: no column's marker is 0xFF */
    }
    s.end = arena_copy(a, buf_slice(key));
    return s;
}

static int sort_unique(struct key_span *spans, int n)
{
    qsort(spans, (size_t)n, sizeof(*spans), compare_key_span);
    int kept = 1;
    for (int i = 1; i < n; i++) {
        if (!slice_eq(spans[i].start, spans[kept - 1].start)) {
            spans[kept++] = spans[i];
        }
    }
    return kept;
}

struct status *key_form_spans(struct eval_ctx *ctx, const struct key_form *form,
                              const struct batch *outer, struct key_span **out, int *out_n)
{
    struct arena *a = ctx->arena;
    struct datum **values = ARENA_ARRAY(a, struct datum *, form->ncolumns);
    for (int c = 0; c < form->ncolumns; c++) {
        values[c] = arena_alloc(a, sizeof(struct datum) * (size_t)outer->nrows);
        TRY(expr_eval(ctx, form->values[c], outer, NULL, outer->nrows, values[c]));
    }
    struct key_span *spans = *out = arena_alloc(a, sizeof(*spans) * (size_t)outer->nrows);
    SCOPED_BUF(key);
    buf_put_slice(&key, form->head);
    bool is_sorted = true;
    int n = 0;
    for (int r = 0; r < outer->nrows; r++) {
        if (!make_key(form, values, r, &key)) {
            continue;
        }
        int order = n == 0 ? 1 : slice_cmp(buf_slice(&key), spans[n - 1].start);
        if (order != 0) {
            TRY(arena_reserve(a, key.len * 2));
            is_sorted &= order > 0;
            spans[n++] = span_of(a, &key, form->is_point);
        }
    }
    *out_n = is_sorted ? n : sort_unique(spans, n);
    return NULL;
}

/* ---- the operator ---- */

enum { SHORT_ROUNDS = 5 };

struct op_lookup {
    struct op_base base; /* inputs: the outer side; the join of this round */
    struct lookup l;
    int rounds; /* short ones so far */
    struct batch *outer;
    int at;              /* its first row that has had no round */
    struct batch *round; /* the outer rows of this one */
};

static struct status *begin_round(struct op_lookup *o)
{
    struct arena *a = op_scratch(&o->base);
    const struct op *outer = o->base.inputs[0];
    int left = o->outer->nrows - o->at, most = BATCH_ROWS;
    if (o->l.nsort > 0 && o->rounds < SHORT_ROUNDS) { /* a limit is likely to end it soon */
        most = BATCH_ROWS >> (SHORT_ROUNDS - o->rounds++);
    }
    if (o->l.round_rows > 0 && o->l.round_rows < most) {
        most = o->l.round_rows;
    }
    o->round = batch_shell(a, outer->ncols, outer->types, left < most ? left : most);
    for (int c = 0; c < outer->ncols; c++) {
        o->round->cols[c] = o->outer->cols[c] + o->at;
    }
    o->at += o->round->nrows;
    struct op *inner = NULL;
    /* cppcheck-suppress returnDanglingLifetime ; a status holds no argument */
    TRY(o->l.open(o->l.ctx, o->l.inner, a, o->round, &inner));
    const struct lookup_terms *t = &o->l.terms;
    struct op *round = op_batches(a, outer->ncols, outer->types, &o->round, 1);
    if (o->l.keeps_order) {
        struct op *join = op_join_numbered(a, o->base.ctx, t->kind, round, inner, t->nkeys,
                                           t->left_keys, t->right_keys, t->residual);
        o->base.inputs[1] = op_join_in_order(a, join, outer->ncols);
    } else {
        o->base.inputs[1] = op_join(a, o->base.ctx, t->kind, round, inner, t->nkeys, t->left_keys,
                                    t->right_keys, t->residual);
    }
    if (o->l.nsort > 0) {
        o->base.inputs[1] = op_sort(a, o->base.inputs[1], o->l.nsort, o->l.sort, -1);
    }
    return NULL;
}

static struct status *lookup_run(struct fiber *f, struct op_base *base, struct batch **out)
{
    struct op_lookup *o = (struct op_lookup *)base;
    for (;;) {
        TRY(base->inputs[1] != NULL ? op_next(f, base->inputs[1], out) : NULL);
        if (*out != NULL) {
            return NULL;
        }
        op_close(base->inputs[1]);
        base->inputs[1] = NULL;
        while (o->outer == NULL || o->at == o->outer->nrows) {
            o->at = 0;
            TRY(op_next(f, base->inputs[0], &o->outer));
            if (o->outer == NULL) {
                return NULL;
            }
        }
        TRY(begin_round(o));
    }
}

struct op *op_lookup_join(struct arena *a, struct eval_ctx *ctx, struct op *outer, struct lookup l)
{
    struct op_lookup *o = op_alloc(a, sizeof(*o), l.ncols, l.types, lookup_run);
    o->base.ctx = ctx;
    o->base.inputs[0] = outer;
    o->l = l;
    return &o->base.op;
}
