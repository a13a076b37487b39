/*
 * See handover.h. A run that has several changes, and an UPDATE with an old row among them, goes
 * through three sorters. Any other is given back from the first.
 *
 *   arrived   number of the change                      the change
 *   claims    unique value | TAKES or GIVES             number; for GIVES also the change as a DELETE
 *   leaving   DELETES: number                           the change as a DELETE
 *             REST: number | IS_SPLIT or IS_CHANGE      for IS_CHANGE: the change
 */
#include "handover.h"

#include "base/mem.h"
#include "bulk/sorter.h"
#include "catalog/table.h"
#include "ddl/rows.h"
#include "exec/write/exclusion.h"

enum phase { PHASE_ADD, PHASE_PASS_ON, PHASE_CLAIM, PHASE_MATCH, PHASE_LEAVE };
enum { TAKES, GIVES };
enum { DELETES, REST };
enum { IS_SPLIT, IS_CHANGE };

struct handover {
    struct router *router;
    const struct stream_table *table;
    struct catalog *catalog;
    enum phase phase;
    uint64_t count;
    bool has_old_row;
    struct sorter *arrived, *claims, *leaving;
    struct arena *run_arena, *row_arena;
    struct index_rows *expressions; /* NULL if they could not be analyzed */
    struct buf previous;            /* the last row's key, or the last value that was taken */
    uint64_t taker;                 /* the number of the change that takes it; 0: several do */
    uint64_t last_number;           /* of the last DELETE or IS_SPLIT that has left; 0: none */
    bool has_left_deletes;
    struct buf key, value, old_entry, new_entry;
    struct journal_change change;
};

bool index_needs_handover(const Sherd__V1__IndexDesc *ix)
{
    return ix->unique ||
           (index_is_exclusion(ix) && ix->deferral == SHERD__V1__DEFERRAL__DEFERRAL_NEVER);
}

struct handover *handover_create(struct router *r)
{
    struct handover *h = MEM_NEW(struct handover);
    h->router = r;
    h->arrived = sorter_create(NULL);
    h->claims = sorter_create(NULL);
    h->leaving = sorter_create(NULL);
    h->run_arena = arena_create(0);
    h->row_arena = arena_create(0);
    return h;
}

void handover_destroy(struct handover *h)
{
    if (h == NULL) {
        return;
    }
    sorter_destroy(h->arrived);
    sorter_destroy(h->claims);
    sorter_destroy(h->leaving);
    arena_destroy(h->run_arena);
    arena_destroy(h->row_arena);
    buf_deinit(&h->previous);
    buf_deinit(&h->key);
    buf_deinit(&h->value);
    buf_deinit(&h->old_entry);
    buf_deinit(&h->new_entry);
    mem_free(h);
}

void handover_begin(struct handover *h, const struct stream_table *table, struct catalog *catalog)
{
    h->table = table;
    h->catalog = catalog;
    h->phase = PHASE_ADD;
    h->count = h->last_number = 0;
    h->has_old_row = h->has_left_deletes = false;
}

static struct slice packed(struct handover *h, const struct journal_change *change)
{
    buf_clear(&h->value);
    journal_change_put(&h->value, change);
    return buf_slice(&h->value);
}

static struct slice numbered(struct handover *h, uint64_t number, uint8_t suffix)
{
    buf_clear(&h->key);
    buf_put_u64(&h->key, number);
    buf_put_u8(&h->key, suffix);
    return buf_slice(&h->key);
}

struct status *handover_add(struct fiber *f, struct handover *h,
                            const struct journal_change *change)
{
    h->has_old_row |= change->kind == JOURNAL_UPDATE && change->old.len > 0;
    return sorter_add(f, h->arrived,
                      &(struct sorted){.group = REST,
                                       .key = numbered(h, ++h->count, IS_CHANGE),
                                       .value = packed(h, change)});
}

