/* Keys in an operator's words: the row at which to split a shard, and what a salvage has lost. */
#ifndef ROUTER_ROW_KEY_H
#define ROUTER_ROW_KEY_H

#include "router/router.h"

/* text: table [[DATABASE.]SCHEMA.]NAME (VALUE, ...), with values of the leading columns of the primary
 * key, bare or in single quotes. The row need not exist. The key lives in the arena. */
struct status *router_row_key(struct router *r, const char *text, struct arena *a,
                              struct slice *out) STATUS_MUST_CHECK;

struct lost_keys {
    struct slice start, end;    /* An empty end is the end of all keys. */
    struct slice before, after; /* the nearest keys that are left; either may be empty */
};
/* Appends a line for each index of the table that has keys in the range. `what` is the part of them that is
 * lost, such as "older versions", or NULL. */
void router_describe_lost_keys(const Sherd__V1__TableDesc *t, const char *name, const char *what,
                               const struct lost_keys *keys, struct buf *out);

#endif
