/* intarray: arrays of integers without NULLs as lists and as sets, and the type query_int. */
#include "func_rows_contrib.h"
#include "logic_query.h"
#include "sql/array.h"
#include "sql/extension_terms.h"
#include "types/type_ops.h"
#include "types/value.h"

#include <stdlib.h>

struct int_list {
    struct datum *v;
    int n;
};

/* Reads an argument that is an integer or an array of them, with room for `spare` more. */
static struct status *read_list(const struct eval_ctx *ctx, struct arena *a,
                                const struct datum *args, int i, int spare, struct int_list *out)
{
    bool is_single = ctx->call->func->args[i] == TYPE_INT4;
    size_t room = (size_t)(is_single ? 1 : array_count(&args[i])) + (size_t)spare + 1;
    *out = (struct int_list){0};
    TRY(arena_reserve(ctx->arena, room * sizeof(struct datum)));
    out->v = ARENA_ARRAY(a, struct datum, room);
    if (is_single) {
        out->v[out->n++] = args[i];
        return NULL;
    }
    struct array_iter it;
    array_iter_init(&it, &args[i]);
    for (; array_next(&it, &out->v[out->n]); out->n++) {
        if (out->v[out->n].is_null) {
            return status_sql(INVALID, "22004", "array must not contain nulls");
        }
    }
    return turn_share_here();
}

static struct status *write_list(struct eval_ctx *ctx, const struct int_list *l, struct datum *out)
{
    if (l->n > ARRAY_ELEMENTS_MAX) {
        return array_too_large();
    }
    TRY(arena_reserve(ctx->arena, (size_t)l->n * 5));
    *out = array_build(ctx->arena, TYPE_INT4, l->v, l->n);
    return NULL;
}

/* Keeps the bounds of `like`. If elements were removed, the rest lie along the first dimension. */
static struct status *write_like(struct eval_ctx *ctx, const struct int_list *l,
                                 const struct datum *like, struct datum *out)
{
    struct array_shape shape;
    array_shape(like, &shape);
    if (l->n == 0) {
        return write_list(ctx, l, out);
    }
    bool is_shorter = l->n < array_shape_count(&shape);
    for (int i = 0; i < shape.ndim && is_shorter; i++) {
        shape.len[i] = i == 0 ? l->n : 1;
    }
    TRY(arena_reserve(ctx->arena, (size_t)l->n * 5));
    *out = array_build_shape(ctx->arena, TYPE_INT4, l->v, &shape);
    return NULL;
}

static int ascending(const void *p, const void *q)
{
    int64_t x = ((const struct datum *)p)->i;
    int64_t y = ((const struct datum *)q)->i;
    return (x > y) - (x < y);
}

static int descending(const void *p, const void *q)
{
    return -ascending(p, q);
}

static void sort_list(struct int_list *l, int (*order)(const void *, const void *))
{
    if (l->n > 1) {
        qsort(l->v, (size_t)l->n, sizeof(*l->v), order);
    }
}

static void drop_repeats(struct int_list *l)
{
    int kept = 0;
    for (int i = 0; i < l->n; i++) {
        if (kept == 0 || l->v[kept - 1].i != l->v[i].i) {
            l->v[kept++] = l->v[i];
        }
    }
    l->n = kept;
}

static bool sorted_has(const struct int_list *l, int64_t value)
{
    struct datum wanted = datum_int(value);
    return l->n > 0 && bsearch(&wanted, l->v, (size_t)l->n, sizeof(*l->v), ascending) != NULL;
}

/* ---- lists ---- */

FUNC(fn_intset)
{
    *out = array_build(ctx->arena, TYPE_INT4, args, 1);
    return NULL;
}

FUNC(fn_icount)
{
    *out = datum_int(array_count(&args[0]));
    return NULL;
}

static struct status *sort_argument(struct eval_ctx *ctx, const struct datum *args,
                                    bool is_descending, struct datum *out)
{
    SCOPED_ARENA(a);
    struct int_list l;
    TRY(read_list(ctx, a, args, 0, 0, &l));
    sort_list(&l, is_descending ? descending : ascending);
    return write_like(ctx, &l, &args[0], out);
}

