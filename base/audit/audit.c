/* See base/audit.h. */
#include "base/audit.h"

#include "audit_file.h"
#include "audit_spool.h"
#include "base/check.h"
#include "base/fiber.h"
#include "base/files/shortage.h"
#include "base/log.h"
#include "base/loop/system_clock.h"
#include "base/mem.h"
#include "base/metrics.h"
#include "base/thread.h"
#include "observe/log_internal.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <time.h>

#define PAUSE_NS 200000000 /* between two batches: Raft needs the disk's syncs more */
#define NS_PER_S UINT64_C(1000000000)
#define COPY_WAIT_NS 100000000 /* the longest that a loop waits for the spool */
#define COPY_SLOW_NS 5000000 /* After a copy that took longer, loops do not wait for the next. */
#define HANG_NS (10 * NS_PER_S) /* A write that takes longer counts as failing. */
#define SYNC_POLL_NS 1000000
#define NAME_BYTES 512
#define KEY_BYTES 64
#define ESCAPE_BYTES 6 /* for one byte */
#define HURRY_SHARE 8  /* so much of the queue ends a pause */

/* The line that a loop is making. No fiber parks between its begin and its end. */
static _Thread_local struct buf line;

struct audit {
    const struct audit_rules *rules; /* They change only while all loops stand still. */
    struct audit_file file;          /* the thread's */
    pthread_t thread, copier;
    struct metric *m_lines, *m_lost, *m_queued;

    _Atomic uint64_t writing_since_ns; /* 0 between writes */
    _Atomic uint64_t synced_lines;

    pthread_mutex_t spool_lock; /* guards the spool of the queue; loops never take it */
    pthread_mutex_t lock; /* guards what follows; nothing else is taken under it */
    pthread_cond_t woken, queued, copied;
    uint64_t queued_lines, copied_lines;
    bool is_spool_slow;
    struct buf queue;
    struct audit_spool spools[2];   /* of the queue, and of what the thread has taken */
    int filling;                    /* which of them is that of the queue */
    _Atomic size_t unwritten_bytes; /* the queue, and what the thread has taken of it */
    _Atomic bool is_failing;
    uint64_t lost;                  /* lines that the chain has not been told of */
    int64_t queued_share;
    uint64_t rotate_bytes;
    uint32_t keep;
    bool is_hurried, is_stopping;
};

/* ---- the threads ---- */

static void queue_loss(struct audit *a)
{
    if (a->lost > 0) {
        size_t before = a->queue.len;
        audit_put_event(&a->queue, a->file.node_id, "lost");
        buf_printf(&a->queue, ",\"lines\":%" PRIu64 "\n", a->lost);
        a->unwritten_bytes += a->queue.len - before;
        a->lost = 0;
    }
}

/* Gives the lock up meanwhile. False: the disk has refused. */
static bool write_lines(struct audit *a, struct slice *lines, bool was_well)
{
    size_t before = lines->len;
    a->file.rotate_bytes = a->rotate_bytes;
    a->file.keep = a->keep;
    pthread_mutex_unlock(&a->lock);
    struct status *st = audit_file_append(&a->file, lines);
    a->is_failing = st != NULL;
    if (lines->len == 0) {
        audit_spool_cut(&a->spools[!a->filling], 0);
    }
    if (st != NULL && was_well) {
        LOGE("audit", "%s; lines are buffered in memory", st->message);
    } else if (st == NULL && !was_well) {
        LOGI("audit", "the audit log is being written again");
    }
    pthread_mutex_lock(&a->lock);
    a->unwritten_bytes -= before - lines->len;
    metric_set_share(a->m_queued, &a->queued_share, (int64_t)a->unwritten_bytes);
    return !status_consume(st);
}

static void rest(struct audit *a, bool is_well)
{
    struct timespec until = monotonic_after_ns(PAUSE_NS);
    while (!a->is_stopping && !(is_well && a->is_hurried) &&
           pthread_cond_clockwait(&a->woken, &a->lock, CLOCK_MONOTONIC, &until) == 0) {
    }
}

/* Copies the queue's new lines to its spool, and gives the lock up meanwhile. With `taken`, the queue also
 * changes places with that buffer. Returns how many lines had been queued by then. */
