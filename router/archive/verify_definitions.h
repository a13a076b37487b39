/* The part of VERIFY that loads the catalog of a backup, and prepares its indexes as a restore does. */
#ifndef ROUTER_ARCHIVE_VERIFY_DEFINITIONS_H
#define ROUTER_ARCHIVE_VERIFY_DEFINITIONS_H

#include "jobs.h"

/* For the last backup of each chain, or only for the newest one. 55000 if a table cannot be restored.
 * That is no damage of the files, and another backup would not help. */
struct status *verify_definitions(struct fiber *f, struct router *r, struct place *p,
                                  bool only_newest) STATUS_MUST_CHECK;

#endif
