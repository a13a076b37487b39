/* What the statements of ddl/ do to large objects. They change rows, not descriptors. */
#ifndef ROUTER_LARGE_STATEMENTS_H
#define ROUTER_LARGE_STATEMENTS_H

#include "store.h"

#include "ddl/ddl.h"

/* The object that a statement names by its number, to be changed. */
struct status *large_named(struct ddl *d, const PgQuery__Node *number,
                           struct large_store *out_store,
                           struct large_object *out) STATUS_MUST_CHECK;
struct status *large_ddl_comment(struct ddl *d, const PgQuery__CommentStmt *s) STATUS_MUST_CHECK;
struct status *large_ddl_alter_owner(struct ddl *d,
                                     const PgQuery__AlterOwnerStmt *s) STATUS_MUST_CHECK;

/* Each object of the database that the role owns, or whose privileges name it. All objects are
 * read for that. */
typedef struct status *(*large_visit)(const struct large_store *s, const struct large_object *o,
                                      void *ctx);
struct status *large_each_of_role(struct ddl *d, uint32_t database, uint32_t role, large_visit fn,
                                  void *ctx) STATUS_MUST_CHECK;
/* REASSIGN OWNED and DROP OWNED. */
struct status *large_reassign_owned(struct ddl *d, uint32_t from, uint32_t to) STATUS_MUST_CHECK;
struct status *large_drop_owned(struct ddl *d, uint32_t role) STATUS_MUST_CHECK;

#endif
