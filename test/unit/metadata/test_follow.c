/* Leaders follow the load that fake shards report, after 10 s. */
#include "fake_shards.h"

#include "base/log.h"
#include "metadata/by_hand.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void load_for(uint64_t seconds, uint32_t requests, uint64_t node, uint32_t percent)
{
    for (size_t i = 0; i < fake_count; i++) {
        fakes[i].load.requests = requests;
        fakes[i].load.node = (uint32_t)node;
        fakes[i].load.of_node = requests * percent / 100;
    }
    world_advance(&w, seconds * SECOND);
}

/* Returns a node that leads nothing. */
static uint64_t begin_load(void)
{
    begin(21, 3, 3);
    observer = 1;
    world_advance(&w, 6 * SECOND);
    return world_leader(&w) == 2 ? 3 : 2;
}

static void leaders_follow_their_clients_ever_more_slowly(void **state)
{
    (void)state;
    uint64_t other = begin_load();
    load_for(60, 40, other, 100);
    load_for(8, 1000, other, 90);
    assert_int_equal(fakes[0].leader, 1);
    load_for(5, 1000, other, 90);
    assert_int_equal(fakes[0].leader, other);
    assert_int_equal(world_leader(&w), other);
    uint64_t term = fakes[0].term;
    for (int i = 0; i < 30; i++) {
        load_for(20, 1000, i % 2 == 0 ? 1 : other, 100);
    }
    assert_in_range(fakes[0].term - term, 2, 7);
    end();
}

static void spread_callers_draw_a_written_shard_to_the_metadata_leader(void **state)
{
    (void)state;
    uint64_t other = begin_load(), oracle = world_leader(&w);
    fakes[0].leader = other;
    uint64_t term = ++fakes[0].term;
    fakes[0].load.writes = 500;
    load_for(600, 1000, other, 50);
    assert_int_equal(fakes[0].leader, oracle);
    assert_int_equal(fakes[0].term, term + 1);
    assert_int_equal(world_leader(&w), oracle);
    end();
}

static void wish_node_one(struct fiber *f, struct world_node *n)
{
    struct arena *a = arena_create(0);
    OK(shard_wish_put(f, n->client, 2, (struct shard_wish){.leader = 1}, false, a));
    arena_destroy(a);
}

static void the_load_yields_to_an_operator_and_to_a_full_disk(void **state)
{
    (void)state;
    uint64_t other = low_node = begin_load(), term = fakes[0].term;
    load_for(30, 1000, other, 100);
    world_spawn(&w, observer, wish_node_one);
    world_run(&w, 30 * SECOND);
    low_node = 0;
    load_for(30, 1000, other, 100);
    assert_int_equal(fakes[0].term, term);
    end();
}

static uint64_t terms(void)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < fake_count; i++) {
        sum += fakes[i].term;
    }
    return sum;
}

static void a_node_pulls_only_its_share_and_all_comes_to_rest(void **state)
{
    (void)state;
    uint64_t other = begin_load();
    put_presplit(900, 20000, 12);
    world_advance(&w, 20 * SECOND);
    load_for(60, 1000, other, 100);
    uint64_t before = terms();
    load_for(200, 1000, other, 100);
    assert_int_equal(terms(), before);
    look();
    assert_int_equal(leads[other], 5);
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(leaders_follow_their_clients_ever_more_slowly),
        cmocka_unit_test(spread_callers_draw_a_written_shard_to_the_metadata_leader),
        cmocka_unit_test(the_load_yields_to_an_operator_and_to_a_full_disk),
        cmocka_unit_test(a_node_pulls_only_its_share_and_all_comes_to_rest),
    };
    log_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
