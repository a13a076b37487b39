/* See watch.h. */
#include "watch.h"

#include "base/audit.h"
#include "base/buggify.h"
#include "base/scoped.h"
#include "lock_waits.h"
#include "plan/pins.h"
#include "plan/pnode.h"
#include "session/direct_reads.h"
#include "session/forward/guest.h"
#include "session/session_internal.h"
#include "session/tenant/tenant.h"
#include "stats/plan_history.h"
#include "stats/redact.h"

#include <pg_query/pg_query.pb-c.h>

#include <strings.h>
#include <xxhash.h>

#define COUNTED_TEXT_MAX 32768   /* statements that differ only later are counted as one */
#define DESCRIBED_STEPS_MAX 1000 /* The text of a deep plan grows with the square of its steps. */

static struct read_places reads_of_txn(const struct session *s)
{
    const struct txn_stats *stats = s->txn != NULL ? txn_stats(s->txn) : NULL;
    return stats != NULL ? read_places_of(stats) : (struct read_places){};
}

void watch_begin(struct session *s, struct watch *w, struct slice text)
{
    struct session_activity *a = &s->activity;
    *w = (struct watch){.outer = a->watch,
                        .text = text,
                        .plan_text = text,
                        .began_us = a->watch != NULL ? session_wall_us(s) : a->ended_us,
                        .txn_number = a->txn_number,
                        .rows_read_before = tenant_rows_total(s)};
    if (w->outer == NULL) {
        w->seen = reads_of_txn(s);
    }
    a->watch = w;
    if (s->values.logged_wait_ms != 0) {
        lock_waits_watch(s->router);
    }
}

/* ---- kinds ---- */

static enum watch_event change_event(const PgQuery__Node *n)
{
    switch (n->node_case) {
    case PG_QUERY__NODE__NODE_GRANT_STMT:
    case PG_QUERY__NODE__NODE_GRANT_ROLE_STMT:
    case PG_QUERY__NODE__NODE_SEC_LABEL_STMT:
    case PG_QUERY__NODE__NODE_CREATE_ROLE_STMT:
    case PG_QUERY__NODE__NODE_ALTER_ROLE_STMT:
    case PG_QUERY__NODE__NODE_ALTER_ROLE_SET_STMT:
    case PG_QUERY__NODE__NODE_DROP_ROLE_STMT:
    case PG_QUERY__NODE__NODE_ALTER_DEFAULT_PRIVILEGES_STMT:
    case PG_QUERY__NODE__NODE_REASSIGN_OWNED_STMT:
        return WATCH_PRIVILEGE;
    case PG_QUERY__NODE__NODE_RENAME_STMT:
        return n->rename_stmt->rename_type == PG_QUERY__OBJECT_TYPE__OBJECT_ROLE ? WATCH_PRIVILEGE
                                                                                 : WATCH_DDL;
    case PG_QUERY__NODE__NODE_STRING: /* BACKUP, RESTORE, ... ARCHIVE */
    case PG_QUERY__NODE__NODE_ALTER_SYSTEM_STMT:
    case PG_QUERY__NODE__NODE_CHECK_POINT_STMT:
        return WATCH_ADMIN;
    case PG_QUERY__NODE__NODE_LOAD_STMT:
    case PG_QUERY__NODE__NODE_LOCK_STMT:
    case PG_QUERY__NODE__NODE_CONSTRAINTS_SET_STMT:
        return WATCH_OTHER;
    default:
        return WATCH_DDL;
    }
}

static enum watch_event setting_event(const PgQuery__Node *n)
{
    const char *name =
        n->node_case == PG_QUERY__NODE__NODE_VARIABLE_SET_STMT ? n->variable_set_stmt->name : "";
    return strcasecmp(name, "role") == 0 || strcasecmp(name, "session_authorization") == 0
               ? WATCH_PRIVILEGE
           : strcasecmp(name, "log_statement") == 0 ? WATCH_ADMIN
                                                    : WATCH_OTHER;
}

