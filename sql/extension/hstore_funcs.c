/* hstore's functions and operators. */
#include "sql/composite.h"
#include "types/datums.h"
#include "../json/json.h"
#include "types/value.h"
#include "hstore.h"

/* The first argument, and what the second one asks about: keys, or of an hstore whole pairs. */
struct question {
    struct hstore of, asked;
    bool has_values;
};

static struct status *ask(const struct eval_ctx *ctx, struct arena *a, const struct datum *args,
                          struct question *out)
{
    type_oid type = ctx->call->func->args[1];
    *out = (struct question){{.a = a}, {.a = a}, type == TYPE_HSTORE};
    TRY(hstore_read(&out->of, &args[0]));
    if (type != TYPE_TEXT_ARRAY) {
        return type == TYPE_HSTORE ? hstore_read(&out->asked, &args[1])
                                   : hstore_add(&out->asked, args[1], DATUM_NULL);
    }
    struct array_iter it;
    array_iter_init(&it, &args[1]);
    for (struct datum key; array_next(&it, &key);) {
        TRY(key.is_null ? NULL : hstore_add(&out->asked, key, DATUM_NULL));
    }
    return NULL;
}

static struct hstore_pair *answer(const struct question *q, int i)
{
    const struct datum *value = &q->asked.v[i].value;
    struct hstore_pair *p = hstore_find(&q->of, datum_bytes(q->asked.v[i].key));
    return p == NULL || !q->has_values ||
                   (p->value.is_null == value->is_null &&
                    slice_eq(datum_slice(&p->value), datum_slice(value)))
               ? p
               : NULL;
}

/* ---- looking ---- */

static struct datum value_of(const struct hstore *h, struct datum key)
{
    const struct hstore_pair *p = hstore_find(h, key);
    return p != NULL ? p->value : DATUM_NULL;
}

FUNC(fn_hstore_value)
{
    SCOPED_ARENA(a);
    struct hstore h = {.a = a};
    TRY(hstore_read(&h, &args[0]));
    *out = value_of(&h, args[1]);
    return NULL;
}

FUNC(fn_hstore_defined)
{
    TRY(fn_hstore_value(ctx, args, nargs, out));
    *out = datum_bool(!out->is_null);
    return NULL;
}

FUNC(fn_hstore_values_of)
{
    SCOPED_ARENA(a);
    struct hstore h = {.a = a};
    struct datums values = {0};
    struct array_shape shape;
    struct array_iter it;
    TRY(hstore_read(&h, &args[0]));
    array_shape(&args[1], &shape);
    array_iter_init(&it, &args[1]);
    for (struct datum key; array_next(&it, &key);) {
        TRY(datums_add(a, &values, value_of(&h, key)));
    }
    TRY(arena_reserve(ctx->arena, values.bytes));
    *out = array_build_shape(ctx->arena, TYPE_TEXT, values.v, &shape);
    return NULL;
}

static struct status *has(const struct eval_ctx *ctx, const struct datum *args, bool all,
                          struct datum *out)
{
    SCOPED_ARENA(a);
    struct question q;
    int i = 0;
    TRY(ask(ctx, a, args, &q));
    while (i < q.asked.n && (answer(&q, i) != NULL) == all) {
        i++;
    }
    *out = datum_bool((i == q.asked.n) == all);
    return NULL;
}

FUNC(fn_hstore_has_all)
{
    return has(ctx, args, true, out);
}

FUNC(fn_hstore_has_any)
{
    return has(ctx, args, false, out);
}

FUNC(fn_hstore_contained)
{
    return has(ctx, (struct datum[]){args[1], args[0]}, true, out);
}

/* The number of PostgreSQL's present format: there are no values in its older one. */
FUNC(fn_hstore_version)
{
    *out = datum_int(2);
    return NULL;
}

/* ---- changing ---- */

FUNC(fn_hstore_delete)
{
    SCOPED_ARENA(a);
    struct question q;
    TRY(ask(ctx, a, args, &q));
    for (int i = 0; i < q.asked.n; i++) {
        struct hstore_pair *p = answer(&q, i);
        if (p != NULL) {
            p->number = -1;
        }
    }
    return hstore_write(&q.of, ctx->arena, out);
}

