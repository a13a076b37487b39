/* cube: its bytes, its order and its text form. The domain earth shares them. */
#include "cube.h"

#include "../search/text_search.h"
#include "types/type_ops.h"
#include "types/value.h"

#include <math.h>
#include <xxhash.h>

#define POINT_BIT 0x80000000U
#define FLOAT_SIGN (UINT64_C(1) << 63)

/* ---- bytes ---- */

bool cube_check(struct slice bytes)
{
    if (bytes.len < 4) {
        return false;
    }
    uint32_t header = get_u32(bytes.data);
    size_t dims = header & ~POINT_BIT;
    return dims <= CUBE_DIMS_MAX && bytes.len == 4 + dims * ((header & POINT_BIT) != 0 ? 8 : 16);
}

static double get_float(const uint8_t *p)
{
    uint64_t bits = get_u64(p);
    double v;
    memcpy(&v, &bits, sizeof(v));
    return v;
}

static uint64_t bits_of(double v)
{
    uint64_t bits;
    memcpy(&bits, &v, sizeof(bits));
    return bits;
}

void cube_read(const struct datum *d, struct cube *out)
{
    uint32_t header = cube_check(datum_slice(d)) ? get_u32(d->p) : POINT_BIT;
    out->dims = (int)(header & ~POINT_BIT);
    out->is_point = (header & POINT_BIT) != 0;
    size_t apart = out->is_point ? 0 : (size_t)out->dims * 8;
    for (int i = 0; i < out->dims; i++) {
        const uint8_t *p = d->p + 4 + (size_t)i * 8;
        out->first[i] = get_float(p);
        out->second[i] = get_float(p + apart);
    }
}

bool cube_is_point(const struct cube *c)
{
    for (int i = 0; i < c->dims && !c->is_point; i++) {
        if (c->first[i] != c->second[i]) {
            return false;
        }
    }
    return true;
}

struct status *cube_write(struct arena *a, const struct cube *c, struct datum *out)
{
    bool is_point = cube_is_point(c);
    size_t dims = (size_t)c->dims;
    size_t size = 4 + dims * (is_point ? 8 : 16);
    TRY(arena_reserve(a, size));
    uint8_t *p = arena_alloc(a, size);
    set_u32(p, (uint32_t)dims | (is_point ? POINT_BIT : 0));
    for (size_t i = 0; i < dims; i++) {
        set_u64(p + 4 + i * 8, bits_of(c->first[i]));
        if (!is_point) {
            set_u64(p + 4 + (dims + i) * 8, bits_of(c->second[i]));
        }
    }
    *out = datum_bytes(slice_make(p, size));
    return NULL;
}

/* ---- order ---- */

enum {
    KEY_NEGATIVE = 1,
    KEY_ZEROS = 2,
    KEY_POSITIVE = 3,
    KEY_MAX = 2 * (CUBE_DIMS_MAX * 10 + 1) + 1
};

/* A corner is the list of its coordinates other than 0, each with its position, and an end mark
 * that sorts between the negative and the positive ones. NaN is above all numbers. */
static uint8_t *set_corner(uint8_t *p, const struct cube *c,
                           double (*bound)(const struct cube *, int))
{
    for (int i = 0; i < c->dims; i++) {
        double v = bound(c, i);
        if (v == 0) {
            continue;
        }
        *p++ = v < 0 ? KEY_NEGATIVE : KEY_POSITIVE;
        *p++ = (uint8_t)(v < 0 ? i : UINT8_MAX - i);
        if (isnan(v)) {
            set_u64(p, UINT64_MAX);
        } else {
            set_u64(p, v < 0 ? ~bits_of(v) : bits_of(v) | FLOAT_SIGN);
        }
        p += 8;
    }
    *p++ = KEY_ZEROS;
    return p;
}

static struct slice key_of(const struct datum *d, uint8_t space[KEY_MAX])
{
    struct cube c;
    cube_read(d, &c);
    uint8_t *p = set_corner(set_corner(space, &c, cube_low), &c, cube_high);
    *p++ = (uint8_t)c.dims;
    return slice_make(space, (size_t)(p - space));
}

void cube_put_key(struct buf *out, const struct datum *d)
{
    uint8_t space[KEY_MAX];
    buf_put_slice(out, key_of(d, space));
}

int cube_compare(const struct datum *x, const struct datum *y)
{
    uint8_t left[KEY_MAX];
    uint8_t right[KEY_MAX];
    return slice_cmp(key_of(x, left), key_of(y, right));
}

uint64_t cube_hash(const struct datum *d)
{
    uint8_t space[KEY_MAX];
    struct slice key = key_of(d, space);
    return XXH3_64bits(key.data, key.len);
}

/* ---- text: 1, 2 or (1, 2) or (1, 2),(3, 4) or [(1, 2),(3, 4)] ---- */

static struct status *bad_syntax(void)
{
    return status_sql(INVALID, "22P02", "invalid input syntax for cube");
}

