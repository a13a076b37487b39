/*
 * Functions and operators of ranges and multiranges. One of each does for both, and for a range
 * beside a multirange: all of them are spans in order that do not touch (range.h).
 */
#include "functions/funcs.h"

#include "range.h"
#include "sql/array.h"

struct pair {
    struct spans x, y;
    type_oid subtype;
};

static struct status *read_pair(struct eval_ctx *ctx, const struct datum *args, struct pair *p)
{
    TRY(spans_read(ctx->arena, &args[0], &p->x));
    TRY(spans_read(ctx->arena, &args[1], &p->y));
    p->subtype = p->x.subtype;
    return p->x.subtype == p->y.subtype ? NULL : status_new(CORRUPT, "ranges of different types");
}

/* Room for as many spans. */
static struct status *spans_begin(struct eval_ctx *ctx, type_oid subtype, int n, struct spans *out)
{
    TRY(arena_reserve(ctx->arena, sizeof(struct span) * ((size_t)n + 1)));
    *out = (struct spans){.subtype = subtype, .v = ARENA_ARRAY(ctx->arena, struct span, n + 1)};
    return NULL;
}

/* As a value of the call's type: a range has one span at most. */
static struct status *spans_end(struct eval_ctx *ctx, struct spans *s, const char *what,
                                struct datum *out)
{
    if (s->n > 1 && !range_is_multi(ctx->call->type)) {
        return status_sql(INVALID, "22000", "result of range %s would not be contiguous", what);
    }
    return spans_build(ctx->arena, s, out);
}

static int lowers(const struct pair *p, const struct bound *x, const struct bound *y)
{
    return bound_compare(p->subtype, x, true, y, true);
}

static int uppers(const struct pair *p, const struct bound *x, const struct bound *y)
{
    return bound_compare(p->subtype, x, false, y, false);
}

/* ---- making ---- */

/* int4range(1, 5), int4range(1, 5, '[]') */
FUNC(fn_range_make)
{
    static const char *const forms[] = {"[)", "[]", "()", "(]"};
    int form = 0;
    struct spans s;
    if (nargs > 2) {
        if (args[2].is_null) {
            return status_sql(INVALID, "22000",
                              "range constructor flags argument must not be null");
        }
        while (form < 4 && !slice_eq(datum_slice(&args[2]), slice_str(forms[form]))) {
            form++;
        }
        if (form == 4) {
            return status_hint(status_sql(INVALID, "42601", "invalid range bound flags"),
                               "Valid values are \"[]\", \"[)\", \"(]\", and \"()\".");
        }
    }
    struct span x = {.lower = {args[0], args[0].is_null, forms[form][0] == '['},
                     .upper = {args[1], args[1].is_null, forms[form][1] == ']'}};
    TRY(spans_begin(ctx, range_subtype(ctx->call->type), 1, &s));
    if (s.subtype == 0 || type_storage(func_call_arg_type(ctx, 0)) != type_storage(s.subtype)) {
        return status_sql(INVALID, "42804", "a range is made by the function of its type's name");
    }
    TRY(spans_add(&s, ctx->call->type, &x));
    return spans_build(ctx->arena, &s, out);
}

/* int4multirange(a, b, ...): of ranges. */
FUNC(fn_multirange_make)
{
    if (nargs == 1 && args[0].is_null) { /* with one range it is also the cast */
        *out = DATUM_NULL;
        return NULL;
    }
    int total = 0;
    struct spans s, *parts;
    TRY(arena_reserve(ctx->arena, sizeof(*parts) * ((size_t)nargs + 1)));
    parts = ARENA_ARRAY(ctx->arena, struct spans, nargs + 1);
    for (int i = 0; i < nargs; i++) {
        if (args[i].is_null) {
            return status_sql(INVALID, "22004", "multirange values cannot contain null members");
        }
        TRY(spans_read(ctx->arena, &args[i], &parts[i]));
        total += parts[i].n;
    }
    TRY(spans_begin(ctx, range_subtype(ctx->call->type), total, &s));
    for (int i = 0; i < nargs; i++) {
        if (parts[i].subtype != s.subtype) {
            return status_new(CORRUPT, "ranges of different types");
        }
        memcpy(s.v + s.n, parts[i].v, sizeof(struct span) * (size_t)parts[i].n);
        s.n += parts[i].n;
    }
    spans_settle(&s);
    return spans_build(ctx->arena, &s, out);
}

/* ---- one of them ---- */

