/*
 * A session's life and its transactions; txn_state.c says in which state it is.
 *
 * A transaction object is made when the first statement needs one, so that BEGIN is free.
 */
#include "answer.h"
#include "bound_portals.h"
#include "catalog/extensions/reference_systems.h"
#include "exec/write/write_buffer.h"
#include "force_interrupt.h"
#include "identity.h"
#include "internal.h"
#include "job_roles.h"
#include "metadata/rule_set.h"
#include "session/forward/forward.h"
#include "session/forward/guest.h"
#include "session/observe/watch.h"
#include "session/retry/blocked.h"
#include "session/retry/progress.h"
#include "session/routine/routine_frame.h"
#include "savepoint.h"
#include "session_internal.h"
#include "settings/zones.h"
#include "stats/usage.h"
#include "session/functions/row_addresses.h"
#include "session/functions/transaction_ids.h"
#include "session/routine/triggers.h"
#include "unattended.h"

#include "catalog/names.h"
#include "catalog/seal.h"
#include "catalog/search_path.h"

#include "schema/catalog_lease.h"
#include "schema/schema_txn.h"

#include "base/audit.h"
#include "base/check.h"
#include "base/log.h"
#include "base/loop/interrupt.h"
#include "base/mem.h"
#include "catalog/site.h"
#include "sql/lost_lock.h"
#include "peers.h"
#include "session/tenant/tenant.h"
#include "router_shared.h"
#include "sql/datetime.h"

#include <pg_query/pg_query.pb-c.h>

#include <ctype.h>
#include <strings.h>

#define NAME_BYTES 63

static void resolve_search_path(struct session *s, struct catalog *c);

/* `before`: the other sessions of this node. A stored limit is one more than is allowed; 0 is none. */
static struct status *admits(const struct config *cfg, struct catalog *c,
                             const Sherd__V1__DatabaseDesc *db, const Sherd__V1__RoleDesc *role,
                             struct seat_counts before, bool is_replication)
{
    if (before.all >= cfg->sql_connections_max) {
        return too_many_clients();
    }
    if (!role->superuser && before.all + cfg->superuser_reserved >= cfg->sql_connections_max) {
        return status_sql(LIMIT, "53300",
                          "remaining connection slots are reserved for non-replication superuser "
                          "connections");
    }
    TRY(identity_may_connect(c, role, db));
    if (db->no_connections) {
        return status_sql(DENIED, "55000", "database \"%s\" is not currently accepting connections",
                          db->name);
    }
    if (role->superuser) {
        return NULL;
    }
    if (db->connection_limit > 0 && before.of_database + 1 >= db->connection_limit &&
        !(is_replication && role->replication)) {
        return status_sql(LIMIT, "53300", "too many connections for database \"%s\"", db->name);
    }
    if (role->connection_limit > 0 && before.of_role + 1 >= role->connection_limit) {
        return status_sql(LIMIT, "53300", "too many connections for role \"%s\"", role->name);
    }
    return NULL;
}

/* A longer name may be a token in the wrong field, and the message is logged. */
static int shown_bytes(struct slice name)
{
    size_t len = name.len < NAME_BYTES ? name.len : NAME_BYTES;
    while (len > 0 && len < name.len && (name.data[len] & 0xC0) == 0x80) { /* inside a character */
        len--;
    }
    return (int)len;
}

static const Sherd__V1__RoleDesc *role_to_open(const struct catalog *c,
                                               const struct session_options *o)
{
    return o->role != 0 ? catalog_role_by_id(c, o->role) : catalog_role(c, o->user);
}

