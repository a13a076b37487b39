/*
 * GRANT, REVOKE and ALTER DEFAULT PRIVILEGES. Each item of a list remembers its grantor: a role
 * takes back only what it has given, and what was passed on goes with the option that it rests on.
 */
#include "access.h"

#include "catalog/extension.h"
#include "catalog/mentions.h"
#include "ddl/access/handles.h"
#include "ddl/large/statements.h"
#include "ddl/routine/routine.h"
#include "ddl/type/type.h"
#include "router_internal.h"

#define O(x) PG_QUERY__OBJECT_TYPE__OBJECT_##x

struct granting {
    struct ddl *d;
    const PgQuery__GrantStmt *s;
    uint32_t kind;
    uint32_t rights; /* those without a list of columns */
    uint32_t *grantees;
};

struct status *grantee_named(struct ddl *d, const PgQuery__RoleSpec *r, uint32_t *out)
{
    const Sherd__V1__RoleDesc *role = NULL;
    TRY(r->roletype != PG_QUERY__ROLE_SPEC_TYPE__ROLESPEC_PUBLIC ? role_of_spec(d, r, &role)
                                                                 : NULL);
    *out = role != NULL ? role->oid : ROLE_PUBLIC;
    return NULL;
}

/* ---- lists ---- */

/* Takes what.rights and what.options from the item, and what its grantee has passed on by them. */
static struct status *take_back(struct ddl *d, struct acl list, uint32_t owner,
                                struct acl_item what, bool cascade)
{
    uint32_t lost = 0;
    TRY(analyze_stack_check());
    for (int i = 0; i < list.n; i++) {
        if (list.v[i].grantee == what.grantee && list.v[i].grantor == what.grantor) {
            lost = list.v[i].options & what.options;
            list.v[i].rights &= ~what.rights;
            list.v[i].options &= ~what.options;
        }
    }
    lost &= lost != 0 ? ~acl_held_in(actor_in(&d->x->env, what.grantee), list, owner).options : 0;
    for (int i = 0; i < list.n; i++) {
        if (list.v[i].grantor != what.grantee || (list.v[i].rights & lost) == 0) {
            continue;
        }
        if (!cascade) {
            return status_hint(status_sql(CONSTRAINT, "2BP01", "dependent privileges exist"),
                               "Use CASCADE to revoke them too.");
        }
        TRY(take_back(d, list, owner,
                      (struct acl_item){list.v[i].grantee, what.grantee, lost, lost}, true));
    }
    return NULL;
}

struct status *grants_take_from(struct ddl *d, struct acl list, uint32_t owner, uint32_t role)
{
    for (int i = 0; i < list.n; i++) {
        TRY(list.v[i].grantee == role ? take_back(d, list, owner, list.v[i], true) : NULL);
    }
    return NULL;
}

struct status *grants_forget_role(struct ddl *d, const Sherd__V1__AccessDesc *x, uint32_t role)
{
    struct acl list = acl_stored(d->a, x);
    uint32_t kind = x->kind == ACL_COLUMN ? ACL_TABLE : x->kind;
    TRY(grants_take_from(d, list, acl_of(d->catalog, x->database_id, kind, x->object_id).owner,
                         role));
    for (int i = 0; i < list.n; i++) { /* columns that it has granted by an option on the table */
        list.v[i].rights = list.v[i].grantor == role ? 0 : list.v[i].rights;
    }
    acl_put(d, access_id_of(x), list);
    return NULL;
}

/* Two that hold an option from each other could never lose it. */
static struct status *refuse_circle(struct ddl *d, struct acl list, uint32_t owner,
                                    struct acl_item item)
{
    if (item.grantee == ROLE_PUBLIC) {
        return status_sql(INVALID, "0LP01", "grant options can only be granted to roles");
    }
    struct actor grantor = actor_in(&d->x->env, item.grantor);
    struct acl without = {list.n, ARENA_ARRAY(d->a, struct acl_item, list.n + 1)};
    memcpy(without.v, list.v, sizeof(item) * (size_t)list.n);
    TRY(grants_take_from(d, without, owner, item.grantee));
    return (item.options & ~acl_held_in(grantor, without, owner).options) == 0
               ? NULL
               : status_sql(INVALID, "0LP01",
                            "grant options cannot be granted back to your own grantor");
}

