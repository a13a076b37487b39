/* Transactions in pieces at one participant: the stored forms, the rules, and random histories. */
#include "cmocka_all.h"

#include "part_world.h"

#include "base/rng.h"
#include "base/scoped.h"
#include "participant/long_row.h"
#include "participant/piece.h"
#include "server_impl.h"
#include "storage/gc.h"

#include <stdio.h>

#define assert_bytes(b, text)                                                                      \
    assert_true(slice_eq(buf_slice(b), slice_make(text, sizeof(text) - 1)))

static struct world *in_pieces(void **state)
{
    struct world *w = *state;
    w->env.piece_bytes = 1;
    return w;
}

static char *read_now(struct world *w)
{
    return read_at(w, ++w->clock, "a", "z");
}

struct rollback {
    struct txn *t;
    uint64_t to_seq;
};

static void rollback_run(struct fiber *f, void *arg)
{
    const struct rollback *r = arg;
    Sherd__V1__TxnId id = SHERD__V1__TXN_ID__INIT;
    Sherd__V1__RollbackRequest q = SHERD__V1__ROLLBACK_REQUEST__INIT;
    Sherd__V1__OutcomeReply reply = SHERD__V1__OUTCOME_REPLY__INIT;
    id.incarnation = 1;
    id.counter = r->t->counter;
    q.txn = &id;
    q.handle = &r->t->handle;
    q.to_seq = r->to_seq;
    q.all = r->to_seq == UINT64_MAX;
    assert_null(part_rollback(f, r->t->w->part, &q, &reply));
}

/* UINT64_MAX: all of it. */
static void rollback(struct txn *t, uint64_t to_seq)
{
    world_run(t->w, rollback_run, &(struct rollback){t, to_seq});
    world_settle(t->w);
}

static void undo_run(struct fiber *f, void *arg)
{
    bool is_left;
    assert_null(undo_pass(f, ((struct world *)arg)->part, &is_left));
}

static void collect_run(struct fiber *f, void *arg)
{
    assert_null(world_collect(f, arg, NULL));
}

static int count_keys(struct world *w, const char *space)
{
    int n = 0;
    struct store_iter *it = store_iter_create(w->store, NULL);
    for (store_iter_seek(it, slice_str(space));
         store_iter_valid(it) && slice_has_prefix(store_iter_key(it), slice_str(space));
         store_iter_next(it)) {
        n++;
    }
    assert_null(store_iter_close(it, NULL));
    return n;
}

static void stored_forms_stay(void **state)
{
    (void)state;
    SCOPED_BUF(stamp);
    SCOPED_BUF(b);
    stamp_encode(&(struct stamp){{2, 3, 300}, 1, 7}, &stamp);
    assert_bytes(&stamp, "\7\2\3\254\2\1\7");
    struct entry_new_rows rows = {.entry = &b, .ts = 9, .stamp = buf_slice(&stamp)};
    entry_put_new_row(&rows, slice_str("k"), slice_str("row"));
    entry_put_new_row(&rows, slice_str("kl"), slice_str("rot"));
    assert_bytes(&b, "R\0\0\0\0\0\0\0\11\7\7\2\3\254\2\1\7\0\0\0\16"
                     "\0\1k\0\3row\1\1l\2\1t");
    long_row_chunk_key(&b, slice_str("k"), buf_slice(&stamp), 5);
    assert_bytes(&b, "bk\7\2\3\254\2\1\7\0\0\0\5\7");
    buf_clear(&b);
    long_row_put_ref(&b, 256, 2, buf_slice(&stamp));
    assert_bytes(&b, "\0\0\1\0\0\0\0\2\7\2\3\254\2\1\7");
    struct pieces x = {.owner = {2, 3, 4}};
    undos_add(&x.undone, 1, 6);
    hull_add(&x.hull, slice_str("abcdefghijklmnopqrstuvwxyzABCDE"),
             slice_str("bcdefghijklmnopqrstuvwxyzABCDEFGH"));
    buf_clear(&b);
    pieces_put_record(&b, 5, &x, 9);
    assert_bytes(&b, "P\42g\0\0\0\0\0\0\0\5X\0\0\0\0\0\0\0\2\0\0\0\0\0\0\0\3\0\0\0\0\0\0\0\4"
                     "\115\1\0\0\0\0\0\0\0\11\1\1\6\1"
                     "abcdefghijklmnopqrstuvwxyzABCDE\0bcdefghijklmnopqrstuvwxyzABCDEFG");
    pieces_deinit(&x);
}

