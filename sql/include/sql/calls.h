/* What a call of a function may look like, beyond a list of arguments. */
#ifndef SQL_CALLS_H
#define SQL_CALLS_H

#include "sql/expr.h"

/* Arguments in front of WITHIN GROUP: -1: f is no ordered-set aggregate; INT32_MAX: as many as there
 * are sort keys, what a hypothetical row has. */
int func_direct_args(const struct func_def *f);
bool func_is_hypothetical(const struct func_def *f);
/* It makes its rows by the column definition list, or by the domain of its first argument: a call gets
 * these as one more argument. */
bool func_takes_definitions(const struct func_def *f);

/* It is generate_series() without a time zone: op_series() gives its rows one by one. */
bool func_is_series(const struct func_def *f);

struct func_names {
    uint32_t id;
    const char *names[8];
    const char *defaults[8]; /* of the last arguments, as literals */
    const char *result;      /* what its one column is called in FROM; NULL: as the function */
    bool is_packed;          /* its last argument is an array, of which a call lists the elements */
};
/* NULL: its arguments have no names. */
const struct func_names *func_names(const struct func_def *f);
/* Whether only the analyzer may call it, for some syntax. Such a function relies on getting the types
 * that the syntax gives it, so no name in a user's statement must lead to it. */
bool func_is_internal(const struct func_def *f);
/* No other lookup by name finds one. The functions of one name are all internal, or none is. */
const struct func_def *func_first_internal(struct slice name);
/* Adds the internal functions to the set of extensions that func_resolve_in() searches. */
constexpr uint32_t FUNC_INTERNAL_BIT = UINT32_C(1) << 31;
/* The functions of one name, one after the other; NULL at the end. */
const struct func_def *func_overload(struct slice name, const struct func_def *after);

/* RANGE ... PRECEDING and FOLLOWING: the type of the offset for a column of this type; 0: none. */
type_oid range_offset_type(type_oid column);

struct cast_row {
    type_oid from;
    type_oid to;
    uint32_t func;
    enum cast_context context; /* from this one on it may be used */
};
/* The casts that pg_cast lists, from 0; NULL after the last. */
const struct cast_row *cast_at(size_t index);

/* Whether some built-in function has this name. */
bool func_is_named(const char *name);

#endif
