/* See frame.h. */
#include "frame.h"

void frame_put(struct buf *out, const struct frame *f)
{
    buf_reserve(out, FRAME_HEADER_BYTES + f->payload.len);
    buf_put(out, (uint8_t[]){FRAME_MARK, f->kind, f->flags, f->allowance}, 4);
    const uint64_t numbers[] = {f->from,  f->to,     f->incarnation, f->token,
                                f->epoch, f->number, f->echo};
    for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++) {
        buf_put_u64(out, numbers[i]);
    }
    buf_put_slice(out, f->payload);
}

bool frame_read(struct slice bytes, struct frame *out)
{
    if (!frame_is_marked(bytes) || bytes.len < FRAME_HEADER_BYTES) {
        return false;
    }
    struct reader r;
    reader_init(&r, bytes);
    (void)read_u8(&r);
    out->kind = read_u8(&r);
    out->flags = read_u8(&r);
    out->allowance = read_u8(&r);
    out->from = read_u64(&r);
    out->to = read_u64(&r);
    out->incarnation = read_u64(&r);
    out->token = read_u64(&r);
    out->epoch = read_u64(&r);
    out->number = read_u64(&r);
    out->echo = read_u64(&r);
    out->payload = read_raw(&r, reader_left(&r));
    return out->from != 0 && out->to != 0 && out->from != out->to;
}