static struct status *open_session(struct fiber *f, struct router *r,
                                   const struct session_options *o, bool is_client,
                                   struct session **out)
{
    if (router_is_draining(r)) {
        return status_hint(status_sql(UNAVAILABLE, "57P03", "this node is being drained"),
                           "Connect to another node.");
    }
    if (r->is_closing) {
        return status_sql(UNAVAILABLE, "57P03", "the database system is shutting down");
    }
    if (seats_taken(r) >= r->config->sql_connections_max) {
        return too_many_clients();
    }
    TRY(audit_admit(r->audit));
    meta_catch_up(r->meta);
    if (!o->is_replication) {
        TRY(site_await_other(f, r));
    }
    TRY(catalog_lease_for_names(f, r, WITHOUT_LEASE_TRY)); /* for the database and its settings */
    struct catalog *c = catalog_current(r->catalog);
    const Sherd__V1__DatabaseDesc *db = catalog_database(c, o->database);
    const Sherd__V1__RoleDesc *role = role_to_open(c, o);
    if (db == NULL || db->no_connections || !role_is_super(role)) {
        /* It may be newer than this node's cache. */
        catalog_unref(c);
        TRY(meta_refresh(f, r->meta));
        c = catalog_current(r->catalog);
        db = catalog_database(c, o->database);
        role = role_to_open(c, o);
    }
    struct status *st = NULL;
    struct seat *seat = NULL;
    if (role == NULL && o->role != 0) {
        st = status_sql(DENIED, "28000", "role with OID %u does not exist", o->role);
    } else if (role == NULL) {
        st = status_sql(DENIED, "28000", "role \"%.*s\" does not exist", shown_bytes(o->user),
                        o->user.data);
    } else if (db == NULL) {
        st = status_sql(NOT_FOUND, "3D000", "database \"%.*s\" does not exist",
                        shown_bytes(o->database), o->database.data);
    } else {
        struct seat_counts before;
        bool has_limits = db->connection_limit > 0 || role->connection_limit > 0;
        seat = seat_take(r, db->id, role->oid, has_limits, &before);
        st = is_client ? admits(r->config, c, db, role, before, o->is_replication) : NULL;
        if (st != NULL) {
            seat_leave(r, seat);
        }
    }
    if (st != NULL) {
        LOGW("login", "from %s: %.200s", o->client != NULL ? o->client : "", st->message);
        catalog_unref(c);
        return st;
    }
    struct session *s = MEM_NEW(struct session);
    s->router = r;
    session_work_init(s);
    s->seat = seat;
    s->id = seat->pid;
    s->secret = loop_random(r->loop);
    s->user = mem_strdup(role->name);
    s->database = mem_strndup(o->database.data, o->database.len);
    s->client = mem_strdup(o->client != NULL ? o->client : "");
    s->login_method = o->login_method;
    s->outside_user = o->outside_user != NULL ? mem_strdup(o->outside_user) : NULL;
    s->database_id = db->id;
    s->events = o->events;
    s->tls = o->tls != NULL ? *o->tls : (struct tls_facts){0};
    settings_init(s);
    if (db->locales != NULL) {
        settings_fix(s, "lc_collate", (struct setting_value){.text = db->locales->lc_collate});
        settings_fix(s, "lc_ctype", (struct setting_value){.text = db->locales->lc_ctype});
    }
    list_push_back(&r->sessions, &s->link);
    r->session_count++;
    usage_of_database(r, db->id)->sessions += is_client;
    st = identity_begin(s, c, role);
    tenant_open(s);
    if (o->application_name.len > 0) {
        status_consume(session_set(s, slice_str("application_name"), o->application_name));
    }
    resolve_search_path(s, c);
    catalog_unref(c);
    if (st != NULL) {
        LOGW("login", "from %s: %s", s->client, st->message);
        session_close(f, s);
        return st;
    }
    *out = s;
    return NULL;
}

struct status *session_open(struct fiber *f, struct router *r, const struct session_options *o,
                            struct session **out)
{
    return open_session(f, r, o, true, out);
}

struct status *session_open_unattended(struct fiber *f, struct router *r,
                                       const struct session_options *o, struct session **out)
{
    return open_session(f, r, o, false, out);
}

/* Tells the replication slots that the transaction has polled what has become of it. */
static void settle_polls(struct fiber *f, struct session *s, bool has_failed, enum poll_event event)
{
    if (s->slots != NULL) {
        if (has_failed) {
            session_hooks(s)->settle_polls(f, s, POLL_ERROR);
        }
        session_hooks(s)->settle_polls(f, s, event);
    }
}

void session_close(struct fiber *f, struct session *s)
{
    if (s == NULL || s->is_lost) {
        return;
    }
    bool has_lost_work = s->slots != NULL && (s->ended != NULL || s->router->is_closing ||
                                              session_has_written(s));
    trail_logout(s);
    struct blame caller = blame_current();
    blocked_resume(s);
    portals_free_all(s);
    session_drop_txn(f, s);
    (void)blame_set(caller);
    xid_forget(s);
    settle_polls(f, s, has_lost_work, POLL_ROLLBACK);
    session_hooks(s)->end_slots(f, s);
    advisory_close(f, s);
    notify_close(s);
    temporary_forget(s);
    tenant_close(s);
    list_unlink(&s->link);
    s->router->session_count--;
    seat_leave(s->router, s->seat);
    session_free(s);
}

void session_free(struct session *s)
{
    force_interrupt_end(s);
    early_locks_deinit(&s->early_locks);
    struct prepared *p, *tmp;
    HASH_ITER(hh, s->prepared, p, tmp)
    {
        HASH_DEL(s->prepared, p);
        prepared_unref(p);
    }
    struct session_sequence *q, *qtmp;
    HASH_ITER(hh, s->sequences, q, qtmp)
    {
        HASH_DEL(s->sequences, q);
        mem_free(q);
    }
    settings_txn_end(s, false);
    settings_deinit(s);
    replay_deinit(s);
    suspect_destroy(s->suspect);
    address_book_free(s->addresses);
    sequence_runs_free(s);
    reference_rows_destroy(s->reference_rows);
    buf_deinit(&s->conflict.key);
    buf_deinit(&s->forward.spare);
    for (int i = 0; i < s->savepoint_count; i++) {
        mem_free(s->savepoints[i].name);
    }
    mem_free(s->savepoints);
    arena_destroy(s->bind_arena);
    buf_deinit(&s->identity.written);
    buf_deinit(&s->identity.left_out);
    mem_free(s->user);
    mem_free(s->database);
    mem_free(s->client);
    mem_free(s->outside_user);
    status_free(s->ended);
    encoding_close(s->encoding);
    account_unref(s->account);
    mem_free(s);
}

