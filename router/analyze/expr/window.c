/*
 * Window functions: OVER and the WINDOW clause.
 *
 * A call gets a var of its own. The calls of one window (equal partition, order and frame) are
 * computed together by a REL_WINDOW over the rows sorted as it wants them, after the grouping and
 * before DISTINCT and ORDER BY.
 */
#include "analyze/analyze.h"
#include "analyze/analyze_limits.h"

#include "catalog/collation.h"
#include "collate.h"
#include "comparable.h"
#include "row_address_order.h"
#include "sql/calls.h"
#include "analyze/expr/row_collation.h"

#include <stdarg.h>

enum { /* frame_options of the grammar */
       OPTION_NONDEFAULT = 0x1,
       OPTION_RANGE = 0x2,
       OPTION_ROWS = 0x4,
       OPTION_GROUPS = 0x8,
       OPTION_START_FIRST = 0x20,
       OPTION_END_LAST = 0x100,
       OPTION_START_CURRENT = 0x200,
       OPTION_END_CURRENT = 0x400,
       OPTION_START_PRECEDING = 0x800,
       OPTION_END_PRECEDING = 0x1000,
       OPTION_START_FOLLOWING = 0x2000,
       OPTION_END_FOLLOWING = 0x4000,
       OPTION_EXCLUDE_CURRENT = 0x8000,
       OPTION_EXCLUDE_GROUP = 0x10000,
       OPTION_EXCLUDE_TIES = 0x20000,
};

struct status *window_refuse(struct analyzer *z, const struct scope *sc, const struct expr *e,
                             const char *sqlstate, const char *message)
{
    if (e->kind == EXPR_COLUMN) {
        for (int i = 0; i < sc->nwindow_calls; i++) {
            if (sc->window_calls[i].var == e->index) {
                return at(z, status_sql(INVALID, sqlstate, "%s", message), e->location);
            }
        }
    }
    for (int i = 0; i < e->nargs; i++) {
        TRY(window_refuse(z, sc, e->args[i], sqlstate, message));
    }
    return NULL;
}

/* ---- definitions ---- */

/* RANGE: an offset that can be added to the column sorted by. */
static struct status *range_offset(struct analyzer *z, const struct window *w, struct expr *e,
                                   struct expr **out)
{
    type_oid column = w->order[0]->type, want = range_offset_type(column);
    if (want == 0) {
        return at(z,
                  status_sql(UNSUPPORTED, "0A000",
                             "RANGE with offset PRECEDING/FOLLOWING is not supported for column "
                             "type %s",
                             type_text(z, column, -1)),
                  expr_start(e));
    }
    if (e->type != TYPE_UNKNOWN && !cast_exists(e->type, want, CAST_IMPLICIT)) {
        return at(z,
                  status_hint(status_sql(UNSUPPORTED, "0A000",
                                         "RANGE with offset PRECEDING/FOLLOWING is not supported "
                                         "for column type %s and offset type %s",
                                         type_text(z, column, -1), type_text(z, e->type, -1)),
                              "Cast the offset value to an appropriate type."),
                  expr_start(e));
    }
    return coerce(z, e, want, -1, CAST_IMPLICIT, out);
}

static struct status *frame_offset(struct analyzer *z, struct scope *sc, const PgQuery__Node *n,
                                   const char *mode, const struct window *w, struct expr **out)
{
    if (n == NULL) {
        return NULL;
    }
    const char *place = sc->place, *srf_place = sc->srf_place;
    sc->place = sc->srf_place = "window definitions";
    struct expr *e;
    struct status *st = analyze_expr(z, sc, n, &e);
    sc->place = place;
    sc->srf_place = srf_place;
    TRY(st);
    if (scope_is_read(sc, e)) {
        return at(z,
                  status_sql(INVALID, "42P10", "argument of %s must not contain variables", mode),
                  expr_start(e));
    }
    return w->frame.mode == FRAME_RANGE ? range_offset(z, w, e, out)
                                        : coerce(z, e, TYPE_INT8, -1, CAST_ASSIGNMENT, out);
}

