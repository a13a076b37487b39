/*
 * See handover.h. Each phase reads one sorter, and fills later ones. A run in which no row gives up a
 * value to another is given back from the first.
 *
 *   sorter     group   key                               value, note
 *   ARRIVED    table   the row's new key                 the change
 *   CLAIMS     table   index entry | TAKES or GIVES      the range if any, number | 0 | group
 *              table   group | TAKES or GIVES            the row, number | place of the index | group
 *   PAIRS              number of the taker | the giver
 *   NUMBERED           number | IS_SPLIT or IS_CHANGE    for IS_CHANGE: the change
 *   LEAVING    table   level | number                    the change; deletes that go first have group 0
 *
 * Two claims can conflict only within a *group*. That is the whole entry of a unique index, and the columns
 * of an exclusion constraint that are compared by =. The second form of a claim is for the constraints
 * whose conflicts no sort order finds. Each giver is then compared with all takers of its group.
 */
#include "handover.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/turn.h"
#include "bulk/sorter.h"
#include "catalog/table.h"
#include "ddl/rows.h"
#include "exec/write/exclusion.h"
#include "precedence.h"
#include "rivals.h"

enum phase { ARRIVED, CLAIMS, PAIRS, NUMBERED, LEAVING, PHASE_COUNT };
enum side { TAKES, GIVES };
enum { IS_SPLIT, IS_CHANGE };
enum { GROUP_OFFSET = 12 }; /* in the note of a claim */

struct taker {
    struct taker *next;
    uint64_t number;
    struct datum *row; /* only the columns of the index are valid */
};

struct handover {
    struct router *router;
    struct stream_descriptors *descriptors;
    enum phase phase;
    struct sorter *sorters[PHASE_COUNT];
    uint64_t count, number; /* of the changes that were added; of the last one that was numbered */
    bool has_old_row, has_given_up;
    struct precedence precedence;

    const struct stream_table *table; /* of the last change that was numbered, or NULL */
    struct index_rows *expressions;   /* of that table; NULL if they could not be analyzed */
    struct buf moved;                 /* the DELETE of a changed key, until its INSERT follows */
    struct buf previous;              /* the table and the key of the last row, or the last group */
    struct last_claim {               /* of each side in that group */
        uint64_t number;              /* 0: there is none */
        struct buf range;
    } last[2];
    bool has_rival_takers; /* in that group, so that the last one does not stand for all */
    uint64_t split;        /* the last change that was marked as split */
    uint32_t level;        /* of the last change that was placed */

    struct rivals *rivals; /* for a group whose rows are compared in pairs; else NULL */
    struct taker *takers;  /* of that group */

    struct arena *table_arena, *row_arena, *group_arena;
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
    for (int i = 0; i < PHASE_COUNT; i++) {
        h->sorters[i] = sorter_create(NULL);
    }
    h->table_arena = arena_create(0);
    h->row_arena = arena_create(0);
    h->group_arena = arena_create(0);
    return h;
}

void handover_destroy(struct handover *h)
{
    if (h == NULL) {
        return;
    }
    for (int i = 0; i < PHASE_COUNT; i++) {
        sorter_destroy(h->sorters[i]);
    }
    precedence_deinit(&h->precedence);
    arena_destroy(h->table_arena);
    arena_destroy(h->row_arena);
    arena_destroy(h->group_arena);
    buf_deinit(&h->moved);
    buf_deinit(&h->previous);
    buf_deinit(&h->last[TAKES].range);
    buf_deinit(&h->last[GIVES].range);
    buf_deinit(&h->key);
    buf_deinit(&h->value);
    buf_deinit(&h->old_entry);
    buf_deinit(&h->new_entry);
    mem_free(h);
}

void handover_begin(struct handover *h, struct stream_descriptors *descriptors)
{
    h->descriptors = descriptors;
    h->table = NULL;
    h->phase = ARRIVED;
    h->count = h->number = h->split = 0;
    h->has_old_row = h->has_given_up = false;
}

