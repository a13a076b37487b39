/* The interface of check/: its table functions. README.md has the design. */
#ifndef ROUTER_CHECK_CHECK_H
#define ROUTER_CHECK_CHECK_H

#include "exec/read/system_rows.h"

/* Checks the tables that the function's arguments name, or all tables of the database, and
 * produces one row for each finding. */
struct status *system_fill_check(struct fiber *f, struct exec *x,
                                 struct system_rows *rows) STATUS_MUST_CHECK;
/* Produces one row for each stored definition that is refused. */
struct status *system_fill_refused_definitions(struct fiber *f, struct exec *x,
                                               struct system_rows *rows) STATUS_MUST_CHECK;

#endif