static uint64_t spool_queue(struct audit *a, struct buf *taken, bool *out_is_whole)
{
    pthread_mutex_unlock(&a->lock);
    pthread_mutex_lock(&a->spool_lock);
    pthread_mutex_lock(&a->lock);
    struct audit_spool *spool = &a->spools[a->filling];
    struct buf fresh = {0};
    uint64_t lines = a->queued_lines;
    size_t size = a->queue.len;
    if (size > spool->size) {
        buf_put(&fresh, a->queue.data + spool->size, size - spool->size);
    }
    if (taken != NULL) {
        struct buf used = {.data = taken->data, .cap = taken->cap};
        *taken = a->queue;
        a->queue = used;
        a->filling = !a->filling;
        a->is_hurried = false;
    }
    pthread_mutex_unlock(&a->lock);
    uint64_t began_ns = clock_ns(CLOCK_MONOTONIC);
    audit_spool_extend(spool, buf_slice(&fresh));
    *out_is_whole = spool->size == size;
    bool is_slow = !*out_is_whole || clock_ns(CLOCK_MONOTONIC) - began_ns > COPY_SLOW_NS;
    pthread_mutex_lock(&a->lock);
    pthread_mutex_unlock(&a->spool_lock);
    a->is_spool_slow = fresh.len > 0 ? is_slow : a->is_spool_slow;
    a->copied_lines = lines;
    pthread_cond_broadcast(&a->copied);
    buf_deinit(&fresh);
    return lines;
}

static void *copier_main(void *arg)
{
    struct audit *a = arg;
    pthread_mutex_lock(&a->lock);
    while (!a->is_stopping || a->copied_lines < a->queued_lines) {
        bool is_whole = true;
        if (a->copied_lines < a->queued_lines) {
            (void)spool_queue(a, NULL, &is_whole);
        } else {
            pthread_cond_wait(&a->queued, &a->lock);
        }
        if (!is_whole) {
            rest(a, false);
        }
    }
    pthread_mutex_unlock(&a->lock);
    return NULL;
}

static void *writer_main(void *arg)
{
    struct audit *a = arg;
    struct buf taken = {0};
    struct slice left = {0};
    uint64_t taken_lines = 0;
    bool is_well = true, is_spooled;
    pthread_mutex_lock(&a->lock);
    for (;;) {
        if (left.len == 0) {
            while (a->queue.len == 0 && a->lost == 0 && !a->is_stopping) {
                buf_deinit(&taken);
                buf_deinit(&a->queue);
                pthread_cond_wait(&a->woken, &a->lock);
            }
            queue_loss(a);
        }
        a->writing_since_ns = clock_ns(CLOCK_MONOTONIC);
        if (left.len == 0) {
            taken_lines = spool_queue(a, &taken, &is_spooled);
            left = buf_slice(&taken);
        }
        is_well = left.len > 0 && write_lines(a, &left, is_well);
        a->writing_since_ns = 0;
        if (left.len == 0) {
            a->synced_lines = taken_lines;
        }
        if (a->is_stopping && !is_well) {
            break;
        }
        rest(a, is_well);
    }
    pthread_mutex_unlock(&a->lock);
    buf_deinit(&taken);
    return NULL;
}

/* Queues the lines that the last process did not get into the log. */
static void recover_queue(struct audit *a, const char *dir)
{
    struct buf left[2] = {{0}, {0}};
    for (int i = 0; i < 2; i++) {
        audit_spool_open(&a->spools[i], dir, i, &left[i]);
    }
    int older =
        slice_cmp(buf_slice(&left[1]), buf_slice(&left[0])) < 0; /* A line begins with its time. */
    for (int i = 0; i < 2; i++) {
        buf_put_slice(&a->queue, audit_file_skip_written(&a->file, buf_slice(&left[older ^ i])));
        buf_deinit(&left[older ^ i]);
    }
    a->filling = older;
    audit_spool_extend(&a->spools[older], buf_slice(&a->queue));
    for (int i = 0; i < 2; i++) {
        audit_spool_cut(&a->spools[i], a->spools[i].size);
    }
    a->unwritten_bytes = a->queue.len;
    a->rotate_bytes = a->rules->rotate_bytes;
    a->keep = a->rules->keep;
}

