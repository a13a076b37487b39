/* See base/disk/watch.h. One thread ticks, and another one probes, because a probe may never return. */
#include "base/disk/watch.h"

#include "base/check.h"
#include "base/failpoint.h"
#include "base/files/shortage.h"
#include "base/log.h"
#include "base/loop/system_clock.h"
#include "base/metrics.h"
#include "disk_judge.h"
#include "fs.h"

#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { TICKS_A_TIMEOUT = 5, PROBE_AFTER_MS = 2000, PROBE_BYTES = 512 };

static struct {
    char *dir; /* NULL: it is not running */
    pthread_t ticker, prober;
    pthread_mutex_t mutex; /* guards what follows */
    pthread_cond_t tick, probe;
    struct disk_judge judge;
    struct list waits;  /* the oldest first */
    uint64_t ticked_ms; /* by the real clock */
    uint64_t probe_at_ms;
    bool is_ending;
} watch = {.mutex = PTHREAD_MUTEX_INITIALIZER,
           .tick = PTHREAD_COND_INITIALIZER,
           .probe = PTHREAD_COND_INITIALIZER,
           .waits = {&watch.waits, &watch.waits}};

static uint64_t tick_ms(void)
{
    return watch.judge.election_ms / TICKS_A_TIMEOUT;
}

/* The judge's clock stands still while a tick is overdue. */
static uint64_t now_ms(void)
{
    uint64_t passed = monotonic_ms() - watch.ticked_ms;
    return watch.judge.now_ms + (passed < 2 * tick_ms() ? passed : 2 * tick_ms());
}

void disk_wait_begin(struct disk_wait *w, size_t bytes)
{
    pthread_mutex_lock(&watch.mutex);
    *w = (struct disk_wait){.began_ms = now_ms(), .bytes = bytes};
    list_push_back(&watch.waits, &w->link);
    pthread_mutex_unlock(&watch.mutex);
}

/* After a slow sync, the next one follows at once, or an idle node would never run up a debt. */
void disk_wait_end(struct disk_wait *w)
{
    pthread_mutex_lock(&watch.mutex);
    list_unlink(&w->link);
    uint64_t now = now_ms();
    bool was_slow = disk_judge_sync(&watch.judge, w, now);
    watch.probe_at_ms = was_slow ? now : now + PROBE_AFTER_MS;
    if (was_slow) {
        pthread_cond_signal(&watch.probe);
    }
    pthread_mutex_unlock(&watch.mutex);
}

struct disk_health disk_watch_health(void)
{
    pthread_mutex_lock(&watch.mutex);
    struct disk_health h = disk_judge_health(&watch.judge, now_ms());
    pthread_mutex_unlock(&watch.mutex);
    return h;
}

void disk_watch_note_starved(bool is_starved)
{
    pthread_mutex_lock(&watch.mutex);
    watch.judge.is_starved = is_starved;
    pthread_mutex_unlock(&watch.mutex);
}

/* ---- the probe ---- */

/* The file has no name, so that it is in no copy of the directory. */
static int open_probe(void)
{
    char *path = mem_printf("%s/probe", watch.dir);
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    (void)unlink(path);
    mem_free(path);
    return fd;
}

/* Only the time matters. A disk that fails is reported by the stores. */
static void probe(int *io_fd)
{
    static const uint8_t zeros[PROBE_BYTES];
    struct disk_wait w;
    disk_wait_begin(&w, 0);
    failpoint_delay(FP_DISK_SYNC);
    *io_fd = *io_fd >= 0 ? *io_fd : open_probe();
    if (*io_fd >= 0 && pwrite(*io_fd, zeros, sizeof(zeros), 0) > 0) {
        (void)fs_sync(*io_fd);
    }
    disk_wait_end(&w);
}

static bool is_probe_due(void)
{
    return list_is_empty(&watch.waits) && now_ms() >= watch.probe_at_ms;
}

