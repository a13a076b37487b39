/* See api/conditions.h. These findings need nothing but a status. */
#include "api/conditions.h"

#include "api/disk_text.h"
#include "api/link_faults.h"
#include "base/order.h"
#include "base/scoped.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    ROLE_LEADER_READY = 3, /* of replication/group.h's enum group_role: part of the wire format */
    MEMBERS_FOR_TOLERANCE = 3,
    SHARDS_NAMED = 10,
    LINKS_NAMED = 20,
    MESSAGE_BYTES = 4096,
    REPLICA_BEHIND_ENTRIES = 10000,
    SLOT_BEHIND_MS = 3600000,
};

typedef Sherd__V1__Finding finding;
typedef Sherd__V1__MetaStatusReply status_reply;
typedef Sherd__V1__NodeStatus node_status;

/* ---- lists ---- */

enum condition_id condition_of(const finding *x)
{
    enum condition_id id = 0;
    while (id < CONDITION_COUNT && strcmp(conditions[id].name, x->condition) != 0) {
        id++;
    }
    return id;
}

const char *severity_name(Sherd__V1__Severity s)
{
    if (s == SEVERITY(NOTICE)) {
        return "notice";
    }
    return s == SEVERITY(WARNING) ? "warning" : "critical";
}

void diagnosis_append(struct diagnosis *l, finding *x)
{
    if ((l->count & (l->count - 1)) == 0) { /* The capacity is a power of two. */
        size_t size = l->count * sizeof(void *);
        l->v = (finding **)arena_grow(l->arena, (void *)l->v, size,
                                      size > 0 ? 2 * size : sizeof(void *));
    }
    l->v[l->count++] = x;
}

finding *diagnosis_add(struct diagnosis *l, enum condition_id id, const char *format, ...)
{
    const struct condition *c = &conditions[id];
    char message[MESSAGE_BYTES];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(message, sizeof(message), format, args);
    va_end(args);
    finding *x = ARENA_NEW(l->arena, finding);
    sherd__v1__finding__init(x);
    x->condition = arena_strdup(l->arena, c->name);
    x->severity = c->severity;
    x->count = 1;
    x->message = arena_strdup(l->arena, message);
    x->remedy = c->page != NULL ? arena_printf(l->arena, "%s See docs/%s.", c->remedy, c->page)
                                : arena_strdup(l->arena, c->remedy);
    diagnosis_append(l, x);
    return x;
}

uint32_t condition_total(finding *const *v, size_t count, enum condition_id id)
{
    uint32_t total = 0;
    for (size_t i = 0; i < count; i++) {
        total += strcmp(v[i]->condition, conditions[id].name) == 0 ? v[i]->count : 0;
    }
    return total;
}

struct ranked {
    finding *finding;
    enum condition_id id;
    size_t position;
};

static int compare_ranks(const void *x, const void *y)
{
    const struct ranked *a = x;
    const struct ranked *b = y;
    if (a->finding->severity != b->finding->severity) {
        return a->finding->severity > b->finding->severity ? -1 : 1;
    }
    if (a->id != b->id) {
        return a->id < b->id ? -1 : 1;
    }
    return order_u64(a->position, b->position);
}

Sherd__V1__Verdict *diagnosis_verdict(const struct diagnosis *l)
{
    struct ranked *all = ARENA_ARRAY(l->arena, struct ranked, l->count + 1);
    for (size_t i = 0; i < l->count; i++) {
        all[i] = (struct ranked){l->v[i], condition_of(l->v[i]), i};
    }
    qsort(all, l->count, sizeof(*all), compare_ranks);
    Sherd__V1__Verdict *v = ARENA_NEW(l->arena, Sherd__V1__Verdict);
    sherd__v1__verdict__init(v);
    v->findings = ARENA_ARRAY(l->arena, finding *, l->count + 1);
    for (; v->n_findings < l->count; v->n_findings++) {
        v->findings[v->n_findings] = all[v->n_findings].finding;
    }
    return v;
}

/* ---- shards ---- */

static const char *plural(uint64_t count)
{
    return count == 1 ? "" : "s";
}

static bool is_member(const node_status *n)
{
    return n->node != NULL && n->node->address != NULL &&
           n->node->state != SHERD__V1__NODE_STATE__NODE_GONE;
}

/* Sorted ids, as an array of uint64_t in a buffer. */
static void sort_ids(struct buf *ids)
{
    if (ids->len > 0) {
        qsort(ids->data, ids->len / sizeof(uint64_t), sizeof(uint64_t), compare_u64);
    }
}

