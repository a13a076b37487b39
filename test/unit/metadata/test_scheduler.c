/* Splits, replicas, leaders and fences, by a scheduler whose shards are fakes. */
#include "fake_shards.h"

#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "keys.h"
#include "metadata/replica_check.h"
#include "sherd/v1/shard.pb-c.h"
#include "simulated/mem_disk.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

static void a_presplit_is_there_within_two_seconds(void **state)
{
    (void)state;
    begin(1, 3, 3);
    world_advance(&w, 2 * SECOND);
    put_presplit(900, 20000, 9);
    world_advance(&w, 2 * SECOND);
    look();
    assert_int_equal(shard_count, fake_count);
    assert_true(fake_count >= 8);
    assert_int_equal(jobs_left(), 0);
    for (uint64_t i = 1; i <= 3; i++) { /* and its leaders are spread */
        assert_in_range(leads[i], 2, 4);
    }
    struct buf key = {0};
    buf_put_u32(&key, 20000);
    buf_put_u32(&key, 1);
    buf_put_u16(&key, 4);
    const struct shard_info *s = shard_map_find(w.nodes[1].client, buf_slice(&key));
    assert_true(slice_eq(s->start, buf_slice(&key)));
    buf_deinit(&key);
    end();
}

/* Such a shard would have no leader for a whole election timeout. */
static void a_split_gives_no_shard_to_a_silent_node(void **state)
{
    (void)state;
    begin(1, 3, 3);
    world_advance(&w, 2 * SECOND);
    world_kill(&w, 2, 100);
    world_advance(&w, 5 * SECOND);
    put_presplit(900, 20000, 9);
    world_advance(&w, 2 * SECOND);
    assert_true(fake_count >= 8);
    for (size_t i = 1; i < fake_count; i++) {
        assert_int_not_equal(replica_find(&fakes[i], 1)->node, 2);
    }
    end();
}

static void splits_survive_leader_kills_and_lost_replies(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 8; seed++) {
        begin(seed, 5, 3);
        observer = 5;
        world_advance(&w, 2 * SECOND);
        lose_reply_percent = 20;
        put_presplit(900, 20000, 12);
        put_presplit(901, 20001, 12);
        for (int i = 0; i < 4; i++) {
            world_advance(&w, (2 + sim_random_below(w.sim, 40)) * MS);
            uint64_t leader = world_leader(&w);
            if (leader != 0) {
                world_kill(&w, leader, 100);
                world_advance(&w, sim_random_below(w.sim, 1500) * MS);
                world_boot(&w, leader);
            }
            world_advance(&w, sim_random_below(w.sim, 800) * MS);
        }
        lose_reply_percent = 0;
        for (int i = 0; i < 30 && jobs_left() > 0; i++) {
            world_advance(&w, SECOND);
        }
        look();
        assert_int_equal(jobs_left(), 0);
        assert_int_equal(shard_count, 23);
        assert_int_equal(fake_count,
                         23); /* no id was used for a split that then came under another */
        end();
    }
    observer = 1;
}

static void a_refused_split_is_tried_at_the_scheduler_s_pace(void **state)
{
    (void)state;
    begin(3, 3, 3);
    observer = 1;
    world_advance(&w, 2 * SECOND);
    refuse_splits = true;
    put_presplit(900, 20000, 4);
    world_advance(&w, 4 * SECOND);
    assert_in_range(split_calls, 5, 25); /* every 200 ms */
    assert_int_equal(jobs_left(), 1);    /* the pre-split itself: no split is left half done */
    refuse_splits = false;
    world_advance(&w, 2 * SECOND);
    look();
    assert_int_equal(shard_count, 4);
    assert_int_equal(jobs_left(), 0);
    end();
}

static bool has_node(uint64_t shard_id, uint64_t node)
{
    const struct shard_info *s = shard_map_by_id(w.nodes[observer].client, shard_id);
    for (size_t i = 0; i < s->replica_count; i++) {
        if (s->replicas[i].node_id == node) {
            return true;
        }
    }
    return false;
}

static void replicas_agree(uint64_t shard_id, size_t count)
{
    const struct shard_info *s = shard_map_by_id(w.nodes[observer].client, shard_id);
    struct fake *k = fake_find(shard_id);
    assert_int_equal(s->replica_count, count);
    assert_int_equal(k->count, count);
    for (size_t i = 0; i < count; i++) {
        assert_true(s->replicas[i].is_voter);
        struct fake_replica *r = replica_find(k, s->replicas[i].replica_id);
        assert_non_null(r);
        assert_true(r->is_voter);
        assert_int_equal(r->node, s->replicas[i].node_id);
    }
}

