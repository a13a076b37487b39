/* Whose identity a column has, for writes and in the catalogs. */
#ifndef ROUTER_CATALOG_DERIVED_IDENTITY_COLUMN_H
#define ROUTER_CATALOG_DERIVED_IDENTITY_COLUMN_H

#include "catalog/table.h"
#include "router/env.h"

/* Returns c itself, or from version 17 on the identity column of a table of which t is a partition. */
static inline const Sherd__V1__ColumnDesc *identity_column(const struct plan_env *env,
                                                           const Sherd__V1__TableDesc *t,
                                                           const Sherd__V1__ColumnDesc *c)
{
    if (c->identity != 0 || c->dropped || env_postgres_version(env) < 17) {
        return c;
    }
    while (t->parent_id != 0 && (t = catalog_table_by_id(env->catalog, t->parent_id)) != nullptr) {
        const Sherd__V1__ColumnDesc *above = table_column(t, c->name);
        if (above != nullptr && above->identity != 0) {
            return above;
        }
    }
    return c;
}

#endif
