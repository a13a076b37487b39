/* CREATE, ALTER and DROP SUBSCRIPTION. router/subscription/ does the work that they order. */
#ifndef ROUTER_DDL_SUBSCRIPTION_STATEMENTS_H
#define ROUTER_DDL_SUBSCRIPTION_STATEMENTS_H

#include "ddl/ddl.h"
#include "record.h"

/* Also RENAME, OWNER TO and COMMENT, which have one parse node for all kinds of objects. */
bool is_about_subscription(const PgQuery__Node *statement);
struct status *ddl_subscription(struct ddl *d, const PgQuery__Node *statement) STATUS_MUST_CHECK;
/* Those of all databases, with the changes of the transaction. */
struct status *subscriptions_of_owner(struct ddl *d, uint32_t role,
                                      struct subscription_list *out) STATUS_MUST_CHECK;
/* REASSIGN OWNED for those of the current database. */
struct status *subscriptions_reassign(struct ddl *d, uint32_t from,
                                      const PgQuery__RoleSpec *to) STATUS_MUST_CHECK;
/* 55006 if the database has a subscription. */
struct status *subscriptions_refuse_drop(struct ddl *d,
                                         const Sherd__V1__DatabaseDesc *db) STATUS_MUST_CHECK;

#endif
