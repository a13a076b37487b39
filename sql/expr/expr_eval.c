/*
 * Evaluation: node by node over a selection of rows, results column-wise.
 *
 * Arguments become operands: a constant or parameter is one datum, a column is read in place
 * through the selection, anything else is evaluated into a scratch column of the arena. The
 * common comparisons and arithmetic operators run as loops over operands (kernel.h), and whole
 * trees of numeric arithmetic in integers (short_tree.h); every other function is called row by
 * row. What narrows (AND, OR, CASE, COALESCE) passes on only the rows that still matter, so an
 * error in a branch not taken is not raised.
 */
#include "functions/funcs.h"

#include "base/check.h"
#include "base/crash/crash.h"
#include "base/failpoint.h"
#include "base/stack.h"
#include "base/turn.h"
#include "kernel.h"
#include "short_tree.h"
#include "spatial/worker/calls.h"
#include "types/slow_value.h"
#include "sql/array.h"
#include "sql/null_call.h"
#include "types/value_equal.h"

enum { CONSTANT_DEPTH_MAX = 8, DECODED_BYTES_MAX = 8 << 20 };

static struct status *column_of(const struct expr *e, const struct batch *in,
                                const struct datum **out)
{
    if (in == NULL || e->index < 0 || e->index >= in->ncols) {
        return status_new(INTERNAL, "column %d is not in the input", e->index);
    }
    if (in->types[e->index] != e->type &&
        type_storage(in->types[e->index]) != type_storage(e->type)) {
        return status_new(INTERNAL, "column %d has type %u, expected %u", e->index,
                          in->types[e->index], e->type);
    }
    *out = in->cols[e->index];
    return NULL;
}

static struct status *param_of(struct eval_ctx *ctx, const struct expr *e, const struct datum **out)
{
    if (e->index < 0 || e->index >= ctx->nparams) {
        return status_sql(INVALID, "42P02", "there is no parameter $%d", e->index + 1);
    }
    *out = &ctx->params[e->index];
    return NULL;
}

static struct status *scratch(struct eval_ctx *ctx, size_t size, void *out)
{
    TRY(arena_reserve(ctx->arena, size));
    *(void **)out = arena_alloc(ctx->arena, size);
    return NULL;
}

/* Before argument i of a node that may have thousands. */
static inline struct status *share_among(int i)
{
    return i % 64 == 63 ? turn_share_here() : NULL;
}

/* Whether one value serves all rows. */
static bool is_constant(const struct expr *e, int depth)
{
    if (e->kind != EXPR_CALL) { /* a sub-select without arguments runs once */
        return e->kind == EXPR_CONST || e->kind == EXPR_PARAM ||
               (e->kind == EXPR_SUBPLAN && e->nargs == 0);
    }
    bool is = depth < CONSTANT_DEPTH_MAX && e->func->volatility != FUNC_VOLATILE;
    for (int i = 0; is && i < e->nargs; i++) {
        is = is_constant(e->args[i], depth + 1);
    }
    return is;
}

bool expr_is_relabeling(const struct expr *e)
{
    return e->kind == EXPR_CALL && e->nargs == 1 && e->func->is_cast && e->func->scalar == fn_same;
}

static struct status *operand_eval(struct eval_ctx *ctx, const struct expr *e,
                                   const struct batch *in, const int *sel, int nsel,
                                   struct operand *out)
{
    e = expr_is_relabeling(e) ? e->args[0] : e;
    switch (e->kind) {
    case EXPR_CONST:
        *out = (struct operand){.base = &e->value, .is_single = true};
        return NULL;
    case EXPR_PARAM:
        *out = (struct operand){.is_single = true};
        return param_of(ctx, e, &out->base);
    case EXPR_VALUE:
        *out = (struct operand){.base = in->cols[e->negate ? in->ncols - 1 : 0], .index = sel};
        return NULL;
    case EXPR_COLUMN:
        *out = (struct operand){.index = sel};
        return column_of(e, in, &out->base);
    default: {
        struct datum *d;
        bool is_single = nsel > 1 && is_constant(e, 0);
        nsel = is_single ? 1 : nsel;
        TRY(scratch(ctx, sizeof(*d) * (size_t)nsel, &d));
        *out = (struct operand){.base = d, .is_single = is_single};
        return expr_eval(ctx, e, in, sel, nsel, d);
    }
    }
}

