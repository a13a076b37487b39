/* The discrete Fréchet distance. That of GEOS 3.14 can be too large, because it leaves out pairs that it needs. */
#ifndef SQL_SPATIAL_GEOS_FRECHET_H
#define SQL_SPATIAL_GEOS_FRECHET_H

#include "spatial/geom.h"

/* Each geometry counts as the sequence of all its vertices, and must have one. Each step between two
 * of them is cut into `pieces`. This does not yield, so it is for a worker process. */
double frechet_distance(const struct geom *a, const struct geom *b, size_t pieces);

/* The memory that it takes for geometries with these numbers of vertices. */
size_t frechet_bytes(size_t a_vertices, size_t b_vertices, size_t pieces);

#endif
