/*
 * Input is a stack of sources (terminal, file, -c text) that are read line by line. The splitter finds
 * where statements end. Outside of quotes and comments, a backslash begins a command and a colon may
 * name a variable. Each source has its own query buffer and its own \if blocks.
 */
#include "sql.h"

#include "base/check.h"
#include "base/scoped.h"
#include "base/text_file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define EXPANSIONS_MAX 64 /* variables within variables */
#define INCLUDES_MAX 200

bool shell_is_interactive(const struct shell *sh)
{
    return sh->source != NULL && sh->source->editor != NULL;
}

bool shell_stops_on_error(const struct shell *sh)
{
    return sh->has_error_policy
               ? variable_is_on(sh, "ON_ERROR_STOP")
               : sh->is_one_transaction && !variable_is_on(sh, "ON_ERROR_ROLLBACK");
}

void source_enter(struct shell *sh, struct source *s)
{
    s->outer = sh->source;
    sh->source = s;
    sherd_set_reconnect(sh->connection, shell_is_interactive(sh));
}

void source_leave(struct shell *sh)
{
    struct source *s = sh->source;
    while (s->condition != NULL) {
        condition_pop(s);
    }
    buf_deinit(&s->buffer);
    buf_deinit(&s->previous);
    free(s->line);
    sh->source = s->outer;
    sherd_set_reconnect(sh->connection, shell_is_interactive(sh));
}

ssize_t source_read_line(struct source *s, FILE *file)
{
    if (s->line_ends == ENDS_WITH_LF) {
        return getline(&s->line, &s->line_cap, file);
    }
    SCOPED_BUF(text);
    int c;
    while ((c = getc(file)) != EOF) {
        buf_put_u8(&text, (uint8_t)c);
        if (c == '\n' || (c == '\r' && ungetc(getc(file), file) != '\n')) {
            break;
        }
    }
    if (text.len == 0) {
        return -1;
    }
    if (s->line_ends == ENDS_UNKNOWN) {
        s->line_ends = c == '\r' ? ENDS_WITH_CR : ENDS_WITH_LF;
    }
    buf_put_u8(&text, 0);
    free(s->line);
    s->line_cap = text.len;
    s->line = malloc(s->line_cap); /* as getline() would */
    if (s->line == NULL) {
        fatal("out of memory");
    }
    memcpy(s->line, text.data, text.len);
    return (ssize_t)text.len - 1;
}

void shell_drop(struct shell *sh)
{
    buf_clear(&sh->source->buffer);
    splitter_reset(&sh->source->splitter);
}

/* ---- one line ---- */

/* The value of a variable is put in the place of its name, and is then read like other input. */
struct line {
    struct arena *a;
    char *start;
    const char *at, *end; /* A zero byte stands at the end. */
    int depth;
    struct {
        const char *name;
        size_t bytes_after; /* from the end of its value to the end of the line */
    } within[EXPANSIONS_MAX];
};

static void prepend(struct line *l, struct slice text)
{
    size_t rest = (size_t)(l->end - l->at), room = (size_t)(l->at - l->start);
    if (room < text.len) {
        room = 2 * text.len;
        l->start = arena_alloc(l->a, room + rest + 1);
        memcpy(l->start + room, l->at, rest + 1);
        l->end = l->start + room + rest;
    }
    if (text.len > 0) {
        l->at = memcpy(l->start + room - text.len, text.data, text.len);
    }
}

/* After a colon. Within its own value, the name of a variable is just text. */
static bool take_variable(struct shell *sh, struct line *l)
{
    SCOPED_BUF(value);
    bool expands =
        sh->restricted == NULL && shell_is_active(sh); /* A dump may have a slice, a[1:n]. */
    size_t len = expands ? variable_expand(sh, l->at, &value) : 0;
    const char *name = arena_strndup(l->a, l->at, len);
    for (int i = 0; i < l->depth; i++) {
        len = strcmp(l->within[i].name, name) == 0 ? 0 : len;
    }
    if (len == 0) {
        buf_put_u8(&sh->source->buffer, ':');
        sh->source->splitter.has_text = true;
        return true;
    }
    if (l->depth == EXPANSIONS_MAX) {
        return shell_refuse(sh, "variables are nested too deeply at :%s", name);
    }
    l->at += len;
    l->within[l->depth].name = name;
    l->within[l->depth++].bytes_after = (size_t)(l->end - l->at);
    prepend(l, buf_slice(&value));
    return true;
}

static bool take_semicolon(struct shell *sh)
{
    if (shell_is_active(sh)) {
        return shell_send(sh, &(struct destination){0});
    }
    if (shell_is_interactive(sh)) {
        (void)shell_complain("the statement is ignored: \\endif or Ctrl-C ends the \\if block");
    }
    sh->source->splitter.verb = VERB_NONE;
    return true;
}

/* Moves SQL into the query buffer, and returns the ';', ':' or backslash that has ended it, or 0. */
static char take_sql(struct shell *sh, struct line *l)
{
    struct source *s = sh->source;
    while (l->depth > 0 && (size_t)(l->end - l->at) <= l->within[l->depth - 1].bytes_after) {
        l->depth--;
    }
    size_t len =
        (size_t)(l->end - l->at) - (l->depth > 0 ? l->within[l->depth - 1].bytes_after : 0);
    size_t blank = strncmp(l->at, "--", 2) == 0 ? strcspn(l->at, "\r\n") : strspn(l->at, BLANKS);
    if (s->buffer.len == 0 && blank > 0) {
        l->at += blank < len ? blank : len;
        return 0;
    }
    if (splitter_is_idle(&s->splitter)) {
        s->statement_line = s->line_number;
    }
    s->splitter.trail = shell_trail_bytes(sh);
    size_t n = split_statement(&s->splitter, l->at, len);
    char mark = n > 0 ? l->at[n - 1] : '\0';
    buf_put(&s->buffer, l->at, n == 0 ? len : n - (mark != ';'));
    l->at += n > 0 ? n : len;
    if (n == 0) {
        (void)split_statement(&s->splitter, "\n", 1); /* A "--" comment ends here. */
    }
    return mark;
}

