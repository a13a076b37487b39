/* The operations that take their options as a list of key=value: buffers, offset curves and repairs. */
#include "apply.h"

#include <stdlib.h>
#include <strings.h>

/* The positions among a job's numbers. */
enum { RADIUS, QUAD_SEGS, JOIN, MITRE_LIMIT, END_CAP, SIDE, METHOD, KEEPS_COLLAPSED };
enum { SIDE_BOTH, SIDE_LEFT, SIDE_RIGHT };

enum {
    QUAD_SEGS_DEFAULT = 8,
    MITRE_LIMIT_DEFAULT = 5,
};

static const struct option {
    const char *key;
    int position;
    const char *word; /* NULL: it takes a number */
    int value;
} options[] = {
    {"quad_segs", QUAD_SEGS, NULL, 0},
    {"join", JOIN, "round", GEOSBUF_JOIN_ROUND},
    {"join", JOIN, "mitre", GEOSBUF_JOIN_MITRE},
    {"join", JOIN, "miter", GEOSBUF_JOIN_MITRE},
    {"join", JOIN, "bevel", GEOSBUF_JOIN_BEVEL},
    {"mitre_limit", MITRE_LIMIT, NULL, 0},
    {"miter_limit", MITRE_LIMIT, NULL, 0},
    {"endcap", END_CAP, "round", GEOSBUF_CAP_ROUND},
    {"endcap", END_CAP, "flat", GEOSBUF_CAP_FLAT},
    {"endcap", END_CAP, "butt", GEOSBUF_CAP_FLAT},
    {"endcap", END_CAP, "square", GEOSBUF_CAP_SQUARE},
    {"side", SIDE, "both", SIDE_BOTH},
    {"side", SIDE, "left", SIDE_LEFT},
    {"side", SIDE, "right", SIDE_RIGHT},
    {"method", METHOD, "linework", GEOS_MAKE_VALID_LINEWORK},
    {"method", METHOD, "structure", GEOS_MAKE_VALID_STRUCTURE},
    {"keepcollapsed", KEEPS_COLLAPSED, "true", 1},
    {"keepcollapsed", KEEPS_COLLAPSED, "false", 0},
};

static bool take_option(const char *key, const char *value, int first, int last, double *numbers)
{
    for (const struct option *o = options; o < options + sizeof(options) / sizeof(*o); o++) {
        if (o->position < first || o->position > last || strcasecmp(key, o->key) != 0) {
            continue;
        }
        if (o->word == NULL) {
            char *end;
            numbers[o->position] = strtod(value, &end);
            return end > value && *end == '\0';
        }
        if (strcasecmp(value, o->word) == 0) {
            numbers[o->position] = o->value;
            return true;
        }
    }
    return false;
}

/* Accepts the options of the positions from `first` to `last`. */
static struct status *read_options(struct arena *a, struct slice list, int first, int last,
                                   double *numbers)
{
    TRY(arena_reserve(a, list.len));
    char *text = arena_strndup(a, list.data, list.len), *rest;
    for (char *key = strtok_r(text, " ", &rest); key != NULL; key = strtok_r(NULL, " ", &rest)) {
        char *value = key + strcspn(key, "=");
        if (*value != '\0') {
            *value++ = '\0';
        }
        if (!take_option(key, value, first, last, numbers)) {
            return status_hint(
                geom_error("invalid parameter \"%s=%s\"", key, value), "The parameters are %s%s.",
                first == METHOD ? "method=linework|structure and keepcollapsed=true|false"
                                : "quad_segs=N, join=round|mitre|bevel, mitre_limit=N",
                last == SIDE ? ", endcap=round|flat|square and side=both|left|right" : "");
        }
    }
    return NULL;
}

/* ---- buffers and offset curves ---- */

static void step_buffer(struct geos_job *j)
{
    const double *v = j->numbers;
    GEOSBufferParams *p = geos.BufferParams_create(j->h);
    geos.BufferParams_setEndCapStyle(j->h, p, (int)v[END_CAP]);
    geos.BufferParams_setJoinStyle(j->h, p, (int)v[JOIN]);
    geos.BufferParams_setMitreLimit(j->h, p, v[MITRE_LIMIT]);
    geos.BufferParams_setQuadrantSegments(j->h, p, (int)v[QUAD_SEGS]);
    geos.BufferParams_setSingleSided(j->h, p, v[SIDE] != SIDE_BOTH);
    j->result =
        geos.BufferWithParams(j->h, j->x.g, p, v[SIDE] == SIDE_RIGHT ? -v[RADIUS] : v[RADIUS]);
    geos.BufferParams_destroy(j->h, p);
}

GEOS_STEP(step_offset,
          geos.OffsetCurve(h, x, v[RADIUS], (int)v[QUAD_SEGS], (int)v[JOIN], v[MITRE_LIMIT]))

