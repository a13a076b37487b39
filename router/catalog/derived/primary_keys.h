/* The primary keys that PostgreSQL gives its system catalogs. */
#ifndef ROUTER_CATALOG_DERIVED_PRIMARY_KEYS_H
#define ROUTER_CATALOG_DERIVED_PRIMARY_KEYS_H

#include "catalog/system.h"

enum { SYSTEM_KEY_COLUMNS_MAX = 4 };

/* Writes the positions of the key's columns, and returns their number. That is 0 if there is no key. */
int system_primary_key(const struct system_table *t, int out[SYSTEM_KEY_COLUMNS_MAX]);

#endif
