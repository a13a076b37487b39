/*
 * Schedules of nodes with several loops that random faults would not show: staged_loops NAME.
 *
 *   even      a node evens out its loops, and then leaves its replicas where they are
 *   still     sleeping followers elect a leader when the loop of theirs hangs on a node that lives
 *   deaf      a stall of the loop that reads a node's connections causes no election; a hang does
 *   leader    a leader that moves to another loop leads again afterwards
 *   named     a replica that moves remembers a descriptor that its node's map does not have yet
 *   old_disk  an older copy of a disk is refused, although loop 0 has written nothing since
 *   old_state a state store from before the flush of a move is too old for the log
 *
 * SHERD_CASE can name the schedule instead, and SHERD_BUG plants a bug (planted_bugs.md).
 */
#include "client.h"

#include "base/buggify.h"
#include "base/log.h"
#include "base/metrics.h"
#include "base/scoped.h"
#include "base/store/inspect.h"
#include "group_impl.h"
#include "loops_impl.h"
#include "metadata/by_hand.h"
#include "replication/state_age.h"
#include "simulated/mem_disk.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { ROWS = 64, SHARDS = 8, CPU_STEP_NS = 7000000 };

struct world world;

enum told world_outcome(struct status *st)
{
    return status_consume(st) ? TOLD_ABORTED : TOLD_COMMITTED;
}

static void expect(bool is_so, const char *what)
{
    if (!is_so) {
        cluster_fail(&world.cluster, "%s", what);
    }
}

static void must(struct status *st)
{
    if (st != NULL) {
        cluster_fail(&world.cluster, "%s", st->message);
    }
}

static void pass(uint64_t seconds)
{
    (void)sim_run(world.cluster.sim, now() + seconds * SECOND, NULL, NULL);
}

static void on_first(void (*fn)(struct fiber *f, struct cluster_node *n, void *is_done))
{
    static bool is_done;
    is_done = false;
    cluster_spawn(&world.cluster.nodes[1], fn, &is_done);
    expect(sim_run(world.cluster.sim, now() + 60 * SECOND, sim_flag_is_set, &is_done),
           "a step hangs");
}

static void make_table(struct fiber *f, struct cluster_node *n, void *is_done)
{
    struct client c;
    client_init(&c, n);
    must(shard_balance_set(f, n->meta, true));
    sql_must(f, &c, NULL,
             "CREATE TABLE t (id int PRIMARY KEY, v int) WITH (sharding = 'hash', shards = %d)",
             SHARDS);
    sql_must(f, &c, NULL, "INSERT INTO t SELECT generate_series(1, %d), 0", ROWS);
    client_deinit(f, &c);
    *(bool *)is_done = true;
}

static void start(int nodes, unsigned loops)
{
    struct cluster *c = &world.cluster;
    cluster_init(c, 1, nodes);
    c->loops = loops;
    sim_set_cpu_step(c->sim, CPU_STEP_NS);
    for (int i = 1; i <= nodes; i++) {
        cluster_boot(c, (uint64_t)i);
    }
    expect(cluster_wait_booted(c, 60 * SECOND), "the cluster does not start");
    on_first(make_table);
    pass(10); /* until the groups sleep */
}

/* ---- even ---- */

static int64_t local_moves(void)
{
    return metric_value(metric_counter("sherd_shard_local_moves_total", NULL, ""));
}

static void crowd_one_loop(struct fiber *f, struct cluster_node *n, void *is_done)
{
    SCOPED_ARENA(a);
    Sherd__V1__ReplicaStatus **replicas = NULL;
    for (size_t count = cluster_report(n, a, &replicas); count > 0; count--) {
        must(shard_loops_move(f, n->all_shards.loops, replicas[count - 1]->shard_id, 1));
    }
    *(bool *)is_done = true;
}

static void read_for_ever(struct fiber *f, struct cluster_node *n, void *arg)
{
    (void)arg;
    struct client c;
    client_init(&c, n);
    for (int id = 0;; id++) {
        client_begin(f, &c);
        must(sql(f, &c, NULL, "SELECT v FROM t WHERE id = %d", 1 + id % ROWS));
        must(fiber_sleep(f, SECOND / ROWS));
    }
}

static void allow_balancing(struct fiber *f, struct cluster_node *n, void *is_done)
{
    must(shard_balance_set(f, n->meta, false));
    *(bool *)is_done = true;
}

