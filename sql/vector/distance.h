/* The distances between two stored values. */
#ifndef SQL_VECTOR_DISTANCE_H
#define SQL_VECTOR_DISTANCE_H

#include "sql/vector_index.h"

/* As the metric's operator gives it. 22000 if the dimensions differ. */
struct status *vector_distance(enum vector_metric metric, type_oid type, const struct datum *x,
                               const struct datum *y, double *out) STATUS_MUST_CHECK;
struct status *vector_check_same_dims(type_oid type, const struct datum *x,
                                      const struct datum *y) STATUS_MUST_CHECK;

#endif
