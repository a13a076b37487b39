/*
 * The session's settings: SET, SET LOCAL, RESET, SHOW, DISCARD. What there is and which values it
 * takes is setting_rows.c's. A setting has what the connection asked for at its start, to which
 * RESET goes back, what it is after a commit, and what it is now.
 */
#include "session/session_internal.h"

#include "base/zone/set.h"
#include "node_settings.h"
#include "planner_settings.h"
#include "session/client_state.h"
#include "session/forward/guest.h"
#include "session/identity.h"
#include "setting_rows.h"
#include "setting_warnings.h"
#include "switches.h"

#include "base/audit.h"
#include "base/check.h"
#include "base/mem.h"
#include "base/release.h"
#include "base/tcp.h"
#include "catalog/placement/placement_rule.h"
#include "catalog/site.h"
#include "catalog/unsupported.h"
#include "schema/read_only.h"
#include "session/functions/search_names.h"
#include "session/tenant/tenant.h"
#include "sql/search.h"
#include "zones.h"

#include <pg_query/pg_query.pb-c.h>

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

static bool is_of_auto_explain(const char *name)
{
    return strncasecmp(name, "auto_explain.", strlen("auto_explain.")) == 0 &&
           setting_find(name) != NULL;
}

bool setting_needs_superuser(const char *name)
{
    return strcasecmp(name, "session_replication_role") == 0 ||
           strcasecmp(name, "event_triggers") == 0 ||
           strcasecmp(name, "lo_compat_privileges") == 0 ||
           strcasecmp(name, "sherd.past_reads") == 0 || tenant_is_limit(name) ||
           strcasecmp(name, "sherd.createrole_needs_admin") == 0 ||
           strcasecmp(name, "sherd.overload_control") == 0 ||
           strcasecmp(name, "sherd.force_interrupt") == 0 || is_of_auto_explain(name) ||
           strcasecmp(name, "log_statement") == 0 ||
           strcasecmp(name, "log_min_duration_statement") == 0;
}

/* `was` is the value that this one replaces; NULL stands for the session's. */
static struct status *may_set(struct session *s, const char *name, const char *value,
                              const char *was)
{
    if (strcasecmp(name, DISABLE_SETTING) == 0 && !identity_is_super(s)) {
        return switches_check_unprivileged(value, was != NULL ? was : session_setting(s, name));
    }
    return !setting_needs_superuser(name) || identity_is_super(s)
               ? NULL
               : status_new(DENIED, "permission denied to set parameter \"%s\"", name);
}

/* Programs may rely on auto_explain's names taking any value from any role, as other names with a dot do.
 * So what would be refused only warns, and changes nothing. The value is NULL for a RESET. */
static bool is_ignored(struct session *s, const char *name, const char *value)
{
    if (!is_of_auto_explain(name)) {
        return false;
    }
    char *checked = NULL;
    struct status *st = may_set(s, name, value, NULL);
    if (st == NULL && value != NULL) {
        st = setting_check(setting_find(name), name, value, session_setting(s, name), &checked);
        mem_free(checked);
    }
    if (st == NULL) {
        return false;
    }
    session_notice(s, status_detail(st, "The setting stays as it was."), "WARNING");
    return true;
}

static struct setting_value value_copy(struct setting_value v)
{
    return (struct setting_value){mem_strdup_or_null(v.text), v.role};
}

/* Takes the text of the value. */
static void value_replace(struct setting_value *io, struct setting_value value)
{
    mem_free(io->text);
    *io = value;
}

static struct session_setting *find_value(struct session *s, const char *name)
{
    struct session_setting *v = NULL;
    if (s->settings == NULL) {
        return NULL;
    }
    char lower[64];
    size_t n = 0;
    while (name[n] != '\0' && n < sizeof(lower) - 1) {
        lower[n] = (char)tolower((unsigned char)name[n]);
        n++;
    }
    lower[n] = '\0';
    HASH_FIND_STR(s->settings, lower, v);
    return v;
}

static void tell(void *session, struct status *st)
{
    session_notice(session, st, strcmp(st->sqlstate, "01000") == 0 ? "WARNING" : "NOTICE");
}

void settings_init(struct session *s)
{
    s->settings = NULL; /* values that differ from the defaults only */
    s->io = (struct type_io){
        .names = &session_names, .names_ctx = s, .random = &s->random, .notice = tell};
    sql_random_init(&s->random, loop_random(s->router->loop));
    s->stamp_seed = loop_random(s->router->loop);
}

void settings_deinit(struct session *s)
{
    struct session_setting *v, *tmp;
    HASH_ITER(hh, s->settings, v, tmp)
    {
        HASH_DEL(s->settings, v);
        mem_free(v->name);
        mem_free(v->value.text);
        mem_free(v->kept.text);
        mem_free(v->start.text);
        mem_free(v);
    }
    ASSERT(s->undo_count == 0);
    mem_free(s->undo);
    s->undo = NULL;
    s->undo_cap = 0;
}

bool settings_is_uncommitted(const char *level)
{
    return strcasecmp(level, "read uncommitted") == 0;
}

const char *settings_isolation_name(enum txn_isolation i, bool is_uncommitted)
{
    return i == TXN_SERIALIZABLE      ? "serializable"
           : i == TXN_REPEATABLE_READ ? "repeatable read"
           : is_uncommitted           ? "read uncommitted"
                                      : "read committed";
}

bool settings_parse_isolation(struct slice text, enum txn_isolation *out)
{
    static const struct {
        const char *name;
        enum txn_isolation i;
    } names[] = {
        {"serializable", TXN_SERIALIZABLE},
        {"repeatable read", TXN_REPEATABLE_READ},
        {"read committed", TXN_READ_COMMITTED},
        {"read uncommitted", TXN_READ_COMMITTED},
    };
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (strlen(names[i].name) == text.len &&
            strncasecmp(names[i].name, (const char *)text.data, text.len) == 0) {
            *out = names[i].i;
            return true;
        }
    }
    return false;
}

