/* What an index must know of PostGIS's functions (sql/spatial/index.h). */
#include "sql/spatial/index.h"

#include <string.h>

enum spatial_use spatial_use_of(const struct func_def *f)
{
    static const struct {
        const char *name; /* of the operator, if the function is one */
        enum spatial_use use;
    } uses[] = {
        {"&&", SPATIAL_BOXES},
        {"&&&", SPATIAL_BOXES},
        {"~", SPATIAL_BOXES},
        {"@", SPATIAL_BOXES},
        {"~=", SPATIAL_BOXES},
        {"<->", SPATIAL_DISTANCE},
        {"st_dwithin", SPATIAL_WITHIN},
        {"st_dfullywithin", SPATIAL_WITHIN},
        {"st_intersects", SPATIAL_MEETS},
        {"st_contains", SPATIAL_MEETS},
        {"st_containsproperly", SPATIAL_MEETS},
        {"st_within", SPATIAL_MEETS},
        {"st_covers", SPATIAL_MEETS},
        {"st_coveredby", SPATIAL_MEETS},
        {"st_crosses", SPATIAL_MEETS},
        {"st_overlaps", SPATIAL_MEETS},
        {"st_touches", SPATIAL_MEETS},
        {"st_equals", SPATIAL_MEETS},
    };
    if (f == NULL || f->routine_id != 0 || f->nargs < 2 || f->args[0] != f->args[1] ||
        (f->args[0] != TYPE_GEOMETRY && f->args[0] != TYPE_GEOGRAPHY)) {
        return SPATIAL_NONE;
    }
    for (size_t i = 0; i < sizeof(uses) / sizeof(*uses); i++) {
        if (strcmp(uses[i].name, f->op != NULL ? f->op : f->name) == 0) {
            return uses[i].use;
        }
    }
    return SPATIAL_NONE;
}

/* The ids of the functions of geos/ and earth/. The overlays of geographies use both libraries. */
enum {
    FIRST_OF_GEOS = 15480,
    FIRST_OF_EARTH = 15620,
    FIRST_OVERLAY = 15640,
    LAST_OVERLAY = 15643,
    LAST_OF_EARTH = 15739,
};

bool func_uses_geos(const struct func_def *f)
{
    return f->routine_id == 0 && ((f->id >= FIRST_OF_GEOS && f->id < FIRST_OF_EARTH) ||
                                  (f->id >= FIRST_OVERLAY && f->id <= LAST_OVERLAY) ||
                                  strcmp(f->name, "st_asmvtgeom") == 0);
}

bool func_uses_proj(const struct func_def *f)
{
    return f->routine_id == 0 && ((f->id >= FIRST_OF_EARTH && f->id <= LAST_OF_EARTH) ||
                                  strcmp(f->name, "st_askml") == 0);
}

bool func_uses_spatial_library(const struct func_def *f)
{
    return func_uses_geos(f) || func_uses_proj(f);
}