FUNC(fn_int_sort)
{
    struct slice direction = nargs > 1 ? datum_slice(&args[1]) : slice_str("asc");
    bool is_descending = slice_is_word(direction, "desc");
    TRY(sort_argument(ctx, args, is_descending, out));
    if (array_count(out) > 1 && !is_descending && !slice_is_word(direction, "asc")) {
        return status_new(INVALID, "second parameter must be \"ASC\" or \"DESC\"");
    }
    return NULL;
}

FUNC(fn_int_sort_desc)
{
    return sort_argument(ctx, args, true, out);
}

FUNC(fn_int_uniq)
{
    SCOPED_ARENA(a);
    struct int_list l;
    TRY(read_list(ctx, a, args, 0, 0, &l));
    drop_repeats(&l);
    return write_like(ctx, &l, &args[0], out);
}

FUNC(fn_int_idx)
{
    SCOPED_ARENA(a);
    struct int_list l;
    TRY(read_list(ctx, a, args, 0, 0, &l));
    int at = 0;
    while (at < l.n && l.v[at].i != args[1].i) {
        at++;
    }
    *out = datum_int(at < l.n ? at + 1 : 0);
    return NULL;
}

/* A negative start counts from the end, and a negative length leaves that many off the end. */
FUNC(fn_int_subarray)
{
    SCOPED_ARENA(a);
    struct int_list l;
    TRY(read_list(ctx, a, args, 0, 0, &l));
    int64_t length = nargs > 2 ? args[2].i : 0;
    int64_t from = args[1].i < 0 ? l.n + args[1].i : args[1].i - (args[1].i > 0);
    int64_t to = length > 0 ? from + length : l.n + length;
    from = from < 0 ? 0 : from;
    to = to > l.n ? l.n : to;
    l = from < to ? (struct int_list){l.v + from, (int)(to - from)} : (struct int_list){l.v, 0};
    return write_list(ctx, &l, out);
}

static struct status *read_both(const struct eval_ctx *ctx, struct arena *a,
                                const struct datum *args, struct int_list *out)
{
    struct int_list more;
    TRY(read_list(ctx, a, args, 1, 0, &more));
    TRY(read_list(ctx, a, args, 0, more.n, out));
    for (int i = 0; i < more.n; i++) {
        out->v[out->n++] = more.v[i];
    }
    return NULL;
}

FUNC(fn_int_push)
{
    SCOPED_ARENA(a);
    struct int_list l;
    TRY(read_both(ctx, a, args, &l));
    return write_list(ctx, &l, out);
}

/* Keeps the elements of l that the sorted list `other` has, or those that it lacks. */
static void keep(struct int_list *l, const struct int_list *other, bool is_in_other)
{
    int kept = 0;
    for (int i = 0; i < l->n; i++) {
        if (sorted_has(other, l->v[i].i) == is_in_other) {
            l->v[kept++] = l->v[i];
        }
    }
    l->n = kept;
}

FUNC(fn_int_delete)
{
    SCOPED_ARENA(a);
    struct int_list l;
    struct datum unwanted = args[1];
    TRY(read_list(ctx, a, args, 0, 0, &l));
    keep(&l, &(struct int_list){&unwanted, 1}, false);
    return write_like(ctx, &l, &args[0], out);
}

/* ---- sets ---- */

FUNC(fn_int_union)
{
    SCOPED_ARENA(a);
    struct int_list l;
    TRY(read_both(ctx, a, args, &l));
    sort_list(&l, ascending);
    drop_repeats(&l);
    return write_list(ctx, &l, out);
}

static struct status *read_sorted(const struct eval_ctx *ctx, struct arena *a,
                                  const struct datum *args, struct int_list out[2])
{
    for (int i = 0; i < 2; i++) {
        TRY(read_list(ctx, a, args, i, 0, &out[i]));
        sort_list(&out[i], ascending);
    }
    return NULL;
}

/* The distinct elements of args[side] that the other argument has or lacks. A function that
 * returns a boolean tells whether it has any of them, or lacks none. */
static struct status *filter(struct eval_ctx *ctx, const struct datum *args, int side,
                             bool is_in_other, struct datum *out)
{
    SCOPED_ARENA(a);
    struct int_list lists[2] = {0};
    TRY(read_sorted(ctx, a, args, lists));
    drop_repeats(&lists[side]);
    keep(&lists[side], &lists[1 - side], is_in_other);
    if (ctx->call->func->result == TYPE_BOOL) {
        *out = datum_bool((lists[side].n > 0) == is_in_other);
        return NULL;
    }
    return write_list(ctx, &lists[side], out);
}