static bool has_id(const struct buf *ids, uint64_t id)
{
    return ids->len > 0 && bsearch(&id, ids->data, ids->len / sizeof(id), sizeof(id), compare_u64);
}

static void list_living(const status_reply *r, struct buf *out_nodes, struct buf *out_led_shards)
{
    for (size_t i = 0; i < r->n_nodes; i++) {
        const node_status *n = r->nodes[i];
        if (!is_member(n) || !n->alive) {
            continue;
        }
        buf_put(out_nodes, &n->node->address->node_id, sizeof(uint64_t));
        for (size_t k = 0; k < n->n_replicas; k++) {
            if (n->replicas[k]->role == ROLE_LEADER_READY) {
                buf_put(out_led_shards, &n->replicas[k]->shard_id, sizeof(uint64_t));
            }
        }
    }
    sort_ids(out_nodes);
    sort_ids(out_led_shards);
}

/* Also lists the voters that are down. */
static bool has_majority(const Sherd__V1__ShardDesc *d, const struct buf *living, struct buf *out)
{
    size_t voters = 0;
    size_t up = 0;
    for (size_t i = 0; i < d->n_replicas; i++) {
        if (d->replicas[i]->role == SHERD__V1__REPLICA_ROLE__REPLICA_LEARNER) {
            continue;
        }
        voters++;
        if (has_id(living, d->replicas[i]->node_id)) {
            up++;
        } else {
            buf_printf(out, "%s%" PRIu64, out->len > 0 ? ", " : "", d->replicas[i]->node_id);
        }
    }
    return 2 * up > voters;
}

/* The leader of a quiet shard may not have noticed yet that its followers are gone. Returns the count. */
static uint32_t find_leaderless(struct diagnosis *l, const status_reply *r)
{
    SCOPED_BUF(living);
    SCOPED_BUF(led);
    SCOPED_BUF(down);
    list_living(r, &living, &led);
    uint32_t count = 0;
    for (size_t i = 0; i < r->n_shards; i++) {
        uint64_t id = r->shards[i]->shard_id;
        buf_clear(&down);
        bool can_elect = has_majority(r->shards[i], &living, &down);
        if ((can_elect && has_id(&led, id)) || ++count > SHARDS_NAMED) {
            continue;
        }
        finding *x = can_elect
                         ? diagnosis_add(l, CONDITION_SHARDS_WITHOUT_LEADER,
                                         "shard %" PRIu64 " has no leader", id)
                         : diagnosis_add(l, CONDITION_SHARDS_WITHOUT_LEADER,
                                         "shard %" PRIu64 " has lost its majority. Nodes that "
                                         "are down: %.*s",
                                         id, (int)down.len, (const char *)down.data);
        x->shard_id = id;
    }
    if (count > SHARDS_NAMED) {
        uint32_t more = count - SHARDS_NAMED;
        diagnosis_add(l, CONDITION_SHARDS_WITHOUT_LEADER, "%u more shard%s cannot be used", more,
                      plural(more))
            ->count = more;
    }
    return count;
}

static size_t member_count(const status_reply *r)
{
    size_t count = 0;
    for (size_t i = 0; i < r->n_nodes; i++) {
        count += is_member(r->nodes[i]);
    }
    return count;
}

/* Returns whether all data is available. */
static bool judge_availability(struct diagnosis *l, const status_reply *r)
{
    bool is_available = find_leaderless(l, r) == 0;
    const Sherd__V1__Resilience *x = r->resilience;
    uint64_t drained = 0;
    for (size_t i = 0; i < r->n_nodes; i++) {
        const Sherd__V1__NodeDesc *n = r->nodes[i]->node;
        if (r->nodes[i]->draining && n != NULL && n->address != NULL &&
            n->state == SHERD__V1__NODE_STATE__NODE_LIVE) {
            drained = n->address->node_id;
        }
    }
    if (x != NULL && x->failures < 0 && is_available) {
        diagnosis_add(l, CONDITION_SHARDS_WITHOUT_LEADER, "a group has no majority: %s", x->limit);
        return false;
    }
    if (x != NULL && x->failures >= 0 && x->limit[0] != '\0') {
        diagnosis_add(l, CONDITION_NO_FAILURE_TOLERATED,
                      "the cluster can take %d more failure%s: %s", x->failures,
                      plural((uint64_t)x->failures), x->limit);
    } else if (x != NULL && x->failures == 0 && drained != 0) {
        finding *meant = diagnosis_add(
            l, CONDITION_NO_FAILURE_TOLERATED,
            "the cluster can take no failure while node %" PRIu64 " is drained", drained);
        meant->severity = SEVERITY(NOTICE);
        meant->remedy = arena_strdup(l->arena, "Restart the node, or run \"sherd node keep\".");
    } else if (x != NULL && x->failures == 0 && member_count(r) >= MEMBERS_FOR_TOLERANCE) {
        /* Nothing has failed, and the operator may have meant it. */
        finding *single = diagnosis_add(l, CONDITION_NO_FAILURE_TOLERATED,
                                        "the cluster can take no failure: a group has one voter");
        single->severity = SEVERITY(NOTICE);
        single->remedy = arena_strdup(l->arena, "Give the roles metadata and shard to three nodes "
                                                "each. See docs/operating/nodes.md.");
    }
    return is_available;
}

