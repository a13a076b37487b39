/* The options of a COPY statement: copy_options.c. */
#ifndef ROUTER_PLAN_COPY_OPTIONS_H
#define ROUTER_PLAN_COPY_OPTIONS_H

#include "analyze/analyze.h"
#include "router/plan.h"

#define COPY_OPTIONS_MAX 14

struct copy_options {
    const PgQuery__DefElem *given[COPY_OPTIONS_MAX];
    const char *delimiter, *quote, *escape; /* as written */
};

/* All but those that name columns. spec->is_from is set. */
struct status *copy_options_read(struct analyzer *z, const PgQuery__CopyStmt *stmt,
                                 struct copy_options *o, struct copy_spec *spec) STATUS_MUST_CHECK;
/* Those that name columns, once spec->cols is known. t: NULL for a query. */
struct status *copy_options_columns(struct analyzer *z, const struct copy_options *o,
                                    const Sherd__V1__TableDesc *t,
                                    struct copy_spec *spec) STATUS_MUST_CHECK;

#endif
