/*
 * The Raft transport over TCP: one connection per directed pair of nodes, one more for bulk, and a
 * *line* for the notices of base/loop/lease_guard.h.
 *
 * A connection carries frames one way: from the node that opened it. Its first frame is the hello:
 *   magic "sherdrft" | version u8 | lane u8 | cluster id u64 | from node u64 | to node u64
 * and every other frame is one message:
 *   length u32 | bytes
 * Who says a wrong hello (another cluster, another node meant) is refused and counted; who sends a
 * frame that is too long, or anything at all backwards, is disconnected.
 *
 * A line carries only subjects, as u64, and only once its receiver has answered the hello with one byte.
 * Release 1.0.0-rc.1 and earlier ones never do: they take it for an idle connection.
 *
 * Connections are made when something is to be sent, again after 50 ms, doubling up to 1 s; a peer
 * that connects to us is tried at once. Messages to a peer that is away, or whose queue is full,
 * are dropped: Raft tolerates loss, not unbounded memory. A peer counts as away only after an attempt
 * has failed. Until then its messages wait for the connection, because the first one is often a
 * request for a vote, whose loss would cost an election timeout.
 *
 * With several loops, each loop that has replicas has a link with outgoing connections of its own.
 * The link of loop 0 listens, and hands each connection to the link that reads the fewest.
 */
#include "replication/homes.h"

#include "base/check.h"
#include "base/lobby.h"
#include "base/log.h"
#include "base/loop/lease_guard.h"
#include "base/loop_uv.h"
#include "base/loops.h"
#include "base/mem.h"
#include "base/metrics.h"
#include "base/net/descriptors.h"
#include "base/net/tcp_input.h"
#include "base/tcp.h"

#include <pthread.h>
#include <stdio.h>
#include <uthash.h>

#define MAGIC "sherdrft"
#define HELLO_VERSION 1
#define HELLO_SIZE 34u
#define FRAME_MAX ((size_t)32 << 20)
#define QUEUE_BYTES_MAX ((size_t)64 << 20)
#define BULK_QUEUE_BYTES_MAX ((size_t)8 << 20)
#define BACKOFF_MS_MIN 50u
#define BACKOFF_MS_MAX 1000u
#define CONNECT_TIMEOUT_MS 2000u
#define HELLO_TIMEOUT_MS 5000u
#define ACCEPTED_MAX 1024u
#define LOBBY_MAX 256u /* of them, without a hello */
#define LINE_QUEUE_BYTES_MAX ((size_t)64 << 10)
#define LINE_IDLE_S 5u /* A line to a machine that has rebooted is found dead after this time. */

enum lane : uint8_t { LANE_RAFT, LANE_BULK, LANE_LINE, LANES };

struct link_tcp;

/* An outgoing connection. */
struct outlet {
    struct link_tcp *link;
    uint64_t node_id;
    enum lane lane;
    bool is_watched;             /* a line whose hello has been answered */
    struct tcp *stream;          /* connected */
    struct tcp_connect *attempt; /* connecting */
    bool has_failed;             /* the last attempt did, and the peer has not connected since */
    struct buf waiting;          /* frames that leave when the attempt succeeds */
    uint32_t backoff_ms;
    uint64_t not_before_ns; /* of the next attempt */
    uint64_t connected_ns;
    uint64_t hellos; /* of the node, at the last attempt */
    char error[160]; /* of the last attempt or its handshake */
};

struct tcp_peer {
    UT_hash_handle hh;
    struct list link;
    uint64_t node_id;
    struct outlet outlets[LANES];
};

/* An accepted connection. */
struct inlet {
    struct list link;
    struct link_tcp *owner;
    struct tcp *stream;
    struct timer hello_timer;
    struct lobby_seat seat;
    bool has_hello;
    uint64_t node_id;
    struct buf in;
    bool is_line;
    int line_fd;
    struct task line_read; /* queued while the guard knows of a read */
};

/* The links of one node. */
struct link_family {
    pthread_mutex_t mutex; /* guards `links` */
    struct link_tcp *links[LOOPS_MAX];
    _Atomic uint64_t hellos; /* a peer may have come back since an attempt with a lower number */
};

