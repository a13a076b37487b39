/* The versions that clients ask for, and the parts of a type modifier. */
#include "func_rows_catalog.h"

#include "spatial/geom.h"
#include "sql/extension.h"
#include "sql/spatial/typmod.h"
#include "sql/spatial/versions.h"

static struct status *give(struct datum *out, const char *text)
{
    *out = datum_bytes(slice_str(text));
    return NULL;
}

/* That of the PostGIS whose behavior this extension has. */
static const char *version(void)
{
    return extension_def(EXTENSION_POSTGIS)->version;
}

FUNC(fn_postgis_version)
{
    return give(out, arena_printf(ctx->arena, "%.*s USE_GEOS=1 USE_PROJ=1 USE_STATS=1",
                                  (int)(strrchr(version(), '.') - version()), version()));
}

FUNC(fn_postgis_full_version)
{
    return give(out, arena_printf(ctx->arena,
                                  "POSTGIS=\"%s sherd\" [EXTENSION] PGSQL=\"150\" GEOS=\"%s\" "
                                  "PROJ=\"%s\"",
                                  version(), SPATIAL_GEOS_RELEASE, SPATIAL_PROJ_VERSION));
}

FUNC(fn_postgis_lib_version)
{
    return give(out, version());
}

FUNC(fn_postgis_geos_version)
{
    return give(out, SPATIAL_GEOS_RELEASE);
}

FUNC(fn_postgis_proj_version)
{
    return give(out, SPATIAL_PROJ_VERSION);
}

FUNC(fn_postgis_typmod_type)
{
    int32_t typmod = args[0].i < 0 ? 0 : (int32_t)args[0].i;
    int kind = spatial_typmod_kind(typmod);
    return give(out, arena_printf(ctx->arena, "%s%s%s",
                                  kind < GEOM_KIND_END ? geom_kind_name(kind) : "Invalid type",
                                  (typmod & SPATIAL_TYPMOD_Z) != 0 ? "Z" : "",
                                  (typmod & SPATIAL_TYPMOD_M) != 0 ? "M" : ""));
}

FUNC(fn_postgis_typmod_srid)
{
    *out = datum_int(args[0].i < 0 ? 0 : spatial_typmod_srid((int32_t)args[0].i));
    return NULL;
}

FUNC(fn_postgis_typmod_dims)
{
    int64_t typmod = args[0].i;
    int dims = 2 + ((typmod & SPATIAL_TYPMOD_Z) != 0) + ((typmod & SPATIAL_TYPMOD_M) != 0);
    *out = typmod < 0 ? DATUM_NULL : datum_int(dims);
    return NULL;
}
