/* See client_state.h. Each call of libsherd asks for the state, so its version is a cheap digest. */
#include "client_state.h"

#include "answer.h"
#include "base/check.h"
#include "base/scoped.h"
#include "catalog/mentions.h"
#include "declared_state.h"
#include "metadata/schema_tables.h"
#include "plan/effects.h"
#include "schema/change.h"
#include "session/forward/guest.h"
#include "session/functions/advisory_held.h"
#include "session/settings/setting_rows.h"
#include "session_internal.h"

#include <xxhash.h>

/* ---- currval() ---- */

/* An entry of session.sequences with this id says that a lost session had values of currval().
 * Reporting the values would make each INSERT change the state, and reporting them as lost would
 * make nearly each failover fail. */
static const uint64_t lost_sequences = UINT64_MAX;

void client_note_lost_currval(struct session *s)
{
    currval_import(s, lost_sequences, 0);
}

struct status *client_take_lost_currval(struct session *s)
{
    struct session_sequence *q = NULL;
    HASH_FIND(hh, s->sequences, &lost_sequences, sizeof(lost_sequences), q);
    if (q == NULL || !q->is_defined) {
        return NULL;
    }
    TRY(guest_decline(s));
    q->is_defined = false;
    struct status *st =
        status_sql(INVALID, "57P01", "the session was lost with its currval() and lastval()");
    return status_hint(status_routine(st, LOST_STATE_ROUTINE),
                       "Use the value that nextval() or RETURNING has given.");
}

bool client_has_currval(const struct session *s)
{
    const struct session_sequence *q = s->sequences;
    while (q != NULL && !q->is_defined) {
        q = q->hh.next;
    }
    return q != NULL;
}

/* ---- what can be restored ---- */

/* The value that the setting would have after a rollback. */
static struct setting_value committed_value(const struct session *s,
                                            const struct session_setting *v)
{
    for (int i = 0; i < s->undo_count; i++) {
        if (s->undo[i].setting == v) {
            return s->undo[i].kept;
        }
    }
    return v->kept;
}

/* A name, or the body of an E'' string. */
static const char *quoted(struct arena *a, const char *text, char quote)
{
    char *out = arena_zalloc(a, 2 * strlen(text) + 3);
    char *at = out;
    *at++ = quote;
    for (; *text != '\0'; text++) {
        if (*text == quote || (*text == '\\' && quote == '\'')) {
            *at++ = *text;
        }
        *at++ = *text;
    }
    *at = quote;
    return out;
}

static bool is_login_super(struct session *s)
{
    struct catalog *c = catalog_current(s->router->catalog);
    bool is_super = actor_is_super((struct actor){c, s->database_id, s->identity.login});
    catalog_unref(c);
    return is_super;
}

/* The order of restoring. SET cannot take a list of names as one string, so lists need a query,
 * which must run before a timeout or sherd.as_of can make it fail. */
enum turn { TURN_LISTS, TURN_PLAIN, TURN_AUTHORIZATION, TURN_ROLE, TURN_AS_SUPERUSER, TURN_NEVER };

static enum turn turn_of(struct session *s, const char *name)
{
    const struct setting_def *d = setting_find(name);
    if (setting_is_mode(name) || strcmp(name, "seed") == 0) {
        return TURN_NEVER;
    }
    if (d != NULL && d->kind == SETTING_NAMES) {
        return TURN_LISTS;
    }
    if (d != NULL && d->kind == SETTING_ROLE) {
        return strcmp(name, "role") == 0 ? TURN_ROLE : TURN_AUTHORIZATION;
    }
    bool needs_role = setting_needs_superuser(name) && !is_login_super(s) && identity_is_super(s);
    return needs_role ? TURN_AS_SUPERUSER : TURN_PLAIN;
}

static char *assignment(struct arena *a, enum turn turn, const char *name, const char *value)
{
    if (value == NULL) {
        return arena_printf(a, "RESET %s", quoted(a, name, '"'));
    }
    if (turn == TURN_LISTS) {
        return arena_printf(a, "SELECT pg_catalog.set_config('%s', E%s, false)", name,
                            quoted(a, value, '\''));
    }
    return arena_printf(a, "SET %s TO E%s", quoted(a, name, '"'), quoted(a, value, '\''));
}

/* The stored default may differ for the next session, so a SET counts even if it changed nothing. */
static bool may_repeat_default(const struct session_setting *v)
{
    return v->was_set && v->is_stored && !setting_needs_superuser(v->name);
}

