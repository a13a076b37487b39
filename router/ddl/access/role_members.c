/* Who is a member of whom: each role lists the roles that it is in. */
#include "access.h"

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

static struct status *may_change(struct ddl *d, const Sherd__V1__RoleDesc *of)
{
    if (role_is_super(of) && d->role != 0) {
        return status_sql(DENIED, "42501", "must be superuser to alter superusers");
    }
    return ddl_may_create_roles(d) || actor_is(ddl_actor(d), of->oid, MEMBER_ADMIN)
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

struct status *member_change(struct ddl *d, const char *of, const char *member, bool is_grant,
                             bool admin)
{
    const Sherd__V1__RoleDesc *group, *old;
    Sherd__V1__RoleDesc *r;
    TRY(role_find(d, of, &group));
    TRY(role_find(d, member, &old));
    TRY(may_change(d, group));
    TRY(is_grant ? may_join(d, group, old) : NULL);
    TRY(pb_copy(old, d->a, (void **)&r));
    bool is_other =
        (is_grant || !admin) && set_listed(d, &r->member_of, &r->n_member_of, of, is_grant);
    is_other |= (!is_grant || admin) && set_listed(d, &r->admin_of, &r->n_admin_of, of, is_grant);
    if (is_other) {
        role_put(d, r);
        role_put(d, group); /* who drops or renames it at this moment has to see the new member */
        return ddl_apply(d);
    }
    if (is_grant) {
        ddl_notice(d, "role \"%s\" is already a member of role \"%s\"", member, of);
    } else if (!admin) {
        env_notice(
            &d->x->env,
            status_sql(INVALID, "01000", "role \"%s\" is not a member of role \"%s\"", member, of),
            "WARNING");
    }
    return NULL;
}

struct status *members_follow(struct ddl *d, const char *role, char *new_name)
{
    struct role_list l = roles_of(d->catalog, d->a);
    for (int i = 0; i < l.n; i++) {
        Sherd__V1__RoleDesc *r;
        TRY(pb_copy(l.v[i], d->a, (void **)&r));
        bool is_admin = set_listed(d, &r->admin_of, &r->n_admin_of, role, false);
        if (!set_listed(d, &r->member_of, &r->n_member_of, role, false)) {
            continue;
        }
        if (new_name != NULL) {
            set_listed(d, &r->member_of, &r->n_member_of, new_name, true);
            set_listed(d, &r->admin_of, &r->n_admin_of, new_name, is_admin);
        }
        role_put(d, r);
    }
    return NULL;
}

struct status *ddl_grant_role(struct ddl *d, const PgQuery__GrantRoleStmt *s)
{
    const Sherd__V1__RoleDesc *by = NULL;
    d->tag = s->is_grant ? "GRANT ROLE" : "REVOKE ROLE";
    TRY(s->grantor != NULL ? role_of_spec(d, s->grantor, &by) : NULL);
    if (by != NULL && s->is_grant && d->role != 0 && d->role != by->oid) {
        return status_sql(DENIED, "42501", "must be superuser to set grantor");
    }
    for (size_t i = 0; i < s->n_opt; i++) {
        const PgQuery__DefElem *e = s->opt[i]->def_elem;
        if (strcmp(e->defname, "admin") != 0 || e->arg->boolean->boolval != s->is_grant) {
            return status_new(UNSUPPORTED, "role option \"%s\" is not supported", e->defname);
        }
    }
    for (size_t i = 0; i < s->n_granted_roles; i++) {
        const PgQuery__AccessPriv *of = s->granted_roles[i]->access_priv;
        if (of->n_cols > 0) {
            return status_sql(INVALID, "0LP01",
                              "column names cannot be included in GRANT/REVOKE ROLE");
        }
        for (size_t k = 0; k < s->n_grantee_roles; k++) {
            char *name;
            TRY(role_named(d, s->grantee_roles[k]->role_spec, &name));
            TRY(member_change(d, of->priv_name, name, s->is_grant, s->n_opt > 0));
        }
    }
    return NULL;
}
