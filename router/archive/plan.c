/* What a restore takes, and under which ids: see plan.h. */
#include "analyze/routine/index_code.h"
#include "branch.h"
#include "derived.h"
#include "plan_record.h"
#include "restore_schedules.h"
#include "role_match.h"

#include "catalog/acl.h"
#include "analyze/analyze.h"
#include "analyze/rules/stale.h"

#include "base/buggify.h"
#include "base/log.h"
#include "base/order.h"
#include "base/turn.h"
#include "ddl/index/index_sharding.h"
#include "ddl/publication/strict.h"
#include "ddl/type/type_ids.h"
#include "metadata/key_kinds.h"
#include "metadata/large_catalog.h"
#include "metadata/placement.h"
#include "metadata/slots.h"
#include "migrations/role_ids.h"
#include "schema/logging.h"
#include "sql/codec.h"
#include "sql/collator.h"
#include "sql/renumber.h"
#include "sql/search.h"
#include "sql/spatial/index.h"

#include <stdlib.h>

struct object *object_with(const struct planning *p, uint32_t id)
{
    uint32_t n = id_map_get(&p->owners, id);
    return n != 0 ? &p->all.v[n - 1] : NULL;
}

static void name_key(struct buf *out, enum object_kind kind, uint32_t within, const char *name)
{
    buf_printf(out, "%d %u %s", kind, within, name);
}

struct object *object_named(const struct planning *p, enum object_kind kind, uint32_t within,
                            const char *name)
{
    SCOPED_BUF(key);
    ASSERT(kind <= KIND_TABLE || kind == KIND_ROLE);
    name_key(&key, kind, within, name);
    const int *index = key_set_find(&p->names, buf_slice(&key));
    return index != NULL ? &p->all.v[*index] : NULL;
}

static struct status *hash_names(struct planning *p)
{
    SCOPED_BUF(key);
    key_set_init(&p->names, p->d->a);
    EACH_OBJECT(o, p)
    {
        if (o->kind <= KIND_TABLE || o->kind == KIND_ROLE) {
            int *index;
            name_key(&key, o->kind, o->kind == KIND_SCHEMA ? o->database_id : o->schema_id, o->name);
            key_set_add(&p->names, arena_drain(p->d->a, &key), &index);
            *index = (int)(o - p->all.v);
            TRY(plan_step(p));
        }
    }
    return NULL;
}

bool id_is_taken(const struct planning *p, uint32_t id)
{
    const struct object *o = object_with(p, id);
    return o != NULL && o->is_taken;
}

struct status *not_in_backup(const struct planning *p, const char *noun, const char *sqlstate,
                             const char *name)
{
    return status_detail(
        status_sql(NOT_FOUND, sqlstate, "%s \"%s\" is not in the backup", noun, name),
        "It holds %s, as of %s.", p->wish->manifest->scope->text,
        clock_log_text(p->d->a, pb_slice(p->wish->manifest->clock_log), p->wish->moment));
}

static struct status *visit(struct planning *p, struct object *o, id_visit fn)
{
    p->at = o;
    TRY(ids_each(p->d->a, object_message(o), fn, p));
    return plan_step(p);
}

/* ---- the catalog of the moment ---- */

void settle_table(struct arena *a, Sherd__V1__TableDesc *t)
{
    size_t n = 0;
    for (size_t i = 0; i < t->n_indexes; i++) {
        Sherd__V1__IndexDesc *ix = t->indexes[n] = t->indexes[i];
        n += ix->state == SHERD__V1__INDEX_STATE__INDEX_PUBLIC && ix->replaces_oid == 0;
    }
    t->n_indexes = n;
    for (size_t i = 0; i < t->n_columns; i++) {
        Sherd__V1__ColumnDesc *c = t->columns[i];
        if (c->dropped && !index_has_expr(t, c->ordinal)) { /* it needs nothing any more */
            if (type_is_user(c->type)) { /* A branch's rows still have its values. */
                c->type = type_user_kind(c->type) == USER_ENUM ? TYPE_INT8 : TYPE_BYTEA;
            }
            c->sequence_id = c->domain = c->collation = 0;
            c->default_sql = c->generated_sql = arena_strdup(a, "");
            c->has_default = c->has_missing = false;
            c->missing.len = 0;
        }
    }
}

/* Its rows are written anew, and its index entries are computed. */
static void forget_storage(struct arena *a, Sherd__V1__TableDesc *t)
{
    for (size_t i = 0; i < t->n_indexes; i++) {
        Sherd__V1__IndexDesc *ix = t->indexes[i];
        ix->vector_tree.len = 0; /* Backups have no secondary indexes, so it is trained again. */
        ix->icu_major = ix->icu_major != 0 ? collator_icu_major() : 0;
        ix->stemmer = ix->stemmer[0] != '\0' ? arena_strdup(a, stemmer_fingerprint()) : ix->stemmer;
        if (ix->spatial_libraries[0] != '\0') {
            ix->spatial_libraries = arena_strdup(a, SPATIAL_LIBRARIES);
        }
        for (size_t k = 0; k < ix->n_columns; k++) {
            Sherd__V1__IndexColumn *c = ix->columns[k];
            if (c->locale[0] != '\0' && !ix->primary) { /* The keys of rows are restored as they were. */
                c->locale_version = arena_strdup(a, collator_version(c->locale));
                ix->icu_major = collator_icu_major();
            }
        }
    }
    for (size_t i = 0; i < t->n_columns; i++) {
        t->columns[i]->has_missing = false;
        t->columns[i]->missing.len = 0;
    }
}

