/* Hardening rules that random faults seldom or never need. One replica gets written messages in the
 * names of the other two. */
#include "cmocka_all.h"

#include "group_world.h"

/* Node 1 of three voters; the others are not there. */
static struct node *alone(struct cluster *c, uint64_t checkpoint_bytes)
{
    *c = (struct cluster){
        .options = {.trailing_entries = 1, .checkpoint_log_bytes = checkpoint_bytes}};
    cluster_start(c, 1, 3);
    return &c->nodes[1];
}

struct arrival {
    struct group *group;
    struct wire_message message;
};

static void deliver_event(void *ctx)
{
    const struct arrival *x = ctx;
    deliver(x->group, x->message.from, &x->message);
}

static void receive(struct node *n, uint64_t from, struct wire_message m)
{
    m.group = GROUP;
    m.from = from;
    m.to = n->id;
    sim_loop_at(n->loop, sim_now_ns(n->c->sim), deliver_event, &(struct arrival){n->group, m});
    pass(n->c, 20);
}

/* AppendEntries of that leader: count commands of its term behind prev. */
static void append(struct node *n, uint64_t from, uint64_t term, uint64_t prev_index,
                   uint64_t prev_term, unsigned count, uint64_t commit)
{
    uint8_t payload[16] = {0};
    struct buf entries = {NULL, 0, 0};
    entry_wrap(payload, slice_str("command"));
    for (unsigned i = 0; i < count; i++) {
        buf_put_u64(&entries, term);
        buf_put_u8(&entries, RAFT_COMMAND);
        buf_put_u32(&entries, sizeof payload);
        buf_put_slice(&entries, slice_make(payload, sizeof payload));
    }
    struct wire_append a = {.term = term,
                            .prev_index = prev_index,
                            .prev_term = prev_term,
                            .commit = commit,
                            .entry_count = count,
                            .entries = buf_slice(&entries)};
    receive(n, from, (struct wire_message){.kind = WIRE_APPEND, .append = a});
    buf_deinit(&entries);
}

/* Entries 2 to 4 come from the leader of term 2. The leader of term 3 shares only entry 2 with it,
 * has committed 4 of its own, and says so in a message that ends at entry 2. */
static uint64_t commit_beyond_the_message(struct cluster *c)
{
    struct node *n = alone(c, UINT64_MAX);
    append(n, 2, 2, 1, 1, 3, 1);
    assert_int_equal(raft_log_last(&n->group->raft), 4);
    append(n, 3, 3, 2, 2, 0, 4);
    return group_commit_index(n->group);
}

static void a_commit_index_ends_with_its_message(void **state)
{
    (void)state;
    struct cluster c;
    assert_int_equal(commit_beyond_the_message(&c), 2);
    cluster_stop(&c);
}

/* Entries 2 to 21 are applied and compacted; then the leader's first message comes once more. */
static uint64_t a_message_from_before_the_checkpoint(struct cluster *c)
{
    struct node *n = alone(c, 500);
    for (uint64_t i = 1; i <= 20; i++) {
        append(n, 2, 2, i, i == 1 ? 1 : 2, 1, i + 1);
    }
    assert_int_equal(group_applied_index(n->group), 21);
    assert_true(n->group->raft.log.offset > 3);
    /* prev 0 is before every log: the library takes it for granted, and the entry for a new one */
    append(n, 2, 2, 0, 0, 3, 21);
    return raft_log_last(&n->group->raft);
}

static void what_is_compacted_is_not_appended_again(void **state)
{
    (void)state;
    struct cluster c;
    assert_int_equal(a_message_from_before_the_checkpoint(&c), 21);
    cluster_stop(&c);
}

static void check_acknowledgements(void *ctx, uint64_t from, struct slice bytes)
{
    (void)ctx;
    (void)from;
    struct wire_reader r;
    assert_ok(wire_open(&r, bytes));
    for (bool has_item = true; has_item;) {
        struct wire_message m;
        assert_ok(wire_next(&r, &m, &has_item));
        assert_false(has_item && m.kind == WIRE_APPEND_RESULT && m.append_result.term == 3 &&
                     m.append_result.last_index > 2);
    }
}

/* Entries 2 to 4 of term 2 are still being written when the leader of term 3 sends its own entry 2. */
static void unwritten_entries_are_not_campaigned_with_truncated_or_acknowledged(void **state)
{
    (void)state;
    struct cluster c;
    struct node *n = alone(&c, UINT64_MAX);
    append(n, 2, 2, 1, 1, 0, 1);
    sim_loop_disk(n->loop, 100 * MS, 0);
    sim_net_tap(c.net, check_acknowledgements, NULL);
    append(n, 2, 2, 1, 1, 3, 1);
    receive(n, 2, (struct wire_message){.kind = WIRE_TIMEOUT_NOW, .timeout_now = {2, 4, 2}});
    assert_int_equal(n->group->raft.state, RAFT_FOLLOWER);
    append(n, 3, 3, 1, 1, 0, 1);
    append(n, 3, 3, 1, 1, 1, 1);
    assert_int_equal(raft_log_last(&n->group->raft), 4);
    pass(&c, 400);
    cluster_stop(&c);
}

/* Returns who has the node's vote afterward. */
static uint64_t request_vote(struct node *n, uint64_t from)
{
    struct wire_vote v = {.term = 9, .last_index = 9, .last_term = 8, .disrupt_leader = true};
    receive(n, from, (struct wire_message){.kind = WIRE_VOTE, .vote = v});
    return n->group->raft.voted_for;
}

static void neither_a_transfer_nor_a_restart_gives_a_second_vote(void **state)
{
    (void)state;
    struct cluster c;
    struct node *n = alone(&c, UINT64_MAX);
    pass(&c, 5000); /* A node does not vote right after its start. */
    assert_int_equal(request_vote(n, 2), 2);
    struct raft_transfer transfer = {.id = 3, .start = n->group->io.time(&n->group->io)};
    n->group->raft.transfer = &transfer; /* as in a leader that was deposed while it handed over */
    assert_int_equal(request_vote(n, 3), 2);
    n->group->raft.transfer = NULL;
    halt(n, 0);
    boot(n);
    on(n, open_group);
    pass(&c, 5000);
    assert_int_equal(request_vote(n, 3), 2);
    cluster_stop(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_commit_index_ends_with_its_message),
        cmocka_unit_test(what_is_compacted_is_not_appended_again),
        cmocka_unit_test(unwritten_entries_are_not_campaigned_with_truncated_or_acknowledged),
        cmocka_unit_test(neither_a_transfer_nor_a_restart_gives_a_second_vote),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
