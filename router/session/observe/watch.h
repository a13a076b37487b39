/*
 * A statement while it runs, for all who want to know of it afterwards: the metrics,
 * pg_stat_statements, the log of slow statements, the audit log.
 *
 * A watch lies on the stack of who runs the statement; those of a DO block's statements nest. It spans
 * all tries, so a statement is told once. Unless a log wants it, one that has run before costs no
 * allocation and no look at its text: its plan remembers its id. The clock is read once at each
 * border between statements, which pg_stat_activity needs anyway.
 */
#ifndef ROUTER_SESSION_OBSERVE_WATCH_H
#define ROUTER_SESSION_OBSERVE_WATCH_H

#include "router/session.h"
#include "stats/usage.h"

enum watch_event {
    WATCH_OTHER,
    WATCH_READ,
    WATCH_WRITE,
    WATCH_DDL, /* from here on always audited */
    WATCH_PRIVILEGE,
    WATCH_ADMIN,
};

/* A running statement, as the statistics and the logs see it. */
struct watch {
    struct watch *outer;
    struct slice text;
    struct slice plan_text; /* of EXECUTE: what was prepared; else the text */
    struct plan *plan;      /* a reference; or NULL */
    const struct portal *portal; /* that has the plan, while it runs; or NULL */
    const struct prepared *prepared; /* that has plan_text; or NULL */
    const struct time_use *time; /* once it has ended, unless it is nested; or NULL */
    int64_t began_us;
    uint64_t duration_us, txn_number, rows, query_id;
    uint64_t rows_read_before; /* by the session */
    struct read_places reads;  /* unless it is nested */
    struct read_places seen;   /* of the open transaction: what `reads` has, or earlier statements had */
    uint32_t values;           /* a hash of its parameters */
    enum watch_event event;
    enum latency latency;
    bool is_utility;          /* counted by its own text, whichever plans it runs */
    bool is_unparsed;         /* any part of the text may be a password */
    bool is_continued;        /* more rows of a portal */
    bool is_chosen;           /* for the audit log, whatever its kind */
    uint32_t audited_changes; /* how many statements within it the audit log has as changes */
    bool is_announced; /* by an "attempt" line */
};

void watch_begin(struct session *s, struct watch *w, struct slice text);
/* What kind it is. An error: the audit log refuses it. */
struct status *watch_parsed(struct session *s, const struct parsed *p, int i) STATUS_MUST_CHECK;
/* A portal is about to run for it. */
void watch_portal(const struct portal *p);
/* The portal has stopped, perhaps with another plan than it began with. */
void watch_portal_ran(const struct portal *p);
/* It is about to use the plan's tables. An error: the audit log refuses it. */
struct status *watch_tables(struct session *s, const struct plan *p) STATUS_MUST_CHECK;
/* The session is about to let go of its transaction. */
void watch_txn_ends(struct session *s);
/* Another node has run its query. */
void watch_forwarded_read(struct session *s);
/* Returns st. */
struct status *watch_end(struct session *s, struct status *st) STATUS_MUST_CHECK;
/* A text that has not come to run; p is NULL unless it has been parsed. Returns st. */
struct status *watch_refused(struct session *s, struct slice text, const struct parsed *p,
                             struct status *st) STATUS_MUST_CHECK;

/* ---- trail.c: the lines of the logs ---- */

bool trail_wants_tables(struct session *s, const struct plan *p);
void trail_statement(struct session *s, const struct watch *w, const struct status *st);
/* For audit.write_ahead. It parks until the line is on disk. */
struct status *trail_attempt(struct session *s, const struct watch *w) STATUS_MUST_CHECK;
void trail_slow(struct session *s, const struct watch *w, const struct status *st);
/* Whether the server log leaves out the statement's constants. */
bool trail_hides_constants(const struct session *s, const struct watch *w);
/* A function that administers. target: a pid, a job, or 0. */
void trail_call(struct session *s, const char *function, uint64_t target, const struct status *st);
/* Its transaction has ended so; told if one of its statements was. */
void trail_txn_end(struct session *s, const char *outcome);
/* For an exception block: logs that the audited changes since the mark are undone, if there are any. */
uint32_t trail_mark(const struct session *s);
void trail_rollback(struct session *s, uint32_t mark);
void trail_logout(struct session *s);

#endif
