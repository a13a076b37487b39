/* sherd rehearse: runs a migration in a branch, reports what it has done, and drops the branch. */
#include "cluster.h"
#include "recent_statements.h"

#include "base/mem.h"
#include "base/scoped.h"

#include <errno.h>
#include <getopt.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* The SQLSTATE with which a session under sherd.rehearsal tells of a lock. */
#define LOCK_REPORT "00L01"
#define EXPIRY "24h" /* for a branch that this command could not drop */

enum { SHOWN_STATEMENT_BYTES = 100 };

struct rehearsal {
    struct branch_command command;
    struct shell_observer observer;
    const char *path, *branch;
    bool keeps_branch, is_one_transaction;
    struct buf locks; /* of the statement at hand; each ends with a zero byte */
    double total_ms;
    double locked_ms; /* since the first lock of the open transaction */
};

/* ---- the migration ---- */

static const char *next_lock(const struct buf *locks, const char *lock)
{
    const char *next = lock != NULL ? lock + strlen(lock) + 1 : (const char *)locks->data;
    return locks->len > 0 && next < (const char *)locks->data + locks->len ? next : NULL;
}

static bool note_lock(struct shell_observer *o, const sherd_error *notice)
{
    struct rehearsal *r = CONTAINER_OF(o, struct rehearsal, observer);
    if (strcmp(sherd_error_sqlstate(notice), LOCK_REPORT) != 0) {
        return false;
    }
    const char *message = sherd_error_message(notice);
    const char *known = next_lock(&r->locks, NULL);
    /* The server may try a statement again. */
    while (known != NULL && strcmp(known, message) != 0) {
        known = next_lock(&r->locks, known);
    }
    if (known == NULL) {
        buf_put(&r->locks, message, strlen(message) + 1);
    }
    return true;
}

/* Its beginning, on one line. */
static void print_briefly(const char *sql)
{
    SCOPED_BUF(line);
    for (; *sql != '\0' && (line.len < SHOWN_STATEMENT_BYTES || (*sql & 0xC0) == 0x80); sql++) {
        if (strchr(BLANKS, *sql) == NULL) {
            buf_put(&line, sql, 1);
        } else if (sql[1] != '\0' && strchr(BLANKS, sql[1]) == NULL) {
            buf_put_u8(&line, ' ');
        }
    }
    buf_printf(&line, "%s", *sql != '\0' ? " ..." : "");
    buf_put_u8(&line, 0);
    cluster_print_escaped((const char *)line.data);
}

static void report_statement(struct shell_observer *o, const char *sql, double ms, uint64_t rows)
{
    struct rehearsal *r = CONTAINER_OF(o, struct rehearsal, observer);
    printf("%10.1f ms  ", ms);
    print_briefly(sql);
    putchar('\n');
    if (rows > 0) {
        printf("%15s%llu %s\n", "", (unsigned long long)rows, rows == 1 ? "row" : "rows");
    }
    for (const char *lock = NULL; (lock = next_lock(&r->locks, lock)) != NULL;) {
        printf("%15s", "");
        cluster_print_escaped(lock);
        putchar('\n');
    }
    bool had_locks = r->locked_ms > 0;
    r->total_ms += ms;
    r->locked_ms += had_locks || r->locks.len > 0 ? ms : 0;
    if (sherd_transaction_state(r->command.shell.connection) == SHERD_IDLE) {
        if (had_locks) {
            printf("%15sThe transaction held table locks for %.1f ms.\n", "", r->locked_ms);
        }
        r->locked_ms = 0;
    }
    buf_clear(&r->locks);
    (void)fflush(stdout);
}

static bool migrate(struct rehearsal *r)
{
    struct shell *sh = &r->command.shell;
    const char *user = sh->user, *password = sh->password;
    variables_init(sh);
    variables_of_connection(sh);
    sh->is_one_transaction = r->is_one_transaction;
    bool is_well = variable_set(sh, "ON_ERROR_STOP", "on") && output_redirect(sh, "/dev/null") &&
                   shell_run_actions(sh, &(struct action){true, r->path}, 1) == EXIT_OK &&
                   sh->failed == 0 && !shell_is_stopping();
    if (is_well && sherd_transaction_state(sh->connection) != SHERD_IDLE) {
        is_well = shell_complain("sherd: the file ends inside a transaction, which is rolled back");
    }
    (void)channel_close(sh, &sh->redirected);
    sh->user = user; /* The script may have connected as another. */
    sh->password = password;
    printf(is_well ? "The migration took %.1f ms.\n" : "The migration failed after %.1f ms.\n",
           r->total_ms);
    return is_well;
}

/* ---- the whole ---- */