static size_t replicas_on(uint64_t node_id)
{
    size_t count = 0;
    for (size_t i = 0; i < fake_count; i++) {
        count += has_node(fakes[i].shard_id, node_id);
    }
    return count;
}

static void a_dead_nodes_replicas_are_made_anew(void **state)
{
    (void)state;
    begin(5, 4, 3);
    observer = 1;
    world_advance(&w, 2 * SECOND);
    put_presplit(900, 20000, 4);
    world_advance(&w, 60 * SECOND); /* node 4 has got its part */
    look();
    size_t before = replicas_on(2);
    assert_true(before > 0);
    lose_reply_percent = 10;
    world_kill(&w, 2, 100);
    world_advance(&w, 3 * SECOND); /* dead, but not yet long enough */
    look();
    assert_int_equal(replicas_on(2), before);
    world_advance(&w, 17 * SECOND);
    look();
    lose_reply_percent = 0;
    assert_int_equal(replicas_on(2), 0);
    for (size_t i = 0; i < fake_count; i++) {
        replicas_agree(fakes[i].shard_id, 3);
    }
    end();
}

/* One replica after the other goes there, until no node has two more than another; then all rests.
 */
static void a_new_node_takes_its_part(void **state)
{
    (void)state;
    begin(21, 3, 3);
    observer = 1;
    world_advance(&w, 2 * SECOND);
    put_presplit(900, 20000, 8);
    world_advance(&w, 10 * SECOND);
    lose_reply_percent = 10;
    w.node_count = 4;
    w.nodes[4].disk = mem_disk_create(104);
    put_state(4, SHERD__V1__NODE_STATE__NODE_LIVE);
    world_boot(&w, 4);
    world_advance(&w, 60 * SECOND);
    look();
    size_t least = SIZE_MAX, most = 0;
    for (uint64_t i = 1; i <= 4; i++) {
        size_t n = replicas_on(i);
        least = n < least ? n : least;
        most = n > most ? n : most;
    }
    assert_int_equal(shard_count, fake_count);
    assert_true(fake_count >= 8);
    assert_in_range(most - least, 0, 1);
    uint64_t epochs = 0;
    for (size_t i = 0; i < fake_count; i++) {
        replicas_agree(fakes[i].shard_id, 3);
        epochs += shard_map_by_id(w.nodes[observer].client, fakes[i].shard_id)->epoch;
    }
    world_advance(&w, 30 * SECOND);
    look();
    for (size_t i = 0; i < fake_count; i++) {
        epochs -= shard_map_by_id(w.nodes[observer].client, fakes[i].shard_id)->epoch;
    }
    assert_int_equal(epochs, 0);
    end();
}

/* Returns how many replicas were on their way to the new node at a time. */
static size_t fill_new_node(uint64_t shard_bytes, uint64_t seconds)
{
    begin(27, 3, 3);
    observer = 1;
    world_advance(&w, 2 * SECOND);
    put_presplit(900, 20000, 32);
    world_advance(&w, 10 * SECOND);
    for (size_t i = 0; i < fake_count; i++) {
        fakes[i].bytes = shard_bytes;
    }
    copy_ms = 2000;
    world_advance(&w, SECOND);
    w.node_count = 4;
    w.nodes[4].disk = mem_disk_create(104);
    put_state(4, SHERD__V1__NODE_STATE__NODE_LIVE);
    world_boot(&w, 4);
    world_advance(&w, seconds * SECOND);
    look();
    for (uint64_t i = 1; i <= 4; i++) {
        assert_int_equal(replicas_on(i), 24);
    }
    size_t most = copies_most;
    end();
    return most;
}

static void moves_run_side_by_side_within_limits(void **state)
{
    (void)state;
    assert_int_equal(fill_new_node(1 << 20, 10), 8);
    assert_int_equal(fill_new_node(100 << 20, 30), 2);
    assert_int_equal(fill_new_node(300 << 20, 60), 1);
}

/* A replica is on its way to a node that dies: it is given up, and others move on. */
static void a_node_that_dies_holds_up_no_move(void **state)
{
    (void)state;
    begin(24, 3, 3);
    observer = 1;
    world_advance(&w, 2 * SECOND);
    put_presplit(900, 20000, 8);
    world_advance(&w, 10 * SECOND);
    w.node_count = 5;
    for (uint64_t i = 4; i <= 5; i++) {
        w.nodes[i].disk = mem_disk_create(100 + i);
        put_state(i, SHERD__V1__NODE_STATE__NODE_LIVE);
    }
    world_boot(&w, 4);
    for (bool is_coming = false; !is_coming;) { /* to a node that does nothing with it */
        world_advance(&w, SECOND / 10);
        look();
        for (size_t i = 0; i < fake_count; i++) {
            is_coming |= has_node(fakes[i].shard_id, 4);
        }
    }
    world_kill(&w, 4, 100);
    world_boot(&w, 5);
    world_advance(&w, 5 * SECOND - SECOND / 2);
    look();
    assert_true(replicas_on(5) > 0);
    end();
}

