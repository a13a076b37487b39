/*
 * See cancel_job.h. A backup, a restore or a resharding would be adopted and continued, so its record is
 * marked. Of any other kind only the current run is cancelled, by a request to all routers.
 */
#include "cancel_job.h"

#include "base/scoped.h"
#include "jobs/registry.h"
#include "session/identity.h"
#include "session/peers.h"
#include "session/session_internal.h"

#include <inttypes.h>

#define SHARDS_HINT                                                                                \
    "It completes by itself. \"sherd shard balance off\" keeps further splits by load and merges " \
    "from starting."
#define TABLE_HINT "It completes by itself, or ends when its table is dropped."
#define WAIT_HINT "It completes by itself."

struct known_kind {
    const char *name;
    bool has_runs;    /* which can be cancelled */
    const char *hint; /* for when nothing is cancelled */
};

static const struct known_kind known_kinds[] = {
    {"archive", true, "To stop its next backups, use ALTER ARCHIVE ... PAUSE."},
    {"backup", true, WAIT_HINT},
    {"cron", true, "To stop its next runs, use cron.unschedule() or cron.alter_job()."},
    {"fence", false, "It settles the transactions of a node that has stopped, and ends by itself."},
    {"merge", false, SHARDS_HINT},
    {"presplit", false, TABLE_HINT},
    {"reference", false, TABLE_HINT},
    {"reshard", true, WAIT_HINT},
    {"restore", true, WAIT_HINT},
    {"row_ttl", true, "To stop its next runs, use ALTER TABLE ... SET (ttl_pause = true)."},
    {"schema", true, WAIT_HINT},
    {"split", false, SHARDS_HINT},
    {"rebuild", false, "Drop the stale index or constraint instead."},
    {"standby", false, "It ends with \"sherd standby promote\"."},
    {"subscription", false, "Use ALTER SUBSCRIPTION ... DISABLE."},
    {"vector_training", true,
     "To stop further training, use ALTER TABLE ... SET (autovacuum_enabled = false)."},
    {"verify", true, "To stop its next runs, use ALTER ARCHIVE ... PAUSE."},
    {"wipe", false,
     "It deletes the rows of dropped objects once no backup needs them. RESTORE brings them back."},
};

static const struct known_kind *find_kind(const char *name)
{
    for (size_t i = 0; name != NULL && i < sizeof(known_kinds) / sizeof(*known_kinds); i++) {
        if (strcmp(known_kinds[i].name, name) == 0) {
            return &known_kinds[i];
        }
    }
    return NULL;
}

/* *out stays NULL if this node lists no such job. */
static struct status *find_job(struct router *r, struct arena *a, uint64_t id, const char *kind,
                               const struct job_info **out)
{
    struct job_list all = registry_list(r, a, true);
    for (int i = 0; i < all.n; i++) {
        const struct job_info *job = &all.v[i];
        if (job->id != id || find_kind(job->kind) == NULL ||
            (kind != NULL && strcmp(job->kind, kind) != 0)) {
            continue;
        }
        if (*out != NULL) {
            return status_hint(
                status_sql(INVALID, "22023", "jobs of the kinds %s and %s have the id %" PRIu64,
                           (*out)->kind, job->kind, id),
                "Give the kind as well: sherd_cancel_job(%" PRIu64 ", '%s').", id, job->kind);
        }
        *out = job;
        if (job->kind_id == JOB_COPY) { /* Its id is a timestamp, which names nothing else. */
            break;
        }
    }
    return NULL;
}

static struct status *interrupt(struct fiber *f, struct session *s, enum job_kind_id kind,
                                uint64_t id, struct arena *a, Sherd__V1__ObserveReply *out)
{
    Sherd__V1__ObserveRequest q = SHERD__V1__OBSERVE_REQUEST__INIT;
    q.what = SHERD__V1__OBSERVE__OBSERVE_CANCEL_JOB;
    q.job_kind = kind;
    q.job_id = id;
    return peers_ask(f, s, &q, a, out);
}

