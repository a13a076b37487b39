/* Calls on two nodes of several simulated loops: where each is served, and how each ends. */
#include "api/rpc.h"

#include "base/loops.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "sherd/v1/metadata.pb-c.h"
#include "sherd/v1/shard.pb-c.h"
#include "simulated/sim.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define LOOPS 4U
#define UP 3U                 /* when a test begins */
#define SLOW_SHARD 100        /* from this id on, the handler waits until it is cancelled */
#define DELAY_NS 500000       /* of the link */
#define SETTLE_NS 10000000ULL /* of virtual time: all that is on its way has arrived */

struct world;

struct node {
    struct world *world;
    uint64_t id;
    struct loop *first;
    struct rpc_link link;
    struct rpc_loops *all;
    struct rpc_node *rpc[LOOPS];
    struct loops_part part;
    bool is_connected, can_send;
    int envelopes, waiting, cancelled;
    unsigned failing_loop; /* in calls to all; 0 = none */
    bool grows;            /* loop 0 starts the last loop while it serves a call to all */
};

struct world {
    struct sim *sim;
    struct node nodes[3];
    int running;
    unsigned on_loop;
    void (*body)(struct fiber *f, struct world *w, struct rpc_node *rpc);
};

struct delivery {
    struct node *to;
    size_t len;
    uint8_t data[];
};

static void deliver(void *ctx)
{
    struct delivery *d = ctx;
    struct rpc_link *link = &d->to->link;
    assert_true(link->on_envelope(link->ctx, 3 - d->to->id, slice_make(d->data, d->len)));
    mem_free(d);
}

static bool link_send(struct rpc_link *link, uint64_t to_node, struct slice envelope)
{
    struct node *n = CONTAINER_OF(link, struct node, link);
    if (!n->can_send) {
        return false;
    }
    struct delivery *d = mem_alloc(sizeof(*d) + envelope.len);
    *d = (struct delivery){&n->world->nodes[to_node], envelope.len};
    memcpy(d->data, envelope.data, envelope.len);
    n->envelopes++;
    sim_loop_at(d->to->first, sim_now_ns(n->world->sim) + DELAY_NS, deliver, d);
    return true;
}

static bool link_is_connected(struct rpc_link *link, uint64_t to_node)
{
    (void)to_node;
    return CONTAINER_OF(link, struct node, link)->is_connected;
}

/* Who has served a call, and for whom: 1 2 3 is loop 2 of node 1, for node 3. */
static uint64_t signature(const struct rpc_context *ctx)
{
    return rpc_node_id(ctx->node) * 100 + (uint64_t)loop_index(rpc_node_loop(ctx->node)) * 10 +
           ctx->from_node;
}

static struct status *on_shard(struct fiber *f, struct rpc_context *ctx, const void *request,
                               void **out_reply, void *handler_ctx)
{
    struct node *n = handler_ctx;
    if (((const Sherd__V1__CloseRequest *)request)->shard_id >= SLOW_SHARD) {
        n->waiting++;
        struct status *st = fiber_sleep(f, ms_to_ns(3600000));
        n->cancelled++;
        return st;
    }
    Sherd__V1__CloseReply *reply = ARENA_NEW(ctx->arena, Sherd__V1__CloseReply);
    sherd__v1__close_reply__init(reply);
    reply->index = signature(ctx);
    *out_reply = reply;
    return NULL;
}

static struct status *on_first(struct fiber *f, struct rpc_context *ctx, const void *request,
                               void **out_reply, void *handler_ctx)
{
    (void)f, (void)request, (void)handler_ctx;
    Sherd__V1__MetaAllocateReply *reply = ARENA_NEW(ctx->arena, Sherd__V1__MetaAllocateReply);
    sherd__v1__meta_allocate_reply__init(reply);
    reply->first = signature(ctx);
    *out_reply = reply;
    return NULL;
}

