/* SIMILAR TO and substring(... SIMILAR ...): SQL's regular expressions in the words of others. */
#include "functions/funcs.h"

#include "base/scoped.h"
#include "text/pace.h"

/* Where the translation is within a bracket expression such as [^][:alpha:]]. */
struct bracket {
    int depth;
    bool is_negated, has_member;
};

static void bracket_step(struct bracket *b, uint8_t c)
{
    if (c == '^' && !b->has_member && !b->is_negated) {
        b->is_negated = true;
        return;
    }
    b->depth += (c == '[') - (c == ']' && b->has_member);
    b->has_member = true;
}

/* SIMILAR TO: % and _ as in LIKE, the rest as in a regular expression; the whole text must match.
 */
static struct status *similar(struct eval_ctx *ctx, struct slice p, struct slice esc,
                              struct datum *out)
{
    if (esc.len > 0 && utf8_char_len(esc.data, esc.len) != esc.len) {
        return status_hint(status_sql(INVALID, "22025", "invalid escape string"),
                           "Escape string must be empty or one character.");
    }
    SCOPED_BUF(b);
    TRY(arena_reserve(ctx->arena, p.len * 3));
    struct bracket bracket = {0};
    struct pace pace = {0};
    int quotes = 0;
    buf_put_slice(&b, slice_str("^(?:"));
    for (size_t i = 0; i < p.len;) {
        size_t n = utf8_char_len(p.data + i, p.len - i);
        struct slice c = slice_make(p.data + i, n);
        i += n;
        TRY(pace_add(&pace, 8));
        if (esc.len > 0 && slice_eq(c, esc)) {
            if (i == p.len) {
                break; /* nothing to escape: it is left out */
            }
            if (p.data[i] == '"' &&
                bracket.depth == 0) { /* what substring() is to give stands between two */
                if (++quotes > 2) {
                    return status_sql(INVALID, "2200C",
                                      "SQL regular expression may not contain more than two "
                                      "escape-double-quote separators");
                }
                buf_put_slice(&b, slice_str(quotes == 1 ? "){1,1}?(" : "){1,1}(?:"));
                i++;
                continue;
            }
            n = utf8_char_len(p.data + i, p.len - i);
            buf_put_u8(&b, '\\');
            buf_put(&b, p.data + i, n);
            i += n;
            bracket.has_member = true;
        } else if (bracket.depth > 0) {
            if (c.data[0] == '\\') {
                buf_put_u8(&b, '\\');
            }
            buf_put_slice(&b, c);
            bracket_step(&bracket, c.data[0]);
        } else {
            switch (c.data[0]) {
            case '[':
                bracket = (struct bracket){.depth = 1};
                buf_put_u8(&b, '[');
                break;
            case '%':
                buf_put_slice(&b, slice_str(".*"));
                break;
            case '_':
                buf_put_u8(&b, '.');
                break;
            case '(':
                buf_put_slice(&b, slice_str("(?:"));
                break;
            case '\\':
            case '.':
            case '^':
            case '$':
                buf_put_u8(&b, '\\');
                buf_put_slice(&b, c);
                break;
            default:
                buf_put_slice(&b, c);
                break;
            }
        }
    }
    buf_put_slice(&b, slice_str(")$"));
    return func_buf(ctx, &b, out);
}

FUNC(fn_similar_escape)
{
    return similar(ctx, datum_slice(&args[0]), nargs > 1 ? datum_slice(&args[1]) : slice_str("\\"),
                   out);
}

/* substring(text SIMILAR pattern ESCAPE escape): what stands before the part that it gives takes as
 * little as it can. */
FUNC(fn_substring_similar)
{
    struct datum pattern, both[2];
    TRY(similar(ctx, datum_slice(&args[1]), datum_slice(&args[2]), &pattern));
    both[0] = args[0];
    both[1] = pattern;
    return fn_regexp_substring(ctx, both, 2, out);
}
