/* What schema changes share: see ddl.h. */
#include "ddl.h"
#include "alter_database.h"
#include "ddl/access/access.h"
#include "ddl/access/handles.h"
#include "ddl/access/permit.h"
#include "ddl/index/index_routines.h"
#include "ddl/index/index_sharding.h"
#include "ddl/package/members.h"
#include "ddl/publication/publication.h"
#include "ddl/routine/routine.h"
#include "ddl/table/not_null.h"
#include "ddl/table/placement.h"
#include "ddl/table/statistics.h"
#include "ddl/table/temporary.h"
#include "ddl/trigger/event_trigger.h"
#include "ddl/type/row_type.h"
#include "extension_guard.h"
#include "schema/object_ids.h"
#include "schema/read_set.h"
#include "schema/references.h"
#include "schema/role_uses.h"

#include "analyze/analyze.h"
#include "analyze/rules/stale.h"
#include "catalog/fields.h"
#include "catalog/names.h"
#include "catalog/search_path.h"
#include "ddl/type/type.h"
#include "exec/exec.h"
#include "router_internal.h"

#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/turn.h"
#include "ddl/type/collations.h"
#include "ddl/type/system_row_use.h"
#include "extension.h"
#include "metadata/key_kinds.h"
#include "metadata/large_catalog.h"
#include "option_warnings.h"
#include "sherd/v1/subscription.pb-c.h"
#include "txn/txn_uses.h"

#include <stdio.h>
#include <stdlib.h>

#define ATTEMPTS_MAX 8

/* ---- the change under construction ---- */

void ddl_compare_revision(struct ddl *d, struct slice key, uint64_t revision)
{
    size_t n = d->change.txn.n_compares, had_room = d->change.cap_compares;
    change_compare(&d->change, key, revision);
    if (d->change.cap_compares != had_room) {
        enum table_mode *modes = ARENA_ARRAY(d->a, enum table_mode, d->change.cap_compares);
        for (size_t i = 0; i < n; i++) {
            modes[i] = d->compare_modes[i];
        }
        d->compare_modes = modes;
    }
    bool is_other = d->locking.only_table != 0 &&
                    !slice_eq(key, key_id4(d, "table/", d->locking.only_table));
    d->compare_modes[n] = is_other ? TABLE_ACCESS_EXCLUSIVE : d->locking.mode;
}

struct status *record_read(struct ddl *d, struct slice key, const ProtobufCMessageDescriptor *type,
                           void *out)
{
    struct slice value;
    uint64_t revision = 0;
    void *message = NULL;
    bool is_there = meta_get(d->router->meta, key, &value, &revision);
    ddl_compare_revision(d, key, revision);
    TRY(is_there ? pb_unpack(type, d->a, value, &message) : NULL);
    memcpy(out, &message, sizeof(message));
    return NULL;
}

void ddl_compare(struct ddl *d, struct slice key)
{
    ddl_compare_revision(d, key, catalog_mod_revision(d->catalog, key));
}

void ddl_must_not_exist(struct ddl *d, struct slice key)
{
    ddl_compare_revision(d, key, 0);
}

void ddl_put_bytes(struct ddl *d, struct slice key, struct slice value)
{
    if (d->change.txn.n_puts == 0) {
        d->put_keys = ARENA_NEW(d->a, struct key_set);
        key_set_init(d->put_keys, d->a);
    }
    key_set_add(d->put_keys, key, NULL);
    change_put(&d->change, key, value);
}

static void use_role(void *ctx, struct role_ref ref)
{
    struct ddl *d = ctx;
    const Sherd__V1__RoleDesc *role =
        catalog_role_by_id(d->catalog, role_stored(d->catalog, ref.id, ref.name));
    if (role == NULL &&
        ref.id != 0) { /* It has no name that could be stored, so the commit must fail. */
        role_uses_add(d->schema, &(Sherd__V1__RoleDesc)SHERD__V1__ROLE_DESC__INIT);
    } else if (role != NULL && role->oid != ROLE_FIRST) {
        role_uses_add(d->schema, role);
    }
}

