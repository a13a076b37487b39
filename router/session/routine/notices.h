/*
 * The notices of stored code, and its lines of CONTEXT.
 *
 * A try that meets a conflict is undone, and the client should not see what it had to say. So a
 * notice that is raised while code runs is *held* until the client's statement sends rows or ends.
 * It waits at most until 64 kB or one second have gathered. What was sent by then is not sent again
 * by a later try (told.c).
 */
#ifndef ROUTER_SESSION_NOTICES_H
#define ROUTER_SESSION_NOTICES_H

#include "base/buf.h"
#include "base/fiber.h"

struct session;

/* Code that is running, such as a function. The innermost is session.inner.context. */
struct inner_context {
    struct inner_context *outer;
    void (*put)(const struct inner_context *c,
                struct buf *out); /* its lines, without the last end */
};

struct held_notices { /* zeroed: there are none */
    struct held_notice *v;
    int n, cap;
    uint64_t count; /* of all that have been held: the number of the next one */
    size_t bytes;
    uint64_t since_ns;
};

/* Appends the lines of the code from `from` outwards. */
void inner_context_put(const struct inner_context *from, struct buf *out);

/* Sends the notice, or holds it. Takes st. */
void notices_add(struct session *s, struct status *st, const char *severity);
/* Forgets those from this number on. */
void notices_undo_to(struct session *s, uint64_t number);
/* Gives the client's sink all that are held. */
void notices_release(struct session *s);
/* The same if there are many, or if the oldest will have waited long enough after `wait_ns` more. It
 * also waits for a slow client. */
struct status *notices_send_due(struct fiber *f, struct session *s,
                                uint64_t wait_ns) STATUS_MUST_CHECK;

#endif
