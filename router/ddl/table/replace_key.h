/*
 * ALTER TABLE ... DROP CONSTRAINT key, ADD PRIMARY KEY (columns) as one move of the rows (archive/move.h), so that
 * writers go on. Wherever the two commands would do more than exchange the key, they run under the table's lock.
 */
#ifndef ROUTER_DDL_TABLE_REPLACE_KEY_H
#define ROUTER_DDL_TABLE_REPLACE_KEY_H

#include "ddl/ddl.h"

/* cmds are the statement's two commands, in the order of their passes. Unless *out_is_done, nothing has happened. */
struct status *replace_key_online(struct ddl *d, const Sherd__V1__TableDesc *t,
                                  const PgQuery__AlterTableCmd *const *cmds,
                                  bool *out_is_done) STATUS_MUST_CHECK;
/* Whether a foreign key, a view or anything else keeps the primary key from being dropped. It needs no session. */
struct status *key_has_dependents(struct ddl *d, const Sherd__V1__TableDesc *t,
                                  bool *out) STATUS_MUST_CHECK;

#endif