static void *prober_main(void *arg)
{
    int fd = -1;
    (void)pthread_setname_np(pthread_self(), "disk probe");
    pthread_mutex_lock(&watch.mutex);
    while (!watch.is_ending) {
        if (is_probe_due()) {
            pthread_mutex_unlock(&watch.mutex);
            probe(&fd);
            pthread_mutex_lock(&watch.mutex);
        } else {
            pthread_cond_wait(&watch.probe, &watch.mutex);
        }
    }
    pthread_mutex_unlock(&watch.mutex);
    if (fd >= 0) {
        close(fd);
    }
    return arg;
}

/* ---- ticks ---- */

static void set_metric(enum disk_state state)
{
    metric_set(metric_gauge("sherd_disk_health", NULL,
                            "Of the data directory: 0 good, 1 recovering, 2 slow, 3 stalled"),
               state == DISK_STALLED ? 3
               : state == DISK_SLOW  ? 2
                                     : state == DISK_RECOVERING);
}

static void tell(const struct disk_health *h)
{
    set_metric(h->state);
    if (h->state == DISK_STALLED) {
        LOGW("disk", "the disk of \"%s\" has stalled: a sync has been waiting for %" PRIu64 " ms",
             watch.dir, h->sync_ms);
    } else if (h->state == DISK_SLOW) {
        LOGW("disk", "the disk of \"%s\" is slow: a sync took %" PRIu64 " ms", watch.dir,
             h->sync_ms);
    } else if (h->state == DISK_GOOD) {
        LOGI("disk", "the disk of \"%s\" has recovered", watch.dir);
    }
}

static void *ticker_main(void *arg)
{
    (void)pthread_setname_np(pthread_self(), "disk watch");
    pthread_mutex_lock(&watch.mutex);
    while (!watch.is_ending) {
        enum disk_state before = watch.judge.state;
        uint64_t now = now_ms();
        watch.ticked_ms = monotonic_ms();
        disk_judge_tick(&watch.judge,
                        list_is_empty(&watch.waits)
                            ? NULL
                            : LIST_ITEM(watch.waits.next, struct disk_wait, link),
                        now);
        if (is_probe_due()) {
            pthread_cond_signal(&watch.probe);
        }
        if (watch.judge.state != before) {
            struct disk_health h = disk_judge_health(&watch.judge, now);
            pthread_mutex_unlock(&watch.mutex);
            tell(&h); /* The log may be on that disk. */
            pthread_mutex_lock(&watch.mutex);
            continue;
        }
        uint64_t due_ms = watch.ticked_ms + tick_ms();
        struct timespec due = {(time_t)(due_ms / 1000), (long)(due_ms % 1000) * 1000000};
        (void)pthread_cond_clockwait(&watch.tick, &watch.mutex, CLOCK_MONOTONIC, &due);
    }
    pthread_mutex_unlock(&watch.mutex);
    return arg;
}

/* ---- life ---- */

void disk_watch_start(const char *data_dir, uint32_t election_ms)
{
    ASSERT(watch.dir == NULL);
    watch.dir = mem_strdup(data_dir);
    set_metric(DISK_GOOD);
    pthread_mutex_lock(&watch.mutex);
    watch.judge = (struct disk_judge){.election_ms = election_ms, .now_ms = 1};
    watch.ticked_ms = monotonic_ms();
    watch.is_ending = false;
    pthread_mutex_unlock(&watch.mutex);
    sigset_t all, old;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &old);
    int error = shortage_pthread_create(&watch.ticker, NULL, ticker_main, NULL);
    error = error != 0 ? error : shortage_pthread_create(&watch.prober, NULL, prober_main, NULL);
    pthread_sigmask(SIG_SETMASK, &old, NULL);
    if (error != 0) {
        fatal("could not start the thread that watches the disk: %s", strerror(error));
    }
}

void disk_watch_stop(void)
{
    if (watch.dir == NULL) {
        return;
    }
    pthread_mutex_lock(&watch.mutex);
    watch.is_ending = true;
    pthread_cond_signal(&watch.tick);
    pthread_cond_signal(&watch.probe);
    pthread_mutex_unlock(&watch.mutex);
    pthread_join(watch.ticker, NULL);
    pthread_join(watch.prober, NULL);
    mem_free(watch.dir);
    watch.dir = NULL;
}
