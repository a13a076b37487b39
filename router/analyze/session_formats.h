/*
 * Stored expressions that print values in the session's formats.
 *
 * The literals of a definition mean the same to everybody. But analysis also folds constants that are
 * cast to text, and there a default, a check, a policy or a trigger's condition follows
 * extra_float_digits, bytea_output and quote_all_identifiers, as in PostgreSQL. Generated columns and
 * keys must not, so they use catalog_io() and inspect_table_expr().
 */
#ifndef ROUTER_ANALYZE_SESSION_FORMATS_H
#define ROUTER_ANALYZE_SESSION_FORMATS_H

#include "router/parse.h"

/* catalog_io() with those three settings. */
struct type_io session_formats_io(const struct plan_env *env);
/* inspect_table_expr() with them, for a default or a check. */
struct status *inspect_in_session_formats(struct fiber *f, const struct plan_env *env,
                                          const Sherd__V1__TableDesc *table, const char *sql,
                                          struct arena *a, struct expr **out) STATUS_MUST_CHECK;

/* Whether a definition spells a literal of this type for the default IntervalStyle. Until 0.11.0, one
 * with fields, such as '-1 2' DAY TO HOUR, was stored as it was written. */
static inline bool is_default_style_interval(type_oid type, int32_t typmod)
{
    enum { ALL_FIELDS = 0x7fff }; /* in the upper half of a typmod that has only a precision */
    return type == TYPE_INTERVAL && (typmod < 0 || typmod >> 16 == ALL_FIELDS);
}

#endif
