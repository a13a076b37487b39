/* See parsed.h. */
#include "parsed.h"

#include <string.h>

enum { KEPT_TEXT_MAX = 4096 };

struct status *func_parse(struct eval_ctx *ctx, struct arena *a, func_parser parse,
                          struct slice text, void *out, size_t size)
{
    struct call_memo *memo = &ctx->memo;
    bool is_own = memo->call == ctx->call;
    if (is_own && memo->parse == parse && slice_eq(memo->text, text)) {
        memcpy(out, memo->value, size);
        return NULL;
    }
    struct arena *lasting = memo->arena;
    if (!is_own || lasting == NULL || text.len > KEPT_TEXT_MAX) {
        return parse(a, text, out);
    }
    memo->arena = NULL;
    TRY(arena_reserve(lasting, text.len + size));
    text = arena_copy(lasting, text);
    TRY(parse(lasting, text, out));
    memo->parse = parse;
    memo->text = text;
    memo->value = memcpy(arena_alloc(lasting, size), out, size);
    return NULL;
}
