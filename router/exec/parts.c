/*
 * Statements with several writes: WITH d AS (DELETE ... RETURNING ...) INSERT ...; MERGE; and those
 * that return sub-selects.
 *
 * All of them, and the query that reads their rows, see what was there before. So first everything
 * is read and computed: a part when its rows are asked for, the others at the end, the last one
 * first. Then the operations are sent, part by part in the order in which they were computed, as
 * PostgreSQL would have done them; what must be so at the end (foreign keys) is looked at last. A
 * row that one part has changed is passed over by the others.
 */
#include "backlog.h"
#include "catalog/table.h"
#include "changed.h"

#include "base/check.h"

struct part {
    const struct plan_write *pw;
    struct writer w;
    struct batch_list returned;
    bool is_begun;
};

struct parts {
    int n, nready;
    struct part *all;    /* the WITH queries', then the statement's own, if it writes */
    struct part **ready; /* in the order in which they were computed */
    struct changed changed;
};

/* ---- computing ---- */

static struct status *compute(struct run *r, struct part *p)
{
    const struct plan_write *pw = p->pw;
    if (p->is_begun) {
        return NULL;
    }
    p->is_begun = true;
    uint64_t affected = r->x->rows_affected;
    struct op *in;
    TRY(run_open(r, r->arena, pw->input, &in));
    writer_init(&p->w, r, &pw->t, r->arena);
    struct changed *changed = &r->parts->changed;
    bool may_repeat = pw->dml->tag != PLAN_INSERT &&
                      (changed->is_shared || pw->dml->has_from || pw->dml->tag == PLAN_MERGE);
    if (pw->dml->conflict != CONFLICT_ERROR) {
        struct batch_list rows = {0};
        TRY(materialize(r, r->arena, in, &rows));
        TRY(gather_conflicts(r, pw, &p->w, &rows, &p->returned));
    } else {
        TRY(gather_all(r, pw, &p->w, may_repeat ? changed : NULL, in, &p->returned));
    }
    r->parts->ready[r->parts->nready++] = p;
    if (pw->cte != NULL) {
        r->x->rows_affected = affected; /* the command tag counts the statement's own rows */
    }
    return NULL;
}

struct status *part_rows(struct run *r, const struct cte *c, const struct batch_list **out)
{
    struct part *p = r->parts->all;
    while (p->pw->cte != c) {
        p++;
        ASSERT(p < r->parts->all + r->parts->n);
    }
    TRY(compute(r, p));
    *out = &p->returned;
    return NULL;
}

/* ---- sending ---- */

static bool puts_key(const struct part *p, struct slice key)
{
    for (const struct op_chunk *c = p->w.phases[PHASE_PUT].first; c != NULL; c = c->next) {
        for (int i = 0; i < c->n; i++) {
            if (slice_eq(c->ops[i].op.key, key)) {
                return true;
            }
        }
    }
    return false;
}

/* An INSERT's key is there: put by another part, or by another transaction since it was looked up. */
static struct status *key_is_there(struct run *r, const struct part *p, const struct writer *w)
{
    const struct dml *d = p->pw->dml;
    const Sherd__V1__IndexDesc *ix = w->failed_index->desc;
    bool is_looked_up =
        d->conflict != CONFLICT_ERROR && conflict_is_about(r, d, w->failed_in->table, ix);
    if (!is_looked_up) {
        return unique_violation(r->x->env.io, w->failed_in->table, ix, w->failed_row);
    }
    struct buf key = {0};
    struct status *st = table_index_key(w->failed_in->table, ix, w->failed_row, &key);
    for (int i = 0; st == NULL && d->conflict == CONFLICT_UPDATE && r->parts->ready[i] != p; i++) {
        if (puts_key(r->parts->ready[i], buf_slice(&key))) {
            st = conflict_twice();
        }
    }
    buf_deinit(&key);
    TRY(st);
    return status_sql(CONFLICT, "40001", "could not serialize access due to concurrent update");
}

struct sending {
    struct part *part;
    enum write_phase from, to;
};

static struct status *send(struct run *r, const struct sending *s, bool is_last)
{
    if (s->part->w.backlog != NULL) {
        return s->from == PHASE_CHECK ? backlog_check(&s->part->w) : backlog_write(&s->part->w);
    }
    struct writer w = s->part->w;
    for (int i = 0; i < PHASES; i++) {
        if (i < (int)s->from || i > (int)s->to) {
            w.phases[i] = (struct op_list){0};
        }
    }
    w.wants_conflicts = true;
    TRY(writer_flush(&w, is_last));
    return w.failed_index == NULL ? NULL : key_is_there(r, s->part, &w);
}

static struct status *send_all(struct run *r)
{
    const struct parts *ps = r->parts;
    struct sending *all = ARENA_ARRAY(r->arena, struct sending, ps->nready * 2 + 1);
    int n = 0;
    for (int i = 0; i < ps->nready; i++) {
        const struct op_list *phases = ps->ready[i]->w.phases;
        if (phases[PHASE_DELETE].n + phases[PHASE_PUT].n > 0 || ps->ready[i]->w.backlog != NULL) {
            all[n++] = (struct sending){ps->ready[i], PHASE_DELETE, PHASE_PUT};
        }
    }
    for (int i = 0; i < ps->nready; i++) {
        if (ps->ready[i]->w.phases[PHASE_CHECK].n > 0 || ps->ready[i]->w.backlog != NULL) {
            all[n++] = (struct sending){ps->ready[i], PHASE_CHECK, PHASE_CHECK};
        }
    }
    bool may_finish = r->x->is_last && r->x->foreign == NULL;
    for (int i = 0; i < ps->n; i++) {
        may_finish &= !deferred_has_keys(&ps->all[i].pw->t);
    }
    for (int i = 0; i < n; i++) {
        TRY(send(r, &all[i], may_finish && i == n - 1));
    }
    return NULL;
}

struct status *run_parts(struct run *r, struct op **out)
{
    const struct plan *p = r->plan;
    struct arena *a = r->arena;
    struct parts *ps = r->parts = ARENA_NEW(a, struct parts);
    ps->n = p->nparts + (p->write != NULL ? 1 : 0);
    ps->all = ARENA_ARRAY(a, struct part, ps->n + 1);
    ps->ready = ARENA_ARRAY(a, struct part *, ps->n + 1);
    int changing = 0;
    for (int i = 0; i < ps->n; i++) {
        ps->all[i].pw = i < p->nparts ? p->parts[i] : p->write;
        changing += ps->all[i].pw->dml->tag != PLAN_INSERT;
    }
    changed_init(&ps->changed, a, changing > 1);
    if (p->write != NULL) {
        TRY(compute(r, &ps->all[p->nparts]));
        *out = returned_rows(r, p->write, &ps->all[p->nparts].returned);
    } else {
        struct op *in;
        struct batch_list rows = {0};
        TRY(run_open(r, a, p->root, &in));
        TRY(materialize(r, a, in, &rows));
        *out = op_batches(a, p->root->ncols, p->root->types, rows.b, rows.n);
    }
    for (int i = p->nparts - 1; i >= 0; i--) {
        TRY(compute(r, &ps->all[i]));
    }
    TRY(send_all(r));
    if (r->x->foreign != NULL) {
        TRY(foreign_finish(r));
    }
    return deferred_judge(r->f, r->x, JUDGE_STATEMENT);
}
