/*
 * OLD.xmin and NEW.xmin in trigger functions.
 *
 * Triggers compare these with txid_current(), or with each other, to learn whether their own
 * transaction has written the row. Rows store no transaction id, so the shard is asked. If the
 * transaction has written the row, the value is the low half of its id. Otherwise it is the version
 * that a query reads as xmin.
 */
#ifndef ROUTER_EXEC_ROW_XMIN_H
#define ROUTER_EXEC_ROW_XMIN_H

#include "exec/exec.h"

/* The value for a row that the transaction has written. */
struct status *own_xmin(struct run *r, uint32_t *out) STATUS_MUST_CHECK;
/* The value for a row that the statement has locked, and whose change it has not sent yet. */
struct status *stored_xmin(struct run *r, const Sherd__V1__TableDesc *t, const struct datum *row,
                           uint32_t *out) STATUS_MUST_CHECK;

/* The version of such a row, which ctid has in every case. */
struct status *stored_version(struct run *r, const Sherd__V1__TableDesc *t, const struct datum *row,
                              uint32_t *out) STATUS_MUST_CHECK;

#endif
