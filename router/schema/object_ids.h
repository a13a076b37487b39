/* Ids for new catalog objects, which a router reserves in blocks from the metadata group. */
#ifndef ROUTER_SCHEMA_OBJECT_IDS_H
#define ROUTER_SCHEMA_OBJECT_IDS_H

#include "router/router.h"

/* Takes `count` consecutive ids. */
struct status *object_ids_take(struct fiber *f, struct router *r, uint32_t count,
                               uint32_t *out_first) STATUS_MUST_CHECK;

#endif
