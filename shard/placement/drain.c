/* See drain.h. Each shard has its own fiber, so one that waits for a transaction delays no other. */
#include "drain.h"

#include "base/log.h"
#include "base/scoped.h"
#include "participant/kept.h"

enum {
    /* The node does not wait for later attempts, because all other voters may be stopping too. */
    AWAITED_ATTEMPTS = 2,
    ATTEMPT_PAUSE_MS = 50, /* before each of the later ones */
};

/* ---- transactions that cannot be replayed ---- */

/* Asks the router whether the client is at work, as a request does that waits for a writer (Q4). */
static bool is_at_work(struct fiber *f, struct shard_server *s, const struct work *w)
{
    SCOPED_ARENA(a);
    Sherd__V1__TxnId id = SHERD__V1__TXN_ID__INIT;
    Sherd__V1__CoordinatorQuery q = SHERD__V1__COORDINATOR_QUERY__INIT;
    Sherd__V1__OutcomeReply *reply = NULL;
    id.incarnation = w->id.incarnation;
    id.counter = w->owner.id.counter; /* For a keeper, this is the present run. */
    q.txn = &id;
    q.awaited = SHERD__V1__AWAITED__AWAITED_WRITE;
    q.awaited_ms = SHARD_SPARE_END_MS;
    if (w->coordinator_node == 0 ||
        status_consume(rpc_call(f, s->o.rpc, w->coordinator_node, RPC_COORDINATOR_OUTCOME, &q, a,
                                (void **)&reply))) {
        return false; /* Nobody waits for a router that does not answer. */
    }
    return reply->keep_ms != 0 || reply->answer == SHERD__V1__ANSWER__ANSWER_COMMITTED;
}

/* Appends the workspaces that a transfer waits for, each with a reference. */
static void collect_irreplaceable(struct list *works, struct buf *out)
{
    LIST_FOREACH(it, works)
    {
        struct work *w = LIST_ITEM(it, struct work, link);
        if (part_is_irreplaceable(w)) {
            work_ref(w);
            buf_put(out, (const void *)&w, sizeof(struct work *));
        }
    }
}

static bool is_any_at_work(struct fiber *f, struct shard_server *s, struct part *p)
{
    SCOPED_BUF(list);
    collect_irreplaceable(&p->works, &list);
    collect_irreplaceable(&p->kept.keepers, &list);
    struct work **works = (struct work **)(void *)list.data;
    uint64_t outer = fiber_set_deadline(f, loop_clock_ns(s->loop) + ms_to_ns(SHARD_CALL_MS));
    bool is_any = false;
    for (size_t i = 0; i < list.len / sizeof(struct work *); i++) {
        is_any = is_any || is_at_work(f, s, works[i]) || works[i]->state == WORK_GONE;
        work_unref(works[i]);
    }
    fiber_set_deadline(f, outer);
    return is_any;
}

/* CONFLICT: some are left, and the node waits no longer for them. */
static struct status *await_transactions(struct fiber *f, struct shard_server *s, struct part *p)
{
    for (;;) {
        uint64_t now = loop_clock_ns(s->loop);
        uint64_t left_ms = s->drain.until_ns > now ? (s->drain.until_ns - now) / ms_to_ns(1) : 0;
        bool is_last = left_ms <= SHARD_SPARE_END_MS;
        p->keeps_out_from_ns = 0; /* New ones may be delayed, even if that has not helped before. */
        struct status *st =
            part_spare(f, p, slice_make(NULL, 0), is_last ? left_ms : SHARD_SPARE_END_MS);
        if (!status_is(st, STATUS_CONFLICT) || is_last || !is_any_at_work(f, s, p)) {
            return st;
        }
        status_free(st);
    }
}

/* Returns with the lane locked. Another such transaction may begin during the wait for the lane. */
static struct status *await_lane(struct fiber *f, struct shard_server *s, struct part *p,
                                 struct fmutex *lane)
{
    for (;;) {
        struct status *st = await_transactions(f, s, p);
        if (status_is(st, STATUS_CONFLICT)) {
            LOGW("shard", "the node stops, although %s", st->message);
            status_free(st);
            return fmutex_lock(f, lane);
        }
        TRY(st);
        TRY(fmutex_lock(f, lane));
        if (part_find_irreplaceable(p, slice_make(NULL, 0)) == NULL) {
            return NULL;
        }
        fmutex_unlock(lane);
    }
}

