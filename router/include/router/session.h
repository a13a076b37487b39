/*
 * A SQL session: settings, transaction state, prepared statements, portals. The front ends
 * (PostgreSQL wire protocol, gRPC Sql) drive it and receive results through a sink.
 *
 * One request at a time: the front end serializes calls of one session. session_cancel() may come
 * at any time.
 */
#ifndef ROUTER_SESSION_H
#define ROUTER_SESSION_H

#include "router/ddl.h"
#include "router/exec.h"

struct router;
struct session;
struct tcp_liveness;

/* How results leave. All functions run on the session's fiber; rows() may park for back-pressure.
 */
struct sink {
    /* Before the rows of a statement that returns rows (not called in session_execute of a
     * described portal when the front end passed want_columns = false). */
    struct status *(*columns)(struct fiber *f, struct sink *s, const struct plan_column *cols,
                              int ncols);
    struct status *(*rows)(struct fiber *f, struct sink *s, const struct batch *b);
    /* Fails as rows() would, and sends nothing. It is called before a commit for the rows that will
     * follow it (router/answer.h). NULL: rows() takes all rows. */
    struct status *(*check_rows)(struct fiber *f, struct sink *s, const struct batch *b);
    struct status *(*complete)(struct fiber *f, struct sink *s, const char *tag); /* "SELECT 3" */
    struct status *(*empty)(struct fiber *f, struct sink *s);                     /* empty query */
    void (*notice)(struct sink *s, const struct status *st, const char *severity);
    /* notice() cannot park. Code that gives notices without bound calls this after each one: it
     * sends them once there are many, and waits for a slow client. May be NULL. */
    struct status *(*send_notices)(struct fiber *f, struct sink *s);
    /* Sends all that have gathered, so that the client sees a statement's progress. May be NULL. */
    struct status *(*flush_notices)(struct fiber *f, struct sink *s);
    /* A setting that clients watch changed (client_encoding, TimeZone, ...). */
    void (*parameter)(struct sink *s, const char *name, const char *value);
    /* COPY FROM: tells the client to send; copy_read gives the next bytes (valid until the next
     * call), len 0 = end; an error when the client failed the copy (57014). NULL: COPY is not
     * possible here (0A000). */
    struct status *(*copy_in)(struct fiber *f, struct sink *s, const struct copy_spec *spec);
    struct status *(*copy_read)(struct fiber *f, struct sink *s, struct slice *out);
    /* COPY TO: begin, then each line by itself, then end. */
    struct status *(*copy_out)(struct fiber *f, struct sink *s, const struct copy_spec *spec);
    struct status *(*copy_write)(struct fiber *f, struct sink *s, struct slice data);
    struct status *(*copy_end)(struct fiber *f, struct sink *s);
    bool is_binary; /* the rows are a BINARY cursor's: for whom the client has not told a format */
};

/* For a sink that has no use for a part of a result. */
static inline struct status *sink_ignore_columns(struct fiber *f, struct sink *s,
                                                 const struct plan_column *cols, int ncols)
{
    (void)f;
    (void)s;
    (void)cols;
    (void)ncols;
    return NULL;
}

static inline struct status *sink_ignore_tag(struct fiber *f, struct sink *s, const char *tag)
{
    (void)f;
    (void)s;
    (void)tag;
    return NULL;
}

static inline void sink_ignore_parameter(struct sink *s, const char *name, const char *value)
{
    (void)s;
    (void)name;
    (void)value;
}

/* What a client hears without having asked. The front end's functions; they run on the loop at any
 * time and do not park. */
struct session_events {
    /* The session has ended: whatever is asked of it fails from now on. st is the client's, as
     * FATAL; taken. */
    void (*ended)(void *ctx, struct status *st);
    /* session_notification() has something to tell. NULL: LISTEN is refused. */
    void (*notified)(void *ctx);
    void *ctx;
    /* tcp_keepalives_*, tcp_user_timeout or client_connection_check_interval has changed. NULL: the
     * session has no socket of its own. */
    void (*liveness_changed)(void *ctx, const struct tcp_liveness *l, uint64_t check_ms);
};

