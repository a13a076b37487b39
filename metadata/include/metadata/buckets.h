/*
 * A bucket that co-located tables share is never cut. When such buckets outgrow their shards, the
 * scheduler wishes for more of them, and a router moves the rows (router/archive/move.h).
 *
 *   archive/grow/<u32 table><u32 primary index>    one zero byte; or u64: the wall clock when it was tried
 */
#ifndef METADATA_BUCKETS_H
#define METADATA_BUCKETS_H

#define META_PREFIX_GROW "archive/grow/"
#define META_BUCKETS_MAX 1024u

#endif
