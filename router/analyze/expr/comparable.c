/* The error for keys that cannot be compared. */
#include "comparable.h"

struct status *comparable_check(struct arena *a, type_oid type, bool is_sorted)
{
    /* Release 0.1 sorted and grouped json by its text, and programs may rely on that. */
    if (type_has_order(type) || type == TYPE_JSON || type_element(type) == TYPE_JSON) {
        return NULL;
    }
    struct status *st =
        status_sql(INVALID, "42883", "could not identify an %s operator for type %s",
                   is_sorted ? "ordering" : "equality", type_format(a, type, -1));
    return is_sorted ? status_hint(st, "Use an explicit ordering operator or modify the query.")
                     : st;
}
