/* See shared_results.h. */
#include "shared_results.h"

#include "analyze/analyze.h"
#include "analyze/rel_facts.h"
#include "base/stack.h"
#include "catalog/routine.h"
#include "pnode.h"

/* Why the part of a tree that is visited runs again. Only the innermost reason counts. */
struct repetition {
    enum { NOT_REPEATED, FOR_ANY_VAR, FOR_ALL_VARS, FOR_STEP, FOR_SHARED_QUERY } kind;
    /* FOR_ANY_VAR: one of these changes, as for a sub-select. FOR_ALL_VARS: all of them change, as for
     * a lateral join. */
    int nvars;
    const int *vars;
    int work; /* FOR_STEP */
};

/* Whether the query stands at the top of the sub-select with these outer vars, and uses the row for
 * which that is evaluated. The vars of rows further out are outer ones for the parent scope too. */
static bool uses_nearest_row(const struct cte *c, const int *outer)
{
    const struct scope *parent = c->scope->parent;
    for (int i = 0; c->uses != NULL && c->scope->outer == outer && i < c->uses->nouter; i++) {
        if (layout_find(parent->nouter, parent->outer, c->uses->outer[i]) < 0) {
            return true;
        }
    }
    return false;
}

/* Whether the query would have to run again at each repetition anyway. */
static bool changes_with(const struct cte *c, struct repetition around)
{
    int used = 0;
    for (int i = 0; c->uses != NULL && i < around.nvars; i++) {
        used += layout_find(c->uses->nouter, c->uses->outer, around.vars[i]) >= 0;
    }
    switch (around.kind) {
    case NOT_REPEATED:
        return true;
    case FOR_ANY_VAR:
        return used == around.nvars || uses_nearest_row(c, around.vars);
    case FOR_ALL_VARS:
        return used > 0;
    case FOR_STEP:
        return c->reads_work && c->read_work == around.work;
    case FOR_SHARED_QUERY:
        break;
    }
    return false;
}

static struct repetition for_outer_values(int nvars, const int *vars)
{
    return (struct repetition){
        .kind = nvars > 0 ? FOR_ANY_VAR : NOT_REPEATED, .nvars = nvars, .vars = vars};
}

/* Whether PostgreSQL merges the subquery with this select list into its parent. It does not if the list
 * calls a volatile function, or if the subquery has more than FROM and WHERE. */
static bool is_merged(const struct query *q, const struct rel *list)
{
    for (int i = 0; i < list->nexprs; i++) {
        if (expr_has_effects(q, list->exprs[i]) || expr_is_kept(list->exprs[i])) {
            return false;
        }
    }
    return list->is_from_item; /* See mark_bare_lists() in analyze/select.c. */
}

/* The column of an outer query that a merged subquery only passes on as this var of r; or NULL. */
static struct expr *outer_column_behind(const struct query *q, const struct rel *r, int var)
{
    while (r != NULL && rel_has_var(r, var)) {
        if (r->kind == REL_PROJECT) {
            if (!is_merged(q, r)) {
                return NULL;
            }
            struct expr *e = r->exprs[layout_find(r->nvars, r->vars, var)];
            if (e->kind != EXPR_COLUMN || !rel_has_var(r->left, e->index)) {
                return e->kind == EXPR_COLUMN ? e : NULL;
            }
            var = e->index;
        } else if (r->kind != REL_FILTER && (r->kind != REL_JOIN || r->join != JOIN_INNER)) {
            return NULL;
        }
        r = r->kind == REL_JOIN && !r->is_lateral && rel_has_var(r->right, var) ? r->right
                                                                                : r->left;
    }
    return NULL;
}

struct input {
    const struct query *q;
    const struct rel *rows;
    const int *outer; /* of the sub-select that is visited */
};

/* Whether a subquery that uses this outer var may have a WITH clause, so that it is not merged either. */
static bool may_have_with(const struct input *in, int var)
{
    for (int i = 0; i < in->q->nctes; i++) {
        const struct scope *sc = in->q->ctes[i]->scope;
        if (sc->outer != in->outer && layout_find(sc->nouter, sc->outer, var) >= 0) {
            return true;
        }
    }
    return false;
}

