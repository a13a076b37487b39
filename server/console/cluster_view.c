/*
 * The state of nodes and shards.
 *
 * It comes from the metadata leader if that answers in time. Otherwise this node makes the same
 * message itself, from its cached shard map and from the reports of the nodes that it can reach.
 * Everything after that is the same for both, and takes O(n log n) for n replicas.
 */
#include "console_internal.h"

#include "api/conditions.h"
#include "api/disk_text.h"
#include "api/link_faults.h"
#include "api/pb.h"
#include "assess.h"
#include "base/scoped.h"
#include "quorum.h"
#include "router/load.h"
#include "security.h"
#include "verdict/verdict.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define LEADERLESS_SHOWN 10
#define BUSIEST_SHOWN 3
#define TABLES_SHOWN 200 /* with the notable shards */

typedef Sherd__V1__MetaStatusReply status_reply;

struct shard_view {
    const Sherd__V1__ShardDesc *desc;
    uint64_t leader, term; /* leader: a node; 0 if no living node reports that it leads */
    uint64_t bytes, disk_bytes, lag, requests, writes, cpu_us;
    double weight; /* the estimated bytes of all tables in it */
    bool is_shown;
};

struct cluster_view {
    status_reply *status;
    bool is_from_leader;
    struct shard_view *shards; /* in key order */
    struct shard_view **by_id;
};

/* ---- the known nodes ---- */

struct decoded_list {
    const ProtobufCMessageDescriptor *type;
    struct arena *arena;
    struct buf pointers;
};

static bool decode_value(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    (void)key;
    (void)revision;
    struct decoded_list *l = ctx;
    void *message = NULL;
    if (!status_consume(pb_unpack(l->type, l->arena, value, &message))) {
        buf_put(&l->pointers, &message, sizeof(message));
    }
    return true;
}

/* An array of pointers to the cached messages under a prefix. */
static void *cached(struct node *n, const char *prefix, const ProtobufCMessageDescriptor *type,
                    struct arena *a, size_t *out_count)
{
    struct decoded_list l = {.type = type, .arena = a};
    if (n->meta != NULL) {
        meta_scan(console_meta(n), slice_str(prefix), decode_value, &l);
    }
    *out_count = l.pointers.len / sizeof(void *);
    void **all = ARENA_ARRAY(a, void *, *out_count + 1);
    slice_copy((uint8_t *)all, buf_slice(&l.pointers));
    buf_deinit(&l.pointers);
    return all;
}

static bool is_member(const Sherd__V1__NodeDesc *d)
{
    return d != NULL && d->address != NULL && d->state != SHERD__V1__NODE_STATE__NODE_GONE;
}

static void add_id(uint64_t *ids, size_t *count, uint64_t id)
{
    for (size_t i = 0; i < *count; i++) {
        if (ids[i] == id) {
            return;
        }
    }
    ids[(*count)++] = id;
}

size_t cluster_node_ids(struct node *n, struct arena *a, uint64_t **out)
{
    size_t known = 0, count = 0;
    Sherd__V1__NodeDesc **nodes = cached(n, "node/", &sherd__v1__node_desc__descriptor, a, &known);
    uint64_t *ids = *out = ARENA_ARRAY(a, uint64_t, known + (size_t)2 * CONFIG_PEERS_MAX + 1);
    for (size_t i = 0; i < known; i++) {
        if (is_member(nodes[i])) {
            ids[count++] = nodes[i]->address->node_id;
        }
    }
    /* A node that has never heard from the metadata group has only its identity and configuration. */
    for (int i = 0; known == 0 && i < n->identity.peer_count; i++) {
        add_id(ids, &count, n->identity.peers[i].node_id);
    }
    for (int i = 0; known == 0 && n->identity.peer_count == 0 && i < n->config->peer_count; i++) {
        add_id(ids, &count, n->config->peers[i].node_id);
    }
    add_id(ids, &count, console_own_id(n));
    return count;
}

/* ---- gathering ---- */

