/*
 * See api/grpc_sync.h. A call has two batches under way: one that receives the next message (the
 * first also sends the request), and one for the status. A unary call is a stream of one message.
 * A duplex call has a third one while it sends a further request.
 *
 * gRPC may start a thread in any of its functions, and a thread inherits its creator's signal mask.
 * So signals are blocked around each use of gRPC, and waits are cut into slices.
 *
 * gRPC has no descriptor to poll. For a program that wants one, a relay thread waits on the queue
 * and hands the completions over. Streams are still touched only by the poller's owner.
 */
#include "api/grpc_sync.h"

#include "api/status_pb.h"
#include "base/check.h"
#include "base/loop/system_clock.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "grpc_hub.h"
#include "rpc_wire.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define CONNECT_TIMEOUT_MS 10000
#define SLICE_MS 50
#define WIND_DOWN_MS 6000 /* more than an attempt to connect may take */

struct operation { /* Its address is the tag of a batch. */
    struct grpc_sync_stream *stream; /* or NULL */
    bool is_pending;
    struct operation *next; /* in poller.completed */
};

struct grpc_poller {
    grpc_completion_queue *queue;
    int pending;    /* operations */
    int descriptor; /* an eventfd; -1 while there is no relay */
    pthread_t relay;
    pthread_mutex_t lock; /* guards `completed` */
    struct operation *completed;
    _Atomic uint64_t alarm_ms; /* on the monotonic clock; or 0 */
};

struct grpc_sync {
    grpc_channel *channel;
    struct grpc_poller *poller;
    bool owns_poller;
    char address[320];
    bool has_tls;
    bool has_answered;
    char *authorization; /* the metadata's value, or NULL */
};

struct grpc_sync_stream {
    struct grpc_sync *client; /* NULL once it is detached */
    grpc_call *call;
    grpc_byte_buffer *request, *received;
    grpc_metadata_array initial;
    grpc_metadata_array trailing;
    grpc_status_code code;
    grpc_slice text;
    struct operation send, receive, status;
    bool is_duplex, is_broken;
    bool is_taken; /* The last message is, and the next one has not been asked for. */
};

/* ---- the process ---- */

static pthread_once_t fork_once = PTHREAD_ONCE_INIT;
static _Atomic int poller_count;
static _Atomic bool is_forked;
static _Atomic uint64_t winding_down_until_ms; /* 0: gRPC is known to have ended */

/* After a failed connection, gRPC keeps itself alive until its attempt or its back-off is over, and then
 * ends on a thread of its own. It has no event for that. A child would wait forever for those threads. */
static void before_fork(void)
{
    while (!is_forked && poller_count == 0 && winding_down_until_ms != 0) {
        uint64_t until_ms = winding_down_until_ms;
        if (!grpc_is_initialized()) {
            atomic_compare_exchange_strong(&winding_down_until_ms, &until_ms, 0);
        } else if (monotonic_ms() < until_ms) {
            (void)poll(NULL, 0, 1);
        } else {
            return;
        }
    }
}

static void note_fork(void)
{
    is_forked = is_forked || poller_count > 0 || winding_down_until_ms != 0;
}

static void watch_forks(void)
{
    int error = pthread_atfork(before_fork, NULL, note_fork);
    ASSERT(error == 0);
}

bool grpc_sync_is_forked(void)
{
    return is_forked;
}

static sigset_t block_signals(void)
{
    static const int faults[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGSYS, SIGTRAP};
    sigset_t all, old;
    sigfillset(&all);
    for (size_t i = 0; i < sizeof(faults) / sizeof(faults[0]); i++) {
        sigdelset(&all, faults[i]);
    }
    (void)pthread_sigmask(SIG_BLOCK, &all, &old);
    return old;
}

static void restore_signals(const sigset_t *old)
{
    (void)pthread_sigmask(SIG_SETMASK, old, NULL);
}

#define WITHOUT_SIGNALS sigset_t old_mask SCOPED(restore_signals) = block_signals()

int grpc_sync_start_thread(pthread_t *out, void *(*run)(void *arg), void *arg)
{
    WITHOUT_SIGNALS;
    return pthread_create(out, NULL, run, arg);
}

