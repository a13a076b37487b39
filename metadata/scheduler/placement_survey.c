/* See metadata/placement_survey.h. */
#include "metadata/placement_survey.h"

#include "base/scoped.h"
#include "cache/client_impl.h"
#include "keys.h"
#include "scheduler.h"

#include <inttypes.h>
#include <stdlib.h>

struct shard_leader {
    uint64_t shard_id, term, node_id;
};

struct placement_survey {
    struct arena *arena;
    const Sherd__V1__MetaStatusReply *status;
    uint32_t default_replicas;
    struct shard_leader *leaders; /* by shard, and the highest term first */
    size_t leader_count;
};

static bool could_hold(const Sherd__V1__NodeDesc *n, bool is_of_oracle)
{
    return n != NULL && n->state == SHERD__V1__NODE_STATE__NODE_LIVE &&
           (is_of_oracle ? n->role_metadata : n->role_shard);
}

uint32_t placement_default_replicas(struct meta_client *c)
{
    return meta_replication_factor(&c->cache);
}

const char *placement_obstacle_now(struct meta_client *c, struct arena *a,
                                   const struct placement_rule *rule, bool is_of_oracle)
{
    Sherd__V1__NodeDesc **nodes = NULL;
    size_t node_count =
        meta_read_all(&c->cache, META_PREFIX_NODE, &sherd__v1__node_desc__descriptor, a, &nodes);
    const char **localities = ARENA_ARRAY(a, const char *, node_count + 1);
    size_t count = 0;
    for (size_t i = 0; i < node_count; i++) {
        if (could_hold(nodes[i], is_of_oracle)) {
            localities[count++] = nodes[i]->locality;
        }
    }
    return placement_obstacle(a, rule, placement_default_replicas(c), localities, count);
}

/* ---- waiting for a new table's shards ---- */

struct stray_search {
    struct meta_client *client;
    const struct placement_rule *rule;
    uint64_t shard_id, epoch; /* of the first shard with a replica outside the regions; or 0 */
};

static bool find_stray(void *ctx, const struct shard_info *s)
{
    struct stray_search *x = ctx;
    SCOPED_ARENA(a);
    for (size_t i = 0; i < s->replica_count; i++) {
        const Sherd__V1__NodeDesc *n = meta_read(
            &x->client->cache, meta_key_in(a, META_PREFIX_NODE, s->replicas[i].node_id, 8),
            &sherd__v1__node_desc__descriptor, a);
        if (n != NULL && !placement_allows_replica(x->rule, n->locality)) {
            x->shard_id = s->shard_id;
            x->epoch = s->epoch;
        }
    }
    return x->shard_id == 0;
}

struct status *placement_await_regions(struct fiber *f, struct meta_client *c,
                                       const Sherd__V1__TableDesc *t,
                                       const struct placement_rule *rule)
{
    enum { LOOK_MS = 50, STUCK_MS = 20000 };
    struct stray_search before = {0};
    for (int same_ms = 0;; same_ms += LOOK_MS) {
        SCOPED_ARENA(a);
        struct stray_search now = {.client = c, .rule = rule};
        shard_map_scan(c, meta_key_in(a, "", t->id, 4), meta_key_in(a, "", t->id + 1, 4),
                       find_stray, &now);
        if (now.shard_id == 0) {
            return NULL;
        }
        same_ms = now.shard_id == before.shard_id && now.epoch == before.epoch ? same_ms : 0;
        before = now;
        struct placement_rule needed = {.replicas = rule->replicas, .regions = rule->regions};
        const char *obstacle = placement_obstacle_now(c, a, &needed, false);
        if (obstacle == NULL && same_ms >= STUCK_MS) {
            obstacle = arena_printf(a, "shard %" PRIu64 " has not moved for %d s", now.shard_id,
                                    STUCK_MS / 1000);
        }
        if (obstacle != NULL) {
            return status_hint(status_sql(INVALID, "55000",
                                          "table \"%s\" has replicas outside its regions: %s",
                                          t->name, obstacle),
                               "Rows that are written now are stored there too. \"sherd status\" "
                               "shows nodes that are down or full. A pinned shard does not move.");
        }
        TRY(fiber_sleep(f, ms_to_ns(LOOK_MS)));
    }
}

/* ---- a survey ---- */

static int compare_leaders(const void *left, const void *right)
{
    const struct shard_leader *x = left, *y = right;
    if (x->shard_id != y->shard_id) {
        return x->shard_id < y->shard_id ? -1 : 1;
    }
    return (x->term < y->term) - (x->term > y->term);
}