const char *session_setting(struct session *s, const char *name)
{
    /* Drivers look at one of these for target_session_attrs. The session's modes do not change. */
    if ((strcasecmp(name, "transaction_read_only") == 0 ||
         strcasecmp(name, "default_transaction_read_only") == 0) &&
        database_is_fenced(s->router, s->database_id)) {
        return "on";
    }
    if (setting_is_mode(name)) {
        struct session_modes m = settings_modes(s);
        return strcasecmp(name + 12, "isolation") == 0
                   ? settings_isolation_name(m.isolation, m.is_uncommitted)
               : strcasecmp(name + 12, "read_only") == 0  ? (m.read_only ? "on" : "off")
               : strcasecmp(name + 12, "deferrable") == 0 ? (m.deferrable ? "on" : "off")
                                                          : NULL;
    }
    if (strcasecmp(name, "in_hot_standby") == 0) {
        return site_is_writable(s->router) ? "off" : "on";
    }
    if (strcasecmp(name, "is_superuser") == 0) {
        return identity_is_super(s) ? "on" : "off";
    }
    if (strcasecmp(name, "server_version") == 0) {
        return postgres_version_find(session_postgres_version(s))->text;
    }
    if (strcasecmp(name, "server_version_num") == 0) {
        return postgres_version_find(session_postgres_version(s))->number;
    }
    const struct session_setting *v = find_value(s, name);
    if (s->identity.revision != 0 && s->identity.user_name[0] != '\0' &&
        strcasecmp(name, "session_authorization") == 0) {
        return s->identity.user_name; /* It may have been renamed. */
    }
    if (v != NULL && v->value.text != NULL && strcmp(v->name, "seed") != 0) {
        return v->value.text;
    }
    if (strcasecmp(name, "sherd.postgres_version") == 0) {
        const struct postgres_version *found =
            postgres_version_find((int)s->router->config->postgres_version);
        return (found != NULL ? found : postgres_versions)->name;
    }
    if (strcasecmp(name, "session_authorization") == 0) {
        return s->user;
    }
    const struct setting_def *d = setting_find(name);
    if (d != NULL && d->kind == SETTING_FIXED) {
        return node_setting(s, d);
    }
    const struct setting_def *unlisted = d == NULL ? setting_marked(name) : NULL;
    if (unlisted != NULL && unlisted->value[0] != '\0') {
        return unlisted->value;
    }
    /* One of the client's own that was reset, or whose SET was undone, is empty from then on. */
    return d != NULL ? d->value : v != NULL && !v->is_absent ? "" : NULL;
}

static enum txn_isolation isolation_of(struct session *s, const char *name)
{
    enum txn_isolation i = TXN_SERIALIZABLE;
    const struct session_setting *v = find_value(s, name);
    if (v != NULL && v->value.text != NULL) {
        settings_parse_isolation(slice_str(v->value.text), &i);
    }
    return i;
}

static bool is_on(struct session *s, const char *name)
{
    return strcmp(session_setting(s, name), "on") == 0;
}

/* As it was set. session_setting() also shows a migration's fence. */
static bool is_read_only_by_default(struct session *s)
{
    const struct session_setting *v = find_value(s, "default_transaction_read_only");
    return v != NULL && v->value.text != NULL && strcmp(v->value.text, "on") == 0;
}

struct session_modes settings_modes(struct session *s)
{
    const struct session_values *v = settings_values(s);
    struct session_modes m = s->has_modes ? s->modes : v->defaults;
    m.read_only |= v->is_past; /* the past cannot be changed */
    m.read_only |= !site_is_writable(s->router);
    return m;
}

bool settings_parse_ms(const char *text, uint64_t *out)
{
    return !status_consume(setting_parse_ms("", text, out));
}

bool settings_is_set(struct session *s, const char *name)
{
    const struct session_setting *v = find_value(s, name);
    return v != NULL && v->value.text != NULL;
}

uint64_t settings_ms(struct session *s, const char *name)
{
    uint64_t ms = 0;
    const struct session_setting *v = find_value(s, name);
    if (v != NULL && v->value.text != NULL) {
        settings_parse_ms(v->value.text, &ms);
    }
    return ms;
}

static enum notices notices_of(const char *level)
{
    return strcmp(level, "error") == 0     ? NOTICES_NONE
           : strcmp(level, "warning") == 0 ? NOTICES_WARNINGS
                                           : NOTICES_ALL;
}

static void read_encoding(struct session *s)
{
    const char *name = session_setting(s, "client_encoding");
    if (s->encoding_name == NULL || strcmp(s->encoding_name, name) != 0) {
        encoding_close(s->encoding);
        s->encoding = encoding_open(name);
        s->encoding_name = encoding_name(name);
    }
}

struct encoding *session_encoding(struct session *s)
{
    settings_values(s);
    return s->encoding;
}

/* 0 unless somebody has set it. PostgreSQL's least value is 1 ms. */
static uint32_t deadlock_timeout_ms(struct session *s)
{
    uint64_t ms = settings_ms(s, "deadlock_timeout");
    return !settings_is_set(s, "deadlock_timeout") ? 0 : ms > 0 ? (uint32_t)ms : 1;
}

static uint64_t explained_us(struct session *s)
{
    static const char name[] = "auto_explain.log_min_duration";
    return session_setting(s, name)[0] != '-' ? settings_ms(s, name) * 1000 : UINT64_MAX;
}

