/* How the whole cluster is, as the metadata leader sees it: for metrics, the log and `sherd status`. */
#include "scheduler/sched_index.h"

#include "base/log.h"
#include "base/metrics.h"
#include "scheduler/diverged.h"
#include "keys.h"
#include "scheduler/locality.h"
#include "scheduler/rule_steps.h"
#include "scheduler/rules.h"

#include <inttypes.h>

#define REMIND_PASSES 600u

static uint32_t voters_up(struct meta_server *s, Sherd__V1__ReplicaDesc *const *replicas, size_t n)
{
    uint32_t up = 0;
    for (size_t i = 0; i < n; i++) {
        up += replicas[i]->role == SHERD__V1__REPLICA_ROLE__REPLICA_VOTER &&
              meta_node_alive(s, replicas[i]->node_id);
    }
    return up;
}

/* Also for a node that this leader has never heard from, such as the leader before it. */
static void log_death(struct sched_node_state *node, bool is_dead)
{
    if (node->was_dead == is_dead) {
        return;
    }
    node->was_dead = is_dead;
    if (is_dead) {
        LOGW("scheduler", "node %" PRIu64 " is down: it sends no heartbeats", node->node_id);
    } else {
        LOGI("scheduler", "node %" PRIu64 " is up again", node->node_id);
    }
}

static void look_at_nodes(struct meta_sched *m, Sherd__V1__ClusterHealth *h)
{
    for (size_t i = 0; i < m->view->node_count; i++) {
        uint64_t id = m->view->nodes[i]->address->node_id;
        if (m->view->nodes[i]->state == SHERD__V1__NODE_STATE__NODE_GONE) {
            continue;
        }
        bool is_dead = !meta_node_alive(m->server, id);
        log_death(sched_node_get(m, id), is_dead);
        h->nodes_dead += is_dead;
        if (m->view->nodes[i]->state == SHERD__V1__NODE_STATE__NODE_DRAINING) {
            h->replicas_left += (uint32_t)m->view->replica_counts[i];
        }
    }
}

/* Brings the sums up to date with a shard of the batch. One that lags stays due. */
static void look_at_shard(struct meta_sched *m, struct sched_shard *ss, uint32_t shard_nodes,
                          bool has_regions, Sherd__V1__ClusterHealth *h)
{
    const Sherd__V1__ShardDesc *d = ss->desc;
    struct sched_health now = {0};
    uint64_t lag = 0;
    if (d != NULL) {
        uint32_t factor = rule_of(m, d)->voters;
        now.leaderless = ss->leader_node == 0;
        now.underreplicated = voters_up(m->server, d->replicas, d->n_replicas) <
                              (shard_nodes < factor ? shard_nodes : factor);
        now.in_one_region = has_regions && !placement_has_few_regions(&rule_of(m, d)->stated) &&
                            locality_depends_on_one_region(m, d->replicas, d->n_replicas);
        now.against_rules = sched_is_against_rule(m, ss);
    }
    for (size_t i = 0; d != NULL && i < d->n_replicas; i++) {
        const Sherd__V1__ReplicaStatus *r = sched_report_of(m, ss, d->replicas[i]->node_id);
        if (r != NULL && meta_node_alive(m->server, d->replicas[i]->node_id)) {
            lag = r->lag > lag ? r->lag : lag;
            lag = r->last > r->applied + lag ? r->last - r->applied : lag;
        }
    }
    if (lag > 0) {
        h->lag = lag > h->lag ? lag : h->lag;
        sched_mark(m, ss);
    }
    m->health.leaderless += now.leaderless - ss->health.leaderless;
    m->health.underreplicated += now.underreplicated - ss->health.underreplicated;
    m->health.in_one_region += now.in_one_region - ss->health.in_one_region;
    m->health.against_rules += now.against_rules - ss->health.against_rules;
    ss->health = now;
}

void meta_health_set(struct meta_server *s, const Sherd__V1__ClusterHealth *h)
{
    const struct {
        const char *name, *help;
        uint64_t value;
    } gauges[] = {
        {"sherd_nodes_dead", "Nodes that send no heartbeats", h->nodes_dead},
        {"sherd_shards_leaderless", "Shards without a known leader", h->shards_leaderless},
        {"sherd_shards_underreplicated", "Shards with fewer replicas up than they should have",
         h->shards_underreplicated},
        {"sherd_meta_voters", "Members of the metadata group that are up", h->meta_voters_up},
        {"sherd_replica_lag_entries", "How far the slowest replica is behind its leader", h->lag},
        {"sherd_node_replicas_left", "Replicas on nodes that are being removed", h->replicas_left},
        {"sherd_replicas_differ", "Raft groups with replicas that have diverged or stopped",
         h->replicas_differ},
        {"sherd_replicas_diverged",
         "Replicas whose rows were found to differ from the majority within the last day",
         h->replicas_diverged},
        {"sherd_groups_in_one_region",
         "Raft groups that the loss of one region would stop, in a cluster with three or more "
         "regions",
         h->groups_in_one_region},
        {"sherd_groups_against_rules",
         "Raft groups whose replicas or leader violate a placement rule", h->groups_against_rules},
        {"sherd_rescued_shards",
         "Shards that may have lost commits in a rescue, until acknowledged", h->rescued},
    };
    s->health = *h;
    for (size_t i = 0; i < sizeof(gauges) / sizeof(gauges[0]); i++) {
        metric_set(metric_gauge(gauges[i].name, NULL, gauges[i].help), (int64_t)gauges[i].value);
    }
}

struct status *sched_health(struct fiber *f, struct meta_sched *m)
{
    (void)f;
    struct meta_server *s = m->server;
    Sherd__V1__ClusterHealth h = SHERD__V1__CLUSTER_HEALTH__INIT;
    /* A cluster that has never had more shard nodes lacks nothing. Those that are gone count. */
    uint32_t shard_nodes = 0;
    for (size_t i = 0; i < m->view->node_count; i++) {
        shard_nodes += m->view->nodes[i]->role_shard != 0;
    }
    bool has_regions = locality_has_three_regions(m, false);
    look_at_nodes(m, &h);
    for (size_t i = 0; i < m->batch_count; i++) {
        look_at_shard(m, m->batch[i], shard_nodes, has_regions, &h);
    }
    h.shards_leaderless = m->health.leaderless;
    h.shards_underreplicated = m->health.underreplicated;
    h.groups_in_one_region = m->health.in_one_region;
    h.groups_against_rules =
        m->health.against_rules + !rule_may_lead_metadata(m, s->options.node_id);
    struct arena *a = arena_create(0);
    Sherd__V1__MetaMembers *members;
    struct status *st = members_read(s, a, &members);
    if (st == NULL) {
        h.meta_voters_up = voters_up(s, members->replicas, members->n_replicas);
        h.groups_in_one_region +=
            locality_has_three_regions(m, true) &&
            locality_depends_on_one_region(m, members->replicas, members->n_replicas);
        sched_diverged_health(m, &h);
        h.replicas_differ += sched_compare(m, members);
        h.rescued = (uint32_t)meta_count(&s->fsm.map, META_PREFIX_RESCUED);
        if (h.rescued > 0 && (h.rescued != s->health.rescued || m->pass % REMIND_PASSES == 0)) {
            LOGW("scheduler", "%u shards may have lost commits in a rescue: see \"sherd status\"",
                 h.rescued);
        }
        meta_health_set(s, &h);
    }
    arena_destroy(a);
    return st;
}