static struct status *on_all(struct fiber *f, struct rpc_context *ctx, const void *request,
                             void **out_reply, void *handler_ctx)
{
    (void)request;
    struct node *n = handler_ctx;
    unsigned index = loop_index(fiber_loop(f));
    if (index != 0 && index == n->failing_loop) {
        return status_new(LIMIT, "planted");
    }
    TRY(index == 0 && n->grows ? loops_need(f, LOOPS) : NULL);
    Sherd__V1__UsersReply *reply = ARENA_NEW(ctx->arena, Sherd__V1__UsersReply);
    sherd__v1__users_reply__init(reply);
    reply->is_behind = index == 1;
    reply->n_users = 1;
    reply->users = ARENA_NEW(ctx->arena, Sherd__V1__TxnId *);
    reply->users[0] = ARENA_NEW(ctx->arena, Sherd__V1__TxnId);
    sherd__v1__txn_id__init(reply->users[0]);
    reply->users[0]->counter = signature(ctx);
    *out_reply = reply;
    return NULL;
}

static unsigned directory(void *ctx, uint64_t shard_id)
{
    (void)ctx;
    return (unsigned)(shard_id % UP);
}

static struct status *part_start(struct fiber *f, void *ctx)
{
    struct node *n = ctx;
    unsigned i = loop_index(fiber_loop(f));
    if (i == 0) {
        n->rpc[0] = rpc_node_create(n->first, n->id, &n->link);
        n->all = rpc_loops_create(n->rpc[0]);
        rpc_register(n->rpc[0], RPC_META_ALLOCATE, on_first, n, true);
    } else {
        n->rpc[i] = rpc_node_create_beside(n->all, fiber_loop(f));
    }
    rpc_set_directory(n->rpc[i], directory, NULL);
    rpc_register(n->rpc[i], RPC_SHARD_CLOSE, on_shard, n, false);
    rpc_register(n->rpc[i], RPC_COORDINATOR_USERS, on_all, n, false);
    return NULL;
}

static void part_stop(struct fiber *f, void *ctx)
{
    unsigned i = loop_index(fiber_loop(f));
    if (i != 0) {
        rpc_node_destroy(((struct node *)ctx)->rpc[i]);
    }
}

static struct loop *create_loop(void *ctx, unsigned index)
{
    (void)index;
    return sim_loop_create(ctx, "further");
}

static void start_node(struct fiber *f, void *arg)
{
    struct node *n = arg;
    loops_create(n->first, LOOPS,
                 &(struct loops_platform){.create = create_loop, .ctx = n->world->sim});
    n->part = (struct loops_part){part_start, part_stop, n};
    assert_null(loops_add_part(f, &n->part));
    assert_null(loops_need(f, UP));
    n->world->running--;
}

static void stop_node(struct fiber *f, void *arg)
{
    struct node *n = arg;
    assert_null(fiber_sleep(f, SETTLE_NS));
    loops_destroy(f);
    rpc_node_destroy(n->rpc[0]);
    n->world->running--;
}

static bool is_finished(void *ctx)
{
    return ((struct world *)ctx)->running == 0;
}

static void finish(struct world *w)
{
    assert_true(sim_run(w->sim, sim_now_ns(w->sim) + ms_to_ns(60000), is_finished, w));
}

static void on_both_nodes(struct world *w, void (*fn)(struct fiber *f, void *arg))
{
    w->running = 2;
    fiber_spawn(w->nodes[1].first, FIBER_STACK_SMALL, fn, &w->nodes[1]);
    fiber_spawn(w->nodes[2].first, FIBER_STACK_SMALL, fn, &w->nodes[2]);
    finish(w);
}

static void body_main(struct fiber *f, void *arg)
{
    struct world *w = arg;
    w->body(f, w, w->nodes[1].rpc[w->on_loop]);
    w->running--;
}

