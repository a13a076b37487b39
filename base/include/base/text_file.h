/* What editors put at the start of a text file, and what people put around a value. */
#ifndef BASE_TEXT_FILE_H
#define BASE_TEXT_FILE_H

#include "base/slice.h"
#include "base/status.h"

#include <string.h>

#define BYTE_ORDER_MARK_BYTES 3
#define TEXT_FILE_HINT "Save the file as UTF-8, not as UTF-16."

/* Text files are never converted, and their encoding is never guessed. Given the start of a file, this
 * skips the byte order mark of UTF-8, and refuses that of UTF-16. */
static inline struct status *text_file_skip_mark(const char *path, struct slice *io)
{
    if (slice_has_prefix(*io, slice_str("\xff\xfe")) ||
        slice_has_prefix(*io, slice_str("\xfe\xff"))) {
        return status_hint(
            status_sql(INVALID, "22021", "\"%s\" begins with the byte order mark of UTF-16", path),
            TEXT_FILE_HINT);
    }
    if (slice_has_prefix(*io, slice_str("\xef\xbb\xbf"))) {
        *io = slice_make(io->data + BYTE_ORDER_MARK_BYTES, io->len - BYTE_ORDER_MARK_BYTES);
    }
    return NULL;
}

/* The same in place. It puts zeros behind what is left. */
static inline struct status *text_file_drop_mark(const char *path, char *text, size_t *io_len)
{
    struct slice rest = slice_make(text, *io_len);
    TRY(text_file_skip_mark(path, &rest));
    if (rest.len < *io_len) {
        memmove(text, rest.data, rest.len);
        memset(text + rest.len, 0, *io_len - rest.len);
        *io_len = rest.len;
    }
    return NULL;
}

/* The value without the blanks and line breaks around it, and then without a pair of quotes. Files
 * of variables pass these on, where a shell would not. */
static inline struct slice text_file_bare_value(const char *text)
{
    static const char blanks[] = " \t\r\n";
    text += strspn(text, blanks);
    size_t len = strlen(text);
    while (len > 0 && strchr(blanks, text[len - 1]) != NULL) {
        len--;
    }
    bool is_quoted = len >= 2 && (text[0] == '"' || text[0] == '\'') && text[len - 1] == text[0];
    return is_quoted ? slice_make(text + 1, len - 2) : slice_make(text, len);
}

#endif
