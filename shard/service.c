/*
 * The RPC handlers of data and transactions: find the replica, wait until its part serves, hand
 * over. A request for a shard that is not here, or not led here, hears NOT_LEADER with the leader
 * as far as known.
 *
 * Query and Finalize are served as soon as the locks are rebuilt (L1); all else waits for `low`.
 * A shard that ends for a merge answers only what ends transactions; others ask again until the map
 * has changed.
 */
#include "base/loops.h"
#include "base/buggify.h"
#include "base/cpu.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "branch/layer_read.h"
#include "journal/journal.h"
#include "read/export.h"
#include "read/leases.h"
#include "participant/reserve.h"
#include "base/loop/time_use.h"
#include "placement/merge.h"
#include "read/sample.h"
#include "read/unchecked.h"
#include "sql/fragment_table.h"
#include "standby/pair.h"
#include "storage/patch.h"

struct at {
    struct replica *replica;
    struct part *part;
    struct fiber *fiber;
    uint32_t weight;                    /* not 0: the request is timed (load.h) */
    const Sherd__V1__ReadRequest *read; /* the request, if it is one of these */
    const Sherd__V1__WriteRequest *write;
    uint64_t disk_ns; /* for which the fiber had waited for the disk before, if it is timed */
};

enum wanted { OUTCOMES, ROWS };

/* With a reference to both until leave(). */
static struct status *enter(struct fiber *f, struct shard_server *s, uint64_t shard_id,
                            enum wanted what, struct at *out)
{
    struct replica *r = server_replica(s, shard_id);
    if (r == NULL || r->group == NULL || s->is_stopping || (what == ROWS && merge_has_ended(r))) {
        return rpc_not_leader(0);
    }
    if (r->part == NULL) {
        return replica_not_leader(r);
    }
    *out = (struct at){.replica = r, .part = part_ref(r->part), .fiber = f};
    replica_enter(r);
    struct status *st = what == OUTCOMES ? NULL : part_enter(f, out->part);
    if (st != NULL) {
        part_unref(out->part);
        replica_leave(r);
        return st;
    }
    out->weight = shard_load_begin(&r->load, f);
    out->disk_ns = out->weight != 0 ? time_so_far(f)->ns[TIME_DISK] : 0;
    return NULL;
}

static struct status *leave(struct at *at, struct status *st)
{
    struct shard_server *s = at->replica->server;
    if (st != NULL && st->code == STATUS_CONFLICT) {
        metric_add(s->m_conflicts, 1);
    }
    if (at->weight != 0) {
        shard_load_end(at->replica, at->fiber, at->weight, at->read, at->write);
        uint64_t disk_ns = time_so_far(at->fiber)->ns[TIME_DISK] - at->disk_ns;
        at->replica->load.disk_wait_ns += at->read != NULL ? at->weight * disk_ns : 0;
    }
    part_unref(at->part);
    replica_leave(at->replica);
    return st;
}

/* enter() for a request that may make a workspace. */
static struct status *enter_with(struct fiber *f, struct shard_server *s, uint64_t shard_id,
                                 const Sherd__V1__TxnRef *txn, struct at *out)
{
    TRY(enter(f, s, shard_id, ROWS, out));
    if (out->part->keeping_out == 0) {
        return NULL;
    }
    TRY(leave(out, part_admit(f, out->part, txn)));
    return enter(f, s, shard_id, ROWS, out); /* the shard may have ended meanwhile */
}

/* The work is done; a test may take its answer away (failpoint.h). */
static struct status *answered(enum failpoint fp, struct status *st)
{
    if (failpoint(fp)) {
        status_free(st);
        return status_new(UNKNOWN_OUTCOME, "the answer was lost at a failpoint");
    }
    return st;
}

/* T5: fills in a copy of a request as its router would have. One that comes twice must not move
 * the snapshot of its workspace. */
