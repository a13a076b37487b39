/*
 * Simulated TCP connections behind firewalls that drop packets silently.
 *
 * sim_net.h loses and reorders messages, which is harsh on safety but kind to timing: the next
 * message passes as soon as a fault ends. A connection does neither. It delivers everything in
 * order, and a lost packet stalls it until a retransmission passes, after 200 ms, 400 ms and so on.
 * Checks of progress therefore run on this model.
 *
 * The kernel's part goes on while a node's loop is paused. Events of a socket run on the loop, and
 * never from inside a call of this interface. A process has one such network, which it never frees.
 */
#ifndef TEST_LIB_SIM_TCP_H
#define TEST_LIB_SIM_TCP_H

#include "api/rpc.h"
#include "sim_net.h"

/* The destination of a packet. SIM_PORT_CALLER is the port of whoever has opened a connection. */
enum sim_port { SIM_PORT_RPC, SIM_PORT_RAFT, SIM_PORT_CALLER, SIM_PORT_COUNT };

struct sim_socket;

struct sim_socket_events {
    void (*on_connected)(void *ctx); /* may be NULL */
    void (*on_message)(void *ctx, uint8_t kind, struct slice bytes);
    /* The peer has closed or refused the connection, or it was not made in time. */
    void (*on_closed)(void *ctx);
};

/* It must call sim_socket_accept(). */
typedef void (*sim_accept_fn)(void *ctx, uint64_t from, struct sim_socket *s);

void sim_tcp_start(struct sim *s);
uint64_t sim_tcp_now_ns(void);
/* From now on, so many of the packets that `from` sends to this port of `to` are dropped. */
void sim_tcp_drop(uint64_t from, uint64_t to, enum sim_port port, unsigned percent);
void sim_tcp_heal(void);
/* The node's process has ended: its kernel closes its sockets and refuses connections. */
void sim_tcp_kill(uint64_t node_id);

void sim_tcp_listen(uint64_t node_id, enum sim_port port, sim_accept_fn accept, void *ctx);
/* The node's sockets use this loop from now on. */
void sim_tcp_attach(uint64_t node_id, struct loop *l);
struct sim_socket *sim_tcp_connect(uint64_t from, uint64_t to, enum sim_port port,
                                   uint64_t timeout_ns, const struct sim_socket_events *events,
                                   void *ctx);
void sim_socket_accept(struct sim_socket *s, const struct sim_socket_events *events, void *ctx);
/* Copies the bytes. Before the connection is made, they wait for it. */
void sim_socket_write(struct sim_socket *s, uint8_t kind, struct slice bytes);
/* No event follows. What has been written may still arrive, however late. */
void sim_socket_close(struct sim_socket *s);

/* ---- sim_tcp_links.c: the links of a node, after sim_net_attach() of each boot ---- */

/* It connects and reconnects as replication/transport_tcp.c does. */
struct peer_link *sim_tcp_raft_link(struct sim_net *net, uint64_t node_id);
/* It has the streams, the retries and the keepalive of api/grpc_link.c. */
struct rpc_link *sim_tcp_rpc_link(struct sim_net *net, struct loop *l, uint64_t node_id);

#endif
