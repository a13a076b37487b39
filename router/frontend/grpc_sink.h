/*
 * Results of one Execute call as messages of its stream, and the data of COPY.
 *
 * Rows gather until a message has rows_per_message of them or some MESSAGE_BYTES, so that every
 * client can read it with the library's default limit of 4 MB. Notices leave with the next message,
 * or by themselves if they are many or an error follows.
 *
 * COPY FROM STDIN: the stream says that data is wanted; CopyData calls then bring it into the feed,
 * each answered when there is room for more. COPY TO STDOUT: messages of whole lines.
 */
#ifndef ROUTER_GRPC_SINK_H
#define ROUTER_GRPC_SINK_H

#include "grpc_relay.h"
#include "router/session.h"
#include "router_internal.h"

#include "sherd/v1/sql.pb-c.h"

struct copy_feed {
    struct buf coming, reading;
    struct status *failure; /* what went wrong on the client's side */
    bool is_open;           /* a COPY takes data */
    bool is_complete;       /* the client has sent all */
    uint64_t serial;        /* of the COPY */
    struct cond changed;
};

struct grpc_sink {
    struct sink sink;
    struct grpc_relay *relay;
    struct session *session;
    struct copy_feed *feed; /* NULL: the client does not know COPY, or has no session */
    bool binary;
    bool is_bundling;
    bool wants_report;
    bool has_currval;          /* as far as the client knows */
    bool is_alone;             /* The request has only one statement. */
    bool is_discarding;        /* The client wants no more rows. */
    bool is_abandoned;         /* So the sink has cancelled the query. */
    bool has_locks;            /* session-level advisory locks, as the client knows it */
    uint64_t committed_digest; /* client_committed_digest() when the call began */
    int rows_per_message;
    uint64_t row_count;
    struct arena *arena; /* of one message */
    struct buf lines;    /* COPY TO: not sent yet */
    struct arena *notice_arena;
    Sherd__V1__Error **notices;
    char **severities;
    size_t notice_count, notice_cap;
};

void grpc_sink_init(struct grpc_sink *g, struct grpc_relay *relay, struct session *s,
                    const Sherd__V1__ExecuteRequest *q, struct copy_feed *feed);
void grpc_sink_deinit(struct grpc_sink *g);
/* Sends the notices, and the news of a first advisory lock, that no other message took along. */
struct status *grpc_sink_flush(struct fiber *f, struct grpc_sink *g) STATUS_MUST_CHECK;
/* Sends the CallReport for the error st, or NULL. */
struct status *grpc_sink_report(struct fiber *f, struct grpc_sink *g, const struct status *st,
                                bool has_session, uint64_t *io_known_state,
                                uint64_t notifications_sent) STATUS_MUST_CHECK;
Sherd__V1__Column **grpc_columns(struct arena *a, const struct plan_column *cols, int n);

void copy_feed_deinit(struct copy_feed *feed);
/* One CopyData request. *out_is_over: no COPY takes it (any more); the stream tells why. */
struct status *copy_feed_put(struct fiber *f, struct copy_feed *feed,
                             const Sherd__V1__CopyDataRequest *q,
                             bool *out_is_over) STATUS_MUST_CHECK;

#endif
