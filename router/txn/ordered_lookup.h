/*
 * An index lookup whose rows must come in the order of the index, and may lie in other shards than
 * its entries. For each batch of entries it fetches the rows, and puts them into the entries' order.
 */
#ifndef ROUTER_TXN_ORDERED_LOOKUP_H
#define ROUTER_TXN_ORDERED_LOOKUP_H

#include "sql/operator.h"

/* Opens a scan of the rows with these keys. They come in any order, with their key as the last column. */
typedef struct op *(*rows_by_keys_fn)(void *ctx, struct arena *a, const struct slice *keys,
                                      size_t count);

/* Takes `entries`, whose last column is the key of the row. The result has the columns of `like`.
 * If `limit` is not negative, no row is fetched beyond those that reach it: a fetch may lock them.
 * If `wanted` is not NULL, no more rows are fetched at a time than it says then. */
struct op *ordered_lookup_open(struct arena *a, struct op *entries, const struct op *like,
                               int64_t limit, const int64_t *wanted, rows_by_keys_fn open_rows,
                               void *ctx);

#endif