static struct status *take_snapshot(struct fiber *f, struct part *p, struct arena *a,
                                    Sherd__V1__TxnRef **txn, uint64_t *ts)
{
    if (bug_on(BUG_TXN_OWN_SNAPSHOT)) {
        *ts = p->high;
    } else {
        TRY(p->env->timestamp(f, p->env->ctx, ts));
    }
    TRY(part_admit(f, p, *txn)); /* A transfer may have begun meanwhile. */
    TRY(part_enter(f, p));
    if (*txn == NULL) {
        return NULL;
    }
    const struct work *w = part_find_by_id(p, txn_id_from((*txn)->id));
    if (w != NULL && w->start != 0 && w->isolation != SHERD__V1__ISOLATION__READ_COMMITTED) {
        *ts = w->start;
    }
    Sherd__V1__TxnRef *ref = arena_alloc(a, sizeof(*ref));
    *ref = **txn;
    ref->start = *ts;
    *txn = ref;
    return NULL;
}

static struct status *run_read(struct fiber *f, struct part *p, struct arena *a,
                               const Sherd__V1__ReadRequest *q, Sherd__V1__ReadReply *r)
{
    if (read_is_unchecked(q)) {
        return read_unchecked(f, p, a, q, r);
    }
    Sherd__V1__ReadRequest copy;
    if (q->takes_snapshot) {
        copy = *q;
        q = &copy;
        TRY(take_snapshot(f, p, a, &copy.txn, &copy.ts));
    }
    if (q->reserve != SHERD__V1__RESERVING__RESERVING_NONE) {
        return part_read_reserving(f, p, a, q, part_read, r);
    }
    TRY(part_read(f, p, a, q, r));
    if (r->newer != SHERD__V1__NEWER__NEWER_NONE && q->txn != NULL) {
        r->cause = conflicts_take(&p->conflicts, txn_id_from(q->txn->id), a);
    }
    return NULL;
}

static struct status *run_write(struct fiber *f, struct part *p, struct arena *a,
                                const Sherd__V1__WriteRequest *q, Sherd__V1__WriteReply *r)
{
    if (q->change == NULL || !q->change->takes_snapshot) {
        return part_write(f, p, a, q, r);
    }
    Sherd__V1__WriteRequest copy = *q;
    Sherd__V1__ReadRequest change = *q->change;
    copy.change = &change;
    TRY(take_snapshot(f, p, a, &copy.txn, &change.ts));
    return part_write(f, p, a, &copy, r);
}

/* The client of a forwarded transaction is at its coordinator. */
static uint64_t client_node(const struct rpc_context *ctx, const Sherd__V1__TxnRef *txn)
{
    return txn != NULL && txn->coordinator_node != 0 ? txn->coordinator_node : ctx->from_node;
}

static struct status *serve_read(struct fiber *f, struct rpc_context *ctx, const void *request,
                                 void **out_reply, void *handler_ctx)
{
    struct shard_server *s = handler_ctx;
    const Sherd__V1__ReadRequest *q = request;
    Sherd__V1__ReadReply *r = arena_alloc(ctx->arena, sizeof(*r));
    sherd__v1__read_reply__init(r);
    *out_reply = r;
    if (q->follower) {
        struct replica *here = server_replica(s, q->shard_id);
        if (here == NULL || here->group == NULL || s->is_stopping) {
            return rpc_not_leader(0);
        }
        replica_enter(here);
        uint32_t weight = shard_load_begin(&here->load, f);
        struct status *st = follower_read(f, here, ctx->arena, q, r);
        if (weight != 0) {
            shard_load_end(here, f, weight, NULL, NULL);
        }
        replica_leave(here);
        return st;
    }
    struct at at;
    TRY(enter_with(f, s, q->shard_id, q->txn, &at));
    at.read = q;
    metric_add(s->m_reads, 1);
    callers_count(&at.replica->callers, client_node(ctx, q->txn), false);
    uint32_t table_id = fragment_table_id(slice_make(q->fragment.data, q->fragment.len));
    table_counts_add(&at.replica->load.tables, table_id, false);
    failpoint_crash(FP_SHARD_TABLE, table_id);
    return leave(&at, run_read(f, at.part, ctx->arena, q, r));
}

