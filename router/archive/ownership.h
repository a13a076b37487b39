/*
 * An archive writes and deletes only at a location that has its own backups. A wrong mount can show it those of
 * another archive, and a cluster that was put back from disk copies finds those of the history that it has left.
 */
#ifndef ROUTER_ARCHIVE_OWNERSHIP_H
#define ROUTER_ARCHIVE_OWNERSHIP_H

#include "jobs.h"

/* Refuses a location that has been claimed for other backups. An unclaimed one passes. */
struct status *place_need_archive(struct fiber *f, struct place *p, const char *url,
                                  uint64_t archive_id) STATUS_MUST_CHECK;
/* Refuses a location at which a restore would take another history's backup for one of this archive's. */
struct status *place_need_history(struct fiber *f, struct router *r, struct place *p,
                                  const Sherd__V1__ArchiveDesc *x) STATUS_MUST_CHECK;

#endif
