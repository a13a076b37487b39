/*
 * Table guards (docs/internals/protocol.md, section 14), with which a statement that keeps failing makes progress.
 *
 * A *guard* is a reservation of one table in this shard. A transaction *enters* a table before its
 * first lock or reservation there, and waits at that point while another one guards the table. The
 * guarding transaction in turn waits for those that have entered before it. All of these waits end
 * without an error, and validation never relies on them.
 */
#ifndef SHARD_GUARD_H
#define SHARD_GUARD_H

#include "part.h"

/* timeout_ms is the transaction's lock_timeout, or 0. */
struct status *guard_enter(struct fiber *f, struct work *w, uint32_t table_id,
                           uint64_t timeout_ms) STATUS_MUST_CHECK;
/* Guards the request's tables until the workspace ends or the guards expire. */
struct status *guard_take(struct fiber *f, struct work *w,
                          const Sherd__V1__ReserveRequest *req) STATUS_MUST_CHECK;

#endif
