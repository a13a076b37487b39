/* See acl.h. */
#include "acl.h"

#include "builtin_ids.h"
#include "catalog/derived/closed_functions.h"
#include "search_objects.h"
#include "names.h"
#include "routine.h"

#define BUILT_IN_MAX 3

/* ---- roles ---- */

const char *role_name(const struct catalog *c, uint32_t role)
{
    const Sherd__V1__RoleDesc *r = catalog_role_by_id(c, role);
    return r != NULL ? r->name : "";
}

bool actor_is_super(struct actor a)
{
    return a.role == ROLE_FIRST || role_is_super(catalog_role_by_id(a.catalog, a.role));
}

struct membership_options membership_of(const struct catalog *c, const Sherd__V1__RoleDesc *member,
                                        uint32_t role)
{
    struct membership_options m = {0};
    for (size_t i = 0; i < role_group_count(member) && !m.is_member; i++) {
        m.is_member = role_group(c, member, i) == role;
    }
    if (!m.is_member) {
        return m;
    }
    const Sherd__V1__MembershipOptions *o = role_options_in(c, member, role);
    m.is_admin = role_is_admin_of(c, member, role);
    m.inherits = o != NULL && o->has_inherit ? o->inherit : !member->no_inherit;
    m.may_set = o == NULL || !o->no_set;
    if (o != NULL && (o->grantor_id != 0 || o->grantor_name[0] != '\0')) {
        m.grantor = role_stored(c, o->grantor_id, o->grantor_name);
    }
    return m;
}

/* Whether a chain of memberships of that kind may go through r's membership in `role`. */
static bool leads_on(const struct catalog *c, const Sherd__V1__RoleDesc *r, uint32_t role,
                     enum membership how)
{
    if (r->n_options == 0) {
        return how != MEMBER_INHERITS || !r->no_inherit;
    }
    struct membership_options m = membership_of(c, r, role);
    return how == MEMBER_INHERITS ? m.inherits : how != MEMBER_SETS || m.may_set;
}

/* Once each, and only those that lead further. */
static void enqueue(struct buf *queue, const Sherd__V1__RoleDesc *r)
{
    if (r == NULL || role_group_count(r) == 0) {
        return;
    }
    for (size_t at = 0; at < queue->len; at += 4) {
        if (get_u32(queue->data + at) == r->oid) {
            return;
        }
    }
    buf_put_u32(queue, r->oid);
}

bool actor_is_member(struct actor a, uint32_t role, enum membership how)
{
    if (role == ROLE_DATABASE_OWNER && a.role != role && how != MEMBER_ADMIN) {
        const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(a.catalog, a.database);
        role = db != NULL ? OWNER_OF(a.catalog, db) : role;
    }
    if (a.role == role) {
        return how != MEMBER_ADMIN;
    }
    struct buf queue = {0};
    bool found = false;
    enqueue(&queue, catalog_role_by_id(a.catalog, a.role));
    for (size_t at = 0; at < queue.len && !found; at += 4) {
        const Sherd__V1__RoleDesc *r = catalog_role_by_id(a.catalog, get_u32(queue.data + at));
        for (size_t i = 0; i < role_group_count(r) && !found; i++) {
            uint32_t group = role_group(a.catalog, r, i);
            if (group != ROLE_GONE && leads_on(a.catalog, r, group, how)) {
                found =
                    group == role && (how != MEMBER_ADMIN || role_is_admin_of(a.catalog, r, role));
                enqueue(&queue, catalog_role_by_id(a.catalog, group));
            }
        }
    }
    buf_deinit(&queue);
    return found;
}

bool actor_is(struct actor a, uint32_t role, enum membership how)
{
    return actor_is_super(a) || actor_is_member(a, role, how);
}

/* ---- objects ---- */

static struct acl_object object(struct access_id id, const char *noun, const char *name,
                                uint32_t owner)
{
    return (struct acl_object){.id = id, .owner = owner, .noun = noun, .name = name};
}

struct acl_object acl_of_table(const struct catalog *c, const Sherd__V1__TableDesc *t)
{
    const char *noun = t->materialized != 0 ? "materialized view"
                       : table_has_view(t)  ? "view"
                                            : "table";
    struct acl_object o = object((struct access_id){ACL_TABLE, t->id, 0, t->database_id}, noun,
                                 t->name, OWNER_OF(c, t));
    o.table = t;
    return o;
}

