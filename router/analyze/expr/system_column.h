/* The columns that every table has without declaring them: tableoid, ctid, xmin, xmax, cmin, cmax. */
#ifndef ROUTER_ANALYZE_SYSTEM_COLUMN_H
#define ROUTER_ANALYZE_SYSTEM_COLUMN_H

#include "analyze/analyze.h"

bool has_system_column(const struct nsitem *it, const char *name);
/* The item of this block that the name alone means one of; or NULL. */
struct status *system_column_item(const struct scope *sc, const char *name,
                                  const struct nsitem **out) STATUS_MUST_CHECK;
/* Its value in sc; owner is the block that has the item. */
struct status *system_column(struct analyzer *z, struct scope *sc, struct scope *owner,
                             const struct nsitem *it, const char *name, int location,
                             struct expr **out) STATUS_MUST_CHECK;

#endif
