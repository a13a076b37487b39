/*
 * The one budget of file descriptors, which all ports share.
 *
 * The kernel gives out the lowest free number. So nothing needs to be counted: each use may only keep
 * descriptors whose numbers are below its ceiling, and all higher ones stay free for the uses above it.
 *
 *     0 ... clients | refusals | services | peers | the stores: a fifth of the limit, and 40 ... limit
 */
#ifndef BASE_NET_DESCRIPTORS_H
#define BASE_NET_DESCRIPTORS_H

#include <stddef.h>
#include <stdint.h>

enum descriptor_use : uint8_t {
    DESCRIPTORS_FOR_CLIENTS, /* SQL sessions */
    DESCRIPTORS_FOR_REFUSALS, /* further SQL connections, until they have been told that there is no room */
    DESCRIPTORS_FOR_SERVICES, /* gRPC, HTTP, and the temporary files of statements */
    DESCRIPTORS_FOR_PEERS,    /* Raft */
};

size_t descriptors_ceiling(enum descriptor_use use);
/* The lowest free number, or SIZE_MAX. `socket` is any open one. Its own number does not tell how many are in
 * use, because it may fill the gap that another has just left. */
size_t descriptors_used(int socket);
/* Whether the clients' part is used up. */
bool descriptors_are_scarce(int socket);
/* How many connections that have not logged in a port may keep, if it would like to keep `wanted`. */
uint32_t descriptors_for_lobby(uint32_t wanted, bool are_scarce);

#endif
