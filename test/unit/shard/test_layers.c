/* Bases and their layers on whole simulated nodes, under collection, splits, merges and crashes. */
#include "server_world.h"

#include "api/pb.h"
#include "api/timestamps.h"
#include "base/log.h"
#include "base/rng.h"
#include "base/store/warm.h"
#include "branch/base_records.h"
#include "branch/fetch.h"
#include "sql/codec.h"

#include "sherd/v1/repair.pb-c.h"

#include "cmocka_all.h"

#include <stdio.h>

/* Each database has a table by range, one by hash, and one that is co-located with that. */
enum { PARENT = 1000, MIDDLE = 2000, BRANCH = 3000 };
enum { TABLES = 3, BUCKETS = 3, KEYS = 12, ALL_KEYS = TABLES * KEYS };

static struct arena *arena;
static struct rng rng;
static const char *expected[TABLES][KEYS]; /* in the branch; NULL: no row */
static uint64_t parent_ts, middle_ts;
static uint32_t branch_count = 3;

static int setup(void **state)
{
    (void)state;
    arena = arena_create(SIZE_MAX / 2);
    memset(expected, 0, sizeof(expected));
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    arena_destroy(arena);
    return 0;
}

static void run(uint64_t node, void (*fn)(struct fiber *f, struct world_node *n))
{
    world_spawn(&w, node, fn);
    world_run(&w, 600 * SECOND);
}

/* ---- keys and requests ---- */

static struct index_place place_of(uint32_t database, uint32_t table)
{
    return (struct index_place){database + table, 1, table != 0 ? BUCKETS : 0,
                                table == 2 ? database + 1 : 0, table == 2 ? 1 : 0};
}

static struct slice key_of(uint32_t database, uint32_t table, uint32_t k)
{
    struct index_place place = place_of(database, table);
    struct index_span span;
    uint8_t tail[] = {5, KEY_COLOCATED, KEY_COLOCATED, (uint8_t)k, 0, 0, 0, 0, 0, 0, 0};
    index_place_span(&place, k % index_place_span_count(&place), &span);
    return arena_concat(arena, index_span_start(&span), slice_make(tail, sizeof(tail)));
}

static struct slice table_start(uint32_t id)
{
    uint8_t *key = arena_alloc(arena, 4);
    set_u32(key, id);
    return slice_make(key, 4);
}

static Sherd__V1__KeyRange *key_range(struct slice from, struct slice to)
{
    Sherd__V1__KeyRange *range = ARENA_NEW(arena, Sherd__V1__KeyRange);
    sherd__v1__key_range__init(range);
    range->start = pb_bytes_in(arena, from);
    range->end = pb_bytes_in(arena, to);
    return range;
}

static Sherd__V1__IndexPlace *message_of(struct index_place place)
{
    Sherd__V1__IndexPlace *m = ARENA_NEW(arena, Sherd__V1__IndexPlace);
    sherd__v1__index_place__init(m);
    m->table_id = place.table_id;
    m->index_id = place.index_id;
    m->buckets = place.buckets;
    m->home_table_id = place.home_table_id;
    m->home_index_id = place.home_index_id;
    return m;
}

static Sherd__V1__Base *new_base(struct index_place place)
{
    Sherd__V1__Base *base = ARENA_NEW(arena, Sherd__V1__Base);
    sherd__v1__base__init(base);
    base->index = message_of(place);
    base->layers = ARENA_ARRAY(arena, Sherd__V1__Layer *, 2);
    return base;
}

static void add_layer(Sherd__V1__Base *base, struct index_place place, uint64_t ts)
{
    Sherd__V1__Layer *layer = base->layers[base->n_layers++] = ARENA_NEW(arena, Sherd__V1__Layer);
    sherd__v1__layer__init(layer);
    layer->index = message_of(place);
    layer->ts = ts;
}

static struct status *ask(struct fiber *f, struct world_node *n, enum rpc_method m, const void *q)
{
    void *reply;
    return call(f, n, m, q, arena, &reply);
}

static uint64_t shard_of(struct world_node *n, struct slice key)
{
    return shard_map_find(n->client, key)->shard_id;
}

