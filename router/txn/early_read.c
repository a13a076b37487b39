/* See early_read.h. */
#include "early_read.h"

#include "api/pb.h"
#include "base/check.h"
#include "base/scoped.h"

struct early_read {
    struct router *router;
    struct arena *arena; /* of the answer; NULL: none is asked for */
    struct buf request;
    struct rpc_call call;
};

void early_read_drop(struct early_read *e)
{
    if (e != NULL && e->arena != NULL) {
        rpc_abandon(&e->call);
        arena_destroy(e->arena);
        e->arena = NULL;
        buf_deinit(&e->request);
    }
}

static void drop_cb(void *e)
{
    early_read_drop(e);
}

struct early_read *early_read_create(struct arena *a)
{
    struct early_read *e = ARENA_NEW(a, struct early_read);
    arena_on_free(a, drop_cb, e);
    return e;
}

void early_read_start(struct fiber *f, struct early_read *e, struct router *r, uint64_t node,
                      const Sherd__V1__ReadRequest *q)
{
    ASSERT(q->txn == NULL && q->ts != 0);
    early_read_drop(e);
    e->router = r;
    pb_pack(q, &e->request);
    e->arena = arena_create(0);
    rpc_start(f, r->rpc, node, RPC_SHARD_READ, q, e->arena, &e->call);
}

Sherd__V1__ReadReply *early_read_take(struct fiber *f, struct early_read *e,
                                      const Sherd__V1__ReadRequest *q, struct arena **io_arena)
{
    if (e == NULL || e->arena == NULL) {
        return NULL;
    }
    SCOPED_BUF(wanted);
    pb_pack(q, &wanted);
    if (!slice_eq(buf_slice(&wanted), buf_slice(&e->request)) ||
        status_consume(rpc_wait(f, &e->call))) {
        early_read_drop(e);
        return NULL;
    }
    arena_destroy(*io_arena);
    *io_arena = e->arena;
    e->arena = NULL;
    buf_deinit(&e->request);
    metric_add(e->router->m_early_pages, 1);
    return e->call.reply;
}
