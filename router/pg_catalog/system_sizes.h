/*
 * The sizes of tables: those of the shards by their last heartbeats, shared evenly among the tables
 * that a shard holds. They are computed for all tables at once, so a loop keeps them for 100 ms,
 * unless the switch catalog_shortcuts is off. A table that has only such shares is asked for rows, and its
 * size is one page if it has none.
 */
#ifndef ROUTER_PG_CATALOG_SYSTEM_SIZES_H
#define ROUTER_PG_CATALOG_SYSTEM_SIZES_H

#include "router/env.h"

/* Of a table, of a database if table_id is 0, or of all databases if both are 0. The logical size is
 * that before compression. */
struct status *stored_bytes(struct fiber *f, const struct plan_env *env, uint32_t table_id,
                            uint32_t database_id, bool is_logical, int64_t *out) STATUS_MUST_CHECK;

struct stored_parts {
    int64_t rows;
    int64_t indexes;   /* those that pg_index lists */
    int64_t one_index; /* the one that was asked for */
};

/* Divides stored_bytes() of a table among its rows and its indexes, in proportion to their estimated
 * sizes before compression. Each part is rounded up to whole pages. index_oid may be 0. */
struct status *stored_parts(struct fiber *f, const struct plan_env *env,
                            const Sherd__V1__TableDesc *t, uint32_t index_oid, bool is_logical,
                            struct stored_parts *out) STATUS_MUST_CHECK;

#endif
