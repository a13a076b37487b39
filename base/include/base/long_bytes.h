/*
 * Buffers for values of many megabytes. Copying 64 MB into fresh memory takes a loop 80 ms, four
 * fifths of which are page faults. Who takes these beforehand, giving way in between, can then run
 * an encoder that cannot give way.
 */
#ifndef BASE_LONG_BYTES_H
#define BASE_LONG_BYTES_H

#include "base/buf.h"

struct arena;
struct fiber;

#define LONG_BYTES ((size_t)4 << 20)

struct status *long_reserve_slowly(struct fiber *f, struct buf *b, size_t n) STATUS_MUST_CHECK;

/* As buf_reserve(). If the buffer gets long, it parks, and the room is resident afterwards. Nobody
 * else may use the buffer meanwhile. An error tells of a cancel or a deadline. */
STATUS_MUST_CHECK static inline struct status *long_reserve(struct fiber *f, struct buf *b,
                                                            size_t n)
{
    if (b->len + n >= LONG_BYTES) {
        return long_reserve_slowly(f, b, n);
    }
    buf_reserve(b, n);
    return NULL;
}

/* Such a buffer's memory becomes the arena's, and is charged like an allocation of `size`. */
void arena_take(struct arena *a, void *p, size_t size);

#endif