static void add_links(status_reply *r, const Sherd__V1__NodeReport *report, struct arena *a)
{
    size_t size = r->n_links * sizeof(void *), added = report->n_links * sizeof(void *);
    if (added > 0) {
        r->links = arena_grow(a, r->links, size, size + added);
        memcpy(r->links + r->n_links, report->links, added);
        r->n_links += report->n_links;
    }
}

static status_reply *status_without_leader(struct fiber *f, struct node *n, struct arena *a)
{
    status_reply *r = ARENA_NEW(a, status_reply);
    sherd__v1__meta_status_reply__init(r);
    r->shards = cached(n, "shard/", &sherd__v1__shard_desc__descriptor, a, &r->n_shards);
    size_t known = 0;
    Sherd__V1__NodeDesc **descs = cached(n, "node/", &sherd__v1__node_desc__descriptor, a, &known);
    uint64_t *ids = ARENA_ARRAY(a, uint64_t, known + 1);
    r->nodes = ARENA_ARRAY(a, Sherd__V1__NodeStatus *, known + 1);
    for (size_t i = 0; i < known; i++) {
        if (is_member(descs[i])) {
            Sherd__V1__NodeStatus *s = ARENA_NEW(a, Sherd__V1__NodeStatus);
            sherd__v1__node_status__init(s);
            s->node = descs[i];
            ids[r->n_nodes] = descs[i]->address->node_id;
            r->nodes[r->n_nodes++] = s;
        }
    }
    if (r->n_nodes == 0) {
        return r;
    }
    Sherd__V1__NodeReportRequest q = SHERD__V1__NODE_REPORT_REQUEST__INIT;
    q.replicas = true;
    struct console_answers all = console_ask(f, n->rpc, ids, r->n_nodes, RPC_NODE_REPORT, &q, a);
    for (size_t i = 0; i < r->n_nodes; i++) {
        const Sherd__V1__NodeReport *report = all.replies[i];
        r->nodes[i]->alive = report != NULL || n->link->is_connected(n->link, ids[i]);
        if (report != NULL) {
            r->nodes[i]->replicas = report->replicas;
            r->nodes[i]->n_replicas = report->n_replicas;
            r->nodes[i]->low_on_space = report->low_on_space;
            r->nodes[i]->disk = report->disk;
            add_links(r, report, a);
        }
    }
    return r;
}

static int by_shard_id(const void *a, const void *b)
{
    uint64_t x = (*(struct shard_view *const *)a)->desc->shard_id,
             y = (*(struct shard_view *const *)b)->desc->shard_id;
    return (x > y) - (x < y);
}

static struct shard_view *find_shard(const struct cluster_view *v, uint64_t shard_id)
{
    Sherd__V1__ShardDesc desc = {.shard_id = shard_id};
    struct shard_view wanted = {.desc = &desc}, *key = &wanted;
    struct shard_view **found =
        bsearch(&key, v->by_id, v->status->n_shards, sizeof(void *), by_shard_id);
    return found != NULL ? *found : NULL;
}

static void add_replica(struct shard_view *s, uint64_t node_id, const Sherd__V1__ReplicaStatus *r)
{
    uint64_t unapplied = r->last > r->applied ? r->last - r->applied : 0;
    uint64_t lag = r->lag > unapplied ? r->lag : unapplied;
    s->lag = lag > s->lag ? lag : s->lag;
    if (r->role == GROUP_LEADER_READY && r->term >= s->term) {
        s->leader = node_id;
        s->term = r->term;
        s->bytes = r->bytes;
        s->disk_bytes = disk_bytes_of(r);
        s->requests = r->request_rate;
        s->writes = r->write_rate;
        s->cpu_us = r->cpu_us;
    } else if (s->leader == 0 && r->bytes > s->bytes) {
        s->bytes = r->bytes;
        s->disk_bytes = disk_bytes_of(r);
    }
}

static const Sherd__V1__NodeStatus *find_node(const status_reply *r, uint64_t node_id)
{
    for (size_t i = 0; i < r->n_nodes; i++) {
        if (is_member(r->nodes[i]->node) && r->nodes[i]->node->address->node_id == node_id) {
            return r->nodes[i];
        }
    }
    return NULL;
}