static enum window_bound bound_of(int options, int first, int current, int preceding, int following)
{
    return (options & first) != 0       ? BOUND_FIRST
           : (options & current) != 0   ? BOUND_CURRENT
           : (options & preceding) != 0 ? BOUND_PRECEDING
           : (options & following) != 0 ? BOUND_FOLLOWING
                                        : BOUND_LAST;
}

static struct status *frame(struct analyzer *z, struct scope *sc, const PgQuery__WindowDef *d,
                            struct window *w)
{
    int o = d->frame_options;
    struct window_frame *fr = &w->frame;
    fr->mode = (o & OPTION_ROWS) != 0     ? FRAME_ROWS
               : (o & OPTION_GROUPS) != 0 ? FRAME_GROUPS
                                          : FRAME_RANGE;
    if ((o & OPTION_NONDEFAULT) == 0) {
        *fr = (struct window_frame){.mode = FRAME_RANGE, .end = BOUND_CURRENT};
        return NULL;
    }
    w->has_frame = true;
    fr->start = bound_of(o, OPTION_START_FIRST, OPTION_START_CURRENT, OPTION_START_PRECEDING,
                         OPTION_START_FOLLOWING);
    fr->end = bound_of(o, 0, OPTION_END_CURRENT, OPTION_END_PRECEDING, OPTION_END_FOLLOWING);
    fr->exclude = (o & OPTION_EXCLUDE_CURRENT) != 0 ? EXCLUDE_CURRENT
                  : (o & OPTION_EXCLUDE_GROUP) != 0 ? EXCLUDE_GROUP
                  : (o & OPTION_EXCLUDE_TIES) != 0  ? EXCLUDE_TIES
                                                    : EXCLUDE_NOTHING;
    if (fr->mode == FRAME_RANGE && (d->start_offset != NULL || d->end_offset != NULL)) {
        if (w->norder != 1) {
            return at(z,
                      status_sql(INVALID, "42P20",
                                 "RANGE with offset PRECEDING/FOLLOWING requires exactly one ORDER "
                                 "BY column"),
                      d->location);
        }
    }
    if (fr->mode == FRAME_GROUPS && w->norder == 0) {
        return at(z, status_sql(INVALID, "42P20", "GROUPS mode requires an ORDER BY clause"),
                  d->location);
    }
    static const char *const modes[] = {"RANGE", "ROWS", "GROUPS"};
    const char *mode = modes[(int)fr->mode];
    TRY(frame_offset(z, sc, d->start_offset, mode, w, &fr->start_offset));
    return frame_offset(z, sc, d->end_offset, mode, w, &fr->end_offset);
}

static struct status *definition_expr(struct analyzer *z, struct scope *sc, const PgQuery__Node *n,
                                      bool is_sorted, struct expr **out)
{
    TRY(analyze_expr(z, sc, n, out));
    TRY(window_refuse(z, sc, *out, "42P20",
                      "window functions are not allowed in window definitions"));
    TRY(coerce_unknown(z, out));
    *out = is_sorted ? ctid_ordered(z, *out) : *out;
    return at(z, comparable_check(z->env, z->a, (*out)->type, is_sorted), (*out)->location);
}

/* What the window takes over from the one it names: OVER (w ORDER BY ...). */
static struct status *copy_window(struct analyzer *z, const PgQuery__WindowDef *d,
                                  const struct window *from, struct window *w)
{
    const char *what = d->n_partition_clause > 0                   ? "PARTITION BY"
                       : d->n_order_clause > 0 && from->norder > 0 ? "ORDER BY"
                                                                   : NULL;
    if (what != NULL) {
        return at(z,
                  status_sql(INVALID, "42P20", "cannot override %s clause of window \"%s\"", what,
                             from->name),
                  d->location);
    }
    if (from->has_frame) {
        struct status *st =
            status_sql(INVALID, "42P20", "cannot copy window \"%s\" because it has a frame clause",
                       from->name);
        bool is_bare = d->n_order_clause == 0 && (d->frame_options & OPTION_NONDEFAULT) == 0;
        return at(z, is_bare ? status_hint(st, "Omit the parentheses in this OVER clause.") : st,
                  d->location);
    }
    w->nparts = from->nparts;
    w->parts = from->parts;
    w->norder = from->norder;
    w->order = from->order;
    w->sorts = from->sorts;
    return NULL;
}

