/*
 * The status of this server's replicas, for the node's heartbeat (metadata/reports.h).
 *
 * A replica is *active* from the moment its group wakes up or a request enters it, until a report
 * finds it asleep and unchanged. Otherwise it is *resting*. A report of changes examines the active
 * replicas and a part of the resting ones, whose size on disk can still change. So its cost follows
 * the load, not the number of replicas.
 */
#ifndef SHARD_REPORT_H
#define SHARD_REPORT_H

#include "server_impl.h"

/* The replica's status may change. */
static inline void report_touch(struct replica *r)
{
    if (!r->is_active && !r->is_closing) {
        r->is_active = true;
        list_unlink(&r->report_link);
        list_push_back(&r->server->active, &r->report_link);
    }
}

/* The replica closes. Calling this again does nothing. */
void report_forget(struct replica *r);

#endif
