/* The descriptors that a table has had since a snapshot, from the catalog history. */
#ifndef ROUTER_SCHEMA_TABLE_VERSIONS_H
#define ROUTER_SCHEMA_TABLE_VERSIONS_H

#include "schema_txn.h"

#include "sherd/v1/archive.pb-c.h"

/* The history is fetched when it is first needed, which costs a copy of the whole catalog. */
struct snapshot_history {
    struct fiber *f;
    struct router *router;
    struct arena *arena;
    uint64_t snapshot;
    Sherd__V1__MetaPastReply *reply;
};

/* The first is the one of the snapshot, or the one with which the table was created later. If the history
 * does not reach back that far, the first is newer than the snapshot too. The last is the present one. */
struct table_versions {
    const Sherd__V1__TableDesc **v;
    size_t n;
    bool is_new; /* The history shows that the table was created after the snapshot. */
};

struct status *table_versions_read(struct snapshot_history *h, const Sherd__V1__TableDesc *t,
                                   struct table_versions *out) STATUS_MUST_CHECK;

/* The 40001 for a table that a snapshot cannot read. */
struct status *table_changed_after_snapshot(const Sherd__V1__TableDesc *t) STATUS_MUST_CHECK;

#endif
