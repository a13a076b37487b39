/*
 * Simulated loops whose turns take time: see sim_charge_turns() in simulated/sim.h.
 *
 * A turn still runs in one instant, at its beginning. The loop is then busy for as long as the turn
 * has cost. Events that come meanwhile are queued, and the next turn takes all of them before it runs
 * the deferred tasks, as a real loop does after a poll. So batches grow with the load.
 */
#include "base/mem.h"
#include "sim_internal.h"

void sim_charge_turns(struct sim *s, const struct sim_cost *cost)
{
    s->cost = cost;
}

static bool has_work(struct sim_loop *l)
{
    return !l->is_dead && !l->is_paused &&
           (l->queued_len > 0 || !list_is_empty(&l->base.deferred) ||
            !loop_mailbox_is_empty(&l->base));
}

static void run_turn(void *ctx)
{
    struct sim_loop *l = ctx;
    const struct sim_cost *cost = l->sim->cost;
    l->is_busy = has_work(l);
    if (!l->is_busy) {
        return;
    }
    cost->begin(cost->ctx, &l->base);
    for (size_t i = 0; i < l->queued_len; i++) { /* only sim_run() adds to the queue */
        sim_loop_deliver(l, &l->queued[i]);
    }
    l->queued_len = 0;
    sim_loop_turn(l);
    sim_at(l->sim, l->sim->now_ns + cost->end(cost->ctx, &l->base), run_turn, l);
}

void sim_cost_wake(struct sim_loop *l, const struct sim_event *e)
{
    if (e != NULL && !l->is_dead) {
        if (l->queued_len == l->queued_cap) {
            l->queued_cap = l->queued_cap * 2 + 16;
            l->queued = mem_realloc(l->queued, l->queued_cap * sizeof(*l->queued));
        }
        l->queued[l->queued_len++] = *e;
    }
    if (!l->is_busy) {
        run_turn(l);
    }
}
