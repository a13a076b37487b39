/*
 * Splits. A split is three steps, each of which finds out whether it has been done:
 *
 *  1 intent   one change: allocates the new shard's id and puts job/<id> with its whole descriptor
 *  2 split    SHARD_SPLIT at the left shard's leader
 *  3 map      one change: left part shrinks (epoch + 1), right part appears, the job goes
 *
 * In step 2 the left group logs the split, and each of its nodes creates its replica of the right
 * group from that entry.
 *
 * A crash after 1 or 2 leaves the job; the next leader of this group goes on from it, with the same
 * ids. While the job stands, nothing else changes the left shard's replicas (place.c looks).
 *
 * The right shard gets replica ids 1..n on the left one's voters. The lowest id stands for election
 * first, so id 1 goes where the leader should be: a pre-split spreads its leaders by that, without
 * a transfer.
 *
 * Splits of different shards run side by side: by size here, by load in load.c, into buckets in
 * presplit.c. A load asks for a split ahead of its next key (router/bulk/cut_ahead.h).
 *
 * Two kinds of range are kept whole: that of a reference table, and a bucket of a hash-sharded
 * table that others are co-located with (their rows lie behind its own, so a cut would part them).
 */
#include "sched_index.h"

#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "borders.h"
#include "gather.h"
#include "keys.h"
#include "metadata/lead.h"
#include "place.h"
#include "rules.h"
#include "shared_buckets.h"

#include <inttypes.h>

#define SPLIT_CALL_MS 5000u
#define SPLIT_RETRY_NS                                                                             \
    (UINT64_C(30) * 1000000000u) /* between two questions for the size of one shard */
#define SPLIT_WAIT_MS 2000u      /* for a worker that holds the shard */
#define SPLITS_PER_NODE 2u       /* by size at a time, of the shards that it leads */

/* ---- 1 intent ---- */

struct intent_op {
    struct meta_op op;
    struct slice key;        /* border */
    uint64_t job_id;         /* an existing job, or 0 */
    uint64_t leader_node;    /* that is to lead the right shard first */
    struct arena *arena;     /* the waiting fiber's: of the result */
    Sherd__V1__JobDesc *job; /* result; NULL: the border is there already */
};

/* The shard whose range holds the key. */
static struct status *shard_at(const struct omap *map, struct slice key, struct arena *a,
                               Sherd__V1__ShardDesc **out)
{
    struct buf at = {0};
    void *message = NULL;
    meta_key_shard(&at, key);
    const struct omap_entry *e = omap_floor(map, buf_slice(&at));
    buf_deinit(&at);
    if (e == NULL || !meta_key_has(omap_entry_key(e), META_PREFIX_SHARD)) {
        return status_new(CORRUPT, "the shard map has a gap");
    }
    TRY(pb_unpack(&sherd__v1__shard_desc__descriptor, a, omap_entry_value(e), &message));
    *out = message;
    if ((*out)->range == NULL) {
        return status_new(CORRUPT, "shard %" PRIu64 " has no range", (*out)->shard_id);
    }
    return NULL;
}

