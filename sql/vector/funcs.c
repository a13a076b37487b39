/* Casts, arithmetic and the other functions of one or two vectors, but for distances. */
#include "distance.h"
#include "func_rows_vector.h"
#include "value.h"

#include "base/scoped.h"
#include "sql/array.h"
#include "sql/numeric.h"

#include <math.h>

static struct status *give(struct eval_ctx *ctx, const struct elements *e, struct datum *out)
{
    return elements_pack(ctx->arena, ctx->call->func->result, -1, e, out);
}

/* ---- casts ---- */

static struct status *fit(type_oid type, const struct datum *args, struct datum *out)
{
    *out = args[0];
    return vector_check_dims(type, vector_dims(type, args), (int32_t)args[1].i);
}

FUNC(fn_vector_fit)
{
    return fit(TYPE_VECTOR, args, out);
}

FUNC(fn_halfvec_fit)
{
    return fit(TYPE_HALFVEC, args, out);
}

FUNC(fn_sparsevec_fit)
{
    return fit(TYPE_SPARSEVEC, args, out);
}

static int32_t typmod_argument(const struct datum *args, int nargs)
{
    return nargs > 1 ? (int32_t)args[1].i : -1;
}

FUNC(fn_vector_convert)
{
    SCOPED_ARENA(scratch);
    struct elements e;
    TRY(elements_unpack(scratch, declared_type(ctx), args, &e));
    return elements_pack(ctx->arena, ctx->call->func->result, typmod_argument(args, nargs), &e,
                         out);
}

static struct status *number_of(type_oid type, const struct datum *d, float *out)
{
    double v = 0;
    if (d->is_null) {
        return status_sql(INVALID, "22004", "array must not contain nulls");
    }
    if (type == TYPE_NUMERIC) {
        TRY(numeric_to_float4(d, &v));
    } else {
        v = type == TYPE_FLOAT4 || type == TYPE_FLOAT8 ? d->f : (double)d->i;
    }
    *out = (float)v;
    return NULL;
}

FUNC(fn_vector_of_array)
{
    SCOPED_ARENA(scratch);
    struct array_shape shape;
    struct array_iter it;
    struct datum element;
    struct elements e;
    array_shape(args, &shape);
    if (shape.ndim > 1) {
        return status_sql(INVALID, "22000", "array must be 1-D");
    }
    TRY(elements_create(scratch, array_count(args), false, &e));
    array_iter_init(&it, args);
    for (int i = 0; i < e.n && array_next(&it, &element); i++) {
        TRY(number_of(it.element, &element, &e.v[i]));
    }
    return elements_pack(ctx->arena, ctx->call->func->result, typmod_argument(args, nargs), &e,
                         out);
}

FUNC(fn_vector_to_array)
{
    SCOPED_ARENA(scratch);
    struct elements e;
    TRY(elements_unpack(scratch, declared_type(ctx), args, &e));
    TRY(arena_reserve(ctx->arena, (size_t)e.n * sizeof(struct datum)));
    struct datum *numbers = ARENA_ARRAY(scratch, struct datum, e.n + 1);
    for (int i = 0; i < e.n; i++) {
        numbers[i] = datum_float((double)e.v[i]);
    }
    *out = array_build(ctx->arena, TYPE_FLOAT4, numbers, e.n);
    return NULL;
}

/* ---- one vector ---- */

FUNC(fn_vector_dims)
{
    *out = datum_int(vector_dims(declared_type(ctx), args));
    return NULL;
}

static double length_of(const struct elements *e)
{
    double sum = 0;
    for (int i = 0; i < e->n; i++) {
        sum += (double)e->v[i] * (double)e->v[i];
    }
    return sqrt(sum);
}

FUNC(fn_vector_norm)
{
    SCOPED_ARENA(scratch);
    struct elements e;
    TRY(elements_unpack(scratch, declared_type(ctx), args, &e));
    *out = datum_float(length_of(&e));
    return NULL;
}

FUNC(fn_vector_normalize)
{
    SCOPED_ARENA(scratch);
    struct elements e;
    TRY(elements_unpack(scratch, declared_type(ctx), args, &e));
    double length = length_of(&e);
    for (int i = 0; i < e.n && length > 0; i++) {
        e.v[i] = (float)((double)e.v[i] / length);
    }
    return give(ctx, &e, out);
}

