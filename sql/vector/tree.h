/*
 * The k-means tree of sql/vector_index.h.
 *
 * It works on *points*. A point is a value as an array of floats: scaled to length 1 for the cosine
 * and Jaccard distances, and folded into fewer dimensions for long sparse vectors and bit strings.
 * To find centroids, a point is taken relative to the tree's origin and *rounded* to 16-bit
 * integers with a scale. Their inner products are exact, and twice as fast as those of floats.
 */
#ifndef SQL_VECTOR_TREE_H
#define SQL_VECTOR_TREE_H

#include "sql/vector_index.h"

enum {
    POINT_DIMS_MAX = 4000,
    TREE_GROUPS_MAX = 512,
};

/* n rounded points, each of `width` integers. */
struct centroids {
    int n;
    int16_t *v;
    float *scales;
    float *squares; /* of their lengths */
};

struct vector_tree {
    struct vector_space space;
    int dims;      /* of points */
    size_t width;  /* dims, filled up with zeros to a multiple of KERNEL_LANES */
    float *origin; /* dims */
    struct centroids lists, groups;
    int *group_starts; /* group g has the lists from [g] to before [g + 1] */
};

struct rounded_point {
    float scale;
    int16_t *v;
};

/* Sets all but the centroids and the groups. The origin is zero. */
void tree_init(struct arena *a, const struct vector_space *s, struct vector_tree *tree);
void centroids_init(struct arena *a, const struct vector_tree *tree, int n, struct centroids *out);
/* Makes centroid i the rounded form of the floats. */
void centroids_set(const struct vector_tree *tree, struct centroids *c, int i, const float *floats);

/* Fills tree->dims floats. */
void point_of_value(const struct vector_tree *tree, const struct datum *value, float *out);
/* Of the point less the origin, which may be NULL. out->v has room for tree->width. */
void point_round(const struct vector_tree *tree, const float *point, const float *origin,
                 struct rounded_point *out);

/* For the centroids from `first` to before `end`: the squared distance to the point less its own
 * square, or with is_product the negative inner product. out[0] is that of `first`. */
void centroids_score(const struct vector_tree *tree, const struct centroids *c, int first, int end,
                     const struct rounded_point *p, bool is_product, float *out);
int centroids_nearest(const struct vector_tree *tree, const struct centroids *c,
                      const struct rounded_point *p);
/* The list that the point belongs to. */
int tree_find_list(const struct vector_tree *tree, const struct rounded_point *p);

void tree_encode(const struct vector_tree *tree, struct buf *out);

#endif