static struct window *find_window(const struct scope *sc, const char *name)
{
    for (int i = 0; i < sc->nwindows; i++) {
        if (sc->windows[i]->name != NULL && strcmp(sc->windows[i]->name, name) == 0) {
            return sc->windows[i];
        }
    }
    return NULL;
}

static struct status *no_window(struct analyzer *z, const char *name, int location)
{
    return at(z, status_sql(INVALID, "42704", "window \"%s\" does not exist", name), location);
}

static struct status *define(struct analyzer *z, struct scope *sc, const PgQuery__WindowDef *d,
                             struct window **out)
{
    struct window *w = ARENA_NEW(z->a, struct window);
    if (d->refname[0] != '\0') {
        const struct window *from = find_window(sc, d->refname);
        if (from == NULL) {
            return no_window(z, d->refname, d->location);
        }
        TRY(copy_window(z, d, from, w));
    }
    if (d->n_partition_clause > 0) {
        w->parts = ARENA_ARRAY(z->a, struct expr *, d->n_partition_clause);
        for (size_t i = 0; i < d->n_partition_clause; i++) {
            TRY(definition_expr(z, sc, d->partition_clause[i], false, &w->parts[w->nparts++]));
        }
    }
    if (d->n_order_clause > 0) {
        w->order = ARENA_ARRAY(z->a, struct expr *, d->n_order_clause);
        w->sorts = ARENA_ARRAY(z->a, struct rel_sort, d->n_order_clause);
        for (size_t i = 0; i < d->n_order_clause; i++) {
            const PgQuery__SortBy *sb = d->order_clause[i]->sort_by;
            TRY(definition_expr(z, sc, sb->node, true, &w->order[i]));
            TRY(sort_item(z, sb, &w->sorts[i]));
            w->norder++;
        }
    }
    TRY(frame(z, sc, d, w));
    *out = w;
    return NULL;
}

static bool same_list(int n, struct expr *const *x, int m, struct expr *const *y)
{
    bool same = n == m;
    for (int i = 0; i < n && same; i++) {
        same = expr_equal(x[i], y[i]);
    }
    return same;
}

static bool same_expr(const struct expr *x, const struct expr *y)
{
    return x == NULL || y == NULL ? x == y : expr_equal(x, y);
}

static bool same_window(const struct window *x, const struct window *y)
{
    bool same = same_list(x->nparts, x->parts, y->nparts, y->parts) &&
                same_list(x->norder, x->order, y->norder, y->order) &&
                x->frame.mode == y->frame.mode && x->frame.start == y->frame.start &&
                x->frame.end == y->frame.end && x->frame.exclude == y->frame.exclude &&
                same_expr(x->frame.start_offset, y->frame.start_offset) &&
                same_expr(x->frame.end_offset, y->frame.end_offset);
    for (int i = 0; i < x->norder && same; i++) {
        same = x->sorts[i].is_desc == y->sorts[i].is_desc &&
               x->sorts[i].nulls_first == y->sorts[i].nulls_first;
    }
    return same;
}

static void add_window(struct analyzer *z, struct scope *sc, struct window *w)
{
    if ((sc->nwindows & (sc->nwindows - 1)) == 0) {
        struct window **grown =
            ARENA_ARRAY(z->a, struct window *, sc->nwindows == 0 ? 2 : sc->nwindows * 2);
        if (sc->nwindows > 0) {
            memcpy(grown, sc->windows, sizeof(*grown) * (size_t)sc->nwindows);
        }
        sc->windows = grown;
    }
    sc->windows[sc->nwindows++] = w;
}

struct status *analyze_windows(struct analyzer *z, struct scope *sc, PgQuery__Node *const *clause,
                               size_t n)
{
    for (size_t i = 0; i < n; i++) {
        const PgQuery__WindowDef *d = clause[i]->window_def;
        if (find_window(sc, d->name) != NULL) {
            return at(z, status_sql(INVALID, "42P20", "window \"%s\" is already defined", d->name),
                      d->location);
        }
        struct window *w;
        TRY(define(z, sc, d, &w));
        w->name = arena_strdup(z->a, d->name);
        add_window(z, sc, w);
    }
    return NULL;
}

