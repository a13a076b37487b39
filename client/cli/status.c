/*
 * sherd status: one Admin.ClusterStatus call, shown as two tables or as JSON. What the tables say
 * is computed here from the reports of replicas and links. What is wrong is the server's verdict.
 */
#include "api/archive.h"
#include "api/conditions.h"
#include "api/grpc_sync.h"
#include "api/disk_text.h"
#include "api/link_faults.h"
#include "base/arena.h"
#include "base/buf.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "cert.h"
#include "cli.h"
#include "cluster.h"
#include "sherd/v1/admin.pb-c.h"

#include <ctype.h>
#include <getopt.h>
#include <inttypes.h>
#include <string.h>

#define CONNECT_TIMEOUT_MS 5000
#define KEY_SHOWN_BYTES 12

/* Of replication/group.h's enum group_role: part of the wire format. */
enum { ROLE_LEADER_READY = 3 };
enum { CHECK_OK, CHECK_WARNING, CHECK_CRITICAL, CHECK_UNKNOWN };

typedef Sherd__V1__MetaStatusReply status_reply;
typedef Sherd__V1__NodeStatus node_status;
typedef Sherd__V1__ReplicaStatus replica_status;
typedef Sherd__V1__ShardDesc shard_desc;

struct status *cluster_call(const char *host, uint16_t port, uint64_t timeout_ms,
                            const char *method, const void *request,
                            const ProtobufCMessageDescriptor *reply, struct arena *a, void **out)
{
    struct grpc_sync *c;
    struct status *st = certs_connect(
        host, port, timeout_ms < CONNECT_TIMEOUT_MS ? timeout_ms : CONNECT_TIMEOUT_MS, &c);
    if (st == NULL) {
        st = grpc_sync_unary(c, method, request, reply, a, timeout_ms, out);
    }
    grpc_sync_destroy(c);
    return st;
}

struct status *cluster_status(const char *host, uint16_t port, uint64_t timeout_ms, struct arena *a,
                              Sherd__V1__MetaStatusReply **out)
{
    Sherd__V1__ClusterStatusRequest q = SHERD__V1__CLUSTER_STATUS_REQUEST__INIT;
    return cluster_call(host, port, timeout_ms, "/sherd.v1.Admin/ClusterStatus", &q,
                        &sherd__v1__meta_status_reply__descriptor, a, (void **)out);
}

int cluster_report(struct status *st)
{
    return report(st, strcmp(st->sqlstate, "08001") == 0 ? EXIT_USAGE : EXIT_FAILED);
}

int cluster_leads(const Sherd__V1__NodeStatus *n)
{
    int leads = 0;
    for (size_t i = 0; n->alive && i < n->n_replicas; i++) {
        leads += n->replicas[i]->role == ROLE_LEADER_READY;
    }
    return leads;
}

uint64_t cluster_node_id(const node_status *n)
{
    return n->node != NULL && n->node->address != NULL ? n->node->address->node_id : 0;
}

static const char *node_state(const node_status *n)
{
    if (n->node != NULL && n->node->state == SHERD__V1__NODE_STATE__NODE_GONE) {
        return "gone";
    }
    if (!n->alive) {
        return "down";
    }
    if (n->node != NULL && n->node->state == SHERD__V1__NODE_STATE__NODE_DRAINING) {
        return "draining";
    }
    if (!n->draining && disk_node_state(n) != NULL) {
        return disk_node_state(n);
    }
    return n->draining ? "paused" : n->low_on_space ? "low on space" : "up";
}

static const char *node_roles(const node_status *n, char *out, size_t size)
{
    (void)snprintf(out, size, "%s%s%s", n->node->role_metadata ? "metadata " : "",
                   n->node->role_shard ? "shard " : "", n->node->role_router ? "router " : "");
    size_t len = strlen(out);
    if (len > 0) {
        out[len - 1] = '\0';
    }
    return out;
}

static const replica_status *replica_of(const node_status *n, uint64_t shard_id)
{
    for (size_t i = 0; i < n->n_replicas; i++) {
        if (n->replicas[i]->shard_id == shard_id) {
            return n->replicas[i];
        }
    }
    return NULL;
}

/* What is known of a shard from all reports. */
struct shard_view {
    uint64_t leader;   /* node; 0 = none known */
    uint64_t bytes;    /* the leader's count, else the largest */
    uint64_t lag;      /* entries, of the slowest live replica */
    uint32_t prepared; /* transactions */
    uint32_t request_rate, cpu_us; /* the leader's */
    char nodes[256];
};