static void a_hull_loses_no_key(void **state)
{
    (void)state;
    enum { COUNT = 400 };
    uint8_t keys[COUNT][12];
    struct hull h = {0};
    struct rng rng;
    rng_seed(&rng, 1);
    for (int i = 0; i < COUNT; i++) {
        set_u64(keys[i], rng_below(&rng, 200));
        set_u32(keys[i] + 8, (uint32_t)rng_below(&rng, 1000));
        hull_add(&h, slice_make(keys[i], 12), slice_make(keys[i], 12));
        for (int k = 0; k <= i; k++) {
            assert_true(hull_meets(&h, slice_make(keys[k], 12), slice_make(keys[k], 12)));
        }
    }
    assert_int_equal(h.count, HULL_SPANS_MAX);
    hull_deinit(&h);
}

static void a_small_transaction_is_one_entry(void **state)
{
    struct world *w = *state;
    struct txn t = txn_new(w, ++w->clock);
    write_ok(&t, "+a=1 +b=2");
    write_ok(&t, "a=3");
    assert_int_equal(commit_one(&t, NULL), A(COMMITTED));
    assert_int_equal(w->index, 1);
    assert_null(w->state->pieces);
}

/* The version is the lock; a lock from before the savepoint outlives the version. */
static void writers_wait_and_readers_do_not(void **state)
{
    struct world *w = in_pieces(state);
    put(w, "a=0 b=0");
    struct txn t = txn_new(w, ++w->clock), u = txn_new(w, 0), v = txn_new(w, 0);
    write_ok(&t, "a=1");
    write_ok(&t, "a=2 b=2");
    assert_int_equal(w->part->locks.locks.count, 0);
    assert_string_equal(read_now(w), "a=0 b=0");
    struct call on_a, on_b;
    call_write(&on_a, &u, "a=8", true);
    call_write(&on_b, &v, "b=9", true);
    assert_false(on_a.is_done || on_b.is_done);
    rollback(&t, 1);
    assert_true(!on_a.is_done && on_b.is_done);
    assert_int_equal(commit_one(&t, NULL), A(COMMITTED));
    assert_true(on_a.is_done);
    assert_string_equal(read_now(w), "a=8 b=9");
}

static void wipe_run(struct fiber *f, void *arg)
{
    struct key_span range = {.start = slice_str("a"), .end = slice_str("b")};
    assert_null(gc_wipe(f, ((struct world *)arg)->part, &range, 1, 0));
}

static void an_undo_restores_no_wiped_key(void **state)
{
    struct world *w = in_pieces(state);
    for (int wipes_first = 0; wipes_first <= 1; wipes_first++) {
        put(w, "a=0 b=0");
        struct txn t = txn_new(w, ++w->clock);
        write_ok(&t, "a=1 b=1");
        rollback(&t, UINT64_MAX);
        w->hold = true;
        world_start(w, wipes_first ? wipe_run : undo_run, w);
        world_start(w, wipes_first ? undo_run : wipe_run, w);
        w->hold = false;
        world_apply(w);
        assert_int_equal(count_keys(w, "da") + count_keys(w, "ha"), 0);
        assert_string_equal(read_now(w), "b=0");
    }
}