const struct session_values *settings_values(struct session *s)
{
    struct session_values *v = &s->values;
    if (!v->is_known) {
        const char *logged = session_setting(s, "log_statement");
        bool logs_slow = session_setting(s, "log_min_duration_statement")[0] != '-';
        struct switches sw = switches_of(s);
        const char *reserve = session_setting(s, "sherd.reserve_reads");
        const char *plan_mode = session_setting(s, "plan_cache_mode");
        const char *moves = session_setting(s, "sherd.move_session");
        const char *caches = session_setting(s, "sherd.column_cache");
        const char *forwards = session_setting(s, "sherd.forward_calls");
        const char *orders = session_setting(s, "sherd.ordered_sequences");
        const struct session_setting *level = find_value(s, "default_transaction_isolation");
        uint32_t deadlock_ms = deadlock_timeout_ms(s);
        read_encoding(s);
        *v = (struct session_values){
            .is_known = true,
            .auto_retry = !sw.is_off[SWITCH_AUTO_RETRY],
            .force_interrupt = strcmp(session_setting(s, "sherd.force_interrupt"), "off") != 0,
            .force_retry = is_on(s, "sherd.force_retry"),
            .force_replay = is_on(s, "sherd.force_replay"),
            .avoids_kept_blocks = sw.is_off[SWITCH_SEQUENCE_PREFETCH],
            .sequence_order = strcmp(orders, "auto") == 0 ? SEQUENCE_ORDER_AUTO
                              : strcmp(orders, "on") == 0 ? SEQUENCE_ORDER_ON
                                                          : SEQUENCE_ORDER_OFF,
            .avoids_overload_control = sw.is_off[SWITCH_OVERLOAD_CONTROL],
            .avoids_leases = sw.is_off[SWITCH_READ_LEASES],
            .avoids_lock_trust = sw.is_off[SWITCH_PARTIAL_REFRESH],
            .avoids_riding = sw.is_off[SWITCH_LAZY_FINALIZE],
            .avoids_parallel = sw.is_off[SWITCH_PARALLEL_SCANS],
            .avoids_row_checks = sw.is_off[SWITCH_SHORT_LOOKUPS],
            .avoids_passing = sw.is_off[SWITCH_PASS_COMMITS],
            .avoids_deferring = sw.is_off[SWITCH_DEFERRED_READS],
            .forwarding = session_is_guest(s) || sw.is_off[SWITCH_FORWARD_CALLS] ? FORWARD_OFF
                          : strcmp(forwards, "auto") != 0                        ? FORWARD_ALWAYS
                          : sw.is_off[SWITCH_FORWARD_READS]                      ? FORWARD_NO_READS
                                                                                 : FORWARD_AUTO,
            .mobility = sw.is_off[SWITCH_MOVE_SESSION] ? MOBILITY_OFF
                        : strcmp(moves, "auto") == 0   ? MOBILITY_AUTO
                                                       : MOBILITY_ALWAYS,
            .column_cache = sw.is_off[SWITCH_COLUMN_CACHE]  ? COLUMN_CACHE_OFF
                            : strcmp(caches, "always") == 0 ? COLUMN_CACHE_ALWAYS
                                                            : COLUMN_CACHE_AUTO,
            .reserve_reads = sw.is_off[SWITCH_RESERVE_READS] ? RESERVE_OFF
                             : strcmp(reserve, "auto") == 0  ? RESERVE_AUTO
                                                             : RESERVE_ON,
            .is_replica = strcmp(session_setting(s, "session_replication_role"), "replica") == 0,
            .controls = plan_controls_of(s),
            .avoids_inlining = sw.is_off[SWITCH_INLINE_FUNCTIONS],
            .avoids_pushdown = sw.is_off[SWITCH_PUSHDOWN],
            .avoids_indexes = sw.is_off[SWITCH_USE_INDEXES],
            .avoids_batches = sw.is_off[SWITCH_ROW_BATCHES],
            .avoids_plan_cache = sw.is_off[SWITCH_PLAN_CACHE],
            .force_generic_plan = strcmp(plan_mode, "force_generic_plan") == 0,
            .force_custom_plan = strcmp(plan_mode, "force_custom_plan") == 0,
            .avoids_catalog_shortcuts = sw.is_off[SWITCH_CATALOG_SHORTCUTS],
            .postgres_version =
                postgres_version_parse(session_setting(s, "sherd.postgres_version")),
            .plain_writes = sw.is_off[SWITCH_FAST_WRITES],
            .is_past = session_setting(s, "sherd.as_of")[0] != '\0',
            .staleness_ms = settings_ms(s, "sherd.read_staleness"),
            .notices = notices_of(session_setting(s, "client_min_messages")),
            .defaults = {.isolation = isolation_of(s, "default_transaction_isolation"),
                         .is_uncommitted = level != NULL && level->value.text != NULL &&
                                           settings_is_uncommitted(level->value.text),
                         .is_level_chosen = level != NULL && level->value.text != NULL,
                         .read_only = is_read_only_by_default(s),
                         .deferrable = is_on(s, "default_transaction_deferrable")},
            .slow_us = logs_slow ? settings_ms(s, "log_min_duration_statement") * 1000 : UINT64_MAX,
            .explained_us = explained_us(s),
            .audited = strcmp(logged, "all") == 0   ? AUDIT_ALL
                       : strcmp(logged, "mod") == 0 ? AUDIT_WRITE
                                                    : 0,
            .lock_timeout_ms = settings_ms(s, "lock_timeout"),
            .deadlock_timeout_ms = deadlock_ms,
            .logged_wait_ms = !is_on(s, "log_lock_waits") ? 0
                              : deadlock_ms != 0          ? deadlock_ms
                                                          : 1000,
            .statement_timeout_ms = settings_ms(s, "statement_timeout"),
            .transaction_timeout_ms = settings_ms(s, "transaction_timeout"),
            .idle_session_timeout_ms = settings_ms(s, "idle_session_timeout"),
            .idle_in_transaction_ms = settings_ms(s, "idle_in_transaction_session_timeout"),
        };
    }
    return v;
}

int session_postgres_version(struct session *s)
{
    return settings_values(s)->postgres_version;
}

static void read_search(struct session *s)
{
    static const char *const names[SIMILARITY_KINDS] = {"pg_trgm.similarity_threshold",
                                                        "pg_trgm.word_similarity_threshold",
                                                        "pg_trgm.strict_word_similarity_threshold"};
    const struct search_settings *usual = search_settings(NULL);
    const struct ts_language *built_in = ts_language_named(
        TYPE_REGCONFIG, slice_str(session_setting(s, "default_text_search_config")));
    s->search.config = built_in != NULL ? built_in->config : 0;
    bool is_usual = s->search.config == usual->config;
    for (int i = 0; i < SIMILARITY_KINDS; i++) {
        s->search.thresholds[i] = strtod(session_setting(s, names[i]), NULL);
        is_usual &= s->search.thresholds[i] == usual->thresholds[i];
    }
    s->io.search = is_usual ? NULL : &s->search;
}

/* The value was checked against the node's newest set when it was set. A statement may have an older set that
 * lacks it. And only the host's set has "localtime", which then keeps its rules until it is replaced. */
static struct status *read_zone(struct session *s)
{
    const char *name = session_setting(s, "timezone");
    struct zone zone;
    if (status_consume(setting_read_zone(s->io.zones, name, &zone)) &&
        status_consume(setting_read_zone(NULL, name, &zone))) {
        TRY(setting_read_zone(zone_set_host(), name, &zone));
    }
    s->zone = zone;
    s->io.zone = zone_is_utc(&s->zone) ? NULL : &s->zone;
    return NULL;
}

