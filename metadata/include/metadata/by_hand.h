/*
 * What an operator asks for a shard. It is written into the space, and the scheduler does it.
 *
 * A wish stands until it is taken back, so that balancing does not undo it. Repair goes before it.
 *   setting/shard/<u64 id>     from node u64 | to node u64 | leading node u64       (0: none)
 */
#ifndef METADATA_BY_HAND_H
#define METADATA_BY_HAND_H

#include "metadata/client.h"

#define META_PREFIX_WISH "setting/shard/"

struct shard_wish {
    uint64_t from, to; /* the last move */
    uint64_t leader;
};

/* Zeros for what is none. */
struct shard_wish shard_wish_decode(struct slice value);
/* Adds a move or a leader to the shard's wish; with neither takes it back. Refuses what cannot be.
 * is_dry, here and below: it is only checked. */
struct status *shard_wish_put(struct fiber *f, struct meta_client *c, uint64_t shard_id,
                              struct shard_wish more, bool is_dry,
                              struct arena *a) STATUS_MUST_CHECK;
/* From the newest map; valid until the next park. */
struct status *shard_named(struct fiber *f, struct meta_client *c, uint64_t shard_id,
                           const struct shard_info **out) STATUS_MUST_CHECK;
/* Parks until the shard is cut at *key, which moves to the edge of a bucket that tables share. */
struct status *shard_split_at(struct fiber *f, struct meta_client *c, uint64_t shard_id,
                              struct slice *key, bool is_dry, struct arena *a) STATUS_MUST_CHECK;
/* How many voters the metadata group should have, where there are nodes for them. */
struct status *meta_voters_set(struct fiber *f, struct meta_client *c,
                               uint32_t voters) STATUS_MUST_CHECK;
/* Off: replicas and leaders move only for repairs and by hand, and nothing is merged unasked. */
struct status *shard_balance_set(struct fiber *f, struct meta_client *c,
                                 bool is_off) STATUS_MUST_CHECK;
bool shard_balance_is_off(struct meta_client *c);

#endif
