/*
 * See estimates.h. There are five kernels: exponential, logarithm, sine, arc tangent and arc sine. Each reduces
 * its argument with a table, and sums a short Taylor series. The other functions are built from them.
 *
 * Each kernel's comment gives its error, which comes almost wholly from the few roundings in the part
 * of the series that is summed in plain doubles. The bounds that are returned are at least twice that.
 * test_sql_exact_math measures it. The compiler must not fuse multiplications and additions here.
 */
#include "estimates.h"

#include <math.h>
#include <pthread.h>
#include <stdint.h>
#include <string.h>

#include <mpfr.h>

/* ---- double-double arithmetic: an operation's error is below 2^-102 of its operands ---- */

struct pair {
    double high, low;
};

static inline struct pair pair_of(double x)
{
    return (struct pair){x, 0};
}

/* Exact if |a| >= |b|, or a is 0. */
static inline struct pair ordered_sum(double a, double b)
{
    double sum = a + b;
    return (struct pair){sum, b - (sum - a)};
}

static inline struct pair exact_sum(double a, double b)
{
    double sum = a + b, part = sum - a;
    return (struct pair){sum, (a - (sum - part)) + (b - part)};
}

/* Both halves have at most 26 bits. */
static inline struct pair halves(double x)
{
    double large = x * (0x1p27 + 1), high = large - (large - x);
    return (struct pair){high, x - high};
}

/* Dekker's method, which needs no fused multiply-add. */
static inline struct pair exact_product(double a, double b)
{
    struct pair x = halves(a), y = halves(b);
    double product = a * b;
    return (struct pair){product, ((x.high * y.high - product) + x.high * y.low + x.low * y.high) +
                                      x.low * y.low};
}

/* The factor is 0, a power of two, or the negative of one. */
static inline struct pair scaled(struct pair a, double factor)
{
    return (struct pair){a.high * factor, a.low * factor};
}

static inline struct pair plus(struct pair a, struct pair b)
{
    struct pair sum = exact_sum(a.high, b.high);
    return ordered_sum(sum.high, sum.low + (a.low + b.low));
}

static inline struct pair minus(struct pair a, struct pair b)
{
    return plus(a, scaled(b, -1));
}

static inline struct pair times(struct pair a, struct pair b)
{
    struct pair product = exact_product(a.high, b.high);
    return ordered_sum(product.high, product.low + (a.high * b.low + a.low * b.high));
}

/* For a factor of at most 26 bits. */
static inline struct pair times_short(struct pair a, double factor)
{
    struct pair parts = halves(a.high);
    struct pair product = ordered_sum(parts.high * factor, parts.low * factor);
    return (struct pair){product.high, product.low + a.low * factor};
}

static inline struct pair over(struct pair a, struct pair b)
{
    double inverse = 1 / b.high, quotient = a.high * inverse;
    struct pair back = exact_product(quotient, b.high);
    return ordered_sum(quotient,
                       ((a.high - back.high) - back.low + (a.low - quotient * b.low)) * inverse);
}

static inline struct pair root_of(struct pair a)
{
    if (a.high == 0) {
        return pair_of(0);
    }
    double root = sqrt(a.high);
    struct pair back = exact_product(root, root);
    return ordered_sum(root, ((a.high - back.high) - back.low + a.low) / (2 * root));
}

/* For |x| < 2^51. Without SSE 4.1, rint() is slower. */
static inline double nearest_integer(double x)
{
    return (x + 0x1.8p52) - 0x1.8p52;
}

/* For an exponent from -1022 to 1023. */
static inline double power_of_two(int exponent)
{
    uint64_t bits = (uint64_t)(exponent + 1023) << 52;
    double x;
    memcpy(&x, &bits, sizeof(x));
    return x;
}

/* Whether products of two such numbers, and their low parts, neither overflow nor underflow. */
static inline bool is_moderate(double x)
{
    return x == 0 || (fabs(x) > 0x1p-300 && fabs(x) < 0x1p300);
}

/* ---- estimates ---- */

