/*
 * Hash aggregation in its three modes. Groups come out in the order of their first rows.
 *
 * PARTIAL keeps at most GROUPS_PER_FLUSH groups: when there are more it gives out what it has and
 * starts over, since FINAL merges equal groups anyway. So a shard's memory is bounded whatever the
 * number of groups.
 *
 * COMPLETE and FINAL make no more groups once they have passed their share of memory. Rows of other
 * groups go to a split (sql/spill.h), whose groups come out later; arguments that would make a group
 * grow (DISTINCT, ORDER BY, array_agg) go to a tape, and are added when the input has ended.
 *
 * Aggregates with ORDER BY gather their rows and see them sorted at the end (operator_agg_order.c).
 * GROUPING SETS put each row into a group of every set; the set's number is a part of the key.
 */
#include "sql/operator_impl.h"

#include "aggregate/agg_column.h"
#include "batch_keys.h"
#include "functions/funcs.h"
#include "operator_agg.h"
#include "types/slow_value.h"

#include "base/check.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "sql/spill.h"
#include "sql/agg_steps.h"

enum { GROUPS_PER_FLUSH = 32768 };

#define NO_GROUP SIZE_MAX /* the row has gone to the split */

struct group {
    struct row *key; /* the group columns */
    void **states;
    struct row_table *seen;  /* per DISTINCT aggregate; else NULL */
    struct agg_rows *sorted; /* per aggregate with an order; else NULL */
};

struct op_aggregate {
    struct op_base base;
    enum agg_mode mode;
    int ngroups, naggs; /* ngroups: with the number of the set */
    const struct agg_call *aggs;
    struct agg_sorter **sorters; /* by aggregate; NULL: its rows need no order */
    int nsets;                   /* 0: one without a number */
    bool *const *sets;
    struct arena *store;
    struct row_table table; /* row.count = index into groups */
    struct group *groups;
    size_t count, cap, at; /* groups given out: at */
    bool has_late_rows;    /* groups grow as they are given out: one at a time */
    bool is_open, is_flushing, is_done;
    struct spill spill;
    struct split *split;  /* with sets, its rows have one more column: the set that they are for */
    struct tape **unseen; /* by aggregate: arguments, then the group; NULL while there is room */
};

static struct status *aggs_new(struct op_aggregate *o, struct group *g)
{
    struct arena *a = o->store;
    g->states = ARENA_ARRAY(a, void *, o->naggs + 1);
    for (int i = 0; i < o->naggs; i++) {
        const struct agg_call *c = &o->aggs[i];
        g->states[i] = c->is_within ? NULL : agg_state_in(a, o->base.ctx, c);
        if (o->sorters[i] != NULL && g->sorted == NULL) {
            g->sorted = ARENA_ARRAY(a, struct agg_rows, o->naggs);
        }
        if (c->is_distinct && o->mode == AGG_COMPLETE && c->nargs > 0) {
            if (g->seen == NULL) {
                g->seen = ARENA_ARRAY(a, struct row_table, o->naggs);
            }
            TRY(row_table_init(&g->seen[i], a));
        }
    }
    return NULL;
}

static struct status *group_new(struct op_aggregate *o, struct row *key)
{
    struct arena *a = o->store;
    if (o->count == o->cap) {
        size_t cap = o->cap == 0 ? 64 : o->cap * 2;
        TRY(arena_reserve(a, cap * sizeof(struct group)));
        struct group *g = arena_alloc(a, cap * sizeof(struct group));
        if (o->count > 0) {
            memcpy(g, o->groups, o->count * sizeof(struct group));
        }
        o->groups = g;
        o->cap = cap;
    }
    struct group *g = &o->groups[o->count++];
    *g = (struct group){.key = key};
    return aggs_new(o, g);
}

/* A new group for row r of the keys. */
static struct status *add_group(struct op_aggregate *o, const struct batch *keys, int r,
                                uint64_t hash, struct row **out)
{
    TRY(row_keep(o->store, keys, r, out));
    (*out)->hash = hash;
    (*out)->count = (int64_t)o->count;
    TRY(row_table_add(&o->table, *out));
    return group_new(o, *out);
}

