/* A node's part in a rescue (metadata/scheduler/survey.c): it tells what it has, and does as it is told. */
#include "metadata/rescue.h"
#include "loops_impl.h"
#include "merge.h"

#include "base/log.h"
#include "base/scoped.h"
#include "metadata/server.h"
#include "participant/piece.h"
#include "replication/repair.h"

#include <inttypes.h>

#define STEP(x) SHERD__V1__RESCUE_STEP__RESCUE_STEP_##x

static struct status *unsettled(uint64_t shard_id)
{
    return status_new(UNAVAILABLE, "the replica of shard %" PRIu64 " is changing", shard_id);
}

struct status *rescue_check(struct fiber *f, const struct replica *r)
{
    struct meta_client *meta = r->server->o.meta;
    TRY(meta_wait_ready(f, meta));
    const struct shard_info *s = shard_map_by_id(meta, r->shard_id);
    bool may_serve = !rescue_is_pending(meta);
    for (size_t i = 0; !may_serve && s != NULL && i < s->replica_count; i++) {
        may_serve = s->replicas[i].replica_id == group_replica_id(r->group);
    }
    return may_serve ? NULL : unsettled(r->shard_id);
}

static struct status *describe(const struct replica *r, struct arena *a, Sherd__V1__Survivor *x)
{
    struct group_replica members[GROUP_REPLICAS_MAX];
    size_t count = group_config(r->group, members, GROUP_REPLICAS_MAX);
    if (count == 0 || count > GROUP_REPLICAS_MAX) {
        return unsettled(r->shard_id);
    }
    sherd__v1__survivor__init(x);
    TRY(merge_own_desc(r, a, &x->shard));
    x->shard->n_replicas = count;
    x->shard->replicas = ARENA_ARRAY(a, Sherd__V1__ReplicaDesc *, count);
    for (size_t i = 0; i < count; i++) {
        x->shard->replicas[i] = meta_replica_desc(a, members[i]);
    }
    x->node_id = r->server->o.node_id;
    x->replica_id = group_replica_id(r->group);
    x->last_term = group_last_term(r->group);
    x->last_index = group_last_index(r->group);
    x->leads = r->part != NULL && !split_is_unfinished(r);
    x->newest_commit = r->state->newest_commit;
    return NULL;
}

struct rescue_call {
    const Sherd__V1__RescueRequest *request;
    struct arena *arena;
    Sherd__V1__RescueReply *reply;
};

/* From here on, this loop does not follow the map, and takes part in no local move. */
static struct status *check_heard(struct shard_server *s, const Sherd__V1__RescueRequest *q)
{
    uint64_t revision = 0;
    meta_catch_up(s->o.meta);
    if (!meta_get(s->o.meta, slice_str(META_KEY_RESCUE), NULL, &revision) ||
        revision != q->revision) {
        return status_new(UNAVAILABLE, "it has not heard of the rescue");
    }
    return NULL;
}

static struct status *survey(struct fiber *f, struct shard_server *s, void *arg)
{
    (void)f;
    const struct rescue_call *call = arg;
    struct arena *a = call->arena;
    Sherd__V1__RescueReply *reply = call->reply;
    TRY(check_heard(s, call->request));
    if (s->forcing > 0 || s->destroying > 0 || !list_is_empty(&s->moves) ||
        !list_is_empty(&s->claims)) {
        return status_new(UNAVAILABLE, "its replicas are changing");
    }
    Sherd__V1__Survivor **before = reply->survivors;
    reply->survivors =
        ARENA_ARRAY(a, Sherd__V1__Survivor *, reply->n_survivors + HASH_COUNT(s->replicas) + 1);
    for (size_t i = 0; i < reply->n_survivors; i++) {
        reply->survivors[i] = before[i];
    }
    for (const struct replica *r = s->replicas; r != NULL; r = r->hh.next) {
        if (r->group == NULL || group_is_replacing(r->group)) {
            return unsettled(r->shard_id);
        }
        if (r->state->epoch != 0 && group_last_index(r->group) != 0 &&
            !group_is_stopped(r->group) && !r->fsm.lacks_state) {
            Sherd__V1__Survivor *x = ARENA_NEW(a, Sherd__V1__Survivor);
            TRY(describe(r, a, x));
            reply->survivors[reply->n_survivors++] = x;
        }
    }
    return NULL;
}

