/* sherd check --replicas: has the cluster compare the rows of each shard's replicas. */
#ifndef CLIENT_CHECK_REPLICAS_H
#define CLIENT_CHECK_REPLICAS_H

#include <stdint.h>

/* Checks one shard, or all if only_shard is 0, and prints what it finds. Returns the exit code: 0 if
 * all replicas are equal, 1 if some differ, and else 2 if some could not be compared. */
int check_replicas(const char *host, uint16_t port, uint64_t only_shard);

#endif
