/* Operations of GEOS on trees, with the results of the SQL functions of the same names. A result may
 * share memory with an argument. */
#ifndef SQL_SPATIAL_GEOS_OPERATIONS_H
#define SQL_SPATIAL_GEOS_OPERATIONS_H

#include "spatial/geom.h"

/* With a negative grid size, the result is not snapped to a grid. */
struct status *geos_intersection(struct arena *a, const struct geom *x, const struct geom *y,
                                 double grid, struct geom *out) STATUS_MUST_CHECK;
struct status *geos_difference(struct arena *a, const struct geom *x, const struct geom *y,
                               double grid, struct geom *out) STATUS_MUST_CHECK;
/* The style is a list such as "quad_segs=4 endcap=flat". */
struct status *geos_buffer(struct arena *a, const struct geom *g, double radius, struct slice style,
                           struct geom *out) STATUS_MUST_CHECK;
struct status *geos_reduce_precision(struct arena *a, const struct geom *g, double grid,
                                     struct geom *out) STATUS_MUST_CHECK;
/* It is fast, but the result may be invalid. */
struct status *geos_clip(struct arena *a, const struct geom *g, const struct geom_box *box,
                         struct geom *out) STATUS_MUST_CHECK;

#endif