/* The descriptor with its roles in the form of the cluster's version (catalog/role_refs.h). */
static const void *with_stored_roles(struct ddl *d, const ProtobufCMessage *m)
{
    if (version_has(meta_version(d->router->meta), FEATURE_ROLE_IDS)) {
        return role_refs_have_name(m, NULL) ? role_refs_mapped(d->a, m, role_ref_as_id, d->catalog)
                                            : m;
    }
    bool may_be_new = d->schema != NULL;
    if (m->descriptor == &sherd__v1__table_desc__descriptor) {
        const Sherd__V1__TableDesc *t = (const void *)m,
                                   *old = catalog_table_by_id(d->catalog, t->id);
        may_be_new &= old == NULL || OWNER_OF(d->catalog, old) != OWNER_OF(d->catalog, t);
    }
    if (may_be_new) {
        role_refs_each(m, use_role, d);
    }
    if (may_be_new && m->descriptor == &sherd__v1__subscription__descriptor) {
        use_role(d, (struct role_ref){((const Sherd__V1__Subscription *)m)->owner, ""});
    }
    return role_refs_mapped(d->a, m, role_ref_as_name, d->catalog);
}

void ddl_put(struct ddl *d, struct slice key, const void *message)
{
    if (((const ProtobufCMessage *)message)->descriptor == &sherd__v1__table_desc__descriptor) {
        index_routines_record(d, (Sherd__V1__TableDesc *)(uintptr_t)message);
        if (d->x != NULL) {
            rules_record_new(d->catalog, d->a, (Sherd__V1__TableDesc *)(uintptr_t)message);
        }
        index_buckets_request(d, message);
        const Sherd__V1__TableDesc *t = message, *old = catalog_table_by_id(d->catalog, t->id);
        if (d->schema != NULL && old != NULL) {
            not_null_keep_names(d, old, (Sherd__V1__TableDesc *)(uintptr_t)message);
        }
    }
    ddl_put_bytes(d, key, pb_pack_in(with_stored_roles(d, message), d->a));
}

void ddl_put_descriptor(struct ddl *d, ProtobufCMessage *copy)
{
    if (copy->descriptor == &sherd__v1__routine_desc__descriptor) {
        Sherd__V1__RoutineDesc *r = (Sherd__V1__RoutineDesc *)copy;
        open_dependent(d, r->id);
        routine_put(d, catalog_routine_by_id(d->catalog, r->id), r);
        return;
    }
    if (copy->descriptor != &sherd__v1__table_desc__descriptor) {
        open_dependent(d, ((Sherd__V1__TypeDesc *)copy)->id);
        type_put(d, (Sherd__V1__TypeDesc *)copy);
        return;
    }
    Sherd__V1__TableDesc *t = (Sherd__V1__TableDesc *)copy;
    struct slice key = key_id4(d, "table/", t->id);
    ddl_raise_version(d, t);
    ddl_compare(d, key);
    ddl_put(d, key, t);
}

void ddl_delete(struct ddl *d, struct slice key)
{
    change_delete(&d->change, key);
}

void ddl_change_init(struct ddl *d)
{
    change_init(&d->change, d->a);
}

struct ddl change_begin(struct fiber *f, struct router *r)
{
    /* No fixed budget, since the job that ends a DROP DATABASE lists all of its tables. */
    struct ddl d = {
        .f = f, .router = r, .a = arena_create(SIZE_MAX), .catalog = catalog_current(r->catalog)};
    ddl_change_init(&d);
    return d;
}

void change_end(struct ddl *d)
{
    catalog_unref(d->catalog);
    arena_destroy(d->a);
}

static void release_catalog(void *c)
{
    catalog_unref(c);
}

/* Descriptors that the statement has looked up stay valid until its end: the old snapshot is kept
 * that long. */
void ddl_refresh_catalog(struct ddl *d)
{
    arena_on_free(d->a, release_catalog, d->catalog);
    d->catalog =
        d->schema != NULL ? schema_catalog(d->schema) : catalog_current(router_catalog(d->router));
    if (d->x != NULL) {
        d->x->env.catalog = d->catalog;
    }
}

/* A session may outlive its database. The commit would be refused too, but as a conflict. */
static struct status *check_database_exists(const struct ddl *d)
{
    return catalog_database_by_id(d->catalog, d->x->env.database_id) == NULL
               ? status_sql(NOT_FOUND, "3D000", "the database of this session has been dropped")
               : NULL;
}

