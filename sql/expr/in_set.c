/* See sql/in_set.h. */
#include "sql/in_set.h"

#include "base/scoped.h"
#include "sql/spill.h"

enum { BLOCK_BYTES = 8192, BLOCK_ROWS_MIN = 32 };

struct in_set {
    struct spill spill;
    uint32_t type;
    bool has_rows, has_null;
    struct row_table table;
    struct tape *sorted; /* or NULL */
    struct {
        struct row **v; /* the first value of each block of the tape; count: its number there */
        int n, cap;
    } fences;
};

static struct status *add_to_table(struct in_set *s, const struct batch *b, int r)
{
    uint64_t hash = row_hash_batch(b, r, NULL, 1);
    struct row *row = row_table_find(&s->table, hash, b, r, 1);
    if (row != NULL) {
        return NULL;
    }
    TRY(row_keep(s->table.a, b, r, &row));
    row->hash = hash;
    return row_table_add(&s->table, row);
}

/* *io_bytes: of the last block. */
static struct status *add_to_tape(struct fiber *f, struct in_set *s, const struct batch *b, int r,
                                  size_t *io_bytes)
{
    int64_t at = tape_rows(s->sorted);
    if (at == 0 ||
        (*io_bytes >= BLOCK_BYTES && at - s->fences.v[s->fences.n - 1]->count >= BLOCK_ROWS_MIN)) {
        TRY(tape_flush(f, s->sorted));
        TRY(ARENA_ROOM(s->table.a, &s->fences));
        TRY(row_keep(s->table.a, b, r, &s->fences.v[s->fences.n]));
        s->fences.v[s->fences.n++]->count = at;
        *io_bytes = 0;
    }
    *io_bytes += sizeof(struct datum) + (type_find(s->type)->is_inline ? 0 : b->cols[0][r].len);
    return tape_put(f, s->sorted, b, r);
}

struct status *in_set_build(struct fiber *f, struct arena *a, struct op *values,
                            struct in_set **out)
{
    struct in_set *s = ARENA_NEW(a, struct in_set);
    s->type = values->types[0];
    spill_init(&s->spill, a);
    TRY(row_table_init(&s->table, spill_store(&s->spill)));
    SCOPED_ARENA(sorting);
    const struct sort_key key = {.type = s->type};
    for (size_t bytes = 0;;) {
        struct batch *b = NULL;
        TRY(op_next(f, values, &b));
        if (b == NULL) {
            *out = s;
            return NULL;
        }
        for (int r = 0; r < b->nrows; r++) {
            s->has_rows = true;
            s->has_null |= b->cols[0][r].is_null;
            if (!b->cols[0][r].is_null) {
                TRY(s->sorted != NULL ? add_to_tape(f, s, b, r, &bytes) : add_to_table(s, b, r));
            }
        }
        if (s->sorted == NULL && spill_is_due(&s->spill, s->table.a)) {
            s->sorted = tape_create(&s->spill, 1, &s->type);
            values = op_sort(sorting, values, 1, &key, -1);
        }
    }
}

static struct status *search_tape(struct fiber *f, struct in_set *s, const struct datum *value,
                                  bool *out)
{
    int block = 0, after = s->fences.n;
    while (after - block > 1) {
        int middle = block + (after - block) / 2;
        *(type_compare(s->type, s->fences.v[middle]->v, value) <= 0 ? &block : &after) = middle;
    }
    int64_t low = s->fences.v[block]->count;
    int64_t high = after < s->fences.n ? s->fences.v[after]->count : tape_rows(s->sorted);
    while (low < high && !*out) {
        int64_t middle = low + (high - low) / 2;
        const struct batch *b = NULL;
        int r = 0;
        TRY(tape_find(f, s->sorted, middle, &b, &r));
        int order = type_compare(s->type, &b->cols[0][r], value);
        low = order < 0 ? middle + 1 : low;
        high = order > 0 ? middle : high;
        *out = order == 0;
    }
    return NULL;
}

struct status *in_set_test(struct fiber *f, struct in_set *s, struct datum value, struct datum *out)
{
    if (value.is_null) {
        *out = s->has_rows ? DATUM_NULL : datum_bool(false);
        return NULL;
    }
    struct datum *column = &value;
    struct batch one = {.ncols = 1, .nrows = 1, .types = &s->type, .cols = &column};
    bool is_in = row_table_find(&s->table, row_hash_batch(&one, 0, NULL, 1), &one, 0, 1) != NULL;
    TRY(!is_in && s->fences.n > 0 ? search_tape(f, s, &value, &is_in) : NULL);
    *out = !is_in && s->has_null ? DATUM_NULL : datum_bool(is_in);
    return NULL;
}
