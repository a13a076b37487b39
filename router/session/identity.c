/* See identity.h. */
#include "identity.h"

#include "catalog/objects.h"
#include "catalog/partition.h"
#include "internal.h"
#include "session/routine/restricted.h"
#include "session/routine/sealed.h"
#include "session/settings/setting_rows.h"
#include "schema/catalog_lease.h"
#include "schema/change.h"
#include "schema/schema_log.h"

#include "analyze/rights.h"
#include "base/log.h"
#include "base/mem.h"

#include <stdio.h>

struct status *identity_may_connect(const struct catalog *c, const Sherd__V1__RoleDesc *role,
                                    const Sherd__V1__DatabaseDesc *db)
{
    if (!role->login && role->is_limited) { /* the first release let everybody in on trust */
        return status_sql(DENIED, "28000", "role \"%s\" is not permitted to log in", role->name);
    }
    return status_consume(acl_need_on((struct actor){c, db->id, role->oid}, ACL_DATABASE, db->id,
                                      RIGHT_CONNECT))
               ? status_detail(
                     status_sql(DENIED, "42501", "permission denied for database \"%s\"", db->name),
                     "User does not have CONNECT privilege.")
               : NULL;
}

/* Takes st, the failure of a stored setting. A bad value must not lock the role out. But if the cause
 * is on this node, the session would silently behave unlike those of the other nodes. */
static struct status *leave_out(struct session *s, struct status *st, const char *name,
                                const char *owner, bool is_again)
{
    if (strncmp(st->sqlstate, "58", 2) == 0 || strncmp(st->sqlstate, "53", 2) == 0) {
        return status_wrap(st, "could not apply the %s's setting \"%s\"", owner, name);
    }
    LOGW("sql", "the %s's setting \"%s\" is left out for role \"%s\" in database \"%s\": %s", owner,
         name, s->user, s->database, st->message);
    if (!is_again) {
        buf_printf(&s->identity.left_out, "%s%s", st->sqlstate, st->message);
        buf_put_u8(&s->identity.left_out, 0);
    }
    status_free(st);
    return NULL;
}

static struct status *take_stored(struct session *s, const struct catalog *c, bool is_again)
{
    static const char *const owners[] = {"cluster", "database", "role", "role"};
    struct status *failure = NULL;
    for (int k = 0; k < 4; k++) { /* the most particular last */
        const Sherd__V1__AccessDesc *d =
            catalog_access(c, (struct access_id){ACL_SETTINGS, k >= 2 ? s->identity.login : 0, 0,
                                                 k % 2 == 1 ? s->database_id : 0});
        for (size_t i = 0; d != NULL && i < d->n_settings; i++) {
            const char *text = d->settings[i];
            size_t len = strcspn(text, "=");
            const char *value = text + len + (text[len] == '=');
            char *name = mem_strndup(text, len);
            bool is_who = strcmp(name, "role") == 0 || strcmp(name, "session_authorization") == 0;
            struct status *st = NULL;
            if (internal_takes_setting(s, name, k >= 2) && !(is_who && is_again)) {
                st = is_who ? session_set(s, slice_str(name), slice_str(value))
                            : settings_take_stored(s, name, value);
            }
            st = st != NULL ? leave_out(s, st, name, owners[k], is_again) : NULL;
            mem_free(name);
            status_free(failure != NULL ? st : NULL);
            failure = failure != NULL ? failure : st;
        }
    }
    return failure;
}

struct status *identity_begin(struct session *s, const struct catalog *c,
                              const Sherd__V1__RoleDesc *role)
{
    s->identity.login = role->oid;
    struct status *st = take_stored(s, c, false);
    (void)identity_of(s, c);
    return st;
}

void identity_warn(struct session *s)
{
    enum { SQLSTATE_LEN = 5 };
    const struct buf *all = &s->identity.left_out;
    for (size_t at = 0; at < all->len;) {
        const char *text = (const char *)all->data + at;
        char sqlstate[SQLSTATE_LEN + 1] = "";
        memcpy(sqlstate, text, SQLSTATE_LEN);
        session_notice(s, status_sql(INVALID, sqlstate, "%s", text + SQLSTATE_LEN), "WARNING");
        at += strlen(text) + 1;
    }
}