static bool adds_to_own_database(const struct ddl *d)
{
    for (size_t i = 0; d->x != NULL && d->x->env.session != NULL && i < d->change.txn.n_puts; i++) {
        const Sherd__V1__MetaPut *put = d->change.txn.puts[i];
        if (key_ids_of(pb_slice(put->key), pb_slice(put->value)).database == d->x->env.database_id) {
            return d->x->env.database_id != 0;
        }
    }
    return false;
}

struct status *ddl_apply(struct ddl *d)
{
    if (adds_to_own_database(d)) {
        TRY(check_database_exists(d));
    }
    TRY(handles_check(d));
    TRY(system_rows_refuse_stored(d));
    members_record(d); /* First, because default privileges are not those of a script. */
    acl_follow(d);
    TRY(extensions_note_mentioned(d));
    TRY(ddl_events_note_change(d));
    int mark = schema_mark(d->schema);
    struct status *st = schema_add(d->f, d->schema, &d->change.txn, d->compare_modes, d->tag);
    st = st != NULL ? st : permit_again(d);
    for (size_t i = 0; st == NULL && i < d->change.txn.n_compares; i++) {
        struct slice key = pb_slice(d->change.txn.compares[i]->key);
        st = meta_key_has(key, "table/") ? permit_locked(d, get_u32(key.data + key.len - 4)) : NULL;
    }
    ddl_change_init(d);
    TRY(st);
    TRY(placement_place_new_tables(d, mark));
    ddl_refresh_catalog(d);
    return turn_share(d->f);
}

void ddl_raise_version(struct ddl *d, Sherd__V1__TableDesc *t)
{
    if (!schema_has_changed(d->schema, t->id)) {
        t->version++;
    }
}

struct status *ddl_commit(struct ddl *d)
{
    TRY(handles_check(d));
    TRY(ddl_events_note_change(d));
    struct status *st = permit_again(d);
    st = st != NULL ? st : references_commit(d->f, d->router, &d->change, d->catalog, d->schema);
    ddl_change_init(d);
    TRY(st);
    read_set_leave(d->schema);
    ddl_refresh_catalog(d);
    return NULL;
}

/* ---- keys ---- */

static struct slice take_key(struct ddl *d, struct buf *b)
{
    struct slice s = arena_copy(d->a, buf_slice(b));
    buf_deinit(b);
    return s;
}

struct slice key_id4(struct ddl *d, const char *prefix, uint32_t id)
{
    return meta_key_in(d->a, prefix, id, 4);
}

struct slice key_id8(struct ddl *d, const char *prefix, uint64_t id)
{
    return meta_key_in(d->a, prefix, id, 8);
}

struct slice key_db_name(struct ddl *d, const char *name)
{
    return slice_str(arena_printf(d->a, "name/db/%s", name));
}

struct slice key_schema_name(struct ddl *d, uint32_t db, const char *name)
{
    struct buf b = {0};
    meta_key(&b, "name/schema/", db, 4);
    buf_printf(&b, "/%s", name);
    return take_key(d, &b);
}

struct slice key_rel_name(struct ddl *d, uint32_t db, uint32_t schema, const char *name)
{
    struct buf b = {0};
    meta_key(&b, "name/rel/", db, 4);
    buf_put_u8(&b, '/');
    buf_put_u32(&b, schema);
    buf_printf(&b, "/%s", name);
    return take_key(d, &b);
}

struct slice rel_value(struct ddl *d, char kind, uint64_t id)
{
    struct buf b = {0};
    buf_put_u8(&b, (uint8_t)kind);
    buf_put_u64(&b, id);
    return take_key(d, &b);
}

/* ---- names ---- */

struct status *ddl_allocate(struct ddl *d, uint32_t count, uint32_t *out_first)
{
    return object_ids_take(d->f, d->router, count, out_first);
}

const char *node_str(const PgQuery__Node *n)
{
    return n != NULL && n->node_case == PG_QUERY__NODE__NODE_STRING ? n->string->sval : "";
}

void ddl_notice(struct ddl *d, const char *fmt, ...)
{
    char text[512];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    if (d->x == NULL) { /* A job has no client. */
        LOGI("ddl", "%s", text);
        return;
    }
    env_notice(&d->x->env, status_sql(INVALID, "00000", "%s", text), "NOTICE");
}

