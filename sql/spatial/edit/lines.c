/* The editors that add and remove vertices, and positions along a line as fractions of its length. */
#include "edit.h"

#include "geometry/extremes.h"
#include "planar.h"

#include <stdlib.h>

/* The point after k of n equal steps from p to q. */
static struct vertex between(struct vertex p, struct vertex q, double k, double n)
{
    return (struct vertex){p.x + (q.x - p.x) * k / n, p.y + (q.y - p.y) * k / n,
                           p.z + (q.z - p.z) * k / n, p.m + (q.m - p.m) * k / n};
}

static double distance(struct vertex p, struct vertex q)
{
    return hypot(q.x - p.x, q.y - p.y);
}

/* Of the segment that ends at the i-th vertex. */
static double segment_length(const struct geom *line, size_t i)
{
    return distance(geom_vertex(line, i - 1), geom_vertex(line, i));
}

static void append_unless_repeated(struct geom *line, struct vertex v)
{
    if (line->n == 0 || !vertices_are_equal(geom_vertex(line, line->n - 1), v)) {
        geom_set_vertex(line, line->n++, v);
    }
}

/* ---- single vertices ---- */

static struct status *check_index(int64_t i, int64_t last)
{
    if (i < 0 || i > last) {
        return geom_error("Point index out of range (0..%lld)", (long long)last);
    }
    return NULL;
}

GEOM_FUNC(fn_geom_add_point)
{
    struct vertex v;
    struct geom line;
    int64_t at = nargs > 2 && args[2].i != -1 ? args[2].i : g->n;
    TRY(geom_check_kind(ctx, 0, g, GEOM_LINE));
    TRY(geom_point_arg(ctx, args, 1, &(struct geom){0}, &v));
    TRY(check_index(at, g->n));
    TRY(geom_make(a, GEOM_LINE, g, (size_t)g->n + 1, &line));
    for (size_t i = 0; i < line.n; i++) {
        geom_set_vertex(&line, i, i == (size_t)at ? v : geom_vertex(g, i - (i > (size_t)at)));
    }
    return geom_encode(ctx->arena, &line, out);
}

GEOM_FUNC(fn_geom_set_point)
{
    struct vertex v;
    int64_t at = args[1].i < 0 ? g->n + args[1].i : args[1].i;
    TRY(geom_check_kind(ctx, 0, g, GEOM_LINE));
    TRY(geom_point_arg(ctx, args, 2, &(struct geom){0}, &v));
    TRY(check_index(at, (int64_t)g->n - 1));
    geom_set_vertex(g, (size_t)at, v);
    return geom_encode(ctx->arena, g, out);
}

GEOM_FUNC(fn_geom_remove_point)
{
    TRY(geom_check_kind(ctx, 0, g, GEOM_LINE));
    if (g->n < 3) {
        return geom_error("cannot remove a point from a line of fewer than three points");
    }
    TRY(check_index(args[1].i, g->n - 1));
    g->n--;
    for (size_t i = (size_t)args[1].i; i < g->n; i++) {
        geom_set_vertex(g, i, geom_vertex(g, i + 1));
    }
    return geom_encode(ctx->arena, g, out);
}

/* ---- repeated vertices ---- */

/* The ends stay, and so do at least `least` vertices. Without a tolerance, z and m count too. */
static void thin_line(struct geom *line, double tolerance, size_t least)
{
    size_t n = line->n;
    line->n = n > 0;
    for (size_t i = 1; i < n; i++) {
        struct vertex v = geom_vertex(line, i), last = geom_vertex(line, line->n - 1);
        bool is_near = tolerance > 0 ? squared_distance(v, last) <= tolerance * tolerance
                                     : vertices_are_equal(v, last);
        if (!is_near || line->n + (n - i) <= least) {
            geom_set_vertex(line, line->n++, v);
        } else if (i == n - 1 && tolerance > 0) {
            geom_set_vertex(line, line->n - 1, v);
        }
    }
}

/* NaN comes last. */
static int compare_coordinates(double x, double y)
{
    return isunordered(x, y) ? !!isnan(x) - !!isnan(y) : (x > y) - (x < y);
}

