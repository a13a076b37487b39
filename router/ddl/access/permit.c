/*
 * Every schema change of a client starts here. Most statements are checked by their lookups (open.h), and
 * handles.h refuses a change that has had no check. This file has the needs that belong to no lookup, such as
 * those of a new owner. A kind of statement or of object that is not listed is for superusers. What a statement
 * then does by itself (cascades, queries over the rows) needs no privilege.
 */
#include "permit.h"
#include "access.h"
#include "calls.h"
#include "handles.h"

#include "analyze/schema_changes.h"
#include "catalog/search_path.h"
#include "ddl/binding.h"
#include "ddl/index/index_routines.h"
#include "ddl/index/key_names.h"
#include "ddl/search/search.h"
#include "ddl/table/ttl.h"
#include "ddl/type/collations.h"
#include "ddl/type/type.h"
#include "metadata/key_kinds.h"
#include "schema/catalog_lease.h"
#include "schema/read_only.h"
#include "schema/read_set.h"

#define N(x) PG_QUERY__NODE__NODE_##x
#define O(x) PG_QUERY__OBJECT_TYPE__OBJECT_##x

static struct status *superusers_only(const char *what)
{
    return status_sql(DENIED, "42501", "must be superuser to %s", what);
}

struct status *permit_creation(struct ddl *d, uint32_t schema)
{
    return schema != d->x->env.temp_schema
               ? open_object(d, ACL_SCHEMA, schema, RIGHT_CREATE)
               : open_object(d, ACL_DATABASE, d->x->env.database_id, RIGHT_TEMPORARY);
}

struct status *permit_acting_for(struct ddl *d, uint32_t role)
{
    return actor_is(ddl_actor(d), role, MEMBER_SETS)
               ? NULL
               : status_sql(DENIED, "42501", "must be %s \"%s\"",
                            d->x->env.postgres_version >= 17 ? "able to SET ROLE"
                                                             : "member of role",
                            role_name(d->catalog, role));
}

/* ---- objects by their names ---- */

static struct type_ref ref_of(const PgQuery__RangeVar *rv)
{
    return (struct type_ref){rv->schemaname[0] != '\0' ? rv->schemaname : NULL, rv->relname};
}

/* The statement's lookups check all that it needs. It can change nothing that they have not opened. */
static struct status *permit_opens(struct ddl *d, const void *s)
{
    (void)d;
    (void)s;
    return NULL;
}

static const Sherd__V1__TypeDesc *type_named(struct ddl *d, struct type_ref ref)
{
    bool is_array;
    return type_desc_named(&d->x->env, ref.schema, ref.name, &is_array);
}

/* The type, domain or collation that an object's name means; or NULL. */
static const Sherd__V1__TypeDesc *type_object(struct ddl *d, PgQuery__ObjectType type,
                                              const PgQuery__Node *n)
{
    const Sherd__V1__TypeDesc *t = NULL;
    if (type == O(COLLATION)) {
        status_free(collation_made(d, n, NEED_NOTHING, &t));
    } else if (search_type_of_object(type) != 0) {
        status_free(
            search_made(d, search_type_of_object(type), type_ref_node(n), NEED_NOTHING, &t));
    }
    return type == O(TYPE) || type == O(DOMAIN) ? type_named(d, type_ref_node(n)) : t;
}

static struct status *own_named(struct ddl *d, uint32_t kind, const char *name)
{
    struct acl_object o;
    return status_consume(acl_of_name(&d->x->env, kind, name, &o))
               ? NULL
               : open_object(d, kind, o.id.object, NEED_OWNER);
}

static struct status *create_in_database(struct ddl *d)
{
    return open_object(d, ACL_DATABASE, d->x->env.database_id, RIGHT_CREATE);
}

static struct status *may_create_databases(struct ddl *d, const char *what)
{
    const Sherd__V1__RoleDesc *r = catalog_role_by_id(d->catalog, ddl_role(d));
    return r != NULL && r->create_db
               ? NULL
               : status_sql(DENIED, "42501", "permission denied to %s database", what);
}

