/* The mathematical functions against MPFR. SHERD_MATH_SAMPLES sets the number of inputs of each kind. */
#include "base/rng.h"
#include "numeric/estimates.h"
#include "sql/numeric/exact_math.h"

#include <dlfcn.h>
#include <errno.h>
#include <float.h>
#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <mpfr.h>

#define COUNT(array) (sizeof(array) / sizeof(*(array)))

struct function {
    const char *name;
    double (*unary)(double);
    int (*true_unary)(mpfr_ptr, mpfr_srcptr, mpfr_rnd_t);
    struct estimate (*estimate_unary)(double);
    double (*binary)(double, double);
    int (*true_binary)(mpfr_ptr, mpfr_srcptr, mpfr_srcptr, mpfr_rnd_t);
    struct estimate (*estimate_binary)(double, double);
};

static double log_gamma(double x)
{
    int sign;
    return lgamma_r(x, &sign);
}

static int true_log_gamma(mpfr_ptr out, mpfr_srcptr x, mpfr_rnd_t rounding)
{
    int sign;
    return mpfr_lgamma(out, &sign, x, rounding);
}

/* clang-format off */
#define UNARY(f) {.name = #f, .unary = (f), .true_unary = mpfr_##f, .estimate_unary = estimate_##f}
#define BINARY(f) {.name = #f, .binary = (f), .true_binary = mpfr_##f, .estimate_binary = estimate_##f}
static const struct function functions[] = {
    UNARY(exp), UNARY(exp2), UNARY(log), UNARY(log2), UNARY(log10), UNARY(log1p), UNARY(cbrt),
    UNARY(sin), UNARY(cos), UNARY(tan), UNARY(asin), UNARY(acos), UNARY(atan),
    UNARY(sinh), UNARY(cosh), UNARY(tanh), UNARY(asinh), UNARY(acosh), UNARY(atanh),
    BINARY(pow), BINARY(atan2), BINARY(hypot),
    {.name = "expm1", .unary = expm1, .true_unary = mpfr_expm1},
    {.name = "erf", .unary = erf, .true_unary = mpfr_erf},
    {.name = "erfc", .unary = erfc, .true_unary = mpfr_erfc},
    {.name = "tgamma", .unary = tgamma, .true_unary = mpfr_gamma},
    {.name = "lgamma", .unary = log_gamma, .true_unary = true_log_gamma},
};
/* clang-format on */

static bool has_estimate(const struct function *f)
{
    return f->estimate_unary != NULL || f->estimate_binary != NULL;
}

static struct estimate estimate_of(const struct function *f, double x, double y)
{
    return f->unary != NULL ? f->estimate_unary(x) : f->estimate_binary(x, y);
}

/* Returns the share of its bound that the estimate's error takes. */
static double check(const struct function *f, double x, double y)
{
    MPFR_DECL_INIT(a, DBL_MANT_DIG);
    MPFR_DECL_INIT(b, DBL_MANT_DIG);
    MPFR_DECL_INIT(truth, 192);
    mpfr_set_d(a, x, MPFR_RNDN);
    mpfr_set_d(b, y, MPFR_RNDN);
    int direction = f->unary != NULL ? f->true_unary(truth, a, MPFR_RNDZ)
                                     : f->true_binary(truth, a, b, MPFR_RNDZ);
    if (direction != 0 && mpfr_regular_p(truth) && mpfr_min_prec(truth) < mpfr_get_prec(truth)) {
        /* With an odd last bit, an inexact result is never taken for the middle of two doubles. */
        (direction < 0 ? mpfr_nextabove : mpfr_nextbelow)(truth);
    }
    double wanted = mpfr_get_d(truth, MPFR_RNDN);
    double got = f->unary != NULL ? f->unary(x) : f->binary(x, y);
    if (isnan(wanted) ? !isnan(got) : got != wanted || !signbit(got) != !signbit(wanted)) {
        fail_msg("%s(%a, %a) is %a, not %a", f->name, x, y, got, wanted);
    }
    struct estimate e = has_estimate(f) ? estimate_of(f, x, y) : (struct estimate){0};
    if (e.high == 0 || e.error == 0) {
        return 0;
    }
    mpfr_sub_d(truth, truth, e.high, MPFR_RNDN);
    mpfr_sub_d(truth, truth, e.low, MPFR_RNDN);
    return fabs(mpfr_get_d(truth, MPFR_RNDN)) / e.error;
}

/* From -1 to 1. */
static double draw_unit(struct rng *r)
{
    return (double)(int64_t)rng_next(r) * 0x1p-63;
}

enum { KINDS = 10 };

