/* See wkb.h. */
#include "wkb.h"

#include "text/pace.h"
#include "types/value.h"

#include <math.h>

#define FLAG_Z UINT32_C(0x80000000)
#define FLAG_M UINT32_C(0x40000000)
#define FLAG_SRID UINT32_C(0x20000000)
#define TYPE_BITS UINT32_C(0x0fffffff)

enum { ISO_Z = 1000, ISO_M = 2000, HEADER_BYTES = 5, COUNT_BYTES = 4 };

/* ---- reading ---- */

struct wkb_reader {
    struct arena *arena;
    struct reader bytes;
    bool is_big_endian, is_strict;
    struct pace pace;
};

static struct status *truncated(void)
{
    return geom_error("WKB structure does not match expected size!");
}

static uint32_t read_word(struct wkb_reader *r)
{
    uint32_t v = read_u32(&r->bytes);
    return r->is_big_endian ? v : __builtin_bswap32(v);
}

static struct status *read_vertices(struct wkb_reader *r, size_t n, struct geom *g)
{
    size_t count = n * geom_dims(g);
    const uint8_t *p = reader_take(&r->bytes, count * 8);
    if (p == NULL) {
        return truncated();
    }
    TRY(geom_make(r->arena, g->kind, g, n, g));
    for (size_t i = 0; i < count; i++) {
        uint64_t bits;
        memcpy(&bits, p + i * 8, 8);
        bits = r->is_big_endian ? be64toh(bits) : le64toh(bits);
        memcpy(&g->coords[i], &bits, 8);
    }
    return pace_add(&r->pace, count + 16);
}

/* Makes room for the parts of g. Each of them takes at least `least` bytes of the input. */
static struct status *begin_parts(struct wkb_reader *r, size_t least, struct geom *g)
{
    size_t n = read_word(r);
    if (!reader_ok(&r->bytes) || n * least > reader_left(&r->bytes)) {
        return truncated();
    }
    return geom_make(r->arena, g->kind, g, n, g);
}

static struct status *read_rings(struct wkb_reader *r, struct geom *g)
{
    TRY(begin_parts(r, COUNT_BYTES, g));
    uint32_t kept = 0;
    for (size_t i = 0; i < g->n; i++) {
        struct geom ring = geom_empty(GEOM_LINE, g);
        TRY(read_vertices(r, read_word(r), &ring));
        if (ring.n == 0) {
            continue;
        }
        if (r->is_strict && ring.n < 4) {
            return geom_error("Polygon must have at least four points in each ring");
        }
        if (r->is_strict && !geom_is_closed_2d(&ring)) {
            return geom_error("Polygon must have closed rings");
        }
        g->parts[kept++] = ring;
    }
    g->n = kept;
    return NULL;
}

static struct status *read_header(struct wkb_reader *r, struct geom *out)
{
    uint8_t order = read_u8(&r->bytes);
    if (order > 1) {
        return geom_error("Invalid endian flag value encountered.");
    }
    r->is_big_endian = order == 0;
    uint32_t word = read_word(r), type = word & TYPE_BITS;
    int32_t srid = (word & FLAG_SRID) != 0 ? (int32_t)read_word(r) : 0;
    if (!reader_ok(&r->bytes)) {
        return truncated();
    }
    uint32_t kind = type % ISO_Z, iso = type / ISO_Z;
    if (iso <= 3 && kind > GEOM_COLLECTION && kind <= 17) {
        /* WKB numbers the kinds from 13 on in another way than type modifiers do. */
        static const uint8_t later[] = {8, 9, 10, 11, 12, 10, 11, 13, 15, 14};
        return geom_kind_refused(later[kind - GEOM_COLLECTION - 1]);
    }
    if (iso > 3 || kind == GEOM_ANY || kind > GEOM_COLLECTION) {
        return geom_error("Unknown WKB type (%u)! Full WKB type number was (%u).", kind, type);
    }
    *out = (struct geom){.kind = (uint8_t)kind,
                         .has_z = (word & FLAG_Z) != 0 || (iso & 1) != 0,
                         .has_m = (word & FLAG_M) != 0 || (iso & 2) != 0};
    return geom_take_srid(srid, &out->srid);
}

