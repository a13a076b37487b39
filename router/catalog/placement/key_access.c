/* See key_access.h. */
#include "key_access.h"

#include "catalog/placement/colocation.h"
#include "sql/codec.h"

bool may_see_keys(struct actor a, const Sherd__V1__TableDesc *t)
{
    return !acl_has_policies(a, t) &&
           !status_consume(acl_need(a, acl_of_table(a.catalog, t), RIGHT_SELECT));
}

static bool may_read(const struct catalog *c, uint32_t role, const Sherd__V1__TableDesc *t)
{
    struct actor a = {c, t->database_id, role};
    return may_see_keys(a, t) &&
           !status_consume(acl_need_on(a, ACL_SCHEMA, t->schema_id, RIGHT_USAGE)) &&
           !status_consume(acl_need_on(a, ACL_DATABASE, t->database_id, RIGHT_CONNECT));
}

struct slice key_shown_to(const struct catalog *c, uint32_t role, struct slice key)
{
    if (key.len <= KEY_IDS_BYTES || actor_is_super((struct actor){c, 0, role})) {
        return key;
    }
    struct key_parts x = key_parts_of(c, key);
    if (x.index == NULL) { /* It has been dropped. With a bucket, it was co-located. */
        size_t ids_end = x.bucket >= 0 ? KEY_COLOCATED_END : KEY_IDS_BYTES;
        return slice_make(key.data, key.len < ids_end ? key.len : ids_end);
    }
    return x.columns.len == 0 || may_read(c, role, x.table)
               ? key
               : slice_make(key.data, key.len - x.columns.len);
}
