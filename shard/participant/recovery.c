/*
 * Recovery of prepared transactions whose coordinator is silent (PROTOCOL section 5), and the end
 * of workspaces whose coordinator is gone (W5).
 *
 *   ask the coordinator: in progress -> wait; it knows -> do that
 *     while it is silent, look whether the outcome is fixed already; if so, stop waiting for it
 *   else Query every other write participant at m = our attempt:
 *     Prepared(a' > m): we are below, so nothing of m or above will ever be complete -> abort
 *     Committed(a, C), or Prepared(m) from all -> commit at that C
 *     any Never -> abort
 *     Busy, silence -> ask again later: the locks stay (unavoidable; counted)
 *   Finalize here and everywhere
 * In a wide commit (C7) only the anchor has the list. The others ask the anchor alone, and its
 * Prepared(m) means: wait until it has recovered.
 * The rows of a schema change are decided by its job in the metadata group instead (section 9):
 * after the coordinator that job is asked, and aborted if it is undecided still.
 *
 * Several recoverers and the coordinator may run at once: the answers are stable, so all decide the
 * same. The decision is acted on through Finalize only and reported to nobody.
 */
#include "api/pb.h"
#include "base/buggify.h"
#include "base/check.h"
#include "base/log.h"
#include "base/scoped.h"
#include "kept.h"
#include "metadata/jobs.h"
#include "server_impl.h"

#define PAUSE_MIN_MS 20u
#define PAUSE_MAX_MS 2000u
#define LOOK_AFTER_MS 50u /* of the coordinator's silence */

struct recovering {
    struct replica *replica;
    struct part *part;
    struct work *work;
};

enum decision { DECIDE_WAIT, DECIDE_COMMIT, DECIDE_ABORT, DECIDE_NOTHING };

static bool is_prepared(const struct recovering *r)
{
    return !r->part->is_dead && r->work->state == WORK_PREPARED;
}

static void fill_id(const struct work *w, Sherd__V1__TxnId *id)
{
    sherd__v1__txn_id__init(id);
    id->incarnation = w->id.incarnation;
    id->counter = w->id.counter;
}

/* DECIDE_NOTHING: it cannot tell. */
static enum decision ask_coordinator(struct fiber *f, struct shard_server *s, struct work *w,
                                     uint32_t *out_attempt, uint64_t *out_commit, bool *out_reached)
{
    *out_reached = false;
    if (w->coordinator_node == 0) {
        return DECIDE_NOTHING;
    }
    Sherd__V1__TxnId id;
    fill_id(w, &id);
    Sherd__V1__CoordinatorQuery q = SHERD__V1__COORDINATOR_QUERY__INIT;
    q.txn = &id;
    q.first_run = w->owner.is_keeper ? w->owner.first_run : 0;
    struct arena *a = arena_create(0);
    Sherd__V1__OutcomeReply *reply = NULL;
    uint64_t outer = fiber_set_deadline(f, loop_clock_ns(s->loop) + ms_to_ns(SHARD_CALL_MS));
    struct status *st =
        rpc_call(f, s->o.rpc, w->coordinator_node, RPC_COORDINATOR_OUTCOME, &q, a, (void **)&reply);
    fiber_set_deadline(f, outer);
    enum decision d = DECIDE_NOTHING;
    if (st == NULL) {
        *out_reached = true;
        *out_attempt = reply->attempt;
        *out_commit = reply->commit;
        if (reply->run != 0) { /* In the waits-for graph, a keeper stands for the present run. */
            w->owner.id.counter = reply->run;
        }
        if (reply->answer == SHERD__V1__ANSWER__ANSWER_BUSY) {
            d = DECIDE_WAIT;
        } else if (reply->answer == SHERD__V1__ANSWER__ANSWER_COMMITTED && reply->commit != 0) {
            d = DECIDE_COMMIT;
        } else if (reply->answer == SHERD__V1__ANSWER__ANSWER_NEVER) {
            d = DECIDE_ABORT;
        }
    }
    status_free(st);
    arena_destroy(a);
    return d;
}

