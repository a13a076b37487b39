/* Admission: who waits, for how long, in which order, and that the limit finds the load's best. */
#include "base/check.h"
#include "session/admission/policy.h"
#include "simulated/sim.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

enum { SESSIONS = 32, LOOPS = 3, CLASS = 7 };

struct client {
    struct admission_place place;
    struct admission_request request;
    struct fiber *fiber;
    int loop;
    uint64_t cpu_ms;
    struct world *world;
    int id;
    uint64_t patience_ns; /* 0 = any */
    uint64_t begin_ms, work_ms;
    struct status *st;
    int begun, failed;
};

struct world {
    struct sim *sim;
    struct loop *loop;
    struct admission *admission, *queues[LOOPS]; /* of the first loop, and of all */
    struct client clients[SESSIONS];
    char trace[256];
    /* load */
    int running, most;
    uint64_t commits, aborts;
    bool conflicts; /* a commit ends all transactions that began before */
    bool is_half;   /* but half of them */
    bool is_over;
    int live;
};

static int set_up(void **state)
{
    static struct world w;
    w = (struct world){.sim = sim_create(7)};
    w.loop = sim_loop_create(w.sim, "a");
    w.admission = w.queues[0] = admission_create(w.loop, NULL);
    for (int i = 1; i < LOOPS; i++) {
        w.queues[i] = admission_create(sim_loop_create(w.sim, "b"), w.admission);
    }
    for (int i = 0; i < SESSIONS; i++) {
        w.clients[i] = (struct client){.world = &w, .id = i};
    }
    *state = &w;
    return 0;
}

static int tear_down(void **state)
{
    struct world *w = *state;
    assert_int_equal(w->admission->node->contention.limit.running, 0);
    for (int i = LOOPS - 1; i >= 0; i--) {
        admission_destroy(w->queues[i]);
    }
    sim_destroy(w->sim);
    return 0;
}

static bool is_idle(void *ctx)
{
    return ((struct world *)ctx)->live == 0;
}

static void run(struct world *w)
{
    assert_true(sim_run(w->sim, sim_now_ns(w->sim) + ms_to_ns(600000), is_idle, w));
}

static uint64_t now_ms(const struct world *w)
{
    return sim_now_ns(w->sim) / 1000000;
}

static void note(struct world *w, const char *what, int id)
{
    char text[32];
    snprintf(text, sizeof(text), "%s%d@%llu ", what, id, (unsigned long long)now_ms(w));
    assert_true(strlen(w->trace) + strlen(text) < sizeof(w->trace));
    strcat(w->trace, text);
}

/* These two do what a session does around a transaction of one statement. */
static struct status *begin(struct fiber *f, struct client *c)
{
    struct admission *q = c->world->queues[c->loop];
    struct status *st = admission_enter(f, q, &c->place, &c->request);
    st = st != NULL ? st : admission_add_ticket(f, q, &c->place, c->request.holds_locks);
    if (st != NULL) {
        assert_int_equal(c->place.counted, 0);
        admission_statement_end(q, &c->place, NULL, false);
    }
    assert_false(c->place.wake.is_queued); /* The session may be freed from now on. */
    *(st == NULL ? &c->begun : &c->failed) += 1;
    return st;
}

static void end(struct client *c, bool committed)
{
    struct admission *q = c->world->queues[c->loop];
    struct admission_usage used = {.began_ns = loop_now_ns(q->loop), .cpu_ns = ms_to_ns(c->cpu_ms)};
    admission_statement_end(q, &c->place, &used, false);
    admission_txn_end(q, &c->place, committed);
}

/* One transaction of work_ms. */
static void one_txn(struct fiber *f, void *arg)
{
    struct client *c = arg;
    struct world *w = c->world;
    assert_null(fiber_sleep(f, ms_to_ns(c->begin_ms)));
    if (c->patience_ns != 0) {
        fiber_set_deadline(f, loop_clock_ns(w->loop) + c->patience_ns);
    }
    c->st = begin(f, c);
    fiber_set_deadline(f, 0);
    if (c->st == NULL) {
        note(w, "+", c->id);
        /* It has its ticket, so it does not wait again. */
        assert_null(admission_add_ticket(f, w->queues[c->loop], &c->place, false));
        assert_null(fiber_sleep(f, ms_to_ns(c->work_ms)));
        end(c, true);
        note(w, "-", c->id);
    } else {
        note(w, "!", c->id);
    }
    w->live--;
}

static void start(struct world *w, int id, uint64_t begin_ms, uint64_t work_ms, bool is_hot)
{
    struct client *c = &w->clients[id];
    c->begin_ms = begin_ms;
    c->work_ms = work_ms;
    if (is_hot) {
        admission_conflict(&c->place);
    }
    w->live++;
    c->fiber = fiber_spawn(w->queues[c->loop]->loop, FIBER_STACK_SMALL, one_txn, c);
}

