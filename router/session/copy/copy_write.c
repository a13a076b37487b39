/* Writing the text and csv forms of COPY: copy_text.h. */
#include "copy_text.h"

#include <string.h>

/* A run of bytes that stand for themselves goes out in one piece. */
static void put_text(struct buf *out, uint8_t delimiter, struct slice v)
{
    size_t from = 0;
    for (size_t i = 0; i < v.len; i++) {
        uint8_t c = v.data[i];
        if (c >= 0x20 && c != '\\' && c != delimiter) {
            continue;
        }
        static const char names[] = "btnvfr"; /* from '\b' on */
        if (c >= '\b' && c <= '\r') {
            c = (uint8_t)names[c - '\b'];
        } else if (c != '\\' && c != delimiter) {
            continue;
        }
        buf_put(out, v.data + from, i - from);
        buf_put_u8(out, '\\');
        buf_put_u8(out, c);
        from = i + 1;
    }
    buf_put(out, v.data + from, v.len - from);
}

/* Whether a reader would take the bare value for something else. */
static bool needs_quotes(const struct copy_spec *sp, struct slice v)
{
    if (slice_eq(v, slice_str(sp->null_text)) ||
        (sp->ncols == 1 && slice_eq(v, slice_str("\\."))) ||
        (v.len >= 3 && memcmp(v.data, "\xef\xbb\xbf", 3) == 0)) {
        return true;
    }
    for (size_t i = 0; i < v.len; i++) {
        uint8_t c = v.data[i];
        if (c == (uint8_t)sp->delimiter || c == (uint8_t)sp->quote || c == '\n' || c == '\r') {
            return true;
        }
    }
    return false;
}

static void put_csv(struct buf *out, const struct copy_spec *sp, struct slice v, bool is_forced)
{
    if (!is_forced && !needs_quotes(sp, v)) {
        buf_put_slice(out, v);
        return;
    }
    buf_put_u8(out, (uint8_t)sp->quote);
    size_t from = 0;
    for (size_t i = 0; i < v.len; i++) {
        if (v.data[i] == (uint8_t)sp->quote || v.data[i] == (uint8_t)sp->escape) {
            buf_put(out, v.data + from, i - from);
            buf_put_u8(out, (uint8_t)sp->escape);
            from = i;
        }
    }
    buf_put(out, v.data + from, v.len - from);
    buf_put_u8(out, (uint8_t)sp->quote);
}

void copy_put_value(struct buf *out, const struct copy_spec *sp, int column,
                    const struct slice *value)
{
    if (column > 0) {
        buf_put_u8(out, (uint8_t)sp->delimiter);
    }
    if (value == NULL) {
        buf_put_slice(out, slice_str(sp->null_text));
    } else if (sp->is_csv) {
        put_csv(out, sp, *value, sp->force != NULL && (sp->force[column] & COPY_FORCE_QUOTE) != 0);
    } else {
        put_text(out, (uint8_t)sp->delimiter, *value);
    }
}

void copy_put_header(struct buf *out, const struct copy_spec *sp)
{
    for (int i = 0; i < sp->ncols; i++) {
        struct slice name = slice_str(sp->cols[i].name);
        if (i > 0) {
            buf_put_u8(out, (uint8_t)sp->delimiter);
        }
        if (sp->is_csv) {
            put_csv(out, sp, name, false);
        } else {
            put_text(out, (uint8_t)sp->delimiter, name);
        }
    }
    buf_put_u8(out, '\n');
}
