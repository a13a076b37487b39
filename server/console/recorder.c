/*
 * See recorder.h. A sample is the difference between two readings of the metrics. It is read from
 * their text form, as Prometheus does, so the recorder needs no access to the parts that count.
 */
#include "recorder.h"

#include "api/pb.h"
#include "base/check.h"
#include "base/log_tap.h"
#include "base/mem.h"
#include "base/metrics.h"
#include "base/scoped.h"
#include "ring_file.h"
#include "store_folders.h"

#include <dirent.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define SAMPLE_BYTES 256
#define EVENT_BYTES 512
#define EVENT_TEXT_BYTES 440
#define FILES_AN_INTERVAL 200
#define EVENTS_KEPT 2048
#define EVENTS_QUEUED 256 /* within one interval; further ones are only in the log */

typedef Sherd__V1__HistorySample sample;

struct reading {
    sample totals;
    uint64_t latencies[HISTORY_LATENCIES];
    uint64_t clock_ms;
};

struct recorder {
    struct loop *loop;
    struct timer timer;
    struct worker *worker;
    struct job job;
    bool is_working;            /* the job is submitted */
    uint64_t wall_ms, clock_ms; /* of the job */
    /* The rest belongs to the worker. */
    struct ring_file samples, events;
    struct reading last;
    char *data_dir;
    size_t intervals_to_measure; /* until the data directory is measured again */
    uint64_t next_event;         /* 0: the file has not been read yet */
    bool has_failed;             /* the last write; only the first failure in a row is logged */
};

/* ---- events ---- */

struct queued_event {
    uint64_t time_ms;
    enum log_level level;
    char component[16];
    char text[EVENT_TEXT_BYTES];
};

/* Static, because the log's tap may still run on another thread when the recorder has gone. */
static pthread_mutex_t queue_lock = PTHREAD_MUTEX_INITIALIZER;
static struct queued_event queue[EVENTS_QUEUED];
static size_t queue_count;

static bool is_among(const char *name, const char *const *names)
{
    while (*names != NULL && strcmp(*names, name) != 0) {
        names++;
    }
    return *names != NULL;
}

static bool is_event(const char *component, enum log_level level)
{
    static const char *const of_cluster[] = {"server", "metadata", "scheduler", "backup",
                                             "check",  "ddl",      NULL};
    /* These tell of single clients or statements, and could push everything else out. */
    static const char *const of_clients[] = {"login",  "slow", "auto_explain", "sql", "loop",
                                             "defect", NULL};
    return level == LOG_INFO ? is_among(component, of_cluster)
                             : level > LOG_INFO && !is_among(component, of_clients);
}

static void copy_cut(char *to, size_t size, const char *text)
{
    size_t len = strnlen(text, size - 1);
    while (len > 0 && ((uint8_t)text[len] & 0xC0) == 0x80) {
        len--;
    }
    memcpy(to, text, len);
    to[len] = '\0';
}