/* Runs the body on each loop of node 1 in turn, each time in a new world. */
static void run(void (*body)(struct fiber *f, struct world *w, struct rpc_node *rpc))
{
    for (unsigned i = 0; i < UP; i++) {
        struct world w = {.sim = sim_create(i), .on_loop = i, .body = body};
        for (uint64_t id = 1; id <= 2; id++) {
            w.nodes[id] = (struct node){
                .world = &w,
                .id = id,
                .first = sim_loop_create(w.sim, "first"),
                .link = {.send = link_send, .is_connected = link_is_connected},
                .is_connected = true,
                .can_send = true,
            };
        }
        on_both_nodes(&w, start_node);
        w.running = 1;
        fiber_spawn(loops_get(w.nodes[1].first, i), FIBER_STACK_SMALL, body_main, &w);
        finish(&w);
        on_both_nodes(&w, stop_node);
        sim_destroy(w.sim);
    }
}

static void expect_error(struct status *st, enum status_code code)
{
    assert_true(status_is(st, code));
    status_free(st);
}

static void start_shard_call(struct fiber *f, struct rpc_node *rpc, uint64_t node, uint64_t shard,
                             struct arena *a, struct rpc_call *call)
{
    Sherd__V1__CloseRequest q = SHERD__V1__CLOSE_REQUEST__INIT;
    q.shard_id = shard;
    q.ts = 1;
    rpc_start(f, rpc, node, RPC_SHARD_CLOSE, &q, a, call);
}

static void places(struct fiber *f, struct world *w, struct rpc_node *rpc)
{
    SCOPED_ARENA(a);
    for (uint64_t node = 1; node <= 2; node++) {
        struct rpc_call calls[2 * UP];
        for (unsigned shard = 0; shard < 2 * UP; shard++) {
            start_shard_call(f, rpc, node, shard, a, &calls[shard]);
        }
        for (unsigned shard = 0; shard < 2 * UP; shard++) {
            assert_null(rpc_wait(f, &calls[shard]));
            assert_int_equal(((Sherd__V1__CloseReply *)calls[shard].reply)->index,
                             node * 100 + (uint64_t)(shard % UP) * 10 + 1);
        }
        assert_int_equal(w->nodes[1].envelopes, node - 1);
        Sherd__V1__MetaAllocateRequest q = SHERD__V1__META_ALLOCATE_REQUEST__INIT;
        Sherd__V1__MetaAllocateReply *reply;
        assert_null(rpc_call(f, rpc, node, RPC_META_ALLOCATE, &q, a, (void **)&reply));
        assert_int_equal(reply->first, node * 100 + 1);
    }
    Sherd__V1__CloseRequest q = SHERD__V1__CLOSE_REQUEST__INIT;
    Sherd__V1__CloseReply *reply;
    q.shard_id = 1;
    assert_null(rpc_call_loop(f, rpc, 2, RPC_SHARD_CLOSE, &q, a, (void **)&reply));
    assert_int_equal(reply->index, 121);
}

static void test_each_call_is_served_at_its_place(void **state)
{
    (void)state;
    run(places);
}

/* The loops that have answered a call to all, as bits. */
static unsigned ask_all(struct fiber *f, struct rpc_node *rpc, uint64_t node)
{
    SCOPED_ARENA(a);
    Sherd__V1__UsersRequest q = SHERD__V1__USERS_REQUEST__INIT;
    struct rpc_call call;
    rpc_start(f, rpc, node, RPC_COORDINATOR_USERS, &q, a, &call);
    assert_null(rpc_wait(f, &call));
    const Sherd__V1__UsersReply *reply = call.reply;
    assert_true(reply->is_behind);
    unsigned loops = 0;
    for (size_t i = 0; i < reply->n_users; i++) {
        uint64_t by = reply->users[i]->counter;
        assert_int_equal(by / 100, node);
        assert_int_equal(by % 10, 1);
        loops += 1U << (by / 10 % 10);
    }
    return loops;
}

