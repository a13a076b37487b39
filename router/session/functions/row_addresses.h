/*
 * The addresses of rows: the tids that stand for a primary key and a version (analyze/expr/row_address.h).
 *
 * An address is 47 bits of the SHA-256 of both, so it is the same in all sessions and on all nodes, and
 * an update changes it. It lies in the blocks 2^31 to 2^32 - 2. The offset is never 0, which clients
 * take for "no row".
 *
 * A hash cannot be turned back into its key, so a session keeps the keys of the latest addresses that it
 * has given out in its *address book*. A statement finds the row of another address by a scan. An
 * address under which the session has met two keys is refused.
 *
 * Two uses rest on PostgreSQL's physical addresses, and are refused: a range that ends at a block, and
 * an address that is taken apart into block and offset.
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
