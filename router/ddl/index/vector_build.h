/* Defining and training vector indexes (catalog/vector_index.h). */
#ifndef ROUTER_DDL_INDEX_VECTOR_BUILD_H
#define ROUTER_DDL_INDEX_VECTOR_BUILD_H

#include "catalog/vector_index.h"
#include "ddl/ddl.h"

/* Refuses a column or options that pgvector refuses. Other kinds of index pass. */
struct status *vector_index_check(const Sherd__V1__TableDesc *t,
                                  const Sherd__V1__IndexDesc *ix) STATUS_MUST_CHECK;

/* Whether the table has enough rows to train the index. */
struct status *vector_index_has_enough(struct ddl *d, const Sherd__V1__TableDesc *t,
                                       const Sherd__V1__IndexDesc *ix, bool *out) STATUS_MUST_CHECK;
/* If ix is an untrained vector index of t and there are enough rows, this stores a tree and names it
 * in ix. The caller then has to put t before it fills the index. `own` is as in struct fill. */
struct status *vector_index_train(struct ddl *d, const Sherd__V1__TableDesc *t,
                                  Sherd__V1__IndexDesc *ix, struct txn *own,
                                  bool *out_trained) STATUS_MUST_CHECK;
/* The same for an index of a locked table, which it also puts. */
struct status *vector_index_train_locked(struct ddl *d, Sherd__V1__TableDesc *t, uint32_t index_id,
                                         struct txn *own) STATUS_MUST_CHECK;

#endif
