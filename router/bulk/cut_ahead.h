/*
 * A load that appends to a table or an index has each shard split ahead of its next key, once that shard
 * is half full. The new shard is empty, so it goes to its loop and its nodes for nothing.
 *
 * A split by size could not do that. It waits for the load's transaction, and then leaves all rows in
 * one store, from which they are copied to other loops and nodes.
 */
#ifndef ROUTER_BULK_CUT_AHEAD_H
#define ROUTER_BULK_CUT_AHEAD_H

#include "router/router.h"

#include "sherd/v1/catalog.pb-c.h"

struct cut_ahead { /* begins zeroed */
    uint64_t shard_id;
    uint64_t bytes, asked_bytes; /* sent to that shard: in all, and when it was last asked */
};

/* A reference table stays whole, and so does a bucket that another table may come to share. The scheduler
 * cannot tell that of a table whose transaction has not committed. */
bool cut_ahead_suits(const Sherd__V1__TableDesc *t);
/* Counts a batch of new keys that begins with this one. *out_is_due: a split should come before it. */
struct status *cut_ahead_count(struct fiber *f, struct router *r, struct cut_ahead *c,
                               struct slice key, size_t bytes, bool *out_is_due) STATUS_MUST_CHECK;
/* Asks for that split, and waits some seconds for it at most. No batch may be travelling. */
struct status *cut_ahead_split(struct fiber *f, struct router *r,
                               struct slice key) STATUS_MUST_CHECK;

#endif
