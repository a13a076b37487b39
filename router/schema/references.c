/* See references.h. */
#include "references.h"

#include "api/paged_list.h"
#include "base/turn.h"
#include "catalog/acl.h"
#include "catalog/builtin_ids.h"
#include "catalog/comments.h"
#include "catalog/extensions/extension_members.h"
#include "catalog/fields.h"
#include "catalog/names.h"
#include "catalog/objects.h"
#include "catalog/routine_names.h"
#include "metadata/extensions.h"
#include "metadata/id_conditions.h"
#include "metadata/key_kinds.h"
#include "metadata/large_catalog.h"
#include "metadata/site.h"
#include "metadata/table_ids.h"
#include "read_set.h"
#include "schema_txn_impl.h"

#include "sherd/v1/subscription.pb-c.h"

#include <uthash.h>

enum { CHECKS_MAX = 100, COLUMN_SHIFT = 32 };

/* What the keys of the change say about an id, before and after it. */
enum id_fact {
    WAS_DEFINED = 1U << 0U,
    IS_DEFINED = 1U << 1U,
    WAS_REFERENCED = 1U << 2U,
    IS_REFERENCED = 1U << 3U,
    HAS_TOMBSTONE = 1U << 4U,
};

struct id_facts {
    UT_hash_handle hh;
    uint64_t id; /* A column has its number above the id of its table. */
    uint32_t database;
    unsigned facts;
};

struct changed_key {
    UT_hash_handle hh;
};

struct bound_constant {
    struct bound_constant *older;
    uint32_t id;
    bool names_object;
};

struct reference_check {
    struct fiber *f;
    struct meta_client *meta;
    const struct catalog *catalog;
    struct change change; /* a copy, which gets the conditions and further deletions */
    struct paged_list *more;
    uint64_t since;
    const struct bound_constant *constants;
    struct id_facts *ids;
    struct changed_key *keys;
    bool has_conflict;
    bool lacks_object; /* The catalog does not have one of the needed ids. */
    struct status *error;
};

static void note_error(struct reference_check *x, struct status *st)
{
    if (x->error == NULL) {
        x->error = st;
    } else {
        status_free(st);
    }
}

/* ---- the ids in a key ---- */

struct id_visitor {
    struct reference_check *x;
    void (*fn)(struct id_visitor *v, uint64_t id, bool is_own);
    bool is_new_value, defines_columns, skips_grantees, is_found;
    uint32_t database;
    uint64_t wanted;
};

static uint64_t column_id(uint32_t table, uint32_t attnum)
{
    return (uint64_t)attnum << COLUMN_SHIFT | table;
}

/* The ids below ROLE_FIRST are those of the default databases and their schemas. They can be dropped, and so
 * can the role postgres. */
static void visit_id(struct id_visitor *v, uint64_t id, bool is_own)
{
    if ((uint32_t)id >= OID_FIRST_OF_USERS || (id != 0 && id < ROLE_FIRST) || id == ROLE_POSTGRES) {
        v->fn(v, id, is_own);
    }
}

static struct status *visit_field(void *ctx, uint32_t *id, bool is_own)
{
    visit_id(ctx, *id, is_own);
    return NULL;
}

/* The members of a built-in extension have the same oids in all databases. Together they count as one column of
 * their database. */
static void visit_members(struct id_visitor *v, enum extension e, bool is_own)
{
    if (e != EXTENSION_NONE) {
        visit_id(v, column_id(v->database, e), is_own);
    }
}

static void visit_table_parts(struct id_visitor *v, const Sherd__V1__TableDesc *t)
{
    for (size_t i = 0; v->defines_columns && i < t->n_columns; i++) {
        if (column_is_visible(t, t->columns[i])) {
            visit_id(v, column_id(t->id, t->columns[i]->attnum), true);
        }
    }
    for (size_t i = 0; i < t->n_statistics; i++) { /* fields_clear_weak() removes them. */
        visit_id(v, t->statistics[i]->oid, true);
    }
}

static void visit_type_fields(struct id_visitor *v, const Sherd__V1__TypeDesc *t)
{
    for (uint32_t i = 0; v->defines_columns && i < t->n_fields; i++) {
        if (!t->fields[i]->dropped) {
            visit_id(v, column_id(t->id, i + 1), true);
        }
    }
}

