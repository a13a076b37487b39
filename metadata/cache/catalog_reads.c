/* See catalog_reads.h. A read is a key of the catalog's map, or a prefix of such keys (catalog.c). */
#include "metadata/catalog_reads.h"

#include "base/mem.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "catalog_impl.h"
#include "descriptors.h"
#include "keys.h"
#include "sql/extension.h"
#include "sql/types.h"

#include <limits.h>
#include <uthash.h>

enum { MARK_OPEN = INT_MAX, TERM_HEAD = 2 + sizeof(uint32_t) };

constexpr uint64_t HASHED_ID_BIT = UINT64_C(1) << 63U;

struct catalog_read {
    UT_hash_handle hh;
    struct catalog_read *older;
    struct catalog *base;
    int mark;
    bool is_search;
    bool is_settled;
    uint8_t key[];
};

struct catalog_reads {
    uint32_t refs;
    bool is_recording;
    bool skips_ids; /* until the open reads are closed: see catalog_reads.h */
    struct catalog_read *by_key;
    struct catalog_read *newest;
    char *culprit;
};

static struct slice key_of(const struct catalog_read *r)
{
    return slice_make(r->key, r->hh.keylen);
}

/* ---- life ---- */

static void forget_above(struct catalog_reads *reads, int mark)
{
    while (reads->by_key != NULL && reads->newest->mark > mark) {
        struct catalog_read *r = reads->newest;
        reads->newest = r->older;
        HASH_DEL(reads->by_key, r);
        catalog_unref(r->base);
        mem_free(r);
    }
}

void catalog_reads_release(struct catalog *c)
{
    if (c->reads != NULL && --c->reads->refs == 0) {
        forget_above(c->reads, -1);
        mem_free(c->reads->culprit);
        mem_free(c->reads);
    }
    catalog_unref(c->base);
    c->reads = NULL;
    c->base = NULL;
}

void catalog_reads_continue(struct catalog *overlay, const struct catalog *previous,
                            struct catalog *base)
{
    struct catalog_reads *reads =
        previous != NULL ? previous->reads : MEM_NEW(struct catalog_reads);
    reads->refs++;
    catalog_ref(base);
    catalog_reads_release(overlay);
    overlay->reads = reads;
    overlay->base = base;
}

bool catalog_reads_record(const struct catalog *overlay, bool is_on)
{
    bool was_on = catalog_reads_are_recorded(overlay);
    if (overlay->reads != NULL) {
        overlay->reads->is_recording = is_on;
    }
    return was_on;
}

bool catalog_reads_are_recorded(const struct catalog *overlay)
{
    return overlay->reads != NULL && overlay->reads->is_recording;
}

void catalog_reads_close(const struct catalog *overlay, int mark)
{
    overlay->reads->skips_ids = false;
    for (struct catalog_read *r = overlay->reads->newest; r != NULL && r->mark == MARK_OPEN;
         r = r->older) {
        r->mark = mark;
    }
}

void catalog_reads_forget(const struct catalog *overlay, int mark)
{
    overlay->reads->skips_ids = false;
    forget_above(overlay->reads, mark);
}

const struct catalog *catalog_reads_first_base(const struct catalog *overlay)
{
    const struct catalog_read *oldest = overlay->reads->by_key;
    return oldest != NULL ? oldest->base : overlay->base;
}

const char *catalog_reads_culprit(const struct catalog *overlay)
{
    return overlay->reads->culprit;
}

static void set_culprit(struct catalog_reads *reads, const char *name)
{
    mem_free(reads->culprit);
    reads->culprit = name != NULL ? mem_strdup(name) : NULL;
}

void catalog_reads_blame(const struct catalog *overlay, const char *name)
{
    set_culprit(overlay->reads, name);
}

/* ---- recording ---- */

static bool is_term(struct slice key)
{
    return key.len >= TERM_HEAD && key.data[0] == 0;
}

static bool is_counted_descriptor(struct slice key)
{
    return meta_key_has(key, META_PREFIX_TABLE) || meta_key_has(key, META_PREFIX_TYPE) ||
           meta_key_has(key, META_PREFIX_ROUTINE) || meta_key_has(key, META_PREFIX_SEQ) ||
           meta_key_has(key, META_PREFIX_SCHEMA) || meta_key_has(key, META_PREFIX_ACCESS);
}

/* The other mentions are shared by all databases. */
static bool is_one_object(uint32_t id)
{
    return id >= CATALOG_FIRST_ID ||
           (id != CATALOG_MENTIONS_BY_NAME && id != CATALOG_MENTIONS_INDEX_CLASS &&
            extension_of(id) == EXTENSION_NONE);
}

static bool is_mention_by_name(struct slice key)
{
    return is_term(key) && key.data[1] == NAME_MENTION &&
           get_u32(key.data + 2) == CATALOG_MENTIONS_BY_NAME;
}

