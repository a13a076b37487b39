/*
 * Who is a member of whom: each role lists the roles that it is in.
 *
 * A membership has PostgreSQL 16's options ADMIN, INHERIT and SET. It has one grantor, whereas PostgreSQL
 * keeps a grant for each grantor. Without an INHERIT option it follows the member's attribute, as in 15.
 *
 * A membership that an outside login has granted *follows a group*, until somebody grants it by hand.
 * Such a login changes no other membership.
 *
 * A change of a membership writes only the member, so several roles can join or leave one group at once.
 * It compares the group, and puts the group's use key (schema/role_uses.h). A statement that has to see all
 * members compares that key.
 */
#include "access.h"
#include "login_source.h"

#include "schema/role_uses.h"
#include "schema/schema_log.h"
#include "schema/schema_txn_impl.h"

bool login_sources_have(const char *sources, const char *source)
{
    size_t len = strlen(source);
    for (const char *at = strstr(sources, source); at != NULL; at = strstr(at + 1, source)) {
        if ((at == sources || at[-1] == '\n') && (at[len] == '\0' || at[len] == '\n')) {
            return true;
        }
    }
    return false;
}

/* Whether the list has changed. */
static bool set_listed(struct ddl *d, char ***names, size_t *n, const char *name, bool on)
{
    size_t at = 0;
    while (at < *n && strcmp((*names)[at], name) != 0) {
        at++;
    }
    if ((at < *n) == on) {
        return false;
    }
    if (on) {
        *names = arena_grow(d->a, *names, sizeof(char *) * *n, sizeof(char *) * (*n + 1));
        (*names)[(*n)++] = arena_strdup(d->a, name);
    } else {
        (*names)[at] = (*names)[--*n];
    }
    return true;
}

/* The same for ids. */
static bool set_id(struct ddl *d, uint32_t **ids, size_t *n, uint32_t id, bool on)
{
    size_t at = 0;
    while (at < *n && (*ids)[at] != id) {
        at++;
    }
    if ((at < *n) == on) {
        return false;
    }
    if (on) {
        *ids = arena_grow(d->a, *ids, sizeof(id) * *n, sizeof(id) * (*n + 1));
        (*ids)[(*n)++] = id;
    } else {
        (*ids)[at] = (*ids)[--*n];
    }
    return true;
}

/* A copy that has ids, as the functions below expect. */
static struct status *copy_role(struct ddl *d, const Sherd__V1__RoleDesc *old,
                                Sherd__V1__RoleDesc **out)
{
    TRY(pb_copy(old, d->a, (void **)out));
    role_refs_map(d->a, &(*out)->base, role_ref_as_id, d->catalog);
    return NULL;
}

/* The options of r's membership in `of`, which are added if it has none. */
static Sherd__V1__MembershipOptions *options_of(struct ddl *d, Sherd__V1__RoleDesc *r, uint32_t of)
{
    Sherd__V1__MembershipOptions *o = role_options_in(d->catalog, r, of);
    if (o == NULL) {
        size_t size = sizeof(Sherd__V1__MembershipOptions *);
        o = ARENA_NEW(d->a, Sherd__V1__MembershipOptions);
        sherd__v1__membership_options__init(o);
        o->role_id = of;
        r->options = arena_grow(d->a, r->options, size * r->n_options, size * (r->n_options + 1));
        r->options[r->n_options++] = o;
    }
    return o;
}

/* Drops the options that say nothing, and those of memberships that have ended. */
static void prune_options(const struct ddl *d, Sherd__V1__RoleDesc *r)
{
    size_t kept = 0;
    for (size_t i = 0; i < r->n_options; i++) {
        const Sherd__V1__MembershipOptions *o = r->options[i];
        if ((o->has_inherit || o->no_set || o->grantor_id != 0 || o->follows_group) &&
            membership_of(d->catalog, r, o->role_id).is_member) {
            r->options[kept++] = r->options[i];
        }
    }
    r->n_options = kept;
}

