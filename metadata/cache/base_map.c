/*
 * See metadata/bases.h. Sibling branches pin the same indexes, so the map has each pinned index once, with
 * the timestamps of all layers that name it. A question costs what its range has, not what the records have.
 */
#include "base_map.h"

#include "base/catalog_memory.h"
#include "base/check.h"
#include "base/mem.h"
#include "base/order.h"
#include "base/scoped.h"
#include "client_impl.h"
#include "keys.h"
#include "sql/layer.h"

#include <stdlib.h>

struct base_map {
    struct omap records; /* by their keys in the space: struct base_record */
    struct omap indexes; /* by the table id that their keys begin with, then their own ids */
    struct omap owners;  /* the records with a base, borrowed, by their last table */
    uint64_t generation;
    size_t damaged_count;
};

struct base_record {
    struct omap_entry *source;
    bool is_damaged;
    struct buf tables;                    /* the ids of those with a base, as sorted uint32_t */
    uint8_t last_table[sizeof(uint32_t)]; /* the highest of them */
    struct buf own_start, own_end; /* around all ranges of BranchDesc.own; empty: there are none */
    uint64_t created_at;
};

struct pinned_index {
    struct index_place place;
    uint64_t *ts; /* ascending, one for each layer */
    size_t count;
};

static void record_free(void *object)
{
    struct base_record *x = object;
    omap_entry_unref(x->source);
    buf_deinit(&x->tables);
    buf_deinit(&x->own_start);
    buf_deinit(&x->own_end);
    mem_free(x);
}

static void index_free(void *object)
{
    struct pinned_index *x = object;
    mem_free(x->ts);
    mem_free(x);
}

static void put_object_take(struct omap *map, struct slice key, void *object,
                            void (*object_free)(void *object))
{
    struct omap_entry *e = omap_entry_create(key, slice_str(""), 0);
    e->object = object;
    e->object_free = object_free;
    omap_put_take(map, e);
}

/* ---- following the records ---- */