uint32_t session_id(const struct session *s)
{
    return s->id;
}

uint64_t session_secret(const struct session *s)
{
    return s->secret;
}

void session_cancel(struct router *r, uint32_t id, uint64_t secret)
{
    LIST_FOREACH(it, &r->sessions)
    {
        struct session *s = LIST_ITEM(it, struct session, link);
        if (s->id != id) {
            continue;
        }
        if (s->secret != secret) {
            metric_add(metric_counter("sherd_sql_cancel_refused_total", NULL,
                                      "cancel requests with a wrong key"),
                       1);
            return;
        }
        if (s->running != NULL) {
            fiber_cancel(s->running);
        }
        return;
    }
}

void session_end(struct session *s, struct status *st)
{
    if (s->ended != NULL || s->is_lost) {
        status_free(st);
        return;
    }
    s->ended = st;
    answer_give_up(s);
    if (s->running != NULL) {
        fiber_cancel(s->running);
    }
    if (s->events.ended != NULL) {
        s->events.ended(s->events.ctx, status_copy(st));
    }
}

struct status *session_ended(const struct session *s)
{
    return s->ended != NULL ? status_copy(s->ended) : NULL;
}

char session_txn_status(const struct session *s)
{
    return session_in_block(s) ? (session_is_failed(s) ? 'E' : 'T') : 'I';
}

/* transaction_timeout: when the transaction, under way or about to begin, has to be over; 0 =
 * never.
 */
uint64_t session_txn_deadline(struct session *s)
{
    uint64_t ms = settings_values(s)->transaction_timeout_ms;
    if (ms == 0) {
        return 0;
    }
    return (s->txn_since_ns != 0 ? s->txn_since_ns : loop_clock_ns(s->router->loop)) + ms_to_ns(ms);
}

static void txn_clock_starts(struct session *s)
{
    s->txn_now_us = s->txn_now_us != 0 ? s->txn_now_us : session_wall_us(s);
    s->txn_since_ns = loop_clock_ns(s->router->loop);
    execute_txn_begins(s);
}

uint64_t session_idle_ms(struct session *s, struct status **out)
{
    *out = NULL;
    if (s->state == STATE_IDLE) {
        uint64_t ms = settings_values(s)->idle_session_timeout_ms;
        if (ms != 0) {
            *out =
                status_sql(TIMEOUT, "57P05", "terminating connection due to idle-session timeout");
        }
        return ms;
    }
    /* Before its Sync, a pipeline is not idle. Only the time of its transaction counts. */
    uint64_t ms = session_in_block(s) ? settings_values(s)->idle_in_transaction_ms : 0;
    uint64_t end = session_txn_deadline(s), now = loop_clock_ns(s->router->loop);
    uint64_t left = end == 0 ? UINT64_MAX : end > now ? (end - now) / 1000000 + 1 : 1;
    /* Callers ask again for the error when the time is over, so it names the timeout that has passed. */
    if (end != 0 && (ms == 0 || end <= now)) {
        *out = status_sql(TIMEOUT, "25P04", "terminating connection due to transaction timeout");
        return left;
    }
    if (ms != 0) {
        *out = status_sql(TIMEOUT, "25P03",
                          "terminating connection due to idle-in-transaction timeout");
    }
    return left < ms ? left : ms;
}

void session_notice(struct session *s, struct status *st, const char *severity)
{
    enum notices wanted = s != NULL ? settings_values(s)->notices : NOTICES_NONE;
    bool is_wanted = wanted == NOTICES_ALL || strcmp(severity, "INFO") == 0 ||
                     (wanted == NOTICES_WARNINGS && strcmp(severity, "WARNING") == 0);
    if (is_wanted && status_consume(write_buffer_send(s->deferred.buffer))) {
        is_wanted = false; /* the statement has failed at an earlier row, and will report that */
    }
    if (is_wanted) {
        notices_add(s, st, severity);
        return;
    }
    status_free(st);
}

void session_tell_now(struct session *s)
{
    if (s->txn_now_us == 0) {
        s->txn_now_us = session_wall_us(s);
    }
    s->io.now_us = s->seal == NULL ? s->txn_now_us : 0; /* 0 makes 'now' an error */
}

/* ---- environment for planning ---- */

