/*
 * Join: one side, usually the right one, is kept in memory, hashed by its key columns; the other one
 * streams past it.
 *
 * For each streamed batch candidate pairs are gathered, up to a batch of them at a time, the residual
 * predicate is evaluated over the pairs, and what passes is given out. The rows of both sides remember
 * whether they matched. A streamed row that did not comes in its place, and a kept one at the end. A
 * NULL key matches nothing. Without keys all kept rows are in one chain (nested loop).
 *
 * The table has a slot for each distinct hash, with the chain of the rows that have it. So a streamed
 * row visits no other rows than its likely partners. The hash of one integer is a permutation of the
 * integers: it stands for the key, and the rows' keys are not compared.
 *
 * When the kept side passes its share of memory, both sides are split by their keys and joined part
 * by part (sql/spill.h). Where that cannot help (no keys, or all the same), it is taken block by block,
 * and the other side streams past each block from a tape.
 */
#include "sql/join.h"

#include "base/turn.h"
#include "batch_keys.h"
#include "sql/spill.h"

enum { LINKS_A_TURN = 16384, SLOTS_AHEAD = 16 };

/* row.count of kept rows */
enum { UNMATCHED, MATCHED, NULL_KEY };

enum phase { LOADING, STREAMING, GIVING_KEPT, DONE };

struct side {
    int input; /* 0: left, 1: right */
    const int *keys;
    int first, ncols; /* among the columns of a pair */
    bool gives_unmatched;
    bool matches_once; /* the left side of SEMI and ANTI: one partner decides */
};

/* Open addressing with linear probing. At least half of the slots are empty. */
struct slot {
    uint64_t hash;
    struct row *first; /* NULL: the slot is empty */
};

struct op_join {
    struct op_base base;
    enum join_kind kind;
    struct side kept, streamed;
    int nkeys;
    struct expr *residual;
    bool *in_residual; /* by column of a pair: whether the residual reads it */
    int most_pairs; /* in a batch; 1 if the residual is volatile, so that its calls keep their order */
    join_watcher watcher;
    void *watcher_ctx;
    enum phase phase;

    struct arena *store; /* of the kept rows */
    struct slot *slots;
    size_t nslots;
    struct row **all; /* in order of arrival */
    size_t nall, cap_all;
    size_t given;    /* GIVING_KEPT: how far */
    size_t nwaiting; /* rows that may find a partner and have none yet */

    struct op *stream;
    struct batch *batch;   /* the one in work, borrowed; or NULL */
    struct arena *probing; /* of its keys and flags */
    struct batch_keys keys;
    struct slot **found; /* by row: the slot of its hash, or an empty one */
    bool compares_keys;  /* equal hashes do not prove equal keys */
    bool *matched;
    int at;            /* its row in work */
    struct row **link; /* to that row's next candidate; NULL: not begun */

    struct spill spill;
    struct split *split;
    bool is_last_block;
    struct tape *again;    /* the streamed side, when there are several blocks */
    uint8_t *ever_matched; /* a bit for each of its rows */
    size_t ever_size;
    size_t position; /* of `batch` among them */
};

/* ---- the kept side ---- */

static struct status *keep_batch(struct op_join *o, const struct batch *in)
{
    if (o->nall + (size_t)in->nrows > o->cap_all) {
        size_t cap = o->cap_all * 2 + (size_t)in->nrows;
        TRY(arena_reserve(o->store, cap * sizeof(*o->all)));
        struct row **all = arena_alloc(o->store, cap * sizeof(*o->all));
        TRY(turn_copy(all, o->all, o->nall * sizeof(*o->all)));
        o->all = all;
        o->cap_all = cap;
    }
    struct batch_keys keys;
    TRY(batch_keys_init(&keys, op_scratch(&o->base), in, o->kept.keys, o->nkeys));
    for (int r = 0; r < in->nrows; r++) {
        if (!keys.has_null[r] || o->kept.gives_unmatched) {
            struct row *row = NULL;
            TRY(row_keep(o->store, in, r, &row));
            row->hash = keys.hashes[r];
            row->count = keys.has_null[r] ? NULL_KEY : UNMATCHED;
            o->all[o->nall++] = row;
        }
    }
    return NULL;
}

