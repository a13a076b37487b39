/*
 * The RPC handlers of replicas and ranges, for the metadata leader's scheduler and for schema
 * changes: CreateReplica, ChangeReplica, Split, Fence, Gc, Vacuum, Wipe, SetBases, SplitPoint. All of
 * them may come twice.
 */
#include "api/timestamps.h"
#include "base/buggify.h"
#include "base/log.h"
#include "base/scoped.h"
#include "branch/base_records.h"
#include "drain.h"
#include "loops_impl.h"
#include "merge.h"
#include "metadata/cluster_time.h"
#include "metadata/site.h"
#include "observe.h"
#include "participant/fences.h"
#include "participant/kept.h"
#include "read/leases.h"
#include "replication/transfer.h"
#include "storage/gc.h"
#include "storage/pins.h"
#include "storage/vacuum.h"

#define FORGET_PORTION 1000u /* outcomes an entry */
#define OUTCOME_TTL_S 600

static Sherd__V1__Empty empty = SHERD__V1__EMPTY__INIT;

/* The replica, led here and serving; entered and referenced. */
static struct status *led(struct fiber *f, struct shard_server *s, uint64_t shard_id,
                          struct replica **out_r, struct part **out_p)
{
    struct replica *r = server_replica(s, shard_id);
    if (r == NULL || r->group == NULL || s->is_stopping || merge_has_ended(r)) {
        return rpc_not_leader(0);
    }
    if (r->part == NULL) {
        return replica_not_leader(r);
    }
    struct part *p = part_ref(r->part);
    replica_enter(r);
    struct status *st = part_enter(f, p);
    if (st != NULL) {
        part_unref(p);
        replica_leave(r);
        return st;
    }
    *out_r = r;
    *out_p = p;
    return NULL;
}

static struct status *done(struct replica *r, struct part *p, struct status *st)
{
    part_unref(p);
    replica_leave(r);
    return st;
}

static struct status *on_create(struct fiber *f, struct rpc_context *ctx, const void *request,
                                void **out_reply, void *handler_ctx)
{
    struct shard_server *s = handler_ctx;
    const Sherd__V1__CreateReplicaRequest *q = request;
    (void)ctx;
    *out_reply = &empty;
    if (q->shard_id < 2) {
        return status_new(INVALID, "shard id %llu", (unsigned long long)q->shard_id);
    }
    if (server_replica(s, q->shard_id) != NULL) {
        return status_new(ALREADY_EXISTS, "shard %llu has a replica here",
                          (unsigned long long)q->shard_id);
    }
    Sherd__V1__ShardDesc *d =
        sherd__v1__shard_desc__unpack(NULL, q->shard_desc.len, q->shard_desc.data);
    if (d == NULL || d->shard_id != q->shard_id) {
        if (d != NULL) {
            sherd__v1__shard_desc__free_unpacked(d, NULL);
        }
        return status_new(INVALID, "damaged descriptor of shard %llu",
                          (unsigned long long)q->shard_id);
    }
    struct new_replica x = {.shard_id = q->shard_id,
                            .replica_id = q->replica_id,
                            .epoch = d->epoch,
                            .founded = q->bootstrap ? d : NULL};
    if (d->range != NULL) {
        x.start = slice_make(d->range->start.data, d->range->start.len);
        x.end = slice_make(d->range->end.data, d->range->end.len);
    }
    struct status *st = server_create_replica(f, s, &x);
    sherd__v1__shard_desc__free_unpacked(d, NULL);
    return st;
}

static struct status *replica_transfer(struct fiber *f, struct replica *r, uint64_t replica_id)
{
    if (r->part == NULL || replica_id == group_replica_id(r->group)) {
        return group_transfer(f, r->group, replica_id);
    }
    struct part *p = part_ref(r->part);
    struct status *st = kept_begin_hand_over(f, p);
    if (st == NULL) {
        /* M2: a late election would find the record deleted. */
        st = p->kept.has_record ? group_transfer_or_resign(f, r->group, replica_id)
                                : group_transfer(f, r->group, replica_id);
        kept_end_hand_over(f, p);
    }
    part_unref(p);
    return st;
}

struct status *replica_hand_over(struct fiber *f, struct replica *r, uint64_t replica_id)
{
    if (r->part == NULL) {
        return group_transfer(f, r->group, replica_id);
    }
    struct part *p = part_ref(r->part);
    struct status *st = part_spare(f, p, slice_make(NULL, 0), SHARD_SPARE_MS);
    part_unref(p);
    return st != NULL ? st : replica_transfer(f, r, replica_id);
}