void members_keep_inheritance(struct ddl *d, Sherd__V1__RoleDesc *r)
{
    role_refs_map(d->a, &r->base, role_ref_as_id, d->catalog);
    for (size_t i = 0; i < r->n_group_ids; i++) {
        bool inherits = membership_of(d->catalog, r, r->group_ids[i]).inherits;
        Sherd__V1__MembershipOptions *o = options_of(d, r, r->group_ids[i]);
        o->has_inherit = true;
        o->inherit = inherits;
    }
}

static struct status *may_change(struct ddl *d, const Sherd__V1__RoleDesc *of)
{
    if (role_is_super(of) && !ddl_is_super(d)) {
        return status_sql(DENIED, "42501", "must be superuser to alter superusers");
    }
    return (ddl_may_create_roles(d) && !createrole_needs_admin(d)) ||
                   actor_is(ddl_actor(d), of->oid, MEMBER_ADMIN)
               ? NULL
               : status_sql(DENIED, "42501", "must have admin option on role \"%s\"", of->name);
}

static struct status *may_join(struct ddl *d, const Sherd__V1__RoleDesc *of,
                               const Sherd__V1__RoleDesc *member)
{
    if (of->oid == ROLE_DATABASE_OWNER || member->oid == ROLE_DATABASE_OWNER) {
        return status_sql(INVALID, "XX000", "role \"pg_database_owner\" cannot %s",
                          of->oid == ROLE_DATABASE_OWNER ? "have explicit members"
                                                         : "be a member of any role");
    }
    return actor_is_member(actor_in(&d->x->env, of->oid), member->oid, MEMBER_ANY)
               ? status_sql(INVALID, "0LP01", "role \"%s\" is a member of role \"%s\"", of->name,
                            member->name)
               : NULL;
}

enum option_value { UNSAID, OFF, ON };

/* One GRANT or REVOKE. A REVOKE without an option ends the membership. */
struct member_request {
    bool is_grant;
    enum option_value admin, inherit, set;
    const Sherd__V1__RoleDesc *grantor; /* NULL: the current role */
    bool is_for_creator;                /* It needs no privilege. */
    bool cascades;
};

/* The grantor of a new membership; 0 unless that role has the ADMIN option. */
static uint32_t grantor_of(struct ddl *d, const struct member_request *q, uint32_t of)
{
    const Sherd__V1__RoleDesc *by = q->grantor != NULL || ddl_is_super(d)
                                        ? q->grantor
                                        : catalog_role_by_id(d->catalog, ddl_role(d));
    return by != NULL && membership_of(d->catalog, by, of).is_admin ? by->oid : 0;
}

/* Tokens from before this moment must not bring the membership back. A token's own revocations are
 * ordered by its binding, which uses the issuer's clock. */
static void note_revocation(struct ddl *d, Sherd__V1__RoleDesc *r, uint32_t of)
{
    const char *source = ddl_login_source(d);
    if (options_of(d, r, of)->follows_group &&
        (source == NULL || text_has_prefix(source, "ldap "))) {
        r->groups_revoked_at = (int64_t)loop_wall_ms(d->router->loop) / 1000;
        set_listed(d, &r->revoked_groups, &r->n_revoked_groups, role_name(d->catalog, of), true);
    }
}

/* Returns whether r has changed. */
static bool apply_request(struct ddl *d, Sherd__V1__RoleDesc *r, uint32_t of,
                          const struct member_request *q)
{
    struct membership_options was = membership_of(d->catalog, r, of);
    if (!q->is_grant && q->admin == UNSAID && q->inherit == UNSAID && q->set == UNSAID) {
        note_revocation(d, r, of);
        set_id(d, &r->admin_ids, &r->n_admin_ids, of, false);
        return set_id(d, &r->group_ids, &r->n_group_ids, of, false);
    }
    if (!q->is_grant && !was.is_member) {
        return false;
    }
    bool is_changed = set_id(d, &r->group_ids, &r->n_group_ids, of, true);
    Sherd__V1__MembershipOptions *o = options_of(d, r, of);
    o->grantor_id = is_changed ? grantor_of(d, q, of) : o->grantor_id;
    if (q->is_grant) {
        bool is_dumped =
            set_listed(d, &r->dumped_groups, &r->n_dumped_groups, role_name(d->catalog, of), false);
        bool follows_group = is_dumped || ddl_login_source(d) != NULL;
        is_changed |= is_dumped || o->follows_group != follows_group;
        o->follows_group = follows_group;
        set_listed(d, &r->revoked_groups, &r->n_revoked_groups, role_name(d->catalog, of), false);
    }
    if (q->admin != UNSAID) {
        is_changed |= set_id(d, &r->admin_ids, &r->n_admin_ids, of, q->admin == ON);
    }
    if (q->inherit != UNSAID) {
        is_changed |= was.inherits != (q->inherit == ON);
        o->has_inherit = true;
        o->inherit = q->inherit == ON;
    }
    if (q->set != UNSAID) {
        is_changed |= was.may_set != (q->set == ON);
        o->no_set = q->set == OFF;
    }
    return is_changed;
}