/* By the lower half of the hash, because the rows of a part of a split share their upper bits. */
static inline struct slot *home_slot(const struct op_join *o, uint64_t hash)
{
    return &o->slots[(unsigned __int128)(hash << 32 | hash >> 32) * o->nslots >> 64];
}

/* The slot of the hash, or the empty one where it belongs. */
static inline struct slot *find_slot(const struct op_join *o, uint64_t hash)
{
    struct slot *s = home_slot(o, hash);
    while (s->first != NULL && s->hash != hash) {
        s = s + 1 < o->slots + o->nslots ? s + 1 : o->slots;
    }
    return s;
}

/* A streamed row meets its partners in the order in which they came. */
static struct status *link_rows(struct fiber *f, struct op_join *o)
{
    o->nslots = o->nkeys > 0 && o->nall > 0 ? o->nall * 2 : 2;
    TRY(arena_reserve(o->store, o->nslots * sizeof(struct slot)));
    o->slots = ARENA_ARRAY(o->store, struct slot, o->nslots);
    for (size_t i = o->nall; i-- > 0;) {
        struct row *row = o->all[i];
        if (i >= SLOTS_AHEAD * 2) {
            __builtin_prefetch(o->all[i - SLOTS_AHEAD * 2]);
            __builtin_prefetch(home_slot(o, o->all[i - SLOTS_AHEAD]->hash));
        }
        if (row->count != NULL_KEY) {
            struct slot *s = find_slot(o, row->hash);
            row->next = s->first;
            *s = (struct slot){row->hash, row};
            o->nwaiting++;
        }
        TRY(i % LINKS_A_TURN == LINKS_A_TURN - 1 ? turn_share(f) : NULL);
    }
    return NULL;
}

/* Moves what is left of an input to the split. */
static struct status *split_side(struct fiber *f, struct op_join *o, const struct side *s)
{
    for (uint64_t spread = 0;;) {
        struct batch *in = NULL;
        TRY(op_turn(f, &o->base));
        TRY(op_next(f, o->base.inputs[s->input], &in));
        if (in == NULL) {
            return split_flush(f, o->split);
        }
        struct batch_keys keys;
        TRY(batch_keys_init(&keys, op_scratch(&o->base), in, s->keys, o->nkeys));
        for (int r = 0; r < in->nrows; r++) {
            spread += 0x9e3779b97f4a7c15u; /* what matches nothing may go to any part */
            uint64_t hash = keys.has_null[r] ? spread : keys.hashes[r];
            TRY(tape_put(f, split_tape(o->split, s->input, hash), in, r));
        }
    }
}

static struct status *split_both(struct fiber *f, struct op_join *o)
{
    o->split = split_create(&o->spill, o->base.inputs[0], o->base.inputs[1]);
    for (size_t i = 0; i < o->nall; i++) {
        TRY(tape_put_row(f, split_tape(o->split, o->kept.input, o->all[i]->hash), o->all[i]));
    }
    arena_reset(o->store);
    TRY(split_side(f, o, &o->kept));
    return split_side(f, o, &o->streamed);
}

static struct op *join_of_part(struct op_base *parent, struct arena *a, struct op *left,
                               struct op *right, int depth)
{
    const struct op_join *o = (struct op_join *)parent;
    struct op *op =
        op_join(a, parent->ctx, o->kind, left, right, o->nkeys, NULL, NULL, o->residual);
    struct op_join *part = (struct op_join *)op;
    part->kept = o->kept;
    part->streamed = o->streamed;
    part->spill.depth = split_is_futile(o->split, o->kept.input) ? SPILL_DEPTH_MAX : depth;
    return op;
}