static struct status *change_list(const struct granting *g, struct acl *list, uint32_t owner,
                                  uint32_t grantor, uint32_t rights)
{
    const PgQuery__GrantStmt *s = g->s;
    for (size_t i = 0; i < s->n_grantees; i++) {
        struct acl_item item = {g->grantees[i], grantor,
                                s->is_grant || !s->grant_option ? rights : 0,
                                !s->is_grant || s->grant_option ? rights : 0};
        if (s->is_grant && s->n_privileges == 0 && item.grantee == owner && grantor == owner) {
            item.rights |= (rights & RIGHT_TRIGGER) != 0 ? RIGHT_MAINTAIN : 0; /* ALL, on a table */
        }
        if (s->is_grant) {
            TRY(s->grant_option ? refuse_circle(g->d, *list, owner, item) : NULL);
            acl_add(g->d->a, list, item);
        } else {
            TRY(take_back(g->d, *list, owner, item,
                          s->behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE));
        }
    }
    return NULL;
}

/* ---- one object ---- */

/* In whose name the user acts, and which of the rights that one may pass on: the owner's, or else
 * that of its roles which has most of the options. */
static struct acl_item best_grantor(struct actor user, struct acl list, uint32_t owner,
                                    uint32_t rights)
{
    if (actor_is(user, owner, MEMBER_INHERITS)) {
        return (struct acl_item){.grantor = owner, .options = rights};
    }
    struct acl_item best = {.grantor = user.role};
    for (int i = 0; i < list.n; i++) {
        uint32_t role = list.v[i].grantee, options = 0;
        if (list.v[i].options == 0 || !actor_is_member(user, role, MEMBER_INHERITS)) {
            continue;
        }
        for (int k = 0; k < list.n; k++) {
            options |= list.v[k].grantee == role ? list.v[k].options & rights : 0;
        }
        if (__builtin_popcount(options) + (role == user.role) > __builtin_popcount(best.options)) {
            best = (struct acl_item){.grantor = role, .options = options};
        }
    }
    return best;
}

static void warn(const struct granting *g, bool is_none, const char *of)
{
    bool is_grant = g->s->is_grant;
    env_notice(&g->d->x->env,
               status_sql(INVALID, is_grant ? "01007" : "01006", "%s privileges %s for %s",
                          is_none ? "no" : "not all",
                          is_grant ? "were granted" : "could be revoked", of),
               "WARNING");
}

/* attnum 0: the object itself. column: its name; NULL when the statement does not name it. */
static struct status *change(const struct granting *g, const struct acl_object *whole,
                             uint32_t attnum, const char *column, uint32_t rights)
{
    struct ddl *d = g->d;
    struct actor user = ddl_actor(d);
    struct acl_object o = attnum != 0 ? acl_of_column(whole, attnum) : *whole;
    struct acl list = acl_get(d->a, d->catalog, &o), all = acl_get(d->a, d->catalog, whole);
    for (int i = 0; attnum != 0 && i < list.n; i++) {
        acl_add(d->a, &all, list.v[i]);
    }
    struct acl_item by = best_grantor(user, all, o.owner, rights);
    const char *of = column != NULL
                         ? arena_printf(d->a, "column \"%s\" of relation \"%s\"", column, o.name)
                         : arena_printf(d->a, "\"%s\"", o.name);
    if (by.options == 0 && (acl_held(user, whole).rights | acl_held(user, &o).rights) == 0) {
        return column != NULL ? status_sql(DENIED, "42501", "permission denied for %s", of)
                              : acl_denied(&o);
    }
    if ((attnum == 0 || column != NULL) &&
        (by.options == 0 || (by.options != rights && g->s->n_privileges > 0))) {
        warn(g, by.options == 0, of);
    }
    TRY(open_object(d, whole->id.kind, whole->id.object, NEED_ANY_RIGHT));
    TRY(change_list(g, &list, o.owner, by.grantor, by.options));
    acl_put(d, o.id, list);
    return attnum != 0 ? ddl_apply(d) : NULL; /* a column may be named again */
}