void identity_reload(struct session *s)
{
    struct catalog *c = catalog_current(s->router->catalog);
    if (s->state == STATE_IDLE && s->sink != NULL &&
        meta_revision(s->router->meta) >= s->identity.reload_at) {
        s->identity.reload_at = 0;
        char *zone = mem_strdup(session_setting(s, "timezone"));
        settings_forget_stored(s);
        struct status *st = take_stored(s, c, true);
        if (st != NULL) {
            LOGW("sql", "a session keeps its time zone: %s", st->message);
            status_free(st);
            status_consume(settings_take_stored(s, "timezone", zone));
        }
        mem_free(zone);
    }
    catalog_unref(c);
}

uint32_t identity_role_in(struct session *s, const struct setting_def *d, const char *value)
{
    if (d == NULL || d->kind != SETTING_ROLE || value == NULL ||
        (strcmp(d->name, "role") == 0 && strcmp(value, "none") == 0)) {
        return 0;
    }
    struct catalog *c = session_catalog(s);
    const Sherd__V1__RoleDesc *r = catalog_role(c, slice_str(value));
    uint32_t role = r != NULL ? r->oid : ROLE_GONE;
    catalog_unref(c);
    return role;
}

/* The role that one of the two settings means. */
static const Sherd__V1__RoleDesc *role_set(struct session *s, const struct catalog *c,
                                           const char *setting)
{
    const struct session_setting *v = NULL;
    HASH_FIND_STR(s->settings, setting, v);
    return catalog_role_by_id(c, v != NULL && v->value.text != NULL ? v->value.role
                                                                    : s->identity.login);
}

const char *identity_session_user(struct session *s, const struct catalog *c)
{
    const Sherd__V1__RoleDesc *r = role_set(s, c, "session_authorization");
    return r != NULL ? r->name : "";
}

/* Whether the setting may name the role. Asked anew with each catalog, so that a membership that
 * is revoked ends for open sessions too. */
static bool may_be(struct session *s, const struct catalog *c, bool is_set_role, uint32_t role)
{
    struct actor login = {c, s->database_id, s->identity.login};
    if (!is_set_role) {
        return role == login.role || actor_is_super(login);
    }
    const Sherd__V1__RoleDesc *user = role_set(s, c, "session_authorization");
    return user != NULL && may_be(s, c, false, user->oid) &&
           actor_is((struct actor){c, s->database_id, user->oid}, role, MEMBER_SETS);
}

struct authority identity_resolve(struct session *s, const struct catalog *c, struct authority a)
{
    if (authority_switch(a) != SWITCH_NONE) {
        const Sherd__V1__RoleDesc *r = catalog_role_by_id(c, authority_switched_role(a));
        return authority_resolved(a, authority_switched_role(a), r == NULL, role_is_super(r));
    }
    bool is_set_role = strcmp(session_setting(s, "role"), "none") != 0;
    const Sherd__V1__RoleDesc *r = role_set(s, c, is_set_role ? "role" : "session_authorization");
    bool is_lost = r == NULL || !may_be(s, c, is_set_role, r->oid);
    return authority_resolved(a, is_lost ? ROLE_GONE : r->oid, is_lost, role_is_super(r));
}

const struct session_identity *identity_of(struct session *s, const struct catalog *c)
{
    struct session_identity *id = &s->identity;
    if (s->snapshot.is_printing &&
        c == s->snapshot.catalog) { /* It must not bring back old rights. */
        s->snapshot.is_printing = false;
        identity_refresh(s);
        s->snapshot.is_printing = true;
        return id;
    }
    if (id->revision != 0 && id->revision == catalog_revision(c) &&
        !catalog_is_overlay(id->revision)) {
        return id;
    }
    id->authority = identity_resolve(s, c, id->authority);
    uint32_t role = authority_role(id->authority);
    snprintf(id->name, sizeof(id->name), "%s", role_name(c, role));
    const Sherd__V1__RoleDesc *user = role_set(s, c, "session_authorization");
    snprintf(id->user_name, sizeof(id->user_name), "%s", user != NULL ? user->name : "");
    id->refuses_policies = strcmp(session_setting(s, "row_security"), "off") == 0;
    id->current = role == ROLE_GONE ? id->login : role;
    id->drawn = 0;
    id->revision = catalog_revision(c);
    return id;
}

struct actor identity_actor(struct session *s, const struct catalog *c)
{
    return actor_of(c, s->database_id, identity_authority(s, c));
}

void identity_refresh(struct session *s)
{
    struct catalog *c = session_catalog(s);
    struct plan_env env;
    session_env(s, c, &env);
    catalog_unref(c);
}