/* Even a cluster of one shard: three replicas in one place are lost together. */
static void a_node_elsewhere_gets_a_replica(void **state)
{
    (void)state;
    begin(22, 3, 3);
    observer = 1;
    world_advance(&w, 2 * SECOND);
    for (uint64_t i = 1; i <= 3; i++) {
        put_node(i, SHERD__V1__NODE_STATE__NODE_LIVE, "zone=a");
    }
    w.node_count = 5;
    for (uint64_t i = 4; i <= 5; i++) {
        w.nodes[i].disk = mem_disk_create(100 + i);
        put_node(i, SHERD__V1__NODE_STATE__NODE_LIVE, i == 4 ? "zone=a" : "zone=b");
        world_boot(&w, i);
    }
    world_advance(&w, 30 * SECOND);
    look();
    replicas_agree(2, 3);
    assert_true(has_node(2, 5));
    assert_false(has_node(2, 4)); /* it would be one of three in zone a as well */
    end();
}

static void a_node_without_a_locality_is_not_another_region(void **state)
{
    (void)state;
    static const char *const localities[] = {"region=a,zone=1", "region=a,zone=2",
                                             "region=a,zone=3", ""};
    begin(26, 3, 3);
    observer = 1;
    world_advance(&w, 2 * SECOND);
    w.node_count = 4;
    w.nodes[4].disk = mem_disk_create(104);
    for (uint64_t i = 1; i <= 4; i++) {
        put_node(i, SHERD__V1__NODE_STATE__NODE_LIVE, localities[i - 1]);
    }
    world_boot(&w, 4);
    world_advance(&w, 30 * SECOND);
    look();
    assert_false(has_node(2, 4));
    end();
}

/* All localities differ as whole strings, and every shard begins with two replicas in region 0. */
static void each_shard_gets_one_replica_in_each_region(void **state)
{
    (void)state;
    begin(25, 3, 3);
    observer = 1;
    world_advance(&w, 2 * SECOND);
    put_presplit(900, 20000, 24);
    world_advance(&w, 10 * SECOND);
    w.node_count = 6;
    for (uint64_t i = 1; i <= 6; i++) {
        char locality[32];
        snprintf(locality, sizeof(locality), "region=%d,%szone=%d", (int)(i - 1) / 2,
                 i % 2 == 0 ? " " : "", (int)i);
        put_node(i, SHERD__V1__NODE_STATE__NODE_LIVE, locality);
        if (i > 3) {
            w.nodes[i].disk = mem_disk_create(100 + i);
            world_boot(&w, i);
        }
    }
    world_advance(&w, 90 * SECOND);
    look();
    assert_true(fake_count >= 24);
    for (size_t i = 0; i < fake_count; i++) {
        replicas_agree(fakes[i].shard_id, 3);
        for (uint64_t first = 1; first <= 5; first += 2) {
            assert_true(has_node(fakes[i].shard_id, first) !=
                        has_node(fakes[i].shard_id, first + 1));
        }
    }
    for (uint64_t i = 1; i <= 6; i++) {
        assert_in_range(replicas_on(i), fake_count / 2, (fake_count + 1) / 2);
    }
    end();
}

static void without_a_spare_node_nothing_shrinks(void **state)
{
    (void)state;
    begin(6, 3, 3);
    observer = 1;
    world_advance(&w, 2 * SECOND);
    world_kill(&w, 2, 100);
    world_advance(&w, 20 * SECOND);
    look();
    replicas_agree(2, 3);
    end();
}

static void a_draining_node_is_emptied(void **state)
{
    (void)state;
    begin(7, 4, 3);
    observer = 2;
    world_advance(&w, 2 * SECOND);
    put_presplit(900, 20000, 4);
    world_advance(&w, 2 * SECOND);
    put_state(1, SHERD__V1__NODE_STATE__NODE_DRAINING);
    world_advance(&w, 10 * SECOND);
    look();
    for (size_t i = 0; i < fake_count; i++) {
        assert_false(has_node(fakes[i].shard_id, 1));
        replicas_agree(fakes[i].shard_id, 3);
        assert_int_not_equal(fakes[i].leader, 1);
    }
    end();
}

