/* What a router removes when history is collected. */
#ifndef ROUTER_HISTORY_H
#define ROUTER_HISTORY_H

#include <stdint.h>

struct router;

/* The cluster's GC watermark, from a heartbeat: no transaction and no backup reads below it any
 * more. Rows that a TRUNCATE has left for reads in the past are then wiped in the background. */
void router_history_collected(struct router *r, uint64_t watermark);

#endif
