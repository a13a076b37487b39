/*
 * See join.h. A key is followed down through the nodes where leaving out a row with a value takes
 * away only rows with that value, which the join would have dropped. Nothing passes a limit, a lock
 * or a volatile expression.
 */
#include "join.h"

#include "analyze/analyze.h"
#include "analyze/rel_facts.h"
#include "plan/append.h"
#include "plan/shard_work.h"
#include "sql/join.h"
#include "sql/sieve.h"
#include "txn/scan_pace.h"

enum {
    REDUCED_ROWS_MIN = 256, /* of a scan: fewer come in one page anyway */
    FOLLOWED_MAX = 128,     /* nodes for one key, partitions aside */
    SPAN_KEYS_MAX = 8192,
    ROWS_A_SEEK = 64, /* that a scan reads in the time of finding a key */
};

struct target {
    struct target *next;
    const struct pnode *scan;
    int column; /* of its decoded ones */
};

/* Of one key of one join. */
struct reduction {
    struct reduction *next;
    const struct pnode *join;
    int key; /* column of the kept rows */
    type_oid type;
    struct target *targets;
    /* Since the join was opened last: */
    struct arena *arena;
    struct row *const *rows; /* NULL: not known */
    size_t nrows;
    const struct sieve *sieve; /* made when it is first needed */
};

/* ---- finding the scans ---- */

struct search_down {
    struct run *r;
    struct target *found;
    int followed;
};

/* The column whose datums e gives unchanged; or -1. */
static int column_behind(const struct expr *e)
{
    const struct expr *c = strip_column(e);
    bool is_same = c != NULL && (type_compared_as(c->type) == type_compared_as(e->type) ||
                                 (type_is_integer(c->type) && type_is_integer(e->type)));
    return is_same ? c->index : -1;
}

static bool has_effects(const struct query *q, const struct pnode *n)
{
    bool has = n->filter != NULL && expr_has_effects(q, n->filter);
    for (int i = 0; i < n->nexprs && !has; i++) {
        has = expr_has_effects(q, n->exprs[i]);
    }
    for (int i = 0; i < n->naggs && !has; i++) {
        const struct agg_call *c = &n->aggs[i];
        has = c->norder > 0 || (c->filter != NULL && expr_has_effects(q, c->filter));
        for (int k = 0; k < c->nargs && !has; k++) {
            has = expr_has_effects(q, c->args[k]);
        }
    }
    return has;
}

static void follow(struct search_down *s, const struct pnode *n, int column);

static void reach_scan(struct search_down *s, const struct pnode *n, int column)
{
    const struct scan *scan = n->scan;
    const struct fragment *fr = &scan->fragment;
    if (scan->rows < REDUCED_ROWS_MIN || scan->limit != NULL || scan->search != NULL ||
        scan->ngrouped > 0 || fr->lock != LOCK_NONE || (fr->naggs > 0 && column >= fr->ngroups)) {
        return;
    }
    column = fr->nprojections > 0 ? column_behind(fr->projections[column]) : column;
    if (column >= 0 && column < fr->ncolumns) {
        struct target *t = ARENA_NEW(s->r->arena, struct target);
        *t = (struct target){s->found, n, column};
        s->found = t;
    }
}

static void follow_join(struct search_down *s, const struct pnode *n, int column)
{
    bool is_left = column < n->left->ncols;
    column -= is_left ? 0 : n->left->ncols;
    if (n->kind == P_LOOKUP &&
        (n->right->kind == P_APPEND ||
         (n->right->kind == P_SCAN && n->right->scan->fragment.lock != LOCK_NONE))) {
        return;
    }
    /* Rows extended by NULLs would be new to the expressions between here and the join. */
    if (join_gives_unmatched(n->join, !is_left)) {
        return;
    }
    follow(s, is_left ? n->left : n->right, column);
    for (int k = 0; k < n->nkeys; k++) { /* what is equal to it on the other side */
        if ((is_left ? n->left_keys : n->right_keys)[k] == column &&
            !join_gives_unmatched(n->join, is_left)) {
            follow(s, is_left ? n->right : n->left, (is_left ? n->right_keys : n->left_keys)[k]);
        }
    }
}

