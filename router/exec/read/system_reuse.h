/*
 * A correlated sub-select or a lateral join opens its nodes once for each outer row. A part of it that
 * reads only system relations and nothing of the outer row gives the same rows each time, so the run
 * keeps them from the second time on. sherd.disable = catalog_shortcuts prevents that.
 */
#ifndef ROUTER_EXEC_SYSTEM_REUSE_H
#define ROUTER_EXEC_SYSTEM_REUSE_H

#include "exec/exec.h"

/* Leaves *out NULL if the node has to be opened as usual. */
struct status *system_reuse(struct run *r, struct arena *a, const struct pnode *n,
                            struct op **out) STATUS_MUST_CHECK;

#endif
