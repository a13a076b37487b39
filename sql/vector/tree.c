/*
 * See tree.h. Every constant and every rounding in this file decides where entries are stored.
 *
 * The stored form of a tree:
 *   version u8 = 1 | dims u32 | lists u32 | groups u32 | origin, a float for each dimension
 *   | the end of each group u32 | the centroids of the groups | the centroids of the lists
 *   centroid = scale, a float | an i16 for each dimension
 */
#include "tree.h"

#include "kernels.h"
#include "value.h"

#include "base/check.h"

#include <math.h>

enum {
    TREE_VERSION = 1,
    LISTS_COMPARED = 1024, /* A value's list is the nearest of at least so many. */
    SCORED_AT_ONCE = 256,
    FOLDED_SPARSE_DIMS = 1024,
    FOLDED_BIT_DIMS = 2048,
};

/* Sums of the squares of larger elements would overflow. */
#define ELEMENT_MAX 1e15F

void tree_init(struct arena *a, const struct vector_space *s, struct vector_tree *tree)
{
    int most = s->type == TYPE_SPARSEVEC ? FOLDED_SPARSE_DIMS
               : s->type == TYPE_BIT     ? FOLDED_BIT_DIMS
                                         : s->dims;
    *tree = (struct vector_tree){.space = *s, .dims = s->dims < most ? s->dims : most};
    ASSERT(tree->dims > 0 && tree->dims <= POINT_DIMS_MAX);
    tree->width = ((size_t)tree->dims + KERNEL_LANES - 1) / KERNEL_LANES * KERNEL_LANES;
    tree->origin = ARENA_ARRAY(a, float, tree->dims);
}

/* ---- points ---- */

static float limited(float v)
{
    return v > ELEMENT_MAX ? ELEMENT_MAX : v >= -ELEMENT_MAX ? v : -ELEMENT_MAX;
}

/* Dimensions beyond those of a point are added to others, with signs that look random. That keeps
 * inner products and distances on average. */
static void fold(const struct vector_tree *tree, uint32_t index, float v, float *point)
{
    if (index < (uint32_t)tree->dims) {
        point[index] += v;
        return;
    }
    uint64_t hash = index * UINT64_C(0x9E3779B97F4A7C15);
    hash = (hash ^ hash >> 32) * UINT64_C(0xD6E8FEB86659FD93);
    point[(hash >> 33) % (uint64_t)tree->dims] += (hash >> 32 & 1) != 0 ? v : -v;
}

static void normalize(float *point, int dims)
{
    double sum = 0;
    for (int i = 0; i < dims; i++) {
        sum += (double)point[i] * (double)point[i];
    }
    double factor = sum > 0 ? 1 / sqrt(sum) : 0;
    for (int i = 0; i < dims; i++) {
        point[i] = (float)((double)point[i] * factor);
    }
}

void point_of_value(const struct vector_tree *tree, const struct datum *value, float *out)
{
    const struct vector_space *s = &tree->space;
    size_t dims = (size_t)tree->dims;
    ASSERT(vector_dims(s->type, value) == s->dims);
    memset(out, 0, sizeof(*out) * dims);
    if (s->type == TYPE_VECTOR) {
        for (size_t i = 0; i < dims; i++) {
            out[i] = limited(stored_float(value->p + 4 * i));
        }
    } else if (s->type == TYPE_HALFVEC) {
        for (size_t i = 0; i < dims; i++) {
            out[i] = stored_half(value->p + 2 * i);
        }
    } else if (s->type == TYPE_SPARSEVEC) {
        for (int i = 0; i < sparse_count(value); i++) {
            fold(tree, (uint32_t)sparse_index(value, i), limited(sparse_element(value, i)), out);
        }
    } else {
        for (int i = 0; i < s->dims; i++) {
            if ((value->p[i / BITS_A_BYTE] & 0x40 >> i % BITS_A_BYTE) != 0) {
                fold(tree, (uint32_t)i, 1, out);
            }
        }
    }
    if (s->metric == METRIC_COSINE || s->metric == METRIC_JACCARD) {
        normalize(out, tree->dims);
    }
}