/* Only the replica that replaces the leader's may lead. */
static void a_removal_gives_no_leadership_to_a_drained_node(void **state)
{
    (void)state;
    begin(7, 4, 3);
    observer = 2;
    world_advance(&w, 2 * SECOND);
    look();
    uint64_t leaving = fakes[0].leader, spare = 0;
    for (uint64_t i = 1; i <= 4; i++) {
        Sherd__V1__NodeAddress address = SHERD__V1__NODE_ADDRESS__INIT;
        Sherd__V1__NodeDesc d = SHERD__V1__NODE_DESC__INIT;
        address.node_id = i;
        d.address = &address;
        d.role_shard = d.role_metadata = true;
        d.paused_until_ms = UINT64_C(1) << 62;
        if (!has_node(fakes[0].shard_id, i)) {
            spare = i;
        } else if (i != leaving) {
            put_message(META_PREFIX_NODE, i, &d);
        }
    }
    put_state(leaving, SHERD__V1__NODE_STATE__NODE_DRAINING);
    for (int ms = 0; ms < 10000 && fakes[0].leader == leaving; ms++) {
        world_advance(&w, MS);
    }
    assert_int_equal(fakes[0].leader, spare);
    end();
}

/* A frozen metadata leader can send a removal after its successor has made that replica a voter. */
static void a_voter_that_a_late_request_removes_is_added_again(void **state)
{
    (void)state;
    begin(7, 3, 3);
    observer = 1;
    world_advance(&w, 2 * SECOND);
    struct fake_replica *r = &fakes[0].replicas[fakes[0].replicas[0].node == fakes[0].leader];
    r->is_voter = r->is_added = false;
    world_advance(&w, 6 * SECOND);
    look();
    assert_true(r->is_voter);
    replicas_agree(2, 3);
    end();
}

static void a_learner_that_a_late_request_adds_is_removed_again(void **state)
{
    (void)state;
    begin(7, 4, 3);
    observer = 2;
    world_advance(&w, 2 * SECOND);
    struct fake_replica gone = fakes[0].replicas[fakes[0].replicas[0].node == fakes[0].leader];
    put_state(gone.node, SHERD__V1__NODE_STATE__NODE_DRAINING);
    world_advance(&w, 4 * SECOND);
    assert_null(replica_find(&fakes[0], gone.id));
    gone.is_voter = false;
    fakes[0].replicas[fakes[0].count++] = gone;
    world_advance(&w, 6 * SECOND);
    look();
    assert_null(replica_find(&fakes[0], gone.id));
    replicas_agree(2, 3);
    end();
}

static void one_node_grows_to_three(void **state)
{
    (void)state;
    begin(8, 1, 1);
    observer = 1;
    world_advance(&w, 2 * SECOND);
    look();
    replicas_agree(2, 1);
    w.node_count = 3;
    for (uint64_t i = 2; i <= 3; i++) {
        w.nodes[i].disk = mem_disk_create(100 + i);
        put_state(i, SHERD__V1__NODE_STATE__NODE_LIVE);
        world_boot(&w, i);
        world_advance(&w, 4 * SECOND);
        look();
        replicas_agree(2, i == 2 ? 1 : 3); /* two voters would bear less than one */
    }
    end();
}

static void leaders_are_spread(void **state)
{
    (void)state;
    begin(9, 3, 3);
    observer = 1;
    world_advance(&w, 2 * SECOND);
    put_presplit(900, 20000, 9);
    world_advance(&w, 2 * SECOND);
    for (size_t i = 0; i < fake_count; i++) {
        fakes[i].leader = 3;
        fakes[i].term++;
    }
    world_advance(&w, 20 * SECOND);
    look();
    for (uint64_t i = 1; i <= 3; i++) {
        assert_in_range(leads[i], 2, 4);
    }
    end();
}

static void expect_stranded_stays(void)
{
    world_advance(&w, 4 * SECOND);
    look();
    replicas_agree(2, 3);
    assert_non_null(replica_find(&fakes[0], 3));
}

/* Each obstacle alone keeps the old rows. Without any, they go once, whichever replies are lost. */
static void a_stranded_replica_is_made_again(void **state)
{
    (void)state;
    begin(12, 3, 3);
    observer = 1;
    world_advance(&w, 2 * SECOND);
    struct fake *k = &fakes[0];
    k->bytes = 200;
    replica_find(k, 3)->stranded_bytes = 300;
    expect_stranded_stays(); /* The node does not tell its reserve. */
    reserve = 100;
    whole_room = 24;
    expect_stranded_stays(); /* The snapshot would not fit. */
    whole_room = 325;
    expect_stranded_stays(); /* It fits beside the old rows by now. */
    replica_find(k, 2)->is_behind = true;
    expect_stranded_stays();
    whole_room = 25;
    expect_stranded_stays(); /* Another voter is behind. */
    world_kill(&w, 2, 100);
    expect_stranded_stays();
    replica_find(k, 2)->is_behind = false;
    expect_stranded_stays(); /* It is down. */
    lose_reply_percent = 30;
    world_boot(&w, 2);
    world_advance(&w, 20 * SECOND);
    look();
    replicas_agree(2, 3);
    assert_null(replica_find(k, 3));
    assert_int_equal(k->replica_id_max, 4);
    end();
}

