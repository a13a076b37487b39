/*
 * What a session asks of the services above it, and the events that it reports to them.
 * router_hooks.c fills the table in; the headers of the services describe each function.
 */
#ifndef ROUTER_SESSION_HOOKS_H
#define ROUTER_SESSION_HOOKS_H

#include "router/session.h"
#include "stats/usage.h"

struct routine_language;
struct system_rows;

enum watch_event {
    WATCH_OTHER,
    WATCH_READ,
    WATCH_WRITE,
    WATCH_DDL, /* from here on always audited */
    WATCH_PRIVILEGE,
    WATCH_ADMIN,
};

/* A running statement, as the statistics and the logs see it (observe/watch.h). */
struct watch {
    struct watch *outer;
    struct slice text;
    struct slice plan_text; /* of EXECUTE: what was prepared; else the text */
    struct plan *plan;      /* a reference; or NULL */
    int64_t began_us;
    uint64_t duration_us, txn_number, rows, query_id;
    enum watch_event event;
    enum latency latency;
    bool is_utility;   /* counted by its own text, whichever plans it runs */
    bool is_unparsed;  /* any part of the text may be a password */
    bool is_continued; /* more rows of a portal */
    bool is_chosen;    /* for the audit log, whatever its kind */
};

struct session_hooks {
    /* Events, for observe/. */
    void (*statement_begin)(struct session *s, struct watch *w, struct slice text);
    struct status *(*statement_parsed)(struct session *s, const struct parsed *p, int i);
    void (*statement_portal)(const struct portal *p);
    struct status *(*statement_tables)(struct session *s, const struct plan *p);
    struct status *(*statement_end)(struct session *s, struct status *st);
    struct status *(*statement_refused)(struct session *s, struct slice text,
                                        const struct parsed *p, struct status *st);
    void (*admin_call)(struct session *s, const char *function, uint64_t target,
                       const struct status *st);
    void (*txn_end)(struct session *s, const char *outcome);
    void (*logout)(struct session *s);
    /* A session that holds replication slots ends. */
    void (*end_slots)(struct fiber *f, struct session *s);

    /* Statements that a service runs. */
    struct status *(*run_do)(struct fiber *f, struct session *s, const struct parsed *p, int i,
                             struct sink *sink);
    struct status *(*run_archive)(struct fiber *f, struct session *s, const char *text,
                                  struct sink *sink);

    const struct routine_language *plpgsql; /* routine_frame.h */

    /* Functions and relations that a service provides. */
    struct status *(*large_function)(struct session *s, const struct func_def *fn,
                                     const struct datum *args, struct arena *a, struct datum *out);
    struct status *(*slot_function)(struct session *s, const struct func_def *fn,
                                    const struct datum *args, int nargs, struct arena *a,
                                    struct datum *out);
    struct status *(*catalog_function)(struct fiber *f, struct exec *x, const struct func_def *fn,
                                       const struct datum *args, int nargs, struct datum *out,
                                       bool *out_known);
    struct status *(*system_rows)(struct fiber *f, struct exec *x, struct system_rows *rows);
};

#endif
