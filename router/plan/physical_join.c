/* See physical_join.h. */
#include "physical_join.h"

#include "access.h"
#include "append.h"
#include "early/lookup_tree.h"
#include "effects.h"
#include "estimate.h"
#include "outline/outline.h"
#include "search.h"
#include "simplify.h"
#include "sql/datetime.h"
#include "sql/join.h"

int pnode_key_column(struct planner *p, struct pnode **in, struct expr *e, type_oid type)
{
    struct expr *x = pnode_over(p, e, *in);
    if (x->type != type) {
        struct expr *cast = NULL;
        struct status *st = expr_cast(p->a, p->env->io, x, type, -1, CAST_IMPLICIT, &cast);
        if (st != NULL) {
            p->st = p->st == NULL ? st : p->st;
            return 0;
        }
        x = cast;
    }
    if (x->kind == EXPR_COLUMN) {
        return x->index;
    }
    int n = (*in)->ncols;
    struct pnode *pr = pnode_new(p, P_PROJECT, *in);
    pr->ncols = pr->nexprs = n + 1;
    pr->exprs = ARENA_ARRAY(p->a, struct expr *, n + 1);
    pr->types = ARENA_ARRAY(p->a, type_oid, n + 1);
    pr->vars = ARENA_ARRAY(p->a, int, n + 1);
    for (int i = 0; i < n; i++) {
        pr->exprs[i] = expr_column(p->a, (*in)->types[i], -1, i);
        pr->types[i] = (*in)->types[i];
        pr->vars[i] = (*in)->vars[i];
    }
    pr->exprs[n] = x;
    pr->types[n] = type;
    pr->vars[n] = -1;
    *in = pr;
    return n;
}

static void join_layout(struct planner *p, struct pnode *j)
{
    if (j->join == JOIN_SEMI || j->join == JOIN_ANTI) {
        j->ncols = j->left->ncols;
        j->types = j->left->types;
        j->vars = j->left->vars;
        return;
    }
    int l = j->left->ncols, n = l + j->right->ncols;
    j->ncols = n;
    j->types = ARENA_ARRAY(p->a, type_oid, n + 1);
    j->vars = ARENA_ARRAY(p->a, int, n + 1);
    for (int i = 0; i < n; i++) {
        const struct pnode *side = i < l ? j->left : j->right;
        j->types[i] = side->types[i < l ? i : i - l];
        j->vars[i] = side->vars[i < l ? i : i - l];
    }
}

static void residual(struct planner *p, struct pnode *j, int n, struct expr **conds)
{
    int l = j->left->ncols, total = l + j->right->ncols;
    int *vars = ARENA_ARRAY(p->a, int, total + 1);
    for (int i = 0; i < total; i++) {
        vars[i] = i < l ? j->left->vars[i] : j->right->vars[i - l];
    }
    j->filter = to_positions(p, conds_in_order(p, n, conds), total, vars);
}

/* The column that a key is, if it compares as the other side's does. */
static const struct expr *plain_key(const struct expr *e, const struct expr *other)
{
    const struct expr *column = strip_column(e), *partner = strip_column(other);
    return column != NULL && partner != NULL && column->type == partner->type &&
                   is_key_type(column->type, e->type) && is_key_type(column->type, other->type)
               ? column
               : NULL;
}

/* A date that is too late to be cast to a timestamp equals none, so its key is NULL. */
static struct expr *castable(struct planner *p, struct expr *e, type_oid to)
{
    enum { DATE_LT = 1087, DATE_EQ = 1086, FIRST_TOO_LATE = 106751983 /* 294277-01-01 */ };
    if (e->type != TYPE_DATE || to == TYPE_DATE || e->kind != EXPR_COLUMN) {
        return e;
    }
    struct expr *tests[2];
    for (int i = 0; i < 2; i++) {
        struct expr **args = ARENA_ARRAY(p->a, struct expr *, 2);
        args[0] = e;
        args[1] = expr_const(p->a, TYPE_DATE, datum_int(i == 0 ? FIRST_TOO_LATE : DATE_INFINITY));
        tests[i] = expr_call(p->a, func_by_id(i == 0 ? DATE_LT : DATE_EQ), TYPE_BOOL, 2, args);
    }
    struct expr *key =
        expr_bool(p->a, EXPR_CASE, 2, (struct expr *[]){expr_bool(p->a, EXPR_OR, 2, tests), e});
    key->type = TYPE_DATE;
    return key;
}

/* Gives a hash or lookup join its inputs. Equalities become its keys, and the rest its filter. */
static void join_terms(struct planner *p, struct rel *r, struct pnode *j, struct pnode *left,
                       struct pnode *right)
{
    struct expr **rest = ARENA_ARRAY(p->a, struct expr *, r->nconds + 1);
    int nrest = 0;
    j->join = r->join;
    j->keeps_order = r->keeps_order;
    j->left_keys = ARENA_ARRAY(p->a, int, r->nconds + 1);
    j->right_keys = ARENA_ARRAY(p->a, int, r->nconds + 1);
    bool skips_ties =
        j->kind == P_LOOKUP && rel_table(r->right) != NULL && search_tests_ties(right);
    for (int i = 0; i < r->nconds; i++) {
        struct expr *l, *rr;
        type_oid common = 0;
        if (skips_ties && access_is_tie(r->conds[i], r->right) && uses_any(r->conds[i], r->left)) {
            continue;
        }
        if (estimate_of(p, r)->is_loop ||
            !join_equality(p, r->conds[i], r->left, r->right, &l, &rr)) {
            rest[nrest++] = r->conds[i];
            continue;
        }
        if (j->kind == P_LOOKUP && plain_key(l, rr) != NULL) { /* so that shards can join them */
            struct expr *column = (struct expr *)plain_key(l, rr);
            rr = (struct expr *)plain_key(rr, l);
            l = column;
        }
        type_oid pair[2] = {l->type, rr->type};
        if (pair[0] != pair[1] && status_consume(type_common(pair, 2, "JOIN", &common))) {
            rest[nrest++] = r->conds[i];
            continue;
        }
        common = common == TYPE_NAME ? TYPE_TEXT : common; /* A cast to name would truncate. */
        common = pair[0] == pair[1] ? pair[0] : common;
        j->left_keys[j->nkeys] = pnode_key_column(p, &left, castable(p, l, common), common);
        j->right_keys[j->nkeys] = pnode_key_column(p, &right, castable(p, rr, common), common);
        j->nkeys++;
    }
    j->left = left;
    j->right = right;
    join_layout(p, j);
    residual(p, j, nrest, rest);
    j->rows = estimate_rel(p, r);
}