/* The largest integer of a rounded point. No inner product overflows an int32_t with it. */
static int rounded_max(const struct vector_tree *tree)
{
    int most = (int)sqrt((double)INT32_MAX / tree->dims);
    return most < INT16_MAX ? most : INT16_MAX;
}

void point_round(const struct vector_tree *tree, const float *point, const float *origin,
                 struct rounded_point *out)
{
    uint32_t largest_bits = 0; /* Positive floats compare as their bits do. */
    for (int i = 0; i < tree->dims; i++) {
        uint32_t bits =
            bits_of_float(origin != NULL ? point[i] - origin[i] : point[i]) & ~FLOAT_SIGN;
        largest_bits = bits > largest_bits ? bits : largest_bits;
    }
    float largest = float_of_bits(largest_bits);
    float most = (float)rounded_max(tree);
    float factor = largest > 1e-30F ? most / largest : 0;
    out->scale = largest / most;
    memset(out->v, 0, sizeof(*out->v) * tree->width);
    for (int i = 0; i < tree->dims; i++) {
        float shifted = origin != NULL ? point[i] - origin[i] : point[i];
        out->v[i] = (int16_t)(shifted * factor + copysignf(0.5F, shifted));
    }
}

/* ---- centroids ---- */

void centroids_init(struct arena *a, const struct vector_tree *tree, int n, struct centroids *out)
{
    enum { CACHE_LINE = 64 };
    uint8_t *room = arena_zalloc(a, sizeof(int16_t) * tree->width * (size_t)n + CACHE_LINE);
    out->n = n;
    out->v = (void *)(room + (CACHE_LINE - (uintptr_t)room % CACHE_LINE));
    out->scales = ARENA_ARRAY(a, float, n);
    out->squares = ARENA_ARRAY(a, float, n);
}

static void set_scale(const struct vector_tree *tree, struct centroids *c, int i, float scale)
{
    const int16_t *v = c->v + (size_t)i * tree->width;
    int32_t square;
    vector_kernels()->products(v, v, 1, tree->width, &square);
    c->scales[i] = scale;
    c->squares[i] = scale * scale * (float)square;
}

void centroids_set(const struct vector_tree *tree, struct centroids *c, int i, const float *floats)
{
    struct rounded_point p = {.v = c->v + (size_t)i * tree->width};
    point_round(tree, floats, NULL, &p);
    set_scale(tree, c, i, p.scale);
}

void centroids_score(const struct vector_tree *tree, const struct centroids *c, int first, int end,
                     const struct rounded_point *p, bool is_product, float *out)
{
    int32_t products[SCORED_AT_ONCE];
    for (int at = first; at < end; at += SCORED_AT_ONCE) {
        int n = end - at < SCORED_AT_ONCE ? end - at : SCORED_AT_ONCE;
        vector_kernels()->products(p->v, c->v + (size_t)at * tree->width, (size_t)n, tree->width,
                                   products);
        for (int i = 0; i < n; i++) {
            float product = p->scale * c->scales[at + i] * (float)products[i];
            out[at - first + i] = is_product ? -product : c->squares[at + i] - 2 * product;
        }
    }
}

struct nearest_centroid {
    int index;
    float score;
};

static void look_at(const struct vector_tree *tree, const struct centroids *c, int first, int end,
                    const struct rounded_point *p, struct nearest_centroid *best)
{
    float scores[SCORED_AT_ONCE] = {0};
    for (int at = first; at < end; at += SCORED_AT_ONCE) {
        int n = end - at < SCORED_AT_ONCE ? end - at : SCORED_AT_ONCE;
        centroids_score(tree, c, at, at + n, p, false, scores);
        for (int i = 0; i < n; i++) {
            if (scores[i] < best->score) {
                *best = (struct nearest_centroid){at + i, scores[i]};
            }
        }
    }
}

int centroids_nearest(const struct vector_tree *tree, const struct centroids *c,
                      const struct rounded_point *p)
{
    struct nearest_centroid best = {0, INFINITY};
    look_at(tree, c, 0, c->n, p, &best);
    return best.index;
}

