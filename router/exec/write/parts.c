/*
 * Runs a statement that writes. Its *parts* are the writes of its WITH queries and its own; each has
 * a row pipeline.
 *
 * All of them, and the query that reads their rows, see what was there before. So first everything
 * is read and computed: a part when its rows are asked for, the others at the end, the last one
 * first. Then the operations are sent, part by part in the order in which they were computed, as
 * PostgreSQL would have done them; what must be so at the end (foreign keys) is looked at last. A
 * row that one part has changed is passed over by the others. Only ON CONFLICT sees what other parts
 * write (pending.h).
 *
 * If the calls of the statement can see each other (exec/read/singly.h), a part is computed only as
 * far as its rows are asked for, and the rest of it at the end.
 */
#include "altered_table.h"
#include "analyze/analyze.h"
#include "backlog.h"
#include "changed.h"
#include "foreign.h"
#include "pending.h"
#include "pipeline.h"
#include "exec/read/singly.h"
#include "exec/trigger/triggers.h"
#include "plan/effects.h"
#include "row_trail.h"
#include "write_scope.h"

#include "base/check.h"
#include "base/scoped.h"
#include "sql/operator_impl.h"

struct part {
    struct pipeline pipeline;
    struct part *caller; /* the part that was being computed when this one was asked for */
    struct status *error; /* of computing it; whoever asks for its rows again gets a copy */
    struct op *in;        /* its input, while it is computed row by row */
    bool is_begun, is_done;
    bool has_early_deletes;
};

struct sending {
    struct part *part;
    enum write_phase from, to;
};

enum key_note { KEY_CHANGED = 1, KEY_READ_TWICE = 2 };

struct parts {
    int n;
    struct part *all;       /* the WITH queries', then the statement's own, if it writes */
    struct part *computing; /* the innermost one, or NULL */
    int nsendings;
    struct sending *sendings; /* in their order; at most three for a part */
    struct changed changed;
    struct key_set old_keys; /* with enum key_note; only for late or watched locks */
    struct key_set reads;    /* parts_note_read() */
};

/* ---- setting up ---- */

static bool has_lookup(const struct pnode *n)
{
    return n != NULL && (n->kind == P_LOOKUP || has_lookup(n->left) || has_lookup(n->right));
}

/* Without FROM too: IN may look a row up again that has left early, and now fits other values. */
static bool may_repeat_rows(const struct plan_write *pw)
{
    const struct dml *d = pw->dml;
    return d->has_from || d->tag == PLAN_MERGE || (d->tag == PLAN_UPDATE && has_lookup(pw->input));
}

static bool changes_stored_rows(const struct dml *d)
{
    return (d->tag != PLAN_INSERT || d->conflict == CONFLICT_UPDATE) && !table_has_view(d->table);
}

/* The statement has one part, and reads nothing for RETURNING. */
static bool is_only_part(const struct run *r)
{
    return r->plan->nparts == 0 && !r->plan->write->returns_selects;
}

/* Nothing else of the statement reads while its one part writes. */
static bool is_lone_write(const struct run *r)
{
    return is_only_part(r) && !r->closes_ctes;
}

static enum write_early early_of(const struct run *r, const struct dml *d)
{
    if (!run_is_fast(r) || !is_lone_write(r) || d->tag == PLAN_MERGE ||
        d->conflict != CONFLICT_ERROR) {
        return EARLY_NONE;
    }
    if (d->tag == PLAN_INSERT) {
        return d->reads_tables || r->plan->q->nsubplans > 0 ||
                       large_use_of_plan(r->plan) != LARGE_USE_NONE
                   ? EARLY_INSERTS
                   : EARLY_ALONE;
    }
    /* A join may look a row up again, by an index that still has it. */
    return d->has_from ? EARLY_UPDATED : EARLY_ROWS;
}

