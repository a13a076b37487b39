/* CREATE, ALTER and DROP ROLE. A password is kept as its SCRAM verifier only. */
#include "access.h"
#include "former_roles.h"
#include "login_source.h"

#include "base/tls.h"
#include "catalog/passwords/scram.h"
#include "ddl/type/type.h"
#include "router_shared.h"
#include "schema/role_uses.h"

#include <stdlib.h>

static struct slice role_key(struct ddl *d, const char *name)
{
    return slice_str(arena_printf(d->a, "role/%s", name));
}

void role_put(struct ddl *d, const Sherd__V1__RoleDesc *r)
{
    ddl_compare(d, role_key(d, r->name));
    ddl_put(d, role_key(d, r->name), r);
}

struct status *role_find(struct ddl *d, const char *name, const Sherd__V1__RoleDesc **out)
{
    *out = catalog_role(d->catalog, slice_str(name));
    return *out != NULL ? NULL : status_sql(NOT_FOUND, "42704", "role \"%s\" does not exist", name);
}

struct status *role_of_spec(struct ddl *d, const PgQuery__RoleSpec *r,
                            const Sherd__V1__RoleDesc **out)
{
    const struct plan_env *env = &d->x->env;
    switch (r->roletype) {
    case PG_QUERY__ROLE_SPEC_TYPE__ROLESPEC_CURRENT_ROLE:
    case PG_QUERY__ROLE_SPEC_TYPE__ROLESPEC_CURRENT_USER:
        return role_find(d, role_name(d->catalog, d->user), out);
    case PG_QUERY__ROLE_SPEC_TYPE__ROLESPEC_SESSION_USER:
        return role_find(d, ddl_hooks(d)->session.session_user(env->session, d->catalog), out);
    case PG_QUERY__ROLE_SPEC_TYPE__ROLESPEC_PUBLIC:
        return role_find(d, "public", out);
    default:
        return role_find(d, r->rolename, out);
    }
}

struct status *role_named(struct ddl *d, const PgQuery__RoleSpec *r, uint32_t *out)
{
    const Sherd__V1__RoleDesc *role;
    TRY(role_of_spec(d, r, &role));
    *out = role->oid;
    return NULL;
}

char *ddl_login_source(const struct ddl *d)
{
    struct session *s = d->x->env.session;
    bool is_of_server = s != NULL && ddl_is_super(d) && ddl_hooks(d)->session.is_of_server(s);
    const char *source = is_of_server ? env_setting(&d->x->env, LOGIN_SOURCE_SETTING) : NULL;
    return source != NULL && source[0] != '\0' ? arena_strdup(d->a, source) : NULL;
}

/* ---- who may ---- */

bool ddl_may_create_roles(const struct ddl *d)
{
    const Sherd__V1__RoleDesc *r = catalog_role_by_id(d->catalog, ddl_role(d));
    return ddl_is_super(d) || (r != NULL && r->create_role);
}

static struct status *superuser_to(const struct ddl *d, bool applies, const char *what)
{
    return applies && !ddl_is_super(d)
               ? status_sql(DENIED, "42501", "must be superuser to %s", what)
               : NULL;
}

static struct status *create_role_to(const struct ddl *d, const char *verb)
{
    return ddl_may_create_roles(d)
               ? NULL
               : status_sql(DENIED, "42501", "permission denied to %s role", verb);
}

static struct status *admin_to(const struct ddl *d, const Sherd__V1__RoleDesc *r, const char *verb)
{
    if (!createrole_needs_admin(d) || actor_is(ddl_actor(d), r->oid, MEMBER_ADMIN)) {
        return NULL;
    }
    return status_detail(status_sql(DENIED, "42501", "permission denied to %s role", verb),
                         "With sherd.createrole_needs_admin, that takes the ADMIN option on role "
                         "\"%s\".",
                         r->name);
}

