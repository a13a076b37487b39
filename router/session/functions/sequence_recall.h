/* The request with which one node takes the block of an ordered sequence from another, or looks at it (T7). */
#ifndef ROUTER_SESSION_SEQUENCE_RECALL_H
#define ROUTER_SESSION_SEQUENCE_RECALL_H

#include "sequence_blocks.h"

/* Returns when the holder that the refusal names has given up its block, or the block has expired.
 * *out is the rest that the holder has given up, if it has answered. */
struct status *sequence_recall(struct fiber *f, struct router *r, uint64_t sequence,
                               const Sherd__V1__MetaSequenceReply *refusal,
                               struct sequence_rest *out) STATUS_MUST_CHECK;

/* If the reply to a look names a node that may have unused values, this asks that node for the last one
 * that it has handed out. The node answers only what the metadata leader has confirmed for the block
 * that the sequence's state names. Without such an answer, the reply has the end of that block. */
struct status *sequence_look_closely(struct fiber *f, struct router *r,
                                     Sherd__V1__MetaSequenceRequest *look,
                                     Sherd__V1__MetaSequenceReply *io_reply) STATUS_MUST_CHECK;

void sequence_recall_register(struct router *r);
void sequence_recall_unregister(struct router *r);

#endif
