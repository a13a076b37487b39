/*
 * Array functions and the functions that give sets of rows (their scalar form gives the rows as an
 * array).
 */
#include "funcs_array.h"

#include "base/scoped.h"
#include "base/turn.h"
#include "sql/datetime.h"
#include "sql/numeric.h"

#include <inttypes.h>

enum { STEP_ELEMENTS = 4096, STEP_BYTES = 64 << 10 }; /* between two offers to let others run */

static inline struct status *share_at(int64_t i)
{
    return i % STEP_ELEMENTS == STEP_ELEMENTS - 1 ? turn_share_here() : NULL;
}

static struct status *elements(struct eval_ctx *ctx, const struct datum *array, int extra,
                               struct datum **out, int *out_count)
{
    int count = array->is_null ? 0 : array_count(array);
    TRY(arena_reserve(ctx->arena, sizeof(struct datum) * (size_t)(count + extra)));
    struct datum *e = ARENA_ARRAY(ctx->arena, struct datum, (size_t)(count + extra + 1));
    if (!array->is_null) {
        struct array_iter it;
        array_iter_init(&it, array);
        for (int i = 0; i < count && array_next(&it, &e[i]); i++) {
            TRY(share_at(i));
        }
    }
    *out = e;
    *out_count = count;
    return NULL;
}

/* array_build() after a look at the budget. */
static struct status *build(struct eval_ctx *ctx, type_oid element, const struct datum *e, int n,
                            struct datum *out)
{
    if (n > ARRAY_ELEMENTS_MAX) {
        return status_sql(LIMIT, "54000", "array size exceeds the maximum allowed (%d)",
                          ARRAY_ELEMENTS_MAX);
    }
    bool is_inline = type_find(element)->is_inline;
    size_t size = 64;
    for (int i = 0; i < n; i++) {
        size += 10u + (is_inline || e[i].is_null ? 0 : e[i].len);
    }
    TRY(arena_reserve(ctx->arena, size));
    *out = array_build(ctx->arena, element, e, n);
    return NULL;
}

/* build() in another shape. */
static struct status *build_as(struct eval_ctx *ctx, type_oid element, const struct datum *e,
                               const struct array_shape *s, struct datum *out)
{
    int n = array_shape_count(s);
    if (array_is_plain(s)) {
        return build(ctx, element, e, n, out);
    }
    struct datum flat;
    TRY(build(ctx, element, e, n, &flat)); /* asks for the room */
    TRY(arena_reserve(ctx->arena, (size_t)flat.len + 128));
    *out = array_build_shape(ctx->arena, element, e, s);
    return NULL;
}

FUNC(fn_cardinality)
{
    *out = datum_int(array_count(&args[0]));
    return NULL;
}

FUNC(fn_array_length)
{
    struct array_shape s;
    array_shape(&args[0], &s);
    *out = args[1].i >= 1 && args[1].i <= s.ndim ? datum_int(s.len[args[1].i - 1]) : DATUM_NULL;
    return NULL;
}

FUNC(fn_array_upper)
{
    struct array_shape s;
    shape_of(ctx, &args[0], &s);
    int64_t d = args[1].i - 1;
    *out = d >= 0 && d < s.ndim ? datum_int((int64_t)s.lower[d] + s.len[d] - 1) : DATUM_NULL;
    return NULL;
}

FUNC(fn_array_lower)
{
    struct array_shape s;
    shape_of(ctx, &args[0], &s);
    *out = args[1].i >= 1 && args[1].i <= s.ndim ? datum_int(s.lower[args[1].i - 1]) : DATUM_NULL;
    return NULL;
}

FUNC(fn_array_ndims)
{
    struct array_shape s;
    array_shape(&args[0], &s);
    *out = s.ndim > 0 ? datum_int(s.ndim) : DATUM_NULL;
    return NULL;
}

FUNC(fn_array_dims)
{
    struct array_shape s;
    struct buf b = {0};
    shape_of(ctx, &args[0], &s);
    *out = DATUM_NULL;
    for (int i = 0; i < s.ndim; i++) {
        buf_printf(&b, "[%d:%d]", s.lower[i], s.lower[i] + s.len[i] - 1);
    }
    return s.ndim > 0 ? func_buf(ctx, &b, out) : NULL;
}

