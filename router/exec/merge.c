/*
 * MERGE at execution: the rows of a batch are shared out to the WHEN clauses, in their order; each
 * clause then works on its rows as the statement would whose name it has.
 */
#include "changed.h"
#include "catalog/inherit.h"
#include "catalog/partition.h"

struct merge {
    struct run *r;
    const struct plan_write *pw;
    struct writer *w;
    struct changed *changed;
};

/* The selected rows of the input, columns by reference. */
static struct batch *part_of(struct arena *a, const struct batch *in, int n, const int *sel)
{
    struct batch *b = batch_create(a, in->ncols, in->types, n);
    for (int c = 0; c < in->ncols; c++) {
        for (int i = 0; i < n; i++) {
            b->cols[c][i] = in->cols[c][sel[i]];
        }
    }
    b->nrows = n;
    return b;
}

static struct status *insert(struct merge *m, const struct merge_action *a, const struct batch *in,
                             int n, const int *sel)
{
    struct run *r = m->r;
    const struct table_write *t = &m->pw->t;
    uint32_t *types = ARENA_ARRAY(r->arena, uint32_t, t->ncolumns + 1);
    for (int c = 0; c < t->ncolumns; c++) {
        types[c] = t->table->columns[c]->type;
    }
    struct batch *rows = batch_create(r->arena, t->ncolumns, types, n);
    rows->nrows = n;
    for (int c = 0; c < t->ncolumns; c++) {
        TRY(expr_eval(&r->eval, a->row[c], in, sel, n, rows->cols[c]));
    }
    TRY(rows_complete(r, t, r->arena, rows, true));
    for (int i = 0; i < n; i++) {
        TRY(write_insert(m->w, row_of(r->arena, rows, i)));
    }
    r->x->rows_affected += (uint64_t)n;
    return NULL;
}

/* A row of the target is changed once. */
static struct status *note_changed(struct merge *m, const struct batch *in)
{
    for (int i = 0; i < in->nrows; i++) {
        bool is_new = false;
        TRY(changed_add(m->changed, m->pw, m->r->arena, in, i, &is_new));
        if (!is_new) {
            return status_hint(
                status_sql(INVALID, "21000", "MERGE command cannot affect row a second time"),
                "Ensure that not more than one source row matches any one target row.");
        }
    }
    return NULL;
}

static struct status *act(struct merge *m, const struct merge_action *a, const struct batch *in,
                          int n, const int *sel)
{
    if (n == 0 || a->tag == PLAN_SELECT) {
        return NULL;
    }
    TRY(arena_reserve(m->r->arena, sizeof(struct datum) * (size_t)n *
                                       (size_t)(in->ncols + m->pw->t.ncolumns + 1)));
    if (a->tag == PLAN_INSERT) {
        return insert(m, a, in, n, sel);
    }
    struct plan_write one = *m->pw;
    one.nsets = a->nsets;
    one.sets = a->sets;
    struct batch *rows = part_of(m->r->arena, in, n, sel);
    struct batch_list none = {0};
    TRY(note_changed(m, rows));
    return gather_batch(m->r, &one, m->w, a->tag == PLAN_UPDATE, rows, &none);
}

/* The rows of sel for which the condition is true, to *out; the others stay. */
static struct status *take(struct run *r, const struct expr *cond, const struct batch *in,
                           int *io_n, int *sel, int *out, int *out_n)
{
    *out_n = 0;
    struct datum *d = ARENA_ARRAY(r->arena, struct datum, *io_n + 1);
    if (cond != NULL) {
        TRY(expr_eval(&r->eval, cond, in, sel, *io_n, d));
    }
    int left = 0;
    for (int i = 0; i < *io_n; i++) {
        if (cond == NULL || (!d[i].is_null && d[i].i != 0)) {
            out[(*out_n)++] = sel[i];
        } else {
            sel[left++] = sel[i];
        }
    }
    *io_n = left;
    return NULL;
}

bool merge_is_matched(const struct plan_write *pw, const struct batch *in, int i)
{
    int witness = pw->t.tree != NULL ? pw->t.tree->tableoid : (int)table_witness(pw->t.table);
    return !in->cols[pw->old_cols[witness]][i].is_null;
}

static struct status *merge_batch(struct merge *m, const struct batch *in)
{
    struct arena *a = m->r->arena;
    int *sels[2], n[2] = {0, 0};
    TRY(arena_reserve(a, sizeof(struct datum) * (size_t)in->nrows *
                             (size_t)(m->pw->dml->nactions + 1)));
    sels[0] = ARENA_ARRAY(a, int, in->nrows + 1);
    sels[1] = ARENA_ARRAY(a, int, in->nrows + 1);
    int *taken = ARENA_ARRAY(a, int, in->nrows + 1);
    for (int i = 0; i < in->nrows; i++) {
        int k = merge_is_matched(m->pw, in, i) ? 1 : 0;
        sels[k][n[k]++] = i;
    }
    for (int i = 0; i < m->pw->dml->nactions; i++) {
        const struct merge_action *x = &m->pw->actions[i];
        int k = x->is_matched ? 1 : 0, count;
        TRY(take(m->r, x->cond, in, &n[k], sels[k], taken, &count));
        TRY(act(m, x, in, count, taken));
    }
    return NULL;
}

struct status *gather_merge(struct run *r, const struct plan_write *pw, struct writer *w,
                            struct changed *changed, const struct batch *in)
{
    return merge_batch(&(struct merge){r, pw, w, changed}, in);
}