/* Of the shard that has the first of the bases. */
static Sherd__V1__SetBasesRequest request_for(struct world_node *n, Sherd__V1__Base **bases,
                                              size_t count)
{
    Sherd__V1__SetBasesRequest q = SHERD__V1__SET_BASES_REQUEST__INIT;
    const struct shard_info *s = shard_map_find(n->client, table_start(bases[0]->index->table_id));
    q.shard_id = s->shard_id;
    q.range = key_range(s->start, s->end);
    q.bases = bases;
    q.n_bases = count;
    return q;
}

static void set_bases(struct fiber *f, struct world_node *n, uint32_t database)
{
    Sherd__V1__Base *bases[TABLES];
    for (uint32_t t = 0; t < TABLES; t++) {
        bases[t] = new_base(place_of(database, t));
        if (database == BRANCH) {
            add_layer(bases[t], place_of(MIDDLE, t), middle_ts);
        }
        add_layer(bases[t], place_of(PARENT, t), parent_ts);
    }
    Sherd__V1__SetBasesRequest q = request_for(n, bases, TABLES);
    OK(ask(f, n, RPC_SHARD_SET_BASES, &q));
}

static void write_row(struct fiber *f, struct world_node *n, struct slice key, const char *row)
{
    struct ctxn t;
    ctxn_init(&t, shard_of(n, key), ++txn_counter, 0, n->id);
    OK(ctxn_write_bytes(f, n, &t, row != NULL ? '=' : '-', key, slice_str(row != NULL ? row : ""),
                        true, NULL));
}

/* Some rows are long, and some are deleted again. */
static void write_at_random(struct fiber *f, struct world_node *n, uint32_t database, int count,
                            bool is_in_branch)
{
    for (int i = 0; i < count; i++) {
        uint32_t t = (uint32_t)rng_below(&rng, TABLES), k = (uint32_t)rng_below(&rng, KEYS);
        const char *row = arena_printf(arena, "%0*d", rng_below(&rng, 6) == 0 ? 500 : 5,
                                       (int)rng_below(&rng, 99999));
        write_row(f, n, key_of(database, t, k), row);
        if (rng_below(&rng, 4) == 0) {
            write_row(f, n, key_of(database, t, k), row = NULL);
        }
        expected[t][k] = is_in_branch ? row : expected[t][k];
    }
}

static void make_branch(struct fiber *f, struct world_node *n)
{
    write_at_random(f, n, PARENT, 40, true);
    OK(meta_timestamp(f, n->client, &parent_ts));
    set_bases(f, n, MIDDLE);
    write_at_random(f, n, MIDDLE, 15, true);
    OK(meta_timestamp(f, n->client, &middle_ts));
    set_bases(f, n, BRANCH);
}

static Sherd__V1__Pin *pin_of(uint32_t database, uint64_t *ts)
{
    Sherd__V1__Pin *pin = ARENA_NEW(arena, Sherd__V1__Pin);
    sherd__v1__pin__init(pin);
    pin->range = key_range(table_start(database), table_start(database + TABLES));
    pin->n_ts = 1;
    pin->ts = ts;
    return pin;
}

static void change_and_collect(struct fiber *f, struct world_node *n)
{
    Sherd__V1__Pin *pins[] = {pin_of(MIDDLE, &middle_ts), pin_of(PARENT, &parent_ts)};
    write_at_random(f, n, PARENT, 20, false);
    write_at_random(f, n, MIDDLE, 20, false);
    for (struct slice at = {0};;) {
        const struct shard_info *s = shard_map_find(n->client, at);
        Sherd__V1__GcRequest q = SHERD__V1__GC_REQUEST__INIT;
        q.shard_id = s->shard_id;
        q.range = key_range(s->start, s->end);
        q.n_pins = 2;
        q.pins = pins;
        OK(meta_timestamp(f, n->client, &q.watermark));
        OK(ask(f, n, RPC_SHARD_GC, &q));
        at = pb_slice(q.range->end);
        if (at.len == 0) {
            break;
        }
    }
    OK(fiber_sleep(f, SECOND)); /* The passes run in the background. */
}