static bool is_schema_only(const struct planning *p)
{
    return p->wish->request != NULL && p->wish->request->options.is_schema_only;
}

static void classify_table(struct planning *p, const struct id_map *extensions, const struct object *o)
{
    const struct object *schema = object_with(p, o->schema_id);
    uint32_t x = id_map_get(extensions, o->schema_id);
    if (schema != NULL && schema->kind == KIND_SCHEMA) {
        id_map_put(&p->traits, o->id,
                   table_traits(object_table(o), schema->schema, x != 0 ? p->all.v[x - 1].extension : NULL));
    }
}

static bool has_space(const struct planning *p, const struct object *table)
{
    return manifest_space(p->wish->manifest, table->id, object_table(table)->indexes[0]->index_id) != NULL;
}

static bool takes_rows(const struct planning *p, const struct object *table)
{
    if (p->wish->level == LEVEL_WHOLE && p->wish->manifest->scope->n_tables > 0) {
        return has_space(p, table); /* A backup of tables has the definitions of the others too. */
    }
    return !is_schema_only(p) || table_has_trait(p, table, TRAIT_ROWS_ARE_SCHEMA);
}

static const void *find_in_backup(const void *planning, enum object_kind kind, uint32_t id)
{
    const struct object *o = object_with(planning, id);
    return o != NULL && o->kind == kind ? object_message(o) : NULL;
}

static struct status *read_table(struct planning *p, struct object *o)
{
    const struct restore_wish *w = p->wish;
    o->has_rows = table_stores_rows(object_table(o)) && takes_rows(p, o);
    if (o->has_rows && w->request != NULL && w->request->options.as_of != 0) {
        TRY(hold_check_table(p->d->router, object_table(o), w->moment));
    }
    settle_table(p->d->a, object_table(o));
    if (is_schema_only(p) && object_table(o)->materialized != 0) {
        object_table(o)->materialized = 1; /* WITH NO DATA */
    }
    bool may_share = w->is_branch && takes_rows(p, o);
    if (may_share) {
        const char *regions = placement_of_table(object_table(o)).regions;
        o->states_regions = regions != NULL && regions[0] != '\0';
        o->copy_reason = branch_copy_reason(object_table(o));
        if (o->copy_reason == NULL && table_computes_with_ids(object_table(o), find_in_backup, p)) {
            o->copy_reason = "Its expressions contain the ids of objects.";
        }
        if (catalog_extension(p->d->catalog, object_table(o)->database_id, "postgis") != NULL &&
            !index_code_is_current(p->d->catalog, object_table(o))) {
            o->copy_reason = "The functions in its indexes may have used another version of GEOS.";
        }
        const struct object *schema = object_with(p, o->schema_id);
        if (w->request->options.as_of != 0 && strcmp(o->name, "job") == 0 && schema != NULL &&
            strcmp(schema->name, "cron") == 0) {
            o->copy_reason = "Its rows have the names of roles.";
        }
    }
    bool is_copied = !may_share || o->copy_reason != NULL;
    rules_take_restored(p->d->catalog, p->d->a, object_table(o), is_copied);
    if (is_copied) {
        forget_storage(p->d->a, object_table(o));
    }
    return NULL;
}

static void settle_type(const Sherd__V1__TypeDesc *t)
{
    for (size_t i = 0; i < t->n_fields; i++) {
        if (t->fields[i]->dropped) { /* values tell the types of their fields themselves */
            t->fields[i]->type = TYPE_BYTEA;
            t->fields[i]->domain = 0;
        }
    }
}

static struct status *see_own(void *ctx, uint32_t *id, bool is_own)
{
    struct planning *p = ctx;
    if (is_own) {
        id_map_put(&p->owners, *id, (uint32_t)(p->at - p->all.v) + 1);
    }
    return NULL;
}

static struct status *read_objects(struct planning *p)
{
    const Sherd__V1__ArchiveManifest *m = p->wish->manifest;
    if (m->cluster_version > meta_version(p->d->router->meta)->now) {
        return status_new(UNSUPPORTED, "the backup needs cluster version %u", m->cluster_version);
    }
    TRY(objects_at(p->d->f, p->d->a, m, p->wish->moment, &p->all));
    struct id_map extensions = {.a = p->d->a}; /* by schema: 1 + index */
    struct key_set roles;                      /* by name: the oid */
    key_set_init(&roles, p->d->a);
    EACH_OBJECT(o, p)
    {
        int *oid = NULL;
        if (o->kind == KIND_ROLE) {
            key_set_add(&roles, slice_str(o->name), &oid);
            *oid = (int)o->id;
        } else if (o->kind >= KIND_SCHEMA && o->kind <= KIND_TYPE) { /* for the next pass */
            id_map_put(&p->owners, o->id, (uint32_t)(o - p->all.v) + 1);
        } else if (o->kind == KIND_EXTENSION && strcmp(o->name, REFERENCE_EXTENSION) == 0) {
            id_map_put(&extensions, o->schema_id, (uint32_t)(o - p->all.v) + 1);
        }
    }
    EACH_OBJECT(o, p)
    {
        if (o->kind == KIND_DATABASE) {
            o->database->expires_at_us = 0;
        } else if (o->kind == KIND_TABLE) {
            classify_table(p, &extensions, o);
            TRY(read_table(p, o));
        } else if (o->kind == KIND_TYPE) {
            settle_type(o->type);
        }
        fields_clear(object_message(o), FIELD_VERSION | FIELD_LOCAL_TIME | FIELD_JOB | FIELD_RESERVATION);
        role_refs_map(p->d->a, object_message(o), role_ref_in_set, &roles);
        TRY(visit(p, o, see_own));
    }
    return NULL;
}

