/*
 * The answer to a statement matches its outcome: after an error nothing is committed, unless the
 * error is 08007. This is the part of that rule which front ends see; session/answer.h has the rest.
 */
#ifndef ROUTER_ANSWER_H
#define ROUTER_ANSWER_H

#include "router/session.h"

struct answer_form {           /* in which a client gets rows */
    struct encoding *encoding; /* NULL: UTF-8 */
    const int16_t *formats;    /* as in Bind: none means text, and one goes for all columns */
    int nformats;
    size_t row_bytes_max;
};

/* For sink.check_rows. It converts the rows one at a time and keeps nothing, so it fails as sending
 * them would: on a character that the encoding lacks, or on a row that is too long or too deep. */
struct status *answer_check_form(struct fiber *f, struct session *s, const struct answer_form *form,
                                 const struct batch *b) STATUS_MUST_CHECK;

/* Whether the session's latest statement has committed something, and has not failed. */
bool answer_is_committed(const struct session *s);

/* The connection is ending. From now on a cancel also ends the sending of a committed statement's
 * rows, which could otherwise wait for ever for a client that does not read. */
void answer_give_up(struct session *s);

#endif
