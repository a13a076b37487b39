/*
 * Geometry of the plane. But for lines and circles a figure is its edges, and its inside if it is a
 * box or a polygon; so distance and containment are written once for all pairs of types.
 */
#include "figure.h"

#include "base/turn.h"
#include "extremes.h"

#include <stdlib.h>

/* ---- points and lines ---- */

static bool is_same_number(double x, double y)
{
    return nearly(x, y) || (isnan(x) && isnan(y));
}

bool points_are_same(struct point p, struct point q)
{
    return is_same_number(p.x, q.x) && is_same_number(p.y, q.y);
}

/* Not hypot(), whose last digit differs from PostgreSQL's. */
double points_distance(struct point p, struct point q)
{
    double dx = fabs(p.x - q.x), dy = fabs(p.y - q.y), longer = greater_of(dx, dy);
    double ratio = lesser_of(dx, dy) / longer;
    return isfinite(dx) && isfinite(dy) && longer > 0 ? longer * sqrt(1 + ratio * ratio)
                                                      : hypot(dx, dy);
}

double points_slope(struct point p, struct point q)
{
    return nearly(p.x, q.x) ? HUGE_VAL : nearly(p.y, q.y) ? 0 : (p.y - q.y) / (p.x - q.x);
}

static struct line line_through(struct point p, double slope)
{
    return isinf(slope) ? (struct line){-1, 0, p.x}
                        : (struct line){slope, -1, p.y - slope * p.x + 0.0};
}

static struct line line_along(struct segment s)
{
    return line_through(s.from, points_slope(s.from, s.to));
}

double line_slope(struct line l)
{
    return nearly(l.a, 0) ? 0 : nearly(l.b, 0) ? HUGE_VAL : l.a / -l.b;
}

/* Adding zero takes the sign from a zero. */
static bool lines_cross(struct line l, struct line m, struct point *out)
{
    if (nearly(l.b, 0)) {
        return !nearly(m.b, 0) && lines_cross(m, l, out);
    }
    if (nearly(m.a, l.a * (m.b / l.b))) {
        return false;
    }
    out->x = (l.b * m.c - m.b * l.c) / (l.a * m.b - m.a * l.b) + 0.0;
    out->y = -(l.a * out->x + l.c) / l.b + 0.0;
    return true;
}

static struct nearest line_to_point(struct line l, struct point p)
{
    struct point foot = {NAN, NAN};
    lines_cross(line_through(p, line_slope((struct line){l.b, -l.a, 0})), l, &foot);
    return (struct nearest){points_distance(foot, p), foot};
}

static double lines_distance(struct line l, struct line m)
{
    struct point at;
    double scale = !nearly(l.a, 0) && !nearly(m.a, 0) ? l.a / m.a : l.b / m.b;
    return lines_cross(l, m, &at)
               ? 0
               : fabs(l.c - scale * m.c) /
                     points_distance((struct point){l.a, l.b}, (struct point){0, 0});
}

/* ---- segments ---- */

static bool segment_has(struct segment s, struct point p)
{
    return nearly(points_distance(p, s.from) + points_distance(p, s.to),
                  points_distance(s.from, s.to));
}

static bool segment_crosses_line(struct segment s, struct line l, struct point *out)
{
    if (!lines_cross(line_along(s), l, out) || !segment_has(s, *out)) {
        return false;
    }
    *out = points_are_same(s.from, *out) ? s.from : points_are_same(s.to, *out) ? s.to : *out;
    return true;
}

static bool segments_cross(struct segment s, struct segment t, struct point *out)
{
    return segment_crosses_line(s, line_along(t), out) && segment_has(t, *out);
}

static struct nearest nearer(struct nearest x, struct nearest y)
{
    return y.distance < x.distance || isnan(x.distance) ? y : x;
}

/* Of these three, `at` is on s. */
static struct nearest segment_to_line(struct segment s, struct line l)
{
    struct nearest n = {0};
    return segment_crosses_line(s, l, &n.at)
               ? n
               : nearer((struct nearest){line_to_point(l, s.to).distance, s.to},
                        (struct nearest){line_to_point(l, s.from).distance, s.from});
}

static struct nearest segment_to_point(struct segment s, struct point p)
{
    double across =
        points_slope((struct point){s.to.y, s.from.x}, (struct point){s.from.y, s.to.x});
    struct point at = segment_to_line(s, line_through(p, across)).at;
    return (struct nearest){points_distance(at, p), at};
}

static struct nearest segment_to_segment(struct segment s, struct segment t)
{
    struct nearest n = {0};
    if (segments_cross(s, t, &n.at)) {
        return n;
    }
    n = nearer(segment_to_point(s, t.from), segment_to_point(s, t.to));
    n = nearer(n, (struct nearest){segment_to_point(t, s.from).distance, s.from});
    return nearer(n, (struct nearest){segment_to_point(t, s.to).distance, s.to});
}

/* ---- one figure ---- */

