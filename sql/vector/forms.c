/*
 * The text and binary forms of the vector types, which are pgvector's.
 *
 *   [1,2,3]      dimensions i16 | 0 i16 | a float4, or a half, for each
 *   {1:1,3:2}/5  dimensions i32 | count i32 | 0 i32 | indexes from 0, i32 each | a float4 for each
 */
#include "../scalars/forms.h"
#include "value.h"

#include "base/scoped.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>

/* ---- text ---- */

struct vector_parser {
    type_oid type;
    const char *text; /* ends with a NUL */
    const char *at;
};

static struct status *bad_syntax(const struct vector_parser *p)
{
    return status_sql(INVALID, "22P02", "invalid input syntax for type %s: \"%s\"",
                      type_find(p->type)->name, p->text);
}

static char peek(struct vector_parser *p)
{
    while (is_blank((uint8_t)*p->at)) {
        p->at++;
    }
    return *p->at;
}

static bool take(struct vector_parser *p, char c)
{
    if (peek(p) != c) {
        return false;
    }
    p->at++;
    return true;
}

static struct status *parse_element(struct vector_parser *p, float *out)
{
    char *end;
    peek(p);
    errno = 0;
    float v = strtof(p->at, &end);
    if (end == p->at) {
        return bad_syntax(p);
    }
    bool is_too_large = (errno == ERANGE && isinf(v)) || (p->type == TYPE_HALFVEC && isfinite(v) &&
                                                          !half_is_finite(half_of_float(v)));
    if (is_too_large || (p->type == TYPE_SPARSEVEC && errno == ERANGE && v == 0)) {
        return vector_out_of_range(p->type, slice_make(p->at, (size_t)(end - p->at)));
    }
    p->at = end;
    *out = v;
    return vector_check_element(p->type, v);
}

/* A number beyond the range of an int4 becomes the nearest within it. */
static struct status *parse_integer(struct vector_parser *p, int32_t *out)
{
    char *end;
    long long v = strtoll(p->at, &end, 10);
    if (end == p->at) {
        return bad_syntax(p);
    }
    p->at = end;
    *out = (int32_t)(v > INT32_MAX ? INT32_MAX : v < -INT32_MAX ? -INT32_MAX : v);
    return NULL;
}

/* One more than the commas, but no more than is needed to tell that it is too many. */
static int count_items(struct slice s)
{
    int n = 1;
    for (size_t i = 0; i < s.len && n <= VECTOR_DIMS_MAX; i++) {
        n += s.data[i] == ',';
    }
    return n;
}

static struct status *parser_begin(struct arena *a, type_oid type, struct slice s,
                                   struct vector_parser *p)
{
    char opening = type == TYPE_SPARSEVEC ? '{' : '[';
    TRY(utf8_check(s));
    TRY(arena_reserve(a, s.len));
    p->type = type;
    p->at = p->text = arena_strndup(a, s.data, s.len);
    if (!take(p, opening)) {
        return status_detail(bad_syntax(p), "Vector contents must start with \"%c\".", opening);
    }
    return NULL;
}

FORM_READ(dense_input)
{
    SCOPED_ARENA(scratch);
    struct vector_parser p;
    struct elements e;
    TRY(parser_begin(scratch, t->oid, s, &p));
    if (peek(&p) == ']') {
        return vector_check_dims(t->oid, 0, -1);
    }
    TRY(elements_create(scratch, count_items(s), false, &e));
    e.n = 0;
    do {
        if (e.n == VECTOR_DIMS_MAX) {
            return vector_check_dims(t->oid, e.n + 1, -1);
        }
        TRY(parse_element(&p, &e.v[e.n++]));
    } while (take(&p, ','));
    if (!take(&p, ']')) {
        return bad_syntax(&p);
    }
    if (peek(&p) != '\0') {
        return status_detail(bad_syntax(&p), "Junk after closing right brace.");
    }
    e.dims = e.n;
    return elements_pack(a, t->oid, typmod, &e, out);
}

struct sparse_item {
    int32_t index;
    float v;
};

static int compare_items(const void *x, const void *y)
{
    int32_t first = ((const struct sparse_item *)x)->index;
    int32_t second = ((const struct sparse_item *)y)->index;
    return (first > second) - (first < second);
}

