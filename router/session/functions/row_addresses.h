/*
 * The addresses of rows: the tids that stand for primary keys (analyze/expr/row_address.h).
 *
 * An address follows from the key alone, so it is the same in all sessions and on all nodes.
 *
 *   blocks 0 to 2^30 - 1         the integers from 1 upwards: 1 is (0,1)
 *   blocks 2^30 to 2^31 - 1      the integers from 0 downwards
 *   blocks 2^31 to 2^32 - 2      any other key, by 47 bits of its SHA-256
 *
 * The offset is never 0, which clients take for "no row". A hash cannot be turned back into its key,
 * so a session keeps the keys of the latest hashes that it has given out in its *address book*.
 * A statement finds the row of another address by a scan. An address under which the session has met
 * two keys is refused.
 *
 * Three uses rest on PostgreSQL's physical addresses. A range that ends at a block, and an address that
 * is taken apart into block and offset, are refused. A statement that finds a row by its address
 * is refused unless the row is known to be unchanged: by the version in the book, or by a comparison of xmin.
 */
#ifndef ROUTER_SESSION_ROW_ADDRESSES_H
#define ROUTER_SESSION_ROW_ADDRESSES_H

#include "analyze/expr/row_address.h"
#include "session/session_internal.h"

/* The types of the arguments follow their values, as for every function of VARIADIC "any". */
struct status *address_call(struct session *s, enum address_function which,
                            const struct datum *args, int nargs, struct arena *a,
                            struct datum *out) STATUS_MUST_CHECK;

void address_book_free(struct address_book *book);

#endif