static constexpr struct estimate UNDECIDED = {.error = 1};
/* Below this, an odd function that begins with x + c x^3 rounds to x. */
static constexpr double TINY = 0x1p-30;

static inline struct estimate exactly(double x)
{
    return (struct estimate){.high = x};
}

static inline struct estimate within(struct pair value, double relative, double absolute)
{
    return (struct estimate){value.high, value.low, fabs(value.high) * relative + absolute};
}

static inline struct pair with_sign_of(double x, struct pair magnitude)
{
    return scaled(magnitude, copysign(1, x));
}

/* ---- tables ---- */

enum {
    STEPS = 256,        /* of each table, in an octave, a unit or a right angle */
    OCTAVE_FIRST = 181, /* STEPS / sqrt(2) */
    OCTAVE_LAST = 362,  /* STEPS * sqrt(2) */
    TABLE_BITS = 192,   /* enough for three doubles */
    LN2_HEAD_BITS = 34  /* Its product with an integer of 19 bits is exact. */
};

static pthread_once_t tables_once = PTHREAD_ONCE_INIT;
static struct {
    struct pair powers[STEPS];           /* 2^(i / STEPS) */
    struct pair sines[4 * STEPS];        /* of i / STEPS right angles */
    struct pair arc_tangents[STEPS + 1]; /* of i / STEPS */
    struct {
        double inverse;  /* STEPS / (OCTAVE_FIRST + i), rounded to 24 bits */
        struct pair log; /* -log(inverse) */
    } logs[OCTAVE_LAST - OCTAVE_FIRST + 1];
    struct {
        struct pair angle, cosine;
    } arcs[OCTAVE_FIRST + 1]; /* whose sine is i / STEPS */
    struct pair ln2, log2_e, log10_e, third, right_angle;
    double right_angle_rest; /* what the pair lacks */
    double ln2_head, ln2_rest;
} tables;

/* Leaves the remainder in x. */
static struct pair take_pair(mpfr_t x)
{
    double high = mpfr_get_d(x, MPFR_RNDN);
    mpfr_sub_d(x, x, high, MPFR_RNDN);
    double low = mpfr_get_d(x, MPFR_RNDN);
    mpfr_sub_d(x, x, low, MPFR_RNDN);
    return (struct pair){high, low};
}

static struct pair value_at(int (*function)(mpfr_ptr, mpfr_srcptr, mpfr_rnd_t), double argument)
{
    MPFR_DECL_INIT(x, 120);
    mpfr_set_d(x, argument, MPFR_RNDN);
    function(x, x, MPFR_RNDN);
    return take_pair(x);
}

static void fill_constants(void)
{
    MPFR_DECL_INIT(x, TABLE_BITS);
    mpfr_const_pi(x, MPFR_RNDN);
    tables.right_angle = scaled(take_pair(x), 0.5);
    tables.right_angle_rest = mpfr_get_d(x, MPFR_RNDN) / 2;
    tables.ln2 = value_at(mpfr_log, 2);
    tables.log2_e = over(pair_of(1), tables.ln2);
    tables.log10_e = over(pair_of(1), value_at(mpfr_log, 10));
    tables.third = over(pair_of(1), pair_of(3));
    tables.ln2_head = nearest_integer(tables.ln2.high * power_of_two(LN2_HEAD_BITS)) *
                      power_of_two(-LN2_HEAD_BITS);
    tables.ln2_rest = (tables.ln2.high - tables.ln2_head) + tables.ln2.low;
}