static void merge_step(struct fiber *f, struct world_node *n, uint64_t node,
                       Sherd__V1__MergeStep step, uint64_t shard, uint64_t other, uint64_t epoch)
{
    Sherd__V1__MergeRequest q = SHERD__V1__MERGE_REQUEST__INIT;
    void *reply;
    q.step = step;
    q.shard_id = shard;
    q.other = other;
    q.epoch = epoch;
    OK(node != 0 ? rpc_call(f, n->rpc, node, RPC_SHARD_MERGE, &q, arena, &reply)
                 : ask(f, n, RPC_SHARD_MERGE, &q));
}

/* What the scheduler would do. */
static void merge(struct fiber *f, struct world_node *n, uint64_t left, uint64_t right)
{
    const struct shard_info *l = shard_map_by_id(n->client, left),
                            *r = shard_map_by_id(n->client, right);
    struct slice left_key = arena_concat(arena, slice_str("shard/"), l->start), value;
    struct slice right_key = arena_concat(arena, slice_str("shard/"), r->start);
    uint64_t epoch = (l->epoch > r->epoch ? l->epoch : r->epoch) + 2, revision;
    Sherd__V1__ShardDesc *d;
    assert_true(meta_get(n->client, left_key, &value, NULL));
    OK(pb_unpack(&sherd__v1__shard_desc__descriptor, arena, value, (void **)&d));
    d->range->end = pb_bytes_in(arena, r->end);
    d->epoch = epoch + 1;
    merge_step(f, n, 0, SHERD__V1__MERGE_STEP__MERGE_STEP_END, right, left, epoch);
    for (uint64_t node = 1; node <= w.node_count; node++) {
        merge_step(f, n, node, SHERD__V1__MERGE_STEP__MERGE_STEP_SEAL, right, 0, epoch);
        merge_step(f, n, node, SHERD__V1__MERGE_STEP__MERGE_STEP_SEAL, left, 0, epoch);
    }
    merge_step(f, n, 0, SHERD__V1__MERGE_STEP__MERGE_STEP_ABSORB, left, right, epoch);
    Sherd__V1__MetaTxnRequest t = SHERD__V1__META_TXN_REQUEST__INIT;
    Sherd__V1__MetaPut grown = SHERD__V1__META_PUT__INIT, *puts[] = {&grown};
    ProtobufCBinaryData gone = pb_bytes(right_key);
    bool is_done = false;
    grown.key = pb_bytes(left_key);
    grown.value = pb_bytes(pb_pack_in(d, arena));
    t.n_puts = t.n_deletes = 1;
    t.puts = puts;
    t.deletes = &gone;
    OK(meta_txn(f, n->client, &t, &is_done, &revision));
    assert_true(is_done);
}

/* ---- fetches ---- */

static int compare_rows(const void *x, const void *y)
{
    return slice_cmp(((const struct base_row *)x)->key, ((const struct base_row *)y)->key);
}

/* All keys of the branch, ascending. An absent row is empty. */
static struct base_row *all_rows(void)
{
    struct base_row *rows = ARENA_ARRAY(arena, struct base_row, ALL_KEYS);
    for (uint32_t i = 0; i < ALL_KEYS; i++) {
        const char *row = expected[i / KEYS][i % KEYS];
        rows[i] = (struct base_row){key_of(BRANCH, i / KEYS, i % KEYS),
                                    slice_str(row != NULL ? row : "")};
    }
    qsort(rows, ALL_KEYS, sizeof(*rows), compare_rows);
    return rows;
}

static struct base_budget random_budget(void)
{
    return (struct base_budget){
        1 + (uint32_t)rng_below(&rng, rng_below(&rng, 2) == 0 ? 3 : 50),
        1 + (uint32_t)rng_below(&rng, rng_below(&rng, 4) == 0 ? 100 : 99999)};
}