/* It leads nothing and gets no new replica, the others learn of it, and all ends with it. */
static void a_node_low_on_space_leads_nothing(void **state)
{
    (void)state;
    begin(11, 4, 3);
    observer = 1;
    world_advance(&w, 2 * SECOND);
    put_presplit(900, 20000, 9);
    world_advance(&w, 2 * SECOND);
    for (size_t i = 0; i < fake_count; i++) {
        fakes[i].leader = 1;
        fakes[i].term++;
    }
    low_node = 1;
    world_advance(&w, 10 * SECOND);
    look();
    assert_int_equal(leads[1], 0);
    for (uint64_t i = 1; i <= 4; i++) {
        assert_int_equal(low_heard[i], 1);
    }
    low_node = 0;
    world_advance(&w, 40 * SECOND);
    look();
    assert_true(leads[1] > 0);
    assert_int_equal(low_heard[2], 0);
    end();
}

static void a_lossy_node_leads_nothing(void **state)
{
    (void)state;
    begin(11, 3, 3);
    observer = 1;
    world_advance(&w, 2 * SECOND);
    put_presplit(900, 20000, 9);
    world_advance(&w, 20 * SECOND);
    uint64_t lossy = world_leader(&w);
    lossy_nodes = 1U << lossy;
    world_advance(&w, 15 * SECOND);
    lossy_nodes = 0;
    for (int i = 0; i < 2; i++) { /* The leaders do not return at once. */
        look();
        assert_int_equal(leads[lossy], 0);
        assert_int_not_equal(world_leader(&w), lossy);
        world_advance(&w, 50 * SECOND);
    }
    look();
    assert_true(leads[lossy] > 0);

    /* If all lose packets, no place is better. */
    lossy_nodes = 1U << 1 | 1U << 2 | 1U << 3;
    world_advance(&w, 60 * SECOND);
    uint64_t leader = world_leader(&w);
    world_advance(&w, 30 * SECOND);
    lossy_nodes = 0;
    look();
    assert_int_equal(world_leader(&w), leader);
    assert_true(leads[1] > 0 && leads[2] > 0 && leads[3] > 0);
    end();
}

static uint64_t joined[3];

static void join_run(struct fiber *f, struct world_node *n)
{
    Sherd__V1__MetaJoinRequest r = SHERD__V1__META_JOIN_REQUEST__INIT;
    Sherd__V1__NodeDesc d = SHERD__V1__NODE_DESC__INIT;
    Sherd__V1__NodeAddress a = SHERD__V1__NODE_ADDRESS__INIT;
    char host[] = "127.0.0.1", none[] = "";
    a.node_id = 3;
    a.host = host;
    d.address = &a;
    d.locality = none;
    d.version = none;
    d.role_metadata = d.role_shard = true;
    d.knows_to = VERSION_TO;
    r.node = &d;
    for (int i = 0; i < 3; i++) {
        struct arena *arena = arena_create(0);
        void *reply;
        OK(meta_call(f, n->client, RPC_META_JOIN, &r, arena, &reply));
        joined[i] = ((Sherd__V1__MetaJoinReply *)reply)->incarnation;
        arena_destroy(arena);
    }
}

static void former_incarnations_are_fenced_in_every_shard(void **state)
{
    (void)state;
    begin(12, 3, 3);
    observer = 1;
    world_advance(&w, 2 * SECOND);
    lose_reply_percent = 20;
    world_spawn(&w, 1, join_run);
    world_run(&w, 10 * SECOND);
    world_advance(&w, 7500 * MS);
    put_presplit(900, 20000, 6); /* splits while the fences go round */
    world_advance(&w, 12 * SECOND);
    lose_reply_percent = 0;
    world_advance(&w, 8 * SECOND);
    look();
    assert_int_equal(shard_count, 6);
    assert_int_equal(jobs_left(), 0);
    for (size_t i = 0; i < fake_count; i++) {
        assert_true(has_fence(&fakes[i], joined[0]));
        assert_true(has_fence(&fakes[i], joined[1]));
        assert_true(has_number(fakes[i].forgotten, fakes[i].forgotten_count, joined[0]));
        assert_true(has_number(fakes[i].forgotten, fakes[i].forgotten_count, joined[1]));
        assert_false(has_fence(&fakes[i], joined[2])); /* the one that lives */
    }
    end();
}

