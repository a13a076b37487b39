/* What the streams of tcp.c share on their loop. */
#ifndef BASE_OUTBOX_H
#define BASE_OUTBOX_H

#include "base/loop.h"
#include "net/writes.h"

struct outbox {
    struct list streams; /* that have bytes to send */
    struct task flush;
    struct writes writes;
};

struct outbox *loop_uv_outbox(struct loop *l);

#endif
