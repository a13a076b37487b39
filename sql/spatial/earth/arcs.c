/*
 * See arcs.h.
 *
 * The arcs are kept in the order of the vertices, which keeps neighbours together, and each node of the
 * tree halves its range of them. A point is inside a polygon if the way from it to a fixed reference
 * point crosses the rings an odd number of times, or an even number if the polygon holds that point.
 */
#include "arcs.h"

#include "spatial/geography.h"
#include "text/pace.h"

#include <stdlib.h>

enum { LEAF_ARCS = 4, ARC_WORK = 64 };

/* It lies at no round longitude or latitude, so that no boundary passes through it in practice. */
static const struct vec3 reference = {
    {-0.39162734815602311, -0.53908412763390457, -0.7456650209775654}};

/* A point is an arc of no length, whose normal is zero. */
struct arc {
    struct arc_point from, to;
    struct vec3 normal;
    uint32_t polygon;     /* counted from 1; 0: it is not part of a ring */
    bool holds_reference; /* whether that polygon does */
    bool is_first;        /* of its point, line or ring */
};

struct arcs {
    struct arc *v;
    size_t n;
    struct sphere_box *boxes; /* The root is at 1, and the children of i are at 2i and 2i + 1. */
    struct sphere_box whole;  /* with the interiors */
    uint32_t polygons, holding_reference;
    bool has_nan;
};

struct node {
    size_t at, begin, end;
};

static struct node root_of(const struct arcs *s)
{
    return (struct node){1, 0, s->n};
}

static bool is_leaf(struct node n)
{
    return n.end - n.begin <= LEAF_ARCS;
}

static struct node child(struct node n, size_t side)
{
    size_t middle = (n.begin + n.end) / 2;
    return (struct node){2 * n.at + side, side == 0 ? n.begin : middle, side == 0 ? middle : n.end};
}

static double box_gap(const struct sphere_box *x, const struct sphere_box *y)
{
    struct vec3 gap;
    for (int k = 0; k < 3; k++) {
        double below = y->low[k] - x->high[k], above = x->low[k] - y->high[k];
        gap.v[k] = below > 0 ? below : above > 0 ? above : 0;
    }
    return vec3_length(gap);
}

static struct sphere_box box_at(struct vec3 p)
{
    return (struct sphere_box){{p.v[0], p.v[1], p.v[2]}, {p.v[0], p.v[1], p.v[2]}};
}

/* ---- building ---- */

/*
 * The signed triangles between the arcs and the reference's antipode add up to the area of the side
 * that lacks the reference. That is the larger side if half of the sum exceeds pi. Half of a triangle's
 * area is the argument of a complex number (Van Oosterom and Strackee, 1983).
 */
static struct status *ring_holds_reference(const struct arc *ring, size_t n, struct pace *pace,
                                           bool *out)
{
    double half_area = 0;
    for (size_t i = 0; i < n; i++) {
        struct vec3 a = vec3_add(ring[i].from.at, -1, reference);
        struct vec3 b = vec3_add(ring[i].to.at, -1, reference);
        half_area += atan2(vec3_dot(reference, vec3_cross(a, b)), vec3_dot(a, b));
        TRY(pace_add(pace, ARC_WORK));
    }
    *out = fabs(remainder(half_area, 4 * M_PI)) > M_PI;
    return NULL;
}

static struct status *add_run(struct arcs *s, const struct geom *run, uint32_t polygon,
                              struct pace *pace)
{
    const double *c = run->coords;
    struct arc_point first = {sphere_point(c[0], c[1]), c}, last = first;
    size_t count = run->n == 1 || (polygon != 0 && !geom_is_closed_2d(run)) ? run->n : run->n - 1;
    for (size_t i = 1; i <= count; i++) {
        c += geom_dims(run);
        struct arc_point next =
            i == run->n ? first : (struct arc_point){sphere_point(c[0], c[1]), c};
        if (sphere_are_antipodal(last.at, next.at)) {
            return geography_antipodal();
        }
        s->has_nan |= isunordered(last.at.v[0], next.at.v[0]);
        s->v[s->n++] =
            (struct arc){last, next, sphere_normal(last.at, next.at), polygon, false, i == 1};
        last = next;
        TRY(pace_add(pace, ARC_WORK));
    }
    return NULL;
}