/* ---- databases ---- */

struct status *schema_rest_on(struct planning *p, const Sherd__V1__SchemaDesc *s)
{
    ddl_compare(p->d, key_id4(p->d, "schema/", s->id));
    return s->changing_job == 0
               ? NULL
               : status_sql(INVALID, "55006", "schema \"%s\" is being dropped", s->name);
}

static struct status *take_database(struct planning *p, struct object *db, char *name)
{
    const Sherd__V1__DatabaseDesc *here = catalog_database(p->d->catalog, slice_str(name));
    if (db->is_taken) {
        return status_sql(INVALID, "42710", "database \"%s\" is named twice", db->name);
    }
    TRY(here != NULL && p->wish->level != LEVEL_WHOLE ? replace_database(p, db, here) : NULL);
    if (p->wish->copy != NULL) {
        const Sherd__V1__DatabaseDesc *original = db->database;
        TRY(pb_copy(p->wish->copy, p->d->a, (void **)&db->database));
        db->database->id = db->id;
        db->database->event_triggers = original->event_triggers;
        db->database->n_event_triggers = original->n_event_triggers;
        db->database->publications = original->publications;
        db->database->n_publications = original->n_publications;
        OWNER_SET(db->database,
                  0); /* The backup may lack that role, so branch_copy_access() sets it. */
    }
    db->database->name = name;
    db->is_taken = true;
    return NULL;
}

static struct status *choose_databases(struct planning *p)
{
    const struct restore_wish *w = p->wish;
    const Sherd__V1__ArchiveScope *scope = w->manifest->scope;
    if ((w->level == LEVEL_CLUSTER && scope->n_databases > 0) ||
        (w->level == LEVEL_DATABASE && scope->n_tables > 0)) {
        return status_hint(status_new(INVALID, "the backup holds only %s", scope->text),
                           "Use RESTORE %s.", scope->n_tables > 0 ? "TABLE" : "DATABASE");
    }
    for (const struct target *t = w->targets; w->ntargets > 0 && t < w->targets + w->ntargets;
         t++) {
        struct object *db = object_named(p, KIND_DATABASE, 0, t->is.name);
        TRY(db != NULL ? take_database(p, db, t->as.name != NULL ? t->as.name : t->is.name)
                       : not_in_backup(p, "database", "3D000", t->is.name));
    }
    EACH_OBJECT(o, p)
    {
        if (w->level != LEVEL_DATABASE && o->kind == KIND_DATABASE) {
            TRY(take_database(p, o, o->database->name));
        }
    }
    EACH_OBJECT(o, p)
    {
        o->is_taken |= o->kind < KIND_STATE && id_is_taken(p, o->database_id);
    }
    return NULL;
}

/* ---- comments, privileges and roles ---- */

static bool takes_named(const struct planning *p, enum key_kind kind, const char *name)
{
    EACH_OBJECT(o, p)
    {
        if (o->is_taken && strcmp(o->name, name) == 0 && key_info_of(o->key)->kind == kind) {
            return true;
        }
    }
    return false;
}

static bool comes_along(const struct planning *p, const struct object *o)
{
    const struct key_info *k = o->kind == KIND_ACCESS ? &key_kinds[KEY_KIND_ACCESS] /* It may have no key yet. */
                                                      : key_info_of(o->key);
    if ((p->wish->copy != NULL && k->branch != KEY_COPY_COPIED) ||
        (p->wish->level == LEVEL_TABLE && k->restore == KEY_RESTORE_WITH_DATABASE)) {
        return false;
    }
    if (k->restore == KEY_RESTORE_NAMED_BY) {
        return catalog_mod_revision(p->d->catalog, o->key) == 0 &&
               (p->wish->level == LEVEL_CLUSTER || takes_named(p, k->named_by, o->name));
    }
    const struct object *of = object_with(p, id_of_oid(o->id));
    bool is_setting = o->kind == KIND_ACCESS && o->access->kind == ACL_SETTINGS;
    bool is_of_database = of != NULL && of->kind == KIND_DATABASE && of->id == o->id;
    if (p->wish->level == LEVEL_ROLE) { /* Privileges belong to their objects. */
        if (is_setting && o->id == 0 && o->database_id == 0) { /* ALTER ROLE ALL */
            return p->wish->ntargets == 0;
        }
        return (is_setting || o->kind == KIND_COMMENT) && of != NULL && of->is_taken &&
               (o->database_id == 0 || id_map_get(&p->ids, o->database_id) != 0);
    }
    if (p->wish->copy != NULL && (is_setting || is_of_database)) {
        return false; /* as in PostgreSQL */
    }
    if (o->kind == KIND_STATE && is_schema_only(p)) {
        return false; /* The sequence starts over. */
    }
    if (of != NULL ? of->kind != KIND_ROLE : o->id >= OID_FIRST_OF_USERS) {
        return of != NULL && of->is_taken;
    }
    /* Of a role, or of something that is built in. */
    return o->database_id != 0 ? id_is_taken(p, o->database_id) : p->wish->level == LEVEL_CLUSTER;
}

