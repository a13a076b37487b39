/* Waits for schema changes, and their part in the search for deadlocks: see schema_waits.h. */
#include "schema_waits.h"

#include "early_locks.h"
#include "hooks.h"
#include "txn/guard.h"
#include "txn/summary.h"

#include "base/loop/time_use.h"
#include "base/mem.h"
#include "base/order.h"
#include "base/scoped.h"
#include "metadata/jobs.h"

#define PATIENCE_MS 60000 /* without lock_timeout */
#define OLD_MS 50         /* a wait older than this is looked at: as in the shards */
#define LOOK_MAX_MS 1000
#define ASK_MS 500
/* A statement that has waited so long gives up its guards. A schema change writes in further
 * transactions, so the search for deadlocks does not see that it waits for them. */
#define GUARDED_WAIT_MS 1000

static void ask_fiber(struct fiber *f, void *arg);

void schema_wait_begin(struct schema_wait *w, struct router *r, struct txn *t,
                       uint64_t lock_timeout_ms)
{
    uint64_t now = loop_clock_ns(r->loop);
    uint64_t patience = lock_timeout_ms != 0 ? lock_timeout_ms : PATIENCE_MS;
    *w = (struct schema_wait){.router = r,
                              .txn = t,
                              .number = ++r->schema_wait_counter,
                              .since_ns = now,
                              .give_up_ns = now + ms_to_ns(patience)};
    cond_init(&w->woken);
    list_push_back(&r->schema_waits, &w->link);
    if (!r->is_asking_waits && !r->is_closing) {
        r->is_asking_waits = true;
        task_start(r, FIBER_STACK_SMALL, ask_fiber, r);
    }
}

void schema_wait_end(struct schema_wait *w)
{
    list_unlink(&w->link);
}

uint64_t schema_wait_counter(const struct schema_wait *w)
{
    if (w->txn != NULL) {
        return txn_counter(w->txn);
    }
    return w->early != NULL ? early_locks_holder(w->early) : 0;
}

/* Who waits, in the waits-for graph. The counter is 0 if nobody can wait for it in turn. */
static struct schema_holder waiter_of(const struct schema_wait *w)
{
    if (w->in_name_of.counter != 0) {
        return w->in_name_of;
    }
    return (struct schema_holder){w->router->incarnation, schema_wait_counter(w)};
}

static uint32_t blocker_of(const struct schema_wait *w)
{
    SCOPED_ARENA(a);
    uint64_t revision;
    const Sherd__V1__JobDesc *job =
        w->njobs > 0 ? meta_job_get(w->router->meta, w->jobs[0], a, &revision) : NULL;
    return job != NULL && job->schema != NULL ? job->schema->pid : w->holder_pid;
}

struct status *schema_wait_pause(struct fiber *f, struct schema_wait *w, uint64_t ms)
{
    WAITS_FOR(f, TIME_LOCK, blocker_of(w));
    struct loop *l = w->router->loop;
    uint64_t began = loop_now_ns(l);
    uint64_t until = earlier_time(loop_clock_ns(l) + ms_to_ns(ms), w->give_up_ns);
    uint64_t outer = fiber_set_deadline(f, earlier_time(until, fiber_deadline(f)));
    while (!w->is_victim && !w->has_news && loop_clock_ns(l) < until) {
        if (status_consume(cond_wait(f, &w->woken))) {
            break;
        }
    }
    fiber_set_deadline(f, outer);
    metric_add(metric_counter("sherd_table_lock_wait_microseconds_total", NULL,
                              "Waits for table locks, schema changes and advisory locks"),
               (int64_t)((loop_now_ns(l) - began) / 1000));
    w->has_news &= w->njobs == 0; /* A job has changed, and the caller now looks at it. */
    TRY(fiber_check(f));
    if (w->is_victim) {
        return status_hint(
            status_sql(CONFLICT, "40P01", "deadlock detected"),
            "Transactions waited for each other's schema changes and locks; run this "
            "one again.");
    }
    if (loop_clock_ns(l) >= w->give_up_ns) {
        return status_hint(
            status_sql(UNAVAILABLE, "55P03", "canceling statement due to lock timeout"),
            w->nholders > 0 && w->move_id == 0
                ? "Transactions that have used the table are open; see pg_catalog.sherd_lock_waits."
                : "A schema change has locked the table; see pg_catalog.sherd_jobs and "
                  "sherd_lock_waits.");
    }
    bool is_long = loop_clock_ns(l) - w->since_ns >= ms_to_ns(GUARDED_WAIT_MS);
    /* The holder of an advisory lock may be changing a table. */
    bool may_await_change =
        w->njobs > 0 || w->move_id != 0 || (w->asked_at != 0 && !lock_queue_is_empty(w->router));
    return is_long && may_await_change && w->txn != NULL ? txn_end_guards(f, w->txn) : NULL;
}

