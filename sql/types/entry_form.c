/* See entry_form.h. */
#include "sql/entry_form.h"

#include "base/scoped.h"

bool type_is_exact(type_oid type)
{
    static const type_oid exact[] = {TYPE_INT4,      TYPE_INT8,        TYPE_TEXT, TYPE_VARCHAR,
                                     TYPE_INT2,      TYPE_BOOL,        TYPE_DATE, TYPE_TIME,
                                     TYPE_TIMESTAMP, TYPE_TIMESTAMPTZ, TYPE_UUID, TYPE_BYTEA};
    for (size_t i = 0; i < sizeof(exact) / sizeof(*exact); i++) {
        if (exact[i] == type) {
            return true;
        }
    }
    return false;
}

static void put_part(struct buf *out, const struct entry_part *part)
{
    buf_put_u8(out, part->head);
    buf_put_u8(out, part->n);
    for (int i = 0; i < part->n; i++) {
        const struct entry_column *c = &part->columns[i];
        buf_put_varint(out, (uint64_t)c->ordinal);
        buf_put_u8(out, (uint8_t)((c->is_desc ? 1 : 0) | (c->nulls_first ? 2 : 0)));
    }
}

void entry_form_encode(struct buf *out, const struct entry_form *form)
{
    put_part(out, &form->key);
    put_part(out, &form->value);
}

static bool get_part(struct reader *r, const struct fragment *fr, struct entry_part *part)
{
    part->head = read_u8(r);
    part->n = read_u8(r);
    for (int i = 0; i < part->n; i++) {
        uint64_t ordinal = read_varint(r);
        uint8_t flags = read_u8(r);
        if (i == ENTRY_COLUMNS_MAX || ordinal >= (uint64_t)fr->nrow_columns || flags > 3 ||
            !type_is_exact(fr->row_columns[ordinal].type)) {
            return false;
        }
        part->columns[i] = (struct entry_column){(int)ordinal, (flags & 1) != 0, (flags & 2) != 0};
    }
    return reader_ok(r);
}

struct status *entry_form_decode(struct arena *a, struct reader *r, struct fragment *fr)
{
    struct entry_form *form = ARENA_NEW(a, struct entry_form);
    if (fr->is_lookup || fr->is_keys_only || fr->with_key || fr->lock != LOCK_NONE ||
        !get_part(r, fr, &form->key) || !get_part(r, fr, &form->value)) {
        return status_new(CORRUPT, "fragment: columns that entries cannot give");
    }
    fr->entry = form;
    return NULL;
}

static struct status *read_part(struct arena *a, const struct fragment *fr,
                                const struct entry_part *part, struct slice bytes,
                                struct datum *row)
{
    struct reader r;
    reader_init(&r, bytes);
    read_raw(&r, part->head);
    for (int i = 0; i < part->n; i++) {
        const struct entry_column *c = &part->columns[i];
        struct key_column column = {.type = fr->row_columns[c->ordinal].type,
                                    .is_desc = c->is_desc,
                                    .nulls_first = c->nulls_first};
        TRY(key_get_datum(&r, a, &column, &row[c->ordinal]));
    }
    return NULL;
}

struct status *entry_form_rows(struct arena *a, const struct fragment *fr, int n,
                               const struct slice *keys, struct slice *values)
{
    if (fr->ncolumns == 0) {
        return NULL;
    }
    SCOPED_BUF(bytes);
    struct datum *row = ARENA_ARRAY(a, struct datum, fr->nrow_columns);
    for (int c = 0; c < fr->nrow_columns; c++) {
        row[c] = DATUM_NULL;
    }
    for (int i = 0; i < n; i++) {
        TRY(read_part(a, fr, &fr->entry->key, keys[i], row));
        TRY(read_part(a, fr, &fr->entry->value, values[i], row));
        buf_clear(&bytes);
        row_encode(&bytes, fr->row_columns, fr->columns[fr->ncolumns - 1] + 1, row);
        values[i] = arena_copy(a, buf_slice(&bytes));
    }
    return NULL;
}