/* ---- calls ---- */

static struct status *window_of(struct analyzer *z, struct scope *sc, const PgQuery__WindowDef *d,
                                struct window **out)
{
    if (d->name[0] != '\0') { /* OVER w */
        *out = find_window(sc, d->name);
        return *out == NULL ? no_window(z, d->name, d->location) : NULL;
    }
    TRY(define(z, sc, d, out));
    for (int i = 0; i < sc->nwindows; i++) {
        if (same_window(sc->windows[i], *out)) {
            *out = sc->windows[i];
            return NULL;
        }
    }
    add_window(z, sc, *out);
    return NULL;
}

static struct status *check_call(struct analyzer *z, const struct scope *sc,
                                 const PgQuery__FuncCall *fc, const struct func_def *f,
                                 const char *name)
{
    if (f->class != FUNC_WINDOW && f->class != FUNC_AGGREGATE) {
        return at(z,
                  status_sql(INVALID, "42809",
                             "OVER specified, but %s is not a window function nor an aggregate "
                             "function",
                             name),
                  fc->location);
    }
    if (func_direct_args(f) >= 0 && !fc->agg_within_group) {
        return at(z,
                  status_sql(INVALID, "42809",
                             "WITHIN GROUP is required for ordered-set aggregate %s", name),
                  fc->location);
    }
    if (func_direct_args(f) >= 0) {
        return at(z,
                  status_sql(UNSUPPORTED, "0A000",
                             "OVER is not supported for ordered-set aggregate %s", name),
                  fc->location);
    }
    const char *where = sc->srf_place != NULL ? sc->srf_place : sc->place;
    if (where != NULL) {
        return at(z, status_sql(INVALID, "42P20", "window functions are not allowed in %s", where),
                  fc->location);
    }
    const char *what = fc->agg_distinct      ? "DISTINCT is"
                       : fc->n_agg_order > 0 ? "aggregate ORDER BY is"
                                             : NULL;
    if (what != NULL) {
        return at(z,
                  status_sql(UNSUPPORTED, "0A000", "%s not implemented for window functions", what),
                  fc->location);
    }
    if (fc->agg_filter != NULL && f->class == FUNC_WINDOW) {
        return at(z,
                  status_sql(UNSUPPORTED, "0A000",
                             "FILTER is not implemented for non-aggregate window functions"),
                  fc->location);
    }
    return NULL;
}

struct status *window_call(struct analyzer *z, struct scope *sc, const PgQuery__FuncCall *fc,
                           const struct func_def *f, type_oid result, int nargs, struct expr **args,
                           struct expr **out)
{
    const char *name = name_last(fc->funcname, fc->n_funcname);
    TRY(check_call(z, sc, fc, f, name));
    for (int i = 0; i < nargs; i++) {
        TRY(window_refuse(z, sc, args[i], "42P20", "window function calls cannot be nested"));
        TRY(srf_refuse(z, sc, args[i],
                       "window function calls cannot contain set-returning function calls"));
    }
    struct agg_call call = {.func = f, .result = result, .nargs = nargs, .args = args};
    if (fc->agg_filter != NULL) {
        TRY(analyze_cond(z, sc, fc->agg_filter, "FILTER", &call.filter));
    }
    struct window *w;
    TRY(window_of(z, sc, fc->over, &w));
    for (int i = 0; sc->has_targets && i < sc->nwindow_calls; i++) {
        if (sc->window_calls[i].window == w && agg_same(&sc->window_calls[i].call, &call)) {
            *out = query_column(z->q, sc->window_calls[i].var);
            (*out)->location = fc->location;
            return NULL;
        }
    }
    if (sc->nwindow_calls == sc->window_calls_cap) {
        int cap = sc->window_calls_cap == 0 ? 4 : sc->window_calls_cap * 2;
        struct window_call *grown = ARENA_ARRAY(z->a, struct window_call, cap);
        if (sc->nwindow_calls > 0) {
            memcpy(grown, sc->window_calls, sizeof(*grown) * (size_t)sc->nwindow_calls);
        }
        sc->window_calls = grown;
        sc->window_calls_cap = cap;
    }
    int v = query_var(z->q, name, result, -1);
    TRY(collate_aggregate(z, &call, &z->q->vars[v].collation));
    sc->window_calls[sc->nwindow_calls++] = (struct window_call){call, w, v};
    *out = query_column(z->q, v);
    (*out)->collation = z->q->vars[v].collation;
    row_collation_note(z->q, v, call.nargs, call.args);
    (*out)->location = fc->location;
    return NULL;
}