/* `is_wanted` tells which of all rows the fetch must have given, if they exist. */
static void expect_rows(const struct base_rows *got, const struct base_row *all,
                        const bool *is_wanted)
{
    size_t at = 0;
    for (size_t i = 0; i < ALL_KEYS; i++) {
        if (is_wanted[i] && all[i].row.len != 0) {
            assert_true(at < got->n);
            assert_true(slice_eq(got->v[at].key, all[i].key));
            assert_true(slice_eq(got->v[at++].row, all[i].row));
        }
    }
    assert_int_equal(at, got->n);
}

static void check_keys(struct fiber *f, struct part *p, const struct base_row *all)
{
    struct slice keys[ALL_KEYS];
    size_t numbers[ALL_KEYS] = {0}, count = 0;
    for (size_t i = 0; i < ALL_KEYS; i++) {
        if (state_holds(p->state, all[i].key) && rng_below(&rng, 3) != 0) {
            numbers[count] = i;
            keys[count++] = all[i].key;
        }
    }
    for (size_t at = 0; at < count;) {
        struct base_rows got;
        bool is_wanted[ALL_KEYS] = {0};
        OK(base_fetch_keys(f, p, keys + at, count - at, random_budget(), arena, &got));
        assert_in_range(got.key_count, 1, count - at);
        for (size_t end = at + got.key_count; at < end; at++) {
            is_wanted[numbers[at]] = true;
        }
        expect_rows(&got, all, is_wanted);
    }
}

static bool is_in(struct slice key, struct slice from, struct slice to)
{
    return slice_cmp(key, from) >= 0 && (to.len == 0 || slice_cmp(key, to) < 0);
}

/* Two spans with a gap, whose inner bounds are the beginnings of keys. */
static void check_spans(struct fiber *f, struct part *p, const struct base_row *all,
                        bool is_reverse)
{
    struct slice own_start = arena_copy(arena, buf_slice(&p->state->start));
    struct slice own_end = arena_copy(arena, buf_slice(&p->state->end)), gap[2];
    own_start = slice_cmp(own_start, table_start(BRANCH)) > 0 ? own_start : table_start(BRANCH);
    for (int i = 0; i < 2; i++) {
        gap[i] = all[rng_below(&rng, ALL_KEYS)].key;
        gap[i].len -= rng_below(&rng, gap[i].len - 4);
        gap[i] = is_in(gap[i], own_start, own_end) ? gap[i] : own_start;
    }
    int low = slice_cmp(gap[0], gap[1]) > 0;
    struct key_span spans[] = {{.start = own_start, .end = gap[low]},
                               {.start = gap[!low], .end = own_end}};
    for (struct key_span *first = spans, *last = spans + 1; first <= last;) {
        struct base_rows got;
        bool is_wanted[ALL_KEYS];
        OK(base_fetch_spans(f, p, first, (size_t)(last - first) + 1, is_reverse, random_budget(),
                            arena, &got));
        for (size_t i = 0; i < ALL_KEYS; i++) {
            is_wanted[i] =
                is_in(all[i].key, got.start, got.end) && !is_in(all[i].key, gap[low], gap[!low]);
        }
        expect_rows(&got, all, is_wanted);
        if (slice_eq(got.start, first->start) && slice_eq(got.end, last->end)) {
            break;
        }
        assert_true(is_reverse ? slice_eq(got.end, last->end) : slice_eq(got.start, first->start));
        assert_true(got.end.len == 0 || slice_cmp(got.start, got.end) < 0);
        if (is_reverse) {
            last -= slice_cmp(got.start, last->start) <= 0;
            last->end =
                last->end.len == 0 || slice_cmp(got.start, last->end) < 0 ? got.start : last->end;
        } else {
            first += first->end.len != 0 && slice_cmp(got.end, first->end) >= 0;
            first->start = slice_cmp(got.end, first->start) > 0 ? got.end : first->start;
        }
    }
}

static uint64_t checked_shard;

static struct part *led_part(struct world_node *n)
{
    return server_replica(servers[n->id], checked_shard)->part;
}

static void check_shard(struct fiber *f, struct world_node *n)
{
    const struct base_row *all = all_rows();
    for (int i = 0; i < 10; i++) {
        check_keys(f, led_part(n), all);
        check_spans(f, led_part(n), all, i % 2 == 0);
    }
}

