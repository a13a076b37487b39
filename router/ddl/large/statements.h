/* What the statements of ddl/ do to large objects. They change rows, not descriptors. */
#ifndef ROUTER_DDL_LARGE_STATEMENTS_H
#define ROUTER_DDL_LARGE_STATEMENTS_H

#include "store.h"

#include "ddl/ddl.h"

/* The owner and the privileges of one large object. */
struct large_privileges {
    uint32_t database, oid, owner;
    struct acl *acl;
};
typedef struct status *(*large_privileges_fn)(void *ctx, const struct large_privileges *o);

struct status *large_ddl_comment(struct ddl *d, const PgQuery__CommentStmt *s) STATUS_MUST_CHECK;
struct status *large_ddl_alter_owner(struct ddl *d,
                                     const PgQuery__AlterOwnerStmt *s) STATUS_MUST_CHECK;

/* GRANT and REVOKE: fn changes the privileges of the object with that number, which is then stored. */
struct status *large_change_privileges(struct ddl *d, const PgQuery__Node *number,
                                       large_privileges_fn fn, void *ctx) STATUS_MUST_CHECK;
/* Calls fn for each object of the database that the role owns, or whose privileges name it. All
 * objects are read for that. */
struct status *large_privileges_of_role(struct ddl *d, uint32_t database, uint32_t role,
                                        large_privileges_fn fn, void *ctx) STATUS_MUST_CHECK;
/* REASSIGN OWNED and DROP OWNED. */
struct status *large_reassign_owned(struct ddl *d, uint32_t from, uint32_t to) STATUS_MUST_CHECK;
struct status *large_drop_owned(struct ddl *d, uint32_t role) STATUS_MUST_CHECK;

#endif