/* ---- calls ---- */

static struct status *call_row(struct eval_ctx *ctx, const struct expr *e, const struct datum *args,
                               int nargs, struct datum *out)
{
    const struct func_def *f = e->func;
    if (f->is_strict) {
        for (int i = 0; i < nargs; i++) {
            if (args[i].is_null) {
                *out = DATUM_NULL;
                return NULL;
            }
        }
    }
    if (f->needs_session && (f->routine_id == 0 || f->scalar == NULL)) {
        if (ctx->session_call == NULL) {
            return status_hint(
                status_new(UNSUPPORTED, "%s() cannot be used in this place", f->name),
                "It needs the session: use it in a SELECT list or a VALUES list.");
        }
        if (f->is_variadic && f->args[f->nargs - 1] == TYPE_ANY) {
            /* The session cannot see the call, so the types follow the values, as integers. */
            struct datum *typed = ARENA_ARRAY(ctx->arena, struct datum, 2 * nargs + 1);
            for (int i = 0; i < nargs; i++) {
                typed[i] = args[i];
                typed[nargs + i] = datum_int(func_call_arg_type(ctx, i));
            }
            args = typed;
        }
        return ctx->session_call(ctx->ctx, f, args, nargs, ctx->arena, out);
    }
    if (f->scalar == NULL) {
        return status_new(INTERNAL, "%s() is not a scalar function", f->name);
    }
    TRY(arena_slack(ctx->arena));
    out->len = 0;
    out->is_null = false;
    return f->scalar(ctx, args, nargs, out);
}

/* VARIADIC: the elements of the last argument, which is an array, in its place. */
static struct status *call_spread(struct eval_ctx *ctx, const struct expr *e,
                                  const struct datum *args, int n, struct datum *out)
{
    const struct datum *array = &args[n - 1];
    int count = 0;
    *out = DATUM_NULL;
    if (array->is_null && e->func->id != FUNC_ID_FORMAT) {
        return NULL;
    }
    struct datum *all;
    int most = array->is_null ? 0 : array_count(array);
    TRY(scratch(ctx, sizeof(*all) * (size_t)(n + most), &all));
    TRY(arena_reserve(ctx->arena, sizeof(*all) * (size_t)most));
    const struct datum *elements =
        array->is_null ? NULL : array_elements(ctx->arena, array, &count);
    for (int i = 0; i < n - 1 + count; i++) {
        all[i] = i < n - 1 ? args[i] : elements[i - (n - 1)];
    }
    return call_row(ctx, e, all, n - 1 + count, out);
}

/* Whether the call may have taken far more than a microsecond. */
static inline bool has_long(const struct expr *e, const struct datum *args,
                            const struct datum *result)
{
    bool has = value_is_slow(e->type, result);
    for (int i = 0; i < e->nargs; i++) {
        has |= value_is_slow(e->args[i]->type, &args[i]);
    }
    return has;
}

static bool is_same_array(const struct datum *x, const struct datum *y)
{
    return y != NULL && !y->is_null && x->p == y->p && x->len == y->len;
}

static bool is_plain_subscript(const struct expr *e)
{
    return e->func->scalar == fn_array_subscript && e->args[0]->type != TYPE_INT2VECTOR &&
           e->args[0]->type != TYPE_OIDVECTOR;
}

/* array[i]. Elements are found by walking, so an array that several rows share is decoded once. */
static struct status *eval_subscripts(struct eval_ctx *ctx, struct operand arrays,
                                      struct operand subscripts, int nsel, struct datum *out)
{
    enum { WALKED_MAX = 64 };
    const struct datum *decoded = NULL, *elements = NULL;
    for (int k = 0; k < nsel; k++) {
        const struct datum *a = operand_at(&arrays, k), *i = operand_at(&subscripts, k);
        struct array_shape s = {0};
        if (!a->is_null && !i->is_null) {
            array_shape(a, &s);
        }
        int64_t at = s.ndim == 1 ? i->i - s.lower[0] : -1;
        if (at < 0 || at >= s.len[0]) {
            out[k] = DATUM_NULL;
            continue;
        }
        if (at > WALKED_MAX && !is_same_array(a, decoded)) {
            TRY(turn_share_here());
            if (k + 1 < nsel && is_same_array(a, operand_at(&arrays, k + 1)) &&
                arena_used(ctx->arena) < DECODED_BYTES_MAX) {
                int count;
                TRY(arena_reserve(ctx->arena, sizeof(*elements) * (size_t)s.len[0]));
                elements = array_elements(ctx->arena, a, &count);
                decoded = a;
            }
        }
        out[k] = is_same_array(a, decoded) ? elements[at] : array_get(a, at + 1);
    }
    return NULL;
}