static struct status *add_polygon(struct arcs *s, const struct geom *g, struct pace *pace)
{
    size_t begin = s->n;
    bool holds = false;
    struct sphere_box at_reference = box_at(reference);
    s->polygons++;
    for (size_t r = 0; r < g->n; r++) {
        size_t ring = s->n;
        if (g->parts[r].n > 0) {
            TRY(add_run(s, &g->parts[r], s->polygons, pace));
        }
        struct sphere_box box = SPHERE_BOX_EMPTY;
        for (size_t i = ring; i < s->n; i++) {
            sphere_box_add_arc(&box, s->v[i].from.at, s->v[i].to.at);
            TRY(pace_add(pace, ARC_WORK));
        }
        sphere_box_fill(&box);
        sphere_box_add_box(&s->whole, &box);
        bool ring_holds = false;
        if (box_gap(&box, &at_reference) == 0) {
            TRY(ring_holds_reference(s->v + ring, s->n - ring, pace, &ring_holds));
        }
        holds ^= ring_holds;
    }
    for (size_t i = begin; holds && i < s->n; i++) {
        s->v[i].holds_reference = true;
    }
    s->holding_reference += holds;
    return NULL;
}

static struct status *add_geometry(struct arcs *s, const struct geom *g, struct pace *pace)
{
    if (geom_is_collection(g)) {
        for (size_t i = 0; i < g->n; i++) {
            TRY(add_geometry(s, &g->parts[i], pace));
        }
        return NULL;
    }
    if (geom_is_empty(g)) {
        return NULL;
    }
    return g->kind == GEOM_POLYGON ? add_polygon(s, g, pace) : add_run(s, g, 0, pace);
}

static struct status *add_boxes(struct arcs *s, struct node n, struct pace *pace)
{
    struct sphere_box *box = &s->boxes[n.at];
    *box = SPHERE_BOX_EMPTY;
    for (size_t i = n.begin; is_leaf(n) && i < n.end; i++) {
        sphere_box_add_arc(box, s->v[i].from.at, s->v[i].to.at);
    }
    for (size_t side = 0; !is_leaf(n) && side < 2; side++) {
        TRY(add_boxes(s, child(n, side), pace));
        sphere_box_add_box(box, &s->boxes[2 * n.at + side]);
    }
    return pace_add(pace, 2 * (size_t)ARC_WORK);
}

struct status *arcs_make(struct arena *a, const struct geom *g, const struct arcs **out)
{
    size_t most = geom_count_vertices(g), boxes = most + 2;
    TRY(arena_reserve(a, sizeof(struct arcs) + most * sizeof(struct arc) +
                             boxes * sizeof(struct sphere_box)));
    struct arcs *s = arena_alloc(a, sizeof(*s));
    *s = (struct arcs){.v = arena_alloc(a, most * sizeof(*s->v)),
                       .boxes = arena_alloc(a, boxes * sizeof(*s->boxes)),
                       .whole = SPHERE_BOX_EMPTY};
    struct pace pace = {0};
    TRY(add_geometry(s, g, &pace));
    TRY(add_boxes(s, root_of(s), &pace));
    sphere_box_add_box(&s->whole, &s->boxes[1]);
    *out = s->n == 0 || s->has_nan ? NULL : s;
    return NULL;
}

/* ---- one arc ---- */

/* The point of the arc that is closest to p. */
static struct arc_point arc_closest(const struct arc *arc, struct vec3 p)
{
    struct vec3 from = vec3_add(p, -1, arc->from.at), to = vec3_add(p, -1, arc->to.at);
    if (vec3_dot(from, vec3_cross(arc->normal, arc->from.at)) > 0 &&
        vec3_dot(to, vec3_cross(arc->normal, arc->to.at)) < 0) {
        struct vec3 foot = vec3_cross(vec3_cross(arc->normal, p), arc->normal);
        if (vec3_dot(foot, foot) > SPHERE_TOUCH * SPHERE_TOUCH) {
            return (struct arc_point){vec3_unit(foot), NULL};
        }
    }
    return vec3_dot(from, from) <= vec3_dot(to, to) ? arc->from : arc->to;
}

