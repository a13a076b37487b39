/*
 * A statement while it runs, for all who want to know of it afterwards: the metrics,
 * pg_stat_statements, the log of slow statements, the audit log.
 *
 * A watch lies on the stack of who runs the statement; those of a DO block's statements nest. It spans
 * all tries, so a statement is told once. Unless a log wants it, one that has run before costs no
 * allocation and no look at its text: its plan remembers its id. The clock is read once at each
 * border between statements, which pg_stat_activity needs anyway.
 */
#ifndef ROUTER_OBSERVE_WATCH_H
#define ROUTER_OBSERVE_WATCH_H

#include "session/session_internal.h"
#include "stats/usage.h"

void watch_begin(struct session *s, struct watch *w, struct slice text);
/* What kind it is. An error: the audit log refuses it. */
struct status *watch_parsed(struct session *s, const struct parsed *p, int i) STATUS_MUST_CHECK;
/* A portal is about to run for it. */
void watch_portal(const struct portal *p);
/* It is about to use the plan's tables. An error: the audit log refuses it. */
struct status *watch_tables(struct session *s, const struct plan *p) STATUS_MUST_CHECK;
/* Returns st. */
struct status *watch_end(struct session *s, struct status *st) STATUS_MUST_CHECK;
/* A text that has not come to run; p is NULL unless it has been parsed. Returns st. */
struct status *watch_refused(struct session *s, struct slice text, const struct parsed *p,
                             struct status *st) STATUS_MUST_CHECK;

/* ---- trail.c: the lines of the logs ---- */

bool trail_wants_tables(struct session *s, const struct plan *p);
void trail_statement(struct session *s, const struct watch *w, const struct status *st);
void trail_slow(struct session *s, const struct watch *w, const struct status *st);
/* A function that administers. target: a pid, a job, or 0. */
void trail_call(struct session *s, const char *function, uint64_t target, const struct status *st);
/* Its transaction has ended so; told if one of its statements was. */
void trail_txn_end(struct session *s, const char *outcome);
void trail_logout(struct session *s);

#endif