static size_t count_below(const struct pinned_index *x, uint64_t ts)
{
    size_t low = 0;
    for (size_t high = x->count; low < high;) {
        size_t middle = low + ((high - low) / 2);
        if (x->ts[middle] < ts) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static void count_layer(struct base_map *m, const Sherd__V1__Layer *layer, bool is_added)
{
    struct index_place place = INDEX_PLACE_OF(layer->index);
    uint8_t ids[3 * sizeof(uint32_t)] = {0};
    struct slice key = slice_make(ids, sizeof(ids));
    set_u32(ids, (uint32_t)(index_place_key_ids(&place) >> 32U));
    set_u64(ids + sizeof(uint32_t), index_place_ids(&place));
    const struct omap_entry *e = omap_get(&m->indexes, key);
    struct pinned_index *x = e != NULL ? e->object : MEM_NEW(struct pinned_index);
    if (e == NULL) {
        x->place = place;
        put_object_take(&m->indexes, key, x, index_free);
    }
    size_t at = count_below(x, layer->ts);
    if (is_added) {
        x->ts = mem_realloc(x->ts, (x->count + 1) * sizeof(*x->ts));
        memmove(x->ts + at + 1, x->ts + at, (x->count++ - at) * sizeof(*x->ts));
        x->ts[at] = layer->ts;
        return;
    }
    ASSERT(at < x->count);
    memmove(x->ts + at, x->ts + at + 1, (--x->count - at) * sizeof(*x->ts));
    if (x->count == 0) {
        omap_delete(&m->indexes, key);
    }
}

/* Adds or removes the layers of a record, and returns it. NULL: it is damaged. */
static const Sherd__V1__BranchDesc *
count_layers(struct base_map *m, const struct omap_entry *source, bool is_added, struct arena *a)
{
    void *message = NULL;
    arena_set_account(a, NULL);
    if (status_consume(pb_unpack(&sherd__v1__branch_desc__descriptor, a, omap_entry_value(source),
                                 &message))) {
        return NULL;
    }
    const Sherd__V1__BranchDesc *b = message;
    for (size_t i = 0; i < b->n_bases; i++) {
        for (size_t k = 0; k < b->bases[i]->n_layers; k++) {
            count_layer(m, b->bases[i]->layers[k], is_added);
        }
    }
    return b;
}

static void note_table(struct base_record *x, uint32_t id)
{
    set_u32(x->last_table, id > get_u32(x->last_table) ? id : get_u32(x->last_table));
    buf_put(&x->tables, &id, sizeof(id));
}

static struct slice owner_key(const struct base_record *x)
{
    return slice_make(x->last_table, sizeof(x->last_table));
}

static void note_own_keys(struct base_record *x, const Sherd__V1__BranchDesc *b)
{
    for (size_t i = 0; i < b->n_bases; i++) {
        struct index_place place = INDEX_PLACE_OF(b->bases[i]->index);
        note_table(x, place.table_id);
        if (place.home_table_id != 0) {
            note_table(x, place.home_table_id);
        }
    }
    if (x->tables.len > 0) {
        qsort(x->tables.data, x->tables.len / sizeof(uint32_t), sizeof(uint32_t), compare_u32);
    }
    struct slice start = {0};
    struct slice end = {0};
    for (size_t i = 0; i < b->n_own; i++) {
        if (i == 0 || slice_cmp(pb_slice(b->own[i]->start), start) < 0) {
            start = pb_slice(b->own[i]->start);
        }
        if (slice_cmp(pb_slice(b->own[i]->end), end) > 0) {
            end = pb_slice(b->own[i]->end);
        }
    }
    buf_put_slice(&x->own_start, start);
    buf_put_slice(&x->own_end, end);
    x->created_at = b->created_at;
}

struct map_update {
    struct base_map *map;
    const struct omap *space;
};

static bool remove_if_stale(void *ctx, struct omap_entry *e)
{
    const struct map_update *u = ctx;
    const struct base_record *x = e->object;
    if (omap_get(u->space, omap_entry_key(e)) != x->source) {
        SCOPED_CATALOG_ARENA(a);
        (void)count_layers(u->map, x->source, false, a);
        u->map->damaged_count -= x->is_damaged;
        u->map->generation++;
        omap_delete(&u->map->owners, owner_key(x));
        omap_delete(&u->map->records, omap_entry_key(e));
    }
    return true;
}

static bool add_if_new(void *ctx, struct omap_entry *source)
{
    struct base_map *m = ctx;
    if (omap_get(&m->records, omap_entry_key(source)) != NULL) {
        return true;
    }
    SCOPED_CATALOG_ARENA(a);
    struct base_record *x = MEM_NEW(struct base_record);
    const Sherd__V1__BranchDesc *b = count_layers(m, source, true, a);
    x->source = omap_entry_ref(source);
    x->is_damaged = b == NULL;
    if (b != NULL) {
        note_own_keys(x, b);
    }
    if (x->tables.len > 0) {
        put_object_take(&m->owners, owner_key(x), x, NULL);
    }
    m->damaged_count += x->is_damaged;
    put_object_take(&m->records, omap_entry_key(source), x, record_free);
    return true;
}

struct status *base_map_update(struct base_map **io, const struct omap *space)
{
    if (*io == NULL) {
        *io = MEM_NEW(struct base_map);
        omap_init(&(*io)->records);
        omap_init(&(*io)->indexes);
        omap_init(&(*io)->owners);
    }
    struct base_map *m = *io;
    struct omap known;
    omap_copy(&known, &m->records);
    omap_scan(&known, slice_str(""), remove_if_stale, &(struct map_update){m, space});
    omap_deinit(&known);
    omap_scan_prefix(space, slice_str(META_PREFIX_BASE), add_if_new, m);
    return m->damaged_count == 0 ? NULL : status_new(CORRUPT, "the record of a branch is damaged");
}

void base_map_destroy(struct base_map *m)
{
    if (m != NULL) {
        omap_deinit(&m->owners);
        omap_deinit(&m->records);
        omap_deinit(&m->indexes);
        mem_free(m);
    }
}

uint64_t base_map_generation(const struct base_map *m)
{
    return m->generation;
}

const struct base_map *meta_base_map(struct meta_client *c)
{
    status_free(base_map_update(&c->bases, &c->cache));
    return c->bases;
}

struct status *meta_base_map_whole(struct meta_client *c, const struct base_map **out)
{
    if (c->complete < c->copied_to) {
        return status_new(UNAVAILABLE, "this node is still copying the metadata");
    }
    TRY(base_map_update(&c->bases, &c->cache));
    *out = c->bases;
    return NULL;
}

/* ---- questions ---- */

struct pin_search {
    struct slice start, end;
    uint64_t watermark;
    struct arena *arena; /* NULL: the first index ends the search */
    struct buf pins;     /* pointers */
    bool has_found;
};

static Sherd__V1__Pin *add_pin(struct pin_search *s, struct slice start, struct slice end,
                               size_t ts_count)
{
    Sherd__V1__Pin *pin = ARENA_NEW(s->arena, Sherd__V1__Pin);
    sherd__v1__pin__init(pin);
    pin->range = ARENA_NEW(s->arena, Sherd__V1__KeyRange);
    sherd__v1__key_range__init(pin->range);
    pin->range->start = pb_bytes(arena_copy(s->arena, start));
    pin->range->end = pb_bytes(arena_copy(s->arena, end));
    pin->ts = ARENA_ARRAY(s->arena, uint64_t, ts_count);
    buf_put(&s->pins, (const void *)&pin, sizeof(Sherd__V1__Pin *));
    return pin;
}

/* One pin spans all buckets. Between them lie co-located tables, which the same branches pin. */
static void pin_index(struct pin_search *s, const struct pinned_index *x, uint32_t first,
                      uint32_t last)
{
    size_t count = count_below(x, s->watermark);
    if (count == 0) {
        return;
    }
    struct index_span from;
    struct index_span to;
    index_place_span(&x->place, first, &from);
    index_place_span(&x->place, last, &to);
    Sherd__V1__Pin *pin = add_pin(s, index_span_start(&from), index_span_end(&to), count);
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || x->ts[i] != x->ts[i - 1]) {
            pin->ts[pin->n_ts++] = x->ts[i];
        }
    }
}

