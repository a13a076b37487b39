/*
 * The pass that goes by costs: from the bottom of a tree, each group of joins becomes a graph
 * (join.h) and is ordered. The graph gets what its conditions imply: a = c from a = b and b = c, and
 * for each table what all branches of an OR ask of it.
 */
#include "join.h"

#include "analyze/analyze.h"
#include "analyze/expr/row_address.h"
#include "analyze/rel_facts.h"
#include "analyze/rights.h"
#include "base/scoped.h"
#include "controls.h"
#include "early/first_rows.h"
#include "extremes.h"
#include "large_query.h"
#include "order.h"
#include "rewrite.h"
#include "share_groups.h"

enum { CLASS_MAX = 10, IMPLYING_MAX = 256, BRANCHES_MAX = 32 };

struct gathering {
    struct join_graph g;
    struct arena *a;
    int room;   /* for conditions */
    int joins;  /* that have been opened */
    bool keeps_order; /* the topmost join does; below any other, no order is left to keep */
    int *owner; /* by var: which input gives it, -1 = none */
};

static bool is_equality(const struct expr *e)
{
    return expr_is_op(e, "=") && !expr_has_kind(e, EXPR_SUBPLAN) && !expr_is_volatile(e);
}

bool join_equality(struct planner *p, const struct expr *e, const struct rel *left,
                   const struct rel *right, struct expr **out_left, struct expr **out_right)
{
    (void)p;
    for (int s = 0; s < 2 && is_equality(e); s++) {
        if (uses_any(e->args[s], left) && vars_within(e->args[s], left) &&
            uses_any(e->args[1 - s], right) && vars_within(e->args[1 - s], right)) {
            *out_left = e->args[s];
            *out_right = e->args[1 - s];
            return true;
        }
    }
    return false;
}

/* ---- inputs ---- */

static bool is_orderable(const struct rel *r)
{
    return r->kind == REL_JOIN && !r->is_lateral && !r->is_paired && r->join != JOIN_FULL &&
           r->join != JOIN_RIGHT;
}

static bool has_effects(const struct planner *p, const struct rel *join)
{
    for (int i = 0; i < join->nconds; i++) {
        if (expr_has_effects(p->q, join->conds[i])) {
            return true;
        }
    }
    return false;
}

static bool may_fail(const struct rel *join)
{
    for (int i = 0; i < join->nconds; i++) {
        if (!expr_is_harmless(join->conds[i])) {
            return true;
        }
    }
    return false;
}

static bool is_movable(const struct planner *p, const struct rel *r)
{
    return r->join == JOIN_INNER ||
           (!has_effects(p, r) && (r->join != JOIN_LEFT || p->estimates->is_informed));
}

/* Behind projections that only leave columns out, as those of plain views do. */
static struct rel *unwrapped(struct rel *r)
{
    for (; r->kind == REL_PROJECT; r = r->left) {
        for (int i = 0; i < r->nexprs; i++) {
            if (r->exprs[i]->kind != EXPR_COLUMN || r->exprs[i]->index != r->vars[i] ||
                !rel_has_var(r->left, r->vars[i])) {
                return r;
            }
        }
        const struct rel *t = rel_table(r->left);
        if (t != NULL && t->lock != LOCK_NONE) { /* all its rows are to be locked, joined or not */
            return r;
        }
    }
    return r;
}

static struct join_cond *add_cond(struct gathering *x, struct expr *e, int attaches)
{
    struct join_graph *g = &x->g;
    if (g->nconds == x->room) {
        x->room = 2 * x->room + 16;
        g->conds = arena_grow(x->a, g->conds, sizeof(void *) * (size_t)g->nconds,
                              sizeof(void *) * (size_t)x->room);
    }
    struct join_cond *c = g->conds[g->nconds++] = ARENA_NEW(x->a, struct join_cond);
    *c = (struct join_cond){.e = e, .attaches = attaches, .sides = {-1, -1}, .class = -1};
    return c;
}