static struct status *end_of(struct eval_ctx *ctx, const struct datum *d, bool is_lower,
                             struct bound *out, bool *out_empty)
{
    struct spans s;
    TRY(spans_read(ctx->arena, d, &s));
    *out_empty = s.n == 0;
    if (s.n > 0) {
        *out = is_lower ? s.v[0].lower : s.v[s.n - 1].upper;
    }
    return NULL;
}

#define END_FUNC(name, is_lower, value)                                                            \
    FUNC(name)                                                                                     \
    {                                                                                              \
        struct bound b = {0};                                                                      \
        bool is_empty;                                                                             \
        TRY(end_of(ctx, &args[0], is_lower, &b, &is_empty));                                       \
        *out = value;                                                                              \
        return NULL;                                                                               \
    }
END_FUNC(fn_range_lower, true, is_empty || b.is_open ? DATUM_NULL : b.v)
END_FUNC(fn_range_upper, false, is_empty || b.is_open ? DATUM_NULL : b.v)
END_FUNC(fn_range_lower_inc, true, datum_bool(!is_empty && b.is_included))
END_FUNC(fn_range_upper_inc, false, datum_bool(!is_empty && b.is_included))
END_FUNC(fn_range_lower_inf, true, datum_bool(!is_empty && b.is_open))
END_FUNC(fn_range_upper_inf, false, datum_bool(!is_empty && b.is_open))
END_FUNC(fn_range_isempty, true, datum_bool(is_empty))

/* unnest(multirange): its ranges, as an array. */
FUNC(fn_multirange_unnest)
{
    struct spans s;
    TRY(spans_read(ctx->arena, &args[0], &s));
    TRY(arena_reserve(ctx->arena,
                      sizeof(struct datum) * ((size_t)s.n + 1) + args[0].len * 2u + 64));
    struct datum *e = ARENA_ARRAY(ctx->arena, struct datum, s.n + 1);
    for (int i = 0; i < s.n; i++) {
        struct spans one = {.subtype = s.subtype, .n = 1, .v = &s.v[i]};
        TRY(spans_build(ctx->arena, &one, &e[i]));
    }
    TRY(arena_reserve(ctx->arena, args[0].len * 2u + 16u * (size_t)s.n + 64));
    *out = array_build(ctx->arena, range_single(func_call_arg_type(ctx, 0)), e, s.n);
    return NULL;
}

/* ---- order ---- */

#define COMPARE_FUNC(name, test)                                                                   \
    FUNC(name)                                                                                     \
    {                                                                                              \
        int c = range_compare(&args[0], &args[1]);                                                 \
        *out = datum_bool(test);                                                                   \
        return NULL;                                                                               \
    }
COMPARE_FUNC(cmp_range_eq, c == 0)
COMPARE_FUNC(cmp_range_ne, c != 0)
COMPARE_FUNC(cmp_range_lt, c < 0)
COMPARE_FUNC(cmp_range_le, c <= 0)
COMPARE_FUNC(cmp_range_gt, c > 0)
COMPARE_FUNC(cmp_range_ge, c >= 0)

/* ---- one beside another ---- */

static bool covers(const struct pair *p, const struct span *x, const struct span *y)
{
    return lowers(p, &x->lower, &y->lower) <= 0 && uppers(p, &x->upper, &y->upper) >= 0;
}

static bool all_covered(const struct pair *p, const struct spans *by, const struct spans *s)
{
    int k = 0;
    for (int i = 0; i < s->n; i++) {
        while (k < by->n && !covers(p, &by->v[k], &s->v[i])) {
            k++;
        }
        if (k == by->n) {
            return false;
        }
    }
    return true;
}

static bool meet(const struct pair *p, const struct span *x, const struct span *y)
{
    return bound_compare(p->subtype, &x->lower, true, &y->upper, false) <= 0 &&
           bound_compare(p->subtype, &y->lower, true, &x->upper, false) <= 0;
}

static bool any_meet(const struct pair *p)
{
    for (int i = 0, k = 0; i < p->x.n && k < p->y.n;) {
        if (meet(p, &p->x.v[i], &p->y.v[k])) {
            return true;
        }
        if (uppers(p, &p->x.v[i].upper, &p->y.v[k].upper) < 0) {
            i++;
        } else {
            k++;
        }
    }
    return false;
}

/* x ends where y begins, with nothing between. */
static bool touches(const struct pair *p, const struct span *x, const struct span *y)
{
    return !x->upper.is_open && !y->lower.is_open && x->upper.is_included != y->lower.is_included &&
           type_compare(p->subtype, &x->upper.v, &y->lower.v) == 0;
}

