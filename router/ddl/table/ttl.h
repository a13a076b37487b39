/* The options of a row TTL (catalog/row_ttl.h) in CREATE TABLE and ALTER TABLE. */
#ifndef ROUTER_DDL_TABLE_TTL_H
#define ROUTER_DDL_TABLE_TTL_H

#include "catalog/row_ttl.h"
#include "ddl/ddl.h"

/* After the options of t, a private copy, have changed. It stores the expression in a normal form. */
struct status *ttl_take_options(struct ddl *d, Sherd__V1__TableDesc *t) STATUS_MUST_CHECK;
/* Removes them from t, a private copy, and commits that. */
struct status *ttl_remove(struct ddl *d, Sherd__V1__TableDesc *t) STATUS_MUST_CHECK;
/* After a column of the table and of those below it may have been given another type. */
struct status *ttl_check_columns(struct ddl *d, uint32_t table_id) STATUS_MUST_CHECK;
/* After a statement: each expression keeps the meaning that it had in `before`, or 2BP01. */
struct status *ttls_follow(struct ddl *d, struct catalog *before,
                           const PgQuery__Node *statement) STATUS_MUST_CHECK;
struct status *ttl_rename_column(struct ddl *d, Sherd__V1__TableDesc *t, const char *from,
                                 const char *to) STATUS_MUST_CHECK;

#endif