static struct status *begin_stream(struct fiber *f, struct op_join *o)
{
    o->stream = o->base.inputs[o->streamed.input];
    if (o->again != NULL) {
        o->stream = op_tape(o->store, o->again);
    } else if (!o->is_last_block) {
        o->again = tape_create(&o->spill, o->stream->ncols, o->stream->types);
    } else if (o->watcher != NULL) {
        o->watcher(o->watcher_ctx, o->all, o->nall);
    }
    o->phase = o->nall > 0 || o->streamed.gives_unmatched ? STREAMING : DONE;
    return link_rows(f, o);
}

/* One batch of the kept side. */
static struct status *load(struct fiber *f, struct op_join *o)
{
    struct batch *in = NULL;
    TRY(op_next(f, o->base.inputs[o->kept.input], &in));
    o->is_last_block = in == NULL;
    if (in == NULL) {
        return begin_stream(f, o);
    }
    TRY(op_budget_hint(keep_batch(o, in), "inner side of the join"));
    if (o->nall == 0 || o->spill.owner == NULL ||
        !temp_is_due(o->spill.owner, arena_used(o->store))) {
        return NULL;
    }
    return o->nkeys > 0 && o->spill.depth < SPILL_DEPTH_MAX ? split_both(f, o) : begin_stream(f, o);
}

static void end_block(struct op_join *o)
{
    o->phase = o->is_last_block ? DONE : LOADING;
    if (!o->is_last_block) {
        arena_reset(o->store);
        o->all = NULL;
        o->nall = o->cap_all = o->given = o->nwaiting = o->position = 0;
    }
}

/* ---- pairs ---- */

/* A side or a kept row that is NULL here is extended by NULLs. */
struct pairs {
    int *streamed; /* rows of the batch */
    struct row **kept;
    int n;
};

static void fill_column(const struct op_join *o, struct pairs p, int column, struct datum *out)
{
    bool is_kept = column >= o->kept.first && column < o->kept.first + o->kept.ncols;
    if (is_kept && p.kept != NULL) {
        for (int k = 0, c = column - o->kept.first; k < p.n; k++) {
            out[k] = p.kept[k] != NULL ? p.kept[k]->v[c] : DATUM_NULL;
        }
    } else if (!is_kept && p.streamed != NULL) {
        const struct datum *values = o->batch->cols[column - o->streamed.first];
        for (int k = 0; k < p.n; k++) {
            out[k] = values[p.streamed[k]];
        }
    } else {
        for (int k = 0; k < p.n; k++) {
            out[k] = DATUM_NULL;
        }
    }
}

/* Whether the pairs have consecutive rows of the streamed batch, each once. */
static bool is_consecutive(struct pairs p)
{
    int k = 0;
    while (p.streamed != NULL && k < p.n && p.streamed[k] == p.streamed[0] + k) {
        k++;
    }
    return k == p.n;
}

/* The first ncols columns of the pairs, or those of them that are wanted; NULL without any pairs. */
static struct status *pairs_batch(const struct op_join *o, struct arena *a, struct pairs p,
                                  int ncols, const bool *is_wanted, struct batch **out)
{
    *out = NULL;
    if (p.n == 0) {
        return NULL;
    }
    TRY(arena_reserve(a, sizeof(struct datum) * (size_t)p.n * (size_t)ncols));
    struct batch *b = *out = batch_shell(a, ncols, o->base.op.types, p.n);
    bool borrows = is_consecutive(p);
    for (int c = 0; c < ncols; c++) {
        int streamed = c - o->streamed.first;
        if (borrows && streamed >= 0 && streamed < o->streamed.ncols) {
            b->cols[c] = o->batch->cols[streamed] + p.streamed[0];
        } else if (is_wanted == NULL || is_wanted[c]) {
            b->cols[c] = arena_alloc(a, sizeof(struct datum) * (size_t)p.n);
            fill_column(o, p, c, b->cols[c]);
        }
    }
    return NULL;
}

