/*
 * The geometric types: figures in the plane. Private to sql/.
 *
 * A datum is PostgreSQL's binary form, with doubles big-endian:
 *
 *   point    x y                 lseg, box   two points; of a box the upper right one first
 *   circle   x y radius          polygon     count u32 | points
 *   line     a b c               path        closed u8 | count u32 | points
 *
 * Any bytes read as some figure. As in PostgreSQL, numbers closer than a millionth count as equal.
 */
#ifndef SQL_GEOMETRY_FIGURE_H
#define SQL_GEOMETRY_FIGURE_H

#include "functions/funcs.h"

#include <math.h>

#define FIGURE_EPSILON 1e-6

struct point {
    double x, y;
};

struct segment {
    struct point from, to;
};

struct line { /* ax + by + c = 0 */
    double a, b, c;
};

struct box {
    struct point high, low;
};

struct figure {
    type_oid type;
    int n;                /* one at least */
    struct point *points; /* of a line: a and b */
    double third;         /* a circle's radius, a line's c; else 0 */
    bool is_closed;       /* a polygon, or such a path */
};

static inline bool nearly(double x, double y)
{
    return x == y || fabs(x - y) <= FIGURE_EPSILON;
}

static inline bool below(double x, double y)
{
    return x + FIGURE_EPSILON < y;
}

static inline bool at_most(double x, double y)
{
    return x <= y + FIGURE_EPSILON;
}

/* ---- figure.c: values ---- */
/* With n points at the origin. */
struct status *figure_create(struct arena *a, type_oid type, size_t n,
                             struct figure *out) STATUS_MUST_CHECK;
struct status *figure_get(struct arena *a, type_oid type, struct slice s,
                          struct figure *out) STATUS_MUST_CHECK;
/* Makes a segment the line through it; the error when it has no length. */
struct status *figure_to_line(struct figure *f, const char *sqlstate) STATUS_MUST_CHECK;
/* The first n arguments of the running call. */
struct status *figure_args(struct eval_ctx *ctx, const struct datum *args, int n,
                           struct figure *out) STATUS_MUST_CHECK;
struct status *figure_put(struct arena *a, const struct figure *f,
                          struct datum *out) STATUS_MUST_CHECK;

/* ---- plane.c: mathematics. What returns a status takes quadratic time and gives way. ---- */
bool points_are_same(struct point p, struct point q);
double points_distance(struct point p, struct point q);
double points_slope(struct point p, struct point q);
/* Of a line, or through the first two points of another figure. */
struct line figure_line(const struct figure *f);
double line_slope(struct line l);
struct box figure_box(const struct figure *f);
struct point figure_center(const struct figure *f);
double figure_area(const struct figure *f);
double figure_length(const struct figure *f);
/* A box has four, a point one of no length. */
int figure_edges(const struct figure *f);
struct segment figure_edge(const struct figure *f, int i);
/* Where two lines or two segments cross. */
bool figures_cross(const struct figure *f, const struct figure *g, struct point *out);

struct nearest {
    double distance;
    struct point at; /* of the second figure */
};
struct status *figure_nearest(const struct figure *f, const struct figure *g,
                              struct nearest *out) STATUS_MUST_CHECK;
struct status *figures_meet(const struct figure *f, const struct figure *g,
                            bool *out) STATUS_MUST_CHECK;
struct status *figure_contains(struct arena *a, const struct figure *outer,
                               const struct figure *inner, bool *out) STATUS_MUST_CHECK;

#endif
