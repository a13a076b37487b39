#include "quoted.h"

#include "base/stack.h"

static bool needs_escape(uint8_t c)
{
    return c == '"' || c == '\\';
}

void quoted_put(struct buf *out, struct slice text, enum quoted_escape escape)
{
    size_t size = text.len + 2;
    for (size_t i = 0; i < text.len; i++) {
        size += needs_escape(text.data[i]);
    }
    buf_reserve(out, size);
    if (stack_cuts_output(size)) {
        return;
    }
    uint8_t *to = buf_extend(out, size);
    *to++ = '"';
    for (size_t i = 0; i < text.len; i++) {
        uint8_t c = text.data[i];
        if (needs_escape(c)) {
            *to++ = escape == QUOTED_DOUBLED ? c : '\\';
        }
        *to++ = c;
    }
    *to = '"';
}