static void a_key_under_way_is_taken(void **state)
{
    struct world *w = in_pieces(state);
    struct txn t = txn_new(w, ++w->clock), u = txn_new(w, 0);
    struct call c;
    w->hold = true;
    write_ok(&t, "+a=1");
    call_write(&c, &u, "+a=2", false);
    w->hold = false;
    world_apply(w);
    assert_false(c.is_done);
    assert_int_equal(commit_one(&t, NULL), A(COMMITTED));
    assert_true(c.is_done && c.write_reply.failed);
}

static void a_delete_under_way_locks_its_key(void **state)
{
    struct world *w = in_pieces(state);
    put(w, "a=1 b=1");
    struct txn t = txn_new(w, ++w->clock), u = txn_new(w, 0);
    struct call c;
    put(w, "b=2");
    w->hold = true;
    write_ok(&t, "-a"); /* it is answered before its entry is applied */
    call_write(&c, &u, "+a=3", false);
    w->hold = false;
    world_apply(w);
    assert_false(c.is_done);
    assert_string_equal(read_now(w), "a=1 b=2");
    struct call newer;
    call_write(&newer, &t, "-b", false);
    assert_true(newer.is_done && newer.write_reply.conflict);
    assert_int_equal(commit_one(&t, NULL), A(COMMITTED));
    assert_true(c.is_done && !c.write_reply.failed);
    assert_string_equal(read_now(w), "b=2");
}

static void a_delete_takes_the_place_of_its_lock(void **state)
{
    struct world *w = *state;
    put(w, "a=1 b=1");
    struct txn t = txn_new(w, ++w->clock), u = txn_new(w, 0);
    struct call c;
    write_ok(&t, "!a !b");
    in_pieces(state)->hold = true;
    write_ok(&t, "-a -b");
    assert_int_equal(w->part->locks.locks.count, 0);
    call_write(&c, &u, "?a", false);
    assert_false(c.is_done);
    w->hold = false;
    world_apply(w);
    assert_false(c.is_done);
    assert_string_equal(read_in(&t, "a", "z"), "");
    assert_string_equal(read_now(w), "a=1 b=1");
    rollback(&t, UINT64_MAX);
    assert_true(c.is_done && c.st == NULL && !c.write_reply.failed);
    world_run(w, undo_run, w);
    assert_string_equal(read_now(w), "a=1 b=1");
}

static void deletes_below_the_threshold_spare_replays(void **state)
{
    struct world *w = *state;
    w->env.piece_bytes = 8 * sizeof(struct work_write);
    enum { HAS_HISTORY, KEEPS_LOCKS, NEITHER };
    for (int kind = HAS_HISTORY; kind <= NEITHER; kind++) {
        struct txn t = txn_new(w, put(w, "a=1 b=1"));
        write_ok(&t, "!a !b");
        struct work *work = LIST_ITEM(w->part->works.prev, struct work, link);
        work->owner.first_run = kind == KEEPS_LOCKS ? t.counter : 0;
        write_ok(&t, "-a -b");
        assert_int_equal(part_has_large(w->part), kind == NEITHER);
        assert_int_equal(commit_one(&t, NULL), A(COMMITTED));
        lock_history_give_up(&w->part->kept.history);
    }
}

static void a_lost_piece_ends_its_transaction(void **state)
{
    struct world *w = in_pieces(state);
    struct txn t = txn_new(w, ++w->clock);
    w->hold = true;
    write_ok(&t, "+a=1");
    w->hold = false;
    world_refuse(w);
    assert_int_equal(commit_one(&t, NULL), A(NEVER));
}

static void a_deadlock_over_pieces_is_found(void **state)
{
    struct world *w = in_pieces(state);
    struct txn t = txn_new(w, ++w->clock), u = txn_new(w, ++w->clock);
    struct call first, second;
    write_ok(&t, "+a=1");
    write_ok(&u, "+b=1");
    call_write(&first, &t, "b=2", false);
    call_write(&second, &u, "a=2", false);
    assert_string_equal(second.st->sqlstate, "40P01");
    call_free(&second);
    rollback(&u, UINT64_MAX);
    assert_true(first.is_done && first.st == NULL);
}

