/* ALTER DATABASE, and what it shares with CREATE and DROP. Private to ddl/. */
#ifndef ROUTER_DDL_ALTER_DATABASE_H
#define ROUTER_DDL_ALTER_DATABASE_H

#include "ddl.h"

struct status *database_alter(struct ddl *d, const PgQuery__AlterDatabaseStmt *s) STATUS_MUST_CHECK;
struct status *database_rename(struct ddl *d, const PgQuery__RenameStmt *s) STATUS_MUST_CHECK;
/* An option that can be changed later, too. */
struct status *database_set_option(struct ddl *d, Sherd__V1__DatabaseDesc *db,
                                   const PgQuery__DefElem *e) STATUS_MUST_CHECK;

#endif