struct link_tcp {
    struct peer_link base;
    struct loop *loop;
    uint64_t node_id, cluster_id;
    struct tcp_listener *listener;
    struct tls *tls; /* or NULL */
    peer_resolve_fn resolve;
    void *resolve_ctx;
    struct list peers;
    struct tcp_peer *peers_by_id;
    struct list inlets;
    struct lobby lobby;
    struct link_family *family;   /* belongs to the link of loop 0 */
    _Atomic unsigned inlet_count; /* with those that are on the way */
    _Atomic unsigned line_count;  /* of those */
    _Atomic unsigned arriving;    /* a link that is destroyed is freed by the last of them */
    bool is_destroyed;
    struct metric *refused, *dropped, *bytes_out, *claimed;
};

static struct link_tcp *link_of(struct peer_link *l)
{
    return CONTAINER_OF(l, struct link_tcp, base);
}

/* ---- outgoing ---- */

static void outlet_closed(void *ctx, struct status *st)
{
    struct outlet *o = ctx;
    struct loop *l = o->link->loop;
    if (status_is(st, STATUS_DENIED)) {
        LOGW("raft", "node %llu: %s", (unsigned long long)o->node_id, st->message);
        (void)snprintf(o->error, sizeof(o->error), "%s", st->message);
    }
    status_free(st);
    tcp_close(o->stream);
    o->stream = NULL;
    o->is_watched = false;
    if (loop_now_ns(l) - o->connected_ns > ms_to_ns(BACKOFF_MS_MAX)) {
        o->backoff_ms = BACKOFF_MS_MIN; /* it had worked */
    }
    o->not_before_ns = loop_now_ns(l) + ms_to_ns(o->backoff_ms);
}

static void outlet_read(void *ctx, struct slice bytes)
{
    struct outlet *o = ctx;
    if (o->lane == LANE_LINE && !o->is_watched && bytes.len == 1) {
        o->is_watched = true;
        tcp_set_liveness(o->stream, (struct tcp_liveness){.idle_s = LINE_IDLE_S});
    } else {
        outlet_closed(o, NULL); /* nothing else comes back */
    }
}

static void backoff_grow(struct outlet *o)
{
    o->not_before_ns = loop_now_ns(o->link->loop) + ms_to_ns(o->backoff_ms);
    o->backoff_ms = o->backoff_ms * 2 > BACKOFF_MS_MAX ? BACKOFF_MS_MAX : o->backoff_ms * 2;
}

static void outlet_connected(void *ctx, struct status *st, struct tcp *stream)
{
    struct outlet *o = ctx;
    o->attempt = NULL;
    o->has_failed = st != NULL;
    (void)snprintf(o->error, sizeof(o->error), "%s", st != NULL ? st->message : "");
    backoff_grow(o);
    if (st != NULL) {
        LOGD("raft", "connecting to node %llu: %s", (unsigned long long)o->node_id, st->message);
        status_free(st);
        buf_deinit(&o->waiting);
        return;
    }
    o->stream = stream;
    o->connected_ns = loop_now_ns(o->link->loop);
    tcp_start(stream, outlet_read, outlet_closed, o);
    if (o->link->tls != NULL) {
        tcp_secure(stream, o->link->tls, TLS_TO_NODE, o->node_id);
    }
    struct buf hello = {NULL, 0, 0};
    buf_put(&hello, MAGIC, 8);
    buf_put_u8(&hello, HELLO_VERSION);
    buf_put_u8(&hello, o->lane);
    buf_put_u64(&hello, o->link->cluster_id);
    buf_put_u64(&hello, o->link->node_id);
    buf_put_u64(&hello, o->node_id);
    ASSERT(hello.len == HELLO_SIZE);
    buf_put_slice(&hello, buf_slice(&o->waiting));
    tcp_write(stream, buf_slice(&hello));
    buf_deinit(&hello);
    buf_deinit(&o->waiting);
}

static void outlet_connect(struct outlet *o)
{
    struct link_tcp *l = o->link;
    char host[256];
    uint16_t port;
    uint64_t hellos = l->family->hellos;
    if (o->stream != NULL || o->attempt != NULL ||
        (loop_now_ns(l->loop) < o->not_before_ns && o->hellos == hellos)) {
        return;
    }
    o->hellos = hellos;
    if (!l->resolve(l->resolve_ctx, o->node_id, host, sizeof host, &port)) {
        backoff_grow(o);
        return;
    }
    o->attempt =
        tcp_connect(l->loop, host, port, ms_to_ns(CONNECT_TIMEOUT_MS), outlet_connected, o);
}