static void who_has_no_conflict_never_waits(void **state)
{
    struct world *w = *state;
    for (int i = 0; i < 3; i++) {
        start(w, i, 0, 10, false);
    }
    run(w);
    assert_string_equal(w->trace, "+0@0 +1@0 +2@0 -0@10 -1@10 -2@10 ");
}

static void others_queue_in_order(void **state)
{
    struct world *w = *state;
    start(w, 0, 0, 10, true);
    start(w, 1, 1, 10, true);
    start(w, 2, 2, 10, true);
    start(w, 3, 3, 10, false);
    run(w);
    assert_string_equal(w->trace, "+0@0 +3@3 -0@10 +1@10 -3@13 -1@20 +2@20 -2@30 ");
}

static void a_slow_holder_stops_to_count(void **state)
{
    struct world *w = *state;
    start(w, 0, 0, 1000, true);
    start(w, 1, 50, 10, true);
    start(w, 2, 60, 10, true);
    run(w);
    assert_string_equal(w->trace, "+0@0 +1@200 -1@210 +2@210 -2@220 -0@1000 ");
}

static void who_gives_up_leaves_the_queue(void **state)
{
    struct world *w = *state;
    w->clients[1].patience_ns = ms_to_ns(5);
    start(w, 0, 0, 20, true);
    start(w, 1, 1, 10, true);
    start(w, 2, 2, 10, true);
    run(w);
    assert_string_equal(w->trace, "+0@0 !1@6 -0@20 +2@20 -2@30 ");
    assert_true(status_is(w->clients[1].st, STATUS_TIMEOUT));
    status_free(w->clients[1].st);
    assert_false(w->clients[1].place.ticket.is_held);
}

static void a_conflict_is_forgotten(void **state)
{
    struct world *w = *state;
    start(w, 0, 0, 1, true);
    run(w);
    while (w->clients[0].place.ticket.heat > 0) {
        start(w, 0, 0, 1, false);
        w->trace[0] = 0;
        run(w);
    }
    w->trace[0] = 0;
    start(w, 0, 0, 10, false);
    start(w, 1, 1, 10, true);
    start(w, 2, 2, 10, true);
    run(w);
    assert_string_equal(w->trace, "+0@64 +1@65 -0@74 -1@75 +2@75 -2@85 ");
}

/* ---- several policies, and several loops ---- */

static void join(struct world *w, int id, uint32_t role, uint32_t most)
{
    struct admission_request *r = &w->clients[id].request;
    r->pools[r->pool_count++] = (struct pool_limit){.role = role, .most = most};
}

/* Teaches the class a cost at which four of it run at a time, and puts the clients into it. */
static void make_costly_class(struct world *w)
{
    for (int i = 0; i < SESSIONS; i++) {
        w->clients[i].request.class_key = CLASS;
        w->clients[i].cpu_ms = 100;
    }
    start(w, 0, 0, 0, false);
    run(w);
    w->trace[0] = 0;
}

/* As a shard does to the first client. From 5 ms on, the limit of its class does not grow. */
static void report_lag(struct world *w, uint32_t ms)
{
    sim_run(w->sim, ms_to_ns(2), NULL, NULL);
    *w->clients[0].place.pass.shard_lag_ms = ms;
}

static void expect_error(struct world *w, int id, enum status_code code)
{
    assert_true(status_is(w->clients[id].st, code));
    status_free(w->clients[id].st);
}

static void cancel(void *ctx)
{
    fiber_cancel(((struct client *)ctx)->fiber);
}

/* It would never return if it took the mutex. */
static void the_usual_statement_takes_no_mutex(void **state)
{
    struct world *w = *state;
    pthread_mutex_lock(&w->admission->node->lock);
    make_costly_class(w);
    pthread_mutex_unlock(&w->admission->node->lock);
    assert_int_equal(w->clients[0].begun, 1);
}

static void the_order_holds_across_pools_and_loops(void **state)
{
    struct world *w = *state;
    for (int i = 0; i < 4; i++) {
        if (i != 1) {
            join(w, i, 1, 1);
        }
        join(w, i, 2, 1);
        w->clients[i].loop = i % LOOPS;
        start(w, i, (uint64_t)i, 10, false);
    }
    run(w);
    assert_string_equal(w->trace, "+0@0 -0@10 +1@10 -1@20 +2@20 -2@30 +3@30 -3@40 ");
}

static void a_holder_of_locks_is_counted_at_once(void **state)
{
    struct world *w = *state;
    w->clients[2].request.holds_locks = true;
    for (int i = 0; i < 3; i++) {
        join(w, i, 1, 1);
        start(w, i, (uint64_t)i, 10, false);
    }
    run(w);
    assert_string_equal(w->trace, "+0@0 +2@2 -0@10 -2@12 +1@12 -1@22 ");
}

