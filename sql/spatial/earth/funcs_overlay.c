/*
 * ST_Buffer and ST_Intersection of geographies. As in PostGIS, GEOS computes them in a projection that
 * suits their place and size, and the result is in WGS 84.
 */
#include "func_rows_earth.h"

#include "geometry/extremes.h"
#include "spatial/column_type.h"
#include "spatial/geos/operations.h"
#include "surface.h"
#include "transform.h"

static double degrees(double radians)
{
    return 180 * radians / M_PI;
}

/* The centre of a box, and the angles that it spans, all in degrees. */
struct region {
    struct vertex centre;
    double width, height;
};

static double float_below(double v)
{
    return (float)v <= v ? (float)v : nextafterf((float)v, -2);
}

/* The box is widened to single precision, as in PostGIS. That decides the zone on a border. */
static struct region region_of(const struct sphere_box *box)
{
    struct vec3 sum = {{0}}, meridians[8];
    double lowest = 1, highest = -1, least_cosine = 1;
    for (int i = 0; i < 8; i++) {
        struct vec3 corner;
        for (int k = 0; k < 3; k++) {
            corner.v[k] =
                (i & 4 >> k) != 0 ? -float_below(-box->high[k]) : float_below(box->low[k]);
        }
        meridians[i] = vec3_unit((struct vec3){{corner.v[0], corner.v[1], 0}});
        for (int j = 0; j < i; j++) {
            least_cosine = lesser_of(least_cosine, vec3_dot(meridians[i], meridians[j]));
        }
        corner = vec3_unit(corner);
        sum = vec3_add(sum, 1, corner);
        lowest = lesser_of(lowest, corner.v[2]);
        highest = greater_of(highest, corner.v[2]);
    }
    return (struct region){surface_place(vec3_unit(sum)),
                           degrees(acos(greater_of(least_cosine, -1))),
                           degrees(asin(highest) - asin(lowest))};
}

/* A polar azimuthal projection, a UTM zone, an azimuthal one on a coarse grid, or Mercator's. */
static const char *projection_for(struct arena *a, struct region r)
{
    /* Rounding gives a centre on the antimeridian either sign. PostGIS always uses 180. */
    double x = r.centre.x == -180 ? 180 : r.centre.x, y = r.centre.y;
    if (fabs(y) > 70 && r.height < 45) {
        return y > 0 ? "+proj=laea +lat_0=90 +lon_0=-40" : "+proj=laea +lat_0=-90 +lon_0=0";
    }
    if (r.width < 6) {
        return arena_printf(a, "+proj=utm +zone=%d%s", (int)lesser_of(floor((x + 180) / 6) + 1, 60),
                            y < 0 ? " +south" : "");
    }
    double latitude = floor(y / 30) * 30 + 15;
    double step = fabs(latitude) < 30 ? 30 : fabs(latitude) < 60 ? 45 : 90;
    if (r.height < 25 && r.width < step) {
        return arena_printf(a, "+proj=laea +lat_0=%g +lon_0=%g", latitude,
                            (floor(x / step) + 0.5) * step);
    }
    return "+proj=merc";
}

static struct crs crs_of_geography(struct arena *a, int32_t srid)
{
    return (struct crs){{arena_printf(a, "EPSG:%d", srid), arena_printf(a, "ESRI:%d", srid)}};
}

/* Decodes the first n arguments, and projects them together. *out has no text if all are empty. */
static struct status *project(struct arena *a, const struct datum *args, int n, struct geom *g,
                              struct crs *out)
{
    TRY(spatial_only_in_worker());
    struct sphere_box whole = SPHERE_BOX_EMPTY;
    for (int i = 0; i < n; i++) {
        struct sphere_box box;
        bool has_box;
        TRY(geom_decode(a, &args[i], &g[i]));
        TRY(sphere_box_of(&args[i], &box, &has_box));
        if (has_box) {
            sphere_box_add_box(&whole, &box);
        } else if (!geom_is_empty(&g[i])) {
            return geom_error("a geography with a coordinate that is NaN cannot be projected");
        }
    }
    *out = (struct crs){0};
    if (whole.low[0] <= whole.high[0]) {
        out->texts[0] = arena_printf(a, "%s +datum=WGS84", projection_for(a, region_of(&whole)));
    }
    for (int i = 0; i < n; i++) {
        struct crs from = crs_of_geography(a, g[i].srid);
        if (out->texts[0] != NULL) {
            TRY(transform_between(NULL, &from, out, &g[i]));
        }
        geom_set_srid(&g[i], SRID_WGS84);
    }
    return NULL;
}

static struct status *give_unprojected(struct eval_ctx *ctx, struct arena *a,
                                       const struct crs *projection, struct geom *g,
                                       struct datum *out)
{
    if (!geom_is_empty(g)) {
        struct crs to = crs_of_geography(a, SRID_WGS84);
        TRY(transform_between(NULL, projection, &to, g));
    }
    return geom_to_type(ctx->arena, ctx->io, TYPE_GEOGRAPHY, -1, g, out);
}

/* The third argument is the style, or the number of segments in a quarter circle. */
FUNC(fn_geography_buffer)
{
    SCOPED_ARENA(a);
    struct geom g, result;
    struct crs projection;
    struct slice style = slice_str("");
    if (nargs > 2) {
        style = func_arg_type(ctx->call->func, 2) == TYPE_TEXT
                    ? datum_slice(&args[2])
                    : slice_str(arena_printf(a, "quad_segs=%d", (int)args[2].i));
    }
    TRY(project(a, args, 1, &g, &projection));
    TRY(geos_buffer(a, &g, args[1].f, style, &result));
    return give_unprojected(ctx, a, &projection, &result, out);
}

FUNC(fn_geography_intersection)
{
    SCOPED_ARENA(a);
    struct geom g[2], result;
    struct crs projection = {0};
    TRY(project(a, args, 2, g, &projection));
    if (projection.texts[0] == NULL) { /* as in PostGIS */
        *out = DATUM_NULL;
        return NULL;
    }
    TRY(geos_intersection(a, &g[0], &g[1], -1, &result));
    return give_unprojected(ctx, a, &projection, &result, out);
}
