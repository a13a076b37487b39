/*
 * The thread that reports a crash to the other nodes, while the crashed thread waits in its signal handler.
 * It uses no event loop and no existing connection, since the crash may have stopped any of them.
 */
#include "crashes.h"

#include "api/grpc_sync.h"
#include "base/crash/crash.h"
#include "base/crash/restart.h"
#include "base/files/shortage.h"
#include "base/log.h"
#include "base/loop/system_clock.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "router/suspects.h"
#include "sherd/v1/node.pb-c.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#define FILE_PATH "%s/crash"

enum { CALL_MS = 2000, REPORT_S = 3, KEYS_BYTES = 16 };

static struct {
    pthread_t thread;
    sem_t asked, done;
    struct blame blame; /* Set before `asked`. Without a key, the thread only ends. */
    char *path; /* of the file "crash": u64 key of the statement | u64 key of the job | text */
    int fd;     /* of that file, after a crash */
    uint64_t node_id, cluster_id;
    struct tls *tls;
    pthread_mutex_t mutex; /* guards the peers */
    struct identity_peer *peers;
    size_t peer_count;
    _Atomic bool has_peers, has_crashed;
    _Atomic bool may_exit; /* No other node will exit for the same statement or job. */
} reporter = {.mutex = PTHREAD_MUTEX_INITIALIZER};

/* Runs in the signal handler. */
static void on_crash(struct blame blame)
{
    reporter.has_crashed = true;
    reporter.blame = blame;
    uint8_t keys[KEYS_BYTES];
    set_u64(keys, blame.statement);
    set_u64(keys + sizeof(uint64_t), blame.job);
    int fd = reporter.fd = open(reporter.path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd >= 0 && write(fd, keys, sizeof(keys)) != (ssize_t)sizeof(keys)) {
        (void)unlink(reporter.path);
    }
    struct timespec until = monotonic_after_ns(REPORT_S * UINT64_C(1000000000));
    (void)sem_post(&reporter.asked);
    while (sem_clockwait(&reporter.done, CLOCK_MONOTONIC, &until) != 0 && errno == EINTR) {
    }
    if (reporter.may_exit) {
        (void)unlink(reporter.path);
    } else if (reporter.has_peers) {
        restart_arm();
    }
}

/* Calls all peers at once. A peer's reply has the texts of its own sessions and jobs. The connections are
 * left to the end of the process. Returns true if there are peers, and all have confirmed the report. */
static bool tell_peers(const Sherd__V1__CrashReport *report, struct blocked *statement)
{
    SCOPED_ARENA(a);
    struct tls_pem pem = {0};
    if (reporter.tls != NULL) {
        (void)tls_copy_pem(reporter.tls, &(uint64_t){0}, &pem);
    }
    pthread_mutex_lock(&reporter.mutex);
    const struct identity_peer *peers = reporter.peers;
    size_t count = reporter.peer_count;
    reporter.peers = NULL;
    reporter.peer_count = 0;
    pthread_mutex_unlock(&reporter.mutex);

    struct grpc_poller *poller = grpc_poller_create();
    struct grpc_sync_stream **calls = ARENA_ARRAY(a, struct grpc_sync_stream *, count + 1);
    for (size_t i = 0; i < count; i++) {
        struct grpc_sync *peer =
            grpc_sync_create_on(poller, peers[i].host, peers[i].grpc_port, &pem);
        calls[i] = grpc_sync_open(peer, CRASH_METHOD, report, CALL_MS);
    }
    size_t told = 0;
    for (size_t i = 0; i < count; i++) {
        while (!grpc_sync_is_ready(calls[i])) {
            (void)grpc_poller_wait(poller, CALL_MS);
        }
        Sherd__V1__CrashReport *reply = NULL;
        struct status *st =
            grpc_sync_next(calls[i], &sherd__v1__crash_report__descriptor, a, (void **)&reply);
        if (st != NULL) {
            LOGE("crash", "could not report the crash to node %llu: %s",
                 (unsigned long long)peers[i].node_id, st->message);
            status_free(st);
        } else if (reply != NULL) {
            told++;
            (void)snprintf(statement->text, sizeof(statement->text), "%s", reply->statement_text);
            blocklist_add(statement);
        }
    }
    return count > 0 && told == count;
}