/* ---- pollers ---- */

static gpr_timespec in_ms(uint64_t timeout_ms)
{
    if (timeout_ms == 0 || timeout_ms > INT32_MAX) {
        return gpr_inf_future(GPR_CLOCK_MONOTONIC);
    }
    return gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC),
                        gpr_time_from_millis((int64_t)timeout_ms, GPR_TIMESPAN));
}

struct grpc_poller *grpc_poller_create(void)
{
    ASSERT(!is_forked);
    WITHOUT_SIGNALS;
    pthread_once(&fork_once, watch_forks);
    poller_count++;
    grpc_library_ref();
    struct grpc_poller *p = MEM_NEW(struct grpc_poller);
    p->queue = grpc_completion_queue_create_for_next(NULL);
    p->descriptor = -1;
    pthread_mutex_init(&p->lock, NULL);
    return p;
}

void grpc_poller_destroy(struct grpc_poller *p)
{
    if (p == NULL) {
        return;
    }
    while (p->pending > 0) {
        (void)grpc_poller_wait(p, -1);
    }
    WITHOUT_SIGNALS;
    grpc_completion_queue_shutdown(p->queue);
    if (p->descriptor >= 0) {
        pthread_join(p->relay, NULL);
        (void)close(p->descriptor);
    }
    grpc_completion_queue_destroy(p->queue);
    pthread_mutex_destroy(&p->lock);
    mem_free(p);
    grpc_library_unref();
    winding_down_until_ms = monotonic_ms() + WIND_DOWN_MS;
    poller_count--;
}

static void free_if_unused(struct grpc_sync_stream *s)
{
    if (s == NULL || s->client != NULL || s->send.is_pending || s->receive.is_pending ||
        s->status.is_pending) {
        return;
    }
    WITHOUT_SIGNALS;
    grpc_metadata_array_destroy(&s->initial);
    grpc_metadata_array_destroy(&s->trailing);
    grpc_call_unref(s->call);
    grpc_byte_buffer_destroy(s->request);
    grpc_byte_buffer_destroy(s->received);
    grpc_slice_unref(s->text);
    mem_free(s);
}

static struct operation *begin(struct grpc_poller *p, struct operation *op)
{
    p->pending++;
    op->is_pending = true;
    op->next = NULL;
    GRPC_TAG_GIVE(op);
    return op;
}

static struct operation *await_queue(struct grpc_poller *p, int timeout_ms)
{
    WITHOUT_SIGNALS;
    int ms = timeout_ms < 0 || timeout_ms > SLICE_MS ? SLICE_MS : timeout_ms;
    gpr_timespec until = ms == 0 ? gpr_inf_past(GPR_CLOCK_MONOTONIC) : in_ms((uint64_t)ms);
    grpc_event event = grpc_completion_queue_next(p->queue, until, NULL);
    return event.type == GRPC_OP_COMPLETE ? event.tag : NULL;
}

static struct operation *await_relay(struct grpc_poller *p, int timeout_ms)
{
    eventfd_t count;
    if (timeout_ms != 0) {
        (void)poll(&(struct pollfd){.fd = p->descriptor, .events = POLLIN}, 1, timeout_ms);
    }
    (void)eventfd_read(p->descriptor, &count);
    pthread_mutex_lock(&p->lock);
    struct operation *all = p->completed;
    p->completed = NULL;
    pthread_mutex_unlock(&p->lock);
    return all;
}

bool grpc_poller_wait(struct grpc_poller *p, int timeout_ms)
{
    struct operation *op = (p->descriptor < 0 ? await_queue : await_relay)(p, timeout_ms);
    bool has_any = op != NULL;
    while (op != NULL) {
        struct operation *next = op->next;
        op->is_pending = false;
        p->pending--;
        free_if_unused(op->stream);
        op = next;
    }
    return has_any;
}

void grpc_poller_wake(struct grpc_poller *p)
{
    if (p->descriptor >= 0) {
        (void)eventfd_write(p->descriptor, 1);
    }
}

