/*
 * Stands before some handlers of all nodes, and holds up single calls while everything else goes on:
 *
 *   a write of the standby's job       until a successor has written newer rows
 *   the decision of a schema change    until a round has passed its timestamp
 *   the steps of a commit              so that a demotion finds it pending
 *   a scan for the standby             in the seeds with large shards, where it is no fault and never ends
 */
#include "sites.h"

#include "api/timestamps.h"
#include "metadata/site.h"
#include "participant/fences.h"
#include "participant/work.h"
#include "rpc_impl.h"
#include "server_impl.h"
#include "sherd/v1/archive.pb-c.h"

enum {
    SCAN_MS = 500, /* for one large shard; they take turns */
    LAG_MS = 2500, /* Up to this lag, rounds are likely to go on. */
    NOTES_SCANS =
        4, /* The notes of a large shard last for so many scans, whatever else delays a round. */
    SCANS_KEPT = 64,
};

static rpc_handler handlers[RPC_METHOD_MAX]; /* the nodes' own */

static struct sim_site *site_of(const struct rpc_node *rpc)
{
    for (struct sim_site *s = sites.at; s < sites.at + 2; s++) {
        if (s->cluster->nodes[rpc->id].threads[rpc->index] == rpc->loop) {
            return s;
        }
    }
    FAIL("a node of neither site has got a call");
}

static struct status *handle_at(struct fiber *f, struct rpc_context *ctx, enum rpc_method method,
                                const void *request, void **out_reply, uint64_t at_ns)
{
    if (at_ns > now()) {
        TRY(fiber_sleep(f, at_ns - now()));
    }
    const struct method *m =
        &ctx->node->methods[method]; /* Its server may have stopped meanwhile. */
    return m->handler != NULL ? handlers[method](f, ctx, request, out_reply, m->handler_ctx)
                              : rpc_not_served(ctx->node, method);
}

/* ---- the job's writes ---- */

static struct status *on_write(struct fiber *f, struct rpc_context *ctx, const void *request,
                               void **out_reply, void *server)
{
    static uint64_t run, until_ns;
    (void)server;
    const Sherd__V1__WriteRequest *q = request;
    struct sim_site *s = site_of(ctx->node);
    bool is_of_job = q->table_id == SITE_FENCE_ID;
    if (is_of_job && site_faults_may_strike() && now() > until_ns && below(40) == 0) {
        sites_tell(s, "the writes of the job on node %d are held up", (int)ctx->from_node);
        run = q->schema_version;
        until_ns = site_faults_in_ms(1000 + below(2500));
        site_faults_move_job(s, ctx->from_node);
    }
    return handle_at(f, ctx, RPC_SHARD_WRITE, q, out_reply,
                     is_of_job && q->schema_version == run ? until_ns : 0);
}

/* ---- commits ---- */

static struct status *on_meta_txn(struct fiber *f, struct rpc_context *ctx, const void *request,
                                  void **out_reply, void *server)
{
    (void)server;
    const Sherd__V1__MetaTxnRequest *q = request;
    bool has_job = false; /* Then it may have prepared rows, for which a round waits. */
    for (size_t i = 0; i < q->n_puts; i++) {
        has_job |= meta_key_has(pb_slice(q->puts[i]->key), "job/");
    }
    bool is_late = q->commit != 0 && sites.has_faults && below(has_job ? 6 : 3) == 0;
    return handle_at(f, ctx, RPC_META_TXN, q, out_reply,
                     is_late ? site_faults_in_ms(500 + below(900)) : 0);
}

static uint64_t time_of_commit_step(const struct rpc_context *ctx)
{
    bool is_late = sites.has_faults && sites_is_leaving(site_of(ctx->node)) && below(2) == 0;
    return is_late ? site_faults_in_ms(below(300)) : 0;
}

static struct status *on_prepare(struct fiber *f, struct rpc_context *ctx, const void *request,
                                 void **out_reply, void *server)
{
    (void)server;
    return handle_at(f, ctx, RPC_SHARD_PREPARE, request, out_reply, time_of_commit_step(ctx));
}

static struct status *on_finalize(struct fiber *f, struct rpc_context *ctx, const void *request,
                                  void **out_reply, void *server)
{
    (void)server;
    return handle_at(f, ctx, RPC_SHARD_FINALIZE, request, out_reply, time_of_commit_step(ctx));
}

/* NULL unless this loop leads the shard. */
static const struct part *find_part(const struct shard_server *server, uint64_t shard_id)
{
    const struct replica *r = server->replicas;
    while (r != NULL && r->shard_id != shard_id) {
        r = r->hh.next;
    }
    return r != NULL ? r->part : NULL;
}