static struct slice packed(struct handover *h, const struct journal_change *change)
{
    buf_clear(&h->value);
    journal_change_put(&h->value, change);
    return buf_slice(&h->value);
}

static struct slice key_of(struct handover *h, uint64_t first, uint64_t second)
{
    buf_clear(&h->key);
    buf_put_u64(&h->key, first);
    buf_put_u64(&h->key, second);
    return buf_slice(&h->key);
}

/* Whether the last call of this phase had other arguments. */
static bool is_new(struct handover *h, uint32_t table_id, struct slice bytes)
{
    buf_clear(&h->key);
    buf_put_u32(&h->key, table_id);
    buf_put_slice(&h->key, bytes);
    bool is_same = slice_eq(buf_slice(&h->key), buf_slice(&h->previous));
    buf_clear(&h->previous);
    buf_put_slice(&h->previous, buf_slice(&h->key));
    return !is_same;
}

/* The sorter is stable, so the DELETE of a changed key comes out just before its INSERT. */
struct status *handover_add(struct fiber *f, struct handover *h,
                            const struct journal_change *change)
{
    h->count++;
    h->has_old_row |= change->is_early || (change->kind == JOURNAL_UPDATE && change->old.len > 0);
    return sorter_add(f, h->sorters[ARRIVED],
                      &(struct sorted){.group = change->table_id,
                                       .key = change->is_early ? change->row : change->key,
                                       .value = packed(h, change)});
}

static struct status *split(struct fiber *f, struct handover *h, uint64_t number)
{
    return sorter_add(f, h->sorters[NUMBERED],
                      &(struct sorted){.key = key_of(h, number, IS_SPLIT)});
}

/* An order may exist, but it is not searched for. */
static struct status *give_up(struct fiber *f, struct handover *h, uint64_t number)
{
    h->has_given_up = true;
    return split(f, h, number);
}

bool handover_has_given_up(const struct handover *h)
{
    return h->has_given_up;
}

static struct status *delete_first(struct fiber *f, struct handover *h,
                                   struct journal_change change)
{
    change.kind = JOURNAL_DELETE;
    change.row = slice_make(NULL, 0);
    return sorter_add(f, h->sorters[LEAVING],
                      &(struct sorted){.key = key_of(h, 0, 0), .value = packed(h, &change)});
}

/* ---- which values the rows give up and take ---- */

/* `out` stays empty if the row excludes no other from the index. */
static struct status *unique_entry(struct handover *h, const Sherd__V1__IndexDesc *ix,
                                   struct datum *row, struct buf *out)
{
    bool is_in_index = row != NULL && (ix->primary || index_needs_handover(ix));
    for (size_t i = 0; is_in_index && !ix->nulls_not_distinct && i < ix->n_columns; i++) {
        is_in_index = !row[ix->columns[i]->ordinal].is_null;
    }
    buf_clear(out);
    if (is_in_index && !ix->primary) {
        TRY(index_rows_has(h->expressions, h->row_arena, ix, row, &is_in_index));
    }
    return is_in_index ? index_own_key(&h->table->desc, ix, row, out) : NULL;
}

