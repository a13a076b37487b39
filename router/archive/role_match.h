/*
 * Which role of this cluster each role of a backup is. The rest of the planner binds roles by their names, so
 * this gives the backup's roles their present names first.
 *
 * 1. A role of this cluster is followed by its id. An id alone proves nothing, because a copy of the disks and
 *    a promoted standby may give it out again. So its name must be the present or a former one.
 * 2. A role that an earlier restore has made or bound is that one again (ddl/access/former_roles.h).
 * 3. A dropped role comes back, under another name if a later role has taken its own.
 * 4. Any other role of another cluster is its namesake.
 * 5. A role is *in doubt* if the evidence contradicts itself. A restore that needs such a role is refused.
 */
#ifndef ROUTER_ARCHIVE_ROLE_MATCH_H
#define ROUTER_ARCHIVE_ROLE_MATCH_H

#include "plan.h"

/* Reads the value of RESTORE's option `roles`. */
struct status *role_rule_read(const char *value, enum role_rule *out) STATUS_MUST_CHECK;
/* restore_wish.origin for the backups of a place with this identity, which is NULL if it cannot be read. */
uint64_t role_origin_of(struct ddl *d, const Sherd__V1__ArchiveIdentity *identity, bool is_own);

/* Before the objects are looked up by their names. */
struct status *roles_match(struct planning *p) STATUS_MUST_CHECK;
bool role_is_in_doubt(const struct planning *p, const struct object *role);
/* The role that has this name in the backup, or NULL. */
struct object *role_named_in_backup(const struct planning *p, const char *name);
/* Once the objects are chosen: refuses a needed role that is in doubt, and tells of those with other names. */
struct status *roles_confirm(const struct planning *p) STATUS_MUST_CHECK;
/* Once the objects have their ids: adds to the change which roles they have become. */
void roles_remember(const struct planning *p);

/* pg_cron's jobs name their roles. This lists the names that still mean the roles of the backup, if a
 * cron.job is restored. The other jobs are deactivated as their rows are written. */
void roles_list_for_jobs(const struct planning *p, struct arena *a, Sherd__V1__RestorePlan *plan);

#endif