/* For DROP, COMMENT, OWNER TO and their like, which take many kinds of objects. */
static struct status *permit_kind(PgQuery__ObjectType type)
{
    switch (type) {
    case O(AGGREGATE):
    case O(ATTRIBUTE):
    case O(CAST):
    case O(COLLATION):
    case O(COLUMN):
    case O(DATABASE):
    case O(DOMAIN):
    case O(DOMCONSTRAINT):
    case O(EXTENSION):
    case O(FUNCTION):
    case O(INDEX):
    case O(LARGEOBJECT): /* Its row is checked under its lock (large/statements.c). */
    case O(MATVIEW):
    case O(OPERATOR):
    case O(POLICY):
    case O(PROCEDURE):
    case O(PUBLICATION):
    case O(ROLE):
    case O(ROUTINE):
    case O(RULE):
    case O(SCHEMA):
    case O(SEQUENCE):
    case O(STATISTIC_EXT):
    case O(TABCONSTRAINT):
    case O(TABLE):
    case O(TRIGGER):
    case O(TSCONFIGURATION):
    case O(TSDICTIONARY):
    case O(TYPE):
    case O(VIEW):
        return NULL;
    default:
        return superusers_only("change objects of this kind");
    }
}

/* ---- roles ---- */

/* Statements about roles have finer rules, with PostgreSQL's messages. So a role that lacks the basic `need`
 * only gets no handle, and the statement words the refusal. After a wait, the refusal is `need` itself. */
static struct status *handle_unless(struct ddl *d, struct status *need, enum handle_kind kind,
                                    uint32_t id)
{
    if (d->permit == NULL) {
        return need;
    }
    if (!status_consume(need)) {
        handle_give(d, kind, id);
    }
    return NULL;
}

static struct status *role_denied_unless(bool may)
{
    return may ? NULL : status_sql(DENIED, "42501", "permission denied");
}

/* NULL if there is none, which the statement reports. */
static const Sherd__V1__RoleDesc *peek_role(struct ddl *d, const PgQuery__RoleSpec *spec)
{
    const Sherd__V1__RoleDesc *r = NULL;
    return status_consume(role_of_spec(d, spec, &r)) ? NULL : r;
}

static struct status *permit_createrole(struct ddl *d, const void *s)
{
    (void)s;
    return handle_unless(d, role_denied_unless(ddl_may_create_roles(d)), HANDLE_CREATE_IN, 0);
}

static struct status *permit_role(struct ddl *d, const Sherd__V1__RoleDesc *r)
{
    return r != NULL ? handle_unless(d, role_may_alter(d, r, true), HANDLE_CHANGE, r->oid) : NULL;
}

static struct status *permit_alter_role(struct ddl *d, const PgQuery__AlterRoleStmt *s)
{
    return permit_role(d, peek_role(d, s->role));
}

static struct status *permit_alter_role_set(struct ddl *d, const PgQuery__AlterRoleSetStmt *s)
{
    if (s->role != NULL) {
        return permit_role(d, peek_role(d, s->role));
    }
    return s->database[0] != '\0' ? own_named(d, ACL_DATABASE, s->database)
                                  : superusers_only("alter settings globally");
}

static struct status *permit_grant_role(struct ddl *d, const PgQuery__GrantRoleStmt *s)
{
    for (size_t i = 0; i < s->n_granted_roles; i++) {
        const Sherd__V1__RoleDesc *r =
            catalog_role(d->catalog, slice_str(s->granted_roles[i]->access_priv->priv_name));
        if (r != NULL) {
            bool may = ddl_may_create_roles(d) || actor_is(ddl_actor(d), r->oid, MEMBER_ADMIN);
            TRY(handle_unless(d, role_denied_unless(may), HANDLE_CHANGE, r->oid));
        }
    }
    return NULL;
}

