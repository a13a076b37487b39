/* What a client gets for a value of many megabytes, made without keeping other clients waiting. */
#ifndef SQL_LONG_VALUE_H
#define SQL_LONG_VALUE_H

#include "base/long_bytes.h"
#include "sql/datum.h"
#include "sql/types.h"

static inline bool row_is_long(const struct batch *b, int row)
{
    size_t bytes = 0;
    for (int c = 0; c < b->ncols; c++) {
        bytes += b->cols[c][row].is_null ? 0 : b->cols[c][row].len;
    }
    return bytes >= LONG_BYTES;
}

/* Whether that form of a value is the datum's own bytes. */
bool long_value_is_verbatim(type_oid type, bool is_binary);
/* As type_send() or type_output(). Nobody else may use `out` meanwhile. */
struct status *long_value_put(struct fiber *f, const struct type_io *io, type_oid type,
                              bool is_binary, const struct datum *d,
                              struct buf *out) STATUS_MUST_CHECK;

#endif
