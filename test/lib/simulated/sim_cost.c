/*
 * Simulated loops whose turns take time: see sim_charge_turns() in simulated/sim.h.
 *
 * A turn still runs in one instant, at its beginning. The loop is then busy for as long as the turn
 * has cost. Events that come meanwhile are queued, and the next turn takes all of them before it runs
 * the deferred tasks, as a real loop does after a poll. So batches grow with the load.
 *
 * Loops that share cores get them in the order in which they have woken. A loop keeps its core until
 * it has no work, or until its time slice is over.
 */
#include "base/mem.h"
#include "sim_internal.h"

#define SLICE_NS 3000000U

void sim_charge_turns(struct sim *s, const struct sim_cost *cost)
{
    s->cost = cost;
    list_head_init(&s->run_queue);
}

void sim_loop_set_thread(struct loop *l, void *thread)
{
    CONTAINER_OF(l, struct sim_loop, base)->thread = thread;
}

static bool has_work(struct sim_loop *l)
{
    return !l->is_dead && !l->is_paused &&
           (l->queued_len > 0 || !list_is_empty(&l->base.deferred) ||
            !loop_mailbox_is_empty(&l->base));
}

static void turn_ended(void *ctx);

static void run_turn(struct sim_loop *l, bool has_slept)
{
    const struct sim_cost *cost = l->sim->cost;
    cost->begin(l->thread, has_slept);
    for (size_t i = 0; i < l->queued_len; i++) { /* only sim_run() adds to the queue */
        sim_loop_deliver(l, &l->queued[i]);
    }
    l->queued_len = 0;
    sim_loop_turn(l);
    sim_at(l->sim, l->sim->now_ns + cost->end(l->thread), turn_ended, l);
}

static void give_out_core(struct sim *s)
{
    if (!list_is_empty(&s->run_queue) && (s->cost->cores == 0 || s->busy_cores < s->cost->cores)) {
        struct sim_loop *l =
            LIST_ITEM(list_pop_front(&s->run_queue), struct sim_loop, in_run_queue);
        s->busy_cores++;
        l->slice_end_ns = s->now_ns + SLICE_NS;
        run_turn(l, true);
    }
}

static void turn_ended(void *ctx)
{
    struct sim_loop *l = ctx;
    struct sim *s = l->sim;
    l->is_busy = has_work(l);
    if (l->is_busy && (list_is_empty(&s->run_queue) || s->now_ns < l->slice_end_ns)) {
        run_turn(l, false);
        return;
    }
    if (l->is_busy) {
        list_push_back(&s->run_queue, &l->in_run_queue);
    }
    s->busy_cores--;
    give_out_core(s);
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
    if (!l->is_busy && has_work(l)) {
        l->is_busy = true;
        list_push_back(&l->sim->run_queue, &l->in_run_queue);
        give_out_core(l->sim);
    }
}

static void post_arrives(void *arg)
{
    struct task *t = arg;
    t->is_queued = false;
    loop_post(loop_running, t);
}

/* The poster's turn runs in one instant, so the task must not be seen before the turn has got that far.
 * The mailbox is empty between turns, and so holds just this task. */
void sim_cost_post(struct sim_loop *l)
{
    struct task *t = l->base.mailbox;
    l->base.mailbox = NULL;
    l->sim->cost->post(l->thread, post_arrives, t);
}