static struct status *creation_schema(struct ddl *d, const PgQuery__RangeVar *rv,
                                      uint32_t *out_schema)
{
    const struct plan_env *env = &d->x->env;
    if (rv->catalogname != NULL && rv->catalogname[0] != '\0') {
        const Sherd__V1__DatabaseDesc *db =
            catalog_database(d->catalog, slice_str(rv->catalogname));
        if (db == NULL || db->id != env->database_id) {
            return status_new(UNSUPPORTED,
                              "cross-database references are not implemented: \"%s.%s.%s\"",
                              rv->catalogname, rv->schemaname, rv->relname);
        }
    }
    bool is_named = rv->schemaname != NULL && rv->schemaname[0] != '\0';
    const Sherd__V1__SchemaDesc *s =
        is_named ? plan_env_find(env, slice_str(rv->schemaname)) : NULL;
    char persistence = rv->relpersistence != NULL ? rv->relpersistence[0] : 'p';
    if (s != NULL && s->temp_node != 0 && s->id != env->temp_schema) {
        return status_sql(INVALID, "42P16",
                          "cannot create relations in temporary schemas of other sessions");
    }
    if (is_named ? strcmp(rv->schemaname, "pg_temp") == 0 || (s != NULL && s->temp_node != 0)
                 : persistence == 't' || env->creates_temporary) {
        return persistence == 'u'
                   ? status_sql(INVALID, "42P16",
                                "only temporary relations may be created in temporary schemas")
                   : temporary_schema(d, out_schema);
    }
    if (persistence == 't' && s != NULL) {
        return status_sql(INVALID, "42P16",
                          "cannot create temporary relation in non-temporary schema");
    }
    if (is_named) {
        if (s == NULL) {
            if (strcmp(rv->schemaname, "pg_catalog") == 0 ||
                strcmp(rv->schemaname, "information_schema") == 0) {
                return status_sql(DENIED, "42501", "permission denied for schema %s",
                                  rv->schemaname);
            }
            return status_sql(NOT_FOUND, "3F000", "schema \"%s\" does not exist", rv->schemaname);
        }
        *out_schema = s->id;
        return NULL;
    }
    if (plan_env_schema(env) == 0) {
        return status_sql(INVALID, "3F000", "no schema has been selected to create in");
    }
    *out_schema = plan_env_schema(env);
    if (catalog_schema_by_id(d->catalog, *out_schema) == NULL) {
        return status_detail(status_sql(DENIED, "42501", "permission denied to create \"%s.%s\"",
                                        schema_name(d->catalog, *out_schema), rv->relname),
                             "System catalog modifications are currently disallowed.");
    }
    return NULL;
}

struct status *find_creation_schema(struct ddl *d, const PgQuery__RangeVar *rv,
                                    uint32_t *out_schema)
{
    TRY(creation_schema(d, rv, out_schema));
    return permit_creation(d, *out_schema);
}

bool relation_exists(struct ddl *d, uint32_t schema, const char *name)
{
    const Sherd__V1__IndexDesc *ix;
    struct slice s = slice_str(name);
    return catalog_table(d->catalog, schema, s) != NULL ||
           catalog_sequence(d->catalog, schema, s) != NULL ||
           catalog_index(d->catalog, schema, s, &ix) != NULL;
}

static bool is_taken_in_change(const struct ddl *d, struct slice key)
{
    return d->change.txn.n_puts > 0 && key_set_find(d->put_keys, key) != NULL;
}

const char *quoted(struct ddl *d, const char *name)
{
    struct buf b = {0};
    analyze_put_name(&b, name);
    char *text = arena_strndup(d->a, b.data, b.len);
    buf_deinit(&b);
    return text;
}

const char *qualified(struct ddl *d, uint32_t schema, const char *name)
{
    const Sherd__V1__SchemaDesc *s = catalog_schema_by_id(d->catalog, schema);
    return arena_printf(d->a, "%s.%s", quoted(d, s != NULL ? s->name : "public"), quoted(d, name));
}

struct status *resolve_type(struct ddl *d, const PgQuery__TypeName *t, type_oid *out_type,
                            int32_t *out_typmod)
{
    type_oid domain;
    return resolve_declared(d, t, out_type, out_typmod, &domain);
}

struct status *resolve_declared(struct ddl *d, const PgQuery__TypeName *t, type_oid *out_type,
                                int32_t *out_typmod, type_oid *out_domain)
{
    struct query *q = ARENA_NEW(d->a, struct query);
    q->arena = d->a;
    struct analyzer z = {.q = q, .a = d->a, .f = d->f, .env = &d->x->env};
    TRY(typename_declared(&z, t, out_type, out_typmod, out_domain));
    return row_type_use(d, *out_type);
}

