/*
 * The conditions that a node finds in itself. Most are about how much a counter has grown in the last
 * minutes, so it keeps one sample of these counters for each minute. A restart forgets them.
 */
#include "verdict_internal.h"

#include "base/audit.h"
#include "base/config/outside.h"
#include "base/disk/watch.h"
#include "base/loop/host_clock.h"
#include "base/loop/lease_guard.h"
#include "base/mem.h"
#include "base/tls.h"
#include "node_encryption.h"
#include "router/tokens.h"
#include "security.h"
#include "sql/spatial/worker.h"
#include "sql/types.h"

#include <inttypes.h>

enum {
    MINUTE_MS = 60000,
    TREND_MINUTES = 6 * 60, /* of free disk space; the longest period */
    TREND_MINUTES_MIN = 60,
    DAY_MINUTES = 24 * 60,
    SAMPLES = TREND_MINUTES + 1,
    ID_WARNING_DAYS = 365,
    RATE_MINUTES = 5,
    SLOW_SYNC_POWER = 17, /* 2^17 microseconds are 131 ms */
};

enum figure {
    STATEMENTS,
    ERRORS,
    UNKNOWN_OUTCOMES,
    LOST_SESSIONS,
    FAILED_BACKUPS,
    REFUSED_LOGINS,
    LOST_AUDIT_LINES,
    OTHER_CLUSTER,
    FREE_BYTES,
    OBJECT_IDS,
    SCARCE_INDEX_IDS,
    SCARCE_SEQUENCES,
    SYNCS,
    SLOW_SYNCS,
    STARVED_CHECKS, /* how often the CPU quota was found used up */
    FIGURE_COUNT
};

static const char *const metric_names[SLOW_SYNCS] = {
    [STATEMENTS] = "sherd_sql_statements_total",
    [ERRORS] = "sherd_sql_errors_total",
    [UNKNOWN_OUTCOMES] = "sherd_txn_unknown_total",
    [LOST_SESSIONS] = "sherd_sessions_lost_total",
    [FAILED_BACKUPS] = "sherd_archive_failures_total",
    [REFUSED_LOGINS] = "sherd_logins_refused_total",
    [LOST_AUDIT_LINES] = "sherd_audit_lines_lost_total",
    [OTHER_CLUSTER] = "sherd_raft_other_cluster_total",
    [FREE_BYTES] = "sherd_disk_free_bytes",
    [OBJECT_IDS] = "sherd_object_ids_used",
    [SCARCE_INDEX_IDS] = "sherd_index_ids_scarce_total",
    [SCARCE_SEQUENCES] = "sherd_sequence_scarce_total",
    [SYNCS] = "sherd_raft_log_sync_seconds",
};

/* The conditions that hold while there have been more than so many events in so many minutes. */
static const struct {
    enum condition_id id;
    enum figure figure;
    int64_t tolerated;
    int minutes;
    const char *what;
} event_rules[] = {
    {CONDITION_UNKNOWN_OUTCOMES, UNKNOWN_OUTCOMES, 0, 15, "commits with an unknown outcome"},
    {CONDITION_DEFECT, LOST_SESSIONS, 0, 60, "sessions ended by an internal error"},
    {CONDITION_BACKUP_FAILED, FAILED_BACKUPS, 0, 60,
     "failed or cancelled backups, restores and verifications"},
    {CONDITION_OBJECT_IDS_RUN_OUT, SCARCE_INDEX_IDS, 0, 60,
     "rewrites of tables that have used half of their index ids"},
    {CONDITION_SEQUENCE_RUNS_OUT, SCARCE_SEQUENCES, 0, 60,
     "draws from the last quarter of a sequence"},
    {CONDITION_LOGINS_REFUSED, REFUSED_LOGINS, 50, 10, "refused logins"},
    {CONDITION_AUDIT_LINES_LOST, LOST_AUDIT_LINES, 0, 15, "dropped audit lines"},
    {CONDITION_OTHER_CLUSTER, OTHER_CLUSTER, 0, 15, "connections from another cluster"},
};

struct sample {
    int64_t wall_ms;
    int64_t figures[FIGURE_COUNT];
};

struct self_check {
    struct sample now;
    struct sample ring[SAMPLES];
    size_t taken; /* The newest sample is at (taken - 1) % SAMPLES. */
};

struct self_check *self_check_create(void)
{
    return MEM_NEW(struct self_check);
}

/* The newest sample that is at least so old, or else the oldest. The clock may have been set back. */
static const struct sample *sample_before(const struct self_check *c, int minutes)
{
    const struct sample *s = &c->ring[(c->taken - 1) % SAMPLES];
    for (size_t back = 2; back <= c->taken && back <= SAMPLES &&
                          imaxabs(c->now.wall_ms - s->wall_ms) < (int64_t)minutes * MINUTE_MS;
         back++) {
        s = &c->ring[(c->taken - back) % SAMPLES];
    }
    return s;
}

