/* See sql/collator.h. ICU is first called when a statement needs a language's order. */
#include "sql/collator.h"

#include "functions/funcs.h"
#include "../text/pace.h"
#include "types/value.h"
#include "func_rows_collated.h"

#include "base/check.h"
#include "base/thread.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "sql/array.h"

#include <unicode/ucasemap.h>
#include <unicode/ucol.h>
#include <unicode/ustring.h>

enum { OPEN_MAX = 16, ASIDE_SIZE_MIN = 256 << 10 };

struct open_collator {
    char locale[COLLATOR_LOCALE_MAX];
    char version[U_MAX_VERSION_STRING_LENGTH];
    UCollator *icu;
};

/* Opening one takes as long as hundreds of comparisons. None is held across a park. */
static _Thread_local struct open_collator opened[OPEN_MAX];
static _Thread_local unsigned opened_count;

static void close_all(void)
{
    for (unsigned i = 0; i < OPEN_MAX; i++) {
        ucol_close(opened[i].icu);
        opened[i].icu = NULL;
    }
    opened_count = 0;
}

static const struct open_collator *open_one(const char *locale, UErrorCode *error)
{
    for (unsigned i = 0; i < OPEN_MAX && i < opened_count; i++) {
        if (strcmp(opened[i].locale, locale) == 0) {
            return &opened[i];
        }
    }
    *error = strlen(locale) < COLLATOR_LOCALE_MAX ? U_ZERO_ERROR : U_ILLEGAL_ARGUMENT_ERROR;
    UCollator *icu = ucol_open(locale_name(locale), error);
    if (U_FAILURE(*error)) {
        return NULL;
    }
    thread_on_exit(close_all);
    struct open_collator *c = &opened[opened_count++ % OPEN_MAX];
    UVersionInfo version;
    ucol_close(c->icu);
    c->icu = icu;
    memcpy(c->locale, locale, strlen(locale) + 1);
    ucol_getVersion(icu, version);
    u_versionToString(version, c->version);
    return c;
}

static const struct open_collator *checked(const char *locale)
{
    UErrorCode error;
    const struct open_collator *c = open_one(locale, &error);
    ASSERT(c != NULL);
    return c;
}

struct status *collator_check(const char *locale)
{
    UErrorCode error = U_ZERO_ERROR;
    return open_one(locale, &error) != NULL
               ? NULL
               : status_sql(INVALID, "22023", "could not open collator for locale \"%s\": %s",
                            locale_name(locale), u_errorName(error));
}

const char *collator_version(const char *locale)
{
    return checked(locale)->version;
}

uint32_t collator_icu_major(void)
{
    static _Thread_local UVersionInfo version;
    if (version[0] == 0) {
        u_getVersion(version);
    }
    return version[0];
}

const char *collator_locale_at(int index)
{
    return index < uloc_countAvailable() ? uloc_getAvailable(index) : NULL;
}

/* ---- order ---- */

bool collator_orders(type_oid type)
{
    type = type_element(type) != 0 ? type_element(type) : type;
    return type == TYPE_TEXT || type == TYPE_VARCHAR || type == TYPE_BPCHAR || type == TYPE_NAME;
}

static int32_t length_of(type_oid type, const struct datum *d)
{
    return (int32_t)(type == TYPE_BPCHAR ? bpchar_len(d) : d->len);
}

/* By the first elements that differ; 0 where NULLs or shapes decide. */
static int compare_elements(const char *locale, const struct datum *x, const struct datum *y)
{
    struct array_iter i, k;
    struct datum a, b;
    int c = 0;
    array_iter_init(&i, x);
    array_iter_init(&k, y);
    while (c == 0 && array_next(&i, &a) && array_next(&k, &b) && a.is_null == b.is_null) {
        c = a.is_null ? 0 : collator_compare(locale, i.element, &a, &b);
    }
    return c;
}

