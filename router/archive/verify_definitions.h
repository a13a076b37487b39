/* The part of VERIFY that plans a restore, and computes the entries of expression and partial indexes. */
#ifndef ROUTER_ARCHIVE_VERIFY_DEFINITIONS_H
#define ROUTER_ARCHIVE_VERIFY_DEFINITIONS_H

#include "jobs.h"

/* For the last backup of each chain, or if v->is_quick for the newest one. 55000 if an index cannot be restored.
 * That is no damage of the files, and another backup would not help. */
struct status *verify_definitions(struct fiber *f, struct router *r, struct place *p,
                                  const struct verification *v) STATUS_MUST_CHECK;

#endif