static struct status *serve_write(struct fiber *f, struct rpc_context *ctx, const void *request,
                                  void **out_reply, void *handler_ctx)
{
    struct shard_server *s = handler_ctx;
    const Sherd__V1__WriteRequest *q = request;
    Sherd__V1__WriteReply *r = arena_alloc(ctx->arena, sizeof(*r));
    sherd__v1__write_reply__init(r);
    *out_reply = r;
    struct at at;
    TRY(enter_with(f, s, q->shard_id, q->txn, &at));
    at.write = q;
    metric_add(s->m_writes, 1);
    callers_count(&at.replica->callers, client_node(ctx, q->txn), true);
    table_counts_add(&at.replica->load.tables, q->table_id, true);
    failpoint_crash(FP_SHARD_TABLE, q->table_id);
    struct status *st = run_write(f, at.part, ctx->arena, q, r);
    if (st == NULL && r->conflict) {
        r->cause = conflicts_take(&at.part->conflicts, txn_id_from(q->txn->id), ctx->arena);
    }
    return answered(FP_SHARD_WRITE, leave(&at, st));
}

static struct status *on_read(struct fiber *f, struct rpc_context *ctx, const void *request,
                              void **out_reply, void *handler_ctx)
{
    const Sherd__V1__ReadRequest *q = request;
    TRY(fiber_await_short_turn(f));
    struct cpu_share former = fiber_set_share(f, (struct cpu_share){q->tenant, q->cpu_weight});
    uint64_t before_ns = fiber_shared_ns(f);
    struct status *st = serve_read(f, ctx, request, out_reply, handler_ctx);
    (void)fiber_set_share(f, former);
    if (st == NULL) {
        Sherd__V1__ReadReply *reply = *out_reply;
        reply->lag_ms = (uint32_t)(loop_lag_ns(fiber_loop(f)) / ms_to_ns(1));
        reply->cpu_us += (uint32_t)((fiber_shared_ns(f) - before_ns) / 1000);
    }
    return st;
}

static struct status *on_write(struct fiber *f, struct rpc_context *ctx, const void *request,
                               void **out_reply, void *handler_ctx)
{
    const Sherd__V1__WriteRequest *q = request;
    if (q->change != NULL) {
        TRY(fiber_await_short_turn(f));
    }
    struct cpu_share former = fiber_set_share(f, (struct cpu_share){q->tenant, q->cpu_weight});
    struct status *st = serve_write(f, ctx, request, out_reply, handler_ctx);
    (void)fiber_set_share(f, former);
    return st;
}

static struct status *on_reserve(struct fiber *f, struct rpc_context *ctx, const void *request,
                                 void **out_reply, void *handler_ctx)
{
    const Sherd__V1__ReserveRequest *q = request;
    Sherd__V1__ReserveReply *r = arena_alloc(ctx->arena, sizeof(*r));
    sherd__v1__reserve_reply__init(r);
    *out_reply = r;
    struct at at;
    TRY(enter_with(f, handler_ctx, q->shard_id, q->txn, &at));
    return leave(&at, part_reserve(f, at.part, ctx->arena, q, r));
}

/* Takes st, the end of a request that has validated reads, and returns it. */
static struct status *explain(struct rpc_context *ctx, struct part *p, const Sherd__V1__TxnId *txn,
                              Sherd__V1__OutcomeReply *r, struct status *st)
{
    if (st == NULL && (r->answer == SHERD__V1__ANSWER__ANSWER_CHANGED ||
                       r->answer == SHERD__V1__ANSWER__ANSWER_NEVER)) {
        r->cause = conflicts_take(&p->conflicts, txn_id_from(txn), ctx->arena);
    }
    return st;
}

