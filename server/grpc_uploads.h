/*
 * Bounds the memory of the messages that gRPC clients have begun to send.
 *
 * The library assembles a message before the server hears of it, and its own quota acts late and resets any
 * stream, also those of other nodes. So the server counts what the library reads from each connection
 * (sockets.c), and subtracts what it has handed over (api/grpc_arrivals.h). The rest is the connection's *upload*.
 * It is an estimate: a message that was cancelled half way stays in it until later ones have worn it off.
 *
 * All uploads share a quarter of node.memory_mb:
 * - An upload of up to INCOMING_SMALL is never held up, nor is the connection of another node.
 * - While the share or the node is full, larger ones wait, because their sockets are not read. They take turns
 *   to go on alone, so they cannot wait for each other for ever.
 * - While others wait, a slow sender loses its connection. So does the largest one at a hard limit, which only
 *   many large messages at once on one connection can reach.
 *
 * Any thread.
 */
#ifndef SERVER_GRPC_UPLOADS_H
#define SERVER_GRPC_UPLOADS_H

#include <stddef.h>
#include <stdint.h>

/* For a connection that a gRPC port has accepted. The other functions ignore all other descriptors. */
void grpc_uploads_watch(int fd, uint16_t peer_port);
/* False: the read must fail with EAGAIN. The socket will be reported as readable again. */
bool grpc_uploads_may_read(int fd);
void grpc_uploads_has_read(int fd, size_t bytes);

#endif
