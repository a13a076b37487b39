/* See sql/slot_functions.h. */
#include "sql/slot_functions.h"

const struct func_column *slot_function_columns(const struct func_def *f)
{
    static const struct func_column created[] = {
        {"slot_name", TYPE_NAME}, {"lsn", TYPE_PG_LSN}, {0}};
    static const struct func_column advanced[] = {
        {"slot_name", TYPE_NAME}, {"end_lsn", TYPE_PG_LSN}, {0}};
    static const struct func_column text[] = {
        {"lsn", TYPE_PG_LSN}, {"xid", TYPE_XID}, {"data", TYPE_TEXT}, {0}};
    static const struct func_column binary[] = {
        {"lsn", TYPE_PG_LSN}, {"xid", TYPE_XID}, {"data", TYPE_BYTEA}, {0}};
    switch (f->id) {
    case FUNC_SLOT_CREATE:
    case FUNC_SLOT_CREATE_17:
        return created;
    case FUNC_SLOT_ADVANCE:
        return advanced;
    case FUNC_SLOT_GET:
    case FUNC_SLOT_PEEK:
        return text;
    case FUNC_SLOT_GET_BINARY:
    case FUNC_SLOT_PEEK_BINARY:
        return binary;
    default:
        return NULL;
    }
}
