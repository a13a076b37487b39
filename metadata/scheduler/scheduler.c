/*
 * The scheduler: runs on the metadata leader only and brings the cluster to what it should be. Two
 * fibers, so that a slow one does not hold up a quick one:
 *
 *   jobs    work asked for (job/ keys), merges, a rescue; woken by a new job
 *   place   replicas, leaders, splits, garbage collection, fences; a pass every scheduler_ms
 *
 * A pass examines only a batch of shards (sched_index.h). What one of them needs is done by a *worker*,
 * a fiber that holds the shard meanwhile. Workers run side by side, within limits for each node. A
 * shard that has to wait for them is kept in a backlog, and the place fiber starts further workers
 * whenever one has ended, also between its passes.
 *
 * Everything that must survive a failover is in the key space: a descriptor that names a learner is
 * the intent to make it a voter, a job that names a right shard is the intent to split. Each step
 * may be repeated: it looks at what is, does one thing, and changes the descriptor by
 * compare-and-set on its epoch. A shard is in the hands of one fiber at a time
 * (sched_shard.is_busy).
 *
 * Life: meta_sched_start() when the leader is ready, meta_sched_cancel() when it is not any more.
 * All fibers hold the server (meta_server.calls) and see the end at their next park; the last one
 * frees.
 */
#include "scheduler.h"

#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "borders.h"
#include "cache/base_map.h"
#include "diverged.h"
#include "gather.h"
#include "keys.h"
#include "locality.h"
#include "place.h"
#include "purge.h"
#include "rule_steps.h"
#include "rules.h"

#include <inttypes.h>

#define SCHEDULER_MS 1000u
#define TELL_AGAIN_MS 60000u
#define ELECTION_PAUSE_MS 20u
#define DISPATCH_MS 5u   /* workers that end within it are replaced together */
#define BLOCKED_MAX 256u /* shards of a backlog that one round tries in vain */

/* ---- the state ---- */

const Sherd__V1__ReplicaDesc *sched_replica_on(const Sherd__V1__ShardDesc *d, uint64_t node_id)
{
    for (size_t i = 0; i < d->n_replicas; i++) {
        if (d->replicas[i]->node_id == node_id) {
            return d->replicas[i];
        }
    }
    return NULL;
}

void sched_view_destroy(struct sched_view *v)
{
    if (v != NULL) {
        arena_destroy(v->arena); /* v lives in it */
    }
}

struct sched_view *sched_view_of_nodes(const struct omap *map)
{
    struct arena *a = arena_create(0);
    struct sched_view *v = ARENA_NEW(a, struct sched_view);
    v->arena = a;
    size_t nodes =
        meta_read_all(map, META_PREFIX_NODE, &sherd__v1__node_desc__descriptor, a, &v->nodes);
    for (size_t i = 0; i < nodes; i++) {
        if (v->nodes[i]->address != NULL) {
            v->nodes[v->node_count++] = v->nodes[i];
        }
    }
    v->common_closeness = locality_common_closeness(v->nodes, v->node_count);
    v->replica_counts = ARENA_ARRAY(a, size_t, v->node_count + 1);
    return v;
}

struct sched_view *sched_view_create(const struct omap *map)
{
    struct sched_view *v = sched_view_of_nodes(map);
    v->shard_count = meta_read_all(map, META_PREFIX_SHARD, &sherd__v1__shard_desc__descriptor,
                                   v->arena, &v->shards);
    for (size_t i = 0; i < v->shard_count; i++) {
        for (size_t k = 0; k < v->shards[i]->n_replicas; k++) {
            v->replica_counts[sched_node_index(v, v->shards[i]->replicas[k]->node_id)]++;
        }
    }
    return v;
}

size_t sched_node_index(const struct sched_view *v, uint64_t node_id)
{
    size_t low = 0, high = v->node_count; /* their keys are in the order of their ids */
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (v->nodes[middle]->address->node_id < node_id) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low < v->node_count && v->nodes[low]->address->node_id == node_id ? low : v->node_count;
}

Sherd__V1__NodeDesc *sched_node(const struct sched_view *v, uint64_t node_id)
{
    size_t i = sched_node_index(v, node_id);
    return i < v->node_count ? v->nodes[i] : NULL;
}

struct job_reading {
    struct arena *a;
    struct sched_jobs all;
};

