/* A schema change that asks for shards answers its client once they exist. */
#ifndef ROUTER_SCHEMA_SPLITS_H
#define ROUTER_SCHEMA_SPLITS_H

#include "metadata/client.h"

/* Returns when no shard is waiting to be split. */
struct status *splits_await(struct fiber *f, struct meta_client *meta) STATUS_MUST_CHECK;

#endif
