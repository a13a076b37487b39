/* ALTER TABLE ... SET or RESET (sharding, shards): sharding.c. */
#ifndef ROUTER_DDL_RESHARD_H
#define ROUTER_DDL_RESHARD_H

#include "ddl.h"

/* Takes the options, which are all about placement, into t. The caller writes the rows anew if that
 * has changed it. */
struct status *sharding_alter(struct ddl *d, Sherd__V1__TableDesc *t, size_t n,
                              PgQuery__Node *const *options, bool is_reset) STATUS_MUST_CHECK;

#endif
