/* Ranges and multiranges as values: bytes, order, text and binary forms. See range.h. */
#include "range.h"

#include "datetime/datetime_internal.h"
#include "quoted.h"
#include "type_ops.h"
#include "value.h"

#include <stdlib.h>
#include <xxhash.h>

enum { INC_LOWER = 2, INC_UPPER = 4, OPEN_LOWER = 8, OPEN_UPPER = 16, EMPTY = 1 };

static const struct {
    type_oid subtype, range, multirange;
} kinds[] = {
    {TYPE_INT4, TYPE_INT4RANGE, TYPE_INT4MULTIRANGE},
    {TYPE_INT8, TYPE_INT8RANGE, TYPE_INT8MULTIRANGE},
    {TYPE_NUMERIC, TYPE_NUMRANGE, TYPE_NUMMULTIRANGE},
    {TYPE_DATE, TYPE_DATERANGE, TYPE_DATEMULTIRANGE},
    {TYPE_TIMESTAMP, TYPE_TSRANGE, TYPE_TSMULTIRANGE},
    {TYPE_TIMESTAMPTZ, TYPE_TSTZRANGE, TYPE_TSTZMULTIRANGE},
};
enum { KINDS = sizeof(kinds) / sizeof(*kinds) };

/* Of users' ranges, by half of their code; an odd code is the array type. Places are stored. */
static const type_oid subtypes[RANGE_CODES / 2] = {
    TYPE_INT4,     TYPE_INT8,    TYPE_NUMERIC, TYPE_DATE, TYPE_TIMESTAMP, TYPE_TIMESTAMPTZ,
    TYPE_INT2,     TYPE_FLOAT4,  TYPE_FLOAT8,  TYPE_TIME, TYPE_TIMETZ,    TYPE_INTERVAL,
    TYPE_TEXT,     TYPE_VARCHAR, TYPE_BPCHAR,  TYPE_NAME, TYPE_CHAR,      TYPE_BYTEA,
    TYPE_BOOL,     TYPE_OID,     TYPE_UUID,    TYPE_INET, TYPE_CIDR,      TYPE_MACADDR,
    TYPE_MACADDR8, TYPE_BIT,     TYPE_VARBIT,  TYPE_MONEY};

int range_subtype_code(type_oid subtype)
{
    for (int i = 0; subtypes[i] != 0; i++) {
        if (subtypes[i] == subtype || type_array(subtypes[i]) == subtype) {
            return 2 * i + (subtypes[i] != subtype);
        }
    }
    return -1;
}

static bool is_user(type_oid type, enum user_kind kind)
{
    return type_is_user(type) && type_user_kind(type) == kind;
}

type_oid range_single(type_oid type)
{
    return is_user(type, USER_RANGE) ? type
           : is_user(type, USER_MULTIRANGE)
               ? type_user(USER_RANGE, type_user_id(type) - RANGE_CODES)
               : range_of(range_subtype(type));
}

type_oid range_multi(type_oid type)
{
    return is_user(type, USER_MULTIRANGE) ? type
           : is_user(type, USER_RANGE)
               ? type_user(USER_MULTIRANGE, type_user_id(type) + RANGE_CODES)
               : multirange_of(range_subtype(type));
}

type_oid range_subtype(type_oid type)
{
    if (is_user(type, USER_RANGE) || is_user(type, USER_MULTIRANGE)) {
        type_oid subtype = subtypes[type % RANGE_CODES / 2];
        return type % 2 == 0 ? subtype : type_array(subtype);
    }
    for (int i = 0; i < KINDS; i++) {
        if (kinds[i].range == type || kinds[i].multirange == type) {
            return kinds[i].subtype;
        }
    }
    return 0;
}

type_oid range_of(type_oid subtype)
{
    for (int i = 0; i < KINDS; i++) {
        if (kinds[i].subtype == subtype) {
            return kinds[i].range;
        }
    }
    return 0;
}

type_oid multirange_of(type_oid subtype)
{
    for (int i = 0; i < KINDS; i++) {
        if (kinds[i].subtype == subtype) {
            return kinds[i].multirange;
        }
    }
    return 0;
}

/* ---- bytes ---- */

