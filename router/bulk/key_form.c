/* See key_form.h. */
#include "key_form.h"

struct key_form {
    int n;
    size_t width; /* of the table */
    uint32_t *ordinals;
    int *all; /* 0 to n - 1 */
    struct row_column *columns;
    struct datum *values; /* for one call */
};

struct key_form *key_form_create(struct arena *a, const Sherd__V1__TableDesc *t, size_t n,
                                 const uint32_t *ordinals)
{
    struct key_form *k = ARENA_NEW(a, struct key_form);
    k->n = (int)n;
    k->width = t->n_columns;
    k->ordinals = ARENA_ARRAY(a, uint32_t, n + 1);
    k->all = ARENA_ARRAY(a, int, n + 1);
    k->columns = ARENA_ARRAY(a, struct row_column, n + 1);
    k->values = ARENA_ARRAY(a, struct datum, n + 1);
    for (int i = 0; i < k->n; i++) {
        k->ordinals[i] = ordinals != NULL ? ordinals[i] : (uint32_t)i;
        k->all[i] = i;
        const Sherd__V1__ColumnDesc *c = t->columns[k->ordinals[i]];
        k->columns[i] = (struct row_column){.type = c->type, .typmod = c->typmod};
    }
    return k;
}

struct key_form *key_form_of_index(struct arena *a, const Sherd__V1__TableDesc *t,
                                   const Sherd__V1__IndexDesc *ix)
{
    if (ix->primary) {
        return key_form_create(a, t, t->n_columns, NULL);
    }
    uint32_t *ordinals = ARENA_ARRAY(a, uint32_t, ix->n_columns + 1);
    for (size_t i = 0; i < ix->n_columns; i++) {
        ordinals[i] = ix->columns[i]->ordinal;
    }
    return key_form_create(a, t, ix->n_columns, ordinals);
}

struct slice key_form_pack(struct key_form *k, const struct datum *row, struct buf *out)
{
    for (int i = 0; i < k->n; i++) {
        k->values[i] = row[k->ordinals[i]];
    }
    buf_clear(out);
    row_encode(out, k->columns, k->n, k->values);
    return buf_slice(out);
}

struct status *key_form_unpack(struct key_form *k, struct arena *a, struct slice bytes,
                               struct datum **out_row)
{
    TRY(row_decode(arena_copy(a, bytes), k->columns, k->n, k->all, k->n, k->values));
    struct datum *row = ARENA_ARRAY(a, struct datum, k->width + 1);
    for (size_t c = 0; c < k->width; c++) {
        row[c] = DATUM_NULL;
    }
    for (int i = 0; i < k->n; i++) {
        row[k->ordinals[i]] = k->values[i];
    }
    *out_row = row;
    return NULL;
}
