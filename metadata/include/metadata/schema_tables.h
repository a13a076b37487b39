/* The tables and views of one schema, at a cost that does not depend on the rest of the catalog. */
#ifndef METADATA_SCHEMA_TABLES_H
#define METADATA_SCHEMA_TABLES_H

#include "metadata/catalog.h"

/* Calls fn in the order of their names, until it returns false. */
void catalog_each_table_in(const struct catalog *c, uint32_t schema_id,
                           bool (*fn)(void *ctx, const Sherd__V1__TableDesc *d), void *ctx);
/* Whether it has a table, a view, a sequence or a type. */
bool catalog_has_names_in(const struct catalog *c, uint32_t schema_id);

#endif
