/*
 * The index on geometry and geography: which calls it serves, and which of its terms a search reads.
 *
 * The terms are cells of a quadtree, or for geography of an octree (spatial/index/cells.c). Each tells
 * roughly where its value lies. The *gap* of a term or a cell is a lower bound on its distance from
 * the value that is searched for, in steps of the grid. A *reach* is the largest gap that can matter.
 */
#ifndef SQL_SPATIAL_INDEX_H
#define SQL_SPATIAL_INDEX_H

#include "sql/spatial/versions.h"
#include "sql/terms.h"

/* It has no `of_condition`, because a cell_search takes its place. */
extern const struct term_class terms_of_spatial;

/* What a function says about its first two arguments. */
enum spatial_use {
    SPATIAL_NONE,
    SPATIAL_BOXES,    /* If it is true, their boxes of floats overlap, or both are empty. */
    SPATIAL_MEETS,    /* If it is true, they have a point in common, or both are empty. */
    SPATIAL_WITHIN,   /* If it is true, their distance is at most the third argument. */
    SPATIAL_DISTANCE, /* It is their distance. */
};
enum spatial_use spatial_use_of(const struct func_def *f);
/* Whether the result may depend on the version of GEOS, on that of PROJ, or on either. */
bool func_uses_geos(const struct func_def *f);
bool func_uses_proj(const struct func_def *f);
bool func_uses_spatial_library(const struct func_def *f);
/* What an index that calls such a function records: their versions, and the added grids. */
const char *spatial_library_versions(void);
#define SPATIAL_LIBRARIES spatial_library_versions()

/* The terms from `low` up to the last one that begins with `high`. */
struct term_range {
    struct slice low, high;
};

struct term_ranges {
    struct term_range *v; /* in any order, and they may overlap */
    int n;
};

/* The cells that a search has not read yet. At first that is the whole index. */
struct cell_search;

/* The type and its modifier are those of the indexed column. *out is NULL if the value has a
 * coordinate that is not finite, so that any row may match. */
struct status *cell_search_create(struct arena *a, type_oid type, int32_t typmod,
                                  enum spatial_use use, const struct datum *value,
                                  struct cell_search **out) STATUS_MUST_CHECK;
/* Every value within this distance, as a function of that use measures it, has a term within the reach. */
struct status *cell_search_reach(const struct cell_search *s, enum spatial_use use, double distance,
                                 double *out) STATUS_MUST_CHECK;
double cell_search_gap(const struct cell_search *s, struct slice term);
/* The smallest gap of the unread cells. It is infinite if there are none. */
double cell_search_unread_gap(const struct cell_search *s);

/* Chooses about `most` of the nearest unread cells within the reach, which then count as read. The
 * first call covers all of the reach. */
struct status *cell_search_take(struct cell_search *s, double reach, int most,
                                struct term_ranges *out) STATUS_MUST_CHECK;
/* Says that a read of the cells last taken has begun and stopped at these terms. Unless it has
 * advanced, a read of that length would stop there again. */
struct status *cell_search_put_back(struct cell_search *s, struct slice first, struct slice last,
                                    bool *out_has_advanced) STATUS_MUST_CHECK;
/* The terms from the value's own place on. The first of them tend to be near it. */
struct term_range cell_search_following(const struct cell_search *s);

#endif
