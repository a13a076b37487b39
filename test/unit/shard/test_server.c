/*
 * Shards of whole simulated nodes: groups, RPC, the metadata group, a transaction's requests over
 * them, kills, splits under load, crashes that lose unsynced writes, deadlocks across shards,
 * orphaned transactions.
 */
#include "server_world.h"

#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "server_impl.h"
#include "store/store_internal.h"

#include "cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>

/* ---- one node ---- */

static void write_and_read(struct fiber *f, struct world_node *n)
{
    world_ok(put(f, n, 2, '+', "a", "1"), __FILE__, __LINE__);
    world_ok(put(f, n, 2, '+', "b", "2"), __FILE__, __LINE__);
    struct status *st = put(f, n, 2, '+', "a", "3");
    assert_true(status_is(st, STATUS_CONSTRAINT));
    status_free(st);
    expect_all(f, n, 2, "a", "z", "a=1 b=2");
}

static void read_back(struct fiber *f, struct world_node *n)
{
    expect_all(f, n, 2, "a", "z", "a=1 b=2");
}

static void one_node_writes_reads_and_restarts(void **state)
{
    (void)state;
    start(1, 1);
    world_spawn(&w, 1, write_and_read);
    world_run(&w, 60 * SECOND);
    world_kill(&w, 1, 0); /* what was acknowledged is in the log */
    restart(1);
    world_spawn(&w, 1, read_back);
    world_run(&w, 60 * SECOND);
    finish();
}

static uint64_t row_bytes;
static unsigned row_sweeps, record_sweeps;

static bool has_key(struct slice start, struct slice end, const char *key)
{
    return slice_cmp(start, slice_str(key)) <= 0 && slice_cmp(slice_str(key), end) < 0;
}

static uint64_t pretend_size(struct store *s, struct slice start, struct slice end, bool is_on_disk)
{
    (void)s;
    (void)is_on_disk;
    return has_key(start, end, "d1") && has_key(start, end, "g1") ? row_bytes : 0;
}

static struct status *skip_flush(struct store *s)
{
    (void)s;
    return NULL;
}

static void count_sweep(struct store *s, struct slice start, struct slice end)
{
    (void)s;
    row_sweeps += has_key(start, end, "d1");
    record_sweeps += has_key(start, end, "g1");
}

static void write_for_ten_minutes(struct fiber *f, struct world_node *n)
{
    for (int minute = 0; minute < 10; minute++) {
        world_ok(put(f, n, 2, '=', "a", "1"), __FILE__, __LINE__);
        world_ok(fiber_sleep(f, 60 * SECOND), __FILE__, __LINE__);
    }
}

static void deleted_commit_records_are_compacted_once(void **state)
{
    (void)state;
    SCOPED_BUF(key);
    for (int is_large = 0; is_large < 2; is_large++) {
        start(1, 1);
        struct store *store = w.nodes[1].state;
        struct store_batch *batch = store_batch_create(store);
        for (uint64_t i = 0; i < SHARD_SWEEP_KEYS; i++) {
            state_key_txn(&key, 2, 'C', (struct txn_id){9, i});
            store_batch_delete(batch, buf_slice(&key));
        }
        assert_null(store_write(store, batch, false));
        store_batch_destroy(batch);

        /* The sweeps see a store with the same deletions, whose size we choose. */
        struct store_ops ops = *store->ops;
        ops.approximate_size = pretend_size;
        ops.compact = count_sweep;
        ops.flush = skip_flush;
        struct store observed = {.ops = &ops, .holes = store->holes, .deletions = store->deletions};
        servers[1]->o.state = &observed;
        row_bytes = is_large ? 1 << 30 : 1 << 20;
        row_sweeps = record_sweeps = 0;
        world_spawn(&w, 1, write_for_ten_minutes);
        world_run(&w, 700 * SECOND);
        servers[1]->o.state = store;
        finish();
        assert_int_equal(record_sweeps, 1);
        assert_int_equal(row_sweeps, !is_large);
    }
}

/* ---- three nodes ---- */

static void acknowledged_commits_survive_the_leader(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 5; seed++) {
        start(seed, 3);
        world_spawn(&w, 1, write_and_read);
        world_run(&w, 60 * SECOND);
        uint64_t leader = leader_of(2);
        assert_true(leader != 0);
        world_kill(&w, leader, 0);
        world_spawn(&w, leader % 3 + 1, read_back);
        world_run(&w, 60 * SECOND);
        restart(leader);
        finish();
    }
}

