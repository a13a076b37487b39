/*
 * MERGE at execution: the rows of a batch are shared out to the WHEN clauses, in their order; each
 * clause then works on its rows as the statement would whose name it has.
 */
#include "changed.h"
#include "pipeline.h"
#include "exec/read/row_locks.h"

#include "catalog/inherit.h"
#include "catalog/partition.h"
#include "plan/triggers.h"

struct merge {
    struct run *r;
    const struct plan_write *pw;
    struct pipeline *pipeline;
};

/* The selected rows of the input, and behind their columns the value of merge_action(). */
static struct batch *part_of(struct arena *a, const struct batch *in, int n, const int *sel,
                             enum plan_tag action)
{
    uint32_t *types = ARENA_ARRAY(a, uint32_t, in->ncols + 1);
    memcpy(types, in->types, sizeof(*types) * (size_t)in->ncols);
    types[in->ncols] = TYPE_TEXT;
    struct batch *b = batch_create(a, in->ncols + 1, types, n);
    for (int c = 0; c < in->ncols; c++) {
        for (int i = 0; i < n; i++) {
            b->cols[c][i] = in->cols[c][sel[i]];
        }
    }
    struct datum name = datum_bytes(slice_str(trigger_event_name(trigger_event_of(action))));
    for (int i = 0; i < n; i++) {
        b->cols[in->ncols][i] = name;
    }
    b->nrows = n;
    return b;
}

static struct status *insert(struct merge *m, const struct merge_action *a, const struct batch *in,
                             int n, const int *sel)
{
    struct run *r = m->r;
    const struct table_write *t = &m->pw->t;
    struct batch *rows = table_batch(r->arena, t, n);
    for (int c = 0; c < t->ncolumns; c++) {
        rows->cols[c] = ARENA_ARRAY(r->arena, struct datum, n + 1);
        TRY(expr_eval(&r->eval, a->row[c], in, sel, n, rows->cols[c]));
    }
    struct row_change change = {.event = PLAN_INSERT, .new_rows = rows};
    change.input = m->pw->nreturning > 0 ? part_of(r->arena, in, n, sel, PLAN_INSERT) : NULL;
    return pipeline_push(m->pipeline, &change);
}

/* A row of the target is changed once. */
static struct status *note_changed(struct merge *m, const struct batch *in)
{
    for (int i = 0; i < in->nrows; i++) {
        bool is_new = false;
        TRY(changed_add(m->pipeline->changed, m->pw, m->r->arena, in, i, &is_new));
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
    struct batch *rows = part_of(m->r->arena, in, n, sel, a->tag);
    if (!table_has_view(m->pw->t.table)) { /* INSTEAD OF triggers get every row, without a lock */
        TRY(note_changed(m, rows));
        TRY(row_locks_for_merge(m->r, m->pw,
                                a->tag == PLAN_DELETE ? LOCK_UPDATE : LOCK_NO_KEY_UPDATE, rows));
    }
    return change_rows(m->pipeline, a->tag, rows, a->nsets, a->sets);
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

/* The column of the input that has the marker; NULL without one. */
static const struct datum *marker_column(const struct plan_write *pw, const struct batch *in,
                                         const struct expr *marker)
{
    return marker != NULL ? in->cols[layout_find(pw->input->ncols, pw->input->vars, marker->index)]
                          : NULL;
}

/* Acts on the rows in the order of the input, in which their triggers fire. clauses: by row, the
 * number of its WHEN clause plus one, or 0. */
static struct status *act_in_order(struct merge *m, const struct batch *in, const int *clauses,
                                   int *sel)
{
    for (int first = 0, n = 0; first < in->nrows; first += n) {
        for (n = 0; first + n < in->nrows && clauses[first + n] == clauses[first]; n++) {
            sel[n] = first + n;
        }
        TRY(clauses[first] > 0 ? act(m, &m->pw->actions[clauses[first] - 1], in, n, sel) : NULL);
    }
    return NULL;
}

static struct status *merge_batch(struct merge *m, const struct batch *in)
{
    struct arena *a = m->r->arena;
    int *sels[MERGE_MATCH_KINDS], n[MERGE_MATCH_KINDS] = {0};
    TRY(arena_reserve(a, sizeof(struct datum) * (size_t)in->nrows *
                             (size_t)(m->pw->dml->nactions + 1)));
    for (int k = 0; k < MERGE_MATCH_KINDS; k++) {
        sels[k] = ARENA_ARRAY(a, int, in->nrows + 1);
    }
    int *taken = ARENA_ARRAY(a, int, in->nrows + 1);
    bool keeps_order = m->pw->triggers != NULL && m->pw->triggers->after_row != 0;
    int *clauses = keeps_order ? ARENA_ARRAY(a, int, in->nrows + 1) : NULL;
    const struct datum *source = marker_column(m->pw, in, m->pw->dml->source_marker);
    const struct datum *target = marker_column(m->pw, in, m->pw->dml->target_marker);
    for (int i = 0; i < in->nrows; i++) {
        enum merge_match k = source != NULL && source[i].is_null ? MERGE_NO_SOURCE : MERGE_MATCHED;
        if (target != NULL ? target[i].is_null : !merge_is_matched(m->pw, in, i)) {
            k = MERGE_NO_TARGET;
        }
        sels[k][n[k]++] = i;
    }
    for (int i = 0; i < m->pw->dml->nactions; i++) {
        const struct merge_action *x = &m->pw->actions[i];
        int k = (int)x->match, count;
        TRY(take(m->r, x->cond, in, &n[k], sels[k], taken, &count));
        for (int t = 0; keeps_order && t < count; t++) {
            clauses[taken[t]] = i + 1;
        }
        TRY(keeps_order ? NULL : act(m, x, in, count, taken));
    }
    return keeps_order ? act_in_order(m, in, clauses, taken) : NULL;
}

struct status *merge_rows(struct pipeline *p, const struct batch *in)
{
    return merge_batch(&(struct merge){&p->batch, p->pw, p}, in);
}