/* The text with which a new session gets the value. No role can have the name that stands for a dropped one. */
static const char *present_text(struct session *s, struct arena *a, struct setting_value value)
{
    if (value.role == 0) {
        return value.text;
    }
    SCOPED_CATALOG(c, s->router);
    const Sherd__V1__RoleDesc *r = catalog_role_by_id(c, value.role);
    return r != NULL ? arena_strdup(a, r->name) : arena_printf(a, "pg_dropped %s", value.text);
}

/* SET takes a name, so a query first fails if the role has lost it. It calls no function,
 * and DO would need a privilege. */
static void add_role_check(struct session *s, struct arena *a, const char *name,
                           Sherd__V1__SessionState *out)
{
    SCOPED_CATALOG(c, s->router);
    const Sherd__V1__RoleDesc *role = catalog_role(c, slice_str(name));
    if (role != NULL) {
        const char *missing =
            quoted(a, arena_printf(a, "OID %u, formerly %s", role->oid, name), '"');
        out->restore[out->n_restore++] = arena_printf(
            a,
            "SELECT (CASE WHEN '%u'::pg_catalog.regrole <> E%s::pg_catalog.regrole "
            "THEN E%s END)::pg_catalog.regrole",
            role->oid, quoted(a, quoted(a, name, '"'), '\''), quoted(a, missing, '\''));
    }
}

static void list_restoring(struct session *s, struct arena *a, Sherd__V1__SessionState *out)
{
    out->restore =
        ARENA_ARRAY(a, char *, 2 * HASH_COUNT(s->settings) + HASH_COUNT(s->notify.channels) + 2);
    if (client_has_currval(s)) {
        out->restore[out->n_restore++] = arena_strdup(a, LOST_CURRVAL_STATEMENT);
    }
    for (const struct session_setting *v = s->settings; v != NULL; v = v->hh.next) {
        if (v->start.text != NULL && strcmp(v->name, "role") == 0 && is_login_super(s)) {
            out->restore[out->n_restore++] = arena_strdup(a, "SET ROLE NONE"); /* until its turn */
        }
    }
    for (const struct session_setting *v = s->settings; v != NULL; v = v->hh.next) {
        struct setting_value value = committed_value(s, v);
        if (value.role != 0) {
            add_role_check(s, a, present_text(s, a, value), out);
        }
    }
    for (const struct listening *l = s->notify.channels; l != NULL; l = l->hh.next) {
        out->restore[out->n_restore++] = arena_printf(a, "LISTEN %s", quoted(a, l->channel, '"'));
    }
    for (enum turn turn = 0; turn < TURN_NEVER; turn++) {
        for (const struct session_setting *v = s->settings; v != NULL; v = v->hh.next) {
            struct setting_value value = committed_value(s, v);
            /* A custom setting still exists after RESET, and a new authorization clears the role. */
            bool is_needed =
                !setting_value_is_same(value, v->start) || may_repeat_default(v) ||
                (value.text == NULL ? setting_find(v->name) == NULL : turn == TURN_ROLE);
            if (!v->is_absent && is_needed && turn_of(s, v->name) == turn) {
                out->restore[out->n_restore++] =
                    assignment(a, turn, v->name, present_text(s, a, value));
            }
        }
    }
}

/* ---- what cannot ---- */

/* Only committed ones count, since the open transaction would be lost anyway. */
static bool has_temporary_objects(struct session *s)
{
    bool found = false;
    if (s->temp_schema != 0) {
        struct catalog *c = catalog_current(s->router->catalog);
        SCOPED_ARENA(a);
        found = catalog_has_names_in(c, s->temp_schema) || /* the cheap test for common kinds */
                schema_contents(c, a, s->database_id, s->temp_schema).n > 0;
        catalog_unref(c);
    }
    return found;
}

static bool has_held_cursors(const struct session *s)
{
    bool found = false;
    for (const struct portal *p = s->portals; p != NULL; p = p->hh.next) {
        found |= p->is_held;
    }
    return found;
}

static bool has_sql_statements(const struct session *s)
{
    bool found = false;
    for (const struct prepared *p = s->prepared; p != NULL; p = p->hh.next) {
        found |= p->is_inner;
    }
    return found;
}

#define LEAVE_OUT(...)
#define CASE_OF(field, ...) case offsetof(struct session, field):

