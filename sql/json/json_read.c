/*
 * Taking json and jsonb values apart: ->, #>, *_each(), *_array_elements() and their kin. One
 * implementation serves both types and the _text variants; the function's row tells which is meant.
 */
#include "json.h"

#include "types/value.h"
#include "sql/array.h"

struct json json_of(type_oid type, const struct datum *d)
{
    bool is_text = type == TYPE_JSON;
    return (struct json){is_text ? slice_trim(datum_slice(d)) : datum_slice(d), is_text};
}

enum json_kind json_kind(struct json v)
{
    if (!v.is_text) {
        return jsonb_kind(v.bytes);
    }
    static const char firsts[] = "nft-\"[{";
    const char *first =
        v.bytes.len > 1 ? memchr(firsts, v.bytes.data[0], sizeof(firsts) - 1) : NULL;
    return first != NULL ? (enum json_kind)(first - firsts) : JSON_NUMBER;
}

/* Moves what the buffer holds into the arena, unless st tells of an error. */
static struct status *keep(struct arena *a, struct status *st, struct buf *b, struct slice *out)
{
    st = st != NULL ? st : arena_reserve(a, b->len);
    if (st == NULL) {
        *out = arena_copy(a, buf_slice(b));
    }
    buf_deinit(b);
    return st;
}

static struct status *unquote(struct arena *a, struct slice quoted, struct slice *out)
{
    struct buf b = {0};
    *out = quoted.len < 2 ? quoted : slice_make(quoted.data + 1, quoted.len - 2);
    return memchr(out->data, '\\', out->len) == NULL ? NULL
                                                     : keep(a, json_unescape(*out, &b), &b, out);
}

struct status *json_as_text(struct arena *a, struct json v, struct datum *out)
{
    enum json_kind kind = json_kind(v);
    struct slice text = v.bytes;
    if (v.is_text) {
        TRY(kind == JSON_STRING ? unquote(a, v.bytes, &text) : NULL);
    } else if (kind == JSON_STRING) {
        text = jsonb_string(v.bytes);
    } else if (kind != JSON_NULL) {
        struct buf b = {0};
        jsonb_format(v.bytes, &b);
        TRY(keep(a, NULL, &b, &text));
    }
    *out = kind == JSON_NULL ? DATUM_NULL : datum_bytes(text);
    return NULL;
}

/* ---- members ---- */

/* From an opening quote to the closing one, or to the last byte. */
static size_t skim_string(struct slice s, size_t at)
{
    for (at++; at < s.len && s.data[at] != '"'; at++) {
        at += s.data[at] == '\\';
    }
    return at < s.len ? at : s.len - 1;
}

/* The key or value behind the punctuation mark at *at, which moves on to the next mark. */
static struct slice skim(struct slice s, size_t *at)
{
    size_t from = *at < s.len ? *at + 1 : s.len, i = from;
    for (size_t depth = 0; i < s.len; i++) {
        uint8_t c = s.data[i];
        bool closes = c == ']' || c == '}';
        if (depth == 0 && (closes || c == ',' || c == ':')) {
            break;
        }
        depth = depth + (c == '[' || c == '{') - closes;
        i = c == '"' ? skim_string(s, i) : i;
    }
    *at = i;
    return slice_trim(slice_make(s.data + from, i - from));
}

bool json_next(struct json_iter *it)
{
    struct slice v = it->of.bytes;
    bool is_object = json_kind(it->of) == JSON_OBJECT;
    it->value.is_text = it->of.is_text;
    if (it->of.is_text) {
        it->key = is_object ? skim(v, &it->at) : it->key;
        it->value.bytes = skim(v, &it->at);
        return it->value.bytes.len > 0;
    }
    if (it->at == jsonb_count(v)) {
        return false;
    }
    it->key = is_object ? jsonb_key(v, (uint32_t)it->at) : it->key;
    it->value.bytes = jsonb_member(v, (uint32_t)it->at++);
    return true;
}

struct status *json_iter_key(struct arena *a, const struct json_iter *it, struct slice *out)
{
    *out = it->key;
    return it->of.is_text ? unquote(a, it->key, out) : NULL;
}

size_t json_count(struct json v)
{
    if (!v.is_text) {
        return jsonb_count(v.bytes);
    }
    size_t n = 0;
    for (struct json_iter it = {.of = v}; json_next(&it);) {
        n++;
    }
    return n;
}

