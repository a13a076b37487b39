/*
 * COPY in the shell. The data of COPY ... FROM STDIN follows the statement in its script, up to a
 * line "\\." or the end, as pg_dump writes it; for -c and at the terminal it comes from standard
 * input. \copy is the same statement with a file or a program of this machine at our end.
 */
#include "sql.h"

#include "base/scoped.h"

#include <string.h>
#include <strings.h>
#include <unistd.h>

#define PIECE_BYTES ((size_t)64 << 10)

static bool is_end_mark(const char *line, size_t len)
{
    return len >= 2 && memcmp(line, "\\.", 2) == 0 &&
           (len == 2 || (len == 3 && (line[2] == '\n' || line[2] == '\r')) ||
            (len == 4 && memcmp(line + 2, "\r\n", 2) == 0));
}

/* Ctrl-C also ends the program that writes to a pipe, so the end of the data may overtake the
 * cancel. */
static sherd_error *finish_copy(sherd_result *r, bool is_whole)
{
    return sherd_copy_finish(r, is_whole && !shell_is_stopping() ? NULL : "the data is incomplete");
}

static FILE *data_file(const struct shell *sh, const struct destination *to)
{
    return sh->source->file != NULL && !to->uses_standard ? sh->source->file : stdin;
}

/* Reads to the end of the data also when the server has refused it: what follows is SQL again.
 * Without r, it only skips the data. */
static sherd_error *copy_in(struct shell *sh, sherd_result *r, struct destination *to)
{
    struct source *s = sh->source;
    FILE *file = data_file(sh, to);
    to->copies_left--;
    struct buf piece = {0};
    sherd_error *e = NULL;
    if (file == stdin && isatty(STDIN_FILENO) && !variable_is_on(sh, "QUIET")) {
        printf("Enter data to be copied followed by a newline.\n"
               "End with a backslash and a period on a line by itself, or an EOF signal.\n");
    }
    for (bool is_first = true, is_binary = false;; is_first = false) {
        ssize_t n = source_read_line(s, file);
        is_binary |= is_first && n > 0 && strcmp(s->line, "PGCOPY\n") == 0 &&
                     ungetc(getc(file), file) == 0xff;
        bool is_end = n < 0 || (!is_binary && is_end_mark(s->line, (size_t)n));
        s->line_number += n >= 0 && file == s->file;
        if (!is_end && r != NULL) {
            buf_put(&piece, s->line, (size_t)n);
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
    return e == NULL && r != NULL ? finish_copy(r, is_whole) : e;
}

void shell_skip_copy_data(struct shell *sh, struct destination *to)
{
    if (to->uses_standard && sh->source->file != NULL && sh->source->file != stdin) {
        return; /* The data is not in the script. */
    }
    while (to->copies_left > 0 && to->copied == NULL && sh->abort_code == 0 &&
           !shell_is_stopping() && !isatty(fileno(data_file(sh, to)))) {
        sherd_error_free(copy_in(sh, NULL, to));
    }
}

/* The source is closed first: if it has failed, the rows that it gave are not stored. */
static sherd_error *copy_in_channel(struct shell *sh, struct channel *from, sherd_result *r)
{
    SCOPED_BUF(piece);
    uint8_t *data = buf_extend(&piece, PIECE_BYTES);
    sherd_error *e = NULL;
    for (size_t n; e == NULL && (n = fread(data, 1, PIECE_BYTES, from->file)) > 0;) {
        e = sherd_copy_send(r, data, n);
    }
    return e != NULL ? e : finish_copy(r, channel_close(sh, from));
}

static sherd_error *copy_out(struct shell *sh, sherd_result *r, struct destination *to)
{
    FILE *out = to->copied != NULL ? to->copied->file : destination_file(sh, to);
    const char *data;
    size_t len = 1;
    sherd_error *e = NULL;
    while (len > 0 && (e = sherd_copy_receive(r, &data, &len)) == NULL) {
        if (out != NULL && !to->has_failed &&
            (len > 0 ? fwrite(data, 1, len, out) != len : fflush(out) != 0)) {
            destination_take_write_error(sh, to, out, "COPY data");
        }
    }
    return e;
}

sherd_error *shell_copy(struct shell *sh, sherd_result *r, struct destination *to)
{
    if (sherd_copy_direction(r) != SHERD_COPY_IN) {
        return copy_out(sh, r, to);
    }
    return to->copied != NULL ? copy_in_channel(sh, to->copied, r) : copy_in(sh, r, to);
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
static const char *find_direction(const struct shell *sh, const char *text)
{
    struct splitter sp = {.trail = shell_trail_bytes(sh)};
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

bool run_copy(struct shell *sh, struct arguments *in)
{
    SCOPED_BUF(name);
    const char *line = argument_line(in);
    if (line == NULL) {
        return argument_missing(in);
    }
    const char *direction = find_direction(sh, line), *place = after_word(direction);
    bool is_to = begins_with(direction, "to"), is_program = begins_with(place, "program");
    const char *options = read_name(is_program ? after_word(place) : place, &name);
    if (direction == line || options == NULL) {
        return shell_fail(sh, "\\copy: expected a table or (query), FROM or TO, and a file");
    }
    const char *sql =
        arena_printf(in->a, "COPY %.*s%s %s", (int)(direction - line), line,
                     is_to ? "TO STDOUT" : "FROM STDIN", options + strspn(options, BLANKS));
    struct channel c;
    struct destination to = {.uses_standard =
                                 begins_with(place, "pstdin") || begins_with(place, "pstdout")};
    if (to.uses_standard || begins_with(place, "stdin") || begins_with(place, "stdout")) {
        return shell_run_to(sh, sql, &to);
    }
    buf_put_u8(&name, 0);
    to.copied = &c;
    bool is_well =
        channel_open(&c, (const char *)name.data, is_program, is_to) && shell_run_to(sh, sql, &to);
    return channel_close(sh, &c) && is_well;
}
