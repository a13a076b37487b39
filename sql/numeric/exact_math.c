/*
 * See sql/numeric/exact_math.h. These definitions come before those of the C library, also for the libraries
 * that the program loads. A function first tries its estimate (estimates.h), and asks MPFR if that does
 * not decide the result.
 */
#include "sql/numeric/exact_math.h"

#include "base/check.h"
#include "estimates.h"

#include <dlfcn.h>
#include <errno.h>
#include <float.h>
#include <math.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

#include <mpfr.h>

#define EXPORTED __attribute__((visibility("default"), used))

static atomic_bool is_exact_now;

void math_use_exact(bool is_exact)
{
    if (is_exact) {
        estimates_prepare();
    }
    if (math_is_exact() != is_exact) { /* All loops read this cache line. */
        atomic_store(&is_exact_now, is_exact);
    }
}

bool math_is_exact(void)
{
    return atomic_load_explicit(&is_exact_now, memory_order_acquire);
}

/* ---- the host's functions ---- */

/* F(name, its estimate, MPFR's function) */
#define UNARY_FUNCTIONS(F)                                                                         \
    F(exp, estimate_exp, mpfr_exp)                                                                 \
    F(exp2, estimate_exp2, mpfr_exp2)                                                              \
    F(log, estimate_log, mpfr_log)                                                                 \
    F(log2, estimate_log2, mpfr_log2)                                                              \
    F(log10, estimate_log10, mpfr_log10)                                                           \
    F(log1p, estimate_log1p, mpfr_log1p)                                                           \
    F(cbrt, estimate_cbrt, mpfr_cbrt)                                                              \
    F(sin, estimate_sin, mpfr_sin)                                                                 \
    F(cos, estimate_cos, mpfr_cos)                                                                 \
    F(tan, estimate_tan, mpfr_tan)                                                                 \
    F(asin, estimate_asin, mpfr_asin)                                                              \
    F(acos, estimate_acos, mpfr_acos)                                                              \
    F(atan, estimate_atan, mpfr_atan)                                                              \
    F(sinh, estimate_sinh, mpfr_sinh)                                                              \
    F(cosh, estimate_cosh, mpfr_cosh)                                                              \
    F(tanh, estimate_tanh, mpfr_tanh)                                                              \
    F(asinh, estimate_asinh, mpfr_asinh)                                                           \
    F(acosh, estimate_acosh, mpfr_acosh)                                                           \
    F(atanh, estimate_atanh, mpfr_atanh)                                                           \
    F(expm1, no_estimate, mpfr_expm1)                                                              \
    F(erf, no_estimate, mpfr_erf)                                                                  \
    F(erfc, no_estimate, mpfr_erfc)                                                                \
    F(tgamma, no_estimate, mpfr_gamma)
#define BINARY_FUNCTIONS(F)                                                                        \
    F(pow, estimate_pow, mpfr_pow)                                                                 \
    F(atan2, estimate_atan2, mpfr_atan2)                                                           \
    F(hypot, estimate_hypot, mpfr_hypot)

typedef void (*any_function)(void);

/* NOLINTNEXTLINE(bugprone-macro-parentheses): it declares a field. */
#define HOST_FIELD(name, estimate, precise) _Atomic(any_function) name;
static struct {
    UNARY_FUNCTIONS(HOST_FIELD)
    BINARY_FUNCTIONS(HOST_FIELD)
    _Atomic(any_function) sincos, lgamma_r;
} host;

/* A constructor would be too late for those of the shared libraries. */
static any_function host_function(_Atomic(any_function) *known, const char *name)
{
    any_function function = atomic_load_explicit(known, memory_order_relaxed);
    if (function == NULL) {
        void *symbol = dlsym(RTLD_NEXT, name);
        ASSERT(symbol != NULL);
        memcpy((void *)&function, (const void *)&symbol, sizeof(symbol));
        atomic_store_explicit(known, function, memory_order_relaxed);
    }
    return function;
}

#define HOST(name) ((typeof(&(name)))host_function(&host.name, #name))

/* ---- MPFR ---- */

/* MPFR keeps constants such as pi for each thread, in memory from malloc(). No fiber waits inside it. */
static pthread_once_t cache_once = PTHREAD_ONCE_INIT;
static pthread_key_t cache_key;

static void free_cache(void *unused)
{
    (void)unused;
    mpfr_free_cache2(MPFR_FREE_LOCAL_CACHE);
}

static void create_cache_key(void)
{
    int error = pthread_key_create(&cache_key, free_cache);
    ASSERT(error == 0);
}