struct status *json_field(struct arena *a, struct json v, struct slice key, struct json *out)
{
    *out = (struct json){0};
    if (json_kind(v) != JSON_OBJECT) {
        return NULL;
    }
    if (!v.is_text) {
        (void)jsonb_find(v.bytes, key, &out->bytes);
        return NULL;
    }
    for (struct json_iter it = {.of = v}; json_next(&it);) {
        struct slice name;
        TRY(json_iter_key(a, &it, &name));
        *out = slice_eq(name, key) ? it.value : *out; /* the last one counts */
    }
    return v.bytes.len > UINT16_MAX ? turn_share_here() : NULL;
}

/* Negative indexes count from the end. */
static struct json element(struct json array, int64_t index)
{
    int64_t n = (int64_t)json_count(array);
    index += index < 0 ? n : 0;
    if (index < 0 || index >= n) {
        return (struct json){0};
    }
    if (!array.is_text) {
        return (struct json){.bytes = jsonb_member(array.bytes, (uint32_t)index)};
    }
    struct json_iter it = {.of = array};
    while (json_next(&it) && index > 0) {
        index--;
    }
    return it.value;
}

static bool is_plain_decimal(struct slice text)
{
    size_t i = 0;
    while (i < text.len && text.data[i] <= '9') { /* no letter and no underscore */
        i++;
    }
    return i == text.len;
}

bool json_index_parse(struct slice text, int64_t *out)
{
    return text.len > 0 && is_digit(text.data[text.len - 1]) && is_plain_decimal(text) &&
           !status_consume(int_input(TYPE_INT4, text, out));
}

/* ---- operators ---- */

static struct status *give(struct eval_ctx *ctx, struct json v, struct datum *out)
{
    *out = v.bytes.data == NULL ? DATUM_NULL : datum_bytes(v.bytes);
    return !out->is_null && ctx->call->type == TYPE_TEXT ? json_as_text(ctx->arena, v, out) : NULL;
}

FUNC(fn_json_field)
{
    struct json v;
    TRY(json_field(ctx->arena, json_arg(ctx, args, 0), datum_slice(&args[1]), &v));
    return give(ctx, v, out);
}

FUNC(fn_json_element)
{
    struct json v = json_arg(ctx, args, 0);
    if (json_kind(v) == JSON_ARRAY) {
        return give(ctx, element(v, args[1].i), out);
    }
    /* In PostgreSQL a jsonb scalar is an array of itself. */
    bool is_itself = !v.is_text && jsonb_is_scalar(v.bytes) && (args[1].i == 0 || args[1].i == -1);
    return give(ctx, is_itself ? v : (struct json){0}, out);
}

FUNC(fn_json_extract_path)
{
    struct json v = json_arg(ctx, args, 0);
    struct array_iter it;
    struct datum step;
    for (array_iter_init(&it, &args[1]); v.bytes.data != NULL && array_next(&it, &step);) {
        int64_t index;
        if (step.is_null) {
            v = (struct json){0};
        } else if (json_kind(v) == JSON_ARRAY && json_index_parse(datum_slice(&step), &index)) {
            v = element(v, index);
        } else {
            TRY(json_field(ctx->arena, v, datum_slice(&step), &v));
        }
    }
    return give(ctx, v, out);
}

FUNC(fn_json_typeof)
{
    *out = datum_bytes(slice_str(json_kind_name(json_kind(json_arg(ctx, args, 0)))));
    return NULL;
}

FUNC(fn_json_array_length)
{
    struct json v = json_arg(ctx, args, 0);
    if (json_kind(v) != JSON_ARRAY) {
        return status_new(INVALID, "cannot get array length of a %s",
                          json_kind(v) == JSON_OBJECT ? "non-array" : "scalar");
    }
    *out = datum_int((int64_t)json_count(v));
    return NULL;
}

/* ---- sets ---- */

struct status *json_rows_new(struct arena *a, size_t n, struct datum **out)
{
    TRY(n > ARRAY_ELEMENTS_MAX ? array_too_large() : arena_reserve(a, n * sizeof(**out)));
    *out = arena_alloc(a, (n + 1) * sizeof(**out));
    return NULL;
}

