/* See store_hole_list.h. */
#include "store_hole_list.h"

#include "base/check.h"
#include "base/mem.h"

#include <stdlib.h>

enum { GONE_MAX = 64 }; /* Beyond so many, the oldest are joined. */

enum hole_stage { HOLE_RECORDED, HOLE_UNRECORDED, HOLE_GONE };

struct hole {
    struct buf start, end;
    uint64_t file;
    uint64_t addition;  /* the count of additions when it last grew */
    uint64_t closed_at; /* the first epoch that it does not concern, or HOLE_OPEN */
    enum hole_stage stage;
    bool needs_patch;
};

struct slice hole_key_above_all(void)
{
    static const uint8_t above[32] = {[0 ... 31] = 0xff};
    return slice_make(above, sizeof(above));
}

/* ---- under the mutex ---- */

static struct slice lower(struct slice a, struct slice b)
{
    return slice_cmp(a, b) < 0 ? a : b;
}

static struct slice higher(struct slice a, struct slice b)
{
    return slice_cmp(a, b) > 0 ? a : b;
}

static bool meets(const struct hole *h, struct slice start, struct slice end)
{
    return slice_cmp(start, buf_slice(&h->end)) < 0 &&
           (end.len == 0 || slice_cmp(buf_slice(&h->start), end) < 0);
}

/* Appends a hole that is like the given one in all but its range, unless that is empty. */
static void append(struct hole_list *l, struct hole like, struct slice start, struct slice end)
{
    if (slice_cmp(start, end) < 0) {
        like.start = like.end = (struct buf){0};
        buf_put_slice(&like.start, start);
        buf_put_slice(&like.end, end);
        l->holes = mem_realloc(l->holes, (l->count + 1) * sizeof(*l->holes));
        l->holes[l->count++] = like;
    }
}

/* The last hole takes its place. */
static void erase(struct hole_list *l, size_t at)
{
    buf_deinit(&l->holes[at].start);
    buf_deinit(&l->holes[at].end);
    l->holes[at] = l->holes[--l->count];
}

static void widen(struct hole *h, const struct hole *by)
{
    if (slice_cmp(buf_slice(&by->start), buf_slice(&h->start)) < 0) {
        buf_clear(&h->start);
        buf_put_slice(&h->start, buf_slice(&by->start));
    }
    if (slice_cmp(buf_slice(&by->end), buf_slice(&h->end)) > 0) {
        buf_clear(&h->end);
        buf_put_slice(&h->end, buf_slice(&by->end));
    }
}

static void publish(struct hole_list *l)
{
    uint64_t until = 0;
    for (size_t i = 0; i < l->count; i++) {
        until = l->holes[i].closed_at > until ? l->holes[i].closed_at : until;
    }
    __atomic_store_n(&l->hidden_until, until, __ATOMIC_RELEASE);
}

/* The result is even. A patch that is being written has no reader with an epoch that high. */
static uint64_t raise_epoch(struct hole_list *l)
{
    return __atomic_add_fetch(&l->epoch, 2, __ATOMIC_ACQ_REL) / 2 * 2;
}

static int by_closing(const void *a, const void *b)
{
    const struct hole *x = a;
    const struct hole *y = b;
    if (x->stage != y->stage) {
        return x->stage < y->stage ? -1 : 1;
    }
    return (x->closed_at < y->closed_at) - (x->closed_at > y->closed_at);
}

/* Readers are not counted, so any hole may still concern one. A wider hole only fails more. */
static void join_oldest(struct hole_list *l)
{
    if (l->count <= GONE_MAX) {
        return;
    }
    qsort(l->holes, l->count, sizeof(*l->holes), by_closing);
    while (l->count > GONE_MAX && l->holes[l->count - GONE_MAX - 1].stage == HOLE_GONE) {
        widen(&l->holes[l->count - 2], &l->holes[l->count - 1]);
        erase(l, l->count - 1);
    }
}

/* ---- life ---- */

struct hole_list *hole_list_create(void)
{
    struct hole_list *l = MEM_NEW(struct hole_list);
    pthread_mutex_init(&l->patching, NULL);
    pthread_mutex_init(&l->mutex, NULL);
    return l;
}

void hole_list_destroy(struct hole_list *l)
{
    while (l->count > 0) {
        erase(l, 0);
    }
    pthread_mutex_destroy(&l->patching);
    pthread_mutex_destroy(&l->mutex);
    mem_free(l->holes);
    mem_free(l);
}

/* ---- for readers ---- */

uint64_t hole_list_await_patch(struct hole_list *l)
{
    pthread_mutex_lock(&l->patching);
    uint64_t epoch = __atomic_load_n(&l->epoch, __ATOMIC_ACQUIRE);
    pthread_mutex_unlock(&l->patching);
    return epoch;
}