static void resolve_search_path(struct session *s, struct catalog *c)
{
    /* What a name means in a sealed session must not depend on a role. */
    bool has_role = s->seal == NULL;
    struct search_path path = search_path_resolve(
        has_role ? identity_actor(s, c) : (struct actor){c, s->database_id, 0},
        has_role ? identity_of(s, c)->name : NULL, s->temp_schema, session_setting(s, "search_path"));
    memcpy(s->search_path, path.schemas, sizeof(path.schemas));
    s->search_path_count = path.count;
    s->creates_temporary = path.creates_temporary;
    s->search_path_revision = catalog_revision(c);
}

static uint64_t count_calls(const struct session *s)
{
    return s->function_calls;
}

static struct status *system_rows(struct fiber *f, struct exec *x, struct system_rows *rows)
{
    TRY(guest_decline(x->env.session));
    replay_doubt(x->env.session); /* Many of them show what goes on in the cluster. */
    struct catalog_snapshot *snapshot = &x->env.session->snapshot;
    bool was_printing = snapshot->is_printing;
    snapshot->is_printing = x->env.catalog == snapshot->catalog;
    struct status *st = session_hooks(x->env.session)->system_rows(f, x, rows);
    snapshot->is_printing = was_printing;
    return st;
}

/* A replay takes them like the values of a sequence, whose id no real one has. */
static int64_t hidden_key(struct session *s, int64_t drawn)
{
    uint64_t sequence = UINT64_C(1) << 63;
    if (!replay_draw(s, sequence, &drawn)) {
        replay_drawn(s, sequence, drawn);
    }
    return drawn;
}

/* The time keeps a transaction from repeating the seeds of one whose second run has failed. */
static uint64_t stamp_seed(struct session *s)
{
    return ++s->stamp_seed + ((uint64_t)s->txn_now_us << 24U);
}

static const struct env_hooks env_hooks = {.function = session_function_as_user,
                                           .notice = session_notice,
                                           .setting = session_setting,
                                           .is_servers_statement = internal_is_at_own_statement,
                                           .unrepeatable = replay_doubt,
                                           .calls = count_calls,
                                           .hidden_key = hidden_key,
                                           .stamp_seed = stamp_seed,
                                           .run_routine = routine_run_permitted,
                                           .inline_routine = routine_inline,
                                           .changed_catalog = session_changed_catalog,
                                           .run_trigger = session_run_trigger,
                                           .inline_trigger = session_inline_trigger,
                                           .code_context = session_code_context,
                                           .snapshot_catalog = catalog_snapshot_get,
                                           .system_rows = system_rows};

/* An earlier catalog, such as that of a snapshot, does not bring earlier zones back. */
static void follow_zones(struct session *s, const struct catalog *c)
{
    const struct zone_set *zones = catalog_zones(c);
    if (zones != s->io.zones) {
        struct catalog *newest = session_catalog(s);
        session_use_zones(s, zones == catalog_zones(newest) ? zones : s->io.zones);
        catalog_unref(newest);
    }
}

void session_env(struct session *s, struct catalog *c, struct plan_env *out)
{
    if (s->search_path_revision != catalog_revision(c)) {
        follow_zones(s, c);
        resolve_search_path(s, c);
    }
    session_tell_now(s);
    const struct session_identity *id = identity_of(s, c);
    const struct session_values *values = settings_values(s);
    *out = (struct plan_env){
        .router = s->router,
        .catalog = c,
        .database_id = s->database_id,
        .user = slice_str(id->name),
        .authority = id->authority,
        .refuses_policies = id->refuses_policies,
        .search_path_count = s->search_path_count,
        .temp_schema = s->temp_schema,
        .creates_temporary = s->creates_temporary,
        .session = s,
        .hooks = &env_hooks,
        .variables = s->variables,
        .transitions = s->transitions,
        .fires_no_triggers = s->fires_no_triggers,
        .controls = values->controls,
        .avoids_inlining = values->avoids_inlining,
        .avoids_pushdown = values->avoids_pushdown,
        .avoids_indexes = values->avoids_indexes,
        .avoids_plan_cache = values->avoids_plan_cache,
        .avoids_batches = values->avoids_batches,
        .column_cache = values->column_cache,
        .avoids_catalog_shortcuts = values->avoids_catalog_shortcuts,
        .postgres_version = values->postgres_version,
        .is_sealed = s->seal != NULL,
        .plain_writes = values->plain_writes,
        .is_replica = values->is_replica,
        .io = &s->io,
    };
    memcpy(out->search_path, s->search_path, sizeof(s->search_path));
    if (s->txn != NULL && txn_start(s->txn) < catalog_newest_index(c) && txn_as_of(s->txn) == 0 &&
        txn_isolation(s->txn) != TXN_READ_COMMITTED) {
        out->old_snapshot = txn_start(s->txn);
    }
    out->hides_own_indexes = s->schema != NULL && schema_hides_indexes(s->schema);
}

const struct type_io *session_io(const struct session *s)
{
    return &s->io;
}