/* Where the arc crosses the plane with this normal. A vertex in the plane counts as being behind it. */
static bool arc_crosses(const struct arc *arc, struct vec3 normal, struct vec3 *out)
{
    double from = vec3_dot(normal, arc->from.at), to = vec3_dot(normal, arc->to.at);
    if ((from > 0) == (to > 0)) {
        return false;
    }
    *out = vec3_unit(
        vec3_add(arc->from.at, from / (from - to), vec3_add(arc->to.at, -1, arc->from.at)));
    return true;
}

/* ---- interiors ---- */

struct ray {
    const struct arcs *s;
    struct vec3 from, normal;
    uint32_t polygon; /* the last one that was crossed */
    bool is_inside;   /* as far as that polygon's arcs have been seen */
    int64_t holding;  /* how many polygons hold `from` */
    struct pace *pace;
};

static struct status *cast_ray(struct ray *r, struct node n)
{
    const struct sphere_box *box = &r->s->boxes[n.at];
    double least = 0, most = 0;
    for (int k = 0; k < 3; k++) {
        double low = r->normal.v[k] * box->low[k], high = r->normal.v[k] * box->high[k];
        least += low < high ? low : high;
        most += low < high ? high : low;
    }
    if (least > SPHERE_TOUCH || most < -SPHERE_TOUCH) {
        return NULL;
    }
    if (!is_leaf(n)) {
        TRY(cast_ray(r, child(n, 0)));
        return cast_ray(r, child(n, 1));
    }
    for (const struct arc *arc = r->s->v + n.begin; arc < r->s->v + n.end; arc++) {
        struct vec3 at;
        if (arc->polygon != 0 && arc_crosses(arc, r->normal, &at) &&
            vec3_dot(vec3_cross(r->from, at), r->normal) > 0 &&
            vec3_dot(vec3_cross(at, reference), r->normal) > 0) {
            r->is_inside = !(arc->polygon == r->polygon ? r->is_inside : arc->holds_reference);
            r->polygon = arc->polygon;
            r->holding += r->is_inside ? 1 : -1;
        }
    }
    return pace_add(r->pace, ARC_WORK);
}

/* Whether p is inside a polygon of s. The answer is arbitrary for a point on a ring. */
static struct status *is_inside(const struct arcs *s, struct vec3 p, struct pace *pace, bool *out)
{
    struct sphere_box box = box_at(p);
    *out = false;
    if (s->polygons == 0 || box_gap(&s->whole, &box) > 0) {
        return NULL;
    }
    struct ray r = {s, p, sphere_normal(p, reference), .holding = s->holding_reference,
                    .pace = pace};
    TRY(cast_ray(&r, root_of(s)));
    *out = r.holding > 0;
    return NULL;
}

/* ---- distances ---- */

struct pair_search {
    const struct arcs *x, *y;
    double enough, limit;
    struct closest best;
    struct pace *pace;
};

static void consider(struct pair_search *q, struct arc_point on_x, struct arc_point on_y)
{
    double chord = vec3_distance(on_x.at, on_y.at);
    if (chord <= q->limit && chord < q->best.chord) {
        q->best = (struct closest){chord, {on_x, on_y}};
        q->limit = chord;
    }
}

/* Two arcs are closest where they cross, or else at an end of one of them. */
static void consider_arcs(struct pair_search *q, const struct arc *x, const struct arc *y)
{
    bool x_is_point = x->from.degrees == x->to.degrees,
         y_is_point = y->from.degrees == y->to.degrees;
    if (!y_is_point || x_is_point) {
        consider(q, x->from, arc_closest(y, x->from.at));
    }
    if (!x_is_point) {
        consider(q, arc_closest(x, y->from.at), y->from);
    }
    if (x_is_point || y_is_point) {
        return;
    }
    consider(q, x->to, arc_closest(y, x->to.at));
    consider(q, arc_closest(x, y->to.at), y->to);
    struct arc_point crossing = {0};
    if (arc_crosses(x, y->normal, &crossing.at)) {
        consider(q, crossing, arc_closest(y, crossing.at));
    }
}