static struct status *read_body(struct wkb_reader *r, int depth, struct geom *g);

static struct status *read_members(struct wkb_reader *r, int depth, struct geom *g)
{
    TRY(begin_parts(r, HEADER_BYTES + COUNT_BYTES, g));
    if (g->n > 0 && depth >= GEOM_DEPTH_MAX) {
        return geom_too_deep();
    }
    for (size_t i = 0; i < g->n; i++) {
        struct geom *part = &g->parts[i];
        TRY(read_header(r, part));
        if (g->kind != GEOM_COLLECTION && part->kind != geom_single_kind(g->kind)) {
            return geom_error("%s cannot contain %s element", geom_kind_name(g->kind),
                              geom_kind_name(part->kind));
        }
        if (part->has_z != g->has_z || part->has_m != g->has_m) {
            return geom_error("the parts of a %s have different dimensions",
                              geom_kind_name(g->kind));
        }
        part->srid = g->srid;
        TRY(read_body(r, depth + 1, part));
    }
    return NULL;
}

static struct status *read_body(struct wkb_reader *r, int depth, struct geom *g)
{
    switch (g->kind) {
    case GEOM_POINT:
        TRY(read_vertices(r, 1, g));
        g->n = geom_is_empty(g) ? 0 : 1;
        return NULL;
    case GEOM_LINE:
        TRY(read_vertices(r, read_word(r), g));
        if (r->is_strict && g->n == 1) {
            return geom_error("LineString must have at least two points");
        }
        return NULL;
    case GEOM_POLYGON:
        return read_rings(r, g);
    default:
        return read_members(r, depth, g);
    }
}

struct status *wkb_read(struct arena *a, struct slice bytes, bool is_strict, struct geom *out)
{
    struct wkb_reader r = {.arena = a, .is_strict = is_strict};
    reader_init(&r.bytes, bytes);
    TRY(read_header(&r, out));
    return read_body(&r, 0, out);
}

struct status *wkb_read_hex(struct arena *a, struct slice digits, bool is_strict, struct geom *out)
{
    if (digits.len % 2 != 0) {
        return geom_error("Invalid hex string, length (%zu) has to be a multiple of two!",
                          digits.len);
    }
    TRY(arena_reserve(a, digits.len / 2));
    uint8_t *bytes = arena_alloc(a, digits.len / 2);
    struct pace pace = {0};
    for (size_t i = 0; i < digits.len; i += 2) {
        int high = hex_digit(digits.data[i]), low = hex_digit(digits.data[i + 1]);
        if ((high | low) < 0) {
            return geom_error("Invalid hex character at position %zu of a geometry",
                              high < 0 ? i + 1 : i + 2);
        }
        bytes[i / 2] = (uint8_t)(high << 4 | low);
        TRY(pace_add(&pace, 1));
    }
    return wkb_read(a, slice_make(bytes, digits.len / 2), is_strict, out);
}

size_t wkb_peek(struct slice ewkb, struct geom *out_form)
{
    if (ewkb.len < HEADER_BYTES + COUNT_BYTES || ewkb.data[0] != 1) {
        return 0;
    }
    uint32_t word = __builtin_bswap32(get_u32(ewkb.data + 1)), kind = word & TYPE_BITS;
    bool has_srid = (word & FLAG_SRID) != 0;
    if (kind == GEOM_ANY || kind > GEOM_COLLECTION) {
        return 0;
    }
    *out_form = (struct geom){
        .kind = (uint8_t)kind,
        .has_z = (word & FLAG_Z) != 0,
        .has_m = (word & FLAG_M) != 0,
        .srid = has_srid ? (int32_t)__builtin_bswap32(get_u32(ewkb.data + HEADER_BYTES)) : 0};
    return has_srid ? HEADER_BYTES + 4 : HEADER_BYTES;
}

/* ---- writing ---- */

