/* Inside of libsherd; client/README.md has the model. A sherd_error is a struct status. */
#ifndef CLIENT_INTERNAL_H
#define CLIENT_INTERNAL_H

#include "api/grpc_sync.h"
#include "base/list.h"
#include "sherd.h"
#include "sherd/v1/sql.pb-c.h"

#include <pthread.h>

#define SQL_METHOD(name) "/sherd.v1.Sql/" name
#define SESSION_BYTES_MAX 64
#define LOCKS_NONE SHERD__V1__SESSION_LOCKS__SESSION_LOCKS_NONE

static inline sherd_error *to_error(struct status *st)
{
    return (sherd_error *)st;
}
static inline struct status *to_status(sherd_error *e)
{
    return (struct status *)e;
}

/* ---- cluster.c: the options and the nodes, which the connections of a pool share ---- */

struct node { /* It lives as long as its cluster. */
    const char *host, *address;
    uint16_t port;
    bool is_given; /* by the options, and not discovered */
    /* Under the cluster's lock: */
    bool is_member;     /* in the latest list from a server */
    uint64_t failed_ms; /* when it last could not serve; or 0 */
    int sessions;       /* that are open or being opened */
    bool has_served, has_failed; /* at any time */
    struct node *next;
};

struct cluster {
    struct sherd_options options; /* with the parts of the URL, and with defaults */
    pthread_mutex_t lock; /* guards the rest */
    struct tls_pem pem;
    struct arena *arena;
    struct node *nodes;
    uint64_t id; /* as a given node has last said */
    struct node *lead; /* of the database, if there is one and the options prefer it */
};

uint64_t clock_ms(void);
struct status *cluster_create(const struct sherd_options *o, struct cluster **out) STATUS_MUST_CHECK;
void cluster_destroy(struct cluster *k);
/* Reads the files of TLS again, before the search for a new session. */
void cluster_renew(struct cluster *k);
/* A client for that node. Without a poller, it gets one of its own. */
struct grpc_sync *cluster_dial(struct cluster *k, const struct node *n, struct grpc_poller *poller);
/* The best node for a new session among those not in `tried`, to which it is added; or NULL. */
struct node *cluster_choose(struct cluster *k, struct buf *tried);
/* Whether an unused session on this node should move to the one that cluster_choose() gives. */
bool cluster_has_better(struct cluster *k, const struct node *current);
/* Undoes cluster_choose() when the session ends, or could not be opened. */
void cluster_leave(struct cluster *k, struct node *n, bool has_failed);
/* Whether a node that says this id belongs to the cluster. A given node always does. */
bool cluster_admits(struct cluster *k, struct node *n, uint64_t id);
void cluster_discover(struct cluster *k, const struct node *from, char *const *addresses,
                      size_t count, const char *lead);

/* url.c: fills the options that are not set from o->url. */
struct status *url_apply(struct arena *a, struct sherd_options *o) STATUS_MUST_CHECK;

/* ---- connections ---- */

struct sql_stream {                /* ExecuteStream */
    struct grpc_sync_stream *call; /* or NULL */
    bool is_wanted;                /* The next request is to open it. */
    bool is_confirmed;             /* The server has answered its first, empty message. */
    bool is_barred;     /* Nothing may follow its last request before that is answered. */
    uint64_t opened_ms;
    size_t sent_bytes;
    size_t unanswered;  /* requests */
    struct buf message; /* the last one received, until all its replies are taken */
    struct reader unread;
};

struct session {
    struct node *node; /* NULL: there is no session */
    struct grpc_sync *rpc;
    uint8_t handle[SESSION_BYTES_MAX];
    size_t handle_len;
    char version[64];
    struct sql_stream stream;
    struct grpc_sync_stream *hold;   /* HoldSession, or NULL */
    uint64_t heard, announced;       /* notifications of that hold */
    bool needs_hold;                 /* Its hold broke, and no new one has been confirmed. */
    bool is_over;                    /* It has ended, and is to be dropped. */
    bool has_changes; /* A commit would change its state, or has done so without a report yet. */
    bool is_unwell;                  /* Its node says that it does not serve. */
    bool skips;                      /* Its node knows skip_after_error. */
};

struct prepared {
    struct list link;
    struct arena *arena; /* in which it lives */
    Sherd__V1__PrepareStatementRequest request;
    uint64_t epoch; /* of the connection, when the server last prepared it */
    uint64_t digest; /* of its meaning then; or 0 */
};

struct notification {
    struct list link;
    struct sherd_notification shown;
    char texts[];
};

enum body { /* of sherd_run() */
    BODY_NONE,
    BODY_RUNS,
    BODY_FAILED, /* It has rolled back, or has tried to end its transaction otherwise. */
};