static int add_input(struct gathering *x, struct rel *r, enum join_kind kind)
{
    struct join_graph *g = &x->g;
    struct join_input in = {.rel = join_order(g->p, unwrapped(r)), .kind = kind};
    if ((g->n & (g->n - 1)) == 0) {
        g->inputs = arena_grow(x->a, g->inputs, sizeof(in) * (size_t)g->n,
                               sizeof(in) * (size_t)(2 * g->n + 1));
    }
    g->inputs[g->n] = in;
    return g->n++;
}

static void gather_join(struct gathering *x, struct rel *r);
static struct rel *distinct_keys(struct planner *p, struct rel *input, int nconds,
                                 struct expr *const *conds, bool may_pay);

/* A volatile condition is about the rows of its own join: further inputs would multiply them. */
static void gather(struct gathering *x, const struct rel *parent, struct rel *r)
{
    r = unwrapped(r);
    if (is_orderable(r) && is_movable(x->g.p, r) && !has_effects(x->g.p, r) &&
        x->joins < INPUTS_MAX - 1 && join_may_collapse(x->g.p, parent, r)) {
        gather_join(x, r);
    } else {
        add_input(x, r, JOIN_INNER);
    }
}

static void gather_join(struct gathering *x, struct rel *r)
{
    int first = x->g.n, attached = -1;
    x->joins++;
    if (is_movable(x->g.p, r)) {
        gather(x, r, r->left);
    } else {
        add_input(x, r->left, JOIN_INNER);
    }
    bool keeps_order = x->keeps_order && r->keeps_order;
    /* A rewrite may have the joins ordered again, and then the keys of a semi join can go anywhere. */
    struct rel *outlined_keys =
        r->join == JOIN_SEMI && !keeps_order
            ? distinct_keys(x->g.p, unwrapped(r->right), r->nconds, r->conds, false)
            : NULL;
    if (r->join == JOIN_INNER) {
        gather(x, r, r->right);
    } else if (outlined_keys != NULL) {
        add_input(x, outlined_keys, JOIN_INNER);
    } else {
        attached = add_input(x, r->right, r->join);
        x->g.inputs[attached].keeps_order = keeps_order;
    }
    if (r->join == JOIN_LEFT && may_fail(r)) { /* not on rows that the joins before it drop */
        for (int i = first; i < attached; i++) {
            set_add(&x->g.inputs[attached].needs, i);
        }
    }
    for (int i = 0; i < r->nconds; i++) {
        add_cond(x, r->conds[i], attached);
    }
}

/* ---- what a condition is about ---- */

static void find_owners(struct gathering *x)
{
    int nvars = x->g.p->q->nvars;
    x->owner = memset(arena_alloc(x->a, sizeof(int) * (size_t)(nvars + 1)), 0xFF,
                      sizeof(int) * (size_t)nvars);
    for (int i = 0; i < x->g.n; i++) {
        const struct rel *r = x->g.inputs[i].rel;
        for (int k = 0; k < r->nvars; k++) {
            x->owner[r->vars[k]] = i;
        }
    }
}

static void add_owners(const struct gathering *x, const struct expr *e, struct input_set *s)
{
    if (e->kind == EXPR_COLUMN && x->owner[e->index] >= 0) {
        set_add(s, x->owner[e->index]);
    }
    for (int i = 0; i < e->nargs; i++) {
        add_owners(x, e->args[i], s);
    }
}

static double unfiltered_rows(const struct join_graph *g, int input)
{
    const struct rel *table = rel_table(g->inputs[input].rel);
    return table != NULL ? estimate_table(g->p, table->table).rows
                         : estimate_rel(g->p, g->inputs[input].rel);
}

/* A table may have keys far beyond those that the other side refers to, as a calendar has. A filter that
 * leaves no more keys than lie in the other side's range is taken to pick from that range, because
 * queries ask for what exists. Returns how many times more pairs there are then. */
static double gain_by_range(const struct join_graph *g, const struct join_cond *c, int side)
{
    struct rel *input = g->inputs[c->sides[side]].rel;
    const struct expr *key = c->e->args[side], *other = c->e->args[1 - side];
    double values = share_values(g->p, key), other_values = share_values(g->p, other);
    if (input->kind != REL_FILTER || rel_table(input) == NULL || values <= other_values) {
        return 1;
    }
    double passed = estimate_rel(g->p, input) / unfiltered_rows(g, c->sides[side]);
    double spanned = share_spanned(g->p, key, other);
    return passed <= spanned ? values / fmax(values * spanned, other_values) : 1;
}

