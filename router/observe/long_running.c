/* See router/long_running.h. */
#include "router/long_running.h"

#include "api/conditions.h"
#include "api/timestamps.h"
#include "archive/jobs.h"
#include "base/log.h"
#include "cron/cron.h"
#include "metadata/cluster_time.h"
#include "session/settings/setting_rows.h"

#define WARNING_SETTING "sherd.long_running_warning"

struct holder {
    int64_t since_ms;
    int64_t excess_ms; /* beyond what is kept anyway; 0: there is no such holder */
    uint64_t id;
    const char *who, *remedy;
};

struct survey {
    struct router *router;
    struct arena *arena;
    int64_t now_ms;
    uint64_t patience_ms; /* 0: no warnings */
    struct holder holders[GC_HOLDER_COUNT];
    Sherd__V1__MetaHeartbeatRequest *heartbeat;
};

/* expected_ms: for how long such a holder normally keeps old versions. */
static void add_holder(struct survey *x, enum gc_holder kind, struct holder h, uint64_t expected_ms)
{
    uint64_t ttl_ms = (uint64_t)x->router->config->gc_ttl_s * 1000;
    h.excess_ms = x->now_ms - h.since_ms - (int64_t)(expected_ms > ttl_ms ? expected_ms : ttl_ms);
    if (h.excess_ms > x->holders[kind].excess_ms) {
        x->holders[kind] = h;
    }
}

static struct holder describe_session(const struct survey *x, const struct long_runner *s)
{
    return (struct holder){
        .since_ms = s->since_ms,
        .id = ((uint64_t)s->since_ms << 20) ^ s->pid,
        .who = arena_printf(x->arena, "session %u (role \"%s\", database \"%s\", node %" PRIu64 ")",
                            s->pid, s->role, s->database, x->router->node_id),
        .remedy = arena_printf(x->arena, "pg_terminate_backend(%u) ends it", s->pid)};
}

static void add_snapshot(struct survey *x, enum gc_holder kind, const struct long_runner *s)
{
    struct holder h = describe_session(x, s);
    if (kind == GC_HOLDER_BACKGROUND) {
        h.who = arena_printf(x->arena, "a schema change, check or background job on node %" PRIu64,
                             x->router->node_id);
        h.remedy = "see sherd_jobs and pg_stat_activity";
    } else {
        h.who = arena_printf(
            x->arena, "%s of %s",
            kind == GC_HOLDER_TRANSACTION ? "the transaction" : "a historical read", h.who);
    }
    add_holder(x, kind, h, 0);
}

/* The time of the GC safepoint with this id, or 0. */
static int64_t safepoint_ms(const struct survey *x, uint64_t id)
{
    uint64_t ts = meta_hold(x->router->meta, id);
    return ts != NO_HOLD ? meta_time_ms(x->router->meta, ts) : 0;
}

static void add_safepoints(struct survey *x)
{
    struct records archives = archives_list(x->router, x->arena);
    struct records jobs = jobs_list(x->router, x->arena);
    for (int i = 0; i < archives.n; i++) {
        const Sherd__V1__ArchiveDesc *archive = archives.v[i];
        struct holder h = {.since_ms = safepoint_ms(x, archive->id),
                           .id = archive->id,
                           .who = arena_printf(x->arena, "archive \"%s\"", archive->name),
                           .remedy = archive->is_paused
                                         ? "it is paused, and ALTER ARCHIVE ... RESUME continues it"
                                         : "its next backup is late, see \"sherd backup status\""};
        if (h.since_ms != 0) {
            add_holder(x, GC_HOLDER_ARCHIVE, h, archive->is_paused ? 0 : archive->changes_ms);
        }
    }
    for (int i = 0; i < jobs.n; i++) {
        const Sherd__V1__ArchiveJob *job = jobs.v[i];
        struct holder h = {
            .since_ms = safepoint_ms(x, job->id),
            .id = job->id,
            .who = arena_printf(x->arena, "job %" PRIu64 " (%s)", job->id, job->what),
            .remedy = arena_printf(x->arena, "sherd_cancel_job(%" PRIu64 ") cancels it", job->id)};
        bool is_backup = job->move == NULL && !job->is_restore;
        /* An incremental backup begins with the safepoint of its archive, which is one interval old. */
        uint64_t expected_ms = is_backup && job->from != 0 && job->from < job->id
                                   ? (uint64_t)(meta_time_ms(x->router->meta, job->id) -
                                                meta_time_ms(x->router->meta, job->from))
                                   : 0;
        if (h.since_ms != 0) {
            add_holder(x, is_backup ? GC_HOLDER_BACKUP : GC_HOLDER_COPY, h, expected_ms);
        }
    }
}

