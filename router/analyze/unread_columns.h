/*
 * A statement needs no EXECUTE privilege for the functions in a column of a view or sub-select that it
 * does not read.
 *
 * The functions of each select list item are noted apart from the statement's. At the end they join
 * those, unless the item is known to be unread: it is nothing but an output of a query in FROM, and
 * only unread items name it.
 *
 * A plan may compute an unread column of a WITH query, a UNION ALL or a grouping all the same. There,
 * only built-in operators and casts are exempt, and select_items_blank() makes sure that they never run.
 */
#ifndef ROUTER_ANALYZE_UNREAD_COLUMNS_H
#define ROUTER_ANALYZE_UNREAD_COLUMNS_H

#include "analyze.h"

struct select_item;

/* As analyze_targets(). *out_items has an entry for each of the targets, which is NULL where several
 * come from one call. The array itself is NULL if the statement needs no privileges. */
struct status *select_items_analyze(struct analyzer *z, struct scope *sc,
                                    const PgQuery__SelectStmt *s, struct target_list *out,
                                    struct select_item ***out_items) STATUS_MUST_CHECK;
/* The item's own query uses it for nothing but `var`, which is one of the block's `outs`. */
void select_item_is_output(struct analyzer *z, struct select_item *item, int var, const int *outs,
                           bool is_plain);
/* The rels from `top` down to `rows`, without that one, compute the nouts outputs of its query. */
void select_item_is_computed_in(struct select_item *item, struct rel *top, const struct rel *rows,
                                int nouts);
/* These two keep the calls of a WITH query. select_items_link() notes them for each reference. */
struct routine_right *select_items_begin_cte(struct analyzer *z);
void select_items_end_cte(struct analyzer *z, const struct cte *cte, struct routine_right *before);
/* The columns of `to` are those of n other blocks: the sides of a UNION ALL, or the query of `cte`. */
void select_items_link(struct analyzer *z, const struct block *to, int n, const struct block *from,
                       const struct cte *cte);
/* The outputs of the block are read only by their names, as those of an item of FROM are. */
void select_items_in_from(struct analyzer *z, const struct block *b);
/* Before planning, replaces by NULL each unread item with an operator or cast that has a privilege list.
 * It ignores what the role holds now, because the plan may outlive a REVOKE. */
void select_items_blank(struct analyzer *z);
/* Adds the functions of the items that may be read to z->env->routines->rights. */
void select_items_need_rights(struct analyzer *z);

#endif