static void describe(const struct gathering *x, struct join_cond *c)
{
    add_owners(x, c->e, &c->inputs);
    c->share = share_of(x->g.p, NULL, 1, &c->e);
    if (is_equality(c->e)) {
        struct input_set second = {0};
        add_owners(x, c->e->args[0], &c->first_side);
        add_owners(x, c->e->args[1], &second);
        if (set_first(&c->first_side) >= 0 && set_first(&second) >= 0) {
            c->sides[0] = set_first(&c->first_side);
            c->sides[1] = set_first(&second);
            c->share *= gain_by_range(&x->g, c, 0) * gain_by_range(&x->g, c, 1);
        }
    }
    if (c->attaches >= 0) {
        struct join_input *in = &x->g.inputs[c->attaches];
        set_add(&c->inputs, c->attaches);
        in->needs = set_union(in->needs, &c->inputs);
        return;
    }
    /* One that joins nothing (it is volatile, or about the rows of a left join) waits for all. */
    struct input_set one = {0};
    set_add(&one, set_first(&c->inputs) < 0 ? 0 : set_first(&c->inputs));
    for (int i = set_within(&c->inputs, &one) ? 0 : x->g.n; i < x->g.n; i++) {
        set_add(&c->inputs, i);
    }
}

/* ---- what conditions imply ---- */

/* An equality of the columns of two inputs of inner joins, by which equal means the same. */
static bool is_link(const struct join_graph *g, const struct join_cond *c)
{
    return c->attaches < 0 && c->sides[0] != c->sides[1] &&
           g->inputs[c->sides[0]].kind == JOIN_INNER && g->inputs[c->sides[1]].kind == JOIN_INNER &&
           expr_is_link(c->e);
}

struct class
{
    int n;
    struct expr *columns[CLASS_MAX];
    bool is_linked[CLASS_MAX][CLASS_MAX];
};

static int class_find(const struct class *k, const struct expr *column)
{
    for (int i = 0; i < k->n; i++) {
        if (k->columns[i]->index == column->index) {
            return i;
        }
    }
    return -1;
}

/* -1: there is no room, or its input has another column in the class. */
static int class_add(const struct gathering *x, struct class *k, struct expr *column)
{
    for (int i = 0; i < k->n; i++) {
        if (x->owner[k->columns[i]->index] == x->owner[column->index]) {
            return k->columns[i]->index == column->index ? i : -1;
        }
    }
    if (k->n == CLASS_MAX) {
        return -1;
    }
    k->columns[k->n] = column;
    return k->n++;
}

/* Links each two columns that are equal by way of this condition. Then all of them in a tree are
 * equal, however it was put together, and one condition is enough to join two trees. */
static void close_class(struct gathering *x, int first, int written)
{
    const struct expr *model = x->g.conds[first]->e;
    struct class k = {.n = 1, .columns = {model->args[0]}};
    for (int before = 0; before < k.n;) {
        before = k.n;
        for (int i = first; i < written; i++) {
            struct join_cond *c = x->g.conds[i];
            if (c->class >= 0 || c->e->func != model->func || !is_link(&x->g, c) ||
                (class_find(&k, c->e->args[0]) < 0 && class_find(&k, c->e->args[1]) < 0)) {
                continue;
            }
            int a = class_add(x, &k, c->e->args[0]), b = class_add(x, &k, c->e->args[1]);
            if (a >= 0 && b >= 0) {
                k.is_linked[a][b] = k.is_linked[b][a] = true;
                c->class = first;
            }
        }
    }
    for (int a = 0; a < k.n; a++) {
        for (int b = a + 1; b < k.n; b++) {
            if (!k.is_linked[a][b]) {
                struct expr *e = expr_bool(x->g.p->a, EXPR_CALL, 2,
                                           (struct expr *[]){k.columns[a], k.columns[b]});
                e->func = model->func;
                struct join_cond *c = add_cond(x, e, -1);
                describe(x, c);
                c->class = first;
            }
        }
    }
}

