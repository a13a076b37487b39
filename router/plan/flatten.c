/* Rewrites that let a join or a limit reach the tables below a sub-select. See rewrite.h. */
#include "rewrite.h"

#include "analyze/rel_facts.h"
#include "catalog/partition.h"
#include "outline/outline.h"
#include "simplify.h"
#include "sql/join.h"

enum { FLATTENED_WEIGHT_MAX = 256, HOISTED_DEPTH_MAX = 8 };

/* ---- LATERAL ---- */

static bool is_movable(const struct expr *e)
{
    return !expr_is_volatile(e) && !expr_has_kind(e, EXPR_SUBPLAN);
}

/* What is below the projections and filters at the top of the right side, if only those use the
 * left row, and if they can be computed in a join. Otherwise NULL. */
static struct rel *lateral_base(const struct planner *p, const struct rel *join)
{
    const struct rel *left = join->left;
    struct rel *r = join->right;
    for (; r->kind == REL_PROJECT; r = r->left) {
        for (int i = 0; i < r->nexprs; i++) {
            if (!is_movable(r->exprs[i])) {
                return NULL;
            }
        }
    }
    for (; r->kind == REL_FILTER; r = r->left) {
        for (int i = 0; i < r->nconds; i++) {
            if (expr_uses(r->conds[i], left->nvars, left->vars) && !is_movable(r->conds[i])) {
                return NULL;
            }
        }
    }
    return rel_uses(r, left->nvars, left->vars) || rel_has_effects(p->q, join->right) ? NULL : r;
}

/* Of an expression over the top of r: the same over what is below its projections. */
static struct expr *below_projections(struct planner *p, const struct rel *r, struct expr *e)
{
    for (; r->kind == REL_PROJECT && expr_weight(e) <= FLATTENED_WEIGHT_MAX; r = r->left) {
        e = expr_substitute(p, e, r->nvars, r->vars, r->exprs);
    }
    return r->kind != REL_PROJECT ? e : NULL;
}

/* e, but NULL where an outer join has found no row of `base`. NULL if that cannot be told. */
static struct expr *null_without_row(struct planner *p, const struct rel *base, struct expr *e)
{
    const struct rel *table = rel_table((struct rel *)base);
    if (table == NULL || table_is_partitioned(table->table)) {
        return NULL;
    }
    int var = table->col_vars[table->table->indexes[0]->columns[0]->ordinal];
    if (var < 0 || !rel_has_var(base, var) || type_is_record(p->q->vars[var].type)) {
        return NULL;
    }
    struct expr *key = query_column(p->q, var);
    struct expr *when_then[] = {expr_bool(p->a, EXPR_IS_NULL, 1, &key), e};
    when_then[0]->negate = true;
    struct expr *value = expr_bool(p->a, EXPR_CASE, 2, when_then);
    value->type = e->type;
    value->typmod = e->typmod;
    return value;
}

/* The columns of the join r, computed from a join in which `base` stands for the projections
 * `side`. NULL if that is not possible. */
static struct rel *projection_above(struct planner *p, const struct rel *r, const struct rel *side,
                                    const struct rel *base, struct rel *join)
{
    struct rel *top = rel_new(p->q, REL_PROJECT, join);
    top->nvars = top->nexprs = r->nvars;
    top->vars = r->vars;
    top->exprs = ARENA_ARRAY(p->a, struct expr *, r->nvars + 1);
    bool is_nullable = join_gives_unmatched(r->join, side != r->left);
    for (int i = 0; i < r->nvars; i++) {
        const struct var *v = &p->q->vars[r->vars[i]];
        struct expr *e = expr_column(p->a, v->type, v->typmod, r->vars[i]);
        bool is_own = rel_has_var(side, r->vars[i]);
        e = top->exprs[i] = is_own ? below_projections(p, side, e) : e;
        if (e != NULL && is_own && is_nullable && !expr_is_null_with(e, base)) {
            e = top->exprs[i] = null_without_row(p, base, e);
        }
        if (e == NULL) {
            return NULL;
        }
    }
    return top;
}