static struct status *right_make(struct intent_op *op, const Sherd__V1__ShardDesc *left,
                                 struct arena *a, Sherd__V1__ShardDesc **out)
{
    size_t n = left->n_replicas;
    size_t leader = 0;
    for (size_t i = 0; i < n; i++) {
        if (left->replicas[i]->role != SHERD__V1__REPLICA_ROLE__REPLICA_VOTER) {
            return status_new(CONFLICT, "shard %" PRIu64 " is changing its replicas",
                              left->shard_id);
        }
        leader = left->replicas[i]->node_id == op->leader_node ? i : leader;
    }
    if (n == 0) {
        return status_new(CORRUPT, "shard %" PRIu64 " has no replicas", left->shard_id);
    }
    Sherd__V1__ShardDesc *d = ARENA_NEW(a, Sherd__V1__ShardDesc);
    sherd__v1__shard_desc__init(d);
    d->range = ARENA_NEW(a, Sherd__V1__KeyRange);
    sherd__v1__key_range__init(d->range);
    d->range->start = pb_bytes(arena_copy(a, op->key));
    d->range->end = left->range->end;
    d->epoch = left->epoch + 1;
    d->placement = left->placement;
    d->replicas = ARENA_ARRAY(a, Sherd__V1__ReplicaDesc *, n);
    for (size_t i = 0; i < n; i++) {
        Sherd__V1__ReplicaDesc *r = ARENA_NEW(a, Sherd__V1__ReplicaDesc);
        sherd__v1__replica_desc__init(r);
        r->replica_id = i + 1;
        r->node_id = left->replicas[(leader + i) % n]->node_id;
        r->role = SHERD__V1__REPLICA_ROLE__REPLICA_VOTER;
        d->replicas[i] = r;
    }
    d->n_replicas = n;
    d->next_replica_id = n + 1;
    *out = d;
    return NULL;
}

struct pending {
    struct arena *arena;
    uint64_t shard_id;
    bool found;
};

static bool pending_split(void *ctx, struct omap_entry *e)
{
    struct pending *p = ctx;
    void *message;
    if (!status_consume(
            pb_unpack(&sherd__v1__job_desc__descriptor, p->arena, omap_entry_value(e), &message))) {
        const Sherd__V1__JobDesc *job = message;
        p->found = job->right != NULL &&
                   (job->shard_id == p->shard_id || job->right->shard_id == p->shard_id);
    }
    return !p->found;
}

static struct status *intent_evaluate(struct meta_op *base, struct meta_batch *b)
{
    struct intent_op *op = CONTAINER_OF(base, struct intent_op, op);
    Sherd__V1__ShardDesc *left = NULL;
    Sherd__V1__ShardDesc *right = NULL;
    TRY(shard_at(&b->work, op->key, op->arena, &left));
    if (slice_eq(pb_slice(left->range->start), op->key)) {
        return NULL;
    }
    if (left->range->end.len > 0 && slice_cmp(op->key, pb_slice(left->range->end)) >= 0) {
        return status_new(CORRUPT, "the shard map has a gap");
    }
    /* The group may have done a split that the map does not show yet: where a border falls is known
     * again when that one's job has gone. */
    struct pending pending = {op->arena, left->shard_id, false};
    omap_scan_prefix(&b->work, slice_str(META_PREFIX_JOB), pending_split, &pending);
    if (pending.found) {
        return status_new(CONFLICT, "shard %" PRIu64 " is being split or merged", left->shard_id);
    }
    TRY(right_make(op, left, op->arena, &right));
    const Sherd__V1__JobDesc *asked =
        meta_read(&b->work, meta_key_in(op->arena, META_PREFIX_JOB, op->job_id, 8),
                  &sherd__v1__job_desc__descriptor, op->arena);
    right->is_cut_by_hand = asked != NULL && asked->by_hand;
    right->shard_id = meta_batch_allocate(b, META_ID_SHARD, 1);
    Sherd__V1__JobDesc *job = ARENA_NEW(op->arena, Sherd__V1__JobDesc);
    sherd__v1__job_desc__init(job);
    job->id = op->job_id != 0 ? op->job_id : meta_batch_allocate(b, META_ID_OBJECT, 1);
    job->kind = SHERD__V1__JOB_KIND__JOB_SPLIT;
    job->shard_id = left->shard_id;
    job->split_key = right->range->start;
    job->right = right;
    struct buf key = {0};
    meta_key(&key, META_PREFIX_JOB, job->id, 8);
    meta_batch_put(b, buf_slice(&key), pb_pack_in(job, op->arena));
    buf_deinit(&key);
    op->job = job;
    return NULL;
}