/* What each branch asks of the table alone, as an OR; NULL: some branch asks nothing. */
static struct expr *asked_of(struct planner *p, const struct expr *any, const struct rel *table)
{
    struct expr *branches[BRANCHES_MAX] = {0};
    for (int b = 0; b < any->nargs; b++) {
        bool is_and = any->args[b]->kind == EXPR_AND;
        int n = is_and ? any->args[b]->nargs : 1, own = 0;
        struct expr **terms = ARENA_ARRAY(p->estimates->a, struct expr *, n);
        for (int i = 0; i < n; i++) {
            struct expr *e = terms[own] = is_and ? any->args[b]->args[i] : any->args[b];
            own += uses_any(e, table) && vars_within(e, table) && expr_is_harmless(e) &&
                   (table->guard == NULL || expr_is_leakproof(e));
        }
        if (own == 0) {
            return NULL;
        }
        branches[b] = conds_and(p, own, terms);
    }
    return expr_bool(p->a, EXPR_OR, any->nargs, branches);
}

static void narrow_by_or(struct join_graph *g, struct join_cond *c)
{
    struct planner *p = g->p;
    for (int i = 0; i < g->n; i++) {
        struct join_input *in = &g->inputs[i];
        struct rel *table = rel_table(in->rel);
        bool may = table != NULL && set_has(&c->inputs, i) &&
                   (c->attaches < 0 ? in->kind == JOIN_INNER : c->attaches == i);
        struct expr *asked = may ? asked_of(p, c->e, table) : NULL;
        if (asked == NULL) {
            continue;
        }
        c->share =
            fmin(c->share / fmax(share_of(p, NULL, 1, &asked), 1e-9), 1); /* it counts once */
        struct rel *filter = rel_new(p->q, REL_FILTER, table);
        for (int k = 0; k < in->rel->nconds; k++) {
            if (!expr_equal(in->rel->conds[k], asked)) {
                rel_add_cond(p->q, filter, in->rel->conds[k]);
            }
        }
        rel_add_cond(p->q, filter, asked);
        in->rel = filter;
    }
}

static bool is_beside(const struct join_cond *c, const struct join_cond *d)
{
    return d->sides[0] >= 0 && c->attaches == d->attaches &&
           memcmp(&c->inputs, &d->inputs, sizeof(c->inputs)) == 0;
}

/* The share of the equalities between two inputs by statistics on their columns together; or 0. */
static double share_together(const struct join_graph *g, const struct join_cond *first)
{
    const struct expr *sides[2][GROUP_COLUMNS_MAX];
    int n = 0;
    for (int i = 0; i < g->nconds && n < GROUP_COLUMNS_MAX; i++) {
        const struct join_cond *c = g->conds[i];
        if (is_beside(first, c)) {
            bool is_turned = c->sides[0] != first->sides[0];
            sides[0][n] = c->e->args[is_turned];
            sides[1][n++] = c->e->args[!is_turned];
        }
    }
    return n > 1 ? share_equal_together(g->p, n, sides[0], sides[1]) : 0;
}

/* The columns of a key are not independent: together they have no more values than there are rows. */
static void weaken_further_columns(const struct join_graph *g, const struct join_cond *strongest)
{
    for (int i = 0; i < g->nconds; i++) {
        if (is_beside(strongest, g->conds[i]) && g->conds[i]->share < strongest->share) {
            return;
        }
    }
    double share = fmax(strongest->share, 1e-18);
    double least =
        1 / fmin(unfiltered_rows(g, strongest->sides[0]), unfiltered_rows(g, strongest->sides[1]));
    least = fmax(least, share_together(g, strongest));
    for (int i = 0; i < g->nconds; i++) {
        struct join_cond *c = g->conds[i];
        if (c != strongest && is_beside(strongest, c)) {
            c->share = fmin(fmax(c->share, least / share), 1);
            share *= c->share;
        }
    }
}

static void imply(struct gathering *x)
{
    struct join_graph *g = &x->g;
    for (int i = 0, written = g->nconds; i < written; i++) {
        struct join_cond *c = g->conds[i];
        if (c->class < 0 && is_link(g, c)) {
            close_class(x, i, written);
        } else if (c->e->kind == EXPR_OR && c->e->nargs <= BRANCHES_MAX) {
            narrow_by_or(g, c);
        }
    }
    for (int i = 0; i < g->nconds; i++) {
        if (g->conds[i]->sides[0] >= 0) {
            weaken_further_columns(g, g->conds[i]);
        }
    }
}

