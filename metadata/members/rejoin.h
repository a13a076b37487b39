/* The metadata leader's view of metadata/rejoin.h. */
#ifndef METADATA_MEMBERS_REJOIN_H
#define METADATA_MEMBERS_REJOIN_H

#include "server_impl.h"

/* Whether the node's replicas are to be removed before others take their place. n may be NULL. */
bool meta_node_rejoins(struct meta_server *s, const Sherd__V1__NodeDesc *n);

#endif