/* ---- descriptors ---- */

struct status *copy_table(struct ddl *d, const Sherd__V1__TableDesc *t, Sherd__V1__TableDesc **out)
{
    return pb_copy(t, d->a, (void **)out);
}

uint32_t field_named(const Sherd__V1__TypeDesc *t, const char *name)
{
    uint32_t i = 0;
    while (i < t->n_fields && (t->fields[i]->dropped || strcmp(t->fields[i]->name, name) != 0)) {
        i++;
    }
    return i;
}

Sherd__V1__ColumnDesc *find_column(const Sherd__V1__TableDesc *t, const char *name)
{
    return (Sherd__V1__ColumnDesc *)table_column(t, name);
}

#define APPEND(d, array, count, type, init)                                                        \
    do {                                                                                           \
        type **wider_ = ARENA_ARRAY((d)->a, type *, (count) + 1);                                  \
        if ((count) > 0) {                                                                         \
            memcpy(wider_, (array), (count) * sizeof(*wider_));                                    \
        }                                                                                          \
        (array) = wider_;                                                                          \
        (array)[count] = ARENA_NEW((d)->a, type);                                                  \
        init((array)[count]);                                                                      \
        (count)++;                                                                                 \
    } while (0)

Sherd__V1__IndexDesc *add_index(struct ddl *d, Sherd__V1__TableDesc *t)
{
    APPEND(d, t->indexes, t->n_indexes, Sherd__V1__IndexDesc, sherd__v1__index_desc__init);
    return t->indexes[t->n_indexes - 1];
}

Sherd__V1__ConstraintDesc *add_constraint(struct ddl *d, Sherd__V1__TableDesc *t)
{
    APPEND(d, t->constraints, t->n_constraints, Sherd__V1__ConstraintDesc,
           sherd__v1__constraint_desc__init);
    return t->constraints[t->n_constraints - 1];
}

Sherd__V1__ColumnDesc *add_column(struct ddl *d, Sherd__V1__TableDesc *t)
{
    APPEND(d, t->columns, t->n_columns, Sherd__V1__ColumnDesc, sherd__v1__column_desc__init);
    Sherd__V1__ColumnDesc *c = t->columns[t->n_columns - 1];
    c->ordinal = (uint32_t)(t->n_columns - 1);
    c->attnum = 1;
    for (size_t i = 0; i + 1 < t->n_columns; i++) { /* not those that nobody sees */
        const Sherd__V1__ColumnDesc *o = t->columns[i];
        if (!o->is_virtual && !table_is_hidden(t, o) && o->attnum >= c->attnum) {
            c->attnum = o->attnum + 1;
        }
    }
    c->typmod = -1;
    return c;
}

struct columns_used {
    bool *used;
    size_t n;
};

static void see_used(struct expr **node, void *ctx)
{
    struct columns_used *c = ctx;
    if ((*node)->kind == EXPR_COLUMN) {
        ASSERT((*node)->index >= 0 && (size_t)(*node)->index < c->n);
        c->used[(*node)->index] = true;
    }
}

struct status *expr_columns(struct ddl *d, const Sherd__V1__TableDesc *t, const char *sql,
                            bool **out_used)
{
    struct columns_used c = {ARENA_ARRAY(d->a, bool, t->n_columns + 1), t->n_columns};
    memset(c.used, 0, t->n_columns + 1);
    struct expr *e;
    TRY(inspect_table_expr(d->f, &d->x->env, t, sql, d->a, &e));
    expr_walk(&e, see_used, &c);
    *out_used = c.used;
    return NULL;
}

/* Lets a running statement go on with a table that only gains or loses a referencing table. */
static void spare_running_statement(struct ddl *d, uint32_t table_id)
{
    struct table_use *use = d->x != NULL && d->x->txn != NULL ? txn_use_of(d->x->txn, table_id) : NULL;
    if (use != NULL && d->x->env.session != NULL) {
        use->passes_own_fence |= ddl_hooks(d)->session.is_using(d->x->env.session, table_id);
    }
    const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, table_id);
    for (size_t i = 0; t != NULL && i < t->n_partitions; i++) {
        spare_running_statement(d, t->partitions[i]);
    }
}

