/* See distance.h. As in pgvector, the sums are of single precision. */
#include "distance.h"

#include "func_rows_vector.h"
#include "kernels.h"
#include "value.h"

#include <math.h>

struct status *vector_check_same_dims(type_oid type, const struct datum *x, const struct datum *y)
{
    long long first = vector_dims(type, x);
    long long second = vector_dims(type, y);
    if (first == second) {
        return NULL;
    }
    if (type == TYPE_BIT) {
        return status_sql(INVALID, "22000", "different bit lengths %lld and %lld", first, second);
    }
    return status_sql(INVALID, "22000", "different %s dimensions %lld and %lld",
                      type_find(type)->name, first, second);
}

static float sparse_sum(enum kernel_sum sum, const struct datum *x, const struct datum *y)
{
    int nx = sparse_count(x);
    int ny = sparse_count(y);
    float total = 0;
    for (int i = 0, k = 0; i < nx || k < ny;) {
        int64_t at_x = i < nx ? sparse_index(x, i) : INT64_MAX;
        int64_t at_y = k < ny ? sparse_index(y, k) : INT64_MAX;
        float first = at_x <= at_y ? sparse_element(x, i++) : 0;
        float second = at_y <= at_x ? sparse_element(y, k++) : 0;
        float difference = first - second;
        total += sum == SUM_PRODUCT              ? first * second
                 : sum == SUM_SQUARED_DIFFERENCE ? difference * difference
                                                 : fabsf(difference);
    }
    return total;
}

static double sum_of(enum kernel_sum sum, type_oid type, const struct datum *x,
                     const struct datum *y)
{
    if (type == TYPE_SPARSEVEC) {
        return (double)sparse_sum(sum, x, y);
    }
    size_t width = type == TYPE_HALFVEC ? 2 : 4;
    return (double)vector_kernels()->stored(sum, width, x->p, y->p, x->len / width);
}

/* Leaves a NaN as it is. */
static double clamp_to_one(double v)
{
    return v > 1 ? 1 : v < -1 ? -1 : v;
}

static double cosine_distance(type_oid type, const struct datum *x, const struct datum *y)
{
    double lengths = sqrt(sum_of(SUM_PRODUCT, type, x, x) * sum_of(SUM_PRODUCT, type, y, y));
    double distance = 1 - clamp_to_one(sum_of(SUM_PRODUCT, type, x, y) / lengths);
    return isnan(distance) ? (double)NAN : distance; /* Processors differ in the sign of a NaN. */
}

static double bit_distance(enum vector_metric metric, const struct datum *x, const struct datum *y)
{
    uint64_t both = 0;
    uint64_t either = 0;
    size_t size = x->len < y->len ? x->len : y->len;
    if (size > 0) {
        vector_kernels()->bits(x->p, y->p, size - 1, &both, &either);
    }
    if (metric == METRIC_HAMMING) {
        return (double)(either - both);
    }
    return both == 0 ? 1 : 1 - (double)both / (double)either;
}

struct status *vector_distance(enum vector_metric metric, type_oid type, const struct datum *x,
                               const struct datum *y, double *out)
{
    TRY(vector_check_same_dims(type, x, y));
    switch (metric) {
    case METRIC_L2:
        *out = sqrt(sum_of(SUM_SQUARED_DIFFERENCE, type, x, y));
        break;
    case METRIC_INNER_PRODUCT:
        *out = -sum_of(SUM_PRODUCT, type, x, y);
        break;
    case METRIC_COSINE:
        *out = cosine_distance(type, x, y);
        break;
    case METRIC_L1:
        *out = sum_of(SUM_ABSOLUTE_DIFFERENCE, type, x, y);
        break;
    default:
        *out = bit_distance(metric, x, y);
        break;
    }
    return NULL;
}

/* ---- the functions ---- */

#define DISTANCE_FUNC(name, metric)                                                                \
    FUNC(name)                                                                                     \
    {                                                                                              \
        *out = datum_float(0);                                                                     \
        return vector_distance(metric, declared_type(ctx), &args[0], &args[1], &out->f);           \
    }

DISTANCE_FUNC(fn_vector_l2, METRIC_L2)
DISTANCE_FUNC(fn_vector_negative_product, METRIC_INNER_PRODUCT)
DISTANCE_FUNC(fn_vector_cosine, METRIC_COSINE)
DISTANCE_FUNC(fn_vector_l1, METRIC_L1)
DISTANCE_FUNC(fn_vector_hamming, METRIC_HAMMING)
DISTANCE_FUNC(fn_vector_jaccard, METRIC_JACCARD)

enum vector_metric vector_metric_of(const struct func_def *f)
{
    static const func_scalar by_metric[] = {
        [METRIC_L2] = fn_vector_l2,           [METRIC_INNER_PRODUCT] = fn_vector_negative_product,
        [METRIC_COSINE] = fn_vector_cosine,   [METRIC_L1] = fn_vector_l1,
        [METRIC_HAMMING] = fn_vector_hamming, [METRIC_JACCARD] = fn_vector_jaccard};
    for (int metric = METRIC_L2; metric <= METRIC_JACCARD; metric++) {
        if (f->scalar == by_metric[metric]) {
            return (enum vector_metric)metric;
        }
    }
    return METRIC_NONE;
}

static struct status *checked_sum(const struct eval_ctx *ctx, enum kernel_sum sum,
                                  const struct datum *args, struct datum *out)
{
    TRY(vector_check_same_dims(declared_type(ctx), &args[0], &args[1]));
    *out = datum_float(sum_of(sum, declared_type(ctx), &args[0], &args[1]));
    return NULL;
}

FUNC(fn_vector_product)
{
    return checked_sum(ctx, SUM_PRODUCT, args, out);
}

FUNC(fn_vector_l2_squared)
{
    return checked_sum(ctx, SUM_SQUARED_DIFFERENCE, args, out);
}

/* The angle between two vectors of length 1, as a share of a half turn. */
FUNC(fn_vector_spherical)
{
    TRY(checked_sum(ctx, SUM_PRODUCT, args, out));
    out->f = acos(clamp_to_one(out->f)) / M_PI;
    return NULL;
}
