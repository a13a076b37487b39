/*
 * Elements and slices of arrays by their subscripts, read and assigned: a[1][2], a[1:2][:3].
 *
 * A slice has a lower and an upper bound for each dimension; which of them are left out is told by
 * the bits of a mask (1 lower, 2 upper of the first dimension, 4 ...), since NULL is a value.
 */
#include "funcs_array.h"

FUNC(fn_array_subscript)
{
    struct array_shape s;
    shape_of(ctx, &args[0], &s);
    *out = array_get(&args[0], array_place(&s, args + 1, nargs - 1) + 1);
    return NULL;
}

static struct status *part_of(struct eval_ctx *ctx, const struct datum *array, int n, int64_t *from,
                              int64_t *to, struct datum *out)
{
    struct array_shape stored, seen;
    array_shape(array, &stored);
    shape_of(ctx, array, &seen);
    if (n > 0 && stored.ndim > 0) {
        from[0] += stored.lower[0] - seen.lower[0];
        to[0] += stored.lower[0] - seen.lower[0];
    }
    return array_part(ctx->arena, array, n, from, to, out);
}

FUNC(fn_array_slice)
{
    int64_t from = args[1].i, to = args[2].i;
    return part_of(ctx, &args[0], 1, &from, &to, out);
}

/* array, mask, (lower, upper) each */
FUNC(fn_array_part)
{
    int64_t from[ARRAY_DIMS_MAX], to[ARRAY_DIMS_MAX];
    int n = (nargs - 2) / 2;
    if (n > ARRAY_DIMS_MAX) {
        return status_sql(LIMIT, "54000",
                          "number of array dimensions (%d) exceeds the maximum allowed (%d)", n,
                          ARRAY_DIMS_MAX);
    }
    for (int i = 0; i < n; i++) {
        from[i] = args[1].i >> (2 * i) & 1 ? INT32_MIN : args[2 + 2 * i].i;
        to[i] = args[1].i >> (2 * i + 1) & 1 ? INT32_MAX : args[3 + 2 * i].i;
    }
    return part_of(ctx, &args[0], n, from, to, out);
}

/* ---- assignment ---- */

static struct status *null_subscript(void)
{
    return status_sql(INVALID, "22004", "array subscript in assignment must not be null");
}

static struct status *out_of_range(void)
{
    return status_sql(INVALID, "2202E", "array subscript out of range");
}

/* The array with room for subscripts from..to of its one dimension; NULLs fill what is new. */
static struct status *widen(struct eval_ctx *ctx, struct array_shape *s, struct datum **io_e,
                            int64_t from, int64_t to)
{
    int64_t low = s->ndim == 0 ? from : s->lower[0], high = s->ndim == 0 ? to : low + s->len[0] - 1;
    int64_t first = from < low ? from : low, last = to > high ? to : high;
    if (last - first >= ARRAY_ELEMENTS_MAX) {
        return array_too_large();
    }
    TRY(arena_reserve(ctx->arena, sizeof(struct datum) * (size_t)(last - first + 2)));
    struct datum *e = ARENA_ARRAY(ctx->arena, struct datum, last - first + 2);
    for (int64_t i = first; i <= last; i++) {
        bool is_old = s->ndim > 0 && i >= low && i <= high;
        e[i - first] = is_old ? (*io_e)[i - low] : DATUM_NULL;
    }
    *io_e = e;
    *s = array_line((int)(last - first + 1), (int32_t)first);
    return NULL;
}

static struct status *open_array(struct eval_ctx *ctx, const struct datum *array,
                                 struct array_shape *s, struct datum **out)
{
    int n = 0;
    *s = (struct array_shape){0};
    *out = NULL;
    if (!array->is_null) {
        array_shape(array, s);
        TRY(arena_reserve(ctx->arena, sizeof(struct datum) * (size_t)(array_count(array) + 1)));
        *out = array_elements(ctx->arena, array, &n);
    }
    return NULL;
}

static struct status *close_array(struct eval_ctx *ctx, const struct datum *e,
                                  const struct array_shape *s, struct datum *out)
{
    type_oid element = result_element(ctx);
    bool is_inline = type_find(element)->is_inline;
    size_t size = 128;
    for (int i = array_shape_count(s); i-- > 0;) {
        size += 10u + (is_inline || e[i].is_null ? 0 : e[i].len);
    }
    TRY(arena_reserve(ctx->arena, size));
    *out = array_build_shape(ctx->arena, element, e, s);
    return NULL;
}

