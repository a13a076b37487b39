/*
 * Transactions that have been open for long, and what holds back garbage collection. Before each
 * heartbeat, every loop looks at its own transactions. Loop 0 adds the GC safepoints of the cluster, and
 * turns it all into metrics, log lines and warnings for `sherd status` and the console.
 */
#ifndef ROUTER_LONG_RUNNING_H
#define ROUTER_LONG_RUNNING_H

#include "base/arena.h"
#include "sherd/v1/metadata.pb-c.h"

struct router;

enum gc_holder {
    GC_HOLDER_TRANSACTION,
    GC_HOLDER_HISTORICAL_READ,
    GC_HOLDER_BACKGROUND, /* a transaction of no session, such as that of an index build */
    GC_HOLDER_ARCHIVE,
    GC_HOLDER_BACKUP,
    GC_HOLDER_COPY, /* of a database, or of a table that is resharded */
    GC_HOLDER_COUNT
};

struct long_runner {
    int64_t since_ms; /* the wall clock time of its begin, or of its snapshot; 0: there is none */
    uint32_t pid;
    char role[64], database[64];
};

struct long_running { /* begins zeroed; plain data, so that loops can hand it over */
    struct long_runner transaction;
    struct long_runner snapshots[GC_HOLDER_ARCHIVE]; /* by enum gc_holder */
};

/* What each warning was last logged for. It begins zeroed. */
struct long_running_log {
    uint64_t transaction, holders[GC_HOLDER_COUNT];
};

/* On each loop. It does not park. */
void long_running_find(const struct router *r, struct long_running *out);
/* Keeps the older of each pair in `sum`. */
void long_running_merge(struct long_running *sum, const struct long_running *part);
/* On loop 0. The warnings go into q->long_running. */
void long_running_report(struct router *r, const struct long_running *found,
                         struct long_running_log *log, struct arena *a,
                         Sherd__V1__MetaHeartbeatRequest *q);

#endif
