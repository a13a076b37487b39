/*
 * The thread that keeps idle connections alive. A process has one while it has a connection.
 *
 * gRPC reads a socket only while some thread polls, and by itself it reads one socket in five seconds.
 * The keepalive pings of the others would go unanswered, and the server would end their sessions.
 *
 * All queues share one epoll set, and a poll serves one socket of it. So once a second, this thread
 * polls a queue of its own as many times as there can be sockets. It never waits in gRPC, where it
 * would read the replies for the program's threads and cost each call a thread switch.
 */
#include "internal.h"

#include "base/check.h"
#include "base/mem.h"

#include <semaphore.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum {
    INTERVAL_S = 1,
    POLLS_PER_CONNECTION = 4, /* for its session, the next one, a cancel, and a wake-up of gRPC */
};

struct keepalive {
    struct grpc_poller *poller;
    pthread_t thread;
    sem_t stop;
};

static pthread_once_t exit_once = PTHREAD_ONCE_INIT;
static pthread_mutex_t lock =
    PTHREAD_MUTEX_INITIALIZER; /* guards `running`, and changes of the count */
static struct keepalive *running;
static _Atomic int connection_count;

/* The program's threads take this only in exit(), which may therefore come from a signal handler. */
static pthread_mutex_t polling = PTHREAD_MUTEX_INITIALIZER;
static bool is_exiting; /* under `polling` */

/* A program may exit with open connections, and gRPC's libraries are then torn down. */
static void stop_polling(void)
{
    if (!grpc_sync_is_forked()) {
        pthread_mutex_lock(&polling);
        is_exiting = true;
        pthread_mutex_unlock(&polling);
    }
}

static void watch_exit(void)
{
    int error = atexit(stop_polling);
    ASSERT(error == 0);
}

static void *keepalive_main(void *arg)
{
    struct keepalive *k = arg;
    for (;;) {
        struct timespec until;
        (void)clock_gettime(CLOCK_MONOTONIC, &until);
        until.tv_sec += INTERVAL_S;
        if (sem_clockwait(&k->stop, CLOCK_MONOTONIC, &until) == 0) {
            return NULL;
        }
        pthread_mutex_lock(&polling);
        for (int n = is_exiting ? 0 : connection_count * POLLS_PER_CONNECTION; n > 0; n--) {
            (void)grpc_poller_wait(k->poller, 0);
        }
        pthread_mutex_unlock(&polling);
    }
}

static void destroy(struct keepalive *k)
{
    grpc_poller_destroy(k->poller);
    (void)sem_destroy(&k->stop);
    mem_free(k);
}

/* Under the lock. */
static struct status *start(void)
{
    struct keepalive *k = MEM_NEW(struct keepalive);
    k->poller = grpc_poller_create();
    (void)sem_init(&k->stop, 0, 0);
    int error = grpc_sync_start_thread(&k->thread, keepalive_main, k);
    if (error != 0) {
        destroy(k);
        return status_sql(LIMIT, "53000", "cannot start a thread: %s", strerrordesc_np(error));
    }
    running = k;
    return NULL;
}

struct status *keepalive_add(void)
{
    pthread_once(&exit_once, watch_exit);
    pthread_mutex_lock(&lock);
    struct status *st = running == NULL ? start() : NULL;
    connection_count += st == NULL;
    pthread_mutex_unlock(&lock);
    return st;
}

void keepalive_remove(void)
{
    pthread_mutex_lock(&lock);
    if (--connection_count == 0) {
        (void)sem_post(&running->stop);
        pthread_join(running->thread, NULL);
        destroy(running);
        running = NULL;
    }
    pthread_mutex_unlock(&lock);
}