int figure_edges(const struct figure *f)
{
    return f->type == TYPE_BOX ? 4 : f->is_closed || f->n == 1 ? f->n : f->n - 1;
}

/* Those of a box clockwise from the lower left one. */
static struct point corner(const struct figure *f, int i)
{
    return f->type != TYPE_BOX
               ? f->points[i % f->n]
               : (struct point){f->points[i % 4 < 2].x, f->points[(i + 1) % 4 < 2].y};
}

struct segment figure_edge(const struct figure *f, int i)
{
    return (struct segment){corner(f, i), corner(f, i + 1)};
}

struct line figure_line(const struct figure *f)
{
    return f->type == TYPE_LINE ? (struct line){f->points->x, f->points->y, f->third}
                                : line_along(figure_edge(f, 0));
}

/* NaN is above all numbers. */
static double higher(double x, double y)
{
    return isnan(y) || y > x ? y : x;
}

struct box figure_box(const struct figure *f)
{
    struct point p = f->points[0];
    struct box b = {{p.x + f->third, p.y + f->third}, {p.x - f->third, p.y - f->third}};
    for (int i = 1; i < f->n; i++) {
        p = f->points[i];
        b = (struct box){{higher(b.high.x, p.x), higher(b.high.y, p.y)},
                         {lesser_of(b.low.x, p.x), lesser_of(b.low.y, p.y)}};
    }
    return b;
}

struct point figure_center(const struct figure *f)
{
    struct point sum = {0, 0};
    for (int i = 0; i < f->n; i++) {
        sum = (struct point){sum.x + f->points[i].x, sum.y + f->points[i].y};
    }
    return (struct point){sum.x / f->n, sum.y / f->n};
}

double figure_area(const struct figure *f)
{
    if (f->type == TYPE_CIRCLE) {
        return f->third * f->third * M_PI;
    }
    if (f->type == TYPE_BOX) {
        return (f->points[0].x - f->points[1].x) * (f->points[0].y - f->points[1].y);
    }
    double twice = 0;
    for (int i = 0; i < f->n; i++) {
        struct segment s = figure_edge(f, i);
        twice = twice + s.from.x * s.to.y - s.from.y * s.to.x;
    }
    return fabs(twice) / 2;
}

double figure_length(const struct figure *f)
{
    double sum = f->is_closed ? points_distance(f->points[f->n - 1], f->points[0]) : 0;
    for (int i = 1; i < f->n; i++) {
        sum += points_distance(f->points[i - 1], f->points[i]);
    }
    return sum;
}

/* On an edge, or within a closed figure: that winds around it. */
static bool edges_have(const struct figure *f, struct point p)
{
    int winding = 0;
    for (int i = 0; i < figure_edges(f); i++) {
        struct segment s = figure_edge(f, i);
        double side = (s.from.x - p.x) * (s.to.y - p.y) - (s.to.x - p.x) * (s.from.y - p.y);
        if ((!f->is_closed || nearly(side, 0)) && segment_has(s, p)) {
            return true;
        }
        winding += s.from.y <= p.y ? s.to.y > p.y && side > 0 : -(s.to.y <= p.y && side < 0);
    }
    return f->is_closed && winding != 0;
}

static bool has_point(const struct figure *f, struct point p)
{
    const struct point *v = f->points;
    switch (f->type) {
    case TYPE_BOX:
        return p.x <= v[0].x && p.x >= v[1].x && p.y <= v[0].y && p.y >= v[1].y;
    case TYPE_CIRCLE:
        return points_distance(*v, p) <= f->third;
    case TYPE_LINE:
        return nearly(v->x * p.x + v->y * p.y + f->third, 0);
    default:
        return edges_have(f, p);
    }
}

/* ---- two figures ---- */

bool figures_cross(const struct figure *f, const struct figure *g, struct point *out)
{
    return f->type == TYPE_LINE ? lines_cross(figure_line(f), figure_line(g), out)
                                : segments_cross(figure_edge(f, 0), figure_edge(g, 0), out);
}

static bool begins_inside(const struct figure *f, const struct figure *around)
{
    return (around->type == TYPE_BOX || around->type == TYPE_POLYGON) && f->type != TYPE_LINE &&
           has_point(around, f->points[0]);
}

static bool is_round(const struct figure *f)
{
    return f->type == TYPE_POINT || f->type == TYPE_CIRCLE;
}

/* Takes a circle for its center. */
static struct nearest segment_to_figure(struct segment s, const struct figure *f)
{
    if (f->type == TYPE_LINE || is_round(f)) {
        return is_round(f) ? segment_to_point(s, f->points[0]) : segment_to_line(s, figure_line(f));
    }
    struct nearest n = {.distance = NAN};
    for (int i = 0; i < figure_edges(f); i++) {
        n = nearer(n, segment_to_segment(s, figure_edge(f, i)));
    }
    return n;
}

