/* Says in words what a stored key is: for the console, and for the report of a salvage. */
#include "console_internal.h"

#include "base/scoped.h"
#include "catalog/objects.h"
#include "catalog/table.h"
#include "ddl/copy/branch_spans.h"
#include "router/row_key.h"
#include "sql/layer.h"

enum { KEY_SHOWN_BYTES = 80 };

/* Appends " (1, x)" for as many leading columns as the rest of the key has. */
static void put_key_values(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                           struct reader *r, struct buf *out)
{
    SCOPED_ARENA(a);
    size_t shown = 0;
    for (; shown < ix->n_columns && !ix->inverted && reader_left(r) > 0; shown++) {
        struct key_column column = index_key_column(t, ix->columns[shown]);
        struct datum value = {0};
        if (column.locale != NULL || column.type >= CATALOG_FIRST_ID ||
            reader_left(r) > KEY_SHOWN_BYTES ||
            status_consume(key_get_datum(r, a, &column, &value))) {
            break;
        }
        buf_printf(out, "%s", shown == 0 ? " (" : ", ");
        if (value.is_null) {
            buf_printf(out, "null");
        } else {
            type_output(&(struct type_io){0}, column.type, &value, out);
        }
    }
    buf_printf(out, "%s", shown > 0 ? ")" : "");
}

void console_describe_key(const struct console_tables *tables, struct slice key, struct buf *out)
{
    struct key_parts x = key_parts_of(tables->catalog, key);
    if (x.table == NULL) {
        return;
    }
    buf_printf(out, "%s", x.table->name);
    if (x.index == NULL) {
        return;
    }
    if (!x.index->primary) {
        buf_printf(out, ", index %s", x.index->name);
    }
    if (x.bucket >= 0) {
        buf_printf(out, ", bucket %d", x.bucket);
    }
    if (x.columns.len > 0) {
        struct reader r;
        reader_init(&r, x.columns);
        put_key_values(x.table, x.index, &r, out);
    }
}

/* Appends " after (1, x)" or the like, if the key is one of this span of the index. */
static void put_bound(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                      const struct index_span *span, const char *word, struct slice key,
                      struct buf *out)
{
    if (key.len <= span->start_len || !slice_has_prefix(key, index_span_start(span))) {
        return;
    }
    struct reader r;
    reader_init(&r, slice_make(key.data + span->start_len, key.len - span->start_len));
    SCOPED_BUF(values);
    if (*r.pos != KEY_COLOCATED) {
        put_key_values(t, ix, &r, &values);
    }
    if (values.len > 0) {
        buf_printf(out, " %s", word);
        buf_put_slice(out, buf_slice(&values));
    }
}

/* Appends which keys of one span are meant. It names none if they cannot be shown. */
static void put_span(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                     const struct index_place *place, uint32_t number, const struct lost_keys *keys,
                     struct buf *out)
{
    struct index_span span = {0};
    index_place_span(place, number, &span);
    if (place->buckets != 0) {
        buf_printf(out, " in bucket %u", number);
    }
    put_bound(t, ix, &span, "after", keys->before, out);
    put_bound(t, ix, &span, "before", keys->after, out);
}

void router_describe_lost_keys(const Sherd__V1__TableDesc *t, const char *name, const char *what,
                               const struct lost_keys *keys, struct buf *out)
{
    SCOPED_ARENA(a);
    for (size_t i = 0; i < t->n_indexes && !table_is_view(t) && t->partition_key == NULL; i++) {
        const Sherd__V1__IndexDesc *ix = t->indexes[i];
        const Sherd__V1__IndexPlace *stored = index_place_of(a, t, ix);
        struct index_place place = INDEX_PLACE_OF(stored);
        uint32_t first = 0, end = 0;
        if (!index_place_meets(&place, keys->start, keys->end, &first, &end)) {
            continue;
        }
        for (uint32_t number = first; number < end; number++) {
            buf_printf(out, "  %s: %s%s", name, what != NULL ? what : "",
                       what != NULL ? " of " : "");
            if (ix->primary) {
                buf_printf(out, "the rows");
            } else {
                buf_printf(out, "the entries of index %s", ix->name);
            }
            put_span(t, ix, &place, number, keys, out);
            buf_put_u8(out, '\n');
        }
    }
}
