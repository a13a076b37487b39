/*
 * The versions of GEOS and PROJ. Their results can be stored, and any node may compute them, so
 * the server loads only these (cmake/spatial/).
 */
#ifndef SQL_SPATIAL_VERSIONS_H
#define SQL_SPATIAL_VERSIONS_H

#define SPATIAL_GEOS_VERSION "3.14.1"
/* The text by which the library reports its version. */
#define SPATIAL_GEOS_RELEASE SPATIAL_GEOS_VERSION "-CAPI-1.20.5"
#define SPATIAL_PROJ_VERSION "9.1.1"

/* SPATIAL_PROJ_VERSION, followed by the fingerprint of the added grids if there are any. */
const char *spatial_proj_version(void);

#endif