struct catalog *session_catalog(struct session *s)
{
    if (s->seal != NULL) {
        return catalog_ref(s->seal->catalog);
    }
    if (internal_catalog(s) != NULL) {
        return catalog_ref(internal_catalog(s));
    }
    return s->schema != NULL ? schema_catalog(s->schema) : catalog_current(s->router->catalog);
}

/* ---- transactions ---- */

static void on_commit(void *session)
{
    answer_commit(session);
}

struct status *session_need_txn(struct session *s, bool is_single_statement, bool read_only)
{
    if (session_is_failed(s)) {
        return status_sql(
            INVALID, "25P02",
            "current transaction is aborted, commands ignored until end of transaction block");
    }
    if (s->txn != NULL) {
        return NULL;
    }
    struct session_modes m = settings_modes(s);
    /* READ ONLY may still write temporary tables; a stale read can write nothing. */
    bool has_own_tables = s->temp_schema != 0 && settings_values(s)->staleness_ms == 0;
    struct txn_options o = {
        .isolation = m.isolation,
        .read_only = (m.read_only && !has_own_tables) || (read_only && !session_in_block(s)),
        .deferrable = m.deferrable,
        .implicit = is_single_statement && !session_in_block(s),
        .on_commit = on_commit,
        .on_commit_ctx = s,
    };
    o.lock_timeout_ms = settings_values(s)->lock_timeout_ms;
    o.pid = s->id;
    o.deadlock_timeout_ms = settings_values(s)->deadlock_timeout_ms;
    o.conflict = &s->conflict;
    o.reading = tenant_reading(s);
    o.quota = tenant_quota(s);
    o.calls = &s->forward.calls;
    o.xid = s->xid;
    o.uses_leases = !settings_values(s)->avoids_leases;
    o.trusts_locks = !settings_values(s)->avoids_lock_trust;
    o.logs_rows_twice = settings_values(s)->avoids_riding;
    /* Who asks for SERIALIZABLE expects 40001, and that reads never wait. */
    enum reserve_reads reserve = settings_values(s)->reserve_reads;
    o.reserves = settings_values(s)->auto_retry &&
                 (reserve == RESERVE_ON || (reserve == RESERVE_AUTO && !m.is_level_chosen));
    o.is_cautious = session_in_block(s);
    o.defers_reads = !settings_values(s)->avoids_deferring && !s->replay.is_running;
    o.checks_rows = !settings_values(s)->avoids_row_checks;
    o.passes_commits = !settings_values(s)->avoids_passing;
    o.snapshot =
        s->replay.is_running && s->replay.is_lost ? s->replay.snapshot : s->imported_snapshot;
    o.keeps_snapshot = s->imported_snapshot != 0;
    TRY(past_choose(s, &o));
    TRY(guest_borrow(s, &o));
    o.runs = o.loan == NULL ? replay_runs(s) : NULL;
    s->txn = txn_begin(s->router, &o);
    catalog_snapshot_begin(s);
    if (s->advisory.holds != NULL) {
        txn_valid_until(s->txn, &s->router->advisory->until_ns);
    }
    if (s->replay.is_given_up || s->replay.is_doubtful || !settings_values(s)->auto_retry) {
        txn_cannot_rerun(s->txn);
    }
    if (!session_in_block(s) && s->txn_since_ns == 0) { /* of a block: BEGIN's */
        txn_clock_starts(s);
    }
    return progress_txn_begins(s);
}

struct status *session_admit(struct fiber *f, struct session *s)
{
    if (s->txn != NULL || session_is_failed(s) || s->replay.is_running ||
        !settings_values(s)->auto_retry) {
        return NULL;
    }
    struct session_modes m = settings_modes(s);
    if (m.read_only || m.isolation == TXN_READ_COMMITTED) {
        return NULL;
    }
    return admission_add_ticket(f, s->router->admission, &s->place, s->advisory.holds != NULL);
}

static void txn_is_over(struct session *s, bool committed)
{
    trail_txn_end(s, "rolled back"); /* a commit has told already */
    Sherd__V1__RelationUsage *counters = usage_of_database(s->router, s->database_id);
    *(committed ? &counters->commits : &counters->rollbacks) += !session_is_guest(s);
    s->activity.txn_number++;
    early_locks_release(&s->early_locks);
    s->exported_snapshot = 0;
    s->block_has_query = false;
    s->has_modes = false;
    s->txn_since_ns = 0;
    s->txn_now_us = 0;
    xid_forget(s);
    replay_clear(s);
    admission_txn_end(s->router->admission, &s->place, committed);
    settings_txn_end(s, committed);
    savepoints_drop(s, 0);
    session_move(s, MOVE_END);
}