static void tap(const char *component, enum log_level level, const char *text)
{
    if (!is_event(component, level)) {
        return;
    }
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    pthread_mutex_lock(&queue_lock);
    if (queue_count < EVENTS_QUEUED) {
        struct queued_event *e = &queue[queue_count++];
        e->time_ms = (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
        e->level = level;
        copy_cut(e->component, sizeof(e->component), component);
        copy_cut(e->text, sizeof(e->text), text);
    }
    pthread_mutex_unlock(&queue_lock);
}

static void note_write(struct recorder *r, struct status *st)
{
    if (st != NULL && !r->has_failed) {
        LOGW("console", "the node's history is not being recorded: %s", st->message);
    }
    r->has_failed = status_consume(st);
}

static void see_sequence(void *ctx, struct slice record)
{
    uint64_t *next = ctx;
    SCOPED_ARENA(a);
    Sherd__V1__ClusterEvent *e = NULL;
    if (!status_consume(pb_unpack(&sherd__v1__cluster_event__descriptor, a, record, (void **)&e)) &&
        e->sequence >= *next) {
        *next = e->sequence + 1;
    }
}

static void write_events(struct recorder *r)
{
    SCOPED_BUF(taken);
    SCOPED_ARENA(a);
    pthread_mutex_lock(&queue_lock);
    size_t count = queue_count;
    buf_put(&taken, queue, count * sizeof(queue[0]));
    queue_count = 0;
    pthread_mutex_unlock(&queue_lock);
    if (r->next_event == 0) {
        r->next_event = 1;
        note_write(r, ring_each(&r->events, 0, EVENTS_KEPT, see_sequence, &r->next_event));
    }
    struct queued_event *v = (void *)taken.data;
    ASSERT(count == 0 || v != NULL);
    for (size_t i = 0; i < count; i++) {
        Sherd__V1__ClusterEvent e = SHERD__V1__CLUSTER_EVENT__INIT;
        e.sequence = r->next_event++;
        e.time_ms = v[i].time_ms;
        e.level = v[i].level;
        e.component = v[i].component;
        e.text = v[i].text;
        note_write(r, ring_put(&r->events, e.sequence, pb_pack_in(&e, a)));
    }
}

/* ---- samples ---- */

static const struct column {
    const char *metric; /* the values of all its labels are added */
    size_t offset;
    double scale;
    bool is_level;
} columns[] = {
    {"sherd_sql_errors_total", offsetof(sample, errors), 1, false},
    {"sherd_txn_retries_total", offsetof(sample, retries), 1, false},
    {"sherd_txn_commits_total", offsetof(sample, commits), 1, false},
    {"sherd_sql_statement_duration_seconds_sum", offsetof(sample, statement_us), 1e6, false},
    {"sherd_row_lock_wait_seconds_sum", offsetof(sample, lock_wait_us), 1e6, false},
    {"sherd_table_lock_wait_microseconds_total", offsetof(sample, lock_wait_us), 1, false},
    {"sherd_raft_log_sync_seconds_sum", offsetof(sample, disk_wait_us), 1e6, false},
    {"sherd_remote_wait_microseconds_total", offsetof(sample, remote_wait_us), 1, false},
    {"sherd_disk_used_bytes", offsetof(sample, data_bytes), 1, true},
    {"sherd_disk_free_bytes", offsetof(sample, free_bytes), 1, true},
    {"sherd_memory_used_bytes", offsetof(sample, memory_bytes), 1, true},
    {"sherd_pg_connections", offsetof(sample, connections), 1, true},
};
#define COLUMN_COUNT (sizeof(columns) / sizeof(columns[0]))

static uint64_t *field(sample *s, const struct column *c)
{
    return (uint64_t *)(void *)((char *)s + c->offset);
}

/* The buckets of a histogram come in order, and each includes those before it. */
static void read_metrics(struct reading *out)
{
    SCOPED_BUF(text);
    metrics_render(&text);
    buf_put_u8(&text, 0);
    size_t bucket = 0;
    uint64_t below = 0;
    char *rest = NULL;
    for (char *line = strtok_r((char *)text.data, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest)) {
        const char *number = strrchr(line, ' ');
        if (line[0] == '#' || number == NULL) {
            continue;
        }
        double value = strtod(number, NULL);
        value = value > 0 ? value : 0;
        struct slice name = slice_make(line, strcspn(line, "{ "));
        if (slice_eq(name, slice_str("sherd_sql_statement_duration_seconds_bucket"))) {
            bool is_last = strstr(line, "+Inf") != NULL || bucket == HISTORY_LATENCIES - 1;
            out->latencies[bucket] += (uint64_t)value - below;
            below = is_last ? 0 : (uint64_t)value;
            bucket = is_last ? 0 : bucket + 1;
        }
        for (size_t i = 0; i < COLUMN_COUNT; i++) {
            if (slice_eq(name, slice_str(columns[i].metric))) {
                *field(&out->totals, &columns[i]) += (uint64_t)(value * columns[i].scale);
            }
        }
    }
}

/* The bytes of the files in a folder and in those below it. It closes the descriptor. */
static uint64_t measure(int folder, size_t *io_files)
{
    DIR *dir = folder >= 0 ? fdopendir(folder) : NULL;
    if (dir == NULL) {
        if (folder >= 0) {
            close(folder);
        }
        return 0;
    }
    uint64_t bytes = 0;
    for (const struct dirent *e = readdir(dir); e != NULL; e = readdir(dir)) {
        struct stat about; /* A file may be deleted at any moment. */
        if (e->d_name[0] != '.' && fstatat(folder, e->d_name, &about, AT_SYMLINK_NOFOLLOW) == 0) {
            ++*io_files;
            bytes += S_ISDIR(about.st_mode)
                         ? measure(openat(folder, e->d_name, O_RDONLY | O_CLOEXEC), io_files)
                         : (uint64_t)about.st_blocks * 512;
        }
    }
    closedir(dir);
    return bytes;
}

/* A directory with many files is measured less often, so the cost does not grow with the data. */
static void measure_data_dir(struct recorder *r)
{
    if (r->intervals_to_measure > 0) {
        r->intervals_to_measure--;
        return;
    }
    size_t files = 0;
    uint64_t bytes = measure(open(r->data_dir, O_RDONLY | O_CLOEXEC), &files);
    SCOPED_ARENA(a);
    for (unsigned i = 0; i < MOUNTABLE_FOLDERS_MAX; i++) {
        const char *path = store_folder_path(a, r->data_dir, i);
        if (store_folder_is_link(path)) {
            bytes += measure(open(path, O_RDONLY | O_CLOEXEC), &files);
        }
    }
    r->intervals_to_measure = files / FILES_AN_INTERVAL;
    metric_set(metric_gauge("sherd_disk_used_bytes", NULL, "Size of the node's data directory"),
               (int64_t)bytes);
}

static uint64_t growth(uint64_t before, uint64_t now)
{
    return now > before ? now - before : 0;
}

static void write_sample(struct recorder *r)
{
    struct reading now = {.clock_ms = r->clock_ms};
    read_metrics(&now);
    sample s = SHERD__V1__HISTORY_SAMPLE__INIT;
    uint64_t latencies[HISTORY_LATENCIES];
    uint64_t number = (r->wall_ms + HISTORY_INTERVAL_MS / 2) / HISTORY_INTERVAL_MS;
    s.time_ms = number * HISTORY_INTERVAL_MS;
    s.duration_ms = now.clock_ms - r->last.clock_ms;
    for (const struct column *c = columns; c < columns + COLUMN_COUNT; c++) {
        *field(&s, c) =
            growth(c->is_level ? 0 : *field(&r->last.totals, c), *field(&now.totals, c));
    }
    for (size_t i = 0; i < HISTORY_LATENCIES; i++) {
        latencies[i] = growth(r->last.latencies[i], now.latencies[i]);
    }
    s.latencies = latencies;
    s.n_latencies = HISTORY_LATENCIES;
    r->last = now;
    SCOPED_ARENA(a);
    note_write(r, ring_put(&r->samples, number, pb_pack_in(&s, a)));
}

static void record(struct job *j)
{
    struct recorder *r = CONTAINER_OF(j, struct recorder, job);
    measure_data_dir(r);
    write_sample(r);
    write_events(r);
}

static void recorded(struct job *j)
{
    CONTAINER_OF(j, struct recorder, job)->is_working = false;
}

/* All nodes sample at the same multiples of the interval, so that their samples can be added. */
static void await_next_interval(struct recorder *r)
{
    uint64_t now = (uint64_t)loop_wall_ms(r->loop);
    uint64_t next =
        ((now + HISTORY_INTERVAL_MS / 2) / HISTORY_INTERVAL_MS + 1) * HISTORY_INTERVAL_MS;
    timer_start(r->loop, &r->timer, ms_to_ns(next - now));
}

static void on_interval(struct timer *t)
{
    struct recorder *r = CONTAINER_OF(t, struct recorder, timer);
    if (!r->is_working) {
        r->is_working = true;
        r->wall_ms = (uint64_t)loop_wall_ms(r->loop);
        r->clock_ms = loop_clock_ns(r->loop) / 1000000;
        worker_submit(r->worker, &r->job);
    }
    await_next_interval(r);
}

struct recorder *recorder_create(struct loop *l, const char *data_dir)
{
    struct recorder *r = MEM_NEW(struct recorder);
    r->loop = l;
    r->data_dir = mem_strdup(data_dir);
    r->worker = worker_create(l, "history");
    r->job = (struct job){.run = record, .done = recorded};
    r->samples = (struct ring_file){mem_printf("%s/history", data_dir), SAMPLE_BYTES,
                                    HISTORY_SPAN_MS / HISTORY_INTERVAL_MS};
    r->events = (struct ring_file){mem_printf("%s/events", data_dir), EVENT_BYTES, EVENTS_KEPT};
    r->last.clock_ms = loop_clock_ns(l) / 1000000;
    r->timer.fire = on_interval;
    await_next_interval(r);
    log_set_tap(tap);
    return r;
}

void recorder_destroy(struct recorder *r)
{
    log_set_tap(NULL);
    timer_stop(&r->timer);
    worker_destroy(r->worker);
    write_events(r);
    mem_free(r->data_dir);
    mem_free(r->samples.path);
    mem_free(r->events.path);
    mem_free(r);
}

struct worker *recorder_worker(struct recorder *r)
{
    return r->worker;
}

/* ---- reading ---- */

struct history_read {
    struct recorder *recorder;
    uint64_t from_ms, step_ms;
    size_t count;
    sample *steps; /* with their latencies */
    struct arena *scratch;
    struct status *st;
};

static void add_sample(void *ctx, struct slice record)
{
    struct history_read *x = ctx;
    sample *s = NULL;
    arena_reset(x->scratch);
    if (status_consume(
            pb_unpack(&sherd__v1__history_sample__descriptor, x->scratch, record, (void **)&s)) ||
        s->time_ms <= x->from_ms || (s->time_ms - 1 - x->from_ms) / x->step_ms >= x->count) {
        return;
    }
    sample *sum = &x->steps[(s->time_ms - 1 - x->from_ms) / x->step_ms];
    sum->duration_ms += s->duration_ms;
    for (const struct column *c = columns; c < columns + COLUMN_COUNT; c++) {
        *field(sum, c) = *field(s, c) + (c->is_level ? 0 : *field(sum, c));
        *field(s, c) = 0; /* Two metrics may share a field. */
    }
    for (size_t i = 0; i < s->n_latencies && i < HISTORY_LATENCIES; i++) {
        sum->latencies[i] += s->latencies[i];
    }
}

static void read_history(void *arg)
{
    struct history_read *x = arg;
    x->scratch = arena_create(0);
    x->st = ring_each(&x->recorder->samples, x->from_ms / HISTORY_INTERVAL_MS + 1,
                      x->count * (x->step_ms / HISTORY_INTERVAL_MS), add_sample, x);
    arena_destroy(x->scratch);
}

struct status *recorder_history(struct fiber *f, struct recorder *r, uint64_t from_ms,
                                uint64_t step_ms, struct arena *a, Sherd__V1__NodeReport *out)
{
    if (step_ms == 0 || step_ms % HISTORY_INTERVAL_MS != 0 || step_ms > HISTORY_SPAN_MS) {
        return status_new(INVALID, "a step of the history must be a multiple of 5 s, up to a day");
    }
    uint64_t now = (uint64_t)loop_wall_ms(r->loop);
    struct history_read x = {
        .recorder = r, .from_ms = from_ms / step_ms * step_ms, .step_ms = step_ms};
    x.count = growth(x.from_ms, now) / step_ms + 1;
    x.count = x.count < HISTORY_POINTS_MAX ? x.count : HISTORY_POINTS_MAX;
    x.steps = ARENA_ARRAY(a, sample, x.count);
    for (size_t i = 0; i < x.count; i++) {
        sherd__v1__history_sample__init(&x.steps[i]);
        x.steps[i].time_ms = x.from_ms + (i + 1) * step_ms;
        x.steps[i].latencies = ARENA_ARRAY(a, uint64_t, HISTORY_LATENCIES);
        x.steps[i].n_latencies = HISTORY_LATENCIES;
    }
    fiber_run_on(f, r->worker, read_history, &x);
    out->history = ARENA_ARRAY(a, sample *, x.count);
    for (size_t i = 0; i < x.count; i++) {
        if (x.steps[i].duration_ms > 0) {
            out->history[out->n_history++] = &x.steps[i];
        }
    }
    return x.st;
}

struct events_read {
    struct recorder *recorder;
    struct buf records; /* each with its length */
    struct status *st;
};

static void add_event(void *ctx, struct slice record)
{
    buf_put_bytes(ctx, record);
}

static void read_events(void *arg)
{
    struct events_read *x = arg;
    write_events(x->recorder);
    x->st = ring_each(&x->recorder->events, 0, EVENTS_KEPT, add_event, &x->records);
}

struct status *recorder_events(struct fiber *f, struct recorder *r, struct arena *a,
                               Sherd__V1__NodeReport *out)
{
    struct events_read x = {.recorder = r};
    fiber_run_on(f, r->worker, read_events, &x);
    out->events = ARENA_ARRAY(a, Sherd__V1__ClusterEvent *, EVENTS_KEPT);
    struct reader records;
    reader_init(&records, buf_slice(&x.records));
    while (reader_left(&records) > 0 && x.st == NULL) {
        x.st = pb_unpack(&sherd__v1__cluster_event__descriptor, a, read_bytes(&records),
                         (void **)&out->events[out->n_events]);
        out->n_events += x.st == NULL;
    }
    buf_deinit(&x.records);
    return x.st;
}
