/*
 * See transform.h.
 *
 * PROJ needs up to tens of milliseconds to make a transformation, so each worker keeps a pool of them.
 * Their key is the text of the definitions, so a change to spatial_ref_sys needs no invalidation.
 */
#include "transform.h"

#include "base/check.h"
#include "base/mem.h"
#include "func_rows_earth.h"
#include "missing_grids.h"
#include "proj_link.h"
#include "sql/spatial/reference.h"

#include <math.h>

/* The pool has room for all 120 UTM zones, which ST_Buffer() needs for places around the world. */
enum { POOL_MAX = 256, DEFINITION_BYTES_MAX = 32 << 10 };

struct transformation {
    char *texts[2][CRS_TEXTS]; /* from and to */
    PJ_CONTEXT *context;
    PJ *operation;
    struct missing_grids *missing; /* or NULL */
};

static struct {
    struct transformation *idle[POOL_MAX]; /* The most recently used one is last. */
    size_t n;
} pool;

static const char *text_of(const struct crs *crs, size_t i)
{
    return crs->texts[i] != NULL ? crs->texts[i] : "";
}

static void destroy(const struct proj_library *lib, struct transformation *t)
{
    lib->proj_destroy(t->operation);
    missing_grids_destroy(t->missing);
    for (size_t i = 0; i < CRS_TEXTS; i++) {
        mem_free(t->texts[0][i]);
        mem_free(t->texts[1][i]);
    }
    mem_free(t);
}

static struct transformation *pool_take(const struct crs *from, const struct crs *to)
{
    struct transformation *found = NULL;
    for (size_t at = pool.n; found == NULL && at-- > 0;) {
        bool is_same = true;
        for (size_t i = 0; is_same && i < CRS_TEXTS; i++) {
            is_same = strcmp(pool.idle[at]->texts[0][i], text_of(from, i)) == 0 &&
                      strcmp(pool.idle[at]->texts[1][i], text_of(to, i)) == 0;
        }
        if (is_same) {
            found = pool.idle[at];
            memmove((void *)&pool.idle[at], (const void *)&pool.idle[at + 1],
                    (--pool.n - at) * sizeof(void *));
        }
    }
    return found;
}

static void pool_put(const struct proj_library *lib, struct transformation *t)
{
    struct transformation *oldest = pool.n == POOL_MAX ? pool.idle[0] : NULL;
    if (oldest != NULL) {
        memmove((void *)pool.idle, (const void *)&pool.idle[1], --pool.n * sizeof(void *));
    }
    pool.idle[pool.n++] = t;
    if (oldest != NULL) {
        destroy(lib, oldest);
    }
}

static const char *first_text(char *const *texts)
{
    return texts[0][0] != '\0' ? texts[0] : texts[1][0] != '\0' ? texts[1] : texts[2];
}

static struct status *make_operation(const struct proj_library *lib, struct transformation *t)
{
    PJ_CONTEXT *context;
    TRY(proj_link_context(&context));
    for (size_t i = 0; t->operation == NULL && i < (size_t)CRS_TEXTS * CRS_TEXTS; i++) {
        const char *from = t->texts[0][i / CRS_TEXTS], *to = t->texts[1][i % CRS_TEXTS];
        PJ *plain = *from != '\0' && *to != '\0'
                        ? lib->proj_create_crs_to_crs(context, from, to, NULL)
                        : NULL;
        if (plain != NULL) {
            t->operation = lib->proj_normalize_for_visualization(context, plain);
            t->missing = t->operation != NULL ? missing_grids_create(lib, context, plain) : NULL;
            lib->proj_destroy(plain);
        }
    }
    if (t->operation == NULL) {
        return status_hint(
            geom_error("could not form projection from '%.200s' to '%.200s'",
                       first_text(t->texts[0]), first_text(t->texts[1])),
            "A definition is a code such as EPSG:4326, well-known text, or a PROJ "
            "string. It can name only the grids of the server and of sql.grids_dir.");
    }
    t->context = context;
    return NULL;
}