static struct status *rights_of(const PgQuery__AccessPriv *p, uint32_t allowed, const char *noun,
                                uint32_t *out)
{
    *out = p->priv_name[0] == '\0' ? allowed : right_named(slice_str(p->priv_name));
    if (*out == 0 && strcmp(p->priv_name, "rule") != 0) { /* of old dumps */
        return status_sql(INVALID, "42601", "unrecognized privilege type \"%s\"", p->priv_name);
    }
    return (*out & ~allowed) == 0
               ? NULL
               : status_sql(INVALID, "0LP01", "invalid privilege type %s for %s",
                            *out == RIGHT_TEMPORARY ? "TEMP" : right_name(*out), noun);
}

static struct status *change_columns(const struct granting *g, const struct acl_object *o)
{
    uint32_t implied = g->s->is_grant ? 0 : g->rights & acl_kind_rights(ACL_COLUMN);
    struct access_list l = access_entries(g->d->catalog, g->d->a, ACL_COLUMN, o->id.object);
    for (int i = 0; implied != 0 && i < l.n; i++) {
        TRY(change(g, o, l.v[i]->sub_id, NULL, implied));
    }
    for (size_t i = 0; i < g->s->n_privileges; i++) {
        const PgQuery__AccessPriv *p = g->s->privileges[i]->access_priv;
        for (size_t k = 0; k < p->n_cols; k++) {
            const char *name = node_str(p->cols[k]);
            uint32_t rights, attnum = acl_attnum(o, name);
            TRY(rights_of(p, acl_kind_rights(ACL_COLUMN), "column", &rights));
            if (attnum == 0) {
                return status_sql(NOT_FOUND, "42703",
                                  "column \"%s\" of relation \"%s\" does not exist", name, o->name);
            }
            TRY(change(g, o, attnum, name, rights));
        }
    }
    return NULL;
}

/* What ALL means. As PostgreSQL 15 it grants no MAINTAIN, which that version cannot show. */
static uint32_t all_privileges(const struct granting *g, uint32_t kind)
{
    bool has_maintain = !g->s->is_grant || g->d->x->env.postgres_version >= 17;
    return acl_kind_rights(kind) & ~(has_maintain ? 0 : (uint32_t)RIGHT_MAINTAIN);
}

static struct status *change_object(const struct granting *g, struct acl_object o)
{
    uint32_t all = acl_kind_rights(o.id.kind);
    uint32_t rights = g->s->n_privileges == 0 ? all_privileges(g, o.id.kind) : g->rights;
    if ((rights & ~all) != 0 && o.id.kind == ACL_TABLE) {
        return status_sql(INVALID, "0LP01", "invalid privilege type USAGE for table");
    }
    if ((rights & ~all) != 0) { /* ON TABLE takes sequences too */
        env_notice(&g->d->x->env,
                   status_sql(INVALID, "0LP01",
                              "sequence \"%s\" only supports USAGE, SELECT, and UPDATE privileges",
                              o.name),
                   "WARNING");
    }
    TRY((rights & all) != 0 ? change(g, &o, 0, NULL, rights & all) : NULL);
    return g->kind == ACL_TABLE ? change_columns(g, &o) : NULL;
}

/* ---- what is named ---- */

static struct status *on_relation(const struct granting *g, const PgQuery__RangeVar *rv)
{
    const struct plan_env *env = &g->d->x->env;
    bool has_schema = rv->schemaname[0] != '\0';
    struct relation r;
    if (!relation_by_name(env, has_schema ? rv->schemaname : NULL, rv->relname, &r)) {
        return status_sql(NOT_FOUND, "42P01", "relation \"%s%s%s\" does not exist", rv->schemaname,
                          has_schema ? "." : "", rv->relname);
    }
    struct acl_object o = acl_of_relation(env, &r);
    if (r.index != NULL || o.id.kind == 0 || (g->kind == ACL_SEQUENCE && r.sequence == NULL)) {
        return status_sql(INVALID, "42809", "\"%s\" is %s", rv->relname,
                          r.index != NULL  ? "an index"
                          : o.id.kind == 0 ? "a composite type"
                                           : "not a sequence");
    }
    return change_object(g, o);
}

