/* System relations about sessions: who is connected, and the settings, prepared
 * statements and cursors of the one that asks. */
#include "system_call.h"

#include "base/zone/set.h"
#include "session/identity.h"
#include "session/settings/node_settings.h"
#include "session/settings/setting_rows.h"

#include "base/tcp.h"
#include "base/temp.h"
#include "sql/array.h"
#include "sql/datetime.h"
#include "system_waits.h"

#include <stdlib.h>

/* The name is empty if the role has been dropped. */
static void put_user(struct row_maker *m, const char *name)
{
    if (name[0] != '\0') {
        put_text(m, name);
    } else {
        put_null(m);
    }
}

#define UNIX_SECONDS_2000 946684800

static void put_time(struct row_maker *m, int64_t us)
{
    put_datum(m, us != 0 ? datum_int(us) : DATUM_NULL);
}

/* ---- addresses ---- */

struct address {
    struct datum host, port; /* inet and integer; NULL where there is none */
};

/* Of "host:port" or "[host]:port". */
static struct address address_of(struct arena *a, const char *text)
{
    struct address out = {DATUM_NULL, DATUM_NULL};
    const char *colon = text != NULL ? strrchr(text, ':') : NULL;
    if (colon == NULL) {
        return out;
    }
    size_t len = (size_t)(colon - text), bracket = text[0] == '[' && len > 2;
    struct slice host = slice_make(text + bracket, len - 2 * bracket);
    if (status_consume(type_input(a, NULL, TYPE_INET, -1, host, &out.host))) {
        out.host = DATUM_NULL; /* a name */
    }
    out.port = datum_int((uint16_t)strtol(colon + 1, NULL, 10));
    return out;
}

/* inet_client_addr(), inet_server_port() and the other two. */
struct status *call_address(struct call *q)
{
    const struct session *s = q->x->env.session;
    const struct config *config = session_router(s)->config;
    const char *server = arena_printf(q->a, "%s:%d", config->host, config->sql_port);
    struct address at =
        address_of(q->a, strstr(q->fn->name, "client") ? session_client(s) : server);
    *q->out = q->fn->result == TYPE_INET ? at.host : at.port;
    return NULL;
}

struct status *call_start_time(struct call *q)
{
    *q->out = datum_int(q->x->env.router->started_us - UNIX_SECONDS_2000 * 1000000LL);
    return NULL;
}

/* ---- pg_stat_activity ---- */

static void put_doings(struct row_maker *m, const Sherd__V1__SessionView *s, const char *lock)
{
    struct address client = address_of(m->a, s->client);
    put_datum(m, client.host);
    put_null(m);
    put_datum(m, client.port);
    put_time(m, s->connected_us);
    put_time(m, s->txn_us);
    put_time(m, s->query_us);
    put_time(m, s->changed_us);
    put_text(m, s->wait[0] != '\0' ? s->wait_type : lock != NULL ? "Lock" : NULL);
    put_text(m, s->wait[0] != '\0' ? s->wait : lock);
    put_text(m, s->state);
    put_datum(m, s->n_written > 0 ? doings_xid(s->incarnation, s->txn) : DATUM_NULL);
    put_null(m);
    put_datum(m, s->query_id != 0 ? datum_int((int64_t)s->query_id) : DATUM_NULL);
    put_text(m, s->query);
}

/* A node with certificates has no other connections by TCP; gRPC does not tell their ciphers. */
FILL(pg_stat_ssl)
{
    struct row_maker m;
    struct neighbours here;
    rows_begin(&m, x, rows, "pg_catalog", "pg_stat_ssl");
    TRY(peers_of_node(f, x->env.router, m.a, &here));
    for (const struct neighbour *s = here.all; s < here.all + here.count; s++) {
        put_int(&m, s->pid);
        put_bool(&m, x->env.router->config->tls != NULL && !s->is_local);
        if (s->tls.version != NULL && identity_may_watch(x->env.session, s->role)) {
            put_text(&m, s->tls.version);
            put_text(&m, s->tls.cipher);
            put_int(&m, s->tls.bits);
            put_text(&m, s->tls.peer[0] != '\0' ? arena_printf(m.a, "/CN=%s", s->tls.peer) : NULL);
        }
        put_nulls(&m, m.table->ncols - m.n);
        row_end(&m);
    }
    return NULL;
}