static struct status *add_claim(struct fiber *f, struct handover *h, uint32_t place,
                                const struct datum *row, struct slice row_bytes, enum side side)
{
    const Sherd__V1__TableDesc *t = &h->table->desc;
    const Sherd__V1__IndexDesc *ix = t->indexes[place];
    struct buf *entry = side == TAKES ? &h->new_entry : &h->old_entry;
    if (entry->len == 0) {
        return NULL;
    }
    struct datum *values = ARENA_ARRAY(h->row_arena, struct datum, ix->n_columns);
    size_t count = 0;
    for (; count < ix->n_columns &&
           (!index_is_exclusion(ix) || strcmp(ix->columns[count]->exclude_op, "=") == 0);
         count++) {
        values[count] = row[ix->columns[count]->ordinal];
    }
    buf_clear(&h->key);
    TRY(index_prefix_key(t, ix, (int)count, values, &h->key));
    const Sherd__V1__IndexColumn *last = ix->columns[ix->n_columns - 1];
    type_oid type = t->columns[last->ordinal]->type;
    bool has_range = count + 1 == ix->n_columns && strcmp(last->exclude_op, "&&") == 0 &&
                     range_of(range_subtype(type)) == type;
    bool needs_pairs = count < ix->n_columns && !has_range;
    struct slice value = needs_pairs ? row_bytes : slice_make(NULL, 0);
    buf_clear(&h->value);
    buf_put_u64(&h->value, h->number);
    buf_put_u32(&h->value, needs_pairs ? place : 0);
    buf_put_slice(&h->value, buf_slice(&h->key));
    struct buf *key = has_range ? entry : &h->key;
    buf_put_u8(key, side);
    return sorter_add(
        f, h->sorters[CLAIMS],
        &(struct sorted){.group = t->id,
                         .key = buf_slice(key),
                         .value = has_range ? datum_slice(&row[last->ordinal]) : value,
                         .note = buf_slice(&h->value)});
}

/* *out stays NULL without bytes. */
static struct status *row_with_expressions(struct handover *h, struct slice bytes,
                                           struct datum **out)
{
    if (bytes.len == 0) {
        return NULL;
    }
    TRY(stream_table_decode(h->table, bytes, h->row_arena, out));
    return h->table->needs_handover ? index_rows_fill(h->expressions, h->row_arena, *out) : NULL;
}

static struct status *add_claims(struct fiber *f, struct handover *h,
                                 const struct journal_change *change, bool may_give)
{
    const Sherd__V1__TableDesc *t = &h->table->desc;
    struct datum *old_row = NULL, *new_row = NULL;
    arena_reset(h->row_arena);
    TRY(row_with_expressions(h, change->old, &old_row));
    TRY(row_with_expressions(h, change->row, &new_row));
    for (size_t i = t->hidden_primary_key ? 1 : 0; i < t->n_indexes; i++) {
        TRY(unique_entry(h, t->indexes[i], old_row, &h->old_entry));
        TRY(unique_entry(h, t->indexes[i], new_row, &h->new_entry));
        if (slice_eq(buf_slice(&h->old_entry), buf_slice(&h->new_entry))) {
            continue;
        }
        TRY(add_claim(f, h, (uint32_t)i, new_row, change->row, TAKES));
        if (may_give) {
            TRY(add_claim(f, h, (uint32_t)i, old_row, change->old, GIVES));
        }
    }
    return NULL;
}

static struct status *use_table(struct fiber *f, struct handover *h, uint32_t id)
{
    if (h->table != NULL && h->table->desc.id == id) {
        return NULL;
    }
    TRY(stream_descriptors_table(h->descriptors, id, &h->table));
    arena_reset(h->table_arena);
    struct ddl d = {.f = f,
                    .router = h->router,
                    .catalog = stream_descriptors_catalog(h->descriptors),
                    .a = h->table_arena};
    if (!h->table->needs_handover ||
        status_consume(index_rows_repeat(&d, h->table_arena, &h->table->desc, &h->expressions))) {
        h->expressions = NULL;
    }
    return fiber_check(f);
}

/* Makes an UPDATE of the change if it is the INSERT that h->moved waits for. It may be NULL. */
static struct status *join_moved(struct fiber *f, struct handover *h, struct journal_change *io)
{
    struct journal_change moved;
    if (h->moved.len == 0) {
        return NULL;
    }
    TRY(journal_change_get(buf_slice(&h->moved), &moved));
    h->moved.len = 0; /* The bytes stay until the next one comes. */
    if (io == NULL || io->kind != JOURNAL_INSERT || io->table_id != moved.table_id ||
        !slice_eq(io->key, moved.row)) {
        return delete_first(f, h, moved);
    }
    io->kind = JOURNAL_UPDATE;
    io->old = moved.old;
    return NULL;
}