/* M11. The rows would not show a breach, because the last round waits for these commits too (M1). */
static struct status *on_fence(struct fiber *f, struct rpc_context *ctx, const void *request,
                               void **out_reply, void *server)
{
    const Sherd__V1__FenceRequest *q = request;
    const struct part *p = q->table_id == SITE_FLAG_ID ? find_part(server, q->shard_id) : NULL;
    uint64_t term = p != NULL ? p->term : 0;
    TRY(handle_at(f, ctx, RPC_SHARD_FENCE, q, out_reply, 0));
    p = term != 0 ? find_part(server, q->shard_id) : NULL;
    if (p == NULL || p->term != term || state_fence(p->state, SITE_FLAG_ID) != q->version) {
        return NULL;
    }
    LIST_FOREACH(it, &p->works)
    {
        const struct work *w = LIST_ITEM(it, struct work, link);
        if (w->state != WORK_OPEN && fences_site_refuses(p, w)) {
            FAIL("shard %d has confirmed a demotion while a commit is pending", (int)q->shard_id);
        }
    }
    return NULL;
}

/* ---- exports ---- */

/* Returns when the node is to answer. */
static uint64_t see_survey(const struct rpc_context *ctx, const struct shard_server *server)
{
    struct sim_site *s = site_of(ctx->node);
    bool is_late = false;
    uint64_t stored = sites_other(s)->stored;
    for (const struct replica *r = server->replicas; r != NULL; r = r->hh.next) {
        const struct part *p = r->part;
        if (p != NULL && p->newest_write > stored) {
            bool may_sleep = ctx->from_node != ctx->node->id && list_is_empty(&p->works) &&
                             p->newest_write < stored + tso_of_wall(LAG_MS);
            is_late |= site_faults_at_survey(
                s, may_sleep ? &s->cluster->nodes[ctx->node->id] : NULL, p->newest_write);
        }
    }
    return is_late ? site_faults_in_ms(400) : 0;
}

static uint64_t scanned[SCANS_KEPT]; /* the moments of the last large scans */
static size_t scan_count;

/* All other exports read one timestamp, or the earlier values too. */
static bool needs_large_scan(const Sherd__V1__ExportRequest *q)
{
    if (!sites.has_large_shards || !q->is_for_standby || q->from >= q->to || q->with_before) {
        return false;
    }
    int since = 0;
    for (size_t i = 0; i < SCANS_KEPT; i++) {
        since += scanned[i] >= q->from && scanned[i] < q->to;
    }
    return q->with_base || since > NOTES_SCANS;
}

static struct status *on_export(struct fiber *f, struct rpc_context *ctx, const void *request,
                                void **out_reply, void *server)
{
    static uint64_t busy_until_ns;
    const Sherd__V1__ExportRequest *q = request;
    if (q->is_survey) {
        return handle_at(f, ctx, RPC_SHARD_EXPORT, q, out_reply, see_survey(ctx, server));
    }
    if (!needs_large_scan(q)) {
        return handle_at(f, ctx, RPC_SHARD_EXPORT, q, out_reply, 0);
    }
    if (q->avoids_scan) {
        Sherd__V1__ExportReply *reply = *out_reply = ARENA_NEW(ctx->arena, Sherd__V1__ExportReply);
        sherd__v1__export_reply__init(reply);
        reply->needs_scan = true;
        return NULL;
    }
    TRY(handle_at(f, ctx, RPC_SHARD_EXPORT, q, out_reply, 0));
    while (now() < busy_until_ns) {
        TRY(fiber_sleep(f, busy_until_ns - now()));
    }
    scanned[scan_count++ % SCANS_KEPT] = q->to;
    busy_until_ns = now() + SCAN_MS * MS;
    return fiber_sleep(f, SCAN_MS * MS);
}

/* ---- stepping in ---- */

static void step_in(struct rpc_node *rpc)
{
    static const struct {
        enum rpc_method method;
        rpc_handler handler;
    } own[] = {{RPC_SHARD_WRITE, on_write},     {RPC_META_TXN, on_meta_txn},
               {RPC_SHARD_PREPARE, on_prepare}, {RPC_SHARD_FINALIZE, on_finalize},
               {RPC_SHARD_FENCE, on_fence},     {RPC_SHARD_EXPORT, on_export}};
    for (size_t i = 0; i < sizeof(own) / sizeof(*own); i++) {
        struct method *m = &rpc->methods[own[i].method];
        if (m->handler != NULL && m->handler != own[i].handler) {
            handlers[own[i].method] = m->handler;
            *m = (struct method){own[i].handler, m->handler_ctx, false};
        }
    }
}

void slow_calls_step_in(const struct sim_site *s)
{
    for (int i = 1; i <= s->cluster->node_count; i++) {
        const struct cluster_node *n = &s->cluster->nodes[i];
        if (!n->is_booted) {
            continue;
        }
        const struct rpc_loops *loops = n->rpc->loops;
        step_in(n->rpc);
        for (unsigned k = 1; loops != NULL && k < n->loop_count; k++) {
            if (loops->at[k].node != NULL) {
                step_in(loops->at[k].node);
            }
        }
    }
}
