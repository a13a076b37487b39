/*
 * The write buffer: while a statement fires triggers row by row, key operations wait here, so that
 * many rows share one request.
 *
 * The firing statement opens the buffer and closes it. It takes that statement's own rows, and
 * those of the plain INSERTs that its triggers run, such as the rows of an audit table.
 *
 * Invariants
 *  1 Nobody can tell that an operation waits. The buffer is sent before any other inner statement,
 *    before a block with exception handlers, before a notice, and before an error is reported.
 *  2 It takes nothing while such a statement or block runs. So an operation's error, however late it
 *    comes, is one that no handler inside the firing statement could have caught.
 *  3 Of several errors the earliest operation's is reported, with the context of its statement. Once
 *    the buffer has failed, it answers every call with that error.
 *  4 An INSERT that the buffer takes is never undone alone, since the undo could reach the
 *    operations of earlier statements. Its conflicts go to the firing statement.
 */
#ifndef ROUTER_EXEC_WRITE_BUFFER_H
#define ROUTER_EXEC_WRITE_BUFFER_H

#include "writer.h"

struct buffered_op;
struct buffer_origin;

/* deferred.buffer points at the one that takes operations now, if any does. */
struct write_buffer {
    struct run *r;         /* of the firing statement */
    struct txn_view *view; /* that its conditional writes refer to; or NULL */
    struct write_buffer *outer;
    const struct plan *taken; /* of the last inner statement that it has agreed to take */
    struct arena *arena;      /* NULL while it is empty */
    struct buffered_op *v;
    int n, cap;
    struct buffer_origin *origins;      /* the plans of the inner statements */
    const struct foreign_key **checked; /* the foreign keys that waiting checks belong to */
    int nchecked;
    struct status *error;
};

void write_buffer_open(struct write_buffer *b, struct run *r, struct txn_view *view);
/* Sends the rest. st is what has happened since the open; the result is the error to report.
 * is_last: the last request may carry the commit. */
struct status *write_buffer_close(struct write_buffer *b, struct status *st,
                                  bool is_last) STATUS_MUST_CHECK;

/* The buffer that takes the rows of this inner statement, or NULL. */
struct write_buffer *write_buffer_of(const struct run *r);
/* Moves the operations that w has gathered into the buffer. */
struct status *write_buffer_add(struct write_buffer *b, struct writer *w) STATUS_MUST_CHECK;
/* Sends what waits. b may be NULL. */
struct status *write_buffer_send(struct write_buffer *b) STATUS_MUST_CHECK;

/* Before an inner statement with this plan, or with NULL before anything else that has to see all
 * writes. Unless the buffer takes the plan's rows, this sends it and clears q->buffer. The caller
 * restores q->buffer afterwards. */
struct status *write_buffer_enter(struct deferred *q, const struct plan *plan) STATUS_MUST_CHECK;

#endif
