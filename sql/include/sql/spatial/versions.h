/*
 * The versions of GEOS and PROJ. Their results can be stored, and any node may compute them, so
 * the server loads only these (cmake/spatial/). Of the two versions of GEOS, a cluster keeps the
 * one that it was created with, unless sql.geos_version names the other (decision 0008).
 */
#ifndef SQL_SPATIAL_VERSIONS_H
#define SQL_SPATIAL_VERSIONS_H

#include "base/status.h"

#include <stdbool.h>

#define SPATIAL_GEOS_OLD "3.11.1"
#define SPATIAL_GEOS_NEW "3.13.1"
#define SPATIAL_PROJ_VERSION "9.1.1"

/* The metadata has this key if the cluster was created with SPATIAL_GEOS_NEW. */
#define SPATIAL_GEOS_NEW_KEY "geos/" SPATIAL_GEOS_NEW

/* Takes sql.geos_version, which may be NULL. Call it before any loop starts. */
struct status *spatial_geos_configure(const char *version) STATUS_MUST_CHECK;
/* Takes the cluster's version, which applies unless one is configured. */
void spatial_geos_follow_cluster(bool is_new);
/* Whether a cluster that this process creates should get the newer version. */
bool spatial_geos_prefers_new(void);

/* The version in use, and the text by which that library reports it. */
bool spatial_geos_is_new(void);
const char *spatial_geos_release(void);

#endif
