/* See backslash_quote.h. */
#include "backslash_quote.h"

#include "analyze/parse/parse_depth.h"
#include "session/session_internal.h"

/* In these encodings, the last byte of a character may look like a backslash. */
static bool has_unsafe_encoding(struct session *s)
{
    static const char *const unsafe[] = {"SJIS",    "BIG5",  "GBK",           "UHC",
                                         "GB18030", "JOHAB", "SHIFT_JIS_2004"};
    const char *encoding = session_setting(s, "client_encoding");
    bool is_unsafe = false;
    for (size_t i = 0; i < sizeof(unsafe) / sizeof(*unsafe); i++) {
        is_unsafe |= strcmp(encoding, unsafe[i]) == 0;
    }
    return is_unsafe;
}

struct status *backslash_quote_check(struct session *s, struct slice sql)
{
    if (sql.len == 0 || memchr(sql.data, '\\', sql.len) == NULL) {
        return NULL;
    }
    const char *mode = session_setting(s, "backslash_quote");
    bool is_allowed =
        strcmp(mode, "on") == 0 || (strcmp(mode, "off") != 0 && !has_unsafe_encoding(s));
    if (is_allowed || !parse_has_escaped_quote(sql)) {
        return NULL;
    }
    return status_hint(
        status_sql(INVALID, "22P06", "unsafe use of \\' in a string literal"),
        "Use '' to write quotes in strings. \\' is insecure in client-only encodings.");
}
