/* REINDEX: builds indexes again from the rows of their tables. */
#ifndef ROUTER_DDL_REINDEX_H
#define ROUTER_DDL_REINDEX_H

#include "ddl/ddl.h"

struct reindex_options {
    bool is_online; /* readers and writers go on, and each index is committed by itself */
    bool is_verbose;
};

/* One index of t, or all its secondary indexes if ix is NULL; in its partitions too. */
struct status *reindex_table(struct ddl *d, const Sherd__V1__TableDesc *t,
                             const Sherd__V1__IndexDesc *ix,
                             struct reindex_options options) STATUS_MUST_CHECK;
/* The secondary indexes in a schema, or in the whole database if schema_id is 0. */
struct status *reindex_schema(struct ddl *d, uint32_t schema_id,
                              struct reindex_options options) STATUS_MUST_CHECK;

enum reindex_copy {
    REINDEX_COPY,  /* It is unique if the index is, and enforces nothing else. */
    REINDEX_GUARD, /* It takes rows that violate the index's constraint, and refuses further ones. */
};
#define REINDEX_NO_INDEX UINT32_MAX /* A swap with this oid only drops the copy. */

/* The two steps of an online rebuild. Without a statement, the copy is marked as the server's own. */
struct status *reindex_build_copy(struct ddl *d, const Sherd__V1__TableDesc *t, uint32_t index_oid,
                                  uint32_t copy_oid, enum reindex_copy form) STATUS_MUST_CHECK;
struct status *reindex_swap(struct fiber *f, struct router *r, uint32_t table_id,
                            uint32_t index_oid, uint32_t copy_oid,
                            uint64_t lock_timeout_ms) STATUS_MUST_CHECK;

/* index.c: stores t, to which ix has been added as DELETE_ONLY, and builds ix beside writers. */
struct status *index_create_online(struct ddl *d, Sherd__V1__TableDesc *t,
                                   const Sherd__V1__IndexDesc *ix) STATUS_MUST_CHECK;

#endif
