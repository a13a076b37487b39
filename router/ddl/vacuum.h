/* What VACUUM does to a table: its shards collect garbage and compact their files at once. */
#ifndef ROUTER_DDL_VACUUM_H
#define ROUTER_DDL_VACUUM_H

#include "ddl.h"
#include "sherd/v1/vacuum.pb-c.h"

struct vacuum { /* of one statement */
    bool is_full, is_verbose;
    bool has_failed;                    /* A shard did not answer, so no further ones are tried. */
    Sherd__V1__MetaGcLimitReply *limit; /* NULL until the first table */
};

/* Fails only if the statement is cancelled. Other trouble is a warning, since GC goes on by itself. */
struct status *vacuum_table(struct ddl *d, struct vacuum *v,
                            const Sherd__V1__TableDesc *t) STATUS_MUST_CHECK;

#endif