static void become(struct session *s, struct authority a)
{
    s->identity.authority = a;
    s->search_path_revision = s->identity.revision = 0;
    identity_refresh(s);
}

static void switch_back(struct role_scope *scope)
{
    become(scope->session, scope->outer);
}

static void undo_and_switch_back(struct role_scope *scope)
{
    settings_undo_to(scope->session, authority_settings_level(scope->inner));
    switch_back(scope);
}

void identity_switch(struct session *s, uint32_t role, enum role_switch how,
                     struct role_scope *scope)
{
    ASSERT(how != SWITCH_NONE);
    struct authority outer = s->identity.authority;
    *scope = (struct role_scope){how == SWITCH_RESTRICTED ? undo_and_switch_back : switch_back, s,
                                 outer, authority_switched(outer, role, how, s->undo_count)};
    become(s, scope->inner);
}

bool identity_is_switched(const struct session *s)
{
    return authority_switch(s->identity.authority) != SWITCH_NONE;
}

bool identity_is(struct session *s, uint32_t role, enum membership how)
{
    struct catalog *c = session_catalog(s);
    bool is = actor_is(identity_actor(s, c), role, how);
    catalog_unref(c);
    return is;
}

bool identity_is_super(struct session *s)
{
    struct catalog *c = session_catalog(s);
    bool is = authority_is_super(identity_authority(s, c));
    catalog_unref(c);
    return is;
}

/* ---- judging by a catalog that is new enough ---- */

struct status *identity_renew(struct fiber *f, struct session *s, const struct plan *p)
{
    return plan_rights(p) != NULL ? catalog_lease_renew(f, s->router) : NULL;
}

static struct status *check_own_changes(struct session *s)
{
    return s->schema != NULL ? schema_check_rights(s->schema) : NULL;
}

static struct status *judge_once(struct session *s, judge_fn fn, const void *what)
{
    TRY(check_own_changes(s));
    struct catalog *c = session_catalog(s);
    struct status *st = fn(s, c, what);
    catalog_unref(c);
    return st;
}

static struct status *judge(struct fiber *f, struct session *s, judge_fn fn, const void *what)
{
    if (!status_consume(judge_once(s, fn, what))) {
        return NULL;
    }
    TRY(meta_refresh(f, s->router->meta));
    return judge_once(s, fn, what);
}

struct status *identity_judge(struct session *s, judge_fn fn, const void *what)
{
    if (authority_is_super(s->identity.authority) && s->identity.revision != 0) {
        return check_own_changes(s);
    }
    TRY(catalog_lease_renew(fiber_current(), s->router));
    return judge(fiber_current(), s, fn, what);
}

struct becoming {
    bool is_set_role;
    const char *name;
};

static struct status *judge_becoming(struct session *s, const struct catalog *c, const void *what)
{
    const struct becoming *b = what;
    const Sherd__V1__RoleDesc *r = catalog_role(c, slice_str(b->name));
    if (r == NULL) {
        return status_sql(INVALID, "22023", "role \"%s\" does not exist", b->name);
    }
    return may_be(s, c, b->is_set_role, r->oid)
               ? NULL
               : status_sql(DENIED, "42501", "permission denied to set %s \"%s\"",
                            b->is_set_role ? "role" : "session authorization", b->name);
}

struct status *identity_may_become(struct session *s, const char *setting, const char *value)
{
    struct becoming b = {strcmp(setting, "role") == 0, value};
    if (identity_is_switched(s)) {
        return status_sql(DENIED, "42501",
                          "cannot set parameter \"%s\" within security-%s", setting,
                          session_is_restricted(s) ? "restricted operation" : "definer function");
    }
    if (value == NULL || (b.is_set_role && strcmp(value, "none") == 0)) {
        return NULL;
    }
    if (!b.is_set_role && identity_role_in(s, setting_find(setting), value) == s->identity.login) {
        return NULL;
    }
    TRY(catalog_lease_renew(fiber_current(), s->router));
    return judge(fiber_current(), s, judge_becoming, &b);
}

static struct status *judge_plan(struct session *s, const struct catalog *c, const void *what)
{
    const struct rights *r = plan_rights(what);
    if (session_is_sealed(s)) {
        return sealed_check_rights(s, what, c);
    }
    return identity_actor(s, c).role == ROLE_GONE && authority_role(r->by) != ROLE_GONE
               ? status_sql(DENIED, "42501", "permission denied: the session has lost its role")
               : rights_check(plan_rights(what), c);
}