static void follow(struct search_down *s, const struct pnode *n, int column)
{
    if (column < 0 || s->followed++ >= FOLLOWED_MAX || has_effects(s->r->plan->q, n)) {
        return;
    }
    switch (n->kind) {
    case P_SCAN:
        reach_scan(s, n, column);
        break;
    case P_APPEND:
        for (int i = 0, before = s->followed; i < n->append->tree->nleaves; i++) {
            follow(s, n->append->inputs[i].node, n->append->inputs[i].columns[column]);
            s->followed = before;
        }
        break;
    case P_PROJECT:
        follow(s, n->left, column_behind(n->exprs[column]));
        break;
    case P_FILTER:
    case P_DISTINCT:
        follow(s, n->left, column);
        break;
    case P_AGG:
        follow(s, n->left, column < n->ngroups && n->nsets == 0 ? column : -1);
        break;
    case P_SETOP:
        follow(s, n->left, column);
        follow(s, n->right, n->setop == SETOP_UNION || n->setop == SETOP_UNION_ALL ? column : -1);
        break;
    case P_JOIN:
    case P_LOOKUP:
        follow_join(s, n, column);
        break;
    default:
        break;
    }
}

/* ---- the join ---- */

/* The first of the join's, which follow each other in the list. */
static struct reduction *reductions_of(struct run *r, const struct pnode *n)
{
    for (struct reduction *x = r->reductions; x != NULL; x = x->next) {
        if (x->join == n) {
            return x;
        }
    }
    const struct pnode *streamed = n->keeps_left ? n->right : n->left;
    for (int k = 0; k < n->nkeys; k++) {
        int column = (n->keeps_left ? n->right_keys : n->left_keys)[k];
        struct search_down s = {.r = r};
        follow(&s, streamed, sieve_takes(streamed->types[column]) ? column : -1);
        struct reduction *x = ARENA_NEW(r->arena, struct reduction);
        *x = (struct reduction){.next = r->reductions,
                                .join = n,
                                .key = (n->keeps_left ? n->left_keys : n->right_keys)[k],
                                .type = streamed->types[column],
                                .targets = s.found};
        r->reductions = x;
    }
    return r->reductions;
}

static void learn_rows(void *ctx, struct row *const *rows, size_t n)
{
    struct reduction *first = ctx;
    for (struct reduction *x = first; x != NULL && x->join == first->join; x = x->next) {
        x->rows = n <= SIEVE_KEYS_MAX ? rows : NULL;
        x->nrows = n;
    }
}

struct status *join_open(struct run *r, struct arena *a, const struct pnode *n, struct op **out)
{
    bool reduces = n->nkeys > 0 && !join_gives_unmatched(n->join, !n->keeps_left);
    struct reduction *first = reduces ? reductions_of(r, n) : NULL;
    for (struct reduction *x = first; x != NULL && x->join == n; x = x->next) {
        x->arena = a;
        x->rows = NULL;
        x->sieve = NULL;
    }
    struct op *left = NULL, *right = NULL;
    TRY(open_sides(r, a, n, &left, &right));
    struct op *join = n->keeps_order
                          ? op_join_numbered(a, &r->eval, n->join, left, right, n->nkeys,
                                             n->left_keys, n->right_keys, n->filter)
                          : op_join(a, &r->eval, n->join, left, right, n->nkeys, n->left_keys,
                                    n->right_keys, n->filter);
    *out = n->keeps_order ? op_join_in_order(a, join, left->ncols) : join;
    if (n->keeps_left) {
        op_join_keep_left(join);
    }
    if (reduces) {
        op_join_watch(join, learn_rows, first);
    }
    return NULL;
}

/* ---- the scan ---- */

struct reduced {
    struct op_base base;
    struct run *r;
    const struct pnode *n;
    struct fragment *fr;
    bool is_open;
};

