/*
 * The cheapest tree for a graph of joins. Up to EXACT_MAX trees are joined in the best way there is,
 * bushy ones included, by dynamic programming over their subsets. More are first brought down to so
 * many: each time the two are joined that give the fewest rows. Products are tried only where the
 * conditions leave no other way.
 *
 * Under a LIMIT one more kind of tree is tried: a table is read in the order that is wanted and all
 * others are looked up, until there are enough rows.
 *
 * The joins that an outline gives are made first, and the search takes them as they are.
 */
#include "join.h"

#include "analyze/analyze_limits.h"
#include "analyze/expr/row_address_test.h"
#include "base/check.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "claims.h"
#include "controls.h"
#include "early/first_rows.h"
#include "early/lookup_tree.h"
#include "nearest.h"
#include "order.h"
#include "search.h"
#include "sql/join.h"

enum { EXACT_MAX = 9, TIES_MAX = 64, REMEMBERED_MAX = 8, SCANNING_ROUNDS_MAX = 5 };

/* A scan locks rows that do not join, too. Beside a claim, it would validate the rows that the claim has
 * passed over. So a lookup is taken wherever there is one. */
#define COST_LOCKING_SCAN 1e12
#define LATE_ROWS 4.0 /* those that have partners may not be spread evenly: so many more are read */
#define KEPT_SHARE_MIN 0.9 /* A join that keeps less of a table has conditions that may keep nothing. */

struct tree {
    struct input_set inputs;
    struct join_input *input; /* of a leaf */
    const struct tree *left, *right;
    struct rel_estimate x; /* rows 0: there is no such tree */
    bool is_by_distinct;   /* of a semi join: the left side is looked up by the keys of the right */
    bool is_right_rerun;   /* of a stream: that side is a subquery, or no index serves the lookup */
    bool is_outlined;      /* its method and its sides are those that were asked for */
};

struct known_lookup {
    struct known_lookup *next;
    uint64_t ties; /* by bit: the input's conditions that give keys */
    double cost;   /* for one outer row; 0: no index serves */
    double penalty;
    double shards;
    double rows;       /* that are read for one outer row */
    bool may_scan;     /* each round may have to read the whole table: ctid_may_scan() */
    bool has_terms;    /* it searches an inverted index, with calls for each outer row */
    bool is_idle;      /* the table's own conditions find the rows to lock at no higher cost */
};

/* The outcome of join_two() for two trees, which the next greedy step will mostly ask for again. */
struct tried_pair {
    const struct tree *a, *b;
    bool is_joined;
    struct tree joined;
};

struct order_search {
    struct join_graph *g;
    struct arena *a;
    bool is_streaming; /* only lookups of the right side are allowed */
    /* While streaming: the share of the rows that is expected to be read, and what a subquery may cost
     * if all are read after all. 0 is no bound. */
    double streamed_share, worst_cost;
    bool has_keys, has_only_keys; /* some or all conditions of the join in work are equalities */
    const struct outline_join *outlined; /* the join in work; or NULL */
    const struct tree *outlined_left;
    int nmet;
    struct join_cond **met; /* by the two trees that were looked at last */
    struct tried_pair **tried; /* by input, then by its conditions; or NULL */
};

static enum join_kind kind_of(const struct tree *t)
{
    return t->input != NULL ? t->input->kind : JOIN_INNER;
}

/* ---- two trees ---- */

/* Finds the conditions that both are needed for: one of each class, unless all are wanted. */
static void meet(struct order_search *s, const struct tree *a, const struct tree *b, bool wants_all)
{
    const struct join_input *leaf =
        b->input != NULL && (a->input == NULL || b->input->nconds < a->input->nconds) ? b->input
                                                                                      : a->input;
    struct join_cond **conds = leaf != NULL ? leaf->conds : s->g->conds;
    struct input_set both = set_union(a->inputs, &b->inputs);
    int n = leaf != NULL ? leaf->nconds : s->g->nconds;
    if (kind_of(b) != JOIN_INNER) {
        conds = b->input->conds;
        n = b->input->nconds;
    }
    s->nmet = 0;
    for (int i = 0; i < n; i++) {
        struct join_cond *c = conds[i];
        if (c->attaches >= 0
                ? &s->g->inputs[c->attaches] != b->input
                : !set_within(&c->inputs, &both) || set_within(&c->inputs, &a->inputs) ||
                      set_within(&c->inputs, &b->inputs)) {
            continue;
        }
        int at = c->class < 0 || wants_all ? s->nmet : 0;
        while (at < s->nmet && s->met[at]->class != c->class) {
            at++;
        }
        if (at == s->nmet) {
            s->met[s->nmet++] = c;
        } else if (c->share > s->met[at]->share) {
            s->met[at] = c;
        }
    }
}

