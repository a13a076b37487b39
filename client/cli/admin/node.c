/*
 * sherd node: one Admin.ChangeNode call, then the cluster's status until it is done. The cluster does
 * the work: this may be interrupted, and run again.
 */
#include "base/scoped.h"
#include "cli.h"
#include "cluster.h"

#include "grpc/health/v1/health.pb-c.h"

#include <getopt.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define CALL_MS 30000
#define LOOK_MS 5000
#define POLL_US 250000
#define FAILED_LOOKS_MAX 40
#define TRANSACTIONS_S 30 /* a drain waits so long for them */
#define LEADERS_S 120     /* and gives up when leaderships have not moved for so long */
#define OBSTACLE_S 20     /* or when the node still cannot be stopped so long after they have */
#define SERVICE_S 30      /* "keep" waits so long for the node to accept sessions */
#define PAUSE_DEFAULT_MS (UINT64_C(30) * 60 * 1000)

#define ACTION(x) SHERD__V1__NODE_ACTION__NODE_ACTION_##x

struct command {
    char host[256];
    uint16_t port;
    Sherd__V1__MetaNodeRequest request;
    uint32_t members; /* instead of it */
};

struct left { /* on the node */
    size_t replicas;
    size_t uncopied; /* of them: no other node has got its vote yet */
    uint64_t bytes;  /* of those */
    int leads;
    int hindered; /* other nodes that are down, drained or low on space */
    bool is_member, has_transactions, is_draining, is_gone;
    bool lacks_heir;    /* It has the role shard, and its named successor does not. */
    char obstacle[256]; /* to stopping it */
};

static size_t count_on(Sherd__V1__ReplicaDesc *const *replicas, size_t n, uint64_t node_id)
{
    size_t count = 0;
    for (size_t i = 0; i < n; i++) {
        count += replicas[i]->node_id == node_id;
    }
    return count;
}

/* A shard at rest has an odd number of voters. */
static bool is_replaced(const Sherd__V1__ShardDesc *s, uint64_t node_id)
{
    size_t others = 0;
    for (size_t i = 0; i < s->n_replicas; i++) {
        others += s->replicas[i]->node_id != node_id &&
                  s->replicas[i]->role == SHERD__V1__REPLICA_ROLE__REPLICA_VOTER;
    }
    return others % 2 == 1;
}

static struct left what_is_left(const Sherd__V1__MetaStatusReply *r, uint64_t id)
{
    struct left l = {.is_member = count_on(r->members, r->n_members, id) > 0,
                     .leads = r->leader_node == id};
    for (size_t i = 0; i < r->n_shards; i++) {
        const Sherd__V1__ShardDesc *s = r->shards[i];
        if (count_on(s->replicas, s->n_replicas, id) > 0) {
            l.replicas++;
            l.uncopied += !is_replaced(s, id);
            l.bytes += is_replaced(s, id) ? 0 : cluster_bytes_of(r, s);
        }
    }
    for (size_t i = 0; i < r->n_nodes; i++) {
        const Sherd__V1__NodeStatus *n = r->nodes[i];
        if (cluster_node_id(n) == id) {
            l.leads += cluster_leads(n);
            l.has_transactions = n->busy;
            l.is_draining = n->draining;
            (void)snprintf(l.obstacle, sizeof(l.obstacle), "%s", n->obstacle);
            l.is_gone = n->node->state == SHERD__V1__NODE_STATE__NODE_GONE;
        } else if (n->node != NULL && n->node->state != SHERD__V1__NODE_STATE__NODE_GONE) {
            l.hindered += !n->alive || n->draining || n->low_on_space;
        }
    }
    return l;
}

static bool has_role_shard(const Sherd__V1__MetaStatusReply *r, uint64_t id)
{
    for (size_t i = 0; i < r->n_nodes; i++) {
        if (cluster_node_id(r->nodes[i]) == id) {
            return r->nodes[i]->node->role_shard;
        }
    }
    return false;
}