/* What a call must put back. */
struct call {
    int error_number;
    mpfr_exp_t least, greatest;
};

/* Gives this thread's numbers the exponents of a double. */
static struct call begin_call(void)
{
    struct call call = {errno, mpfr_get_emin(), mpfr_get_emax()};
    pthread_once(&cache_once, create_cache_key);
    int error = pthread_setspecific(cache_key, &cache_key);
    ASSERT(error == 0);
    mpfr_set_emin(DBL_MIN_EXP - DBL_MANT_DIG + 1);
    mpfr_set_emax(DBL_MAX_EXP);
    mpfr_clear_flags();
    return call;
}

/* `direction` is what MPFR's function has returned. With it, a subnormal result is rounded only once.
 * Sets errno as the C library does. */
static double end_call(struct call call, mpfr_t result, int direction, bool has_nan_argument)
{
    mpfr_subnormalize(result, direction, MPFR_RNDN);
    double value = mpfr_nan_p(result) ? NAN : mpfr_get_d(result, MPFR_RNDN);
    bool is_out_of_range = mpfr_overflow_p() || mpfr_divby0_p() || (value == 0 && direction != 0);
    mpfr_set_emin(call.least);
    mpfr_set_emax(call.greatest);
    errno = isnan(value) && !has_nan_argument ? EDOM : is_out_of_range ? ERANGE : call.error_number;
    return value;
}

static double precise_unary(int (*function)(mpfr_ptr, mpfr_srcptr, mpfr_rnd_t), double x)
{
    struct call call = begin_call();
    MPFR_DECL_INIT(a, DBL_MANT_DIG);
    MPFR_DECL_INIT(result, DBL_MANT_DIG);
    mpfr_set_d(a, x, MPFR_RNDN);
    return end_call(call, result, function(result, a, MPFR_RNDN), isnan(x));
}

static double precise_binary(int (*function)(mpfr_ptr, mpfr_srcptr, mpfr_srcptr, mpfr_rnd_t),
                             double x, double y)
{
    struct call call = begin_call();
    MPFR_DECL_INIT(a, DBL_MANT_DIG);
    MPFR_DECL_INIT(b, DBL_MANT_DIG);
    MPFR_DECL_INIT(result, DBL_MANT_DIG);
    mpfr_set_d(a, x, MPFR_RNDN);
    mpfr_set_d(b, y, MPFR_RNDN);
    return end_call(call, result, function(result, a, b, MPFR_RNDN), isnan(x) || isnan(y));
}

/* ---- the functions ---- */

static struct estimate no_estimate(double x)
{
    (void)x;
    return (struct estimate){.error = 1};
}

#define DEFINE_UNARY(name, estimator, precise)                                                     \
    EXPORTED double name(double x)                                                                 \
    {                                                                                              \
        if (!math_is_exact()) {                                                                    \
            return HOST(name)(x);                                                                  \
        }                                                                                          \
        struct estimate e = estimator(x);                                                          \
        return estimate_decides(e) ? e.high : precise_unary(precise, x);                           \
    }
UNARY_FUNCTIONS(DEFINE_UNARY)

#define DEFINE_BINARY(name, estimator, precise)                                                    \
    EXPORTED double name(double x, double y)                                                       \
    {                                                                                              \
        if (!math_is_exact()) {                                                                    \
            return HOST(name)(x, y);                                                               \
        }                                                                                          \
        struct estimate e = estimator(x, y);                                                       \
        return estimate_decides(e) ? e.high : precise_binary(precise, x, y);                       \
    }
BINARY_FUNCTIONS(DEFINE_BINARY)

/* Compilers merge sin() and cos() into this. -fno-builtin keeps them from doing so here. */
EXPORTED void sincos(double x, double *sinx, double *cosx)
{
    if (!math_is_exact()) {
        HOST(sincos)(x, sinx, cosx);
        return;
    }
    *sinx = sin(x);
    *cosx = cos(x);
}

EXPORTED double lgamma_r(double x, int *signgamp)
{
    if (!math_is_exact()) {
        return HOST(lgamma_r)(x, signgamp);
    }
    struct call call = begin_call();
    MPFR_DECL_INIT(a, DBL_MANT_DIG);
    MPFR_DECL_INIT(result, DBL_MANT_DIG);
    mpfr_set_d(a, x, MPFR_RNDN);
    return end_call(call, result, mpfr_lgamma(result, signgamp, a, MPFR_RNDN), isnan(x));
}