static struct status *not_a_line(void)
{
    return status_sql(INVALID, "22000", "argument must be empty or one-dimensional array");
}

FUNC(fn_array_append)
{
    struct datum *e;
    int n;
    struct array_shape s = {0};
    if (!args[0].is_null) {
        array_shape(&args[0], &s);
    }
    if (s.ndim > 1) {
        return not_a_line();
    }
    TRY(elements(ctx, &args[0], 1, &e, &n));
    e[n] = args[1];
    s = array_line(n + 1, s.ndim > 0 ? s.lower[0] : 1);
    return build_as(ctx, result_element(ctx), e, &s, out);
}

FUNC(fn_array_prepend)
{
    struct datum *e;
    int n;
    struct array_shape s = {0};
    if (!args[1].is_null) {
        array_shape(&args[1], &s);
    }
    if (s.ndim > 1) {
        return not_a_line();
    }
    TRY(elements(ctx, &args[1], 1, &e, &n));
    memmove(e + 1, e, sizeof(*e) * (size_t)n);
    e[0] = args[0];
    s = array_line(n + 1, s.ndim > 0 ? s.lower[0] : 1);
    return build_as(ctx, result_element(ctx), e, &s, out);
}

FUNC(fn_array_cat)
{
    if (args[0].is_null || args[1].is_null) {
        *out = args[0].is_null ? args[1] : args[0];
        return NULL;
    }
    TRY(arena_reserve(ctx->arena, (size_t)args[0].len + args[1].len + 64));
    return array_concat(ctx->arena, &args[0], &args[1], out);
}

static bool same(type_oid type, const struct datum *x, const struct datum *y)
{
    if (x->is_null || y->is_null) {
        return x->is_null && y->is_null;
    }
    return type_compare(type, x, y) == 0;
}

FUNC(fn_array_remove)
{
    struct datum *e;
    int n, kept = 0;
    if (args[0].is_null) {
        *out = DATUM_NULL;
        return NULL;
    }
    struct array_shape s;
    array_shape(&args[0], &s);
    if (s.ndim > 1) {
        return status_sql(UNSUPPORTED, "0A000",
                          "removing elements from multidimensional arrays is not supported");
    }
    TRY(elements(ctx, &args[0], 0, &e, &n));
    type_oid type = result_element(ctx);
    for (int i = 0; i < n; i++) {
        TRY(share_at(i));
        if (!same(type, &e[i], &args[1])) {
            e[kept++] = e[i];
        }
    }
    s = array_line(kept, s.lower[0]);
    return build_as(ctx, type, e, &s, out);
}

FUNC(fn_array_replace)
{
    struct datum *e;
    int n;
    if (args[0].is_null) {
        *out = DATUM_NULL;
        return NULL;
    }
    TRY(elements(ctx, &args[0], 0, &e, &n));
    type_oid type = result_element(ctx);
    for (int i = 0; i < n; i++) {
        TRY(share_at(i));
        if (same(type, &e[i], &args[1])) {
            e[i] = args[2];
        }
    }
    struct array_shape s;
    array_shape(&args[0], &s);
    return build_as(ctx, type, e, &s, out);
}

static struct status *search_shape(const struct eval_ctx *ctx, const struct datum *array,
                                   struct array_shape *s)
{
    shape_of(ctx, array, s);
    return s->ndim <= 1 ? NULL
                        : status_sql(UNSUPPORTED, "0A000",
                                     "searching for elements in multidimensional arrays is not "
                                     "supported");
}

FUNC(fn_array_position)
{
    struct array_shape s;
    *out = DATUM_NULL;
    if (args[0].is_null) {
        return NULL;
    }
    TRY(search_shape(ctx, &args[0], &s));
    type_oid type = array_element_type(&args[0]);
    bool lacks_start = nargs > 2 && args[2].is_null;
    struct array_iter it;
    struct datum d;
    array_iter_init(&it, &args[0]);
    for (int64_t i = s.lower[0]; array_next(&it, &d); i++) {
        TRY(share_at(it.index));
        if (lacks_start && (d.is_null || !args[1].is_null)) { /* only if something could match */
            return status_sql(INVALID, "22004", "initial position must not be null");
        }
        if ((nargs <= 2 || i >= args[2].i) && same(type, &d, &args[1])) {
            *out = datum_int(i);
            return NULL;
        }
    }
    return NULL;
}

