/* The nodes of the three join methods, for a REL_JOIN whose left input has been built. */
#ifndef ROUTER_PLAN_PHYSICAL_JOIN_H
#define ROUTER_PLAN_PHYSICAL_JOIN_H

#include "pnode.h"

struct status *physical_hash_join(struct planner *p, struct rel *r, struct pnode *left,
                                  struct pnode *right, struct pnode **out) STATUS_MUST_CHECK;
/* A lateral join. */
struct status *physical_apply_join(struct planner *p, struct rel *r, struct pnode *left,
                                   struct pnode *right, struct pnode **out) STATUS_MUST_CHECK;
/* Sets *out to NULL if the estimate has chosen another method, or if no index fits. */
struct status *physical_lookup_join(struct planner *p, struct rel *r, struct pnode *left,
                                    struct pnode **out) STATUS_MUST_CHECK;

#endif