/* Candidates of the row in work. False: p has `most` pairs, and there may be more. */
static inline bool gather_row(struct op_join *o, struct pairs *p, int most)
{
    int at = o->at;
    if (o->keys.has_null[at] || (o->streamed.matches_once && o->matched[at])) {
        return true;
    }
    struct row **link = o->link != NULL ? o->link : &o->found[at]->first;
    for (struct row *row = *link; row != NULL; row = *link) {
        if (p->n == most) {
            o->link = link;
            return false;
        }
        if (o->kept.matches_once && row->count == MATCHED) {
            if (row->next == NULL) { /* it stays, so that its slot does not look empty */
                break;
            }
            *link = row->next; /* decided: nobody needs to pass it again */
            continue;
        }
        link = &row->next;
        if (!o->compares_keys || batch_keys_equal(&o->keys, at, row, o->kept.keys)) {
            p->streamed[p->n] = at;
            p->kept[p->n++] = row;
            if (o->streamed.matches_once && o->residual == NULL) {
                break;
            }
        }
    }
    return true;
}

/* Candidates -> pairs that are given out, with the flags set. */
static struct status *judge(struct op_join *o, struct arena *a, struct pairs *p)
{
    int *sel = NULL, n = p->n, passed = 0;
    if (o->residual != NULL && n > 0) {
        struct eval_ctx ctx = op_eval_ctx(&o->base, a);
        struct batch *b = NULL;
        TRY(batch_sel(a, n, &sel));
        TRY(pairs_batch(o, a, *p, o->kept.ncols + o->streamed.ncols, o->in_residual, &b));
        TRY(expr_filter(&ctx, o->residual, b, sel, &n));
    }
    for (int k = 0; k < n; k++) {
        int at = p->streamed[sel != NULL ? sel[k] : k];
        struct row *row = p->kept[sel != NULL ? sel[k] : k];
        p->streamed[passed] = at;
        p->kept[passed] = row;
        passed += !(o->streamed.matches_once && o->matched[at]) &&
                  !(o->kept.matches_once && row->count == MATCHED);
        o->matched[at] = true;
        o->nwaiting -= row->count == UNMATCHED;
        row->count = MATCHED;
    }
    p->n = o->kind == JOIN_ANTI ? 0 : passed;
    return NULL;
}

/* Puts the finished rows from `first` on that have no partner between the pairs. */
static void add_unmatched(const struct op_join *o, int first, struct pairs *p)
{
    int from = p->n;
    for (int r = first; r < o->at; r++) {
        p->n += !o->matched[r];
    }
    for (int r = o->at - 1, to = p->n; to > from; r--) {
        while (from > 0 && p->streamed[from - 1] > r) {
            p->streamed[--to] = p->streamed[--from];
            p->kept[to] = p->kept[from];
        }
        if (!o->matched[r]) {
            p->streamed[--to] = r;
            p->kept[to] = NULL;
        }
    }
}

static struct status *give_matches(struct op_join *o, struct arena *a, struct batch **out)
{
    struct pairs p = {.streamed = arena_alloc(a, sizeof(int) * BATCH_ROWS),
                      .kept = arena_alloc(a, sizeof(struct row *) * BATCH_ROWS)};
    bool gives_unmatched = o->streamed.gives_unmatched && o->is_last_block;
    int first = o->at;
    int room = BATCH_ROWS; /* for candidates; a row without any takes the place of one */
    for (; o->at < o->batch->nrows && p.n < room; o->at++) {
        int before = p.n;
        if (!gather_row(o, &p, room < o->most_pairs ? room : o->most_pairs)) {
            break;
        }
        o->link = NULL;
        room -= gives_unmatched && p.n == before;
    }
    TRY(judge(o, a, &p));
    if (gives_unmatched) {
        add_unmatched(o, first, &p);
    }
    return pairs_batch(o, a, p, o->base.op.ncols, NULL, out);
}