struct status *identity_may_run(struct fiber *f, struct session *s, const struct plan *p)
{
    const struct rights *r = plan_rights(p);
    s->identity.written.len = 0;
    if (r == NULL) {
        return check_own_changes(s);
    }
    TRY(judge(f, s, judge_plan, p));
    s->identity.hides_values |= r->hides_values;
    for (const struct rights_use *u = r->first; u != NULL; u = u->next) {
        if (u->dml != NULL) {
            buf_put_u32(&s->identity.written, u->dml->table->id);
        }
    }
    return NULL;
}

struct drawing {
    uint64_t sequence;
    uint32_t rights;
};
#define RIGHTS_OF_NEXTVAL (RIGHT_USAGE | RIGHT_UPDATE)

/* The sequence of an identity column is part of its table, and of that table's partitions. */
static bool is_of_written_table(const struct session *s, const struct catalog *c, uint64_t id)
{
    const Sherd__V1__SequenceDesc *q = catalog_sequence_by_id(c, id);
    const Sherd__V1__TableDesc *t = q != NULL ? catalog_table_by_id(c, q->owner_table) : NULL;
    bool is_identity = sequence_is_identity_of(q, t);
    for (size_t at = 0; is_identity && at < s->identity.written.len; at += 4) {
        const Sherd__V1__TableDesc *written =
            catalog_table_by_id(c, get_u32(s->identity.written.data + at));
        if (written != NULL && partition_is_within(c, written, t->id)) {
            return true;
        }
    }
    return false;
}

static struct status *judge_sequence(struct session *s, const struct catalog *c, const void *what)
{
    const struct drawing *d = what;
    struct actor a = identity_actor(s, c);
    bool draws = d->rights == RIGHTS_OF_NEXTVAL;
    if (draws && (s->identity.drawn == d->sequence || is_of_written_table(s, c, d->sequence))) {
        return NULL;
    }
    TRY(acl_need_on(a, ACL_SEQUENCE, (uint32_t)d->sequence, d->rights));
    s->identity.drawn = draws ? d->sequence : s->identity.drawn;
    return NULL;
}

struct status *identity_may_call(struct session *s, const char *function, uint64_t sequence)
{
    struct drawing d = {sequence, strcmp(function, "nextval") == 0  ? RIGHTS_OF_NEXTVAL
                                  : strcmp(function, "setval") == 0 ? RIGHT_UPDATE
                                                                    : RIGHT_USAGE | RIGHT_SELECT};
    return identity_judge(s, judge_sequence, &d);
}

/* ---- other sessions, errors ---- */

struct status *identity_may_signal(struct session *s, uint32_t other, bool is_cancel)
{
    struct catalog *c = session_catalog(s);
    bool is_super = role_is_super(catalog_role_by_id(c, other));
    catalog_unref(c);
    if (is_super && !identity_is_super(s)) {
        return status_sql(DENIED, "42501", "must be a superuser to %s",
                          is_cancel ? "cancel superuser query" : "terminate superuser process");
    }
    return identity_is(s, other, MEMBER_INHERITS) ||
                   identity_is(s, ROLE_SIGNAL_BACKEND, MEMBER_INHERITS)
               ? NULL
               : status_sql(DENIED, "42501",
                            "must be a member of the role whose %s or member of pg_signal_backend",
                            is_cancel ? "query is being canceled" : "process is being terminated");
}

bool identity_may_watch(struct session *s, uint32_t other)
{
    return identity_is(s, other, MEMBER_INHERITS) ||
           identity_is(s, ROLE_READ_ALL_STATS, MEMBER_INHERITS);
}

void identity_censor(const struct session *s, struct status *st)
{
    if (st != NULL && s->identity.hides_values && !st->is_static &&
        (strncmp(st->sqlstate, "23", 2) == 0 || strcmp(st->sqlstate, "44000") == 0)) {
        mem_free(st->detail);
        st->detail = NULL;
    }
}

struct authority identity_authority(struct session *s, const struct catalog *c)
{
    return identity_of(s, c)->authority;
}

uint32_t identity_current(const struct session *s)
{
    return s->identity.current;
}

uint32_t identity_login(const struct session *s)
{
    return s->identity.login;
}

void identity_revokes(struct session *s)
{
    s->identity.takes_rights = true;
}
