/* All that hangs on a role: REASSIGN OWNED, DROP OWNED, and why DROP ROLE refuses. */
#include "access.h"
#include "handles.h"

#include "base/check.h"
#include "base/scoped.h"
#include "catalog/dependency.h"
#include "catalog/extensions/package.h"
#include "catalog/mentions.h"
#include "catalog/routine_names.h"
#include "ddl/drop_objects.h"
#include "ddl/extension.h"
#include "ddl/extension_guard.h"
#include "ddl/large/statements.h"
#include "ddl/publication/publication.h"
#include "ddl/routine/routine.h"
#include "ddl/subscription/statements.h"
#include "ddl/table/alter.h"
#include "ddl/trigger/event_trigger.h"
#include "metadata/key_kinds.h"

#include <stddef.h>

#define DETAIL_BYTES_MAX 4000
#define KIND_EXTENSION 'x' /* it has an owner, but no privileges */

struct owned {
    struct owned *next;
    uint32_t kind, id, database, schema;
    struct slice key;
    const void *descriptor;
    uint32_t owner; /* 0 if it has none */
    bool is_member; /* of an extension, with which it is dropped */
};

struct search {
    struct ddl *d;
    uint32_t role;     /* 0: all */
    uint32_t database; /* 0: all */
    uint32_t kind;     /* 0: all */
    struct owned *first, **end;
};

/* The order in which DROP OWNED takes the kinds of key that have an owner. */
static const struct owned_kind {
    enum key_kind key;
    uint32_t kind;
} drop_order[] = {{KEY_KIND_TABLE, ACL_TABLE},          {KEY_KIND_SEQUENCE, ACL_SEQUENCE},
                  {KEY_KIND_TYPE, ACL_TYPE},            {KEY_KIND_ROUTINE, ACL_FUNCTION},
                  {KEY_KIND_EXTENSION, KIND_EXTENSION}, {KEY_KIND_SCHEMA, ACL_SCHEMA},
                  {KEY_KIND_DATABASE, ACL_DATABASE}};

/* NULL if such a descriptor has no owner. */
static const struct owned_kind *owned_kind_of(const ProtobufCMessageDescriptor *type)
{
    for (size_t i = 0; i < sizeof(drop_order) / sizeof(drop_order[0]); i++) {
        if (key_kinds[drop_order[i].key].type == type) {
            return &drop_order[i];
        }
    }
    ASSERT(protobuf_c_message_descriptor_get_field_by_name(type, "owner_id") == NULL);
    return NULL;
}

/* 0 if the descriptor has no such field. */
static uint32_t id_field(const ProtobufCMessage *m, const char *name)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(m->descriptor, name);
    if (field == NULL) {
        return 0;
    }
    const void *at = (const char *)m + field->offset;
    return field->type == PROTOBUF_C_TYPE_UINT64 ? (uint32_t)(*(const uint64_t *)at)
                                                 : *(const uint32_t *)at;
}

/* The key may be left empty if it consists of its kind's prefix and the object's id. */
static bool see_descriptor(void *ctx, struct slice key, const void *descriptor)
{
    struct search *s = ctx;
    const ProtobufCMessage *m = descriptor;
    const struct owned_kind *k = owned_kind_of(m->descriptor);
    if (k == NULL || (s->kind != 0 && s->kind != k->kind)) {
        return true;
    }
    const struct key_info *info = &key_kinds[k->key];
    const char *prefix = (const char *)info->prefix.data;
    struct owned o = {.kind = k->kind,
                      .id = id_field(m, "id"),
                      .database = id_field(m, "database_id"),
                      .schema = info->schema.in == KEY_ID_FIELD ? id_field(m, "schema_id") : 0,
                      .descriptor = m,
                      .owner = owner_of_any(s->d->catalog, m)};
    if ((s->role == 0 || o.owner == s->role) &&
        (s->database == 0 || o.database == 0 || o.database == s->database)) {
        o.key = key.len > 0            ? arena_copy(s->d->a, key)
                : info->object.at == 0 ? key_id4(s->d, prefix, o.id)
                                       : key_id8(s->d, prefix, o.id);
        o.is_member = catalog_member(s->d->catalog, o.database, o.id) != NULL;
        *s->end = ARENA_NEW(s->d->a, struct owned);
        **s->end = o;
        s->end = &(*s->end)->next;
    }
    return true;
}

