/* The shell's variables, and the words of its commands, in which they may stand. */
#include "sql.h"

#include "base/mem.h"
#include "base/scoped.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

size_t name_length(const char *text)
{
    size_t n = 0;
    while (isalnum((unsigned char)text[n]) || text[n] == '_' || (unsigned char)text[n] >= 0x80) {
        n++;
    }
    return n;
}

static bool is_off(const char *value)
{
    static const char *const words[] = {"0", "off", "false", "f", "no", "n"};
    bool is_found = value == NULL;
    for (size_t i = 0; !is_found && i < sizeof(words) / sizeof(words[0]); i++) {
        is_found = strcasecmp(value, words[i]) == 0;
    }
    return is_found;
}

bool variable_set(struct shell *sh, const char *name, const char *value)
{
    if (name[0] == '\0' || name[name_length(name)] != '\0') {
        return shell_complain("invalid variable name: \"%s\"", name);
    }
    /* A script for psql that counts on these would commit other things than it means to. */
    if (value != NULL && strcmp(name, is_off(value) ? "AUTOCOMMIT" : "ON_ERROR_ROLLBACK") == 0) {
        return shell_complain("%s cannot be changed: use BEGIN and SAVEPOINT", name);
    }
    if (strcmp(name, "ON_ERROR_STOP") == 0) {
        sh->stop_on_error = !is_off(value);
    } else if (strcmp(name, "QUIET") == 0) {
        sh->is_quiet = !is_off(value);
    }
    struct variable **at = &sh->variables;
    while (*at != NULL && strcmp((*at)->name, name) < 0) {
        at = &(*at)->next;
    }
    struct variable *old = *at != NULL && strcmp((*at)->name, name) == 0 ? *at : NULL;
    if (value != NULL) {
        struct variable *v = MEM_NEW(struct variable);
        *v = (struct variable){*at, mem_strdup(name), mem_strdup(value)};
        *at = v;
        at = &v->next;
    }
    if (old != NULL) {
        *at = old->next;
        mem_free(old->name);
        mem_free(old->value);
        mem_free(old);
    }
    return true;
}

static void put_quoted(struct buf *out, const char *value, char quote)
{
    bool is_escaped = quote == '\'' && strchr(value, '\\') != NULL;
    buf_printf(out, "%s%c", is_escaped ? " E" : "", quote);
    for (; *value != '\0'; value++) {
        if (*value == quote || (is_escaped && *value == '\\')) {
            buf_put(out, value, 1);
        }
        buf_put(out, value, 1);
    }
    buf_put(out, &quote, 1);
}

size_t variable_expand(const struct shell *sh, const char *text, struct buf *out)
{
    bool is_quoted = text[0] == '\'' || text[0] == '"';
    const char *name = is_quoted ? text + 1 : text;
    size_t len = name_length(name);
    const struct variable *v = sh->variables;
    while (v != NULL && (strlen(v->name) != len || memcmp(v->name, name, len) != 0)) {
        v = v->next;
    }
    if (v == NULL || (is_quoted && name[len] != text[0])) {
        return 0;
    }
    if (is_quoted) {
        put_quoted(out, v->value, text[0]);
        return len + 2;
    }
    buf_printf(out, "%s", v->value);
    return len;
}

sherd_error *variables_from_row(struct shell *sh, sherd_result *r)
{
    SCOPED_ARENA(a);
    int count = sherd_column_count(r), has_row = 0;
    const char **values = ARENA_ARRAY(a, const char *, count);
    uint64_t rows = 0;
    sherd_error *e;
    for (; (e = sherd_next_row(r, &has_row)) == NULL && has_row; rows++) {
        for (int i = 0; rows == 0 && i < count; i++) {
            const char *v = sherd_value(r, i, NULL);
            values[i] = v != NULL ? arena_strdup(a, v) : NULL;
        }
    }
    if (e == NULL && rows != 1) {
        return sherd_error_new("21000", rows == 0 ? "no rows returned for \\gset"
                                                  : "more than one row returned for \\gset");
    }
    for (int i = 0; e == NULL && i < count; i++) {
        const char *name = arena_printf(a, "%s%s", sh->gset_prefix, sherd_column_name(r, i));
        if (!variable_set(sh, name, values[i])) {
            e = sherd_error_new("42602", "\\gset needs another name for this column");
        }
    }
    return e;
}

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

/* A quote that is never closed is an apostrophe. */
static const char *put_unquoted(const char *text, struct buf *out)
{
    size_t before = out->len;
    for (const char *s = text + 1; *s != '\0' && *s != '\n';) {
        if (s[0] == '\'' && s[1] != '\'') {
            return s + 1;
        }
        if (s[0] == '\\' && s[1] != '\0') {
            s = put_escape(s + 1, out);
        } else {
            buf_put(out, s, 1);
            s += *s == '\'' ? 2 : 1;
        }
    }
    out->len = before;
    buf_put(out, text, 1);
    return text + 1;
}

const char *argument_word(const struct shell *sh, const char *text, struct buf *out)
{
    while (*text != '\0' && strchr(BLANKS "\\", *text) == NULL) {
        size_t len = *text == ':' ? variable_expand(sh, text + 1, out) : 0;
        if (len > 0) {
            text += 1 + len;
        } else if (*text == '\'') {
            text = put_unquoted(text, out);
        } else {
            len = *text == '"' ? strcspn(text + 1, "\"\n") + 1 : 0;
            len = text[len] == '"' ? len + 1 : 1;
            buf_put(out, text, len);
            text += len;
        }
    }
    return text;
}