FUNC(fn_array_positions)
{
    struct datum *e;
    int n, hits = 0;
    if (args[0].is_null) {
        *out = DATUM_NULL;
        return NULL;
    }
    struct array_shape s;
    TRY(search_shape(ctx, &args[0], &s));
    TRY(elements(ctx, &args[0], 0, &e, &n));
    type_oid type = array_element_type(&args[0]);
    for (int i = 0; i < n; i++) {
        TRY(share_at(i));
        if (same(type, &e[i], &args[1])) {
            e[hits++] = datum_int(i + s.lower[0]);
        }
    }
    return build(ctx, TYPE_INT4, e, hits, out);
}

FUNC(fn_trim_array)
{
    struct array_shape s;
    array_shape(&args[0], &s);
    int n = s.ndim > 0 ? s.len[0] : 0;
    if (args[1].i < 0 || args[1].i > n) {
        return status_sql(INVALID, "2202E", "number of elements to trim must be between 0 and %d",
                          n);
    }
    int64_t from = INT32_MIN, to = (int64_t)s.lower[0] + n - 1 - args[1].i;
    return array_part(ctx->arena, &args[0], s.ndim > 0, &from, &to, out);
}

FUNC(fn_array_fill)
{
    if (args[1].is_null || (nargs > 2 && args[2].is_null)) {
        return status_sql(INVALID, "22004", "dimension array or low bound array cannot be null");
    }
    struct array_shape s = {.ndim = array_count(&args[1])}, given;
    int64_t numbers[2][ARRAY_DIMS_MAX] = {{0}}; /* the lengths and the lower bounds */
    for (int a = 1; a < nargs && a < 3; a++) {
        array_shape(&args[a], &given);
        if (given.ndim > 1) {
            return status_detail(status_sql(INVALID, "2202E", "wrong number of array subscripts"),
                                 "Dimension array must be one dimensional.");
        }
        struct array_iter it;
        struct datum number;
        for (array_iter_init(&it, &args[a]); array_next(&it, &number);) {
            if (number.is_null) {
                return status_sql(INVALID, "22004", "dimension values cannot be null");
            }
            if (it.index <= ARRAY_DIMS_MAX) {
                numbers[a - 1][it.index - 1] = number.i;
            }
        }
    }
    if (nargs > 2 && array_count(&args[2]) != s.ndim) {
        return status_detail(status_sql(INVALID, "2202E", "wrong number of array subscripts"),
                             "Low bound array has different size than dimensions array.");
    }
    if (s.ndim > ARRAY_DIMS_MAX) {
        return status_sql(LIMIT, "54000",
                          "number of array dimensions (%d) exceeds the maximum allowed (%d)",
                          s.ndim, ARRAY_DIMS_MAX);
    }
    int64_t count = s.ndim > 0;
    for (int i = 0; i < s.ndim; i++) {
        int64_t len = numbers[0][i], lower = nargs > 2 ? numbers[1][i] : 1;
        if (len < 0) {
            return status_sql(LIMIT, "54000", "array size exceeds the maximum allowed (%d)",
                              134217727);
        }
        if (len > ARRAY_ELEMENTS_MAX || (count *= len) > ARRAY_ELEMENTS_MAX ||
            lower + len > INT32_MAX) {
            return array_too_large();
        }
        s.len[i] = (int32_t)len;
        s.lower[i] = (int32_t)lower;
    }
    s.ndim = count == 0 ? 0 : s.ndim;
    struct datum *e;
    TRY(arena_reserve(ctx->arena, sizeof(*e) * (size_t)count));
    e = ARENA_ARRAY(ctx->arena, struct datum, (size_t)count + 1);
    for (int64_t i = 0; i < count; i++) {
        e[i] = args[0];
    }
    return build_as(ctx, result_element(ctx), e, &s, out);
}

enum { PAIRWISE_MAX = 16 };

/* The slot that has the value, or the free one where it belongs. */
static const struct datum **slot_for(const struct datum **slots, size_t count, type_oid type,
                                     const struct datum *v)
{
    size_t at = type_hash(type, v) % count;
    while (slots[at] != NULL && type_compare(type, slots[at], v) != 0) {
        at = (at + 1) % count;
    }
    return &slots[at];
}