struct acl_object acl_of_column(const struct acl_object *table, uint32_t attnum)
{
    struct acl_object o = *table;
    o.id.kind = ACL_COLUMN;
    o.id.sub = attnum;
    o.open = 0;
    return o;
}

struct acl_object acl_of_system(uint32_t database, const struct system_table *t)
{
    /* These show verifiers, login rules, values of anybody's rows, or the whole cluster's activity.
     * Those of configuration files, shared memory and I/O are empty, and closed as in PostgreSQL. */
    static const struct {
        const char *name;
        uint32_t reader;
    } closed[] = {{"pg_authid", ROLE_FIRST},
                  {"pg_shadow", ROLE_FIRST},
                  {"pg_file_settings", ROLE_FIRST},
                  {"pg_hba_file_rules", ROLE_FIRST},
                  {"pg_ident_file_mappings", ROLE_FIRST},
                  {"pg_statistic", ROLE_FIRST},
                  {"pg_largeobject", ROLE_FIRST},
                  {"pg_user_mapping", ROLE_FIRST},
                  {"pg_aios", ROLE_READ_ALL_STATS},
                  {"pg_shmem_allocations", ROLE_READ_ALL_STATS},
                  {"pg_shmem_allocations_numa", ROLE_READ_ALL_STATS},
                  {"sherd_lock_waits", ROLE_READ_ALL_STATS},
                  {"sherd_rescued_shards", ROLE_READ_ALL_STATS},
                  {"sherd_shard_load", ROLE_READ_ALL_STATS},
                  {"sherd_shards", ROLE_READ_ALL_STATS},
                  {"sherd_table_shards", ROLE_READ_ALL_STATS}};
    const struct system_table *listed = system_table_by_oid(t->oid);
    struct acl_object o = {.id = {ACL_TABLE, t->oid, 0, database},
                           .owner = ROLE_FIRST,
                           .noun = listed != NULL && system_table_kind(listed) == 'v' ? "view"
                                                                                      : "table",
                           .name = t->name,
                           .open = RIGHT_SELECT};
    for (size_t i = 0; i < sizeof(closed) / sizeof(*closed); i++) {
        o.open_to = strcmp(t->name, closed[i].name) == 0 ? closed[i].reader : o.open_to;
    }
    return o;
}

static struct acl_object schema_object(const struct catalog *c, struct access_id id)
{
    const Sherd__V1__SchemaDesc *s = catalog_schema_by_id(c, id.object);
    if (schema_name(c, id.object)[0] == '\0') {
        return (struct acl_object){0};
    }
    struct acl_object o =
        object(id, "schema", schema_name(c, id.object), s != NULL ? OWNER_OF(c, s) : ROLE_FIRST);
    bool is_public = id.object == FIRST_PUBLIC_SCHEMA ||
                     (o.owner == ROLE_DATABASE_OWNER && strcmp(o.name, "public") == 0);
    o.open = (s == NULL && id.object != SCHEMA_OID_PG_TOAST) || is_public ? RIGHT_USAGE : 0;
    return o;
}

static struct acl_object function_object(const struct catalog *c, struct access_id id)
{
    if (id.object < OID_FIRST_OF_USERS) {
        const struct func_def *f = func_by_id(id.object);
        return f != NULL ? object(id, f->class == FUNC_AGGREGATE ? "aggregate" : "function",
                                  f->name, ROLE_FIRST)
                         : (struct acl_object){0};
    }
    const Sherd__V1__RoutineDesc *d = catalog_routine_by_id(c, id.object);
    if (d == NULL) {
        return (struct acl_object){0};
    }
    id.database = d->database_id;
    return object(id, routine_noun(d), d->name, OWNER_OF(c, d));
}