/* One that is missing is made without any power, so that no owner and no privilege is lost. */
static void need_role(struct planning *p, struct object *o)
{
    if (o == NULL || o->kind != KIND_ROLE || o->is_taken) {
        return;
    }
    if (id_map_get(&p->ids, o->id) != 0) {
        id_map_put(&p->roles, id_map_get(&p->ids, o->id), 1);
        return;
    }
    char *name = o->role->name;
    sherd__v1__role_desc__init(o->role);
    o->role->name = name;
    o->role->oid = o->id;
    o->role->is_limited = o->is_taken = true;
    if (p->wish->level != LEVEL_WHOLE && !role_is_in_doubt(p, o)) {
        plan_notice(p, "role \"%s\" is created, without login or memberships", name);
    }
}

static struct status *see_role(void *ctx, uint32_t *id, bool is_own)
{
    need_role(ctx, is_own ? NULL : object_with(ctx, *id));
    return NULL;
}

/* Only the rows tell which roles large objects and regrole values name, so all are needed. */
static void need_roles_of_rows(struct planning *p, bool has_regrole)
{
    bool has_any = has_regrole;
    EACH_OBJECT(o, p)
    {
        has_any |= o->is_taken && table_has_trait(p, o, TRAIT_NAMES_ROLES);
    }
    EACH_OBJECT(o, p)
    {
        need_role(p, has_any ? o : NULL);
    }
}

/* Everybody may use the first database's schema public because of its id, which a restore changes. */
static struct status *keep_schema_access(struct planning *p, const struct object *schema)
{
    uint32_t owner = OWNER_OF(p->d->catalog, schema->schema);
    bool was_first = schema->id == FIRST_PUBLIC_SCHEMA;
    bool is_open = owner == ROLE_DATABASE_OWNER; /* under any id, if it is public */
    bool is_first = id_map_get(&p->ids, schema->id) == FIRST_PUBLIC_SCHEMA;
    if (was_first == is_first || (is_first && is_open)) {
        return NULL;
    }
    bool is_needed = true;
    EACH_OBJECT(o, p)
    {
        is_needed &= o->kind != KIND_ACCESS || o->access->kind != ACL_SCHEMA ||
                     o->id != schema->id;
    }
    if (!is_needed) {
        return NULL;
    }
    Sherd__V1__AccessDesc *access = ARENA_NEW(p->d->a, Sherd__V1__AccessDesc);
    sherd__v1__access_desc__init(access);
    access->kind = ACL_SCHEMA;
    access->object_id = schema->id;
    access->database_id = schema->database_id;
    access->items = ARENA_ARRAY(p->d->a, Sherd__V1__AclItem *, 2);
    for (; access->n_items < (was_first ? 2U : 1U); access->n_items++) {
        Sherd__V1__AclItem *item = ARENA_NEW(p->d->a, Sherd__V1__AclItem);
        sherd__v1__acl_item__init(item);
        item->grantor = owner;
        item->grantee = access->n_items == 0 ? item->grantor : ROLE_PUBLIC;
        item->rights = access->n_items == 0 ? acl_kind_rights(ACL_SCHEMA) : RIGHT_USAGE;
        access->items[access->n_items] = item;
    }
    TRY(ARENA_ROOM(p->d->a, &p->all));
    p->all.v[p->all.n++] = (struct object){.kind = KIND_ACCESS,
                                           .access = access,
                                           .id = access->object_id,
                                           .database_id = access->database_id,
                                           .name = ""};
    return NULL;
}

/* The rows that a script wrote cannot be told from the users' data, such as the messages of a queue. */
static void warn_of_empty_members(struct planning *p)
{
    struct id_map warned = {.a = p->d->a};
    EACH_OBJECT(o, p)
    {
        const struct object *t =
            o->is_taken && key_info_of(o->key)->kind == KEY_KIND_MEMBER ? object_with(p, o->id) : NULL;
        const struct object *x =
            t != NULL ? object_with(p, ((Sherd__V1__ExtensionMember *)o->message)->extension_id) : NULL;
        if (x != NULL && t->kind == KIND_TABLE && table_stores_rows(object_table(t)) &&
            id_map_get(&warned, x->id) == 0) {
            id_map_put(&warned, x->id, 1);
            plan_notice(p, "the tables of extension \"%s\" are empty too: copy any rows that it needs", x->name);
        }
    }
}

