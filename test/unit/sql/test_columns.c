/* What works on a column at a time agrees with what works on a row; the bytes of sieves and joins. */
#include "expr_lib.h"

#include "base/rng.h"
#include "base/scoped.h"
#include "expr/short_tree.h"
#include "operator/batch_keys.h"
#include "sql/fragment_join.h"
#include "sql/fragment_rows.h"
#include "sql/fragment_sums.h"
#include "sql/join.h"
#include "sql/numeric.h"
#include "sql/sieve.h"
#include "text/case.h"

enum { VALUES_MAX = 20, ROWS = 40 };

static const struct sample {
    const char *type;
    const char *values[VALUES_MAX]; /* up to and with the first NULL */
} samples[] = {
    {"int4", {"0", "-1", "7", "46341", "2147483647", "-2147483648"}},
    {"int8", {"0", "-1", "3037000500", "9223372036854775807", "-9223372036854775808"}},
    {"float8", {"0", "-0", "1.5", "1e308", "-1e308", "1e-300", "Infinity", "NaN"}},
    {"numeric",
     {"0", "0.00", "1", "-1.0", "2.55", "256", "4294967295", "-4294967296", "2147483648",
      "72057594037927935", "72057594037927936", "1e-18", "1e-19", "1e-9000", "1e320", "NaN",
      "-Infinity"}},
    {"text", {"", "a", "a ", "ab", "b"}},
    {"bpchar", {"", " ", "a", "a  ", "a b", "ab"}},
    {"date",
     {"2000-01-01", "1999-12-31", "4714-11-24 BC", "294277-01-01", "infinity", "-infinity"}},
    {"timestamp", {"2000-01-01", "2000-01-01 00:00:01", "infinity", "-infinity"}},
    {"bool", {"t", "f"}},
    {"int4[]", {"{}", "{1,NULL}"}},
};
enum { NUMBERS = 4, DATES = 6, SAMPLES = sizeof(samples) / sizeof(*samples) };

static int count_of(const struct sample *s)
{
    int n = 0;
    while (s->values[n] != NULL) {
        n++;
    }
    return n + 1;
}

static struct datum datum_of(struct arena *a, const struct sample *s, uint64_t i)
{
    struct datum d;
    MUST(expr_eval_const(&(struct eval_ctx){.arena = a},
                         value(a, s->type, s->values[i % (uint64_t)count_of(s)]), &d));
    return d;
}

static void assert_same(type_oid type, const struct datum *x, const struct datum *y)
{
    assert_int_equal(x->is_null, y->is_null);
    assert_true(
        x->is_null ||
        (type_find(type)->is_inline ? x->i == y->i : slice_eq(datum_slice(x), datum_slice(y))));
}

/* A single row takes no kernel. */
static void check_operator(const char *op, const struct sample *l, const struct sample *r)
{
    SCOPED_ARENA(a);
    struct eval_ctx ctx = {.arena = a};
    uint32_t types[] = {type_named(l->type), type_named(r->type)};
    struct expr *e = call2(a, op, expr_column(a, types[0], -1, 0), expr_column(a, types[1], -1, 1));
    struct batch *b = batch_create(a, 2, types, 2);
    for (int i = 0; i < count_of(l) * count_of(r); i++) {
        struct datum one, two[2];
        b->cols[0][0] = b->cols[0][1] = datum_of(a, l, (uint64_t)i);
        b->cols[1][0] = b->cols[1][1] = datum_of(a, r, (uint64_t)(i / count_of(l)));
        bool fails = status_consume(expr_eval(&ctx, e, b, NULL, 1, &one));
        assert_int_equal(status_consume(expr_eval(&ctx, e, b, NULL, 2, two)), fails);
        if (!fails) {
            assert_same(e->type, &one, &two[1]);
        }
    }
}

/* Against a constant, over two rows with any two values. */
static void check_constant_comparison(const char *op, const struct sample *s)
{
    SCOPED_ARENA(a);
    struct eval_ctx ctx = {.arena = a};
    uint32_t type = type_named(s->type);
    struct batch *b = batch_create(a, 1, &type, 2);
    int n = count_of(s);
    for (int c = 0; c < n; c++) {
        struct expr *e = call2(a, op, expr_column(a, type, -1, 0), value(a, s->type, s->values[c]));
        for (int i = 0; i < n; i++) {
            struct datum one;
            struct datum two[2];
            b->cols[0][1] = datum_of(a, s, (uint64_t)i);
            MUST(expr_eval(&ctx, e, b, (int[]){1}, 1, &one));
            for (int before = 0; before < n; before++) {
                b->cols[0][0] = datum_of(a, s, (uint64_t)before);
                MUST(expr_eval(&ctx, e, b, NULL, 2, two));
                assert_same(e->type, &one, &two[1]);
            }
        }
    }
}

