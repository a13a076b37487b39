/* client_encoding. The gRPC service carries statements and rows in UTF-8, so the shell converts them.
 * The server converts the data of COPY. */
#include "sql.h"

#include "base/encoding.h"
#include "base/scoped.h"
#include "quote.h"

#include <string.h>

const char *shell_encoding(const struct shell *sh)
{
    const char *name =
        sh->connection != NULL ? sherd_setting(sh->connection, "client_encoding") : NULL;
    return name != NULL ? name : "UTF8";
}

enum trail_bytes shell_trail_bytes(const struct shell *sh)
{
    const char *name = shell_encoding(sh);
    if (strcmp(name, "SJIS") == 0) {
        return TRAIL_SJIS;
    }
    return strstr("BIG5 GBK GB18030 UHC", name) != NULL ? TRAIL_AFTER_ANY_HIGH_BYTE
                                                        : TRAIL_NEVER_ASCII;
}

/* A zero byte follows converted text. After a failure, *io is unchanged. */
static bool convert(const struct shell *sh, struct arena *a, bool is_to_utf8, struct slice *io)
{
    const char *name = shell_encoding(sh);
    if (strcmp(name, "UTF8") == 0 || strcmp(name, "SQL_ASCII") == 0 || io->len == 0) {
        return true;
    }
    SCOPED_BUF(text);
    struct encoding *e = encoding_open(name);
    struct status *st =
        is_to_utf8 ? encoding_read(e, *io, NULL, &text) : encoding_write(e, *io, &text);
    encoding_close(e);
    if (st != NULL) {
        status_free(st);
        return false;
    }
    buf_put_u8(&text, 0);
    *io = slice_make(memcpy(arena_alloc(a, text.len), text.data, text.len), text.len - 1);
    return true;
}

const char *shell_to_utf8(struct shell *sh, struct arena *a, const char *text)
{
    struct slice s = slice_str(text);
    if (!convert(sh, a, true, &s)) {
        (void)shell_refuse(sh, "the text is not valid in the client encoding %s",
                           shell_encoding(sh));
    }
    return (const char *)s.data;
}

const char *shell_from_utf8(const struct shell *sh, struct arena *a, const char *text)
{
    struct slice s = slice_str(text);
    return convert(sh, a, false, &s) ? (const char *)s.data : text;
}

bool shell_encode_result(struct shell *sh, struct arena *a, struct slice *io)
{
    return convert(sh, a, false, io) || shell_refuse(sh,
                                                     "the statement has run, but the result has a "
                                                     "character that the client encoding %s lacks",
                                                     shell_encoding(sh));
}

bool run_encoding(struct shell *sh, struct arguments *in)
{
    const char *name = argument_word(in);
    if (name == NULL) {
        puts(shell_encoding(sh));
    } else { /* In psql, an unknown name does not stop a script. */
        (void)shell_ask(sh, in->a,
                        arena_printf(in->a, "SET client_encoding = %s", sql_literal(in->a, name)));
        variable_store(sh, "ENCODING", shell_encoding(sh));
    }
    return true;
}