static struct status *count_by_hash(struct arena *a, type_oid type, const struct datum *x, int n,
                                    const struct datum *y, int m, int *out)
{
    size_t count = 2 * (size_t)m + 1;
    *out = 0;
    TRY(arena_reserve(a, count * sizeof(struct datum *)));
    const struct datum **slots = ARENA_ARRAY(a, const struct datum *, count);
    for (int i = 0; i < m; i++) {
        TRY(i % 1024 == 1023 ? turn_share_here() : NULL);
        if (!y[i].is_null) {
            *slot_for(slots, count, type, &y[i]) = &y[i];
        }
    }
    for (int i = 0; i < n; i++) {
        TRY(i % 1024 == 1023 ? turn_share_here() : NULL);
        *out += !x[i].is_null && *slot_for(slots, count, type, &x[i]) != NULL;
    }
    return NULL;
}

/* How many elements of x are in y; NULLs are in nothing. */
static struct status *count_common(struct eval_ctx *ctx, const struct datum *x,
                                   const struct datum *y, int *out_common, int *out_of)
{
    struct datum *a, *b;
    int n, m, hits = 0;
    TRY(elements(ctx, x, 0, &a, &n));
    TRY(elements(ctx, y, 0, &b, &m));
    type_oid type = array_element_type(x);
    *out_of = n;
    if (n > PAIRWISE_MAX && m > PAIRWISE_MAX) {
        return count_by_hash(ctx->arena, type, a, n, b, m, out_common);
    }
    for (int i = 0; i < n; i++) {
        bool hit = false;
        TRY(share_at(i));
        for (int j = 0; j < m && !hit && !a[i].is_null; j++) {
            TRY(share_at(j));
            hit = !b[j].is_null && type_compare(type, &a[i], &b[j]) == 0;
        }
        hits += hit;
    }
    *out_common = hits;
    return NULL;
}

FUNC(fn_arrayoverlap)
{
    int common, n;
    TRY(count_common(ctx, &args[0], &args[1], &common, &n));
    *out = datum_bool(common > 0);
    return NULL;
}

FUNC(fn_arraycontains)
{
    int common, n;
    TRY(count_common(ctx, &args[1], &args[0], &common, &n));
    *out = datum_bool(common == n);
    return NULL;
}

FUNC(fn_arraycontained)
{
    int common, n;
    TRY(count_common(ctx, &args[0], &args[1], &common, &n));
    *out = datum_bool(common == n);
    return NULL;
}

FUNC(fn_array_to_string)
{
    if (args[0].is_null || args[1].is_null) {
        *out = DATUM_NULL;
        return NULL;
    }
    type_oid type = array_element_type(&args[0]);
    struct array_iter it;
    struct datum d;
    SCOPED_BUF(b);
    bool first = true;
    array_iter_init(&it, &args[0]);
    for (size_t shared_at = 0; array_next(&it, &d);) {
        if (b.len - shared_at > STEP_BYTES || it.index % STEP_ELEMENTS == 0) {
            TRY(turn_share_here());
            shared_at = b.len;
        }
        if (d.is_null && (nargs < 3 || args[2].is_null)) {
            continue;
        }
        if (!first) {
            buf_put_slice(&b, datum_slice(&args[1]));
        }
        if (d.is_null) {
            buf_put_slice(&b, datum_slice(&args[2]));
        } else {
            type_output(ctx->io, type, &d, &b);
        }
        first = false;
    }
    return func_buf(ctx, &b, out);
}

struct pieces {
    struct datum *e;
    size_t n, cap;
};

static struct status *piece_add(struct eval_ctx *ctx, struct pieces *p, struct slice s,
                                const struct datum *null_text)
{
    TRY(share_at((int64_t)p->n));
    if (p->n == p->cap) {
        size_t cap = p->cap == 0 ? 16 : p->cap * 2;
        TRY(arena_reserve(ctx->arena, cap * sizeof(*p->e)));
        p->e = p->cap == 0
                   ? arena_alloc(ctx->arena, cap * sizeof(*p->e))
                   : arena_grow(ctx->arena, p->e, p->cap * sizeof(*p->e), cap * sizeof(*p->e));
        p->cap = cap;
    }
    bool is_null = null_text != NULL && !null_text->is_null && slice_eq(s, datum_slice(null_text));
    p->e[p->n++] = is_null ? DATUM_NULL : datum_bytes(s);
    return NULL;
}

