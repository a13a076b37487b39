/* The metadata client and the timestamp oracle on the further loops of simulated nodes. */
#include "meta_world.h"

#include "base/loops.h"
#include "cache/client_impl.h"
#include "server_impl.h"
#include "timestamps/oracle_share.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define NODES 3U
#define LOOPS 3U

struct mirror {
    struct rpc_node *rpc;
    struct meta_client *client;
    struct meta_listener listener;
    int heard;
};

struct looped_node {
    struct world_node *node;
    struct rpc_loops *rpc_loops;
    struct loops_part part;
    struct mirror at[LOOPS];
};

static struct meta_world world;
static struct looped_node nodes[NODES + 1];
static uint64_t newest_ts; /* that any caller has been given */
static unsigned taken;

static void heard(struct meta_listener *l, struct slice key, struct slice value, bool deleted)
{
    struct mirror *m = CONTAINER_OF(l, struct mirror, listener);
    struct slice cached;
    assert_false(deleted);
    assert_true(meta_get(m->client, key, &cached, NULL));
    assert_true(slice_eq(cached, value));
    m->heard++;
}

static struct status *part_start(struct fiber *f, void *ctx)
{
    struct looped_node *n = ctx;
    struct mirror *m = &n->at[loop_index(fiber_loop(f))];
    if (m == &n->at[0]) {
        *m = (struct mirror){.rpc = n->node->rpc, .client = n->node->client};
    } else {
        m->rpc = rpc_node_create_beside(n->rpc_loops, fiber_loop(f));
        m->client = meta_client_mirror(f, m->rpc, n->node->client);
    }
    m->listener = (struct meta_listener){.prefix = slice_str("setting/x"), .changed = heard};
    meta_listen(m->client, &m->listener);
    return NULL;
}

static void part_stop(struct fiber *f, void *ctx)
{
    struct looped_node *n = ctx;
    struct mirror *m = &n->at[loop_index(fiber_loop(f))];
    meta_unlisten(&m->listener);
    if (m != &n->at[0]) {
        meta_client_destroy(f, m->client);
        rpc_node_destroy(m->rpc);
    }
}

static struct loop *create_loop(void *ctx, unsigned index)
{
    (void)ctx, (void)index;
    return sim_loop_create(world.sim, "further");
}

/* The last loop is left for the tests to start. */
static void add_loops(struct fiber *f, struct world_node *node)
{
    struct looped_node *n = &nodes[node->id];
    *n = (struct looped_node){.node = node, .part = {part_start, part_stop, n}};
    loops_create(node->loop, LOOPS, &(struct loops_platform){.create = create_loop});
    n->rpc_loops = rpc_loops_create(node->rpc);
    meta_oracle_share(node->server, node->client);
    OK(loops_add_part(f, &n->part));
    OK(loops_need(f, LOOPS - 1));
    OK(meta_wait_ready(f, node->client));
}

static void remove_loops(struct fiber *f, struct world_node *node)
{
    meta_server_stop(f, node->server);
    node->server = NULL;
    loops_destroy(f);
}

static void on_all_nodes(void (*fn)(struct fiber *f, struct world_node *n))
{
    for (uint64_t id = 1; id <= NODES; id++) {
        world_spawn(&world, id, fn);
    }
    world_run(&world, 120 * SECOND);
}

static int set_up(void **state)
{
    (void)state;
    newest_ts = taken = 0;
    world_init(&world, 7, NODES, NODES);
    for (uint64_t id = 1; id <= NODES; id++) {
        world_boot(&world, id);
    }
    on_all_nodes(add_loops);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    on_all_nodes(remove_loops);
    world_shutdown(&world);
    return 0;
}

static struct mirror *mirror_here(struct fiber *f, const struct world_node *n)
{
    return &nodes[n->id].at[loop_index(fiber_loop(f))];
}

static uint64_t put(struct fiber *f, struct meta_client *c, const char *text)
{
    static uint8_t key[] = "setting/x";
    Sherd__V1__MetaPut one = SHERD__V1__META_PUT__INIT, *list = &one;
    one.key = (ProtobufCBinaryData){sizeof(key) - 1, key};
    one.value = (ProtobufCBinaryData){strlen(text), (uint8_t *)(uintptr_t)text};
    Sherd__V1__MetaTxnRequest q = SHERD__V1__META_TXN_REQUEST__INIT;
    q.n_puts = 1;
    q.puts = &list;
    bool succeeded;
    uint64_t revision;
    OK(meta_txn(f, c, &q, &succeeded, &revision));
    assert_true(succeeded);
    return revision;
}

static void expect_setting(struct meta_client *c, const char *text)
{
    struct slice value;
    assert_true(meta_get(c, slice_str("setting/x"), &value, NULL));
    assert_true(slice_eq(value, slice_str(text)));
}

/* ---- the cache ---- */

static struct status *change_and_read(struct fiber *f, void *arg)
{
    struct mirror *m = mirror_here(f, arg);
    OK(meta_wait_revision(f, m->client, put(f, m->client, "one")));
    expect_setting(m->client, "one");
    put(f, m->client, "two");
    OK(meta_refresh(f, m->client));
    expect_setting(m->client, "two");
    assert_int_equal(m->heard, 2);
    return NULL;
}

static struct status *knows_everything(struct fiber *f, void *arg)
{
    struct meta_client *c = mirror_here(f, arg)->client;
    expect_setting(c, "two");
    assert_int_equal(meta_version(c)->now, VERSION_TO);
    assert_non_null(shard_map_find(c, slice_str("any")));
    return NULL;
}

static void mirrors(struct fiber *f, struct world_node *n)
{
    OK(loops_call(f, 1, change_and_read, n));
    OK(loops_need(f, LOOPS));
    OK(loops_call_all(f, knows_everything, n));
}

