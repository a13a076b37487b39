/*
 * The fast first step of the correctly rounded functions (exact_math.c). Each function here computes
 * about 66 bits of its result, and a bound on their error. Nearly always, all numbers within that bound
 * round to the same double, which is then the correct result.
 *
 * For arguments that it does not handle, a function returns an estimate that decides nothing.
 */
#ifndef SQL_NUMERIC_ESTIMATES_H
#define SQL_NUMERIC_ESTIMATES_H

/* The true value differs from high + low by at most `error`. `high` is that sum, rounded. */
struct estimate {
    double high, low, error;
};

/* Whether `high` is the correctly rounded result. */
static inline bool estimate_decides(struct estimate e)
{
    return e.high + (e.low + e.error) == e.high && e.high + (e.low - e.error) == e.high;
}

/* Computes the tables. Call it before the functions below. Further calls do nothing. */
void estimates_prepare(void);

struct estimate estimate_exp(double x);
struct estimate estimate_exp2(double x);
struct estimate estimate_log(double x);
struct estimate estimate_log2(double x);
struct estimate estimate_log10(double x);
struct estimate estimate_log1p(double x);
struct estimate estimate_pow(double x, double y);
struct estimate estimate_cbrt(double x);
struct estimate estimate_hypot(double x, double y);

struct estimate estimate_sin(double x);
struct estimate estimate_cos(double x);
struct estimate estimate_tan(double x);
struct estimate estimate_asin(double x);
struct estimate estimate_acos(double x);
struct estimate estimate_atan(double x);
struct estimate estimate_atan2(double y, double x);

struct estimate estimate_sinh(double x);
struct estimate estimate_cosh(double x);
struct estimate estimate_tanh(double x);
struct estimate estimate_asinh(double x);
struct estimate estimate_acosh(double x);
struct estimate estimate_atanh(double x);

#endif
