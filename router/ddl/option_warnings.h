/* Warns of the options of a schema change that lack their effect (analyze/option_rows.h). */
#ifndef ROUTER_DDL_OPTION_WARNINGS_H
#define ROUTER_DDL_OPTION_WARNINGS_H

#include "ddl.h"

/* Once the statement has succeeded, so that each option that the user wrote is named only once. */
void options_warn(struct ddl *d, const PgQuery__Node *statement);

#endif