FUNC(fn_hstore_slice)
{
    SCOPED_ARENA(a);
    struct question q;
    struct hstore kept = {.a = a};
    TRY(ask(ctx, a, args, &q));
    for (int i = 0; i < q.asked.n; i++) {
        const struct hstore_pair *p = answer(&q, i);
        TRY(p != NULL ? hstore_add(&kept, datum_bytes(p->key), p->value) : NULL);
    }
    return hstore_write(&kept, ctx->arena, out);
}

FUNC(fn_hstore_concat)
{
    SCOPED_ARENA(a);
    struct hstore h = {.a = a};
    TRY(hstore_read(&h, &args[1]));
    TRY(hstore_read(&h, &args[0]));
    return hstore_write(&h, ctx->arena, out);
}

/* SET h[key] = value */
FUNC(fn_hstore_assign)
{
    SCOPED_ARENA(a);
    struct hstore h = {.a = a};
    if (args[1].is_null) {
        return status_sql(INVALID, "22004", "hstore subscript in assignment must not be null");
    }
    TRY(hstore_add(&h, args[1], args[2]));
    TRY(args[0].is_null ? NULL : hstore_read(&h, &args[0]));
    return hstore_write(&h, ctx->arena, out);
}

/* ---- making ---- */

FUNC(fn_hstore_of_pair)
{
    *out = DATUM_NULL;
    return args[0].is_null
               ? NULL
               : fn_hstore_assign(ctx, (struct datum[]){DATUM_NULL, args[0], args[1]}, 3, out);
}

static const char *wrong_shape(const struct datum *args, int nargs)
{
    struct array_shape s, other;
    array_shape(&args[0], &s);
    array_shape(&args[nargs > 1 && !args[1].is_null], &other);
    if (s.ndim > 3 - nargs || other.ndim > 3 - nargs) {
        return "wrong number of array subscripts";
    }
    if (nargs > 1) {
        return array_shape_is(&s, &other) ? NULL : "arrays must have same bounds";
    }
    return s.ndim == 1 && s.len[0] % 2 != 0 ? "array must have even number of elements"
           : s.ndim == 2 && s.len[1] != 2   ? "array must have two columns"
                                            : NULL;
}

/* Of keys and values by turns, or of an array of each. */
FUNC(fn_hstore_of_arrays)
{
    SCOPED_ARENA(a);
    struct hstore h = {.a = a};
    struct array_iter its[2] = {{.count = 0}};
    if (args[0].is_null) {
        *out = DATUM_NULL;
        return NULL;
    }
    const char *wrong = wrong_shape(args, nargs);
    if (wrong != NULL) {
        return status_sql(INVALID, "2202E", "%s", wrong);
    }
    for (int i = 0; i < nargs && !args[i].is_null; i++) {
        array_iter_init(&its[i], &args[i]);
    }
    for (struct datum key, value; array_next(&its[0], &key);) {
        TRY(hstore_add(&h, key, array_next(&its[nargs - 1], &value) ? value : DATUM_NULL));
    }
    return hstore_write(&h, ctx->arena, out);
}

/* NULL stands for a row of NULLs. */
static struct status *open_row(const struct eval_ctx *ctx, struct arena *a, struct datum row,
                               struct composite *out)
{
    TRY(row.is_null ? composite_build(a, &(struct composite){0}, &row) : NULL);
    return composite_open(a, ctx->io, func_call_arg_type(ctx, 0), &row, out);
}

FUNC(fn_hstore_of_row)
{
    SCOPED_ARENA(a);
    struct hstore h = {.a = a};
    struct composite row;
    TRY(open_row(ctx, a, args[0], &row));
    for (int i = 0; i < row.n; i++) {
        struct datum value = DATUM_NULL;
        if (!row.v[i].is_null) {
            struct buf text = {0};
            func_text(ctx, row.types[i], &row.v[i], &text);
            TRY(func_buf(ctx, &text, &value));
        }
        TRY(hstore_add(&h, datum_bytes(slice_str(row.names[i])), value));
    }
    return hstore_write(&h, ctx->arena, out);
}

/* ---- turning it into something else ---- */