static void kernels_agree_with_their_functions(void **state)
{
    (void)state;
    static const char *const ops[] = {"op:=",  "op:<>", "op:<", "op:<=", "op:>",
                                      "op:>=", "op:+",  "op:-", "op:*"};
    for (int s = 0; s <= DATES; s++) {
        for (int i = 0; i < (s < NUMBERS ? 9 : 6); i++) {
            check_operator(ops[i], &samples[s], &samples[s + (s == DATES)]);
        }
    }
    check_constant_comparison("op:<", &samples[NUMBERS - 1]);
    check_constant_comparison("op:=", &samples[NUMBERS - 1]);
}

/* Each length, with a difference at each place, or a blank there. */
static void strings_as_keys_are_hashed_and_compared_as_single_values(void **state)
{
    (void)state;
    enum { LENGTH_MAX = 40 };
    SCOPED_ARENA(a);
    const char *letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMN";
    for (int i = 0; i < LENGTH_MAX * LENGTH_MAX * 2; i++) {
        uint32_t type = i % 2 == 0 ? TYPE_TEXT : TYPE_BPCHAR;
        size_t length = (size_t)(i / 2 / LENGTH_MAX);
        char *changed = arena_strdup(a, letters);
        changed[i / 2 % LENGTH_MAX] = ' ';
        struct batch *b = batch_create(a, 1, &type, 3);
        b->nrows = 3;
        b->cols[0][0] = datum_bytes(slice_make(letters, length));
        b->cols[0][1] = datum_bytes(slice_make(changed, length));
        b->cols[0][2] = datum_bytes(slice_make(changed, length + 1));
        struct batch_keys keys;
        MUST(batch_keys_init(&keys, a, b, NULL, 1));
        for (int r = 1; r < b->nrows; r++) {
            assert_int_equal(keys.hashes[r], row_hash_batch(b, r, NULL, 1));
            assert_int_equal(value_equal(keys.keys[0].class, type, &b->cols[0][0], &b->cols[0][r]),
                             type_compare(type, &b->cols[0][0], &b->cols[0][r]) == 0);
        }
    }
}

static void a_text_changes_its_case_as_its_single_bytes_do(void **state)
{
    (void)state;
    for (int i = 0; i < 256 * 18; i++) {
        uint8_t text[] = "@AZ[`az{\177 mixed Case";
        text[i / 256 % 9] = (uint8_t)i;
        enum text_case to = i / 256 < 9 ? CASE_LOWER : CASE_UPPER;
        SCOPED_BUF(whole);
        SCOPED_BUF(single);
        MUST(case_convert(&whole, slice_make(text, sizeof(text)), to));
        for (size_t at = 0; at < sizeof(text); at++) {
            MUST(case_convert(&single, slice_make(text + at, 1), to));
        }
        assert_true(slice_eq(buf_slice(&whole), buf_slice(&single)));
    }
}

/* Two group columns, three numerics and an integer. */
enum { FIRST_NUMBER = 2, INTEGER = 5, WIDTH = 6 };

static bool one_in(struct rng *rng, uint64_t n)
{
    return rng_below(rng, n) == 0;
}

static int64_t random_integer(struct rng *rng, int bits)
{
    int64_t v = (int64_t)(rng_next(rng) >> (64 - bits)) >> rng_below(rng, 4) * 8;
    return bits == 64 && one_in(rng, 4) ? INT64_MIN : one_in(rng, 2) ? v : ~v;
}