static struct tcp_peer *peer_get(struct link_tcp *l, uint64_t node_id)
{
    struct tcp_peer *p = NULL;
    HASH_FIND(hh, l->peers_by_id, &node_id, sizeof(node_id), p);
    if (p != NULL) {
        return p;
    }
    p = MEM_NEW(struct tcp_peer);
    p->node_id = node_id;
    for (int i = 0; i < LANES; i++) {
        p->outlets[i].link = l;
        p->outlets[i].node_id = node_id;
        p->outlets[i].lane = (enum lane)i;
        p->outlets[i].backoff_ms = BACKOFF_MS_MIN;
    }
    list_push_back(&l->peers, &p->link);
    HASH_ADD(hh, l->peers_by_id, node_id, sizeof(p->node_id), p);
    return p;
}

static bool takes_messages(const struct outlet *o)
{
    return o->stream != NULL || (o->attempt != NULL && !o->has_failed);
}

static bool link_send(struct peer_link *base, uint64_t to_node, bool bulk, struct slice message)
{
    struct link_tcp *l = link_of(base);
    struct outlet *o = &peer_get(l, to_node)->outlets[bulk];
    ASSERT(message.len <= FRAME_MAX);
    if (o->stream == NULL) {
        outlet_connect(o);
    }
    size_t limit = bulk ? BULK_QUEUE_BYTES_MAX : QUEUE_BYTES_MAX;
    if (!takes_messages(o) || (o->stream != NULL ? tcp_pending(o->stream) : o->waiting.len) > limit) {
        metric_add(l->dropped, 1);
        return false;
    }
    metric_add(l->bytes_out, (int64_t)message.len + 4);
    if (o->stream == NULL) {
        buf_put_u32(&o->waiting, (uint32_t)message.len);
        buf_put_slice(&o->waiting, message);
        return true;
    }
    uint8_t *frame = mem_alloc(message.len + 4);
    set_u32(frame, (uint32_t)message.len);
    memcpy(frame + 4, message.data, message.len);
    tcp_write_take(o->stream, frame, message.len + 4);
    return true;
}

static bool link_is_connected(struct peer_link *base, uint64_t to_node)
{
    struct outlet *o = &peer_get(link_of(base), to_node)->outlets[0];
    outlet_connect(o);
    return takes_messages(o);
}

static const char *link_last_error(struct peer_link *base, uint64_t to_node)
{
    return peer_get(link_of(base), to_node)->outlets[0].error;
}

/* The line stays: a peer that is silent may be paused, and could not take a new one. */
static void link_reset(struct peer_link *base, uint64_t to_node)
{
    struct tcp_peer *p = peer_get(link_of(base), to_node);
    for (struct outlet *o = p->outlets; o < p->outlets + LANE_LINE; o++) {
        if (o->stream != NULL) {
            outlet_closed(o, NULL);
            o->not_before_ns = 0;
        }
    }
}

/* ---- lines ---- */

static void line_prepare(void *ctx, uint64_t node_id)
{
    outlet_connect(&peer_get(ctx, node_id)->outlets[LANE_LINE]);
}

/* The last notices that fit into the queue stand for all that do not. */
static void line_send(struct outlet *o, uint64_t subject)
{
    if (o->is_watched && tcp_pending(o->stream) < LINE_QUEUE_BYTES_MAX) {
        uint8_t notice[sizeof(subject)];
        set_u64(notice, tcp_pending(o->stream) < LINE_QUEUE_BYTES_MAX / 2 ? subject : LEASES_ALL);
        tcp_write(o->stream, slice_make(notice, sizeof(notice)));
    }
}

static void line_tell(void *ctx, uint64_t node_id, uint64_t subject)
{
    struct link_tcp *l = ctx;
    if (node_id != LEASE_HOLDERS_ALL) {
        line_send(&peer_get(l, node_id)->outlets[LANE_LINE], subject);
        return;
    }
    LIST_FOREACH(it, &l->peers)
    {
        line_send(&LIST_ITEM(it, struct tcp_peer, link)->outlets[LANE_LINE], subject);
    }
}

static void line_read_ends(struct task *t)
{
    lease_guard_read_ends(CONTAINER_OF(t, struct inlet, line_read)->owner->loop);
}

/* TLS hands the bytes over later in the turn. */
static void line_read_begins(void *ctx)
{
    struct inlet *in = ctx;
    if (!in->line_read.is_queued) {
        lease_guard_read_begins(in->owner->loop);
        loop_uv_defer_last(in->owner->loop, &in->line_read);
    }
}