/* Points with the same y keep their order, which is that of their coordinates in memory. */
static int compare_by_y(const void *x, const void *y)
{
    const double *p = ((const struct geom *)x)->coords, *q = ((const struct geom *)y)->coords;
    int order = compare_coordinates(p[1], q[1]);
    return order != 0 ? order : (p > q) - (p < q);
}

static int compare_by_x(const void *x, const void *y)
{
    int order = compare_coordinates(((const struct geom *)x)->coords[0],
                                    ((const struct geom *)y)->coords[0]);
    return order != 0 ? order : compare_by_y(x, y);
}

struct point_sort {
    struct geom *points;
    int (*compare)(const void *, const void *);
};

static void run_sort(void *arg)
{
    const struct point_sort *s = arg;
    qsort(s->points->parts, s->points->n, sizeof(struct geom), s->compare);
}

/* qsort() cannot yield, so many points are sorted on another thread. */
static struct status *sort_points(struct point_sort s)
{
    if (s.points->n > PACE_WORK) {
        return turn_aside(run_sort, &s);
    }
    run_sort(&s);
    return NULL;
}

/* Sweeps upwards, and drops each point that is near one that stays. The result is sorted by x. */
static struct status *thin_points(struct arena *a, struct geom *g, double tolerance,
                                  struct pace *pace)
{
    struct geom all;
    TRY(geom_make(a, GEOM_LINE, g, g->n, &all));
    all.n = 0;
    for (size_t i = 0; i < g->n; i++) {
        if (g->parts[i].n > 0) {
            geom_set_vertex(&all, all.n, geom_vertex(&g->parts[i], 0));
            g->parts[all.n] = geom_point_at(&all, all.n);
            all.n++;
        }
    }
    g->n = all.n;
    TRY(sort_points((struct point_sort){g, compare_by_y}));
    g->n = 0;
    for (size_t i = 0; i < all.n; i++) {
        struct vertex v = geom_vertex(&g->parts[i], 0);
        bool is_near = false;
        size_t k = g->n;
        while (!is_near && k > 0 && v.y - g->parts[k - 1].coords[1] <= tolerance) {
            is_near = squared_distance(v, geom_vertex(&g->parts[--k], 0)) <= tolerance * tolerance;
        }
        TRY(pace_add(pace, 16 * (g->n - k + 1)));
        if (!is_near) {
            g->parts[g->n++] = g->parts[i];
        }
    }
    return sort_points((struct point_sort){g, compare_by_x});
}

static struct status *thin(struct arena *a, struct geom *g, double tolerance, size_t least,
                           struct pace *pace)
{
    if (g->kind == GEOM_MULTIPOINT) {
        return thin_points(a, g, tolerance, pace);
    }
    if (!geom_has_parts(g)) {
        thin_line(g, tolerance, least);
        return pace_add(pace, 16 * ((size_t)g->n + 1));
    }
    uint32_t kept = 0;
    for (size_t i = 0; i < g->n; i++) {
        TRY(thin(a, &g->parts[i], tolerance, g->kind == GEOM_POLYGON ? 4 : 2, pace));
        if (g->parts[i].n > 0) {
            g->parts[kept++] = g->parts[i];
        }
    }
    g->n = kept;
    return NULL;
}

GEOM_FUNC(fn_geom_remove_repeated)
{
    size_t before = geom_count_vertices(g);
    TRY(thin(a, g, float_arg_or(args, nargs, 1, 0), 2, &(struct pace){0}));
    if (geom_count_vertices(g) ==
        before) { /* Then the order of points and the empty members stay. */
        return give(out, args[0]);
    }
    return geom_encode(ctx->arena, g, out);
}

/* ---- shorter segments ---- */

struct segmenter {
    struct arena *arena;
    double longest;
    size_t vertices; /* of the result so far */
    struct pace pace;
};

static double count_pieces(const struct segmenter *s, const struct geom *line, size_t i)
{
    return greater_of(1, ceil(segment_length(line, i) / s->longest));
}

