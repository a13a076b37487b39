/*
 * How a schema transaction takes table locks.
 *
 * A lock has up to three parts:
 *
 *   request  An entry in the lock queue. It is granted when no earlier request (lock_queue.h) and
 *            no open transaction (table_users.h) conflicts with it.
 *   mark     To change a descriptor, the transaction puts its job's id into it. Only one job can
 *            have the mark, and only the holder of a granted request keeps it.
 *   fence    The shards refuse what the mode excludes if it was planned with the old descriptor:
 *            everything under ACCESS EXCLUSIVE, writes from SHARE on, and nothing below that.
 *
 * Usually nobody conflicts, so request and mark go into one write of the metadata. If the request
 * then has to wait, the mark is taken back: a transaction that is waited for may still want to
 * change the table.
 */
#include "schema_job.h"

#include "catalog/table.h"
#include "change.h"
#include "moves.h"
#include "ranges.h"
#include "schema_waits.h"
#include "table_users.h"

#include "api/pb.h"
#include "base/buggify.h"
#include "base/check.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "metadata/jobs.h"
#include "txn/txn_uses.h"

#include <uthash.h>

#define LOOK_AGAIN_MS 100 /* A change of a job ends the pause earlier. */

struct locked_table {
    UT_hash_handle hh;
    uint32_t id;
    unsigned excluded; /* the modes that its granted requests conflict with */
    int lock;          /* its index in schema_txn.locks, or -1 */
    uint64_t seen_in;  /* the last call that has listed it, at this index */
    int seen_at;
};

/* What one call has yet to get of a table. */
struct wanted_table {
    struct locked_table *table;
    enum table_mode mode;
    const Sherd__V1__TableDesc *seen; /* the committed descriptor that the statement rests on */
    struct schema_lock before;        /* to take back a stronger mark; table_id 0 if it had none */
};

struct locking {
    struct fiber *f;
    struct schema_txn *s;
    struct arena *a;
    struct catalog *catalog; /* the committed one at the start; keeps the descriptors `seen` */
    uint64_t number;
    struct wanted_table *wanted;
    int nwanted;
    bool marks, nowait;
    bool has_skipped; /* A router was taken for dead. */
};

static struct status *changed_meanwhile(void)
{
    return status_new(CONFLICT, "the schema was changed by another session");
}

/* ---- what the transaction has ---- */

static struct locked_table *find_locked(const struct schema_txn *s, uint32_t id)
{
    struct locked_table *t = NULL;
    HASH_FIND(hh, s->tables, &id, sizeof(id), t);
    return t;
}

static struct locked_table *get_locked(struct schema_txn *s, uint32_t id)
{
    struct locked_table *t = find_locked(s, id);
    if (t == NULL) {
        t = ARENA_NEW(s->arena, struct locked_table);
        t->id = id;
        t->lock = -1;
        HASH_ADD(hh, s->tables, id, sizeof(t->id), t);
    }
    return t;
}

struct schema_lock *schema_lock_of(const struct schema_txn *s, uint32_t table_id)
{
    const struct locked_table *t = find_locked(s, table_id);
    return t != NULL && t->lock >= 0 ? &s->locks[t->lock] : NULL;
}

void schema_locks_deinit(struct schema_txn *s)
{
    HASH_CLEAR(hh, s->tables);
    mem_free(s->locks);
    mem_free(s->requests);
}

static bool is_granted(const struct locked_table *t, enum table_mode mode)
{
    return (mode_conflicts(mode) & ~t->excluded) == 0;
}

static struct status *put_job(struct fiber *f, struct schema_txn *s)
{
    SCOPED_ARENA(a);
    struct change c;
    change_init(&c, a);
    return schema_job_put(f, s, &c);
}

/* ---- marks ---- */

enum fence_scope { FENCE_NOTHING, FENCE_WRITES, FENCE_ALL };

static enum fence_scope scope_of(enum table_mode mode)
{
    if (mode == TABLE_ACCESS_EXCLUSIVE) {
        return FENCE_ALL;
    }
    return mode >= TABLE_SHARE ? FENCE_WRITES : FENCE_NOTHING;
}