static bool move_conditions(struct planner *p, const struct rel *r, const struct rel *side,
                            struct rel *join)
{
    for (int i = 0; i < r->nconds; i++) {
        struct expr *e = is_movable(r->conds[i]) ? below_projections(p, side, r->conds[i]) : NULL;
        if (e == NULL) {
            return false;
        }
        rel_add_cond(p->q, join, e);
    }
    return true;
}

struct rel *flatten_lateral(struct planner *p, struct rel *r)
{
    bool may = r->is_lateral && (r->join == JOIN_INNER || r->join == JOIN_LEFT) && !p->q->has_locks;
    struct rel *base = may ? lateral_base(p, r) : NULL;
    if (base == NULL) {
        return NULL;
    }
    struct rel *own = rel_new(p->q, REL_FILTER, base);
    struct rel *join = rel_join(p->q, r->join, r->left, own);
    const struct rel *filter = r->right;
    while (filter->kind == REL_PROJECT) {
        filter = filter->left;
    }
    for (; filter != base; filter = filter->left) {
        for (int i = 0; i < filter->nconds; i++) {
            bool is_tie = expr_uses(filter->conds[i], r->left->nvars, r->left->vars);
            rel_add_cond(p->q, is_tie ? join : own, filter->conds[i]);
        }
    }
    return move_conditions(p, r, r->right, join) ? projection_above(p, r, r->right, base, join)
                                                 : NULL;
}

/* ---- computed columns ---- */

/* What is below the projections, if they compute or rename columns of large tables; or NULL. */
static struct rel *hoistable_base(struct planner *p, struct rel *r, bool is_hoisted)
{
    bool computes = false;
    for (; r->kind == REL_PROJECT; r = r->left) {
        for (int i = 0; i < r->nexprs; i++) {
            if (!is_movable(r->exprs[i])) {
                return NULL;
            }
            computes |= r->exprs[i]->kind != EXPR_COLUMN || r->exprs[i]->index != r->vars[i];
        }
    }
    const struct rel *table = rel_table(r);
    if (!computes || is_hoisted) {
        return computes ? r : NULL;
    }
    if (table == NULL || table->lock != LOCK_NONE ||
        !outline_choice(p, OUTLINE_FLATTEN, r, estimate_table(p, table->table).is_large)) {
        return NULL;
    }
    outline_note(p, OUTLINE_FLATTEN, r);
    return r;
}

static struct rel *hoist(struct planner *p, struct rel *r, int depth)
{
    if (r->kind != REL_JOIN || r->is_lateral || r->join == JOIN_FULL ||
        depth == HOISTED_DEPTH_MAX) {
        return r;
    }
    struct rel *result = r;
    struct rel **at = &result; /* where the join is */
    for (int i = 0; i < 2; i++) {
        struct rel **input = i == 0 ? &r->left : &r->right;
        struct rel *side = hoist(p, *input, depth + 1);
        struct rel *base = hoistable_base(p, side, side != *input);
        *input = side;
        if (base == NULL) {
            continue;
        }
        struct rel *join =
            rel_join(p->q, r->join, i == 0 ? base : r->left, i == 0 ? r->right : base);
        join->keeps_order = r->keeps_order;
        struct rel *top =
            move_conditions(p, r, side, join) ? projection_above(p, r, side, base, join) : NULL;
        if (top != NULL) {
            *at = top;
            at = &top->left;
            r = join;
        }
    }
    return result;
}

struct rel *hoist_projections(struct planner *p, struct rel *join)
{
    return p->estimates->is_informed && !p->q->has_locks ? hoist(p, join, 0) : join;
}

/* ---- ORDER BY and LIMIT over UNION ALL ---- */

static bool reads_table(const struct rel *r)
{
    while (r->kind == REL_PROJECT || r->kind == REL_FILTER || r->kind == REL_JOIN) {
        r = r->left;
    }
    return r->kind == REL_TABLE;
}

