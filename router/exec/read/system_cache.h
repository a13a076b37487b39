/*
 * The rows of whole system relations, which a loop keeps for a short while.
 *
 * Making all rows of pg_depend or pg_constraint means analyzing every stored definition, and a tool
 * such as pg_dump reads them many times in a row. Only relations of system_table_is_of_snapshot()
 * are kept. Their rows follow from the catalog snapshot and from what the session's texts depend on: its
 * database, role, search path, formats and version of PostgreSQL. All of that is the key of an entry.
 *
 * sherd.disable = catalog_shortcuts bypasses the cache.
 */
#ifndef ROUTER_EXEC_SYSTEM_CACHE_H
#define ROUTER_EXEC_SYSTEM_CACHE_H

#include "catalog/system.h"
#include "exec/exec.h"

struct system_cache;
struct cached_relation;

bool system_cache_takes(const struct plan_env *env, const struct pnode *scan);

/* These two return NULL if there is no entry. Otherwise it lasts as long as the arena. */
struct cached_relation *system_cache_find(const struct plan_env *env, const struct system_table *t,
                                          struct arena *a);
/* Copies the rows, which have all columns, unless they are too many. */
struct cached_relation *system_cache_add(const struct plan_env *env, const struct system_table *t,
                                         const struct batch_list *rows, struct arena *a);

/* Appends the scan's columns of all rows, or of those with the wanted oids. */
struct status *system_cache_read(struct cached_relation *c, const struct pnode *scan,
                                 const struct system_wanted *wanted, struct arena *a,
                                 struct batch_list *out) STATUS_MUST_CHECK;

void system_cache_destroy(struct system_cache *cache);

#endif
