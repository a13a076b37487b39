/*
 * TCP on a loop: listener and stream, over libuv. For the PostgreSQL front end and the Raft
 * transport. Real loops only: in simulation these ends are replaced above this layer.
 *
 * Callbacks run on the loop, never from inside the call that started the work.
 */
#ifndef BASE_TCP_H
#define BASE_TCP_H

#include "base/loop.h"
#include "base/slice.h"
#include "base/status.h"
#include "base/tls.h"

struct tcp_listener;
struct tcp;

/* Of an address or a name to listen on. It may block: for the start. */
struct sockaddr_storage;
struct status *tcp_resolve(const char *host, uint16_t port,
                           struct sockaddr_storage *out) STATUS_MUST_CHECK;
/* On a Unix socket that everybody who reaches its folder may use. Its streams' peer is TCP_LOCAL. */
#define TCP_LOCAL "[local]"
struct status *tcp_listen_local(struct loop *l, const char *path,
                                void (*on_accept)(void *ctx, struct tcp *stream), void *ctx,
                                struct tcp_listener **out_listener) STATUS_MUST_CHECK;
/* port 0 = any free one (tcp_listener_port tells). A port in use is INVALID
 * with address, port and a hint. on_accept owns the stream. */
struct status *tcp_listen(struct loop *l, const char *host, uint16_t port,
                          void (*on_accept)(void *ctx, struct tcp *stream), void *ctx,
                          struct tcp_listener **out_listener) STATUS_MUST_CHECK;
uint16_t tcp_listener_port(const struct tcp_listener *tl);
void tcp_listener_close(struct tcp_listener *tl);

/* Moves a quiet stream to another loop. On success tcp_detach() frees it, and tcp_attach() must
 * follow on the thread of `l`, or tcp_abandon(). tcp_attach() returns NULL if the connection is
 * lost. The stream has to be started again. */
struct tcp_detached {
    int fd;
    bool is_local;
    struct tls_stream *tls; /* or NULL */
};
/* Whether it is open, and has neither input nor output on its way. A new stream is quiet. */
bool tcp_is_quiet(const struct tcp *t);
void tcp_abandon(struct tcp_detached d);
struct status *tcp_detach(struct tcp *t, struct tcp_detached *out) STATUS_MUST_CHECK;
struct tcp *tcp_attach(struct loop *l, struct tcp_detached d);

/* on_done(ctx, NULL, stream) or on_done(ctx, error, NULL), once. Cancel by tcp_connect_cancel(). */
struct tcp_connect;
struct tcp_connect *tcp_connect(struct loop *l, const char *host, uint16_t port,
                                uint64_t timeout_ns,
                                void (*on_done)(void *ctx, struct status *st, struct tcp *stream),
                                void *ctx);
void tcp_connect_cancel(struct tcp_connect *c);

/* on_read: bytes are borrowed for the call. on_closed: the peer closed (st NULL) or the connection
 * broke; called once; the owner then calls tcp_close(). Reading starts with this call; pause and
 * resume give back-pressure. */
void tcp_start(struct tcp *t, void (*on_read)(void *ctx, struct slice bytes),
               void (*on_closed)(void *ctx, struct status *st), void *ctx);
void tcp_pause(struct tcp *t);
void tcp_resume(struct tcp *t);
/* Takes the memory (mem_free'd when written). Writes of one turn go out in one syscall. */
void tcp_write_take(struct tcp *t, uint8_t *data, size_t len);
/* Copies. */
void tcp_write(struct tcp *t, struct slice bytes);
/* Bytes accepted and not yet given to the kernel; on_drain fires when they fall below half of
 * the mark. */
size_t tcp_pending(const struct tcp *t);
void tcp_on_drain(struct tcp *t, size_t mark, void (*on_drain)(void *ctx), void *ctx);
/* Flushes what was written (bounded by 5 s), then closes and frees. No callback comes after. */
void tcp_close(struct tcp *t);
/* When the kernel gives up on a silent peer. A field that is 0 has its default: the first probe
 * after 60 s, then ten that are 1 s apart, and the system's limit for unacknowledged data. */
struct tcp_liveness {
    uint32_t idle_s, interval_s, probes, unacknowledged_ms;
    bool sends_no_probes;
};
/* Values beyond the kernel's limits are cut to them. A Unix socket is left as it is. */
void tcp_set_liveness(struct tcp *t, struct tcp_liveness l);
/* Whether the peer has closed or is lost, although its data may still wait: for a paused stream. */
bool tcp_peer_has_left(const struct tcp *t);
/* "127.0.0.1:5432" of the other side. */
const char *tcp_peer(const struct tcp *t);

/* All that is written and read from here on is TLS (tls_stream_create() has the arguments). A
 * handshake that fails or takes too long is told by on_closed, as DENIED. */
void tcp_secure(struct tcp *t, struct tls *tls, enum tls_side side, uint64_t node);
/* The same as TLS_FOR_DIRECT. `hello` is what on_read has just got of the handshake. */
void tcp_secure_direct(struct tcp *t, struct tls *tls, struct slice hello);
/* NULL: in the clear, or not that far yet. */
const struct tls_facts *tcp_tls(const struct tcp *t);

/* The process has so few descriptors left that those are for the files of the stores and for other
 * nodes: a client's stream is to be refused. */
bool tcp_is_scarce(const struct tcp *t);
/* Raises the limit of open files as far as this process may. At start. */
void tcp_raise_limit(void);

#endif
