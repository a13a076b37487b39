/*
 * Spreads connections over the loops of the node. Loop 0 accepts a socket and hands it on before a
 * byte has been read, so TLS and the login run on the session's loop. move.c takes over from there.
 */
#include "pgwire.h"

#include "base/mem.h"
#include "router_shared.h"

void spread_begin(struct pgwire *pg)
{
    pg->router->pgwire = pg;
}

void spread_stop(struct pgwire *pg)
{
    pg->router->shared->is_front_closing = true;
}

uint32_t spread_count(const struct pgwire *pg)
{
    return router_placed(pg->router);
}

void spread_ended(struct pgwire *pg, unsigned home)
{
    router_unplace(pg->router, home);
}

static void take_socket(struct router *r, void *data)
{
    const struct tcp_detached *socket = data;
    if (r == NULL) {
        tcp_abandon(*socket);
        return;
    }
    if (r->pgwire == NULL) {
        r->pgwire = pgwire_new(r);
    }
    struct tcp *tcp = tcp_attach(r->loop, *socket);
    if (tcp != NULL) {
        conn_start(r->pgwire, tcp);
    } else {
        spread_ended(r->pgwire, loop_index(r->loop));
    }
}

/* The connection has been counted on that loop, which is up. */
static void hand_on(struct pgwire *pg, struct tcp *tcp, unsigned index)
{
    struct tcp_detached socket;
    if (!pg->is_closing && index == 0) {
        conn_start(pg, tcp);
    } else if (!pg->is_closing && !status_consume(tcp_detach(tcp, &socket))) {
        router_send(pg->router, index, take_socket, &socket, sizeof(socket));
    } else { /* The node stops, or has no descriptor left. */
        router_unplace(pg->router, index);
        conn_refuse(pg, tcp);
    }
}

struct waiting {
    struct pgwire *pg;
    struct tcp *tcp;
    unsigned index;
};

static void await_loop(struct fiber *f, void *arg)
{
    struct waiting *w = arg;
    struct pgwire *pg = w->pg;
    hand_on(pg, w->tcp, router_place_await(f, pg->router, w->index));
    mem_free(w);
    pg->conn_count--;
    cond_broadcast(&pg->conn_ended);
}

void spread_connection(struct pgwire *pg, struct tcp *tcp)
{
    if (pg->refusal !=
        NULL) { /* It stays here, since another loop may be the one that has stopped. */
        pg->router->shared->placed[0]++;
        hand_on(pg, tcp, 0);
        return;
    }
    unsigned index = router_place(pg->router);
    if (index < loops_up(pg->loop)) {
        hand_on(pg, tcp, index);
        return;
    }
    struct waiting *w = MEM_NEW(struct waiting);
    *w = (struct waiting){pg, tcp, index};
    pg->conn_count++; /* so that pgwire_destroy() waits for it */
    fiber_spawn(pg->loop, FIBER_STACK_SMALL, await_loop, w);
}
