/* Reads in the past of a table that was truncated since: see old_keys.c. */
#ifndef ROUTER_TXN_OLD_KEYS_H
#define ROUTER_TXN_OLD_KEYS_H

#include "router/txn.h"

/* Moves the fragment's spans, but not its joins, as txn_read_old_index() has said. txn_scan() does
 * this by itself. Only a caller that compares its spans with keys from a shard needs to. */
void txn_move_to_old_keys(const struct txn *t, struct arena *a, struct fragment *fr);

#endif