/* A bit for each element, which is set if that is positive. scalars/bit.c has the form. */
FUNC(fn_vector_quantize)
{
    SCOPED_ARENA(scratch);
    struct elements e;
    uint8_t *p;
    TRY(vector_check_dims(declared_type(ctx), vector_dims(declared_type(ctx), args), -1));
    TRY(elements_unpack(scratch, declared_type(ctx), args, &e));
    size_t groups = ((size_t)e.n + BITS_A_BYTE - 1) / BITS_A_BYTE;
    TRY(func_alloc(ctx, groups + 1, &p));
    memset(p, 0x80, groups);
    p[groups] = (uint8_t)((e.n - 1) % BITS_A_BYTE + 1);
    for (int i = 0; i < e.n; i++) {
        p[i / BITS_A_BYTE] |= (uint8_t)(e.v[i] > 0 ? 0x40 >> i % BITS_A_BYTE : 0);
    }
    *out = datum_bytes(slice_make(p, groups + 1));
    return NULL;
}

static size_t width_of(type_oid type)
{
    return type == TYPE_HALFVEC ? 2 : 4;
}

/* As substring() does, it leaves out the places before the first and behind the last. */
FUNC(fn_vector_part)
{
    type_oid type = declared_type(ctx);
    int64_t start = (int64_t)(int32_t)args[1].i - 1;
    int64_t end = start + (int32_t)args[2].i;
    start = start < 0 ? 0 : start;
    end = end > vector_dims(type, args) ? vector_dims(type, args) : end;
    TRY(vector_check_dims(type, end - start, -1));
    return func_bytes(ctx,
                      slice_make(args[0].p + (size_t)start * width_of(type),
                                 (size_t)(end - start) * width_of(type)),
                      out);
}

/* ---- two vectors ---- */

FUNC(fn_vector_join)
{
    type_oid type = declared_type(ctx);
    SCOPED_BUF(both);
    TRY(vector_check_dims(type, vector_dims(type, &args[0]) + vector_dims(type, &args[1]), -1));
    buf_put_slice(&both, datum_slice(&args[0]));
    buf_put_slice(&both, datum_slice(&args[1]));
    return func_bytes(ctx, buf_slice(&both), out);
}

static struct status *check_range(type_oid type, float v, bool may_be_zero)
{
    uint32_t half = type == TYPE_HALFVEC ? half_of_float(v) : 1;
    if (isinf(v) || !half_is_finite(half)) {
        return status_sql(INVALID, "22003", "value out of range: overflow");
    }
    if (!may_be_zero && (v == 0 || (half & 0x7FFF) == 0)) {
        return status_sql(INVALID, "22003", "value out of range: underflow");
    }
    return NULL;
}

FUNC(fn_vector_arithmetic)
{
    SCOPED_ARENA(scratch);
    type_oid type = declared_type(ctx);
    char op = ctx->call->func->op[0];
    struct elements x;
    struct elements y;
    TRY(vector_check_same_dims(type, &args[0], &args[1]));
    TRY(elements_unpack(scratch, type, &args[0], &x));
    TRY(elements_unpack(scratch, type, &args[1], &y));
    for (int i = 0; i < x.n; i++) {
        bool may_be_zero = op != '*' || x.v[i] == 0 || y.v[i] == 0;
        x.v[i] = op == '+' ? x.v[i] + y.v[i] : op == '-' ? x.v[i] - y.v[i] : x.v[i] * y.v[i];
        TRY(check_range(type, x.v[i], may_be_zero));
    }
    return give(ctx, &x, out);
}

/* ---- sum() and avg() ---- */

/* The sums are of double precision, so that they hardly depend on how rows are spread over shards. */
struct vector_total {
    type_oid type;
    double count;
    int dims; /* 0 before the first value */
    double *sums;
};

static void total_bind(void *state, UNUSED const struct type_io *io, const type_oid *arg_types,
                       UNUSED int nargs)
{
    ((struct vector_total *)state)->type =
        arg_types[0] == TYPE_HALFVEC ? TYPE_HALFVEC : TYPE_VECTOR;
}

static struct status *total_expect(struct arena *a, struct vector_total *t, int64_t dims)
{
    TRY(vector_check_dims(t->type, dims, t->dims > 0 ? t->dims : -1));
    if (t->sums == NULL) {
        TRY(arena_reserve(a, (size_t)dims * sizeof(double)));
        t->dims = (int)dims;
        t->sums = ARENA_ARRAY(a, double, dims);
    }
    return NULL;
}

static struct status *total_add(struct arena *a, void *state, const struct datum *args,
                                UNUSED int nargs)
{
    struct vector_total *t = state;
    if (args[0].is_null) {
        return NULL;
    }
    TRY(total_expect(a, t, vector_dims(t->type, args)));
    for (size_t i = 0; i < (size_t)t->dims; i++) {
        t->sums[i] += (double)(t->type == TYPE_HALFVEC ? stored_half(args[0].p + 2 * i)
                                                       : stored_float(args[0].p + 4 * i));
    }
    t->count++;
    return NULL;
}