static void test_a_mirror_follows_and_a_late_one_begins_up_to_date(void **state)
{
    (void)state;
    world_spawn(&world, world_leader(&world) % NODES + 1, mirrors);
    world_run(&world, 10 * SECOND);
}

static void change_three_times(struct fiber *f, struct world_node *n)
{
    static const char *const values[] = {"a", "b", "c"};
    for (int i = 0; i < 3; i++) {
        OK(meta_wait_revision(f, n->client, put(f, n->client, values[i])));
    }
}

static void test_catching_up_needs_no_post(void **state)
{
    (void)state;
    struct mirror *m = &nodes[1].at[1];
    struct loop *paused = loops_get(world.nodes[1].loop, 1);
    sim_loop_pause(paused, true);
    world_spawn(&world, 1, change_three_times);
    world_run(&world, 10 * SECOND);
    assert_int_equal(m->heard, 0);
    meta_catch_up(m->client);
    assert_int_equal(m->heard, 3);
    expect_setting(m->client, "c");
    sim_loop_pause(paused, false);
    world_advance(&world, SECOND);
    assert_int_equal(m->heard, 3);
}

/* ---- timestamps ---- */

static void take_one(struct fiber *f, struct meta_client *c)
{
    uint64_t floor = newest_ts, ts;
    OK(meta_timestamp(f, c, &ts));
    assert_true(ts > floor);
    assert_true(ts != newest_ts);
    newest_ts = ts > newest_ts ? ts : newest_ts;
    taken++;
}

static struct status *take_for_a_while(struct fiber *f, void *arg)
{
    uint64_t end_ns = loop_now_ns(fiber_loop(f)) + 3 * SECOND;
    while (loop_now_ns(fiber_loop(f)) < end_ns) {
        take_one(f, mirror_here(f, arg)->client);
        OK(fiber_sleep(f, loop_random_below(fiber_loop(f), 2 * MS)));
    }
    return NULL;
}

static void take_on_all_loops(struct fiber *f, struct world_node *n)
{
    OK(loops_need(f, LOOPS));
    OK(loops_call_all(f, take_for_a_while, n));
}

static void hand_over(struct fiber *f, struct world_node *n)
{
    OK(fiber_sleep(f, SECOND));
    OK(group_transfer(f, n->server->group, 0));
}

static void test_timestamps_rise_on_all_loops_through_a_transfer(void **state)
{
    (void)state;
    uint64_t leader = world_leader(&world);
    world_spawn(&world, leader, hand_over);
    on_all_nodes(take_on_all_loops);
    assert_true(world_leader(&world) != leader);
    assert_true(taken > NODES * LOOPS * 500);
}

static struct status *take_many(struct fiber *f, void *arg)
{
    struct meta_client *c = mirror_here(f, arg)->client;
    take_one(f, c);
    uint64_t events = sim_event_count(world.sim);
    for (int i = 0; i < 100; i++) {
        take_one(f, c);
    }
    assert_int_equal(sim_event_count(world.sim), events);
    return NULL;
}

static void take_beside_the_leader(struct fiber *f, struct world_node *n)
{
    take_one(f, n->client);
    OK(fiber_sleep(f, SECOND));
    OK(loops_call(f, 1, take_many, n));
}

static void test_a_loop_of_the_leader_takes_timestamps_without_waiting(void **state)
{
    (void)state;
    world_spawn(&world, world_leader(&world), take_beside_the_leader);
    world_run(&world, 10 * SECOND);
}

static void take_first(struct fiber *f, struct world_node *n)
{
    take_one(f, n->client);
}

static void take_on_loop_1(struct fiber *f, void *arg)
{
    take_one(f, mirror_here(f, arg)->client);
}

/* Loop 0 cannot withdraw the lease while it stands still: the copy must run out by itself. */
static void test_a_stopped_leader_s_other_loops_respect_the_lease(void **state)
{
    (void)state;
    uint64_t leader = world_leader(&world);
    struct loop *first = world.nodes[leader].loop;
    world_spawn(&world, leader, take_beside_the_leader);
    world_run(&world, 10 * SECOND);
    sim_loop_pause(first, true);
    world_spawn(&world, leader % NODES + 1, take_first);
    world_run(&world, 30 * SECOND);
    unsigned before = taken;
    fiber_spawn(loops_get(first, 1), FIBER_STACK_SMALL, take_on_loop_1, &world.nodes[leader]);
    world_advance(&world, SECOND);
    assert_int_equal(taken, before);
    sim_loop_pause(first, false);
    world_advance(&world, 10 * SECOND);
    assert_int_equal(taken, before + 1);
}

/* The simulated delay begins at 0, so the clients are told that the leader is far away. */
static void test_timestamps_rise_over_a_slow_link(void **state)
{
    (void)state;
    for (uint64_t id = 1; id <= NODES; id++) {
        world.nodes[id].client->ts_trip_leader = world_leader(&world);
        world.nodes[id].client->ts_trip_ns = 20 * MS;
    }
    sim_net_delay(world.net, 40000);
    on_all_nodes(take_on_all_loops);
    sim_net_heal(world.net);
    assert_true(taken > NODES * LOOPS * 20);
}

int main(void)
{
#define TEST(fn) cmocka_unit_test_setup_teardown(fn, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(test_a_mirror_follows_and_a_late_one_begins_up_to_date),
        TEST(test_catching_up_needs_no_post),
        TEST(test_timestamps_rise_on_all_loops_through_a_transfer),
        TEST(test_a_loop_of_the_leader_takes_timestamps_without_waiting),
        TEST(test_a_stopped_leader_s_other_loops_respect_the_lease),
        TEST(test_timestamps_rise_over_a_slow_link),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