FUNC(fn_int_common)
{
    return filter(ctx, args, 0, true, out);
}

FUNC(fn_int_only_left)
{
    return filter(ctx, args, 0, false, out);
}

FUNC(fn_int_only_right)
{
    return filter(ctx, args, 1, false, out);
}

FUNC(fn_int_same)
{
    SCOPED_ARENA(a);
    struct int_list lists[2] = {0};
    TRY(read_sorted(ctx, a, args, lists));
    bool is_same = lists[0].n == lists[1].n;
    for (int i = 0; is_same && i < lists[0].n; i++) {
        is_same = lists[0].v[i].i == lists[1].v[i].i;
    }
    *out = datum_bool(is_same);
    return NULL;
}

FUNC(fn_int_different)
{
    TRY(fn_int_same(ctx, args, nargs, out));
    *out = datum_bool(!out->i);
    return NULL;
}

/* ---- query_int ---- */

/* As in PostgreSQL, a leading zero makes the number octal. */
static struct status *take_integer(struct ts_input *in, struct buf *out)
{
    char digits[16] = "";
    size_t n = 0;
    while ((is_digit(ts_peek(in)) || (n == 0 && ts_peek(in) == '-')) && n < sizeof(digits) - 1) {
        digits[n++] = (char)in->text.data[in->at++];
    }
    long long value = strtoll(digits, NULL, 0);
    if (n == 0 || value < INT32_MIN || value > INT32_MAX) {
        return status_sql(INVALID, "42601", "syntax error");
    }
    int_output(value, out);
    return NULL;
}

static struct status *query_input(struct arena *a, UNUSED const struct type_io *io,
                                  UNUSED const struct type_info *t, UNUSED int32_t typmod,
                                  struct slice s, struct datum *out)
{
    return logic_parse(a, s, take_integer, out);
}

static void query_output(UNUSED const struct type_io *io, UNUSED const struct type_info *t,
                         const struct datum *d, struct buf *out)
{
    logic_format(d, out);
}

/* PostgreSQL has no binary form of the type. Here it is the text form. */
const struct type_ops type_ops_query_int = {
    .input = query_input, .output = query_output, .recv = query_input, .send = query_output};

static struct status *has_operand(const void *sorted, struct slice operand, bool *out)
{
    int64_t value = 0;
    TRY(int_input(TYPE_INT4, operand, &value));
    *out = sorted_has(sorted, value);
    return NULL;
}

FUNC(fn_int_matches)
{
    SCOPED_ARENA(a);
    int side = ctx->call->func->args[0] == TYPE_QUERY_INT;
    struct int_list l;
    bool matches = false;
    TRY(read_list(ctx, a, args, side, 0, &l));
    sort_list(&l, ascending);
    TRY(logic_evaluate(&args[1 - side], has_operand, &l, &matches));
    *out = datum_bool(matches);
    return NULL;
}

FUNC(fn_int_querytree)
{
    return status_hint(status_new(UNSUPPORTED, "querytree is no longer implemented"),
                       "Use EXPLAIN to see whether a query uses an index.");
}

/* ---- terms: those of any array, which also answer a query_int ---- */

static struct status *int_terms(type_oid type, const struct datum *d, struct terms *out)
{
    return terms_of_array.of_value(type, d, out);
}

static bool int_serves(const struct term_condition *c)
{
    return c->value_type == TYPE_QUERY_INT ? term_condition_is(c, "@@", "~~")
                                           : terms_of_array.serves(c);
}

static struct status *ask_operand(struct term_query *q, struct slice operand)
{
    struct datum value = {0};
    struct terms terms = {.arena = q->arena};
    TRY(int_input(TYPE_INT4, operand, &value.i));
    struct datum array = array_build(q->arena, TYPE_INT4, &value, 1);
    TRY(int_terms(TYPE_INT4_ARRAY, &array, &terms));
    return term_query_one(q, terms.v[0]);
}

static struct status *int_query(const struct type_io *io, const struct term_condition *c,
                                const struct datum *value, struct term_query *q)
{
    return c->value_type == TYPE_QUERY_INT ? logic_terms(value, ask_operand, q)
                                           : terms_of_array.of_condition(io, c, value, q);
}

const struct term_class terms_of_intarray = {int_terms, int_serves, int_query};
