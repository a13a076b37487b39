/* The rows that a table had at one moment, in the order of their keys. */
#ifndef ROUTER_ARCHIVE_MERGE_H
#define ROUTER_ARCHIVE_MERGE_H

#include "jobs.h"

struct row_source {
    struct router *router;
    uint64_t moment;
    struct place *place;                    /* NULL: the shards of this cluster */
    Sherd__V1__ArchiveSpace *const *spaces; /* of each backup, what it has of the table */
    size_t nspaces;
};

struct merge;
/* Those behind the key `after`. */
struct status *merge_open(struct fiber *f, struct arena *a, struct row_source *s,
                          const Sherd__V1__TableDesc *t, struct slice after,
                          struct merge **out) STATUS_MUST_CHECK;
/* Valid until the next call; NULL at the end. */
struct status *merge_next(struct fiber *f, struct merge *m,
                          const struct row_version **out) STATUS_MUST_CHECK;

#endif
