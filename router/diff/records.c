/* See records.h. It goes by exclusion, so that a new kind of record or a new field cannot be forgotten. */
#include "records.h"

#include "base/check.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "catalog/acl.h"
#include "catalog/fields.h"
#include "catalog/names.h"
#include "catalog/objects.h"
#include "catalog/routine_names.h"
#include "catalog/versions.h"
#include "ddl/comment_kinds.h"
#include "exec/read/system_rows.h"
#include "metadata/key_kinds.h"
#include "session/internal.h"

#include <ctype.h>
#include <stdlib.h>

/* ---- the objects that have a line ---- */

static uint64_t subject_of(enum aspect aspect, uint32_t oid)
{
    return ((uint64_t)aspect << 32U) | id_of_oid(oid);
}

struct status *described_add(struct arena *a, struct described *all, enum aspect aspect,
                             uint32_t oid)
{
    TRY(ARENA_ROOM(a, all));
    all->v[all->n++] = subject_of(aspect, oid);
    return NULL;
}

static int by_subject(const void *x, const void *y)
{
    uint64_t first = *(const uint64_t *)x;
    uint64_t second = *(const uint64_t *)y;
    return (first > second) - (first < second);
}

/* ---- reading a record ---- */

static bool is_compared_by_fields(const struct key_info *k)
{
    return k->owner >= KEY_OWNER_DATABASE && k->cache == KEY_CACHE_DECODED &&
           !diff_has_query(k->noun);
}

/* These are the server's own notes, or repeat what the line of another object tells. */
enum {
    IGNORED_FIELDS = FIELD_VERSION | FIELD_LOCAL_TIME | FIELD_JOB | FIELD_LOGGING |
                     FIELD_RESERVATION | FIELD_COUNTER | FIELD_DERIVED_LINK
};

static size_t width_of(const ProtobufCFieldDescriptor *field)
{
    return field->type == PROTOBUF_C_TYPE_UINT64 ? sizeof(uint64_t) : sizeof(uint32_t);
}

/* 0 if the message has no such field. */
static uint32_t id_field(const ProtobufCMessage *m, const char *name)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(m->descriptor, name);
    if (field == NULL) {
        return 0;
    }
    const void *value = (const char *)m + field->offset;
    return width_of(field) == sizeof(uint64_t) ? (uint32_t)(*(const uint64_t *)value)
                                               : *(const uint32_t *)value;
}

/* Leaves *io_value without the ignored fields. */
static struct status *read_record(struct arena *a, const struct key_info *form,
                                  struct slice *io_value, ProtobufCMessage **out)
{
    TRY(pb_unpack(form->type, a, *io_value, (void **)out));
    fields_clear(*out, IGNORED_FIELDS);
    *io_value = pb_pack_in(*out, a);
    return NULL;
}

/* The object that a record is about. */
struct target {
    enum aspect aspect;
    uint32_t oid, database_id; /* 0: of the cluster */
    uint32_t class_id, sub_id; /* The class is 0 if the record has the name itself. */
};

static uint32_t class_of_access(uint32_t kind)
{
    switch (kind) {
    case ACL_TABLE:
    case ACL_COLUMN:
    case ACL_SEQUENCE:
        return CLASS_PG_CLASS;
    case ACL_SCHEMA:
        return CLASS_PG_NAMESPACE;
    case ACL_DATABASE:
        return CLASS_PG_DATABASE;
    case ACL_TYPE:
        return CLASS_PG_TYPE;
    case ACL_FUNCTION:
        return CLASS_PG_PROC;
    case ACL_LANGUAGE:
        return CLASS_PG_LANGUAGE;
    case ACL_TABLESPACE:
        return CLASS_PG_TABLESPACE;
    default: /* settings and default privileges */
        return CLASS_PG_AUTHID;
    }
}

static struct target target_of(const ProtobufCMessage *m)
{
    struct target t = {.oid = id_field(m, "id") | id_field(m, "oid") | id_field(m, "object_id"),
                       .database_id = id_field(m, "database_id"),
                       .class_id = id_field(m, "class_id"),
                       .sub_id = id_field(m, "sub_id")};
    if (m->descriptor == &sherd__v1__database_desc__descriptor) {
        t.database_id = t.oid; /* Its event triggers and publications are described only there. */
    } else if (m->descriptor == &sherd__v1__comment_desc__descriptor) {
        bool is_shared = t.class_id == CLASS_PG_DATABASE || t.class_id == CLASS_PG_AUTHID;
        t.aspect = is_shared ? ASPECT_DEFINITION : ASPECT_COMMENT;
    } else if (m->descriptor == &sherd__v1__access_desc__descriptor) {
        uint32_t kind = id_field(m, "kind");
        t.aspect = (kind & ACL_DEFAULTS) != 0 ? ASPECT_DEFAULTS : ASPECT_DEFINITION;
        t.class_id = class_of_access(kind == ACL_SETTINGS && t.oid == 0 ? ACL_DATABASE : kind);
        t.oid = kind == ACL_SETTINGS && t.oid == 0 ? t.database_id : t.oid;
    }
    return t;
}