FILL(sherd_session_memory)
{
    struct row_maker m;
    struct neighbours here;
    rows_begin(&m, x, rows, "pg_catalog", "sherd_session_memory");
    TRY(peers_of_node(f, x->env.router, m.a, &here));
    for (const struct neighbour *s = here.all; s < here.all + here.count; s++) {
        if (identity_may_watch(x->env.session, s->role)) {
            put_int(&m, s->pid);
            put_int(&m, (int64_t)s->memory_bytes);
            put_int(&m, (int64_t)s->files.held_bytes);
            put_int(&m, (int64_t)s->files.written_bytes);
            put_int(&m, (int64_t)s->files.read_bytes);
            put_int(&m, s->loop);
            row_end(&m);
        }
    }
    return NULL;
}

FILL(pg_stat_activity)
{
    struct row_maker m;
    struct doings d;
    rows_begin(&m, x, rows, "pg_catalog", "pg_stat_activity");
    TRY(doings_read(f, x, &d));
    for (size_t i = 0; i < d.all.n_sessions; i++) {
        const Sherd__V1__SessionView *s = d.all.sessions[i];
        put_oid(&m, s->database);
        put_text(&m, s->database_name);
        put_int(&m, s->pid);
        put_null(&m);
        put_oid(&m, s->role);
        put_user(&m, role_name(m.c, s->role));
        put_text(&m, s->application);
        if (identity_may_watch(x->env.session, s->role)) {
            put_doings(&m, s, doings_lock(&d, s));
        } else {
            put_nulls(&m, 13);
            put_text(&m, "<insufficient privilege>");
        }
        put_text(&m, s->sender != NULL ? "walsender" : "client backend");
        row_end(&m);
    }
    return NULL;
}

/* ---- pg_stat_replication ---- */

static void put_position(struct row_maker *m, uint64_t lsn)
{
    uint8_t bytes[8];
    set_u64(bytes, lsn);
    put_datum(m, lsn != 0 ? datum_bytes(arena_copy(m->a, slice_make(bytes, 8))) : DATUM_NULL);
}

static void put_lag(struct row_maker *m, uint64_t us)
{
    put_datum(m, us != 0 ? interval_datum(m->a, &(struct interval){.us = (int64_t)us}) : DATUM_NULL);
}

static void put_sender(struct row_maker *m, const Sherd__V1__SessionView *s)
{
    const Sherd__V1__SenderView *sender = s->sender;
    struct address client = address_of(m->a, s->client);
    put_datum(m, client.host);
    put_null(m);
    put_datum(m, client.port);
    put_time(m, s->connected_us);
    put_null(m);
    put_text(m, sender->state == SHERD__V1__SENDER_VIEW__STATE__STREAMING ? "streaming"
                : sender->state == SHERD__V1__SENDER_VIEW__STATE__CATCHUP ? "catchup"
                                                                          : "startup");
    put_position(m, sender->sent_lsn);
    put_position(m, sender->write_lsn);
    put_position(m, sender->flush_lsn);
    put_position(m, sender->replay_lsn);
    put_lag(m, sender->write_lag_us);
    put_lag(m, sender->flush_lag_us);
    put_lag(m, sender->replay_lag_us);
    put_int(m, 0);
    put_text(m, "async");
    put_time(m, sender->reply_us);
}

