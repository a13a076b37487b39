/*
 * sherd sql: a shell over libsherd in the manner of psql. This file has its options and exit codes.
 *
 * A script does what it does in psql, or stops at a construct that the shell names (shell_refuse()).
 * test/differential/shell.py checks that.
 */
#include "sql.h"

#include "base/mem.h"
#include "base/scoped.h"

#include <getopt.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

const char *shell_keep(struct shell *sh, const char *text)
{
    if (sh->texts == NULL) {
        sh->texts = arena_create(0);
    }
    return text != NULL ? arena_strdup(sh->texts, text) : NULL;
}

/* The BEGIN, COMMIT or ROLLBACK of -1. A rehearsal reports them. */
static bool run_control(struct shell *sh, const char *sql)
{
    SCOPED_ARENA(a);
    return sh->observer != NULL ? shell_run(sh, sql) : shell_ask(sh, a, sql) != NULL;
}

/* Unless ON_ERROR_STOP is set, the shell is more cautious than psql: a failed action ends the run,
 * and any failure shows in the exit code. */
int shell_run_actions(struct shell *sh, const struct action *actions, int count)
{
    if (sh->is_one_transaction && !run_control(sh, "BEGIN")) {
        return sh->abort_code != 0 ? sh->abort_code : EXIT_SCRIPT;
    }
    int code = EXIT_OK, done = 0;
    bool stops = false;
    while (done < count && !stops && !shell_is_stopping()) {
        const struct action *a = &actions[done++];
        code = a->is_file ? shell_include(sh, a->text) : shell_run_text(sh, a->text);
        if (sh->abort_code != 0) {
            return sh->abort_code; /* The end of the session rolls a transaction back. */
        }
        stops = code != EXIT_OK && (!sh->has_error_policy || shell_stops_on_error(sh));
    }
    bool has_more = done < count || sh->is_one_transaction;
    if (has_more && shell_is_stopping()) {
        return code != EXIT_OK ? code : EXIT_SCRIPT;
    }
    if (has_more && stops && !sh->has_error_policy) {
        (void)shell_complain("sherd: stopped at the error; set ON_ERROR_STOP=off to go on");
    }
    if (sh->is_one_transaction && !run_control(sh, stops ? "ROLLBACK" : "COMMIT")) {
        code = sh->abort_code != 0                   ? sh->abort_code
               : variable_is_on(sh, "ON_ERROR_STOP") ? EXIT_SCRIPT
                                                     : code;
    }
    return code == EXIT_OK && sh->failed > 0 && !sh->has_error_policy ? EXIT_FAILED : code;
}

/* Without "=", a special variable is turned on, and any other is removed. */
static bool set_variable(struct shell *sh, struct arena *a, const char *text)
{
    size_t len = strcspn(text, "=");
    const char *value = text[len] == '=' ? text + len + 1 : variable_is_special(text) ? "" : NULL;
    return variable_set(sh, arena_strndup(a, text, len), value);
}

