/* COPY's text and csv forms: each case gives the same however the bytes are cut into pieces. */
#include "session/copy/copy_text.h"

#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static struct plan_column columns[] = {{.name = "a"}, {.name = "b"}, {.name = "c"}};

static struct copy_spec spec_of(const char *options, int ncols)
{
    struct copy_spec s = {.is_from = true,
                          .delimiter = '\t',
                          .quote = '"',
                          .escape = '"',
                          .null_text = "\\N",
                          .table = "t",
                          .ncols = ncols,
                          .cols = columns};
    if (strstr(options, "csv") != NULL) {
        s.is_csv = true;
        s.delimiter = ',';
        s.null_text = "";
    }
    s.is_binary = strstr(options, "binary") != NULL;
    if (strstr(options, "header") != NULL) {
        s.header = strstr(options, "match") != NULL ? COPY_HEADER_MATCH : COPY_HEADER_LINE;
    }
    if (strstr(options, "backslash") != NULL) {
        s.escape = '\\';
    }
    return s;
}

static void put_row(struct buf *out, const struct copy_reader *r)
{
    for (int i = 0; i < r->spec->ncols; i++) {
        buf_put_u8(out, i == 0 ? '[' : '|');
        if (r->fields[i].is_null) {
            buf_put(out, "NULL", 4);
        } else {
            buf_put_slice(out, r->fields[i].text);
        }
    }
    buf_put_u8(out, ']');
}

/* "[a|b][c|d]", then the error, its hint and its context when there is one. */
static char *read_cut(const struct copy_spec *spec, struct slice data, size_t step)
{
    struct copy_reader r;
    struct buf out = {0};
    struct status *st = NULL;
    enum copy_event event = COPY_MORE;
    copy_reader_init(&r, spec);
    for (size_t i = 0; st == NULL && event != COPY_DONE; i += step) {
        if (i < data.len) {
            size_t n = data.len - i < step ? data.len - i : step;
            char *piece = mem_strndup(data.data + i, n); /* the reader must not keep it */
            copy_reader_give(&r, slice_make(piece, n));
            mem_free(piece);
        } else {
            copy_reader_end(&r);
        }
        while ((st = copy_reader_next(&r, &event)) == NULL && event == COPY_ROW) {
            put_row(&out, &r);
        }
    }
    if (st != NULL) {
        buf_printf(&out, "%s %s", st->sqlstate, st->message);
        buf_printf(&out, "%s%s", st->hint != NULL ? " / " : "", st->hint != NULL ? st->hint : "");
        buf_printf(&out, " / %s", st->context != NULL ? st->context : "nowhere");
        status_free(st);
    }
    buf_put_u8(&out, 0);
    copy_reader_deinit(&r);
    return (char *)out.data;
}

static void expect_bytes(const char *options, int ncols, struct slice data, const char *wanted)
{
    struct copy_spec spec = spec_of(options, ncols);
    for (size_t step = 1; step <= data.len + 1; step++) {
        char *got = read_cut(&spec, data, step);
        assert_string_equal(got, wanted);
        mem_free(got);
    }
}

static void expect(const char *options, int ncols, const char *data, const char *wanted)
{
    expect_bytes(options, ncols, slice_str(data), wanted);
}

static void text_has_fields_escapes_and_nulls(void **state)
{
    (void)state;
    expect("", 2, "1\tx\n2\t\\N\n", "[1|x][2|NULL]");
    expect("", 2, "a\\tb\\\\\t\\x41\\102\\q\n", "[a\tb\\|ABq]");
    expect("", 2, "a\\\nb\t\\\t\n", "[a\nb|\t]");
    expect("", 2, "\\N\\N\t\\\\N\n", "[NN|\\N]");
    expect("", 2, "1\tx", "[1|x]");
    expect("", 1, "\n\n", "[][]");
    expect("", 1, "", "");
    expect("", 0, "\n\n", "]]"); /* two rows */
    expect("", 0, "x\n", "22P04 extra data after last expected column / COPY t, line 1: \"x\"");
}

static void csv_has_quotes_newlines_and_nulls(void **state)
{
    (void)state;
    expect("csv", 2, "1,\"x,\"\"y\"\"\"\n,\"\"\n", "[1|x,\"y\"][NULL|]");
    expect("csv", 2, "1,\"a\nb\"\n2,pre\"in, \"post\n", "[1|a\nb][2|prein, post]");
    expect("csv backslash", 2, "\"a\\\"b\",\"c\\\\\"\n", "[a\"b|c\\]");
    expect("csv", 2, "1,x\n\\.\n9,9\n", "[1|x]");
    expect("csv", 1, "\\.x\n\\\n", "[\\.x][\\]");
}