static struct status *eval_call(struct eval_ctx *ctx, const struct expr *e, const struct batch *in,
                                const int *sel, int nsel, struct datum *out)
{
    if (expr_is_null_call(e)) {
        for (int k = 0; k < nsel; k++) {
            out[k] = DATUM_NULL;
        }
        return NULL;
    }
    if (e->type == TYPE_NUMERIC) {
        const struct short_column *column = NULL;
        TRY(short_tree_eval(&(struct short_rows){ctx, in, sel, nsel, NULL}, e, &column));
        if (column != NULL) {
            short_column_encode(ctx->arena, column, nsel, out);
            return NULL;
        }
    }
    int n = e->nargs;
    struct operand few[4], *ops = few;
    struct datum few_args[4], *args = few_args;
    if (n > 4) {
        TRY(scratch(ctx, sizeof(*ops) * (size_t)n, &ops));
        TRY(scratch(ctx, sizeof(*args) * (size_t)n, &args));
    }
    failpoint_crash(FP_SQL_FUNCTION, e->func->id);
    bool varies = e->func->volatility == FUNC_VOLATILE;
    if (varies && !e->func->is_repeatable && !e->func->needs_session && ctx->clock != NULL) {
        (void)ctx->clock(ctx->ctx);
    }
    for (int i = 0; i < n; i++) {
        TRY(operand_eval(ctx, e->args[i], in, sel, nsel, &ops[i]));
        varies |= !ops[i].is_single;
    }
    if (n == 2 && nsel > 1 && kernel_run(ctx->arena, e->func, ops[0], ops[1], nsel, out)) {
        return NULL;
    }
    if (n == 2 && nsel > 1 && is_plain_subscript(e)) {
        return eval_subscripts(ctx, ops[0], ops[1], nsel, out);
    }
    const struct expr *saved = ctx->call;
    struct call_memo saved_memo = ctx->memo;
    ctx->call = e;
    ctx->memo = (struct call_memo){.call = e, .arena = nsel > 1 && varies ? ctx->arena : NULL};
    struct status *st = NULL;
    for (int k = 0; k < nsel && st == NULL; k++) {
        if (k > 0 && !varies) {
            out[k] = out[0];
            continue;
        }
        for (int i = 0; i < n; i++) {
            args[i] = *operand_at(&ops[i], k);
        }
        st = e->negate ? call_spread(ctx, e, args, n, &out[k]) : call_row(ctx, e, args, n, &out[k]);
        if (st == &spatial_needs_worker) {
            int end = varies ? nsel : 1;
            st = spatial_worker_eval(ctx, ops, k, end, out);
            k = end - 1;
        }
        if (st == NULL && (k % TURN_LOOK_EACH == TURN_LOOK_EACH - 1 || has_long(e, args, &out[k]))) {
            st = turn_share_here();
        }
    }
    ctx->call = saved;
    ctx->memo = saved_memo;
    struct status *deferred = stack_check(); /* the function's output may have been cut */
    if (deferred == NULL) {
        return st;
    }
    status_free(st);
    return deferred;
}

struct contained_call {
    struct eval_ctx *ctx;
    const struct expr *e;
    const struct batch *in;
    const int *sel;
    int nsel;
    struct datum *out;
};

static struct status *eval_contained(void *arg)
{
    const struct contained_call *c = arg;
    return eval_call(c->ctx, c->e, c->in, c->sel, c->nsel, c->out);
}

/* ---- narrowing nodes ---- */

/* A selection that can shrink: rows of the batch, and where their results go. */
struct live {
    int *rows;  /* for expr_eval's sel */
    int *slots; /* index into out */
    int n;
};

static struct status *live_init(struct eval_ctx *ctx, struct live *v, const int *sel, int nsel)
{
    TRY(scratch(ctx, sizeof(int) * (size_t)nsel * 2, &v->rows));
    v->slots = v->rows + nsel;
    v->n = nsel;
    for (int k = 0; k < nsel; k++) {
        v->rows[k] = sel != NULL ? sel[k] : k;
        v->slots[k] = k;
    }
    return NULL;
}

