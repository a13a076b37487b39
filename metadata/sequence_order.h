/*
 * What keeps the values of a sequence in order across nodes (T7).
 *
 * A node that uses an ordered sequence alone gets *exclusive* blocks, from which it serves later calls
 * too. It is then the sequence's *holder*. The stored state names it, so the next leader knows it.
 *
 * Once another node asks, the sequence is *shared*: each request gets values only for the calls that
 * wait for it. The other node first has to recall the holder's block, or wait until that has expired.
 */
#ifndef METADATA_SEQUENCE_ORDER_H
#define METADATA_SEQUENCE_ORDER_H

#include "server_impl.h"

/* The lease with what a clock's rate and a turn of the loop may add. */
#define SEQUENCE_LEASE_NS (((uint64_t)META_SEQUENCE_LEASE_MS * 1020000U) + 10000000U)

struct sequence_grant {
    uint32_t count; /* of values to hand out; 0: the request gets none, and changes nothing */
    bool is_shared, is_exclusive;
    /* If another node's block is in the way: */
    uint64_t rival;
    uint32_t recall_ms; /* It has expired after this time. */
    uint64_t sharing;   /* What the node names when it asks again. */
};

/* Decides what a request for values gets, and updates *io_holder. `given_ns` is a time after which no
 * block of the sequence has been handed out. With `needs_rest` the last block reaches the sequence's end,
 * so it is recalled even if it has expired. */
struct sequence_grant sequence_order_grant(struct meta_server *s,
                                           const Sherd__V1__MetaSequenceRequest *r,
                                           uint64_t given_ns, bool needs_rest, uint64_t *io_holder);
/* The living node that may have unused values of the last ordered block, or 0. */
uint64_t sequence_order_owner(struct meta_server *s, uint64_t sequence, uint64_t holder);
/* Whether the holder can no longer draw from the last exclusive block. */
bool sequence_order_has_expired(const struct meta_server *s, uint64_t sequence, uint64_t given_ns);
/* A request with `ordered_for` has shown the end of this block to a client, as the last value or as the end of the
 * sequence. Its rest is then not taken back, because later values would lie below what the client has seen. */
void sequence_order_seal(struct meta_server *s, uint64_t sequence, uint64_t ticket,
                         uint64_t given_ns);
bool sequence_order_is_sealed(const struct meta_server *s, uint64_t sequence, uint64_t ticket);

#endif
