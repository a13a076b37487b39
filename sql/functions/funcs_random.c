/* Random numbers, uniform or normal, and random picks from an array. See sql/random.h. */
#include "funcs.h"

#include "base/rng.h"
#include "base/scoped.h"
#include "sql/array.h"
#include "sql/numeric.h"
#include "sql/random.h"
#include "text/pace.h"

#include <math.h>

void sql_random_init(struct sql_random *r, uint64_t seed)
{
    struct rng wide;
    rng_seed(&wide, seed);
    *r = (struct sql_random){.state = {wide.s[0], wide.s[1]}};
}

struct status *sql_random_set_seed(struct sql_random *r, double seed)
{
    if (!(seed >= -1 && seed <= 1)) {
        return status_sql(INVALID, "22023", "setseed parameter %g is out of allowed range [-1,1]",
                          seed);
    }
    sql_random_init(r, (uint64_t)(int64_t)(seed * (0x1.0p52 - 1)));
    r->is_seeded = true;
    return NULL;
}

static uint64_t rotate_left(uint64_t x, int bits)
{
    return x << bits | x >> (64 - bits);
}

/* Returns 64 bits from the session's generator. A background job has only that of its loop. */
static uint64_t draw(const struct eval_ctx *ctx)
{
    if (ctx->io == NULL || ctx->io->random == NULL) {
        return ctx->random(ctx->ctx);
    }
    uint64_t *state = ctx->io->random->state;
    uint64_t first = state[0], mixed = first ^ state[1];
    state[0] = rotate_left(first, 24) ^ mixed ^ mixed << 16;
    state[1] = rotate_left(mixed, 37);
    return rotate_left(first * 5, 7) * 9;
}

/* Uniform from 0 to below 1. */
static double draw_fraction(const struct eval_ctx *ctx)
{
    return (double)(draw(ctx) >> 12) * 0x1.0p-52;
}

static struct status *need_random(const struct eval_ctx *ctx)
{
    if (ctx->random == NULL) {
        return status_new(UNSUPPORTED, "%s() cannot be used in this place", ctx->call->func->name);
    }
    return NULL;
}

/* Uniform from 0 to `most`. A draw above it is repeated, because a remainder would be biased. */
static uint64_t draw_up_to(const struct eval_ctx *ctx, uint64_t most)
{
    if (most == 0) {
        return 0;
    }
    int unused_bits = __builtin_clzll(most);
    uint64_t v = draw(ctx) >> unused_bits;
    while (v > most) {
        v = draw(ctx) >> unused_bits;
    }
    return v;
}

FUNC(fn_random)
{
    if (ctx->random == NULL) {
        return status_new(UNSUPPORTED, "random() cannot be used in this place");
    }
    *out = datum_float(draw_fraction(ctx));
    return NULL;
}

static struct status *bounds_reversed(void)
{
    return status_new(INVALID, "lower bound must be less than or equal to upper bound");
}

FUNC(fn_random_integer)
{
    TRY(need_random(ctx));
    if (args[0].i > args[1].i) {
        return bounds_reversed();
    }
    uint64_t low = (uint64_t)args[0].i;
    *out = datum_int((int64_t)(low + draw_up_to(ctx, (uint64_t)args[1].i - low)));
    return NULL;
}

/* Overwrites the digits of a number with those of a uniform one from 0 up to it. */
static struct status *draw_digits(const struct eval_ctx *ctx, struct slice most, uint8_t *out)
{
    struct pace pace = {0};
    size_t first = 0;
    while (first + 1 < most.len && (most.data[first] == '0' || most.data[first] == '.')) {
        first++;
    }
    do {
        for (size_t i = first; i < most.len; i++) {
            if (most.data[i] != '.') {
                out[i] = (uint8_t)('0' + draw_up_to(ctx, i == first ? most.data[i] - '0' : 9));
            }
        }
        TRY(pace_add(&pace, 8 * most.len));
    } while (memcmp(out, most.data, most.len) > 0);
    return NULL;
}

/* The result has as many decimals as the bound with more of them. */
FUNC(fn_random_numeric)
{
    TRY(need_random(ctx));
    for (int i = 0; i < 2; i++) {
        if (numeric_is_nan(&args[i]) || numeric_is_inf(&args[i])) {
            return status_new(INVALID, "%s bound cannot be %s", i == 0 ? "lower" : "upper",
                              numeric_is_nan(&args[i]) ? "NaN" : "infinity");
        }
    }
    struct datum width = {0};
    TRY(numeric_sub(ctx->arena, &args[1], &args[0], &width));
    if (numeric_sign(&width) < 0) {
        return bounds_reversed();
    }
    SCOPED_BUF(most);
    SCOPED_BUF(drawn);
    struct datum offset = {0};
    numeric_format(&width, &most);
    buf_put_slice(&drawn, buf_slice(&most));
    TRY(draw_digits(ctx, buf_slice(&most), drawn.data));
    TRY(arena_slack(ctx->arena));
    TRY(numeric_parse(ctx->arena, buf_slice(&drawn), &offset));
    TRY(arena_slack(ctx->arena));
    return numeric_add(ctx->arena, &args[0], &offset, out);
}

/* The Box-Muller transform. */
FUNC(fn_random_normal)
{
    TRY(need_random(ctx));
    double radius = sqrt(-2 * log(1 - draw_fraction(ctx)));
    double standard = radius * sin(2 * M_PI * (1 - draw_fraction(ctx)));
    *out = datum_float((nargs > 0 ? args[0].f : 0) + (nargs > 1 ? args[1].f : 1) * standard);
    return NULL;
}

/* Also array_shuffle(): a Fisher-Yates shuffle of the first dimension, which stops after n picks. */
FUNC(fn_array_sample)
{
    TRY(need_random(ctx));
    struct array_shape shape;
    array_shape(&args[0], &shape);
    int64_t count = shape.ndim > 0 ? shape.len[0] : 0;
    int64_t wanted = nargs > 1 ? args[1].i : count;
    if (wanted < 0 || wanted > count) {
        return status_new(INVALID, "sample size must be between 0 and %d", (int)count);
    }
    int total = array_count(&args[0]);
    TRY(arena_reserve(ctx->arena, sizeof(struct datum) * (size_t)total + args[0].len));
    struct datum *elements = array_elements(ctx->arena, &args[0], &total);
    struct pace pace = {0};
    for (int64_t i = 0; i < wanted; i++) {
        int64_t width = total / count;
        int64_t pick = i + (int64_t)draw_up_to(ctx, (uint64_t)(count - 1 - i));
        for (int64_t k = 0; k < width; k++) {
            struct datum was = elements[i * width + k];
            elements[i * width + k] = elements[pick * width + k];
            elements[pick * width + k] = was;
        }
        TRY(pace_add(&pace, sizeof(struct datum) * (size_t)width));
    }
    shape.ndim = wanted > 0 ? shape.ndim : 0;
    shape.len[0] = (int32_t)wanted;
    shape.lower[0] = nargs > 1 ? 1 : shape.lower[0];
    *out = array_build_shape(ctx->arena, array_element_type(&args[0]), elements, &shape);
    return NULL;
}
