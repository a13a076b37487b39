/*
 * INSERT, UPDATE and DELETE at execution.
 *
 * UPDATE and DELETE are done in the shards where the plan allows it; a row that breaks a constraint
 * makes the statement run again the other way, which knows the error. Otherwise a statement turns
 * its input into key operations batch by batch, and sends them when it has read all: it never sees
 * its own writes. backlog.h keeps a large one within its memory. What RETURNING gives is computed
 * before the last write goes out, since that one may carry the commit.
 */
#include "backlog.h"
#include "changed.h"
#include "hidden_key.h"

#include "analyze/analyze.h"
#include "base/check.h"
#include "base/long_bytes.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "policies.h"
#include "stats/usage.h"

static struct batch *columns_batch(struct arena *a, const struct table_write *t, int nrows)
{
    struct batch *b = ARENA_NEW(a, struct batch);
    b->ncols = t->ncolumns;
    b->nrows = b->cap = nrows;
    b->arena = a;
    b->types = ARENA_ARRAY(a, uint32_t, t->ncolumns + 1);
    b->cols = ARENA_ARRAY(a, struct datum *, t->ncolumns + 1);
    for (int c = 0; c < t->ncolumns; c++) {
        b->types[c] = t->table->columns[c]->type;
    }
    return b;
}

static struct datum *null_column(struct arena *a, int n)
{
    struct datum *d = ARENA_ARRAY(a, struct datum, n + 1);
    for (int i = 0; i < n; i++) {
        d[i] = DATUM_NULL;
    }
    return d;
}

struct status *returning_rows(struct run *r, const struct plan_write *pw, const struct batch *rows,
                              const struct batch *input, struct batch_list *out)
{
    TRY(view_checks_judge(r, pw, rows));
    int n = pw->nreturning;
    if (n == 0 || rows->nrows == 0) {
        return NULL;
    }
    struct arena *a = r->arena;
    TRY(arena_reserve(a, (size_t)rows->nrows * (size_t)n * sizeof(struct datum) * 2));
    int ninput = input == NULL ? 0 : input->ncols;
    struct batch in = {
        .ncols = rows->ncols + ninput, .nrows = rows->nrows, .cap = rows->nrows, .arena = a};
    in.cols = ARENA_ARRAY(a, struct datum *, in.ncols + 1);
    in.types = ARENA_ARRAY(a, uint32_t, in.ncols + 1);
    for (int c = 0; c < in.ncols; c++) {
        in.types[c] = c < rows->ncols ? rows->types[c] : input->types[c - rows->ncols];
        in.cols[c] = c < rows->ncols ? rows->cols[c] : input->cols[c - rows->ncols];
    }
    uint32_t *types = ARENA_ARRAY(a, uint32_t, n);
    for (int i = 0; i < n; i++) {
        types[i] = pw->returning[i]->type;
    }
    struct batch *b = batch_create(a, n, types, rows->nrows);
    b->nrows = rows->nrows;
    for (int i = 0; i < n; i++) {
        TRY(expr_eval(&r->eval, pw->returning[i], &in, NULL, rows->nrows, b->cols[i]));
    }
    struct arena *kept = r->x->arena; /* r may be of one batch */
    TRY(arena_reserve(kept, batch_bytes(b)));
    TRY(batch_deep_copy(kept, b, &b));
    batch_list_add(kept, out, b);
    return NULL;
}

/* ---- INSERT ---- */

static struct status *insert_batch(struct run *r, const struct plan_write *pw, struct writer *w,
                                   const struct batch *in, struct batch_list *returned)
{
    struct arena *a = r->arena;
    struct batch *rows = columns_batch(a, &pw->t, in->nrows);
    for (int c = 0; c < rows->ncols; c++) {
        rows->cols[c] = pw->t.table->columns[c]->dropped ? null_column(a, in->nrows) : in->cols[c];
    }
    TRY(rows_complete(r, &pw->t, a, rows, true));
    TRY(hidden_keys_follow(w, rows));
    TRY(returning_rows(r, pw, rows, NULL, returned));
    return write_inserts(w, rows);
}

/* ---- UPDATE, DELETE ---- */

static struct batch *old_rows(struct arena *a, const struct plan_write *pw, const struct batch *in)
{
    struct batch *old = columns_batch(a, &pw->t, in->nrows);
    for (int c = 0; c < pw->t.ncolumns; c++) {
        old->cols[c] = pw->old_cols[c] < 0 ? null_column(a, in->nrows) : in->cols[pw->old_cols[c]];
    }
    return old;
}

/* Only the first of several rows of the input for one row of the table. */
static struct status *drop_repeated(struct run *r, const struct plan_write *pw,
                                    struct changed *changed, struct batch *in)
{
    int n = 0;
    for (int i = 0; i < in->nrows; i++) {
        bool is_new = false;
        TRY(changed_add(changed, pw, r->arena, in, i, &is_new));
        if (is_new) {
            for (int c = 0; c < in->ncols; c++) {
                in->cols[c][n] = in->cols[c][i];
            }
            n++;
        }
    }
    in->nrows = n;
    return NULL;
}

