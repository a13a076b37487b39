/*
 * Three voters, two further nodes, faults: no timestamp repeats or goes back, no change is done
 * twice or lost, caches end up equal. The workers run on the nodes that are not killed.
 */
#include "meta_world.h"

#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/metrics.h"
#include "server_impl.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

static struct meta_world w;

static void before_restart(struct fiber *f, struct world_node *n)
{
    bool ok;
    for (int i = 0; i < 50; i++) {
        char key[32];
        snprintf(key, sizeof(key), "setting/%d", i);
        world_put_text(f, n->client, key, "x", 0, &ok, NULL);
        assert_true(ok);
    }
}

static void after_restart(struct fiber *f, struct world_node *n)
{
    OK(meta_refresh(f, n->client));
    for (int i = 0; i < 50; i++) {
        char key[32];
        snprintf(key, sizeof(key), "setting/%d", i);
        assert_true(meta_get(n->client, slice_str(key), NULL, NULL));
    }
    uint64_t id;
    OK(meta_allocate(f, n->client, META_ID_OBJECT, 1, &id));
    assert_int_equal(id, 16386);
}

static void state_survives_power_cuts(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 5; seed++) {
        world_init(&w, seed, 1, 1);
        world_boot(&w, 1);
        world_spawn(&w, 1, before_restart);
        world_run(&w, 60 * SECOND);
        world_kill(&w, 1, 50);
        world_boot(&w, 1);
        world_spawn(&w, 1, after_restart);
        world_run(&w, 60 * SECOND);
        world_shutdown(&w);
    }
}

/* ---- timestamps ---- */

static uint64_t newest;    /* of all timestamps whose call has returned */
static uint64_t regressed; /* calls that got one not above `newest` at their begin */
static size_t taken;
static bool is_over;

static void timestamp_worker(struct fiber *f, struct world_node *n)
{
    while (!is_over) {
        uint64_t before = newest;
        uint64_t ts;
        struct status *st = meta_timestamp(f, n->client, &ts);
        if (st != NULL) {
            status_free(st);
            continue;
        }
        regressed += ts <= before;
        newest = ts > newest ? ts : newest;
        taken++;
        OK(fiber_sleep(f, loop_random_below(n->loop, 3 * MS)));
    }
}

/* ---- changes ---- */

static size_t increments[WORLD_NODES_MAX + 1];

static uint64_t counter_read(struct meta_client *c, uint64_t *out_mod)
{
    struct slice v;
    *out_mod = 0;
    if (!meta_get(c, slice_str("setting/counter"), &v, out_mod)) {
        return 0;
    }
    char text[32] = {0};
    memcpy(text, v.data, v.len);
    return strtoull(text, NULL, 10);
}

static void counter_worker(struct fiber *f, struct world_node *n)
{
    OK(meta_wait_ready(f, n->client));
    while (!is_over) {
        uint64_t mod, rev;
        bool ok;
        char text[32];
        snprintf(text, sizeof(text), "%llu", (unsigned long long)counter_read(n->client, &mod) + 1);
        world_put_text(f, n->client, "setting/counter", text, mod, &ok, &rev);
        if (ok) {
            increments[n->id]++;
            OK(meta_wait_revision(f, n->client, rev));
        }
        OK(fiber_sleep(f, loop_random_below(n->loop, 20 * MS)));
    }
}

static void final_check(struct fiber *f, struct world_node *n)
{
    uint64_t mod;
    OK(meta_refresh(f, n->client));
    size_t done = 0;
    for (size_t i = 0; i <= WORLD_NODES_MAX; i++) {
        done += increments[i];
    }
    assert_int_equal(counter_read(n->client, &mod), done);
}

static bool same_entry(void *ctx, struct omap_entry *e)
{
    const struct omap_entry *other = omap_get(ctx, omap_entry_key(e));
    assert_non_null(other);
    assert_int_equal(other->mod_revision, e->mod_revision);
    assert_true(slice_eq(omap_entry_value(other), omap_entry_value(e)));
    return true;
}

static void same_state(struct meta_fsm *a, struct meta_fsm *b)
{
    assert_int_equal(a->revision, b->revision);
    assert_int_equal(a->tso_limit, b->tso_limit);
    assert_int_equal(a->map.count, b->map.count);
    omap_scan(&a->map, slice_make(NULL, 0), same_entry, &b->map);
}

/* The voters have the same state, in memory and in the store. */
static void states_check(void)
{
    for (uint64_t i = 1; i <= 3; i++) {
        struct meta_fsm stored;
        meta_fsm_init(&stored, w.nodes[i].state);
        OK(meta_fsm_load(&stored));
        same_state(&w.nodes[i].server->fsm, &stored);
        same_state(&w.nodes[i].server->fsm, &w.nodes[1].server->fsm);
        meta_fsm_deinit(&stored);
    }
}

