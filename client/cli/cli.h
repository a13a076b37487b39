/*
 * The sherd command line: what its files share. Each command is a function that gets its own
 * arguments and returns the exit code.
 */
#ifndef CLIENT_CLI_H
#define CLIENT_CLI_H

#include "base/buf.h"
#include "base/status.h"
#include "client/split.h"
#include "sherd.h"

#include <stdio.h>

enum exit_code {
    EXIT_OK = 0,
    EXIT_FAILED = 1, /* the command or a statement failed */
    EXIT_USAGE = 2,  /* wrong arguments, or no connection (as psql) */
    EXIT_SCRIPT = 3, /* ... and ended a script: ON_ERROR_STOP is set (as psql) */
};

#define HOST_DEFAULT "127.0.0.1"

int command_sql(int argc, char **argv);
int command_standby(int argc, char **argv);
int command_status(int argc, char **argv);
int command_bisect(int argc, char **argv);
int command_check(int argc, char **argv);
int command_debug(int argc, char **argv);
int command_extension(int argc, char **argv);
int command_audit(int argc, char **argv);
int command_local(int argc, char **argv);
int command_login(int argc, char **argv);
int command_migrate(int argc, char **argv);
int command_node(int argc, char **argv);
int command_shard(int argc, char **argv);
int command_rehearse(int argc, char **argv);
int command_clock(int argc, char **argv);
int command_zones(int argc, char **argv);
int command_rescue(int argc, char **argv);
int command_backup(int argc, char **argv);
int command_branch(int argc, char **argv);
int command_jobs(int argc, char **argv);
int command_restore(int argc, char **argv);
int command_upgrade(int argc, char **argv);
int command_watch(int argc, char **argv);

/* The manual of a command; false when there is none. */
bool help_print(FILE *out, const char *command);
/* "sherd: <message>" and the way to help, on standard error. Returns EXIT_USAGE. */
int usage_error(const char *command, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Error, detail and hint on standard error. Frees st. Returns code. */
int report(struct status *st, int code);
/* Prints a user's text so that it cannot control the operator's terminal. */
void print_escaped(const char *text);
/* Prints s as a quoted string of JSON. */
void json_string(const char *s);
/* 1..65535, or false. */
bool parse_port(const char *s, uint16_t *out);
bool parse_number(const char *s, long min, long max, long *out);

/* ---- table.c: aligned, unaligned and expanded output, as psql's ---- */

struct table_format {
    bool is_csv; /* overrides is_unaligned */
    bool is_unaligned;
    bool is_tuples_only;
    bool is_expanded;
    bool expands_if_wide; /* wider than the terminal */
    bool hides_count;
    int extra_border;      /* psql's border minus 1 */
    const char *separator; /* of unaligned output, "|" */
    const char *record_separator; /* NULL is a newline. */
    bool separator_is_zero, record_separator_is_zero;
    char csv_separator;      /* 0 is a comma. */
    const char *title;       /* or NULL */
    const char *footer;      /* Lines in place of the row count, or NULL. */
    const char *null_text;   /* or NULL */
    size_t terminal_columns; /* 0 if the output is no terminal */
};

struct table;
struct table *table_create(const struct table_format *format, FILE *out);
/* Titles first, in order; then rows cell by cell. All is copied. NULL = SQL NULL. */
void table_column(struct table *t, const char *title, bool is_right);
void table_cell(struct table *t, const char *text, size_t len);
void table_empty_row(struct table *t); /* of a table without columns */
/* Prints; with "(n rows)" unless tuples only. */
void table_finish(struct table *t, bool with_count);
/* Instead of table_finish(): what has not been printed yet is dropped. */
void table_drop(struct table *t);
/* Terminal columns of the widest line. */
size_t table_text_width(const char *s, size_t len);

static inline void table_cell_text(struct table *t, const char *s)
{
    table_cell(t, s, strlen(s));
}

#endif
