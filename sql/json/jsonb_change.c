/* jsonb values made from others: ||, -, #-, jsonb_set(), jsonb_insert(), assignment to subscripts. */
#include "json.h"

#include "sql/array.h"

#include <stdlib.h>

FUNC(fn_jsonb_concat)
{
    struct jsonb_builder b = {.arena = ctx->arena};
    const struct slice v[] = {datum_slice(&args[0]), datum_slice(&args[1])};
    enum json_kind kind = jsonb_kind(v[0]) == JSON_OBJECT && jsonb_kind(v[1]) == JSON_OBJECT
                              ? JSON_OBJECT
                              : JSON_ARRAY;
    for (int i = 0; i < 2; i++) {
        if (jsonb_kind(v[i]) == kind) {
            jsonb_add_members(&b, v[i], 0, jsonb_count(v[i]));
        } else {
            jsonb_add(&b, v[i]);
        }
    }
    jsonb_close(&b, 0, kind);
    return jsonb_finish(&b, out);
}

FUNC(fn_jsonb_strip_nulls)
{
    struct jsonb_builder b = {.arena = ctx->arena};
    struct jsonb_walk w;
    uint32_t marks[JSON_DEPTH_MAX] = {0};
    for (jsonb_walk_init(&w, datum_slice(&args[0])); jsonb_walk_next(&w);) {
        if (w.kind == JSON_NULL && w.depth > 0 && nargs > 1 && args[1].i != 0) {
            continue; /* in arrays too */
        }
        if (w.key.data != NULL) {
            if (w.kind == JSON_NULL) {
                continue;
            }
            jsonb_add_string(&b, w.key);
        }
        if (w.is_end) {
            jsonb_close(&b, marks[w.depth], w.kind);
        } else if (w.kind >= JSON_ARRAY) {
            marks[w.depth] = (uint32_t)jsonb_open(&b);
        } else {
            jsonb_add(&b, w.value);
        }
    }
    return jsonb_finish(&b, out);
}

/* ---- without members ---- */

static struct status *texts_of(struct arena *a, const struct datum *array, struct datum **out,
                               int *out_n)
{
    struct array_shape shape;
    array_shape(array, &shape);
    if (shape.ndim > 1) {
        return status_sql(INVALID, "2202E", "wrong number of array subscripts");
    }
    TRY(arena_reserve(a, (size_t)array_count(array) * sizeof(**out)));
    *out = array_elements(a, array, out_n);
    return NULL;
}

static int text_compare(const void *px, const void *py)
{
    const struct datum *x = px, *y = py;
    return x->is_null || y->is_null ? x->is_null - y->is_null
                                    : slice_cmp(datum_slice(x), datum_slice(y));
}

static struct status *delete_keys(struct arena *a, struct slice v, const struct datum *sorted,
                                  size_t n, struct datum *out)
{
    if (jsonb_is_scalar(v)) {
        return status_new(INVALID, "cannot delete from scalar");
    }
    struct jsonb_builder b = {.arena = a};
    bool is_object = jsonb_kind(v) == JSON_OBJECT;
    for (uint32_t i = 0; i < jsonb_count(v); i++) {
        struct slice member = jsonb_member(v, i);
        struct datum name = datum_bytes(is_object ? jsonb_key(v, i) : jsonb_string(member));
        bool has_name = is_object || jsonb_kind(member) == JSON_STRING;
        if (n == 0 || !has_name || bsearch(&name, sorted, n, sizeof(name), text_compare) == NULL) {
            jsonb_add_members(&b, v, i, i + 1);
        }
    }
    jsonb_close(&b, 0, jsonb_kind(v));
    return jsonb_finish(&b, out);
}

FUNC(fn_jsonb_delete_key)
{
    return delete_keys(ctx->arena, datum_slice(&args[0]), &args[1], 1, out);
}

FUNC(fn_jsonb_delete_keys)
{
    struct datum *keys = NULL;
    int n = 0;
    TRY(texts_of(ctx->arena, &args[1], &keys, &n));
    if (n > 1) {
        qsort(keys, (size_t)n, sizeof(*keys), text_compare);
    }
    return delete_keys(ctx->arena, datum_slice(&args[0]), keys, (size_t)n, out);
}