static Sherd__V1__OutcomeReply *outcome(struct rpc_context *ctx, void **out_reply)
{
    Sherd__V1__OutcomeReply *r = arena_alloc(ctx->arena, sizeof(*r));
    sherd__v1__outcome_reply__init(r);
    *out_reply = r;
    return r;
}

static struct status *on_refresh(struct fiber *f, struct rpc_context *ctx, const void *request,
                                 void **out_reply, void *handler_ctx)
{
    const Sherd__V1__RefreshRequest *q = request;
    Sherd__V1__OutcomeReply *r = outcome(ctx, out_reply);
    struct at at;
    TRY(enter(f, handler_ctx, q->shard_id, ROWS, &at));
    return leave(&at, explain(ctx, at.part, q->txn, r, part_refresh(f, at.part, q, r)));
}

static struct status *on_validate(struct fiber *f, struct rpc_context *ctx, const void *request,
                                  void **out_reply, void *handler_ctx)
{
    const Sherd__V1__ValidateRequest *q = request;
    Sherd__V1__OutcomeReply *r = outcome(ctx, out_reply);
    struct at at;
    TRY(enter(f, handler_ctx, q->shard_id, ROWS, &at));
    return leave(&at, explain(ctx, at.part, q->txn, r, part_validate(f, at.part, q, r)));
}

static struct status *prepare(struct fiber *f, struct rpc_context *ctx, const void *request,
                              void **out_reply, struct shard_server *s, bool is_one)
{
    const Sherd__V1__PrepareRequest *q = request;
    Sherd__V1__OutcomeReply *r = outcome(ctx, out_reply);
    struct at at;
    TRY(enter(f, s, q->shard_id, OUTCOMES, &at));
    struct status *st = part_enter_to_prepare(f, at.part, q);
    if (st != NULL) {
        return leave(&at, st);
    }
    metric_add(s->m_commits, 1);
    st = explain(ctx, at.part, q->txn, r, part_prepare(f, at.part, q, is_one, r));
    return answered(is_one ? FP_SHARD_COMMIT : FP_SHARD_PREPARE, leave(&at, st));
}

static struct status *on_prepare(struct fiber *f, struct rpc_context *ctx, const void *request,
                                 void **out_reply, void *handler_ctx)
{
    return prepare(f, ctx, request, out_reply, handler_ctx, false);
}

static struct status *on_commit_one(struct fiber *f, struct rpc_context *ctx, const void *request,
                                    void **out_reply, void *handler_ctx)
{
    return prepare(f, ctx, request, out_reply, handler_ctx, true);
}

static struct status *on_query(struct fiber *f, struct rpc_context *ctx, const void *request,
                               void **out_reply, void *handler_ctx)
{
    const Sherd__V1__QueryRequest *q = request;
    Sherd__V1__OutcomeReply *r = outcome(ctx, out_reply);
    struct at at;
    TRY(enter(f, handler_ctx, q->shard_id, OUTCOMES, &at));
    return leave(&at, part_query(f, at.part, q, r));
}

static struct status *on_lookup(struct fiber *f, struct rpc_context *ctx, const void *request,
                                void **out_reply, void *handler_ctx)
{
    const Sherd__V1__QueryRequest *q = request;
    Sherd__V1__OutcomeReply *r = outcome(ctx, out_reply);
    struct at at;
    TRY(enter(f, handler_ctx, q->shard_id, ROWS, &at));
    return leave(&at, part_lookup(f, at.part, q, r));
}