/* Only a row's first change in the run gives values up, since the DELETE of a split moves to the front. */
static struct status *claim_step(struct fiber *f, struct handover *h, const struct sorted *item)
{
    struct journal_change change;
    TRY(journal_change_get(item->value, &change));
    TRY(join_moved(f, h, &change));
    if (change.is_early) {
        buf_put_slice(&h->moved, item->value);
        return NULL;
    }
    TRY(sorter_add(
        f, h->sorters[NUMBERED],
        &(struct sorted){.key = key_of(h, ++h->number, IS_CHANGE), .value = packed(h, &change)}));
    bool has_old_row = change.kind == JOURNAL_UPDATE && change.old.len > 0;
    bool may_give = is_new(h, change.table_id, change.key) && has_old_row;
    if (change.kind != JOURNAL_INSERT && !has_old_row) {
        return NULL;
    }
    TRY(use_table(f, h, change.table_id));
    /* Without its expressions no order can be found, but no consumer fails on a split. */
    if (h->table->needs_handover && h->expressions == NULL) {
        return may_give ? give_up(f, h, h->number) : NULL;
    }
    return add_claims(f, h, &change, may_give);
}

/* ---- the order ---- */

static struct status *may_conflict(struct handover *h, const struct last_claim *last,
                                   struct slice range, bool *out)
{
    *out = last->number != 0;
    if (!*out || range.len == 0) {
        return NULL;
    }
    arena_reset(h->row_arena);
    return range_overlap(h->row_arena, datum_bytes(buf_slice(&last->range)), datum_bytes(range),
                         out);
}

static struct status *keep_taker(struct handover *h, const Sherd__V1__IndexDesc *ix,
                                 uint64_t number, const struct datum *row)
{
    const Sherd__V1__TableDesc *t = &h->table->desc;
    TRY(arena_reserve(h->group_arena, t->n_columns * sizeof(*row)));
    struct taker *x = ARENA_NEW(h->group_arena, struct taker);
    *x = (struct taker){h->takers, number, ARENA_ARRAY(h->group_arena, struct datum, t->n_columns)};
    for (size_t i = 0; i < ix->n_columns; i++) {
        uint32_t ordinal = ix->columns[i]->ordinal;
        x->row[ordinal] = datum_copy(h->group_arena, t->columns[ordinal]->type, &row[ordinal]);
    }
    h->takers = x;
    return NULL;
}

/* All takers of a group come before its givers. */
static struct status *match_pairs(struct fiber *f, struct handover *h, const struct sorted *item,
                                  uint32_t place, enum side side)
{
    uint64_t number = get_u64(item->note.data);
    struct datum *row = NULL;
    TRY(use_table(f, h, item->group));
    const Sherd__V1__TableDesc *t = &h->table->desc;
    if (h->expressions == NULL) {
        return side == GIVES ? give_up(f, h, number) : NULL;
    }
    if (h->rivals == NULL) {
        struct plan_env env = env_of_system(h->router, stream_descriptors_catalog(h->descriptors),
                                            t->database_id, EXEMPT_STORED_VALUES);
        arena_reset(h->group_arena);
        h->takers = NULL;
        TRY(rivals_prepare(f, &env, t, t->indexes[place], h->group_arena, &h->rivals));
    }
    arena_reset(h->row_arena);
    TRY(row_with_expressions(h, item->value, &row));
    ASSERT(row != NULL);
    if (side == TAKES) {
        return keep_taker(h, t->indexes[place], number, row);
    }
    for (const struct taker *x = h->takers; x != NULL; x = x->next) {
        bool conflicts = false;
        TRY(rivals_conflict(h->rivals, x->row, row, &conflicts));
        if (conflicts && x->number != number) {
            TRY(sorter_add(f, h->sorters[PAIRS],
                           &(struct sorted){.key = key_of(h, x->number, number)}));
        }
        TRY(turn_share(f));
    }
    return NULL;
}

/* The claims of one side exclude each other, and ranges come in the order of their lower bounds. So of
 * all earlier claims, only the last one of the other side can conflict. */