/* Changes the key to the var of the input that it is a copy of; false if it is none. */
static bool follow_key(const struct planner *p, const struct rel *r, const int *inputs,
                       struct rel_sort *key)
{
    int at = layout_find(r->nvars, r->vars, key->var);
    if (at < 0 || (inputs == NULL && r->exprs[at]->kind != EXPR_COLUMN)) {
        return false;
    }
    const struct var *from = &p->q->vars[key->var];
    key->var = inputs != NULL ? inputs[at] : r->exprs[at]->index;
    const struct var *to = &p->q->vars[key->var];
    return from->type == to->type && from->collation == to->collation;
}

/* r is below a sort by these keys, of which so many rows are taken. */
static struct rel *limit_branches(struct planner *p, struct rel *r, int n,
                                  const struct rel_sort *keys, struct expr *count, bool is_branch)
{
    struct rel *below = r;
    while (below->kind == REL_PROJECT) {
        below = below->left;
    }
    if (below->kind != REL_SETOP || below->setop != SETOP_UNION_ALL) {
        if (!is_branch || !reads_table(r)) {
            return r;
        }
        struct rel *sort = rel_new(p->q, REL_SORT, r);
        sort->nsorts = n;
        sort->sorts =
            memcpy(ARENA_ARRAY(p->a, struct rel_sort, n), keys, sizeof(*keys) * (size_t)n);
        struct rel *limit = rel_new(p->q, REL_LIMIT, sort);
        limit->limit = count;
        return limit;
    }
    for (int side = 0; side < (r->kind == REL_SETOP ? 2 : 1); side++) {
        const int *inputs = r->kind != REL_SETOP ? NULL : side == 0 ? r->left_outs : r->right_outs;
        struct rel **input = side == 0 ? &r->left : &r->right;
        struct rel_sort *own = ARENA_ARRAY(p->estimates->a, struct rel_sort, n);
        bool follows = true;
        for (int i = 0; i < n && follows; i++) {
            own[i] = keys[i];
            follows = follow_key(p, r, inputs, &own[i]) && rel_has_var(*input, own[i].var);
        }
        *input = follows ? limit_branches(p, *input, n, own, count, true) : *input;
    }
    return r;
}

static bool is_count(const struct expr *e)
{
    return e->kind == EXPR_CONST && !e->value.is_null && e->value.i >= 0 && e->value.i <= INT32_MAX;
}

void limit_union_branches(struct planner *p, struct rel *limit)
{
    struct rel *sort = limit->left;
    struct expr *count = limit->limit;
    if (count == NULL || sort->kind != REL_SORT || limit->with_ties || p->q->has_locks ||
        !is_movable(count)) {
        return;
    }
    if (limit->offset != NULL) {
        if (!is_count(count) || !is_count(limit->offset)) {
            return;
        }
        count = expr_const(p->a, TYPE_INT8, datum_int(count->value.i + limit->offset->value.i));
    }
    const struct rel *below = sort->left;
    while (below->kind == REL_PROJECT) {
        below = below->left;
    }
    if (below->kind == REL_SETOP && !rel_has_effects(p->q, sort)) {
        sort->left = limit_branches(p, sort->left, sort->nsorts, sort->sorts, count, false);
    }
}

/* ---- LATERAL items with side effects ---- */

/*
 * Keeps a LATERAL item with side effects from running once for each row of a table that it does not read.
 *
 * In "a, t, f(a) WHERE t.x = f.x", PostgreSQL calls f once for each row of a. The order of the text
 * would call it for each pair of a and t. If only f connects t with a, then t is joined last. If another
 * condition does, they are joined first, because a search of t for each row of a could take quadratic time.
 */

enum { ITEMS_MAX = 64 }; /* The search for connected items is cubic. */

/* The inputs of the inner joins to the left of the call, in their order. */
struct lateral_inputs {
    int n, joins;
    struct rel *items[ITEMS_MAX];
    bool is_needed[ITEMS_MAX]; /* It is to be joined before the call. */
    struct rel *on;            /* It only holds the conditions of the joins. */
};

