/* See base/lobby.h. */
#include "base/lobby.h"

#include "base/check.h"

#include <string.h>
#include <xxhash.h>

void lobby_init(struct lobby *l)
{
    *l = (struct lobby){0};
    list_head_init(&l->waiting);
}

void lobby_enter(struct lobby *l, struct lobby_seat *seat, struct slice host)
{
    lobby_leave(seat);
    seat->lobby = l;
    seat->bucket = (uint32_t)(XXH3_64bits(host.data, host.len) % LOBBY_BUCKETS);
    list_push_back(&l->waiting, &seat->link);
    l->count++;
    l->of_host[seat->bucket]++;
}

struct slice lobby_host(const char *peer)
{
    const char *port = strrchr(peer, ':');
    return port != NULL ? slice_make(peer, (size_t)(port - peer)) : slice_str(peer);
}

void lobby_leave(struct lobby_seat *seat)
{
    if (seat->lobby != NULL) {
        list_unlink(&seat->link);
        seat->lobby->count--;
        seat->lobby->of_host[seat->bucket]--;
        seat->lobby = NULL;
    }
}

struct lobby_seat *lobby_evict(struct lobby *l)
{
    ASSERT(l->count > 0);
    uint32_t most = 0;
    for (size_t i = 0; i < LOBBY_BUCKETS; i++) {
        most = l->of_host[i] > most ? l->of_host[i] : most;
    }
    struct lobby_seat *seat = LIST_ITEM(l->waiting.next, struct lobby_seat, link);
    while (l->of_host[seat->bucket] != most) {
        seat = LIST_ITEM(seat->link.next, struct lobby_seat, link);
    }
    lobby_leave(seat);
    return seat;
}