static void look_at_shard(const status_reply *r, const shard_desc *s, struct shard_view *v)
{
    memset(v, 0, sizeof(*v));
    uint64_t term = 0;
    for (size_t i = 0; i < r->n_nodes; i++) {
        const replica_status *p = replica_of(r->nodes[i], s->shard_id);
        if (p == NULL || !r->nodes[i]->alive) {
            continue;
        }
        /* Each figure is of one report: those of two nodes are up to a second apart. */
        v->lag = p->lag > v->lag ? p->lag : v->lag;
        v->lag = p->last > p->applied + v->lag ? p->last - p->applied : v->lag;
        if (p->role == ROLE_LEADER_READY && p->term >= term) {
            term = p->term;
            v->leader = cluster_node_id(r->nodes[i]);
            v->bytes = p->bytes;
            v->prepared = p->prepared;
            v->request_rate = p->request_rate;
            v->cpu_us = p->cpu_us;
        } else if (v->leader == 0 && p->bytes > v->bytes) {
            v->bytes = p->bytes;
        }
    }
    size_t at = 0;
    for (size_t i = 0; i < s->n_replicas && at + 32 < sizeof(v->nodes); i++) {
        bool is_learner = s->replicas[i]->role == SHERD__V1__REPLICA_ROLE__REPLICA_LEARNER;
        at += (size_t)snprintf(v->nodes + at, sizeof(v->nodes) - at, "%s%" PRIu64 "%s",
                               i == 0 ? "" : ",", s->replicas[i]->node_id, is_learner ? "L" : "");
    }
}

uint64_t cluster_leader_of(const status_reply *r, const shard_desc *s)
{
    struct shard_view v;
    look_at_shard(r, s, &v);
    return v.leader;
}

uint64_t cluster_bytes_of(const status_reply *r, const shard_desc *s)
{
    struct shard_view v;
    look_at_shard(r, s, &v);
    return v.bytes;
}

static const char *key_text(const Sherd__V1__KeyRange *range, bool is_end, char *out, size_t size)
{
    ProtobufCBinaryData key = {0};
    if (range != NULL) {
        key = is_end ? range->end : range->start;
    }
    if (key.len == 0) {
        return is_end ? "max" : "min";
    }
    size_t at = 0;
    for (size_t i = 0; i < key.len && i < KEY_SHOWN_BYTES && at + 8 < size; i++) {
        at += (size_t)snprintf(out + at, size - at, "%02x", key.data[i]);
    }
    if (key.len > KEY_SHOWN_BYTES) {
        (void)snprintf(out + at, size - at, "...");
    }
    return out;
}

const char *cluster_bytes_text(uint64_t n, char *out, size_t size)
{
    static const char *units[] = {"B", "kB", "MB", "GB", "TB", "PB"};
    double v = (double)n;
    size_t u = 0;
    while (v >= 1024 && u + 1 < sizeof(units) / sizeof(units[0])) {
        v /= 1024;
        u++;
    }
    (void)snprintf(out, size, u == 0 ? "%.0f %s" : "%.1f %s", v, units[u]);
    return out;
}

static void cell_number(struct table *t, uint64_t v)
{
    char text[32];
    (void)snprintf(text, sizeof(text), "%" PRIu64, v);
    table_cell_text(t, text);
}

/* Microseconds a second, as a share of one core. */
static void cell_cpu(struct table *t, uint64_t cpu_us)
{
    char text[32];
    (void)snprintf(text, sizeof(text), "%.0f %%", (double)cpu_us / 10000);
    table_cell_text(t, text);
}

static void cell_tables(struct table *t, const Sherd__V1__ShardTables *x)
{
    struct buf text = {0};
    for (size_t i = 0; i < x->n_names; i++) {
        buf_printf(&text, "%s%s", i > 0 ? ", " : "", x->names[i]);
    }
    if (x->count > x->n_names) {
        buf_printf(&text, " and %zu more", x->count - x->n_names);
    }
    table_cell(t, text.len > 0 ? (const char *)text.data : "", text.len);
    buf_deinit(&text);
}

