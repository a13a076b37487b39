/*
 * Ranges and multiranges: both are sets of spans, a range of one at most. Private to sql/.
 *
 * Byte form of a value: subtype varint | spans varint | per span: flags u8 (2 lower bound included, 4
 * upper bound included, 8 no lower bound, 16 no upper bound) | lower value | upper value, each as in
 * a row. The spans are in order and do not touch; of int4range, int8range and daterange they are [a,b).
 */
#ifndef SQL_RANGE_H
#define SQL_RANGE_H

#include "sql/datum.h"
#include "sql/types.h"

struct bound {
    struct datum v;
    bool is_open; /* there is none */
    bool is_included;
};

struct span {
    struct bound lower, upper;
};

struct spans {
    type_oid subtype;
    int n;
    struct span *v;
};

static inline bool range_is_multi(type_oid type)
{
    return range_multi(type) == type;
}

bool range_check(struct slice bytes);
struct status *spans_read(struct arena *a, const struct datum *d,
                          struct spans *out) STATUS_MUST_CHECK;
struct status *spans_build(struct arena *a, const struct spans *s,
                           struct datum *out) STATUS_MUST_CHECK;
/* Adds a span to s, which has room: in the form that the type wants; none when it is empty. 22000
 * when the lower bound is above the upper one. */
struct status *spans_add(struct spans *s, type_oid type, const struct span *x) STATUS_MUST_CHECK;
/* Puts them in order and joins those that touch. */
void spans_settle(struct spans *s);

/* -1, 0, 1: where two bounds stand. Each is a lower or an upper one. */
int bound_compare(type_oid subtype, const struct bound *x, bool x_is_lower, const struct bound *y,
                  bool y_is_lower);
int range_compare(const struct datum *x, const struct datum *y);
uint64_t range_hash(const struct datum *d);

#endif