void session_use_zones(struct session *s, const struct zone_set *zones)
{
    if (s->io.zones != zones) {
        s->io.zones = zones;
        s->search_path_revision = 0; /* The next session_env() then looks at its catalog. */
        status_free(read_zone(s));   /* The zone stays if a standby is back at a host without it. */
    }
}

/* Formats and time zone, as the types need them. */
static void read_io(struct session *s)
{
    static const char *const styles[] = {"postgres", "postgres_verbose", "sql_standard",
                                         "iso_8601"};
    struct type_io *io = &s->io;
    status_free(read_zone(s)); /* See session_use_zones(). */
    setting_read_datestyle(session_setting(s, "datestyle"), &io->date_style, &io->date_order);
    const char *interval = session_setting(s, "intervalstyle");
    for (uint8_t i = 0; i < 4; i++) {
        io->interval_style = strcmp(interval, styles[i]) == 0 ? i : io->interval_style;
    }
    int digits = atoi(session_setting(s, "extra_float_digits"));
    io->float_cut = digits < 1 ? (uint8_t)(1 - digits) : 0;
    io->quotes_all = is_on(s, "quote_all_identifiers");
    io->is_bytea_escaped = strcmp(session_setting(s, "bytea_output"), "escape") == 0;
    io->is_xml_document = strcmp(session_setting(s, "xmloption"), "document") == 0;
    read_search(s);
}

struct status *settings_read_all(struct session *s)
{
    TRY(read_zone(s));
    s->values.is_known = false;
    read_io(s);
    return NULL;
}

static uint32_t in_unit(struct session *s, const char *name)
{
    double v = 0;
    (void)setting_in_unit(setting_find(name), session_setting(s, name), &v);
    return (uint32_t)v;
}

static void tell_liveness(struct session *s)
{
    struct tcp_liveness l = {
        .idle_s = in_unit(s, "tcp_keepalives_idle"),
        .interval_s = in_unit(s, "tcp_keepalives_interval"),
        .probes = (uint32_t)strtoul(session_setting(s, "tcp_keepalives_count"), NULL, 10),
        .unacknowledged_ms = in_unit(s, "tcp_user_timeout")};
    s->events.liveness_changed(s->events.ctx, &l, in_unit(s, "client_connection_check_interval"));
}

/* After a change: what hangs on it. */
static void changed(struct session *s, const char *name)
{
    if (strcmp(name, "search_path") == 0) { /* It changes with each call of many functions. */
        s->search_path_revision = 0;
        return;
    }
    s->values.is_known = false;
    bool is_role = strcmp(name, "role") == 0 || strcmp(name, "session_authorization") == 0;
    if (is_role || strcmp(name, "row_security") == 0) {
        s->search_path_revision = s->identity.revision = 0;
    }
    if (strcmp(name, "client_encoding") == 0 && s->replay.first != NULL) {
        replay_give_up(s); /* a COPY under way uses the converter that a replay would replace */
    }
    read_io(s);
    if (s->txn != NULL &&
        (strcmp(name, "lock_timeout") == 0 || strcmp(name, "deadlock_timeout") == 0)) {
        const struct session_values *v = settings_values(s);
        txn_set_timeouts(s->txn, v->lock_timeout_ms, v->deadlock_timeout_ms);
    }
    if (s->events.liveness_changed != NULL &&
        (strncmp(name, "tcp_", 4) == 0 || strcmp(name, "client_connection_check_interval") == 0)) {
        tell_liveness(s);
    }
    if (s->replay.is_running) {
        return; /* the client's values do not change */
    }
    if (is_role && s->sink != NULL && s->sink->parameter != NULL) {
        s->sink->parameter(s->sink, "is_superuser", session_setting(s, "is_superuser"));
    }
    name = strcmp(name, "sherd.postgres_version") == 0 ? "server_version" : name;
    const struct setting_def *d = setting_find(name);
    if (d != NULL && d->is_reported && s->sink != NULL && s->sink->parameter != NULL) {
        s->sink->parameter(s->sink, d->name, session_setting(s, name));
    }
}

static struct session_setting *setting_of(struct session *s, const char *name)
{
    struct session_setting *v = find_value(s, name);
    if (v == NULL) {
        v = MEM_NEW(struct session_setting);
        v->name = mem_strdup(name);
        for (char *c = v->name; *c != '\0'; c++) {
            *c = (char)tolower((unsigned char)*c);
        }
        HASH_ADD_KEYPTR(hh, s->settings, v->name, strlen(v->name), v);
        v->is_absent = true;
    }
    if (v->is_absent) {
        restore_note_setting(s, v);
        v->is_absent = false;
    }
    return v;
}

static void remember(struct session *s, struct session_setting *v)
{
    if (s->undo_count == s->undo_cap) {
        s->undo_cap = s->undo_cap * 2 + 4;
        s->undo = mem_realloc(s->undo, sizeof(*s->undo) * (size_t)s->undo_cap);
    }
    s->undo[s->undo_count++] = (struct setting_undo){v, value_copy(v->value), value_copy(v->kept)};
}

enum set_scope { SET_AT_ONCE, SET_IN_TXN, SET_LOCAL_TO_TXN };

/* A name with a dot belongs to the client. */
static struct status *check_name(const char *name)
{
    const char *dot = strchr(name, '.');
    if (dot == NULL) {
        return unrecognized_setting(name);
    }
    bool is_start = true, is_good = strlen(name) < 64;
    for (const char *c = name; *c != '\0' && is_good; c++) {
        bool is_letter = isalpha((unsigned char)*c) || *c == '_' || (unsigned char)*c >= 0x80;
        is_good = is_start ? is_letter
                           : is_letter || isdigit((unsigned char)*c) || *c == '$' || *c == '.';
        is_start = *c == '.';
    }
    if (!is_good || is_start) {
        return status_detail(
            status_sql(INVALID, "42602", "invalid configuration parameter name \"%s\"", name),
            "Custom parameter names must be two or more simple identifiers separated by dots.");
    }
    return NULL;
}

