/* See api/grpc_arrivals.h. */
#include "api/grpc_arrivals.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

enum { FRAMING_PARTS = 32, HEADER_BYTES = 1024 };

static struct {
    _Atomic uint64_t bytes, node_streams;
} by_port[UINT16_MAX + 1];

struct grpc_arrivals grpc_arrivals_from(uint16_t port)
{
    return (struct grpc_arrivals){by_port[port].bytes, by_port[port].node_streams};
}

uint16_t grpc_arrivals_port(const char *address)
{
    const char *colon = strrchr(address, ':');
    return colon != NULL ? (uint16_t)strtoul(colon + 1, NULL, 10) : 0;
}

void grpc_arrivals_add_message(uint16_t port, size_t bytes)
{
    by_port[port].bytes += bytes + bytes / FRAMING_PARTS + HEADER_BYTES;
}

void grpc_arrivals_add_node(uint16_t port)
{
    by_port[port].node_streams++;
}