static struct status *make(const struct proj_library *lib, const struct crs *from,
                           const struct crs *to, struct transformation **out)
{
    for (size_t i = 0; i < CRS_TEXTS; i++) {
        if (strlen(text_of(from, i)) > DEFINITION_BYTES_MAX ||
            strlen(text_of(to, i)) > DEFINITION_BYTES_MAX) {
            return status_sql(LIMIT, "54000",
                              "the definition of a reference system is longer than %d bytes",
                              DEFINITION_BYTES_MAX);
        }
    }
    struct transformation *t = MEM_NEW(struct transformation);
    for (size_t i = 0; i < CRS_TEXTS; i++) {
        t->texts[0][i] = mem_strdup(text_of(from, i));
        t->texts[1][i] = mem_strdup(text_of(to, i));
    }
    struct status *st = make_operation(lib, t);
    if (st != NULL) {
        destroy(lib, t);
        return st;
    }
    *out = t;
    return NULL;
}

struct transform_walk {
    const struct proj_library *lib;
    struct transformation *transformation;
    const char *missing_grid;
};

static struct status *transform_run(struct geom *run, void *arg)
{
    struct transform_walk *w = arg;
    PJ *operation = w->transformation->operation;
    for (size_t i = 0, n = geom_is_empty(run) ? 0 : run->n; i < n; i++) {
        struct vertex v = geom_vertex(run, i);
        if ((i == 0 || i == n - 1) && w->transformation->missing != NULL &&
            w->missing_grid == NULL) {
            w->missing_grid = missing_grid_at(w->transformation->missing, v);
        }
        PJ_COORD c =
            w->lib->proj_trans(operation, PJ_FWD, (PJ_COORD){.v = {v.x, v.y, v.z, HUGE_VAL}});
        int error = w->lib->proj_errno_reset(operation);
        if (error != 0) {
            return status_detail(
                geom_error("transform: %s (%d)",
                           w->lib->proj_context_errno_string(w->transformation->context, error),
                           error),
                "The coordinates are (%.15g %.15g).", v.x, v.y);
        }
        geom_set_vertex(run, i, (struct vertex){c.v[0], c.v[1], c.v[2], v.m});
    }
    return NULL;
}

struct status *transform_between(const struct type_io *io, const struct crs *from,
                                 const struct crs *to, struct geom *g)
{
    struct transform_walk w = {0};
    TRY(proj_link_load(&w.lib));
    w.transformation = pool_take(from, to);
    if (w.transformation == NULL) {
        TRY(make(w.lib, from, to, &w.transformation));
        ASSERT(w.transformation != NULL);
    }
    (void)w.lib->proj_errno_reset(w.transformation->operation); /* All share one context. */
    struct status *st = geom_each_run(g, transform_run, &w);
    if (w.missing_grid != NULL && io != NULL && io->notice != NULL) {
        struct status *warning = status_sql(INVALID, "01000",
                                            "the transformation may be off by many metres, because "
                                            "the grid \"%s\" is not installed",
                                            w.missing_grid);
        io->notice(io->names_ctx,
                   status_hint(warning,
                               "Put the grid's GTX or NTv2 form into sql.grids_dir on all nodes."));
    }
    pool_put(w.lib, w.transformation);
    return st;
}

/* ---- ST_Transform ---- */

/* *out_exists is false if spatial_ref_sys has no such row. */
static struct status *crs_of_srid(struct eval_ctx *ctx, struct arena *a, int32_t srid,
                                  struct crs *out, bool *out_exists)
{
    struct spatial_reference row;
    TRY(spatial_reference_find(ctx, a, srid, &row));
    *out_exists = row.exists;
    if (row.exists) {
        bool has_code = row.auth_name[0] != '\0' && row.auth_srid != 0;
        *out =
            (struct crs){{has_code ? arena_printf(a, "%s:%d", row.auth_name, row.auth_srid) : NULL,
                          row.srtext, row.proj4text}};
    }
    return NULL;
}

