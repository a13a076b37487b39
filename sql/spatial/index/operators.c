/*
 * The operators on bounding boxes. As in PostGIS, a box consists of floats that are rounded outward,
 * and SRIDs are ignored. An empty geometry has a box of NaNs, which fails every comparison.
 */
#include "func_rows_index.h"

#include "geometry/extremes.h"
#include "spatial/earth/sphere.h"

#include <float.h>

static double float_below(double v)
{
    if (fabs(v) >= FLT_MAX) {
        return copysign(FLT_MAX, v);
    }
    float rounded = (float)v;
    return rounded > v ? nextafterf(rounded, -INFINITY) : rounded;
}

static double float_above(double v)
{
    return -float_below(-v);
}

static struct status *float_box(const struct datum *d, struct geom_box *out)
{
    struct geom_head head;
    TRY(geom_peek(d, &head));
    *out = head.is_empty
               ? (struct geom_box){NAN, NAN, NAN, NAN}
               : (struct geom_box){float_below(head.box.xmin), float_below(head.box.ymin),
                                   float_above(head.box.xmax), float_above(head.box.ymax)};
    return NULL;
}

static bool box_contains(const struct geom_box *a, const struct geom_box *b)
{
    return a->xmin <= b->xmin && a->ymin <= b->ymin && a->xmax >= b->xmax && a->ymax >= b->ymax;
}

#define BOX_OPERATOR(name, result)                                                                 \
    FUNC(fn_bbox_##name)                                                                           \
    {                                                                                              \
        struct geom_box a, b;                                                                      \
        TRY(float_box(&args[0], &a));                                                              \
        TRY(float_box(&args[1], &b));                                                              \
        *out = (result);                                                                           \
        return NULL;                                                                               \
    }

/* clang-format off */
BOX_OPERATOR(overlaps, datum_bool(a.xmin <= b.xmax && b.xmin <= a.xmax && a.ymin <= b.ymax && b.ymin <= a.ymax))
BOX_OPERATOR(contains, datum_bool(box_contains(&a, &b)))
BOX_OPERATOR(within, datum_bool(box_contains(&b, &a)))
BOX_OPERATOR(same, datum_bool((isnan(a.xmin) && isnan(b.xmin)) || (box_contains(&a, &b) && box_contains(&b, &a))))
BOX_OPERATOR(left, datum_bool(a.xmax < b.xmin))
BOX_OPERATOR(right, datum_bool(a.xmin > b.xmax))
BOX_OPERATOR(overleft, datum_bool(a.xmax <= b.xmax))
BOX_OPERATOR(overright, datum_bool(a.xmin >= b.xmin))
BOX_OPERATOR(below, datum_bool(a.ymax < b.ymin))
BOX_OPERATOR(above, datum_bool(a.ymin > b.ymax))
BOX_OPERATOR(overbelow, datum_bool(a.ymax <= b.ymax))
BOX_OPERATOR(overabove, datum_bool(a.ymin >= b.ymin))
/* clang-format on */

static double box_distance(const struct geom_box *a, const struct geom_box *b)
{
    double x = greater_of(greater_of(a->xmin - b->xmax, b->xmin - a->xmax), 0);
    double y = greater_of(greater_of(a->ymin - b->ymax, b->ymin - a->ymax), 0);
    return isunordered(a->xmin, b->xmin) ? FLT_MAX : sqrt(x * x + y * y);
}

BOX_OPERATOR(distance, datum_float(box_distance(&a, &b)))

static bool ranges_overlap(const double a_low[], const double a_high[], const double b_low[],
                           const double b_high[], int axis)
{
    return float_below(a_low[axis]) <= float_above(b_high[axis]) &&
           float_below(b_low[axis]) <= float_above(a_high[axis]);
}

struct z_and_m {
    double low[2], high[2];
};

/* As for x and y, only the outer ring of a polygon counts. */
static void widen_z_and_m(const struct geom *g, struct z_and_m *box)
{
    size_t count = geom_is_empty(g) ? 0 : g->kind == GEOM_POLYGON ? 1 : g->n;
    for (size_t i = 0; i < count; i++) {
        if (geom_has_parts(g)) {
            widen_z_and_m(&g->parts[i], box);
            continue;
        }
        struct vertex v = geom_vertex(g, i);
        *box = (struct z_and_m){{lesser_of(box->low[0], v.z), lesser_of(box->low[1], v.m)},
                                {greater_of(box->high[0], v.z), greater_of(box->high[1], v.m)}};
    }
}

/* Z and M count only if both geometries have them. */
FUNC(fn_bbox_overlaps_nd)
{
    TRY(fn_bbox_overlaps(ctx, args, nargs, out));
    if (out->i == 0) {
        return NULL;
    }
    SCOPED_ARENA(a);
    struct geom g[2];
    struct z_and_m box[2];
    for (int i = 0; i < 2; i++) {
        TRY(geom_decode(a, &args[i], &g[i]));
        box[i] = (struct z_and_m){{INFINITY, INFINITY}, {-INFINITY, -INFINITY}};
        widen_z_and_m(&g[i], &box[i]);
    }
    const bool is_shared[] = {g[0].has_z && g[1].has_z, g[0].has_m && g[1].has_m};
    bool overlaps = true;
    for (int k = 0; k < 2; k++) {
        overlaps &=
            !is_shared[k] || ranges_overlap(box[0].low, box[0].high, box[1].low, box[1].high, k);
    }
    *out = datum_bool(overlaps);
    return NULL;
}

FUNC(fn_bbox_overlaps_on_sphere)
{
    struct sphere_box a, b;
    bool has_a, has_b;
    TRY(sphere_box_of(&args[0], &a, &has_a));
    TRY(sphere_box_of(&args[1], &b, &has_b));
    bool overlaps = has_a && has_b;
    for (int k = 0; k < 3 && overlaps; k++) {
        overlaps = ranges_overlap(a.low, a.high, b.low, b.high, k);
    }
    *out = datum_bool(overlaps);
    return NULL;
}