/* Routers run schema changes. One may list 100,000 tables, so the scheduler gets only its id and kind. */
static bool read_job(void *ctx, struct omap_entry *e)
{
    enum { SCHEMA_FIELD = 30 };
    struct job_reading *x = ctx;
    struct reader r;
    struct slice bytes;
    uint64_t field = 0;
    Sherd__V1__JobDesc *job = NULL;
    reader_init(&r, omap_entry_value(e));
    while (job == NULL && pb_next_bytes(&r, &field, &bytes)) {
        if (field == SCHEMA_FIELD) {
            job = ARENA_NEW(x->a, Sherd__V1__JobDesc);
            sherd__v1__job_desc__init(job);
            job->id = meta_key_id(omap_entry_key(e), META_PREFIX_JOB);
            job->kind = SHERD__V1__JOB_KIND__JOB_SCHEMA;
        }
    }
    if (job != NULL || !status_consume(pb_unpack(&sherd__v1__job_desc__descriptor, x->a,
                                                 omap_entry_value(e), (void **)&job))) {
        x->all.jobs[x->all.count++] = job;
    }
    return true;
}

struct sched_jobs sched_jobs_read(struct meta_sched *m, struct arena *a)
{
    const struct omap *map = &m->server->fsm.map;
    struct job_reading x = {.a = a};
    x.all.jobs = ARENA_ARRAY(a, Sherd__V1__JobDesc *, meta_count(map, META_PREFIX_JOB) + 1);
    omap_scan_prefix(map, slice_str(META_PREFIX_JOB), read_job, &x);
    return x.all;
}

bool sched_is_spoken_for(struct meta_sched *m, uint64_t shard_id)
{
    struct arena *a = arena_create(0);
    struct sched_jobs j = sched_jobs_read(m, a);
    bool found = false;
    for (size_t i = 0; i < j.count && !found; i++) {
        found = j.jobs[i]->right != NULL &&
                (j.jobs[i]->shard_id == shard_id || j.jobs[i]->right->shard_id == shard_id);
    }
    arena_destroy(a);
    return found;
}

struct find_shard {
    struct arena *arena;
    uint64_t shard_id;
    Sherd__V1__ShardDesc *found;
};

static bool find_shard(void *ctx, struct omap_entry *e)
{
    struct find_shard *fs = ctx;
    void *message;
    if (!status_consume(pb_unpack(&sherd__v1__shard_desc__descriptor, fs->arena,
                                  omap_entry_value(e), &message)) &&
        ((Sherd__V1__ShardDesc *)message)->shard_id == fs->shard_id) {
        fs->found = message;
        return false;
    }
    return true;
}

Sherd__V1__ShardDesc *sched_shard_desc(struct meta_server *s, struct arena *a, uint64_t shard_id)
{
    if (s->sched != NULL) {
        sched_index_sync(s->sched);
        const struct omap_entry *e = sched_shard_get(s->sched, shard_id)->entry;
        return e == NULL ? NULL
                         : meta_read(&s->fsm.map, omap_entry_key(e),
                                     &sherd__v1__shard_desc__descriptor, a);
    }
    struct find_shard fs = {a, shard_id, NULL};
    omap_scan_prefix(&s->fsm.map, slice_str(META_PREFIX_SHARD), find_shard, &fs);
    return fs.found;
}

bool sched_may_balance(struct meta_server *s)
{
    return omap_get(&s->fsm.map, slice_str(META_KEY_BALANCE)) == NULL;
}

bool sched_table_is_reference(struct meta_server *s, uint32_t table_id)
{
    SCOPED_ARENA(a);
    const Sherd__V1__TableDesc *t =
        meta_read(&s->fsm.map, meta_key_in(a, META_PREFIX_TABLE, table_id, 4),
                  &sherd__v1__table_desc__descriptor, a);
    return t != NULL && t->sharding == SHERD__V1__SHARDING__SHARDING_REFERENCE;
}

/* ---- calls ---- */

struct status *sched_check(struct fiber *f, struct meta_sched *m)
{
    if (m->is_cancelled) {
        return status_new(CANCELLED, "this node does not lead the metadata group any more");
    }
    return fiber_check(f);
}

