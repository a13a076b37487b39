/* What rescue.c shares with salvage.c: making a stopped node the only member of the metadata group. */
#ifndef METADATA_MEMBERS_FORCED_H
#define METADATA_MEMBERS_FORCED_H

#include "scheduler/scheduler.h"

/* It is called last for the batch that follows the new configuration. */
typedef void (*forced_amend_fn)(struct meta_batch *b, void *ctx);

/* As rescue_metadata() with `force`, but also for a node that is the only member already. */
struct status *rescue_force_with(struct fiber *f, struct group_host_options node,
                                 forced_amend_fn amend, void *ctx) STATUS_MUST_CHECK;
/* database.schema.table */
char *rescue_table_name(const struct omap *map, const Sherd__V1__TableDesc *t, struct arena *a);
/* Whether the table belongs to a branch, and reads a layer that has keys in the shard. */
bool rescue_has_layer_of(const struct rescue_tables *tables, const Sherd__V1__ShardDesc *d,
                         const Sherd__V1__TableDesc *t);
void rescue_put_stage(struct meta_batch *b, enum rescue_stage stage);
void rescue_declare_lost(struct meta_batch *b, Sherd__V1__NodeDesc *n, uint64_t wall_ms);

#endif
