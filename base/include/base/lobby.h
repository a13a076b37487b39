/*
 * The connections of a port that have not logged in, oldest first.
 *
 * A port that is full does not refuse a new connection, because then whoever holds connections open
 * would keep probes and administrators out. It ends a waiting connection instead. The lobby chooses
 * the oldest one of the host that has the most, so a flood displaces its own connections first.
 *
 * One thread uses a lobby at a time.
 */
#ifndef BASE_LOBBY_H
#define BASE_LOBBY_H

#include "base/list.h"
#include "base/slice.h"

#define LOBBY_BUCKETS 256

struct lobby {
    struct list waiting;
    uint32_t count;
    uint32_t of_host[LOBBY_BUCKETS]; /* hosts that hash alike count as one */
};

/* Embedded in a connection. A zeroed seat is in no lobby. */
struct lobby_seat {
    struct list link;
    struct lobby *lobby;
    uint32_t bucket;
};

void lobby_init(struct lobby *l);
/* `host` is any bytes that identify the other machine. A seat that waits becomes the newest. */
void lobby_enter(struct lobby *l, struct lobby_seat *seat, struct slice host);
/* The host in an address of the form that tcp_peer() gives. */
struct slice lobby_host(const char *peer);
/* Does nothing for a seat that is in no lobby. */
void lobby_leave(struct lobby_seat *seat);
/* Removes and returns the seat whose connection should end. The lobby must not be empty. */
struct lobby_seat *lobby_evict(struct lobby *l);

#endif
