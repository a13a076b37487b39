/*
 * Evening out the loops of a node. A fiber on loop 0 measures the CPU time of every loop once a second,
 * and starts one local move at a time:
 *
 * - A loop beyond `node.loops`, which runs only because its store was on the disk, gives up its
 *   replicas. Then its store is deleted.
 * - A busy loop gives a replica to the least busy one, once the gap between them has lasted.
 * - A loop with 1.5 times its share of the bytes gives a quiet replica to the one with the fewest, because
 *   each store has only one thread for compactions.
 *
 * Load does not swing back and forth. A move must leave at most 60 % of the gap, in either direction,
 * and the replica then rests for a minute.
 */
#include "loops_impl.h"

#include "base/cpu.h"
#include "base/log.h"
#include "metadata/by_hand.h"
#include "replication/homes.h"
#include "storage/checksum.h"

#include <inttypes.h>

enum {
    ROUND_MS = 1000,
    BUSY_US = 600000, /* of CPU time a second: a loop with less gives nothing away */
    GAP_US = 250000,
    EAGER_US = 20000, /* instead of both */
    WEIGHT_MIN_US = 5000,
    REST_MS = 60000,
    RETRY_MS = 3000, /* after a failed move out of a loop that is being emptied */
    SIZE_ROUNDS = 10,
    LARGE_MB = 4096, /* A smaller store gives nothing away. */
    EAGER_LARGE_MB = 8,
};

struct loop_balance {
    struct shard_loops *all;
    struct cpu_rate rates[LOOPS_MAX]; /* each is used by its loop */
    uint64_t uneven_since_ns;         /* 0: the loops are even */
    unsigned rounds_to_sizes;
};

struct move_choice {
    unsigned to;
    uint32_t gap_us;
    uint64_t gap_bytes;
    bool is_tried, has_moved, is_empty;
};

static struct status *measure_here(struct fiber *f, void *arg)
{
    struct loop_balance *b = arg;
    unsigned index = loop_index(fiber_loop(f));
    b->all->at[index].cpu_us = cpu_rate_us(&b->rates[index], fiber_loop(f));
    return NULL;
}

static bool has_rested(const struct replica *r, uint64_t ms)
{
    return r->moved_ns == 0 || loop_now_ns(r->server->loop) - r->moved_ns >= ms_to_ns(ms);
}

/* A large transaction would make the move fail after the copy. It also says little about later load. */
static bool may_give(const struct replica *r)
{
    for (const struct pieces *x = r->state->pieces; x != NULL; x = x->hh.next) {
        if (x->commit == 0) {
            return false;
        }
    }
    return has_rested(r, REST_MS) && r->move == NULL && !checksum_is_running(r) &&
           local_move_obstacle(r) == NULL;
}

static void try_move(struct fiber *f, struct shard_server *s, uint64_t shard_id,
                     struct move_choice *c)
{
    struct status *st = local_move(f, s, shard_id, c->to);
    c->is_tried = true;
    c->has_moved = st == NULL;
    if (st != NULL && !s->loops->is_halted) {
        LOGI("shard", "shard %" PRIu64 " stays on loop %u: %s", shard_id, s->index, st->message);
    }
    status_free(st);
}

/* ---- loops that are too many ---- */

static struct status *give_up_one(struct fiber *f, struct shard_server *s, void *arg)
{
    struct move_choice *c = arg;
    const struct replica *next =
        NULL; /* one whose move keeps failing does not hold up the others */
    for (const struct replica *r = s->replicas; r != NULL; r = r->hh.next) {
        if ((next == NULL || r->moved_ns < next->moved_ns) && has_rested(r, RETRY_MS) &&
            r->move == NULL && local_move_obstacle(r) == NULL) {
            next = r;
        }
    }
    if (next != NULL) {
        c->to = server_pick_loop(s, GROUP_NO_HOME, true);
        try_move(f, s, next->shard_id, c);
        return NULL;
    }
    c->is_empty = s->replicas == NULL && list_is_empty(&s->halves) && list_is_empty(&s->claims) &&
                  list_is_empty(&s->moves) && s->destroying + s->forcing == 0 && s->visitors == 1 &&
                  !group_store_is_needed(s->o.host, s->index);
    if (c->is_empty) { /* in the same turn: nothing can arrive from here on */
        loops_leave_server(s);
    }
    return NULL;
}

/* Returns whether a replica has moved. */
static bool empty_surplus(struct fiber *f, struct shard_loops *all)
{
    for (unsigned i = all->o.count; i < loops_up(fiber_loop(f)); i++) {
        struct move_choice c = {0};
        struct status *st = all->at[i].has_server ? server_visit(f, all, i, give_up_one, &c) : NULL;
        if (st == NULL && c.is_empty) {
            st = loops_call(f, i, all->o.retire, all->o.ctx);
        }
        if (st != NULL) {
            LOGW("shard", "emptying the store of loop %u: %s", i, st->message);
            status_free(st);
        }
        if (c.has_moved) {
            return true;
        }
    }
    return false;
}

/* ---- by load ---- */

/*
 * A replica's own CPU time leaves out its share of RPC, Raft and sockets, which is up to as much
 * again. What the loop has beyond the least busy one is taken for that share.
 */
static double weight_factor(const struct shard_server *s, uint32_t gap_us)
{
    uint64_t sum_us = 1;
    for (const struct replica *r = s->replicas; r != NULL; r = r->hh.next) {
        sum_us += shard_load_cpu_us(r);
    }
    double factor = (double)gap_us / (double)sum_us;
    return factor < 1 ? 1 : factor > 2 ? 2 : factor;
}

