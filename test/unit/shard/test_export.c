/* The export of a whole shard for a standby, and the notes that it goes by: M1 and M8. */
#include "cmocka_all.h"

#include "api/archive.h"
#include "base/rng.h"
#include "base/scoped.h"
#include "part_world.h"
#include "read/export.h"

enum { KEYS = 600, ROUNDS = 25, SEEDS = 12 };

static size_t loop_bytes, backup_bytes;

struct round {
    struct world *w;
    Sherd__V1__ExportRequest q;
    struct slice start, end;
    char *text; /* "a=1 b=-", where the second is a deletion */
    bool is_done, has_scanned, needs_scan;
};

static const char *value_of(struct arena *a, const struct row_version *v)
{
    static const struct row_column column = {.type = TYPE_TEXT, .typmod = -1};
    struct datum text = datum_bytes(slice_str("-"));
    if (!v->is_deleted) {
        assert_ok(row_decode(v->row, &column, 1, &(int){0}, 1, &text));
    }
    return arena_printf(a, "%.*s", (int)text.len, (const char *)text.p);
}

static void run_round(struct fiber *f, void *arg)
{
    struct round *x = arg;
    struct arena *a = x->w->arena;
    SCOPED_BUF(text);
    Sherd__V1__ExportRange all = SHERD__V1__EXPORT_RANGE__INIT;
    all.start = pb_bytes(x->start);
    all.end = pb_bytes(x->end);
    for (x->q.range = &all; x->q.range != NULL && !x->needs_scan;) {
        Sherd__V1__ExportReply r = SHERD__V1__EXPORT_REPLY__INIT;
        assert_ok(part_export(f, x->w->part, &backup_bytes, a, &x->q, &r));
        struct reader in;
        reader_init(&in, pb_slice(r.versions));
        for (struct row_version v; row_version_read(&in, &v);) {
            buf_printf(&text, "%s%.*s=%s", text.len != 0 ? " " : "", (int)v.key.len, v.key.data,
                       value_of(a, &v));
        }
        x->has_scanned |= !r.is_from_notes;
        x->needs_scan = r.needs_scan;
        x->q.range = r.left;
    }
    buf_put_u8(&text, 0);
    x->text = arena_strdup(a, (char *)text.data);
    x->is_done = true;
}

static struct round round_of(struct world *w, uint64_t from, uint64_t to)
{
    struct round x = {.w = w, .q = SHERD__V1__EXPORT_REQUEST__INIT};
    x.q.is_for_standby = true;
    x.q.from = from;
    x.q.to = to;
    return x;
}

static struct round *run(struct round *x)
{
    world_run(x->w, run_round, x);
    return x;
}

static struct round changes(struct world *w, uint64_t from, uint64_t to)
{
    struct round x = round_of(w, from, to);
    return *run(&x);
}

static void sweep_at(struct world *w, uint64_t ms)
{
    if (shard_notes_sweep(&w->state->shard_notes, &loop_bytes, ms_to_ns(ms))) {
        shard_notes_count_from(&w->state->shard_notes, ++w->clock);
    }
}

static void only_the_newest_change_of_each_key_is_sent(void **state)
{
    struct world *w = *state;
    put(w, "a=1 b=1 c=1 gone=1");
    put(w, "-gone");
    sweep_at(w, 0);
    uint64_t from = w->clock;
    put(w, "a=2 d=2");
    uint64_t to = put(w, "a=3 -b");
    put(w, "a=4 c=4");
    for (int has_notes = 1; has_notes >= 0; has_notes--) {
        struct round x = changes(w, from, to);
        assert_string_equal(x.text, "a=3 b=- d=2");
        assert_int_equal(x.has_scanned, !has_notes);
        x = round_of(w, from, to);
        x.q.with_before = true;
        assert_string_equal(run(&x)->text, "a=3 a=1 b=- b=1 d=2");
        x = round_of(w, from, to);
        x.q.with_base = true;
        assert_string_equal(run(&x)->text, "a=3 b=- c=1 d=2");
        shard_notes_end(&w->state->shard_notes);
    }
    assert_int_equal(loop_bytes, 0);
}