/* The group of row r of the keys. */
static struct status *find_group(struct op_aggregate *o, const struct batch *keys, int r,
                                 size_t *out)
{
    uint64_t h = row_hash_batch(keys, r, NULL, o->ngroups);
    struct row *row = row_table_find(&o->table, h, keys, r, o->ngroups);
    TRY(row == NULL ? add_group(o, keys, r, h, &row) : NULL);
    *out = (size_t)row->count;
    return NULL;
}

/* The keys of one set: NULL for columns that are no part of it, and its number. */
static struct batch *set_keys(struct op_aggregate *o, struct arena *a, const struct batch *in,
                              int nrows, int set)
{
    struct batch *b = batch_shell(a, o->ngroups, o->base.op.types, nrows);
    struct datum *nulls = ARENA_ARRAY(a, struct datum, nrows + 1),
                 *number = ARENA_ARRAY(a, struct datum, nrows + 1);
    for (int r = 0; r < nrows; r++) {
        nulls[r] = DATUM_NULL;
        number[r] = datum_int(set);
    }
    for (int c = 0; c < o->ngroups - 1; c++) {
        b->cols[c] = o->sets[set][c] ? in->cols[c] : nulls;
    }
    b->cols[o->ngroups - 1] = number;
    return b;
}

static bool is_empty_set(const struct op_aggregate *o, int set)
{
    for (int c = 0; c < o->ngroups - 1; c++) {
        if (o->sets[set][c]) {
            return false;
        }
    }
    return true;
}

static struct status *open_store(struct op_aggregate *o)
{
    TRY(row_table_init(&o->table, o->store));
    o->groups = NULL;
    o->count = o->cap = o->at = 0;
    if (o->ngroups == 0 && o->mode != AGG_PARTIAL) {
        TRY(group_new(o, NULL));
    }
    for (int s = 0; s < o->nsets; s++) { /* () has a row even for no input */
        size_t group;
        if (is_empty_set(o, s) && o->spill.depth == 0) {
            TRY(find_group(o, set_keys(o, o->store, NULL, 1, s), 0, &group));
        }
    }
    o->is_open = true;
    return NULL;
}

/* The group of each row of the batch; with sets: of all rows in the first one, then in the next. */
static struct status *find_groups(struct op_aggregate *o, struct arena *a, const struct batch *in,
                                  size_t *out)
{
    if (o->ngroups == 0) {
        if (o->count == 0) {
            TRY(group_new(o, NULL));
        }
        memset(out, 0, sizeof(*out) * (size_t)in->nrows);
        return NULL;
    }
    struct batch plain = *in;
    plain.ncols = o->ngroups;
    for (int s = 0; s < (o->nsets > 0 ? o->nsets : 1); s++) {
        TRY(arena_reserve(a, sizeof(struct datum) * (size_t)(in->nrows + 1) * 2 + 8192));
        const struct batch *keys = o->nsets > 0 ? set_keys(o, a, in, in->nrows, s) : &plain;
        struct batch_keys hashed;
        TRY(batch_keys_init(&hashed, a, keys, NULL, o->ngroups));
        batch_keys_prefetch(&hashed, in->nrows, &o->table);
        for (int r = 0; r < in->nrows; r++) {
            struct row *row = batch_keys_find(&hashed, r, &o->table);
            TRY(row == NULL ? add_group(o, keys, r, hashed.hashes[r], &row) : NULL);
            *out++ = (size_t)row->count;
        }
    }
    return NULL;
}

/* ---- beyond the share of memory ---- */

/* The first ncols columns of a batch, and a bigint. */
static struct batch *with_number(struct arena *a, const struct batch *in, int ncols)
{
    uint32_t *types = ARENA_ARRAY(a, uint32_t, ncols + 1);
    memcpy(types, in->types, sizeof(*types) * (size_t)ncols);
    types[ncols] = TYPE_INT8;
    struct batch *b = batch_shell(a, ncols + 1, types, in->nrows);
    memcpy(b->cols, in->cols, sizeof(*b->cols) * (size_t)ncols);
    b->cols[ncols] = ARENA_ARRAY(a, struct datum, in->nrows + 1);
    return b;
}

/* Whether each row of the input is for one set only, which its last column tells. */
static bool has_set_column(const struct op_aggregate *o)
{
    return o->nsets > 0 && o->spill.depth > 0;
}