struct status *sched_call(struct fiber *f, struct meta_sched *m, uint64_t node_id,
                          enum rpc_method method, const void *request, uint32_t timeout_ms,
                          struct arena *a, void **out_reply)
{
    struct meta_server *s = m->server;
    uint64_t outer = fiber_set_deadline(f, loop_now_ns(s->loop) + ms_to_ns(timeout_ms));
    struct status *st = rpc_call(f, s->options.rpc, node_id, method, request, a, out_reply);
    fiber_set_deadline(f, outer);
    if (m->is_cancelled) {
        status_free(st);
        return sched_check(f, m);
    }
    return st;
}

static struct status *try_replicas(struct fiber *f, struct meta_sched *m,
                                   const Sherd__V1__ShardDesc *d, enum rpc_method method,
                                   const void *request, uint32_t timeout_ms, struct arena *a,
                                   void **out_reply)
{
    uint64_t target = sched_shard_get(m, d->shard_id)->leader_node;
    struct status *st = status_new(UNAVAILABLE, "shard %" PRIu64 " has no replica", d->shard_id);
    size_t next = 0;
    for (size_t tries = 0; tries < d->n_replicas + 3; tries++) {
        if (target == 0) {
            if (next == d->n_replicas) {
                break;
            }
            target = d->replicas[next++]->node_id;
        }
        status_free(st);
        st = sched_call(f, m, target, method, request, timeout_ms, a, out_reply);
        if (st == NULL) {
            sched_set_leader(m, sched_shard_get(m, d->shard_id), target);
            return NULL;
        }
        if (!status_is(st, STATUS_NOT_LEADER) && !status_is(st, STATUS_UNAVAILABLE)) {
            return st;
        }
        uint64_t hint = status_is(st, STATUS_NOT_LEADER) ? rpc_leader_hint(st) : 0;
        target = hint == target ? 0 : hint;
    }
    return st;
}

struct status *sched_call_leader(struct fiber *f, struct meta_sched *m,
                                 const Sherd__V1__ShardDesc *d, enum rpc_method method,
                                 const void *request, uint32_t timeout_ms, struct arena *a,
                                 void **out_reply)
{
    const struct sched_shard *ss = sched_shard_get(m, d->shard_id);
    for (;;) {
        struct status *st = try_replicas(f, m, d, method, request, timeout_ms, a, out_reply);
        /* A shard that has just been split off, or handed over, is about to have a leader. */
        if (!status_is(st, STATUS_NOT_LEADER) ||
            loop_now_ns(m->server->loop) >= ss->believed_until_ns) {
            return st;
        }
        status_free(st);
        TRY(fiber_sleep(f, ms_to_ns(ELECTION_PAUSE_MS)));
    }
}

/* ---- changing a descriptor ---- */

struct status *sched_decide(struct fiber *f, struct meta_sched *m,
                            struct status *(*fn)(struct meta_batch *b, void *ctx), void *ctx)
{
    TRY(sched_check(f, m));
    TRY(meta_decide(f, m->server, fn, ctx));
    return sched_check(f, m);
}

void sched_batch_shard(struct meta_batch *b, const Sherd__V1__ShardDesc *d)
{
    SCOPED_BUF(key);
    SCOPED_BUF(value);
    meta_key_shard(&key, sched_start_of(d));
    pb_pack(d, &value);
    meta_batch_put(b, buf_slice(&key), buf_slice(&value));
}

struct put_shard_op {
    struct meta_op op;
    const Sherd__V1__ShardDesc *desc;
    uint64_t epoch;
    bool done;
};

static struct status *put_shard_evaluate(struct meta_op *base, struct meta_batch *b)
{
    struct put_shard_op *op = CONTAINER_OF(base, struct put_shard_op, op);
    struct arena *a = arena_create(0);
    struct buf key = {0};
    void *message;
    meta_key_shard(&key, slice_make(op->desc->range->start.data, op->desc->range->start.len));
    const struct omap_entry *e = meta_batch_get(b, buf_slice(&key));
    struct status *st = NULL;
    if (e != NULL) {
        st = pb_unpack(&sherd__v1__shard_desc__descriptor, a, omap_entry_value(e), &message);
        if (st == NULL) {
            const Sherd__V1__ShardDesc *now = message;
            op->done = now->shard_id == op->desc->shard_id && now->epoch == op->epoch;
        }
    }
    if (op->done) {
        meta_batch_put(b, buf_slice(&key), pb_pack_in(op->desc, a));
    }
    buf_deinit(&key);
    arena_destroy(a);
    return st;
}

