/*
 * The stored forms of vector, halfvec and sparsevec.
 *
 *   vector     4 bytes for each element
 *   halfvec    2 bytes for each element
 *   sparsevec  for each element that is not zero, in order of index: place u32 | element, 4 bytes;
 *              then dimensions u32 | 00 00 00 00
 *
 * An element is its IEEE bits in big-endian order, all inverted if it is negative, otherwise with
 * the sign bit set. There is no negative zero. A place is the index from 0, inverted if the element
 * is positive. The bytes thus sort as the values do, so keys, hashes and comparisons treat them as
 * bytea. Shards do not validate values, so every reader accepts any bytes.
 */
#ifndef SQL_VECTOR_VALUE_H
#define SQL_VECTOR_VALUE_H

#include "sql/types.h"

#include <string.h>

enum {
    VECTOR_DIMS_MAX = 16000,
    SPARSE_DIMS_MAX = 1000000000,
    SPARSE_ELEMENTS_MAX = 16000,
    SPARSE_ELEMENT_BYTES = 8,
};

#define FLOAT_SIGN 0x80000000U
#define VECTOR_INLINE static inline __attribute__((always_inline))

VECTOR_INLINE float float_of_bits(uint32_t bits)
{
    float v;
    memcpy(&v, &bits, sizeof(v));
    return v;
}

VECTOR_INLINE uint32_t bits_of_float(float v)
{
    uint32_t bits;
    memcpy(&bits, &v, sizeof(bits));
    return bits;
}

/* It has no branch, so that loops over it can be vectorized. The half is finite. */
VECTOR_INLINE float float_of_half(uint32_t half)
{
    uint32_t shifted = (half & 0x7FFF) << 13;
    uint32_t subnormal = 0U - (uint32_t)(shifted < 1U << 23);
    float biased = float_of_bits(shifted + (112U << 23) + (subnormal & 1U << 23));
    float size = biased - float_of_bits(subnormal & 113U << 23);
    return float_of_bits(bits_of_float(size) | (half & 0x8000) << 16);
}

/* Rounds to the nearest, and ties to even. What is too large becomes an infinity. */
uint16_t half_of_float(float v);

static inline bool half_is_finite(uint32_t half)
{
    return (half & 0x7C00) != 0x7C00;
}

_Static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "elements are read by swapping bytes");

VECTOR_INLINE float stored_float(const uint8_t *p)
{
    uint32_t bits;
    memcpy(&bits, p, sizeof(bits));
    /* The sign is handled before the swap, which vectorizes better. */
    uint32_t inverted = (bits >> 7 & 1) - 1;
    return float_of_bits(__builtin_bswap32(bits ^ (inverted | 0x80)));
}

VECTOR_INLINE float stored_half(const uint8_t *p)
{
    uint16_t swapped;
    memcpy(&swapped, p, sizeof(swapped));
    uint16_t inverted = (uint16_t)((swapped >> 7 & 1) - 1);
    return float_of_half(__builtin_bswap16((uint16_t)(swapped ^ (inverted | 0x80))));
}

static inline int sparse_count(const struct datum *d)
{
    return d->len < SPARSE_ELEMENT_BYTES ? 0 : (int)(d->len / SPARSE_ELEMENT_BYTES) - 1;
}

static inline int32_t sparse_index(const struct datum *d, int i)
{
    uint32_t place = get_u32(d->p + (size_t)i * SPARSE_ELEMENT_BYTES);
    return (int32_t)((place & FLOAT_SIGN) != 0 ? ~place : place);
}

static inline float sparse_element(const struct datum *d, int i)
{
    return stored_float(d->p + (size_t)i * SPARSE_ELEMENT_BYTES + 4);
}

/* A bit string has seven bits in each byte but the last (scalars/bit.c). */
enum { BITS_A_BYTE = 7 };

/* Of a value of the three types, or of a bit string. */
static inline int64_t vector_dims(type_oid type, const struct datum *d)
{
    switch (type) {
    case TYPE_SPARSEVEC:
        return d->len < SPARSE_ELEMENT_BYTES ? 0 : sparse_index(d, sparse_count(d));
    case TYPE_BIT:
        return d->len < 2 ? 0 : ((int64_t)d->len - 2) * BITS_A_BYTE + (d->p[d->len - 1] & 7);
    case TYPE_HALFVEC:
        return d->len / 2;
    default:
        return d->len / 4;
    }
}

/* A value of any of the three types as plain numbers. */
struct elements {
    int64_t dims;
    int n;
    float *v;
    int32_t *index; /* of each element, ascending; NULL if all are there */
};

struct status *elements_create(struct arena *a, int n, bool is_sparse,
                               struct elements *out) STATUS_MUST_CHECK;
struct status *elements_unpack(struct arena *a, type_oid type, const struct datum *d,
                               struct elements *out) STATUS_MUST_CHECK;
/* Refuses what the type cannot hold, with pgvector's errors. typmod may be -1. */
struct status *elements_pack(struct arena *a, type_oid type, int32_t typmod,
                             const struct elements *e, struct datum *out) STATUS_MUST_CHECK;

struct status *vector_check_dims(type_oid type, int64_t dims, int32_t typmod) STATUS_MUST_CHECK;
struct status *vector_check_element(type_oid type, float v) STATUS_MUST_CHECK;
struct status *vector_too_many_elements(void);
struct status *vector_out_of_range(type_oid type, struct slice number);

#endif