/* The database's time limit applies to the migration, and not to the steps around it. */
static bool connect_without_timeout(struct branch_command *c, const char *database)
{
    return shell_connect(&c->shell, database) &&
           branch_report(c, branch_run(c, "SET statement_timeout = 0")) == EXIT_OK;
}

static int plan_in_branch(struct rehearsal *r, struct recent_statements *recent, bool is_migrated)
{
    struct branch_command *c = &r->command;
    if (!connect_without_timeout(c, r->branch)) {
        return EXIT_USAGE;
    }
    return branch_report(c, recent_plan(c, recent, is_migrated)) == EXIT_OK ? EXIT_OK : EXIT_FAILED;
}

/* Each step has a new session, so that none inherits the settings of another. */
static int rehearse_in_branch(struct rehearsal *r, struct recent_statements *recent)
{
    int code = plan_in_branch(r, recent, false);
    if (code != EXIT_OK) {
        return code;
    }
    if (!shell_connect(&r->command.shell, r->branch)) {
        return EXIT_USAGE;
    }
    code = migrate(r) ? plan_in_branch(r, recent, true) : EXIT_FAILED;
    return code == EXIT_OK && recent_report(recent) != 0 ? EXIT_FAILED : code;
}

static int end_branch(struct rehearsal *r)
{
    struct branch_command *c = &r->command;
    if (r->keeps_branch) {
        printf("The branch %s stays for %s.\n", r->branch, EXPIRY);
        return EXIT_OK;
    }
    bool is_connected = connect_without_timeout(c, c->database);
    if (is_connected &&
        branch_report(c, branch_run(c, "SET search_path = " REHEARSAL_PATH)) == EXIT_OK &&
        branch_report(c, branch_drop(c, r->branch)) == EXIT_OK) {
        return EXIT_OK;
    }
    (void)shell_complain("sherd: the branch %s was not dropped; it expires after %s", r->branch,
                         EXPIRY);
    return is_connected ? EXIT_FAILED : EXIT_USAGE;
}

static int rehearse(struct rehearsal *r)
{
    /* The branch has the parent's settings, but no past in which to read or plan. */
    static const char *const settings[] = {"sherd.rehearsal", "on", "sherd.read_staleness", "0",
                                           NULL};
    struct branch_command *c = &r->command;
    struct recent_statements recent;
    if (strcmp(r->path, "-") != 0 && access(r->path, R_OK) != 0) {
        (void)shell_complain("sherd: %s: %s", r->path, strerror(errno));
        return EXIT_FAILED;
    }
    shell_handle_signals();
    if (!connect_without_timeout(c, c->database)) {
        return EXIT_USAGE;
    }
    r->branch = arena_printf(c->a, "rehearsal_%lld_%d", (long long)time(NULL), (int)getpid());
    const struct branch_spec spec = {.name = r->branch, .parent = c->database, .expires = EXPIRY};
    if (branch_report(c, recent_read(c, &recent)) != EXIT_OK) {
        return EXIT_FAILED;
    }
    shell_on_interrupt(INTERRUPT_ENDS_IF_REPEATED); /* The first must not leave the branch. */
    sherd_error *e = branch_run(c, "SET client_min_messages = warning");
    if (branch_report(c, e != NULL ? e : branch_create(c, &spec)) != EXIT_OK) {
        return EXIT_FAILED;
    }
    r->observer = (struct shell_observer){r->branch, settings, note_lock, report_statement};
    c->shell.observer = &r->observer;
    int code = rehearse_in_branch(r, &recent);
    c->shell.observer = NULL;
    int end_code = end_branch(r);
    return code != EXIT_OK ? code : end_code;
}

static int read_options(struct rehearsal *r, int argc, char **argv)
{
    static const struct option options[] = {{"keep", no_argument, NULL, 'k'}, {0}};
    for (int o; (o = getopt_long(argc, argv, BRANCH_OPTIONS "1", options, NULL)) != -1;) {
        r->keeps_branch |= o == 'k';
        r->is_one_transaction |= o == '1';
        if (o != 'k' && o != '1' && branch_command_option(&r->command, o, optarg) != EXIT_OK) {
            return EXIT_USAGE;
        }
    }
    if (optind + 1 != argc) {
        return usage_error("rehearse", "name one file with the migration");
    }
    r->path = argv[optind];
    return EXIT_OK;
}

int command_rehearse(int argc, char **argv)
{
    SCOPED_ARENA(a);
    struct rehearsal r = {0};
    branch_command_init(&r.command, a, "rehearse");
    int code = read_options(&r, argc, argv);
    code = code == EXIT_OK ? rehearse(&r) : code;
    branch_command_deinit(&r.command);
    buf_deinit(&r.locks);
    return code;
}
