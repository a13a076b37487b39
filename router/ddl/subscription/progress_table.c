/* See progress_table.h. */
#include "progress_table.h"

#include "catalog/site.h"
#include "metadata/table_ids.h"
#include "sql/codec.h"
#include "txn/exempt_reads.h"

enum { INDEX_ID = 1, SCHEMA_VERSION = 1 };
enum { COLUMN_NUMBER, COLUMN_MESSAGE, COLUMN_COUNT };

static const struct row_column layout[COLUMN_COUNT] = {{.type = TYPE_OID, .typmod = -1},
                                                       {.type = TYPE_BYTEA, .typmod = -1}};

struct found_rows {
    struct found_row {
        uint32_t number;
        struct slice message;
    } *v;
    int n, cap;
};

static struct slice key_of(const struct progress_table *t, uint32_t number)
{
    SCOPED_BUF(key);
    struct datum d = datum_int(number);
    key_prefix(&key, t->id, INDEX_ID);
    key_put_datum(&key, &(struct key_column){.type = TYPE_OID}, &d);
    return arena_copy(t->a, buf_slice(&key));
}

static struct status *take_rows(const struct progress_table *t, struct op *scan,
                                struct found_rows *out)
{
    struct batch *b = NULL;
    TRY(op_next(t->f, scan, &b));
    while (b != NULL) {
        for (int i = 0; i < b->nrows; i++) {
            TRY(ARENA_ROOM(t->a, out));
            out->v[out->n++] =
                (struct found_row){(uint32_t)b->cols[COLUMN_NUMBER][i].i,
                                   arena_copy(t->a, datum_slice(&b->cols[COLUMN_MESSAGE][i]))};
        }
        TRY(op_next(t->f, scan, &b));
    }
    return NULL;
}

/* In the order of their numbers. */
static struct status *read_span(const struct progress_table *t, struct key_span span,
                                enum lock_mode lock, struct found_rows *out)
{
    int columns[COLUMN_COUNT] = {COLUMN_NUMBER, COLUMN_MESSAGE};
    struct row_column row_columns[COLUMN_COUNT] = {layout[COLUMN_NUMBER], layout[COLUMN_MESSAGE]};
    struct fragment fr = {.table_id = t->id,
                          .index_id = INDEX_ID,
                          .schema_version = SCHEMA_VERSION,
                          .nspans = 1,
                          .spans = &span,
                          .nrow_columns = COLUMN_COUNT,
                          .row_columns = row_columns,
                          .ncolumns = COLUMN_COUNT,
                          .columns = columns,
                          .limit = -1,
                          .lock = lock};
    SCOPED_ARENA(a);
    struct op *scan = txn_scan(a, t->txn, &fr, true);
    struct status *st = take_rows(t, scan, out);
    op_close(scan);
    return st;
}

static struct status *read_all(const struct progress_table *t, struct found_rows *out)
{
    return read_span(t, (struct key_span){key_of(t, 0), key_of(t, UINT32_MAX), false}, LOCK_NONE,
                     out);
}

static const ProtobufCMessageDescriptor *type_of(uint32_t number)
{
    if (number == PROGRESS_FENCE) {
        return &sherd__v1__subscription_fence__descriptor;
    }
    return number == PROGRESS_POSITION ? &sherd__v1__subscription_progress__descriptor
                                       : &sherd__v1__table_progress__descriptor;
}

struct status *progress_table_lock(const struct progress_table *t, uint32_t number, void *out)
{
    struct slice key = key_of(t, number);
    struct slice end = slice_make(arena_strndup(t->a, key.data, key.len), key.len + 1);
    struct found_rows rows = {0};
    void *message = NULL;
    TRY(read_span(t, (struct key_span){key, end, true}, LOCK_UPDATE, &rows));
    TRY(rows.n > 0 ? pb_unpack(type_of(number), t->a, rows.v[0].message, &message) : NULL);
    memcpy(out, (const void *)&message, sizeof(message));
    return NULL;
}

struct status *progress_table_put(const struct progress_table *t, uint32_t number,
                                  const void *message)
{
    SCOPED_BUF(value);
    struct txn_write w = {
        .kind = SHERD__V1__OP_KIND__OP_DELETE, .key = key_of(t, number), .lock = LOCK_UPDATE};
    if (message != NULL) {
        struct datum row[COLUMN_COUNT] = {datum_int(number),
                                          datum_bytes(pb_pack_in(message, t->a))};
        row_encode(&value, layout, COLUMN_COUNT, row);
        w.kind = SHERD__V1__OP_KIND__OP_PUT;
        w.value = arena_copy(t->a, buf_slice(&value));
    }
    struct txn_write_result result = {0};
    uint64_t version = t->is_of_statement ? TABLE_VERSION_EXEMPT : SCHEMA_VERSION;
    TRY(txn_write(t->f, t->txn, t->a, &w, 1, t->id, version, false, &result));
    return result.failed ? status_new(INTERNAL, "a shard has refused a write that has no condition")
                         : NULL;
}

struct status *progress_table_clear(const struct progress_table *t)
{
    struct found_rows rows = {0};
    TRY(read_all(t, &rows));
    for (int i = 0; i < rows.n; i++) {
        TRY(progress_table_put(t, rows.v[i].number, NULL));
    }
    return NULL;
}

/* The numbers must rise from call to call; *io_at is the place in `rows`. */
static struct status *unpack_row(const struct progress_table *t, const struct found_rows *rows,
                                 int *io_at, uint32_t number, void *out)
{
    while (*io_at < rows->n && rows->v[*io_at].number < number) {
        ++*io_at;
    }
    bool is_there = *io_at < rows->n && rows->v[*io_at].number == number;
    void *message = NULL;
    TRY(pb_unpack(type_of(number), t->a, is_there ? rows->v[*io_at].message : slice_str(""),
                  &message));
    memcpy(out, (const void *)&message, sizeof(message));
    return NULL;
}

struct status *progress_table_read(const struct progress_table *t,
                                   const Sherd__V1__Subscription *sub, struct progress_rows *out)
{
    struct found_rows rows = {0};
    int at = 0;
    TRY(read_all(t, &rows));
    TRY(unpack_row(t, &rows, &at, PROGRESS_FENCE, (void *)&out->fence));
    TRY(unpack_row(t, &rows, &at, PROGRESS_POSITION, (void *)&out->position));
    out->tables = ARENA_ARRAY(t->a, Sherd__V1__TableProgress *, sub->n_tables + 1);
    for (size_t i = 0; i < sub->n_tables; i++) {
        const Sherd__V1__SubscribedTable *table = sub->tables[i];
        TRY(unpack_row(t, &rows, &at, table->table_id, (void *)&out->tables[i]));
        if (out->tables[i]->added_in != table->added_in) {
            sherd__v1__table_progress__init(out->tables[i]);
            out->tables[i]->added_in = table->added_in;
            out->tables[i]->state = table->wants_copy ? COPY_STATE(WAITING) : COPY_STATE(READY);
        }
    }
    return NULL;
}

struct status *progress_table_peek(struct fiber *f, struct router *r, struct arena *a,
                                   const Sherd__V1__Subscription *sub, struct progress_rows *out)
{
    struct txn_options o = {.read_only = true, .as_of = r->site.local};
    struct txn *txn = txn_begin_apart(r, READ_SERVER_STATE, &o);
    struct progress_table table = {f, txn, a, sub->id, false};
    struct status *st = progress_table_read(&table, sub, out);
    txn_rollback(f, txn);
    return st;
}
