/*
 * The two links of a node over simulated TCP: see sim_tcp.h. How long a fault stops a cluster
 * depends on when its links give up and reconnect, so these follow the real ones in that, with
 * the same constants.
 */
#include "sim_tcp.h"

#include "base/check.h"
#include "base/mem.h"
#include "rpc_wire.h"

enum {
    BACKOFF_MIN_MS = 50,
    BACKOFF_MAX_MS = 1000,
    RAFT_CONNECT_MS = 2000,
    RPC_CONNECT_MS = 1000, /* as with TLS */
    KEEPALIVE_MS = 1000,
    KEEPALIVE_TIMEOUT_MS = 2000,
};

static bool is_node(uint64_t id)
{
    return id > 0 && id < SIM_NET_NODES;
}

static uint64_t doubled(uint64_t backoff_ms)
{
    return 2 * backoff_ms < BACKOFF_MAX_MS ? 2 * backoff_ms : BACKOFF_MAX_MS;
}

/* ---- Raft: a connection carries messages from the node that has opened it ---- */

struct raft_outlet {
    struct sim_socket *socket;
    bool is_connected, has_failed;
    uint64_t backoff_ms, not_before_ns;
};

struct raft_peer {
    struct raft_link *link;
    uint64_t node_id;
    struct raft_outlet outlets[2]; /* by channel */
};

struct raft_link {
    struct peer_link base;
    struct sim_net *net;
    uint64_t node_id;
    struct raft_peer peers[SIM_NET_NODES];
};

static void outlet_connected(void *ctx)
{
    struct raft_outlet *o = ctx;
    o->is_connected = true;
    o->has_failed = false;
    o->backoff_ms = BACKOFF_MIN_MS;
}

static void outlet_closed(void *ctx)
{
    struct raft_outlet *o = ctx;
    o->socket = NULL;
    o->has_failed = !o->is_connected;
    o->is_connected = false;
    o->not_before_ns = sim_tcp_now_ns() + ms_to_ns(o->backoff_ms);
    o->backoff_ms = doubled(o->backoff_ms);
}

/* The connection that takes messages now, or NULL. */
static struct sim_socket *outlet_open(struct raft_peer *p, unsigned channel)
{
    static const struct sim_socket_events events = {.on_connected = outlet_connected,
                                                    .on_closed = outlet_closed};
    struct raft_outlet *o = &p->outlets[channel];
    if (o->socket == NULL && sim_tcp_now_ns() >= o->not_before_ns) {
        o->socket = sim_tcp_connect(p->link->node_id, p->node_id, SIM_PORT_RAFT,
                                    ms_to_ns(RAFT_CONNECT_MS), &events, o);
    }
    return o->has_failed ? NULL : o->socket;
}

static bool raft_send(struct peer_link *base, uint64_t to_node, bool bulk, struct slice message)
{
    struct raft_link *l = CONTAINER_OF(base, struct raft_link, base);
    uint8_t channel = bulk ? SIM_NET_BULK : SIM_NET_RAFT;
    struct sim_socket *s = is_node(to_node) ? outlet_open(&l->peers[to_node], channel) : NULL;
    if (s != NULL) {
        sim_socket_write(s, channel, message);
    }
    return s != NULL;
}

static bool raft_is_connected(struct peer_link *base, uint64_t to_node)
{
    struct raft_link *l = CONTAINER_OF(base, struct raft_link, base);
    return is_node(to_node) && outlet_open(&l->peers[to_node], SIM_NET_RAFT) != NULL;
}

static void inlet_message(void *ctx, uint8_t channel, struct slice bytes)
{
    const struct raft_peer *p = ctx;
    sim_net_deliver(p->link->net, p->node_id, p->link->node_id, channel, bytes);
}

static void inlet_closed(void *ctx)
{
    (void)ctx; /* It is for the sender to connect again. */
}

static void forget_failures(struct raft_peer *p)
{
    for (size_t i = 0; i < 2; i++) {
        p->outlets[i].has_failed = false;
        p->outlets[i].not_before_ns = 0;
        p->outlets[i].backoff_ms = BACKOFF_MIN_MS;
    }
}

