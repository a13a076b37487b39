/* See missing_grids.h. */
#include "missing_grids.h"

#include "base/mem.h"
#include "geometry/extremes.h"

#include <math.h>

/* In metres. The usual shifts between datums without a grid have errors of up to TOLERATED. A method
 * that states no accuracy counts as UNSTATED, and PROJ's last resort as infinitely bad. */
enum { ERROR_TOLERATED = 5, ERROR_UNSTATED = 100 };

struct method {
    double west, south, east, north;
    double error;
    char *missing;     /* a grid that it lacks, or NULL */
    bool is_published; /* The PROJ project offers that grid. */
};

struct missing_grids {
    const struct proj_library *lib;
    PJ *to_degrees;
    int n;
    struct method v[];
};

static struct method method_of(const struct proj_library *lib, PJ_CONTEXT *context, const PJ *op)
{
    struct method m = {-INFINITY, -INFINITY, INFINITY, INFINITY, INFINITY, NULL, false};
    (void)lib->proj_get_area_of_use(context, op, &m.west, &m.south, &m.east, &m.north, NULL);
    if (!lib->proj_coordoperation_has_ballpark_transformation(context, op)) {
        double stated = lib->proj_coordoperation_get_accuracy(context, op);
        m.error = stated >= 0 ? stated : ERROR_UNSTATED;
    }
    int count = lib->proj_coordoperation_get_grid_used_count(context, op);
    for (int i = 0; i < count && m.missing == NULL; i++) {
        const char *name;
        const char *url;
        int is_available;
        if (lib->proj_coordoperation_get_grid_used(context, op, i, &name, NULL, NULL, &url, NULL,
                                                   NULL, &is_available) &&
            !is_available && strcmp(name + (name[0] == '@'), "null") != 0) {
            m.missing = mem_strdup(name);
            m.is_published = url[0] != '\0';
        }
    }
    return m;
}

/* Appends the methods that PROJ finds with this rule for grids. Returns whether one lacks a grid. */
static bool add_methods(struct missing_grids **io, PJ_CONTEXT *context, const PJ *from,
                        const PJ *to, PROJ_GRID_AVAILABILITY_USE rule)
{
    const struct proj_library *lib = (*io)->lib;
    PJ_OPERATION_FACTORY_CONTEXT *search =
        lib->proj_create_operation_factory_context(context, NULL);
    lib->proj_operation_factory_context_set_spatial_criterion(
        context, search, PROJ_SPATIAL_CRITERION_PARTIAL_INTERSECTION);
    lib->proj_operation_factory_context_set_grid_availability_use(context, search, rule);
    PJ_OBJ_LIST *list = lib->proj_create_operations(context, from, to, search);
    int count = lib->proj_list_get_count(list);
    struct missing_grids *m = *io =
        mem_realloc(*io, sizeof(*m) + ((size_t)((*io)->n + count) * sizeof(*m->v)));
    bool lacks_any = false;
    for (int i = 0; i < count; i++) {
        PJ *op = lib->proj_list_get(context, list, i);
        m->v[m->n] = method_of(lib, context, op);
        lacks_any |= m->v[m->n++].missing != NULL;
        lib->proj_destroy(op);
    }
    lib->proj_list_destroy(list);
    lib->proj_operation_factory_context_destroy(search);
    return lacks_any;
}

struct missing_grids *missing_grids_create(const struct proj_library *lib, PJ_CONTEXT *context,
                                           const PJ *transformation)
{
    PJ *from = lib->proj_get_source_crs(context, transformation);
    PJ *to = lib->proj_get_target_crs(context, transformation);
    struct missing_grids *m = MEM_NEW(struct missing_grids);
    m->lib = lib;
    if (from != NULL && to != NULL &&
        add_methods(&m, context, from, to, PROJ_GRID_AVAILABILITY_IGNORED)) {
        /* The first search leaves out the methods that one with a grid supersedes. */
        (void)add_methods(&m, context, from, to,
                          PROJ_GRID_AVAILABILITY_DISCARD_OPERATION_IF_MISSING_GRID);
        /* This system has no datum, so the way to it needs neither a search nor a grid. */
        PJ *degrees = lib->proj_create(context, "+proj=longlat +ellps=WGS84 +type=crs");
        PJ *plain = lib->proj_create_crs_to_crs_from_pj(context, from, degrees, NULL, NULL);
        m->to_degrees =
            plain != NULL ? lib->proj_normalize_for_visualization(context, plain) : NULL;
        lib->proj_destroy(plain);
        lib->proj_destroy(degrees);
    }
    lib->proj_destroy(from);
    lib->proj_destroy(to);
    if (m->to_degrees == NULL) {
        missing_grids_destroy(m);
        return NULL;
    }
    return m;
}

void missing_grids_destroy(struct missing_grids *m)
{
    if (m == NULL) {
        return;
    }
    for (int i = 0; i < m->n; i++) {
        mem_free(m->v[i].missing);
    }
    m->lib->proj_destroy(m->to_degrees);
    mem_free(m);
}

static bool applies_at(const struct method *m, PJ_XY at)
{
    bool spans_date_line = m->west > m->east;
    return at.y >= m->south && at.y <= m->north &&
           (spans_date_line ? at.x >= m->west || at.x <= m->east
                            : at.x >= m->west && at.x <= m->east);
}

const char *missing_grid_at(const struct missing_grids *m, struct vertex v)
{
    PJ_XY at =
        m->lib->proj_trans(m->to_degrees, PJ_FWD, (PJ_COORD){.v = {v.x, v.y, v.z, HUGE_VAL}}).xy;
    (void)m->lib->proj_errno_reset(m->to_degrees);
    double error = INFINITY; /* of the best method that PROJ can use */
    for (const struct method *x = m->v; x < m->v + m->n; x++) {
        error = x->missing == NULL && applies_at(x, at) ? lesser_of(error, x->error) : error;
    }
    const struct method *better = NULL;
    for (const struct method *x = m->v; error > ERROR_TOLERATED && x < m->v + m->n; x++) {
        if (x->error < error && applies_at(x, at) && (better == NULL || !better->is_published)) {
            better = x;
        }
    }
    return better != NULL ? better->missing : NULL;
}
