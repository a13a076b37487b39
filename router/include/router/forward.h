/*
 * For a front end that has several statements and their Sync at hand: the session may run them all on
 * another node, in one round trip (router/session/forward/README.md).
 */
#ifndef ROUTER_FORWARD_H
#define ROUTER_FORWARD_H

#include "router/session.h"

struct batch_statement {
    struct prepared *prepared;
    const struct datum *params; /* as many as it has */
};

struct batch_sink {
    struct sink *sink;
    void (*begin)(void *ctx, int index); /* before anything is told of a statement; or NULL */
    void *ctx;
};

/* Two tests that spare the front end its look ahead. The first is the cheaper one. */
bool session_may_forward(struct session *s);
bool session_would_forward_batch(struct session *s, struct prepared *last);
/* If *out_done is false, nothing has happened, and the front end binds and executes them as usual.
 * Otherwise the batch has run to its end or to its first error, and only session_sync() is left. */
struct status *session_forward_batch(struct fiber *f, struct session *s,
                                     const struct batch_statement *batch, int count,
                                     const struct batch_sink *to, bool *out_done) STATUS_MUST_CHECK;

#endif
