/*
 * Tables that keep less of their past than the cluster does: WITH (gc_ttl = seconds).
 *
 * A shard has one watermark, so it keeps what the most demanding of its tables asks for. A merge
 * takes the higher of two watermarks, and would cut the past of the neighbour short. So before a
 * shard gets an early one that is noted, and it is not merged until the cluster's own has caught up.
 *
 *   META_KEY_EARLY    (first table id u32, last table id u32, their highest watermark u64) ...
 */
#ifndef METADATA_HISTORY_H
#define METADATA_HISTORY_H

#include "scheduler/scheduler.h"

/* What each table keeps, in the arena; NULL: all keep what the cluster does. */
struct table_history *history_of_tables(struct meta_server *s, struct arena *a);
/* Seconds of the past that the shard keeps. */
uint32_t history_ttl_s(struct meta_server *s, const struct table_history *tables,
                       const Sherd__V1__ShardDesc *d);
struct status *history_note_early(struct fiber *f, struct meta_server *s,
                                  const Sherd__V1__ShardDesc *d,
                                  uint64_t watermark) STATUS_MUST_CHECK;
/* Whether the shard's watermark may be above the cluster's. */
bool history_is_short(struct meta_server *s, const Sherd__V1__ShardDesc *d);

#endif
