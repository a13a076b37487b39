/*
 * Three lines: two documents and a jsonpath. Each document is tried as stored bytes, then as text.
 *
 * Keys sort as values do; equal values hash alike; and whatever an operator finds, an inverted index
 * would have proposed. The functions of json are safe on text that is no JSON.
 */
#include "fuzz.h"
#include "sql/codec.h"
#include "sql/terms.h"
#include "json/jsonb.h"

static struct slice next_line(struct slice *rest)
{
    size_t n = 0;
    while (n < rest->len && rest->data[n] != '\n') {
        n++;
    }
    struct slice line = slice_make(rest->data, n);
    n += n < rest->len;
    *rest = slice_make(rest->data + n, rest->len - n);
    return line;
}

static bool read_document(struct arena *a, struct slice s, struct datum *out)
{
    if (jsonb_check(s)) {
        struct buf text = {0};
        jsonb_format(s, &text);
        s = arena_copy(a, buf_slice(&text));
        buf_deinit(&text);
    }
    if (fuzz_refused(type_input(a, NULL, TYPE_JSONB, -1, s, out))) {
        return false;
    }
    ASSERT(jsonb_check(datum_slice(out)));
    return true;
}

static void keys_sort_alike(const struct datum *x, const struct datum *y)
{
    struct key_column column = {.type = TYPE_JSONB};
    struct buf kx = {0}, ky = {0};
    key_put_datum(&kx, &column, x);
    key_put_datum(&ky, &column, y);
    int order = slice_cmp(buf_slice(&kx), buf_slice(&ky));
    ASSERT((order > 0) - (order < 0) == jsonb_compare(x, y));
    ASSERT(order != 0 || jsonb_hash(x) == jsonb_hash(y));
    buf_deinit(&kx);
    buf_deinit(&ky);
}

/* NULL after an error. */
static struct datum call(struct arena *a, const struct func_def *f, struct datum x, struct datum y)
{
    struct expr *args[] = {expr_const(a, f->args[0], x), expr_const(a, f->args[f->nargs - 1], y)};
    struct eval_ctx ctx = {.arena = a};
    struct datum d;
    return fuzz_refused(expr_eval_const(&ctx, expr_call(a, f, f->result, f->nargs, args), &d))
               ? DATUM_NULL
               : d;
}

static bool proposes(const struct term_query *q, const struct terms *t)
{
    int n = 0;
    for (int i = 0; q->kind == TERMS_ONE && i < t->n; i++) {
        n += slice_eq(t->v[i], q->low);
    }
    for (const struct term_query *p = q->parts; p != NULL; p = p->next) {
        n += proposes(p, t);
    }
    return n >= (q->kind == TERMS_ALL ? q->nparts : 1);
}

static void index_agrees(struct arena *a, uint32_t id, struct datum document, struct datum value)
{
    const struct func_def *f = func_by_id(id);
    struct term_condition c = {.op = f, .column_type = TYPE_JSONB, .value_type = f->args[1]};
    struct terms terms = {.arena = a};
    struct term_query q = {.arena = a, .kind = TERMS_ALL};
    if (call(a, f, document, value).i != 0 &&
        !fuzz_refused(terms_of_jsonb.of_value(TYPE_JSONB, &document, &terms)) &&
        !fuzz_refused(terms_of_jsonb.of_condition(NULL, &c, &value, &q))) {
        ASSERT(proposes(&q, &terms));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    enum {
        STRIP_NULLS = 3261,
        FIELD_TEXT = 3948,
        CONTAINS = 4046,
        PATH_EXISTS = 4010,
        PATH_MATCH = 4011
    };
    if (size == 0) {
        return 0;
    }
    struct arena *a = arena_create(FUZZ_ARENA);
    struct slice rest = slice_make(data, size), first = next_line(&rest), second = next_line(&rest);
    struct datum x, y;
    (void)call(a, func_by_id(STRIP_NULLS), datum_bytes(first), DATUM_NULL);
    (void)call(a, func_by_id(FIELD_TEXT), datum_bytes(first), datum_bytes(slice_str("a")));
    if (read_document(a, first, &x)) {
        if (read_document(a, second, &y)) {
            keys_sort_alike(&x, &y);
            index_agrees(a, CONTAINS, x, y);
        }
        if (!fuzz_refused(type_input(a, NULL, TYPE_JSONPATH, -1, rest, &y))) {
            index_agrees(a, PATH_EXISTS, x, y);
            index_agrees(a, PATH_MATCH, x, y);
        }
    }
    arena_destroy(a);
    return 0;
}