static void print_nodes(const status_reply *r)
{
    static const struct table_format format = {0};
    struct table *t = table_create(&format, stdout);
    static const char *titles[] = {"node",   "state", "host",   "sql",   "grpc", "raft",
                                   "silent", "roles", "shards", "leads", "size", "on disk",
                                   "version"};
    for (size_t i = 0; i < sizeof(titles) / sizeof(titles[0]); i++) {
        table_column(t, titles[i], i == 0 || (i >= 3 && i != 7 && i != 12));
    }
    for (size_t i = 0; i < r->n_nodes; i++) {
        const node_status *n = r->nodes[i];
        if (n->node == NULL || n->node->address == NULL) {
            continue;
        }
        const Sherd__V1__NodeAddress *a = n->node->address;
        char text[64];
        uint64_t bytes = 0, disk_bytes = 0;
        for (size_t k = 0; k < n->n_replicas; k++) {
            bytes += n->replicas[k]->bytes;
            disk_bytes += disk_bytes_of(n->replicas[k]);
        }
        cell_number(t, a->node_id);
        table_cell_text(t, node_state(n));
        table_cell_text(t, a->host);
        cell_number(t, a->sql_port);
        cell_number(t, a->grpc_port);
        cell_number(t, a->raft_port);
        (void)snprintf(text, sizeof(text), "%.1f s", (double)n->silent_ms / 1000);
        table_cell_text(t, text);
        table_cell_text(t, node_roles(n, text, sizeof(text)));
        cell_number(t, n->n_replicas);
        cell_number(t, (uint64_t)cluster_leads(n));
        table_cell_text(t, cluster_bytes_text(bytes, text, sizeof(text)));
        table_cell_text(t, cluster_bytes_text(disk_bytes, text, sizeof(text)));
        table_cell_text(t, n->node->version);
    }
    table_finish(t, false);
}

static const char *placement_name(const shard_desc *s)
{
    return s->placement == SHERD__V1__PLACEMENT__PLACEMENT_REFERENCE ? "reference" : "default";
}

void cluster_print_shards(const status_reply *r)
{
    static const struct table_format format = {0};
    struct table *t = table_create(&format, stdout);
    static const char *titles[] = {"shard", "start", "end",  "epoch",    "leader",
                                   "nodes", "lag",   "size", "prepared", "placement"};
    for (size_t i = 0; i < sizeof(titles) / sizeof(titles[0]); i++) {
        table_column(t, titles[i], i == 0 || i == 3 || i == 4 || (i >= 6 && i < 9));
    }
    bool has_load = r->n_tables == r->n_shards; /* sherd shard list has asked for it */
    if (has_load) {
        table_column(t, "requests/s", true);
        table_column(t, "cpu", true);
        table_column(t, "tables", false);
    }
    for (size_t i = 0; i < r->n_shards; i++) {
        const shard_desc *s = r->shards[i];
        struct shard_view v;
        char text[64];
        look_at_shard(r, s, &v);
        cell_number(t, s->shard_id);
        table_cell_text(t, key_text(s->range, false, text, sizeof(text)));
        table_cell_text(t, key_text(s->range, true, text, sizeof(text)));
        cell_number(t, s->epoch);
        if (v.leader == 0) {
            table_cell_text(t, "none");
        } else {
            cell_number(t, v.leader);
        }
        table_cell_text(t, v.nodes);
        cell_number(t, v.lag);
        table_cell_text(t, cluster_bytes_text(v.bytes, text, sizeof(text)));
        cell_number(t, v.prepared);
        table_cell_text(t, placement_name(s));
        if (has_load) {
            cell_number(t, v.request_rate);
            cell_cpu(t, v.cpu_us);
            cell_tables(t, r->tables[i]);
        }
    }
    table_finish(t, false);
    for (size_t i = 0; i < r->n_hot_spots; i++) {
        printf("\nShard %" PRIu64 " keeps a core busy, and %s.\n%s\n", r->hot_spots[i]->shard_id,
               r->hot_spots[i]->message, r->hot_spots[i]->hint);
    }
    for (size_t i = 0; i < r->n_crossings; i++) {
        if (r->crossings[i]->hint[0] != 0) {
            printf("\n");
            cluster_print_escaped(r->crossings[i]->hint);
            printf("\n");
        }
    }
}

static void print_capitals(const char *word)
{
    for (; *word != '\0'; word++) {
        (void)fputc(toupper((unsigned char)*word), stdout);
    }
}

/* Findings that follow each other share their remedy. */
static void print_findings(const Sherd__V1__Verdict *v)
{
    for (size_t i = 0; i < v->n_findings; i++) {
        const Sherd__V1__Finding *x = v->findings[i];
        enum condition_id id = condition_of(x);
        const char *tag = id < CONDITION_COUNT ? conditions[id].tag : NULL;
        printf("%s", i == 0 ? "\n" : "");
        print_capitals(tag != NULL ? tag : severity_name(x->severity));
        printf(": ");
        cluster_print_escaped(x->message);
        printf(".\n");
        if (i + 1 == v->n_findings || strcmp(v->findings[i + 1]->remedy, x->remedy) != 0) {
            printf("      %s [Sherd%s]\n", x->remedy, x->condition);
        }
    }
}