int collator_compare(const char *locale, type_oid type, const struct datum *x,
                     const struct datum *y)
{
    if (locale_is_nondeterministic(locale) && type_element(type) != 0) {
        SCOPED_BUF(first);
        SCOPED_BUF(second);
        collator_put_key(locale, type, x, &first);
        collator_put_key(locale, type, y, &second);
        int order = slice_cmp(buf_slice(&first), buf_slice(&second));
        return (order > 0) - (order < 0);
    }
    UErrorCode error = U_ZERO_ERROR;
    int c = type_element(type) != 0
                ? compare_elements(locale, x, y)
                : ucol_strcollUTF8(checked(locale)->icu, (const char *)x->p, length_of(type, x),
                                   (const char *)y->p, length_of(type, y), &error);
    ASSERT(U_SUCCESS(error)); /* only for want of memory */
    c = c != 0 || locale_is_nondeterministic(locale) ? c : type_compare(type, x, y);
    return (c > 0) - (c < 0);
}

static void put_array_key(const char *locale, const struct datum *d, struct buf *out)
{
    enum { END = 1, ELEMENT = 5, NULL_ELEMENT = 0xfe };
    struct array_iter it;
    struct array_shape shape;
    struct datum element;
    array_iter_init(&it, d);
    while (array_next(&it, &element)) {
        buf_put_u8(out, element.is_null ? NULL_ELEMENT : ELEMENT);
        if (!element.is_null) {
            collator_put_key(locale, it.element, &element, out);
        }
    }
    array_shape(d, &shape);
    buf_put_u8(out, END);
    buf_put_u8(out, (uint8_t)shape.ndim);
    for (int i = 0; i < 2 * shape.ndim; i++) {
        int32_t n = i < shape.ndim ? shape.len[i] : shape.lower[i - shape.ndim];
        buf_put_u32(out, (uint32_t)n ^ UINT32_C(0x80000000));
    }
}

void collator_put_key(const char *locale, type_oid type, const struct datum *d, struct buf *out)
{
    if (type_element(type) != 0) {
        put_array_key(locale, d, out);
        return;
    }
    const UCollator *icu = checked(locale)->icu;
    UErrorCode error = U_ZERO_ERROR;
    int32_t len = length_of(type, d), units = 0, size = len + len / 2 + 16, room = 0;
    UChar *text = mem_alloc(sizeof(*text) * ((size_t)len + 1));
    u_strFromUTF8WithSub(text, len + 1, &units, (const char *)d->p, len, 0xfffd, NULL, &error);
    while (size > room) {
        room = size;
        buf_reserve(out, (size_t)room);
        size = ucol_getSortKey(icu, text, units, out->data + out->len, room);
    }
    mem_free(text);
    ASSERT(U_SUCCESS(error) && size > 0);
    out->len += (size_t)size;
}

/* ---- functions ---- */

/* Anybody may call them by name, with any type and any text. */
static struct status *locale_argument(type_oid type, const struct datum *d,
                                      char out[COLLATOR_LOCALE_MAX])
{
    if (!collator_orders(type) || d->is_null || d->len == 0 || d->len >= COLLATOR_LOCALE_MAX) {
        return status_sql(INVALID, "22023", "a collation needs a text and a locale");
    }
    memcpy(out, d->p, d->len);
    out[d->len] = '\0';
    return collator_check(out);
}

FUNC(fn_collated_order)
{
    char locale[COLLATOR_LOCALE_MAX];
    type_oid type = func_call_arg_type(ctx, 0);
    TRY(locale_argument(type, &args[2], locale));
    *out = datum_int(collator_compare(locale, type, &args[0], &args[1]));
    return NULL;
}

FUNC(fn_collated_order_each)
{
    int n;
    *out = DATUM_NULL;
    if (args[1].is_null) {
        return NULL;
    }
    TRY(arena_reserve(ctx->arena, (size_t)array_count(&args[1]) * sizeof(struct datum) * 2));
    struct datum *each = array_elements(ctx->arena, &args[1], &n);
    for (int i = 0; i < n; i++) {
        struct datum pair[] = {each[i], args[0], args[2]};
        each[i] = DATUM_NULL;
        TRY(pair[0].is_null || pair[1].is_null ? NULL : fn_collated_order(ctx, pair, 3, &each[i]));
    }
    *out = array_build(ctx->arena, TYPE_INT4, each, n);
    return NULL;
}

