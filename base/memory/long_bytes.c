/* See base/long_bytes.h. */
#include "base/long_bytes.h"

#include "base/mem.h"
#include "base/scoped.h"
#include "base/turn.h"

enum {
    PAGE_BYTES = 4096,
    STEP_BYTES = 256 << 10,
    SLACK_BYTES = 1 << 20, /* for headers, so that callers may estimate */
};

static struct status *grow(struct fiber *f, struct buf *b, size_t n)
{
    SCOPED_BUF(other);
    other.cap = b->len + (n > b->len ? n : b->len) + SLACK_BYTES;
    other.data = mem_alloc(other.cap);
    while (other.len < b->len) {
        size_t left = b->len - other.len;
        buf_put(&other, b->data + other.len, left < STEP_BYTES ? left : STEP_BYTES);
        TRY(turn_share(f));
    }
    struct buf old = *b;
    *b = other;
    other = old;
    return NULL;
}

struct status *long_reserve_slowly(struct fiber *f, struct buf *b, size_t n)
{
    TRY(n > b->cap - b->len ? grow(f, b, n) : NULL);
    for (size_t at = PAGE_BYTES; at < n; at += PAGE_BYTES) {
        b->data[b->len + at] = 0;
        TRY(at % STEP_BYTES == 0 ? turn_share(f) : NULL);
    }
    return n >= LONG_BYTES && f != NULL ? fiber_yield(f)
                                        : NULL; /* the copy gets a turn of its own */
}
