/*
 * The terms of geometries and geographies, and the search among them (sql/spatial/index.h).
 *
 * Coordinates are mapped to positions on a grid. For geometry it has 2^52 steps of 2^-24 along x and y.
 * For geography it has 2^32 steps of 2^-30 along the three axes of the unit sphere. The *code* of a
 * position interleaves the bits of its coordinates (Z-order), and has 13 or 12 bytes. A *cell* is a
 * square or cube whose side is 2^shift steps, and whose codes are consecutive. Its *id* is the last code
 * of its first half, so the ids of all cells within a cell lie among that cell's codes.
 *
 *   00                          a value with a coordinate that is not finite; every search reads these
 *   01                          an empty value
 *   02 | code                   a point
 *   02 | id | lows | highs      any other value has such a term for each cell that its box touches
 *
 * The cells of a value are the smallest with an even shift of at least 8 of which it touches no more
 * than two along each axis. The lows and highs are one byte for each axis, and give the part of the box
 * that lies in the cell, in 256ths of its side. The grids and the terms are a stored form.
 *
 * A search splits the root into cells near its value. It reads all terms within those, and of the
 * cells that it has split only the terms with their own id.
 */
#include "sql/spatial/index.h"

#include "geometry/extremes.h"
#include "spatial/earth/sphere.h"
#include "spatial/geography.h"
#include "sql/spatial/typmod.h"

#include <stdlib.h>

enum { TAG_NOT_FINITE, TAG_EMPTY, TAG_PLACED };
enum {
    AXES_MAX = 3,
    TERM_BYTES_MAX = 1 + 13 + 2 * AXES_MAX,
    STORED_SHIFT_MIN = 8,
    STORED_SHIFT_STEP = 2,
    SEARCHED_SHIFT_MIN = 3,
    SEARCHED_CELLS_MAX = 12, /* Splitting for one read stops at so many cells. */
    SLACK_STEPS = 2,         /* for the rounding of positions and of computed distances */
};

typedef unsigned __int128 z_code;

struct grid {
    int axes, bits;
    double steps_a_unit;
    int64_t origin;    /* It lies on no border of a large cell. */
    uint64_t masks[5]; /* the places of 16 bits while they are moved apart, from last to first */
};

static const struct grid plane = {
    2, 52, 0x1p24, 0x5555555555555, {0x55555555, 0x33333333, 0x0f0f0f0f, 0x00ff00ff, 0xffff}};
static const struct grid space = {
    3, 32, 0x1p30, 0x55555555, {0x249249249249, 0x0c30c30c30c3, 0xf00f00f00f, 0xff0000ff, 0xffff}};

struct grid_box {
    int64_t low[AXES_MAX], high[AXES_MAX];
};

/* ---- positions and codes ---- */

static const struct grid *grid_of(type_oid type)
{
    return type == TYPE_GEOGRAPHY ? &space : &plane;
}

/* Coordinates beyond the grid share its first or last position, which only brings them closer. */
static int64_t position_of(const struct grid *g, double v)
{
    double position = floor(v * g->steps_a_unit) + (double)g->origin;
    int64_t last = (INT64_C(1) << g->bits) - 1;
    return position < 0 ? 0 : (position > (double)last ? last : (int64_t)position);
}

static z_code code_of(const struct grid *g, const int64_t position[])
{
    z_code code = 0;
    for (int axis = 0; axis < g->axes; axis++) {
        for (int at = 0; at < g->bits; at += 16) {
            uint64_t x = (uint64_t)position[axis] >> at & 0xffff;
            for (int i = 3; i >= 0; i--) {
                x = (x | x << ((g->axes - 1) << i)) & g->masks[i];
            }
            code |= (z_code)x << (at * g->axes + axis);
        }
    }
    return code;
}

static inline void positions_of(const struct grid *g, z_code code, int64_t out[])
{
    for (int axis = 0; axis < g->axes; axis++) {
        out[axis] = 0;
        for (int at = 0; at < g->bits; at += 16) {
            uint64_t x = (uint64_t)(code >> (at * g->axes + axis)) & g->masks[0];
            for (int i = 0; i < 4; i++) {
                x = (x | x >> ((g->axes - 1) << i)) & g->masks[i + 1];
            }
            out[axis] |= (int64_t)(x << at);
        }
    }
}

