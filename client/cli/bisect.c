/*
 * sherd bisect: finds the commit at which a condition stopped being true, by historical reads.
 *
 * It steps back from the present, each time half as far again, until the condition is true or cannot be
 * read. Then it halves the interval down to two adjacent timestamps. The upper one is the commit if the
 * condition is true at the lower one, and otherwise the beginning of the history that can be read.
 */
#include "changes.h"

#include "base/scoped.h"

#include <ctype.h>
#include <getopt.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { COUNTER_BITS = 20 }; /* A timestamp has milliseconds since 1970 above these. */
#define FIRST_STEP (UINT64_C(4) << COUNTER_BITS)

enum verdict { IS_TRUE, IS_FALSE, IS_NULL, IS_TOO_OLD, IS_ALTERED };

struct probe {
    uint64_t timestamp;
    enum verdict verdict;
    const char *message; /* of the server, if the condition could not be read */
};

struct bisect {
    struct branch_command command;
    const char *query;
    const char *good; /* of --good, or NULL */
    char **tables;
    int table_count;
    int probe_count;
    bool
        has_lead; /* The cluster's time has been set back, so a timestamp does not show its time. */
};

static const char *moment_text(const struct bisect *b, uint64_t timestamp)
{
    struct arena *a = b->command.a;
    if (b->has_lead) {
        return arena_printf(a, "%" PRIu64, timestamp);
    }
    uint64_t ms = timestamp >> COUNTER_BITS;
    time_t seconds = (time_t)(ms / 1000);
    struct tm tm;
    char text[32] = "";
    (void)strftime(text, sizeof(text), "%Y-%m-%d %H:%M:%S", gmtime_r(&seconds, &tm));
    return arena_printf(a, "%" PRIu64 " (%s.%03d UTC)", timestamp, text, (int)(ms % 1000));
}

static bool is_not_true(const struct probe *p)
{
    return p->verdict == IS_FALSE || p->verdict == IS_NULL;
}

static sherd_error *take_verdict(const sherd_result *r, void *ctx)
{
    enum { TYPE_BOOLEAN = 16 };
    struct probe *p = ctx;
    const char *value = sherd_value(r, 0, NULL);
    if (sherd_column_type(r, 0) != TYPE_BOOLEAN) {
        return sherd_error_new("42804", "the condition must be of type boolean");
    }
    p->verdict = value == NULL ? IS_NULL : value[0] == 't' ? IS_TRUE : IS_FALSE;
    return NULL;
}

/* as_of is a value of sherd.as_of. It is set within a transaction, which no reconnection survives. */
static sherd_error *probe(struct bisect *b, const char *as_of, struct probe *out)
{
    struct branch_command *c = &b->command;
    const char *timestamp = NULL;
    *out = (struct probe){0};
    b->probe_count++;
    sherd_error *e = branch_run(c, "BEGIN; SET LOCAL sherd.as_of = %s", sql_literal(c->a, as_of));
    e = e != NULL ? e : branch_ask(c, "SELECT pg_catalog.sherd_snapshot()", NULL, &timestamp);
    if (e != NULL) {
        return e;
    }
    out->timestamp = strtoull(timestamp, NULL, 10);
    e = query_each(c, b->query, take_verdict, out);
    bool is_too_old = e != NULL && strcmp(sherd_error_sqlstate(e), "72000") == 0;
    /* The first probe has had the privileges, so one that is missing now was granted later. */
    bool is_altered = e != NULL && (strcmp(sherd_error_sqlstate(e), "0A000") == 0 ||
                                    strcmp(sherd_error_sqlstate(e), "42501") == 0);
    if (b->probe_count > 1 && (is_too_old || is_altered)) {
        out->verdict = is_too_old ? IS_TOO_OLD : IS_ALTERED;
        out->message = arena_strdup(c->a, sherd_error_message(e));
        sherd_error_free(e);
    } else if (e != NULL) {
        (void)fprintf(stderr, "sherd: the condition fails at %s\n", moment_text(b, out->timestamp));
        return e;
    }
    return branch_run(c, "ROLLBACK");
}

static sherd_error *probe_at(struct bisect *b, uint64_t timestamp, struct probe *out)
{
    return probe(b, arena_printf(b->command.a, "%" PRIu64, timestamp), out);
}

/* At *io_high the condition is not true. So it is afterwards, one timestamp above *io_low. */
static sherd_error *search(struct bisect *b, struct probe *io_low, struct probe *io_high)
{
    sherd_error *e = NULL;
    uint64_t now = io_high->timestamp;
    for (uint64_t back = FIRST_STEP; e == NULL && is_not_true(io_low); back += back / 2) {
        *io_high = *io_low;
        if (back >= now) { /* The condition reads no table that was ever created. */
            *io_low = (struct probe){.verdict = IS_TOO_OLD};
            return NULL;
        }
        e = probe_at(b, now - back, io_low);
    }
    while (e == NULL && io_high->timestamp - io_low->timestamp > 1) {
        struct probe middle;
        e = probe_at(b, io_low->timestamp + ((io_high->timestamp - io_low->timestamp) / 2),
                     &middle);
        *(is_not_true(&middle) ? io_high : io_low) = middle;
    }
    return e;
}