struct status *sched_put_shard(struct fiber *f, struct meta_sched *m, const Sherd__V1__ShardDesc *d,
                               uint64_t epoch, bool *out_done)
{
    struct put_shard_op *op = meta_op_create(sizeof(*op), put_shard_evaluate);
    op->desc = d;
    op->epoch = epoch;
    TRY(meta_submit(f, m->server, &op->op));
    *out_done = op->done;
    mem_free(op);
    return sched_check(f, m);
}

static struct status *job_delete(struct meta_batch *b, void *ctx)
{
    SCOPED_BUF(key);
    meta_key(&key, META_PREFIX_JOB, *(const uint64_t *)ctx, 8);
    meta_batch_delete(b, buf_slice(&key));
    return NULL;
}

struct status *sched_job_drop(struct fiber *f, struct meta_sched *m, uint64_t job_id)
{
    return sched_decide(f, m, job_delete, &job_id);
}

/* ---- the fibers ---- */

static void sched_end(struct meta_sched *m)
{
    struct meta_server *s = m->server;
    if (--m->fibers > 0) {
        return;
    }
    sched_index_deinit(m);
    gather_deinit(m);
    buf_deinit(&m->merge_from);
    rules_destroy(m->rules);
    base_map_destroy(m->bases);
    mem_free(m);
    s->calls--;
    cond_broadcast(&s->calls_cond);
}

static uint64_t pace_ns(const struct meta_sched *m)
{
    uint32_t ms = m->server->options.scheduler_ms;
    return ms_to_ns(ms == 0 ? SCHEDULER_MS : ms);
}

static bool note_if_new(struct sched_told *t, const char *what, const char *message, uint64_t now)
{
    struct sched_warning w = {.what = what, .again_ns = now + ms_to_ns(TELL_AGAIN_MS)};
    HASH_VALUE(message, strlen(message), w.hash);
    for (size_t i = 0; i < SCHED_TOLD_MAX; i++) {
        if (now < t->ring[i].again_ns && t->ring[i].hash == w.hash &&
            strcmp(t->ring[i].what, what) == 0) {
            return false;
        }
    }
    t->ring[t->next++ % SCHED_TOLD_MAX] = w;
    return true;
}

static void tell(struct meta_sched *m, const char *what, struct status *st)
{
    if (st != NULL && !m->is_cancelled) {
        bool is_new = st->code != STATUS_NOT_LEADER && /* An election is no cause for a warning. */
                      note_if_new(&m->told, what, st->message, loop_now_ns(m->server->loop));
        LOG_AT("scheduler", is_new ? LOG_WARN : LOG_DEBUG, "%s: %s", what, st->message);
    }
    status_free(st);
}

/* Until a job is put or the pace is over. */
static void jobs_wait(struct fiber *f, struct meta_sched *m)
{
    uint64_t until = loop_now_ns(m->server->loop) + pace_ns(m);
    while (!m->is_cancelled && m->job_generation == m->server->fsm.job_generation &&
           loop_now_ns(m->server->loop) < until) {
        fiber_set_deadline(f, until);
        status_consume(cond_wait(f, &m->wake));
        fiber_set_deadline(f, 0);
    }
}

static bool is_rescuing(const struct meta_sched *m)
{
    return rescue_stage_of(&m->server->fsm.map) != RESCUE_NONE;
}

static void jobs_run(struct fiber *f, void *arg)
{
    struct meta_sched *m = arg;
    tell(m, "start", meta_serving(f, m->server));
    while (!m->is_cancelled) {
        m->job_generation = m->server->fsm.job_generation;
        struct status *st = is_rescuing(m) ? sched_rescue(f, m) : sched_run_jobs(f, m);
        if (st != NULL) { /* its own changes are no reason to try again at once */
            m->job_generation = m->server->fsm.job_generation;
        }
        tell(m, "jobs", st);
        if (!m->is_cancelled && !is_rescuing(m)) {
            tell(m, "borders", borders_follow(f, m));
            tell(m, "merge", sched_merge(f, m));
        }
        jobs_wait(f, m);
    }
    m->jobs_fiber = NULL;
    sched_end(m);
}

/* ---- workers ---- */

static const struct {
    const char *name;
    bool (*try_start)(struct meta_sched *m, struct sched_shard *ss);
} work_kinds[SCHED_WORK_KINDS] = {
    [SCHED_REPAIR] = {"replicas", sched_try_repair},
    [SCHED_MOVE] = {"moves", sched_try_move},
    [SCHED_TRANSFER] = {"leaders", sched_try_transfer},
    [SCHED_SPLIT] = {"split", sched_try_split},
};

