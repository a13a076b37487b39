/* See hull.h. */
#include "hull.h"

#include "base/mem.h"
#include "sql/codec.h"

void hull_deinit(struct hull *h)
{
    mem_free(h->spans);
    *h = (struct hull){0};
}

static void set_bound(uint8_t *bound, struct slice key, uint8_t if_empty)
{
    memset(bound, key.len == 0 ? if_empty : 0, HULL_BOUND_BYTES);
    if (key.len != 0) {
        memcpy(bound, key.data, key.len < HULL_BOUND_BYTES ? key.len : HULL_BOUND_BYTES);
    }
}

static struct hull_span span_of(struct slice first, struct slice last)
{
    struct hull_span s = {0};
    set_bound(s.low, first, 0);
    set_bound(s.high, last, UINT8_MAX);
    return s;
}

static bool is_below(const uint8_t *a, const uint8_t *b)
{
    return memcmp(a, b, HULL_BOUND_BYTES) < 0;
}

/* The first span that does not end below the bound. */
static size_t find(const struct hull *h, const uint8_t *bound)
{
    size_t low = 0, high = h->count;
    while (low < high) {
        size_t mid = (low + high) / 2;
        if (is_below(h->spans[mid].high, bound)) {
            low = mid + 1;
        } else {
            high = mid;
        }
    }
    return low;
}

static void widen(struct hull_span *s, const struct hull_span *by)
{
    if (is_below(by->low, s->low)) {
        memcpy(s->low, by->low, HULL_BOUND_BYTES);
    }
    if (is_below(s->high, by->high)) {
        memcpy(s->high, by->high, HULL_BOUND_BYTES);
    }
}

/* Whether b, which does not end before a begins, overlaps it or goes on in its index. */
static bool joins(const struct hull_span *a, const struct hull_span *b)
{
    return memcmp(b->low, a->high, HULL_INDEX_BYTES) <= 0;
}

static void add_span(struct hull *h, const struct hull_span *s)
{
    size_t at = find(h, s->low);
    bool is_full = h->count == HULL_SPANS_MAX;
    if (at == h->count || !joins(s, &h->spans[at])) {
        if (at > 0 && (is_full || joins(&h->spans[at - 1], s))) {
            at--;
        } else if (!is_full) {
            h->spans = mem_realloc(h->spans, (h->count + 1) * sizeof(*s));
            memmove(&h->spans[at + 1], &h->spans[at], (h->count++ - at) * sizeof(*s));
            h->spans[at] = *s;
        }
    }
    widen(&h->spans[at], s);
    while (at + 1 < h->count && joins(&h->spans[at], &h->spans[at + 1])) {
        widen(&h->spans[at], &h->spans[at + 1]);
        memmove(&h->spans[at + 1], &h->spans[at + 2], (--h->count - at - 1) * sizeof(*s));
    }
}

void hull_add(struct hull *h, struct slice first, struct slice last)
{
    struct hull_span s = span_of(first, last);
    if (!is_below(s.high, s.low)) {
        add_span(h, &s);
    }
}

void hull_add_hull(struct hull *h, const struct hull *other)
{
    for (size_t i = 0; i < other->count; i++) {
        add_span(h, &other->spans[i]);
    }
}

static bool meets_span(const struct hull *h, const struct hull_span *s)
{
    size_t at = find(h, s->low);
    return at < h->count && !is_below(s->high, h->spans[at].low);
}

bool hull_meets(const struct hull *h, struct slice first, struct slice last)
{
    if (h->count == 0) {
        return false;
    }
    struct hull_span s = span_of(first, last);
    return meets_span(h, &s);
}

bool hull_meets_hull(const struct hull *h, const struct hull *other)
{
    for (size_t i = 0; i < other->count; i++) {
        if (meets_span(h, &other->spans[i])) {
            return true;
        }
    }
    return false;
}

static void put_trimmed(struct buf *out, const uint8_t *bound)
{
    size_t len = HULL_BOUND_BYTES;
    while (len > 0 && bound[len - 1] == 0) {
        len--;
    }
    buf_clear(out);
    buf_put(out, bound, len);
}

/* The end lies behind all that begins with the last key, so that it holds for its history too. */
void hull_bounds(const struct hull *h, size_t i, struct buf *start, struct buf *end)
{
    put_trimmed(start, h->spans[i].low);
    put_trimmed(end, h->spans[i].high);
    if (!key_prefix_end(end)) {
        buf_clear(end);
    }
}

void hull_encode(const struct hull *h, struct buf *out)
{
    buf_put_varint(out, h->count);
    for (size_t i = 0; i < h->count; i++) {
        buf_put(out, h->spans[i].low, HULL_BOUND_BYTES);
        buf_put(out, h->spans[i].high, HULL_BOUND_BYTES);
    }
}

bool hull_decode(struct hull *h, struct reader *r)
{
    for (size_t left = read_count(r, sizeof(struct hull_span)); left > 0; left--) {
        struct slice low = read_raw(r, HULL_BOUND_BYTES);
        struct slice high = read_raw(r, HULL_BOUND_BYTES);
        if (!reader_ok(r) || slice_cmp(low, high) > 0) {
            return false;
        }
        hull_add(h, low, high);
    }
    return reader_ok(r);
}