static struct status *line_open(struct inlet *in)
{
    in->line_read.run = line_read_ends;
    in->line_fd = tcp_announce_reads(in->stream, line_read_begins);
    TRY(lease_guard_add_line(in->owner->loop, in->line_fd));
    in->is_line = true;
    in->owner->line_count++;
    tcp_write(in->stream, slice_str("w"));
    return NULL;
}

static void line_close(struct inlet *in)
{
    lease_guard_remove_line(in->owner->loop, in->line_fd);
    in->owner->line_count--;
    if (in->line_read.is_queued) {
        loop_defer_cancel(&in->line_read);
        lease_guard_read_ends(in->owner->loop);
    }
}

/* ---- incoming ---- */

static void inlet_close(struct inlet *in)
{
    if (in->is_line) {
        line_close(in);
    }
    timer_stop(&in->hello_timer);
    tcp_close(in->stream);
    list_unlink(&in->link);
    lobby_leave(&in->seat);
    in->owner->inlet_count--;
    buf_deinit(&in->in);
    mem_free(in);
}

static void inlet_refuse(struct inlet *in, const char *why)
{
    LOGW("raft", "connection from %s is refused: %s", tcp_peer(in->stream), why);
    metric_add(in->owner->refused, 1);
    inlet_close(in);
}

static void inlet_closed(void *ctx, struct status *st)
{
    if (status_is(st, STATUS_DENIED)) {
        inlet_refuse(ctx, st->message);
    } else {
        inlet_close(ctx);
    }
    status_free(st);
}

static void hello_late(struct timer *t)
{
    inlet_refuse(CONTAINER_OF(t, struct inlet, hello_timer), "no hello");
}

/* False: refused, and in is gone. */
static bool take_hello(struct inlet *in, struct reader *r)
{
    struct link_tcp *l = in->owner;
    struct slice magic = read_raw(r, 8);
    uint8_t version = read_u8(r);
    uint8_t lane = read_u8(r);
    uint64_t cluster_id = read_u64(r);
    uint64_t from = read_u64(r);
    uint64_t to = read_u64(r);
    if (!slice_eq(magic, slice_make(MAGIC, 8)) || version != HELLO_VERSION) {
        inlet_refuse(in, "not a peer of this version");
        return false;
    }
    bool is_authentic = l->tls == NULL || tls_node_of(tcp_tls(in->stream)->peer) == from;
    if (cluster_id != l->cluster_id || from == 0 || from == l->node_id || to != l->node_id) {
        metric_add(l->claimed, is_authentic && from != 0 && cluster_id != l->cluster_id && to == l->node_id);
        inlet_refuse(in, "it comes from another cluster or is meant for another node");
        return false;
    }
    if (!is_authentic) {
        inlet_refuse(in, "its certificate does not belong to the node that it claims to be");
        return false;
    }
    in->has_hello = true;
    lobby_leave(&in->seat);
    in->node_id = from;
    timer_stop(&in->hello_timer);
    if (lane == LANE_LINE) {
        struct status *st = line_open(in);
        bool is_open = st == NULL;
        if (!is_open) {
            inlet_refuse(in, st->message);
            status_free(st);
        }
        return is_open;
    }
    l->family->hellos += loops_max(l->loop) > 1;
    struct tcp_peer *p = peer_get(l, from); /* it lives: no need to wait before we try again */
    for (int i = 0; i < LANES; i++) {
        p->outlets[i].has_failed = false;
        p->outlets[i].not_before_ns = 0;
        p->outlets[i].backoff_ms = BACKOFF_MS_MIN;
    }
    outlet_connect(&p->outlets[0]);
    return true;
}

