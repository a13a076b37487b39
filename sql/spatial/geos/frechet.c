/* See frechet.h. This is the dynamic program of Eiter and Mannila, of whose table it keeps one row. */
#include "frechet.h"

#include "base/mem.h"
#include "geometry/extremes.h"

#include <math.h>

struct place {
    double x, y;
};

struct walk {
    struct place *vertices;
    size_t n, pieces;
};

static void add_vertices(struct walk *w, const struct geom *g)
{
    for (uint32_t i = 0; i < g->n; i++) {
        if (geom_has_parts(g)) {
            add_vertices(w, &g->parts[i]);
        } else {
            struct vertex v = geom_vertex(g, i);
            w->vertices[w->n++] = (struct place){v.x, v.y};
        }
    }
}

static struct walk walk_of(const struct geom *g, size_t pieces)
{
    struct walk w = {mem_alloc(geom_count_vertices(g) * sizeof(struct place)), 0, pieces};
    add_vertices(&w, g);
    return w;
}

static size_t count_places(const struct walk *w)
{
    return ((w->n - 1) * w->pieces) + 1;
}

static struct place place_at(const struct walk *w, size_t i)
{
    const struct place *from = &w->vertices[i / w->pieces];
    double piece = (double)(i % w->pieces), pieces = (double)w->pieces;
    return piece == 0 ? *from
                      : (struct place){from->x + (piece * ((from[1].x - from->x) / pieces)),
                                       from->y + (piece * ((from[1].y - from->y) / pieces))};
}

/* The row has the squares of the distances. */
static double distance_of_walks(const struct walk *longer, const struct walk *shorter)
{
    size_t width = count_places(shorter);
    double *row = mem_alloc(width * sizeof(*row));
    for (size_t k = 0; k < width; k++) {
        row[k] = INFINITY;
    }
    double left = INFINITY;
    for (size_t i = 0; i < count_places(longer); i++) {
        struct place p = place_at(longer, i);
        double diagonal = i == 0 ? 0 : INFINITY;
        left = INFINITY;
        for (size_t k = 0; k < width; k++) {
            struct place q = place_at(shorter, k);
            double dx = p.x - q.x, dy = p.y - q.y, above = row[k];
            left = greater_of((dx * dx) + (dy * dy), lesser_of(diagonal, lesser_of(above, left)));
            row[k] = left;
            diagonal = above;
        }
    }
    mem_free(row);
    return sqrt(left);
}

double frechet_distance(const struct geom *a, const struct geom *b, size_t pieces)
{
    struct walk x = walk_of(a, pieces), y = walk_of(b, pieces);
    double distance = x.n > y.n ? distance_of_walks(&x, &y) : distance_of_walks(&y, &x);
    mem_free(x.vertices);
    mem_free(y.vertices);
    return distance;
}

size_t frechet_bytes(size_t a_vertices, size_t b_vertices, size_t pieces)
{
    size_t fewer = a_vertices < b_vertices ? a_vertices : b_vertices;
    return ((a_vertices + b_vertices) * sizeof(struct place)) + (fewer * pieces * sizeof(double));
}