static bool see_database(void *ctx, const Sherd__V1__DatabaseDesc *db)
{
    return see_descriptor(ctx, (struct slice){0}, db);
}

static bool see_extensions(void *ctx, const Sherd__V1__DatabaseDesc *db)
{
    struct search *s = ctx;
    EACH_EXTENSION(e, s->d->catalog, db->id)
    {
        see_descriptor(s, extension_key(s->d, e), e);
    }
    return true;
}

/* As it is now; kind 0 when it is gone. */
static struct acl_object owned_object(const struct ddl *d, const struct owned *x)
{
    if (x->kind != KIND_EXTENSION) {
        return acl_of(d->catalog, x->database, x->kind, x->id);
    }
    const char *name = ((const Sherd__V1__ExtensionDesc *)x->descriptor)->name;
    uint32_t kind = catalog_extension(d->catalog, x->database, name) != NULL ? x->kind : 0;
    return (struct acl_object){.id = {kind, 0, 0, x->database}, .noun = "extension", .name = name};
}

static void see_hit(void *ctx, const struct catalog_hit *hit)
{
    see_descriptor(ctx, (struct slice){0}, hit->desc);
}

/* Databases are among them wherever one looks. The order of kinds is that of dropping. */
static struct owned *owned_by(struct ddl *d, uint32_t database, uint32_t role)
{
    struct search s = {.d = d, .role = role, .database = database, .end = &s.first};
    EACH_KEY_KIND(k)
    {
        if (k->cache == KEY_CACHE_DECODED && k->owner == KEY_OWNER_OBJECT) {
            (void)owned_kind_of(k->type); /* It asserts that a new kind is in drop_order. */
        }
    }
    for (size_t i = 0; i < sizeof(drop_order) / sizeof(drop_order[0]); i++) {
        s.kind = drop_order[i].kind;
        if (s.kind == KIND_EXTENSION || s.kind == ACL_DATABASE) {
            catalog_each_database(d->catalog,
                                  s.kind == ACL_DATABASE ? see_database : see_extensions, &s);
        } else {
            catalog_search_owner(d->catalog, role, see_hit, &s);
            catalog_search_owner_name(d->catalog, role_name(d->catalog, role), see_hit, &s);
        }
    }
    return s.first;
}

static struct acl_object object_of(const struct ddl *d, const Sherd__V1__AccessDesc *x)
{
    struct acl_object o = acl_of(d->catalog, x->database_id,
                                 x->kind == ACL_COLUMN ? ACL_TABLE : x->kind, x->object_id);
    o.owner = (x->kind & ACL_DEFAULTS) != 0 ? x->object_id : o.owner;
    return o;
}

static bool names_role(const Sherd__V1__AccessDesc *x, uint32_t role)
{
    bool found = (x->kind & ACL_DEFAULTS) != 0 && x->object_id == role;
    for (size_t i = 0; i < x->n_items; i++) {
        found |= x->items[i]->grantee == role || x->items[i]->grantor == role;
    }
    return found;
}

/* Where it stands in the policy's roles; n_roles: nowhere. */
static size_t place_in(const Sherd__V1__PolicyDesc *p, uint32_t role)
{
    size_t at = 0;
    while (at < p->n_roles && p->roles[at] != role) {
        at++;
    }
    return at;
}

/* ---- DROP ROLE ---- */

struct reasons {
    struct ddl *d;
    uint32_t role;
    struct buf text;
};

static void reason(struct reasons *r, const char *what, const struct acl_object *o)
{
    const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(r->d->catalog, o->id.database);
    const Sherd__V1__RoutineDesc *routine =
        o->id.kind == ACL_FUNCTION ? catalog_routine_by_id(r->d->catalog, o->id.object) : NULL;
    /* Up to release 0.10, a race with DROP DATABASE could leave keys that no statement can reach. */
    if (r->text.len < DETAIL_BYTES_MAX && (db != NULL || o->id.database == 0)) {
        buf_printf(&r->text, "%s%s %s", r->text.len > 0 ? "\n" : "", what,
                   routine != NULL ? routine_description(&r->d->x->env, r->d->a, routine)
                                   : arena_printf(r->d->a, "%s %s", o->noun, o->name));
        if (db != NULL && db->id != r->d->x->env.database_id) {
            buf_printf(&r->text, " in database %s", db->name);
        }
    }
}

