/* Values that hold ids of the catalog, for a copy of their table in which those ids are others:
 * arrays and rows name their types, and regclass and its kin are ids. */
#ifndef SQL_RENUMBER_H
#define SQL_RENUMBER_H

#include "sql/datum.h"
#include "sql/types.h"

struct value_ids {
    uint32_t (*map)(const void *ctx, uint32_t oid);       /* the types of elements and fields */
    uint32_t (*map_value)(const void *ctx, uint32_t oid); /* the objects that values name */
    const void *ctx;
};

bool type_has_ids(type_oid type);
/* type: the one that the value has had so far. */
struct status *value_renumber(struct arena *a, const struct value_ids *ids, type_oid type,
                              struct datum *io) STATUS_MUST_CHECK;

#endif