static bool is_pending(struct router *r, uint64_t job_id)
{
    SCOPED_ARENA(a);
    uint64_t revision;
    const Sherd__V1__JobDesc *job = meta_job_get(r->meta, job_id, a, &revision);
    return job != NULL && job->schema->state == SHERD__V1__SCHEMA_STATE__SCHEMA_PENDING;
}

struct status *schema_await_announced(struct fiber *f, struct router *r, struct txn *t)
{
    SCOPED_BUF(announced);
    lock_queue_list_announced(r, &announced);
    if (announced.len == 0) {
        return NULL;
    }
    const uint64_t *jobs = (const void *)announced.data;
    struct status *st = NULL;
    struct schema_wait w;
    schema_wait_begin(&w, r, t, 0); /* It waits for no lock, so lock_timeout does not apply. */
    w.njobs = 1;
    for (size_t i = 0; i < announced.len / sizeof(*jobs); i++) {
        w.jobs[0] = jobs[i];
        while (st == NULL && is_pending(r, jobs[i])) {
            st = schema_wait_pause(f, &w, LOOK_MAX_MS);
        }
    }
    schema_wait_end(&w);
    return st;
}

static bool is_ending(struct fiber *f, struct router *r, uint64_t job_id)
{
    SCOPED_ARENA(a);
    uint64_t revision;
    const Sherd__V1__JobDesc *job = meta_job_get(r->meta, job_id, a, &revision);
    if (job == NULL || job->schema->state != SHERD__V1__SCHEMA_STATE__SCHEMA_PENDING) {
        return job == NULL || job->schema->state == SHERD__V1__SCHEMA_STATE__SCHEMA_ABORTED;
    }
    const char *outcome = NULL;
    return !status_consume(txn_outcome(f, r, job->schema->txn_incarnation, job->schema->txn_counter,
                                       &outcome)) &&
           outcome != NULL && strcmp(outcome, "in progress") != 0;
}

bool schema_blockers_last(struct fiber *f, struct router *r, const struct lock_blockers *b)
{
    uint64_t limit = loop_clock_ns(r->loop) + ms_to_ns(ASK_MS);
    uint64_t outer = fiber_set_deadline(f, earlier_time(limit, fiber_deadline(f)));
    int ending = 0;
    while (ending < b->njobs && is_ending(f, r, b->jobs[ending])) {
        ending++;
    }
    fiber_set_deadline(f, outer);
    return ending < b->njobs;
}

/* ---- told to others ---- */

static Sherd__V1__TxnId *pb_id(struct arena *a, uint64_t incarnation, uint64_t counter)
{
    Sherd__V1__TxnId *x = ARENA_NEW(a, Sherd__V1__TxnId);
    sherd__v1__txn_id__init(x);
    x->incarnation = incarnation;
    x->counter = counter;
    return x;
}

static Sherd__V1__WaitEdge *edge_to(struct arena *a, const struct schema_wait *w,
                                    uint64_t incarnation, uint64_t counter)
{
    Sherd__V1__WaitEdge *e = ARENA_NEW(a, Sherd__V1__WaitEdge);
    sherd__v1__wait_edge__init(e);
    struct schema_holder waiter = waiter_of(w);
    e->waiter = waiter.counter != 0 ? pb_id(a, waiter.incarnation, waiter.counter) : NULL;
    e->holder = pb_id(a, incarnation, counter);
    e->wait = w->number;
    e->start = w->txn != NULL ? txn_start(w->txn) : 0;
    if (w->in_name_of.counter != 0) {
        e->start = 1; /* This ranks it last among the victims (shard/participant/locks.h). */
    }
    e->job_id = w->move_id;
    e->timeout_ms = w->txn != NULL ? txn_options(w->txn)->deadlock_timeout_ms : 0;
    e->waited_ms = (loop_clock_ns(w->router->loop) - w->since_ns) / ms_to_ns(1);
    e->session = w->session;
    return e;
}

