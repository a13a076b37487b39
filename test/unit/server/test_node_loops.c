/* When a heartbeat waits for a loop that stands still, in virtual time. */
#include "node_loops.h"

#include "base/scoped.h"
#include "simulated/sim.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define ALL_REPLICAS 0 /* values of changes_since */
#define CHANGES 1

struct world {
    struct sim *sim;
    struct node_loops loops;
    bool is_finished;
};

static struct loop *create_loop(void *ctx, unsigned index)
{
    (void)index;
    return sim_loop_create(ctx, "further");
}

static void resume(void *ctx)
{
    sim_loop_pause(ctx, false);
}

static void pause_for(struct world *w, struct loop *l, uint64_t ms)
{
    sim_loop_pause(l, true);
    sim_at(w->sim, sim_now_ns(w->sim) + ms_to_ns(ms), resume, l);
}

/* Returns how many milliseconds it took. */
static uint64_t report(struct fiber *f, struct world *w, uint64_t changes_since)
{
    SCOPED_ARENA(a);
    Sherd__V1__MetaHeartbeatRequest q = SHERD__V1__META_HEARTBEAT_REQUEST__INIT;
    q.changes_since = changes_since;
    uint64_t began_ns = sim_now_ns(w->sim);
    assert_null(node_loops_report(f, &w->loops, a, &q));
    return (sim_now_ns(w->sim) - began_ns) / ms_to_ns(1);
}

static void body(struct fiber *f, void *arg)
{
    struct world *w = arg;
    struct rpc_node *rpc = rpc_node_create(fiber_loop(f), 1, NULL);
    node_loops_init(f, &w->loops, rpc, 2,
                    &(struct loops_platform){.create = create_loop, .ctx = w->sim});
    assert_null(loops_need(f, 2));
    struct loop *other = loops_get(fiber_loop(f), 1);

    /* It may have replicas, as far as is known. */
    pause_for(w, other, 1000);
    assert_in_range(report(f, w, ALL_REPLICAS), 1000, 1100);
    assert_in_range(report(f, w, CHANGES), 0, 100);

    /* Now it is known to have none. After five seconds the node falls silent with it. */
    pause_for(w, other, 20000);
    assert_int_equal(report(f, w, CHANGES), 200);
    assert_int_equal(report(f, w, ALL_REPLICAS), 200);
    assert_null(fiber_sleep(f, ms_to_ns(5600)));
    assert_in_range(report(f, w, CHANGES), 14000, 14100);

    node_loops_deinit(f, &w->loops);
    rpc_node_destroy(rpc);
    w->is_finished = true;
}

static void test_a_heartbeat_waits_for_a_silent_loop_only_when_it_must(void **state)
{
    (void)state;
    static struct world w;
    w.sim = sim_create(1);
    fiber_spawn(sim_loop_create(w.sim, "first"), FIBER_STACK_LARGE, body, &w);
    sim_run(w.sim, ms_to_ns(60000), NULL, NULL);
    assert_true(w.is_finished);
    sim_destroy(w.sim);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_heartbeat_waits_for_a_silent_loop_only_when_it_must),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
