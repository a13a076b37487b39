/* Where a value or a pattern lies among the values of a key column, whose type may be another. */
#ifndef ROUTER_PLAN_KEY_VALUE_H
#define ROUTER_PLAN_KEY_VALUE_H

#include "key_cond.h"

enum key_match {
    KEY_MATCH_NONE,  /* a value of this type cannot narrow the column */
    KEY_MATCH_SAME,  /* it is used as it is */
    KEY_MATCH_EXACT, /* it is converted, and at most one value of the column equals it */
    KEY_MATCH_LOOSE, /* it is converted to a range in which the comparison has to be repeated */
};
enum key_match key_match_of(type_oid column, type_oid value);

/* Values of the column below `low` are less than the value, and those above `high` are greater. */
struct key_place {
    struct datum low, high;
    int beyond;      /* 1 or -1: the value is greater or less than all that the column can hold */
    bool is_between; /* no value of the column equals it: `high` is the value before `low` */
    bool is_loose;   /* from `low` to `high`, the comparison may have any result */
};

/* The value must not be NULL. */
struct key_place key_place_of(const struct type_io *io, type_oid column, type_oid type,
                              struct datum value);

/* Whether the operator matches patterns that can have a fixed prefix. */
bool key_is_pattern_op(const char *op);
/* Appends the bytes that every match begins with. Returns true if nothing can follow them. */
bool key_pattern_prefix(const char *op, struct slice pattern, struct buf *out);

#endif