static void a_wait_for_a_pool_can_be_ended(void **state)
{
    struct world *w = *state;
    w->clients[1].patience_ns = ms_to_ns(5);
    for (int i = 0; i < 4; i++) {
        join(w, i, 1, 1);
        start(w, i, (uint64_t)i, 10, false);
    }
    sim_loop_at(w->loop, ms_to_ns(8), cancel, &w->clients[2]);
    run(w);
    assert_string_equal(w->trace, "+0@0 !1@6 !2@8 -0@10 +3@10 -3@20 ");
    expect_error(w, 1, STATUS_TIMEOUT);
    expect_error(w, 2, STATUS_CANCELLED);
}

static void overload_refuses_only_those_with_a_timeout(void **state)
{
    struct world *w = *state;
    make_costly_class(w);
    w->clients[4].patience_ns = w->clients[5].patience_ns = ms_to_ns(20);
    for (int i = 0; i < 7; i++) {
        start(w, i, (uint64_t)i, i == 0 ? 20 : 30, false);
    }
    report_lag(w, 7);
    sim_loop_at(w->loop, ms_to_ns(8), cancel, &w->clients[5]);
    run(w);
    assert_non_null(strstr(w->trace, "+0@0 +1@1 +2@2 +3@3 !5@8 !4@14 -0@20 +6@20 "));
    expect_error(w, 4, STATUS_LIMIT);
    expect_error(w, 5, STATUS_CANCELLED);
}

static void idle_transactions_do_not_keep_their_class_shut(void **state)
{
    struct world *w = *state;
    make_costly_class(w);
    for (int i = 0; i < 5; i++) {
        start(w, i, (uint64_t)i, 1000, false);
    }
    report_lag(w, 7);
    run(w);
    assert_non_null(strstr(w->trace, "+3@3 +4@404 "));
}

/* 1 to 4 wait for the ticket of 0. They would fill both the pool and the class of 5. */
static void a_waiter_holds_nothing(void **state)
{
    struct world *w = *state;
    make_costly_class(w);
    for (int i = 0; i < 6; i++) {
        join(w, i, 1, 2);
        start(w, i, (uint64_t)i, i == 5 ? 1 : 10, i < 5);
    }
    run(w);
    assert_non_null(strstr(w->trace, "+0@0 +5@5 -5@6 -0@10 +1@10 -1@20 +2@20 "));
}

/* 2 has its turn in the pool while 0 has the ticket. 3 passes it then, but 4 must not. */
static void a_second_wait_keeps_the_order_of_arrival(void **state)
{
    struct world *w = *state;
    start(w, 0, 0, 15, true);
    for (int i = 1; i < 5; i++) {
        join(w, i, 1, 1);
        start(w, i, (uint64_t)i, 10, i == 2);
    }
    run(w);
    assert_string_equal(w->trace, "+0@0 +1@1 -1@11 +3@11 -0@15 -3@21 +2@21 -2@31 +4@31 -4@41 ");
}

static void repeat(struct fiber *f, void *arg)
{
    struct client *c = arg;
    assert_null(fiber_sleep(f, ms_to_ns(c->begin_ms)));
    while (c->world->clients[0].begun == 0 && c->begun < 5) {
        assert_null(begin(f, c));
        assert_null(fiber_sleep(f, ms_to_ns(10)));
        end(c, true);
    }
    c->world->live--;
}

/* 0 needs both the ticket and the pool. Others keep each of them full, and never leave together. */
static void nobody_starves_between_two_limits(void **state)
{
    struct world *w = *state;
    join(w, 0, 1, 1);
    start(w, 0, 6, 1, true);
    for (int i = 1; i < 5; i++) {
        if (i < 3) {
            admission_conflict(&w->clients[i].place);
        } else {
            join(w, i, 1, 1);
            w->clients[i].begin_ms = 5;
        }
        w->live++;
        fiber_spawn(w->loop, FIBER_STACK_SMALL, repeat, &w->clients[i]);
    }
    run(w);
    for (int i = 1; i < 5; i++) {
        assert_in_range(w->clients[i].begun, 1, 3);
    }
}

/* Half of them have no timeout, so a wake-up that is lost would leave them parked. */
static void storm(struct fiber *f, void *arg)
{
    struct client *c = arg;
    struct world *w = c->world;
    struct loop *l = fiber_loop(f);
    for (int i = 0; i < 100; i++) {
        if (c->id % 4 < 2) {
            admission_conflict(&c->place);
        }
        uint64_t timeout_ns = 1 + loop_random_below(l, ms_to_ns(40));
        fiber_set_deadline(f, c->id < SESSIONS / 2 ? 0 : loop_clock_ns(l) + timeout_ns);
        bool has_failed = status_consume(begin(f, c));
        fiber_set_deadline(f, 0);
        if (!has_failed) {
            w->running += c->request.pool_count;
            assert_in_range(w->running, 0, 3);
            assert_null(fiber_sleep(f, loop_random_below(l, ms_to_ns(i % 50 == 0 ? 300 : 2))));
            w->running -= c->request.pool_count;
            end(c, true);
        }
    }
    w->live--;
}

