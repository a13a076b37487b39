/* Comparisons of numbers. The functions compare_*() are for qsort() and bsearch(), and sort upwards. */
#ifndef BASE_ORDER_H
#define BASE_ORDER_H

#include <stdint.h>

static inline uint64_t max_u64(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* The earlier of two times, of which 0 means none. */
static inline uint64_t earlier_time(uint64_t a, uint64_t b)
{
    return a == 0 || (b != 0 && b < a) ? b : a;
}

/* -1, 0 or 1, if a is less than, equal to or greater than b. */
static inline int order_u64(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

static inline int compare_u64(const void *a, const void *b)
{
    return order_u64(*(const uint64_t *)a, *(const uint64_t *)b);
}

static inline int compare_u32(const void *a, const void *b)
{
    return order_u64(*(const uint32_t *)a, *(const uint32_t *)b);
}

static inline int compare_int(const void *a, const void *b)
{
    return (*(const int *)a > *(const int *)b) - (*(const int *)a < *(const int *)b);
}

#endif