static struct status *update_batch(struct run *r, const struct plan_write *pw, struct writer *w,
                                   struct batch *in, struct batch_list *returned)
{
    struct arena *a = r->arena;
    struct batch *old = old_rows(a, pw, in), *rows = columns_batch(a, &pw->t, in->nrows);
    TRY(policies_judge(r, &pw->t, a, old, ROW_TO_UPDATE));
    TRY(rows_virtual(r, &pw->t, a, old));
    memcpy(rows->cols, old->cols, sizeof(*rows->cols) * (size_t)rows->ncols);
    TRY(arena_reserve(a, (size_t)in->nrows * (size_t)(pw->nsets + 1) * sizeof(struct datum)));
    for (int s = 0; s < pw->nsets; s++) {
        struct datum *col = ARENA_ARRAY(a, struct datum, in->nrows + 1);
        TRY(expr_eval(&r->eval, pw->sets[s].value, in, NULL, in->nrows, col));
        rows->cols[pw->sets[s].ordinal] = col;
    }
    TRY(rows_complete(r, &pw->t, a, rows, false));
    TRY(returning_rows(r, pw, rows, in, returned));
    for (int i = 0; i < in->nrows; i++) {
        TRY(write_update(w, row_of(a, old, i), row_of(a, rows, i)));
    }
    return NULL;
}

static struct status *delete_batch(struct run *r, const struct plan_write *pw, struct writer *w,
                                   struct batch *in, struct batch_list *returned)
{
    struct batch *old = old_rows(r->arena, pw, in);
    TRY(policies_judge(r, &pw->t, r->arena, old, ROW_TO_DELETE));
    TRY(rows_virtual(r, &pw->t, r->arena, old));
    TRY(returning_rows(r, pw, old, in, returned));
    for (int i = 0; i < in->nrows; i++) {
        TRY(run_turn(r, i));
        TRY(write_delete(w, row_of(r->arena, old, i)));
    }
    return NULL;
}

struct status *gather_batch(struct run *r, const struct plan_write *pw, struct writer *w,
                            bool is_update, struct batch *in, struct batch_list *returned)
{
    TRY(is_update ? update_batch(r, pw, w, in, returned) : delete_batch(r, pw, w, in, returned));
    r->x->rows_affected += (uint64_t)in->nrows;
    return NULL;
}

/* ---- the statement ---- */

struct status *gather_begin(struct writer *w, const struct batch *in, struct run *out_run,
                            struct batch **out)
{
    size_t bytes = w->backlog == NULL ? batch_bytes(in) : 0;
    w->gathered_bytes += bytes;
    if (w->backlog == NULL && w->gathered_bytes < GATHERED_BYTES) {
        TRY(arena_reserve(w->a, bytes));
        TRY(batch_deep_copy(w->a, in, out));
    } else { /* its operations move on before the next batch comes */
        TRY(arena_reserve(w->a, sizeof(struct datum) * (size_t)in->ncols * (size_t)in->nrows));
        *out = batch_create(w->a, in->ncols, in->types, in->nrows + 1);
        (*out)->nrows = in->nrows;
        for (int c = 0; c < in->ncols && in->nrows > 0; c++) {
            memcpy((*out)->cols[c], in->cols[c], sizeof(struct datum) * (size_t)in->nrows);
        }
    }
    *out_run = *w->r; /* sub-selects still get the run itself */
    out_run->arena = out_run->eval.arena = w->a;
    return NULL;
}

static struct status *gather_one(const struct plan_write *pw, struct writer *w,
                                 struct changed *changed, struct batch *in,
                                 struct batch_list *returned)
{
    struct run r;
    TRY(gather_begin(w, in, &r, &in));
    if (pw->dml->tag == PLAN_INSERT) {
        TRY(insert_batch(&r, pw, w, in, returned));
    } else if (pw->dml->tag == PLAN_MERGE) {
        TRY(gather_merge(&r, pw, w, changed, in));
    } else {
        TRY(changed != NULL ? drop_repeated(&r, pw, changed, in) : NULL);
        TRY(gather_batch(&r, pw, w, pw->dml->tag == PLAN_UPDATE, in, returned));
    }
    TRY(in->nrows >= TURN_LOOK_EACH ? turn_share(r.f) : NULL);
    return writer_make_room(w);
}

struct status *gather_all(struct run *r, const struct plan_write *pw, struct writer *w,
                          struct changed *changed, struct op *in, struct batch_list *returned)
{
    struct batch *b = NULL;
    struct status *st;
    do {
        st = changed != NULL ? changed_read(r, pw, changed, &in, &b) : op_next(r->f, in, &b);
        if (st == NULL && b != NULL && b->nrows > 0) {
            st = gather_one(pw, w, changed, b, returned);
        }
    } while (st == NULL && b != NULL);
    op_close(in);
    return st;
}

static bool has_lookup(const struct pnode *n)
{
    return n != NULL && (n->kind == P_LOOKUP || has_lookup(n->left) || has_lookup(n->right));
}