static void add_texts(struct diagnosis *l, enum condition_id id, char *const *texts, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        diagnosis_add(l, id, "%s", texts[i]);
    }
}

static uint32_t count_unfit_snapshots(const status_reply *r)
{
    uint32_t count = 0;
    for (size_t i = 0; i < r->n_nodes; i++) {
        for (size_t k = 0; r->nodes[i]->alive && k < r->nodes[i]->n_replicas; k++) {
            count += r->nodes[i]->replicas[k]->snapshot_bytes != 0;
        }
    }
    return count;
}

static void judge_replicas(struct diagnosis *l, const status_reply *r)
{
    static const Sherd__V1__ClusterHealth unknown = SHERD__V1__CLUSTER_HEALTH__INIT;
    const Sherd__V1__ClusterHealth *h = r->health != NULL ? r->health : &unknown;
    if (h->shards_underreplicated > 0) {
        diagnosis_add(l, CONDITION_SHARDS_UNDERREPLICATED, "a replica is missing from %u shard%s",
                      h->shards_underreplicated, plural(h->shards_underreplicated))
            ->count = h->shards_underreplicated;
    }
    uint32_t unfit = count_unfit_snapshots(r);
    if (unfit > 0) {
        diagnosis_add(l, CONDITION_REPLICA_DOES_NOT_FIT,
                      "a node has no room for a replica of %u shard%s", unfit, plural(unfit))
            ->count = unfit;
    }
    if (h->lag > REPLICA_BEHIND_ENTRIES) {
        diagnosis_add(l, CONDITION_REPLICA_BEHIND, "a replica is %" PRIu64 " entries behind",
                      h->lag);
    }
    if (h->groups_in_one_region > 0) {
        diagnosis_add(l, CONDITION_GROUPS_IN_ONE_REGION,
                      "the loss of one region would stop %u group%s of replicas",
                      h->groups_in_one_region, plural(h->groups_in_one_region))
            ->count = h->groups_in_one_region;
    }
    add_texts(l, CONDITION_PLACEMENT_RULE_UNMET, r->unmet_rules, r->n_unmet_rules);
    add_texts(l, CONDITION_REPLICA_DIVERGED, r->rebuilt, r->n_rebuilt);
    add_texts(l, CONDITION_REPLICAS_DIFFER, r->differences, r->n_differences);
    if (r->rescue[0] != '\0') {
        diagnosis_add(l, CONDITION_RESCUE_UNDER_WAY, "a rescue is under way: %s", r->rescue);
    }
    if (r->n_rescued > 0) {
        diagnosis_add(l, CONDITION_SHARDS_RESCUED, "%zu shard%s may have lost commits in a rescue",
                      r->n_rescued, plural(r->n_rescued))
            ->count = (uint32_t)r->n_rescued;
    }
}

/* ---- nodes ---- */

static bool has_key(const node_status *n)
{
    return n->disk != NULL &&
           n->disk->encryption != SHERD__V1__ENCRYPTION_STATE__ENCRYPTION_STATE_OFF;
}

static void judge_node(struct diagnosis *l, const node_status *n, bool others_have_keys,
                       bool is_needed_router)
{
    uint64_t id = n->node->address->node_id;
    if (n->low_on_space) {
        diagnosis_add(l, CONDITION_LOW_ON_SPACE, "node %" PRIu64 " is low on disk space", id);
    }
    const char *fault = disk_fault_text(n, l->arena);
    if (fault != NULL) {
        diagnosis_add(l, CONDITION_DISK_STALLS, "%s", fault);
    }
    /* Even a node with only the role router writes rows, to temporary files. */
    if (others_have_keys && n->disk != NULL && !has_key(n)) {
        diagnosis_add(l, CONDITION_NODE_NOT_ENCRYPTED,
                      "node %" PRIu64
                      " has no storage.key_file, although other nodes encrypt their "
                      "data",
                      id);
    }
    for (size_t i = 0; n->health != NULL && i < n->health->n_findings; i++) {
        finding *x = n->health->findings[i];
        enum condition_id kind = condition_of(x);
        if (is_needed_router &&
            (kind == CONDITION_NODE_NOT_READY || kind == CONDITION_NODES_DEAD)) {
            diagnosis_add(l, kind, "no router is left for clients: %s", x->message)->severity =
                SEVERITY(CRITICAL);
        } else {
            diagnosis_append(l, x);
        }
    }
}

