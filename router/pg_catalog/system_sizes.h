/*
 * The sizes of databases, tables and indexes.
 *
 * The sizes of the shards come from their last heartbeats. A loop keeps them for 100 ms, unless the switch
 * catalog_shortcuts is off. A large shard with a single index counts whole. In any other shard, each index
 * is measured by a sample (stats/live_size.h).
 *
 * A database counts a shard whole if no other has keys there. A shared shard is asked for the sizes of the
 * database's indexes, about a thousand in a call. The more time that has taken, the longer a loop keeps the results.
 */
#ifndef ROUTER_PG_CATALOG_SYSTEM_SIZES_H
#define ROUTER_PG_CATALOG_SYSTEM_SIZES_H

#include "router/env.h"

/* Of all databases if database_id is 0. It can be NULL, as in relation_bytes(). */
struct status *database_bytes(struct fiber *f, const struct plan_env *env, uint32_t database_id,
                              struct datum *out) STATUS_MUST_CHECK;

struct stored_choice {
    bool has_rows;
    bool has_indexes;   /* all that pg_index lists */
    uint32_t index_oid; /* one index; or 0 */
    bool is_logical;    /* before compression */
};

/* The size of the chosen parts of a table, each rounded up to whole pages. It is NULL if a shard does not
 * answer soon, so that tables can be listed during an outage. */
struct status *relation_bytes(struct fiber *f, const struct plan_env *env,
                              const Sherd__V1__TableDesc *t, struct stored_choice choice,
                              struct datum *out) STATUS_MUST_CHECK;

struct table_stats;
/* The mean bytes of an index's key columns. The statistics may be NULL. */
double index_key_bytes(const struct table_stats *s, const Sherd__V1__TableDesc *t,
                       const Sherd__V1__IndexDesc *ix);

#endif