static z_code low_bits(int count)
{
    return ((z_code)1 << count) - 1;
}

static z_code cell_id(const struct grid *g, z_code first, int shift)
{
    return first | low_bits(shift * g->axes - 1);
}

static size_t point_term_size(const struct grid *g)
{
    return 1 + (size_t)(g->axes * g->bits / 8);
}

static struct slice put_code(const struct grid *g, z_code code, uint8_t out[TERM_BYTES_MAX])
{
    out[0] = TAG_PLACED;
    for (size_t i = point_term_size(g) - 1; i > 0; i--, code >>= 8) {
        out[i] = (uint8_t)code;
    }
    return slice_make(out, point_term_size(g));
}

/* Terms without a place come before all others, and get the code 0. */
static z_code code_in(const struct grid *g, struct slice term)
{
    z_code code = 0;
    for (size_t i = 1; i < point_term_size(g) && term.len >= point_term_size(g); i++) {
        code = code << 8 | term.data[i];
    }
    return code;
}

/* ---- the terms of a value ---- */

struct place {
    uint8_t tag;
    bool is_point;
    int32_t srid;
    struct sphere_box box; /* of a geometry: only x and y */
};

static struct status *add_ring(struct geom *run, void *place)
{
    struct place *p = place;
    struct geom_box box;
    if (geom_box_of(run, &box)) {
        p->box = (struct sphere_box){
            {lesser_of(p->box.low[0], box.xmin), lesser_of(p->box.low[1], box.ymin)},
            {greater_of(p->box.high[0], box.xmax), greater_of(p->box.high[1], box.ymax)}};
        p->tag = isnan(box.xmin) ? TAG_NOT_FINITE : p->tag;
    }
    return NULL;
}

static struct status *place_of(type_oid type, const struct datum *d, struct place *out)
{
    struct geom_head head;
    TRY(geom_peek(d, &head));
    *out = (struct place){.tag = head.is_empty ? TAG_EMPTY : TAG_PLACED,
                          .is_point = head.form.kind == GEOM_POINT,
                          .srid = head.form.srid,
                          .box = {{head.box.xmin, head.box.ymin}, {head.box.xmax, head.box.ymax}}};
    bool is_finite = true;
    if (type == TYPE_GEOGRAPHY) {
        TRY(sphere_box_of(d, &out->box, &is_finite));
    } else if (head.form.kind == GEOM_POLYGON || head.form.kind >= GEOM_MULTIPOLYGON) {
        SCOPED_ARENA(a); /* The stored box lacks holes that lie outside of their shell. */
        struct geom g;
        TRY(geom_decode(a, d, &g));
        TRY(geom_each_run(&g, add_ring, out));
    }
    for (int axis = 0; axis < AXES_MAX; axis++) {
        is_finite &= isfinite(out->box.low[axis]) && isfinite(out->box.high[axis]);
    }
    out->tag = is_finite || head.is_empty ? out->tag : TAG_NOT_FINITE;
    return NULL;
}

/* Each side moves outward by this share of its coordinate. */
static struct grid_box grid_box_of(const struct grid *g, const struct sphere_box *box, double share)
{
    struct grid_box out = {0};
    for (int axis = 0; axis < g->axes; axis++) {
        out.low[axis] = position_of(g, box->low[axis] - fabs(box->low[axis]) * share);
        out.high[axis] = position_of(g, box->high[axis] + fabs(box->high[axis]) * share);
    }
    return out;
}