static void classify(struct session *s, const struct parsed *p, int i)
{
    struct watch *w = s->activity.watch;
    const PgQuery__Node *n = parsed_node(p, i);
    enum stmt_kind kind = parsed_kind(p, i);
    w->is_utility = kind != STMT_QUERY && kind != STMT_PREPARE;
    switch (kind) {
    case STMT_QUERY:
        w->event = n->node_case == PG_QUERY__NODE__NODE_SELECT_STMT ? WATCH_READ : WATCH_WRITE;
        break;
    case STMT_COPY:
        w->event = n->copy_stmt->is_from ? WATCH_WRITE : WATCH_READ;
        w->latency = LATENCY_COPY;
        break;
    case STMT_TXN:
        if (n->transaction_stmt->kind == PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_COMMIT) {
            w->latency = LATENCY_COMMIT;
        }
        w->is_chosen = s->activity.is_txn_audited && n->transaction_stmt->savepoint_name[0] != '\0';
        break;
    case STMT_SET:
        w->event = setting_event(n);
        break;
    case STMT_EXPLAIN:
    case STMT_PREPARE:
    case STMT_CURSOR:
    case STMT_DO:
    case STMT_NOTIFY:
        break;
    case STMT_DDL:
    case STMT_NOOP:
    case STMT_UNSUPPORTED:
        w->event = n != NULL ? change_event(n) : WATCH_OTHER;
        w->latency =
            w->event == WATCH_DDL || w->event == WATCH_PRIVILEGE ? LATENCY_DDL : LATENCY_OTHER;
        break;
    }
}

static bool is_audited(struct session *s, const struct watch *w, const struct status *st)
{
    const struct audit_rules *r = s->router->config->audit;
    unsigned kind = w->event == WATCH_READ    ? AUDIT_READ
                    : w->event == WATCH_WRITE ? AUDIT_WRITE
                                              : AUDIT_OTHER;
    return w->event >= WATCH_DDL || w->is_chosen || status_is(st, STATUS_DENIED) ||
           ((r->statements | s->values.audited) & kind) != 0 ||
           (r->roles.len > 0 && (audit_rules_name(&r->roles, s->user) ||
                                 audit_rules_name(&r->roles, s->identity.name)));
}

static struct status *admit(struct session *s)
{
    struct watch *w = s->activity.watch;
    TRY(audit_admit(s->router->audit));
    if (s->router->audit != NULL && s->router->config->audit->writes_ahead && !w->is_announced &&
        is_audited(s, w, NULL)) {
        TRY(trail_attempt(s, w));
        w->is_announced = true;
    }
    return NULL;
}

struct status *watch_parsed(struct session *s, const struct parsed *p, int i)
{
    classify(s, p, i);
    return s->activity.watch->event >= WATCH_DDL ? admit(s) : NULL;
}

/* ---- plans ---- */

static struct slice counted_text(struct slice text)
{
    size_t len = text.len < COUNTED_TEXT_MAX ? text.len : COUNTED_TEXT_MAX;
    while (len > 0 && len < text.len && (text.data[len] & 0xC0) == 0x80) {
        len--;
    }
    return slice_make(text.data, len);
}

/* The same text is another statement where its names mean other tables. */
static uint64_t query_id_of(const struct plan *p, struct slice text)
{
    return redact_fingerprint(counted_text(text), plan_scope(p, counted_text(text)));
}

static void note_access(struct watch *w, const struct plan *p)
{
    if (w->event < WATCH_WRITE) {
        bool writes = !plan_is_read_only(p) && (plan_tag(p) != PLAN_SELECT || plan_writes(p));
        w->event = writes ? WATCH_WRITE : WATCH_READ;
    }
}

/* A simple query has its values in its text, whether or not they were lifted out of its plan. */
static uint32_t values_of(const struct portal *p, struct slice text)
{
    const type_oid *types = NULL;
    int count = plan_params(p->plan, &types);
    if (p->text != NULL || count == 0) {
        return (uint32_t)XXH3_64bits(text.data, counted_text(text).len);
    }
    uint64_t hash = 0;
    for (int i = 0; i < count && i < p->nparams; i++) {
        const struct datum *d = &p->params[i];
        hash = d->is_null                       ? hash + 1
               : type_find(types[i])->is_inline ? XXH3_64bits_withSeed(&d->i, sizeof(d->i), hash)
                                                : XXH3_64bits_withSeed(d->p, d->len, hash);
    }
    return (uint32_t)hash;
}

void watch_portal(const struct portal *p)
{
    static const enum latency latencies[] = {
        [PLAN_SELECT] = LATENCY_SELECT, [PLAN_VALUES] = LATENCY_SELECT,
        [PLAN_INSERT] = LATENCY_INSERT, [PLAN_UPDATE] = LATENCY_UPDATE,
        [PLAN_DELETE] = LATENCY_DELETE, [PLAN_MERGE] = LATENCY_MERGE,
        [PLAN_EXPLAIN] = LATENCY_OTHER};
    struct session_activity *a = &p->run.s->activity;
    struct watch *w = a->watch;
    if (w == NULL || w->plan != NULL || p->plan == NULL) {
        return;
    }
    w->plan = plan_ref(p->plan);
    w->latency = latencies[plan_tag(p->plan)];
    note_access(w, p->plan);
    if (w->is_utility) {
        return;
    }
    if (p->prepared != NULL) {
        w->plan_text = slice_make(p->prepared->sql, p->prepared->sql_len);
        w->prepared = p->prepared;
    }
    uint64_t *id = plan_query_id(p->plan);
    if (*id == 0) {
        *id = query_id_of(p->plan, w->plan_text);
    }
    if (session_in_block(p->run.s) && plan_shape(p->plan) == *id) {
        plan_set_shape(p->plan, redact_shape(w->plan_text));
    }
    w->query_id = *id;
    w->portal = p;
    w->values = values_of(p, w->plan_text);
    a->query_id = w->outer == NULL ? *id : a->query_id;
}

