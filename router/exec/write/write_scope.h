/*
 * How a statement writes if users' code runs before it has written all its rows (enum write_mode).
 *
 * It reads in a view, so that it does not meet what that code writes (V2), and it changes a row only
 * if that code has not (V3). If the code runs for each row, it must see the rows before its own. The
 * statement then goes in *steps* of one row, whose operations wait in a write buffer.
 */
#ifndef ROUTER_EXEC_WRITE_SCOPE_H
#define ROUTER_EXEC_WRITE_SCOPE_H

#include "pipeline.h"
#include "write_buffer.h"

/* It must not move between its begin and its end. */
struct write_scope {
    struct run *r; /* NULL: there is nothing to end */
    struct txn_view *view, *outer_view;
    bool is_stepwise;
    struct write_buffer buffer;
};

/* write_scope_end() must follow, also after an error. */
struct status *write_scope_begin(struct write_scope *s, struct run *r) STATUS_MUST_CHECK;
/* Makes a pipeline of the statement follow the scope. */
void write_scope_add(struct write_scope *s, struct pipeline *p);
/* Takes the statement's error so far, and returns the one to report. */
struct status *write_scope_end(struct write_scope *s, struct status *st) STATUS_MUST_CHECK;

#endif