static struct status *choose_rest(struct planning *p)
{
    for (int i = 0; i < p->all.n && p->wish->level != LEVEL_TABLE; i++) { /* The list may grow. */
        const struct object *o = &p->all.v[i];
        TRY(o->is_taken && o->kind == KIND_SCHEMA ? keep_schema_access(p, o) : NULL);
    }
    EACH_OBJECT(o, p)
    {
        if (o->kind >= KIND_STATE) {
            o->is_taken = comes_along(p, o);
        }
    }
    if (is_schema_only(p)) {
        warn_of_empty_members(p);
    }
    bool has_regrole = false;
    EACH_OBJECT(o, p)
    {
        if (o->is_taken) {
            const ProtobufCMessage *m = object_message(o);
            has_regrole |= (o->kind == KIND_TABLE || o->kind == KIND_TYPE) &&
                           fields_have_type(m, TYPE_REGROLE);
            TRY(visit(p, o, see_role));
        }
    }
    need_roles_of_rows(p, has_regrole);
    return NULL;
}

/* ---- new ids ---- */

static bool is_range(const struct object *o)
{
    return o->kind == KIND_TYPE && o->type->kind == SHERD__V1__TYPE_KIND__TYPE_KIND_RANGE;
}

/* The first id from `first` on that tells the same subtype of a range as `old`. */
static uint32_t with_code_of(uint32_t old, uint32_t first)
{
    return first + (old - first) % RANGE_CODES;
}

/* In the order of the old ones, which is that in which constraints are checked and shown. */
static struct status *give_ids(struct planning *p)
{
    uint32_t *old = ARENA_ARRAY(p->d->a, uint32_t, p->owners.count + 1), n = 0, wanted = 1, next;
    for (size_t i = 0; i < p->owners.cap; i++) {
        uint32_t id = p->owners.slots[i].key;
        if (id_is_taken(p, id)) {
            old[n++] = id;
            wanted += is_range(object_with(p, id)) ? 2 * RANGE_CODES : 1;
        }
    }
    if (p->wish->is_dry) {
        for (uint32_t i = 0; i < n; i++) {
            id_map_put(&p->ids, old[i], old[i]);
        }
        return NULL;
    }
    qsort(old, n, sizeof(*old), compare_u32);
    TRY(ddl_allocate(p->d, wanted, &next));
    const uint32_t end = next + wanted;
    bool types_fit = next + wanted <= USER_TYPE_ID_MAX;
    for (uint32_t i = 0; i < n; i++) {
        const struct object *o = object_with(p, old[i]);
        if (id_map_get(&p->ids, old[i]) != 0) {
            continue; /* a multirange, or what the cluster has already */
        }
        uint32_t low_id = 0, *from = &next;
        if (!types_fit && o->kind == KIND_TYPE && o->id == old[i]) {
            TRY(type_ids_take(p->d, is_range(o) ? 2 * RANGE_CODES : 1, &low_id));
            from = &low_id;
        }
        if (is_range(o)) {
            *from = with_code_of(old[i], *from) + RANGE_CODES;
            id_map_put(&p->ids, old[i], *from - RANGE_CODES);
            id_map_put(&p->ids, old[i] + RANGE_CODES, (*from)++);
        } else {
            id_map_put(&p->ids, old[i], (*from)++);
        }
    }
    ASSERT(next <= end);
    return NULL;
}

static struct status *renumber(void *ctx, uint32_t *io_id, bool is_own)
{
    struct planning *p = ctx;
    const struct object *o = object_with(p, *io_id);
    ASSERT(!is_own || o == NULL || !o->is_taken || id_map_get(&p->ids, *io_id) != 0);
    if (id_map_get(&p->ids, *io_id) != 0) {
        *io_id = id_map_get(&p->ids, *io_id);
    } else if (*io_id >= OID_FIRST_OF_USERS && o != NULL && p->wish->level == LEVEL_TABLE) {
        return status_sql(INVALID, "2BP01", "\"%s\" cannot be restored without \"%s\"", p->at->name,
                          o->name);
    } else if (*io_id >= OID_FIRST_OF_USERS) { /* it named nothing there, and must not here */
        if (p->warned != p->at) {
            plan_tell(p, status_hint(status_sql(INVALID, "01000",
                                                "\"%s\" may not work: it uses an object that was "
                                                "temporary or had been dropped",
                                                p->at->name),
                                     "Alter or drop the definition that uses the object."));
        }
        p->warned = p->at;
        if (p->wish->is_dry) {
            return NULL;
        }
        TRY(p->spare_ids == 0 ? type_ids_take(p->d, RANGE_CODES, &p->spare_ids) : NULL);
        *io_id = with_code_of(*io_id, p->spare_ids);
    }
    return NULL;
}

/* While its parent still has the old types. */
static struct status *renumber_bound(struct planning *p, const Sherd__V1__TableDesc *t)
{
    const struct object *parent = object_with(p, t->parent_id);
    const Sherd__V1__PartitionKey *key =
        parent != NULL && parent->kind == KIND_TABLE ? object_table(parent)->partition_key : NULL;
    if (key == NULL || key->n_columns == 0) {
        return status_new(CORRUPT, "partition \"%s\" has no parent in the backup", t->name);
    }
    const struct value_ids ids = id_map_for_values(&p->ids, p->wish->is_of_other_cluster);
    for (size_t i = 0; i < t->partition_bound->n_values; i++) {
        SCOPED_BUF(bytes);
        Sherd__V1__PartitionValue *v = t->partition_bound->values[i];
        struct row_column column = {.type = key->columns[i % key->n_columns]->type, .typmod = -1};
        struct datum value;
        int first = 0;
        if (v->infinity == 0 && type_has_ids(column.type)) {
            TRY(row_decode(pb_slice(v->row), &column, 1, &first, 1, &value));
            TRY(value_renumber(p->d->a, &ids, column.type, &value));
            row_encode(&bytes, &column, 1, &value);
            v->row = pb_bytes(arena_copy(p->d->a, buf_slice(&bytes)));
        }
    }
    return NULL;
}

