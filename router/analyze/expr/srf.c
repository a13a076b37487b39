/*
 * Set-returning functions of select lists.
 *
 * Each call gets a var for its rows, which takes its place in the expression. Those of one nesting
 * depth run side by side for each row (REL_SRF), the inner ones first, as PostgreSQL does it. They
 * run after the grouping, but for those that GROUP BY uses; one that is used by both runs twice.
 *
 * If each of the outermost calls is a whole item of its list, PostgreSQL computes all items from left
 * to right for each row, and once more to find that the sets have ended. Where side effects make that
 * visible, the other items move into the outermost REL_SRF: see take_items().
 */
#include "analyze/analyze.h"

#include "analyze/rel_facts.h"
#include "analyze/select.h"
#include "sql/calls.h"

#include <stdarg.h>
#include <stdio.h>

struct srf *srf_find(const struct scope *sc, int var)
{
    for (int i = 0; i < sc->nsrfs; i++) {
        if (sc->srfs[i].var == var) {
            return &sc->srfs[i];
        }
    }
    return NULL;
}

static int srf_add(struct analyzer *z, struct scope *sc, struct expr *e, const char *name)
{
    if (sc->nsrfs == sc->srfs_cap) {
        int cap = sc->srfs_cap == 0 ? 4 : sc->srfs_cap * 2;
        struct srf *grown = ARENA_ARRAY(z->a, struct srf, cap);
        if (sc->nsrfs > 0) {
            memcpy(grown, sc->srfs, sizeof(*grown) * (size_t)sc->nsrfs);
        }
        sc->srfs = grown;
        sc->srfs_cap = cap;
    }
    int v = query_var_of(z->q, name, e);
    sc->srfs[sc->nsrfs++] = (struct srf){.e = e, .var = v};
    return v;
}

struct status *srf_call(struct analyzer *z, struct scope *sc, struct expr *e, const char *name,
                        struct expr **out)
{
    if (sc->srf_place != NULL) {
        return at(z,
                  status_sql(UNSUPPORTED, "0A000", "set-returning functions are not allowed in %s",
                             sc->srf_place),
                  e->location);
    }
    int v = -1;
    for (int i = 0; i < sc->nsrfs && v < 0; i++) { /* two equal ones give equal rows side by side */
        v = expr_equal(sc->srfs[i].e, e) ? sc->srfs[i].var : -1;
        /* Literals that were turned into parameters would hide that two calls are equal. */
        z->q->wants_values |= v < 0 && expr_has_kind(e, EXPR_PARAM) && expr_has_effects(z->q, e);
    }
    if (v < 0) {
        v = srf_add(z, sc, e, name);
    }
    *out = query_column(z->q, v);
    (*out)->location = e->location;
    return NULL;
}

static const struct expr *find_set(const struct scope *sc, const struct expr *e)
{
    if (e->kind == EXPR_COLUMN && srf_find(sc, e->index) != NULL) {
        return e;
    }
    const struct expr *found = NULL;
    for (int i = 0; i < e->nargs && found == NULL; i++) {
        found = find_set(sc, e->args[i]);
    }
    return found;
}

bool srf_is_in(const struct scope *sc, const struct expr *e)
{
    return find_set(sc, e) != NULL;
}

struct status *srf_refuse(struct analyzer *z, const struct scope *sc, const struct expr *e,
                          const char *fmt, ...)
{
    const struct expr *set = sc->nsrfs == 0 ? NULL : find_set(sc, e);
    if (set == NULL) {
        return NULL;
    }
    char text[160];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    return at(z,
              status_hint(status_sql(UNSUPPORTED, "0A000", "%s", text),
                          "You might be able to move the set-returning function into a LATERAL "
                          "FROM item."),
              set->location);
}

