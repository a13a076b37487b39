/* See late_locks.h. */
#include "late_locks.h"

#include "analyze/rel_facts.h"
#include "plan/effects.h"
#include "sql/join.h"
#include "watched_locks.h"

#include <limits.h>

struct walk {
    struct query *q;
    const struct dml *write; /* the innermost one that is visited, or NULL */
    int nbegun;
    const struct dml **begun;    /* the writes that may have changed stored rows by now */
    int *next_visit;             /* by WITH query: the least nbegun at which a visit finds news */
    const struct cte **begun_as; /* their WITH queries */
    int joined_from, joined_to;  /* those of them that are on the left of the joins above */
    const struct late_join *joins;
    const struct lock_watch *watches;
    int *repeated_at;     /* by WITH query: the last pass of visit_repeated_cte() over it */
    bool is_watched;      /* A join may read it before the write gets a row. */
    bool is_read_whole;   /* by a write, before that changes a row */
    bool is_for_next_row; /* Only what a write computes again for each row is visited. */
    bool is_in_join;      /* in a condition, which a join tests for many rows at once */
    bool is_in_exists;    /* that uses the target, so that PostgreSQL may join the two */
    bool is_refused;
};

static void visit(struct walk *w, struct rel *r);

static void mark_tables(struct walk *w, struct rel *r)
{
    for (; r != NULL; r = r->left) {
        bool is_read = r->kind == REL_TABLE && r->lock != LOCK_NONE &&
                       (w->write == NULL || r->col_vars != w->write->old_vars);
        if (is_read && w->is_watched && is_kin(r->table, w->write->table)) {
            struct lock_watch *watch = ARENA_NEW(w->q->arena, struct lock_watch);
            *watch = (struct lock_watch){w->watches, r->table, r->col_vars};
            w->watches = watch;
        }
        is_read &= !w->is_watched;
        for (int i = 0; is_read && i < w->nbegun; i++) {
            r->is_locked_late |= is_kin(r->table, w->begun[i]->table);
        }
        for (int i = w->joined_from; is_read && i < w->joined_to; i++) {
            if (w->begun_as[i] != NULL && is_kin(r->table, w->begun[i]->table)) {
                struct late_join *j = ARENA_NEW(w->q->arena, struct late_join);
                *j = (struct late_join){w->joins, r->col_vars, w->begun_as[i]};
                w->joins = j;
            }
        }
        w->is_refused |= is_read && w->is_in_join && is_kin(r->table, w->write->table);
        w->q->has_late_locks |= r->is_locked_late;
        mark_tables(w, r->right);
    }
}

static void visit_expr(void *walk, const struct expr *e)
{
    struct walk *w = walk;
    for (int i = 0; e != NULL && i < e->nargs; i++) {
        visit_expr(w, e->args[i]);
    }
    if (e != NULL && e->kind == EXPR_SUBPLAN) {
        const struct subplan *sp = w->q->subplans[e->index];
        bool is_watched = w->is_watched, is_in_exists = w->is_in_exists;
        bool uses_target = w->is_for_next_row && w->write->tag != PLAN_INSERT &&
                           expr_uses(e, (int)w->write->table->n_columns, w->write->old_vars);
        w->is_watched |= is_in_exists && !uses_target; /* It may be a key of that join. */
        w->is_in_exists = uses_target && sp->kind == SUBPLAN_EXISTS;
        visit(w, !w->is_for_next_row || sp->nouter > 0 ? sp->rel : NULL);
        w->is_watched = is_watched;
        w->is_in_exists = is_in_exists;
    }
}

static bool uses_rel(const struct expr *e, const struct rel *r)
{
    return expr_uses(e, r->nvars, r->vars);
}

/* Whether only the join can test the condition, and not one of its sides. */
static bool stays_in_join(const struct rel *join, const struct expr *e)
{
    bool left = uses_rel(e, join->left), right = uses_rel(e, join->right);
    return (left && (right || join_gives_unmatched(join->join, true))) ||
           (right && join_gives_unmatched(join->join, false));
}

/* Whether a condition of the filter may be moved below a join that reads ahead. */
static bool may_sink(const struct rel *filter, const struct expr *e)
{
    for (const struct rel *r = filter->left; r != NULL; r = r->left) {
        if (r->kind == REL_JOIN && uses_rel(e, r->right) &&
            (r->is_lateral || uses_rel(e, r->left))) {
            return false;
        }
        if (r->kind == REL_JOIN && !r->is_lateral) {
            return true;
        }
    }
    return false;
}

