/* See sockets.h. The functions run on any thread, most often on those of gRPC. */
#include "sockets.h"

#include "base/check.h"
#include "base/tcp.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdbool.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#ifndef TCP_RTO_MIN_US
#define TCP_RTO_MIN_US 45
#endif
#define RETRANSMIT_MIN_US 100000 /* Acknowledgements are usually delayed by 40 ms. */
#define EXPORTED __attribute__((visibility("default"))) /* Shared libraries must find them. */
#define RECENT_MAX 1024 /* Older connections are forgotten, and never ended. */
#define RECENT_SPARED 32
#define USED_BYTES 8192          /* More than the handshakes of TLS and HTTP/2 bring. */
#define DESCRIPTORS_FOR_NODES 50 /* gRPC may use these beyond what SQL clients may. */

/* gRPC closes a connection without notice. The inode tells whether the descriptor is still it. */
struct connection {
    int fd;
    ino_t inode;
};

static pthread_mutex_t limit_lock = PTHREAD_MUTEX_INITIALIZER;
static struct {
    uint8_t ports[(UINT16_MAX + 1) / CHAR_BIT];
    struct connection recent[RECENT_MAX]; /* a ring */
    size_t first, count;
    struct connection last_ended;
} limit;

static pthread_once_t libc_once = PTHREAD_ONCE_INIT;
static struct {
    __typeof__(accept4) *accept4;
    __typeof__(connect) *connect;
} libc;

static void find_libc(void)
{
    *(void **)&libc.accept4 = dlsym(RTLD_NEXT, "accept4");
    *(void **)&libc.connect = dlsym(RTLD_NEXT, "connect");
    ASSERT(libc.accept4 != NULL && libc.connect != NULL);
}

/* A socket that is not TCP refuses both options, and Linux before 6.15 the second. */
static void retransmit_steadily(int fd)
{
    int on = 1;
    int timeout = RETRANSMIT_MIN_US;
    (void)setsockopt(fd, IPPROTO_TCP, TCP_THIN_LINEAR_TIMEOUTS, &on, sizeof(on));
    (void)setsockopt(fd, IPPROTO_TCP, TCP_RTO_MIN_US, &timeout, sizeof(timeout));
}

void sockets_limit_port(uint16_t port)
{
    pthread_mutex_lock(&limit_lock);
    limit.ports[port / CHAR_BIT] |= (uint8_t)(1U << (port % CHAR_BIT));
    pthread_mutex_unlock(&limit_lock);
}

static uint16_t port_of(int fd)
{
    struct sockaddr_in6 address = {0}; /* Both families have the port at the same place. */
    socklen_t size = sizeof(address);
    bool is_tcp = getsockname(fd, (struct sockaddr *)&address, &size) == 0 &&
                  (address.sin6_family == AF_INET || address.sin6_family == AF_INET6);
    return is_tcp ? ntohs(address.sin6_port) : 0;
}

static ino_t inode_of(int fd)
{
    struct stat file;
    return fstat(fd, &file) == 0 ? file.st_ino : 0;
}

static bool is_open(struct connection c)
{
    return c.inode != 0 && inode_of(c.fd) == c.inode;
}

static bool end_if_unused(struct connection c)
{
    /* Another thread may close the descriptor and open something else, but it cannot close a copy.
     * A file is never copied, because closing the copy would release its locks. */
    c.fd = is_open(c) ? fcntl(c.fd, F_DUPFD_CLOEXEC, 0) : -1;
    if (c.fd < 0) {
        return false;
    }
    struct tcp_info info = {0};
    socklen_t size = sizeof(info);
    bool is_ended = is_open(c) && getsockopt(c.fd, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 &&
                    info.tcpi_bytes_received < USED_BYTES && shutdown(c.fd, SHUT_RDWR) == 0;
    close(c.fd);
    return is_ended;
}

static struct connection take_oldest(void)
{
    struct connection c = limit.recent[limit.first];
    limit.first = (limit.first + 1) % RECENT_MAX;
    limit.count--;
    return c;
}

static void make_room(void)
{
    while (limit.count > RECENT_SPARED) {
        struct connection c = take_oldest();
        if (end_if_unused(c)) {
            limit.last_ended = c;
            return;
        }
    }
}

/* The kernel gives the lowest free descriptor, so its number tells how many are in use. That of a new
 * connection does not, because it may fill the gap that the last ended one has left. */
static size_t descriptors_used(int fd)
{
    int next = fcntl(fd, F_DUPFD_CLOEXEC, 0);
    if (next < 0) {
        return SIZE_MAX;
    }
    close(next);
    return (size_t)next;
}

static bool admit(int fd)
{
    size_t most = tcp_most_clients();
    size_t used = descriptors_used(fd);
    /* gRPC closes the ended connections only after it has accepted all that wait. */
    bool is_burst = used >= most - most / 8 && is_open(limit.last_ended);
    if (is_burst || used >= most + DESCRIPTORS_FOR_NODES) {
        return false;
    }
    if (used >= most - most / 4) {
        make_room();
    }
    if (limit.count == RECENT_MAX) {
        (void)take_oldest();
    }
    limit.recent[(limit.first + limit.count++) % RECENT_MAX] =
        (struct connection){fd, inode_of(fd)};
    return true;
}

static bool take(int fd)
{
    uint16_t port = port_of(fd);
    pthread_mutex_lock(&limit_lock);
    bool is_limited = (limit.ports[port / CHAR_BIT] & (1U << (port % CHAR_BIT))) != 0;
    bool is_taken = !is_limited || admit(fd);
    pthread_mutex_unlock(&limit_lock);
    if (is_limited) {
        retransmit_steadily(fd);
    }
    return is_taken;
}

/* NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): libc's names are reserved. */
EXPORTED int accept4(int listener, __SOCKADDR_ARG address, socklen_t *restrict size, int flags)
{
    pthread_once(&libc_once, find_libc);
    int fd = libc.accept4(listener, address, size, flags);
    while (fd >= 0 && !take(fd)) {
        close(fd);
        fd = libc.accept4(listener, address, size, flags);
    }
    return fd;
}

EXPORTED int connect(int fd, __CONST_SOCKADDR_ARG address, socklen_t size)
{
    pthread_once(&libc_once, find_libc);
    retransmit_steadily(fd);
    return libc.connect(fd, address, size);
}
/* NOLINTEND(readability-inconsistent-declaration-parameter-name) */