static void one_fault(uint64_t *down)
{
    struct sim *s = w.sim;
    switch (sim_random_below(s, 6)) {
    case 0:
    case 1: /* the leader, if there is one */
        if (*down == 0) {
            *down = world_leader(&w);
            if (*down != 0) {
                world_kill(&w, *down, (int)sim_random_below(s, 3) * 50);
            }
        }
        break;
    case 2:
        if (*down != 0) {
            world_boot(&w, *down);
            *down = 0;
        }
        break;
    case 3: {
        uint64_t a = 1 + sim_random_below(s, 5), b = 1 + sim_random_below(s, 5);
        sim_net_block(w.net, a, b, true);
        break;
    }
    case 4:
        sim_net_unblock_all(w.net);
        break;
    default:
        sim_net_loss(w.net, (unsigned)sim_random_below(s, 50));
        sim_net_duplicate(w.net, (unsigned)sim_random_below(s, 50));
        sim_net_delay(w.net, sim_random_below(s, 5000));
        break;
    }
}

static void run_faults(uint64_t seed, int steps)
{
    uint64_t down = 0;
    is_over = false;
    newest = regressed = 0;
    taken = 0;
    memset(increments, 0, sizeof(increments));
    world_init(&w, seed, 5, 3);
    w.small_logs = seed % 2 == 0;
    for (uint64_t i = 1; i <= 5; i++) {
        world_boot(&w, i);
    }
    for (uint64_t i = 4; i <= 5; i++) {
        for (int k = 0; k < 3; k++) {
            world_spawn(&w, i, timestamp_worker);
        }
        world_spawn(&w, i, counter_worker);
    }
    for (int i = 0; i < steps; i++) {
        one_fault(&down);
        world_advance(&w, (50 + sim_random_below(w.sim, 1500)) * MS);
    }
    sim_net_heal(w.net);
    if (down != 0) {
        world_boot(&w, down);
    }
    size_t before = taken;
    world_advance(&w, 10 * SECOND);
    assert_true(taken > before); /* progress when the faults are over */
    is_over = true;
    world_run(&w, 60 * SECOND);
}

static void timestamps_and_changes_survive_faults(void **state)
{
    (void)state;
    uint64_t first = getenv("SEED") != NULL ? strtoull(getenv("SEED"), NULL, 10) : 1;
    uint64_t count = getenv("SEEDS") != NULL ? strtoull(getenv("SEEDS"), NULL, 10) : 6;
    for (uint64_t seed = first; seed < first + count; seed++) {
        run_faults(seed, 40);
        if (regressed != 0) {
            fail_msg("seed %llu: %llu timestamps were not above one returned before",
                     (unsigned long long)seed, (unsigned long long)regressed);
        }
        for (uint64_t i = 1; i <= 5; i++) {
            world_spawn(&w, i, final_check);
        }
        world_run(&w, 60 * SECOND);
        world_advance(&w, 40 * SECOND); /* no window is moved any more */
        states_check();
        size_t done = increments[4] + increments[5];
        printf("seed %llu: %zu timestamps, %zu changes\n", (unsigned long long)seed, taken, done);
        assert_true(taken > 500 && done > 50);
        world_shutdown(&w);
    }
    struct metric *reloads = metric_counter("sherd_meta_reloads_total", NULL, "");
    printf("%lld snapshots were installed\n", (long long)metric_value(reloads));
    assert_true(count < 4 || metric_value(reloads) > 0);
}

/* ---- how soon ---- */

static uint64_t first_ns;

static void first_timestamp(struct fiber *f, struct world_node *n)
{
    uint64_t ts;
    OK(meta_timestamp(f, n->client, &ts));
    first_ns = sim_now_ns(n->world->sim);
}

static void the_first_timestamp_comes_soon_after_the_start(void **state)
{
    (void)state;
    world_init(&w, 3, 3, 3);
    uint64_t begin = sim_now_ns(w.sim);
    for (uint64_t i = 1; i <= 3; i++) {
        world_boot(&w, i);
    }
    world_spawn(&w, 2, first_timestamp);
    world_run(&w, 10 * SECOND);
    printf("first timestamp %llu ms after the start\n",
           (unsigned long long)((first_ns - begin) / MS));
    assert_true(first_ns - begin < 500 * MS);
    uint64_t leader = world_leader(&w);
    assert_true(leader != 0);
    uint64_t other = leader == 1 ? 2 : 1;
    world_advance(&w, 2 * SECOND);
    world_kill(&w, leader, 100);
    begin = sim_now_ns(w.sim);
    world_spawn(&w, other, first_timestamp);
    world_run(&w, 20 * SECOND);
    printf("next timestamp %llu ms after the leader's end\n",
           (unsigned long long)((first_ns - begin) / MS));
    assert_true(first_ns - begin < 3 * SECOND);
    world_shutdown(&w);
}

/* Crashed nodes leave their memory behind: it is the process's. */
__attribute__((visibility("default"))) const char *__asan_default_options(void);
const char *__asan_default_options(void)
{
    return "detect_leaks=0";
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(state_survives_power_cuts),
        cmocka_unit_test(the_first_timestamp_comes_soon_after_the_start),
        cmocka_unit_test(timestamps_and_changes_survive_faults),
    };
    log_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
