/* See claims.h. */
#include "claims.h"

#include "analyze/rel_facts.h"
#include "base/stack.h"
#include "estimate.h"
#include "rewrite.h"

enum { DEPTH_MAX = 32 };

/* ---- copies of subqueries ---- */

static void see_subplan(void *found, const struct expr *e)
{
    *(bool *)found |= expr_has_kind(e, EXPR_SUBPLAN);
}

/* Whether a copy of the nodes shares nothing with the original that the planner changes. */
static bool can_copy(const struct rel *r, int depth)
{
    if (r == NULL) {
        return true;
    }
    bool has_subplan = r->guard != NULL && expr_has_kind(r->guard, EXPR_SUBPLAN);
    rel_exprs(r, see_subplan, &has_subplan);
    bool is_plain = r->kind == REL_TABLE || r->kind == REL_FILTER || r->kind == REL_PROJECT ||
                    r->kind == REL_JOIN || r->kind == REL_AGG || r->kind == REL_SORT ||
                    r->kind == REL_LIMIT;
    return is_plain && !has_subplan && !r->is_lateral && r->lock == LOCK_NONE &&
           depth < DEPTH_MAX && can_copy(r->left, depth + 1) && can_copy(r->right, depth + 1);
}

/* An uncorrelated subquery would read the same again, so it stays an ordinary read. */
static bool can_copy_all(const struct query *q, const struct expr *e)
{
    const struct subplan *sp = e->kind == EXPR_SUBPLAN ? q->subplans[e->index] : NULL;
    bool can = sp == NULL || (sp->nouter > 0 && sp->kind != SUBPLAN_ROW && sp->plan == NULL &&
                              can_copy(sp->rel, 0));
    for (int i = 0; i < e->nargs && can; i++) {
        can = can_copy_all(q, e->args[i]);
    }
    return can;
}

static struct rel *copy_unvalidated(struct planner *p, const struct rel *r)
{
    if (r == NULL) {
        return NULL;
    }
    struct rel *copy = rel_copy(p, r);
    copy->lock_wait = r->kind == REL_TABLE ? LOCK_SKIP : r->lock_wait;
    copy->left = copy_unvalidated(p, r->left);
    copy->right = copy_unvalidated(p, r->right);
    return copy;
}

static int add_subplan(struct planner *p, struct subplan *sp)
{
    struct query *q = p->q;
    size_t n = (size_t)q->nsubplans;
    q->subplans = arena_grow(p->a, q->subplans, n * sizeof(sp), (n + 1) * sizeof(sp));
    p->estimates->is_joined = arena_grow(p->estimates->a, p->estimates->is_joined, n, n + 1);
    p->estimates->is_joined[n] = false;
    q->subplans[n] = sp;
    q->subplans_cap = ++q->nsubplans;
    sp->id = (int)n;
    return sp->id;
}

static struct expr *copy_subquery(void *ctx, const struct expr *e)
{
    struct planner *p = ctx;
    if (e->kind != EXPR_SUBPLAN) {
        return NULL;
    }
    struct subplan *sp = ARENA_NEW(p->a, struct subplan);
    *sp = *p->q->subplans[e->index];
    sp->rel = copy_unvalidated(p, sp->rel);
    struct expr *copy = ARENA_NEW(p->a, struct expr);
    *copy = *e;
    copy->index = add_subplan(p, sp);
    copy->args = ARENA_ARRAY(p->a, struct expr *, e->nargs + 1);
    for (int i = 0; i < e->nargs; i++) {
        copy->args[i] = expr_map(p->a, e->args[i], copy_subquery, p);
    }
    return copy;
}

struct expr *claims_copy_tests(struct planner *p, struct rel *filter)
{
    struct expr **tests = ARENA_ARRAY(p->a, struct expr *, filter->nconds + 1);
    int n = 0;
    for (int i = 0; i < filter->nconds; i++) {
        struct expr *e = filter->conds[i];
        if (expr_has_kind(e, EXPR_SUBPLAN) && !expr_has_effects(p->q, e) && can_copy_all(p->q, e)) {
            tests[n++] = e;
            filter->conds[i] = expr_map(p->a, e, copy_subquery, p);
        }
    }
    return conds_and(p, n, tests);
}

/* ---- finding claims ---- */

static bool has_claim(const struct rel *r, int depth)
{
    if (r == NULL || depth >= DEPTH_MAX) {
        return false;
    }
    if (r->kind == REL_CTE) {
        const struct cte *c = r->cte;
        return has_claim(c->dml != NULL ? c->dml->block.rel : c->rel, depth + DEPTH_MAX / 4);
    }
    return (r->kind == REL_TABLE && r->lock_wait == LOCK_SKIP) || has_claim(r->left, depth + 1) ||
           has_claim(r->right, depth + 1);
}

bool claims_are_below(const struct rel *r)
{
    const struct rel *below = r->kind == REL_FILTER ? r->left : r;
    return below->kind != REL_TABLE && has_claim(below, 0);
}

bool query_has_claims(const struct query *q)
{
    for (int i = 0; q->has_locks && i < q->nvars; i++) {
        if (q->vars[i].table != NULL && q->vars[i].table->lock_wait == LOCK_SKIP) {
            return true;
        }
    }
    return false;
}

/* ---- claims below outer joins ---- */

static struct status *find_nullable(const struct query *q, struct rel *r,
                                    const struct rel_path *above)
{
    if (r == NULL) {
        return NULL;
    }
    TRY(stack_check());
    if (r->kind == REL_LIMIT && r->limit != NULL) { /* Only the joins below it count from here. */
        return find_nullable(q, r->left, NULL);
    }
    struct rel_path here = {r, above};
    struct rel *marked = r->kind == REL_CTE ? r->cte->rel : r->kind == REL_LOCK ? r : NULL;
    if (marked != NULL && !marked->is_nullable && rel_is_nullable(q, r, above)) {
        marked->is_nullable = true; /* The tree of a WITH query is thus visited only once. */
        TRY(marked != r ? find_nullable(q, marked, &here) : NULL);
    }
    TRY(find_nullable(q, r->right, &here));
    return find_nullable(q, r->left, &here);
}

struct status *claims_find_nullable(struct query *q)
{
    if (!query_has_claims(q)) {
        return NULL;
    }
    for (int i = 0; i < q->nsubplans; i++) {
        TRY(find_nullable(q, q->subplans[i]->rel, NULL));
    }
    for (int i = 0; i < q->nctes; i++) {
        const struct cte *c = q->ctes[i];
        TRY(find_nullable(q, c->dml != NULL ? c->dml->block.rel : c->rel, NULL));
    }
    return find_nullable(q, q->dml != NULL ? q->dml->block.rel : q->block.rel, NULL);
}
