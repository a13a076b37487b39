/*
 * The cheapest tree for a graph of joins. Up to EXACT_MAX trees are joined in the best way there is,
 * bushy ones included, by dynamic programming over their subsets. More are first brought down to so
 * many: each time the two are joined that give the fewest rows. Products are tried only where the
 * conditions leave no other way.
 *
 * Under a LIMIT one more kind of tree is tried: a table is read in the order that is wanted and all
 * others are looked up, until there are enough rows.
 */
#include "join.h"

#include "analyze/analyze_limits.h"
#include "analyze/expr/row_address_test.h"
#include "base/check.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "claims.h"
#include "nearest.h"
#include "order.h"
#include "search.h"
#include "sql/join.h"

enum { EXACT_MAX = 9, TIES_MAX = 64, REMEMBERED_MAX = 8, SCANNING_ROUNDS_MAX = 5 };

/* A scan locks rows that do not join, too. Beside a claim, it would validate the rows that the claim has
 * passed over. So a lookup is taken wherever there is one. */
#define COST_LOCKING_SCAN 1e12
#define LATE_ROWS 4.0 /* those that have partners may not be spread evenly: so many more are read */

struct tree {
    struct input_set inputs;
    struct join_input *input; /* of a leaf */
    const struct tree *left, *right;
    struct rel_estimate x; /* rows 0: there is no such tree */
    bool is_by_distinct;   /* of a semi join: the left side is looked up by the keys of the right */
};

struct known_lookup {
    struct known_lookup *next;
    uint64_t ties; /* by bit: the input's conditions that give keys */
    double cost;   /* for one outer row; 0: no index serves */
    double shards;
    double rows;       /* that are read for one outer row */
    bool may_scan;     /* each round may have to read the whole table: ctid_may_scan() */
    bool has_terms;    /* it searches an inverted index, with calls for each outer row */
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
    bool has_keys, has_only_keys; /* some or all conditions of the join in work are equalities */
    int nmet;
    struct join_cond **met; /* by the two trees that were looked at last */
    struct tried_pair **tried; /* by input, then by its conditions; or NULL */
};

static enum join_kind kind_of(const struct tree *t)
{
    return t->input != NULL ? t->input->kind : JOIN_INNER;
}

/* ---- two trees ---- */

/* Finds the conditions that both are needed for. */
static void meet(struct order_search *s, const struct tree *a, const struct tree *b)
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
        int at = c->class < 0 ? s->nmet : 0;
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
    if (path.scan != NULL && q.table->lock != LOCK_NONE) {
        struct access_request alone = access_lookup(p, in->rel, 0, NULL);
        struct access_path own = access_path(p, &alone);
        if (own.scan != NULL &&
            (own.scan->is_point || own.cost <= path.cost)) { /* it needs no keys */
            path.scan = NULL;
        }
    }
    l = ARENA_NEW(s->a, struct known_lookup);
    *l = (struct known_lookup){.next = in->lookups, .ties = bits, .shards = path.shards};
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