static struct status *match_step(struct fiber *f, struct handover *h, const struct sorted *item)
{
    enum side side = item->key.data[item->key.len - 1];
    uint64_t number = get_u64(item->note.data);
    if (is_new(h, item->group,
               slice_make(item->note.data + GROUP_OFFSET, item->note.len - GROUP_OFFSET))) {
        h->last[TAKES].number = h->last[GIVES].number = 0;
        h->has_rival_takers = false;
        h->rivals = NULL;
    }
    uint32_t place = get_u32(item->note.data + sizeof(number));
    if (place != 0) {
        return match_pairs(f, h, item, place, side);
    }
    bool conflicts[2];
    TRY(may_conflict(h, &h->last[TAKES], item->value, &conflicts[TAKES]));
    TRY(may_conflict(h, &h->last[GIVES], item->value, &conflicts[GIVES]));
    h->has_rival_takers |= side == TAKES && conflicts[TAKES];
    h->last[side].number = number;
    buf_clear(&h->last[side].range);
    buf_put_slice(&h->last[side].range, item->value);
    if (side == GIVES && h->has_rival_takers) {
        return give_up(f, h, number);
    }
    uint64_t taker = h->last[TAKES].number, giver = h->last[GIVES].number;
    if (!conflicts[side == TAKES ? GIVES : TAKES] || taker == giver) {
        return NULL;
    }
    return sorter_add(f, h->sorters[PAIRS], &(struct sorted){.key = key_of(h, taker, giver)});
}

static struct status *pair_step(struct fiber *f, struct handover *h, const struct sorted *item)
{
    uint64_t taker = get_u64(item->key.data), giver = get_u64(item->key.data + sizeof(taker));
    (void)f;
    return precedence_add(&h->precedence, giver, taker);
}

/* The changes of one row keep their order. */
static struct status *place_step(struct fiber *f, struct handover *h, const struct sorted *item)
{
    uint64_t number = get_u64(item->key.data);
    if (item->value.len == 0) {
        h->split = number;
        return NULL;
    }
    struct journal_change change;
    TRY(journal_change_get(item->value, &change));
    if (number == h->split) {
        TRY(delete_first(f, h, change));
        change.kind = JOURNAL_INSERT;
        change.old = slice_make(NULL, 0);
    }
    uint32_t level = precedence_level(&h->precedence, number);
    if (is_new(h, change.table_id, change.key) || level > h->level) {
        h->level = level;
    }
    return sorter_add(f, h->sorters[LEAVING],
                      &(struct sorted){.group = change.table_id,
                                       .key = key_of(h, h->level, number),
                                       .value = packed(h, &change)});
}

struct status *handover_step(struct fiber *f, struct handover *h, const struct journal_change **out,
                             bool *out_is_done)
{
    static struct status *(*const steps[])(struct fiber *, struct handover *,
                                           const struct sorted *) = {[ARRIVED] = claim_step,
                                                                     [CLAIMS] = match_step,
                                                                     [PAIRS] = pair_step,
                                                                     [NUMBERED] = place_step};
    const struct sorted *item = NULL;
    uint64_t in_cycle = 0;
    bool is_last = h->phase == LEAVING || h->count == 1 || !h->has_old_row;
    *out = NULL;
    *out_is_done = false;
    if (h->phase == NUMBERED && precedence_step(&h->precedence, &in_cycle)) {
        return in_cycle != 0 ? split(f, h, in_cycle) : NULL;
    }
    TRY(sorter_next(f, h->sorters[h->phase], &item));
    if (item != NULL && !is_last) {
        return steps[h->phase](f, h, item);
    }
    if (item != NULL) {
        *out = &h->change;
        return journal_change_get(item->value, &h->change);
    }
    if (is_last) {
        precedence_deinit(&h->precedence);
        *out_is_done = true;
        return NULL;
    }
    h->phase++;
    buf_clear(&h->previous);
    return join_moved(f, h, NULL);
}
