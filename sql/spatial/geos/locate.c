/*
 * See locate.h. A point is in a ring if a ray from it to the right crosses an odd number of segments.
 * This runs in the server. Only a point within rounding error of a segment needs GEOS, and so a worker.
 */
#include "locate.h"

#include "base/check.h"
#include "geometry/extremes.h"

#include <float.h>
#include <math.h>

enum { LEAF_SEGMENTS = 16, SEGMENT_WORK = 4 };

struct y_range {
    double low, high;
};

struct ring {
    struct geom_box box;
    const struct geom *line;
    bool is_hole;
    /* A binary tree of the ranges of y, made at the first use. Node k has the children 2k and 2k + 1,
     * and the nodes from `leaves` on each cover LEAF_SEGMENTS consecutive segments. */
    struct y_range *tree;
    size_t leaves;
};

struct ray {
    struct subject *subject;
    const struct ring *ring;
    double x, y;
    bool is_inside, is_on_ring;
};

static struct status *list_rings(struct subject *s)
{
    struct arena *a = s->job.arena;
    bool is_single = s->tree.kind == GEOM_POLYGON;
    const struct geom *polygons = is_single ? &s->tree : s->tree.parts;
    size_t npolygons = is_single ? 1 : s->tree.n, count = 0;
    for (size_t i = 0; i < npolygons; i++) {
        count += polygons[i].n;
    }
    TRY(arena_reserve(a, count * sizeof(struct ring)));
    s->rings = ARENA_ARRAY(a, struct ring, count);
    for (size_t i = 0; i < npolygons; i++) {
        for (size_t k = 0; k < polygons[i].n && !geom_is_empty(&polygons[i]); k++) {
            struct ring r = {.line = &polygons[i].parts[k], .is_hole = k > 0};
            if (geom_box_of(r.line, &r.box)) {
                s->rings[s->nrings++] = r;
            }
            TRY(pace_add(&s->pace, 16 + r.line->n));
        }
    }
    return NULL;
}

/* Segment i ends at vertex i. The first one closes the ring, if that is open. */
static struct vertex start_of(const struct geom *line, size_t i)
{
    return geom_vertex(line, (i > 0 ? i : line->n) - 1);
}

static struct y_range range_of_both(struct y_range a, struct y_range b)
{
    return (struct y_range){a.low < b.low ? a.low : b.low, a.high > b.high ? a.high : b.high};
}

static struct status *make_tree(struct subject *s, struct ring *r)
{
    if (greater_of(greater_of(-r->box.xmin, r->box.xmax), greater_of(-r->box.ymin, r->box.ymax)) >
        GEOS_MAGNITUDE_MAX) {
        return geom_error("the magnitude of a coordinate is above 1e100");
    }
    r->leaves = (r->line->n + LEAF_SEGMENTS - 1) / LEAF_SEGMENTS;
    TRY(arena_reserve(s->job.arena, 2 * r->leaves * sizeof(struct y_range)));
    struct y_range *tree = ARENA_ARRAY(s->job.arena, struct y_range, 2 * r->leaves);
    for (size_t leaf = 0; leaf < r->leaves; leaf++) {
        size_t first = leaf * LEAF_SEGMENTS;
        double y = start_of(r->line, first).y;
        struct y_range range = {y, y};
        for (size_t i = first; i < first + LEAF_SEGMENTS && i < r->line->n; i++) {
            y = geom_vertex(r->line, i).y;
            range = range_of_both(range, (struct y_range){y, y});
        }
        tree[r->leaves + leaf] = range;
        TRY(pace_add(&s->pace, (size_t)LEAF_SEGMENTS * SEGMENT_WORK));
    }
    for (size_t k = r->leaves - 1; k > 0; k--) {
        tree[k] = range_of_both(tree[2 * k], tree[(2 * k) + 1]);
    }
    r->tree = tree;
    return NULL;
}

static void step_orientation(struct geos_job *j)
{
    const double *v = j->numbers;
    j->number = geos.OrientationIndex(j->h, v[0], v[1], v[2], v[3], v[4], v[5]);
}

/* The result is positive if the point is left of the line from p to q, and 0 if it is on it. */
static struct status *side_of(const struct ray *ray, struct vertex p, struct vertex q, double *out)
{
    const double rounding = 8 * DBL_EPSILON; /* well above the error of these operations */
    double left = (p.x - ray->x) * (q.y - ray->y), right = (p.y - ray->y) * (q.x - ray->x);
    *out = left - right;
    if (fabs(*out) <= (rounding * (fabs(left) + fabs(right))) + DBL_MIN) {
        struct geos_job *j = &ray->subject->job;
        const double numbers[] = {p.x, p.y, q.x, q.y, ray->x, ray->y};
        memcpy(j->numbers, numbers, sizeof(numbers));
        TRY(geos_job_run(j, step_orientation));
        *out = j->number;
    }
    return NULL;
}

/* Counts the crossings among the segments below a node of the tree. */
static struct status *cross(struct ray *ray, size_t node)
{
    const struct ring *r = ray->ring;
    double x = ray->x, y = ray->y;
    if (y < r->tree[node].low || y > r->tree[node].high) {
        return NULL;
    }
    if (node < r->leaves) {
        TRY(cross(ray, 2 * node));
        return cross(ray, (2 * node) + 1);
    }
    size_t first = (node - r->leaves) * LEAF_SEGMENTS;
    struct vertex q = start_of(r->line, first);
    for (size_t i = first; i < first + LEAF_SEGMENTS && i < r->line->n && !ray->is_on_ring; i++) {
        struct vertex p = q;
        q = geom_vertex(r->line, i);
        if ((p.y > y) != (q.y > y) && (p.x >= x || q.x >= x)) {
            double side;
            TRY(side_of(ray, p, q, &side));
            ray->is_on_ring = side == 0;
            ray->is_inside ^= (side > 0) == (q.y > y);
        } else if (q.y == y) {
            ray->is_on_ring = q.x == x || (p.y == y && (p.x <= x ? x <= q.x : q.x <= x));
        }
    }
    return pace_add(&ray->subject->pace, (size_t)LEAF_SEGMENTS * SEGMENT_WORK);
}

static struct status *is_in_ring(struct subject *s, struct ring *r, double x, double y,
                                 bool wants_interior, bool *out)
{
    struct ray ray = {.subject = s, .ring = r, .x = x, .y = y};
    if (r->tree == NULL) {
        TRY(make_tree(s, r));
        ASSERT(r->tree != NULL);
    }
    TRY(cross(&ray, 1));
    *out = ray.is_on_ring ? !wants_interior : ray.is_inside;
    return NULL;
}

struct status *locate_point(struct subject *s, double x, double y, bool wants_interior, bool *out)
{
    if (s->rings == NULL) {
        TRY(list_rings(s));
    }
    bool is_inside = false; /* of the current polygon, as far as its rings were seen */
    for (struct ring *r = s->rings; r < s->rings + s->nrings; r++) {
        if (is_inside && !r->is_hole) {
            break;
        }
        if (r->is_hole == is_inside && x >= r->box.xmin && x <= r->box.xmax && y >= r->box.ymin &&
            y <= r->box.ymax) {
            bool is_in;
            TRY(is_in_ring(s, r, x, y, wants_interior != r->is_hole, &is_in));
            is_inside = is_in != r->is_hole;
        }
    }
    *out = is_inside;
    return pace_add(&s->pace, 16 + s->nrings);
}
