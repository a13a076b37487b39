/* See parent_rows.h. */
#include "parent_rows.h"

#include "sql/entry_form.h"
#include "txn/exempt_reads.h"

struct parent_rows {
    struct parent_rows *next;
    const Sherd__V1__TableDesc *table;
    const Sherd__V1__IndexDesc *index;
    struct span_list entries;
    struct key_set locked; /* the keys of rows */
};

void parent_rows_add(struct writer *w, struct parent_rows **io_list, const Sherd__V1__TableDesc *t,
                     const Sherd__V1__IndexDesc *ix, struct slice entry)
{
    while (*io_list != NULL && (*io_list)->index != ix) {
        io_list = &(*io_list)->next;
    }
    if (*io_list == NULL) {
        *io_list = ARENA_NEW(w->a, struct parent_rows);
        **io_list = (struct parent_rows){.table = t, .index = ix, .entries.a = w->a};
        key_set_init(&(*io_list)->locked, w->a);
    }
    uint8_t *key = ARENA_ARRAY(w->a, uint8_t, entry.len + 1); /* a point ends with a zero byte */
    memcpy(key, entry.data, entry.len);
    span_add(&(*io_list)->entries, (struct key_span){.start = slice_make(key, entry.len),
                                                     .end = slice_make(key, entry.len + 1),
                                                     .is_point = true});
}

/* Makes an operation for each row that is not locked yet. There is at most one for each entry. */
static struct status *find_rows(struct writer *w, struct parent_rows *p, struct txn_write *out,
                                int *out_count)
{
    spans_sort(&p->entries);
    struct fragment fr = {.table_id = p->table->id,
                          .index_id = p->index->index_id,
                          .schema_version = p->table->version,
                          .is_keys_only = true,
                          .with_key = true,
                          .limit = -1,
                          .nspans = p->entries.n,
                          .spans = p->entries.spans};
    struct op *scan = txn_scan_exempt(w->a, w->r->x->txn, &fr, READ_FINDS_LOCKS);
    struct batch *b = NULL;
    struct status *st = NULL;
    while ((st = op_next(w->r->f, scan, &b)) == NULL && b != NULL) {
        for (int i = 0; i < b->nrows; i++) {
            struct slice row = entry_value_split(datum_slice(&b->cols[b->ncols - 1][i])).row_key;
            if (key_set_find(&p->locked, row) == NULL) {
                out[(*out_count)++] = (struct txn_write){.kind = SHERD__V1__OP_KIND__OP_EXISTS,
                                                         .key = arena_copy(w->a, row),
                                                         .lock = LOCK_KEY_SHARE};
            }
        }
    }
    op_close(scan);
    return st;
}

struct status *parent_rows_lock(struct writer *w, struct parent_rows *list, bool *out_is_locked)
{
    struct txn_write_result result = {0};
    for (struct parent_rows *p = list; p != NULL && !result.failed; p = p->next) {
        struct txn_write *ops = ARENA_ARRAY(w->a, struct txn_write, p->entries.n);
        int count = 0;
        TRY(find_rows(w, p, ops, &count));
        TRY(txn_write(w->r->f, w->r->x->txn, w->a, ops, count, w->t->table->id,
                      w->t->table->version, false, &result));
        for (int i = 0; i < count && !result.failed; i++) {
            key_set_add(&p->locked, ops[i].key, NULL);
        }
    }
    *out_is_locked = !result.failed;
    return NULL;
}