void session_drop_txn(struct fiber *f, struct session *s)
{
    progress_txn_ends(s);
    if (s->schema != NULL) {
        struct schema_txn *x = s->schema;
        s->schema = NULL;
        schema_abort(x);
    }
    if (s->txn != NULL) {
        struct txn *t = s->txn;
        watch_txn_ends(s);
        s->txn = NULL;
        txn_rollback(f, t);
    }
    catalog_snapshot_end(s);
    deferred_clear(&s->deferred);
    descriptors_clear(&s->descriptors);
}

static struct status *commit_step(struct fiber *f, struct attempt *a)
{
    struct session *s = a->s;
    struct status *broken = session_judge(f, s, JUDGE_COMMIT);
    session_finish_error(s, broken);
    TRY(broken);
    TRY(notices_check(s));
    TRY(temporary_before_commit(f, s));
    TRY(job_roles_before_commit(f, s));
    struct txn *t = s->txn;
    struct schema_txn *x = s->schema;
    ASSERT(t != NULL); /* nothing to commit would be an acknowledgement of nothing */
    TRY(notify_write(f, s));
    enum txn_isolation isolation = txn_isolation(t);
    uint64_t snapshot = txn_start(t);
    if (x != NULL && s->identity.takes_rights) {
        schema_announce(x); /* No router can use them after the commit. */
    }
    s->identity.takes_rights = false;
    progress_txn_ends(s);
    watch_txn_ends(s);
    s->txn = NULL;
    s->schema = NULL;
    catalog_snapshot_end(s);
    if (x == NULL) {
        replay_may_follow(s);
    } else {
        early_locks_release(&s->early_locks); /* The commit may wait for the users of its tables. */
    }
    account_waive(s->account, true); /* A lack of memory would only leave the outcome unknown. */
    struct status *st = x != NULL ? schema_commit(f, x) : txn_commit(f, t);
    account_waive(s->account, false);
    if (st != NULL) { /* below SERIALIZABLE nobody could change what it has locked: it was lost */
        /* One without writes needs only the proof of its locks, so its snapshot is still good. */
        bool keeps_snapshot = isolation == TXN_SERIALIZABLE && status_is_lost_lock(st);
        replay_lost(s, keeps_snapshot ? TXN_REPEATABLE_READ : isolation, snapshot);
    }
    return st;
}

static struct status *commit(struct fiber *f, struct session *s)
{
    struct attempt a = {.s = s, .step = commit_step, .rungs = 1U << AGAIN_REPLAY, .is_commit = true};
    if (s->txn == NULL) {
        return NULL;
    }
    bool has_effects = answer_has_effects(s);
    struct status *st = again_run(f, &a);
    s->answer.commits += st == NULL && has_effects; /* also those within a procedure */
    if (st == NULL || st->code == STATUS_UNKNOWN_OUTCOME) {
        trail_txn_end(s, st == NULL ? "committed" : "unknown");
    }
    return st;
}

struct status *session_end_implicit(struct fiber *f, struct session *s)
{
    if (s->state == STATE_IDLE && s->early_locks.router != NULL) { /* It has only been parsed. */
        early_locks_release(&s->early_locks);
        s->activity.txn_number++;
    }
    if (session_in_block(s) || s->state == STATE_IDLE) {
        return NULL;
    }
    bool has_effects = answer_has_effects(s);
    /* Portals that are read in pieces end with their transaction. */
    struct status *st = s->state != STATE_ONE ? portals_before_commit(f, s) : NULL;
    st = st == NULL ? notify_before_commit(f, s) : st;
    st = st == NULL ? commit(f, s) : st;
    session_drop_txn(f, s); /* it is there still when it has not come to the commit */
    advisory_undo_to(f, s, 0);
    notify_txn_end(f, s, st == NULL);
    settle_polls(f, s, st != NULL, st == NULL ? POLL_COMMIT : POLL_ROLLBACK);
    txn_is_over(s, st == NULL);
    portals_txn_ended(s, st == NULL);
    if (st == NULL && has_effects) {
        answer_commit(s);
    }
    return st;
}

void session_failed(struct fiber *f, struct session *s)
{
    metric_add(s->router->m_errors, 1);
    force_interrupt_end(s);
    answer_begin(s);
    if (session_in_block(s)) {
        if (s->savepoint_count > 0 && s->txn != NULL && s->state == STATE_BLOCK) {
            savepoint_release_locks(f, s);
        }
        bool is_over = s->savepoint_count == 0 || s->state == STATE_DOOMED;
        advisory_undo_to(f, s, is_over ? 0 : s->savepoints[s->savepoint_count - 1].advisory);
        if (is_over) {
            early_locks_release(&s->early_locks);
            notify_txn_end(f, s, false);
            session_close_portals(s); /* nothing to go back to: others get its locks now */
            session_drop_txn(f, s);
            xid_forget(s);
            admission_txn_end(s->router->admission, &s->place, false);
        }
        settle_polls(f, s, true, is_over ? POLL_ROLLBACK : POLL_ERROR);
        session_move(s, MOVE_ERROR);
        return;
    }
    session_abort_implicit(f, s);
}

