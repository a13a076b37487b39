/* Making jsonb values. A value's bytes are copied once for each container around it. */
#include "jsonb.h"

#include "base/check.h"
#include "base/mem.h"
#include "json.h"

#include <stdlib.h>

enum { JSONB_SIZE_MAX = 0x0fffffff }; /* as in PostgreSQL */

void jsonb_fail(struct jsonb_builder *b, struct status *st)
{
    if (b->error == NULL) {
        b->error = st;
    } else {
        status_free(st);
    }
}

/* The buffers are not the arena's, but its budget is asked for them. */
static bool has_room(struct jsonb_builder *b, size_t size)
{
    if (b->error == NULL) {
        b->error = arena_reserve(b->arena, b->bytes.len + b->starts.len + size);
    }
    return b->error == NULL;
}

/* Room for one more value on the stack; NULL after an error. */
static uint8_t *push(struct jsonb_builder *b, size_t size)
{
    jsonb_fail(b, json_step(&b->steps));
    if (b->error == NULL && b->bytes.len + size > JSONB_SIZE_MAX) {
        b->error = status_sql(LIMIT, "54000",
                              "total size of jsonb elements exceeds the maximum of %d bytes",
                              JSONB_SIZE_MAX);
    }
    if (!has_room(b, size)) {
        return NULL;
    }
    buf_put_u32(&b->starts, (uint32_t)b->bytes.len);
    return buf_extend(&b->bytes, size);
}

static void add(struct jsonb_builder *b, uint8_t head, struct slice rest)
{
    uint8_t *p = push(b, 1 + rest.len);
    if (p == NULL) {
        return;
    }
    p[0] = head;
    if (rest.len > 0) {
        memcpy(p + 1, rest.data, rest.len);
    }
}

void jsonb_add(struct jsonb_builder *b, struct slice v)
{
    add(b, v.data[0], slice_make(v.data + 1, v.len - 1));
}

void jsonb_add_string(struct jsonb_builder *b, struct slice text)
{
    add(b, JSON_STRING, text);
}

void jsonb_add_number(struct jsonb_builder *b, const struct datum *numeric)
{
    add(b, JSON_NUMBER, datum_slice(numeric));
}

void jsonb_add_members(struct jsonb_builder *b, struct slice v, uint32_t from, uint32_t to)
{
    for (uint32_t i = from; i < to; i++) {
        if (jsonb_kind(v) == JSON_OBJECT) {
            jsonb_add_string(b, jsonb_key(v, i));
        }
        jsonb_add(b, jsonb_member(v, i));
    }
}

size_t jsonb_open(const struct jsonb_builder *b)
{
    return b->starts.len / 4;
}

static size_t start_of(const struct jsonb_builder *b, size_t i)
{
    return i < jsonb_open(b) ? get_u32(b->starts.data + 4 * i) : b->bytes.len;
}

static struct slice stacked(const struct jsonb_builder *b, size_t i)
{
    return slice_make(b->bytes.data + start_of(b, i), start_of(b, i + 1) - start_of(b, i));
}

enum { KEY, VALUE };
struct member {
    struct slice part[2];
};

static int member_compare(const void *px, const void *py)
{
    struct slice x = ((const struct member *)px)->part[KEY],
                 y = ((const struct member *)py)->part[KEY];
    int c = jsonb_key_compare(x, y);
    return c != 0 ? c : (x.data > y.data) - (x.data < y.data);
}

/* Returns how many are left. */
static size_t sort_unique(struct member *m, size_t n)
{
    size_t kept = 0;
    qsort(m, n, sizeof(*m), member_compare);
    for (size_t i = 0; i < n; i++) {
        if (i + 1 == n || !slice_eq(m[i].part[KEY], m[i + 1].part[KEY])) {
            m[kept++] = m[i];
        }
    }
    return kept;
}

static void put_word(struct buf *out, size_t width, size_t v)
{
    uint8_t bytes[4];
    set_u32(bytes, (uint32_t)v);
    buf_put(out, bytes + 4 - width, width);
}

static void put_container(struct buf *out, enum json_kind kind, const struct member *m, size_t n)
{
    int first = kind == JSON_OBJECT ? KEY : VALUE;
    size_t keys = 0, values = 0;
    for (size_t i = 0; i < n; i++) {
        keys += m[i].part[KEY].len;
        values += m[i].part[VALUE].len;
    }
    size_t width = (keys | values) <= UINT8_MAX ? 1 : (keys | values) <= UINT16_MAX ? 2 : 4;
    buf_reserve(out, 1 + width * (1 + 2 * n) + keys + values);
    buf_put_u8(out, (uint8_t)(kind | width << 4));
    put_word(out, width, n);
    for (int part = first; part <= VALUE; part++) {
        for (size_t i = 0, end = 0; i < n; i++) {
            end += m[i].part[part].len;
            put_word(out, width, end);
        }
    }
    for (int part = first; part <= VALUE; part++) {
        for (size_t i = 0; i < n; i++) {
            buf_put_slice(out, m[i].part[part]);
        }
    }
}

void jsonb_close(struct jsonb_builder *b, size_t mark, enum json_kind kind)
{
    bool is_object = kind == JSON_OBJECT;
    size_t n = (jsonb_open(b) - mark) / (is_object ? 2 : 1), start = start_of(b, mark);
    if (!has_room(b, n * sizeof(struct member) + b->bytes.len - start)) {
        return;
    }
    struct member *m = mem_alloc((n + 1) * sizeof(*m));
    for (size_t i = 0, at = mark; i < n; i++) {
        m[i].part[KEY] = is_object ? jsonb_string(stacked(b, at++)) : (struct slice){0};
        m[i].part[VALUE] = stacked(b, at++);
    }
    struct buf whole = {0};
    put_container(&whole, kind, m, is_object ? sort_unique(m, n) : n);
    mem_free(m);
    b->bytes.len = start;
    b->starts.len = 4 * mark;
    jsonb_add(b, buf_slice(&whole));
    if (whole.len > UINT16_MAX) {
        jsonb_fail(b, turn_share_here());
    }
    buf_deinit(&whole);
}

struct status *jsonb_finish(struct jsonb_builder *b, struct datum *out)
{
    struct slice v = buf_slice(&b->bytes);
    /* Parts of a legal depth may add up to more. A level takes at least three bytes. */
    if (b->error == NULL && v.len > (size_t)3 * JSON_DEPTH_MAX && !jsonb_check(v)) {
        b->error = json_too_deep();
    }
    if (has_room(b, v.len)) {
        ASSERT(jsonb_open(b) == 1);
        *out = datum_bytes(arena_copy(b->arena, v));
    }
    buf_deinit(&b->bytes);
    buf_deinit(&b->starts);
    return b->error;
}