const struct expr *srf_aggregate(const struct scope *sc, const struct expr *e)
{
    if (e->kind == EXPR_COLUMN) {
        for (int i = 0; i < sc->naggs; i++) {
            if (sc->agg_vars[i] == e->index) {
                return e;
            }
        }
        const struct srf *s = srf_find(sc, e->index);
        return s != NULL ? srf_aggregate(sc, s->e) : NULL;
    }
    const struct expr *found = NULL;
    for (int i = 0; i < e->nargs && found == NULL; i++) {
        found = srf_aggregate(sc, e->args[i]);
    }
    return found;
}

/* ---- grouping ---- */

/* Whether both are columns of one call: see record_call(). */
static bool is_same_call(const struct expr *x, const struct expr *y)
{
    bool is_same = x->func == y->func && x->nargs == y->nargs && func_columns(x->func) != NULL;
    for (int i = 0; is_same && i < x->nargs - 1; i++) {
        is_same = expr_equal(x->args[i], y->args[i]);
    }
    return is_same;
}

static void group_var(void *ctx, int var)
{
    struct scope *sc = ctx;
    struct srf *s = srf_find(sc, var);
    if (s != NULL && !s->is_grouped) {
        s->is_grouped = true;
        for (int i = 0; i < sc->nsrfs; i++) {
            sc->srfs[i].is_grouped |= is_same_call(s->e, sc->srfs[i].e);
        }
        expr_vars(s->e, group_var, ctx);
    }
}

/* How deep set functions nest in e, itself not counted. */
static int depth_of(const struct scope *sc, const struct expr *e)
{
    if (e->kind == EXPR_COLUMN) {
        const struct srf *s = srf_find(sc, e->index);
        return s == NULL ? 0 : 1 + depth_of(sc, s->e);
    }
    int max = 0;
    for (int i = 0; i < e->nargs; i++) {
        int d = depth_of(sc, e->args[i]);
        max = d > max ? d : max;
    }
    return max;
}

static void add_column(struct rel *sets, int var, struct expr *e)
{
    sets->vars[sets->nvars++] = var;
    sets->exprs[sets->nexprs++] = e;
}

struct level {
    const struct scope *sc;
    bool is_grouped;
    int depth;
    struct rel *sets;
};

/* Adds the calls of this depth that the var needs. The columns of one call stay together. */
static void add_calls(void *ctx, int var)
{
    const struct level *l = ctx;
    const struct srf *s = srf_find(l->sc, var);
    if (s == NULL || s->is_grouped != l->is_grouped || rel_has_var(l->sets, var)) {
        return;
    }
    if (depth_of(l->sc, s->e) != l->depth) {
        expr_vars(s->e, add_calls, ctx);
        return;
    }
    for (const struct srf *x = l->sc->srfs; x < l->sc->srfs + l->sc->nsrfs; x++) {
        if (x == s || (x->is_grouped == s->is_grouped && is_same_call(s->e, x->e))) {
            add_column(l->sets, x->var, x->e);
        }
    }
}

/* One REL_SRF for each depth there is among the grouped ones, or the others, in the order of the items. */
static struct rel *by_depth(struct analyzer *z, const struct scope *sc, struct rel *in, bool grouped,
                            int n, struct expr **const *items)
{
    int max = -1;
    for (int i = 0; i < sc->nsrfs; i++) {
        int depth = sc->srfs[i].is_grouped == grouped ? depth_of(sc, sc->srfs[i].e) : -1;
        max = depth > max ? depth : max;
    }
    for (int depth = 0; depth <= max; depth++) {
        struct rel *r = rel_new(z->q, REL_SRF, in);
        r->srf_first = in->nvars;
        r->exprs = ARENA_ARRAY(z->a, struct expr *, sc->nsrfs);
        r->vars = ARENA_ARRAY(z->a, int, in->nvars + sc->nsrfs);
        for (int i = 0; i < in->nvars; i++) {
            r->vars[i] = in->vars[i];
        }
        struct level level = {sc, grouped, depth, r};
        for (int i = 0; i < n; i++) {
            expr_vars(*items[i], add_calls, &level);
        }
        for (int i = 0; i < sc->nsrfs; i++) {
            add_calls(&level, sc->srfs[i].var);
        }
        in = r->nexprs > 0 ? r : in;
    }
    return in;
}