void session_abort_implicit(struct fiber *f, struct session *s)
{
    status_free(guest_decline(s)); /* A guest has one transaction. */
    session_close_portals(s);
    session_drop_txn(f, s);
    advisory_undo_to(f, s, 0);
    notify_txn_end(f, s, false);
    settle_polls(f, s, true, POLL_ROLLBACK);
    txn_is_over(s, false);
}

void session_expect_sync(struct session *s)
{
    s->expects_sync = true;
}

struct status *session_sync(struct fiber *f, struct session *s)
{
    s->expects_sync = false;
    forward_message_ends(s);
    /* WITH HOLD: it has been read outside of a block. */
    struct status *st =
        session_in_block(s) ? bound_portals_pause(f, s) : portals_before_commit(f, s);
    st = st == NULL ? session_end_implicit(f, s) : st;
    if (s->state == STATE_IDLE) {
        s->txn_now_us = 0; /* A Parse alone has fixed now(), without beginning a transaction. */
    }
    force_interrupt_end(s);
    return st;
}

static struct status *too_late(const char *what)
{
    return status_sql(INVALID, "25001", "%s", what);
}

/* One option; m is what it changes. */
static struct status *apply_mode(struct session *s, const PgQuery__DefElem *d,
                                 struct session_modes *m)
{
    const char *text = "";
    bool is_on = false;
    if (d->arg != NULL && d->arg->node_case == PG_QUERY__NODE__NODE_A_CONST) {
        const PgQuery__AConst *c = d->arg->a_const;
        if (c->val_case == PG_QUERY__A__CONST__VAL_SVAL) {
            text = c->sval->sval;
        }
        is_on = (c->val_case == PG_QUERY__A__CONST__VAL_IVAL && c->ival->ival != 0) ||
                (c->val_case == PG_QUERY__A__CONST__VAL_BOOLVAL && c->boolval->boolval);
    }
    bool is_sub = s->savepoint_count > 0 || s->inner.blocks > 0;
    if (strcmp(d->defname, "transaction_isolation") == 0) {
        enum txn_isolation i;
        if (!settings_parse_isolation(slice_str(text), &i)) {
            return status_sql(INVALID, "22023",
                              "invalid value for parameter \"transaction_isolation\": \"%s\"",
                              text);
        }
        if (i != m->isolation && s->block_has_query) {
            return too_late("SET TRANSACTION ISOLATION LEVEL must be called before any query");
        }
        if (i != m->isolation && is_sub) {
            return too_late(
                "SET TRANSACTION ISOLATION LEVEL must not be called in a subtransaction");
        }
        m->isolation = i;
        m->is_uncommitted = settings_is_uncommitted(text);
        m->is_level_chosen = true;
    } else if (strcmp(d->defname, "transaction_read_only") == 0) {
        if (!is_on) {
            TRY(site_need_writable(s->router, "a read-write transaction"));
        }
        if (!is_on && m->read_only && is_sub) {
            return too_late(
                "cannot set transaction read-write mode inside a read-only transaction");
        }
        if (!is_on && m->read_only && s->block_has_query) {
            return too_late("transaction read-write mode must be set before any query");
        }
        m->read_only = is_on;
    } else if (strcmp(d->defname, "transaction_deferrable") == 0) {
        if (is_sub) {
            return too_late(
                "SET TRANSACTION [NOT] DEFERRABLE cannot be called within a subtransaction");
        }
        if (s->block_has_query) {
            return too_late("SET TRANSACTION [NOT] DEFERRABLE must be called before any query");
        }
        m->deferrable = is_on;
    }
    return NULL;
}

struct status *session_apply_modes(struct session *s, size_t n, void *options)
{
    PgQuery__Node **o = options;
    TRY(session_in_block(s) ? guest_decline(s) : NULL); /* Its home knows only the modes of BEGIN. */
    s->modes = settings_modes(s);
    s->has_modes = true;
    for (size_t i = 0; i < n; i++) {
        if (o[i]->node_case == PG_QUERY__NODE__NODE_DEF_ELEM) {
            TRY(apply_mode(s, o[i]->def_elem, &s->modes));
        }
    }
    uint8_t modes[] = {(uint8_t)s->modes.isolation, s->modes.read_only, s->modes.deferrable};
    replay_effect(s, "modes", slice_make(modes, sizeof(modes)));
    return NULL;
}

struct status *session_may_write(struct session *s, const char *what)
{
    TRY(site_need_writable(s->router, what));
    return !settings_modes(s).read_only
               ? NULL
               : status_sql(INVALID, "25006", "cannot execute %s in a read-only transaction", what);
}

static int find_savepoint(const struct session *s, const char *name)
{
    for (int i = s->savepoint_count - 1; i >= 0; i--) {
        if (strcmp(s->savepoints[i].name, name) == 0) {
            return i;
        }
    }
    return -1;
}

