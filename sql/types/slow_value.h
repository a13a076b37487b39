/* Which values are worth an offer to let other fibers run, one by one. */
#ifndef SQL_SLOW_VALUE_H
#define SQL_SLOW_VALUE_H

#include "sql/datum.h"
#include "sql/types.h"

/* Whether the value is so long that work on it may take far more than a microsecond. */
static inline bool value_is_slow(type_oid type, const struct datum *d)
{
    enum { SLOW_BYTES = 4096 };
    if (__builtin_expect(d->len < SLOW_BYTES, 1) || d->is_null) {
        return false;
    }
    const struct type_info *info = type_find(type);
    return info != NULL && !info->is_inline; /* The length of an inline value means nothing. */
}

#endif
