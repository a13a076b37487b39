/* A leader whose disk hangs gives way, unless the others are no better off. */
#include "cmocka_all.h"

#include "group_world.h"

enum { STALL_MS = 20000 };

static void write_one(struct fiber *f, struct node *n)
{
    assert_ok(group_propose_wait(f, n->group, slice_str("entry"), NULL));
}

static void ignore_result(struct group_proposal *p, struct status *st)
{
    (void)p;
    status_free(st);
}

static void propose_one(struct fiber *f, struct node *n)
{
    (void)f;
    n->proposal = (struct group_proposal){.done = ignore_result};
    assert_ok(group_propose(n->group, slice_str("entry"), &n->proposal));
}

static void expect_other_leader(struct cluster *c, struct node *stalled, uint64_t within_ms)
{
    pass(c, within_ms);
    assert_non_null(leader(c));
    assert_ptr_not_equal(leader(c), stalled);
    on(leader(c), write_one);
    sim_loop_disk(stalled->loop, MS / 10, 0);
    pass(c, STALL_MS);
    assert_int_equal(group_applied_index(stalled->group), group_applied_index(leader(c)->group));
    assert_int_equal(group_checksum(stalled->group), group_checksum(leader(c)->group));
    cluster_stop(c);
}

static void a_stalled_leader_hands_over(void **state)
{
    (void)state;
    for (unsigned voters = 3; voters <= 5; voters++) {
        struct cluster c = {.options = {.election_ms = 500}};
        cluster_start(&c, voters, voters);
        struct node *l = wait_leader(&c);
        sim_loop_disk(l->loop, STALL_MS * MS, 0);
        on(l, propose_one);
        pass(&c, 900);
        assert_ptr_equal(leader(&c), l);
        expect_other_leader(&c, l, 300);
    }
}

static void begin_transfer(struct fiber *f, struct node *n)
{
    (void)f;
    assert_true(membership_begin_transfer(n->group));
    group_after(n->group);
}

/* It may not transfer its leadership before it has stored the first entry of its term. */
static void a_leader_that_stalls_as_it_is_elected_steps_down(void **state)
{
    (void)state;
    struct cluster c = {.options = {.election_ms = 500}};
    cluster_start(&c, 3, 3);
    struct node *old = wait_leader(&c);
    on(old, write_one);
    for (unsigned id = 1; id <= 3; id++) {
        sim_loop_disk(c.nodes[id].loop, 10 * MS, 0);
    }
    on(old, begin_transfer);
    struct group *heir = c.nodes[old->group->raft.transfer->id].group;
    struct node *n = &c.nodes[heir->host->opt.node_id];
    while (group_role(heir) != GROUP_CANDIDATE || heir->metas_in_flight > 0) {
        pass(&c, 1);
    }
    sim_loop_disk(n->loop, STALL_MS * MS, 0);
    pass(&c, 500);
    assert_int_equal(group_role(heir), GROUP_LEADER);
    expect_other_leader(&c, n, 2500);
}

static void nothing_changes_while_most_disks_are_slow(void **state)
{
    (void)state;
    for (unsigned fast = 0; fast < 2; fast++) {
        struct cluster c = {.options = {.election_ms = 500}};
        cluster_start(&c, 3, 3);
        struct node *l = wait_leader(&c);
        uint64_t term = group_term(l->group);
        for (unsigned i = 0; i < 3 - fast; i++) {
            sim_loop_disk(c.nodes[((l->id - 1 + i) % 3) + 1].loop, 1000 * MS, 1500 * MS);
        }
        for (int i = 0; i < 50; i++) {
            on(l, write_one);
        }
        assert_int_equal(group_term(l->group), term);
        pass(&c, STALL_MS);
        cluster_stop(&c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_stalled_leader_hands_over),
        cmocka_unit_test(a_leader_that_stalls_as_it_is_elected_steps_down),
        cmocka_unit_test(nothing_changes_while_most_disks_are_slow),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
