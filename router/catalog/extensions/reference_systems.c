/* See reference_systems.h. */
#include "reference_systems.h"

#include "base/mem.h"
#include "base/scoped.h"
#include "catalog/extension.h"
#include "catalog/table.h"
#include "sql/spatial/reference.h"
#include "txn/exempt_reads.h"

enum { ROWS_MAX = 32, COLUMN_COUNT = 4 };

/* While this stays the same, the rows are not read again. */
struct moment {
    uint64_t statement, txn_counter;
    uint64_t snapshot; /* of a recorded read: a retry in a later one forgets the record */
    uint64_t requests; /* of a transaction that has written the table: any may have changed it */
};

struct reference_rows {
    struct fmutex reading;
    bool is_lone; /* It serves no session, but the stored expressions of a table. */
    struct moment moment;
    unsigned count; /* of the reads since then; the latest ROWS_MAX are held */
    struct held_row {
        int64_t srid;
        struct buf texts; /* empty if there is no such row */
    } held[ROWS_MAX];
};

struct reference_rows *reference_rows_create(void)
{
    struct reference_rows *rows = MEM_NEW(struct reference_rows);
    fmutex_init(&rows->reading);
    return rows;
}

void reference_rows_destroy(struct reference_rows *rows)
{
    for (int i = 0; rows != NULL && i < ROWS_MAX; i++) {
        buf_deinit(&rows->held[i].texts);
    }
    mem_free(rows);
}

static struct status *not_as_created(void)
{
    return status_hint(
        status_sql(INVALID, "55000", "table " REFERENCE_TABLE " is missing or has been altered"),
        "It needs its primary key and its five columns, as the extension postgis creates them.");
}

struct status *reference_fragment(struct arena *a, const Sherd__V1__TableDesc *t,
                                  const struct datum *srid, struct fragment *out)
{
    static const char *const names[COLUMN_COUNT] = {"auth_name", "auth_srid", "srtext",
                                                    "proj4text"};
    const Sherd__V1__ColumnDesc *key_column = table_column(t, "srid");
    const Sherd__V1__IndexDesc *pk = t->n_indexes > 0 ? t->indexes[0] : NULL;
    if (key_column == NULL || key_column->type != TYPE_INT4 || pk == NULL || pk->n_columns != 1 ||
        pk->columns[0]->ordinal != key_column->ordinal) {
        return not_as_created();
    }
    *out = (struct fragment){.table_id = t->id,
                             .index_id = pk->index_id,
                             .schema_version = t->version,
                             .ncolumns = COLUMN_COUNT,
                             .columns = ARENA_ARRAY(a, int, COLUMN_COUNT),
                             .nspans = 1,
                             .spans = ARENA_NEW(a, struct key_span),
                             .limit = -1};
    out->row_columns = table_row_columns(a, t, &out->nrow_columns);
    for (int i = 0; i < COLUMN_COUNT; i++) {
        const Sherd__V1__ColumnDesc *c = table_column(t, names[i]);
        if (c == NULL || (i > 0 && (int)c->ordinal < out->columns[i - 1]) ||
            (c->type != TYPE_INT4 && c->type != TYPE_VARCHAR && c->type != TYPE_TEXT)) {
            return not_as_created();
        }
        out->columns[i] = (int)c->ordinal;
    }
    SCOPED_BUF(key);
    TRY(index_prefix_key(t, pk, 1, srid, &key));
    buf_put_u8(&key, 0);
    struct slice end = arena_copy(a, buf_slice(&key));
    out->spans[0] = (struct key_span){slice_make(end.data, end.len - 1), end, true};
    return NULL;
}

static void put_value(struct buf *out, type_oid type, const struct datum *v)
{
    if (!v->is_null && type == TYPE_INT4) {
        buf_printf(out, "%d", (int)v->i);
    } else if (!v->is_null) {
        buf_put_slice(out, datum_slice(v));
    }
    buf_put_u8(out, 0);
}

struct status *reference_row_decode(struct arena *a, const struct fragment *fr, struct slice row,
                                    struct datum *out)
{
    SCOPED_BUF(texts);
    struct datum values[COLUMN_COUNT];
    TRY(row_decode(row, fr->row_columns, fr->nrow_columns, fr->columns, COLUMN_COUNT, values));
    for (int i = 0; i < COLUMN_COUNT; i++) {
        put_value(&texts, fr->row_columns[fr->columns[i]].type, &values[i]);
    }
    *out = datum_bytes(arena_copy(a, buf_slice(&texts)));
    return NULL;
}

static struct status *take_row(struct op *scan, struct buf *out)
{
    struct batch *b = NULL;
    struct status *st;
    while ((st = op_next(fiber_current(), scan, &b)) == NULL && b != NULL) {
        for (int i = 0; b->nrows > 0 && i < COLUMN_COUNT; i++) {
            put_value(out, b->types[i], b->cols[i]);
        }
    }
    op_close(scan);
    return st;
}

static bool has_own_rows(const struct txn *txn, const Sherd__V1__TableDesc *t)
{
    return txn != NULL && txn_has_written(txn, t->id) && !txn_commit_is_sent(txn);
}

