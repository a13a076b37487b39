/* See read_set.h. */
#include "read_set.h"

#include "announcement.h"
#include "catalog/acl.h"
#include "catalog/fields.h"
#include "catalog/names.h"
#include "catalog/objects.h"
#include "catalog/role_refs.h"
#include "logging.h"
#include "metadata/catalog_reads.h"
#include "metadata/key_kinds.h"
#include "metadata/table_ids.h"
#include "name_users.h"
#include "schema_txn_impl.h"
#include "temporary_reads.h"
#include "txn/txn_uses.h"

enum { LISTED_KEYS_MAX = 256 };

constexpr unsigned MAINTAINED_FIELDS = FIELD_DERIVED_LINK | FIELD_COUNTER | FIELD_VERSION |
                                       FIELD_LOCAL_TIME | FIELD_JOB | FIELD_LOGGING |
                                       FIELD_RESERVATION | FIELD_STORAGE;

/* ---- which changes matter ---- */

static const Sherd__V1__ColumnDesc *next_visible(const Sherd__V1__TableDesc *t, size_t *io_at)
{
    while (*io_at < t->n_columns) {
        const Sherd__V1__ColumnDesc *c = t->columns[(*io_at)++];
        if (column_is_visible(t, c)) {
            return c;
        }
    }
    return NULL;
}

/* Whether a query would find the same in both. A table may have changed before its lock was granted. */
static bool reads_alike(const Sherd__V1__TableDesc *x, const Sherd__V1__TableDesc *y)
{
    for (size_t i = 0, k = 0;;) {
        const Sherd__V1__ColumnDesc *left = next_visible(x, &i), *right = next_visible(y, &k);
        if (left == NULL || right == NULL) {
            return left == right && strcmp(x->view_sql, y->view_sql) == 0;
        }
        if (left->attnum != right->attnum || left->type != right->type ||
            left->typmod != right->typmod || left->domain != right->domain ||
            left->collation != right->collation || strcmp(left->name, right->name) != 0) {
            return false;
        }
    }
}

static bool is_plain_access(const ProtobufCMessage *m)
{
    return m->descriptor == &sherd__v1__access_desc__descriptor &&
           (((const Sherd__V1__AccessDesc *)m)->kind & ACL_DEFAULTS) == 0;
}

/* `txn` is the transaction at the end of a statement, and NULL at the commit. */
static enum read_verdict judge(void *txn, const ProtobufCMessage *was, const ProtobufCMessage *is,
                               bool is_hit)
{
    if (is_plain_access(was != NULL ? was : is)) {
        return READ_IS_SETTLED;
    }
    if (was == NULL || is == NULL) {
        return READ_IS_STALE;
    }
    if (txn != NULL && !is_hit && was->descriptor == &sherd__v1__table_desc__descriptor) {
        const Sherd__V1__TableDesc *t = (const Sherd__V1__TableDesc *)was;
        if (txn_use_of(txn, t->id) != NULL &&
            (was == is || reads_alike(t, (const Sherd__V1__TableDesc *)is))) {
            return READ_IS_SETTLED;
        }
    }
    bool has_got_role_ids = role_refs_have_name(was, NULL) && !role_refs_have_name(is, NULL);
    unsigned ignored = MAINTAINED_FIELDS | (has_got_role_ids ? FIELD_ROLE : 0);
    return was == is || fields_equal_without(was, is, ignored) ? READ_HOLDS : READ_IS_STALE;
}

/* `temporary` is what temporary_reads_begin() has filled in. */
static enum read_verdict judge_temporary(void *temporary, const ProtobufCMessage *was,
                                         const ProtobufCMessage *is, bool is_hit)
{
    enum read_verdict verdict = judge(NULL, was, is, is_hit);
    if (verdict != READ_IS_STALE) {
        return verdict;
    }
    bool are_tables =
        was != NULL && is != NULL && was->descriptor == &sherd__v1__table_desc__descriptor;
    bool matters = are_tables ? !is_hit && !reads_alike((const Sherd__V1__TableDesc *)was,
                                                        (const Sherd__V1__TableDesc *)is)
                              : temporary_reads_are_hurt(temporary, was, is);
    return matters ? READ_IS_STALE : READ_HOLDS;
}

/* ---- errors ---- */

/* `name` is as catalog_reads_culprit() gives it. */
static struct status *conflict_over(const char *name)
{
    struct status *st = status_hint(
        status_new(CONFLICT,
                   "could not serialize access: the schema was changed by another session"),
        "The transaction might succeed if retried.");
    if (name != NULL && name[0] == '\0') {
        return status_detail(st, "It has changed the default privileges.");
    }
    return name != NULL ? status_detail(st, "It has created, changed or dropped \"%s\".", name)
                        : st;
}

