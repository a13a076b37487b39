/* See sql/fragment_join.h. The bytes are in fragment.c. */
#include "sql/fragment_join.h"

#include "sql/zone/fragment.h"
#include "sql/join.h"

static int added_columns(const struct fragment_join *j)
{
    return join_gives_pairs(j->terms.kind) ? j->inner->ncolumns : 0;
}

static int put_types(const struct fragment *fr, int n, uint32_t *out)
{
    for (int c = 0; c < n; c++) {
        out[c] = fr->row_columns[fr->columns[c]].type;
    }
    return n;
}

int fragment_row_types(struct arena *a, const struct fragment *fr, uint32_t **out)
{
    int n = fr->ncolumns;
    for (const struct fragment_join *j = fr->joins; j != NULL; j = j->next) {
        n += added_columns(j);
    }
    *out = ARENA_ARRAY(a, uint32_t, n + 1);
    n = put_types(fr, fr->ncolumns, *out);
    for (const struct fragment_join *j = fr->joins; j != NULL; j = j->next) {
        n += put_types(j->inner, added_columns(j), *out + n);
    }
    return n;
}

int fragment_result_types(struct arena *a, const struct fragment *fr, const uint32_t **out)
{
    uint32_t *row = NULL;
    int n = fr->change != NULL     ? (fr->change->returns_rows ? fr->nrow_columns : 0)
            : fr->nprojections > 0 ? fr->nprojections
                                   : fragment_row_types(a, fr, &row);
    bool is_grouped = fr->naggs > 0 || fr->ngroups > 0;
    n = is_grouped ? fr->ngroups : n;
    int total = n + (is_grouped ? fr->naggs : fr->with_key);
    uint32_t *types = ARENA_ARRAY(a, uint32_t, total + 1);
    for (int c = 0; c < total; c++) {
        types[c] = c >= n               ? TYPE_BYTEA
                   : row != NULL        ? row[c]
                   : fr->change != NULL ? fr->row_columns[c].type
                                        : fr->projections[c]->type;
    }
    *out = types;
    return total;
}

struct op *fragment_reduce(struct arena *a, const struct fragment *fr, struct op *in)
{
    if (fr->naggs > 0 || fr->ngroups > 0) {
        return op_aggregate(a, fragment_eval_ctx(a, fr), in, fr->ngroups, fr->naggs, fr->aggs,
                            AGG_PARTIAL);
    }
    return fr->nsort > 0 && fr->limit >= 0 ? op_sort(a, in, fr->nsort, fr->sort, fr->limit) : in;
}

struct fragment fragment_outer(const struct fragment *fr)
{
    struct fragment outer = *fr;
    outer.joins = NULL;
    outer.nprojections = outer.ngroups = outer.naggs = outer.nsort = 0;
    outer.limit = -1;
    return outer;
}

struct source {
    fragment_opener open;
    void *ctx;
    uint64_t zones_id;
};

static struct status *open_inner(void *ctx, const void *inner, struct arena *a,
                                 const struct batch *outer, struct op **out)
{
    const struct source *s = ctx;
    const struct fragment_join *j = inner;
    struct fragment *fr = ARENA_NEW(a, struct fragment);
    *fr = *j->inner;
    fr->zones_id = s->zones_id;
    TRY(key_form_spans(fragment_eval_ctx(a, fr), &j->key, outer, &fr->spans, &fr->nspans));
    *out = s->open(s->ctx, a, fr);
    return NULL;
}

struct op *fragment_join_open(struct arena *a, const struct fragment *fr, struct op *outer,
                              fragment_opener open, void *ctx)
{
    struct source *s = ARENA_NEW(a, struct source);
    *s = (struct source){open, ctx, fr->zones_id};
    uint32_t *types = NULL;
    (void)fragment_row_types(a, fr, &types);
    struct op *op = outer;
    for (const struct fragment_join *j = fr->joins; j != NULL; j = j->next) {
        struct lookup l = {.terms = j->terms,
                           .ncols = op->ncols + added_columns(j),
                           .types = types,
                           .open = open_inner,
                           .ctx = s,
                           .inner = j};
        op = op_lookup_join(a, fragment_eval_ctx(a, fr), op, l);
    }
    if (fr->nprojections > 0) {
        op = op_project(a, fragment_eval_ctx(a, fr), op, fr->nprojections, fr->projections);
    }
    return fragment_reduce(a, fr, op);
}
