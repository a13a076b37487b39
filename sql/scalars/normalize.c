/* normalize() and IS NORMALIZED: Unicode's normal forms, by ICU. They never change for characters
 * that are assigned. */
#include "functions/funcs.h"
#include "../text/pace.h"
#include "types/value.h"
#include "base/scoped.h"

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

/* Where the piece ends that starts at `from`: before a character that nothing earlier combines with.
 * A text without one for PIECE bytes is cut anyway, since check_marks() refuses it. */
static size_t piece_end(const UNormalizer2 *form, struct slice s, size_t from)
{
    enum { PIECE = 4096 };
    size_t at = from + PIECE, len;
    for (; at < s.len && at < from + 2 * PIECE; at++) {
        if ((s.data[at] & 0xc0) != 0x80 &&
            unorm2_hasBoundaryBefore(form, (UChar32)utf8_decode(s.data + at, s.len - at, &len))) {
            break;
        }
    }
    return at < s.len ? at : s.len;
}

static struct status *put_normalized(struct arena *a, const UNormalizer2 *form, struct slice s,
                                     struct buf *out)
{
    UErrorCode error = U_ZERO_ERROR;
    UChar *from = NULL, *to = NULL;
    int32_t len = (int32_t)s.len, count = len;
    TRY(units_alloc(a, len, &from));
    u_strFromUTF8WithSub(from, count, &len, (const char *)s.data, count, 0xfffd, NULL, &error);
    TRY(check_marks(form, from, len));
    do {
        TRY(units_alloc(a, count, &to));
        error = U_ZERO_ERROR;
        count = unorm2_normalize(form, from, len, to, count, &error);
    } while (error == U_BUFFER_OVERFLOW_ERROR);
    buf_reserve(out, (size_t)count * 3 + 1);
    u_strToUTF8((char *)out->data + out->len, count * 3, &len, to, count, &error);
    if (U_FAILURE(error)) {
        return status_sql(LIMIT, "54000", "normalization failed: %s", u_errorName(error));
    }
    out->len += (size_t)len;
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
    SCOPED_ARENA(scratch);
    SCOPED_BUF(normal);
    struct pace pace = {0};
    struct slice s = datum_slice(&args[0]);
    for (size_t at = 0, end; at < s.len; at = end) {
        end = piece_end(form, s, at);
        arena_reset(scratch);
        TRY(put_normalized(scratch, form, slice_make(s.data + at, end - at), &normal));
        TRY(pace_add(&pace, 16 * (end - at)));
    }
    return func_buf(ctx, &normal, out);
}

FUNC(fn_is_normalized)
{
    struct datum normal = {0};
    TRY(fn_normalize(ctx, args, nargs, &normal));
    *out = datum_bool(slice_eq(datum_slice(&normal), datum_slice(args)));
    return NULL;
}
