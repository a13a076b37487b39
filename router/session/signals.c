/* pg_cancel_backend() and pg_terminate_backend(): of the sessions of this node, which are those that
 * pg_stat_activity shows here. */
#include "session_internal.h"

#include "archive/archive.h"
#include "identity.h"
#define LOOK_MS 10

static struct session *find(struct router *r, int64_t pid)
{
    LIST_FOREACH(it, &r->sessions)
    {
        struct session *s = LIST_ITEM(it, struct session, link);
        if (s->id == pid) {
            return s;
        }
    }
    return NULL;
}

static struct status *terminate(struct session *own, int64_t pid, int64_t timeout_ms, bool *out)
{
    struct router *r = own->router;
    session_end(find(r, pid), status_sql(CANCELLED, "57P01",
                                         "terminating connection due to administrator command"));
    uint64_t limit = loop_clock_ns(r->loop) + ms_to_ns((uint64_t)timeout_ms);
    while (timeout_ms > 0 && find(r, pid) != NULL && loop_clock_ns(r->loop) < limit) {
        TRY(fiber_sleep(fiber_current(), ms_to_ns(LOOK_MS)));
    }
    *out = timeout_ms == 0 || find(r, pid) == NULL;
    if (!*out) {
        session_notice(
            own,
            status_sql(INVALID, "01000",
                       "backend with PID %lld did not terminate within %lld milliseconds",
                       (long long)pid, (long long)timeout_ms),
            "WARNING");
    }
    return NULL;
}

struct status *signal_function(struct session *s, const struct func_def *fn,
                               const struct datum *args, int nargs, struct datum *out,
                               bool *out_known)
{
    bool is_cancel = strcmp(fn->name, "pg_cancel_backend") == 0, is_done = true;
    if (strcmp(fn->name, "sherd_cancel_job") == 0) {
        *out_known = true;
        TRY(archive_cancel(fiber_current(), s, (uint64_t)args[0].i, &is_done));
        *out = datum_bool(is_done);
        return NULL;
    }
    *out_known = is_cancel || strcmp(fn->name, "pg_terminate_backend") == 0;
    if (!*out_known) {
        return NULL;
    }
    if (nargs > 1 && args[1].i < 0) {
        return status_sql(INVALID, "22003", "\"timeout\" must not be negative");
    }
    struct session *other = find(s->router, args[0].i);
    TRY(other != NULL ? identity_may_signal(s, other, is_cancel) : NULL);
    if (other == NULL) {
        is_done = false;
        session_notice(s,
                       status_sql(INVALID, "01000", "PID %lld is not a PostgreSQL backend process",
                                  (long long)args[0].i),
                       "WARNING");
    } else if (!is_cancel) {
        TRY(terminate(s, args[0].i, nargs > 1 ? args[1].i : 0, &is_done));
    } else if (other->running != NULL) {
        fiber_cancel(other->running);
    }
    *out = datum_bool(is_done);
    return NULL;
}
