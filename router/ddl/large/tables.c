/* The tables of store.h: making, finding and measuring them. */
#include "store.h"

#include "ddl/ddl.h"
#include "schema/table_users.h"
#include "stats/live_size.h"

#include "base/scoped.h"
#include "txn/exempt_reads.h"

static const struct layout {
    const char *name;
    size_t nkeys, ncolumns;
    struct {
        const char *name;
        type_oid type;
    } columns[OBJECT_COLUMNS];
} layouts[LARGE_TABLE_COUNT] = {
    [LARGE_OBJECTS] = {"objects",
                       1,
                       OBJECT_COLUMNS,
                       {{"oid", TYPE_OID},
                        {"owner", TYPE_REGROLE},
                        {"acl", TYPE_ACLITEM_ARRAY},
                        {"size", TYPE_INT8}}},
    [LARGE_PAGES] = {"pages",
                     2,
                     PAGE_COLUMNS,
                     {{"oid", TYPE_OID}, {"number", TYPE_INT4}, {"data", TYPE_BYTEA}}},
    [LARGE_COMMENTS] = {"comments", 1, COMMENT_COLUMNS, {{"oid", TYPE_OID}, {"text", TYPE_TEXT}}},
};

/* ---- making ---- */

static void put_name(struct ddl *d, const Sherd__V1__TableDesc *t, const char *name, char kind)
{
    ddl_put_bytes(d, key_rel_name(d, t->database_id, t->schema_id, name),
                  rel_value(d, kind, t->id));
}

/* It takes the id and the next one. It has no owner, so no statement about a role meets it. */
static void put_table(struct ddl *d, const Sherd__V1__SchemaDesc *in, const struct layout *l,
                      uint32_t id)
{
    Sherd__V1__TableDesc t = SHERD__V1__TABLE_DESC__INIT;
    t.id = id;
    t.database_id = in->database_id;
    t.schema_id = in->id;
    t.name = arena_strdup(d->a, l->name);
    t.version = 1;
    t.next_index_id = PRIMARY_INDEX_ID + 1;
    for (size_t i = 0; i < l->ncolumns; i++) {
        Sherd__V1__ColumnDesc *c = add_column(d, &t);
        c->name = arena_strdup(d->a, l->columns[i].name);
        c->type = l->columns[i].type;
        c->not_null = i < l->nkeys;
    }
    Sherd__V1__IndexDesc *key = add_index(d, &t);
    key->index_id = PRIMARY_INDEX_ID;
    key->oid = id + 1;
    key->name = arena_printf(d->a, "%s_pkey", l->name);
    key->primary = key->unique = key->constraint = true;
    key->n_columns = l->nkeys;
    key->columns = ARENA_ARRAY(d->a, Sherd__V1__IndexColumn *, l->nkeys);
    for (size_t i = 0; i < l->nkeys; i++) {
        key->columns[i] = ARENA_NEW(d->a, Sherd__V1__IndexColumn);
        sherd__v1__index_column__init(key->columns[i]);
        key->columns[i]->ordinal = (uint32_t)i;
    }
    put_name(d, &t, t.name, 'r');
    put_name(d, &t, key->name, 'i');
    ddl_put(d, key_id4(d, "table/", id), &t);
}

/* CONFLICT: somebody else has made them, or has changed the database. */
static struct status *make_tables(const struct large_store *s)
{
    SCOPED_CHANGE(d, s->f, s->router);
    uint32_t id;
    if (catalog_database_by_id(d.catalog, s->database) == NULL) {
        return status_sql(NOT_FOUND, "3D000", "the database has been dropped");
    }
    TRY(ddl_allocate(&d, 1 + 2 * LARGE_TABLE_COUNT, &id));
    ddl_compare(&d, key_id4(&d, "db/", s->database));
    const Sherd__V1__SchemaDesc *in = schema_put(&d, id, s->database, CATALOG_LARGE_SCHEMA, 0);
    for (uint32_t i = 0; i < LARGE_TABLE_COUNT; i++) {
        put_table(&d, in, &layouts[i], id + 1 + 2 * i);
    }
    return ddl_commit(&d);
}

/* ---- finding ---- */

static bool has_layout(const Sherd__V1__TableDesc *t, const struct layout *l)
{
    bool has = t != NULL && t->n_columns == l->ncolumns && t->n_indexes == 1;
    for (size_t i = 0; has && i < l->ncolumns; i++) {
        has = t->columns[i]->type == l->columns[i].type;
    }
    return has;
}

static void release_catalog(void *c)
{
    catalog_unref(c);
}

/* Sets nothing if the database has no large objects. */
static struct status *look_up(const struct catalog *c, uint32_t database,
                              const Sherd__V1__TableDesc **out)
{
    const Sherd__V1__SchemaDesc *in = catalog_large_schema(c, database);
    for (int i = 0; in != NULL && i < LARGE_TABLE_COUNT; i++) {
        const Sherd__V1__TableDesc *t = catalog_table(c, in->id, slice_str(layouts[i].name));
        if (!has_layout(t, &layouts[i])) {
            return status_new(CORRUPT, "table \"%s.%s\" cannot hold large objects", in->name,
                              layouts[i].name);
        }
        out[i] = t;
    }
    return NULL;
}

