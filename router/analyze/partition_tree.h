/* The tree of a partitioned table or of an inheritance hierarchy, ready for routing and pruning. */
#ifndef ROUTER_ANALYZE_PARTITION_TREE_H
#define ROUTER_ANALYZE_PARTITION_TREE_H

#include "catalog/partition.h"

struct status *partition_tree_make(struct fiber *f, const struct plan_env *env, struct arena *a,
                                   const Sherd__V1__TableDesc *t,
                                   const struct partition_tree **out) STATUS_MUST_CHECK;
const struct partition *partition_leaf(const struct partition_tree *tree, uint32_t table_id);

#endif
