/* See report_fields.h. */
#include "report_fields.h"

#include <string.h>

static void put_field(struct buf *out, char code, const char *value)
{
    if (value != NULL && value[0] != '\0') {
        buf_put_u8(out, (uint8_t)code);
        buf_put_cstr(out, value);
    }
}

void report_put_fields(struct buf *out, const char *severity, const struct status *st)
{
    put_field(out, 'S', severity);
    put_field(out, 'V', severity);
    put_field(out, 'C', st->sqlstate);
    buf_put_u8(out, 'M');
    buf_put_cstr(out, st->message);
    put_field(out, 'D', st->detail);
    put_field(out, 'H', st->hint);
    if (st->position > 0) {
        buf_put_u8(out, st->query != NULL ? 'p' : 'P');
        buf_printf(out, "%d", st->position);
        buf_put_u8(out, 0);
    }
    put_field(out, 'q', st->query);
    put_field(out, 'W', st->context);
    put_field(out, 's', st->schema);
    put_field(out, 'd', st->datatype);
    put_field(out, 't', st->table);
    put_field(out, 'c', st->column);
    put_field(out, 'n', st->constraint);
    if (st->file != NULL) {
        const char *folder_end = strrchr(st->file, '/');
        put_field(out, 'F', folder_end != NULL ? folder_end + 1 : st->file);
        buf_printf(out, "L%d", st->line);
        buf_put_u8(out, 0);
    }
    put_field(out, 'R', st->routine);
    buf_put_u8(out, 0);
}