/* Whether the object is temporary, or is the store of large objects, which are listed as rows. */
static bool is_left_out(const struct catalog *c, struct target t)
{
    uint32_t id = id_of_oid(t.oid);
    const Sherd__V1__TableDesc *table = catalog_table_by_id(c, id);
    const Sherd__V1__SequenceDesc *sequence = catalog_sequence_by_id(c, id);
    const Sherd__V1__TypeDesc *type = catalog_type_by_id(c, id);
    const Sherd__V1__RoutineDesc *routine = catalog_routine_by_id(c, id);
    table = table != NULL ? table : catalog_table_with(c, id);
    id = table != NULL ? table->schema_id : id;
    id = sequence != NULL ? sequence->schema_id : id;
    id = type != NULL ? type->schema_id : id;
    id = routine != NULL ? routine->schema_id : id;
    const Sherd__V1__SchemaDesc *schema = catalog_schema_by_id(c, id);
    return schema != NULL &&
           (schema->temp_node != 0 || schema == catalog_large_schema(c, t.database_id));
}

/* ---- naming it ---- */

struct naming {
    struct fiber *f;
    struct exec *x;
    struct system_rows *rows;
    struct internal *in;
    const struct origin *origin;
    const struct described *described;
};

static const char *own_name(struct arena *a, const struct catalog *c, const ProtobufCMessage *m)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(m->descriptor, "name");
    const char *name = quote_name(a, *(char *const *)((const char *)m + field->offset));
    uint32_t schema_id = id_field(m, "schema_id");
    return schema_id == 0 || m->descriptor == &sherd__v1__extension_desc__descriptor
               ? name
               : arena_printf(a, "%s.%s", quote_name(a, schema_name(c, schema_id)), name);
}

static struct status *target_name(const struct naming *n, struct catalog *c, struct target t,
                                  const char **out)
{
    static const char sql[] =
        "SELECT CASE $1::oid WHEN 'pg_extension'::regclass THEN"
        " (SELECT 'extension ' || quote_ident(extname) FROM pg_extension WHERE oid = $2::oid)"
        " WHEN 'pg_tablespace'::regclass THEN"
        " (SELECT 'tablespace ' || quote_ident(spcname) FROM pg_tablespace WHERE oid = $2::oid)"
        " ELSE pg_describe_object($1::oid, $2::oid, $3::int) END";
    struct arena *a = n->x->arena;
    struct internal_result r;
    internal_see_catalog(n->in, c);
    struct status *st = internal_run(
        n->f, n->in,
        INTERNAL_SQL(sql, internal_int(t.class_id), internal_int(t.oid), internal_int(t.sub_id)), a,
        &r);
    if (st == NULL && !r.values[0].datum.is_null) {
        struct slice name = datum_slice(&r.values[0].datum);
        *out = arena_strndup(a, (const char *)name.data, name.len);
        return NULL;
    }
    *out = arena_printf(a, "object %u of class %u", t.oid, t.class_id);
    if (status_is(st, STATUS_UNSUPPORTED)) {
        status_free(st);
        return NULL;
    }
    return st;
}

static const char *key_text(struct arena *a, struct slice key)
{
    SCOPED_BUF(text);
    for (size_t i = 0; i < key.len; i++) {
        buf_printf(&text, isgraph(key.data[i]) ? "%c" : "\\x%02x", key.data[i]);
    }
    return arena_strndup(a, (const char *)text.data, text.len);
}

static struct status *record_name(const struct naming *n, struct catalog *c, struct slice key,
                                  const ProtobufCMessage *m, const char **out)
{
    struct target t = target_of(m);
    if (t.class_id != 0) {
        return target_name(n, c, t, out);
    }
    bool has_name = protobuf_c_message_descriptor_get_field_by_name(m->descriptor, "name") != NULL;
    *out = has_name ? own_name(n->x->arena, c, m) : key_text(n->x->arena, key);
    return NULL;
}

/* A record then and now. */
struct side {
    bool exists;
    struct slice value;
    ProtobufCMessage *message; /* NULL if it does not exist, or has an unknown form */
};

static struct datum comment_text(const struct side *v)
{
    return v->message != NULL && v->message->descriptor == &sherd__v1__comment_desc__descriptor
               ? datum_bytes(slice_str(((const Sherd__V1__CommentDesc *)v->message)->text))
               : DATUM_NULL;
}