static struct status *createdb_to(const struct ddl *d, bool applies, const char *verb)
{
    const Sherd__V1__RoleDesc *own = catalog_role_by_id(d->catalog, ddl_role(d));
    if (!applies || !createrole_needs_admin(d) || (own != NULL && own->create_db)) {
        return NULL;
    }
    return status_detail(status_sql(DENIED, "42501", "permission denied to %s role", verb),
                         "With sherd.createrole_needs_admin, only a role with CREATEDB may give or "
                         "take that attribute.");
}

static struct status *refuse_reserved(const char *name)
{
    return strncmp(name, "pg_", 3) != 0
               ? NULL
               : status_detail(status_sql(INVALID, "42939", "role name \"%s\" is reserved", name),
                               "Role names starting with \"pg_\" are reserved.");
}

struct status *role_may_alter(struct ddl *d, const Sherd__V1__RoleDesc *r, bool by_itself)
{
    TRY(r->oid < OID_FIRST_OF_USERS ? refuse_reserved(r->name) : NULL);
    TRY(superuser_to(d, role_is_super(r), "alter superusers"));
    if (by_itself && r->oid == ddl_role(d)) {
        return NULL;
    }
    return ddl_may_create_roles(d) ? admin_to(d, r, "alter")
                                   : status_sql(DENIED, "42501", "permission denied");
}

static struct status *check_new_name(struct ddl *d, const char *name)
{
    TRY(check_name(name));
    if (tls_node_of(name) != 0) {
        return status_detail(status_sql(INVALID, "42939", "role name \"%s\" is reserved", name),
                             "A certificate with this name belongs to a node.");
    }
    TRY(refuse_reserved(name));
    return catalog_role(d->catalog, slice_str(name)) == NULL
               ? NULL
               : status_sql(ALREADY_EXISTS, "42710", "role \"%s\" already exists", name);
}

/* "current" or "session" when the session is that role; else NULL. */
static const char *own_role(const struct ddl *d, const Sherd__V1__RoleDesc *r)
{
    struct session *s = d->x->env.session;
    return r->oid == d->user ? "current"
           : r->oid == ddl_hooks(d)->session.login(s) ||
                   strcmp(r->name, ddl_hooks(d)->session.session_user(s, d->catalog)) == 0
               ? "session"
               : NULL;
}

/* ---- options ---- */

static struct status *set_password(struct ddl *d, const PgQuery__DefElem *e, Sherd__V1__RoleDesc *r)
{
    const char *text = node_str(e->arg);
    r->scram_verifier = arena_strdup(d->a, "");
    r->chose_password = text[0] != '\0' && r->login_source[0] != '\0' && own_role(d, r) != NULL;
    if (r->chose_password) {
        env_notice(&d->x->env,
                   status_sql(INVALID, "01000",
                              "a directory or an issuer manages role \"%s\", so this password "
                              "works only under a scram rule for this role or one of its groups",
                              r->name),
                   "WARNING");
    }
    if (text[0] == '\0') {
        if (e->arg != NULL) {
            ddl_notice(d, "empty string is not a valid password, clearing password");
        }
        return NULL;
    }
    if (strlen(text) == 35 && strncmp(text, "md5", 3) == 0 &&
        strspn(text + 3, "0123456789abcdef") == 32) {
        return status_hint(status_new(UNSUPPORTED, "MD5 passwords are not supported"),
                           "Give the password itself, or its SCRAM-SHA-256 verifier.");
    }
    if (r->oid == ROLE_FIRST && d->router->shared->superuser_verifier != NULL) {
        env_notice(
            &d->x->env,
            status_sql(INVALID, "01000",
                       "nodes that have sql.password_file take this role's password from there"),
            "WARNING");
    }
    struct buf b = {0};
    if (scram_is_verifier(text)) {
        buf_put_slice(&b, slice_str(text));
    } else {
        const char *iterations = env_setting(&d->x->env, "scram_iterations");
        scram_make_verifier_with(slice_str(text), (int)strtol(iterations, NULL, 10), &b);
    }
    r->scram_verifier = arena_strndup(d->a, b.data, b.len);
    buf_deinit(&b);
    return NULL;
}