/* The node that is asked may be the one that ends: another one is noted while it answers. */
static struct status *look(struct command *c, struct command *spare, struct left *out)
{
    struct arena *a = arena_create(0);
    Sherd__V1__MetaStatusReply *r;
    struct status *st = cluster_status(c->host, c->port, LOOK_MS, a, &r);
    if (st != NULL) {
        *c = *spare;
    } else {
        *out = what_is_left(r, c->request.node_id);
        out->lacks_heir = c->request.successor != 0 && has_role_shard(r, c->request.node_id) &&
                          !has_role_shard(r, c->request.successor);
    }
    for (size_t i = 0; st == NULL && i < r->n_nodes; i++) {
        const Sherd__V1__NodeStatus *n = r->nodes[i];
        if (n->alive && !n->draining && cluster_node_id(n) != 0) {
            (void)snprintf(spare->host, sizeof(spare->host), "%s", n->node->address->host);
            spare->port = (uint16_t)n->node->address->grpc_port;
        }
    }
    arena_destroy(a);
    return st;
}

static void print_copied(const struct left *first, const struct left *l, time_t seconds)
{
    char done_text[32], all_text[32], rate_text[32];
    if (first->uncopied <= l->uncopied) {
        return;
    }
    uint64_t done = first->bytes > l->bytes ? first->bytes - l->bytes : 0;
    printf("; %zu of %zu copied, %s of %s", first->uncopied - l->uncopied, first->uncopied,
           cluster_bytes_text(done, done_text, sizeof(done_text)),
           cluster_bytes_text(first->bytes, all_text, sizeof(all_text)));
    uint64_t rate = seconds > 0 ? done / (uint64_t)seconds : 0;
    if (rate > 0 && l->bytes > 0) {
        printf(", %s/s, about %" PRIu64 " min",
               cluster_bytes_text(rate, rate_text, sizeof(rate_text)), l->bytes / rate / 60 + 1);
    }
}

static void print_progress(const struct command *c, const struct left *first, const struct left *l,
                           time_t seconds)
{
    printf("node %" PRIu64 ": %d leadership%s", c->request.node_id, l->leads,
           l->leads == 1 ? "" : "s");
    if (c->request.action == ACTION(REMOVE)) {
        printf(", %zu replica%s%s", l->replicas, l->replicas == 1 ? "" : "s",
               l->is_member ? ", its membership in the metadata group" : "");
    }
    printf(" left");
    print_copied(first, l, seconds);
    puts(l->hindered > 0
             ? "; it may wait for nodes that are drained, down or low on space (sherd status)"
             : "");
    (void)fflush(stdout);
}

static struct status *await(struct command *c)
{
    struct command spare = *c;
    struct left was = {.leads = -1}, now = {0}, first = {0};
    uint64_t id = c->request.node_id;
    time_t began = time(NULL), moved = began;
    bool has_warned = false;
    for (int failed = 0;; (void)usleep(POLL_US)) {
        struct status *st = look(c, &spare, &now);
        /* A directory may lock the account if a refused password is sent again. */
        if (st != NULL && (++failed == FAILED_LOOKS_MAX || strcmp(st->sqlstate, "28P01") == 0)) {
            return status_hint(
                st, "The operation continues in the cluster. Run the command again to watch it.");
        }
        if (status_consume(st)) {
            continue;
        }
        failed = 0;
        if (now.lacks_heir && !has_warned) {
            (void)fprintf(stderr,
                          "WARNING:  node %" PRIu64
                          " lacks the role shard, so the replicas of node %" PRIu64
                          " go to other nodes\n",
                          c->request.successor, id);
            has_warned = true;
        }
        if (now.is_gone) {
            printf("Node %" PRIu64
                   " is removed. Its server shuts down, and its data directory can be deleted.\n",
                   id);
            return NULL;
        }
        if (!now.is_draining) {
            return status_new(CANCELLED, "node %" PRIu64 " is in service again", id);
        }
        if (now.hindered != was.hindered || now.leads != was.leads ||
            now.replicas != was.replicas || now.uncopied != was.uncopied ||
            now.is_member != was.is_member) {
            first = was.leads < 0 ? now : first;
            print_progress(c, &first, &now, time(NULL) - began);
            moved = time(NULL);
            was = now;
        }
        if (c->request.action != ACTION(DRAIN)) {
            continue;
        }
        bool is_unsafe = now.leads == 0 && now.obstacle[0] != '\0' && !c->request.force;
        if (is_unsafe && time(NULL) - moved > OBSTACLE_S) {
            return status_hint(
                status_sql(INVALID, "55000", "it is not safe to stop node %" PRIu64 ": %s", id,
                           now.obstacle),
                "Repair that, or go ahead with --force. \"sherd node keep %" PRIu64
                "\" cancels the drain.",
                id);
        }
        if (now.leads == 0 && !is_unsafe &&
            (!now.has_transactions || time(NULL) - moved > TRANSACTIONS_S)) {
            printf("Node %" PRIu64 " is drained%s%s%s.\n", id,
                   now.obstacle[0] == '\0' ? " and can be stopped" : ", but it is not safe to stop it: ",
                   now.obstacle,
                   now.has_transactions
                       ? "; clients that stay connected still have transactions there"
                       : "");
            return NULL;
        }
        if (time(NULL) - moved > LEADERS_S) {
            return status_hint(
                status_new(TIMEOUT, "no other node can take over leadership from node %" PRIu64,
                           id),
                "Check \"sherd status\", and look in pg_stat_activity for a long transaction that "
                "cannot be replayed. \"sherd node keep %" PRIu64 "\" cancels the drain.",
                id);
        }
    }
}