/* Setting `seed` calls setseed(). Its value is never shown, and restoring it has no effect. */
static struct status *apply_seed(struct session *s, const struct setting_def *d, const char *value)
{
    if (d == NULL || value == NULL || strcmp(d->name, "seed") != 0) {
        return NULL;
    }
    return sql_random_set_seed(&s->random, strtod(value, NULL));
}

static struct status *refuse_limit(const char *name)
{
    return !tenant_is_limit(name)
               ? NULL
               : status_hint(
                     status_sql(INVALID, "55P02", "parameter \"%s\" cannot be set for a session",
                                name),
                     "A superuser sets it with ALTER ROLE, ALTER DATABASE or ALTER SYSTEM.");
}

/* value NULL: what the connection began with. */
static struct status *set_value(struct session *s, const char *name, const char *value,
                                enum set_scope scope)
{
    const struct setting_def *d = setting_find(name);
    if (scope != SET_LOCAL_TO_TXN || value == NULL || session_setting(s, name) == NULL) {
        TRY(guest_decline(s)); /* It would outlast the transaction, or needs the value at login. */
    }
    if (d == NULL) {
        TRY(check_name(name));
    }
    if (scope == SET_IN_TXN && value != NULL && strcmp(name, LOST_CURRVAL_SETTING) == 0) {
        client_note_lost_currval(s);
        return NULL;
    }
    if (d == NULL && value != NULL && placement_setting_part(name) != NULL) {
        return status_hint(
            status_sql(INVALID, "55P02", "parameter \"%s\" cannot be set for a session", name),
            "It is a placement rule. Use ALTER DATABASE or ALTER SYSTEM.");
    }
    bool is_past =
        d != NULL && (d->kind == SETTING_PAST || strcmp(d->name, "sherd.read_staleness") == 0);
    if (is_past && scope != SET_AT_ONCE && s->txn != NULL) {
        return status_sql(INVALID, "25001", "%s must be set before any query of the transaction",
                          d->name);
    }
    if (d != NULL && d->kind == SETTING_ROLE) {
        TRY(identity_may_become(s, d->name, value));
        TRY(strcmp(d->name, "role") != 0
                ? set_value(s, "role", value != NULL ? "none" : NULL, scope)
                : NULL);
    }
    if (value != NULL && is_ignored(s, name, value)) {
        return NULL;
    }
    TRY(value != NULL ? refuse_limit(name) : NULL);
    TRY(value != NULL ? may_set(s, name, value, NULL) : NULL);
    char *checked = NULL;
    if (value != NULL && d != NULL) {
        TRY(setting_check(d, name, value, session_setting(s, name), &checked));
        bool names_object = d->kind == SETTING_SEARCH_CONFIG && scope != SET_AT_ONCE;
        struct status *st = names_object ? session_search_qualify(s, &checked) : NULL;
        if (st == NULL && scope != SET_AT_ONCE) {
            st = apply_seed(s, d, value);
        }
        if (st != NULL) {
            mem_free(checked);
            return st;
        }
    }
    struct setting_value next = {checked, identity_role_in(s, d, checked)};
    replay_keep_settings(s);
    struct session_setting *v = setting_of(s, name);
    if (value == NULL) {
        next = value_copy(v->start);
    } else if (d == NULL) {
        next.text = mem_strdup(value);
    }
    replay_effect(s, scope == SET_LOCAL_TO_TXN ? "set local" : "set", slice_str(v->name));
    replay_effect(s, next.text != NULL ? "to" : "default",
                  slice_str(next.text != NULL ? next.text : ""));
    if (scope != SET_AT_ONCE) {
        remember(s, v);
    }
    bool is_other = !setting_value_is_same(v->value, next);
    value_replace(&v->value, next);
    v->was_set |= value != NULL && scope == SET_IN_TXN;
    if (scope != SET_LOCAL_TO_TXN) {
        value_replace(&v->kept, value_copy(next));
    }
    if (is_other) {
        changed(s, v->name);
    }
    if (value != NULL && scope != SET_AT_ONCE) { /* else see session_warn_of_options() */
        setting_warn(s, name, v->value.text, SCOPE_SESSION);
    }
    return NULL;
}

void settings_fix(struct session *s, const char *name, struct setting_value value)
{
    struct session_setting *v = setting_of(s, name);
    v->value = value_copy(value);
    v->kept = value_copy(value);
    v->start = value_copy(value);
}

/* Of the connection: what RESET goes back to. */
struct status *session_set(struct session *s, struct slice name, struct slice value)
{
    char *n = mem_strndup(name.data, name.len);
    char *v = mem_strndup(value.data, value.len);
    bool is_taken = !is_ignored(s, n, v);
    struct status *st = is_taken ? set_value(s, n, v, SET_AT_ONCE) : NULL;
    if (is_taken && st == NULL) {
        struct session_setting *known = setting_of(s, n);
        value_replace(&known->start, value_copy(known->value));
        known->is_stored = false;
    }
    mem_free(n);
    mem_free(v);
    return st;
}

struct status *settings_set_config(struct session *s, struct slice name, struct slice value,
                                   bool is_local)
{
    char *n = mem_strndup(name.data, name.len);
    char *v = value.data != NULL ? mem_strndup(value.data, value.len) : NULL; /* NULL: RESET */
    struct watch *w = s->activity.watch;
    if (w != NULL && w->event < WATCH_DDL) { /* The statement is audited as SET would be. */
        if (strcasecmp(n, "role") == 0 || strcasecmp(n, "session_authorization") == 0) {
            w->event = WATCH_PRIVILEGE;
        } else if (strcasecmp(n, "log_statement") == 0) {
            w->event = WATCH_ADMIN;
        }
    }
    struct status *st = set_value(s, n, v, is_local ? SET_LOCAL_TO_TXN : SET_IN_TXN);
    mem_free(n);
    mem_free(v);
    return st;
}

void settings_undo_to(struct session *s, int undo_count)
{
    while (s->undo_count > undo_count) {
        replay_keep_settings(s);
        struct setting_undo *u = &s->undo[--s->undo_count];
        struct session_setting *v = u->setting;
        bool is_other = !setting_value_is_same(v->value, u->value);
        mem_free(v->value.text);
        mem_free(v->kept.text);
        v->value = u->value;
        v->kept = u->kept;
        if (is_other) {
            changed(s, v->name);
        }
    }
}

