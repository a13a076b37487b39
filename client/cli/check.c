/* sherd check: runs sherd_check() on a node, and prints its findings for an operator. */
#include "sql.h"

#include "base/mem.h"
#include "base/scoped.h"
#include "check_replicas.h"

#include <getopt.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

/* The columns of sherd_check(). */
enum { TABLE_NAME, OBJECT_NAME, PROBLEM, ROW_KEY, DETAIL, REMEDY };

struct check_command {
    struct shell shell; /* for its connection and its way to print errors */
    const char *database, *rate;
    bool is_all, is_quiet;
    bool is_replicas;
    long shard_id; /* of --replicas; 0 means all */
    const char *const *tables;
    int ntables;
    long damage_count;
    bool is_incomplete;
};

/* ---- output ---- */

void print_escaped(const char *text)
{
    for (const unsigned char *s = (const unsigned char *)text; *s != '\0'; s++) {
        if (*s == 0xC2 && s[1] >= 0x80 && s[1] <= 0x9F) {
            printf("\\u%04x", *++s);
        } else if (*s < ' ' || *s == 0x7F) {
            printf("\\x%02x", *s);
        } else {
            putchar(*s);
        }
    }
}

static void print_line(const char *label, const char *text)
{
    printf("%s", label);
    print_escaped(text);
    putchar('\n');
}

static const char *column(const sherd_result *r, int i)
{
    const char *value = sherd_value(r, i, NULL);
    return value != NULL ? value : "";
}

/* Findings of one problem in one object share a heading and a remedy. */
static void print_finding(const struct check_command *c, const sherd_result *r,
                          struct buf *last_heading)
{
    SCOPED_BUF(heading);
    const char *object = column(r, OBJECT_NAME), *row = column(r, ROW_KEY);
    if (c->is_all) {
        buf_printf(&heading, "database %s, ", c->shell.database);
    }
    const char *table = column(r, TABLE_NAME);
    buf_printf(&heading, "%s%s%s%s: %s", table[0] != '\0' ? "table " : "catalog", table,
               object[0] != '\0' ? ", " : "", object, column(r, PROBLEM));
    buf_put_u8(&heading, 0);
    if (!slice_eq(buf_slice(&heading), buf_slice(last_heading))) {
        print_line("", (const char *)heading.data);
        print_line("  remedy: ", column(r, REMEDY));
        buf_clear(last_heading);
        buf_put_slice(last_heading, buf_slice(&heading));
    }
    printf("  ");
    if (row[0] != '\0') {
        printf("row ");
        print_escaped(row);
        printf(": ");
    }
    print_line("", column(r, DETAIL));
}

/* ---- statements ---- */

static sherd_error *set(struct check_command *c, const char *name, const char *value)
{
    return sherd_execute(c->shell.connection, "SELECT pg_catalog.set_config($1, $2, false)", 2,
                         (const char *[]){name, value}, NULL);
}

static sherd_error *prepare_session(struct check_command *c)
{
    sherd_error *e = set(c, "statement_timeout", "0");
    if (e == NULL && c->is_quiet) {
        e = set(c, "client_min_messages", "warning");
    }
    if (e == NULL && c->rate != NULL) {
        e = set(c, "sherd.check_rate", c->rate);
    }
    return e;
}

static sherd_error *run_check(struct check_command *c)
{
    SCOPED_BUF(sql);
    SCOPED_BUF(heading);
    buf_printf(&sql, "SELECT * FROM pg_catalog.sherd_check(");
    for (int i = 1; i <= c->ntables; i++) {
        buf_printf(&sql, "%s$%d::text::regclass", i > 1 ? ", " : "", i);
    }
    buf_printf(&sql, ") ORDER BY table_name, object_name, problem, length(row_key), row_key");
    buf_put_u8(&sql, 0);
    sherd_result *r = NULL;
    sherd_error *e =
        sherd_execute(c->shell.connection, (const char *)sql.data, c->ntables, c->tables, &r);
    int has_row = 0;
    while (e == NULL && (e = sherd_next_row(r, &has_row)) == NULL && has_row) {
        print_finding(c, r, &heading);
        if (strcmp(column(r, PROBLEM), "not checked") == 0) {
            c->is_incomplete = true;
        } else {
            c->damage_count++;
        }
    }
    sherd_result_free(r);
    return e;
}

static void note_error(struct check_command *c, sherd_error *e)
{
    if (e != NULL) {
        shell_error(&c->shell, e, NULL, NULL);
        c->is_incomplete = true;
    }
}

