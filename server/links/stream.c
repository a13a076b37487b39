/* See stream.h. */
#include "stream.h"

#define SEGMENT_BYTES ((size_t)64 << 10)
/* Small enough that Raft's heartbeats, which share the connections, do not wait long behind it. */
#define WINDOW_BYTES ((size_t)2 << 20)
#define WINDOW_SEGMENTS 1024
#define PATIENCE_MIN 2 /* rounds */
#define PATIENCE_MAX 8

struct segment {
    struct list link;
    uint64_t number;
    struct buf bytes;
};

static struct segment *segment_of(struct list *item)
{
    return LIST_ITEM(item, struct segment, link);
}

static void segment_free(struct segment *x)
{
    buf_deinit(&x->bytes);
    mem_free(x);
}

struct stream *stream_create(void)
{
    struct stream *s = MEM_NEW(struct stream);
    list_head_init(&s->sent);
    list_head_init(&s->unsent);
    list_head_init(&s->early);
    s->patience = PATIENCE_MIN;
    return s;
}

void stream_destroy(struct stream *s)
{
    if (s == NULL) {
        return;
    }
    list_splice_back(&s->sent, &s->unsent);
    list_splice_back(&s->sent, &s->early);
    while (!list_is_empty(&s->sent)) {
        segment_free(segment_of(list_pop_front(&s->sent)));
    }
    buf_deinit(&s->in);
    mem_free(s);
}

/* ---- sending ---- */

static void append(struct stream *s, struct slice bytes)
{
    s->queued_bytes += bytes.len;
    while (bytes.len > 0) {
        /* A segment that has left once never changes. */
        struct segment *x = list_is_empty(&s->unsent) ? NULL : segment_of(s->unsent.prev);
        if (x == NULL || x->number != 0 || x->bytes.len == SEGMENT_BYTES) {
            x = MEM_NEW(struct segment);
            list_push_back(&s->unsent, &x->link);
        }
        size_t room = SEGMENT_BYTES - x->bytes.len;
        size_t n = bytes.len < room ? bytes.len : room;
        buf_put(&x->bytes, bytes.data, n);
        bytes = slice_make(bytes.data + n, bytes.len - n);
    }
}

bool stream_write(struct stream *s, struct slice record)
{
    if (s->queued_bytes + record.len > STREAM_QUEUE_BYTES_MAX) {
        return false;
    }
    uint8_t length[4];
    set_u32(length, (uint32_t)record.len);
    append(s, slice_make(length, sizeof(length)));
    append(s, record);
    return true;
}

bool stream_next_frame(struct stream *s, struct frame *f)
{
    bool is_due = s->owes_acknowledgement;
    s->owes_acknowledgement = false;
    f->number = 0;
    f->echo = s->received;
    f->payload = slice_make(NULL, 0);
    struct segment *x = list_is_empty(&s->unsent) ? NULL : segment_of(s->unsent.next);
    if (x == NULL || s->sent_bytes >= WINDOW_BYTES ||
        (x->number == 0 && s->written - s->acknowledged >= WINDOW_SEGMENTS)) {
        return is_due;
    }
    list_push_back(&s->sent, list_pop_front(&s->unsent));
    s->sent_bytes += x->bytes.len;
    x->number = x->number != 0 ? x->number : ++s->written;
    f->number = x->number;
    f->payload = buf_slice(&x->bytes);
    return true;
}

void stream_show_life(struct stream *s)
{
    s->owes_acknowledgement = true;
}

void stream_repeat(struct stream *s)
{
    list_splice_back(&s->sent, &s->unsent);
    list_splice_back(&s->unsent, &s->sent);
    s->sent_bytes = 0;
    s->idle_rounds = 0;
    s->owes_acknowledgement = true;
}

void stream_tick(struct stream *s)
{
    if (!list_is_empty(&s->sent) && ++s->idle_rounds > s->patience) {
        s->patience = s->patience < PATIENCE_MAX ? s->patience * 2 : PATIENCE_MAX;
        stream_repeat(s);
    }
}

static bool take_acknowledgement(struct stream *s, uint64_t number)
{
    if (number <= s->acknowledged || number > s->written) {
        return false;
    }
    for (; s->acknowledged < number; s->acknowledged++) {
        bool was_sent = !list_is_empty(&s->sent);
        struct segment *x = segment_of(list_pop_front(was_sent ? &s->sent : &s->unsent));
        s->sent_bytes -= was_sent ? x->bytes.len : 0;
        s->queued_bytes -= x->bytes.len;
        segment_free(x);
    }
    s->idle_rounds = 0;
    s->patience = PATIENCE_MIN;
    return true;
}

/* ---- receiving ---- */

static void keep_early(struct stream *s, const struct frame *f)
{
    struct list *before = s->early.prev;
    while (before != &s->early && segment_of(before)->number > f->number) {
        before = before->prev;
    }
    if (before == &s->early || segment_of(before)->number != f->number) {
        struct segment *x = MEM_NEW(struct segment);
        x->number = f->number;
        buf_put_slice(&x->bytes, f->payload);
        list_insert_before(before->next, &x->link);
    }
}

bool stream_take_frame(struct stream *s, const struct frame *f)
{
    bool has_moved = take_acknowledgement(s, f->echo);
    s->owes_acknowledgement |= f->number != 0;
    if (f->number <= s->received || f->number > s->received + WINDOW_SEGMENTS ||
        f->payload.len > SEGMENT_BYTES) {
        return has_moved;
    }
    if (f->number > s->received + 1) {
        keep_early(s, f);
        return has_moved;
    }
    s->received++;
    buf_put_slice(&s->in, f->payload);
    while (!list_is_empty(&s->early) && segment_of(s->early.next)->number == s->received + 1) {
        struct segment *x = segment_of(list_pop_front(&s->early));
        s->received++;
        buf_put_slice(&s->in, buf_slice(&x->bytes));
        segment_free(x);
    }
    return true;
}

bool stream_read(struct stream *s, struct slice *out_record)
{
    size_t left = s->in.len - s->in_read;
    if (left >= 4 && left - 4 >= get_u32(s->in.data + s->in_read)) {
        *out_record = slice_make(s->in.data + s->in_read + 4, get_u32(s->in.data + s->in_read));
        s->in_read += 4 + out_record->len;
        return true;
    }
    if (s->in_read > 0) { /* A new buffer, so that a long record does not keep its memory. */
        struct buf rest = {0};
        buf_put(&rest, s->in.data + s->in_read, left);
        buf_deinit(&s->in);
        s->in = rest;
        s->in_read = 0;
    }
    return false;
}