/* A leader that removed itself would leave the shard without one for an election timeout. It hands over
 * instead, and the caller asks its successor. */
static struct status *remove_replica(struct fiber *f, struct replica *r, uint64_t replica_id)
{
    if (replica_id != group_replica_id(r->group)) {
        return group_remove(f, r->group, replica_id);
    }
    TRY(replica_hand_over(f, r, 0));
    return replica_not_leader(r);
}

static struct status *on_change(struct fiber *f, struct rpc_context *ctx, const void *request,
                                void **out_reply, void *handler_ctx)
{
    struct shard_server *s = handler_ctx;
    const Sherd__V1__ChangeReplicaRequest *q = request;
    (void)ctx;
    *out_reply = &empty;
    struct replica *r = server_replica(s, q->shard_id);
    if (q->action == 5) {
        if (r == NULL || r->group == NULL || group_replica_id(r->group) != q->replica_id) {
            return NULL; /* not here any more */
        }
        return replica_close(f, r, true);
    }
    if (r == NULL || r->group == NULL) {
        return rpc_not_leader(0);
    }
    replica_enter(r);
    struct status *st;
    switch (q->action) {
    case 1:
        st = group_add_learner(f, r->group, q->replica_id, q->node_id);
        break;
    case 2:
        /* The wait for the learner would block the transfer of a shard that nobody serves. */
        st = drain_is_due(r) ? rpc_not_leader(0) : group_promote(f, r->group, q->replica_id);
        break;
    case 3:
        st = remove_replica(f, r, q->replica_id);
        break;
    case 4:
        st = replica_hand_over(f, r, q->replica_id);
        break;
    default:
        st = status_new(INVALID, "unknown change %u of a replica", q->action);
        break;
    }
    replica_leave(r);
    return st;
}

static struct status *on_split(struct fiber *f, struct rpc_context *ctx, const void *request,
                               void **out_reply, void *handler_ctx)
{
    const Sherd__V1__SplitRequest *q = request;
    struct replica *r;
    struct part *p;
    (void)ctx;
    *out_reply = &empty;
    TRY(led(f, handler_ctx, q->shard_id, &r, &p));
    struct slice key = slice_make(q->split_key.data, q->split_key.len);
    struct status *st = split_prepare(f, r, p, key);
    return done(r, p, st != NULL ? st : split_run(f, r, q));
}

/* Has what the fence shuts out: a workspace that is past its checks, so that an entry of it may
 * still come. */
static bool is_shut_out(const struct work *w, const Sherd__V1__FenceRequest *q)
{
    if (w->state == WORK_OPEN) {
        return false; /* asks again before it proposes */
    }
    if (q->table_id == 0) {
        return w->id.incarnation == q->version;
    }
    if (q->table_id == SITE_FLAG_ID) {
        return !bug_on(BUG_STANDBY_DEMOTE_EARLY) && fences_site_refuses(w->part, w);
    }
    for (size_t i = 0; i < w->table_count; i++) {
        if (w->tables[i].table_id == q->table_id && w->tables[i].version < q->version) {
            return true;
        }
    }
    return w->table_count == 0; /* from an earlier term: what it used is not known */
}

/* Until nothing that the fence shuts out is in flight or prepared. */
static struct status *decide_older(struct fiber *f, struct part *p,
                                   const Sherd__V1__FenceRequest *q)
{
    for (;;) {
        struct work *older = NULL;
        LIST_FOREACH(it, &p->works)
        {
            struct work *w = LIST_ITEM(it, struct work, link);
            if (older == NULL && is_shut_out(w, q)) {
                older = w;
            }
        }
        if (older == NULL) {
            return NULL;
        }
        if (older->state == WORK_PREPARED) {
            p->env->orphan(p->env->ctx, older);
        }
        decisions_flush(p);
        work_ref(older);
        struct status *st = cond_wait(f, &older->owner.changed);
        work_unref(older);
        TRY(st);
        if (p->is_dead) {
            return p->env->not_leader(p->env->ctx);
        }
    }
}

/* F5: the fence is in every shard and nothing of this incarnation is prepared anywhere, so no
 * recoverer will ask for these outcomes again. Whoever else does hears "unknown": the 'L' mark. */