struct status *json_rows_done(struct arena *a, type_oid type, const struct datum *rows, size_t n,
                              struct datum *out)
{
    size_t size = 0;
    for (size_t i = 0; i < n; i++) {
        size += rows[i].len + 8;
    }
    TRY(n > ARRAY_ELEMENTS_MAX || size > TEXT_SIZE_MAX ? array_too_large()
                                                       : arena_reserve(a, size));
    *out = array_build(a, type, rows, (int)n);
    return NULL;
}

static struct status *members(struct eval_ctx *ctx, struct json v, bool of_keys, struct datum *out)
{
    struct datum *rows = NULL;
    uint32_t n = 0;
    TRY(json_rows_new(ctx->arena, json_count(v), &rows));
    for (struct json_iter it = {.of = v}; json_next(&it);) {
        if (of_keys) {
            struct slice key;
            TRY(json_iter_key(ctx->arena, &it, &key));
            rows[n] = datum_bytes(key);
        } else {
            TRY(give(ctx, it.value, &rows[n]));
        }
        TRY(json_step(&n));
    }
    return json_rows_done(ctx->arena, ctx->call->type, rows, n, out);
}

static struct status *cannot_call(const struct eval_ctx *ctx, const char *on)
{
    return status_new(INVALID, "cannot call %s on %s", ctx->call->func->name, on);
}

FUNC(fn_json_object_keys)
{
    struct json v = json_arg(ctx, args, 0);
    return json_kind(v) == JSON_OBJECT
               ? members(ctx, v, true, out)
               : cannot_call(ctx, json_kind(v) == JSON_ARRAY ? "an array" : "a scalar");
}

FUNC(fn_json_array_elements)
{
    struct json v = json_arg(ctx, args, 0);
    bool is_object = json_kind(v) == JSON_OBJECT;
    if (json_kind(v) == JSON_ARRAY) {
        return members(ctx, v, false, out);
    }
    return v.is_text ? cannot_call(ctx, is_object ? "a non-array" : "a scalar")
                     : status_new(INVALID, "cannot extract elements from %s",
                                  is_object ? "an object" : "a scalar");
}

/* The last argument tells the column: func_columns(). */
FUNC(fn_json_each)
{
    struct json v = json_arg(ctx, args, 0);
    if (json_kind(v) == JSON_OBJECT) {
        return members(ctx, v, args[nargs - 1].i == 0, out);
    }
    return v.is_text ? status_new(INVALID, "cannot deconstruct %s",
                                  json_kind(v) == JSON_ARRAY ? "an array as an object" : "a scalar")
                     : cannot_call(ctx, "a non-object");
}

/* ---- json_strip_nulls() ---- */

static struct status *put_requoted(struct arena *a, struct slice quoted, struct buf *out)
{
    struct slice text;
    TRY(unquote(a, quoted, &text));
    json_put_string(out, text);
    return NULL;
}

static struct status *put_stripped(struct arena *a, struct json v, bool in_arrays, struct buf *out)
{
    enum json_kind kind = json_kind(v);
    if (kind == JSON_STRING) {
        return put_requoted(a, v.bytes, out);
    }
    if (kind < JSON_ARRAY) {
        buf_put_slice(out, v.bytes);
        return NULL;
    }
    TRY(json_stack_check());
    TRY(turn_share_here());
    buf_put_u8(out, v.bytes.data[0]);
    size_t empty = out->len;
    for (struct json_iter it = {.of = v}; json_next(&it);) {
        if ((kind == JSON_OBJECT || in_arrays) && json_kind(it.value) == JSON_NULL) {
            continue;
        }
        buf_put(out, ",", out->len > empty);
        if (kind == JSON_OBJECT) {
            TRY(put_requoted(a, it.key, out));
            buf_put_u8(out, ':');
        }
        TRY(put_stripped(a, it.value, in_arrays, out));
    }
    buf_put_u8(out, kind == JSON_OBJECT ? '}' : ']');
    return NULL;
}

FUNC(fn_json_strip_nulls)
{
    struct buf b = {0};
    struct slice text = {0};
    bool in_arrays = nargs > 1 && args[1].i != 0;
    TRY(keep(ctx->arena, put_stripped(ctx->arena, json_arg(ctx, args, 0), in_arrays, &b), &b, &text));
    *out = datum_bytes(text);
    return NULL;
}
