/*
 * Scans at execution: parameters to constants, and the fragment with its spans (spans.c) handed to
 * the transaction.
 */
#include "exec/exec.h"

#include "analyze/analyze.h"
#include "analyze/analyze_limits.h"
#include "base/check.h"
#include "cleared_rows.h"
#include "demand.h"
#include "join.h"
#include "plan/reports.h"
#include "plan/search.h"
#include "plan/simplify.h"
#include "row_locks.h"
#include "spans.h"
#include "sql/fragment_join.h"
#include "sql/spatial/reference.h"
#include "stats/usage.h"
#include "txn/cache_use.h"
#include "txn/scan_offset.h"
#include "txn/scan_pace.h"

#include <math.h>

/* ---- binding ---- */

struct binder {
    struct run *r;
    struct arena *a;
    struct status *st;
};

static bool has_column(const struct expr *e)
{
    return expr_has_kind(e, EXPR_COLUMN);
}

static struct expr *bind_fn(void *ctx, const struct expr *e)
{
    struct binder *b = ctx;
    if (e->kind == EXPR_CONST || b->st != NULL) {
        return (struct expr *)e;
    }
    bool is_choice = (e->kind == EXPR_CASE || e->kind == EXPR_COALESCE) && expr_has_kind(e, EXPR_SUBPLAN);
    bool whole = e->kind == EXPR_PARAM || e->kind == EXPR_SUBPLAN ||
                 ((e->kind == EXPR_CALL || is_choice) && !has_column(e) && !expr_is_volatile(e));
    if (!whole) {
        return NULL;
    }
    struct datum d;
    struct eval_ctx ev = b->r->eval;
    ev.arena = b->a;
    struct status *st = expr_eval_const(&ev, e, &d);
    if (st != NULL) {
        if (is_choice || (e->kind == EXPR_CALL && !e->func->needs_session && !func_reads_reference(e->func) &&
                          e->nargs > 0)) { /* it may never be reached: let it fail where it is */
            status_free(st);
            return NULL;
        }
        b->st = st;
        return (struct expr *)e;
    }
    struct expr *c = expr_const(b->a, e->type, d);
    c->typmod = e->typmod;
    c->location = e->location;
    return c;
}

struct expr *bind_expr(struct run *r, struct arena *a, struct expr *e, struct status **st)
{
    struct binder b = {r, a, NULL};
    struct expr *bound = expr_map(a, e, bind_fn, &b);
    *st = b.st;
    return bound;
}

/* ---- opening ---- */

static struct status *bind_fragment(struct run *r, struct arena *a, const struct scan *s,
                                    struct fragment *fr)
{
    struct status *st = NULL;
    if (s->filter != NULL) {
        fr->filter = filter_comparisons_first(a, bind_expr(r, a, s->filter, &st));
        TRY(st);
    }
    if (fr->nprojections > 0) {
        struct expr **pr = ARENA_ARRAY(a, struct expr *, fr->nprojections);
        for (int i = 0; i < fr->nprojections; i++) {
            pr[i] = bind_expr(r, a, fr->projections[i], &st);
            TRY(st);
        }
        fr->projections = pr;
    }
    return NULL;
}

static void count_scan(struct router *r, const struct scan *s, const struct search *search)
{
    if (search == NULL) {
        bool is_secondary = s->index != NULL && !s->index->primary;
        usage_scan(r, s->table, s->nkeys > 0 || s->is_ordered || is_secondary ? s->index : NULL);
    } else if (search->nparts == 0) {
        usage_scan(r, s->table, search->index);
    }
    for (int i = 0; search != NULL && i < search->nparts; i++) {
        count_scan(r, s, search->parts[i]);
    }
}

/* The template with its spans, and with values for all that is known by now. */
static struct status *fragment_of(struct run *r, struct arena *a, const struct scan *s,
                                  const struct span_list *spans, struct fragment **out)
{
    count_scan(r->x->env.router, s, s->search);
    struct fragment *fr = arena_alloc(a, sizeof(*fr));
    *fr = s->fragment;
    fr->nspans = spans->n;
    fr->spans = spans->spans;
    if (s->needs_bind) {
        TRY(bind_fragment(r, a, s, fr));
    }
    *out = fr;
    return NULL;
}

/* Puts the lookup in front of the fragment's joins. */
static struct status *add_join(struct run *r, struct arena *a, const struct pnode *n,
                               struct fragment *fr)
{
    struct fragment_join *j = ARENA_NEW(a, struct fragment_join);
    *j = (struct fragment_join){.next = fr->joins,
                                .key = scan_key_form(a, n->right->scan),
                                .terms = {n->join, n->nkeys, n->left_keys, n->right_keys, NULL}};
    fr->joins = j;
    TRY(fragment_of(r, a, n->right->scan, &(struct span_list){0}, &j->inner));
    j->inner->cache_use = fr->cache_use;
    uint64_t from = j->inner->usable_from;
    if (from != INDEX_USABLE_BY_MAKER &&
        (from > fr->usable_from || fr->usable_from == INDEX_USABLE_BY_MAKER)) {
        fr->usable_from = from;
    }
    struct status *st = NULL;
    j->terms.residual = n->filter != NULL ? bind_expr(r, a, n->filter, &st) : NULL;
    for (int k = 0; k < j->key.ncolumns && st == NULL; k++) {
        j->key.values[k] = bind_expr(r, a, j->key.values[k], &st);
    }
    return st;
}