/* "90s", "30m", "2h", "1d"; 0: none of these. */
static uint64_t parse_duration_ms(const char *text)
{
    static const struct {
        const char *unit;
        uint64_t seconds;
    } units[] = {{"s", 1}, {"m", 60}, {"min", 60}, {"h", 3600}, {"d", 86400}};
    char *unit;
    unsigned long n = strtoul(text, &unit, 10);
    for (size_t i = 0; n <= INT32_MAX && i < sizeof(units) / sizeof(units[0]); i++) {
        if (strcmp(unit, units[i].unit) == 0) {
            return n * units[i].seconds * 1000;
        }
    }
    return 0;
}

static int parse(int argc, char **argv, struct command *c)
{
    static const struct option longs[] = {{"for", required_argument, NULL, 'f'},
                                          {"by", required_argument, NULL, 'b'},
                                          {"force", no_argument, NULL, 'F'},
                                          {0}};
    Sherd__V1__MetaNodeRequest *q = &c->request;
    long node;
    opterr = 0;
    for (int option; (option = getopt_long(argc, argv, "h:p:", longs, NULL)) != -1;) {
        switch (option) {
        case 'h':
            (void)snprintf(c->host, sizeof(c->host), "%s", optarg);
            break;
        case 'p':
            if (!parse_port(optarg, &c->port)) {
                return usage_error("node", "\"%s\" is not a port", optarg);
            }
            break;
        case 'f':
            q->pause_ms = parse_duration_ms(optarg);
            if (q->pause_ms == 0) {
                return usage_error("node", "\"%s\" is not a time such as 90s, 30m or 2h", optarg);
            }
            break;
        case 'F':
            q->force = true;
            break;
        case 'b':
            if (!parse_number(optarg, 1, INT32_MAX, &node)) {
                return usage_error("node", "\"%s\" is not the number of a node", optarg);
            }
            q->successor = (uint64_t)node;
            break;
        default:
            return usage_error("node", "unknown option, or one without its value");
        }
    }
    const char *what = optind == argc - 2 ? argv[optind] : "";
    if (strcmp(what, "members") == 0 && parse_number(argv[optind + 1], 1, INT32_MAX, &node)) {
        c->members = (uint32_t)node;
        return EXIT_OK;
    }
    bool is_replace = strcmp(what, "replace") == 0;
    q->action = strcmp(what, "drain") == 0                  ? ACTION(DRAIN)
                : strcmp(what, "keep") == 0                 ? ACTION(KEEP)
                : strcmp(what, "remove") == 0 || is_replace ? ACTION(REMOVE)
                                                            : ACTION(NONE);
    if (q->action == ACTION(NONE) || !parse_number(argv[optind + 1], 1, INT32_MAX, &node)) {
        return usage_error("node", "expected drain, remove, replace or keep, and a node id");
    }
    if ((q->successor != 0 && !is_replace) || (q->pause_ms != 0 && q->action != ACTION(DRAIN))) {
        return usage_error("node", "--by is an option of replace, and --for of drain");
    }
    q->node_id = (uint64_t)node;
    q->pause_ms = q->pause_ms != 0 ? q->pause_ms : PAUSE_DEFAULT_MS;
    return EXIT_OK;
}

