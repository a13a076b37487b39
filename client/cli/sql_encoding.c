/* client_encoding. The gRPC service carries statements and rows in UTF-8, so the shell converts them.
 * The server converts the data of COPY. */
#include "sql.h"

#include "base/scoped.h"
#include "quote.h"

#include <iconv.h>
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

static const char *iconv_name(struct arena *a, const char *name)
{
    if (strncmp(name, "WIN", 3) == 0) {
        return arena_printf(a, "CP%s", name + 3);
    }
    char *copy = arena_strdup(a, strcmp(name, "SJIS") == 0 ? "CP932" : name);
    for (char *s = copy; (s = strchr(s, '_')) != NULL;) {
        *s = '-';
    }
    return copy;
}

/* A zero byte follows converted text. After a failure, *io is unchanged. */
static bool convert(const struct shell *sh, struct arena *a, bool is_to_utf8, struct slice *io)
{
    const char *name = shell_encoding(sh);
    if (strcmp(name, "UTF8") == 0 || strcmp(name, "SQL_ASCII") == 0 || io->len == 0) {
        return true;
    }
    name = iconv_name(a, name);
    iconv_t converter = is_to_utf8 ? iconv_open("UTF-8", name) : iconv_open(name, "UTF-8");
    if ((intptr_t)converter == -1) {
        return false;
    }
    /* iconv would join the letters of these two with their accents, which PostgreSQL does not. */
    size_t step = is_to_utf8 && strstr("CP1255 CP1258", name) != NULL ? 1 : io->len;
    size_t room = 3 * io->len; /* No character grows by more. */
    char *from = (char *)io->data, *start = arena_alloc(a, room + 1), *to = start;
    bool is_whole = true;
    for (size_t done = 0; is_whole && done < io->len; done += step) {
        is_whole = iconv(converter, &from, &(size_t){step}, &to, &room) != (size_t)-1 &&
                   iconv(converter, NULL, NULL, &to, &room) != (size_t)-1;
    }
    (void)iconv_close(converter);
    *to = '\0';
    if (is_whole) {
        *io = slice_make(start, (size_t)(to - start));
    }
    return is_whole;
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
