/* See descriptors.h. */
#include "descriptors.h"

#include "api/pb.h"
#include "base/check.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "keys.h"
#include "metadata/cleared_field.h"
#include "metadata/key_kinds.h"
#include "purge.h"

#include <string.h>

struct decoded_table {
    Sherd__V1__TableDesc table;
    struct omap_entry *original; /* only in a shallow copy: it owns all that `table` points to */
    void *row_type;              /* atomic; NULL until it is needed */
};

static void *desc_alloc(void *data, size_t size)
{
    (void)data;
    return mem_alloc(size);
}

static void desc_release(void *data, void *p)
{
    (void)data;
    mem_free(p);
}

static ProtobufCAllocator desc_allocator = {.alloc = desc_alloc, .free = desc_release};

static void desc_free(void *object)
{
    protobuf_c_message_free_unpacked(object, &desc_allocator);
}

static void table_free(void *object)
{
    struct decoded_table *x = object;
    mem_free(x->row_type);
    if (x->original != NULL) {
        omap_entry_unref(x->original);
        mem_free(x);
    } else {
        desc_free(x);
    }
}

static void *message_decode(const ProtobufCMessageDescriptor *type, struct slice value)
{
    void *message = protobuf_c_message_unpack(type, &desc_allocator, value.len, value.data);
    if (message == NULL || type != &sherd__v1__table_desc__descriptor) {
        return message;
    }
    struct decoded_table *x = mem_realloc(message, sizeof(*x));
    x->original = NULL;
    x->row_type = NULL;
    return x;
}

struct omap_entry *descriptor_decode(struct slice key, struct slice value, uint64_t mod_revision)
{
    const ProtobufCMessageDescriptor *type = key_info_of(key)->type;
    void *message = message_decode(type, value);
    if (message == NULL) {
        return NULL;
    }
    uint8_t database[sizeof(uint32_t)];
    set_u32(database, key_ids_of(key, value).database);
    struct omap_entry *e =
        omap_entry_create(key, slice_make(database, sizeof(database)), mod_revision);
    e->object = message;
    e->object_free = type == &sherd__v1__table_desc__descriptor ? table_free : desc_free;
    return e;
}

/* ---- sharing ---- */

/* Returns the slot's value, which is another one if a different thread has set it first. */
static void *set_once(void **slot, void *value, void (*discard)(void *value))
{
    void *present = NULL;
    if (__atomic_compare_exchange_n(slot, &present, value, false, __ATOMIC_ACQ_REL,
                                    __ATOMIC_ACQUIRE)) {
        return value;
    }
    discard(value);
    return present;
}

static void entry_release(void *entry)
{
    omap_entry_unref(entry);
}

static struct omap_entry *attach_take(struct omap_entry *packed, struct omap_entry *decoded)
{
    __atomic_store_n(&packed->object_free, &entry_release, __ATOMIC_RELAXED);
    return omap_entry_ref(set_once(&packed->object, decoded, entry_release));
}

struct omap_entry *descriptor_of(struct omap_entry *packed)
{
    struct omap_entry *e = __atomic_load_n(&packed->object, __ATOMIC_ACQUIRE);
    if (e != NULL) {
        return omap_entry_ref(e);
    }
    e = descriptor_decode(omap_entry_key(packed), omap_entry_value(packed), packed->mod_revision);
    return e != NULL ? attach_take(packed, e) : NULL;
}

struct omap_entry *descriptor_with_lock(struct omap_entry *table, uint64_t version,
                                        uint64_t changing_job)
{
    const struct decoded_table *from = table->object;
    struct decoded_table *x = MEM_NEW(struct decoded_table);
    x->table = from->table;
    x->table.version = version;
    x->table.changing_job = changing_job;
    x->original = omap_entry_ref(table);
    struct omap_entry *e =
        omap_entry_create(omap_entry_key(table), omap_entry_value(table), table->mod_revision);
    e->object = x;
    e->object_free = table_free;
    return e;
}

