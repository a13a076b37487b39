/*
 * Window frames in RANGE mode with an offset: whether a value lies on this side of another one moved
 * by the offset. As PostgreSQL's in_range functions: what would overflow counts as infinite.
 */
#include "operator_window.h"

#include "functions/funcs.h"
#include "scalars/timetz.h"

#include "sql/datetime.h"
#include "sql/numeric.h"

#include <math.h>

type_oid range_offset_type(type_oid column)
{
    switch (column) {
    case TYPE_INT2:
    case TYPE_INT4:
    case TYPE_INT8:
        return TYPE_INT8;
    case TYPE_FLOAT4:
    case TYPE_FLOAT8:
        return TYPE_FLOAT8;
    case TYPE_NUMERIC:
        return TYPE_NUMERIC;
    case TYPE_DATE:
    case TYPE_TIME:
    case TYPE_TIMETZ:
    case TYPE_TIMESTAMP:
    case TYPE_TIMESTAMPTZ:
    case TYPE_INTERVAL:
        return TYPE_INTERVAL;
    default:
        return 0;
    }
}

struct status *range_offset_check(type_oid column, const struct datum *offset)
{
    bool is_bad;
    struct interval none = {0}, iv;
    switch (range_offset_type(column)) {
    case TYPE_INT8:
        is_bad = offset->i < 0;
        break;
    case TYPE_FLOAT8:
        is_bad = !(offset->f >= 0);
        break;
    case TYPE_NUMERIC:
        is_bad = numeric_is_nan(offset) || numeric_sign(offset) < 0;
        break;
    default:
        iv = interval_get(offset);
        is_bad = column == TYPE_TIME || column == TYPE_TIMETZ ? iv.us < 0
                                                              : interval_compare(&iv, &none) < 0;
    }
    return is_bad ? status_sql(INVALID, "22013",
                               "invalid preceding or following size in window function")
                  : NULL;
}

static int of_floats(double value, double base, double offset, bool sub)
{
    if (isnan(value) || isnan(base)) {
        return (isnan(value) ? 1 : 0) - (isnan(base) ? 1 : 0);
    }
    if (isinf(offset) && isinf(base) && (sub ? base > 0 : base < 0)) {
        return 0; /* infinity less infinity: all is within */
    }
    double edge = sub ? base - offset : base + offset;
    return (value > edge) - (value < edge);
}

static struct status *of_numerics(struct arena *a, const struct datum *value,
                                  const struct datum *base, const struct datum *offset, bool sub,
                                  int *out)
{
    if (numeric_is_nan(value) || numeric_is_nan(base)) {
        *out = (numeric_is_nan(value) ? 1 : 0) - (numeric_is_nan(base) ? 1 : 0);
        return NULL;
    }
    int sign = numeric_sign(base);
    if (numeric_is_inf(offset) && numeric_is_inf(base) && (sub ? sign > 0 : sign < 0)) {
        *out = 0;
        return NULL;
    }
    struct datum edge;
    TRY(arena_slack(a));
    TRY(sub ? numeric_sub(a, base, offset, &edge) : numeric_add(a, base, offset, &edge));
    *out = numeric_compare(value, &edge);
    return NULL;
}

static struct status *of_times(const struct type_io *io, type_oid type, int64_t value, int64_t base,
                               const struct interval *offset, bool sub, int *out)
{
    int64_t edge;
    if (type == TYPE_DATE) {
        TRY(date_to_timestamp(value, &value));
        TRY(date_to_timestamp(base, &base));
    }
    if (type == TYPE_TIMESTAMPTZ) {
        const struct zone *z = io == NULL ? NULL : io->zone;
        TRY(sub ? timestamptz_sub(z, base, offset, &edge)
                : timestamptz_add(z, base, offset, &edge));
    } else {
        TRY(sub ? timestamp_sub_interval(base, offset, &edge) : timestamp_add(base, offset, &edge));
    }
    *out = (value > edge) - (value < edge);
    return NULL;
}

struct status *frame_compare(struct arena *a, const struct type_io *io, type_oid type,
                             const struct datum *value, const struct datum *base,
                             const struct datum *offset, bool sub, int *out)
{
    struct interval iv, x, y, edge;
    __int128 i;
    switch (type) {
    case TYPE_INT2:
    case TYPE_INT4:
    case TYPE_INT8:
        i = (__int128)base->i + (sub ? -(__int128)offset->i : (__int128)offset->i);
        *out = (value->i > i) - (value->i < i);
        return NULL;
    case TYPE_FLOAT4:
    case TYPE_FLOAT8:
        *out = of_floats(value->f, base->f, offset->f, sub);
        return NULL;
    case TYPE_NUMERIC:
        return of_numerics(a, value, base, offset, sub, out);
    case TYPE_TIME: /* days and months of the offset do not count */
    case TYPE_TIMETZ:
        i = (__int128)interval_get(offset).us * (type == TYPE_TIMETZ ? 2 * TIMETZ_OFFSET_END : 1);
        i = base->i + (sub ? -i : i);
        *out = (value->i > i) - (value->i < i);
        return NULL;
    case TYPE_INTERVAL:
        iv = interval_get(offset);
        x = interval_get(value);
        y = interval_get(base);
        TRY(sub ? interval_sub(&y, &iv, &edge) : interval_add(&y, &iv, &edge));
        *out = interval_compare(&x, &edge);
        return NULL;
    default:
        iv = interval_get(offset);
        return of_times(io, type, value->i, base->i, &iv, sub, out);
    }
}