static struct status *segmentize(struct geom *line, void *arg)
{
    struct segmenter *s = arg;
    struct geom old = *line;
    if (old.n < 2) {
        return NULL;
    }
    double count = 1;
    for (size_t i = 1; i < old.n; i++) {
        count += count_pieces(s, &old, i);
    }
    size_t most = TEXT_SIZE_MAX / (geom_dims(line) * sizeof(double));
    if (count > (double)(most - s->vertices)) {
        return status_sql(LIMIT, "54000", "segments of length %g would need more than %zu points",
                          s->longest, most);
    }
    s->vertices += (size_t)count;
    TRY(geom_make(s->arena, GEOM_LINE, &old, (size_t)count, line));
    line->n = 0;
    for (size_t i = 1; i < old.n; i++) {
        struct vertex p = geom_vertex(&old, i - 1), q = geom_vertex(&old, i);
        size_t pieces = (size_t)count_pieces(s, &old, i);
        append_unless_repeated(line, p);
        for (size_t k = 1; k < pieces; k++) {
            append_unless_repeated(line, between(p, q, (double)k, (double)pieces));
            TRY(pace_add(&s->pace, 16));
        }
    }
    if (old.n == 2) {
        geom_set_vertex(line, line->n++, geom_vertex(&old, 1));
    } else {
        append_unless_repeated(line, geom_vertex(&old, old.n - 1));
    }
    return NULL;
}

GEOM_FUNC(fn_geom_segmentize)
{
    if (g->kind != GEOM_POINT && g->kind != GEOM_MULTIPOINT && !(args[1].f > 0)) {
        return geom_error("the length of a segment must be positive, not %g", args[1].f);
    }
    TRY(geom_each_run(g, segmentize, &(struct segmenter){.arena = a, .longest = args[1].f}));
    return geom_encode(ctx->arena, g, out);
}

/* ---- positions along a line ---- */

static struct status *check_fraction(const struct eval_ctx *ctx, const struct datum *args, int i)
{
    if (args[i].f >= 0 && args[i].f <= 1) {
        return NULL;
    }
    return geom_error("argument %d of %s() must be between 0 and 1", i + 1, ctx->call->func->name);
}

struct line_walk {
    const struct geom *line;
    double length, passed; /* `passed` is the fraction before the segment that ends at `next`. */
    size_t next;
};

/* The fractions of later calls must not be smaller. */
static struct vertex walk_to(struct line_walk *w, double fraction)
{
    for (; w->next < w->line->n && fraction > 0 && fraction < 1; w->next++) {
        double share = segment_length(w->line, w->next) / w->length;
        if (fraction < w->passed + share) {
            return between(geom_vertex(w->line, w->next - 1), geom_vertex(w->line, w->next),
                           (fraction - w->passed) / share, 1);
        }
        w->passed += share;
    }
    return geom_vertex(w->line, fraction == 0 ? 0 : w->line->n - 1);
}

GEOM_FUNC(fn_geom_line_interpolate)
{
    TRY(check_fraction(ctx, args, 1));
    TRY(geom_check_kind(ctx, 0, g, GEOM_LINE));
    struct line_walk walk = {g, geom_length(g), 0, 1};
    struct vertex v = g->n > 0 ? walk_to(&walk, args[1].f) : (struct vertex){0};
    return geom_encode_small(ctx->arena, GEOM_POINT, g, &v, g->n > 0, out);
}

/* The points at each multiple of a fraction. */
GEOM_FUNC(fn_geom_line_interpolate_all)
{
    double step = args[1].f,
           count = step > 0 && (nargs < 3 || args[2].i != 0) ? floor(1 / step) : 1;
    if (!(count > 1) || g->kind != GEOM_LINE || g->n < 2) {
        return fn_geom_line_interpolate(ctx, args, 2, out);
    }
    if (count * sizeof(struct geom) > TEXT_SIZE_MAX) {
        return status_sql(LIMIT, "54000", "a fraction of %g would give too many points", step);
    }
    struct geom all, points;
    struct pace pace = {0};
    struct line_walk walk = {g, geom_length(g), 0, 1};
    TRY(geom_make(a, GEOM_LINE, g, (size_t)count, &all));
    TRY(geom_make(a, GEOM_MULTIPOINT, g, all.n, &points));
    double fraction = 0;
    for (size_t i = 0; i < all.n; i++) {
        fraction += step;
        geom_set_vertex(&all, i, walk_to(&walk, fraction));
        points.parts[i] = geom_point_at(&all, i);
        TRY(pace_add(&pace, 64));
    }
    return geom_encode(ctx->arena, &points, out);
}

