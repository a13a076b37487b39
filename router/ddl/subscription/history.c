/* See history.h, whose rules the numbers refer to. */
#include "history.h"

#include "base/turn.h"
#include "catalog/names.h"
#include "jobs/retry.h"
#include "upstream/upstream_catalog.h"
#include "upstream/upstream_stream.h"

#include <stdlib.h>

enum { ASK_MIN_MS = 10, ASK_MAX_MS = 1000, FORMER_READER_MS = 1000, CONFIRM_ATTEMPTS = 5 };

typedef Sherd__V1__SubscriptionProgress progress;

struct source_commit {
    uint64_t lsn; /* 0 = none */
    int64_t us;
};

/* ---- errors ---- */

static const char *start_over_hint(const struct history_inquiry *q)
{
    return arena_printf(
        q->a,
        "run ALTER SUBSCRIPTION %s REFRESH PUBLICATION WITH (start_over = true). It "
        "empties the subscribed tables and copies them again, so first save any "
        "rows that only they have.",
        quote_name(q->a, q->sub->name));
}

static struct status *doubt(struct history_inquiry *q, const char *why)
{
    q->is_in_doubt = true;
    struct status *st =
        status_sql(INVALID, "55000", "the source may have another history than was applied");
    return status_hint(status_detail(st, "%s", why),
                       "If it is the wrong server, name the right one with ALTER SUBSCRIPTION %s "
                       "CONNECTION. Otherwise %s",
                       quote_name(q->a, q->sub->name), start_over_hint(q));
}

static struct status *standby_not_ready(const char *why)
{
    return status_hint(status_sql(UNAVAILABLE, "57P03", "the source is a standby, and %s", why),
                       "The subscription goes on when that has changed, as after a promotion.");
}

/* ---- the slot ---- */

static struct status *no_slot(struct history_inquiry *q, bool is_lost)
{
    const Sherd__V1__Subscription *sub = q->sub;
    struct status *st =
        status_sql(INVALID, is_lost ? "55000" : "42704", "replication slot \"%s\" %s on the source",
                   sub->slot_name, is_lost ? "has been lost" : "does not exist");
    bool has_failover = sub->failover && upstream_version(q->source) >= 17;
    const char *remedy = arena_printf(
        q->a, "%s it there with SELECT pg_create_logical_replication_slot('%s', 'pgoutput'%s)",
        is_lost ? "Drop it, create" : "Create", sub->slot_name,
        has_failover ? ", false, false, true" : "");
    if (q->stored->position == 0) {
        return status_hint(st, "%s, and run ALTER SUBSCRIPTION %s ENABLE.", remedy,
                           quote_name(q->a, sub->name));
    }
    q->is_in_doubt = !q->is_same_process;
    return status_hint(st, "Its changes are gone. %s, and %s", remedy, start_over_hint(q));
}

static struct status *read_slot(struct history_inquiry *q, bool *out_is_active)
{
    SCOPED_ARENA(a);
    struct upstream_rows slots;
    bool may_be_copy = q->now.is_standby && upstream_version(q->source) >= 17;
    const char *sql =
        arena_printf(a,
                     "SELECT coalesce(confirmed_flush_lsn, '0/0'), wal_status, active, %s FROM "
                     "pg_replication_slots WHERE slot_name = %s AND database = current_database()",
                     may_be_copy ? "synced" : "false", quote_literal(a, q->sub->slot_name));
    TRY(upstream_query(q->f, q->source, a, sql, 4, &slots));
    if (q->now.is_standby && (slots.n == 0 || slots.v[0][3][0] == 't')) {
        return standby_not_ready("has no slot of that name that can be read");
    }
    if (slots.n == 0 || strcmp(slots.v[0][1], "lost") == 0) {
        return no_slot(q, slots.n > 0);
    }
    TRY(source_lsn_parse(slots.v[0][0], &q->slot_lsn));
    *out_is_active = slots.v[0][2][0] == 't' || q->slot_lsn == 0;
    return NULL;
}

