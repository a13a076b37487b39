/* What editors put at the start of a text file, and what people put around a value. */
#ifndef BASE_TEXT_FILE_H
#define BASE_TEXT_FILE_H

#include "base/slice.h"
#include "base/status.h"

#include <string.h>

#define BYTE_ORDER_MARK_BYTES 3

/* Removes the byte order mark of UTF-8 from the first *io_len bytes of a file, if it is there, and
 * puts zeros behind what is left. A file in UTF-16 is refused. */
static inline struct status *text_file_drop_mark(const char *path, char *text, size_t *io_len)
{
    if (*io_len >= 2 && (memcmp(text, "\xff\xfe", 2) == 0 || memcmp(text, "\xfe\xff", 2) == 0)) {
        return status_hint(
            status_new(INVALID, "\"%s\" begins with the byte order mark of UTF-16", path),
            "Save the file as UTF-8 or ASCII.");
    }
    if (*io_len >= BYTE_ORDER_MARK_BYTES && memcmp(text, "\xef\xbb\xbf", 3) == 0) {
        *io_len -= BYTE_ORDER_MARK_BYTES;
        memmove(text, text + BYTE_ORDER_MARK_BYTES, *io_len);
        memset(text + *io_len, 0, BYTE_ORDER_MARK_BYTES);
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
