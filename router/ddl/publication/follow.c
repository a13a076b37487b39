/*
 * What schema changes owe to change streams: TableDesc.is_logged follows them (schema/logging.h),
 * and a transaction logs what a reader cannot learn from the catalog (schema/log_notes.h).
 */
#include "publication.h"

#include "catalog/fields.h"
#include "catalog/partition.h"
#include "ddl/rows.h"
#include "metadata/slots.h"
#include "schema/log_notes.h"
#include "schema/logging.h"
#include "schema/table_changes.h"
#include "strict.h"

/* The change rests on the scope. The catalog is renewed with it, so that it has every publication
 * and table that was committed before. */
static enum logging_scope rest_on_scope(struct ddl *d)
{
    uint32_t database = d->x->env.database_id;
    uint64_t revision = 0;
    ddl_refresh_catalog(d);
    struct slice guard = logging_guard(d->router, d->a, database, &revision);
    ddl_compare_revision(d, guard, revision);
    return logging_scope_of(d->router, database, &revision);
}

static struct slice table_use_key(struct ddl *d, uint32_t database)
{
    return key_id4(d, META_PREFIX_TABLE_USE, database);
}

/* ---- after a change of a publication ---- */

/* How the publication of a catalog has a table. The same values mean the same messages. */
struct membership_state {
    const char *name;
    uint32_t actions, as, entry;
    bool via_root;
};

static struct membership_state membership_in(const struct catalog *c, uint32_t table,
                                             uint32_t publication)
{
    const Sherd__V1__TableDesc *t = catalog_table_by_id(c, table);
    const Sherd__V1__PublicationDesc *p =
        t != NULL ? publication_with_oid(c, t->database_id, publication) : NULL;
    struct publishing how;
    if (p == NULL || !publication_has(c, p, t, &how)) {
        return (struct membership_state){.name = ""};
    }
    return (struct membership_state){p->name, p->actions, how.as->id,
                                     how.entry != NULL ? how.entry->oid : 0, p->via_root};
}

static bool has_whole_schemas(const struct catalog *c, uint32_t database, uint32_t publication)
{
    const Sherd__V1__PublicationDesc *p = publication_with_oid(c, database, publication);
    return p != NULL && (p->all_tables || p->n_schemas > 0);
}

struct status *published_tables_follow(struct ddl *d, const struct catalog *before,
                                       uint32_t publication)
{
    uint32_t database = d->x->env.database_id;
    if (rest_on_scope(d) != LOGGING_OFF && (has_whole_schemas(before, database, publication) ||
                                            has_whole_schemas(d->catalog, database, publication))) {
        struct slice key = table_use_key(d, database), value;
        uint64_t revision = 0;
        ddl_compare_revision(d, key,
                             meta_get(d->router->meta, key, &value, &revision) ? revision : 0);
    }
    struct table_list all = tables_of(d->catalog, database, d->a);
    for (int i = 0; i < all.n; i++) {
        struct membership_state was = membership_in(before, all.v[i]->id, publication);
        struct membership_state is = membership_in(d->catalog, all.v[i]->id, publication);
        if (strcmp(was.name, is.name) != 0 || was.actions != is.actions || was.as != is.as ||
            was.entry != is.entry || was.via_root != is.via_root) {
            TRY(ddl_touch(d, all.v[i]));
        }
    }
    return ddl_apply(d);
}

/* ---- after any statement ---- */

struct changed_tables {
    struct ddl *d;
    const struct catalog *before;
    struct table_set tables;
    bool has_moved; /* One is new, or has got another schema or parent. */
};

/* A slot without was_read has not yet declared how it is read. Before a key change can leave its stamp,
 * nothing would keep a slot from being sliced later. */
static bool may_have_slices(const struct ddl *d, uint32_t database)
{
    bool can_stamp = version_has(meta_version(d->router->meta), FEATURE_PENDING_MOVES);
    SCOPED_ARENA(a);
    struct records slots =
        records_list(d->router, a, META_PREFIX_SLOT, &sherd__v1__slot_desc__descriptor);
    bool may = false;
    for (int i = 0; i < slots.n; i++) {
        const Sherd__V1__SlotDesc *slot = slots.v[i];
        may |= slot->database_id == database && !slot_is_lost(slot) &&
               (slot->was_sliced || !slot->was_read || !can_stamp);
    }
    return may;
}