static double draw(struct rng *r, uint64_t kind)
{
    double unit = draw_unit(r), whole = rint(draw_unit(r) * 1100);
    int shift = (int)rng_below(r, 64);
    switch (kind) {
    case 0:
        return unit;
    case 1:
        return unit * 25;
    case 2:
        return unit * 760; /* to beyond the overflow of exp() */
    case 3:
        return ldexp(unit, shift - 28);
    case 4:
        return ldexp(unit, (int)whole);
    case 5:
        return copysign(1, whole) + ldexp(unit, -shift); /* where logarithms lose digits */
    case 6:
        return ldexp(whole, shift / 2) * M_PI_2 + ldexp(unit, -shift); /* and sines */
    case 7:
        return (whole + 0.5) / 256 + ldexp(unit, -shift); /* between the entries of tables */
    case 8:
        return ldexp(1 + ldexp(unit, -shift), (int)whole % 12); /* where the spacing changes */
    default:
        return ldexp(rint(ldexp(unit, shift / 2)), -shift % 3); /* for exact results and ties */
    }
}

static void results_are_nearest_and_bounds_have_room(void **state)
{
    (void)state;
    const char *wish = getenv("SHERD_MATH_SAMPLES");
    long samples = wish != NULL ? strtol(wish, NULL, 10) : 400;
    struct rng r;
    rng_seed(&r, (uint64_t)samples);
    for (const struct function *f = functions; f < functions + COUNT(functions); f++) {
        double worst = 0;
        for (long i = 0; i < KINDS * (has_estimate(f) ? samples : samples / 40); i++) {
            double x = draw(&r, (uint64_t)i % KINDS), y = draw(&r, rng_below(&r, KINDS));
            double share = check(f, x, y);
            if (!(share < 0.5)) {
                fail_msg("the estimate of %s(%a, %a) is off by %g of its bound", f->name, x, y,
                         share);
            }
            worst = fmax(worst, share);
        }
        if (wish != NULL) {
            print_message("%s: at most %.3f of the bound\n", f->name, worst);
        }
    }
}

static void special_arguments(void **state)
{
    (void)state;
    /* 10^23 is very near the middle of two doubles, and the square of 134217727 exactly in it. The
     * quotient of the last two lies between two entries of a table. */
    /* clang-format off */
    const double values[] = {0, DBL_TRUE_MIN, DBL_MIN, 0x1p-300, 0x1p-30, 0x1p-7, 0.5, M_SQRT1_2, 1, 2, 3, 10,
                             20, 23, 171.7, 600, 709.78, 745, 1074, 1075, 134217727, 0x1p32, 0x1p53, 0x1p300,
                             DBL_MAX, INFINITY, NAN, 0x1.fffffffffffffp-10, 0x1.ffffffffp-1};
    /* clang-format on */
    for (const struct function *f = functions; f < functions + COUNT(functions); f++) {
        for (size_t i = 0; i < 2 * COUNT(values); i++) {
            for (size_t k = 0; k < (f->unary != NULL ? 1 : 2 * COUNT(values)); k++) {
                double x = values[i / 2], y = values[k / 2];
                assert_true(check(f, i % 2 == 0 ? x : -x, k % 2 == 0 ? y : -y) < 0.5);
            }
        }
    }
}

/* MPFR takes a hundred times as long. */
static void estimates_decide_ordinary_arguments(void **state)
{
    (void)state;
    struct rng r;
    rng_seed(&r, 1);
    for (const struct function *f = functions; has_estimate(f); f++) {
        int undecided = 0;
        for (int i = 0; i < 10000; i++) {
            double x = fabs(draw_unit(&r)) + (f->unary == acosh), y = draw_unit(&r) * 5;
            undecided += !estimate_decides(estimate_of(f, x, y));
        }
        assert_true(undecided < 30);
    }
}

static void errno_is_as_in_the_c_library(void **state)
{
    (void)state;
    const struct {
        double (*function)(double);
        double x;
        int error;
    } cases[] = {{log, -1, EDOM},       {log, 0, ERANGE},  {exp, 710, ERANGE}, {exp, -800, ERANGE},
                 {sin, INFINITY, EDOM}, {sin, NAN, EINTR}, {erf, 1, EINTR},    {exp, 1, EINTR}};
    for (size_t i = 0; i < COUNT(cases); i++) {
        double (*volatile function)(double) = cases[i].function;
        errno = EINTR;
        (void)function(cases[i].x);
        assert_int_equal(errno, cases[i].error);
    }
}

static void the_host_answers_until_the_switch(void **state)
{
    (void)state;
    double (*hosts)(double);
    void *symbol = dlsym(RTLD_NEXT, "cbrt");
    memcpy((void *)&hosts, (const void *)&symbol, sizeof(symbol));
    math_use_exact(false);
    for (int i = 0; i < 1000; i++) {
        assert_true(cbrt(i) == hosts(i));
    }
    math_use_exact(true);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(results_are_nearest_and_bounds_have_room),
        cmocka_unit_test(special_arguments),
        cmocka_unit_test(estimates_decide_ordinary_arguments),
        cmocka_unit_test(errno_is_as_in_the_c_library),
        cmocka_unit_test(the_host_answers_until_the_switch),
    };
    math_use_exact(true);
    int failures = cmocka_run_group_tests(tests, NULL, NULL);
    mpfr_free_cache();
    return failures;
}
