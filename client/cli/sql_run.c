/* Runs a statement, with what psql puts around it: the BEGIN of AUTOCOMMIT, the savepoint of
 * ON_ERROR_ROLLBACK, and the variables that tell the outcome. Nothing is sent once abort_code is set. */
#include "sql.h"

#include "base/scoped.h"

#include <string.h>
#include <strings.h>
#include <time.h>

#define SAVEPOINT "sherd_shell_statement"

static double now_ms(void)
{
    struct timespec ts;
    clock_gettime(CLOCK_MONOTONIC, &ts);
    return (double)ts.tv_sec * 1e3 + (double)ts.tv_nsec / 1e6;
}

const char *skip_comments(const char *s)
{
    for (int depth = 0; *s != '\0';) {
        if (strncmp(s, "/*", 2) == 0 || (depth > 0 && strncmp(s, "*/", 2) == 0)) {
            depth += *s == '/' ? 1 : -1;
            s += 2;
        } else if (depth > 0 || strchr(BLANKS ";", *s) != NULL) {
            s++;
        } else if (strncmp(s, "--", 2) == 0) {
            s += strcspn(s, "\r\n");
        } else {
            break;
        }
    }
    return s;
}

bool skip_word(const char **s, const char *word)
{
    size_t len = strlen(word);
    bool is_there = name_length(*s) == len && strncasecmp(*s, word, len) == 0;
    *s = is_there ? skip_comments(*s + len) : *s;
    return is_there;
}

/* After a block has lost its connection the SDK takes no statement, only sherd_rollback(). A
 * ROLLBACK that has failed so succeeds here; a COMMIT ends the block too, and keeps its error. */
static sherd_error *end_lost_block(struct shell *sh, const char *sql, sherd_error *e)
{
    const char *s = skip_comments(sql);
    bool is_rollback = skip_word(&s, "rollback") || skip_word(&s, "abort");
    bool is_end = is_rollback || skip_word(&s, "commit") || skip_word(&s, "end");
    if (!skip_word(&s, "work")) {
        (void)skip_word(&s, "transaction");
    }
    if (!is_end || *s != '\0') {
        return e;
    }
    sherd_error *again = sherd_rollback(sh->connection);
    if (again != NULL || !is_rollback) {
        sherd_error_free(again);
        return e;
    }
    sherd_error_free(e);
    shell_say(sh, "ROLLBACK");
    return NULL;
}

static bool begins_with_any(const char *sql, const char *const (*phrases)[4])
{
    for (; (*phrases)[0] != NULL; phrases++) {
        const char *s = skip_comments(sql);
        int n = 0;
        while (n < 4 && (*phrases)[n] != NULL && skip_word(&s, (*phrases)[n])) {
            n++;
        }
        if (n == 4 || (*phrases)[n] == NULL) {
            return true;
        }
    }
    return false;
}

/* Transaction control gets no BEGIN, nor does what cannot run in a transaction block. */
static bool needs_begin(const char *sql)
{
    static const char *const exempt[][4] = {{"abort"},
                                            {"begin"},
                                            {"start"},
                                            {"commit"},
                                            {"end"},
                                            {"rollback"},
                                            {"prepare", "transaction"},
                                            {"vacuum"},
                                            {"cluster", ""},
                                            {"alter", "system"},
                                            {"discard", "all"},
                                            {"create", "database"},
                                            {"create", "tablespace"},
                                            {"create", "index", "concurrently"},
                                            {"create", "unique", "index", "concurrently"},
                                            {"drop", "database"},
                                            {"drop", "tablespace"},
                                            {"drop", "index", "concurrently"},
                                            {"reindex", "database"},
                                            {"reindex", "system"},
                                            {"reindex", "index", "concurrently"},
                                            {"reindex", "table", "concurrently"},
                                            {NULL}};
    return !begins_with_any(sql, exempt);
}

/* Whether a statement with this tag has ended our savepoint, or has set one that must outlive it. */
static bool changes_savepoints(const char *tag)
{
    static const char *const tags[][4] = {
        {"commit"}, {"rollback"}, {"savepoint"}, {"release"}, {NULL}};
    return tag != NULL && begins_with_any(tag, tags);
}

/* Returns the number of statements, and counts those that read COPY data from the client. */
static int count_statements(const char *sql, int *copies)
{
    struct splitter sp = {0};
    int count = 0;
    for (size_t left = strlen(sql), n = 1; n > 0; sql += n, left -= n) {
        n = split_statement(&sp, sql, left);
        if (n == 0 || sql[n - 1] == ';') {
            count += sp.has_text;
            *copies += sp.verb == VERB_COPY_STDIN;
            splitter_reset(&sp);
        }
    }
    return count;
}

/* Reports the error, if there is one, and takes it. A script must not go on in another session, nor
 * commit statement by statement because the server could not serve its BEGIN. */
