/* See sql/legacy_keys.h. */
#include "sql/legacy_keys.h"

#include "base/check.h"
#include "base/scoped.h"
#include "case.h"
#include "functions/funcs.h"
#include "pace.h"
#include "sql/array.h"
#include "unicode.h"

#include <stdlib.h>

enum {
    KEYS_MAX = 1024,       /* for one value */
    ALL_KEYS_MAX = 65536,  /* for a list of values */
    DIFFERENCES_MAX = 1024 /* of one function */
};

/* The two results for a character that the tables map differently. */
struct difference {
    uint32_t unicode, legacy;
};

struct differences {
    struct difference v[DIFFERENCES_MAX]; /* sorted by `unicode` */
    size_t n;
};

static int by_unicode(const void *x, const void *y)
{
    const struct difference *a = x;
    const struct difference *b = y;
    return (a->unicode > b->unicode) - (a->unicode < b->unicode);
}

static const struct differences *differences_of(bool is_upper)
{
    static _Thread_local struct differences both[2];
    struct differences *d = &both[is_upper];
    if (d->n > 0) {
        return d;
    }
    for (uint32_t c = 0; c < UNICODE_CASED_END; c++) {
        struct difference one = {is_upper ? unicode_upper(c) : unicode_lower(c),
                                 is_upper ? legacy_upper(c) : legacy_lower(c)};
        if (one.unicode != one.legacy) {
            ASSERT(d->n < DIFFERENCES_MAX);
            d->v[d->n++] = one;
        }
    }
    qsort(d->v, d->n, sizeof(*d->v), by_unicode);
    return d;
}

/* The number of other characters that a key may have in the place of c. They start at *out. */
static size_t alternatives(const struct differences *d, uint32_t c, const struct difference **out)
{
    size_t low = 0;
    size_t high = d->n;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (d->v[middle].unicode < c) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    while (high < d->n && d->v[high].unicode == c) {
        high++;
    }
    *out = &d->v[low];
    return high - low;
}

struct keys {
    struct datum *v;
    int n, cap;
    size_t size;
    struct pace pace;
};

/* Spells key `number` of the value, whose digits choose the alternatives. *out_count is the number
 * of keys that the value has, or more than KEYS_MAX. */
static struct status *spell_key(const struct differences *d, struct slice value, size_t number,
                                struct keys *keys, struct buf *out, size_t *out_count)
{
    *out_count = 1;
    for (size_t at = 0, len = 0; at < value.len && *out_count <= KEYS_MAX; at += len) {
        const struct difference *others;
        size_t base =
            1 + alternatives(d, utf8_decode(value.data + at, value.len - at, &len), &others);
        ASSERT(base > 0);
        if (number % base == 0) {
            buf_put(out, value.data + at, len);
        } else {
            utf8_encode(out, others[number % base - 1].legacy);
        }
        number /= base;
        *out_count *= base;
        TRY(pace_add(&keys->pace, 16));
    }
    return NULL;
}

static struct status *legacy_keys(struct eval_ctx *ctx, const struct datum *values, bool is_upper,
                                  struct datum *out)
{
    const struct differences *d = differences_of(is_upper);
    struct keys keys = {0};
    struct array_iter it = {0};
    struct datum value;
    SCOPED_BUF(key);
    *out = DATUM_NULL;
    if (!values->is_null) {
        array_iter_init(&it, values);
    }
    while (!values->is_null && array_next(&it, &value)) {
        for (size_t i = 0, count = !value.is_null; i < count; i++) {
            buf_clear(&key);
            TRY(spell_key(d, datum_slice(&value), i, &keys, &key, &count));
            if (count > KEYS_MAX || keys.n == ALL_KEYS_MAX) {
                return NULL;
            }
            TRY(ARENA_ROOM(ctx->arena, &keys));
            TRY(func_bytes(ctx, buf_slice(&key), &keys.v[keys.n++]));
            keys.size += key.len + VARINT_BYTES_MAX;
        }
    }
    TRY(arena_reserve(ctx->arena, keys.size));
    *out = array_build(ctx->arena, TYPE_TEXT, keys.v, keys.n);
    return NULL;
}

static FUNC(lower_keys)
{
    return legacy_keys(ctx, args, false, out);
}

static FUNC(upper_keys)
{
    return legacy_keys(ctx, args, true, out);
}

/* Only plans call these, so they are not in the table of functions. */
#define KEYS_FUNCTION(name_, scalar_)                                                              \
    {                                                                                              \
        .name = (name_), .class = FUNC_SCALAR, .volatility = FUNC_IMMUTABLE,                       \
        .result = TYPE_TEXT_ARRAY, .nargs = 1, .args = {TYPE_TEXT_ARRAY}, .scalar = (scalar_)      \
    }
static const struct func_def of_lower = KEYS_FUNCTION("legacy_lower_keys", lower_keys);
static const struct func_def of_upper = KEYS_FUNCTION("legacy_upper_keys", upper_keys);

const struct func_def *legacy_keys_function(const struct func_def *f)
{
    if (f->is_legacy_text || (f->scalar != fn_lower && f->scalar != fn_upper)) {
        return NULL;
    }
    return f->scalar == fn_lower ? &of_lower : &of_upper;
}
