/*
 * The terms of cubes in an inverted index: cells of an octree over their first three dimensions.
 *
 * Each coordinate is mapped to a position on a grid of 2^56 steps of 2^-16. A cell at level L is a
 * set of positions that agree in their first L bits. Its term is the number of indexed dimensions,
 * and then for each level one byte with that bit of each dimension. So the terms of the cells
 * inside a cell begin with its term.
 *
 * A cube has one term: the smallest cell that encloses it, at a level that is a multiple of 4. A
 * search covers its box with a few cells. Two cubes can only meet if the stored cell lies inside one
 * of those, or encloses one. The grid and the terms are a stored form.
 */
#include "base/scoped.h"
#include "cube.h"
#include "functions/funcs.h"
#include "sql/extension_terms.h"

#include <math.h>

enum { INDEXED_DIMS = 3, LEVELS = 56, STORED_LEVEL_STEP = 4, CELLS_PER_SIDE = 3 };

#define GRID_LAST ((INT64_C(1) << LEVELS) - 1)
/* The position of 0 lies on no border of a large cell, so small boxes around it get small cells. */
#define GRID_ORIGIN INT64_C(0x55555555555555)

struct grid_box {
    int dims;
    int64_t low[INDEXED_DIMS], high[INDEXED_DIMS];
};

/* Monotonic. Coordinates beyond the grid share its first or last position. */
static int64_t grid_position(double v)
{
    double steps = floor(fmin(fmax(v, -0x1p41), 0x1p41) * 0x1p16);
    int64_t position = (int64_t)steps + GRID_ORIGIN;
    if (position < 0) {
        return 0;
    }
    return position > GRID_LAST ? GRID_LAST : position;
}

/* A dimension with a NaN spans the whole grid, because it passes every test of overlap. */
static struct grid_box grid_box_of(const struct cube *c, int dims)
{
    struct grid_box box = {.dims = dims};
    for (int i = 0; i < dims; i++) {
        bool has_nan = i < c->dims && (isnan(c->first[i]) || isnan(c->second[i]));
        box.low[i] = has_nan ? 0 : grid_position(cube_low(c, i));
        box.high[i] = has_nan ? GRID_LAST : grid_position(cube_high(c, i));
    }
    return box;
}

static int64_t cells_along(const struct grid_box *box, int dim, int level)
{
    return (box->high[dim] >> (LEVELS - level)) - (box->low[dim] >> (LEVELS - level)) + 1;
}

/* The deepest level, in these steps, at which no side of the box has more than `most` cells. */
static int deepest_level(const struct grid_box *box, int step, int most)
{
    int level = box->dims > 0 ? LEVELS : 0;
    for (int i = 0; i < box->dims; i++) {
        while (cells_along(box, i, level) > most) {
            level -= step;
        }
    }
    return level;
}

/* The term of the cell at this level that has the box's n-th cell of that level. */
static struct slice cell_term(const struct grid_box *box, int level, int64_t n,
                              uint8_t space[LEVELS + 1])
{
    memset(space, 0, LEVELS + 1);
    space[0] = (uint8_t)box->dims;
    for (int i = 0; i < box->dims; i++) {
        int64_t along = cells_along(box, i, level);
        int64_t cell = (box->low[i] >> (LEVELS - level)) + n % along;
        n /= along;
        for (int k = 1; k <= level; k++) {
            space[k] |= (uint8_t)((cell >> (level - k) & 1) << i);
        }
    }
    return slice_make(space, (size_t)level + 1);
}

static struct status *cube_terms(UNUSED type_oid type, const struct datum *d, struct terms *out)
{
    struct cube c;
    uint8_t space[LEVELS + 1];
    cube_read(d, &c);
    struct grid_box box = grid_box_of(&c, c.dims < INDEXED_DIMS ? c.dims : INDEXED_DIMS);
    return terms_add(out, cell_term(&box, deepest_level(&box, STORED_LEVEL_STEP, 1), 0, space));
}

static bool cube_serves(const struct term_condition *c)
{
    return term_condition_is(c, "@>", "<@") || term_condition_is(c, "<@", "@>") ||
           term_condition_is(c, "&&", "&&") || term_condition_is(c, "=", "=");
}

/* Asks for the box's cells at this level, and with `has_inner` also for all cells inside them. */
static struct status *ask_level(const struct grid_box *box, int level, bool has_inner,
                                struct term_query *q)
{
    int64_t count = 1;
    for (int i = 0; i < box->dims; i++) {
        count *= cells_along(box, i, level);
    }
    for (int64_t n = 0; n < count; n++) {
        uint8_t space[LEVELS + 1];
        struct slice term = cell_term(box, level, n, space);
        TRY(has_inner ? term_query_between(q, term, term) : term_query_one(q, term));
    }
    return NULL;
}

static struct status *cube_query(UNUSED const struct type_io *io, const struct term_condition *c,
                                 const struct datum *value, struct term_query *q)
{
    struct cube given;
    cube_read(value, &given);
    q = term_query_some(q, 1);
    for (int dims = 0; dims <= INDEXED_DIMS; dims++) {
        struct grid_box box = grid_box_of(&given, dims);
        /* A containing cube may lie anywhere in the dimensions that the contained one lacks. */
        for (int i = given.dims; i < dims && term_condition_is(c, "@>", "<@"); i++) {
            box.low[i] = 0;
            box.high[i] = GRID_LAST;
        }
        int level = deepest_level(&box, 1, CELLS_PER_SIDE);
        TRY(ask_level(&box, level, true, q));
        for (int above = 0; above < level; above += STORED_LEVEL_STEP) {
            TRY(ask_level(&box, above, false, q));
        }
    }
    return NULL;
}

const struct term_class terms_of_cube = {cube_terms, cube_serves, cube_query};
