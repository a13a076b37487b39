/* What can be said of a relational tree as a whole. */
#ifndef ROUTER_ANALYZE_REL_FACTS_H
#define ROUTER_ANALYZE_REL_FACTS_H

#include "query.h"

/* Whether it uses one of these vars anywhere. */
bool expr_uses(const struct expr *e, int n, const int *vars);
bool rel_uses(const struct rel *r, int n, const int *vars);
/* Whether it calls a volatile function, in a sub-select too. */
bool expr_has_effects(const struct query *q, const struct expr *e);
bool rel_has_effects(const struct query *q, const struct rel *r);
/* Whether it has a locking clause, so that a second run could lock and return other rows. */
bool expr_locks_rows(const struct query *q, const struct expr *e);
bool rel_locks_rows(const struct query *q, const struct rel *r);
/* Whether a second run could return other rows, for either of these reasons. */
bool rel_may_differ(const struct query *q, const struct rel *r);
/* Whether a REL_LIMIT has a LIMIT or an OFFSET. */
bool rel_limits_rows(const struct rel *limit);
/* Whether the rows of the tables below this node can be locked above it (plan/row_locks.h). */
bool rel_passes_rows(const struct rel *r);
/* Whether e is NULL when all columns of r are, and whether it then cannot be true. */
bool expr_is_null_with(const struct expr *e, const struct rel *r);
bool expr_rejects_null(const struct expr *e, const struct rel *r);

/* The nodes above one that a walk visits, the nearest first. */
struct rel_path {
    struct rel *rel;
    const struct rel_path *above;
};

/* Whether an outer join on the path can turn a missing row of r into a result with NULLs. */
bool rel_is_nullable(const struct query *q, const struct rel *r, const struct rel_path *above);

/* Whether it passes columns to a user's function, other than an inlined one that is written in SQL or
 * cannot fail. PostgreSQL takes such a call for costly, and makes it after other conditions and after a
 * LIMIT. Applications rely on that to keep it from rows for which it would fail. */
bool expr_is_late(const struct expr *e);
/* Whether it has an inlined call of a VOLATILE function that can fail. PostgreSQL makes such a call even
 * in a column that nobody reads. */
bool expr_is_kept(const struct expr *e);

/* Whether a WITH query depends on an outer row or on a step of a recursion, and has side effects or
 * locks, so that it is computed once for each of those (plan/shared_results.h). */
bool cte_is_shared(const struct cte *c);
/* Whether r or one of its sub-selects reads a WITH query that changes with each step of this recursion. */
bool rel_reads_work(const struct query *q, const struct rel *r, int work);
/* Whether a sub-select of e reads c, which must be correlated. */
bool expr_reads_cte(const struct query *q, const struct expr *e, const struct cte *c);

/* Whether it has a subquery that may fail or have a side effect, and must not run unless a row needs it. */
bool subquery_needs_guard(const struct query *q, const struct expr *e);

#endif
