/*
 * One end of a reliable stream of records over frames, which may be lost, repeated or overtaken.
 *
 * Records are cut into numbered segments. The receiver acknowledges the last segment that it has in
 * order, and the sender repeats what stays unacknowledged. So a relay keeps no state, and a stream
 * can change its route. A stream does no input or output, and has no clock.
 */
#ifndef SERVER_LINKS_STREAM_H
#define SERVER_LINKS_STREAM_H

#include "base/list.h"
#include "frame.h"

#define STREAM_QUEUE_BYTES_MAX ((size_t)160 << 20)

struct stream {                      /* private */
    struct list sent, unsent;        /* segments */
    uint64_t written, acknowledged;  /* segment numbers */
    size_t sent_bytes, queued_bytes; /* the latter includes the former */
    unsigned idle_rounds, patience;
    struct list early; /* segments that came before their turn, by number */
    uint64_t received;
    bool owes_acknowledgement;
    struct buf in;
    size_t in_read;
};

struct stream *stream_create(void);
/* NULL is fine. */
void stream_destroy(struct stream *s);
/* False: the queue is full, and the record is not taken. */
bool stream_write(struct stream *s, struct slice record);
/* Sets number, echo and payload for the next frame. False: none has to be sent. */
bool stream_next_frame(struct stream *s, struct frame *f);
/* Returns whether the frame has brought the stream forward. */
bool stream_take_frame(struct stream *s, const struct frame *f);
/* The next whole record, which is valid until the next read or frame. */
bool stream_read(struct stream *s, struct slice *out_record);
/* Once a round: repeats segments if nothing has been acknowledged for a while. */
void stream_tick(struct stream *s);
/* Repeats all that is unacknowledged, and the last acknowledgement. */
void stream_repeat(struct stream *s);
/* Makes sure that the next frame is sent, even if it is empty. */
void stream_show_life(struct stream *s);

#endif