static const struct option long_options[] = {{"host", required_argument, NULL, 'h'},
                                             {"port", required_argument, NULL, 'p'},
                                             {"dbname", required_argument, NULL, 'd'},
                                             {"username", required_argument, NULL, 'U'},
                                             {"password", no_argument, NULL, 'W'},
                                             {"command", required_argument, NULL, 'c'},
                                             {"file", required_argument, NULL, 'f'},
                                             {"set", required_argument, NULL, 'v'},
                                             {"variable", required_argument, NULL, 'v'},
                                             {"field-separator", required_argument, NULL, 'F'},
                                             {"single-transaction", no_argument, NULL, '1'},
                                             {"no-align", no_argument, NULL, 'A'},
                                             {"tuples-only", no_argument, NULL, 't'},
                                             {"expanded", no_argument, NULL, 'x'},
                                             {"quiet", no_argument, NULL, 'q'},
                                             {"csv", no_argument, NULL, 'C'},
                                             {"output", required_argument, NULL, 'o'},
                                             {"list", no_argument, NULL, 'l'},
                                             {"version", no_argument, NULL, 'V'},
                                             {"no-psqlrc", no_argument, NULL, 'X'},
                                             {"echo-all", no_argument, NULL, 'a'},
                                             {"echo-errors", no_argument, NULL, 'b'},
                                             {"echo-queries", no_argument, NULL, 'e'},
                                             {"echo-hidden", no_argument, NULL, 'E'},
                                             {"log-file", required_argument, NULL, 'L'},
                                             {"no-readline", no_argument, NULL, 'n'},
                                             {"single-step", no_argument, NULL, 's'},
                                             {"single-line", no_argument, NULL, 'S'},
                                             {"html", no_argument, NULL, 'H'},
                                             {"pset", required_argument, NULL, 'P'},
                                             {"record-separator", required_argument, NULL, 'R'},
                                             {"table-attr", required_argument, NULL, 'T'},
                                             {"field-separator-zero", no_argument, NULL, 'z'},
                                             {"record-separator-zero", no_argument, NULL, '0'},
                                             {"no-password", no_argument, NULL, 'w'},
                                             {0}};

/* Options that stand for -P or -v. Their argument, if any, is appended. */
static const struct {
    char letter, long_form;
    const char *text;
} shorthands[] = {
    {'A', 'P', "format=unaligned"},
    {'C', 'P', "format=csv"},
    {'H', 'P', "format=html"},
    {'F', 'P', "fieldsep="},
    {'R', 'P', "recordsep="},
    {'T', 'P', "tableattr="},
    {'z', 'P', "fieldsep_zero"},
    {'t', 'P', "t=on"},
    {'0', 'P', "recordsep_zero"},
    {'x', 'P', "x=on"},
    {'q', 'v', "QUIET"},
    {'a', 'v', "ECHO=all"},
    {'e', 'v', "ECHO=queries"},
    {'s', 'v', "SINGLESTEP"},
    {'b', 'v', "ECHO=errors"},
    {'E', 'v', "ECHO_HIDDEN"},
    {'S', 'v', "SINGLELINE"},
    {'l', 'c', "\\l"},
};

struct options {
    const char *database, *output;
    struct action *actions;
    int count;
    bool is_asking, shows_version;
};

static int read_option(struct shell *sh, struct arena *a, int c, const char *value,
                       struct options *o)
{
    for (size_t i = 0; i < sizeof(shorthands) / sizeof(shorthands[0]); i++) {
        if (shorthands[i].letter == c) {
            value = arena_printf(a, "%s%s", shorthands[i].text, value != NULL ? value : "");
            return read_option(sh, a, shorthands[i].long_form, value, o);
        }
    }
    switch (c) {
    case 'h':
        sh->host = value;
        break;
    case 'p':
        return parse_port(value, &sh->port) ? EXIT_OK
                                            : usage_error("sql", "\"%s\" is not a port", value);
    case 'd':
        o->database = value;
        break;
    case 'U':
        sh->user = value;
        break;
    case 'W':
    case 'w':
        o->is_asking = c == 'W';
        break;
    case 'c':
    case 'f': {
        size_t size = (size_t)o->count * sizeof(*o->actions);
        o->actions = arena_grow(a, o->actions, size, size + sizeof(*o->actions));
        o->actions[o->count++] = (struct action){c == 'f', value};
        break;
    }
    case 'v':
        return set_variable(sh, a, value) ? EXIT_OK : EXIT_USAGE;
    case 'P':
        return format_assign(sh, value) ? EXIT_OK : EXIT_USAGE;
    case '1':
        sh->is_one_transaction = true;
        break;
    case 'o':
        o->output = value;
        break;
    case 'V':
        o->shows_version = true;
        break;
    case 'X': /* The shell reads no startup file. */
        break;
    case 'L':
    case 'n':
        return usage_error("sql", "-%c is not supported: use psql on the SQL port", c);
    default:
        return usage_error("sql", "wrong arguments");
    }
    return EXIT_OK;
}