static inline void live_keep(struct live *v, int *n, int k)
{
    v->rows[*n] = v->rows[k];
    v->slots[*n] = v->slots[k];
    (*n)++;
}

static struct status *eval_and_or(struct eval_ctx *ctx, const struct expr *e,
                                  const struct batch *in, const int *sel, int nsel,
                                  struct datum *out)
{
    bool is_and = e->kind == EXPR_AND;
    struct live v;
    struct datum *d;
    TRY(live_init(ctx, &v, sel, nsel));
    TRY(scratch(ctx, sizeof(*d) * (size_t)nsel, &d));
    for (int k = 0; k < nsel; k++) {
        out[k] = datum_bool(is_and);
    }
    for (int i = 0; i < e->nargs && v.n > 0; i++) {
        TRY(share_among(i));
        TRY(expr_eval(ctx, e->args[i], in, v.rows, v.n, d));
        int left = 0;
        for (int k = 0; k < v.n; k++) {
            if (d[k].is_null) {
                out[v.slots[k]] = DATUM_NULL;
                live_keep(&v, &left, k);
            } else if ((d[k].i != 0) == is_and) {
                live_keep(&v, &left, k);
            } else {
                out[v.slots[k]] = datum_bool(!is_and); /* decided */
            }
        }
        v.n = left;
    }
    return NULL;
}

static struct status *eval_case(struct eval_ctx *ctx, const struct expr *e, const struct batch *in,
                                const int *sel, int nsel, struct datum *out)
{
    struct live v;
    struct datum *d;
    int *hit_rows, *hit_slots;
    TRY(live_init(ctx, &v, sel, nsel));
    TRY(scratch(ctx, sizeof(*d) * (size_t)nsel, &d));
    TRY(scratch(ctx, sizeof(int) * (size_t)nsel * 2, &hit_rows));
    hit_slots = hit_rows + nsel;
    for (int i = 0; i + 1 < e->nargs && v.n > 0; i += 2) {
        TRY(share_among(i + 1));
        TRY(expr_eval(ctx, e->args[i], in, v.rows, v.n, d));
        int left = 0, hits = 0;
        for (int k = 0; k < v.n; k++) {
            if (!d[k].is_null && d[k].i != 0) {
                hit_rows[hits] = v.rows[k];
                hit_slots[hits++] = v.slots[k];
            } else {
                live_keep(&v, &left, k);
            }
        }
        v.n = left;
        if (hits > 0) {
            TRY(expr_eval(ctx, e->args[i + 1], in, hit_rows, hits, d));
            for (int k = 0; k < hits; k++) {
                out[hit_slots[k]] = d[k];
            }
        }
    }
    if (v.n == 0) {
        return NULL;
    }
    if (e->has_else) {
        TRY(expr_eval(ctx, e->args[e->nargs - 1], in, v.rows, v.n, d));
    }
    for (int k = 0; k < v.n; k++) {
        out[v.slots[k]] = e->has_else ? d[k] : DATUM_NULL;
    }
    return NULL;
}

/* The value becomes one more column of the input. */
static struct status *eval_once(struct eval_ctx *ctx, const struct expr *e, const struct batch *in,
                                const int *sel, int nsel, struct datum *out)
{
    int n = in != NULL ? in->ncols : 0;
    struct batch wide = {.ncols = n + 1, .nrows = nsel, .cap = nsel, .arena = ctx->arena};
    for (int k = 0; sel != NULL && k < nsel; k++) {
        wide.nrows = wide.cap = sel[k] >= wide.nrows ? sel[k] + 1 : wide.nrows;
    }
    TRY(scratch(ctx, sizeof(*wide.cols) * (size_t)wide.ncols, &wide.cols));
    TRY(scratch(ctx, sizeof(*wide.types) * (size_t)wide.ncols, &wide.types));
    TRY(scratch(ctx, sizeof(*out) * (size_t)wide.nrows, &wide.cols[n]));
    for (int c = 0; c < n; c++) {
        wide.cols[c] = in->cols[c];
        wide.types[c] = in->types[c];
    }
    wide.types[n] = e->args[0]->type;
    TRY(expr_eval(ctx, e->args[0], in, sel, nsel, out));
    for (int k = 0; k < nsel; k++) {
        wide.cols[n][sel != NULL ? sel[k] : k] = out[k];
    }
    return expr_eval(ctx, e->args[1], &wide, sel, nsel, out);
}