/* Else it filters what the join has made. */
static bool is_on(const struct join_cond *c, const struct tree *right)
{
    return c->attaches >= 0 || kind_of(right) == JOIN_INNER;
}

static bool is_hashed(const struct join_cond *c, const struct tree *a, const struct tree *b)
{
    return c->sides[0] >= 0 &&
           ((set_within(&c->first_side, &a->inputs) && set_has(&b->inputs, c->sides[1])) ||
            (set_within(&c->first_side, &b->inputs) && set_has(&a->inputs, c->sides[1])));
}

static const struct known_lookup *find_lookup(const struct order_search *s, struct join_input *in,
                                              const struct tree *right)
{
    struct planner *p = s->g->p;
    uint64_t bits = 0;
    for (int i = 0; i < in->nconds && i < TIES_MAX; i++) {
        for (int k = 0; k < s->nmet && k < TIES_MAX; k++) {
            bits |= (uint64_t)(s->met[k] == in->conds[i] && is_on(s->met[k], right)) << i;
        }
    }
    struct known_lookup *l = in->lookups;
    while (l != NULL && l->ties != bits) {
        l = l->next;
    }
    if (l != NULL) {
        return l;
    }
    struct expr *ties[TIES_MAX] = {0};
    int n = 0;
    for (int i = 0; i < TIES_MAX; i++) {
        if ((bits >> i & 1) != 0 && access_is_tie(in->conds[i]->e, in->rel)) {
            ties[n++] = in->conds[i]->e;
        }
    }
    struct access_request q = access_lookup(p, in->rel, n, ties);
    struct access_path path = q.nouter > 0 ? access_path(p, &q) : (struct access_path){0};
    bool is_idle = false;
    if (path.scan != NULL && q.table->lock != LOCK_NONE) {
        struct access_request alone = access_lookup(p, in->rel, 0, NULL);
        struct access_path own = access_path(p, &alone);
        is_idle = own.scan != NULL && (own.scan->is_point || own.cost <= path.cost);
    }
    l = ARENA_NEW(s->a, struct known_lookup);
    *l = (struct known_lookup){.next = in->lookups,
                               .ties = bits,
                               .penalty = path.penalty,
                               .shards = path.shards,
                               .is_idle = is_idle};
    for (int i = 0; i < n; i++) {
        l->may_scan |= ctid_may_scan(ties[i]);
    }
    if (path.scan != NULL) {
        const struct search *search = path.scan->search;
        l->has_terms = search != NULL && search->has_terms;
        l->rows = path.scan->rows;
        l->cost = path.cost;
        if (search != NULL && !l->has_terms) { /* the outer rows of a round share its calls */
            l->cost = fmax(l->cost - search->nparts * COST_CALL / 2, search->nparts * COST_SEEK);
            l->shards += search->nparts;
        }
    }
    return in->lookups = l;
}

/* Each round computes the groups of its keys anew. If the rows that a limit waits for do not come, and the
 * outer rows repeat their keys, that is the whole subquery many times over. */
static bool may_repeat_too_often(const struct order_search *s, const struct tree *inner, int n,
                                 struct expr *const *conds, double outer_rows)
{
    if (s->worst_cost == 0 || s->outlined != NULL) {
        return false;
    }
    double all = outer_rows / s->streamed_share;
    struct rel_estimate x = lookup_tree_estimate(s->g->p, inner->input->rel, n, conds, all);
    double times = isfinite(x.cost) ? x.rows / inner->x.rows : all / BATCH_ROWS;
    return times * inner->x.cost > s->worst_cost;
}

/* Of an inner side that is not a table with a fitting index. */
static struct rel_estimate by_tree_lookup(const struct order_search *s,
                                          const struct rel_estimate *outer,
                                          const struct tree *inner, const struct tree *right,
                                          double pairs)
{
    struct expr *conds[TIES_MAX];
    int n = 0;
    for (int i = 0; i < s->nmet && n < TIES_MAX; i++) {
        conds[n] = s->met[i]->e;
        n += is_on(s->met[i], right);
    }
    struct planner *p = s->g->p;
    struct rel_estimate x = {.cost = INFINITY};
    if (inner->input != NULL) {
        x = lookup_tree_estimate(p, inner->input->rel, n, conds, outer->rows);
    }
    if (!isfinite(x.cost) && s->is_streaming) {
        x = lookup_tree_rerun_estimate(p, inner->input->rel, outer->rows);
    }
    if (isfinite(x.cost) && may_repeat_too_often(s, inner, n, conds, outer->rows)) {
        x.cost = INFINITY;
    }
    if (!isfinite(x.cost) && s->outlined != NULL && s->outlined->method == OUTLINE_LOOKUP) {
        x = inner->x; /* physical() will see whether it can be done */
    }
    return (struct rel_estimate){
        .cost = outer->cost + x.cost + outer->rows * COST_PROBE + pairs * COST_BUILD,
        .penalty = outer->penalty + x.penalty + method_is_off(p, PLAN_METHOD_NESTLOOP),
        .is_lookup = true};
}

