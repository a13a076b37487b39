/* See temporary_reads.h. */
#include "temporary_reads.h"

#include "announcement.h"
#include "catalog/fields.h"
#include "metadata/catalog_reads.h"
#include "metadata/key_kinds.h"
#include "metadata/mentions.h"
#include "schema_txn_impl.h"

/* NULL unless the catalog has a table, a type, a routine or a sequence under the key. */
static const ProtobufCMessage *descriptor_at(const struct catalog *c, struct slice key)
{
    uint32_t id = key_ids_of(key, slice_str("")).object;
    switch (key_info_of(key)->kind) {
    case KEY_KIND_TABLE:
        return (const ProtobufCMessage *)catalog_table_by_id(c, id);
    case KEY_KIND_TYPE:
        return (const ProtobufCMessage *)catalog_type_by_id(c, id);
    case KEY_KIND_ROUTINE:
        return (const ProtobufCMessage *)catalog_routine_by_id(c, id);
    case KEY_KIND_SEQUENCE:
        return (const ProtobufCMessage *)catalog_sequence_by_id(c, id);
    default:
        return NULL;
    }
}

/* The privileges and comments of a table are as temporary as the table. */
static bool is_shared(const struct schema_txn *s, struct arena *a, struct slice key,
                      bool is_deleted)
{
    const struct key_info *k = key_info_of(key);
    if (!announcement_is_needed(s->base, s->overlay, key, is_deleted)) {
        return false;
    }
    if (k->kind != KEY_KIND_ACCESS && k->kind != KEY_KIND_COMMENT) {
        return true;
    }
    uint32_t id = key_ids_of(key, slice_str("")).object;
    return announcement_is_needed(s->base, is_deleted ? s->base : s->overlay,
                                  meta_key_in(a, "table/", id, sizeof(id)), false);
}

static bool has_id(const struct temporary_reads *t, uint32_t id)
{
    bool has = false;
    for (size_t i = 0; i < t->count && !has; i++) {
        has = t->ids[i] == id;
    }
    return has;
}

static void add_id(void *ctx, uint32_t id)
{
    struct temporary_reads *t = ctx;
    if (!has_id(t, id)) {
        t->ids = arena_grow(t->a, t->ids, sizeof(id) * t->count, sizeof(id) * (t->count + 1));
        t->ids[t->count++] = id;
    }
}

bool temporary_reads_begin(struct temporary_reads *out, const struct schema_txn *s,
                           const struct change *c)
{
    *out = (struct temporary_reads){.a = c->a};
    for (size_t i = 0; i < c->txn.n_deletes; i++) {
        if (is_shared(s, c->a, pb_slice(c->txn.deletes[i]), true)) {
            return false;
        }
    }
    for (size_t i = 0; i < c->txn.n_puts; i++) {
        struct slice key = pb_slice(c->txn.puts[i]->key);
        if (is_shared(s, c->a, key, false)) {
            return false;
        }
        const ProtobufCMessage *m = descriptor_at(s->overlay, key);
        if (m != NULL) {
            mentions_each(m, add_id, out);
        }
    }
    return true;
}

static bool only_adds_labels(const Sherd__V1__TypeDesc *was, const Sherd__V1__TypeDesc *is)
{
    size_t kept = 0;
    for (size_t i = 0; i < was->n_labels; i++) {
        for (size_t k = 0; k < is->n_labels; k++) {
            kept += fields_equal_without(&was->labels[i]->base, &is->labels[k]->base, 0);
        }
    }
    Sherd__V1__TypeDesc rest = *is;
    rest.labels = was->labels;
    rest.n_labels = was->n_labels;
    return kept == was->n_labels && fields_equal_without(&was->base, &rest.base, 0);
}

bool temporary_reads_are_hurt(const struct temporary_reads *t, const ProtobufCMessage *was,
                              const ProtobufCMessage *is)
{
    const ProtobufCMessageDescriptor *kind = (was != NULL ? was : is)->descriptor;
    bool finds_by_name = has_id(t, CATALOG_MENTIONS_BY_NAME);
    if (kind == &sherd__v1__type_desc__descriptor) {
        return was == NULL ? finds_by_name
                           : is == NULL || finds_by_name ||
                                 !only_adds_labels((const Sherd__V1__TypeDesc *)was,
                                                   (const Sherd__V1__TypeDesc *)is);
    }
    if (kind == &sherd__v1__routine_desc__descriptor) {
        return finds_by_name ||
               (was != NULL && has_id(t, ((const Sherd__V1__RoutineDesc *)was)->id));
    }
    if (was != NULL && kind == &sherd__v1__table_desc__descriptor) {
        return has_id(t, ((const Sherd__V1__TableDesc *)was)->id);
    }
    if (was != NULL && kind == &sherd__v1__sequence_desc__descriptor) {
        return is == NULL && has_id(t, (uint32_t)((const Sherd__V1__SequenceDesc *)was)->id);
    }
    return kind == &sherd__v1__schema_desc__descriptor && was != NULL &&
           (finds_by_name || has_id(t, ((const Sherd__V1__SchemaDesc *)was)->id));
}

void temporary_reads_excuse(const struct temporary_reads *t, const struct schema_txn *s,
                            const struct catalog *now, struct change *c)
{
    const struct catalog *first = catalog_reads_first_base(s->overlay);
    const Sherd__V1__MetaTxnRequest old = c->txn;
    c->txn.compares = NULL;
    c->txn.n_compares = c->cap_compares = 0;
    for (size_t i = 0; i < old.n_compares; i++) {
        struct slice key = pb_slice(old.compares[i]->key);
        uint64_t revision = old.compares[i]->mod_revision;
        const struct key_info *k = key_info_of(key);
        bool is_excused =
            (k->kind == KEY_KIND_TYPE || k->kind == KEY_KIND_ROUTINE) && revision != 0 &&
            revision == catalog_mod_revision(first, key) &&
            announcement_is_needed(first, first, key, false) &&
            !temporary_reads_are_hurt(t, descriptor_at(first, key), descriptor_at(now, key));
        change_compare(c, key, is_excused ? catalog_mod_revision(now, key) : revision);
    }
}