static double box_size(const struct sphere_box *b)
{
    return b->high[0] - b->low[0] + b->high[1] - b->low[1] + b->high[2] - b->low[2];
}

/* Branch and bound. It splits the larger node, and visits the nearer half first. */
static struct status *search_nodes(struct pair_search *q, struct node x, struct node y, double gap)
{
    if (gap > q->limit + SPHERE_TOUCH || q->best.chord <= q->enough) {
        return NULL;
    }
    TRY(pace_add(q->pace, ARC_WORK));
    if (is_leaf(x) && is_leaf(y)) {
        for (size_t i = x.begin; i < x.end; i++) {
            for (size_t j = y.begin; j < y.end; j++) {
                consider_arcs(q, &q->x->v[i], &q->y->v[j]);
            }
        }
        return NULL;
    }
    bool splits_x =
        is_leaf(y) || (!is_leaf(x) && box_size(&q->x->boxes[x.at]) > box_size(&q->y->boxes[y.at]));
    struct node xs[2], ys[2];
    double gaps[2];
    for (size_t side = 0; side < 2; side++) {
        xs[side] = splits_x ? child(x, side) : x;
        ys[side] = splits_x ? y : child(y, side);
        gaps[side] = box_gap(&q->x->boxes[xs[side].at], &q->y->boxes[ys[side].at]);
    }
    size_t near = gaps[1] < gaps[0];
    TRY(search_nodes(q, xs[near], ys[near], gaps[near]));
    return search_nodes(q, xs[1 - near], ys[1 - near], gaps[1 - near]);
}

/* Sets *found if some point, line or ring of `inner` begins inside a polygon of `outer`. */
static struct status *find_start_inside(const struct arcs *outer, const struct arcs *inner,
                                        struct pace *pace, bool *found)
{
    for (size_t i = 0; outer->polygons > 0 && !*found && i < inner->n; i++) {
        if (inner->v[i].is_first) {
            TRY(is_inside(outer, inner->v[i].from.at, pace, found));
            TRY(pace_add(pace, ARC_WORK));
        }
    }
    return NULL;
}

struct status *arcs_closest(const struct arcs *x, const struct arcs *y, double enough, double limit,
                            struct closest *out)
{
    struct pace pace = {0};
    struct pair_search q = {x, y, enough, limit, {.chord = INFINITY}, &pace};
    bool overlaps = false;
    if (box_gap(&x->whole, &y->whole) == 0) {
        TRY(find_start_inside(x, y, &pace, &overlaps));
        TRY(find_start_inside(y, x, &pace, &overlaps));
    }
    q.best.chord = overlaps ? 0 : INFINITY;
    TRY(search_nodes(&q, root_of(x), root_of(y), box_gap(&x->boxes[1], &y->boxes[1])));
    *out = q.best;
    return NULL;
}

/* ---- covering ---- */

/*
 * The arcs of both geographies cut each other into pieces, and the sphere into faces. Each piece and
 * each face is wholly inside or outside the other geography, so one point of each decides: the middle
 * of a piece, and the points just beside it.
 */
struct cover_test {
    const struct arcs *x, *y;
    struct arena *arena;
    struct {
        struct cut {
            double chord; /* from the start of the arc */
            struct vec3 at;
        } *v;
        int n, cap;
    } cuts;
    bool is_covered;
    struct pace pace;
};

static struct status *holds_point(const struct arcs *s, struct vec3 p, struct pace *pace, bool *out)
{
    TRY(is_inside(s, p, pace, out));
    if (!*out) {
        struct arc arc = {.from = {p}, .to = {p}};
        struct sphere_box boxes[] = {box_at(p), box_at(p)};
        struct arcs point = {.v = &arc, .n = 1, .boxes = boxes};
        struct pair_search q = {&point, s, SPHERE_TOUCH, SPHERE_TOUCH, {.chord = INFINITY}, pace};
        TRY(search_nodes(&q, root_of(&point), root_of(s), box_gap(boxes, &s->boxes[1])));
        *out = q.best.chord <= SPHERE_TOUCH;
    }
    return NULL;
}

