/* Statistics from a sample, and their stored form. */
#include "stats/sample.h"

#include "base/scoped.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* Of an integer column; -1 is NULL. */
static Sherd__V1__ColumnStats *summary(struct arena *a, int n, const int *values, double total,
                                       double passed)
{
    const Sherd__V1__ColumnDesc column = {.ordinal = 1, .type = TYPE_INT4}, *columns = &column;
    struct sample s = {.ncolumns = 1,
                       .columns = &columns,
                       .total = total,
                       .read = total / (1 + passed),
                       .rows = {ARENA_ARRAY(a, struct sample_row, n), n, n}};
    for (int i = 0; i < n; i++) {
        s.rows.v[i].passed = passed;
        s.rows.v[i].values = ARENA_NEW(a, struct datum);
        *s.rows.v[i].values = values[i] < 0 ? DATUM_NULL : datum_int(values[i]);
    }
    return sample_summary(&s, 0, 100, a);
}

static void stored_bytes_stay(void **state)
{
    (void)state;
    static const char golden[] =
        "\x09\x00\x00\x00\x00\x00\x00\x20\x40\x22\x30\x08\x01\x10\x17\x1d\x00\x00\x80\x3e"
        "\x20\x04\x2d\x00\x00\xc0\xbe\x35\x00\x00\x80\x3f\x3a\x04\x00\x00\x00\x3f\x42\x13"
        "\x03\x01\x00\x00\x00\x17\x00\x00\x00\x00\x07\x00\x00\x00\x01\x00\x00\x00\x02";
    SCOPED_ARENA(a);
    Sherd__V1__ColumnStats *column = summary(a, 8, (int[]){1, 2, 7, 7, 7, 7, -1, -1}, 8, 0);
    Sherd__V1__TableStats m = SHERD__V1__TABLE_STATS__INIT;
    m.rows = 8;
    m.n_columns = 1;
    m.columns = &column;
    struct slice bytes = pb_pack_in(&m, a);
    assert_int_equal(bytes.len, sizeof(golden) - 1);
    assert_memory_equal(bytes.data, golden, bytes.len);
    struct table_stats *s = NULL;
    assert_null(table_stats_decode(bytes, &s));
    const struct column_stats *c = table_stats_column(s, 1, TYPE_INT4);
    assert_true(c->ncommon == 1 && c->values[0].i == 7 && c->nbounds == 2 && c->others == 0.25);
    assert_null(table_stats_column(s, 1, TYPE_INT8));
    table_stats_unref(s);
    column->nulls = 2;
    assert_true(status_consume(table_stats_decode(pb_pack_in(&m, a), &s)));
}

/* A tenth of the rows have one value, the others one of 20,000. */
static void a_sample_tells_of_values_not_seen(void **state)
{
    (void)state;
    enum { ROWS = 10000 };
    SCOPED_ARENA(a);
    int *values = ARENA_ARRAY(a, int, ROWS);
    uint64_t random = 1;
    for (int i = 0; i < ROWS; i++) {
        random = random * 6364136223846793005u + 1;
        values[i] = i % 10 == 0 ? 5 : (int)((random >> 33) % 20000);
    }
    const Sherd__V1__ColumnStats *m = summary(a, ROWS, values, 1e6, 0);
    assert_in_range((int)m->distinct, 15000, 25000);
    assert_int_equal(m->n_shares, 1);
    assert_true(m->correlation > -0.05 && m->correlation < 0.05);
}

/* Each value has four rows side by side, and one page in a hundred was read. */
static void skipped_pages_have_values_of_their_own(void **state)
{
    (void)state;
    enum { ROWS = 4000 };
    SCOPED_ARENA(a);
    int *values = ARENA_ARRAY(a, int, ROWS);
    for (int i = 0; i < ROWS; i++) {
        values[i] = i / 4;
    }
    assert_true(summary(a, ROWS, values, ROWS * 100, 99)->distinct == -0.25f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(stored_bytes_stay),
                                       cmocka_unit_test(a_sample_tells_of_values_not_seen),
                                       cmocka_unit_test(skipped_pages_have_values_of_their_own)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
