/* Text functions on long inputs: they yield, see a cancel, and give whole results across pieces. */
#include "expr_lib.h"

#include "base/account.h"
#include "base/fiber.h"
#include "base/loop_uv.h"
#include "regex/regex.h"
#include "sql/text/regex_rules.h"

enum { LONG = 100000, VERY_LONG = 3 << 20 };

struct argument {
    const char *type, *unit;
    size_t count; /* how often the unit is repeated; 0 is once */
};

struct long_call {
    const char *name;
    struct argument args[4];
};

/* Most inputs and results are under a megabyte, so copying them offers no cancel by itself. */
/* clang-format off */
#define T(unit) {"text", unit, 0}
#define L(unit) {"text", unit, LONG}
#define B(unit) {"bytea", unit, LONG}
#define N(number) {"int4", number, 0}
static const struct long_call long_calls[] = {
    {"lower", {L("Ș")}}, {"upper", {L("a")}}, {"initcap", {L("a ")}},
    {"textlike", {L("a"), T("%aaab")}}, {"texticlike", {L("a"), T("b")}},
    {"like_escape", {L("a"), T("#")}}, {"similar_to_escape", {L("a")}},
    {"translate", {T("a"), L("b"), T("")}}, {"translate", {L("a"), T(""), T("")}},
    {"btrim", {L(" ")}}, {"ltrim", {T("a"), L("b")}}, {"rtrim", {L("ș"), T("ș")}},
    {"btrim", {B("a"), {"bytea", "a", 0}}},
    {"lpad", {T("a"), N("4000000")}}, {"rpad", {T("a"), N("4000000"), T("xy")}},
    {"repeat", {T("a"), N("4000000")}}, {"textcat", {{"text", "a", VERY_LONG}, T("b")}},
    {"replace", {L("a"), T("a"), T("")}}, {"strpos", {L("a"), T("ab")}},
    {"split_part", {L("a"), T("a"), N("-1")}}, {"reverse", {L("a")}},
    {"concat", {L("a"), L("b")}}, {"concat_ws", {L("a"), T("b"), T("c")}},
    {"format", {L("%%")}}, {"format", {T("%3000000s"), T("a")}},
    {"quote_literal", {L("'")}}, {"quote_ident", {L("a")}},
    {"unistr", {L("a")}}, {"parse_ident", {L("a.")}}, {"normalize", {L("ș"), T("NFD")}},
    {"encode", {B("a"), T("base64")}}, {"encode", {B("a"), T("hex")}},
    {"encode", {B("a"), T("escape")}}, {"decode", {L("YWJj"), T("base64")}},
    {"decode", {L("61"), T("hex")}}, {"decode", {L("a"), T("escape")}},
    {"convert_to", {L("ä"), {"name", "LATIN1", 0}}},
    {"convert_from", {B("a"), {"name", "LATIN1", 0}}},
    {"md5", {L("a")}}, {"sha256", {B("a")}}, {"bit_count", {B("a")}},
    {"to_char", {{"timestamp", "2026-01-01", 0}, L("D")}},
    {"to_char", {{"interval", "1 day", 0}, L("DD")}},
    {"to_char", {N("1"), L("x")}}, {"to_number", {T("1"), L("x")}},
    {"to_date", {L("x"), L("x")}},
    {"textregexeq", {L("a"), T("b")}}, {"texticregexeq", {L("ș"), T("b")}},
    {"textregexeq", {{"text", "a", 200}, T("^(a*)(a*)(a*)(a*)\\1\\2\\3\\4a\\1\\2\\3\\4$")}},
    {"textregexeq", {T("a"), T("(a{200}){200}")}},
    {"regexp_replace", {L("a"), T("a"), T(""), T("g")}},
    {"regexp_replace", {T("a"), T("a"), L("\\1")}},
    {"regexp_match", {L("a"), T("(a)*")}}, {"regexp_count", {L("a"), T("a")}},
    {"regexp_split_to_array", {L("a"), T("")}}, {"regexp_instr", {L("a"), T("(?=b)")}},
};
/* clang-format on */

static struct expr *argument(struct arena *a, const struct argument *arg)
{
    SCOPED_BUF(text);
    for (size_t i = 0; i == 0 || i < arg->count; i++) {
        buf_put_slice(&text, slice_str(arg->unit));
    }
    return value(a, arg->type, arena_strndup(a, text.len > 0 ? (char *)text.data : "", text.len));
}

static struct expr *call_of(struct arena *a, const struct long_call *c)
{
    struct expr *args[4];
    struct expr *e = NULL;
    int n = 0;
    for (; n < 4 && c->args[n].type != NULL; n++) {
        args[n] = argument(a, &c->args[n]);
    }
    MUST(call(a, c->name, n, args, &e));
    return e;
}

/* ---- fibers that work for a session ---- */

static struct loop *loop;
static struct account *session;
static int running;

struct body {
    void (*fn)(struct fiber *f);
};

static void on_defect(void *ctx, const char *text)
{
    (void)ctx;
    fail_msg("%s", text);
}

static void work(struct fiber *f, void *arg)
{
    fiber_set_account(f, session);
    ((const struct body *)arg)->fn(f);
    fiber_set_account(f, NULL);
    if (--running == 0) {
        loop_uv_stop(loop);
    }
}

static void run(int fibers, size_t memory, void (*fn)(struct fiber *f))
{
    struct body body = {fn};
    loop = loop_uv_create();
    session = account_create(NULL, memory);
    account_on_defect(session, on_defect, NULL);
    for (running = 0; running < fibers; running++) {
        fiber_spawn(loop, FIBER_STACK_LARGE, work, &body);
    }
    loop_uv_run(loop);
    loop_uv_destroy(loop);
    account_unref(session);
}