/* It is logged once for each culprit. */
static void warn(const struct survey *x, const struct holder *h, const char *what,
                 uint64_t *io_logged)
{
    if (x->patience_ms == 0 || h->excess_ms <= (int64_t)x->patience_ms) {
        *io_logged = 0;
        return;
    }
    char *text = arena_printf(x->arena, "%s %s %s; %s", h->who, what,
                              time_text(x->arena, h->since_ms), h->remedy);
    for (char *c = text; *c != '\0'; c++) { /* The names are users', and must make no lines. */
        *c = (char)((unsigned char)*c < ' ' ? '?' : *c);
    }
    x->heartbeat->long_running[x->heartbeat->n_long_running++] = text;
    if (*io_logged != h->id) {
        *io_logged = h->id;
        LOGW("txn", "%s", text);
    }
}

static uint64_t read_patience_ms(struct router *r, struct arena *a)
{
    SCOPED_CATALOG(c, r);
    uint64_t ms = 0;
    const char *value = c != NULL ? cron_setting(c, a, WARNING_SETTING) : "0";
    return status_consume(setting_parse_ms(WARNING_SETTING, value, &ms)) ? 0 : ms;
}

void long_running_report(struct router *r, const struct long_running *found,
                         struct long_running_log *log, struct arena *a,
                         Sherd__V1__MetaHeartbeatRequest *q)
{
    static const char *const labels[GC_HOLDER_COUNT] = {
        [GC_HOLDER_TRANSACTION] = "holder=\"transaction\"",
        [GC_HOLDER_HISTORICAL_READ] = "holder=\"historical_read\"",
        [GC_HOLDER_BACKGROUND] = "holder=\"background\"",
        [GC_HOLDER_ARCHIVE] = "holder=\"archive\"",
        [GC_HOLDER_BACKUP] = "holder=\"backup\"",
        [GC_HOLDER_COPY] = "holder=\"copy\""};
    struct survey x = {.router = r,
                       .arena = a,
                       .now_ms = loop_wall_ms(r->loop),
                       .patience_ms = read_patience_ms(r, a),
                       .heartbeat = q};
    q->long_running = ARENA_ARRAY(a, char *, GC_HOLDER_COUNT + 1);
    struct holder open = {0};
    if (found->transaction.since_ms != 0 && found->transaction.since_ms < x.now_ms) {
        open = describe_session(&x, &found->transaction);
        open.excess_ms = x.now_ms - open.since_ms;
    }
    metric_set(metric_gauge("sherd_txn_oldest_seconds", NULL,
                            "Age of the oldest open transaction of this node"),
               open.excess_ms / 1000);
    warn(&x, &open, LONG_TRANSACTION_WORDS, &log->transaction);
    for (enum gc_holder kind = 0; kind < GC_HOLDER_ARCHIVE; kind++) {
        if (found->snapshots[kind].since_ms != 0) {
            add_snapshot(&x, kind, &found->snapshots[kind]);
        }
    }
    add_safepoints(&x);
    for (enum gc_holder kind = 0; kind < GC_HOLDER_COUNT; kind++) {
        metric_set(metric_gauge("sherd_gc_held_back_seconds", labels[kind],
                                "How far garbage collection is held back beyond storage.gc_ttl"),
                   x.holders[kind].excess_ms / 1000);
        warn(&x, &x.holders[kind], "holds back garbage collection at", &log->holders[kind]);
    }
}
