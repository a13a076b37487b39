/*
 * The functions of glibc 2.35 and 2.36 that the tarball's files call, for systems with 2.34.
 *
 * scripts/glibc.py makes those files load this library. In the programs it comes before the C
 * library, so each function whose implementation matters calls the C library's if there is one.
 */
#include <dlfcn.h>
#include <errno.h>
#include <link.h>
#include <math.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#define EXPORTED __attribute__((visibility("default")))

static double (*system_hypot)(double, double);
static int (*system_find_object)(void *, struct dl_find_object *);

static void find_function(const char *name, void *out)
{
    void *function = dlvsym(RTLD_NEXT, name, "GLIBC_2.35");
    memcpy(out, (const void *)&function, sizeof(function));
}

__attribute__((constructor)) static void find_functions(void)
{
    find_function("hypot", (void *)&system_hypot);
    find_function("_dl_find_object", (void *)&system_find_object);
    (void)dlerror(); /* The application must not find our failure there. */
}

/* ---- random numbers: as in glibc, all come from the kernel, and a failure ends the process ---- */

EXPORTED void arc4random_buf(void *buf, size_t size)
{
    for (size_t done = 0; done < size;) {
        ssize_t n = getrandom((char *)buf + done, size - done, 0);
        if (n < 0 && errno != EINTR) {
            abort();
        }
        done += n > 0 ? (size_t)n : 0;
    }
}

EXPORTED uint32_t arc4random(void)
{
    uint32_t value;
    arc4random_buf(&value, sizeof(value));
    return value;
}

EXPORTED uint32_t arc4random_uniform(uint32_t upper_bound)
{
    if (upper_bound < 2) {
        return 0;
    }
    /* Without the values below this, all remainders are equally likely. */
    uint32_t surplus = -upper_bound % upper_bound;
    uint32_t value = arc4random();
    while (value < surplus) {
        value = arc4random();
    }
    return value % upper_bound;
}

/* ---- hypot ---- */

/* The server has its own hypot(), and calls this one only until the upgrade of a cluster of 1.0.0-rc.1
 * is finished (sql/numeric/exact_math.h). Until then it must give that release's results, which indexes have.
 * One result in eight of glibc 2.34 differs from that of 2.35 in the last bit. So this has the method of
 * 2.35, which is Borges's: the square root is corrected by one Newton step, with h² - a² - b² as the
 * residual. Where the system has the newer function, that is called even if it gives other bits, as
 * Red Hat's 2.39 does. */
EXPORTED double hypot(double x, double y)
{
    if (system_hypot != NULL) {
        return system_hypot(x, y);
    }
    if (isinf(x) || isinf(y)) {
        return INFINITY;
    }
    double a = fmax(fabs(x), fabs(y)), b = fmin(fabs(x), fabs(y));
    if (isnan(x) || isnan(y) || b * 0x1p54 <= a) {
        return fabs(x) + fabs(y);
    }
    int exponent = ilogb(a); /* Scaling by a power of two is exact, and avoids overflows. */
    a = ldexp(a, -exponent);
    b = ldexp(b, -exponent);
    double h = sqrt(a * a + b * b), residual;
    if (h <= 2 * b) {
        double d = h - b;
        residual = a * (2 * d - a) + (d - 2 * (a - b)) * d;
    } else {
        double d = h - a;
        residual = 2 * d * (a - 2 * b) + ((4 * d - b) * b + d * d);
    }
    return ldexp(h - residual / (2 * h), exponent);
}

/* ---- unwinding, for C++ exceptions and backtrace() ---- */

struct unwind_search {
    uintptr_t address;
    uintptr_t table; /* of the object that has the address; 0 if it has none */
};

static int search_object(struct dl_phdr_info *object, size_t size, void *arg)
{
    (void)size;
    struct unwind_search *search = arg;
    int has_address = 0;
    search->table = 0;
    for (int i = 0; i < object->dlpi_phnum; i++) {
        const ElfW(Phdr) *segment = &object->dlpi_phdr[i];
        uintptr_t start = object->dlpi_addr + segment->p_vaddr;
        if (segment->p_type == PT_LOAD && search->address - start < segment->p_memsz) {
            has_address = 1;
        } else if (segment->p_type == PT_GNU_EH_FRAME) {
            search->table = start;
        }
    }
    return has_address;
}

/* Fills only the field that libgcc reads. The system's own takes no lock, which is better in a
 * signal handler. */
EXPORTED int _dl_find_object(void *address, struct dl_find_object *result)
{
    if (system_find_object != NULL) {
        return system_find_object(address, result);
    }
    struct unwind_search search = {.address = (uintptr_t)address};
    if (dl_iterate_phdr(search_object, &search) == 0) {
        return -1;
    }
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): the loader gives addresses as numbers. */
    *result = (struct dl_find_object){.dlfo_eh_frame = (void *)search.table};
    return 0;
}