static bool see_policies(void *ctx, const Sherd__V1__TableDesc *t)
{
    struct reasons *r = ctx;
    for (size_t i = 0; i < t->n_policies; i++) {
        if (place_in(t->policies[i], r->role) < t->policies[i]->n_roles) {
            struct acl_object o = acl_of_table(r->d->catalog, t);
            reason(r, arena_printf(r->d->a, "target of policy %s on", t->policies[i]->name), &o);
        }
    }
    return true;
}

static bool see_event_triggers(void *ctx, const Sherd__V1__DatabaseDesc *db)
{
    struct reasons *r = ctx;
    for (size_t i = 0; i < db->n_event_triggers; i++) {
        const Sherd__V1__EventTriggerDesc *trigger = db->event_triggers[i];
        if (OWNER_OF(r->d->catalog, trigger) == r->role) {
            reason(r, "owner of",
                   &(struct acl_object){
                       .id.database = db->id, .noun = "event trigger", .name = trigger->name});
        }
    }
    return true;
}

static bool see_publications(void *ctx, const Sherd__V1__DatabaseDesc *db)
{
    struct reasons *r = ctx;
    for (size_t i = 0; i < db->n_publications; i++) {
        const Sherd__V1__PublicationDesc *p = db->publications[i];
        if (OWNER_OF(r->d->catalog, p) == r->role) {
            reason(r, "owner of",
                   &(struct acl_object){.id.database = db->id, .noun = "publication", .name = p->name});
        }
    }
    return true;
}

static struct status *see_large_object(void *ctx, const struct large_privileges *o)
{
    struct reasons *r = ctx;
    SCOPED_ARENA(a);
    reason(r, o->owner == r->role ? "owner of" : "privileges for",
           &(struct acl_object){.id.database = o->database,
                                .noun = "large object",
                                .name = arena_printf(a, "%u", o->oid)});
    return NULL;
}

static struct status *see_large_objects(struct reasons *r)
{
    struct database_list all = databases_of(r->d->catalog, r->d->a);
    for (int i = 0; i < all.n && r->text.len < DETAIL_BYTES_MAX; i++) {
        TRY(large_privileges_of_role(r->d, all.v[i]->id, r->role, see_large_object, r));
    }
    return NULL;
}

static struct status *see_subscriptions(struct reasons *r)
{
    struct subscription_list owned;
    TRY(subscriptions_of_owner(r->d, r->role, &owned));
    for (int i = 0; i < owned.n; i++) {
        reason(r, "owner of",
               &(struct acl_object){.id.database = owned.v[i]->database_id,
                                    .noun = "subscription",
                                    .name = owned.v[i]->name});
    }
    return NULL;
}

/* Up to release 0.10, a race with a drop could leave the privileges of a schema or a column. */
static bool is_orphan(const struct catalog *c, const Sherd__V1__AccessDesc *x)
{
    if (x->kind != ACL_COLUMN) {
        return x->sub_id >= OID_FIRST_OF_USERS && catalog_schema_by_id(c, x->sub_id) == NULL;
    }
    const Sherd__V1__TableDesc *t = catalog_table_by_id(c, x->object_id);
    for (size_t i = 0; t != NULL && i < t->n_columns; i++) {
        if (t->columns[i]->attnum == x->sub_id && column_is_visible(t, t->columns[i])) {
            return false;
        }
    }
    return t != NULL;
}

