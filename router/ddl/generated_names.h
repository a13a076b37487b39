/*
 * The names of constraints and indexes that a statement leaves unnamed, such as "t_a_key". As in PostgreSQL, a
 * number follows if the name is taken. An index needs a name that no relation of the schema has, and a
 * constraint one that no constraint of the schema's tables and domains has.
 *
 * `t` is the descriptor that the statement is building. `columns` is NULL or empty for a name without them.
 */
#ifndef ROUTER_DDL_GENERATED_NAMES_H
#define ROUTER_DDL_GENERATED_NAMES_H

#include "ddl.h"

char *choose_index_name(struct ddl *d, const Sherd__V1__TableDesc *t,
                        const Sherd__V1__IndexDesc *ix, const char *columns, const char *label);
char *choose_constraint_name(struct ddl *d, const Sherd__V1__TableDesc *t, const char *columns,
                             const char *label);
char *choose_domain_check_name(struct ddl *d, const Sherd__V1__TypeDesc *t);

/* Among its keys, checks and foreign keys. `except` may be NULL. */
bool table_has_constraint(const Sherd__V1__TableDesc *t, const char *name,
                          const Sherd__V1__ConstraintDesc *except);

#endif