/* Mostly of one scale, and sometimes with NULLs and the odd values of `samples`. */
static void random_numbers(struct arena *a, struct rng *rng, type_oid type, struct datum *out, int n)
{
    static const int widths[] = {1, 4, 8, 12, 16, 20, 24, 31, 32, 33, 56, 57, 64};
    static const int scales[] = {0, 0, 1, 2, 2, 2, 4, 4, 18, 19, 9000};
    int bits = widths[rng_below(rng, sizeof(widths) / sizeof(*widths))];
    int scale = scales[rng_below(rng, one_in(rng, 5) ? sizeof(scales) / sizeof(*scales) : 8)];
    bool has_nulls = one_in(rng, 3), has_odd = one_in(rng, 8);
    for (int r = 0; r < n; r++) {
        int64_t v = random_integer(rng, bits);
        out[r] = has_nulls && one_in(rng, 3)  ? DATUM_NULL
                 : type != TYPE_NUMERIC       ? datum_int(v)
                 : has_odd && one_in(rng, 10) ? datum_of(a, &samples[NUMBERS - 1], rng_next(rng))
                                              : numeric_from_int128(a, v, scale);
    }
}

/* The group columns are left to the caller. */
static struct batch *random_batch(struct arena *a, struct rng *rng, type_oid second_key, int n)
{
    uint32_t types[WIDTH] = {TYPE_INT8,    second_key,   TYPE_NUMERIC,
                             TYPE_NUMERIC, TYPE_NUMERIC, TYPE_INT8};
    struct batch *b = batch_create(a, WIDTH, types, n);
    b->nrows = n;
    for (int c = FIRST_NUMBER; c < WIDTH; c++) {
        random_numbers(a, rng, types[c], b->cols[c], n);
    }
    return b;
}

/* The only parameter is a numeric. */
static struct expr *random_tree(struct arena *a, struct rng *rng, int depth)
{
    static const char *const ops[] = {"op:+", "op:-", "op:*", "op:+", "op:-", "op:*", "op:%"};
    if (depth > 0 && !one_in(rng, 4)) {
        struct expr *x = random_tree(a, rng, depth - 1), *e = NULL;
        if (one_in(rng, 8)) {
            MUST(call(a, "pre:-", 1, &x, &e));
            return e;
        }
        const char *op = ops[rng_below(rng, one_in(rng, 4) ? 7 : 6)];
        return call2(a, op, x, random_tree(a, rng, depth - 1));
    }
    int c = FIRST_NUMBER + (int)rng_below(rng, WIDTH - FIRST_NUMBER);
    struct expr *e = expr_column(a, c == INTEGER ? TYPE_INT8 : TYPE_NUMERIC, -1, c);
    if (one_in(rng, 3)) {
        e->kind = c == FIRST_NUMBER ? EXPR_PARAM : EXPR_CONST;
        e->index = 0;
        random_numbers(a, rng, e->type, &e->value, 1);
    }
    MUST(expr_cast(a, NULL, e, TYPE_NUMERIC, -1, CAST_IMPLICIT, &e));
    return e;
}

static void trees_of_numerics_agree_with_their_functions(void **state)
{
    (void)state;
    enum { SEEDS = 1500, COUNT = 12 };
    int computed = 0, failed = 0;
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        SCOPED_ARENA(a);
        struct rng rng;
        rng_seed(&rng, seed);
        struct datum param, one, all[COUNT];
        random_numbers(a, &rng, TYPE_NUMERIC, &param, 1);
        struct eval_ctx ctx = {.arena = a, .params = &param, .nparams = 1};
        struct batch *b = random_batch(a, &rng, TYPE_TEXT, 2 * COUNT);
        struct expr *e = random_tree(a, &rng, 1 + (int)(seed % 5));
        int rows[COUNT];
        const int *sel = seed % 2 == 0 ? rows : NULL;
        for (int k = 0; k < COUNT; k++) {
            rows[k] = sel != NULL ? 2 * k + one_in(&rng, 2) : k;
        }
        bool all_fails = status_consume(expr_eval(&ctx, e, b, sel, COUNT, all)), one_fails = false;
        for (int k = 0; k < COUNT && !one_fails; k++) {
            one_fails = status_consume(expr_eval(&ctx, e, b, &rows[k], 1, &one));
            if (!one_fails && !all_fails && !datum_is_identical(TYPE_NUMERIC, &one, &all[k])) {
                fail_msg("seed %d differs in row %d", (int)seed, k);
            }
        }
        assert_int_equal(all_fails, one_fails);
        const struct short_column *column = NULL;
        MUST(short_tree_eval(&(struct short_rows){&ctx, b, sel, COUNT, NULL}, e, &column));
        computed += column != NULL && e->kind == EXPR_CALL;
        failed += all_fails;
    }
    assert_in_range(computed, SEEDS / 5, SEEDS * 4 / 5);
    assert_in_range(failed, 1, SEEDS / 5);
}