FILL(pg_stat_replication)
{
    struct row_maker m;
    Sherd__V1__ObserveRequest q = SHERD__V1__OBSERVE_REQUEST__INIT;
    Sherd__V1__ObserveReply all;
    rows_begin(&m, x, rows, "pg_catalog", "pg_stat_replication");
    TRY(peers_ask(f, x->env.session, &q, m.a, &all));
    for (size_t i = 0; i < all.n_sessions; i++) {
        const Sherd__V1__SessionView *s = all.sessions[i];
        if (s->sender == NULL) {
            continue;
        }
        put_int(&m, s->pid);
        put_oid(&m, s->role);
        put_user(&m, role_name(m.c, s->role));
        put_text(&m, s->application);
        if (identity_may_watch(x->env.session, s->role)) {
            put_sender(&m, s);
        }
        put_nulls(&m, m.table->ncols - m.n);
        row_end(&m);
    }
    return NULL;
}

/* ---- the session that asks ---- */

static struct datum result_types(struct arena *a, const struct plan_column *cols, int n)
{
    struct datum *types = ARENA_ARRAY(a, struct datum, n + 1);
    for (int i = 0; i < n; i++) {
        types[i] = datum_int(cols[i].type);
    }
    return n > 0 ? array_build(a, TYPE_REGTYPE, types, n) : DATUM_NULL;
}

FILL(pg_prepared_statements)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_prepared_statements");
    for (struct listed_statement p = {0}; session_next_prepared(x->env.session, &p);) {
        if (p.name[0] == '\0') {
            continue;
        }
        const type_oid *declared;
        int nparams = prepared_params(p.prepared, &declared);
        TRY(arena_reserve(m.a, strlen(p.sql) + (size_t)nparams * 2 * sizeof(struct datum)));
        int64_t *types = ARENA_ARRAY(m.a, int64_t, nparams + 1);
        for (int i = 0; i < nparams; i++) {
            types[i] = prepared_param_described(p.prepared, i);
        }
        replay_effect(x->env.session, p.name, slice_str(p.sql)); /* A replay must find the same. */
        put_copy(&m, p.name);
        put_copy(&m, p.sql);
        put_int(&m, p.created_us);
        put_ints(&m, types, nparams);
        put_bool(&m, p.is_from_sql);
        put_int(&m, p.generic_plans);
        put_int(&m, p.custom_plans);
        system_row_set(rows, "result_types", result_types(m.a, p.columns, p.column_count));
        row_end(&m);
    }
    return NULL;
}

FILL(pg_cursors)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_cursors");
    for (struct listed_statement p = {0}; session_next_portal(x->env.session, &p);) {
        TRY(arena_reserve(m.a, p.sql != NULL ? strlen(p.sql) : 0));
        if (p.name[0] != '\0') { /* A replay must find the same. */
            replay_effect(x->env.session, p.name, slice_str(p.sql != NULL ? p.sql : ""));
        }
        put_copy(&m, p.name);
        put_copy(&m, p.sql);
        put_bool(&m, p.is_hold);
        put_bool(&m, p.is_binary);
        put_bool(&m, p.is_scroll);
        put_time(&m, p.created_us);
        row_end(&m);
    }
    return NULL;
}

/* A time or a size is shown as a number of the setting's unit here. */
static void put_value(struct row_maker *m, const struct setting_def *d, const char *value)
{
    double n;
    if (value != NULL && setting_in_unit(d, value, &n)) {
        put_text(m, arena_printf(m->a, "%.0f", n));
    } else {
        put_copy(m, value);
    }
}

static void put_choices(struct row_maker *m, const struct setting_def *d)
{
    if (d->kind != SETTING_ENUM) {
        put_null(m);
        return;
    }
    const char **choices = ARENA_ARRAY(m->a, const char *, strlen(d->choices));
    int n = 0;
    for (const char *p = d->choices; *p != '\0' && *p != '|'; p += *p == '|') {
        size_t len = strcspn(p, "|");
        choices[n++] = arena_strndup(m->a, p, len);
        p += len;
    }
    put_texts(m, choices, n);
}