static void share_changed(struct parts *ps, struct arena *a)
{
    int changing = 0;
    for (int i = 0; i < ps->n; i++) {
        changing += changes_stored_rows(ps->all[i].pipeline.pw->dml);
    }
    for (int i = 0; i < ps->n; i++) {
        struct pipeline *p = &ps->all[i].pipeline;
        if (changes_stored_rows(p->pw->dml) && (changing > 1 || may_repeat_rows(p->pw))) {
            if (ps->changed.keys.a == NULL) {
                changed_init(&ps->changed, a, changing > 1);
            }
            p->changed = &ps->changed;
        }
    }
}

static void share_pending(struct parts *ps, struct arena *a)
{
    struct pending *pending = NULL;
    for (int i = 0; i < ps->n; i++) {
        struct pipeline *upsert = &ps->all[i].pipeline;
        if (upsert->pw->dml->conflict == CONFLICT_ERROR) {
            continue;
        }
        upsert->w.upsert = upsert->pw->dml;
        pending = pending != NULL ? pending : pending_create(a);
        for (int k = 0; k < ps->n; k++) {
            struct pipeline *p = &ps->all[k].pipeline;
            if (is_kin(p->pw->t.table, upsert->pw->t.table)) {
                p->w.pending = pending;
            }
        }
    }
}

static struct parts *parts_create(struct run *r)
{
    const struct plan *plan = r->plan;
    struct parts *ps = ARENA_NEW(r->arena, struct parts);
    ps->n = plan->nparts + (plan->write != NULL ? 1 : 0);
    ps->all = ARENA_ARRAY(r->arena, struct part, ps->n);
    ps->sendings = ARENA_ARRAY(r->arena, struct sending, ps->n * 3);
    for (int i = 0; i < ps->n; i++) {
        const struct plan_write *pw = i < plan->nparts ? plan->parts[i] : plan->write;
        struct pipeline *p = &ps->all[i].pipeline;
        pipeline_init(p, r, pw);
        p->w.pw = pw;
        p->w.early = early_of(r, pw->dml);
        p->w.only_deletes = ps->n == 1 && pw->dml->tag == PLAN_DELETE;
        p->w.ends_transaction = ps->n == 1 && r->x->is_last && run_is_fast(r) &&
                                (!changes_stored_rows(pw->dml) || !foreign_has_actions(&pw->t));
    }
    if (plan->q->has_late_locks || (plan->effects != NULL && plan->effects->watches != NULL)) {
        key_set_init(&ps->old_keys, r->arena);
        key_set_init(&ps->reads, r->arena);
    }
    share_changed(ps, r->arena);
    share_pending(ps, r->arena);
    return ps;
}

/* ---- late locks ---- */

static struct status *note_key(struct parts *ps, struct slice key, enum key_note note)
{
    int *notes = NULL;
    TRY(arena_reserve(ps->old_keys.a, key.len));
    key_set_add(&ps->old_keys, key, &notes);
    *notes |= (int)note;
    if (*notes != (KEY_CHANGED | KEY_READ_TWICE)) {
        return NULL;
    }
    return status_hint(
        status_sql(INVALID, "0A000",
                   "a correlated subquery cannot lock a row that its statement may already have "
                   "changed"),
        "Let the subquery return each row only once, or lock the rows in an earlier statement.");
}

struct status *parts_note_read(struct run *r, const struct lock_watch *w, struct slice key)
{
    SCOPED_BUF(entry);
    uintptr_t read = (uintptr_t)w;
    buf_put(&entry, &read, sizeof(read));
    buf_put(&entry, key.data, key.len);
    TRY(arena_reserve(r->parts->reads.a, entry.len));
    bool is_first = key_set_add(&r->parts->reads, buf_slice(&entry), NULL);
    return is_first ? NULL : note_key(r->parts, key, KEY_READ_TWICE);
}

