/* sherd shard: one call of Admin, then the cluster's status until it is done. */
#include "cli.h"
#include "cluster.h"

#include "base/version.h"

#include <getopt.h>
#include <inttypes.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define CALL_MS 60000
#define POLL_US 200000
#define BEGIN_S 120 /* nothing has begun for so long: the command ends */

struct command {
    const char *host;
    uint16_t port;
    char *at;
    Sherd__V1__PlaceShardRequest place;
    struct arena *arena;
};

static struct status *call(struct command *c, const char *method, const void *request)
{
    void *reply;
    if (c->place.dry_run) { /* an older node would do it */
        Sherd__V1__MetaStatusReply *r;
        TRY(cluster_status(c->host, c->port, CALL_MS, c->arena, &r));
        if (r->cluster_version < version_of(FEATURE_RESHARD)) {
            return status_new(UNSUPPORTED, "--dry-run needs cluster version %u",
                              version_of(FEATURE_RESHARD));
        }
    }
    return cluster_call(c->host, c->port, CALL_MS, method, request, &sherd__v1__empty__descriptor,
                        c->arena, &reply);
}

static struct status *list(struct command *c)
{
    Sherd__V1__MetaStatusReply *r;
    TRY(cluster_status(c->host, c->port, CALL_MS, c->arena, &r));
    cluster_print_shards(r);
    return NULL;
}

static struct status *split(struct command *c)
{
    Sherd__V1__SplitShardRequest q = SHERD__V1__SPLIT_SHARD_REQUEST__INIT;
    Sherd__V1__MetaStatusReply *r;
    q.shard_id = c->place.shard_id;
    q.row = c->at != NULL ? c->at : q.row;
    q.dry_run = c->place.dry_run;
    TRY(call(c, "/sherd.v1.Admin/SplitShard", &q));
    if (q.dry_run) {
        printf("Shard %" PRIu64 " would be split. Nothing was changed.\n", q.shard_id);
        return NULL;
    }
    TRY(cluster_status(c->host, c->port, CALL_MS, c->arena, &r));
    for (size_t i = 1; i < r->n_shards; i++) { /* they are in the order of their keys */
        if (r->shards[i - 1]->shard_id == q.shard_id) {
            printf("Shard %" PRIu64 " is split: shard %" PRIu64 " has its upper part.\n",
                   q.shard_id, r->shards[i]->shard_id);
        }
    }
    return NULL;
}

enum step { WAITS, COPIES, VOTES, DONE };

static enum step step_of(const Sherd__V1__MetaStatusReply *r, const Sherd__V1__ShardDesc *s,
                         const Sherd__V1__PlaceShardRequest *q)
{
    if (q->leader != 0) {
        return cluster_leader_of(r, s) == q->leader ? DONE : WAITS;
    }
    enum step step = WAITS;
    bool has_left = true;
    for (size_t i = 0; i < s->n_replicas; i++) {
        has_left &= s->replicas[i]->node_id != q->from_node;
        if (s->replicas[i]->node_id == q->to_node) {
            step = s->replicas[i]->role == SHERD__V1__REPLICA_ROLE__REPLICA_VOTER ? VOTES : COPIES;
        }
    }
    return step == VOTES && has_left ? DONE : step;
}

static struct status *look(const struct command *c, enum step *out)
{
    struct arena *a = arena_create(0);
    Sherd__V1__MetaStatusReply *r;
    struct status *st = cluster_status(c->host, c->port, CALL_MS, a, &r);
    for (size_t i = 0; st == NULL && i < r->n_shards; i++) {
        if (r->shards[i]->shard_id == c->place.shard_id) {
            *out = step_of(r, r->shards[i], &c->place);
        }
    }
    arena_destroy(a);
    return st;
}

static struct status *await(const struct command *c)
{
    time_t since = time(NULL);
    for (enum step was = WAITS, now = WAITS;; was = now) {
        TRY(look(c, &now));
        if (now == DONE) {
            return NULL;
        }
        if (now == WAITS && time(NULL) - since > BEGIN_S) {
            return status_new(TIMEOUT, "shard %" PRIu64 " does not move: look at \"sherd status\"",
                              c->place.shard_id);
        }
        if (now != was && now != WAITS) {
            printf("node %" PRIu64 " %s\n", c->place.to_node,
                   now == COPIES ? "gets its copy" : "has a vote");
            (void)fflush(stdout);
        }
        (void)usleep(POLL_US);
    }
}

