/* The nodes' warnings about old transactions and garbage collection, from heartbeats to the status. */
#ifndef METADATA_MEMBERS_LONG_RUNNING_H
#define METADATA_MEMBERS_LONG_RUNNING_H

#include "server_impl.h"

void long_running_take(struct meta_node_seen *seen, const Sherd__V1__MetaHeartbeatRequest *q);
/* Of the nodes that are alive. All routers tell of an archive or a job, which is listed once. */
void long_running_status(struct meta_server *s, struct arena *a, Sherd__V1__MetaStatusReply *reply);

#endif
