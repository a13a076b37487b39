/* The shell's messages on standard error: those of the server, and its own. */
#include "sql.h"

#include "base/scoped.h"

#include <stdarg.h>
#include <string.h>

/* "LINE 2: SELECT x FRM t" and a caret below the position. */
static void put_position(struct buf *out, const char *sql, int position)
{
    const char *s = sql;
    int left = position - 1; /* characters */
    const char *line = sql;
    int number = 1;
    while (*s != '\0' && left > 0) {
        if (*s == '\n' || (*s == '\r' && s[1] != '\n')) {
            line = s + 1;
            number++;
        }
        s++;
        while (((unsigned char)*s & 0xc0) == 0x80) {
            s++;
        }
        left--;
    }
    int len = (int)strcspn(line, "\r\n");
    int prefix = snprintf(NULL, 0, "LINE %d: ", number);
    buf_printf(out, "LINE %d: %.*s\n", number, len, line);
    int indent = prefix;
    for (const char *p = line; p < s; p++) {
        indent += ((unsigned char)*p & 0xc0) != 0x80;
    }
    buf_printf(out, "%*s^\n", indent, "");
}

static void print_place(const struct shell *sh, bool is_statement)
{
    const struct source *s = sh->source;
    (void)fflush(stdout);
    if (s != NULL && s->name != NULL) {
        (void)fprintf(stderr, "%s:%d: ", s->name,
                      is_statement ? s->statement_line : s->line_number);
    }
}

static void put_field(struct buf *out, const char *label, const char *text)
{
    if (text != NULL) {
        buf_printf(out, "%s:  %s\n", label, text);
    }
}

static void print_report(const struct shell *sh, const char *severity, const sherd_error *e,
                         const char *sql, const char *hint, bool is_verbose)
{
    SCOPED_ARENA(a);
    SCOPED_BUF(text);
    bool is_error = strcmp(severity, "ERROR") == 0;
    const char *state = sherd_error_sqlstate(e), *message = sherd_error_message(e);
    if (!is_verbose && variable_is(sh, "VERBOSITY", "sqlstate")) {
        put_field(&text, severity, state);
    } else if (!is_verbose && variable_is(sh, "VERBOSITY", "terse")) {
        put_field(&text, severity, message);
    } else {
        put_field(&text, severity,
                  is_verbose ? arena_printf(a, "%s: %s", state, message) : message);
        if (sql != NULL && sherd_error_position(e) > 0) {
            put_position(&text, sql, sherd_error_position(e));
        }
        put_field(&text, "DETAIL", sherd_error_detail(e));
        put_field(&text, "HINT", hint != NULL ? hint : sherd_error_hint(e));
        if (is_error ? !variable_is(sh, "SHOW_CONTEXT", "never")
                     : variable_is(sh, "SHOW_CONTEXT", "always")) {
            put_field(&text, "CONTEXT", sherd_error_context(e));
        }
    }
    if (is_verbose) {
        put_field(&text, "TABLE NAME", sherd_error_table(e));
        put_field(&text, "COLUMN NAME", sherd_error_column(e));
        put_field(&text, "CONSTRAINT NAME", sherd_error_constraint(e));
    }
    buf_put_u8(&text, 0);
    (void)fflush(stdout);
    if (is_error) {
        print_place(sh, true);
    }
    (void)fputs(shell_from_utf8(sh, a, (const char *)text.data), stderr);
}

void shell_report(const struct shell *sh, const char *severity, const sherd_error *e,
                  const char *sql)
{
    print_report(sh, severity, e, sql, NULL, variable_is(sh, "VERBOSITY", "verbose"));
}

void shell_error(const struct shell *sh, sherd_error *e, const char *sql, const char *hint)
{
    print_report(sh, "ERROR", e, sql, hint, variable_is(sh, "VERBOSITY", "verbose"));
    sherd_error_free(e);
}

bool run_errverbose(struct shell *sh, struct arguments *in)
{
    (void)in;
    if (sh->last_error != NULL) {
        print_report(sh, "ERROR", sh->last_error, NULL, NULL, true);
    } else {
        puts("There is no previous error.");
    }
    return true;
}

bool shell_complain(const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    (void)fflush(stdout);
    (void)vfprintf(stderr, fmt, args);
    (void)fputc('\n', stderr);
    va_end(args);
    return false;
}

bool shell_fail(struct shell *sh, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    print_place(sh, false);
    (void)vfprintf(stderr, fmt, args);
    (void)fputc('\n', stderr);
    va_end(args);
    sh->failed++;
    return false;
}

bool shell_refuse(struct shell *sh, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    print_place(sh, false);
    (void)vfprintf(stderr, fmt, args);
    (void)fputs(sh->depth > 0 ? "\nThe script stops here.\n" : "\n", stderr);
    va_end(args);
    sh->failed++;
    sh->abort_code = EXIT_SCRIPT;
    return false;
}