static struct status *split_intend(struct fiber *f, struct meta_sched *m, struct slice key,
                                   uint64_t job_id, uint64_t leader_node, struct arena *a,
                                   Sherd__V1__JobDesc **out)
{
    struct intent_op *op = meta_op_create(sizeof(*op), intent_evaluate);
    op->key = key;
    op->job_id = job_id;
    op->leader_node = leader_node;
    op->arena = a;
    TRY(meta_submit(f, m->server, &op->op));
    *out = op->job;
    mem_free(op);
    return sched_check(f, m);
}

/* ---- 3 map ---- */

struct map_op {
    struct meta_op op;
    const Sherd__V1__JobDesc *job;
};

static struct status *map_step(const Sherd__V1__JobDesc *job, struct meta_batch *b, struct arena *a)
{
    Sherd__V1__ShardDesc *left = NULL;
    struct buf job_key = {0};
    struct buf at = {0};
    struct status *st = NULL;
    meta_key(&job_key, META_PREFIX_JOB, job->id, 8);
    if (meta_batch_get(b, buf_slice(&job_key)) == NULL) { /* done before: the reply was lost */
        goto out;
    }
    TRY_GOTO(shard_at(&b->work, pb_slice(job->split_key), a, &left), out);
    if (!slice_eq(pb_slice(left->range->start), pb_slice(job->split_key))) {
        if (left->shard_id != job->shard_id) {
            st = status_new(CORRUPT, "shard %" PRIu64 " does not hold its split key any more",
                            job->shard_id);
            goto out;
        }
        left->range->end = job->split_key;
        left->epoch++;
        meta_key_shard(&at, pb_slice(left->range->start));
        meta_batch_put(b, buf_slice(&at), pb_pack_in(left, a));
        buf_clear(&at);
        meta_key_shard(&at, pb_slice(job->split_key));
        meta_batch_put(b, buf_slice(&at), pb_pack_in(job->right, a));
    }
    meta_batch_delete(b, buf_slice(&job_key));
out:
    buf_deinit(&job_key);
    buf_deinit(&at);
    return st;
}

static struct status *map_evaluate(struct meta_op *base, struct meta_batch *b)
{
    struct map_op *op = CONTAINER_OF(base, struct map_op, op);
    struct arena *a = arena_create(0);
    struct status *st = map_step(op->job, b, a);
    arena_destroy(a);
    return st;
}

static struct status *split_map(struct fiber *f, struct meta_sched *m,
                                const Sherd__V1__JobDesc *job)
{
    struct map_op *op = meta_op_create(sizeof(*op), map_evaluate);
    op->job = job;
    TRY(meta_submit(f, m->server, &op->op));
    mem_free(op);
    return sched_check(f, m);
}

/* ---- 2 split ---- */

/* The shard says that this split can never be: the border is none of its keys, or it is too small.
 * Only the answer to the very first request proves that: an earlier one may have been done, and a
 * replica that is behind may not know. */
static bool is_refusal(const struct status *st)
{
    return st->code == STATUS_INVALID || st->code == STATUS_UNSUPPORTED ||
           st->code == STATUS_CONSTRAINT;
}