static bool conclude(struct shell *sh, sherd_error *e, const char *sql)
{
    static const char *const begins[][4] = {{"begin"}, {"start"}, {NULL}};
    if (e == NULL) {
        return true;
    }
    const char *state = sherd_error_sqlstate(e);
    shell_report(sh, "ERROR", e, sql);
    if (!sherd_is_connected(sh->connection) || strcmp(state, "57P01") == 0) {
        sh->abort_code = EXIT_USAGE;
        if (sh->depth > 0) {
            (void)shell_complain("The connection to the server was lost. The script stops here.");
        }
    } else if ((state[0] == '5' || strncmp(state, "08", 2) == 0) && begins_with_any(sql, begins) &&
               sherd_transaction_state(sh->connection) == SHERD_IDLE) {
        (void)shell_refuse(sh, "the transaction could not begin");
    } else if (sherd_transaction_state(sh->connection) == SHERD_IN_TRANSACTION) {
        (void)shell_refuse(
            sh, "the statement was not run, and the transaction would commit without it");
    }
    sherd_error_free(sh->last_error);
    sh->last_error = e;
    sh->failed++;
    return false;
}

/* Prints the rows if `lines` is NULL. */
static bool run_own(struct shell *sh, const char *sql, struct buf *lines)
{
    if (sh->abort_code != 0) {
        return false;
    }
    struct destination to = {0};
    sherd_result *r = NULL;
    shell_set_running(sh->connection);
    sherd_error *e = sherd_execute(sh->connection, sql, 0, NULL, &r);
    int has_more = lines != NULL;
    if (e == NULL && lines == NULL) {
        e = result_print(sh, r, &to);
    }
    while (e == NULL && lines != NULL && (e = sherd_next_row(r, &has_more)) == NULL && has_more) {
        const char *value = sherd_value(r, 0, NULL);
        if (value != NULL) {
            buf_printf(lines, "%s%s", lines->len > 0 ? "\n" : "", value);
        }
    }
    e = e != NULL ? e : sherd_next_result(r, &has_more);
    sherd_result_free(r);
    shell_set_running(NULL);
    return conclude(sh, e, sql) && !to.has_failed;
}

bool shell_show(struct shell *sh, const char *sql)
{
    return run_own(sh, sql, NULL);
}

const char *shell_ask(struct shell *sh, struct arena *a, const char *sql)
{
    SCOPED_BUF(lines);
    bool is_well = run_own(sh, sql, &lines);
    buf_put_u8(&lines, 0);
    return is_well ? arena_strdup(a, (const char *)lines.data) : NULL;
}

static void note_outcome(struct shell *sh, bool is_well, const sherd_error *e, uint64_t rows)
{
    SCOPED_ARENA(a);
    const char *state = is_well ? "00000" : e != NULL ? sherd_error_sqlstate(e) : "";
    variable_store(sh, "ERROR", is_well ? "false" : "true");
    variable_store(sh, "SQLSTATE", state);
    variable_store(sh, "ROW_COUNT",
                   arena_printf(a, "%llu", is_well ? (unsigned long long)rows : 0));
    if (!is_well) {
        variable_store(sh, "LAST_ERROR_SQLSTATE", state);
        variable_store(sh, "LAST_ERROR_MESSAGE",
                       e != NULL ? shell_from_utf8(sh, a, sherd_error_message(e)) : "");
    }
}

static bool run_collected(struct shell *sh, const struct buf *statements)
{
    bool is_well = true;
    for (size_t at = 0; at < statements->len && sh->abort_code == 0 && !shell_is_stopping() &&
                        (is_well || !shell_stops_on_error(sh));) {
        const char *sql = (const char *)statements->data + at;
        at += strlen(sql) + 1;
        if (variable_is(sh, "ECHO", "all")) {
            puts(sql);
        }
        is_well &= shell_run(sh, sql);
    }
    return is_well;
}

static void unbind(struct shell *sh)
{
    arena_destroy(sh->bound_arena);
    sh->bound_arena = NULL;
    sh->bound_count = 0;
}

static bool execute(struct shell *sh, const char *sql, int count, struct destination *to,
                    bool *out_keeps_savepoint)
{
    double start = now_ms();
    shell_set_running(sh->connection);
    sherd_result *r = NULL;
    sherd_error *e = sherd_execute(sh->connection, sql, sh->bound_count, sh->bound, &r);
    uint64_t rows = 0;
    for (int has_result = 1; has_result && e == NULL;) {
        e = result_deliver(sh, r, to, --count <= 0);
        if (e == NULL) {
            const char *tag = sherd_tag(r);
            rows += sherd_row_count(r);
            *out_keeps_savepoint |= changes_savepoints(tag);
            e = sherd_next_result(r, &has_result);
        }
    }
    sherd_result_free(r);
    unbind(sh);
    if (e != NULL && shell_is_interactive(sh) &&
        sherd_transaction_state(sh->connection) == SHERD_IN_FAILED) {
        e = end_lost_block(sh, sql, e);
    }
    shell_set_running(NULL);
    if (sh->observer != NULL && *skip_comments(sql) != '\0') {
        sh->observer->has_run(sh->observer, skip_comments(sql), now_ms() - start, rows);
    }
    bool is_well = conclude(sh, e, sql) && !to->has_failed;
    if (is_well && shell_is_stopping()) {
        (void)shell_complain("The statement had ended before it could be cancelled.");
    }
    is_well = is_well && (to->gexec == NULL || run_collected(sh, to->gexec));
    if (!to->is_watched) {
        note_outcome(sh, is_well, e, to->rows);
    }
    if (sh->is_timing) {
        printf("Time: %.3f ms\n", now_ms() - start);
    }
    return is_well;
}