/* ---- transfers ---- */

/* Ends the term that the replica was serving when the drain began. */
static struct status *end_service(struct fiber *f, struct replica *r, struct part *p)
{
    struct fmutex *lane = &r->server->drain.lanes[r->shard_id % SHARD_DRAIN_LANES];
    TRY(await_lane(f, r->server, p, lane));
    struct status *st = kept_begin_hand_over(f, p);
    if (st == NULL) {
        st = group_transfer(f, r->group, 0);
    }
    replica_end_part(r); /* Going on after a failure would require the deletion of the record. */
    fmutex_unlock(lane);
    return st;
}

static size_t other_voters(const struct group *g, uint64_t out[GROUP_REPLICAS_MAX])
{
    struct group_replica members[GROUP_REPLICAS_MAX];
    size_t member_count = group_config(g, members, GROUP_REPLICAS_MAX), count = 0;
    for (size_t i = 0; i < member_count && i < GROUP_REPLICAS_MAX; i++) {
        if (members[i].is_voter && members[i].replica_id != group_replica_id(g)) {
            out[count++] = members[i].replica_id;
        }
    }
    return count;
}

/* Later attempts try the voters in turn, because the most advanced one may be stopping too. */
static struct status *pass_on(struct fiber *f, struct replica *r)
{
    if (r->drain_attempts < AWAITED_ATTEMPTS) {
        return group_transfer(f, r->group, 0);
    }
    TRY(fiber_sleep(f, ms_to_ns(ATTEMPT_PAUSE_MS)));
    uint64_t voters[GROUP_REPLICAS_MAX];
    size_t count = other_voters(r->group, voters);
    return group_transfer(f, r->group, count != 0 ? voters[r->drain_attempts % count] : 0);
}

static void attempt_hand_over(struct fiber *f, struct shard_server *s, void *arg)
{
    struct replica *r = arg;
    struct part *p = r->part != NULL ? part_ref(r->part) : NULL;
    struct status *st = p != NULL ? end_service(f, r, p) : pass_on(f, r);
    part_unref(p);
    bool is_awaited = r->drain_attempts++ < AWAITED_ATTEMPTS;
    if (st != NULL && is_awaited && drain_is_due(r)) {
        LOGI("shard", "could not hand over shard %llu: %s", (unsigned long long)r->shard_id,
             st->message);
    }
    status_free(st);
    s->drain.awaited -= is_awaited;
    r->is_draining = false;
    drain_consider(r);
    replica_leave(r);
}

bool drain_is_due(const struct replica *r)
{
    uint64_t voters[GROUP_REPLICAS_MAX];
    return r->server->drain.until_ns != 0 && r->group != NULL &&
           group_role(r->group) == GROUP_LEADER_READY && other_voters(r->group, voters) > 0;
}

void drain_consider(struct replica *r)
{
    if (r->is_draining || r->is_closing || r->server->is_stopping || !drain_is_due(r)) {
        return;
    }
    r->is_draining = true;
    r->server->drain.awaited += r->drain_attempts < AWAITED_ATTEMPTS;
    replica_enter(r);
    server_spawn(r->server, attempt_hand_over, r);
}

void shard_server_drain(struct fiber *f, struct shard_server *s)
{
    s->drain.until_ns = loop_clock_ns(s->loop) + ms_to_ns(SHARD_SPARE_AT_WORK_MS);
    for (size_t i = 0; i < SHARD_DRAIN_LANES; i++) {
        fmutex_init(&s->drain.lanes[i]);
    }
    for (struct replica *r = s->replicas; r != NULL; r = r->hh.next) {
        drain_consider(r);
    }
    bool is_cancelled = false;
    while (s->drain.awaited > 0 && !is_cancelled) {
        is_cancelled = status_consume(cond_wait(f, &s->quiet));
    }
}