static void put_descriptor(struct locking *x, struct change *c, const struct catalog *now,
                           uint32_t table_id, uint64_t job_id)
{
    struct slice key = meta_key_in(x->s->arena, "table/", table_id, 4);
    Sherd__V1__TableDesc next = *catalog_table_by_id(now, table_id);
    next.changing_job = job_id;
    change_compare(c, key, catalog_mod_revision(now, key));
    change_put(c, key, pb_pack_in(&next, c->a));
}

static void forget_marks(struct locking *x)
{
    for (int i = 0; i < x->nwanted; i++) {
        struct wanted_table *w = &x->wanted[i];
        if (w->before.table_id != 0) {
            x->s->locks[w->table->lock] = w->before;
        } else {
            w->table->lock = -1;
            x->s->nlocks--; /* The new ones are the last. */
        }
    }
    x->s->overlay_ops = -1;
}

/* Puts the job with a mark on each wanted table, whose descriptor must still be as in `now`. */
static struct status *put_marks(struct locking *x, const struct catalog *now)
{
    struct schema_txn *s = x->s;
    struct change c;
    int first = s->nlocks;
    change_init(&c, x->a);
    s->locks = mem_realloc(s->locks, sizeof(*s->locks) * (size_t)(s->nlocks + x->nwanted));
    for (int i = 0; i < x->nwanted; i++) {
        struct wanted_table *w = &x->wanted[i];
        if (w->table->lock >= 0) {
            struct schema_lock *l = &s->locks[w->table->lock];
            w->before = *l;
            l->state = scope_of(w->mode) > scope_of(l->mode) ? LOCK_MARKED : l->state;
            l->mode = w->mode > l->mode ? w->mode : l->mode;
        } else {
            put_descriptor(x, &c, now, w->table->id, s->held.job_id);
            w->table->lock = s->nlocks;
            s->locks[s->nlocks++] = (struct schema_lock){
                .table_id = w->table->id, .version = w->seen->version + 1, .mode = w->mode};
        }
    }
    struct status *st = schema_job_put(x->f, s, &c);
    if (st != NULL) {
        forget_marks(x);
        return st;
    }
    for (int i = first; i < s->nlocks; i++) {
        s->locks[i].revision = s->job_revision;
    }
    crash_at(CRASH_SCHEMA_LOCKED);
    return NULL;
}

static struct status *take_marks_back(struct locking *x)
{
    struct change c;
    change_init(&c, x->a);
    struct catalog *now = catalog_current(router_catalog(x->s->router));
    for (int i = 0; i < x->nwanted; i++) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(now, x->wanted[i].table->id);
        if (x->wanted[i].before.table_id == 0 && t != NULL &&
            t->changing_job == x->s->held.job_id) {
            put_descriptor(x, &c, now, t->id, 0);
        }
    }
    catalog_unref(now);
    forget_marks(x);
    return schema_job_put(x->f, x->s, &c);
}

/* After a wait the descriptors may have been marked and given back, which changes only their
 * revisions. The statement can go on if they read the same. */
static struct status *put_marks_if_same(struct locking *x)
{
    struct catalog *now = catalog_current(router_catalog(x->s->router));
    bool is_same = true;
    for (int i = 0; i < x->nwanted && is_same; i++) {
        const struct wanted_table *w = &x->wanted[i];
        const Sherd__V1__TableDesc *t = catalog_table_by_id(now, w->table->id);
        is_same = w->table->lock >= 0 ||
                  (t != NULL && t->changing_job == 0 &&
                   (t == w->seen || slice_eq(pb_pack_in(t, x->a), pb_pack_in(w->seen, x->a))));
    }
    struct status *st = is_same ? put_marks(x, now) : changed_meanwhile();
    catalog_unref(now);
    return st;
}

/* ---- fences ---- */

