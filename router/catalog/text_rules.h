/* Which rules of text search a database follows. */
#ifndef ROUTER_CATALOG_TEXT_RULES_H
#define ROUTER_CATALOG_TEXT_RULES_H

#include "router/env.h"

/* The twin of f for the text search of the database (func_def.is_ascii_search). It is fixed for a
 * whole database: a query must make the lexemes that its columns hold. */
const struct func_def *func_with_search_rules(const struct plan_env *env, const struct func_def *f);
/* db may be NULL. */
bool database_has_ascii_search(const Sherd__V1__DatabaseDesc *db);
/* The warning for pg_dump if a column holds lexemes that a new database with the same locale would not
 * make; or NULL. */
struct status *search_rules_dump_warning(const struct catalog *c, uint32_t database);

#endif
