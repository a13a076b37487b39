/* See large_query.h. */
#include "large_query.h"

#include "analyze/analyze_limits.h"

enum { UNBALANCED_MAX = 16, ALWAYS_PUSHED = 32 };

struct status *planner_step(struct planner *p)
{
    if (p->st == NULL) {
        p->st = query_step(p->q, p->f, PLAN_MARGIN / 4);
    }
    return p->st;
}

bool planner_may_push(const struct planner *p, int index, const struct expr *above,
                      const struct expr *below)
{
    return arena_used(p->a) < PLAN_BUDGET / 16 ||
           (index < ALWAYS_PUSHED && expr_weight(below) <= expr_weight(above));
}

/* An input of a UNION, and its columns in the order of the result. */
struct branch {
    struct rel *rel;
    int *outs;
};

/* Whether the left input of `r` is a UNION whose branches can be branches of `top` instead. */
static bool continues(const struct rel *top, const struct rel *r)
{
    const struct rel *left = r->left;
    return left->kind == REL_SETOP && left->estimate == NULL && r->left_outs == left->vars &&
           (left->setop == SETOP_UNION_ALL || left->setop == top->setop);
}

static struct branch union_all(struct planner *p, const struct rel *top,
                               const struct branch *branches, int n);

static void set_inputs(struct planner *p, const struct rel *top, struct rel *r,
                       const struct branch *branches, int n)
{
    struct branch left = union_all(p, top, branches, n / 2);
    struct branch right = union_all(p, top, branches + n / 2, n - n / 2);
    r->left = left.rel;
    r->left_outs = left.outs;
    r->right = right.rel;
    r->right_outs = right.outs;
}

static struct branch union_all(struct planner *p, const struct rel *top,
                               const struct branch *branches, int n)
{
    if (n == 1) {
        return branches[0];
    }
    struct rel *r = rel_new(p->q, REL_SETOP, NULL);
    r->setop = SETOP_UNION_ALL;
    r->nvars = top->nvars;
    r->vars = ARENA_ARRAY(p->a, int, top->nvars + 1);
    for (int i = 0; i < top->nvars; i++) {
        struct var like = p->q->vars[top->vars[i]];
        r->vars[i] = query_var(p->q, like.name, like.type, like.typmod);
        p->q->vars[r->vars[i]].collation = like.collation;
    }
    set_inputs(p, top, r, branches, n);
    return (struct branch){r, r->vars};
}

void union_balance(struct planner *p, struct rel *r)
{
    if (r->setop != SETOP_UNION && r->setop != SETOP_UNION_ALL) {
        return;
    }
    int n = 2;
    for (const struct rel *link = r; continues(r, link); link = link->left) {
        n++;
    }
    if (n <= UNBALANCED_MAX) {
        return;
    }
    struct branch *branches = ARENA_ARRAY(p->a, struct branch, n);
    const struct rel *link = r;
    for (int i = n - 1; i > 0; i--, link = link->left) {
        branches[i] = (struct branch){link->right, link->right_outs};
        branches[0] = (struct branch){link->left, link->left_outs};
    }
    set_inputs(p, r, r, branches, n);
}