static struct status *unregister(struct fiber *f, void *arg)
{
    (void)f;
    rpc_register(arg, RPC_COORDINATOR_USERS, NULL, NULL, false);
    return NULL;
}

static void all_loops(struct fiber *f, struct world *w, struct rpc_node *rpc)
{
    SCOPED_ARENA(a);
    for (uint64_t node = 1; node <= 2; node++) {
        assert_int_equal(ask_all(f, rpc, node), 7);
        w->nodes[node].grows = true;
        assert_int_equal(ask_all(f, rpc, node), 15);
        w->nodes[node].failing_loop = 2;
        Sherd__V1__UsersRequest q = SHERD__V1__USERS_REQUEST__INIT;
        void *reply;
        expect_error(rpc_call(f, rpc, node, RPC_COORDINATOR_USERS, &q, a, &reply), STATUS_LIMIT);
    }
    assert_null(loops_call(f, 2, unregister, w->nodes[1].rpc[2]));
    assert_int_equal(ask_all(f, rpc, 1), 11);
}

static void test_a_call_to_all_loops_joins_their_replies(void **state)
{
    (void)state;
    run(all_loops);
}

static void giving_up(struct fiber *f, struct world *w, struct rpc_node *rpc)
{
    SCOPED_ARENA(a);
    for (uint64_t node = 1; node <= 2; node++) {
        for (unsigned i = 0; i < UP; i++) {
            struct rpc_call call;
            start_shard_call(f, rpc, node, SLOW_SHARD + i, a, &call);
            assert_null(fiber_sleep(f, SETTLE_NS));
            assert_int_equal(w->nodes[node].waiting, i + 1);
            assert_int_equal(w->nodes[node].cancelled, i);
            rpc_abandon(&call);
            assert_null(fiber_sleep(f, SETTLE_NS));
            assert_int_equal(w->nodes[node].cancelled, i + 1);
        }
    }
}

static void test_a_cancel_finds_the_handler(void **state)
{
    (void)state;
    run(giving_up);
}

static void break_link(void *ctx)
{
    struct node *n = ctx;
    n->link.on_broken(n->link.ctx, 3 - n->id);
    n->link.on_caller_gone(n->link.ctx, 3 - n->id);
}

static void losses(struct fiber *f, struct world *w, struct rpc_node *rpc)
{
    SCOPED_ARENA(a);
    struct rpc_call calls[UP];
    for (unsigned i = 0; i < UP; i++) {
        start_shard_call(f, rpc, 2, SLOW_SHARD + i, a, &calls[i]);
    }
    for (int id = 1; id <= 2; id++) {
        sim_loop_at(w->nodes[id].first, sim_now_ns(w->sim) + SETTLE_NS, break_link, &w->nodes[id]);
    }
    for (unsigned i = 0; i < UP; i++) {
        expect_error(rpc_wait(f, &calls[i]), STATUS_UNKNOWN_OUTCOME);
    }
    assert_null(fiber_sleep(f, SETTLE_NS));
    assert_int_equal(w->nodes[2].cancelled, UP);

    w->nodes[1].can_send = false;
    start_shard_call(f, rpc, 2, 1, a, &calls[0]);
    expect_error(rpc_wait(f, &calls[0]), STATUS_UNAVAILABLE);
    w->nodes[1].is_connected = false;
    start_shard_call(f, rpc, 2, 1, a, &calls[0]);
    expect_error(rpc_wait(f, &calls[0]), STATUS_UNAVAILABLE);
}

static void test_a_lost_connection_ends_the_calls_of_all_loops(void **state)
{
    (void)state;
    run(losses);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_call_is_served_at_its_place),
        cmocka_unit_test(test_a_call_to_all_loops_joins_their_replies),
        cmocka_unit_test(test_a_cancel_finds_the_handler),
        cmocka_unit_test(test_a_lost_connection_ends_the_calls_of_all_loops),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