/* If e equates the other side with a plain column of the input, or with the ctid that consists of
 * several, adds those to the keys. */
static bool add_equated(struct planner *p, const struct expr *e, const struct rel *input,
                        struct rel *keys)
{
    if (!is_equality(e) || uses_any(e->args[0], input) == uses_any(e->args[1], input)) {
        return false;
    }
    struct expr *own = e->args[uses_any(e->args[1], input)], **columns = NULL;
    int n = ctid_fields(own, &columns);
    if (n == 0) {
        own = (struct expr *)strip_column(own);
        if (own == NULL || !is_key_type(own->type, e->args[0]->type) ||
            !is_key_type(own->type, e->args[1]->type)) {
            return false;
        }
        n = 1;
        columns = &own;
    }
    for (int i = 0; i < n; i++) {
        if (columns[i]->kind != EXPR_COLUMN || !type_has_order(columns[i]->type) ||
            !rel_has_var(input, columns[i]->index)) {
            return false;
        }
    }
    keys->vars = arena_grow(p->a, keys->vars, sizeof(int) * (size_t)keys->nvars,
                            sizeof(int) * (size_t)(keys->nvars + n));
    for (int i = 0; i < n; i++) {
        keys->vars[keys->nvars++] = columns[i]->index;
    }
    return true;
}

/* Whether it reads no other columns of the input than those keys that are tids, as the terms do that
 * analyze/expr/row_address_test.h adds to an equality. Equal tids cannot be told apart. */
static bool reads_only_tids(const struct expr *e, const struct rel *input, const struct rel *keys)
{
    bool does = e->kind != EXPR_SUBPLAN &&
                (e->kind != EXPR_COLUMN || !rel_has_var(input, e->index) ||
                 (e->type == TYPE_TID && rel_has_var(keys, e->index)));
    for (int i = 0; i < e->nargs && does; i++) {
        does = reads_only_tids(e->args[i], input, keys);
    }
    return does;
}

/* A semi join by equalities with plain columns is an inner join with their different values. */
static struct rel *distinct_keys(struct planner *p, struct rel *input, int nconds,
                                 struct expr *const *conds, bool may_pay)
{
    const struct rel *first = outline_written_first(input);
    if (nconds == 0 || !outline_choice(p, OUTLINE_DISTINCT, first, may_pay)) {
        return NULL;
    }
    struct rel keys = {0};
    for (int i = 0; i < nconds; i++) {
        const struct expr *e = conds[i];
        if (!add_equated(p, e, input, &keys) &&
            (!uses_any(e, input) || expr_is_volatile(e) || !reads_only_tids(e, input, &keys))) {
            return NULL;
        }
    }
    struct rel *d = rel_new(p->q, REL_DISTINCT, input);
    d->keys = d->vars = keys.vars;
    d->nkeys = d->nvars = keys.nvars;
    d->reference = first->reference;
    return d;
}

static void list_conds(const struct gathering *x, int input)
{
    struct join_input *in = &x->g.inputs[input];
    in->conds = ARENA_ARRAY(x->a, struct join_cond *, x->g.nconds + 1);
    bool are_own = true;
    for (int i = 0; i < x->g.nconds; i++) {
        if (set_has(&x->g.conds[i]->inputs, input)) {
            in->conds[in->nconds++] = x->g.conds[i];
            are_own &= x->g.conds[i]->attaches == input;
        }
    }
    if (in->kind == JOIN_SEMI && !in->keeps_order && in->nconds > 0 && are_own) {
        struct expr **conds = ARENA_ARRAY(x->a, struct expr *, in->nconds);
        for (int i = 0; i < in->nconds; i++) {
            conds[i] = in->conds[i]->e;
        }
        in->distinct = distinct_keys(x->g.p, in->rel, in->nconds, conds, true);
    }
}