void grpc_poller_set_alarm(struct grpc_poller *p, uint64_t ms)
{
    p->alarm_ms = ms != 0 ? monotonic_ms() + ms : 0;
}

/* Rings the alarm if it is due. Returns how long the relay may wait without missing one. */
static uint64_t watch_alarm(struct grpc_poller *p)
{
    uint64_t now_ms = monotonic_ms(), alarm_ms = p->alarm_ms;
    if (alarm_ms != 0 && alarm_ms <= now_ms) {
        grpc_poller_wake(p);
    }
    bool is_near = alarm_ms > now_ms && alarm_ms - now_ms < GRPC_ALARM_MIN_MS;
    return is_near ? alarm_ms - now_ms : GRPC_ALARM_MIN_MS;
}

static void *relay_main(void *arg)
{
    struct grpc_poller *p = arg;
    for (;;) {
        grpc_event event = grpc_completion_queue_next(p->queue, in_ms(watch_alarm(p)), NULL);
        if (event.type == GRPC_QUEUE_TIMEOUT) {
            continue;
        }
        if (event.type != GRPC_OP_COMPLETE) {
            return NULL;
        }
        struct operation *op = event.tag;
        GRPC_TAG_TAKE(op);
        pthread_mutex_lock(&p->lock);
        op->next = p->completed;
        p->completed = op;
        pthread_mutex_unlock(&p->lock);
        grpc_poller_wake(p);
    }
}

int grpc_poller_descriptor(struct grpc_poller *p)
{
    /* It begins readable, since something may have arrived already. */
    if (p->descriptor < 0 && (p->descriptor = eventfd(1, EFD_CLOEXEC | EFD_NONBLOCK)) >= 0) {
        int error = grpc_sync_start_thread(&p->relay, relay_main, p);
        if (error != 0) {
            (void)close(p->descriptor);
            p->descriptor = -1;
            errno = error;
        }
    }
    return p->descriptor;
}

/* ---- clients ---- */

struct grpc_sync *grpc_sync_create_on(struct grpc_poller *p, const char *host, uint16_t port,
                                      const struct tls_pem *pem)
{
    WITHOUT_SIGNALS;
    struct grpc_sync *c = MEM_NEW(struct grpc_sync);
    grpc_address(c->address, sizeof(c->address), host, port);
    c->channel = grpc_channel_open(host, NULL, port, GRPC_CHANNEL_UNARY, pem);
    c->has_tls = pem->ca != NULL;
    c->poller = p;
    return c;
}

struct grpc_sync *grpc_sync_create(const char *host, uint16_t port, const struct tls_pem *pem)
{
    struct grpc_sync *c = grpc_sync_create_on(grpc_poller_create(), host, port, pem);
    c->owns_poller = true;
    return c;
}

void grpc_sync_destroy(struct grpc_sync *c)
{
    if (c == NULL) {
        return;
    }
    WITHOUT_SIGNALS;
    grpc_channel_destroy(c->channel);
    grpc_poller_destroy(c->owns_poller ? c->poller : NULL);
    mem_free(c->authorization);
    mem_free(c);
}

/* RFC 4648. */
static void put_base64(struct buf *out, const char *p, size_t len)
{
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    for (size_t i = 0; i < len; i += 3) {
        uint32_t three = 0;
        for (size_t k = 0; k < 3; k++) {
            three = three << 8 | (i + k < len ? (uint8_t)p[i + k] : 0);
        }
        for (size_t k = 0; k < 4; k++) {
            bool is_padding = i + k > len;
            buf_put_u8(out, (uint8_t)(is_padding ? '=' : digits[three >> (18 - 6 * k) & 63]));
        }
    }
}

void grpc_sync_authorize(struct grpc_sync *c, const char *user, const char *password)
{
    mem_free(c->authorization);
    c->authorization = NULL;
    if (password == NULL) {
        return;
    }
    struct buf plain = {0}, value = {0};
    buf_printf(&plain, "%s:%s", user, password);
    buf_printf(&value, "Basic ");
    put_base64(&value, (const char *)plain.data, plain.len);
    c->authorization = mem_strndup((const char *)value.data, value.len);
    buf_deinit(&plain);
    buf_deinit(&value);
}

