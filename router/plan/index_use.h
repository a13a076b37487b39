/*
 * Indexes that hold a part of the rows (WHERE), or expressions over them: when a query may use them.
 *
 * An expression of an index stands in the descriptor as a virtual column: dropped for everybody who
 * lists columns, with the expression's type and text (ColumnDesc.is_virtual). Rows do not store its
 * value, keys have it like that of any column.
 */
#ifndef ROUTER_PLAN_INDEX_USE_H
#define ROUTER_PLAN_INDEX_USE_H

#include "analyze/implication.h"
#include "pnode.h"

/* An expression of the table's descriptor, over the vars of its REL_TABLE; NULL: it uses none that
 * can be read. Planned once for a table. */
const struct expr *index_expr(struct planner *p, const struct rel *table, const char *sql);
/* See analyze/rules/stale.h. index_has_rows() is false for a stale secondary index. */
bool index_is_stale(const struct planner *p, const Sherd__V1__TableDesc *t,
                    const Sherd__V1__IndexDesc *ix);
bool partition_key_is_stale(const struct planner *p, const Sherd__V1__TableDesc *t);
/* The index may be read, and has all rows that the conditions select. */
bool index_has_rows(struct planner *p, const struct rel *table, const Sherd__V1__IndexDesc *ix,
                    int nconds, struct expr *const *conds);
/* The virtual column's value is what e computes. */
bool index_expr_is(struct planner *p, const struct rel *table, uint32_t ordinal,
                   const struct expr *e);

#endif