static struct status *give_best(struct fiber *f, struct shard_server *s, void *arg)
{
    struct move_choice *c = arg;
    double factor = weight_factor(s, c->gap_us);
    double least_left = c->gap_us;
    uint64_t best = 0;
    for (const struct replica *r = s->replicas; r != NULL; r = r->hh.next) {
        double weight = factor * shard_load_cpu_us(r);
        double left = 2 * weight > c->gap_us ? 2 * weight - c->gap_us : c->gap_us - 2 * weight;
        if (weight >= WEIGHT_MIN_US && weight <= 0.8 * c->gap_us && left < least_left &&
            may_give(r)) {
            least_left = left;
            best = r->shard_id;
        }
    }
    if (best != 0) {
        try_move(f, s, best, c);
    }
    return NULL;
}

/* The busiest loop that could give a replica to `to` and is not in `passed`; or `to`. */
static unsigned busiest(const struct shard_loops *all, unsigned to, uint64_t passed)
{
    unsigned found = to;
    uint32_t busy_us = all->o.is_eager ? EAGER_US : BUSY_US;
    uint32_t gap_us = all->o.is_eager ? EAGER_US : GAP_US;
    for (unsigned i = 0; i < all->o.count; i++) {
        uint32_t us = all->at[i].cpu_us;
        if (all->at[i].has_server && (passed >> i & 1) == 0 && us >= busy_us &&
            us >= all->at[to].cpu_us + gap_us && us > all->at[found].cpu_us) {
            found = i;
        }
    }
    return found;
}

static void even_out(struct fiber *f, struct shard_server *first, struct loop_balance *b)
{
    struct shard_loops *all = b->all;
    struct move_choice c = {0};
    for (unsigned i = 1; i < all->o.count; i++) {
        c.to = all->at[i].cpu_us < all->at[c.to].cpu_us ? i : c.to;
    }
    uint64_t now = loop_now_ns(first->loop);
    unsigned from = busiest(all, c.to, 0);
    b->uneven_since_ns = from == c.to ? 0 : b->uneven_since_ns != 0 ? b->uneven_since_ns : now;
    if (from == c.to || now - b->uneven_since_ns < ms_to_ns(all->o.balance_after_ms) ||
        all->moves > 0 || shard_balance_is_off(first->o.meta)) {
        return;
    }
    for (uint64_t passed = 0; from != c.to && !c.is_tried; from = busiest(all, c.to, passed)) {
        c.gap_us = all->at[from].cpu_us - all->at[c.to].cpu_us;
        status_free(server_visit(f, all, from, give_best, &c)); /* Only a stop makes it fail. */
        passed |= UINT64_C(1) << from;
    }
    if (c.is_tried) { /* The next decision must rest on the time after the move alone. */
        status_free(fiber_sleep(f, ms_to_ns(ROUND_MS / 2)));
        status_free(loops_call_all(f, measure_here, b));
    }
}

/* ---- by size ---- */

static struct status *add_up_bytes(struct fiber *f, struct shard_server *s, void *arg)
{
    (void)f;
    for (const struct replica *r = s->replicas; r != NULL; r = r->hh.next) {
        *(uint64_t *)arg += r->bytes;
    }
    return NULL;
}

static struct status *give_largest(struct fiber *f, struct shard_server *s, void *arg)
{
    struct move_choice *c = arg;
    const struct replica *best = NULL;
    for (const struct replica *r = s->replicas; r != NULL; r = r->hh.next) {
        if (r->bytes > (best != NULL ? best->bytes : 0) && r->bytes <= c->gap_bytes / 2 &&
            shard_load_cpu_us(r) < WEIGHT_MIN_US && may_give(r)) {
            best = r;
        }
    }
    if (best != NULL) {
        LOGI("shard",
             "loop %u has more than its share of the data, and gives shard %" PRIu64 " away",
             s->index, best->shard_id);
        try_move(f, s, best->shard_id, c);
    }
    return NULL;
}

/* Returns whether a replica has moved. */
static bool even_sizes(struct fiber *f, struct shard_server *first)
{
    struct shard_loops *all = first->loops;
    struct move_choice c = {0};
    uint64_t bytes[LOOPS_MAX] = {0}, sum = 0;
    unsigned from = 0;
    for (unsigned i = 0; i < all->o.count; i++) {
        if (all->at[i].has_server &&
            status_consume(server_visit(f, all, i, add_up_bytes, &bytes[i]))) {
            return false;
        }
        sum += bytes[i];
        from = bytes[i] > bytes[from] ? i : from;
        c.to = bytes[i] < bytes[c.to] ? i : c.to;
    }
    if (bytes[from] >> 20 >= (all->o.is_eager ? EAGER_LARGE_MB : LARGE_MB) &&
        2 * bytes[from] * all->o.count >= 3 * sum && all->moves == 0 &&
        !shard_balance_is_off(first->o.meta)) {
        c.gap_bytes = bytes[from] - bytes[c.to];
        status_free(server_visit(f, all, from, give_largest, &c)); /* Only a stop makes it fail. */
    }
    return c.has_moved;
}

void loop_balance_run(struct fiber *f, struct shard_server *first, void *arg)
{
    (void)arg;
    struct shard_loops *all = first->loops;
    struct loop_balance b = {.all = all};
    all->balancer = f;
    while (!all->is_halted && !status_consume(fiber_sleep(f, ms_to_ns(ROUND_MS)))) {
        while (server_has_loops(first) && empty_surplus(f, all)) {
        }
        if (server_has_loops(first) && all->o.balance_after_ms != 0) {
            status_free(loops_call_all(f, measure_here, &b)); /* It cannot fail. */
            even_out(f, first, &b);
            if (b.rounds_to_sizes-- == 0) {
                b.rounds_to_sizes = even_sizes(f, first) ? 1 : SIZE_ROUNDS;
            }
        }
    }
    all->balancer = NULL;
}
