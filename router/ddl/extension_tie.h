/* ALTER ... [NO] DEPENDS ON EXTENSION (catalog/extensions/extension_ties.h). */
#ifndef ROUTER_DDL_EXTENSION_TIE_H
#define ROUTER_DDL_EXTENSION_TIE_H

#include "ddl.h"

struct status *ddl_tie_to_extension(struct ddl *d,
                                    const PgQuery__AlterObjectDependsStmt *s) STATUS_MUST_CHECK;

#endif