/* The bits of `corner` tell on which axes the cell is the second one that the box touches. */
static struct status *add_cell_term(const struct grid *g, const struct grid_box *box, int shift,
                                    int corner, struct terms *out)
{
    uint8_t term[TERM_BYTES_MAX];
    uint8_t *lows = term + point_term_size(g), *highs = lows + g->axes;
    int64_t first[AXES_MAX];
    for (int axis = 0; axis < g->axes; axis++) {
        first[axis] = ((box->low[axis] >> shift) + (corner >> axis & 1)) << shift;
        int64_t low = box->low[axis] - first[axis], high = box->high[axis] - first[axis];
        if (high < 0) {
            return NULL;
        }
        lows[axis] = (uint8_t)(low < 0 ? 0 : low >> (shift - 8));
        highs[axis] = (uint8_t)(high >> shift != 0 ? UINT8_MAX : high >> (shift - 8));
    }
    put_code(g, cell_id(g, code_of(g, first), shift), term);
    return terms_add(out, slice_make(term, (size_t)(highs + g->axes - term)));
}

static struct status *spatial_terms(type_oid type, const struct datum *d, struct terms *out)
{
    const struct grid *g = grid_of(type);
    struct place place;
    TRY(place_of(type, d, &place));
    if (place.tag != TAG_PLACED) {
        return terms_add(out, slice_make(&place.tag, 1));
    }
    struct grid_box box = grid_box_of(g, &place.box, 0);
    if (place.is_point) {
        uint8_t term[TERM_BYTES_MAX];
        return terms_add(out, put_code(g, code_of(g, box.low), term));
    }
    int shift = STORED_SHIFT_MIN;
    for (int axis = 0; axis < g->axes; axis++) {
        while ((box.high[axis] >> shift) - (box.low[axis] >> shift) > 1) {
            shift += STORED_SHIFT_STEP;
        }
    }
    for (int corner = 0; corner < 1 << g->axes; corner++) {
        TRY(add_cell_term(g, &box, shift, corner, out));
    }
    return NULL;
}

static bool spatial_serves(const struct term_condition *c)
{
    enum spatial_use use = spatial_use_of(c->op);
    return use != SPATIAL_NONE && use != SPATIAL_DISTANCE && c->column_type == c->value_type;
}

const struct term_class terms_of_spatial = {spatial_terms, spatial_serves, NULL};

/* ---- the search ---- */

struct cell {
    uint64_t code[2]; /* of its first position; arenas do not align for a z_code */
    int64_t low[AXES_MAX];
    double gap;
    int shift;
    bool is_own; /* It stands only for the terms with its id. */
};

struct cells {
    struct cell *v;
    int n, cap;
};

struct cell_search {
    struct arena *a;
    const struct grid *grid;
    struct place place;
    struct grid_box box;
    bool has_only_points; /* in the column */
    bool is_single_read;  /* Cells beyond the reach are not kept. */
    bool has_read_unplaced;
    struct cells unread, taken;
};

static z_code first_code(const struct cell *c)
{
    return (z_code)c->code[1] << 64 | c->code[0];
}

static z_code last_code(const struct grid *g, const struct cell *c)
{
    return c->is_own ? cell_id(g, first_code(c), c->shift)
                     : first_code(c) | low_bits(c->shift * g->axes);
}

static struct status *cells_add(struct cell_search *s, struct cells *to, struct cell c)
{
    TRY(ARENA_ROOM(s->a, to));
    to->v[to->n++] = c;
    return NULL;
}

struct status *cell_search_create(struct arena *a, type_oid type, int32_t typmod,
                                  enum spatial_use use, const struct datum *value,
                                  struct cell_search **out)
{
    struct cell_search *s = ARENA_NEW(a, struct cell_search);
    s->a = a;
    s->grid = grid_of(type);
    s->has_only_points = typmod >= 0 && spatial_typmod_kind(typmod) == GEOM_POINT;
    s->is_single_read = use != SPATIAL_DISTANCE;
    TRY(place_of(type, value, &s->place));
    *out = s->place.tag != TAG_NOT_FINITE ? s : NULL;
    if (s->place.tag != TAG_PLACED) {
        return NULL;
    }
    /* Each of two boxes grows by less than 2^-23 when it is rounded to floats. */
    s->box = grid_box_of(s->grid, &s->place.box, use == SPATIAL_BOXES ? 0x1p-21 : 0);
    return cells_add(s, &s->unread, (struct cell){.shift = s->grid->bits});
}