/* ---- the items beside the sets ---- */

/* The set that the item consists of, or NULL. For a built-in function's record, that of its first column. */
static const struct srf *whole_set(const struct scope *sc, const struct expr *e)
{
    if (e->kind == EXPR_CASE && e->nargs == 2 && e->args[1]->kind == EXPR_CALL &&
        type_is_record(e->type) && e->args[1]->nargs > 0) {
        e = e->args[1]->args[0];
    }
    return e->kind == EXPR_COLUMN ? srf_find(sc, e->index) : NULL;
}

/* Whether the value may depend on when it is computed. */
static bool depends_on_order(const struct expr *e)
{
    bool does = e->kind == EXPR_SUBPLAN || (e->func != NULL && e->func->volatility != FUNC_IMMUTABLE);
    for (int i = 0; i < e->nargs && !does; i++) {
        does = depends_on_order(e->args[i]);
    }
    return does;
}

static bool uses_sets_of(const struct rel *sets, const struct expr *e)
{
    return expr_uses(e, sets->nexprs, sets->vars + sets->srf_first);
}

static bool must_take_items(const struct query *q, const struct scope *sc, const struct rel *sets,
                            int n, struct expr **const *items)
{
    bool has_effects = false;
    for (int i = 0; i < sets->nexprs; i++) {
        has_effects |= expr_has_effects(q, sets->exprs[i]);
    }
    for (int i = 0; i < n; i++) {
        if (uses_sets_of(sets, *items[i]) && whole_set(sc, *items[i]) == NULL) {
            return false;
        }
        has_effects |= expr_has_effects(q, *items[i]);
    }
    return has_effects;
}

struct renaming {
    struct query *q;
    int from, to;
};

static struct expr *rename_var(void *ctx, const struct expr *e)
{
    const struct renaming *x = ctx;
    return e->kind == EXPR_COLUMN && e->index == x->from ? query_column(x->q, x->to) : NULL;
}

/* Adds the calls of `old` that the item reads. One that an earlier item has too is made again. */
static void take_calls(struct query *q, const struct rel *old, struct rel *sets, struct expr **item)
{
    for (int i = 0; i < old->nexprs; i++) {
        int var = old->vars[old->srf_first + i];
        if (!expr_uses(*item, 1, &var)) {
            continue;
        }
        if (!rel_has_var(sets, var)) {
            add_column(sets, var, old->exprs[i]);
        } else if (depends_on_order(old->exprs[i])) {
            struct renaming x = {q, var, query_var_of(q, q->vars[var].name, old->exprs[i])};
            add_column(sets, x.to, expr_copy(q->arena, old->exprs[i]));
            *item = expr_map(q->arena, *item, rename_var, &x);
        }
    }
}

/* Makes the node compute its sets and the other items in the order of the list. */
static void take_items(struct query *q, struct rel *sets, int n, struct expr **const *items)
{
    const struct rel old = *sets;
    int most = n + old.nexprs;
    for (int i = 0; i < n; i++) { /* A record has a call for each column. */
        most += type_is_record((*items[i])->type) ? old.nexprs : 0;
    }
    sets->exprs = ARENA_ARRAY(q->arena, struct expr *, most);
    sets->vars = ARENA_ARRAY(q->arena, int, old.srf_first + most);
    memcpy(sets->vars, old.vars, sizeof(int) * (size_t)old.srf_first);
    sets->nvars = old.srf_first;
    sets->nexprs = 0;
    for (int i = 0; i < n; i++) {
        struct expr *e = *items[i];
        if (uses_sets_of(&old, e)) {
            take_calls(q, &old, sets, items[i]);
        } else if (depends_on_order(e)) {
            add_column(sets, query_var_of(q, "?column?", e), e);
            *items[i] = query_column(q, sets->vars[sets->nvars - 1]);
        }
    }
    for (int i = 0; i < old.nexprs; i++) { /* A set that no item reads still makes rows. */
        if (!rel_has_var(sets, old.vars[old.srf_first + i])) {
            add_column(sets, old.vars[old.srf_first + i], old.exprs[i]);
        }
    }
}