bool hole_list_hides(struct hole_list *l, uint64_t epoch, struct slice start, struct slice end)
{
    if (!hole_list_concerns(l, epoch) || (end.len != 0 && slice_cmp(start, end) >= 0)) {
        return false;
    }
    bool hides = false;
    pthread_mutex_lock(&l->mutex);
    for (size_t i = 0; i < l->count && !hides; i++) {
        hides = epoch < l->holes[i].closed_at && meets(&l->holes[i], start, end);
    }
    pthread_mutex_unlock(&l->mutex);
    return hides;
}

bool hole_list_hides_key(struct hole_list *l, uint64_t epoch, struct slice key)
{
    bool hides = false;
    pthread_mutex_lock(&l->mutex);
    for (size_t i = 0; i < l->count && !hides; i++) {
        const struct hole *h = &l->holes[i];
        hides = epoch < h->closed_at && slice_cmp(buf_slice(&h->start), key) <= 0 &&
                slice_cmp(key, buf_slice(&h->end)) < 0;
    }
    pthread_mutex_unlock(&l->mutex);
    return hides;
}

/* ---- for the stores ---- */

/* Closes the part of a hole that lies in the range. */
static void close_part(struct hole_list *l, size_t at, struct slice start, struct slice end,
                       uint64_t epoch, enum hole_stage stage)
{
    struct hole h = l->holes[at];
    struct slice from = buf_slice(&h.start);
    struct slice to = buf_slice(&h.end);
    append(l, h, from, start);
    append(l, h, end, to);
    h.closed_at = epoch;
    h.stage = stage;
    append(l, h, higher(from, start), lower(to, end));
    erase(l, at);
}

static void add(struct hole_list *l, uint64_t file, struct slice start, struct slice end,
                bool needs_patch)
{
    ASSERT(slice_cmp(start, end) < 0);
    pthread_mutex_lock(&l->mutex);
    struct hole added = {.file = file,
                         .addition = ++l->additions,
                         .closed_at = HOLE_OPEN,
                         .needs_patch = needs_patch};
    buf_put_slice(&added.start, start);
    buf_put_slice(&added.end, end);
    for (size_t i = l->count; i-- > 0;) { /* Neighboring blocks of a file make one hole. */
        const struct hole *h = &l->holes[i];
        if (h->file == file && h->closed_at == HOLE_OPEN && h->needs_patch == needs_patch &&
            meets(h, start, end)) {
            widen(&added, h);
            erase(l, i);
        }
    }
    append(l, added, buf_slice(&added.start), buf_slice(&added.end));
    publish(l);
    pthread_mutex_unlock(&l->mutex);
    buf_deinit(&added.start);
    buf_deinit(&added.end);
}

void hole_list_add(struct hole_list *l, uint64_t file, struct slice start, struct slice end)
{
    add(l, file, start, end, false);
}

void hole_list_add_past(struct hole_list *l, struct slice start, struct slice end)
{
    pthread_mutex_lock(&l->mutex);
    append(l, (struct hole){.closed_at = raise_epoch(l), .stage = HOLE_GONE}, start, end);
    join_oldest(l);
    publish(l);
    pthread_mutex_unlock(&l->mutex);
}

void hole_list_forget(struct hole_list *l, uint64_t file)
{
    pthread_mutex_lock(&l->mutex);
    for (size_t i = l->count; i-- > 0;) {
        if (l->holes[i].file == file) {
            erase(l, i);
        }
    }
    publish(l);
    pthread_mutex_unlock(&l->mutex);
}

void hole_list_recover(struct hole_list *l, uint64_t file, struct slice start, struct slice end)
{
    if (slice_cmp(start, end) >= 0) {
        return;
    }
    pthread_mutex_lock(&l->mutex);
    uint64_t epoch = raise_epoch(l);
    for (size_t i = l->count; i-- > 0;) {
        const struct hole *h = &l->holes[i];
        if (h->file == file && h->closed_at == HOLE_OPEN && !h->needs_patch &&
            meets(h, start, end)) {
            close_part(l, i, start, end, epoch, HOLE_GONE);
        }
    }
    join_oldest(l);
    publish(l);
    __atomic_add_fetch(&l->recoveries, 1, __ATOMIC_RELEASE);
    pthread_mutex_unlock(&l->mutex);
}

void hole_list_visit_open(struct hole_list *l,
                          void (*visit)(void *ctx, uint64_t file, struct slice start,
                                        struct slice end),
                          void *ctx)
{
    pthread_mutex_lock(&l->mutex);
    for (size_t i = 0; i < l->count; i++) {
        const struct hole *h = &l->holes[i];
        if (h->closed_at == HOLE_OPEN) {
            visit(ctx, h->needs_patch ? 0 : h->file, buf_slice(&h->start), buf_slice(&h->end));
        }
    }
    pthread_mutex_unlock(&l->mutex);
}