static struct status *on_finalize(struct fiber *f, struct rpc_context *ctx, const void *request,
                                  void **out_reply, void *handler_ctx)
{
    struct shard_server *s = handler_ctx;
    const Sherd__V1__FinalizeRequest *q = request;
    Sherd__V1__OutcomeReply *r = outcome(ctx, out_reply);
    struct at at;
    TRY(enter(f, s, q->shard_id, OUTCOMES, &at));
    metric_add(s->m_commits, 1);
    return answered(FP_SHARD_FINALIZE, leave(&at, part_finalize(f, at.part, q, r)));
}

static struct status *on_forget(struct fiber *f, struct rpc_context *ctx, const void *request,
                                void **out_reply, void *handler_ctx)
{
    const Sherd__V1__ForgetRequest *q = request;
    (void)ctx;
    static Sherd__V1__Empty empty = SHERD__V1__EMPTY__INIT;
    *out_reply = &empty;
    struct at at;
    TRY(enter(f, handler_ctx, q->shard_id, OUTCOMES, &at));
    part_forget(at.part, q);
    return leave(&at, NULL);
}

static struct status *on_rollback(struct fiber *f, struct rpc_context *ctx, const void *request,
                                  void **out_reply, void *handler_ctx)
{
    const Sherd__V1__RollbackRequest *q = request;
    Sherd__V1__OutcomeReply *r = outcome(ctx, out_reply);
    struct at at;
    TRY(enter(f, handler_ctx, q->shard_id, OUTCOMES, &at));
    return leave(&at, part_rollback(f, at.part, q, r));
}

static struct status *on_close(struct fiber *f, struct rpc_context *ctx, const void *request,
                               void **out_reply, void *handler_ctx)
{
    const Sherd__V1__CloseRequest *q = request;
    Sherd__V1__CloseReply *r = ARENA_NEW(ctx->arena, Sherd__V1__CloseReply);
    sherd__v1__close_reply__init(r);
    *out_reply = r;
    struct at at;
    TRY(enter(f, handler_ctx, q->shard_id, ROWS, &at));
    return leave(&at, follower_close(f, at.replica, at.part, q, r));
}

/* Without the workspace, the commit will be answered with Never. */
static struct status *settle_holders(struct fiber *f, struct part *p, struct txn_id id)
{
    struct work *w = part_find_by_id(p, id);
    struct status *st = w != NULL ? part_await_holders(f, work_ref(w)) : NULL;
    work_unref(w);
    return st;
}

static struct status *on_lease(struct fiber *f, struct rpc_context *ctx, const void *request,
                               void **out_reply, void *handler_ctx)
{
    const Sherd__V1__LeaseRequest *q = request;
    Sherd__V1__LeaseReply *r = *out_reply = ARENA_NEW(ctx->arena, Sherd__V1__LeaseReply);
    sherd__v1__lease_reply__init(r);
    if (q->step == SHERD__V1__LEASE_STEP__LEASE_ASK) {
        struct at at;
        TRY(enter(f, handler_ctx, q->shard_id, ROWS, &at));
        return leave(&at, leases_grant(f, at.replica, at.part, ctx, q, r));
    }
    if (q->step == SHERD__V1__LEASE_STEP__LEASE_SETTLE) {
        struct at at;
        TRY(enter(f, handler_ctx, q->shard_id, OUTCOMES, &at));
        return leave(&at, settle_holders(f, at.part, txn_id_from(q->txn)));
    }
    struct replica *here = server_replica(handler_ctx, q->shard_id);
    if (here == NULL) { /* It may be on another loop, so this proves nothing. */
        return rpc_not_leader(0);
    }
    switch (q->step) {
    case SHERD__V1__LEASE_STEP__LEASE_CHECK:
        return leases_check(here, q);
    case SHERD__V1__LEASE_STEP__LEASE_PROBE:
        return leases_probe(here, q);
    case SHERD__V1__LEASE_STEP__LEASE_UPDATE:
        leases_take_updates(here, q, r);
        return NULL;
    default:
        return status_new(INVALID, "unknown step %d in a request about read leases", (int)q->step);
    }
}