static void print_leads(const Sherd__V1__MetaStatusReply *r)
{
    for (size_t i = 0; r->n_nodes > 1 && i < r->n_leads; i++) {
        printf("The lead node%s", i == 0 ? "" : " of database ");
        cluster_print_escaped(r->leads[i]->database);
        printf(" is node %" PRIu64 "%s.\n", r->leads[i]->node_id,
               r->leads[i]->has_spilled       ? ", but the leaders may spread over the nodes"
               : r->leads[i]->spreads_clients ? ", but the clients should also use its followers"
                                              : "");
    }
    if (r->n_leads > 0 && r->leads[0]->spared_node != 0) {
        printf("Clients should avoid node %" PRIu64 ", which is busy as the metadata leader.\n",
               r->leads[0]->spared_node);
    }
}

/* Nothing if no node has a key. */
static void print_encryption(const status_reply *r)
{
    bool is_used = false;
    for (size_t i = 0; i < r->n_nodes; i++) {
        is_used |= r->nodes[i]->disk != NULL && r->nodes[i]->disk->encryption != 0;
    }
    printf("%s", is_used ? "\n" : "");
    for (size_t i = 0; is_used && i < r->n_nodes; i++) {
        const Sherd__V1__DiskStatus *d = r->nodes[i]->disk;
        char text[32];
        if (d == NULL) {
            continue;
        }
        printf("ENCRYPTION: node %" PRIu64 " ", cluster_node_id(r->nodes[i]));
        if (d->encryption == SHERD__V1__ENCRYPTION_STATE__ENCRYPTION_STATE_OFF) {
            printf("has no storage.key_file.\n");
        } else if (d->encryption == SHERD__V1__ENCRYPTION_STATE__ENCRYPTION_STATE_CONVERTING &&
                   r->nodes[i]->low_on_space) {
            printf("uses key %s, and rewrites its older files when it has space.\n", d->key_id);
        } else if (d->encryption == SHERD__V1__ENCRYPTION_STATE__ENCRYPTION_STATE_CONVERTING) {
            printf("uses key %s, and has %s left to rewrite.\n", d->key_id,
                   cluster_bytes_text(d->unconverted_bytes, text, sizeof(text)));
        } else {
            printf("uses key %s for all files.\n", d->key_id);
        }
    }
}

static void print_resilience(const char *before, const Sherd__V1__Resilience *x, const char *after)
{
    if (x->failures < 0) {
        printf("%s has a group without a majority", before);
    } else {
        printf("%s can take %d more failure%s", before, x->failures, x->failures == 1 ? "" : "s");
    }
    printf("%s", after);
}

static uint32_t groups_in_one_region(const status_reply *r)
{
    return r->health != NULL ? r->health->groups_in_one_region : 0;
}

static void print_archives(const Sherd__V1__MetaStatusReply *r)
{
    SCOPED_ARENA(a);
    for (size_t i = 0; i < r->n_archives; i++) {
        const Sherd__V1__ArchiveStatus *x = r->archives[i];
        printf("%sArchive \"", i == 0 ? "\n" : "");
        cluster_print_escaped(x->name);
        if (x->trial_passed_ms == 0) {
            printf("\" has not passed a trial restore.\n");
            continue;
        }
        bool is_long = x->restore_ms >= 120000;
        printf("\" passed a trial restore at %s. A restore takes about %" PRIu64 " %s.\n",
               time_text(a, x->trial_passed_ms), 1 + x->restore_ms / (is_long ? 60000 : 1000),
               is_long ? "minutes" : "s");
    }
}

/* A lost one is among the findings. */
static void print_slots(const status_reply *r)
{
    const char *gap = "\n";
    for (size_t i = 0; i < r->n_slots; i++) {
        const Sherd__V1__SlotStatus *s = r->slots[i];
        if (s->lost_reason[0] == '\0') {
            printf("%sReplication slot \"%s\" is %s, and %" PRIu64 " s behind.\n", gap, s->name,
                   s->holder_node != 0 ? "active" : "inactive", s->lag_ms / 1000);
            gap = "";
        }
    }
}