static void even(void)
{
    struct cluster_node *n = &world.cluster.nodes[1];
    start(1, 4);
    for (unsigned i = 0; i < 4; i++) {
        expect(group_count_at(n->host, i) >= SHARDS / 4, "new shards are not spread at once");
    }
    on_first(crowd_one_loop);
    pass(61); /* the replicas rest after that */
    cluster_spawn(n, read_for_ever, NULL);
    int64_t before = local_moves();
    pass(5);
    expect(n->all_shards.loops->at[1].cpu_us >= 800000, "the loop is not busy");
    expect(local_moves() == before, "a replica has moved while balancing was off");
    on_first(allow_balancing);
    pass(15);
    int64_t settled = local_moves();
    for (unsigned i = 0; i < 4; i++) {
        expect(n->all_shards.loops->at[i].cpu_us < 600000, "a loop is still busy");
    }
    expect(settled > before && settled <= before + SHARDS / 2, "more replicas than needed moved");
    pass(65);
    expect(local_moves() == settled, "replicas go on moving");
}

/* ---- still ---- */

static struct group *group_on(uint64_t node_id, uint64_t shard_id)
{
    const struct node_loop *home = cluster_home(&world.cluster.nodes[node_id], shard_id);
    return server_replica(home->shards, shard_id)->group;
}

static void lead_on_first(struct fiber *f, void *group)
{
    struct group_replica members[GROUP_REPLICAS_MAX];
    for (size_t count = group_config(group, members, GROUP_REPLICAS_MAX); count > 0; count--) {
        if (members[count - 1].node_id == 1) {
            must(group_transfer(f, group, members[count - 1].replica_id));
        }
    }
}

/* A shard that node 1 has on that loop, and leads from now on. Returns its follower on node 2. */
static const struct group *follower_of_loop(unsigned index)
{
    uint64_t shard_id = world.cluster.nodes[1].loops.at[index].shards->replicas->shard_id;
    struct group *leading = group_on(group_leader_node(group_on(1, shard_id)), shard_id);
    fiber_spawn(leading->host->loop, FIBER_STACK_SMALL, lead_on_first, leading);
    pass(10);
    expect(group_leader_node(group_on(2, shard_id)) == 1, "node 1 does not lead");
    return group_on(2, shard_id);
}

static void still(void)
{
    start(3, 2);
    const struct group *follower = follower_of_loop(1);
    const struct group *other = follower_of_loop(0);
    expect(group_is_asleep(follower) && group_is_asleep(other), "the groups do not sleep");
    sim_loop_pause(world.cluster.nodes[1].threads[1], true);
    pass(4);
    uint64_t next = group_leader_node(follower);
    expect(next != 0 && next != 1, "the followers still wait for a loop that hangs");
    expect(group_is_asleep(other), "a group of another loop was woken");
}

/* ---- leader ---- */

static void move_from_second_loop(struct fiber *f, struct cluster_node *n, void *is_done)
{
    must(shard_loops_move(f, n->all_shards.loops, n->loops.at[1].shards->replicas->shard_id, 0));
    *(bool *)is_done = true;
}

static void leader(void)
{
    start(3, 2);
    const struct group *follower = follower_of_loop(1);
    uint64_t term = group_term(follower);
    uint64_t begin_ns = now();
    on_first(move_from_second_loop);
    expect(now() - begin_ns < SECOND / 2, "the move has waited for an election timeout");
    pass(1);
    expect(group_home(world.cluster.nodes[1].host, group_id(follower)) == 0, "it has not moved");
    expect(group_leader_node(follower) == 1, "node 1 has not got the leadership back");
    expect(group_term(follower) == term + 2, "there were not exactly two transfers");
}

/* ---- named ---- */

static void named(void)
{
    start(1, 2);
    const struct cluster_node *n = &world.cluster.nodes[1];
    struct replica *r = n->loops.at[1].shards->replicas;
    uint64_t shard_id = r->shard_id;
    uint64_t epoch = ++r->named_epoch; /* as after a request to create it that the map is behind */
    on_first(move_from_second_loop);
    r = server_replica(n->loops.at[0].shards, shard_id);
    expect(r != NULL && r->named_epoch == epoch, "an older map could remove the replica now");
}

/* ---- old_state ---- */

static void old_state(void)
{
    start(1, 2);
    const struct cluster_node *n = &world.cluster.nodes[1];
    uint64_t before = store_flush_number(n->state);
    must(group_check_flush_number(n->log, 0, before));
    on_first(move_from_second_loop);
    must(group_check_flush_number(n->log, 0, store_flush_number(n->state)));
    expect(status_consume(group_check_flush_number(n->log, 0, before)), "the old store passes");
}

/* ---- old_disk ---- */

static void copy_store(struct store *from, struct mem_disk *disk, const char *name)
{
    struct store *to = NULL;
    must(store_mem_open(disk, name, &to));
    struct store_batch *batch = store_batch_create(to);
    struct store_iter *it = store_iter_create(from, NULL);
    for (store_iter_seek(it, slice_str("")); store_iter_valid(it); store_iter_next(it)) {
        store_batch_put(batch, store_iter_key(it), store_iter_value(it));
    }
    must(store_iter_close(it, NULL));
    must(store_write(to, batch, true));
    store_batch_destroy(batch);
    while (store_flush_number(to) < store_flush_number(from)) { /* as a copy of the files has it */
        must(store_flush(to));
    }
    store_close(to);
}