static bool answers(const node_status *n)
{
    const Sherd__V1__NodeHealth *h = n->health;
    return n->alive &&
           (h == NULL || condition_total(h->findings, h->n_findings, CONDITION_NODES_DEAD) == 0);
}

static void judge_nodes(struct diagnosis *l, const status_reply *r, bool is_available)
{
    bool any_has_key = false;
    bool any_takes_sql = false;
    for (size_t i = 0; i < r->n_nodes; i++) {
        const node_status *n = r->nodes[i];
        any_has_key |= has_key(n);
        any_takes_sql |= is_member(n) && answers(n) && n->node->role_router && !n->draining;
    }
    for (size_t i = 0; i < r->n_nodes; i++) {
        const node_status *n = r->nodes[i];
        if (!is_member(n)) {
            continue;
        }
        bool is_needed_router = n->node->role_router && !any_takes_sql;
        if (!n->alive && is_needed_router) {
            diagnosis_add(l, CONDITION_NODES_DEAD,
                          "node %" PRIu64 " is down, and no router is left for clients",
                          n->node->address->node_id)
                ->severity = SEVERITY(CRITICAL);
        } else if (!n->alive) {
            diagnosis_add(l, CONDITION_NODES_DEAD, "node %" PRIu64 " is down%s",
                          n->node->address->node_id,
                          is_available ? ", but all data is available" : "");
        }
        judge_node(l, n, any_has_key, is_needed_router);
    }
}

static void judge_links(struct diagnosis *l, const status_reply *r)
{
    struct link_fault *faults = NULL;
    size_t count = link_faults(r, l->arena, &faults);
    for (size_t i = 0; i < count && i < LINKS_NAMED; i++) {
        diagnosis_add(l, CONDITION_LINKS_BROKEN, "%s", faults[i].message)->remedy =
            arena_strdup(l->arena, faults[i].hint);
    }
    if (count > LINKS_NAMED) {
        diagnosis_add(l, CONDITION_LINKS_BROKEN,
                      "%zu more links do not work; \"sherd status --json\" lists all",
                      count - LINKS_NAMED)
            ->count = (uint32_t)(count - LINKS_NAMED);
    }
}

/* ---- archives, slots and transactions ---- */

static void judge_archives(struct diagnosis *l, const status_reply *r)
{
    for (size_t i = 0; i < r->n_archives; i++) {
        const Sherd__V1__ArchiveStatus *x = r->archives[i];
        if (x->damage[0] != '\0') {
            diagnosis_add(l, CONDITION_ARCHIVE_DAMAGED, "archive \"%s\" is damaged: %s", x->name,
                          x->damage)
                ->subject = x->name;
        }
        if (x->needs_full) {
            diagnosis_add(l, CONDITION_ARCHIVE_UNUSABLE,
                          "archive \"%s\" has had no full backup since its damage was found",
                          x->name)
                ->subject = x->name;
        }
    }
}

static void judge_slots(struct diagnosis *l, const status_reply *r)
{
    for (size_t i = 0; i < r->n_slots; i++) {
        const Sherd__V1__SlotStatus *x = r->slots[i];
        if (x->lost_reason[0] != '\0') {
            diagnosis_add(l, CONDITION_SLOT_LOST, "replication slot \"%s\" is lost because %s",
                          x->name, x->lost_reason)
                ->subject = x->name;
        } else if (x->lag_ms > SLOT_BEHIND_MS) {
            diagnosis_add(l, CONDITION_SLOT_BEHIND,
                          "replication slot \"%s\" is %" PRIu64 " minutes behind", x->name,
                          x->lag_ms / 60000)
                ->subject = x->name;
        }
    }
}

void diagnosis_of_status(struct diagnosis *l, const status_reply *r)
{
    judge_nodes(l, r, judge_availability(l, r));
    judge_replicas(l, r);
    judge_links(l, r);
    judge_archives(l, r);
    judge_slots(l, r);
    for (size_t i = 0; i < r->n_long_running; i++) {
        bool is_open = strstr(r->long_running[i], LONG_TRANSACTION_WORDS) != NULL;
        diagnosis_add(l,
                      is_open ? CONDITION_LONG_TRANSACTION : CONDITION_GARBAGE_COLLECTION_HELD_BACK,
                      "%s", r->long_running[i]);
    }
}