/* A partial state is the count and then the sums, as the bits of doubles. */
static void total_save(const void *state, struct buf *out)
{
    const struct vector_total *t = state;
    buf_put_u64(out, (uint64_t)datum_float(t->count).i);
    for (int i = 0; i < t->dims; i++) {
        buf_put_u64(out, (uint64_t)datum_float(t->sums[i]).i);
    }
}

static struct status *total_merge(struct arena *a, void *state, struct slice partial)
{
    struct vector_total *t = state;
    struct reader r;
    reader_init(&r, partial);
    t->count += datum_int((int64_t)read_u64(&r)).f;
    if (reader_left(&r) > 0) {
        TRY(total_expect(a, t, (int64_t)(reader_left(&r) / sizeof(double))));
        for (int i = 0; i < t->dims; i++) {
            t->sums[i] += datum_int((int64_t)read_u64(&r)).f;
        }
    }
    return reader_finish(&r, "partial aggregate");
}

static struct status *total_divided(struct arena *a, const struct vector_total *t, double divisor,
                                    struct datum *out)
{
    SCOPED_ARENA(scratch);
    struct elements e;
    *out = DATUM_NULL;
    if (t->count == 0) {
        return NULL;
    }
    TRY(elements_create(scratch, t->dims, false, &e));
    for (int i = 0; t->sums != NULL && i < e.n; i++) {
        e.v[i] = (float)(t->sums[i] / divisor);
        TRY(check_range(t->type, e.v[i], true));
    }
    return elements_pack(a, t->type, -1, &e, out);
}

static struct status *total_sum(struct arena *a, const void *state, struct datum *out)
{
    return total_divided(a, state, 1, out);
}

static struct status *total_mean(struct arena *a, const void *state, struct datum *out)
{
    return total_divided(a, state, ((const struct vector_total *)state)->count, out);
}

const struct agg_ops agg_vector_sum = {sizeof(struct vector_total),
                                       agg_init_none,
                                       total_add,
                                       total_merge,
                                       total_save,
                                       total_sum,
                                       total_bind};
const struct agg_ops agg_vector_avg = {sizeof(struct vector_total),
                                       agg_init_none,
                                       total_add,
                                       total_merge,
                                       total_save,
                                       total_mean,
                                       total_bind};

/* ---- the steps of avg(), over an array of the count and the sums ---- */

static struct status *add_array(struct eval_ctx *ctx, struct arena *a, const struct datum *array,
                                struct vector_total *t)
{
    struct array_shape shape;
    int n;
    array_shape(array, &shape);
    TRY(arena_reserve(a, (size_t)array_count(array) * sizeof(struct datum)));
    const struct datum *numbers = array_elements(a, array, &n);
    bool is_state = shape.ndim == 1;
    for (int i = 0; i < n; i++) {
        is_state &= !numbers[i].is_null;
    }
    if (!is_state) {
        return status_new(INVALID, "%s: expected state array", ctx->call->func->name);
    }
    t->count += numbers[0].f;
    if (n > 1) {
        TRY(total_expect(a, t, n - 1));
    }
    for (int i = 1; i < n; i++) {
        t->sums[i - 1] += numbers[i].f;
    }
    return NULL;
}

static struct status *give_array(struct eval_ctx *ctx, struct arena *a,
                                 const struct vector_total *t, struct datum *out)
{
    struct datum *numbers = ARENA_ARRAY(a, struct datum, t->dims + 1);
    TRY(arena_reserve(ctx->arena, (size_t)t->dims * sizeof(*numbers)));
    numbers[0] = datum_float(t->count);
    for (int i = 0; i < t->dims; i++) {
        numbers[i + 1] = datum_float(t->sums[i]);
    }
    *out = array_build(ctx->arena, TYPE_FLOAT8, numbers, t->dims + 1);
    return NULL;
}

FUNC(fn_vector_accum)
{
    SCOPED_ARENA(a);
    struct vector_total t = {.type = ctx->call->func->args[1]};
    TRY(add_array(ctx, a, &args[0], &t));
    TRY(total_add(a, &t, &args[1], 1));
    return give_array(ctx, a, &t, out);
}

FUNC(fn_vector_combine)
{
    SCOPED_ARENA(a);
    struct vector_total t = {.type = TYPE_VECTOR};
    TRY(add_array(ctx, a, &args[0], &t));
    TRY(add_array(ctx, a, &args[1], &t));
    return give_array(ctx, a, &t, out);
}

FUNC(fn_vector_mean)
{
    SCOPED_ARENA(a);
    struct vector_total t = {.type = ctx->call->func->result};
    TRY(add_array(ctx, a, &args[0], &t));
    return total_mean(ctx->arena, &t, out);
}