/* The wait for one job; NULL: that job keeps nobody waiting any more, or is of no transaction. */
static Sherd__V1__WaitEdge *edge_of(struct arena *a, const struct schema_wait *w, uint64_t job_id)
{
    struct router *r = w->router;
    uint64_t revision;
    const Sherd__V1__JobDesc *job = meta_job_get(r->meta, job_id, a, &revision);
    if (job == NULL || job->schema->state != SHERD__V1__SCHEMA_STATE__SCHEMA_PENDING) {
        return NULL;
    }
    if (w->txn != NULL && job->schema->txn_incarnation == r->incarnation &&
        job->schema->txn_counter == txn_counter(w->txn)) {
        return NULL; /* its own change: it waits for another table of the statement */
    }
    Sherd__V1__WaitEdge *e = edge_to(a, w, job->schema->txn_incarnation, job->schema->txn_counter);
    e->job_id = job_id;
    return e;
}

static void kill_wait(struct router *r, const Sherd__V1__WaitEdge *e)
{
    LIST_FOREACH(it, &r->schema_waits)
    {
        struct schema_wait *w = LIST_ITEM(it, struct schema_wait, link);
        if (w->number == e->wait && e->waiter != NULL &&
            e->waiter->incarnation == waiter_of(w).incarnation &&
            e->waiter->counter == waiter_of(w).counter) {
            w->is_victim = true;
            cond_broadcast(&w->woken);
        }
    }
}

static bool is_outdated(const struct schema_wait *w, uint64_t since)
{
    return w->asked_at != 0 && w->asked_at < since;
}

/* Makes the waiters ask again for whom they wait, because a holder may have released its lock and
 * begun to wait itself. Returns the value for is_outdated(), which then holds only for those that
 * have got no answer in time. */
static uint64_t update_holders(struct fiber *f, struct router *r)
{
    uint64_t since = ++r->schema_wait_counter;
    uint64_t give_up_ns = loop_clock_ns(r->loop) + ms_to_ns(ASK_MS / 2);
    bool is_awaited = false;
    LIST_FOREACH(it, &r->schema_waits)
    {
        struct schema_wait *w = LIST_ITEM(it, struct schema_wait, link);
        if (is_outdated(w, since)) {
            is_awaited = w->has_news = true;
            cond_broadcast(&w->woken);
        }
    }
    task_enter(r);
    while (is_awaited && loop_clock_ns(r->loop) < give_up_ns &&
           !status_consume(fiber_sleep(f, ms_to_ns(1)))) {
        is_awaited = false;
        LIST_FOREACH(it, &r->schema_waits)
        {
            is_awaited |= is_outdated(LIST_ITEM(it, struct schema_wait, link), since);
        }
    }
    task_leave(r);
    return since;
}

static struct status *waits_handler(struct fiber *f, struct rpc_context *ctx, const void *request,
                                    void **out_reply, void *handler_ctx)
{
    struct router *r = handler_ctx;
    const Sherd__V1__WaitsRequest *q = request;
    Sherd__V1__WaitsReply *reply = ARENA_NEW(ctx->arena, Sherd__V1__WaitsReply);
    sherd__v1__waits_reply__init(reply);
    *out_reply = reply;
    if (q->kill != NULL) {
        kill_wait(r, q->kill);
        return NULL;
    }
    uint64_t since = q->search && !r->is_closing ? update_holders(f, r) : 0;
    size_t n = r->schema_hooks->count_other_waits(r);
    LIST_FOREACH(it, &r->schema_waits)
    {
        const struct schema_wait *w = LIST_ITEM(it, struct schema_wait, link);
        n += (size_t)(w->njobs + w->nholders);
    }
    reply->edges = ARENA_ARRAY(ctx->arena, Sherd__V1__WaitEdge *, n + 1);
    LIST_FOREACH(it, &r->schema_waits)
    {
        const struct schema_wait *w = LIST_ITEM(it, struct schema_wait, link);
        for (int i = 0; i < w->njobs; i++) {
            Sherd__V1__WaitEdge *e = edge_of(ctx->arena, w, w->jobs[i]);
            if (e != NULL) {
                reply->edges[reply->n_edges++] = e;
            }
        }
        for (int i = 0; i < w->nholders && !is_outdated(w, since); i++) {
            const struct schema_holder *h = &w->holders[i];
            reply->edges[reply->n_edges++] = edge_to(ctx->arena, w, h->incarnation, h->counter);
        }
    }
    r->schema_hooks->add_other_waits(r, ctx->arena, reply);
    return NULL;
}