static uint64_t await_leader(uint64_t shard)
{
    for (int i = 0; i < 1000 && leader_of(shard) == 0; i++) {
        world_advance(&w, 50 * MS);
    }
    assert_int_not_equal(leader_of(shard), 0);
    checked_shard = shard;
    return leader_of(shard);
}

static void check(uint64_t shard)
{
    run(await_leader(shard), check_shard);
}

static void split_all(struct fiber *f, struct world_node *n)
{
    split_shard(f, n, 2, 10, key_of(PARENT, 0, 5));
    split_shard(f, n, 10, 11, key_of(PARENT, 2, 4));
    split_shard(f, n, 11, 12, key_of(MIDDLE, 1, 7));
    split_shard(f, n, 12, 13, key_of(BRANCH, 1, 4));
}

static void merge_two(struct fiber *f, struct world_node *n)
{
    merge(f, n, 12, 13);
    merge(f, n, 10, 11);
}

static void a_base_reads_the_same_whatever_happens_to_its_layers(void **state)
{
    for (uint64_t seed = 1; seed <= 3; seed++) {
        teardown(state);
        setup(state);
        rng_seed(&rng, seed);
        start(seed, 3);
        store_warm_at_random(w.nodes[seed].state);
        run(1, make_branch);
        check(2);
        run(1, change_and_collect);
        check(2);
        run(1, split_all);
        check(12);
        check(13);
        uint64_t dead = await_leader(10);
        world_kill(&w, dead, 0);
        check(13);
        restart(dead);
        run(1, change_and_collect);
        run(1, merge_two);
        check(12);
        for (uint64_t node = 1; node <= 3; node++) {
            world_kill(&w, node, 50);
            restart(node);
        }
        check(12);
        finish();
    }
}

/* ---- O4 ---- */

static void wipe(struct fiber *f, struct world_node *n, struct slice from, struct slice to)
{
    Sherd__V1__WipeRequest q = SHERD__V1__WIPE_REQUEST__INIT;
    Sherd__V1__KeyRange *range = key_range(from, to);
    q.shard_id = shard_of(n, from);
    q.n_ranges = 1;
    q.ranges = &range;
    OK(ask(f, n, RPC_SHARD_WIPE, &q));
}

static void fetch_beside_a_wipe(struct fiber *f, struct world_node *n)
{
    struct slice key = key_of(BRANCH, 2, 1);
    struct base_rows got;
    struct status *st = base_fetch_keys(f, led_part(n), &key, 1, random_budget(), arena, &got);
    assert_true(status_is(st, STATUS_MOVED));
    status_free(st);
    assert_false(bases_have_key(led_part(n)->state, key));
    assert_true(bases_have_key(led_part(n)->state, key_of(BRANCH, 1, 1)));
}

/* One bucket of the co-located table, while the layers' replica makes readers wait. */
static void wipe_beside_a_fetch(struct fiber *f, struct world_node *n)
{
    struct index_place place = place_of(BRANCH, 2);
    struct index_span span;
    index_place_span(&place, 2, &span);
    wipe(f, n, index_span_start(&span), index_span_end(&span));
    struct closed *closed = &server_replica(servers[n->id], 2)->closed;
    closed->is_asking = false;
    cond_broadcast(&closed->answered);
}

static void rows_are_not_used_once_their_record_is_gone(void **state)
{
    (void)state;
    start(1, 1);
    run(1, make_branch);
    server_replica(servers[await_leader(2)], 2)->closed = (struct closed){.is_asking = true};
    cond_init(&server_replica(servers[1], 2)->closed.answered);
    world_spawn(&w, 1, fetch_beside_a_wipe);
    run(1, wipe_beside_a_fetch);
    finish();
}

/* ---- O5 ---- */

static Sherd__V1__LayerReadReply *read_layer(struct fiber *f, struct world_node *n,
                                             const Sherd__V1__LayerReadRequest *q)
{
    Sherd__V1__LayerReadReply *reply = NULL;
    OK(call(f, n, RPC_SHARD_LAYER_READ, q, arena, (void **)&reply));
    return reply;
}

