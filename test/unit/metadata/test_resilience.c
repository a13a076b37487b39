/* How many failures a group can take, what keeps a node from being stopped, and why a link fails. */
#include "api/link_faults.h"
#include "base/scoped.h"
#include "metadata/resilience.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define NODES_MAX 8
#define SHARD 7
#define STATE(x) SHERD__V1__LINK_STATE__LINK_STATE_##x
#define GRPC SHERD__V1__LINK_PORT__LINK_PORT_GRPC
#define RAFT SHERD__V1__LINK_PORT__LINK_PORT_RAFT

/* Nodes count from 1. The first ones have the voters, and node 1 leads. */
struct world {
    struct arena *arena;
    struct picture picture;
    Sherd__V1__ReplicaDesc *replicas[NODES_MAX];
    size_t voters;
    Sherd__V1__ReplicaStatus leader;
    Sherd__V1__MetaStatusReply status;
};

static const Sherd__V1__ReplicaStatus *report_of(void *ctx, uint64_t node_id, uint64_t group_id)
{
    (void)group_id;
    return node_id == 1 ? &((struct world *)ctx)->leader : NULL;
}

static struct world *world_of(struct arena *a, size_t nodes, size_t voters)
{
    struct world *w = ARENA_NEW(a, struct world);
    *w = (struct world){.arena = a, .voters = voters, .leader.role = GROUP_LEADER_READY};
    w->picture = (struct picture){.nodes = ARENA_ARRAY(a, struct picture_node, nodes),
                                  .node_count = nodes,
                                  .report = report_of,
                                  .ctx = w};
    w->status.links = ARENA_ARRAY(a, Sherd__V1__LinkStatus *, NODES_MAX);
    w->status.nodes = ARENA_ARRAY(a, Sherd__V1__NodeStatus *, nodes);
    w->status.n_nodes = nodes;
    for (size_t i = 0; i < nodes; i++) {
        w->picture.nodes[i] = (struct picture_node){.id = i + 1, .is_up = true};
        w->replicas[i] = ARENA_NEW(a, Sherd__V1__ReplicaDesc);
        w->replicas[i]->node_id = w->replicas[i]->replica_id = i + 1;
        w->replicas[i]->role = i < voters ? SHERD__V1__REPLICA_ROLE__REPLICA_VOTER
                                          : SHERD__V1__REPLICA_ROLE__REPLICA_LEARNER;
        Sherd__V1__NodeStatus *s = w->status.nodes[i] = ARENA_NEW(a, Sherd__V1__NodeStatus);
        s->alive = true;
        s->node = ARENA_NEW(a, Sherd__V1__NodeDesc);
        s->node->address = ARENA_NEW(a, Sherd__V1__NodeAddress);
        *s->node->address = (Sherd__V1__NodeAddress){
            .node_id = i + 1, .host = arena_strdup(a, "db"), .grpc_port = 7433, .raft_port = 7434};
    }
    return w;
}

static Sherd__V1__LinkStatus *cut(struct world *w, uint64_t from, uint64_t to,
                                  Sherd__V1__LinkPort port)
{
    Sherd__V1__LinkStatus *x = ARENA_NEW(w->arena, Sherd__V1__LinkStatus);
    *x = (Sherd__V1__LinkStatus){.from_node = from,
                                 .to_node = to,
                                 .port = port,
                                 .state = STATE(BROKEN),
                                 .is_reachable = true};
    w->status.links[w->status.n_links++] = x;
    return x;
}

static struct picture_group group_of(struct world *w)
{
    picture_set_links(&w->picture, w->status.links, w->status.n_links, w->arena);
    return picture_group(&w->picture, SHARD, w->replicas, w->picture.node_count);
}

static int failures(struct world *w)
{
    struct picture_group g = group_of(w);
    return resilience_of(&w->picture, &g);
}

static const char *obstacle(struct world *w, uint64_t node_id)
{
    struct picture_group g = group_of(w);
    const char *text = resilience_obstacle(&w->picture, &g, node_id, w->arena).text;
    return text != NULL ? text : "";
}

static void dead_lagging_and_learning_replicas_do_not_count(void **state)
{
    (void)state;
    SCOPED_ARENA(a);
    assert_int_equal(failures(world_of(a, 1, 1)), 0);
    assert_string_equal(obstacle(world_of(a, 1, 1), 1), "");
    assert_int_equal(failures(world_of(a, 3, 2)), 0);
    assert_string_equal(obstacle(world_of(a, 3, 2), 2), "shard 7 has only two voters so far");
    struct world *w = world_of(a, 6, 5);
    assert_int_equal(failures(w), 2);
    w->leader.behind = 1U << 2;
    assert_int_equal(failures(w), 1);
    assert_string_equal(obstacle(w, 3), "the voter of shard 7 on node 2 has not caught up");
    assert_string_equal(obstacle(w, 2), "");
    assert_string_equal(obstacle(w, 6), "");
    w->picture.nodes[3].is_up = false;
    assert_int_equal(failures(w), 0);
    assert_string_equal(obstacle(w, 2), "the voter of shard 7 on node 4 is down");
    w->picture.nodes[4].is_up = false;
    assert_int_equal(failures(w), 0);
    w->picture.nodes[2].is_up = false;
    assert_int_equal(failures(w), RESILIENCE_STOPPED);
}

