/*
 * Ordered-set aggregates (percentile_cont, percentile_disc, mode) and hypothetical-set ones (rank,
 * dense_rank, percent_rank, cume_dist ... WITHIN GROUP), over rows that are sorted already.
 *
 * The latter ask where a row with the direct arguments would stand among the others.
 */
#include "operator/operator_agg.h"

#include "functions/funcs.h"

#include "sql/array.h"
#include "sql/datetime.h"

#include <math.h>

enum { /* ids of PostgreSQL's functions */
       PERCENTILE_DISC = 3972,
       PERCENTILE_CONT_F8 = 3974,
       PERCENTILE_CONT_IV = 3976,
       PERCENTILES_DISC = 3978,
       PERCENTILES_CONT_F8 = 3980,
       PERCENTILES_CONT_IV = 3982,
       MODE = 3984,
       RANK = 3986,
       PERCENT_RANK = 3988,
       CUME_DIST = 3990,
       DENSE_RANK = 3992,
};

int func_direct_args(const struct func_def *f)
{
    switch (f->id) {
    case PERCENTILE_DISC:
    case PERCENTILE_CONT_F8:
    case PERCENTILE_CONT_IV:
    case PERCENTILES_DISC:
    case PERCENTILES_CONT_F8:
    case PERCENTILES_CONT_IV:
        return 1;
    case MODE:
        return 0;
    default:
        return func_is_hypothetical(f) ? INT32_MAX : -1;
    }
}

bool func_is_hypothetical(const struct func_def *f)
{
    return f->id == RANK || f->id == PERCENT_RANK || f->id == CUME_DIST || f->id == DENSE_RANK;
}

struct sorted {
    struct arena *a;
    uint32_t func;
    type_oid type; /* of the first column */
    struct row_list *rows;
    int64_t n;
    struct fiber *f;
    struct row_cursor cursors[2];
};

/* Two rows at a time: valid until the next call. */
static struct status *get_rows(struct sorted *s, int64_t x, int64_t y, const struct datum *out[2])
{
    TRY(row_list_get(s->f, s->rows, &s->cursors[0], x, &out[0]));
    return row_list_get(s->f, s->rows, &s->cursors[1], y, &out[1]);
}

static struct status *copy_value(struct sorted *s, int64_t at, struct datum *out)
{
    const struct datum *row = NULL;
    TRY(row_list_get(s->f, s->rows, &s->cursors[0], at, &row));
    TRY(arena_reserve(s->a, type_find(s->type)->is_inline ? 0 : row->len));
    *out = datum_copy(s->a, s->type, row);
    return NULL;
}

/* ---- percentiles ---- */

static struct status *between(struct arena *a, uint32_t func, const struct datum *low,
                              const struct datum *high, double share, struct datum *out)
{
    if (func == PERCENTILE_CONT_F8 || func == PERCENTILES_CONT_F8) {
        *out = datum_float(low->f + share * (high->f - low->f));
        return NULL;
    }
    struct interval l = interval_get(low), h = interval_get(high), d, part;
    TRY(interval_sub(&h, &l, &d));
    TRY(interval_mul(&d, share, &part));
    TRY(interval_add(&l, &part, &d));
    *out = interval_datum(a, &d);
    return NULL;
}

static struct status *check_share(const struct datum *share)
{
    if (!share->is_null && !(share->f >= 0 && share->f <= 1)) {
        return status_sql(INVALID, "22003", "percentile value %g is not between 0 and 1", share->f);
    }
    return NULL;
}

static struct status *percentile(struct sorted *s, const struct datum *share, struct datum *out)
{
    *out = DATUM_NULL;
    TRY(check_share(share));
    if (share->is_null || s->n == 0) {
        return NULL;
    }
    if (s->func == PERCENTILE_DISC || s->func == PERCENTILES_DISC) {
        int64_t row = (int64_t)ceil(share->f * (double)s->n);
        return copy_value(s, row > 0 ? row - 1 : 0, out);
    }
    double at = share->f * (double)(s->n - 1);
    int64_t low = (int64_t)floor(at), high = (int64_t)ceil(at);
    if (low == high) {
        return copy_value(s, low, out);
    }
    const struct datum *rows[2] = {0};
    TRY(get_rows(s, low, high, rows));
    return between(s->a, s->func, rows[0], rows[1], at - (double)low, out);
}