static struct status *on_type(const struct granting *g, const PgQuery__Node *n)
{
    const struct plan_env *env = &g->d->x->env;
    struct type_ref ref = type_ref_node(n);
    bool is_array = false;
    const Sherd__V1__TypeDesc *t = type_desc_named(env, ref.schema, ref.name, &is_array);
    if (t != NULL && is_array) {
        return status_hint(status_sql(INVALID, "0LP01", "cannot set privileges of array types"),
                           "Set the privileges of the element type instead.");
    }
    if (t != NULL && catalog_table_by_id(env->catalog, t->id) != NULL) {
        TRY(open_qualifier(g->d, ref.schema));
        TRY(version_need(meta_version(g->d->router->meta), FEATURE_ROW_TYPE_RIGHTS));
    } else {
        TRY(type_ref_find(g->d, ref, NEED_NOTHING, &t)); /* change() opens it. */
    }
    if (g->s->objtype == O(DOMAIN) && t->kind != SHERD__V1__TYPE_KIND__TYPE_KIND_DOMAIN) {
        return status_sql(INVALID, "42809", "\"%s\" is not a domain", t->name);
    }
    return change_object(g, acl_of(env->catalog, env->database_id, ACL_TYPE, t->id));
}

static struct status *change_function(const struct granting *g, uint32_t oid)
{
    return change_object(g, acl_of(g->d->catalog, g->d->x->env.database_id, ACL_FUNCTION, oid));
}

static struct status *on_function(const struct granting *g, const PgQuery__ObjectWithArgs *name)
{
    struct named_routine found;
    TRY(routine_find(g->d, g->s->objtype, name, &found));
    return change_function(g, found.desc != NULL ? found.desc->id : found.built_in->id);
}

static struct status *on_functions_in(const struct granting *g, uint32_t schema)
{
    const struct plan_env *env = &g->d->x->env;
    struct mentioners all = schema_contents(env->catalog, g->d->a, env->database_id, schema);
    for (int i = 0; i < all.n; i++) {
        const Sherd__V1__RoutineDesc *r = hit_routine(&all.v[i]);
        if (r != NULL && routine_is_in_pg_proc(r) &&
            (g->s->objtype == O(ROUTINE) ||
             (g->s->objtype == O(PROCEDURE)) == routine_is_procedure(r))) {
            TRY(change_function(g, r->id));
        }
    }
    for (size_t i = 0; g->s->objtype != O(PROCEDURE) && i < func_count(); i++) {
        enum extension e = extension_of(func_at(i)->id);
        const Sherd__V1__ExtensionDesc *x = extension_desc(env, e);
        uint32_t home = x != NULL && x->schema_id != 0 ? x->schema_id : SCHEMA_OID_PG_CATALOG;
        if (home == schema && (x != NULL || e == EXTENSION_NONE)) {
            TRY(change_function(g, func_at(i)->id));
        }
    }
    return NULL;
}

/* Its list is in its row. */
static struct status *on_large_object(void *ctx, const struct large_privileges *o)
{
    const struct granting *g = ctx;
    struct actor user = ddl_actor(g->d);
    struct acl_item by = best_grantor(user, *o->acl, o->owner, g->rights);
    if (by.options == 0 && g->rights != 0 && acl_held_in(user, *o->acl, o->owner).rights == 0) {
        return status_sql(DENIED, "42501", "permission denied for large object %u", o->oid);
    }
    if (by.options == 0 || (by.options != g->rights && g->s->n_privileges > 0)) {
        warn(g, by.options == 0, arena_printf(g->d->a, "\"large object %u\"", o->oid));
    }
    return change_list(g, o->acl, o->owner, by.grantor, by.options);
}

