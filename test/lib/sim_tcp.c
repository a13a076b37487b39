/*
 * See sim_tcp.h. Packets are no events: the sender draws at once whether a segment passes, and
 * whether its acknowledgement does. So a healthy connection costs one event for each message.
 */
#include "sim_tcp.h"

#include "base/check.h"
#include "base/mem.h"

enum {
    WINDOW = 10, /* segments that are sent without an acknowledgement */
    RETRANSMIT_MS = 200,
    BACKOFFS_MAX = 9, /* Then the connection is given up. */
    SYN_RETRANSMIT_MS = 1000,
    LATENCY_MIN_NS = 100000,
    LATENCY_SPREAD_NS = 300000,
};

enum segment_type { SEGMENT_OPEN, SEGMENT_DATA, SEGMENT_CLOSE };

struct segment {
    struct list link;
    enum segment_type type;
    bool is_sent;
    uint8_t kind;
    size_t len;
    uint8_t bytes[];
};

struct sim_socket {
    struct list link;        /* in its host's sockets */
    struct sim_socket *peer; /* NULL until the handshake has succeeded */
    uint64_t node_id, peer_id;
    enum sim_port port, peer_port;
    const struct sim_socket_events *events; /* NULL until it is accepted */
    void *ctx;
    bool is_closed;
    struct list outbox; /* segments that have not arrived; the lost ones come first */
    struct list inbox;  /* segments that have not been read; each has an event */
    unsigned unacknowledged, backoffs;
    uint64_t retransmit_ns; /* 0: the timer is off */
    uint64_t give_up_ns;    /* for the handshake */
};

struct host {
    struct loop *loop;
    struct list sockets;
    struct {
        sim_accept_fn accept;
        void *ctx;
    } listeners[SIM_PORT_CALLER];
};

static struct sim *sim;
static struct host hosts[SIM_NET_NODES];
static unsigned drop_percent[SIM_NET_NODES][SIM_NET_NODES][SIM_PORT_COUNT];

/* ---- hosts and firewalls ---- */

void sim_tcp_start(struct sim *s)
{
    sim = s;
    for (size_t i = 0; i < SIM_NET_NODES; i++) {
        list_head_init(&hosts[i].sockets);
    }
}

uint64_t sim_tcp_now_ns(void)
{
    return sim_now_ns(sim);
}

void sim_tcp_attach(uint64_t node_id, struct loop *l)
{
    hosts[node_id].loop = l;
}

void sim_tcp_listen(uint64_t node_id, enum sim_port port, sim_accept_fn accept, void *ctx)
{
    hosts[node_id].listeners[port].accept = accept;
    hosts[node_id].listeners[port].ctx = ctx;
}

void sim_tcp_kill(uint64_t node_id)
{
    memset(hosts[node_id].listeners, 0, sizeof(hosts[node_id].listeners));
    LIST_FOREACH(it, &hosts[node_id].sockets)
    {
        sim_socket_close(LIST_ITEM(it, struct sim_socket, link));
    }
}

void sim_tcp_drop(uint64_t from, uint64_t to, enum sim_port port, unsigned percent)
{
    drop_percent[from][to][port] = percent;
}

void sim_tcp_heal(void)
{
    memset(drop_percent, 0, sizeof(drop_percent));
}

static bool survives(unsigned percent)
{
    return percent == 0 || sim_random_below(sim, 100) >= percent;
}

static bool packet_arrives(const struct sim_socket *s)
{
    return survives(drop_percent[s->node_id][s->peer_id][s->peer_port]);
}

static bool reply_arrives(const struct sim_socket *s)
{
    return survives(drop_percent[s->peer_id][s->node_id][s->port]);
}

/* ---- receiving ---- */

static struct segment *segment_create(enum segment_type type, size_t len)
{
    struct segment *g = mem_alloc(sizeof(*g) + len);
    *g = (struct segment){.type = type, .len = len};
    return g;
}

static void tell_owner(struct sim_socket *s, const struct segment *g)
{
    const struct host *h = &hosts[s->node_id];
    if (g->type == SEGMENT_DATA) {
        s->events->on_message(s->ctx, g->kind, slice_make(g->bytes, g->len));
    } else if (g->type == SEGMENT_CLOSE) {
        s->is_closed = true;
        s->events->on_closed(s->ctx);
    } else if (s->port != SIM_PORT_CALLER) {
        h->listeners[s->port].accept(h->listeners[s->port].ctx, s->peer_id, s);
    } else if (s->events->on_connected != NULL) {
        s->events->on_connected(s->ctx);
    }
}

/* Each event takes the oldest segment, so the order holds whichever event comes first. */
static void read_segment(void *ctx)
{
    struct sim_socket *s = ctx;
    struct segment *g = LIST_ITEM(list_pop_front(&s->inbox), struct segment, link);
    if (!s->is_closed) {
        tell_owner(s, g);
    }
    mem_free(g);
}

static void receive(struct sim_socket *s, struct segment *g)
{
    if (s->is_closed) {
        mem_free(g);
        return;
    }
    uint64_t latency_ns = LATENCY_MIN_NS + sim_random_below(sim, LATENCY_SPREAD_NS);
    list_push_back(&s->inbox, &g->link);
    sim_loop_at(hosts[s->node_id].loop, sim_now_ns(sim) + latency_ns, read_segment, s);
}

