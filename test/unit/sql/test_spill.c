/* Operators with a tiny share of memory give what they give with all of it; full disks and limits. */
#include "expr_lib.h"

#include "memory/account_internal.h"
#include "base/rng.h"
#include "sql/fragment_rows.h"
#include "sql/join.h"
#include "sql/spill.h"

enum { SEEDS = 8, NCOLS = 3, PLENTY = 1 << 30 };

static const uint32_t types[NCOLS] = {TYPE_INT4, TYPE_TEXT, TYPE_INT4};

struct trial {
    struct arena *a;
    struct eval_ctx ctx;
    struct rng rng;
    int variant;
};

typedef struct op *(*make_op)(struct trial *t);

/* With NULLs, duplicates, empty and long texts, in batches of any size. */
static struct op *random_rows(struct trial *t)
{
    static const int widths[] = {0, 1, 1, 2, 2, 3, 200};
    int count = 20 + (int)rng_below(&t->rng, 40);
    uint64_t keys = 50 + rng_below(&t->rng, 1000);
    struct batch **all = ARENA_ARRAY(t->a, struct batch *, count);
    for (int i = 0; i < count; i++) {
        struct batch *b = all[i] = batch_create(t->a, NCOLS, types, (int)rng_below(&t->rng, 50));
        for (; b->nrows < b->cap; b->nrows++) {
            const char *text = arena_printf(t->a, "%*s", widths[rng_below(&t->rng, 7)], "");
            b->cols[0][b->nrows] = datum_int((int64_t)rng_below(&t->rng, keys));
            b->cols[1][b->nrows] = datum_bytes(slice_str(text));
            b->cols[2][b->nrows] = datum_int((int64_t)rng_below(&t->rng, 3) - 1);
            if (rng_below(&t->rng, 8) == 0) {
                b->cols[rng_below(&t->rng, NCOLS)][b->nrows] = DATUM_NULL;
            }
        }
    }
    return op_batches(t->a, NCOLS, types, all, count);
}

static struct op *sorted(struct arena *a, struct op *in)
{
    struct sort_key *keys = ARENA_ARRAY(a, struct sort_key, in->ncols);
    for (int c = 0; c < in->ncols; c++) {
        keys[c] = (struct sort_key){.column = c, .type = in->types[c]};
    }
    struct account *account = account_running;
    account_running = NULL; /* this one stays in memory */
    struct op *op = op_sort(a, in, in->ncols, keys, -1);
    account_running = account;
    return op;
}

static struct op *make_sort(struct trial *t)
{
    static const struct sort_key keys[] = {{.column = 1, .type = TYPE_TEXT, .is_desc = true},
                                           {.column = 0, .type = TYPE_INT4, .nulls_first = true}};
    static const int64_t limits[] = {-1, 3, 400};
    return op_sort(t->a, random_rows(t), 1 + t->variant % 2, keys, limits[t->variant / 2]);
}

static struct op *make_setop(struct trial *t)
{
    struct op *left = random_rows(t);
    enum setop_kind kind = (enum setop_kind)t->variant;
    return sorted(t->a, kind == SETOP_UNION_ALL ? op_distinct(t->a, left)
                                                : op_setop(t->a, kind, left, random_rows(t)));
}

static struct expr *number(struct trial *t, int column)
{
    return expr_column(t->a, TYPE_INT4, -1, column);
}

static struct op *make_join(struct trial *t)
{
    static const int keys[] = {0, 1};
    struct op *left = random_rows(t), *right = random_rows(t);
    struct expr *residual =
        t->variant % 2 == 0 ? call2(t->a, "op:>", number(t, 2), number(t, NCOLS + 2)) : NULL;
    return sorted(t->a, op_join(t->a, &t->ctx, (enum join_kind)(t->variant / 2), left, right,
                                1 + t->variant % 2, keys, keys, residual));
}

/* Without keys, with three values of one, with many. Every other time that there are files the left side is kept. */
static struct op *make_block_join(struct trial *t)
{
    static const int keys[] = {0, 2, 0};
    int shape = t->variant % 3;
    struct op *left = op_limit(t->a, random_rows(t), 0, 250),
              *right = op_limit(t->a, random_rows(t), 0, 250);
    struct op *join = op_join(
        t->a, &t->ctx, (enum join_kind)(t->variant / 3), left, right, shape > 0, &keys[shape],
        &keys[shape], shape < 2 ? call2(t->a, "op:=", number(t, 0), number(t, NCOLS)) : NULL);
    if (temp_owner() != NULL && rng_below(&t->rng, 2) == 0) {
        op_join_keep_left(join);
    }
    return sorted(t->a, join);
}

