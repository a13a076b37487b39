/* Names in parse trees, the lookup of types by name, and names as they are written in SQL text. */
#ifndef ROUTER_CATALOG_NAMES_H
#define ROUTER_CATALOG_NAMES_H

#include "objects.h"

#include <pg_query/pg_query.pb-c.h>

const char *node_string(const PgQuery__Node *n); /* NULL: not a string */
/* "pg_catalog.int4" -> "int4": the last part of a name list. */
const char *name_last(PgQuery__Node *const *names, size_t n);
type_oid type_desc_oid(const Sherd__V1__TypeDesc *t);
/* A user's type by its name, along the search path when schema is NULL; *out_array: the array of it
 * is meant. NULL: none. */
const Sherd__V1__TypeDesc *type_desc_named(const struct plan_env *env, const char *schema,
                                           const char *name, bool *out_array);
/* The type in a text that the catalog keeps, where others may rename it: "#<oid>"; else 0. */
type_oid type_token(const char *name);

/* With quotes when PostgreSQL would put them (keywords, upper case, odd characters). */
const char *quote_name(struct arena *a, const char *name);
/* The same as the session sees it: with quote_all_identifiers always, and as PostgreSQL 17 also
 * around that version's new keywords. */
const char *quote_name_in(const struct plan_env *env, struct arena *a, const char *name);
const char *quote_literal(struct arena *a, const char *text);
/* Qualified unless visible. */
const char *relation_text(const struct plan_env *env, struct arena *a, const struct relation *r);
const char *table_text(const struct plan_env *env, struct arena *a, const Sherd__V1__TableDesc *t);

#endif