/* Whether a lazy sub-select must not run unless the left side has rows. PostgreSQL may begin a semi join
 * with either side, so that waits only for a point lookup. */
static bool waits_for_left(const struct planner *p, const struct rel *r, const struct pnode *left)
{
    left = left->kind == P_FILTER ? left->left : left;
    bool is_point = left->kind == P_SCAN && left->scan->is_point;
    return (r->join == JOIN_ANTI ? p->q->nworks == 0 || is_point
                                 : r->join == JOIN_SEMI && is_point) &&
           rel_is_lazy(p->q, r->right, NULL);
}

struct status *physical_hash_join(struct planner *p, struct rel *r, struct pnode *left,
                                  struct pnode *right, struct pnode **out)
{
    struct pnode *j = *out = pnode_new(p, P_JOIN, NULL);
    join_terms(p, r, j, left, right);
    j->keeps_left = r->is_paired || waits_for_left(p, r, left) ||
                    (j->nkeys > 0 && estimate_of(p, r)->keeps_left);
    return p->st;
}

struct status *physical_apply_join(struct planner *p, struct rel *r, struct pnode *left,
                                   struct pnode *right, struct pnode **out)
{
    struct pnode *j = pnode_new(p, P_APPLY, NULL);
    j->left = left;
    j->right = right;
    j->join = r->join;
    join_layout(p, j);
    residual(p, j, r->nconds, r->conds);
    j->slot_cols = ARENA_ARRAY(p->a, int, left->ncols + 1);
    j->slots = ARENA_ARRAY(p->a, int, left->ncols + 1);
    for (int i = 0; i < left->ncols; i++) {
        int slot = left->vars[i] < 0 ? -1 : p->q->vars[left->vars[i]].slot;
        if (slot >= 0) {
            j->slot_cols[j->nslots] = i;
            j->slots[j->nslots++] = slot;
        }
    }
    j->rows = left->rows * (right->rows > 0 ? right->rows : 1);
    *out = j;
    return p->st;
}

static bool searches_terms(const struct pnode *n)
{
    bool does = n->kind == P_SCAN && n->scan->is_looked_up && n->scan->search != NULL &&
                n->scan->search->has_terms;
    for (int i = 0; n->kind == P_APPEND && i < n->append->tree->nleaves; i++) {
        does |= searches_terms(n->append->inputs[i].node);
    }
    return does || (n->left != NULL && searches_terms(n->left)) ||
           (n->right != NULL && n->kind != P_LOOKUP && searches_terms(n->right));
}

/* A semi join or an anti join needs one row for each key, if the keys are all that it tests. */
static void look_up_first_rows(const struct pnode *j, int outlined)
{
    struct scan *s = j->right->scan;
    if (join_gives_pairs(j->join) || j->filter != NULL || j->right->kind != P_SCAN || s->is_point ||
        s->fragment.lock != LOCK_NONE) {
        return;
    }
    if (s->search != NULL) {
        s->fragment.limit = s->search->ties != NULL ? 1 : s->fragment.limit;
        return;
    }
    bool may =
        outlined >= 0 ? (outlined & OUTLINE_LOOSE) != 0 : s->rows >= j->left->rows * LOOSE_ROWS_MIN;
    for (int i = 0; i < s->nequal; i++) {
        may &= layout_find(s->fragment.ncolumns, s->fragment.columns, s->key_ordinals[i]) >= 0;
    }
    for (int k = 0; k < j->nkeys; k++) {
        may &= layout_find(s->nequal, s->key_ordinals, s->fragment.columns[j->right_keys[k]]) >= 0;
    }
    s->ngrouped = may ? s->nequal : 0;
}

struct status *physical_lookup_join(struct planner *p, struct rel *r, struct pnode *left,
                                    struct pnode **out)
{
    *out = NULL;
    if (!estimate_of(p, r)->is_lookup) {
        return NULL;
    }
    struct pnode *inner;
    TRY(physical_lookup(p, r->left, left, r->right, r->nconds, r->conds, &inner));
    bool is_table = inner != NULL;
    if (!is_table) {
        TRY(lookup_tree_build(p, r, left, &inner));
    }
    if (inner == NULL) {
        return NULL;
    }
    struct pnode *j = *out = pnode_new(p, P_LOOKUP, NULL);
    join_terms(p, r, j, left, inner);
    if (!is_table) {
        j->round_rows = searches_terms(inner) ? 1 : 0;
        return p->st;
    }
    /* Without keys, each row that a round finds is compared with each of its outer rows. */
    j->round_rows = searches_terms(inner) ? 1 : j->nkeys == 0 ? KEYLESS_ROUND_ROWS : 0;
    look_up_first_rows(j, outline_flags(p, r->right));
    return p->st;
}