static bool is_overtaken(const struct history_inquiry *q, bool is_slot_in_use);

/* Its position may still move for as long as somebody reads it. */
static struct status *await_slot(struct history_inquiry *q, uint64_t most_ms)
{
    struct retry retry = {0};
    for (;;) {
        bool is_active = false;
        TRY(read_slot(q, &is_active));
        if (!is_active) {
            return NULL;
        }
        if (retry_elapsed_ms(q->f, &retry) >= most_ms || is_overtaken(q, true)) {
            return status_sql(UNAVAILABLE, "55006", "replication slot \"%s\" is %s on the source",
                              q->sub->slot_name,
                              q->slot_lsn != 0 ? "in use" : "still being created");
        }
        TRY(retry_pause(q->f, &retry));
    }
}

/* ---- reading the stream without applying it ---- */

static struct status *find_last_commit(struct fiber *f, struct upstream *u, uint64_t end,
                                       struct source_commit *io)
{
    struct loop *loop = fiber_loop(f);
    uint64_t ask_ms = ASK_MIN_MS, ask_ns = loop_clock_ns(loop) + ms_to_ns(ask_ms);
    for (unsigned i = 1;; i++) {
        struct upstream_message m = {0};
        struct reader r;
        bool is_ready = false;
        TRY(upstream_await(f, u, ask_ns, &is_ready));
        if (is_ready) {
            TRY(upstream_stream_read(f, u, &m));
        }
        if (m.wants_reply || loop_clock_ns(loop) >= ask_ns) {
            upstream_stream_confirm(u, loop, 0, !m.wants_reply);
            ask_ms = 2 * ask_ms < ASK_MAX_MS ? 2 * ask_ms : ASK_MAX_MS;
            ask_ns = loop_clock_ns(loop) + ms_to_ns(ask_ms);
        }
        reader_init(&r, m.data);
        if (read_u8(&r) == 'B') {
            uint64_t lsn = read_u64(&r);
            if (lsn >= end) {
                return NULL;
            }
            *io = (struct source_commit){lsn, (int64_t)read_u64(&r)};
        } else if (m.is_keepalive && m.lsn >= end) {
            return NULL;
        }
        TRY(i % TURN_LOOK_EACH == 0 ? turn_share(f) : NULL);
    }
}

struct scan {
    struct publication_names publications;
    uint64_t from, end;
    struct source_commit last; /* It stays as it is if the stream has no commit there. */
    bool is_cut;               /* A missing publication has ended it. */
    bool is_refused;           /* The source has then read nothing. */
};

/* PostgreSQL streams only once on a connection, so this has its own. A publication that is missing
 * ends it. PostgreSQL has then sent the commits from when it existed; sherd refuses at the start. */
static struct status *scan_stream(struct fiber *f, const Sherd__V1__Subscription *sub,
                                  struct scan *s)
{
    SCOPED_UPSTREAM(u);
    TRY(upstream_open(f, sub->conninfo, sub->name, UPSTREAM_REPLICATION, &u));
    struct status *st = upstream_stream_begin(f, u, sub, s->publications, s->from);
    st = st != NULL ? st : find_last_commit(f, u, s->end, &s->last);
    if (st == NULL || strcmp(st->sqlstate, "42704") != 0) {
        return st;
    }
    s->is_cut = true;
    s->is_refused |= upstream_is_sherd(u);
    status_free(st);
    return NULL;
}

/* ---- the rules ---- */

/* Goes on at `lsn`, without knowing what lies below it. */
static void forget_below(progress *p, uint64_t lsn)
{
    p->landmark_lsn = lsn - 1;
    p->landmark_us = 0;
}

static void take_publications(Sherd__V1__SourceServer *server, const Sherd__V1__Subscription *sub)
{
    server->publications = sub->publications;
    server->n_publications = sub->n_publications;
}