static void put_line(const struct naming *n, bool is_shared, const char *name,
                     const struct side *then, const struct side *now)
{
    const char *change = !now->exists ? "dropped" : !then->exists ? "added" : "changed";
    system_row(n->rows,
               (struct datum[]){datum_bytes(slice_str(is_shared ? "other shared" : "other")),
                                datum_bytes(slice_str(name)), datum_bytes(slice_str(change)),
                                comment_text(then), comment_text(now)});
}

static bool has_line(const struct described *all, struct target t)
{
    /* The lines of pinned plans do not tell their tables. */
    uint64_t subject = subject_of(t.aspect, t.class_id == CLASS_PLAN_PIN ? CLASS_PLAN_PIN : t.oid);
    return all->n > 0 &&
           bsearch(&subject, all->v, (size_t)all->n, sizeof(*all->v), by_subject) != NULL;
}

static struct status *compare_record(const struct naming *n, struct slice key, struct side then,
                                     struct side now)
{
    struct arena *a = n->x->arena;
    const struct key_info *form = key_info_of(key);
    const char *noun = form->kind == KEY_KIND_TABLE ? "relation" : form->noun;
    TRY(noun != NULL && then.exists ? read_record(a, form, &then.value, &then.message) : NULL);
    TRY(noun != NULL && now.exists ? read_record(a, form, &now.value, &now.message) : NULL);
    if (then.exists == now.exists && slice_eq(then.value, now.value)) {
        return NULL;
    }
    const ProtobufCMessage *m = now.exists ? now.message : then.message;
    if (noun == NULL || m == NULL) {
        put_line(n, true, arena_printf(a, "record %s", key_text(a, key)), &then, &now);
        return NULL;
    }
    struct catalog *c = now.exists ? n->x->env.catalog : n->origin->catalog;
    struct target t = target_of(m);
    if ((t.database_id != 0 && t.database_id != n->x->env.database_id) ||
        has_line(n->described, t) || is_left_out(c, t)) {
        return NULL;
    }
    const char *name = NULL;
    TRY(record_name(n, c, key, m, &name));
    put_line(n, t.database_id == 0,
             arena_printf(a, "%s%s %s", noun, t.class_id != 0 ? " on" : "", name), &then, &now);
    return NULL;
}

/* ---- the kinds that have no query ---- */

struct reference {
    uint32_t id;
    const ProtobufCMessage *found;
};

static bool find_reference(void *ctx, struct slice key, const void *descriptor)
{
    (void)key;
    struct reference *r = ctx;
    r->found = id_field(descriptor, "id") == r->id ? descriptor : NULL;
    return r->found == NULL;
}

/* A reference is shown by name, and a value that is no text and no plain number by a checksum. */
static const char *value_text(const struct naming *n, const struct catalog *c,
                              const ProtobufCMessage *m, const ProtobufCFieldDescriptor *field,
                              struct slice packed)
{
    struct arena *a = n->x->arena;
    bool is_single = field->label != PROTOBUF_C_LABEL_REPEATED;
    if (is_single && field->type == PROTOBUF_C_TYPE_STRING) {
        return quote_name(a, *(char *const *)((const char *)m + field->offset));
    }
    if (!is_single || field->type != PROTOBUF_C_TYPE_UINT32) {
        struct datum bytes = datum_bytes(packed);
        return arena_printf(a, "#%08x", (uint32_t)type_hash(TYPE_BYTEA, &bytes));
    }
    struct reference r = {.id = id_field(m, field->name)};
    if (field_is(message_classes_of(m->descriptor), field->name, FIELD_REFERENCE)) {
        catalog_each_in_database(c, n->x->env.database_id, find_reference, &r);
    }
    return r.found != NULL ? own_name(a, c, r.found) : arena_printf(a, "%u", r.id);
}

/* Empty if the field is not set. */
static struct slice field_pack(struct arena *a, const ProtobufCMessage *m,
                               const ProtobufCFieldDescriptor *field)
{
    ProtobufCMessageDescriptor only = *m->descriptor;
    ProtobufCMessage *copy = memcpy(arena_alloc(a, only.sizeof_message), m, only.sizeof_message);
    only.fields = field;
    only.n_fields = 1;
    copy->descriptor = &only;
    uint8_t *bytes = arena_alloc(a, protobuf_c_message_get_packed_size(copy) + 1);
    return slice_make(bytes, protobuf_c_message_pack(copy, bytes));
}

