/*
 * Sub-selects in expressions that the planner did not turn into joins.
 *
 * One that uses nothing of the outer row runs once per execution; IN keeps its
 * rows in a set. One that does use it gets the values in its slots and runs again for each
 * outer row, in an arena of its own, unless its answer to those values is remembered (memo.h). Its
 * result lives as long as any other value that is computed for that row. If it has side effects or
 * locks and uses only the values of queries further out, it runs once for each of their bindings
 * (bindings.h).
 *
 * (a, b) = (SELECT ...) has an expression for each column, and each is evaluated for all rows before
 * the next one: the rows are kept by their number until all columns have had them, so that the
 * sub-select runs once for each.
 */
#include "exec/exec.h"

#include "base/check.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "bindings.h"
#include "demand.h"
#include "memo.h"
#include "sql/array.h"
#include "sql/in_set.h"
#include "sql/operator_impl.h"
#include "sql/row_list.h"

static uint32_t *lhs_types(struct run *r, struct arena *a, const struct subplan *sp)
{
    uint32_t *types = ARENA_ARRAY(a, uint32_t, sp->nlhs + sp->nouts + 1);
    for (int i = 0; i < sp->nlhs; i++) {
        types[i] = r->plan->q->vars[sp->lhs_vars[i]].type;
    }
    return types;
}

static struct batch one_row(struct arena *a, int n, uint32_t *types, const struct datum *values)
{
    struct batch b = {.ncols = n, .nrows = 1, .cap = 1, .types = types, .arena = a};
    b.cols = ARENA_ARRAY(a, struct datum *, n + 1);
    for (int i = 0; i < n; i++) {
        b.cols[i] = (struct datum *)&values[i];
    }
    return b;
}

/* Equal rows have equal keys, and so do equal integers of different types. The key of a row with a
 * NULL is NULL. */
static struct status *keys_of(struct run *r, struct arena *a, int n, struct expr *const *exprs,
                              const struct batch *rows, struct datum *out)
{
    struct eval_ctx ev = r->eval;
    ev.arena = a;
    struct datum **values = ARENA_ARRAY(a, struct datum *, n);
    for (int c = 0; c < n; c++) {
        values[c] = n == 1 ? out : ARENA_ARRAY(a, struct datum, rows->nrows + 1);
        TRY(expr_eval(&ev, exprs[c], rows, NULL, rows->nrows, values[c]));
    }
    SCOPED_BUF(key);
    for (int i = 0; n > 1 && i < rows->nrows; i++) {
        bool has_null = false;
        buf_clear(&key);
        for (int c = 0; c < n; c++) {
            has_null |= values[c][i].is_null;
            struct key_column form = {.type = exprs[c]->type};
            if (type_is_record(form.type) || type_is_record(type_element(form.type))) {
                form.locale = "=()"; /* Equal fields then have equal keys, whatever their types. */
            }
            key_put_datum(&key, &form, &values[c][i]);
        }
        out[i] = has_null ? DATUM_NULL : datum_bytes(arena_copy(a, buf_slice(&key)));
    }
    return NULL;
}

/* The test of ANY and ALL over a batch of the sub-select's rows: updates seen-so-far; true when
 * decided. */
