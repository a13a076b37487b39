/* The interface of pg_catalog/, which the router gives to its sessions as hooks. */
#ifndef ROUTER_PG_CATALOG_SYSTEM_FILL_H
#define ROUTER_PG_CATALOG_SYSTEM_FILL_H

#include "exec/read/system_rows.h"

/* Produces the rows of the relation that system_rows_table(rows) names. */
struct status *system_fill(struct fiber *f, struct exec *x,
                           struct system_rows *rows) STATUS_MUST_CHECK;

/* Functions that look into the catalog (pg_get_indexdef, format_type, obj_description, to_regclass,
 * ...). *out_known is false for a function this part does not answer either. Results live in
 * x->arena. */
struct status *system_function(struct fiber *f, struct exec *x, const struct func_def *fn,
                               const struct datum *args, int nargs, struct datum *out,
                               bool *out_known) STATUS_MUST_CHECK;

#endif
