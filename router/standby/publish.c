/* See publish.h. */
#include "publish.h"

#include "base/order.h"
#include "catalog/fields.h"
#include "ddl/copy/wipes.h"
#include "ddl/table/kept_rows.h"
#include "ddl/table/temporary.h"

/* Ids under job/ come from object ids, which the two sites give out independently. These are none of them. */
#define REFERENCE_JOB_BASE (UINT64_C(1) << 40)

enum { TABLE_KEY_BYTES = 4, INDEX_KEY_BYTES = 8 }; /* sql/codec.h: table id | index id */

/* ---- descriptors ---- */

/* A standby omits the primary's timestamps, jobs and journals. A reader below changed_at is refused,
 * so it needs none of the timestamps that reach behind that. */
enum { PRIMARY_FIELDS = FIELD_LOCAL_TIME | FIELD_JOB | FIELD_LOGGING };

static bool is_reference(const Sherd__V1__TableDesc *t)
{
    return t != NULL && t->sharding == SHERD__V1__SHARDING__SHARDING_REFERENCE;
}

static struct status *put_table(struct ddl *d, uint64_t local, struct slice key, struct slice value)
{
    Sherd__V1__TableDesc *t = NULL;
    TRY(pb_unpack(&sherd__v1__table_desc__descriptor, d->a, value, (void **)&t));
    const Sherd__V1__TableDesc *old = catalog_table_by_id(d->catalog, t->id);
    uint64_t version = t->version;
    fields_clear(&t->base, PRIMARY_FIELDS);
    if (old != NULL) {
        t->changed_at = old->changed_at;
        if (fields_equal_without(&t->base, &old->base, FIELD_VERSION)) {
            return NULL; /* Its readers go on. */
        }
        version = max_u64(version, old->version + 1);
    }
    t->version = version;
    t->changed_at = local;
    ddl_put_bytes(d, key, pb_pack_in(t, d->a));
    if (is_reference(t) && !is_reference(old)) {
        sharding_request(d, t, REFERENCE_JOB_BASE + t->id);
    }
    return NULL;
}

static struct status *put_key(struct ddl *d, uint64_t local, struct slice key, struct slice value)
{
    struct slice old;
    if (meta_key_has(key, "table/")) {
        return put_table(d, local, key, value);
    }
    if (meta_key_has(key, "schema/")) {
        Sherd__V1__SchemaDesc *schema = NULL;
        TRY(pb_unpack(&sherd__v1__schema_desc__descriptor, d->a, value, (void **)&schema));
        fields_clear(&schema->base, PRIMARY_FIELDS);
        schema->temp_node = schema->temp_node != 0 ? TEMPORARY_OF_OTHER_SITE : 0;
        value = pb_pack_in(schema, d->a);
    }
    if (!meta_get(d->router->meta, key, &old, NULL) || !slice_eq(old, value)) {
        ddl_put_bytes(d, key, value);
    }
    return NULL;
}

/* The cache does not have the states of sequences, so each goes with its descriptor. */
static void delete_key(struct ddl *d, struct slice key)
{
    const size_t head = strlen("seq/");
    if (meta_get(d->router->meta, key, NULL, NULL) || meta_key_has(key, "seqstate/")) {
        ddl_delete(d, key);
    }
    if (meta_key_has(key, "seq/")) {
        ddl_delete(d, arena_concat(d->a, slice_str("seqstate/"),
                                   slice_make(key.data + head, key.len - head)));
    }
}

struct listing {
    struct arena *a;
    struct buf changes; /* pointers */
};

static bool list_copied(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    (void)value;
    (void)revision;
    struct listing *l = ctx;
    if (site_key_is_copied(key)) {
        Sherd__V1__MetaChange *c = ARENA_NEW(l->a, Sherd__V1__MetaChange);
        sherd__v1__meta_change__init(c);
        c->key = pb_bytes_in(l->a, key);
        c->deleted = true;
        buf_put(&l->changes, (const void *)&c, sizeof(Sherd__V1__MetaChange *));
    }
    return true;
}