static void a_claim_locks_the_rows_that_exist(void **state)
{
    struct world *w = in_pieces(state);
    put(w, "table001a=0 table001c=0 table001e=0");
    struct txn t = txn_new(w, ++w->clock), u = txn_new(w, 0);
    write_ok(&t, "?table001a ?table001e");
    assert_int_equal(w->part->locks.locks.count, 0);
    put(w, "+table001b=1 table001c=1");
    struct call c;
    call_write(&c, &u, "-table001e", true);
    assert_false(c.is_done);
    rollback(&t, 0);
    assert_true(c.is_done && c.st == NULL);
}

static void a_watched_read_is_still_validated(void **state)
{
    struct world *w = in_pieces(state);
    for (int is_late = 0; is_late < 2; is_late++) {
        struct txn t = txn_new(w, ++w->clock);
        read_in(&t, "a", "c");
        put(w, is_late ? "x=1" : "b=1");
        write_ok(&t, "m=1");
        put(w, is_late ? "b=1" : "x=1");
        assert_int_equal(commit_one(&t, NULL), A(NEVER));
    }
}

static void a_point_under_an_own_intent_is_still_validated(void **state)
{
    struct world *w = in_pieces(state);
    for (int is_changed = 0; is_changed < 2; is_changed++) {
        struct txn t = txn_new(w, put(w, "a=1"));
        assert_string_equal(read_in(&t, "a", ""), "a=1");
        t.start = put(w, is_changed ? "a=2" : "x=2"); /* so that the delete meets no conflict */
        write_ok(&t, "-a");
        assert_int_equal(commit_one(&t, NULL), is_changed ? A(NEVER) : A(COMMITTED));
    }
}

static void absence_is_judged_behind_many_void_keys(void **state)
{
    struct world *w = in_pieces(state);
    struct txn load = txn_new(w, ++w->clock), t = txn_new(w, ++w->clock);
    for (int i = 0; i < SHARD_SCAN_TURN + 10; i++) {
        char op[32];
        snprintf(op, sizeof(op), "+children%04d=1", i);
        write_ok(&load, op);
    }
    put(w, "e=1");
    write_ok(&t, "~c..d");
    struct call c;
    call_write(&c, &t, "~c..f", false);
    assert_true(c.write_reply.failed);
}

/* ---- random histories beside a plain list ---- */

enum { KEYS = 5, STEPS = 8, ROUNDS = 400, PAST = 4 };

struct rows {
    int values[KEYS]; /* 0: none */
    uint64_t ts;
};

static void put_row(struct buf *out, int key, int value)
{
    buf_printf(out, "%s%c=%0*d", out->len != 0 ? " " : "", 'a' + key, value % 3 == 0 ? 40 : 1,
               value);
}

static void expect_rows(const char *have, const struct rows *r)
{
    SCOPED_BUF(text);
    for (int k = 0; k < KEYS; k++) {
        if (r->values[k] != 0) {
            put_row(&text, k, r->values[k]);
        }
    }
    buf_put_u8(&text, 0);
    assert_string_equal(have, (const char *)text.data);
}

static void random_write(struct txn *t, struct rng *rng, struct rows *r)
{
    SCOPED_BUF(ops);
    for (uint64_t n = 1 + rng_below(rng, 3); n > 0; n--) {
        int k = (int)rng_below(rng, KEYS);
        r->values[k] = rng_below(rng, 3) == 0 ? 0 : 1 + (int)rng_below(rng, 9999);
        if (r->values[k] != 0) {
            put_row(&ops, k, r->values[k]);
        } else {
            buf_printf(&ops, "%s-%c", ops.len != 0 ? " " : "", 'a' + k);
        }
    }
    buf_put_u8(&ops, 0);
    write_ok(t, (const char *)ops.data);
}

