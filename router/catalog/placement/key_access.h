/* Keys hold values of rows. These functions decide who may see them, where a message or a view shows a key. */
#ifndef ROUTER_CATALOG_PLACEMENT_KEY_ACCESS_H
#define ROUTER_CATALOG_PLACEMENT_KEY_ACCESS_H

#include "catalog/acl.h"

/* Whether the actor has SELECT on the whole table, and no policy hides rows from it. */
bool may_see_keys(struct actor a, const Sherd__V1__TableDesc *t);

/* The key of any database, or the beginning of one. Unless the role could read its table, the result ends before the
 * first value, and names only the table, the index and the bucket. */
struct slice key_shown_to(const struct catalog *c, uint32_t role, struct slice key);

#endif
