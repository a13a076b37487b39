/* Calls that are NULL for every row. Inline: evaluation asks it of each call. */
#ifndef SQL_NULL_CALL_H
#define SQL_NULL_CALL_H

#include "sql/expr.h"

/* A strict function with a constant NULL: neither it nor its other arguments are computed. */
static inline bool expr_is_null_call(const struct expr *e)
{
    for (int i = 0; e->kind == EXPR_CALL && i < e->nargs; i++) {
        if (e->args[i]->kind == EXPR_CONST && e->args[i]->value.is_null) {
            return e->func->is_strict && e->func->class == FUNC_SCALAR;
        }
    }
    return false;
}

#endif
