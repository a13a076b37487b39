/* Plans for the values of one execution (plan/simplify.h). They are not cached. */
#ifndef ROUTER_SESSION_CUSTOM_PLAN_H
#define ROUTER_SESSION_CUSTOM_PLAN_H

#include "session_internal.h"

/* Replaces *io, a reference to the generic plan of statement i, by a custom plan if that may pay. */
struct status *session_plan_for_values(struct fiber *f, struct session *s,
                                       const struct parsed *parsed, int i,
                                       const struct datum *values,
                                       struct plan **io) STATUS_MUST_CHECK;
/* A new reference to the plan with which the statement runs for these values; NULL if it has none. */
struct status *prepared_plan_for_values(struct fiber *f, struct session *s, struct prepared *p,
                                        const struct datum *values,
                                        struct plan **out) STATUS_MUST_CHECK;

#endif
