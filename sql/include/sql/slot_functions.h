/* The functions of replication slots, for the router, which analyzes and answers them. */
#ifndef SQL_SLOT_FUNCTIONS_H
#define SQL_SLOT_FUNCTIONS_H

#include "sql/expr.h"

enum {
    FUNC_SLOT_DROP = 3780,
    FUNC_SLOT_GET = 3782,
    FUNC_SLOT_GET_BINARY = 3783,
    FUNC_SLOT_PEEK = 3784,
    FUNC_SLOT_PEEK_BINARY = 3785,
    FUNC_SLOT_CREATE = 3786,
    FUNC_SLOT_ADVANCE = 3878,
    FUNC_SLOT_CREATE_17 = 13786, /* with the argument `failover` */
};

/* The fields of the records that one of them gives, ended as for func_columns(); NULL for any other
 * function. Unlike those of func_columns(), all come from a single call, since that has effects. */
const struct func_column *slot_function_columns(const struct func_def *f);

static inline bool is_slot_function(const struct func_def *f)
{
    return f->id == FUNC_SLOT_DROP || slot_function_columns(f) != NULL;
}

#endif