static void fill_tables(void)
{
    fill_constants();
    for (int i = 0; i < STEPS; i++) {
        tables.powers[i] = value_at(mpfr_exp2, (double)i / STEPS);
    }
    for (int i = 0; i <= STEPS; i++) {
        tables.arc_tangents[i] = value_at(mpfr_atan, (double)i / STEPS);
        struct pair sine = value_at(mpfr_sinpi, (double)i / (2 * STEPS));
        tables.sines[(2 * STEPS) + i] = scaled(sine, -1);
        tables.sines[((4 * STEPS) - i) % (4 * STEPS)] = scaled(sine, -1);
        tables.sines[(2 * STEPS) - i] = sine;
        tables.sines[i] = sine;
    }
    for (int i = OCTAVE_FIRST; i <= OCTAVE_LAST; i++) {
        double inverse = (float)((double)STEPS / i);
        tables.logs[i - OCTAVE_FIRST].inverse = inverse;
        tables.logs[i - OCTAVE_FIRST].log = scaled(value_at(mpfr_log, inverse), -1);
    }
    for (int i = 0; i <= OCTAVE_FIRST; i++) {
        double sine = (double)i / STEPS;
        tables.arcs[i].angle = value_at(mpfr_asin, sine);
        tables.arcs[i].cosine = value_at(mpfr_sqrt, 1 - sine * sine);
    }
    mpfr_free_cache2(MPFR_FREE_LOCAL_CACHE);
}

void estimates_prepare(void)
{
    pthread_once(&tables_once, fill_tables);
}

/* ---- exponentials and logarithms ---- */

static constexpr double EXP_MAX = 600; /* Up to here, the low part does not underflow. */
static constexpr double EXP_ERROR = 0x1p-68;
static constexpr double LOG_ERROR = 0x1p-67;

/* e^z = 2^(k / STEPS) e^r, with |r| < 2^-9.5. The series after r is below 2^-20, and the relative
 * error below 2^-69. */
static inline struct pair exp_of(struct pair z)
{
    double k = nearest_integer(z.high * (STEPS * M_LOG2E));
    struct pair reduced =
        exact_sum(z.high - k / STEPS * tables.ln2_head, z.low - k / STEPS * tables.ln2_rest);
    double r = reduced.high, square = r * r;
    double rest =
        reduced.low + square * ((1.0 / 2 + r * (1.0 / 6)) +
                                square * (1.0 / 24 + r * (1.0 / 120) + square * (1.0 / 720)));
    int step = (int)k & (STEPS - 1);
    struct pair power = tables.powers[step], linear = exact_product(power.high, r);
    struct pair sum = ordered_sum(power.high, linear.high);
    double low = (sum.low + linear.low + power.low * (1 + r)) + power.high * rest;
    return scaled(ordered_sum(sum.high, low), power_of_two(((int)k - step) / STEPS));
}

/* For a positive, normal x. It is 2^e (1 + r) / inverse, with |r| < 2^-8.5, and the result is about as
 * large as r at least. The series after r^2 is below 2^-18.5 r, and the relative error below 2^-68. */
static inline struct pair log_of(double x)
{
    uint64_t bits;
    memcpy(&bits, &x, sizeof(bits));
    int64_t exponent = (int64_t)(bits - 0x3fe6a09e667f3bcd) >> 52; /* the bits of sqrt(1/2) */
    bits -= (uint64_t)exponent << 52;
    memcpy(&x, &bits, sizeof(x));
    int step = (int)(x * STEPS + 0.5) - OCTAVE_FIRST;
    struct pair parts = halves(x), entry = tables.logs[step].log;
    double inverse = tables.logs[step].inverse, e = (double)exponent;
    struct pair reduced = exact_sum(parts.high * inverse - 1, parts.low * inverse);
    double r = reduced.high;
    struct pair square = exact_product(r, r);
    double s = square.high;
    double series = (1.0 / 3 - r * (1.0 / 4)) +
                    s * ((1.0 / 5 - r * (1.0 / 6)) + s * (1.0 / 7 - r * (1.0 / 8) + s * (1.0 / 9)));
    struct pair near = ordered_sum(r, -0.5 * s), far = ordered_sum(e * tables.ln2_head, entry.high);
    struct pair sum = exact_sum(far.high, near.high);
    double low = (far.low + entry.low + e * tables.ln2_rest) +
                 (near.low - 0.5 * square.low + reduced.low * (1 - r + s)) + sum.low;
    return ordered_sum(sum.high, low + r * s * series);
}

/* Adds an absolute error of 2^-104. */
static inline struct pair log_of_pair(struct pair x)
{
    return plus(log_of(x.high), pair_of(x.low / x.high));
}

