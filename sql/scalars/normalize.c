/* normalize() and IS NORMALIZED: Unicode's normal forms, by ICU. They never change for characters
 * that are assigned. */
#include "../funcs.h"
#include "../value.h"

#include <unicode/unorm2.h>
#include <unicode/ustring.h>

static const UNormalizer2 *form_named(struct slice name, UErrorCode *error)
{
    return slice_is_word(name, "nfc")    ? unorm2_getNFCInstance(error)
           : slice_is_word(name, "nfd")  ? unorm2_getNFDInstance(error)
           : slice_is_word(name, "nfkc") ? unorm2_getNFKCInstance(error)
           : slice_is_word(name, "nfkd") ? unorm2_getNFKDInstance(error)
                                         : NULL;
}

static struct status *units_alloc(struct arena *a, int32_t count, UChar **out)
{
    TRY(arena_reserve(a, sizeof(UChar) * ((size_t)count + 1)));
    *out = ARENA_ARRAY(a, UChar, (size_t)count + 1);
    return NULL;
}

/* ICU sorts the marks of a letter in quadratic time. */
static struct status *check_marks(const UNormalizer2 *form, const UChar *text, int32_t len)
{
    enum { MARKS_MAX = 128 };
    for (int32_t i = 0, run = 0; i < len;) {
        UChar32 c;
        U16_NEXT(text, i, len, c);
        run = unorm2_hasBoundaryBefore(form, c) ? 0 : run + 1;
        if (run > MARKS_MAX) {
            return status_sql(LIMIT, "54000",
                              "cannot normalize a character with more than %d combining marks",
                              MARKS_MAX);
        }
    }
    return NULL;
}

FUNC(fn_normalize)
{
    UErrorCode error = U_ZERO_ERROR;
    struct slice name = nargs > 1 ? datum_slice(&args[1]) : slice_str("NFC");
    const UNormalizer2 *form = form_named(name, &error);
    if (form == NULL) {
        return status_sql(INVALID, "22023", "invalid normalization form: %.*s", (int)name.len,
                          (const char *)name.data);
    }
    UChar *from = NULL, *to = NULL;
    int32_t len = (int32_t)args->len, count = len;
    TRY(units_alloc(ctx->arena, len, &from));
    u_strFromUTF8WithSub(from, count, &len, (const char *)args->p, count, 0xfffd, NULL, &error);
    TRY(check_marks(form, from, len));
    do {
        TRY(units_alloc(ctx->arena, count, &to));
        error = U_ZERO_ERROR;
        count = unorm2_normalize(form, from, len, to, count, &error);
    } while (error == U_BUFFER_OVERFLOW_ERROR);
    uint8_t *p = NULL;
    TRY(func_alloc(ctx, (size_t)count * 3, &p));
    u_strToUTF8((char *)p, count * 3, &len, to, count, &error);
    *out = datum_bytes(slice_make(p, (size_t)len));
    return U_SUCCESS(error)
               ? NULL
               : status_sql(LIMIT, "54000", "normalization failed: %s", u_errorName(error));
}

FUNC(fn_is_normalized)
{
    struct datum normal = {0};
    TRY(fn_normalize(ctx, args, nargs, &normal));
    *out = datum_bool(slice_eq(datum_slice(&normal), datum_slice(args)));
    return NULL;
}
