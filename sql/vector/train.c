/*
 * Training a tree: reservoir sampling, and then Lloyd's k-means algorithm.
 *
 * In many dimensions k-means tends to leave some lists nearly empty and others very long, and the
 * long ones make most searches slow. So between the rounds the centroids of the shortest lists are
 * moved to split the longest. Nothing here decides a stored form.
 */
#include "tree.h"

#include "base/check.h"
#include "base/scoped.h"
#include "base/turn.h"

#include <math.h>
#include <stdlib.h>

enum {
    SAMPLE_BYTES_MAX = 48 << 20,
    SAMPLE_POINTS_MAX = 1 << 18,
    ORIGIN_POINTS = 63,     /* The origin is the median of the first ones. */
    POINTS_A_LIST = 32,     /* Training uses no more than that, */
    POINTS_A_LIST_MIN = 12, /* and makes fewer lists if it has less. */
    TRAINED_POINTS_MIN = 8192,
    UNSEEN_SHARE = 16, /* One in so many points at least is left out of the training. */
    LISTS_A_GROUP = 64,
    ROUNDS = 8,
    SETTLING_ROUNDS = 2, /* The last ones split no list. */
    GROUP_ROUNDS = 4,
};

_Static_assert(VECTOR_LISTS_MAX / LISTS_A_GROUP <= TREE_GROUPS_MAX, "there is room for all groups");

struct vector_sample {
    struct arena *a;
    struct vector_tree tree;
    uint64_t random;
    uint64_t seen;
    int capacity;
    struct {
        struct rounded_point *v;
        int n, cap;
    } points;
    float *first; /* the points that wait for the origin; NULL once that is known */
};

/* SplitMix64 */
static uint64_t draw_below(struct vector_sample *s, uint64_t end)
{
    uint64_t z = s->random += UINT64_C(0x9E3779B97F4A7C15);
    z = (z ^ z >> 30) * UINT64_C(0xBF58476D1CE4E5B9);
    z = (z ^ z >> 27) * UINT64_C(0x94D049BB133111EB);
    return (z ^ z >> 31) % end;
}

/* ---- the sample ---- */

struct vector_sample *vector_sample_create(struct arena *a, const struct vector_space *s)
{
    struct vector_sample *sample = ARENA_NEW(a, struct vector_sample);
    sample->a = a;
    tree_init(a, s, &sample->tree);
    size_t fitting = SAMPLE_BYTES_MAX / (sample->tree.width * sizeof(int16_t));
    sample->capacity = fitting < SAMPLE_POINTS_MAX ? (int)fitting : SAMPLE_POINTS_MAX;
    sample->first = ARENA_ARRAY(a, float, ORIGIN_POINTS * sample->tree.dims);
    return sample;
}

static struct status *append_point(struct vector_sample *s, const float *point)
{
    TRY(ARENA_ROOM(s->a, &s->points));
    TRY(arena_reserve(s->a, s->tree.width * sizeof(int16_t)));
    struct rounded_point *p = &s->points.v[s->points.n++];
    p->v = ARENA_ARRAY(s->a, int16_t, s->tree.width);
    point_round(&s->tree, point, s->tree.origin, p);
    return NULL;
}

static int compare_floats(const void *x, const void *y)
{
    return (*(const float *)x > *(const float *)y) - (*(const float *)x < *(const float *)y);
}

static struct status *settle_origin(struct vector_sample *s)
{
    float column[ORIGIN_POINTS];
    const float *first = s->first;
    size_t dims = (size_t)s->tree.dims;
    s->first = NULL;
    for (size_t k = 0; k < dims; k++) {
        for (size_t i = 0; i < s->seen; i++) {
            column[i] = first[i * dims + k];
        }
        qsort(column, s->seen, sizeof(*column), compare_floats);
        s->tree.origin[k] = column[s->seen / 2];
    }
    for (size_t i = 0; i < s->seen; i++) {
        TRY(append_point(s, first + i * dims));
    }
    return NULL;
}

struct status *vector_sample_add(struct vector_sample *sample, const struct datum *value)
{
    float point[POINT_DIMS_MAX];
    uint64_t number = sample->seen++;
    if (sample->first != NULL) {
        point_of_value(&sample->tree, value, sample->first + number * (size_t)sample->tree.dims);
        return sample->seen == ORIGIN_POINTS ? settle_origin(sample) : NULL;
    }
    if (sample->points.n < sample->capacity) {
        point_of_value(&sample->tree, value, point);
        return append_point(sample, point);
    }
    uint64_t place = draw_below(sample, sample->seen);
    if (place < (uint64_t)sample->capacity) {
        point_of_value(&sample->tree, value, point);
        point_round(&sample->tree, point, sample->tree.origin, &sample->points.v[place]);
    }
    return NULL;
}

/* ---- k-means ---- */

