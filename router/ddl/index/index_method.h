/* USING and the operator classes of an index (analyze/opclass.h). */
#ifndef ROUTER_DDL_INDEX_METHOD_H
#define ROUTER_DDL_INDEX_METHOD_H

#include "ddl/ddl.h"

/* Gives the index, whose columns are known, the method and the classes that the statement names. */
struct status *index_set_method(struct ddl *d, const Sherd__V1__TableDesc *t,
                                const PgQuery__IndexStmt *s,
                                Sherd__V1__IndexDesc *ix) STATUS_MUST_CHECK;
/* Whether each column has a class for its type as it is now; settles which kind of index that makes. */
struct status *index_resolve_classes(struct ddl *d, const Sherd__V1__TableDesc *t,
                                     Sherd__V1__IndexDesc *ix) STATUS_MUST_CHECK;

#endif