static struct status *eval_coalesce(struct eval_ctx *ctx, const struct expr *e,
                                    const struct batch *in, const int *sel, int nsel,
                                    struct datum *out)
{
    struct live v;
    struct datum *d;
    TRY(live_init(ctx, &v, sel, nsel));
    TRY(scratch(ctx, sizeof(*d) * (size_t)nsel, &d));
    for (int k = 0; k < nsel; k++) {
        out[k] = DATUM_NULL;
    }
    for (int i = 0; i < e->nargs && v.n > 0; i++) {
        TRY(share_among(i));
        TRY(expr_eval(ctx, e->args[i], in, v.rows, v.n, d));
        int left = 0;
        for (int k = 0; k < v.n; k++) {
            if (d[k].is_null) {
                live_keep(&v, &left, k);
            } else {
                out[v.slots[k]] = d[k];
            }
        }
        v.n = left;
    }
    return NULL;
}

static struct status *eval_greatest(struct eval_ctx *ctx, const struct expr *e,
                                    const struct batch *in, const int *sel, int nsel,
                                    struct datum *out)
{
    for (int k = 0; k < nsel; k++) {
        out[k] = DATUM_NULL;
    }
    for (int i = 0; i < e->nargs; i++) {
        struct operand o;
        TRY(operand_eval(ctx, e->args[i], in, sel, nsel, &o));
        for (int k = 0; k < nsel; k++) {
            const struct datum *d = operand_at(&o, k);
            if (d->is_null) {
                continue;
            }
            if (!out[k].is_null) {
                int c = type_compare(e->type, d, &out[k]);
                if (e->negate ? c >= 0 : c <= 0) {
                    continue;
                }
            }
            out[k] = *d;
        }
    }
    return NULL;
}

/* ---- sets of values: IN lists and = ANY(array) ---- */

struct value_set {
    type_oid type;
    const struct datum **slots;
    uint32_t mask;
    bool has_null;
};

enum { SET_MIN = 9 }; /* fewer values are compared one by one */

static struct status *set_init(struct eval_ctx *ctx, struct value_set *s, type_oid type, int count)
{
    uint32_t cap = 16;
    while (cap < (uint32_t)count * 2) {
        cap *= 2;
    }
    TRY(scratch(ctx, sizeof(*s->slots) * cap, &s->slots));
    memset(s->slots, 0, sizeof(*s->slots) * cap);
    s->type = type;
    s->mask = cap - 1;
    s->has_null = false;
    return NULL;
}

static const struct datum **set_slot(struct value_set *s, const struct datum *d)
{
    uint32_t h = (uint32_t)type_hash(s->type, d) & s->mask;
    while (s->slots[h] != NULL && type_compare(s->type, s->slots[h], d) != 0) {
        h = (h + 1) & s->mask;
    }
    return &s->slots[h];
}

static void set_add(struct value_set *s, const struct datum *d)
{
    if (d->is_null) {
        s->has_null = true;
    } else {
        *set_slot(s, d) = d;
    }
}

static struct datum set_test(struct value_set *s, const struct datum *d)
{
    if (d->is_null) {
        return DATUM_NULL;
    }
    if (*set_slot(s, d) != NULL) {
        return datum_bool(true);
    }
    return s->has_null ? DATUM_NULL : datum_bool(false);
}

static void negate_all(struct datum *out, int n)
{
    for (int k = 0; k < n; k++) {
        if (!out[k].is_null) {
            out[k].i = !out[k].i;
        }
    }
}