/* By the row type's text form, which applies the modifiers and domains of its fields. */
FUNC(fn_hstore_populate)
{
    SCOPED_ARENA(a);
    SCOPED_BUF(text);
    struct hstore h = {.a = a};
    struct composite row;
    type_oid type = func_call_arg_type(ctx, 0);
    if (!type_is_record(type)) {
        return status_sql(INVALID, "42804", "first argument must be a rowtype");
    }
    if (args[1].is_null) {
        *out = args[0];
        return NULL;
    }
    TRY(hstore_read(&h, &args[1]));
    TRY(open_row(ctx, a, args[0], &row));
    for (int i = 0; i < row.n; i++) {
        const struct hstore_pair *p = hstore_find(&h, datum_bytes(slice_str(row.names[i])));
        if (p != NULL) {
            row.v[i] = DATUM_NULL;
            TRY(p->value.is_null
                    ? NULL
                    : type_input(a, ctx->io, row.types[i], -1, datum_slice(&p->value), &row.v[i]));
        }
    }
    TRY(composite_build(ctx->arena, &row, out));
    if (type == TYPE_RECORD) {
        return NULL;
    }
    func_text(ctx, TYPE_RECORD, out, &text);
    return type_input(ctx->arena, ctx->io, type, -1, buf_slice(&text), out);
}

enum listing { KEYS, VALUES, BOTH, MATRIX };

static struct status *list(struct eval_ctx *ctx, const struct datum *d, enum listing what,
                           struct datum *out)
{
    SCOPED_ARENA(a);
    struct hstore h = {.a = a};
    struct datums all = {0};
    TRY(hstore_read(&h, d));
    for (int i = 0; i < h.n; i++) {
        TRY(what != VALUES ? datums_add(a, &all, datum_bytes(h.v[i].key)) : NULL);
        TRY(what != KEYS ? datums_add(a, &all, h.v[i].value) : NULL);
    }
    struct array_shape shape = what == MATRIX && h.n > 0 ? (struct array_shape){2, {h.n, 2}, {1, 1}}
                                                         : array_line(all.n, 1);
    TRY(arena_reserve(ctx->arena, all.bytes));
    *out = array_build_shape(ctx->arena, TYPE_TEXT, all.v, &shape);
    return NULL;
}

FUNC(fn_hstore_keys)
{
    return list(ctx, args, KEYS, out);
}

FUNC(fn_hstore_values)
{
    return list(ctx, args, VALUES, out);
}

FUNC(fn_hstore_each)
{
    return list(ctx, args, args[nargs - 1].i == 0 ? KEYS : VALUES, out);
}

FUNC(fn_hstore_to_array)
{
    return list(ctx, args, BOTH, out);
}

FUNC(fn_hstore_to_matrix)
{
    return list(ctx, args, MATRIX, out);
}

/* is_loose: what looks like a boolean or a number becomes one. */
static void put_json_value(struct buf *out, const struct datum *value, bool is_loose)
{
    struct slice s = datum_slice(value);
    if (value->is_null) {
        buf_printf(out, "null");
    } else if (is_loose && s.len == 1 && (s.data[0] == 't' || s.data[0] == 'f')) {
        buf_printf(out, "%s", s.data[0] == 't' ? "true" : "false");
    } else if (is_loose && s.len > 0 && !is_blank(s.data[0]) && is_digit(s.data[s.len - 1]) &&
               !status_consume(json_check(s))) {
        buf_put_slice(out, s);
    } else {
        json_put_string(out, s);
    }
}

struct status *hstore_put_json(const struct datum *d, bool is_loose, struct buf *out)
{
    SCOPED_ARENA(a);
    struct hstore h = {.a = a};
    TRY(hstore_read(&h, d));
    buf_put_u8(out, '{');
    for (int i = 0; i < h.n; i++) {
        buf_put(out, ", ", i > 0 ? 2 : 0);
        json_put_string(out, h.v[i].key);
        buf_put(out, ": ", 2);
        put_json_value(out, &h.v[i].value, is_loose);
    }
    buf_put_u8(out, '}');
    return NULL;
}

static struct status *to_json(struct eval_ctx *ctx, const struct datum *d, bool is_loose,
                              struct datum *out)
{
    SCOPED_BUF(text);
    TRY(hstore_put_json(d, is_loose, &text));
    return type_input(ctx->arena, ctx->io, ctx->call->func->result, -1, buf_slice(&text), out);
}

FUNC(fn_hstore_to_json)
{
    return to_json(ctx, args, false, out);
}

FUNC(fn_hstore_to_json_loose)
{
    return to_json(ctx, args, true, out);
}