/* Whether a field that SESSION_FAILOVER does not name has a value. */
static inline bool has_undeclared(const struct session *s, size_t offset, size_t size)
{
    switch (offset) {
        SESSION_FAILOVER(CASE_OF, CASE_OF, CASE_OF, CASE_OF, CASE_OF)
        return false;
    default:
        break;
    }
    const uint8_t *bytes = (const uint8_t *)s + offset;
    return bytes[0] != 0 || memcmp(bytes, bytes + 1, size - 1) != 0;
}

/* By the rule for retries, which says whether a field can outlast a call and change a result. */
enum {
    IS_STATE_FIXED = true,
    IS_STATE_RESTORED = true,
    IS_STATE_COMPARED = true,
    IS_STATE_FORBIDS = true,
    IS_STATE_DERIVED = false,
    IS_STATE_SCOPED = false,
    IS_STATE_UNSEEN = false
};

#define ADD_IF_LOST(field, condition, what) count = add_if(out, count, condition, what);
#define ADD_IF_UNDECLARED(field, retry, ...)                                                       \
    ADD_IF_LOST(field,                                                                             \
                IS_STATE_##retry &&has_undeclared(s, offsetof(struct session, field),              \
                                                  sizeof(__typeof__(s->field))),                   \
                #field)
#define PLUS_ONE(...) +1 // NOLINT(bugprone-macro-parentheses): it is a term of a sum
enum { FIELD_COUNT = 0 SESSION_FIELDS(PLUS_ONE) };

static inline size_t add_if(const char **list, size_t count, bool is_wanted, const char *name)
{
    if (is_wanted) {
        list[count++] = name;
    }
    return count;
}

/* Gives the names of what a new session would lack, and returns how many they are. */
static size_t name_lost(struct session *s, const char *out[FIELD_COUNT])
{
    size_t count = 0;
    SESSION_FAILOVER(LEAVE_OUT, LEAVE_OUT, LEAVE_OUT, LEAVE_OUT, ADD_IF_LOST)
    SESSION_FIELDS(ADD_IF_UNDECLARED)
    return count;
}

static void list_unrestorable(struct session *s, struct arena *a, Sherd__V1__SessionState *out)
{
    const char *names[FIELD_COUNT];
    out->n_unrestorable = name_lost(s, names);
    out->unrestorable = ARENA_ARRAY(a, char *, out->n_unrestorable);
    for (size_t i = 0; i < out->n_unrestorable; i++) {
        out->unrestorable[i] = arena_strdup(a, names[i]);
    }
}

/* ---- the whole ---- */

static const char *reset_statement(const struct session *s, const Sherd__V1__SessionState *state)
{
    bool is_changed = state->n_unrestorable > 0 || state->listens || s->temp_schema != 0;
    for (const struct session_setting *v = s->settings; v != NULL; v = v->hh.next) {
        is_changed |= !setting_value_is_same(committed_value(s, v), v->start);
    }
    return is_changed ? "DISCARD ALL" : client_has_currval(s) ? "DISCARD SEQUENCES" : "";
}

static uint64_t mix(uint64_t digest, const char *text)
{
    return XXH3_64bits_withSeed(text, text != NULL ? strlen(text) + 1 : 0, digest);
}

static uint64_t digest_of_state(struct session *s, const Sherd__V1__SessionState *state)
{
    SCOPED_ARENA(names);
    uint64_t digest = mix(client_has_currval(s), state->reset);
    for (size_t i = 0; i < state->n_unrestorable; i++) {
        digest = mix(digest, state->unrestorable[i]);
    }
    for (const struct session_setting *v = s->settings; v != NULL; v = v->hh.next) {
        digest = mix(mix(mix(mix(digest, v->name), v->value.text), v->start.text),
                     committed_value(s, v).text);
        digest = mix(digest, present_text(s, names, committed_value(s, v)));
        digest ^= may_repeat_default(v) ? mix(digest, "set") : 0;
    }
    for (const struct listening *l = s->notify.channels; l != NULL; l = l->hh.next) {
        digest = mix(digest, l->channel);
    }
    return digest | 1;
}

static void add_digest(struct arena *a, Sherd__V1__SessionState *out, const char *name,
                       uint64_t digest)
{
    Sherd__V1__SessionState__DigestsEntry *e = arena_alloc(a, sizeof(*e));
    sherd__v1__session_state__digests_entry__init(e);
    e->key = arena_strdup(a, name);
    e->value = digest;
    out->digests[out->n_digests++] = e;
}

