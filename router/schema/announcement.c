/* See announcement.h. */
#include "announcement.h"

#include "metadata/key_kinds.h"
#include "schema_job.h"

#include "base/buggify.h"

static bool is_descriptor(struct slice key)
{
    const struct key_info *k = key_info_of(key);
    return k->cache == KEY_CACHE_DECODED &&
           !(k->kind == KEY_KIND_ROUTINE && bug_on(BUG_ROUTINE_NO_WAIT));
}

/* The schema that the key describes, or that of its relation or type; else 0. */
static uint32_t schema_of(const struct catalog *c, struct slice key)
{
    const Sherd__V1__TableDesc *table = catalog_table_by_id(c, schema_id_in(key, "table/"));
    if (table != NULL) {
        return table->schema_id;
    }
    const Sherd__V1__TypeDesc *type = catalog_type_by_id(c, schema_id_in(key, "type/"));
    if (type != NULL) {
        return type->schema_id;
    }
    const Sherd__V1__SequenceDesc *sequence = slice_has_prefix(key, slice_str("seq/"))
                                                  ? catalog_sequence_by_id(c, get_u64(key.data + 4))
                                                  : NULL;
    return sequence != NULL ? sequence->schema_id : schema_id_in(key, "schema/");
}

bool announcement_is_needed(const struct catalog *before, const struct catalog *after,
                            struct slice key, bool is_deleted)
{
    if (!is_descriptor(key) || (is_deleted && catalog_mod_revision(before, key) == 0)) {
        return false;
    }
    const struct catalog *c = is_deleted ? before : after;
    const Sherd__V1__SchemaDesc *schema = catalog_schema_by_id(c, schema_of(c, key));
    return schema == NULL || schema->temp_node == 0;
}
