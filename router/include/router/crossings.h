/* Tables that should be co-located: see router/txn/crossings.h. */
#ifndef ROUTER_CROSSINGS_H
#define ROUTER_CROSSINGS_H

#include "sherd/v1/metadata.pb-c.h"

struct router;

/* Adds the tables that most transactions of this node write in different shards to a heartbeat. */
void crossings_report(struct router *r, Sherd__V1__MetaHeartbeatRequest *q);

#endif
