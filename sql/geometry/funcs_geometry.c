/* Operators, functions and casts of the geometric types. One function serves all types that have
 * its operator: the row of the call tells which they are. */
#include "figure.h"

#include "base/turn.h"
#include "extremes.h"

/* Defines a function whose n leading arguments are figures, f[0] and f[1] in its body. */
#define FIGURES(name, n)                                                                           \
    static struct status *name##_of(struct eval_ctx *ctx, struct figure *f, struct datum *out);    \
    FUNC(name)                                                                                     \
    {                                                                                              \
        struct figure f[2] = {{0}};                                                                \
        TRY(figure_args(ctx, args, (n), f));                                                       \
        return name##_of(ctx, f, out);                                                             \
    }                                                                                              \
    static struct status *name##_of(UNUSED struct eval_ctx *ctx, struct figure *f,                 \
                                    struct datum *out)

#define VALUE(name, result)                                                                        \
    FIGURES(name, nargs)                                                                           \
    {                                                                                              \
        *out = (result);                                                                           \
        return NULL;                                                                               \
    }
#define TEST(name, result) VALUE(name, datum_bool(result))

static struct status *put_point(struct eval_ctx *ctx, struct point p, struct datum *out)
{
    return figure_put(ctx->arena, &(struct figure){.type = TYPE_POINT, .n = 1, .points = &p}, out);
}

static struct status *put_box(struct eval_ctx *ctx, struct point p, struct point q,
                              struct datum *out)
{
    struct point corners[] = {p, q};
    return figure_put(ctx->arena, &(struct figure){.type = TYPE_BOX, .n = 2, .points = corners},
                      out);
}

/* ---- measures ---- */

VALUE(fn_figure_area,
      f->type == TYPE_PATH && !f->is_closed ? DATUM_NULL : datum_float(figure_area(f)))
VALUE(fn_figure_length, datum_float(figure_length(f)))
VALUE(fn_figure_width, datum_float(f->points[0].x - f->points[1].x))
VALUE(fn_figure_height, datum_float(f->points[0].y - f->points[1].y))
VALUE(fn_figure_radius, datum_float(f->third))
VALUE(fn_figure_diameter, datum_float(f->third * 2))
VALUE(fn_figure_points, datum_int(f->n))
VALUE(fn_figure_slope, datum_float(points_slope(*f[0].points, *f[1].points)))
TEST(fn_figure_is_closed, f->is_closed)
TEST(fn_figure_is_open, !f->is_closed)

/* p[0] of a point or a line is a number, of a box or a segment a point. */
FUNC(fn_figure_part)
{
    uint32_t size = ctx->call->func->result == TYPE_POINT ? 16 : 8;
    if (args[1].i < 0 || args[1].i >= args->len / size) {
        *out = DATUM_NULL;
        return NULL;
    }
    return type_recv(ctx->arena, NULL, ctx->call->func->result, -1,
                     slice_make(args->p + args[1].i * size, size), out);
}

/* SET p[0] = value: a NULL changes nothing, and stays one. */
FUNC(fn_figure_with_part)
{
    const struct func_def *func = ctx->call->func;
    size_t size = func->args[2] == TYPE_POINT ? 16 : 8;
    *out = args[0];
    if (args[1].is_null) {
        return status_sql(INVALID, "22004", "array subscript in assignment must not be null");
    }
    if (args[0].is_null || args[2].is_null) {
        return NULL;
    }
    if ((uint64_t)args[1].i >= args->len / size) {
        return status_sql(INVALID, "2202E", "array subscript out of range");
    }
    size_t at = (size_t)args[1].i * size;
    struct buf b = {0};
    buf_put(&b, args->p, at);
    type_send(NULL, func->args[2], &args[2], &b);
    buf_put(&b, args->p + at + size, args->len - at - size);
    struct status *st = type_recv(ctx->arena, NULL, func->result, -1, buf_slice(&b), out);
    buf_deinit(&b);
    return st;
}

/* ---- comparisons ---- */

static double size_of(const struct figure *f)
{
    return f->type == TYPE_PATH ? f->n : f->type == TYPE_LSEG ? figure_length(f) : figure_area(f);
}

TEST(fn_figure_eq, nearly(size_of(f), size_of(f + 1)))
TEST(fn_figure_ne, fabs(size_of(f) - size_of(f + 1)) > FIGURE_EPSILON)
TEST(fn_figure_lt, below(size_of(f), size_of(f + 1)))
TEST(fn_figure_le, at_most(size_of(f), size_of(f + 1)))
TEST(fn_figure_gt, below(size_of(f + 1), size_of(f)))
TEST(fn_figure_ge, at_most(size_of(f + 1), size_of(f)))

static bool has_same_points(const struct figure *f, int start, int step)
{
    bool is_same = f[0].n == f[1].n;
    for (int i = 0; i < f->n && is_same; i++) {
        is_same = points_are_same(f[0].points[i], f[1].points[(start + step * i + f->n) % f->n]);
    }
    return is_same;
}