uint32_t recovery_ask_holder(struct fiber *f, void *ctx, const struct work *w,
                             Sherd__V1__CoordinatorQuery *q)
{
    const struct shard_server *s = ((const struct replica *)ctx)->server;
    uint32_t keep_ms =
        q->awaited_ms < SHARD_RESERVE_HOLDER_MS ? SHARD_RESERVE_HOLDER_MS - q->awaited_ms : 0;
    if (w->coordinator_node == 0 || w->state != WORK_OPEN) {
        return keep_ms;
    }
    Sherd__V1__TxnId id;
    fill_id(w, &id);
    q->txn = &id;
    struct arena *a = arena_create(0);
    Sherd__V1__OutcomeReply *reply = NULL;
    uint64_t outer = fiber_deadline(f);
    uint64_t limit = loop_clock_ns(s->loop) + ms_to_ns(SHARD_RESERVE_RECHECK_MS);
    fiber_set_deadline(f, outer != 0 && outer < limit ? outer : limit);
    struct status *st =
        rpc_call(f, s->o.rpc, w->coordinator_node, RPC_COORDINATOR_OUTCOME, q, a, (void **)&reply);
    fiber_set_deadline(f, outer);
    if (!status_consume(st) && reply->answer == SHERD__V1__ANSWER__ANSWER_BUSY) {
        keep_ms = reply->keep_ms;
    }
    q->txn = NULL;
    arena_destroy(a);
    return keep_ms;
}

/* C7: the record names the anchor, and not this shard. */
static bool has_only_anchor(const struct recovering *r)
{
    const struct work *w = r->work;
    return w->participant_count == 1 && w->participants[0].shard_id != r->replica->shard_id;
}

static struct status *query_one(struct fiber *f, struct shard_server *s, const struct recovering *r,
                                enum rpc_method method, const struct work_participant *x,
                                uint32_t attempt, struct arena *a, Sherd__V1__OutcomeReply **out)
{
    TRY(shard_map_by_id(s->o.meta, x->shard_id) == NULL ? meta_refresh(f, s->o.meta) : NULL);
    if (shard_map_by_id(s->o.meta, x->shard_id) == NULL) {
        /* Merged away, when all that it had committed was applied everywhere (section 9). */
        *out = ARENA_NEW(a, Sherd__V1__OutcomeReply);
        (*out)->answer = SHERD__V1__ANSWER__ANSWER_NEVER;
        return NULL;
    }
    Sherd__V1__TxnId id;
    fill_id(r->work, &id);
    Sherd__V1__Handle h = SHERD__V1__HANDLE__INIT;
    h.group = x->shard_id;
    h.term = x->term;
    h.number = x->number;
    Sherd__V1__QueryRequest q = SHERD__V1__QUERY_REQUEST__INIT;
    q.shard_id = x->shard_id;
    q.txn = &id;
    q.handle = &h;
    q.attempt = attempt;
    q.term = x->term;
    q.is_prepared = true;
    q.awaits_anchor = has_only_anchor(r);
    return server_call(f, s, x->shard_id, method, &q, a, (void **)out);
}