static void drained_nodes_do_not_remain(void **state)
{
    (void)state;
    SCOPED_ARENA(a);
    struct world *w = world_of(a, 5, 5);
    w->picture.nodes[4].is_excused = true;
    assert_string_equal(obstacle(w, 4), "");
    w->picture.nodes[3].is_excused = true;
    assert_string_equal(obstacle(w, 3),
                        "shard 7 would lose its majority, since node 5 is out of service too");
}

static void a_detour_fails_with_its_relay(void **state)
{
    (void)state;
    SCOPED_ARENA(a);
    const char *link = "the link between nodes 2 and 3, both voters of shard 7, does not work";
    struct world *w = world_of(a, 3, 3);
    cut(w, 3, 2, RAFT);
    assert_int_equal(failures(w), 0);
    assert_string_equal(obstacle(w, 1), link);
    assert_string_equal(obstacle(w, 0), link);
    assert_string_equal(obstacle(w, 2), "");

    w = world_of(a, 4, 3); /* Node 4 has no vote, but can relay. */
    cut(w, 3, 2, RAFT);
    assert_int_equal(failures(w), 1);
    assert_string_equal(obstacle(w, 1), "");
    cut(w, 1, 2, GRPC);
    assert_int_equal(failures(w), 1);
    assert_non_null(strstr(obstacle(w, 4), "the link between"));
    cut(w, 1, 3, GRPC);
    assert_int_equal(failures(w), 0);
}

static bool obstacle_will_pass(struct world *w)
{
    struct picture_group g = group_of(w);
    struct obstacle found = resilience_obstacle(&w->picture, &g, 0, w->arena);
    assert_non_null(found.text);
    return found.will_pass;
}

static void a_link_that_answers_is_waited_for(void **state)
{
    (void)state;
    SCOPED_ARENA(a);
    struct world *w = world_of(a, 3, 3);
    Sherd__V1__LinkStatus *x = cut(w, 3, 2, GRPC);
    x->is_detoured = true;
    assert_false(obstacle_will_pass(w));
    x->state = STATE(LOSSY);
    assert_true(obstacle_will_pass(w));
    x->state = STATE(GOOD);
    assert_true(obstacle_will_pass(w));
    cut(w, 2, 3, RAFT);
    assert_false(obstacle_will_pass(w));
}

static void only_a_total_cut_stops_a_group(void **state)
{
    (void)state;
    SCOPED_ARENA(a);
    struct world *w = world_of(a, 3, 3);
    w->picture.nodes[2].is_up = false;
    Sherd__V1__LinkStatus *x = cut(w, 1, 2, RAFT);
    assert_int_equal(failures(w), 0);
    x->is_reachable = false;
    assert_int_equal(failures(w), RESILIENCE_STOPPED);
}

static const char *first_cause(struct world *w)
{
    struct link_fault *faults = NULL;
    return link_faults(&w->status, w->arena, &faults) > 0 ? faults->cause : "";
}

static void the_cause_follows_from_ports_and_directions(void **state)
{
    (void)state;
    SCOPED_ARENA(a);
    struct world *w = world_of(a, 3, 3);
    Sherd__V1__LinkStatus *x = cut(w, 2, 3, RAFT);
    assert_string_equal(first_cause(w), "firewall");
    cut(w, 2, 3, GRPC);
    assert_string_equal(first_cause(w), "one direction");
    cut(w, 3, 2, GRPC);
    assert_string_equal(first_cause(w), "no answer");
    x->cause = SHERD__V1__LINK_CAUSE__LINK_CAUSE_REFUSED;
    assert_string_equal(first_cause(w), "refused");
    x->state = STATE(LOSSY);
    assert_string_equal(first_cause(w), "loss");
    x->state = STATE(GOOD);
    x->is_detoured = true;
    assert_string_equal(first_cause(w), "flapping");
}

static void a_dead_node_is_no_broken_link(void **state)
{
    (void)state;
    SCOPED_ARENA(a);
    struct world *w = world_of(a, 3, 3);
    Sherd__V1__LinkStatus *x = cut(w, 2, 3, RAFT);
    x->is_reachable = false;
    assert_string_equal(first_cause(w), "");
    x->bad_for_ms = w->status.nodes[2]->silent_ms = 8000;
    assert_string_equal(first_cause(w), "");
    x->cause = SHERD__V1__LINK_CAUSE__LINK_CAUSE_CERTIFICATE;
    assert_string_equal(first_cause(w), "certificate");
    x->cause = SHERD__V1__LINK_CAUSE__LINK_CAUSE_NAME_LOOKUP;
    assert_string_equal(first_cause(w), "name lookup");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(dead_lagging_and_learning_replicas_do_not_count),
        cmocka_unit_test(drained_nodes_do_not_remain),
        cmocka_unit_test(a_detour_fails_with_its_relay),
        cmocka_unit_test(a_link_that_answers_is_waited_for),
        cmocka_unit_test(only_a_total_cut_stops_a_group),
        cmocka_unit_test(the_cause_follows_from_ports_and_directions),
        cmocka_unit_test(a_dead_node_is_no_broken_link),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