static struct rel *expand(struct analyzer *z, const struct scope *sc, struct rel *in, bool grouped,
                          int n, struct expr **const *items)
{
    struct rel *sets = by_depth(z, sc, in, grouped, n, items);
    if (sets == in) {
        return in;
    }
    if (must_take_items(z->q, sc, sets, n, items)) {
        take_items(z->q, sets, n, items);
    }
    if (sets->left->kind != REL_ONE || sets->nexprs > 1 || !func_is_series(sets->exprs[0]->func)) {
        return sets;
    }
    struct rel *r = rel_new(z->q, REL_SERIES, NULL); /* rows one by one, for LIMIT */
    r->nvars = 1;
    r->vars = sets->vars + sets->srf_first;
    r->nexprs = sets->exprs[0]->nargs;
    r->exprs = sets->exprs[0]->args;
    return r;
}

struct rel *srf_expand_items(struct analyzer *z, struct scope *sc, struct rel *in, int n,
                             struct expr **exprs, const bool *is_chosen)
{
    if (sc->nsrfs == 0) {
        return in;
    }
    struct expr ***items = ARENA_ARRAY(z->a, struct expr **, n + 1);
    int count = 0;
    for (int i = 0; i < n; i++) {
        if (is_chosen == NULL || is_chosen[i]) {
            items[count++] = &exprs[i];
        }
    }
    return expand(z, sc, in, false, count, items);
}

/* ---- the keys of sorts, groups and windows ---- */

void srf_separate(struct analyzer *z, struct scope *sc, const struct expr *first, struct expr **second)
{
    const struct srf *s = whole_set(sc, first);
    if (s == NULL || !expr_has_effects(z->q, s->e) || !expr_equal(first, *second)) {
        return;
    }
    for (int i = 0, n = sc->nsrfs; i < n; i++) {
        struct renaming x = {.q = z->q, .from = sc->srfs[i].var};
        if (expr_uses(first, 1, &x.from)) {
            x.to = srf_add(z, sc, expr_copy(z->a, sc->srfs[i].e), z->q->vars[x.from].name);
            *second = expr_map(z->a, *second, rename_var, &x);
        }
    }
}

static int target_position(const struct select_state *q, const struct expr *e)
{
    int i = 0;
    while (i < q->t.n && !expr_equal(q->t.exprs[i], e)) {
        i++;
    }
    return i;
}

struct expr **srf_expand_keys(struct select_state *q, struct scope *sc, int n, struct expr *const *keys)
{
    struct arena *a = q->z->a;
    struct expr **values = ARENA_ARRAY(a, struct expr *, n + 1);
    struct expr ***items = ARENA_ARRAY(a, struct expr **, n + 1);
    int *positions = ARENA_ARRAY(a, int, n + 1);
    for (int i = 0; i < n; i++) { /* Keys are computed in the order of the select list. */
        values[i] = keys[i];
        positions[i] = sc->nsrfs > 0 ? target_position(q, keys[i]) : 0;
        int k = i;
        for (; k > 0 && positions[items[k - 1] - values] > positions[i]; k--) {
            items[k] = items[k - 1];
        }
        items[k] = &values[i];
        expr_vars(keys[i], group_var, sc);
    }
    const struct rel *in = q->rel;
    q->rel = expand(q->z, sc, q->rel, true, n, items);
    q->has_set_keys |= q->rel != in;
    return values;
}

struct expr *srf_after_groups(struct analyzer *z, struct scope *sc, const struct expr *column)
{
    struct srf *s = srf_find(sc, column->index);
    if (s->again == 0) {
        int v = srf_add(z, sc, s->e, z->q->vars[s->var].name);
        s = srf_find(sc, column->index); /* the list may have moved */
        s->again = v;
    }
    struct expr *e = query_column(z->q, s->again);
    e->location = column->location;
    return e;
}

