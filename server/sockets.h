/*
 * The sockets that libraries open for the server. gRPC 1.51 has no limit on connections and no
 * public way to reach its sockets, so the server defines accept4(), connect() and recvmsg() itself.
 *
 * - Outgoing connections, and those to a gRPC port, retransmit a few lost packets without doubling
 *   their timeout. Otherwise four losses in a row would stop a call for 3 s.
 * - Every port keeps only the connections that fit its part of the budget (base/net/descriptors.h).
 * - When descriptors run short, a new connection to a gRPC port ends an older one that has hardly
 *   been used. So a flood cannot take the descriptors of logins, stores and other nodes.
 * - Large messages of gRPC clients wait while there is no memory for them (grpc_uploads.h).
 * - No library sees that an accept has failed for a shortage (base/files/shortage.h). gRPC would never accept
 *   again, and libuv would not return to its loop. The connection waits in the kernel's queue instead.
 */
#ifndef SERVER_SOCKETS_H
#define SERVER_SOCKETS_H

#include <stdint.h>

enum port_kind : uint8_t { PORT_SQL, PORT_HTTP, PORT_GRPC, PORT_RAFT };

/* Call it before the port accepts connections. Unmarked ports and Unix sockets count as PORT_SQL. */
void sockets_mark_port(uint16_t port, enum port_kind kind);

#endif
