/* See bridge.h. */
#include "bridge.h"

#include "base/mem.h"
#include "spatial/library.h"

#include <dlfcn.h>
#include <math.h>
#include <pthread.h>
#include <stdio.h>

enum {
    STACK_A_VERTEX = 400, /* Simplification and the Frechet distance recurse once for each. */
    STACK_IN_PLACE = 4 << 20,
    STACK_SPARE = 16 << 20,
};

struct geos_functions geos;
static bool is_loaded;

/* ---- loading ---- */

static bool find(void *library, const char *name, void *out_function)
{
    void *symbol = dlsym(library, name);
    memcpy(out_function, (const void *)&symbol, sizeof(symbol));
    return symbol != NULL;
}

static struct status *load(void)
{
    void *library;
    TRY(spatial_library_open(SPATIAL_GEOS, &library));
#define X(name) {"GEOS" #name "_r", (void *)&geos.name},
    static const struct {
        const char *name;
        void *function;
    } functions[] = {GEOS_FUNCTIONS(X)};
#undef X
    for (size_t i = 0; i < sizeof(functions) / sizeof(functions[0]); i++) {
        if (!find(library, functions[i].name, functions[i].function)) {
            return status_sql(UNSUPPORTED, "58P01", "could not load GEOS: it lacks a function");
        }
    }
    is_loaded = true;
    return NULL;
}

/* ---- from trees ---- */

static void on_error(const char *message, void *job)
{
    struct geos_job *j = job;
    if (j->error[0] == '\0') {
        snprintf(j->error, sizeof(j->error), "%.*s", (int)strcspn(message, "\n"), message);
    }
}

static GEOSCoordSequence *sequence_of(struct geos_job *j, const struct geom *run, bool is_ring)
{
    size_t dims = geom_dims(run), n = run->n;
    for (size_t i = 0; i < n && !(j->options & GEOS_TAKES_ANY_XY); i++) {
        const double *c = run->coords + i * dims;
        if (!(fabs(c[0]) <= GEOS_MAGNITUDE_MAX && fabs(c[1]) <= GEOS_MAGNITUDE_MAX)) {
            on_error("a coordinate is NaN, or its magnitude is above 1e100", j);
            return NULL;
        }
    }
    size_t wanted = n == 1 && run->kind == GEOM_LINE ? 2 : n;
    if (is_ring && n > 0 && (j->options & GEOS_CLOSES_RINGS)) {
        wanted = n + !geom_is_closed_2d(run);
        wanted = wanted < 4 ? 4 : wanted;
    }
    double *padded = wanted > n ? mem_alloc(wanted * dims * sizeof(double)) : NULL;
    for (size_t i = 0; padded != NULL && i < wanted; i++) { /* with the first vertex */
        memcpy(padded + i * dims, run->coords + (i < n ? i : 0) * dims, dims * sizeof(double));
    }
    bool has_m = run->has_m && n > 0; /* GEOS can crash when it snaps an empty line with M. */
    GEOSCoordSequence *s = geos.CoordSeq_copyFromBuffer(j->h, padded != NULL ? padded : run->coords,
                                                        (unsigned)wanted, run->has_z, has_m);
    mem_free(padded);
    return s;
}

/* The library's constructors take over their arguments, also when they fail. */
static GEOSGeometry *convert(struct geos_job *j, const struct geom *g, bool is_ring)
{
    if (g->kind == GEOM_POINT && geom_is_empty(g)) {
        return geos.Geom_createEmptyPoint(j->h);
    }
    if (g->kind == GEOM_POLYGON && geom_is_empty(g)) {
        return geos.Geom_createEmptyPolygon(j->h);
    }
    if (!geom_has_parts(g)) {
        GEOSCoordSequence *s = sequence_of(j, g, is_ring);
        return s == NULL               ? NULL
               : is_ring               ? geos.Geom_createLinearRing(j->h, s)
               : g->kind == GEOM_POINT ? geos.Geom_createPoint(j->h, s)
                                       : geos.Geom_createLineString(j->h, s);
    }
    bool is_polygon = g->kind == GEOM_POLYGON;
    GEOSGeometry **parts = (GEOSGeometry **)mem_alloc((g->n + 1) * sizeof(void *)), *whole = NULL;
    unsigned n = 0;
    for (size_t i = 0; i < g->n && j->error[0] == '\0'; i++) {
        if (!geom_is_empty(&g->parts[i]) || !(is_polygon || (j->options & GEOS_DROPS_EMPTIES))) {
            parts[n++] = convert(j, &g->parts[i], is_polygon);
        }
    }
    if (j->error[0] == '\0') { /* The library's numbers for collections are those of WKB. */
        whole = is_polygon ? geos.Geom_createPolygon(j->h, parts[0], parts + 1, n - 1)
                           : geos.Geom_createCollection(j->h, g->kind, parts, n);
        n = 0;
    }
    while (n > 0) {
        geos.Geom_destroy(j->h, parts[--n]);
    }
    mem_free((void *)parts);
    return whole;
}

GEOSGeometry *geos_polygon_of_ring(struct geos_job *j, const struct geom *ring)
{
    GEOSGeometry *shell = convert(j, ring, true);
    return shell != NULL ? geos.Geom_createPolygon(j->h, shell, NULL, 0) : NULL;
}

/* ---- to trees ---- */

