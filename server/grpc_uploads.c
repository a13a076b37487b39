/* See grpc_uploads.h. A thread, the warden, runs only while uploads wait or fill half of their share. */
#include "grpc_uploads.h"

#include "api/grpc_arrivals.h"
#include "api/rpc.h"
#include "base/account.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/memory/incoming.h"
#include "socket_ref.h"

#include <pthread.h>
#include <string.h>
#include <sys/socket.h>

enum {
    ROUND_MS = 20,
    SLOW_MS = 1000,       /* A sender is slow if in this time, apart from its waits, it sends */
    SLOW_BYTES = 1 << 20, /* less than this. */
    LOG_ROUNDS = 250,
    CONTROL_BYTES = 128, /* Shorter reads are pings and window updates, which nobody hands over. */
};

struct upload {
    struct socket_ref socket; /* zeroed: it is not watched */
    uint16_t peer_port;
    struct grpc_arrivals seen;
    size_t bytes;
    size_t recent_bytes; /* since slow_ms was 0 */
    unsigned slow_ms;
    uint64_t place; /* among those that wait; 0: it does not */
    bool has_turn;  /* It goes on until a large message is complete, or it is slow. */
    bool has_read;  /* in this round */
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct {
    struct upload *by_fd;
    size_t count;
    size_t total; /* of those above INCOMING_SMALL */
    uint64_t last_place;
    bool has_warden;
} uploads;

static size_t share(void)
{
    return mem_limit() / 4;
}

/* Uploads of up to ACCOUNT_SMALL may pass the share by half, and one of any size must still fit. */
static size_t hard_limit(void)
{
    return share() + share() / 2 + RPC_MESSAGE_MAX + RPC_MESSAGE_MAX / 4;
}

static bool is_large(const struct upload *u)
{
    return u->bytes > INCOMING_SMALL;
}

static bool is_slow(const struct upload *u)
{
    return is_large(u) && u->slow_ms >= SLOW_MS;
}

static void set_bytes(struct upload *u, size_t bytes)
{
    uploads.total -= is_large(u) ? u->bytes : 0;
    u->bytes = bytes;
    uploads.total += is_large(u) ? u->bytes : 0;
}

/* Setting this option makes the kernel tell epoll again of what is there to be read. */
static void resume(struct upload *u)
{
    if (u->place != 0) {
        u->place = 0;
        (void)setsockopt(u->socket.fd, SOL_SOCKET, SO_RCVLOWAT, &(int){1}, sizeof(int));
    }
}

static void forget(struct upload *u)
{
    set_bytes(u, 0);
    *u = (struct upload){0};
}

/* Subtracts what the library has handed over since. */
static void settle(struct upload *u)
{
    struct grpc_arrivals now = grpc_arrivals_from(u->peer_port);
    uint64_t handed = now.bytes - u->seen.bytes;
    if (is_large(u) && !socket_ref_is_open(u->socket)) {
        forget(u);
    } else if (now.node_streams != u->seen.node_streams) {
        resume(u);
        forget(u);
    } else {
        u->seen = now;
        set_bytes(u, u->bytes > handed ? u->bytes - handed : 0);
        u->has_turn &= is_large(u) && handed <= INCOMING_SMALL;
        u->slow_ms = is_large(u) ? u->slow_ms : 0;
    }
}

static bool may_go_on(const struct upload *u)
{
    if (!is_large(u)) {
        return true;
    }
    if (u->has_turn) {
        return uploads.total < hard_limit();
    }
    return u->bytes <= ACCOUNT_SMALL ? uploads.total < share() + share() / 2
                                     : uploads.total < share() && mem_used() < mem_limit();
}

/* ---- the warden ---- */

/* Ends the largest upload, or the largest slow one. Returns its size, or 0 if there is none to be ended. */
static size_t end_largest(bool must_be_slow)
{
    struct upload *largest = NULL;
    for (size_t i = 0; i < uploads.count; i++) {
        struct upload *u = &uploads.by_fd[i];
        if ((must_be_slow ? is_slow(u) : is_large(u)) &&
            (largest == NULL || u->bytes > largest->bytes)) {
            largest = u;
        }
    }
    int fd = largest != NULL ? socket_ref_copy(largest->socket) : -1;
    if (fd < 0) {
        return 0;
    }
    (void)shutdown(fd, SHUT_RDWR); /* If it fails, the client has gone. */
    close(fd);
    size_t bytes = largest->bytes;
    forget(largest);
    return bytes;
}

/* Returns whether some upload waits. It adds the size of those that it has ended to *io_ended. */
static bool make_round(size_t *io_ended)
{
    struct upload *first = NULL; /* of those that wait for a turn */
    bool has_turns = false, has_busy_turns = false, has_stuck_turns = false, has_waiters = false;
    size_t slow_bytes = 0;
    for (size_t i = 0; i < uploads.count; i++) {
        struct upload *u = &uploads.by_fd[i];
        if (!is_large(u) && u->place == 0) {
            continue;
        }
        settle(u);
        u->slow_ms += u->place == 0 ? ROUND_MS : 0;
        u->has_turn &= !is_slow(u);
        slow_bytes += is_slow(u) ? u->bytes : 0;
        if (may_go_on(u)) {
            resume(u);
        }
        has_waiters |= u->place != 0;
        has_turns |= u->has_turn;
        has_busy_turns |= u->has_turn && u->has_read;
        u->has_read = false;
        has_stuck_turns |= u->has_turn && u->place != 0;
        if (u->place != 0 && !u->has_turn && (first == NULL || u->place < first->place)) {
            first = u;
        }
    }
    /* Senders that have stalled in their turns do not hold up the next while there is room for it. */
    if (first != NULL &&
        (!has_turns || (!has_busy_turns && uploads.total < hard_limit() - RPC_MESSAGE_MAX))) {
        first->has_turn = true;
        first->slow_ms = 0;
        resume(first);
    }
    /* The smallest are spared: they may be no more than the error of the estimate. */
    bool is_needed = has_waiters || mem_used() >= mem_limit() / 4 * 3;
    for (size_t ended = 1; is_needed && ended > 0 && slow_bytes >= share() / 4;
         slow_bytes -= ended) {
        ended = end_largest(true);
        *io_ended += ended;
    }
    if (has_stuck_turns && uploads.total >= hard_limit()) {
        *io_ended += end_largest(false);
    }
    return has_waiters;
}

static void *warden_main(void *unused)
{
    (void)pthread_setname_np(pthread_self(), "uploads");
    size_t ended = 0;
    bool goes_on = true;
    for (unsigned round = 1; goes_on; round++) {
        (void)usleep(ROUND_MS * 1000);
        pthread_mutex_lock(&lock);
        goes_on = uploads.has_warden = make_round(&ended) || uploads.total >= share() / 2;
        pthread_mutex_unlock(&lock);
        if (ended > 0 && (!goes_on || round % LOG_ROUNDS == 0)) {
            LOGW("grpc",
                 "closed client connections that held %zu kB of incomplete messages, because "
                 "others needed the "
                 "memory; send fewer large messages at a time, or raise node.memory_mb",
                 ended >> 10);
            ended = 0;
        }
    }
    return unused;
}

static bool keep_warden(void)
{
    pthread_t thread;
    if (!uploads.has_warden && pthread_create(&thread, NULL, warden_main, NULL) == 0) {
        (void)pthread_detach(thread);
        uploads.has_warden = true;
    }
    return uploads.has_warden;
}

/* ---- reads ---- */

static struct upload *find(int fd)
{
    return fd >= 0 && (size_t)fd < uploads.count && uploads.by_fd[fd].socket.inode != 0
               ? &uploads.by_fd[fd]
               : NULL;
}

void grpc_uploads_watch(int fd, uint16_t peer_port)
{
    if (mem_limit() == 0) {
        return;
    }
    struct upload fresh = {
        .socket = socket_ref_of(fd), .peer_port = peer_port, .seen = grpc_arrivals_from(peer_port)};
    pthread_mutex_lock(&lock);
    if ((size_t)fd >= uploads.count) {
        size_t count = 2 * (size_t)fd + 1;
        uploads.by_fd = mem_realloc(uploads.by_fd, count * sizeof(fresh));
        memset(uploads.by_fd + uploads.count, 0, (count - uploads.count) * sizeof(fresh));
        uploads.count = count;
    }
    forget(&uploads.by_fd[fd]);
    uploads.by_fd[fd] = fresh;
    pthread_mutex_unlock(&lock);
}

bool grpc_uploads_may_read(int fd)
{
    bool may = true;
    pthread_mutex_lock(&lock);
    struct upload *u = find(fd);
    if (u != NULL) {
        settle(u);
        may = may_go_on(u) || !keep_warden(); /* Without it, only the library's quota holds. */
        u->place = may ? 0 : u->place != 0 ? u->place : ++uploads.last_place;
    }
    pthread_mutex_unlock(&lock);
    return may;
}

void grpc_uploads_has_read(int fd, size_t bytes)
{
    if (bytes < CONTROL_BYTES) {
        return;
    }
    pthread_mutex_lock(&lock);
    struct upload *u = find(fd);
    if (u != NULL) {
        set_bytes(u, u->bytes + bytes);
        u->has_read = true;
        u->recent_bytes += bytes;
        if (u->recent_bytes >= SLOW_BYTES) {
            u->recent_bytes = u->slow_ms = 0;
        }
        if (uploads.total >= share() / 2) {
            (void)keep_warden();
        }
    }
    pthread_mutex_unlock(&lock);
}