/* The group of row r if it is there; else the row goes to the split. */
static struct status *find_or_split(struct fiber *f, struct op_aggregate *o,
                                    const struct batch *keys, const struct batch *rows, int r,
                                    size_t *out)
{
    uint64_t h = row_hash_batch(keys, r, NULL, o->ngroups);
    const struct row *row = row_table_find(&o->table, h, keys, r, o->ngroups);
    if (row != NULL) {
        *out = (size_t)row->count;
        return NULL;
    }
    if (o->split == NULL) {
        struct op shape = {.ncols = rows->ncols, .types = rows->types};
        o->split = split_create(&o->spill, &shape, NULL);
    }
    return tape_put(f, split_tape(o->split, 0, h), rows, r);
}

/* As find_groups(), where a row may get NO_GROUP. */
static struct status *find_some_groups(struct fiber *f, struct op_aggregate *o, struct arena *a,
                                       const struct batch *in, size_t *out)
{
    int ncols = in->ncols - (has_set_column(o) ? 1 : 0);
    const struct batch *rows = o->nsets > 0 ? with_number(a, in, ncols) : in;
    for (int s = 0; s < (o->nsets > 0 ? o->nsets : 1); s++) {
        TRY(arena_reserve(a, sizeof(struct datum) * (size_t)(in->nrows + 1) * 2));
        const struct batch *keys = o->nsets > 0 ? set_keys(o, a, in, in->nrows, s) : in;
        for (int r = 0; r < in->nrows; r++, out++) {
            *out = NO_GROUP;
            if (has_set_column(o) && in->cols[ncols][r].i != s) {
                continue;
            }
            if (o->nsets > 0) {
                rows->cols[ncols][r] = datum_int(s);
            }
            TRY(o->unseen != NULL ? find_or_split(f, o, keys, rows, r, out)
                                  : find_group(o, keys, r, out));
        }
    }
    return NULL;
}

/* Without sets: drops the rows that have no group, so that no argument is computed twice. */
static struct status *drop_split_rows(struct arena *a, const struct batch **io_rows, size_t *groups)
{
    int *sel = NULL, n = 0;
    TRY(batch_sel(a, (*io_rows)->nrows, &sel));
    for (int r = 0; r < (*io_rows)->nrows; r++) {
        if (groups[r] != NO_GROUP) {
            groups[n] = groups[r];
            sel[n++] = r;
        }
    }
    struct batch *kept = NULL;
    TRY(batch_select(a, *io_rows, sel, n, &kept));
    *io_rows = kept;
    return NULL;
}

static const struct row_table *seen_by(const struct group *g, int agg)
{
    return g->seen != NULL && g->seen[agg].buckets != NULL ? &g->seen[agg] : NULL;
}

/* Whether the aggregate's rows go to its tape by now. */
static bool is_for_later(const struct op_aggregate *o, int agg)
{
    const struct agg_call *call = &o->aggs[agg];
    /* The only group's result has to fit the memory in the end. */
    return o->unseen != NULL && ((call->is_distinct && call->nargs > 0) ||
                                 o->sorters[agg] != NULL || (o->ngroups > 0 && agg_gathers(call)));
}

/* Row r of with_number() of an aggregate's arguments, or of its partial states. */
static struct status *put_unseen(struct fiber *f, struct op_aggregate *o, size_t group, int agg,
                                 struct batch *args, int r)
{
    int n = o->aggs[agg].nargs;
    const struct row_table *seen = seen_by(&o->groups[group], agg);
    if (seen != NULL &&
        row_table_find(seen, row_hash_batch(args, r, NULL, n), args, r, n) != NULL) {
        return NULL;
    }
    if (o->unseen[agg] == NULL) {
        o->unseen[agg] = tape_create(&o->spill, args->ncols, args->types);
    }
    args->cols[args->ncols - 1][r] = datum_int((int64_t)group);
    return tape_put(f, o->unseen[agg], args, r);
}

static inline struct status *add_to_state(struct op_aggregate *o, struct group *g, int agg,
                                          const struct batch *args, int r)
{
    const struct agg_call *call = &o->aggs[agg];
    struct datum few[8];
    ASSERT(call->nargs <= 8);
    for (int k = 0; k < call->nargs; k++) {
        few[k] = args->cols[k][r];
        TRY(value_is_slow(args->types[k], &few[k]) ? turn_share_here() : NULL);
    }
    return call->func->agg->add(o->store, g->states[agg], few, call->nargs);
}