/* r is a join or a filter. */
static void visit_cond(struct walk *w, const struct rel *r, const struct expr *e)
{
    if (e->kind == EXPR_AND) {
        for (int i = 0; i < e->nargs; i++) {
            visit_cond(w, r, e->args[i]);
        }
        return;
    }
    bool is_watched = w->is_watched, is_in_join = w->is_in_join;
    w->is_watched |= r->kind == REL_JOIN ? !stays_in_join(r, e) : may_sink(r, e);
    w->is_in_join |= r->kind == REL_JOIN && !w->is_watched;
    visit_expr(w, e);
    w->is_watched = is_watched;
    w->is_in_join = is_in_join;
}

static void visit_repeated(struct walk *w, const struct rel *r);

/* A WITH query is computed as far as it is read, and again for each outer row that it uses. */
static void visit_repeated_cte(struct walk *w, const struct cte *c)
{
    int pass = 4 * w->nbegun + 2 * w->is_in_join + w->is_watched;
    if (c->dml != NULL || w->repeated_at[c->id] == pass) {
        return;
    }
    w->repeated_at[c->id] = pass;
    if (c->uses != NULL) {
        visit(w, c->rel);
    } else {
        visit_repeated(w, c->rel);
    }
}

static bool reads_all_first(const struct walk *w, const struct rel *r)
{
    return r->kind == REL_SORT || r->naggs > 0 ||
           (w->is_watched && (r->kind == REL_AGG || r->kind == REL_DISTINCT));
}

/* What the input of a write computes again for each row. Only a lateral join does not read ahead. */
static void visit_repeated(struct walk *w, const struct rel *r)
{
    bool is_watched = w->is_watched;
    for (; r != NULL && !reads_all_first(w, r); r = r->left) {
        if (r->kind == REL_CTE) {
            visit_repeated_cte(w, r->cte);
        } else if (r->kind != REL_JOIN && r->kind != REL_FILTER) {
            rel_exprs(r, visit_expr, w);
        }
        for (int i = 0; i < r->nconds; i++) {
            visit_cond(w, r, r->conds[i]);
        }
        w->is_watched |= r->kind == REL_JOIN && !r->is_lateral;
        if (r->is_lateral) {
            visit(w, r->right);
        } else {
            visit_repeated(w, r->right);
        }
    }
    w->is_watched = is_watched;
}

static bool uses_only(const struct expr *e, const struct rel *side, const struct rel *other)
{
    return uses_rel(e, side) && !uses_rel(e, other);
}

/* Whether an index on the left side of the join could serve the condition. */
static bool is_index_cond(const struct rel *join, const struct expr *e)
{
    if (e->kind == EXPR_AND || e->kind == EXPR_OR) {
        int n = 0;
        for (int i = 0; i < e->nargs; i++) {
            n += is_index_cond(join, e->args[i]);
        }
        return e->kind == EXPR_AND ? n > 0 : n == e->nargs;
    }
    bool is_operator = e->kind == EXPR_CALL && e->nargs == 2 && e->func->op != NULL;
    if (is_operator && !expr_is_op(e, "<>")) {
        return uses_only(e->args[0], join->left, join->right) ||
               uses_only(e->args[1], join->left, join->right);
    }
    return (e->kind == EXPR_IN || e->kind == EXPR_ANY_ARRAY) && !e->negate &&
           uses_only(e->args[0], join->left, join->right);
}

/* Makes the operands of an index condition that lock rows columns of the right side. */
static void compute_keys(struct query *q, struct rel *join, struct expr *cond)
{
    if (!is_index_cond(join, cond)) {
        return;
    }
    for (int i = 0; i < cond->nargs; i++) {
        struct expr *e = cond->args[i];
        if (cond->kind == EXPR_AND || cond->kind == EXPR_OR) {
            compute_keys(q, join, e);
        } else if (uses_only(e, join->right, join->left) && expr_locks_rows(q, e) &&
                   !expr_is_volatile(e)) {
            join->right = rel_widen(q, join->right, 1);
            cond->args[i] = query_column(q, rel_add_column(q, join->right, "?column?", e));
            const struct rel *wider = rel_join(q, join->join, join->left, join->right);
            join->nvars = wider->nvars;
            join->vars = wider->vars;
        }
    }
}

/* In `UPDATE t FROM f WHERE t.id = (SELECT ... f.x ... FOR UPDATE)`, the sub-select is a key of the join
 * in PostgreSQL. So it becomes a column of f. Run for each pair, it would claim one row after the other. */