/* Points, each of which belongs to one of k means. */
struct clustering {
    const struct vector_tree *tree;
    const struct rounded_point *points;
    int n, k;
    int *owners;  /* by point */
    int *counts;  /* by mean */
    float *means; /* k * dims */
};

static struct status *clustering_init(struct arena *a, const struct vector_tree *tree,
                                      const struct rounded_point *points, int n, int k,
                                      struct clustering *c)
{
    size_t floats = (size_t)k * (size_t)tree->dims;
    TRY(arena_reserve(a, floats * sizeof(float) + (size_t)n * sizeof(int)));
    *c = (struct clustering){.tree = tree, .points = points, .n = n, .k = k};
    c->owners = ARENA_ARRAY(a, int, n);
    c->counts = ARENA_ARRAY(a, int, k);
    c->means = ARENA_ARRAY(a, float, floats);
    return NULL;
}

static float *mean_at(const struct clustering *c, int i)
{
    return c->means + (size_t)i * (size_t)c->tree->dims;
}

static void add_point(const struct clustering *c, int point, float weight, float *mean)
{
    const struct rounded_point *p = &c->points[point];
    float factor = p->scale * weight;
    for (int i = 0; i < c->tree->dims; i++) {
        mean[i] += factor * (float)p->v[i];
    }
}

/* The points are in random order. */
static void seed_means(const struct clustering *c)
{
    for (int i = 0; i < c->k; i++) {
        add_point(c, (int)((int64_t)i * c->n / c->k), 1, mean_at(c, i));
    }
}

/* A mean without points stays where it is. */
static struct status *update_means(struct fiber *f, const struct clustering *c)
{
    memset(c->counts, 0, sizeof(*c->counts) * (size_t)c->k);
    for (int i = 0; i < c->n; i++) {
        if (c->counts[c->owners[i]]++ == 0) {
            memset(mean_at(c, c->owners[i]), 0, sizeof(float) * (size_t)c->tree->dims);
        }
    }
    for (int i = 0; i < c->n; i++) {
        add_point(c, i, 1 / (float)c->counts[c->owners[i]], mean_at(c, c->owners[i]));
        if (i % 1024 == 0) {
            TRY(turn_share(f));
        }
    }
    return NULL;
}

struct list_size {
    int list, count;
};

static int compare_sizes(const void *px, const void *py)
{
    const struct list_size *x = px;
    const struct list_size *y = py;
    return x->count != y->count ? x->count - y->count : x->list - y->list;
}

/* Puts mean `freed` beside mean `split`, so that the plane between them cuts its points. */
static void split_mean(const struct clustering *c, int split, int member, int freed)
{
    const float offset = 0.02F;
    float *mean = mean_at(c, split);
    float *other = mean_at(c, freed);
    for (int i = 0; i < c->tree->dims; i++) {
        other[i] = mean[i] * (1 - offset);
        mean[i] *= 1 + offset;
    }
    add_point(c, member, offset, other);
    add_point(c, member, -offset, mean);
}

static void balance(const struct clustering *c)
{
    SCOPED_ARENA(a);
    struct list_size *sizes = ARENA_ARRAY(a, struct list_size, c->k);
    int *members = ARENA_ARRAY(a, int, c->k);
    int usual = c->n / c->k;
    for (int i = 0; i < c->n; i++) {
        members[c->owners[i]] = i;
    }
    for (int i = 0; i < c->k; i++) {
        sizes[i] = (struct list_size){i, c->counts[i]};
    }
    qsort(sizes, (size_t)c->k, sizeof(*sizes), compare_sizes);
    for (int small = 0, large = c->k - 1;
         small < large && 3 * sizes[small].count < usual && 2 * sizes[large].count > 3 * usual;
         small++, large--) {
        split_mean(c, sizes[large].list, members[sizes[large].list], sizes[small].list);
    }
}

/* ---- the tree ---- */

static struct status *set_centroids(struct fiber *f, const struct clustering *c, const int *order,
                                    struct centroids *out)
{
    for (int i = 0; i < c->k; i++) {
        centroids_set(c->tree, out, i, mean_at(c, order != NULL ? order[i] : i));
        if (i % TURN_LOOK_EACH == 0) {
            TRY(turn_share(f));
        }
    }
    return NULL;
}

/* Clusters the centroids of the lists. groups->owners then tells the group of each. */
static struct status *find_groups(struct fiber *f, struct arena *a, struct vector_tree *tree,
                                  struct clustering *groups)
{
    struct rounded_point *points = ARENA_ARRAY(a, struct rounded_point, tree->lists.n);
    for (int i = 0; i < tree->lists.n; i++) {
        points[i] =
            (struct rounded_point){tree->lists.scales[i], tree->lists.v + (size_t)i * tree->width};
    }
    TRY(clustering_init(a, tree, points, tree->lists.n, tree->groups.n, groups));
    seed_means(groups);
    for (int round = 0; round < GROUP_ROUNDS; round++) {
        TRY(set_centroids(f, groups, NULL, &tree->groups));
        for (int i = 0; i < groups->n; i++) {
            groups->owners[i] = centroids_nearest(tree, &tree->groups, &points[i]);
            if (i % TURN_LOOK_EACH == 0) {
                TRY(turn_share(f));
            }
        }
        TRY(update_means(f, groups));
    }
    return set_centroids(f, groups, NULL, &tree->groups);
}

