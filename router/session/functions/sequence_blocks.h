/*
 * The values of sequences that a node may hand out.
 *
 * A node takes blocks of values from the metadata group, and the sessions of all its loops draw from
 * one block, in order. A block is one value for whoever inserts by hand. It doubles while blocks are
 * used up quickly, so that a bulk load pays one Raft round for many rows. Once blocks are large,
 * one session fetches the next while the others draw the last quarter of this one.
 *
 * A block is good for META_SEQUENCE_LEASE_MS. setval() returns when all older ones have run out, so
 * nextval() anywhere follows it. What is left of a block that has run out goes back with the next
 * request, so one node alone leaves no gaps. It is lost if other nodes have drawn in between.
 *
 * In a cluster of several regions, a fetch costs round trips between them. A node then *keeps* its
 * block beyond that time, and fetches the next in the background. A kept block is good while the
 * node's catalog lease holds and its metadata has the *generation* in which the block was fetched.
 * setval() raises the generation, and returns when every router has seen that or has lost its lease.
 *
 * A call that has to be *ordered* across nodes may use a block only if that is *exclusive*, or was
 * requested after the call began. The metadata leader decides which kind a node gets (T7).
 *
 * With quorum reads, a block serves only the statements that had begun when it was fetched. Otherwise
 * base/loop/lease_guard.h can void it.
 */
#ifndef ROUTER_SESSION_SEQUENCE_BLOCKS_H
#define ROUTER_SESSION_SEQUENCE_BLOCKS_H

#include "router/router.h"

#include <uthash.h>

#define SEQUENCE_BLOCK_MAX 32768U

/* A loop's handle of the node's block. Once its sequence is dropped, the next sequence_block_of()
 * may free it, so a fiber that parks while it uses one counts itself in `users`. */
struct sequence_block {
    uint64_t id;
    int users;
    uint64_t unlocked_at; /* the revision of the metadata at which nobody had it locked */
    uint64_t revision;    /* the newest of its descriptor that this loop has seen */
    uint64_t generation, generation_at; /* as read from that revision of the metadata; or 0 */
    bool orders;                        /* The nodes were in one region then. */
    struct shared_sequence *shared;
    struct fmutex fetching; /* on loop 0, which fetches for all */
    UT_hash_handle hh;
};

struct sequence_rest {
    uint32_t count; /* 0: the other fields mean nothing */
    int64_t after;  /* the value that was handed out last */
    int64_t last;   /* of the block */
    uint64_t ticket;
    bool is_leased; /* its values may still be handed out */
};

struct sequence_block *sequence_block_of(struct router *r, uint64_t id);
/* Whether any loop of the node has a handle. */
bool sequence_block_exists(struct router *r, uint64_t id);
void sequence_blocks_free(struct router *r);

struct sequence_call {
    const Sherd__V1__SequenceDesc *desc;
    const void *caller;
    bool may_keep, is_ordered;
    int64_t connected_us; /* tells sessions apart (T6) */
    uint64_t statement_ns;
    uint32_t wanted; /* if the node has no exclusive block; 1 or more */
};

struct sequence_values {
    int64_t next, increment;
    uint32_t count;
    bool is_shared; /* They are ordered, but of no exclusive block. Otherwise there is only one. */
    uint64_t expires_ns;
    uint64_t ticket, voided; /* of their block */
};

struct session;
/* By the sequence's CACHE, the session's setting and the cluster. */
bool sequence_is_ordered(struct session *s, struct sequence_block *b,
                         const Sherd__V1__SequenceDesc *d);
/* Whether the cluster orders sequences by default. */
bool sequence_block_orders(struct router *r, struct sequence_block *b);
/* 2200H at the end of the sequence. */
struct status *sequence_block_draw(struct fiber *f, struct router *r, struct sequence_block *b,
                                   const struct sequence_call *call,
                                   struct sequence_values *out) STATUS_MUST_CHECK;
/* Returns unused values to their block, if they are the last ones that it has given out. */
void sequence_block_put_back(struct sequence_block *b, const struct sequence_values *values,
                             const void *caller);
/* On loop 0. The node's last block, if the metadata leader confirms that out->after is the sequence's
 * last value. Otherwise the ticket is 0. */
struct status *sequence_block_show(struct fiber *f, struct router *r, uint64_t id,
                                   struct sequence_rest *out) STATUS_MUST_CHECK;
/* Drops the node's values. Afterwards no block that it awaits is exclusive. Every caller gets the rest
 * of the last block, and the metadata leader takes that back from the first who offers it. */
struct sequence_rest sequence_block_give_up(struct router *r, uint64_t id);
/* Takes note of the last value that the cluster has handed out. If another node has got it, the next
 * value of this node comes after it. */
void sequence_block_note_position(struct router *r, struct sequence_block *b,
                                  const Sherd__V1__SequenceDesc *d, int64_t last);
/* Whether another caller of sequence_block_draw(), or another node, is known to have got a later value. */
bool sequence_block_is_overtaken(struct sequence_block *b, const void *caller, int64_t value);
/* setval(). Afterwards no node hands out an older value. */
struct status *sequence_blocks_set(struct fiber *f, struct router *r,
                                   const Sherd__V1__MetaSequenceRequest *q) STATUS_MUST_CHECK;
/* Hands out no more values that were fetched before the descriptor in `c` was written. */
void sequence_block_check(struct sequence_block *b, const struct catalog *c);
/* Drops the values unless they all come after this one. Returns whether any were lost. */
bool sequence_block_drop_behind(struct router *r, struct sequence_block *b, int64_t value);
struct sequence_rest sequence_block_rest(struct router *r, struct sequence_block *b);
/* Lets the metadata group take the rest back. */
void sequence_rest_offer(const struct sequence_rest *rest, Sherd__V1__MetaSequenceRequest *q);

#endif