/* pairs: of rows with equal keys. */
static struct rel_estimate by_lookup(const struct order_search *s, const struct rel_estimate *outer,
                                     const struct tree *inner, const struct tree *right,
                                     double pairs)
{
    const struct known_lookup *l = inner->input != NULL && rel_table(inner->input->rel) != NULL
                                       ? find_lookup(s, inner->input, right)
                                       : NULL;
    if (l == NULL || l->cost == 0) {
        return by_tree_lookup(s, outer, inner, right, pairs);
    }
    if (s->outlined == NULL &&
        (l->is_idle || (l->may_scan && outer->rows > SCANNING_ROUNDS_MAX * LOOKUP_BATCH))) {
        return (struct rel_estimate){.cost = INFINITY};
    }
    double round = l->has_terms ? 1 : s->has_keys ? LOOKUP_BATCH : KEYLESS_ROUND_ROWS;
    double calls = l->has_terms ? 2 * outer->rows
                                : fmin(ceil(outer->rows / round) * l->shards, outer->rows);
    double send = inner->x.sparable / inner->x.rows;
    double each = l->cost;
    if (!s->has_keys) {
        pairs = outer->rows * fmin(l->rows, l->cost / COST_READ);
        send += fmin(round, outer->rows) * COST_COMPARE;
    } else if (inner == right && !join_gives_pairs(kind_of(right)) && s->has_only_keys &&
               l->rows >= LOOSE_ROWS_MIN) { /* the first row of each key is enough */
        each = COST_CALL;
        pairs = outer->rows;
    }
    return (struct rel_estimate){
        .cost = outer->cost + calls * COST_CALL + outer->rows * (each + COST_PROBE) +
                pairs * (send + COST_BUILD),
        .penalty = outer->penalty + l->penalty + method_is_off(s->g->p, PLAN_METHOD_NESTLOOP),
        .is_lookup = true};
}

/* The keys of the side that is kept go to the scans of the other, which drop rows without a partner
 * unless the join has to give those, too. */
static struct rel_estimate by_hash(const struct order_search *s, const struct rel_estimate *probe,
                                   const struct rel_estimate *kept, double pairs, bool drops)
{
    double dropped = drops ? 1 - fmin(pairs / probe->rows, 1) : 0;
    /* Should nothing be kept, the other side is not read: of two alike, the cheaper one is kept. */
    double unread = drops && kept->rows <= 1 ? fmin(probe->cost / 1000, COST_SEEK) : 0;
    double sieved = s->g->p->estimates->is_report && probe->sparable > 0 ? dropped : 0;
    double each = sieved * COST_CACHED_COMPARE + (1 - sieved) * COST_PROBE;
    return (struct rel_estimate){
        .cost = probe->cost - unread - dropped * probe->sparable + kept->cost +
                kept->rows * COST_BUILD + probe->rows * each,
        .penalty = probe->penalty + kept->penalty + method_is_off(s->g->p, PLAN_METHOD_HASHJOIN)};
}

static struct rel_estimate by_loop(const struct order_search *s, const struct tree *a,
                                   const struct tree *b)
{
    double each = COST_ROW + COST_COMPARE;
    for (int i = 0; i < s->nmet; i++) {
        each += spatial_condition(s->g->p, s->met[i]->e) != NULL ? COST_SPATIAL_TEST : 0;
    }
    return (struct rel_estimate){
        .cost = a->x.cost + b->x.cost + a->x.rows * b->x.rows * each,
        .penalty = a->x.penalty + b->x.penalty + method_is_off(s->g->p, PLAN_METHOD_NESTLOOP),
        .is_loop = s->has_keys};
}

static bool is_cheaper(const struct rel_estimate *x, const struct rel_estimate *than)
{
    return is_preferred(x->penalty, x->cost, than->penalty, than->cost);
}