/* Step 2 to 4. */
static struct status *ask_participants(struct fiber *f, struct shard_server *s,
                                       const struct recovering *r, struct arena *a,
                                       enum decision *out, uint32_t *out_attempt,
                                       uint64_t *out_commit)
{
    const struct work *w = r->work;
    size_t n = w->participant_count;
    uint32_t m = w->attempt;
    uint32_t *prepared_at = ARENA_ARRAY(a, uint32_t, n + 1);
    struct work_participant *all = ARENA_ARRAY(a, struct work_participant, n + 1);
    memcpy(all, w->participants, n * sizeof(*all));
    *out = DECIDE_WAIT;
    for (size_t i = 0; i < n; i++) {
        if (all[i].shard_id == r->replica->shard_id) {
            continue;
        }
        while (prepared_at[i] < m) {
            Sherd__V1__OutcomeReply *reply = NULL;
            TRY(query_one(f, s, r, RPC_SHARD_QUERY, &all[i], m, a, &reply));
            if (!is_prepared(r)) {
                *out = DECIDE_NOTHING;
                return NULL;
            }
            switch (reply->answer) {
            case SHERD__V1__ANSWER__ANSWER_COMMITTED:
                *out = DECIDE_COMMIT;
                *out_attempt = reply->attempt;
                *out_commit = reply->commit;
                return NULL;
            case SHERD__V1__ANSWER__ANSWER_NEVER:
                *out = DECIDE_ABORT;
                return NULL;
            case SHERD__V1__ANSWER__ANSWER_PREPARED:
                prepared_at[i] = reply->attempt;
                if (reply->attempt > m) {
                    /* We are prepared for less. Our own answer to a Query at that attempt is the
                     * poison: nothing higher will ever be prepared here. */
                    part_drop(r->part, r->work);
                    *out = r->work->attempt < reply->attempt ? DECIDE_ABORT : DECIDE_WAIT;
                    return NULL;
                }
                break;
            case SHERD__V1__ANSWER__ANSWER_BUSY: /* an entry is in flight */
                TRY(fiber_sleep(f, ms_to_ns(PAUSE_MIN_MS)));
                break;
            default:
                return status_new(INTERNAL, "shard %llu answers %d to a Query of a recovery",
                                  (unsigned long long)all[i].shard_id, (int)reply->answer);
            }
        }
    }
    *out = has_only_anchor(r) ? DECIDE_WAIT : DECIDE_COMMIT;
    *out_attempt = m;
    *out_commit = w->commit_ts;
    return NULL;
}

/* The transaction changes the schema too: the job that does is the one place of its outcome. */
static struct status *ask_job(struct fiber *f, struct shard_server *s, const struct recovering *r,
                              enum decision *out, uint32_t *out_attempt, uint64_t *out_commit)
{
    bool is_committed = false;
    TRY(meta_job_decide(f, s->o.meta, r->work->decision_job, &is_committed, out_attempt,
                        out_commit));
    *out = is_committed ? DECIDE_COMMIT : DECIDE_ABORT;
    if (is_committed && is_prepared(r)) {
        ASSERT(*out_attempt == r->work->attempt && *out_commit == r->work->commit_ts);
    }
    return NULL;
}

/* Whether the further steps would only find an outcome, and not abort a transaction that a slow
 * coordinator can still commit. Unlike a Query, a Lookup poisons nothing. */
static bool is_outcome_fixed(struct fiber *f, struct shard_server *s, const struct recovering *r)
{
    SCOPED_ARENA(a);
    const struct work *w = r->work;
    if (w->decision_job != 0) {
        uint64_t revision = 0;
        const Sherd__V1__JobDesc *job = meta_job_get(s->o.meta, w->decision_job, a, &revision);
        return job != NULL && job->schema != NULL &&
               job->schema->state != SHERD__V1__SCHEMA_STATE__SCHEMA_PENDING;
    }
    uint32_t m = w->attempt;
    bool are_all_prepared = true;
    for (size_t i = 0; is_prepared(r) && w->attempt == m && i < w->participant_count; i++) {
        struct work_participant x = w->participants[i];
        Sherd__V1__OutcomeReply *reply = NULL;
        if (x.shard_id == r->replica->shard_id) {
            continue;
        }
        if (status_consume(query_one(f, s, r, RPC_SHARD_LOOKUP, &x, m, a, &reply))) {
            return false;
        }
        /* Without a handle, the workspace may still be on its way with the Prepare. */
        bool is_lost = reply->answer == SHERD__V1__ANSWER__ANSWER_NEVER ||
                       (reply->answer == SHERD__V1__ANSWER__ANSWER_UNKNOWN && x.number != 0);
        if (is_lost || reply->answer == SHERD__V1__ANSWER__ANSWER_COMMITTED) {
            return true;
        }
        are_all_prepared &=
            reply->answer == SHERD__V1__ANSWER__ANSWER_PREPARED && reply->attempt == m;
    }
    return are_all_prepared && w->attempt == m;
}

/* Step 1 on two fibers, so that neither a silent coordinator nor a silent participant holds up the other. */
struct first_step {
    struct shard_server *server;
    const struct recovering *recovering;
    struct fiber *asker, *looker; /* while they run */
    bool is_asked;
    enum decision decision;
    uint32_t attempt;
    uint64_t commit;
};

