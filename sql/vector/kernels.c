/* See kernels.h. This file is compiled with -O3 in every build, which vectorizes its loops. */
#include "kernels.h"

#include "value.h"

VECTOR_INLINE float term(enum kernel_sum sum, float x, float y)
{
    float difference = x - y;
    return sum == SUM_PRODUCT              ? x * y
           : sum == SUM_SQUARED_DIFFERENCE ? difference * difference
                                           : __builtin_fabsf(difference);
}

VECTOR_INLINE float add_lanes(const float *lanes)
{
    float eight[8];
    for (int i = 0; i < 8; i++) {
        eight[i] = (lanes[i] + lanes[i + 16]) + (lanes[i + 8] + lanes[i + 24]);
    }
    return ((eight[0] + eight[4]) + (eight[2] + eight[6])) +
           ((eight[1] + eight[5]) + (eight[3] + eight[7]));
}

VECTOR_INLINE float stored_at(size_t width, const uint8_t *p, size_t i)
{
    return width == 2 ? stored_half(p + 2 * i) : stored_float(p + 4 * i);
}

VECTOR_INLINE float stored_loop(enum kernel_sum sum, size_t width, const uint8_t *x,
                                const uint8_t *y, size_t n)
{
    float lanes[KERNEL_LANES] = {0};
    size_t i = 0;
    for (; i + KERNEL_LANES <= n; i += KERNEL_LANES) {
        for (size_t k = 0; k < KERNEL_LANES; k++) {
            lanes[k] += term(sum, stored_at(width, x, i + k), stored_at(width, y, i + k));
        }
    }
    for (size_t k = 0; k < n % KERNEL_LANES; k++) {
        lanes[k] += term(sum, stored_at(width, x, i + k), stored_at(width, y, i + k));
    }
    return add_lanes(lanes);
}

/* The switches make `sum` and `width` constants of each loop. */
VECTOR_INLINE float stored_of_width(enum kernel_sum sum, size_t width, const uint8_t *x,
                                    const uint8_t *y, size_t n)
{
    switch (sum) {
    case SUM_SQUARED_DIFFERENCE:
        return stored_loop(SUM_SQUARED_DIFFERENCE, width, x, y, n);
    case SUM_PRODUCT:
        return stored_loop(SUM_PRODUCT, width, x, y, n);
    default:
        return stored_loop(SUM_ABSOLUTE_DIFFERENCE, width, x, y, n);
    }
}

VECTOR_INLINE float coded_pair(enum kernel_sum sum, const uint8_t *floats, const uint8_t *codes,
                               size_t n, size_t i, float low, float step)
{
    float first;
    float second;
    int both = codes[i];
    memcpy(&first, floats + 4 * i, sizeof(first));
    memcpy(&second, floats + 4 * (n + i), sizeof(second));
    return term(sum, first, low + step * (float)(both & 15)) +
           term(sum, second, low + step * (float)(both >> 4));
}

VECTOR_INLINE float coded_loop(enum kernel_sum sum, const uint8_t *floats, const uint8_t *codes,
                               size_t n, float low, float step)
{
    float lanes[KERNEL_LANES] = {0};
    size_t i = 0;
    for (; i + KERNEL_LANES <= n; i += KERNEL_LANES) {
        for (size_t k = 0; k < KERNEL_LANES; k++) {
            lanes[k] += coded_pair(sum, floats, codes, n, i + k, low, step);
        }
    }
    for (size_t k = 0; k < n % KERNEL_LANES; k++) {
        lanes[k] += coded_pair(sum, floats, codes, n, i + k, low, step);
    }
    return add_lanes(lanes);
}

VECTOR_INLINE float coded_any(enum kernel_sum sum, const uint8_t *floats, const uint8_t *codes,
                              size_t n, float low, float step)
{
    switch (sum) {
    case SUM_SQUARED_DIFFERENCE:
        return coded_loop(SUM_SQUARED_DIFFERENCE, floats, codes, n, low, step);
    case SUM_PRODUCT:
        return coded_loop(SUM_PRODUCT, floats, codes, n, low, step);
    default:
        return coded_loop(SUM_ABSOLUTE_DIFFERENCE, floats, codes, n, low, step);
    }
}