/* Makes the means the tree's lists, in the order of their groups: list i is mean out_order[i]. */
static struct status *build_tree(struct fiber *f, struct vector_tree *tree,
                                 const struct clustering *lists, int *out_order)
{
    SCOPED_ARENA(a);
    struct clustering groups;
    TRY(set_centroids(f, lists, NULL, &tree->lists));
    TRY(find_groups(f, a, tree, &groups));
    int *next = ARENA_ARRAY(a, int, groups.k);
    for (int g = 0; g < groups.k; g++) {
        next[g] = tree->group_starts[g];
        tree->group_starts[g + 1] = tree->group_starts[g] + groups.counts[g];
    }
    for (int i = 0; i < lists->k; i++) {
        out_order[next[groups.owners[i]]++] = i;
    }
    return set_centroids(f, lists, out_order, &tree->lists);
}

static struct status *run_rounds(struct fiber *f, struct arena *a, struct vector_tree *tree,
                                 const struct clustering *c)
{
    int *order = ARENA_ARRAY(a, int, c->k);
    seed_means(c);
    for (int round = 0; round < ROUNDS; round++) {
        TRY(build_tree(f, tree, c, order));
        for (int i = 0; i < c->n; i++) {
            c->owners[i] = order[tree_find_list(tree, &c->points[i])];
            if (i % TURN_LOOK_EACH == 0) {
                TRY(turn_share(f));
            }
        }
        TRY(update_means(f, c));
        if (round < ROUNDS - SETTLING_ROUNDS) {
            balance(c);
        }
    }
    return build_tree(f, tree, c, order);
}

static void shuffle(struct vector_sample *s)
{
    for (int i = s->points.n - 1; i > 0; i--) {
        uint64_t other = draw_below(s, (uint64_t)i + 1);
        struct rounded_point p = s->points.v[i];
        s->points.v[i] = s->points.v[other];
        s->points.v[other] = p;
    }
}

/* How likely two of so many points are in one list. */
static double collision_share(const int *counts, int k, int n)
{
    double pairs = 0;
    for (int i = 0; i < k; i++) {
        pairs += (double)counts[i] * (counts[i] - 1);
    }
    return n > 1 ? pairs / n / (n - 1) : 0;
}

/* Points that the training has not seen may spread less evenly than those that it has. */
static struct status *measure_crowding(struct fiber *f, const struct vector_sample *s,
                                       const struct clustering *c, double *out)
{
    int *counts = ARENA_ARRAY(s->a, int, c->k);
    int unseen = (int)fmin(s->points.n - c->n, TRAINED_POINTS_MIN);
    for (int i = 0; i < unseen; i++) {
        counts[tree_find_list(&s->tree, &s->points.v[c->n + i])]++;
        if (i % TURN_LOOK_EACH == 0) {
            TRY(turn_share(f));
        }
    }
    *out = (double)s->seen *
           fmax(collision_share(counts, c->k, unseen), collision_share(c->counts, c->k, c->n));
    return NULL;
}

struct status *vector_train(struct fiber *f, struct vector_sample *sample, int lists,
                            struct vector_training *out)
{
    struct arena *a = sample->a;
    struct vector_tree *tree = &sample->tree;
    struct clustering c;
    ASSERT(sample->seen > 0 && lists > 0 && lists <= VECTOR_LISTS_MAX);
    if (sample->first != NULL) {
        TRY(settle_origin(sample));
    }
    shuffle(sample);
    int k = (int)fmax(fmin(lists, floor((double)sample->points.n / POINTS_A_LIST_MIN)), 1);
    int most = sample->points.n - sample->points.n / UNSEEN_SHARE;
    int n = (int)fmin(most, fmax(k * POINTS_A_LIST, TRAINED_POINTS_MIN));
    TRY(clustering_init(a, tree, sample->points.v, n, k, &c));
    TRY(arena_reserve(a, 2 * (size_t)k * tree->width * sizeof(int16_t)));
    centroids_init(a, tree, k, &tree->lists);
    centroids_init(a, tree, (k + LISTS_A_GROUP - 1) / LISTS_A_GROUP, &tree->groups);
    tree->group_starts = ARENA_ARRAY(a, int, tree->groups.n + 1);
    TRY(run_rounds(f, a, tree, &c));

    SCOPED_BUF(bytes);
    tree_encode(tree, &bytes);
    *out = (struct vector_training){.tree = arena_copy(a, buf_slice(&bytes)), .lists = k};
    return measure_crowding(f, sample, &c, &out->crowding);
}