static bool read_bound(struct reader *r, type_oid subtype, bool is_open, bool is_included,
                       struct bound *out)
{
    *out = (struct bound){.is_open = is_open, .is_included = is_included};
    return is_open || value_get(r, value_class_of(subtype), type_element(subtype), &out->v);
}

static bool read_span(struct reader *r, type_oid subtype, struct span *out)
{
    uint8_t flags = read_u8(r);
    return reader_ok(r) && (flags & ~(INC_LOWER | INC_UPPER | OPEN_LOWER | OPEN_UPPER)) == 0 &&
           read_bound(r, subtype, flags & OPEN_LOWER, flags & INC_LOWER, &out->lower) &&
           read_bound(r, subtype, flags & OPEN_UPPER, flags & INC_UPPER, &out->upper);
}

bool range_check(struct slice bytes)
{
    struct reader r;
    struct span x;
    reader_init(&r, bytes);
    type_oid subtype = (type_oid)read_varint(&r);
    uint64_t n = read_varint(&r);
    if (!reader_ok(&r) || range_subtype_code(subtype) < 0 || n > reader_left(&r)) {
        return false;
    }
    for (uint64_t i = 0; i < n; i++) {
        if (!read_span(&r, subtype, &x)) {
            return false;
        }
    }
    return reader_left(&r) == 0;
}

struct status *spans_read(struct arena *a, const struct datum *d, struct spans *out)
{
    struct reader r;
    reader_init(&r, datum_slice(d));
    *out = (struct spans){.subtype = (type_oid)read_varint(&r)};
    uint64_t n = read_varint(&r);
    if (!reader_ok(&r) || range_subtype_code(out->subtype) < 0 || n > reader_left(&r)) {
        return status_new(CORRUPT, "range: damaged");
    }
    TRY(arena_reserve(a, ((size_t)n + 1) * sizeof(struct span)));
    out->v = ARENA_ARRAY(a, struct span, n + 1);
    for (; out->n < (int)n; out->n++) {
        if (!read_span(&r, out->subtype, &out->v[out->n])) {
            return status_new(CORRUPT, "range: damaged");
        }
    }
    return NULL;
}

static uint8_t flags_of(const struct span *x)
{
    return (uint8_t)((x->lower.is_included ? INC_LOWER : 0) |
                     (x->upper.is_included ? INC_UPPER : 0) | (x->lower.is_open ? OPEN_LOWER : 0) |
                     (x->upper.is_open ? OPEN_UPPER : 0));
}

struct status *spans_build(struct arena *a, const struct spans *s, struct datum *out)
{
    struct buf b = {0};
    enum value_class c = value_class_of(s->subtype);
    buf_put_varint(&b, s->subtype);
    buf_put_varint(&b, (uint64_t)s->n);
    for (int i = 0; i < s->n; i++) {
        const struct span *x = &s->v[i];
        buf_put_u8(&b, flags_of(x));
        if (!x->lower.is_open) {
            value_put(&b, c, &x->lower.v);
        }
        if (!x->upper.is_open) {
            value_put(&b, c, &x->upper.v);
        }
    }
    struct status *st = arena_reserve(a, b.len);
    if (st == NULL) {
        *out = datum_bytes(arena_copy(a, buf_slice(&b)));
    }
    buf_deinit(&b);
    return st;
}

/* ---- order ---- */

int bound_compare(type_oid subtype, const struct bound *x, bool x_is_lower, const struct bound *y,
                  bool y_is_lower)
{
    if (x->is_open || y->is_open) { /* below or above everything */
        int px = x->is_open ? (x_is_lower ? -1 : 1) : 0,
            py = y->is_open ? (y_is_lower ? -1 : 1) : 0;
        return (px > py) - (px < py);
    }
    int c = type_compare(subtype, &x->v, &y->v);
    if (c != 0) {
        return c;
    }
    /* Not included: a little above for a lower bound, a little below for an upper one. */
    int px = x->is_included ? 0
             : x_is_lower   ? 1
                            : -1,
        py = y->is_included ? 0
             : y_is_lower   ? 1
                            : -1;
    return px - py;
}