static struct status *widen(struct arena *a, const struct geom *g, bool is_buffer, double radius,
                            struct slice style, struct geom *out)
{
    struct application call = {.step = is_buffer ? step_buffer : step_offset,
                               .options = GEOS_CLOSES_RINGS | GEOS_DROPS_EMPTIES,
                               .x = g,
                               .numbers = {radius, QUAD_SEGS_DEFAULT, GEOSBUF_JOIN_ROUND,
                                           MITRE_LIMIT_DEFAULT, GEOSBUF_CAP_ROUND}};
    TRY(read_options(a, style, QUAD_SEGS, is_buffer ? SIDE : MITRE_LIMIT, call.numbers));
    if (!(fabs(call.numbers[QUAD_SEGS]) <= 1e6)) {
        return status_sql(INVALID, "22023", "quad_segs must not be above 1000000");
    }
    return geos_apply(a, &call, out);
}

struct status *geos_buffer(struct arena *a, const struct geom *g, double radius, struct slice style,
                           struct geom *out)
{
    if (geom_is_empty(g)) {
        *out = geom_empty(GEOM_POLYGON, &(struct geom){.srid = g->srid});
        return NULL;
    }
    return widen(a, g, true, radius, style, out);
}

GEOM_FUNC(fn_geos_buffer)
{
    struct slice style = slice_str("");
    if (nargs > 2 && func_arg_type(ctx->call->func, 2) == TYPE_INT4) {
        style = slice_str(arena_printf(a, "quad_segs=%d", (int)args[2].i));
    } else if (nargs > 2) {
        style = datum_slice(&args[2]);
    }
    TRY(geos_buffer(a, g, args[1].f, style, g));
    return geom_encode(ctx->arena, g, out);
}

GEOM_FUNC(fn_geos_offset_curve)
{
    if (args[1].f != 0 && !geom_is_empty(g)) {
        if (geom_kinds_in(g) != 1u << GEOM_LINE) {
            return geom_error("the input of ST_OffsetCurve() is not linear");
        }
        TRY(widen(a, g, false, args[1].f, nargs > 2 ? datum_slice(&args[2]) : slice_str(""), g));
    }
    return geom_encode(ctx->arena, g, out);
}

GEOS_STEP(step_node, geos.Node(h, x))

GEOM_FUNC(fn_geos_node)
{
    if (geom_is_empty(g)) {
        *g = geom_empty(GEOM_COLLECTION, g);
        return geom_encode(ctx->arena, g, out);
    }
    if (geom_kinds_in(g) != 1u << GEOM_LINE) {
        return geom_error("the input of ST_Node() is not linear");
    }
    TRY(geos_apply(
        a, &(struct application){.step = step_node, .options = GEOS_DROPS_EMPTIES, .x = g}, g));
    return geom_encode(ctx->arena, g->n == 1 ? &g->parts[0] : g, out);
}

/* ---- repairs ---- */

static void step_make_valid(struct geos_job *j)
{
    GEOSMakeValidParams *p = geos.MakeValidParams_create(j->h);
    geos.MakeValidParams_setMethod(j->h, p, (enum GEOSMakeValidMethods)j->numbers[METHOD]);
    geos.MakeValidParams_setKeepCollapsed(j->h, p, (int)j->numbers[KEEPS_COLLAPSED]);
    j->result = geos.MakeValidWithParams(j->h, j->x.g, p);
    geos.MakeValidParams_destroy(j->h, p);
}

static struct status *make_valid(struct arena *a, const struct geom *g, struct slice style,
                                 struct geom *out)
{
    struct application call = {.step = step_make_valid, .options = GEOS_CLOSES_RINGS, .x = g};
    TRY(read_options(a, style, METHOD, KEEPS_COLLAPSED, call.numbers));
    bool was_collection = geom_is_collection(g);
    TRY(geos_apply(a, &call, out));
    if (was_collection && !geom_is_collection(out)) {
        struct geom single = *out;
        TRY(geom_make(a, geom_multi_kind(single.kind), &single, 1, out));
        out->parts[0] = single;
    }
    return NULL;
}

static struct status *drop_unreal_vertices(struct geom *run, UNUSED void *arg)
{
    uint32_t kept = 0;
    for (size_t i = 0; i < run->n; i++) {
        struct vertex v = geom_vertex(run, i);
        if (isfinite(v.x) && isfinite(v.y)) {
            geom_set_vertex(run, kept++, v);
        }
    }
    run->n = kept;
    return NULL;
}

GEOM_FUNC(fn_geos_make_valid)
{
    TRY(geom_each_run(g, drop_unreal_vertices, NULL));
    TRY(make_valid(a, g, nargs > 1 ? datum_slice(&args[1]) : slice_str(""), g));
    return geom_encode(ctx->arena, g, out);
}