static struct status *cannot_connect(const struct grpc_sync *c)
{
    return status_hint(
        status_sql(UNAVAILABLE, "08001", "cannot connect to %s", c->address),
        "Check that this is the node's gRPC port (7433 by default), and not its SQL port, and that "
        "the host name can be resolved. %s",
        c->has_tls
            ? "If the server is running, check that its certificate names this host, and "
              "that the same certificate authority has signed the certificates of both sides, "
              "and has not revoked the server's."
            : "If the server uses TLS, name its certificate authority with --certs DIR, or "
              "with ca_file in the SDK.");
}

/* Returns the state of the channel. If that is not settled, `op` completes when it changes. */
static grpc_connectivity_state watch_channel(struct grpc_sync *c, gpr_timespec deadline,
                                             struct operation *op)
{
    WITHOUT_SIGNALS;
    grpc_connectivity_state state = grpc_channel_check_connectivity_state(c->channel, 1);
    if (state == GRPC_CHANNEL_IDLE || state == GRPC_CHANNEL_CONNECTING) {
        grpc_channel_watch_connectivity_state(c->channel, state, deadline, c->poller->queue,
                                              begin(c->poller, op));
    }
    return state;
}

struct status *grpc_sync_connect(struct grpc_sync *c, uint64_t timeout_ms)
{
    timeout_ms = timeout_ms == 0 ? CONNECT_TIMEOUT_MS : timeout_ms;
    gpr_timespec deadline = in_ms(timeout_ms);
    while (gpr_time_cmp(gpr_now(GPR_CLOCK_MONOTONIC), deadline) < 0) {
        struct operation change = {0};
        grpc_connectivity_state state = watch_channel(c, deadline, &change);
        if (!change.is_pending) {
            c->has_answered = state == GRPC_CHANNEL_READY;
            return c->has_answered ? NULL : cannot_connect(c);
        }
        while (change.is_pending) {
            (void)grpc_poller_wait(c->poller, -1);
        }
    }
    return status_sql(UNAVAILABLE, "08001", "no answer from %s within %llu ms", c->address,
                      (unsigned long long)timeout_ms);
}

/* ---- streams ---- */

static void start(struct grpc_sync_stream *s, const grpc_op *ops, size_t count,
                  struct operation *op)
{
    op->stream = s;
    grpc_call_error e =
        grpc_call_start_batch(s->call, ops, count, begin(s->client->poller, op), NULL);
    ASSERT(e == GRPC_CALL_OK);
}

static struct grpc_sync_stream *open_call(struct grpc_sync *c, const char *full_method,
                                          const void *request, uint64_t timeout_ms, bool is_duplex)
{
    WITHOUT_SIGNALS;
    struct grpc_sync_stream *s = MEM_NEW(struct grpc_sync_stream);
    s->client = c;
    s->is_duplex = is_duplex;
    s->text = grpc_empty_slice();
    s->code = GRPC_STATUS_UNKNOWN;
    grpc_metadata_array_init(&s->initial);
    grpc_metadata_array_init(&s->trailing);
    s->call = grpc_channel_create_call(c->channel, NULL, 0, c->poller->queue,
                                       grpc_slice_from_static_string(full_method), NULL,
                                       in_ms(timeout_ms), NULL);
    s->request = grpc_pack(request);

    grpc_op status = {.op = GRPC_OP_RECV_STATUS_ON_CLIENT};
    status.data.recv_status_on_client.trailing_metadata = &s->trailing;
    status.data.recv_status_on_client.status = &s->code;
    status.data.recv_status_on_client.status_details = &s->text;
    start(s, &status, 1, &s->status);
    grpc_op ops[5] = {{.op = GRPC_OP_SEND_INITIAL_METADATA},
                      {.op = GRPC_OP_SEND_MESSAGE},
                      {.op = GRPC_OP_RECV_INITIAL_METADATA},
                      {.op = GRPC_OP_RECV_MESSAGE},
                      {.op = GRPC_OP_SEND_CLOSE_FROM_CLIENT}};
    grpc_metadata authorization = {.value = grpc_empty_slice()};
    if (c->authorization != NULL) {
        authorization = (grpc_metadata){.key = grpc_slice_from_static_string("authorization"),
                                        .value = grpc_slice_from_copied_string(c->authorization)};
        ops[0].data.send_initial_metadata.count = 1;
        ops[0].data.send_initial_metadata.metadata = &authorization;
    }
    ops[1].data.send_message.send_message = s->request;
    ops[2].data.recv_initial_metadata.recv_initial_metadata = &s->initial;
    ops[3].data.recv_message.recv_message = &s->received;
    start(s, ops, is_duplex ? 4 : 5, &s->receive);
    grpc_slice_unref(authorization.value); /* the batch has its own reference */
    return s;
}