static void run_asker(struct fiber *f, void *arg)
{
    struct first_step *x = arg;
    bool is_reached = false;
    x->asker = f;
    x->decision =
        ask_coordinator(f, x->server, x->recovering->work, &x->attempt, &x->commit, &is_reached);
    x->asker = NULL;
    x->is_asked = true;
    if (x->looker != NULL) {
        fiber_cancel(x->looker);
    }
}

static void run_looker(struct fiber *f, void *arg)
{
    struct first_step *x = arg;
    x->looker = f;
    uint64_t pause_ms = LOOK_AFTER_MS;
    while (!x->is_asked && !status_consume(fiber_sleep(f, ms_to_ns(pause_ms)))) {
        if (x->asker != NULL &&
            (!is_prepared(x->recovering) || is_outcome_fixed(f, x->server, x->recovering))) {
            break;
        }
        pause_ms *= 2;
    }
    x->looker = NULL;
    if (x->asker != NULL) {
        fiber_cancel(x->asker);
    }
}

/* As ask_coordinator(), but it gives up as soon as the answer is not needed. */
static enum decision ask_coordinator_if_needed(struct fiber *f, struct shard_server *s,
                                               const struct recovering *r, uint32_t *out_attempt,
                                               uint64_t *out_commit)
{
    struct first_step x = {.server = s, .recovering = r};
    struct fan fan;
    fan_init(&fan);
    fan_spawn(f, &fan, FIBER_STACK_SMALL, run_asker, &x);
    fan_spawn(f, &fan, FIBER_STACK_SMALL, run_looker, &x);
    fan_wait(f, &fan);
    *out_attempt = x.attempt;
    *out_commit = x.commit;
    return x.decision;
}

static void finalize_others(struct fiber *f, struct shard_server *s, const struct recovering *r,
                            bool is_abort, uint32_t attempt, uint64_t commit)
{
    const struct work *w = r->work;
    Sherd__V1__TxnId id;
    fill_id(w, &id);
    for (size_t i = 0; i < w->participant_count; i++) {
        if (w->participants[i].shard_id == r->replica->shard_id) {
            continue;
        }
        struct arena *a = arena_create(0);
        Sherd__V1__FinalizeRequest q = SHERD__V1__FINALIZE_REQUEST__INIT;
        void *reply = NULL;
        q.shard_id = w->participants[i].shard_id;
        q.txn = &id;
        q.attempt = attempt;
        q.commit = commit;
        q.abort = is_abort;
        status_consume(server_call(f, s, q.shard_id, RPC_SHARD_FINALIZE, &q, a, &reply));
        arena_destroy(a);
    }
}

/* One round. True: go on waiting. */
static bool recover_once(struct fiber *f, struct shard_server *s, struct recovering *r)
{
    uint32_t attempt = 0;
    uint64_t commit = 0;
    /* Without the poison it is the recoverer beside a live coordinator that does harm: so it comes.
     */
    enum decision d = bug_on(BUG_TXN_NO_POISON)
                          ? DECIDE_NOTHING
                          : ask_coordinator_if_needed(f, s, r, &attempt, &commit);
    if (!is_prepared(r)) {
        return false;
    }
    if (d == DECIDE_COMMIT && (attempt != r->work->attempt || commit != r->work->commit_ts)) {
        LOGE("shard", "shard %llu: coordinator says committed at %llu, prepared is %llu",
             (unsigned long long)r->replica->shard_id, (unsigned long long)commit,
             (unsigned long long)r->work->commit_ts);
        d = DECIDE_NOTHING;
    }
    if (d == DECIDE_NOTHING) {
        struct arena *a = arena_create(0);
        struct status *st = r->work->decision_job != 0
                                ? ask_job(f, s, r, &d, &attempt, &commit)
                                : ask_participants(f, s, r, a, &d, &attempt, &commit);
        arena_destroy(a);
        LOGD("shard", "shard %llu recovers transaction %llu/%llu: %s",
             (unsigned long long)r->replica->shard_id, (unsigned long long)r->work->id.incarnation,
             (unsigned long long)r->work->id.counter, st != NULL ? st->message : "asked");
        if (st != NULL) {
            status_free(st); /* somebody is away: keep the locks */
            return is_prepared(r);
        }
    }
    if (d == DECIDE_WAIT || !is_prepared(r)) {
        return is_prepared(r);
    }
    struct status *st = part_decide(f, r->part, r->work, attempt, commit, d == DECIDE_ABORT);
    if (st != NULL) {
        LOGW("shard", "shard %llu: deciding an orphaned transaction: %s",
             (unsigned long long)r->replica->shard_id, st->message);
        status_free(st);
        return is_prepared(r);
    }
    metric_add(s->m_recovered, 1);
    LOGI("shard", "shard %llu: an orphaned transaction was %s",
         (unsigned long long)r->replica->shard_id, d == DECIDE_ABORT ? "rolled back" : "committed");
    if (!has_only_anchor(r)) {
        finalize_others(f, s, r, d == DECIDE_ABORT, attempt, commit);
    }
    return false;
}