void watch_portal_ran(const struct portal *p)
{
    struct watch *w = p->run.s->activity.watch;
    if (w == NULL || w->portal != p) {
        return;
    }
    w->portal = NULL;
    if (w->plan != p->plan && p->plan != NULL) {
        if (*plan_query_id(p->plan) == 0) {
            *plan_query_id(p->plan) = query_id_of(p->plan, w->plan_text);
        }
        plan_set_shape(p->plan, plan_shape(w->plan));
        plan_unref(w->plan);
        w->plan = plan_ref(p->plan);
    }
}

struct status *watch_tables(struct session *s, const struct plan *p)
{
    struct watch *w = s->activity.watch;
    if (w == NULL || s->router->audit == NULL || s->replay.is_running) {
        return NULL;
    }
    if (w->plan == NULL) { /* COPY (DELETE ...) TO */
        note_access(w, p);
    }
    w->is_chosen |= s->router->config->audit->tables.len > 0 && trail_wants_tables(s, p);
    return admit(s);
}

void direct_read_audit(struct session *s)
{
    if (s->activity.watch != NULL && s->router->audit != NULL) {
        s->activity.watch->is_chosen |= s->router->config->audit->tables.len > 0;
    }
}

/* ---- reads ---- */

/* NULL if no statement is running. */
static struct watch *outermost(const struct session *s)
{
    struct watch *w = s->activity.watch;
    while (w != NULL && w->outer != NULL) {
        w = w->outer;
    }
    return w;
}

static void collect_reads(const struct session *s, struct watch *w)
{
    struct read_places now = reads_of_txn(s);
    for (int i = 0; i < READ_PLACES; i++) {
        w->reads.counts[i] += now.counts[i] > w->seen.counts[i] ? now.counts[i] - w->seen.counts[i] : 0;
    }
    w->seen = (struct read_places){};
}

void watch_txn_ends(struct session *s)
{
    struct watch *w = outermost(s);
    if (w != NULL) {
        collect_reads(s, w);
    }
}

void watch_forwarded_read(struct session *s)
{
    struct watch *w = outermost(s);
    read_places_count(NULL, READ_FORWARDED);
    if (w != NULL) {
        w->reads.counts[READ_FORWARDED]++;
    }
}

/* ---- the end ---- */

static Sherd__V1__StatementUsage *usage_of(struct session *s, const struct watch *w)
{
    struct usage *u = s->router->usage;
    struct usage_key key = {w->query_id, s->identity.current, s->database_id, w->outer != NULL};
    if (key.query_id == 0) {
        key.query_id = redact_fingerprint(counted_text(w->text), 0);
    }
    Sherd__V1__StatementUsage *v = usage_find(u, &key);
    if (v == NULL) {
        const struct prepared *p = w->prepared;
        v = usage_add(u, &key, counted_text(w->plan_text));
        usage_describe(v, counted_text(w->plan_text), p != NULL ? p->declared : NULL,
                       p != NULL ? p->ndeclared : 0, session_setting(s, "search_path"));
    }
    v->shape = w->plan != NULL && !w->is_utility ? plan_shape(w->plan) : 0;
    return v;
}

/* A failure counts for the statement whose read has caused it, if that is known. */
static void count_contention(struct session *s, const struct watch *w, const struct status *st)
{
    struct txn_conflict *x = &s->conflict;
    if (x->wait_us != 0) {
        Sherd__V1__StatementUsage *v = usage_of(s, w);
        v->waits++;
        v->wait_us += x->wait_us;
        v->gate_us += x->gate_us;
        x->wait_us = x->gate_us = 0;
    }
    if (st != NULL && strcmp(st->sqlstate, "40001") == 0) {
        struct usage_key owner = {.role = s->identity.current, .database = s->database_id};
        Sherd__V1__StatementUsage *v =
            x->lost.shape != 0 ? usage_find_shape(s->router->usage, &owner, x->lost.shape) : NULL;
        v = v != NULL ? v : usage_of(s, w);
        v->failures++;
        v->slow_failures += x->lost.has_expired;
        v->unreserved_failures += x->lost.shape == 0 && x->key.len != 0;
    }
}

