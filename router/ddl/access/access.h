/* Statements about roles and rights, and the rights that schema changes need. Private to ddl/. */
#ifndef ROUTER_DDL_ACCESS_H
#define ROUTER_DDL_ACCESS_H

#include "ddl/ddl.h"
#include "role_names.h"

#include "catalog/acl.h"
#include "catalog/names.h"

#define CLASS_PG_POLICY 3256

static inline struct actor ddl_actor(const struct ddl *d)
{
    return actor_of(d->catalog, d->x->env.database_id, d->x->env.authority);
}

/* ---- permit.c ---- */
/* ddl_run() of what a client has written, if its role may. */
struct status *ddl_run_permitted(struct ddl *d, const PgQuery__Node *n) STATUS_MUST_CHECK;
struct status *permit_creation(struct ddl *d, uint32_t schema) STATUS_MUST_CHECK;
struct status *permit_acting_for(struct ddl *d, uint32_t role) STATUS_MUST_CHECK;

/* ---- acl_store.c ---- */
struct acl_object acl_of_relation(const struct plan_env *env, const struct relation *r);
/* A schema, database, language or tablespace; an error when there is none. */
struct status *acl_of_name(const struct plan_env *env, uint32_t kind, const char *name,
                           struct acl_object *out) STATUS_MUST_CHECK;
/* 0: there is none of that name. */
uint32_t acl_attnum(const struct acl_object *table, const char *column);
struct access_id access_id_of(const Sherd__V1__AccessDesc *x);
struct access_list {
    int n;
    const Sherd__V1__AccessDesc **v;
};
/* With kind 0, the entries that have `object` as any of their ids, a role's too; with both 0, all. */
struct access_list access_entries(const struct catalog *c, struct arena *a, uint32_t kind,
                                  uint32_t object);
/* Joins the item to that of the same grantee and grantor, or appends it. */
void acl_add(struct arena *a, struct acl *list, struct acl_item item);
void acl_sort(struct acl list);
/* The list of an object that has got another owner. */
struct acl acl_passed(struct arena *a, struct acl list, uint32_t from, uint32_t to);
/* These add to the change. Items without rights are left out. */
void access_put(struct ddl *d, struct access_id id, Sherd__V1__AccessDesc *x);
void access_delete(struct ddl *d, struct access_id id);
void acl_put(struct ddl *d, struct access_id id, struct acl list);
/* Completes the change, whatever statement has made it: new objects get their default privileges,
 * privileges follow a new owner and go with their object. */
void acl_follow(struct ddl *d);

/* ---- grant.c ---- */
/* Its oid; ROLE_PUBLIC is one. */
struct status *grantee_named(struct ddl *d, const PgQuery__RoleSpec *r,
                             uint32_t *out) STATUS_MUST_CHECK;
/* Adds to the change: the role has nothing in x any more, nor anybody through it. */
struct status *grants_forget_role(struct ddl *d, const Sherd__V1__AccessDesc *x,
                                  uint32_t role) STATUS_MUST_CHECK;

/* The role has nothing in the list any more, nor anybody through it. */
struct status *grants_take_from(struct ddl *d, struct acl list, uint32_t owner,
                                uint32_t role) STATUS_MUST_CHECK;

/* ---- roles.c, role_label.c, role_members.c, role_settings.c ---- */
struct status *ddl_security_label(struct ddl *d, const PgQuery__SecLabelStmt *s) STATUS_MUST_CHECK;
struct status *role_find(struct ddl *d, const char *name,
                         const Sherd__V1__RoleDesc **out) STATUS_MUST_CHECK;
struct status *role_of_spec(struct ddl *d, const PgQuery__RoleSpec *r,
                            const Sherd__V1__RoleDesc **out) STATUS_MUST_CHECK;
