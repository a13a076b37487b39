/* ALTER TABLE ... SET or RESET (sharding, shards), and what a move of rows (archive/move.h) shares
 * with a rewrite. */
#ifndef ROUTER_DDL_RESHARD_H
#define ROUTER_DDL_RESHARD_H

#include "ddl/ddl.h"

/* sharding.c: takes the options, which are all about placement, into t, the new form of `old`, and
 * puts it; with all rows anew if that has changed them. */
struct status *sharding_alter(struct ddl *d, const Sherd__V1__TableDesc *old,
                              Sherd__V1__TableDesc *t, size_t n, PgQuery__Node *const *options,
                              bool is_reset) STATUS_MUST_CHECK;

/* rekey(), and then the co-locations that have waited for this key. */
struct status *sharding_add_key(struct ddl *d, const Sherd__V1__TableDesc *t,
                                Sherd__V1__IndexDesc *pk) STATUS_MUST_CHECK;
bool sharding_waits_for_key(struct ddl *d, const Sherd__V1__TableDesc *t);

/* rewrite.c: pk takes the place of t's hidden key; its name is added to the change. */
void rekey_descriptor(struct ddl *d, Sherd__V1__TableDesc *t, Sherd__V1__IndexDesc *pk);
/* Adds to the change: foreign keys follow the indexes of `old` to their new ids. */
struct status *move_references(struct ddl *d, const Sherd__V1__TableDesc *old,
                               Sherd__V1__TableDesc *fresh) STATUS_MUST_CHECK;
/* Checks the options of a resharding, and only sets the new sharding in t. */
struct status *sharding_plan(struct ddl *d, Sherd__V1__TableDesc *t, size_t n,
                             PgQuery__Node *const *options, bool is_reset,
                             bool *out_is_dry) STATUS_MUST_CHECK;

#endif