static void print_tables(const status_reply *r)
{
    size_t up = 0, nodes = 0;
    size_t leaderless = 0;
    for (size_t i = 0; i < r->n_nodes; i++) {
        up += r->nodes[i]->alive != 0;
        nodes += strcmp(node_state(r->nodes[i]), "gone") != 0;
    }
    for (size_t i = 0; i < r->n_shards; i++) {
        struct shard_view v;
        look_at_shard(r, r->shards[i], &v);
        leaderless += v.leader == 0;
    }
    printf("cluster \"%s\" %016" PRIx64
           ": %zu of %zu nodes up, %zu shard%s (%zu without a leader), "
           "metadata leader: node %" PRIu64 ", revision %" PRIu64 "\n\n",
           r->cluster_name, r->cluster_id, up, nodes, r->n_shards, r->n_shards == 1 ? "" : "s",
           leaderless, r->leader_node, r->revision);
    print_nodes(r);
    (void)fputc('\n', stdout);
    cluster_print_shards(r);
    print_resilience("\nThe cluster", r->resilience, ".\n");
    print_leads(r);
    print_encryption(r);
    print_slots(r);
    print_archives(r);
    if (r->pair != NULL) {
        printf("\n%s\n", r->pair->summary);
    }
    if (r->kept_by_branches[0] != '\0') {
        printf("\n");
        cluster_print_escaped(r->kept_by_branches);
        printf("\n\"sherd branch list\" shows how much each of them pins.\n");
    }
    if (r->balance_off) {
        printf("\nBalancing is off.\n");
    }
    print_findings(r->verdict);
    cluster_print_losses(r);
}

/* "; slow disks 2 (the disk of ...)", with the first of the findings of one condition. */
static void print_count(const Sherd__V1__Finding *first, uint32_t count)
{
    enum condition_id id = condition_of(first);
    if (id == CONDITION_NODES_DEAD || id == CONDITION_LOW_ON_SPACE ||
        id == CONDITION_SHARDS_WITHOUT_LEADER || id == CONDITION_SHARDS_UNDERREPLICATED ||
        id == CONDITION_NO_FAILURE_TOLERATED) {
        return; /* The line always has these. */
    }
    printf("; %s%s %u (", first->severity == SEVERITY(NOTICE) ? "notice: " : "",
           id < CONDITION_COUNT ? conditions[id].counted : first->condition, count);
    cluster_print_escaped(first->message);
    printf(")");
}

/* One line, and the exit code that monitoring plugins have. */
static int print_check(const status_reply *r)
{
    static const char *const verdicts[] = {"OK", "WARNING", "CRITICAL"};
    Sherd__V1__Finding *const *v = r->verdict->findings;
    size_t n = r->verdict->n_findings;
    int code = n == 0 || v[0]->severity == SEVERITY(NOTICE) ? CHECK_OK
               : v[0]->severity == SEVERITY(WARNING)        ? CHECK_WARNING
                                                            : CHECK_CRITICAL;
    printf("%s: nodes down %u, low on space %u; shards without a leader %u, short of a replica %u",
           verdicts[code], condition_total(v, n, CONDITION_NODES_DEAD),
           condition_total(v, n, CONDITION_LOW_ON_SPACE),
           condition_total(v, n, CONDITION_SHARDS_WITHOUT_LEADER),
           condition_total(v, n, CONDITION_SHARDS_UNDERREPLICATED));
    for (size_t first = 0, end = 0; first < n; first = end) {
        uint32_t count = 0;
        for (; end < n && strcmp(v[end]->condition, v[first]->condition) == 0; end++) {
            count += v[end]->count;
        }
        print_count(v[first], count);
    }
    if (r->pair != NULL) {
        printf("; role %s (%s)", r->pair->role, r->pair->state);
    }
    if (r->pair != NULL && r->pair->lag_ms >= 0) {
        printf(", standby lag %.1f s", (double)r->pair->lag_ms / 1000);
    }
    print_resilience("; the cluster", r->resilience, "");
    if (r->resilience->limit[0] != '\0') {
        printf(": %s", r->resilience->limit);
    }
    printf("\n");
    return code;
}

/* ---- JSON ---- */

void json_string(const char *s)
{
    (void)fputc('"', stdout);
    for (; *s != '\0'; s++) {
        unsigned char c = (unsigned char)*s;
        if (c == '"' || c == '\\') {
            printf("\\%c", c);
        } else if (c < 0x20) {
            printf("\\u%04x", c);
        } else {
            (void)fputc(c, stdout);
        }
    }
    (void)fputc('"', stdout);
}

static void json_key(ProtobufCBinaryData key)
{
    (void)fputc('"', stdout);
    for (size_t i = 0; i < key.len; i++) {
        printf("%02x", key.data[i]);
    }
    (void)fputc('"', stdout);
}