static struct status *on_changes(struct fiber *f, struct rpc_context *ctx, const void *request,
                                 void **out_reply, void *handler_ctx)
{
    const Sherd__V1__ChangesRequest *q = request;
    Sherd__V1__ChangesReply *r = arena_alloc(ctx->arena, sizeof(*r));
    sherd__v1__changes_reply__init(r);
    *out_reply = r;
    struct at at;
    TRY(enter(f, handler_ctx, q->shard_id, ROWS, &at));
    return leave(&at, part_changes(f, at.part, ctx->arena, q, r));
}

static struct status *on_sample(struct fiber *f, struct rpc_context *ctx, const void *request,
                                void **out_reply, void *handler_ctx)
{
    const Sherd__V1__SampleRequest *q = request;
    Sherd__V1__SampleReply *r = arena_alloc(ctx->arena, sizeof(*r));
    sherd__v1__sample_reply__init(r);
    *out_reply = r;
    struct at at;
    TRY(enter(f, handler_ctx, q->shard_id, ROWS, &at));
    return leave(&at, part_sample(f, at.part, ctx->arena, q, r));
}

static struct status *on_export(struct fiber *f, struct rpc_context *ctx, const void *request,
                                void **out_reply, void *handler_ctx)
{
    const Sherd__V1__ExportRequest *q = request;
    Sherd__V1__ExportReply *r = arena_alloc(ctx->arena, sizeof(*r));
    sherd__v1__export_reply__init(r);
    *out_reply = r;
    if (q->is_survey) {
        return pair_survey(f, handler_ctx, ctx->arena, r);
    }
    struct at at;
    TRY(enter(f, handler_ctx, q->shard_id, ROWS, &at));
    struct shard_server *s = handler_ctx;
    return leave(&at, part_export(f, at.part, &s->notes_bytes, ctx->arena, q, r));
}

static struct status *on_journal_read(struct fiber *f, struct rpc_context *ctx, const void *request,
                                      void **out_reply, void *handler_ctx)
{
    const Sherd__V1__JournalReadRequest *q = request;
    Sherd__V1__JournalReadReply *r = ARENA_NEW(ctx->arena, Sherd__V1__JournalReadReply);
    sherd__v1__journal_read_reply__init(r);
    *out_reply = r;
    struct at at;
    TRY(enter(f, handler_ctx, q->shard_id, ROWS, &at));
    return leave(&at, journal_read(f, at.part, ctx->arena, q, r));
}

static struct status *on_journal_trim(struct fiber *f, struct rpc_context *ctx, const void *request,
                                      void **out_reply, void *handler_ctx)
{
    const Sherd__V1__JournalTrimRequest *q = request;
    Sherd__V1__JournalTrimReply *r = ARENA_NEW(ctx->arena, Sherd__V1__JournalTrimReply);
    sherd__v1__journal_trim_reply__init(r);
    *out_reply = r;
    struct at at;
    TRY(enter(f, handler_ctx, q->shard_id, ROWS, &at));
    return leave(&at, journal_trim_shard(f, at.part, q, r));
}

/* Defines a handler that waits for the patch of a hole. Each of these requests may come twice anyway. */
#define HEALING(handler)                                                                           \
    static struct status *handler##_healing(struct fiber *f, struct rpc_context *ctx,              \
                                            const void *request, void **out_reply, void *s)        \
    {                                                                                              \
        struct status *st = handler(f, ctx, request, out_reply, s);                                \
        return st == NULL ? NULL : patch_retry(f, ctx, request, out_reply, s, handler, st);        \
    }
HEALING(on_read)
HEALING(on_write)
HEALING(on_refresh)
HEALING(on_validate)
HEALING(on_prepare)
HEALING(on_commit_one)
HEALING(on_finalize)
HEALING(on_sample)
HEALING(on_changes)
HEALING(on_export)
HEALING(on_reserve)
HEALING(on_journal_read)
HEALING(on_journal_trim)
HEALING(layer_read_handle)

