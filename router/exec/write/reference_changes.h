/* The warning that a change of spatial_ref_sys does not reach stored results. */
#ifndef ROUTER_EXEC_WRITE_REFERENCE_CHANGES_H
#define ROUTER_EXEC_WRITE_REFERENCE_CHANGES_H

#include "router/plan.h"

/* Whether the table has a spatial index expression, or stores what a call may have transformed. */
bool reference_may_be_stored(const Sherd__V1__TableDesc *t);

/* For a statement that changes or deletes rows of any table. Both return the warning, or NULL. */
struct status *reference_change_warning(const struct catalog *c,
                                        const Sherd__V1__TableDesc *changed);
struct status *reference_plan_warning(const struct catalog *c, const struct plan *p);

#endif
