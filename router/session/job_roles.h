/*
 * A pg_cron job names its role. At no moment is a job active under a name that has passed to another role, so a
 * copy of cron.job means the same roles as its original. Two rules see to that:
 *
 * 1. A transaction that changes cron.job notes which roles the names mean. It cannot commit if
 *    another transaction has given one of those names to another role, or has taken the caller's.
 * 2. A transaction that gives a name to a role commits only if no database has an active job of that name.
 *    If the name is free, those jobs have no role and are deactivated first. Otherwise the transaction fails.
 */
#ifndef ROUTER_SESSION_JOB_ROLES_H
#define ROUTER_SESSION_JOB_ROLES_H

#include "router/session.h"

#include "sherd/v1/catalog.pb-c.h"

struct catalog;
struct change;
struct schema_txn;

/* Notes the roles for which the innermost routine may schedule a job. */
void job_roles_note_caller(struct session *s, const struct catalog *c, const char *caller);
/* For the trigger of cron.job: tells the scheduler of the change if the transaction commits. */
struct status *job_roles_announce(struct fiber *f, struct session *s,
                                  const struct catalog *c) STATUS_MUST_CHECK;
struct status *job_roles_before_commit(struct fiber *f, struct session *s) STATUS_MUST_CHECK;
/* Rule 2, for the change that gives the name. `own` is its transaction, or NULL if it has none. */
struct status *job_roles_clear_name(struct fiber *f, struct router *r, struct schema_txn *own,
                                    const char *name, struct change *change) STATUS_MUST_CHECK;
/* Deactivates the jobs of a cron.job whose roles are in doubt, and logs `why` for each. */
struct status *job_roles_deactivate_all(struct fiber *f, struct router *r, const struct catalog *c,
                                        const Sherd__V1__TableDesc *jobs,
                                        const char *why) STATUS_MUST_CHECK;

#endif
