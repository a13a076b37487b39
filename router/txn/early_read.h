/*
 * A page of a long scan that is asked of another node before it is needed, so that the shard reads it
 * while the router works on the one before.
 *
 * Only a request without a transaction's handle and with a timestamp is sent early: its answer does not
 * depend on when it is read. It stands in for the very same request, and any error is left for that
 * one to meet again.
 */
#ifndef ROUTER_EARLY_READ_H
#define ROUTER_EARLY_READ_H

#include "router_internal.h"

struct early_read;

/* It ends with the arena. */
struct early_read *early_read_create(struct arena *a);
/* In place of the one under way. */
void early_read_start(struct fiber *f, struct early_read *e, struct router *r, uint64_t node,
                      const Sherd__V1__ReadRequest *q);
/* The answer, whose arena replaces *io_arena; or NULL: q has to be sent. e may be NULL, here and below. */
Sherd__V1__ReadReply *early_read_take(struct fiber *f, struct early_read *e,
                                      const Sherd__V1__ReadRequest *q, struct arena **io_arena);
void early_read_drop(struct early_read *e);

#endif