/* The transaction uses them from here on. The only changes that they meet, DROP DATABASE and the move
 * that detaches a branch, wait for it. Nothing parks (ddl/table_users.h, invariant 1). */
static struct status *use_tables(struct large_store *s, bool *out_must_wait)
{
    SCOPED_CATALOG(c, s->router);
    bool is_moving = false;
    struct plan_dep deps[LARGE_TABLE_COUNT];
    struct lock_blockers blockers;
    TRY(look_up(c, s->database, s->tables));
    for (int i = 0; s->tables[0] != NULL && i < LARGE_TABLE_COUNT; i++) {
        if (s->router->site.local != 0 && s->tables[i]->changed_at > txn_as_of(s->txn)) {
            /* As past_check_plan() does for a plan: a standby's indexes have no usable_from. */
            return status_new(CONFLICT, "could not serialize access: the tables of large objects "
                                        "were changed after the transaction's snapshot");
        }
        is_moving |= s->tables[i]->moving_to != 0;
        deps[i] = (struct plan_dep){s->tables[i]->id, s->tables[i]->version, TABLE_ROW_EXCLUSIVE};
    }
    if (s->tables[0] != NULL && txn_as_of(s->txn) == 0) {
        table_users_blockers(s->router, s->txn, NULL, c, deps, LARGE_TABLE_COUNT, &blockers);
        *out_must_wait = blockers.njobs > 0;
        if (*out_must_wait) {
            return is_moving ? NULL
                             : status_sql(INVALID, "55006",
                                          "a database with large objects is being dropped");
        }
        table_users_note(s->txn, NULL, c, deps, LARGE_TABLE_COUNT);
    }
    arena_on_free(s->a, release_catalog, catalog_ref(c));
    return NULL;
}

/* A move holds its lock briefly, and soon gives up a wait for it. So this is no part of a deadlock. */
static struct status *find_tables(struct large_store *s)
{
    enum { LOOK_AGAIN_MS = 5 };
    for (;;) {
        bool must_wait = false;
        TRY(use_tables(s, &must_wait));
        if (!must_wait) {
            return NULL;
        }
        memset((void *)s->tables, 0, sizeof(s->tables));
        TRY(fiber_sleep(s->f, ms_to_ns(LOOK_AGAIN_MS)));
    }
}

struct status *large_open(struct large_store *s, enum large_opening how)
{
    uint64_t snapshot;
    TRY(find_tables(s));
    if (s->tables[0] != NULL || how == LARGE_AS_KNOWN) {
        return NULL;
    }
    /* In this order: then there are no objects in the snapshot if there are no tables. */
    TRY(txn_read_timestamp(s->f, s->txn, &snapshot));
    while (s->tables[0] == NULL) {
        TRY(meta_refresh(s->f, s->router->meta));
        TRY(find_tables(s));
        if (s->tables[0] != NULL || how != LARGE_MAKE) {
            break;
        }
        struct status *st = make_tables(s);
        if (st != NULL && st->code != STATUS_CONFLICT) {
            return st;
        }
        status_free(st);
    }
    return NULL;
}

/* ---- measuring ---- */

static struct status *measure_comments(struct large_store *s, uint32_t role, uint64_t *out_bytes)
{
    struct txn_options o = {.isolation = TXN_REPEATABLE_READ, .read_only = true};
    s->txn = txn_begin_apart(s->router, READ_SERVER_STATE, &o);
    struct status *st = large_comments_of_role(s, role, out_bytes);
    txn_rollback(s->f, s->txn);
    return st;
}

/* An object counts with its length, so the sum is cut to what is stored in case some have holes. */
struct status *large_size_of_role(struct fiber *f, struct router *r, const struct catalog *c,
                                  uint32_t database, uint32_t role, uint64_t *out_bytes)
{
    SCOPED_ARENA(a);
    struct large_store s = {.f = f, .router = r, .a = a, .database = database};
    uint64_t lengths = 0;
    uint64_t stored = 0;
    uint64_t comments = 0;
    TRY(look_up(c, database, s.tables));
    if (s.tables[LARGE_OBJECTS] != NULL) {
        struct owned_size what = {OBJECT_OWNER, OBJECT_SIZE, role};
        TRY(live_size_owned(f, r, s.tables[LARGE_OBJECTS], what, &lengths));
    }
    for (int i = 0; lengths > 0 && i < LARGE_COMMENTS; i++) {
        uint64_t bytes = 0;
        TRY(live_size_of(f, r, s.tables[i], &bytes));
        stored += bytes;
    }
    if (lengths > 0) {
        TRY(measure_comments(&s, role, &comments));
    }
    *out_bytes = (lengths < stored ? lengths : stored) + comments;
    return NULL;
}
