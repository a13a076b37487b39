/*
 * The loops over the elements of vectors. Each is written once, in plain C, and compiled for every
 * instruction set. Element i is added to partial sum i % 32, and those are added in a fixed order,
 * without fused multiplications. So all processors give the same bits.
 */
#ifndef SQL_VECTOR_KERNELS_H
#define SQL_VECTOR_KERNELS_H

#include <stddef.h>
#include <stdint.h>

enum { KERNEL_LANES = 32 };

/* What is summed for each pair of elements. */
enum kernel_sum {
    SUM_SQUARED_DIFFERENCE,
    SUM_PRODUCT,
    SUM_ABSOLUTE_DIFFERENCE,
};

struct vector_kernels {
    const char *name;
    /* Over n stored elements of `width` bytes: 4 for a vector, 2 for a halfvec. */
    float (*stored)(enum kernel_sum sum, size_t width, const uint8_t *x, const uint8_t *y,
                    size_t n);
    /* Over 2 * n floats in memory order and as many 4-bit codes, each of which stands for
     * low + step * code. Byte i has code i in its lower half, and code n + i in its upper half. */
    float (*coded)(enum kernel_sum sum, const uint8_t *floats, const uint8_t *codes, size_t n,
                   float low, float step);
    /* The inner products of x with so many rows that follow each other. n is a multiple of
     * KERNEL_LANES, and the caller rules out an overflow. */
    void (*products)(const int16_t *x, const int16_t *rows, size_t nrows, size_t n, int32_t *out);
    /* Counts the bits that are set in both of n bytes of bit strings, and those in either. */
    void (*bits)(const uint8_t *x, const uint8_t *y, size_t n, uint64_t *out_both,
                 uint64_t *out_either);
};

/* Those that this processor can run, the fastest first; NULL behind the last. */
const struct vector_kernels *vector_kernels_at(int i);

static inline const struct vector_kernels *vector_kernels(void)
{
    return vector_kernels_at(0);
}

#endif