/* Languages and access methods are left out, because their oids overlap with the low ids of visit_id(). */
static struct status *visit_descriptor(struct id_visitor *v, const struct key_info *kind,
                                       struct slice value)
{
    SCOPED_ARENA(a);
    void *m = NULL;
    TRY(pb_unpack(kind->type, a, value, &m));
    visit_members(v, extension_described_by(m), false);
    if (kind->kind == KEY_KIND_TABLE) {
        visit_table_parts(v, m);
    } else if (kind->kind == KEY_KIND_TYPE) {
        visit_type_fields(v, m);
    } else if (kind->kind == KEY_KIND_ROUTINE) {
        ((Sherd__V1__RoutineDesc *)m)->language = 0;
    } else if (kind->kind == KEY_KIND_EXTENSION) {
        visit_members(v, extension_named(((Sherd__V1__ExtensionDesc *)m)->name), true);
    } else if (kind->kind == KEY_KIND_COMMENT) {
        Sherd__V1__CommentDesc *c = m;
        if (c->class_id == CLASS_PG_LANGUAGE || c->class_id == CLASS_PG_AM) {
            c->object_id = 0;
        }
        visit_id(v, column_id(id_of_oid(c->object_id), c->sub_id), false);
    } else if (kind->kind == KEY_KIND_ACCESS) {
        Sherd__V1__AccessDesc *list = m;
        visit_id(v, list->kind == ACL_COLUMN ? column_id(list->object_id, list->sub_id) : 0, false);
        list->n_items = v->skips_grantees ? 0 : list->n_items;
        list->object_id = list->kind == ACL_LANGUAGE ? 0 : list->object_id;
    }
    fields_clear_weak(m);
    return ids_each_known(a, m, visit_field, v);
}

/* Slots and subscriptions. All other keys outside the catalog are written and deleted with a descriptor. */
static bool is_record_of_database(const struct key_info *k)
{
    return k->cache == KEY_CACHE_WATCHED && k->type != NULL && k->database.in != KEY_ID_NONE &&
           k->drop != KEY_DROP_EXPIRES;
}

static struct status *visit_subscription(struct id_visitor *v, struct slice value)
{
    SCOPED_ARENA(a);
    Sherd__V1__Subscription *sub = NULL;
    TRY(pb_unpack(&sherd__v1__subscription__descriptor, a, value, (void **)&sub));
    visit_id(v, sub->owner, false);
    return NULL;
}

static void visit_key(struct id_visitor *v, struct slice key, struct slice value)
{
    const struct key_info *kind = key_info_of(key);
    v->database = key_ids_of(key, value).database;
    if (kind->cache == KEY_CACHE_DECODED) {
        note_error(v->x, visit_descriptor(v, kind, value));
    } else if (is_record_of_database(kind)) {
        visit_id(v, v->database, false);
    }
    if (kind->kind == KEY_KIND_SUBSCRIPTION) {
        note_error(v->x, visit_subscription(v, value));
    }
}

/* ---- what the change does to ids ---- */

static struct id_facts *facts_find(const struct reference_check *x, uint64_t id)
{
    struct id_facts *e = NULL;
    HASH_FIND(hh, x->ids, &id, sizeof(id), e);
    return e;
}

static unsigned facts_of(const struct reference_check *x, uint64_t id, unsigned mask)
{
    const struct id_facts *e = facts_find(x, id);
    return e != NULL ? e->facts & mask : 0;
}

static bool is_removed(const struct reference_check *x, uint64_t id)
{
    return facts_of(x, id, WAS_DEFINED | IS_DEFINED) == WAS_DEFINED;
}

/* Such a database stands for all of its contents, and such a table for its columns. */
static bool is_created_or_removed(const struct reference_check *x, uint32_t id)
{
    return is_removed(x, id) || facts_of(x, id, WAS_DEFINED | IS_DEFINED) == IS_DEFINED;
}

static void facts_add(struct reference_check *x, uint64_t id, uint32_t database, enum id_fact fact)
{
    struct id_facts *e = facts_find(x, id);
    if (e == NULL) {
        e = ARENA_NEW(x->change.a, struct id_facts);
        *e = (struct id_facts){.id = id, .database = database};
        HASH_ADD(hh, x->ids, id, sizeof(id), e);
    }
    e->facts |= fact;
}