struct status *figure_nearest(const struct figure *f, const struct figure *g, struct nearest *out)
{
    *out = (struct nearest){0, f->points[0]};
    if (f->type == g->type && f->type == TYPE_LINE) {
        out->distance = lines_distance(figure_line(f), figure_line(g));
    } else if ((is_round(f) && is_round(g)) || (f->type == g->type && f->type == TYPE_BOX)) {
        out->distance = points_distance(figure_center(f), figure_center(g));
    } else if (is_round(f) && g->type == TYPE_LINE) {
        *out = line_to_point(figure_line(g), f->points[0]);
    } else if (is_round(g) || g->type == TYPE_LINE) {
        return figure_nearest(g, f, out); /* no operator asks where */
    } else if (!begins_inside(f, g) && !begins_inside(g, f)) {
        out->distance = NAN;
        for (int i = 0; i < figure_edges(g); i++) {
            *out = nearer(*out, segment_to_figure(figure_edge(g, i), f));
            TRY(turn_share_here());
        }
    }
    if (f->type == TYPE_CIRCLE || g->type == TYPE_CIRCLE) {
        out->distance = higher(0, out->distance - (f->third + g->third));
    }
    if (f->type == TYPE_LSEG && g->type == TYPE_BOX && out->distance == 0) {
        out->at = segment_to_point(figure_edge(f, 0), figure_center(g)).at;
    }
    return NULL;
}

/* Edges that only run along each other do not cross. */
struct status *figures_meet(const struct figure *f, const struct figure *g, bool *out)
{
    struct point at;
    if (f->type == TYPE_CIRCLE) {
        *out = at_most(points_distance(*f->points, *g->points), f->third + g->third);
    } else if (f->type == TYPE_BOX) {
        struct box x = figure_box(f), y = figure_box(g);
        *out = at_most(x.low.x, y.high.x) && at_most(y.low.x, x.high.x) &&
               at_most(x.low.y, y.high.y) && at_most(y.low.y, x.high.y);
    } else if (g->type == TYPE_LINE) {
        *out = f->type == TYPE_LINE ? figures_cross(f, g, &at)
                                    : segment_crosses_line(figure_edge(f, 0), figure_line(g), &at);
    } else {
        *out = begins_inside(f, g) || begins_inside(g, f);
        for (int i = 0; i < figure_edges(g) && !*out; i++) {
            struct segment s = figure_edge(g, i);
            for (int k = 0; k < figure_edges(f) && !*out; k++) {
                *out = f->type == TYPE_LINE ? segment_crosses_line(s, figure_line(f), &at)
                                            : segments_cross(s, figure_edge(f, k), &at);
            }
            TRY(turn_share_here());
        }
    }
    return NULL;
}

static int by_size(const void *x, const void *y)
{
    double a = *(const double *)x, b = *(const double *)y;
    return (a > b) - (a < b);
}

/* The polygon's edges cut the segment; each piece is wholly inside or outside. */
static struct status *polygon_has_segment(const struct figure *f, struct segment s, double *cuts,
                                          bool *out)
{
    double length = points_distance(s.from, s.to);
    size_t n = 0;
    cuts[n++] = 0;
    cuts[n++] = 1;
    for (int i = 0; i < f->n && length > 0 && isfinite(length); i++) {
        struct point at;
        if (segments_cross(s, figure_edge(f, i), &at)) {
            cuts[n++] = points_distance(s.from, at) / length;
        }
    }
    qsort(cuts, n, sizeof(*cuts), by_size);
    for (size_t i = 1; i < n && *out; i++) {
        double part = (cuts[i - 1] + cuts[i]) / 2;
        *out = has_point(f, (struct point){s.from.x + (s.to.x - s.from.x) * part,
                                           s.from.y + (s.to.y - s.from.y) * part});
        TRY(turn_share_here());
    }
    return NULL;
}

struct status *figure_contains(struct arena *a, const struct figure *outer,
                               const struct figure *inner, bool *out)
{
    *out = true;
    if (inner->type == TYPE_CIRCLE) {
        *out =
            at_most(points_distance(*outer->points, *inner->points), outer->third - inner->third);
    } else if (inner->type == TYPE_BOX) {
        struct box x = figure_box(outer), y = figure_box(inner);
        *out = at_most(x.low.x, y.low.x) && at_most(y.high.x, x.high.x) &&
               at_most(x.low.y, y.low.y) && at_most(y.high.y, x.high.y);
    } else if (inner->type == TYPE_POLYGON) {
        TRY(arena_reserve(a, ((size_t)outer->n + 2) * sizeof(double)));
        double *cuts = ARENA_ARRAY(a, double, outer->n + 2);
        for (int i = 0; i < inner->n && *out; i++) {
            TRY(polygon_has_segment(outer, figure_edge(inner, i), cuts, out));
        }
    } else {
        for (int i = 0; i < inner->n; i++) {
            *out &= has_point(outer, inner->points[i]);
        }
    }
    return NULL;
}
