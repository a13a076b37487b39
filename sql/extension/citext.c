/* citext: the functions of text that search, without regard to case. Its order, hash and keys are
 * those of its value class, VALUE_FOLDED. */
#include "functions/funcs.h"
#include "../search/letters.h"
#include "../text/pace.h"
#include "base/scoped.h"
#include "sql/array.h"

/* Calls a function of regular expressions whose flags stand at `place`: with i, unless they say c. */
static struct status *ignoring_case(struct eval_ctx *ctx, func_scalar fn, const struct datum *args,
                                    int nargs, int place, struct datum *out)
{
    SCOPED_BUF(flags);
    struct datum all[4];
    struct expr text = {.kind = EXPR_CONST, .type = TYPE_TEXT, .typmod = -1};
    struct expr *texts[] = {&text, &text, &text, &text}, call = *ctx->call;
    struct eval_ctx inner = *ctx;
    call.args = texts;
    call.nargs = place + 1;
    inner.call = &call;
    memcpy(all, args, sizeof(*args) * (size_t)place);
    buf_put_u8(&flags, 'i');
    if (nargs > place) {
        buf_put_slice(&flags, datum_slice(&args[place]));
    }
    all[place] = datum_bytes(buf_slice(&flags));
    /* cppcheck-suppress returnDanglingLifetime ; a status holds no argument */
    return fn(&inner, all, place + 1, out);
}

FUNC(fn_citext_match)
{
    return ignoring_case(ctx, fn_regexp_match, args, nargs, 2, out);
}

FUNC(fn_citext_matches)
{
    return ignoring_case(ctx, fn_regexp_matches, args, nargs, 2, out);
}

FUNC(fn_citext_regexp_replace)
{
    return ignoring_case(ctx, fn_regexp_replace, args, nargs, 3, out);
}

FUNC(fn_citext_split)
{
    return ignoring_case(ctx, fn_regexp_split_to_array, args, nargs, 2, out);
}

/* The regular expression that matches just this text. */
static struct status *as_pattern(struct eval_ctx *ctx, const struct datum *text, struct datum *out)
{
    SCOPED_BUF(b);
    struct pace pace = {0};
    TRY(arena_reserve(ctx->arena, (size_t)text->len * 2));
    for (uint32_t i = 0; i < text->len; i++) {
        TRY(pace_add(&pace, 4));
        if (text->p[i] < 0x80 && !letter_is_alnum(text->p[i])) {
            buf_put_u8(&b, '\\');
        }
        buf_put_u8(&b, text->p[i]);
    }
    return func_buf(ctx, &b, out);
}

FUNC(fn_citext_replace)
{
    struct datum all[] = {args[0], DATUM_NULL, args[2], datum_bytes(slice_str("g"))};
    TRY(as_pattern(ctx, &args[1], &all[1]));
    return fn_citext_regexp_replace(ctx, all, 4, out);
}

FUNC(fn_citext_split_part)
{
    struct datum all[] = {args[0], DATUM_NULL}, parts;
    TRY(as_pattern(ctx, &args[1], &all[1]));
    /* cppcheck-suppress returnDanglingLifetime ; a status holds no argument */
    TRY(fn_citext_split(ctx, all, 2, &parts));
    *out = array_get(&parts, args[2].i);
    return NULL;
}

FUNC(fn_citext_strpos)
{
    struct datum lower[2];
    TRY(fn_lower(ctx, &args[0], 1, &lower[0]));
    TRY(fn_lower(ctx, &args[1], 1, &lower[1]));
    return fn_strpos(ctx, lower, 2, out);
}

FUNC(fn_citext_translate)
{
    struct datum first[] = {args[0], DATUM_NULL, args[2]},
                 second[] = {DATUM_NULL, DATUM_NULL, args[2]};
    TRY(fn_lower(ctx, &args[1], 1, &first[1]));
    TRY(fn_upper(ctx, &args[1], 1, &second[1]));
    TRY(fn_translate(ctx, first, 3, &second[0]));
    return fn_translate(ctx, second, 3, out);
}