static struct status *eval_in(struct eval_ctx *ctx, const struct expr *e, const struct batch *in,
                              const int *sel, int nsel, struct datum *out)
{
    type_oid type = e->args[0]->type;
    enum value_class class = value_class_of(type);
    struct operand left;
    TRY(operand_eval(ctx, e->args[0], in, sel, nsel, &left));
    bool all_single = e->nargs > SET_MIN && nsel > 1;
    for (int i = 1; i < e->nargs && all_single; i++) {
        all_single = e->args[i]->kind == EXPR_CONST || e->args[i]->kind == EXPR_PARAM;
    }
    if (all_single) {
        struct value_set set;
        TRY(set_init(ctx, &set, type, e->nargs));
        for (int i = 1; i < e->nargs; i++) {
            struct operand o;
            TRY(operand_eval(ctx, e->args[i], in, sel, nsel, &o));
            set_add(&set, o.base);
        }
        for (int k = 0; k < nsel; k++) {
            out[k] = set_test(&set, operand_at(&left, k));
        }
    } else {
        for (int k = 0; k < nsel; k++) {
            out[k] = operand_at(&left, k)->is_null ? DATUM_NULL : datum_bool(false);
        }
        for (int i = 1; i < e->nargs; i++) {
            struct operand o;
            TRY(share_among(i));
            TRY(operand_eval(ctx, e->args[i], in, sel, nsel, &o));
            for (int k = 0; k < nsel; k++) {
                const struct datum *x = operand_at(&left, k), *y = operand_at(&o, k);
                if (x->is_null || (!out[k].is_null && out[k].i != 0)) {
                    continue;
                }
                if (y->is_null) {
                    out[k] = DATUM_NULL;
                } else if (value_equal(class, type, x, y)) {
                    out[k] = datum_bool(true);
                }
            }
        }
    }
    if (e->negate) {
        negate_all(out, nsel);
    }
    return NULL;
}

static bool is_equality(const struct func_def *f)
{
    return f->scalar == cmp_i_eq || f->scalar == cmp_f_eq || f->scalar == cmp_s_eq ||
           f->scalar == cmp_bp_eq || f->scalar == cmp_num_eq || f->scalar == cmp_iv_eq;
}

/* x op ANY/ALL (elements): three-valued OR / AND of the single results. */
static struct status *any_row(struct eval_ctx *ctx, const struct expr *e, const struct datum *left,
                              const struct datum *elems, int n, struct datum *out)
{
    *out = datum_bool(e->negate);
    for (int i = 0; i < n; i++) {
        struct datum args[2] = {*left, elems[i]}, d;
        struct status *st = call_row(ctx, e, args, 2, &d);
        if (st == &spatial_needs_worker) {
            struct operand operands[] = {{.base = left}, {.base = &elems[i]}};
            st = spatial_worker_eval(ctx, operands, 0, 1, &d);
        }
        TRY(st);
        if (i % 256 == 255 || value_is_slow(e->args[0]->type, left)) {
            TRY(turn_share_here());
        }
        if (d.is_null) {
            *out = DATUM_NULL;
        } else if ((d.i != 0) != e->negate) {
            *out = datum_bool(!e->negate);
            return NULL;
        }
    }
    return NULL;
}

static struct status *eval_any_array(struct eval_ctx *ctx, const struct expr *e,
                                     const struct batch *in, const int *sel, int nsel,
                                     struct datum *out)
{
    struct operand left, array;
    TRY(operand_eval(ctx, e->args[0], in, sel, nsel, &left));
    TRY(operand_eval(ctx, e->args[1], in, sel, nsel, &array));
    type_oid element = type_element(e->args[1]->type);
    struct value_set set;
    bool use_set = false;
    struct datum *elems = NULL;
    int n = 0;
    const struct datum *last = NULL;
    struct status *st = NULL;
    const struct expr *saved = ctx->call;
    ctx->call = e;
    for (int k = 0; k < nsel && st == NULL; k++) {
        const struct datum *a = operand_at(&array, k), *x = operand_at(&left, k);
        if (a->is_null) {
            out[k] = DATUM_NULL;
            continue;
        }
        if (!is_same_array(a, last)) {
            st = arena_reserve(ctx->arena, sizeof(*elems) * (size_t)array_count(a));
            if (st != NULL) {
                break;
            }
            elems = array_elements(ctx->arena, a, &n);
            last = a;
            use_set = false;
            bool is_shared = k + 1 < nsel && is_same_array(a, operand_at(&array, k + 1));
            if (is_shared && n >= SET_MIN && !e->negate && element == e->args[0]->type &&
                (is_equality(e->func) ||
                 (element == TYPE_RECORD && e->func->scalar == cmp_row_eq))) {
                st = set_init(ctx, &set, element, n);
                for (int i = 0; i < n && st == NULL; i++) {
                    set_add(&set, &elems[i]);
                    st = i % 4096 == 4095 ? turn_share_here() : NULL;
                }
                use_set = true;
            }
            if (st != NULL) {
                break;
            }
        }
        if (use_set) {
            /* Only the operator refuses records whose fields differ in type. */
            st = element == TYPE_RECORD ? any_row(ctx, e, x, elems, 1, &out[k]) : NULL;
            out[k] = set_test(&set, x);
        } else {
            st = any_row(ctx, e, x, elems, n, &out[k]);
            st = st == NULL && k % TURN_LOOK_EACH == TURN_LOOK_EACH - 1 ? turn_share_here() : st;
        }
    }
    ctx->call = saved;
    return st;
}

