/* Functions that PostgreSQL has once for each type, and that need only its order or its forms. */
#include "functions/funcs.h"

static int order(const struct eval_ctx *ctx, const struct datum *args)
{
    return type_compare(func_call_arg_type(ctx, 0), &args[0], &args[1]);
}

FUNC(fn_any_order)
{
    int c = order(ctx, args);
    *out = datum_int((c > 0) - (c < 0));
    return NULL;
}

FUNC(fn_any_larger)
{
    *out = args[order(ctx, args) > 0 ? 0 : 1];
    return NULL;
}

FUNC(fn_any_smaller)
{
    *out = args[order(ctx, args) < 0 ? 0 : 1];
    return NULL;
}

FUNC(fn_any_send)
{
    struct buf b = {0};
    type_send(ctx->io, func_call_arg_type(ctx, 0), args, &b);
    return func_buf(ctx, &b, out);
}
