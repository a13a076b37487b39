/*
 * COPY in the shell. The data of COPY ... FROM STDIN follows the statement in its script, up to a
 * line "\\." or the end, as pg_dump writes it; for -c and at the terminal it comes from standard
 * input. \copy is the same statement with a file or a program of this machine at our end.
 */
#include "sql.h"

#include "base/scoped.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#define PIECE_BYTES ((size_t)64 << 10)

static bool is_end_mark(const char *line, size_t len)
{
    return len >= 2 && memcmp(line, "\\.", 2) == 0 &&
           (len == 2 || (len == 3 && line[2] == '\n') || (len <= 4 && line[2] == '\r'));
}

/* Ctrl-C also ends the program that writes to a pipe, so the end of the data may overtake the
 * cancel. */
static sherd_error *finish_copy(sherd_result *r, bool is_whole)
{
    return sherd_copy_finish(r, is_whole && !shell_is_stopping() ? NULL : "the data is incomplete");
}

/* Reads to the end of the data also when the server has refused it: what follows is SQL again. */
static sherd_error *copy_in(struct shell *sh, sherd_result *r)
{
    struct source *s = sh->source;
    FILE *file = s->file != NULL ? s->file : stdin;
    struct buf piece = {0};
    sherd_error *e = NULL;
    if (file == stdin && isatty(STDIN_FILENO) && !sh->is_quiet) {
        printf("Enter data to be copied followed by a newline.\n"
               "End with a backslash and a period on a line by itself, or an EOF signal.\n");
    }
    for (;;) {
        ssize_t n = source_read_line(s, file, &s->data, &s->data_cap);
        bool is_end = n < 0 || is_end_mark(s->data, (size_t)n);
        s->line_number += n >= 0;
        if (!is_end) {
            buf_put(&piece, s->data, (size_t)n);
        }
        if (e == NULL && piece.len > 0 && (is_end || piece.len >= PIECE_BYTES)) {
            e = sherd_copy_send(r, piece.data, piece.len);
        }
        if (is_end) {
            break;
        }
        if (piece.len >= PIECE_BYTES) {
            buf_clear(&piece);
        }
    }
    buf_deinit(&piece);
    bool is_whole = ferror(file) == 0;
    if (is_whole) {
        clearerr(stdin); /* an end typed at the terminal ends the data, not the shell */
    }
    return e == NULL ? finish_copy(r, is_whole) : e;
}

/* The source is closed first: if it has failed, the rows that it gave are not stored. */
static sherd_error *copy_in_channel(struct channel *from, sherd_result *r)
{
    SCOPED_BUF(piece);
    uint8_t *data = buf_extend(&piece, PIECE_BYTES);
    sherd_error *e = NULL;
    for (size_t n; e == NULL && (n = fread(data, 1, PIECE_BYTES, from->file)) > 0;) {
        e = sherd_copy_send(r, data, n);
    }
    return e != NULL ? e : finish_copy(r, channel_close(from));
}

static sherd_error *copy_out(struct shell *sh, sherd_result *r)
{
    const char *data;
    size_t len = 1;
    sherd_error *e = NULL;
    while (len > 0 && (e = sherd_copy_receive(r, &data, &len)) == NULL) {
        (void)fwrite(data, 1, len, sh->copied.file != NULL ? sh->copied.file : sh->out);
    }
    return e;
}

sherd_error *shell_copy(struct shell *sh, sherd_result *r)
{
    if (sherd_copy_direction(r) != SHERD_COPY_IN) {
        return copy_out(sh, r);
    }
    return sh->copied.file != NULL ? copy_in_channel(&sh->copied, r) : copy_in(sh, r);
}

/* ---- \copy ---- */

static bool begins_with(const char *s, const char *word)
{
    size_t len = strlen(word);
    return strncasecmp(s, word, len) == 0 && strchr(BLANKS "';(", s[len]) != NULL;
}

static const char *after_word(const char *s)
{
    s += name_length(s);
    return s + strspn(s, BLANKS);
}

/* The FROM or TO that is outside of quotes and parentheses, or the end. */
static const char *find_direction(const char *text)
{
    struct splitter sp = {0};
    const char *s = text, *read = text;
    for (; *s != '\0'; s += name_length(s) > 0 ? name_length(s) : 1) {
        if (!begins_with(s, "from") && !begins_with(s, "to")) {
            continue;
        }
        while (read < s) {
            size_t n = split_statement(&sp, read, (size_t)(s - read));
            read = n > 0 ? read + n : s;
        }
        sp.has_text = false;
        if (splitter_is_idle(&sp)) {
            break;
        }
    }
    return s;
}

/* A word or a string of SQL. Returns its end; NULL if there is none. */
static const char *read_name(const char *s, struct buf *out)
{
    if (*s != '\'') {
        size_t len = strcspn(s, BLANKS ";");
        buf_put(out, s, len);
        return len > 0 ? s + len : NULL;
    }
    for (s++; *s != '\0'; s++) {
        if (*s == '\'' && *++s != '\'') {
            return s;
        }
        buf_put(out, s, 1);
    }
    return NULL;
}

/* pstdin and pstdout: those of the process, wherever statements come from and results go. */
static bool run_with_standard(struct shell *sh, const char *sql)
{
    struct source input = {.file = stdin}, *source = sh->source;
    FILE *out = sh->out;
    sh->source = &input;
    sh->out = stdout;
    bool is_well = shell_run(sh, sql);
    sh->source = source;
    sh->out = out;
    free(input.data);
    return is_well;
}

bool run_copy(struct shell *sh, const char *argument)
{
    SCOPED_ARENA(a);
    SCOPED_BUF(name);
    const char *direction = find_direction(argument), *place = after_word(direction);
    bool is_to = begins_with(direction, "to"), is_program = begins_with(place, "program");
    const char *options = read_name(is_program ? after_word(place) : place, &name);
    if (direction == argument || options == NULL) {
        return shell_complain("\\copy: expected a table or (query), FROM or TO, and a file");
    }
    const char *sql = arena_printf(a, "COPY %.*s%s %s", (int)(direction - argument), argument,
                                   is_to ? "TO STDOUT" : "FROM STDIN", options);
    if (begins_with(place, "stdin") || begins_with(place, "stdout")) {
        return shell_run(sh, sql);
    }
    if (begins_with(place, "pstdin") || begins_with(place, "pstdout")) {
        return run_with_standard(sh, sql);
    }
    buf_put_u8(&name, 0);
    bool is_well =
        channel_open(&sh->copied, (const char *)name.data, is_program, is_to) && shell_run(sh, sql);
    return channel_close(&sh->copied) && is_well;
}