static struct status *add_unseen(struct fiber *f, struct op_aggregate *o, int agg)
{
    if (o->sorters[agg] == NULL && !o->aggs[agg].is_distinct) {
        o->sorters[agg] = ARENA_NEW(o->store, struct agg_sorter);
        *o->sorters[agg] =
            (struct agg_sorter){.call = &o->aggs[agg], .merges = o->mode == AGG_FINAL};
    }
    if (o->sorters[agg] != NULL) {
        agg_sorter_read_late(o->store, o->sorters[agg], o->unseen[agg]);
        o->has_late_rows = true;
        return NULL;
    }
    struct arena *a = op_scratch(&o->base);
    struct op *distinct = op_distinct(a, op_tape(a, o->unseen[agg]));
    for (;;) {
        struct batch *b = NULL;
        TRY(op_next(f, distinct, &b));
        if (b == NULL) {
            return NULL;
        }
        for (int r = 0; r < b->nrows; r++) {
            TRY(arena_slack(o->store));
            TRY(add_to_state(o, &o->groups[b->cols[b->ncols - 1][r].i], agg, b, r));
        }
    }
}

static struct op *aggregate_of_part(struct op_base *parent, struct arena *a, struct op *in,
                                    struct op *right, int depth)
{
    (void)right;
    const struct op_aggregate *o = (struct op_aggregate *)parent;
    struct op *op = o->nsets > 0
                        ? op_aggregate_sets(a, parent->ctx, in, o->ngroups - 1, o->naggs, o->aggs,
                                            o->nsets, o->sets)
                        : op_aggregate(a, parent->ctx, in, o->ngroups, o->naggs, o->aggs, o->mode);
    ((struct op_aggregate *)op)->spill.depth = depth;
    return op;
}

static bool is_volatile(const struct agg_call *call)
{
    bool is = call->filter != NULL && expr_is_volatile(call->filter);
    for (int k = 0; k < call->nargs + call->norder && !is; k++) {
        is = expr_is_volatile(k < call->nargs ? call->args[k] : call->order[k - call->nargs].key);
    }
    return is;
}

/* ---- adding rows ---- */

/* Whether these arguments are new to the group's DISTINCT aggregate. */
static struct status *is_first(struct op_aggregate *o, struct group *g, int agg,
                               const struct batch *args, int r, bool *out)
{
    struct row_table *t = &g->seen[agg];
    int n = o->aggs[agg].nargs;
    uint64_t h = row_hash_batch(args, r, NULL, n);
    *out = row_table_find(t, h, args, r, n) == NULL;
    if (!*out) {
        return NULL;
    }
    struct row *row;
    TRY(row_keep(o->store, args, r, &row));
    row->hash = h;
    return row_table_add(t, row);
}

static struct status *add_row(struct op_aggregate *o, struct group *g, int agg,
                              const struct batch *args, int r)
{
    if (seen_by(g, agg) != NULL) {
        bool first;
        TRY(is_first(o, g, agg, args, r, &first));
        if (!first || o->sorters[agg] != NULL) {
            return NULL; /* kept: they are sorted at the end */
        }
    }
    TRY(arena_slack(o->store));
    if (o->sorters[agg] != NULL) {
        return agg_rows_add(o->store, &g->sorted[agg], args, r);
    }
    return add_to_state(o, g, agg, args, r);
}

/* The arguments of the selected rows, then what they are sorted by. */
static struct status *eval_args(struct op_aggregate *o, struct arena *a, const struct batch *in,
                                const struct agg_call *call, const int *sel, struct batch *out)
{
    struct eval_ctx ctx = op_eval_ctx(&o->base, a);
    int nargs = call->is_within ? 0 : call->nargs, n = out->nrows;
    out->ncols = nargs + call->norder;
    out->types = ARENA_ARRAY(a, uint32_t, out->ncols + 1);
    out->cols = ARENA_ARRAY(a, struct datum *, out->ncols + 1);
    for (int k = 0; k < out->ncols; k++) {
        const struct expr *e = k < nargs ? call->args[k] : call->order[k - nargs].key;
        out->types[k] = e->type;
        if (e->kind == EXPR_COLUMN && sel == NULL && e->index < in->ncols) {
            out->cols[k] = in->cols[e->index];
            continue;
        }
        TRY(arena_reserve(a, sizeof(struct datum) * (size_t)n));
        out->cols[k] = ARENA_ARRAY(a, struct datum, n);
        TRY(expr_eval(&ctx, e, in, sel, n, out->cols[k]));
    }
    return NULL;
}

