/* See write_scope.h. */
#include "write_scope.h"

#include "exec/read/singly.h"
#include "exec/trigger/triggers.h"
#include "plan/effects.h"

#include "sql/operator_impl.h"

static bool is_one_row(const struct pnode *n)
{
    return n->kind == P_VALUES && n->nrows == 1;
}

/* Whether a call may read what a writing WITH query has done for the current row. */
static bool observes_parts(const struct run *r)
{
    const struct effects *e = r->plan->effects;
    return r->plan->nparts > 0 && run_interleaves(r) &&
           (e->reads_sequence || e->has_unknown || e->has_stable_routine);
}

/* An upsert looks its rows up together, unless it goes in steps. */
static bool upsert_needs_steps(const struct run *r, const struct plan_write *pw)
{
    return pw != NULL && pw->dml->conflict != CONFLICT_ERROR && !is_one_row(pw->input) &&
           (pipeline_keeps_order(r, pw) || observes_parts(r));
}

static enum write_mode mode_of(const struct run *r)
{
    const struct plan *p = r->plan;
    bool needs_steps = upsert_needs_steps(r, p->write);
    for (int i = 0; i < p->nparts && !needs_steps; i++) {
        needs_steps = upsert_needs_steps(r, p->parts[i]);
    }
    return needs_steps ? WRITE_STEPWISE : p->write_mode;
}

struct status *write_scope_begin(struct write_scope *s, struct run *r)
{
    struct exec *x = r->x;
    enum write_mode mode = mode_of(r);
    s->r = NULL;
    if (mode == WRITE_PLAIN || x->deferred == NULL) {
        return NULL;
    }
    TRY(txn_view_open(r->f, x->txn, r->arena, TXN_VIEW_STATEMENT, &s->view));
    s->r = r;
    s->outer_view = txn_use_view(x->txn, s->view);
    s->is_stepwise = mode == WRITE_STEPWISE;
    if (s->is_stepwise) {
        triggers_of(r); /* With a queue, the checks of foreign keys wait for the last row. */
        write_buffer_open(&s->buffer, r, s->view);
    }
    return NULL;
}

void write_scope_add(struct write_scope *s, struct pipeline *p)
{
    if (s->r != NULL || p->pw->triggers != NULL) {
        p->w.ends_transaction = false;
    }
    if (s->r == NULL) {
        return;
    }
    p->w.early = EARLY_NONE;
    p->w.checks_unchanged = true;
    if (s->is_stepwise) {
        p->buffer = &s->buffer;
        p->w.a = op_arena(s->r->arena);
        p->w.pending = NULL; /* earlier rows are written before an upsert looks */
    }
}

struct status *write_scope_end(struct write_scope *s, struct status *st)
{
    if (s->r == NULL) {
        return st;
    }
    if (s->is_stepwise) {
        st = write_buffer_close(&s->buffer, st, false);
    }
    txn_use_view(s->r->x->txn, s->outer_view);
    s->r = NULL;
    return st;
}
