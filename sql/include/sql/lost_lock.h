/* The error of a transaction whose row locks may have had a gap (PROTOCOL, M5 to M7). Shards and routers raise it. */
#ifndef SQL_LOST_LOCK_H
#define SQL_LOST_LOCK_H

#include "base/status.h"

#include <string.h>

#define LOST_LOCK_MESSAGE "could not serialize access because a row lock was lost"

static inline struct status *lost_lock(void)
{
    struct status *st = status_sql(CONFLICT, "40001", LOST_LOCK_MESSAGE);
    st = status_detail(st, "A shard no longer has the locks of this transaction, and another "
                           "transaction may have locked or changed one of its rows since.");
    return status_hint(st, "Run the transaction again.");
}

static inline bool status_is_lost_lock(const struct status *st)
{
    return status_is(st, STATUS_CONFLICT) && strcmp(st->message, LOST_LOCK_MESSAGE) == 0;
}

#endif