struct status *owned_leave_temporary_schemas(struct ddl *d, uint32_t role)
{
    bool has_any = false;
    for (const struct owned *x = owned_by(d, 0, role); x != NULL; x = x->next) {
        if (x->kind == ACL_SCHEMA && catalog_schema_by_id(d->catalog, x->id)->temp_node != 0) {
            Sherd__V1__SchemaDesc *copy = NULL;
            TRY(pb_copy(x->descriptor, d->a, (void **)&copy));
            OWNER_SET(copy, ROLE_FIRST);
            open_dependent(d, x->id);
            owned_put(d, x->key, x->descriptor, copy);
            has_any = true;
        }
    }
    return has_any ? ddl_apply(d) : NULL;
}

struct status *owned_refuse_drop(struct ddl *d, const Sherd__V1__RoleDesc *r)
{
    struct reasons why = {.d = d, .role = r->oid};
    bool is_on_other_node = false; /* one of its temporary objects */
    for (const struct owned *x = owned_by(d, 0, r->oid); x != NULL; x = x->next) {
        struct acl_object o = owned_object(d, x);
        const Sherd__V1__SchemaDesc *schema = catalog_schema_by_id(d->catalog, x->schema);
        is_on_other_node |= schema != NULL && schema->temp_node != 0 &&
                            schema->temp_node != router_node_id(d->router);
        reason(&why, "owner of", &o);
    }
    struct access_list l = access_entries(d->catalog, d->a, 0, r->oid);
    for (int i = 0; i < l.n; i++) {
        if (!names_role(l.v[i], r->oid) || is_orphan(d->catalog, l.v[i])) {
            continue;
        }
        struct acl_object o = object_of(d, l.v[i]);
        if ((l.v[i]->kind & ACL_DEFAULTS) != 0) {
            o = (struct acl_object){
                .id = access_id_of(l.v[i]), .noun = "role", .name = role_name(d->catalog, o.owner)};
            reason(&why, "default privileges on new objects belonging to", &o);
        } else if (o.id.kind != 0 && o.owner != r->oid) {
            reason(&why,
                   l.v[i]->kind == ACL_COLUMN ? "privileges for a column of" : "privileges for",
                   &o);
        }
    }
    each_table_mentioning(d->catalog, r->oid, false, see_policies, &why);
    catalog_each_database(d->catalog, see_event_triggers, &why);
    catalog_each_database(d->catalog, see_publications, &why);
    struct status *st = see_subscriptions(&why);
    st = st != NULL ? st : see_large_objects(&why);
    if (st == NULL && why.text.len > 0) {
        st = status_detail(
            status_sql(CONSTRAINT, "2BP01",
                       "role \"%s\" cannot be dropped because some objects depend on it", r->name),
            "%.*s", (int)why.text.len, (const char *)why.text.data);
        if (is_on_other_node) {
            st = status_hint(st,
                             "Temporary objects stay until their session ends, or until its node "
                             "returns if that is down. DROP OWNED BY %s in their database drops "
                             "them, with all else that the role owns there.",
                             quoted(d, r->name));
        }
    }
    buf_deinit(&why.text);
    return st;
}

/* ---- REASSIGN OWNED ---- */

void owned_put(struct ddl *d, struct slice key, const void *old, void *copy)
{
    enum key_kind kind = key_info_of(key)->kind;
    if (kind == KEY_KIND_ROUTINE) {
        routine_put(d, old, copy);
        return;
    }
    if (kind == KEY_KIND_TABLE) {
        ddl_raise_version(d, copy);
    }
    ddl_compare(d, key);
    ddl_put(d, key, copy);
}

static struct status *pass_on(struct ddl *d, uint32_t from, uint32_t to)
{
    for (const struct owned *x = owned_by(d, d->x->env.database_id, from); x != NULL; x = x->next) {
        ProtobufCMessage *copy;
        TRY(pb_copy(x->descriptor, d->a, (void **)&copy));
        owner_set_any(copy, to);
        owned_put(d, x->key, x->descriptor, copy);
    }
    return NULL;
}

static struct status *role_to_act_for(struct ddl *d, const PgQuery__RoleSpec *spec,
                                      const char *verb, const Sherd__V1__RoleDesc **out)
{
    TRY(role_of_spec(d, spec, out));
    return actor_is(ddl_actor(d), (*out)->oid, MEMBER_INHERITS)
               ? NULL
               : status_sql(DENIED, "42501", "permission denied to %s objects", verb);
}

