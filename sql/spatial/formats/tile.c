/* ST_TileEnvelope(), and ST_AsMVTGeom(), which fits a geometry to the integer grid of a tile. */
#include "tile.h"

#include "func_rows_formats.h"
#include "geometry/extremes.h"
#include "printer.h"
#include "spatial/edit/edit.h"
#include "spatial/edit/planar.h"
#include "spatial/geos/bridge.h"
#include "spatial/geos/simplify.h"

struct status *tile_encode_rectangle(struct arena *a, const struct extent *e, struct datum *out)
{
    return geom_encode_rectangle(a, &(struct geom){.srid = e->srid},
                                 (struct vertex){.x = e->low[0], .y = e->low[1]},
                                 (struct vertex){.x = e->high[0], .y = e->high[1]}, out);
}

/* The arguments are zoom, x, y, bounds and margin. */
FUNC(fn_tile_envelope)
{
    const double half = 20037508.342789244; /* of the equator in Web Mercator, in metres */
    struct geom_head bounds = {.form.srid = 3857, .box = {-half, -half, half, half}};
    if (nargs > 3) {
        TRY(geom_peek(&args[3], &bounds));
    }
    struct geom_box b = bounds.box;
    double margin = nargs > 4 ? args[4].f : 0;
    if (bounds.is_empty || !(b.xmax > b.xmin && b.ymax > b.ymin)) {
        return geom_error("ST_TileEnvelope: Geometric bounds are too small");
    }
    if (margin < -0.5) {
        return geom_error("ST_TileEnvelope: Margin must not be less than -50%%, margin=%f", margin);
    }
    for (int i = 0; i < 3; i++) {
        if (args[i].i < 0 || args[i].i >= (i == 0 ? 32 : (int64_t)1 << args[0].i)) {
            return geom_error("ST_TileEnvelope: Invalid tile %s value, %lld",
                              (const char *[]){"zoom", "x", "y"}[i], (long long)args[i].i);
        }
    }
    double count = ldexp(1, (int)args[0].i), x = (double)args[1].i, y = (double)args[2].i;
    double width = (b.xmax - b.xmin) / count, height = (b.ymax - b.ymin) / count;
    /* A margin may reach across the date line, but not around the world or beyond a pole. */
    bool is_too_wide = 1 + 2 * margin > count;
    struct extent e = {.low = {is_too_wide ? b.xmin : b.xmin + width * (x - margin),
                               greater_of(b.ymax - height * (y + 1 + margin), b.ymin)},
                       .high = {is_too_wide ? b.xmax : b.xmin + width * (x + 1 + margin),
                                lesser_of(b.ymax, b.ymax - height * (y - margin))},
                       .srid = bounds.form.srid};
    return tile_encode_rectangle(ctx->arena, &e, out);
}

/* ---- ST_AsMVTGeom ---- */

/* Collects the points, lines or polygons, whichever have the highest dimension. */
static struct status *gather_highest(struct arena *a, const struct geom *g, struct geom_parts *list)
{
    for (size_t i = 0; geom_is_collection(g) && i < g->n; i++) {
        TRY(gather_highest(a, &g->parts[i], list));
    }
    if (geom_is_collection(g) || (list->n > 0 && g->kind < list->v[0].kind)) {
        return NULL;
    }
    list->n = list->n > 0 && g->kind > list->v[0].kind ? 0 : list->n;
    return geom_parts_add(a, list, *g);
}

/* A feature has parts of one kind. A single part stands by itself. */
static struct status *keep_highest(struct arena *a, struct geom *g)
{
    struct geom_parts list = {0};
    TRY(gather_highest(a, g, &list));
    if (list.n > 0) {
        *g = list.n == 1 ? list.v[0]
                         : geom_around(geom_multi_kind(list.v[0].kind), g, list.v, (size_t)list.n);
    }
    return NULL;
}

static bool is_of_kind(const struct geom *g, enum geom_kind single)
{
    return g->kind == single || g->kind == geom_multi_kind(single);
}

struct tile_map {
    struct vertex scale, offset;
};

static struct status *map_run(struct geom *run, void *arg)
{
    const struct tile_map *map = arg;
    for (size_t i = 0; i < run->n; i++) {
        double *xy = run->coords + i * geom_dims(run);
        xy[0] = xy[0] * map->scale.x + map->offset.x;
        xy[1] = xy[1] * map->scale.y + map->offset.y;
    }
    return NULL;
}

static struct status *snap(struct geom *g)
{
    return geom_snap_to_grid(g, (struct vertex){0}, (struct vertex){.x = 1, .y = 1});
}

/* The numbers of a job: whether it clips, and the square to which it does. */
enum { CLIPS, LOW, HIGH };

static void fit_lines_or_points(struct geos_job *j)
{
    double low = j->numbers[LOW], high = j->numbers[HIGH];
    j->result = j->numbers[CLIPS] != 0 ? geos.ClipByRect(j->h, j->x.g, low, low, high, high)
                                       : geos.Geom_clone(j->h, j->x.g);
    if (j->result != NULL && j->x.tree.kind == GEOM_MULTIPOINT) { /* This drops repeated points. */
        GEOSGeometry *points = j->result;
        j->result = geos.UnaryUnion(j->h, points);
        geos.Geom_destroy(j->h, points);
    }
}

/* Snapping may have made the polygons invalid. Repairing and clipping add vertices, which must lie
 * on the grid too. */