static struct status *split(struct fiber *f, struct handover *h, uint64_t number,
                            struct slice as_delete)
{
    struct sorted item = {.group = REST, .key = numbered(h, number, IS_SPLIT)};
    TRY(sorter_add(f, h->leaving, &item));
    item.group = DELETES;
    item.value = as_delete;
    return sorter_add(f, h->leaving, &item);
}

/* ---- which values the rows give up and take ---- */

/* `out` stays empty if the row excludes no other from the index. */
static struct status *unique_entry(struct handover *h, const Sherd__V1__IndexDesc *ix,
                                   struct datum *row, struct buf *out)
{
    bool is_in_index = row != NULL && index_needs_handover(ix);
    for (size_t i = 0; is_in_index && !ix->nulls_not_distinct && i < ix->n_columns; i++) {
        is_in_index = !row[ix->columns[i]->ordinal].is_null;
    }
    buf_clear(out);
    if (is_in_index) {
        TRY(index_rows_has(h->expressions, h->row_arena, ix, row, &is_in_index));
    }
    return is_in_index ? index_own_key(&h->table->desc, ix, row, out) : NULL;
}

/* Cuts the row's entry in an exclusion constraint down to the columns that are compared by =. */
static struct status *narrow_to_group(struct handover *h, const Sherd__V1__IndexDesc *ix,
                                      const struct datum *row, struct buf *entry)
{
    struct datum *values = ARENA_ARRAY(h->row_arena, struct datum, ix->n_columns);
    size_t count = 0;
    for (; count < ix->n_columns && strcmp(ix->columns[count]->exclude_op, "=") == 0; count++) {
        values[count] = row[ix->columns[count]->ordinal];
    }
    buf_clear(entry);
    return index_prefix_key(&h->table->desc, ix, (int)count, values, entry);
}

/* `claim` has the note and the value. */
static struct status *add_claim(struct fiber *f, struct handover *h, const Sherd__V1__IndexDesc *ix,
                                const struct datum *row, struct buf *entry, struct sorted claim)
{
    if (entry->len == 0) {
        return NULL;
    }
    if (index_is_exclusion(ix)) {
        TRY(narrow_to_group(h, ix, row, entry));
    }
    buf_put_u8(entry, claim.value.len > 0 ? GIVES : TAKES);
    claim.key = buf_slice(entry);
    return sorter_add(f, h->claims, &claim);
}

/* *out stays NULL without bytes. */
static struct status *row_with_expressions(struct handover *h, struct slice bytes,
                                           struct datum **out)
{
    if (bytes.len == 0) {
        return NULL;
    }
    TRY(stream_table_decode(h->table, bytes, h->row_arena, out));
    return index_rows_fill(h->expressions, h->row_arena, *out);
}

/* `as_delete` is empty if the change may not be split. */
static struct status *add_claims(struct fiber *f, struct handover *h,
                                 const struct journal_change *change, struct slice number,
                                 struct slice as_delete)
{
    const Sherd__V1__TableDesc *t = &h->table->desc;
    struct datum *old_row = NULL, *new_row = NULL;
    arena_reset(h->row_arena);
    TRY(row_with_expressions(h, change->old, &old_row));
    TRY(row_with_expressions(h, change->row, &new_row));
    for (size_t i = 1; i < t->n_indexes; i++) {
        TRY(unique_entry(h, t->indexes[i], old_row, &h->old_entry));
        TRY(unique_entry(h, t->indexes[i], new_row, &h->new_entry));
        if (slice_eq(buf_slice(&h->old_entry), buf_slice(&h->new_entry))) {
            continue;
        }
        TRY(add_claim(f, h, t->indexes[i], new_row, &h->new_entry,
                      (struct sorted){.note = number}));
        if (as_delete.len > 0) {
            TRY(add_claim(f, h, t->indexes[i], old_row, &h->old_entry,
                          (struct sorted){.note = number, .value = as_delete}));
        }
    }
    return NULL;
}

