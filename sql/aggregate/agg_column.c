/* See agg_column.h. */
#include "agg_column.h"

#include "functions/funcs.h"
#include "numeric/numeric_short.h"
#include "types/slow_value.h"

#include "base/turn.h"

static void add_counts(void *const *states, const struct datum *values, int n)
{
    for (int k = 0; k < n; k++) {
        *(int64_t *)states[k] += values == NULL || !values[k].is_null;
    }
}

static void add_integers(void *const *states, const struct datum *values, int n)
{
    for (int k = 0; k < n; k++) {
        struct int_sum *s = states[k];
        s->sum += values[k].is_null ? 0 : values[k].i;
        s->n += !values[k].is_null;
    }
}

/* False: it takes the aggregate's own function. */
static inline bool add_short_numeric(struct num_sum *s, const struct datum *d)
{
    struct num_short x = {0};
    __int128 sum = 0;
    if (d->is_null || !num_short_load(d, &x) || (s->n > 0 && x.scale > s->acc.scale) ||
        !num_short_raise(&x, s->acc.scale) || __builtin_add_overflow(s->acc.small, x.v, &sum)) {
        return d->is_null;
    }
    s->acc.small = sum;
    s->acc.scale = x.scale;
    s->n++;
    return true;
}

struct status *agg_add_column(struct arena *a, const struct agg_ops *ops, void *const *states,
                              type_oid type, const struct datum *values, int n)
{
    if (ops == &agg_count_star || ops == &agg_count) {
        add_counts(states, values, n);
        return NULL;
    }
    if (ops->add == agg_sum_i8.add) {
        add_integers(states, values, n);
        return NULL;
    }
    bool is_numeric_sum = ops->add == agg_sum_num.add;
    for (int k = 0; k < n; k++) {
        if (values == NULL) { /* a user's aggregate without arguments */
            TRY(ops->add(a, states[k], NULL, 0));
        } else if (!is_numeric_sum || !add_short_numeric(states[k], &values[k])) {
            TRY(value_is_slow(type, &values[k]) ? turn_share_here() : NULL);
            TRY(arena_slack(a));
            TRY(ops->add(a, states[k], &values[k], 1));
        }
    }
    return NULL;
}