static struct status *unexpected(const struct ts_input *in)
{
    if (in->at == in->text.len) {
        return status_detail(bad_syntax(), "syntax error at end of input");
    }
    const uint8_t *here = in->text.data + in->at;
    return status_detail(bad_syntax(), "syntax error at or near \"%.*s\"",
                         (int)utf8_char_len(here, in->text.len - in->at), (const char *)here);
}

static bool take(struct ts_input *in, char c)
{
    ts_skip_blanks(in);
    return ts_take(in, c);
}

static struct status *take_number(struct ts_input *in, double *out)
{
    ts_skip_blanks(in);
    size_t from = in->at;
    bool is_decimal = true;
    while (ts_peek(in) != 0 && !is_blank(ts_peek(in)) && strchr(",()[]", ts_peek(in)) == NULL) {
        is_decimal &= ascii_lower(in->text.data[in->at++]) != 'x';
    }
    struct status *st =
        float_input(TYPE_FLOAT8, slice_make(in->text.data + from, in->at - from), out);
    if (is_decimal && (st == NULL || strcmp(st->sqlstate, "22003") == 0)) {
        return st;
    }
    status_free(st);
    in->at = from;
    return unexpected(in);
}

static struct status *take_list(struct ts_input *in, double *v, int *out_count)
{
    *out_count = 0;
    do {
        if (*out_count == CUBE_DIMS_MAX) {
            return status_detail(bad_syntax(), "A cube cannot have more than %d dimensions.",
                                 CUBE_DIMS_MAX);
        }
        TRY(take_number(in, &v[(*out_count)++]));
    } while (take(in, ','));
    return NULL;
}

static struct status *take_corner(struct ts_input *in, double *v, int *out_count)
{
    *out_count = 0;
    if (!take(in, '(')) {
        return unexpected(in);
    }
    if (take(in, ')')) {
        return NULL;
    }
    TRY(take_list(in, v, out_count));
    return take(in, ')') ? NULL : unexpected(in);
}

static struct status *cube_parse(struct slice text, struct cube *c)
{
    struct ts_input in = {.text = text};
    bool has_brackets = take(&in, '[');
    ts_skip_blanks(&in);
    bool is_list = !has_brackets && ts_peek(&in) != '(';
    TRY(is_list ? take_list(&in, c->first, &c->dims) : take_corner(&in, c->first, &c->dims));
    int dims = c->dims;
    c->is_point = is_list || !take(&in, ',');
    if (!c->is_point) {
        TRY(take_corner(&in, c->second, &dims));
    }
    if (has_brackets && (c->is_point || !take(&in, ']'))) {
        return unexpected(&in);
    }
    ts_skip_blanks(&in);
    if (in.at < text.len) {
        return unexpected(&in);
    }
    if (dims != c->dims) {
        return status_detail(bad_syntax(), "The corners have %d and %d dimensions.", c->dims, dims);
    }
    return NULL;
}

static struct status *cube_input(struct arena *a, UNUSED const struct type_io *io,
                                 const struct type_info *t, UNUSED int32_t typmod, struct slice s,
                                 struct datum *out)
{
    struct cube c = {0};
    TRY(utf8_check(s));
    TRY(cube_parse(s, &c));
    TRY(cube_write(a, &c, out));
    return t->oid == TYPE_EARTH ? earth_check(out) : NULL;
}

static void put_corner(const struct type_io *io, const double *v, int dims, struct buf *out)
{
    buf_put_u8(out, '(');
    for (int i = 0; i < dims; i++) {
        buf_put(out, ", ", i > 0 ? 2 : 0);
        float8_output(v[i], io->float_cut, out);
    }
    buf_put_u8(out, ')');
}

static void cube_output(const struct type_io *io, UNUSED const struct type_info *t,
                        const struct datum *d, struct buf *out)
{
    struct cube c;
    cube_read(d, &c);
    put_corner(io, c.first, c.dims, out);
    if (!cube_is_point(&c)) {
        buf_put_u8(out, ',');
        put_corner(io, c.second, c.dims, out);
    }
}

static struct status *cube_recv(struct arena *a, UNUSED const struct type_io *io,
                                const struct type_info *t, UNUSED int32_t typmod, struct slice s,
                                struct datum *out)
{
    if (!cube_check(s)) {
        return status_sql(INVALID, "22P03", "incorrect binary data format for type cube");
    }
    TRY(func_bytes(&(struct eval_ctx){.arena = a}, s, out));
    return t->oid == TYPE_EARTH ? earth_check(out) : NULL;
}

static void cube_send(UNUSED const struct type_io *io, UNUSED const struct type_info *t,
                      const struct datum *d, struct buf *out)
{
    buf_put_slice(out, datum_slice(d));
}

const struct type_ops type_ops_cube = {
    .input = cube_input, .output = cube_output, .recv = cube_recv, .send = cube_send};