bool hole_list_has_open(struct hole_list *l, uint64_t file)
{
    bool has = false;
    pthread_mutex_lock(&l->mutex);
    for (size_t i = 0; i < l->count && !has; i++) {
        has = l->holes[i].file == file && l->holes[i].closed_at == HOLE_OPEN;
    }
    pthread_mutex_unlock(&l->mutex);
    return has;
}

bool hole_list_has_file(struct hole_list *l, uint64_t file)
{
    bool has = false;
    pthread_mutex_lock(&l->mutex);
    for (size_t i = 0; i < l->count && !has; i++) {
        has = l->holes[i].file == file && l->holes[i].stage == HOLE_RECORDED;
    }
    pthread_mutex_unlock(&l->mutex);
    return has;
}

static void encode(struct buf *out, uint64_t file, struct slice start, struct slice end)
{
    buf_put_varint(out, file);
    buf_put_bytes(out, start);
    buf_put_bytes(out, end);
}

void hole_list_encode(struct hole_list *l, struct buf *out)
{
    pthread_mutex_lock(&l->mutex);
    for (size_t i = 0; i < l->count; i++) {
        const struct hole *h = &l->holes[i];
        if (h->stage == HOLE_RECORDED) {
            encode(out, h->file, buf_slice(&h->start), buf_slice(&h->end));
        }
    }
    pthread_mutex_unlock(&l->mutex);
}

void hole_list_encode_range(struct hole_list *l, struct slice start, struct slice end,
                            struct buf *out)
{
    pthread_mutex_lock(&l->mutex);
    for (size_t i = 0; i < l->count; i++) {
        const struct hole *h = &l->holes[i];
        if (h->closed_at == HOLE_OPEN && meets(h, start, end)) {
            struct slice last = buf_slice(&h->end);
            encode(out, h->file, higher(start, buf_slice(&h->start)),
                   end.len != 0 ? lower(end, last) : last);
        }
    }
    pthread_mutex_unlock(&l->mutex);
}

static bool decode(struct hole_list *l, struct slice record, bool needs_patch)
{
    struct reader r;
    for (reader_init(&r, record); reader_left(&r) > 0;) {
        uint64_t file = read_varint(&r);
        struct slice start = read_bytes(&r);
        struct slice end = read_bytes(&r);
        if (!reader_ok(&r) || slice_cmp(start, end) >= 0) {
            return false;
        }
        __atomic_store_n(&l->is_allowed, true, __ATOMIC_RELEASE);
        add(l, file, start, end, needs_patch);
    }
    return true;
}

bool hole_list_decode(struct hole_list *l, struct slice record)
{
    return decode(l, record, false);
}

bool hole_list_decode_patched(struct hole_list *l, struct slice record)
{
    return decode(l, record, true);
}

/* ---- for patches ---- */

uint64_t hole_list_begin_patch(struct hole_list *l)
{
    pthread_mutex_lock(&l->patching);
    __atomic_add_fetch(&l->epoch, 1, __ATOMIC_ACQ_REL);
    pthread_mutex_lock(&l->mutex);
    uint64_t mark = l->additions;
    pthread_mutex_unlock(&l->mutex);
    return mark;
}

void hole_list_end_patch(struct hole_list *l)
{
    __atomic_add_fetch(&l->epoch, 1, __ATOMIC_ACQ_REL);
    pthread_mutex_unlock(&l->patching);
}

void hole_list_close(struct hole_list *l, uint64_t mark, struct slice start, struct slice end)
{
    pthread_mutex_lock(&l->mutex);
    uint64_t epoch = raise_epoch(l);
    for (size_t i = l->count; i-- > 0;) {
        const struct hole *h = &l->holes[i];
        if (h->closed_at == HOLE_OPEN && h->addition <= mark && meets(h, start, end)) {
            close_part(l, i, start, end, epoch, h->stage);
        }
    }
    publish(l);
    pthread_mutex_unlock(&l->mutex);
}

bool hole_list_has_closed(struct hole_list *l)
{
    if (!hole_list_concerns(l, 0)) {
        return false;
    }
    bool has = false;
    pthread_mutex_lock(&l->mutex);
    for (size_t i = 0; i < l->count && !has; i++) {
        has = l->holes[i].closed_at != HOLE_OPEN && l->holes[i].stage != HOLE_GONE;
    }
    pthread_mutex_unlock(&l->mutex);
    return has;
}

static void advance(struct hole_list *l, uint64_t epoch, enum hole_stage stage)
{
    pthread_mutex_lock(&l->mutex);
    for (size_t i = 0; i < l->count; i++) {
        if (l->holes[i].closed_at <= epoch && l->holes[i].stage < stage) {
            l->holes[i].stage = stage;
        }
    }
    join_oldest(l);
    pthread_mutex_unlock(&l->mutex);
}

void hole_list_unrecord(struct hole_list *l, uint64_t epoch)
{
    advance(l, epoch, HOLE_UNRECORDED);
}

void hole_list_retire(struct hole_list *l, uint64_t epoch)
{
    advance(l, epoch, HOLE_GONE);
}