void window_map(struct analyzer *z, struct scope *sc, expr_map_fn fn, void *ctx)
{
    for (int i = 0; i < sc->nwindow_calls; i++) {
        struct agg_call *c = &sc->window_calls[i].call;
        for (int k = 0; k < c->nargs; k++) {
            c->args[k] = expr_map(z->a, c->args[k], fn, ctx);
        }
        c->filter = c->filter == NULL ? NULL : expr_map(z->a, c->filter, fn, ctx);
    }
    for (int i = 0; i < sc->nwindows; i++) {
        struct window *w = sc->windows[i];
        struct expr **parts = ARENA_ARRAY(z->a, struct expr *, w->nparts + 1);
        struct expr **order = ARENA_ARRAY(z->a, struct expr *, w->norder + 1);
        for (int k = 0; k < w->nparts; k++) { /* copies: windows may share their lists */
            parts[k] = expr_map(z->a, w->parts[k], fn, ctx);
        }
        for (int k = 0; k < w->norder; k++) {
            order[k] = expr_map(z->a, w->order[k], fn, ctx);
        }
        w->parts = parts;
        w->order = order;
    }
}

/* ---- rels ---- */

static struct rel *window_rel(struct analyzer *z, struct scope *sc, struct window *w,
                              struct rel *in)
{
    int keys = w->nparts + w->norder;
    struct rel *p = rel_widen(z->q, in, keys);
    struct rel_sort *sorts = ARENA_ARRAY(z->a, struct rel_sort, keys + 1);
    int *parts = ARENA_ARRAY(z->a, int, w->nparts + 1);
    for (int i = 0; i < w->nparts; i++) {
        parts[i] = rel_add_column(z->q, p, "?window?", w->parts[i]);
        sorts[i] = (struct rel_sort){.var = parts[i]};
    }
    for (int i = 0; i < w->norder; i++) {
        sorts[w->nparts + i] = w->sorts[i];
        sorts[w->nparts + i].var = rel_add_column(z->q, p, "?window?", w->order[i]);
    }
    struct rel *s = p->nvars > in->nvars ? p : in;
    if (keys > 0) {
        s = rel_new(z->q, REL_SORT, s);
        s->nsorts = keys;
        s->sorts = sorts;
    }
    struct rel *r = rel_new(z->q, REL_WINDOW, s);
    r->frame = &w->frame;
    r->nkeys = w->nparts;
    r->keys = parts;
    r->nsorts = w->norder;
    r->sorts = sorts + w->nparts;
    r->aggs = ARENA_ARRAY(z->a, struct agg_call, sc->nwindow_calls);
    r->vars = ARENA_ARRAY(z->a, int, s->nvars + sc->nwindow_calls);
    for (int i = 0; i < s->nvars; i++) {
        r->vars[i] = s->vars[i];
    }
    for (int i = 0; i < sc->nwindow_calls; i++) {
        if (sc->window_calls[i].window == w) {
            r->aggs[r->naggs++] = sc->window_calls[i].call;
            r->vars[r->nvars++] = sc->window_calls[i].var;
        }
    }
    return r->naggs == 0 ? in : r;
}

struct rel *window_rels(struct analyzer *z, struct scope *sc, struct rel *in)
{
    for (int i = 0; i < sc->nwindows; i++) {
        in = window_rel(z, sc, sc->windows[i], in);
    }
    return in;
}