static int64_t growth(const struct self_check *c, enum figure figure, int minutes)
{
    return c->now.figures[figure] - sample_before(c, minutes)->figures[figure];
}

static void take_sample(struct self_check *c, int64_t wall_ms)
{
    /* After a gap, the previous reading is the one that tells what had happened before it. */
    if (c->taken > 0 && imaxabs(wall_ms - sample_before(c, 0)->wall_ms) >= MINUTE_MS) {
        c->ring[c->taken++ % SAMPLES] = c->now;
    }
    c->now.wall_ms = wall_ms;
    for (enum figure figure = 0; figure < SLOW_SYNCS; figure++) {
        c->now.figures[figure] = metric_total(metric_names[figure]);
    }
    c->now.figures[SLOW_SYNCS] = metric_total_above(metric_names[SYNCS], SLOW_SYNC_POWER);
    c->now.figures[STARVED_CHECKS] += disk_watch_health().is_starved;
    if (c->taken == 0) {
        c->ring[c->taken++] = c->now;
    }
}

static void judge_events(const struct self_check *c, uint64_t id, struct diagnosis *l)
{
    for (size_t i = 0; i < sizeof(event_rules) / sizeof(*event_rules); i++) {
        int64_t count = growth(c, event_rules[i].figure, event_rules[i].minutes);
        if (count > event_rules[i].tolerated) {
            diagnosis_add(l, event_rules[i].id,
                          "%s on node %" PRIu64 " in the last %d minutes: %" PRId64,
                          event_rules[i].what, id, event_rules[i].minutes, count);
        }
    }
    int64_t errors = growth(c, ERRORS, RATE_MINUTES);
    int64_t one_a_second = (int64_t)RATE_MINUTES * 60;
    if (errors > one_a_second + (growth(c, STATEMENTS, RATE_MINUTES) / 20)) {
        diagnosis_add(l, CONDITION_MANY_ERRORS,
                      "%" PRId64 " statements have failed on node %" PRIu64
                      " in the last %d minutes",
                      errors, id, RATE_MINUTES);
    }
}

static void judge_disk(const struct self_check *c, uint64_t id, struct diagnosis *l)
{
    int64_t syncs = growth(c, SYNCS, RATE_MINUTES);
    int64_t slow = growth(c, SLOW_SYNCS, RATE_MINUTES);
    if (100 * slow > syncs && growth(c, STARVED_CHECKS, RATE_MINUTES) == 0) {
        diagnosis_add(l, CONDITION_SLOW_DISK,
                      "%" PRId64 " of the last %" PRId64 " syncs on node %" PRIu64
                      " took over 130 ms",
                      slow, syncs, id);
    }
    int64_t minutes = (c->now.wall_ms - sample_before(c, TREND_MINUTES)->wall_ms) / MINUTE_MS;
    int64_t used = -growth(c, FREE_BYTES, TREND_MINUTES);
    if (minutes >= TREND_MINUTES_MIN && used / minutes > c->now.figures[FREE_BYTES] / DAY_MINUTES) {
        diagnosis_add(l, CONDITION_DISK_FILLS_UP,
                      "at the rate of the last %" PRId64 " minutes, the disk of node %" PRIu64
                      " is full within a day",
                      minutes, id);
    }
}

/* Only members of the metadata group have the figure. The first tenth is exempt, so that a burst in a young
 * cluster raises nothing. A sample of zero is from before the node had the metadata. */
static void judge_object_ids(const struct self_check *c, struct diagnosis *l)
{
    const struct sample *then = sample_before(c, TREND_MINUTES);
    int64_t used = c->now.figures[OBJECT_IDS];
    int64_t left = used < OBJECT_ID_MAX ? OBJECT_ID_MAX - used : 0;
    int64_t minutes = (c->now.wall_ms - then->wall_ms) / MINUTE_MS;
    bool has_trend = minutes >= TREND_MINUTES_MIN && then->figures[OBJECT_IDS] != 0;
    int64_t daily = has_trend ? growth(c, OBJECT_IDS, TREND_MINUTES) * DAY_MINUTES / minutes : 0;
    if (used > OBJECT_ID_MAX / 10 && daily > 0 && daily * ID_WARNING_DAYS > left) {
        diagnosis_add(l, CONDITION_OBJECT_IDS_RUN_OUT,
                      "at the rate of the last %" PRId64
                      " minutes, the cluster's object ids run out in %" PRId64 " days",
                      minutes, left / daily);
    } else if (left < OBJECT_ID_MAX / 10) {
        diagnosis_add(l, CONDITION_OBJECT_IDS_RUN_OUT,
                      "the cluster has only %" PRId64 " of its %u object ids left", left,
                      OBJECT_ID_MAX);
    }
}