static void tell_unchanged(struct ddl *d, const Sherd__V1__RoleDesc *member, uint32_t of,
                           const struct member_request *q)
{
    bool is_17 = d->x->env.postgres_version >= 17;
    uint32_t grantor = membership_of(d->catalog, member, of).grantor;
    const char *by = role_name(d->catalog, grantor != 0 ? grantor : ROLE_FIRST);
    const char *group = role_name(d->catalog, of);
    if (q->is_grant && is_17) {
        ddl_notice(d,
                   "role \"%s\" has already been granted membership in role \"%s\" by role \"%s\"",
                   member->name, group, by);
    } else if (q->is_grant) {
        ddl_notice(d, "role \"%s\" is already a member of role \"%s\"", member->name, group);
    } else if (!membership_of(d->catalog, member, of).is_member && (is_17 || q->admin == UNSAID)) {
        env_notice(&d->x->env,
                   status_sql(INVALID, "01000", "role \"%s\" is not a member of role \"%s\"",
                              member->name, group),
                   "WARNING");
    }
}

/* The grantor has lost its ADMIN option. As 17, CASCADE revokes what was granted with it, directly or
 * not. Without CASCADE, such memberships are an error. */
static struct status *follow_lost_admin(struct ddl *d, uint32_t of, uint32_t grantor, bool cascades)
{
    const struct member_request revoke = {0};
    uint32_t *lost = NULL;
    size_t count = 0;
    set_id(d, &lost, &count, grantor, true);
    struct role_list l = roles_of(d->catalog, d->a);
    for (size_t at = 0; at < count; at++) {
        for (int i = 0; i < l.n; i++) {
            if (membership_of(d->catalog, l.v[i], of).grantor != lost[at]) {
                continue;
            }
            if (!cascades) {
                struct status *st = status_detail(
                    status_sql(INVALID, "2BP01", "dependent privileges exist"),
                    "Role \"%s\" has granted \"%s\" to \"%s\".", role_name(d->catalog, grantor),
                    role_name(d->catalog, of), l.v[i]->name);
                return status_hint(st, "Use CASCADE to revoke them too.");
            }
            if (set_id(d, &lost, &count, l.v[i]->oid, true)) {
                Sherd__V1__RoleDesc *r;
                TRY(copy_role(d, l.v[i], &r));
                apply_request(d, r, of, &revoke);
                prune_options(d, r);
                role_put(d, r);
            }
        }
    }
    return NULL;
}

static bool put_use_key(const struct role_use *use, const struct schema_txn *s,
                        const struct catalog *now, struct change *c)
{
    const Sherd__V1__RoleDesc *group =
        catalog_role(now, slice_str((const char *)use->key.data + strlen("role/")));
    struct slice own = {};
    /* A role that is missing is the transaction's own, or else its comparison fails. */
    if (group != NULL && !schema_logged_value(s, role_use_key(c->a, group->oid), &own)) {
        change_put(c, role_use_key(c->a, group->oid), slice_str(ROLE_IN_USE));
    }
    return true;
}

static void use_group(struct ddl *d, const Sherd__V1__RoleDesc *group)
{
    struct role_use *use = ARENA_NEW(d->schema->arena, struct role_use);
    *use =
        (struct role_use){.key = slice_str(arena_printf(d->schema->arena, "role/%s", group->name)),
                          .confirm = put_use_key};
    ddl_compare(d, use->key);
    role_uses_push(d->schema, use);
}

