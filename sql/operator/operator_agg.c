/*
 * Hash aggregation in its three modes. Groups come out in the order of their first rows.
 *
 * While the rows come in the order of their keys, as from a scan of an index that begins with them, a
 * row is of the last group or of a new one, and there is no hash table. The operator sees that for
 * itself: the first row that is out of order makes it put all groups into the table.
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
#include "base/crash/crash.h"
#include "base/failpoint.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "sql/agg_steps.h"
#include "sql/spill.h"

enum { GROUPS_PER_FLUSH = 32768, GROUPS_A_LOOK = 128, STATE_ALIGN = 16 };

/* One allocation: this, the state of each aggregate, and the group columns as a struct row. */
struct group {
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
    size_t *state_at;       /* by aggregate: its offset in a group */
    size_t key_at;          /* likewise */
    struct row_table table; /* row.count = index into groups; no buckets while rows are in order */
    int8_t *directions;     /* of that order, by group column: 1, -1, or 0 while not known */
    struct group **groups;
    size_t count, cap, at; /* groups given out: at */
    bool has_late_rows;    /* groups grow as they are given out: one at a time */
    bool is_open, is_flushing, is_done;
    struct spill spill;
    struct split *split;  /* with sets, its rows have one more column: the set that they are for */
    struct tape **unseen; /* by aggregate: arguments, then the group; NULL while there is room */
};

static inline void *state_of(const struct op_aggregate *o, struct group *g, int agg)
{
    return (uint8_t *)g + o->state_at[agg];
}

static inline struct row *key_of(const struct op_aggregate *o, struct group *g)
{
    return (void *)((uint8_t *)g + o->key_at);
}

static inline struct group *group_of(const struct op_aggregate *o, struct row *key)
{
    return (void *)((uint8_t *)key - o->key_at);
}