void service_register(struct shard_server *s)
{
    struct rpc_node *n = s->o.rpc;
    rpc_register(n, RPC_SHARD_READ, on_read_healing, s, false);
    rpc_register(n, RPC_SHARD_WRITE, on_write_healing, s, false);
    rpc_register(n, RPC_SHARD_REFRESH, on_refresh_healing, s, false);
    rpc_register(n, RPC_SHARD_VALIDATE, on_validate_healing, s, false);
    rpc_register(n, RPC_SHARD_PREPARE, on_prepare_healing, s, false);
    rpc_register(n, RPC_SHARD_COMMIT_ONE, on_commit_one_healing, s, false);
    rpc_register(n, RPC_SHARD_QUERY, on_query, s, false);
    rpc_register(n, RPC_SHARD_FINALIZE, on_finalize_healing, s, false);
    rpc_register(n, RPC_SHARD_FORGET, on_forget, s, false);
    rpc_register(n, RPC_SHARD_ROLLBACK, on_rollback, s, false);
    rpc_register(n, RPC_SHARD_WAITS, waits_handle, s, false);
    rpc_register(n, RPC_SHARD_SAMPLE, on_sample_healing, s, false);
    rpc_register(n, RPC_SHARD_CLOSE, on_close, s, false);
    rpc_register(n, RPC_SHARD_LEASE, on_lease, s, false);
    rpc_register(n, RPC_SHARD_LOOKUP, on_lookup, s, false);
    rpc_register(n, RPC_SHARD_CHANGES, on_changes_healing, s, false);
    rpc_register(n, RPC_SHARD_EXPORT, on_export_healing, s, false);
    rpc_register(n, RPC_SHARD_RESERVE, on_reserve_healing, s, false);
    rpc_register(n, RPC_SHARD_JOURNAL_READ, on_journal_read_healing, s, false);
    rpc_register(n, RPC_SHARD_JOURNAL_TRIM, on_journal_trim_healing, s, false);
    rpc_register(n, RPC_SHARD_LAYER_READ, layer_read_handle_healing, s, false);
}

void service_unregister(struct shard_server *s)
{
    for (int m = RPC_SHARD_READ; m <= RPC_SHARD_WAITS; m++) {
        rpc_register(s->o.rpc, (enum rpc_method)m, NULL, NULL, false);
    }
    rpc_register(s->o.rpc, RPC_SHARD_SAMPLE, NULL, NULL, false);
    rpc_register(s->o.rpc, RPC_SHARD_MERGE, NULL, NULL, false);
    rpc_register(s->o.rpc, RPC_SHARD_RESCUE, NULL, NULL, false);
    rpc_register(s->o.rpc, RPC_SHARD_CLOSE, NULL, NULL, false);
    rpc_register(s->o.rpc, RPC_SHARD_LEASE, NULL, NULL, false);
    rpc_register(s->o.rpc, RPC_SHARD_LOOKUP, NULL, NULL, false);
    rpc_register(s->o.rpc, RPC_SHARD_CHANGES, NULL, NULL, false);
    rpc_register(s->o.rpc, RPC_SHARD_EXPORT, NULL, NULL, false);
    rpc_register(s->o.rpc, RPC_SHARD_VACUUM, NULL, NULL, false);
    rpc_register(s->o.rpc, RPC_SHARD_RESERVE, NULL, NULL, false);
    rpc_register(s->o.rpc, RPC_SHARD_JOURNAL_READ, NULL, NULL, false);
    rpc_register(s->o.rpc, RPC_SHARD_JOURNAL_TRIM, NULL, NULL, false);
    rpc_register(s->o.rpc, RPC_SHARD_SET_BASES, NULL, NULL, false);
    rpc_register(s->o.rpc, RPC_SHARD_LAYER_READ, NULL, NULL, false);
}
