/*
 * usage: transfer HOST:PORT[,HOST:PORT...] BATCH COUNT
 *
 * Makes COUNT transfers from account 1 to account 2, each exactly once, whichever node fails
 * meanwhile. The ports are those of gRPC.
 */
#include <sherd.h>

#include <stdio.h>
#include <stdlib.h>

enum { ATTEMPTS = 20 };

struct transfer {
    char id[128];
    int is_new; /* 0 if it was made before, for example by an attempt whose COMMIT got no answer */
};

static sherd_error *make_transfer(sherd_connection *db, void *context)
{
    struct transfer *t = context;
    const char *params[] = {t->id};
    sherd_result *inserted = NULL;
    sherd_error *e = sherd_execute(
        db, "INSERT INTO transfers (id) VALUES ($1) ON CONFLICT DO NOTHING RETURNING id", 1, params,
        &inserted);
    t->is_new = 0;
    for (int has_row = 1; e == NULL && has_row; t->is_new |= e == NULL && has_row) {
        e = sherd_next_row(inserted, &has_row);
    }
    sherd_result_free(inserted);
    if (e != NULL || !t->is_new) {
        return e;
    }
    return sherd_execute(db,
                         "UPDATE accounts SET balance = balance - 10 WHERE id = 1;"
                         "UPDATE accounts SET balance = balance + 10 WHERE id = 2",
                         0, NULL, NULL);
}

/* sherd_run() retries conflicts, and moves to another endpoint when a node fails. It leaves an
 * unknown outcome to its caller, because only the caller knows that the body is safe to repeat. */
static sherd_error *run_until_known(sherd_connection *db, struct transfer *t)
{
    for (int attempt = 1;; attempt++) {
        sherd_error *e = sherd_run(db, NULL, ATTEMPTS, make_transfer, t);
        if (e == NULL || sherd_error_kind_of(e) != SHERD_ERROR_UNKNOWN || attempt == ATTEMPTS) {
            return e;
        }
        (void)fprintf(stderr, "retrying after %s\n", sherd_error_sqlstate(e));
        sherd_error_free(e);
    }
}

int main(int argc, char **argv)
{
    if (argc != 4) {
        (void)fprintf(stderr, "usage: %s HOST:PORT[,HOST:PORT...] BATCH COUNT\n", argv[0]);
        return 2;
    }
    struct sherd_options options = SHERD_OPTIONS_INIT;
    options.endpoints = argv[1];
    sherd_connection *db = NULL;
    sherd_error *e = sherd_connect(&options, &db);

    long count = strtol(argv[3], NULL, 10);
    for (long number = 1; e == NULL && number <= count; number++) {
        struct transfer t = {0};
        (void)snprintf(t.id, sizeof(t.id), "%.100s-%ld", argv[2], number);
        e = run_until_known(db, &t);
        if (e == NULL) {
            (void)printf("%s %s\n", t.id, t.is_new ? "made" : "was already made");
        }
    }
    sherd_disconnect(db);
    if (e == NULL) {
        return 0;
    }
    (void)fprintf(stderr, "%s: %s\n", sherd_error_sqlstate(e), sherd_error_message(e));
    sherd_error_free(e);
    return 1;
}