static struct status *check_index(const struct elements *e, int i)
{
    if (e->index[i] < 0 || e->index[i] >= e->dims) {
        return status_sql(INVALID, "22000", "sparsevec index out of bounds");
    }
    if (i > 0 && e->index[i] <= e->index[i - 1]) {
        return status_sql(INVALID, "22000", "sparsevec indices must %s",
                          e->index[i] < e->index[i - 1] ? "be in ascending order"
                                                        : "not contain duplicates");
    }
    return NULL;
}

/* Up to and including the closing brace. Zeros are left out. */
static struct status *parse_items(struct vector_parser *p, struct sparse_item *items, int *out_n)
{
    *out_n = 0;
    if (take(p, '}')) {
        return NULL;
    }
    do {
        struct sparse_item item = {0};
        TRY(parse_integer(p, &item.index));
        if (!take(p, ':')) {
            return bad_syntax(p);
        }
        TRY(parse_element(p, &item.v));
        item.index--;
        if (item.v != 0) {
            items[(*out_n)++] = item;
        }
    } while (take(p, ','));
    return take(p, '}') ? NULL : bad_syntax(p);
}

FORM_READ(sparse_input)
{
    SCOPED_ARENA(scratch);
    struct vector_parser p;
    struct elements e;
    int n = count_items(s);
    int32_t dims = 0;
    if (n > SPARSE_ELEMENTS_MAX) {
        return vector_too_many_elements();
    }
    struct sparse_item *items = ARENA_ARRAY(scratch, struct sparse_item, n);
    TRY(parser_begin(scratch, t->oid, s, &p));
    TRY(parse_items(&p, items, &n));
    if (!take(&p, '/')) {
        return status_detail(bad_syntax(&p), "Unexpected end of input.");
    }
    TRY(parse_integer(&p, &dims));
    if (peek(&p) != '\0') {
        return status_detail(bad_syntax(&p), "Junk after closing.");
    }
    TRY(vector_check_dims(t->oid, dims, typmod));
    qsort(items, (size_t)n, sizeof(*items), compare_items);
    TRY(elements_create(scratch, n, true, &e));
    e.dims = dims;
    for (int i = 0; i < n; i++) {
        e.index[i] = items[i].index;
        e.v[i] = items[i].v;
        TRY(check_index(&e, i));
    }
    return elements_pack(a, t->oid, typmod, &e, out);
}

static float dense_element(type_oid type, const struct datum *d, int64_t i)
{
    return type == TYPE_HALFVEC ? stored_half(d->p + i * 2) : stored_float(d->p + i * 4);
}

FORM_WRITE(dense_output)
{
    buf_put_u8(out, '[');
    for (int64_t i = 0, n = vector_dims(t->oid, d); i < n; i++) {
        if (i > 0) {
            buf_put_u8(out, ',');
        }
        float4_output((double)dense_element(t->oid, d, i), 0, out);
    }
    buf_put_u8(out, ']');
}

FORM_WRITE(sparse_output)
{
    buf_put_u8(out, '{');
    for (int i = 0; i < sparse_count(d); i++) {
        if (i > 0) {
            buf_put_u8(out, ',');
        }
        int_output((int64_t)sparse_index(d, i) + 1, out);
        buf_put_u8(out, ':');
        float4_output((double)sparse_element(d, i), 0, out);
    }
    buf_put_slice(out, slice_str("}/"));
    int_output(vector_dims(t->oid, d), out);
}

/* ---- binary ---- */

static struct status *check_unused(int unused)
{
    if (unused != 0) {
        return status_sql(INVALID, "22000", "expected unused to be 0, not %d", unused);
    }
    return NULL;
}

static struct status *too_short(void)
{
    return status_sql(INVALID, "08P01", "insufficient data left in message");
}

static struct status *check_rest(const struct type_info *t, const struct reader *r, size_t size)
{
    if (reader_left(r) < size) {
        return too_short();
    }
    return reader_left(r) > size ? form_bad_size(t) : NULL;
}

static float read_half(struct reader *r)
{
    uint32_t half = read_u16(r);
    if (half_is_finite(half)) {
        return float_of_half(half);
    }
    return (half & 0x3FF) != 0 ? NAN : INFINITY;
}

FORM_READ(dense_recv)
{
    SCOPED_ARENA(scratch);
    struct reader r;
    struct elements e;
    bool is_half = t->oid == TYPE_HALFVEC;
    reader_init(&r, s);
    int dims = (int16_t)read_u16(&r);
    int unused = (int16_t)read_u16(&r);
    if (!reader_ok(&r)) {
        return too_short();
    }
    TRY(vector_check_dims(t->oid, dims, typmod));
    TRY(check_unused(unused));
    TRY(check_rest(t, &r, (size_t)dims * (is_half ? 2 : 4)));
    TRY(elements_create(scratch, dims, false, &e));
    for (int i = 0; i < dims; i++) {
        e.v[i] = is_half ? read_half(&r) : float_of_bits(read_u32(&r));
    }
    return elements_pack(a, t->oid, typmod, &e, out);
}