/* NULL if the catalog has no such object. */
static const char *name_of_id(const struct catalog *c, uint32_t id)
{
    const Sherd__V1__TableDesc *table = catalog_table_by_id(c, id);
    const Sherd__V1__TypeDesc *type = catalog_type_by_id(c, id);
    const Sherd__V1__RoutineDesc *routine = catalog_routine_by_id(c, id);
    const Sherd__V1__SequenceDesc *sequence = catalog_sequence_by_id(c, id);
    const Sherd__V1__SchemaDesc *schema = catalog_schema_by_id(c, id);
    const Sherd__V1__RoleDesc *role = catalog_role_by_id(c, id);
    const char *names[] = {
        table != NULL ? table->name : NULL,     type != NULL ? type->name : NULL,
        routine != NULL ? routine->name : NULL, sequence != NULL ? sequence->name : NULL,
        schema != NULL ? schema->name : NULL,   role != NULL ? role->name : NULL};
    const char *name = NULL;
    for (size_t i = 0; name == NULL && i < sizeof(names) / sizeof(names[0]); i++) {
        name = names[i];
    }
    return name;
}

/* The name of the object that the key belongs to, or NULL. */
static const char *name_of_key(const struct schema_txn *s, struct slice key)
{
    const struct key_info *k = key_info_of(key);
    if (k->kind == KEY_KIND_ROLE) {
        return arena_strndup(s->arena, (const char *)key.data + k->prefix.len,
                             key.len - k->prefix.len);
    }
    uint32_t id = k->kind == KEY_KIND_TYPE_USE ? get_u32(key.data + k->prefix.len)
                                               : key_ids_of(key, slice_str("")).object;
    const char *name = name_of_id(s->base, id);
    return name != NULL ? name : name_of_id(catalog_reads_first_base(s->overlay), id);
}

struct status *read_set_conflict_over(const struct schema_txn *s, struct slice key)
{
    return conflict_over(name_of_key(s, key));
}

struct status *read_set_refusal(const struct schema_txn *s, const struct change *c)
{
    const char *name = catalog_reads_culprit(s->overlay);
    for (size_t i = 0; name == NULL && i < c->txn.n_compares; i++) {
        struct slice key = pb_slice(c->txn.compares[i]->key);
        uint64_t revision = 0;
        (void)meta_get(s->router->meta, key, NULL, &revision);
        name = revision != c->txn.compares[i]->mod_revision ? name_of_key(s, key) : NULL;
    }
    return conflict_over(name);
}

/* ---- statements ---- */

struct read_scope read_set_begin(struct schema_txn *s)
{
    if (s == NULL || s->overlay == NULL || catalog_reads_record(s->overlay, true)) {
        return (struct read_scope){};
    }
    return (struct read_scope){s, schema_mark(s)};
}

void read_set_leave(struct schema_txn *s)
{
    if (s != NULL && s->overlay != NULL) {
        (void)catalog_reads_record(s->overlay, false);
        catalog_reads_forget(s->overlay, schema_mark(s));
    }
}

void read_set_rollback_to(struct schema_txn *s, int mark)
{
    /* A statement may undo a part of its own work, and still rests on what it has read. */
    if (s->overlay != NULL && !catalog_reads_are_recorded(s->overlay)) {
        catalog_reads_forget(s->overlay, mark);
    }
}

/* Later statements may store values of a new column, which must obey the domains at any depth of its type. */
struct type_walk {
    const struct catalog *committed, *overlay;
    struct buf ids;
};

static void add_type(struct type_walk *w, type_oid type)
{
    bool is_new = type_is_user(type);
    for (size_t at = 0; is_new && at < w->ids.len; at += sizeof(uint32_t)) {
        is_new = get_u32(w->ids.data + at) != type_user_id(type);
    }
    if (is_new) {
        buf_put_u32(&w->ids, type_user_id(type));
    }
}

/* Adds the types in `is` that `was`, which may be NULL, does not have in the same place. */
static void add_parts(struct type_walk *w, const Sherd__V1__TypeDesc *was,
                      const Sherd__V1__TypeDesc *is)
{
    if (is != NULL && was == NULL) {
        add_type(w, is->base_type);
        add_type(w, is->below);
    }
    for (size_t i = 0; is != NULL && i < is->n_fields; i++) {
        const Sherd__V1__TypeField *f = is->fields[i];
        const Sherd__V1__TypeField *old = was != NULL && i < was->n_fields ? was->fields[i] : NULL;
        if (!f->dropped && (old == NULL || old->type != f->type || old->domain != f->domain)) {
            add_type(w, f->type);
            add_type(w, f->domain);
        }
    }
}

static void add_new_parts(void *walk, uint32_t id)
{
    struct type_walk *w = walk;
    add_parts(w, catalog_type_by_id(w->committed, id), catalog_type_by_id(w->overlay, id));
}