static void add_conditions(struct planner *p, struct rel *to, int n, struct expr **conds)
{
    for (int i = 0; i < n; i++) {
        rel_add_cond(p->q, to, conds[i]);
    }
}

static void add_items(struct planner *p, struct lateral_inputs *x, struct rel *r)
{
    if (r->kind != REL_JOIN || r->join != JOIN_INNER || r->is_paired || r->guard != NULL ||
        x->joins == ITEMS_MAX - 1) {
        x->items[x->n++] = r;
        return;
    }
    x->joins++;
    add_items(p, x, r->left);
    add_items(p, x, r->right);
    add_conditions(p, x->on, r->nconds, r->conds);
}

static bool reads(const struct rel *reader, const struct rel *r)
{
    return rel_uses(reader, r->nvars, r->vars);
}

/* Whether a condition uses both x and y, but not `without`. */
static bool are_joined(const struct rel *on, const struct rel *x, const struct rel *y,
                       const struct rel *without)
{
    for (int i = 0; i < on->nconds; i++) {
        const struct expr *e = on->conds[i];
        if (uses_any(e, x) && uses_any(e, y) && !uses_any(e, without)) {
            return true;
        }
    }
    return false;
}

static void need_item(struct lateral_inputs *x, int at, const struct rel *call)
{
    const struct rel *item = x->items[at];
    x->is_needed[at] = true;
    for (int i = 0; i < x->n; i++) {
        const struct rel *other = x->items[i];
        if (!x->is_needed[i] &&
            (reads(item, other) || reads(other, item) || are_joined(x->on, item, other, call))) {
            need_item(x, i, call);
        }
    }
}

/* Marks what the call reads, and what is joined to that. Returns whether an equality ties the call to
 * one of the other items. */
static bool divide_items(struct lateral_inputs *x, const struct rel *call)
{
    bool has_input = false;
    memset(x->is_needed, 0, sizeof(x->is_needed));
    for (int i = 0; i < x->n; i++) {
        if (reads(call, x->items[i])) {
            need_item(x, i, call);
            has_input = true;
        }
    }
    for (int k = 0; has_input && k < x->on->nconds; k++) {
        const struct expr *e = x->on->conds[k];
        for (int i = 0; expr_is_op(e, "=") && uses_any(e, call) && i < x->n; i++) {
            if (!x->is_needed[i] && uses_any(e, x->items[i])) {
                return true;
            }
        }
    }
    return false;
}

static struct rel *join_next(struct planner *p, struct rel *left, struct rel *right)
{
    if (left == NULL) {
        return right;
    }
    struct rel *join = rel_join(p->q, JOIN_INNER, left, right);
    join->is_lateral = reads(right, left);
    return join;
}

struct rel *lateral_call_first(struct planner *p, struct rel *join, int nconds, struct expr **conds)
{
    struct rel *call = join->right;
    if (!join->is_lateral || join->join != JOIN_INNER || !rel_has_effects(p->q, call)) {
        return NULL;
    }
    struct lateral_inputs x = {.on = rel_new(p->q, REL_FILTER, join)};
    add_items(p, &x, join->left);
    for (int i = 0; i < x.on->nconds; i++) {
        if (expr_is_volatile(x.on->conds[i])) {
            return NULL; /* It would be tested for other rows. */
        }
    }
    add_conditions(p, x.on, join->nconds, join->conds);
    add_conditions(p, x.on, nconds, conds);
    if (!divide_items(&x, call)) {
        return NULL;
    }
    struct rel *before = NULL;
    struct rel *after = NULL;
    for (int i = 0; i < x.n; i++) {
        struct rel **side = x.is_needed[i] ? &before : &after;
        *side = join_next(p, *side, x.items[i]);
    }
    struct rel *all = join_next(p, join_next(p, before, call), after);
    return rel_push(p, all, x.on->nconds, x.on->conds);
}