static struct status *bind_sets(struct run *r, struct arena *a, int n, struct fragment_set **sets)
{
    struct fragment_set *bound = ARENA_ARRAY(a, struct fragment_set, n + 1);
    struct status *st = NULL;
    for (int i = 0; i < n; i++) {
        bound[i].ordinal = (*sets)[i].ordinal;
        bound[i].value = bind_expr(r, a, (*sets)[i].value, &st);
        TRY(st);
    }
    *sets = bound;
    return NULL;
}

struct status *scan_change(struct run *r, struct arena *a, const struct scan *s,
                           const struct change_plan *cp, struct fragment **out)
{
    struct span_list spans = {.a = a};
    *out = NULL;
    TRY(scan_spans(r, a, s, &spans));
    if (spans.n == 0) {
        return NULL;
    }
    struct fragment *fr;
    TRY(fragment_of(r, a, s, &spans, &fr));
    fr->change = arena_alloc(a, sizeof(*fr->change));
    *fr->change = cp->change;
    if (cp->needs_bind) {
        struct fragment_change *ch = fr->change;
        TRY(bind_sets(r, a, ch->nsets, &ch->sets));
        TRY(bind_sets(r, a, ch->ngenerated, &ch->generated));
        struct expr **checks = ARENA_ARRAY(a, struct expr *, ch->nchecks + 1);
        struct status *st = NULL;
        for (int i = 0; i < ch->nchecks; i++) {
            checks[i] = bind_expr(r, a, ch->checks[i], &st);
            TRY(st);
        }
        ch->checks = checks;
    }
    *out = fr;
    return NULL;
}

/* NULL if the scan must not use the column cache. */
static struct cache_use *cache_use_of(struct run *r, struct arena *a, const struct pnode *n,
                                      const struct fragment *fr)
{
    enum column_cache_mode mode = r->x->env.column_cache;
    if (mode == COLUMN_CACHE_OFF || (mode == COLUMN_CACHE_AUTO && !r->plan->reduces_rows)) {
        return NULL;
    }
    double keys = fmin(fmax(scan_expected_keys(n->scan), fr->nspans), CACHE_KEYS_MIN);
    struct cache_use *use = ARENA_NEW(a, struct cache_use);
    use->statement_keys = &r->keys;
    use->expected = mode == COLUMN_CACHE_ALWAYS ? CACHE_KEYS_MIN : (uint64_t)keys;
    use->served = r->stats != NULL ? &r->stats[n->id].cached : NULL;
    r->keys += use->expected;
    return use;
}

struct status *scan_open(struct run *r, struct arena *a, const struct pnode *n,
                         struct span_list *given, struct op **out)
{
    const struct scan *s = n->scan;
    struct span_list own = {.a = a};
    if (given == NULL) {
        TRY(scan_spans(r, a, s, &own));
        given = &own;
    }
    bool is_never = given->n == 0;
    if (s->filter != NULL && !is_never) {
        TRY(filter_is_never(r, a, s->filter, &is_never));
    }
    if (is_never) {
        *out = op_empty(a, n->ncols, n->types);
        return NULL;
    }
    struct fragment *fr;
    TRY(fragment_of(r, a, s, given, &fr));
    fr->cache_use = cache_use_of(r, a, n, fr);
    for (const struct pnode *j = s->joined; j != NULL; j = j->left->scan->joined) {
        TRY(add_join(r, a, j, fr));
    }
    if (s->limit != NULL) {
        int64_t limit, offset;
        TRY(eval_int(r, s->limit, "LIMIT", &limit));
        TRY(eval_int(r, s->offset, "OFFSET", &offset));
        if (limit >= 0) {
            offset = offset < 0 ? 0 : offset;
            fr->limit = limit > INT64_MAX - offset ? -1 : limit + offset;
        }
        if (fr->limit == 0) {
            *out = op_empty(a, n->ncols, n->types);
            return NULL;
        }
        if (fr->limit < 0) {
            fr->nsort = 0; /* top-N without N */
        }
    }
    *out = s->search != NULL   ? op_search(r, a, n, fr)
           : s->ngrouped > 0   ? op_skip(r, a, s, fr, s->ngrouped)
           : s->merged_by != 0 ? op_merged_spans(r, a, s, fr)
                               : reduced_scan(r, a, n, fr);
    if (fr->lock != LOCK_NONE && demand_on(r, n) != NULL) {
        txn_scan_on_demand(*out, demand_on(r, n));
    }
    if (r->offset != NULL && r->offset->scan == n && txn_scan_skips(*out, r->offset->rows)) {
        r->offset->rows = 0;
    }
    *out = op_cleared_rows(r, a, *out);
    *out = fr->lock != LOCK_NONE ? op_watched(r, a, n, *out) : *out;
    return NULL;
}