static bool needs_scan(struct world *w, uint64_t from)
{
    struct round x = round_of(w, from, ++w->clock);
    x.q.avoids_scan = true;
    return run(&x)->needs_scan;
}

static void notes_count_neither_before_their_beginning_nor_after_they_expire(void **state)
{
    struct world *w = *state;
    uint64_t before = ++w->clock;
    put(w, "a=1");
    sweep_at(w, 0);
    uint64_t begun = w->clock;
    uint64_t old = put(w, "b=1");
    assert_true(needs_scan(w, before));
    sweep_at(w, 29000);
    assert_false(needs_scan(w, begun));
    sweep_at(w, 31000);
    assert_int_equal(loop_bytes, 0);
    put(w, "c=1");
    assert_true(needs_scan(w, begun));
    assert_false(needs_scan(w, old));
}

static void a_timestamp_counts_only_for_the_notes_that_began_before_it(void **state)
{
    struct world *w = *state;
    assert_true(shard_notes_sweep(&w->state->shard_notes, &loop_bytes, 0));
    uint64_t drawn = ++w->clock;
    assert_ok(state_reload(w->state)); /* as after a snapshot */
    put(w, "a=1");
    shard_notes_count_from(&w->state->shard_notes, drawn);
    assert_true(needs_scan(w, drawn));
}

static void full_notes_give_up_their_oldest_part(void **state)
{
    struct world *w = *state;
    sweep_at(w, 0);
    uint64_t begun = w->clock;
    uint64_t last = 0;
    loop_bytes += 64 << 20; /* of other replicas */
    for (int i = 0; i < 1000; i++) {
        last = put(w, arena_printf(w->arena, "key%d=1", i));
    }
    loop_bytes -= 64 << 20;
    assert_in_range(loop_bytes, 1, 8192);
    assert_true(needs_scan(w, begun));
    assert_false(needs_scan(w, last - 1));
}

static void closing_waits_for_a_prepared_commit_and_starts_no_recovery(void **state)
{
    struct world *w = *state;
    sweep_at(w, 0);
    uint64_t from = w->clock;
    for (int is_abort = 1; is_abort >= 0; is_abort--) {
        struct txn t = txn_new(w, ++w->clock);
        struct call c;
        write_ok(&t, "a=1");
        uint64_t commit = ++w->clock;
        call_prepare(&c, &t, 1, commit, false);
        assert_string_equal(changes(w, from, commit - 1).text, "");
        struct round x = round_of(w, from, commit);
        world_start(w, run_round, &x);
        assert_false(x.is_done);
        call_finalize(&c, &t, 1, commit, is_abort);
        assert_string_equal(x.text, is_abort ? "" : "a=1");
    }
    assert_int_equal(w->orphans, 0);
}

static void closing_lets_a_refused_commit_try_again(void **state)
{
    struct world *w = *state;
    struct txn t = txn_new(w, ++w->clock);
    struct call c;
    write_ok(&t, "a=1");
    uint64_t first = ++w->clock;
    changes(w, t.start, ++w->clock);
    call_prepare(&c, &t, 1, first, true);
    assert_int_equal(c.out.answer, A(REFUSED));
    uint64_t second = ++w->clock;
    struct round x = round_of(w, t.start, ++w->clock);
    world_start(w, run_round, &x);
    call_prepare(&c, &t, 2, second, true);
    assert_int_equal(c.out.answer, A(COMMITTED));
    assert_string_equal(x.text, "a=1");
}

/* ---- random histories ---- */

