/* Distances in the plane, and the points and lines that realize them. */
#include "func_rows_geos.h"

#include "frechet.h"
#include "geometry/extremes.h"
#include "pair.h"

#include <math.h>

enum {
    OPTIONS = GEOS_CLOSES_RINGS | GEOS_DROPS_EMPTIES,
    PAIRS_WORTH_AN_INDEX = 100000,
};

static void step_distance(struct geos_job *j)
{
    (j->numbers[0] != 0 ? geos.DistanceIndexed : geos.Distance)(j->h, j->x.g, j->y.g, &j->number);
}

/* Neither is empty. */
static struct status *distance_of(struct eval_ctx *ctx, struct pair *p, double *out)
{
    const struct geom_head *a = &p->head[0], *b = &p->head[1];
    if (a->form.kind == GEOM_POINT && b->form.kind == GEOM_POINT) {
        double dx = a->box.xmin - b->box.xmin, dy = a->box.ymin - b->box.ymin;
        *out = sqrt(dx * dx + dy * dy);
        return NULL;
    }
    if (isnan(a->box.xmin) || isnan(b->box.xmin)) {
        *out = NAN;
        return NULL;
    }
    struct subject *s;
    TRY(pair_job(ctx, p, pair_larger(p), OPTIONS, &s));
    struct geos_job *j = &s->job;
    /* The index knows only outlines, so it serves where neither can be inside the other. */
    j->numbers[0] = j->y.vertices > 100 && j->x.vertices * j->y.vertices > PAIRS_WORTH_AN_INDEX &&
                    !pair_boxes_meet(p, 0);
    TRY(geos_job_run(j, step_distance));
    *out = j->number;
    return NULL;
}

FUNC(fn_geos_distance)
{
    SCOPED_PAIR(p);
    double distance;
    TRY(pair_open(ctx, args, &p));
    *out = DATUM_NULL;
    if (!pair_has_empty(&p)) {
        TRY(distance_of(ctx, &p, &distance));
        *out = datum_float(distance);
    }
    return NULL;
}

/* ---- the greatest distance, which is always between two vertices ---- */

struct farthest {
    struct geom other;
    struct vertex from, ends[2];
    double square;
    struct pace pace;
};

static struct status *try_run(struct geom *run, void *arg)
{
    struct farthest *f = arg;
    for (size_t i = 0; i < run->n; i++) {
        struct vertex to = geom_vertex(run, i);
        double dx = to.x - f->from.x, dy = to.y - f->from.y, square = dx * dx + dy * dy;
        if (square > f->square) {
            f->square = square;
            f->ends[0] = f->from;
            f->ends[1] = to;
        }
    }
    return pace_add(&f->pace, 8 + run->n);
}

static struct status *try_from_run(struct geom *run, void *arg)
{
    struct farthest *f = arg;
    for (size_t i = 0; i < run->n; i++) {
        f->from = geom_vertex(run, i);
        TRY(geom_each_run(&f->other, try_run, f));
    }
    return NULL;
}

/* The square stays negative if there is no pair of vertices without NaN. */
static struct status *find_farthest(struct pair *p, struct farthest *f)
{
    struct geom first;
    *f = (struct farthest){.square = -1};
    TRY(pair_decode(p, 0, &first));
    TRY(pair_decode(p, 1, &f->other));
    return geom_each_run(&first, try_from_run, f);
}

FUNC(fn_geos_max_distance)
{
    SCOPED_PAIR(p);
    struct farthest f;
    TRY(pair_open(ctx, args, &p));
    TRY(find_farthest(&p, &f));
    *out = f.square < 0 ? DATUM_NULL : datum_float(sqrt(f.square));
    return NULL;
}

static struct status *is_within(struct eval_ctx *ctx, const struct datum *args, bool is_fully,
                                struct datum *out)
{
    SCOPED_PAIR(p);
    double limit = args[2].f, distance;
    if (limit < 0) {
        return geom_error("Tolerance cannot be less than zero");
    }
    TRY(pair_open(ctx, args, &p));
    if (!pair_boxes_meet(&p, limit)) {
        *out = datum_bool(false);
        return NULL;
    }
    if (is_fully) {
        struct farthest f;
        TRY(find_farthest(&p, &f));
        distance = sqrt(f.square);
    } else {
        TRY(distance_of(ctx, &p, &distance));
    }
    *out = datum_bool(distance <= limit);
    return NULL;
}