/* The definitions of two SRIDs, from and to. */
struct srid_pair {
    int32_t srids[2];
    struct crs ends[2];
};

/* The pair of a batch's first row serves the further rows that have the same SRIDs. */
static struct status *find_pair(struct eval_ctx *ctx, struct arena *a, int32_t from, int32_t to,
                                const struct srid_pair **out)
{
    struct call_memo *memo = &ctx->memo;
    bool is_own = memo->call == ctx->call && memo->arena != NULL && memo->parse == NULL;
    *out = is_own ? memo->value : NULL;
    if (*out != NULL && (*out)->srids[0] == from && (*out)->srids[1] == to) {
        return NULL;
    }
    bool keeps = is_own && memo->value == NULL;
    a = keeps ? memo->arena : a;
    struct srid_pair *pair = arena_alloc(a, sizeof(*pair));
    *pair = (struct srid_pair){.srids = {from, to}};
    for (size_t i = 0; i < 2; i++) {
        bool exists;
        TRY(crs_of_srid(ctx, a, pair->srids[i], &pair->ends[i], &exists));
        if (!exists) {
            return geom_error("Cannot find SRID (%d) in spatial_ref_sys", pair->srids[i]);
        }
    }
    memo->value = keeps ? pair : memo->value;
    *out = pair;
    return NULL;
}

struct status *transform_to_srid(struct eval_ctx *ctx, struct geom *g, int32_t srid)
{
    if (srid == 0) {
        return geom_error("ST_Transform: 0 is an invalid target SRID");
    }
    if (g->srid == 0) {
        return status_hint(geom_error("ST_Transform: Input geometry has unknown (0) SRID"),
                           "Say which system its coordinates are in with ST_SetSRID().");
    }
    if (g->srid == srid) {
        return NULL;
    }
    SCOPED_ARENA(a);
    const struct srid_pair *pair;
    TRY(find_pair(ctx, a, g->srid, srid, &pair));
    ASSERT(pair != NULL);
    TRY(geom_take_srid(srid, &srid));
    geom_set_srid(g, srid);
    return transform_between(ctx->io, &pair->ends[0], &pair->ends[1], g);
}

FUNC(fn_transform)
{
    SCOPED_ARENA(a);
    struct geom g;
    TRY(geom_decode(a, &args[0], &g));
    TRY(transform_to_srid(ctx, &g, (int32_t)args[1].i));
    return geom_encode(ctx->arena, &g, out);
}

static struct status *crs_of_text(struct arena *a, const struct datum *text, struct crs *out)
{
    TRY(arena_reserve(a, (size_t)text->len + 1));
    *out = (struct crs){{arena_strndup(a, text->p, text->len)}};
    return NULL;
}

/* The overloads with a definition as text. As in PostGIS, an SRID without a row gives NULL. */
FUNC(fn_transform_by_text)
{
    SCOPED_ARENA(a);
    struct geom g;
    struct crs from = {0}, to = {0};
    bool exists = true, is_to_srid = func_arg_type(ctx->call->func, nargs - 1) == TYPE_INT4;
    int32_t srid = is_to_srid ? (int32_t)args[2].i : 0;
    TRY(geom_decode(a, &args[0], &g));
    TRY(nargs == 2 ? crs_of_srid(ctx, a, g.srid, &from, &exists) : crs_of_text(a, &args[1], &from));
    TRY(is_to_srid ? crs_of_srid(ctx, a, srid, &to, &exists)
                   : crs_of_text(a, &args[nargs - 1], &to));
    if (!exists) {
        *out = DATUM_NULL;
        return NULL;
    }
    TRY(geom_take_srid(srid, &srid));
    geom_set_srid(&g, srid);
    TRY(transform_between(ctx->io, &from, &to, &g));
    return geom_encode(ctx->arena, &g, out);
}