static Sherd__V1__PlanUsage *add_plan(struct session *s, struct plan_history *h,
                                      const struct plan *p)
{
    SCOPED_ARENA(a);
    SCOPED_BUF(text);
    Sherd__V1__PlanUsage seen;
    plan_identify(p, a, &seen);
    if (p->nnodes <= DESCRIBED_STEPS_MAX) {
        plan_describe(p, &s->io, false, &text);
    } else {
        buf_printf(&text, "A plan of %d steps", p->nnodes);
    }
    seen.plan = arena_strndup(a, text.data, text.len);
    return plan_history_add(h, &seen);
}

static void count_plan(struct session *s, const struct watch *w, Sherd__V1__StatementUsage *v,
                       bool is_interrupted)
{
    if (w->query_id == 0 || plan_tag(w->plan) == PLAN_EXPLAIN || plan_procedure(w->plan) != NULL) {
        return;
    }
    struct plan_history *h = plan_history_of(v);
    Sherd__V1__PlanUsage *known = plan_history_find(h, plan_id(w->plan));
    /* Sessions share a plan whatever their plan_cache_mode is. */
    uint64_t mode = (2U * s->values.force_generic_plan) + s->values.force_custom_plan;
    struct plan_call call = {.began_us = w->began_us,
                             .duration_us = w->duration_us,
                             .rows = is_interrupted ? 0 : w->rows,
                             .rows_read = tenant_rows_total(s) - w->rows_read_before,
                             .inputs = plan_made_from(w->plan) ^ plan_inputs(0, mode, 0, 0),
                             .values = w->values ^ plan_temporaries(w->plan),
                             .pin_problem = plan_pin_problem(w->plan),
                             .is_interrupted = is_interrupted,
                             .is_continued = w->is_continued};
    plan_history_count(h, known != NULL ? known : add_plan(s, h, w->plan), &call);
}

/* A plan may be so bad that no call of it ends. lock_timeout has another SQLSTATE. */
static bool is_interruption(const struct status *st)
{
    return st->code == STATUS_LIMIT || st->code == STATUS_CANCELLED ||
           (st->code == STATUS_TIMEOUT && strcmp(st->sqlstate, "57014") == 0);
}

static void count(struct session *s, const struct watch *w)
{
    Sherd__V1__StatementUsage *v = usage_of(s, w);
    count_plan(s, w, v, false);
    uint64_t us = w->duration_us;
    v->calls += !w->is_continued || v->calls == 0;
    v->rows += w->rows;
    v->total_us += us;
    if (w->time != NULL) {
        usage_add_time(v, w->time);
        usage_add_reads(v, &w->reads);
    }
    v->squares += (double)us * (double)us;
    v->min_us = us < v->min_us ? us : v->min_us;
    v->max_us = us > v->max_us ? us : v->max_us;
}

struct status *watch_end(struct session *s, struct status *st)
{
    struct session_activity *a = &s->activity;
    struct watch *w = a->watch;
    a->watch = w->outer;
    a->ended_us = session_wall_us(s);
    if (guest_runs_read(s) && !bug_on(BUG_GUEST_COUNTS_READ)) {
        plan_unref(w->plan);
        return st;
    }
    w->duration_us = a->ended_us > w->began_us ? (uint64_t)(a->ended_us - w->began_us) : 0;
    if (w->outer == NULL) {
        w->time = time_so_far(fiber_current());
        collect_reads(s, w);
        usage_latency(s->router->usage, w->latency, w->duration_us);
        session_hooks(s)->statement_took(s->router, w->duration_us);
        count_contention(s, w, st);
    }
    if (st == NULL && (w->is_utility || w->plan != NULL)) { /* PREPARE counts when it is executed */
        count(s, w);
    } else if (st != NULL && w->query_id != 0 && is_interruption(st)) {
        count_plan(s, w, usage_of(s, w), true);
    }
    if (w->duration_us >= s->values.slow_us && !w->is_unparsed) {
        trail_slow(s, w, st);
    }
    if (s->router->audit != NULL && is_audited(s, w, st)) {
        trail_statement(s, w, st);
    }
    if (w->outer == NULL) {
        time_clear(fiber_current());
    }
    plan_unref(w->plan);
    return st;
}

struct status *watch_refused(struct session *s, struct slice text, const struct parsed *p,
                             struct status *st)
{
    struct watch w;
    s->activity.ended_us = session_wall_us(s);
    time_restart(fiber_current());
    watch_begin(s, &w, text);
    w.is_unparsed = p == NULL;
    if (p != NULL && parsed_count(p) > 0) {
        classify(s, p, 0);
    }
    return watch_end(s, st);
}