/* The leader of a quiet shard may not have noticed yet that its followers are gone. */
static bool has_majority(const status_reply *r, const Sherd__V1__ShardDesc *d)
{
    size_t voters = 0, up = 0;
    for (size_t i = 0; i < d->n_replicas; i++) {
        if (d->replicas[i]->role == SHERD__V1__REPLICA_ROLE__REPLICA_VOTER) {
            const Sherd__V1__NodeStatus *node = find_node(r, d->replicas[i]->node_id);
            voters++;
            up += node != NULL && node->alive;
        }
    }
    return 2 * up > voters;
}

static struct cluster_view gather(struct fiber *f, struct node *n, struct arena *a)
{
    struct cluster_view v = {0};
    if (!status_consume(quorum_check(n))) {
        uint64_t outer =
            fiber_set_deadline(f, loop_clock_ns(n->loop) + ms_to_ns(CONSOLE_PATIENCE_MS));
        v.is_from_leader = !status_consume(meta_status(f, n->meta, a, &v.status));
        if (v.is_from_leader) {
            assess_status(f, n, a, v.status);
        }
        fiber_set_deadline(f, outer);
    }
    if (!v.is_from_leader) {
        v.status = status_without_leader(f, n, a);
    }
    const status_reply *r = v.status;
    v.shards = ARENA_ARRAY(a, struct shard_view, r->n_shards + 1);
    v.by_id = ARENA_ARRAY(a, struct shard_view *, r->n_shards + 1);
    for (size_t i = 0; i < r->n_shards; i++) {
        v.shards[i].desc = r->shards[i];
        v.by_id[i] = &v.shards[i];
    }
    qsort(v.by_id, r->n_shards, sizeof(void *), by_shard_id);
    bool is_any_down = false;
    for (size_t i = 0; i < r->n_nodes; i++) {
        const Sherd__V1__NodeStatus *node = r->nodes[i];
        is_any_down |= is_member(node->node) && !node->alive;
        for (size_t k = 0; is_member(node->node) && node->alive && k < node->n_replicas; k++) {
            struct shard_view *s = find_shard(&v, node->replicas[k]->shard_id);
            if (s != NULL) {
                add_replica(s, node->node->address->node_id, node->replicas[k]);
            }
        }
    }
    for (size_t i = 0; is_any_down && i < r->n_shards; i++) {
        v.shards[i].leader = has_majority(r, v.shards[i].desc) ? v.shards[i].leader : 0;
    }
    return v;
}

/* ---- the sizes of tables ---- */

static double weight_in_each_shard(const struct console_table *t)
{
    return 1 + (t->rows > 0 ? t->rows * t->row_bytes / (double)t->shard_count : 0);
}

/* Only shards have a measured size. Tables that share one divide it by their statistics, which also
 * stand in for rows that are still in memory. */
struct console_tables cluster_tables(struct fiber *f, struct node *n, struct router *r,
                                     struct arena *a)
{
    struct cluster_view v = gather(f, n, a);
    struct console_tables all = console_tables(r, a);
    for (int pass = 0; pass < 2; pass++) {
        for (struct console_table *t = all.v; t < all.v + all.count; t++) {
            for (size_t i = 0; i < t->shard_count; i++) {
                struct shard_view *s = find_shard(&v, t->shards[i]);
                double weight = weight_in_each_shard(t);
                if (s != NULL && pass == 0) {
                    s->weight += weight;
                } else if (s != NULL) {
                    double share = (double)s->bytes * weight / s->weight;
                    t->bytes += (uint64_t)(s->bytes > 0 ? share : weight - 1);
                    t->disk_bytes += (uint64_t)((double)s->disk_bytes * weight / s->weight);
                }
            }
        }
    }
    return all;
}

/* ---- the load of tables, for the heat map ---- */

typedef Sherd__V1__TableLoad table_load;

static bool can_tell(const Sherd__V1__NodeStatus *s)
{
    bool has_requests = false;
    for (size_t i = 0; i < s->n_replicas; i++) {
        has_requests |= s->replicas[i]->request_rate > 0;
    }
    return has_requests && s->alive && s->node != NULL && s->node->address != NULL;
}

