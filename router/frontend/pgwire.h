/*
 * Inside of the PostgreSQL front end: a listener, its connections, and what encodes messages.
 *
 * A connection is a state machine without a stack: bytes go into its input queue, and only when a
 * whole message is there a fiber is started, which works through all that waits and ends. So an
 * idle connection costs its struct and a few kilobytes of buffers.
 *
 *            bytes                    whole message            queue empty
 *    IDLE ----------> (input queue) ----------------> BUSY -------------------> IDLE
 *      |                                                | FATAL, Terminate, peer gone
 *      +--- peer gone, timeout, shutdown --> BUSY ------+--> session closed, socket closed, freed
 *
 * Who frees: only the fiber, at its end (conn_finish). Everyone else sets a flag and, when no
 * fiber runs, starts one. Everything on the router's loop.
 */
#ifndef ROUTER_FRONTEND_PGWIRE_H
#define ROUTER_FRONTEND_PGWIRE_H

#include "base/fiber.h"
#include "base/lobby.h"
#include "base/metrics.h"
#include "base/tcp.h"
#include "catalog/passwords/scram.h"
#include "input.h"
#include "move.h"
#include "router/answer.h"
#include "router/encoding.h"
#include "router/router.h"
#include "router/session.h"

struct pgwire { /* Each loop with connections has one. That of loop 0 has the listeners. */
    struct router *router;
    struct loop *loop;
    struct tcp_listener *listener, *local_listener;
    struct list conns;
    uint32_t conn_count;
    struct lobby lobby;   /* those that have not logged in */
    const char *refusal;  /* of router/refusal.h; only loop 0 has one */
    size_t message_limit; /* bytes */
    bool is_closing;
    struct cond conn_ended;
    struct metric *m_conns, *m_accepted, *m_refused, *m_malformed, *m_moves;
    struct loads loads;
};

enum conn_phase {
    PHASE_STARTUP,  /* startup packet, SSL and GSS requests, cancel */
    PHASE_PASSWORD, /* the client is proving who it is */
    PHASE_READY,
};

struct conn {
    struct list link;
    struct lobby_seat seat;
    struct pgwire *pg;
    struct tcp *tcp;
    struct session *session;
    struct fiber *fiber; /* the one that works, NULL = idle */
    struct input in;
    struct buf out;
    struct sink sink;
    struct timer timer; /* login, or idle in transaction */
    struct timer check_timer; /* while reading is paused: is the client still there? */
    uint64_t check_ms;        /* client_connection_check_interval; 0 = never */
    struct timer input_timer; /* while the input has a claim: is the client slow? */
    size_t recent_bytes;      /* received since that timer was started */
    enum conn_phase phase;
    bool is_gone;      /* the peer closed or broke */
    bool is_ending;    /* Terminate or FATAL: the rest of the input is not read */
    bool is_paused;    /* reading stopped: too much waits */
    bool is_draining;  /* parked until the kernel has taken output */
    bool is_reading;   /* parked until input comes (COPY) */
    bool says_standby; /* the in_hot_standby that the client has */
    bool has_notified; /* notifications wait until the kernel has taken output */
    bool holds_answers; /* extended messages have come, and no Sync or Flush yet */
    bool skip_to_sync; /* after an error in the extended protocol */
    bool is_extended;  /* the running statement came by Execute: no RowDescription */
    bool saw_bytes, saw_ssl, saw_gss;
    bool is_copy_in;        /* CopyInResponse sent, data expected */
    struct buf held;        /* the message whose statement reads further messages (COPY) */
    const int16_t *formats; /* of the result being sent */
    int nformats;
    struct buf described;    /* the type_oid of each column, if one is a binary array of a domain */
    struct status *farewell; /* FATAL that waits for the running statement's answer; or NULL */
    struct whereabouts where;
    struct startup *startup; /* while logging in */
    struct wal_sender *sender; /* of a replication connection; or NULL */
    bool awaits_proxy;         /* The PROXY header is not complete yet, and `held` has its start. */
    char *client;              /* the peer's address, or the one that its PROXY header names */
    char *told_path;           /* the search_path that the client has; or NULL */
};