static int read_options(struct shell *sh, struct arena *a, int argc, char **argv, struct options *o)
{
    static const char letters[] = "h:p:d:U:Wwc:f:v:F:o:1AtxqlVXabeEL:nsSHP:R:T:z0";
    for (int c; (c = getopt_long(argc, argv, letters, long_options, NULL)) != -1;) {
        if (read_option(sh, a, c, optarg, o) != EXIT_OK) {
            return EXIT_USAGE;
        }
    }
    const char *conninfo = NULL;
    if (o->database != NULL && conninfo_is(o->database)) {
        conninfo = o->database;
        o->database = NULL;
    } else if (optind < argc && conninfo_is(argv[optind])) {
        conninfo = argv[optind++];
    } else if (optind < argc && o->database == NULL) {
        o->database = argv[optind++];
    }
    if (sh->user == NULL) {
        sh->user = optind < argc ? argv[optind++] : shell_default_user();
    }
    if (optind < argc) {
        return usage_error("sql", "unexpected argument \"%s\"", argv[optind]);
    }
    o->database = o->database != NULL ? o->database : SHERD_DEFAULT_DATABASE;
    return conninfo == NULL || conninfo_apply(sh, conninfo, &o->database) ? EXIT_OK : EXIT_USAGE;
}

static int run_input(struct shell *sh, const struct options *o)
{
    variables_of_connection(sh);
    if (o->count == 0 && isatty(STDIN_FILENO) && isatty(STDOUT_FILENO)) {
        return shell_interact(sh);
    }
    sh->has_pager = false;
    return o->count > 0 ? shell_run_actions(sh, o->actions, o->count)
                        : shell_run_actions(sh, &(struct action){true, "-"}, 1);
}

static int connect_and_run(struct shell *sh, const struct options *o)
{
    char *typed = NULL;
    if (sh->is_one_transaction && o->count == 0 && isatty(STDIN_FILENO)) {
        return usage_error("sql", "-1 needs statements: -c, -f or a file as standard input");
    }
    if (o->is_asking && (typed = password_ask(sh->user)) == NULL) {
        return usage_error("sql", "-W needs a terminal; without one set SHERD_PASSWORD");
    }
    sh->password = o->is_asking ? typed : sh->password;
    shell_handle_signals();
    int code = !shell_connect(sh, o->database)   ? EXIT_USAGE
               : !output_redirect(sh, o->output) ? EXIT_FAILED
                                                 : run_input(sh, o);
    shell_disconnect(sh);
    password_forget(typed);
    bool is_closed = sh->has_error_policy ? channel_close_target(sh, &sh->redirected)
                                          : channel_close(sh, &sh->redirected);
    return !is_closed && code == EXIT_OK ? EXIT_FAILED : code;
}

void shell_deinit(struct shell *sh)
{
    shell_disconnect(sh);
    while (sh->variables != NULL) {
        variable_store(sh, sh->variables->name, NULL);
    }
    mem_free(sh->database);
    mem_free(sh->restricted);
    sherd_error_free(sh->last_error);
    arena_destroy(sh->bound_arena);
    arena_destroy(sh->texts);
}

int command_sql(int argc, char **argv)
{
    SCOPED_ARENA(a);
    struct shell sh = {.host = HOST_DEFAULT,
                       .port = SHERD_DEFAULT_PORT,
                       .password = getenv("SHERD_PASSWORD"),
                       .client_encoding = getenv("PGCLIENTENCODING"),
                       .has_pager = true,
                       .out = stdout};
    struct options o = {0};
    variables_init(&sh);
    int code = read_options(&sh, a, argc, argv, &o);
    if (code == EXIT_OK && o.shows_version) {
        puts(variable_get(&sh, "VERSION"));
    } else if (code == EXIT_OK) {
        code = connect_and_run(&sh, &o);
    }
    shell_deinit(&sh);
    (void)fflush(stdout);
    return code;
}