/* Also string_to_table(), whose rows are the elements. */
FUNC(fn_string_to_array)
{
    if (args[0].is_null) {
        *out = DATUM_NULL;
        return NULL;
    }
    struct slice s = datum_slice(&args[0]), sep = datum_slice(&args[1]);
    const struct datum *null_text = nargs > 2 ? &args[2] : NULL;
    struct pieces p = {0};
    if (s.len == 0) {
        return build(ctx, TYPE_TEXT, NULL, 0, out);
    }
    if (args[1].is_null) { /* character by character */
        for (size_t i = 0; i < s.len;) {
            size_t n = utf8_char_len(s.data + i, s.len - i);
            TRY(piece_add(ctx, &p, slice_make(s.data + i, n), null_text));
            i += n;
        }
    } else if (sep.len == 0) {
        TRY(piece_add(ctx, &p, s, null_text));
    } else {
        const uint8_t *from = s.data, *end = s.data + s.len;
        for (;;) {
            const uint8_t *hit = memmem(from, (size_t)(end - from), sep.data, sep.len);
            const uint8_t *until = hit != NULL ? hit : end;
            TRY(piece_add(ctx, &p, slice_make(from, (size_t)(until - from)), null_text));
            if (hit == NULL) {
                break;
            }
            from = hit + sep.len;
        }
    }
    if (p.n > ARRAY_ELEMENTS_MAX) {
        return status_sql(LIMIT, "54000", "array size exceeds the maximum allowed (%d)",
                          ARRAY_ELEMENTS_MAX);
    }
    return build(ctx, TYPE_TEXT, p.e, (int)p.n, out);
}

/* Column 0: the elements, column 1: their numbers from 1 on. */
FUNC(fn_expand_array)
{
    if (args[nargs - 1].i == 0) {
        *out = args[0];
        return NULL;
    }
    int n = array_count(&args[0]);
    TRY(arena_reserve(ctx->arena, sizeof(struct datum) * (size_t)n));
    struct datum *e = ARENA_ARRAY(ctx->arena, struct datum, (size_t)n + 1);
    for (int i = 0; i < n; i++) {
        e[i] = datum_int(i + 1);
    }
    return build(ctx, TYPE_INT4, e, n, out);
}

/* Of "name=value": column 0 the names, column 1 the values. */
FUNC(fn_options_to_table)
{
    int n;
    struct datum *e = array_elements(ctx->arena, &args[0], &n);
    for (int i = 0; i < n; i++) {
        const uint8_t *eq = e[i].is_null || e[i].len == 0 ? NULL : memchr(e[i].p, '=', e[i].len);
        size_t name = eq != NULL ? (size_t)(eq - (const uint8_t *)e[i].p) : e[i].len;
        if (args[nargs - 1].i == 0 && !e[i].is_null) {
            e[i] = datum_bytes(slice_make(e[i].p, name));
        } else if (!e[i].is_null) {
            e[i] = eq != NULL ? datum_bytes(slice_make(eq + 1, e[i].len - name - 1)) : DATUM_NULL;
        }
    }
    return build(ctx, TYPE_TEXT, e, n, out);
}

FUNC(fn_generate_subscripts)
{
    struct array_shape s;
    shape_of(ctx, &args[0], &s);
    int64_t d = args[1].i - 1;
    bool reverse = nargs > 2 && args[2].i != 0, is_there = d >= 0 && d < s.ndim;
    int n = is_there ? s.len[d] : 0, first = is_there ? s.lower[d] : 0;
    TRY(arena_reserve(ctx->arena, sizeof(struct datum) * (size_t)n));
    struct datum *e = ARENA_ARRAY(ctx->arena, struct datum, (size_t)n + 1);
    for (int i = 0; i < n; i++) {
        e[i] = datum_int((reverse ? n - 1 - i : i) + first);
    }
    return build(ctx, TYPE_INT4, e, n, out);
}

static struct status *series_add(struct eval_ctx *ctx, struct pieces *p, struct datum d)
{
    if (p->n >= ARRAY_ELEMENTS_MAX) {
        return status_sql(LIMIT, "54000", "generate_series() of more than %d rows in this place",
                          ARRAY_ELEMENTS_MAX);
    }
    TRY(arena_slack(ctx->arena)); /* the next value is made without asking */
    TRY(piece_add(ctx, p, slice_make("", 0), NULL));
    p->e[p->n - 1] = d;
    return NULL;
}