static struct status *make_key(struct eval_ctx *ctx, type_oid type, const struct datum *d,
                               const struct datum *of_locale, bool packs, struct datum *out)
{
    char locale[COLLATOR_LOCALE_MAX];
    uint8_t *p = NULL;
    SCOPED_BUF(bytes);
    TRY(locale_argument(type, of_locale, locale));
    if (packs) {
        buf_put_u32(&bytes, 0);
    }
    collator_put_key(locale, type, d, &bytes);
    if (packs) {
        set_u32(bytes.data, (uint32_t)bytes.len - 4);
        buf_put_slice(&bytes, datum_slice(d));
    }
    TRY(func_alloc(ctx, bytes.len, &p));
    slice_copy(p, buf_slice(&bytes));
    *out = datum_bytes(slice_make(p, bytes.len));
    return NULL;
}

FUNC(fn_collated_key)
{
    return make_key(ctx, func_call_arg_type(ctx, 0), &args[0], &args[1],
                    ctx->call->func->id == FUNC_ID_COLLATED_PACK, out);
}

FUNC(fn_collated_key_each)
{
    struct array_shape shape;
    int n;
    TRY(arena_reserve(ctx->arena, (size_t)array_count(args) * sizeof(struct datum) * 2));
    struct datum *each = array_elements(ctx->arena, args, &n);
    size_t bytes = 0;
    for (int i = 0; i < n; i++) {
        struct datum text = each[i];
        if (!text.is_null) {
            TRY(make_key(ctx, type_element(func_call_arg_type(ctx, 0)), &text, &args[1], false,
                         &each[i]));
            bytes += each[i].len;
        }
    }
    TRY(arena_reserve(ctx->arena, bytes + (size_t)n * sizeof(struct datum)));
    array_shape(args, &shape);
    *out = array_build_shape(ctx->arena, TYPE_BYTEA, each, &shape);
    return NULL;
}

FUNC(fn_collated_unpack)
{
    if (func_call_arg_type(ctx, 0) != TYPE_COLLATED) {
        return status_sql(INVALID, "22023", "collated_unpack() is only for the planner");
    }
    size_t skipped = 4 + collated_key_of(args).len;
    *out = datum_bytes(slice_make(args->p + skipped, args->len - skipped));
    return NULL;
}

FUNC(fn_collated_extreme)
{
    struct datum order = {0};
    if (args[0].is_null || args[1].is_null) {
        *out = args[args[0].is_null];
        return NULL;
    }
    TRY(fn_collated_order(ctx, args, nargs, &order));
    *out = args[(order.i > 0) == (ctx->call->func->id == FUNC_ID_COLLATED_LEAST)];
    return NULL;
}

/* ---- min and max: never made of parts, which other nodes would compute ---- */

struct extreme {
    type_oid type;
    uint8_t *bytes; /* NULL: no value yet */
    size_t len, cap;
};

static void extreme_bind(void *state, UNUSED const struct type_io *io, const type_oid *types,
                         UNUSED int nargs)
{
    ((struct extreme *)state)->type = types[0];
}

static struct status *extreme_add(struct arena *a, struct extreme *s, const struct datum *args,
                                  int wanted)
{
    char locale[COLLATOR_LOCALE_MAX];
    struct datum best = datum_bytes(slice_make(s->bytes, s->len));
    TRY(locale_argument(s->type, &args[1], locale));
    if (args->is_null ||
        (s->bytes != NULL && collator_compare(locale, s->type, args, &best) != wanted)) {
        return NULL;
    }
    if (args->len >= s->cap) {
        TRY(arena_reserve(a, args->len + s->cap + 1));
        s->cap += args->len + 1;
        s->bytes = arena_alloc(a, s->cap);
    }
    s->len = args->len;
    if (s->len > 0) {
        memcpy(s->bytes, args->p, s->len);
    }
    return NULL;
}

static struct status *min_add(struct arena *a, void *state, const struct datum *args, UNUSED int n)
{
    return extreme_add(a, state, args, -1);
}