/* A backup of tables lacks the rows of spatial_ref_sys. Its trial reads those of this cluster, as RESTORE
 * TABLE does, so that table keeps its id and its version. NULL for any other object. */
static const Sherd__V1__TableDesc *borrowed_table(const struct planning *p, const struct object *o)
{
    return p->wish->level == LEVEL_WHOLE && !p->wish->is_dry && !o->has_rows &&
                   table_has_trait(p, o, TRAIT_READ_BY_INDEXES)
               ? catalog_table_by_id(p->d->catalog, o->id)
               : NULL;
}

static struct status *renumber_all(struct planning *p)
{
    EACH_OBJECT(o, p)
    {
        if (borrowed_table(p, o) != NULL) {
            ASSERT(!o->has_rows); /* So it is neither written nor wiped. */
            id_map_put(&p->ids, o->id, o->id);
        }
    }
    TRY(give_ids(p));
    EACH_OBJECT(o, p)
    {
        if (o->is_taken && o->parent_id != 0 && object_table(o)->partition_bound != NULL) {
            TRY(renumber_bound(p, object_table(o)));
        }
        TRY(plan_step(p));
    }
    EACH_OBJECT(o, p)
    {
        TRY(o->is_taken ? visit(p, o, renumber) : NULL);
    }
    return NULL;
}

/* ---- the plan ---- */

static bool has_live_slot(struct records slots, uint32_t database_id)
{
    bool has = false;
    for (int i = 0; i < slots.n; i++) {
        const Sherd__V1__SlotDesc *slot = slots.v[i];
        has |= slot->database_id == database_id && !slot_is_lost(slot);
    }
    return has;
}

/* A restore writes its rows past the journals. These outlast the last slot for a moment. */
static struct status *check_slots(const struct planning *p)
{
    struct records slots =
        records_list(p->d->router, p->d->a, META_PREFIX_SLOT, &sherd__v1__slot_desc__descriptor);
    EACH_OBJECT(o, p)
    {
        uint64_t revision = 0;
        uint32_t database_id =
            o->is_taken && o->kind == KIND_TABLE ? id_map_get(&p->ids, o->database_id) : 0;
        if (database_id != 0 && has_live_slot(slots, database_id) &&
            logging_scope_of(p->d->router, database_id, &revision) != LOGGING_OFF) {
            struct status *st = status_sql(
                INVALID, "01000", "the database's replication slots will not get the restored rows");
            st = status_hint(st, "Copy the tables to the consumers that need them.");
            if (p->wish->env != NULL && p->wish->request == NULL) {
                return replication_risk(p->wish->env, st);
            }
            plan_tell(p, st);
            break;
        }
    }
    return NULL;
}

/* No more than reading its rows needs: the plan has to fit into one change. */
static struct status *old_form(struct arena *a, const struct object *o, ProtobufCBinaryData *out)
{
    SCOPED_ARENA(scratch);
    Sherd__V1__TableDesc *t;
    TRY(pb_unpack(&sherd__v1__table_desc__descriptor, scratch, entry_value(o->entry), (void **)&t));
    t->n_indexes = 1;
    t->n_constraints = t->n_policies = t->n_sources = t->n_triggers = t->n_published = 0;
    t->index_code = NULL;
    for (size_t i = 0; i < t->n_columns; i++) {
        Sherd__V1__ColumnDesc bare = SHERD__V1__COLUMN_DESC__INIT;
        bare.type = t->columns[i]->type;
        bare.has_missing = t->columns[i]->has_missing;
        bare.missing = t->columns[i]->missing;
        *t->columns[i] = bare;
    }
    *out = pb_bytes(pb_pack_in(t, a));
    return NULL;
}

/* Buckets get their shards `now`, before the rows come. */
static struct status *add_rows(struct planning *p, const struct object *o, struct ddl *now,
                               struct plan_writer *w)
{
    const Sherd__V1__TableDesc *t = object_table(o);
    uint32_t job;
    if (o->has_rows) {
        TRY(ARENA_ROOM(w->change->a, &w->tables));
        TRY(old_form(w->change->a, o, &w->tables.v[w->tables.n++]));
        TRY(plan_writer_step(w));
    }
    index_buckets_request(now, t);
    if (t->sharding != SHERD__V1__SHARDING__SHARDING_RANGE) {
        TRY(ddl_allocate(now, 1, &job));
        sharding_request(t->sharding == SHERD__V1__SHARDING__SHARDING_HASH ? now : p->d, t, job);
    }
    return NULL;
}

/* Whether the restore prepares shards for the object. */
static bool gets_storage(const struct planning *p, const struct object *o)
{
    return o->is_taken && o->kind == KIND_TABLE &&
           (o->has_rows || (!p->wish->is_branch && p->wish->level != LEVEL_WHOLE)) &&
           table_stores_rows(object_table(o));
}

