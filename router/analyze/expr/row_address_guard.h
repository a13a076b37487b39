/*
 * In PostgreSQL an update gives a row a new ctid, so an old one matches no row. Here the address stays
 * (row_address.h). One pass over the analyzed statement sees to it that this cannot mislead:
 *
 * - A test for equality with ctid goes through ADDRESS_FOUND, where the session compares the row's version
 *   with the one for which it gave out the address. The pass adds that version, or waives the check.
 * - In any other form, such as a string, the address of a row may not be compared with a given value.
 */
#ifndef ROUTER_ANALYZE_ROW_ADDRESS_GUARD_H
#define ROUTER_ANALYZE_ROW_ADDRESS_GUARD_H

#include "analyze/query.h"

/* `top` is the statement's query, or the rows that it writes. */
struct status *ctid_guard(struct analyzer *z, const struct block *top) STATUS_MUST_CHECK;

#endif