#define PAIR_FUNC(name, both_empty_matter, value)                                                  \
    FUNC(name)                                                                                     \
    {                                                                                              \
        struct pair pair, *p = &pair;                                                              \
        TRY(read_pair(ctx, args, p));                                                              \
        const struct spans *x = &p->x, *y = &p->y;                                                 \
        bool is_sound = (both_empty_matter) || (x->n > 0 && y->n > 0);                             \
        *out = datum_bool(is_sound && (value));                                                    \
        return NULL;                                                                               \
    }
PAIR_FUNC(fn_range_contains, true, all_covered(p, x, y))
PAIR_FUNC(fn_range_contained, true, all_covered(p, y, x))
PAIR_FUNC(fn_range_overlaps, false, any_meet(p))
PAIR_FUNC(fn_range_before, false,
          bound_compare(p->subtype, &x->v[x->n - 1].upper, false, &y->v[0].lower, true) < 0)
PAIR_FUNC(fn_range_after, false,
          bound_compare(p->subtype, &x->v[0].lower, true, &y->v[y->n - 1].upper, false) > 0)
PAIR_FUNC(fn_range_overleft, false, uppers(p, &x->v[x->n - 1].upper, &y->v[y->n - 1].upper) <= 0)
PAIR_FUNC(fn_range_overright, false, lowers(p, &x->v[0].lower, &y->v[0].lower) >= 0)
PAIR_FUNC(fn_range_adjacent, false,
          touches(p, &x->v[x->n - 1], &y->v[0]) || touches(p, &y->v[y->n - 1], &x->v[0]))

static struct status *has_element(struct eval_ctx *ctx, const struct datum *range,
                                  const struct datum *element, struct datum *out)
{
    struct pair p = {0};
    bool found = false;
    struct span x = {.lower = {*element, false, true}, .upper = {*element, false, true}};
    TRY(spans_read(ctx->arena, range, &p.x));
    p.subtype = p.x.subtype;
    for (int i = 0; i < p.x.n && !found; i++) {
        found = covers(&p, &p.x.v[i], &x);
    }
    *out = datum_bool(found);
    return NULL;
}

FUNC(fn_range_contains_elem)
{
    return has_element(ctx, &args[0], &args[1], out);
}

FUNC(fn_range_elem_contained)
{
    return has_element(ctx, &args[1], &args[0], out);
}

/* ---- new ones ---- */

static struct status *join_spans(struct eval_ctx *ctx, const struct pair *p, struct spans *s)
{
    TRY(spans_begin(ctx, p->subtype, p->x.n + p->y.n, s));
    memcpy(s->v, p->x.v, sizeof(struct span) * (size_t)p->x.n);
    memcpy(s->v + p->x.n, p->y.v, sizeof(struct span) * (size_t)p->y.n);
    s->n = p->x.n + p->y.n;
    spans_settle(s);
    return NULL;
}

FUNC(fn_range_union)
{
    struct pair p;
    struct spans s;
    TRY(read_pair(ctx, args, &p));
    TRY(join_spans(ctx, &p, &s));
    return spans_end(ctx, &s, "union", out);
}

/* From the first lower bound to the last upper one. */
FUNC(fn_range_merge)
{
    struct pair p;
    struct spans s;
    if (nargs == 1) {
        TRY(spans_read(ctx->arena, &args[0], &s));
    } else {
        TRY(read_pair(ctx, args, &p));
        TRY(join_spans(ctx, &p, &s));
    }
    if (s.n > 1) {
        s.v[0].upper = s.v[s.n - 1].upper;
        s.n = 1;
    }
    return spans_build(ctx->arena, &s, out);
}

/* Only where both bounds are there is something between them. */
static bool is_span(const struct pair *p, const struct span *x)
{
    return bound_compare(p->subtype, &x->lower, true, &x->upper, false) <= 0;
}

FUNC(fn_range_intersect)
{
    struct pair p;
    struct spans s;
    TRY(read_pair(ctx, args, &p));
    TRY(spans_begin(ctx, p.subtype, p.x.n + p.y.n, &s));
    for (int i = 0, k = 0; i < p.x.n && k < p.y.n;) {
        const struct span *x = &p.x.v[i], *y = &p.y.v[k];
        struct span both = {.lower = lowers(&p, &x->lower, &y->lower) > 0 ? x->lower : y->lower,
                            .upper = uppers(&p, &x->upper, &y->upper) < 0 ? x->upper : y->upper};
        if (is_span(&p, &both)) {
            s.v[s.n++] = both;
        }
        if (uppers(&p, &x->upper, &y->upper) < 0) {
            i++;
        } else {
            k++;
        }
    }
    return spans_build(ctx->arena, &s, out);
}

static struct bound flipped(const struct bound *b)
{
    return (struct bound){.v = b->v, .is_open = b->is_open, .is_included = !b->is_included};
}