static struct status *permit_owned_by(struct ddl *d, PgQuery__Node *const *roles, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        const Sherd__V1__RoleDesc *r = peek_role(d, roles[i]->role_spec);
        if (r != NULL) {
            bool may = actor_is(ddl_actor(d), r->oid, MEMBER_INHERITS);
            TRY(handle_unless(d, role_denied_unless(may), HANDLE_OWNED_BY, r->oid));
            TRY(handle_unless(d, role_denied_unless(may), HANDLE_CHANGE, r->oid));
        }
    }
    return NULL;
}

static struct status *permit_drop_owned(struct ddl *d, const PgQuery__DropOwnedStmt *s)
{
    return permit_owned_by(d, s->roles, s->n_roles);
}

struct reassignment {
    struct ddl *d;
    uint32_t from, to;
    struct status *st;
};

/* As in PostgreSQL, relations and types are passed on without a check, and other objects as by OWNER TO. */
static bool may_reassign(void *ctx, struct slice key, const void *descriptor)
{
    struct reassignment *r = ctx;
    struct ddl *d = r->d;
    enum key_kind k = key_info_of(key)->kind;
    const Sherd__V1__TypeDesc *t = k == KEY_KIND_TYPE ? descriptor : NULL;
    uint32_t kind = k == KEY_KIND_ROUTINE ? ACL_FUNCTION : k == KEY_KIND_SCHEMA ? ACL_SCHEMA : 0;
    if (t != NULL &&
        (t->kind == SHERD__V1__TYPE_KIND__TYPE_KIND_COLLATION || search_type_of_desc(t) != 0)) {
        kind = ACL_TYPE;
    }
    struct object_place at =
        object_place_of(d, kind, d->x->env.database_id, key_ids_of(key, (struct slice){0}).object);
    if (at.acl.id.kind != 0 && at.acl.owner == r->from) {
        r->st = kind == ACL_SCHEMA
                    ? create_in_database(d)
                    : acl_need_on(actor_in(&d->x->env, r->to), ACL_SCHEMA, at.schema, RIGHT_CREATE);
    }
    return r->st == NULL;
}

static struct status *permit_reassign_owned(struct ddl *d, const PgQuery__ReassignOwnedStmt *s)
{
    const Sherd__V1__RoleDesc *to = peek_role(d, s->newrole);
    for (size_t i = 0; to != NULL && i < s->n_roles; i++) {
        const Sherd__V1__RoleDesc *from = peek_role(d, s->roles[i]->role_spec);
        if (from != NULL && from != to && actor_is(ddl_actor(d), from->oid, MEMBER_INHERITS) &&
            actor_is(ddl_actor(d), to->oid, MEMBER_INHERITS)) {
            struct reassignment r = {.d = d, .from = from->oid, .to = to->oid};
            catalog_each_in_database(d->catalog, d->x->env.database_id, may_reassign, &r);
            TRY(r.st);
        }
    }
    return permit_owned_by(d, s->roles, s->n_roles);
}

/* ---- other statements ---- */

/* The new owner is one that the user may become, and that could have made it there. */
static struct status *may_give(struct ddl *d, const PgQuery__RoleSpec *to, uint32_t owner,
                               uint32_t schema)
{
    const Sherd__V1__RoleDesc *r;
    TRY(role_of_spec(d, to, &r));
    TRY(permit_acting_for(d, r->oid));
    return r->oid == owner
               ? NULL
               : acl_need_on(actor_in(&d->x->env, r->oid), ACL_SCHEMA, schema, RIGHT_CREATE);
}

static struct status *permit_alter_table(struct ddl *d, const PgQuery__AlterTableStmt *s)
{
    struct type_ref ref = ref_of(s->relation);
    struct relation r;
    for (size_t i = 0; i < s->n_cmds; i++) {
        const PgQuery__AlterTableCmd *c = s->cmds[i]->alter_table_cmd;
        if (c->newowner != NULL && relation_by_name(&d->x->env, ref.schema, ref.name, &r)) {
            TRY(may_give(d, c->newowner, acl_of_relation(&d->x->env, &r).owner,
                         relation_schema(&r)));
        }
    }
    return NULL;
}

