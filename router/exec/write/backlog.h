/*
 * The operations of a statement that has too many to keep in memory.
 *
 * Between two batches of rows a writer that has gathered enough moves its operations to a backlog and
 * reuses their memory. There they are sorted (bulk/load.h) and wait, in a temporary file if need be,
 * for writer_flush(), which sends them phase by phase. So the statement still never reads its own
 * writes. What it cannot come to read leaves at once: enum write_early.
 *
 * A backlog lives as long as the arena of the run that its writer had when it was made.
 */
#ifndef ROUTER_EXEC_BACKLOG_H
#define ROUTER_EXEC_BACKLOG_H

#include "writer.h"

enum { GATHERED_BYTES = 4 << 20 }; /* from here on writer_make_room() moves the operations */

/* Whether the statement reads its table apart from finding the rows that it changes. */
bool reads_own_table(const struct run *r, const struct plan_write *pw);
/* Between two batches. Afterwards nothing that was in w->a may be used. */
struct status *writer_make_room(struct writer *w) STATUS_MUST_CHECK;
/* The same however little has gathered. */
struct status *writer_move(struct writer *w) STATUS_MUST_CHECK;
/* After an error, when w->early is EARLY_ALONE. */
void writer_abandon(struct fiber *f, struct writer *w);

/* Of a writer with a backlog: sends the deletes and puts; the checks. */
struct status *backlog_write(struct writer *w) STATUS_MUST_CHECK;
struct status *backlog_check(struct writer *w) STATUS_MUST_CHECK;

#endif
