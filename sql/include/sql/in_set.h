/*
 * The values that IN (SELECT ...) compares with. The first are in a hash table. Those beyond an
 * operator's share of memory are sorted onto a tape, and a search among them reads one or two small
 * chunks.
 */
#ifndef SQL_IN_SET_H
#define SQL_IN_SET_H

#include "sql/operator.h"

struct in_set;

/* Reads all of `values`, which has one column. The set lives as long as the arena. */
struct status *in_set_build(struct fiber *f, struct arena *a, struct op *values,
                            struct in_set **out) STATUS_MUST_CHECK;
/* True, false or NULL. */
struct status *in_set_test(struct fiber *f, struct in_set *s, struct datum value,
                           struct datum *out) STATUS_MUST_CHECK;

#endif