static void fit_polygons(struct geos_job *j)
{
    double low = j->numbers[LOW], high = j->numbers[HIGH];
    GEOSGeometry *repaired = NULL;
    if (geos.isValid(j->h, j->x.g) != 1) {
        GEOSMakeValidParams *params = geos.MakeValidParams_create(j->h);
        geos.MakeValidParams_setMethod(j->h, params, GEOS_MAKE_VALID_STRUCTURE);
        geos.MakeValidParams_setKeepCollapsed(j->h, params, 0);
        repaired = geos.MakeValidWithParams(j->h, j->x.g, params);
        geos.MakeValidParams_destroy(j->h, params);
        if (repaired == NULL) {
            return;
        }
    }
    if (j->numbers[CLIPS] != 0) {
        double corners[] = {low, low, high, low, high, high, low, high, low, low};
        GEOSGeometry *square =
            geos_polygon_of_ring(j, &(struct geom){.kind = GEOM_LINE, .n = 5, .coords = corners});
        if (square == NULL) {
            geos.Geom_destroy(j->h, repaired);
            return;
        }
        j->result = geos.IntersectionPrec(j->h, repaired != NULL ? repaired : j->x.g, square, 1);
        geos.Geom_destroy(j->h, square);
    } else {
        j->result = repaired != NULL ? geos.Geom_setPrecision(j->h, repaired, 1, 0)
                                     : geos.Geom_clone(j->h, j->x.g);
    }
    geos.Geom_destroy(j->h, repaired);
}

/* Makes g valid, and clips it to the square from low to high. It may become empty. */
static struct status *fit(struct arena *a, struct geom *g, double low, double high)
{
    struct geom_box b;
    if (!geom_box_of(g, &b) || b.xmax < low || b.ymax < low || b.xmin > high || b.ymin > high) {
        g->n = 0;
        return NULL;
    }
    bool is_inside = b.xmin >= low && b.ymin >= low && b.xmax <= high && b.ymax <= high;
    bool is_area = is_of_kind(g, GEOM_POLYGON);
    enum geom_kind kind = is_area                    ? GEOM_POLYGON
                          : is_of_kind(g, GEOM_LINE) ? GEOM_LINE
                                                     : GEOM_POINT;
    if (is_inside && !is_area && g->kind != GEOM_MULTIPOINT) {
        return keep_highest(a, g);
    }
    SCOPED_GEOS_JOB(j, GEOS_CLOSES_RINGS | GEOS_DROPS_EMPTIES);
    geos_job_set(j, &j->x, g);
    j->numbers[CLIPS] = !is_inside;
    j->numbers[LOW] = low;
    j->numbers[HIGH] = high;
    TRY(geos_job_run(j, is_area ? fit_polygons : fit_lines_or_points));
    TRY(geos_job_result(j, a, !is_area, g));
    TRY(snap(g));
    TRY(keep_highest(a, g));
    if (!is_of_kind(g, kind)) { /* It only touches the square. */
        g->n = 0;
    } else if (
        is_area) { /* The specification wants outer rings clockwise while y grows downwards. */
        geom_force_clockwise(g);
        geom_reverse(g);
    }
    return NULL;
}

/* The arguments are the geometry, the tile's bounds, its extent, the buffer, and whether to clip. */
FUNC(fn_geom_to_tile)
{
    enum { DEFAULT_BUFFER = 256 };
    *out = DATUM_NULL;
    if (args[0].is_null) {
        return NULL;
    }
    if (args[1].is_null) {
        return geom_error("ST_AsMVTGeom: Geometric bounds cannot be null");
    }
    struct extent bounds = extent_read(&args[1]);
    double width = bounds.high[0] - bounds.low[0], height = bounds.high[1] - bounds.low[1];
    double extent = (double)int_arg_or(args, nargs, 2, TILE_EXTENT);
    /* As in PostGIS, a negative buffer counts as a huge one. */
    double buffer = int_arg_or(args, nargs, 4, true) != 0
                        ? (double)(uint32_t)int_arg_or(args, nargs, 3, DEFAULT_BUFFER)
                        : INFINITY;
    if (!(width > 0 && height > 0)) {
        return geom_error("ST_AsMVTGeom: Geometric bounds are too small");
    }
    if (extent <= 0) {
        return geom_error("ST_AsMVTGeom: Extent must be greater than 0");
    }
    struct geom_head head;
    TRY(geom_peek(&args[0], &head));
    bool is_tiny = head.box.xmax - head.box.xmin < width / extent / 2 &&
                   head.box.ymax - head.box.ymin < height / extent / 2;
    if (is_tiny && (is_of_kind(&head.form, GEOM_LINE) || is_of_kind(&head.form, GEOM_POLYGON))) {
        return NULL;
    }
    if (is_of_kind(&head.form, GEOM_POLYGON)) {
        TRY(spatial_only_in_worker());
    }
    struct tile_map map = {.scale = {.x = extent / width, .y = -(extent / height)}};
    map.offset =
        (struct vertex){.x = -bounds.low[0] * map.scale.x, .y = -bounds.high[1] * map.scale.y};
    SCOPED_ARENA(a);
    struct geom g;
    TRY(geom_decode(a, &args[0], &g));
    TRY(keep_highest(a, &g));
    TRY(geom_each_run(&g, map_run, &map));
    TRY(snap(&g));
    TRY(geom_simplify(a, &g, 0, false));
    TRY(fit(a, &g, -buffer, extent + buffer));
    return geom_is_empty(&g) ? NULL : geom_encode(ctx->arena, &g, out);
}