static void note_id(struct id_visitor *v, uint64_t id, bool is_own)
{
    static const enum id_fact facts[2][2] = {{WAS_REFERENCED, WAS_DEFINED},
                                             {IS_REFERENCED, IS_DEFINED}};
    facts_add(v->x, id, v->database, facts[v->is_new_value][is_own]);
}

static void note_changed(struct reference_check *x, struct slice key)
{
    struct changed_key *k = ARENA_NEW(x->change.a, struct changed_key);
    key = arena_copy(x->change.a, key);
    HASH_ADD_KEYPTR(hh, x->keys, key.data, (unsigned)key.len, k);
}

/* `value` is NULL for a deletion. */
static void note_key(struct reference_check *x, struct slice key, const struct slice *value)
{
    const struct key_info *kind = key_info_of(key);
    if (kind->kind == KEY_KIND_TOMBSTONE) {
        uint32_t id = get_u32(key.data + kind->prefix.len);
        facts_add(x, id, id, HAS_TOMBSTONE);
    }
    if (kind->cache != KEY_CACHE_DECODED && !is_record_of_database(kind)) {
        return;
    }
    struct slice old = slice_str("");
    bool exists = meta_get(x->meta, key, &old, NULL) &&
                  (is_record_of_database(kind) || catalog_mod_revision(x->catalog, key) != 0);
    if (exists) {
        note_changed(x, key);
    }
    uint32_t database = key_ids_of(key, value != NULL ? *value : old).database;
    if (kind->kind != KEY_KIND_DATABASE && is_created_or_removed(x, database)) {
        return;
    }
    struct id_visitor v = {.x = x, .fn = note_id, .defines_columns = exists && value != NULL};
    if (exists) {
        visit_key(&v, key, old);
    }
    if (value != NULL && !exists) {
        x->has_conflict |= kind->kind != KEY_KIND_DATABASE && database != 0 &&
                           catalog_database_by_id(x->catalog, database) == NULL;
    }
    if (value != NULL) {
        v.is_new_value = true;
        visit_key(&v, key, *value);
    }
}

static struct status *note_keys(struct reference_check *x, const Sherd__V1__MetaTxnRequest *t,
                                bool are_databases)
{
    for (size_t i = 0; i < t->n_puts + t->n_deletes; i++) {
        bool is_put = i < t->n_puts;
        struct slice key = pb_slice(is_put ? t->puts[i]->key : t->deletes[i - t->n_puts]);
        if (slice_has_prefix(key, key_kinds[KEY_KIND_DATABASE].prefix) == are_databases) {
            struct slice value = is_put ? pb_slice(t->puts[i]->value) : slice_str("");
            note_key(x, key, is_put ? &value : NULL);
            TRY(turn_share(x->f));
        }
    }
    return NULL;
}

/* ---- the stored keys that may have an id ---- */

struct key_finder {
    struct id_visitor visitor;
    void (*fn)(struct id_visitor *v, struct slice key);
    struct buf key;
};

static bool offer_key(struct key_finder *k)
{
    k->fn(&k->visitor, buf_slice(&k->key));
    buf_clear(&k->key);
    return true;
}

static void offer_hit(void *ctx, const struct catalog_hit *hit)
{
    struct key_finder *k = ctx;
    const struct key_info *kind = key_kinds;
    while (kind->type != hit->desc->descriptor) {
        kind++;
    }
    meta_key(&k->key, (const char *)kind->prefix.data, hit->id,
             kind->object.at == 0 ? sizeof(uint32_t) : sizeof(uint64_t));
    offer_key(k);
}

static bool offer_comment(void *ctx, const Sherd__V1__CommentDesc *c)
{
    struct key_finder *k = ctx;
    comment_key_for(&k->key, k->visitor.x->catalog, c);
    return offer_key(k);
}

static bool offer_access(void *ctx, const Sherd__V1__AccessDesc *list)
{
    struct key_finder *k = ctx;
    catalog_access_key(
        &k->key, (struct access_id){list->kind, list->object_id, list->sub_id, list->database_id});
    return offer_key(k);
}