static struct status *set_valid_until(struct ddl *d, const char *text, Sherd__V1__RoleDesc *r)
{
    struct datum v;
    struct buf b = {0};
    TRY(type_input(d->a, d->x->env.io, TYPE_TIMESTAMPTZ, -1, slice_str(text), &v));
    type_output(NULL, TYPE_TIMESTAMPTZ, &v, &b);
    r->valid_until = arena_strndup(d->a, b.data, b.len);
    buf_deinit(&b);
    return NULL;
}

/* All but the lists of roles. */
static struct status *role_option(struct ddl *d, const PgQuery__DefElem *e, Sherd__V1__RoleDesc *r)
{
    bool on = e->arg != NULL && e->arg->node_case == PG_QUERY__NODE__NODE_BOOLEAN &&
              e->arg->boolean->boolval;
    const char *name = e->defname;
    if (strcmp(name, "superuser") == 0) {
        r->superuser = on;
        r->is_limited = true;
    } else if (strcmp(name, "canlogin") == 0) {
        r->login = on;
    } else if (strcmp(name, "inherit") == 0) {
        if (d->x->env.postgres_version >= 17) { /* There it is only the default of later grants. */
            members_keep_inheritance(d, r);
        }
        r->no_inherit = !on;
    } else if (strcmp(name, "createrole") == 0) {
        r->create_role = on;
    } else if (strcmp(name, "createdb") == 0) {
        r->create_db = on;
    } else if (strcmp(name, "isreplication") == 0) {
        r->replication = on;
    } else if (strcmp(name, "bypassrls") == 0) {
        r->bypass_rls = on;
    } else if (strcmp(name, "sysid") == 0) {
        ddl_notice(d, "SYSID can no longer be specified");
    } else if (strcmp(name, "validUntil") == 0) {
        return set_valid_until(d, node_str(e->arg), r);
    } else if (strcmp(name, "password") == 0) {
        return set_password(d, e, r);
    } else if (strcmp(name, "connectionlimit") == 0) {
        int64_t n = strtoll(option_text(d, e), NULL, 10);
        if (n < -1) {
            return status_sql(INVALID, "22023", "invalid connection limit: %lld", (long long)n);
        }
        r->connection_limit = (uint32_t)(n + 1);
    }
    return NULL;
}

static bool has_option(PgQuery__Node *const *options, size_t n, const char *name)
{
    for (size_t i = 0; i < n; i++) {
        if (strcmp(options[i]->def_elem->defname, name) == 0) {
            return true;
        }
    }
    return false;
}

static struct status *role_options(struct ddl *d, PgQuery__Node *const *options, size_t n,
                                   Sherd__V1__RoleDesc *r)
{
    for (size_t i = 0; i < n; i++) {
        if (has_option(options, i, options[i]->def_elem->defname)) {
            return status_sql(INVALID, "42601", "conflicting or redundant options");
        }
        TRY(role_option(d, options[i]->def_elem, r));
    }
    return NULL;
}

/* Puts the role; then IN ROLE, ROLE, ADMIN, and ALTER GROUP's ADD and DROP USER. */
static struct status *role_finish(struct ddl *d, const Sherd__V1__RoleDesc *r,
                                  PgQuery__Node *const *options, size_t n, bool is_grant)
{
    bool is_new = catalog_role_by_id(d->catalog, r->oid) == NULL;
    bool is_limited = createrole_needs_admin(d);
    if (is_limited && r->create_role && has_option(options, n, "createrole")) {
        createrole_pass_limit(d, r->oid);
    }
    role_put(d, r);
    TRY(ddl_apply(d));
    if (is_limited && is_new) {
        TRY(member_add_creator(d, r->oid));
    }
    for (size_t i = 0; i < n; i++) {
        const PgQuery__DefElem *e = options[i]->def_elem;
        bool is_list = e->arg != NULL && e->arg->node_case == PG_QUERY__NODE__NODE_LIST;
        for (size_t k = 0; is_list && k < e->arg->list->n_items; k++) {
            uint32_t other;
            TRY(role_named(d, e->arg->list->items[k]->role_spec, &other));
            TRY(strcmp(e->defname, "addroleto") == 0
                    ? member_change(d, other, r->oid, true, false)
                    : member_change(d, r->oid, other, is_grant,
                                    strcmp(e->defname, "adminmembers") == 0));
        }
    }
    return NULL;
}

