/* See base/net/descriptors.h. The limit is read each time, because an operator may change it. */
#include "base/net/descriptors.h"

#include <fcntl.h>
#include <limits.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <unistd.h>

enum {
    STORE_PARTS = 5, /* The stores keep a fifth of the limit open at most: store_leveldb.c. */
    LOBBY_PARTS = 8,
    LOBBY_MIN = 8,
};

size_t descriptors_ceiling(enum descriptor_use use)
{
    static const size_t left_to_others[] = {
        [DESCRIPTORS_FOR_CLIENTS] = 100,
        [DESCRIPTORS_FOR_REFUSALS] = 90,
        [DESCRIPTORS_FOR_SERVICES] = 50,
        [DESCRIPTORS_FOR_PEERS] = 40,
    };
    struct rlimit r;
    size_t limit =
        getrlimit(RLIMIT_NOFILE, &r) == 0 && r.rlim_cur != RLIM_INFINITY ? r.rlim_cur : INT_MAX;
    size_t kept = limit / STORE_PARTS + left_to_others[use];
    return limit > kept ? limit - kept : 0;
}

size_t descriptors_used(int socket)
{
    int next = fcntl(socket, F_DUPFD_CLOEXEC, 0);
    if (next < 0) {
        return SIZE_MAX;
    }
    close(next);
    return (size_t)next;
}

bool descriptors_are_scarce(int socket)
{
    return descriptors_used(socket) >= descriptors_ceiling(DESCRIPTORS_FOR_CLIENTS);
}

uint32_t descriptors_for_lobby(uint32_t wanted, bool are_scarce)
{
    size_t share = are_scarce ? 0 : descriptors_ceiling(DESCRIPTORS_FOR_CLIENTS) / LOBBY_PARTS;
    return (uint32_t)MIN(wanted, MAX(share, LOBBY_MIN));
}
