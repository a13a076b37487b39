/* See gc_limit.h. */
#include "gc_limit.h"

#include "base/scoped.h"
#include "past.h"
#include "sherd/v1/vacuum.pb-c.h"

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

static char *describe_holder(struct meta_server *s, struct arena *a, uint64_t watermark)
{
    if (watermark == 0) {
        return arena_strdup(a, "a node that has not reported its transactions yet");
    }
    if (meta_oldest_hold(&s->fsm.map) <= watermark) {
        return arena_strdup(a, "an archive, a backup or a copy of a table (see sherd_jobs and "
                               "\"sherd backup status\")");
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
    return arena_printf(a, "historical reads, which may go back %" PRIu32 " s (storage.gc_ttl)",
                        s->options.gc_ttl_s);
}

struct status *meta_handle_gc_limit(struct fiber *f, struct rpc_context *ctx, const void *request,
                                    void **out_reply, struct meta_server *s)
{
    (void)request;
    TRY(gc_limit_advance(f, s));
    Sherd__V1__MetaGcLimitReply *reply = ARENA_NEW(ctx->arena, Sherd__V1__MetaGcLimitReply);
    sherd__v1__meta_gc_limit_reply__init(reply);
    reply->watermark = meta_gc_watermark(s);
    reply->holder = describe_holder(s, ctx->arena, reply->watermark);
    *out_reply = reply;
    return NULL;
}