static void remove_own_replica(struct fiber *f, struct world_node *n)
{
    struct arena *a = arena_create(0);
    Sherd__V1__ChangeReplicaRequest q = SHERD__V1__CHANGE_REPLICA_REQUEST__INIT;
    void *reply;
    q.shard_id = 2;
    q.action = 3;
    q.node_id = n->id;
    q.replica_id = group_replica_id(server_replica(servers[n->id], 2)->group);
    uint64_t began = loop_now_ns(n->loop);
    world_ok(call(f, n, RPC_SHARD_CHANGE_REPLICA, &q, a, &reply), __FILE__, __LINE__);
    world_ok(put(f, n, 2, '+', "c", "3"), __FILE__, __LINE__);
    assert_true(loop_now_ns(n->loop) - began < 300 * MS);
    arena_destroy(a);
}

/* The scheduler may be wrong about who leads. The shard must not wait for an election timeout then. */
static void a_leader_hands_over_before_it_is_removed(void **state)
{
    (void)state;
    start(1, 3);
    world_spawn(&w, 1, write_and_read);
    world_run(&w, 60 * SECOND);
    world_spawn(&w, leader_of(2), remove_own_replica);
    world_run(&w, 60 * SECOND);
    finish();
}

/* ---- splits ---- */

static bool is_stopping;
static int acked, unknown;

/* Keeps writing k00..k99 with rising values; remembers the last acknowledged value of each. */
static int last_acked[100];

static uint64_t shard_for(struct world_node *n, const char *key)
{
    const struct shard_info *s = shard_map_find(n->client, slice_str(key));
    return s != NULL ? s->shard_id : 2;
}

static void writer(struct fiber *f, struct world_node *n)
{
    for (int i = 1; !is_stopping; i++) {
        char key[16], value[16];
        int k = i * 37 % 100;
        snprintf(key, sizeof(key), "k%02d", k);
        snprintf(value, sizeof(value), "%d", i);
        for (;;) {
            struct status *st = put(f, n, shard_for(n, key), '=', key, value);
            if (st == NULL) {
                last_acked[k] = i;
                acked++;
                break;
            }
            enum status_code code = st->code;
            if (code != STATUS_MOVED && code != STATUS_CONFLICT && code != STATUS_UNKNOWN_OUTCOME &&
                code != STATUS_NOT_LEADER && code != STATUS_UNAVAILABLE) {
                world_ok(st, __FILE__, __LINE__);
            }
            status_free(st);
            unknown++;
            world_ok(fiber_sleep(f, 5 * MS), __FILE__, __LINE__);
        }
    }
}

static void split_twice_under_load(struct fiber *f, struct world_node *n)
{
    world_ok(fiber_sleep(f, 500 * MS), __FILE__, __LINE__);
    split_shard(f, n, 2, 3, slice_str("k60"));
    world_ok(fiber_sleep(f, 500 * MS), __FILE__, __LINE__);
    split_shard(f, n, 2, 4, slice_str("k30"));
    world_ok(fiber_sleep(f, 1000 * MS), __FILE__, __LINE__);
    is_stopping = true;
}

static void check_acked(struct fiber *f, struct world_node *n)
{
    static char text[65536];
    struct {
        uint64_t shard;
        const char *start, *end;
    } parts[] = {{2, "k00", "k30"}, {4, "k30", "k60"}, {3, "k60", "k99z"}};
    for (int p = 0; p < 3; p++) {
        world_ok(read_all(f, n, parts[p].shard, parts[p].start, parts[p].end, text, sizeof(text)),
                 __FILE__, __LINE__);
        for (char *s = strtok(text, " "); s != NULL; s = strtok(NULL, " ")) {
            int key = 0, value = 0;
            assert_int_equal(sscanf(s, "k%d=%d", &key, &value), 2);
            if (value < last_acked[key]) {
                fail_msg("k%02d is %d, acknowledged was %d", key, value, last_acked[key]);
            }
            last_acked[key] = 0;
        }
    }
    for (int k = 0; k < 100; k++) {
        assert_int_equal(last_acked[k], 0); /* none is missing */
    }
}

static void splits_under_load_lose_nothing_at_a_crash(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 6; seed++) {
        start(seed, 3);
        is_stopping = false;
        acked = unknown = 0;
        memset(last_acked, 0, sizeof(last_acked));
        world_spawn(&w, 1, writer);
        world_spawn(&w, 2, split_twice_under_load);
        world_run(&w, 120 * SECOND);
        assert_true(acked > 100);
        /* A power cut of all nodes, with any subset of the unsynced writes kept. */
        for (uint64_t i = 1; i <= 3; i++) {
            world_kill(&w, i, (int)(seed * 17 % 100));
        }
        for (uint64_t i = 1; i <= 3; i++) {
            world_boot(&w, i);
        }
        for (uint64_t i = 1; i <= 3; i++) {
            world_spawn(&w, i, start_shards);
        }
        world_run(&w, 120 * SECOND);
        world_spawn(&w, 1, check_acked);
        world_run(&w, 120 * SECOND);
        finish();
    }
}