static struct op *in_batches(struct arena *a, const struct batch *b, int size)
{
    struct batch **parts = ARENA_ARRAY(a, struct batch *, b->nrows + 1);
    int n = 0;
    for (int at = 0; at < b->nrows; at += size, n++) {
        parts[n] = batch_shell(a, b->ncols, b->types, b->nrows - at < size ? b->nrows - at : size);
        for (int c = 0; c < b->ncols; c++) {
            parts[n]->cols[c] = b->cols[c] + at;
        }
    }
    return op_batches(a, b->ncols, b->types, parts, n);
}

/* Sorted in any directions, and in half of the cases with one row out of place. */
static struct batch *nearly_sorted(struct arena *a, struct rng *rng, int n)
{
    const struct sample *s = &samples[rng_below(rng, SAMPLES)];
    struct batch *b = random_batch(a, rng, type_named(s->type), n);
    uint64_t range = 1 + rng_below(rng, (uint64_t)n);
    for (int r = 0; r < n; r++) {
        b->cols[0][r] = one_in(rng, 20) ? DATUM_NULL : datum_int((int64_t)rng_below(rng, range) - 3);
        b->cols[1][r] = datum_of(a, s, rng_next(rng));
    }
    struct sort_key *keys = ARENA_ARRAY(a, struct sort_key, FIRST_NUMBER);
    for (int c = 0; c < FIRST_NUMBER; c++) {
        bool is_desc = one_in(rng, 2);
        keys[c] = (struct sort_key){c, b->types[c], is_desc, is_desc != one_in(rng, 6), NULL};
    }
    MUST(op_next(NULL, op_sort(a, in_batches(a, b, n), FIRST_NUMBER, keys, -1), &b));
    assert_int_equal(b->nrows, n);
    uint64_t to = rng_below(rng, (uint64_t)n), from = one_in(rng, 2) ? to : rng_below(rng, to + 1);
    for (int c = 0; c < FIRST_NUMBER; c++) {
        b->cols[c][to] = b->cols[c][from];
    }
    return b;
}

static struct agg_call aggregate_of(struct arena *a, const char *name, struct expr *arg)
{
    struct agg_call c = {.nargs = 1, .args = ARENA_NEW(a, struct expr *)};
    type_oid want[1];
    MUST(func_resolve(slice_str(name), &arg->type, 1, false, &c.func, want, &c.result));
    c.args[0] = arg;
    return c;
}

static bool divides(const struct expr *e)
{
    return e->nargs == 2 ? strcmp(e->func->op, "%") == 0 || divides(e->args[0]) || divides(e->args[1])
                         : e->nargs == 1 && divides(e->args[0]);
}

/* Single rows are hashed, and their arguments are computed by the functions. */
static void groups_in_order_and_sums_of_trees_agree_with_single_rows(void **state)
{
    (void)state;
    static const char *const names[] = {"count", "sum", "max", "sum", "avg"};
    enum { SEEDS = 200, AGGS = sizeof(names) / sizeof(*names) };
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        SCOPED_ARENA(a);
        struct rng rng;
        rng_seed(&rng, seed);
        struct datum param = numeric_from_int128(a, 105, 2);
        struct eval_ctx ctx = {.arena = a, .params = &param, .nparams = 1};
        struct batch *b = nearly_sorted(a, &rng, 2 + (int)rng_below(&rng, 80));
        struct agg_call aggs[AGGS];
        for (int i = 0; i < AGGS;) {
            aggs[i] = aggregate_of(a, names[i], random_tree(a, &rng, 2));
            i += !divides(aggs[i].args[0]);
        }
        aggs[3].filter =
            call2(a, "op:>", expr_column(a, TYPE_INT8, -1, INTEGER), value(a, "int8", "0"));
        int ngroups = (int)(seed % 3), size = 2 + (int)rng_below(&rng, 40);
        const char *want =
            drain(a, op_aggregate(a, &ctx, in_batches(a, b, 1), ngroups, AGGS, aggs, AGG_COMPLETE));
        struct op *op = op_aggregate(a, &ctx, in_batches(a, b, size), ngroups, AGGS, aggs,
                                     seed % 2 == 0 ? AGG_COMPLETE : AGG_PARTIAL);
        op = seed % 2 == 0 ? op : op_aggregate(a, &ctx, op, ngroups, AGGS, aggs, AGG_FINAL);
        if (strcmp(drain(a, op), want) != 0) {
            fail_msg("seed %d differs", (int)seed);
        }
    }
}