/* Grants at once must not form a cycle. One that could has to write a role that the group leads to. */
static void compare_groups_above(struct ddl *d, uint32_t group)
{
    uint32_t *above = NULL;
    size_t count = 0;
    set_id(d, &above, &count, group, true);
    for (size_t at = 0; at < count; at++) {
        const Sherd__V1__RoleDesc *r = catalog_role_by_id(d->catalog, above[at]);
        if (r != NULL && at > 0) {
            ddl_compare(d, slice_str(arena_printf(d->a, "role/%s", r->name)));
        }
        for (size_t i = 0; r != NULL && i < role_group_count(r); i++) {
            set_id(d, &above, &count, role_group(d->catalog, r, i), true);
        }
    }
}

/* The transaction conflicts with every other change of the group's members. It takes a new catalog. */
static void claim_members(struct ddl *d, const Sherd__V1__RoleDesc *group)
{
    struct slice key = role_use_key(d->a, group->oid);
    uint64_t revision = 0;
    role_put(d, group);
    (void)meta_get(d->router->meta, key, NULL, &revision);
    ddl_compare_revision(d, key, revision);
    ddl_refresh_catalog(d);
}

static struct status *change(struct ddl *d, uint32_t of, uint32_t member,
                             const struct member_request *q)
{
    const Sherd__V1__RoleDesc *group = catalog_role_by_id(d->catalog, of);
    const Sherd__V1__RoleDesc *old = catalog_role_by_id(d->catalog, member);
    Sherd__V1__RoleDesc *r;
    if (group == NULL || old == NULL) {
        return status_sql(NOT_FOUND, "42704", "role %u was concurrently dropped",
                          group == NULL ? of : member);
    }
    if (!q->is_for_creator) {
        TRY(may_change(d, group));
    }
    TRY(q->is_grant ? may_join(d, group, old) : NULL);
    TRY(copy_role(d, old, &r));
    char *source = ddl_login_source(d);
    if (source != NULL) {
        if (membership_of(d->catalog, r, of).is_member && !options_of(d, r, of)->follows_group) {
            return NULL;
        }
        if (!login_sources_have(r->login_source, source)) {
            r->login_source = arena_printf(d->a, "%s%s%s", r->login_source,
                                           r->login_source[0] != '\0' ? "\n" : "", source);
        }
    }
    if (!apply_request(d, r, of, q)) {
        tell_unchanged(d, old, of, q);
        return NULL;
    }
    prune_options(d, r);
    role_put(d, r);
    if (q->is_grant) {
        compare_groups_above(d, of);
    }
    /* The previous release notices only a write of the group. So does a RENAME, which has to follow revoked_groups. */
    if (d->schema == NULL || !version_has(meta_version(d->router->meta), FEATURE_ROLE_IDS) ||
        r->n_revoked_groups > old->n_revoked_groups) {
        role_put(d, group);
    } else {
        use_group(d, group);
    }
    /* A login that follows its groups must not fail. As in 15, it leaves what the role has granted. */
    if (d->x->env.postgres_version >= 17 && source == NULL &&
        membership_of(d->catalog, old, of).is_admin && !membership_of(d->catalog, r, of).is_admin) {
        claim_members(d, group);
        TRY(follow_lost_admin(d, of, member, q->cascades));
    }
    return ddl_apply(d);
}

struct status *member_change(struct ddl *d, uint32_t of, uint32_t member, bool is_grant, bool admin)
{
    struct member_request q = {.is_grant = is_grant};
    if (admin) {
        q.admin = is_grant ? ON : OFF;
    }
    return change(d, of, member, &q);
}

struct status *member_add_creator(struct ddl *d, uint32_t of)
{
    const struct member_request q = {
        .is_grant = true, .admin = ON, .inherit = OFF, .set = OFF, .is_for_creator = true};
    return change(d, of, ddl_role(d), &q);
}

bool members_rename_revoked(struct ddl *d, Sherd__V1__RoleDesc *r, const char *name,
                            const char *new_name)
{
    bool is_listed = set_listed(d, &r->revoked_groups, &r->n_revoked_groups, name, false);
    if (is_listed && new_name != NULL) {
        set_listed(d, &r->revoked_groups, &r->n_revoked_groups, new_name, true);
    }
    return is_listed;
}