struct status *cell_search_reach(const struct cell_search *s, enum spatial_use use, double distance,
                                 double *out)
{
    distance = isnan(distance) ? INFINITY : greater_of(distance, 0);
    if (s->grid == &space) {
        TRY(geography_reach(s->place.srid, use != SPATIAL_DISTANCE, distance, &distance));
    }
    *out = distance * s->grid->steps_a_unit * (1 + 1e-9);
    return NULL;
}

static inline double gap_to(const struct cell_search *s, int axes, const struct grid_box *box)
{
    double sum = 0;
    for (int axis = 0; axis < axes; axis++) {
        int64_t before = s->box.low[axis] - box->high[axis];
        int64_t after = box->low[axis] - s->box.high[axis];
        int64_t apart = (before > after ? before : after) - SLACK_STEPS;
        sum += apart > 0 ? (double)apart * (double)apart : 0;
    }
    return sqrt(sum);
}

static inline double gap_of_term(const struct cell_search *s, const struct grid *g,
                                 struct slice term)
{
    size_t size = point_term_size(g);
    if (term.len < size) {
        return 0;
    }
    z_code code = code_in(g, term);
    struct grid_box box = {0};
    positions_of(g, code, box.low);
    memcpy(box.high, box.low, sizeof(box.high));
    if (term.len == size + 2 * (size_t)g->axes) {
        int shift = STORED_SHIFT_MIN;
        while (shift < g->bits && (code >> (shift * g->axes - 1) & 1) != 0) {
            shift += STORED_SHIFT_STEP;
        }
        const uint8_t *lows = term.data + size, *highs = lows + g->axes;
        for (int axis = 0; axis < g->axes; axis++) {
            int64_t first = box.low[axis] >> shift << shift;
            box.low[axis] = first + ((int64_t)lows[axis] << (shift - 8));
            box.high[axis] = first + ((int64_t)(highs[axis] + 1) << (shift - 8)) - 1;
        }
    }
    return gap_to(s, g->axes, &box);
}

double cell_search_gap(const struct cell_search *s, struct slice term)
{
    /* With a constant grid, the compiler unrolls the loops. */
    return s->grid == &plane ? gap_of_term(s, &plane, term) : gap_of_term(s, &space, term);
}

double cell_search_unread_gap(const struct cell_search *s)
{
    double least = INFINITY;
    for (int i = 0; i < s->unread.n; i++) {
        least = s->unread.v[i].gap < least ? s->unread.v[i].gap : least;
    }
    return least;
}

/* Returns how many parts there are. The last one is the cell's own terms, if it can have any. */
static int split(const struct cell_search *s, const struct cell *c,
                 struct cell out[(1 << AXES_MAX) + 1])
{
    int axes = s->grid->axes, shift = c->shift - 1, n = 0;
    for (; n < 1 << axes; n++) {
        z_code code = first_code(c) | (z_code)n << (shift * axes);
        struct grid_box box;
        out[n] = (struct cell){.code = {(uint64_t)code, (uint64_t)(code >> 64)}, .shift = shift};
        for (int axis = 0; axis < axes; axis++) {
            out[n].low[axis] = box.low[axis] = c->low[axis] + ((int64_t)(n >> axis & 1) << shift);
            box.high[axis] = box.low[axis] + (INT64_C(1) << shift) - 1;
        }
        out[n].gap = gap_to(s, axes, &box);
    }
    if (!s->has_only_points && c->shift >= STORED_SHIFT_MIN && c->shift % STORED_SHIFT_STEP == 0) {
        out[n] = *c;
        out[n++].is_own = true;
    }
    return n;
}

static int compare_farthest_first(const void *px, const void *py)
{
    const struct cell *x = px, *y = py;
    if (x->gap != y->gap) {
        return x->gap < y->gap ? 1 : -1;
    }
    return (first_code(x) < first_code(y)) - (first_code(x) > first_code(y));
}

static struct status *take_nearest(struct cell_search *s, double reach, int most)
{
    struct cells *unread = &s->unread;
    int far = 0;
    for (int i = 0; i < unread->n; i++) {
        struct cell c = unread->v[i];
        if (c.gap > reach) {
            unread->v[i] = unread->v[far];
            unread->v[far++] = c;
        }
    }
    if (unread->n - far > most) {
        qsort(unread->v + far, (size_t)(unread->n - far), sizeof(struct cell),
              compare_farthest_first);
    }
    for (s->taken.n = 0; unread->n > far && s->taken.n < most; unread->n--) {
        TRY(cells_add(s, &s->taken, unread->v[unread->n - 1]));
    }
    return NULL;
}