/* PostgreSQL merges such a subquery into its parent, whose sub-selects then use the outer column. */
static void pass_outer_columns(struct expr **e, void *ctx)
{
    const struct input *in = ctx;
    const struct subplan *sp = (*e)->kind == EXPR_SUBPLAN ? in->q->subplans[(*e)->index] : NULL;
    for (int i = 0; sp != NULL && sp->may_differ && i < sp->nouter; i++) {
        struct expr **arg = &(*e)->args[sp->nlhs + i];
        struct expr *outer = (*arg)->kind == EXPR_COLUMN
                                 ? outer_column_behind(in->q, in->rows, (*arg)->index)
                                 : NULL;
        *arg = outer != NULL && !may_have_with(in, outer->index) ? outer : *arg;
    }
}

static void visit_exprs(const struct query *q, const struct rel *r, const int *outer)
{
    struct input in = {q, r->left, outer};
    for (int i = 0; r->kind == REL_PROJECT && i < r->nexprs; i++) {
        expr_walk(&r->exprs[i], pass_outer_columns, &in);
    }
    for (int i = 0; r->kind == REL_FILTER && i < r->nconds; i++) {
        expr_walk(&r->conds[i], pass_outer_columns, &in);
    }
}

static struct status *visit(const struct query *q, const struct rel *r, struct repetition around,
                            bool *may_differ);

static struct status *visit_cte(const struct query *q, struct cte *c, struct repetition around,
                                bool *may_differ)
{
    if (c->is_decided || c->dml != NULL) {
        return NULL;
    }
    c->is_decided = true;
    if (c->may_differ) {
        if (c->refs > 1 || !changes_with(c, around) ||
            c->written->ctematerialized == PG_QUERY__CTEMATERIALIZE__CTEMaterializeAlways) {
            c->materialize = PG_QUERY__CTEMATERIALIZE__CTEMaterializeAlways;
        } else if (cte_is_shared(c)) {
            c->materialize = PG_QUERY__CTEMATERIALIZE__CTEMaterializeNever;
        }
    }
    if (c->materialize == PG_QUERY__CTEMATERIALIZE__CTEMaterializeNever ||
        (c->materialize != PG_QUERY__CTEMATERIALIZE__CTEMaterializeAlways && c->refs == 1)) {
        *may_differ |= c->may_differ; /* It may become a part of its reader. */
        return visit(q, c->rel, around, may_differ);
    }
    struct repetition own = {.kind = cte_is_shared(c) ? FOR_SHARED_QUERY : NOT_REPEATED};
    return visit(q, c->rel, own, &(bool){false});
}

/* Sets *may_differ if such a WITH query may be inlined into the tree. */
static struct status *visit(const struct query *q, const struct rel *r, struct repetition around,
                            bool *may_differ)
{
    TRY(stack_check());
    for (; r != NULL; r = r->left) {
        if (around.kind != NOT_REPEATED) {
            visit_exprs(q, r, around.vars);
        }
        if (r->kind == REL_CTE) {
            TRY(visit_cte(q, r->cte, around, may_differ));
        }
        struct repetition right = around;
        if (r->kind == REL_RECURSE) {
            right = (struct repetition){.kind = FOR_STEP, .work = r->work};
        } else if (r->is_lateral) {
            right = (struct repetition){
                .kind = FOR_ALL_VARS, .nvars = r->left->nvars, .vars = r->left->vars};
        }
        TRY(visit(q, r->right, right, may_differ));
    }
    return NULL;
}

static struct status *visit_statement(const struct query *q, const struct block *b)
{
    return visit(q, b->rel, (struct repetition){.kind = NOT_REPEATED}, &(bool){false});
}

static void find_works(struct query *q, struct subplan *sp)
{
    sp->reads_work = ARENA_ARRAY(q->arena, bool, q->nworks);
    for (int work = 0; work < q->nworks; work++) {
        sp->reads_work[work] = rel_reads_work(q, sp->rel, work);
    }
}

struct status *shared_results_decide(struct query *q)
{
    for (int i = 0; i < q->nsubplans; i++) {
        struct subplan *sp = q->subplans[i];
        sp->may_differ = rel_may_differ(q, sp->rel);
        if (sp->may_differ && q->nworks > 0) {
            find_works(q, sp);
        }
        TRY(visit(q, sp->rel, for_outer_values(sp->nouter, sp->outer), &sp->may_differ));
    }
    for (int i = 0; i < q->nctes; i++) {
        if (q->ctes[i]->dml != NULL) {
            TRY(visit_statement(q, &q->ctes[i]->dml->block));
        }
    }
    return visit_statement(q, q->dml != NULL ? &q->dml->block : &q->block);
}