static int print_commit(struct bisect *b, const struct probe *commit)
{
    struct arena *a = b->command.a;
    printf("the condition became %s at commit %s\n", commit->verdict == IS_NULL ? "NULL" : "false",
           moment_text(b, commit->timestamp));
    struct changes all = {.command = &b->command,
                          .from = arena_printf(a, "%" PRIu64, commit->timestamp - 1),
                          .to = arena_printf(a, "%" PRIu64, commit->timestamp)};
    sherd_error *e = changes_begin(&b->command);
    e = e != NULL ? e : changes_find(&all, b->tables, b->table_count);
    e = e != NULL ? e : changes_print(&all);
    if (e == NULL && all.n == 0) {
        puts("no row of these tables changed then; the condition may depend on more than their "
             "rows");
    }
    if (e == NULL && b->table_count == 0) {
        (void)fputs("sherd: tables that have been dropped since were not searched\n", stderr);
    }
    printf("To read the database just before that: SET sherd.as_of = '%s';\n", all.from);
    return branch_report(&b->command, e);
}

static int print_limit(struct bisect *b, const struct probe *low, const struct probe *high)
{
    if (low->message == NULL) {
        puts("the condition was not true at any time that was tested");
    } else {
        printf("the condition was not true at any time that was tested since %s\n%s: %s\n",
               moment_text(b, high->timestamp),
               low->verdict == IS_ALTERED ? "a schema change at that moment ends the search"
                                          : "the history ends there",
               low->message);
    }
    puts("Sequences, privileges and the system catalogs were read as they are now.");
    puts("If it was true only for a short while, name a time within that with --good.");
    return EXIT_FAILED;
}

static int run(struct bisect *b)
{
    struct branch_command *c = &b->command;
    const char *now = NULL, *has_lead = NULL;
    struct probe low = {0}, high = {0};
    sherd_error *e = changes_begin(c); /* The session may read the past by default. */
    e = e != NULL ? e : branch_ask(c, "SELECT pg_catalog.sherd_snapshot()", NULL, &now);
    e = e != NULL ? e
                  : branch_ask(c,
                               "SELECT (pg_catalog.sherd_snapshot() >> 20) / 1000 - 10 > "
                               "extract(epoch FROM pg_catalog.clock_timestamp())",
                               NULL, &has_lead);
    b->has_lead = e == NULL && has_lead[0] == 't';
    e = e != NULL ? e : branch_run(c, "ROLLBACK");
    e = e != NULL ? e : probe(b, now, &high);
    if (e == NULL && high.verdict == IS_TRUE) {
        puts("the condition is still true");
        return EXIT_FAILED;
    }
    low = high;
    if (e == NULL && b->good != NULL) {
        e = probe(b, b->good, &low);
        if (e == NULL && (low.verdict != IS_TRUE || low.timestamp >= high.timestamp)) {
            printf("the condition is not true at %s%s%s\n", moment_text(b, low.timestamp),
                   low.message != NULL ? ": " : "", low.message != NULL ? low.message : "");
            return EXIT_FAILED;
        }
    }
    e = e != NULL ? e : search(b, &low, &high);
    if (e != NULL) {
        return branch_report(c, e);
    }
    return low.verdict == IS_TRUE ? print_commit(b, &high) : print_limit(b, &low, &high);
}

static int read_options(struct bisect *b, int argc, char **argv)
{
    static const struct option options[] = {
        {"dbname", required_argument, NULL, 'd'}, {"good", required_argument, NULL, 'G'}, {0}};
    for (int option = 0; (option = getopt_long(argc, argv, BRANCH_OPTIONS, options, NULL)) != -1;) {
        if (option == 'G') {
            b->good = optarg;
        } else if (branch_command_option(&b->command, option, optarg) != EXIT_OK) {
            return EXIT_USAGE;
        }
    }
    if (optind == argc) {
        return usage_error("bisect",
                           "a condition is needed, such as \"SELECT count(*) > 0 FROM t\"");
    }
    const char *condition = argv[optind];
    size_t length = strlen(condition);
    while (length > 0 &&
           (condition[length - 1] == ';' || isspace((unsigned char)condition[length - 1]))) {
        length--;
    }
    /* As a subquery it has one column and at most one row, and no row is NULL. */
    b->query = arena_printf(b->command.a, "SELECT (%.*s\n)", (int)length, condition);
    b->tables = argv + optind + 1;
    b->table_count = argc - optind - 1;
    return EXIT_OK;
}

int command_bisect(int argc, char **argv)
{
    SCOPED_ARENA(a);
    struct bisect b = {0};
    branch_command_init(&b.command, a, "bisect");
    int code = read_options(&b, argc, argv);
    if (code == EXIT_OK) {
        code = shell_connect(&b.command.shell, b.command.database) ? run(&b) : EXIT_USAGE;
    }
    branch_command_deinit(&b.command);
    return code;
}
