/* The time zones of this release, and the functions whose results depend on the cluster's. */
#ifndef SQL_ZONE_RULES_H
#define SQL_ZONE_RULES_H

#include "base/slice.h"

struct func_def;

/* Packed as base/zone/set.h has it. A new cluster begins with them. */
struct slice zones_shipped(void);

enum {
    ZONE_ARGUMENT_NONE = -1,
    /* It may read the name or abbreviation of any zone in a text. So may the input of dates and times. */
    ZONE_ARGUMENT_ANY = -2,
};
/* Which argument names a zone, from 0, as datetime_zone() reads it. The session's TimeZone does not count. */
int func_zone_argument(const struct func_def *f);

#endif
