/*
 * Folding (U4): the changes of many rows become at most four statements for each table, with the net
 * effect on each key. The option batching = false switches it off.
 *
 * Each statement must change exactly as many rows as the changes would have one by one. Otherwise it
 * fails, and the caller applies them one by one, which tells what is wrong.
 */
#ifndef ROUTER_SUBSCRIPTION_FOLD_H
#define ROUTER_SUBSCRIPTION_FOLD_H

#include "target.h"

struct fold;

/* It lives in the arena, and borrows the changes. */
struct fold *fold_create(struct fiber *f, struct local_txn *l, struct arena *a);
/* *out_is_taken false: the caller must apply the change itself. All that has to precede it has been
 * written then. */
struct status *fold_add(struct fold *fold, const struct source_change *c,
                        bool *out_is_taken) STATUS_MUST_CHECK;
struct status *fold_write(struct fold *fold) STATUS_MUST_CHECK;

#endif
