/*
 * Reads in the past on a replica that does not lead (PROTOCOL section 8, last rule).
 *
 * The follower asks the leader to close a timestamp. The leader, confirmed as such (L2), takes a
 * timestamp from the oracle, chooses `closed` at or below it, makes it the floor of its
 * read-timestamp cache (P3 refuses whatever would commit there) and waits until nothing is in
 * flight or prepared at or below it. Then all that was committed at or below `closed` is applied,
 * nothing will be added, and no PREPARED record is left there; its applied index is what the
 * follower has to reach. From then on a read at R <= closed gives there what it gives at the
 * leader.
 *
 * A later leader cannot break the promise: it serves with `low` from the oracle, asked for after
 * its term began (L1), so after this leader was confirmed, so above the timestamp that `closed`
 * came from. The new owner of a split's half likewise (section 9). An entry of this leader that was
 * not applied when it answered is at a higher C, or comes to nothing.
 *
 * Nothing is logged and nobody is told unasked: an idle shard stays quiet, a replica that nobody
 * reads costs nothing. While it is read a follower asks once a second, in the background, so that reads
 * go on for a while when the leader is gone. They wait neither for an answer, nor for its index, nor for
 * the oracle if this replica is elected. A read whose timestamp is not closed here is served like a
 * present one.
 */
#include "follower.h"

#include "api/timestamps.h"
#include "base/buggify.h"
#include "base/disk/space.h"
#include "base/mem.h"
#include "bounds.h"
#include "leases.h"

/* ---- the leader ---- */

struct status *follower_close(struct fiber *f, struct replica *r, struct part *p,
                              const Sherd__V1__CloseRequest *req, Sherd__V1__CloseReply *reply)
{
    uint64_t now;
    TRY(p->env->timestamp(f, p->env->ctx, &now));
    TRY(part_confirm(f, p));
    uint64_t lag = tso_of_wall(SHARD_CLOSE_LAG_MS);
    uint64_t closed = now > lag ? now - lag : 0;
    closed = req->ts > closed ? req->ts : closed;
    closed = closed < now ? closed : now;
    if (!bug_on(BUG_CLOSE_NO_FLOOR)) {
        rtc_raise_floor(&p->rtc, closed);
    }
    if (!bug_on(BUG_CLOSE_NO_WAIT)) {
        TRY(part_wait_settled(f, p, closed));
    }
    TRY(part_confirm(f, p)); /* in this term until now: what it waited for is its own doing */
    reply->closed = closed;
    reply->index = group_applied_index(r->group);
    metric_add(r->server->m_closes, 1);
    return NULL;
}

/* ---- the follower ---- */

static bool shadow_is_whole(void *ctx)
{
    const struct replica *r = ctx;
    return !r->is_closing && !r->is_diverged && r->group != NULL && !group_is_replacing(r->group) &&
           r->state->ends_into == 0 && !r->fsm.lacks_state;
}

static struct status *shadow_confirm(struct fiber *f, void *ctx)
{
    (void)f;
    return replica_not_leader(ctx); /* the state is in pieces: let the leader serve it */
}

static struct status *shadow_not_leader(void *ctx)
{
    return replica_not_leader(ctx);
}

static struct status *shadow_timestamp(struct fiber *f, void *ctx, uint64_t *out)
{
    const struct replica *r = ctx;
    return meta_timestamp(f, r->server->o.meta, out);
}

void follower_init(struct replica *r)
{
    cond_init(&r->closed.answered);
    r->shadow_env = (struct part_env){.loop = r->server->loop,
                                      .ahead = r->server->ahead,
                                      .cache = r->server->cache,
                                      .meta = r->server->o.meta,
                                      .lease_valid = shadow_is_whole,
                                      .confirm = shadow_confirm,
                                      .not_leader = shadow_not_leader,
                                      .timestamp = shadow_timestamp,
                                      .admit_span = leases_admit_span,
                                      .has_writers = leases_have_writers,
                                      .ctx = r,
                                      .shard_id = r->shard_id};
}

void follower_deinit(struct replica *r)
{
    if (r->shadow != NULL) {
        part_end(r->shadow);
        part_unref(r->shadow);
        r->shadow = NULL;
    }
}

/* The newest timestamp that this replica can serve without waiting. */
static uint64_t reached_ts(const struct replica *r)
{
    bool is_applied = !r->is_closing && group_applied_index(r->group) >= r->closed.index;
    return is_applied || bug_on(BUG_FOLLOWER_EARLY) ? r->closed.ts : r->closed.reached_ts;
}

/* Asks the leader; what it answers goes into r->closed. */
static struct status *ask(struct fiber *f, struct replica *r, uint64_t ts)
{
    struct shard_server *s = r->server;
    uint64_t leader = r->group != NULL ? group_leader_node(r->group) : 0;
    if (leader == 0) {
        return rpc_not_leader(0);
    }
    r->closed.asked_ns = loop_clock_ns(s->loop);
    struct arena *a = arena_create(0);
    Sherd__V1__CloseRequest q = SHERD__V1__CLOSE_REQUEST__INIT;
    q.shard_id = r->shard_id;
    q.ts = ts;
    Sherd__V1__CloseReply *reply = NULL;
    uint64_t outer = fiber_deadline(f);
    uint64_t inner = loop_clock_ns(s->loop) + ms_to_ns(SHARD_CLOSE_WAIT_MS);
    fiber_set_deadline(f, outer == 0 || inner < outer ? inner : outer);
    struct status *st = rpc_call(f, s->o.rpc, leader, RPC_SHARD_CLOSE, &q, a, (void **)&reply);
    fiber_set_deadline(f, outer);
    if (st == NULL && reply->closed > r->closed.ts) {
        r->closed.reached_ts = reached_ts(r);
        r->closed.ts = reply->closed;
        r->closed.index = reply->index > r->closed.index ? reply->index : r->closed.index;
    }
    arena_destroy(a);
    return st;
}

