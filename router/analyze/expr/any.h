/* `left op ANY (array)` and ALL. */
#ifndef ROUTER_ANALYZE_ANY_H
#define ROUTER_ANALYZE_ANY_H

#include "analyze/analyze.h"

/* op: as make_op() takes it. */
struct status *make_any(struct analyzer *z, const char *op, struct expr *left, struct expr *array,
                        bool is_all, int location, struct expr **out) STATUS_MUST_CHECK;

#endif