static struct status *on_all_in(const struct granting *g, const char *name)
{
    struct ddl *d = g->d;
    struct acl_object schema;
    uint32_t db = d->x->env.database_id;
    TRY(acl_of_name(&d->x->env, ACL_SCHEMA, name, &schema));
    TRY(acl_need(ddl_actor(d), schema, RIGHT_USAGE));
    if (g->kind == ACL_FUNCTION) {
        return on_functions_in(g, schema.id.object);
    }
    struct mentioners all = schema_contents(d->catalog, d->a, db, schema.id.object);
    for (int i = 0; g->kind == ACL_TABLE && i < all.n; i++) {
        const Sherd__V1__TableDesc *t = hit_table(&all.v[i]);
        TRY(t != NULL ? change_object(g, acl_of_table(d->catalog, t)) : NULL);
    }
    for (int i = 0; g->kind == ACL_TABLE && i < system_table_count(); i++) {
        const struct system_table *t = system_table_at(i);
        TRY(system_schema_oid(t) == schema.id.object ? change_object(g, acl_of_system(db, t))
                                                     : NULL);
    }
    for (int i = 0; g->kind == ACL_SEQUENCE && i < all.n; i++) {
        TRY(hit_sequence(&all.v[i]) != NULL
                ? change_object(g, acl_of(d->catalog, db, ACL_SEQUENCE, all.v[i].id))
                : NULL);
    }
    return NULL;
}

static struct status *on_object(const struct granting *g, const PgQuery__Node *n)
{
    struct acl_object o;
    switch (g->kind) {
    case ACL_TABLE:
    case ACL_SEQUENCE:
        return on_relation(g, n->range_var);
    case ACL_TYPE:
        return on_type(g, n);
    case ACL_FUNCTION:
        return on_function(g, n->object_with_args);
    case ACL_LARGE_OBJECT:
        return large_change_privileges(g->d, n, on_large_object, (void *)g);
    default:
        TRY(acl_of_name(&g->d->x->env, g->kind, node_str(n), &o));
        return change_object(g, o);
    }
}

/* ---- statements ---- */

static struct status *granting_init(struct granting *g, struct ddl *d, const PgQuery__GrantStmt *s)
{
    static const struct {
        PgQuery__ObjectType type;
        uint32_t kind;
        const char *noun;
    } kinds[] = {{O(TABLE), ACL_TABLE, "relation"},
                 {O(SEQUENCE), ACL_SEQUENCE, "sequence"},
                 {O(SCHEMA), ACL_SCHEMA, "schema"},
                 {O(DATABASE), ACL_DATABASE, "database"},
                 {O(TYPE), ACL_TYPE, "type"},
                 {O(DOMAIN), ACL_TYPE, "domain"},
                 {O(FUNCTION), ACL_FUNCTION, "function"},
                 {O(PROCEDURE), ACL_FUNCTION, "procedure"},
                 {O(ROUTINE), ACL_FUNCTION, "routine"},
                 {O(LANGUAGE), ACL_LANGUAGE, "language"},
                 {O(LARGEOBJECT), ACL_LARGE_OBJECT, "large object"},
                 {O(TABLESPACE), ACL_TABLESPACE, "tablespace"}};
    const char *noun = NULL;
    *g = (struct granting){
        .d = d, .s = s, .grantees = ARENA_ARRAY(d->a, uint32_t, s->n_grantees + 1)};
    for (size_t i = 0; i < sizeof(kinds) / sizeof(*kinds); i++) {
        if (kinds[i].type == s->objtype) {
            g->kind = kinds[i].kind;
            noun = kinds[i].noun;
        }
    }
    if (noun == NULL) {
        return status_hint(
            status_new(UNSUPPORTED, "privileges on objects of this kind are not supported"),
            "Tables, views, columns, sequences, types, schemas, databases and large objects have "
            "them.");
    }
    for (size_t i = 0; i < s->n_grantees; i++) {
        TRY(grantee_named(d, s->grantees[i]->role_spec, &g->grantees[i]));
    }
    bool is_default = s->targtype == PG_QUERY__GRANT_TARGET_TYPE__ACL_TARGET_DEFAULTS;
    bool is_relation = g->kind == ACL_TABLE && !is_default;
    g->rights = s->n_privileges == 0 ? all_privileges(g, g->kind) : 0;
    for (size_t i = 0; i < s->n_privileges; i++) {
        const PgQuery__AccessPriv *p = s->privileges[i]->access_priv;
        uint32_t right = 0;
        if (p->n_cols > 0 && !is_relation) {
            return status_sql(INVALID, "0LP01",
                              is_default ? "default privileges cannot be set for columns"
                                         : "column privileges are only valid for relations");
        }
        TRY(p->n_cols > 0 ? NULL
                          : rights_of(p, acl_kind_rights(g->kind) | (is_relation ? RIGHT_USAGE : 0),
                                      noun, &right));
        g->rights |= right;
    }
    return NULL;
}

