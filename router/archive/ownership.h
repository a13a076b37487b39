/*
 * An archive writes and deletes only at a location that has its own backups. A wrong mount can show it those of
 * another archive, and a copy of a cluster finds those that the original has taken since.
 */
#ifndef ROUTER_ARCHIVE_OWNERSHIP_H
#define ROUTER_ARCHIVE_OWNERSHIP_H

#include "jobs.h"

/* Refuses a location that has been claimed for other backups. An unclaimed one passes. */
struct status *place_need_archive(struct fiber *f, struct place *p, const char *url,
                                  uint64_t archive_id) STATUS_MUST_CHECK;
/* Refuses a location with backups that are newer than all which the archive knows. */
struct status *place_need_history(struct fiber *f, struct router *r, struct place *p,
                                  const char *archive) STATUS_MUST_CHECK;

#endif
