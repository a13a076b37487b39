/*
 * The rescue of groups that have lost their majority for good: rescue.c.
 *
 *   rescue              one byte, enum rescue_stage: the map may not be what the replicas are
 *   rescued/<u64 id>    RescuedShard
 */
#ifndef METADATA_RESCUE_H
#define METADATA_RESCUE_H

#include "metadata/client.h"

#define META_KEY_RESCUE "rescue"
#define META_PREFIX_RESCUED "rescued/"

enum rescue_stage {
    RESCUE_NONE = 0,
    RESCUE_METADATA = 'm', /* the metadata group was forced; nobody has said which nodes are lost */
    RESCUE_ALL = 'a',      /* that has been said */
    RESCUE_SHARDS = 's',   /* the metadata group has kept its majority */
};

/* Meanwhile no replica is made or destroyed by the map. */
static inline bool rescue_is_pending(struct meta_client *c)
{
    return meta_get(c, slice_str(META_KEY_RESCUE), NULL, NULL);
}

#endif