/* ---- orphans ---- */

static void split_quietly(struct fiber *f, struct world_node *n)
{
    split_shard(f, n, 2, 3, slice_str("m"));
}

static void write_both_halves(struct fiber *f, struct world_node *n)
{
    OK(put(f, n, 2, '+', "z", "1"));
    for (int i = 0; i < 200; i++) {
        OK(put(f, n, 2, '=', "a", "a value that fills the log"));
    }
}

static bool has_applied_split(void *leader)
{
    return server_replica(servers[*(uint64_t *)leader], 2)->state->end.len != 0;
}

static bool has_right_row(void *node)
{
    SCOPED_BUF(key);
    SCOPED_BUF(value);
    bool is_found = false;
    mvcc_data_key(&key, slice_str("z"));
    OK(store_get(w.nodes[*(uint64_t *)node].state, NULL, buf_slice(&key), &value, &is_found));
    return is_found;
}

/* The leader restarts with a state that is past the split but has no mark, and sends that as a snapshot
 * from before the split. It has only the left half, so the receiver must not make a right one of it. */
static void a_snapshot_that_is_ahead_of_a_split_makes_no_empty_half(void **state)
{
    (void)state;
    world_init(&w, 1, 3, 3);
    w.small_logs = true;
    for (uint64_t i = 1; i <= 3; i++) {
        world_boot(&w, i);
        world_spawn(&w, i, start_shards);
    }
    world_run(&w, 60 * SECOND);
    world_advance(&w, 5 * SECOND);
    uint64_t leader = leader_of(2), other = (leader % 3) + 1, behind = (other % 3) + 1;
    world_kill(&w, behind, 100);
    world_spawn(&w, leader, write_both_halves);
    world_run(&w, 60 * SECOND);
    world_advance(&w, 5 * SECOND);
    world_spawn(&w, leader, split_quietly);
    assert_true(sim_run(w.sim, sim_now_ns(w.sim) + (60 * SECOND), has_applied_split, &leader));
    world_kill(&w, leader, 100);
    world_kill(&w, other, 100);
    w.running = 0;
    world_boot(&w, leader);
    world_spawn(&w, leader, start_shards);
    restart(behind);
    world_spawn(&w, leader, split_quietly);
    world_run(&w, 60 * SECOND);
    assert_true(sim_run(w.sim, sim_now_ns(w.sim) + (60 * SECOND), has_right_row, &behind));
    finish();
}

static struct ctxn left_txn, right_txn;

static void prepare_both(struct fiber *f, struct world_node *n, bool only_left)
{
    uint64_t ts = 0;
    world_ok(meta_timestamp(f, n->client, &ts), __FILE__, __LINE__);
    ctxn_init(&left_txn, 2, ++txn_counter, ts, 0);
    ctxn_init(&right_txn, 3, txn_counter, ts, 0);
    world_ok(ctxn_write(f, n, &left_txn, '=', "a", "7", false, NULL), __FILE__, __LINE__);
    world_ok(ctxn_write(f, n, &right_txn, '=', "x", "7", false, NULL), __FILE__, __LINE__);
    world_ok(meta_timestamp(f, n->client, &ts), __FILE__, __LINE__);
    Sherd__V1__Participant parts[2] = {SHERD__V1__PARTICIPANT__INIT, SHERD__V1__PARTICIPANT__INIT};
    Sherd__V1__Participant *list[] = {&parts[0], &parts[1]};
    parts[0].shard_id = 2;
    parts[0].handle = &left_txn.handle;
    parts[1].shard_id = 3;
    parts[1].handle = &right_txn.handle;
    for (int i = 0; i < (only_left ? 1 : 2); i++) {
        struct ctxn *t = i == 0 ? &left_txn : &right_txn;
        struct arena *a = arena_create(0);
        Sherd__V1__PrepareRequest q = SHERD__V1__PREPARE_REQUEST__INIT;
        q.shard_id = t->shard;
        q.txn = &t->id;
        q.handle = &t->handle;
        q.seq = t->seq;
        q.attempt = 1;
        q.commit = ts;
        q.n_participants = 2;
        q.participants = list;
        Sherd__V1__OutcomeReply *r = NULL;
        world_ok(call(f, n, RPC_SHARD_PREPARE, &q, a, (void **)&r), __FILE__, __LINE__);
        assert_int_equal(r->answer, SHERD__V1__ANSWER__ANSWER_PREPARED);
        arena_destroy(a);
    }
}

static void orphan_complete(struct fiber *f, struct world_node *n)
{
    prepare_both(f, n, false);
    expect_all(f, n, 2, "a", "m", "a=7"); /* waits for the recoverer */
    expect_all(f, n, 3, "m", "zz", "x=7");
}