static int set_members(const struct command *c)
{
    SCOPED_ARENA(a);
    Sherd__V1__MembersRequest q = SHERD__V1__MEMBERS_REQUEST__INIT;
    void *reply;
    q.voters = c->members;
    struct status *st = cluster_call(c->host, c->port, CALL_MS, "/sherd.v1.Admin/SetMembers", &q,
                                     &sherd__v1__empty__descriptor, a, &reply);
    if (st != NULL) {
        return cluster_report(st);
    }
    printf("The metadata group gets %u members, if enough nodes have that role.\n", q.voters);
    return EXIT_OK;
}

/* A node learns from its next heartbeat that its drain has ended. */
static struct status *await_service(const struct command *c)
{
    SCOPED_ARENA(a);
    Sherd__V1__MetaStatusReply *r;
    TRY(cluster_status(c->host, c->port, CALL_MS, a, &r));
    const Sherd__V1__NodeAddress *at = NULL;
    for (size_t i = 0; i < r->n_nodes; i++) {
        if (cluster_node_id(r->nodes[i]) == c->request.node_id) {
            at = r->nodes[i]->node->address;
        }
    }
    for (time_t began = time(NULL); at != NULL && time(NULL) - began < SERVICE_S; (void)usleep(POLL_US)) {
        Grpc__Health__V1__HealthCheckRequest q = GRPC__HEALTH__V1__HEALTH_CHECK_REQUEST__INIT;
        Grpc__Health__V1__HealthCheckResponse *health;
        TRY(cluster_call(at->host, (uint16_t)at->grpc_port, CALL_MS, "/grpc.health.v1.Health/Check", &q,
                         &grpc__health__v1__health_check_response__descriptor, a, (void **)&health));
        if (health->status == GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__SERVING_STATUS__SERVING) {
            return NULL;
        }
    }
    return status_new(TIMEOUT, "its /ready gives the reason");
}

/* Keeping a node that is down is no error. */
static void report_kept(const struct command *c)
{
    struct status *st = await_service(c);
    if (st == NULL) {
        printf("Node %" PRIu64 " is in service.\n", c->request.node_id);
    } else {
        printf("Node %" PRIu64 " stays in the cluster, but may not accept sessions yet: %s\n",
               c->request.node_id, st->message);
    }
    status_free(st);
}

static struct status *change(struct command *c)
{
    struct arena *a = arena_create(0);
    void *reply;
    struct status *st =
        cluster_call(c->host, c->port, CALL_MS, "/sherd.v1.Admin/ChangeNode", &c->request,
                     &sherd__v1__meta_node_reply__descriptor, a, &reply);
    arena_destroy(a);
    if (st == NULL && c->request.action == ACTION(KEEP)) {
        report_kept(c);
    } else if (st == NULL) {
        st = await(c);
    }
    return st;
}

struct status *cluster_remove_node(const char *host, uint16_t port, uint64_t node_id)
{
    struct command c = {.port = port, .request = SHERD__V1__META_NODE_REQUEST__INIT};
    (void)snprintf(c.host, sizeof(c.host), "%s", host);
    c.request.action = ACTION(REMOVE);
    c.request.node_id = node_id;
    c.request.pause_ms = PAUSE_DEFAULT_MS;
    return change(&c);
}

int command_node(int argc, char **argv)
{
    struct command c = {HOST_DEFAULT, SHERD_DEFAULT_PORT, SHERD__V1__META_NODE_REQUEST__INIT, 0};
    int code = parse(argc, argv, &c);
    if (code != EXIT_OK) {
        return code;
    }
    if (c.members != 0) {
        return set_members(&c);
    }
    struct status *st = change(&c);
    return st == NULL ? EXIT_OK : cluster_report(st);
}
