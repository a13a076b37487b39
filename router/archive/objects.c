/* See objects.h. */
#include "objects.h"

#include "base/check.h"
#include "base/turn.h"
#include "catalog/acl.h"
#include "catalog/routine.h"

#include <stdlib.h>

/* ---- maps of ids ---- */

static struct id_pair *slot_of(const struct id_map *m, uint32_t key)
{
    size_t i = (size_t)((key * UINT64_C(0x9E3779B97F4A7C15)) >> 32) % m->cap;
    while (m->slots[i].key != 0 && m->slots[i].key != key) {
        i = (i + 1) % m->cap;
    }
    return &m->slots[i];
}

void id_map_put(struct id_map *m, uint32_t key, uint32_t value)
{
    if (2 * m->count >= m->cap) {
        struct id_map old = *m;
        m->cap = 2 * m->cap + 64;
        m->slots = ARENA_ARRAY(m->a, struct id_pair, m->cap);
        for (size_t i = 0; i < old.cap; i++) {
            *slot_of(m, old.slots[i].key) = old.slots[i];
        }
    }
    if (key != 0) {
        struct id_pair *slot = slot_of(m, key);
        m->count += slot->key == 0;
        *slot = (struct id_pair){key, value};
    }
}

uint32_t id_map_get(const struct id_map *m, uint32_t key)
{
    return m->cap == 0 ? 0 : slot_of(m, key)->value;
}

uint32_t id_map_oid(const void *map, uint32_t oid)
{
    uint32_t id = id_map_get(map, id_of_oid(oid));
    return id == 0 ? oid : oid_with_id(oid, id);
}

/* The oids from 2^31 to 2^31 + 2^27 are those of no object and of no type (sql/types.h). The high bits
 * are mixed in, so that a type and its array type, or a value that an earlier restore has moved there,
 * stay distinct from the others. */
static uint32_t map_or_retire(const void *map, uint32_t oid)
{
    if (oid < OID_FIRST_OF_USERS || id_map_get(map, id_of_oid(oid)) != 0) {
        return id_map_oid(map, oid);
    }
    uint32_t retired = 1u << 31 | ((oid + (oid >> 26 << 21)) & ((1u << 27) - 1));
    ASSERT(retired > OBJECT_ID_MAX && !type_is_user(retired));
    return retired;
}

struct value_ids id_map_for_values(const struct id_map *map, bool is_of_other_cluster)
{
    return (struct value_ids){id_map_oid, is_of_other_cluster ? map_or_retire : id_map_oid, map};
}

/* ---- descriptors ---- */

static const struct {
    const char *prefix;
    const ProtobufCMessageDescriptor *descriptor;
    const char *id; /* its field; NULL: the key ends with it */
} kinds[KIND_COUNT] = {
    [KIND_DATABASE] = {"db/", &sherd__v1__database_desc__descriptor, NULL},
    [KIND_SCHEMA] = {"schema/", &sherd__v1__schema_desc__descriptor, NULL},
    [KIND_TABLE] = {"table/", &sherd__v1__table_desc__descriptor, NULL},
    [KIND_SEQUENCE] = {"seq/", &sherd__v1__sequence_desc__descriptor, NULL},
    [KIND_ROUTINE] = {"routine/", &sherd__v1__routine_desc__descriptor, NULL},
    [KIND_TYPE] = {"type/", &sherd__v1__type_desc__descriptor, NULL},
    [KIND_EXTENSION] = {"extension/", &sherd__v1__extension_desc__descriptor, "id"},
    [KIND_ROLE] = {"role/", &sherd__v1__role_desc__descriptor, "oid"},
    [KIND_STATE] = {"seqstate/", &sherd__v1__sequence_state__descriptor, NULL},
    [KIND_COMMENT] = {"comment/", &sherd__v1__comment_desc__descriptor, "object_id"},
    [KIND_ACCESS] = {"access/", &sherd__v1__access_desc__descriptor, "object_id"},
};

/* If the message has a field of that name. */
static void copy_field(const ProtobufCMessage *m, const char *name, void *out, size_t size)
{
    const ProtobufCFieldDescriptor *f =
        name != NULL ? protobuf_c_message_descriptor_get_field_by_name(m->descriptor, name) : NULL;
    if (f != NULL) {
        memcpy(out, (const char *)m + f->offset, size);
    }
}

bool table_stores_rows(const Sherd__V1__TableDesc *t)
{
    return !table_has_view(t) && t->partition_key == NULL;
}

