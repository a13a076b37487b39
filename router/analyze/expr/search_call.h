/* Calls of text search functions with users' configurations and dictionaries. */
#ifndef ROUTER_ANALYZE_SEARCH_CALL_H
#define ROUTER_ANALYZE_SEARCH_CALL_H

#include "analyze/analyze.h"

/* If the call may apply a user's object, makes it independent of the catalog (sql/search_recipe.h). */
void search_call_bind(struct analyzer *z, struct expr *call);

#endif