static void raft_reset(struct peer_link *base, uint64_t to_node)
{
    struct raft_peer *p = &CONTAINER_OF(base, struct raft_link, base)->peers[to_node];
    for (size_t i = 0; i < 2; i++) {
        struct raft_outlet *o = &p->outlets[i];
        if (o->is_connected) {
            sim_socket_close(o->socket);
            *o = (struct raft_outlet){.backoff_ms = BACKOFF_MIN_MS};
        }
    }
}

static void raft_accept(void *ctx, uint64_t from, struct sim_socket *s)
{
    static const struct sim_socket_events events = {.on_message = inlet_message,
                                                    .on_closed = inlet_closed};
    struct raft_peer *p = &((struct raft_link *)ctx)->peers[from];
    sim_socket_accept(s, &events, p);
    forget_failures(p);
    (void)outlet_open(p, SIM_NET_RAFT);
}

static void raft_receive(void *ctx, uint64_t from, struct slice bytes)
{
    const struct peer_link *base = ctx;
    if (base->on_message != NULL) {
        base->on_message(base->ctx, from, bytes);
    }
}

struct peer_link *sim_tcp_raft_link(struct sim_net *net, uint64_t node_id)
{
    struct raft_link *l = MEM_NEW(struct raft_link);
    l->base = (struct peer_link){
        .send = raft_send, .is_connected = raft_is_connected, .reset = raft_reset};
    l->net = net;
    l->node_id = node_id;
    for (uint64_t id = 1; id < SIM_NET_NODES; id++) {
        l->peers[id] = (struct raft_peer){.link = l, .node_id = id};
        forget_failures(&l->peers[id]);
    }
    sim_net_listen(net, node_id, SIM_NET_RAFT, raft_receive, &l->base);
    sim_net_listen(net, node_id, SIM_NET_BULK, raft_receive, &l->base);
    sim_tcp_attach(node_id, sim_net_loop(net, node_id));
    sim_tcp_listen(node_id, SIM_PORT_RAFT, raft_accept, l);
    return &l->base;
}

/* ---- rpc: a connection carries the calls of the node that has opened it, and their answers ---- */

enum stream_message { STREAM_HELLO, STREAM_PING, STREAM_PONG, STREAM_ENVELOPE };

struct stream_peer {
    struct stream_link *link;
    uint64_t node_id;
    struct sim_socket *out, *in;
    bool is_ready;      /* `out` has been answered with a hello */
    bool is_answer_due; /* to the hello or to a ping */
    uint64_t heard_ns, backoff_ms;
    struct timer retry, keepalive;
};

struct stream_link {
    struct rpc_link base;
    struct loop *loop;
    uint64_t node_id;
    struct stream_peer peers[SIM_NET_NODES];
};

static void hand_over(const struct stream_peer *p, struct slice envelope)
{
    const struct rpc_link *base = &p->link->base;
    if (base->on_envelope != NULL && !base->on_envelope(base->ctx, p->node_id, envelope)) {
        fatal("node %d has sent a damaged envelope", (int)p->node_id);
    }
}

static void out_break(void *ctx)
{
    struct stream_peer *p = ctx;
    const struct rpc_link *base = &p->link->base;
    bool was_ready = p->is_ready;
    sim_socket_close(p->out);
    p->out = NULL;
    p->is_ready = false;
    timer_stop(&p->keepalive);
    timer_start(p->link->loop, &p->retry, ms_to_ns(p->backoff_ms));
    p->backoff_ms = doubled(p->backoff_ms);
    if (was_ready && base->on_broken != NULL) {
        base->on_broken(base->ctx, p->node_id);
    }
}

static void out_message(void *ctx, uint8_t kind, struct slice bytes)
{
    struct stream_peer *p = ctx;
    p->heard_ns = loop_now_ns(p->link->loop);
    if (kind == STREAM_ENVELOPE) {
        hand_over(p, bytes);
        return;
    }
    p->is_ready = true;
    p->is_answer_due = false;
    p->backoff_ms = BACKOFF_MIN_MS;
    timer_stop(&p->keepalive);
    timer_start(p->link->loop, &p->keepalive, ms_to_ns(KEEPALIVE_MS));
}