/* Without FROM too: IN may look a row up again that has left early, and now fits other values. */
static bool may_repeat_rows(const struct plan_write *pw)
{
    return pw->dml->has_from || (pw->dml->tag == PLAN_UPDATE && has_lookup(pw->input));
}

static enum write_early early_of(const struct run *r, const struct dml *d)
{
    if (d->tag == PLAN_INSERT) {
        return d->reads_tables || r->plan->q->nsubplans > 0 ||
                       large_use_of_plan(r->plan) != LARGE_USE_NONE
                   ? EARLY_INSERTS
                   : EARLY_ALONE;
    }
    /* A join may look a row up again, by an index that still has it. */
    return d->has_from ? EARLY_UPDATED : EARLY_ROWS;
}

static struct status *write_rows(struct run *r, const struct plan_write *pw, struct op *in,
                                 struct batch_list *returned)
{
    const struct dml *d = pw->dml;
    struct writer w;
    struct changed changed;
    writer_init(&w, r, &pw->t, r->arena);
    w.pw = pw;
    w.early = early_of(r, d);
    bool may_repeat = may_repeat_rows(pw);
    if (may_repeat) {
        changed_init(&changed, r->arena, false);
    }
    bool has_more = d->tag == PLAN_INSERT ? deferred_has_keys(&pw->t)
                                          : foreign_is_deferred(&pw->t, d->tag == PLAN_UPDATE);
    struct status *st = gather_all(r, pw, &w, may_repeat ? &changed : NULL, in, returned);
    st = st == NULL ? writer_flush(&w, r->x->is_last && !has_more) : st;
    writer_abandon(r->f, &w);
    return st;
}

static bool has_long_constant(const struct expr *e)
{
    for (int i = 0; i < e->nargs; i++) {
        if (has_long_constant(e->args[i])) {
            return true;
        }
    }
    return e->kind == EXPR_CONST && !e->value.is_null && e->value.len >= LONG_BYTES;
}

/* *out_done false: nothing is changed, the rows have to be looked at here. */
static struct status *change_in_shards(struct run *r, const struct plan_write *pw,
                                       struct batch_list *returned, bool *out_done)
{
    SCOPED_ARENA(a);
    const struct pnode *n = pw->input;
    struct fragment *fr;
    *out_done = true;
    TRY(scan_change(r, a, n->scan, pw->in_shards, &fr));
    if (fr == NULL) {
        return NULL;
    }
    for (int i = 0; i < fr->change->nsets; i++) {
        if (has_long_constant(fr->change->sets[i].value)) { /* each page would carry and copy it */
            *out_done = false;
            return NULL;
        }
    }
    struct batch_list rows = {0};
    struct op *op = txn_change(a, r->x->txn, fr, r->x->is_last);
    TRY(materialize(r, a, op, &rows));
    if (txn_change_refused(op)) {
        *out_done = false;
        return txn_undo_statement(r->f, r->x->txn);
    }
    for (int i = 0; i < rows.n; i++) {
        TRY(returning_rows(r, pw, rows.b[i], NULL, returned));
    }
    r->x->rows_affected += rows.rows;
    usage_write(r->x->env.router, n->scan->table, pw->dml->tag, rows.rows);
    if (r->stats != NULL) {
        r->stats[n->id].rows += rows.rows;
        r->stats[n->id].loops++;
    }
    return NULL;
}

struct op *returned_rows(struct run *r, const struct plan_write *pw, struct batch_list *returned)
{
    if (pw->nreturning == 0) {
        return NULL;
    }
    uint32_t *types = ARENA_ARRAY(r->arena, uint32_t, pw->nreturning);
    for (int i = 0; i < pw->nreturning; i++) {
        types[i] = pw->returning[i]->type;
    }
    return op_batches(r->arena, pw->nreturning, types, returned->b, returned->n);
}

struct status *run_write(struct run *r, struct op **out)
{
    if (r->plan->nparts > 0 || r->plan->tag == PLAN_MERGE || r->plan->write->returns_selects) {
        return run_parts(r, out);
    }
    const struct plan_write *pw = r->plan->write;
    struct batch_list returned = {0};
    struct op *in = NULL;
    bool is_done = false, is_outermost = r->x->foreign == NULL;
    if (pw->in_shards != NULL && !r->x->env.plain_writes) {
        TRY(change_in_shards(r, pw, &returned, &is_done));
    }
    if (!is_done) {
        TRY(run_open(r, r->arena, pw->input, &in));
    }
    if (is_done) {
        ASSERT(in == NULL);
    } else if (pw->dml->conflict != CONFLICT_ERROR) {
        TRY(insert_conflicts(r, pw, in, &returned));
    } else {
        TRY(write_rows(r, pw, in, &returned));
    }
    if (is_outermost && r->x->foreign != NULL) {
        TRY(foreign_finish(r));
    }
    if (is_outermost) {
        TRY(deferred_judge(r->f, r->x, JUDGE_STATEMENT));
    }
    *out = returned_rows(r, pw, &returned);
    return NULL;
}