static struct status *split_finish(struct fiber *f, struct meta_sched *m,
                                   const Sherd__V1__JobDesc *job, bool is_first, struct arena *a)
{
    Sherd__V1__ShardDesc *left = sched_shard_desc(m->server, a, job->shard_id);
    if (left == NULL || left->range == NULL) {
        LOGW("scheduler", "shard %" PRIu64 " of a split is gone", job->shard_id);
        return sched_job_drop(f, m, job->id);
    }
    if (slice_eq(pb_slice(left->range->end), pb_slice(job->split_key))) {
        return split_map(f, m, job);
    }
    Sherd__V1__SplitRequest request = SHERD__V1__SPLIT_REQUEST__INIT;
    void *reply;
    request.shard_id = job->shard_id;
    request.split_key = job->split_key;
    request.right_desc = pb_bytes(pb_pack_in(job->right, a));
    request.left_epoch = left->epoch + 1;
    struct status *st =
        sched_call_leader(f, m, left, RPC_SHARD_SPLIT, &request, SPLIT_CALL_MS, a, &reply);
    if (status_is(st, STATUS_ALREADY_EXISTS)) {
        status_free(st);
        st = NULL;
    }
    if (st != NULL) {
        if (is_first && is_refusal(st)) {
            status_free(sched_job_drop(f, m, job->id));
        }
        return status_wrap(st, "shard %" PRIu64, job->shard_id);
    }
    LOGI("scheduler", "shard %" PRIu64 " was split, the new one is %" PRIu64, job->shard_id,
         job->right->shard_id);
    if (is_first) {
        sched_set_leader(m, sched_shard_get(m, job->right->shard_id),
                         job->right->replicas[0]->node_id);
    }
    return split_map(f, m, job);
}

/* The same leader for a gathered shard. Otherwise the voter that comes 1 + skew places after it, or the
 * next one that is up and may lead. */
static uint64_t first_leader(struct meta_sched *m, const struct sched_shard *ss, struct slice key,
                             size_t skew)
{
    if (gather_keeps_half(m, ss, key)) {
        return ss->leader_node;
    }
    const Sherd__V1__ShardDesc *d = ss->desc;
    size_t leader = 0;
    for (size_t i = 0; i < d->n_replicas; i++) {
        leader = d->replicas[i]->node_id == ss->leader_node ? i : leader;
    }
    for (size_t i = 0; i < d->n_replicas; i++) {
        uint64_t node_id = d->replicas[(leader + 1 + skew + i) % d->n_replicas]->node_id;
        if (meta_node_silent_ms(m->server, node_id) < META_HEARD_MS && rule_may_lead(m, d, node_id)) {
            return node_id;
        }
    }
    return ss->leader_node;
}

/* All three steps. */
static struct status *split_steps(struct fiber *f, struct meta_sched *m, struct slice key,
                                  uint64_t job_id, uint64_t leader_node, struct arena *a)
{
    Sherd__V1__JobDesc *job = NULL;
    TRY(split_intend(f, m, key, job_id, leader_node, a, &job));
    return job != NULL ? split_finish(f, m, job, true, a) : NULL;
}

struct status *split_held(struct fiber *f, struct meta_sched *m, struct sched_shard *ss,
                          struct slice key, uint64_t leader_node, struct arena *a)
{
    ASSERT(ss->is_busy);
    bool is_within_table = key.len > sizeof(uint32_t);
    if (is_within_table && borders_are_given(m)) {
        return NULL;
    }
    if (sched_shard_at(m, key) != ss || rescue_stage_of(&m->server->fsm.map) != RESCUE_NONE) {
        return NULL;
    }
    return split_steps(f, m, key, 0, leader_node, a);
}

/* CONFLICT when somebody else keeps the shard in hand. */
static struct status *split_do(struct fiber *f, struct meta_sched *m, struct slice key,
                               uint64_t job_id, size_t skew, struct arena *a)
{
    struct sched_shard *ss;
    uint64_t until = loop_now_ns(m->server->loop) + ms_to_ns(SPLIT_WAIT_MS);
    for (;;) {
        TRY(sched_check(f, m));
        ss = sched_shard_at(m, key);
        if (ss == NULL) {
            return status_new(CORRUPT, "the shard map has a gap");
        }
        if (slice_eq(sched_start_of(ss->desc), key)) {
            return NULL;
        }
        if (!ss->is_busy) {
            break;
        }
        if (loop_now_ns(m->server->loop) >= until) {
            return status_new(CONFLICT, "shard %" PRIu64 " is changing its replicas", ss->shard_id);
        }
        uint64_t outer = fiber_set_deadline(f, until);
        status_consume(cond_wait(f, &m->progress));
        fiber_set_deadline(f, outer);
    }
    ss->is_busy = true;
    struct status *st = split_steps(f, m, key, job_id, first_leader(m, ss, key, skew), a);
    sched_release(m, ss);
    return st;
}