struct audit *audit_create(const char *dir, uint64_t node_id, const struct audit_rules *rules)
{
    struct audit *a = MEM_NEW(struct audit);
    a->rules = rules;
    a->file = (struct audit_file){.path = mem_printf("%s/audit.log", dir), .node_id = node_id};
    a->m_lines = metric_counter("sherd_audit_lines_total", NULL, "Lines queued for the audit log");
    a->m_lost = metric_counter("sherd_audit_lines_lost_total", NULL,
                               "Audit lines dropped because the queue was full");
    a->m_queued = metric_gauge("sherd_audit_queued_bytes", NULL, "Audit lines not yet on disk");
    recover_queue(a, dir);
    pthread_cond_init(&a->woken, NULL);
    pthread_cond_init(&a->queued, NULL);
    pthread_cond_init(&a->copied, NULL);
    pthread_mutex_init(&a->lock, NULL);
    pthread_mutex_init(&a->spool_lock, NULL);
    int error = shortage_pthread_create(&a->thread, NULL, writer_main, a);
    error = error != 0 ? error : shortage_pthread_create(&a->copier, NULL, copier_main, a);
    ASSERT_MSG(error == 0, "no thread for the audit log: %s", strerror(error));
    (void)pthread_setname_np(a->thread, "audit");
    (void)pthread_setname_np(a->copier, "audit");
    return a;
}

void audit_destroy(struct audit *a)
{
    if (a == NULL) {
        return;
    }
    pthread_mutex_lock(&a->lock);
    a->is_stopping = true;
    pthread_cond_broadcast(&a->woken);
    pthread_cond_signal(&a->queued);
    pthread_mutex_unlock(&a->lock);
    pthread_join(a->copier, NULL);
    pthread_join(a->thread, NULL);
    size_t spooled = a->spools[0].size + a->spools[1].size;
    if (a->unwritten_bytes > spooled) {
        LOGE("audit", "%zu bytes of the audit log are lost", a->unwritten_bytes - spooled);
    }
    audit_spool_close(&a->spools[0]);
    audit_spool_close(&a->spools[1]);
    pthread_cond_destroy(&a->woken);
    pthread_cond_destroy(&a->queued);
    pthread_cond_destroy(&a->copied);
    pthread_mutex_destroy(&a->spool_lock);
    pthread_mutex_destroy(&a->lock);
    buf_deinit(&a->queue);
    mem_free(a->file.path);
    mem_free(a);
}

/* ---- a line ---- */

static void line_free(void)
{
    buf_deinit(&line);
}

bool audit_begin(struct audit *a, const char *event)
{
    if (a == NULL || a->rules->is_off) {
        return false;
    }
    thread_on_exit(line_free);
    buf_clear(&line);
    audit_put_event(&line, a->file.node_id, event);
    return true;
}

static uint8_t *key_at(uint8_t *p, const char *key)
{
    *p++ = ',';
    *p++ = '"';
    for (const char *end = key + KEY_BYTES; *key != '\0'; key++) {
        ASSERT(key < end);
        *p++ = (uint8_t)*key;
    }
    *p++ = '"';
    *p++ = ':';
    return p;
}

/* Writes the key, and makes room for a value of so many bytes. Returns where that begins. */
static uint8_t *field_begin(struct buf *b, const char *key, size_t value_bytes)
{
    buf_reserve(b, KEY_BYTES + 4 + value_bytes);
    return key_at(b->data + b->len, key);
}

static uint8_t *escape_at(uint8_t *p, uint8_t c)
{
    *p++ = '\\';
    if (c == '"' || c == '\\' || c == '\n') {
        *p++ = c == '\n' ? 'n' : c;
        return p;
    }
    return p + snprintf((char *)p, ESCAPE_BYTES, "u%04x", c >= 0x80 ? 0xFFFDu : c);
}

void audit_text(struct audit *a, const char *key, struct slice text)
{
    (void)a;
    size_t len = text.len < AUDIT_TEXT_MAX ? text.len : AUDIT_TEXT_MAX;
    uint8_t *p = field_begin(&line, key, ESCAPE_BYTES * len + 2);
    *p++ = '"';
    for (size_t i = 0, size; i < len; i++) {
        uint8_t c = text.data[i];
        if (c >= ' ' && c < 0x80 && c != '"' && c != '\\') {
            *p++ = c;
        } else if (c >= 0x80 && (size = log_character_size(text.data + i, len - i)) > 0) {
            p = mempcpy(p, text.data + i, size);
            i += size - 1;
        } else {
            p = escape_at(p, c);
        }
    }
    *p++ = '"';
    line.len = (size_t)(p - line.data);
}