static void json_replica(const replica_status *p)
{
    printf("{\"shard\":%" PRIu64 ",\"replica\":%" PRIu64 ",\"leader\":%s,\"term\":%" PRIu64
           ",\"applied\":%" PRIu64 ",\"last\":%" PRIu64 ",\"epoch\":%" PRIu64 ",\"bytes\":%" PRIu64
           ",\"prepared\":%u,\"checksum\":\"%016" PRIx64 "\",\"checksum_index\":%" PRIu64
           ",\"requests_per_second\":%u,\"cpu_us\":%u,\"loop\":%u,\"disk_bytes\":%" PRIu64 "}",
           p->shard_id, p->replica_id, p->role == ROLE_LEADER_READY ? "true" : "false", p->term,
           p->applied, p->last, p->epoch, p->bytes, p->prepared, p->checksum, p->checksum_index,
           p->request_rate, p->cpu_us, p->loop, disk_bytes_of(p));
}

static bool is_member(const status_reply *r, uint64_t node_id)
{
    for (size_t i = 0; i < r->n_members; i++) {
        if (r->members[i]->node_id == node_id) {
            return true;
        }
    }
    return false;
}

static void json_disk(const Sherd__V1__DiskStatus *d)
{
    if (d == NULL) {
        printf("null");
        return;
    }
    printf("{\"path\":");
    json_string(d->path);
    printf(",\"state\":\"%s\",\"slow_sync_ms\":%" PRIu64 ",\"bad_for_ms\":%" PRIu64
           ",\"encryption\":\"%s\",\"unconverted_bytes\":%" PRIu64 ",\"key_id\":",
           disk_state_name(d), d->sync_ms, d->bad_for_ms, disk_encryption_name(d),
           d->unconverted_bytes);
    json_string(d->key_id);
    printf("}");
}

static void json_node(const status_reply *r, const node_status *n)
{
    const Sherd__V1__NodeAddress *a = n->node->address;
    char roles[64];
    printf("{\"node\":%" PRIu64 ",\"state\":\"%s\",\"host\":", a->node_id, node_state(n));
    json_string(a->host);
    printf(
        ",\"sql_port\":%u,\"grpc_port\":%u,\"raft_port\":%u,\"http_port\":%u,\"silent_ms\":%" PRIu64
        ",\"roles\":\"%s\",\"locality\":",
        a->sql_port, a->grpc_port, a->raft_port, a->http_port, n->silent_ms,
        node_roles(n, roles, sizeof(roles)));
    json_string(n->node->locality);
    printf(",\"version\":");
    json_string(n->node->version);
    printf(",\"metadata_member\":%s", is_member(r, a->node_id) ? "true" : "false");
    printf(",\"obstacle\":");
    json_string(n->obstacle);
    printf(",\"disk\":");
    json_disk(n->disk);
    printf(",\"loop_cpu_us\":[");
    for (size_t i = 0; i < n->n_loop_cpu_us; i++) {
        printf("%s%u", i == 0 ? "" : ",", n->loop_cpu_us[i]);
    }
    printf("],\"leads\":%d,\"replicas\":[", cluster_leads(n));
    for (size_t i = 0; i < n->n_replicas; i++) {
        printf("%s", i == 0 ? "" : ",");
        json_replica(n->replicas[i]);
    }
    printf("]}");
}

static void json_shard(const status_reply *r, const shard_desc *s)
{
    struct shard_view v;
    look_at_shard(r, s, &v);
    ProtobufCBinaryData none = {0};
    printf("{\"shard\":%" PRIu64 ",\"start\":", s->shard_id);
    json_key(s->range == NULL ? none : s->range->start);
    printf(",\"end\":");
    json_key(s->range == NULL ? none : s->range->end);
    printf(",\"epoch\":%" PRIu64 ",\"leader\":%" PRIu64 ",\"lag\":%" PRIu64 ",\"bytes\":%" PRIu64
           ",\"prepared\":%u,\"placement\":\"%s\",\"replicas\":[",
           s->epoch, v.leader, v.lag, v.bytes, v.prepared, placement_name(s));
    for (size_t i = 0; i < s->n_replicas; i++) {
        bool is_learner = s->replicas[i]->role == SHERD__V1__REPLICA_ROLE__REPLICA_LEARNER;
        printf("%s{\"replica\":%" PRIu64 ",\"node\":%" PRIu64 ",\"learner\":%s}", i == 0 ? "" : ",",
               s->replicas[i]->replica_id, s->replicas[i]->node_id, is_learner ? "true" : "false");
    }
    printf("]}");
}