static int load_order(const void *a, const void *b)
{
    uint64_t x = (*(table_load *const *)a)->shard_id;
    uint64_t y = (*(table_load *const *)b)->shard_id;
    return (x > y) - (x < y);
}

/* Asks the nodes that lead a shard with requests. */
static struct console_answers table_loads_ask(struct fiber *f, struct node *n,
                                              const status_reply *status, struct arena *a)
{
    uint64_t *nodes = ARENA_ARRAY(a, uint64_t, status->n_nodes + 1);
    size_t count = 0;
    for (size_t i = 0; i < status->n_nodes; i++) {
        if (can_tell(status->nodes[i])) {
            nodes[count++] = status->nodes[i]->node->address->node_id;
        }
    }
    if (count == 0) {
        return (struct console_answers){0};
    }
    Sherd__V1__NodeReportRequest q = SHERD__V1__NODE_REPORT_REQUEST__INIT;
    q.table_loads = true;
    struct console_answers all = console_ask(f, n->rpc, nodes, count, RPC_NODE_REPORT, &q, a);
    for (size_t i = 0; i < count; i++) {
        Sherd__V1__NodeReport *report = all.replies[i];
        if (report != NULL && report->n_table_loads > 1) {
            qsort((void *)report->table_loads, report->n_table_loads, sizeof(void *), load_order);
        }
    }
    return all;
}

static const Sherd__V1__NodeReport *report_of(const struct console_answers *all, uint64_t node_id)
{
    for (size_t i = 0; i < all->count; i++) {
        if (all->nodes[i] == node_id) {
            return all->replies[i];
        }
    }
    return NULL;
}

