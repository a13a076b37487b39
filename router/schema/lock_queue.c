/* See lock_queue.h. */
#include "lock_queue.h"

#include "early_locks.h"
#include "schema_waits.h"
#include "txn/summary.h"
#include "txn/txn_uses.h"

#include "base/check.h"
#include "base/mem.h"
#include "metadata/jobs.h"

#include <stdlib.h>

struct queued_lock {
    uint32_t table_id;
    enum table_mode mode;
    uint64_t since;
    const Sherd__V1__JobDesc *job;
};

struct lock_queue {
    struct router *router;
    struct meta_listener listener;
    bool is_stale;        /* A job has changed since the rest was computed. */
    struct arena *arena;  /* the decoded jobs */
    struct buf entries;   /* struct queued_lock, ordered by table and then by `since` */
    struct buf announced; /* the ids of the PENDING jobs that have announced their commit */
};

/* ---- modes ---- */

unsigned mode_conflicts(enum table_mode mode)
{
    /* Each mode conflicts with all modes from some mode on; only SHARE admits itself. */
    static const enum table_mode weakest[] = {
        [TABLE_ACCESS_SHARE] = TABLE_ACCESS_EXCLUSIVE,
        [TABLE_ROW_SHARE] = TABLE_EXCLUSIVE,
        [TABLE_ROW_EXCLUSIVE] = TABLE_SHARE,
        [TABLE_SHARE_UPDATE_EXCLUSIVE] = TABLE_SHARE_UPDATE_EXCLUSIVE,
        [TABLE_SHARE] = TABLE_ROW_EXCLUSIVE,
        [TABLE_SHARE_ROW_EXCLUSIVE] = TABLE_ROW_EXCLUSIVE,
        [TABLE_EXCLUSIVE] = TABLE_ROW_SHARE,
        [TABLE_ACCESS_EXCLUSIVE] = TABLE_ACCESS_SHARE,
    };
    ASSERT(mode >= TABLE_ACCESS_SHARE && mode <= TABLE_ACCESS_EXCLUSIVE);
    unsigned all = 2 * mode_bit(TABLE_ACCESS_EXCLUSIVE) - mode_bit(weakest[mode]);
    return mode == TABLE_SHARE ? all & ~mode_bit(TABLE_SHARE) : all;
}

static enum table_mode mode_from(uint32_t number)
{
    bool is_known = number >= TABLE_ACCESS_SHARE && number <= TABLE_ACCESS_EXCLUSIVE;
    return is_known ? (enum table_mode)number : TABLE_ACCESS_EXCLUSIVE;
}

const char *mode_name(uint32_t mode)
{
    static const char *const names[] = {
        [TABLE_ACCESS_SHARE] = "AccessShareLock",
        [TABLE_ROW_SHARE] = "RowShareLock",
        [TABLE_ROW_EXCLUSIVE] = "RowExclusiveLock",
        [TABLE_SHARE_UPDATE_EXCLUSIVE] = "ShareUpdateExclusiveLock",
        [TABLE_SHARE] = "ShareLock",
        [TABLE_SHARE_ROW_EXCLUSIVE] = "ShareRowExclusiveLock",
        [TABLE_EXCLUSIVE] = "ExclusiveLock",
        [TABLE_ACCESS_EXCLUSIVE] = "AccessExclusiveLock",
    };
    return names[mode_from(mode)];
}

/* ---- the index ---- */

static void add_entry(struct lock_queue *q, struct queued_lock entry)
{
    buf_put(&q->entries, &entry, sizeof(entry));
}

static void add_job(struct lock_queue *q, const Sherd__V1__JobDesc *job, uint64_t revision)
{
    const Sherd__V1__SchemaChange *x = job->schema;
    bool is_pending = x->state == SHERD__V1__SCHEMA_STATE__SCHEMA_PENDING;
    if (is_pending && x->is_announced) {
        buf_put(&q->announced, &job->id, sizeof(job->id));
    }
    if (is_pending && x->n_table_locks > 0) {
        for (size_t i = 0; i < x->n_table_locks; i++) {
            Sherd__V1__TableLock *l = x->table_locks[i]; /* The decoded job is this queue's own. */
            l->since = l->since != 0 ? l->since : revision;
            add_entry(q, (struct queued_lock){l->table_id, mode_from(l->mode), l->since, job});
        }
    } else if (is_pending || x->state == SHERD__V1__SCHEMA_STATE__SCHEMA_ABORTED) {
        for (size_t i = 0; i < x->n_locks; i++) {
            const Sherd__V1__SchemaLock *l = x->locks[i];
            add_entry(q, (struct queued_lock){l->table_id, mode_from(l->mode), 0, job});
        }
    }
}

