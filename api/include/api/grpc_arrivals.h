/*
 * What gRPC has handed over to this process, by the TCP port of the caller. Compared with what was read from a
 * socket, it tells how much the library holds of incomplete messages (server/grpc_uploads.h).
 *
 * The counts only grow. Callers on different machines that use the same port count as one. Any thread.
 */
#ifndef API_GRPC_ARRIVALS_H
#define API_GRPC_ARRIVALS_H

#include <stddef.h>
#include <stdint.h>

struct grpc_arrivals {
    uint64_t bytes;        /* with a generous allowance for headers, frames and TLS */
    uint64_t node_streams; /* of other nodes, once they have been admitted */
};

struct grpc_arrivals grpc_arrivals_from(uint16_t port);

/* The port at the end of a caller's address, or 0. */
uint16_t grpc_arrivals_port(const char *address);
void grpc_arrivals_add_message(uint16_t port, size_t bytes);
void grpc_arrivals_add_node(uint16_t port);

#endif