static void write_some(struct world *w, struct rng *rng)
{
    struct txn t = txn_new(w, ++w->clock);
    struct call c;
    uint64_t near = rng_below(rng, KEYS);
    w->env.piece_bytes = rng_below(rng, 8) == 0 ? 1 : 0;
    for (uint64_t n = 1 + rng_below(rng, 4); n > 0; n--) {
        int key = (int)((near + rng_below(rng, 40)) % KEYS);
        write_ok(&t,
                 rng_below(rng, 4) == 0
                     ? arena_printf(w->arena, "-index%03d-%03d", key / 100, key)
                     : arena_printf(w->arena, "index%03d-%03d=%d", key / 100, key, (int)w->clock));
    }
    uint64_t commit = ++w->clock;
    call_prepare(&c, &t, 1, commit, false);
    assert_int_equal(c.out.answer, A(PREPARED));
    call_finalize(&c, &t, 1, commit, rng_below(rng, 5) == 0);
}

/* Applies a round to the copy, and gives that as read_at() would. */
static char *follow(struct world *w, char **copy, char *text)
{
    SCOPED_BUF(all);
    char *state = NULL;
    for (char *x = strtok_r(text, " ", &state); x != NULL; x = strtok_r(NULL, " ", &state)) {
        copy[strtol(x + strlen("index000-"), NULL, 10)] = strstr(x, "=-") != NULL ? NULL : x;
    }
    for (int i = 0; i < KEYS; i++) {
        if (copy[i] != NULL) {
            buf_printf(&all, "%s%s", all.len != 0 ? " " : "", copy[i]);
        }
    }
    buf_put_u8(&all, 0);
    return arena_strdup(w->arena, (char *)all.data);
}

static bool copy_stays_equal(uint64_t seed)
{
    struct world w;
    struct rng rng;
    char *copy[KEYS] = {0};
    bool is_equal = true;
    world_init(&w);
    rng_seed(&rng, seed);
    uint64_t from = ++w.clock;
    write_some(&w, &rng);
    for (int i = 0; i < ROUNDS && is_equal; i++) {
        sweep_at(&w, (uint64_t)i * 4000);
        for (uint64_t n = rng_below(&rng, 30); n > 0; n--) {
            write_some(&w, &rng);
        }
        uint64_t to = ++w.clock;
        write_some(&w, &rng);
        if (rng_below(&rng, 4) == 0) {
            world_next_term(&w, true);
        }
        struct round x = changes(&w, from, to);
        is_equal = strcmp(follow(&w, copy, x.text), read_at(&w, to, "a", "z")) == 0 &&
                   (i == 0 || !x.has_scanned);
        from = to;
    }
    world_deinit(&w);
    return is_equal;
}

static void rounds_keep_a_copy_equal_without_scans(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        assert_true(copy_stays_equal(seed));
    }
}

static const char *back_up(struct world *w, uint64_t from, uint64_t to)
{
    struct round x = round_of(w, from, to);
    x.q.is_for_standby = false;
    x.q.watch_from = from;
    x.start = slice_str("index001");
    x.end = slice_str("index001z");
    return run(&x)->text;
}

/* Around the first backup, one commit comes late with a lower timestamp, and one early with a higher. */
static void no_commit_falls_between_two_backups(void **state)
{
    struct world *w = *state;
    struct txn t = txn_new(w, ++w->clock);
    struct call c;
    write_ok(&t, "index001a=1");
    uint64_t commit = ++w->clock, first = ++w->clock;
    uint64_t second = put(w, "index001b=1");
    assert_string_equal(back_up(w, t.start, first), "");
    call_prepare(&c, &t, 1, commit, true);
    assert_int_equal(c.out.answer, A(REFUSED));
    assert_string_equal(back_up(w, first, second), "index001b=1");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(only_the_newest_change_of_each_key_is_sent),
        WORLD_TEST(notes_count_neither_before_their_beginning_nor_after_they_expire),
        WORLD_TEST(a_timestamp_counts_only_for_the_notes_that_began_before_it),
        WORLD_TEST(full_notes_give_up_their_oldest_part),
        WORLD_TEST(closing_waits_for_a_prepared_commit_and_starts_no_recovery),
        WORLD_TEST(closing_lets_a_refused_commit_try_again),
        cmocka_unit_test(rounds_keep_a_copy_equal_without_scans),
        WORLD_TEST(no_commit_falls_between_two_backups),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