static bool execute_in_transaction(struct shell *sh, struct arena *a, const char *sql, int count,
                                   struct destination *to)
{
    bool keeps_savepoint = false;
    if (to->is_watched) {
        return execute(sh, sql, count, to, &keeps_savepoint);
    }
    bool commits = variable_get(sh, "AUTOCOMMIT") == NULL || variable_is_on(sh, "AUTOCOMMIT");
    if (!commits && sherd_transaction_state(sh->connection) == SHERD_IDLE && needs_begin(sql) &&
        shell_ask(sh, a, "BEGIN") == NULL) {
        return false;
    }
    bool has_savepoint =
        sherd_transaction_state(sh->connection) == SHERD_IN_TRANSACTION &&
        (variable_is_on(sh, "ON_ERROR_ROLLBACK") ||
         (variable_is(sh, "ON_ERROR_ROLLBACK", "interactive") && shell_is_interactive(sh)));
    if (has_savepoint && shell_ask(sh, a, "SAVEPOINT " SAVEPOINT) == NULL) {
        return false;
    }
    bool is_well = execute(sh, sql, count, to, &keeps_savepoint);
    enum sherd_transaction state = sherd_transaction_state(sh->connection);
    if (!has_savepoint || state == SHERD_IDLE ||
        (state == SHERD_IN_TRANSACTION && keeps_savepoint)) {
        return is_well;
    }
    return shell_ask(sh, a,
                     state == SHERD_IN_FAILED ? "ROLLBACK TO " SAVEPOINT : "RELEASE " SAVEPOINT) !=
               NULL &&
           is_well;
}

static bool print_notifications(struct shell *sh, struct arena *a)
{
    const struct sherd_notification *n = NULL;
    sherd_error *e = NULL;
    while (sh->abort_code == 0 && (e = sherd_next_notification(sh->connection, 0, &n)) == NULL &&
           n != NULL) {
        const char *payload =
            *n->payload != '\0' ? arena_printf(a, " with payload \"%s\"", n->payload) : "";
        (void)fprintf(
            sh->out,
            "Asynchronous notification \"%s\"%s received from server process with PID %u.\n",
            shell_from_utf8(sh, a, n->channel), shell_from_utf8(sh, a, payload), n->pid);
    }
    return conclude(sh, e, "");
}

bool shell_run_to(struct shell *sh, const char *text, struct destination *to)
{
    SCOPED_ARENA(a);
    const char *sql = shell_to_utf8(sh, a, text);
    int count = count_statements(sql, &to->copies_left);
    if (sh->bound_arena != NULL && sh->bound_count == 0 && count > 1) {
        (void)shell_refuse(sh, "\\bind takes only one statement");
    }
    if (variable_is(sh, "ECHO", "queries") && !to->is_watched) {
        puts(text);
    }
    (void)fflush(stdout);
    bool is_well = sh->abort_code == 0 && execute_in_transaction(sh, a, sql, count, to);
    unbind(sh);
    shell_skip_copy_data(sh, to);
    is_well &= channel_close_target(sh, &to->opened);
    is_well &= print_notifications(sh, a);
    if (!is_well && variable_is(sh, "ECHO", "errors")) {
        (void)shell_complain("STATEMENT:  %s", text);
    }
    variable_store(sh, "ENCODING", shell_encoding(sh));
    (void)fflush(sh->out);
    return is_well;
}

bool shell_run(struct shell *sh, const char *sql)
{
    return shell_run_to(sh, sql, &(struct destination){0});
}

bool shell_send(struct shell *sh, struct destination *to)
{
    struct source *s = sh->source;
    if (s->buffer.len > 0) {
        struct buf sent = s->buffer;
        s->buffer = s->previous;
        s->previous = sent;
    }
    shell_drop(sh);
    buf_put_u8(&s->previous, 0);
    const char *sql = (const char *)s->previous.data;
    if (strlen(sql) != --s->previous.len) {
        return shell_refuse(sh, "a zero byte is in the statement: it was not sent");
    }
    return shell_run_to(sh, sql, to);
}
