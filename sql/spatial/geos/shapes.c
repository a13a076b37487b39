/* Geometries that GEOS derives from one geometry: centres, hulls, triangulations and tidier forms. */
#include "apply.h"

enum { USUAL = GEOS_CLOSES_RINGS | GEOS_DROPS_EMPTIES, CIRCLE_SEGS_DEFAULT = 48 };

/* A function of one geometry. */
#define SHAPE(name, options_, expression)                                                          \
    GEOS_STEP(name##_step, expression)                                                             \
    GEOM_FUNC(name)                                                                                \
    {                                                                                              \
        GIVE_APPLIED(.step = name##_step, .options = (options_));                                  \
    }

static GEOSGeometry *normalized(GEOSContextHandle_t h, const GEOSGeometry *g)
{
    GEOSGeometry *copy = geos.Geom_clone(h, g);
    if (copy != NULL) {
        geos.Normalize(h, copy);
    }
    return copy;
}

SHAPE(fn_geos_convex_hull, USUAL | APPLY_KEEPS_EMPTY, geos.ConvexHull(h, x))
SHAPE(fn_geos_oriented_envelope, USUAL | APPLY_DROPS_Z, geos.MinimumRotatedRectangle(h, x))
SHAPE(fn_geos_normalize, GEOS_CLOSES_RINGS, normalized(h, x))

/* If the square of a distance underflows, the simplification never ends. */
static struct status *refuse_tiny(struct geom *run, UNUSED void *arg)
{
    for (size_t i = 0; i < 2 * (size_t)run->n; i++) {
        double c = run->coords[i / 2 * geom_dims(run) + i % 2];
        if (c != 0 && fabs(c) < 1 / GEOS_MAGNITUDE_MAX) {
            return status_hint(geom_error("the coordinate %g is too close to 0", c),
                               "Round the coordinates with ST_SnapToGrid().");
        }
    }
    return NULL;
}

GEOS_STEP(step_simplify_topology, geos.TopologyPreserveSimplify(h, x, v[0]))

GEOM_FUNC(fn_geos_simplify_topology)
{
    TRY(geom_each_run(g, refuse_tiny, NULL));
    GIVE_APPLIED(.step = step_simplify_topology, .options = APPLY_KEEPS_EMPTY,
                 .numbers = {args[1].f});
}

GEOS_STEP(step_reduce_precision, geos.Geom_setPrecision(h, x, v[0], 0))

struct status *geos_reduce_precision(struct arena *a, const struct geom *g, double grid,
                                     struct geom *out)
{
    return geos_apply(
        a, &(struct application){step_reduce_precision, USUAL | APPLY_KEEPS_EMPTY, g, NULL, {grid}},
        out);
}

GEOM_FUNC(fn_geos_reduce_precision)
{
    TRY(geos_reduce_precision(a, g, args[1].f, g));
    return geom_encode(ctx->arena, g, out);
}

static struct status *give_empty(struct eval_ctx *ctx, enum geom_kind kind, const struct geom *like,
                                 struct datum *out)
{
    struct geom empty = geom_empty(kind, like);
    return geom_encode(ctx->arena, &empty, out);
}

GEOS_STEP(step_centroid, geos.GetCentroid(h, x))

GEOM_FUNC(fn_geos_centroid)
{
    if (geom_is_empty(g)) {
        return give_empty(ctx, GEOM_POINT, g, out);
    }
    GIVE_APPLIED(.step = step_centroid, .options = USUAL);
}

GEOS_STEP(step_point_on_surface, geos.PointOnSurface(h, x))

GEOM_FUNC(fn_geos_point_on_surface)
{
    if (geom_is_empty(g)) {
        return give_empty(ctx, GEOM_POINT, g, out);
    }
    GIVE_APPLIED(.step = step_point_on_surface, .options = USUAL);
}

static void step_concave_hull(struct geos_job *j)
{
    const double *v = j->numbers;
    if (v[2] == 0) {
        j->result = geos.ConcaveHull(j->h, j->x.g, v[0], v[1] != 0);
    } else if (geos.isValid(j->h, j->x.g) == 1) { /* GEOS can crash on an invalid polygon. */
        j->result = geos.ConcaveHullOfPolygons(j->h, j->x.g, v[0], false, v[1] != 0);
    } else {
        strcpy(j->error, "the concave hull of a polygon needs a valid one; see ST_MakeValid()");
    }
}

GEOM_FUNC(fn_geos_concave_hull)
{
    bool is_polygonal = g->kind == GEOM_POLYGON || g->kind == GEOM_MULTIPOLYGON;
    GIVE_APPLIED(.step = step_concave_hull, .options = USUAL,
                 .numbers = {args[1].f, nargs > 2 && args[2].i != 0, is_polygonal});
}

GEOS_STEP(step_line_merge, v[0] != 0 ? geos.LineMergeDirected(h, x) : geos.LineMerge(h, x))

GEOM_FUNC(fn_geos_line_merge)
{
    GIVE_APPLIED(.step = step_line_merge, .options = USUAL | APPLY_KEEPS_EMPTY,
                 .numbers = {nargs > 1 && args[1].i != 0});
}

GEOS_STEP(step_build_area, geos.BuildArea(h, x))

GEOM_FUNC(fn_geos_build_area)
{
    if (geom_is_empty(g)) {
        return give_empty(ctx, GEOM_POLYGON, &(struct geom){.srid = g->srid, .has_z = g->has_z},
                          out);
    }
    TRY(geos_apply(a, &(struct application){.step = step_build_area, .options = USUAL, .x = g}, g));
    return geom_is_empty(g) ? give(out, DATUM_NULL) : geom_encode(ctx->arena, g, out);
}

/* ---- triangulations ---- */

GEOS_STEP(step_delaunay, geos.DelaunayTriangulation(h, x, v[0], v[1] != 0))

GEOM_FUNC(fn_geos_delaunay)
{
    int64_t form = nargs > 2 ? args[2].i : 0;
    if (form == 2) {
        return status_hint(status_new(UNSUPPORTED, "the geometry type Tin is not supported"),
                           "Pass 0 for a collection of polygons, or 1 for their edges.");
    }
    if (form != 0 && form != 1) {
        return geom_error("invalid output type %d for a triangulation", (int)form);
    }
    GIVE_APPLIED(.step = step_delaunay, .options = USUAL,
                 .numbers = {float_arg_or(args, nargs, 1, 0), (double)form});
}

GEOS_STEP(step_voronoi, geos.VoronoiDiagram(h, x, y, v[0], v[1] != 0))

static struct status *give_voronoi(struct eval_ctx *ctx, const struct datum *args, int nargs,
                                   bool as_lines, struct datum *out)
{
    SCOPED_ARENA(a);
    struct geom sites, *g = &sites, extent;
    if (args[0].is_null) {
        return give(out, DATUM_NULL);
    }
    if (nargs > 1 && (args[1].is_null || args[1].f < 0)) {
        return geom_error("Tolerance must be a positive number.");
    }
    TRY(geom_decode(a, &args[0], g));
    if (geom_count_vertices(g) < 2) {
        return give_empty(ctx, GEOM_COLLECTION, &(struct geom){.srid = g->srid}, out);
    }
    bool has_extent = nargs > 2 && !args[2].is_null;
    if (has_extent) {
        TRY(geom_decode(a, &args[2], &extent));
    }
    GIVE_APPLIED(.step = step_voronoi, .options = USUAL | APPLY_DROPS_Z,
                 .y = has_extent && !geom_is_empty(&extent) ? &extent : NULL,
                 .numbers = {float_arg_or(args, nargs, 1, 0), as_lines});
}

FUNC(fn_geos_voronoi_polygons)
{
    return give_voronoi(ctx, args, nargs, false, out);
}

FUNC(fn_geos_voronoi_lines)
{
    return give_voronoi(ctx, args, nargs, true, out);
}

/* ---- the smallest circle ---- */

static void step_circle(struct geos_job *j)
{
    geos.Geom_destroy(j->h, geos.MinimumBoundingCircle(j->h, j->x.g, &j->number, &j->result));
}

/* The polygon's edges touch the circle from outside, so that it covers the geometry. */
GEOM_FUNC(fn_geos_bounding_circle)
{
    int64_t segs = nargs > 1 ? args[1].i : CIRCLE_SEGS_DEFAULT;
    struct geom_box box;
    if (!geom_box_of(g, &box)) {
        return give_empty(ctx, GEOM_POINT, &(struct geom){.srid = g->srid}, out);
    }
    struct geom ring,
        centre = {
            .kind = GEOM_POINT, .srid = g->srid, .n = 1, .coords = (double[]){box.xmin, box.ymin}};
    if (box.xmin == box.xmax && box.ymin == box.ymax) {
        return geom_encode(ctx->arena, &centre, out);
    }
    SCOPED_GEOS_JOB(j, USUAL);
    geos_job_set(j, &j->x, g);
    TRY(geos_job_run(j, step_circle));
    TRY(geos_job_result(j, a, false, &centre));
    if (j->number == 0 || centre.n == 0) {
        return geom_encode(ctx->arena, &centre, out);
    }
    if (segs < 1) {
        return geom_error("Need at least one segment per quarter-circle.");
    }
    TRY(geom_make(a, GEOM_LINE, &centre, 4 * (size_t)segs + 1, &ring));
    double angle = M_PI_2 / (double)segs, radius = j->number / cos(angle / 2);
    struct pace pace = {0};
    for (size_t i = 0; i < ring.n; i++) {
        double turn = i + 1 < ring.n ? (double)i * angle : 0;
        ring.coords[2 * i] = centre.coords[0] + radius * sin(turn);
        ring.coords[2 * i + 1] = centre.coords[1] + radius * cos(turn);
        TRY(pace_add(&pace, 32));
    }
    struct geom polygon = geom_around(GEOM_POLYGON, &centre, &ring, 1);
    return geom_encode(ctx->arena, &polygon, out);
}
