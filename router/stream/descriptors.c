/* See descriptors.h. */
#include "descriptors.h"

#include "api/archive.h"
#include "base/buggify.h"
#include "base/mem.h"
#include "catalog/table.h"
#include "catalog/versions.h"
#include "handover.h"
#include "schema/change.h"

#include "sherd/v1/archive.pb-c.h"

#include <uthash.h>

enum { TABLES_KEPT = 4096 };

/* A value with which the next transaction begins. */
struct foreseen_value {
    struct slice key, value;
    struct foreseen_value *earlier;
};

struct known_table {
    struct stream_table table;
    uint32_t id;
    const Sherd__V1__TableDesc *source;
    struct catalog *catalog; /* keeps the source alive, so that its address identifies it */
    struct arena *arena;
    struct known_table *next_retired;
    UT_hash_handle hh;
};

struct stream_descriptors {
    struct router *router;
    struct catalog *present; /* NULL before the first refresh */
    struct arena *history_arena;
    struct catalog_versions history; /* without the present ones */
    struct catalog *past; /* of the commits below past_until; NULL if it has to be made */
    uint64_t past_until;
    struct catalog *own; /* `past` with what the transaction has logged; NULL if that is nothing */
    struct arena *foreseen_arena;
    struct foreseen_value *foreseen; /* the last one */
    struct known_table *tables, *retired;
    uint64_t serial;
};

struct stream_descriptors *stream_descriptors_create(struct router *r)
{
    struct stream_descriptors *d = MEM_NEW(struct stream_descriptors);
    d->router = r;
    d->foreseen_arena = arena_create(0);
    return d;
}

static void retire(struct stream_descriptors *d, struct known_table *t)
{
    HASH_DEL(d->tables, t);
    t->next_retired = d->retired;
    d->retired = t;
}

static void forget_tables(struct stream_descriptors *d, bool all)
{
    while (all && d->tables != NULL) {
        retire(d, d->tables);
    }
    while (d->retired != NULL) {
        struct known_table *t = d->retired;
        d->retired = t->next_retired;
        catalog_unref(t->catalog);
        arena_destroy(t->arena);
    }
}

void stream_descriptors_destroy(struct stream_descriptors *d)
{
    forget_tables(d, true);
    catalog_unref(d->own);
    catalog_unref(d->past);
    catalog_unref(d->present);
    arena_destroy(d->history_arena);
    arena_destroy(d->foreseen_arena);
    mem_free(d);
}

/* ---- the catalog of a commit ---- */

/* The history is read after the snapshot is taken. So a key that it does not list has had the
 * snapshot's value ever since the commit. */
struct status *stream_descriptors_refresh(struct fiber *f, struct stream_descriptors *d,
                                          uint64_t commit)
{
    TRY(meta_refresh_own(f, d->router->meta));
    SCOPED_CATALOG(present, d->router);
    if (present == d->present) {
        return NULL;
    }
    arena_destroy(d->history_arena);
    struct arena *a = d->history_arena = arena_create(0);
    catalog_unref(d->present);
    catalog_unref(d->past);
    d->present = d->past = NULL;
    Sherd__V1__MetaPastRequest q = SHERD__V1__META_PAST_REQUEST__INIT;
    Sherd__V1__MetaPastReply *reply = NULL;
    q.from = commit - 1;
    q.only_changes = true;
    TRY(meta_call(f, d->router->meta, RPC_META_PAST, &q, a, (void **)&reply));
    d->history =
        versions_sort(a, reply->catalog, bug_on(BUG_STREAM_PRESENT_CATALOG) ? 0 : reply->n_catalog);
    d->present = catalog_ref(present);
    return NULL;
}

/* Of the old values of one key, the one that describes the transaction. NULL: the present. */
static const Sherd__V1__ArchiveEntry *value_for(const struct stream_descriptors *d,
                                                struct catalog_versions old, uint64_t commit)
{
    size_t i = versions_at(old, commit - 1);
    if (i == old.n || old.v[i]->until > commit) {
        return i < old.n ? old.v[i] : NULL;
    }
    /* The transaction itself has changed it. */
    const Sherd__V1__ArchiveEntry *before = old.v[i];
    const Sherd__V1__ArchiveEntry *after = i + 1 < old.n ? old.v[i + 1] : NULL;
    struct slice key = pb_slice(before->key);
    bool is_dropped = after != NULL ? after->is_absent : catalog_mod_revision(d->present, key) == 0;
    return !before->is_absent && (meta_key_has(key, "table/") || is_dropped) ? before : after;
}

static void make_past(struct stream_descriptors *d, uint64_t commit)
{
    catalog_unref(d->past);
    d->past = NULL;
    d->past_until = UINT64_MAX;
    for (struct catalog_versions rest = d->history, old; versions_next_key(&rest, &old);) {
        for (size_t i = 0; i < old.n; i++) {
            uint64_t until = old.v[i]->until;
            d->past_until = until >= commit && until < d->past_until ? until : d->past_until;
        }
        const Sherd__V1__ArchiveEntry *v = value_for(d, old, commit);
        if (v != NULL) {
            d->past = d->past != NULL ? d->past : catalog_overlay(d->present);
            versions_apply(d->past, v);
        }
    }
    if (d->past == NULL) {
        d->past = catalog_ref(d->present);
    }
}