void schema_waits_register(struct router *r)
{
    list_head_init(&r->schema_waits);
    rpc_register(r->rpc, RPC_COORDINATOR_WAITS, waits_handler, r, false);
}

void schema_waits_unregister(struct router *r)
{
    rpc_register(r->rpc, RPC_COORDINATOR_WAITS, NULL, NULL, false);
}

/* ---- asking for a search ---- */

/* Any shard server may look: this node's own first. */
static void ask(struct fiber *f, struct router *r)
{
    uint64_t nodes[NODE_LIST_MAX + 1] = {r->node_id};
    size_t n = 1 + shard_map_nodes(r->meta, nodes + 1, NODE_LIST_MAX);
    bool is_asked = false;
    for (size_t i = 0; i < n && !is_asked; i++) {
        Sherd__V1__WaitsRequest q = SHERD__V1__WAITS_REQUEST__INIT;
        q.search = true;
        struct arena *a = arena_create(0);
        void *reply = NULL;
        fiber_set_deadline(f, loop_clock_ns(r->loop) + ms_to_ns(ASK_MS));
        is_asked = !status_consume(rpc_call(f, r->rpc, nodes[i], RPC_SHARD_WAITS, &q, a, &reply));
        fiber_set_deadline(f, 0);
        arena_destroy(a);
    }
}

/* When the newest of the waits began that are old enough to be looked at; 0: there is none. */
static uint64_t newest_old(const struct router *r)
{
    uint64_t now = loop_clock_ns(r->loop), newest = 0;
    LIST_FOREACH(it, &r->schema_waits)
    {
        const struct schema_wait *w = LIST_ITEM(it, struct schema_wait, link);
        if (waiter_of(w).counter != 0 && now - w->since_ns >= ms_to_ns(OLD_MS) &&
            w->since_ns > newest) {
            newest = w->since_ns;
        }
    }
    return newest;
}

/* The end of a job on another node's temporary table does not wake the watch (metadata/scheduler/quiet.h). */
static void look_for_ended_jobs(struct fiber *f, struct router *r)
{
    bool awaits_job = false;
    LIST_FOREACH(it, &r->schema_waits)
    {
        awaits_job |= LIST_ITEM(it, struct schema_wait, link)->njobs > 0;
    }
    if (awaits_job) {
        fiber_set_deadline(f, loop_clock_ns(r->loop) + ms_to_ns(ASK_MS));
        status_free(meta_refresh(f, r->meta)); /* It is tried again. */
        fiber_set_deadline(f, 0);
    }
}

/* While anybody waits. A new wait is looked at when it is old enough, the others ever more rarely:
 * what closes a cycle later is a wait of its own. */
static void ask_fiber(struct fiber *f, void *arg)
{
    struct router *r = arg;
    uint64_t seen = 0, due = 0, pause_ms = OLD_MS;
    uint64_t looked_ns = loop_clock_ns(r->loop);
    while (!r->is_closing && !list_is_empty(&r->schema_waits)) {
        if (loop_clock_ns(r->loop) - looked_ns >= ms_to_ns(LOOK_MAX_MS)) {
            look_for_ended_jobs(f, r);
            looked_ns = loop_clock_ns(r->loop);
        }
        uint64_t newest = newest_old(r);
        bool is_new = newest > seen;
        if (is_new || (newest != 0 && loop_clock_ns(r->loop) >= due)) {
            pause_ms = is_new ? OLD_MS : pause_ms * 2 > LOOK_MAX_MS ? LOOK_MAX_MS : pause_ms * 2;
            seen = newest > seen ? newest : seen;
            ask(f, r);
            due = loop_clock_ns(r->loop) + ms_to_ns(pause_ms);
        }
        status_consume(fiber_sleep(f, ms_to_ns(OLD_MS / 2)));
    }
    r->is_asking_waits = false;
}
