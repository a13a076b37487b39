/*
 * fmin() and fmax() with one result for 0 and -0: the second argument. The C standard allows either, so
 * compilers swap the arguments, and processors differ. A coordinate's sign of zero is printed, and
 * can be a part of an index key.
 */
#ifndef SQL_GEOMETRY_EXTREMES_H
#define SQL_GEOMETRY_EXTREMES_H

#include <math.h>

/* Both give NaN only if both arguments are NaN. */
static inline double lesser_of(double x, double y)
{
    return x < y || isnan(y) ? x : y;
}

static inline double greater_of(double x, double y)
{
    return x > y || isnan(y) ? x : y;
}

#endif