struct status *split_at(struct fiber *f, struct meta_sched *m, struct slice key, size_t skew,
                        struct arena *a)
{
    return split_do(f, m, key, 0, skew, a);
}

/* ---- what is kept whole ---- */

/* sql/codec.h: table id | index id | bucket. */
static void bucket_key(struct buf *out, uint32_t table_id, uint32_t index_id, uint32_t bucket)
{
    buf_clear(out);
    buf_put_u32(out, table_id);
    buf_put_u32(out, index_id);
    buf_put_u16(out, (uint16_t)bucket);
}

struct slice split_border_near(const struct omap *map, struct slice start, struct slice end,
                               struct slice key, struct arena *a)
{
    if (!bucket_is_shared(map, key)) {
        return key;
    }
    uint32_t bucket = get_u16(key.data + 8);
    struct buf b = {0};
    struct slice border = slice_make(NULL, 0);
    for (uint32_t i = 0; i < 2 && border.len == 0; i++) {
        bucket_key(&b, get_u32(key.data), get_u32(key.data + 4), bucket + 1 - i);
        if (slice_cmp(buf_slice(&b), start) > 0 &&
            (end.len == 0 || slice_cmp(buf_slice(&b), end) < 0)) {
            border = arena_copy(a, buf_slice(&b));
        }
    }
    buf_deinit(&b);
    return border;
}

/* ---- jobs ---- */

struct reference_op {
    struct meta_op op;
    const Sherd__V1__JobDesc *job;
    struct slice rows, end; /* where the table's rows begin, and where its keys end */
    struct arena *arena;
};

/* The table's shards get their placement, and the job goes. It has several if it was split before it became a
 * reference table. Those before its rows are empty buckets of an earlier form. */
static struct status *reference_evaluate(struct meta_op *base, struct meta_batch *b)
{
    struct reference_op *op = CONTAINER_OF(base, struct reference_op, op);
    SCOPED_BUF(key);
    for (struct slice at = op->rows; at.len > 0 && slice_cmp(at, op->end) < 0;) {
        Sherd__V1__ShardDesc *d;
        TRY(shard_at(&b->work, at, op->arena, &d));
        at = sched_end_of(d);
        if (d->range->start.len >= 4 && get_u32(d->range->start.data) == op->job->table_id) {
            d->placement = SHERD__V1__PLACEMENT__PLACEMENT_REFERENCE;
            d->epoch++;
            meta_key_shard(&key, sched_start_of(d));
            meta_batch_put(b, buf_slice(&key), pb_pack_in(d, op->arena));
            buf_clear(&key);
        }
    }
    meta_key(&key, META_PREFIX_JOB, op->job->id, 8);
    meta_batch_delete(b, buf_slice(&key));
    return NULL;
}

static struct status *job_reference(struct fiber *f, struct meta_sched *m,
                                    const Sherd__V1__JobDesc *job, struct arena *a)
{
    if (!sched_table_is_reference(m->server, job->table_id)) {
        return sched_job_drop(f, m, job->id);
    }
    struct slice rows = meta_key_in(a, "", (uint64_t)job->table_id << 32U | job->index_id, 8);
    struct slice end = meta_key_in(a, "", job->table_id + 1, 4);
    TRY(split_do(f, m, end, 0, 0, a));
    TRY(split_do(f, m, slice_make(rows.data, 4), 0, 0, a));
    for (struct slice at = rows; at.len > 0 && slice_cmp(at, end) < 0;) {
        const struct sched_shard *ss = sched_shard_at(m, at);
        if (ss == NULL ||
            ss->is_busy) { /* A split or merge that is under way would undo the placement. */
            return status_new(CONFLICT, "a shard of table %" PRIu32 " is being changed",
                              job->table_id);
        }
        at = sched_end_of(ss->desc);
    }
    struct reference_op *op = meta_op_create(sizeof(*op), reference_evaluate);
    op->job = job;
    op->rows = rows;
    op->end = end;
    op->arena = a;
    TRY(meta_submit(f, m->server, &op->op));
    mem_free(op);
    return sched_check(f, m);
}

