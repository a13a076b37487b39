/* Rows of a cursor: see spool.h. */
#include "spool.h"

#include "exec/exec.h"

#include "base/check.h"
#include "base/mem.h"
#include "sql/spill.h"

void spool_init(struct spool *s)
{
    spool_deinit(s);
    s->arena = arena_create(0);
}

void spool_deinit(struct spool *s)
{
    arena_destroy(s->arena);
    mem_free(s->batches);
    mem_free(s->ends);
    *s = (struct spool){0};
}

struct status *spool_add(struct spool *s, const struct batch *b)
{
    if (b->nrows == 0) {
        return NULL;
    }
    struct status *st = arena_reserve(s->arena, batch_bytes(b));
    if (st != NULL) {
        return status_hint(st, "The rows of a cursor are kept in memory when it is SCROLL or WITH "
                               "HOLD, or when its transaction writes before they are read.");
    }
    if (s->count == s->cap) {
        s->cap = s->cap * 2 + 8;
        s->batches = mem_realloc(s->batches, sizeof(*s->batches) * (size_t)s->cap);
        s->ends = mem_realloc(s->ends, sizeof(*s->ends) * (size_t)s->cap);
    }
    TRY(batch_deep_copy(s->arena, b, &s->batches[s->count]));
    s->rows += b->nrows;
    s->ends[s->count++] = s->rows;
    return NULL;
}

const struct batch *spool_find(const struct spool *s, int64_t at, int *out_row)
{
    ASSERT(at >= 0 && at < s->rows);
    int low = 0, high = s->count - 1;
    while (low < high) {
        int middle = low + (high - low) / 2;
        if (s->ends[middle] > at) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    *out_row = (int)(at - (s->ends[low] - s->batches[low]->nrows));
    return s->batches[low];
}

struct status *spool_put(struct fiber *f, struct spool *s, const struct batch *b)
{
    if (s->spill == NULL) {
        s->spill = ARENA_NEW(s->arena, struct spill);
        spill_init(s->spill, s->arena);
    }
    if (s->tape == NULL && spill_is_due(s->spill, s->arena)) {
        s->tape = tape_create(s->spill, b->ncols, b->types);
    }
    if (s->tape == NULL) {
        return spool_add(s, b);
    }
    int64_t kept = s->rows - tape_rows(s->tape);
    struct status *st = tape_put_batch(f, s->tape, b);
    s->rows = kept + tape_rows(s->tape);
    return st;
}

struct status *spool_get(struct fiber *f, struct spool *s, int64_t at, const struct batch **out,
                         int *out_row)
{
    int64_t kept = s->rows - (s->tape != NULL ? tape_rows(s->tape) : 0);
    if (at >= kept) {
        return tape_find(f, s->tape, at - kept, out, out_row);
    }
    *out = spool_find(s, at, out_row);
    return NULL;
}