static struct status *eval_array(struct eval_ctx *ctx, const struct expr *e, const struct batch *in,
                                 const int *sel, int nsel, struct datum *out)
{
    struct operand *ops;
    struct datum *elems;
    TRY(scratch(ctx, sizeof(*ops) * (size_t)e->nargs, &ops));
    TRY(scratch(ctx, sizeof(*elems) * (size_t)e->nargs, &elems));
    type_oid element = type_element(e->type);
    bool is_inline = type_find(element)->is_inline;
    bool is_nested = e->nargs > 0 && type_element(e->args[0]->type) != 0;
    for (int i = 0; i < e->nargs; i++) {
        TRY(operand_eval(ctx, e->args[i], in, sel, nsel, &ops[i]));
    }
    for (int k = 0; k < nsel; k++) {
        size_t size = 16;
        for (int i = 0; i < e->nargs; i++) {
            elems[i] = *operand_at(&ops[i], k);
            size += 8u + (elems[i].is_null || is_inline ? 0 : elems[i].len);
        }
        TRY(arena_reserve(ctx->arena, size * 2));
        if (is_nested) {
            TRY(array_stack(ctx->arena, element, elems, e->nargs,
                            "multidimensional arrays must have array expressions with matching "
                            "dimensions",
                            &out[k]));
        } else {
            out[k] = array_build(ctx->arena, element, elems, e->nargs);
        }
    }
    return NULL;
}

static struct status *eval_subplan(struct eval_ctx *ctx, const struct expr *e,
                                   const struct batch *in, const int *sel, int nsel,
                                   struct datum *out)
{
    if (ctx->subplan == NULL) {
        return status_new(UNSUPPORTED, "cannot use subquery in this place");
    }
    struct operand *ops;
    struct datum *outer;
    TRY(scratch(ctx, sizeof(*ops) * (size_t)e->nargs, &ops));
    TRY(scratch(ctx, sizeof(*outer) * (size_t)e->nargs, &outer));
    for (int i = 0; i < e->nargs; i++) {
        TRY(operand_eval(ctx, e->args[i], in, sel, nsel, &ops[i]));
    }
    for (int k = 0; k < nsel; k++) {
        for (int i = 0; i < e->nargs; i++) {
            outer[i] = *operand_at(&ops[i], k);
        }
        TRY(ctx->subplan(ctx->ctx, e, outer, ctx->arena, &out[k]));
    }
    return NULL;
}

static struct status *eval_unary(struct eval_ctx *ctx, const struct expr *e, const struct batch *in,
                                 const int *sel, int nsel, struct datum *out)
{
    struct operand o;
    TRY(operand_eval(ctx, e->args[0], in, sel, nsel, &o));
    for (int k = 0; k < nsel; k++) {
        const struct datum *d = operand_at(&o, k);
        switch (e->kind) {
        case EXPR_NOT:
            out[k] = d->is_null ? DATUM_NULL : datum_bool(d->i == 0);
            break;
        case EXPR_IS_NULL:
            out[k] = datum_bool(d->is_null != e->negate);
            break;
        default: {
            bool is = e->index == 2 ? d->is_null : !d->is_null && (d->i != 0) == (e->index == 0);
            out[k] = datum_bool(is != e->negate);
            break;
        }
        }
    }
    return NULL;
}

static struct status *eval_distinct(struct eval_ctx *ctx, const struct expr *e,
                                    const struct batch *in, const int *sel, int nsel,
                                    struct datum *out)
{
    struct operand l, r;
    TRY(operand_eval(ctx, e->args[0], in, sel, nsel, &l));
    TRY(operand_eval(ctx, e->args[1], in, sel, nsel, &r));
    for (int k = 0; k < nsel; k++) {
        const struct datum *x = operand_at(&l, k), *y = operand_at(&r, k);
        bool differs = x->is_null || y->is_null ? x->is_null != y->is_null
                                                : type_compare(e->args[0]->type, x, y) != 0;
        out[k] = datum_bool(differs != e->negate);
    }
    return NULL;
}

