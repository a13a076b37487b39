/* Questions to jsonb values: comparison, containment, existence; casts to SQL's scalars. */
#include "json.h"

#include "base/mem.h"
#include "sql/array.h"

#include <stdlib.h>

#define COMPARE_FUNC(name, result)                                                                 \
    FUNC(name)                                                                                     \
    {                                                                                              \
        int c = jsonb_compare(&args[0], &args[1]);                                                 \
        *out = datum_int(result);                                                                  \
        return NULL;                                                                               \
    }
COMPARE_FUNC(fn_jsonb_cmp, c)
COMPARE_FUNC(fn_jsonb_eq, c == 0)
COMPARE_FUNC(fn_jsonb_ne, c != 0)
COMPARE_FUNC(fn_jsonb_lt, c < 0)
COMPARE_FUNC(fn_jsonb_le, c <= 0)
COMPARE_FUNC(fn_jsonb_gt, c > 0)
COMPARE_FUNC(fn_jsonb_ge, c >= 0)

/* ---- containment ---- */

struct search {
    struct arena *arena;
    uint32_t steps;
    struct status *error; /* from then on nothing is contained */
};

static bool contains(struct search *s, struct slice whole, struct slice part);

static bool some_element_contains(struct search *s, struct slice array, struct slice part)
{
    for (uint32_t i = 0, n = jsonb_count(array); i < n && s->error == NULL; i++) {
        if (contains(s, jsonb_member(array, i), part)) {
            return true;
        }
    }
    return false;
}

static int element_compare(const void *x, const void *y)
{
    return jsonb_scalar_compare(*(const struct slice *)x, *(const struct slice *)y);
}

static bool array_contains(struct search *s, struct slice whole, struct slice part)
{
    enum { FEW = 32 }; /* more scalars than that are looked for among sorted elements */
    uint32_t have = jsonb_count(whole), want = jsonb_count(part);
    struct slice *sorted = NULL;
    if (have > FEW && want > FEW) {
        s->error = arena_reserve(s->arena, have * sizeof(*sorted));
        if (s->error != NULL) {
            return false;
        }
        sorted = mem_alloc(have * sizeof(*sorted));
        for (uint32_t i = 0; i < have; i++) {
            sorted[i] = jsonb_member(whole, i);
        }
        qsort(sorted, have, sizeof(*sorted), element_compare);
    }
    bool found = true;
    for (uint32_t i = 0; i < want && found; i++) {
        struct slice e = jsonb_member(part, i);
        found = sorted != NULL && jsonb_is_scalar(e)
                    ? bsearch(&e, sorted, have, sizeof(*sorted), element_compare) != NULL
                    : some_element_contains(s, whole, e);
    }
    mem_free(sorted);
    return found;
}

static bool contains(struct search *s, struct slice whole, struct slice part)
{
    s->error = json_step(&s->steps);
    if (s->error != NULL || jsonb_kind(whole) != jsonb_kind(part)) {
        return false;
    }
    if (jsonb_is_scalar(part)) {
        return jsonb_scalar_compare(whole, part) == 0;
    }
    s->error = json_stack_check();
    if (s->error != NULL) {
        return false;
    }
    if (jsonb_kind(part) == JSON_ARRAY) {
        return array_contains(s, whole, part);
    }
    for (uint32_t i = 0, n = jsonb_count(part); i < n; i++) {
        struct slice v;
        if (!jsonb_find(whole, jsonb_key(part, i), &v) || !contains(s, v, jsonb_member(part, i))) {
            return false;
        }
    }
    return true;
}

FUNC(fn_jsonb_contains)
{
    struct search s = {.arena = ctx->arena};
    struct slice whole = datum_slice(&args[0]), part = datum_slice(&args[1]);
    /* Only at the top does an array contain a bare scalar. */
    *out = datum_bool(jsonb_kind(whole) == JSON_ARRAY && jsonb_is_scalar(part)
                          ? some_element_contains(&s, whole, part)
                          : contains(&s, whole, part));
    return s.error;
}

FUNC(fn_jsonb_contained)
{
    return fn_jsonb_contains(ctx, (struct datum[]){args[1], args[0]}, 2, out);
}

/* ---- existence ---- */

static bool is_string(struct slice v, struct slice text)
{
    return jsonb_kind(v) == JSON_STRING && slice_eq(jsonb_string(v), text);
}

static bool exists(struct slice v, struct slice key)
{
    struct slice found;
    if (jsonb_kind(v) != JSON_ARRAY) {
        return jsonb_kind(v) == JSON_OBJECT ? jsonb_find(v, key, &found) : is_string(v, key);
    }
    for (uint32_t i = 0, n = jsonb_count(v); i < n; i++) {
        if (is_string(jsonb_member(v, i), key)) {
            return true;
        }
    }
    return false;
}

FUNC(fn_jsonb_exists)
{
    *out = datum_bool(exists(datum_slice(&args[0]), datum_slice(&args[1])));
    return NULL;
}

/* The first key whose existence is `decisive` gives that answer. */
static struct status *exists_among(const struct datum *args, bool decisive, struct datum *out)
{
    struct array_iter it;
    struct datum key;
    *out = datum_bool(!decisive);
    for (array_iter_init(&it, &args[1]); array_next(&it, &key);) {
        if (!key.is_null && exists(datum_slice(&args[0]), datum_slice(&key)) == decisive) {
            *out = datum_bool(decisive);
            break;
        }
        TRY(it.index % TURN_LOOK_EACH == 0 ? turn_share_here() : NULL);
    }
    return NULL;
}

FUNC(fn_jsonb_exists_any)
{
    return exists_among(args, true, out);
}

FUNC(fn_jsonb_exists_all)
{
    return exists_among(args, false, out);
}

/* ---- casts ---- */

FUNC(fn_jsonb_to_scalar)
{
    type_oid to = ctx->call->func->result;
    enum json_kind kind = jsonb_kind(datum_slice(&args[0]));
    if (to == TYPE_BOOL && (kind == JSON_TRUE || kind == JSON_FALSE)) {
        *out = datum_bool(kind == JSON_TRUE);
        return NULL;
    }
    if (to != TYPE_BOOL && kind == JSON_NUMBER) {
        struct datum number = jsonb_number(datum_slice(&args[0]));
        return cast_value(ctx, TYPE_NUMERIC, to, -1, &number, out);
    }
    return status_new(INVALID, "cannot cast jsonb %s to type %s",
                      kind == JSON_NUMBER ? "numeric" : json_kind_name(kind),
                      type_find(to)->sql_name);
}

FUNC(fn_jsonb_pretty)
{
    struct buf b = {0};
    struct status *st = jsonb_pretty(ctx->arena, datum_slice(&args[0]), &b);
    st = st != NULL ? st : func_bytes(ctx, buf_slice(&b), out);
    buf_deinit(&b);
    return st;
}