static void json_links(const status_reply *r)
{
    SCOPED_ARENA(a);
    struct link_fault *faults = NULL;
    size_t count = link_faults(r, a, &faults);
    for (size_t i = 0; i < count; i++) {
        const Sherd__V1__LinkStatus *x = faults[i].link;
        printf("%s{\"from\":%" PRIu64 ",\"to\":%" PRIu64 ",\"port\":\"%s\",\"port_number\":%u,"
               "\"state\":\"%s\",\"cause\":\"%s\",\"loss_percent\":%u,\"round_trip_us\":%u,"
               "\"via\":%" PRIu64 ",\"message\":",
               i == 0 ? "" : ",", x->from_node, x->to_node, faults[i].port, faults[i].port_number,
               faults[i].state, faults[i].cause, x->loss_percent, x->round_trip_us, x->via_node);
        json_string(faults[i].message);
        printf(",\"hint\":");
        json_string(faults[i].hint);
        printf("}");
    }
}

static void json_findings(const Sherd__V1__Verdict *v)
{
    for (size_t i = 0; i < v->n_findings; i++) {
        const Sherd__V1__Finding *x = v->findings[i];
        printf("%s{\"condition\":", i == 0 ? "" : ",");
        json_string(x->condition);
        printf(",\"severity\":\"%s\",\"count\":%u,\"subject\":", severity_name(x->severity),
               x->count);
        json_string(x->subject);
        printf(",\"message\":");
        json_string(x->message);
        printf(",\"remedy\":");
        json_string(x->remedy);
        printf("}");
    }
}

static void json_archives(const Sherd__V1__MetaStatusReply *r)
{
    for (size_t i = 0; i < r->n_archives; i++) {
        const Sherd__V1__ArchiveStatus *x = r->archives[i];
        printf("%s{\"name\":", i == 0 ? "" : ",");
        json_string(x->name);
        printf(",\"trial_passed_ms\":%" PRId64 ",\"restore_estimate_ms\":%" PRIu64 "}",
               x->trial_passed_ms, x->restore_ms);
    }
}

static void json_leads(const Sherd__V1__MetaStatusReply *r)
{
    for (size_t i = 0; i < r->n_leads; i++) {
        printf("%s{\"database\":", i == 0 ? "" : ",");
        json_string(r->leads[i]->database);
        printf(",\"node\":%" PRIu64 ",\"spilled\":%s,\"spreads_clients\":%s}",
               r->leads[i]->node_id, r->leads[i]->has_spilled ? "true" : "false",
               r->leads[i]->spreads_clients ? "true" : "false");
    }
}

static void json_pair(const Sherd__V1__PairStatus *x)
{
    if (x == NULL) {
        printf("null");
        return;
    }
    printf("{\"role\":");
    json_string(x->role);
    printf(",\"state\":");
    json_string(x->state);
    printf(",\"lag_ms\":%" PRId64 "}", x->lag_ms);
}

