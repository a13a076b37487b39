/* The values of the virtual columns that hold the expressions of indexes. */
#ifndef ROUTER_ANALYZE_INDEX_VALUE_H
#define ROUTER_ANALYZE_INDEX_VALUE_H

#include "router/parse.h"

/* The expression of a virtual column that some index has, over the table's ordinals. For a row that
 * none of these indexes contains it is NULL, and the index expression is not computed: the predicate
 * of a partial index may keep out the rows on which it would fail.
 * As after inspect_table_expr(), the caller checks EXECUTE. */
struct status *inspect_index_value(struct fiber *f, const struct plan_env *env,
                                   const Sherd__V1__TableDesc *t, uint32_t ordinal, struct arena *a,
                                   struct expr **out) STATUS_MUST_CHECK;

#endif