struct grpc_sync_stream *grpc_sync_open(struct grpc_sync *c, const char *full_method,
                                        const void *request, uint64_t timeout_ms)
{
    return open_call(c, full_method, request, timeout_ms, false);
}

struct grpc_sync_stream *grpc_sync_open_duplex(struct grpc_sync *c, const char *full_method,
                                               const void *request)
{
    return open_call(c, full_method, request, 0, true);
}

bool grpc_sync_may_send(const struct grpc_sync_stream *s)
{
    return !s->send.is_pending && s->status.is_pending &&
           (s->is_taken || s->receive.is_pending || s->received != NULL);
}

static grpc_op receive_op(struct grpc_sync_stream *s)
{
    s->is_taken = false;
    return (grpc_op){.op = GRPC_OP_RECV_MESSAGE, .data.recv_message.recv_message = &s->received};
}

void grpc_sync_expect(struct grpc_sync_stream *s)
{
    if (s->is_taken && s->status.is_pending) { /* The status comes only after the last message. */
        WITHOUT_SIGNALS;
        grpc_op op = receive_op(s);
        start(s, &op, 1, &s->receive);
    }
}

/* gRPC writes a window update whenever it is asked for a message that has not come. In one batch,
 * that shares the request's packet. But the end of the sending is then not told by itself. */
void grpc_sync_send(struct grpc_sync_stream *s, const void *request, bool is_last)
{
    WITHOUT_SIGNALS;
    grpc_byte_buffer_destroy(s->request);
    s->request = grpc_pack(request);
    grpc_op ops[2] = {{.op = GRPC_OP_SEND_MESSAGE, .data.send_message.send_message = s->request}};
    if (is_last && s->is_taken) {
        ops[1] = receive_op(s);
        start(s, ops, 2, &s->receive);
    } else {
        start(s, ops, 1, &s->send);
        grpc_sync_expect(s);
    }
}

bool grpc_sync_is_ready(const struct grpc_sync_stream *s)
{
    return !s->receive.is_pending && (s->received != NULL || !s->status.is_pending);
}

bool grpc_sync_is_broken(const struct grpc_sync_stream *s)
{
    return s->is_broken;
}

static struct status *outcome(struct grpc_sync_stream *s)
{
    struct status *st = grpc_outcome(s->code, &s->text, &s->trailing);
    /* A server that is short of memory resets any stream, also one whose statement has begun. */
    bool is_reset = st != NULL && strstr(st->message, "RST_STREAM") != NULL;
    bool is_refusal = s->code == GRPC_STATUS_UNIMPLEMENTED ||
                      (s->code == GRPC_STATUS_RESOURCE_EXHAUSTED && !is_reset);
    s->is_broken = st != NULL && (s->is_duplex || !is_refusal);
    for (size_t i = 0; i < s->trailing.count; i++) {
        struct slice key = grpc_view(&s->trailing.metadata[i].key);
        s->is_broken &= !slice_eq(key, slice_str(STATUS_DETAILS_KEY));
    }
    /* When gRPC drops unread replies, it puts its own words in the status, but leaves the details. */
    s->is_broken |= s->is_duplex && st != NULL &&
                    !slice_has_prefix(slice_str(st->message), grpc_view(&s->text));
    if (!s->is_broken || st->code != STATUS_UNAVAILABLE) {
        return st;
    }
    const struct grpc_sync *c = s->client;
    /* gRPC's words for a refusal by refuse_revoked() of grpc_util.c, which is the only such callback. */
    if (strstr(st->message, "Verify peer callback returned a failure") != NULL) {
        status_free(st);
        return status_hint(
            status_sql(UNAVAILABLE, "08001",
                       "cannot connect to %s: the server's certificate is revoked", c->address),
            "Give that node a new certificate.");
    }
    struct status *told =
        !c->has_answered || strncmp(st->message, "failed to connect", 17) == 0
            ? cannot_connect(c)
            : status_detail(
                  status_sql(UNAVAILABLE, "08006", "the connection to %s was lost", c->address),
                  "%s", st->message);
    status_free(st);
    return told;
}

