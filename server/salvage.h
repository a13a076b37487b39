/*
 * sherdd --salvage DIR: saves what is left of a data directory that no peer can repair, and names what is
 * lost. It only reads the original, and opens no port.
 *
 *   copy the stores to DIR.partial -> read all tables, which turns their damage into holes
 *   -> empty the holes (shard/salvage.h) -> replace the logs that cannot go on (replication/salvage.h)
 *   -> record a rescue in the metadata (metadata/salvage.h) -> read it all again -> rename it to DIR
 */
#ifndef SERVER_SALVAGE_H
#define SERVER_SALVAGE_H

#include "node.h"

struct status *node_salvage(struct fiber *f, struct node *n, const char *into) STATUS_MUST_CHECK;

#endif