/* It is not sorted afterwards. The left side is kept only if there are files. */
static struct op *make_ordered_join(struct trial *t)
{
    static const int keys[] = {0};
    struct op *left = random_rows(t);
    struct op *right = random_rows(t);
    static const enum join_kind kinds[] = {JOIN_SEMI, JOIN_ANTI, JOIN_LEFT};
    struct op *join =
        op_join_numbered(t->a, &t->ctx, kinds[t->variant % 3], left, right, 1, keys, keys,
                         call2(t->a, "op:>", number(t, 2), number(t, NCOLS + 2)));
    if (temp_owner() != NULL && t->variant >= 3) {
        op_join_keep_left(join);
    }
    return op_join_in_order(t->a, join, NCOLS);
}

static struct agg_call aggregate(struct trial *t, const char *name, int column, bool is_distinct)
{
    struct agg_call c = {.nargs = 1, .is_distinct = is_distinct};
    type_oid want[1];
    MUST(func_resolve(slice_str(name), &types[column], 1, false, &c.func, want, &c.result));
    c.args = ARENA_ARRAY(t->a, struct expr *, 1);
    c.args[0] = expr_column(t->a, types[column], -1, column);
    return c;
}

/* In small batches, so that memory runs out between two of them. */
static struct op *in_order(struct trial *t, struct op *in)
{
    enum { SIZE = 20, MOST = 200 };
    struct batch **all = ARENA_ARRAY(t->a, struct batch *, MOST), *b = NULL;
    struct op *op = sorted(t->a, in);
    int count = 0;
    MUST(op_next(NULL, op, &b));
    while (b != NULL) {
        struct batch *rest = NULL;
        batch_append(t->a, &rest, b);
        while (rest != NULL) {
            all[count++] = batch_take(&rest, SIZE);
        }
        MUST(op_next(NULL, op, &b));
    }
    return op_batches(t->a, NCOLS, types, all, count);
}

/* Variants 0 to 2: so many columns are grouped by; 3: sets; 4: from partial states; 5: from
 * rows that are in the order of their groups. */
static struct op *make_aggregate(struct trial *t)
{
    static bool both[] = {true, true}, first[] = {true, false}, none[] = {false, false};
    static bool *const sets[] = {both, first, none};
    struct agg_call *aggs = ARENA_ARRAY(t->a, struct agg_call, 4);
    aggs[0] = aggregate(t, "sum", 2, false);
    aggs[1] = aggregate(t, "max", 1, false);
    aggs[2] = aggregate(t, "count", 1, true);
    aggs[3] = aggregate(t, "sum", 0, true);
    aggs[3].filter = call2(t->a, "op:>", number(t, 0), number(t, 2));
    struct op *in = random_rows(t);
    if (t->variant == 5) {
        return sorted(t->a, op_aggregate(t->a, &t->ctx, in_order(t, in), 2, 4, aggs, AGG_COMPLETE));
    }
    if (t->variant == 3) {
        return sorted(t->a, op_aggregate_sets(t->a, &t->ctx, in, 2, 4, aggs, 3, sets));
    }
    if (t->variant == 4) {
        struct op *x = op_aggregate(t->a, &t->ctx, in, 2, 2, aggs, AGG_PARTIAL);
        struct op *y = op_aggregate(t->a, &t->ctx, random_rows(t), 2, 2, aggs, AGG_PARTIAL);
        in = op_setop(t->a, SETOP_UNION_ALL, x, y);
        return sorted(t->a, op_aggregate(t->a, &t->ctx, in, 2, 2, aggs, AGG_FINAL));
    }
    return sorted(t->a, op_aggregate(t->a, &t->ctx, in, t->variant, 4, aggs, AGG_COMPLETE));
}

/* Variants 0 to 2: so many columns are grouped by; 3: from partial states. */
static struct op *make_gathering(struct trial *t)
{
    enum { MODE = 3984 };
    struct agg_call *aggs = ARENA_ARRAY(t->a, struct agg_call, 4);
    aggs[0] = aggregate(t, "array_agg", 1, false);
    aggs[1] = aggregate(t, "array_agg", 1, true);
    aggs[2] = aggs[0];
    aggs[3] = (struct agg_call){.func = func_by_id(MODE), .result = TYPE_INT4, .is_within = true};
    aggs[2].norder = aggs[3].norder = 1;
    aggs[2].order = aggs[3].order = ARENA_NEW(t->a, struct agg_order);
    aggs[2].order->key = number(t, 2);
    struct op *in = random_rows(t);
    if (t->variant < 3) {
        return sorted(t->a, op_aggregate(t->a, &t->ctx, in, t->variant, 4, aggs, AGG_COMPLETE));
    }
    in = op_setop(t->a, SETOP_UNION_ALL, op_aggregate(t->a, &t->ctx, in, 1, 1, aggs, AGG_PARTIAL),
                  op_aggregate(t->a, &t->ctx, random_rows(t), 1, 1, aggs, AGG_PARTIAL));
    return sorted(t->a, op_aggregate(t->a, &t->ctx, in, 1, 1, aggs, AGG_FINAL));
}

