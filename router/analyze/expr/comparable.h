/* What is sorted or grouped needs a type with an order, which json, xml and point have not. */
#ifndef ROUTER_ANALYZE_COMPARABLE_H
#define ROUTER_ANALYZE_COMPARABLE_H

#include "analyze/query.h"
#include "router/env.h"
#include "sql/types.h"

/* An xid or a cid can be grouped, but not sorted. Without a catalog, the fields of a row type are not examined. */
bool type_is_comparable(const struct catalog *c, type_oid type, bool is_sorted);
/* Whether a B-tree can have the type as a key. Unlike in PostgreSQL, it can have an xid. */
bool type_is_key(type_oid type);
/* 42883 for a type that is not comparable. */
struct status *comparable_check(const struct plan_env *env, struct arena *a, type_oid type,
                                bool is_sorted) STATUS_MUST_CHECK;
/* For a key of a query's ORDER BY. It refuses only what comparable_check_rel() lets pass. */
struct status *comparable_check_order(const struct plan_env *env, struct arena *a,
                                      type_oid type) STATUS_MUST_CHECK;
/* Checks what the node sorts by or tells apart. A sort may have an xid or a cid, since DISTINCT ON
 * groups by sorting. */
struct status *comparable_check_rel(const struct plan_env *env, struct arena *a,
                                    const struct query *q, const struct rel *r) STATUS_MUST_CHECK;

#endif