FUNC(fn_jsonb_delete_index)
{
    struct slice v = datum_slice(&args[0]);
    if (jsonb_kind(v) != JSON_ARRAY) {
        return status_new(INVALID, "cannot delete from %s",
                          jsonb_is_scalar(v) ? "scalar" : "object using integer index");
    }
    uint32_t n = jsonb_count(v);
    int64_t at = args[1].i < 0 ? args[1].i + n : args[1].i;
    if (at < 0 || at >= n) {
        *out = args[0];
        return NULL;
    }
    struct jsonb_builder b = {.arena = ctx->arena};
    jsonb_add_members(&b, v, 0, (uint32_t)at);
    jsonb_add_members(&b, v, (uint32_t)at + 1, n);
    jsonb_close(&b, 0, JSON_ARRAY);
    return jsonb_finish(&b, out);
}

/* ---- a change at the end of a path ---- */

enum action {
    DELETE,
    REPLACE,
    /* These add the last step of the path when it is missing. */
    CREATE,
    INSERT_BEFORE,
    INSERT_AFTER,
    ASSIGN, /* adds all missing steps, and fills arrays with nulls */
};

struct change {
    struct jsonb_builder b;
    enum action action;
    struct datum *path;
    int length;
    struct slice value;
};

static struct status *add_changed(struct change *c, struct slice v, int level);

static struct status *key_exists(void)
{
    return status_new(INVALID, "cannot replace existing key");
}

static bool adds_missing(const struct change *c, int level)
{
    return c->action == ASSIGN || (c->action >= CREATE && level == c->length - 1);
}

static void add_nulls(struct change *c, int64_t n)
{
    jsonb_fail(&c->b, n > ARRAY_ELEMENTS_MAX ? array_too_large() : NULL);
    for (int64_t i = 0; i < n && c->b.error == NULL; i++) {
        jsonb_add(&c->b, jsonb_constant(JSON_NULL));
    }
}

/* The new value, within a new container for each step from `level` on. */
static struct status *add_new(struct change *c, int level)
{
    if (level == c->length) {
        jsonb_add(&c->b, c->value);
        return NULL;
    }
    TRY(json_stack_check());
    size_t mark = jsonb_open(&c->b);
    int64_t index = 0;
    bool is_array = json_index_parse(datum_slice(&c->path[level]), &index);
    if (is_array) {
        add_nulls(c, index);
    } else {
        jsonb_add_string(&c->b, datum_slice(&c->path[level]));
    }
    TRY(add_new(c, level + 1));
    jsonb_close(&c->b, mark, is_array ? JSON_ARRAY : JSON_OBJECT);
    return NULL;
}

static struct status *change_object(struct change *c, struct slice v, int level)
{
    struct slice key = datum_slice(&c->path[level]), old = {0};
    bool is_last = level == c->length - 1, is_there = jsonb_find(v, key, &old);
    if (is_there && is_last && (c->action == INSERT_BEFORE || c->action == INSERT_AFTER)) {
        return status_hint(key_exists(), "Try using the function jsonb_set to replace key value.");
    }
    for (uint32_t i = 0; i < jsonb_count(v); i++) {
        if (!slice_eq(jsonb_key(v, i), key)) {
            jsonb_add_members(&c->b, v, i, i + 1);
        }
    }
    if (is_there ? is_last && c->action == DELETE : !adds_missing(c, level)) {
        return NULL;
    }
    jsonb_add_string(&c->b, key);
    return is_there && !is_last ? add_changed(c, old, level + 1) : add_new(c, level + 1);
}

static struct status *change_element(struct change *c, struct slice old, int level)
{
    if (level < c->length - 1) {
        return add_changed(c, old, level + 1);
    }
    if (c->action == INSERT_AFTER) {
        jsonb_add(&c->b, old);
    }
    if (c->action != DELETE) {
        jsonb_add(&c->b, c->value);
    }
    if (c->action == INSERT_BEFORE) {
        jsonb_add(&c->b, old);
    }
    return NULL;
}

static struct status *change_array(struct change *c, struct slice v, int level)
{
    struct slice step = datum_slice(&c->path[level]);
    uint32_t n = jsonb_count(v);
    int64_t index;
    if (!json_index_parse(step, &index)) {
        return status_sql(INVALID, "22P02",
                          "path element at position %d is not an integer: \"%.*s\"", level + 1,
                          (int)step.len, (const char *)step.data);
    }
    int64_t at = index < 0 ? index + n : index;
    if (at < 0 && c->action == ASSIGN) {
        return status_new(INVALID, "path element at position %d is out of range: %d", level + 1,
                          (int)index);
    }
    uint32_t next = at < 0 ? 0 : at < n ? (uint32_t)at : n;
    jsonb_add_members(&c->b, v, 0, next);
    if (at >= 0 && at < n) {
        TRY(change_element(c, jsonb_member(v, next++), level));
    } else if (adds_missing(c, level)) {
        add_nulls(c, c->action == ASSIGN ? at - n : 0);
        TRY(add_new(c, level + 1));
    }
    jsonb_add_members(&c->b, v, next, n);
    return NULL;
}