static uint64_t newest_snapshot(const struct history_inquiry *q)
{
    uint64_t lsn = 0;
    for (size_t i = 0; i < q->sub->n_tables; i++) {
        if (q->rows.tables[i]->state == COPY_STATE(READY)) {
            lsn = max_u64(lsn, q->rows.tables[i]->snapshot_lsn);
        }
    }
    return lsn;
}

/* The subscription is new, has started over, or was run by release 0.9. It takes this server on trust. */
static void begin_evidence(struct history_inquiry *q)
{
    progress *p = q->stored;
    p->server = ARENA_NEW(q->a, Sherd__V1__SourceServer);
    sherd__v1__source_server__init(p->server);
    p->server->system_id = q->now.system_id;
    p->server->timeline = q->now.timeline;
    p->server->started = q->now.started;
    p->server->known_lsn = newest_snapshot(q);
    take_publications(p->server, q->sub);
    p->confirmed = ARENA_NEW(q->a, uint64_t);
    p->confirmed[0] = p->position;
    p->n_confirmed = 1;
    forget_below(p, p->run != 0 || p->server->known_lsn != 0 ? max_u64(known_position(p), 1) : 1);
}

/* Rule 2. The position goes back to the fork, because no commit was applied from there on. */
static struct status *check_timeline(struct history_inquiry *q)
{
    progress *p = q->stored;
    uint64_t fork = 0;
    if (q->now.timeline > p->server->timeline) {
        TRY(upstream_timeline_end(q->f, q->source, q->now.timeline, p->server->timeline, &fork));
    }
    if (fork == 0) {
        return doubt(q, arena_printf(q->a, "Its timeline %u does not descend from timeline %u.",
                                     q->now.timeline, p->server->timeline));
    }
    if (fork >= known_position(p)) {
        return NULL;
    }
    if (p->landmark_lsn >= fork || max_u64(q->slot_lsn, newest_snapshot(q)) > fork) {
        return doubt(q,
                     arena_printf(q->a,
                                  "Its timeline %u branches off at %s, but timeline %u has been "
                                  "read up to %s.",
                                  q->now.timeline, source_lsn_text(q->a, fork), p->server->timeline,
                                  source_lsn_text(q->a, known_position(p))));
    }
    p->position = p->position < fork ? p->position : fork;
    p->server->known_lsn = fork;
    p->server->publications_lsn =
        p->server->publications_lsn < fork ? p->server->publications_lsn : fork;
    return NULL;
}

/* Rule 3. A server that has not restarted has one history, so there the operator may accept a gap. */
static struct status *check_positions(struct history_inquiry *q)
{
    progress *p = q->stored;
    const Sherd__V1__Subscription *sub = q->sub;
    if (q->now.lsn < known_position(p)) {
        return q->now.is_standby
                   ? standby_not_ready("has not yet replayed all that was applied")
                   : doubt(q, arena_printf(q->a, "Its log ends at %s, but has been read up to %s.",
                                           source_lsn_text(q->a, q->now.lsn),
                                           source_lsn_text(q->a, known_position(p))));
    }
    if (q->slot_lsn <= p->position) {
        return NULL;
    }
    const char *gap =
        arena_printf(q->a, "slot \"%s\" is at %s, beyond the applied position %s", sub->slot_name,
                     source_lsn_text(q->a, q->slot_lsn), source_lsn_text(q->a, p->position));
    if (!q->is_same_process) {
        return doubt(q, arena_printf(q->a, "It has restarted, and replication %s.", gap));
    }
    if (sub->accepts_gap) {
        p->position = q->slot_lsn;
        forget_below(p, known_position(p));
        return NULL;
    }
    q->has_gap = true;
    return status_hint(status_detail(status_sql(INVALID, "55000", "replication %s", gap),
                                     "The changes in between cannot be read any more."),
                       "If you are sure that nothing is missing, run ALTER SUBSCRIPTION %s ENABLE. "
                       "Otherwise %s",
                       quote_name(q->a, sub->name), start_over_hint(q));
}

static bool has_landmark_ahead(const struct history_inquiry *q)
{
    return q->stored->landmark_us != 0 && q->slot_lsn <= q->stored->landmark_lsn;
}