static void measure(struct fiber *f, struct world_node *n)
{
    Sherd__V1__LayerReadRequest q = SHERD__V1__LAYER_READ_REQUEST__INIT;
    Sherd__V1__KeyRange *spans[] = {key_range(slice_str("c"), slice_str("d")),
                                    key_range(slice_str("a"), slice_str("b")),
                                    key_range(slice_str("b"), slice_str("c"))};
    write_row(f, n, slice_str("a"), "small");
    write_row(f, n, slice_str("c1"), "small");
    write_row(f, n, slice_str("c2"), "small");
    OK(meta_timestamp(f, n->client, &q.ts));
    write_row(f, n, slice_str("b"), "later");
    write_row(f, n, slice_str("c1"), "later");
    write_row(f, n, slice_str("c1"), "again");
    q.shard_id = 2;
    q.spans = spans;
    q.n_spans = 3;
    q.span_bytes = 12;
    Sherd__V1__LayerReadReply *reply = read_layer(f, n, &q);
    assert_int_equal(reply->done, 3);
    assert_true(slice_eq(pb_slice(reply->versions), slice_make("\1a\0\5small", 9)));
    assert_true(reply->sizes[0] > q.span_bytes && reply->sizes[1] == 9 && reply->sizes[2] == 0);
    q.max_bytes = 1;
    assert_int_equal(read_layer(f, n, &q)->done, 2);
    q.is_estimate = true;
    reply = read_layer(f, n, &q);
    assert_int_equal(reply->sizes[0], strlen("hc1") + 8 + 1 + strlen("small"));
    assert_int_equal(reply->sizes[1] + reply->sizes[2], 0);
}

static void spans_are_measured(void **state)
{
    (void)state;
    start(1, 1);
    run(1, measure);
    finish();
}

static bool has_late_commit;

/* The commit has its timestamp before the layer's, and arrives after a follower has read the layer. */
static void commit_late(struct fiber *f, struct world_node *n)
{
    struct ctxn t;
    Sherd__V1__PrepareRequest commit = SHERD__V1__PREPARE_REQUEST__INIT;
    Sherd__V1__LayerReadRequest q = SHERD__V1__LAYER_READ_REQUEST__INIT;
    Sherd__V1__LayerReadReply *reply = NULL;
    ProtobufCBinaryData key = pb_bytes(slice_str("a"));
    ctxn_init(&t, 2, ++txn_counter, 0, n->id);
    OK(ctxn_write(f, n, &t, '=', "a", "late", false, NULL));
    OK(meta_timestamp(f, n->client, &commit.commit));
    OK(meta_timestamp(f, n->client, &q.ts));
    q.shard_id = commit.shard_id = 2;
    q.keys = &key;
    q.n_keys = 1;
    OK(rpc_call(f, n->rpc, n->id, RPC_SHARD_LAYER_READ, &q, arena, (void **)&reply));
    assert_int_equal(reply->versions.len, 0);
    commit.txn = &t.id;
    commit.handle = &t.handle;
    commit.seq = t.seq;
    commit.attempt = 1;
    OK(ask(f, n, RPC_SHARD_COMMIT_ONE, &commit));
    OK(rpc_call(f, n->rpc, leader_of(2), RPC_SHARD_LAYER_READ, &q, arena, (void **)&reply));
    has_late_commit = reply->versions.len != 0;
}

static void nothing_commits_below_a_layer_that_was_read(void **state)
{
    (void)state;
    start(1, 3);
    await_leader(2);
    world_advance(&w, SECOND); /* The followers get to know it. */
    run(leader_of(2) % 3 + 1, commit_late);
    assert_false(has_late_commit);
    finish();
}

/* ---- O1 ---- */

enum { INDEXES = 600 };

static void make_many(struct fiber *f, struct world_node *n)
{
    Sherd__V1__Base *bases[INDEXES];
    for (uint32_t b = 0; b < branch_count; b++) {
        arena_reset(arena);
        for (uint32_t i = 0; i < INDEXES; i++) {
            bases[i] =
                new_base((struct index_place){.table_id = BRANCH + b * INDEXES + i, .index_id = 1});
            add_layer(bases[i], place_of(PARENT, 0), 1);
        }
        Sherd__V1__SetBasesRequest q = request_for(n, bases, INDEXES);
        OK(ask(f, n, RPC_SHARD_SET_BASES, &q));
    }
    split_shard(f, n, 2, 10, key_of(BRANCH + 9, 0, 0));
}

