/*
 * A client of PostgreSQL's wire protocol, for the *source* of a subscription. It sends simple queries
 * and reads COPY data, which is also how a replication stream arrives.
 *
 * Values come as text in UTF-8, in fixed formats. An error is UNAVAILABLE if trying again later may
 * help. After an error that is not the source's own, the connection can only be closed,
 * or its query cancelled.
 */
#ifndef ROUTER_UPSTREAM_UPSTREAM_H
#define ROUTER_UPSTREAM_UPSTREAM_H

#include "base/arena.h"
#include "base/fiber.h"

struct upstream;

/* The last is a replication connection to the other site of a standby pair. Its default database is
 * postgres, and it begins with a random host. It tries all hosts within a second, even if some are silent. */
enum upstream_kind { UPSTREAM_SQL, UPSTREAM_REPLICATION, UPSTREAM_SITE };

/* Tries the hosts of the connection string in their order. `name` is the default application_name. */
struct status *upstream_open(struct fiber *f, const char *conninfo, const char *name,
                             enum upstream_kind kind, struct upstream **out) STATUS_MUST_CHECK;
void upstream_close(struct upstream *u); /* NULL is allowed. */

static inline void scoped_upstream_end(struct upstream *const *u)
{
    upstream_close(*u);
}
#define SCOPED_UPSTREAM(name)                                                                      \
    struct upstream *name __attribute__((cleanup(scoped_upstream_end))) = NULL

int upstream_version(const struct upstream *u); /* the major version of PostgreSQL that it claims */
bool upstream_is_sherd(const struct upstream *u);
/* A wait fails after so long without a byte. At first it is a day, which leaves a dead peer to
 * TCP's keepalives. */
void upstream_set_patience(struct upstream *u, uint64_t ms);

/* The texts are never NULL, and all but `routine` may be translated. */
struct upstream_notice {
    const char *message, *context, *routine;
};
/* An error that it returns ends the read which has met the notice. */
typedef struct status *(*upstream_notice_fn)(void *ctx, struct upstream_notice notice);
void upstream_on_notice(struct upstream *u, upstream_notice_fn fn, void *ctx);

struct upstream_rows {
    const char ***v; /* by row and column; NULL is "" */
    int n, cap;
};
/* Runs statements, and fails unless every row has at least `columns` values. out may be NULL. */
struct status *upstream_query(struct fiber *f, struct upstream *u, struct arena *a, const char *sql,
                              int columns, struct upstream_rows *out) STATUS_MUST_CHECK;
/* The same for exactly one row. */
struct status *upstream_row(struct fiber *f, struct upstream *u, struct arena *a, const char *sql,
                            int columns, const char ***out) STATUS_MUST_CHECK;

/* Whether the source's whole answer to the last query has been read. */
bool upstream_is_idle(const struct upstream *u);
/* After a query was interrupted here by a cancel or a timeout: asks the source to cancel it, and
 * returns its result, which is NULL if it has completed. conninfo is that of upstream_open(). */
struct status *upstream_cancel(struct fiber *f, struct upstream *u,
                               const char *conninfo) STATUS_MUST_CHECK;

/* Runs COPY TO STDOUT or START_REPLICATION up to its data. */
struct status *upstream_copy_begin(struct fiber *f, struct upstream *u,
                                   const char *sql) STATUS_MUST_CHECK;
/* The next CopyData message, which is valid until the next call. At the end out->data is NULL. */
struct status *upstream_copy_read(struct fiber *f, struct upstream *u,
                                  struct slice *out) STATUS_MUST_CHECK;
/* Waits until that would not park, but at most until the time on the loop's clock. */
struct status *upstream_await(struct fiber *f, struct upstream *u, uint64_t until_ns,
                              bool *out_is_ready) STATUS_MUST_CHECK;
void upstream_copy_write(struct upstream *u, struct slice data);

/* For a message that breaks the protocol. */
struct status *upstream_garbled(const char *what);

#endif
