/*
 * Reads rows of spatial_ref_sys for the functions that need them (sql/spatial/reference.h).
 *
 * The table is found by the extension's schema, and no privilege is needed. A SERIALIZABLE
 * transaction of a session reads the row at its snapshot and validates it, like any other row. All other
 * reads see the newest committed row, or the transaction's own (txn/exempt_reads.h).
 */
#ifndef ROUTER_CATALOG_REFERENCE_SYSTEMS_H
#define ROUTER_CATALOG_REFERENCE_SYSTEMS_H

#include "metadata/special_tables.h"
#include "router/env.h"

/* The rows that one statement or job has read last. Several fibers may share it. */
struct reference_rows;

struct reference_rows *reference_rows_create(void);
void reference_rows_destroy(struct reference_rows *rows); /* NULL is allowed. */
/* Answers a call of spatial_reference_function. Rows that were read for another `statement`, which
 * is any number, are read again. txn may be NULL. */
struct status *reference_rows_get(struct reference_rows *rows, const struct plan_env *env,
                                  struct txn *txn, uint64_t statement, const struct datum *srid,
                                  struct arena *a, struct datum *out) STATUS_MUST_CHECK;

/* For the expressions of a table that are evaluated without a session: a context, still without its
 * arena, in which spatial_ref_sys can be read. It lives as long as `a`, and borrows the transaction. */
struct eval_ctx reference_eval_ctx(struct arena *a, const struct plan_env *env, struct txn *txn);

/* For rows that are not in shards: the key and the columns to read, and the answer for a stored row. */
struct status *reference_fragment(struct arena *a, const Sherd__V1__TableDesc *t,
                                  const struct datum *srid, struct fragment *out) STATUS_MUST_CHECK;
struct status *reference_row_decode(struct arena *a, const struct fragment *fr, struct slice row,
                                    struct datum *out) STATUS_MUST_CHECK;

#endif