static bool is_counted_term(struct slice key)
{
    switch (key.data[1]) {
    case NAME_SCHEMA: /* The server makes its own schemas outside of the transaction that needs them. */
        return !slice_has_prefix(slice_make(key.data + TERM_HEAD, key.len - TERM_HEAD),
                                 slice_str("pg_"));
    case NAME_MENTION:
        return is_one_object(get_u32(key.data + 2));
    case NAME_TABLE:
    case NAME_SEQUENCE:
    case NAME_INDEX:
    case NAME_TYPE:
    case NAME_ROUTINE:
    case NAME_ANY:
    case NAME_OID:
    case NAME_OWNER:
        return true;
    default:
        return false;
    }
}

static struct catalog_read *find_read(const struct catalog_reads *reads, struct slice key)
{
    struct catalog_read *r = NULL;
    HASH_FIND(hh, reads->by_key, key.data, (unsigned)key.len, r);
    return r;
}

void catalog_reads_note(const struct catalog *c, struct slice key, bool is_search)
{
    struct catalog_reads *reads = c->reads;
    if (!reads->is_recording) {
        return;
    }
    reads->skips_ids |= is_mention_by_name(key);
    bool counts = is_term(key) ? is_counted_term(key)
                               : !is_search && is_counted_descriptor(key) &&
                                     (!reads->skips_ids || meta_key_has(key, META_PREFIX_ACCESS));
    if (!counts || find_read(reads, key) != NULL) {
        return;
    }
    struct catalog_read *r = mem_alloc(sizeof(*r) + key.len);
    *r = (struct catalog_read){.older = reads->newest,
                               .base = catalog_ref(c->base),
                               .mark = MARK_OPEN,
                               .is_search = is_search};
    memcpy(r->key, key.data, key.len);
    HASH_ADD_KEYPTR(hh, reads->by_key, r->key, (unsigned)key.len, r);
    reads->newest = r;
}

/* ---- repeating ---- */

struct repetition {
    struct catalog_reads *reads;
    const struct read_check *check;
    struct catalog_read *read;
    bool is_in_base; /* which of the two catalogs a search is scanning */
    bool has_stale_hit;
};

/* NULL if the descriptor has no such field. */
static const void *field_of(const ProtobufCMessage *m, const char *name)
{
    const ProtobufCFieldDescriptor *f =
        protobuf_c_message_descriptor_get_field_by_name(m->descriptor, name);
    return f != NULL ? (const char *)m + f->offset : NULL;
}

static const ProtobufCMessage *descriptor_at(const struct catalog *c, struct slice key)
{
    const struct omap_entry *e = omap_get(&c->map, key);
    return e != NULL ? e->object : NULL;
}

static const ProtobufCMessage *descriptor_by_term(const struct catalog *c, struct slice term)
{
    const struct omap_entry *e = omap_get(&c->map, term);
    return e != NULL ? descriptor_at(c, omap_entry_value(e)) : NULL;
}

/* Always false. */
static bool blame(const struct repetition *x, const ProtobufCMessage *m)
{
    const char *const *name = (const char *const *)field_of(m, "name");
    set_culprit(x->reads, name != NULL ? *name : "");
    return false;
}

static bool descriptor_holds(const struct repetition *x, const ProtobufCMessage *was,
                             const ProtobufCMessage *is)
{
    if (was == NULL && is == NULL) {
        return true;
    }
    enum read_verdict verdict = x->check->judge(x->check->ctx, was, is, x->read->is_search);
    x->read->is_settled = verdict == READ_IS_SETTLED && !x->read->is_search;
    return verdict != READ_IS_STALE || blame(x, is != NULL ? is : was);
}

static bool name_holds(const struct repetition *x, struct slice name)
{
    const struct omap_entry *was = omap_get(&x->read->base->map, name);
    const struct omap_entry *is = omap_get(&x->check->now->map, name);
    if (was == NULL && (is == NULL || x->check->ignores_names)) {
        return true;
    }
    if (x->check->ignores_names ||
        (was != NULL && is != NULL && slice_eq(omap_entry_value(was), omap_entry_value(is)))) {
        return descriptor_holds(x, descriptor_at(x->read->base, omap_entry_value(was)),
                                descriptor_at(x->check->now, omap_entry_value(was)));
    }
    return blame(x, descriptor_by_term(is != NULL ? x->check->now : x->read->base, name));
}

static bool has_read_id(const struct repetition *x, const char *prefix, uint32_t id)
{
    SCOPED_BUF(key);
    meta_key(&key, prefix, id, sizeof(id));
    return find_read(x->reads, buf_slice(&key)) != NULL;
}

static bool may_have_used_type(const struct repetition *x, type_oid type)
{
    return !type_is_user(type) || has_read_id(x, META_PREFIX_TYPE, type_user_id(type)) ||
           has_read_id(x, META_PREFIX_TABLE, type_user_id(type));
}

