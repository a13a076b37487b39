/* A program that test_compat.py compiles against the sherd.h of the previous release, and runs with
 * today's library. Its argument is an endpoint. */
#include "sherd.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define EXPECT(condition) expect((condition), __LINE__, #condition)
#define OK(call) succeed((call), __LINE__)

static void expect(int condition, int line, const char *text)
{
    if (!condition) {
        (void)fprintf(stderr, "line %d: %s\n", line, text);
        _exit(1);
    }
}

static void succeed(const sherd_error *e, int line)
{
    expect(e == NULL, line, e != NULL ? sherd_error_message(e) : "");
}

static int same(const char *have, const char *want)
{
    return have != NULL && strcmp(have, want) == 0;
}

/* Copies a struct to the end of readable memory, so that a read of a newer field crashes. */
static const void *guarded(const void *data, size_t size)
{
    size_t page = (size_t)sysconf(_SC_PAGESIZE);
    char *pages = mmap(NULL, 2 * page, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    EXPECT(pages != MAP_FAILED && mprotect(pages + page, page, PROT_NONE) == 0);
    return memcpy(pages + page - size, data, size);
}

static int next_row(sherd_result *r)
{
    int has_row = 0;
    OK(sherd_next_row(r, &has_row));
    return has_row;
}

static void count_notice(void *ctx, const sherd_error *notice)
{
    *(int *)ctx += same(sherd_error_message(notice), "hello");
}

static sherd_error *insert_at_second_attempt(sherd_connection *db, void *ctx)
{
    const char *params[] = {"1", NULL};
    OK(sherd_execute(db, "INSERT INTO t VALUES ($1, $2)", 2, params, NULL));
    return ++*(int *)ctx == 1 ? sherd_error_new("40001", "try again") : NULL;
}

static void transactions(sherd_connection *db)
{
    int attempts = 0;
    OK(sherd_run(db, NULL, 0, insert_at_second_attempt, &attempts));
    EXPECT(attempts == 2);

    OK(sherd_begin(db, "ISOLATION LEVEL REPEATABLE READ"));
    sherd_error *e = sherd_execute(db, "INSERT INTO t VALUES (1)", 0, NULL, NULL);
    EXPECT(e != NULL && sherd_error_kind_of(e) == SHERD_ERROR_STATEMENT);
    EXPECT(same(sherd_error_sqlstate(e), "23505") && same(sherd_error_constraint(e), "t_pkey"));
    EXPECT(sherd_transaction_state(db) == SHERD_IN_FAILED);
    sherd_error_free(e);
    OK(sherd_rollback(db));

    char id[SHERD_TRANSACTION_ID_MAX];
    enum sherd_outcome outcome = SHERD_OUTCOME_UNKNOWN;
    OK(sherd_begin(db, NULL));
    OK(sherd_execute(db, "INSERT INTO t VALUES (2, 'two')", 0, NULL, NULL));
    OK(sherd_transaction_id(db, id, sizeof(id)));
    OK(sherd_commit(db));
    OK(sherd_outcome(db, id, &outcome));
    EXPECT(outcome == SHERD_OUTCOME_COMMITTED);
}

static void results(sherd_connection *db)
{
    sherd_result *r = NULL;
    int has_result = 0;
    OK(sherd_execute(db, "SELECT name FROM t ORDER BY id; SHOW application_name", 0, NULL, &r));
    EXPECT(sherd_column_count(r) == 1 && same(sherd_column_name(r, 0), "name"));
    EXPECT(next_row(r) && sherd_value(r, 0, NULL) == NULL);
    EXPECT(next_row(r) && same(sherd_value(r, 0, NULL), "two"));
    EXPECT(!next_row(r) && same(sherd_tag(r), "SELECT 2") && sherd_row_count(r) == 2);
    OK(sherd_next_result(r, &has_result));
    EXPECT(has_result && next_row(r) && same(sherd_value(r, 0, NULL), "old program"));
    sherd_result_free(r);

    const struct sherd_param params[] = {{"\0\0\0\6", 4, 1}, {"7", 1, 0}};
    struct sherd_statement product = SHERD_STATEMENT_INIT;
    product.prepared = "product";
    product.param_count = 2;
    product.params = guarded(params, sizeof(params));
    product.binary_results = 1;
    OK(sherd_prepare(db, "product", "SELECT $1::int * $2::int", 0, NULL));
    OK(sherd_execute_statement(db, guarded(&product, sizeof(product)), &r));
    EXPECT(next_row(r) && memcmp(sherd_value(r, 0, NULL), "\0\0\0\x2a", 4) == 0);
    sherd_result_free(r);

    struct sherd_statement slow = SHERD_STATEMENT_INIT;
    slow.sql = "SELECT pg_sleep(600)";
    slow.timeout_ms = 20;
    sherd_error *e = sherd_execute_statement(db, guarded(&slow, sizeof(slow)), NULL);
    EXPECT(e != NULL && sherd_error_kind_of(e) == SHERD_ERROR_CANCELLED);
    sherd_error_free(e);
}

static void copy(sherd_connection *db)
{
    sherd_result *r = NULL;
    OK(sherd_execute(db, "COPY t FROM STDIN", 0, NULL, &r));
    EXPECT(sherd_copy_direction(r) == SHERD_COPY_IN);
    OK(sherd_copy_send(r, "3\tx\n", 4));
    OK(sherd_copy_finish(r, NULL));
    sherd_result_free(r);

    const char *data = NULL;
    size_t length = 0;
    OK(sherd_execute(db, "COPY (SELECT * FROM t WHERE id = 3) TO STDOUT", 0, NULL, &r));
    OK(sherd_copy_receive(r, &data, &length));
    EXPECT(length == 4 && memcmp(data, "3\tx\n", 4) == 0);
    sherd_result_free(r);
}

int main(int argc, char **argv)
{
    int notices = 0;
    const char *settings[] = {"application_name", "old program", NULL};
    struct sherd_options options = SHERD_OPTIONS_INIT;
    options.endpoints = argv[argc - 1];
    options.settings = settings;
    options.on_notice = count_notice;
    options.notice_ctx = &notices;
    sherd_connection *db = NULL;
    OK(sherd_connect(guarded(&options, sizeof(options)), &db));
    EXPECT(same(sherd_endpoint(db), options.endpoints));
    OK(sherd_execute(db, "CREATE TABLE t (id int PRIMARY KEY, name text)", 0, NULL, NULL));
    transactions(db);
    results(db);
    copy(db);
    OK(sherd_execute(db, "DROP TABLE t; DO $$BEGIN RAISE NOTICE 'hello'; END$$", 0, NULL, NULL));
    EXPECT(notices == 1);
    sherd_disconnect(db);
    return 0;
}