/* It leaves out those of relations. */
static struct status *put_objects(struct planning *p)
{
    EACH_OBJECT(o, p)
    {
        if (gets_storage(p, o) && !has_space(p, o)) {
            return not_in_backup(p, "table", "42P01", o->name);
        }
        /* Rows are written at a version above this one, and no job of the original comes along. */
        ASSERT(!o->is_taken || o->kind != KIND_TABLE ||
               (object_table(o)->version == 0 && object_table(o)->changing_job == 0));
        ASSERT(!o->is_taken || p->wish->level != LEVEL_ROLE || o->kind >= KIND_ROLE);
        const Sherd__V1__TableDesc *borrowed = borrowed_table(p, o);
        if (borrowed != NULL) {
            object_table(o)->version = borrowed->version;
        }
        p->has_index_code |= o->is_taken && o->kind == KIND_TABLE && object_table(o)->index_code != NULL;
        TRY(o->is_taken && !object_is_of_relation(o) ? object_put(p, o, p->d) : NULL);
        TRY(plan_step(p));
    }
    ASSERT(p->replaced.count == 0 || (p->wish->copy == NULL && p->wish->level != LEVEL_TABLE &&
                                      p->wish->level != LEVEL_WHOLE));
    delete_replaced(p);
    return NULL;
}

static struct status *put_relations(struct planning *p, struct plan_writer *w)
{
    TRY(renew_index_code(p));
    EACH_OBJECT(o, p)
    {
        if (o->is_taken && object_is_of_relation(o)) {
            TRY(object_put(p, o, w->change));
            TRY(plan_writer_step(w));
            TRY(plan_step(p));
        }
    }
    return NULL;
}

/* A reservation that does not fit would make other statements fail, so it checks first. It checks again
 * afterwards, so that of two concurrent restores at least one sees the other. */
static struct status *reserve_memory(const struct planning *p, const struct plan_writer *w,
                                     struct job_run *run)
{
    const struct ddl *d = p->d;
    uint64_t bytes = 0;
    TRY(plan_writer_measure(w, &bytes));
    uint32_t mb = catalog_reservation_mb(bytes);
    TRY(catalog_check_memory(d->f, d->router->meta, mb));
    run->job->reserved_mb = mb;
    if (mb == 0) {
        return NULL;
    }
    TRY(job_note(d->f, run));
    return catalog_check_memory(d->f, d->router->meta, catalog_reserved_mb(d->router->meta));
}

static struct status *store(struct planning *p, struct job_run *run)
{
    SCOPED_CHANGE(now, p->d->f, run->router);
    Sherd__V1__RestorePlan plan = SHERD__V1__RESTORE_PLAN__INIT;
    plan.manifest = arena_strdup(now.a, p->wish->manifest_name);
    plan.moment = p->wish->moment;
    plan.is_of_other_cluster = p->wish->is_of_other_cluster;
    plan.ids = ARENA_ARRAY(now.a, uint32_t, 2 * p->ids.count + 1);
    plan.roles = ARENA_ARRAY(now.a, uint32_t, p->roles.count + 1);
    TRY(p->wish->is_branch ? branch_plan(p, now.a, &plan.branch) : NULL);
    TRY(put_objects(p));
    struct plan_writer *w = plan_writer_create(p->d, p->wish->is_branch);
    TRY(put_relations(p, w));
    TRY(run->job->is_trial ? NULL : reserve_memory(p, w, run)); /* A trial is never published. */
    for (int pass = 0; pass < 2; pass++) { /* See restore_slices() for the order. */
        EACH_OBJECT(o, p)
        {
            if (table_has_trait(p, o, TRAIT_READ_BY_INDEXES) == (pass == 0) && gets_storage(p, o)) {
                TRY(add_rows(p, o, &now, w));
            }
            TRY(plan_step(p));
        }
    }
    for (size_t i = 0; i < p->ids.cap; i++) {
        if (p->ids.slots[i].value != 0) {
            plan.ids[plan.n_ids++] = p->ids.slots[i].key;
            plan.ids[plan.n_ids++] = p->ids.slots[i].value;
        }
    }
    for (size_t i = 0; i < p->roles.cap; i++) {
        plan.roles[plan.n_roles] = p->roles.slots[i].key;
        plan.n_roles += p->roles.slots[i].value;
    }
    plan.role_names = ARENA_ARRAY(now.a, char *, plan.n_roles + 1);
    plan.n_role_names = plan.n_roles;
    for (size_t i = 0; i < plan.n_role_names; i++) {
        plan.role_names[i] = arena_strdup(now.a, role_name(p->d->catalog, plan.roles[i]));
    }
    roles_list_for_jobs(p, now.a, &plan);
    TRY(plan_writer_finish(w, &plan, &now, run->job->id));
    TRY(job_own(&now, run));
    if (p->wish->is_branch && bug_on(BUG_BRANCH_HOLD_GAP)) {
        hold_release(&now, run->job->id);
    }
    struct status *st = ddl_commit(&now);
    return status_is(st, STATUS_LIMIT) ? status_hint(st, "Restore fewer tables at a time.") : st;
}

