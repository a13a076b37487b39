/* PostgreSQL's rules are generated from two tables of Unicode's, which ICU has: the decompositions
 * of Latin and Greek letters, and the transliteration Latin-ASCII. They are asked directly here. */
#include "unaccent.h"

#include "functions/funcs.h"
#include "../text/pace.h"
#include "base/scoped.h"
#include "base/thread.h"
#include "base/turn.h"
#include "sql/array.h"
#include "sql/search.h"

#include <unicode/uchar.h>
#include <unicode/unorm2.h>
#include <unicode/utrans.h>

enum { SPELLING_MAX = 16 };

/* Opening it takes milliseconds, so it is kept. ICU does not let threads share one. */
static _Thread_local UTransliterator *to_ascii;

static void to_ascii_close(void)
{
    utrans_close(to_ascii);
    to_ascii = NULL;
}

static void to_ascii_open(void)
{
    UErrorCode error = U_ZERO_ERROR;
    thread_on_exit(to_ascii_close);
    to_ascii = utrans_openU(u"Latin-ASCII", -1, UTRANS_FORWARD, NULL, 0, NULL, &error);
}

static bool is_accent(uint32_t c)
{
    return (c >= 0x300 && c <= 0x362) || (c >= 0x20dd && c <= 0x20e4 && c != 0x20e1);
}

/* Latin, Greek, and the Cyrillic letter that Russian writes with or without its dots. */
static bool is_base(UChar base, uint32_t c)
{
    return u_isalpha(base) &&
           (base < 0x80 || (base >= u'Α' && base <= u'ω') || c == u'Ё' || c == u'ё');
}

static struct status *put_plain(uint32_t c, struct buf *out)
{
    UChar text[SPELLING_MAX];
    UErrorCode error = U_ZERO_ERROR;
    int32_t n = unorm2_getDecomposition(unorm2_getNFDInstance(&error), (UChar32)c, text,
                                        SPELLING_MAX, &error);
    if (n > 1) {
        utf8_encode(out, is_base(text[0], c) ? text[0] : c);
        return NULL;
    }
    int32_t limit = n = 1;
    text[0] = (UChar)c;
    if (to_ascii == NULL) {
        to_ascii_open();
    }
    utrans_transUChars(to_ascii, text, &n, SPELLING_MAX, 0, &limit, &error);
    if (U_FAILURE(error)) {
        return status_new(INTERNAL, "could not remove accents: %s", u_errorName(error));
    }
    for (int32_t i = 0; i < n; i++) {
        if (text[i] >= 0x80 || (n == 1 && text[i] == ' ')) {
            utf8_encode(out, c);
            return NULL;
        }
    }
    for (int32_t i = text[0] == ' '; i < n; i++) {
        buf_put_u8(out, (uint8_t)text[i]);
    }
    return turn_share_here();
}

struct status *unaccent(struct arena *a, struct slice text, struct datum *out)
{
    SCOPED_BUF(plain);
    TRY(arena_reserve(a, text.len * 3));
    struct pace pace = {0};
    for (size_t at = 0, len; at < text.len; at += len) {
        TRY(pace_add(&pace, 16));
        uint32_t c = utf8_decode(text.data + at, text.len - at, &len);
        if (c < 0x80 || c > 0xffff) {
            buf_put(&plain, text.data + at, len);
        } else if (c == u'℃' || c == u'℉') {
            buf_printf(&plain, "°%c", c == u'℃' ? 'C' : 'F');
        } else if (!is_accent(c)) {
            TRY(put_plain(c, &plain));
        }
    }
    *out = datum_bytes(arena_copy(a, buf_slice(&plain)));
    return NULL;
}

/* With another dictionary: its lexeme, if it has one. */
FUNC(fn_unaccent)
{
    if (nargs == 1 || (ctx->call->func->args[0] == TYPE_REGDICTIONARY && args[0].i == TS_UNACCENT_DICTIONARY)) {
        return unaccent(ctx->arena, datum_slice(&args[nargs - 1]), out);
    }
    TRY(fn_ts_lexize(ctx, args, nargs, out));
    *out = !out->is_null && array_count(out) > 0 ? array_get(out, 1) : args[1];
    return NULL;
}