static struct status *test_batch(struct run *r, struct arena *a, const struct subplan *sp,
                                 const struct datum *lhs, const struct batch *b, struct datum *io,
                                 bool *out_decided)
{
    struct eval_ctx ev = r->eval;
    ev.arena = a;
    int n = sp->nlhs + sp->nouts;
    struct batch in = {.ncols = n, .nrows = b->nrows, .cap = b->nrows, .arena = a};
    in.cols = ARENA_ARRAY(a, struct datum *, n + 1);
    in.types = lhs_types(r, a, sp);
    for (int i = 0; i < sp->nlhs; i++) {
        in.cols[i] = ARENA_ARRAY(a, struct datum, b->nrows + 1);
        for (int k = 0; k < b->nrows; k++) {
            in.cols[i][k] = lhs[i];
        }
    }
    for (int i = 0; i < sp->nouts; i++) {
        in.cols[sp->nlhs + i] = b->cols[i];
        in.types[sp->nlhs + i] = b->types[i];
    }
    struct datum *v = ARENA_ARRAY(a, struct datum, b->nrows + 1);
    TRY(expr_eval(&ev, sp->plan_test, &in, NULL, b->nrows, v));
    bool deciding = sp->kind == SUBPLAN_ANY;
    for (int k = 0; k < b->nrows; k++) {
        if (v[k].is_null) {
            *io = DATUM_NULL;
        } else if ((v[k].i != 0) == deciding) {
            *io = datum_bool(deciding);
            *out_decided = true;
            return NULL;
        }
    }
    return NULL;
}

struct row_memo {
    struct arena *a; /* of the rows */
    int64_t n, cap;
    struct datum **rows;
    int64_t *asked; /* by column: how many rows it was evaluated for */
};

struct gathered {
    struct datum *d;
    int n, cap;
};

static void gather(struct arena *a, struct gathered *g, type_oid type, const struct batch *b)
{
    for (int i = 0; i < b->nrows; i++) {
        if (g->n == g->cap) {
            g->cap = g->cap == 0 ? 16 : g->cap * 2;
            struct datum *grown = ARENA_ARRAY(a, struct datum, g->cap);
            if (g->n > 0) {
                memcpy(grown, g->d, sizeof(*grown) * (size_t)g->n);
            }
            g->d = grown;
        }
        g->d[g->n++] = datum_copy(a, type, &b->cols[0][i]);
    }
}

static struct status *too_many_rows(void)
{
    return status_sql(INVALID, "21000",
                      "more than one row returned by a subquery used as an expression");
}

/* Runs the sub-select once and makes its value (SUBPLAN_ROW: one for each column); out's bytes are in
 * `result`. */
static struct status *run_once(struct run *r, struct arena *a, const struct subplan *sp,
                               const struct datum *lhs, struct arena *result, struct datum *out)
{
    static const int64_t one = 1;
    struct op *op;
    TRY(turn_share_here()); /* one over a catalog or VALUES waits for nothing */
    TRY(demand_open(r, a, sp->plan, sp->kind == SUBPLAN_EXISTS ? &one : NULL, &op));
    struct status *st = NULL;
    struct batch *b = NULL;
    struct gathered g = {0};
    bool decided = false;
    *out = sp->kind == SUBPLAN_ALL      ? datum_bool(true)
           : sp->kind == SUBPLAN_SCALAR ? DATUM_NULL
                                        : datum_bool(false);
    for (int c = 0; sp->kind == SUBPLAN_ROW && c < sp->nouts; c++) {
        out[c] = DATUM_NULL;
    }
    int rows = 0;
    while (!decided) {
        st = op_next(r->f, op, &b);
        if (st != NULL || b == NULL) {
            break;
        }
        if (b->nrows == 0) {
            continue;
        }
        rows += b->nrows;
        if (sp->kind == SUBPLAN_EXISTS) {
            *out = datum_bool(true);
            decided = true;
        } else if (rows > 1 &&
                   (sp->kind == SUBPLAN_SCALAR || sp->kind == SUBPLAN_ROW || sp->is_one_row)) {
            st = too_many_rows();
        } else if (sp->kind == SUBPLAN_SCALAR || sp->kind == SUBPLAN_ROW) {
            st = arena_reserve(result, batch_bytes(b) + 64);
            for (int c = 0; st == NULL && c < b->ncols; c++) {
                out[c] = datum_copy(result, sp->plan->types[c], &b->cols[c][0]);
            }
        } else if (sp->kind == SUBPLAN_ARRAY) {
            st = arena_reserve(a, batch_bytes(b) * 4);
            if (st == NULL) {
                gather(a, &g, sp->plan->types[0], b);
            }
        } else {
            st = test_batch(r, a, sp, lhs, b, out, &decided);
            decided &= !sp->is_one_row;
        }
        if (st != NULL) {
            break;
        }
    }
    op_close(op);
    if (sp->is_one_row && rows == 0) {
        *out = DATUM_NULL;
    }
    if (st == NULL && sp->kind == SUBPLAN_ARRAY) {
        st = arena_reserve(result, arena_used(a));
    }
    if (st == NULL && sp->kind == SUBPLAN_ARRAY) {
        type_oid type = sp->plan->types[0];
        if (type_element(type) != 0 && g.n > 0) {
            st = array_gather(result, type, g.d, g.n, out);
            return st;
        }
        *out = array_build(result, type_element(type) != 0 ? type_element(type) : type, g.d, g.n);
    }
    return st;
}