struct window_sets {
    struct select_state *q;
    int nkeys;
    struct expr **keys; /* of the windows that are used */
    struct expr **values; /* what stands for each key after the sets */
    struct scope early; /* a copy of the pending sets; is_grouped marks those of the keys */
};

static bool is_early(const struct window_sets *x, int var)
{
    const struct srf *s = srf_find(&x->early, var);
    return s != NULL && s->is_grouped;
}

static struct expr *value_of_key(void *ctx, const struct expr *e)
{
    const struct window_sets *x = ctx;
    for (int i = 0; i < x->nkeys; i++) {
        if (expr_equal(x->keys[i], e)) {
            return x->values[i] != x->keys[i] ? x->values[i] : (struct expr *)e;
        }
    }
    return NULL;
}

/* A key with side effects is computed once, for all windows and items that have it. */
static void compute_volatile_keys(struct window_sets *x)
{
    struct query *q = x->q->z->q;
    struct rel *p = rel_widen(q, x->q->rel, x->nkeys);
    for (int i = 0; i < x->nkeys; i++) {
        if (expr_has_effects(q, x->values[i])) {
            x->values[i] = query_column(q, rel_add_column(q, p, "?window?", x->values[i]));
            x->q->rel = p;
        }
    }
}

/* As with GROUP BY, a set runs again where it is used outside the expression of a key. */
static struct expr *after_windows(void *ctx, const struct expr *e)
{
    struct window_sets *x = ctx;
    struct expr *value = value_of_key(x, e);
    if (value != NULL) {
        return value;
    }
    return e->kind == EXPR_COLUMN && is_early(x, e->index) ? srf_after_groups(x->q->z, x->q->sc, e)
                                                           : NULL;
}

void srf_before_windows(struct select_state *q)
{
    struct scope *sc = q->sc;
    struct arena *a = q->z->a;
    if (sc->nwindow_calls == 0) {
        return;
    }
    int most = 1;
    for (int i = 0; i < sc->nwindow_calls; i++) {
        most += sc->window_calls[i].window->nparts + sc->window_calls[i].window->norder;
    }
    struct window_sets x = {.q = q,
                            .keys = ARENA_ARRAY(a, struct expr *, most),
                            .early.srfs = ARENA_ARRAY(a, struct srf, sc->nsrfs + 1)};
    x.values = x.keys;
    for (int i = 0; i < sc->nwindow_calls; i++) {
        const struct window *w = sc->window_calls[i].window;
        for (int k = 0; k < w->nparts + w->norder; k++) {
            struct expr *key = k < w->nparts ? w->parts[k] : w->order[k - w->nparts];
            if (value_of_key(&x, key) == NULL) {
                x.keys[x.nkeys++] = key;
            }
        }
    }
    for (int i = 0; i < sc->nsrfs; i++) {
        if (!sc->srfs[i].is_grouped) {
            x.early.srfs[x.early.nsrfs++] = sc->srfs[i];
        }
    }
    x.values = srf_expand_keys(q, &x.early, x.nkeys, x.keys);
    compute_volatile_keys(&x);
    window_map(q->z, sc, value_of_key, &x);
    for (int i = 0; i < q->t.n; i++) {
        q->t.exprs[i] = expr_map(a, q->t.exprs[i], after_windows, &x);
    }
    for (int i = 0; i < sc->nsrfs; i++) { /* The list can grow and move. */
        if (!is_early(&x, sc->srfs[i].var)) {
            struct expr *e = expr_map(a, sc->srfs[i].e, after_windows, &x);
            sc->srfs[i].e = e;
        }
    }
    int kept = 0; /* The early sets are ordinary columns from here on. */
    for (int i = 0; i < sc->nsrfs; i++) {
        if (!is_early(&x, sc->srfs[i].var)) {
            sc->srfs[kept++] = sc->srfs[i];
        }
    }
    sc->nsrfs = kept;
}
