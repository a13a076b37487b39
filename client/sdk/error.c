/* sherd_error is struct status under another name: texts as they came from the server. */
#include "internal.h"

#include <string.h>

static const struct status *view(const sherd_error *e)
{
    return (const struct status *)e;
}

static bool asks_for_retry(const char *sqlstate)
{
    return strcmp(sqlstate, "40001") == 0 || strcmp(sqlstate, "40P01") == 0;
}

/* Stored code can raise any SQLSTATE. The server does not act on those, but a client should. */
static enum sherd_error_kind kind_of_sqlstate(const char *sqlstate)
{
    if (strcmp(sqlstate, "08007") == 0 || strcmp(sqlstate, "40003") == 0) {
        return SHERD_ERROR_UNKNOWN;
    }
    return asks_for_retry(sqlstate) ? SHERD_ERROR_RETRY : SHERD_ERROR_STATEMENT;
}

enum sherd_error_kind sherd_error_kind_of(const sherd_error *e)
{
    switch (view(e)->code) {
    case STATUS_CONFLICT:
        return SHERD_ERROR_RETRY;
    case STATUS_NOT_LEADER:
    case STATUS_MOVED:
    case STATUS_UNAVAILABLE:
        return SHERD_ERROR_UNAVAILABLE;
    case STATUS_UNKNOWN_OUTCOME:
        return SHERD_ERROR_UNKNOWN;
    case STATUS_TIMEOUT:
    case STATUS_CANCELLED:
        return SHERD_ERROR_CANCELLED;
    case STATUS_IO:
    case STATUS_CORRUPT:
    case STATUS_INTERNAL:
        return SHERD_ERROR_INTERNAL;
    default:
        return kind_of_sqlstate(view(e)->sqlstate);
    }
}

const char *sherd_error_sqlstate(const sherd_error *e)
{
    return view(e)->sqlstate;
}

const char *sherd_error_message(const sherd_error *e)
{
    return view(e)->message;
}

const char *sherd_error_detail(const sherd_error *e)
{
    return view(e)->detail;
}

const char *sherd_error_hint(const sherd_error *e)
{
    return view(e)->hint;
}

const char *sherd_error_context(const sherd_error *e)
{
    return view(e)->context;
}

const char *sherd_error_constraint(const sherd_error *e)
{
    return view(e)->constraint;
}

const char *sherd_error_table(const sherd_error *e)
{
    return view(e)->table;
}

const char *sherd_error_column(const sherd_error *e)
{
    return view(e)->column;
}

/* A client has no other use for `routine`, so a notice keeps its severity there. */
const char *sherd_error_severity(const sherd_error *e)
{
    return view(e)->routine != NULL ? view(e)->routine : "ERROR";
}

int sherd_error_position(const sherd_error *e)
{
    return view(e)->position;
}

void sherd_error_free(sherd_error *e)
{
    status_free(to_status(e));
}

sherd_error *sherd_error_new(const char *sqlstate, const char *message)
{
    bool is_retry = asks_for_retry(sqlstate);
    bool is_valid = strlen(sqlstate) == 5;
    return to_error(status_make(__FILE__, __LINE__, is_retry ? STATUS_CONFLICT : STATUS_INVALID,
                                is_valid ? sqlstate : NULL, "%s", message));
}

void error_notify(const sherd_connection *c, struct status *notice, const char *severity)
{
    const struct sherd_options *o = &c->cluster->options;
    if (o->on_notice != NULL) {
        notice = status_routine(notice, severity);
        o->on_notice(o->notice_ctx, to_error(notice));
    }
    status_free(notice);
}

struct status *error_if_forked(void)
{
    if (!grpc_sync_is_forked()) {
        return NULL;
    }
    return status_hint(
        status_sql(INVALID, "55000", "libsherd was in use when this process was forked"),
        "Fork before the first connection, or call exec() in the child.");
}

struct status *error_of_failed_body(void)
{
    return status_hint(
        status_sql(INVALID, "2D000", "the body of sherd_run() may not end its transaction"),
        "Return NULL from the body to commit, or an error to roll back.");
}