static bool is_outlined(const struct order_search *s, const struct tree *t)
{
    enum outline_method method = t->x.is_lookup                 ? OUTLINE_LOOKUP
                                 : t->x.is_loop || !s->has_keys ? OUTLINE_LOOP
                                 : t->x.keeps_left              ? OUTLINE_HASH_FIRST
                                                                : OUTLINE_HASH;
    return s->outlined != NULL && s->outlined->method == method &&
           s->outlined_left == (t->is_by_distinct ? t->right : t->left);
}

static void consider(const struct order_search *s, struct tree *best, struct tree other)
{
    other.is_outlined = is_outlined(s, &other);
    if (isfinite(other.x.cost) && !best->is_outlined &&
        (other.is_outlined || is_cheaper(&other.x, &best->x))) {
        other.x.rows = best->x.rows;
        *best = other;
    }
}

static void consider_loops(const struct order_search *s, struct tree *t, const struct tree *a,
                           const struct tree *b)
{
    bool may_swap = kind_of(b) == JOIN_INNER;
    bool swaps = may_swap && a->x.rows < b->x.rows; /* the right side is kept in memory */
    for (int i = 0; i <= may_swap; i++, swaps = !swaps) {
        consider(s, t,
                 (struct tree){.left = swaps ? b : a, .right = swaps ? a : b, .x = by_loop(s, a, b)});
    }
}

static void consider_lookup(const struct order_search *s, struct tree *t, const struct tree *outer,
                            const struct tree *inner, const struct tree *right, double pairs)
{
    if (s->nmet > 0) {
        consider(s, t,
                 (struct tree){.left = outer,
                               .right = inner,
                               .x = by_lookup(s, &outer->x, inner, right, pairs)});
    }
}

static bool streams_recursion(const struct rel *r)
{
    while (r->kind == REL_PROJECT || r->kind == REL_FILTER || r->kind == REL_SRF || r->is_lateral ||
           r->keeps_order || (r->kind == REL_CTE && r->cte->dml == NULL)) {
        r = r->kind == REL_CTE ? r->cte->rel : r->left;
    }
    return r->kind == REL_RECURSE;
}

/* Whether the tree may have no end but the LIMIT, so that it must not be read as a whole. */
static bool may_be_endless(const struct order_search *s, const struct tree *t)
{
    for (int i = 0; i < s->g->n && s->g->first.limit > 0 && s->g->first.n == 0; i++) {
        if (set_has(&t->inputs, i) && streams_recursion(s->g->inputs[i].rel)) {
            return true;
        }
    }
    return false;
}

static void choose_keyed_method(const struct order_search *s, struct tree *t, double pairs)
{
    struct planner *p = s->g->p;
    const struct tree *a = t->left, *b = t->right;
    enum join_kind kind = kind_of(b);
    struct tree hash = {.left = a, .right = b};
    hash.x = by_hash(s, &a->x, &b->x, pairs, kind == JOIN_INNER || kind == JOIN_SEMI);
    consider(s, t, hash);
    consider_lookup(s, t, a, b, b, pairs);
    hash.x = by_hash(s, &b->x, &a->x, pairs, true);
    if (kind == JOIN_INNER) {
        consider(s, t, (struct tree){.left = b, .right = a, .x = hash.x});
        consider_lookup(s, t, b, a, b, pairs);
    } else if (s->outlined != NULL ||
               (b->x.rows > STATS_FEW_ROWS && p->estimates->is_informed && !may_be_endless(s, a))) {
        hash.x.keeps_left = true;
        consider(s, t, hash);
    }
    if (kind == JOIN_SEMI && b->input->distinct != NULL) {
        struct rel_estimate keys = *estimate_of(p, b->input->distinct);
        keys.penalty = estimate_of(p, b->input->rel)->penalty;
        consider(s, t,
                 (struct tree){.left = a,
                               .right = b,
                               .x = by_lookup(s, &keys, a, b, t->x.rows),
                               .is_by_distinct = true});
    }
    if (s->outlined != NULL || method_is_off(p, PLAN_METHOD_HASHJOIN)) {
        consider_loops(s, t, a, b);
    }
}

/* The cost stays infinite if no method is possible. */
static void choose_method(const struct order_search *s, struct tree *t, double pairs)
{
    const struct tree *a = t->left, *b = t->right;
    t->x.cost = t->x.penalty = INFINITY;
    if (s->is_streaming) {
        consider_lookup(s, t, a, b, b, pairs);
        t->x.is_streamed = true;
        t->is_right_rerun =
            rel_table(b->input->rel) == NULL || find_lookup(s, b->input, b)->cost == 0;
    } else if (s->has_keys) {
        choose_keyed_method(s, t, pairs);
    } else {
        consider_loops(s, t, a, b);
        consider_lookup(s, t, a, b, b, pairs);
        if (kind_of(b) == JOIN_INNER) {
            consider_lookup(s, t, b, a, b, pairs);
        }
    }
    t->x.is_fixed =
        !t->x.is_lookup && (t->is_outlined || method_is_off(s->g->p, PLAN_METHOD_NESTLOOP));
}