struct status *reference(struct ddl *d, uint32_t ref_table_id, uint32_t by)
{
    const Sherd__V1__TableDesc *old = catalog_table_by_id(d->catalog, ref_table_id);
    if (old == NULL) {
        return status_new(CONFLICT, "the referenced table is gone");
    }
    spare_running_statement(d, ref_table_id);
    Sherd__V1__TableDesc *t;
    TRY(copy_table(d, old, &t));
    for (size_t i = 0; i < t->n_referenced_by; i++) {
        if (t->referenced_by[i] == by) {
            return NULL;
        }
    }
    uint32_t *ids = ARENA_ARRAY(d->a, uint32_t, t->n_referenced_by + 1);
    if (t->n_referenced_by > 0) {
        memcpy(ids, t->referenced_by, t->n_referenced_by * sizeof(*ids));
    }
    ids[t->n_referenced_by++] = by;
    t->referenced_by = ids;
    t->referenced_by_count = (uint32_t)t->n_referenced_by;
    ddl_raise_version(d, t);
    struct slice key = key_id4(d, "table/", t->id);
    if (!is_taken_in_change(d, key)) {
        struct ddl_locking outer = ddl_lock_in(d, TABLE_SHARE_ROW_EXCLUSIVE);
        ddl_compare(d, key);
        d->locking = outer;
        ddl_put(d, key, t);
    }
    return NULL;
}

struct status *ddl_touch(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    struct slice key = key_id4(d, "table/", t->id);
    if (is_taken_in_change(d, key)) {
        ddl_compare(d, key); /* The mode may be a stronger one now. */
        return NULL;
    }
    Sherd__V1__TableDesc *next;
    TRY(copy_table(d, t, &next));
    ddl_raise_version(d, next);
    ddl_compare(d, key);
    ddl_put(d, key, next);
    return NULL;
}

struct status *unreference(struct ddl *d, uint32_t ref_table_id, const Sherd__V1__TableDesc *by)
{
    const Sherd__V1__TableDesc *old = catalog_table_by_id(d->catalog, ref_table_id);
    struct slice key = key_id4(d, "table/", ref_table_id);
    spare_running_statement(d, ref_table_id);
    if (old == NULL || is_taken_in_change(d, key)) {
        return old == NULL ? NULL : ddl_touch(d, old);
    }
    Sherd__V1__TableDesc *t;
    TRY(copy_table(d, old, &t));
    size_t n = 0;
    for (size_t i = 0; i < t->n_referenced_by; i++) {
        if (t->referenced_by[i] != by->id) {
            t->referenced_by[n++] = t->referenced_by[i];
        }
    }
    t->n_referenced_by = n;
    t->referenced_by_count = (uint32_t)n;
    ddl_raise_version(d, t);
    ddl_compare(d, key);
    ddl_put(d, key, t);
    return NULL;
}

/* ---- dispatch ---- */

struct status *ddl_run_text(struct ddl *d, const char *sql)
{
    struct parsed *p;
    const char *tag = d->tag;
    TRY(parse_sql(d->f, slice_str(sql), &p));
    bool was_own = d->runs_own_statement;
    d->runs_own_statement = true;
    struct status *st = ddl_run(d, parsed_node(p, 0));
    d->runs_own_statement = was_own;
    parsed_free(p);
    d->tag = tag;
    return st;
}

/* These statements need no existing schema, and must not begin their work without a database. */
static bool needs_database(const PgQuery__Node *n)
{
    return n->node_case == PG_QUERY__NODE__NODE_CREATE_EXTENSION_STMT ||
           n->node_case == PG_QUERY__NODE__NODE_CREATE_PUBLICATION_STMT ||
           n->node_case == PG_QUERY__NODE__NODE_CREATE_SUBSCRIPTION_STMT;
}

/* Only CREATE is checked, so that a full node can still be altered and emptied. */
static struct status *check_room_to_create(const struct ddl *d, const PgQuery__Node *n)
{
    bool is_create = n->node_case == PG_QUERY__NODE__NODE_CREATE_TABLE_AS_STMT ||
                     n->node_case == PG_QUERY__NODE__NODE_SELECT_STMT || /* SELECT INTO */
                     (d->tag != NULL && strncmp(d->tag, "CREATE", strlen("CREATE")) == 0);
    return is_create && !temporary_is_all(d->x, n) ? catalog_check_size() : NULL;
}

