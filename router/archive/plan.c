/* What a restore takes, and under which ids: see plan.h. */
#include "branch.h"
#include "catalog/extensions/reference_systems.h"
#include "restore_schedules.h"

#include "catalog/acl.h"
#include "analyze/analyze.h"

#include "base/buggify.h"
#include "base/order.h"
#include "base/turn.h"
#include "catalog/inherit.h"
#include "ddl/index/index_sharding.h"
#include "ddl/type/type_ids.h"
#include "sql/codec.h"
#include "sql/collator.h"
#include "sql/search.h"
#include "sql/renumber.h"
#include "sql/spatial/index.h"

#include <stdlib.h>

struct object *object_with(const struct planning *p, uint32_t id)
{
    uint32_t n = id_map_get(&p->owners, id);
    return n != 0 ? &p->all.v[n - 1] : NULL;
}

struct object *object_named(const struct planning *p, enum object_kind kind, uint32_t within,
                            const char *name)
{
    EACH_OBJECT(o, p)
    {
        if (o->kind == kind && (kind == KIND_SCHEMA ? o->database_id : o->schema_id) == within &&
            strcmp(o->name, name) == 0) {
            return o;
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
        archive_time(p->d->a, p->wish->moment));
}

static struct status *visit(struct planning *p, struct object *o, id_visit fn)
{
    p->at = o;
    TRY(ids_each(p->d->a, o->message, fn, p));
    return turn_share(p->d->f);
}

/* ---- the catalog of the moment ---- */

/* Removes unfinished indexes, and what dropped columns refer to. */
static void settle_table(struct arena *a, Sherd__V1__TableDesc *t)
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

/* The rows of spatial_ref_sys are a part of its extension, and so of the schema. */
static bool takes_rows(const struct planning *p, const struct object *table)
{
    if (!is_schema_only(p) || strcmp(table->name, REFERENCE_TABLE) != 0) {
        return !is_schema_only(p);
    }
    EACH_OBJECT(o, p)
    {
        if (o->kind == KIND_EXTENSION && strcmp(o->name, "postgis") == 0 &&
            o->schema_id == table->schema_id) {
            return true;
        }
    }
    return false;
}

static struct status *read_table(struct planning *p, struct object *o)
{
    const struct restore_wish *w = p->wish;
    o->has_rows = table_stores_rows(o->table) && takes_rows(p, o);
    if (o->has_rows && w->request != NULL && w->request->options.as_of != 0) {
        TRY(hold_check_table(p->d->router, o->table, w->moment));
    }
    settle_table(p->d->a, o->table);
    if (is_schema_only(p) && o->table->materialized != 0) {
        o->table->materialized = 1; /* WITH NO DATA */
    }
    if (w->is_branch && takes_rows(p, o)) {
        o->old_table = memcpy(ARENA_NEW(p->d->a, Sherd__V1__TableDesc), o->table, sizeof(*o->table));
        o->copy_reason = branch_copy_reason(o->table);
    }
    if (o->old_table == NULL || o->copy_reason != NULL) {
        forget_storage(p->d->a, o->table);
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
    EACH_OBJECT(o, p)
    {
        if (o->kind == KIND_DATABASE) {
            o->database->expires_at_us = 0;
        } else if (o->kind == KIND_TABLE) {
            TRY(read_table(p, o));
        } else if (o->kind == KIND_TYPE) {
            settle_type(o->type);
        }
        fields_clear(o->message, FIELD_VERSION | FIELD_LOCAL_TIME | FIELD_JOB | FIELD_RESERVATION);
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

/* An empty one keeps its id, and so its sessions: a new cluster has no others to restore from. */
static struct status *replace_database(struct planning *p, const struct object *db,
                                       const Sherd__V1__DatabaseDesc *here)
{
    struct ddl *d = p->d;
    if (p->wish->copy != NULL || !database_is_empty(d->catalog, here->id)) {
        return status_hint(
            status_sql(ALREADY_EXISTS, "42P04", "database \"%s\" already exists", here->name),
            "Drop it first, or choose another name: RESTORE DATABASE ... AS ....");
    }
    id_map_put(&p->ids, db->id, here->id);
    ddl_compare(d, key_id4(d, "db/", here->id));
    const Sherd__V1__SchemaDesc *s = catalog_schema(d->catalog, here->id, slice_str("public"));
    const struct object *theirs = object_named(p, KIND_SCHEMA, db->id, "public");
    if (s == NULL || theirs == NULL) {
        return NULL;
    }
    id_map_put(&p->ids, theirs->id, s->id);
    return schema_rest_on(p, s);
}

static struct status *take_database(struct planning *p, struct object *db, char *name)
{
    const Sherd__V1__DatabaseDesc *here = catalog_database(p->d->catalog, slice_str(name));
    if (db->is_taken) {
        return status_sql(INVALID, "42710", "database \"%s\" is named twice", db->name);
    }
    TRY(here != NULL ? replace_database(p, db, here) : NULL);
    if (p->wish->copy != NULL) {
        const Sherd__V1__DatabaseDesc *original = db->database;
        TRY(pb_copy(p->wish->copy, p->d->a, (void **)&db->database));
        db->database->id = db->id;
        db->database->event_triggers = original->event_triggers;
        db->database->n_event_triggers = original->n_event_triggers;
        db->database->publications = original->publications;
        db->database->n_publications = original->n_publications;
        db->owner = db->database->owner;
    }
    db->database->name = name;
    EACH_OBJECT(o, p)
    {
        o->is_taken |= o->kind < KIND_STATE && o->database_id == db->id;
    }
    return NULL;
}

static struct status *choose_databases(struct planning *p)
{
    const struct restore_wish *w = p->wish;
    const Sherd__V1__ArchiveScope *scope = w->manifest->scope;
    if (w->level == LEVEL_CLUSTER ? scope->n_databases > 0 : scope->n_tables > 0) {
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
        if (w->level == LEVEL_CLUSTER && o->kind == KIND_DATABASE) {
            TRY(take_database(p, o, o->database->name));
        }
    }
    return NULL;
}

/* ---- comments, privileges and roles ---- */

static bool comes_along(const struct planning *p, const struct object *o)
{
    const struct object *of = object_with(p, id_of_oid(o->id));
    bool is_setting = o->kind == KIND_ACCESS && o->access->kind == ACL_SETTINGS;
    bool is_of_database = of != NULL && of->kind == KIND_DATABASE && of->id == o->id;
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
    plan_notice(p, "role \"%s\" is created, without login or memberships",
                   name);
}

static struct status *see_role(void *ctx, uint32_t *id, bool is_own)
{
    need_role(ctx, is_own ? NULL : object_with(ctx, *id));
    return NULL;
}

static void see_role_name(void *ctx, const char *name)
{
    need_role(ctx, object_named(ctx, KIND_ROLE, 0, name));
}

/* Only their rows tell which roles large objects name: all are needed. */
static void need_roles_of_large_objects(struct planning *p)
{
    bool has_any = false;
    EACH_OBJECT(o, p)
    {
        has_any |=
            o->is_taken && o->kind == KIND_SCHEMA && strcmp(o->name, CATALOG_LARGE_SCHEMA) == 0;
    }
    EACH_OBJECT(o, p)
    {
        need_role(p, has_any ? o : NULL);
    }
}

/* Everybody may use the first database's schema public because of its id, which a restore changes. */
static struct status *keep_public_schema_open(struct planning *p)
{
    const struct object *schema = object_with(p, FIRST_PUBLIC_SCHEMA);
    bool is_needed = schema != NULL && schema->kind == KIND_SCHEMA && schema->is_taken &&
                     id_map_get(&p->ids, schema->id) != schema->id;
    EACH_OBJECT(o, p)
    {
        is_needed &= o->kind != KIND_ACCESS || o->access->kind != ACL_SCHEMA ||
                     o->id != FIRST_PUBLIC_SCHEMA;
    }
    if (!is_needed) {
        return NULL;
    }
    const struct object *role = object_named(p, KIND_ROLE, 0, schema->owner);
    Sherd__V1__AccessDesc *access = ARENA_NEW(p->d->a, Sherd__V1__AccessDesc);
    sherd__v1__access_desc__init(access);
    access->kind = ACL_SCHEMA;
    access->object_id = schema->id;
    access->database_id = schema->database_id;
    access->items = ARENA_ARRAY(p->d->a, Sherd__V1__AclItem *, 2);
    for (; access->n_items < 2; access->n_items++) {
        Sherd__V1__AclItem *item = ARENA_NEW(p->d->a, Sherd__V1__AclItem);
        sherd__v1__acl_item__init(item);
        item->grantor = role != NULL ? role->id : role_of_owner(p->d->catalog, schema->owner);
        item->grantee = access->n_items == 0 ? item->grantor : ROLE_PUBLIC;
        item->rights = access->n_items == 0 ? acl_kind_rights(ACL_SCHEMA) : RIGHT_USAGE;
        access->items[access->n_items] = item;
    }
    TRY(ARENA_ROOM(p->d->a, &p->all));
    p->all.v[p->all.n++] = (struct object){.kind = KIND_ACCESS,
                                           .access = access,
                                           .id = access->object_id,
                                           .database_id = access->database_id,
                                           .name = "",
                                           .owner = ""};
    return NULL;
}

static struct status *choose_rest(struct planning *p)
{
    EACH_OBJECT(o, p)
    {
        if (o->kind == KIND_ROLE) {
            const Sherd__V1__RoleDesc *here = catalog_role(p->d->catalog, slice_str(o->name));
            id_map_put(&p->ids, o->id, here != NULL ? here->oid : 0);
            /* Who restores is not locked out by it. */
            o->is_taken = p->wish->level == LEVEL_CLUSTER &&
                          !slice_eq(slice_str(o->name), p->wish->env->user);
        } else if (o->kind >= KIND_STATE) {
            o->is_taken = comes_along(p, o);
        }
    }
    EACH_OBJECT(o, p)
    {
        if (o->is_taken) {
            role_names_each(o->message, see_role_name, p);
            TRY(visit(p, o, see_role));
        }
    }
    need_roles_of_large_objects(p);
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
    qsort(old, n, sizeof(*old), compare_u32);
    TRY(ddl_allocate(p->d, wanted, &next));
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
    return NULL;
}

static struct status *renumber(void *ctx, uint32_t *io_id, bool is_own)
{
    struct planning *p = ctx;
    const struct object *o = object_with(p, *io_id);
    (void)is_own;
    if (id_map_get(&p->ids, *io_id) != 0) {
        *io_id = id_map_get(&p->ids, *io_id);
    } else if (*io_id >= OID_FIRST_OF_USERS && o != NULL) {
        return status_sql(INVALID, "2BP01", "\"%s\" cannot be restored without \"%s\"", p->at->name,
                          o->name);
    } else if (*io_id >= OID_FIRST_OF_USERS) { /* it named nothing there, and must not here */
        plan_tell(p, status_sql(INVALID, "01000",
                                "%s \"%s\" refers to object %u, which did not exist at that time",
                                p->at->message->descriptor->short_name, p->at->name, *io_id));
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
        parent != NULL && parent->kind == KIND_TABLE ? parent->table->partition_key : NULL;
    if (key == NULL || key->n_columns == 0) {
        return status_new(CORRUPT, "partition \"%s\" has no parent in the backup", t->name);
    }
    for (size_t i = 0; i < key->n_columns; i++) { /* its rows could belong elsewhere afterwards */
        type_oid type = key->columns[i]->type;
        if (type_has_ids(type) && !type_is_user(type) &&
            key->strategy != SHERD__V1__PARTITION_STRATEGY__PARTITION_LIST) {
            return status_new(UNSUPPORTED, "table \"%s\" is partitioned by ids of objects",
                              parent->name);
        }
    }
    for (size_t i = 0; i < t->partition_bound->n_values; i++) {
        SCOPED_BUF(bytes);
        Sherd__V1__PartitionValue *v = t->partition_bound->values[i];
        struct row_column column = {.type = key->columns[i % key->n_columns]->type, .typmod = -1};
        struct datum value;
        int first = 0;
        if (v->infinity == 0 && type_has_ids(column.type)) {
            TRY(row_decode(pb_slice(v->row), &column, 1, &first, 1, &value));
            TRY(value_renumber(p->d->a, &(struct value_ids){id_map_oid, &p->ids}, column.type,
                               &value));
            row_encode(&bytes, &column, 1, &value);
            v->row = pb_bytes(arena_copy(p->d->a, buf_slice(&bytes)));
        }
    }
    return NULL;
}

void cut_inheritance(struct planning *p, Sherd__V1__TableDesc *t)
{
    const Sherd__V1__TableDesc **parents =
        ARENA_ARRAY(p->d->a, const Sherd__V1__TableDesc *, t->n_inherits + 1);
    size_t n = 0;
    for (size_t i = 0; i < t->n_inherits; i++) {
        const struct object *o = object_with(p, t->inherits[i]);
        if (o != NULL && o->is_taken && o->kind == KIND_TABLE) {
            parents[n] = o->table;
            t->inherits[n++] = t->inherits[i];
        } else {
            plan_notice(p, "table \"%s\" no longer inherits from a table that is not restored",
                           t->name);
        }
    }
    t->n_inherits = n;
    inherit_keep_orphans(t, parents, n);
    n = 0;
    for (size_t i = 0; i < t->n_heirs; i++) {
        t->heirs[n] = t->heirs[i];
        n += id_is_taken(p, t->heirs[i]);
    }
    if (n < t->n_heirs && p->wish->level == LEVEL_TABLE) { /* else they were temporary */
        plan_notice(p, "table \"%s\" is restored without %zu of its child tables", t->name,
                       t->n_heirs - n);
    }
    t->n_heirs = n;
}

void cut_triggers(struct planning *p, Sherd__V1__TableDesc *t)
{
    size_t n = 0;
    for (size_t i = 0; i < t->n_triggers; i++) {
        Sherd__V1__TriggerDesc *g = t->triggers[i];
        g->parent_oid = id_is_taken(p, g->parent_oid) ? g->parent_oid : 0;
        g->from_table_id = id_is_taken(p, g->from_table_id) ? g->from_table_id : 0;
        if (g->function_id < OID_FIRST_OF_USERS || object_with(p, g->function_id) != NULL) {
            t->triggers[n++] = g;
        } else {
            plan_notice(p,
                           "trigger \"%s\" of \"%s\" is left out: its function was temporary",
                           g->name, t->name);
        }
    }
    t->n_triggers = n;
}

static void cut_indexes(struct planning *p, Sherd__V1__TableDesc *t)
{
    size_t n = 0;
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (!index_lacks_routine(&p->all, t, t->indexes[i])) {
            t->indexes[n++] = t->indexes[i];
        } else {
            plan_notice(p, "index \"%s\" of \"%s\" is left out: its function was temporary",
                        t->indexes[i]->name, t->name);
        }
    }
    t->n_indexes = n;
}

static struct status *renumber_all(struct planning *p)
{
    TRY(give_ids(p));
    EACH_OBJECT(o, p)
    {
        if (o->is_taken && o->kind == KIND_TABLE) {
            cut_inheritance(p, o->table);
            cut_triggers(p, o->table);
            cut_indexes(p, o->table);
        }
        if (o->is_taken && o->kind == KIND_TABLE && o->table->partition_bound != NULL) {
            TRY(renumber_bound(p, o->table));
        }
    }
    EACH_OBJECT(o, p)
    {
        TRY(o->is_taken ? visit(p, o, renumber) : NULL);
    }
    return NULL;
}

/* ---- the plan ---- */

/* No more than reading its rows needs: the plan has to fit into one change. */
static struct status *old_form(struct arena *a, const struct object *o, ProtobufCBinaryData *out)
{
    SCOPED_ARENA(scratch);
    Sherd__V1__TableDesc *t;
    TRY(pb_unpack(o->message->descriptor, scratch, o->bytes, (void **)&t));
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
                               Sherd__V1__RestorePlan *plan)
{
    const Sherd__V1__TableDesc *t = o->table;
    uint32_t job;
    if (manifest_space(p->wish->manifest, o->id, t->indexes[0]->index_id) == NULL) {
        return not_in_backup(p, "table", "42P01", o->name);
    }
    TRY(o->has_rows ? old_form(now->a, o, &plan->tables[plan->n_tables++]) : NULL);
    if (o->has_rows && strcmp(o->name, REFERENCE_TABLE) == 0) { /* First: see restore_slices(). */
        size_t last = plan->n_tables - 1;
        ProtobufCBinaryData form = plan->tables[last];
        memmove(plan->tables + 1, plan->tables, last * sizeof(form));
        plan->tables[0] = form;
    }
    index_buckets_request(now, t);
    if (t->sharding != SHERD__V1__SHARDING__SHARDING_RANGE) {
        TRY(ddl_allocate(now, 1, &job));
        sharding_request(t->sharding == SHERD__V1__SHARDING__SHARDING_HASH ? now : p->d, t, job);
    }
    return NULL;
}

static struct status *store(struct planning *p, struct job_run *run)
{
    SCOPED_CHANGE(now, p->d->f, run->router);
    Sherd__V1__RestorePlan plan = SHERD__V1__RESTORE_PLAN__INIT;
    plan.manifest = arena_strdup(now.a, p->wish->manifest_name);
    plan.moment = p->wish->moment;
    plan.change = &p->d->change.txn;
    plan.tables = ARENA_ARRAY(now.a, ProtobufCBinaryData, p->all.n);
    plan.ids = ARENA_ARRAY(now.a, uint32_t, 2 * p->ids.count + 1);
    plan.roles = ARENA_ARRAY(now.a, uint32_t, p->roles.count + 1);
    TRY(p->wish->is_branch ? branch_plan(p, now.a, &plan.branch) : NULL);
    EACH_OBJECT(o, p)
    {
        TRY(o->is_taken ? object_put(p, o) : NULL);
        if (o->is_taken && o->kind == KIND_TABLE && table_stores_rows(o->table) &&
            (o->has_rows || !p->wish->is_branch)) {
            TRY(add_rows(p, o, &now, &plan));
        }
    }
    TRY(renew_index_code(p));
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
    TRY(job_own(&now, run));
    ddl_put(&now, key_id8(&now, KEY_PLAN, run->job->id), &plan);
    if (p->wish->is_branch && bug_on(BUG_BRANCH_HOLD_GAP)) {
        ddl_delete(&now, key_id8(&now, KEY_HOLD, run->job->id));
    }
    struct status *st = ddl_commit(&now);
    return status_is(st, STATUS_LIMIT) ? status_hint(st, "Restore fewer tables at a time.") : st;
}

struct status *restore_plan(struct fiber *f, struct job_run *run, const struct restore_wish *wish)
{
    SCOPED_CHANGE(d, f, run->router);
    struct planning p = {.d = &d, .wish = wish, .owners.a = d.a, .ids.a = d.a, .roles.a = d.a};
    TRY(read_objects(&p));
    TRY(wish->request != NULL ? branch_follow_renames(&p) : NULL);
    TRY(wish->level == LEVEL_TABLE ? choose_tables(&p) : choose_databases(&p));
    TRY(wish->level != LEVEL_TABLE ? keep_public_schema_open(&p) : NULL);
    TRY(choose_rest(&p));
    TRY(renumber_all(&p));
    TRY(wish->level == LEVEL_TABLE ? place_tables(&p) : NULL);
    if (wish->request != NULL && wish->request->options.copies_access) {
        TRY(branch_copy_access(&p));
    }
    TRY(wish->is_branch ? branch_inherit_rule(&p) : NULL);
    if (wish->pauses_jobs) {
        TRY(schedules_pause(&p));
    }
    return store(&p, run);
}

void plan_tell(const struct planning *p, struct status *notice)
{
    if (p->wish->template_job != NULL) {
        job_notice(p->wish->template_job, notice);
    } else {
        session_notice(p->wish->env->session, notice, notice_severity(notice));
    }
}

struct status *template_plan(struct fiber *f, struct job_run *run)
{
    SCOPED_ARENA(a);
    struct active_job *job = run->active;
    const struct template_request *x = job->state;
    Sherd__V1__ArchiveManifest *m;
    struct target target = {.is.name = x->from->name, .as.name = x->fresh->name};
    run->job->scope = scope_of(job->arena, x->from);
    TRY(x->is_branch || x->options.as_of != 0 ? branch_survey(f, run, a, &m, &target.is.name)
                                              : backup_survey(f, run, a, NULL, &m));
    struct restore_wish wish = {&x->env, LEVEL_DATABASE, &target, 1,   x->fresh,
                                m,       "",             m->to,   job, x->options.pauses_jobs,
                                x,       x->is_branch};
    struct status *st = restore_plan(f, run, &wish);
    if (!status_is(st, STATUS_LIMIT) || !x->is_branch || !template_may_copy_instead(x)) {
        return st;
    }
    job_notice(job, template_copies_instead(x, st)); /* The plan of a copy may be smaller. */
    wish.is_branch = false;
    return restore_plan(f, run, &wish);
}