/* Fences the tables of all locks with this scope that are not held yet. */
static struct status *fence_scope(struct fiber *f, struct schema_txn *s, enum fence_scope scope)
{
    SCOPED_ARENA(a);
    SCOPED_CATALOG(now, s->router);
    Sherd__V1__TxnId id = SHERD__V1__TXN_ID__INIT;
    id.incarnation = s->router->incarnation;
    id.counter = s->txn_counter;
    struct table_spans *tables = ARENA_ARRAY(a, struct table_spans, s->nlocks);
    size_t count = 0;
    for (int i = 0; i < s->nlocks; i++) {
        const struct schema_lock *l = &s->locks[i];
        bool is_due = l->state != LOCK_HELD && scope_of(l->mode) == scope;
        const Sherd__V1__TableDesc *t = is_due ? catalog_table_by_id(now, l->table_id) : NULL;
        if (t != NULL && !table_has_view(t)) {
            struct table_spans *x = &tables[count++];
            *x = (struct table_spans){.table_id = t->id, .version = l->version};
            x->ranges = table_ranges(a, t, &x->count);
            struct table_use *use = s->txn != NULL ? txn_use_of(s->txn, t->id) : NULL;
            if (use != NULL) {
                use->own_fence = l->version;
            }
        }
    }
    struct range_caller by = {f, s->router, a, scope == FENCE_WRITES, 0};
    return ranges_fence_locked(&by, tables, count, &id);
}

/* What an error leaves undone is done by the transaction's next change. */
static struct status *fence_marked(struct fiber *f, struct schema_txn *s)
{
    int count = 0;
    bool excludes_writers = false;
    for (int i = 0; i < s->nlocks; i++) {
        if (s->locks[i].state != LOCK_HELD) {
            count++;
            excludes_writers |= scope_of(s->locks[i].mode) != FENCE_NOTHING;
        }
    }
    if (count == 0) {
        return NULL;
    }
    TRY(fence_scope(f, s, FENCE_ALL));
    TRY(fence_scope(f, s, FENCE_WRITES));
    for (int i = 0; i < s->nlocks; i++) {
        s->locks[i].state = LOCK_HELD;
    }
    crash_at(CRASH_SCHEMA_FENCED);
    return excludes_writers ? schema_settle(f, s) : NULL;
}

/* ---- requests ---- */

static struct status *not_available(const struct locking *x, uint32_t table_id)
{
    const Sherd__V1__TableDesc *t = catalog_table_by_id(x->catalog, table_id);
    return status_sql(UNAVAILABLE, "55P03", "could not obtain lock on relation \"%s\"", t->name);
}

static void add_requests(struct locking *x)
{
    struct schema_txn *s = x->s;
    ASSERT(s->nrequests == s->ngranted);
    s->requests =
        mem_realloc(s->requests, sizeof(*s->requests) * (size_t)(s->nrequests + x->nwanted));
    for (int i = 0; i < x->nwanted; i++) {
        const struct wanted_table *w = &x->wanted[i];
        if (!is_granted(w->table, w->mode)) {
            s->requests[s->nrequests++] = (struct lock_request){
                .table_id = w->table->id, .mode = w->mode, .mark = schema_mark(s)};
        }
    }
    s->nasked = s->nrequests;
    schema_log_lock(s);
}

static void note_granted(struct schema_txn *s)
{
    for (; s->ngranted < s->nrequests; s->ngranted++) {
        const struct lock_request *q = &s->requests[s->ngranted];
        get_locked(s, q->table_id)->excluded |= mode_conflicts(q->mode);
    }
}

/* If the job cannot be put, its requests stay in the queue until it is put again or ends. That
 * delays others, but is safe. */
static void withdraw_requests(struct fiber *f, struct schema_txn *s)
{
    bool is_queued = s->nrequests > s->ngranted && s->requests[s->ngranted].since != 0;
    s->nrequests = s->ngranted;
    if (is_queued) {
        status_consume(put_job(f, s));
    }
}

void schema_unlock_from(struct fiber *f, struct schema_txn *s, int mark)
{
    int kept = 0;
    for (int i = 0; i < s->nrequests; i++) {
        struct locked_table *t = get_locked(s, s->requests[i].table_id);
        t->excluded = 0;
        if (s->requests[i].mark < mark || t->lock >= 0) {
            s->requests[kept++] = s->requests[i];
        }
    }
    bool has_released = kept < s->nrequests;
    s->nrequests = kept;
    s->ngranted = 0;
    note_granted(s);
    if (has_released) {
        status_consume(put_job(f, s)); /* See withdraw_requests(). */
    }
}