/* Whether each row keeps the bytes of its key, which decide its slice. */
static bool keeps_keys(const Sherd__V1__TableDesc *was, const Sherd__V1__TableDesc *t,
                       const struct new_value *values, int n)
{
    const Sherd__V1__IndexDesc *old = was->indexes[0], *key = t->indexes[0];
    bool keeps = old->n_columns == key->n_columns;
    for (size_t i = 0; keeps && i < key->n_columns; i++) {
        const Sherd__V1__IndexColumn *x = old->columns[i], *y = key->columns[i];
        keeps = x->ordinal == y->ordinal && x->desc == y->desc &&
                strcmp(x->locale, y->locale) == 0 &&
                strcmp(x->locale_version, y->locale_version) == 0;
        for (int v = 0; v < n; v++) {
            keeps &= values[v].ordinal != x->ordinal;
        }
    }
    return keeps;
}

struct status *logging_check_new_keys(struct ddl *d, const Sherd__V1__TableDesc *was,
                                      Sherd__V1__TableDesc *fresh, const struct new_value *values,
                                      int n)
{
    if (!table_was_streamed(d->router, d->catalog, was) || table_is_partitioned(was) ||
        is_empty_new(d, was) || keeps_keys(was, fresh, values, n)) {
        return NULL;
    }
    if (may_have_slices(d, was->database_id)) {
        struct status *st = status_sql(
            INVALID, "01000",
            "the rows of table \"%s\" may move to other slices of a change stream", was->name);
        st = status_hint(st, "If consumers use the option \"slice\", let them catch up before the "
                             "next write. Copy the table again if each has its own target.");
        return replication_risk(&d->x->env, st);
    }
    /* A slot that is declared as sliced before the commit fails this comparison. A later one finds the stamp. */
    uint64_t revision = 0;
    struct slice guard = logging_guard(d->router, d->a, was->database_id, &revision);
    ddl_compare_revision(d, guard, revision);
    if (version_has(meta_version(d->router->meta), FEATURE_PENDING_MOVES)) {
        fresh->rekeyed_at = REKEYED_AT_COMMIT;
    }
    return NULL;
}

static void see_table(void *ctx, uint32_t id)
{
    struct changed_tables *x = ctx;
    const struct catalog *c = x->d->catalog;
    const Sherd__V1__TableDesc *t = catalog_table_by_id(c, id);
    const Sherd__V1__TableDesc *was = catalog_table_by_id(x->before, id);
    if (t == NULL || t->database_id != x->d->x->env.database_id ||
        (!t->is_logged && !table_is_publishable(c, t))) {
        return;
    }
    table_set_add(&x->tables, x->d->a, t);
    if (was != NULL && was->schema_id == t->schema_id && was->parent_id == t->parent_id &&
        was->is_unlogged == t->is_unlogged) {
        return;
    }
    x->has_moved = true;
    int n = 0;
    const Sherd__V1__TableDesc **family = partition_family(c, x->d->a, t, &n);
    for (int i = 1; i < n; i++) {
        table_set_add(&x->tables, x->d->a, family[i]);
    }
}

/* The partitions of a table that has moved are locked only where a publication could notice. */
static struct status *put_flags(struct ddl *d, const struct changed_tables *x,
                                enum logging_scope scope)
{
    bool has_publications = publications_of(d->catalog, d->x->env.database_id).n > 0;
    for (int i = 0; i < x->tables.count; i++) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, x->tables.tables[i]->id);
        if (t == NULL) {
            return status_new(CONFLICT, "the schema was changed by another session");
        }
        bool is_logged = table_needs_logging(d->catalog, t, scope);
        if (is_logged != t->is_logged ||
            (has_publications && !schema_has_changed(d->schema, t->id))) {
            Sherd__V1__TableDesc *next = NULL;
            TRY(copy_table(d, t, &next));
            table_set_logged(d->router, next, is_logged, scope);
            ddl_put_descriptor(d, &next->base);
        }
    }
    return d->change.txn.n_compares > 0 ? ddl_apply(d) : NULL;
}

static bool differs_in_version_only(const Sherd__V1__TableDesc *was, const Sherd__V1__TableDesc *t)
{
    return fields_equal_without(&was->base, &t->base, FIELD_VERSION | FIELD_JOB);
}

