/*
 * A pg_cron job names its role, and the scheduler binds that name to an oid only after the job has
 * committed. These rules keep the name from passing to another role before that:
 *
 * 1. A transaction that changes cron.job notes which roles the names mean. It cannot commit if
 *    another transaction has given one of those names to another role, or has taken the caller's.
 * 2. A transaction that gives a name to a role waits at its commit while an unbound job has that name.
 * 3. The scheduler binds no job of another database, such as a branch. So that transaction deactivates those.
 */
#ifndef ROUTER_SESSION_JOB_ROLES_H
#define ROUTER_SESSION_JOB_ROLES_H

#include "router/session.h"

struct catalog;

/* Notes the roles for which the innermost routine may schedule a job. */
void job_roles_note_caller(struct session *s, const struct catalog *c, const char *caller);
/* For the trigger of cron.job: tells the scheduler of the change if the transaction commits. */
struct status *job_roles_announce(struct fiber *f, struct session *s,
                                  const struct catalog *c) STATUS_MUST_CHECK;
struct status *job_roles_before_commit(struct fiber *f, struct session *s) STATUS_MUST_CHECK;

#endif