/* Every selected row has a group, and goes straight to its state. */
static struct status *add_column(struct op_aggregate *o, struct arena *a, int agg,
                                 const struct batch *args, const int *sel, const size_t *of)
{
    const struct group *groups = o->groups;
    int n = args->nrows;
    void **states = arena_alloc(a, sizeof(*states) * (size_t)n);
    for (int r = 0; r < n; r++) {
        states[r] = groups[of[sel != NULL ? sel[r] : r]].states[agg];
    }
    return agg_add_column(o->store, o->aggs[agg].func->agg, states,
                          args->ncols > 0 ? args->types[0] : 0,
                          args->ncols > 0 ? args->cols[0] : NULL, n);
}

static struct status *add_batch(struct fiber *f, struct op_aggregate *o, const struct batch *in,
                                struct arena *a, const size_t *groups)
{
    struct eval_ctx ctx = op_eval_ctx(&o->base, a);
    for (int i = 0; i < o->naggs; i++) {
        const struct agg_call *call = &o->aggs[i];
        int *sel = NULL, n = in->nrows;
        TRY(arena_reserve(a, sizeof(int) * (size_t)in->nrows + ((size_t)16 << 10)));
        if (call->filter != NULL) {
            sel = ARENA_ARRAY(a, int, in->nrows + 1);
            TRY(expr_filter(&ctx, call->filter, in, sel, &n));
        }
        struct batch args = {.nrows = n};
        TRY(eval_args(o, a, in, call, sel, &args));
        bool is_later = is_for_later(o, i);
        if (!is_later && o->nsets == 0 && call->nargs <= 1 && !call->is_distinct &&
            o->sorters[i] == NULL) {
            TRY(add_column(o, a, i, &args, sel, groups));
            continue;
        }
        struct batch *later = is_later ? with_number(a, &args, args.ncols) : NULL;
        for (int s = 0; s < (o->nsets > 0 ? o->nsets : 1); s++) {
            const size_t *of = groups + (size_t)s * (size_t)in->nrows;
            for (int r = 0; r < n; r++) {
                size_t group = of[sel != NULL ? sel[r] : r];
                if (group != NO_GROUP &&
                    (o->sorters[i] == NULL || agg_sorter_takes(o->sorters[i], &args, r))) {
                    TRY(is_later ? put_unseen(f, o, group, i, later, r)
                                 : add_row(o, &o->groups[group], i, &args, r));
                }
            }
        }
    }
    return NULL;
}

static struct status *merge_batch(struct fiber *f, struct op_aggregate *o, const struct batch *in,
                                  struct arena *a, const size_t *groups)
{
    if (in->ncols < o->ngroups + o->naggs) {
        return status_new(INTERNAL, "partial aggregates: %d columns, %d expected", in->ncols,
                          o->ngroups + o->naggs);
    }
    for (int i = 0; i < o->naggs; i++) {
        if (in->types[o->ngroups + i] != TYPE_BYTEA) {
            return status_new(INTERNAL, "partial aggregates: column %d is not bytea",
                              o->ngroups + i);
        }
        const struct datum *col = in->cols[o->ngroups + i];
        struct batch states = {.nrows = in->nrows,
                               .types = &in->types[o->ngroups + i],
                               .cols = &in->cols[o->ngroups + i]};
        struct batch *later = is_for_later(o, i) ? with_number(a, &states, 1) : NULL;
        for (int r = 0; r < in->nrows; r++) {
            if (!col[r].is_null && later != NULL) {
                TRY(put_unseen(f, o, groups[r], i, later, r));
            } else if (!col[r].is_null) {
                TRY(arena_reserve(o->store, (size_t)col[r].len * 2 + ((size_t)128 << 10)));
                TRY(o->aggs[i].func->agg->merge(o->store, o->groups[groups[r]].states[i],
                                                datum_slice(&col[r])));
            }
        }
    }
    return NULL;
}