struct omap_entry *descriptor_if_relocked(struct omap_entry *old, struct omap_entry *packed)
{
    if (old == NULL || packed == NULL || old->object_free != table_free) {
        return NULL;
    }
    SCOPED_BUF(bytes);
    Sherd__V1__TableDesc t = *(const Sherd__V1__TableDesc *)old->object;
    t.changing_job = key_id_in_field(
        omap_entry_value(packed),
        protobuf_c_message_descriptor_get_field_by_name(t.base.descriptor, "changing_job")->id);
    pb_pack(&t, &bytes);
    if (!slice_eq(buf_slice(&bytes), omap_entry_value(packed))) {
        return NULL;
    }
    struct omap_entry *original = ((struct decoded_table *)old->object)->original;
    struct omap_entry *e =
        descriptor_with_lock(original != NULL ? original : old, t.version, t.changing_job);
    e->mod_revision = packed->mod_revision;
    return attach_take(packed, e);
}

/* ---- tombstones ---- */

bool descriptor_key_matters(struct slice key)
{
    const struct key_info *k = key_info_of(key);
    return k->cache == KEY_CACHE_DECODED || k->kind == KEY_KIND_TOMBSTONE;
}

struct omap_entry *descriptor_visible(const struct omap *space, struct slice key)
{
    struct omap_entry *e = meta_key_has(key, META_PREFIX_TOMBSTONE) ? NULL : omap_get(space, key);
    return e != NULL && !tombstone_covers(space, key, omap_entry_value(e)) ? e : NULL;
}

struct hiding {
    struct fiber *fiber;
    struct omap *keys;
    bool is_cancelled;
};

static bool add_if_hidden(void *ctx, struct omap_entry *e)
{
    struct hiding *x = ctx;
    if (tombstone_covers(x->keys, omap_entry_key(e), omap_entry_value(e))) {
        omap_put_take(x->keys, omap_entry_ref(e));
    }
    x->is_cancelled |= status_consume(turn_share(x->fiber));
    return !x->is_cancelled;
}

bool descriptors_add_hidden(struct fiber *f, const struct omap *space, struct omap *io_keys)
{
    if (meta_count(io_keys, META_PREFIX_TOMBSTONE) == 0) {
        return true;
    }
    struct hiding x = {.fiber = f, .keys = io_keys};
    EACH_KEY_KIND(k)
    {
        if (k->cache == KEY_CACHE_DECODED) {
            omap_scan_prefix(space, k->prefix, add_if_hidden, &x);
        }
    }
    return !x.is_cancelled;
}

/* ---- row types ---- */

/* One allocation has the type, its fields, and the pointers to them. */
static Sherd__V1__TypeDesc *row_type_create(const Sherd__V1__TableDesc *t)
{
    Sherd__V1__TypeDesc *type =
        mem_alloc(sizeof(*type) + (t->n_columns * (sizeof(Sherd__V1__TypeField) + sizeof(void *))));
    Sherd__V1__TypeField *fields = (Sherd__V1__TypeField *)(type + 1);
    sherd__v1__type_desc__init(type);
    type->id = t->id;
    type->database_id = t->database_id;
    type->schema_id = t->schema_id;
    type->name = t->name;
    type->owner_id = t->owner_id;
    type->owner_name = t->owner_name;
    type->kind = SHERD__V1__TYPE_KIND__TYPE_KIND_COMPOSITE;
    type->n_fields = t->n_columns;
    type->fields = (Sherd__V1__TypeField **)(fields + t->n_columns);
    for (size_t i = 0; i < t->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[i];
        Sherd__V1__TypeField *f = type->fields[i] = &fields[i];
        sherd__v1__type_field__init(f);
        f->name = c->name;
        f->type = c->type;
        f->typmod = c->typmod;
        f->domain = c->domain;
        bool is_partitioned = t->partition_key != NULL;
        f->dropped =
            c->dropped ||
            ((t->hidden_primary_key || is_partitioned) && strcmp(c->name, "sherd_rowid") == 0) ||
            (is_partitioned && strcmp(c->name, "tableoid") == 0);
        /* Only a column that a user has dropped has ever been a field of a value. */
        if (f->dropped && (!c->dropped || c->is_virtual || c->attnum == 0)) {
            f->typmod = TYPMOD_CLEARED;
        }
    }
    return type;
}

const Sherd__V1__TypeDesc *descriptor_row_type(const Sherd__V1__TableDesc *table)
{
    struct decoded_table *x = CONTAINER_OF(table, struct decoded_table, table);
    void *type = __atomic_load_n(&x->row_type, __ATOMIC_ACQUIRE);
    return type != NULL ? type : set_once(&x->row_type, row_type_create(table), mem_free);
}