/* It is not inlined, because order() recurses as deep as the plan is and must keep a small frame. */
static __attribute__((noinline)) struct rel *
order_joins(struct planner *p, struct rel *r, struct order_wish first, struct join_taker taker)
{
    first.nunordered = 0; /* as in build_join() */
    struct gathering x = {.g = {.p = p, .first = first, .taker = taker}, .a = p->estimates->a};
    x.keeps_order = r->keeps_order;
    gather_join(&x, r);
    for (int i = 0; i < x.g.n; i++) {
        estimate_of(p, x.g.inputs[i].rel); /* which notes what their columns are */
    }
    find_owners(&x);
    for (int i = 0; i < x.g.nconds; i++) {
        describe(&x, x.g.conds[i]);
    }
    if (x.g.nconds <= IMPLYING_MAX) {
        imply(&x);
    }
    for (int i = 0; i < x.g.n; i++) {
        list_conds(&x, i);
    }
    return join_search(&x.g);
}

/* ---- the pass ---- */

static struct rel *order(struct planner *p, struct rel *r, struct order_wish first,
                         struct join_taker taker)
{
    if (r == NULL || r->estimate != NULL || planner_step(p) != NULL) {
        return r;
    }
    if (is_orderable(r)) {
        return order_joins(p, r, first, taker);
    }
    if (r->kind == REL_CTE && wish_rows_of_cte(&first, r) > 0) {
        estimate_cte(p, r->cte, first.limit);
    }
    int repeats = r->is_lateral || r->kind == REL_RECURSE;
    taker.is_filtered = r->kind == REL_FILTER || (taker.is_filtered && r->kind != REL_LIMIT);
    struct rel *top = extremes_take_first_row(r) ? r->left : r; /* its limit was not written */
    taker.is_filtered &= top == r;
    taker.is_implied = top != r || r->kind == REL_WINDOW || r->kind == REL_SETOP ||
                       (taker.is_implied && r->kind != REL_LIMIT);
    top->left = order(p, top->left, first_rows_below(p, top, &first, false), taker);
    p->repeats += repeats;
    r->right = order(p, r->right, first_rows_below(p, r, &first, true), taker);
    p->repeats -= repeats;
    if (!p->estimates->is_informed || p->repeats > 0 || planner_step(p) != NULL) {
        return r;
    }
    bool is_cut = first.limit > 0 && first.limit < BATCH_ROWS;
    return r->kind == REL_AGG                                ? aggregate_early(p, r)
           : r->kind == REL_FILTER || r->kind == REL_PROJECT ? decorrelate(p, r, is_cut)
                                                             : r;
}

struct rel *join_order(struct planner *p, struct rel *r)
{
    return order(p, r, (struct order_wish){0}, (struct join_taker){0});
}

struct limited_readers {
    int count;
    double rows; /* the most that one takes */
};

static void count_limited_readers(struct planner *p, const struct rel *r,
                                  struct limited_readers *by_cte)
{
    if (r == NULL || planner_step(p) != NULL) {
        return;
    }
    const struct rel *read =
        r->kind == REL_LIMIT && estimate_taken(r->limit, r->offset) > 0 ? r->left : NULL;
    while (read != NULL && read->kind == REL_PROJECT) {
        read = read->left;
    }
    if (read != NULL && read->kind == REL_CTE && read->cte->refs > 1) {
        struct limited_readers *x = &by_cte[read->cte->id];
        x->rows = fmax(x->rows, estimate_taken(r->limit, r->offset));
        if (++x->count == read->cte->refs && p->estimates->ctes[read->cte->id] == NULL) {
            p->estimates->cte_rows[read->cte->id] = x->rows;
        }
    }
    count_limited_readers(p, r->left, by_cte);
    count_limited_readers(p, r->right, by_cte);
}

struct rel *join_order_first(struct planner *p, struct rel *r, double rows)
{
    if (p->q->nctes > 0) { /* One that is read only through LIMITs is planned for the largest. */
        SCOPED_ARENA(a);
        count_limited_readers(p, r, ARENA_ARRAY(a, struct limited_readers, p->q->nctes));
    }
    return order(p, r, (struct order_wish){.limit = rows},
                 (struct join_taker){.is_implied = rows > 1}); /* a cursor, not an EXISTS */
}
