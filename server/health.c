/* See health.h. */
#include "health.h"

#include "base/catalog_memory.h"
#include "base/mem.h"
#include "base/store/sizes.h"
#include "base/store_many.h"
#include "lead_probe.h"
#include "links/links.h"
#include "node_disk.h"
#include "router/grpc_serving.h"
#include "router/login_delay.h"
#include "router/refusal.h"

#define LOOK_MS 500
#define CUT_OFF_MS 5000      /* without an answer to a heartbeat, */
#define CUT_OFF_ELECTIONS 4U /* or so many election time-outs if that is longer */

/* NULL if the node can run statements. */
static const char *failure_of(const struct node *n, uint64_t stalled_ms)
{
    if (stalled_ms >= HEALTH_STALLED_MS) {
        return HEALTH_STALLED;
    }
    bool is_cut_off = n->unheard_ms >= CUT_OFF_MS &&
                      n->unheard_ms >= (uint64_t)CUT_OFF_ELECTIONS * n->config->election_ms;
    return is_cut_off ? "this node has no contact to the leader of the metadata group" : NULL;
}

static const char *pause_of(const struct node *n)
{
    if (n->is_stopping) {
        return "this node is stopping";
    }
    if (n->unconfirmed != NULL) {
        return "this node is on another machine, and waits for a majority or the operator to "
               "confirm that";
    }
    if (!n->is_up) {
        return "this node is starting";
    }
    return n->is_draining ? "this node is being drained" : NULL;
}

static void tell_memory(struct node *n)
{
    metric_set(
        metric_gauge("sherd_memory_used_bytes", NULL, "Memory that counts against the limit"),
        (int64_t)mem_used());
    metric_set(metric_gauge("sherd_memory_limit_bytes", NULL,
                            "Memory limit, above which statements are refused"),
               (int64_t)mem_limit());
    metric_set(metric_gauge("sherd_memory_reserved_bytes", NULL,
                            "Memory that is kept free for large changes of the catalog"),
               (int64_t)catalog_memory_reserved());
    metric_set(metric_gauge("sherd_catalog_bytes", NULL, "Estimated memory of the catalog"),
               (int64_t)catalog_memory_size());
    metric_set(metric_gauge("sherd_catalog_work_peak_bytes", NULL,
                            "Most memory that one operation on a whole catalog has been charged"),
               (int64_t)catalog_memory_peak());
    uint64_t cache_bytes = n->state != NULL ? store_cache_bytes(n->state) : 0;
    for (unsigned i = 1; i < LOOPS_MAX; i++) {
        cache_bytes += n->cache.used_bytes[i];
    }
    metric_set(metric_gauge("sherd_cache_bytes", NULL, "Blocks of the state store in memory"),
               (int64_t)cache_bytes);
    uint64_t index_bytes = 0;
    for (unsigned i = 0; i < LOOPS_MAX; i++) {
        index_bytes += n->cache.index_bytes[i];
    }
    metric_set(metric_gauge("sherd_store_index_bytes", NULL,
                            "Memory of the indexes and filters of the state stores' table files"),
               (int64_t)index_bytes);
    metric_set(metric_gauge("sherd_raft_memtable_bytes", NULL,
                            "Memory of the active memtable of the Raft log store"),
               n->log != NULL ? (int64_t)store_get_stats(n->log).active_bytes : 0);
}

struct metric *health_ready_metric(void)
{
    return metric_gauge("sherd_ready", NULL, "1: /ready says 200");
}

void health_tell(struct node *n)
{
    /* A start and a stop may block the loop for long, as when a store recovers. */
    bool is_watched = n->is_up && !n->is_stopping;
    uint64_t stalled_ms = is_watched ? node_loops_stalled_ms(&n->loops) : 0;
    const char *failure = is_watched ? failure_of(n, stalled_ms) : NULL;
    const char *why = failure != NULL ? failure : pause_of(n);
    /* The node stays ready meanwhile, since the call that it awaits may come through a balancer. */
    bool delays_logins = why == NULL && n->router != NULL && router_delays_logins(n->router);
    bool is_serving = why == NULL && !delays_logins;
    if (why == NULL && node_disk_is_avoided(n)) {
        why = "the disk of this node's data directory is slow or has stalled";
    } else if (why == NULL && !n->has_caught_up) {
        why = "the replicas of this node are catching up";
    } else if (why == NULL && n->links != NULL && links_await_peers(n->links)) {
        why = "not all other nodes have connected to this node yet";
    }
    n->not_ready = why;
    metric_set(health_ready_metric(), why == NULL);
    tell_memory(n);
    if (n->http != NULL) {
        if (why == NULL && n->router != NULL) {
            lead_probe_update(http_lead_probe(n->http), n->meta, n->config->node_id);
        }
        http_set_login_delay(n->http, delays_logins);
        http_set_health(n->http, why, is_watched, stalled_ms);
    }
    if (n->router != NULL) {
        router_set_draining(n->router, n->is_draining || n->is_stopping);
    }
    if (n->pgwire != NULL) {
        pgwire_set_refusal(n->pgwire, failure);
    }
    grpc_sql_set_serving(is_serving, n->unconfirmed);
    grpc_front_set_serving(n->front, "", is_serving);
    grpc_front_set_serving(n->front, "sherd.v1.Sql", is_serving && n->router != NULL);
    if (n->sdk_front != NULL) {
        grpc_front_set_serving(n->sdk_front, "", is_serving);
        grpc_front_set_serving(n->sdk_front, "sherd.v1.Sql", is_serving);
    }
}

/* It counts its own periods and not the clock, because a node that was frozen has not asked yet. */
static void look(struct timer *t)
{
    struct node *n = CONTAINER_OF(t, struct node, health_timer);
    n->unheard_ms += LOOK_MS;
    health_tell(n);
    timer_start(n->loop, t, ms_to_ns(LOOK_MS));
}

void health_watch_start(struct node *n)
{
    n->health_timer.fire = look;
    timer_start(n->loop, &n->health_timer, ms_to_ns(LOOK_MS));
    health_tell(n);
}

void health_watch_stop(struct node *n)
{
    timer_stop(&n->health_timer);
    if (n->front != NULL) {
        health_tell(n);
    }
}