struct session_options {
    struct slice user, database, application_name;
    uint32_t role;               /* its oid, in place of `user`; or 0 */
    const char *client;          /* "127.0.0.1:5555": for logs and pg_stat_activity */
    const struct tls_facts *tls; /* for pg_stat_ssl; or NULL */
    struct session_events events;
    const char *login_method; /* static: what system_user puts before the name; NULL: trusted */
    const char *outside_user; /* what it puts there in place of the role's name; or NULL */
    bool is_replication;      /* The database's CONNECTION LIMIT does not keep it out. */
};

/* 3D000 for an unknown database, 28000 for an unknown role. Settings from the startup packet go
 * through session_set() afterwards. */
struct status *session_open(struct fiber *f, struct router *r, const struct session_options *o,
                            struct session **out) STATUS_MUST_CHECK;
/* Rolls back what is open. */
void session_close(struct fiber *f, struct session *s);
/* sherd.move_session. With MOBILITY_ALWAYS, tests move a session whenever that is possible. */
enum session_mobility { MOBILITY_AUTO, MOBILITY_OFF, MOBILITY_ALWAYS };
enum session_mobility session_mobility(struct session *s);
/* Moves an idle session to another loop of its node (session/move.c). If session_depart() returns
 * true, the caller sends the session there at once, with router_send(), and calls session_arrive()
 * first of all. session_settle() follows before the next statement. */
bool session_may_depart(struct session *s);
bool session_depart(struct session *s);
void session_arrive(struct session *s, struct router *r);
void session_settle(struct fiber *f, struct session *s);
/* What the fiber does between the two is done for this session: its memory is counted there, and
 * limited (base/account.h). */
void session_work_begin(struct fiber *f, struct session *s);
void session_work_end(struct fiber *f);
/* A defect in the server's code for one session ends that session, not the process: the fiber that
 * works for it never returns. fn is called by another one once the transaction is rolled back, with
 * what the client is to hear (taken). Whatever the lost fiber has had stays in memory, and
 * session_close() does nothing. */
void session_on_lost(struct session *s, void (*fn)(struct fiber *f, void *ctx, struct status *st),
                     void *ctx);
bool session_is_lost(const struct session *s);
/* For a front end whose own fiber must go on: runs fn on another one that works for the session, and
 * waits for it. After a defect it returns what the client is to hear. */
struct status *session_run(struct fiber *f, struct session *s,
                           struct status *(*fn)(struct fiber *f, void *arg),
                           void *arg) STATUS_MUST_CHECK;
uint32_t session_id(const struct session *s);     /* the "pid" of BackendKeyData */
uint64_t session_secret(const struct session *s); /* cancel key */
/* By id and secret, from another connection; a wrong secret is ignored and counted. */
void session_cancel(struct router *r, uint32_t id, uint64_t secret);
/* PostgreSQL's CancelRequest, for a session of any router. Returns when that router has got it. */
void session_cancel_by_key(struct fiber *f, struct router *r, uint32_t pid, uint32_t key);
struct status *session_set(struct session *s, struct slice name,
                           struct slice value) STATUS_MUST_CHECK;
/* Tells the sink which of those that came through session_set() lack their effect. */
void session_warn_of_options(struct session *s, struct sink *sink);
/* NULL: no such setting. */
const char *session_setting(struct session *s, const char *name);
/* The value of sherd.postgres_version. */
int session_postgres_version(struct session *s);
/* What its client speaks; NULL: UTF-8. The front end converts: all that a session gets and gives is
 * UTF-8. The session's; valid until the next statement. */
struct encoding *session_encoding(struct session *s);
/* Its time zone and formats: for text that comes from its client. */
const struct type_io *session_io(const struct session *s);
/* Ends it from outside: its front end is told, what runs is cancelled. Takes st. */
void session_end(struct session *s, struct status *st);
struct notification {
    uint32_t pid; /* who has sent it */
    struct slice channel, payload;
};
/* The next one that its client may have now: none comes within a transaction. False: there is none.
 * Valid until the next call. */
bool session_notification(struct session *s, struct notification *out);
struct status *execute_failed_block(void); /* 25P02 */
char session_txn_status(const struct session *s); /* 'I' idle, 'T' in a transaction, 'E' failed */
/* How long the client may stay silent now; 0 = for ever. *out: what it is told then (FATAL), the
 * caller's. */
uint64_t session_idle_ms(struct session *s, struct status **out);
/* It has temporary tables, in that schema; ends_by_commit: one of them with ON COMMIT. */
void session_use_temporary(struct session *s, uint32_t schema_id, bool ends_by_commit);
void session_notice(struct session *s, struct status *st, const char *severity); /* consumes st */