/* ---- statements ---- */

struct status *ddl_create_role(struct ddl *d, const PgQuery__CreateRoleStmt *s)
{
    Sherd__V1__RoleDesc r = SHERD__V1__ROLE_DESC__INIT;
    d->tag = "CREATE ROLE";
    r.name = s->role;
    r.login = s->stmt_type == PG_QUERY__ROLE_STMT_TYPE__ROLESTMT_USER;
    r.is_limited = true;
    char *source = ddl_login_source(d);
    r.login_source = source != NULL ? source : r.login_source;
    TRY(role_options(d, s->options, s->n_options, &r));
    TRY(superuser_to(d, r.superuser, "create superusers"));
    TRY(superuser_to(d, r.replication, "create replication users"));
    TRY(superuser_to(d, r.bypass_rls, "create bypassrls users"));
    TRY(create_role_to(d, "create"));
    TRY(createdb_to(d, r.create_db, "create"));
    TRY(check_new_name(d, s->role));
    TRY(ddl_allocate(d, 1, &r.oid));
    return role_finish(d, &r, s->options, s->n_options, true);
}

struct status *ddl_alter_role(struct ddl *d, const PgQuery__AlterRoleStmt *s)
{
    const Sherd__V1__RoleDesc *old;
    Sherd__V1__RoleDesc *r;
    PgQuery__Node *const *o = s->options;
    size_t n = s->n_options;
    d->tag = "ALTER ROLE";
    TRY(role_of_spec(d, s->role, &old));
    TRY(superuser_to(d, role_is_super(old) || has_option(o, n, "superuser"),
                     "alter superuser roles or change superuser attribute"));
    TRY(superuser_to(d, old->replication || has_option(o, n, "isreplication"),
                     "alter replication roles or change replication attribute"));
    TRY(superuser_to(d, has_option(o, n, "bypassrls"), "change bypassrls attribute"));
    TRY(role_may_alter(d, old, n == 1 && has_option(o, n, "password")));
    TRY(createdb_to(d, has_option(o, n, "createdb"), "alter"));
    TRY(pb_copy(old, d->a, (void **)&r));
    if (has_option(o, n, "canlogin")) { /* from now on it counts */
        r->superuser = role_is_super(old);
        r->is_limited = true;
    }
    TRY(role_options(d, o, n, r));
    if (r->oid == ROLE_FIRST && (!r->superuser || !r->login)) { /* there is no other way back in */
        return status_hint(status_sql(DENIED, "42501",
                                      "role \"%s\" must stay a superuser that can log in", r->name),
                           "sql.access can reject it.");
    }
    return role_finish(d, r, o, n, s->action > 0);
}

/* Besides the role, this changes only the descriptors that still have its name (catalog/role_refs.h). */
static struct status *rename_to(struct ddl *d, const Sherd__V1__RoleDesc *old, char *name)
{
    ddl_compare(d, role_key(d, old->name));
    ddl_delete(d, role_key(d, old->name));
    former_role_put(d,
                    (struct former_role){0, old->oid, arena_strdup(d->a, old->name), old->oid, 0});
    TRY(role_names_follow_rename(d, old, name));
    struct role_list all = roles_of(d->catalog, d->a);
    for (int i = 0; i < all.n; i++) {
        bool is_itself = all.v[i]->oid == old->oid;
        bool has_name = role_refs_have_name(&all.v[i]->base, old->name);
        if (!is_itself && !has_name && all.v[i]->n_revoked_groups == 0) {
            continue;
        }
        Sherd__V1__RoleDesc *r = NULL;
        TRY(pb_copy(all.v[i], d->a, (void **)&r));
        role_names_rename_in(d, r, old, name);
        r->name = is_itself ? name : r->name;
        if (members_rename_revoked(d, r, old->name, name) || is_itself || has_name) {
            role_put(d, r);
        }
    }
    return ddl_apply(d);
}