static struct status *check_count(int32_t count, int32_t dims)
{
    if (count < 0) {
        return status_sql(INVALID, "22000", "sparsevec cannot have negative number of elements");
    }
    if (count > SPARSE_ELEMENTS_MAX) {
        return vector_too_many_elements();
    }
    if (count > dims) {
        return status_sql(LIMIT, "54000", "sparsevec cannot have more elements than dimensions");
    }
    return NULL;
}

FORM_READ(sparse_recv)
{
    SCOPED_ARENA(scratch);
    struct reader r;
    struct elements e;
    reader_init(&r, s);
    int32_t dims = (int32_t)read_u32(&r);
    int32_t count = (int32_t)read_u32(&r);
    int32_t unused = (int32_t)read_u32(&r);
    if (!reader_ok(&r)) {
        return too_short();
    }
    TRY(vector_check_dims(t->oid, dims, typmod));
    TRY(check_count(count, dims));
    TRY(check_unused(unused));
    TRY(check_rest(t, &r, (size_t)count * SPARSE_ELEMENT_BYTES));
    TRY(elements_create(scratch, count, true, &e));
    e.dims = dims;
    for (int i = 0; i < count; i++) {
        e.index[i] = (int32_t)read_u32(&r);
        TRY(check_index(&e, i));
    }
    for (int i = 0; i < count; i++) {
        e.v[i] = float_of_bits(read_u32(&r));
        if (e.v[i] == 0) {
            return status_sql(INVALID, "22000",
                              "binary representation of sparsevec cannot contain zero values");
        }
    }
    return elements_pack(a, t->oid, typmod, &e, out);
}

FORM_WRITE(dense_send)
{
    int64_t dims = vector_dims(t->oid, d);
    buf_put_u16(out, (uint16_t)dims);
    buf_put_u16(out, 0);
    for (int64_t i = 0; i < dims; i++) {
        float v = dense_element(t->oid, d, i);
        if (t->oid == TYPE_HALFVEC) {
            buf_put_u16(out, half_of_float(v));
        } else {
            buf_put_u32(out, bits_of_float(v));
        }
    }
}

FORM_WRITE(sparse_send)
{
    int count = sparse_count(d);
    buf_put_u32(out, (uint32_t)vector_dims(t->oid, d));
    buf_put_u32(out, (uint32_t)count);
    buf_put_u32(out, 0);
    for (int i = 0; i < count; i++) {
        buf_put_u32(out, (uint32_t)sparse_index(d, i));
    }
    for (int i = 0; i < count; i++) {
        buf_put_u32(out, bits_of_float(sparse_element(d, i)));
    }
}

/* ---- the number of dimensions ---- */

static struct status *dims_typmod(const struct type_info *t, const int32_t *mods, int count,
                                  int32_t *out)
{
    int most = t->oid == TYPE_SPARSEVEC ? SPARSE_DIMS_MAX : VECTOR_DIMS_MAX;
    if (count != 1) {
        return status_new(INVALID, "invalid type modifier");
    }
    if (mods[0] < 1) {
        return status_new(INVALID, "dimensions for type %s must be at least 1", t->name);
    }
    if (mods[0] > most) {
        return status_new(INVALID, "dimensions for type %s cannot exceed %d", t->name, most);
    }
    *out = mods[0];
    return NULL;
}

static const char *show_dims(struct arena *a, const struct type_info *t, int32_t typmod,
                             const char *suffix)
{
    return typmod > 0 ? arena_printf(a, "%s(%d)%s", t->sql_name, (int)typmod, suffix) : NULL;
}

const struct type_ops type_ops_dense_vector = {.input = dense_input,
                                               .output = dense_output,
                                               .recv = dense_recv,
                                               .send = dense_send,
                                               .typmod = dims_typmod,
                                               .show_typmod = show_dims};
const struct type_ops type_ops_sparse_vector = {.input = sparse_input,
                                                .output = sparse_output,
                                                .recv = sparse_recv,
                                                .send = sparse_send,
                                                .typmod = dims_typmod,
                                                .show_typmod = show_dims};