/* Gives the keys of the sub-select's rows. With several columns it also keeps the rows, which are
 * compared one by one with a row that has a NULL. */
struct key_source {
    struct op_base base;
    struct run *r;
    const struct subplan *sp;
    struct subplan_run *sr;
};

static struct status *key_source_run(struct fiber *f, struct op_base *base, struct batch **out)
{
    struct key_source *o = (struct key_source *)base;
    struct batch *in = NULL;
    TRY(op_next(f, base->inputs[0], &in));
    if (in == NULL) {
        return NULL;
    }
    struct arena *a = op_scratch(base);
    *out = batch_create(a, 1, base->op.types, in->nrows + 1);
    (*out)->nrows = in->nrows;
    TRY(keys_of(o->r, a, o->sp->nhashed, o->sp->hash_rhs, in, (*out)->cols[0]));
    for (int i = 0; o->sp->nhashed > 1 && i < in->nrows; i++) {
        TRY(row_list_add(f, (*out)->cols[0][i].is_null ? o->sr->with_nulls : o->sr->rows, in, i));
    }
    return NULL;
}

static struct row_list *row_list_new(struct arena *a)
{
    struct row_list *rows = ARENA_NEW(a, struct row_list);
    row_list_init(rows, op_arena(a));
    return rows;
}

static struct status *keep_rows(struct run *r, const struct subplan *sp, struct op *op,
                                struct subplan_run *sr)
{
    sr->rows = sp->nhashed != 1 ? row_list_new(sr->arena) : NULL;
    sr->with_nulls = sp->nhashed > 1 ? row_list_new(sr->arena) : NULL;
    if (sp->nhashed > 0) {
        uint32_t *type = ARENA_NEW(sr->arena, uint32_t);
        *type = sp->nhashed > 1                              ? TYPE_BYTEA
                : is_key_type(TYPE_INT8, sp->hash_rhs[0]->type) ? TYPE_INT8
                                                                : sp->hash_rhs[0]->type;
        struct key_source *keys = op_alloc(sr->arena, sizeof(*keys), 1, type, key_source_run);
        keys->base.inputs[0] = op;
        keys->r = r;
        keys->sp = sp;
        keys->sr = sr;
        return in_set_build(r->f, sr->arena, &keys->base.op, &sr->set);
    }
    struct batch *b = NULL;
    do {
        TRY(op_next(r->f, op, &b));
        for (int i = 0; b != NULL && i < b->nrows; i++) {
            TRY(row_list_add(r->f, sr->rows, b, i));
        }
    } while (b != NULL);
    return NULL;
}

static struct status *test_rows(struct run *r, const struct subplan *sp, struct row_list *rows,
                                const struct datum *lhs, struct datum *out)
{
    if (sp->is_one_row && rows->count != 1) {
        *out = DATUM_NULL;
        return rows->count == 0 ? NULL : too_many_rows();
    }
    SCOPED_ARENA(reading);
    struct op *op = op_row_list(reading, rows, sp->plan->ncols, sp->plan->types);
    *out = datum_bool(sp->kind == SUBPLAN_ALL);
    for (bool decided = false; !decided;) {
        SCOPED_ARENA(a);
        struct batch *b = NULL;
        TRY(op_next(r->f, op, &b));
        decided = b == NULL;
        TRY(decided ? NULL : test_batch(r, a, sp, lhs, b, out, &decided));
    }
    return NULL;
}