struct saved_settings {
    struct saved_settings *next; /* the one that was pushed before */
    struct session_setting *setting;
    struct setting_value value, kept; /* as they were */
    int undo_count;
};

/* The client is not told of a value that lasts only for a call. */
static void change_quietly(struct session *s, struct session_setting *v, struct setting_value value)
{
    struct sink *sink = s->sink;
    bool is_other = !setting_value_is_same(v->value, value);
    replay_keep_settings(s);
    value_replace(&v->value, value);
    s->sink = NULL;
    if (is_other) {
        changed(s, v->name);
    }
    s->sink = sink;
}

struct status *settings_push(struct session *s, struct arena *a, const char *setting,
                             struct saved_settings **io_list)
{
    const char *value = strchr(setting, '=') + 1;
    const char *name = arena_strndup(a, setting, (size_t)(value - setting) - 1);
    const struct setting_def *d = setting_find(name);
    char *checked = NULL;
    TRY(session_setting(s, name) == NULL ? guest_decline(s) : NULL);
    if (is_ignored(s, name, value)) {
        return NULL;
    }
    TRY(refuse_limit(name));
    TRY(may_set(s, name, value, NULL));
    if (d != NULL) {
        TRY(d->kind == SETTING_ROLE ? identity_may_become(s, d->name, value) : NULL);
        TRY(setting_check(d, name, value, session_setting(s, name), &checked));
    }
    struct saved_settings *saved = ARENA_NEW(a, struct saved_settings);
    replay_keep_settings(s);
    struct session_setting *v = setting_of(s, name);
    *saved = (struct saved_settings){*io_list, v, value_copy(v->value), value_copy(v->kept),
                                     s->undo_count};
    *io_list = saved;
    change_quietly(s, v,
                   (struct setting_value){d != NULL ? checked : mem_strdup(value),
                                          identity_role_in(s, d, checked)});
    return apply_seed(s, d, value);
}

/* As in PostgreSQL, a plain SET in the routine outlasts the call, and a SET LOCAL does not. */
void settings_pop(struct session *s, struct saved_settings *list)
{
    for (; list != NULL; list = list->next) {
        struct session_setting *v = list->setting;
        for (int i = list->undo_count; i < s->undo_count; i++) {
            if (s->undo[i].setting == v) { /* A rollback must not bring the routine's value back. */
                value_replace(&s->undo[i].value, value_copy(list->value));
            }
        }
        change_quietly(
            s, v, value_copy(setting_value_is_same(v->kept, list->kept) ? list->value : v->kept));
        mem_free(list->value.text);
        mem_free(list->kept.text);
    }
}

static const char absent[] = ""; /* in an image, for a setting that does not exist */

static struct setting_value value_in(struct arena *a, struct setting_value v)
{
    return (struct setting_value){v.text != NULL ? arena_strdup(a, v.text) : NULL, v.role};
}

/* The image has two entries for each setting: `value` and `kept`. */
void settings_save(struct session *s, struct arena *a, struct settings_image *out)
{
    out->count = 0;
    out->values = ARENA_ARRAY(a, struct setting_value, HASH_COUNT(s->settings) * 2 + 1);
    for (const struct session_setting *v = s->settings; v != NULL; v = v->hh.next) {
        struct setting_value unset = {.text = v->is_absent ? (char *)(uintptr_t)absent : NULL};
        struct setting_value value = value_in(a, v->value);
        out->values[out->count++] = value.text != NULL ? value : unset;
        out->values[out->count++] =
            setting_value_is_same(v->kept, value) ? value : value_in(a, v->kept);
    }
}

/* Settings are only ever added, so those behind the image's last one did not exist then. */
void settings_restore(struct session *s, const struct settings_image *image)
{
    int i = 0;
    for (struct session_setting *v = s->settings; v != NULL; v = v->hh.next, i += 2) {
        v->is_absent = i >= image->count || image->values[i].text == absent;
        struct setting_value value = v->is_absent ? (struct setting_value){0} : image->values[i];
        struct setting_value kept = v->is_absent ? (struct setting_value){0} : image->values[i + 1];
        if (!setting_value_is_same(v->kept, kept)) {
            value_replace(&v->kept, value_copy(kept));
        }
        if (!setting_value_is_same(v->value, value)) {
            value_replace(&v->value, value_copy(value));
            changed(s, v->name);
        }
    }
}

/* SET LOCAL ends with the transaction; a plain SET is undone when the transaction rolls back. */
void settings_txn_end(struct session *s, bool committed)
{
    temporary_txn_end(s, committed); /* DISCARD TEMP ends as SET does. */
    if (!committed) {
        settings_undo_to(s, 0);
    }
    for (int i = 0; i < s->undo_count; i++) {
        struct session_setting *v = s->undo[i].setting;
        mem_free(s->undo[i].value.text);
        mem_free(s->undo[i].kept.text);
        if (!setting_value_is_same(v->value, v->kept)) {
            value_replace(&v->value, value_copy(v->kept));
            changed(s, v->name);
        }
    }
    s->undo_count = 0;
}

static bool is_plain_name(const char *name)
{
    bool is_plain = islower((unsigned char)*name) || *name == '_';
    for (const char *c = name; *c != '\0' && is_plain; c++) {
        is_plain = islower((unsigned char)*c) || isdigit((unsigned char)*c) || *c == '_';
    }
    return is_plain;
}

static void put_name(struct buf *out, const char *name)
{
    if (is_plain_name(name)) {
        buf_printf(out, "%s", name);
        return;
    }
    buf_put_u8(out, '"');
    for (; *name != '\0'; name++) {
        buf_printf(out, "%s%c", *name == '"' ? "\"" : "", *name);
    }
    buf_put_u8(out, '"');
}