/* partners: of one left row, in the mean. */
static double rows_of(enum join_kind kind, double left, double partners)
{
    return left * (kind == JOIN_INNER  ? partners
                   : kind == JOIN_LEFT ? fmax(partners, 1)
                   : kind == JOIN_SEMI ? fmin(partners, 1)
                                       : fmax(1 - partners, 0.1));
}

/* False: the two cannot be joined, or only as a product. */
static bool join_two(struct order_search *s, const struct tree *a, const struct tree *b,
                     bool may_multiply, struct tree *out)
{
    if (kind_of(a) != JOIN_INNER) {
        return kind_of(b) == JOIN_INNER && join_two(s, b, a, may_multiply, out);
    }
    struct input_set both = set_union(a->inputs, &b->inputs);
    if (b->input != NULL && !set_within(&b->input->needs, &both)) {
        return false;
    }
    meet(s, a, b, false);
    if (s->nmet == 0 && !may_multiply) {
        return false;
    }
    double hashed = 1, on = 1, after = 1;
    s->has_keys = false;
    s->has_only_keys = true;
    for (int i = 0; i < s->nmet; i++) {
        const struct join_cond *c = s->met[i];
        bool is_key = is_on(c, b) && is_hashed(c, a, b);
        *(is_key ? &hashed : is_on(c, b) ? &on : &after) *= c->share;
        s->has_keys |= is_key;
        s->has_only_keys &= is_key;
    }
    double pairs = a->x.rows * b->x.rows * hashed;
    *out = (struct tree){.left = a, .right = b};
    out->x.rows =
        fmin(fmax(rows_of(kind_of(b), a->x.rows, b->x.rows * hashed * on) * after, 1), 1e18);
    choose_method(s, out, pairs);
    out->inputs = both;
    out->x.cost += (s->has_keys ? pairs * COST_COMPARE : 0) + out->x.rows * COST_ROW;
    return true;
}

/* ---- many ---- */

static void give_way(const struct order_search *s)
{
    struct planner *p = s->g->p;
    p->st = p->st != NULL ? p->st : turn_share(p->f);
}

/* NULL: it takes a product. */
static const struct tree *join_exactly(struct order_search *s, const struct tree **trees, int n,
                                       bool may_multiply)
{
    unsigned all = (1u << n) - 1;
    struct tree *best = ARENA_ARRAY(s->a, struct tree, all + 1);
    for (int i = 0; i < n; i++) {
        best[1u << i] = *trees[i];
    }
    for (unsigned set = 3; set <= all; set++) {
        unsigned rest =
            set &
            (set -
             1); /* the first tree stays on the left: of equal costs, the written order wins */
        for (unsigned right = rest; right != 0; right = (right - 1) & rest) {
            struct tree t;
            if (best[right].x.rows > 0 && best[set ^ right].x.rows > 0 &&
                join_two(s, &best[set ^ right], &best[right], may_multiply, &t) &&
                (best[set].x.rows == 0 || is_cheaper(&t.x, &best[set].x))) {
                best[set] = t;
            }
        }
        if (set % TURN_LOOK_EACH == 0) {
            give_way(s);
        }
    }
    return best[all].x.rows > 0 ? &best[all] : NULL;
}

static bool is_better(const struct tree *t, const struct tree *than)
{
    return than->x.rows == 0 || t->x.rows < than->x.rows ||
           (t->x.rows == than->x.rows && is_cheaper(&t->x, &than->x));
}

static const struct tree *tree_with(const struct tree *const *trees, int input)
{
    while (!set_has(&(*trees)->inputs, input)) {
        trees++;
    }
    return *trees;
}

/* NULL: the two cannot be joined. */
static const struct tree *join_remembered(struct order_search *s, struct tried_pair *pair,
                                          const struct tree *a, const struct tree *b)
{
    if (pair->a != a || pair->b != b) {
        pair->a = a;
        pair->b = b;
        pair->is_joined = join_two(s, a, b, false, &pair->joined);
    }
    return pair->is_joined ? &pair->joined : NULL;
}

