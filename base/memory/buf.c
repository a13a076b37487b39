/* The byte buffer and the sticky reader of base/buf.h. */
#include "base/buf.h"

#include "account_internal.h"
#include "base/arena.h"
#include "base/check.h"
#include "base/mem.h"
#include "loop/loop_internal.h"
#include "loop/stack_internal.h"

#include <stdio.h>

#define BUF_FIRST_CAP 64

static const uint8_t nothing[1];

void buf_init(struct buf *b)
{
    *b = (struct buf){0};
}

void buf_deinit(struct buf *b)
{
    mem_free(b->data);
    *b = (struct buf){0};
}

/* The capacity for a buffer that needs `size` bytes and would double to `cap`, while the fiber works
 * for an account. It stops at the limit, so that passing the limit takes one more call. */
static size_t within_limits(struct buf *b, struct account *a, size_t size, size_t cap)
{
    size_t room = account_room(a, b->cap);
    if (size <= room) {
        return cap < room ? cap : room;
    }
    if (account_is_runaway(a, size) && fiber_can_be_abandoned()) {
        buf_deinit(b);
        check_abandon("a buffer has grown to twice the memory limit without checking it");
    }
    stack_defer_error(account_check(a, size));
    return size + size / 4;
}

/* The same where a shard evaluates a client's expression. The limit is that of its arenas. */
static size_t within_default(size_t size, size_t cap)
{
    if (size <= ARENA_BUDGET_DEFAULT) {
        return cap < ARENA_BUDGET_DEFAULT ? cap : ARENA_BUDGET_DEFAULT;
    }
    stack_defer_error(status_detail(status_sql(LIMIT, "53200", "out of memory for this request"),
                                    "A value that a shard computes may take %zu MB.",
                                    ARENA_BUDGET_DEFAULT >> 20));
    return size + size / 4;
}

void buf_grow(struct buf *b, size_t n)
{
    ASSERT_MSG(n <= SIZE_MAX / 4 && b->len <= SIZE_MAX / 4, "a buffer of absurd size");
    size_t cap = b->cap ? b->cap : BUF_FIRST_CAP;
    while (cap - b->len < n) {
        cap *= 2;
    }
    if (cap > ACCOUNT_SMALL && account_running != NULL) {
        cap = within_limits(b, account_running, b->len + n, cap);
    } else if (cap > ACCOUNT_SMALL && fiber_evaluates()) {
        cap = within_default(b->len + n, cap);
    }
    b->data = b->data == NULL ? mem_alloc(cap) : mem_realloc(b->data, cap);
    b->cap = cap;
}

void buf_put_long_varint(struct buf *b, uint64_t v)
{
    buf_reserve(b, VARINT_BYTES_MAX);
    b->len = (size_t)(set_varint(b->data + b->len, v) - b->data);
}

void buf_put_cstr(struct buf *b, const char *s)
{
    buf_put(b, s, strlen(s) + 1);
}

void buf_printf(struct buf *b, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    /* Most output functions print plain strings, for which vsnprintf() takes ten times as long. */
    const char *plain = strcmp(fmt, "%s") == 0     ? va_arg(args, const char *)
                        : strchr(fmt, '%') == NULL ? fmt
                                                   : NULL;
    va_end(args);
    if (plain != NULL) {
        size_t len = strlen(plain);
        buf_put(b, plain, len + 1); /* with a terminator, as vsnprintf() leaves one */
        b->len--;
        return;
    }
    va_start(args, fmt);
    va_list again;
    va_copy(again, args);
    buf_reserve(b, BUF_FIRST_CAP);
    size_t room = b->cap - b->len;
    int n = vsnprintf((char *)b->data + b->len, room, fmt, args);
    ASSERT(n >= 0);
    if ((size_t)n >= room) {
        buf_reserve(b, (size_t)n + 1);
        (void)vsnprintf((char *)b->data + b->len, (size_t)n + 1, fmt, again);
    }
    b->len += (size_t)n;
    va_end(again);
    va_end(args);
}

uint8_t *buf_take(struct buf *b, size_t *out_len)
{
    uint8_t *data = b->data == NULL ? mem_alloc(1) : b->data;
    *out_len = b->len;
    *b = (struct buf){0};
    return data;
}

void reader_init(struct reader *r, struct slice s)
{
    r->pos = s.len ? s.data : nothing;
    r->end = r->pos + s.len;
    r->failed = false;
}

uint64_t read_long_varint(struct reader *r)
{
    uint64_t v = 0;
    for (unsigned shift = 0; shift < 70; shift += 7) {
        const uint8_t *p = reader_take(r, 1);
        if (p == NULL) {
            return 0;
        }
        if (shift == 63 && *p > 1) {
            break; /* more than 64 bits */
        }
        v |= (uint64_t)(*p & 0x7f) << shift;
        if (*p < 0x80) {
            return v;
        }
    }
    r->failed = true;
    r->pos = r->end;
    return 0;
}

const char *read_cstr(struct reader *r)
{
    size_t left = r->failed ? 0 : reader_left(r);
    const uint8_t *nul = left ? memchr(r->pos, 0, left) : NULL;
    if (nul == NULL) {
        r->failed = true;
        r->pos = r->end;
        return "";
    }
    const char *s = (const char *)r->pos;
    r->pos = nul + 1;
    return s;
}

size_t read_count(struct reader *r, size_t min_size)
{
    uint64_t n = read_varint(r);
    if (n > reader_left(r) / (min_size ? min_size : 1)) {
        r->failed = true;
        r->pos = r->end;
        return 0;
    }
    return (size_t)n;
}

struct status *reader_finish(const struct reader *r, const char *what)
{
    if (r->failed || r->pos != r->end) {
        return status_new(CORRUPT, "%s: truncated or damaged", what);
    }
    return NULL;
}

void buf_put_decimal(struct buf *b, uint64_t n)
{
    char digits[20];
    size_t at = sizeof(digits);
    do {
        digits[--at] = (char)('0' + n % 10);
        n /= 10;
    } while (n > 0);
    buf_put(b, digits + at, sizeof(digits) - at);
}
