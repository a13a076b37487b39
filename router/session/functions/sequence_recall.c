/* See sequence_recall.h. */
#include "sequence_recall.h"

#include "base/scoped.h"
#include "router_internal.h"

enum { LOOKS_MAX = 3 };

static bool ask_holder(struct fiber *f, struct router *r, uint64_t holder,
                       const Sherd__V1__RecallRequest *q, uint64_t until_ns,
                       struct sequence_rest *out)
{
    SCOPED_ARENA(a);
    void *message = NULL;
    uint64_t outer = fiber_deadline(f);
    fiber_set_deadline(f, outer != 0 && outer < until_ns ? outer : until_ns);
    struct status *st = rpc_call(f, r->rpc, holder, RPC_COORDINATOR_RECALL, q, a, &message);
    fiber_set_deadline(f, outer);
    *out = (struct sequence_rest){0};
    if (status_consume(st)) {
        return false;
    }
    const Sherd__V1__RecallReply *reply = message;
    *out = (struct sequence_rest){
        .ticket = reply->rest_ticket, .after = reply->rest_after, .last = reply->rest_last};
    return true;
}

struct status *sequence_recall(struct fiber *f, struct router *r, uint64_t sequence,
                               const Sherd__V1__MetaSequenceReply *refusal,
                               struct sequence_rest *out)
{
    Sherd__V1__RecallRequest q = SHERD__V1__RECALL_REQUEST__INIT;
    q.sequence_id = sequence;
    uint64_t expired_ns = loop_clock_ns(r->loop) + ms_to_ns(refusal->recall_ms);
    if (ask_holder(f, r, refusal->holder, &q, expired_ns, out)) {
        return NULL;
    }
    uint64_t now = loop_clock_ns(r->loop); /* The sleep reports a cancellation or a deadline. */
    return now < expired_ns ? fiber_sleep(f, expired_ns - now) : NULL;
}

struct status *sequence_look_closely(struct fiber *f, struct router *r,
                                     Sherd__V1__MetaSequenceRequest *look,
                                     Sherd__V1__MetaSequenceReply *io_reply)
{
    Sherd__V1__RecallRequest q = SHERD__V1__RECALL_REQUEST__INIT;
    q.sequence_id = look->sequence_id;
    q.only_shows = true;
    bool is_silent = false;
    for (int i = 0; i < LOOKS_MAX && io_reply->holder != 0; i++) {
        struct sequence_rest rest;
        int64_t end = io_reply->first;
        uint64_t until_ns = loop_clock_ns(r->loop) + ms_to_ns(META_SEQUENCE_LEASE_MS * 11 / 10);
        is_silent = !ask_holder(f, r, io_reply->holder, &q, until_ns, &rest);
        if (is_silent && look->ordered_for == 0) {
            return fiber_check(f);
        }
        if (rest.ticket != 0) {
            io_reply->first = rest.after;
            return NULL;
        }
        uint64_t now =
            loop_clock_ns(r->loop); /* Once the block has expired, the leader voids it. */
        TRY(is_silent && now < until_ns ? fiber_sleep(f, until_ns - now) : NULL);
        look->may_hold = false;
        TRY(meta_sequence(f, r->meta, look, io_reply));
        if (!is_silent && io_reply->first == end) {
            return NULL;
        }
    }
    return is_silent && io_reply->holder != 0
               ? status_hint(status_sql(UNAVAILABLE, "57P03",
                                        "the node that draws from the sequence does not answer"),
                             "Read its last value again.")
               : NULL;
}

static struct status *on_recall(struct fiber *f, struct rpc_context *ctx, const void *request,
                                void **out_reply, void *router)
{
    const Sherd__V1__RecallRequest *q = request;
    struct router *r = router;
    struct sequence_rest rest = {0};
    if (!q->only_shows) {
        rest = sequence_block_give_up(r, q->sequence_id);
    } else if (!r->is_closing) {
        task_enter(r);
        struct status *st = sequence_block_show(f, r, q->sequence_id, &rest);
        task_leave(r);
        TRY(st);
    }
    Sherd__V1__RecallReply *reply = ARENA_NEW(ctx->arena, Sherd__V1__RecallReply);
    sherd__v1__recall_reply__init(reply);
    reply->rest_ticket = rest.ticket;
    reply->rest_after = rest.after;
    reply->rest_last = rest.last;
    *out_reply = reply;
    return NULL;
}

void sequence_recall_register(struct router *r)
{
    rpc_register(r->rpc, RPC_COORDINATOR_RECALL, on_recall, r, false);
}

void sequence_recall_unregister(struct router *r)
{
    rpc_register(r->rpc, RPC_COORDINATOR_RECALL, NULL, NULL, false);
}