/* Makes n - 1 trees of n. */
static void join_greedily(struct order_search *s, const struct tree **trees, int n)
{
    struct tree *best = ARENA_NEW(s->a, struct tree), t;
    const struct tree *of_input[INPUTS_MAX] = {0},
                      *smallest = trees[0]; /* the first is never attached */
    for (int i = 0; i < s->g->n; i++) {
        of_input[i] = tree_with(trees, i);
        smallest = kind_of(of_input[i]) == JOIN_INNER && is_better(of_input[i], smallest)
                       ? of_input[i]
                       : smallest;
    }
    for (int i = 0; i < s->g->n; i++) {
        const struct join_input *in = &s->g->inputs[i];
        const struct tree *tried = NULL;
        if (s->tried[i] == NULL) {
            s->tried[i] = ARENA_ARRAY(s->a, struct tried_pair, REMEMBERED_MAX);
        }
        for (int k = 0; k < in->nconds; k++) {
            const struct tree *other = of_input[set_first(&in->conds[k]->inputs)];
            const struct tree *joined =
                other != of_input[i] && other != tried
                    ? join_remembered(s, &s->tried[i][k % REMEMBERED_MAX], other, of_input[i])
                    : NULL;
            if (joined != NULL && is_better(joined, best)) {
                *best = *joined;
            }
            tried = other;
        }
    }
    for (int i = best->x.rows > 0 ? n : 0; i < n; i++) {
        if (trees[i] != smallest && join_two(s, smallest, trees[i], true, &t) &&
            is_better(&t, best)) {
            *best = t;
        }
    }
    ASSERT(best->x.rows > 0);
    bool is_placed = false;
    for (int i = 0, kept = 0; i < n; i++) {
        bool is_part = trees[i] == best->left || trees[i] == best->right;
        if (!is_part || !is_placed) {
            trees[kept++] = is_part ? best : trees[i];
        }
        is_placed |= is_part;
    }
    give_way(s);
}

/* ---- the first rows ---- */

/* The leaf, of which this share is read in the order that is wanted; NULL: no index gives it. */
static const struct tree *read_in_order(const struct order_search *s, const struct tree *leaf,
                                        double share)
{
    struct rel *r = leaf->input->rel;
    struct order_wish wish = wish_for_input(&s->g->first, r);
    if (kind_of(leaf) == JOIN_INNER && nearest_has_index(s->g->p, r, &s->g->first)) {
        struct tree *nearest = ARENA_NEW(s->a, struct tree);
        *nearest = *leaf;
        nearest->x.rows = fmax(leaf->x.rows * share, 1);
        nearest->x.cost = NEAREST_COST + leaf->x.cost * share;
        return nearest;
    }
    if (kind_of(leaf) != JOIN_INNER || wish.limit == 0) {
        return NULL;
    }
    wish.limit = fmax(leaf->x.rows * share, 1);
    wish.ngroups = 0;
    wish.is_required = true;
    struct tree *t = ARENA_NEW(s->a, struct tree);
    *t = *leaf;
    struct rel_estimate first = first_rows_estimate(s->g->p, r, &wish);
    t->x.rows = fmax(wish.limit, first.rows);
    t->x.penalty = first.penalty;
    t->x.cost = first.cost;
    return isfinite(first.cost) ? t : NULL;
}

/* NULL: some input cannot be looked up. */
static const struct tree *look_up_others(struct order_search *s, const struct tree *leaves,
                                         const struct tree *so_far)
{
    for (int step = 1; so_far != NULL && step < s->g->n; step++) {
        struct tree *best = ARENA_NEW(s->a, struct tree), t;
        for (int i = 0; i < s->g->n; i++) {
            if (!set_has(&so_far->inputs, i) && join_two(s, so_far, &leaves[i], false, &t) &&
                isfinite(t.x.cost) && is_better(&t, best)) {
                *best = t;
            }
        }
        so_far = best->x.rows > 0 ? best : NULL;
        give_way(s);
    }
    return so_far;
}

static bool is_outlined_in_order(const struct order_search *s, const struct tree *leaf)
{
    int flags = outline_flags(s->g->p, leaf->input->rel);
    return flags >= 0 && (flags & (OUTLINE_ORDERED | OUTLINE_LOOSE)) != 0;
}

/* Whether some lookup of the chain reads its whole table, or runs a subquery, in each round. */
static bool reads_table_again(const struct tree *t)
{
    return t->input == NULL && (t->is_right_rerun || reads_table_again(t->left));
}

/* Whether the stream from the leaf would cost far more than the whole join if the rows that it waits
 * for came late or never. */