struct placement_survey *placement_survey_create(struct arena *a,
                                                 const Sherd__V1__MetaStatusReply *status,
                                                 uint32_t default_replicas)
{
    struct placement_survey *s = ARENA_NEW(a, struct placement_survey);
    size_t reports = 0;
    for (size_t i = 0; i < status->n_nodes; i++) {
        reports += status->nodes[i]->n_replicas;
    }
    *s = (struct placement_survey){a, status, default_replicas,
                                   ARENA_ARRAY(a, struct shard_leader, reports + 1), 0};
    for (size_t i = 0; i < status->n_nodes; i++) {
        const Sherd__V1__NodeStatus *n = status->nodes[i];
        bool is_heard = n->alive && n->node != NULL && n->node->address != NULL;
        for (size_t k = 0; is_heard && k < n->n_replicas; k++) {
            const Sherd__V1__ReplicaStatus *r = n->replicas[k];
            if (r->role == GROUP_LEADER || r->role == GROUP_LEADER_READY) {
                s->leaders[s->leader_count++] =
                    (struct shard_leader){r->shard_id, r->term, n->node->address->node_id};
            }
        }
    }
    qsort(s->leaders, s->leader_count, sizeof(*s->leaders), compare_leaders);
    return s;
}

static uint64_t leader_of(const struct placement_survey *s, uint64_t shard_id)
{
    size_t low = 0, high = s->leader_count;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (s->leaders[middle].shard_id < shard_id) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low < s->leader_count && s->leaders[low].shard_id == shard_id ? s->leaders[low].node_id
                                                                         : 0;
}

static const Sherd__V1__NodeStatus *node_of(const struct placement_survey *s, uint64_t node_id)
{
    for (size_t i = 0; i < s->status->n_nodes; i++) {
        const Sherd__V1__NodeStatus *n = s->status->nodes[i];
        if (n->node != NULL && n->node->address != NULL && n->node->address->node_id == node_id) {
            return n;
        }
    }
    return NULL;
}

const char *placement_survey_obstacle(const struct placement_survey *s,
                                      const struct placement_rule *rule, bool is_of_oracle)
{
    const char **localities = ARENA_ARRAY(s->arena, const char *, s->status->n_nodes + 1);
    size_t count = 0;
    for (size_t i = 0; i < s->status->n_nodes; i++) {
        const Sherd__V1__NodeStatus *n = s->status->nodes[i];
        if (n->alive && could_hold(n->node, is_of_oracle)) {
            localities[count++] = n->node->locality;
        }
    }
    return placement_obstacle(s->arena, rule, s->default_replicas, localities, count);
}

const char *placement_survey_shard(const struct placement_survey *s,
                                   const struct placement_rule *rule, const Sherd__V1__ShardDesc *d)
{
    struct placement_group g = {0};
    for (size_t i = 0; i < d->n_replicas && i < GROUP_REPLICAS_MAX; i++) {
        const Sherd__V1__NodeStatus *n = node_of(s, d->replicas[i]->node_id);
        if (n != NULL) {
            g.localities[g.count++] = n->node->locality;
            g.voters_up +=
                n->alive && d->replicas[i]->role == SHERD__V1__REPLICA_ROLE__REPLICA_VOTER;
        }
    }
    const Sherd__V1__NodeStatus *leader = node_of(s, leader_of(s, d->shard_id));
    g.leader_locality = leader != NULL ? leader->node->locality : NULL;
    const char *departure = placement_departure(s->arena, rule, &g);
    return departure != NULL
               ? arena_printf(s->arena, "shard %" PRIu64 " %s", d->shard_id, departure)
               : NULL;
}

const char *placement_survey_range(const struct placement_survey *s,
                                   const struct placement_rule *rule, struct slice start,
                                   struct slice end)
{
    Sherd__V1__ShardDesc *const *shards = s->status->shards; /* in key order */
    size_t low = 0, high = s->status->n_shards;
    while (low + 1 < high) {
        size_t middle = (low + high) / 2;
        if (slice_cmp(sched_start_of(shards[middle]), start) <= 0) {
            low = middle;
        } else {
            high = middle;
        }
    }
    for (; low < s->status->n_shards && slice_cmp(sched_start_of(shards[low]), end) < 0; low++) {
        const char *departure = placement_survey_shard(s, rule, shards[low]);
        if (departure != NULL) {
            return departure;
        }
    }
    return NULL;
}

const char *placement_survey_oracle(const struct placement_survey *s,
                                    const struct placement_rule *rule)
{
    const Sherd__V1__NodeStatus *leader = node_of(s, s->status->leader_node);
    struct placement_group g = {.leader_locality = leader != NULL ? leader->node->locality : NULL};
    const char *departure = placement_departure(s->arena, rule, &g);
    return departure != NULL ? arena_printf(s->arena, "the metadata group %s", departure) : NULL;
}

bool placement_strays(const char *regions, const char *of_parent)
{
    return of_parent != NULL && of_parent[0] != '\0' &&
           (regions == NULL || strcmp(regions, of_parent) != 0);
}