struct status *parts_note_change(struct run *r, struct stored_row old)
{
    if (r->parts == NULL || r->parts->old_keys.a == NULL) {
        return NULL;
    }
    SCOPED_BUF(key);
    TRY(table_index_key(old.t->table, old.t->table->indexes[0], old.values, &key));
    return note_key(r->parts, buf_slice(&key), KEY_CHANGED);
}

bool parts_have_changed(const struct run *r, struct slice key)
{
    const int *notes = r->parts != NULL ? key_set_find(&r->parts->old_keys, key) : NULL;
    return notes != NULL && (*notes & KEY_CHANGED) != 0;
}

/* ---- computing ---- */

static bool has_ops(const struct part *p, enum write_phase from, enum write_phase to)
{
    int n = 0;
    for (int phase = (int)from; phase <= (int)to; phase++) {
        n += p->pipeline.w.phases[phase].n;
    }
    return n > 0 || p->pipeline.w.backlog != NULL;
}

static bool schedule(struct parts *ps, struct part *p, enum write_phase from, enum write_phase to)
{
    if (!has_ops(p, from, to) && p->in == NULL) {
        return false;
    }
    ASSERT(ps->nsendings < ps->n * 3);
    ps->sendings[ps->nsendings++] = (struct sending){p, from, to};
    return true;
}

/* An upsert may take a key that an unfinished part has deleted. That delete must be sent first. */
static void schedule_early_deletes(struct parts *ps)
{
    for (struct part *p = ps->computing; p != NULL; p = p->caller) {
        if (!p->has_early_deletes && p->pipeline.w.pending != NULL) {
            p->has_early_deletes = schedule(ps, p, PHASE_DELETE, PHASE_DELETE);
        }
    }
}

static void free_error(void *st)
{
    status_free(st);
}

static struct status *open_input(struct run *r, struct part *p, struct op **out)
{
    const struct plan_write *pw = p->pipeline.pw;
    p->is_begun = true;
    p->pipeline.batch = *r;
    TRY(pw->triggers != NULL ? triggers_begin(&p->pipeline) : NULL);
    return run_open(r, r->arena, pw->input, out);
}

static struct status *feed_all(struct run *r, struct part *p)
{
    struct op *in = p->in;
    p->in = NULL;
    p->is_done = true;
    if (in == NULL) {
        TRY(open_input(r, p, &in));
    }
    return p->pipeline.pw->dml->conflict != CONFLICT_ERROR
               ? feed_upserts(&p->pipeline, in, is_only_part(r))
               : feed_rows(&p->pipeline, in);
}

static struct status *feed_one(struct run *r, struct part *p)
{
    if (p->in == NULL) {
        struct op *in = NULL;
        TRY(open_input(r, p, &in));
        p->in = op_singly(r->arena, in);
    }
    return p->pipeline.pw->dml->conflict != CONFLICT_ERROR
               ? feed_next_upsert(&p->pipeline, p->in, &p->is_done)
               : feed_next(&p->pipeline, &p->in, &p->is_done);
}

/* Its operations take their place in the order before any reader gets a row of it. */
static struct status *compute_by(struct run *r, struct part *p,
                                 struct status *(*feed)(struct run *r, struct part *p))
{
    struct parts *ps = r->parts;
    const struct plan_write *pw = p->pipeline.pw;
    bool is_first = !p->is_begun;
    if (p->is_done || p->error != NULL) {
        return p->error != NULL ? status_copy(p->error) : NULL;
    }
    if (pw->dml->conflict != CONFLICT_ERROR) {
        schedule_early_deletes(ps);
    }
    p->caller = ps->computing;
    ps->computing = p;
    struct status *st = feed(r, p);
    if (st == NULL && p->is_done && pw->triggers != NULL) {
        st = triggers_end(&p->pipeline);
    }
    ps->computing = p->caller;
    if (st != NULL) { /* the caller may drop it, as bind_expr() does, and ask again later */
        p->error = status_copy(st);
        arena_on_free(r->arena, free_error, p->error);
        return st;
    }
    if (is_first) {
        schedule(ps, p, PHASE_DELETE, PHASE_PUT);
    }
    return NULL;
}