static void judge_installation(uint64_t id, struct diagnosis *l)
{
    struct status *st = spatial_installation_check();
    if (st != NULL) {
        diagnosis_add(l, CONDITION_SPATIAL_FILE_MISSING,
                      "spatial functions can fail on node %" PRIu64 ": %s", id, st->message);
        status_free(st);
    }
}

static void judge_logins(const struct node *n, struct diagnosis *l)
{
    for (size_t i = 0; n->router != NULL && i < n->config->rule_count; i++) {
        struct config_outside *rule = n->config->rules[i].outside;
        bool is_ldap = n->config->rules[i].method == LOGIN_LDAP;
        if (rule != NULL &&
            (is_ldap ? directory_watch(rule) : issuer_is_failing(n->router, rule))) {
            diagnosis_add(l, CONDITION_LOGIN_PROVIDER_FAILING,
                          "node %" PRIu64 " cannot %s %s (rule %zu of sql.access)",
                          n->identity.node_id, is_ldap ? "use the directory" : "load the keys of",
                          is_ldap ? rule->servers[0].url : rule->issuer, i + 1);
        }
    }
}

void self_check_judge(struct self_check *c, const struct node *n, struct diagnosis *l)
{
    uint64_t id = n->identity.node_id;
    take_sample(c, loop_wall_ms(n->loop));
    judge_events(c, id, l);
    judge_disk(c, id, l);
    judge_object_ids(c, l);
    judge_installation(id, l);
    clock_judge_own(n, l);
    judge_logins(n, l);
    if (!n->config->quorum_reads && lease_guard_distrusts_clock(n->loop)) {
        diagnosis_add(l, CONDITION_CLOCK_LAGS,
                      "the clock of node %" PRIu64
                      " has stopped, or run slower than another one, in the last %u minutes, so "
                      "the node uses quorum reads",
                      id, LEASE_DISTRUST_MINUTES);
    }
    if (mem_limit() > 0 && mem_used() > mem_limit() / 10 * 9) {
        diagnosis_add(l, CONDITION_MEMORY_SHORT,
                      "node %" PRIu64 " uses %zu MB of its %zu MB of memory", id, mem_used() >> 20U,
                      mem_limit() >> 20U);
    }
    int64_t worse_plans = metric_total("sherd_plan_regressions");
    if (worse_plans > 0) {
        diagnosis_add(l, CONDITION_PLAN_WORSE,
                      "statements on node %" PRIu64
                      " whose plan is clearly worse than the one before: %" PRId64,
                      id, worse_plans);
    }
    if (n->config->tls != NULL &&
        tls_expires_s(n->config->tls) < loop_host_wall_us(n->loop) / 1000000) {
        diagnosis_add(l, CONDITION_CERTIFICATE_ENDS_SOON,
                      "the certificate of node %" PRIu64 " or of its CA has expired", id)
            ->severity = SHERD__V1__SEVERITY__SEVERITY_WARNING;
    } else if (security_certificate_ends_soon(n)) {
        diagnosis_add(l, CONDITION_CERTIFICATE_ENDS_SOON,
                      "the certificate of node %" PRIu64 " or of its CA expires within 30 days",
                      id);
    }
    const char *outdated = security_revocations_problem(n);
    if (outdated != NULL) {
        diagnosis_add(l, CONDITION_REVOCATIONS_OUTDATED,
                      "the certificate revocation list of node %" PRIu64 " %s", id, outdated);
    }
    if (n->has_failed_reload) {
        diagnosis_add(l, CONDITION_RELOAD_FAILED,
                      "node %" PRIu64 " keeps its old configuration: the last SIGHUP failed", id);
    } else if (node_encryption_has_failed_rotation(n)) {
        diagnosis_add(l, CONDITION_RELOAD_FAILED,
                      "node %" PRIu64 " could not take the key of storage.key_file", id);
    }
    if (audit_is_failing(n->audit)) {
        diagnosis_add(l, CONDITION_AUDIT_FAILING, "node %" PRIu64 " cannot write its audit log",
                      id);
    }
    if (status_consume(audit_admit(n->audit))) {
        diagnosis_add(l, CONDITION_AUDIT_REFUSES_WORK,
                      "node %" PRIu64 " refuses logins and statements: its audit log is behind",
                      id);
    }
    if (n->is_up && n->not_ready != NULL) {
        diagnosis_add(l, CONDITION_NODE_NOT_READY, "node %" PRIu64 " is not ready, and says: %s",
                      id, n->not_ready);
    }
}
