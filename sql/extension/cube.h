/*
 * cube: a point, or a box between two opposite corners, in up to 100 dimensions.
 *
 * A value is stored in its binary wire form, with its corners as they were given:
 *
 *   dimensions u32, with the highest bit set for a point | first corner | second corner, unless it
 *   is a point                                             each coordinate is a big-endian float8
 *
 * '(1),(2)' equals '(2),(1)', so cubes have a value class of their own. They sort by their lower
 * bounds, then by their upper bounds, and then by their dimensions; missing coordinates count as 0.
 */
#ifndef SQL_EXTENSION_CUBE_H
#define SQL_EXTENSION_CUBE_H

#include "sql/types.h"

enum { CUBE_DIMS_MAX = 100 };

/* Coordinates beyond `dims` read as 0 through the functions below. */
struct cube {
    int dims;
    bool is_point; /* if false, the corners may still be equal */
    double first[CUBE_DIMS_MAX], second[CUBE_DIMS_MAX];
};

static inline double cube_low(const struct cube *c, int i)
{
    if (i >= c->dims) {
        return 0;
    }
    return c->first[i] < c->second[i] ? c->first[i] : c->second[i];
}

static inline double cube_high(const struct cube *c, int i)
{
    if (i >= c->dims) {
        return 0;
    }
    return c->first[i] > c->second[i] ? c->first[i] : c->second[i];
}

bool cube_check(struct slice bytes);
void cube_read(const struct datum *d, struct cube *out);
bool cube_is_point(const struct cube *c);
struct status *cube_write(struct arena *a, const struct cube *c,
                          struct datum *out) STATUS_MUST_CHECK;

int cube_compare(const struct datum *x, const struct datum *y);
uint64_t cube_hash(const struct datum *d);
/* Appends bytes that sort as the cubes do. None of them is a prefix of another. */
void cube_put_key(struct buf *out, const struct datum *d);

/* cube_funcs.c */
double cube_distance(const struct cube *x, const struct cube *y);
void cube_enlarge(struct cube *c, double radius, int64_t dims);

/* earthdistance.c: 23514 unless the cube is a point on the surface of the earth. */
struct status *earth_check(const struct datum *d) STATUS_MUST_CHECK;

#endif
