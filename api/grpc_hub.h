/*
 * What every user of gRPC C core here shares: the library's life, the completion queue of a loop
 * and its thread, byte buffers, channel arguments. Private to api/.
 *
 * Operations are started, and their completions run, on the loop's thread. Who waits for them, the
 * loop or a thread, is grpc_hub.c's business. The further loops of a node have *guest* hubs, which
 * use the queue of loop 0's hub, their *host*.
 *
 * Thread rule: everything on the loop, but what says otherwise.
 */
#ifndef API_GRPC_HUB_H
#define API_GRPC_HUB_H

#include "base/buf.h"
#include "base/list.h"
#include "base/loop.h"
#include "base/slice.h"
#include "base/status.h"
#include "base/tls.h"

#include <grpc/byte_buffer.h>
#include <grpc/byte_buffer_reader.h>
#include <grpc/grpc.h>
#include <grpc/grpc_security.h>
#include <grpc/slice.h>

struct grpc_hub;

/* The completion of one operation. Embedded in its owner, which must live until `done` has run. */
struct grpc_tag {
    struct list link;
    struct grpc_hub *hub; /* that has started it; NULL: the one that owns the queue */
    void (*done)(struct grpc_tag *t, bool ok);
    bool ok;
    bool is_put_off;
};

/* To be called when a tag is handed to the library by other means than grpc_start(). The library is
 * not instrumented, so that the thread sanitizer must be told that what was done before is seen
 * after. */
#ifdef SHERD_TSAN
void __tsan_acquire(void *address);
void __tsan_release(void *address);
#define GRPC_TAG_GIVE(tag) __tsan_release(tag)
#define GRPC_TAG_TAKE(tag) __tsan_acquire(tag)
#else
#define GRPC_TAG_GIVE(tag) ((void)(tag))
#define GRPC_TAG_TAKE(tag) ((void)(tag))
#endif

/* The loop's hub, made at the first call; each get wants a put, on the loop, with all operations of
 * the getter completed. The last put ends the thread. */
struct grpc_hub *grpc_hub_get(struct loop *l);
/* On the further loop `l`. It wants one put, and the host must live until then. */
struct grpc_hub *grpc_hub_guest(struct grpc_hub *host, struct loop *l);
void grpc_hub_put(struct grpc_hub *h);
/* A guest has got its first stream, or has lost its last one. Without streams it costs nothing. */
void grpc_hub_set_active(struct grpc_hub *guest, bool is_active);
grpc_completion_queue *grpc_hub_queue(struct grpc_hub *h);

/* grpc_init() with quiet logging; paired with grpc_shutdown(). From any thread. */
void grpc_library_ref(void);
void grpc_library_unref(void);

/* Starts a batch that must be well-formed: anything else is our bug. */
void grpc_start(struct grpc_hub *h, grpc_call *call, const grpc_op *ops, size_t count,
                struct grpc_tag *tag);

/* While the loop polls, or guests are active, an operation can be put off: the tag's `done` then runs without the library,
 * with ok. A tag that waits so may be named again, and has the new time then. */
enum grpc_when {
    GRPC_AFTER_TURN, /* when all that this turn sends has left */
    GRPC_ON_NEWS,    /* when anything has come in, or after a few milliseconds */
};
bool grpc_hub_may_put_off(const struct grpc_hub *h);
void grpc_put_off(struct grpc_hub *h, struct grpc_tag *tag, enum grpc_when when);
/* The next message may come within microseconds. As long as that proves true, the loop stays awake. */
void grpc_hub_expect(struct grpc_hub *h);

/* A message as bytes in one piece: borrowed from the buffer when it has one slice. */
struct grpc_bytes {
    grpc_byte_buffer_reader reader;
    grpc_slice slice;
    struct slice bytes;
};
bool grpc_bytes_open(struct grpc_bytes *b, grpc_byte_buffer *buffer);
void grpc_bytes_close(struct grpc_bytes *b);

/* A generated message, or bytes (copied), as a buffer. */
grpc_byte_buffer *grpc_pack(const void *message);
grpc_byte_buffer *grpc_buffer_of(struct slice bytes);
/* The buffer's own memory, without a copy; it is empty afterwards. */
grpc_byte_buffer *grpc_buffer_take(struct buf *bytes);

/* A slice as a slice of ours: as long as the former lives. */
struct slice grpc_view(const grpc_slice *s);

/* What a call that ended with this status tells: NULL for OK, our own error when one rides along
 * in the trailing metadata, else gRPC's. */
struct status *grpc_outcome(grpc_status_code code, const grpc_slice *text,
                            const grpc_metadata_array *trailing) STATUS_MUST_CHECK;

/* "host:port" or "[v6]:port". */
void grpc_address(char *out, size_t size, const char *host, uint16_t port);

enum grpc_channel_kind {
    GRPC_CHANNEL_UNARY, /* calls of clients */
    GRPC_CHANNEL_LINK,  /* node streams: a connection of its own, quick reconnects, keepalive */
};
/* From any thread. Without pem->ca: in the clear. `numeric` is the host's address, or NULL if gRPC
 * is to look it up. */
grpc_channel *grpc_channel_open(const char *host, const char *numeric, uint16_t port,
                                enum grpc_channel_kind kind, const struct tls_pem *pem);
/* The same for one attempt of a node to reach another, which a slow resolver must not hold up. */
grpc_channel *grpc_channel_to(const char *host, uint16_t port, enum grpc_channel_kind kind,
                              const struct tls_pem *pem);

/* A loop is one node: the certificates of its front are those of its calls too. */
void grpc_hub_secure(struct grpc_hub *h, struct tls *tls);
struct tls *grpc_hub_tls(const struct grpc_hub *h); /* or NULL */

#endif