/* Splits the taken cells breadth first, as long as at most so many parts lie within the reach. */
static struct status *refine(struct cell_search *s, double reach, int most)
{
    int count = s->taken.n, kept = 0;
    for (int i = 0; i < s->taken.n; i++) {
        struct cell c = s->taken.v[i], parts[(1 << AXES_MAX) + 1];
        int n = c.is_own || c.shift <= SEARCHED_SHIFT_MIN ? 0 : split(s, &c, parts), near = 0;
        for (int k = 0; k < n; k++) {
            near += parts[k].gap <= reach && !parts[k].is_own;
        }
        if (n == 0 || (near > 1 && count - 1 + near > most)) {
            s->taken.v[kept++] = c;
            continue;
        }
        count += near - 1;
        for (int k = 0; k < n; k++) {
            if (parts[k].gap <= reach || !s->is_single_read) {
                TRY(cells_add(s, parts[k].gap <= reach ? &s->taken : &s->unread, parts[k]));
            }
        }
    }
    s->taken.n = kept;
    return NULL;
}

static struct slice term_at(const struct cell_search *s, z_code code)
{
    return put_code(s->grid, code, arena_alloc(s->a, TERM_BYTES_MAX));
}

struct status *cell_search_take(struct cell_search *s, double reach, int most,
                                struct term_ranges *out)
{
    static const uint8_t tags[] = {TAG_NOT_FINITE, TAG_EMPTY};
    TRY(take_nearest(s, reach, most));
    TRY(refine(s, reach, most < SEARCHED_CELLS_MAX ? most : SEARCHED_CELLS_MAX));
    TRY(arena_reserve(s->a, ((size_t)s->taken.n + 1) * sizeof(struct cell) * 2));
    *out = (struct term_ranges){ARENA_ARRAY(s->a, struct term_range, s->taken.n + 1), 0};
    if (!s->has_read_unplaced) {
        s->has_read_unplaced = true;
        out->v[out->n++] = (struct term_range){slice_make(tags, 1),
                                               slice_make(tags + (s->place.tag == TAG_EMPTY), 1)};
    }
    for (int i = 0; i < s->taken.n; i++) {
        const struct cell *c = &s->taken.v[i];
        struct slice high = term_at(s, last_code(s->grid, c));
        out->v[out->n++] = (struct term_range){c->is_own ? high : term_at(s, first_code(c)), high};
    }
    return NULL;
}

/* Keeps what is left of a cell from the code `last` on. The part in which the read has stopped will
 * be read again, so it is split until it lacks the code at which that read began. */
static struct status *keep_rest(struct cell_search *s, const struct cell *c, z_code first,
                                z_code last, bool must_split)
{
    if (last_code(s->grid, c) < last) {
        return NULL;
    }
    if (c->is_own || c->shift == 0 || first_code(c) > (must_split ? last : first)) {
        return cells_add(s, &s->unread, *c);
    }
    struct cell parts[(1 << AXES_MAX) + 1];
    for (int i = 0, n = split(s, c, parts); i < n; i++) {
        TRY(keep_rest(s, &parts[i], first, last, false));
    }
    return NULL;
}

struct status *cell_search_put_back(struct cell_search *s, struct slice first, struct slice last,
                                    bool *out_has_advanced)
{
    z_code from = code_in(s->grid, first), to = code_in(s->grid, last);
    s->has_read_unplaced = last.len > 1;
    *out_has_advanced = from != to;
    for (int i = 0; i < s->taken.n; i++) {
        TRY(keep_rest(s, &s->taken.v[i], from, to, true));
    }
    return NULL;
}

struct term_range cell_search_following(const struct cell_search *s)
{
    struct slice own = term_at(s, code_of(s->grid, s->box.low));
    return (struct term_range){own, slice_make(own.data, 1)};
}