int tree_find_list(const struct vector_tree *tree, const struct rounded_point *p)
{
    if (tree->lists.n <= LISTS_COMPARED) {
        return centroids_nearest(tree, &tree->lists, p);
    }
    float scores[TREE_GROUPS_MAX] = {0};
    struct nearest_centroid best = {0, INFINITY};
    centroids_score(tree, &tree->groups, 0, tree->groups.n, p, false, scores);
    for (int step = 0, compared = 0; step < tree->groups.n && compared < LISTS_COMPARED; step++) {
        int next = 0;
        for (int g = 1; g < tree->groups.n; g++) {
            next = scores[g] < scores[next] ? g : next;
        }
        scores[next] = INFINITY;
        look_at(tree, &tree->lists, tree->group_starts[next], tree->group_starts[next + 1], p,
                &best);
        compared += tree->group_starts[next + 1] - tree->group_starts[next];
    }
    return best.index;
}

/* ---- the stored form ---- */

static void put_centroids(const struct vector_tree *tree, const struct centroids *c,
                          struct buf *out)
{
    for (int i = 0; i < c->n; i++) {
        buf_put_u32(out, bits_of_float(c->scales[i]));
        for (int k = 0; k < tree->dims; k++) {
            buf_put_u16(out, (uint16_t)c->v[(size_t)i * tree->width + (size_t)k]);
        }
    }
}

void tree_encode(const struct vector_tree *tree, struct buf *out)
{
    buf_put_u8(out, TREE_VERSION);
    buf_put_u32(out, (uint32_t)tree->dims);
    buf_put_u32(out, (uint32_t)tree->lists.n);
    buf_put_u32(out, (uint32_t)tree->groups.n);
    for (int i = 0; i < tree->dims; i++) {
        buf_put_u32(out, bits_of_float(tree->origin[i]));
    }
    for (int g = 0; g < tree->groups.n; g++) {
        buf_put_u32(out, (uint32_t)tree->group_starts[g + 1]);
    }
    put_centroids(tree, &tree->groups, out);
    put_centroids(tree, &tree->lists, out);
}

static bool read_centroids(struct arena *a, const struct vector_tree *tree, struct reader *r, int n,
                           struct centroids *out)
{
    int most = rounded_max(tree);
    centroids_init(a, tree, n, out);
    for (int i = 0; i < n; i++) {
        float scale = float_of_bits(read_u32(r));
        for (int k = 0; k < tree->dims; k++) {
            int16_t v = (int16_t)read_u16(r);
            if (v > most || v < -most) {
                return false;
            }
            out->v[(size_t)i * tree->width + (size_t)k] = v;
        }
        set_scale(tree, out, i, scale);
    }
    return true;
}

static bool read_tree(struct arena *a, struct reader *r, struct vector_tree *tree)
{
    bool is_known = read_u8(r) == TREE_VERSION && read_u32(r) == (uint32_t)tree->dims;
    uint32_t lists = read_u32(r);
    uint32_t groups = read_u32(r);
    if (!is_known || lists == 0 || lists > VECTOR_LISTS_MAX || groups == 0 ||
        groups > TREE_GROUPS_MAX || (size_t)lists * (size_t)tree->dims > reader_left(r)) {
        return false;
    }
    for (int i = 0; i < tree->dims; i++) {
        tree->origin[i] = float_of_bits(read_u32(r));
    }
    tree->group_starts = ARENA_ARRAY(a, int, groups + 1);
    for (uint32_t g = 0; g < groups; g++) {
        uint32_t end = read_u32(r);
        if (end > lists || (int)end < tree->group_starts[g]) {
            return false;
        }
        tree->group_starts[g + 1] = (int)end;
    }
    return read_centroids(a, tree, r, (int)groups, &tree->groups) &&
           read_centroids(a, tree, r, (int)lists, &tree->lists);
}

struct status *vector_tree_decode(struct arena *a, const struct vector_space *s, struct slice bytes,
                                  const struct vector_tree **out)
{
    struct vector_tree *tree = ARENA_NEW(a, struct vector_tree);
    struct reader r;
    reader_init(&r, bytes);
    tree_init(a, s, tree);
    if (!read_tree(a, &r, tree)) {
        return status_new(CORRUPT, "the centroids of a vector index are damaged");
    }
    *out = tree;
    return reader_finish(&r, "the centroids of a vector index");
}