static inline bool has_log(double x)
{
    return x > 0 && isnormal(x);
}

struct estimate estimate_exp(double x)
{
    return fabs(x) <= EXP_MAX ? within(exp_of(pair_of(x)), EXP_ERROR, 0) : UNDECIDED;
}

struct estimate estimate_exp2(double x)
{
    return fabs(x) <= EXP_MAX ? within(exp_of(times(pair_of(x), tables.ln2)), EXP_ERROR, 0)
                              : UNDECIDED;
}

struct estimate estimate_log(double x)
{
    return has_log(x) ? within(log_of(x), LOG_ERROR, 0) : UNDECIDED;
}

struct estimate estimate_log2(double x)
{
    return has_log(x) ? within(times(log_of(x), tables.log2_e), LOG_ERROR, 0) : UNDECIDED;
}

struct estimate estimate_log10(double x)
{
    return has_log(x) ? within(times(log_of(x), tables.log10_e), LOG_ERROR, 0) : UNDECIDED;
}

struct estimate estimate_log1p(double x)
{
    if (fabs(x) < 0x1p-60) {
        return exactly(x);
    }
    return has_log(1 + x) ? within(log_of_pair(exact_sum(1, x)), LOG_ERROR, 0x1p-102) : UNDECIDED;
}

/* sign |x|^y. The absolute error of y log|x| becomes a relative one. */
static inline struct estimate power_of(double x, struct pair y, double sign)
{
    if (!isnormal(x) || !is_moderate(y.high)) {
        return UNDECIDED;
    }
    struct pair z = times(log_of(fabs(x)), y);
    return fabs(z.high) <= EXP_MAX
               ? within(with_sign_of(sign, exp_of(z)), EXP_ERROR + fabs(z.high) * LOG_ERROR, 0)
               : UNDECIDED;
}

struct estimate estimate_pow(double x, double y)
{
    if (y == 2 && is_moderate(x)) { /* Squares often lie exactly between two doubles. */
        return exactly(x * x);
    }
    if (!signbit(x)) {
        return x == 0 && y > 0 ? exactly(0) : power_of(x, pair_of(y), 1);
    }
    bool is_integer = fabs(y) < 0x1p51 && nearest_integer(y) == y;
    return is_integer ? power_of(x, pair_of(y), (int64_t)y % 2 == 0 ? 1 : -1) : UNDECIDED;
}

struct estimate estimate_cbrt(double x)
{
    return x == 0 ? exactly(x) : power_of(x, tables.third, x);
}

struct estimate estimate_hypot(double x, double y)
{
    return is_moderate(x) && is_moderate(y)
               ? within(root_of(plus(exact_product(x, x), exact_product(y, y))), 0x1p-98, 0)
               : UNDECIDED;
}

/* ---- trigonometry ---- */

static constexpr double ANGLE_MAX = 0x1p32;
static constexpr double SINE_ERROR = 0x1p-65;
static constexpr double REDUCTION_ERROR = 0x1p-140; /* as a share of the whole angle */
static constexpr double ARC_ERROR = 0x1p-67;

/* `step` entries of the table of sines, and a rest below 2^-8.3. */
struct angle {
    uint64_t step;
    struct pair rest;
};

static inline struct angle angle_of(double x)
{
    double k = nearest_integer(x * (STEPS * M_2_PI)), turns = k / STEPS;
    struct pair first = exact_product(turns, tables.right_angle.high);
    struct pair second = exact_product(turns, tables.right_angle.low);
    second.low += turns * tables.right_angle_rest;
    return (struct angle){(uint64_t)(int64_t)k,
                          minus(exact_sum(x - first.high, -first.low), second)};
}

/* sin(a + r) = sin a cos r + cos a sin r. The series after r is below 2^-16.5 of the result, and the
 * relative error below 2^-66. */
