/* See node_channels.h. */
#include "node_channels.h"

#include "api/channels.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Loop 0 has connected to that node before, so the metadata has its address. */
static bool resolve(void *meta, uint64_t node_id, char *host, size_t size, uint16_t *port)
{
    Sherd__V1__NodeAddress known;
    if (!node_address(meta, node_id, &known) || known.host == NULL || known.host[0] == '\0') {
        return false;
    }
    (void)snprintf(host, size, "%s", known.host);
    *port = (uint16_t)known.grpc_port;
    return true;
}

static struct status *start_link(struct fiber *f, void *ctx)
{
    struct node_channels *x = ctx;
    const struct node_loop *here = node_loop_here(x->all, f);
    unsigned index = loop_index(here->loop);
    if (index != 0) {
        x->links[index] = grpc_link_create_beside(here->loop, x->links[0], resolve, here->meta);
        rpc_node_attach(here->rpc, x->links[index]);
    }
    return NULL;
}

static void stop_link(struct fiber *f, void *ctx)
{
    struct node_channels *x = ctx;
    unsigned index = loop_index(fiber_loop(f));
    if (index != 0) {
        grpc_link_destroy(f, x->links[index]);
    }
}

void node_channels_add(struct fiber *f, struct node_channels *x, struct node_loops *all,
                       struct rpc_link *first)
{
    x->all = all;
    x->links[0] = first;
    x->part = (struct loops_part){start_link, stop_link, x};
    fiber_mask(f);
    status_free(loops_add_part(f, &x->part)); /* It cannot fail. */
    fiber_unmask(f);
}

void node_channels_start(struct node_channels *x)
{
    const char *spread = getenv("SHERD_LOOPS_SPREAD");
    grpc_link_accept_channels(x->links[0]);
    rpc_channels_start(x->all->at[0].rpc, spread != NULL && strcmp(spread, "1") == 0);
}
