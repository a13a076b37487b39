/* The key of a row that an operator names: for splitting a shard there. */
#ifndef ROUTER_ROW_KEY_H
#define ROUTER_ROW_KEY_H

#include "router/router.h"

/* text: table [[DATABASE.]SCHEMA.]NAME (VALUE, ...), with values of the leading columns of the primary
 * key, bare or in single quotes. The row need not exist. The key lives in the arena. */
struct status *router_row_key(struct router *r, const char *text, struct arena *a,
                              struct slice *out) STATUS_MUST_CHECK;

#endif
