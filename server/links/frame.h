/*
 * A frame is a message of this folder. It travels on either port, and may be lost or overtaken.
 *
 *   3 u8 | kind u8 | flags u8 | allowance u8 | from u64 | to u64 | incarnation u64 | token u64 |
 *   epoch u64 | number u64 | echo u64 | payload
 *
 * The payload of a PROBE_REPLY is its sender's incarnation u64 | clock in nanoseconds u64.
 *
 * The first byte tells it from a Raft envelope, which begins with 1 or 2. On the gRPC port, it is a
 * field of the envelope (api/frames.h).
 */
#ifndef SERVER_LINKS_FRAME_H
#define SERVER_LINKS_FRAME_H

#include "base/buf.h"

#define FRAME_MARK 3
#define FRAME_HEADER_BYTES 60

enum frame_kind {
    FRAME_PROBE = 1, /* measures a direct link */
    FRAME_PROBE_REPLY,
    FRAME_SCOUT, /* tests a route */
    FRAME_SCOUT_REPLY,
    FRAME_RAFT,    /* a Raft envelope */
    FRAME_CALLS,   /* a segment of the caller's stream; number 0 only acknowledges */
    FRAME_ANSWERS, /* the same of the callee */
};

enum frame_flag {
    FRAME_OF_RAFT = 1,     /* the probe measures the Raft port */
    FRAME_IN_DOUBT = 2,    /* its reply is wanted on both ports */
    FRAME_HEARS_NONE = 4,  /* its sender gets no Raft traffic from the receiver */
    FRAME_HAS_DROPPED = 8, /* when the callee drew this token, it dropped a detour's calls */
    FRAME_BULK = 16,
};

struct frame {
    uint8_t kind, flags;
    uint8_t allowance; /* SCOUT_REPLY: rounds that the sender's long answers may take */
    uint64_t from, to;
    uint64_t incarnation;  /* of the node that probes, scouts or calls; a reply repeats it */
    uint64_t token, epoch; /* calls.c */
    uint64_t number;       /* the round of a probe or scout, or the number of a segment */
    uint64_t echo;         /* when the probe was sent, or the last segment received in order */
    struct slice payload;
};

static inline bool frame_is_marked(struct slice bytes)
{
    return bytes.len > 0 && bytes.data[0] == FRAME_MARK;
}

void frame_put(struct buf *out, const struct frame *f);
/* False: it is damaged. The payload is borrowed. */
bool frame_read(struct slice bytes, struct frame *out);

#endif
