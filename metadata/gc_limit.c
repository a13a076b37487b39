/* See gc_limit.h. */
#include "gc_limit.h"

#include "base/order.h"
#include "base/scoped.h"
#include "gc_holds.h"
#include "sherd/v1/vacuum.pb-c.h"
#include "standing.h"

#include <inttypes.h>

struct status *gc_limit_advance(struct fiber *f, struct meta_server *s)
{
    SCOPED_ARENA(a);
    Sherd__V1__MetaTimestampRequest request = SHERD__V1__META_TIMESTAMP_REQUEST__INIT;
    struct rpc_context ctx = {.arena = a};
    void *reply = NULL;
    request.count = 1;
    return meta_handle_timestamp_wait(f, &ctx, &request, &reply, s);
}

/* A node that has no room for a replica need not be low on space, because it is without that replica. */
static bool has_unfit_snapshot(const struct meta_node_seen *leader)
{
    for (size_t i = 0; i < leader->replica_count; i++) {
        if (leader->replicas[i].snapshot_bytes != 0) {
            return true;
        }
    }
    return false;
}

/* On a node without replicas of shards, old row versions take no space. */
bool gc_limit_has_low_node(struct meta_server *s)
{
    for (size_t i = 0; i < s->seen_count; i++) {
        const struct meta_node_seen *seen = &s->seen[i];
        if ((seen->replica_count > 0 && meta_node_low(s, seen->node_id)) ||
            (has_unfit_snapshot(seen) && meta_node_heard(s, seen->node_id))) {
            return true;
        }
    }
    return false;
}

static bool may_be_low_by_now(struct meta_server *s, uint64_t since_ns)
{
    for (size_t i = 0; i < s->seen_count; i++) {
        const struct meta_node_seen *seen = &s->seen[i];
        if (seen->whole_room < 2 * seen->reserve && seen->heard_ns < since_ns &&
            meta_node_heard(s, seen->node_id)) {
            return true;
        }
    }
    return false;
}

/* The DELETE just before a VACUUM may have made a node low on space, and only a heartbeat tells so. */
static struct status *await_news_of_space(struct fiber *f, struct meta_server *s)
{
    enum { APPLYING_MS = 200, LOOK_MS = 20, PATIENCE_MS = META_ATTEMPT_MS * 3 / 4 };
    uint64_t since_ns = loop_now_ns(s->loop) + ms_to_ns(APPLYING_MS);
    uint64_t until_ns = loop_now_ns(s->loop) + ms_to_ns(PATIENCE_MS);
    while (!gc_limit_has_low_node(s) && may_be_low_by_now(s, since_ns) &&
           loop_now_ns(s->loop) < until_ns) {
        TRY(fiber_sleep(f, ms_to_ns(LOOK_MS)));
    }
    return NULL;
}

static char *describe_holder(struct meta_server *s, struct arena *a, uint64_t watermark,
                             bool has_ended_history)
{
    if (watermark == 0) {
        return arena_strdup(a, "a node that has not reported its transactions yet");
    }
    const char *holder = holder_at(&s->fsm.map, watermark);
    if (holder != NULL) {
        return arena_strdup(a, holder);
    }
    for (size_t i = 0; i < s->seen_count; i++) {
        const struct meta_node_seen *seen = &s->seen[i];
        if (seen->oldest_snapshot != 0 && seen->oldest_snapshot <= watermark &&
            meta_node_alive(s, seen->node_id)) {
            return arena_printf(a,
                                "a transaction or a historical read on node %" PRIu64
                                " whose snapshot is %" PRId64 " s old (see pg_stat_activity)",
                                seen->node_id,
                                tso_wall_ms(s->tso.last - seen->oldest_snapshot) / 1000);
        }
    }
    if (has_ended_history) {
        return arena_strdup(a, "transactions that a node may not have reported yet");
    }
    return arena_printf(
        a, "historical reads, which may go back %" PRIu32 " s (storage.gc_ttl)%s",
        s->options.gc_ttl_s,
        gc_limit_has_low_node(s) ? " until a superuser runs VACUUM without a table name" : "");
}

/* A node may have begun transactions since its last heartbeat, so the history since then is kept. */
static void end_history(struct meta_server *s)
{
    enum { SECOND_MS = 1000 };
    uint64_t silent_ms = 0;
    for (size_t i = 0; i < s->seen_count; i++) {
        if (meta_node_alive(s, s->seen[i].node_id)) {
            silent_ms = max_u64(silent_ms, meta_node_silent_ms(s, s->seen[i].node_id));
        }
    }
    uint32_t ttl_s = 1 + (uint32_t)((silent_ms + SECOND_MS / 2) / SECOND_MS);
    s->gc_watermark = max_u64(s->gc_watermark, meta_gc_watermark_for(s, ttl_s));
}

struct status *meta_handle_gc_limit(struct fiber *f, struct rpc_context *ctx, const void *request,
                                    void **out_reply, struct meta_server *s)
{
    const Sherd__V1__MetaGcLimitRequest *q = request;
    if (q->may_end_history) {
        TRY(await_news_of_space(f, s));
    }
    TRY(gc_limit_advance(f, s));
    Sherd__V1__MetaGcLimitReply *reply = ARENA_NEW(ctx->arena, Sherd__V1__MetaGcLimitReply);
    sherd__v1__meta_gc_limit_reply__init(reply);
    reply->has_ended_history = q->may_end_history && gc_limit_has_low_node(s);
    if (reply->has_ended_history) {
        end_history(s);
    }
    reply->watermark = meta_gc_watermark(s);
    TRY(standing_cover(f, s, &reply->watermark));
    reply->holder = describe_holder(s, ctx->arena, reply->watermark, reply->has_ended_history);
    *out_reply = reply;
    return NULL;
}