static struct status *forget_incarnation(struct fiber *f, struct part *p, uint64_t incarnation)
{
    if (!state_is_fenced(p->state, incarnation)) {
        return status_new(INVALID, "router incarnation %llu is not fenced here",
                          (unsigned long long)incarnation);
    }
    struct buf key = {0}, entry = {0}, all = {0};
    struct status *st = NULL;
    buf_put_u64(&all, UINT64_MAX);
    for (bool is_more = true; is_more && st == NULL;) {
        size_t count = 0;
        struct outcome *o, *next;
        entry_begin(&entry);
        state_key_u64(&key, p->env->shard_id, 'L', incarnation);
        entry_put(&entry, buf_slice(&key), buf_slice(&all));
        HASH_ITER(hh, p->state->outcomes, o, next)
        {
            if (o->id.incarnation == incarnation && o->slot < 0 && count < FORGET_PORTION) {
                state_key_txn(&key, p->env->shard_id, 'C', o->id);
                entry_delete(&entry, buf_slice(&key));
                count++;
            }
        }
        is_more = count == FORGET_PORTION;
        if (count != 0) {
            st = part_propose(f, p, buf_slice(&entry));
        }
    }
    buf_deinit(&key);
    buf_deinit(&entry);
    buf_deinit(&all);
    return st;
}

/* Section 9: from the proposal on older requests are refused (the leader's memory sees to that),
 * older PREPARED records are decided; then the fence is confirmed. Table 0: a router's incarnation
 * (F5). */
/* What the transaction that fences has used of the table counts as used at the new version. */
static void take_along(struct part *p, const Sherd__V1__FenceRequest *q)
{
    struct work *own = q->txn != NULL ? part_find_by_id(p, txn_id_from(q->txn)) : NULL;
    for (size_t i = 0; own != NULL && i < own->table_count; i++) {
        if (own->tables[i].table_id == q->table_id && own->tables[i].version < q->version) {
            own->tables[i].version = q->version;
        }
    }
}

/* W5: an open workspace with an older version will not be prepared (P2). Its locks go at once: the
 * schema change may need them, while their owner waits for the schema change. Nor will one of a
 * fenced router, which may never answer again. That one goes even if it has only read, or a split
 * or a move might wait for it. */
static void drop_doomed(struct part *p, const Sherd__V1__FenceRequest *q)
{
    LIST_FOREACH_SAFE(it, next, &p->works)
    {
        struct work *w = LIST_ITEM(it, struct work, link);
        bool is_doomed = q->table_id == 0 && w->id.incarnation == q->version;
        bool is_in_the_way = is_doomed || w->owner.hold_count > 0 || w->pieces != NULL;
        is_doomed |= q->table_id == SITE_FLAG_ID && fences_site_refuses(p, w);
        for (size_t i = 0; i < w->table_count; i++) {
            is_doomed |= q->table_id != 0 && w->tables[i].table_id == q->table_id &&
                         w->tables[i].version < q->version;
        }
        if (is_doomed && w->state == WORK_OPEN && is_in_the_way) {
            part_finish(p, w);
        }
    }
}

/* The caller's map may be from before a split. */
static struct status *check_range(const struct part *p, const Sherd__V1__KeyRange *range)
{
    struct slice start = buf_slice(&p->state->start), end = buf_slice(&p->state->end);
    bool is_in =
        slice_cmp(start, slice_make(range->start.data, range->start.len)) <= 0 &&
        (end.len == 0 ||
         (range->end.len != 0 && slice_cmp(slice_make(range->end.data, range->end.len), end) <= 0));
    return is_in ? NULL
                 : status_new(MOVED, "shard %llu does not have all of the range",
                              (unsigned long long)p->env->shard_id);
}

/* The request for one of the router incarnations that it names. */
static Sherd__V1__FenceRequest fence_of_router(const Sherd__V1__FenceRequest *q, size_t i)
{
    Sherd__V1__FenceRequest one = *q;
    one.version = i == 0 ? q->version : q->more_incarnations[i - 1];
    return one;
}

static struct status *log_router_fences(struct fiber *f, struct part *p,
                                        const Sherd__V1__FenceRequest *q)
{
    SCOPED_BUF(entry);
    entry_begin(&entry);
    for (size_t i = 0; i <= q->n_more_incarnations; i++) {
        Sherd__V1__FenceRequest one = fence_of_router(q, i);
        state_put_routers(&entry, p->env->shard_id, one.version, one.version);
        drop_doomed(p, &one);
    }
    return part_propose(f, p, buf_slice(&entry));
}

static struct status *fence_routers(struct fiber *f, struct part *p,
                                    const Sherd__V1__FenceRequest *q)
{
    if (!q->forget) {
        TRY(log_router_fences(f, p, q));
    }
    for (size_t i = 0; i <= q->n_more_incarnations; i++) {
        Sherd__V1__FenceRequest one = fence_of_router(q, i);
        TRY(q->forget ? forget_incarnation(f, p, one.version) : decide_older(f, p, &one));
    }
    return NULL;
}