/* The jobs with earlier conflicting requests, or with marks that are needed. */
static void find_blockers(const struct locking *x, struct lock_blockers *out)
{
    struct schema_txn *s = x->s;
    struct lock_asker asker = {.txn = s->txn};
    out->njobs = 0;
    for (int i = s->ngranted; i < s->nrequests; i++) {
        const struct lock_request *q = &s->requests[i];
        asker.since = q->since != 0 ? q->since : UINT64_MAX;
        lock_queue_add_blockers(s->router, &asker, q->table_id, q->mode, out);
    }
    struct catalog *now = catalog_current(router_catalog(s->router));
    for (int i = 0; i < x->nwanted && x->marks; i++) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(now, x->wanted[i].table->id);
        if (t != NULL && t->changing_job != 0 && t->changing_job != s->held.job_id) {
            out->table_id = out->njobs == 0 ? t->id : out->table_id;
            lock_blockers_add(out, t->changing_job);
        }
    }
    catalog_unref(now);
}

static struct status *wait_for_jobs(struct locking *x)
{
    struct lock_blockers blockers;
    find_blockers(x, &blockers);
    if (blockers.njobs == 0) {
        return NULL;
    }
    struct schema_wait w;
    struct status *st = NULL;
    schema_wait_begin(&w, x->s->router, x->s->txn, x->s->lock_timeout_ms);
    while (st == NULL && blockers.njobs > 0) {
        if (x->nowait && schema_blockers_last(x->f, x->s->router, &blockers)) {
            st = not_available(x, blockers.table_id);
            break;
        }
        schema_wait_behind(&w, &blockers);
        w.table_id = 0; /* pg_locks shows the requests themselves. */
        st = schema_wait_pause(x->f, &w, LOOK_AGAIN_MS);
        find_blockers(x, &blockers);
    }
    schema_wait_end(&w);
    return st;
}

/* The open transactions that conflict with the requests that are not yet granted. */
static struct table_users conflicting_users(struct locking *x)
{
    const struct schema_txn *s = x->s;
    int n = s->nrequests - s->ngranted;
    uint32_t *tables = ARENA_ARRAY(x->a, uint32_t, n + 1);
    uint32_t *modes = ARENA_ARRAY(x->a, uint32_t, n + 1);
    for (int i = 0; i < n; i++) {
        tables[i] = s->requests[s->ngranted + i].table_id;
        modes[i] = mode_conflicts(s->requests[s->ngranted + i].mode);
    }
    return (struct table_users){.but = s->txn,
                                .tables = tables,
                                .modes = modes,
                                .ntables = n,
                                .needs_answers = x->nowait,
                                .has_skipped = &x->has_skipped,
                                .revision = s->job_revision,
                                .timeout_ms = s->lock_timeout_ms};
}

/* With out_done it only looks whether there are none. */
static struct status *wait_for_users(struct locking *x, bool *out_done)
{
    struct table_users users = conflicting_users(x);
    if (users.ntables == 0) {
        return NULL;
    }
    return table_users_wait(x->f, x->s->router, &users, out_done);
}

static bool has_blockers(const struct locking *x)
{
    struct lock_blockers blockers;
    find_blockers(x, &blockers);
    return blockers.njobs > 0;
}

/* Queues the requests. If they can be granted at once, the marks are there too. */
static struct status *try_at_once(struct locking *x, bool *out_done)
{
    struct table_users users = conflicting_users(x);
    bool is_used = false;
    TRY(x->marks ? table_users_are_here(x->f, x->s->router, &users, &is_used) : NULL);
    *out_done = x->marks && !is_used && !has_blockers(x);
    if (!*out_done) {
        return users.ntables > 0 ? put_job(x->f, x->s) : NULL;
    }
    TRY(put_marks(x, x->catalog));
    *out_done = !has_blockers(x);
    struct status *st = *out_done ? wait_for_users(x, out_done) : NULL;
    if (st != NULL) {
        status_consume(take_marks_back(x)); /* If that fails too, the commit will. */
        return st;
    }
    return *out_done ? NULL : take_marks_back(x);
}