static struct status *compute(struct run *r, struct part *p)
{
    return compute_by(r, p, feed_all);
}

struct part_reader {
    struct op_base base;
    struct run *r;
    struct part *part;
    int at; /* among the batches that it has returned */
};

static struct status *part_reader_run(struct fiber *f, struct op_base *base, struct batch **out)
{
    struct part_reader *o = CONTAINER_OF(base, struct part_reader, base);
    const struct batch_list *returned = &o->part->pipeline.returned;
    TRY(op_turn(f, base));
    while (o->at == returned->n && (!o->part->is_done || o->part->error != NULL)) {
        TRY(compute_by(o->r, o->part, feed_one));
    }
    *out = o->at < returned->n ? returned->b[o->at++] : NULL;
    return NULL;
}

/* Unless it goes in steps, an upsert looks at what whole parts have written to its table (pending.h). */
static bool computes_on_demand(const struct run *r, const struct part *p)
{
    return run_interleaves(r) && (p->pipeline.buffer != NULL || p->pipeline.w.pending == NULL);
}

static struct part *part_of(const struct run *r, const struct cte *c)
{
    struct part *p = r->parts->all;
    while (p->pipeline.pw->cte != c) {
        p++;
        ASSERT(p < r->parts->all + r->parts->n);
    }
    return p;
}

struct status *parts_begin(struct run *r, const struct cte *c)
{
    struct part *p = part_of(r, c);
    if (p->is_begun) {
        return NULL;
    }
    while (p->pipeline.returned.n == 0 && !p->is_done) {
        TRY(compute_by(r, p, computes_on_demand(r, p) ? feed_one : feed_all));
    }
    return NULL;
}

struct status *part_open(struct run *r, struct arena *a, const struct pnode *n, struct op **out)
{
    struct part *p = part_of(r, n->cte);
    if (!computes_on_demand(r, p)) {
        TRY(compute(r, p));
    }
    struct part_reader *o = op_alloc(a, sizeof(*o), n->ncols, n->types, part_reader_run);
    o->r = r;
    o->part = p;
    *out = &o->base.op;
    return NULL;
}

static struct op *returned_rows(struct run *r, const struct plan_write *pw,
                                struct batch_list *returned)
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

/* The client gets these rows after a write that may carry the commit. */
static struct status *check_result(struct run *r, const struct batch_list *rows)
{
    for (int i = 0; r->x->is_last && r->x->check_rows != NULL && i < rows->n; i++) {
        TRY(r->x->check_rows(r->f, r->x, rows->b[i]));
    }
    return NULL;
}

static struct status *compute_all(struct run *r, struct op **out)
{
    const struct plan *p = r->plan;
    struct parts *ps = r->parts;
    if (p->write != NULL) {
        TRY(compute(r, &ps->all[p->nparts]));
        TRY(check_result(r, &ps->all[p->nparts].pipeline.returned));
        *out = returned_rows(r, p->write, &ps->all[p->nparts].pipeline.returned);
    } else {
        struct op *in;
        struct batch_list rows = {0};
        TRY(run_open(r, r->arena, p->root, &in));
        TRY(materialize(r, r->arena, in, &rows));
        TRY(check_result(r, &rows));
        *out = op_batches(r->arena, p->root->ncols, p->root->types, rows.b, rows.n);
    }
    for (int i = p->nparts - 1; i >= 0; i--) {
        TRY(compute(r, &ps->all[i]));
    }
    return NULL;
}

/* ---- sending ---- */

static struct status *send(const struct sending *s, bool is_last)
{
    struct writer *w = &s->part->pipeline.w;
    if (w->backlog != NULL) {
        return s->from == PHASE_CHECK ? backlog_check(w) : backlog_write(w);
    }
    return writer_flush_phases(w, s->from, s->to, is_last);
}

