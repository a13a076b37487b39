/* See sockets.h. The functions run on any thread, most often on those of gRPC. */
#include "sockets.h"

#include "base/check.h"
#include "base/files/shortage.h"
#include "base/net/descriptors.h"
#include "grpc_uploads.h"
#include "socket_ref.h"

#include <dlfcn.h>
#include <errno.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/socket.h>
#include <unistd.h>

#ifndef TCP_RTO_MIN_US
#define TCP_RTO_MIN_US 45
#endif
#define RETRANSMIT_MIN_US 100000 /* Acknowledgements are usually delayed by 40 ms. */
#define EXPORTED __attribute__((visibility("default"))) /* Shared libraries must find them. */
#define RECENT_MAX 1024 /* Older connections are forgotten, and never ended. */
#define RECENT_SPARED 32
#define USED_BYTES 8192          /* More than the handshakes of TLS and HTTP/2 bring. */
#define RETRY_AFTER_US 1000
#define WAKE_AFTER_US 50000

static pthread_mutex_t limit_lock = PTHREAD_MUTEX_INITIALIZER;
static struct {
    enum port_kind ports[UINT16_MAX + 1];
    struct socket_ref recent[RECENT_MAX]; /* a ring */
    size_t first, count;
    struct socket_ref last_ended;
} limit;
static atomic_bool is_wake_due[UINT16_MAX + 1]; /* by port */

static pthread_once_t libc_once = PTHREAD_ONCE_INIT;
static struct {
    __typeof__(accept4) *accept4;
    __typeof__(connect) *connect;
    __typeof__(recvmsg) *recvmsg;
} libc;

static void find_libc(void)
{
    *(void **)&libc.accept4 = dlsym(RTLD_NEXT, "accept4");
    *(void **)&libc.connect = dlsym(RTLD_NEXT, "connect");
    *(void **)&libc.recvmsg = dlsym(RTLD_NEXT, "recvmsg");
    ASSERT(libc.accept4 != NULL && libc.connect != NULL && libc.recvmsg != NULL);
}

/* A socket that is not TCP refuses both options, and Linux before 6.15 the second. */
static void retransmit_steadily(int fd)
{
    int on = 1;
    int timeout = RETRANSMIT_MIN_US;
    (void)setsockopt(fd, IPPROTO_TCP, TCP_THIN_LINEAR_TIMEOUTS, &on, sizeof(on));
    (void)setsockopt(fd, IPPROTO_TCP, TCP_RTO_MIN_US, &timeout, sizeof(timeout));
}

void sockets_mark_port(uint16_t port, enum port_kind kind)
{
    pthread_mutex_lock(&limit_lock);
    limit.ports[port] = kind;
    pthread_mutex_unlock(&limit_lock);
}

static uint16_t port_by(__typeof__(getsockname) *get_name, int fd)
{
    struct sockaddr_in6 address = {0}; /* Both families have the port at the same place. */
    socklen_t size = sizeof(address);
    bool is_tcp = get_name(fd, (struct sockaddr *)&address, &size) == 0 &&
                  (address.sin6_family == AF_INET || address.sin6_family == AF_INET6);
    return is_tcp ? ntohs(address.sin6_port) : 0;
}

static uint16_t port_of(int fd)
{
    return port_by(getsockname, fd);
}

static bool end_if_unused(struct socket_ref c)
{
    int fd = socket_ref_copy(c);
    if (fd < 0) {
        return false;
    }
    struct tcp_info info = {0};
    socklen_t size = sizeof(info);
    bool is_ended = getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 &&
                    info.tcpi_bytes_received < USED_BYTES && shutdown(fd, SHUT_RDWR) == 0;
    close(fd);
    return is_ended;
}

static struct socket_ref take_oldest(void)
{
    struct socket_ref c = limit.recent[limit.first];
    limit.first = (limit.first + 1) % RECENT_MAX;
    limit.count--;
    return c;
}

static void make_room(void)
{
    while (limit.count > RECENT_SPARED) {
        struct socket_ref c = take_oldest();
        if (end_if_unused(c)) {
            limit.last_ended = c;
            return;
        }
    }
}