/* A preset has the type that its value looks like. Monitoring tools export only numbers and Booleans. */
static const char *preset_type(const char *value)
{
    if (strcmp(value, "on") == 0 || strcmp(value, "off") == 0) {
        return "bool";
    }
    if (value[0] == '\0' || value[strspn(value, "-0123456789.")] != '\0') {
        return "string";
    }
    return strchr(value, '.') != NULL ? "real" : "integer";
}

/* The setting's mark, for extra_desc. */
static const char *effect_text(struct row_maker *m, const struct effect *e)
{
    switch (e->kind) {
    case EFFECT_WORKS:
        return e->scope == SCOPE_SESSION    ? "Works."
               : e->scope == SCOPE_DATABASE ? "Works with ALTER DATABASE and ALTER SYSTEM."
                                            : "Works with ALTER SYSTEM.";
    case EFFECT_HARMLESS:
        return arena_printf(m->a, "Harmless. %s", e->text);
    case EFFECT_WARNS:
        return arena_printf(m->a, "Warns. %s", e->text);
    case EFFECT_NONE:
        break;
    }
    return NULL;
}

static void setting_row(struct row_maker *m, const struct setting_def *d, const char *value)
{
    bool is_integer =
        d->kind == SETTING_INT || d->kind == SETTING_TIME || d->kind == SETTING_MEMORY;
    bool is_number = is_integer || d->kind == SETTING_REAL;
    put_text(m, d->name);
    put_value(m, d, value);
    put_text(m, d->unit);
    put_text(m, d->kind == SETTING_FIXED ? "Preset Options" : "Client Connection Defaults");
    put_text(m, ""); /* short_desc, which is never NULL in PostgreSQL */
    put_text(m, effect_text(m, &d->effect));
    put_text(m, d->kind == SETTING_FIXED          ? "internal"
                : setting_needs_superuser(d->name) ? "superuser"
                                                   : "user");
    put_text(m, d->kind == SETTING_FIXED && value != NULL && strcmp(d->name, "server_version") != 0 &&
                        !node_setting_is_text(d->name)
                    ? (d->unit != NULL ? "integer" : preset_type(value))
                : is_integer              ? "integer"
                : is_number               ? "real"
                : d->kind == SETTING_BOOL ? "bool"
                : d->kind == SETTING_ENUM ? "enum"
                                          : "string");
    put_text(m, value != NULL && strcmp(value, d->value) != 0 ? "session" : "default");
    put_text(m, is_number ? arena_printf(m->a, "%.*g", is_integer ? 15 : 6, d->min) : NULL);
    put_text(m, is_number ? arena_printf(m->a, "%.*g", is_integer ? 15 : 6, d->max) : NULL);
    put_choices(m, d);
    put_value(m, d, d->value);
    put_value(m, d, d->value);
    put_nulls(m, 2);
    put_bool(m, false);
    row_end(m);
}

FILL(pg_settings)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_settings");
    for (size_t i = 0; x->env.session != NULL && setting_at(i) != NULL; i++) {
        if (setting_is_listed(setting_at(i), x->env.postgres_version) &&
            !setting_is_hidden(x->env.session, setting_at(i)->name)) {
            setting_row(&m, setting_at(i), session_setting(x->env.session, setting_at(i)->name));
        }
    }
    return NULL;
}

/* What its TimeZone may be. */
FILL(pg_timezone_names)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_timezone_names");
    const struct zone_set *zones = io_zones(x->env.io);
    for (size_t i = 0;; i++) {
        const char *name = NULL;
        TRY(zone_set_name_at(zones, i, &name));
        if (name == NULL) {
            break;
        }
        struct zone zone;
        bool is_found;
        TRY(zone_find(zones, slice_str(name), &zone, &is_found));
        if (is_found) {
            struct zone_span now = zone_at(&zone, x->txn_now_us / 1000000 + UNIX_SECONDS_2000);
            put_text(&m, name);
            put_copy(&m, now.abbreviation);
            put_datum(&m, interval_datum(m.a, &(struct interval){.us = now.offset_s * 1000000LL}));
            put_bool(&m, now.is_dst);
            row_end(&m);
        }
    }
    return NULL;
}