static struct status *percentiles(struct sorted *s, const struct datum *shares, type_oid element,
                                  struct datum *out)
{
    *out = DATUM_NULL;
    if (shares->is_null) {
        return NULL;
    }
    int count = 0;
    TRY(arena_reserve(s->a, sizeof(struct datum) * 2 * (size_t)array_count(shares)));
    const struct datum *share = array_elements(s->a, shares, &count);
    if (s->n == 0) {
        return NULL;
    }
    struct datum *values = ARENA_ARRAY(s->a, struct datum, count + 1);
    size_t bytes = 0;
    for (int i = 0; i < count; i++) {
        TRY(arena_slack(s->a));
        TRY(percentile(s, &share[i], &values[i]));
        bytes += values[i].is_null || type_find(element)->is_inline ? 16 : values[i].len + 16u;
    }
    TRY(arena_reserve(s->a, bytes));
    struct array_shape shape;
    array_shape(shares, &shape);
    *out = array_build_shape(s->a, element, values, &shape);
    return NULL;
}

/* The value that is there most often; of several the first one. */
static struct status *mode(struct sorted *s, const struct sort_key *key, struct datum *out)
{
    int64_t best = 0, best_from = 0;
    for (int64_t i = 0, from = 0; i < s->n; i++) {
        const struct datum *rows[2] = {0};
        TRY(get_rows(s, from, i, rows));
        if (sort_compare(key, rows[0], rows[1]) != 0) {
            from = i;
        }
        if (i - from + 1 > best) {
            best = i - from + 1;
            best_from = from;
        }
    }
    *out = DATUM_NULL;
    return s->n > 0 ? copy_value(s, best_from, out) : NULL;
}

/* ---- where a row would stand ---- */

static int compare_with(const struct agg_sorter *s, const struct datum *row,
                        const struct datum *direct)
{
    for (int k = 0; k < s->nkeys; k++) {
        int c = sort_compare(&s->keys[k], &row[k], &direct[k]);
        if (c != 0) {
            return c;
        }
    }
    return 0;
}

static struct status *hypothetical(const struct agg_sorter *s, struct sorted *r,
                                   const struct datum *direct, struct datum *out)
{
    int64_t before = 0, distinct = 0, after = 0;
    for (; after < r->n; after++) {
        const struct datum *rows[2] = {0};
        TRY(get_rows(r, after > 0 ? after - 1 : 0, after, rows));
        int order = compare_with(s, rows[1], direct);
        if (order > 0) {
            break;
        }
        distinct += order < 0 && (after == 0 || compare_with(s, rows[0], rows[1]) != 0);
        before += order < 0;
    }
    *out = r->func == RANK           ? datum_int(before + 1)
           : r->func == DENSE_RANK   ? datum_int(distinct + 1)
           : r->func == PERCENT_RANK ? datum_float(r->n == 0 ? 0 : (double)before / (double)r->n)
                                     : datum_float((double)(after + 1) / (double)(r->n + 1));
    return NULL;
}

struct status *ordered_set(struct fiber *f, struct arena *a, const struct agg_sorter *s,
                           struct row_list *rows, const struct datum *direct, struct datum *out)
{
    type_oid type = s->call->order[0].key->type;
    struct sorted r = {
        .a = a, .func = s->call->func->id, .type = type, .rows = rows, .n = rows->count, .f = f};
    switch (r.func) {
    case MODE:
        return mode(&r, &s->keys[0], out);
    case PERCENTILES_DISC:
    case PERCENTILES_CONT_F8:
    case PERCENTILES_CONT_IV:
        return percentiles(&r, &direct[0], type, out);
    case PERCENTILE_DISC:
    case PERCENTILE_CONT_F8:
    case PERCENTILE_CONT_IV:
        return percentile(&r, &direct[0], out);
    default:
        return hypothetical(s, &r, direct, out);
    }
}