/* Jobs come first: a transaction with an earlier request may begin to use the table at any time. */
static struct status *wait_for_grant(struct locking *x)
{
    bool is_done = true;
    TRY(wait_for_jobs(x));
    TRY(wait_for_users(x, x->nowait ? &is_done : NULL));
    return is_done ? NULL : not_available(x, x->wanted[0].table->id);
}

/* A move may have begun during the wait. The statement must not keep its tables locked until that ends. */
static struct status *check_no_new_move(const struct locking *x)
{
    SCOPED_CATALOG(now, x->s->router);
    for (int i = 0; i < x->nwanted && x->marks; i++) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(now, x->wanted[i].table->id);
        if (t != NULL && t->moving_job != x->wanted[i].seen->moving_job) {
            return changed_meanwhile();
        }
    }
    return NULL;
}

static struct status *lock_by_queue(struct locking *x)
{
    bool is_done = false;
    add_requests(x);
    struct status *st = try_at_once(x, &is_done);
    if (st == NULL && !is_done) {
        st = wait_for_grant(x);
        st = st != NULL ? st : check_no_new_move(x);
    }
    if (st != NULL) {
        withdraw_requests(x->f, x->s);
        return st;
    }
    note_granted(x->s);
    x->marks |= x->has_skipped; /* Only a fence stops the transactions of that router. */
    if (is_done || !x->marks) {
        return NULL;
    }
    TRY(wait_for_jobs(x)); /* A transaction that was waited for may have left its mark. */
    return put_marks_if_same(x);
}

/* ---- one call ---- */

static void release_catalog(void *c)
{
    catalog_unref(c);
}

static struct locking locking_begin(struct fiber *f, struct schema_txn *s, struct arena *a,
                                    size_t most)
{
    struct locking x = {.f = f,
                        .s = s,
                        .a = a,
                        .catalog = catalog_current(router_catalog(s->router)),
                        .number = ++s->router->schema_wait_counter,
                        .wanted = ARENA_ARRAY(a, struct wanted_table, most + 1)};
    arena_on_free(a, release_catalog, x.catalog);
    return x;
}

/* Lists the table, unless the transaction has all that it needs of it. */
static struct status *want(struct locking *x, uint32_t id, enum table_mode mode)
{
    struct schema_txn *s = x->s;
    if (schema_is_new(s, id)) {
        return NULL;
    }
    mode = mode == 0 ? TABLE_ACCESS_EXCLUSIVE : mode;
    ASSERT(mode >= TABLE_SHARE_UPDATE_EXCLUSIVE);
    struct locked_table *t = get_locked(s, id);
    if (t->seen_in == x->number) { /* Any two different modes need SHARE ROW EXCLUSIVE at least. */
        struct wanted_table *w = &x->wanted[t->seen_at];
        enum table_mode stronger = mode > w->mode ? mode : w->mode;
        w->mode = mode != w->mode && stronger == TABLE_SHARE ? TABLE_SHARE_ROW_EXCLUSIVE : stronger;
        return NULL;
    }
    bool has_mark = t->lock >= 0 && scope_of(s->locks[t->lock].mode) >= scope_of(mode);
    if ((has_mark || !x->marks) && is_granted(t, mode)) {
        return NULL;
    }
    const Sherd__V1__TableDesc *seen = catalog_table_by_id(x->catalog, id);
    if (seen == NULL) {
        return changed_meanwhile();
    }
    t->seen_in = x->number;
    t->seen_at = x->nwanted;
    x->wanted[x->nwanted++] = (struct wanted_table){.table = t, .mode = mode, .seen = seen};
    return NULL;
}