/* pairs: of rows with equal keys. */
static double lookup_cost(const struct order_search *s, const struct rel_estimate *outer,
                          const struct tree *inner, const struct tree *right, double pairs)
{
    const struct known_lookup *l = inner->input != NULL && rel_table(inner->input->rel) != NULL
                                       ? find_lookup(s, inner->input, right)
                                       : NULL;
    if (l == NULL || l->cost == 0 ||
        (l->may_scan && outer->rows > SCANNING_ROUNDS_MAX * LOOKUP_BATCH)) {
        return INFINITY;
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
    return outer->cost + calls * COST_CALL + outer->rows * (each + COST_PROBE) +
           pairs * (send + COST_BUILD);
}

/* The keys of the side that is kept go to the scans of the other, which drop rows without a partner
 * unless the join has to give those, too. */
static double hash_cost(const struct rel_estimate *probe, const struct rel_estimate *kept,
                        double pairs, bool drops)
{
    double dropped = drops ? 1 - fmin(pairs / probe->rows, 1) : 0;
    /* Should nothing be kept, the other side is not read: of two alike, the cheaper one is kept. */
    double unread = drops && kept->rows <= 1 ? fmin(probe->cost / 1000, COST_SEEK) : 0;
    return probe->cost - unread - dropped * probe->sparable + kept->cost + kept->rows * COST_BUILD +
           probe->rows * COST_PROBE;
}

static void consider(struct tree *best, struct tree other, double cost)
{
    if (cost < best->x.cost) {
        other.x.rows = best->x.rows;
        other.x.cost = cost;
        *best = other;
    }
}

static void choose_method(const struct order_search *s, struct tree *t, double pairs)
{
    const struct tree *a = t->left, *b = t->right;
    enum join_kind kind = kind_of(b);
    if (s->is_streaming) {
        t->x.is_lookup = t->x.is_streamed = true;
        t->x.cost = lookup_cost(s, &a->x, b, b, pairs);
        return;
    }
    if (!s->has_keys) {
        t->x.cost = a->x.cost + b->x.cost + pairs * (COST_ROW + COST_COMPARE);
        if (kind == JOIN_INNER && a->x.rows < b->x.rows) { /* the right side is kept in memory */
            t->left = b;
            t->right = a;
        }
        consider(t, (struct tree){.left = a, .right = b, .x.is_lookup = true},
                 s->nmet > 0 ? lookup_cost(s, &a->x, b, b, pairs) : INFINITY);
        consider(t, (struct tree){.left = b, .right = a, .x.is_lookup = true},
                 s->nmet > 0 && kind == JOIN_INNER ? lookup_cost(s, &b->x, a, b, pairs) : INFINITY);
        return;
    }
    t->x.cost = hash_cost(&a->x, &b->x, pairs, kind == JOIN_INNER || kind == JOIN_SEMI);
    consider(t, (struct tree){.left = a, .right = b, .x.is_lookup = true},
             lookup_cost(s, &a->x, b, b, pairs));
    if (kind == JOIN_INNER) {
        consider(t, (struct tree){.left = b, .right = a}, hash_cost(&b->x, &a->x, pairs, true));
        consider(t, (struct tree){.left = b, .right = a, .x.is_lookup = true},
                 lookup_cost(s, &b->x, a, b, pairs));
        return;
    }
    if (b->x.rows > STATS_FEW_ROWS && s->g->p->estimates->is_informed) {
        consider(t, (struct tree){.left = a, .right = b, .x.keeps_left = true},
                 hash_cost(&b->x, &a->x, pairs, true));
    }
    if (b->input->distinct != NULL) {
        consider(t,
                 (struct tree){.left = a, .right = b, .x.is_lookup = true, .is_by_distinct = true},
                 lookup_cost(s, estimate_of(s->g->p, b->input->distinct), a, b, t->x.rows));
    }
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
    meet(s, a, b);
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
                (best[set].x.rows == 0 || t.x.cost < best[set].x.cost)) {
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
           (t->x.rows == than->x.rows && t->x.cost < than->x.cost);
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
    if (kind_of(leaf) != JOIN_INNER || rel_table(r) == NULL || wish.limit == 0) {
        return NULL;
    }
    wish.limit = fmax(leaf->x.rows * share, 1);
    wish.ngroups = 0;
    struct access_path path = access_path(
        s->g->p, &(struct access_request){
                     .table = rel_table(r), .nconds = r->nconds, .conds = r->conds, .wish = &wish});
    struct tree *t = ARENA_NEW(s->a, struct tree);
    *t = *leaf;
    t->x.rows = wish.limit;
    t->x.cost = COST_CALL + path.cost * (wish.n > 0 ? 1 : share) + leaf->x.sparable * share;
    return path.presorted > 0 || wish.n == 0 ? t : NULL;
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

static const struct tree *best_for_first(struct order_search *s, const struct tree *leaves,
                                         const struct tree *best)
{
    const struct order_wish *first = &s->g->first;
    double share =
        LATE_ROWS * first->limit / wish_groups(s->g->p, first, first->ngroups, best->x.rows);
    s->is_streaming = true;
    for (int i = 0, tries = 0; share < 1 && i < s->g->n && tries < EXACT_MAX; i++) {
        const struct tree *t = read_in_order(s, &leaves[i], share);
        tries += t != NULL;
        t = look_up_others(s, leaves, t);
        best = t != NULL && t->x.cost < best->x.cost ? t : best;
    }
    return best;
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
    meet(s, t->left, t->right);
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
        leaf->x.cost +=
            table != NULL && (has_claim || table->lock != LOCK_NONE) ? COST_LOCKING_SCAN : 0;
        set_add(&leaf->inputs, i);
        trees[i] = leaf;
    }
    int n = g->n;
    s.tried = ARENA_ARRAY(a, struct tried_pair *, n);
    for (; n > EXACT_MAX; n--) {
        join_greedily(&s, trees, n);
    }
    const struct tree *best = join_exactly(&s, trees, n, false);
    best = best != NULL ? best : join_exactly(&s, trees, n, true);
    ASSERT(best != NULL);
    return rel_of(&s, g->first.limit > 0 && !g->p->q->has_locks ? best_for_first(&s, leaves, best)
                                                                : best);
}