static int span_compare(type_oid subtype, const struct span *x, const struct span *y)
{
    int c = bound_compare(subtype, &x->lower, true, &y->lower, true);
    return c != 0 ? c : bound_compare(subtype, &x->upper, false, &y->upper, false);
}

struct status *range_overlap(struct arena *a, struct datum x, struct datum y, bool *out)
{
    struct spans p, q;
    TRY(spans_read(a, &x, &p));
    TRY(spans_read(a, &y, &q));
    *out = p.n > 0 && q.n > 0 &&
           bound_compare(p.subtype, &p.v->lower, true, &q.v->upper, false) <= 0 &&
           bound_compare(p.subtype, &q.v->lower, true, &p.v->upper, false) <= 0;
    return NULL;
}

int range_compare(const struct datum *x, const struct datum *y)
{
    struct reader rx, ry;
    reader_init(&rx, datum_slice(x));
    reader_init(&ry, datum_slice(y));
    type_oid tx = (type_oid)read_varint(&rx), ty = (type_oid)read_varint(&ry);
    uint64_t nx = read_varint(&rx), ny = read_varint(&ry);
    if (tx != ty) {
        return tx < ty ? -1 : 1;
    }
    for (uint64_t i = 0; i < nx && i < ny; i++) {
        struct span a, b;
        if (!read_span(&rx, tx, &a) || !read_span(&ry, tx, &b)) {
            return 0; /* it has been checked */
        }
        int order = span_compare(tx, &a, &b);
        if (order != 0) {
            return order;
        }
    }
    return (nx > ny) - (nx < ny);
}

uint64_t range_hash(const struct datum *d)
{
    struct reader r;
    struct span x;
    reader_init(&r, datum_slice(d));
    type_oid subtype = (type_oid)read_varint(&r);
    uint64_t n = read_varint(&r), h = n;
    for (uint64_t i = 0; i < n && read_span(&r, subtype, &x); i++) {
        h = h * 31 + flags_of(&x);
        h = h * 31 + (x.lower.is_open ? 0 : type_hash(subtype, &x.lower.v));
        h = h * 31 + (x.upper.is_open ? 0 : type_hash(subtype, &x.upper.v));
    }
    return h;
}

/* ---- making ---- */

static struct status *step_up(type_oid subtype, struct datum *v)
{
    int64_t top = subtype == TYPE_INT8   ? INT64_MAX
                  : subtype == TYPE_DATE ? DATE_END - 1
                                         : INT32_MAX;
    if (v->i == top) {
        return subtype == TYPE_DATE ? status_sql(INVALID, "22008", "date out of range")
                                    : status_sql(INVALID, "22003", "%s out of range",
                                                 subtype == TYPE_INT8 ? "bigint" : "integer");
    }
    v->i++;
    return NULL;
}

static bool is_endless_date(type_oid subtype, const struct datum *v)
{
    return subtype == TYPE_DATE && (v->i == INT32_MAX || v->i == INT32_MIN);
}

struct status *spans_add(struct spans *s, type_oid type, const struct span *given)
{
    struct span x = *given;
    bool is_discrete = !type_is_user(type) && (s->subtype == TYPE_INT4 || s->subtype == TYPE_INT8 ||
                                               s->subtype == TYPE_DATE);
    x.lower.is_included &= !x.lower.is_open;
    x.upper.is_included &= !x.upper.is_open;
    if (!x.lower.is_open && !x.upper.is_open) {
        int c = type_compare(s->subtype, &x.lower.v, &x.upper.v);
        if (c > 0) {
            return status_sql(INVALID, "22000",
                              "range lower bound must be less than or equal to range upper bound");
        }
        if (c == 0 && !(x.lower.is_included && x.upper.is_included)) {
            return NULL;
        }
    }
    if (is_discrete && !x.lower.is_open && !x.lower.is_included &&
        !is_endless_date(s->subtype, &x.lower.v)) {
        TRY(step_up(s->subtype, &x.lower.v));
        x.lower.is_included = true;
    }
    if (is_discrete && !x.upper.is_open && x.upper.is_included &&
        !is_endless_date(s->subtype, &x.upper.v)) {
        TRY(step_up(s->subtype, &x.upper.v));
        x.upper.is_included = false;
    }
    if (is_discrete && !x.lower.is_open && !x.upper.is_open && x.lower.v.i == x.upper.v.i &&
        !(x.lower.is_included && x.upper.is_included)) {
        return NULL; /* (1,2) */
    }
    s->v[s->n++] = x;
    return NULL;
}

