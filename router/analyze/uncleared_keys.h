/* The keys of a table that may contain an uncleared field (catalog/derived/row_values.h). */
#ifndef ROUTER_ANALYZE_UNCLEARED_KEYS_H
#define ROUTER_ANALYZE_UNCLEARED_KEYS_H

#include "router/env.h"

/* 55000 if its keys or its predicate may depend on an uncleared field. */
struct status *index_check_cleared_keys(const struct plan_env *env, const Sherd__V1__TableDesc *t,
                                        const Sherd__V1__IndexDesc *ix) STATUS_MUST_CHECK;
/* The same for all indexes and foreign keys of the table, and for its partition key. */
struct status *table_check_cleared_keys(const struct plan_env *env,
                                        const Sherd__V1__TableDesc *t) STATUS_MUST_CHECK;

#endif