static bool see_job(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    struct lock_queue *q = ctx;
    (void)key;
    const Sherd__V1__JobDesc *job = meta_job_decode(value, q->arena);
    if (job != NULL && meta_job_is_schema(job)) {
        add_job(q, job, revision);
    }
    return true;
}

static int compare_entries(const void *left, const void *right)
{
    const struct queued_lock *x = left, *y = right;
    if (x->table_id != y->table_id) {
        return x->table_id < y->table_id ? -1 : 1;
    }
    return (x->since > y->since) - (x->since < y->since);
}

static size_t count_of(const struct lock_queue *q)
{
    return q->entries.len / sizeof(struct queued_lock);
}

static const struct lock_queue *current(struct router *r)
{
    struct lock_queue *q = r->lock_queue;
    if (q->is_stale) {
        fiber_shared_begin();
        arena_destroy(q->arena);
        q->arena = arena_create(0);
        buf_clear(&q->entries);
        buf_clear(&q->announced);
        q->is_stale = false;
        meta_scan(r->meta, slice_str("job/"), see_job, q);
        fiber_shared_end();
        if (count_of(q) > 1) {
            qsort(q->entries.data, count_of(q), sizeof(struct queued_lock), compare_entries);
        }
    }
    return q;
}

static void job_changed(struct meta_listener *l, struct slice key, struct slice value, bool deleted)
{
    struct lock_queue *q = CONTAINER_OF(l, struct lock_queue, listener);
    (void)key;
    (void)value;
    (void)deleted;
    q->is_stale = true;
    LIST_FOREACH(it, &q->router->schema_waits)
    {
        struct schema_wait *w = LIST_ITEM(it, struct schema_wait, link);
        if (w->njobs > 0) {
            w->has_news = true;
            cond_broadcast(&w->woken);
        }
    }
}

void lock_queue_start(struct router *r)
{
    struct lock_queue *q = r->lock_queue = MEM_NEW(struct lock_queue);
    q->router = r;
    q->is_stale = true;
    q->listener = (struct meta_listener){.prefix = slice_str("job/"), .changed = job_changed};
    meta_listen(r->meta, &q->listener);
}

void lock_queue_stop(struct router *r)
{
    struct lock_queue *q = r->lock_queue;
    meta_unlisten(&q->listener);
    arena_destroy(q->arena);
    buf_deinit(&q->entries);
    buf_deinit(&q->announced);
    mem_free(q);
    r->lock_queue = NULL;
}

/* ---- questions ---- */

bool lock_queue_is_empty(struct router *r)
{
    return count_of(current(r)) == 0;
}

bool lock_queue_has_announcement(struct router *r)
{
    return current(r)->announced.len > 0;
}

void lock_queue_list_announced(struct router *r, struct buf *out)
{
    buf_put_slice(out, buf_slice(&current(r)->announced));
}

static bool has_blocker(const struct lock_blockers *b, uint64_t job_id)
{
    bool has = false;
    for (int i = 0; i < b->njobs; i++) {
        has |= b->jobs[i] == job_id;
    }
    return has;
}

void lock_blockers_add(struct lock_blockers *b, uint64_t job_id)
{
    if (b->njobs < SCHEMA_WAIT_JOBS_MAX && !has_blocker(b, job_id)) {
        b->jobs[b->njobs++] = job_id;
    }
}

static const struct queued_lock *entries_of(const struct lock_queue *q, uint32_t table_id,
                                            size_t *out_count)
{
    const struct queued_lock *all = (const void *)q->entries.data;
    size_t low = 0, high = count_of(q);
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (all[middle].table_id < table_id) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    while (high < count_of(q) && all[high].table_id == table_id) {
        high++;
    }
    *out_count = high - low;
    return high > low ? all + low : NULL;
}