static struct op *make_window(struct trial *t)
{
    static const struct sort_key order = {.type = TYPE_INT4};
    static const char *const names[] = {"max", "lead", "first_value", "last_value"};
    struct agg_call *calls = ARENA_ARRAY(t->a, struct agg_call, 4);
    for (int i = 0; i < 4; i++) {
        calls[i] = aggregate(t, names[i], 1, false);
    }
    struct expr *offset = value(t->a, "int8", "1");
    struct window_frame *frame = ARENA_NEW(t->a, struct window_frame);
    *frame = (struct window_frame){(enum window_mode)t->variant,
                                   BOUND_PRECEDING,
                                   BOUND_FOLLOWING,
                                   offset,
                                   offset,
                                   EXCLUDE_NOTHING};
    return op_window(t->a, &t->ctx, sorted(t->a, random_rows(t)), 0, NULL, 1, &order, frame, 4,
                     calls);
}

static void begin(struct trial *t, struct temp_space *space, uint64_t limit, int variant,
                  uint64_t seed)
{
    account_running = account_create(NULL, 0);
    temp_allow(account_running, space, (size_t)4096 << (seed % 4), limit);
    *t = (struct trial){.a = arena_create(0), .variant = variant};
    t->ctx.arena = t->a;
    rng_seed(&t->rng, seed);
}

/* Returns the bytes written. */
static uint64_t end(struct trial *t)
{
    uint64_t written = temp_written(account_running);
    arena_destroy(t->a);
    assert_int_equal(account_running->temp.used, 0);
    account_unref(account_running);
    account_running = NULL;
    return written;
}

static void agrees_with_memory(make_op make, int variants)
{
    struct temp_space *space = temp_space_create_sim(PLENTY);
    struct arena *texts = arena_create(0);
    for (int v = 0; v < variants; v++) {
        int spilled = 0;
        for (uint64_t seed = 0; seed < SEEDS; seed++) {
            struct trial t;
            begin(&t, NULL, 0, v, seed);
            const char *want = drain(texts, make(&t));
            assert_int_equal(end(&t), 0);
            begin(&t, space, PLENTY, v, seed);
            if (strcmp(drain(texts, make(&t)), want) != 0) {
                fail_msg("variant %d differs with seed %d", v, (int)seed);
            }
            spilled += end(&t) > 0;
            arena_reset(texts);
        }
        assert_in_range(spilled, SEEDS / 2, SEEDS);
    }
    arena_destroy(texts);
    temp_space_destroy(space);
}

static void sorts_agree_also_in_the_order_of_equal_rows(void **state)
{
    (void)state;
    agrees_with_memory(make_sort, 6);
}

static void distinct_and_set_operations_agree(void **state)
{
    (void)state;
    agrees_with_memory(make_setop, SETOP_EXCEPT_ALL + 1);
}

static void joins_agree(void **state)
{
    (void)state;
    agrees_with_memory(make_join, 2 * (JOIN_ANTI + 1));
    agrees_with_memory(make_block_join, 3 * (JOIN_ANTI + 1));
    agrees_with_memory(make_ordered_join, 6);
}

static void aggregates_agree(void **state)
{
    (void)state;
    agrees_with_memory(make_aggregate, 6);
    agrees_with_memory(make_gathering, 4);
}

static void windows_agree(void **state)
{
    (void)state;
    agrees_with_memory(make_window, FRAME_GROUPS + 1);
}

static void a_full_disk_or_the_limit_ends_the_work_and_leaves_nothing(void **state)
{
    (void)state;
    static const make_op makers[] = {make_sort, make_setop, make_join, make_aggregate};
    for (uint64_t i = 0; i < 32; i++) {
        uint64_t room = 1 + i * 300;
        struct temp_space *space = temp_space_create_sim(room);
        for (int is_limit = 0; is_limit < 2; is_limit++) {
            struct trial t;
            struct batch *b = NULL;
            const char *sqlstate = is_limit ? "53400" : "53100";
            begin(&t, space, is_limit ? room : PLENTY, 1, 4 * i);
            REFUSED(sqlstate, op_next(NULL, makers[i % 4](&t), &b));
            assert_in_range(end(&t), 0, room);
        }
        temp_space_destroy(space);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sorts_agree_also_in_the_order_of_equal_rows),
        cmocka_unit_test(distinct_and_set_operations_agree),
        cmocka_unit_test(joins_agree),
        cmocka_unit_test(aggregates_agree),
        cmocka_unit_test(windows_agree),
        cmocka_unit_test(a_full_disk_or_the_limit_ends_the_work_and_leaves_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
