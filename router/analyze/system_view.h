/* System relations that are queries, in FROM. */
#ifndef ROUTER_ANALYZE_SYSTEM_VIEW_H
#define ROUTER_ANALYZE_SYSTEM_VIEW_H

#include "analyze.h"

#include "catalog/system.h"

struct status *system_view_item(struct analyzer *z, const struct system_table *view,
                                struct nsitem **out_item, struct rel **out) STATUS_MUST_CHECK;

#endif
