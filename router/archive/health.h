/*
 * Whether an archive can be believed: verification, by statement and on a schedule, and its verdict.
 *
 * Damage is recorded in the archive's descriptor, where views, metrics and `sherd status` find it.
 * It forces a full backup, so that new moments can be restored again. It stays on record until a
 * verification finds the archive whole: the files were put back, or the damaged backups have expired.
 */
#ifndef ROUTER_ROUTER_ARCHIVE_HEALTH_H
#define ROUTER_ROUTER_ARCHIVE_HEALTH_H

#include "jobs.h"

/* VERIFY ARCHIVE. The verdict is recorded for the archive that writes to that URL, if there is one. */
struct status *health_verify(struct fiber *f, struct router *r, const char *url,
                             struct verification *v, struct session *session) STATUS_MUST_CHECK;
/* Records a verdict in the archive of that name. `damage` is NULL if none was found. */
struct status *health_record(struct fiber *f, struct router *r, const char *name,
                             const struct verification *v,
                             const struct status *damage) STATUS_MUST_CHECK;
/* Starts a scheduled verification of the archive, which d has read, if one is due and this router
 * wins it. It commits the change in that case. */
struct status *health_look(struct ddl *d, Sherd__V1__ArchiveDesc *x) STATUS_MUST_CHECK;
uint64_t health_period_ms(const Sherd__V1__ArchiveDesc *x);

#endif