struct status *members_forget(struct ddl *d, const Sherd__V1__RoleDesc *role)
{
    struct role_list l = roles_of(d->catalog, d->a);
    for (int i = 0; i < l.n; i++) {
        Sherd__V1__RoleDesc *r;
        if (l.v[i]->oid == role->oid) { /* Its own descriptor is the caller's. */
            continue;
        }
        TRY(copy_role(d, l.v[i], &r));
        set_id(d, &r->admin_ids, &r->n_admin_ids, role->oid, false);
        bool is_changed = set_id(d, &r->group_ids, &r->n_group_ids, role->oid, false);
        is_changed |= members_rename_revoked(d, r, role->name, NULL);
        for (size_t k = 0; k < r->n_options; k++) {
            if (r->options[k]->grantor_id == role->oid) {
                r->options[k]->grantor_id = 0;
                is_changed = true;
            }
        }
        if (is_changed) {
            prune_options(d, r);
            role_put(d, r);
        }
    }
    return NULL;
}

static struct status *read_options(const PgQuery__GrantRoleStmt *s, struct member_request *q)
{
    for (size_t i = 0; i < s->n_opt; i++) {
        const PgQuery__DefElem *e = s->opt[i]->def_elem;
        enum option_value value = e->arg->boolean->boolval ? ON : OFF;
        if (strcmp(e->defname, "admin") == 0) {
            q->admin = value;
        } else if (strcmp(e->defname, "inherit") == 0) {
            q->inherit = value;
        } else if (strcmp(e->defname, "set") == 0) {
            q->set = value;
        } else {
            return status_sql(INVALID, "42601", "unrecognized role option \"%s\"", e->defname);
        }
    }
    return NULL;
}

/* As 17, a role may act in the name of one whose privileges it has, and that one needs the ADMIN option. */
static struct status *check_grantor(struct ddl *d, const struct member_request *q, uint32_t of)
{
    const Sherd__V1__RoleDesc *by = q->grantor;
    if (by == NULL || !q->is_grant) {
        return NULL;
    }
    if (d->x->env.postgres_version < 17) {
        return ddl_is_super(d) || ddl_role(d) == by->oid
                   ? NULL
                   : status_sql(DENIED, "42501", "must be superuser to set grantor");
    }
    if (!actor_is(ddl_actor(d), by->oid, MEMBER_INHERITS)) {
        return status_detail(
            status_sql(DENIED, "42501", "permission denied to grant privileges as role \"%s\"",
                       by->name),
            "Only roles with privileges of role \"%s\" may grant privileges as this role.",
            by->name);
    }
    if (!role_is_super(by) && !membership_of(d->catalog, by, of).is_admin) {
        return status_detail(
            status_sql(DENIED, "42501", "permission denied to grant privileges as role \"%s\"",
                       by->name),
            "The grantor must have the ADMIN option on role \"%s\".", role_name(d->catalog, of));
    }
    return NULL;
}

struct status *ddl_grant_role(struct ddl *d, const PgQuery__GrantRoleStmt *s)
{
    struct member_request q = {.is_grant = s->is_grant,
                               .cascades = s->behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE};
    d->tag = s->is_grant ? "GRANT ROLE" : "REVOKE ROLE";
    TRY(read_options(s, &q));
    for (size_t i = 0; i < s->n_granted_roles; i++) {
        const PgQuery__AccessPriv *of = s->granted_roles[i]->access_priv;
        if (of->n_cols > 0) {
            return status_sql(INVALID, "0LP01",
                              "column names cannot be included in GRANT/REVOKE ROLE");
        }
        for (size_t k = 0; k < s->n_grantee_roles; k++) {
            const Sherd__V1__RoleDesc *group = NULL;
            uint32_t member = 0;
            TRY(s->grantor != NULL ? role_of_spec(d, s->grantor, &q.grantor) : NULL);
            TRY(role_named(d, s->grantee_roles[k]->role_spec, &member));
            TRY(role_find(d, of->priv_name, &group));
            TRY(check_grantor(d, &q, group->oid));
            TRY(change(d, group->oid, member, &q));
        }
    }
    return NULL;
}