static struct status *add_changed(struct change *c, struct slice v, int level)
{
    TRY(json_stack_check());
    if (c->path[level].is_null) {
        return status_sql(INVALID, "22004", "path element at position %d is null", level + 1);
    }
    if (jsonb_is_scalar(v)) {
        jsonb_add(&c->b, v);
        return c->action != ASSIGN
                   ? NULL
                   : status_detail(
                         key_exists(),
                         "The path assumes key is a composite object, but it is a scalar value.");
    }
    size_t mark = jsonb_open(&c->b);
    TRY(jsonb_kind(v) == JSON_OBJECT ? change_object(c, v, level) : change_array(c, v, level));
    jsonb_close(&c->b, mark, jsonb_kind(v));
    return NULL;
}

/* args: the document, the path, and unless it is DELETE the value, of which NULL is JSON's null. */
static struct status *change(struct arena *a, const struct datum *args, enum action action,
                             struct datum *out)
{
    struct slice v = datum_slice(&args[0]);
    struct change c = {.b.arena = a, .action = action};
    c.value =
        action == DELETE || args[2].is_null ? jsonb_constant(JSON_NULL) : datum_slice(&args[2]);
    TRY(texts_of(a, &args[1], &c.path, &c.length));
    if (action != ASSIGN && jsonb_is_scalar(v)) {
        return status_new(INVALID, "cannot %s path in scalar", action == DELETE ? "delete" : "set");
    }
    for (int i = 0; i < c.length && action == ASSIGN; i++) {
        if (c.path[i].is_null) {
            return status_sql(INVALID, "22004", "jsonb subscript in assignment must not be null");
        }
    }
    if (c.length == 0 || (action < CREATE && jsonb_count(v) == 0)) {
        *out = args[0];
        return NULL;
    }
    jsonb_fail(&c.b, add_changed(&c, v, 0));
    return jsonb_finish(&c.b, out);
}

FUNC(fn_jsonb_delete_path)
{
    return change(ctx->arena, args, DELETE, out);
}

FUNC(fn_jsonb_set)
{
    return change(ctx->arena, args, nargs < 4 || args[3].i != 0 ? CREATE : REPLACE, out);
}

FUNC(fn_jsonb_insert)
{
    return change(ctx->arena, args, nargs > 3 && args[3].i != 0 ? INSERT_AFTER : INSERT_BEFORE,
                  out);
}

/* document, path, value, and what stands for a document that is NULL. */
FUNC(fn_jsonb_assign)
{
    const struct datum given[] = {args[0].is_null ? args[3] : args[0], args[1], args[2]};
    *out = DATUM_NULL;
    return given[0].is_null || given[1].is_null ? NULL : change(ctx->arena, given, ASSIGN, out);
}

FUNC(fn_jsonb_set_lax)
{
    *out = DATUM_NULL;
    if (args[0].is_null || args[1].is_null || (nargs > 3 && args[3].is_null)) {
        return NULL;
    }
    struct slice how = nargs > 4 && !args[4].is_null ? datum_slice(&args[4]) : slice_str("");
    if (nargs < 5 || (!args[4].is_null && !args[2].is_null) ||
        slice_eq(how, slice_str("use_json_null"))) {
        return fn_jsonb_set(ctx, args, nargs, out);
    }
    if (slice_eq(how, slice_str("delete_key"))) {
        return change(ctx->arena, args, DELETE, out);
    }
    if (slice_eq(how, slice_str("return_target"))) {
        *out = args[0];
        return NULL;
    }
    if (slice_eq(how, slice_str("raise_exception"))) {
        return status_detail(
            status_sql(INVALID, "22004", "JSON value must not be null"),
            "Exception was raised because null_value_treatment is \"raise_exception\".");
    }
    return status_new(INVALID, "null_value_treatment must be \"delete_key\", \"return_target\", "
                               "\"use_json_null\", or \"raise_exception\"");
}
