/*
 * A statement resolves its names in a catalog that has every schema change which was committed before
 * the statement began, on any node. The catalog lease provides that, usually without a call.
 *
 * What a statement does once the lease has run out is known only from its plan. So the plan is looked
 * up or made first, and once more if the catalog then turns out to have been old.
 */
#ifndef ROUTER_SESSION_CURRENT_NAMES_H
#define ROUTER_SESSION_CURRENT_NAMES_H

#include "router/plan.h"

/* `revision` is that of the catalog in which the plan was made or found valid. If *out_is_current is
 * false, the session has a newer one now, which need not be confirmed again. */
struct status *current_names_confirm(struct fiber *f, struct session *s, const struct plan *p,
                                     uint64_t revision, bool *out_is_current) STATUS_MUST_CHECK;
/* The same for a plan that may be NULL. Unless it is confirmed, it is released and set to NULL. */
struct status *current_names_keep(struct fiber *f, struct session *s, uint64_t revision,
                                  struct plan **io) STATUS_MUST_CHECK;
/* Before a name is looked up outside of a plan. */
struct status *current_names_await(struct fiber *f, struct session *s) STATUS_MUST_CHECK;

#endif
