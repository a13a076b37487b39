/* The part of VERIFY that plans a restore, and computes the entries of the indexes that could fail. */
#ifndef ROUTER_ARCHIVE_VERIFY_DEFINITIONS_H
#define ROUTER_ARCHIVE_VERIFY_DEFINITIONS_H

#include "jobs.h"

/* For the last backup of each chain, or if v->is_quick for the newest one. 55000 if an index cannot be restored.
 * That is no damage of the files, and another backup would not help.
 * What it cannot check is a warning in the log, and in the session unless that is NULL. */
struct status *verify_definitions(struct fiber *f, struct router *r, struct place *p,
                                  const struct verification *v,
                                  struct session *session) STATUS_MUST_CHECK;

#endif
