/* What `sherd zones load` asks of a router. */
#ifndef ROUTER_ZONES_H
#define ROUTER_ZONES_H

#include "base/zone.h"

struct fiber;
struct router;

struct zones_loaded {
    char version[ZONE_VERSION_MAX], former_version[ZONE_VERSION_MAX];
    bool has_changed; /* false: the cluster had exactly these */
};

/* Checks the packed zones, and makes them the cluster's. With `force`, their version need not be newer. */
struct status *zones_load(struct fiber *f, struct router *r, struct slice packed, bool force,
                          struct zones_loaded *out) STATUS_MUST_CHECK;

#endif
