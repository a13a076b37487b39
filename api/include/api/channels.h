/*
 * Further *channels* between nodes with several loops. Channel k is a node stream that loop k opens
 * and that loop k of the other node serves, so that neither loop 0 takes part in its calls. Channel 0
 * is the stream of loop 0, which always exists.
 *
 * Each further loop has a link of its own for this. It has no connection and no thread until the
 * loop's calls to shards become frequent. api/rpc_channels.c decides that.
 */
#ifndef API_CHANNELS_H
#define API_CHANNELS_H

#include "api/grpc.h"

/* On a further loop. `first` is the link of loop 0, which must outlive the new one. `resolve` runs
 * on this loop. The link is ended with grpc_link_destroy(). */
struct rpc_link *grpc_link_create_beside(struct loop *l, struct rpc_link *first,
                                         rpc_resolve_fn resolve, void *resolve_ctx);
/* Gives the rpc node of a further loop that link. */
void rpc_node_attach(struct rpc_node *n, struct rpc_link *link);

/* On loop 0, once each further loop gets its link when it starts. From here on the node opens and
 * accepts channels. With is_eager, which is for tests, every call to a shard asks for one. */
void rpc_channels_start(struct rpc_node *first, bool is_eager);
void grpc_link_accept_channels(struct rpc_link *first);
/* On loop 0: new calls to that node take channel 0, until its link reports loops there again. With
 * is_broken, the calls in flight on further channels end as on a broken connection. */
void rpc_channels_close(struct rpc_node *first, uint64_t node_id, bool is_broken);

#endif