static struct status *force(struct fiber *f, struct replica *r, uint64_t new_id)
{
    struct shard_server *s = r->server;
    uint64_t shard_id = r->shard_id;
    LOGW("shard", "rescue: this node's copy of shard %" PRIu64 " becomes the only one", shard_id);
    TRY(replica_close(f, r, false));
    TRY(fmutex_lock(f, &s->opening)); /* a split that is applied again would open it meanwhile */
    struct status *st = server_replica(s, shard_id) != NULL
                            ? unsettled(shard_id)
                            : group_force(f, s->o.host, shard_id, new_id, slice_make(NULL, 0));
    fmutex_unlock(&s->opening);
    struct status *opened = replica_open(f, s, shard_id, NULL);
    if (st != NULL) {
        status_free(opened);
        return st;
    }
    TRY(opened);
    return split_resume(f, s); /* halves that waited for it have given up when it closed */
}

/* A new shard on this node may take over the rows that the replica gives up. */
static struct status *leave_committed_rows(struct fiber *f, struct replica *r, struct slice from)
{
    if (from.len == 0 || !state_holds(r->state, from)) {
        return NULL;
    }
    if (r->part == NULL) {
        return unsettled(r->shard_id);
    }
    struct part *p = part_ref(r->part);
    struct status *st = undo_from(f, p, from);
    part_unref(p);
    return st;
}

static struct status *adopt(struct fiber *f, struct replica *r, const Sherd__V1__ShardDesc *d)
{
    SCOPED_BUF(entry);
    uint64_t index;
    TRY(leave_committed_rows(f, r, pb_slice(d->range->end)));
    entry_begin(&entry);
    merge_put_range(&entry, d);
    TRY(group_propose_wait(f, r->group, buf_slice(&entry), &index));
    return merge_seal(f, r); /* the keys that it gives up may get another replica here */
}

static struct status *change(struct fiber *f, struct shard_server *s, void *arg)
{
    const Sherd__V1__RescueRequest *q = ((const struct rescue_call *)arg)->request;
    const Sherd__V1__ShardDesc *d = q->shard;
    TRY(check_heard(s, q));
    struct replica *r = server_replica(s, d->shard_id);
    if (r == NULL || r->group == NULL) {
        return unsettled(d->shard_id);
    }
    struct status *st;
    if (q->step == STEP(FORCE) && group_replica_id(r->group) == q->expected) {
        s->forcing++;
        fiber_mask(f);
        st = force(f, r, d->replicas[0]->replica_id);
        fiber_unmask(f);
        s->forcing--;
        cond_broadcast(&s->quiet);
    } else if (q->step == STEP(ADOPT) && r->state->epoch == q->expected) {
        replica_enter(r);
        st = adopt(f, r, d);
        replica_leave(r);
    } else {
        st = unsettled(d->shard_id);
    }
    return st;
}

struct status *rescue_handle(struct fiber *f, struct rpc_context *ctx, const void *request,
                             void **out_reply, void *handler_ctx)
{
    struct shard_server *s = handler_ctx;
    const Sherd__V1__RescueRequest *q = request;
    Sherd__V1__RescueReply *reply = *out_reply = ARENA_NEW(ctx->arena, Sherd__V1__RescueReply);
    sherd__v1__rescue_reply__init(reply);
    struct rescue_call call = {q, ctx->arena, reply};
    if (!s->is_listening || !s->loops->is_started) {
        return status_new(UNAVAILABLE, "it has yet to open all its replicas");
    }
    if (q->step == STEP(SURVEY)) {
        return server_visit_all(f, s->loops, survey, &call);
    }
    const Sherd__V1__ShardDesc *d = q->shard;
    if (d == NULL || d->range == NULL || d->n_replicas == 0) {
        return status_new(INVALID, "a rescue needs the shard's descriptor");
    }
    unsigned home = group_home(s->o.host, d->shard_id);
    return server_visit(f, s->loops, home != GROUP_NO_HOME ? home : 0, change, &call);
}