/* ---- conn.c ---- */
/* On loop 0. It ends in conn_refuse(), or in conn_start() on the connection's loop. */
void conn_accept(struct pgwire *pg, struct tcp *tcp);
void conn_refuse(struct pgwire *pg, struct tcp *tcp);
void conn_start(struct pgwire *pg, struct tcp *tcp);
void conn_leave_loop(struct conn *c);
/* A connection that has left its loop joins that of `pg`. tcp is NULL if the socket was lost. */
void conn_join_loop(struct conn *c, struct pgwire *pg, struct tcp *tcp);
/* Makes the connection end with this FATAL error (consumed) when it next can. */
void conn_terminate(struct conn *c, struct status *st);
/* Of struct session_events. */
void conn_ended(void *ctx, struct status *st);
void conn_notified(void *ctx);
void conn_liveness_changed(void *ctx, const struct tcp_liveness *l, uint64_t check_ms);
/* Sends the notifications that the client may have now, as far as it takes them. */
void conn_put_notifications(struct conn *c);
/* For session_on_lost(). */
void conn_lost(struct fiber *f, void *ctx, struct status *st);
/* Sends what is in c->out. Parks while the client does not read. */
struct status *conn_flush(struct fiber *f, struct conn *c) STATUS_MUST_CHECK;
/* conn_flush() when much has gathered. */
struct status *conn_flush_some(struct fiber *f, struct conn *c) STATUS_MUST_CHECK;
/* The next message, waiting for it. CANCELLED when the peer has gone. */
struct status *conn_read(struct fiber *f, struct conn *c, struct message *out,
                         bool *out_too_large) STATUS_MUST_CHECK;
/* The next message if it has arrived. One that is malformed or too large ends the connection. */
bool conn_poll(struct conn *c, struct message *out);
/* An error or notice, as the client reads it. */
void conn_put_error(struct conn *c, char type, const char *severity, const struct status *st);
/* Sends st (consumed) as FATAL; the connection ends after it. */
void conn_fatal(struct conn *c, struct status *st);
size_t conn_limit(const struct conn *c); /* of a message, now */

/* ---- startup.c ---- */
/* One startup packet, or one message of the password exchange. */
void startup_message(struct fiber *f, struct conn *c, const struct message *m);
void startup_free(struct startup *s);

/* ---- listen.c ---- */
struct pgwire *pgwire_new(struct router *r); /* without a listener */

/* ---- spread.c ---- */
/* The front end of loop 0 takes connections from other loops between these two. */
void spread_begin(struct pgwire *pg);
void spread_stop(struct pgwire *pg);
void spread_connection(struct pgwire *pg, struct tcp *tcp);
void spread_ended(struct pgwire *pg, unsigned home);
uint32_t spread_count(const struct pgwire *pg); /* of all loops */

/* ---- query.c ---- */
/* From PostgreSQL 18 on, a ParameterStatus tells of a new search_path before ReadyForQuery. */
void conn_put_search_path(struct conn *c);
void query_init(struct conn *c); /* fills the sink */
void query_message(struct fiber *f, struct conn *c, const struct message *m);
/* No further message is read. A Sync that follows a commit still gets its answer. */
void query_before_farewell(struct conn *c);
/* m was too large and has been skipped. */
void query_too_large(struct fiber *f, struct conn *c, const struct message *m);

/* ---- encode.c ---- */
/* Starts a message; message_end() fills in its length. */
size_t message_begin(struct buf *out, char type);
void message_end(struct buf *out, size_t at);
void put_message(struct buf *out, char type); /* without body */
void put_error(struct buf *out, char type, const char *severity, const struct status *st);
void put_notification(struct buf *out, const struct notification *n);
void put_parameter(struct buf *out, const char *name, const char *value);
void put_ready(struct buf *out, char txn_status);
/* Format of a result column: none given means text, one goes for all. */
int16_t format_of(const int16_t *formats, int nformats, int column);
void put_row_description(struct conn *c, const struct plan_column *cols, int ncols,
                         const int16_t *formats, int nformats);
/* The rows that follow have these columns and formats. Only the formats are borrowed. */
void expect_rows(struct conn *c, const struct plan_column *cols, int ncols, const int16_t *formats,
                 int nformats);
/* Makes the binary value that begins at `at` agree with the description of its column. */
void match_description(const struct conn *c, int column, struct buf *form, size_t at);
/* e: what the client speaks, NULL = UTF-8. 22P05: it cannot read a value; nothing is put. */
struct status *put_data_row(struct conn *c, struct encoding *e, const struct batch *b,
                            int row) STATUS_MUST_CHECK;
/* What has been put from there on, as the client reads it. */
void recode(struct buf *out, size_t from, struct encoding *e);
/* The same for the message that begins at `at`, whose body is text behind `skip` bytes. */
void message_recode(struct buf *out, size_t at, size_t skip, struct encoding *e);

#endif
