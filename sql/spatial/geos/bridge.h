/*
 * Runs GEOS, in a worker process (../worker/calls.h). All use of it is a *job*: up to two
 * geometries and a few numbers go in, a step calls the library, and a geometry, a number or a text
 * comes out. A job can run many times, and converts each input only once.
 *
 * GEOS has no M. It can crash on a number that is not finite, and on one whose square is not, so such
 * coordinates are refused here.
 */
#ifndef SQL_SPATIAL_GEOS_BRIDGE_H
#define SQL_SPATIAL_GEOS_BRIDGE_H

#include "spatial/geom.h"
#include "spatial/worker/calls.h"

#define GEOS_USE_ONLY_R_API
#include <geos_c.h>

#define GEOS_MAGNITUDE_MAX 1e100

/* clang-format off */
#define GEOS_FUNCTIONS(X) \
    X(_init) X(_finish) X(Context_setErrorMessageHandler) X(Free) X(Geom_destroy) X(Geom_clone) \
    X(CoordSeq_copyFromBuffer) X(CoordSeq_copyToBuffer) X(CoordSeq_getSize) X(Geom_getCoordSeq) \
    X(Geom_createPoint) X(Geom_createEmptyPoint) X(Geom_createLineString) \
    X(Geom_createLinearRing) X(Geom_createPolygon) X(Geom_createEmptyPolygon) X(Geom_createCollection) \
    X(GeomTypeId) X(GetNumGeometries) X(GetGeometryN) X(GetNumInteriorRings) \
    X(GetExteriorRing) X(GetInteriorRingN) X(isEmpty) X(HasZ) X(OrientationIndex) \
    X(Intersects) X(Disjoint) X(Contains) X(Covers) X(Crosses) X(Overlaps) X(Touches) X(Equals) \
    X(RelatePattern) X(RelatePatternMatch) X(RelateBoundaryNodeRule) X(isValid) X(isValidReason) \
    X(isValidDetail) X(isSimple) X(isRing) X(Prepare) X(PreparedGeom_destroy) X(PreparedIntersects) \
    X(PreparedContains) X(PreparedContainsProperly) X(PreparedCovers) \
    X(Distance) X(DistanceIndexed) X(NearestPoints) X(HausdorffDistance) X(HausdorffDistanceDensify) \
    X(Intersection) X(IntersectionPrec) X(Difference) X(DifferencePrec) X(SymDifference) \
    X(SymDifferencePrec) X(Union) X(UnionPrec) X(UnaryUnion) X(UnaryUnionPrec) X(ClipByRect) \
    X(BufferParams_create) X(BufferParams_destroy) X(BufferParams_setEndCapStyle) \
    X(BufferParams_setJoinStyle) X(BufferParams_setMitreLimit) X(BufferParams_setQuadrantSegments) \
    X(BufferParams_setSingleSided) X(BufferWithParams) X(OffsetCurve) \
    X(MakeValidParams_create) X(MakeValidParams_destroy) X(MakeValidParams_setMethod) \
    X(MakeValidParams_setKeepCollapsed) X(MakeValidWithParams) X(Geom_setPrecision) \
    X(GetCentroid) X(PointOnSurface) X(ConvexHull) X(ConcaveHull) X(ConcaveHullOfPolygons) \
    X(MinimumBoundingCircle) X(MinimumRotatedRectangle) X(TopologyPreserveSimplify) X(LineMerge) \
    X(LineMergeDirected) X(Polygonize) X(BuildArea) X(Node) X(Snap) X(Normalize) X(VoronoiDiagram) \
    X(DelaunayTriangulation)
/* clang-format on */

/* geos.Union is GEOSUnion_r, and so on. They can be called once a job has run. */
extern struct geos_functions {
#define X(name) __typeof__(GEOS##name##_r) *(name);
    GEOS_FUNCTIONS(X)
#undef X
} geos;

struct geos_input {
    struct geom tree;
    size_t vertices;                      /* Each part counts as one more. */
    GEOSGeometry *g;                      /* NULL until a run has converted the tree */
    const GEOSPreparedGeometry *prepared; /* A step may set it, and the job frees it. */
    bool is_set;
};

/* How a job converts its inputs. */
enum {
    GEOS_CLOSES_RINGS = 1,  /* Without this, a ring that is open or too short is an error. */
    GEOS_TAKES_ANY_XY = 2,  /* for the tests of validity, which report NaN */
    GEOS_DROPS_EMPTIES = 4, /* Some operations crash on an empty part of a collection. */
};

struct geos_job {
    struct arena *arena; /* It holds the job, which ends with it. */
    GEOSContextHandle_t h;
    void (*step)(struct geos_job *j);
    int options;
    struct geos_input x, y;
    double numbers[8];
    GEOSGeometry *result; /* The job frees it before the next run. */
    double number;
    char text[200];
    char error[200]; /* the library's first message, if it has failed */
};

/* Returns a zeroed struct of this size, whose first member is the job. */
void *geos_job_create(size_t size, int options);
void geos_job_end(struct geos_job *const *j);
#define SCOPED_GEOS_JOB(name, options)                                                             \
    struct geos_job *name SCOPED(geos_job_end) = geos_job_create(sizeof(*(name)), options)

/* Sets j->x or j->y, or with NULL unsets it. The tree is borrowed until that is done again. */
void geos_job_set(struct geos_job *j, struct geos_input *in, const struct geom *tree);
/* The step runs after the inputs were converted. It need not report the library's errors. */
struct status *geos_job_run(struct geos_job *j, void (*step)(struct geos_job *j)) STATUS_MUST_CHECK;
/* The result as a tree, with the SRID of j->x. It has Z if `keeps_z` and an input have. */
struct status *geos_job_result(struct geos_job *j, struct arena *a, bool keeps_z,
                               struct geom *out) STATUS_MUST_CHECK;

/* Refuses a distance, a tolerance or a grid size with which GEOS could overflow. */
struct status *geos_check_number(double v) STATUS_MUST_CHECK;
/* For a step: a polygon without holes, or NULL after an error. */
GEOSGeometry *geos_polygon_of_ring(struct geos_job *j, const struct geom *ring);

#endif
