/* What works on a column at a time agrees with what works on a row; the bytes of sieves and joins. */
#include "expr_lib.h"

#include "base/rng.h"
#include "base/scoped.h"
#include "sql/fragment_join.h"
#include "sql/fragment_rows.h"
#include "sql/sieve.h"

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
        cmocka_unit_test(columns_are_decoded_as_rows_are_and_damage_does_no_harm),
        cmocka_unit_test(sieves_pass_their_keys_and_keep_their_bytes),
        cmocka_unit_test(a_join_keeps_its_bytes_and_damaged_ones_are_refused_or_whole),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
