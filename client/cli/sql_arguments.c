/* The arguments of backslash commands: words with quotes, variables and backquotes. */
#include "sql.h"

#include "base/scoped.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define SPACES " \t\r\f\v" /* A newline ends a command. */

/* What follows a backslash within quotes: a letter, or a byte in octal or hexadecimal digits. */
static const char *put_escape(const char *s, struct buf *out)
{
    static const char letters[] = "bfnrt", meanings[] = "\b\f\n\r\t";
    bool is_hex = s[0] == 'x' && isxdigit((unsigned char)s[1]);
    if (is_hex || (s[0] >= '0' && s[0] <= '7')) {
        char digits[4] = {0}, *end;
        memcpy(digits, s, strnlen(s, 3));
        buf_put_u8(out, (uint8_t)strtol(digits + is_hex, &end, is_hex ? 16 : 8));
        return s + (end - digits);
    }
    const char *letter = strchr(letters, *s);
    buf_put(out, letter != NULL ? &meanings[letter - letters] : s, 1);
    return s + 1;
}

static const char *put_character(const struct arguments *in, const char *s, struct buf *out)
{
    size_t len = split_step(shell_trail_bytes(in->sh), s);
    buf_put(out, s, len);
    return s + len;
}

/* These begin after the opening quote, and return the end, or NULL if the quote is not closed. */
static const char *put_string(const struct arguments *in, const char *s, struct buf *out)
{
    while (*s != '\0') {
        if (*s == '\'' && *++s != '\'') {
            return s;
        }
        s = s[0] == '\\' && s[1] != '\0' ? put_escape(s + 1, out) : put_character(in, s, out);
    }
    return NULL;
}

/* Within backquotes, :'name' is quoted for sh. Returns the length of what follows the colon, or 0. */
static size_t put_shell_variable(struct arguments *in, const char *s, struct buf *out)
{
    if (*s != '\'') {
        return name_length(s) > 0 ? variable_expand(in->sh, s, out) : 0;
    }
    size_t len = name_length(s + 1);
    const char *value = variable_get(in->sh, arena_strndup(in->a, s + 1, len));
    if (value == NULL || s[1 + len] != '\'') {
        return 0;
    }
    if (strpbrk(value, "\r\n") != NULL) {
        (void)shell_fail(in->sh, "the argument of a shell command contains a line break");
        return 0;
    }
    bool is_plain = *value != '\0';
    for (const char *c = value; *c != '\0'; c++) {
        is_plain &= isalnum((unsigned char)*c) || strchr("-_./:", *c) != NULL;
    }
    buf_put(out, "'", !is_plain);
    for (; *value != '\0'; value++) {
        buf_put(out, *value == '\'' ? "'\"'\"'" : value, *value == '\'' ? 5 : 1);
    }
    buf_put(out, "'", !is_plain);
    return len + 2;
}

static const char *put_backquoted(struct arguments *in, const char *s, struct buf *out)
{
    SCOPED_BUF(command);
    while (*s != '`') {
        if (*s == '\0') {
            return NULL;
        }
        size_t len = *s == ':' && !in->is_skipping ? put_shell_variable(in, s + 1, &command) : 0;
        s = len > 0 ? s + 1 + len : put_character(in, s, &command);
    }
    buf_put_u8(&command, 0);
    if (!in->is_skipping) {
        output_of_command(in->sh, (const char *)command.data, out);
    }
    return s + 1;
}

static const char *put_quoted(struct arguments *in, const char *s, struct buf *out)
{
    size_t before = out->len;
    const char *end = *s == '`'    ? put_backquoted(in, s + 1, out)
                      : *s == '\'' ? put_string(in, s + 1, out)
                                   : strchr(s + 1, '"');
    if (end != NULL && *s == '"') {
        buf_put(out, s, (size_t)(++end - s));
    }
    if (end == NULL && strcmp(in->name, "echo") == 0) { /* an apostrophe */
        out->len = before;
        return put_character(in, s, out);
    }
    return end;
}

static char *read_word(struct arguments *in, bool drops_semicolons)
{
    SCOPED_BUF(word);
    const char *s = in->rest + strspn(in->rest, SPACES);
    size_t quoted_len = 0;
    in->was_quoted = false;
    while (*s != '\0' && strchr(BLANKS "\\", *s) == NULL) {
        size_t len = *s == ':' && !in->is_skipping ? variable_expand(in->sh, s + 1, &word) : 0;
        size_t name = strncmp(s, ":'", 2) == 0 ? name_length(s + 2) : 0;
        if (len == 0 && name > 0 &&
            s[2 + name] == '\'') { /* An unknown variable keeps its quotes. */
            len = name + 2;
            buf_put(&word, s, 1 + len);
        }
        if (len == 0 && strchr("'\"`", *s) == NULL) {
            s = put_character(in, s, &word);
            continue;
        }
        s = len > 0 ? s + 1 + len : put_quoted(in, s, &word);
        if (s == NULL) {
            (void)shell_fail(in->sh, "\\%s: unterminated quoted string", in->name);
            in->rest += strlen(in->rest);
            return NULL;
        }
        in->was_quoted = true;
        quoted_len = word.len;
    }
    in->rest = s;
    while (drops_semicolons && word.len > quoted_len && word.data[word.len - 1] == ';') {
        word.len--;
    }
    if ((word.len == 0 && !in->was_quoted) || in->sh->abort_code != 0) {
        return NULL;
    }
    buf_put_u8(&word, 0);
    return arena_strdup(in->a, (const char *)word.data);
}

char *argument_word(struct arguments *in)
{
    return read_word(in, false);
}

char *argument_name(struct arguments *in)
{
    return read_word(in, true);
}

char *argument_target(struct arguments *in)
{
    return in->rest[strspn(in->rest, SPACES)] == '|' ? argument_line(in) : argument_name(in);
}

char *argument_line(struct arguments *in)
{
    const char *s = in->rest + strspn(in->rest, SPACES);
    size_t len = shell_is_interactive(in->sh) ? strcspn(s, "\n") : strlen(s);
    in->rest = s + len;
    return len > 0 ? arena_strndup(in->a, s, len) : NULL;
}

const char *arguments_joined(struct arguments *in, const char *separator)
{
    SCOPED_BUF(text);
    for (const char *word, *before = ""; (word = argument_word(in)) != NULL; before = separator) {
        buf_printf(&text, "%s%s", before, word);
    }
    buf_put_u8(&text, 0);
    return arena_strdup(in->a, (const char *)text.data);
}

bool argument_missing(struct arguments *in)
{
    return shell_fail(in->sh, "\\%s: missing required argument", in->name);
}