static void a_large_shard_is_split(void **state)
{
    (void)state;
    is_beating = true;
    world_init(&w, 11, 1, 1);
    w.scheduler = true;
    w.shard_max_mb = 64;
    w.on_boot = on_boot;
    fakes[0] = (struct fake){
        .shard_id = 2, .term = 1, .count = 1, .replica_id_max = 1, .bytes = 100ull << 20};
    fakes[0].replicas[0] = founder(1, 1);
    fake_count = 1;
    observer = 1;
    world_boot(&w, 1);
    world_advance(&w, 5 * SECOND);
    look();
    assert_int_equal(shard_count, 2);
    world_advance(&w, 5 * SECOND);
    look();
    assert_int_equal(shard_count, 2);
    end();
}

static void slice_of_table(uint32_t id, uint8_t key[4])
{
    set_u32(key, id);
}

static const struct shard_info *shard_of_table(uint32_t id)
{
    uint8_t key[4];
    slice_of_table(id, key);
    return shard_map_find(w.nodes[observer].client, slice_make(key, 4));
}

/* Voters and learners of the table's shard, and that it is the table's alone. */
static void reference_is(uint32_t id, size_t voters, size_t learners)
{
    const struct shard_info *s = shard_of_table(id);
    uint8_t start[4], end[4];
    slice_of_table(id, start);
    slice_of_table(id + 1, end);
    assert_true(slice_eq(s->start, slice_make(start, 4)));
    assert_true(slice_eq(s->end, slice_make(end, 4)));
    assert_int_equal(s->placement, SHERD__V1__PLACEMENT__PLACEMENT_REFERENCE);
    struct fake *k = fake_find(s->shard_id);
    size_t v = 0;
    for (size_t i = 0; i < s->replica_count; i++) {
        struct fake_replica *r = replica_find(k, s->replicas[i].replica_id);
        assert_non_null(r);
        assert_true(r->is_added);
        assert_int_equal(r->is_voter, s->replicas[i].is_voter);
        v += r->is_voter;
    }
    assert_int_equal(v, voters);
    assert_int_equal(s->replica_count, voters + learners);
    assert_int_equal(k->count, voters + learners);
}

static void a_reference_table_is_on_every_node(void **state)
{
    (void)state;
    begin(21, 5, 3);
    observer = 1;
    world_advance(&w, 2 * SECOND);
    put_table(20000, SHERD__V1__SHARDING__SHARDING_REFERENCE, 0);
    Sherd__V1__JobDesc job = SHERD__V1__JOB_DESC__INIT;
    char none[] = "";
    job.id = 900;
    job.kind = SHERD__V1__JOB_KIND__JOB_REFERENCE;
    job.table_id = 20000;
    job.error = none;
    lose_reply_percent = 10;
    put_message(META_PREFIX_JOB, 900, &job);
    world_advance(&w, 5 * SECOND);
    lose_reply_percent = 0;
    world_advance(&w, 2 * SECOND);
    look();
    assert_int_equal(jobs_left(), 0);
    assert_int_equal(shard_count, 3);
    reference_is(20000, 3, 2);
    replicas_agree(2, 3); /* the others are as they were */
    replicas_agree(shard_of_table(20001)->shard_id, 3);
    /* A voter is lost: a learner, which has the data, takes its place. */
    uint64_t reference = shard_of_table(20000)->shard_id;
    world_kill(&w, 3, 100);
    world_advance(&w, 15 * SECOND);
    look();
    assert_false(has_node(reference, 3));
    reference_is(20000, 3, 1);
    /* It comes back, and gets a learner. */
    world_boot(&w, 3);
    world_advance(&w, 5 * SECOND);
    look();
    reference_is(20000, 3, 2);
    /* Without its table the shard is one like any other. */
    put_sized(META_PREFIX_TABLE, 20000, 4, NULL);
    world_advance(&w, 5 * SECOND);
    look();
    assert_int_equal(shard_of_table(20000)->placement, SHERD__V1__PLACEMENT__PLACEMENT_DEFAULT);
    replicas_agree(reference, 3);
    end();
}

/* Three voters and a learner. */
static void begin_with_reference_table(void)
{
    begin(28, 4, 3);
    observer = 1;
    world_advance(&w, 2 * SECOND);
    put_table(20000, SHERD__V1__SHARDING__SHARDING_REFERENCE, 0);
    Sherd__V1__JobDesc job = SHERD__V1__JOB_DESC__INIT;
    job.id = 900;
    job.kind = SHERD__V1__JOB_KIND__JOB_REFERENCE;
    job.table_id = 20000;
    put_message(META_PREFIX_JOB, 900, &job);
    world_advance(&w, 10 * SECOND);
}

static void a_late_request_for_a_standing_learner_is_undone(void **state)
{
    (void)state;
    begin_with_reference_table();
    for (int is_promotion = 0; is_promotion < 2; is_promotion++) {
        const struct shard_info *s = shard_of_table(20000);
        struct fake_replica *r = replica_find(fake_find(s->shard_id), s->replicas[3].replica_id);
        assert_false(r->is_voter);
        r->is_voter = r->is_added = is_promotion;
        r->has_log = true;
        world_advance(&w, 8 * SECOND);
        look();
        reference_is(20000, 3, 1);
    }
    end();
}