static struct status *scan_and_release(struct history_inquiry *q, struct scan *s)
{
    if (s->from >= s->end) {
        return NULL;
    }
    TRY(scan_stream(q->f, q->sub, s));
    return await_slot(q, source_timeout_ms(q->sub));
}

/* Rule 4. Each part of the log is read under the publications of that time. */
static struct status *check_stream(struct history_inquiry *q)
{
    const progress *p = q->stored;
    const Sherd__V1__SourceServer *server = p->server;
    struct scan s = {.publications = {server->former_publications, server->n_former_publications},
                     .from = p->landmark_lsn,
                     .end = p->landmark_lsn + 1};
    if (has_landmark_ahead(q) && p->landmark_lsn < server->publications_lsn) {
        TRY(scan_and_release(q, &s));
    }
    s.publications = (struct publication_names){server->publications, server->n_publications};
    s.from = max_u64(p->landmark_lsn + !has_landmark_ahead(q),
                     max_u64(q->slot_lsn, server->publications_lsn));
    s.end = known_position(p);
    TRY(scan_and_release(q, &s));
    if (s.last.lsn != 0 && (s.last.lsn != p->landmark_lsn || s.last.us != p->landmark_us)) {
        return doubt(q, arena_printf(q->a, "It has a commit at %s that it did not have before.",
                                     source_lsn_text(q->a, s.last.lsn)));
    }
    if (s.last.lsn == 0 && has_landmark_ahead(q) && !s.is_refused) {
        return doubt(q, arena_printf(q->a, "It no longer has the commit at %s.",
                                     source_lsn_text(q->a, p->landmark_lsn)));
    }
    return NULL;
}

static bool was_confirmed(const progress *p, uint64_t lsn)
{
    for (size_t i = 0; i < p->n_confirmed; i++) {
        if (p->confirmed[i] == lsn) {
            return true;
        }
    }
    return false;
}

/* Rule 5. */
static struct status *check_slot_origin(struct history_inquiry *q)
{
    if (q->slot_lsn <= q->stored->landmark_lsn || was_confirmed(q->stored, q->slot_lsn)) {
        return NULL;
    }
    return doubt(q,
                 arena_printf(q->a,
                              "It has restarted, and replication slot \"%s\" is at %s, which the "
                              "subscription is not known to have confirmed.",
                              q->sub->slot_name, source_lsn_text(q->a, q->slot_lsn)));
}

/* ---- the evidence ---- */

void history_note_confirmed(progress *p, uint64_t lsn, uint64_t room[CONFIRMED_MAX])
{
    if (was_confirmed(p, lsn)) {
        return;
    }
    size_t kept = p->n_confirmed < CONFIRMED_MAX ? p->n_confirmed : CONFIRMED_MAX - 1;
    for (size_t i = 0; i < kept; i++) {
        room[i] = p->confirmed[p->n_confirmed - kept + i];
    }
    room[kept] = lsn;
    p->confirmed = room;
    p->n_confirmed = kept + 1;
}

static bool has_same_publications(const Sherd__V1__SourceServer *server,
                                  const Sherd__V1__Subscription *sub)
{
    bool is_same = server->n_publications == sub->n_publications;
    for (size_t i = 0; is_same && i < sub->n_publications; i++) {
        is_same = strcmp(server->publications[i], sub->publications[i]) == 0;
    }
    return is_same;
}

static void renew_evidence(struct history_inquiry *q)
{
    progress *p = q->stored;
    Sherd__V1__SourceServer *server = p->server;
    uint64_t *room = ARENA_ARRAY(q->a, uint64_t, CONFIRMED_MAX);
    server->timeline = q->now.timeline;
    server->started = q->now.started;
    history_note_confirmed(p, q->slot_lsn, room);
    history_note_confirmed(p, p->position, room);
    if (has_same_publications(server, q->sub)) {
        return;
    }
    if (p->landmark_lsn >= server->publications_lsn) {
        server->former_publications = server->publications;
        server->n_former_publications = server->n_publications;
    }
    take_publications(server, q->sub);
    server->publications_lsn = known_position(p);
}