static struct status *refuse_first(const Sherd__V1__RoleDesc *r, const char *what)
{
    return r->oid != ROLE_FIRST && r->oid != ROLE_DATABASE_OWNER
               ? NULL
               : status_sql(CONSTRAINT, "2BP01",
                            "cannot %s objects owned by role %s because they are required by the "
                            "database system",
                            what, r->name);
}

struct status *ddl_reassign_owned(struct ddl *d, const PgQuery__ReassignOwnedStmt *s)
{
    const Sherd__V1__RoleDesc *from, *to;
    d->tag = "REASSIGN OWNED";
    for (size_t i = 0; i < s->n_roles; i++) {
        TRY(role_to_act_for(d, s->roles[i]->role_spec, "reassign", &from));
        TRY(role_to_act_for(d, s->newrole, "reassign", &to));
        TRY(permit_acting_for(d, to->oid));
        TRY(refuse_first(from, "reassign ownership of"));
        TRY(pass_on(d, from->oid, to->oid));
    }
    TRY(ddl_apply(d));
    for (size_t i = 0; i < s->n_roles; i++) {
        TRY(role_of_spec(d, s->roles[i]->role_spec, &from));
        TRY(role_of_spec(d, s->newrole, &to));
        TRY(event_triggers_reassign(d, from, to));
        TRY(publications_reassign(d, from, to));
    }
    for (size_t i = 0; i < s->n_roles; i++) { /* last: rows leave the statement no second attempt */
        TRY(role_of_spec(d, s->roles[i]->role_spec, &from));
        TRY(role_of_spec(d, s->newrole, &to));
        uint32_t from_id = from->oid, to_id = to->oid;
        TRY(subscriptions_reassign(d, from_id, s->newrole));
        TRY(large_reassign_owned(d, from_id, to_id));
    }
    return NULL;
}

/* ---- DROP OWNED ---- */

static struct status *leave_policies(struct ddl *d, const Sherd__V1__TableDesc *old, uint32_t role)
{
    Sherd__V1__TableDesc *t;
    bool is_other = false;
    TRY(copy_table(d, old, &t));
    for (size_t i = t->n_policies; i-- > 0;) {
        Sherd__V1__PolicyDesc *p = t->policies[i];
        for (size_t at; (at = place_in(p, role)) < p->n_roles; is_other = true) {
            p->roles[at] = p->roles[--p->n_roles];
        }
        if (p->n_roles == 0) {
            policy_remove(d, t, i);
        }
    }
    return is_other ? commit_table(d, t) : NULL;
}

static struct status *lose_rights(struct ddl *d, uint32_t role)
{
    uint32_t db = d->x->env.database_id;
    struct access_list l = access_entries(d->catalog, d->a, 0, role);
    for (int i = 0; i < l.n; i++) {
        const Sherd__V1__AccessDesc *x = l.v[i];
        if ((x->database_id != db && x->database_id != 0) || !names_role(x, role)) {
            continue;
        }
        uint32_t owner = object_of(d, x).owner;
        if (owner == role && (x->kind & ACL_DEFAULTS) != 0) {
            access_delete(d, access_id_of(x));
        } else if (owner != role && actor_is(ddl_actor(d), owner, MEMBER_INHERITS)) {
            TRY(grants_forget_role(d, x, role));
        }
    }
    TRY(ddl_apply(d));
    struct mentioners tables = mentioners_of(d->catalog, d->a, &role, 1, false);
    for (int i = 0; i < tables.n; i++) { /* nobody sheds another's restrictive policy */
        const Sherd__V1__TableDesc *t = hit_table(&tables.v[i]);
        bool may = t != NULL && t->database_id == db && t->n_policies > 0 &&
                   actor_is(ddl_actor(d), OWNER_OF(d->catalog, t), MEMBER_INHERITS);
        TRY(may ? leave_policies(d, t, role) : NULL);
    }
    return NULL;
}

static bool has_role(const Sherd__V1__RoleDesc *const *roles, size_t n, uint32_t oid)
{
    while (n > 0 && roles[n - 1]->oid != oid) {
        n--;
    }
    return n > 0;
}