/* ISO's form leaves out the parts of an empty collection. No form has the rings of an empty polygon. */
static size_t written_parts(const struct geom *g, int form)
{
    bool keeps_empty = (form & WKB_EXTENDED) != 0 && g->kind != GEOM_POLYGON;
    return keeps_empty || !geom_is_empty(g) ? g->n : 0;
}

static size_t body_size(const struct geom *g, int form)
{
    if (!geom_has_parts(g)) {
        return g->kind == GEOM_POINT ? geom_dims(g) * 8 : COUNT_BYTES + g->n * geom_dims(g) * 8;
    }
    size_t size = COUNT_BYTES, n = written_parts(g, form);
    for (size_t i = 0; i < n; i++) {
        size += (g->kind == GEOM_POLYGON ? 0 : HEADER_BYTES) + body_size(&g->parts[i], form);
    }
    return size;
}

static bool writes_srid(const struct geom *g, int form)
{
    return (form & WKB_EXTENDED) != 0 && g->srid != 0;
}

size_t wkb_size(const struct geom *g, int form)
{
    return (writes_srid(g, form) ? HEADER_BYTES + 4 : HEADER_BYTES) + body_size(g, form);
}

static uint8_t *put_word(uint8_t *to, size_t word, int form)
{
    set_u32(to, (form & WKB_BIG_ENDIAN) != 0 ? (uint32_t)word : __builtin_bswap32((uint32_t)word));
    return to + 4;
}

uint8_t *wkb_put_doubles(uint8_t *to, const double *v, size_t count, bool is_big_endian)
{
    for (size_t i = 0; i < count; i++) {
        uint64_t bits;
        memcpy(&bits, &v[i], 8);
        bits = is_big_endian ? htobe64(bits) : htole64(bits);
        memcpy(to + i * 8, &bits, 8);
    }
    return to + count * 8;
}

static uint8_t *put_header(const struct geom *g, int form, bool has_srid, uint8_t *to)
{
    uint32_t word = g->kind;
    if ((form & WKB_EXTENDED) != 0) {
        word |= (g->has_z ? FLAG_Z : 0) | (g->has_m ? FLAG_M : 0) | (has_srid ? FLAG_SRID : 0);
    } else {
        word += (uint32_t)(g->has_z * ISO_Z + g->has_m * ISO_M);
    }
    *to = (form & WKB_BIG_ENDIAN) == 0;
    to = put_word(to + 1, word, form);
    return has_srid ? put_word(to, (size_t)g->srid, form) : to;
}

static uint8_t *put_body(const struct geom *g, int form, uint8_t *to)
{
    static const double nowhere[] = {NAN, NAN, NAN, NAN};
    bool is_big_endian = (form & WKB_BIG_ENDIAN) != 0;
    if (g->kind == GEOM_POINT) {
        return wkb_put_doubles(to, geom_is_empty(g) ? nowhere : g->coords, geom_dims(g),
                               is_big_endian);
    }
    if (g->kind == GEOM_LINE) {
        return wkb_put_doubles(put_word(to, g->n, form), g->coords, g->n * geom_dims(g),
                               is_big_endian);
    }
    size_t n = written_parts(g, form);
    to = put_word(to, n, form);
    for (size_t i = 0; i < n; i++) {
        to = g->kind == GEOM_POLYGON ? to : put_header(&g->parts[i], form, false, to);
        to = put_body(&g->parts[i], form, to);
    }
    return to;
}

uint8_t *wkb_write(const struct geom *g, int form, uint8_t *to)
{
    return put_body(g, form, put_header(g, form, writes_srid(g, form), to));
}

void wkb_put_hex(struct buf *out, struct slice bytes)
{
    uint8_t *to = buf_extend(out, bytes.len * 2);
    for (size_t i = 0; i < bytes.len; i++) {
        to[2 * i] = (uint8_t)"0123456789ABCDEF"[bytes.data[i] >> 4];
        to[2 * i + 1] = (uint8_t)"0123456789ABCDEF"[bytes.data[i] & 15];
    }
}
