/*
 * A node uses the ids of its temporary objects again, so that creating and dropping them consumes none.
 *
 * The node remembers the ids that it has given to such objects, in memory only. Forgetting one is always safe: it is
 * then an ordinary id, which never returns. A restart, a change of the site's role and any doubt do that.
 *
 * Each table or view that has the id is a *generation* of it, with versions and index ids of its own
 * (metadata/table_ids.h). To shards, standbys and cached plans it looks like the same table after a rewrite.
 *
 * Invariants
 *  1 An id returns only on the node that has it, and only for a temporary object of the same kind. So backups,
 *    branches and change streams, which leave those out, never see an id twice.
 *  2 An id is freed only by a transaction of this node whose outcome is certain: it has dropped the object, or has
 *    failed to create it. As a second witness, the catalog must have no trace of the id when it is taken again.
 *  3 Generations share no key. All wipes of a freed id lie within their generation, and none fences the id for ever.
 *    So a wipe, a read or a write reaches no later table, however late it is and whichever release sends it.
 *  4 A generation's versions, and the fences that it causes, are at most the first version of the next one.
 *  5 A session keeps the id of its temporary schema, even if that was rolled back or dropped, until it lets go.
 *  6 The id of a sequence is forgotten when a setval() fails, since that may still arrive.
 *  7 No id returns while the nodes run different releases. Those up to 1.0.0-rc.1 would refuse the rows of a later
 *    generation until its creation has committed.
 *
 * Thread rule: any loop.
 */
#ifndef ROUTER_SCHEMA_TEMPORARY_IDS_H
#define ROUTER_SCHEMA_TEMPORARY_IDS_H

#include "router/env.h"

struct schema_txn;

enum temporary_kind : uint8_t {
    TEMPORARY_TABLE, /* or view */
    TEMPORARY_SEQUENCE,
    TEMPORARY_SCHEMA,
    TEMPORARY_PART, /* of a table: an index, a constraint, a trigger, a policy or statistics */
    TEMPORARY_KINDS
};

struct temporary_id {
    uint32_t id, generation;
};

/* A free id, or else a new one. The end of the transaction frees it, unless that commits its object. */
struct status *temporary_ids_take(struct fiber *f, struct schema_txn *s, enum temporary_kind kind,
                                  struct temporary_id *out) STATUS_MUST_CHECK;
/* Takes the id that a session has kept, for a new schema. False if that is not possible. */
bool temporary_ids_retake_schema(struct schema_txn *s, uint32_t id);
/* The schema is gone, and its session will not name it again. */
void temporary_ids_release_schema(struct router *r, uint32_t id);
void temporary_ids_forget(struct router *r, uint32_t id);
/* Whether the id may return after a drop, which then has to wipe only the table's generation. */
bool temporary_ids_may_return(struct router *r, const Sherd__V1__TableDesc *t);
/* The transaction has committed or aborted. It must be called before its catalog is refreshed. */
void temporary_ids_settle(struct schema_txn *s);
/* When a router is destroyed. */
void temporary_ids_free(struct router *r);

/* For tests: an id returns once this many later ones of its kind are free. */
void temporary_ids_set_delay(struct router *r, uint32_t count);

#endif