static void inlet_read(void *ctx, struct slice bytes)
{
    struct inlet *in = ctx;
    struct link_tcp *l = in->owner;
    bool is_buffered = in->in.len > 0;
    if (is_buffered) {
        buf_put_slice(&in->in, bytes);
    }
    struct slice all = is_buffered ? buf_slice(&in->in) : bytes;
    struct reader r;
    reader_init(&r, all);
    if (!in->has_hello && reader_left(&r) >= HELLO_SIZE && !take_hello(in, &r)) {
        return;
    }
    while (in->is_line && reader_left(&r) >= sizeof(uint64_t)) {
        lease_guard_void(l->loop, read_u64(&r));
    }
    while (in->has_hello && !in->is_line && reader_left(&r) >= 4) {
        uint32_t len = get_u32(r.pos);
        if (len > FRAME_MAX) {
            inlet_refuse(in, "a message that is too long");
            return;
        }
        if (reader_left(&r) < 4 + (size_t)len) {
            break;
        }
        (void)read_u32(&r);
        struct slice message = read_raw(&r, len);
        if (l->base.on_message != NULL) {
            l->base.on_message(l->base.ctx, in->node_id, message);
        }
    }
    size_t left = reader_left(&r);
    if (is_buffered) {
        memmove(in->in.data, in->in.data + (in->in.len - left), left);
        in->in.len = left;
    } else if (left > 0) {
        buf_put(&in->in, r.pos, left);
    }
}

/* The connection is counted already. */
static void inlet_open(struct link_tcp *l, struct tcp *stream)
{
    if (l->lobby.count >= descriptors_for_lobby(LOBBY_MAX, tcp_is_scarce(stream))) {
        metric_add(l->refused, 1);
        inlet_close(CONTAINER_OF(lobby_evict(&l->lobby), struct inlet, seat));
    }
    struct inlet *in = MEM_NEW(struct inlet);
    lobby_enter(&l->lobby, &in->seat, lobby_host(tcp_peer(stream)));
    in->owner = l;
    in->stream = stream;
    in->hello_timer.fire = hello_late;
    list_push_back(&l->inlets, &in->link);
    timer_start(l->loop, &in->hello_timer, ms_to_ns(HELLO_TIMEOUT_MS));
    tcp_start(stream, inlet_read, inlet_closed, in);
    if (l->tls != NULL) {
        tcp_secure(stream, l->tls, TLS_FOR_NODES, 0);
    }
}

struct handed_inlet {
    struct link_tcp *link;
    struct tcp_detached stream;
};

static void inlet_arrive(struct loop *loop, void *arg)
{
    struct handed_inlet x = *(struct handed_inlet *)arg;
    mem_free(arg);
    struct tcp *stream = tcp_attach(loop, x.stream);
    if (stream != NULL && !x.link->is_destroyed) {
        inlet_open(x.link, stream);
    } else {
        x.link->inlet_count--;
        if (stream != NULL) {
            tcp_close(stream);
        }
    }
    if (--x.link->arriving == 0 && x.link->is_destroyed) {
        mem_free(x.link);
    }
}

/* Lines bring no work. */
static int busy_inlets(const struct link_tcp *l)
{
    return (int)l->inlet_count - (int)l->line_count;
}

static void link_accept(void *ctx, struct tcp *stream)
{
    struct link_tcp *l = ctx, *least = l;
    struct handed_inlet x;
    pthread_mutex_lock(&l->family->mutex);
    for (unsigned i = 1; i < LOOPS_MAX; i++) {
        struct link_tcp *other = l->family->links[i];
        least = other != NULL && busy_inlets(other) < busy_inlets(least) ? other : least;
    }
    if (least->inlet_count >= ACCEPTED_MAX) {
        metric_add(l->refused, 1);
        tcp_close(stream);
    } else if (least == l || status_consume(tcp_detach(stream, &x.stream))) {
        l->inlet_count++;
        inlet_open(l, stream);
    } else {
        x.link = least;
        least->inlet_count++;
        least->arriving++;
        struct handed_inlet *handed = MEM_NEW(struct handed_inlet);
        *handed = x;
        loops_send(l->loop, loop_index(least->loop), inlet_arrive, handed);
    }
    pthread_mutex_unlock(&l->family->mutex);
}

void peer_link_tcp_spread(struct peer_link *first)
{
    struct link_tcp *l = link_of(first);
    unsigned links = 1;
    pthread_mutex_lock(&l->family->mutex);
    for (unsigned i = 1; i < LOOPS_MAX; i++) {
        links += l->family->links[i] != NULL;
    }
    pthread_mutex_unlock(&l->family->mutex);
    int kept = (busy_inlets(l) / (int)links) + 2;
    for (struct list *it = l->inlets.prev; it != &l->inlets && busy_inlets(l) > kept;) {
        struct inlet *in = LIST_ITEM(it, struct inlet, link);
        it = it->prev;
        if (!in->is_line) {
            inlet_close(in);
        }
    }
}