/* The shard wants a learner on that node anyway, and must not take the former voter for one. */
static void a_failed_removal_from_a_reference_shard_is_repeated(void **state)
{
    (void)state;
    begin_with_reference_table();
    refuse_removals = true;
    const struct shard_info *s = shard_of_table(20000);
    assert_int_equal(s->replica_count, 4);
    uint64_t learner = s->replicas[3].node_id;
    for (uint64_t i = 1; i <= 4; i++) { /* so the learner gets a vote */
        put_node(i, SHERD__V1__NODE_STATE__NODE_LIVE, i == learner ? "zone=b" : "zone=a");
    }
    world_advance(&w, 5 * SECOND);
    const struct fake *k = fake_find(shard_of_table(20000)->shard_id);
    for (size_t i = 0; i < 4; i++) {
        assert_true(k->replicas[i].is_voter);
    }
    refuse_removals = false;
    world_advance(&w, 5 * SECOND);
    look();
    reference_is(20000, 3, 1);
    end();
}

/* A bucket that several tables share is not split by size; a bucket of one table is. */
static void shared_buckets_are_not_cut(void **state)
{
    (void)state;
    fakes_clear();
    is_beating = true;
    split_calls = 0;
    world_init(&w, 22, 1, 1);
    w.scheduler = true;
    w.shard_max_mb = 64;
    w.on_boot = on_boot;
    fakes[0] = (struct fake){.shard_id = 2, .term = 1, .count = 1, .replica_id_max = 1};
    fakes[0].replicas[0] = founder(1, 1);
    fake_count = 1;
    observer = 1;
    world_boot(&w, 1);
    world_advance(&w, 2 * SECOND);
    put_table(20000, SHERD__V1__SHARDING__SHARDING_HASH, 0);
    put_table(20001, SHERD__V1__SHARDING__SHARDING_HASH, 20000);
    put_table(20002, SHERD__V1__SHARDING__SHARDING_HASH, 0);
    put_presplit(900, 20000, 4);
    put_presplit(901, 20002, 4);
    world_advance(&w, 3 * SECOND);
    look();
    assert_int_equal(shard_count, 7);
    size_t calls = split_calls;
    for (uint32_t table = 20000; table <= 20002; table += 2) {
        struct buf key = {0};
        buf_put_u32(&key, table);
        buf_put_u32(&key, 1);
        buf_put_u16(&key, 2);
        const struct shard_info *s = shard_map_find(w.nodes[1].client, buf_slice(&key));
        fake_find(s->shard_id)->bytes = (table == 20000 ? 120ull : 100ull) << 20;
        buf_deinit(&key);
    }
    world_advance(&w, 5 * SECOND);
    look();
    assert_int_equal(shard_count, 8);
    assert_int_equal(split_calls, calls + 1);
    end();
}

static void draw_timestamp(struct fiber *f, struct world_node *n)
{
    uint64_t ts = 0;
    OK(meta_timestamp(f, n->client, &ts));
}

/* gc_ttl is 600 s, and a pass is due every 300 s. */
static bool is_collected_later(void)
{
    world_advance(&w, 1000 * SECOND);
    uint64_t watermark = fakes[0].gc_watermark;
    world_advance(&w, 400 * SECOND);
    return fakes[0].gc_watermark > watermark;
}

static void an_entry_just_after_a_pass_leads_to_another(void **state)
{
    (void)state;
    begin(1, 1, 1);
    world_spawn(&w, 1, draw_timestamp);
    world_run(&w, 30 * SECOND);
    fakes[0].entries_after_pass = 1;
    assert_true(is_collected_later());
    fakes[0].entries_after_pass = 0;
    assert_false(is_collected_later());
    end();
}

static int unready_answers; /* So often a replica will still say that it has no rows yet. */

static struct status *answer_checksum(struct fiber *f, struct rpc_context *ctx, const void *request,
                                      void **out_reply, void *failure)
{
    (void)f;
    const Sherd__V1__ChecksumRequest *q = request;
    Sherd__V1__ChecksumReply *reply = ARENA_NEW(ctx->arena, Sherd__V1__ChecksumReply);
    sherd__v1__checksum_reply__init(reply);
    *out_reply = reply;
    if (unready_answers > 0) {
        unready_answers--;
        return status_new(NOT_FOUND, "it has no rows yet");
    }
    if (q->step != SHERD__V1__CHECKSUM_STEP__CHECKSUM_STEP_COLLECT) {
        return NULL;
    }
    if (failure != NULL) {
        return status_copy(failure);
    }
    reply->index = 1;
    reply->parts = ARENA_ARRAY(ctx->arena, Sherd__V1__ChecksumPart *, CHECKSUM_PARTS);
    for (; reply->n_parts < CHECKSUM_PARTS; reply->n_parts++) {
        reply->parts[reply->n_parts] = ARENA_NEW(ctx->arena, Sherd__V1__ChecksumPart);
        sherd__v1__checksum_part__init(reply->parts[reply->n_parts]);
    }
    return NULL;
}