static struct status *aggs_new(struct op_aggregate *o, struct group *g)
{
    struct arena *a = o->store;
    for (int i = 0; i < o->naggs; i++) {
        const struct agg_call *c = &o->aggs[i];
        if (!c->is_within) {
            agg_state_init_in(a, o->base.ctx, c, state_of(o, g, i));
        }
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

/* A new group for row r of the keys, which is not in the table. */
static struct status *group_new(struct op_aggregate *o, const struct batch *keys, int r,
                                struct row **out)
{
    struct arena *a = o->store;
    if (o->count == o->cap) {
        size_t cap = o->cap == 0 ? 64 : o->cap * 2;
        TRY(arena_reserve(a, cap * sizeof(*o->groups)));
        o->groups = arena_grow(a, o->groups, o->cap * sizeof(*o->groups), cap * sizeof(*o->groups));
        o->cap = cap;
    }
    TRY(row_keep_behind(a, o->key_at, keys, r, out));
    (*out)->count = (int64_t)o->count;
    o->groups[o->count++] = group_of(o, *out);
    return aggs_new(o, group_of(o, *out));
}

static struct status *add_only_group(struct op_aggregate *o)
{
    struct row *key = NULL;
    return group_new(o, &(struct batch){0}, 0, &key);
}

static struct status *add_group(struct op_aggregate *o, const struct batch *keys, int r,
                                uint64_t hash, struct row **out)
{
    TRY(group_new(o, keys, r, out));
    (*out)->hash = hash;
    return row_table_add(&o->table, *out);
}

/* The group of row r of the keys. */
static struct status *find_group(struct op_aggregate *o, const struct batch *keys, int r,
                                 struct group **out)
{
    uint64_t h = row_hash_batch(keys, r, NULL, o->ngroups);
    struct row *row = row_table_find(&o->table, h, keys, r, o->ngroups);
    TRY(row == NULL ? add_group(o, keys, r, h, &row) : NULL);
    *out = group_of(o, row);
    return NULL;
}

/* ---- rows in order ---- */

static bool has_table(const struct op_aggregate *o)
{
    return o->table.buckets != NULL;
}

/* Makes the hash table of the groups so far, unless there is one. */
static struct status *need_table(struct op_aggregate *o, struct arena *a, const uint32_t *types)
{
    if (has_table(o)) {
        return NULL;
    }
    TRY(row_table_init(&o->table, o->store));
    struct batch *one = batch_shell(a, o->ngroups, types, 1);
    for (size_t i = 0; i < o->count; i++) {
        struct row *key = key_of(o, o->groups[i]);
        for (int c = 0; c < o->ngroups; c++) {
            one->cols[c] = &key->v[c];
        }
        key->hash = row_hash_batch(one, 0, NULL, o->ngroups);
        TRY(row_table_add(&o->table, key));
    }
    return NULL;
}

/* 0 if row r has the keys of `last`, 1 if it follows, -1 if it is out of order. A column takes its
 * direction from the first row that it decides. NULL counts as the largest value. */
static inline int step_from(struct op_aggregate *o, const struct row *last,
                            const struct batch_key *keys, int r)
{
    for (int c = 0; c < o->ngroups; c++) {
        const struct datum *x = &keys[c].values[r], *y = &last->v[c];
        int order = x->is_null || y->is_null                ? x->is_null - y->is_null
                    : value_class_is_integer(keys[c].class) ? (x->i > y->i) - (x->i < y->i)
                                                            : type_compare(keys[c].type, x, y);
        if (order != 0) {
            int8_t direction = order > 0 ? 1 : -1;
            o->directions[c] = o->directions[c] != 0 ? o->directions[c] : direction;
            return direction * o->directions[c];
        }
    }
    return 0;
}

/* The groups of the first *out_n rows, which are those that are in order. */
static struct status *follow_order(struct op_aggregate *o, struct arena *a, const struct batch *in,
                                   struct group **out, int *out_n)
{
    struct batch_key *keys = ARENA_ARRAY(a, struct batch_key, o->ngroups);
    for (int c = 0; c < o->ngroups; c++) {
        keys[c] = (struct batch_key){in->cols[c], in->types[c], value_class_of(in->types[c])};
    }
    struct row *last = o->count > 0 ? key_of(o, o->groups[o->count - 1]) : NULL;
    int r = 0;
    for (; r < in->nrows; r++) {
        int step = last != NULL ? step_from(o, last, keys, r) : 1;
        if (step < 0) {
            break;
        }
        if (step > 0) {
            TRY(group_new(o, in, r, &last));
            TRY(o->count % GROUPS_A_LOOK == 0 ? turn_share_here() : NULL);
        }
        out[r] = group_of(o, last);
    }
    *out_n = r;
    return NULL;
}

/* ---- finding groups ---- */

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
    o->table = (struct row_table){0};
    TRY(o->nsets > 0 ? row_table_init(&o->table, o->store) : NULL);
    o->directions = ARENA_ARRAY(o->store, int8_t, o->ngroups);
    o->groups = NULL;
    o->count = o->cap = o->at = 0;
    if (o->ngroups == 0 && o->mode != AGG_PARTIAL) {
        TRY(add_only_group(o));
    }
    for (int s = 0; s < o->nsets; s++) { /* () has a row even for no input */
        struct group *group;
        if (is_empty_set(o, s) && o->spill.depth == 0) {
            TRY(find_group(o, set_keys(o, o->store, NULL, 1, s), 0, &group));
        }
    }
    o->is_open = true;
    return NULL;
}

/* The group of each row of the batch; with sets: of all rows in the first one, then in the next. */
static struct status *find_groups(struct op_aggregate *o, struct arena *a, const struct batch *in,
                                  struct group **out)
{
    if (o->ngroups == 0) {
        if (o->count == 0) {
            TRY(add_only_group(o));
        }
        struct group *only = o->groups[0];
        for (int r = 0; r < in->nrows; r++) {
            out[r] = only;
        }
        return NULL;
    }
    struct batch plain = *in;
    plain.ncols = o->ngroups;
    /* An input that begins with a single row is hashed, so the switch row_batches turns this off. */
    if (!has_table(o) && (in->nrows != 1 || o->count > 0)) {
        int in_order = 0;
        TRY(follow_order(o, a, &plain, out, &in_order));
        if (in_order == in->nrows) {
            return NULL;
        }
    }
    TRY(need_table(o, a, in->types));
    for (int s = 0; s < (o->nsets > 0 ? o->nsets : 1); s++) {
        TRY(arena_reserve(a, sizeof(struct datum) * (size_t)(in->nrows + 1) * 2 + 8192));
        const struct batch *keys = o->nsets > 0 ? set_keys(o, a, in, in->nrows, s) : &plain;
        struct batch_keys hashed;
        TRY(batch_keys_init(&hashed, a, keys, NULL, o->ngroups));
        batch_keys_prefetch(&hashed, in->nrows, &o->table);
        for (int r = 0; r < in->nrows; r++) {
            struct row *row = batch_keys_find(&hashed, r, &o->table);
            TRY(row == NULL ? add_group(o, keys, r, hashed.hashes[r], &row) : NULL);
            *out++ = group_of(o, row);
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
                                    struct group **out)
{
    uint64_t h = row_hash_batch(keys, r, NULL, o->ngroups);
    struct row *row = row_table_find(&o->table, h, keys, r, o->ngroups);
    if (row != NULL) {
        *out = group_of(o, row);
        return NULL;
    }
    if (o->split == NULL) {
        struct op shape = {.ncols = rows->ncols, .types = rows->types};
        o->split = split_create(&o->spill, &shape, NULL);
    }
    return tape_put(f, split_tape(o->split, 0, h), rows, r);
}

/* As find_groups(), where a row that has gone to the split gets NULL. */
static struct status *find_some_groups(struct fiber *f, struct op_aggregate *o, struct arena *a,
                                       const struct batch *in, struct group **out)
{
    TRY(need_table(o, a, in->types));
    int ncols = in->ncols - (has_set_column(o) ? 1 : 0);
    const struct batch *rows = o->nsets > 0 ? with_number(a, in, ncols) : in;
    for (int s = 0; s < (o->nsets > 0 ? o->nsets : 1); s++) {
        TRY(arena_reserve(a, sizeof(struct datum) * (size_t)(in->nrows + 1) * 2));
        const struct batch *keys = o->nsets > 0 ? set_keys(o, a, in, in->nrows, s) : in;
        for (int r = 0; r < in->nrows; r++, out++) {
            *out = NULL;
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
static struct status *drop_split_rows(struct arena *a, const struct batch **io_rows,
                                      struct group **groups)
{
    int *sel = NULL, n = 0;
    TRY(batch_sel(a, (*io_rows)->nrows, &sel));
    for (int r = 0; r < (*io_rows)->nrows; r++) {
        if (groups[r] != NULL) {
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
static struct status *put_unseen(struct fiber *f, struct op_aggregate *o, struct group *g, int agg,
                                 struct batch *args, int r)
{
    int n = o->aggs[agg].nargs;
    const struct row_table *seen = seen_by(g, agg);
    if (seen != NULL &&
        row_table_find(seen, row_hash_batch(args, r, NULL, n), args, r, n) != NULL) {
        return NULL;
    }
    if (o->unseen[agg] == NULL) {
        o->unseen[agg] = tape_create(&o->spill, args->ncols, args->types);
    }
    args->cols[args->ncols - 1][r] = datum_int(key_of(o, g)->count);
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
    return call->func->agg->add(o->store, state_of(o, g, agg), few, call->nargs);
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
            TRY(add_to_state(o, o->groups[b->cols[b->ncols - 1][r].i], agg, b, r));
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
                               const struct batch *args, const struct batch_keys *keys, int r,
                               bool *out)
{
    struct row_table *t = &g->seen[agg];
    *out = batch_keys_find(keys, r, t) == NULL;
    if (!*out) {
        return NULL;
    }
    struct row *row;
    TRY(row_keep(o->store, args, r, &row));
    row->hash = keys->hashes[r];
    return row_table_add(t, row);
}

/* Asks the processor's cache for the first value that is_first() will visit for each row. */
static void prefetch_seen(int agg, const struct batch_keys *keys, struct group *const *groups,
                          const int *sel, int n)
{
    for (int r = 0; r < n; r++) {
        const struct group *g = groups[sel != NULL ? sel[r] : r];
        if (g != NULL && seen_by(g, agg) != NULL) {
            __builtin_prefetch(row_table_chain(&g->seen[agg], keys->hashes[r]));
        }
    }
}

/* keys: the arguments, hashed if the aggregate has DISTINCT. */
static struct status *add_row(struct op_aggregate *o, struct group *g, int agg,
                              const struct batch *args, const struct batch_keys *keys, int r)
{
    if (seen_by(g, agg) != NULL) {
        bool first;
        TRY(is_first(o, g, agg, args, keys, r, &first));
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

/* Every one of the rows has a group, and goes straight to its state. */
static struct status *add_column(struct op_aggregate *o, struct arena *a, int agg,
                                 struct short_rows *rows, struct group *const *groups)
{
    const struct agg_call *call = &o->aggs[agg];
    struct agg_states states = {groups, o->state_at[agg]};
    int n = rows->count;
    if (rows->sel != NULL) {
        struct group **selected = arena_alloc(a, sizeof(*selected) * (size_t)n);
        for (int r = 0; r < n; r++) {
            selected[r] = groups[rows->sel[r]];
        }
        states.groups = selected;
    }
    if (agg_sums_numerics(call->func->agg) && call->norder == 0) {
        const struct short_column *column = NULL;
        TRY(short_tree_eval(rows, call->args[0], &column));
        if (column != NULL) {
            return agg_add_shorts(o->store, states, column, n);
        }
    }
    struct batch args = {.nrows = n};
    TRY(eval_args(o, a, rows->in, call, rows->sel, &args));
    return agg_add_column(o->store, call->func->agg, states, args.ncols > 0 ? args.types[0] : 0,
                          args.ncols > 0 ? args.cols[0] : NULL, n);
}

static struct status *add_batch(struct fiber *f, struct op_aggregate *o, const struct batch *in,
                                struct arena *a, struct group *const *groups)
{
    failpoint_crash(FP_SQL_FUNCTION, o->naggs > 0 ? o->aggs[0].func->id : 0);
    struct eval_ctx ctx = op_eval_ctx(&o->base, a);
    struct short_rows all = {&ctx, in, NULL, in->nrows, NULL};
    for (int i = 0; i < o->naggs; i++) {
        const struct agg_call *call = &o->aggs[i];
        int *sel = NULL, n = in->nrows;
        TRY(arena_reserve(a, sizeof(int) * (size_t)in->nrows + ((size_t)16 << 10)));
        if (call->filter != NULL) {
            sel = ARENA_ARRAY(a, int, in->nrows + 1);
            TRY(expr_filter(&ctx, call->filter, in, sel, &n));
        }
        bool is_later = is_for_later(o, i);
        if (!is_later && o->nsets == 0 && call->nargs <= 1 && !call->is_distinct &&
            o->sorters[i] == NULL) {
            struct short_rows some = {&ctx, in, sel, n, NULL};
            TRY(add_column(o, a, i, sel != NULL ? &some : &all, groups));
            continue;
        }
        struct batch args = {.nrows = n};
        TRY(eval_args(o, a, in, call, sel, &args));
        struct batch *later = is_later ? with_number(a, &args, args.ncols) : NULL;
        struct batch_keys keys = {0};
        bool is_hashed = call->is_distinct && !is_later;
        TRY(is_hashed ? batch_keys_init(&keys, a, &args, NULL, call->nargs) : NULL);
        for (int s = 0; s < (o->nsets > 0 ? o->nsets : 1); s++) {
            struct group *const *of = groups + (size_t)s * (size_t)in->nrows;
            prefetch_seen(i, &keys, of, sel, is_hashed ? n : 0);
            for (int r = 0; r < n; r++) {
                struct group *group = of[sel != NULL ? sel[r] : r];
                if (group != NULL &&
                    (o->sorters[i] == NULL || agg_sorter_takes(o->sorters[i], &args, r))) {
                    TRY(is_later ? put_unseen(f, o, group, i, later, r)
                                 : add_row(o, group, i, &args, &keys, r));
                }
            }
        }
    }
    return NULL;
}

struct addition {
    struct fiber *f;
    struct op_aggregate *o;
    const struct batch *in;
    struct arena *a;
    struct group *const *groups;
};

static struct status *add_contained(void *arg)
{
    const struct addition *x = arg;
    return add_batch(x->f, x->o, x->in, x->a, x->groups);
}

static struct status *merge_batch(struct fiber *f, struct op_aggregate *o, const struct batch *in,
                                  struct arena *a, struct group *const *groups)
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
                TRY(o->aggs[i].func->agg->merge(o->store, state_of(o, groups[r], i),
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
    TRY(arena_reserve(a, sizeof(struct group *) * (size_t)in->nrows * (size_t)sets));
    struct group **groups = ARENA_ARRAY(a, struct group *, in->nrows * sets + 1);
    if (o->unseen == NULL && spill_is_due(&o->spill, o->store)) {
        o->unseen = ARENA_ARRAY(o->base.memory, struct tape *, o->naggs + 1);
    }
    if ((o->unseen != NULL && o->ngroups > 0) || has_set_column(o)) {
        TRY(find_some_groups(f, o, a, in, groups));
        TRY(o->nsets == 0 ? drop_split_rows(a, &in, groups) : NULL);
    } else {
        TRY(find_groups(o, a, in, groups));
    }
    if (o->mode != AGG_FINAL && crash_can_contain()) {
        return crash_contain(add_contained, &(struct addition){f, o, in, a, groups});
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
        struct group *g = o->groups[o->at + (size_t)r];
        for (int k = 0; call->is_within && k < call->nargs; k++) {
            args[k] = direct[k][r];
        }
        struct agg_group one = {.number = (int64_t)o->at + r,
                                .rows = g->sorted != NULL ? g->sorted[i] : (struct agg_rows){0},
                                .seen = seen_by(g, i),
                                .state = call->is_within ? NULL : state_of(o, g, i),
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
        struct group *g = o->groups[o->at + (size_t)k];
        for (int c = 0; c < o->ngroups; c++) {
            b->cols[c][k] = key_of(o, g)->v[c];
        }
        for (int i = 0; i < o->naggs; i++) {
            if (o->sorters[i] == NULL) {
                TRY(put_state(o, a, i, state_of(o, g, i), &bytes, &b->cols[o->ngroups + i][k]));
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
    o->state_at = ARENA_ARRAY(a, size_t, naggs + 1);
    _Static_assert(sizeof(struct group) <= STATE_ALIGN, "the first state follows it");
    o->key_at = STATE_ALIGN;
    for (int i = 0; i < naggs; i++) {
        size_t size = aggs[i].is_within ? 0 : aggs[i].func->agg->state_size;
        o->state_at[i] = o->key_at;
        o->key_at += (size + STATE_ALIGN - 1) / STATE_ALIGN * STATE_ALIGN;
    }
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
