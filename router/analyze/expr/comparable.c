/* The error for keys that cannot be compared. */
#include "comparable.h"

#include "analyze/refusal.h"

struct status *comparable_check(const struct plan_env *env, struct arena *a, type_oid type,
                                bool is_sorted)
{
    if (type_has_order(type) || is_only_inspected(env)) {
        return NULL;
    }
    struct status *st =
        status_sql(INVALID, "42883", "could not identify an %s operator for type %s",
                   is_sorted ? "ordering" : "equality", type_format(a, type, -1));
    return is_sorted ? status_hint(st, "Use an explicit ordering operator or modify the query.")
                     : st;
}
