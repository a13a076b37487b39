/*
 * The notices of stored code, and its lines of CONTEXT.
 *
 * A try that meets a conflict is undone, and the client should not see what it had to say. So a
 * notice that is raised while code runs is *held* until the client's statement sends rows or ends.
 * It waits until 64 kB or one second have gathered, and longer if the statement is alone. A later try
 * has to raise the notices that were sent by then again, in the same order. They are compared by a hash,
 * and not sent twice.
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

struct notices_mark { /* the first notices of the client's statement */
    uint64_t count, hash;
};

struct held_notices { /* of the client's statement; zeroed: there are none */
    struct held_notice *v;
    int n, cap;
    size_t bytes;
    uint64_t since_ns;
    struct notices_mark raised; /* by this try */
    struct notices_mark sent;   /* by any try */
    bool is_different;          /* This try has raised others than were sent. */
};

/* Appends the lines of the code from `from` outwards. */
void inner_context_put(const struct inner_context *from, struct buf *out);

/* Sends the notice, or holds it. Takes st. */
void notices_add(struct session *s, struct status *st, const char *severity);
/* For advice that is useless once the statement has ended. It is neither held nor compared. Takes st. */
struct status *notices_warn_now(struct fiber *f, struct session *s,
                                struct status *st) STATUS_MUST_CHECK;
/* The mark after the last notice of this try. */
struct notices_mark notices_raised(const struct session *s);
/* Forgets those that were raised after the mark. */
void notices_undo_to(struct session *s, struct notices_mark mark);
/* At the end of a try: a conflict if the client has received notices that this try has not raised. */
struct status *notices_check(struct session *s) STATUS_MUST_CHECK;
/* Gives the client's sink all that are held. */
void notices_release(struct session *s);
/* The same if there are many, or if the oldest will have waited long enough after `wait_ns` more. It
 * also waits for a slow client. */
struct status *notices_send_due(struct fiber *f, struct session *s,
                                uint64_t wait_ns) STATUS_MUST_CHECK;

#endif