struct sherd_connection {
    struct cluster *cluster;
    sherd_pool *pool; /* which then owns the cluster; or NULL */
    struct list link; /* among the idle connections of its pool */
    struct grpc_poller *poller;
    struct session session;
    pthread_mutex_t lock; /* guards session.node and the handle against sherd_cancel() */
    struct dial *dial;    /* the search for a new session, or NULL */
    struct status *loss;  /* for the next call but a ROLLBACK: see state_take_loss() */
    struct status *ended; /* why the server has ended the last session, or NULL */
    const char *address;  /* of the last session, or "" */
    char server_version[64];
    bool may_reconnect, has_had_session, has_listened, has_descriptor;
    bool is_stuck;          /* A call has failed because its node does not serve. */
    uint64_t stay_until_ms; /* No better node was found a short while ago. */
    uint64_t polled_ms;
    _Atomic bool is_cancelled; /* since the call began */

    enum sherd_transaction transaction;
    bool is_lost; /* The session went with an open transaction, which the program has not ended. */
    bool is_in_doubt; /* And that transaction may have committed. */
    enum body body;
    bool has_committed; /* A COMMIT has succeeded since the last body began. */
    struct arena *state_arena;
    Sherd__V1__SessionState *state;
    Sherd__V1__SessionLocks locks;
    bool has_unknown_state; /* There may be more than `state` says. */
    bool is_unused; /* Nothing has run since it was opened or reset, so any new session will do. */
    struct list prepared;
    uint64_t epoch; /* grows when the server forgets the prepared statements */
    struct list notifications;
    struct notification *notification; /* the one that the program has */
    struct call *call;                 /* of the result that is not freed yet, or NULL */
    sherd_result *sent;                /* that result, until sherd_poll() hands it out */
    struct list ahead, waiting;        /* the pipeline's later calls: those sent, then the others */
    bool is_synced;                    /* sherd_sync() has come since the last sherd_send(). */
};

/* connection.c */
struct status *connection_create(struct cluster *k, sherd_pool *pool,
                                 sherd_connection **out) STATUS_MUST_CHECK;
void connection_destroy(sherd_connection *c);
/* Fails in a forked child, and while a result is open. */
struct status *connection_check_free(const sherd_connection *c) STATUS_MUST_CHECK;

/* keepalive.c: counts the connections. The caller has a poller, so no usable child is forked meanwhile. */
struct status *keepalive_add(void) STATUS_MUST_CHECK;
void keepalive_remove(void);

/* session.c. Only session_wait() blocks. */
/* Works towards a session that can take a call. Returns false while it waits for a server. */
bool session_ensure(sherd_connection *c, struct status **out_error);
/* As grpc_poller_wait(), and takes the events of the session. */
bool session_wait(sherd_connection *c, int timeout_ms);
/* Takes what has arrived while the program was elsewhere. */
void session_take_news(sherd_connection *c);
/* Gives up the session, and the search for one. The state stays for the next session. */
void session_drop(sherd_connection *c, bool has_node_failed);
ProtobufCBinaryData session_handle(struct session *s);
/* Reads a short call, and keeps its last message. Returns whether the call has ended. */
bool stream_read_all(struct grpc_sync_stream *s, const ProtobufCMessageDescriptor *d,
                     struct arena *a, void **io_last, struct status **out_error);

/* state.c */
void state_take(sherd_connection *c, const Sherd__V1__SessionState *state);
void state_clear(sherd_connection *c);
/* Adds a statement to those that restore the state, until the server reports the state again. */
void state_restore_first(sherd_connection *c, const char *sql);
bool state_is_restorable(const sherd_connection *c);
/* The error 57P01 for what a new session will lack, which is then forgotten; or NULL. `next` is the
 * state of that session, if it is known. */
struct status *state_take_loss(sherd_connection *c, const Sherd__V1__SessionState *next) STATUS_MUST_CHECK;
/* Takes the server's answer to preparing p. Returns 57P01 if the statement has changed its meaning. */
struct status *state_take_prepared(struct prepared *p, const Sherd__V1__PrepareStatementReply *m) STATUS_MUST_CHECK;

/* ---- call.c: one request, and the reader of its replies ---- */

enum call_stage { CALL_CONNECTING, CALL_PREPARING, CALL_RUNNING, CALL_ASKING, CALL_HEARING, CALL_ENDED };

enum call_outcome { /* what the end of a call means for the rest of its pipeline */
    CALL_SUCCEEDED,
    CALL_FAILED, /* The calls up to the next sherd_sync() are skipped. */
    CALL_BROKE,  /* The server has not reported the error, or the session is gone. No call runs. */
};

struct call {
    struct list link; /* in the connection's pipeline */
    sherd_connection *connection;
    struct arena *arena; /* of the request */
    Sherd__V1__ExecuteRequest request;
    struct prepared **needed; /* what the session must have prepared first */
    size_t needed_count, needed_at;
    bool only_prepares;
    const char *text; /* of the last statement */
    bool has_several, may_end_transaction, may_roll_back, rolls_back;
    bool begins;        /* Its first statement is a BEGIN. */
    bool only_controls; /* It is one statement that begins or ends a transaction. */
    bool is_pipelined;  /* It is of sherd_send(). */
    bool follows;       /* another call of its pipeline, with no sherd_sync() between them */
    bool ends_body;     /* It would end the transaction of sherd_run(). */
    bool may_deallocate; /* prepared statements; known only if is_pipelined */