/* The request for one of the tables that it names. */
static Sherd__V1__FenceRequest fence_of_table(const Sherd__V1__FenceRequest *q, size_t i)
{
    Sherd__V1__FenceRequest one = *q;
    uint32_t id = i == 0 ? q->table_id : q->more_tables[i - 1];
    one.table_id = q->only_writes ? state_writes_of(id) : id;
    one.version = i == 0 ? q->version : q->more_versions[i - 1];
    return one;
}

static struct status *fence_tables(struct fiber *f, struct replica *r, struct part *p,
                                   const Sherd__V1__FenceRequest *q)
{
    SCOPED_BUF(key);
    SCOPED_BUF(entry);
    if (q->n_more_versions != q->n_more_tables) {
        return status_new(INVALID, "a fence needs a version for each table");
    }
    if (q->range != NULL) {
        TRY(check_range(p, q->range)); /* a split from here on takes the fence along */
    }
    entry_begin(&entry);
    for (size_t i = 0; i <= q->n_more_tables; i++) {
        Sherd__V1__FenceRequest one = fence_of_table(q, i);
        uint8_t value[8];
        /* A late request must not lower the stored fence. */
        set_u64(value, state_fence_put(p->state, one.table_id, one.version));
        state_key_u32(&key, p->env->shard_id, 'F', one.table_id);
        entry_put(&entry, buf_slice(&key), slice_make(value, sizeof(value)));
        take_along(p, &one);
        drop_doomed(p, &one);
    }
    TRY(part_propose(f, p, buf_slice(&entry)));
    for (size_t i = 0; i <= q->n_more_tables; i++) {
        Sherd__V1__FenceRequest one = fence_of_table(q, i);
        TRY(decide_older(f, p, &one));
        TRY(q->only_writes ? NULL : leases_revoke(f, r, one.table_id)); /* E4 */
    }
    return NULL;
}

/* Old outcomes go in the same entry, so that a shard which is rarely written loads few at a start. */
static struct status *raise_watermark(struct fiber *f, const struct shard_server *s, struct part *p,
                                      uint64_t watermark)
{
    SCOPED_BUF(key);
    SCOPED_BUF(entry);
    if (watermark > p->high) {
        /* Reads at H would be below it. */
        part_raise_high(p, watermark);
        rtc_raise_floor(&p->rtc, watermark);
    }
    if (watermark <= p->state->watermark) {
        return NULL;
    }
    uint8_t value[8];
    set_u64(value, watermark);
    state_key(&key, p->env->shard_id, 'W');
    entry_begin(&entry);
    entry_put(&entry, buf_slice(&key), slice_make(value, sizeof(value)));
    int64_t ttl_s = s->o.outcome_ttl_s != 0 ? s->o.outcome_ttl_s : OUTCOME_TTL_S;
    uint64_t old = meta_aged(s->o.meta, (uint64_t)ttl_s * 1000);
    if (old > 0) {
        state_retire_outcomes(p->state, old < watermark ? old : watermark, &entry);
    }
    return part_propose(f, p, buf_slice(&entry));
}

static struct status *on_fence(struct fiber *f, struct rpc_context *ctx, const void *request,
                               void **out_reply, void *handler_ctx)
{
    const Sherd__V1__FenceRequest *q = request;
    struct replica *r;
    struct part *p;
    (void)ctx;
    *out_reply = &empty;
    TRY(led(f, handler_ctx, q->shard_id, &r, &p));
    struct status *st = raise_watermark(f, r->server, p, q->watermark);
    if (st == NULL && q->watermark != 0) {
        st = part_enter(f, p); /* A split may have begun. */
    }
    if (st == NULL) {
        st = q->table_id == 0 ? fence_routers(f, p, q) : fence_tables(f, r, p, q);
    }
    if (st == NULL && q->table_id == SITE_FENCE_ID) {
        st = fences_reclaim(f, p); /* The primary may use the ids of tables that were dropped here. */
    }
    fences_show(p);
    if (st == NULL && fences_are_many(p)) {
        gc_start_fences(r);
    }
    return done(r, p, st);
}

static struct status *on_gc(struct fiber *f, struct rpc_context *ctx, const void *request,
                            void **out_reply, void *handler_ctx)
{
    const Sherd__V1__GcRequest *q = request;
    struct replica *r;
    struct part *p;
    (void)ctx;
    *out_reply = &empty;
    observe_call(f, RPC_SHARD_GC);
    TRY(pins_check(q->pins, q->n_pins));
    TRY(led(f, handler_ctx, q->shard_id, &r, &p));
    struct status *st = raise_watermark(f, r->server, p, q->watermark);
    if (st == NULL) {
        st = gc_start(r, q);
        gc_start_fences(r);
    }
    return done(r, p, st);
}