/* Without those that go with the roles: policies for them alone, and triggers FROM a dropped table. */
static size_t count_policies_and_triggers(const struct ddl *d, const Sherd__V1__TableDesc *t,
                                          const Sherd__V1__RoleDesc *const *roles, size_t n)
{
    size_t count = 0;
    for (size_t i = 0; i < t->n_policies; i++) {
        bool is_for_others = false;
        for (size_t k = 0; k < t->policies[i]->n_roles; k++) {
            is_for_others |= !has_role(roles, n, t->policies[i]->roles[k]);
        }
        count += is_for_others;
    }
    for (size_t i = 0; i < t->n_triggers; i++) {
        uint32_t from = t->triggers[i]->from_table_id;
        count += from == 0 || catalog_table_by_id(d->catalog, from) != NULL;
    }
    return count;
}

/* Those of other roles, without the members of extensions. */
static size_t count_event_triggers(struct ddl *d, const Sherd__V1__RoleDesc *const *roles, size_t n)
{
    const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(d->catalog, d->x->env.database_id);
    size_t count = 0;
    for (size_t i = 0; db != NULL && i < db->n_event_triggers; i++) {
        const Sherd__V1__EventTriggerDesc *t = db->event_triggers[i];
        count += !has_role(roles, n, OWNER_OF(d->catalog, t)) &&
                 catalog_member(d->catalog, db->id, t->oid) == NULL;
    }
    return count;
}

/* Whether dropping what the roles own has taken something of the table that is another's. */
static bool has_lost(const struct ddl *d, const Sherd__V1__TableDesc *was,
                     const Sherd__V1__TableDesc *is, const Sherd__V1__RoleDesc *const *roles,
                     size_t n)
{
    if (is == NULL || is->n_constraints != was->n_constraints || is->n_indexes != was->n_indexes ||
        is->n_columns != was->n_columns) {
        return true;
    }
    for (size_t i = 0; i < was->n_columns; i++) {
        if (was->columns[i]->dropped != is->columns[i]->dropped ||
            was->columns[i]->has_default != is->columns[i]->has_default) {
            return true;
        }
    }
    return count_policies_and_triggers(d, is, roles, n) <
           count_policies_and_triggers(d, was, roles, n);
}

static void put_member_ids(const struct ddl *d, const struct owned *x, struct buf *ids)
{
    if (x->kind != KIND_EXTENSION) {
        return;
    }
    EACH_MEMBER(m, d->catalog, x->database)
    {
        uint32_t id = member_object(m).id;
        buf_put(ids, &id, m->extension_id == x->id ? sizeof(id) : 0);
    }
}

/* What dropping these objects could reach, directly or not. */
static struct owned *within_reach(struct ddl *d, const struct owned *list)
{
    struct search s = {.d = d, .database = d->x->env.database_id, .end = &s.first};
    struct mentioners near = {0};
    for (int before = -1; before < near.n;) {
        struct buf ids = {0};
        before = near.n;
        for (const struct owned *x = list; x != NULL; x = x->next) {
            buf_put(&ids, &x->id, x->kind != ACL_DATABASE ? sizeof(x->id) : 0);
            put_member_ids(d, x, &ids);
        }
        for (int i = 0; i < near.n; i++) {
            buf_put(&ids, &near.v[i].id, sizeof(near.v[i].id));
        }
        bool is_known = dependents_possible(&d->x->env, d->a, (const void *)ids.data,
                                            (int)(ids.len / sizeof(uint32_t)), true, &near);
        buf_deinit(&ids);
        if (!is_known) {
            catalog_each_in_database(d->catalog, s.database, see_descriptor, &s);
            near.n = before = 0;
        }
    }
    for (int i = 0; i < near.n; i++) {
        see_hit(&s, &near.v[i]);
    }
    catalog_each_database(d->catalog, see_extensions, &s);
    return s.first;
}

static bool is_among(const struct owned *x, const Sherd__V1__RoleDesc *const *roles, size_t n)
{
    return has_role(roles, n, x->owner) || x->owner == 0; /* A cast has no owner. */
}

