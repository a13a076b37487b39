/* pg_rewrite.ev_action. */
#ifndef ROUTER_PG_CATALOG_SYSTEM_VIEW_TREE_H
#define ROUTER_PG_CATALOG_SYSTEM_VIEW_TREE_H

#include "router/env.h"

/* The query of a view in the notation of PostgreSQL's node trees. It has only what programs read there:
 * the target list, with the column of a table that each entry comes from. The stored text of the query
 * is in the field `definition`. */
struct status *view_node_tree(struct fiber *f, const struct plan_env *env, struct arena *a,
                              const Sherd__V1__TableDesc *view, const char **out) STATUS_MUST_CHECK;

#endif