static void orphan_incomplete(struct fiber *f, struct world_node *n)
{
    prepare_both(f, n, true);
    expect_all(f, n, 2, "a", "m", "a=7"); /* the value of before: rolled back */
    world_ok(put(f, n, 3, '=', "x", "8"), __FILE__, __LINE__);
    expect_all(f, n, 3, "m", "zz", "x=8");
}

static void orphaned_transactions_are_decided(void **state)
{
    (void)state;
    start(3, 3);
    world_spawn(&w, 1, split_quietly);
    world_run(&w, 60 * SECOND);
    world_spawn(&w, 1, orphan_complete);
    world_run(&w, 60 * SECOND);
    world_spawn(&w, 2, orphan_incomplete);
    world_run(&w, 60 * SECOND);
    finish();
}

/* ---- wide commits (C7) ---- */

static void split_in_three(struct fiber *f, struct world_node *n)
{
    split_shard(f, n, 2, 3, slice_str("m"));
    split_shard(f, n, 3, 4, slice_str("t"));
}

/* Writes the value into shards 2 to 4, and prepares those whose bit is set. Shard 2 is the anchor. */
static void prepare_wide(struct fiber *f, struct world_node *n, const char *value, unsigned bits)
{
    static const char *const keys[] = {"a", "n", "x"};
    struct ctxn txns[3];
    Sherd__V1__Participant parts[3], *list[3];
    uint64_t ts = 0;
    world_ok(meta_timestamp(f, n->client, &ts), __FILE__, __LINE__);
    txn_counter++;
    for (unsigned i = 0; i < 3; i++) {
        ctxn_init(&txns[i], 2 + i, txn_counter, ts, 0);
        world_ok(ctxn_write(f, n, &txns[i], '=', keys[i], value, false, NULL), __FILE__, __LINE__);
        sherd__v1__participant__init(list[i] = &parts[i]);
        parts[i].shard_id = 2 + i;
        parts[i].handle = &txns[i].handle;
    }
    world_ok(meta_timestamp(f, n->client, &ts), __FILE__, __LINE__);
    for (unsigned i = 0; i < 3; i++) {
        struct arena *a = arena_create(0);
        Sherd__V1__PrepareRequest q = SHERD__V1__PREPARE_REQUEST__INIT;
        Sherd__V1__OutcomeReply *r = NULL;
        q.shard_id = txns[i].shard;
        q.txn = &txns[i].id;
        q.handle = &txns[i].handle;
        q.seq = txns[i].seq;
        q.attempt = 1;
        q.commit = ts;
        q.n_participants = i == 0 ? 3 : 1;
        q.participants = list;
        if ((bits >> i & 1) != 0) {
            world_ok(call(f, n, RPC_SHARD_PREPARE, &q, a, (void **)&r), __FILE__, __LINE__);
            assert_int_equal(r->answer, SHERD__V1__ANSWER__ANSWER_PREPARED);
        } else if (i > 0 && (bits & 1) == 0) { /* Nobody else knows of this workspace. */
            Sherd__V1__RollbackRequest drop = SHERD__V1__ROLLBACK_REQUEST__INIT;
            drop.shard_id = q.shard_id;
            drop.txn = q.txn;
            drop.all = true;
            world_ok(call(f, n, RPC_SHARD_ROLLBACK, &drop, a, (void **)&r), __FILE__, __LINE__);
        }
        arena_destroy(a);
    }
}

/* The anchor is read last, so that the others begin their recovery before it does. */
static void expect_sevens(struct fiber *f, struct world_node *n)
{
    expect_all(f, n, 3, "m", "t", "n=7");
    expect_all(f, n, 4, "t", "zz", "x=7");
    expect_all(f, n, 2, "a", "m", "a=7");
}

static void wide_orphans(struct fiber *f, struct world_node *n)
{
    prepare_wide(f, n, "7", 7);
    expect_sevens(f, n);
    for (unsigned bits = 1; bits < 7; bits++) {
        prepare_wide(f, n, "8", bits);
        expect_sevens(f, n);
    }
}

static void wide_orphan_complete(struct fiber *f, struct world_node *n)
{
    prepare_wide(f, n, "7", 7);
}

static void wide_orphan_incomplete(struct fiber *f, struct world_node *n)
{
    prepare_wide(f, n, "8", 3);
}

