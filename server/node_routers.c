/* See node_routers.h. */
#include "node_routers.h"

#include "base/temp.h"

static struct status *start_here(struct fiber *f, void *ctx)
{
    struct node_routers *all = ctx;
    struct node_loop *here = node_loop_here(all->loops, f);
    struct router_options o = all->options;
    o.rpc = here->rpc;
    o.meta = here->meta;
    if (all->temp_dir != NULL) {
        o.temp = here->temp = temp_space_create(here->loop, all->temp_dir);
    }
    struct router *r = NULL;
    struct status *st = router_create(f, &o, &r);
    if (st != NULL) {
        temp_space_destroy(here->temp);
        here->temp = NULL;
        return st;
    }
    here->router = r;
    if (o.first == NULL) {
        all->options.first = r;
    }
    return NULL;
}

static void stop_here(struct fiber *f, void *ctx)
{
    struct node_routers *all = ctx;
    struct node_loop *here = node_loop_here(all->loops, f);
    struct router *r = here->router;
    here->router = NULL;
    meta_client_hurry(here->meta);
    router_destroy(f, r);
    temp_space_destroy(here->temp);
    here->temp = NULL;
}

struct status *node_routers_start(struct fiber *f, struct node_routers *all)
{
    all->options.first = NULL;
    all->part = (struct loops_part){.start = start_here, .stop = stop_here, .ctx = all};
    return loops_add_part(f, &all->part);
}

void node_routers_stop(struct fiber *f, struct node_routers *all)
{
    loops_stop_part(f, &all->part);
}