static bool admit(int fd)
{
    size_t most = descriptors_ceiling(DESCRIPTORS_FOR_CLIENTS);
    size_t used = descriptors_used(fd);
    /* gRPC closes the ended connections only after it has accepted all that wait. */
    bool is_burst = used >= most - most / 8 && socket_ref_is_open(limit.last_ended);
    if (is_burst) {
        return false;
    }
    if (used >= most - most / 4) {
        make_room();
    }
    if (limit.count == RECENT_MAX) {
        (void)take_oldest();
    }
    limit.recent[(limit.first + limit.count++) % RECENT_MAX] = socket_ref_of(fd);
    return true;
}

static enum port_kind kind_of(int fd)
{
    uint16_t port = port_of(fd);
    pthread_mutex_lock(&limit_lock);
    enum port_kind kind = port != 0 ? limit.ports[port] : PORT_SQL;
    pthread_mutex_unlock(&limit_lock);
    return kind;
}

static bool take(int fd)
{
    static const enum descriptor_use uses[] = {
        [PORT_SQL] = DESCRIPTORS_FOR_REFUSALS,
        [PORT_HTTP] = DESCRIPTORS_FOR_SERVICES,
        [PORT_GRPC] = DESCRIPTORS_FOR_SERVICES,
        [PORT_RAFT] = DESCRIPTORS_FOR_PEERS,
    };
    enum port_kind kind = kind_of(fd);
    bool is_taken = (size_t)fd < descriptors_ceiling(uses[kind]);
    if (is_taken && kind == PORT_GRPC) {
        pthread_mutex_lock(&limit_lock);
        is_taken = admit(fd);
        pthread_mutex_unlock(&limit_lock);
        retransmit_steadily(fd);
        grpc_uploads_watch(fd, port_by(getpeername, fd));
    }
    return is_taken;
}

/* gRPC is told only of new connections. One to the node's own port makes it accept those that have waited. */
static void *wake_listener(void *arg)
{
    int listener = (int)(intptr_t)arg, fd = -1;
    struct sockaddr_in6 address = {0};
    socklen_t size = sizeof(address);
    uint16_t port = port_of(listener);
    bool is_listening = getsockname(listener, (struct sockaddr *)&address, &size) == 0;
    do {
        (void)usleep(WAKE_AFTER_US);
        fd = is_listening ? socket(address.sin6_family, SOCK_STREAM | SOCK_CLOEXEC, 0) : -1;
    } while (is_listening && fd < 0 && shortage_is_cause(errno));
    atomic_store(&is_wake_due[port], false);
    if (fd >= 0) {
        (void)libc.connect(fd, (struct sockaddr *)&address,
                           size); /* If it fails, the port has closed. */
        close(fd);
    }
    return NULL;
}

static void accept_later(int listener)
{
    if (kind_of(listener) != PORT_GRPC) {
        (void)usleep(RETRY_AFTER_US); /* The library asks again in each turn of its loop. */
        return;
    }
    atomic_bool *is_due = &is_wake_due[port_of(listener)];
    if (atomic_exchange(is_due, true)) {
        return;
    }
    pthread_t thread;
    if (pthread_create(&thread, NULL, wake_listener, (void *)(intptr_t)listener) == 0) {
        (void)pthread_detach(thread);
    } else {
        *is_due = false; /* The next client wakes it. */
    }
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
    if (fd < 0 && shortage_is_cause(errno)) {
        accept_later(listener);
        errno = EAGAIN;
    }
    return fd;
}

EXPORTED int connect(int fd, __CONST_SOCKADDR_ARG address, socklen_t size)
{
    pthread_once(&libc_once, find_libc);
    retransmit_steadily(fd);
    return libc.connect(fd, address, size);
}

EXPORTED ssize_t recvmsg(int fd, struct msghdr *message, int flags)
{
    pthread_once(&libc_once, find_libc);
    if (!grpc_uploads_may_read(fd)) {
        errno = EAGAIN;
        return -1;
    }
    ssize_t n = libc.recvmsg(fd, message, flags);
    if (n > 0) {
        grpc_uploads_has_read(fd, (size_t)n);
    }
    return n;
}
/* NOLINTEND(readability-inconsistent-declaration-parameter-name) */