/* ---- life ---- */

static struct link_tcp *link_create(struct loop *loop, uint64_t node_id, uint64_t cluster_id,
                                    peer_resolve_fn resolve, void *resolve_ctx)
{
    struct link_tcp *l = MEM_NEW(struct link_tcp);
    l->base.send = link_send;
    l->base.is_connected = link_is_connected;
    l->base.last_error = link_last_error;
    l->base.reset = link_reset;
    l->loop = loop;
    l->node_id = node_id;
    l->cluster_id = cluster_id;
    l->resolve = resolve;
    l->resolve_ctx = resolve_ctx;
    list_head_init(&l->peers);
    list_head_init(&l->inlets);
    lobby_init(&l->lobby);
    l->refused = metric_counter("sherd_raft_refused_total", NULL, "Raft connections refused");
    l->claimed = metric_counter("sherd_raft_other_cluster_total", NULL,
                                "Raft connections from another cluster that name this node's id");
    l->dropped = metric_counter(
        "sherd_raft_dropped_total", NULL,
        "Raft messages dropped because the peer was unreachable or the queue was full");
    l->bytes_out = metric_counter("sherd_raft_sent_bytes_total", NULL, "Raft bytes sent");
    lease_guard_use_courier(loop, (struct lease_courier){line_prepare, line_tell, l});
    return l;
}

struct status *peer_link_tcp_create(struct loop *loop, uint64_t node_id, uint64_t cluster_id,
                                    const char *host, uint16_t port, peer_resolve_fn resolve,
                                    void *resolve_ctx, struct peer_link **out_link)
{
    struct link_tcp *l = link_create(loop, node_id, cluster_id, resolve, resolve_ctx);
    struct status *st = tcp_listen(loop, host, port, link_accept, l, &l->listener);
    if (st != NULL) {
        lease_guard_use_courier(loop, (struct lease_courier){0});
        mem_free(l);
        return st;
    }
    l->family = MEM_NEW(struct link_family);
    pthread_mutex_init(&l->family->mutex, NULL);
    *out_link = &l->base;
    return NULL;
}

static void family_set(struct link_tcp *l, struct link_tcp *member)
{
    pthread_mutex_lock(&l->family->mutex);
    l->family->links[loop_index(l->loop)] = member;
    pthread_mutex_unlock(&l->family->mutex);
}

struct peer_link *peer_link_tcp_create_beside(struct peer_link *first, struct loop *loop,
                                              peer_resolve_fn resolve, void *resolve_ctx)
{
    const struct link_tcp *head = link_of(first);
    struct link_tcp *l = link_create(loop, head->node_id, head->cluster_id, resolve, resolve_ctx);
    l->tls = head->tls;
    l->family = head->family;
    family_set(l, l);
    return &l->base;
}

void peer_link_tcp_secure(struct peer_link *base, struct tls *tls)
{
    link_of(base)->tls = tls;
}

uint16_t peer_link_tcp_port(const struct peer_link *base)
{
    return tcp_listener_port(CONTAINER_OF(base, const struct link_tcp, base)->listener);
}

void peer_link_tcp_destroy(struct peer_link *base)
{
    if (base == NULL) {
        return;
    }
    struct link_tcp *l = link_of(base);
    struct list *item;
    lease_guard_use_courier(l->loop, (struct lease_courier){0});
    if (l->listener != NULL) {
        tcp_listener_close(l->listener);
        pthread_mutex_destroy(&l->family->mutex);
        mem_free(l->family);
    } else {
        family_set(l, NULL);
    }
    while (!list_is_empty(&l->inlets)) {
        inlet_close(LIST_ITEM(l->inlets.next, struct inlet, link));
    }
    HASH_CLEAR(hh, l->peers_by_id);
    while ((item = list_pop_front(&l->peers)) != NULL) {
        struct tcp_peer *p = LIST_ITEM(item, struct tcp_peer, link);
        for (int i = 0; i < LANES; i++) {
            if (p->outlets[i].attempt != NULL) {
                tcp_connect_cancel(p->outlets[i].attempt);
            }
            if (p->outlets[i].stream != NULL) {
                tcp_close(p->outlets[i].stream);
            }
            buf_deinit(&p->outlets[i].waiting);
        }
        mem_free(p);
    }
    l->is_destroyed = true;
    if (l->arriving == 0) {
        mem_free(l);
    }
}