static void limit_precision(struct expr **node, void *ctx)
{
    if ((*node)->kind == EXPR_PARAM) {
        **node = *expr_column(ctx, TYPE_NUMERIC, -1, FIRST_NUMBER);
    } else if ((*node)->kind == EXPR_COLUMN && (*node)->type == TYPE_NUMERIC) {
        (*node)->typmod = (30 << 16 | 2) + 4;
    }
}

/* The fragments have the form that a router gives them: a projection for each argument. */
static void inlined_sums_agree_with_projected_ones(void **state)
{
    (void)state;
    static const char *const names[] = {"sum", "avg", "min", "sum"};
    enum { SEEDS = 150, AGGS = sizeof(names) / sizeof(*names) };
    int inlined = 0;
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        SCOPED_ARENA(a);
        struct rng rng;
        rng_seed(&rng, seed);
        struct batch *b = nearly_sorted(a, &rng, 2 + (int)rng_below(&rng, 30));
        struct row_column layout[WIDTH];
        struct expr *projections[FIRST_NUMBER + AGGS + 1];
        struct agg_call aggs[AGGS];
        int columns[WIDTH], ngroups = (int)(seed % 3), n = 0;
        for (int c = 0; c < WIDTH; c++) {
            layout[c] = (struct row_column){.type = b->types[c], .typmod = -1};
            columns[c] = c;
        }
        for (; n < ngroups; n++) {
            struct expr *number = expr_column(a, TYPE_NUMERIC, -1, FIRST_NUMBER + 1);
            projections[n] = n == 1 && seed % 2 == 0
                                 ? call2(a, "op:*", number, value(a, "numeric", "0"))
                                 : expr_column(a, b->types[n], -1, n);
            expr_walk(&projections[n], limit_precision, a);
        }
        while (n < ngroups + AGGS) {
            projections[n] = random_tree(a, &rng, 2);
            expr_walk(&projections[n], limit_precision, a);
            aggs[n - ngroups] =
                aggregate_of(a, names[n - ngroups], expr_column(a, TYPE_NUMERIC, -1, n));
            n += !divides(projections[n]);
        }
        projections[n] =
            call2(a, "op:>", expr_column(a, TYPE_INT8, -1, INTEGER), value(a, "int8", "0"));
        aggs[AGGS - 1].filter = expr_column(a, TYPE_BOOL, -1, n++);
        struct fragment sent = {.nrow_columns = WIDTH, .row_columns = layout,
                                .ncolumns = WIDTH, .columns = columns,
                                .nprojections = n, .projections = projections,
                                .ngroups = ngroups, .naggs = AGGS, .aggs = aggs, .limit = -1};
        struct fragment *fr = NULL;
        SCOPED_BUF(bytes);
        fragment_encode(&bytes, &sent);
        MUST(fragment_decode(a, buf_slice(&bytes), &fr));
        fragment_inline_sums(a, fr);
        inlined += fr->aggs[0].args[0]->kind == EXPR_CALL;
        const char *rows[2];
        for (int i = 0; i < 2; i++) {
            struct op *partial = fragment_join_open(a, i == 0 ? &sent : fr,
                                                    in_batches(a, b, i == 0 ? 1 : 20), NULL, NULL);
            rows[i] = drain(a, op_aggregate(a, NULL, partial, ngroups, AGGS, aggs, AGG_FINAL));
        }
        if (strcmp(rows[0], rows[1]) != 0) {
            fail_msg("seed %d differs", (int)seed);
        }
    }
    assert_in_range(inlined, SEEDS / 4, SEEDS * 3 / 4);
}

