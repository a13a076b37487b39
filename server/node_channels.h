/* The links of the loops after the first, for their channels to other nodes (api/channels.h). */
#ifndef SERVER_NODE_CHANNELS_H
#define SERVER_NODE_CHANNELS_H

#include "node_loops.h"

struct node_channels {
    struct node_loops *all;
    struct rpc_link *links[LOOPS_MAX];
    struct loops_part part;
};

/* On loop 0, whose link is `first`, right after node_loops_add_metadata(). The links then end with
 * node_loops_stop_metadata(), after the shards have handed their leaderships on. */
void node_channels_add(struct fiber *f, struct node_channels *x, struct node_loops *all,
                       struct rpc_link *first);
/* When all parts have been added. */
void node_channels_start(struct node_channels *x);

#endif