struct sched_worker {
    struct list link; /* meta_sched.running */
    struct fiber *fiber;
    struct meta_sched *sched;
    struct sched_shard *shard;
    struct sched_node_state *node;
    enum sched_work_kind kind;
    struct status *(*fn)(struct fiber *f, struct meta_sched *m, struct sched_shard *ss,
                         struct arena *a);
};

bool sched_is_free(struct meta_sched *m, const struct sched_shard *ss)
{
    return !ss->is_busy && !sched_is_spoken_for(m, ss->shard_id);
}

bool sched_is_placing(const struct meta_sched *m)
{
    return m->is_placing || !list_is_empty(&m->running);
}

void sched_release(struct meta_sched *m, struct sched_shard *ss)
{
    ASSERT(ss->is_busy);
    ss->is_busy = false;
    m->releases++;
    cond_broadcast(&m->progress);
}

static void worker_run(struct fiber *f, void *arg)
{
    struct sched_worker *w = arg;
    struct meta_sched *m = w->sched;
    struct arena *a = arena_create(0);
    struct status *st = w->fn(f, m, w->shard, a);
    arena_destroy(a);
    if (st != NULL) {
        sched_mark(m, w->shard);
        tell(m, work_kinds[w->kind].name, status_wrap(st, "shard %" PRIu64, w->shard->shard_id));
    }
    w->node->workers[w->kind]--;
    m->workers[w->kind]--;
    sched_release(m, w->shard);
    list_unlink(&w->link);
    mem_free(w);
    sched_end(m);
}

void sched_work(struct meta_sched *m, struct sched_shard *ss, enum sched_work_kind kind,
                uint64_t node_id,
                struct status *(*fn)(struct fiber *f, struct meta_sched *m, struct sched_shard *ss,
                                     struct arena *a))
{
    ASSERT(!ss->is_busy && !m->is_cancelled);
    struct sched_worker *w = MEM_NEW(struct sched_worker);
    *w = (struct sched_worker){
        .sched = m, .shard = ss, .node = sched_node_get(m, node_id), .kind = kind, .fn = fn};
    ss->is_busy = true;
    w->node->workers[kind]++;
    m->workers[kind]++;
    m->fibers++;
    list_push_back(&m->running, &w->link);
    w->fiber = fiber_spawn(m->server->loop, FIBER_STACK_SMALL, worker_run, w);
}

static void examine(struct meta_sched *m, struct sched_shard *ss)
{
    for (size_t kind = 0; kind < SCHED_WORK_KINDS; kind++) {
        if (list_is_empty(&ss->backlog_links[kind]) && !work_kinds[kind].try_start(m, ss)) {
            list_push_back(&m->backlogs[kind], &ss->backlog_links[kind]);
        }
    }
}

static void work_off(struct meta_sched *m, size_t kind)
{
    struct list blocked, *link;
    list_head_init(&blocked);
    for (unsigned count = 0;
         count < BLOCKED_MAX && (link = list_pop_front(&m->backlogs[kind])) != NULL;) {
        struct sched_shard *ss = LIST_ITEM(link - kind, struct sched_shard, backlog_links[0]);
        if (ss->desc != NULL && !work_kinds[kind].try_start(m, ss)) {
            list_push_back(&blocked, link);
            count++;
        }
    }
    list_splice_back(&m->backlogs[kind], &blocked);
}

/* Starts the workers for which the limits have room. */
static void dispatch(struct meta_sched *m)
{
    for (size_t kind = 0; kind < SCHED_WORK_KINDS; kind++) {
        work_off(m, kind);
    }
    if (place_has_settled(m) && sched_may_balance(m->server) && !m->is_presplitting) {
        if (list_is_empty(&m->backlogs[SCHED_REPAIR])) {
            sched_even_replicas(m);
        }
        sched_even_leaders(m);
    }
}

static struct status *start_workers(struct fiber *f, struct meta_sched *m)
{
    TRY(sched_each(f, m, examine));
    dispatch(m);
    return NULL;
}

/* ---- the purge fiber ---- */