void audit_name(struct audit *a, const char *key, const char *name)
{
    if (name != NULL) {
        size_t len = strlen(name);
        audit_text(a, key, slice_make(name, len < NAME_BYTES ? len : NAME_BYTES));
    }
}

void audit_number(struct audit *a, const char *key, uint64_t n)
{
    (void)a;
    const uint8_t *value = field_begin(&line, key, 0);
    line.len = (size_t)(value - line.data);
    buf_put_decimal(&line, n);
}

void audit_outcome(struct audit *a, const struct status *st, bool with_message)
{
    audit_name(a, "outcome",
               st == NULL                           ? "ok"
               : st->code == STATUS_UNKNOWN_OUTCOME ? "unknown"
                                                    : "failed");
    if (st != NULL) {
        audit_name(a, "sqlstate", st->sqlstate);
        audit_name(a, "error", with_message ? st->message : NULL);
    }
}

/* The loop also serves Raft, so it neither writes the spool itself nor waits long for it. */
static void await_copy(struct audit *a, uint64_t number)
{
    struct timespec until = monotonic_after_ns(COPY_WAIT_NS);
    pthread_cond_signal(&a->queued);
    while (a->copied_lines < number && !a->is_spool_slow) {
        if (pthread_cond_clockwait(&a->copied, &a->lock, CLOCK_MONOTONIC, &until) != 0) {
            a->is_spool_slow = true;
        }
    }
}

/* Returns the line's number in this process, or 0 if it was dropped. */
static uint64_t queue_line(struct audit *a, bool is_routine, bool is_urgent)
{
    const struct audit_rules *r = a->rules;
    buf_put_u8(&line, '\n');
    pthread_mutex_lock(&a->lock);
    bool wakes = a->queue.len == 0 && a->lost == 0;
    bool fits = a->unwritten_bytes < (is_routine ? r->queue_bytes / 2 : r->queue_bytes);
    uint64_t number = fits ? ++a->queued_lines : 0;
    if (fits) {
        queue_loss(a);
        buf_put_slice(&a->queue, buf_slice(&line));
        a->unwritten_bytes += line.len;
        metric_set_share(a->m_queued, &a->queued_share, (int64_t)a->unwritten_bytes);
    } else {
        a->lost++;
    }
    if (!a->is_hurried && (is_urgent || a->queue.len > r->queue_bytes / HURRY_SHARE)) {
        a->is_hurried = wakes = true;
    }
    a->rotate_bytes = r->rotate_bytes;
    a->keep = r->keep;
    if (wakes) {
        pthread_cond_broadcast(&a->woken);
    }
    await_copy(a, number);
    pthread_mutex_unlock(&a->lock);
    metric_add(fits ? a->m_lines : a->m_lost, 1);
    return number;
}

void audit_end(struct audit *a, bool is_routine)
{
    (void)queue_line(a, is_routine, false);
}

struct status *audit_end_synced(struct fiber *f, struct audit *a)
{
    uint64_t number = queue_line(a, false, true);
    while (number == 0 || a->synced_lines < number) {
        if (number == 0 || audit_is_failing(a)) {
            return status_hint(status_sql(LIMIT, "53000", "this node cannot write its audit log"),
                               "Use another node, or repair the disk of log.dir.");
        }
        TRY(fiber_sleep(f, SYNC_POLL_NS));
    }
    return NULL;
}

bool audit_is_failing(const struct audit *a)
{
    if (a == NULL) {
        return false;
    }
    uint64_t since_ns = a->writing_since_ns;
    return a->is_failing || (since_ns != 0 && clock_ns(CLOCK_MONOTONIC) > since_ns + HANG_NS);
}

struct status *audit_admit(struct audit *a)
{
    if (a == NULL || !a->rules->refuses || a->rules->is_off ||
        a->unwritten_bytes < a->rules->queue_bytes / 4) {
        return NULL;
    }
    return status_hint(status_sql(LIMIT, "53000", "the audit log of this node is too far behind"),
                       "Try again, or use another node. The node's error.log may say why.");
}