/* Nothing is left that could fail once the operations are sent. */
static bool may_carry_commit(const struct run *r)
{
    const struct exec *x = r->x;
    return x->is_last && run_is_fast(r) && x->foreign == NULL &&
           (x->deferred == NULL || x->deferred->n == 0);
}

static struct status *send_all(struct run *r)
{
    struct parts *ps = r->parts;
    struct write_buffer *buffer = write_buffer_of(r);
    if (buffer != NULL && ps->all->pipeline.w.backlog == NULL) {
        TRY(write_buffer_add(buffer, &ps->all->pipeline.w));
        return r->x->foreign != NULL ? write_buffer_send(buffer) : NULL;
    }
    if (ps->n == 1) {
        return writer_flush(&ps->all->pipeline.w, may_carry_commit(r));
    }
    for (int i = 0, writes = ps->nsendings; i < writes; i++) {
        if (ps->sendings[i].to == PHASE_PUT) {
            schedule(ps, ps->sendings[i].part, PHASE_CHECK, PHASE_CHECK);
        }
    }
    for (int i = 0; i < ps->nsendings; i++) {
        TRY(send(&ps->sendings[i], may_carry_commit(r) && i == ps->nsendings - 1));
    }
    return NULL;
}

static struct status *write_parts(struct run *r, struct op **out)
{
    struct write_scope scope;
    r->parts = parts_create(r);
    struct status *st = write_scope_begin(&scope, r);
    for (int i = 0; i < r->parts->n; i++) {
        write_scope_add(&scope, &r->parts->all[i].pipeline);
    }
    st = st == NULL ? compute_all(r, out) : st;
    if (r->closes_ctes) {
        close_ctes(r);
    }
    st = st == NULL ? send_all(r) : st;
    for (int i = 0; i < r->parts->n; i++) {
        op_close(r->parts->all[i].in);
    }
    writer_abandon(r->f, &r->parts->all->pipeline.w);
    return write_scope_end(&scope, st);
}

/* The shards never change a key, but cursors must learn of the rows that are deleted. */
static bool may_change_in_shards(const struct run *r)
{
    const struct plan_write *pw = r->plan->write;
    return run_is_fast(r) && is_lone_write(r) && pw->in_shards != NULL &&
           !pipeline_keeps_order(r, pw) &&
           !(pw->dml->tag == PLAN_DELETE && row_trail_wants(r, pw->t.table));
}

/* As in PostgreSQL, a statement is refused even if it finds no row. Partitions, heirs and the actions
 * of MERGE are checked row by row. */
static struct status *check_identity(const struct run *r, const struct plan_write *pw)
{
    if (pw == NULL || pw->t.refused_actions == 0 || pw->t.tree != NULL) {
        return NULL;
    }
    bool is_update = pw->dml->tag == PLAN_UPDATE || pw->dml->conflict == CONFLICT_UPDATE;
    return is_update || pw->dml->tag == PLAN_DELETE ? identity_need(r, &pw->t, is_update) : NULL;
}

struct status *run_write(struct run *r, struct op **out)
{
    const struct plan_write *pw = r->plan->write;
    TRY(check_identity(r, pw));
    for (int i = 0; i < r->plan->nparts; i++) {
        TRY(check_identity(r, r->plan->parts[i]));
    }
    r->closes_ctes = ctes_are_lazy(r->plan);
    if (may_change_in_shards(r)) {
        struct batch_list returned = {0};
        bool is_done = false;
        TRY(change_in_shards(r, pw, &returned, &is_done));
        if (is_done) {
            *out = returned_rows(r, pw, &returned);
            return NULL;
        }
    }
    bool is_action = r->x->foreign != NULL; /* its events join the queue that runs it */
    if (is_action) {
        return write_parts(r, out);
    }
    struct deferred_statement checks = deferred_statement_begin(r->x->deferred);
    struct status *st = altered_explain(r, foreign_finish(r, write_parts(r, out)));
    return deferred_statement_end(r->f, r->x, checks, st);
}