static void call_all_cancelled(struct fiber *f)
{
    for (size_t i = 0; i < sizeof(long_calls) / sizeof(*long_calls); i++) {
        SCOPED_ARENA(a);
        const struct expr *e = call_of(a, &long_calls[i]);
        struct datum args[4];
        struct datum out;
        struct eval_ctx ctx = {.arena = a, .call = e};
        for (int k = 0; k < e->nargs; k++) {
            MUST(expr_eval_const(&ctx, e->args[k], &args[k]));
        }
        fiber_cancel(f);
        struct status *st = e->func->scalar(&ctx, args, e->nargs, &out);
        fiber_cancel_clear(f);
        if (st == NULL || st->code != STATUS_CANCELLED) {
            fail_msg("call %zu, of %s(): %s", i, e->func->name,
                     st != NULL ? st->message : "no error");
        }
        status_free(st);
    }
}

/* A function looks for a cancel wherever it offers to yield. */
static void long_calls_see_a_cancel(void **state)
{
    (void)state;
    run(1, 0, call_all_cancelled);
}

/* The pattern has a million DFA states, so that they are dropped again and again. */
static void search_with_many_states(struct fiber *f)
{
    enum { SIZE = 60000, DISTANCE = 20 };
    SCOPED_ARENA(a);
    SCOPED_REGEX(search);
    uint8_t *text = arena_alloc(a, SIZE);
    size_t last = 0;
    for (size_t i = 0; i < SIZE; i++) {
        text[i] = test_random(f) % 2 == 0 ? 'a' : 'b';
        last = text[i] == 'a' && i + DISTANCE < SIZE ? i : last;
    }
    bool found = false;
    struct regex_span group = {0};
    MUST(regex_open(&search, slice_str("^([ab]*)a[ab]{20}"), (struct regex_options){0},
                    slice_make(text, SIZE)));
    MUST(fiber_yield(f));
    MUST(regex_find(&search, 0, true, &found));
    assert_true(found && regex_group(&search, 1, &group));
    assert_int_equal(group.to, last);
}

static void fibers_share_a_pattern(void **state)
{
    (void)state;
    run(3, 0, search_with_many_states);
}

static void compile_a_large_pattern(struct fiber *f)
{
    (void)f;
    SCOPED_REGEX(search);
    REFUSED("53200", regex_open(&search, slice_str("(b{250}){250}"), (struct regex_options){0},
                                slice_str("b")));
}

static void a_pattern_is_charged_to_its_session(void **state)
{
    (void)state;
    run(1, (size_t)1 << 20, compile_a_large_pattern);
}

/* ---- results ---- */

static void expect_result(const struct long_call *c, struct argument wanted)
{
    SCOPED_ARENA(a);
    struct datum out;
    MUST(expr_eval_const(&(struct eval_ctx){.arena = a}, call_of(a, c), &out));
    assert_true(slice_eq(datum_slice(&out), datum_slice(&argument(a, &wanted)->value)));
}

static void pieces_join_without_a_seam(void **state)
{
    (void)state;
    static const char line[] =
        "YWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFh\n";
    expect_result(&(struct long_call){"normalize", {L("s\u0326"), T("NFC")}},
                  (struct argument)L("ș"));
    expect_result(&(struct long_call){"upper", {L("abș")}}, (struct argument)L("ABȘ"));
    expect_result(&(struct long_call){"encode", {{"bytea", "a", (size_t)57 * 600}, T("base64")}},
                  (struct argument){"text", line, 600});
    expect_result(&(struct long_call){"rpad", {T("xș"), N("200000"), T("xș")}},
                  (struct argument)L("xș"));
}

static void a_needle_is_found_across_windows(void **state)
{
    (void)state;
    for (size_t at = 16378; at < 16390; at++) {
        SCOPED_ARENA(a);
        struct datum out;
        struct expr *text = value(a, "text", arena_printf(a, "%*sneedle%*s", (int)at, "", 99, ""));
        struct expr *e = call2(a, "strpos", text, value(a, "text", "needle"));
        MUST(expr_eval_const(&(struct eval_ctx){.arena = a}, e, &out));
        assert_int_equal(out.i, at + 1);
    }
}

/* The codes are those of 1.0.0-rc.1, where the plain id of lower() asks for the rules of release 0.4. */
static void codes_mean_the_same_as_in_the_previous_release(void **state)
{
    (void)state;
    enum { LOWER = 870, LENGTH = 1317, MATCHES = 1254 };
    enum { CORRECTED = 1 << 16, UNICODE_REGEX = 1 << 19, ASCII_REGEX = 1 << 20 };
    const struct func_def *matches = func_by_id(MATCHES);
    assert_int_equal(func_code(func_by_id(LOWER)), CORRECTED + LOWER);
    assert_int_equal(func_code(func_with_ascii_regex(matches)), ASCII_REGEX + MATCHES);
    assert_ptr_equal(func_by_code(UNICODE_REGEX + MATCHES), matches);
    assert_null(func_by_code(LOWER));
    assert_null(func_by_code(MATCHES));
    assert_null(func_by_code(CORRECTED + LENGTH));
    for (size_t i = 0; i < func_count(); i++) {
        const struct func_def *twin = func_with_ascii_regex(func_at(i));
        assert_ptr_equal(func_by_code(func_code(func_at(i))), func_at(i));
        assert_ptr_equal(func_by_code(func_code(twin)), twin);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(long_calls_see_a_cancel),
        cmocka_unit_test(fibers_share_a_pattern),
        cmocka_unit_test(a_pattern_is_charged_to_its_session),
        cmocka_unit_test(pieces_join_without_a_seam),
        cmocka_unit_test(a_needle_is_found_across_windows),
        cmocka_unit_test(codes_mean_the_same_as_in_the_previous_release),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