static void random_tidy(struct world *w, struct rng *rng, const struct rows *past)
{
    if (rng_below(rng, 4) == 0) {
        w->state->watermark = past[PAST - 1].ts;
        world_run(w, rng_below(rng, 2) == 0 ? undo_run : collect_run, w);
    }
    const struct rows *r = &past[rng_below(rng, PAST)];
    expect_rows(read_at(w, r->ts, "a", "z"), r);
}

/* The commit's timestamp, or 0. */
static uint64_t random_end(struct txn *t, struct rng *rng)
{
    struct world *w = t->w;
    struct call c;
    uint64_t ts = w->clock += 100, how = rng_below(rng, 6);
    if (how == 0) {
        rollback(t, UINT64_MAX);
    } else if (how == 1) {
        world_next_term(w, true);
    } else if (how <= 3) {
        call_prepare(&c, t, 1, ts, false);
        assert_int_equal(c.out.answer, A(PREPARED));
        world_next_term(w, true);
        world_run(w, undo_run, w);
        call_finalize(&c, t, 1, ts, how == 2);
    } else {
        assert_int_equal(commit_one(t, &ts), A(COMMITTED));
    }
    return how <= 2 ? 0 : ts;
}

static void random_histories_agree_with_a_list(void **state)
{
    static const size_t thresholds[] = {1, 30, 500, 0};
    struct world *w = *state;
    struct rows past[PAST];
    struct rng rng;
    rng_seed(&rng, 7);
    for (int i = 0; i < PAST; i++) {
        past[i] = (struct rows){.ts = w->clock};
    }
    for (int round = 0; round < ROUNDS; round++) {
        w->env.piece_bytes = thresholds[rng_below(&rng, 4)];
        struct txn t = txn_new(w, ++w->clock);
        struct rows own[STEPS + 1] = {past[0]};
        for (uint64_t seq = 1, n = 1 + rng_below(&rng, STEPS); seq <= n; seq++) {
            own[seq] = own[seq - 1];
            random_write(&t, &rng, &own[seq]);
            uint64_t back = rng_below(&rng, 4) == 0 ? rng_below(&rng, seq) : seq;
            rollback(&t, back);
            for (uint64_t i = back + 1; i <= seq; i++) {
                own[i] = own[back];
            }
            random_tidy(w, &rng, past);
            expect_rows(read_in(&t, "a", "z"), &own[seq]);
        }
        own[t.seq].ts = random_end(&t, &rng);
        if (own[t.seq].ts != 0) {
            memmove(&past[1], &past[0], (PAST - 1) * sizeof(*past));
            past[0] = own[t.seq];
        }
        random_tidy(w, &rng, past);
        expect_rows(read_now(w), &past[0]);
    }
    put(w, "-a -b -c -d -e");
    w->state->watermark = w->clock;
    world_run(w, undo_run, w);
    world_run(w, collect_run, w);
    assert_null(w->state->pieces);
    assert_int_equal(count_keys(w, "d") + count_keys(w, "h") + count_keys(w, "b"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(stored_forms_stay),
        cmocka_unit_test(a_hull_loses_no_key),
        WORLD_TEST(a_small_transaction_is_one_entry),
        WORLD_TEST(writers_wait_and_readers_do_not),
        WORLD_TEST(an_undo_restores_no_wiped_key),
        WORLD_TEST(a_key_under_way_is_taken),
        WORLD_TEST(a_delete_under_way_locks_its_key),
        WORLD_TEST(a_delete_takes_the_place_of_its_lock),
        WORLD_TEST(deletes_below_the_threshold_spare_replays),
        WORLD_TEST(a_lost_piece_ends_its_transaction),
        WORLD_TEST(a_deadlock_over_pieces_is_found),
        WORLD_TEST(a_claim_locks_the_rows_that_exist),
        WORLD_TEST(a_watched_read_is_still_validated),
        WORLD_TEST(a_point_under_an_own_intent_is_still_validated),
        WORLD_TEST(absence_is_judged_behind_many_void_keys),
        WORLD_TEST(random_histories_agree_with_a_list),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