static struct recovering *begin(struct replica *r, struct work *w)
{
    struct recovering *x = MEM_NEW(struct recovering);
    x->replica = r;
    x->part = part_ref(w->part);
    x->work = work_ref(w);
    w->is_recovering = true;
    replica_enter(r);
    return x;
}

static void end(struct recovering *x)
{
    x->work->is_recovering = false;
    work_unref(x->work);
    part_unref(x->part);
    replica_leave(x->replica);
    mem_free(x);
}

static void recover(struct fiber *f, struct shard_server *s, void *arg)
{
    struct recovering *x = arg;
    uint64_t pause_ms = bug_on(BUG_TXN_NO_POISON)
                            ? 1
                            : SHARD_WAITED_ON_MS; /* a live transaction is decided long before */
    while (is_prepared(x) && !s->is_stopping) {
        if (status_consume(fiber_sleep(f, ms_to_ns(pause_ms)))) {
            break;
        }
        /* The planted bug shows only when a merge overtakes a recoverer: so that one is slow. */
        if (bug_on(BUG_MERGE_NO_CLOSE) && x->replica->ending == ENDING_NONE &&
            loop_now_ns(s->loop) - x->work->prepared_ns < ms_to_ns(SHARD_DRAIN_MS)) {
            continue;
        }
        if (!is_prepared(x) || !recover_once(f, s, x)) {
            break;
        }
        pause_ms = pause_ms < PAUSE_MAX_MS ? pause_ms * 2 : PAUSE_MAX_MS;
    }
    end(x);
}

void recovery_orphan(struct replica *r, struct work *w)
{
    if (!w->is_recovering && !r->is_closing && !r->server->is_stopping) {
        server_spawn(r->server, recover, begin(r, w));
    }
}

/* What this server's queries have shown of a coordinator. All its workspaces here share it. */
struct silent_node {
    UT_hash_handle hh;
    uint64_t node_id;
    uint64_t since_ns; /* when the first unanswered query was sent; 0: the last one was answered */
    uint64_t last_ns;  /* when the last query ended */
    bool is_probing;
};

static struct silent_node *silence_of(struct shard_server *s, uint64_t node_id)
{
    struct silent_node *n = NULL;
    HASH_FIND(hh, s->silent, &node_id, sizeof(node_id), n);
    if (n == NULL) {
        n = MEM_NEW(struct silent_node);
        n->node_id = node_id;
        HASH_ADD(hh, s->silent, node_id, sizeof(n->node_id), n);
    }
    return n;
}

/* Records the end of a query. Returns for how long consecutive queries have had no answer. */
static uint64_t note_query(struct shard_server *s, uint64_t node_id, uint64_t asked_ns,
                           bool is_answered)
{
    struct silent_node *n = silence_of(s, node_id);
    if (is_answered) {
        n->since_ns = 0;
    } else if (n->since_ns == 0 || asked_ns > n->last_ns + ms_to_ns(SHARD_SILENT_GAP_MS)) {
        n->since_ns = asked_ns;
    }
    n->last_ns = loop_now_ns(s->loop);
    return is_answered ? 0 : n->last_ns - n->since_ns;
}

/* A query about no transaction. It starts the count of a silence before anybody waits for a lock.
 * Otherwise a client would wait out the whole limit at each server where it meets the locks. */