static struct status *give_unmatched_kept(struct op_join *o, struct arena *a, struct batch **out)
{
    if (!o->kept.gives_unmatched || o->given == o->nall) {
        end_block(o);
        return NULL;
    }
    struct pairs p = {.kept = arena_alloc(a, sizeof(struct row *) * BATCH_ROWS)};
    for (; o->given < o->nall && p.n < BATCH_ROWS; o->given++) {
        p.kept[p.n] = o->all[o->given];
        p.n += o->all[o->given]->count != MATCHED;
    }
    return pairs_batch(o, a, p, o->base.op.ncols, NULL, out);
}

/* ---- the streamed side ---- */

/* Brings together what the batch's rows have met in this block and in earlier ones. */
static struct status *merge_matches(struct op_join *o)
{
    size_t size = (o->position + (size_t)o->batch->nrows) / 8 + 1;
    if (size > o->ever_size) {
        TRY(arena_reserve(o->base.memory, size * 2));
        o->ever_matched = arena_grow(o->base.memory, o->ever_matched, o->ever_size, size * 2);
        memset(o->ever_matched + o->ever_size, 0, size * 2 - o->ever_size);
        o->ever_size = size * 2;
    }
    for (int r = 0; r < o->batch->nrows; r++) {
        size_t at = o->position + (size_t)r;
        o->ever_matched[at / 8] |= (uint8_t)(o->matched[r] << at % 8);
        o->matched[r] = (o->ever_matched[at / 8] >> at % 8 & 1) != 0;
    }
    return NULL;
}

/* A single row is compared anyway, so the switch row_batches turns that shortcut off. */
static bool has_integer_key(const struct op_join *o)
{
    return o->nkeys == 1 && o->batch->nrows > 1 && value_class_is_integer(o->keys.keys[0].class) &&
           value_class_is_integer(
               value_class_of(o->base.op.types[o->kept.first + o->kept.keys[0]]));
}

/* Also asks the processor's cache for the first candidate of each row. */
static struct status *find_slots(struct op_join *o)
{
    int n = o->batch->nrows;
    const uint64_t *hashes = o->keys.hashes;
    TRY(arena_reserve(o->probing, sizeof(*o->found) * (size_t)n));
    o->found = arena_alloc(o->probing, sizeof(*o->found) * (size_t)n);
    for (int r = 0; r < n; r++) {
        __builtin_prefetch(home_slot(o, hashes[r + SLOTS_AHEAD < n ? r + SLOTS_AHEAD : r]));
        o->found[r] = find_slot(o, hashes[r]);
        if (o->found[r]->first != NULL) {
            __builtin_prefetch(o->found[r]->first);
        }
    }
    o->compares_keys = !has_integer_key(o);
    return NULL;
}

static struct status *begin_batch(struct fiber *f, struct op_join *o)
{
    /* Further rows change nothing for a semi join or an anti join whose kept rows are all decided. */
    if (!o->kept.matches_once || o->nwaiting > 0 || o->again != NULL) {
        TRY(op_next(f, o->stream, &o->batch));
    }
    if (o->batch == NULL) {
        o->phase = GIVING_KEPT;
        return NULL;
    }
    arena_reset(o->probing);
    TRY(batch_keys_init(&o->keys, o->probing, o->batch, o->streamed.keys, o->nkeys));
    TRY(find_slots(o));
    o->matched = ARENA_ARRAY(o->probing, bool, o->batch->nrows);
    o->at = 0;
    if (o->again == NULL) {
        return NULL;
    }
    bool is_first_block = o->stream == o->base.inputs[o->streamed.input];
    TRY(is_first_block ? tape_put_batch(f, o->again, o->batch) : NULL);
    return merge_matches(o);
}

