/*
 * Which rows a statement has changed, where its input may name one several times.
 *
 * Their keys are kept until they are many. Then the rest of the input is sorted by the key, and only
 * those of the current batch are added to them.
 */
#ifndef ROUTER_EXEC_CHANGED_H
#define ROUTER_EXEC_CHANGED_H

#include "exec/exec.h"

struct changed {
    struct key_set keys;   /* a key's value is not 0 while its row counts as changed */
    bool is_shared;        /* by several writes: all keys are kept */
    struct key_set recent; /* once the input is sorted */
};

void changed_init(struct changed *c, struct arena *a, bool is_shared);
/* The next batch of *io_in, which may be replaced. */
struct status *changed_read(struct run *r, const struct plan_write *pw, struct changed *c,
                            struct op **io_in, struct batch **out) STATUS_MUST_CHECK;
/* Row i of such a batch, or of a part of it, is changed now. */
struct status *changed_add(struct changed *c, const struct plan_write *pw, struct arena *a,
                           const struct batch *in, int i, bool *out_is_new) STATUS_MUST_CHECK;
/* A trigger has skipped that row after all, so the statement may still change it. */
struct status *changed_take_back(struct changed *c, const struct plan_write *pw, struct arena *a,
                                 const struct batch *in, int i) STATUS_MUST_CHECK;

#endif
