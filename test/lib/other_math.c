/* For LD_PRELOAD: the mathematical functions have other last bits, as in another C library. */
#include <dlfcn.h>
#include <math.h>
#include <spawn.h>
#include <unistd.h>

static double moved(double x)
{
    return x == rint(x) ? x : nextafter(x, INFINITY);
}

#define HOSTS(name) ((__typeof__(&(name)))dlsym(RTLD_NEXT, #name))
#define UNARY(name)                                                                                \
    double name(double x)                                                                          \
    {                                                                                              \
        return moved(HOSTS(name)(x));                                                              \
    }
#define BINARY(name)                                                                               \
    double name(double x, double y)                                                                \
    {                                                                                              \
        return moved(HOSTS(name)(x, y));                                                           \
    }

/* clang-format off */
UNARY(exp) UNARY(exp2) UNARY(expm1) UNARY(log) UNARY(log2) UNARY(log10) UNARY(log1p) UNARY(cbrt)
UNARY(sin) UNARY(cos) UNARY(tan) UNARY(asin) UNARY(acos) UNARY(atan)
UNARY(sinh) UNARY(cosh) UNARY(tanh) UNARY(asinh) UNARY(acosh) UNARY(atanh)
UNARY(erf) UNARY(erfc) UNARY(tgamma) BINARY(pow) BINARY(atan2) BINARY(hypot)

double lgamma_r(double x, int *sign)
{
    return moved(HOSTS(lgamma_r)(x, sign));
}
/* clang-format on */

void sincos(double x, double *sine, double *cosine)
{
    HOSTS(sincos)(x, sine, cosine);
    *sine = moved(*sine);
    *cosine = moved(*cosine);
}

/* The server gives its spatial workers an environment of their own, which would lack this library. */
int posix_spawn(pid_t *pid, const char *path, const posix_spawn_file_actions_t *files,
                const posix_spawnattr_t *attributes, char *const arguments[],
                char *const environment[])
{
    (void)environment;
    return HOSTS(posix_spawn)(pid, path, files, attributes, arguments, environ);
}