/* What the session is, however it came to be so. This finds whatever list_restoring() misses. */
static void list_digests(struct session *s, struct arena *a, Sherd__V1__SessionState *out)
{
    out->digests =
        ARENA_ARRAY(a, Sherd__V1__SessionState__DigestsEntry *, HASH_COUNT(s->settings) + 3);
    add_digest(a, out, "database", s->database_id);
    add_digest(a, out, "login role", s->identity.login);
    uint32_t version =
        s->router->config->postgres_version; /* Older nodes say 0 for 15, and 1 for 17. */
    add_digest(a, out, "PostgreSQL version", version <= 17 ? version == 17 : version);
    for (const struct session_setting *v = s->settings; v != NULL; v = v->hh.next) {
        struct setting_value value = committed_value(s, v);
        enum turn turn = turn_of(s, v->name);
        if (turn == TURN_ROLE && text_is_same(value.text, "none")) {
            value = (struct setting_value){0};
        }
        if (turn != TURN_NEVER && (value.text != NULL || v->start.text != NULL)) {
            add_digest(a, out, arena_printf(a, "setting %s", v->name),
                       mix(mix(0, present_text(s, a, value)), present_text(s, a, v->start)));
        }
    }
}

static void list_reported(struct session *s, struct arena *a, Sherd__V1__SessionState *out)
{
    SCOPED_BUF(entries);
    for (size_t i = 0; setting_at(i) != NULL; i++) {
        const struct setting_def *d = setting_at(i);
        if (d->is_reported) {
            Sherd__V1__SessionState__SettingsEntry *e = arena_alloc(a, sizeof(*e));
            sherd__v1__session_state__settings_entry__init(e);
            e->key = arena_strdup(a, d->name);
            e->value = arena_strdup(a, session_setting(s, d->name));
            buf_put(&entries, &e, sizeof(void *));
            out->n_settings++;
        }
    }
    ASSERT(entries.len > 0);
    out->settings = memcpy(arena_alloc(a, entries.len), entries.data, entries.len);
}

Sherd__V1__SessionState *client_state_of(struct session *s, struct arena *a, uint64_t known)
{
    Sherd__V1__SessionState *state = ARENA_NEW(a, Sherd__V1__SessionState);
    sherd__v1__session_state__init(state);
    list_unrestorable(s, a, state);
    state->listens = s->notify.channels != NULL;
    state->reset = arena_strdup(a, reset_statement(s, state));
    state->version = digest_of_state(s, state);
    if (state->version == known) {
        return NULL;
    }
    list_restoring(s, a, state);
    list_digests(s, a, state);
    list_reported(s, a, state);
    return state;
}

/* ---- prepared statements ---- */

/* The settings that say how a literal is read. Add new ones at the end. */
static const char *const formats[] = {"timezone", "datestyle", "intervalstyle", "xmloption"};
enum { FORMAT_COUNT = sizeof(formats) / sizeof(formats[0]) };

/* Lasts until settings_read_all(). The settings themselves stay, since an error may roll them back. */
static struct status *use_formats(struct session *s, const Sherd__V1__PrepareStatementRequest *q,
                                  struct arena *a)
{
    struct saved_settings *saved = NULL;
    struct status *st = NULL;
    for (size_t i = 0; st == NULL && i < q->n_formats && i < FORMAT_COUNT; i++) {
        st = settings_push(s, a, arena_printf(a, "%s=%s", formats[i], q->formats[i]), &saved);
    }
    struct type_io io = s->io;
    struct zone zone = s->zone;
    settings_pop(s, saved);
    TRY(st);
    s->io = io;
    s->zone = zone;
    return NULL;
}

/* No other session can give a literal such as 'now' the same value. */
static uint64_t digest_of_statement(const struct session *s, const struct prepared *p)
{
    uint64_t digest = p->plan != NULL && plan_reads_clock(p->plan) ? s->id : 0;
    digest = XXH3_64bits_withSeed(p->param_types, sizeof(type_oid) * (size_t)p->nparams, digest);
    const struct plan_column *columns = NULL;
    int count = p->plan != NULL ? plan_columns(p->plan, &columns) : 0;
    for (int i = 0; i < count; i++) {
        digest = mix(digest + columns[i].type, columns[i].name) + (uint32_t)columns[i].typmod;
    }
    return mix(digest, "") | 1;
}

