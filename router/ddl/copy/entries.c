/* See entries.h. */
#include "entries.h"

#include "analyze/analyze.h"
#include "catalog/covering.h"
#include "catalog/vector_index.h"

static void entries_close(void *arg)
{
    struct entries *e = arg;
    arena_destroy(e->a);
    buf_deinit(&e->scratch);
}

struct status *entries_open(struct ddl *d, struct arena *a, const Sherd__V1__TableDesc *t,
                            struct entries **out)
{
    struct entries *e = *out = ARENA_NEW(a, struct entries);
    e->t = t;
    e->a = arena_create(0);
    arena_on_free(a, entries_close, e);
    e->layout = row_layout(a, t);
    e->row = ARENA_ARRAY(a, struct datum, t->n_columns);
    e->ordinals = ARENA_ARRAY(a, int, t->n_columns);
    for (size_t c = 0; c < t->n_columns; c++) {
        e->ordinals[c] = (int)c;
    }
    return index_rows_repeat(d, a, t, &e->expressions);
}

struct status *entries_decode(struct entries *e, struct slice stored)
{
    int n = (int)e->t->n_columns;
    arena_reset(e->a);
    e->v = NULL;
    e->n = e->cap = 0;
    return row_decode(stored, e->layout, n, e->ordinals, n, e->row);
}

static struct status *make_key(struct entries *e, const Sherd__V1__IndexDesc *ix, struct slice *out)
{
    buf_clear(&e->scratch);
    TRY(table_index_key(e->t, ix, e->row, &e->scratch));
    *out = arena_copy(e->a, buf_slice(&e->scratch));
    return NULL;
}

static struct status *make_of_index(struct entries *e, const Sherd__V1__IndexDesc *ix)
{
    struct terms terms = {.arena = e->a};
    if (!ix->inverted) {
        TRY(ARENA_ROOM(e->a, e));
        struct index_entry *entry = &e->v[e->n++];
        struct slice value = index_entry_value(e->t, ix, e->key, e->row, &e->scratch);
        entry->value = ix->is_covering ? arena_copy(e->a, value) : value;
        entry->index = ix;
        return make_key(e, ix, &entry->key);
    }
    TRY(index_entry_keys(NULL, e->t, ix, e->row, e->key, &terms)); /* A new index has no tree. */
    for (int i = 0; i < terms.n; i++) {
        TRY(ARENA_ROOM(e->a, e));
        e->v[e->n++] = (struct index_entry){terms.v[i], e->key, ix};
    }
    return NULL;
}

struct status *entries_make(struct entries *e)
{
    TRY(index_rows_fill(e->expressions, e->a, e->row));
    TRY(make_key(e, e->t->indexes[0], &e->key));
    for (size_t i = 1; i < e->t->n_indexes; i++) {
        bool has = true;
        TRY(index_rows_has(e->expressions, e->a, e->t->indexes[i], e->row, &has));
        TRY(has ? make_of_index(e, e->t->indexes[i]) : NULL);
    }
    return NULL;
}