static struct status *permit_alter_owner(struct ddl *d, const PgQuery__AlterOwnerStmt *s)
{
    const Sherd__V1__TypeDesc *t = type_object(d, s->object_type, s->object);
    TRY(permit_kind(s->object_type));
    if (s->object_type == O(DATABASE) || s->object_type == O(SCHEMA)) {
        TRY(own_named(d, s->object_type == O(SCHEMA) ? ACL_SCHEMA : ACL_DATABASE,
                      node_str(s->object)));
    }
    TRY(t != NULL ? open_object(d, ACL_TYPE, t->id, NEED_OWNER) : NULL); /* reported first */
    TRY(t != NULL ? may_give(d, s->newowner, OWNER_OF(d->catalog, t), t->schema_id)
                  : may_give(d, s->newowner, 0, 0));
    return s->object_type == O(DATABASE) ? may_create_databases(d, "change owner of")
           : s->object_type == O(SCHEMA) ? create_in_database(d)
                                         : NULL;
}

static struct status *permit_rename(struct ddl *d, const PgQuery__RenameStmt *s)
{
    switch (s->rename_type) {
    case O(ROLE): {
        const Sherd__V1__RoleDesc *r = catalog_role(d->catalog, slice_str(s->subname));
        return handle_unless(d, role_denied_unless(ddl_may_create_roles(d)), HANDLE_OWNED_BY,
                             r != NULL ? r->oid : 0);
    }
    case O(DATABASE):
        TRY(own_named(d, ACL_DATABASE, s->subname));
        return may_create_databases(d, "rename");
    default:
        return s->relation == NULL ? permit_kind(s->rename_type) : NULL;
    }
}

static struct status *permit_set_schema(struct ddl *d, const PgQuery__AlterObjectSchemaStmt *s)
{
    (void)d;
    return s->relation == NULL ? permit_kind(s->object_type) : NULL;
}

static struct status *permit_drop(struct ddl *d, const PgQuery__DropStmt *s)
{
    (void)d;
    return permit_kind(s->remove_type);
}

static struct status *permit_create_database(struct ddl *d, const PgQuery__CreatedbStmt *s)
{
    TRY(may_create_databases(d, "create"));
    handle_give(d, HANDLE_CREATE_IN, 0);
    for (size_t i = 0; i < s->n_options; i++) {
        const PgQuery__DefElem *e = s->options[i]->def_elem;
        const char *value = e->arg != NULL ? option_text(d, e) : NULL;
        const Sherd__V1__RoleDesc *r;
        if (value != NULL && strcmp(e->defname, "owner") == 0) {
            TRY(role_find(d, value, &r));
            TRY(permit_acting_for(d, r->oid));
        } else if (value != NULL && strcmp(e->defname, "as_of") == 0) {
            return status_detail(superusers_only("create a database as of a time in the past"),
                                 "It would bring back the privileges and policies of that time.");
        } else if (value != NULL && strcmp(e->defname, "template") == 0 &&
                   strcmp(value, "template1") != 0) {
            const Sherd__V1__DatabaseDesc *from = catalog_database(d->catalog, slice_str(value));
            TRY(from != NULL && from->is_template ? NULL : own_named(d, ACL_DATABASE, value));
        }
    }
    return NULL;
}

static struct status *permit_create_schema(struct ddl *d, const PgQuery__CreateSchemaStmt *s)
{
    TRY(create_in_database(d));
    return s->authrole != NULL ? may_give(d, s->authrole, 0, 0) : NULL;
}

static struct status *permit_alter_members(struct ddl *d,
                                           const PgQuery__AlterExtensionContentsStmt *s)
{
    (void)d;
    return permit_kind(s->objtype);
}