/* What reading its rows relies on. */
static bool is_sound(const Sherd__V1__TableDesc *t)
{
    bool is = !table_stores_rows(t) ||
              (t->n_indexes > 0 && t->hash_buckets <= UINT16_MAX && t->indexes[0]->state == 0);
    for (size_t i = 0; i < t->n_columns; i++) {
        is &= t->columns[i]->ordinal == i && type_find(t->columns[i]->type) != NULL;
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        for (size_t k = 0; k < t->indexes[i]->n_columns; k++) {
            is &= t->indexes[i]->columns[k]->ordinal < t->n_columns;
        }
    }
    for (size_t i = 0; i < t->n_triggers; i++) {
        for (size_t k = 0; k < t->triggers[i]->n_ordinals; k++) {
            is &= t->triggers[i]->ordinals[k] < t->n_columns;
        }
    }
    return is;
}

/* Whether it has the parts that its kind calls for. */
static bool is_sound_routine(const Sherd__V1__RoutineDesc *d)
{
    switch (d->kind) {
    case SHERD__V1__ROUTINE_KIND__ROUTINE_AGGREGATE:
        return d->aggregate != NULL && d->aggregate->plain != NULL;
    case SHERD__V1__ROUTINE_KIND__ROUTINE_OPERATOR:
        return d->operator_desc != NULL && d->n_params >= 1 && d->n_params <= 2;
    case SHERD__V1__ROUTINE_KIND__ROUTINE_CAST:
        return d->cast != NULL && d->n_params == 1;
    default:
        return d->body_form != BODY_RETURN || d->n_statements == 1;
    }
}

struct status *object_read(struct arena *a, const Sherd__V1__ArchiveEntry *e, struct object *out)
{
    struct slice key = pb_slice(e->key);
    enum object_kind kind = KIND_DATABASE;
    while (kind < KIND_COUNT && !slice_has_prefix(key, slice_str(kinds[kind].prefix))) {
        kind++;
    }
    if (kind == KIND_COUNT || key.len < 4) {
        char *text = arena_strndup(a, key.len > 0 ? (const char *)key.data : "", key.len);
        return status_new(UNSUPPORTED, "backups of this release know no objects of kind \"%.*s\"",
                          (int)strcspn(text, "/"), text);
    }
    *out = (struct object){.kind = kind, .name = "", .owner = "", .bytes = pb_slice(e->value)};
    out->key = key;
    out->id = kinds[kind].id == NULL ? get_u32(key.data + key.len - 4) : 0;
    out->database_id = kind == KIND_DATABASE ? out->id : 0;
    if (e->is_absent) {
        return NULL;
    }
    TRY(pb_unpack(kinds[kind].descriptor, a, out->bytes, (void **)&out->message));
    copy_field(out->message, kinds[kind].id, &out->id, sizeof(out->id));
    copy_field(out->message, "database_id", &out->database_id, sizeof(out->database_id));
    copy_field(out->message, "schema_id", &out->schema_id, sizeof(out->schema_id));
    copy_field(out->message, "name", &out->name, sizeof(out->name));
    copy_field(out->message, "owner", &out->owner, sizeof(out->owner));
    if (kind == KIND_ROUTINE && !is_sound_routine(out->routine)) {
        return status_new(CORRUPT, "the descriptor of routine \"%s\" cannot be used", out->name);
    }
    return kind != KIND_TABLE || is_sound(out->table)
               ? NULL
               : status_new(CORRUPT, "the descriptor of table \"%s\" cannot be used", out->name);
}

struct placed_entry {
    const Sherd__V1__ArchiveEntry *entry;
    size_t place;
};

static int by_key(const void *x, const void *y)
{
    const struct placed_entry *p = x, *q = y;
    int order = slice_cmp(pb_slice(p->entry->key), pb_slice(q->entry->key));
    return order != 0 ? order : (p->place > q->place) - (p->place < q->place);
}

struct status *objects_at(struct fiber *f, struct arena *a, const Sherd__V1__ArchiveManifest *m,
                          uint64_t moment, struct objects *out)
{
    struct placed_entry *v = ARENA_ARRAY(a, struct placed_entry, m->n_catalog + 1);
    size_t n = 0;
    for (size_t i = 0; i < m->n_catalog; i++) {
        v[n] = (struct placed_entry){m->catalog[i], i};
        n += m->catalog[i]->until > moment;
    }
    qsort(v, n, sizeof(*v), by_key);
    *out = (struct objects){0};
    for (size_t i = 0; i < n; i++) {
        const Sherd__V1__ArchiveEntry *e = v[i].entry;
        if (!e->is_absent &&
            (i == 0 || !slice_eq(pb_slice(e->key), pb_slice(v[i - 1].entry->key)))) {
            TRY(ARENA_ROOM(a, out));
            TRY(object_read(a, e, &out->v[out->n++]));
            TRY(turn_share(f));
        }
    }
    return NULL;
}

const char *index_loss_text(const Sherd__V1__IndexDesc *ix)
{
    return ix->exclude_method[0] != '\0' ? ", so its exclusion constraint is not enforced"
           : ix->unique                  ? ", so its keys are not kept unique"
                                         : "";
}