/* Offers the descriptors that may define the id or refer to it, apart from the contents of a database. */
static void find_keys(struct key_finder *k, const struct id_facts *e)
{
    const struct catalog *c = k->visitor.x->catalog;
    uint32_t id = (uint32_t)e->id;
    const Sherd__V1__TypeDesc *type = catalog_type_by_id(c, id);
    catalog_each_access_naming(c, id, offer_access, k);
    catalog_each_comment_on(c, id, offer_comment, k);
    if (type != NULL) {
        catalog_each_comment_on(c, type_desc_oid(type), offer_comment, k);
    }
    catalog_search_mentions(c, id, offer_hit, k);
    meta_key(&k->key, "db/", e->database, sizeof(uint32_t));
    offer_key(k);
    catalog_member_key(&k->key, e->database, id);
    offer_key(k);
    EACH_EXTENSION(extension, c, e->database)
    {
        catalog_extension_key(&k->key, e->database, extension->name);
        offer_key(k);
    }
    buf_deinit(&k->key);
}

/* ---- rule 1: needed ids ---- */

static void match_definition(struct id_visitor *v, uint64_t id, bool is_own)
{
    v->is_found |= is_own && id == v->wanted;
}

static void search_definition(struct id_visitor *v, struct slice key)
{
    struct slice value;
    if (!v->is_found && key_info_of(key)->restore == KEY_RESTORE_PLANNED &&
        meta_get(v->x->meta, key, &value, NULL)) {
        visit_key(v, key, value);
    }
}

static bool object_exists(struct reference_check *x, const struct id_facts *e)
{
    const struct catalog *c = x->catalog;
    uint32_t id = (uint32_t)e->id;
    const Sherd__V1__TableDesc *t = catalog_table_by_id(c, id);
    if (id != e->id && id == e->database) {
        return catalog_extension(c, id, extension_def(e->id >> COLUMN_SHIFT)->name) != NULL;
    }
    if (id != e->id) {
        const Sherd__V1__TypeDesc *type = t == NULL ? catalog_type_by_id(c, id) : NULL;
        size_t number = e->id >> COLUMN_SHIFT;
        bool has = type != NULL && number <= type->n_fields && !type->fields[number - 1]->dropped;
        for (size_t i = 0; t != NULL && i < t->n_columns; i++) {
            has |= column_id(id, t->columns[i]->attnum) == e->id &&
                   column_is_visible(t, t->columns[i]);
        }
        return has;
    }
    if (t != NULL || catalog_database_by_id(c, id) != NULL || catalog_schema_by_id(c, id) != NULL ||
        catalog_role_by_id(c, id) != NULL || catalog_type_by_id(c, id) != NULL ||
        catalog_routine_by_id(c, id) != NULL || catalog_sequence_by_id(c, id) != NULL ||
        catalog_table_with(c, id) != NULL) {
        return true;
    }
    struct key_finder k = {.visitor = {.x = x, .fn = match_definition, .wanted = id},
                           .fn = search_definition};
    catalog_search_oid(c, id, offer_hit, &k);
    find_keys(&k, e);
    return k.visitor.is_found;
}

void references_note_constant(struct schema_txn *s, uint32_t oid, bool names_object)
{
    struct bound_constant *k = ARENA_NEW(s->arena, struct bound_constant);
    *k = (struct bound_constant){s->constants, id_of_oid(oid), names_object};
    s->constants = k;
}

static bool is_mere_number(const struct reference_check *x, uint64_t id)
{
    bool is_noted = false;
    for (const struct bound_constant *k = x->constants; k != NULL; k = k->older) {
        if (k->id == id && k->names_object) {
            return false;
        }
        is_noted |= k->id == id;
    }
    return is_noted;
}

/* ---- rule 2: removed ids ---- */

static void match_removed(struct id_visitor *v, uint64_t id, bool is_own)
{
    v->is_found |= !is_own && is_removed(v->x, id);
}

static bool refers_to_removed(struct reference_check *x, struct slice key, struct slice value,
                              bool skips_grantees)
{
    struct id_visitor v = {.x = x, .fn = match_removed, .skips_grantees = skips_grantees};
    visit_key(&v, key, value);
    return v.is_found;
}