static void print_json(const status_reply *r)
{
    printf("{\"cluster\":");
    json_string(r->cluster_name);
    printf(",\"cluster_id\":\"%016" PRIx64 "\",\"metadata_leader\":%" PRIu64
           ",\"cluster_version\":%u,\"revision\":%" PRIu64 ",\"nodes\":[",
           r->cluster_id, r->leader_node, r->cluster_version, r->revision);
    bool is_first = true;
    for (size_t i = 0; i < r->n_nodes; i++) {
        if (r->nodes[i]->node != NULL && r->nodes[i]->node->address != NULL) {
            printf("%s", is_first ? "" : ",");
            json_node(r, r->nodes[i]);
            is_first = false;
        }
    }
    printf("],\"shards\":[");
    for (size_t i = 0; i < r->n_shards; i++) {
        printf("%s", i == 0 ? "" : ",");
        json_shard(r, r->shards[i]);
    }
    printf("],\"findings\":[");
    json_findings(r->verdict);
    printf("],\"links\":[");
    json_links(r);
    printf("],\"failures_tolerated\":%d,\"failures_limit\":", r->resilience->failures);
    json_string(r->resilience->limit);
    printf(",\"differences\":[");
    for (size_t i = 0; i < r->n_differences; i++) {
        printf("%s", i == 0 ? "" : ",");
        json_string(r->differences[i]);
    }
    printf("],\"hot_spots\":[");
    for (size_t i = 0; i < r->n_hot_spots; i++) {
        printf("%s{\"shard\":%" PRIu64 ",\"message\":", i == 0 ? "" : ",", r->hot_spots[i]->shard_id);
        json_string(r->hot_spots[i]->message);
        printf(",\"hint\":");
        json_string(r->hot_spots[i]->hint);
        printf("}");
    }
    printf("],\"suggestions\":[");
    for (size_t i = 0, shown = 0; i < r->n_crossings; i++) {
        if (r->crossings[i]->hint[0] != 0) {
            printf("%s", shown++ == 0 ? "" : ",");
            json_string(r->crossings[i]->hint);
        }
    }
    printf("],\"replaced\":[");
    for (size_t i = 0; i < r->n_rebuilt; i++) {
        printf("%s", i == 0 ? "" : ",");
        json_string(r->rebuilt[i]);
    }
    printf("],\"long_running\":[");
    for (size_t i = 0; i < r->n_long_running; i++) {
        printf("%s", i == 0 ? "" : ",");
        json_string(r->long_running[i]);
    }
    printf("],\"slots\":[");
    for (size_t i = 0; i < r->n_slots; i++) {
        printf("%s{\"name\":", i == 0 ? "" : ",");
        json_string(r->slots[i]->name);
        printf(",\"lag_ms\":%" PRIu64 ",\"node\":%" PRIu64 ",\"lost_reason\":", r->slots[i]->lag_ms,
               r->slots[i]->holder_node);
        json_string(r->slots[i]->lost_reason);
        printf("}");
    }
    printf("],\"unmet_rules\":[");
    for (size_t i = 0; i < r->n_unmet_rules; i++) {
        printf("%s", i == 0 ? "" : ",");
        json_string(r->unmet_rules[i]);
    }
    printf("],\"archives\":[");
    json_archives(r);
    printf("],\"kept_by_branches\":");
    json_string(r->kept_by_branches);
    printf(",\"standby\":");
    json_pair(r->pair);
    printf(",\"groups_in_one_region\":%u,\"rescued\":[", groups_in_one_region(r));
    for (size_t i = 0; i < r->n_rescued; i++) {
        printf("%s{\"shard\":%" PRIu64 ",\"node\":%" PRIu64 ",\"last_commit\":%" PRIu64 "}",
               i == 0 ? "" : ",", r->rescued[i]->shard_id, r->rescued[i]->node_id,
               r->rescued[i]->last_commit);
    }
    printf("],\"leads\":[");
    json_leads(r);
    printf("],\"balance\":%s,\"metadata_voters\":%u}\n", r->balance_off ? "false" : "true",
           r->health != NULL ? r->health->meta_voters_up : 0);
}

int command_status(int argc, char **argv)
{
    const char *host = HOST_DEFAULT;
    uint16_t port = SHERD_DEFAULT_PORT;
    bool is_json = false, is_check = false;
    static const struct option options[] = {
        {"json", no_argument, NULL, 'j'}, {"check", no_argument, NULL, 'c'}, {NULL, 0, NULL, 0}};
    int c;
    while ((c = getopt_long(argc, argv, "h:p:", options, NULL)) != -1) {
        switch (c) {
        case 'h':
            host = optarg;
            break;
        case 'p':
            if (!parse_port(optarg, &port)) {
                return usage_error("status", "\"%s\" is not a port", optarg);
            }
            break;
        case 'c':
            is_check = true;
            break;
        case 'j':
            is_json = true;
            break;
        default:
            return usage_error("status", "wrong arguments");
        }
    }
    if (optind < argc) {
        return usage_error("status", "unexpected argument \"%s\"", argv[optind]);
    }
    struct arena *a = arena_create(0);
    status_reply *reply = NULL;
    struct status *st = cluster_status(host, port, CONNECT_TIMEOUT_MS, a, &reply);
    int code = EXIT_OK;
    if (st == NULL && (reply->verdict == NULL || reply->resilience == NULL)) {
        st = status_hint(status_new(UNSUPPORTED, "the node's release is too old for this client"),
                         "Upgrade the cluster, or use the client of its own release.");
    }
    if (st != NULL) {
        /* A refused login or client says nothing about the health of the cluster. */
        int verdict = status_is(st, STATUS_DENIED) || status_is(st, STATUS_UNSUPPORTED)
                          ? CHECK_UNKNOWN
                          : CHECK_CRITICAL;
        code = is_check ? report(st, verdict) : cluster_report(st);
    } else if (is_check) {
        code = print_check(reply);
    } else if (is_json) {
        print_json(reply);
    } else {
        print_tables(reply);
    }
    if (reply != NULL && reply->warning[0] != '\0') {
        (void)fflush(stdout);
        (void)fprintf(stderr, "WARNING:  %s\n", reply->warning);
    }
    arena_destroy(a);
    return code;
}
