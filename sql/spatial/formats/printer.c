/* See printer.h. */
#include "printer.h"

#include "geometry/extremes.h"
#include "spatial/wkt.h"

#include <math.h>

struct status *print_step(struct printer *p)
{
    if (p->out->len > TEXT_SIZE_MAX) {
        return status_sql(LIMIT, "54000", "the text of a geometry is longer than 1 GB");
    }
    TRY(arena_reserve(p->arena, p->out->len));
    return pace_add(&p->pace, 128);
}

struct status *print_vertices(struct printer *p, const struct geom *run, const char *within,
                              const char *between)
{
    for (size_t i = 0; i < run->n; i++) {
        struct vertex v = geom_vertex(run, i);
        const double numbers[] = {p->is_y_first ? v.y : v.x, p->is_y_first ? v.x : v.y, v.z};
        for (int k = 0; k < 2 + run->has_z; k++) {
            print(p, k > 0 ? within : i > 0 ? between : "");
            wkt_put_number(p->out, numbers[k], p->decimals);
            p->has_nonfinite |= !isfinite(numbers[k]);
        }
        TRY(print_step(p));
    }
    return NULL;
}

static void widen_z(const struct geom *g, struct extent *e)
{
    size_t count = geom_is_empty(g) ? 0 : g->kind == GEOM_POLYGON ? 1 : g->n;
    for (size_t i = 0; i < count; i++) {
        if (geom_has_parts(g)) {
            widen_z(&g->parts[i], e);
        } else {
            e->low[2] = lesser_of(e->low[2], geom_vertex(g, i).z);
            e->high[2] = greater_of(e->high[2], geom_vertex(g, i).z);
        }
    }
}

struct extent print_extent(const struct geom *g)
{
    struct geom_box box;
    if (!geom_box_of(g, &box)) {
        return (struct extent){.srid = g->srid};
    }
    struct extent e = {{box.xmin, box.ymin, NAN}, {box.xmax, box.ymax, NAN}, g->srid};
    widen_z(g, &e);
    return e;
}

const char *srid_authority(int32_t srid)
{
    enum { EPSG_MAX = 32767, ESRI_MAX = 199999, OLD_WEB_MERCATOR = 900913 };
    if (srid == OLD_WEB_MERCATOR) {
        return "spatialreferencing.org";
    }
    return srid > EPSG_MAX && srid <= ESRI_MAX ? "ESRI" : "EPSG";
}

void print_srid_name(struct printer *p, int32_t srid, bool is_urn)
{
    buf_printf(p->out, "%s%s%s%d", is_urn ? "urn:ogc:def:crs:" : "", srid_authority(srid),
               is_urn ? "::" : ":", srid);
}