void publish_delete_all(struct ddl *d, Sherd__V1__StandbyCatalog *io)
{
    struct listing l = {.a = d->a};
    meta_scan(d->router->meta, slice_str(""), list_copied, &l);
    io->n_changes = l.changes.len / sizeof(Sherd__V1__MetaChange *);
    io->changes = ARENA_ARRAY(d->a, Sherd__V1__MetaChange *, io->n_changes + 1);
    slice_copy((void *)io->changes, buf_slice(&l.changes));
    buf_deinit(&l.changes);
}

/* ---- wipes ---- */

/* The primary names only ranges. An old primary needs to know which are indexes or tables, since its own bases
 * go with them. */
static Sherd__V1__SchemaWipe *wipe_of(struct arena *a, Sherd__V1__KeyRange **range)
{
    struct slice start = pb_slice((*range)->start);
    struct slice end = pb_slice((*range)->end);
    Sherd__V1__SchemaWipe *w = ARENA_NEW(a, Sherd__V1__SchemaWipe);
    sherd__v1__schema_wipe__init(w);
    w->is_kept = true;
    if (start.len == INDEX_KEY_BYTES && end.len == INDEX_KEY_BYTES &&
        get_u32(start.data) == get_u32(end.data)) {
        w->table_id = get_u32(start.data);
        w->index_from = get_u32(start.data + TABLE_KEY_BYTES);
        w->index_to = get_u32(end.data + TABLE_KEY_BYTES);
        return w;
    }
    if (start.len == TABLE_KEY_BYTES && end.len == TABLE_KEY_BYTES &&
        get_u32(start.data) + 1 == get_u32(end.data)) {
        w->table_id = get_u32(start.data);
    }
    if (start.len == KEY_COLOCATED_END && end.len == KEY_COLOCATED_END) {
        w->table_id = get_u32(start.data + KEY_COLOCATED_IDS_AT);
        w->index_from = (uint32_t)get_u64(start.data + KEY_COLOCATED_IDS_AT);
        w->index_to = (uint32_t)get_u64(end.data + KEY_COLOCATED_IDS_AT);
    } else if (start.len == KEY_BUCKET_END && end.len == KEY_COLOCATED_IDS_AT) {
        w->table_id = get_u32(start.data);
        w->index_from = (uint32_t)get_u64(start.data);
        w->index_to = w->index_from + 1;
    }
    w->ranges = range;
    w->n_ranges = 1;
    return w;
}

static Sherd__V1__SchemaChange wipes_of(struct ddl *d, const Sherd__V1__StandbyCatalog *c)
{
    Sherd__V1__SchemaChange x = SHERD__V1__SCHEMA_CHANGE__INIT;
    size_t count = 0;
    for (size_t i = 0; i < c->n_wipes; i++) {
        count += c->wipes[i]->n_ranges;
    }
    x.what = arena_strdup(d->a, "STANDBY");
    x.node_id = d->router->node_id;
    x.incarnation = d->router->incarnation;
    x.wipe_committed = ARENA_ARRAY(d->a, Sherd__V1__SchemaWipe *, count + 1);
    for (size_t i = 0; i < c->n_wipes; i++) {
        for (size_t k = 0; k < c->wipes[i]->n_ranges; k++) {
            x.wipe_committed[x.n_wipe_committed++] = wipe_of(d->a, &c->wipes[i]->ranges[k]);
        }
    }
    return x;
}

struct status *publish_wipes_at_once(struct ddl *d, const Sherd__V1__StandbyCatalog *c)
{
    Sherd__V1__SchemaChange x = wipes_of(d, c);
    return wipes_run_at(d, &x, 0);
}

struct status *publish_changes(struct ddl *d, uint64_t local, const Sherd__V1__StandbyCatalog *c)
{
    for (size_t i = 0; i < c->n_changes; i++) {
        const Sherd__V1__MetaChange *change = c->changes[i];
        if (!site_key_is_copied(pb_slice(change->key))) {
            return status_new(CORRUPT, "the primary has sent a key that is no part of the catalog");
        }
        if (change->deleted) {
            delete_key(d, pb_slice(change->key));
        } else {
            TRY(put_key(d, local, pb_slice(change->key), pb_slice(change->value)));
        }
    }
    /* As after a TRUNCATE, they run once the GC watermark shows that nobody reads an earlier mark. */
    Sherd__V1__SchemaChange wipes = wipes_of(d, c);
    const Sherd__V1__SchemaChange *rest = NULL;
    return kept_rows_record(d, &wipes, &rest);
}
