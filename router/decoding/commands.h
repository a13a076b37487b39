/*
 * Runs the commands of a replication connection (command_parse.h) in its session. The front end
 * supplies what needs the socket.
 *
 * An exported snapshot is kept by a read-only transaction block that the client does not know of. It
 * lasts until the client's next message, as in PostgreSQL.
 */
#ifndef ROUTER_DECODING_COMMANDS_H
#define ROUTER_DECODING_COMMANDS_H

#include "decoder.h"
#include "router/session.h"
#include "stats/usage.h"
#include "stream/stream.h"

/* What START_REPLICATION has opened. */
struct replication_feed {
    struct slot *slot;
    struct stream *stream;
    struct decoder *decoder;
    uint64_t current_lsn; /* when the command began */
    uint64_t timeout_ms;  /* wal_sender_timeout */
};

/* It must outlive the session. */
struct replication_link {
    struct session *session;
    struct sink *sink;
    struct decoder_target target;
    /* Sends the feed until the client ends it, or until an error. */
    struct status *(*send)(struct fiber *f, struct replication_link *link,
                           const struct replication_feed *feed);
    Sherd__V1__SenderView view; /* for pg_stat_replication */
    bool exports_snapshot;
};

/* Makes the session that of a replication connection. 42501 without the REPLICATION right. */
struct status *replication_begin(struct replication_link *link) STATUS_MUST_CHECK;
/* As session_simple(), for a text of which replication_is_command() is true. The text need not stay
 * valid while the command reads further messages. */
struct status *replication_run(struct fiber *f, struct replication_link *link,
                               struct slice text) STATUS_MUST_CHECK;
void replication_end_export(struct fiber *f, struct replication_link *link);

#endif