static void a_wide_orphan_commits_only_if_all_have_prepared(void **state)
{
    (void)state;
    start(3, 3);
    world_spawn(&w, 1, split_in_three);
    world_run(&w, 60 * SECOND);
    for (int round = 0; round < 2; round++) { /* New leaders know only what the records say. */
        world_spawn(&w, 1, round == 0 ? wide_orphan_complete : wide_orphan_incomplete);
        world_run(&w, 60 * SECOND);
        for (uint64_t i = 1; i <= 3; i++) {
            world_kill(&w, i, 0);
        }
        for (uint64_t i = 1; i <= 3; i++) {
            world_boot(&w, i);
            world_spawn(&w, i, start_shards);
        }
        world_run(&w, 120 * SECOND);
        world_spawn(&w, 2, expect_sevens);
        world_run(&w, 120 * SECOND);
    }
    world_spawn(&w, 2, wide_orphans);
    world_run(&w, 120 * SECOND);
    finish();
}

/* ---- fence of a router incarnation (F5) ---- */

static void fence_incarnation(struct fiber *f, struct world_node *n, uint64_t shard,
                              uint64_t incarnation, bool forget)
{
    struct arena *a = arena_create(0);
    Sherd__V1__FenceRequest q = SHERD__V1__FENCE_REQUEST__INIT;
    q.shard_id = shard;
    q.version = incarnation;
    q.forget = forget;
    void *reply = NULL;
    world_ok(call(f, n, RPC_SHARD_FENCE, &q, a, &reply), __FILE__, __LINE__);
    arena_destroy(a);
}

static void expect_outcome(struct fiber *f, struct world_node *n, struct ctxn *t,
                           enum rpc_method method, Sherd__V1__Answer expected)
{
    struct arena *a = arena_create(0);
    Sherd__V1__OutcomeReply *r = NULL;
    if (method == RPC_SHARD_QUERY) {
        Sherd__V1__QueryRequest q = SHERD__V1__QUERY_REQUEST__INIT;
        q.shard_id = t->shard;
        q.txn = &t->id;
        q.handle = &t->handle;
        q.term = t->handle.term;
        q.attempt = 1;
        world_ok(call(f, n, method, &q, a, (void **)&r), __FILE__, __LINE__);
    } else {
        Sherd__V1__PrepareRequest q = SHERD__V1__PREPARE_REQUEST__INIT;
        q.shard_id = t->shard;
        q.txn = &t->id;
        q.handle = &t->handle;
        q.seq = t->seq;
        q.attempt = 2;
        q.commit = UINT64_MAX / 2;
        world_ok(call(f, n, method, &q, a, (void **)&r), __FILE__, __LINE__);
    }
    assert_int_equal(r->answer, expected);
    arena_destroy(a);
}

static void fence_forgets(struct fiber *f, struct world_node *n)
{
    prepare_both(f, n, false);
    uint64_t dead = left_txn.id.incarnation;
    fence_incarnation(f, n, 2, dead, false); /* waits until the prepared one is decided */
    fence_incarnation(f, n, 3, dead, false);
    expect_outcome(f, n, &left_txn, RPC_SHARD_QUERY, SHERD__V1__ANSWER__ANSWER_COMMITTED);
    expect_outcome(f, n, &right_txn, RPC_SHARD_QUERY, SHERD__V1__ANSWER__ANSWER_COMMITTED);
    expect_outcome(f, n, &left_txn, RPC_SHARD_PREPARE, SHERD__V1__ANSWER__ANSWER_FENCED);
    fence_incarnation(f, n, 2, dead, true);
    fence_incarnation(f, n, 2, dead, true); /* may come twice */
    expect_outcome(f, n, &left_txn, RPC_SHARD_QUERY, SHERD__V1__ANSWER__ANSWER_UNKNOWN);
    expect_outcome(f, n, &right_txn, RPC_SHARD_QUERY, SHERD__V1__ANSWER__ANSWER_COMMITTED);
    fence_incarnation(f, n, 3, dead, true);
    expect_outcome(f, n, &right_txn, RPC_SHARD_QUERY, SHERD__V1__ANSWER__ANSWER_UNKNOWN);
    expect_all(f, n, 2, "a", "m", "a=7");
    expect_all(f, n, 3, "m", "zz", "x=7");
}

static void a_fenced_router_is_refused_and_forgotten(void **state)
{
    (void)state;
    start(3, 3);
    world_spawn(&w, 1, split_quietly);
    world_run(&w, 60 * SECOND);
    world_spawn(&w, 1, fence_forgets);
    world_run(&w, 60 * SECOND);
    finish();
}