static bool is_risky(struct order_search *s, const struct tree *leaves, const struct tree *leaf,
                     const struct rel_estimate *whole)
{
    const struct join_graph *g = s->g;
    const struct rel *table = rel_table(leaf->input->rel);
    double rows = g->taker.is_implied && table != NULL ? estimate_table(g->p, table->table).rows
                                                       : leaf->x.rows;
    if (!g->taker.is_filtered && whole->rows >= rows * KEPT_SHARE_MIN) {
        return false;
    }
    s->worst_cost = 0;
    const struct tree *all = look_up_others(s, leaves, read_in_order(s, leaf, 1));
    return all == NULL || all->x.cost > whole->cost * FIRST_ROWS_RISK_MAX;
}

/* An ORDER BY with a LIMIT takes that risk, as in PostgreSQL, if indexes serve all its lookups. A mere
 * LIMIT takes it only if there is no safe stream. */
static const struct tree *best_for_first(struct order_search *s, const struct tree *leaves,
                                         const struct tree *best)
{
    const struct order_wish *first = &s->g->first;
    double share =
        LATE_ROWS * first->limit / wish_groups(s->g->p, first, first->ngroups, best->x.rows);
    struct rel_estimate least = best->x;
    bool is_pressing = wish_is_pressing(s->g->p, first);
    least.penalty += is_pressing;
    const struct rel_estimate whole = best->x;
    const struct tree *risky = NULL;
    s->is_streaming = true;
    s->streamed_share = fmin(share, 1);
    for (int i = 0, tries = 0; i < s->g->n && tries < EXACT_MAX; i++) {
        bool is_outlined = is_outlined_in_order(s, &leaves[i]);
        bool may_pay = share < 1 || is_pressing || is_outlined;
        const struct tree *t = may_pay ? read_in_order(s, &leaves[i], fmin(share, 1)) : NULL;
        tries += t != NULL;
        bool is_free = !is_pressing && !is_outlined;
        bool may_run_dry =
            s->g->taker.is_filtered || whole.rows < leaves[i].x.rows * KEPT_SHARE_MIN;
        s->worst_cost = is_free && may_run_dry ? whole.cost * FIRST_ROWS_RISK_MAX : 0;
        t = look_up_others(s, leaves, t);
        if (t == NULL || !(is_outlined || is_cheaper(&t->x, &least))) {
            continue;
        }
        bool is_wary =
            s->g->taker.is_implied || reads_table_again(t) || (first->n == 0 && whole.is_lookup);
        if (!is_free || !(is_wary || first->n == 0) || !is_risky(s, leaves, &leaves[i], &whole)) {
            best = t;
            least = t->x;
        } else if (!is_wary && (risky == NULL || is_cheaper(&t->x, &risky->x))) {
            risky = t;
        }
    }
    return risky != NULL && !best->x.is_streamed ? risky : best;
}

/* ---- an outline's joins ---- */

static bool takes_first_rows(const struct join_graph *g)
{
    return g->first.limit > 0 && !g->p->q->has_locks;
}

/* Whether the first rows of the result come from the first rows of this tree. */
static bool leads_stream(const struct order_search *s, const struct tree *t)
{
    while (t->input == NULL) {
        t = t->left;
    }
    struct rel *r = t->input->rel;
    return takes_first_rows(s->g) &&
           (s->g->first.n == 0 || is_outlined_in_order(s, t) ||
            nearest_has_index(s->g->p, r, &s->g->first));
}

/* `trees` has a place for each input, and a tree is in that of its lowest input. These two functions
 * take and return such places; -1: none. */
static int join_places(struct order_search *s, const struct tree **trees, int left, int right,
                       const struct outline_join *outlined)
{
    struct tree *t = ARENA_NEW(s->a, struct tree);
    s->outlined = outlined;
    s->outlined_left = trees[left];
    bool is_joined = join_two(s, trees[left], trees[right], true, t);
    s->outlined = NULL;
    if (!is_joined) {
        return -1;
    }
    /* A streamed lookup that physical() could not make has left a hash join over an ordered scan. */
    bool may_stream = t->x.is_lookup || (t->left->input != NULL && is_outlined_in_order(s, t->left));
    t->x.is_streamed = t->is_outlined && may_stream && !t->is_by_distinct && leads_stream(s, t);
    trees[left] = trees[right] = NULL;
    trees[set_first(&t->inputs)] = t;
    return set_first(&t->inputs);
}