static struct status *set_probe(struct run *r, const struct subplan *sp,
                                const struct subplan_run *sr, const struct datum *lhs,
                                struct datum *out)
{
    SCOPED_ARENA(a);
    struct batch row = one_row(a, sp->nlhs, lhs_types(r, a, sp), lhs);
    struct datum key;
    TRY(keys_of(r, a, sp->nhashed, sp->hash_lhs, &row, &key));
    TRY(in_set_test(r->f, sr->set, key, out));
    if (sp->nhashed == 1 || !out->is_null) {
        return NULL;
    }
    /* The answer is unknown only if some row is equal in the columns where neither has a NULL. */
    TRY(test_rows(r, sp, sr->with_nulls, lhs, out));
    return key.is_null && !out->is_null ? test_rows(r, sp, sr->rows, lhs, out) : NULL;
}

/* The highest binding that the result depends on. A run advances those of its own recursions. */
static uint64_t binding_of(const struct run *r, const struct subplan *sp)
{
    uint64_t binding = binding_of_vars(r, sp->nouter, sp->outer);
    for (int work = 0; sp->reads_work != NULL && work < r->plan->q->nworks; work++) {
        if (sp->reads_work[work] && *binding_of_work(r, work) > binding) {
            binding = *binding_of_work(r, work);
        }
    }
    return binding;
}

/* Whether one result serves for the whole run. */
static bool runs_once(const struct subplan *sp)
{
    return sp->nouter == 0 && sp->reads_work == NULL;
}

static struct status *run_cached(struct run *r, const struct subplan *sp, struct subplan_run *sr)
{
    if (sr->is_done && sr->binding == binding_of(r, sp)) {
        return NULL;
    }
    if (runs_once(sp)) {
        sr->arena = r->arena;
    } else if (sr->arena == NULL) {
        sr->arena = op_arena(r->arena);
    } else {
        arena_reset(sr->arena);
    }
    sr->is_done = false;
    if (sp->kind == SUBPLAN_ANY || sp->kind == SUBPLAN_ALL) {
        struct op *op = NULL;
        TRY(run_open(r, sr->arena, sp->plan, &op));
        struct status *st = keep_rows(r, sp, op, sr);
        op_close(op);
        TRY(op_budget_hint(st, "sub-select"));
    } else {
        TRY(run_once(r, sr->arena, sp, NULL, sr->arena, &sr->value));
    }
    sr->is_done = true;
    sr->binding = binding_of(r, sp);
    return NULL;
}

static bool are_all_taken(const struct row_memo *m, int ncolumns)
{
    for (int c = 0; c < ncolumns; c++) {
        if (m->asked[c] < m->n) {
            return false;
        }
    }
    return m->n > 0;
}

/* The row that `column` is asked for now. If the sub-select is correlated, the next call may free it. */
static struct status *memo_row(struct run *r, const struct subplan *sp, struct subplan_run *sr,
                               int64_t column, const struct datum *outer, struct datum **out)
{
    if (sr->memo == NULL) {
        sr->memo = ARENA_NEW(r->arena, struct row_memo);
        sr->memo->a = op_arena(r->arena);
        sr->memo->asked = ARENA_ARRAY(r->arena, int64_t, sp->nouts);
    }
    struct row_memo *m = sr->memo;
    struct arena *a = m->a;
    if (are_all_taken(m, sp->nouts)) {
        arena_reset(a);
        memset(m->asked, 0, sizeof(*m->asked) * (size_t)sp->nouts);
        m->n = m->cap = 0;
    }
    int64_t i = sp->nouter > 0 ? m->asked[column]++ : 0;
    if (i == m->cap) {
        int64_t cap = m->cap == 0 ? 16 : m->cap * 2;
        TRY(arena_reserve(a, (size_t)cap * (sizeof(void *) + sizeof(struct datum))));
        struct datum **grown = ARENA_ARRAY(a, struct datum *, cap);
        if (m->n > 0) {
            memcpy(grown, m->rows, sizeof(*grown) * (size_t)m->n);
        }
        m->rows = grown;
        m->cap = cap;
    }
    if (i == m->n) {
        struct datum *row = ARENA_ARRAY(a, struct datum, sp->nouts);
        struct arena *scratch = arena_create(0);
        struct status *st = run_once(r, scratch, sp, outer, a, row);
        arena_destroy(scratch);
        TRY(st);
        m->rows[m->n++] = row;
    }
    ASSERT(i < m->n);
    *out = m->rows[i];
    return NULL;
}