/* The fields that are set, without those that the line's name shows. */
static struct datum fields_text(const struct naming *n, const struct catalog *c,
                                const ProtobufCMessage *m)
{
    SCOPED_ARENA(a);
    SCOPED_BUF(text);
    for (unsigned i = 0; m != NULL && i < m->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &m->descriptor->fields[i];
        struct slice packed = field_pack(a, m, field);
        if (packed.len > 0 &&
            !field_is(message_classes_of(m->descriptor), field->name, IGNORED_FIELDS) &&
            strstr(" database_id class_id object_id name ", arena_printf(a, " %s ", field->name)) ==
                NULL) {
            buf_printf(&text, "%s%s = %s", text.len > 0 ? ", " : "", field->name,
                       value_text(n, c, m, field, packed));
        }
    }
    return m != NULL ? datum_bytes(arena_copy(n->x->arena, buf_slice(&text))) : DATUM_NULL;
}

struct listed_records {
    struct arena *a;
    struct status *st;
    struct listed_record {
        struct slice key;
        const ProtobufCMessage *message;
    } *v;
    int n, cap;
};

static bool list_record(void *ctx, struct slice key, const void *descriptor)
{
    struct listed_records *all = ctx;
    if (is_compared_by_fields(key_info_of(key))) {
        all->st = ARENA_ROOM(all->a, all);
        if (all->st != NULL) {
            return false;
        }
        all->v[all->n++] = (struct listed_record){arena_copy(all->a, key), descriptor};
    }
    return true;
}

static struct status *compare_fields(const struct naming *n, struct slice key,
                                     const ProtobufCMessage *then, const ProtobufCMessage *now)
{
    const char *name = NULL;
    if (now == NULL) {
        ASSERT(then != NULL);
        TRY(record_name(n, n->origin->catalog, key, then, &name));
    } else if (then == NULL || !fields_equal_without(then, now, IGNORED_FIELDS)) {
        TRY(record_name(n, n->x->env.catalog, key, now, &name));
    } else {
        return NULL;
    }
    const char *change = now == NULL ? "dropped" : then == NULL ? "added" : "changed";
    system_row(n->rows,
               (struct datum[]){datum_bytes(slice_str(key_info_of(key)->noun)),
                                datum_bytes(slice_str(name)), datum_bytes(slice_str(change)),
                                fields_text(n, n->origin->catalog, then),
                                fields_text(n, n->x->env.catalog, now)});
    return NULL;
}

struct status *diff_fields(struct fiber *f, struct exec *x, struct system_rows *rows,
                           struct internal *in, const struct origin *origin)
{
    const struct naming n = {f, x, rows, in, origin, NULL};
    struct listed_records then = {.a = x->arena};
    struct listed_records now = {.a = x->arena};
    catalog_each_in_database(origin->catalog, x->env.database_id, list_record, &then);
    TRY(then.st);
    catalog_each_in_database(x->env.catalog, x->env.database_id, list_record, &now);
    TRY(now.st);
    for (int i = 0, k = 0; i < then.n || k < now.n;) {
        int order = i == then.n ? 1 : k == now.n ? -1 : slice_cmp(then.v[i].key, now.v[k].key);
        TRY(compare_fields(&n, order <= 0 ? then.v[i].key : now.v[k].key,
                           order <= 0 ? then.v[i].message : NULL,
                           order >= 0 ? now.v[k].message : NULL));
        i += order <= 0;
        k += order >= 0;
        TRY(turn_share(f));
    }
    return NULL;
}

/* ---- all records ---- */

struct status *diff_records(struct fiber *f, struct exec *x, struct system_rows *rows,
                            struct internal *in, const struct origin *origin,
                            struct described *described)
{
    const struct naming n = {f, x, rows, in, origin, described};
    struct catalog_versions all =
        versions_sort(x->arena, origin->entries->catalog, origin->entries->n_catalog);
    if (described->n > 0) {
        qsort(described->v, (size_t)described->n, sizeof(*described->v), by_subject);
    }
    for (struct catalog_versions one; versions_next_key(&all, &one);) {
        const Sherd__V1__ArchiveEntry *first = one.v[0];
        const Sherd__V1__ArchiveEntry *last = one.v[one.n - 1];
        struct slice key = pb_slice(first->key);
        if (first->until == UINT64_MAX || meta_key_has(key, "seqstate/") ||
            is_compared_by_fields(key_info_of(key))) {
            continue;
        }
        bool exists = last->until == UINT64_MAX;
        TRY(compare_record(
            &n, key, (struct side){.exists = !first->is_absent, .value = pb_slice(first->value)},
            (struct side){.exists = exists,
                          .value = exists ? pb_slice(last->value) : slice_str("")}));
        TRY(turn_share(f));
    }
    return NULL;
}