static struct status *take_batch(struct fiber *f, struct op_aggregate *o, const struct batch *in)
{
    struct arena *a = op_scratch(&o->base);
    int sets = o->nsets > 0 ? o->nsets : 1;
    TRY(arena_reserve(a, sizeof(size_t) * (size_t)in->nrows * (size_t)sets));
    size_t *groups = ARENA_ARRAY(a, size_t, in->nrows * sets + 1);
    if (o->unseen == NULL && spill_is_due(&o->spill, o->store)) {
        o->unseen = ARENA_ARRAY(o->base.memory, struct tape *, o->naggs + 1);
    }
    if ((o->unseen != NULL && o->ngroups > 0) || has_set_column(o)) {
        TRY(find_some_groups(f, o, a, in, groups));
        TRY(o->nsets == 0 ? drop_split_rows(a, &in, groups) : NULL);
    } else {
        TRY(find_groups(o, a, in, groups));
    }
    return o->mode == AGG_FINAL ? merge_batch(f, o, in, a, groups) : add_batch(f, o, in, a, groups);
}

static struct status *put_state(struct op_aggregate *o, struct arena *a, int agg, void *state,
                                struct buf *bytes, struct datum *out)
{
    const struct agg_ops *ops = o->aggs[agg].func->agg;
    if (o->mode != AGG_PARTIAL) {
        TRY(arena_slack(a));
        return ops->finish(a, state, out);
    }
    buf_clear(bytes);
    ops->save(state, bytes);
    TRY(arena_reserve(a, bytes->len));
    *out = datum_bytes(arena_copy(a, buf_slice(bytes)));
    return NULL;
}

/* The sorted aggregate i of the groups given out in b. */
static struct status *put_sorted(struct fiber *f, struct op_aggregate *o, struct arena *a, int i,
                                 struct batch *b, int n)
{
    const struct agg_call *call = &o->aggs[i];
    struct agg_sorter *s = o->sorters[i];
    struct datum **direct = ARENA_ARRAY(a, struct datum *, call->nargs + 1);
    struct batch groups = *b;
    groups.ncols = o->ngroups;
    groups.nrows = n;
    struct eval_ctx ctx = op_eval_ctx(&o->base, a);
    for (int k = 0; call->is_within && k < call->nargs; k++) {
        TRY(arena_reserve(a, sizeof(struct datum) * (size_t)n));
        direct[k] = ARENA_ARRAY(a, struct datum, n + 1);
        TRY(expr_eval(&ctx, call->args[k], &groups, NULL, n, direct[k]));
    }
    struct datum *args = ARENA_ARRAY(a, struct datum, call->nargs + 1);
    for (int r = 0; r < n; r++) {
        struct group *g = &o->groups[o->at + (size_t)r];
        for (int k = 0; call->is_within && k < call->nargs; k++) {
            args[k] = direct[k][r];
        }
        struct agg_group one = {.number = (int64_t)o->at + r,
                                .rows = g->sorted != NULL ? g->sorted[i] : (struct agg_rows){0},
                                .seen = seen_by(g, i),
                                .state = g->states[i],
                                .direct = args};
        TRY(arena_slack(a));
        TRY(agg_sorted_result(f, s, &one, a, &b->cols[o->ngroups + i][r]));
    }
    return NULL;
}

static struct status *give_groups(struct fiber *f, struct op_aggregate *o, struct batch **out)
{
    size_t left = o->count - o->at;
    size_t most = o->has_late_rows ? 1 : BATCH_ROWS;
    int n = (int)(left < most ? left : most);
    struct arena *a = op_scratch(&o->base);
    struct batch *b = batch_create(a, o->base.op.ncols, o->base.op.types, n > 0 ? n : 1);
    SCOPED_BUF(bytes);
    for (int k = 0; k < n; k++) {
        struct group *g = &o->groups[o->at + (size_t)k];
        for (int c = 0; c < o->ngroups; c++) {
            b->cols[c][k] = g->key->v[c];
        }
        for (int i = 0; i < o->naggs; i++) {
            if (o->sorters[i] == NULL) {
                TRY(put_state(o, a, i, g->states[i], &bytes, &b->cols[o->ngroups + i][k]));
            }
        }
    }
    for (int i = 0; i < o->naggs; i++) {
        if (o->sorters[i] != NULL) {
            TRY(put_sorted(f, o, a, i, b, n));
        }
    }
    b->nrows = n;
    o->at += (size_t)n;
    *out = n > 0 ? b : NULL;
    return NULL;
}

