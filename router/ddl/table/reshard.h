/* ALTER TABLE ... SET or RESET (sharding, shards, colocate_with), and what a move of rows (archive/move.h) shares
 * with a rewrite. */
#ifndef ROUTER_DDL_RESHARD_H
#define ROUTER_DDL_RESHARD_H

#include "colocate.h"

/* sharding.c: takes the options, which are all about placement, into t, the new form of `old`, and
 * puts it; with all rows anew if that has changed them. */
struct status *sharding_alter(struct ddl *d, const Sherd__V1__TableDesc *old,
                              Sherd__V1__TableDesc *t, size_t n, PgQuery__Node *const *options,
                              bool is_reset) STATUS_MUST_CHECK;

/* Whether the keys of t differ from those of `old` by its sharding. */
bool sharding_moves_rows(const Sherd__V1__TableDesc *old, const Sherd__V1__TableDesc *t);
/* sharding_request() under a new job id. */
struct status *sharding_request_anew(struct ddl *d,
                                     const Sherd__V1__TableDesc *t) STATUS_MUST_CHECK;

/* rekey(), for a table that may be waiting to be co-located. */
struct status *sharding_add_key(struct ddl *d, const Sherd__V1__TableDesc *t,
                                Sherd__V1__IndexDesc *pk) STATUS_MUST_CHECK;

/* rewrite.c: few rows are rewritten in the time that the switch of a move would take. */
struct status *rekey_is_worth_moving(struct ddl *d, const Sherd__V1__TableDesc *t,
                                     bool *out) STATUS_MUST_CHECK;
/* Gives t the primary key by a move of its rows. */
struct status *rekey_online(struct ddl *d, const Sherd__V1__TableDesc *t,
                            Sherd__V1__IndexDesc *pk) STATUS_MUST_CHECK;
/* pk takes the place of t's primary or hidden key; its name is added to the change. */
void rekey_descriptor(struct ddl *d, Sherd__V1__TableDesc *t, Sherd__V1__IndexDesc *pk);
/* At the commit, wipes the keys of t from its oldest index id up to `to`. `fresh` takes its place. */
void rewrite_wipe_old(struct ddl *d, const Sherd__V1__TableDesc *t,
                      const Sherd__V1__TableDesc *fresh, uint32_t to);
/* Adds to the change: foreign keys follow the indexes of `old` to their new ids. */
struct status *move_references(struct ddl *d, const Sherd__V1__TableDesc *old,
                               Sherd__V1__TableDesc *fresh) STATUS_MUST_CHECK;
/* Checks the options of a resharding, and only sets the new sharding in t. */
struct status *sharding_plan(struct ddl *d, Sherd__V1__TableDesc *t, size_t n,
                             PgQuery__Node *const *options, bool is_reset,
                             bool *out_is_dry) STATUS_MUST_CHECK;

#endif