/* The triggers of ddl_command_start fire once, so what they change lies before the mark to which a
 * further try returns. */
static struct status *run_with_events(struct ddl *d, bool is_first, int *io_mark)
{
    /* Binding a definition changes its tree, and a function or a retry may run the statement again.
     * CREATE TABLE AS binds none, and PL/pgSQL knows the variables in its query by their addresses. */
    const PgQuery__Node *n = parsed_node(d->parsed, d->index);
    if (n->node_case != PG_QUERY__NODE__NODE_CREATE_TABLE_AS_STMT ||
        n->create_table_as_stmt->objtype != PG_QUERY__OBJECT_TYPE__OBJECT_TABLE) {
        ProtobufCMessage *copy = (ProtobufCMessage *)(uintptr_t)n;
        TRY(tree_copy(d->a, &copy));
        n = (const PgQuery__Node *)copy;
    }
    if (needs_database(n)) {
        TRY(check_database_exists(d));
    }
    if (is_first) {
        TRY(check_room_to_create(d, n));
        struct status *st = ddl_events_start(d, n);
        d->has_rows |= st != NULL;
        TRY(st);
        *io_mark = d->events != NULL ? schema_mark(d->schema) : *io_mark;
    }
    ddl_events_try(d);
    struct catalog *before = d->catalog;
    TRY(ddl_run_permitted(d, n));
    TRY(extension_check_members(d, before));
    TRY(logging_follow(d, before, *io_mark, !d->x->is_last || d->events != NULL));
    return ddl_events_end(d, n);
}

/* The path was resolved before the statement read the newest catalog, or waited for a lock. */
static void resolve_path_again(struct ddl *d)
{
    struct plan_env *env = &d->x->env;
    struct search_path path = search_path_resolve(
        env_user(env), arena_strndup(d->a, env->user.data, env->user.len), env->temp_schema,
        env->hooks->setting(env->session, "search_path"));
    memcpy(env->search_path, path.schemas, sizeof(path.schemas));
    env->search_path_count = path.count;
    env->creates_temporary = path.creates_temporary;
}

struct status *ddl_execute(struct fiber *f, struct exec *x, const struct parsed *p, int i,
                           const char **out_tag)
{
    struct ddl d = {.f = f,
                    .x = x,
                    .router = x->env.router,
                    .a = x->arena,
                    .schema = x->schema,
                    .parsed = p,
                    .index = i};
    TRY(env_need_authority(&x->env));
    struct catalog *given = x->env.catalog;
    struct status *st = NULL;
    int mark = schema_mark(x->schema);
    for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
        st = attempt == 0 && temporary_is_all(x, parsed_node(p, i))
                 ? meta_refresh_own(f, router_meta(d.router))
                 : meta_refresh(f, router_meta(d.router));
        if (st != NULL) {
            break;
        }
        d.catalog = schema_catalog(d.schema);
        x->env.catalog = d.catalog;
        ddl_change_init(&d);
        d.tag = ddl_tag(p, i);
        if (x->env.session != NULL) {
            x->env.authority = authority_exempt(
                ddl_hooks(&d)->session.resolve(x->env.session, d.catalog, x->env.authority),
                EXEMPT_SCHEMA_CHANGE);
            d.user = ddl_role(&d);
            x->env.user = arena_copy(d.a, slice_str(role_name(d.catalog, d.user)));
            resolve_path_again(&d);
        }
        st = run_with_events(&d, attempt == 0, &mark);
        arena_on_free(d.a, release_catalog, d.catalog);
        x->env.catalog = given;
        if (status_is(st, STATUS_MOVED)) { /* It has read a table that another change has fenced. */
            status_free(st);
            st = status_new(CONFLICT, "the schema was changed by another session");
        }
        if (st == NULL || st->code != STATUS_CONFLICT || d.has_rows || txn_has_failed(x->txn) ||
            strcmp(st->sqlstate, "40P01") == 0) { /* ends only when this one's locks go */
            break;
        }
        schema_rollback_to(d.schema, mark);
        if (attempt + 1 < ATTEMPTS_MAX) {
            status_free(st);
            st = NULL;
        }
    }
    st = st != NULL ? st : schema_dismiss_readers(f, x->schema);
    if (st == NULL) {
        *out_tag = d.tag;
        options_warn(&d, parsed_node(p, i));
    }
    return st;
}
