/* What a schema change that works through all rows of a table tells of its progress, and of its space.
 * That is only advice, so these functions fail only if the statement is cancelled or its client has gone. */
#ifndef ROUTER_DDL_OUTLOOK_H
#define ROUTER_DDL_OUTLOOK_H

#include "ddl.h"
#include "jobs/progress.h"

/* The index may be NULL. */
void outlook_begin(struct ddl *d, struct progress *p, const Sherd__V1__TableDesc *t,
                   const Sherd__V1__IndexDesc *index);
/* For a query that checks all rows of t. The caller counts them in p->step.rows. */
struct status *outlook_begin_check(struct ddl *d, struct progress *p,
                                   const Sherd__V1__TableDesc *t) STATUS_MUST_CHECK;
/* The next steps go through t and its partitions, if it has any, so their room is judged together. */
void outlook_expect_family(struct ddl *d, const Sherd__V1__TableDesc *t);
/* Counts rows of t that were read. When they have become many, it estimates how many there are in all. */
struct status *outlook_count(struct ddl *d, struct progress *p, const Sherd__V1__TableDesc *t,
                             int rows) STATUS_MUST_CHECK;
/* The same for rows of which so many new bytes were made. It also estimates whether all will fit. */
struct status *outlook_count_built(struct ddl *d, struct progress *p, const Sherd__V1__TableDesc *t,
                                   int rows, uint64_t bytes) STATUS_MUST_CHECK;
/* How many new bytes of t fit before a disk is low; infinite if no node has said. It can fail as any call. */
struct status *outlook_room(struct ddl *d, const Sherd__V1__TableDesc *t,
                            double *out_bytes) STATUS_MUST_CHECK;
/* Warns the client at once if the nodes have no room for so many new bytes of t. */
struct status *outlook_check_room(struct ddl *d, const Sherd__V1__TableDesc *t,
                                  uint64_t bytes) STATUS_MUST_CHECK;
/* The same for any work, named by `what`, whose bytes have as many replicas as t. The hint says how to end it. */
struct status *outlook_warn(struct ddl *d, struct session *s, const Sherd__V1__TableDesc *t,
                            const char *what, const char *hint, uint64_t bytes) STATUS_MUST_CHECK;

#endif