static struct status *end_batch(struct op_join *o)
{
    TRY(o->again != NULL ? merge_matches(o) : NULL);
    o->position += (size_t)o->batch->nrows;
    o->batch = NULL;
    return NULL;
}

/* ---- the operator ---- */

static struct status *join_run(struct fiber *f, struct op_base *base, struct batch **out)
{
    struct op_join *o = (struct op_join *)base;
    while (*out == NULL && o->phase != DONE) {
        if (o->split != NULL) {
            return split_next(f, o->split, base, join_of_part, out);
        }
        TRY(op_turn(f, base));
        if (o->phase == LOADING) {
            TRY(load(f, o));
        } else if (o->phase == GIVING_KEPT) {
            TRY(give_unmatched_kept(o, op_scratch(base), out));
        } else if (o->batch == NULL) {
            TRY(begin_batch(f, o));
        } else if (o->at < o->batch->nrows) {
            TRY(give_matches(o, op_scratch(base), out));
        } else {
            TRY(end_batch(o));
        }
    }
    return NULL;
}

static void mark_column(struct expr **node, void *ctx)
{
    struct op_join *o = ctx;
    int index = (*node)->index;
    if ((*node)->kind == EXPR_COLUMN && index >= 0 && index < o->kept.ncols + o->streamed.ncols) {
        o->in_residual[index] = true;
    }
}

struct op *op_join(struct arena *a, struct eval_ctx *ctx, enum join_kind kind, struct op *left,
                   struct op *right, int nkeys, const int *left_keys, const int *right_keys,
                   struct expr *residual)
{
    int n = left->ncols + right->ncols;
    uint32_t *types = ARENA_ARRAY(a, uint32_t, n + 1);
    for (int c = 0; c < n; c++) {
        types[c] = c < left->ncols ? left->types[c] : right->types[c - left->ncols];
    }
    struct op_join *o =
        op_alloc(a, sizeof(*o), join_gives_pairs(kind) ? n : left->ncols, types, join_run);
    o->base.ctx = ctx;
    o->base.inputs[0] = left;
    o->base.inputs[1] = right;
    o->kind = kind;
    o->streamed = (struct side){.keys = left_keys,
                                .ncols = left->ncols,
                                .gives_unmatched = join_gives_unmatched(kind, true),
                                .matches_once = !join_gives_pairs(kind)};
    o->kept = (struct side){.input = 1,
                            .keys = right_keys,
                            .first = left->ncols,
                            .ncols = right->ncols,
                            .gives_unmatched = join_gives_unmatched(kind, false)};
    o->nkeys = nkeys;
    o->residual = residual;
    if (residual != NULL) {
        o->in_residual = ARENA_ARRAY(a, bool, n + 1);
        expr_walk(&residual, mark_column, o);
    }
    o->most_pairs = residual != NULL && expr_is_volatile(residual) ? 1 : BATCH_ROWS;
    spill_init(&o->spill, a);
    o->store = spill_store(&o->spill);
    o->probing = op_arena(a);
    return &o->base.op;
}

void op_join_keep_left(struct op *join)
{
    struct op_join *o = (struct op_join *)join;
    struct side left = o->streamed;
    o->streamed = o->kept;
    o->kept = left;
}

struct status *op_join_load(struct fiber *f, struct op *join, bool *out_is_in_order)
{
    struct op_join *o = (struct op_join *)join;
    while (o->phase == LOADING && o->split == NULL) {
        TRY(op_turn(f, &o->base));
        TRY(load(f, o));
    }
    *out_is_in_order = o->streamed.input == 0 && o->split == NULL && o->is_last_block;
    return NULL;
}

void op_join_watch(struct op *join, join_watcher fn, void *ctx)
{
    struct op_join *o = (struct op_join *)join;
    o->watcher = fn;
    o->watcher_ctx = ctx;
}