/* Without a descriptor, `out` is a struct buf. */
static struct status *take_message(struct grpc_sync_stream *s, const ProtobufCMessageDescriptor *d,
                                   struct arena *arena, void *out)
{
    ASSERT(grpc_sync_is_ready(s));
    grpc_byte_buffer *buffer = s->received;
    if (buffer == NULL) {
        return outcome(s);
    }
    s->received = NULL;
    s->client->has_answered = true;
    s->is_taken = true;
    if (!s->is_duplex) {
        grpc_sync_expect(s);
    }
    struct grpc_bytes b;
    struct status *st = NULL;
    if (!grpc_bytes_open(&b, buffer)) {
        st = status_new(CORRUPT, "a message from %s cannot be read", s->client->address);
    } else {
        if (b.bytes.len > RPC_WIRE_ENVELOPE_MAX) {
            st = status_sql(LIMIT, "54000", "a message of %zu bytes from %s", b.bytes.len,
                            s->client->address);
        } else if (d != NULL) {
            st = pb_unpack(d, arena, b.bytes, out);
        } else {
            buf_put_slice(out, b.bytes);
        }
        grpc_bytes_close(&b);
    }
    grpc_byte_buffer_destroy(buffer);
    s->is_broken = st != NULL;
    return st;
}

struct status *grpc_sync_next(struct grpc_sync_stream *s, const ProtobufCMessageDescriptor *d,
                              struct arena *arena, void **out_message)
{
    *out_message = NULL;
    return take_message(s, d, arena, out_message);
}

struct status *grpc_sync_next_bytes(struct grpc_sync_stream *s, struct buf *out,
                                    bool *out_has_message)
{
    *out_has_message = s->received != NULL;
    return take_message(s, NULL, NULL, out);
}

void grpc_sync_detach(struct grpc_sync_stream *s)
{
    s->client = NULL;
    free_if_unused(s);
}

void grpc_sync_close(struct grpc_sync_stream *s)
{
    if (s == NULL) {
        return;
    }
    if (s->status.is_pending) {
        WITHOUT_SIGNALS;
        (void)grpc_call_cancel(s->call, NULL);
    }
    grpc_sync_detach(s);
}

static struct status *await_next(struct grpc_sync_stream *s, const ProtobufCMessageDescriptor *d,
                                 struct arena *arena, void **out_message)
{
    while (!grpc_sync_is_ready(s)) {
        (void)grpc_poller_wait(s->client->poller, -1);
    }
    return grpc_sync_next(s, d, arena, out_message);
}

struct status *grpc_sync_unary(struct grpc_sync *c, const char *full_method, const void *request,
                               const ProtobufCMessageDescriptor *reply, struct arena *arena,
                               uint64_t timeout_ms, void **out_reply)
{
    struct grpc_sync_stream *s = grpc_sync_open(c, full_method, request, timeout_ms);
    void *message = NULL;
    void *more = NULL;
    struct status *st = await_next(s, reply, arena, &message);
    if (st == NULL && message == NULL) {
        st = status_new(CORRUPT, "%s succeeded without sending a reply", full_method);
    }
    if (st == NULL) {
        st = await_next(s, reply, arena, &more);
    }
    if (st == NULL && more != NULL) {
        st = status_new(CORRUPT, "%s gave more than one reply", full_method);
    }
    grpc_sync_close(s);
    if (st == NULL) {
        *out_reply = message;
    }
    return st;
}