struct status *expr_eval(struct eval_ctx *ctx, const struct expr *e, const struct batch *in,
                         const int *sel, int nsel, struct datum *out)
{
    if (nsel == 0) {
        return NULL;
    }
    TRY(stack_check());
    switch (e->kind) {
    case EXPR_CONST:
    case EXPR_PARAM:
    case EXPR_COLUMN:
    case EXPR_VALUE: {
        struct operand o;
        TRY(operand_eval(ctx, e, in, sel, nsel, &o));
        for (int k = 0; k < nsel; k++) {
            out[k] = *operand_at(&o, k);
        }
        return NULL;
    }
    case EXPR_CALL:
        if (ctx->session_call == NULL && crash_can_contain()) {
            return crash_contain(eval_contained, &(struct contained_call){ctx, e, in, sel, nsel, out});
        }
        return eval_call(ctx, e, in, sel, nsel, out);
    case EXPR_AND:
    case EXPR_OR:
        return eval_and_or(ctx, e, in, sel, nsel, out);
    case EXPR_NOT:
    case EXPR_IS_NULL:
    case EXPR_BOOL_TEST:
        return eval_unary(ctx, e, in, sel, nsel, out);
    case EXPR_DISTINCT:
        return eval_distinct(ctx, e, in, sel, nsel, out);
    case EXPR_CASE:
        return eval_case(ctx, e, in, sel, nsel, out);
    case EXPR_COALESCE:
        return eval_coalesce(ctx, e, in, sel, nsel, out);
    case EXPR_GREATEST:
        return eval_greatest(ctx, e, in, sel, nsel, out);
    case EXPR_IN:
        return eval_in(ctx, e, in, sel, nsel, out);
    case EXPR_ANY_ARRAY:
        return eval_any_array(ctx, e, in, sel, nsel, out);
    case EXPR_ARRAY:
        return eval_array(ctx, e, in, sel, nsel, out);
    case EXPR_SUBPLAN:
        return eval_subplan(ctx, e, in, sel, nsel, out);
    case EXPR_ONCE:
        return eval_once(ctx, e, in, sel, nsel, out);
    case EXPR_DOMAIN:
        return domain_eval(ctx, e, in, sel, nsel, out);
    }
    return status_new(INTERNAL, "unknown kind of expression %d", (int)e->kind);
}

struct status *expr_eval_const(struct eval_ctx *ctx, const struct expr *e, struct datum *out)
{
    return expr_eval(ctx, e, NULL, NULL, 1, out);
}

struct status *expr_narrow(struct eval_ctx *ctx, const struct expr *term, const struct batch *in,
                           struct datum *values, int *sel, int *io_n)
{
    int n = *io_n, kept = 0;
    TRY(expr_eval(ctx, term, in, n == in->nrows ? NULL : sel, n, values));
    for (int k = 0; k < n; k++) { /* no branch on the result, which is hard to foresee */
        sel[kept] = sel[k];
        kept += values[k].is_null ? 0 : values[k].i != 0;
    }
    *io_n = kept;
    return NULL;
}

struct status *expr_filter(struct eval_ctx *ctx, const struct expr *e, const struct batch *in,
                           int *out_sel, int *out_n)
{
    int n = in->nrows;
    for (int k = 0; k < n; k++) {
        out_sel[k] = k;
    }
    /* The terms of an AND narrow one after the other: NULL and false are the same here. */
    int terms = e->kind == EXPR_AND ? e->nargs : 1;
    struct datum *d;
    TRY(scratch(ctx, sizeof(*d) * (size_t)(n > 0 ? n : 1), &d));
    for (int i = 0; i < terms && n > 0; i++) {
        TRY(expr_narrow(ctx, e->kind == EXPR_AND ? e->args[i] : e, in, d, out_sel, &n));
    }
    *out_n = n;
    return NULL;
}

type_oid func_call_arg_type(const struct eval_ctx *ctx, int i)
{
    const struct expr *e = ctx->call;
    ASSERT(e != NULL && (i < e->nargs || e->negate));
    if (e->negate && i >= e->nargs - 1) {
        return type_find(e->args[e->nargs - 1]->type)->element;
    }
    return e->args[i]->type;
}
