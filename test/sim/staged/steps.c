/* See steps.h. */
#include "steps.h"

#include "base/scoped.h"
#include "group_impl.h"
#include "sql/codec.h"

#include <stdlib.h>

struct trial trial;

static bool is_done(void *ctx)
{
    (void)ctx;
    return trial.is_done;
}

void run_on(struct cluster_node *n, void (*fn)(struct fiber *f, struct cluster_node *n, void *arg),
            void *arg)
{
    trial.is_done = false;
    cluster_spawn(n, fn, arg);
    if (!sim_run(world.cluster.sim, now() + (120 * SECOND), is_done, NULL)) {
        cluster_stuck(&world.cluster, "a step does not end");
    }
}

void pass_ms(uint64_t ms)
{
    sim_run(world.cluster.sim, now() + ms_to_ns(ms), NULL, NULL);
}

void send_question(struct fiber *f, struct cluster_node *n, void *arg)
{
    (void)n;
    struct question *q = arg;
    struct sql_result r = {0};
    struct status *st = sql(f, q->client, &r, "%s", q->text);
    const char *value = r.nrows > 0 ? sql_text(&r, 0, 0) : "";
    q->answer = arena_strdup(q->client->arena, st != NULL ? st->sqlstate : value);
    status_free(st);
    trial.is_done = true;
}

const char *ask(struct client *c, const char *text)
{
    struct question q = {c, text, NULL};
    run_on(c->node, send_question, &q);
    return q.answer;
}

void expect(struct client *c, const char *text, const char *wanted)
{
    const char *answer = ask(c, text);
    if (strcmp(answer, wanted) != 0) {
        cluster_fail(&world.cluster, "%s gives \"%s\", not \"%s\"", text, answer, wanted);
    }
}

void connect_to(struct client *c, uint64_t node_id)
{
    client_init(c, &world.cluster.nodes[node_id]);
    expect(c, "SET sherd.read_leases = off", "");
    if (!trial.is_on) {
        expect(c,
               "SET sherd.disable = deferred_reads, forward_reads, pass_commits, "
               "sequence_prefetch, short_lookups",
               "");
    }
    pass_ms(1);
}

static void hand_over(struct fiber *f, struct cluster_node *n, void *group_id)
{
    struct group *g = host_find(n->host, *(uint64_t *)group_id);
    struct group_replica replicas[GROUP_REPLICAS_MAX];
    size_t count = g != NULL && group_is_leader(g) ? group_config(g, replicas, NODES) : 0;
    for (size_t i = 0; i < count; i++) {
        if (replicas[i].node_id == trial.next_leader) { /* If it fails, lead_on() asks again. */
            status_free(group_transfer(f, g, replicas[i].replica_id));
        }
    }
    trial.is_done = true;
}

void lead_on(uint64_t node_id, uint64_t group_id)
{
    trial.next_leader = node_id;
    for (int i = 0; i < 300; i++) {
        const struct group *g = host_find(world.cluster.nodes[node_id].host, group_id);
        if (g != NULL && group_role(g) == GROUP_LEADER_READY) {
            return;
        }
        run_on(&world.cluster.nodes[1 + (i % NODES)], hand_over, &group_id);
        pass_ms(20);
    }
    cluster_stuck(&world.cluster, "a leader does not move");
}

uint64_t split_before(struct slice at)
{
    cluster_split_later(trial.two.node, at);
    for (int i = 0; !slice_eq(shard_map_find(trial.two.node->meta, at)->start, at); i++) {
        check(i < 3000, "the shard is split");
        pass_ms(10);
    }
    return shard_map_find(trial.two.node->meta, at)->shard_id;
}

uint64_t split_table(char table, uint32_t index_id)
{
    SCOPED_BUF(key);
    const char *oid =
        ask(&trial.two, arena_printf(trial.two.arena, "SELECT '%c'::regclass::oid", table));
    key_prefix(&key, (uint32_t)strtoul(oid, NULL, 10), index_id);
    return split_before(buf_slice(&key));
}

bool isolates_leader(void *ctx, uint64_t from, uint64_t to, unsigned channel, struct slice bytes)
{
    (void)ctx;
    (void)channel;
    (void)bytes;
    return (from == LEADER) != (to == LEADER);
}

bool withholds_log(void *ctx, uint64_t from, uint64_t to, unsigned channel, struct slice bytes)
{
    (void)ctx;
    (void)from;
    (void)bytes;
    return to == HOME && channel == SIM_NET_RAFT;
}

void send_quietly(struct fiber *f, struct cluster_node *n, void *arg)
{
    (void)n;
    struct question *q = arg;
    check(!status_consume(sql(f, q->client, NULL, "%s", q->text)), "the statement succeeds");
}
