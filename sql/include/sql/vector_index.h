/*
 * The arithmetic of vector indexes. router/catalog/vector_index.h describes their keys.
 *
 * A *tree* divides the space into *lists*, each with a centroid, and the lists into *groups*. A
 * value belongs to the list with the nearest centroid among those of its nearest groups. Its *code*
 * says roughly where in the list it lies: four bits for each dimension of a vector or halfvec, and
 * the value itself for a sparsevec or bit string. From a code a shard computes a *bound*, which the
 * distance to the query is very likely not below.
 *
 * The list and the code of a value are stored, and are computed again to delete its entry. They
 * depend on nothing but the tree and the value, on every processor and in every later release.
 */
#ifndef SQL_VECTOR_INDEX_H
#define SQL_VECTOR_INDEX_H

#include "base/fiber.h"
#include "sql/expr.h"

/* These numbers are stored. */
enum vector_metric {
    METRIC_NONE,
    METRIC_L2,
    METRIC_INNER_PRODUCT,
    METRIC_COSINE,
    METRIC_L1,
    METRIC_HAMMING,
    METRIC_JACCARD,
};

enum {
    VECTOR_LISTS_MAX = 32768,
    VECTOR_KEY_HEAD = 10, /* bytes of an entry's key: table id, index id, 1 + the list as u16 */
    FUNC_ID_VECTOR_BOUND = 14299, /* (the key of an entry, vector_query_encode()) to float8 */
};

/* The distance that the function computes, if it is that of an operator. */
enum vector_metric vector_metric_of(const struct func_def *f);

/* What an index is over. */
struct vector_space {
    type_oid type;
    int32_t dims;
    enum vector_metric metric;
};

/* False for values whose distance to everything is NULL, NaN or an error. They have no entry. */
bool vector_is_comparable(const struct vector_space *s, const struct datum *value);
/* 54000 if the value is too large for an entry. */
struct status *vector_check_indexable(type_oid type, const struct datum *value) STATUS_MUST_CHECK;

/* ---- training ---- */

/* A uniform sample of bounded size, in the arena. The values must be comparable. */
struct vector_sample;
struct vector_sample *vector_sample_create(struct arena *a, const struct vector_space *s);
struct status *vector_sample_add(struct vector_sample *sample,
                                 const struct datum *value) STATUS_MUST_CHECK;

struct vector_training {
    struct slice tree; /* its stored form, in the sample's arena */
    int lists;
    double crowding; /* how many of the values are in the list of a typical one */
};
/* Makes up to so many lists by k-means. The sample is not empty. f may be NULL. */
struct status *vector_train(struct fiber *f, struct vector_sample *sample, int lists,
                            struct vector_training *out) STATUS_MUST_CHECK;

/* ---- entries and queries ---- */

/* It lies in the arena, and is never changed. */
struct vector_tree;
struct status *vector_tree_decode(struct arena *a, const struct vector_space *s, struct slice bytes,
                                  const struct vector_tree **out) STATUS_MUST_CHECK;

/* Returns the list of a comparable value, and appends its code and then the code's size as u16. */
int vector_encode(const struct vector_tree *tree, const struct datum *value, struct buf *out);
/* What stands between the head of an entry's key and its code. It is empty if the key is damaged. */
struct slice vector_entry_row_key(struct slice key);

/* The search for a comparable value, in the arena. */
struct vector_query;
struct vector_query *vector_query_create(struct arena *a, const struct vector_tree *tree,
                                         const struct datum *value);
/* Fills `out` with the n lists that are most likely to have the nearest values, ascending. */
void vector_query_lists(struct vector_query *q, int n, int *out);
/* Appends what a shard needs to compute the bounds of the entries in these ascending lists. */
void vector_query_encode(const struct vector_query *q, const int *lists, int n, struct buf *out);

#endif