/* y begins where x ends, or before. */
static bool reaches(type_oid subtype, const struct span *x, const struct span *y)
{
    if (x->upper.is_open || y->lower.is_open) {
        return true;
    }
    int c = type_compare(subtype, &x->upper.v, &y->lower.v);
    return c > 0 || (c == 0 && (x->upper.is_included || y->lower.is_included));
}

static int by_span(const void *x, const void *y, void *spans)
{
    return span_compare(((const struct spans *)spans)->subtype, x, y);
}

void spans_settle(struct spans *s)
{
    if (s->n > 1) {
        qsort_r(s->v, (size_t)s->n, sizeof(*s->v), by_span, s);
    }
    int n = 0;
    for (int i = 0; i < s->n; i++) {
        if (n > 0 && reaches(s->subtype, &s->v[n - 1], &s->v[i])) {
            struct bound *end = &s->v[n - 1].upper;
            if (bound_compare(s->subtype, end, false, &s->v[i].upper, false) < 0) {
                *end = s->v[i].upper;
            }
        } else {
            s->v[n++] = s->v[i];
        }
    }
    s->n = n;
}

/* ---- text ---- */

struct range_text {
    int32_t typmod; /* of the bounds */
    struct arena *a;
    const struct type_io *io;
    struct spans s;
    int cap;
    struct slice whole;
    const uint8_t *p, *end;
    type_oid type;
    bool is_multi;
};

static struct status *malformed(const struct range_text *t, const char *detail)
{
    return status_detail(status_sql(INVALID, "22P02", "malformed %s literal: \"%.*s\"",
                                    t->is_multi ? "multirange" : "range",
                                    (int)(t->whole.len > 1000 ? 1000 : t->whole.len),
                                    (const char *)t->whole.data),
                         "%s", detail);
}

static void skip_blanks(struct range_text *t)
{
    while (t->p < t->end && is_blank(*t->p)) {
        t->p++;
    }
}

/* Up to the ',' or the closing mark; nothing at all: no bound. Its text stands for the value until
 * the span is whole. */
static struct status *parse_bound(struct range_text *t, struct bound *out)
{
    struct buf b = {0};
    bool is_quoted = false;
    if (t->p < t->end && strchr(",)]", *t->p) != NULL) {
        out->is_open = true;
        return NULL;
    }
    while (t->p < t->end && (is_quoted || strchr(",)]", *t->p) == NULL)) {
        uint8_t c = *t->p++;
        if (c == '\\' && t->p < t->end) {
            buf_put_u8(&b, *t->p++);
        } else if (c == '"' && is_quoted && t->p < t->end && *t->p == '"') {
            buf_put_u8(&b, *t->p++);
        } else if (c == '"') {
            is_quoted = !is_quoted;
        } else {
            buf_put_u8(&b, c);
        }
    }
    struct status *st =
        t->p == t->end ? malformed(t, "Unexpected end of input.") : arena_reserve(t->a, b.len);
    if (st == NULL) {
        out->v = datum_bytes(arena_copy(t->a, buf_slice(&b)));
    }
    buf_deinit(&b);
    return st;
}

static struct status *read_value(const struct range_text *t, struct bound *b)
{
    struct slice text = datum_slice(&b->v);
    return b->is_open ? NULL : type_input(t->a, t->io, t->s.subtype, t->typmod, text, &b->v);
}

static struct status *room(struct range_text *t)
{
    if (t->s.n < t->cap) {
        return NULL;
    }
    int cap = t->cap == 0 ? 2 : t->cap * 2;
    TRY(arena_reserve(t->a, sizeof(struct span) * (size_t)cap));
    t->s.v = arena_grow(t->a, t->s.v, sizeof(struct span) * (size_t)t->cap,
                        sizeof(struct span) * (size_t)cap);
    t->cap = cap;
    return NULL;
}

