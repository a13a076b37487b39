/*
 * Aggregates that see their rows in an order. The rows of a group are kept, sorted when the group is
 * given out, and only then reach the aggregate. PostgreSQL sorts for DISTINCT too, which shows in
 * what string_agg() and its like give.
 */
#include "operator_agg.h"

#include "funcs.h"

#include "base/mem.h"

enum { ROWS_A_TURN = 4096 };

/* The result of the aggregate tells the order of its rows. */
static bool shows_order(const struct func_def *f)
{
    size_t n = strlen(f->name);
    return n > 4 && strcmp(f->name + n - 4, "_agg") == 0;
}

struct agg_sorter *agg_sorter(struct arena *a, const struct agg_call *call)
{
    bool by_args = call->is_distinct && (call->norder > 0 || shows_order(call->func));
    if (call->norder == 0 && !by_args && !call->is_within) {
        return NULL;
    }
    struct agg_sorter *s = ARENA_NEW(a, struct agg_sorter);
    int nargs = call->is_within ? 0 : call->nargs;
    s->call = call;
    s->keys = ARENA_ARRAY(a, struct sort_key, call->norder + nargs + 1);
    for (int i = 0; i < call->norder; i++) {
        const struct agg_order *o = &call->order[i];
        s->keys[s->nkeys++] = (struct sort_key){.column = nargs + i,
                                                .type = o->key->type,
                                                .is_desc = o->is_desc,
                                                .nulls_first = o->nulls_first,
                                                .locale = o->locale};
    }
    for (int i = 0; by_args && i < nargs; i++) {
        s->keys[s->nkeys++] = (struct sort_key){.column = i, .type = call->args[i]->type};
    }
    return s;
}

struct status *agg_rows_add(struct arena *store, struct agg_rows *l, const struct agg_sorter *s,
                            const struct batch *args, int r)
{
    struct row *row;
    if (s->call->is_within && !func_is_hypothetical(s->call->func) && args->cols[0][r].is_null) {
        return NULL; /* percentiles and modes are those of values */
    }
    TRY(row_keep(store, args, r, &row));
    row->next = l->first;
    row->count = l->n++;
    l->first = row;
    return NULL;
}

static struct row **rows_of(const struct row_table *seen, const struct agg_rows *l, int64_t *out_n)
{
    int64_t n = 0;
    *out_n = seen != NULL ? (int64_t)seen->count : l->n;
    struct row **rows = mem_alloc(sizeof(*rows) * (size_t)(*out_n + 1));
    for (uint32_t i = 0; seen != NULL && i <= seen->mask; i++) {
        for (struct row *r = seen->buckets[i]; r != NULL; r = r->next) {
            rows[n++] = r;
        }
    }
    for (struct row *r = seen != NULL ? NULL : l->first; r != NULL; r = r->next) {
        rows[n++] = r;
    }
    return rows;
}

static struct status *feed(struct fiber *f, struct op_base *base, const struct agg_sorter *s,
                           struct arena *store, void *state, struct row *const *rows, int64_t n)
{
    const struct agg_ops *ops = s->call->func->agg;
    for (int64_t i = 0; i < n; i++) {
        if (i % ROWS_A_TURN == ROWS_A_TURN - 1) {
            TRY(op_turn(f, base));
        }
        TRY(arena_slack(store));
        TRY(ops->add(store, state, rows[i]->v, s->call->nargs));
    }
    return NULL;
}

struct status *agg_sorted_result(struct fiber *f, struct op_base *base, const struct agg_sorter *s,
                                 const struct row_table *seen, const struct agg_rows *l,
                                 struct arena *store, void *state, const struct datum *direct,
                                 struct arena *a, struct datum *out)
{
    int64_t n;
    struct row **rows = rows_of(seen, l, &n);
    struct status *st = rows_sort(f, s->keys, s->nkeys, &rows, (size_t)n);
    if (st == NULL && s->call->is_within) {
        st = ordered_set(a, s, rows, n, direct, out);
    } else if (st == NULL) {
        st = feed(f, base, s, store, state, rows, n);
        st = st == NULL ? s->call->func->agg->finish(a, state, out) : st;
    }
    mem_free(rows);
    return st;
}
