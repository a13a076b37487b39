/* The kind of a column's default, which tools read from pg_attrdef.adbin to tell a call from a constant. */
#ifndef ROUTER_PRINT_DEFAULT_NODE_H
#define ROUTER_PRINT_DEFAULT_NODE_H

#include "router/env.h"

/* Returns the name of the node that PostgreSQL has at the top of the column's default or generation
 * expression, such as "CONST" or "FUNCEXPR". That may be an implicit cast to the column's type. */
struct status *default_node_name(struct fiber *f, const struct plan_env *env,
                                 const Sherd__V1__TableDesc *t, const Sherd__V1__ColumnDesc *c,
                                 const char **out) STATUS_MUST_CHECK;

#endif
