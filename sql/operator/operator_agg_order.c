/*
 * Aggregates that see their rows in an order. The rows of a group are kept, sorted when the group is
 * given out, and only then reach the aggregate. PostgreSQL sorts for DISTINCT too, which shows in
 * what string_agg() and its like give.
 *
 * Late rows, for which there was no room, are sorted in one go and merged with each group's own.
 */
#include "operator_agg.h"

#include "functions/funcs.h"

#include "base/mem.h"
#include "base/scoped.h"
#include "base/turn.h"

enum { ROWS_A_TURN = 4096 };

bool agg_gathers(const struct agg_call *call)
{
    size_t n = strlen(call->func->name);
    return n > 4 && strcmp(call->func->name + n - 4, "_agg") == 0;
}

struct agg_sorter *agg_sorter(struct arena *a, const struct agg_call *call)
{
    bool by_args = call->is_distinct && (call->norder > 0 || agg_gathers(call));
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

bool agg_sorter_takes(const struct agg_sorter *s, const struct batch *args, int r)
{
    return !s->call->is_within || func_is_hypothetical(s->call->func) || !args->cols[0][r].is_null;
}

struct status *agg_rows_add(struct arena *store, struct agg_rows *l, const struct batch *args,
                            int r)
{
    struct row *row = NULL;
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

/* ---- late rows ---- */

void agg_sorter_read_late(struct arena *a, struct agg_sorter *s, struct tape *late)
{
    struct op *in = op_tape(a, late);
    struct sort_key *keys = ARENA_ARRAY(a, struct sort_key, s->nkeys + 1);
    keys[0] = (struct sort_key){.column = in->ncols - 1, .type = TYPE_INT8};
    for (int k = 0; k < s->nkeys; k++) {
        keys[k + 1] = s->keys[k];
    }
    s->late = op_sort(a, s->call->is_distinct ? op_distinct(a, in) : in, s->nkeys + 1, keys, -1);
}

/* Whether row s->at of s->batch is a late one of this group. */
static struct status *has_late(struct fiber *f, struct agg_sorter *s, int64_t group, bool *out)
{
    while (s->late != NULL && (s->batch == NULL || s->at == s->batch->nrows)) {
        TRY(op_next(f, s->late, &s->batch));
        s->late = s->batch != NULL ? s->late : NULL;
        s->at = 0;
    }
    *out = s->late != NULL && s->batch->cols[s->batch->ncols - 1][s->at].i == group;
    return NULL;
}

static bool is_late_before(const struct agg_sorter *s, const struct row *row)
{
    int order = 0;
    for (int k = 0; k < s->nkeys && order == 0; k++) {
        int c = s->keys[k].column;
        order = sort_compare(&s->keys[k], &s->batch->cols[c][s->at], &row->v[c]);
    }
    return order < 0;
}

/* The group has a late row. */
static struct status *merge_late(struct fiber *f, struct agg_sorter *s, int64_t group,
                                 const struct row_list *own, struct row_list *out)
{
    struct batch *one = batch_shell(out->spill.memory, s->batch->ncols - 1, s->batch->types, 1);
    bool has_more = true;
    for (int i = 0; has_more || i < own->n;) {
        bool is_late = has_more && (i == own->n || is_late_before(s, own->v[i]));
        for (int c = 0; c < one->ncols; c++) {
            one->cols[c] = is_late ? &s->batch->cols[c][s->at] : &own->v[i]->v[c];
        }
        TRY(row_list_add(f, out, one, 0));
        TRY(out->count % ROWS_A_TURN == 0 ? turn_share(f) : NULL);
        i += !is_late;
        s->at += is_late;
        TRY(has_late(f, s, group, &has_more));
    }
    return NULL;
}

/* ---- results ---- */

static struct status *finish(struct fiber *f, const struct agg_sorter *s, const struct agg_group *g,
                             struct row_list *rows, struct arena *a, struct datum *out)
{
    if (s->call->is_within) {
        return ordered_set(f, a, s, rows, g->direct, out);
    }
    const struct agg_ops *ops = s->call->func->agg;
    struct row_cursor cursor = {0};
    for (int64_t i = 0; i < rows->count; i++) {
        const struct datum *row = NULL;
        TRY(i % ROWS_A_TURN == ROWS_A_TURN - 1 ? turn_share(f) : NULL);
        TRY(row_list_get(f, rows, &cursor, i, &row));
        TRY(s->merges ? arena_reserve(a, (size_t)row->len * 2) : arena_slack(a));
        TRY(s->merges ? ops->merge(a, g->state, datum_slice(row))
                      : ops->add(a, g->state, row, s->call->nargs));
    }
    return ops->finish(a, g->state, out);
}

static struct status *sort_and_finish(struct fiber *f, struct agg_sorter *s,
                                      const struct agg_group *g, struct row_list *own,
                                      struct arena *a, struct datum *out)
{
    bool has_more = false;
    TRY(rows_sort(f, s->keys, s->nkeys, &own->v, (size_t)own->n));
    TRY(has_late(f, s, g->number, &has_more));
    if (!has_more) {
        return finish(f, s, g, own, a, out);
    }
    struct row_list all;
    SCOPED_ARENA(merged);
    row_list_init(&all, merged);
    TRY(merge_late(f, s, g->number, own, &all));
    return finish(f, s, g, &all, a, out);
}

struct status *agg_sorted_result(struct fiber *f, struct agg_sorter *s, const struct agg_group *g,
                                 struct arena *a, struct datum *out)
{
    struct row_list own = {0};
    own.v = rows_of(g->seen, &g->rows, &own.count);
    own.n = (int)own.count;
    struct status *st = own.n == own.count
                            ? sort_and_finish(f, s, g, &own, a, out)
                            : status_sql(LIMIT, "54000", "too many rows in one group");
    mem_free(own.v);
    return st;
}