static struct status *max_add(struct arena *a, void *state, const struct datum *args, UNUSED int n)
{
    return extreme_add(a, state, args, 1);
}

static struct status *extreme_finish(struct arena *a, const void *state, struct datum *out)
{
    const struct extreme *s = state;
    TRY(arena_reserve(a, s->len));
    *out = s->bytes != NULL ? datum_bytes(arena_copy(a, slice_make(s->bytes, s->len))) : DATUM_NULL;
    return NULL;
}

const struct agg_ops agg_collated_min = {.state_size = sizeof(struct extreme),
                                         .add = min_add,
                                         .finish = extreme_finish,
                                         .bind = extreme_bind};
const struct agg_ops agg_collated_max = {.state_size = sizeof(struct extreme),
                                         .add = max_add,
                                         .finish = extreme_finish,
                                         .bind = extreme_bind};

/* ---- upper and lower case ---- */

static struct status *ascii_case(struct eval_ctx *ctx, uint32_t func, struct slice s,
                                 struct datum *out)
{
    uint8_t *p;
    bool in_word = false;
    struct pace pace = {0};
    TRY(func_alloc(ctx, s.len, &p));
    for (size_t i = 0; i < s.len; i++) {
        TRY(pace_add(&pace, 2));
        uint8_t c = ascii_lower(s.data[i]);
        bool is_letter = c >= 'a' && c <= 'z';
        bool is_upper =
            func == FUNC_ID_COLLATED_UPPER || (func == FUNC_ID_COLLATED_INITCAP && !in_word);
        p[i] = is_letter && is_upper ? (uint8_t)(c - 'a' + 'A') : c;
        in_word = is_letter || is_digit(c);
    }
    *out = datum_bytes(slice_make(p, s.len));
    return NULL;
}

struct case_mapping {
    const char *locale;
    uint32_t func;
    struct slice text;
    char *to;
    int32_t size; /* the room at `to`; afterwards the size of the result, which is there if it fits */
    UErrorCode error;
};

static void map_case(void *arg)
{
    struct case_mapping *m = arg;
    m->error = U_ZERO_ERROR;
    UCaseMap *map = ucasemap_open(m->locale, 0, &m->error);
    const char *from = (const char *)m->text.data;
    int32_t len = (int32_t)m->text.len;
    if (U_SUCCESS(m->error)) {
        m->size = m->func == FUNC_ID_COLLATED_LOWER
                      ? ucasemap_utf8ToLower(map, m->to, m->size, from, len, &m->error)
                  : m->func == FUNC_ID_COLLATED_UPPER
                      ? ucasemap_utf8ToUpper(map, m->to, m->size, from, len, &m->error)
                      : ucasemap_utf8ToTitle(map, m->to, m->size, from, len, &m->error);
    }
    ucasemap_close(map);
}

FUNC(fn_collated_case)
{
    uint32_t func = ctx->call->func->id;
    if (slice_eq(datum_slice(&args[1]), slice_str("C"))) {
        return ascii_case(ctx, func, datum_slice(args), out);
    }
    char locale[COLLATOR_LOCALE_MAX];
    TRY(locale_argument(TYPE_TEXT, &args[1], locale));
    struct case_mapping m = {.locale = locale,
                             .func = func,
                             .text = datum_slice(args),
                             .size = (int32_t)args->len,
                             .error = U_BUFFER_OVERFLOW_ERROR};
    uint8_t *p = NULL;
    while (m.error == U_BUFFER_OVERFLOW_ERROR) {
        TRY(func_alloc(ctx, (size_t)++m.size, &p));
        m.to = (char *)p;
        if (m.text.len < ASIDE_SIZE_MIN) {
            map_case(&m);
        } else { /* a letter's case depends on its neighbours, so the text cannot be cut */
            TRY(turn_aside(map_case, &m));
        }
    }
    *out = datum_bytes(slice_make(p, (size_t)m.size));
    return U_SUCCESS(m.error)
               ? NULL
               : status_sql(LIMIT, "54000", "case conversion failed: %s", u_errorName(m.error));
}
