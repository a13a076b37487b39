/* Packing and unpacking the stored forms of value.h. */
#include "value.h"

#include "base/scoped.h"
#include "types/value.h"

#include <math.h>

uint16_t half_of_float(float v)
{
    uint32_t bits = bits_of_float(v);
    uint32_t sign = bits >> 16 & 0x8000;
    uint32_t size = bits & ~FLOAT_SIGN;
    if (size >= 143U << 23) { /* 65536 and above */
        return (uint16_t)(sign | 0x7C00);
    }
    if (size < 113U << 23) { /* Adding a half rounds to a multiple of 2^-24. */
        return (uint16_t)(sign | (bits_of_float(float_of_bits(size) + 0.5F) - bits_of_float(0.5F)));
    }
    size += 0xFFF + (size >> 13 & 1);
    return (uint16_t)(sign | (size - (112U << 23)) >> 13);
}

static const char *name_of(type_oid type)
{
    return type_find(type)->name;
}

struct status *vector_check_dims(type_oid type, int64_t dims, int32_t typmod)
{
    int most = type == TYPE_SPARSEVEC ? SPARSE_DIMS_MAX : VECTOR_DIMS_MAX;
    if (dims < 1) {
        return status_sql(INVALID, "22000", "%s must have at least 1 dimension", name_of(type));
    }
    if (dims > most) {
        return status_sql(LIMIT, "54000", "%s cannot have more than %d dimensions", name_of(type),
                          most);
    }
    if (typmod != -1 && dims != typmod) {
        return status_sql(INVALID, "22000", "expected %d dimensions, not %d", (int)typmod,
                          (int)dims);
    }
    return NULL;
}

struct status *vector_check_element(type_oid type, float v)
{
    if (isfinite(v)) {
        return NULL;
    }
    return status_sql(INVALID, "22000", "%s not allowed in %s", isnan(v) ? "NaN" : "infinite value",
                      name_of(type));
}

struct status *vector_too_many_elements(void)
{
    return status_sql(LIMIT, "54000", "sparsevec cannot have more than %d non-zero elements",
                      SPARSE_ELEMENTS_MAX);
}

struct status *vector_out_of_range(type_oid type, struct slice number)
{
    return status_sql(INVALID, "22003", "\"%.*s\" is out of range for type %s", (int)number.len,
                      (const char *)number.data, name_of(type));
}

struct status *elements_create(struct arena *a, int n, bool is_sparse, struct elements *out)
{
    TRY(arena_reserve(a, (size_t)n * (sizeof(float) + sizeof(int32_t))));
    *out = (struct elements){.dims = n, .n = n, .v = ARENA_ARRAY(a, float, n + 1)};
    out->index = is_sparse ? ARENA_ARRAY(a, int32_t, n + 1) : NULL;
    return NULL;
}

struct status *elements_unpack(struct arena *a, type_oid type, const struct datum *d,
                               struct elements *out)
{
    bool is_sparse = type == TYPE_SPARSEVEC;
    int n = is_sparse ? sparse_count(d) : (int)vector_dims(type, d);
    TRY(elements_create(a, n, is_sparse, out));
    out->dims = vector_dims(type, d);
    for (int i = 0; i < n; i++) {
        if (is_sparse) {
            out->index[i] = sparse_index(d, i);
            out->v[i] = sparse_element(d, i);
        } else if (type == TYPE_HALFVEC) {
            out->v[i] = stored_half(d->p + (size_t)i * 2);
        } else {
            out->v[i] = stored_float(d->p + (size_t)i * 4);
        }
    }
    return NULL;
}

static void store_float(uint8_t *p, float v)
{
    uint32_t bits = bits_of_float(v);
    set_u32(p, v < 0 ? ~bits : bits | FLOAT_SIGN);
}

static struct status *store_half(uint8_t *p, float v)
{
    uint32_t half = half_of_float(v);
    if (!half_is_finite(half)) {
        SCOPED_BUF(text);
        float4_output((double)v, 0, &text);
        return vector_out_of_range(TYPE_HALFVEC, buf_slice(&text));
    }
    set_u16(p, (uint16_t)(half > 0x8000 ? ~half : half | 0x8000));
    return NULL;
}

static struct status *pack_sparse(struct arena *a, const struct elements *e, struct datum *out)
{
    size_t count = 0;
    for (int i = 0; i < e->n; i++) {
        count += e->v[i] != 0;
    }
    if (count > SPARSE_ELEMENTS_MAX) {
        return vector_too_many_elements();
    }
    size_t size = (count + 1) * SPARSE_ELEMENT_BYTES;
    TRY(arena_reserve(a, size));
    uint8_t *p = arena_zalloc(a, size);
    *out = datum_bytes(slice_make(p, size));
    for (int i = 0; i < e->n; i++) {
        uint32_t index = (uint32_t)(e->index != NULL ? e->index[i] : i);
        if (e->v[i] != 0) {
            set_u32(p, e->v[i] < 0 ? index : ~index);
            store_float(p + 4, e->v[i]);
            p += SPARSE_ELEMENT_BYTES;
        }
    }
    set_u32(p, (uint32_t)e->dims);
    return NULL;
}

static struct status *pack_dense(struct arena *a, type_oid type, const struct elements *e,
                                 struct datum *out)
{
    size_t size = (size_t)e->dims * (type == TYPE_HALFVEC ? 2 : 4);
    TRY(arena_reserve(a, size));
    uint8_t *p = arena_alloc(a, size);
    *out = datum_bytes(slice_make(p, size));
    int next = 0;
    for (int i = 0; i < e->dims; i++) {
        bool is_given = next < e->n && (e->index == NULL || e->index[next] == i);
        float v = is_given ? e->v[next++] : 0;
        if (type == TYPE_HALFVEC) {
            TRY(store_half(p + (size_t)i * 2, v));
        } else {
            store_float(p + (size_t)i * 4, v);
        }
    }
    return NULL;
}

struct status *elements_pack(struct arena *a, type_oid type, int32_t typmod,
                             const struct elements *e, struct datum *out)
{
    TRY(vector_check_dims(type, e->dims, typmod));
    for (int i = 0; i < e->n; i++) {
        if (!isfinite(e->v[i])) {
            return vector_check_element(type, e->v[i]);
        }
    }
    return type == TYPE_SPARSEVEC ? pack_sparse(a, e, out) : pack_dense(a, type, e, out);
}
