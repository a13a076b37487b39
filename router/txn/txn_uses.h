/* The tables that a transaction has used. */
#ifndef ROUTER_TXN_TXN_USES_H
#define ROUTER_TXN_TXN_USES_H

#include "txn_internal.h"

/* The index in t->uses at which the table is, or would be inserted. */
int txn_use_place(const struct txn *t, uint32_t table_id);
/* NULL if the transaction has not used the table. */
const struct table_use *txn_use_of(const struct txn *t, uint32_t table_id);
/* The newest version of a table that t has used, if since then only other indexes than this one have
 * come or gone: a read of it may go on under that version. Else 0. */
uint64_t txn_use_same_index(const struct txn *t, const struct catalog *c, uint32_t table_id,
                            uint32_t index_id);

#endif