static void purge_run(struct fiber *f, void *arg)
{
    struct meta_sched *m = arg;
    struct status *st = NULL;
    while (st == NULL && !m->is_cancelled && purge_next(&m->server->fsm.map) != 0) {
        st = purge_database(f, m->server, purge_next(&m->server->fsm.map));
    }
    tell(m, "purge", st);
    m->purge_fiber = NULL;
    sched_end(m);
}

static struct status *start_purge(struct fiber *f, struct meta_sched *m)
{
    (void)f;
    if (m->purge_fiber == NULL && purge_next(&m->server->fsm.map) != 0) {
        m->fibers++;
        m->purge_fiber = fiber_spawn(m->server->loop, FIBER_STACK_SMALL, purge_run, m);
    }
    return NULL;
}

/* ---- the place fiber ---- */

static const struct {
    const char *name;
    struct status *(*run)(struct fiber *f, struct meta_sched *m);
} place_steps[] = {
    {"health", sched_health},
    {"metadata members", sched_members},
    {"leaving nodes", sched_leave},
    {"placement rules", sched_rule_borders},
    {"lead nodes", sched_gather},
    {"pulls", sched_follow},
    {"load", sched_load},
    {"workers", start_workers},
    {"garbage collection", sched_collect},
    {"fences", sched_fence},
    {"upgrade", sched_upgrade},
    {"diverged replicas", sched_diverged_expire},
    {"purge", start_purge},
};

/* Until the next pass is due, it replaces the workers that end. */
static void place_wait(struct fiber *f, struct meta_sched *m)
{
    struct loop *loop = m->server->loop;
    uint64_t until = loop_now_ns(loop) + pace_ns(m), releases = m->releases;
    while (!m->is_cancelled && loop_now_ns(loop) < until) {
        if (m->releases == releases) {
            fiber_set_deadline(f, until);
            status_consume(cond_wait(f, &m->progress));
            fiber_set_deadline(f, 0);
            continue;
        }
        status_consume(fiber_sleep(f, ms_to_ns(DISPATCH_MS)));
        releases = m->releases;
        if (!m->is_cancelled && !is_rescuing(m)) {
            dispatch(m);
        }
    }
}

static void place_run(struct fiber *f, void *arg)
{
    struct meta_sched *m = arg;
    tell(m, "start", meta_serving(f, m->server));
    while (!m->is_cancelled) {
        sched_view_refresh(m);
        tell(m, "reports", sched_begin_pass(f, m));
        for (size_t i = 0; i < sizeof(place_steps) / sizeof(place_steps[0]) && !m->is_cancelled;
             i++) {
            sched_view_refresh(m);
            m->is_placing = !is_rescuing(m);
            if (m->is_placing || place_steps[i].run == sched_health) {
                tell(m, place_steps[i].name, place_steps[i].run(f, m));
            }
            m->is_placing = false;
        }
        place_wait(f, m);
    }
    m->place_fiber = NULL;
    sched_end(m);
}

struct meta_sched *meta_sched_start(struct meta_server *s)
{
    struct meta_sched *m = MEM_NEW(struct meta_sched);
    m->server = s;
    m->fibers = 2;
    cond_init(&m->wake);
    cond_init(&m->progress);
    list_head_init(&m->running);
    for (size_t kind = 0; kind < SCHED_WORK_KINDS; kind++) {
        list_head_init(&m->backlogs[kind]);
    }
    sched_index_init(m);
    gather_init(m);
    s->calls++;
    m->jobs_fiber = fiber_spawn(s->loop, FIBER_STACK_SMALL, jobs_run, m);
    m->place_fiber = fiber_spawn(s->loop, FIBER_STACK_SMALL, place_run, m);
    return m;
}

void meta_sched_wake(struct meta_sched *m)
{
    sched_index_sync(m);
    if (m->job_generation != m->server->fsm.job_generation) {
        cond_signal(&m->wake);
    }
}

void meta_sched_cancel(struct meta_sched *m)
{
    m->is_cancelled = true;
    if (m->jobs_fiber != NULL) {
        fiber_cancel(m->jobs_fiber);
    }
    if (m->place_fiber != NULL) {
        fiber_cancel(m->place_fiber);
    }
    if (m->purge_fiber != NULL) {
        fiber_cancel(m->purge_fiber);
    }
    LIST_FOREACH(it, &m->running)
    {
        fiber_cancel(LIST_ITEM(it, struct sched_worker, link)->fiber);
    }
}
