/* See point_read.h. */
#include "point_read.h"

#include "catalog/table.h"

struct fragment point_read(struct arena *a, const Sherd__V1__TableDesc *t, struct slice key,
                           int ordinal)
{
    uint8_t *bytes = memcpy(arena_alloc(a, key.len + 1), key.data, key.len);
    bytes[key.len] = 0;
    struct key_span *point = ARENA_NEW(a, struct key_span);
    *point = (struct key_span){slice_make(bytes, key.len), slice_make(bytes, key.len + 1), true};
    struct fragment fr = {.table_id = t->id,
                          .index_id = t->indexes[0]->index_id,
                          .schema_version = t->version,
                          .limit = -1,
                          .nspans = 1,
                          .spans = point,
                          .ncolumns = 1,
                          .columns = ARENA_NEW(a, int)};
    fr.columns[0] = ordinal;
    fr.row_columns = table_row_columns(a, t, &fr.nrow_columns);
    return fr;
}
