/* See recent.h. Keys are cut or filled with zeros to one length, which keeps their order. */
#include "recent.h"

#include "base/mem.h"

enum { HEAD_BYTES = 32 };

struct recent_note {
    uint8_t head[HEAD_BYTES];
    uint64_t highest; /* timestamp of it and of all before: commits do not come in order */
    uint64_t writer;
};

static void head_of(uint8_t out[HEAD_BYTES], struct slice key)
{
    memset(out, 0, HEAD_BYTES);
    if (key.len != 0) {
        memcpy(out, key.data, key.len < HEAD_BYTES ? key.len : HEAD_BYTES);
    }
}

void recent_deinit(struct recent *r)
{
    mem_free(r->ring);
    r->ring = NULL;
}

void recent_raise_floor(struct recent *r, uint64_t ts)
{
    r->floor = ts > r->floor ? ts : r->floor;
}

static void begin_anew(struct recent *r, uint64_t size)
{
    mem_free(r->ring);
    r->ring = mem_alloc(size * sizeof(*r->ring));
    r->size = size;
    r->count = 0;
    recent_raise_floor(r, r->highest);
}

void recent_note(struct recent *r, struct slice key, uint64_t ts, uint64_t writer)
{
    if (r->ring == NULL) {
        begin_anew(r, RECENT_NOTES_MIN);
    }
    struct recent_note *n = &r->ring[r->count & (r->size - 1)];
    if (r->count++ >= r->size) {
        recent_raise_floor(r, n->highest);
    }
    head_of(n->head, key);
    n->highest = r->highest = ts > r->highest ? ts : r->highest;
    n->writer = writer;
}

bool recent_may_hold(struct recent *r, const struct key_span *span, uint64_t from, uint64_t self,
                     uint64_t most)
{
    if (from < r->floor) {
        if (r->count > r->size && r->size < most) {
            begin_anew(r, r->size * 8);
        }
        return true;
    }
    uint8_t low[HEAD_BYTES], high[HEAD_BYTES];
    head_of(low, span->start);
    head_of(high, span->is_point ? span->start : span->end);
    bool is_open = !span->is_point && span->end.len == 0;
    for (uint64_t back = 1; back <= r->count && back <= r->size; back++) {
        const struct recent_note *n = &r->ring[(r->count - back) & (r->size - 1)];
        if (n->highest <= from) {
            break;
        }
        if (back > most || (n->writer != self && memcmp(n->head, low, HEAD_BYTES) >= 0 &&
                            (is_open || memcmp(n->head, high, HEAD_BYTES) <= 0))) {
            return true;
        }
    }
    return false;
}