static void fence_reader(struct fiber *f, struct world_node *n)
{
    SCOPED_ARENA(a);
    SCOPED_BUF(bytes);
    struct row_column col = {.type = TYPE_TEXT, .typmod = -1};
    struct key_span span = {.start = slice_str("a"), .end = slice_str("z")};
    fragment_encode(&bytes, &(struct fragment){.table_id = 7,
                                               .index_id = 1,
                                               .nspans = 1,
                                               .spans = &span,
                                               .nrow_columns = 1,
                                               .row_columns = &col,
                                               .with_key = true,
                                               .limit = -1});
    uint64_t ts = 0;
    struct ctxn t;
    ctxn_init(&t, 2, ++txn_counter, 0, n->id);
    world_ok(ctxn_write(f, n, &t, '+', "b", "1", true, &ts), __FILE__, __LINE__);
    ctxn_init(&t, 2, ++txn_counter, ts, 0);
    t.ref.cannot_rerun = true;
    Sherd__V1__ReadRequest q = SHERD__V1__READ_REQUEST__INIT;
    q.shard_id = 2;
    q.txn = &t.ref;
    q.ts = ts;
    q.fragment = (ProtobufCBinaryData){bytes.len, bytes.data};
    Sherd__V1__ReadReply *r = NULL;
    world_ok(call(f, n, RPC_SHARD_READ, &q, a, (void **)&r), __FILE__, __LINE__);
    assert_non_null(r->handle);
    fence_incarnation(f, n, 2, t.id.incarnation, false);
}

static void a_split_does_not_wait_for_the_reads_of_a_fenced_router(void **state)
{
    (void)state;
    start(3, 3);
    world_spawn(&w, 1, fence_reader);
    world_run(&w, 60 * SECOND);
    world_spawn(&w, 1, split_quietly);
    world_run(&w, 60 * SECOND);
    finish();
}

static struct ctxn holder;

static void hold_row(struct fiber *f, struct world_node *n)
{
    uint64_t ts = 0;
    world_ok(meta_timestamp(f, n->client, &ts), __FILE__, __LINE__);
    ctxn_init(&holder, 2, ++txn_counter, ts, 0);
    world_ok(ctxn_write(f, n, &holder, '=', "b", "1", false, NULL), __FILE__, __LINE__);
}

static void wait_for_row(struct fiber *f, struct world_node *n)
{
    struct ctxn t;
    ctxn_init(&t, 2, ++txn_counter, holder.ref.start, 0);
    t.ref.cannot_rerun = true;
    world_ok(ctxn_write(f, n, &t, '=', "b", "2", false, NULL), __FILE__, __LINE__);
}

static void repeat_split(struct fiber *f, struct world_node *n)
{
    SCOPED_ARENA(a);
    void *reply;
    Sherd__V1__SplitRequest split = SHERD__V1__SPLIT_REQUEST__INIT;
    split.shard_id = 2;
    split.split_key = (ProtobufCBinaryData){1, (uint8_t *)(uintptr_t) "m"};
    world_ok(call(f, n, RPC_SHARD_SPLIT, &split, a, &reply), __FILE__, __LINE__);
    Sherd__V1__RollbackRequest rollback = SHERD__V1__ROLLBACK_REQUEST__INIT;
    rollback.shard_id = 2;
    rollback.txn = &holder.id;
    rollback.handle = &holder.handle;
    rollback.all = true;
    world_ok(call(f, n, RPC_SHARD_ROLLBACK, &rollback, a, &reply), __FILE__, __LINE__);
}

/* The scheduler asks again if the reply was lost. The holder of the row may be waiting for the right
 * half, which is not in the shard map until the scheduler has its answer. */
static void a_repeated_split_waits_for_no_transaction(void **state)
{
    (void)state;
    start(3, 3);
    world_spawn(&w, 1, split_quietly);
    world_run(&w, 60 * SECOND);
    world_spawn(&w, 1, hold_row);
    world_run(&w, 60 * SECOND);
    world_spawn(&w, 1, wait_for_row);
    world_advance(&w, 100 * MS);
    world_spawn(&w, 1, repeat_split);
    world_run(&w, 60 * SECOND);
    finish();
}

/* ---- deadlocks ---- */

static int deadlock_victims, deadlock_winners;
static uint64_t deadlock_ns;

static void lock_two(struct fiber *f, struct world_node *n, uint64_t first, const char *k1,
                     uint64_t second, const char *k2)
{
    uint64_t ts = 0;
    world_ok(meta_timestamp(f, n->client, &ts), __FILE__, __LINE__);
    struct ctxn a, b;
    ctxn_init(&a, first, ++txn_counter, ts, n->id);
    ctxn_init(&b, second, txn_counter, ts, n->id);
    a.id.incarnation = b.id.incarnation = n->id;
    world_ok(ctxn_write(f, n, &a, '=', k1, "1", false, NULL), __FILE__, __LINE__);
    world_ok(fiber_sleep(f, 50 * MS), __FILE__, __LINE__);
    uint64_t began = loop_clock_ns(fiber_loop(f));
    struct status *st = ctxn_write(f, n, &b, '=', k2, "1", false, NULL);
    if (st != NULL) {
        assert_string_equal(st->sqlstate, "40P01");
        deadlock_victims++;
        deadlock_ns = loop_clock_ns(fiber_loop(f)) - began;
    } else {
        deadlock_winners++;
    }
    status_free(st);
    struct arena *ar = arena_create(0);
    for (int i = 0; i < 2; i++) {
        struct ctxn *t = i == 0 ? &a : &b;
        Sherd__V1__RollbackRequest q = SHERD__V1__ROLLBACK_REQUEST__INIT;
        q.shard_id = t->shard;
        q.txn = &t->id;
        q.handle = &t->handle;
        q.all = true;
        void *r;
        if (t->handle.number != 0) {
            world_ok(call(f, n, RPC_SHARD_ROLLBACK, &q, ar, &r), __FILE__, __LINE__);
        }
    }
    arena_destroy(ar);
}