static struct status *note_tables(struct ddl *d, const struct changed_tables *x)
{
    for (int i = 0; i < x->tables.count; i++) {
        SCOPED_ARENA(a);
        uint32_t id = x->tables.tables[i]->id;
        const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, id);
        const Sherd__V1__TableDesc *was = catalog_table_by_id(x->before, id);
        if (t == NULL || !t->is_logged || (was != NULL && differs_in_version_only(was, t))) {
            continue;
        }
        struct log_note note = {.kind = LOG_NOTE_TABLE, .table = pb_pack_in(t, a)};
        d->has_rows = true;
        TRY(log_note_write(d->f, d->x->txn, t->database_id, &note));
    }
    return NULL;
}

struct changed_objects {
    struct ddl *d;
    const struct catalog *before;
    struct log_note *v;
    int n, cap;
    struct status *failure;
};

static void see_object(struct changed_objects *x, struct slice key, const void *was, const void *is)
{
    struct arena *a = x->d->a;
    if (was == NULL || x->failure != NULL || (x->failure = ARENA_ROOM(a, x)) != NULL) {
        return;
    }
    x->v[x->n++] = (struct log_note){.kind = LOG_NOTE_OBJECT,
                                     .key = key,
                                     .before = pb_pack_in(was, a),
                                     .after = is != NULL ? pb_pack_in(is, a) : slice_str("")};
}

static void see_type(void *ctx, uint32_t id)
{
    struct changed_objects *x = ctx;
    see_object(x, key_id4(x->d, "type/", id), catalog_type_by_id(x->before, id),
               catalog_type_by_id(x->d->catalog, id));
}

static void see_schema(void *ctx, uint32_t id)
{
    struct changed_objects *x = ctx;
    see_object(x, key_id4(x->d, "schema/", id), catalog_schema_by_id(x->before, id),
               catalog_schema_by_id(x->d->catalog, id));
}

/* The rows that the transaction has logged so far keep the names that they were written under. */
static struct status *note_objects(struct ddl *d, const struct catalog *before, int mark)
{
    struct changed_objects x = {.d = d, .before = before};
    if (d->x->txn == NULL || !txn_has_logged(d->x->txn)) {
        return NULL;
    }
    schema_each_changed(d->schema, mark, "type/", see_type, &x);
    schema_each_changed(d->schema, mark, "schema/", see_schema, &x);
    TRY(x.failure);
    for (int i = 0; i < x.n; i++) {
        d->has_rows = true;
        TRY(log_note_write(d->f, d->x->txn, d->x->env.database_id, &x.v[i]));
    }
    return NULL;
}

static struct status *follow_tables(struct ddl *d, const struct catalog *before, int mark,
                                    bool rows_follow)
{
    uint32_t database = d->x->env.database_id;
    struct changed_tables x = {.d = d, .before = before};
    schema_each_changed(d->schema, mark, "table/", see_table, &x);
    if (x.tables.count == 0) {
        return NULL;
    }
    uint64_t revision = 0;
    enum logging_scope scope =
        x.has_moved ? rest_on_scope(d) : logging_scope_of(d->router, database, &revision);
    if (x.has_moved && scope != LOGGING_OFF) {
        ddl_compare(d, key_id4(d, "db/", database));
        ddl_put_bytes(d, table_use_key(d, database), slice_str("u"));
    }
    struct ddl_locking outer = ddl_lock_in(d, TABLE_SHARE_ROW_EXCLUSIVE);
    struct status *st = put_flags(d, &x, scope);
    d->locking = outer;
    TRY(st);
    return rows_follow ? note_tables(d, &x) : NULL;
}

struct status *logging_follow(struct ddl *d, const struct catalog *before, int mark,
                              bool rows_follow)
{
    TRY(publications_forget_schemas(d));
    TRY(follow_tables(d, before, mark, rows_follow));
    return note_objects(d, before, mark);
}

/* ---- TRUNCATE, DROP DATABASE ---- */

struct status *logging_note_truncate(struct ddl *d, const struct table_set *tables,
                                     const PgQuery__TruncateStmt *s)
{
    struct log_note note = {.kind = LOG_NOTE_TRUNCATE,
                            .table_ids = ARENA_ARRAY(d->a, uint32_t, tables->count + 1),
                            .cascades = s->behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE,
                            .restarts_identity = s->restart_seqs};
    for (int i = 0; i < tables->count; i++) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, tables->tables[i]->id);
        if (t != NULL && t->is_logged) {
            note.table_ids[note.ntables++] = t->id;
        }
    }
    if (note.ntables == 0) {
        return NULL;
    }
    d->has_rows = true;
    return log_note_write(d->f, d->x->txn, d->x->env.database_id, &note);
}