/* The arguments of SET as one text: SET search_path = a, "B". */
static struct status *args_text(const PgQuery__VariableSetStmt *x, struct buf *out)
{
    const struct setting_def *d = setting_find(x->name);
    bool is_names = d != NULL && d->kind == SETTING_NAMES;
    bool is_list = d != NULL && (d->kind == SETTING_DATESTYLE || d->kind == SETTING_SWITCHES);
    if (x->n_args > 1 && !is_names && !is_list) {
        return status_sql(INVALID, "22023", "SET %s takes only one argument", x->name);
    }
    for (size_t i = 0; i < x->n_args; i++) {
        if (i > 0) {
            buf_put(out, ", ", 2);
        }
        const PgQuery__Node *n = x->args[i];
        bool is_interval = n->node_case == PG_QUERY__NODE__NODE_TYPE_CAST; /* SET TIME ZONE */
        if (is_interval) {
            n = n->type_cast->arg;
        }
        if (n->node_case != PG_QUERY__NODE__NODE_A_CONST) {
            return status_sql(INVALID, "42601", "SET %s takes constants only", x->name);
        }
        switch (n->a_const->val_case) {
        case PG_QUERY__A__CONST__VAL_IVAL:
            buf_printf(out, "%d", n->a_const->ival->ival);
            break;
        case PG_QUERY__A__CONST__VAL_FVAL:
            buf_printf(out, "%s", n->a_const->fval->fval);
            break;
        case PG_QUERY__A__CONST__VAL_SVAL:
            if (is_names) {
                put_name(out, n->a_const->sval->sval);
            } else {
                buf_printf(out, is_interval ? "INTERVAL '%s'" : "%s", n->a_const->sval->sval);
            }
            break;
        case PG_QUERY__A__CONST__VAL_BOOLVAL:
            buf_printf(out, "%s", n->a_const->boolval->boolval ? "on" : "off");
            break;
        default:
            return status_sql(INVALID, "42601", "SET %s: unexpected value", x->name);
        }
    }
    buf_put_u8(out, 0);
    return NULL;
}

struct status *settings_assignment(struct session *s, const void *set, enum setting_scope scope,
                                   struct arena *a, char **out)
{
    const PgQuery__VariableSetStmt *x = set;
    const struct setting_def *d = setting_find(x->name);
    *out = NULL;
    if (x->kind == PG_QUERY__VARIABLE_SET_KIND__VAR_RESET_ALL) {
        return NULL;
    }
    /* The RESET of a stored setting has the stored value as its argument (role_settings.c). */
    bool is_stored = x->kind == PG_QUERY__VARIABLE_SET_KIND__VAR_RESET && x->n_args == 1;
    const char *was = is_stored ? x->args[0]->string->sval : NULL;
    if (is_ignored(s, x->name, NULL)) {
        *out = arena_strdup(a, "");
        return NULL;
    }
    TRY(d == NULL ? check_name(x->name) : may_set(s, d->name, d->value, was));
    const char *value = session_setting(s, x->name), *now = value;
    if (x->kind == PG_QUERY__VARIABLE_SET_KIND__VAR_SET_VALUE) {
        struct buf text = {0};
        struct status *st = args_text(x, &text);
        value = st == NULL ? arena_strdup(a, (const char *)text.data) : NULL;
        buf_deinit(&text);
        TRY(st);
    } else if (x->kind != PG_QUERY__VARIABLE_SET_KIND__VAR_SET_CURRENT) {
        return NULL;
    }
    if (is_ignored(s, x->name, value)) {
        *out = arena_strdup(a, "");
        return NULL;
    }
    char *checked = NULL;
    TRY(value == NULL ? unrecognized_setting(x->name)
        : d != NULL   ? setting_check(d, x->name, value, now, &checked)
                      : NULL);
    const char *normal = checked != NULL ? arena_strdup(a, checked) : value;
    mem_free(checked);
    TRY(may_set(s, x->name, value, ""));
    TRY(d != NULL && d->kind == SETTING_ROLE ? identity_may_become(s, d->name, value) : NULL);
    if (tenant_is_limit(x->name) && value[strspn(value, " \t\n\r\f\v")] == '-') {
        return status_hint(
            status_sql(INVALID, "22023", "parameter \"%s\" cannot be negative", x->name),
            "For no limit, use 0.");
    }
    setting_warn(s, x->name, normal, scope);
    *out = arena_printf(a, "%s=%s", d != NULL ? d->name : x->name, value);
    return NULL;
}

/* SET transaction_isolation and the like: of the transaction under way. */
static struct status *set_mode(struct session *s, const char *name, const char *value)
{
    char *checked;
    TRY(setting_check(setting_find(name), name, value, "", &checked));
    PgQuery__String text = PG_QUERY__STRING__INIT;
    PgQuery__Integer number = PG_QUERY__INTEGER__INIT;
    PgQuery__AConst constant = PG_QUERY__A__CONST__INIT;
    if (strcasecmp(name, "transaction_isolation") == 0) {
        text.sval = checked;
        constant.val_case = PG_QUERY__A__CONST__VAL_SVAL;
        constant.sval = &text;
    } else {
        number.ival = strcmp(checked, "on") == 0;
        constant.val_case = PG_QUERY__A__CONST__VAL_IVAL;
        constant.ival = &number;
    }
    char lower[64];
    snprintf(lower, sizeof(lower), "%s", setting_find(name)->name);
    PgQuery__Node arg = PG_QUERY__NODE__INIT, option = PG_QUERY__NODE__INIT;
    PgQuery__DefElem elem = PG_QUERY__DEF_ELEM__INIT;
    arg.node_case = PG_QUERY__NODE__NODE_A_CONST;
    arg.a_const = &constant;
    elem.defname = lower;
    elem.arg = &arg;
    option.node_case = PG_QUERY__NODE__NODE_DEF_ELEM;
    option.def_elem = &elem;
    PgQuery__Node *options[1] = {&option};
    struct status *st = session_apply_modes(s, 1, options);
    mem_free(checked);
    return st;
}

static struct status *reset_all(struct session *s)
{
    struct session_setting *v, *tmp;
    HASH_ITER(hh, s->settings, v, tmp)
    {
        const struct setting_def *d = setting_find(v->name);
        if (!v->is_absent && (d == NULL || d->kind != SETTING_ROLE)) {
            TRY(set_value(s, v->name, NULL, SET_IN_TXN));
        }
    }
    return NULL;
}