static bool is_recorded(const struct reference_rows *rows, const struct txn *txn)
{
    return !rows->is_lone && txn != NULL && txn_records_further_scans(txn);
}

static struct status *read_row(const struct reference_rows *rows, const struct plan_env *env,
                               struct txn *txn, const Sherd__V1__TableDesc *t,
                               const struct datum *srid, struct buf *out)
{
    SCOPED_ARENA(a);
    struct fragment fr = {0};
    TRY(reference_fragment(a, t, srid, &fr));
    if (is_recorded(rows, txn)) {
        return take_row(txn_scan(a, txn, &fr, true), out);
    }
    if (has_own_rows(txn, t)) {
        return take_row(txn_scan_exempt(a, txn, &fr, READ_REFERENCE_SYSTEM), out);
    }
    struct txn_options o = {.isolation = TXN_READ_COMMITTED,
                            .read_only = true,
                            .implicit = true,
                            .as_of = txn != NULL ? txn_as_of(txn) : 0,
                            .uses_leases = true};
    struct txn *apart = txn_begin_apart(env->router, READ_REFERENCE_SYSTEM, &o);
    txn_hint_single_scan(apart);
    struct status *st = take_row(txn_scan(a, apart, &fr, true), out);
    txn_rollback(fiber_current(), apart);
    return st;
}

static struct moment moment_of(const struct reference_rows *rows, const struct txn *txn,
                               const Sherd__V1__TableDesc *t, uint64_t statement)
{
    return (struct moment){
        statement, txn != NULL ? txn_counter(txn) : 0, is_recorded(rows, txn) ? txn_start(txn) : 0,
        has_own_rows(txn, t) ? txn_stats(txn)->rpcs + txn_stats(txn)->writes : 0};
}

static struct status *hold_row(struct reference_rows *rows, const struct plan_env *env,
                               struct txn *txn, uint64_t statement, const struct datum *srid,
                               struct slice *out)
{
    const Sherd__V1__ExtensionDesc *x = extension_desc(env, EXTENSION_POSTGIS);
    const Sherd__V1__TableDesc *t =
        x != NULL ? catalog_table(env->catalog, x->schema_id, slice_str(REFERENCE_TABLE)) : NULL;
    if (t == NULL) {
        return not_as_created();
    }
    struct moment now = moment_of(rows, txn, t, statement);
    if (memcmp(&now, &rows->moment, sizeof(now)) != 0) {
        rows->count = 0;
    }
    for (unsigned i = 0; i < rows->count && i < ROWS_MAX; i++) {
        if (rows->held[i].srid == srid->i) {
            *out = buf_slice(&rows->held[i].texts);
            return NULL;
        }
    }
    struct held_row *row = &rows->held[rows->count % ROWS_MAX];
    row->srid = INT64_MIN; /* until it has been read */
    row->texts.len = 0;
    TRY(read_row(rows, env, txn, t, srid, &row->texts));
    row->srid = srid->i;
    rows->count++;
    rows->moment = moment_of(rows, txn, t, statement);
    *out = buf_slice(&row->texts);
    return NULL;
}

struct status *reference_rows_get(struct reference_rows *rows, const struct plan_env *env,
                                  struct txn *txn, uint64_t statement, const struct datum *srid,
                                  struct arena *a, struct datum *out)
{
    struct slice texts = {0};
    TRY(fmutex_lock(fiber_current(), &rows->reading));
    struct status *st = hold_row(rows, env, txn, statement, srid, &texts);
    *out = texts.len > 0 ? datum_bytes(arena_copy(a, texts)) : DATUM_NULL;
    fmutex_unlock(&rows->reading);
    return st;
}

/* ---- without a session ---- */

struct lone_reader {
    struct plan_env env;
    struct txn *txn;
    struct reference_rows *rows; /* NULL until one is asked for */
};

static void lone_reader_destroy(void *arg)
{
    struct lone_reader *r = arg;
    reference_rows_destroy(r->rows);
    catalog_unref(r->env.catalog);
}

static struct status *lone_call(void *ctx, const struct func_def *f, const struct datum *args,
                                int nargs, struct arena *a, struct datum *out)
{
    struct lone_reader *r = ctx;
    (void)nargs;
    if (f != &spatial_reference_function) {
        return status_hint(status_new(UNSUPPORTED, "%s() cannot be used in this place", f->name),
                           "It needs the session: use it in a SELECT list or a VALUES list.");
    }
    if (r->rows == NULL) {
        r->rows = reference_rows_create();
        r->rows->is_lone = true;
    }
    return reference_rows_get(r->rows, &r->env, r->txn, 0, args, a, out);
}

struct eval_ctx reference_eval_ctx(struct arena *a, const struct plan_env *env, struct txn *txn)
{
    if (extension_desc(env, EXTENSION_POSTGIS) == NULL) {
        return (struct eval_ctx){0};
    }
    struct lone_reader *r = ARENA_NEW(a, struct lone_reader);
    r->env =
        env_of_system(env->router, catalog_ref(env->catalog), env->database_id, EXEMPT_SERVER_WORK);
    r->txn = txn;
    arena_on_free(a, lone_reader_destroy, r);
    return (struct eval_ctx){.session_call = lone_call, .ctx = r};
}
