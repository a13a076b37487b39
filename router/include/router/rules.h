/* Changes the cluster's rules, and starts the rebuild of what is stale (router/rebuild/README.md). */
#ifndef ROUTER_RULES_H
#define ROUTER_RULES_H

#include "base/arena.h"
#include "base/fiber.h"

struct router;

/* The switch: stores the rule set with these zones, which zone_set_check() has accepted. It first locks the
 * tables that have objects which become stale, and fails with 55P03 if one of them stays in use. */
struct status *rules_switch(struct fiber *f, struct router *r,
                            struct slice packed_zones) STATUS_MUST_CHECK;

/* Whether the cluster has yet to switch to the release's zones. It does not park. */
bool rules_switch_is_due(struct router *r);
/* Whether rules_advance() has anything to do. It reads all descriptors, and may yield. */
bool rules_have_work(struct fiber *f, struct router *r);
/* Switches to the release's zones if the cluster has none or older ones, and requests the job of each table
 * that has stale objects. One node calls it. Unless `libraries_agree`, it leaves unmarked objects alone. */
struct status *rules_advance(struct fiber *f, struct router *r,
                             bool libraries_agree) STATUS_MUST_CHECK;
/* Requests the jobs of the tables that have marked objects. */
void rules_resume(struct router *r);

/* A marked object. The texts are in the arena. */
struct rules_finding {
    const char *database, *object;
    const char *problem; /* NULL: it is being rebuilt */
    const char *query;   /* lists the rows that are in the way */
    struct rules_finding *next;
};
/* Lists them without parking. */
struct rules_finding *rules_findings(struct router *r, struct arena *a);

#endif