static void no_wake_up_is_lost_between_loops(void **state)
{
    struct world *w = *state;
    make_costly_class(w);
    w->clients[0].begun = 0;
    for (int i = 0; i < SESSIONS; i++) {
        w->clients[i].loop = i % LOOPS;
        if (i % 2 == 0) {
            join(w, i, 1, 3);
        }
        sim_loop_delay_posts(w->queues[i % LOOPS]->loop, true);
        w->live++;
        fiber_spawn(w->queues[i % LOOPS]->loop, FIBER_STACK_SMALL, storm, &w->clients[i]);
    }
    run(w);
    int failed = 0;
    for (int i = 0; i < SESSIONS; i++) {
        assert_true(i >= SESSIONS / 2 || w->clients[i].begun == 100);
        failed += w->clients[i].failed;
    }
    assert_true(failed > 100);
}

/* ---- the search ---- */

/* Transactions one after the other; with conflicts, only who saw no commit since it began commits.
 */
static void load(struct fiber *f, void *arg)
{
    struct client *c = arg;
    struct world *w = c->world;
    admission_conflict(&c->place);
    while (!w->is_over) {
        assert_null(begin(f, c));
        uint64_t seen = w->commits;
        w->running++;
        w->most = w->running > w->most ? w->running : w->most;
        assert_null(fiber_sleep(f, 4000000 + loop_random_below(w->loop, 2000000)));
        w->running--;
        bool is_ok = !w->conflicts || w->commits == seen ||
                     (w->is_half && loop_random_below(w->loop, 2) == 0);
        w->commits += is_ok;
        w->aborts += !is_ok;
        if (!is_ok) {
            admission_conflict(&c->place);
        } else if (!w->conflicts) {
            c->place.ticket.heat = 2; /* as if others had ended some of its transactions */
        }
        end(c, is_ok);
    }
    w->live--;
}

static void end_load(void *ctx)
{
    ((struct world *)ctx)->is_over = true;
}

static void run_load(struct world *w, bool conflicts, uint64_t ms)
{
    w->is_over = false;
    w->conflicts = conflicts;
    w->most = 0;
    w->commits = w->aborts = 0;
    for (int i = 0; i < SESSIONS; i++) {
        w->live++;
        fiber_spawn(w->loop, FIBER_STACK_SMALL, load, &w->clients[i]);
    }
    sim_at(w->sim, sim_now_ns(w->sim) + ms_to_ns(ms), end_load, w);
    run(w);
}

static void the_limit_finds_the_best(void **state)
{
    struct world *w = *state;
    /* Every commit ends all others: one at a time gives 200 a second, with little thrown away. */
    run_load(w, true, 10000);
    assert_in_range(w->commits, 1700, 2500);
    assert_in_range(w->aborts, 0, w->commits / 4);
    /* Another load: nothing of it conflicts, so it is to run side by side again: 6400 a second. */
    run_load(w, false, 10000);
    assert_in_range(w->commits, 40000, 64000);
    assert_in_range(w->most, 24, SESSIONS);
    /* And back. */
    run_load(w, true, 10000);
    assert_in_range(w->commits, 1300, 2500);
    assert_in_range(w->admission->node->contention.base, 1, 3);
}

/* More at a time would commit more, and each second client would hear of a conflict. */
static void errors_have_a_price(void **state)
{
    struct world *w = *state;
    w->is_half = true;
    run_load(w, true, 20000);
    assert_in_range(w->commits, 3600, 6000);
    assert_in_range(w->aborts, 0, w->commits / 20);
}

int main(void)
{
#define T(fn) cmocka_unit_test_setup_teardown(fn, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        T(who_has_no_conflict_never_waits),
        T(others_queue_in_order),
        T(a_slow_holder_stops_to_count),
        T(who_gives_up_leaves_the_queue),
        T(a_conflict_is_forgotten),
        T(the_usual_statement_takes_no_mutex),
        T(the_order_holds_across_pools_and_loops),
        T(a_holder_of_locks_is_counted_at_once),
        T(a_wait_for_a_pool_can_be_ended),
        T(overload_refuses_only_those_with_a_timeout),
        T(idle_transactions_do_not_keep_their_class_shut),
        T(a_waiter_holds_nothing),
        T(a_second_wait_keeps_the_order_of_arrival),
        T(nobody_starves_between_two_limits),
        T(no_wake_up_is_lost_between_loops),
        T(the_limit_finds_the_best),
        T(errors_have_a_price),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
