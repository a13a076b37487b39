/*
 * At REPEATABLE READ, CREATE TABLE AS and REFRESH read the rows of the snapshot through the present
 * definitions, as in PostgreSQL. They fail where a schema change has rewritten data that they read.
 * They also fail where newer data may be either moved or new, as in a table or column that may have replaced
 * another one.
 *
 * The rows decide that. The catalog history, if it reaches back to the snapshot, says where to look.
 */
#ifndef ROUTER_DDL_TABLE_FILL_SNAPSHOT_H
#define ROUTER_DDL_TABLE_FILL_SNAPSHOT_H

#include "ddl/ddl.h"

/* Returns 40001, or marks partitions as unreadable in the plan, which must not be shared. At
 * SERIALIZABLE, the commit finds a changed table. */
struct status *fill_snapshot_check(struct ddl *d, struct plan *p) STATUS_MUST_CHECK;

#endif
