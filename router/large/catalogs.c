/* The system relations that show large objects: their rows are read in the statement's transaction. */
#include "catalogs.h"

#include "ddl/large/store.h"

/* *out NULL: there are no rows. */
static struct status *scan_wanted(struct fiber *f, struct exec *x, enum large_table table,
                                  enum large_opening how, struct op **out)
{
    const struct system_wanted *w = x->wanted;
    struct large_store s = {.f = f,
                            .router = x->env.router,
                            .txn = x->txn,
                            .a = x->arena,
                            .database = x->env.database_id};
    TRY(large_open(&s, how));
    *out = s.tables[table] == NULL || (w != NULL && w->n == 0)
               ? NULL
               : large_scan(&s, table, w != NULL ? w->values : NULL, w != NULL ? w->n : 0);
    return NULL;
}

/* Closes the scan, which may be NULL. */
static struct status *put_rows(struct fiber *f, struct row_maker *m, struct op *scan,
                               void (*put)(struct row_maker *m, const struct batch *b, int row))
{
    struct batch *b = NULL;
    struct status *st = scan != NULL ? op_next(f, scan, &b) : NULL;
    while (st == NULL && b != NULL) {
        for (int i = 0; i < b->nrows && st == NULL; i++) {
            put(m, b, i);
            row_end(m);
            st = arena_reserve(m->a, 0);
        }
        st = st == NULL ? op_next(f, scan, &b) : st;
    }
    op_close(scan);
    return st;
}

/* The table has the relation's columns, and may be larger than memory. */
FILL(pg_largeobject)
{
    struct op *scan;
    TRY(scan_wanted(f, x, LARGE_PAGES, LARGE_FIND, &scan));
    system_rows_from(rows, scan);
    return NULL;
}

static void put_object(struct row_maker *m, const struct batch *b, int row)
{
    put_oid(m, (uint32_t)b->cols[OBJECT_OID][row].i);
    put_oid(m, (uint32_t)b->cols[OBJECT_OWNER][row].i);
    put_datum(m, datum_copy(m->a, TYPE_ACLITEM_ARRAY, &b->cols[OBJECT_ACL][row]));
}

FILL(pg_largeobject_metadata)
{
    struct row_maker m;
    struct op *scan;
    rows_begin(&m, x, rows, "pg_catalog", "pg_largeobject_metadata");
    TRY(scan_wanted(f, x, LARGE_OBJECTS, LARGE_FIND, &scan));
    return put_rows(f, &m, scan, put_object);
}

static void put_comment(struct row_maker *m, const struct batch *b, int row)
{
    put_oid(m, (uint32_t)b->cols[COMMENT_OID][row].i);
    put_oid(m, CLASS_PG_LARGEOBJECT);
    put_int(m, 0);
    put_datum(m, datum_copy(m->a, TYPE_TEXT, &b->cols[COMMENT_TEXT][row]));
}

FILL(large_descriptions)
{
    struct row_maker m;
    struct op *scan;
    if (catalog_large_schema(x->env.catalog, x->env.database_id) == NULL) {
        return NULL;
    }
    rows_begin(&m, x, rows, "pg_catalog", "pg_description");
    TRY(scan_wanted(f, x, LARGE_COMMENTS, LARGE_AS_KNOWN, &scan));
    return put_rows(f, &m, scan, put_comment);
}