static void lock_forward(struct fiber *f, struct world_node *n)
{
    lock_two(f, n, 2, "a", 3, "x");
}

static void lock_backward(struct fiber *f, struct world_node *n)
{
    lock_two(f, n, 3, "x", 2, "a");
}

/* Two locks of one key, the second of which waits until the first has been held for eight
 * seconds. */
static void hold_long(struct fiber *f, struct world_node *n)
{
    uint64_t ts = 0;
    world_ok(meta_timestamp(f, n->client, &ts), __FILE__, __LINE__);
    struct ctxn a;
    ctxn_init(&a, 2, ++txn_counter, ts, n->id);
    a.id.incarnation = n->id;
    world_ok(ctxn_write(f, n, &a, '=', "b", "1", false, NULL), __FILE__, __LINE__);
    if (n->id == 1) {
        world_ok(fiber_sleep(f, 8 * SECOND), __FILE__, __LINE__);
    }
    struct arena *ar = arena_create(0);
    Sherd__V1__RollbackRequest q = SHERD__V1__ROLLBACK_REQUEST__INIT;
    q.shard_id = a.shard;
    q.txn = &a.id;
    q.handle = &a.handle;
    q.all = true;
    void *r;
    world_ok(call(f, n, RPC_SHARD_ROLLBACK, &q, ar, &r), __FILE__, __LINE__);
    arena_destroy(ar);
}

/* is_beside: somebody has waited for seconds for something else, which is no deadlock. */
static void deadlock_across_shards(bool is_beside)
{
    start(5, 3);
    deadlock_victims = deadlock_winners = 0;
    world_spawn(&w, 1, split_quietly);
    world_run(&w, 60 * SECOND);
    world_advance(&w, SECOND);
    if (is_beside) {
        world_spawn(&w, 1, hold_long);
        world_advance(&w, SECOND);
        world_spawn(&w, 2, hold_long);
        world_advance(&w, 5 * SECOND);
    }
    world_spawn(&w, 1, lock_forward);
    world_spawn(&w, 2, lock_backward);
    world_run(&w, 60 * SECOND);
    assert_int_equal(deadlock_victims, 1);
    assert_int_equal(deadlock_winners, 1);
    assert_true(deadlock_ns < 200 * MS);
    finish();
}

static void a_deadlock_across_shards_has_one_victim_soon(void **state)
{
    (void)state;
    deadlock_across_shards(false);
}

static void a_deadlock_beside_a_long_wait_is_found_as_soon(void **state)
{
    (void)state;
    deadlock_across_shards(true);
}

/* ---- a silent coordinator (M4) ---- */

static bool is_coordinator_dead;
static unsigned coordinator_queries;

static struct status *answer_busy(struct fiber *f, struct rpc_context *ctx, const void *request,
                                  void **out_reply, void *handler_ctx)
{
    (void)f;
    (void)request;
    (void)handler_ctx;
    if (is_coordinator_dead) {
        return status_new(UNAVAILABLE, "the coordinator is dead");
    }
    Sherd__V1__OutcomeReply *reply = ARENA_NEW(ctx->arena, Sherd__V1__OutcomeReply);
    sherd__v1__outcome_reply__init(reply);
    reply->answer = SHERD__V1__ANSWER__ANSWER_BUSY;
    *out_reply = reply;
    coordinator_queries++;
    return NULL;
}

/* Locks a row in each of the shards 2 to 4, one after the other. */
static void lock_three(struct fiber *f, struct world_node *n)
{
    static const char *const keys[] = {"a", "n", "x"};
    txn_counter++;
    for (unsigned i = 0; i < 3; i++) {
        struct ctxn t;
        ctxn_init(&t, 2 + i, txn_counter, 0, n->id);
        world_ok(ctxn_write(f, n, &t, '=', keys[i], "1", false, NULL), __FILE__, __LINE__);
    }
}