static struct status *zero_step(void)
{
    return status_sql(INVALID, "22023", "step size cannot equal zero");
}

static struct status *series_int(struct eval_ctx *ctx, const struct datum *args, int nargs,
                                 struct pieces *p)
{
    int64_t step = nargs > 2 ? args[2].i : 1, v = args[0].i;
    if (step == 0) {
        return zero_step();
    }
    while (step > 0 ? v <= args[1].i : v >= args[1].i) {
        TRY(series_add(ctx, p, datum_int(v)));
        if (__builtin_add_overflow(v, step, &v)) {
            break;
        }
    }
    return NULL;
}

static struct status *series_numeric(struct eval_ctx *ctx, const struct datum *args, int nargs,
                                     struct pieces *p)
{
    struct datum v = args[0], step = nargs > 2 ? args[2] : numeric_from_int8(ctx->arena, 1);
    for (int i = 0; i < nargs; i++) {
        if (numeric_is_nan(&args[i]) || numeric_is_inf(&args[i])) {
            static const char *const names[] = {"start", "stop", "step size"};
            return status_sql(INVALID, "22023", "%s %s cannot be %s", names[i],
                              i < 2 ? "value" : "", numeric_is_nan(&args[i]) ? "NaN" : "infinity");
        }
    }
    int sign = numeric_sign(&step);
    if (sign == 0) {
        return zero_step();
    }
    while (numeric_compare(&v, &args[1]) * sign <= 0) {
        TRY(series_add(ctx, p, v));
        struct datum next;
        TRY(numeric_add(ctx->arena, &v, &step, &next));
        v = next;
    }
    return NULL;
}

static struct status *series_timestamp(struct eval_ctx *ctx, const struct datum *args, int nargs,
                                       struct pieces *p)
{
    struct interval step = interval_get(&args[2]), none = {0};
    int sign = interval_compare(&step, &none);
    const struct zone *z = func_call_arg_type(ctx, 0) == TYPE_TIMESTAMPTZ ? func_zone(ctx) : NULL;
    int64_t v = args[0].i;
    struct named_zone named;
    if (nargs > 3) {
        TRY(datetime_zone(io_zones(ctx->io), datum_slice(&args[3]), &named));
        z = &named.zone;
    }
    if (sign == 0) {
        return zero_step();
    }
    while (sign > 0 ? v <= args[1].i : v >= args[1].i) {
        TRY(series_add(ctx, p, datum_int(v)));
        if (!timestamp_is_finite(v)) {
            break;
        }
        TRY(timestamptz_add(z, v, &step, &v));
    }
    return NULL;
}

FUNC(fn_generate_series)
{
    struct pieces p = {0};
    type_oid type = func_call_arg_type(ctx, 0);
    switch (type) {
    case TYPE_INT4:
    case TYPE_INT8:
        TRY(series_int(ctx, args, nargs, &p));
        break;
    case TYPE_NUMERIC:
        TRY(series_numeric(ctx, args, nargs, &p));
        break;
    default:
        TRY(series_timestamp(ctx, args, nargs, &p));
        break;
    }
    return build(ctx, type, p.e, (int)p.n, out);
}

/* How many of the ascending bounds are not above the value. */
FUNC(fn_width_bucket_array)
{
    struct array_shape shape;
    array_shape(&args[1], &shape);
    if (shape.ndim > 1) {
        return status_sql(INVALID, "2202E", "thresholds must be one-dimensional array");
    }
    int low = 0, high = array_count(&args[1]);
    TRY(arena_reserve(ctx->arena, sizeof(struct datum) * (size_t)high));
    const struct datum *bounds = array_elements(ctx->arena, &args[1], &high);
    for (int i = 0; i < high; i++) {
        if (bounds[i].is_null) {
            return status_sql(INVALID, "22004", "thresholds array must not contain NULLs");
        }
    }
    while (low < high) {
        int middle = low + (high - low) / 2;
        if (type_compare(func_call_arg_type(ctx, 0), &args[0], &bounds[middle]) < 0) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    *out = datum_int(low);
    return NULL;
}