/* Only the node that runs a job without a record lists it. */
static struct status *cancel_unlisted(struct fiber *f, struct session *s, uint64_t id,
                                      const char *kind, bool *out_cancelled)
{
    SCOPED_ARENA(a);
    Sherd__V1__ObserveReply reply = SHERD__V1__OBSERVE_REPLY__INIT;
    if (kind == NULL || strcmp(kind, "verify") == 0) {
        TRY(interrupt(f, s, JOB_VERIFY, id, a, &reply));
    }
    if (!reply.has_cancelled && (kind == NULL || strcmp(kind, "vector_training") == 0)) {
        TRY(interrupt(f, s, JOB_VECTOR, id, a, &reply));
    }
    *out_cancelled = reply.has_cancelled;
    return NULL;
}

static struct status *cancel_backups(struct fiber *f, struct router *r,
                                     const struct job_info *archive, bool *out_cancelled)
{
    for (size_t i = 0; i < sizeof(archive->copy_jobs) / sizeof(*archive->copy_jobs); i++) {
        bool is_found = false;
        TRY(registry_cancel(f, r, archive->copy_jobs[i], &is_found));
        *out_cancelled |= is_found;
    }
    return NULL;
}

static void refuse(struct session *s, const struct job_info *job, const char *why, const char *hint)
{
    session_notice(
        s,
        status_hint(status_sql(INVALID, "01000", "%s job %" PRIu64 " was not cancelled: %s",
                               job->kind, job->id, why),
                    "%s", hint),
        "WARNING");
}

static struct status *cancel_listed(struct fiber *f, struct session *s, const struct job_info *job,
                                    bool *out_cancelled)
{
    SCOPED_ARENA(a);
    const struct known_kind *kind = find_kind(job->kind);
    const char *state = job->state != NULL ? job->state : "";
    Sherd__V1__ObserveReply reply = SHERD__V1__OBSERVE_REPLY__INIT;
    if (job->kind_id == JOB_COPY) {
        return registry_cancel(f, s->router, job->id, out_cancelled);
    }
    if (!kind->has_runs) {
        refuse(s, job, "jobs of this kind cannot be cancelled", kind->hint);
        return NULL;
    }
    if (strcmp(state, "committed") == 0 || strcmp(state, "aborted") == 0) {
        refuse(s, job, arena_printf(a, "its transaction has %s", state), kind->hint);
        return NULL;
    }
    if (job->kind_id == JOB_ARCHIVE) {
        TRY(cancel_backups(f, s->router, job, out_cancelled));
    } else {
        TRY(interrupt(f, s, job->kind_id, job->id, a, &reply));
        *out_cancelled = reply.has_cancelled;
    }
    if (*out_cancelled) {
        return NULL;
    }
    if (reply.n_sessions > 0) {
        uint32_t pid = reply.sessions[0]->pid;
        refuse(s, job, arena_printf(a, "session %u is idle in its transaction", pid),
               arena_printf(a, "To roll the transaction back, use pg_terminate_backend(%u).", pid));
    } else if (job->incarnation != 0) {
        refuse(s, job, arena_printf(a, "node %" PRIu64 " has no such run to cancel", job->node_id),
               "The run may have just ended. Otherwise the node is down.");
    } else {
        refuse(s, job, "it is not running", kind->hint);
    }
    return NULL;
}

struct status *cancel_job(struct fiber *f, struct session *s, uint64_t id, const char *kind,
                          bool *out_cancelled)
{
    SCOPED_ARENA(a);
    const struct job_info *job = NULL;
    *out_cancelled = false;
    TRY(meta_refresh(f, s->router->meta));
    if (!identity_is_super(s)) {
        return status_new(DENIED, "must be superuser to run sherd_cancel_job()");
    }
    if (kind != NULL && find_kind(kind) == NULL) {
        return status_hint(status_sql(INVALID, "22023", "\"%s\" is not a kind of job", kind),
                           "Use the column kind of pg_catalog.sherd_jobs.");
    }
    TRY(find_job(s->router, a, id, kind, &job));
    return job != NULL ? cancel_listed(f, s, job, out_cancelled)
                       : cancel_unlisted(f, s, id, kind, out_cancelled);
}