static bool see_index(void *ctx, struct omap_entry *e)
{
    struct pin_search *s = ctx;
    const struct pinned_index *x = e->object;
    uint32_t first = 0;
    uint32_t end = 0;
    if (s->end.len > 0 && slice_cmp(slice_make(e->bytes, sizeof(uint32_t)), s->end) >= 0) {
        return false;
    }
    if (!index_place_meets(&x->place, s->start, s->end, &first, &end)) {
        return true;
    }
    s->has_found = true;
    if (s->arena != NULL) {
        pin_index(s, x, first, end - 1);
    }
    return s->arena != NULL;
}

static void search_indexes(const struct base_map *m, struct pin_search *s)
{
    size_t id_len = s->start.len < sizeof(uint32_t) ? s->start.len : sizeof(uint32_t);
    omap_scan(&m->indexes, slice_make(s->start.data, id_len), see_index, s);
}

bool base_map_names(const struct base_map *m, struct slice start, struct slice end)
{
    struct pin_search s = {.start = start, .end = end};
    search_indexes(m, &s);
    return s.has_found;
}

static bool pin_own_keys(void *ctx, struct omap_entry *e)
{
    struct pin_search *s = ctx;
    const struct base_record *x = e->object;
    struct slice start = buf_slice(&x->own_start);
    struct slice end = buf_slice(&x->own_end);
    if (x->created_at < s->watermark && slice_cmp(s->start, end) < 0 &&
        (s->end.len == 0 || slice_cmp(start, s->end) < 0)) {
        Sherd__V1__Pin *pin = add_pin(s, start, end, 1);
        pin->ts[pin->n_ts++] = x->created_at;
    }
    return true;
}

size_t base_map_pins(const struct base_map *m, struct slice start, struct slice end,
                     uint64_t watermark, struct arena *a, Sherd__V1__Pin ***out)
{
    struct pin_search s = {.start = start, .end = end, .watermark = watermark, .arena = a};
    search_indexes(m, &s);
    omap_scan(&m->records, slice_str(""), pin_own_keys, &s);
    size_t count = s.pins.len / sizeof(Sherd__V1__Pin *);
    *out = ARENA_ARRAY(a, Sherd__V1__Pin *, count + 1);
    slice_copy((void *)*out, buf_slice(&s.pins));
    buf_deinit(&s.pins);
    return count;
}

struct owner_search {
    uint32_t table_id, database_id;
};

/* The tables of a branch have their ids from one block, so only the first record can have the table. */
static bool see_owner(void *ctx, struct omap_entry *e)
{
    struct owner_search *s = ctx;
    const struct base_record *x = e->object;
    if (bsearch(&s->table_id, x->tables.data, x->tables.len / sizeof(uint32_t), sizeof(uint32_t),
                compare_u32) != NULL) {
        s->database_id = (uint32_t)meta_key_id(omap_entry_key(x->source), META_PREFIX_BASE);
    }
    return false;
}

uint32_t base_map_owner(const struct base_map *m, uint32_t table_id)
{
    struct owner_search s = {.table_id = table_id};
    uint8_t from[sizeof(table_id)];
    set_u32(from, table_id);
    omap_scan(&m->owners, slice_make(from, sizeof(from)), see_owner, &s);
    return s.database_id;
}