    enum call_stage stage;
    struct grpc_sync_stream *stream; /* NULL while it runs on the session's stream */
    uint64_t deadline_ms;            /* for the server's answer; or 0 */
    bool has_resumed; /* That has been moved, since the program had been elsewhere. */
    enum call_outcome outcome;
    bool is_failing; /* While asking: its request is meant to fail the transaction. */
    void *answer; /* while preparing or asking: the last message */
    bool was_idle, is_repeated, has_replies, has_report, has_committed;
    bool has_changed_state; /* A completed statement may have changed the session for good. */
    struct status *error; /* with which it has ended; the result takes it */

    struct arena *reply_arena;
    struct buf replies; /* pointers to those that have arrived */
    size_t taken;       /* how many of them have been consumed */
};

/* It becomes the connection's call if there is none. */
void call_init(struct call *k, sherd_connection *c);
/* Ends the session if the call still runs. The pipeline's next call takes its place. */
void call_deinit(struct call *k);
/* Makes one step without blocking. Returns false if it has to wait for the server. */
bool call_step(struct call *k);
/* Makes one step, or waits for a while. */
void call_advance(struct call *k);
/* Before a poll. The time for which nobody has read the connection is not the server's. */
void call_resume(struct call *k);
/* The i-th reply that has arrived and is not consumed, or NULL. */
Sherd__V1__ExecuteReply *call_reply(const struct call *k, size_t i);
/* Hands the notices of a reply to the program, once. */
void call_notify(struct call *k, Sherd__V1__ExecuteReply *m);
/* Frees the replies if all are consumed. */
void call_recycle(struct call *k);
/* Ends the call and the session, because of the transport's error st, which it takes. */
void call_break(struct call *k, struct status *st);

/* Ends the call and the session, although the program still has the result. */
void call_abandon(struct call *k);

/* ---- sql_stream.c ---- */

/* Sends the connection's call, and those that may follow it. False: it needs a call of its own. */
bool sql_stream_send(struct call *k);
/* Sends the waiting calls that may follow those under way. */
void sql_stream_send_ahead(sherd_connection *c);
/* Takes what has arrived while no request was under way. */
void sql_stream_take_news(struct sql_stream *s);
bool sql_stream_is_ready(const struct sql_stream *s);
/* As grpc_sync_next(), for one reply. */
struct status *sql_stream_next(struct sql_stream *s, struct arena *a, Sherd__V1__ExecuteReply **out,
                               bool *out_is_broken) STATUS_MUST_CHECK;
void sql_stream_close(struct sql_stream *s);
/* Closes it when the calls that were sent ahead can have had no effect. They wait again. */
void sql_stream_take_back(sherd_connection *c);

/* ---- result.c ---- */

struct sherd_result {
    struct call call;
    struct arena *arena; /* of the current statement's columns and tag */
    Sherd__V1__Column *columns;
    size_t column_count;
    size_t row; /* index of the next row in the first reply */
    const Sherd__V1__Row *current;
    const char *tag; /* NULL before the end of the statement */
    uint64_t row_count;
    enum sherd_copy copy;
    bool is_copy_open; /* COPY_IN: data may still be sent */
};

sherd_result *result_create(sherd_connection *c);
void result_destroy(sherd_result *r);
void result_set_columns(sherd_result *r, Sherd__V1__Column *const *columns, size_t count);
/* Goes to the next statement, and waits for its first row or its end. */
struct status *result_begin_statement(sherd_result *r, int *out_has_result) STATUS_MUST_CHECK;
/* Reads all that is left, and drops it. */
struct status *result_skip_all(sherd_result *r) STATUS_MUST_CHECK;

/* statement.c: runs sql and drops its rows. out_tag has 16 bytes, or is NULL. */
struct status *run_simple(sherd_connection *c, const char *sql, char *out_tag) STATUS_MUST_CHECK;

/* text.c. These ignore the case of ASCII letters, in any locale. */
bool text_is_letter(char c); /* of ASCII, or an underscore */
bool text_is_space(char c);
bool text_starts_with(const char *text, const char *start);
/* Both also look inside strings and comments, so they may say yes wrongly. */
bool text_has_word(const char *sql, const char *word);
bool text_has_several(const char *sql); /* statements */

/* error.c */
void error_notify(const sherd_connection *c, struct status *notice, const char *severity); /* takes it */
struct status *error_if_forked(void) STATUS_MUST_CHECK;
struct status *error_of_failed_body(void) STATUS_MUST_CHECK;

#endif
