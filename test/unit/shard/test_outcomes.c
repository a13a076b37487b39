/* The ring of the outcomes of one-shard commits: what it forgets must become unknown, and never aborted. */
#include "cmocka_all.h"

#include "base/scoped.h"
#include "part_world.h"

static void apply_at(struct world *w, uint64_t index, const struct buf *entry)
{
    struct store_batch *b = store_batch_create(w->store);
    assert_null(state_apply(w->state, index, buf_slice(entry), b, NULL, NULL));
    assert_null(store_write(w->store, b, false));
    store_batch_destroy(b);
}

static void apply_outcomes(struct world *w, uint64_t from, uint64_t count)
{
    struct buf entry = {0};
    for (uint64_t i = from; i < from + count; i++) {
        entry_begin(&entry);
        entry_put_outcome(&entry, (struct txn_id){i / SHARD_OUTCOMES + 2, i + 1}, 1, i);
        apply_at(w, i, &entry);
    }
    buf_deinit(&entry);
}

/* A node that starts applies entries again which the ring has gone round since. What is newer must
 * not count as lost. */
static void outcomes_applied_again_push_none_out(void **state)
{
    struct world *w = *state;
    uint64_t n = SHARD_OUTCOMES;
    apply_outcomes(w, n, 2 * n);
    for (int again = 0; again < 2; again++) {
        struct outcome o;
        assert_int_equal(state_outcome(w->state, (struct txn_id){4, 2 * n + 1}, &o),
                         OUTCOME_COMMITTED);
        assert_int_equal(state_outcome(w->state, (struct txn_id){4, 9 * n}, &o), OUTCOME_NONE);
        assert_int_equal(state_outcome(w->state, (struct txn_id){4, 100}, &o), OUTCOME_NONE);
        assert_int_equal(state_outcome(w->state, (struct txn_id){3, n + 1}, &o), OUTCOME_LOST);
        assert_null(state_reload(w->state));
        apply_outcomes(w, n, 2 * n);
    }
    w->index = 3 * n;
}

/* The outcome of entry i is that of the transaction with the counter i + 1. */
static enum outcome_answer outcome_of_entry(const struct world *w, uint64_t i)
{
    struct outcome o;
    return state_outcome(w->state, (struct txn_id){i / SHARD_OUTCOMES + 2, i + 1}, &o);
}

/* Commits overtake the retirement on its way, and reuse slots that it names. */
static void retired_outcomes_are_unknown_and_never_aborted(void **state)
{
    struct world *w = *state;
    uint64_t n = SHARD_OUTCOMES;
    SCOPED_BUF(entry);
    apply_outcomes(w, n, n);
    entry_begin(&entry);
    state_retire_outcomes(w->state, n + 1000, &entry);
    for (int again = 0; again < 2; again++) {
        apply_outcomes(w, 2 * n, 10);
        apply_at(w, 2 * n + 10, &entry);
        assert_null(state_reload(w->state));
        assert_int_equal(w->state->slots_used, n - 1001 + 10);
        for (uint64_t i = n; i < 2 * n + 10; i++) {
            assert_int_equal(outcome_of_entry(w, i),
                             i <= n + 1000 ? OUTCOME_LOST : OUTCOME_COMMITTED);
        }
        apply_outcomes(w, n, again ? 0 : n);
    }
    entry_begin(&entry);
    state_retire_outcomes(w->state, UINT64_MAX, &entry);
    apply_at(w, 2 * n + 11, &entry);
    w->state->newest_commit = 0;
    assert_null(state_reload(w->state));
    assert_int_equal(w->state->slots_used, 1);
    assert_int_equal(w->state->newest_commit, 2 * n + 9);
    assert_int_equal(outcome_of_entry(w, 2 * n + 8), OUTCOME_LOST);
    assert_int_equal(outcome_of_entry(w, 2 * n + 10), OUTCOME_NONE);
    w->index = 3 * n;
}

/* The ring has noted a higher counter as lost since the retirement was proposed. */
static void a_retirement_does_not_lower_what_is_lost(void **state)
{
    struct world *w = *state;
    uint64_t n = SHARD_OUTCOMES;
    SCOPED_BUF(entry);
    apply_outcomes(w, n, n);
    entry_begin(&entry);
    state_retire_outcomes(w->state, n + 10, &entry);
    apply_outcomes(w, 2 * n, 1000);
    apply_at(w, 2 * n + 1000, &entry);
    assert_null(state_reload(w->state));
    assert_int_equal(outcome_of_entry(w, n + 999), OUTCOME_LOST);
    w->index = 3 * n;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(outcomes_applied_again_push_none_out),
        WORLD_TEST(retired_outcomes_are_unknown_and_never_aborted),
        WORLD_TEST(a_retirement_does_not_lower_what_is_lost),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
