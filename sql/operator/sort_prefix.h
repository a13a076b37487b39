/*
 * Sorting by the first eight bytes of the first key. They lie beside the pointer to the row, as a
 * number: comparing two takes no call, no look at the rows and no branch.
 */
#ifndef SQL_SORT_PREFIX_H
#define SQL_SORT_PREFIX_H

#include "sql/operator_impl.h"

/* As qsort_r(), for a `compare` of two struct row ** whose first criterion is `first` (or NULL). */
void sort_by_prefix(struct row **rows, size_t n, const struct sort_key *first,
                    int (*compare)(const void *, const void *, void *), void *ctx);

#endif
