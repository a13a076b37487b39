/*
 * For LD_PRELOAD: gives PostgreSQL, with its GEOS and PROJ, correctly rounded functions, so that its
 * floats can be compared with sherd's bit for bit. It shares no code with sherd. The C library still
 * decides errno, and every result that is zero, infinite or NaN.
 */
#include <dlfcn.h>
#include <errno.h>
#include <math.h>

#include <mpfr.h>

/* `call` computes `result` from `a` and `b`. A subnormal result must not be rounded twice. */
#define NEAREST(name, x, y, call, ...)                                                             \
    static __typeof__(&name) hosts;                                                                \
    hosts = hosts != NULL ? hosts : dlsym(RTLD_NEXT, #name);                                       \
    double value = hosts(__VA_ARGS__);                                                             \
    if (isfinite(value) && value != 0) {                                                           \
        int error = errno;                                                                         \
        MPFR_DECL_INIT(a, 53);                                                                     \
        MPFR_DECL_INIT(b, 53);                                                                     \
        MPFR_DECL_INIT(normal, 53);                                                                \
        MPFR_DECL_INIT(wide, 256);                                                                 \
        mpfr_ptr result = fabs(value) > 0x1p-1000 ? normal : wide;                                 \
        mpfr_set_d(a, x, MPFR_RNDN);                                                               \
        mpfr_set_d(b, y, MPFR_RNDN);                                                               \
        call;                                                                                      \
        value = mpfr_get_d(result, MPFR_RNDN);                                                     \
        errno = error;                                                                             \
    }                                                                                              \
    return value;

#define UNARY(name)                                                                                \
    double name(double x)                                                                          \
    {                                                                                              \
        NEAREST(name, x, 0, mpfr_##name(result, a, MPFR_RNDN), x)                                  \
    }
#define BINARY(name)                                                                               \
    double name(double x, double y)                                                                \
    {                                                                                              \
        NEAREST(name, x, y, mpfr_##name(result, a, b, MPFR_RNDN), x, y)                            \
    }

/* clang-format off */
UNARY(exp) UNARY(exp2) UNARY(expm1) UNARY(log) UNARY(log2) UNARY(log10) UNARY(log1p) UNARY(cbrt)
UNARY(sin) UNARY(cos) UNARY(tan) UNARY(asin) UNARY(acos) UNARY(atan)
UNARY(sinh) UNARY(cosh) UNARY(tanh) UNARY(asinh) UNARY(acosh) UNARY(atanh) UNARY(erf) UNARY(erfc)
BINARY(pow) BINARY(atan2) BINARY(hypot)

double tgamma(double x)
{
    NEAREST(tgamma, x, 0, mpfr_gamma(result, a, MPFR_RNDN), x)
}
/* clang-format on */

double lgamma(double x)
{
    int sign;
    NEAREST(lgamma, x, 0, mpfr_lgamma(result, &sign, a, MPFR_RNDN), x)
}

void sincos(double x, double *sine, double *cosine)
{
    double (*volatile sin_alone)(double) = sin; /* Else the compiler calls sincos() for the two. */
    *sine = sin_alone(x);
    *cosine = cos(x);
}