static bool check_referrer(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    struct reference_check *x = ctx;
    struct changed_key *changed = NULL;
    HASH_FIND(hh, x->keys, key.data, (unsigned)key.len, changed);
    if (revision <= x->since || changed != NULL) {
        return true;
    }
    const struct key_info *kind = key_info_of(key);
    bool is_descriptor = kind->cache == KEY_CACHE_DECODED;
    if (is_descriptor && kind->kind != KEY_KIND_SCHEMA &&
        facts_of(x, key_ids_of(key, value).database, HAS_TOMBSTONE) != 0) {
        return true; /* It will be purged. Only a new schema can have tables that are not locked. */
    }
    if (is_descriptor && kind->restore != KEY_RESTORE_PLANNED &&
        refers_to_removed(x, key, value, true)) {
        key = arena_copy(x->change.a, key);
        change_delete(&x->change, key);
        note_changed(x, key);
    } else {
        x->has_conflict |= refers_to_removed(x, key, value, false);
    }
    return true;
}

static void check_stored_referrer(struct id_visitor *v, struct slice key)
{
    struct slice value;
    uint64_t revision = 0;
    if (v->x->error == NULL && meta_get(v->x->meta, key, &value, &revision)) {
        check_referrer(v->x, key, value, revision);
        note_error(v->x, turn_share(v->x->f));
    }
}

static bool check_content(void *ctx, struct slice key, const void *descriptor)
{
    (void)descriptor;
    check_stored_referrer(ctx, key);
    return true;
}

static void check_of_role(void *visitor, struct slice key, const ProtobufCMessage *descriptor)
{
    (void)descriptor;
    check_stored_referrer(visitor, key);
}

static void check_referrers(struct reference_check *x, const struct id_facts *e)
{
    struct key_finder k = {.visitor.x = x, .fn = check_stored_referrer};
    find_keys(&k, e);
    if (e->id <= UINT32_MAX && catalog_role_by_id(x->catalog, (uint32_t)e->id) != NULL) {
        role_ids_search(x->catalog, x->change.a, (uint32_t)e->id, check_of_role, &k.visitor);
        meta_scan(x->meta, key_kinds[KEY_KIND_SUBSCRIPTION].prefix, check_referrer, x);
    }
    if ((uint32_t)e->id != e->database) {
        return;
    }
    catalog_each_in_database(x->catalog, e->database, check_content, &k.visitor);
    EACH_KEY_KIND(kind)
    {
        if (is_record_of_database(kind)) {
            meta_scan(x->meta, kind->prefix, check_referrer, x);
        }
    }
}

/* ---- the commit ---- */

static void add_condition(struct change *c, enum id_use use, uint64_t revision,
                          const struct buf *ids)
{
    if (ids->len > 0) {
        SCOPED_BUF(head);
        buf_put_slice(&head, slice_str(META_PREFIX_ID_CONDITION));
        buf_put_u8(&head, (uint8_t)use);
        buf_put_u64(&head, revision);
        change_compare(c, arena_concat(c->a, buf_slice(&head), buf_slice(ids)), 0);
    }
}

/* x->catalog must be the current one. */
static struct status *check_change(struct reference_check *x)
{
    uint64_t revision = meta_complete_revision(x->meta);
    SCOPED_BUF(present);
    SCOPED_BUF(absent);
    SCOPED_BUF(removed);
    TRY(note_keys(x, &x->change.txn, true));
    TRY(note_keys(x, &x->change.txn, false));
    for (uint32_t i = 0; x->more != NULL && i < paged_list_count(x->more); i++) {
        SCOPED_ARENA(a);
        void *part = NULL;
        TRY(pb_unpack(&sherd__v1__meta_txn_request__descriptor, a, paged_list_get(x->more, i),
                      &part));
        TRY(note_keys(x, part, false));
    }
    for (const struct id_facts *e = x->ids; e != NULL; e = e->hh.next) {
        if (e->id > UINT32_MAX && is_created_or_removed(x, (uint32_t)e->id)) {
            continue;
        }
        if (is_removed(x, e->id)) {
            buf_put_u64(&removed, e->id);
            check_referrers(x, e);
        } else if ((e->facts & (IS_REFERENCED | WAS_DEFINED | IS_DEFINED)) == IS_REFERENCED) {
            bool is_present =
                (e->facts & WAS_REFERENCED) != 0 || object_exists(x, e) || is_mere_number(x, e->id);
            buf_put_u64(is_present ? &present : &absent, e->id);
        }
        TRY(turn_share(x->f));
    }
    add_condition(&x->change, ID_REMOVED, revision, &removed);
    add_condition(&x->change, ID_NEEDED, revision, &present);
    /* A statement may copy a dangling reference of an earlier release, so only a recent drop refuses it. */
    add_condition(&x->change, ID_NEEDED, x->since, &absent);
    x->lacks_object = absent.len > 0;
    return NULL;
}