static bool has_evidence(const progress *p)
{
    return p->server != NULL && p->evidence_position == p->position;
}

struct status *history_inquire(struct history_inquiry *q)
{
    progress *p = q->stored = q->rows.position;
    q->first_position = p->position;
    TRY(upstream_identify(q->f, q->source, q->a, &q->now));
    if (!has_evidence(p)) {
        begin_evidence(q);
    }
    if (strcmp(q->now.system_id, p->server->system_id) != 0) {
        return doubt(q, arena_printf(q->a, "Its system identifier is %s, and has been %s.",
                                     q->now.system_id, p->server->system_id));
    }
    q->is_same_process = strcmp(q->now.started, p->server->started) == 0;
    TRY(await_slot(q, FORMER_READER_MS));
    if (p->position == 0) {
        p->position = q->slot_lsn;
        /* The slot may be newer than that was. */
        TRY(upstream_position(q->f, q->source, &q->now.lsn));
    }
    bool has_new_timeline = q->now.timeline != p->server->timeline;
    if (has_new_timeline &&
        !q->is_same_process) { /* A standby follows timelines while it is read. */
        TRY(check_timeline(q));
    }
    TRY(check_positions(q));
    TRY(check_stream(q));
    if (!q->is_same_process && !has_new_timeline && !upstream_is_sherd(q->source)) {
        TRY(check_slot_origin(q));
    }
    renew_evidence(q);
    return NULL;
}

static bool is_trusted(const progress *p, const struct upstream_identity *now)
{
    return !has_evidence(p) || (strcmp(now->system_id, p->server->system_id) == 0 &&
                                strcmp(now->started, p->server->started) == 0);
}

/* Whether a run has passed the check since q->rows were read. It then keeps the slot. Each node of sherd
 * has its own start time, so a run that reads through another node shows only by its progress. */
static bool is_overtaken(const struct history_inquiry *q, bool is_slot_in_use)
{
    SCOPED_ARENA(a);
    struct progress_rows latest;
    if (q->router == NULL ||
        status_consume(progress_table_peek(q->f, q->router, a, q->sub, &latest))) {
        return false;
    }
    return is_trusted(latest.position, &q->now) ||
           (is_slot_in_use && upstream_is_sherd(q->source) &&
            latest.position->position > q->first_position);
}

struct status *history_confirm(struct fiber *f, struct router *r, struct arena *a,
                               const Sherd__V1__Subscription *sub, struct upstream *source)
{
    struct history_inquiry q = {.f = f, .a = a, .sub = sub, .source = source, .router = r};
    TRY(upstream_identify(f, source, a, &q.now));
    for (int attempt = 1;; attempt++) {
        TRY(progress_table_peek(f, r, a, sub, &q.rows));
        struct status *st = is_trusted(q.rows.position, &q.now) ? NULL : history_inquire(&q);
        bool is_slot_in_use = st != NULL && strcmp(st->sqlstate, "55006") == 0;
        if (st == NULL || is_overtaken(&q, is_slot_in_use)) {
            status_free(st);
            return NULL;
        }
        if (!is_slot_in_use || !upstream_is_sherd(source) || attempt == CONFIRM_ATTEMPTS) {
            return st;
        }
        status_free(st);
    }
}

struct status *history_extend(struct fiber *f, const Sherd__V1__Subscription *sub, uint64_t lsn,
                              progress *p)
{
    struct scan s = {.publications = {sub->publications, sub->n_publications},
                     .from = known_position(p),
                     .end = lsn,
                     .last = {p->landmark_lsn, p->landmark_us}};
    TRY(scan_stream(f, sub, &s));
    p->landmark_lsn = s.last.lsn;
    p->landmark_us = s.last.us;
    if (s.is_cut) {
        forget_below(p, lsn);
    }
    p->server->known_lsn = lsn;
    return NULL;
}