/* An index build beside writers and a move are awaited outside of the queue, so that traffic goes on. */
static struct status *wait_outside_queue(struct locking *x)
{
    uint64_t looked_at = x->s->held.job_id;
    for (int i = 0; i < x->nwanted; i++) {
        if (x->marks && move_holding(x->s->router, x->wanted[i].seen) != 0) {
            TRY(x->nowait ? not_available(x, x->wanted[i].table->id)
                          : move_await_table(x->f, x->s, x->wanted[i].seen));
        }
        uint64_t id = x->wanted[i].seen->changing_job, revision = 0;
        if (id == 0 || id == looked_at || id == x->s->held.job_id) {
            continue;
        }
        looked_at = id;
        const Sherd__V1__JobDesc *job = meta_job_get(x->s->router->meta, id, x->a, &revision);
        if (job == NULL || job->schema->state == SHERD__V1__SCHEMA_STATE__SCHEMA_BUILDING) {
            return x->nowait ? not_available(x, x->wanted[i].table->id)
                             : schema_wait_for_job(x->f, x->s, id);
        }
    }
    return NULL;
}

static struct status *take_wanted(struct locking *x)
{
    struct schema_txn *s = x->s;
    if (x->nwanted > 0) {
        TRY(wait_outside_queue(x));
        TRY(schema_job_make_id(x->f, s));
        TRY(lock_by_queue(x));
    }
    for (int i = 0; s->on_lock != NULL && i < x->nwanted; i++) {
        s->on_lock(s->on_lock_ctx, x->catalog, x->wanted[i].seen, x->wanted[i].mode);
    }
    return fence_marked(x->f, s);
}

void schema_report_locks(struct schema_txn *s, schema_lock_fn fn, void *ctx)
{
    s->on_lock = fn;
    s->on_lock_ctx = ctx;
}

void schema_set_nowait(struct schema_txn *s, bool is_on)
{
    s->never_waits = is_on;
}

struct status *schema_lock_compared(struct fiber *f, struct schema_txn *s,
                                    const Sherd__V1__MetaTxnRequest *change,
                                    const enum table_mode *modes)
{
    SCOPED_ARENA(a);
    struct locking x = locking_begin(f, s, a, change->n_compares);
    x.marks = true;
    x.nowait = s->never_waits;
    for (size_t i = 0; i < change->n_compares; i++) {
        struct slice key = pb_slice(change->compares[i]->key);
        uint64_t revision = change->compares[i]->mod_revision;
        uint32_t id = schema_id_in(key, "table/");
        if (id == 0 || revision == 0) {
            continue;
        }
        if (schema_lock_of(s, id) == NULL && !schema_is_new(s, id) &&
            catalog_mod_revision(x.catalog, key) != revision) {
            return changed_meanwhile();
        }
        TRY(want(&x, id, modes != NULL ? modes[i] : TABLE_ACCESS_EXCLUSIVE));
    }
    return take_wanted(&x);
}

struct status *schema_lock_tables(struct fiber *f, struct schema_txn *s,
                                  const struct plan_dep *tables, int n, bool nowait,
                                  const char *what)
{
    SCOPED_ARENA(a);
    struct locking x = locking_begin(f, s, a, (size_t)n);
    bool excludes_writers = false;
    s->what = what;
    x.nowait = nowait;
    for (int i = 0; i < n; i++) {
        TRY(want(&x, tables[i].id, tables[i].mode));
        excludes_writers |= tables[i].mode >= TABLE_SHARE;
    }
    TRY(take_wanted(&x));
    struct catalog *now = schema_catalog(s);
    arena_on_free(a, release_catalog, now);
    for (int i = 0; i < n; i++) { /* The name may mean another table by now. */
        const Sherd__V1__TableDesc *t = catalog_table_by_id(now, tables[i].id);
        if (t == NULL || (t->version != tables[i].version && schema_lock_of(s, t->id) == NULL)) {
            return changed_meanwhile();
        }
    }
    return excludes_writers && !x.marks ? schema_settle(f, s) : NULL;
}

struct status *schema_await_users(struct fiber *f, struct schema_txn *s, uint32_t table_id)
{
    struct table_users users = {.but = s->txn,
                                .tables = &table_id,
                                .ntables = 1,
                                .only_present = true,
                                .revision = meta_revision(s->router->meta),
                                .timeout_ms = s->lock_timeout_ms};
    return table_users_wait(f, s->router, &users, NULL);
}

void schema_await_users_later(struct schema_txn *s, uint32_t table_id)
{
    s->detached_table = table_id;
}