/* subs: of the element, from the first dimension on. */
static struct status *set_element(struct eval_ctx *ctx, const struct datum *array,
                                  const struct datum *subs, int n, const struct datum *value,
                                  struct datum *out)
{
    struct array_shape s;
    struct datum *e;
    for (int i = 0; i < n; i++) {
        if (subs[i].is_null) {
            return null_subscript();
        }
    }
    TRY(open_array(ctx, array, &s, &e));
    if (s.ndim == 0 && n > 1) { /* one element in as many dimensions */
        s.ndim = n;
        for (int i = 0; i < n; i++) {
            s.len[i] = 1;
            s.lower[i] = (int32_t)subs[i].i;
        }
        return close_array(ctx, value, &s, out);
    }
    if (s.ndim != n && s.ndim != 0) {
        return status_sql(INVALID, "2202E", "wrong number of array subscripts");
    }
    if (n == 1) {
        TRY(widen(ctx, &s, &e, subs[0].i, subs[0].i));
    }
    int64_t at = array_place(&s, subs, n);
    if (at < 0) {
        return out_of_range();
    }
    e[at] = *value;
    return close_array(ctx, e, &s, out);
}

/* array, value, subscripts */
FUNC(fn_array_set_at)
{
    return set_element(ctx, &args[0], &args[2], nargs - 2, &args[1], out);
}

struct bounds {
    int n;
    int64_t from[ARRAY_DIMS_MAX], to[ARRAY_DIMS_MAX];
};

/* Fills the slice, which lies in the array, with v's elements in their order. */
static void fill(const struct array_shape *s, struct datum *e, const struct bounds *b,
                 const struct datum *v)
{
    for (int i = 0, count = array_shape_count(s), used = 0; i < count; i++) {
        int rest = i;
        bool is_in = true;
        for (int k = s->ndim - 1; k >= 0; k--) {
            int64_t at = s->lower[k] + rest % s->len[k];
            rest /= s->len[k];
            is_in &= k >= b->n || (at >= b->from[k] && at <= b->to[k]);
        }
        if (is_in) {
            e[i] = v[used++];
        }
    }
}

static struct status *set_slice(struct eval_ctx *ctx, const struct datum *array,
                                const struct datum *values, struct bounds *b, int mask,
                                struct datum *out)
{
    struct array_shape s, given;
    struct datum *e, *v;
    int64_t wanted = 1;
    if (values->is_null) {
        *out = *array;
        return NULL;
    }
    TRY(open_array(ctx, array, &s, &e));
    TRY(open_array(ctx, values, &given, &v));
    if (s.ndim == 0 && mask != 0) {
        return status_detail(status_sql(INVALID, "2202E",
                                        "array slice subscript must provide both "
                                        "boundaries"),
                             "When assigning to a slice of an empty array value, slice boundaries "
                             "must be fully specified.");
    }
    if (s.ndim != 0 && s.ndim < b->n) {
        return status_sql(INVALID, "2202E", "wrong number of array subscripts");
    }
    for (int i = 0; i < b->n; i++) {
        b->from[i] = mask >> (2 * i) & 1 ? s.lower[i] : b->from[i];
        b->to[i] = mask >> (2 * i + 1) & 1 ? s.lower[i] + s.len[i] - 1 : b->to[i];
        if (b->from[i] > b->to[i] + 1 || (b->from[i] > b->to[i] && s.ndim == 0)) {
            return status_sql(INVALID, "2202E", "upper bound cannot be less than lower bound");
        }
        wanted *= b->to[i] - b->from[i] + 1;
    }
    for (int i = b->n; i < s.ndim; i++) {
        wanted *= s.len[i];
    }
    if (wanted > array_shape_count(&given)) {
        return status_sql(INVALID, "2202E", "source array too small");
    }
    if (s.ndim == 0) {
        s.ndim = b->n;
        for (int i = 0; i < b->n; i++) {
            s.lower[i] = (int32_t)b->from[i];
            s.len[i] = (int32_t)(b->to[i] - b->from[i] + 1);
        }
        return close_array(ctx, v, &s, out);
    }
    if (s.ndim == 1) {
        TRY(widen(ctx, &s, &e, b->from[0], b->to[0]));
    }
    for (int i = 0; i < b->n; i++) {
        if (b->from[i] < s.lower[i] || b->to[i] >= s.lower[i] + (int64_t)s.len[i]) {
            return out_of_range();
        }
    }
    fill(&s, e, b, v);
    return close_array(ctx, e, &s, out);
}

/* array, values, mask, (lower, upper) each */
FUNC(fn_array_set_part)
{
    struct bounds b = {.n = (nargs - 3) / 2};
    for (int i = 0; i < b.n; i++) {
        const struct datum *from = &args[3 + 2 * i], *to = from + 1;
        if (from->is_null || to->is_null) {
            return null_subscript();
        }
        b.from[i] = from->i;
        b.to[i] = to->i;
    }
    return set_slice(ctx, &args[0], &args[1], &b, (int)args[2].i, out);
}