static void read_new_types(struct read_scope scope)
{
    struct schema_txn *s = scope.schema;
    struct catalog *overlay SCOPED(scoped_catalog_end) = schema_catalog(s);
    struct type_walk w = {.committed = s->base, .overlay = overlay};
    schema_each_changed(s, scope.mark, "table/", add_new_parts, &w);
    schema_each_changed(s, scope.mark, "type/", add_new_parts, &w);
    (void)catalog_reads_record(overlay, true);
    for (size_t at = 0; at < w.ids.len; at += sizeof(uint32_t)) {
        add_parts(&w, NULL, catalog_type_by_id(overlay, get_u32(w.ids.data + at)));
    }
    (void)catalog_reads_record(overlay, false);
    catalog_reads_close(overlay, schema_mark(s));
    buf_deinit(&w.ids);
}

static struct status *check_statement(struct fiber *f, struct read_scope scope)
{
    struct schema_txn *s = scope.schema;
    SCOPED_CATALOG(now, s->router);
    struct read_check check = {.now = now, .only_open = true, .judge = judge, .ctx = s->txn};
    bool holds = true;
    TRY(catalog_reads_check(f, s->overlay, &check, &holds));
    /* A statement that has added nothing to the transaction may have worked in other ones, as REINDEX does. */
    return holds || schema_mark(s) == scope.mark ? NULL
                                                 : conflict_over(catalog_reads_culprit(s->overlay));
}

struct status *read_set_end(struct fiber *f, struct read_scope scope, struct status *outcome)
{
    struct schema_txn *s = scope.schema;
    if (s == NULL) {
        return outcome;
    }
    (void)catalog_reads_record(s->overlay, false);
    struct status *st = outcome != NULL ? outcome : check_statement(f, scope);
    if (st == NULL) {
        catalog_reads_close(s->overlay, schema_mark(s));
        read_new_types(scope);
    } else if (st->code == STATUS_ALREADY_EXISTS || st->code == STATUS_NOT_FOUND) {
        catalog_reads_close(s->overlay, scope.mark); /* A handler may make it an IF EXISTS. */
    } else {
        catalog_reads_forget(s->overlay, schema_mark(s));
    }
    return st;
}

/* ---- the commit ---- */

static bool concerns_others(const struct schema_txn *s, const Sherd__V1__MetaTxnRequest *t)
{
    bool changes = false;
    for (size_t i = 0; i < t->n_puts && !changes; i++) {
        struct slice key = pb_slice(t->puts[i]->key);
        changes = announcement_is_needed(s->base, s->overlay, key, false) ||
                  key_info_of(key)->kind == KEY_KIND_TYPE_USE;
    }
    for (size_t i = 0; i < t->n_deletes && !changes; i++) {
        changes = announcement_is_needed(s->base, s->overlay, pb_slice(t->deletes[i]), true);
    }
    return changes;
}

static void list_writes(const struct catalog *now, const Sherd__V1__MetaTxnRequest *t,
                        struct buf *out)
{
    for (size_t i = 0; i < t->n_puts; i++) {
        struct slice value = pb_slice(t->puts[i]->value);
        catalog_write_ids(now, pb_slice(t->puts[i]->key), &value, out);
    }
    for (size_t i = 0; i < t->n_deletes; i++) {
        catalog_write_ids(now, pb_slice(t->deletes[i]), NULL, out);
    }
}

struct status *read_set_check(struct fiber *f, struct router *r, const struct schema_txn *s,
                              struct change *c, bool has_more, struct read_conditions *out)
{
    SCOPED_CATALOG(now, r);
    *out = (struct read_conditions){.holds = true, .revision = meta_complete_revision(r->meta)};
    bool has_reads = s != NULL && s->overlay != NULL;
    if (has_reads && !concerns_others(s, &c->txn)) {
        return NULL;
    }
    if (has_more || c->txn.n_puts + c->txn.n_deletes > LISTED_KEYS_MAX) {
        catalog_write_ids_of_all(&out->written_ids);
    } else {
        list_writes(now, &c->txn, &out->written_ids);
    }
    if (!has_reads) {
        return NULL;
    }
    catalog_reads_ids(s->overlay, &out->read_ids);
    struct read_check check = {.now = now, .judge = judge};
    struct temporary_reads temporary = {};
    if (!has_more && temporary_reads_begin(&temporary, s, c)) {
        temporary_reads_excuse(&temporary, s, now, c);
        check = (struct read_check){
            .now = now, .ignores_names = true, .judge = judge_temporary, .ctx = &temporary};
    }
    const char *missed = name_users_missed(now, s, c);
    if (missed != NULL) {
        catalog_reads_blame(s->overlay, missed);
        out->holds = false;
        return NULL;
    }
    return catalog_reads_check(f, s->overlay, &check, &out->holds);
}
