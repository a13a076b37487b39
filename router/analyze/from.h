/* What from.c and from_function.c share. */
#ifndef ROUTER_ANALYZE_FROM_H
#define ROUTER_ANALYZE_FROM_H

#include "analyze.h"

/* Whether an item of this very scope has the var. */
bool scope_owns(const struct scope *sc, int var);
struct status *from_system(struct analyzer *z, struct scope *sc, const struct system_table *sys,
                           const PgQuery__Alias *alias, int location,
                           struct rel **out) STATUS_MUST_CHECK;
/* *out_lateral: it uses items before it. */
struct status *from_function(struct analyzer *z, struct scope *sc, const PgQuery__RangeFunction *rf,
                             bool *out_lateral, struct rel **out) STATUS_MUST_CHECK;

#endif
