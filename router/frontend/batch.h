/*
 * Drivers send a batch as Bind, perhaps Describe, and Execute for each statement, and one Sync at the
 * end. If all of that has arrived, the session may forward it as a whole (router/forward.h).
 */
#ifndef ROUTER_FRONTEND_BATCH_H
#define ROUTER_FRONTEND_BATCH_H

#include "pgwire.h"

/* What a Bind message says. Its memory is the message's and the arena's. */
struct bound {
    const char *portal;
    struct prepared *prepared;
    struct datum *params;
    int nparams;
    int16_t *formats; /* of the result */
    int nformats;
};

/* query.c. The first finds the statement of a Bind message, and the second then reads the rest. */
struct status *bind_find(struct conn *c, struct slice body, struct bound *out) STATUS_MUST_CHECK;
struct status *bind_read(struct conn *c, struct slice body, struct arena *a,
                         struct bound *io) STATUS_MUST_CHECK;

/* `first` is a Bind that has just been taken from the input. If *out_done is true, that message and all
 * further ones before Sync have been answered and taken, apart from the error that is returned. */
struct status *batch_forward(struct fiber *f, struct conn *c, struct slice first,
                             bool *out_done) STATUS_MUST_CHECK;

#endif