static struct status *place(struct command *c)
{
    const Sherd__V1__PlaceShardRequest *q = &c->place;
    TRY(call(c, "/sherd.v1.Admin/PlaceShard", q));
    if (q->dry_run) {
        printf("Shard %" PRIu64 " would %s. Nothing was changed.\n", q->shard_id,
               q->leader != 0    ? arena_printf(c->arena, "be led by node %" PRIu64, q->leader)
               : q->to_node != 0 ? arena_printf(c->arena, "move to node %" PRIu64, q->to_node)
                                 : "be balanced with the others");
        return NULL;
    }
    if (q->leader == 0 && q->to_node == 0) {
        printf("Shard %" PRIu64 " is balanced with the others.\n", q->shard_id);
        return NULL;
    }
    struct status *st = await(c);
    if (st != NULL) {
        return status_hint(st, "The cluster goes on with it: run the command again to watch.");
    }
    printf("Shard %" PRIu64 " %s node %" PRIu64
           ", and stays so until \"sherd shard release %" PRIu64 "\".\n",
           q->shard_id, q->leader != 0 ? "is led by" : "has moved to",
           q->leader != 0 ? q->leader : q->to_node, q->shard_id);
    return NULL;
}

static bool parse_id(const char *text, uint64_t *out)
{
    long n = 0;
    bool is_id = parse_number(text, 1, INT32_MAX, &n);
    *out = (uint64_t)n;
    return is_id;
}

static bool take_option(struct command *c, int option)
{
    switch (option) {
    case 'h':
        c->host = optarg;
        return true;
    case 'p':
        return parse_port(optarg, &c->port);
    case 'a':
        c->at = optarg;
        return optarg[0] != '\0';
    case 'd':
        c->place.dry_run = true;
        return true;
    case 'f':
        return parse_id(optarg, &c->place.from_node);
    case 't':
        return parse_id(optarg, &c->place.to_node);
    case 'n':
        return parse_id(optarg, &c->place.leader);
    default:
        return false;
    }
}

int command_shard(int argc, char **argv)
{
    static const struct option longs[] = {
        {"at", required_argument, NULL, 'a'}, {"from", required_argument, NULL, 'f'},
        {"to", required_argument, NULL, 't'}, {"node", required_argument, NULL, 'n'},
        {"dry-run", no_argument, NULL, 'd'},  {0}};
    struct command c = {.host = HOST_DEFAULT,
                        .port = SHERD_DEFAULT_PORT,
                        .place = SHERD__V1__PLACE_SHARD_REQUEST__INIT};
    opterr = 0;
    for (int option; (option = getopt_long(argc, argv, "h:p:", longs, NULL)) != -1;) {
        if (!take_option(&c, option)) {
            return usage_error("shard", "unknown option or bad value: \"%s\"", argv[optind - 1]);
        }
    }
    const char *what = optind < argc ? argv[optind] : "";
    bool is_list = strcmp(what, "list") == 0 && optind == argc - 1;
    bool is_split = strcmp(what, "split") == 0, is_move = strcmp(what, "move") == 0;
    bool is_lead = strcmp(what, "lead") == 0;
    bool has_id = optind == argc - 2 && parse_id(argv[optind + 1], &c.place.shard_id);
    if (!is_list && !(has_id && (is_split || is_move || is_lead || strcmp(what, "release") == 0))) {
        return usage_error("shard",
                           "say list; or split, move, lead or release, and the number of a shard");
    }
    if ((c.place.from_node != 0) != is_move || (c.place.to_node != 0) != is_move ||
        (c.place.leader != 0) != is_lead || (c.at != NULL && !is_split)) {
        return usage_error("shard",
                           "move needs --from and --to, lead needs --node; --at belongs to split");
    }
    c.arena = arena_create(0);
    struct status *st = is_list ? list(&c) : is_split ? split(&c) : place(&c);
    arena_destroy(c.arena);
    return st == NULL ? EXIT_OK : cluster_report(st);
}