/* Whether a search by name may have chosen the descriptor. All casts have one name, and no schema. */
static bool was_in_reach(const struct repetition *x, const ProtobufCMessage *m)
{
    if (m == NULL) {
        return false;
    }
    const Sherd__V1__RoutineDesc *r = (const Sherd__V1__RoutineDesc *)m;
    if (m->descriptor == &sherd__v1__routine_desc__descriptor && r->cast != NULL) {
        return may_have_used_type(x, r->params[0]->type) && may_have_used_type(x, r->result_type);
    }
    uint32_t id = *(const uint32_t *)field_of(m, "schema_id");
    const Sherd__V1__SchemaDesc *schema = catalog_schema_by_id(x->read->base, id);
    if (schema == NULL) {
        return false;
    }
    SCOPED_BUF(name);
    name_key(&name, NAME_SCHEMA, schema->database_id, slice_str(schema->name));
    return find_read(x->reads, buf_slice(&name)) != NULL;
}

static bool check_hit(void *ctx, struct omap_entry *e)
{
    struct repetition *x = ctx;
    struct slice term = omap_entry_key(e);
    const ProtobufCMessage *was = descriptor_by_term(x->read->base, term);
    const ProtobufCMessage *is = descriptor_by_term(x->check->now, term);
    bool is_by_name = term.data[1] == NAME_ANY || term.data[1] == NAME_ROUTINE;
    if (was == is || (was != NULL && !x->is_in_base) ||
        (is_by_name && !was_in_reach(x, was) && !was_in_reach(x, is))) {
        return true;
    }
    x->has_stale_hit |= !descriptor_holds(x, was, is);
    return !x->has_stale_hit;
}

static bool read_holds(struct repetition *x)
{
    const struct catalog *base = x->read->base, *now = x->check->now;
    struct slice key = key_of(x->read);
    if (!is_term(key)) {
        return descriptor_holds(x, descriptor_at(base, key), descriptor_at(now, key));
    }
    if (!x->read->is_search) {
        return name_holds(x, key);
    }
    if (base == now) {
        return true;
    }
    x->is_in_base = true;
    omap_scan_prefix(&base->map, key, check_hit, x);
    x->is_in_base = false;
    omap_scan_prefix(&now->map, key, check_hit, x);
    return !x->has_stale_hit;
}

struct status *catalog_reads_check(struct fiber *f, const struct catalog *overlay,
                                   const struct read_check *check, bool *out_holds)
{
    struct repetition x = {.reads = overlay->reads, .check = check};
    set_culprit(x.reads, NULL);
    *out_holds = true;
    for (x.read = x.reads->newest;
         *out_holds && x.read != NULL && (!check->only_open || x.read->mark == MARK_OPEN);
         x.read = x.read->older) {
        *out_holds = x.read->is_settled || read_holds(&x);
        TRY(turn_share(f));
    }
    return NULL;
}

/* ---- ids ---- */

static void put_id(struct buf *out, struct slice key)
{
    unsigned hash = 0;
    HASH_VALUE(key.data, (unsigned)key.len, hash);
    buf_put_u64(out, HASHED_ID_BIT | hash);
}

/* A search term without the key of its descriptor, or a whole name. */
static struct slice term_without_key(struct slice term)
{
    const uint8_t *end = memchr(term.data + TERM_HEAD, 0, term.len - TERM_HEAD);
    return end != NULL ? slice_make(term.data, (size_t)(end - term.data)) : term;
}

void catalog_write_ids_of_all(struct buf *out)
{
    put_id(out, slice_str(""));
}

void catalog_reads_ids(const struct catalog *overlay, struct buf *out)
{
    catalog_write_ids_of_all(out);
    for (const struct catalog_read *r = overlay->reads->newest; r != NULL; r = r->older) {
        struct slice key = key_of(r);
        if (r->is_search) { /* It is for a whole name, or else for any in the scope. */
            struct slice name = term_without_key(key);
            put_id(out, name.len < key.len ? name : slice_make(key.data, TERM_HEAD));
        } else if (!r->is_settled) {
            put_id(out, key);
        }
    }
}

struct term_ids {
    struct catalog unused; /* A name_fn gets no other context. */
    struct buf *out;
};

static void put_term_ids(struct catalog *c, struct slice term, struct slice meta_key)
{
    (void)meta_key;
    struct buf *out = CONTAINER_OF(c, struct term_ids, unused)->out;
    if (is_mention_by_name(term)) {
        catalog_write_ids_of_all(out);
    } else if (is_counted_term(term)) {
        struct slice name = term_without_key(term);
        put_id(out, name);
        if (name.len > TERM_HEAD) {
            put_id(out, slice_make(term.data, TERM_HEAD));
        }
    }
}

void catalog_write_ids(const struct catalog *now, struct slice key, const struct slice *value,
                       struct buf *out)
{
    if (!is_counted_descriptor(key)) {
        return;
    }
    struct term_ids ids = {.out = out};
    struct omap_entry *was = omap_get(&now->map, key);
    struct omap_entry *is = value != NULL ? descriptor_decode(key, *value, 0) : NULL;
    put_id(out, key);
    if (was != NULL) {
        catalog_each_name(&ids.unused, was, put_term_ids);
    }
    if (is != NULL) {
        catalog_each_name(&ids.unused, is, put_term_ids);
    }
    omap_entry_unref(is);
}