struct status *ddl_grant(struct ddl *d, const PgQuery__GrantStmt *s)
{
    struct granting g;
    uint32_t by = 0;
    d->tag = s->is_grant ? "GRANT" : "REVOKE";
    TRY(s->grantor != NULL ? role_named(d, s->grantor, &by) : NULL);
    if (by != 0 && by != d->user) {
        return status_new(UNSUPPORTED, "grantor must be current user");
    }
    TRY(granting_init(&g, d, s));
    for (size_t i = 0; i < s->n_objects; i++) {
        TRY(s->targtype == PG_QUERY__GRANT_TARGET_TYPE__ACL_TARGET_OBJECT
                ? on_object(&g, s->objects[i])
                : on_all_in(&g, node_str(s->objects[i])));
    }
    return ddl_apply(d);
}

/* Those of a schema are added to the others, so they begin empty. */
static struct status *change_defaults(const struct granting *g, uint32_t role,
                                      const PgQuery__List *schemas)
{
    struct ddl *d = g->d;
    for (size_t i = 0; i < (schemas != NULL ? schemas->n_items : 1); i++) {
        struct acl_object schema = {0};
        TRY(schemas != NULL
                ? acl_of_name(&d->x->env, ACL_SCHEMA, node_str(schemas->items[i]), &schema)
                : NULL);
        struct access_id id = {ACL_DEFAULTS | g->kind, role, schema.id.object,
                               d->x->env.database_id};
        const Sherd__V1__AccessDesc *x = catalog_access(d->catalog, id);
        struct acl_item usual[2];
        struct acl list = acl_stored(d->a, x);
        for (int k = x == NULL && schemas == NULL ? acl_built_in(g->kind, role, usual) : 0;
             k-- > 0;) {
            acl_add(d->a, &list, usual[k]);
        }
        TRY(change_list(g, &list, role, role, g->rights));
        acl_sort(list);
        acl_put(d, id, list);
    }
    return NULL;
}

struct status *ddl_default_privileges(struct ddl *d, const PgQuery__AlterDefaultPrivilegesStmt *s)
{
    const PgQuery__List *roles = NULL, *schemas = NULL;
    struct granting g;
    d->tag = "ALTER DEFAULT PRIVILEGES";
    for (size_t i = 0; i < s->n_options; i++) {
        const PgQuery__DefElem *e = s->options[i]->def_elem;
        const PgQuery__List **list = strcmp(e->defname, "roles") == 0 ? &roles : &schemas;
        if (*list != NULL) {
            return status_sql(INVALID, "42601", "conflicting or redundant options");
        }
        *list = e->arg->list;
    }
    TRY(granting_init(&g, d, s->action));
    if (g.kind == ACL_SCHEMA && schemas != NULL) {
        return status_sql(INVALID, "0LP01",
                          "cannot use IN SCHEMA clause when using GRANT/REVOKE ON SCHEMAS");
    }
    const PgQuery__RoleSpec self = {.roletype = PG_QUERY__ROLE_SPEC_TYPE__ROLESPEC_CURRENT_USER};
    for (size_t i = 0; i < (roles != NULL ? roles->n_items : 1); i++) {
        const Sherd__V1__RoleDesc *r;
        TRY(role_of_spec(d, roles != NULL ? roles->items[i]->role_spec : &self, &r));
        if (d->x->env.postgres_version < 17) {
            TRY(permit_acting_for(d, r->oid));
        } else if (!actor_is(ddl_actor(d), r->oid, MEMBER_INHERITS)) {
            return status_sql(DENIED, "42501", "permission denied to change default privileges");
        }
        handle_give(d, HANDLE_CHANGE, r->oid);
        TRY(change_defaults(&g, r->oid, schemas));
    }
    return ddl_apply(d);
}