bool stream_descriptors_has_changed_objects(const struct stream_descriptors *d, uint64_t commit)
{
    if (d->past != NULL && commit < d->past_until) {
        return false;
    }
    for (size_t i = 0; i < d->history.n; i++) {
        struct slice key = pb_slice(d->history.v[i]->key);
        if (d->history.v[i]->until == commit &&
            (meta_key_has(key, "type/") || meta_key_has(key, "schema/"))) {
            return true;
        }
    }
    return false;
}

void stream_descriptors_foresee(struct stream_descriptors *d, struct slice key, struct slice value)
{
    struct arena *a = d->foreseen_arena;
    struct foreseen_value *v = ARENA_NEW(a, struct foreseen_value);
    *v = (struct foreseen_value){arena_copy(a, key), arena_copy(a, value), d->foreseen};
    d->foreseen = v;
}

void stream_descriptors_enter(struct stream_descriptors *d, uint64_t commit)
{
    catalog_unref(d->own);
    d->own = NULL;
    forget_tables(d, HASH_COUNT(d->tables) > TABLES_KEPT);
    if (d->past == NULL || commit >= d->past_until) {
        make_past(d, commit);
    }
    if (d->foreseen != NULL) {
        d->own = catalog_overlay(d->past);
        for (; d->foreseen != NULL; d->foreseen = d->foreseen->earlier) {
            catalog_overlay_put(d->own, d->foreseen->key, d->foreseen->value);
        }
        arena_reset(d->foreseen_arena);
    }
}

struct catalog *stream_descriptors_catalog(const struct stream_descriptors *d)
{
    return d->own != NULL ? d->own : d->past;
}

/* Each note makes a new snapshot, since printers keep what they have derived from one. */
void stream_descriptors_put(struct stream_descriptors *d, struct slice key, struct slice value)
{
    struct catalog *next = catalog_overlay(stream_descriptors_catalog(d));
    catalog_overlay_put(next, key, value);
    catalog_unref(d->own);
    d->own = next;
}

struct status *stream_descriptors_note(struct stream_descriptors *d, struct slice packed)
{
    SCOPED_ARENA(a);
    Sherd__V1__TableDesc *t = NULL;
    TRY(pb_unpack(&sherd__v1__table_desc__descriptor, a, packed, (void **)&t));
    stream_descriptors_put(d, meta_key_in(a, "table/", t->id, 4), packed);
    return NULL;
}

/* ---- tables ---- */

static struct known_table *learn_table(struct stream_descriptors *d,
                                       const Sherd__V1__TableDesc *source)
{
    struct arena *a = arena_create(0);
    struct known_table *t = ARENA_NEW(a, struct known_table);
    int count = 0;
    t->arena = a;
    t->id = source->id;
    t->source = source;
    t->catalog = catalog_ref(stream_descriptors_catalog(d));
    t->table.desc = *source;
    t->table.desc.version = ++d->serial;
    t->table.layout = table_row_columns(a, source, &count);
    t->table.ordinals = ARENA_ARRAY(a, int, count + 1);
    for (int i = 0; i < count; i++) {
        t->table.ordinals[i] = i;
    }
    for (size_t i = 1; i < source->n_indexes; i++) {
        t->table.needs_handover |= index_needs_handover(source->indexes[i]);
    }
    HASH_ADD(hh, d->tables, id, sizeof(t->id), t);
    return t;
}

struct status *stream_descriptors_table(struct stream_descriptors *d, uint32_t id,
                                        const struct stream_table **out)
{
    struct catalog *c = stream_descriptors_catalog(d);
    struct known_table *t = NULL;
    HASH_FIND(hh, d->tables, &id, sizeof(id), t);
    if (t != NULL && t->catalog == c) {
        *out = &t->table;
        return NULL;
    }
    const Sherd__V1__TableDesc *source = catalog_table_by_id(c, id);
    if (source == NULL) {
        return status_new(CORRUPT, "the catalog history lacks the table with OID %u", id);
    }
    if (t != NULL && t->source == source) {
        catalog_unref(t->catalog);
        t->catalog = catalog_ref(c);
    } else {
        if (t != NULL) {
            retire(d, t);
        }
        t = learn_table(d, source);
    }
    *out = &t->table;
    return NULL;
}

struct status *stream_table_decode(const struct stream_table *t, struct slice bytes,
                                   struct arena *a, struct datum **out)
{
    int count = (int)t->desc.n_columns;
    struct datum *row = *out = ARENA_ARRAY(a, struct datum, count + 1);
    TRY(row_decode(bytes, t->layout, count, t->ordinals, count, row));
    for (int i = 0; i < count; i++) {
        if (t->desc.columns[i]->dropped || t->desc.columns[i]->is_virtual) {
            row[i] = DATUM_NULL;
        }
    }
    return NULL;
}
