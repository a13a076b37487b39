/* Calls of crosstab() and connectby(), which run queries of their own (session/routine/table_functions.h). */
#ifndef ROUTER_ANALYZE_TABLE_CALL_H
#define ROUTER_ANALYZE_TABLE_CALL_H

#include "analyze.h"

/* Does nothing for any other function. */
void table_call_prepare(struct analyzer *z, struct expr *call);

#endif