/* Only a row's first change in the run can be split, since its DELETE moves to the front. */
static struct status *claim_step(struct fiber *f, struct handover *h, const struct sorted *item)
{
    struct journal_change change;
    TRY(journal_change_get(item->value, &change));
    TRY(sorter_add(f, h->leaving, item));
    uint64_t number = get_u64(item->key.data);
    bool is_first = number == 1 || !slice_eq(change.key, buf_slice(&h->previous));
    bool may_give = change.kind == JOURNAL_UPDATE && change.old.len > 0;
    buf_clear(&h->previous);
    buf_put_slice(&h->previous, change.key);
    if (change.kind != JOURNAL_INSERT && !may_give) {
        return NULL;
    }
    struct journal_change as_delete = change;
    as_delete.kind = JOURNAL_DELETE;
    as_delete.row = slice_make(NULL, 0);
    struct slice given = may_give && is_first ? packed(h, &as_delete) : slice_make(NULL, 0);
    if (h->expressions == NULL) {
        return given.len > 0 ? split(f, h, number, given) : NULL;
    }
    return add_claims(f, h, &change, item->key, given);
}

static struct status *match_step(struct fiber *f, struct handover *h, const struct sorted *item)
{
    struct slice entry = slice_make(item->key.data, item->key.len - 1);
    uint64_t number = get_u64(item->note.data);
    bool is_taken = slice_eq(entry, buf_slice(&h->previous));
    if (item->key.data[entry.len] == TAKES) {
        h->taker = is_taken ? 0 : number;
        buf_clear(&h->previous);
        buf_put_slice(&h->previous, entry);
        return NULL;
    }
    return is_taken && h->taker != number ? split(f, h, number, item->value) : NULL;
}

/* A row that gives up several values has been split once for each. */
static struct status *leave_step(struct handover *h, const struct sorted *item,
                                 const struct journal_change **out)
{
    uint64_t number = get_u64(item->key.data);
    if (item->group == REST && !h->has_left_deletes) {
        h->has_left_deletes = true;
        h->last_number = 0;
    }
    bool is_known = number == h->last_number;
    if (item->key.data[8] == IS_SPLIT) {
        h->last_number = number;
        if (item->group == REST || is_known) {
            return NULL;
        }
    }
    TRY(journal_change_get(item->value, &h->change));
    if (is_known) {
        h->change.kind = JOURNAL_INSERT;
        h->change.old = slice_make(NULL, 0);
    }
    *out = &h->change;
    return NULL;
}

/* If the expressions of an index cannot be analyzed any more, every UPDATE that may give up a value is
 * split, which no consumer fails on. */
static struct status *begin_claims(struct fiber *f, struct handover *h)
{
    arena_reset(h->run_arena);
    struct ddl d = {.f = f, .router = h->router, .catalog = h->catalog, .a = h->run_arena};
    h->phase = PHASE_CLAIM;
    if (status_consume(index_rows_make(&d, h->run_arena, &h->table->desc, &h->expressions))) {
        h->expressions = NULL;
    }
    return fiber_check(f);
}

struct status *handover_step(struct fiber *f, struct handover *h, const struct journal_change **out,
                             bool *out_is_done)
{
    const struct sorted *item = NULL;
    *out = NULL;
    *out_is_done = false;
    switch (h->phase) {
    case PHASE_ADD:
        h->phase = PHASE_PASS_ON;
        return h->count > 1 && h->has_old_row ? begin_claims(f, h) : NULL;
    case PHASE_CLAIM:
        TRY(sorter_next(f, h->arrived, &item));
        if (item != NULL) {
            return claim_step(f, h, item);
        }
        buf_clear(&h->previous);
        h->phase = PHASE_MATCH;
        return NULL;
    case PHASE_MATCH:
        TRY(sorter_next(f, h->claims, &item));
        if (item != NULL) {
            return match_step(f, h, item);
        }
        h->phase = PHASE_LEAVE;
        return NULL;
    case PHASE_PASS_ON:
    case PHASE_LEAVE:
        TRY(sorter_next(f, h->phase == PHASE_LEAVE ? h->leaving : h->arrived, &item));
        *out_is_done = item == NULL;
        return item != NULL ? leave_step(h, item, out) : NULL;
    }
    return NULL;
}