static void each_line_end_is_known_by_the_first(void **state)
{
    (void)state;
    expect("", 1, "a\r\nb\r\n", "[a][b]");
    expect("csv header", 2, "a,b\r1,2\r3,4\r", "[1|2][3|4]");
    expect("csv", 1, "a\r\nb\n",
           "[a]22P04 unquoted newline found in data / Use quoted CSV field to represent newline. / "
           "COPY t, line 2");
    expect("", 1, "a\nb\r\n",
           "[a]22P04 literal carriage return found in data / Use \"\\r\" to represent carriage "
           "return. / COPY t, line 2");
}

static void the_end_mark_ends_the_data(void **state)
{
    (void)state;
    expect("", 1, "a\n\\.\nb\n", "[a]");
    expect("", 1, "a\r\n\\.\r\nb\n", "[a]");
    expect("", 1, "a\nb\\.\n", "[a][b]");
    expect("", 1, "a\n\\.b\n", "[a]22P04 end-of-copy marker corrupt / COPY t, line 2");
}

static void rows_that_do_not_fit_are_named(void **state)
{
    (void)state;
    expect("", 2, "1\n", "22P04 missing data for column \"b\" / COPY t, line 1: \"1\"");
    expect("", 2, "1\t2\n1\t2\t3\n",
           "[1|2]22P04 extra data after last expected column / COPY t, line 2: \"1\t2\t3\"");
    expect("csv", 2, "1,2\n3,\"x\ny\n",
           "[1|2]22P04 unterminated CSV quoted field / COPY t, line 4: \"3,\"x\ny\n\"");
}

static void a_header_is_skipped_or_compared(void **state)
{
    (void)state;
    expect("csv header", 2, "b,a\n1,2\n", "[1|2]");
    expect("csv header match", 2, "a,b\n1,2\n", "[1|2]");
    expect("header match", 2, "a\tb\n1\t2\n", "[1|2]");
    expect("csv header match", 2, "b,a\n1,2\n",
           "22P04 column name mismatch in header line field 1: got \"b\", expected \"a\" / "
           "COPY t, line 1: \"b,a\"");
    expect(
        "csv header match", 2, "a\n1,2\n",
        "22P04 wrong number of fields in header line: got 1, expected 2 / COPY t, line 1: \"a\"");
}

static void bytes_are_utf8_or_refused(void **state)
{
    (void)state;
    expect("", 1, "\xc3\xa4\n\xe2\x82\xac\n", "[\xc3\xa4][\xe2\x82\xac]");
    expect("", 1, "a\n\xff\n",
           "[a]22021 invalid byte sequence for encoding \"UTF8\": 0xff / COPY t, line 2");
    expect("", 1, "a\n\xc3",
           "[a]22021 invalid byte sequence for encoding \"UTF8\": 0xc3 / "
           "COPY t, line 2");
    expect("", 1, "\\xff\n",
           "22021 invalid byte sequence for encoding \"UTF8\": 0xff / "
           "COPY t, line 1: \"\\xff\"");
    expect("csv", 2,
           "\xef\xbb\xbf"
           "1,2\n",
           "[1|2]");
    expect("csv header match", 2,
           "\xef\xbb\xbf"
           "a,b\n1,2\n",
           "[1|2]");
    expect("", 1,
           "\xef\xbb\xbf"
           "1\n",
           "[\xef\xbb\xbf"
           "1]");
    expect_bytes(
        "csv header", 1,
        slice_make("\xff\xfe"
                   "a\0\n\0",
                   6),
        "22021 invalid byte sequence for encoding \"UTF8\": 0xff / Save the file as UTF-8, "
        "not as UTF-16. / COPY t, line 1");
}

/* "PGCOPY..." and rows of two columns; lengths and counts are in the strings. */
#define BINARY                                                                                     \
    "PGCOPY\n\377\r\n\0"                                                                           \
    "\0\0\0\0"                                                                                     \
    "\0\0\0\0"
#define EXPECT_BINARY(data, wanted)                                                                \
    expect_bytes("binary", 2, slice_make(data, sizeof(data) - 1), wanted)