static struct status *vacuum(struct fiber *f, struct replica *r, struct part *p,
                             const Sherd__V1__VacuumRequest *q, Sherd__V1__VacuumReply *reply)
{
    bool has_history = false;
    if (q->range == NULL) {
        return status_new(INVALID, "a vacuum needs a range");
    }
    TRY(pins_check(q->pins, q->n_pins));
    TRY(check_range(p, q->range));
    TRY(vacuum_has_history(p, q->range, &has_history));
    if (has_history) {
        TRY(raise_watermark(f, r->server, p, q->watermark));
    }
    return vacuum_run(f, r, p, q, has_history, reply);
}

static struct status *on_vacuum(struct fiber *f, struct rpc_context *ctx, const void *request,
                                void **out_reply, void *handler_ctx)
{
    const Sherd__V1__VacuumRequest *q = request;
    struct replica *r;
    struct part *p;
    Sherd__V1__VacuumReply *reply = *out_reply = ARENA_NEW(ctx->arena, Sherd__V1__VacuumReply);
    sherd__v1__vacuum_reply__init(reply);
    observe_call(f, RPC_SHARD_VACUUM);
    TRY(led(f, handler_ctx, q->shard_id, &r, &p));
    return done(r, p, vacuum(f, r, p, q, reply));
}

static struct status *on_wipe(struct fiber *f, struct rpc_context *ctx, const void *request,
                              void **out_reply, void *handler_ctx)
{
    const Sherd__V1__WipeRequest *q = request;
    struct replica *r;
    struct part *p;
    *out_reply = &empty;
    struct key_span *ranges = ARENA_ARRAY(ctx->arena, struct key_span, q->n_ranges);
    for (size_t i = 0; i < q->n_ranges; i++) {
        ranges[i].start = pb_slice(q->ranges[i]->start);
        ranges[i].end = pb_slice(q->ranges[i]->end);
    }
    TRY(led(f, handler_ctx, q->shard_id, &r, &p));
    struct status *st = raise_watermark(f, r->server, p, q->watermark);
    return done(r, p, st != NULL ? st : gc_wipe(f, p, ranges, q->n_ranges, q->site_run));
}

static struct status *on_set_bases(struct fiber *f, struct rpc_context *ctx, const void *request,
                                   void **out_reply, void *handler_ctx)
{
    const Sherd__V1__SetBasesRequest *q = request;
    struct replica *r;
    struct part *p;
    (void)ctx;
    *out_reply = &empty;
    observe_call(f, RPC_SHARD_SET_BASES);
    TRY(led(f, handler_ctx, q->shard_id, &r, &p));
    return done(r, p, bases_set(f, p, q));
}

static struct status *on_split_point(struct fiber *f, struct rpc_context *ctx, const void *request,
                                     void **out_reply, void *handler_ctx)
{
    const Sherd__V1__SplitPointRequest *q = request;
    struct replica *r;
    struct part *p;
    Sherd__V1__SplitPointReply *reply = arena_alloc(ctx->arena, sizeof(*reply));
    sherd__v1__split_point_reply__init(reply);
    *out_reply = reply;
    TRY(led(f, handler_ctx, q->shard_id, &r, &p));
    if (q->ahead != NULL) {
        return done(r, p, split_look_ahead(p, q->ahead, reply));
    }
    if (q->by_load) {
        return done(r, p, shard_load_split_point(r, ctx->arena, reply));
    }
    return done(r, p, split_point(r, ctx->arena, reply));
}

void admin_register(struct shard_server *s)
{
    struct rpc_node *n = s->o.rpc;
    rpc_register(n, RPC_SHARD_CREATE_REPLICA, on_create, s, false);
    rpc_register(n, RPC_SHARD_CHANGE_REPLICA, on_change, s, false);
    rpc_register(n, RPC_SHARD_SPLIT, on_split, s, false);
    rpc_register(n, RPC_SHARD_MERGE, merge_handle, s, false);
    rpc_register(n, RPC_SHARD_RESCUE, rescue_handle, s, false);
    rpc_register(n, RPC_SHARD_FENCE, on_fence, s, false);
    rpc_register(n, RPC_SHARD_GC, on_gc, s, false);
    rpc_register(n, RPC_SHARD_VACUUM, on_vacuum, s, false);
    rpc_register(n, RPC_SHARD_WIPE, on_wipe, s, false);
    rpc_register(n, RPC_SHARD_SET_BASES, on_set_bases, s, false);
    rpc_register(n, RPC_SHARD_SPLIT_POINT, on_split_point, s, false);
}