static void groups_in_order_take_no_memory_for_a_table(void **state)
{
    (void)state;
    enum { COUNT = 1000 };
    SCOPED_ARENA(a);
    struct batch *b = batch_create(a, 1, (uint32_t[]){TYPE_INT8}, COUNT);
    for (; b->nrows < COUNT; b->nrows++) {
        b->cols[0][b->nrows] = datum_int(-b->nrows);
    }
    size_t used[2];
    for (int i = 0; i < 2; i++) {
        SCOPED_ARENA(own);
        struct op *in = in_batches(a, b, i == 0 ? 1 : 100);
        (void)drain(a, op_aggregate(own, NULL, in, 1, 0, NULL, AGG_COMPLETE));
        used[i] = arena_used(own);
    }
    assert_true(used[0] >= used[1] + COUNT * sizeof(struct row *));
}

/* A key, a small value and the row's number. The keys differ in few bits, high or low. */
static struct batch *join_side(struct arena *a, struct rng *rng, int n, int range, int shift)
{
    struct batch *b = batch_create(a, 3, (uint32_t[]){TYPE_INT8, TYPE_INT8, TYPE_INT8}, n);
    bool is_dense = one_in(rng, 2);
    for (int r = 0; r < n; r = ++b->nrows) {
        uint64_t key = is_dense ? (uint64_t)(r % range) : rng_below(rng, (uint64_t)range);
        b->cols[0][r] =
            !is_dense && one_in(rng, 9) ? DATUM_NULL : datum_int((int64_t)((key - 2) << shift));
        b->cols[1][r] = datum_int((int64_t)rng_below(rng, 3));
        b->cols[2][r] = datum_int(r);
    }
    return b;
}

/* Without keys there is no table to search, and all columns are compared by the residual. */
static void hash_joins_give_the_rows_of_nested_loops_in_their_order(void **state)
{
    (void)state;
    static const int keys[] = {0, 1};
    for (uint64_t seed = 0; seed < 480; seed++) {
        SCOPED_ARENA(a);
        struct rng rng;
        rng_seed(&rng, seed);
        struct eval_ctx ctx = {.arena = a};
        int range = 1 + (int)rng_below(&rng, one_in(&rng, 8) ? 2 : 60);
        int shift = (int)rng_below(&rng, 3) * 29;
        int size = 1 + (int)rng_below(&rng, one_in(&rng, 4) ? 70 : 6);
        struct batch *l = join_side(a, &rng, (int)rng_below(&rng, 70), range, shift);
        struct batch *r = join_side(a, &rng, (int)rng_below(&rng, 70), range, shift);
        struct expr *terms[3];
        for (int c = 0; c < 3; c++) {
            terms[c] = call2(a, c < 2 ? "op:=" : "op:<=", expr_column(a, TYPE_INT8, -1, c),
                             expr_column(a, TYPE_INT8, -1, 3 + c));
        }
        int nkeys = 1 + one_in(&rng, 4);
        struct expr *residual = one_in(&rng, 2) ? terms[2] : NULL;
        terms[nkeys] = terms[2];
        struct expr all = {.kind = EXPR_AND,
                           .type = TYPE_BOOL,
                           .nargs = nkeys + (residual != NULL),
                           .args = terms};
        const char *rows[2];
        for (int i = 0; i < 2; i++) {
            struct op *join =
                op_join(a, &ctx, (enum join_kind)(seed % 6), in_batches(a, l, size),
                        in_batches(a, r, size), i * nkeys, keys, keys, i == 0 ? &all : residual);
            if (seed / 6 % 2 == 0) {
                op_join_keep_left(join);
            }
            rows[i] = drain(a, join);
        }
        if (strcmp(rows[0], rows[1]) != 0) {
            fail_msg("seed %d differs", (int)seed);
        }
    }
}

/* Some are older than the last columns. */
static void make_rows(struct arena *a, struct rng *rng, struct fragment *fr, struct slice *rows,
                      int n)
{
    int width = fr->nrow_columns = 1 + (int)rng_below(rng, rng_below(rng, 20) == 0 ? 200 : 12);
    fr->row_columns = ARENA_ARRAY(a, struct row_column, width);
    fr->columns = ARENA_ARRAY(a, int, width);
    struct datum *values = ARENA_ARRAY(a, struct datum, width * n);
    for (int c = 0; c < width; c++) {
        const struct sample *s = &samples[rng_below(rng, SAMPLES)];
        uint64_t choices = (uint64_t)count_of(s) - rng_below(rng, 2);
        fr->row_columns[c] =
            (struct row_column){.type = type_named(s->type), .typmod = -1,
                                .has_missing = c % 2 == 0, .missing = datum_of(a, s, 1)};
        for (int r = 0; r < n; r++) {
            values[r * width + c] = datum_of(a, s, rng_below(rng, choices));
        }
        if (rng_below(rng, 2) == 0 || c == width / 2) {
            fr->columns[fr->ncolumns++] = c;
        }
    }
    for (int r = 0; r < n; r++, values += width) {
        SCOPED_BUF(bytes);
        row_encode(&bytes, fr->row_columns, rng_below(rng, 30) == 0 ? width / 2 : width, values);
        rows[r] = arena_copy(a, buf_slice(&bytes));
    }
}