static size_t count_records(uint64_t node, uint64_t shard)
{
    const struct shard_state *st = server_replica(servers[node], shard)->state;
    size_t count = 0;
    for (uint32_t i = 0; i < branch_count * INDEXES; i++) {
        uint8_t key[8];
        set_u64(key, (uint64_t)(BRANCH + i) << 32 | 1);
        count += bases_have_key(st, slice_make(key, sizeof(key)));
    }
    return count;
}

static void wipe_all(struct fiber *f, struct world_node *n)
{
    wipe(f, n, table_start(BRANCH), key_of(BRANCH + 9, 0, 0));
    wipe(f, n, key_of(BRANCH + 9, 0, 0), slice_make(NULL, 0));
}

/* With --long there are far more than an entry can hold. */
static void a_split_divides_the_records(void **state)
{
    (void)state;
    start(1, 1);
    run(1, make_many);
    for (int round = 0; round < 2; round++) {
        await_leader(2);
        await_leader(10);
        assert_int_equal(count_records(1, 2), 10);
        assert_int_equal(count_records(1, 10), branch_count * INDEXES - 9);
        world_kill(&w, 1, 0);
        restart(1);
    }
    run(1, wipe_all);
    assert_null(server_replica(servers[1], 2)->state->bases);
    assert_null(server_replica(servers[1], 10)->state->bases);
    finish();
}

static void expect_refusal(struct fiber *f, struct world_node *n,
                           const Sherd__V1__SetBasesRequest *q, enum status_code code)
{
    struct status *st = ask(f, n, RPC_SHARD_SET_BASES, q);
    assert_true(status_is(st, code));
    status_free(st);
}

static void refuse(struct fiber *f, struct world_node *n)
{
    Sherd__V1__Base *base = new_base(place_of(BRANCH, 1));
    Sherd__V1__SetBasesRequest q = request_for(n, &base, 1);
    expect_refusal(f, n, &q, STATUS_INVALID);
    add_layer(base, place_of(PARENT, 2), 1); /* It is co-located, and the index is not. */
    expect_refusal(f, n, &q, STATUS_INVALID);
    base->layers[0]->index = message_of(place_of(PARENT, 1));
    Sherd__V1__FenceRequest fence = SHERD__V1__FENCE_REQUEST__INIT;
    fence.shard_id = 2;
    fence.table_id = q.table_id = BRANCH;
    fence.version = 2;
    OK(ask(f, n, RPC_SHARD_FENCE, &fence));
    q.schema_version = 1;
    expect_refusal(f, n, &q, STATUS_MOVED);
    q.schema_version = 2;
    q.is_check = true;
    expect_refusal(f, n, &q, STATUS_CORRUPT);
    q.is_check = false;
    OK(ask(f, n, RPC_SHARD_SET_BASES, &q));
    q.is_check = true;
    OK(ask(f, n, RPC_SHARD_SET_BASES, &q));
    base->n_layers = 0;
    expect_refusal(f, n, &q, STATUS_CORRUPT);
}

static void bases_that_are_late_or_wrong_are_refused(void **state)
{
    (void)state;
    start(1, 1);
    run(1, refuse);
    finish();
}

#define LAYER_TEST(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        LAYER_TEST(a_base_reads_the_same_whatever_happens_to_its_layers),
        LAYER_TEST(rows_are_not_used_once_their_record_is_gone),
        LAYER_TEST(spans_are_measured),
        LAYER_TEST(nothing_commits_below_a_layer_that_was_read),
        LAYER_TEST(a_split_divides_the_records),
        LAYER_TEST(bases_that_are_late_or_wrong_are_refused),
    };
    branch_count = argc > 1 && strcmp(argv[1], "--long") == 0 ? 1000 : branch_count;
    piece_bytes = 200;
    log_set_level(LOG_WARN);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