static struct status *run_correlated(struct run *r, const struct expr *e, const struct datum *outer,
                                     struct arena *result, struct datum *out)
{
    const struct subplan *sp = r->plan->q->subplans[e->index];
    struct answer *answer = memo_find(r, e, outer);
    if (answer != NULL && answer->is_known) {
        if (r->stats != NULL) {
            r->stats[sp->plan->id].remembered++;
        }
        *out = answer->value;
        return NULL;
    }
    struct arena *a = arena_create(0);
    struct status *st = run_once(r, a, sp, outer, result, out);
    arena_destroy(a);
    if (st == NULL && answer != NULL) {
        memo_keep(r, e, answer, *out);
    }
    return st;
}

/* Puts the outer values into their slots. Returns whether one of them comes from the row for which e
 * is evaluated. The others come from slots, and keep their bindings. */
static bool bind_outer(struct run *r, const struct expr *e, const struct datum *outer)
{
    const struct query *q = r->plan->q;
    const struct subplan *sp = q->subplans[e->index];
    bool is_of_row = false;
    for (int i = 0; i < sp->nouter; i++) {
        const struct expr *arg = e->args[sp->nlhs + i];
        bool is_slot = arg->kind == EXPR_PARAM && arg->index >= q->nparams;
        slot_bind(r, q->vars[sp->outer[i]].slot, outer[sp->nlhs + i],
                  is_slot ? r->bindings[arg->index - q->nparams] : binding_new(r));
        is_of_row |= !is_slot;
    }
    return is_of_row;
}

/* The value is copied if a next run of the sub-select may free it. */
static struct status *give_value(const struct subplan *sp, type_oid type, struct datum value,
                                 struct arena *result, struct datum *out)
{
    *out = value;
    if (!runs_once(sp) && !value.is_null && !type_find(type)->is_inline) {
        TRY(arena_reserve(result, value.len));
        *out = datum_copy(result, type, &value);
    }
    return NULL;
}

struct status *subplan_eval(void *ctx, const struct expr *e, const struct datum *outer,
                            struct arena *result, struct datum *out)
{
    struct run *r = ctx;
    const struct subplan *sp = r->plan->q->subplans[e->index];
    struct subplan_run *sr = &r->subplans[e->index];
    TRY(fiber_check(r->f));
    bool is_of_row = bind_outer(r, e, outer);
    if (sp->kind == SUBPLAN_ROW) {
        struct datum *row;
        TRY(memo_row(r, sp, sr, outer[0].i, outer, &row));
        return give_value(sp, e->type, row[outer[0].i], result, out);
    }
    if (is_of_row || (sp->nouter > 0 && !sp->may_differ)) {
        return run_correlated(r, e, outer, result, out);
    }
    TRY(run_cached(r, sp, sr));
    if (sp->kind != SUBPLAN_ANY && sp->kind != SUBPLAN_ALL) {
        return give_value(sp, e->type, sr->value, result, out);
    }
    return sr->set != NULL ? set_probe(r, sp, sr, outer, out)
                           : test_rows(r, sp, sr->rows, outer, out);
}
