/* sherd_cancel_job(): the one way to cancel a job of any kind that sherd_jobs lists. */
#ifndef ROUTER_SESSION_FUNCTIONS_CANCEL_JOB_H
#define ROUTER_SESSION_FUNCTIONS_CANCEL_JOB_H

#include "router/session.h"

/* `kind` is a name of sherd_jobs, or NULL for any. If the job exists but is not cancelled, the session
 * gets a warning that says what to do instead. */
struct status *cancel_job(struct fiber *f, struct session *s, uint64_t id, const char *kind,
                          bool *out_cancelled) STATUS_MUST_CHECK;

#endif
