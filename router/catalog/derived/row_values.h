/*
 * Comparisons, hashes and keys of a row value use its bytes, so a dropped field must be NULL in it.
 *
 * A drop *clears* the field in all stored values, and says so in the descriptor (ddl/type/dropped_field.h).
 * Older snapshots then cannot read those tables. Parameters, variables and literals can be older than
 * their type, so they are cleared when they are used.
 *
 * Earlier releases did not clear, so their dropped fields are *uncleared* until REINDEX TABLE, which needs
 * a finished upgrade. Until then:
 *   1. The router clears the values that it reads (exec/read/cleared_rows.h), and the shards compute nothing.
 *   2. No query uses a key that may contain such a field.
 *   3. The rows of a table with such a key can be neither written nor locked (analyze/uncleared_keys.h).
 */
#ifndef ROUTER_CATALOG_DERIVED_ROW_VALUES_H
#define ROUTER_CATALOG_DERIVED_ROW_VALUES_H

#include "router/env.h"

/* The descriptor of a row type, or of the elements of an array of one; else nullptr. */
const Sherd__V1__TypeDesc *row_type_in(const struct catalog *c, type_oid type);
/* At any depth. The type may be any, as below. */
bool row_has_dropped_field(const struct catalog *c, type_oid type);
/* If a dropped field has a value, at any depth, it replaces *io and sets *io_is_changed. 42804 if a field
 * has got another type since the value was made, or if its addition has been rolled back. Of an array, only
 * the first element is tested for that. */
struct status *row_clear_dropped(const struct catalog *c, struct arena *a, type_oid type,
                                 struct datum *io, bool *io_is_changed) STATUS_MUST_CHECK;
/* The same, but it tests every element. It is for a literal or a variable that may have outlived a catalog. */
struct status *row_renew(const struct catalog *c, struct arena *a, type_oid type,
                         struct datum *io) STATUS_MUST_CHECK;
/* Whether values of the type may have a field in `then` that `now` has cleared. */
bool row_has_lost_field(const struct catalog *then, const struct catalog *now, type_oid type);

/* A row type with an uncleared field that is, or lies at any depth in, this type; or nullptr. */
const Sherd__V1__TypeDesc *type_find_uncleared(const struct catalog *c, type_oid type);
/* The same for the stored columns of a table. */
const Sherd__V1__TypeDesc *table_find_uncleared(const struct catalog *c,
                                                const Sherd__V1__TableDesc *t);
/* The table itself or its ancestor, if its partition key has one; else nullptr. */
const Sherd__V1__TableDesc *partition_key_find_uncleared(const struct catalog *c,
                                                         const Sherd__V1__TableDesc *t);

#endif