/* A standby applies what the primary has checked. Such a change compares the site's record. */
static bool is_of_site(const struct change *c)
{
    for (size_t i = 0; i < c->txn.n_compares; i++) {
        if (meta_key_has(pb_slice(c->txn.compares[i]->key), META_PREFIX_SITE)) {
            return true;
        }
    }
    return false;
}

static struct status *check_in_cache(struct reference_check *x, struct router *r)
{
    SCOPED_CATALOG(now, r);
    x->catalog = now;
    note_error(x, check_change(x));
    x->catalog = NULL;
    HASH_CLEAR(hh, x->ids);
    HASH_CLEAR(hh, x->keys);
    return x->error;
}

/* For the leader, a read needs its id and a write removes it. Nothing that came before can refuse a write. */
static struct status *check_reads(struct reference_check *x, struct router *r,
                                  const struct schema_txn *s)
{
    struct read_conditions reads = {};
    struct status *st = read_set_check(x->f, r, s, &x->change, x->more != NULL, &reads);
    x->has_conflict |= !reads.holds;
    add_condition(&x->change, ID_NEEDED, reads.revision, &reads.read_ids);
    add_condition(&x->change, ID_REMOVED, UINT64_MAX, &reads.written_ids);
    buf_deinit(&reads.read_ids);
    buf_deinit(&reads.written_ids);
    return st;
}

struct status *references_txn(struct fiber *f, struct router *r, const struct change *c,
                              struct paged_list *more, uint64_t since, const struct schema_txn *s,
                              bool *out_is_done, uint64_t *out_revision)
{
    if (is_of_site(c)) {
        return meta_txn_paged(f, r->meta, &c->txn, more, out_is_done, out_revision);
    }
    *out_is_done = false;
    for (int checks = 1;; checks++) {
        SCOPED_ARENA(a);
        struct reference_check x = {
            .f = f, .meta = r->meta, .change = *c, .more = more, .since = since};
        x.change.a = a;
        x.constants = s != NULL ? s->constants : NULL;
        TRY(check_in_cache(&x, r));
        TRY(check_reads(&x, r, s));
        if (!x.has_conflict) {
            struct status *st =
                meta_txn_paged(f, r->meta, &x.change.txn, more, out_is_done, out_revision);
            if (!status_is(st, STATUS_CONFLICT)) {
                return st;
            }
            status_free(st);
        }
        TRY(meta_refresh(f, r->meta));
        if (x.has_conflict || x.lacks_object || checks == CHECKS_MAX) {
            return NULL;
        }
    }
}

static uint64_t revision_seen(struct router *r, const struct catalog *seen)
{
    SCOPED_CATALOG(now, r);
    return seen == NULL || seen == now ? meta_complete_revision(r->meta) : catalog_revision(seen);
}

struct status *references_commit(struct fiber *f, struct router *r, const struct change *c,
                                 const struct catalog *seen, const struct schema_txn *s)
{
    uint64_t since = s != NULL ? s->first_revision : revision_seen(r, seen);
    bool is_done = false;
    uint64_t revision = 0;
    fiber_mask(f);
    struct status *st = references_txn(f, r, c, NULL, since, s, &is_done, &revision);
    if (st == NULL) {
        st = is_done ? meta_wait_revision(f, r->meta, revision)
                     : status_new(CONFLICT, "the schema was changed by another session");
    }
    fiber_unmask(f);
    return st;
}