/* One question at a time, for all who wait. */
static struct status *ask_once(struct fiber *f, struct replica *r, uint64_t ts)
{
    if (r->closed.is_asking) {
        return cond_wait(f, &r->closed.answered);
    }
    r->closed.is_asking = true;
    struct status *st = ask(f, r, ts);
    r->closed.is_asking = false;
    cond_broadcast(&r->closed.answered);
    return st;
}

struct question {
    struct replica *replica;
    uint64_t ts;
};

static void ask_fiber(struct fiber *f, struct shard_server *, void *arg)
{
    struct question *q = arg;
    struct replica *r = q->replica;
    if (!r->is_closing && !r->closed.is_asking) {
        status_free(ask_once(f, r, q->ts)); /* A later read asks again. */
    }
    replica_leave(r);
    mem_free(q);
}

static void ask_ahead(struct replica *r, uint64_t ts)
{
    uint64_t now = loop_clock_ns(r->server->loop);
    if (now - r->closed.asked_ns > ms_to_ns(SHARD_CLOSE_EACH_MS) && !r->closed.is_asking) {
        struct question *q = MEM_NEW(struct question);
        *q = (struct question){r, ts};
        r->closed.asked_ns = now;
        replica_enter(r);
        server_spawn(r->server, ask_fiber, q);
    }
}

/* Until R <= closed and what that needs is applied here. */
static struct status *reach(struct fiber *f, struct replica *r, uint64_t ts)
{
    struct shard_server *s = r->server;
    uint64_t give_up = loop_clock_ns(s->loop) + ms_to_ns(SHARD_CLOSE_WAIT_MS);
    if (r->fsm.lacks_state) {
        return replica_not_leader(r);
    }
    for (int tries = 0; r->closed.ts < ts; tries++) {
        if (r->is_closing || tries == 3) {
            return replica_not_leader(r);
        }
        TRY(ask_once(f, r, ts));
    }
    uint64_t outer = fiber_deadline(f);
    fiber_set_deadline(f, outer == 0 || give_up < outer ? give_up : outer);
    struct status *st = NULL;
    while (st == NULL && !r->is_closing && reached_ts(r) < ts) {
        st = cond_wait(f, &r->applied);
    }
    fiber_set_deadline(f, outer);
    TRY(st);
    return r->is_closing || r->state->epoch == 0 ? replica_not_leader(r) : NULL;
}

struct status *follower_reach(struct fiber *f, struct replica *r, uint64_t ts)
{
    struct status *st = reach(f, r, ts);
    /* Not the caller's own end: the leader may still serve it. */
    if (st == NULL || fiber_is_cancelled(f) || st->code == STATUS_NOT_LEADER) {
        return st;
    }
    status_free(st);
    return replica_not_leader(r);
}

struct part *follower_shadow(struct replica *r)
{
    if (r->shadow == NULL) {
        r->shadow = part_shadow(&r->shadow_env, r->state);
    }
    return r->shadow;
}

static struct status *read_shadow(struct fiber *f, struct replica *r, struct arena *a,
                                  const Sherd__V1__ReadRequest *req, Sherd__V1__ReadReply *reply)
{
    Sherd__V1__ReadRequest closed = *req;
    closed.n_leased_tables = 0; /* It needs no lease, and no writer can affect it. */
    struct part *p = part_ref(follower_shadow(r));
    struct status *st = part_read(f, p, a, &closed, reply);
    part_unref(p);
    return st;
}

/* O4. Such a read must not make this replica ask for leases, which would slow the table's writers. */
static struct status *refuse_base(struct replica *r, struct arena *a,
                                  const Sherd__V1__ReadRequest *req)
{
    struct fragment *fr = NULL;
    TRY(fragment_decode(a, slice_make(req->fragment.data, req->fragment.len), &fr));
    return overlay_is_needed(r->state, fr) ? replica_not_leader(r) : NULL;
}

/* A depleted node may not take the entries that a closed timestamp needs. */
static bool may_use_closed(const struct replica *r, const Sherd__V1__ReadRequest *req)
{
    return !r->is_closing && !r->is_diverged && !r->fsm.lacks_state && r->state->epoch != 0 &&
           space_level() < SPACE_DEPLETED && req->ts != 0 &&
           (req->txn == NULL || req->txn->read_only);
}

struct status *follower_read(struct fiber *f, struct replica *r, struct arena *a,
                             const Sherd__V1__ReadRequest *req, Sherd__V1__ReadReply *reply)
{
    struct shard_server *s = r->server;
    bool is_leader = r->part != NULL;
    bool is_historical = req->n_leased_tables == 0 || req->unrecorded;
    bool may_close = is_historical && may_use_closed(r, req);
    bool is_closed = may_close && req->ts <= reached_ts(r);
    if (is_leader && !is_closed) {
        return rpc_not_leader(0); /* It is asked as the leader. */
    }
    if (r->state->bases != NULL) {
        TRY(refuse_base(r, a, req));
    }
    if (may_close && !is_leader) {
        ask_ahead(r, req->ts);
    }
    if (is_closed && !is_leader) { /* The scheduler leaves a replica with its readers. */
        callers_count(&r->callers, s->o.node_id, false);
    }
    TRY(is_closed                  ? read_shadow(f, r, a, req, reply)
        : req->n_leased_tables > 0 ? leases_read(f, r, a, req, reply)
                                   : replica_not_leader(r));
    metric_add(s->m_follower_reads, is_historical);
    return NULL;
}