static void probe(struct fiber *f, struct shard_server *s, void *arg)
{
    struct silent_node *n = arg;
    SCOPED_ARENA(a);
    Sherd__V1__CoordinatorQuery q = SHERD__V1__COORDINATOR_QUERY__INIT;
    void *reply = NULL;
    uint64_t asked = loop_now_ns(s->loop);
    fiber_set_deadline(f, loop_clock_ns(s->loop) + ms_to_ns(SHARD_CALL_MS));
    struct status *st = rpc_call(f, s->o.rpc, n->node_id, RPC_COORDINATOR_OUTCOME, &q, a, &reply);
    (void)note_query(s, n->node_id, asked, !status_consume(st));
    n->is_probing = false;
}

void recovery_forget_silence(struct shard_server *s)
{
    struct silent_node *n, *tmp;
    HASH_ITER(hh, s->silent, n, tmp)
    {
        HASH_DEL(s->silent, n);
        mem_free(n);
    }
}

static bool is_removed(struct shard_server *s, uint64_t node_id)
{
    SCOPED_ARENA(a);
    const Sherd__V1__NodeDesc *node;
    return meta_get_node(s->o.meta, a, node_id, &node) && node != NULL &&
           node->state == SHERD__V1__NODE_STATE__NODE_GONE;
}

/* The locks of a removed node's transaction would only hold up the cleanup of the shard. */
static bool is_given_up(struct shard_server *s, const struct work *w, uint64_t silent_ns,
                        bool is_awaited)
{
    return silent_ns > ms_to_ns(SHARD_SILENT_MS) ||
           (silent_ns > ms_to_ns(SHARD_SILENT_WAITED_MS) &&
            (is_awaited || is_removed(s, w->coordinator_node)));
}

/* A split or a handover waits for the keeper, and a pending split keeps the replicas from being repaired. */
static bool holds_up_a_change(const struct part *p, const struct work *keeper, uint64_t now)
{
    return p->spare_number != 0 && now < p->spare_asked_ns + ms_to_ns(SHARD_SPARE_END_MS) &&
           part_is_irreplaceable(keeper);
}

static void ask_after(struct fiber *f, struct shard_server *s, void *arg)
{
    struct recovering *x = arg;
    struct work *w = x->work;
    uint32_t attempt;
    uint64_t commit, now, asked = loop_now_ns(s->loop);
    bool reached = false;
    enum decision d = ask_coordinator(f, s, w, &attempt, &commit, &reached);
    now = loop_now_ns(s->loop);
    uint64_t silent = note_query(s, w->coordinator_node, asked, reached);
    if (w->state == WORK_KEPT) {
        w->last_used_ns = asked;
        cond_broadcast(&w->owner.changed);
        if (reached && d != DECIDE_WAIT) {
            kept_release(x->part, w);
        } else if (is_given_up(s, w, silent,
                               kept_is_awaited(w) || holds_up_a_change(x->part, w, now))) {
            kept_abandon(f, x->part, w);
        }
    } else if (!x->part->is_dead && w->state == WORK_OPEN && !w->busy.is_held) {
        /* A request ends a silence too: a restarted node may send one before it can be called. */
        silent = silent < now - w->last_used_ns ? silent : now - w->last_used_ns;
        if (d == DECIDE_WAIT) {
            w->last_used_ns = now;
            w->is_waited_on = false;
        } else if (reached) {
            part_drop(x->part, w); /* it does not know the transaction any more */
        } else if (is_given_up(s, w, silent, w->is_waited_on)) {
            part_drop(x->part, w);
        }
    }
    end(x);
}

void recovery_idle(struct replica *r, struct work *w)
{
    struct shard_server *s = r->server;
    if (w->is_recovering || r->is_closing || s->is_stopping) {
        return;
    }
    uint64_t now = loop_now_ns(s->loop);
    if (w->state == WORK_KEPT || w->is_waited_on ||
        now - w->last_used_ns > ms_to_ns(SHARD_IDLE_MS)) {
        server_spawn(s, ask_after, begin(r, w));
        return;
    }
    struct silent_node *n = silence_of(s, w->coordinator_node);
    if (!n->is_probing && now - n->last_ns >= ms_to_ns(SHARD_ASK_MS)) {
        n->is_probing = true;
        server_spawn(s, probe, n);
    }
}