static void check_rows(struct arena *a, struct fragment *fr, const struct slice *rows, int n,
                       int tested)
{
    uint32_t *types = ARENA_ARRAY(a, uint32_t, fr->ncolumns);
    for (int c = 0; c < fr->ncolumns; c++) {
        types[c] = fr->row_columns[fr->columns[c]].type;
    }
    struct expr *column = tested >= 0 ? expr_column(a, types[tested], -1, tested) : NULL;
    fr->filter = tested >= 0 ? call2(a, "op:=", column, column) : NULL;
    struct batch *b = batch_create(a, fr->ncolumns, types, n);
    b->nrows = n;
    int sel[ROWS], nsel = 0, passed = 0;
    bool fails =
        status_consume(fragment_select(&(struct eval_ctx){.arena = a}, fr, rows, b, sel, &nsel));
    struct datum *want = ARENA_ARRAY(a, struct datum, fr->ncolumns);
    for (int r = 0; r < n; r++) {
        if (status_consume(row_decode(rows[r], fr->row_columns, fr->nrow_columns, fr->columns,
                                      fr->ncolumns, want))) {
            return; /* the walk may not have had to look at the damage */
        }
        if (!fails && (tested < 0 || !want[tested].is_null)) {
            assert_int_equal(sel[passed++], r);
            for (int c = 0; c < fr->ncolumns; c++) {
                assert_same(types[c], &want[c], &b->cols[c][r]);
            }
        }
    }
    assert_false(fails);
    assert_int_equal(passed, nsel);
}

static void columns_are_decoded_as_rows_are_and_damage_does_no_harm(void **state)
{
    (void)state;
    struct rng rng;
    rng_seed(&rng, 1);
    for (int round = 0; round < 300; round++) {
        SCOPED_ARENA(a);
        struct fragment fr = {0};
        struct slice rows[ROWS];
        int n = 1 + round % ROWS;
        make_rows(a, &rng, &fr, rows, n);
        check_rows(a, &fr, rows, n, (int)rng_below(&rng, (uint64_t)fr.ncolumns));
        ((uint8_t *)(uintptr_t)rows[0].data)[rng_below(&rng, rows[0].len)] = (uint8_t)round;
        check_rows(a, &fr, rows, n, -1);
        rows[0] = arena_copy(a, slice_make(rows[0].data, rng_below(&rng, rows[0].len)));
        check_rows(a, &fr, rows, n, -1);
    }
}

/* Made of the first half of the values, and sent. Returns its bytes in hex. */
static const char *check_sieve(struct arena *a, const char *type, const char *const *texts, int n)
{
    uint32_t oid = type_named(type);
    struct batch *b = batch_create(a, 1, &oid, n);
    struct row *rows[VALUES_MAX];
    int sel[VALUES_MAX];
    for (int i = 0; i < n; i++) {
        b->cols[0][i] = datum_of(a, &(struct sample){type, {texts[i]}}, 0);
        MUST(row_keep(a, b, i, &rows[i]));
        sel[i] = i;
    }
    SCOPED_BUF(bytes);
    sieves_encode(&bytes, sieve_make(a, oid, rows, (size_t)n / 2, 0));
    struct reader r;
    struct sieve *s = NULL;
    reader_init(&r, buf_slice(&bytes));
    MUST(sieves_decode(a, &r, &oid, 1, &s));
    assert_int_equal(sieve_narrow(s, b, sel, n), n / 2);
    assert_int_equal(sel[n / 2 - 1], n / 2 - 1);
    struct datum d = datum_bytes(buf_slice(&bytes));
    return text_of(a, TYPE_BYTEA, &d) + 2;
}

