/*
 * Callers on many nodes keep a slow oracle busy, so that their requests go through relays
 * (metadata/timestamps/timestamp_relay.h). Every timestamp must be new, and above all that any node had received
 * before the call began, also while relays fail.
 */
#include "scale_cluster.h"
#include "scale_cost.h"

#include "base/log.h"
#include "base/metrics.h"
#include "base/order.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { NODES = 34, CALLERS_A_NODE = 3, TAKEN_MAX = 1 << 18, PAUSE_NS_MAX = 20000000 };
enum { ENVELOPE_NS = 100000, SILENT_RELAY = 9, STOPPED_RELAY = 17 };

static uint64_t taken[TAKEN_MAX], highest, by_node[NODES + 1];
static size_t taken_count, callers;
static bool is_ending;

static void keep_calling(struct fiber *f, void *arg)
{
    struct scale_node *n = arg;
    while (!is_ending) {
        uint64_t before = highest, ts = 0;
        scale_must(meta_timestamp(f, n->meta, &ts), "a timestamp");
        if (ts <= before || taken_count == TAKEN_MAX) {
            scale_fail("timestamp %zu is %" PRIu64 ", and came after %" PRIu64, taken_count, ts,
                       before);
        }
        highest = ts > highest ? ts : highest;
        taken[taken_count++] = ts;
        by_node[n->id]++;
        scale_must(fiber_sleep(f, loop_random_below(n->loop, PAUSE_NS_MAX)), "sleep");
    }
    callers--;
}

static struct status *never_answer(struct fiber *f, struct rpc_context *ctx, const void *request,
                                   void **out_reply, void *calls)
{
    (void)ctx;
    (void)request;
    (void)out_reply;
    ++*(size_t *)calls;
    TRY(fiber_sleep(f, 3600 * SCALE_SECOND));
    return status_new(UNAVAILABLE, "an hour has passed");
}

static void all_nodes_go_on(void)
{
    for (size_t id = 1; id <= NODES; id++) {
        by_node[id] = 0;
    }
    scale_advance(SCALE_SECOND / 4);
    for (size_t id = 1; id <= NODES; id++) {
        if (by_node[id] < 10) {
            scale_fail("node %zu has received only %" PRIu64 " timestamps", id, by_node[id]);
        }
    }
}

int main(void)
{
    log_set_level(LOG_WARN);
    scale_start(&(struct scale_options){.seed = 1, .data_nodes = NODES});
    scale_prices[PRICE_RPC] = ENVELOPE_NS;
    for (; callers < (size_t)NODES * CALLERS_A_NODE; callers++) {
        struct scale_node *n = &scale.nodes[callers % NODES];
        fiber_spawn(n->loop, FIBER_STACK_SMALL, keep_calling, n);
    }
    all_nodes_go_on();
    int64_t relayed = metric_value(metric_counter("sherd_meta_timestamps_relayed_total", NULL, ""));
    if ((size_t)relayed < taken_count / 3) {
        scale_fail("only %" PRId64 " of %zu timestamps were relayed", relayed, taken_count);
    }

    size_t unanswered = 0;
    rpc_register(scale.nodes[SILENT_RELAY - 1].rpc, RPC_META_TIMESTAMP_RELAY, never_answer,
                 &unanswered, false);
    rpc_register(scale.nodes[STOPPED_RELAY - 1].rpc, RPC_META_TIMESTAMP_RELAY, NULL, NULL, false);
    scale_advance(2 * SCALE_SECOND);
    if (unanswered == 0) {
        scale_fail("nobody has asked node %d", SILENT_RELAY);
    }
    all_nodes_go_on();

    is_ending = true;
    scale_await_zero(&callers);
    qsort(taken, taken_count, sizeof(taken[0]), compare_u64);
    for (size_t i = 1; i < taken_count; i++) {
        if (taken[i] == taken[i - 1]) {
            scale_fail("timestamp %" PRIu64 " was handed out twice", taken[i]);
        }
    }
    printf("%zu timestamps were in order\n", taken_count);
    (void)fflush(stdout);
    _Exit(0); /* the cluster is the process's to reclaim */
}