void session_warn(struct session *s, const char *sqlstate, const char *text)
{
    session_notice(s, status_sql(INVALID, sqlstate, "%s", text), "WARNING");
}

static struct status *begin_block(struct session *s, const PgQuery__TransactionStmt *x)
{
    if (session_in_block(s)) {
        session_warn(s, "25001", "there is already a transaction in progress");
        return NULL;
    }
    TRY(session_apply_modes(s, x->n_options, x->options));
    session_move(s, MOVE_BEGIN);
    if (s->txn == NULL) {
        txn_clock_starts(s);
    }
    return NULL;
}

static struct status *need_block(const char *what)
{
    return status_sql(INVALID, "25P01", "%s can only be used in transaction blocks", what);
}

/* COMMIT, ROLLBACK: the end of the block, or of the statements so far of one query. */
static struct status *end_block(struct fiber *f, struct session *s, bool is_commit, bool chain)
{
    if (!session_in_block(s) && chain) {
        return need_block(is_commit ? "COMMIT AND CHAIN" : "ROLLBACK AND CHAIN");
    }
    if (!session_in_block(s)) {
        session_warn(s, "25P01", "there is no transaction in progress");
    }
    struct session_modes modes = s->modes;
    bool has_effects = is_commit && answer_has_effects(s);
    struct status *st = NULL;
    if (is_commit) {
        st = portals_before_commit(f, s);
        st = st == NULL ? notify_before_commit(f, s) : st;
        st = st == NULL ? commit(f, s) : st;
        portals_txn_ended(s, st == NULL);
    } else {
        session_close_portals(s);
    }
    session_drop_txn(f, s); /* it is there still when it has not come to the commit */
    advisory_undo_to(f, s, 0);
    notify_txn_end(f, s, is_commit && st == NULL);
    settle_polls(f, s, st != NULL, is_commit && st == NULL ? POLL_COMMIT : POLL_ROLLBACK);
    txn_is_over(s, is_commit && st == NULL);
    TRY(st);
    if (chain) {
        session_move(s, MOVE_BEGIN);
        s->modes = modes;
        s->has_modes = true;
        txn_clock_starts(s);
    }
    if (has_effects) {
        answer_commit(s);
    }
    return NULL;
}

struct status *session_txn_statement(struct fiber *f, struct session *s, const void *node,
                                     struct sink *sink)
{
    const PgQuery__TransactionStmt *x = ((const PgQuery__Node *)node)->transaction_stmt;
    switch (x->kind) {
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_BEGIN:
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_START:
        if (session_is_failed(s)) {
            return status_sql(
                INVALID, "25P02",
                "current transaction is aborted, commands ignored until end of transaction block");
        }
        TRY(begin_block(s, x));
        return sink->complete(f, sink,
                              x->kind == PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_BEGIN
                                  ? "BEGIN"
                                  : "START TRANSACTION");
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_COMMIT: {
        bool is_commit = !session_is_failed(s);
        TRY(end_block(f, s, is_commit, x->chain));
        return sink->complete(f, sink, is_commit ? "COMMIT" : "ROLLBACK");
    }
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_ROLLBACK:
        TRY(end_block(f, s, false, x->chain));
        return sink->complete(f, sink, "ROLLBACK");
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_SAVEPOINT:
        if (!session_in_block(s)) {
            return need_block("SAVEPOINT");
        }
        TRY(savepoint_take(s, x->savepoint_name));
        return sink->complete(f, sink, "SAVEPOINT");
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_RELEASE: {
        if (session_is_failed(s)) {
            return status_sql(
                INVALID, "25P02",
                "current transaction is aborted, commands ignored until end of transaction block");
        }
        if (!session_in_block(s)) {
            return need_block("RELEASE SAVEPOINT");
        }
        int at = find_savepoint(s, x->savepoint_name);
        if (at < 0) {
            return status_sql(NOT_FOUND, "3B001", "savepoint \"%s\" does not exist",
                              x->savepoint_name);
        }
        savepoints_drop(s, at);
        return sink->complete(f, sink, "RELEASE");
    }
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_ROLLBACK_TO: {
        if (!session_in_block(s)) {
            return need_block("ROLLBACK TO SAVEPOINT");
        }
        int at = find_savepoint(s, x->savepoint_name);
        if (at < 0) {
            return status_sql(NOT_FOUND, "3B001", "savepoint \"%s\" does not exist",
                              x->savepoint_name);
        }
        if (s->state == STATE_DOOMED) {
            return replay_differs();
        }
        TRY(savepoint_return(f, s, at));
        session_move(s, MOVE_RETURN);
        return sink->complete(f, sink, "ROLLBACK");
    }
    default:
        return status_hint(status_new(UNSUPPORTED, "two-phase commit by clients is not supported"),
                           "Commit is atomic over all shards without PREPARE TRANSACTION.");
    }
}