static uint64_t writes_of(const struct cluster_node *n, unsigned index)
{
    SCOPED_BUF(record);
    struct slice fields;
    must(log_read_disk(n->log, log_disk_writes(index), 8, &record, &fields));
    return get_u64(fields.data);
}

static void propose_nothing(struct fiber *f, void *group)
{
    SCOPED_BUF(entry);
    uint64_t index = 0;
    entry_begin(&entry);
    must(group_propose_wait(f, group, buf_slice(&entry), &index));
}

static void note_refusal(void *is_refused, struct status *st)
{
    *(bool *)is_refused = true;
    status_free(st);
}

static void old_disk(void)
{
    static bool is_refused;
    struct cluster *c = &world.cluster;
    struct cluster_node *n = &c->nodes[2];
    start(3, 2);
    struct mem_disk *log_copy = mem_disk_create(1);
    struct mem_disk *state_copy = mem_disk_create(2);
    copy_store(n->log, log_copy, "log");
    copy_store(n->state, state_copy, "state.0.0");
    copy_store(n->loops.at[1].state, state_copy, "state.1.0");
    uint64_t before[] = {writes_of(n, 0), writes_of(n, 1)};
    uint64_t shard_id = n->loops.at[1].shards->replicas->shard_id;
    struct group *leading = group_on(group_leader_node(group_on(2, shard_id)), shard_id);
    fiber_spawn(leading->host->loop, FIBER_STACK_SMALL, propose_nothing, leading);
    (void)sim_run(c->sim, now() + SECOND / 20, NULL, NULL);
    expect(writes_of(n, 0) == before[0] && writes_of(n, 1) > before[1], "not only loop 1 wrote");
    cluster_crash(c, 2, 100);
    n->log_disk = log_copy;
    n->disk = state_copy;
    cluster_boot(c, 2);
    n->host->opt.on_old_disk = note_refusal;
    n->host->opt.ctx = &is_refused;
    expect(sim_run(c->sim, now() + 2 * SECOND, sim_flag_is_set, &is_refused),
           "the copy is not refused");
}

/* ---- deaf ---- */

/* Wakes the group, and stops loop 0 of these nodes for so long. All messages arrive there. */
static void stall_readers(struct group *leading, int first, int last, uint64_t ms)
{
    struct cluster *c = &world.cluster;
    fiber_spawn(leading->host->loop, FIBER_STACK_SMALL, propose_nothing, leading);
    pass(1);
    for (int i = first; i <= last; i++) {
        expect(group_home(c->nodes[i].host, group_id(leading)) != 0, "the group is on loop 0");
        sim_loop_pause(c->nodes[i].threads[0], true);
    }
    (void)sim_run(c->sim, now() + ms_to_ns(ms), NULL, NULL);
    for (int i = first; i <= last; i++) {
        sim_loop_pause(c->nodes[i].threads[0], false);
    }
}

static void deaf(void)
{
    start(3, 2);
    const struct group *follower = follower_of_loop(1);
    struct group *leading = group_on(1, group_id(follower));
    uint64_t term = group_term(follower), timeout_ms = leading->host->opt.election_ms;
    for (int last = 1; last <= 3; last += 2) { /* the leader's node, then all three */
        stall_readers(leading, 1, last, 2 * timeout_ms + timeout_ms / 4);
        pass(2);
        expect(group_term(follower) == term && group_is_leader(leading), "a needless election");
    }
    stall_readers(leading, 1, 1, 6 * timeout_ms);
    expect(group_term(follower) > term, "a leader that hears nothing is not replaced");
}

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        void (*run)(void);
    } schedules[] = {{"even", even},          {"still", still}, {"deaf", deaf},
                     {"leader", leader},      {"named", named}, {"old_disk", old_disk},
                     {"old_state", old_state}};
    log_set_level(LOG_ERROR);
    const char *name = argc == 2 ? argv[1] : getenv("SHERD_CASE"), *bug = getenv("SHERD_BUG");
    bool is_valid = name != NULL && (bug == NULL || bug_set(bug, true));
    for (size_t i = 0; is_valid && i < sizeof(schedules) / sizeof(schedules[0]); i++) {
        if (strcmp(name, schedules[i].name) == 0) {
            schedules[i].run();
            _exit(0); /* The cluster is the process's to reclaim. */
        }
    }
    (void)fprintf(stderr, "usage: staged_loops even|still|deaf|leader|named|old_disk|old_state\n");
    return 2;
}