static struct status *needs_cascade(void)
{
    return status_hint(
        status_sql(CONSTRAINT, "2BP01",
                   "cannot drop desired object(s) because other objects depend on them"),
        "Use DROP ... CASCADE to drop the dependent objects too.");
}

static struct status *refuse_losses(struct ddl *d, const struct owned *reached,
                                    const Sherd__V1__RoleDesc *const *roles, size_t n)
{
    for (const struct owned *x = reached; x != NULL; x = x->next) {
        struct acl_object now = owned_object(d, x);
        if (!is_among(x, roles, n) &&
            (now.id.kind == 0
                 ? !x->is_member
                 : x->kind == ACL_TABLE && has_lost(d, x->descriptor, now.table, roles, n))) {
            return needs_cascade();
        }
    }
    return NULL;
}

static struct status *drop_all(struct ddl *d, const struct owned *list, bool only_extensions)
{
    for (const struct owned *x = list; x != NULL; x = x->next) {
        struct acl_object o = owned_object(d, x);
        if (only_extensions ? x->kind != KIND_EXTENSION : extension_has_member(d, x->id)) {
            continue;
        }
        /* permit_locked() watches the owner of a table, and a database is not dropped. */
        if (x->kind != ACL_TABLE && x->kind != ACL_DATABASE) {
            TRY(open_object(d, x->kind, x->id, NEED_OWNER));
        }
        if (o.id.kind == ACL_FUNCTION) {
            TRY(drop_objects(d, &(struct object_ref){OBJECT_ROUTINE, x->id, 0}, 1,
                             PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE));
        } else if (o.id.kind != 0 && x->kind != ACL_DATABASE) {
            TRY(ddl_run_text(d, arena_printf(d->a, "DROP %s %s CASCADE", o.noun,
                                             x->schema != 0 ? qualified(d, x->schema, o.name)
                                                            : quoted(d, o.name))));
        }
    }
    return NULL;
}

/* The objects may depend on each other in any way, so each is dropped with CASCADE; without that
 * word the statement fails, and is undone, if that has reached something of another role. */
struct status *ddl_drop_owned(struct ddl *d, const PgQuery__DropOwnedStmt *s)
{
    uint32_t db = d->x->env.database_id;
    const Sherd__V1__RoleDesc **roles = ARENA_ARRAY(d->a, const Sherd__V1__RoleDesc *, s->n_roles);
    struct owned **reached = ARENA_ARRAY(d->a, struct owned *, s->n_roles);
    d->tag = "DROP OWNED";
    for (size_t i = 0; i < s->n_roles; i++) {
        TRY(role_to_act_for(d, s->roles[i]->role_spec, "drop", &roles[i]));
        TRY(refuse_first(roles[i], "drop"));
        reached[i] = s->behavior != PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE
                         ? within_reach(d, owned_by(d, db, roles[i]->oid))
                         : NULL;
    }
    size_t event_triggers = count_event_triggers(d, roles, s->n_roles);
    for (size_t i = 0; i < s->n_roles; i++) { /* Their members cannot be dropped before them. */
        TRY(drop_all(d, owned_by(d, db, roles[i]->oid), true));
    }
    for (size_t i = 0; i < s->n_roles; i++) {
        const Sherd__V1__RoleDesc *r = roles[i];
        TRY(lose_rights(d, r->oid));
        TRY(event_triggers_drop_owned(d, r));
        TRY(publications_drop_owned(d, r));
        TRY(drop_all(d, owned_by(d, db, r->oid), false));
    }
    for (size_t i = 0; i < s->n_roles; i++) {
        TRY(refuse_losses(d, reached[i], roles, s->n_roles));
    }
    if (s->behavior != PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE &&
        count_event_triggers(d, roles, s->n_roles) < event_triggers) {
        return needs_cascade();
    }
    for (size_t i = 0; i < s->n_roles; i++) { /* last: rows leave the statement no second attempt */
        const Sherd__V1__RoleDesc *r;
        TRY(role_of_spec(d, s->roles[i]->role_spec, &r));
        TRY(large_drop_owned(d, r->oid));
    }
    return NULL;
}