static bool is_own(const struct queued_lock *l, const struct txn *t)
{
    const Sherd__V1__SchemaChange *x = l->job->schema;
    return t != NULL && x->txn_counter == txn_counter(t) &&
           x->txn_incarnation == txn_router(t)->incarnation;
}

bool lock_queue_is_committing(struct router *r, const struct txn *t, uint32_t table_id)
{
    size_t n = 0;
    const struct queued_lock *locks = entries_of(current(r), table_id, &n);
    bool is = false;
    for (size_t i = 0; i < n; i++) {
        const Sherd__V1__SchemaChange *x = locks[i].job->schema;
        is |= x->is_announced && x->state == SHERD__V1__SCHEMA_STATE__SCHEMA_PENDING &&
              !is_own(&locks[i], t);
    }
    return is;
}

bool lock_queue_excludes_readers(struct router *r, uint32_t table_id)
{
    size_t n = 0;
    const struct queued_lock *locks = entries_of(current(r), table_id, &n);
    bool does = false;
    for (size_t i = 0; i < n; i++) {
        does |= locks[i].mode == TABLE_ACCESS_EXCLUSIVE;
    }
    return does;
}

static unsigned weak_modes_held(const struct lock_asker *asker, uint32_t table_id)
{
    if (asker->txn == NULL) {
        return early_locks_modes(asker->early, table_id);
    }
    const struct table_use *use = txn_use_of(asker->txn, table_id);
    return use != NULL ? use->modes : 0;
}

static bool has_marked(const Sherd__V1__SchemaChange *x, uint32_t table_id)
{
    bool has = false;
    for (size_t i = 0; i < x->n_locks && !has; i++) {
        has = x->locks[i]->table_id == table_id;
    }
    return has;
}

/* Whether the request waits for a use of the asker, or for its lock on a table that it has changed.
 * Other locks do not count: ROLLBACK TO could release one and keep the lock that has passed. */
static bool is_held_up(const struct lock_queue *q, const Sherd__V1__TableLock *request,
                       const struct lock_asker *asker)
{
    unsigned conflicts = mode_conflicts(mode_from(request->mode));
    bool is = (weak_modes_held(asker, request->table_id) & conflicts) != 0;
    size_t n = 0;
    const struct queued_lock *locks = entries_of(q, request->table_id, &n);
    for (size_t i = 0; i < n && !is && locks[i].since < request->since; i++) {
        is = is_own(&locks[i], asker->txn) && (mode_bit(locks[i].mode) & conflicts) != 0 &&
             has_marked(locks[i].job->schema, request->table_id);
    }
    return is;
}

/* Whether the request was made together with one that waits for the asker. */
static bool waits_for_asker(const struct lock_queue *q, const struct queued_lock *l,
                            struct lock_asker *asker)
{
    const Sherd__V1__SchemaChange *x = l->job->schema;
    bool waits = l->since != 0 && l->since == asker->passed;
    for (size_t i = 0; l->since != 0 && !waits && i < x->n_table_locks; i++) {
        waits = x->table_locks[i]->since == l->since && is_held_up(q, x->table_locks[i], asker);
    }
    asker->passed = waits ? l->since : asker->passed;
    return waits;
}

void lock_queue_add_blockers(struct router *r, struct lock_asker *asker, uint32_t table_id,
                             enum table_mode mode, struct lock_blockers *io)
{
    const struct lock_queue *q = current(r);
    size_t n = 0;
    const struct queued_lock *locks = entries_of(q, table_id, &n);
    unsigned held = n > 0 ? weak_modes_held(asker, table_id) : 0;
    for (size_t i = 0; i < n && locks[i].since < asker->since; i++) {
        held |= is_own(&locks[i], asker->txn) ? mode_bit(locks[i].mode) : 0;
    }
    for (size_t i = 0; i < n; i++) {
        const struct queued_lock *l = &locks[i];
        unsigned conflicts = mode_conflicts(l->mode);
        if (l->since >= asker->since || (conflicts & mode_bit(mode)) == 0 ||
            (conflicts & held) != 0 || is_own(l, asker->txn) || l->job->id == asker->passes_job ||
            has_blocker(io, l->job->id) || waits_for_asker(q, l, asker)) {
            continue;
        }
        if (io->njobs == 0) {
            io->table_id = table_id;
            io->mode = mode;
        }
        lock_blockers_add(io, l->job->id);
    }
}