static struct status *permit_alter_database_set(struct ddl *d,
                                                const PgQuery__AlterDatabaseSetStmt *s)
{
    return own_named(d, ACL_DATABASE, s->dbname);
}

static struct status *permit_comment(struct ddl *d, const PgQuery__CommentStmt *s)
{
    if (s->objtype != O(ROLE)) {
        return permit_kind(s->objtype);
    }
    const Sherd__V1__RoleDesc *r = catalog_role(d->catalog, slice_str(node_str(s->object)));
    if (r != NULL) {
        TRY(role_may_alter(d, r, false));
        handle_give(d, HANDLE_CHANGE, r->oid);
    }
    return NULL;
}

static struct status *permit_superusers(struct ddl *d, const void *s)
{
    (void)d;
    (void)s;
    return superusers_only("run this statement");
}

static struct status *permit(struct ddl *d, const PgQuery__Node *n)
{
    switch (n->node_case) {
#define X(node, field, tag, run, check, flags)                                                     \
    case N(node##_STMT):                                                                           \
        return check(d, n->field);
        SCHEMA_CHANGES(X)
#undef X
    default:
        return permit_superusers(d, n);
    }
}

static struct status *permit_statement(struct ddl *d, const PgQuery__Node *n)
{
    if (catalog_role_by_id(d->catalog, ddl_role(d)) == NULL) {
        return status_sql(DENIED, "42501", "permission denied: the session has lost its role");
    }
    TRY(permit(d, n));
    return permit_called_names(d, n);
}

/* ---- after a wait ---- */

static struct status *need_vacuum(struct actor a, const Sherd__V1__TableDesc *t)
{
    return t == NULL || acl_may_maintain(a, t) || actor_is(a, ROLE_DATABASE_OWNER, MEMBER_INHERITS)
               ? NULL
               : acl_need_owner(a, acl_of_table(a.catalog, t));
}

static struct authority authority_in(const struct ddl *d, const struct catalog *c,
                                     struct authority a)
{
    return authority_exempt(ddl_hooks(d)->session.resolve(d->x->env.session, c, a),
                            EXEMPT_SCHEMA_CHANGE);
}

static struct status *permit_in(const struct permit *p, struct catalog *c)
{
    SCOPED_ARENA(a);
    struct exec x = *p->statement->x;
    struct ddl trial = *p->statement;
    x.env.authority = authority_in(p->statement, c, p->by);
    if (authority_is_super(x.env.authority)) {
        return NULL;
    }
    trial.x = &x;
    trial.a = a;
    trial.permit = NULL;
    trial.catalog = x.env.catalog = c;
    ddl_change_init(&trial);
    TRY(need_vacuum(ddl_actor(&trial), catalog_table_by_id(c, p->vacuumed)));
    TRY(opened_check(&trial, p->opened));
    return permit_statement(&trial, p->node);
}

/* The first superuser can lose nothing. */
static bool can_lose(const struct permit *p)
{
    return p != NULL && authority_role(p->by) != ROLE_FIRST;
}

struct status *permit_again(const struct ddl *d)
{
    if (!can_lose(d->permit)) {
        return NULL;
    }
    TRY(catalog_lease_for_names(d->f, d->router, WITHOUT_LEASE_ASK));
    SCOPED_CATALOG(now, d->router);
    struct status *st = now != d->permit->at_start ? permit_in(d->permit, now) : NULL;
    if (status_is(st, STATUS_DENIED) &&
        !status_consume(permit_in(d->permit, d->permit->at_start))) {
        return st;
    }
    status_free(st);
    return NULL;
}

static bool is_less(struct held is, struct held was)
{
    return (was.rights & ~is.rights) != 0 || (was.options & ~is.options) != 0;
}

static bool has_lost_on(struct actor was, struct actor is, uint32_t kind, uint32_t id)
{
    struct acl_object before = acl_of(was.catalog, was.database, kind, id);
    struct acl_object after = acl_of(is.catalog, is.database, kind, id);
    if (before.id.kind == 0 || after.id.kind == 0) {
        return false;
    }
    bool has_lost = is_less(acl_held(is, &after), acl_held(was, &before)) ||
                    (actor_is(was, before.owner, MEMBER_INHERITS) &&
                     !actor_is(is, after.owner, MEMBER_INHERITS));
    for (size_t i = 0; kind == ACL_TABLE && i < before.table->n_columns; i++) {
        uint32_t attnum = (uint32_t)before.table->columns[i]->attnum;
        has_lost |= is_less(acl_held_on_column(is, &after, attnum),
                            acl_held_on_column(was, &before, attnum));
    }
    return has_lost;
}

/* Whose privileges on the locked tables count. In the query of a REFRESH that is the owner. */
static struct actor actor_at(const struct ddl *d, const struct catalog *c)
{
    return actor_of(c, d->x->env.database_id, authority_in(d, c, d->x->env.authority));
}

struct status *permit_locked(const struct ddl *d, uint32_t table_id)
{
    const struct permit *p = d->permit;
    if (p == NULL || d != p->statement) { /* A step with its own transaction cannot start over. */
        return NULL;
    }
    TRY(opened_check_names(d, table_id));
    if (!can_lose(p)) {
        return NULL;
    }
    SCOPED_CATALOG(now, d->router);
    const Sherd__V1__TableDesc *t = now != p->at_start ? catalog_table_by_id(now, table_id) : NULL;
    if (t == NULL) {
        return NULL;
    }
    struct actor was = actor_at(d, p->at_start), is = actor_at(d, now);
    bool has_lost = was.role != is.role || has_lost_on(was, is, ACL_TABLE, t->id) ||
                    has_lost_on(was, is, ACL_SCHEMA, t->schema_id) ||
                    has_lost_on(was, is, ACL_DATABASE, t->database_id);
    return has_lost ? status_new(CONFLICT, "privileges on \"%s\" were revoked by another session",
                                 t->name)
                    : NULL;
}

struct status *permit_vacuum(const struct ddl *d, const Sherd__V1__TableDesc *t)
{
    d->permit->vacuumed = t->id;
    TRY(need_vacuum(ddl_actor(d), t));
    handle_give(d, HANDLE_CHANGE, t->id);
    return permit_again(d);
}

/* ---- running a statement ---- */

/* Whether the statement has done its work outside its transaction, so that an error would undo nothing. */
static bool has_committed(const struct ddl *d, const PgQuery__Node *n, int mark)
{
    return d->schema != NULL && schema_mark(d->schema) == mark &&
           (n->node_case == N(INDEX_STMT) || n->node_case == N(ALTER_TABLE_STMT) ||
            ddl_forbids_block(d->parsed, d->index));
}

/* The owner of the table or domain whose rows the statement may compute with; or 0. */
static uint32_t owner_of_code(struct ddl *d, const PgQuery__Node *n)
{
    if (n->node_case == N(ALTER_DOMAIN_STMT)) {
        const PgQuery__AlterDomainStmt *s = n->alter_domain_stmt;
        const Sherd__V1__TypeDesc *t = type_named(d, type_ref_of(s->type_name, s->n_type_name));
        return t != NULL ? OWNER_OF(d->catalog, t) : 0;
    }
    const PgQuery__RangeVar *rv = n->node_case == N(INDEX_STMT) ? n->index_stmt->relation : NULL;
    rv = n->node_case == N(ALTER_TABLE_STMT) ? n->alter_table_stmt->relation : rv;
    const Sherd__V1__TableDesc *t = rv != NULL ? peek_table(d, rv->schemaname, rv->relname) : NULL;
    return t != NULL ? OWNER_OF(d->catalog, t) : 0;
}

/* `sherd migrate` builds indexes and validates constraints as a superuser. The functions that these call
 * run as the object's owner, as they do in its subscription. */
static struct status *run_with_owners_code(struct ddl *d, const PgQuery__Node *n)
{
    uint32_t owner = ddl_is_super(d) && d->x->env.is_replica ? owner_of_code(d, n) : 0;
    SCOPED_ROLE(scope);
    if (owner != 0 && database_is_fenced(d->router, d->x->env.database_id)) {
        ddl_switch_to_owner(d, owner, &scope);
    }
    return ddl_run(d, n);
}

/* A statement takes its locks when it changes a table. If it fails before that, or finds nothing to do, it may have
 * judged a definition that another transaction is replacing. It then waits, and starts over with CONFLICT. */
static struct status *run_confirmed(struct ddl *d, const PgQuery__Node *n)
{
    const struct ddl_session_hooks *hooks = &ddl_hooks(d)->session;
    struct session *session = d->x->env.session;
    struct ddl_notices said =
        session != NULL ? hooks->mark_notices(session) : (struct ddl_notices){};
    struct status *st = run_with_owners_code(d, n);
    bool may_be_outdated =
        st == NULL ? n->node_case == N(ALTER_TABLE_STMT) || n->node_case == N(INDEX_STMT) ||
                         n->node_case == N(DROP_STMT)
                   : st->code == STATUS_INVALID || st->code == STATUS_NOT_FOUND ||
                         st->code == STATUS_ALREADY_EXISTS || st->code == STATUS_CONSTRAINT ||
                         st->code == STATUS_UNSUPPORTED;
    uint64_t job = may_be_outdated && d->schema != NULL && !d->has_rows
                       ? opened_awaited_job(d, statement_lock_mode(d, n))
                       : 0;
    if (job == 0) {
        return st;
    }
    status_free(st);
    if (session != NULL) { /* It may not be skipping anything after all. */
        hooks->undo_notices(session, said);
    }
    return schema_wait_for_job(d->f, d->schema, job);
}

/* The search path was resolved before the statement began, but is one of its reads. */
static struct read_scope begin_reads(struct ddl *d)
{
    const struct plan_env *env = &d->x->env;
    struct read_scope scope = read_set_begin(d->schema);
    if (scope.schema != NULL && env->session != NULL) {
        (void)search_path_resolve(env_user(env), arena_strndup(d->a, env->user.data, env->user.len),
                                  env->temp_schema,
                                  env->hooks->setting(env->session, "search_path"));
    }
    return scope;
}

struct status *ddl_run_permitted(struct ddl *d, const PgQuery__Node *n)
{
    SCOPED_CATALOG(committed, d->router);
    struct catalog *before = d->catalog;
    bool may_add_field = n->node_case == N(ALTER_TABLE_STMT) && d->schema != NULL;
    int mark = d->schema != NULL ? schema_mark(d->schema) : 0;
    struct permit *outer = d->permit; /* that of CREATE SCHEMA, if this is one of its elements */
    struct permit own = {.statement = d,
                         .node = n,
                         .at_start = committed,
                         .by = d->x->env.authority,
                         .handles = outer != NULL ? outer->handles : handles_create(d->a)};
    d->permit = &own;
    bool has_reads = n->node_case != N(COMMENT_STMT) && n->node_case != N(TRUNCATE_STMT);
    struct read_scope reads = has_reads ? begin_reads(d) : (struct read_scope){};
    struct status *st = ddl_is_super(d) ? NULL : permit_statement(d, n);
    st = st != NULL ? st : run_confirmed(d, n);
    st = read_set_end(d->f, reads, st);
    st = st != NULL || has_committed(d, n, mark) ? st : permit_again(d);
    d->permit = outer;
    TRY(st);
    if (ddl_revokes(n)) {
        ddl_hooks(d)->session.revokes(d->x->env.session);
    }
    TRY(ttls_follow(d, before, n));
    TRY(unbound_queries_check(d, before, n));
    TRY(key_names_follow(d, before, n));
    TRY(may_add_field ? key_fields_follow(d, before, mark) : NULL);
    return index_routines_follow(d);
}