static struct status *parse_span(struct range_text *t)
{
    struct span x = {0};
    skip_blanks(t);
    if (t->end - t->p >= 5 && slice_is_word(slice_make(t->p, 5), "empty")) {
        t->p += 5;
        return NULL;
    }
    if (t->p == t->end || (*t->p != '[' && *t->p != '(')) {
        return malformed(t, "Missing left parenthesis or bracket.");
    }
    x.lower.is_included = *t->p++ == '[';
    TRY(parse_bound(t, &x.lower));
    if (*t->p != ',') {
        return malformed(t, "Missing comma after lower bound.");
    }
    t->p++;
    TRY(parse_bound(t, &x.upper));
    if (t->p == t->end) {
        return malformed(t, "Unexpected end of input.");
    }
    if (*t->p == ',') {
        return malformed(t, "Too many commas.");
    }
    x.upper.is_included = *t->p++ == ']';
    TRY(read_value(t, &x.lower));
    TRY(read_value(t, &x.upper));
    TRY(room(t));
    return spans_add(&t->s, t->type, &x);
}

static struct status *parse_all(struct range_text *t)
{
    skip_blanks(t);
    if (t->p == t->end || *t->p != '{') {
        return malformed(t, "Missing left brace.");
    }
    t->p++;
    skip_blanks(t);
    bool is_first = true;
    while (t->p < t->end && (*t->p != '}' || !is_first)) {
        if (strchr("[(eE", *t->p) == NULL) {
            return malformed(t, "Expected range start.");
        }
        TRY(parse_span(t));
        is_first = false;
        skip_blanks(t);
        if (t->p < t->end && *t->p == '}') {
            break;
        }
        if (t->p == t->end || *t->p != ',') {
            return malformed(t, t->p == t->end ? "Unexpected end of input."
                                               : "Expected comma or end of multirange.");
        }
        t->p++;
        skip_blanks(t);
    }
    if (t->p == t->end) {
        return malformed(t, "Unexpected end of input.");
    }
    t->p++;
    spans_settle(&t->s);
    return NULL;
}

static struct status *range_input(struct arena *a, const struct type_io *io,
                                  const struct type_info *t, int32_t typmod, struct slice s,
                                  struct datum *out)
{
    TRY(utf8_check(s));
    struct range_text x = {.a = a,
                           .typmod = typmod,
                           .io = io,
                           .whole = s,
                           .p = s.data,
                           .end = s.data + s.len,
                           .s.subtype = range_subtype(t->oid),
                           .type = t->oid,
                           .is_multi = range_is_multi(t->oid)};
    TRY(x.is_multi ? parse_all(&x) : parse_span(&x));
    skip_blanks(&x);
    if (x.p != x.end) {
        return malformed(&x, x.is_multi ? "Junk after closing right brace."
                                        : "Junk after right parenthesis or bracket.");
    }
    return spans_build(a, &x.s, out);
}

static void put_bound(const struct type_io *io, type_oid subtype, const struct bound *x,
                      struct buf *out)
{
    struct buf b = {0};
    if (x->is_open) {
        return;
    }
    type_output(io, subtype, &x->v, &b);
    bool is_quoted = b.len == 0;
    for (size_t i = 0; i < b.len; i++) {
        is_quoted |= strchr("\"\\()[], \t\n\r\v\f", b.data[i]) != NULL;
    }
    if (is_quoted) {
        quoted_put(out, buf_slice(&b), QUOTED_DOUBLED);
    } else {
        buf_put_slice(out, buf_slice(&b));
    }
    buf_deinit(&b);
}

static void range_output(const struct type_io *io, const struct type_info *t, const struct datum *d,
                         struct buf *out)
{
    struct reader r;
    struct span x;
    reader_init(&r, datum_slice(d));
    type_oid subtype = (type_oid)read_varint(&r);
    uint64_t n = read_varint(&r);
    bool is_multi = range_is_multi(t->oid);
    if (is_multi) {
        buf_put_u8(out, '{');
    } else if (n == 0) {
        buf_put_slice(out, slice_str("empty"));
    }
    for (uint64_t i = 0; i < n && read_span(&r, subtype, &x); i++) {
        if (i > 0) {
            buf_put_u8(out, ',');
        }
        buf_put_u8(out, x.lower.is_included ? '[' : '(');
        put_bound(io, subtype, &x.lower, out);
        buf_put_u8(out, ',');
        put_bound(io, subtype, &x.upper, out);
        buf_put_u8(out, x.upper.is_included ? ']' : ')');
    }
    if (is_multi) {
        buf_put_u8(out, '}');
    }
}