static void check_database(struct check_command *c, const char *database)
{
    if (!shell_connect(&c->shell, database)) {
        c->is_incomplete = true;
        return;
    }
    sherd_error *e = prepare_session(c);
    note_error(c, e != NULL ? e : run_check(c));
}

static void check_all_databases(struct check_command *c)
{
    SCOPED_BUF(names); /* each ends with a zero byte */
    if (!shell_connect(&c->shell, c->database)) {
        c->is_incomplete = true;
        return;
    }
    sherd_result *r = NULL;
    sherd_error *e = sherd_execute(
        c->shell.connection,
        "SELECT datname FROM pg_catalog.pg_database WHERE datallowconn ORDER BY 1", 0, NULL, &r);
    int has_row = 0;
    while (e == NULL && (e = sherd_next_row(r, &has_row)) == NULL && has_row) {
        buf_put(&names, column(r, 0), strlen(column(r, 0)) + 1);
    }
    sherd_result_free(r);
    note_error(c, e);
    for (size_t at = 0; at < names.len; at += strlen((const char *)names.data + at) + 1) {
        check_database(c, (const char *)names.data + at);
    }
}

/* ---- the command ---- */

static int read_options(struct check_command *c, int argc, char **argv)
{
    static const struct option options[] = {{"dbname", required_argument, NULL, 'd'},
                                            {"all", no_argument, NULL, 'a'},
                                            {"rate", required_argument, NULL, 'r'},
                                            {"quiet", no_argument, NULL, 'q'},
                                            {"replicas", no_argument, NULL, 'R'},
                                            {"shard", required_argument, NULL, 'S'},
                                            {0}};
    bool has_table_option = false;
    for (int option; (option = getopt_long(argc, argv, "h:p:U:d:q", options, NULL)) != -1;) {
        has_table_option |= strchr("Udar", option) != NULL;
        switch (option) {
        case 'h':
            c->shell.host = optarg;
            break;
        case 'p':
            if (!parse_port(optarg, &c->shell.port)) {
                return usage_error("check", "\"%s\" is not a port", optarg);
            }
            break;
        case 'U':
            c->shell.user = optarg;
            break;
        case 'd':
            c->database = optarg;
            break;
        case 'a':
            c->is_all = true;
            break;
        case 'r':
            if (strcmp(optarg, "0") != 0 && strchr(optarg, 'B') == NULL) {
                return usage_error("check", "--rate needs a unit, as in 10MB or 500kB");
            }
            c->rate = optarg;
            break;
        case 'q':
            c->is_quiet = true;
            break;
        case 'R':
            c->is_replicas = true;
            break;
        case 'S':
            if (!parse_number(optarg, 1, LONG_MAX, &c->shard_id)) {
                return usage_error("check", "\"%s\" is not the id of a shard", optarg);
            }
            break;
        default:
            return usage_error("check", "wrong arguments");
        }
    }
    c->tables = (const char *const *)argv + optind;
    c->ntables = argc - optind;
    if (c->is_replicas && (has_table_option || c->ntables > 0)) {
        return usage_error("check", "--replicas compares whole shards, and takes no tables, -d, "
                                    "--all, --rate or -U");
    }
    if (c->shard_id != 0 && !c->is_replicas) {
        return usage_error("check", "--shard needs --replicas");
    }
    if (c->is_all && c->ntables > 0) {
        return usage_error("check", "--all checks whole databases, and takes no tables");
    }
    return EXIT_OK;
}

int command_check(int argc, char **argv)
{
    const char *user = getenv("SHERD_USER");
    struct check_command c = {.shell = {.host = HOST_DEFAULT,
                                        .port = SHERD_DEFAULT_PORT,
                                        .user = user != NULL ? user : SHERD_DEFAULT_USER,
                                        .password = getenv("SHERD_PASSWORD")},
                              .database = SHERD_DEFAULT_DATABASE};
    int code = read_options(&c, argc, argv);
    if (code != EXIT_OK) {
        return code;
    }
    if (c.is_replicas) {
        return check_replicas(c.shell.host, c.shell.port, (uint64_t)c.shard_id);
    }
    if (c.is_all) {
        check_all_databases(&c);
    } else {
        check_database(&c, c.database);
    }
    sherd_disconnect(c.shell.connection);
    mem_free(c.shell.database);
    if (c.damage_count > 0) {
        printf("damage found: %ld %s%s\n", c.damage_count,
               c.damage_count == 1 ? "finding" : "findings",
               c.is_incomplete ? "; the check is incomplete" : "");
        return EXIT_FAILED;
    }
    puts(c.is_incomplete ? "the check is incomplete" : "no damage found");
    return c.is_incomplete ? EXIT_USAGE : EXIT_OK;
}