static struct status *aggregate_run(struct fiber *f, struct op_base *base, struct batch **out)
{
    struct op_aggregate *o = (struct op_aggregate *)base;
    if (!o->is_open) {
        TRY(open_store(o));
    }
    for (;;) {
        if (o->is_done && o->at == o->count && o->split != NULL) {
            arena_reset(o->store);
            return split_next(f, o->split, base, aggregate_of_part, out);
        }
        if (o->is_flushing || o->is_done) {
            TRY(give_groups(f, o, out));
            if (*out != NULL || o->is_done) {
                return NULL;
            }
            arena_reset(o->store); /* all given out: start over */
            TRY(open_store(o));
            o->is_flushing = false;
        }
        struct batch *in;
        TRY(op_turn(f, base));
        TRY(op_next(f, base->inputs[0], &in));
        if (in == NULL) {
            for (int i = 0; o->unseen != NULL && i < o->naggs; i++) {
                TRY(o->unseen[i] != NULL ? add_unseen(f, o, i) : NULL);
            }
            o->is_done = true;
            continue;
        }
        TRY(op_budget_hint(take_batch(f, o, in), "aggregation"));
        o->is_flushing = o->mode == AGG_PARTIAL && o->count >= GROUPS_PER_FLUSH;
    }
}

static struct op_aggregate *aggregate_new(struct arena *a, struct eval_ctx *ctx, struct op *in,
                                          int ngroups, int naggs, const struct agg_call *aggs,
                                          enum agg_mode mode, bool has_sets)
{
    ASSERT(ngroups <= in->ncols);
    int nkeys = ngroups + (has_sets ? 1 : 0);
    uint32_t *types = ARENA_ARRAY(a, uint32_t, nkeys + naggs + 1);
    for (int i = 0; i < nkeys; i++) {
        types[i] = i < ngroups ? in->types[i] : TYPE_INT4;
    }
    for (int i = 0; i < naggs; i++) {
        types[nkeys + i] = mode == AGG_PARTIAL ? TYPE_BYTEA : aggs[i].result;
    }
    struct op_aggregate *o = op_alloc(a, sizeof(*o), nkeys + naggs, types, aggregate_run);
    o->base.ctx = ctx;
    o->base.inputs[0] = in;
    o->mode = mode;
    o->ngroups = nkeys;
    o->naggs = naggs;
    o->aggs = aggs;
    if (mode != AGG_PARTIAL) {
        spill_init(&o->spill, a);
    }
    o->store = mode == AGG_PARTIAL ? op_arena(a) : spill_store(&o->spill);
    o->sorters = ARENA_ARRAY(a, struct agg_sorter *, naggs + 1);
    for (int i = 0; i < naggs && mode == AGG_COMPLETE; i++) {
        o->sorters[i] = agg_sorter(a, &aggs[i]);
    }
    return o;
}

struct op *op_aggregate(struct arena *a, struct eval_ctx *ctx, struct op *in, int ngroups,
                        int naggs, const struct agg_call *aggs, enum agg_mode mode)
{
    return &aggregate_new(a, ctx, in, ngroups, naggs, aggs, mode, false)->base.op;
}

struct op *op_aggregate_sets(struct arena *a, struct eval_ctx *ctx, struct op *in, int ngroups,
                             int naggs, const struct agg_call *aggs, int nsets, bool *const *sets)
{
    struct op_aggregate *o = aggregate_new(a, ctx, in, ngroups, naggs, aggs, AGG_COMPLETE, true);
    o->nsets = nsets;
    o->sets = sets;
    for (int i = 0; i < naggs; i++) {
        if (is_volatile(&aggs[i])) { /* a split would compute it anew for each set */
            o->spill.owner = NULL;
        }
    }
    return &o->base.op;
}