static void binary_rows_have_lengths(void **state)
{
    (void)state;
    EXPECT_BINARY(BINARY "\0\2\0\0\0\1x\377\377\377\377"
                         "\0\2\0\0\0\0\0\0\0\2\0y"
                         "\377\377",
                  "[x|NULL][|");
    EXPECT_BINARY(BINARY "\0\2\0\0\0\1x\377\377\377\377", "[x|NULL]");
    EXPECT_BINARY(BINARY, "");
    EXPECT_BINARY("PGCOPX\n\377\r\n\0"
                  "\0\0\0\0"
                  "\0\0\0\0",
                  "22P04 COPY file signature not recognized / nowhere");
    EXPECT_BINARY(BINARY "\0\3", "22P04 row field count is 3, expected 2 / COPY t, line 1");
    EXPECT_BINARY(BINARY "\0\2\0\0\0\1", "22P04 unexpected EOF in COPY data / COPY t, line 1");
    EXPECT_BINARY(BINARY "\0\2\377\0\0\1", "22P04 invalid field size / COPY t, line 1");
}

static void forced_columns_read_nulls_their_way(void **state)
{
    (void)state;
    uint8_t force[] = {COPY_FORCE_NOT_NULL, COPY_FORCE_NULL, COPY_FORCE_NULL | COPY_FORCE_NOT_NULL};
    struct copy_spec spec = spec_of("csv", 3);
    spec.force = force;
    char *got = read_cut(&spec, slice_str(",\"\",\n,,\"\"\n"), 3);
    assert_string_equal(got, "[|NULL|][|NULL|NULL]");
    mem_free(got);
}

/* The whole of a long quoted value comes in small pieces: the time must not grow with its square,
 * so each byte is looked at once, whatever the pieces are. */
static void a_long_value_is_read_once(void **state)
{
    (void)state;
    struct copy_spec spec = spec_of("csv", 1);
    struct copy_reader r;
    enum copy_event event;
    char piece[1024];
    memset(piece, 'x', sizeof piece);
    copy_reader_init(&r, &spec);
    copy_reader_give(&r, slice_str("\""));
    for (int i = 0; i < 16384; i++) {
        copy_reader_give(&r, slice_make(piece, sizeof piece));
        assert_null(copy_reader_next(&r, &event));
        assert_int_equal(event, COPY_MORE);
        assert_int_equal(r.at, r.checked);
        assert_int_equal(r.start, 0);
    }
    copy_reader_give(&r, slice_str("\"\n"));
    assert_null(copy_reader_next(&r, &event));
    assert_int_equal(event, COPY_ROW);
    assert_int_equal(r.fields[0].text.len, 16384 * sizeof piece);
    copy_reader_deinit(&r);
}

static void assert_written(const struct copy_spec *spec, const char *a, const char *b,
                           const char *wanted)
{
    struct buf out = {0};
    const char *values[] = {a, b};
    for (int i = 0; i < spec->ncols; i++) {
        struct slice v = values[i] != NULL ? slice_str(values[i]) : slice_make(NULL, 0);
        copy_put_value(&out, spec, i, values[i] != NULL ? &v : NULL);
    }
    buf_put_u8(&out, 0);
    assert_string_equal((char *)out.data, wanted);
    buf_deinit(&out);
}

static void what_is_written_reads_back(void **state)
{
    (void)state;
    struct copy_spec text = spec_of("", 2), csv = spec_of("csv", 2), one = spec_of("csv", 1);
    assert_written(&text, "a\tb\\\n", NULL, "a\\tb\\\\\\n\t\\N");
    assert_written(&text, "\b\f\v\r\x01", "", "\\b\\f\\v\\r\x01\t");
    assert_written(&csv, "a,\"b\"", "", "\"a,\"\"b\"\"\",\"\"");
    assert_written(&csv, NULL, "\\.", ",\\.");
    assert_written(&one, "\\.", NULL, "\"\\.\"");
    assert_written(&csv,
                   "\xef\xbb\xbf"
                   "x",
                   "y",
                   "\"\xef\xbb\xbf"
                   "x\",y");
    uint8_t force[] = {0, COPY_FORCE_QUOTE};
    csv.force = force;
    assert_written(&csv, "1", "2", "1,\"2\"");
    assert_written(&csv, "1", NULL, "1,");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(text_has_fields_escapes_and_nulls),
        cmocka_unit_test(csv_has_quotes_newlines_and_nulls),
        cmocka_unit_test(each_line_end_is_known_by_the_first),
        cmocka_unit_test(the_end_mark_ends_the_data),
        cmocka_unit_test(rows_that_do_not_fit_are_named),
        cmocka_unit_test(a_header_is_skipped_or_compared),
        cmocka_unit_test(bytes_are_utf8_or_refused),
        cmocka_unit_test(binary_rows_have_lengths),
        cmocka_unit_test(forced_columns_read_nulls_their_way),
        cmocka_unit_test(a_long_value_is_read_once),
        cmocka_unit_test(what_is_written_reads_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