static bool is_same_line(struct line l, struct line m)
{
    double scale = !nearly(m.a, 0) ? l.a / m.a : l.b / m.b;
    return nearly(l.a, scale * m.a) && nearly(l.b, scale * m.b) && nearly(l.c, scale * m.c);
}

TEST(fn_figure_same, has_same_points(f, 0, 1) && nearly(f[0].third, f[1].third))
TEST(fn_figure_differs, !has_same_points(f, 0, 1))
TEST(fn_line_same, is_same_line(figure_line(f), figure_line(f + 1)))

/* From any corner, in either direction. */
FIGURES(fn_polygon_same, 2)
{
    *out = datum_bool(false);
    for (int start = 0; start < f->n && out->i == 0; start++) {
        *out = datum_bool(has_same_points(f, start, 1) || has_same_points(f, start, -1));
        TRY(turn_share_here());
    }
    return NULL;
}

/* ---- positions, by the boxes around them ---- */

TEST(fn_figure_left, below(figure_box(f).high.x, figure_box(f + 1).low.x))
TEST(fn_figure_right, below(figure_box(f + 1).high.x, figure_box(f).low.x))
TEST(fn_figure_below, below(figure_box(f).high.y, figure_box(f + 1).low.y))
TEST(fn_figure_above, below(figure_box(f + 1).high.y, figure_box(f).low.y))
TEST(fn_figure_below_eq, at_most(figure_box(f).high.y, figure_box(f + 1).low.y))
TEST(fn_figure_above_eq, at_most(figure_box(f + 1).high.y, figure_box(f).low.y))
TEST(fn_figure_overleft, at_most(figure_box(f).high.x, figure_box(f + 1).high.x))
TEST(fn_figure_overright, at_most(figure_box(f + 1).low.x, figure_box(f).low.x))
TEST(fn_figure_overbelow, at_most(figure_box(f).high.y, figure_box(f + 1).high.y))
TEST(fn_figure_overabove, at_most(figure_box(f + 1).low.y, figure_box(f).low.y))

/* ---- directions ---- */

/* Along a line or a segment, or from a point to the next figure. */
static struct point direction(const struct figure *f)
{
    struct point p = f->points[0], q = f->type == TYPE_POINT ? f[1].points[0] : f->points[f->n - 1];
    return f->type == TYPE_LINE ? (struct point){-p.y, p.x} : (struct point){q.x - p.x, q.y - p.y};
}

static bool has_angle(const struct figure *f, bool is_right)
{
    struct point origin = {0, 0}, d = direction(f + 1);
    return nearly(points_slope(direction(f), origin),
                  points_slope(is_right ? (struct point){-d.y, d.x} : d, origin));
}

TEST(fn_figure_horizontal, nearly(direction(f).y, 0))
TEST(fn_figure_vertical, nearly(direction(f).x, 0))
TEST(fn_figure_parallel, has_angle(f, false))
TEST(fn_figure_perpendicular, has_angle(f, true))

/* ---- two figures ---- */

FIGURES(fn_figure_meets, 2)
{
    bool is = false;
    TRY(figures_meet(f, f + 1, &is));
    *out = datum_bool(is);
    return NULL;
}

FIGURES(fn_figure_contains, 2)
{
    bool is = false, is_turned = ctx->call->func->op[0] == '<';
    TRY(figure_contains(ctx->arena, &f[is_turned], &f[!is_turned], &is));
    *out = datum_bool(is);
    return NULL;
}

FIGURES(fn_figure_distance, 2)
{
    struct nearest n;
    TRY(figure_nearest(f, f + 1, &n));
    *out = datum_float(n.distance);
    return NULL;
}

FIGURES(fn_figure_closest, 2)
{
    struct nearest n;
    TRY(figure_nearest(f, f + 1, &n));
    bool is_parallel = f[0].type != TYPE_POINT && f[1].type == TYPE_LSEG && has_angle(f, false);
    *out = DATUM_NULL;
    return is_parallel || isnan(n.distance) ? NULL : put_point(ctx, n.at, out);
}

FIGURES(fn_figure_crossing, 2)
{
    struct point at;
    *out = DATUM_NULL;
    return figures_cross(f, f + 1, &at) ? put_point(ctx, at, out) : NULL;
}

FIGURES(fn_box_common, 2)
{
    struct box x = figure_box(f), y = figure_box(f + 1);
    bool meets = false;
    TRY(figures_meet(f, f + 1, &meets));
    *out = DATUM_NULL;
    struct point high = {lesser_of(y.high.x, x.high.x), lesser_of(y.high.y, x.high.y)};
    struct point low = {greater_of(y.low.x, x.low.x), greater_of(y.low.y, x.low.y)};
    return meets ? put_box(ctx, high, low, out) : NULL;
}