struct acl_object acl_of(const struct catalog *c, uint32_t database, uint32_t kind, uint32_t id)
{
    struct access_id key = {kind, id, 0, kind == ACL_DATABASE ? 0 : database};
    const struct acl_object none = {0};
    switch (kind) {
    case ACL_TABLE: {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(c, id);
        const struct system_table *sys = t == NULL ? system_table_by_oid(id) : NULL;
        return t != NULL ? acl_of_table(c, t) : sys != NULL ? acl_of_system(database, sys) : none;
    }
    case ACL_SEQUENCE: {
        const Sherd__V1__SequenceDesc *q = catalog_sequence_by_id(c, id);
        const Sherd__V1__TableDesc *t = q != NULL ? catalog_table_by_id(c, q->owner_table) : NULL;
        key.database = q != NULL ? q->database_id : database;
        /* Those of the first release have no owner of their own. */
        return q == NULL ? none
                         : object(key, "sequence", q->name,
                                  t != NULL && q->owner_id == 0 && q->owner_name[0] == '\0'
                                      ? OWNER_OF(c, t)
                                      : OWNER_OF(c, q));
    }
    case ACL_TYPE: {
        const Sherd__V1__TypeDesc *t = catalog_type_by_id(c, id);
        if (t != NULL && search_type_of_desc(t) != 0) {
            return object(key, search_noun(search_type_of_desc(t)), search_object_name(t),
                          OWNER_OF(c, t));
        }
        return t != NULL ? object(key,
                                  t->kind == SHERD__V1__TYPE_KIND__TYPE_KIND_COLLATION ? "collation"
                                                                                       : "type",
                                  t->name, OWNER_OF(c, t))
                         : none;
    }
    case ACL_DATABASE: {
        const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(c, id);
        return db != NULL                 ? object(key, "database", db->name, OWNER_OF(c, db))
               : id == DATABASE_TEMPLATE0 ? object(key, "database", "template0", ROLE_FIRST)
                                          : none;
    }
    case ACL_FUNCTION:
        return function_object(c, key);
    case ACL_SCHEMA:
        return schema_object(c, key);
    default:
        return none;
    }
}

static int built_in(const struct acl_object *o, struct acl_item out[BUILT_IN_MAX])
{
    if (o->id.kind == ACL_FUNCTION && function_starts_closed(o->id.object)) {
        out[0] = (struct acl_item){o->owner, o->owner, RIGHT_EXECUTE, 0};
        return 1;
    }
    int n = acl_built_in(o->id.kind, o->owner, out);
    if (o->open != 0 && o->open_to != o->owner) {
        out[n++] = (struct acl_item){o->open_to, o->owner, o->open, 0};
    }
    return n;
}

static struct acl_item item_of(const Sherd__V1__AccessDesc *d, size_t at)
{
    const Sherd__V1__AclItem *i = d->items[at];
    struct acl_item item = {i->grantee, i->grantor, i->rights, i->options};
    bool is_table = (d->kind & ~(uint32_t)ACL_DEFAULTS) == ACL_TABLE;
    if (!d->knows_maintain && is_table && item.grantee == item.grantor &&
        (item.rights | RIGHT_MAINTAIN) == acl_kind_rights(ACL_TABLE)) {
        item.rights |= RIGHT_MAINTAIN; /* The owner has kept all rights that there were. */
    }
    return item;
}

struct acl acl_stored(struct arena *a, const Sherd__V1__AccessDesc *d)
{
    struct acl list = {.n = d != NULL ? (int)d->n_items : 0};
    list.v = ARENA_ARRAY(a, struct acl_item, list.n + BUILT_IN_MAX);
    for (int i = 0; i < list.n; i++) {
        list.v[i] = item_of(d, (size_t)i);
    }
    return list;
}

struct acl acl_get(struct arena *a, const struct catalog *c, const struct acl_object *o)
{
    const Sherd__V1__AccessDesc *d = catalog_access(c, o->id);
    struct acl list = acl_stored(a, d);
    list.n = d != NULL ? list.n : built_in(o, list.v);
    return list;
}

/* ---- judging ---- */

static void take(struct actor a, struct acl_item item, struct held *h)
{
    bool adds = (item.rights & ~h->rights) != 0 || (item.options & ~h->options) != 0;
    if (adds &&
        (item.grantee == ROLE_PUBLIC || actor_is_member(a, item.grantee, MEMBER_INHERITS))) {
        h->rights |= item.rights;
        h->options |= item.options;
    }
}

struct held acl_held_in(struct actor a, struct acl list, uint32_t owner)
{
    struct held h = {0, actor_is(a, owner, MEMBER_INHERITS) ? RIGHT_END - 1 : 0};
    for (int i = 0; i < list.n; i++) {
        take(a, list.v[i], &h);
    }
    return h;
}

