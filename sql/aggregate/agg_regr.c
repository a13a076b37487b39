/*
 * Aggregates over pairs of numbers (y, x): corr(), covar_*(), regr_*(). One state for all: count,
 * sums, and sums of squares and products around the mean by Youngs and Cramer. A pair with a NULL does
 * not count.
 */
#include "functions/funcs.h"

#include "base/check.h"

#include <math.h>

struct pairs {
    double n, sx, sxx, sy, syy, sxy;
};

static double not_infinite(double sum)
{
    return isinf(sum) ? NAN : sum;
}

static struct status *add(struct arena *a, void *state, const struct datum *args, int nargs)
{
    (void)a;
    (void)nargs;
    struct pairs *s = state;
    if (args[0].is_null || args[1].is_null) {
        return NULL;
    }
    double y = args[0].f, x = args[1].f, before = s->n;
    bool is_finite = isfinite(x) && isfinite(y);
    s->n += 1;
    s->sx += x;
    s->sy += y;
    if (before == 0) {
        s->sxx = isfinite(x) ? 0 : NAN;
        s->syy = isfinite(y) ? 0 : NAN;
        s->sxy = is_finite ? 0 : NAN;
        return NULL;
    }
    double dx = x * s->n - s->sx, dy = y * s->n - s->sy, scale = 1 / (s->n * before);
    s->sxx += dx * dx * scale;
    s->syy += dy * dy * scale;
    s->sxy += dx * dy * scale;
    if (is_finite &&
        (isinf(s->sx) || isinf(s->sy) || isinf(s->sxx) || isinf(s->syy) || isinf(s->sxy))) {
        return status_sql(INVALID, "22003", "value out of range: overflow");
    }
    s->sxx = not_infinite(s->sxx);
    s->syy = not_infinite(s->syy);
    s->sxy = not_infinite(s->sxy);
    return NULL;
}

static void save(const void *state, struct buf *out)
{
    const struct pairs *s = state;
    buf_put_double(out, s->n);
    buf_put_double(out, s->sx);
    buf_put_double(out, s->sxx);
    buf_put_double(out, s->sy);
    buf_put_double(out, s->syy);
    buf_put_double(out, s->sxy);
}

static struct status *merge(struct arena *a, void *state, struct slice partial)
{
    (void)a;
    struct pairs *s = state, o;
    struct reader r;
    reader_init(&r, partial);
    o.n = read_double(&r);
    o.sx = read_double(&r);
    o.sxx = read_double(&r);
    o.sy = read_double(&r);
    o.syy = read_double(&r);
    o.sxy = read_double(&r);
    TRY(reader_finish(&r, "partial aggregate"));
    if (!(o.n >= 0)) {
        return status_new(CORRUPT, "partial aggregate: truncated or damaged");
    }
    if (o.n == 0 || s->n == 0) {
        *s = o.n == 0 ? *s : o;
        return NULL;
    }
    double n = s->n + o.n, dx = s->sx / s->n - o.sx / o.n, dy = s->sy / s->n - o.sy / o.n;
    double scale = s->n * o.n / n;
    s->sxx += o.sxx + scale * dx * dx;
    s->syy += o.syy + scale * dy * dy;
    s->sxy += o.sxy + scale * dx * dy;
    s->sx += o.sx;
    s->sy += o.sy;
    s->n = n;
    return NULL;
}

/* NULL with fewer than `least` pairs, or unless the condition holds. */
#define RESULT(name, least, condition, value)                                                      \
    static struct status *name##_finish(struct arena *a, const void *state, struct datum *out)     \
    {                                                                                              \
        (void)a;                                                                                   \
        const struct pairs *s = state;                                                             \
        *out = s->n < (least) || !(condition) ? DATUM_NULL : datum_float(value);                   \
        return NULL;                                                                               \
    }                                                                                              \
    const struct agg_ops agg_##name = {sizeof(struct pairs), agg_init_none, add, merge, save,               \
                                       name##_finish,        NULL};

RESULT(regr_sxx, 1, true, s->sxx)
RESULT(regr_syy, 1, true, s->syy)
RESULT(regr_sxy, 1, true, s->sxy)
RESULT(regr_avgx, 1, true, s->sx / s->n)
RESULT(regr_avgy, 1, true, s->sy / s->n)
RESULT(regr_r2, 1, s->sxx != 0, s->syy == 0 ? 1 : (s->sxy * s->sxy) / (s->sxx * s->syy))
RESULT(regr_slope, 1, s->sxx != 0, s->sxy / s->sxx)
RESULT(regr_intercept, 1, s->sxx != 0, (s->sy - s->sx * s->sxy / s->sxx) / s->n)
RESULT(covar_pop, 1, true, s->sxy / s->n)
RESULT(covar_samp, 2, true, s->sxy / (s->n - 1))
RESULT(corr, 1, s->sxx != 0 && s->syy != 0, s->sxy / sqrt(s->sxx * s->syy))

static struct status *count_finish(struct arena *a, const void *state, struct datum *out)
{
    (void)a;
    *out = datum_int((int64_t)((const struct pairs *)state)->n);
    return NULL;
}

const struct agg_ops agg_regr_count = {sizeof(struct pairs), agg_init_none, add, merge, save,
                                       count_finish,         NULL};
