/* See base/files/extension_file.h. */
#include "base/files/extension_file.h"

#include "base/scoped.h"
#include "base/text_file.h"

#define BLANKS " \t\f"
#define LINE_ENDS "\r\n"

struct status *extension_files_check(size_t count, size_t bytes)
{
    if (count <= EXTENSION_FILES_MAX && bytes <= (size_t)EXTENSION_MB_MAX << 20) {
        return NULL;
    }
    return status_hint(status_sql(LIMIT, "54000",
                                  "an extension can have at most %d files and %d MB",
                                  EXTENSION_FILES_MAX, EXTENSION_MB_MAX),
                       "Leave out the scripts of versions that you do not need.");
}

struct status *extension_file_text(const char *file, struct slice *io, bool *out_is_utf8)
{
    size_t len = io->len;
    TRY(text_file_skip_mark(file, io));
    *out_is_utf8 = io->len < len;
    if (io->len > 0 && memchr(io->data, 0, io->len) != NULL) {
        return status_hint(status_sql(INVALID, "22021", "file \"%s\" contains a zero byte", file),
                           TEXT_FILE_HINT);
    }
    return NULL;
}

/* Reads what follows a backslash, and returns the rest. */
static const char *read_escape(const char *at, struct buf *out)
{
    static const char letters[] = "bfnrt";
    const char *letter = strchr(letters, *at);
    unsigned value = 0;
    int digits = 0;
    for (; digits < 3 && at[digits] >= '0' && at[digits] <= '7'; digits++) {
        value = value * 8 + (unsigned)(at[digits] - '0');
    }
    if (digits > 0) {
        buf_put_u8(out, (uint8_t)value);
        return at + digits;
    }
    buf_put(out, letter != NULL ? &"\b\f\n\r\t"[letter - letters] : at, 1);
    return at + 1;
}

/* Returns the rest of the line, or NULL if no complete value begins at `at`. */
static const char *read_value(const char *at, struct buf *out)
{
    if (*at != '\'') {
        size_t len = strcspn(at, BLANKS "#'\"=;");
        buf_put(out, at, len);
        return len > 0 ? at + len : NULL;
    }
    for (at++; *at != '\0';) {
        if (at[0] == '\\' && at[1] != '\0') {
            at = read_escape(at + 1, out);
        } else if (at[0] == '\'' && at[1] != '\'') {
            return at + 1;
        } else {
            buf_put(out, at, 1);
            at += *at == '\'' ? 2 : 1;
        }
    }
    return NULL;
}

static bool is_blank(const char *rest)
{
    rest += strspn(rest, BLANKS);
    return *rest == '\0' || *rest == '#';
}

static bool read_entry(struct arena *a, const char *at, struct control_entry *out)
{
    SCOPED_BUF(value);
    at += strspn(at, BLANKS);
    size_t len = strcspn(at, BLANKS "='");
    out->name = arena_strndup(a, at, len);
    at += len + strspn(at + len, BLANKS);
    at += *at == '=';
    at = read_value(at + strspn(at, BLANKS), &value);
    buf_put_u8(&value, 0);
    out->value = arena_strdup(a, (const char *)value.data);
    return len > 0 && at != NULL && is_blank(at);
}

struct status *control_file_parse(struct arena *a, const char *file, struct slice bytes,
                                  struct control_file *out)
{
    *out = (struct control_file){0};
    TRY(extension_file_text(file, &bytes, &out->is_utf8));
    char *next = arena_strndup(a, bytes.data, bytes.len);
    for (int number = 1; *next != '\0'; number++) {
        char *line = next;
        char *end = line + strcspn(line, LINE_ENDS);
        next = end + (strncmp(end, "\r\n", 2) == 0) + (*end != '\0');
        *end = '\0';
        if (is_blank(line)) {
            continue;
        }
        TRY(ARENA_ROOM(a, out));
        out->v[out->n].line = number;
        if (!read_entry(a, line, &out->v[out->n++])) {
            return status_hint(
                status_sql(INVALID, "42601", "syntax error in file \"%s\" line %d", file, number),
                "Each line of a control file has the form name = 'value'.");
        }
    }
    return NULL;
}

const char *control_file_value(const struct control_file *c, const char *name,
                               const char *otherwise)
{
    for (int i = c->n - 1; i >= 0; i--) {
        if (strcmp(c->v[i].name, name) == 0) {
            return c->v[i].value;
        }
    }
    return otherwise;
}