/* Decides which objects the restore writes, and gives them their final form. */
/* The history has no positions of sequences. A later one is safe, unless it has wrapped around. */
static void warn_of_cycles(const struct planning *p)
{
    const struct template_request *x = p->wish->request;
    if (x == NULL || x->options.as_of == 0 || x->options.is_schema_only) {
        return;
    }
    EACH_OBJECT(o, p)
    {
        if (o->is_taken && o->kind == KIND_SEQUENCE && o->sequence->cycle) {
            struct status *st = status_sql(
                INVALID, "01000", "sequence \"%s\" may have cycled since that moment", o->name);
            plan_tell(p, status_hint(st, "Compare it with the values in use, and call setval()."));
        }
    }
}

static struct status *plan_objects(struct ddl *d, const struct restore_wish *wish, struct planning *p)
{
    ASSERT((wish->env == NULL) == (wish->level == LEVEL_WHOLE));
    ASSERT(!wish->is_branch || wish->request != NULL);
    *p = (struct planning){.d = d, .wish = wish};
    p->owners.a = p->ids.a = p->roles.a = p->replaced.a = p->traits.a = p->settings.a = d->a;
    TRY(read_objects(p));
    TRY(roles_match(p));
    TRY(hash_names(p));
    bind_roles(p);
    TRY(wish->level == LEVEL_TABLE  ? choose_tables(p)
        : wish->level == LEVEL_ROLE ? choose_roles(p)
                                    : choose_databases(p));
    TRY(cut_role_cycles(p));
    TRY(cut_tables(p));
    TRY(choose_rest(p));
    TRY(roles_confirm(p));
    TRY(check_slots(p));
    warn_of_cycles(p);
    TRY(name_roles(p));
    TRY(renumber_all(p));
    roles_remember(p);
    TRY(wish->level == LEVEL_TABLE ? place_tables(p) : NULL);
    TRY(wish->request != NULL ? branch_copy_access(p) : NULL);
    TRY(wish->is_branch ? branch_inherit_rule(p) : NULL);
    schedules_note_original(p);
    return schedules_pause(p);
}

struct status *restore_plan(struct fiber *f, struct job_run *run, const struct restore_wish *wish)
{
    SCOPED_CHANGE(d, f, run->router);
    struct planning p;
    ASSERT(!wish->is_dry);
    TRY(plan_objects(&d, wish, &p));
    struct status *st = store(&p, run);
    if (status_is(st, STATUS_CONFLICT)) { /* A cancel changes the job's record too, and must not invite a retry. */
        struct status *cause = meta_refresh(f, run->router->meta);
        cause = cause != NULL ? cause : job_own(&d, run);
        keep_first(&cause, st);
        return cause;
    }
    return st;
}

struct status *restore_plan_trial(struct fiber *f, struct job_run *run, const struct chain *chain)
{
    struct restore_wish wish = {.level = LEVEL_WHOLE,
                                .manifest = chain->v[0],
                                .manifest_name = chain->name,
                                .moment = chain->moment,
                                .job = run->active};
    return restore_plan(f, run, &wish);
}

struct status *restore_plan_dry(struct ddl *d, const struct restore_wish *wish, struct planning *out)
{
    ASSERT(wish->is_dry);
    ASSERT(wish->level == LEVEL_WHOLE);
    TRY(plan_objects(d, wish, out));
    return put_objects(out);
}

void plan_tell(const struct planning *p, struct status *notice)
{
    const struct restore_wish *w = p->wish;
    struct session *session = w->env != NULL ? w->env->session : w->verifier;
    if (w->level == LEVEL_WHOLE) { /* A verification that passes still names what a restore may lose. */
        struct status *loss = notice;
        notice = status_sql(INVALID, "01000", "in a restore of backup \"%s\", %s", w->manifest_name,
                            loss->message);
        notice = loss->hint != NULL ? status_hint(notice, "%s", loss->hint) : notice;
        status_free(loss);
        LOGW("backup", "%s", notice->message);
    }
    if (w->job != NULL) {
        job_notice(w->job, notice);
    } else if (session != NULL) {
        session_notice(session, notice, notice_severity(notice));
    } else {
        status_free(notice);
    }
}

struct status *template_plan(struct fiber *f, struct job_run *run)
{
    SCOPED_ARENA(a);
    struct active_job *job = run->active;
    const struct template_request *x = job->state;
    Sherd__V1__ArchiveManifest *m;
    struct target target = {.is.name = x->from->name, .as.name = x->fresh->name};
    TRY(x->is_branch || x->options.as_of != 0 ? branch_survey(f, run, a, &m, &target.is.name)
                                              : backup_survey(f, run, a, NULL, &m));
    struct restore_wish wish = {.env = &x->env,
                                .level = LEVEL_DATABASE,
                                .targets = &target,
                                .ntargets = 1,
                                .copy = x->fresh,
                                .manifest = m,
                                .manifest_name = "",
                                .moment = m->to,
                                .job = job,
                                .pauses_jobs = x->options.pauses_jobs,
                                .pauses_by_default =
                                    x->options.as_of != 0 && !x->options.names_pause,
                                .role_rule = ROLES_BY_ID,
                                .request = x,
                                .is_branch = x->is_branch};
    struct status *st = restore_plan(f, run, &wish);
    if (!status_is(st, STATUS_LIMIT) || !x->is_branch || !template_may_copy_instead(x)) {
        return st;
    }
    job_notice(job, template_copies_instead(x, st)); /* The plan of a copy may be smaller. */
    wish.is_branch = false;
    return restore_plan(f, run, &wish);
}