/* The position of the first load whose shard has at least this id. */
static size_t lower_bound(const Sherd__V1__NodeReport *report, uint64_t shard_id)
{
    size_t low = 0;
    size_t high = report->n_table_loads;
    while (low < high) {
        size_t middle = low + ((high - low) / 2);
        if (report->table_loads[middle]->shard_id < shard_id) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* The shard's rate is from its last heartbeat, so the tables' newer rates only give their shares. */
static uint64_t share_of(uint64_t rate, uint64_t part, uint64_t whole)
{
    return whole == 0 ? 0 : ((rate * part) + whole - 1) / whole;
}

/* It writes nothing if the leader has not told, because it did not answer. */
static void table_loads_put(const struct console_answers *all, const struct shard_view *shard,
                            struct json_writer *w)
{
    const Sherd__V1__NodeReport *report = report_of(all, shard->leader);
    if (report == NULL && shard->requests > 0) {
        return;
    }
    size_t first = report != NULL ? lower_bound(report, shard->desc->shard_id) : 0;
    size_t end = report != NULL ? lower_bound(report, shard->desc->shard_id + 1) : 0;
    uint64_t requests = 0;
    uint64_t writes = 0;
    for (size_t i = first; i < end; i++) {
        requests += report->table_loads[i]->request_rate;
        writes += report->table_loads[i]->write_rate;
    }
    jw_object(w, "by_table");
    for (size_t i = first; i < end; i++) {
        const table_load *x = report->table_loads[i];
        char id[16];
        (void)snprintf(id, sizeof(id), "%" PRIu32, x->table_id);
        jw_object(w, id);
        jw_uint(w, "requests", share_of(shard->requests, x->request_rate, requests));
        jw_uint(w, "writes", share_of(shard->writes, x->write_rate, writes));
        jw_object_end(w);
    }
    jw_object_end(w);
}

/* ---- as JSON ---- */

static const char *node_state(const Sherd__V1__NodeStatus *s)
{
    if (!s->alive) {
        return "down";
    }
    if (s->node->state == SHERD__V1__NODE_STATE__NODE_DRAINING) {
        return "leaving";
    }
    if (disk_node_state(s) != NULL) {
        return disk_node_state(s);
    }
    return s->low_on_space ? "low on space" : s->draining ? "drained" : "up";
}

static void put_node(const struct cluster_view *v, const Sherd__V1__NodeStatus *s,
                     struct json_writer *w)
{
    SCOPED_ARENA(a);
    const Sherd__V1__NodeDesc *d = s->node;
    const char *disk_fault = disk_fault_text(s, a);
    uint64_t disk_bytes = 0;
    uint64_t id = d->address->node_id, leaders = 0, bytes = 0, requests = 0, lag = 0, cpu_us = 0;
    for (size_t i = 0; i < s->n_replicas; i++) {
        const struct shard_view *shard = find_shard(v, s->replicas[i]->shard_id);
        bytes += s->replicas[i]->bytes;
        disk_bytes += disk_bytes_of(s->replicas[i]);
        if (shard != NULL && shard->leader == id) {
            leaders++;
            requests += shard->requests;
            lag = shard->lag > lag ? shard->lag : lag;
        }
    }
    for (size_t i = 0; s->alive && i < s->n_loop_cpu_us; i++) {
        cpu_us += s->loop_cpu_us[i];
    }
    jw_object(w, NULL);
    jw_uint(w, "id", id);
    jw_text(w, "state", node_state(s));
    jw_text(w, "host", d->address->host);
    jw_uint(w, "sql_port", d->address->sql_port);
    jw_uint(w, "http_port", d->address->http_port);
    jw_text(w, "locality", d->locality);
    jw_text(w, "version", d->version);
    jw_uint(w, "silent_ms", s->silent_ms);
    jw_uint(w, "replicas", s->n_replicas);
    jw_uint(w, "leaders", leaders);
    jw_uint(w, "bytes", bytes);
    jw_uint(w, "disk_bytes", disk_bytes);
    jw_text(w, "disk_fault", disk_fault != NULL ? disk_fault : "");
    jw_text(w, "encryption", disk_encryption_name(s->disk));
    jw_uint(w, "unconverted_bytes", s->disk != NULL ? s->disk->unconverted_bytes : 0);
    jw_uint(w, "requests", requests);
    jw_uint(w, "cpu_us", cpu_us);
    jw_uint(w, "lag", lag);
    jw_object_end(w);
}

static void put_replicas(const Sherd__V1__ShardDesc *d, const char *key,
                         Sherd__V1__ReplicaRole role, struct json_writer *w)
{
    jw_array(w, key);
    for (size_t i = 0; i < d->n_replicas; i++) {
        if (d->replicas[i]->role == role) {
            jw_uint(w, NULL, d->replicas[i]->node_id);
        }
    }
    jw_array_end(w);
}

static void put_shard(const struct shard_view *s, const struct console_tables *tables,
                      const struct console_answers *loads, struct json_writer *w)
{
    const Sherd__V1__ShardDesc *d = s->desc;
    SCOPED_BUF(start);
    if (tables->catalog != NULL && d->range != NULL) {
        console_describe_key(tables, slice_make(d->range->start.data, d->range->start.len), &start);
    }
    jw_object(w, NULL);
    jw_uint(w, "id", d->shard_id);
    jw_slice(w, "start", buf_slice(&start));
    jw_uint(w, "leader", s->leader);
    put_replicas(d, "voters", SHERD__V1__REPLICA_ROLE__REPLICA_VOTER, w);
    put_replicas(d, "learners", SHERD__V1__REPLICA_ROLE__REPLICA_LEARNER, w);
    jw_bool(w, "is_reference", d->placement == SHERD__V1__PLACEMENT__PLACEMENT_REFERENCE);
    jw_uint(w, "lag", s->lag);
    jw_uint(w, "bytes", s->bytes);
    jw_uint(w, "disk_bytes", s->disk_bytes);
    jw_uint(w, "requests", s->requests);
    jw_uint(w, "writes", s->writes);
    jw_uint(w, "cpu_us", s->cpu_us);
    table_loads_put(loads, s, w);
    jw_object_end(w);
}

/* Marks the first shards without a leader, the busiest ones and the hot spots. */
static size_t choose_notable(const struct cluster_view *v)
{
    size_t count = v->status->n_shards, chosen = 0;
    for (size_t i = 0; i < count && chosen < LEADERLESS_SHOWN; i++) {
        v->shards[i].is_shown = v->shards[i].leader == 0;
        chosen += v->shards[i].is_shown;
    }
    for (size_t i = 0; i < v->status->n_hot_spots; i++) {
        struct shard_view *s = find_shard(v, v->status->hot_spots[i]->shard_id);
        if (s != NULL) {
            s->is_shown = true;
            chosen++;
        }
    }
    for (int k = 0; k < BUSIEST_SHOWN; k++) {
        struct shard_view *busiest = NULL;
        for (struct shard_view *s = v->shards; s < v->shards + count; s++) {
            if (!s->is_shown && s->requests > (busiest != NULL ? busiest->requests : 0)) {
                busiest = s;
            }
        }
        if (busiest != NULL) {
            busiest->is_shown = true;
            chosen++;
        }
    }
    return chosen;
}

static void put_table(const struct cluster_view *v, const struct console_table *t, size_t *io_left,
                      struct json_writer *w)
{
    size_t count = 0;
    for (size_t i = 0; i < t->shard_count; i++) {
        const struct shard_view *s = find_shard(v, t->shards[i]);
        if (s != NULL && s->is_shown) {
            t->shards[count++] = t->shards[i];
        }
    }
    if (count > 0) {
        jw_object(w, NULL);
        jw_uint(w, "id", t->desc->id);
        jw_text(w, "database", t->database);
        jw_text(w, "schema", t->schema);
        jw_text(w, "name", t->desc->name);
        jw_uints(w, "shards", t->shards, count);
        jw_object_end(w);
        --*io_left;
    }
}

static void put_shards(struct fiber *f, struct node *n, const struct cluster_view *v,
                       bool all_shards, struct arena *a, struct json_writer *w)
{
    size_t count = v->status->n_shards, shown = all_shards ? count : choose_notable(v);
    struct console_answers loads = table_loads_ask(f, n, v->status, a);
    struct console_tables tables = {0};
    if (shown > 0 && console_router(n) != NULL) {
        tables = console_tables(console_router(n), a);
    }
    uint64_t leaderless = 0, requests = 0, bytes = 0;
    jw_array(w, "shards");
    for (size_t i = 0; i < count; i++) {
        struct shard_view *s = &v->shards[i];
        leaderless += s->leader == 0;
        requests += s->requests;
        bytes += s->bytes;
        s->is_shown |= all_shards;
        if (s->is_shown) {
            put_shard(s, &tables, &loads, w);
        }
        if (all_shards && i % 1024 == 1023) {
            status_free(fiber_yield(f)); /* A cancel can wait for the end. */
        }
    }
    jw_array_end(w);
    jw_array(w, "tables");
    for (size_t i = 0, left = all_shards ? SIZE_MAX : TABLES_SHOWN; i < tables.count && left > 0;
         i++) {
        put_table(v, &tables.v[i], &left, w);
    }
    jw_array_end(w);
    jw_uint(w, "shard_count", count);
    jw_uint(w, "leaderless", leaderless);
    jw_uint(w, "requests", requests);
    jw_uint(w, "bytes", bytes);
}

static void put_links(const status_reply *r, struct arena *a, struct json_writer *w)
{
    struct link_fault *faults = NULL;
    size_t count = link_faults(r, a, &faults);
    jw_array(w, "links");
    for (size_t i = 0; i < count; i++) {
        jw_object(w, NULL);
        jw_uint(w, "from", faults[i].link->from_node);
        jw_uint(w, "to", faults[i].link->to_node);
        jw_text(w, "message", faults[i].message);
        jw_text(w, "hint", faults[i].hint);
        jw_object_end(w);
    }
    jw_array_end(w);
    if (r->pair != NULL) {
        jw_object(w, "standby");
        jw_text(w, "role", r->pair->role);
        jw_text(w, "state", r->pair->state);
        jw_real(w, "lag_ms", (double)r->pair->lag_ms);
        jw_object_end(w);
    }
    if (r->resilience != NULL) {
        jw_object(w, "resilience");
        jw_real(w, "failures", r->resilience->failures);
        jw_text(w, "limit", r->resilience->limit);
        jw_object_end(w);
    }
}

static void put_verdict(const Sherd__V1__Verdict *v, struct json_writer *w)
{
    jw_array(w, "findings");
    for (size_t i = 0; i < v->n_findings; i++) {
        const Sherd__V1__Finding *x = v->findings[i];
        jw_object(w, NULL);
        jw_text(w, "condition", x->condition);
        jw_text(w, "severity", severity_name(x->severity));
        jw_text(w, "message", x->message);
        jw_text(w, "remedy", x->remedy);
        jw_uint(w, "shard", x->shard_id);
        jw_object_end(w);
    }
    jw_array_end(w);
}

/* What only the metadata leader knows. */
static void put_leader_facts(const status_reply *r, struct json_writer *w)
{
    jw_uint(w, "metadata_leader", r->leader_node);
    jw_uint(w, "underreplicated", r->health != NULL ? r->health->shards_underreplicated : 0);
    jw_uint(w, "in_one_region", r->health != NULL ? r->health->groups_in_one_region : 0);
    jw_uint(w, "rescued", r->n_rescued);
    jw_text(w, "rescue", r->rescue);
    jw_bool(w, "balance_off", r->balance_off);
    jw_texts(w, "differences", r->differences, r->n_differences);
    jw_texts(w, "unmet_rules", r->unmet_rules, r->n_unmet_rules);
    jw_texts(w, "long_running", r->long_running, r->n_long_running);
    jw_array(w, "slots");
    for (size_t i = 0; i < r->n_slots; i++) {
        jw_object(w, NULL);
        jw_text(w, "name", r->slots[i]->name);
        jw_uint(w, "lag_ms", r->slots[i]->lag_ms);
        jw_uint(w, "node", r->slots[i]->holder_node);
        jw_text(w, "lost_reason", r->slots[i]->lost_reason);
        jw_object_end(w);
    }
    jw_array_end(w);
    jw_array(w, "merging");
    for (size_t i = 0; i < r->n_merges; i++) {
        jw_uint(w, NULL, r->merges[i]->shard_id);
    }
    jw_array_end(w);
    jw_array(w, "hot_spots");
    for (size_t i = 0; i < r->n_hot_spots; i++) {
        jw_object(w, NULL);
        jw_uint(w, "shard", r->hot_spots[i]->shard_id);
        jw_text(w, "message", r->hot_spots[i]->message);
        jw_text(w, "hint", r->hot_spots[i]->hint);
        jw_object_end(w);
    }
    jw_array_end(w);
}

/* Without a router there is no catalog, and the view shows no keys. */
static void describe_keys(struct node *n, uint32_t role, status_reply *r, struct arena *a)
{
    if (console_router(n) == NULL) {
        return;
    }
    struct catalog *c = catalog_current(router_catalog(console_router(n)));
    load_hide_values(c, role, r);
    load_explain_hot_spots(c, a, r);
    catalog_unref(c);
}

void cluster_put_view(struct fiber *f, struct node *n, uint32_t role, bool all_shards,
                      struct arena *a, struct json_writer *w)
{
    struct cluster_view v = gather(f, n, a);
    struct status *problem = v.is_from_leader ? NULL : quorum_check(n);
    jw_uint(w, "node", n->identity.node_id);
    jw_bool(w, "is_from_leader", v.is_from_leader);
    jw_status(w, "lost_majority", problem);
    bool reaches_majority = v.is_from_leader || (n->is_up && quorum_is_in_reach(n));
    jw_bool(w, "reaches_majority", reaches_majority);
    if (v.is_from_leader) {
        verdict_add(n, a, v.status);
    } else {
        v.status->verdict = verdict_without_leader(problem, reaches_majority, a);
    }
    status_free(problem);
    jw_text(w, "warning", security_warning(n));
    describe_keys(n, role, v.status, a);
    put_verdict(v.status->verdict, w);
    put_leader_facts(v.status, w);
    put_links(v.status, a, w);
    jw_array(w, "nodes");
    for (size_t i = 0; i < v.status->n_nodes; i++) {
        if (is_member(v.status->nodes[i]->node)) {
            put_node(&v, v.status->nodes[i], w);
        }
    }
    jw_array_end(w);
    put_shards(f, n, &v, all_shards, a, w);
}