static void compute_join_keys(struct query *q, const struct dml *d)
{
    struct rel *filter = d->has_from && d->block.rel->kind == REL_LOCK ? d->block.rel->left : NULL;
    if (filter == NULL || filter->kind != REL_FILTER || filter->left->kind != REL_JOIN) {
        return;
    }
    for (int i = 0; i < filter->nconds; i++) {
        compute_keys(q, filter->left, filter->conds[i]);
    }
    filter->nvars = filter->left->nvars;
    filter->vars = filter->left->vars;
}

/* c is NULL for the statement's own write. */
static void visit_write(struct walk *w, const struct dml *d, const struct cte *c)
{
    struct walk around = *w;
    compute_join_keys(w->q, d);
    w->write = d;
    w->is_read_whole = true;
    visit(w, d->block.rel);
    w->is_read_whole = false;
    if (d->tag != PLAN_INSERT || d->conflict == CONFLICT_UPDATE) {
        w->begun_as[w->nbegun] = c;
        w->begun[w->nbegun++] = d;
        w->is_for_next_row = true;
        visit_repeated(w, d->block.rel);
        w->is_for_next_row = false;
    }
    write_exprs(d, visit_expr, w);
    around.nbegun = w->nbegun;
    around.joins = w->joins;
    around.watches = w->watches;
    around.is_refused = w->is_refused;
    *w = around;
}

static void visit_cte(struct walk *w, const struct cte *c)
{
    /* Other writes hash a WITH query that their sub-selects read, as a semi join does. */
    if (w->is_for_next_row && (c->uses != NULL || w->write->tag == PLAN_INSERT)) {
        visit_repeated_cte(w, c);
    }
    if (w->is_for_next_row || w->nbegun < w->next_visit[c->id]) {
        return;
    }
    int joined_to = w->joined_to;
    if (w->next_visit[c->id] > 0) { /* The write may read it, so it cannot wait for the write. */
        w->joined_to = 0;
    }
    w->next_visit[c->id] = c->dml != NULL || w->is_read_whole ? INT_MAX : w->nbegun + 1;
    if (c->dml != NULL) {
        visit_write(w, c->dml, c);
    } else {
        visit(w, c->rel);
    }
    w->joined_to = joined_to;
}

static void visit(struct walk *w, struct rel *r)
{
    if (r == NULL) {
        return;
    }
    bool is_read_whole = w->is_read_whole;
    w->is_read_whole &= r->limit == NULL;
    if (r->kind == REL_CTE) {
        visit_cte(w, r->cte);
    }
    int before = w->nbegun, joined_from = w->joined_from, joined_to = w->joined_to;
    visit(w, r->left);
    if (r->kind == REL_JOIN && w->nbegun > before) {
        w->joined_from = joined_to > 0 ? joined_from : before;
        w->joined_to = w->nbegun;
    }
    visit(w, r->right);
    w->joined_from = joined_from;
    w->joined_to = joined_to;
    int nbegun = w->nbegun;
    rel_exprs(r, visit_expr, w);
    if (w->nbegun > nbegun && r->kind != REL_JOIN) {
        visit(w, r->left); /* Its later rows follow the write that the first one has started. */
    }
    if (r->kind == REL_LOCK) {
        mark_tables(w, r->left);
    }
    w->is_read_whole = is_read_whole;
}

struct status *late_locks_mark(struct query *q, struct effects *out)
{
    bool writes = q->dml != NULL;
    for (int i = 0; i < q->nctes; i++) {
        writes |= q->ctes[i]->dml != NULL;
    }
    if (!writes || !q->has_locks) {
        return NULL;
    }
    struct walk w = {.q = q,
                     .begun = ARENA_ARRAY(q->arena, const struct dml *, q->nctes + 1),
                     .begun_as = ARENA_ARRAY(q->arena, const struct cte *, q->nctes + 1),
                     .repeated_at = ARENA_ARRAY(q->arena, int, q->nctes + 1),
                     .next_visit = ARENA_ARRAY(q->arena, int, q->nctes + 1)};
    if (q->dml != NULL) {
        visit_write(&w, q->dml, NULL);
    } else {
        visit(&w, q->block.rel);
    }
    for (int i = q->nctes - 1; i >= 0; i--) { /* The writes that nobody has read come last. */
        if (q->ctes[i]->dml != NULL) {
            visit_cte(&w, q->ctes[i]);
        }
    }
    if (w.is_refused) {
        return status_hint(
            status_sql(INVALID, "0A000",
                       "a correlated sub-select in a join condition cannot lock rows of the table "
                       "that MERGE or ON CONFLICT DO UPDATE changes"),
            "Lock the rows in an earlier statement, and remove the locking clause.");
    }
    out->late_joins = w.joins;
    out->watches = w.watches;
    return NULL;
}
