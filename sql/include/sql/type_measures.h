/* What the SQL standard's schema tells of a type with its modifier: integers, NULL where the type
 * has no such property. */
#ifndef SQL_TYPE_MEASURES_H
#define SQL_TYPE_MEASURES_H

#include "sql/datum.h"
#include "sql/types.h"

struct type_measures {
    struct datum characters, octets;
    struct datum precision, radix, scale;
    struct datum datetime_precision;
    struct datum interval_fields; /* a text: "DAY TO HOUR" */
};
struct type_measures type_measures(struct arena *a, type_oid type, int32_t typmod);

/* The pseudo-types, one by one; 0 behind the last. */
type_oid pseudo_type_at(size_t i);

#endif