struct status *client_prepare(struct fiber *f, struct session *s,
                              const Sherd__V1__PrepareStatementRequest *q, struct arena *a,
                              Sherd__V1__PrepareStatementReply *out)
{
    /* A statement that is prepared again must not replace one that PREPARE has made meanwhile. */
    const struct prepared *old = session_prepared(s, slice_str(q->name));
    if (old != NULL && (q->n_formats == 0 || !old->is_inner)) {
        session_close_prepared(s, slice_str(q->name));
    }
    TRY(use_formats(s, q, a));
    struct status *st = session_prepare(f, s, slice_str(q->name), slice_str(q->sql), q->param_types,
                                        (int)q->n_param_types, true);
    const struct status *unread = q->n_formats > 0 ? settings_read_all(s) : NULL;
    ASSERT(unread == NULL); /* They were checked when they were set. */
    TRY(st);
    out->digest = digest_of_statement(s, session_prepared(s, slice_str(q->name)));
    out->formats = ARENA_ARRAY(a, char *, FORMAT_COUNT);
    for (size_t i = 0; i < FORMAT_COUNT; i++) {
        out->formats[out->n_formats++] = arena_strdup(a, session_setting(s, formats[i]));
    }
    return NULL;
}

/* ---- the running call ---- */

uint64_t client_commits(const struct session *s)
{
    return s->answer.commits;
}

struct status *client_error_since(const struct session *s, uint64_t commits, struct status *st)
{
    if (st == NULL || commits == s->answer.commits) {
        return st;
    }
    bool invites_retry = st->code == STATUS_CONFLICT || st->code == STATUS_UNAVAILABLE ||
                         st->code == STATUS_NOT_LEADER || st->code == STATUS_MOVED ||
                         strcmp(st->sqlstate, "40001") == 0 || strcmp(st->sqlstate, "40P01") == 0;
    if (invites_retry) {
        const char *own = st->hint != NULL ? st->hint : "";
        st = status_hint(
            st, "An earlier part of the call has committed, so look before repeating it.%s%s",
            own[0] != '\0' ? " " : "", own);
        st->code = STATUS_UNKNOWN_OUTCOME;
    }
    return st;
}

uint64_t client_committed_digest(struct session *s)
{
    const char *names[FIELD_COUNT];
    uint64_t digest = 0;
    for (size_t i = name_lost(s, names); i > 0; i--) {
        digest = mix(digest, names[i - 1]);
    }
    for (const struct session_setting *v = s->settings; v != NULL; v = v->hh.next) {
        struct setting_value value = committed_value(s, v);
        digest = setting_value_is_same(value, v->start)
                     ? digest
                     : mix(mix(digest + value.role, v->name), value.text);
    }
    for (const struct listening *l = s->notify.channels; l != NULL; l = l->hh.next) {
        digest = mix(digest, l->channel);
    }
    return digest;
}

/* A commit runs the deferred triggers and the queries of cursors WITH HOLD, which may change anything. */
bool client_commit_changes_state(const struct session *s)
{
    bool changes = s->notify.now.changes > 0 || (s->temp_schema != 0 && s->schema != NULL) ||
                   s->deferred.events.n > 0;
    for (const struct portal *p = s->portals; p != NULL && !changes; p = p->hh.next) {
        changes = p->is_hold && !p->is_held;
    }
    for (const struct session_setting *v = s->settings; v != NULL && !changes; v = v->hh.next) {
        changes = !setting_value_is_same(v->kept, committed_value(s, v));
    }
    return changes;
}

size_t client_notifications_due(const struct session *s)
{
    return s->state == STATE_IDLE ? s->notify.count : 0;
}

bool client_may_abandon_query(const struct session *s)
{
    const struct plan *p = s->attempt != NULL ? s->attempt->running : NULL;
    if (s->state != STATE_ONE || p == NULL || answer_has_effects(s) || s->answer.is_protected) {
        return false;
    }
    for (const struct portal *cursor = s->portals; cursor != NULL; cursor = cursor->hh.next) {
        if (cursor->is_cursor && &cursor->run == s->attempt) {
            return false; /* FETCH moves it. */
        }
    }
    const struct effects *e = p->effects;
    /* Even a STABLE routine can call one that writes. */
    return plan_is_read_only(p) &&
           (e == NULL || (!e->has_unknown && !e->has_routine && e->sequences.n == 0));
}