void role_put(struct ddl *d, const Sherd__V1__RoleDesc *r);
bool ddl_may_create_roles(const struct ddl *d);
/* Whether the current role's CREATEROLE follows the rules of PostgreSQL 16. */
bool createrole_needs_admin(const struct ddl *d);
/* Adds to the change: these rules also apply to that role. */
void createrole_pass_limit(struct ddl *d, uint32_t role);
/* Gives the current role the ADMIN option, and nothing else, on a role that it has created. */
struct status *member_add_creator(struct ddl *d, uint32_t of) STATUS_MUST_CHECK;
/* A superuser is altered by superusers; others with CREATEROLE, or by themselves if by_itself. */
struct status *role_may_alter(struct ddl *d, const Sherd__V1__RoleDesc *r,
                              bool by_itself) STATUS_MUST_CHECK;
struct status *role_rename(struct ddl *d, const PgQuery__RenameStmt *s) STATUS_MUST_CHECK;
/* GRANT `of` TO member, or REVOKE; admin: WITH ADMIN OPTION, ADMIN OPTION FOR. */
struct status *member_change(struct ddl *d, uint32_t of, uint32_t member, bool is_grant,
                             bool admin) STATUS_MUST_CHECK;
/* Gives each of r's memberships the INHERIT option that it has now, so r's attribute no longer counts. */
void members_keep_inheritance(struct ddl *d, Sherd__V1__RoleDesc *r);
/* Adds to the change: no other role refers to this one any more. */
struct status *members_forget(struct ddl *d, const Sherd__V1__RoleDesc *role) STATUS_MUST_CHECK;
/* Replaces a name in r's revoked_groups, and returns whether it was there. With NULL it is only removed. */
bool members_rename_revoked(struct ddl *d, Sherd__V1__RoleDesc *r, const char *name,
                            const char *new_name);
struct status *ddl_alter_role_set(struct ddl *d,
                                  const PgQuery__AlterRoleSetStmt *s) STATUS_MUST_CHECK;
struct status *ddl_alter_system(struct ddl *d, const PgQuery__AlterSystemStmt *s) STATUS_MUST_CHECK;
struct status *ddl_alter_database_set(struct ddl *d,
                                      const PgQuery__AlterDatabaseSetStmt *s) STATUS_MUST_CHECK;

/* ---- owned.c ---- */
/* 2BP01 while it owns something, or privileges or policies name it. */
struct status *owned_refuse_drop(struct ddl *d, const Sherd__V1__RoleDesc *r) STATUS_MUST_CHECK;
/* Gives the role's temporary schemas to the first role, which owns them all in PostgreSQL. */
struct status *owned_leave_temporary_schemas(struct ddl *d, uint32_t role) STATUS_MUST_CHECK;
/* Adds to the change: a copy of a descriptor of any kind that differs only in its roles. */
void owned_put(struct ddl *d, struct slice key, const void *old, void *copy);
struct status *ddl_reassign_owned(struct ddl *d,
                                  const PgQuery__ReassignOwnedStmt *s) STATUS_MUST_CHECK;
struct status *ddl_drop_owned(struct ddl *d, const PgQuery__DropOwnedStmt *s) STATUS_MUST_CHECK;

/* ---- policy.c, policy_follow.c ---- */
struct status *ddl_create_policy(struct ddl *d,
                                 const PgQuery__CreatePolicyStmt *s) STATUS_MUST_CHECK;
struct status *ddl_alter_policy(struct ddl *d, const PgQuery__AlterPolicyStmt *s) STATUS_MUST_CHECK;
struct status *policy_rename(struct ddl *d, const PgQuery__RenameStmt *s) STATUS_MUST_CHECK;
struct status *policy_drop(struct ddl *d, const PgQuery__DropStmt *s) STATUS_MUST_CHECK;
/* Of COMMENT ON POLICY: ([schema,] table, name). */
struct status *policy_oid(struct ddl *d, const PgQuery__List *names,
                          uint32_t *out) STATUS_MUST_CHECK;
/* ENABLE, DISABLE, FORCE and NO FORCE ROW LEVEL SECURITY. */
struct status *policy_switch(struct ddl *d, const Sherd__V1__TableDesc *old,
                             PgQuery__AlterTableType how) STATUS_MUST_CHECK;
void policy_remove(struct ddl *d, Sherd__V1__TableDesc *t, size_t at);

#endif