bool shell_take(struct shell *sh, const char *text, size_t len)
{
    SCOPED_ARENA(a);
    struct source *s = sh->source;
    len -= len > 0 && text[len - 1] == '\n';
    if (len == 0 && !splitter_is_in_quotes(&s->splitter)) {
        return true;
    }
    char *copy = arena_strndup(a, text, len);
    struct line l = {.a = a, .start = copy, .at = copy, .end = copy + len};
    if (variable_is(sh, "ECHO", "all") && s->editor == NULL) {
        puts(copy + (s->file == NULL && *copy == '\\'));
    }
    if (s->buffer.len > 0) {
        buf_put_u8(&s->buffer, '\n');
    }
    size_t after_newline = s->buffer.len;
    /* A change of ON_ERROR_STOP applies from the next line. */
    bool stops = shell_stops_on_error(sh) || (s->file == NULL && s->editor == NULL);
    while (l.at < l.end && !s->is_quitting) {
        char mark = take_sql(sh, &l);
        bool is_well = true;
        if (mark == ';') {
            after_newline = 0;
            is_well = take_semicolon(sh);
        } else if (mark == ':') {
            is_well = take_variable(sh, &l);
        } else if (mark == '\\' &&
                   (*l.at == ';' || *l.at == ':')) { /* without its meaning to the shell */
            if (*l.at == ';') {
                splitter_pass_semicolon(&s->splitter);
            }
            buf_put(&s->buffer, l.at++, 1);
        } else if (mark == '\\' && s->is_sql_only) {
            buf_put_u8(&s->buffer, '\\');
        } else if (mark == '\\') {
            s->buffer.len -= after_newline > 0 && s->buffer.len == after_newline;
            after_newline = 0;
            is_well = shell_command(sh, &l.at);
        }
        if (sh->abort_code != 0 || (mark != 0 && shell_is_stopping()) || (!is_well && stops)) {
            return false;
        }
    }
    if (s->buffer.len > 0 && variable_is_on(sh, "SINGLELINE") && !s->is_quitting &&
        !splitter_is_in_quotes(&s->splitter) && s->splitter.paren_depth == 0 &&
        s->splitter.body == ATOMIC_NONE) {
        return (take_semicolon(sh) || !stops) && sh->abort_code == 0;
    }
    return true;
}

/* ---- files and -c ---- */

/* The last statement may lack its semicolon. */
static bool take_end(struct shell *sh)
{
    struct source *s = sh->source;
    bool is_well = !shell_is_stopping() && (s->buffer.len == 0 || take_semicolon(sh));
    if (s->condition != NULL && !s->is_quitting) {
        return shell_fail(sh, "the input ends without the \\endif of an \\if");
    }
    return is_well;
}

/* Judges a file by its first line, and skips a byte order mark. */
static struct status *check_first_line(const char *name, struct slice *io)
{
    if (slice_has_prefix(*io, slice_str("PGDMP"))) {
        return status_new(INVALID, "%s: the file is an archive of pg_dump: use pg_restore", name);
    }
    return text_file_skip_mark(name, io);
}

static int read_file(struct shell *sh)
{
    struct source *s = sh->source;
    bool stops = false; /* as at the start of the last line */
    while (!s->is_quitting) {
        ssize_t len = source_read_line(s, s->file);
        if (ferror(s->file)) { /* It may have cut the line short. */
            (void)shell_complain("sherd: %s: %s", s->name, strerror(errno));
            return EXIT_FAILED;
        }
        if (len < 0) {
            break;
        }
        struct slice line = slice_make(s->line, (size_t)len);
        struct status *st = ++s->line_number == 1 ? check_first_line(s->name, &line) : NULL;
        if (st != NULL) {
            return report(st, EXIT_FAILED);
        }
        stops = s->line[0] != '\n' ? shell_stops_on_error(sh) : stops;
        if (!shell_take(sh, (const char *)line.data, line.len)) {
            return EXIT_SCRIPT;
        }
    }
    return (take_end(sh) || !stops) && !shell_is_stopping() ? EXIT_OK : EXIT_SCRIPT;
}

int shell_include(struct shell *sh, const char *path)
{
    if (sh->depth == INCLUDES_MAX) {
        (void)shell_refuse(sh, "%s: files are nested too deeply", path);
        return EXIT_SCRIPT;
    }
    FILE *file = strcmp(path, "-") == 0 ? stdin : fopen(path, "r");
    if (file == NULL) {
        (void)shell_complain("sherd: %s: %s", path, strerror(errno));
        return EXIT_FAILED;
    }
    struct source s = {.file = file, .name = file == stdin ? "<stdin>" : path};
    source_enter(sh, &s);
    sh->depth++;
    int code = read_file(sh);
    sh->depth--;
    source_leave(sh);
    if (file != stdin) {
        (void)fclose(file);
    }
    return code;
}

int shell_run_text(struct shell *sh, const char *text)
{
    struct source s = {.is_sql_only = text[strspn(text, BLANKS)] != '\\'};
    source_enter(sh, &s);
    bool is_well = shell_take(sh, text, strlen(text)) && take_end(sh);
    source_leave(sh);
    return is_well ? EXIT_OK : EXIT_FAILED;
}