/* Gives the empty keys a shard of their own, on the nodes with the fewest replicas. */
static struct status *split_ahead(struct fiber *f, struct meta_sched *m, struct slice key,
                                  struct slice end, struct arena *a)
{
    struct sched_shard *ss = sched_shard_at(m, key);
    if (ss == NULL || ss->desc->placement == SHERD__V1__PLACEMENT__PLACEMENT_REFERENCE ||
        bucket_is_shared(&m->server->fsm.map, key)) {
        return NULL;
    }
    TRY(sched_shard_at(m, end) == ss ? split_at(f, m, end, 0, a) : NULL);
    TRY(split_at(f, m, key, 0, a));
    ss = sched_shard_at(m, key);
    if (ss == NULL || !sched_is_free(m, ss)) {
        return NULL;
    }
    ss->is_busy = true;
    struct status *st = spread_scatter(f, m, ss, a);
    sched_release(m, ss);
    return st;
}

/* It is tried once, because the load goes on when the job has gone. */
static struct status *job_ahead(struct fiber *f, struct meta_sched *m,
                                const Sherd__V1__JobDesc *job, struct arena *a)
{
    m->is_presplitting = true; /* or full shards would be moved to even out the counts */
    struct status *st = split_ahead(f, m, pb_slice(job->split_key), pb_slice(job->empty_until), a);
    m->is_presplitting = false;
    struct status *dropping = sched_job_drop(f, m, job->id);
    status_free(st != NULL ? dropping : NULL); /* The next pass meets the job again. */
    return st != NULL ? st : dropping;
}

/* Finishes the split that was begun for the shard. */
static struct status *split_again(struct fiber *f, struct meta_sched *m, struct sched_shard *ss,
                                  struct arena *a)
{
    struct sched_jobs j = sched_jobs_read(m, a);
    for (size_t i = 0; i < j.count; i++) {
        if (j.jobs[i]->kind == SHERD__V1__JOB_KIND__JOB_SPLIT && j.jobs[i]->right != NULL &&
            j.jobs[i]->shard_id == ss->shard_id) {
            return split_finish(f, m, j.jobs[i], false, a);
        }
    }
    return NULL; /* A worker has finished it since the jobs were read. */
}

static struct status *job_split(struct fiber *f, struct meta_sched *m,
                                const Sherd__V1__JobDesc *job, struct arena *a)
{
    if (job->empty_until.len > 0) {
        return job_ahead(f, m, job, a);
    }
    if (job->right == NULL) { /* asked for by hand */
        Sherd__V1__ShardDesc *d = NULL;
        TRY(shard_at(&m->server->fsm.map, pb_slice(job->split_key), a, &d));
        struct slice key = split_border_near(&m->server->fsm.map, sched_start_of(d),
                                             sched_end_of(d), pb_slice(job->split_key), a);
        if (key.len > 0 && d->placement != SHERD__V1__PLACEMENT__PLACEMENT_REFERENCE) {
            TRY(split_do(f, m, key, job->id, 0, a));
        }
        return sched_job_drop(f, m, job->id);
    }
    struct sched_shard *ss = sched_shard_get(m, job->shard_id);
    if (!ss->is_busy) { /* It may wait for a long transaction, which must not hold up other jobs. */
        sched_work(m, ss, SCHED_SPLIT, m->server->options.node_id, split_again);
    }
    return NULL;
}