struct held acl_held(struct actor a, const struct acl_object *o)
{
    uint32_t all = acl_kind_rights(o->id.kind);
    if (actor_is_super(a)) {
        return (struct held){all, all};
    }
    if (a.role == ROLE_NONE) {
        return (struct held){0};
    }
    struct acl_item first[BUILT_IN_MAX];
    const Sherd__V1__AccessDesc *d = catalog_access(a.catalog, o->id);
    struct held h =
        acl_held_in(a, (struct acl){d == NULL ? built_in(o, first) : 0, first}, o->owner);
    for (size_t i = 0; d != NULL && i < d->n_items; i++) {
        take(a, item_of(d, i), &h);
    }
    uint32_t reads = 0, writes = 0;
    if (o->id.kind == ACL_SCHEMA) {
        reads = writes = RIGHT_USAGE;
    } else if (o->id.kind == ACL_TABLE || o->id.kind == ACL_SEQUENCE) {
        reads = RIGHT_SELECT;
        writes =
            o->id.object >= OID_FIRST_OF_USERS ? RIGHT_INSERT | RIGHT_UPDATE | RIGHT_DELETE : 0;
    }
    take(a, (struct acl_item){.grantee = ROLE_READ_ALL_DATA, .rights = reads}, &h);
    take(a, (struct acl_item){.grantee = ROLE_WRITE_ALL_DATA, .rights = writes}, &h);
    take(a, (struct acl_item){.grantee = ROLE_MAINTAIN, .rights = all & RIGHT_MAINTAIN}, &h);
    return (struct held){h.rights & all, h.options & all};
}

struct column_search {
    struct actor actor;
    uint32_t attnum;
    struct held held;
};

static bool see_column(void *ctx, const Sherd__V1__AccessDesc *d)
{
    struct column_search *s = ctx;
    bool is_meant =
        d->database_id == s->actor.database && (s->attnum == 0 || s->attnum == d->sub_id);
    for (size_t i = 0; is_meant && i < d->n_items; i++) {
        take(s->actor, item_of(d, i), &s->held);
    }
    return true;
}

struct held acl_held_on_column(struct actor a, const struct acl_object *table, uint32_t attnum)
{
    struct column_search s = {a, attnum, acl_held(a, table)};
    catalog_each_access_of(a.catalog, ACL_COLUMN, table->id.object, see_column, &s);
    return s.held;
}

struct status *acl_denied(const struct acl_object *o)
{
    return status_sql(DENIED, "42501", "permission denied for %s %s", o->noun, o->name);
}

struct status *acl_need(struct actor a, struct acl_object o, uint32_t rights)
{
    return o.id.kind == 0 || (acl_held(a, &o).rights & rights) != 0 ? NULL : acl_denied(&o);
}

struct status *acl_need_on(struct actor a, uint32_t kind, uint32_t id, uint32_t rights)
{
    return a.role == ROLE_FIRST ? NULL
                                : acl_need(a, acl_of(a.catalog, a.database, kind, id), rights);
}

struct status *acl_need_owner(struct actor a, struct acl_object o)
{
    return o.id.kind == 0 || actor_is(a, o.owner, MEMBER_INHERITS)
               ? NULL
               : status_sql(DENIED, "42501", "must be owner of %s %s", o.noun, o.name);
}

bool acl_may_maintain(struct actor a, const Sherd__V1__TableDesc *t)
{
    struct acl_object o = acl_of_table(a.catalog, t);
    return actor_is(a, o.owner, MEMBER_INHERITS) || (acl_held(a, &o).rights & RIGHT_MAINTAIN) != 0;
}

bool acl_has_policies(struct actor a, const Sherd__V1__TableDesc *t)
{
    if (!t->row_security || actor_is_super(a)) {
        return false;
    }
    const Sherd__V1__RoleDesc *r = catalog_role_by_id(a.catalog, a.role);
    return (r == NULL || !r->bypass_rls) &&
           (t->force_row_security || !actor_is_member(a, OWNER_OF(a.catalog, t), MEMBER_INHERITS));
}

bool acl_policy_is_for(struct actor a, const Sherd__V1__PolicyDesc *p)
{
    for (size_t i = 0; i < p->n_roles; i++) {
        if (p->roles[i] == ROLE_PUBLIC || actor_is_member(a, p->roles[i], MEMBER_INHERITS)) {
            return true;
        }
    }
    return false;
}