double geom_nearest_on_segment(struct vertex v, struct vertex p, struct vertex q,
                               struct vertex *out)
{
    double dx = q.x - p.x, dy = q.y - p.y, square = dx * dx + dy * dy;
    double along = (v.x - p.x) * dx + (v.y - p.y) * dy,
           across = (v.x - p.x) * dy - (v.y - p.y) * dx;
    if (along > 0 && along < square) {
        *out = between(p, q, along / square, 1);
        return across * across / square;
    }
    *out = along > 0 ? q : p;
    return squared_distance(v, *out);
}

GEOM_FUNC(fn_geom_line_locate)
{
    struct geom_head point;
    TRY(geom_peek(&args[1], &point));
    TRY(geom_check_kind(ctx, 0, g, GEOM_LINE));
    TRY(geom_check_kind(ctx, 1, &point.form, GEOM_POINT));
    TRY(geom_same_srid(ctx, g, &point.form));
    if (g->n < 2 || point.is_empty) {
        return give(out, datum_float(0));
    }
    struct vertex v = geom_head_vertex(&point);
    struct pace pace = {0};
    double least = INFINITY, position = 0, length = 0;
    for (size_t i = 1; i < g->n; i++) {
        struct vertex p = geom_vertex(g, i - 1), near;
        double square = geom_nearest_on_segment(v, p, geom_vertex(g, i), &near);
        if (square < least) {
            least = square;
            position = length + distance(p, near);
        }
        length += segment_length(g, i);
        TRY(pace_add(&pace, 32));
    }
    return give(out, datum_float(length > 0 ? position / length : g->n == 2));
}

/* Cuts a line that is not empty down to the part between two fractions, which may be a point. */
static struct status *cut_line(struct arena *a, struct geom *line, double from, double to)
{
    struct geom old = *line;
    double length = geom_length(&old), start = from * length, end = to * length, passed = 0;
    TRY(geom_make(a, GEOM_LINE, &old, (size_t)old.n + 1, line));
    line->n = 0;
    for (size_t i = 1; i < old.n; i++) {
        struct vertex p = geom_vertex(&old, i - 1), q = geom_vertex(&old, i);
        double size = segment_length(&old, i), reached = passed + size;
        if (line->n == 0 && (start == passed || start < reached)) {
            append_unless_repeated(line,
                                   start == passed ? p : between(p, q, (start - passed) / size, 1));
        }
        if (line->n > 0 && end > passed) {
            append_unless_repeated(line,
                                   end >= reached ? q : between(p, q, (end - passed) / size, 1));
        }
        passed = reached;
    }
    if (line->n == 0) {
        append_unless_repeated(line, geom_vertex(&old, old.n - 1));
    }
    line->kind = line->n == 1 ? GEOM_POINT : GEOM_LINE;
    return NULL;
}

/* The members count as one line. If a piece is a point, the result is a GeometryCollection. */
static struct status *cut_lines(struct arena *a, struct geom *g, double from, double to)
{
    struct pace pace = {0};
    double length = geom_length(g), passed = 0;
    uint32_t kept = 0;
    for (size_t i = 0; i < g->n; i++) {
        struct geom line = g->parts[i];
        double start = passed / length;
        passed += geom_length(&line);
        double end = passed / length;
        TRY(pace_add(&pace, 32 * ((size_t)line.n + 1)));
        if (line.n == 0 || from > end || to < start) {
            continue;
        }
        TRY(cut_line(a, &line, from > start ? (from - start) / (end - start) : 0,
                     to < end ? (to - start) / (end - start) : 1));
        g->kind = line.kind == GEOM_POINT ? GEOM_COLLECTION : g->kind;
        g->parts[kept++] = line;
    }
    g->n = kept;
    return NULL;
}

GEOM_FUNC(fn_geom_line_substring)
{
    TRY(check_fraction(ctx, args, 1));
    TRY(check_fraction(ctx, args, 2));
    if (args[1].f > args[2].f) {
        return geom_error("a part of a line must not end before it starts");
    }
    if (g->kind != GEOM_MULTILINE) {
        TRY(geom_check_kind(ctx, 0, g, GEOM_LINE));
    }
    if (geom_is_empty(g)) {
        return give(out, DATUM_NULL);
    }
    TRY((g->kind == GEOM_LINE ? cut_line : cut_lines)(a, g, args[1].f, args[2].f));
    return geom_encode(ctx->arena, g, out);
}