/* ---- binary: flags u8, then each bound's length and value; a multirange: count, then length and
 * range each ---- */

static struct status *recv_span(struct arena *a, const struct type_io *io,
                                const struct type_info *t, struct reader *r, struct spans *s)
{
    uint8_t flags = read_u8(r);
    struct span x = {.lower = {.is_open = flags & OPEN_LOWER, .is_included = flags & INC_LOWER},
                     .upper = {.is_open = flags & OPEN_UPPER, .is_included = flags & INC_UPPER}};
    struct bound *both[2] = {&x.lower, &x.upper};
    if (flags & EMPTY) {
        return NULL;
    }
    for (int i = 0; i < 2; i++) {
        if (!both[i]->is_open) {
            struct slice v = read_raw(r, read_u32(r));
            if (!reader_ok(r)) {
                return form_bad_size(t);
            }
            TRY(type_recv(a, io, s->subtype, -1, v, &both[i]->v));
        }
    }
    return reader_ok(r) ? spans_add(s, t->oid, &x) : form_bad_size(t);
}

static struct status *range_recv(struct arena *a, const struct type_io *io,
                                 const struct type_info *t, int32_t typmod, struct slice b,
                                 struct datum *out)
{
    (void)typmod;
    struct reader r;
    struct spans s = {.subtype = range_subtype(t->oid)};
    reader_init(&r, b);
    bool is_multi = range_is_multi(t->oid);
    uint32_t n = is_multi ? read_u32(&r) : 1;
    if (!reader_ok(&r) || n > reader_left(&r)) {
        return form_bad_size(t);
    }
    TRY(arena_reserve(a, sizeof(struct span) * ((size_t)n + 1)));
    s.v = ARENA_ARRAY(a, struct span, n + 1);
    for (uint32_t i = 0; i < n; i++) {
        if (is_multi) {
            (void)read_u32(&r);
        }
        TRY(recv_span(a, io, t, &r, &s));
    }
    if (!reader_ok(&r) || reader_left(&r) != 0) {
        return form_bad_size(t);
    }
    spans_settle(&s);
    return spans_build(a, &s, out);
}

static void send_span(const struct type_io *io, type_oid subtype, const struct span *x,
                      struct buf *out)
{
    const struct bound *both[2] = {&x->lower, &x->upper};
    buf_put_u8(out, flags_of(x));
    for (int i = 0; i < 2; i++) {
        if (!both[i]->is_open) {
            size_t at = out->len;
            buf_put_u32(out, 0);
            type_send(io, subtype, &both[i]->v, out);
            set_u32(out->data + at, (uint32_t)(out->len - at - 4));
        }
    }
}

static void range_send(const struct type_io *io, const struct type_info *t, const struct datum *d,
                       struct buf *out)
{
    struct reader r;
    struct span x;
    reader_init(&r, datum_slice(d));
    type_oid subtype = (type_oid)read_varint(&r);
    uint64_t n = read_varint(&r);
    bool is_multi = range_is_multi(t->oid);
    if (is_multi) {
        buf_put_u32(out, (uint32_t)n);
    } else if (n == 0) {
        buf_put_u8(out, EMPTY);
    }
    for (uint64_t i = 0; i < n && read_span(&r, subtype, &x); i++) {
        size_t at = out->len;
        if (is_multi) {
            buf_put_u32(out, 0);
        }
        send_span(io, subtype, &x, out);
        if (is_multi) {
            set_u32(out->data + at, (uint32_t)(out->len - at - 4));
        }
    }
}

const struct type_ops type_ops_range = {range_input, range_output,      range_recv, NULL,
                                        NULL,        IO_STYLE | IO_NOW, IO_STYLE,   range_send};