/* Its column in that scan; or -1. */
static int column_in(const struct reduction *x, const struct pnode *scan)
{
    const struct target *t = x->targets;
    while (t != NULL && t->scan != scan) {
        t = t->next;
    }
    return t != NULL ? t->column : -1;
}

static bool is_worth_spans(const struct scan *s, const struct reduction *x, int column)
{
    return s->nkeys == 0 && s->index->primary && index_hash_columns(s->table, s->index) <= 1 &&
           s->fragment.columns[column] == (int)s->index->columns[0]->ordinal &&
           x->nrows <= SPAN_KEYS_MAX && (double)x->nrows * ROWS_A_SEEK <= s->rows;
}

static struct status *set_spans(struct reduced *o, const struct reduction *x)
{
    struct arena *a = o->base.memory;
    struct batch *keys = batch_create(a, 1, &x->type, (int)x->nrows);
    for (; keys->nrows < keys->cap; keys->nrows++) {
        keys->cols[0][keys->nrows] = x->rows[keys->nrows]->v[x->key];
    }
    struct expr *value = expr_column(a, x->type, -1, 0);
    struct scan keyed = *o->n->scan;
    keyed.cond = NULL;
    keyed.nequal = 1;
    keyed.equal = &value;
    struct span_list spans = {.a = a};
    TRY(scan_lookup_spans(o->r, a, &keyed, keys, &spans));
    o->fr->spans = spans.spans;
    o->fr->nspans = spans.n;
    return NULL;
}

static void add_sieve(struct reduced *o, struct reduction *x, int column)
{
    if (x->sieve == NULL) {
        x->sieve = sieve_make(x->arena, x->type, x->rows, x->nrows, x->key);
    }
    struct sieve *s = ARENA_NEW(o->base.memory, struct sieve), **end = &o->fr->sieves;
    *s = *x->sieve;
    s->column = column;
    while (*end != NULL) { /* the nearest join's first */
        end = &(*end)->next;
    }
    *end = s;
}

static struct status *reduce(struct reduced *o)
{
    bool has_spans = false, can_sieve = shards_can_join(&o->r->x->env);
    uint64_t count = 0;
    for (struct reduction *x = o->r->reductions; x != NULL && count < SIEVES_MAX; x = x->next) {
        int column = column_in(x, o->n);
        if (column < 0 || x->rows == NULL) {
            continue;
        }
        if (!has_spans && !o->r->x->env.avoids_indexes && is_worth_spans(o->n->scan, x, column)) {
            TRY(set_spans(o, x));
            has_spans = true;
            count++;
        } else if (can_sieve) {
            add_sieve(o, x, column);
            count++;
        }
    }
    if (o->r->stats != NULL) {
        o->r->stats[o->n->id].sieves = count;
    }
    return NULL;
}

static struct status *reduced_run(struct fiber *f, struct op_base *base, struct batch **out)
{
    struct reduced *o = (struct reduced *)base;
    if (!o->is_open) {
        o->is_open = true;
        TRY(reduce(o));
        if (o->fr->nspans > 0) {
            base->inputs[0] = txn_scan(base->memory, o->r->x->txn, o->fr, o->n->scan->is_ordered);
        }
    }
    return base->inputs[0] != NULL ? op_next(f, base->inputs[0], out) : NULL;
}

struct op *reduced_scan(struct run *r, struct arena *a, const struct pnode *n, struct fragment *fr)
{
    const struct reduction *x = r->reductions;
    while (x != NULL && column_in(x, n) < 0) {
        x = x->next;
    }
    if (x == NULL) {
        return txn_scan_paced(txn_scan(a, r->x->txn, fr, n->scan->is_ordered), n->scan->pace);
    }
    struct reduced *o = op_alloc(a, sizeof(*o), n->ncols, n->types, reduced_run);
    o->r = r;
    o->n = n;
    o->fr = fr;
    return &o->base.op;
}