static inline struct pair sine_of(struct angle x, uint64_t right_angles)
{
    uint64_t step = x.step + (right_angles * STEPS), mask = (4 * STEPS) - 1;
    struct pair sine = tables.sines[step & mask], cosine = tables.sines[(step + STEPS) & mask];
    double r = x.rest.high, s = r * r;
    double odd = x.rest.low + r * s * (-1.0 / 6 + s * (1.0 / 120 - s * (1.0 / 5040)));
    double even = s * (-1.0 / 2 + s * (1.0 / 24 - s * (1.0 / 720))) - r * x.rest.low;
    struct pair linear = exact_product(cosine.high, r), sum = ordered_sum(sine.high, linear.high);
    double low = (sum.low + linear.low + sine.low + cosine.low * r) + cosine.high * odd;
    return ordered_sum(sum.high, low + sine.high * even);
}

struct estimate estimate_sin(double x)
{
    if (fabs(x) < TINY) {
        return exactly(x);
    }
    return fabs(x) < ANGLE_MAX
               ? within(sine_of(angle_of(x), 0), SINE_ERROR, fabs(x) * REDUCTION_ERROR)
               : UNDECIDED;
}

struct estimate estimate_cos(double x)
{
    return fabs(x) < ANGLE_MAX
               ? within(sine_of(angle_of(x), 1), SINE_ERROR, fabs(x) * REDUCTION_ERROR)
               : UNDECIDED;
}

struct estimate estimate_tan(double x)
{
    if (fabs(x) < TINY) {
        return exactly(x);
    }
    if (!(fabs(x) < ANGLE_MAX)) {
        return UNDECIDED;
    }
    struct angle angle = angle_of(x);
    struct pair tangent = over(sine_of(angle, 0), sine_of(angle, 1));
    double slope = 1 + tangent.high * tangent.high;
    return within(tangent, 2 * SINE_ERROR, fabs(x) * REDUCTION_ERROR * slope);
}

/* The direction of a point (x, y), whose angle to the nearer axis is entry + rest. */
static inline struct estimate direction(double y, double x, bool is_steep, struct pair entry,
                                        struct pair rest)
{
    double right_angles = is_steep ? 1 : x < 0 ? 2 : 0, sign = is_steep == (x < 0) ? 1 : -1;
    struct pair start = plus(scaled(tables.right_angle, right_angles), scaled(entry, sign));
    return within(with_sign_of(y, plus(start, scaled(rest, sign))), ARC_ERROR, 0);
}

/* With c near n / d, which is at most 1, atan(n / d) = atan c + atan t, where t = (n - c d) / (d + c n)
 * is below 2^-9. The series after t is below 2^-19.5 t, and the relative error below 2^-68. */
struct estimate estimate_atan2(double y, double x)
{
    if (!is_moderate(x) || !is_moderate(y) || (x == 0 && y == 0)) {
        return UNDECIDED;
    }
    bool is_steep = fabs(y) > fabs(x);
    double n = fabs(is_steep ? x : y), d = fabs(is_steep ? y : x);
    double step = nearest_integer(n / d * STEPS), c = step / STEPS;
    struct pair t = over(minus(pair_of(n), times_short(pair_of(d), c)),
                         plus(pair_of(d), times_short(pair_of(n), c)));
    double s = t.high * t.high;
    t.low += t.high * s * (-1.0 / 3 + s * (1.0 / 5 - s * (1.0 / 7)));
    return direction(y, x, is_steep, tables.arc_tangents[(int)step], t);
}

struct estimate estimate_atan(double x)
{
    return estimate_atan2(x, 1);
}

/* The point on the unit circle has x as its sine or as its cosine. With n as its smaller coordinate, d as
 * the other, and c near n, asin n = asin c + asin t, where t = n sqrt(1 - c^2) - d c is below 2^-8.4.
 * The series after t is below 2^-19.3 t, and the relative error below 2^-68. */