FUNC(fn_geos_dwithin)
{
    return is_within(ctx, args, false, out);
}

FUNC(fn_geos_dfully_within)
{
    return is_within(ctx, args, true, out);
}

/* ---- points and lines ---- */

static struct status *give_ends(struct eval_ctx *ctx, const struct pair *p, enum geom_kind kind,
                                struct vertex from, struct vertex to, struct datum *out)
{
    double coords[] = {from.x, from.y, to.x, to.y};
    struct geom g = {.kind = (uint8_t)kind,
                     .srid = p->head[0].form.srid,
                     .n = kind == GEOM_POINT ? 1 : 2,
                     .coords = coords};
    return geom_encode(ctx->arena, &g, out);
}

FUNC(fn_geos_longest_line)
{
    SCOPED_PAIR(p);
    struct farthest f;
    TRY(pair_open(ctx, args, &p));
    TRY(find_farthest(&p, &f));
    *out = DATUM_NULL;
    return f.square < 0 ? NULL : give_ends(ctx, &p, GEOM_LINE, f.ends[0], f.ends[1], out);
}

static void step_nearest(struct geos_job *j)
{
    GEOSCoordSequence *ends = geos.NearestPoints(j->h, j->x.g, j->y.g);
    j->result = ends != NULL ? geos.Geom_createLineString(j->h, ends) : NULL;
}

static struct status *give_nearest(struct eval_ctx *ctx, const struct datum *args,
                                   enum geom_kind kind, struct datum *out)
{
    SCOPED_PAIR(p);
    struct subject *s;
    struct geom line;
    TRY(pair_open(ctx, args, &p));
    if (pair_has_empty(&p)) {
        *out = DATUM_NULL;
        return NULL;
    }
    TRY(pair_job(ctx, &p, 0, OPTIONS, &s));
    TRY(geos_job_run(&s->job, step_nearest));
    TRY(geos_job_result(&s->job, p.arena, false, &line));
    return give_ends(ctx, &p, kind, geom_vertex(&line, 0), geom_vertex(&line, 1), out);
}

FUNC(fn_geos_closest_point)
{
    return give_nearest(ctx, args, GEOM_POINT, out);
}

FUNC(fn_geos_shortest_line)
{
    return give_nearest(ctx, args, GEOM_LINE, out);
}

/* ---- similarity ---- */

static void step_hausdorff(struct geos_job *j)
{
    if (j->numbers[0] != 0) {
        geos.HausdorffDistanceDensify(j->h, j->x.g, j->y.g, j->numbers[0], &j->number);
    } else {
        geos.HausdorffDistance(j->h, j->x.g, j->y.g, &j->number);
    }
}

static void step_frechet(struct geos_job *j)
{
    j->number = frechet_distance(&j->x.tree, &j->y.tree, (size_t)j->numbers[1]);
}

/* With a fraction, each segment is first cut into pieces of that share of its length. */
static struct status *give_similarity(struct eval_ctx *ctx, const struct datum *args,
                                      bool is_frechet, const double *fraction, struct datum *out)
{
    SCOPED_PAIR(p);
    struct subject *s;
    TRY(pair_open(ctx, args, &p));
    if (pair_has_empty(&p)) {
        *out = DATUM_NULL;
        return NULL;
    }
    if (fraction != NULL && !(*fraction >= 1e-6 && *fraction <= 1)) {
        return geom_error("the fraction must be from 0.000001 to 1");
    }
    TRY(pair_job(ctx, &p, 0, GEOS_DROPS_EMPTIES, &s));
    struct geos_job *j = &s->job;
    double pieces = fraction != NULL ? round(1 / *fraction) : 1;
    j->numbers[0] = fraction != NULL ? *fraction : 0;
    j->numbers[1] = pieces;
    if (is_frechet) {
        TRY(arena_reserve(p.arena, frechet_bytes(j->x.vertices, j->y.vertices, (size_t)pieces)));
    }
    TRY(geos_job_run(j, is_frechet ? step_frechet : step_hausdorff));
    *out = datum_float(j->number);
    return NULL;
}

FUNC(fn_geos_hausdorff)
{
    return give_similarity(ctx, args, false, nargs > 2 ? &args[2].f : NULL, out);
}

FUNC(fn_geos_frechet)
{
    return give_similarity(ctx, args, true, nargs > 2 && args[2].f > 0 ? &args[2].f : NULL, out);
}
