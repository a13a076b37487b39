/* What extensions have for any type: its hash, and btree_gist's distances. */
#include "functions/funcs.h"
#include "sql/datetime.h"

/* With a seed 64 bits, whose lower half for the seed 0 is the short hash. */
FUNC(fn_ordered_hash)
{
    uint64_t hash = type_hash(ctx->call->func->args[0], &args[0]);
    *out = datum_int(nargs == 1 ? (int32_t)(uint32_t)hash
                                : (int64_t)(hash ^ type_hash(TYPE_INT8, &args[1])));
    return NULL;
}

/* The greater minus the smaller, by the type's own operator, which also tells of overflows. */
FUNC(fn_ordered_distance)
{
    type_oid type = ctx->call->func->args[0], left, right, result;
    if ((type == TYPE_TIMESTAMP || type == TYPE_TIMESTAMPTZ) &&
        !(timestamp_is_finite(args[0].i) && timestamp_is_finite(args[1].i))) {
        *out = interval_datum(ctx->arena, &(struct interval){INT64_MAX, INT32_MAX, INT32_MAX});
        return NULL;
    }
    const struct func_def *minus;
    int greater = type_compare(type, &args[0], &args[1]) < 0;
    struct datum pair[2] = {args[greater], args[!greater]};
    type = type == TYPE_OID ? TYPE_INT8 : type;
    TRY(func_resolve_op(slice_str("-"), type, type, &minus, &left, &right, &result));
    return minus->scalar(ctx, pair, 2, out);
}