/* ---- sending ---- */

static bool has_lost_segment(const struct sim_socket *s)
{
    return !list_is_empty(&s->outbox) && LIST_ITEM(s->outbox.next, struct segment, link)->is_sent;
}

/* Everything that has been sent arrives. Returns whether the acknowledgement does too. */
static bool deliver(struct sim_socket *s)
{
    while (has_lost_segment(s)) {
        receive(s->peer, LIST_ITEM(list_pop_front(&s->outbox), struct segment, link));
    }
    if (!reply_arrives(s)) {
        return false;
    }
    s->unacknowledged = s->backoffs = 0;
    s->retransmit_ns = 0;
    if (s->peer->is_closed) { /* The reply is a reset. */
        receive(s, segment_create(SEGMENT_CLOSE, 0));
    }
    return true;
}

static void retransmit(void *ctx);

static void start_timer(struct sim_socket *s)
{
    if (s->retransmit_ns == 0) {
        s->retransmit_ns = sim_now_ns(sim) + (ms_to_ns(RETRANSMIT_MS) << s->backoffs);
        sim_at(sim, s->retransmit_ns, retransmit, s);
    }
}

static void send_outbox(struct sim_socket *s)
{
    if (s->peer == NULL || list_is_empty(&s->outbox) || s->backoffs > 0 ||
        s->unacknowledged >= WINDOW) {
        return;
    }
    bool has_gap = has_lost_segment(s);
    LIST_FOREACH(it, &s->outbox)
    {
        LIST_ITEM(it, struct segment, link)->is_sent = true;
    }
    s->unacknowledged++;
    /* A gap is closed by a fast retransmission, if the receiver's report of it gets back. */
    bool arrives = packet_arrives(s) && (!has_gap || (reply_arrives(s) && packet_arrives(s)));
    if (!arrives || !deliver(s)) {
        start_timer(s);
    }
}

static void retransmit(void *ctx)
{
    struct sim_socket *s = ctx;
    if (s->retransmit_ns != sim_now_ns(sim)) {
        return; /* An acknowledgement has stopped this timer. */
    }
    s->retransmit_ns = 0;
    if (packet_arrives(s) && deliver(s)) {
        send_outbox(s);
    } else if (++s->backoffs <= BACKOFFS_MAX) {
        start_timer(s);
    } else {
        receive(s, segment_create(SEGMENT_CLOSE, 0));
    }
}

void sim_socket_write(struct sim_socket *s, uint8_t kind, struct slice bytes)
{
    ASSERT(!s->is_closed);
    struct segment *g = segment_create(SEGMENT_DATA, bytes.len);
    g->kind = kind;
    if (bytes.len > 0) {
        memcpy(g->bytes, bytes.data, bytes.len);
    }
    list_push_back(&s->outbox, &g->link);
    send_outbox(s);
}

void sim_socket_close(struct sim_socket *s)
{
    if (!s->is_closed) {
        s->is_closed = true;
        list_push_back(&s->outbox, &segment_create(SEGMENT_CLOSE, 0)->link);
        send_outbox(s);
    }
}

/* ---- connecting ---- */

static struct sim_socket *socket_create(uint64_t node_id, enum sim_port port, uint64_t peer_id,
                                        enum sim_port peer_port)
{
    struct sim_socket *s = MEM_NEW(struct sim_socket);
    s->node_id = node_id;
    s->port = port;
    s->peer_id = peer_id;
    s->peer_port = peer_port;
    list_head_init(&s->outbox);
    list_head_init(&s->inbox);
    list_push_back(&hosts[node_id].sockets, &s->link);
    return s;
}

static void shake_hands(void *ctx)
{
    struct sim_socket *s = ctx;
    uint64_t now = sim_now_ns(sim), again_ns = now + ms_to_ns(SYN_RETRANSMIT_MS);
    if (s->is_closed) {
        return;
    }
    if (now < s->give_up_ns && !(packet_arrives(s) && reply_arrives(s))) {
        sim_at(sim, again_ns < s->give_up_ns ? again_ns : s->give_up_ns, shake_hands, s);
    } else if (now >= s->give_up_ns || hosts[s->peer_id].listeners[s->peer_port].accept == NULL) {
        receive(s, segment_create(SEGMENT_CLOSE, 0));
    } else {
        s->peer = socket_create(s->peer_id, s->peer_port, s->node_id, s->port);
        s->peer->peer = s;
        receive(s, segment_create(SEGMENT_OPEN, 0));
        send_outbox(s);
    }
}

struct sim_socket *sim_tcp_connect(uint64_t from, uint64_t to, enum sim_port port,
                                   uint64_t timeout_ns, const struct sim_socket_events *events,
                                   void *ctx)
{
    struct sim_socket *s = socket_create(from, SIM_PORT_CALLER, to, port);
    s->events = events;
    s->ctx = ctx;
    s->give_up_ns = sim_now_ns(sim) + timeout_ns;
    list_push_back(&s->outbox, &segment_create(SEGMENT_OPEN, 0)->link);
    shake_hands(s);
    return s;
}

void sim_socket_accept(struct sim_socket *s, const struct sim_socket_events *events, void *ctx)
{
    s->events = events;
    s->ctx = ctx;
}