static struct status *require_point(struct cover_test *t, struct vec3 p)
{
    return t->is_covered ? holds_point(t->x, p, &t->pace, &t->is_covered) : NULL;
}

static struct status *add_cut(struct cover_test *t, const struct arc *arc, struct vec3 at)
{
    TRY(ARENA_ROOM(t->arena, &t->cuts));
    t->cuts.v[t->cuts.n++] = (struct cut){vec3_distance(arc->from.at, at), at};
    return NULL;
}

static struct status *find_cuts(struct cover_test *t, const struct arc *arc,
                                const struct sphere_box *box, const struct arcs *other,
                                struct node n)
{
    if (box_gap(box, &other->boxes[n.at]) > SPHERE_SLACK) {
        return NULL;
    }
    if (!is_leaf(n)) {
        TRY(find_cuts(t, arc, box, other, child(n, 0)));
        return find_cuts(t, arc, box, other, child(n, 1));
    }
    for (const struct arc *by = other->v + n.begin; by < other->v + n.end; by++) {
        struct vec3 at[] = {
            arc_closest(arc, by->from.at).at, arc_closest(arc, by->to.at).at, {{0}}};
        size_t count = arc_crosses(arc, by->normal, &at[2]) ? 3 : 2;
        for (size_t i = 0; i < count; i++) {
            if (vec3_distance(at[i], arc_closest(by, at[i]).at) <= SPHERE_TOUCH) {
                TRY(add_cut(t, arc, at[i]));
            }
        }
    }
    return pace_add(&t->pace, 8 * (size_t)ARC_WORK);
}

static int compare_cuts(const void *x, const void *y)
{
    double a = ((const struct cut *)x)->chord, b = ((const struct cut *)y)->chord;
    return (a > b) - (a < b);
}

static struct status *test_arc(struct cover_test *t, const struct arc *arc, bool is_of_y)
{
    struct sphere_box box = SPHERE_BOX_EMPTY;
    sphere_box_add_arc(&box, arc->from.at, arc->to.at);
    if (is_of_y) {
        TRY(require_point(t, arc->from.at));
    } else if (arc->polygon == 0 || box_gap(&box, &t->y->whole) > 0) {
        return NULL;
    }
    if (!t->is_covered || vec3_distance(arc->from.at, arc->to.at) <= SPHERE_TOUCH) {
        return NULL;
    }
    const struct arcs *other = is_of_y ? t->x : t->y;
    t->cuts.n = 0;
    TRY(add_cut(t, arc, arc->from.at));
    TRY(add_cut(t, arc, arc->to.at));
    TRY(find_cuts(t, arc, &box, other, root_of(other)));
    qsort(t->cuts.v, (size_t)t->cuts.n, sizeof(*t->cuts.v), compare_cuts);
    for (int i = 1; i < t->cuts.n; i++) {
        if (t->cuts.v[i].chord - t->cuts.v[i - 1].chord <= SPHERE_TOUCH) {
            continue;
        }
        struct vec3 middle = vec3_unit(vec3_add(t->cuts.v[i - 1].at, 1, t->cuts.v[i].at));
        if (is_of_y) {
            TRY(require_point(t, middle));
        }
        for (int side = -1; arc->polygon != 0 && side <= 1; side += 2) {
            struct vec3 beside = vec3_add(middle, side * SPHERE_SLACK, arc->normal);
            bool is_in_y;
            TRY(is_inside(t->y, beside, &t->pace, &is_in_y));
            if (is_in_y) {
                TRY(require_point(t, beside));
            }
        }
    }
    return NULL;
}

struct status *arcs_cover(const struct arcs *x, const struct arcs *y, bool *out)
{
    SCOPED_ARENA(a);
    struct cover_test t = {x, y, a, .is_covered = true};
    for (size_t i = 0; t.is_covered && i < y->n; i++) {
        TRY(test_arc(&t, &y->v[i], true));
        TRY(pace_add(&t.pace, ARC_WORK));
    }
    for (size_t i = 0; t.is_covered && y->polygons > 0 && i < x->n; i++) {
        TRY(test_arc(&t, &x->v[i], false));
        TRY(pace_add(&t.pace, ARC_WORK));
    }
    *out = t.is_covered;
    return NULL;
}