static struct status *read_geometry(GEOSContextHandle_t h, struct arena *a, const GEOSGeometry *g,
                                    const struct geom *like, struct geom *out)
{
    int type = geos.GeomTypeId(h, g);
    enum geom_kind kind = type < GEOS_LINEARRING ? (enum geom_kind)type + 1 : (enum geom_kind)type;
    if (kind < GEOM_MULTIPOINT && geos.isEmpty(h, g)) {
        *out = geom_empty(kind, like);
        return NULL;
    }
    if (kind < GEOM_POLYGON) {
        const GEOSCoordSequence *s = geos.Geom_getCoordSeq(h, g);
        unsigned n = 0;
        geos.CoordSeq_getSize(h, s, &n);
        TRY(geom_make(a, kind, like, n, out));
        geos.CoordSeq_copyToBuffer(h, s, out->coords, like->has_z, false);
        return NULL;
    }
    int n = kind == GEOM_POLYGON ? 1 + geos.GetNumInteriorRings(h, g) : geos.GetNumGeometries(h, g);
    TRY(geom_make(a, kind, like, (size_t)n, out));
    for (int i = 0; i < n; i++) {
        const GEOSGeometry *part = kind != GEOM_POLYGON ? geos.GetGeometryN(h, g, i)
                                   : i == 0             ? geos.GetExteriorRing(h, g)
                                                        : geos.GetInteriorRingN(h, g, i - 1);
        TRY(read_geometry(h, a, part, like, &out->parts[i]));
    }
    return NULL;
}

struct status *geos_job_result(struct geos_job *j, struct arena *a, bool keeps_z, struct geom *out)
{
    if (j->result == NULL) {
        return geom_error("GEOS could not compute a result");
    }
    bool had_z = j->x.tree.has_z || j->y.tree.has_z;
    struct geom like = {.srid = j->x.tree.srid,
                        .has_z = keeps_z && had_z && geos.HasZ(j->h, j->result) == 1};
    return read_geometry(j->h, a, j->result, &like, out);
}

/* ---- jobs ---- */

static void free_job(void *job)
{
    struct geos_job *j = job;
    geos_job_set(j, &j->x, NULL);
    geos_job_set(j, &j->y, NULL);
    if (j->h != NULL) {
        geos.Geom_destroy(j->h, j->result);
        geos._finish(j->h);
    }
}

void *geos_job_create(size_t size, int options)
{
    struct arena *a = arena_create(0);
    struct geos_job *j = arena_zalloc(a, size);
    j->arena = a;
    j->options = options;
    arena_on_free(j->arena, free_job, j);
    return j;
}

void geos_job_end(struct geos_job *const *j)
{
    arena_destroy((*j)->arena);
}

static size_t weight_of(const struct geom *g)
{
    size_t weight = g->n;
    for (size_t i = 0; geom_has_parts(g) && i < g->n; i++) {
        weight += weight_of(&g->parts[i]);
    }
    return weight;
}

void geos_job_set(struct geos_job *j, struct geos_input *in, const struct geom *tree)
{
    if (in->g != NULL) {
        geos.PreparedGeom_destroy(j->h, in->prepared);
        geos.Geom_destroy(j->h, in->g);
    }
    *in = (struct geos_input){0};
    if (tree != NULL) {
        *in = (struct geos_input){.tree = *tree, .vertices = weight_of(tree), .is_set = true};
    }
}

static void *run_step(void *job)
{
    struct geos_job *j = job;
    if (j->result != NULL) {
        geos.Geom_destroy(j->h, j->result);
        j->result = NULL;
    }
    if (j->x.is_set && j->x.g == NULL) {
        j->x.g = convert(j, &j->x.tree, false);
    }
    if (j->y.is_set && j->y.g == NULL) {
        j->y.g = convert(j, &j->y.tree, false);
    }
    if (j->error[0] == '\0') {
        j->step(j);
    }
    return NULL;
}

/* Runs the step on a thread whose stack has this size. */
static struct status *run_deep_step(struct geos_job *j, size_t stack_bytes)
{
    pthread_t thread;
    pthread_attr_t attributes;
    pthread_attr_init(&attributes);
    pthread_attr_setstacksize(&attributes, stack_bytes);
    int error = pthread_create(&thread, &attributes, run_step, j);
    pthread_attr_destroy(&attributes);
    if (error != 0) {
        return status_detail(status_sql(LIMIT, "53200", "out of memory"),
                             "The node could not map a stack for a geometry of this size.");
    }
    pthread_join(thread, NULL);
    return NULL;
}

struct status *geos_job_run(struct geos_job *j, void (*step)(struct geos_job *j))
{
    if (j->h == NULL) {
        TRY(spatial_only_in_worker());
        if (!is_loaded) {
            TRY(load());
        }
        j->h = geos._init();
        geos.Context_setErrorMessageHandler(j->h, on_error, j);
    }
    j->step = step;
    j->error[0] = '\0';
    /* The steps on a prepared geometry do not recurse, and run once for each row. */
    size_t stack = j->x.prepared != NULL ? 0 : (j->x.vertices + j->y.vertices) * STACK_A_VERTEX;
    if (stack > STACK_IN_PLACE) {
        TRY(run_deep_step(j, stack + STACK_SPARE));
    } else {
        run_step(j);
    }
    if (j->error[0] != '\0' && strcmp(j->error, "std::bad_alloc") == 0) {
        return status_sql(LIMIT, "53200", "GEOS is out of memory");
    }
    return j->error[0] != '\0' ? geom_error("GEOS: %s", j->error) : NULL;
}

struct status *geos_check_number(double v)
{
    if (v == 0 || (fabs(v) >= 1 / GEOS_MAGNITUDE_MAX && fabs(v) <= GEOS_MAGNITUDE_MAX)) {
        return NULL;
    }
    return status_hint(status_sql(INVALID, "22023", "the argument %g is out of range", v),
                       "It must be 0, or have a magnitude from 1e-100 to 1e100.");
}