static struct status *set_statement(struct session *s, const PgQuery__VariableSetStmt *x)
{
    if (x->kind == PG_QUERY__VARIABLE_SET_KIND__VAR_SET_MULTI) {
        if (strcmp(x->name, "TRANSACTION") == 0) {
            if (!session_in_txn(s)) {
                session_warn(s, "25P01", "SET TRANSACTION can only be used in transaction blocks");
            }
            return session_apply_modes(s, x->n_args, x->args);
        }
        if (strcmp(x->name, "TRANSACTION SNAPSHOT") == 0 && x->n_args == 1) {
            if (!session_in_txn(s)) {
                session_warn(s, "25P01", "SET TRANSACTION can only be used in transaction blocks");
                return NULL;
            }
            return snapshot_import(fiber_current(), s, x->args[0]->a_const->sval->sval);
        }
        if (strcmp(x->name, "SESSION CHARACTERISTICS") == 0) {
            for (size_t i = 0; i < x->n_args; i++) {
                const PgQuery__DefElem *d = x->args[i]->def_elem;
                const char *name = strcmp(d->defname, "transaction_isolation") == 0
                                       ? "default_transaction_isolation"
                                   : strcmp(d->defname, "transaction_read_only") == 0
                                       ? "default_transaction_read_only"
                                       : "default_transaction_deferrable";
                const PgQuery__AConst *c = d->arg->a_const;
                const char *v = c->val_case == PG_QUERY__A__CONST__VAL_SVAL ? c->sval->sval
                                : c->val_case == PG_QUERY__A__CONST__VAL_IVAL && c->ival->ival != 0
                                    ? "on"
                                    : "off";
                TRY(set_value(s, name, v, SET_IN_TXN));
            }
            return NULL;
        }
        return status_new(UNSUPPORTED, "SET %s is not supported", x->name);
    }
    if (x->kind == PG_QUERY__VARIABLE_SET_KIND__VAR_RESET_ALL) {
        return reset_all(s);
    }
    if (x->kind == PG_QUERY__VARIABLE_SET_KIND__VAR_SET_VALUE) {
        struct buf text = {0};
        struct status *st = args_text(x, &text);
        if (x->is_local && !session_in_txn(s) && s->frame == NULL) {
            session_warn(s, "25P01", "SET LOCAL can only be used in transaction blocks");
        }
        if (st == NULL && setting_is_mode(x->name)) {
            st = set_mode(s, x->name, (const char *)text.data);
        } else if (st == NULL) {
            st = set_value(s, x->name, (const char *)text.data,
                           x->is_local ? SET_LOCAL_TO_TXN : SET_IN_TXN);
        }
        buf_deinit(&text);
        return st;
    }
    return set_value(s, x->name, NULL,
                     x->is_local ? SET_LOCAL_TO_TXN : SET_IN_TXN); /* RESET, SET TO DEFAULT */
}

struct status *settings_statement(struct fiber *f, struct session *s, const void *node,
                                  struct sink *sink)
{
    const PgQuery__Node *n = node;
    switch (n->node_case) {
    case PG_QUERY__NODE__NODE_VARIABLE_SET_STMT:
        TRY(set_statement(s, n->variable_set_stmt));
        return sink->complete(
            f, sink,
            n->variable_set_stmt->kind == PG_QUERY__VARIABLE_SET_KIND__VAR_RESET ||
                    n->variable_set_stmt->kind == PG_QUERY__VARIABLE_SET_KIND__VAR_RESET_ALL
                ? "RESET"
                : "SET");
    case PG_QUERY__NODE__NODE_VARIABLE_SHOW_STMT:
        return show_statement(f, s, n, sink);
    case PG_QUERY__NODE__NODE_DISCARD_STMT:
        if (n->discard_stmt->target == PG_QUERY__DISCARD_MODE__DISCARD_ALL) {
            if (session_in_txn(s) || s->txn != NULL) {
                return status_sql(INVALID, "25001",
                                  "DISCARD ALL cannot run inside a transaction block");
            }
            portals_free_all(s);
            struct prepared *p, *tmp;
            HASH_ITER(hh, s->prepared, p, tmp)
            {
                HASH_DEL(s->prepared, p);
                prepared_unref(p);
            }
            TRY(set_value(s, "session_authorization", NULL, SET_IN_TXN));
            TRY(reset_all(s));
            settings_txn_end(s, true);
            advisory_unlock_all(f, s);
            notify_unlisten_all(s);
            temporary_forget(s);
        }
        if (n->discard_stmt->target == PG_QUERY__DISCARD_MODE__DISCARD_TEMP) {
            TRY(temporary_discard(f, s));
        }
        if (n->discard_stmt->target == PG_QUERY__DISCARD_MODE__DISCARD_ALL ||
            n->discard_stmt->target == PG_QUERY__DISCARD_MODE__DISCARD_SEQUENCES) {
            currval_forget_all(s);
        }
        return sink->complete(
            f, sink,
            n->discard_stmt->target == PG_QUERY__DISCARD_MODE__DISCARD_ALL     ? "DISCARD ALL"
            : n->discard_stmt->target == PG_QUERY__DISCARD_MODE__DISCARD_PLANS ? "DISCARD PLANS"
            : n->discard_stmt->target == PG_QUERY__DISCARD_MODE__DISCARD_SEQUENCES
                ? "DISCARD SEQUENCES"
                : "DISCARD TEMP");
    default:
        return status_new(UNSUPPORTED, "this form of SET is not supported");
    }
}

/* ---- stored ones ---- */

/* What RESET gives from now on; and what holds, unless a SET has changed it. Takes the value. */
static void restart_from(struct session *s, struct session_setting *v, struct setting_value value)
{
    bool follows = setting_value_is_same(v->value, v->start);
    value_replace(&v->start, value);
    v->is_stored = value.text != NULL;
    if (follows) {
        mem_free(v->value.text);
        mem_free(v->kept.text);
        v->value = value_copy(value);
        v->kept = value_copy(value);
        changed(s, v->name);
    }
}

void settings_forget_stored(struct session *s)
{
    for (struct session_setting *v = s->settings; v != NULL; v = v->hh.next) {
        if (v->is_stored) {
            restart_from(s, v, (struct setting_value){0});
        }
    }
}

struct status *settings_take_stored(struct session *s, const char *name, const char *value)
{
    const struct setting_def *d = setting_find(name);
    char *checked = NULL;
    TRY(d != NULL ? setting_check(d, name, value, session_setting(s, name), &checked)
                  : check_name(name));
    struct session_setting *v = setting_of(s, name);
    if (v->start.text == NULL || v->is_stored) {
        restart_from(
            s, v, (struct setting_value){.text = mem_strdup_or_null(d != NULL ? checked : value)});
    }
    mem_free(checked);
    return NULL;
}
