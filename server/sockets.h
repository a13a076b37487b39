/*
 * The sockets that libraries open for the server. gRPC 1.51 has no limit on connections and no
 * public way to reach its sockets, so the server defines accept4() and connect() itself.
 *
 * - Outgoing connections, and those to a gRPC port, retransmit a few lost packets without doubling
 *   their timeout. Otherwise four losses in a row would stop a call for 3 s.
 * - When descriptors run short, a new connection to a gRPC port ends an older one that has hardly
 *   been used. So a flood cannot take the descriptors of logins, stores and other nodes.
 */
#ifndef SERVER_SOCKETS_H
#define SERVER_SOCKETS_H

#include <stdint.h>

/* Marks a port as one of gRPC's. Call it before the port accepts connections. */
void sockets_limit_port(uint16_t port);

#endif