static void *run(void *arg)
{
    (void)arg;
    while (sem_wait(&reporter.asked) != 0) {
    }
    struct blocked statement = {.key = reporter.blame.statement};
    struct blocked job = {.key = reporter.blame.job};
    if (statement.key == 0 && job.key == 0) {
        return NULL;
    }
    bool is_first = !blocklist_has(statement.key) && !blocklist_has(job.key);
    suspects_describe(&statement);
    if (write(reporter.fd, statement.text, strlen(statement.text)) < 0) {
        LOGE("crash", "could not write %s: %s", reporter.path, strerror(errno));
    }
    suspects_describe(&job);
    blocklist_add(&statement);
    blocklist_add(&job);
    Sherd__V1__CrashReport report = SHERD__V1__CRASH_REPORT__INIT;
    report.cluster_id = reporter.cluster_id;
    report.node_id = reporter.node_id;
    report.statement = statement.key;
    report.statement_text = statement.text;
    report.job = job.key;
    report.job_text = job.text;
    reporter.may_exit = tell_peers(&report, &statement) && is_first;
    (void)sem_post(&reporter.done);
    return NULL;
}

void reporter_read_last_crash(const struct node *n)
{
    SCOPED_ARENA(a);
    uint8_t bytes[KEYS_BYTES + BLOCKED_TEXT_BYTES] = {0};
    int fd =
        shortage_open(arena_printf(a, FILE_PATH, n->config->data_dir), O_RDONLY | O_CLOEXEC, 0);
    if (fd < 0) {
        return;
    }
    if (read(fd, bytes, sizeof(bytes) - 1) >= KEYS_BYTES) {
        struct blocked statement = {.key = get_u64(bytes)};
        memcpy(statement.text, bytes + KEYS_BYTES, sizeof(statement.text));
        blocklist_add(&statement);
        blocklist_add(&(struct blocked){.key = get_u64(bytes + sizeof(uint64_t))});
    }
    (void)close(fd);
}

struct status *reporter_start(const struct node *n)
{
    reporter.node_id = n->identity.node_id;
    reporter.cluster_id = n->identity.cluster_id;
    reporter.tls = n->config->tls;
    (void)sem_init(&reporter.asked, 0, 0);
    (void)sem_init(&reporter.done, 0, 0);
    sigset_t blocked;
    sigset_t former;
    sigfillset(&blocked);
    crash_allow_signals(&blocked);
    pthread_sigmask(SIG_SETMASK, &blocked, &former);
    int error = shortage_pthread_create(&reporter.thread, NULL, run, NULL);
    pthread_sigmask(SIG_SETMASK, &former, NULL);
    if (error != 0) {
        return status_new(LIMIT, "could not start the thread that reports crashes: %s",
                          strerror(error));
    }
    reporter.path = mem_printf(FILE_PATH, n->config->data_dir);
    (void)unlink(reporter.path);
    return NULL;
}

static bool add_peer(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    (void)ctx;
    (void)key;
    (void)revision;
    SCOPED_ARENA(a);
    Sherd__V1__NodeDesc *d = NULL;
    if (status_consume(pb_unpack(&sherd__v1__node_desc__descriptor, a, value, (void **)&d)) ||
        d->address == NULL || d->address->node_id == reporter.node_id ||
        d->state == SHERD__V1__NODE_STATE__NODE_GONE) {
        return true;
    }
    reporter.peers =
        mem_realloc(reporter.peers, (reporter.peer_count + 1) * sizeof(*reporter.peers));
    struct identity_peer *p = &reporter.peers[reporter.peer_count++];
    p->node_id = d->address->node_id;
    p->grpc_port = (uint16_t)d->address->grpc_port;
    (void)snprintf(p->host, sizeof(p->host), "%s", d->address->host);
    return true;
}

void reporter_follow(const struct node *n)
{
    pthread_mutex_lock(&reporter.mutex);
    reporter.peer_count = 0;
    meta_scan(n->meta, slice_str("node/"), add_peer, NULL);
    reporter.has_peers = reporter.peer_count > 0;
    pthread_mutex_unlock(&reporter.mutex);
    crash_set_reporter(on_crash);
}

bool reporter_has_crashed(void)
{
    return reporter.has_crashed;
}

void reporter_stop(void)
{
    crash_set_reporter(NULL);
    (void)sem_post(&reporter.asked);
    pthread_join(reporter.thread, NULL);
    mem_free(reporter.peers);
    mem_free(reporter.path);
}
