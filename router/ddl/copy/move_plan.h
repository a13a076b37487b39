/* Planning and storing the job that moves a table's rows to new keys. archive/move.h runs it. */
#ifndef ROUTER_DDL_COPY_MOVE_PLAN_H
#define ROUTER_DDL_COPY_MOVE_PLAN_H

#include "copy_job.h"

#define MOVE_OVERTAKEN "55006" /* SQLSTATE of a job whose tables have changed */

struct moving {
    const Sherd__V1__TableDesc *old;
    Sherd__V1__TableDesc *fresh;
};

struct move {
    struct moving *v; /* the table that was named, then those that are co-located with it */
    int n, cap;
    struct job_run *run;
    uint64_t version; /* of this run's writes */
    uint64_t changes; /* rows, in the last round */
};

static inline bool move_changes_key(const struct moving *t)
{
    return t->old->indexes[0]->oid != t->fresh->indexes[0]->oid;
}

/* Moving a table's rows to new keys beside its writers. It is possible for an ALTER TABLE
 * that is all of its transaction, and commits by itself. wanted: t with another sharding, or with a
 * primary key. */
bool move_is_possible(const struct ddl *d, const Sherd__V1__TableDesc *t);
/* The same, for a caller that makes one move of all commands of the statement. */
bool move_stands_alone(const struct ddl *d, const Sherd__V1__TableDesc *t);
struct status *move_table(struct ddl *d, const Sherd__V1__TableDesc *t,
                          const Sherd__V1__TableDesc *wanted) STATUS_MUST_CHECK;
/* Reads the rows, and tells in notices what would be written. */
struct status *move_dry_run(struct ddl *d, const Sherd__V1__TableDesc *t,
                            const Sherd__V1__TableDesc *wanted) STATUS_MUST_CHECK;

/* The table and those in its buckets, with only `old` set. */
struct status *move_group(struct ddl *d, const Sherd__V1__TableDesc *t,
                          struct move *out) STATUS_MUST_CHECK;

/* Whether new buckets get their shards before the copy. The shard of a reference table cannot be split
 * until the switch. */
bool move_splits_first(const struct moving *t);
uint32_t move_table_id(struct arena *a, const Sherd__V1__ArchiveJob *job); /* 0: it is no move */
/* Looks at the scheduler's wish for more buckets. */
struct status *move_grow(struct fiber *f, struct router *r, uint64_t space) STATUS_MUST_CHECK;

#endif