FUNC(fn_range_minus)
{
    struct pair p;
    struct spans s;
    TRY(read_pair(ctx, args, &p));
    TRY(spans_begin(ctx, p.subtype, p.x.n + p.y.n, &s));
    for (int i = 0, first = 0; i < p.x.n; i++) {
        struct span left = p.x.v[i];
        bool is_left = true;
        while (first < p.y.n &&
               bound_compare(p.subtype, &p.y.v[first].upper, false, &left.lower, true) < 0) {
            first++;
        }
        for (int k = first; k < p.y.n && is_left; k++) {
            const struct span *y = &p.y.v[k];
            if (!meet(&p, &left, y)) {
                break; /* it lies beyond, and so do the rest */
            }
            struct span before = {.lower = left.lower, .upper = flipped(&y->lower)};
            if (!y->lower.is_open && lowers(&p, &left.lower, &y->lower) < 0 &&
                is_span(&p, &before)) {
                s.v[s.n++] = before;
            }
            is_left = !y->upper.is_open && uppers(&p, &left.upper, &y->upper) > 0;
            left.lower = flipped(&y->upper);
        }
        if (is_left && is_span(&p, &left)) {
            s.v[s.n++] = left;
        }
    }
    return spans_end(ctx, &s, "difference", out);
}

/* ---- range_agg ---- */

struct gathered {
    struct datum *v;
    int n, cap;
};

static struct status *gather(struct arena *a, struct gathered *s, struct slice value)
{
    if (s->n == s->cap) {
        int cap = s->cap == 0 ? 16 : s->cap * 2;
        TRY(arena_reserve(a, sizeof(*s->v) * (size_t)cap));
        s->v = arena_grow(a, s->v, sizeof(*s->v) * (size_t)s->cap, sizeof(*s->v) * (size_t)cap);
        s->cap = cap;
    }
    TRY(arena_reserve(a, value.len));
    s->v[s->n++] = datum_bytes(arena_copy(a, value));
    return NULL;
}

static struct status *gather_add(struct arena *a, void *state, const struct datum *args, int nargs)
{
    (void)nargs;
    return args[0].is_null ? NULL : gather(a, state, datum_slice(&args[0]));
}

static void gather_save(const void *state, struct buf *out)
{
    const struct gathered *s = state;
    for (int i = 0; i < s->n; i++) {
        buf_put_bytes(out, datum_slice(&s->v[i]));
    }
}

static struct status *gather_merge(struct arena *a, void *state, struct slice partial)
{
    struct reader r;
    reader_init(&r, partial);
    while (reader_left(&r) > 0) {
        struct slice value = read_bytes(&r);
        if (!reader_ok(&r) || !range_check(value)) {
            return status_new(CORRUPT, "aggregate: damaged partial state");
        }
        TRY(gather(a, state, value));
    }
    return NULL;
}

static struct status *gather_finish(struct arena *a, const void *state, struct datum *out)
{
    const struct gathered *s = state;
    struct spans all = {0}, one;
    int total = 0;
    *out = DATUM_NULL;
    for (int pass = 0; pass < 2; pass++) { /* first how many */
        for (int i = 0; i < s->n; i++) {
            TRY(spans_read(a, &s->v[i], &one));
            all.subtype = one.subtype;
            if (pass == 1) {
                memcpy(all.v + all.n, one.v, sizeof(struct span) * (size_t)one.n);
                all.n += one.n;
            }
            total += one.n;
        }
        TRY(arena_reserve(a, sizeof(struct span) * ((size_t)total + 1)));
        all.v = pass == 0 ? ARENA_ARRAY(a, struct span, total + 1) : all.v;
    }
    if (s->n == 0) {
        return NULL;
    }
    spans_settle(&all);
    return spans_build(a, &all, out);
}

const struct agg_ops agg_range = {
    sizeof(struct gathered), agg_init_none, gather_add, gather_merge, gather_save,
    gather_finish,           NULL};

static struct status *common_finish(struct arena *a, const void *state, struct datum *out)
{
    const struct gathered *s = state;
    struct eval_ctx ctx = {.arena = a};
    *out = s->n > 0 ? s->v[0] : DATUM_NULL;
    for (int i = 0; i < s->n; i++) {
        TRY(fn_range_intersect(&ctx, (struct datum[]){*out, s->v[i]}, 2, out));
    }
    return NULL;
}

const struct agg_ops agg_range_common = {.state_size = sizeof(struct gathered),
                                         .add = gather_add,
                                         .merge = gather_merge,
                                         .save = gather_save,
                                         .finish = common_finish};