/* Simple query: any number of statements; several without BEGIN are one implicit transaction. An
 * error ends it: it is returned, not sent to the sink. */
struct status *session_simple(struct fiber *f, struct session *s, struct slice sql,
                              struct sink *sink) STATUS_MUST_CHECK;

/* Extended protocol. A prepared statement is owned by the session under its name ("" = unnamed,
 * replaced). */
struct prepared;
struct portal;
/* is_lone is false if its transaction may get further statements before the Sync. It then waits for a
 * table rewrite, which a lone query passes. */
struct status *session_prepare(struct fiber *f, struct session *s, struct slice name,
                               struct slice sql, const type_oid *param_types, int nparams,
                               bool is_lone) STATUS_MUST_CHECK;
/* For Describe. It locks the tables of a statement that gives rows, and fails if its columns have changed.
 * is_lone is as for session_prepare(). */
struct status *session_describe(struct fiber *f, struct session *s, struct prepared *p,
                                bool is_lone) STATUS_MUST_CHECK;
struct prepared *session_prepared(struct session *s,
                                  struct slice name); /* NULL: 26000 is for the caller */
int prepared_params(const struct prepared *p, const type_oid **out);
/* The type of a parameter for Describe, which may be a domain. */
type_oid prepared_param_described(const struct prepared *p, int index);
/* NULL in *out: it gives no rows. */
int prepared_columns(const struct prepared *p, const struct plan_column **out);
void session_close_prepared(struct session *s, struct slice name);
/* The arena in which the front end decodes parameter values for the next bind. */
struct arena *session_bind_arena(struct session *s);
/* Call this before the values of its parameters are read. It fails if the statement has crashed a node. */
struct status *session_enter_prepared(struct session *s, struct prepared *p) STATUS_MUST_CHECK;
/* Takes the bind arena with the datums. formats: per result column 0 text, 1 binary; opaque to the
 * session, the sink reads them back with portal_formats(). */
struct status *session_bind(struct fiber *f, struct session *s, struct slice portal,
                            struct prepared *p, const struct datum *params, int nparams,
                            const int16_t *formats, int nformats) STATUS_MUST_CHECK;
struct portal *session_portal(struct session *s,
                              struct slice name); /* NULL: 34000 is for the caller */
int portal_columns(const struct portal *p, const struct plan_column **out);
int portal_formats(const struct portal *p, const int16_t **out);
void session_close_portal(struct fiber *f, struct session *s, struct slice name);
/* max_rows 0 = all. *out_suspended: more rows are there (no complete() was sent). */
struct status *session_execute(struct fiber *f, struct session *s, struct portal *p,
                               int64_t max_rows, struct sink *sink,
                               bool *out_suspended) STATUS_MUST_CHECK;
/* The front end sees that Sync follows the next Execute: it is the only statement of its implicit
 * transaction, which may then take the one-call paths. */
void session_expect_sync(struct session *s);
/* Sync: ends an implicit transaction (commit; its error is returned), closes unnamed portals. After
 * an error of any extended call the front end skips to Sync and calls this. */
struct status *session_sync(struct fiber *f, struct session *s) STATUS_MUST_CHECK;
/* After an error outside of a transaction block the implicit transaction is rolled back; inside a
 * block the block is marked failed. The front end calls it once for each error it reports. */
void session_failed(struct fiber *f, struct session *s);

/* The FunctionCall message: a statement of its own that gives one row of one value, as a simple
 * query does. The arguments have the function's declared types, all of them. */
struct status *session_call_function(struct fiber *f, struct session *s,
                                     const struct func_def *func, const struct datum *args,
                                     struct sink *sink) STATUS_MUST_CHECK;

/* The text form of a result value: type_output(), but regclass, regnamespace and regrole by name.
 * Does not park. */
void session_output(struct session *s, type_oid type, const struct datum *d, struct buf *out);

/* eval_ctx.session_call of every execution: functions that need the session (nextval, current_user,
 * current_setting, pg_get_indexdef ...). May park on the current fiber. */
struct status *session_function(struct session *s, const struct plan_env *env,
                                const struct func_def *func, const struct datum *args, int nargs,
                                struct arena *a, struct datum *out) STATUS_MUST_CHECK;

static inline struct status *too_many_clients(void)
{
    return status_sql(LIMIT, "53300", "sorry, too many clients already");
}

#endif