/* The leaves of j that are not inputs of this graph are passed over. */
static int join_as_outlined(struct order_search *s, const struct tree **trees, int *references,
                            const struct outline_join *j)
{
    if (j->reference != 0) {
        int input = layout_find(s->g->n, references, j->reference);
        if (input >= 0) {
            references[input] = 0;
        }
        return input;
    }
    int left = join_as_outlined(s, trees, references, j->left);
    int right = join_as_outlined(s, trees, references, j->right);
    if (left < 0 || right < 0) {
        return left < 0 ? right : left;
    }
    /* The right side may have to wait for a left join that is dropped from the plan later. */
    for (int i = 0; kind_of(trees[right]) != JOIN_INNER && i < s->g->n; i++) {
        if (set_has(&trees[right]->input->needs, i) && references[i] != 0 &&
            outline_joins(s->g->p, s->g->inputs[i].rel) == NULL) {
            int wider = join_places(s, trees, left, i, NULL);
            left = wider >= 0 ? wider : left;
            references[i] = 0;
        }
    }
    return join_places(s, trees, left, right, j);
}

/* Returns how many trees are left. */
static int join_outlined(struct order_search *s, const struct tree **trees)
{
    const struct join_graph *g = s->g;
    int *references = ARENA_ARRAY(s->a, int, g->n);
    for (int i = 0; i < g->n; i++) {
        references[i] = outline_reference(g->inputs[i].rel);
    }
    for (int i = 0; i < g->n; i++) {
        const struct outline_join *j = outline_joins(g->p, g->inputs[i].rel);
        if (j != NULL && references[i] != 0) {
            join_as_outlined(s, trees, references, j);
            give_way(s);
        }
    }
    int n = 0;
    for (int i = 0; i < g->n; i++) {
        trees[n] = trees[i];
        n += trees[i] != NULL;
    }
    return n;
}

/* ---- the whole ---- */

static struct rel *rel_of(struct order_search *s, const struct tree *t)
{
    if (t->input != NULL) {
        return t->input->rel;
    }
    struct query *q = s->g->p->q;
    struct rel *left = rel_of(s, t->left), *right = rel_of(s, t->right);
    struct rel *join = t->is_by_distinct ? rel_join(q, JOIN_INNER, t->right->input->distinct, left)
                                         : rel_join(q, kind_of(t->right), left, right);
    struct rel *top = join;
    join->keeps_order = t->right->input != NULL && t->right->input->keeps_order;
    /* A lookup into a join can give its keys to any table that has a column of the class. */
    meet(s, t->left, t->right, t->x.is_lookup && t->right->input == NULL);
    for (int i = 0; i < s->nmet; i++) {
        if (!is_on(s->met[i], t->right) && top == join) {
            top = rel_new(q, REL_FILTER, join);
        }
        rel_add_cond(q, is_on(s->met[i], t->right) ? join : top, s->met[i]->e);
    }
    top->estimate = join->estimate = ARENA_NEW(q->arena, struct rel_estimate);
    *join->estimate = t->x;
    return top;
}

struct rel *join_search(struct join_graph *g)
{
    SCOPED_ARENA(a);
    struct order_search s = {
        .g = g, .a = a, .met = ARENA_ARRAY(a, struct join_cond *, g->nconds + 1)};
    const struct tree **trees = ARENA_ARRAY(a, const struct tree *, g->n);
    struct tree *leaves = ARENA_ARRAY(a, struct tree, g->n);
    bool has_claim = false;
    for (int i = 0; g->p->q->has_locks && i < g->n; i++) {
        has_claim |= claims_are_below(g->inputs[i].rel);
    }
    for (int i = 0; i < g->n; i++) {
        struct tree *leaf = &leaves[i];
        const struct rel *table = rel_table(g->inputs[i].rel);
        *leaf = (struct tree){.input = &g->inputs[i], .x = *estimate_of(g->p, g->inputs[i].rel)};
        if (table != NULL && (has_claim || table->lock != LOCK_NONE)) {
            leaf->x.cost += COST_LOCKING_SCAN;
            leaf->x.penalty += PENALTY_LOCKING_SCAN;
        }
        set_add(&leaf->inputs, i);
        trees[i] = leaf;
    }
    int n = join_outlined(&s, trees);
    bool is_free = n == g->n;
    s.tried = ARENA_ARRAY(a, struct tried_pair *, g->n);
    for (; n > EXACT_MAX; n--) {
        join_greedily(&s, trees, n);
    }
    const struct tree *best = join_exactly(&s, trees, n, false);
    best = best != NULL ? best : join_exactly(&s, trees, n, true);
    ASSERT(best != NULL);
    return rel_of(&s, is_free && takes_first_rows(g) ? best_for_first(&s, leaves, best) : best);
}
