/*
 * A gRPC client for programs without a loop: the SDK and the command line. Calls make progress
 * while their thread is in grpc_poller_wait(). No function of a stream blocks.
 *
 * Thread rule: a poller with its clients and streams belongs to one thread at a time.
 *
 * Errors: the server's own come back whole. Of gRPC's own: UNAVAILABLE 08001 = never connected,
 * UNAVAILABLE 08006 = the connection was lost and the fate of what was sent is unknown; TIMEOUT,
 * CANCELLED.
 */
#ifndef API_GRPC_SYNC_H
#define API_GRPC_SYNC_H

#include "api/pb.h"
#include "base/arena.h"
#include "base/buf.h"
#include "base/status.h"
#include "base/tls.h"

#include <pthread.h>
#include <stdint.h>

struct grpc_poller;      /* a completion queue */
struct grpc_sync;        /* one server */
struct grpc_sync_stream; /* a running call that streams its replies */

/* Whether this process was forked while gRPC was in use. It may then call nothing else here. */
bool grpc_sync_is_forked(void);
/* As pthread_create(), for a thread that takes none of the program's signals. */
int grpc_sync_start_thread(pthread_t *out, void *(*run)(void *arg), void *arg);

struct grpc_poller *grpc_poller_create(void);
/* After its clients. It waits for detached streams. NULL is fine. */
void grpc_poller_destroy(struct grpc_poller *p);
/* Returns whether a stream has made progress. It may return early. Negative: no time limit. */
bool grpc_poller_wait(struct grpc_poller *p, int timeout_ms);
/* Readable when grpc_poller_wait() has work. The first call starts a thread. -1: see errno. */
int grpc_poller_descriptor(struct grpc_poller *p);
/* Makes the descriptor readable, if there is one. */
void grpc_poller_wake(struct grpc_poller *p);
/* Does that after so long, which is at least GRPC_ALARM_MIN_MS. 0 stops the alarm. */
#define GRPC_ALARM_MIN_MS 2000
void grpc_poller_set_alarm(struct grpc_poller *p, uint64_t ms);

/* Without pem->ca: in the clear. */
struct grpc_sync *grpc_sync_create_on(struct grpc_poller *p, const char *host, uint16_t port,
                                      const struct tls_pem *pem);
/* The same with a poller of its own. */
struct grpc_sync *grpc_sync_create(const char *host, uint16_t port, const struct tls_pem *pem);
/* No stream may be open; NULL is fine. */
void grpc_sync_destroy(struct grpc_sync *c);

/* All calls from here on carry the metadata "authorization: Basic base64(user:password)", or with a
 * NULL password none. */
void grpc_sync_authorize(struct grpc_sync *c, const char *user, const char *password);

/* Waits until connected; the other calls connect by themselves too. timeout_ms 0 = 10 s. */
struct status *grpc_sync_connect(struct grpc_sync *c, uint64_t timeout_ms) STATUS_MUST_CHECK;

/* timeout_ms 0 = no limit, here and below. The reply lives in the arena. */
struct status *grpc_sync_unary(struct grpc_sync *c, const char *full_method, const void *request,
                               const ProtobufCMessageDescriptor *reply, struct arena *arena,
                               uint64_t timeout_ms, void **out_reply) STATUS_MUST_CHECK;

/* full_method must be a static string. The request is copied. */
struct grpc_sync_stream *grpc_sync_open(struct grpc_sync *c, const char *full_method,
                                        const void *request, uint64_t timeout_ms);
/* The same for a call that takes further requests. After its first reply it receives on demand. */
struct grpc_sync_stream *grpc_sync_open_duplex(struct grpc_sync *c, const char *full_method,
                                               const void *request);
/* Whether its last request has left, and it is not known to have ended. */
bool grpc_sync_may_send(const struct grpc_sync_stream *s);
/* Also asks for the next reply. `is_last`: nothing more will be sent before that has come. */
void grpc_sync_send(struct grpc_sync_stream *s, const void *request, bool is_last);
/* Asks for the next reply, if the last one has been taken. */
void grpc_sync_expect(struct grpc_sync_stream *s);
/* Whether the next message or the end has arrived. */
bool grpc_sync_is_ready(const struct grpc_sync_stream *s);
/* Takes that. *out_message NULL: the stream has ended. */
struct status *grpc_sync_next(struct grpc_sync_stream *s, const ProtobufCMessageDescriptor *d,
                              struct arena *arena, void **out_message) STATUS_MUST_CHECK;
/* The same, but appends the message to `out` as it is. */
struct status *grpc_sync_next_bytes(struct grpc_sync_stream *s, struct buf *out,
                                    bool *out_has_message) STATUS_MUST_CHECK;
/* After an error: whether it is the transport's, so that the server's answer is unknown. */
bool grpc_sync_is_broken(const struct grpc_sync_stream *s);
/* Cancels what still runs; NULL is fine. */
void grpc_sync_close(struct grpc_sync_stream *s);
/* Instead of closing it, lets a call run to its end that has at most one message to come. */
void grpc_sync_detach(struct grpc_sync_stream *s);

#endif
