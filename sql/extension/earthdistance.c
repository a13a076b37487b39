/*
 * earthdistance: distances on a spherical earth.
 *
 * PostgreSQL defines `earth` as a domain over cube. Here it is a built-in type with the bytes of a
 * cube and implicit casts in both directions, and every way into it checks the domain's rules.
 */
#include "../geometry/figure.h"
#include "cube.h"
#include "func_rows_contrib.h"

#include <math.h>

#define RADIUS_METERS 6378168.0
#define RADIUS_MILES 3958.747716
#define PI 3.14159265358979323846
#define RADIANS_PER_DEGREE 0.0174532925199432957692

struct status *earth_check(const struct datum *d)
{
    struct cube c;
    cube_read(d, &c);
    const char *broken = NULL;
    if (c.dims > 3) {
        broken = "not_3d";
    } else if (!cube_is_point(&c)) {
        broken = "not_point";
    } else if (!(fabs(cube_distance(&c, &(struct cube){0}) / RADIUS_METERS - 1) < 10e-7)) {
        broken = "on_surface";
    }
    if (broken == NULL) {
        return NULL;
    }
    return status_about(status_sql(CONSTRAINT, "23514",
                                   "value for domain earth violates check constraint \"%s\"",
                                   broken),
                        NULL, NULL, broken);
}

FUNC(fn_cube_to_earth)
{
    *out = args[0];
    return earth_check(out);
}

FUNC(fn_earth_radius)
{
    *out = datum_float(RADIUS_METERS);
    return NULL;
}

/* From the straight distance between two points to that along the surface. NaN counts as large. */
static double arc_of_secant(double secant)
{
    if (secant < 0) {
        return 0;
    }
    double sine = secant / (2 * RADIUS_METERS);
    return sine <= 1 ? 2 * RADIUS_METERS * asin(sine) : PI * RADIUS_METERS;
}

static double secant_of_arc(double arc)
{
    if (arc < 0) {
        return 0;
    }
    return arc / RADIUS_METERS <= PI ? 2 * RADIUS_METERS * sin(arc / (2 * RADIUS_METERS))
                                     : 2 * RADIUS_METERS;
}

FUNC(fn_sec_to_gc)
{
    *out = datum_float(arc_of_secant(args[0].f));
    return NULL;
}

FUNC(fn_gc_to_sec)
{
    *out = datum_float(secant_of_arc(args[0].f));
    return NULL;
}

FUNC(fn_ll_to_earth)
{
    double latitude = args[0].f * RADIANS_PER_DEGREE;
    double longitude = args[1].f * RADIANS_PER_DEGREE;
    if (isinf(latitude) || isinf(longitude)) {
        return status_sql(INVALID, "22003", "input is out of range");
    }
    double from_axis = RADIUS_METERS * cos(latitude);
    struct cube c = {.dims = 3,
                     .is_point = true,
                     .first = {from_axis * cos(longitude), from_axis * sin(longitude),
                               RADIUS_METERS * sin(latitude)}};
    TRY(cube_write(ctx->arena, &c, out));
    return earth_check(out);
}

FUNC(fn_earth_latitude)
{
    struct cube c;
    cube_read(&args[0], &c);
    double sine = cube_low(&c, 2) / RADIUS_METERS;
    *out = datum_float(fabs(sine) > 1 ? copysign(90, sine) : asin(sine) / RADIANS_PER_DEGREE);
    return NULL;
}

FUNC(fn_earth_longitude)
{
    struct cube c;
    cube_read(&args[0], &c);
    *out = datum_float(atan2(cube_low(&c, 1), cube_low(&c, 0)) / RADIANS_PER_DEGREE);
    return NULL;
}

FUNC(fn_earth_distance)
{
    TRY(fn_cube_distance(ctx, args, nargs, out));
    *out = datum_float(arc_of_secant(out->f));
    return NULL;
}

FUNC(fn_earth_box)
{
    struct cube c;
    cube_read(&args[0], &c);
    cube_enlarge(&c, secant_of_arc(args[1].f), 3);
    return cube_write(ctx->arena, &c, out);
}

static double radians_of(double degrees)
{
    return degrees / 360 * (2 * PI);
}

/* The haversine formula, in statute miles. A point is (longitude, latitude). */
FUNC(fn_geo_distance)
{
    struct figure points[2];
    TRY(figure_args(ctx, args, 2, points));
    struct point from = points[0].points[0];
    struct point to = points[1].points[0];
    double across = fabs(radians_of(from.x) - radians_of(to.x));
    across = across > PI ? 2 * PI - across : across;
    double north = sin(fabs(radians_of(from.y) - radians_of(to.y)) / 2);
    double east = sin(across / 2);
    double sine =
        sqrt(north * north + cos(radians_of(from.y)) * cos(radians_of(to.y)) * east * east);
    *out = datum_float(2 * RADIUS_MILES * asin(sine > 1 ? 1 : sine));
    return NULL;
}