static inline struct estimate arc_of(double x, bool is_sine)
{
    if (!(fabs(x) <= 1) || !is_moderate(x)) {
        return UNDECIDED;
    }
    struct pair square = exact_product(x, x), left = ordered_sum(1, -square.high);
    struct pair other = root_of(ordered_sum(left.high, left.low - square.low));
    bool is_small = fabs(x) < M_SQRT1_2;
    struct pair n = is_small ? pair_of(fabs(x)) : other, d = is_small ? other : pair_of(fabs(x));
    double step = nearest_integer(n.high * STEPS);
    struct pair t = minus(times(n, tables.arcs[(int)step].cosine), times_short(d, step / STEPS));
    double s = t.high * t.high;
    t.low += t.high * s * (1.0 / 6 + s * (3.0 / 40 + s * (5.0 / 112)));
    return direction(is_sine ? x : 1, is_sine ? 1 : x, is_small != is_sine,
                     tables.arcs[(int)step].angle, t);
}

struct estimate estimate_asin(double x)
{
    return arc_of(x, true);
}

struct estimate estimate_acos(double x)
{
    return arc_of(x, false);
}

/* ---- hyperbolic functions ---- */

/* Below this, the difference of two exponentials would lose too many bits. */
static constexpr double SERIES_MAX = 0x1p-7;

/* x + c[0] x^3 + ... + c[3] x^9. The series after x is below 2^-15.5 x. */
static struct estimate odd_series(double x, const double c[static 4])
{
    double s = x * x, rest = x * s * (c[0] + s * (c[1] + s * (c[2] + s * c[3])));
    return fabs(x) < TINY ? exactly(x) : within(ordered_sum(x, rest), 0x1p-64, 0);
}

struct estimate estimate_sinh(double x)
{
    if (fabs(x) < SERIES_MAX) {
        return odd_series(x, (const double[]){1.0 / 6, 1.0 / 120, 1.0 / 5040, 1.0 / 362880});
    }
    if (!(fabs(x) <= EXP_MAX)) {
        return UNDECIDED;
    }
    struct pair up = exp_of(pair_of(x)), down = over(pair_of(1), up);
    return within(scaled(minus(up, down), 0.5), 0, (up.high + down.high) / 2 * EXP_ERROR);
}

struct estimate estimate_cosh(double x)
{
    if (!(fabs(x) <= EXP_MAX)) {
        return UNDECIDED;
    }
    struct pair up = exp_of(pair_of(x));
    return within(scaled(plus(up, over(pair_of(1), up)), 0.5), EXP_ERROR, 0);
}

struct estimate estimate_tanh(double x)
{
    if (fabs(x) < SERIES_MAX) {
        return odd_series(x, (const double[]){-1.0 / 3, 2.0 / 15, -17.0 / 315, 62.0 / 2835});
    }
    if (!(fabs(x) <= 20)) { /* Beyond, it is within 2^-56 of 1 or -1. */
        return isnan(x) ? UNDECIDED : exactly(copysign(1, x));
    }
    struct pair up = exp_of(pair_of(2 * x));
    return within(over(minus(up, pair_of(1)), plus(up, pair_of(1))), 0, EXP_ERROR / 2);
}

struct estimate estimate_asinh(double x)
{
    if (fabs(x) < TINY) {
        return exactly(x);
    }
    if (!is_moderate(x)) {
        return UNDECIDED;
    }
    struct pair sum = plus(pair_of(fabs(x)), root_of(plus(exact_product(x, x), pair_of(1))));
    return within(with_sign_of(x, log_of_pair(sum)), LOG_ERROR, 0x1p-98);
}

struct estimate estimate_acosh(double x)
{
    if (!(x > 1 && is_moderate(x))) {
        return x == 1 ? exactly(0) : UNDECIDED;
    }
    struct pair sum = plus(pair_of(x), root_of(times(ordered_sum(x, -1), ordered_sum(x, 1))));
    return within(log_of_pair(sum), LOG_ERROR, 0x1p-98);
}

struct estimate estimate_atanh(double x)
{
    if (fabs(x) < TINY) {
        return exactly(x);
    }
    if (!(fabs(x) < 1)) {
        return UNDECIDED;
    }
    struct pair ratio = over(ordered_sum(1, x), ordered_sum(1, -x));
    return within(scaled(log_of_pair(ratio), 0.5), LOG_ERROR, 0x1p-98);
}
