/*
 * The keys that a holder of read leases must not read, because a transaction has written them and its outcome is
 * not applied here yet (E2, E3 and E7). Several writers may name the same key, one after the other.
 */
#ifndef SHARD_READ_INVALIDATIONS_H
#define SHARD_READ_INVALIDATIONS_H

#include "sql/fragment.h"

#include "sherd/v1/lease.pb-c.h"

struct invalidations;

struct invalidations *invalidations_create(void);
/* NULL is fine. */
void invalidations_destroy(struct invalidations *s);
size_t invalidations_count(const struct invalidations *s);

void invalidations_add(struct invalidations *s, const Sherd__V1__LeaseUpdate *u);
/* Those of the writer may go once that entry is applied. The indexes of successive calls do not fall. */
void invalidations_release(struct invalidations *s, uint64_t writer, uint64_t index);
void invalidations_drop_applied(struct invalidations *s, uint64_t applied_index);

bool invalidations_meet_table(const struct invalidations *s, uint32_t table_id);
bool invalidations_meet_span(const struct invalidations *s, uint32_t table_id,
                             const struct key_span *span);

#endif