/* Node 1 coordinates an idle transaction, and dies. Returns how long another one waits for its locks. */
static uint64_t wait_for_dead_coordinator(uint64_t alive_ns, uint64_t dead_ns)
{
    start(7, 3);
    is_coordinator_dead = false;
    coordinator_queries = 0;
    rpc_register(w.nodes[1].rpc, RPC_COORDINATOR_OUTCOME, answer_busy, NULL, true);
    world_spawn(&w, 1, split_in_three);
    world_run(&w, 60 * SECOND);
    world_spawn(&w, 1, lock_three);
    world_run(&w, 60 * SECOND);
    world_advance(&w, alive_ns);
    assert_int_equal(leader_of(2), leader_of(4)); /* Its shards share one query a second. */
    assert_in_range(coordinator_queries, 0, alive_ns / SECOND);
    is_coordinator_dead = true;
    world_advance(&w, dead_ns);
    uint64_t began = loop_clock_ns(w.nodes[2].loop);
    world_spawn(&w, 2, lock_three);
    world_run(&w, 60 * SECOND);
    uint64_t waited = loop_clock_ns(w.nodes[2].loop) - began;
    finish();
    return waited;
}

static void the_locks_of_a_dead_coordinator_end_in_all_shards_together(void **state)
{
    (void)state;
    for (uint64_t alive_ns = 0; alive_ns < 5 * SECOND; alive_ns += 1100 * MS) {
        assert_in_range(wait_for_dead_coordinator(alive_ns, 0), 3 * SECOND, 5 * SECOND);
    }
}

static void its_silence_counts_before_anybody_waits(void **state)
{
    (void)state;
    assert_in_range(wait_for_dead_coordinator(0, 5 * SECOND), 0, 100 * MS);
}

static void read_in_the_past(struct fiber *f, struct world_node *n)
{
    SCOPED_ARENA(a);
    SCOPED_BUF(bytes);
    struct key_span span = {.start = slice_str("a"), .end = slice_str("z")};
    fragment_encode(
        &bytes,
        &(struct fragment){.table_id = 7, .index_id = 1, .nspans = 1, .spans = &span, .limit = -1});
    Sherd__V1__ReadRequest q = SHERD__V1__READ_REQUEST__INIT;
    Sherd__V1__ReadReply *reply = NULL;
    q.shard_id = 2;
    q.fragment = (ProtobufCBinaryData){bytes.len, bytes.data};
    OK(put(f, n, 2, '+', "a", "1"));
    OK(call(f, n, RPC_SHARD_READ, &q, a, (void **)&reply));
    q.ts = reply->ts;
    q.follower = true;
    uint64_t follower = leader_of(2) % 3 + 1;
    /* It refuses until the timestamp is closed, which the first read asks for. */
    for (int tries = 0;
         status_consume(rpc_call(f, n->rpc, follower, RPC_SHARD_READ, &q, a, (void **)&reply));
         tries++) {
        assert_in_range(tries, 0, 20);
        OK(fiber_sleep(f, 100 * MS));
    }
    const struct callers *c = &server_replica(servers[follower], 2)->callers;
    assert_int_equal(c->open.requests + c->closed.requests, 1);
}

/* The scheduler keeps a replica where it is by this count. */
static void a_follower_counts_its_historical_reads(void **state)
{
    (void)state;
    start(1, 3);
    world_spawn(&w, 1, read_in_the_past);
    world_run(&w, 60 * SECOND);
    finish();
}

int main(void)
{
    log_set_level(LOG_WARN);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_node_writes_reads_and_restarts),
        cmocka_unit_test(deleted_commit_records_are_compacted_once),
        cmocka_unit_test(acknowledged_commits_survive_the_leader),
        cmocka_unit_test(a_leader_hands_over_before_it_is_removed),
        cmocka_unit_test(splits_under_load_lose_nothing_at_a_crash),
        cmocka_unit_test(a_snapshot_that_is_ahead_of_a_split_makes_no_empty_half),
        cmocka_unit_test(orphaned_transactions_are_decided),
        cmocka_unit_test(a_wide_orphan_commits_only_if_all_have_prepared),
        cmocka_unit_test(a_fenced_router_is_refused_and_forgotten),
        cmocka_unit_test(a_split_does_not_wait_for_the_reads_of_a_fenced_router),
        cmocka_unit_test(a_repeated_split_waits_for_no_transaction),
        cmocka_unit_test(a_deadlock_across_shards_has_one_victim_soon),
        cmocka_unit_test(a_deadlock_beside_a_long_wait_is_found_as_soon),
        cmocka_unit_test(the_locks_of_a_dead_coordinator_end_in_all_shards_together),
        cmocka_unit_test(its_silence_counts_before_anybody_waits),
        cmocka_unit_test(a_follower_counts_its_historical_reads),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
