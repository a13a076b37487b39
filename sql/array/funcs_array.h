/* What the functions on arrays share. Private to this folder. */
#ifndef SQL_ARRAY_FUNCS_ARRAY_H
#define SQL_ARRAY_FUNCS_ARRAY_H

#include "functions/funcs.h"
#include "sql/array.h"

/* Vectors count from 0. */
static inline void shape_of(const struct eval_ctx *ctx, const struct datum *d,
                            struct array_shape *s)
{
    type_oid t = func_call_arg_type(ctx, 0);
    array_shape(d, s);
    if (t == TYPE_INT2VECTOR || t == TYPE_OIDVECTOR) {
        s->lower[0] = 0;
    }
}

static inline type_oid result_element(const struct eval_ctx *ctx)
{
    type_oid type = ctx->call->type;
    return type_element(type) != 0 ? type_element(type) : type;
}

#endif
