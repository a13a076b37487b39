/*
 * Hash-sharded secondary indexes: WITH (sharding = 'hash', shards = n, hash_columns = k).
 *
 * The key of an entry then has a bucket in front of its columns, as the key of a hash-sharded table's
 * row has (sql/codec.h). The bucket is the hash of the index's first k columns, which are all of them
 * by default. Equal values thus meet in one bucket, where a unique index can refuse the second.
 */
#ifndef ROUTER_DDL_INDEX_SHARDING_H
#define ROUTER_DDL_INDEX_SHARDING_H

#include "ddl/table/colocate.h"

/* Sets or resets those of the options that are about sharding, in an index whose definition is
 * otherwise complete. They are also kept in ix->options, where the catalogs and dumps find them. */
struct status *index_sharding_take(struct ddl *d, const Sherd__V1__TableDesc *t,
                                   Sherd__V1__IndexDesc *ix, size_t n,
                                   PgQuery__Node *const *options, bool is_reset) STATUS_MUST_CHECK;
/* The index has no sharding of its own from here on. */
void index_sharding_clear(struct ddl *d, Sherd__V1__IndexDesc *ix);
/* ALTER INDEX: commits t, and builds its index `ix` anew if the sharding differs from that of `old`. */
struct status *index_sharding_commit(struct ddl *d, const Sherd__V1__TableDesc *old,
                                     Sherd__V1__TableDesc *t,
                                     Sherd__V1__IndexDesc *ix) STATUS_MUST_CHECK;
/* Commits t, and builds its index `ix`, whose keys differ from those in `old`, anew under the lock. */
struct status *index_refill(struct ddl *d, const Sherd__V1__TableDesc *old, Sherd__V1__TableDesc *t,
                            Sherd__V1__IndexDesc *ix) STATUS_MUST_CHECK;
/* Adds jobs to the change, which give each bucket a shard, for the indexes that the catalog's version
 * of the table does not have under the same id. With sherd.split_tables, such indexes are split too
 * if they are sharded by range, and so is the primary index. */
void index_buckets_request(struct ddl *d, const Sherd__V1__TableDesc *t);

#endif