static void keep_alive(struct timer *t)
{
    struct stream_peer *p = CONTAINER_OF(t, struct stream_peer, keepalive);
    uint64_t quiet_ns = loop_now_ns(p->link->loop) - p->heard_ns;
    if (p->is_answer_due) {
        out_break(p);
    } else if (quiet_ns < ms_to_ns(KEEPALIVE_MS)) {
        timer_start(p->link->loop, t, ms_to_ns(KEEPALIVE_MS) - quiet_ns);
    } else {
        p->is_answer_due = true;
        sim_socket_write(p->out, STREAM_PING, slice_make(NULL, 0));
        timer_start(p->link->loop, t, ms_to_ns(KEEPALIVE_TIMEOUT_MS));
    }
}

static void out_connect(struct stream_peer *p)
{
    static const struct sim_socket_events events = {.on_message = out_message,
                                                    .on_closed = out_break};
    p->out = sim_tcp_connect(p->link->node_id, p->node_id, SIM_PORT_RPC, ms_to_ns(RPC_CONNECT_MS),
                             &events, p);
    p->is_answer_due = true;
    timer_start(p->link->loop, &p->keepalive, ms_to_ns(RPC_CONNECT_MS));
}

static void retry(struct timer *t)
{
    out_connect(CONTAINER_OF(t, struct stream_peer, retry));
}

static void in_break(void *ctx)
{
    struct stream_peer *p = ctx;
    const struct rpc_link *base = &p->link->base;
    sim_socket_close(p->in);
    p->in = NULL;
    if (base->on_caller_gone != NULL) {
        base->on_caller_gone(base->ctx, p->node_id);
    }
}

static void in_message(void *ctx, uint8_t kind, struct slice bytes)
{
    const struct stream_peer *p = ctx;
    if (kind == STREAM_PING) {
        sim_socket_write(p->in, STREAM_PONG, slice_make(NULL, 0));
    } else {
        hand_over(p, bytes);
    }
}

static void stream_accept(void *ctx, uint64_t from, struct sim_socket *s)
{
    static const struct sim_socket_events events = {.on_message = in_message,
                                                    .on_closed = in_break};
    struct stream_peer *p = &((struct stream_link *)ctx)->peers[from];
    if (p->in != NULL) {
        in_break(p);
    }
    p->in = s;
    sim_socket_accept(s, &events, p);
    sim_socket_write(s, STREAM_HELLO, slice_make(NULL, 0));
    if (timer_is_armed(&p->retry)) { /* The node is back. */
        timer_stop(&p->retry);
        p->backoff_ms = BACKOFF_MIN_MS;
        out_connect(p);
    }
}

static bool stream_is_connected(struct rpc_link *base, uint64_t to_node)
{
    if (!is_node(to_node)) {
        return false;
    }
    struct stream_peer *p = &CONTAINER_OF(base, struct stream_link, base)->peers[to_node];
    if (p->out == NULL && !timer_is_armed(&p->retry)) {
        out_connect(p);
    }
    return p->is_ready;
}

static bool stream_send(struct rpc_link *base, uint64_t to_node, struct slice envelope)
{
    const struct stream_link *l = CONTAINER_OF(base, struct stream_link, base);
    struct sim_socket *s = NULL;
    if (rpc_wire_is_answers(envelope)) {
        s = l->peers[to_node].in;
    } else if (stream_is_connected(base, to_node)) {
        s = l->peers[to_node].out;
    }
    if (s != NULL) {
        sim_socket_write(s, STREAM_ENVELOPE, envelope);
    }
    return s != NULL;
}

struct rpc_link *sim_tcp_rpc_link(struct sim_net *net, struct loop *loop, uint64_t node_id)
{
    (void)net;
    struct stream_link *l = MEM_NEW(struct stream_link);
    l->base = (struct rpc_link){.send = stream_send, .is_connected = stream_is_connected};
    l->loop = loop;
    l->node_id = node_id;
    for (uint64_t id = 1; id < SIM_NET_NODES; id++) {
        l->peers[id] = (struct stream_peer){.link = l,
                                            .node_id = id,
                                            .backoff_ms = BACKOFF_MIN_MS,
                                            .retry.fire = retry,
                                            .keepalive.fire = keep_alive};
    }
    sim_tcp_attach(node_id, loop);
    sim_tcp_listen(node_id, SIM_PORT_RPC, stream_accept, l);
    return &l->base;
}
