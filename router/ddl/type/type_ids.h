/*
 * Ids for types, collations and text search objects, whose oids have room for only 26 bits of id.
 * When the counter of object ids has passed that, they take low ids that nothing has or refers to.
 * That is safe because, unlike the id of a table, such an id is in no key and no request of a shard.
 */
#ifndef ROUTER_DDL_TYPE_TYPE_IDS_H
#define ROUTER_DDL_TYPE_TYPE_IDS_H

#include "ddl/ddl.h"

/* Takes `count` consecutive ids. */
struct status *type_ids_take(struct ddl *d, uint32_t count, uint32_t *out_first) STATUS_MUST_CHECK;

#endif
