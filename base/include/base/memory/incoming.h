/*
 * The memory of the messages that clients send, on all ports.
 *
 * A message is received before any statement exists that could be charged for it (base/account.h). So its
 * receiver asks here first, and keeps a claim for as long as it holds the buffer. Nobody waits for a claim,
 * so claims cannot deadlock: a message that does not fit is discarded and answered with 53200.
 *
 *   a message of           is admitted
 *   up to INCOMING_SMALL   always, and is not counted
 *   up to ACCOUNT_SMALL    while the other claims are below 3/8 of node.memory_mb
 *   more                   while they are below 1/4 of it, and if the node has that much left
 *
 * Above 1/8, the node is *crowded*. Receivers then discard the messages of slow senders, so these cannot keep
 * out the others.
 *
 * Any thread may use a claim, one at a time.
 */
#ifndef BASE_MEMORY_INCOMING_H
#define BASE_MEMORY_INCOMING_H

#include "base/status.h"

#include <stddef.h>

#define INCOMING_SMALL ((size_t)80 << 10) /* Drivers send the data of COPY in pieces of 64 kB. */

/* A zeroed claim is empty. */
struct incoming_claim {
    size_t bytes;
};

/* Whether the holder of this claim may take `bytes` more for one message. */
bool incoming_admits(const struct incoming_claim *c, size_t bytes);
/* Whether the other claims crowd the node. This one counts too if a message has just been refused. */
bool incoming_is_crowded(const struct incoming_claim *c);
/* The error for a message that was not admitted, or was discarded. */
struct status *incoming_refusal(size_t bytes) STATUS_MUST_CHECK;

void incoming_recount(struct incoming_claim *c, size_t bytes);
/* Notes what the holder has now. It must end with 0. */
static inline void incoming_hold(struct incoming_claim *c, size_t bytes)
{
    size_t counted = bytes > INCOMING_SMALL ? bytes : 0;
    if (counted != c->bytes) {
        incoming_recount(c, counted);
    }
}

#endif