static struct status *job_run(struct fiber *f, struct meta_sched *m, const Sherd__V1__JobDesc *job,
                              struct arena *a)
{
    switch (job->kind) {
    case SHERD__V1__JOB_KIND__JOB_PRESPLIT:
        return sched_presplit(f, m, job);
    case SHERD__V1__JOB_KIND__JOB_SPLIT:
        return job_split(f, m, job, a);
    case SHERD__V1__JOB_KIND__JOB_REFERENCE:
        return job_reference(f, m, job, a);
    default:
        return NULL; /* other jobs are others' */
    }
}

struct status *sched_run_jobs(struct fiber *f, struct meta_sched *m)
{
    struct arena *a = arena_create(0);
    struct sched_jobs j = sched_jobs_read(m, a);
    struct status *first = NULL;
    /* Splits that were begun come first: others wait for their shards. The decoded jobs are copies.
     */
    for (int begun = 1; begun >= 0; begun--) {
        for (size_t i = 0; i < j.count && !m->is_cancelled; i++) {
            if ((j.jobs[i]->right != NULL) != (begun == 1)) {
                continue;
            }
            struct status *st = job_run(f, m, j.jobs[i], a);
            if (first == NULL) {
                first = st;
            } else {
                status_free(st);
            }
        }
    }
    arena_destroy(a);
    return first;
}

/* ---- by size ---- */

/* While every node holds every shard, a split by size balances no data, and only makes commits dearer. */
static uint64_t size_limit(const struct meta_sched *m, const struct sched_shard *ss)
{
    bool is_late = m->splits_late && ss->is_gathered && !load_is_crowded(m, ss) &&
                   sched_end_of(ss->desc).len != SCHED_BUCKET_KEY_BYTES;
    return (uint64_t)(is_late ? SHARD_MAX_MB_LATE : m->server->options.shard_max_mb) << 20;
}

static struct status *split_large(struct fiber *f, struct meta_sched *m, struct sched_shard *ss,
                                  struct arena *a)
{
    Sherd__V1__SplitPointRequest request = SHERD__V1__SPLIT_POINT_REQUEST__INIT;
    void *message;
    const Sherd__V1__ShardDesc *d = sched_shard_desc(m->server, a, ss->shard_id);
    if (d == NULL) {
        return NULL;
    }
    request.shard_id = d->shard_id;
    TRY(sched_call_leader(f, m, d, RPC_SHARD_SPLIT_POINT, &request, SPLIT_CALL_MS, a, &message));
    const Sherd__V1__SplitPointReply *reply = message;
    if (ss->desc == NULL || reply->bytes <= size_limit(m, ss)) {
        return NULL; /* The report was from before its last split. */
    }
    struct slice key = split_border_near(&m->server->fsm.map, sched_start_of(d), sched_end_of(d),
                                         pb_slice(reply->key), a);
    if (key.len == 0) {
        return buckets_grow(f, m, pb_slice(reply->key));
    }
    return split_held(f, m, ss, key, first_leader(m, ss, key, 0), a);
}

bool sched_try_split(struct meta_sched *m, struct sched_shard *ss)
{
    uint64_t max_bytes = size_limit(m, ss);
    uint64_t now = loop_now_ns(m->server->loop);
    if (max_bytes == 0 || ss->leader_node == 0 || ss->bytes <= max_bytes || borders_are_given(m) ||
        ss->desc->placement == SHERD__V1__PLACEMENT__PLACEMENT_REFERENCE) {
        return true;
    }
    if (ss->split_ns != 0 && now - ss->split_ns <= SPLIT_RETRY_NS) {
        sched_mark(m, ss);
        return true;
    }
    if (sched_node_get(m, ss->leader_node)->workers[SCHED_SPLIT] >= SPLITS_PER_NODE ||
        !sched_is_free(m, ss)) {
        return false;
    }
    ss->split_ns = now;
    sched_work(m, ss, SCHED_SPLIT, ss->leader_node, split_large);
    return true;
}