/* The points of both, as the call's type: box(p, q), line(p, q), bound_box(), path + path. */
FIGURES(fn_figure_join, 2)
{
    type_oid type = ctx->call->func->result;
    struct figure all = {0};
    *out = DATUM_NULL;
    TRY(figure_create(ctx->arena, type == TYPE_LINE ? TYPE_LSEG : type,
                      (size_t)f[0].n + (size_t)f[1].n, &all));
    for (int i = 0; i < all.n; i++) {
        all.points[i] = i < f->n ? f[0].points[i] : f[1].points[i - f->n];
    }
    TRY(type == TYPE_LINE ? figure_to_line(&all, "22023") : NULL);
    return f[0].is_closed || f[1].is_closed ? NULL : figure_put(ctx->arena, &all, out);
}

/* ---- + - * / by a point, as of complex numbers ---- */

static struct point moved(struct point p, char op, struct point by)
{
    double norm = by.x * by.x + by.y * by.y;
    switch (op) {
    case '+':
        return (struct point){p.x + by.x, p.y + by.y};
    case '-':
        return (struct point){p.x - by.x, p.y - by.y};
    case '*':
        return (struct point){p.x * by.x - p.y * by.y, p.x * by.y + p.y * by.x};
    default:
        return (struct point){(p.x * by.x + p.y * by.y) / norm, (p.y * by.x - p.x * by.y) / norm};
    }
}

static bool is_finite(struct point p)
{
    return isfinite(p.x) && isfinite(p.y);
}

FIGURES(fn_figure_move, 2)
{
    char op = ctx->call->func->op[0];
    struct point by = f[1].points[0];
    double scale = points_distance(by, (struct point){0, 0});
    if (op == '/' && scale == 0) {
        return status_sql(INVALID, "22012", "division by zero");
    }
    for (int i = 0; i < f->n; i++) {
        struct point p = moved(f->points[i], op, by);
        if (!is_finite(p) && is_finite(f->points[i]) && is_finite(by)) {
            return status_sql(INVALID, "22003", "value out of range: overflow");
        }
        f->points[i] = p;
    }
    if (f->type == TYPE_CIRCLE) {
        f->third = op == '*' ? f->third * scale : op == '/' ? f->third / scale : f->third;
    }
    return figure_put(ctx->arena, f, out);
}

/* ---- making one of another ---- */

FUNC(fn_point_make)
{
    return put_point(ctx, (struct point){args[0].f, args[1].f}, out);
}

FIGURES(fn_figure_center, 1)
{
    return put_point(ctx, figure_center(f), out);
}

/* The same points as the call's type; a box is the one around them. */
FIGURES(fn_figure_retype, 1)
{
    f->type = ctx->call->func->result;
    return f->type == TYPE_POLYGON && !f->is_closed
               ? status_sql(INVALID, "22023", "open path cannot be converted to polygon")
               : figure_put(ctx->arena, f, out);
}

FIGURES(fn_path_close, 1)
{
    f->is_closed = true;
    return figure_put(ctx->arena, f, out);
}

FIGURES(fn_path_open, 1)
{
    f->is_closed = false;
    return figure_put(ctx->arena, f, out);
}

FIGURES(fn_box_in_circle, 1)
{
    f->third /= sqrt(2.0);
    return put_box(ctx, figure_box(f).high, figure_box(f).low, out);
}

FIGURES(fn_box_polygon, 1)
{
    struct point corners[4];
    for (int i = 0; i < 4; i++) {
        corners[i] = figure_edge(f, i).from;
    }
    return figure_put(ctx->arena, &(struct figure){.type = TYPE_POLYGON, .n = 4, .points = corners},
                      out);
}

/* circle(point, radius); or with the mean distance of a figure's corners from its center. */
FUNC(fn_circle_make)
{
    struct figure f = {0};
    TRY(figure_args(ctx, args, 1, &f));
    struct point center = figure_center(&f);
    int n = f.type == TYPE_POLYGON ? f.n : 1;
    double sum = 0;
    for (int i = 0; i < n; i++) {
        sum += points_distance(f.points[i], center);
    }
    f = (struct figure){
        .type = TYPE_CIRCLE, .n = 1, .points = &center, .third = nargs > 1 ? args[1].f : sum / n};
    return figure_put(ctx->arena, &f, out);
}

/* polygon([corners,] circle) */
FUNC(fn_circle_polygon)
{
    struct figure circle = {0}, f = {0};
    int64_t n = nargs > 1 ? args[0].i : 12;
    TRY(figure_get(ctx->arena, TYPE_CIRCLE, datum_slice(&args[nargs - 1]), &circle));
    if (nearly(circle.third, 0)) {
        return status_new(UNSUPPORTED, "cannot convert circle with radius zero to polygon");
    }
    if (n < 2) {
        return status_sql(INVALID, "22023", "must request at least 2 points");
    }
    TRY(figure_create(ctx->arena, TYPE_POLYGON, (size_t)n, &f));
    for (int i = 0; i < f.n; i++) {
        double angle = 2 * M_PI / f.n * i;
        f.points[i] = (struct point){circle.points->x - circle.third * cos(angle),
                                     circle.points->y + circle.third * sin(angle)};
        TRY(i % BATCH_ROWS == 0 ? turn_share_here() : NULL);
    }
    return figure_put(ctx->arena, &f, out);
}