/* Node 3 answers the request for its checksums with the failure, which this takes. */
static struct status *check_with(struct fiber *f, struct status *failure, struct arena *a,
                                 Sherd__V1__CheckReplicasReply **out)
{
    for (uint64_t id = 1; id <= 3; id++) {
        rpc_register(w.nodes[id].rpc, RPC_SHARD_CHECKSUM, answer_checksum, id == 3 ? failure : NULL,
                     false);
    }
    struct status *st = replica_check_run(f, w.nodes[1].client, fakes[0].shard_id, false, a, out);
    for (uint64_t id = 1; id <= 3; id++) {
        rpc_register(w.nodes[id].rpc, RPC_SHARD_CHECKSUM, NULL, NULL, false);
    }
    status_free(failure);
    return st;
}

static void compare_replicas(struct fiber *f, struct world_node *n)
{
    (void)n;
    SCOPED_ARENA(a);
    Sherd__V1__CheckReplicasReply *reply = NULL;
    OK(check_with(f, status_new(UNAVAILABLE, "it is down"), a, &reply));
    assert_int_equal(reply->verdict, SHERD__V1__REPLICA_VERDICT__REPLICA_VERDICT_INCOMPLETE);
    struct status *st = check_with(f, status_new(NOT_FOUND, "it has forgotten"), a, &reply);
    assert_true(status_is(st, STATUS_CONFLICT));
    status_free(st);
    unready_answers = 3; /* as just after a split */
    OK(check_with(f, NULL, a, &reply));
    assert_int_equal(reply->verdict, SHERD__V1__REPLICA_VERDICT__REPLICA_VERDICT_EQUAL);
}

static void a_check_that_a_replica_forgets_is_to_be_repeated(void **state)
{
    (void)state;
    begin(1, 3, 3);
    world_advance(&w, 2 * SECOND);
    world_spawn(&w, 1, compare_replicas);
    world_run(&w, 60 * SECOND);
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_presplit_is_there_within_two_seconds),
        cmocka_unit_test(a_split_gives_no_shard_to_a_silent_node),
        cmocka_unit_test(splits_survive_leader_kills_and_lost_replies),
        cmocka_unit_test(a_refused_split_is_tried_at_the_scheduler_s_pace),
        cmocka_unit_test(a_dead_nodes_replicas_are_made_anew),
        cmocka_unit_test(without_a_spare_node_nothing_shrinks),
        cmocka_unit_test(a_new_node_takes_its_part),
        cmocka_unit_test(moves_run_side_by_side_within_limits),
        cmocka_unit_test(a_node_elsewhere_gets_a_replica),
        cmocka_unit_test(a_node_without_a_locality_is_not_another_region),
        cmocka_unit_test(each_shard_gets_one_replica_in_each_region),
        cmocka_unit_test(a_node_that_dies_holds_up_no_move),
        cmocka_unit_test(a_draining_node_is_emptied),
        cmocka_unit_test(a_removal_gives_no_leadership_to_a_drained_node),
        cmocka_unit_test(a_voter_that_a_late_request_removes_is_added_again),
        cmocka_unit_test(a_learner_that_a_late_request_adds_is_removed_again),
        cmocka_unit_test(one_node_grows_to_three),
        cmocka_unit_test(leaders_are_spread),
        cmocka_unit_test(a_stranded_replica_is_made_again),
        cmocka_unit_test(a_check_that_a_replica_forgets_is_to_be_repeated),
        cmocka_unit_test(a_node_low_on_space_leads_nothing),
        cmocka_unit_test(a_lossy_node_leads_nothing),
        cmocka_unit_test(former_incarnations_are_fenced_in_every_shard),
        cmocka_unit_test(a_large_shard_is_split),
        cmocka_unit_test(a_reference_table_is_on_every_node),
        cmocka_unit_test(a_late_request_for_a_standing_learner_is_undone),
        cmocka_unit_test(a_failed_removal_from_a_reference_shard_is_repeated),
        cmocka_unit_test(shared_buckets_are_not_cut),
        cmocka_unit_test(an_entry_just_after_a_pass_leads_to_another),
    };
    log_set_level(getenv("VERBOSE") != NULL ? LOG_INFO : LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