/* Nodes of different releases must agree on the bytes, and so on the hashes. */
static void sieves_pass_their_keys_and_keep_their_bytes(void **state)
{
    (void)state;
    SCOPED_ARENA(a);
    static const struct {
        const char *type, *values[4], *bytes;
    } cases[] = {
        {"int4", {"-1", "0", "1", NULL}, "010000ffffffffffffffff000000000000000000"},
        {"int2", {"1", "10", "2", "0"}, "0100010000000000000001000000000000000a020102"},
        {"int8",
         {"-9223372036854775808", "9223372036854775807", "0", NULL},
         "0100020000000000000000000000000000000014000000000000000000804040000012020000"
         "0000"},
        {"bpchar",
         {"a  ", "", "b", NULL},
         "0100020000000000000000000000000000000014000000640000000000000000000000008009"
         "0000"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        assert_string_equal(check_sieve(a, cases[i].type, cases[i].values, 4), cases[i].bytes);
    }
}

static void a_join_keeps_its_bytes_and_damaged_ones_are_refused_or_whole(void **state)
{
    (void)state;
    SCOPED_ARENA(a);
    SCOPED_BUF(bytes);
    int first = 0;
    struct expr *outer = expr_column(a, TYPE_INT4, -1, 0),
                *joined = expr_column(a, TYPE_INT4, -1, 1);
    struct fragment inner = {.nrow_columns = 1,
                             .row_columns = &(struct row_column){.type = TYPE_INT4},
                             .ncolumns = 1,
                             .columns = &first,
                             .limit = -1};
    struct fragment_join j = {
        .inner = &inner,
        .key = {slice_str("0123456789"), 1, 4, 1, &(struct key_column){.type = TYPE_INT8}, &outer,
                true},
        .terms = {JOIN_LEFT, 1, &first, &first, call2(a, "op:<=", outer, joined)}};
    struct fragment fr = inner, *back = NULL;
    fr.joins = &j;
    fr.sieves = &(struct sieve){.kind = SIEVE_BITMAP, .max = 7, .bits = slice_str("a")};
    fr.nprojections = 1;
    fr.projections = &joined;
    fragment_encode(&bytes, &fr);
    struct datum d = datum_bytes(buf_slice(&bytes));
    assert_string_equal(
        text_of(a, TYPE_BYTEA, &d) + 2,
        "0100000000000000000000000000000000800001170100010006010001000000000000000000"
        "0000000000000701610100000000000000000000000000000000000001170100010000000000"
        "0000000a30313233343536373839000400010101140002001700000000010100000104041000"
        "00009501020200170000000002001700010000000102001700010000000000000000");
    MUST(fragment_decode(a, buf_slice(&bytes), &back));
    for (size_t bit = 0; bit < bytes.len * 8; bit++) {
        assert_true(status_consume(fragment_decode(a, slice_make(bytes.data, bit / 8), &back)));
        bytes.data[bit / 8] ^= (uint8_t)(1 << bit % 8);
        if (!status_consume(fragment_decode(a, buf_slice(&bytes), &back))) {
            SCOPED_BUF(again);
            fragment_encode(&again, back);
            MUST(fragment_decode(a, buf_slice(&again), &back));
        }
        bytes.data[bit / 8] ^= (uint8_t)(1 << bit % 8);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(kernels_agree_with_their_functions),
        cmocka_unit_test(strings_as_keys_are_hashed_and_compared_as_single_values),
        cmocka_unit_test(a_text_changes_its_case_as_its_single_bytes_do),
        cmocka_unit_test(trees_of_numerics_agree_with_their_functions),
        cmocka_unit_test(groups_in_order_and_sums_of_trees_agree_with_single_rows),
        cmocka_unit_test(inlined_sums_agree_with_projected_ones),
        cmocka_unit_test(groups_in_order_take_no_memory_for_a_table),
        cmocka_unit_test(hash_joins_give_the_rows_of_nested_loops_in_their_order),
        cmocka_unit_test(columns_are_decoded_as_rows_are_and_damage_does_no_harm),
        cmocka_unit_test(sieves_pass_their_keys_and_keep_their_bytes),
        cmocka_unit_test(a_join_keeps_its_bytes_and_damaged_ones_are_refused_or_whole),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
