/* The elements of an index, a partition key or a conflict target. */
#ifndef ROUTER_ANALYZE_KEY_ELEMENT_H
#define ROUTER_ANALYZE_KEY_ELEMENT_H

#include "analyze.h"

/* An element that is written as an expression, but is only a column: (name), (name COLLATE "C"). */
struct plain_element {
    const Sherd__V1__ColumnDesc *column; /* NULL: it is a real expression */
    PgQuery__Node **collation;           /* the name in its outermost COLLATE clause */
    size_t ncollation;
};

/* `what` names the place in errors. */
struct status *key_element_column(struct fiber *f, const struct plan_env *env, struct arena *a,
                                  const Sherd__V1__TableDesc *t, const PgQuery__Node *expr,
                                  const char *what, struct plain_element *out) STATUS_MUST_CHECK;

#endif