struct status *role_rename(struct ddl *d, const PgQuery__RenameStmt *s)
{
    const Sherd__V1__RoleDesc *old;
    d->tag = "ALTER ROLE";
    TRY(role_find(d, s->subname, &old));
    if (own_role(d, old) != NULL || old->oid == ROLE_FIRST) {
        return status_new(UNSUPPORTED, "%s user cannot be renamed",
                          old->oid == ddl_hooks(d)->session.login(d->x->env.session) ? "session"
                          : own_role(d, old) != NULL ? own_role(d, old)
                                                     : "first");
    }
    TRY(old->oid < OID_FIRST_OF_USERS ? refuse_reserved(old->name) : NULL);
    TRY(check_new_name(d, s->newname));
    TRY(superuser_to(d, role_is_super(old), "rename superusers"));
    TRY(create_role_to(d, "rename"));
    TRY(admin_to(d, old, "rename"));
    return rename_to(d, old, s->newname);
}

static struct status *drop_role(struct ddl *d, const Sherd__V1__RoleDesc *r)
{
    if (own_role(d, r) != NULL) {
        return status_sql(INVALID, "55006", "%s user cannot be dropped", own_role(d, r));
    }
    TRY(superuser_to(d, role_is_super(r), "drop superusers"));
    TRY(admin_to(d, r, "drop"));
    if (r->oid == ROLE_FIRST ||
        (r->oid < OID_FIRST_OF_USERS && status_consume(refuse_reserved(r->name)))) {
        return status_sql(CONSTRAINT, "2BP01",
                          "cannot drop role %s because it is required by the database system",
                          r->name);
    }
    TRY(role_uses_close(d->f, d->schema, r->oid));
    ddl_compare(d, role_key(d, r->name));
    type_forget_uses(d, r->oid);
    TRY(role_uses_await(d->f, d->schema, r->oid));
    ddl_refresh_catalog(d);
    TRY(owned_leave_temporary_schemas(d, r->oid));
    TRY(owned_refuse_drop(d, r));
    TRY(members_forget(d, r));
    struct access_list settings = access_entries(d->catalog, d->a, ACL_SETTINGS, r->oid);
    for (int i = 0; i < settings.n; i++) {
        access_delete(d, access_id_of(settings.v[i]));
    }
    ddl_delete(d, role_key(d, r->name));
    comments_forget(d, CLASS_PG_AUTHID, r->oid, 0);
    return ddl_apply(d);
}

struct status *ddl_drop_role(struct ddl *d, const PgQuery__DropRoleStmt *s)
{
    d->tag = "DROP ROLE";
    TRY(create_role_to(d, "drop"));
    for (size_t i = 0; i < s->n_roles; i++) {
        const PgQuery__RoleSpec *spec = s->roles[i]->role_spec;
        const Sherd__V1__RoleDesc *r;
        if (spec->roletype != PG_QUERY__ROLE_SPEC_TYPE__ROLESPEC_CSTRING) {
            return status_sql(INVALID, "22023", "cannot use special role specifier in DROP ROLE");
        }
        if (s->missing_ok && catalog_role(d->catalog, slice_str(spec->rolename)) == NULL) {
            ddl_notice(d, "role \"%s\" does not exist, skipping", spec->rolename);
            continue;
        }
        TRY(role_of_spec(d, spec, &r));
        TRY(drop_role(d, r));
    }
    return NULL;
}