/* Four rows share the loads of x. Sums of integers are the same in any order. */
VECTOR_INLINE void products_loop(const int16_t *x, const int16_t *rows, size_t nrows, size_t n,
                                 int32_t *out)
{
    n = n / KERNEL_LANES * KERNEL_LANES;
    size_t r = 0;
    for (; r + 4 <= nrows; r += 4) {
        const int16_t *row = rows + r * n;
        int32_t sums[4] = {0};
        for (size_t i = 0; i < n; i++) {
            sums[0] += x[i] * row[i];
            sums[1] += x[i] * row[n + i];
            sums[2] += x[i] * row[2 * n + i];
            sums[3] += x[i] * row[3 * n + i];
        }
        memcpy(out + r, sums, sizeof(sums));
    }
    for (; r < nrows; r++) {
        int32_t sum = 0;
        for (size_t i = 0; i < n; i++) {
            sum += x[i] * rows[r * n + i];
        }
        out[r] = sum;
    }
}

VECTOR_INLINE void bits_loop(const uint8_t *x, const uint8_t *y, size_t n, uint64_t *out_both,
                             uint64_t *out_either)
{
    const uint64_t payload = 0x7F7F7F7F7F7F7F7FU;
    uint64_t both = 0;
    uint64_t either = 0;
    size_t i = 0;
    for (; i + 8 <= n; i += 8) {
        uint64_t first;
        uint64_t second;
        memcpy(&first, x + i, sizeof(first));
        memcpy(&second, y + i, sizeof(second));
        both += (uint64_t)__builtin_popcountll(first & second & payload);
        either += (uint64_t)__builtin_popcountll((first | second) & payload);
    }
    for (; i < n; i++) {
        both += (uint64_t)__builtin_popcount(x[i] & y[i] & 0x7FU);
        either += (uint64_t)__builtin_popcount((x[i] | y[i]) & 0x7FU);
    }
    *out_both = both;
    *out_either = either;
}

/* NOLINTBEGIN(bugprone-macro-parentheses): `target` is an attribute. */
#define DEFINE_KERNELS(set, target)                                                                \
    target static float set##_stored(enum kernel_sum sum, size_t width, const uint8_t *x,          \
                                     const uint8_t *y, size_t n)                                   \
    {                                                                                              \
        return width == 2 ? stored_of_width(sum, 2, x, y, n) : stored_of_width(sum, 4, x, y, n);   \
    }                                                                                              \
    target static float set##_coded(enum kernel_sum sum, const uint8_t *floats,                    \
                                    const uint8_t *codes, size_t n, float low, float step)         \
    {                                                                                              \
        return coded_any(sum, floats, codes, n, low, step);                                        \
    }                                                                                              \
    target static void set##_products(const int16_t *x, const int16_t *rows, size_t nrows,         \
                                      size_t n, int32_t *out)                                      \
    {                                                                                              \
        products_loop(x, rows, nrows, n, out);                                                     \
    }                                                                                              \
    target static void set##_bits(const uint8_t *x, const uint8_t *y, size_t n,                    \
                                  uint64_t *out_both, uint64_t *out_either)                        \
    {                                                                                              \
        bits_loop(x, y, n, out_both, out_either);                                                  \
    }                                                                                              \
    static const struct vector_kernels set = {#set, set##_stored, set##_coded, set##_products,     \
                                              set##_bits};
/* NOLINTEND(bugprone-macro-parentheses) */

/* SSE2 on x86-64, and NEON on arm64. */
DEFINE_KERNELS(baseline, )

#ifdef __x86_64__
DEFINE_KERNELS(avx2, __attribute__((target("avx2,popcnt"))))
DEFINE_KERNELS(avx512, __attribute__((target("avx512f,avx512bw,avx512vl,popcnt"))))
#endif

const struct vector_kernels *vector_kernels_at(int i)
{
#ifdef __x86_64__
    if (__builtin_cpu_supports("avx512bw") && __builtin_cpu_supports("avx512vl") && i-- == 0) {
        return &avx512;
    }
    if (__builtin_cpu_supports("avx2") && i-- == 0) {
        return &avx2;
    }
#endif
    return i == 0 ? &baseline : NULL;
}
